/* The verified stream of one blob after the other.
 *
 *     blob_check()     a worker hashes one run (2 MiB) ahead of what is sent;
 *                      if it was hashed before, blob_load() reads it from the disk
 *     bao_encoder      hashes and groups, as pointers into the mapped file
 *     struct stage     small pieces are copied side by side into one of 32 KiB,
 *                      neighbours in the file are lent to the stream as one
 *
 * The encoder gives parents before the data below them. A piece is taken only
 * when the group of the next data is known to be good: then so are the parents
 * on the way to it, since they were checked together.
 *
 * An encoded response takes the same walk. Its pieces go to an item writer instead of
 * the stage, and a subtree that suits an item (subtree_item.h) bypasses the encoder. */
#include <assert.h>
#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "blobs/blobs_limits.h"
#include "blobs/compression.h"
#include "blobs/loan.h"
#include "blobs/omission.h"
#include "blobs/sender.h"
#include "blobs/subtree_item.h"
#include "blobs/zero_run.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "store/blob.h"
#include "store/read/blob_read.h"

/* ---- what is queued on the stream ---------------------------------------*/

static void stage_init(struct stage *st, struct stream *stream)
{
    *st = (struct stage){.stream = stream};
}

static void stage_clear(struct stage *st)
{
    free(st->small);
    stage_init(st, NULL);
}

static enum err flush_small(struct stage *st)
{
    size_t len = st->small_len;

    st->small_len = 0;
    if (len == 0)
        return ERR_OK;
    if (st->stream == NULL)
        return ERR_CLOSED;
    return stream_send_copy(st->stream, st->small, len);
}

static enum err flush_run(struct stage *st)
{
    size_t len = st->run_len;
    enum err e;

    st->run_len = 0;
    if (len == 0)
        return ERR_OK;
    if (st->stream == NULL)
        return ERR_CLOSED;
    e = stream_send(st->stream, st->run, len, loan_unref, st->run_loan);
    if (e == ERR_OK)
        loan_ref(st->run_loan);
    return e;
}

static enum err stage_flush(struct stage *st)
{
    enum err e = flush_small(st);

    return e == ERR_OK ? flush_run(st) : e;
}

/* Queue a copy. */
static enum err stage_copy(struct stage *st, const void *bytes, size_t len)
{
    enum err e = flush_run(st);

    if (e != ERR_OK)
        return e;
    if (st->small_len + len > STAGE_SIZE) {
        e = flush_small(st);
        if (e != ERR_OK)
            return e;
    }
    if (st->small == NULL) {
        st->small = malloc(STAGE_SIZE);
        if (st->small == NULL)
            return ERR_NOMEM;
    }
    memcpy(st->small + st->small_len, bytes, len);
    st->small_len += len;
    return ERR_OK;
}

/* Queue bytes of a loan, which must stay as long as it is taken. */
static enum err stage_borrow(struct stage *st, struct loan *loan,
                             const uint8_t *bytes, size_t len)
{
    enum err e;

    if (st->run_len > 0 && st->run_loan == loan &&
        st->run + st->run_len == bytes) {
        st->run_len += len;
        return ERR_OK;
    }
    e = stage_flush(st);
    if (e != ERR_OK)
        return e;
    st->run = bytes;
    st->run_len = len;
    st->run_loan = loan;
    return ERR_OK;
}

static size_t stage_unsent(const struct stage *st)
{
    size_t queued = st->stream == NULL ? 0 : stream_unsent(st->stream);

    return queued + st->small_len + st->run_len;
}

/* ---- checking ahead -----------------------------------------------------*/

#define SCAN_MIN_GROUPS 16 /* a shorter run costs less than a work item */

/* One run of groups on a worker. It may outlive its owner. */
struct check_work {
    struct work work;
    struct check_ahead *owner; /* NULL: stopped */
    struct blob *blob;
    uint64_t begin, end;
    bool prepares_zeros;
    bool scans, samples, is_dense, is_random;
    struct range items; /* see zero_run_new() */
    struct zero_run *zero_run;
    enum err err;
    size_t *works;
};

