/* The copies of files: keeping each version on `files.copies` members, and on no others.
 *
 *     file_copies_new -> file_copies_tick ... -> file_copies_stop -> file_copies_free
 *
 * checks.h makes the decisions. This module gives them the store, the network and the clock.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/files/checks.h"

struct cluster_files;
struct file_copies;
struct hosts;
struct node;
struct node_settings;
struct survey;
struct timer;

/* All pointers are borrowed. */
struct file_copies_config {
    struct node *node;
    struct cluster_files *files;
    struct hosts *hosts;
    struct survey *survey;
    const struct node_settings *settings;
};

/* ERR_NOMEM */
ERR_RESULT enum err file_copies_new(const struct file_copies_config *cfg,
                                    struct file_copies **out);
/* Call this once a second. */
void file_copies_tick(struct file_copies *k);
/* End the waits and the audit with ERR_CLOSED, and start nothing more. The call may be repeated. */
void file_copies_stop(struct file_copies *k);
/* Call this after file_list_close(). Runs the loop. Both functions accept NULL. */
void file_copies_free(struct file_copies *k);

/* ---- waiting for the copies of a write ---------------------------------------------*/

/* In the caller's memory. */
struct copies_wait {
    /* Runs once, possibly inside the call, and must not call this module. `waiter` has the numbers of copies.
     *   ERR_REFUSED  too few members take a copy
     *   ERR_TIMEOUT  the copying continues
     *   ERR_CLOSED, ERR_NOMEM */
    void (*done)(struct copies_wait *w, enum err e);
    struct copy_waiter waiter;
    struct timer *timer; /* private */
};
/* Wait until enough members confirm this entry, or a later one of its name. */
void file_copies_wait(struct file_copies *k, const struct file_entry *entry,
                      uint64_t timeout_ms, struct copies_wait *w);
/* End a running wait now, as its timeout would. `done` runs inside the call. */
void file_copies_end_wait(struct copies_wait *w);
/* Is this an ephemeral member, which usually disappears after its write? */
bool file_copies_must_wait(const struct file_copies *k);

/* ---- drains -------------------------------------------------------------------------*/

/* Another member reports a drain of this node that the catalogue lacks. */
void file_copies_assume_drain(struct file_copies *k, bool is_draining);
/* As checks_audit(). */
void file_copies_audit(struct file_copies *k, struct copy_audit *a);
/* The rows that this node has written or taken since its start. */
uint64_t file_copies_count_gains(const struct file_copies *k);

/* ---- state ----------------------------------------------------------------------------*/

/* As checks_get_shortage(). */
void file_copies_get_shortage(const struct file_copies *k,
                              struct copy_shortage *out);

struct file_copies_stats {
    uint64_t checking;        /* names that are being checked or copied */
    uint64_t short_of_copies; /* as in struct copy_shortage */
    uint64_t taken, released; /* rows, since the start */
};
struct file_copies_stats file_copies_get_stats(const struct file_copies *k);
