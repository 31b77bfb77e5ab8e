/* Batches of complete blobs from memory. A batch is stored in rounds, usually in one:
 *
 *     enter the gates -> read the rows of the medium blobs -> write the new ones into a
 *     pack, flush -> one commit with all rows and the small blobs -> leave the gates
 *
 * A round waits only for its first gate, so batches cannot deadlock; a blob whose gate is
 * taken is left for the next round. A medium blob that is partial already has files and
 * perhaps readers. An ordinary add completes it after the last round. */
#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "store/blob_int.h"
#include "store/doc_refs.h"
#include "store/pack/pack_file.h"
#include "store/pack/pack_rows.h"
#include "store/pack/record.h"
#include "store/pack/recover.h"
#include "store/store_int.h"

#define ROUND_BLOBS 2048 /* bounds the time of one step on the store thread */

enum slot_state {
    SLOT_WAITING,
    SLOT_IN_ROUND, /* `gate` is entered, or is waited for */
    SLOT_NEEDS_ADD,
    SLOT_DONE
};

struct item_slot {
    struct job gate;
    struct batch_op *op;
    enum slot_state state;
    bool is_held;    /* a medium blob whose row is complete, and stays */
    int64_t content; /* of that row */
    struct small small;
};

struct batch_op {
    struct job job;
    struct store_batch_item *items;
    struct item_slot *slots;
    size_t len;
    size_t begin, end; /* the slots of this round lie between them */
    size_t next_add;
    enum row_owner owner; /* of new rows */
    uint64_t space;       /* bytes of content for the pack of this round */
    bool must_evict;      /* they do not fit yet, and nothing was written */
    struct pack_writer writer;
    store_done_fn *done;
    void *arg;
};

static struct batch_op *to_batch(struct job *j)
{
    return LIST_ENTRY(j, struct batch_op, job);
}

static bool is_medium_in_round(const struct item_slot *slot)
{
    return slot->state == SLOT_IN_ROUND && slot->small.len > STORE_INLINE_MAX;
}

static void answer_batch(struct job *j)
{
    struct batch_op *op = to_batch(j);
    store_done_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    free(op->slots);
    op_free(op);
    done(e, arg);
}

/* ---- blobs that have files --------------------------------------------------*/

static void add_next(struct job *j);

static void item_added(enum err e, const struct store_added *added, void *arg)
{
    struct batch_op *op = arg;

    op->items[op->next_add++].created = added->created;
    op->job.err = e;
    add_next(&op->job);
}

static void add_next(struct job *j)
{
    struct batch_op *op = to_batch(j);
    const struct store_batch_item *item;
    struct store_add *a = NULL;

    while (op->next_add < op->len &&
           op->slots[op->next_add].state != SLOT_NEEDS_ADD)
        op->next_add++;
    if (j->err == ERR_OK && op->next_add < op->len)
        j->err = store_add_begin(j->store, &a);
    if (a == NULL) {
        job_later(j, answer_batch);
        return;
    }
    if (op->owner == ROW_CACHED)
        store_add_keep(a, STORE_KEEP_CACHE);
    else if (op->owner == ROW_FETCHED)
        store_add_for_docs(a);
    item = &op->items[op->next_add];
    /* store_add_finish() reports an error of the write. */
    (void)!store_add_write(a, item->bytes, item->len);
    store_add_finish(a, &item->hash, NULL, item_added, op);
}

/* ---- the commit -------------------------------------------------------------*/

static void start_round(struct job *j);

static enum err settle_pack(struct job *j)
{
    pack_settle(j->store, &to_batch(j)->writer, j->err == ERR_OK);
    return j->err;
}

static void end_slot(struct batch_op *op, size_t i)
{
    struct store *s = op->job.store;
    struct item_slot *slot = &op->slots[i];

    if (slot->state == SLOT_IN_ROUND && op->job.err == ERR_OK) {
        op->items[i].created = slot->small.change != ROW_SAME;
        if (op->owner == ROW_ASKED)
            table_keep(s, &slot->small.hash);
        small_announce(s, &slot->small);
    }
    if (slot->state == SLOT_IN_ROUND)
        slot->state = SLOT_DONE;
    if (slot->op != NULL)
        job_end(&slot->gate);
    slot->op = NULL;
}

static void end_round(struct job *j)
{
    struct batch_op *op = to_batch(j);

    for (size_t i = op->begin; i < op->end; i++)
        end_slot(op, i);
    if (op->writer.id != 0)
        job_sync(j, settle_pack, start_round);
    else
        start_round(j);
}

static enum err put_slot(const struct batch_op *op, struct db *db,
                         struct item_slot *slot)
{
    struct small *sm = &slot->small;
    enum err e = ERR_OK;