void check_ahead_init(struct check_ahead *c, struct workers *workers,
                      size_t *works, check_ahead_fn *wake, void *arg)
{
    *c = (struct check_ahead){
        .workers = workers, .works = works, .wake = wake, .arg = arg};
}

void check_ahead_start(struct check_ahead *c, struct blob *b,
                       const struct ranges *groups)
{
    check_ahead_stop(c);
    c->blob = blob_ref(b);
    c->groups = groups;
    c->checked = 0;
    c->scanned = (struct scan_results){0};
    c->failed = ERR_OK;
}

/* Free the runs that end at or before `group`. */
static void drop_zero_runs(struct check_ahead *c, uint64_t group)
{
    while (c->zero_runs != NULL && c->zero_runs->groups.end <= group) {
        struct zero_run *r = c->zero_runs;

        c->zero_runs = r->next;
        zero_run_free(r);
    }
}

void check_ahead_stop(struct check_ahead *c)
{
    drop_zero_runs(c, UINT64_MAX);
    if (c->work != NULL)
        c->work->owner = NULL;
    c->work = NULL;
    blob_unref(c->blob);
    c->blob = NULL;
}

static bool is_dense(struct blob *b, uint64_t begin, uint64_t end)
{
    const uint8_t *data = blob_data(b);
    uint64_t to = min_u64(end * TREE_GROUP, blob_size(b, NULL));

    if (blob_may_have_zeros(b, begin, end))
        return false;
    for (uint64_t at = begin * TREE_GROUP; at + BLOCK_BYTES <= to;
         at += BLOCK_BYTES)
        if (holes_is_zero(data + at, BLOCK_BYTES))
            return false;
    return true;
}

static bool looks_random(struct blob *b, uint64_t begin, uint64_t end)
{
    uint64_t to = min_u64(end * TREE_GROUP, blob_size(b, NULL));
    struct byte_counts counts = {0};

    byte_counts_add(&counts, blob_data(b) + begin * TREE_GROUP,
                    to - begin * TREE_GROUP);
    return byte_counts_look_random(&counts);
}

static void run_check(struct work *w)
{
    struct check_work *cw = (struct check_work *)w;
    bool is_checked = blob_is_checked(cw->blob, cw->begin, cw->end);

    /* A scan maps resident pages by faults, which costs less than loading them. */
    if (is_checked &&
        !(cw->scans && blob_is_resident(cw->blob, cw->begin, cw->end)))
        blob_load(cw->blob, cw->begin, cw->end);
    /* The receiver verifies everything; this check lets the node notice its own damage. Because of
     * read-ahead, all pages are suspect once one has come from the device again. */
    if (!is_checked || blob_was_reloaded(cw->blob))
        cw->err = blob_recheck(cw->blob, cw->begin, cw->end);
    if (cw->err == ERR_OK && cw->prepares_zeros &&
        blob_may_have_zeros(cw->blob, cw->begin, cw->end))
        cw->err = zero_run_new(cw->blob, cw->begin, cw->end, cw->items,
                               &cw->zero_run);
    cw->is_dense = cw->err == ERR_OK && cw->scans &&
                   is_dense(cw->blob, cw->begin, cw->end);
    cw->is_random = cw->is_dense && cw->samples &&
                    looks_random(cw->blob, cw->begin, cw->end);
}

static void extend_or_restart(struct range *r, const struct check_work *cw)
{
    if (r->end != cw->begin)
        r->begin = cw->begin;
    r->end = cw->end;
}

