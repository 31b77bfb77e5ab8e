/* The steps, each of which may end it:
 *
 *     look up the base
 *     request the end of the new version   proves its size; not if it is known
 *     compare the trees                    on a worker, as far as parents are known
 *       parents are missing                request them, and compare on
 *     list the groups to copy
 *     evict, or give up the base           if the new version needs the space -> `compared`
 *     copy                                 on a worker, BASE_COPY_STEP at a time;
 *                                          first what a reader waits for (pull.h)
 *
 * One source is asked at a time. It is replaced when it refuses, stops or lies. When no
 * other is left, what was found to be the same until then is copied.
 *
 * In a rebuilt image nearly all groups differ, so the lowest levels of the tree would be
 * fetched for nothing. They are skipped if the source has block lists, which find equal
 * groups too (matcher.h).
 *
 * Parents of the new tree are written to its file as soon as they are proven. So after a
 * restart only those are requested that did not come before it. */
#include "transfers/base_copy.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/workers.h"
#include "blobs/blobs_limits.h"
#include "blobs/item_wire.h"
#include "blobs/tree_wire.h"
#include "crypto/tree_diff.h"
#include "crypto/zeros.h"
#include "store/blob.h"
#include "store/eviction.h"
#include "transfers/blob_fetch.h"
#include "transfers/sources.h"
#include "transfers/transfer_int.h"
#include "transfers/tree_query.h"

#define HOLDER_DIALS 3 /* by a light consumer, for each complete holder */

/* The state of the source with the same index. */
struct tree_source {
    struct tree_link link;
    unsigned dials;
    bool is_dropped;
};

/* Does a source have block lists? The question is asked once. */
enum list_probe { PROBE_NOT_SENT, PROBE_SENT, PROBE_OVER };

enum base_copy_step { STEP_END, STEP_COMPARE, STEP_LIST, STEP_COPY };

struct base_copy {
    struct base_copy_config cfg;
    struct blob *base; /* own references; NULL: not yet open */
    struct blob *blob;
    struct blob_want *want;
    bool has_sources; /* some were given, so the search is not waited for */

    struct tree_source sources[TRANSFER_MAX_SOURCES];
    size_t asked;    /* source of the request under way */
    bool is_waiting; /* for a source */
    struct tree_query query;
    uint64_t tree_bytes; /* of all parts so far */
    enum list_probe probe;
    bool has_answer; /* for the worker */

    /* The worker's, while it works. */
    struct work work;
    bool is_working;
    bool is_dead; /* freed meanwhile */
    enum base_copy_step step;
    enum err err;
    size_t taken; /* parts of the answer */
    bool has_lied;
    bool is_begun;
    struct tree_diff diff;
    struct ranges base_held;
    struct ranges todo; /* groups to copy */
    uint64_t copied_to; /* group */
    uint64_t reader;    /* group that a pull waits for, or UINT64_MAX */
    bool is_copied;     /* all of them */
    uint64_t step_copied,
        step_zeros; /* bytes; the zeros are among the copied */

    struct defer next;
    uint64_t size, copied, fetched;
};

static struct transfers *module_of(const struct base_copy *bc)
{
    return bc->cfg.transfers;
}

/* ---- on a worker --------------------------------------------------------*/

static enum err write_parents(void *arg, uint64_t index, const uint8_t *parents,
                              size_t n)
{
    return blob_write_parents(arg, index, parents, n);
}

/* The last group proves the size to the store. */
static enum err keep_end(struct base_copy *bc)
{
    const uint8_t *last;
    struct iovec iov;
    uint64_t groups = tree_groups(bc->size);
    enum err e = blob_set_size(bc->blob, bc->size);

    blob_set_unreserved(bc->blob, true);
    if (e == ERR_OK)
        e = tree_end_check(&bc->cfg.hash, bc->size, bc->query.response.ptr + 8,
                           bc->query.response.len - 8, write_parents, bc->blob,
                           &last);
    if (e != ERR_OK)
        return e;
    iov = (struct iovec){(void *)(uintptr_t)last,
                         tree_group_len(bc->size, groups - 1)};
    e = blob_write_data(bc->blob, (groups - 1) * TREE_GROUP, &iov, 1);
    return e == ERR_OK ? blob_mark_held(bc->blob, groups - 1, groups) : e;
}

