/* The cluster's list of files: reading it, writing it, and keeping it equal on all full members.
 *
 *     file_list_new -> file_list_find, file_list_page, file_list_write, file_list_tick ... -> file_list_close -> file_list_free
 *
 * Each request first queries the linked full members, and waits at most FILES_WAIT_MS for them. A
 * consumer stores no list, and relies on their responses alone. The content is not the concern of this
 * module: store/file_list keeps it for local writes, and server/fleet/files makes the copies.
 *
 * Thread: the loop. A callback runs once, and inside the call only with ERR_NOMEM or ERR_CLOSED. What it
 * receives is borrowed for the call; `em` is never NULL, and explains the errors that are listed here.
 * The other errors are those of the store. */
#pragma once

#include "base/list.h"
#include "store/file_list/file_list.h"

#define FILES_WAIT_MS 2000

struct exchange;
struct exchanges;
struct cluster_files;
struct node;

/* Runs the loop until the list belongs to the node's present cluster. `n` is borrowed. ERR_NOMEM */
ERR_RESULT enum err file_list_new(struct node *n, struct cluster_files **out);
/* End all requests and exchanges, and refuse new ones. Runs the loop. Both accept NULL. */
void file_list_close(struct cluster_files *f);
void file_list_free(struct cluster_files *f);

/* Call this once a second. */
void file_list_tick(struct cluster_files *f);

/* ---- reading ------------------------------------------------------------------------
 *
 *   ERR_UNREACHABLE  no member responds, although at least two other permanent full members exist, or
 *                    this node is a consumer; or the owner does not respond
 *   ERR_CLOCK        an entry of the path is too far ahead of this node's clock */

struct file_lookup {
    bool
        is_local; /* use only this node's list; a consumer fails with ERR_ACCESS */
    /* For file_list_find(): this member must respond, and must have written the entry. Otherwise the
     * result is ERR_UNREACHABLE, or ERR_MISMATCH with the entry. */
    bool has_owner;
    struct node_id owner;
};

struct file_found {
    /* The file or folder with this name, or else the innermost folder that the path is below. NULL after
     * ERR_NOT_FOUND. */
    const struct file_entry *entry;
    bool is_deleted; /* the path, or a name above it, has a tombstone */
    size_t
        unheard; /* permanent full members that have not responded, although all were queried */
};
/* `path` is a valid name, and is copied, as is `how`. */
typedef void file_found_fn(enum err e, const struct file_found *found,
                           const struct errmsg *em, void *arg);
void file_list_find(struct cluster_files *f, const char *path,
                    const struct file_lookup *how, file_found_fn *done,
                    void *arg);

struct file_page {
    /* The entries in the order of names, without tombstones. With `is_level`, an entry for which
     * file_level_len() is not 0 stands for all names with that beginning. */
    struct slice entries;
    /* The `from` of the next page; "": this is the last one. Only a long search ends a page early. */
    const char *next;
};
/* `s` has a limit, and is copied, as is `how`. `page` is NULL after an error. */
typedef void file_page_fn(enum err e, const struct file_page *page,
                          const struct errmsg *em, void *arg);
void file_list_page(struct cluster_files *f, const struct file_selector *s,
                    const struct file_lookup *how, file_page_fn *done,
                    void *arg);

/* ---- writing --------------------------------------------------------------------------*/

/* Write a file, a folder or a tombstone, as store_files_write() does; `done` runs after the local flush.
 * This function sets `home`, `seen`, and the entry's writer and version. `w` is borrowed until `done`.
 *   ERR_ACCESS  this node is a consumer
 *   ERR_CLOCK   an entry of the path is too far ahead of this node's clock, or that clock differs from
 *               those of all responding members */
typedef void file_list_done_fn(enum err e, const struct errmsg *em, void *arg);
void file_list_write(struct cluster_files *f, struct file_put *w,
                     file_list_done_fn *done, void *arg);

/* The explanation of ERR_CONFLICT for a write of `name`, where the name `other` is in the way. */
void file_list_explain_conflict(const char *name, const char *other,
                                struct errmsg *em);

/* Did no member respond to the latest write, although the cluster has other permanent full members? */
bool file_list_is_isolated(const struct cluster_files *f);

/* ---- changes ----------------------------------------------------------------------------*/

/* In the caller's memory. Each function may be NULL, and must not remove a listener. */
struct file_list_listener {
    struct list node; /* private */
    /* This entry has become current. Runs for thousands of entries a second. */
    void (*changed)(const struct file_entry *entry, void *arg);
    /* Any entry may have changed, because the list has a new home or new dates. */
    void (*replaced)(void *arg);
    void *arg;
};
void file_list_listen(struct cluster_files *f, struct file_list_listener *l);
void file_list_unlisten(struct file_list_listener *l);
/* Call each listener's `replaced`, after entries were written directly into the store. */
void file_list_report_replacement(struct cluster_files *f);

/* The home for the requests of store/file_list. 0: the node has no list, or the list is moving. */
int64_t file_list_home(const struct cluster_files *f);

/* Has the node compared its list with that of a member, since it started or joined the cluster? */
bool file_list_has_compared(const struct cluster_files *f);

/* The entries of this node's files whose names the cluster already had, since the node started or
 * joined. Their content is kept as blobs. `count` includes those for which `entries` had no space. */
struct file_list_displaced {
    struct slice entries; /* valid until the next event of the loop */
    uint64_t count;
};
struct file_list_displaced
file_list_get_displaced(const struct cluster_files *f);

/* ---- for the copies ---------------------------------------------------------------------*/

/* The first byte of a request of /firn/files/1. */
enum files_request { FILES_LIST = 1, FILES_KEEP = 2 };

/* Valid until file_list_free(). */
struct exchanges *file_list_exchanges(const struct cluster_files *f);

/* Pass the KEEP requests of full members to `serve`, as exchange_protocol.serve does. `request` begins
 * after its first byte. Without a function, they are refused. */
typedef void file_list_keep_fn(struct exchange *x, const struct node_id *peer,
                               struct slice request, void *arg);
void file_list_serve_keep(struct cluster_files *f, file_list_keep_fn *serve,
                          void *arg);

/* Store the newer ones of these well-formed entries of a full member, and take the bytes of `entries`.
 * `done` may be NULL.
 *   ERR_REFUSED  some were too far ahead of the clock, or the disk is full; the others are stored */
void file_list_merge(struct cluster_files *f, struct buf *entries,
                     store_done_fn *done, void *arg);