    sm->owner = op->owner;
    if (op->owner == ROW_CACHED)
        sm->used_ms = clock_wall_ms() + STORE_CACHE_SAFE_MS;
    if (op->owner != ROW_ASKED && !slot->is_held)
        e = refs_adopt(db, &sm->hash, &sm->owner);
    if (e == ERR_OK && !slot->is_held)
        e = small_put_row(db, sm);
    if (e != ERR_OK || op->owner == ROW_FETCHED)
        return e;
    if (op->owner == ROW_ASKED)
        return sm->change != ROW_MADE ? refs_keep(db, &sm->hash) : ERR_OK;
    return sm->change != ROW_MADE ? row_use(db, &sm->hash, sm->used_ms, 0)
                                  : ERR_OK;
}

static enum err put_rows(struct job *j, struct db *db)
{
    struct batch_op *op = to_batch(j);
    const struct pack_row pack = {.id = op->writer.id,
                                  .bytes = op->writer.bytes,
                                  .live = op->writer.bytes};
    enum err e = pack.id != 0 ? pack_row_add(db, &pack) : ERR_OK;

    for (size_t i = op->begin; i < op->end && e == ERR_OK; i++) {
        if (op->slots[i].state == SLOT_IN_ROUND)
            e = put_slot(op, db, &op->slots[i]);
    }
    return e;
}

/* ---- the pack ---------------------------------------------------------------*/

static void evicted(enum err e, void *arg)
{
    struct job *j = arg;

    j->err = e;
    job_later(j, start_round);
}

/* The gates are left first, because the eviction may need one of them. */
static void evict_and_repeat(struct batch_op *op)
{
    for (size_t i = op->begin; i < op->end; i++) {
        struct item_slot *slot = &op->slots[i];

        if (slot->state == SLOT_IN_ROUND)
            slot->state = SLOT_WAITING;
        slot->is_held = false;
        end_slot(op, i);
    }
    store_make_room(op->job.store, op->space, evicted, &op->job);
}

static void pack_written(struct job *j)
{
    if (j->err != ERR_OK)
        end_round(j);
    else if (to_batch(j)->must_evict)
        evict_and_repeat(to_batch(j));
    else
        job_db_write(j, put_rows, end_round);
}

/* Storing a blob again repairs it. */
static void check_held(struct store *s, struct item_slot *slot)
{
    const struct small *sm = &slot->small;

    if (slot->content < 0)
        slot->is_held =
            pack_check(s, slot->content, &sm->hash, sm->len) == ERR_OK;
    else if (!files_fit(&s->files, &sm->hash, sm->len))
        slot->state = SLOT_NEEDS_ADD;
}

static bool needs_record(const struct item_slot *slot)
{
    return is_medium_in_round(slot) && !slot->is_held;
}

/* Releases the promise of op->space as it writes. */
static enum err write_records(struct batch_op *op)
{
    struct store *s = op->job.store;
    enum err e = ERR_OK;

    for (size_t i = op->begin; i < op->end;) {
        struct pack_input inputs[PACK_INPUTS_MAX];
        size_t len = 0, bytes = 0;

        for (; i < op->end && len < PACK_INPUTS_MAX; i++) {
            struct small *sm = &op->slots[i].small;

            if (!needs_record(&op->slots[i]))
                continue;
            inputs[len++] = (struct pack_input){&sm->hash, sm->bytes, sm->len,
                                                &sm->location};
            bytes += sm->len;
        }
        if (e == ERR_OK && len > 0)
            e = pack_append(s, &op->writer, inputs, len);
        room_promise(&s->room, -(int64_t)bytes);
    }
    return e == ERR_OK ? pack_seal(s, &op->writer) : e;
}

/* The space is promised before it is checked, so that concurrent batches do not count on
 * the same bytes. */
static enum err write_pack(struct job *j)
{
    struct batch_op *op = to_batch(j);
    struct store *s = j->store;

    op->space = 0;
    for (size_t i = op->begin; i < op->end; i++) {
        struct item_slot *slot = &op->slots[i];

        if (is_medium_in_round(slot) && slot->is_held)
            check_held(s, slot);
        if (needs_record(slot))
            op->space += slot->small.len;
    }
    room_promise(&s->room, (int64_t)op->space);
    op->must_evict = op->space > 0 && !store_has_room(s, 0);
    if (!op->must_evict)
        return write_records(op);
    room_promise(&s->room, -(int64_t)op->space);
    return store_room(s) < op->space ? ERR_NO_SPACE : ERR_OK;
}

static void rows_found(struct job *j)
{
    if (j->err != ERR_OK)
        end_round(j);
    else
        job_sync(j, write_pack, pack_written);
}

/* Runs on the reader thread, so that this pack is written during the commit of another batch.
 * job_look() may repeat the step. */
static enum err find_rows(struct job *j, struct db *db)
{
    struct batch_op *op = to_batch(j);

