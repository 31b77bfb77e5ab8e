/* The source that `firn get` fetches, and writing it as files and folders.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/cmd/transfers.h"
#include "cli/util/cli.h"
#include "crypto/hash.h"

struct opts;

struct get_source {
    const char *ticket; /* or NULL */
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    bool is_image;   /* is_named, and written as a file of a collection is */
    bool is_named;   /* by tag, name or first digits: it is on the node */
    bool is_foreign; /* is_named, but a non-member has chosen the content */
    bool has_label;  /* the ticket has a name, and possibly `bytes` */
    uint64_t bytes;  /* of all files, as the ticket claims; 0: unknown */
    char name[256];  /* of a single file, "" if none is known */
    json_t *peers;   /* who has it: for the hash and those in it; or NULL */
    char base[HASH_TEXT_SIZE]; /* of --base: an older version; "": none */
};

/* What `firn get` does when it knows the source, with its options. */
ERR_RESULT enum err get_run(struct cli *c, const struct opts *o,
                            struct get_source *src, struct errmsg *em);

/* ---- fetching from peers to the node ----------------------------------------*/

/* A transfer that is followed to its end, with the options of `firn get`.
 *
 * Thread: main, or a pool's. */

struct fetch_wish {
    const char *ticket; /* or NULL, and then: */
    const char *hash;
    bool is_sequence;    /* of a hash: fetch the blobs that it lists, too */
    const json_t *peers; /* who may have it, beside those of --peer; or NULL */
    const char *keep;    /* field `keep` of the transfer, or NULL */
    const char *base;    /* field `base`, or NULL */
    const char *label;   /* of the progress bar; NULL: the hash */
    bool has_no_tag;     /* whatever --tag says */
    bool is_part;        /* no tag, no progress bar */
    follow_check_fn *check; /* an error cancels the transfer; may be NULL */
    void *arg;
};

/* Does the node hold all of a blob? A blob that it does not know is not held. */
ERR_RESULT enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                                  struct errmsg *em);

/* fetch_start() and fetch_wait(). */
ERR_RESULT enum err fetch_run(struct cli *c, const struct opts *o,
                              const struct fetch_wish *f, json_t **out,
                              struct errmsg *em);
