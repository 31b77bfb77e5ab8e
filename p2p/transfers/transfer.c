/* One transfer:
 *
 *     transfer_look_up()  is the root held?
 *       all of it, a blob      -> tag, COMPLETED
 *       all of it, a sequence  -> on_children(): all held -> tag, COMPLETED
 *       otherwise              -> wait for a place: transfer_run()
 *     transfer_run()      fetch the root, look it up again; fetch the children
 *
 * Children that belong to their sequence are registered before they are fetched, so each
 * does from the moment when it arrives. Some that were held may have been deleted until
 * then, with another collection; so they are registered once more at the end, which finds
 * them, and the transfer begins again.
 *
 * A transfer that was paused, failed an attempt or is from before a restart
 * gets its place first and looks into the store then.
 *
 * Of several transfers of one hash the first is the owner, which fetches. The
 * others follow: they look into the store when the owner has stopped. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "blobs/blobs_limits.h"
#include "crypto/tree.h"
#include "store/blob.h"
#include "store/eviction.h"
#include "transfers/base_copy.h"
#include "transfers/blob_fetch.h"
#include "transfers/transfer.h"
#include "transfers/transfer_int.h"

#define ROUNDS_MAX 3 /* fetches of one root, if the store still lacks some */
/* A base that was released this recently may still have blocked an eviction. */
#define BASE_RELEASE_MS 1000

/* ---- completion ---------------------------------------------------------*/

static void fail_for_good(struct transfer *t, enum err e, const char *doing)
{
    struct errmsg em = {0};

    err_set(&em, "%s: %s", doing, err_text(e));
    transfer_end(t, TRANSFER_FAILED, e, &em);
}

static void release_followers(struct transfer *t);

static void end_or_publish(struct transfer *t)
{
    if (t->import == NULL) {
        transfer_end(t, TRANSFER_COMPLETED, ERR_OK, NULL);
        return;
    }
    /* Publishing may wait for a follower, such as the fetch of a replica. */
    release_followers(t);
    transfer_publish_import(t);
}

static void on_labels_reported(enum err e, void *arg)
{
    struct tag_put *put = arg;
    struct transfer *t = put != NULL ? put->transfer : NULL;

    free(put);
    if (t == NULL)
        return;
    t->tagging = NULL;
    if (e == ERR_OK)
        end_or_publish(t);
    else if (e != ERR_CLOSED)
        fail_for_good(t, e, "write the file");
}

static struct transfer_labels get_labels(const struct transfer *t)
{
    bool has_name = t->import != NULL && t->import->saved.image[0] == '\0' &&
                    t->keep != TRANSFER_KEEP_CACHE;

    return (struct transfer_labels){.hash = t->hash,
                                    .is_sequence = t->is_sequence,
                                    .tag = t->tag,
                                    .name = has_name ? t->name : "",
                                    .created_ms = t->created_ms};
}

static void report_labels(struct transfer *t)
{
    const struct transfer_labels labels = get_labels(t);
    const struct transfers *ts = t->transfers;
    bool has_labels = *labels.tag != '\0' || *labels.name != '\0';

    t->are_labels_due = has_labels && ts->labelled == NULL;
    if (!has_labels || ts->labelled == NULL) {
        end_or_publish(t);
        return;
    }
    t->tagging = calloc(1, sizeof *t->tagging);
    if (t->tagging == NULL) {
        fail_for_good(t, ERR_NOMEM, "write the file");
        return;
    }
    t->tagging->transfer = t;
    ts->labelled(&labels, on_labels_reported, t->tagging, ts->labelled_arg);
}

void transfers_on_labelled(struct transfers *ts, transfers_labelled_fn *fn,
                           void *arg)
{
    ts->labelled = fn;
    ts->labelled_arg = arg;
    LIST_FOREACH (it, tmp, &ts->transfers) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, node);
        const struct transfer_labels labels = get_labels(t);

        if (t->are_labels_due)
            fn(&labels, on_labels_reported, NULL, arg);
        t->are_labels_due = false;
    }
}

static void on_tagged(enum err e, void *arg)
{
    struct tag_put *put = arg;
    struct transfer *t = put->transfer;

    free(put);
    if (t == NULL)
        return;
    t->tagging = NULL;
    if (e == ERR_OK)
        report_labels(t);
    else
        fail_for_good(t, e, "set the tag");
}

/* Outlives the transfer, like its `put`. */
struct name_put {
    struct tag_put put;
    struct store_naming naming;
    char name[STORE_NAME_MAX + 1];
};

static void complete_transfer(struct transfer *t);

