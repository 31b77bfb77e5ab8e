/* A source: a node that may have what is wanted, its connection, and its
 * errors. And the list of all sources of a transfer.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "blobs/send_status.h"
#include "crypto/node_addr.h"
#include "quic/endpoint.h"
#include "transfers/tally.h"
#include "transfers/transfer.h"
#include "transfers/transfers.h"

#define SOURCE_RATE_SAMPLES 6 /* one second between first and last */

struct conn;
struct dial;
struct getter_end;
struct hash;
struct limit_own;
struct transfers;

struct source {
    struct node_addr node;
    char name[64];        /* of a peer that the search found; "": unknown */
    struct conn *conn;    /* own reference; NULL: not connected */
    struct dial *dial;    /* under way */
    uint64_t marked_ms;   /* when the last bytes of an answer came */
    size_t asked;         /* requests in flight */
    struct list requests; /* those requests, by fetch_request.source_node */
    struct status_query status;
    bool is_reserve;     /* it has a bad reputation: see scheduler.h */
    bool is_complete;    /* the search has found it to hold the blob */
    bool has_part;       /* it has reported a part of the blob */
    bool is_invited;     /* a swarm dials it: see scheduler_swarm.c */
    bool is_asked_only;  /* listed only since it answered the search with no, or
                           did not answer, or is in the same site or swarm */
    enum peer_site site; /* as of the latest fetch */
    /* A further connection to the node of an earlier source: sources.c. */
    bool is_second;
    bool is_parallel; /* such a connection, for the sake of transport threads */
    uint64_t samples[SOURCE_RATE_SAMPLES]; /* of info.sent_bytes */
    size_t samples_len;
    uint64_t recent_bytes; /* a decaying sum of info.sent_bytes */
    struct transfer_source info;
    struct list parallel; /* in transfers.parallel, until source_clear() */
};

/* During an attempt none is removed, so an index stays valid. */
struct sources {
    struct source *at[TRANSFER_MAX_SOURCES]; /* in order of preference */
    size_t len;
    struct limit_own *own; /* speed limit of the transfer; borrowed, or NULL */
    bool is_background;    /* at present; see background.h */
    uint64_t yields_until_ms;    /* by the loop's clock */
    struct transfer_tally tally; /* of all sources and attempts */
};

/* Append one. ERR_LIMIT: the list is full; ERR_NOMEM */
ERR_RESULT enum err sources_add(struct sources *all,
                                const struct node_addr *node);

/* The same, with the name that `p` has for the node. */
ERR_RESULT enum err sources_add_named(struct sources *all,
                                      const struct transfers_peers *p,
                                      const struct node_addr *node);

/* The number of sources that are known to be outside the site of this node. */
size_t sources_count_outside(const struct sources *all);
/* Do several sources have only a part? Many nodes are then probably fetching the blob at once. */
bool sources_are_crowd(const struct sources *all);

/* The index of a node; `all->len`: it is not in the list. */
size_t sources_find(const struct sources *all, const struct node_id *id);

/* Between two attempts: remove those with `is_asked_only` or `is_second`. */
void sources_drop_asked(struct sources *all);

/* Writes to `*out` what is shown of a node: the `info` of source `i`, with the bytes and
 * the rate of the further connections to that node. Not for source `i` with `is_second`. */
void source_total(const struct sources *all, size_t i,
                  struct transfer_source *out);

/* Their connections too; dials must be over. */
void sources_clear(struct sources *all);

/* The errors of all sources as one text; without any, the text of `e`. */
void sources_describe_errors(const struct sources *all, enum err e,
                             struct errmsg *em);

/* Update `rate_bps`; called every PROGRESS_TICK_MS while the transfer runs. */
void source_sample(struct source *s);
void source_stop_sampling(struct source *s);

/* Dial it for a protocol, at its addresses and those that are known by now: as
 * quic_dial(). */
ERR_RESULT enum err source_dial(struct transfers *ts, const struct source *s,
                                const char *alpn, quic_dial_fn *done, void *arg,
                                struct dial **out);

/* Release the connection; a dial must be over. */
void source_clear(struct source *s);

/* Set `info` to FAILED, with a text such as "peer 12ab34cd56 at
 * 192.0.2.7:8421: sent wrong bytes in group 12 ...". */
void source_fail(struct source *s, enum err e, const char *what);

/* The same for an answer that failed. `part`: the child that was being
 * received, or NULL. */
void source_fail_answer(struct source *s, const struct getter_end *end,
                        const struct hash *part);

/* Bytes of an answer came. Later: did the connection receive anything in the
 * second half of the silence since? If not, it is dead. */
void source_mark(struct source *s, uint64_t now_ms);
bool source_has_moved(const struct source *s);
