/* Small files are uploaded in batches, which share a request and a flush. Each
 * other file has a request of its own. So has a small file after any problem with
 * it or its batch, so that one piece of code reports all errors.
 *
 * A file whose hash is in the stat cache is not read. Any other file that the node
 * has can be skipped too, but hashing it first costs time. Such files are therefore
 * hashed first only while enough of them are found on the node. */
#include "cli/client/send_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file_change.h"
#include "cli/client/blob_batch.h"
#include "cli/client/download.h"
#include "cli/client/infile.h"
#include "cli/client/pool.h"
#include "cli/client/upload.h"
#include "cli/util/stat_cache.h"
#include "cli/util/tree_read.h"
#include "crypto/tree.h"

enum {
    MISSES_MAX = 32, /* tolerated excess of misses over hits */
    PIECE_SIZE = 256 * 1024,
    BATCH_BYTES = BATCH_BODY_MAX - 1, /* append_file() reads a spare byte */
    BATCH_CONNECTIONS = 8, /* batches that wait together share a commit */
};

#define LARGE_FILE                                                             \
    (UINT64_C(64) << 20) /* hashed first if the node may have it */

/* The first jobs upload the large files, and the remaining jobs the batches. */
struct file_sender {
    const struct sent_files *sent;
    size_t *large; /* indexes of entries, like `small` */
    size_t large_len;
    size_t *small;
    size_t
        *batches; /* batch i is small[batches[i]] up to small[batches[i + 1]] */
    size_t batches_len;
    bool *is_known;      /* of each entry: its hash is set, and it is skipped */
    uint64_t bytes;      /* of the other files */
    atomic_size_t found; /* hashed files that the node had */
    atomic_size_t missed; /* hashed files that the node lacked */
    atomic_bool is_node_full;
};

static bool expects_hits(struct file_sender *s)
{
    return atomic_load(&s->missed) <= atomic_load(&s->found) + MISSES_MAX;
}

static void cache_hash(const struct file_sender *s, size_t entry)
{
    struct hash h;

    if (hash_parse(s->sent->hashes[entry], &h) == ERR_OK)
        stat_cache_put(s->sent->cache, entry, &h);
}

/* ---- one file ---- */

struct file_reader {
    struct infile file;
    struct pool_worker *worker;
};

/* Hash the file, then rewind it for the upload. */
static enum err hash_file(struct file_reader *r,
                          char out[static HASH_TEXT_SIZE])
{
    uint8_t *piece = malloc(PIECE_SIZE);
    struct hasher h;
    struct hash root;
    size_t len = 1;
    enum err e = piece != NULL ? ERR_OK : ERR_NOMEM;

    hasher_init(&h, NULL, NULL);
    r->file.guard = INFILE_REFUSE;
    while (e == ERR_OK && len > 0) {
        e = atomic_load(r->worker->stop) || interrupt_seen()
                ? ERR_CANCELLED
                : infile_read(&r->file, piece, PIECE_SIZE, &len);
        if (e == ERR_OK && len > 0)
            e = hasher_feed(&h, piece, len);
    }
    if (e == ERR_OK)
        e = hasher_finish(&h, &root);
    if (e == ERR_OK)
        hash_format(&root, out);
    free(piece);
    r->file.guard = INFILE_COMPARE;
    infile_seek(&r->file, 0);
    return e;
}

static enum err find_file(struct file_sender *s, struct file_reader *r,
                          size_t entry, bool *found, struct errmsg *em)
{
    enum err e;

    *found = false;
    if (r->file.size == HTTP_SIZE_UNKNOWN ||
        (r->file.size < LARGE_FILE
             ? !expects_hits(s)
             : !upload_may_be_needless(&r->worker->cli, &r->file)))
        return ERR_OK;
    e = hash_file(r, s->sent->hashes[entry]);
    /* The upload handles a change. */
    if (r->file.is_unreadable && infile_has_changed(&r->file)) {
        r->file.is_unreadable = false;
        err_set(em, "%s", "");
        return ERR_OK;
    }
    if (e == ERR_OK)
        e = fetch_is_held(&r->worker->cli, s->sent->hashes[entry], found, em);
    if (e == ERR_OK)
        atomic_fetch_add(*found ? &s->found : &s->missed, 1);
    return e;
}