/* Without its name the blob is still complete, so an error is ignored. */
static void on_name_stored(enum err e, void *arg)
{
    struct name_put *n = arg;
    struct transfer *t = n->put.transfer;

    (void)e;
    free(n);
    if (t == NULL)
        return;
    t->tagging = NULL;
    t->is_name_due = false;
    complete_transfer(t);
}

/* A client that sees the end of the transfer must find the name in the store. */
static void store_given_name(struct transfer *t)
{
    struct name_put *n = calloc(1, sizeof *n);

    if (n == NULL) {
        fail_for_good(t, ERR_NOMEM, "store the name");
        return;
    }
    memcpy(n->name, t->name, sizeof n->name);
    n->naming = (struct store_naming){.hash = t->hash,
                                      .name = slice_of_string(n->name),
                                      .is_copy = t->import == NULL};
    n->put.transfer = t;
    t->tagging = &n->put;
    store_add_names(t->transfers->cfg.store, &n->naming, 1, on_name_stored, n);
}

/* All is held: store the name, set the tag, report both, then end. */
static void complete_transfer(struct transfer *t)
{
    /* A slow download must not outdate a tag that another member has set meanwhile. */
    struct store_tag tag = {.hash = t->hash,
                            .is_sequence = t->is_sequence,
                            .set_ms = t->created_ms};
    struct tag_put *put;

    if (t->is_name_due) {
        store_given_name(t);
        return;
    }
    if (t->tag[0] == '\0') {
        report_labels(t);
        return;
    }
    put = calloc(1, sizeof *put);
    if (put == NULL) {
        fail_for_good(t, ERR_NOMEM, "set the tag");
        return;
    }
    memcpy(tag.name, t->tag, sizeof tag.name);
    put->transfer = t;
    t->tagging = put;
    /* Without the tag it is a by-product. */
    if (t->keep == TRANSFER_KEEP_CACHE && !t->is_sequence)
        store_tag_hold(t->transfers->cfg.store, &tag, on_tagged, put);
    else
        store_tag_set(t->transfers->cfg.store, &tag, on_tagged, put);
}

/* ---- the children -------------------------------------------------------*/

static void fetch_or_wait(struct transfer *t);
static void list_children(struct transfer *t);

static void on_children_done(enum err e, const struct errmsg *em, void *arg)
{
    struct transfer *t = arg;

    transfer_refresh(t);
    if (e != ERR_OK) {
        transfer_fail(t, e, em);
        return;
    }
    t->fetched += seq_fetch_bytes(t->seq_fetch);
    t->copied += seq_fetch_copied(t->seq_fetch);
    t->held_before +=
        seq_fetch_bytes(t->seq_fetch) + seq_fetch_copied(t->seq_fetch);
    seq_fetch_free(t->seq_fetch);
    t->seq_fetch = NULL;
    t->has_children = true;
    if (t->keep != TRANSFER_KEEP_BLOBS)
        list_children(t);
    else
        complete_transfer(t);
}

static void fetch_children(struct transfer *t)
{
    struct seq_fetch_config cfg = {
        .transfers = t->transfers,
        .root = t->hash,
        .children = t->children,
        .sources = &t->sources,
        .name = t->name,
        .tag = t->tag,
        .base = t->has_base ? &t->base : NULL,
        .versions = t->versions,
        .versions_len = t->versions_len,
        .is_searching = transfer_is_searching(t),
        .done = on_children_done,
        .arg = t,
    };
    enum err e;

    assert(t->is_owner); /* invariant 6 */
    e = seq_fetch_start(&cfg, &t->seq_fetch);
    if (e != ERR_OK)
        fail_for_good(t, e, "fetch the children");
}

static void complete_or_fetch(struct transfer *t)
{
    if (ranges_is_empty(children_missing(t->children)))
        complete_transfer(t);
    else
        fetch_or_wait(t);
}

/* All children were held or have come, but one has gone again. */
static void look_again(struct transfer *t)
{
    children_free(t->children);
    t->children = NULL;
    if (t->rounds++ < ROUNDS_MAX)
        transfer_look_up(t);
    else
        fail_for_good(t, ERR_NOT_FOUND, "keep the children");
}

static void on_listed(enum err e, const struct hash *missing, void *arg)
{
    struct tag_put *put = arg;
    struct transfer *t = put->transfer;

    free(put);
    if (t == NULL)
        return;
    t->listing = NULL;
    if (e != ERR_OK)
        fail_for_good(t, e, "record the children");
    else if (!t->has_children &&
             !ranges_is_empty(children_missing(t->children)))
        fetch_or_wait(t);
    else if (missing != NULL)
        look_again(t);
    else
        complete_transfer(t);
}