static void check_done(struct work *w)
{
    struct check_work *cw = (struct check_work *)w;
    struct check_ahead *c = cw->owner;

    --*cw->works;
    if (c == NULL) {
        zero_run_free(cw->zero_run);
    } else {
        struct zero_run **last = &c->zero_runs;

        while (*last != NULL)
            last = &(*last)->next;
        *last = cw->zero_run;
        if (cw->is_dense)
            extend_or_restart(&c->scanned.dense, cw);
        if (cw->is_random)
            extend_or_restart(&c->scanned.random, cw);
        c->work = NULL;
        if (cw->err != ERR_OK)
            c->failed = cw->err;
        else if (c->checked < cw->end)
            c->checked = cw->end;
    }
    blob_unref(cw->blob);
    free(cw);
    if (c != NULL)
        c->wake(c->arg);
}

/* The next run that is not checked: at or after `checked`, within one range,
 * not longer than a run. Returns that range, or NULL if there is no run. */
static const struct range *next_run(const struct check_ahead *c,
                                    struct range *run)
{
    for (size_t i = 0; i < c->groups->len; i++) {
        const struct range *r = &c->groups->at[i];

        if (r->end <= c->checked)
            continue;
        run->begin = r->begin > c->checked ? r->begin : c->checked;
        run->end = r->end;
        if (run->end - run->begin > CHECK_RUN_GROUPS)
            run->end = run->begin + CHECK_RUN_GROUPS;
        return r;
    }
    return NULL;
}

/* The part of `sent` in which each subtree of zeros becomes an item. An item never includes
 * the last group. */
static struct range find_item_range(const struct check_ahead *c,
                                    const struct range *sent)
{
    uint64_t last = tree_groups(blob_size(c->blob, NULL)) - 1;

    if (!c->skips_zeros)
        return (struct range){0};
    return (struct range){sent->begin, min_u64(sent->end, last)};
}

static void submit_check(struct check_ahead *c, const struct range *run,
                         const struct range *sent)
{
    struct check_work *cw = calloc(1, sizeof *cw);

    if (cw == NULL) {
        c->failed = ERR_NOMEM;
        return;
    }
    cw->work.run = run_check;
    cw->work.done = check_done;
    cw->owner = c;
    cw->blob = blob_ref(c->blob);
    cw->begin = run->begin;
    cw->end = run->end;
    cw->prepares_zeros = c->prepares_zeros;
    cw->scans = c->scans;
    cw->samples = c->samples;
    cw->items = find_item_range(c, sent);
    cw->works = c->works;
    c->work = cw;
    ++*c->works;
    workers_submit(c->workers, &cw->work);
}

/* A blob of one group takes less time to hash than to hand over. */
static bool is_small(const struct check_ahead *c)
{
    bool is_proven;

    return blob_size(c->blob, &is_proven) <= TREE_GROUP;
}

static void check_now(struct check_ahead *c, const struct range *run)
{
    enum err e = blob_check(c->blob, run->begin, run->end);

    if (e == ERR_OK)
        c->checked = run->end;
    else
        c->failed = e;
}

/* Returns true if the run begins with a subtree that becomes a zero item. The item needs
 * only the parents above its first group; preparing the others would be wasted. */
static bool begins_zero_item(const struct check_ahead *c,
                             const struct range *run)
{
    bool is_zero;

    return c->skips_zeros && run->begin % SUBTREE_MAX_GROUPS == 0 &&
           blob_find_run(c->blob, run->begin, &is_zero) >=
               run->begin + SUBTREE_MAX_GROUPS &&
           is_zero;
}

/* Check up to the run after the one of `group`, as far as possible now. */
static void go_ahead(struct check_ahead *c, uint64_t group)
{
    const struct range *sent;
    struct range run;

    while (c->work == NULL && c->failed == ERR_OK &&
           c->checked <= group + CHECK_RUN_GROUPS &&
           (sent = next_run(c, &run)) != NULL) {
        if (begins_zero_item(c, &run)) {
            if (run.begin > group)
                return;
            run.end = run.begin + 1;
        }
        if (!(c->scans && run.end - run.begin >= SCAN_MIN_GROUPS) &&
            blob_is_checked(c->blob, run.begin, run.end) &&
            !blob_was_reloaded(c->blob) &&
            !blob_may_have_zeros(c->blob, run.begin, run.end) &&
            blob_is_resident(c->blob, run.begin, run.end))
            c->checked = run.end;
        else if (is_small(c))
            check_now(c, &run);
        else
            submit_check(c, &run, sent);
    }
}

