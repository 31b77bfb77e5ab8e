#include "store/pack/add_queue.h"

#include <assert.h>
#include <stdlib.h>

#include "store/pack/pack_rows.h"
#include "store/pack/record.h"
#include "store/pack/recover.h"
#include "store/store_int.h"

#define GROUP_MAX (PACK_MAX_BYTES / (PACK_HEADER + STORE_BATCH_BLOB_MAX))
/* This many adds need not wait for the commit of the previous group. */
#define GROUP_EARLY 16

_Static_assert(GROUP_MAX <= PACK_INPUTS_MAX, "one call appends a group");

/* The adds of one pack. */
struct add_group {
    struct job job;
    struct pack_writer writer;
    size_t len;
    struct queued_add *adds[GROUP_MAX];
};

static void start_turns(struct store *s);

static struct add_group *to_group(struct job *j)
{
    return LIST_ENTRY(j, struct add_group, job);
}

static void write_alone(struct queued_add *a)
{
    a->job->store->add_queue.writing++;
    *a->input.location = 0;
    a->write_files(a->job);
}

static void end_turns(struct store *s, size_t count)
{
    assert(s->add_queue.writing >= count);
    s->add_queue.writing -= count;
    start_turns(s);
}

/* The adds of a failed pack continue only now, because they may need its space. */
static void group_settled(struct job *j)
{
    struct add_group *g = to_group(j);

    for (size_t i = 0; i < g->len && j->err != ERR_OK; i++)
        write_alone(g->adds[i]);
    job_end(j);
    free(g);
}

static enum err settle_group(struct job *j)
{
    pack_settle(j->store, &to_group(j)->writer, j->err == ERR_OK);
    return j->err;
}

static void end_group(struct job *j)
{
    const struct add_group *g = to_group(j);

    j->store->add_queue.groups--;
    start_turns(j->store);
    for (size_t i = 0; i < g->len && j->err == ERR_OK; i++)
        g->adds[i]->packed(g->adds[i]->job);
    job_sync(j, settle_group, group_settled);
}

static enum err put_group_rows(struct job *j, struct db *db)
{
    const struct add_group *g = to_group(j);
    const struct pack_row pack = {
        .id = g->writer.id, .bytes = g->writer.bytes, .live = g->writer.bytes};
    enum err e = pack_row_add(db, &pack);

    for (size_t i = 0; i < g->len && e == ERR_OK; i++)
        e = g->adds[i]->put_rows(g->adds[i]->job, db);
    return e;
}

static void group_flushed(struct job *j)
{
    end_turns(j->store, to_group(j)->len);
    if (j->err == ERR_OK)
        job_db_write(j, put_group_rows, end_group);
    else
        end_group(j);
}

static enum err write_group_pack(struct job *j)
{
    struct add_group *g = to_group(j);
    struct pack_input inputs[GROUP_MAX];
    enum err e;

    for (size_t i = 0; i < g->len; i++)
        inputs[i] = g->adds[i]->input;
    e = pack_append(j->store, &g->writer, inputs, g->len);
    return e == ERR_OK ? pack_seal(j->store, &g->writer) : e;
}

static struct queued_add *pop_add(struct add_queue *q)
{
    q->waiting_len--;
    return LIST_ENTRY(list_pop_front(&q->waiting), struct queued_add, node);
}

static void start_turn(struct store *s)
{
    struct add_queue *q = &s->add_queue;
    struct queued_add *first = pop_add(q);
    struct add_group *g = NULL;

    /* The recovery would take a new pack for that of an interrupted batch, and remove it. */
    if (!list_is_empty(&q->waiting) && !recovery_is_running(s))
        g = calloc(1, sizeof *g);
    if (g == NULL) {
        write_alone(first);
        return;
    }
    g->adds[g->len++] = first;
    while (g->len < GROUP_MAX && !list_is_empty(&q->waiting))
        g->adds[g->len++] = pop_add(q);
    q->writing += g->len;
    q->groups++;
    job_init(&g->job, s);
    job_sync(&g->job, write_group_pack, group_flushed);
}

/* An uncommitted group shows that many clients are writing, so a short queue will grow. */
static bool may_start_turn(const struct add_queue *q)
{
    return q->writing < FLUSHERS &&
           q->waiting_len >= (q->groups > 0 ? GROUP_EARLY : 1);
}

static void start_turns(struct store *s)
{
    while (may_start_turn(&s->add_queue))
        start_turn(s);
}

void add_queue_push(struct queued_add *a)
{
    struct store *s = a->job->store;

    assert(a->job->has_gate && a->input.size > STORE_INLINE_MAX &&
           a->input.size <= STORE_BATCH_BLOB_MAX);
    list_push_back(&s->add_queue.waiting, &a->node);
    s->add_queue.waiting_len++;
    start_turns(s);
}

void add_queue_end_turn(struct store *s)
{
    end_turns(s, 1);
}