/* Tell the store that the children belong to the sequence. */
static void list_children(struct transfer *t)
{
    uint64_t len;
    const struct hash *hashes = children_hashes(t->children, &len);
    struct tag_put *put;

    if (len == 0) {
        complete_or_fetch(t);
        return;
    }
    put = calloc(1, sizeof *put);
    if (put == NULL) {
        fail_for_good(t, ERR_NOMEM, "record the children");
        return;
    }
    put->transfer = t;
    t->listing = put;
    store_set_children(t->transfers->cfg.store, &t->hash, hashes, (size_t)len,
                       on_listed, put);
}

static void on_children(enum err e, void *arg)
{
    struct transfer *t = arg;

    if (e == ERR_PARSE) {
        struct errmsg em = {.text = "the blob is not a hash sequence: its size "
                                    "is not a multiple of 32"};

        transfer_end(t, TRANSFER_FAILED, e, &em);
        return;
    }
    if (e != ERR_OK) {
        fail_for_good(t, e, "look up the children");
        return;
    }
    t->held_before += children_held_bytes(t->children);
    t->has_children = false;
    t->child_counts.is_known = true;
    (void)children_hashes(t->children, &t->child_counts.all);
    if (t->keep != TRANSFER_KEEP_BLOBS)
        list_children(t);
    else
        complete_or_fetch(t);
}

/* ---- checking the space in advance --------------------------------------*/

static bool has_reserved(const struct transfer *t)
{
    struct blob_fetch_progress p = {0};

    if (t != NULL && t->blob_fetch != NULL)
        blob_fetch_get_progress(t->blob_fetch, &p);
    return p.had_room;
}

/* The bytes that a fetch has reserved for its first answers. `t` may be NULL. */
static uint64_t get_advance(const struct transfer *t)
{
    struct blob_fetch_progress p = {0};

    if (t != NULL && t->blob_fetch != NULL)
        blob_fetch_get_progress(t->blob_fetch, &p);
    return p.reserved;
}

/* The bytes of other blobs that have passed the check, but whose download has not begun. */
static uint64_t sum_checked_space(const struct transfer *t)
{
    const struct transfers *ts = t->transfers;
    uint64_t sum = 0;

    LIST_FOREACH (it, tmp, &ts->transfers) {
        const struct transfer *other = LIST_ENTRY(it, struct transfer, node);

        if (other->checked_space > 0 && other->state < TRANSFER_COMPLETED &&
            !hash_equal(&other->hash, &t->hash) && other->shown == 0 &&
            !has_reserved(map_get(&ts->owners, &other->hash)))
            sum += sub_or_zero(other->checked_space,
                               get_advance(map_get(&ts->owners, &other->hash)));
    }
    return sum;
}

static void on_space_checked(enum err e, struct blob *unused, void *arg)
{
    struct transfer *t = arg;
    struct store *s = t->transfers->cfg.store;
    struct errmsg em = {0};

    t->want = NULL;
    /* Another transfer of the blob may have reserved its space meanwhile. */
    if (e == ERR_OK || has_reserved(map_get(&t->transfers->owners, &t->hash))) {
        fetch_or_wait(t);
        return;
    }
    err_set(&em,
            "no space left on the device: %" PRIu64
            " bytes remain to be fetched, but the free space is only %" PRIu64,
            t->checked_space, sub_or_zero(store_room(s), sum_checked_space(t)));
    transfer_end(t, TRANSFER_FAILED, e, e == ERR_NO_SPACE ? &em : NULL);
}

static void check_space(struct transfer *t)
{
    struct store *s = t->transfers->cfg.store;
    uint64_t need = transfers_known_space(t->transfers, &t->hash);
    enum err e = ERR_NO_SPACE;

    t->checks_space = false;
    if (t->root != NULL)
        need = sub_or_zero(need, blob_allocated_bytes(t->root));
    t->checked_space = need;
    need += tree_outboard_size(need) + sum_checked_space(t);
    if (t->checked_space == 0 || store_has_room(s, need) ||
        has_reserved(map_get(&t->transfers->owners, &t->hash))) {
        fetch_or_wait(t);
        return;
    }
    if (store_may_fit(s, need))
        e = want_room(s, need, on_space_checked, t, &t->want);
    if (e != ERR_OK)
        on_space_checked(e, NULL, t);
}

/* ---- the root -----------------------------------------------------------*/

