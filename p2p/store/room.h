/* Room on the disk.
 *
 *     |  content  ...  |  promised  |  margin  |  reserve  |
 *
 *     promised  bytes that running adds and fetches still have to write
 *     margin    free, but not for content: rows and the log of the database. It is
 *               larger if the operator wants more to stay free; values of documents may
 *               use that part
 *     reserve   a file of real blocks beside the database. When SQLite finds the
 *               disk full, the file is emptied and SQLite tries again. So
 *               deletions and a start succeed on a disk that other programs have
 *               filled. The reserve is filled again as soon as there is room.
 *
 * Thread: any; room_open(), room_close() and all below them: that of the database. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* The reserve of a large disk. */
#define ROOM_RESERVE_MAX (UINT64_C(8) << 20)

struct files;

struct room {
    int root, blobs; /* borrowed: directories of the database, of content */
    int reserve;     /* the file; -1: there can be none */
    uint64_t reserve_bytes; /* as large as it should be; 0: not open */
    uint64_t written;   /* bytes written to it by this process; under `lock` */
    uint64_t log_bytes; /* what the log may take before it is merged */
    uint64_t margin;    /* for the database */
    atomic_uint_least64_t
        min_free; /* at least the margin: other content leaves it free */
    atomic_bool has_default_min_free;
    uint64_t disk_bytes;   /* all, where content is */
    pthread_mutex_t lock;  /* of emptying and making the reserve */
    atomic_bool is_spent;  /* the reserve is not whole */
    atomic_llong promised; /* bytes */
};

/* Make the reserve if there is room for it. Cannot fail: the store also works without
 * one.
 *   min_free  bytes of the disk that content leaves free; 0: 5 %, but at most 1 GiB */
void room_open(struct room *r, const struct files *f, uint64_t min_free);
/* [any] As there, from now on. */
void room_set_min_free(struct room *r, uint64_t min_free);
void room_close(struct room *r); /* also when it was never opened: zeroed */

/* All free bytes of the disk that has the content. */
uint64_t room_free_bytes(const struct room *r);

/* Free bytes for content, without the promised ones and the margin; less than zero when
 * more is promised than there is. */
int64_t room_balance(const struct room *r);

/* May content of so many bytes be written, promised or not? ERR_NO_SPACE */
ERR_RESULT enum err room_check(const struct room *r, uint64_t bytes);

/* May values of documents be written? */
bool room_has_margin(const struct room *r);

/* Is so little space free that a disk that was full still counts as full? */
bool room_is_low(const struct room *r);

/* Promise more bytes; a negative number takes back. */
void room_promise(struct room *r, int64_t bytes);

/* Fill the reserve again as far as there is room. true: it is whole. */
bool room_restore(struct room *r);

/* SQLite found no room: empty the reserve. true: now there is more room. */
bool room_spend(struct room *r);

/* For a start on a full disk without a reserve, as an older version leaves it; the
 * database is closed. Merge its log into it, and delete the content of partial blobs
 * until the reserve is whole. */
void rescue_room(const char *dir, const struct files *f, struct room *room);