static enum err begin_compare(struct base_copy *bc)
{
    struct tree_view new = {.root = bc->cfg.hash,
                            .size = bc->size,
                            .outboard = blob_outboard(bc->blob)};
    struct tree_view old = {.root = bc->cfg.base,
                            .size = blob_size(bc->base, NULL),
                            .outboard = blob_outboard(bc->base)};

    tree_diff_init(&bc->diff, &new, &old, write_parents, bc->blob);
    bc->diff.old_held = &bc->base_held;
    bc->is_begun = true;
    return blob_held(bc->base, &bc->base_held);
}

static enum err compare_trees(struct base_copy *bc)
{
    enum err e = ERR_OK;

    bc->taken = 0;
    if (!bc->is_begun)
        e = begin_compare(bc);
    else if (bc->has_answer)
        e = tree_diff_feed(&bc->diff, bc->query.response.ptr,
                           bc->query.response.len, &bc->taken);
    bc->has_lied = e == ERR_MISMATCH;
    return e == ERR_OK || bc->has_lied ? tree_diff_run(&bc->diff) : e;
}

/* Append what is in both sets. */
static enum err add_common(const struct ranges *a, const struct ranges *b,
                           struct ranges *out)
{
    size_t i = 0, k = 0;
    enum err e = ERR_OK;

    while (e == ERR_OK && i < a->len && k < b->len) {
        struct range x = a->at[i], y = b->at[k];

        e = ranges_add(out, x.begin > y.begin ? x.begin : y.begin,
                       x.end < y.end ? x.end : y.end);
        if (x.end < y.end)
            i++;
        else
            k++;
    }
    return e;
}

/* The same groups that are held of the base and missing here. */
static enum err list_groups(struct base_copy *bc)
{
    struct ranges held, missing, common;
    enum err e;

    ranges_init(&held);
    ranges_init(&missing);
    ranges_init(&common);
    e = add_common(&bc->diff.same, &bc->base_held, &common);
    if (e == ERR_OK)
        e = blob_held(bc->blob, &held);
    if (e == ERR_OK)
        e = ranges_add(&missing, 0, tree_groups(bc->size));
    if (e == ERR_OK)
        e = ranges_subtract(&missing, &held);
    if (e == ERR_OK)
        e = add_common(&common, &missing, &bc->todo);
    ranges_clear(&held);
    ranges_clear(&missing);
    ranges_clear(&common);
    return e;
}

/* The first groups in begin .. end that are yet to be copied, at most `max`. */
static bool find_run(const struct base_copy *bc, uint64_t begin, uint64_t end,
                     uint64_t max, struct range *out)
{
    size_t low = 0, high = bc->todo.len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bc->todo.at[middle].end <= begin)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < bc->todo.len && bc->todo.at[low].begin < end; low++) {
        struct range r = bc->todo.at[low];

        if (r.begin < begin)
            r.begin = begin;
        if (r.end > end)
            r.end = end;
        while (r.begin < r.end &&
               blob_has_groups(bc->blob, r.begin, r.begin + 1))
            r.begin++;
        *out = (struct range){r.begin, r.begin};
        while (out->end < r.end && out->end - out->begin < max &&
               !blob_has_groups(bc->blob, out->end, out->end + 1))
            out->end++;
        if (out->begin < out->end)
            return true;
    }
    return false;
}

static uint64_t count_zeros(const struct blob *b, const struct range *groups)
{
    uint64_t zeros = 0, end;
    bool is_zero;

    for (uint64_t at = groups->begin; at < groups->end; at = end) {
        end = blob_find_run(b, at, &is_zero);
        end = end < groups->end ? end : groups->end;
        zeros += is_zero ? (end - at) * TREE_GROUP : 0;
    }
    return zeros;
}

static enum err copy_run(struct base_copy *bc, const struct range *r)
{
    uint64_t copied;
    enum err e =
        blob_copy_groups(bc->blob, bc->base, r->begin, r->end, &copied);
    uint64_t zeros = count_zeros(bc->blob, r);

    bc->step_copied += copied;
    bc->step_zeros += zeros < copied ? zeros : copied;
    return e;
}

/* Zeros need no copying, so a run of them may exceed a step. They are known once any group
 * of their subtree has been verified. */
static void extend_over_zeros(const struct base_copy *bc, struct range *r)
{
    struct ranges held = {0};
    bool is_zero;
    uint64_t end = min_u64(blob_find_run(bc->blob, r->begin, &is_zero),
                           r->begin + ZEROS_MAX_GROUPS);

    if (is_zero && end > r->end && ranges_has_all(&bc->todo, r->end, end) &&
        blob_zero_groups(bc->blob, r->end, end, &held) == ERR_OK &&
        ranges_is_empty(&held))
        r->end = end;
    ranges_clear(&held);
}

