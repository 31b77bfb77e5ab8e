/* Shared by the files that implement file_copies.h.
 *
 * Thread: the loop. */
#pragma once

#include "base/loop.h"
#include "base/map.h"
#include "server/files/files.h"
#include "server/fleet/files/file_copies.h"
#include "server/node/node.h"
#include "transfers/hold.h"

struct file_copies {
    struct file_copies_config cfg;
    struct copy_checks *checks;
    struct timer *timer; /* both run the checks */
    struct defer run;
    size_t pending; /* operations for which file_copies_free() waits */
    bool is_stopping;
    uint64_t written, taken, released;
    struct file_list_listener listener;

    struct store_watcher watcher;
    struct buf removed, examined; /* struct hash; the store has `examined` */
    struct file_need need;

    /* members.c */
    struct buf hosts;       /* struct copy_host */
    struct map unsupported; /* members that have refused the protocol, by id */
    uint64_t view_ms;
    bool assumes_drain;

    struct hold_table fetches; /* fetches.c: by the hash of the name */
};

static inline uint64_t copies_now_ms(const struct file_copies *k)
{
    return loop_now_ms(k->cfg.node->loop);
}

/* Call this after each call of checks.h. */
static inline void copies_run_soon(struct file_copies *k)
{
    loop_defer(k->cfg.node->loop, &k->run);
}

/* ---- members.c ----------------------------------------------------------------------*/

/* Pass the present members and settings to the checks, unless they have them from `max_age_ms` ago. */
void copies_update_view(struct file_copies *k, uint64_t max_age_ms);
#define VIEW_AGE_MS 50 /* for frequent events */

/* Count content that KEEP carries against the speed limits of transfers. Returns false, and counts
 * nothing, if a limit is used up and `may_refuse`. */
bool copies_charge(struct file_copies *k, const struct node_id *peer,
                   enum limit_dir dir, size_t bytes, bool may_refuse);

/* ---- keep_send.c --------------------------------------------------------------------*/

/* As check_ops.send; `arg` is the module. */
void keep_send(struct keep_request *r, void *arg);

/* ---- keep_serve.c -------------------------------------------------------------------*/

file_list_keep_fn keep_serve; /* `arg` is the module */

/* ---- fetches.c: copies that need a transfer -----------------------------------------*/

ERR_RESULT enum err fetches_open(struct file_copies *k);
/* No row may be on its way to the store. */
void fetches_close(struct file_copies *k);
void fetches_tick(struct file_copies *k);

/* KEEP_WANTED if the name has no fetch. The query keeps a running fetch alive. */
enum keep_answer fetches_query(struct file_copies *k, const char *name);
/* Fetch and keep the current entry of `state`. If too many are waiting, the sender must ask again. */
void fetches_start(struct file_copies *k, const struct file_state *state,
                   uint64_t allocated, const struct node_id *sender);
/* The bytes of the fetches for which the store has not reserved space yet. */
uint64_t fetches_count_waiting_bytes(const struct file_copies *k);

/* The name has another entry. NULL: any name may have. */
void fetches_cancel(struct file_copies *k, const char *name);
/* A source may have appeared. */
void fetches_forget_failures(struct file_copies *k);

/* The answer for a copy that has failed with this error. */
enum keep_answer keep_answer_of_error(enum err e);
/* The store has committed a row for another member. */
void copies_note_taken(struct file_copies *k, const char *name);
