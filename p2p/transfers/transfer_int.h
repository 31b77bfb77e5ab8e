/* What the files of this folder share: the struct of the module, that of a transfer, and
 * the parts of a transfer.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/ranges.h"
#include "blobs/getter.h"
#include "crypto/hash.h"
#include "limits/limits.h"
#include "limits/spare.h"
#include "store/store.h"
#include "transfers/sources.h"
#include "transfers/transfer.h"
#include "transfers/transfer_import.h"
#include "transfers/transfers.h"

struct base_copy;
struct blob;
struct blob_fetch;
struct blob_want;
struct children;
struct traffic;
struct limits;
struct naming;
struct provider;
struct row_put;
struct search;
struct seq_fetch;
struct smalls;
struct timer;
struct transfers;
struct tree_provider;
struct uploads;

/* Short reads of a blob that follow each other, see pull.c. */
#define READ_RUNS 16
struct read_run {
    struct hash hash;
    uint64_t begin, end;
    uint64_t ahead_end; /* of what was requested with them */
};

struct transfers {
    struct transfers_config cfg;
    struct quic *quic; /* NULL: none */
    struct transfers_peers peers;
    struct blobs_stats stats;
    struct traffic *traffic;
    struct limits *limits;
    struct spare_rate spare; /* of all background transfers */
    struct provider *provider;
    struct tree_provider *trees;
    struct frame_cache *frames;
    struct uploads *uploads;
    struct smalls *smalls;
    struct run_pool runs;
    size_t works; /* work items that workers have */
    bool is_closing;
    bool is_kept; /* transfers are kept in the store */

    /* The table, see transfers.c. */
    struct list transfers; /* oldest first */
    struct list imports;   /* those with `import`; oldest first */
    struct list active;    /* those that have a place */
    struct list timed; /* those that may have a deadline or a next attempt */
    struct map by_id;
    struct map owners; /* hash -> the transfer that fetches it */
    struct transfer_queue queue;
    bool is_held;         /* only imports run, since there is no endpoint */
    struct list pulls;    /* see pull.c */
    struct list watching; /* fetches that observe their sources */
    struct read_run read_runs[READ_RUNS];
    size_t next_read_run;
    uint64_t yield_until_ms; /* see background.h */
    size_t active_len, paused_len, ended_len;
    size_t retrying_len; /* waiting for their next attempt */
    uint64_t last_id;
    char tag[TRANSFER_TAG_SIZE];
    struct defer tidy; /* runs the next transfers */
    struct timer *tick;
    struct cpu_meter cpu; /* of the loop, at each tick */
    struct timer *alarm;  /* for attempts and deadlines */
    uint64_t alarm_ms;    /* when it fires; UINT64_MAX: not at all */
    transfer_listener_fn *listener;
    void *listener_arg;
    transfers_labelled_fn *labelled;
    void *labelled_arg;
    struct list parallel; /* the sources with `is_parallel` that are in use */
};

/* A tag, or the list of the children, on its way into the store. Outlives the
 * transfer. */
struct tag_put {
    struct transfer *transfer; /* NULL: it has stopped */
};

#define TRANSFER_RATE_SAMPLES 5 /* of PROGRESS_TICK_MS: one second */

struct transfer {
    struct list node;        /* in transfers.transfers, by age */
    struct list import_node; /* in transfers.imports */
    struct queue_entry turn; /* while it waits for a place */
    struct list active_node; /* in transfers.active, while it has one */
    struct list timed_node;  /* in transfers.timed */
    struct list follow_node; /* in `followers` of the owner */
    struct list followers;
    struct transfers *transfers;
    uint64_t id;
    struct hash hash;
    bool is_sequence;
    char tag[STORE_TAG_MAX + 1];
    char name[STORE_NAME_MAX + 1]; /* of the file; "": not known */
    uint64_t expected_size;        /* of the request; only reported */
    bool is_name_due;      /* of the request; the end waits for its commit */
    bool skips_search;     /* see transfer_request */
    bool is_tentative;     /* the same */
    bool is_transient;     /* see transfer_request */
    bool is_bare_hash;     /* the same */
    bool is_background;    /* see background.h */
    bool are_labels_due;   /* it has completed before transfers_on_labelled() */
    bool is_restored;      /* from the store, at the start of the node */
    bool is_name_saved;    /* by transfer_save_name() */
    struct naming *naming; /* looks for the name */
    struct transfer_restored restored; /* only if `is_restored` */
    enum transfer_keep keep;
    struct sources sources;
    struct ranges first; /* bytes wanted before all others */
    bool has_base;
    struct hash *versions; /* see transfer_request; owned */
    size_t versions_len;
    bool is_base_optional;  /* see transfer_request */
    bool has_cached_base;   /* this attempt keeps it from being evicted */
    bool checks_space;      /* see transfer_request; cleared by the check */
    uint64_t checked_space; /* bytes that the check found room for */
    struct hash base;
    struct limit_own own;                   /* priority, speed limit */
    uint64_t deadline_ms;                   /* wall clock; 0: none */
    char request_id[STORE_REQUEST_ID_SIZE]; /* see transfer_request */
    transfer_ready_fn *ready;               /* NULL once it has run */
    void *ready_arg;
    struct transfer_watcher *watch;     /* borrowed; NULL: none */
    struct transfer_import *import;     /* NULL: not an import */
    struct transfer_importer *importer; /* borrowed; NULL: none */