static void on_root_held(struct transfer *t)
{
    bool is_proven;
    enum err e;

    t->size = t->held_before = blob_size(t->root, &is_proven);
    t->size_known = !t->is_sequence;
    if (!t->is_sequence) {
        complete_transfer(t);
        return;
    }
    e = children_look_up(t->transfers, t->root, on_children, t, &t->children);
    if (e != ERR_OK)
        fail_for_good(t, e, "look up the children");
}

static void on_looked_up(enum err e, struct blob *b, void *arg)
{
    struct transfer *t = arg;

    t->want = NULL;
    children_free(t->children); /* of the look-up before it waited */
    t->children = NULL;
    blob_unref(t->root);
    t->root = b;
    if (b != NULL)
        pulls_on_progress(t->transfers, b);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        fail_for_good(t, e, "query the store");
    else if (b != NULL && blob_is_complete(b))
        on_root_held(t);
    else if (t->checks_space)
        check_space(t);
    else
        fetch_or_wait(t);
}

void transfer_look_up(struct transfer *t)
{
    enum err e;

    transfer_find_name(t);
    e = want_look_up(t->transfers->cfg.store, &t->hash, on_looked_up, t,
                     &t->want);

    if (e != ERR_OK)
        fail_for_good(t, e, "query the store");
}

/* Only what the store says is complete is complete. */
static void finish_root(struct transfer *t)
{
    struct blob_fetch_progress p;

    transfer_refresh(t);
    blob_fetch_get_progress(t->blob_fetch, &p);
    t->fetched += p.fetched;
    blob_fetch_free(t->blob_fetch);
    t->blob_fetch = NULL;
    transfer_look_up(t);
}

static void on_root_done(enum err e, const struct errmsg *em, void *arg)
{
    struct transfer *t = arg;

    transfer_refresh(t);
    if (e != ERR_OK)
        transfer_fail(t, e, em);
    else if (t->base_copy != NULL)
        t->is_root_got = true;
    else
        finish_root(t);
}

/* `compared` is NULL without a base. */
static void fetch_groups(struct transfer *t,
                         const struct base_comparison *compared)
{
    struct blob_fetch_config cfg = {
        .transfers = t->transfers,
        .hash = t->hash,
        .partial = t->root,
        .sources = &t->sources,
        .first = t->is_sequence ? NULL : &t->first,
        .compared = compared,
        .is_searching = transfer_is_searching(t),
        .is_cached = t->keep == TRANSFER_KEEP_CACHE,
        .done = on_root_done,
        .arg = t,
    };
    enum err e = ERR_CORRUPT;

    t->is_root_got = false;
    t->copied_before = t->copied;
    if (t->rounds++ < ROUNDS_MAX)
        e = blob_fetch_start(&cfg, &t->blob_fetch);
    if (e != ERR_OK)
        fail_for_good(t, e, "fetch the blob");
    else
        pulls_on_start(t);
}

/* ---- the base -----------------------------------------------------------*/

/* What the blob shares with its base is copied while the rest is fetched. */
static void on_base_compared(const struct base_comparison *c, void *arg)
{
    struct transfer *t = arg;

    if (t->root == NULL && c->blob != NULL)
        t->root = blob_ref(c->blob);
    t->has_cached_base = c->base != NULL && blob_is_cached(c->base);
    fetch_groups(t, c);
}

static void on_base_copied(uint64_t bytes, void *arg)
{
    const struct transfer *t = arg;

    if (t->blob_fetch != NULL)
        blob_fetch_copied(t->blob_fetch);
}

static void on_base_done(void *arg)
{
    struct transfer *t = arg;
    const struct transfers_peers *p = &t->transfers->peers;
    struct base_copy_progress got;

    transfer_refresh(t);
    base_copy_get_progress(t->base_copy, &got);
    t->fetched += got.fetched;
    t->copied += got.copied;
    base_copy_free(t->base_copy);
    t->base_copy = NULL;
    t->is_base_done = true;
    if (!t->is_root_got)
        return;
    if (blob_is_complete(t->root) && p->holding != NULL)
        p->holding(&t->hash, t->size, true, p->arg);
    finish_root(t);
}

static const struct base_copy_ops base_ops = {
    .compared = on_base_compared,
    .copied = on_base_copied,
    .done = on_base_done,
};