static enum err put_file(struct file_sender *s, struct file_reader *r,
                         size_t entry, struct errmsg *em)
{
    reply_auto_t reply = {0};
    json_auto_t *v = NULL;
    path_auto_t base = {0};
    enum err e;

    upload_base_path(&base,
                     (const char *)s->sent->list->entries[entry].path.ptr,
                     s->sent->base_name);
    r->file.count = r->worker->done;
    r->file.stop = r->worker->stop;
    e = upload_blob(&r->worker->cli, &r->file, "/api/v1/blobs?keep=cache",
                    &base, &reply, em);
    if (strcmp(r->worker->cli.problem, "no_space") == 0)
        atomic_store(&s->is_node_full, true);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK)
        e = api_parse(&reply, &v, em);
    if (e == ERR_OK)
        snprintf(s->sent->hashes[entry], HASH_TEXT_SIZE, "%s",
                 api_str(v, "hash"));
    return e;
}

static enum err send_file(struct pool_worker *w, struct file_sender *s,
                          size_t entry, struct errmsg *em)
{
    const char *source = s->sent->list->sources[entry];
    struct file_reader r = {.worker = w};
    bool found = false;
    enum err e = infile_open(&r.file, source, em);

    r.file.is_unreadable = e != ERR_OK;
    if (e == ERR_OK)
        e = find_file(s, &r, entry, &found, em);
    if (e == ERR_OK && found)
        atomic_fetch_add(w->done, r.file.size);
    else if (e == ERR_OK)
        e = put_file(s, &r, entry, em);
    if (e == ERR_OK) {
        stat_cache_confirm(s->sent->cache, entry, r.file.fd);
        cache_hash(s, entry);
    }
    infile_close(&r.file);
    s->sent->failures[entry] = r.file.is_unreadable ? e : ERR_OK;
    if (r.file.is_unreadable &&
        (s->sent->skips_unreadable || e == ERR_NOT_FOUND)) {
        err_set(em, "%s", "");
        return ERR_OK;
    }
    if (r.file.is_unreadable)
        err_set(em,
                "%s\nTo continue without it, add --skip-unreadable or "
                "--exclude PATTERN.",
                em->text);
    return cli_result(e, em, "%s", manifest_show(slice_of_string(source)).text);
}

/* ---- a batch of small files ---- */

struct send_batch {
    struct file_sender *sender;
    struct pool_worker *worker;
    struct buf body;
    size_t entries[BATCH_PUT_MAX]; /* of the items in `body` */
    size_t len;
};

static size_t size_of(const struct file_sender *s, size_t entry)
{
    return (size_t)s->sent->list->entries[entry].size;
}

/* Append a file to the body. Returns false if the file cannot be read, is being written, or does not
 * have the listed size, which one spare byte reveals. */
static bool append_file(struct send_batch *b, size_t entry)
{
    size_t size = size_of(b->sender, entry), before = b->body.len;
    int fd = open(b->sender->sent->list->sources[entry], O_RDONLY | O_CLOEXEC);
    struct stat st;
    bool ok = fd >= 0 && file_watch(fd, &st) == 0 &&
              batch_add_head(&b->body, BATCH_CONTENT, size) == ERR_OK &&
              buf_reserve(&b->body, size + 1) == ERR_OK &&
              read(fd, b->body.ptr + b->body.len, size + 1) == (ssize_t)size &&
              !file_has_changed(fd, &st);

    if (ok)
        stat_cache_confirm(b->sender->sent->cache, entry, fd);
    if (fd >= 0)
        close(fd);
    b->body.len = ok ? b->body.len + size : before;
    if (ok) {
        b->entries[b->len++] = entry;
        b->sender->sent->failures[entry] = ERR_OK;
    }
    return ok;
}