    enum transfer_state state;
    bool is_fresh;           /* the store was asked since it last stopped */
    bool has_row;            /* in the store, or on its way there */
    struct row_put *row_put; /* the first row, on its way */
    bool is_row_due;         /* `ready` runs when it is written */
    unsigned attempts;       /* since the last that made progress */
    uint64_t fetched_before; /* `fetched` when the last attempt began */
    bool had_room;          /* an attempt began with room for all of the blob */
    uint64_t read_until_ms; /* it counts as having a reader until then */
    uint64_t wire_sample;   /* sources.tally.wire at the latest tick */
    struct backoff backoff;
    uint64_t retry_ms;        /* next attempt, on the loop's clock; 0: none */
    uint64_t next_attempt_ms; /* the same, on the wall clock */
    bool is_owner;            /* it fetches this hash; others follow it */
    unsigned rounds;          /* how often the root was fetched */
    struct blob_want *want;
    struct tag_put *tagging;
    struct tag_put *listing;
    struct blob *root;     /* own reference, as far as it is held */
    struct search *search; /* for sources, while it runs; or NULL */
    struct base_copy *base_copy;
    bool is_base_done; /* in this attempt */
    bool is_root_got;  /* all but what comes from the base */
    struct blob_fetch *blob_fetch;
    struct children *children;
    struct seq_fetch *seq_fetch;
    bool has_children; /* all were fetched */

    enum err err;
    char error[512];
    uint64_t created_ms, started_ms, ended_ms;
    uint64_t held_before;   /* content, before the present step */
    uint64_t fetched;       /* content fetched in the steps before */
    uint64_t copied;        /* from the base, likewise */
    uint64_t copied_before; /* the present fetch of the root */
    uint64_t shown;         /* largest bytes_done so far */
    uint64_t size;
    bool size_known;
    struct transfer_children child_counts;
    uint64_t
        only_file_bytes; /* of a collection with one file, without holes; 0: unknown */
    uint64_t
        samples[TRANSFER_RATE_SAMPLES]; /* fetched bytes minus the savings */
    size_t samples_len;
    /* For the remaining time: the allocated bytes at the latest sample, and
     * their smoothed rate in bytes per second. */
    uint64_t data_sample;
    double data_rate;
    struct bottleneck_verdict verdict;
    struct import_wait import_wait; /* as of the latest poll */
    unsigned ticks;                 /* paces the Status requests */
};

/* Decide whether the transfer must use only spare capacity at present. */
void transfer_update_background(struct transfer *t);

/* Decide that for all running transfers. Call it every PROGRESS_TICK_MS. */
void transfers_update_background(struct transfers *ts, uint64_t now_ms);

/* A short read waits, so other transfers yield for a while; see background.h. */
void transfers_yield_to_read(struct transfers *ts);

/* Ask the store what is held. */
void transfer_look_up(struct transfer *t);

/* It has a place: run. */
void transfer_run(struct transfer *t);

/* End it now, in one of the end states; `em` may be NULL. */
void transfer_end(struct transfer *t, enum transfer_state state, enum err e,
                  const struct errmsg *em);

/* An attempt failed: try again later, or end. */
void transfer_fail(struct transfer *t, enum err e, const struct errmsg *em);

/* Until transfers_enqueue(). */
void transfer_pause(struct transfer *t);

/* Run `ready`, once, and not before the first row is written. */
void transfer_call_ready(struct transfer *t);

/* It must have ended. */
void transfer_free(struct transfer *t);

/* Look for the name of the file, once (naming.c). */
void transfer_find_name(struct transfer *t);
/* Give the partial blob the name of the request, so that it is listed under that name, also
 * after a failure. */