/* What a reader waits for, with some that follows; then on from where the last step
 * ended. */
static enum err copy_some(struct base_copy *bc)
{
    uint64_t left = BASE_COPY_STEP / TREE_GROUP, at = bc->reader;
    struct range r;
    enum err e = ERR_OK;

    if (at != UINT64_MAX)
        left = BASE_READ_STEP / TREE_GROUP;
    while (e == ERR_OK && at != UINT64_MAX &&
           find_run(bc, at, bc->reader + left, left, &r)) {
        e = copy_run(bc, &r);
        at = r.end;
    }
    while (e == ERR_OK && left > 0 && !bc->is_copied) {
        bc->is_copied = !find_run(bc, bc->copied_to, UINT64_MAX, left, &r);
        if (bc->is_copied)
            break;
        extend_over_zeros(bc, &r);
        e = copy_run(bc, &r);
        bc->copied_to = r.end;
        left -= min_u64(left, r.end - r.begin);
    }
    return e;
}

static void run_work(struct work *w)
{
    struct base_copy *bc = LIST_ENTRY(w, struct base_copy, work);

    switch (bc->step) {
    case STEP_END:
        bc->err = keep_end(bc);
        break;
    case STEP_COMPARE:
        bc->err = compare_trees(bc);
        break;
    case STEP_LIST:
        bc->err = list_groups(bc);
        break;
    case STEP_COPY:
        bc->err = copy_some(bc);
        break;
    }
}

static void submit_work(struct base_copy *bc, enum base_copy_step step)
{
    bc->step = step;
    bc->step_copied = bc->step_zeros = 0;
    bc->is_working = true;
    module_of(bc)->works++;
    workers_submit(module_of(bc)->cfg.workers, &bc->work);
}

/* ---- the end of the comparison ------------------------------------------*/

static void close_sources(struct base_copy *bc)
{
    tree_query_stop(&bc->query);
    for (size_t i = 0; i < TRANSFER_MAX_SOURCES; i++)
        tree_link_close(&bc->sources[i].link);
}

static void on_next(struct defer *d)
{
    struct base_copy *bc = LIST_ENTRY(d, struct base_copy, next);

    if (bc->is_copied || bc->todo.len == 0) {
        bc->cfg.ops->done(bc->cfg.arg);
        return;
    }
    bc->reader = pulls_waited_for(module_of(bc), &bc->cfg.hash, &bc->todo);
    submit_work(bc, STEP_COPY);
}

/* A claimed size may change, so only a proven one is of use. */
static bool is_usable(const struct blob *base)
{
    bool is_proven = false;

    return base != NULL && blob_size(base, &is_proven) > TREE_GROUP &&
           is_proven;
}

/* The bytes that the new version has yet to allocate. Unless its space is known, it is assumed to
 * have the holes of the base. */
static uint64_t estimate_need(const struct base_copy *bc)
{
    uint64_t need = transfers_known_space(module_of(bc), &bc->cfg.hash);

    if (need == 0)
        need = blob_space_needed(bc->base) +
               sub_or_zero(bc->size, blob_size(bc->base, NULL));
    if (bc->size != 0)
        need = min_u64(need, bc->size);
    if (bc->blob != NULL)
        need = sub_or_zero(need, blob_allocated_bytes(bc->blob));
    return need + tree_outboard_size(need);
}

static void drop_base(struct base_copy *bc)
{
    ranges_clear(&bc->todo);
    blob_unref(bc->base);
    bc->base = NULL;
}

static void report_groups(struct base_copy *bc)
{
    /* No block of a small blob can be omitted. */
    bool is_small = bc->size != 0 && bc->size <= ENCODED_MIN_BLOB;
    struct base_comparison c = {.copied = &bc->todo,
                                .same = &bc->diff.same,
                                .blob = bc->blob,
                                .is_optional = bc->cfg.is_optional};

    if (is_usable(bc->base) && !is_small)
        c.base = bc->base;
    /* Without memory for the list nothing is copied. */
    if (bc->err != ERR_OK)
        ranges_clear(&bc->todo);
    /* The copy does not wait for the fetch, which reserves the space of both. */
    if (bc->blob != NULL)
        blob_set_unreserved(bc->blob, true);
    loop_defer(module_of(bc)->cfg.loop, &bc->next);
    bc->cfg.ops->compared(&c, bc->cfg.arg);
}