enum err check_ahead_ready(struct check_ahead *c, uint64_t group)
{
    drop_zero_runs(c, group);
    go_ahead(c, group);
    if (group < c->checked)
        return ERR_OK;
    return c->failed != ERR_OK ? c->failed : ERR_AGAIN;
}

/* ---- a blob -------------------------------------------------------------*/

void sender_init(struct sender *s, struct stream *stream,
                 struct limit_flow *flow, struct workers *workers,
                 size_t *works, check_ahead_fn *wake, void *arg)
{
    stage_init(&s->stage, stream);
    check_ahead_init(&s->ahead, workers, works, wake, arg);
    s->ahead.prepares_zeros = true;
    s->loan = NULL;
    s->blob = NULL;
    s->sent = (struct sent_bytes){0};
    s->items = NULL;
    s->flow = flow;
    s->unpaid = 0;
    s->is_mapped = false;
    ranges_init(&s->held);
    ranges_init(&s->groups);
}

enum err sender_encode(struct sender *s, struct item_writer_config cfg)
{
    cfg.stream = s->stage.stream;
    cfg.flow = s->flow;
    cfg.workers = s->ahead.workers;
    cfg.works = s->ahead.works;
    cfg.sent = &s->sent;
    cfg.wake = s->ahead.wake;
    cfg.arg = s->ahead.arg;
    s->encoding = cfg.encoding;
    return item_writer_new(&cfg, &s->items);
}

enum err sender_add_zero_map(struct sender *s, const struct buf *spec)
{
    enum err e = item_writer_add_head(s->items, ITEM_ZERO_MAP, spec->len);

    return e == ERR_OK
               ? item_writer_add_body(s->items, NULL, spec->ptr, spec->len)
               : e;
}

/* The loan releases the remaining pages, including those that were checked ahead. */
static void end_blob(struct sender *s)
{
    if (s->is_mapped) {
        uint64_t ahead = (uint64_t)2 * CHECK_RUN_GROUPS * TREE_GROUP;

        s->loan->pages =
            (uint8_t *)(uintptr_t)s->enc.source.data + s->mapped_from;
        s->loan->pages_len =
            min_u64(s->mapped_to + ahead, s->enc.source.size) - s->mapped_from;
    }
    s->is_mapped = false;
    check_ahead_stop(&s->ahead);
    ranges_clear(&s->held);
    ranges_clear(&s->groups);
    loan_unref(s->loan);
    s->loan = NULL;
    s->blob = NULL;
}

void sender_clear(struct sender *s)
{
    stage_clear(&s->stage);
    item_writer_free(s->items);
    s->items = NULL;
    end_blob(s);
    limit_charge(s->flow, s->unpaid);
    s->unpaid = 0;
}

bool sender_is_busy(const struct sender *s)
{
    return s->loan != NULL;
}

enum err sender_flush(struct sender *s)
{
    enum err e;

    if (s->items == NULL)
        return stage_flush(&s->stage);
    e = item_writer_pause(s->items) ? item_writer_pump(s->items) : ERR_OK;
    return e == ERR_AGAIN ? ERR_OK : e;
}

enum err sender_finish(struct sender *s)
{
    if (s->items == NULL)
        return stage_flush(&s->stage);
    item_writer_close(s->items, NULL);
    return item_writer_pump(s->items);
}

/* ---- which groups -------------------------------------------------------*/

/* The groups that hold the chunks asked for. What lies at or above the last
 * chunk means the last chunk. */