void transfer_save_name(struct transfer *t);
/* The transfer ends; `is_here`: the blob has come, and gets the name. */
void transfer_end_naming(struct transfer *t, bool is_here);

/* Take a sample for the rate. */
void transfer_sample(struct transfer *t);

/* Bring bytes, size and the counts of children up to date. */
void transfer_refresh(struct transfer *t);

/* Everything that is shown of a transfer. */
void transfer_describe(struct transfer *t, struct transfer_info *out);

/* Content bytes copied from the base so far, and fetched. */
uint64_t transfer_copied(const struct transfer *t);
uint64_t transfer_fetched(const struct transfer *t);

/* ---- the bottleneck (bottleneck_sample.c) -------------------------------*/

/* Call it every PROGRESS_TICK_MS while the transfer runs, after transfer_sample(). Returns
 * true if the verdict has changed. */
bool transfer_sample_bottleneck(struct transfer *t);

/* The verdict, or the queue if the transfer waits for a place. */
void transfer_get_bottleneck(const struct transfer *t, struct bottleneck *out);

/* ---- imports (transfer_import.c) ----------------------------------------*/

/* Both are false for a transfer that is not an import. */
bool transfer_lacks_hash(const struct transfer *t);
bool transfer_is_publishing(const struct transfer *t);

/* Each calls the function of struct transfer_importer with the same verb. */
void transfer_run_import(struct transfer *t);
void transfer_poll_import(struct transfer *t);
void transfer_publish_import(struct transfer *t);
void transfer_stop_import(struct transfer *t);
void transfer_end_import(struct transfer *t);

/* ---- swarms (fetch_swarm.c) ---------------------------------------------*/

/* Is this node a light consumer? */
bool transfers_is_light(const struct transfers *ts);

/* Is a fetch with these sources in a swarm? */
bool transfers_is_in_swarm(const struct transfers *ts,
                           const struct sources *of);

/* For struct provider_config; the last is in seq_fetch.c. */
ERR_RESULT enum err transfers_hide_groups(const struct node_id *peer,
                                          const struct hash *h,
                                          struct ranges *groups,
                                          void *transfers);
unsigned transfers_circle_of(const struct node_id *peer, void *transfers);
void transfers_locate(const struct node_id *getter, struct node_addr *node,
                      void *transfers);
size_t transfers_find_nearby(const struct nearby_query *q, struct node_id *out,
                             void *transfers);
void transfers_note_observer(struct conn *c, const struct hash *h,
                             bool is_sequence, void *transfers);
ERR_RESULT enum err transfers_list_children(const struct hash *h,
                                            struct ranges *out,
                                            void *transfers);

/* ---- the children of a sequence (seq_fetch.c) ---------------------------*/

/* Fetches the missing children of a hash sequence from all sources at once,
 * each into the store as soon as it is complete. */

/* The end, once. ERR_OK: the store holds all of them. */
typedef void seq_fetch_done_fn(enum err e, const struct errmsg *em, void *arg);

struct seq_fetch_config {
    struct transfers *transfers; /* borrowed, as all here */
    struct hash root;
    struct children *children; /* looked up; something is missing */
    struct sources *sources;
    /* These identify older collections, whose files serve as bases; each may be NULL. */
    const char *name, *tag;
    const struct hash *base;
    const struct hash *versions; /* as in struct store_successor; borrowed */
    size_t versions_len;
    bool is_searching; /* more may be found: seq_fetch_searched() */
    seq_fetch_done_fn *done;
    void *arg;
};

/* Begin; `done` never runs inside. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err seq_fetch_start(const struct seq_fetch_config *cfg,
                                    struct seq_fetch **out);

/* The source at this index was added, or found again. */
void seq_fetch_source(struct seq_fetch *sf, size_t source, bool is_new);

/* The search for sources is over. */
void seq_fetch_searched(struct seq_fetch *sf);

/* Content bytes fetched so far, and copied from bases. */
uint64_t seq_fetch_bytes(const struct seq_fetch *sf);
uint64_t seq_fetch_copied(const struct seq_fetch *sf);

/* Before or after the end. May be NULL. */
void seq_fetch_free(struct seq_fetch *sf);

#define SINGLE_CHILDREN 2 /* the list of paths, and one file */

/* Reads a complete sequence from the store, checked against its tree, and looks
 * each child up once. */

/* All were looked up:
 *   ERR_OK
 *   ERR_PARSE      the blob is no hash sequence
 *   ERR_TOO_LARGE  above SEQUENCE_MAX_BYTES
 *   ERR_CORRUPT    it is damaged on disk
 *   others         the store failed, ERR_NOMEM */
