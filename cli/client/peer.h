/* A peer as the node describes it, and the lookup of a peer by name or id.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"

#define PEER_ID_SIZE 65    /* 64 hexadecimal digits and the NUL */
#define PEER_SHORT_SIZE 11 /* the ten that people are shown */
#define PEER_LABEL_SIZE 96

/* Strings are borrowed from the JSON and never NULL. */
struct peer_view {
    const char *id;
    const char *name; /* "" unknown */
    const char *state;
    const char *since;
    const char *kind;
    const char *version;
    const char *address; /* where it is, or was last; "" unknown */
    const char *last_error;
    const char *discovered_by;
    bool is_banned, is_pinned;
    double rtt_ms, rtt_var_ms; /* negative: not measured */
    double loss;               /* from 0 to 1; negative: not measured */
    double score;              /* from 0 to 1; negative: none */
    uint64_t rx_bps, tx_bps;   /* bytes a second */
    int64_t reputation;
    uint64_t reconnects;
};

/* Whatever is absent or of a wrong type is read as nothing. */
void peer_read(const json_t *v, struct peer_view *out);

/* "192.0.2.7:8421 and 192.0.2.8:8421": where two nodes with the key of this one
 * run. False: that is not so. */
bool peer_clones(const json_t *v, char *out, size_t cap);

/* The first ten digits of an id. */
void peer_short_id(const char *id, char out[static PEER_SHORT_SIZE]);

/* "attic (ae58ff8833)", or the short id alone. */
void peer_label(const struct peer_view *p, char out[static PEER_LABEL_SIZE]);

/* An object with the names of all peers by id, for the caller to drop. After an
 * error some are missing; NULL: no memory. */
json_t *peer_hint_names(struct cli *c);

/* "0.42 ms", "12.3 ms", "1.20 s"; "-" when not measured. */
void peer_rtt_text(double ms, char *out, size_t cap);

/* Resolves `text` to a peer id. A complete id (64 hexadecimal digits or 52
 * base32 letters) need not be known to the node. A name or an id prefix must
 * match a peer that the node lists.
 *   ERR_NOT_FOUND  no peer matches
 *   ERR_INVALID    several match; `em` says which
 * or as pages_walk() */
ERR_RESULT enum err peer_resolve(struct cli *c, const char *text,
                                 char out[static PEER_ID_SIZE],
                                 struct errmsg *em);

/* METHOD /api/v1/peers/<id><suffix>, with `who` resolved; may work for as long
 * as it needs. `body` and `out` may be NULL. Results as api_call() and
 * peer_resolve(). */
ERR_RESULT enum err peer_call(struct cli *c, const char *method,
                              const char *who, const char *suffix,
                              const json_t *body, json_t **out,
                              struct errmsg *em);

/* GET /topology without the flows, so that the nodes do not start to report them. Results as api_call(). */
ERR_RESULT enum err peer_read_graph(struct cli *c, json_t **out,
                                    struct errmsg *em);