    for (size_t i = op->begin; i < op->end; i++) {
        struct item_slot *slot = &op->slots[i];
        struct row row;
        enum err e = is_medium_in_round(slot)
                         ? row_get(db, &slot->small.hash, &row)
                         : ERR_NOT_FOUND;

        slot->is_held = false;
        if (e == ERR_NOT_FOUND)
            continue;
        if (e != ERR_OK)
            return e;
        slot->is_held = row.state == ROW_COMPLETE;
        slot->content = row.content;
        if (!slot->is_held)
            slot->state = SLOT_NEEDS_ADD;
    }
    return ERR_OK;
}

/* ---- the gates --------------------------------------------------------------*/

static void enter_gate(struct batch_op *op, struct item_slot *slot,
                       job_fn *next)
{
    slot->op = op;
    slot->state = SLOT_IN_ROUND;
    job_init(&slot->gate, op->job.store);
    job_enter(&slot->gate, &slot->small.hash, next);
}

/* An open handle is newer than its row. */
static void gate_entered(struct job *gate)
{
    struct item_slot *slot = LIST_ENTRY(gate, struct item_slot, gate);
    const struct blob *b = table_peek(gate->store, &slot->small.hash);

    if (gate->err != ERR_OK)
        slot->op->job.err = gate->err;
    if (is_medium_in_round(slot) && b != NULL && !blob_is_complete(b))
        slot->state = SLOT_NEEDS_ADD;
}

static void try_gate(struct batch_op *op, struct item_slot *slot)
{
    uintptr_t holder =
        (uintptr_t)map_get(&op->job.store->gates, &slot->small.hash);

    if (holder == 0)
        enter_gate(op, slot, gate_entered);
    else if (holder - (uintptr_t)op->slots < op->len * sizeof *slot)
        slot->state = SLOT_DONE; /* an earlier slot has the same hash */
}

static void first_gate_entered(struct job *gate)
{
    struct batch_op *op = LIST_ENTRY(gate, struct item_slot, gate)->op;
    struct job *j = &op->job;
    size_t bytes = 0;
    bool has_medium = false;

    gate_entered(gate);
    for (size_t i = op->begin; i < op->len && i < op->begin + ROUND_BLOBS;
         i++) {
        struct item_slot *slot = &op->slots[i];

        bytes += PACK_HEADER + slot->small.len;
        if (bytes > PACK_MAX_BYTES)
            break;
        if (slot->state == SLOT_WAITING)
            try_gate(op, slot);
        has_medium = has_medium || is_medium_in_round(slot);
        op->end = i + 1;
    }
    if (j->err != ERR_OK)
        job_later(j, end_round);
    else if (has_medium)
        job_look(j, find_rows, rows_found);
    else
        job_db_write(j, put_rows, end_round);
}

static void start_round(struct job *j)
{
    struct batch_op *op = to_batch(j);

    while (op->begin < op->len && op->slots[op->begin].state != SLOT_WAITING)
        op->begin++;
    if (j->err != ERR_OK || op->begin == op->len)
        add_next(j);
    else
        enter_gate(op, &op->slots[op->begin], first_gate_entered);
}

/* ---- requests ---------------------------------------------------------------*/

static enum err make_slots(struct batch_op *op)
{
    uint64_t limit = op->job.store->max_blob_bytes;

    op->slots = calloc(op->len + 1, sizeof *op->slots);
    if (op->slots == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < op->len; i++) {
        struct store_batch_item *item = &op->items[i];

        assert(item->len <= STORE_BATCH_BLOB_MAX);
        if (limit > 0 && item->len > limit)
            return ERR_TOO_LARGE;
        item->created = false;
        op->slots[i].small = (struct small){
            .hash = item->hash, .bytes = item->bytes, .len = item->len};
    }
    return ERR_OK;
}

static void start_batch(struct store *s, struct store_batch_item *items,
                        size_t len, enum row_owner owner, store_done_fn *done,
                        void *arg)
{
    struct batch_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->items = items;
    op->len = len;
    op->owner = owner;
    op->done = done;
    op->arg = arg;
    if (op->job.err == ERR_OK)
        op->job.err = make_slots(op);
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_batch);
    else
        recovery_await(&op->job, start_round);
}

void store_add_batch(struct store *s, struct store_batch_item *items,
                     size_t len, enum store_keep keep, store_done_fn *done,
                     void *arg)
{
    assert(keep != STORE_KEEP_TAG);
    start_batch(s, items, len,
                keep == STORE_KEEP_CACHE ? ROW_CACHED : ROW_ASKED, done, arg);
}

void store_put_batch(struct store *s, struct store_batch_item *items,
                     size_t len, store_done_fn *done, void *arg)
{
    start_batch(s, items, len, ROW_FETCHED, done, arg);
}