static void fetch_root(struct transfer *t)
{
    struct base_copy_config cfg = {
        .transfers = t->transfers,
        .hash = t->hash,
        .base = t->base,
        .partial = t->root,
        .sources = &t->sources,
        .is_searching = transfer_is_searching(t),
        .is_cached = t->keep == TRANSFER_KEEP_CACHE,
        .is_optional = t->is_base_optional,
        .ops = &base_ops,
        .arg = t,
    };

    assert(t->is_owner); /* invariant 6 */
    if (!t->has_base || t->is_base_done ||
        base_copy_start(&cfg, &t->base_copy) != ERR_OK)
        fetch_groups(t, NULL);
}

/* ---- running ------------------------------------------------------------*/

/* True: another transfer fetches this hash, and this one waits for it. */
static bool follow_owner(struct transfer *t)
{
    struct transfer *owner = map_get(&t->transfers->owners, &t->hash);

    if (owner == NULL || owner == t)
        return false;
    list_push_back(&owner->followers, &t->follow_node);
    return true;
}

static enum err own_hash(struct transfer *t)
{
    enum err e = ERR_OK;

    if (!t->is_owner)
        e = map_set(&t->transfers->owners, &t->hash, t);
    t->is_owner = e == ERR_OK;
    return e;
}

/* The states of the sources in an earlier attempt are reset. */
static void begin_attempt(struct transfer *t)
{
    assert(list_is_linked(&t->active_node));
    t->state = TRANSFER_RUNNING;
    t->transfers->stats.transfers_retried += t->attempts > 0;
    t->attempts++;
    t->fetched_before = t->fetched;
    t->rounds = 0;
    t->is_base_done = false;
    t->err = ERR_OK;
    t->error[0] = '\0';
    if (t->started_ms == 0)
        t->started_ms = clock_wall_ms();
    sources_drop_asked(&t->sources);
    for (size_t i = 0; i < t->sources.len; i++) {
        struct transfer_source *info = &t->sources.at[i]->info;

        info->state = SOURCE_IDLE;
        info->err = ERR_OK;
        info->error[0] = '\0';
    }
    transfers_notify(t);
    transfer_call_ready(t);
}

void transfer_run(struct transfer *t)
{
    if (t->state == TRANSFER_QUEUED)
        begin_attempt(t);
    if (transfer_lacks_hash(t))
        transfer_run_import(t);
    else if (!t->is_fresh)
        transfer_look_up(t);
    else if (follow_owner(t))
        return;
    else if (own_hash(t) != ERR_OK || transfer_search(t) != ERR_OK)
        fail_for_good(t, ERR_NOMEM, "fetch the blob");
    else if (t->children != NULL)
        fetch_children(t);
    else
        fetch_root(t);
}

/* A part is missing. */
static void fetch_or_wait(struct transfer *t)
{
    struct errmsg em = {.text = "the file is not complete on this node, and no "
                                "peer was given to fetch it from"};

    t->is_fresh = true;
    if (t->import != NULL &&
        (t->transfers->quic == NULL || t->transfers->peers.holders == NULL)) {
        transfer_fail(t, ERR_NOT_FOUND, &em);
        return;
    }
    if (t->sources.len == 0 && t->transfers->peers.holders == NULL) {
        transfer_end(t, TRANSFER_FAILED, ERR_NOT_FOUND, &em);
        return;
    }
    if (list_is_linked(&t->active_node)) {
        transfer_run(t);
        return;
    }
    transfer_save(t);
    transfers_enqueue(t);
    if (t->state == TRANSFER_QUEUED && !list_is_linked(&t->active_node))
        transfer_call_ready(t);
}

/* ---- stopping -----------------------------------------------------------*/

/* A transfer stops for good, until it is resumed, or until its next attempt. In
 * each case its fetches and connections end, its place becomes free, and its
 * followers look into the store. */
static void drop_work(struct transfer *t)
{
    want_cancel(t->want);
    t->want = NULL;
    if (t->tagging != NULL)
        t->tagging->transfer = NULL;
    t->tagging = NULL;
    if (t->listing != NULL)
        t->listing->transfer = NULL;
    t->listing = NULL;
    base_copy_free(t->base_copy);
    t->base_copy = NULL;
    blob_fetch_free(t->blob_fetch);
    t->blob_fetch = NULL;
    seq_fetch_free(t->seq_fetch);
    t->seq_fetch = NULL;
    children_free(t->children);
    t->children = NULL;
    search_free(t->search);
    t->search = NULL;
    blob_unref(t->root);
    t->root = NULL;
    for (size_t i = 0; i < t->sources.len; i++) {
        struct transfer_source *info = &t->sources.at[i]->info;

        source_clear(t->sources.at[i]);
        source_stop_sampling(t->sources.at[i]);
        if (info->state == SOURCE_ACTIVE || info->state == SOURCE_CONNECTING)
            info->state = SOURCE_IDLE;
    }
}