typedef void children_done_fn(enum err e, void *arg);

/* `root` must be complete; takes its own reference. */
ERR_RESULT enum err children_look_up(struct transfers *ts, struct blob *root,
                                     children_done_fn *done, void *arg,
                                     struct children **out);

/* May be called at any time. May be NULL. */
void children_free(struct children *c);

/* After ERR_OK. Numbers of the children that are missing, each hash once;
 * borrowed. */
const struct ranges *children_missing(const struct children *c);

/* All hashes in order; borrowed. */
const struct hash *children_hashes(const struct children *c, uint64_t *len);

/* The hash of a child. */
void children_hash(const struct children *c, uint64_t i, struct hash *out);

/* The blob of a missing child that is held in part; borrowed, or NULL. */
struct blob *children_partial(const struct children *c, uint64_t i);

/* A missing child is held in part now; takes its own reference. */
void children_set_partial(struct children *c, uint64_t i, struct blob *b);

/* Content bytes held of all, each hash once. */
uint64_t children_held_bytes(const struct children *c);

/* The number of complete children, including those that repeat a hash. It grows while
 * a seq_fetch stores children. */
uint64_t children_held_len(const struct children *c);

/* ---- the search for sources (search.c) ----------------------------------*/

/* Begin, if transfers_peers can find any. ERR_NOMEM */
ERR_RESULT enum err transfer_search(struct transfer *t);

void search_free(struct search *s); /* may be NULL */

/* This peer announced the blob. `s` may be NULL. */
void search_heard(struct search *s, const struct node_id *peer);

/* Is the first round still under way? */
bool transfer_is_searching(const struct transfer *t);

/* It failed with `e`: the error with the answers of the search taken into
 * account, and its text. */
enum err transfer_explain_failure(struct transfer *t, enum err e,
                                  struct errmsg *em);

/* ---- sites (fetch_site.c) -----------------------------------------------*/

/* Calls transfers_peers.site, if it is set. */
enum peer_site transfers_site_of(const struct transfers *ts,
                                 const struct node_id *peer);

/* For provider_config.list_pending. */
ERR_RESULT enum err transfers_list_pending(const struct hash *h,
                                           struct pending_groups *out,
                                           void *transfers);

/* ---- the table (transfers.c) --------------------------------------------*/

/* Wait for a place; run at once if one is free. */
void transfers_enqueue(struct transfer *t);

/* Report a new state or progress to the watch and the listener. */
void transfers_notify(struct transfer *t);

/* It has stopped: its place is free. */
void transfers_release_place(struct transfer *t);

/* Empty, and not in the table; NULL: no memory. */
struct transfer *transfer_new(struct transfers *ts);

/* Into the table, as the newest; its id is set. ERR_NOMEM */
ERR_RESULT enum err transfers_add(struct transfer *t);

/* Wake up for its next attempt and its deadline. */
void transfers_watch_times(struct transfer *t);

/* ---- pulls (pull.c) -----------------------------------------------------*/

/* The transfer fetches the blob from now on. */
void pulls_on_start(struct transfer *t);

/* Does the blob have a reader? */
bool pulls_include(const struct transfers *ts, const struct hash *h);

/* Does a short read of any blob wait for data? */
bool pulls_have_waiting_read(const struct transfers *ts);

/* More of the blob is held, or its size is proven. */
void pulls_on_progress(struct transfers *ts, struct blob *blob);

/* Does one wait for a peer to come back after the error `e`? Then there are further attempts. */
bool pulls_are_patient(const struct transfer *t, enum err e);

/* The group of this blob that a pull waits for; UINT64_MAX: none does. Short reads come
 * first, but count only if they wait for one of `groups`. */
uint64_t pulls_waited_for(const struct transfers *ts, const struct hash *h,
                          const struct ranges *groups);

/* An attempt failed; for good, if the transfer has ended. */
void pulls_on_failure(struct transfer *t);

/* Part of transfers_free(). */
void pulls_clear(struct transfers *ts);

/* ---- rows in the store (saved.c) ----------------------------------------*/

/* Write its row, if transfers are kept. */
void transfer_save(struct transfer *t);

/* Before `t` is freed: its row stays, or is deleted. */
void transfer_forget_row(struct transfer *t);
void transfer_delete_row(struct transfer *t);

/* The bytes that transfers_peers expects the complete blob to allocate; 0: unknown. */
uint64_t transfers_known_space(const struct transfers *ts,
                               const struct hash *h);