static void on_evicted(enum err e, struct blob *unused, void *arg)
{
    struct base_copy *bc = arg;

    bc->want = NULL;
    if (e != ERR_OK)
        drop_base(bc);
    report_groups(bc);
}

/* Other cached files are evicted first. If that is not enough, the base is closed, so that the
 * fetch can evict it too. */
static void free_space_beside_base(struct base_copy *bc)
{
    struct store *s = module_of(bc)->cfg.store;
    uint64_t need = bc->base != NULL ? estimate_need(bc) : 0, own;

    if (need == 0 || store_has_room(s, need)) {
        report_groups(bc);
        return;
    }
    own = blob_is_cached(bc->base) ? blob_allocated_bytes(bc->base) : 0;
    if (!store_may_fit(s, need + own) ||
        want_room(s, need, on_evicted, bc, &bc->want) != ERR_OK)
        on_evicted(ERR_NO_SPACE, NULL, bc);
}

/* What was found to be the same until now is copied. */
static void finish_compare(struct base_copy *bc)
{
    bc->is_waiting = false;
    close_sources(bc);
    if (bc->is_begun)
        submit_work(bc, STEP_LIST);
    else
        free_space_beside_base(bc);
}

/* ---- sources ------------------------------------------------------------*/

static void ask_source(struct base_copy *bc, size_t source);

static void on_dialled(struct tree_link *l, void *arg)
{
    base_copy_source(arg);
}

/* Returns whether a dial has begun. */
static bool dial_source(struct base_copy *bc, size_t source)
{
    const struct source *of = bc->cfg.sources->at[source];
    struct tree_source *s = &bc->sources[source];
    /* A holder that a fleet keeps busy would only get busier from sending the complete blob. */
    unsigned max =
        of->is_complete && transfers_is_light(module_of(bc)) ? HOLDER_DIALS : 1;

    if (s->is_dropped || s->link.dial != NULL || s->dials >= max)
        return false;
    s->dials++;
    return !of->is_reserve && of->info.err != ERR_MISMATCH &&
           tree_link_open(&s->link, module_of(bc), of, on_dialled, bc) ==
               ERR_OK;
}

/* Ask a source that is connected, or connect to more. */
static void request_tree(struct base_copy *bc)
{
    size_t dialling = 0;

    bc->is_waiting = true;
    for (size_t i = 0; i < bc->cfg.sources->len; i++) {
        if (bc->sources[i].link.conn != NULL) {
            ask_source(bc, i);
            return;
        }
        dialling += bc->sources[i].link.dial != NULL;
    }
    for (size_t i = 0; i < bc->cfg.sources->len && dialling < BASE_DIALS; i++)
        dialling += dial_source(bc, i);
    if (dialling == 0 && (bc->has_sources || !bc->cfg.is_searching))
        finish_compare(bc);
}

static void drop_source(struct base_copy *bc, const char *why)
{
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&bc->cfg.sources->at[bc->asked]->node.id, id);
    log_debug(LOG_BLOBS, "hash tree from peer %s: %s", id, why);
    tree_link_close(&bc->sources[bc->asked].link);
    bc->sources[bc->asked].is_dropped = true;
}

/* It gave no whole answer: go on with another. */
static void leave_source(struct base_copy *bc, const char *why)
{
    drop_source(bc, why);
    request_tree(bc);
}

/* It is not asked for the content either. */
static void accuse_source(struct base_copy *bc)
{
    struct transfers *ts = module_of(bc);
    struct source *s = bc->cfg.sources->at[bc->asked];

    ts->stats.verify_failures++;
    source_fail(s, ERR_MISMATCH, "sent an invalid part of the hash tree");
    log_info(LOG_BLOBS, "fetch: %s", s->info.error);
    if (ts->peers.did != NULL)
        ts->peers.did(&s->node.id, ERR_MISMATCH, ts->peers.arg);
    drop_source(bc, "it sent wrong hashes");
}

/* ---- answers ------------------------------------------------------------*/

static enum err ignore_parents(void *arg, uint64_t index,
                               const uint8_t *parents, size_t n)
{
    return ERR_OK;
}

static void on_want(enum err e, struct blob *b, void *arg)
{
    struct base_copy *bc = arg;

    bc->want = NULL;
    bc->blob = b;
    if (e == ERR_OK)
        submit_work(bc, STEP_END);
    else
        finish_compare(bc);
}