static enum err groups_of(const struct ranges *chunks, uint64_t size,
                          struct ranges *out)
{
    uint64_t last = tree_groups(size) - 1;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < chunks->len; i++) {
        uint64_t begin = chunks->at[i].begin / TREE_GROUP_CHUNKS;
        uint64_t end = (chunks->at[i].end - 1) / TREE_GROUP_CHUNKS;

        begin = begin < last ? begin : last;
        end = end < last ? end : last;
        e = ranges_add(out, begin, end + 1);
    }
    return e;
}

/* A subtree with a partly selected group cannot be an item. */
static bool selects_whole_groups(const struct ranges *chunks, uint64_t size)
{
    uint64_t last = (tree_groups(size) - 1) * TREE_GROUP_CHUNKS;

    for (size_t i = 0; i < chunks->len; i++)
        if (min_u64(chunks->at[i].begin, last) % TREE_GROUP_CHUNKS != 0 ||
            min_u64(chunks->at[i].end, last) % TREE_GROUP_CHUNKS != 0)
            return false;
    return true;
}

/* out := out and held */
static enum err keep_held(struct ranges *out, const struct ranges *held)
{
    struct ranges lacking;
    enum err e;

    ranges_init(&lacking);
    e = ranges_copy(&lacking, out);
    if (e == ERR_OK)
        e = ranges_subtract(&lacking, held);
    if (e == ERR_OK)
        e = ranges_subtract(out, &lacking);
    ranges_clear(&lacking);
    return e;
}

static enum err choose_groups(struct sender *s, const struct ranges *chunks,
                              uint64_t size)
{
    enum err e = groups_of(chunks, size, &s->groups);

    if (e == ERR_OK && s->is_partial) {
        e = blob_held(s->blob, &s->held);
        if (e == ERR_OK)
            e = keep_held(&s->groups, &s->held);
    }
    s->at_range = 0;
    s->next_group = s->groups.len == 0 ? UINT64_MAX : s->groups.at[0].begin;
    return e;
}

/* Data of group `group` was pulled: which group comes then? */
static void advance_group(struct sender *s, uint64_t group)
{
    while (s->at_range < s->groups.len) {
        const struct range *r = &s->groups.at[s->at_range];

        if (group + 1 < r->end) {
            s->next_group = group + 1 > r->begin ? group + 1 : r->begin;
            return;
        }
        s->at_range++;
    }
    s->next_group = UINT64_MAX;
}

/* ---- sending ------------------------------------------------------------*/

static void start_encoder(struct sender *s, const struct ranges *chunks,
                          uint64_t size)
{
    static const uint8_t nothing[1];
    const uint8_t *data = blob_data(s->blob);
    struct bao_source source = {
        .size = size,
        .data = data != NULL ? data : nothing, /* the empty blob */
        .outboard = blob_outboard(s->blob),
    };

    bao_encoder_init(&s->enc, &source, chunks, s->is_partial ? &s->held : NULL);
    s->is_copied = size <= TREE_GROUP || blob_fd(s->blob) < 0;
    s->is_mapped = !s->is_copied && data != NULL;
    s->mapped_from =
        s->next_group == UINT64_MAX ? 0 : s->next_group * TREE_GROUP;
    s->step_from = s->mapped_to = s->mapped_from;
    s->step_bytes = 0;
}

/* The store may have failed to map it. */
static bool is_mapped(const struct blob *b, uint64_t size)
{
    return (size == 0 || blob_data(b) != NULL) &&
           (size <= TREE_GROUP || blob_outboard(b) != NULL);
}