/* One of them becomes the next owner. */
static void release_followers(struct transfer *t)
{
    struct list *node;

    if (t->is_owner)
        map_remove(&t->transfers->owners, &t->hash);
    t->is_owner = false;
    while ((node = list_pop_front(&t->followers)) != NULL)
        transfer_look_up(LIST_ENTRY(node, struct transfer, follow_node));
}

static void count_end(struct transfer *t)
{
    static const double bounds[] = BLOBS_DURATION_BOUNDS;
    struct blobs_stats *st = &t->transfers->stats;
    double s = (double)(t->ended_ms - t->started_ms) / 1000;
    size_t i = 0;

    st->transfers_failed += t->state == TRANSFER_FAILED;
    st->transfers_cancelled += t->state == TRANSFER_CANCELLED;
    if (t->state != TRANSFER_COMPLETED)
        return;
    st->transfers_completed++;
    if (t->started_ms == 0) {
        st->local_hits++;
        return;
    }
    while (i < BLOBS_DURATION_BUCKETS - 1 && s > bounds[i])
        i++;
    st->duration_count[i]++;
    st->duration_sum_s += s;
}

/* Returns the name of the transfer's content for log messages, which people search for. */
#define LOG_NAME_SIZE (HASH_SHORT_SIZE + STORE_NAME_MAX + sizeof " ()")
static const char *log_name(const struct transfer *t,
                            char out[static LOG_NAME_SIZE])
{
    const char *name = t->name[0] != '\0' ? t->name : t->tag;
    char hash[HASH_SHORT_SIZE];

    if (t->import != NULL)
        return t->import->saved.url;
    hash_format_short(&t->hash, hash);
    snprintf(out, LOG_NAME_SIZE, *name != '\0' ? "%s (%s)" : "%s", hash, name);
    return out;
}

/* Returns the prefix that the log lines of an API request have, or "". */
#define LOG_REQUEST_SIZE (STORE_REQUEST_ID_SIZE + sizeof "request : ")
static const char *log_request(const struct transfer *t,
                               char out[static LOG_REQUEST_SIZE])
{
    snprintf(out, LOG_REQUEST_SIZE, "request %s: ", t->request_id);
    return t->request_id[0] != '\0' ? out : "";
}

static void log_end(const struct transfer *t)
{
    char name[LOG_NAME_SIZE], request[LOG_REQUEST_SIZE];
    const char *h = log_name(t, name);

    /* The node is stopping. This end is not saved, so the transfer has not failed. */
    if (t->transfers->is_closing && t->err == ERR_CLOSED)
        return;
    if (t->is_tentative && t->err == ERR_NOT_FOUND)
        log_debug(LOG_BLOBS, "transfer %" PRIu64 " of %s: %s", t->id, h,
                  t->error);
    else if (t->state == TRANSFER_FAILED)
        log_warn(LOG_BLOBS, "%stransfer %" PRIu64 " of %s: failed: %s",
                 log_request(t, request), t->id, h, t->error);
    else
        log_info(LOG_BLOBS,
                 "transfer %" PRIu64 " of %s: %s, %" PRIu64 " bytes, %" PRIu64
                 " fetched, %" PRIu64 " ms",
                 t->id, h, transfer_state_name(t->state), t->shown, t->fetched,
                 t->started_ms == 0 ? 0 : t->ended_ms - t->started_ms);
}

/* The bytes fetched so far stay counted. */
static void stop_work(struct transfer *t)
{
    transfer_refresh(t);
    t->fetched = transfer_fetched(t);
    t->copied = transfer_copied(t);
    drop_work(t);
    if (t->import != NULL)
        transfer_stop_import(t);
    list_remove(&t->follow_node);
    t->is_fresh = false;
    t->samples_len = 0;
    t->verdict = (struct bottleneck_verdict){0};
    t->retry_ms = t->next_attempt_ms = 0;
}

static void set_error(struct transfer *t, enum err e, const struct errmsg *em)
{
    t->err = e;
    t->error[0] = '\0';
    if (e != ERR_OK)
        snprintf(t->error, sizeof t->error, "%s",
                 em != NULL && em->text[0] != '\0' ? em->text : err_text(e));
    /* A write that exceeds the quota fails like one on a full disk. */
    if (e == ERR_NO_SPACE && strstr(t->error, "store.quota") == NULL &&
        store_is_limited_by_quota(t->transfers->cfg.store)) {
        size_t len = strlen(t->error);

        snprintf(t->error + len, sizeof t->error - len,
                 " because of store.quota");
    }
}

