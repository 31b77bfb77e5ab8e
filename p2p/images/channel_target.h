/* The stored value of a channel: the version, its content, and optionally a signature.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "images/image_name.h"
#include "trust/minisign.h"
#include "trust/statement.h"

/* A value without pointers. Nothing in it has been verified. */
struct channel_target {
    char version[IMAGE_NAME_SIZE]; /* "": there is no such channel */
    uint64_t revision;             /* of the channel's key in Raft; 0: none */
    /* Of an unsigned channel, the version of its last signed move, or "". Hosts that protect the
     * name still serve that version. */
    char last_signed[IMAGE_NAME_SIZE];
    /* The promoted content, or zero if the value lacks it; see catalogue_promoted_hash(). */
    struct hash hash;
    /* "" if the channel is unsigned; the fields below are then zero */
    char signature[MINISIGN_SIGNATURE_SIZE];
    uint64_t counter, expires_s; /* as in struct statement */
};

/* Read a stored value, which is untrusted. A malformed signature counts as none. Returns false if
 * the value has no valid version. */
bool channel_target_parse(const json_t *value, struct channel_target *out);
/* The value to store, without the revision. The caller frees it. NULL: out of memory */
char *channel_target_format(const struct channel_target *t);

bool channel_target_equal(const struct channel_target *a,
                          const struct channel_target *b);

/* The statement that the signature must match. The caller sets `cluster`. */
struct statement channel_target_statement(const char *name, const char *channel,
                                          const struct channel_target *t);