enum err sender_begin(struct sender *s, struct blob *b,
                      const struct ranges *chunks, bool is_root)
{
    static const struct ranges none;
    bool is_proven = false;
    uint64_t size = blob_size(b, &is_proven);
    enum err e;

    assert(!sender_is_busy(s));
    if (!is_proven) {
        blob_unref(b);
        return ERR_NOT_FOUND;
    }
    s->loan = loan_blob(b);
    if (s->loan == NULL)
        return ERR_NOMEM;
    s->blob = b;
    s->omitted = is_root && s->items != NULL ? &s->encoding->omitted : &none;
    s->plain_end = 0;
    s->is_partial = !blob_is_complete(b);
    e = is_mapped(b, size) ? choose_groups(s, chunks, size) : ERR_NOMEM;
    if (e != ERR_OK) {
        end_blob(s);
        return e;
    }
    s->ahead.skips_zeros = s->items != NULL && size > ENCODED_MIN_BLOB &&
                           selects_whole_groups(chunks, size);
    check_ahead_start(&s->ahead, b, &s->groups);
    start_encoder(s, chunks, size);
    return ERR_OK;
}

/* Release the pages that were sent long ago, so that the process does not seem to
 * grow. They stay in the page cache; a retransmission maps them again. A step counts
 * queued bytes and not offsets: after a gap, the data before it is still queued. */
static void tend_pages(struct sender *s, uint64_t offset, size_t len)
{
    if (!s->is_mapped)
        return;
    s->mapped_to = offset + len;
    s->step_bytes += len;
    if (s->step_bytes < PAGES_STEP)
        return;
    loan_release_pages(s->loan, s->enc.source.data + s->mapped_from,
                       s->step_from - s->mapped_from);
    s->mapped_from = s->step_from;
    s->step_from = s->mapped_to;
    s->step_bytes = 0;
}

static enum err queue_piece(struct sender *s, const struct bao_piece *p)
{
    bool is_copied = s->is_copied || p->place == BAO_IN_ENCODER;
    size_t content = p->is_data ? p->len : 0;

    if (p->is_data) {
        if (p->ptr != ZEROS_GROUP)
            tend_pages(s, p->offset, p->len);
        advance_group(s, p->offset / TREE_GROUP);
    }
    if (s->items != NULL) {
        item_writer_count(s->items, content, 0);
        return item_writer_add_plain(s->items, is_copied ? NULL : s->loan,
                                     p->ptr, p->len);
    }
    s->sent.content += content;
    s->sent.wire += p->len;
    s->unpaid += p->len;
    if (is_copied)
        return stage_copy(&s->stage, p->ptr, p->len);
    return stage_borrow(&s->stage, s->loan, p->ptr, p->len);
}

/* The last piece is paid before the next one goes. The very first piece is a
 * few bytes and goes at once, so that a peer that waits for a speed limit
 * knows that the answer has begun. */
static bool may_go_on(struct sender *s)
{
    if (s->unpaid > 0 && !limit_take(s->flow, s->unpaid))
        return false;
    s->unpaid = 0;
    return true;
}

/* ERR_NOT_FOUND: a parent inside zeros is absent and was not prepared. It leads to a
 * group that is not held, where the stream would end anyway. */
static enum err supply_zeros(const struct sender *s, struct bao_piece *p)
{
    const struct zero_run *r = s->ahead.zero_runs;

    if (r != NULL)
        zero_run_apply(r, s->enc.source.outboard, p);
    return s->is_partial && p->place == BAO_IN_OUTBOARD &&
                   holes_is_zero(p->ptr, p->len)
               ? ERR_NOT_FOUND
               : ERR_OK;
}

static enum err send_piece(struct sender *s, bool *is_end)
{
    struct bao_piece p;
    enum err e = bao_encoder_next(&s->enc, &p);

    *is_end = e == ERR_CLOSED;
    if (*is_end)
        return ERR_OK;
    if (e == ERR_OK)
        e = supply_zeros(s, &p);
    return e == ERR_OK ? queue_piece(s, &p) : e;
}

static void skip_subtree(struct sender *s, const struct bao_subtree *t)
{
    uint64_t end = t->first + t->groups;

    bao_walk_skip(&s->enc.walk);
    advance_group(s, end - 1);
    /* The rest of a zero subtree was verified together with its first group. */
    if (s->ahead.checked < end)
        s->ahead.checked = end;
}