/* Hash the files, and set `is_held` for those that the node has. After an error,
 * the remaining files are uploaded. */
static void hint_held_files(struct send_batch *b, bool *is_held)
{
    struct file_sender *s = b->sender;
    const uint8_t *at = b->body.ptr;

    for (size_t i = 0; i < b->len && expects_hits(s);) {
        struct blob_batch query = {.omits_content = true};
        struct errmsg ignored = {0};
        enum err e;

        for (; query.len < BATCH_GET_MAX && i + query.len < b->len;
             query.len++) {
            size_t entry = b->entries[i + query.len];
            struct hash h;

            hash_bytes(at + BATCH_HEAD_SIZE, size_of(s, entry), &h);
            hash_format(&h, s->sent->hashes[entry]);
            query.hashes[query.len] = s->sent->hashes[entry];
            at += BATCH_HEAD_SIZE + size_of(s, entry);
        }
        e = blob_batch_get(&b->worker->cli, &query, b->worker->stop, &ignored);
        http_reply_clear(&query.reply);
        if (e != ERR_OK)
            return;
        for (size_t k = 0; k < query.items_len; k++) {
            is_held[i + k] = query.items[k].kind == BATCH_OMITTED;
            atomic_fetch_add(is_held[i + k] ? &s->found : &s->missed, 1);
        }
        i += query.len;
    }
}

/* Remove the files that the node has from the batch. */
static void drop_held(struct send_batch *b)
{
    bool is_held[BATCH_PUT_MAX] = {0};
    size_t len = 0, from = 0, to = 0;

    hint_held_files(b, is_held);
    for (size_t i = 0; i < b->len; i++) {
        size_t size = size_of(b->sender, b->entries[i]);

        if (is_held[i]) {
            atomic_fetch_add(b->worker->done, size);
            cache_hash(b->sender, b->entries[i]);
        } else {
            if (to != from)
                memmove(b->body.ptr + to, b->body.ptr + from,
                        BATCH_HEAD_SIZE + size);
            to += BATCH_HEAD_SIZE + size;
            b->entries[len++] = b->entries[i];
        }
        from += BATCH_HEAD_SIZE + size;
    }
    b->len = len;
    b->body.len = to;
}

static enum err put_batch(struct send_batch *b, struct errmsg *em)
{
    struct pool_worker *w = b->worker;
    char *hashes[BATCH_PUT_MAX];
    enum err e;

    for (size_t i = 0; i < b->len; i++)
        hashes[i] = b->sender->sent->hashes[b->entries[i]];
    e = blob_batch_put(&w->cli, &b->body, hashes, b->len, w->stop, em);
    for (size_t i = 0; e == ERR_OK && i < b->len; i++)
        cache_hash(b->sender, b->entries[i]);
    if (e == ERR_OK)
        atomic_fetch_add(w->done, b->body.len - b->len * BATCH_HEAD_SIZE);
    if (e == ERR_OK || e == ERR_CANCELLED || e == ERR_TIMEOUT)
        return e;
    err_set(em, "%s", "");
    e = ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < b->len; i++)
        e = send_file(w, b->sender, b->entries[i], em);
    return e;
}

static enum err send_batch(struct pool_worker *w, struct file_sender *s,
                           size_t i, struct errmsg *em)
{
    struct send_batch b = {.sender = s, .worker = w};
    enum err e;

    buf_init(&b.body, BATCH_BODY_MAX);
    e = buf_reserve(&b.body, BATCH_BYTES + 1);
    for (size_t k = s->batches[i]; e == ERR_OK && k < s->batches[i + 1]; k++)
        if (!append_file(&b, s->small[k]))
            e = send_file(w, s, s->small[k], em);
    if (e == ERR_OK)
        drop_held(&b);
    if (e == ERR_OK && b.len > 0)
        e = put_batch(&b, em);
    buf_clear(&b.body);
    return e;
}

