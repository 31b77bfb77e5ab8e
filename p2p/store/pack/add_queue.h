/* Lets concurrent adds of medium blobs share their flushes.
 *
 * An add writes its own files if a flusher is free for it, so a lone client never waits, and
 * creates no packs. Further adds wait in the queue. When the next turn comes, all of them are
 * written into one pack, and committed together. If that fails, each add writes its own files, and
 * thus gets its own result. Until that commit, a few later adds wait too, because files of their own
 * would cost several times as much as a place in the next pack.
 *
 * Thread: the loop, unless a field says otherwise. */
#pragma once

#include <stddef.h>

#include "base/list.h"
#include "store/db.h"
#include "store/pack/pack_file.h"

struct add_queue {
    struct list waiting; /* struct queued_add, in order of arrival */
    size_t waiting_len;
    size_t writing; /* adds whose files or pack are being written */
    size_t groups;  /* packs that are being written or committed */
};

/* The add holds the gate of its blob, which has no row. */
struct queued_add {
    struct list node;
    struct job *job; /* the argument of the functions */
    struct pack_input input;
    /* [store thread] Insert the rows; *input.location is set. */
    job_db_fn *put_rows;
    /* Exactly one of these two runs, possibly within add_queue_push(). */
    job_fn *packed;      /* the pack and the rows are durable */
    job_fn *write_files; /* must lead to add_queue_end_turn() */
};

/* `a` and its bytes are borrowed until `packed` or `write_files` runs. */
void add_queue_push(struct queued_add *a);

/* An add has flushed its own files, or has failed to. */
void add_queue_end_turn(struct store *s);