/* ERR_UNSUPPORTED: the walk continues with a piece of the encoder. */
static enum err send_subtree(struct sender *s)
{
    const struct subtree_source source = {s->items, s->loan, s->omitted,
                                          &s->ahead.scanned};
    struct bao_subtree t;
    enum err e;

    if (!bao_walk_peek(&s->enc.walk, &t) || t.first < s->plain_end ||
        !ranges_has_all(&s->groups, t.first, t.first + t.groups))
        return ERR_UNSUPPORTED;
    e = subtree_item_zero(&source, &t);
    if (e == ERR_UNSUPPORTED &&
        t.groups <= item_writer_frame_groups(s->items)) {
        e = check_ahead_ready(&s->ahead, t.first + t.groups - 1);
        if (e != ERR_OK)
            return e;
        e = subtree_item_blocks(&source, &t);
        if (e == ERR_OK)
            tend_pages(s, t.first * TREE_GROUP, t.groups * TREE_GROUP);
        if (e == ERR_UNSUPPORTED)
            s->plain_end = t.first + t.groups;
    }
    if (e == ERR_OK)
        skip_subtree(s, &t);
    return e == ERR_AGAIN ? ERR_OK : e;
}

static enum err send_space(struct sender *s)
{
    uint64_t space = htole64(blob_space_needed(s->blob));
    enum err e = item_writer_add_head(s->items, ITEM_SPACE, sizeof space);

    return e == ERR_OK ? item_writer_add_body(s->items, NULL, (uint8_t *)&space,
                                              sizeof space)
                       : e;
}

/* One step of an encoded response. */
static enum err send_item(struct sender *s, bool *is_end)
{
    enum err e = ERR_UNSUPPORTED;

    if (s->enc.source.size > ENCODED_MIN_BLOB && s->enc.sent_size)
        e = send_subtree(s);
    if (e != ERR_UNSUPPORTED)
        return e;
    if (!item_writer_has_room(s->items, ITEM_HEAD + TREE_GROUP)) {
        item_writer_close(s->items, NULL);
        return ERR_OK;
    }
    e = ERR_OK;
    if (s->enc.source.size > ENCODED_MIN_BLOB && !s->enc.sent_size)
        e = send_space(s);
    return e == ERR_OK ? send_piece(s, is_end) : e;
}

static enum err pump_one(struct sender *s, bool *is_end)
{
    enum err e = ERR_OK;

    if (s->items != NULL)
        e = item_writer_pump(s->items);
    else if (!may_go_on(s))
        e = ERR_AGAIN;
    if (e == ERR_OK && s->next_group != UINT64_MAX)
        e = check_ahead_ready(&s->ahead, s->next_group);
    if (e != ERR_OK)
        return e;
    return s->items != NULL ? send_item(s, is_end) : send_piece(s, is_end);
}

/* Once a transport thread sends the packets, mapping and unmapping pages is most of the loop's work. */
static void relieve_loop(struct sender *s)
{
    if (!s->is_mapped || s->stage.stream == NULL ||
        !conn_is_offloaded(stream_conn(s->stage.stream)))
        return;
    s->ahead.scans = s->items != NULL;
    s->ahead.samples = s->ahead.scans && item_writer_compresses(s->items);
    s->loan->workers = s->ahead.workers;
    s->loan->works = s->ahead.works;
}

enum err sender_pump(struct sender *s)
{
    enum err e = ERR_OK;
    enum err flushed = ERR_OK;
    bool is_end = false;

    relieve_loop(s);
    while (e == ERR_OK && !is_end && stage_unsent(&s->stage) < SEND_AHEAD)
        e = pump_one(s, &is_end);
    if (e == ERR_OK && !is_end)
        e = ERR_AGAIN;
    /* Small blobs wait for each other, so that they go together. */
    if (e == ERR_AGAIN || !s->is_copied)
        flushed = stage_flush(&s->stage);
    if (flushed != ERR_OK)
        e = flushed;
    if (e != ERR_AGAIN)
        end_blob(s);
    return e;
}