/* A blob is made in the store only for a size that is proven. */
static void take_end(struct base_copy *bc)
{
    uint64_t max = module_of(bc)->cfg.max_blob_bytes;
    const uint8_t *last;
    struct cursor c;

    cursor_init(&c, bc->query.response.ptr, bc->query.response.len);
    if (!cursor_u64le(&c, &bc->size)) {
        leave_source(bc, "it does not have the end of the blob");
        return;
    }
    if (tree_end_check(&bc->cfg.hash, bc->size, c.ptr, cursor_left(&c),
                       ignore_parents, NULL, &last) != ERR_OK) {
        bc->size = 0;
        accuse_source(bc);
        request_tree(bc);
        return;
    }
    if (bc->size <= TREE_GROUP || (max != 0 && bc->size > max))
        finish_compare(bc);
    else if (bc->blob != NULL)
        submit_work(bc, STEP_END);
    else if (want_start(module_of(bc)->cfg.store, &bc->cfg.hash,
                        bc->cfg.is_cached, on_want, bc, &bc->want) != ERR_OK)
        finish_compare(bc);
}

static void on_response(struct tree_query *q, enum err e)
{
    struct base_copy *bc = LIST_ENTRY(q, struct base_copy, query);

    if (bc->probe == PROBE_SENT) {
        bc->probe = PROBE_OVER;
        if (e == ERR_OK)
            tree_diff_skip_leaves(&bc->diff);
        submit_work(bc, STEP_COMPARE);
    } else if (e == ERR_TIMEOUT || e == ERR_LIMIT || e == ERR_CLOSED) {
        tree_link_close(&bc->sources[bc->asked].link);
        request_tree(bc);
    } else if (e != ERR_OK) {
        leave_source(bc, err_text(e));
    } else if (bc->size == 0) {
        take_end(bc);
    } else {
        bc->tree_bytes += q->response.len;
        bc->has_answer = true;
        submit_work(bc, STEP_COMPARE);
    }
}

/* More than a quarter of the received parents led to groups that differ. A smaller sample
 * suffices if half of them did and many more subtrees differ, as after an insertion. */
static bool looks_rebuilt(const struct base_copy *bc)
{
    uint64_t parents = bc->tree_bytes / TREE_PARENT;

    if (bc->tree_bytes >= BASE_SAMPLE_BYTES)
        return 4 * bc->diff.differing > parents;
    return bc->diff.missing_len >= TREE_DIFF_MISSING / 4 &&
           2 * bc->diff.differing > parents;
}

/* The first requests are short, so that a rebuilt image is recognized early. */
static size_t count_parts(const struct base_copy *bc)
{
    uint64_t most = 2 + 2 * bc->tree_bytes / TREE_PART_MAX;

    return bc->probe == PROBE_NOT_SENT && most < bc->diff.missing_len
               ? (size_t)most
               : bc->diff.missing_len;
}

static void ask_source(struct base_copy *bc, size_t source)
{
    struct tree_request r = {.hash = bc->cfg.hash};
    enum err e;

    bc->is_waiting = false;
    bc->asked = source;
    if (bc->probe == PROBE_NOT_SENT && looks_rebuilt(bc)) {
        r.kind = TREE_REQUEST_BLOCKS;
        r.groups[r.groups_len++] = (struct range){0, 1};
    } else if (bc->size != 0) {
        r.kind = TREE_REQUEST_PARTS;
        r.len = count_parts(bc);
        memcpy(r.parts, bc->diff.missing, sizeof r.parts);
    }
    e = tree_query_start(&bc->query, bc->sources[source].link.conn, &r);
    if (e != ERR_OK)
        leave_source(bc, err_text(e));
    else if (r.kind == TREE_REQUEST_BLOCKS)
        bc->probe = PROBE_SENT;
}

/* ---- results of the worker ----------------------------------------------*/

static void on_end_kept(struct base_copy *bc)
{
    struct transfers *ts = module_of(bc);
    uint64_t len = tree_group_len(bc->size, tree_groups(bc->size) - 1);

    if (bc->err != ERR_OK) {
        finish_compare(bc);
        return;
    }
    bc->fetched += len;
    ts->stats.bytes_rx += len;
    bc->cfg.sources->at[bc->asked]->info.bytes += len;
    submit_work(bc, STEP_COMPARE);
}

