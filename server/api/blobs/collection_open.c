#include "server/api/blobs/collection_open.h"
#include "server/daemon.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/map.h"
#include "blobs/blobs_limits.h"
#include "crypto/tree.h"
#include "server/api/blobs/blobs.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/read/blob_read.h"

#define CACHE_VIEWS 8
#define CACHE_BYTES ((size_t)64 << 20) /* the newest view may exceed this */
#define CACHE_IDLE_MS 30000
#define CACHE_SIZES 10000

/* ---- views ----------------------------------------------------------------*/

static void *copy_bytes(const uint8_t *bytes, size_t len)
{
    void *copy = malloc(len + 1);

    return copy != NULL && len > 0 ? memcpy(copy, bytes, len) : copy;
}

enum err collection_view_new(const struct blob *sequence,
                             const struct blob *metadata,
                             struct collection_view **out)
{
    struct collection_view *v = calloc(1, sizeof *v);
    size_t size = blob_size(sequence, NULL), len = blob_size(metadata, NULL);
    enum err e = ERR_NOMEM;

    if (v == NULL)
        return e;
    atomic_init(&v->refs, 1);
    v->hash = *blob_hash(sequence);
    v->children = copy_bytes(blob_data(sequence) + HASH_SIZE, size - HASH_SIZE);
    v->metadata = copy_bytes(blob_data(metadata), len);
    if (v->children != NULL && v->metadata != NULL)
        e = collection_parse(v->metadata, len, size / HASH_SIZE, &v->list);
    if (e != ERR_OK) {
        collection_view_unref(v);
        return e;
    }
    v->size = size + len + v->list.files * sizeof *v->list.names +
              v->list.len * sizeof *v->list.entries;
    *out = v;
    return ERR_OK;
}

static bool is_within(const struct manifest_entry *e,
                      const struct slice *folder)
{
    return slice_equal(e->path, *folder) || manifest_is_below(&e->path, folder);
}

enum err collection_view_select(struct collection_view *whole,
                                struct slice folder,
                                struct collection_view **out)
{
    const uint8_t *slash = memrchr(folder.ptr, '/', folder.len);
    const size_t cut = slash != NULL ? (size_t)(slash - folder.ptr) + 1 : 0;
    struct collection_view *v = calloc(1, sizeof *v);
    size_t len = 0;

    if (v == NULL)
        return ERR_NOMEM;
    atomic_init(&v->refs, 1);
    v->hash = whole->hash;
    v->whole = collection_view_ref(whole);
    for (size_t i = 0; i < whole->list.len; i++)
        len += is_within(&whole->list.entries[i], &folder);
    v->children = calloc(len + 1, sizeof *v->children);
    v->list.entries = calloc(len + 1, sizeof *v->list.entries);
    if (v->children == NULL || v->list.entries == NULL) {
        collection_view_unref(v);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < whole->list.len; i++) {
        struct manifest_entry e = whole->list.entries[i];

        if (!is_within(&e, &folder))
            continue;
        e.path = (struct slice){e.path.ptr + cut, e.path.len - cut};
        v->list.entries[v->list.len++] = e;
        if (i < whole->list.files)
            v->children[v->list.files++] = whole->children[i];
    }
    *out = v;
    return ERR_OK;
}

struct collection_view *collection_view_ref(struct collection_view *v)
{
    atomic_fetch_add(&v->refs, 1);
    return v;
}

void collection_view_unref(struct collection_view *v)
{
    if (v == NULL || atomic_fetch_sub(&v->refs, 1) > 1)
        return;
    collection_clear(&v->list);
    free(v->children);
    free(v->metadata);
    collection_view_unref(v->whole);
    free(atomic_load(&v->order));
    free(v);
}

static int compare_paths(const void *a, const void *b)
{
    const struct manifest_entry *const *x = a, *const *y = b;

    return manifest_compare(&(*x)->path, &(*y)->path);
}

const struct collection_order *collection_view_order(struct collection_view *v)
{
    struct collection_order *order = atomic_load(&v->order), *other = NULL;
    size_t size = sizeof(const struct manifest_entry *);

    if (order != NULL)
        return order;
    order = calloc(1, sizeof *order + v->list.len * size);
    if (order == NULL)
        return NULL;
    for (size_t i = 0; i < v->list.len; i++)
        if (v->list.entries[i].fault == NULL)
            order->at[order->len++] = &v->list.entries[i];
    qsort(order->at, order->len, size, compare_paths);
    if (atomic_compare_exchange_strong(&v->order, &other, order))
        return order;
    free(order);
    return other;
}