void transfer_call_ready(struct transfer *t)
{
    transfer_ready_fn *ready = t->ready;

    if (t->row_put != NULL && t->state < TRANSFER_COMPLETED) {
        t->is_row_due = true;
        return;
    }
    t->ready = NULL;
    if (ready != NULL)
        ready(t->id, t->ready_arg);
}

/* The rest of stopping, once the new state is set. */
static void finish_stop(struct transfer *t)
{
    transfer_save(t);
    if (t->import != NULL && t->state >= TRANSFER_COMPLETED)
        transfer_end_import(t);
    transfers_notify(t);
    transfer_call_ready(t);
    release_followers(t);
    transfers_release_place(t);
}

/* Nothing else would ever delete the part that was fetched. */
static void abandon_blob(const struct transfer *t)
{
    const struct transfers *ts = t->transfers;

    if (t->is_sequence || transfer_lacks_hash(t) || ts->is_closing)
        return;
    LIST_FOREACH (it, tmp, &ts->transfers) {
        const struct transfer *other = LIST_ENTRY(it, struct transfer, node);

        if (other->state < TRANSFER_COMPLETED &&
            hash_equal(&other->hash, &t->hash))
            return;
    }
    store_abandon(ts->cfg.store, &t->hash, t->err == ERR_NO_SPACE);
}

void transfer_end(struct transfer *t, enum transfer_state state, enum err e,
                  const struct errmsg *em)
{
    /* Invariant 5. */
    assert(state >= TRANSFER_COMPLETED && t->state < TRANSFER_COMPLETED);
    t->transfers->paused_len -= t->state == TRANSFER_PAUSED;
    t->transfers->retrying_len -= t->retry_ms != 0;
    stop_work(t);
    if (state == TRANSFER_COMPLETED) {
        t->size = t->shown;
        t->size_known = true;
    }
    t->state = state;
    transfer_end_naming(t, state == TRANSFER_COMPLETED);
    t->ended_ms = clock_wall_ms();
    set_error(t, e, em);
    count_end(t);
    log_end(t);
    if (state != TRANSFER_COMPLETED) {
        abandon_blob(t);
        pulls_on_failure(t);
    }
    finish_stop(t);
}

/* ---- attempts -----------------------------------------------------------*/

/* No source was reached, or a connection broke: the next attempt may succeed. A
 * source that sent wrong data, refused, or lacks the blob will do so again. */
static bool is_temporary(enum err e)
{
    return e == ERR_TIMEOUT || e == ERR_CLOSED || e == ERR_UNREACHABLE ||
           e == ERR_LIMIT;
}

static bool is_local_fault(enum err e)
{
    return e == ERR_NO_SPACE || e == ERR_NOMEM || e == ERR_IO ||
           e == ERR_CORRUPT || e == ERR_ACCESS || e == ERR_TOO_LARGE ||
           e == ERR_READ_ONLY || e == ERR_LOCKED;
}

/* There was room for the blob, and something else took it: it may become free
 * again. A blob that never fitted fails at once, unless its base was in the way. */
static bool may_find_room(const struct transfer *t, enum err e)
{
    return e == ERR_NO_SPACE && (t->had_room || t->has_cached_base);
}

/* The cached file that could not be evicted may be the base of another transfer, which releases
 * that base at its end. */
static bool waits_for_base(const struct transfer *t, enum err e)
{
    struct blob_fetch_progress p = {0};
    uint64_t now = clock_wall_ms();

    if (e == ERR_NO_SPACE && t->blob_fetch != NULL)
        blob_fetch_get_progress(t->blob_fetch, &p);
    if (!p.was_blocked)
        return false;
    LIST_FOREACH (it, tmp, &t->transfers->transfers) {
        const struct transfer *other = LIST_ENTRY(it, struct transfer, node);

        if (other != t &&
            (other->has_cached_base || other->base_copy != NULL) &&
            (other->state == TRANSFER_RUNNING ||
             now - other->ended_ms < BASE_RELEASE_MS))
            return true;
    }
    return false;
}

static bool may_retry(const struct transfer *t, enum err e)
{
    bool is_blocked = waits_for_base(t, e);
    bool has_hope = is_temporary(e) || may_find_room(t, e) || is_blocked;
    bool is_awaited =
        is_blocked || (e != ERR_MISMATCH && pulls_are_patient(t, e));

    if ((is_local_fault(e) && !has_hope) ||
        (t->transfers->quic == NULL && t->import == NULL) ||
        t->transfers->is_closing)
        return false;
    if (is_awaited)
        return true;
    if (t->attempts >= t->transfers->cfg.max_attempts)
        return false;
    for (size_t i = 0; i < t->sources.len && !has_hope; i++) {
        const struct source *s = t->sources.at[i];

        has_hope = !s->is_asked_only && s->info.state == SOURCE_FAILED &&
                   is_temporary(s->info.err);
    }
    return has_hope;
}