static void on_compared(struct base_copy *bc)
{
    bool is_asked = bc->has_answer;

    bc->has_answer = false;
    if (bc->has_lied)
        accuse_source(bc);
    else if (is_asked && bc->err == ERR_AGAIN && bc->taken == 0)
        drop_source(bc, "it does not have this part");
    if (bc->err != ERR_AGAIN)
        finish_compare(bc);
    else if (bc->diff.missing_len == 0)
        submit_work(bc, STEP_COMPARE);
    else
        request_tree(bc);
}

static void on_copied(struct base_copy *bc)
{
    char h[HASH_SHORT_SIZE];

    bc->copied += bc->step_copied;
    tally_copy(module_of(bc), bc->cfg.sources, bc->asked, bc->step_copied,
               bc->step_zeros);
    bc->cfg.ops->copied(bc->step_copied, bc->cfg.arg);
    if (bc->err != ERR_OK) {
        hash_format_short(&bc->cfg.base, h);
        log_warn(LOG_BLOBS, "copy from the base %s: %s", h, err_text(bc->err));
        bc->is_copied = true;
    }
    loop_defer(module_of(bc)->cfg.loop, &bc->next);
    pulls_on_progress(module_of(bc), bc->blob);
}

static void free_memory(struct base_copy *bc)
{
    if (bc->is_begun)
        tree_diff_clear(&bc->diff);
    ranges_clear(&bc->base_held);
    ranges_clear(&bc->todo);
    tree_query_clear(&bc->query);
    blob_unref(bc->base);
    blob_unref(bc->blob);
    free(bc);
}

static void on_worked(struct work *w)
{
    struct base_copy *bc = LIST_ENTRY(w, struct base_copy, work);

    module_of(bc)->works--;
    bc->is_working = false;
    if (bc->is_dead) {
        free_memory(bc);
        return;
    }
    switch (bc->step) {
    case STEP_END:
        on_end_kept(bc);
        break;
    case STEP_COMPARE:
        on_compared(bc);
        break;
    case STEP_LIST:
        free_space_beside_base(bc);
        break;
    case STEP_COPY:
        on_copied(bc);
        break;
    }
}

/* ---- life ---------------------------------------------------------------*/

static void on_base(enum err e, struct blob *b, void *arg)
{
    struct base_copy *bc = arg;
    bool is_proven = false;

    bc->want = NULL;
    bc->base = b;
    if (bc->blob != NULL)
        bc->size = blob_size(bc->blob, &is_proven);
    if (!is_proven)
        bc->size = 0;
    if (!is_usable(b) || (is_proven && bc->size <= TREE_GROUP))
        finish_compare(bc);
    else if (is_proven)
        submit_work(bc, STEP_COMPARE);
    else
        request_tree(bc);
}

enum err base_copy_start(const struct base_copy_config *cfg,
                         struct base_copy **out)
{
    struct base_copy *bc = calloc(1, sizeof *bc);
    enum err e;

    if (bc == NULL)
        return ERR_NOMEM;
    bc->cfg = *cfg;
    bc->cfg.partial = NULL;
    bc->has_sources = cfg->sources->len > 0;
    bc->next.fn = on_next;
    bc->work = (struct work){.run = run_work, .done = on_worked};
    bc->query = (struct tree_query){
        .transfers = cfg->transfers,
        .sources = cfg->sources,
        .timeout_ms = cfg->transfers->cfg.stall_timeout_ms,
        .done = on_response,
    };
    ranges_init(&bc->todo);
    e = want_look_up(cfg->transfers->cfg.store, &cfg->base, on_base, bc,
                     &bc->want);
    if (e != ERR_OK) {
        base_copy_free(bc);
        return e;
    }
    if (cfg->partial != NULL)
        bc->blob = blob_ref(cfg->partial);
    *out = bc;
    return ERR_OK;
}

void base_copy_free(struct base_copy *bc)
{
    if (bc == NULL)
        return;
    want_cancel(bc->want);
    loop_defer_cancel(&bc->next);
    close_sources(bc);
    bc->is_dead = true;
    if (!bc->is_working)
        free_memory(bc);
}

void base_copy_source(struct base_copy *bc)
{
    if (bc->is_waiting)
        request_tree(bc);
}

void base_copy_searched(struct base_copy *bc)
{
    bc->cfg.is_searching = false;
    if (bc->is_waiting)
        request_tree(bc);
}

void base_copy_get_progress(const struct base_copy *bc,
                            struct base_copy_progress *out)
{
    *out = (struct base_copy_progress){
        .copied = bc->copied, .fetched = bc->fetched, .size = bc->size};
}