size_t collection_order_find(const struct collection_order *order,
                             const struct slice *path)
{
    size_t low = 0, high = order->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (manifest_compare(&order->at[middle]->path, path) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* The first position from `low` on whose entry is not below `folder`. */
static size_t skip_folder(const struct collection_order *order, size_t low,
                          const struct slice *folder)
{
    size_t high = order->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (manifest_is_below(&order->at[middle]->path, folder))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool collection_order_folder(const struct collection_order *order,
                             const struct slice *path, size_t *begin,
                             size_t *end)
{
    size_t i = collection_order_find(order, path);
    bool is_listed = i < order->len && order->at[i]->kind == MANIFEST_FOLDER &&
                     manifest_compare(&order->at[i]->path, path) == 0;

    *begin = i + is_listed;
    *end = path->len > 0 ? skip_folder(order, *begin, path) : order->len;
    return is_listed || *end > *begin || path->len == 0;
}

struct collection_row_range
collection_order_row(const struct collection_order *order, size_t i,
                     size_t offset)
{
    const struct manifest_entry *e = order->at[i];
    const uint8_t *slash =
        memchr(e->path.ptr + offset, '/', e->path.len - offset);
    struct slice path = {e->path.ptr, slash != NULL
                                          ? (size_t)(slash - e->path.ptr)
                                          : e->path.len};
    bool is_folder = slash != NULL || e->kind == MANIFEST_FOLDER;
    size_t end = is_folder ? skip_folder(order, i + 1, &path) : i + 1;

    return (struct collection_row_range){(uint32_t)i, (uint32_t)end,
                                         (uint32_t)path.len, is_folder};
}

struct slice collection_order_top(const struct collection_order *order)
{
    struct collection_row_range top;

    if (order->len == 0)
        return slice_of_string("");
    top = collection_order_row(order, 0, 0);
    return (struct slice){order->at[0]->path.ptr,
                          top.is_folder && top.end == order->len ? top.path_len
                                                                 : 0};
}

/* ---- the cache ------------------------------------------------------------*/

struct cached_view {
    struct collection_view *view;
    uint64_t used_ms;
};

/* The views are ordered by use, most recent first. */
struct collection_cache {
    pthread_mutex_t lock;
    size_t len;
    struct cached_view at[CACHE_VIEWS];
    struct map bytes;     /* hash -> total size of the files, plus 1 */
    struct map allocated; /* the same without holes */
};

enum err collection_cache_new(struct collection_cache **out)
{
    struct collection_cache *cache = calloc(1, sizeof *cache);

    if (cache == NULL)
        return ERR_NOMEM;
    pthread_mutex_init(&cache->lock, NULL);
    map_init(&cache->bytes, HASH_SIZE, CACHE_SIZES);
    map_init(&cache->allocated, HASH_SIZE, CACHE_SIZES);
    *out = cache;
    return ERR_OK;
}

static void drop_last(struct collection_cache *cache)
{
    collection_view_unref(cache->at[--cache->len].view);
}

void collection_cache_free(struct collection_cache *cache)
{
    if (cache == NULL)
        return;
    while (cache->len > 0)
        drop_last(cache);
    map_clear(&cache->bytes);
    map_clear(&cache->allocated);
    pthread_mutex_destroy(&cache->lock);
    free(cache);
}

/* Move the view at index `i` to the front. */
static void use_view(struct collection_cache *cache, size_t i)
{
    struct cached_view used = {cache->at[i].view, clock_mono_ms()};

    memmove(&cache->at[1], &cache->at[0], i * sizeof *cache->at);
    cache->at[0] = used;
}

static size_t find_view(const struct collection_cache *cache,
                        const struct hash *hash)
{
    size_t i = 0;

    while (i < cache->len && !hash_equal(&cache->at[i].view->hash, hash))
        i++;
    return i;
}

struct collection_view *collection_cache_get(struct collection_cache *cache,
                                             const struct hash *hash)
{
    struct collection_view *found = NULL;
    size_t i;

    pthread_mutex_lock(&cache->lock);
    i = find_view(cache, hash);
    if (i < cache->len) {
        use_view(cache, i);
        found = collection_view_ref(cache->at[0].view);
    }
    pthread_mutex_unlock(&cache->lock);
    return found;
}

static size_t cached_bytes(const struct collection_cache *cache)
{
    size_t sum = 0;

    for (size_t i = 0; i < cache->len; i++)
        sum += cache->at[i].view->size;
    return sum;
}

void collection_cache_put(struct collection_cache *cache,
                          struct collection_view *v)
{
    pthread_mutex_lock(&cache->lock);
    if (find_view(cache, &v->hash) == cache->len) {
        if (cache->len == CACHE_VIEWS)
            drop_last(cache);
        cache->at[cache->len].view = collection_view_ref(v);
        use_view(cache, cache->len++);
        while (cache->len > 1 && cached_bytes(cache) > CACHE_BYTES)
            drop_last(cache);
    }
    pthread_mutex_unlock(&cache->lock);
}

static bool get_total(struct collection_cache *cache, const struct map *totals,
                      const struct hash *hash, uint64_t *out)
{
    uintptr_t value;

    pthread_mutex_lock(&cache->lock);
    value = (uintptr_t)map_get(totals, hash);
    pthread_mutex_unlock(&cache->lock);
    if (value != 0)
        *out = value - 1;
    return value != 0;
}

bool collection_cache_bytes(struct collection_cache *cache,
                            const struct hash *hash, uint64_t *out)
{
    return get_total(cache, &cache->bytes, hash, out);
}

bool collection_cache_allocated(struct collection_cache *cache,
                                const struct hash *hash, uint64_t *out)
{
    return get_total(cache, &cache->allocated, hash, out);
}

static void set_total(struct map *totals, const struct hash *hash,
                      uint64_t bytes)
{
    if (totals->len == CACHE_SIZES) {
        map_clear(totals);
        map_init(totals, HASH_SIZE, CACHE_SIZES);
    }
    /* If memory runs out, the size is computed again later. */
    (void)!map_set(totals, hash, (void *)(uintptr_t)(bytes + 1));
}

void collection_cache_set_bytes(struct collection_cache *cache,
                                const struct hash *hash,
                                const struct collection_held_job *files)
{
    uint64_t bytes = 0, allocated = 0;

    for (size_t i = 0; i < files->len; i++) {
        bytes += files->at[i].size;
        allocated += files->at[i].allocated;
    }
    pthread_mutex_lock(&cache->lock);
    set_total(&cache->bytes, hash, bytes);
    set_total(&cache->allocated, hash, allocated);
    pthread_mutex_unlock(&cache->lock);
}

void collection_cache_sweep(struct collection_cache *cache)
{
    uint64_t now = clock_mono_ms();

    pthread_mutex_lock(&cache->lock);
    while (cache->len > 0 &&
           now - cache->at[cache->len - 1].used_ms > CACHE_IDLE_MS)
        drop_last(cache);
    pthread_mutex_unlock(&cache->lock);
}

/* ---- opening: on the loop --------------------------------------------------*/

struct find_sequence_job {
    struct http_job job;
    struct hash hash;
    bool is_known; /* its view is cached */
    /* ---- */
    struct blob *blob;      /* own reference */
    struct store_item item; /* a copy */
};

struct find_metadata_job {
    struct http_job job;
    struct blob *sequence; /* own reference, like `blob` */
    struct hash hash;
    /* ---- */
    struct blob *blob;
};

static void sequence_got(enum err e, struct blob *b, void *arg)
{
    struct find_sequence_job *find = arg;

    if (job_is_open(&find->job))
        find->blob = b;
    else
        blob_unref(b);
    job_finish(&find->job, e);
}

static void sequence_row(enum err e, const struct store_item *items, size_t len,
                         bool more, void *arg)
{
    struct find_sequence_job *find = arg;

    if (e == ERR_OK && job_is_open(&find->job))
        e = blob_item_copy(&find->item, items);
    if (e == ERR_OK && job_is_open(&find->job) && !find->is_known)
        store_get(find->job.node->store, &find->hash, sequence_got, find);
    else
        job_finish(&find->job, e);
}

static void find_sequence_run(void *arg)
{
    struct find_sequence_job *find = arg;

    store_stat(find->job.node->store, &find->hash, sequence_row, find);
}

static void find_sequence_release(void *arg)
{
    struct find_sequence_job *find = arg;

    blob_unref(find->blob);
    blob_item_clear(&find->item);
}

static void metadata_got(enum err e, struct blob *b, void *arg)
{
    struct find_metadata_job *find = arg;

    if (job_is_open(&find->job))
        find->blob = b;
    else
        blob_unref(b);
    job_finish(&find->job, e);
}

static void find_metadata_run(void *arg)
{
    struct find_metadata_job *find = arg;

    store_get(find->job.node->store, &find->hash, metadata_got, find);
}

static void find_metadata_release(void *arg)
{
    struct find_metadata_job *find = arg;

    blob_unref(find->sequence);
    blob_unref(find->blob);
}

static void on_looked_up(enum err e, void *arg)
{
    struct collection_held_job *held = arg;

    for (size_t i = 0; e == ERR_OK && job_is_open(&held->job) && i < held->len;
         i++) {
        struct blob *b =
            held->at[i].is_complete || held->at[i].size == 0
                ? NULL
                : store_peek(held->job.node->store, &held->hashes[i]);

        if (b != NULL)
            held->at[i].allocated = blob_space_minimum(b);
        blob_unref(b);
    }
    job_finish(&held->job, e);
}

static void held_run(void *arg)
{
    struct collection_held_job *held = arg;

    store_look_up(held->job.node->store, held->hashes, held->len, held->at,
                  on_looked_up, held);
}

static void held_release(void *arg)
{
    struct collection_held_job *held = arg;

    free(held->hashes);
    free(held->at);
}

/* ---- opening: http ---------------------------------------------------------*/

static void open_collection_free(void *state)
{
    struct open_collection *open = state;

    collection_view_unref(open->view);
    blob_item_clear(&open->item);
    free(open->context);
    free(open);
}

void collection_reply_incomplete(struct call *c)
{
    reply_problem(c, PROBLEM_BLOB_PARTIAL,
                  "some files of this collection are not on this node");
}

void collection_close(struct call *c)
{
    open_collection_free(c->state);
    c->state = NULL;
    c->state_free = NULL;
}

struct collection_held_job *
collection_held_job(struct call *c, const struct hash *hashes, size_t len)
{
    struct collection_held_job *held =
        call_job(c, sizeof *held, held_run, held_release);

    if (held == NULL)
        return NULL;
    held->job.timeout_ms = 0;
    held->len = len;
    held->hashes = calloc(len + 1, sizeof *held->hashes);
    held->at = calloc(len + 1, sizeof *held->at);
    if (held->hashes == NULL || held->at == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return NULL;
    }
    if (len > 0)
        memcpy(held->hashes, hashes, len * HASH_SIZE);
    return held;
}

bool collection_held_bytes(const struct collection_held_job *held,
                           uint64_t *out)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < held->len; i++) {
        if (!held->at[i].is_complete)
            return false;
        sum += held->at[i].size;
    }
    *out = sum;
    return true;
}

static void add_sizes(struct call *c)
{
    const struct collection_held_job *held = c->job;
    struct open_collection *open = c->state;
    size_t end = held->len;

    while (end > 0 && held->at[end - 1].is_complete)
        end--;
    atomic_store(&open->view->missing_hint, end);
    open->is_sized = collection_held_bytes(held, &open->bytes);
    if (open->is_sized)
        collection_cache_set_bytes(c->daemon->collections, &open->view->hash,
                                   held);
    open->opened(c);
}

static void look_up_all(struct call *c)
{
    const struct collection_view *v =
        ((struct open_collection *)c->state)->view;

    if (collection_held_job(c, v->children, v->list.files) != NULL)
        call_run(c, SUBJECT_NODE, add_sizes);
}

static void hint_looked_up(struct call *c)
{
    const struct collection_held_job *held = c->job;
    struct open_collection *open = c->state;

    if (held->at[0].is_complete)
        look_up_all(c);
    else
        open->opened(c);
}

/* Only the store knows the sizes of the files. One missing file proves that the total is
 * unknown; without the hint, each page of an incomplete collection would look up all
 * files. */
static void find_sizes(struct call *c)
{
    struct open_collection *open = c->state;
    struct collection_view *v = open->view;
    size_t hint = atomic_load(&v->missing_hint);

    open->is_sized =
        collection_cache_bytes(c->daemon->collections, &v->hash, &open->bytes);
    if (open->is_sized)
        open->opened(c);
    else if (hint == 0)
        look_up_all(c);
    else if (collection_held_job(c, &v->children[hint - 1], 1) != NULL)
        call_run(c, SUBJECT_NODE, hint_looked_up);
}

static void reply_none(struct call *c, const char *why)
{
    reply_problem(c, PROBLEM_COLLECTION_NOT_FOUND, "%.80s: %s", c->args[0],
                  why);
}

/* Is the blob complete, verified and at most `max` bytes long? False: replied. */
static bool is_readable(struct call *c, struct blob *b, uint64_t max)
{
    uint64_t size = blob_size(b, NULL), groups = tree_groups(size);
    enum err e = ERR_OK;

    if (size > max) {
        reply_none(c, "this blob is too large to be a collection");
        return false;
    }
    if (!blob_is_complete(b)) {
        reply_problem(
            c, PROBLEM_BLOB_PARTIAL,
            "the collection's list of files is incomplete on this node");
        return false;
    }
    if (size > 0)
        e = blob_recheck(b, 0, groups);
    if (e != ERR_OK)
        reply_err(c, e, SUBJECT_BLOB, NULL);
    return e == ERR_OK;
}

/* `b` is NULL after an error, and if the blob was not needed. True: the call is handled. */
static bool reports_lack(struct call *c, enum err e, const struct blob *b,
                         const struct hash *h)
{
    const struct open_collection *open = c->state;

    if (open->lacks == NULL ||
        (e != ERR_NOT_FOUND && (b == NULL || blob_is_complete(b))))
        return false;
    open->lacks(c, h);
    return true;
}

static void metadata_found(struct call *c)
{
    const struct find_metadata_job *find = c->job;
    struct open_collection *open = c->state;
    enum err e = find->job.err;

    if (reports_lack(c, e, find->blob, &find->hash))
        return;
    if (e == ERR_OK && !is_readable(c, find->blob, COLLECTION_MAX_BYTES))
        return;
    if (e == ERR_OK)
        e = collection_view_new(find->sequence, find->blob, &open->view);
    if (e == ERR_OK) {
        collection_cache_put(c->daemon->collections, open->view);
        find_sizes(c);
    } else if (e == ERR_NOT_FOUND || e == ERR_PARSE) {
        reply_none(c, e == ERR_PARSE
                          ? "this blob is not a collection"
                          : "the collection's file names are not on this node");
    } else {
        reply_err(c, e, SUBJECT_BLOB, NULL);
    }
}

static void find_metadata(struct call *c, struct blob *sequence)
{
    struct find_metadata_job *find =
        call_job(c, sizeof *find, find_metadata_run, find_metadata_release);

    if (find == NULL)
        return;
    find->sequence = blob_ref(sequence);
    memcpy(&find->hash, blob_data(sequence), HASH_SIZE);
    call_run_any(c, metadata_found);
}

static void sequence_found(struct call *c)
{
    struct find_sequence_job *find = c->job;
    struct open_collection *open = c->state;
    uint64_t size;

    if (reports_lack(c, find->job.err, find->blob, &find->hash))
        return;
    if (find->job.err == ERR_NOT_FOUND) {
        reply_none(c, "this blob is not on this node");
        return;
    }
    if (find->job.err != ERR_OK) {
        reply_err(c, find->job.err, SUBJECT_BLOB, NULL);
        return;
    }
    open->item = find->item;
    find->item = (struct store_item){0};
    if (open->view != NULL) {
        find_sizes(c);
    } else if (is_readable(c, find->blob, SEQUENCE_MAX_BYTES)) {
        size = blob_size(find->blob, NULL);
        if (size == 0 || size % HASH_SIZE != 0)
            reply_none(c, "this blob is not a collection");
        else
            find_metadata(c, find->blob);
    }
}

void collection_reopen(struct call *c)
{
    struct open_collection *open = c->state;
    struct find_sequence_job *find =
        call_job(c, sizeof *find, find_sequence_run, find_sequence_release);

    if (find == NULL)
        return;
    blob_item_clear(&open->item);
    open->item = (struct store_item){0};
    collection_view_unref(open->view);
    open->view = collection_cache_get(c->daemon->collections, &open->hash);
    find->hash = open->hash;
    find->is_known = open->view != NULL;
    call_run_any(c, sequence_found);
}

void collection_open_with(struct call *c, const struct hash *h, call_fn *opened,
                          collection_lack_fn *lacks, void *context)
{
    struct open_collection *open =
        call_state(c, sizeof *open, open_collection_free);

    if (open == NULL) {
        free(context);
        return;
    }
    open->hash = *h;
    open->opened = opened;
    open->lacks = lacks;
    open->context = context;
    collection_reopen(c);
}

void collection_open_hash(struct call *c, const struct hash *h, call_fn *opened)
{
    collection_open_with(c, h, opened, NULL, NULL);
}

void collection_open(struct call *c, call_fn *opened)
{
    struct hash h;

    if (read_hash(c, c->args[0], &h))
        collection_open_hash(c, &h, opened);
}