static void log_retry(const struct transfer *t, uint64_t pause)
{
    char name[LOG_NAME_SIZE], request[LOG_REQUEST_SIZE];
    const char *h = log_name(t, name);

    log_info(LOG_BLOBS,
             "%stransfer %" PRIu64
             " of %s: attempt %u failed, retrying in %" PRIu64 " ms: %s",
             log_request(t, request), t->id, h, t->attempts, pause, t->error);
}

static void wait_for_retry(struct transfer *t, enum err e,
                           const struct errmsg *em)
{
    struct transfers *ts = t->transfers;
    uint64_t pause = backoff_fail(&t->backoff, rng_u64());

    if (pause > READER_RETRY_MS && pulls_are_patient(t, e))
        pause = READER_RETRY_MS;
    stop_work(t);
    set_error(t, e, em);
    t->state = TRANSFER_QUEUED;
    t->retry_ms = loop_now_ms(ts->cfg.loop) + pause;
    t->next_attempt_ms = clock_wall_ms() + pause;
    if (is_temporary(e))
        bottleneck_presume(&t->verdict, BOTTLENECK_NO_SOURCE);
    ts->retrying_len++;
    log_retry(t, pause);
    pulls_on_failure(t);
    transfers_watch_times(t);
    finish_stop(t);
}

/* It keeps its rank in the queue. */
static void wait_for_endpoint(struct transfer *t, enum err e,
                              const struct errmsg *em)
{
    stop_work(t);
    set_error(t, e, em);
    t->attempts = 0;
    t->state = TRANSFER_QUEUED;
    pulls_on_failure(t);
    finish_stop(t);
    transfers_enqueue(t);
}

/* Progress resets the counter of attempts. Not on a full disk, where each
 * attempt may fetch bytes that cannot be kept. */
static void reset_attempts(struct transfer *t, enum err e)
{
    if (e == ERR_NO_SPACE || transfer_fetched(t) <= t->fetched_before)
        return;
    t->attempts = 1;
    backoff_reset(&t->backoff);
}

/* An import that peers cannot supply still has its origin, so the importer decides, and the
 * attempt does not count. */
static void fail_import_fetch(struct transfer *t, enum err e,
                              const struct errmsg *em)
{
    t->attempts = 1;
    if (t->importer == NULL ||
        t->importer->unavailable(t->importer,
                                 may_retry(t, e) || is_temporary(e))) {
        wait_for_retry(t, e, em);
    } else {
        transfer_end(t, TRANSFER_FAILED, e, em);
    }
}

void transfer_fail(struct transfer *t, enum err e, const struct errmsg *em)
{
    struct errmsg why = em != NULL ? *em : (struct errmsg){0};
    bool has_retry;

    assert(t->state == TRANSFER_RUNNING);
    e = transfer_explain_failure(t, e, &why);
    t->had_room |= has_reserved(t);
    reset_attempts(t, e);
    has_retry = may_retry(t, e);
    if (e == ERR_NO_SPACE && t->has_cached_base)
        t->has_base = false;
    t->has_cached_base = false;
    if (t->import != NULL && !transfer_lacks_hash(t) && !is_local_fault(e))
        fail_import_fetch(t, e, &why);
    else if (t->import == NULL && t->transfers->is_held && !is_local_fault(e))
        wait_for_endpoint(t, e, &why);
    else if (has_retry)
        wait_for_retry(t, e, &why);
    else
        transfer_end(t, TRANSFER_FAILED, e, &why);
}

/* ---- pause --------------------------------------------------------------*/

void transfer_pause(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    assert(t->state < TRANSFER_PAUSED);
    ts->retrying_len -= t->retry_ms != 0;
    ts->paused_len++;
    stop_work(t);
    set_error(t, ERR_OK, NULL);
    t->attempts = 0;
    backoff_reset(&t->backoff);
    t->state = TRANSFER_PAUSED;
    finish_stop(t);
}

void transfer_free(struct transfer *t)
{
    drop_work(t);
    transfer_end_naming(t, false);
    transfer_forget_row(t);
    sources_clear(&t->sources);
    ranges_clear(&t->first);
    free(t->import);
    free(t->versions);
    free(t);
}