/* ---- the files that the cache knows ---- */

static void take_known(struct file_sender *s)
{
    for (size_t i = 0; i < s->sent->list->len; i++) {
        struct hash h;

        s->is_known[i] = stat_cache_get(s->sent->cache, i, &h);
        if (s->is_known[i]) {
            hash_format(&h, s->sent->hashes[i]);
            s->sent->failures[i] = ERR_OK;
        }
    }
}

/* Reset `is_known` for the files that the node lacks. After an error, that is done for all of them. */
static void hint_known_files(struct cli *c, struct file_sender *s)
{
    size_t len = s->sent->list->len;
    enum err e = ERR_OK;

    for (size_t next = 0; next < len;) {
        struct blob_batch query = {.omits_content = true};
        size_t entries[BATCH_GET_MAX] = {0};
        struct errmsg ignored = {0};

        for (; next < len && query.len < BATCH_GET_MAX; next++) {
            if (!s->is_known[next])
                continue;
            s->is_known[next] = false;
            entries[query.len] = next;
            query.hashes[query.len++] = s->sent->hashes[next];
        }
        if (e == ERR_OK && query.len > 0)
            e = blob_batch_get(c, &query, NULL, &ignored);
        for (size_t k = 0; e == ERR_OK && k < query.items_len; k++)
            s->is_known[entries[k]] = query.items[k].kind == BATCH_OMITTED;
        http_reply_clear(&query.reply);
    }
}

/* ---- all files ---- */

static void plan_jobs(struct file_sender *s, bool has_batches)
{
    const struct tree_list *l = s->sent->list;
    size_t len = 0, bytes = 0;

    for (size_t i = 0; i < l->len; i++) {
        if (l->entries[i].kind != MANIFEST_FILE || s->is_known[i])
            continue;
        s->bytes += l->entries[i].size;
        if (!has_batches || l->entries[i].size > BATCH_BLOB_MAX) {
            s->large[s->large_len++] = i;
            continue;
        }
        bytes += BATCH_HEAD_SIZE + size_of(s, i);
        if (len == 0 || bytes > BATCH_BYTES ||
            len - s->batches[s->batches_len - 1] == BATCH_PUT_MAX) {
            s->batches[s->batches_len++] = len;
            bytes = BATCH_HEAD_SIZE + size_of(s, i);
        }
        s->small[len++] = i;
    }
    s->batches[s->batches_len] = len;
}

static enum err run_send_job(struct pool_worker *w, void *arg, size_t i,
                             struct errmsg *em)
{
    struct file_sender *s = arg;

    return i < s->large_len ? send_file(w, s, s->large[i], em)
                            : send_batch(w, s, i - s->large_len, em);
}

enum err send_files(struct cli *c, const struct sent_files *sent,
                    const char *label, struct errmsg *em)
{
    size_t files = sent->list->files;
    struct file_sender s = {.sent = sent,
                            .large = calloc(files + 1, sizeof *s.large),
                            .small = calloc(files + 1, sizeof *s.small),
                            .batches = calloc(files + 1, sizeof *s.batches),
                            .is_known =
                                calloc(sent->list->len, sizeof *s.is_known)};
    struct pool_config config = {.fn = run_send_job, .arg = &s, .label = label};
    enum err e = ERR_NOMEM;

    if (s.large != NULL && s.small != NULL && s.batches != NULL &&
        s.is_known != NULL) {
        take_known(&s);
        if (sent->checks_known)
            hint_known_files(c, &s);
        plan_jobs(&s, files > 1);
        config.total = s.bytes;
        config.len = s.large_len + s.batches_len;
        if (s.large_len < BATCH_CONNECTIONS)
            config.connections = BATCH_CONNECTIONS;
        e = pool_run(c, &config, em);
        if (atomic_load(&s.is_node_full))
            snprintf(c->problem, sizeof c->problem, "no_space");
    }
    free(s.large);
    free(s.small);
    free(s.batches);
    free(s.is_known);
    return e;
}
