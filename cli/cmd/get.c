/* firn get: resolve the source, then choose how to download it.
 *
 *   collection, name, ticket with a name, or output to a terminal
 *       get_files() writes files and folders.
 *   HASH
 *       GET /blobs/{hash} streams the blob. The node fetches missing parts
 *       from its peers during the response.
 *   HASH with transfer options, or TICKET
 *       POST /transfers runs first, and the command waits for its end.
 *
 * In a pipe and without -o, a HASH is written to standard output. A TICKET
 * without a name is only fetched to the node, and its hash is printed. */
#include "cli/cmd/get.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/file_tree.h"
#include "base/io.h"
#include "base/text.h"
#include "cli/client/resolve.h"
#include "cli/cmd/images.h"
#include "cli/cmd/transfers.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/outfile.h"
#include "cli/util/pool.h"
#include "cli/util/progress.h"
#include "cli/util/space.h"
#include "cli/util/table.h"
#include "crypto/ticket.h"
#include "crypto/tree.h"

/* ---- transfers to the node ---- */

static json_t *peers_json(const struct opts *o, const json_t *more)
{
    json_t *list = json_array();
    const char *peer;

    for (size_t i = 0; (peer = opts_nth(o, "peer", i)) != NULL; i++) {
        if (json_array_append_new(list, json_string(peer)) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    if (more != NULL)
        json_array_extend(list, (json_t *)(uintptr_t)more);
    return list;
}

static enum err query_status(struct cli *c, const char *hash, json_t **out,
                             struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/status"};

    return thing_call(c, &t, NULL, out, em);
}

/* Returns the number of bytes that the node has of a blob, or 0 on error. */
static uint64_t fetch_held_bytes(struct cli *c, const char *hash)
{
    struct errmsg ignored = {0};
    json_t *v = NULL;
    uint64_t held = query_status(c, hash, &v, &ignored) == ERR_OK
                        ? api_u64(v, "held_bytes", 0)
                        : 0;

    json_decref(v);
    return held;
}

enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                       struct errmsg *em)
{
    json_t *v = NULL;
    enum err e = query_status(c, hash, &v, em);

    *out = e == ERR_OK && strcmp(api_str(v, "state"), "complete") == 0;
    json_decref(v);
    if (e != ERR_NOT_FOUND)
        return e;
    err_set(em, "%s", "");
    return ERR_OK;
}

/* The body of POST /transfers, or NULL if an argument is not UTF-8. */
static json_t *request_json(const struct opts *o, const struct fetch_params *f)
{
    const char *tag = f->is_part || f->has_no_tag ? NULL : opts_value(o, "tag");
    const char *format =
        f->ticket == NULL && f->is_sequence ? "hash_seq" : NULL;
    json_t *rq = f->ticket != NULL
                     ? json_pack("{s:s, s:s*, s:s*, s:s*}", "ticket", f->ticket,
                                 "tag", tag, "keep", f->keep, "base", f->base)
                     : json_pack("{s:s, s:s*, s:s*, s:s*, s:s*}", "hash",
                                 f->hash, "tag", tag, "format", format, "keep",
                                 f->keep, "base", f->base);

    if (rq == NULL || (!opts_has(o, "peer") && f->peers == NULL))
        return rq;
    if (json_object_set_new(rq, "peers", peers_json(o, f->peers)) == 0)
        return rq;
    json_decref(rq);
    return NULL;
}

/* Add --priority, --max-rate and --deadline to the request. */
static enum err add_scheduling(const struct opts *o, json_t *rq,
                               struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    const char *rate = opts_value(o, "max-rate");
    unsigned deadline_s = 0;
    uint64_t max_bps = 0;
    json_t *more = NULL;
    enum err e = opts_number(o, "deadline", &deadline_s, em);

    if (e == ERR_OK && rate != NULL)
        e = rate_parse(rate, &max_bps, em);
    if (e != ERR_OK)
        return e;
    more = json_pack("{s:s*, s:I}", "priority", priority, "max_bps",
                     (json_int_t)max_bps);
    if (more == NULL || json_object_update(rq, more) != 0 ||
        (deadline_s > 0 &&
         json_object_set_new(rq, "deadline_s", json_integer(deadline_s)) != 0))
        e = ERR_NOMEM;
    json_decref(more);
    return e;
}

/* Start a transfer. The caller releases *out. */
static enum err fetch_start(struct cli *c, const struct opts *o,
                            const struct fetch_params *f, json_t **out,
                            struct errmsg *em)
{
    json_t *rq = request_json(o, f);
    enum err e = ERR_OK;

    if (rq == NULL) {
        err_set(em, "an argument is not UTF-8 text");
        return ERR_INVALID;
    }
    if (opts_has(o, "priority") || opts_has(o, "max-rate") ||
        opts_has(o, "deadline"))
        e = add_scheduling(o, rq, em);
    if (e == ERR_OK)
        e = api_call(c, "POST", "/api/v1/transfers", rq, out, em);
    json_decref(rq);
    if (e == ERR_OK && *out == NULL) {
        err_set(
            em,
            "the response is empty; check that the URL belongs to a Firn node");
        e = ERR_PROTO;
    }
    return e;
}

/* ---- waiting for a transfer ---- */

static void cancel_transfer(struct cli *c, const char *id)
{
    struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/transfers/", .name = id};

    interrupt_clear();
    http_serve_output(c->http, false);
    (void)!thing_call(c, &t, NULL, NULL, NULL);
}

static enum err follow(struct cli *c, const struct opts *o,
                       const struct fetch_params *f, const json_t *transfer,
                       json_t **last, struct errmsg *em)
{
    struct cli quiet = *c;
    struct transfer_view t;
    char label[17];
    struct follow what = {.label = f->label != NULL ? f->label : label,
                          .is_resumable = !f->is_part,
                          .check = f->check,
                          .arg = f->arg};
    unsigned timeout_s = 0;
    enum err e = opts_number(o, "timeout", &timeout_s, em);

    if (e != ERR_OK)
        return e;
    transfer_read(transfer, &t);
    what.id = t.id;
    snprintf(label, sizeof label, "%.16s", t.hash);
    if (timeout_s > 0)
        what.deadline_ms = clock_mono_ms() + (uint64_t)timeout_s * 1000;
    quiet.quiet |= f->is_part;
    e = follow_transfer(&quiet, &what, last, em);
    /* The transfer of a part is not cancelled, because cancelling clears the
     * signal that the other threads still have to see. */
    if (!f->is_part && (e == ERR_TIMEOUT || e == ERR_CANCELLED ||
                        e == ERR_CLOSED || e == ERR_NO_SPACE))
        cancel_transfer(c, t.id);
    return e;
}

/* Wait for the transfer to end, and cancel it on Ctrl-C or after --timeout.
 * *transfer is replaced by its final state. Errors are those of
 * follow_transfer() and transfer_result(). */
static enum err fetch_wait(struct cli *c, const struct opts *o,
                           const struct fetch_params *f, json_t **transfer,
                           struct errmsg *em)
{
    struct transfer_view t;
    json_t *last = NULL;

    transfer_read(*transfer, &t);
    if (!transfer_is_over(&t)) {
        enum err e = follow(c, o, f, *transfer, &last, em);

        if (e != ERR_OK)
            return e;
        json_decref(*transfer);
        *transfer = last;
        transfer_read(last, &t);
    }
    /* The check gives a better message than the node, which knows only the size
     * of its own copy. */
    if (f->check != NULL && space_stopped(*transfer) &&
        f->check(f->arg, *transfer, em) == ERR_NO_SPACE)
        return ERR_NO_SPACE;
    return transfer_result(c, &t, em);
}

enum err fetch_run(struct cli *c, const struct opts *o,
                   const struct fetch_params *f, json_t **out,
                   struct errmsg *em)
{
    enum err e = fetch_start(c, o, f, out, em);

    return e == ERR_OK ? fetch_wait(c, o, f, out, em) : e;
}

/* ---- writing one blob ---- */

/* A sink that checks the free space before it writes the first byte. */
struct checked_sink {
    struct sink *sink;
    struct space space;
    uint64_t held; /* bytes that the node has; UINT64_MAX: all */
};

static void checked_size(void *arg, uint64_t size)
{
    sink_size(((struct checked_sink *)arg)->sink, size);
}

static enum err checked_write(void *arg, const void *bytes, size_t len)
{
    struct checked_sink *cs = arg;
    struct sink *s = cs->sink;
    enum err e = ERR_OK;

    if (s->done == 0 && s->size != HTTP_SIZE_UNKNOWN) {
        struct space_need need = space_of_blob(s->size, cs->held);

        e = space_check(&cs->space, &need, s->em);
    }
    return e == ERR_OK ? sink_write(s, bytes, len) : e;
}

/* The node's error does not say in a usable form which members it could not ask. */
static void note_missing(struct cli *c, const char *hash)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/providers"};
    json_t *v = NULL;

    if (thing_call(c, &t, NULL, &v, NULL) == ERR_OK)
        resolve_note_missing(c, v);
    json_decref(v);
}

static enum err receive(struct cli *c, struct checked_sink *s, const char *hash,
                        bool is_held, struct errmsg *em)
{
    struct path p;
    struct http_reply reply;
    struct http_request rq = {.method = "GET",
                              .write = checked_write,
                              .on_size = checked_size,
                              .arg = s,
                              .accept = "*/*",
                              .stall_s = API_STALL_S};
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    if (!is_held)
        path_query(&p, "fetch", "peers");
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK) {
        e = api_problem(&reply, em);
        if (!is_held && (e == ERR_NOT_FOUND || e == ERR_TIMEOUT))
            note_missing(c, hash);
    }
    /* A partial response is not the requested blob. */
    if (e == ERR_OK && reply.status != 200) {
        err_set(em, "the node has only part of the file");
        e = ERR_NOT_FOUND;
    }
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

/* Write the blob into an open sink, which is closed even on failure. */
static enum err write_into(struct cli *c, const char *hash, bool is_held,
                           const char *to, struct sink *s, struct errmsg *em)
{
    bool has_bar = cli_shows_progress(c) &&
                   !(outfile_is_stdout(&s->out) && term_is_tty(stdout));
    struct checked_sink cs = {.sink = s, .held = UINT64_MAX};

    space_open(&cs.space, c, to);
    if (!is_held && cs.space.free != UINT64_MAX)
        cs.held = fetch_held_bytes(c, hash);
    sink_start(s, has_bar, to, em);
    return sink_end(s, receive(c, &cs, hash, is_held, em), em);
}

/* Write a blob to a file or, for "-", to standard output. If `is_held` is
 * false, the node fetches the missing parts from connected peers. */
static enum err get_write(struct cli *c, const char *hash, bool is_held,
                          const char *to, struct errmsg *em)
{
    struct sink s;
    enum err e = sink_open(&s, c, to, em);

    return e == ERR_OK ? write_into(c, hash, is_held, to, &s, em) : e;
}

/* Print the --json result for a blob that is complete on the node. */
static enum err get_print_held(const struct cli *c, const char *hash)
{
    json_t *v = json_pack("{s:s, s:s}", "hash", hash, "state", "completed");
    enum err e = v == NULL ? ERR_NOMEM : cli_print_json(v);

    json_decref(v);
    return e;
}

/* ---- writing files and folders ---- */

/* A collection is written in five steps:
 *
 *   1. load_list() reads the file names. The node first fetches the two
 *      small blobs that contain them.
 *   2. tree_writer_open() finds the local files that are identical.
 *   3. check_space() checks the known sizes. The check is repeated as more
 *      sizes become known.
 *   4. fetch_files() starts one transfer for all files. If some files are
 *      identical, each of the others gets its own transfer in step 5.
 *   5. write_file() copies the files from the node, several at a time.
 *
 * The node keeps the fetched blobs as cached files. */

#define PIECE_SIZE ((size_t)256 * 1024)

struct file_list {
    json_t *items; /* from GET /collections/{hash}; owns the strings */
    struct manifest_entry *entries;
    const char **hashes; /* per entry; "" if the entry is not a file */
    bool *is_held;
    void **bytes; /* decoded non-UTF-8 path and target; two per entry */
    size_t len;
    size_t files;
};

/* The state of one call of get_files(). */
struct get_job {
    struct cli *c;
    const struct opts *o;
    const struct get_source *src;
    struct file_list list;
    struct tree_writer writer;
    size_t *wanted; /* indexes of the entries to write */
    size_t wanted_len;
    struct space space;
    uint64_t *sizes;      /* per entry, as far as the node knows them */
    uint64_t same_bytes;  /* total of the identical local files */
    uint64_t held_bytes;  /* wanted bytes that the node had at the start */
    bool is_sized;        /* the total size of the wanted files is known */
    uint64_t relist_ms;   /* when to query `sizes` again, on clock_mono_ms() */
    json_t *transfer;     /* the transfer of all files, or NULL */
    pthread_mutex_t lock; /* protects `notes` and `notes_len` */
    struct buf notes;     /* printed after the progress bar ends */
    size_t notes_len;
};

/* ---- the list of files ---- */

static void clear_list(struct file_list *l)
{
    for (size_t i = 0; l->bytes != NULL && i < 2 * l->len; i++)
        free(l->bytes[i]);
    free(l->bytes);
    free(l->entries);
    free(l->hashes);
    free(l->is_held);
    json_decref(l->items);
    *l = (struct file_list){0};
}

/* Read the field `key` or, failing that, decode `key`_b64 into *bytes, which
 * the caller frees. Returns false if out of memory. */
static bool read_bytes(const json_t *v, const char *key, struct slice *out,
                       void **bytes)
{
    const json_t *text = json_object_get(v, key);
    char name[16];
    uint8_t *decoded;
    size_t len;

    *out = (struct slice){(const uint8_t *)"", 0};
    if (json_is_string(text)) {
        out->ptr = (const uint8_t *)json_string_value(text);
        out->len = json_string_length(text);
        return true;
    }
    snprintf(name, sizeof name, "%s_b64", key);
    text = json_object_get(v, name);
    len = json_string_length(text);
    if (len == 0)
        return true;
    decoded = malloc(len / 4 * 3 + 3);
    *bytes = decoded;
    if (decoded == NULL)
        return false;
    if (base64_parse(json_string_value(text), len, decoded, &out->len) !=
        ERR_OK)
        out->len = 0;
    out->ptr = decoded;
    return true;
}

static bool read_entry(struct file_list *l, size_t i)
{
    const json_t *v = json_array_get(l->items, i);
    const char *kind = api_str(v, "kind"), *mode = api_str(v, "mode");
    struct manifest_entry *entry = &l->entries[i];
    bool is_folder = strcmp(kind, "folder") == 0;

    entry->kind = is_folder                   ? MANIFEST_FOLDER
                  : strcmp(kind, "link") == 0 ? MANIFEST_LINK
                                              : MANIFEST_FILE;
    entry->mode = *mode != '\0' ? (unsigned)strtoul(mode, NULL, 8) & 0777
                  : is_folder   ? MANIFEST_FOLDER_MODE
                                : MANIFEST_FILE_MODE;
    entry->size = entry->kind == MANIFEST_FILE
                      ? api_u64(v, "size", TREE_SIZE_UNKNOWN)
                      : 0;
    entry->mtime = manifest_time_parse(api_str(v, "mtime"));
    l->hashes[i] = api_str(v, "hash");
    l->is_held[i] = json_is_true(json_object_get(v, "held"));
    l->files += entry->kind == MANIFEST_FILE;
    return read_bytes(v, "path", &entry->path, &l->bytes[2 * i]) &&
           read_bytes(v, "target", &entry->target, &l->bytes[2 * i + 1]);
}

static enum err read_list(struct file_list *l)
{
    size_t len = json_array_size(l->items);

    l->entries = calloc(len + 1, sizeof *l->entries);
    l->hashes = calloc(len + 1, sizeof *l->hashes);
    l->is_held = calloc(len + 1, sizeof *l->is_held);
    l->bytes = calloc(2 * len + 1, sizeof *l->bytes);
    if (l->entries == NULL || l->hashes == NULL || l->is_held == NULL ||
        l->bytes == NULL)
        return ERR_NOMEM;
    for (l->len = 0; l->len < len; l->len++)
        if (!read_entry(l, l->len))
            return ERR_NOMEM;
    return ERR_OK;
}

static enum err keep_item(const json_t *item, void *arg)
{
    return json_array_append(arg, (json_t *)(uintptr_t)item) == 0 ? ERR_OK
                                                                  : ERR_NOMEM;
}

static enum err query_list(struct get_job *g, struct errmsg *em)
{
    struct path p;
    enum err e;

    clear_list(&g->list);
    g->list.items = json_array();
    path_start(&p, "/api/v1/collections/");
    path_segment(&p, g->src->hash);
    e = pages_walk(g->c, &p, keep_item, g->list.items, em);
    path_clear(&p);
    return e == ERR_OK ? read_list(&g->list) : e;
}

/* Fetch one blob to the node as a cached file, without a progress bar. */
static enum err fetch_part(struct get_job *g, struct cli *c, const char *hash,
                           struct errmsg *em)
{
    struct fetch_params f = {
        .hash = hash, .peers = g->src->peers, .keep = "cache", .is_part = true};
    json_t *transfer = NULL;
    enum err e = fetch_run(c, g->o, &f, &transfer, em);

    json_decref(transfer);
    return e;
}

static enum err keep_first_hash(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

/* The first hash in a collection identifies its list of names. */
static enum err find_names(struct get_job *g, char out[static HASH_TEXT_SIZE],
                           struct errmsg *em)
{
    struct buf bytes;
    struct http_reply reply;
    struct http_request rq = {.method = "GET",
                              .write = keep_first_hash,
                              .arg = &bytes,
                              .accept = "*/*",
                              .stall_s = API_STALL_S};
    struct path p;
    enum err e;

    buf_init(&bytes, SIZE_MAX / 2);
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, g->src->hash);
    rq.path = path_text(&p);
    e = http_send(g->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (e == ERR_OK && bytes.len >= HASH_SIZE) {
        struct hash h;

        memcpy(h.b, bytes.ptr, HASH_SIZE);
        hash_format(&h, out);
    } else if (e == ERR_OK) {
        err_set(em, "the content is not a folder");
        e = ERR_INVALID;
    }
    http_reply_clear(&reply);
    path_clear(&p);
    buf_clear(&bytes);
    return e;
}

static enum err load_list(struct get_job *g, struct errmsg *em)
{
    char names[HASH_TEXT_SIZE];
    enum err e = query_list(g, em);

    if (e != ERR_NOT_FOUND && e != ERR_CONFLICT)
        return e;
    err_set(em, "%s", "");
    e = fetch_part(g, g->c, g->src->hash, em);
    if (e == ERR_OK)
        e = find_names(g, names, em);
    if (e == ERR_OK)
        e = fetch_part(g, g->c, names, em);
    return e == ERR_OK ? query_list(g, em) : e;
}

/* ---- a single file without a list ---- */

/* The name that came with the blob is untrusted. If it is not a safe file name,
 * the start of the hash is used. */
static void choose_name(const struct get_source *src,
                        char out[static MANIFEST_PART_MAX + 1])
{
    struct slice path = {(const uint8_t *)src->name, strlen(src->name)};

    if (memchr(path.ptr, '/', path.len) != NULL ||
        manifest_path_fault(&path) != NULL)
        snprintf(out, MANIFEST_PART_MAX + 1, "%.16s", src->hash);
    else
        snprintf(out, MANIFEST_PART_MAX + 1, "%s", src->name);
}

static enum err make_list(struct get_job *g, struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = g->src->hash,
                      .suffix = "/status"};
    json_t *status = NULL, *item = json_object();
    char name[MANIFEST_PART_MAX + 1];
    enum err e = thing_call(g->c, &t, NULL, &status, em);

    if (e != ERR_OK && e != ERR_NOT_FOUND) {
        json_decref(item);
        return e;
    }
    err_set(em, "%s", "");
    choose_name(g->src, name);
    /* The name need not be UTF-8, and this item is never printed. */
    json_object_set_new(item, "path", json_string_nocheck(name));
    json_object_set_new(item, "hash", json_string(g->src->hash));
    json_object_set(item, "size", json_object_get(status, "size"));
    json_object_set_new(
        item, "held",
        json_boolean(strcmp(api_str(status, "state"), "complete") == 0));
    json_decref(status);
    g->list.items = json_pack("[o]", item);
    return g->list.items != NULL ? read_list(&g->list) : ERR_NOMEM;
}

/* ---- callbacks of the tree writer ---- */

/* The note is buffered, because a progress bar may be on the screen. */
static void note_path(void *arg, const char *path, const char *why)
{
    struct get_job *g = arg;

    pthread_mutex_lock(&g->lock);
    (void)!buf_printf(&g->notes, "%s: %s%c", path, why, '\0');
    g->notes_len++;
    pthread_mutex_unlock(&g->lock);
}

static void print_notes(struct get_job *g)
{
    for (size_t at = 0; at < g->notes.len;) {
        const char *line = (const char *)g->notes.ptr + at;

        fputs("firn: not written: ", stderr);
        term_line(stderr, line);
        at += strlen(line) + 1;
    }
    buf_clear(&g->notes);
}

static enum err compare_file(void *arg, size_t i, int fd, bool *is_same_out,
                             struct errmsg *em)
{
    struct get_job *g = arg;
    uint8_t *piece = malloc(PIECE_SIZE);
    char text[HASH_TEXT_SIZE];
    struct hasher h;
    struct hash root;
    uint64_t size = 0;
    ssize_t n = 1;
    enum err e = piece != NULL ? ERR_OK : ERR_NOMEM;

    hasher_init(&h, NULL, NULL);
    while (e == ERR_OK && n > 0) {
        n = read(fd, piece, PIECE_SIZE);
        if (interrupt_seen())
            e = ERR_CANCELLED;
        else if (n > 0)
            e = hasher_feed(&h, piece, (size_t)n);
        size += n > 0 ? (uint64_t)n : 0;
    }
    if (e == ERR_OK)
        e = hasher_finish(&h, &root);
    free(piece);
    if (e != ERR_OK)
        return e;
    /* An unreadable file counts as different. */
    hash_format(&root, text);
    *is_same_out = n == 0 && strcmp(text, g->list.hashes[i]) == 0;
    g->same_bytes += *is_same_out ? size : 0;
    return ERR_OK;
}

/* ---- writing ---- */

struct file_job {
    struct get_job *g;
    struct pool_worker *worker;
    int fd;
    struct errmsg *em;
};

static enum err write_piece(void *arg, const void *bytes, size_t len)
{
    struct file_job *job = arg;
    enum err e = io_write(job->fd, bytes, len);

    if (e != ERR_OK)
        err_set(job->em, "%s", strerror(errno));
    atomic_fetch_add(job->worker->done, len);
    return e;
}

static enum err request_file(struct file_job *job, const char *hash,
                             struct errmsg *em)
{
    struct http_reply reply;
    struct http_request rq = {.method = "GET",
                              .write = write_piece,
                              .arg = job,
                              .accept = "*/*",
                              .stall_s = API_STALL_S,
                              .stop = job->worker->stop};
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    rq.path = path_text(&p);
    e = http_send(job->worker->cli.http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

static enum err receive_file(void *arg, size_t i, int fd, struct errmsg *em)
{
    struct file_job *job = arg;
    struct get_job *g = job->g;
    const char *hash = g->list.hashes[i];
    enum err e = ERR_OK;

    job->fd = fd;
    job->em = em;
    if (!g->list.is_held[i] && g->transfer == NULL)
        e = fetch_part(g, &job->worker->cli, hash, em);
    return e == ERR_OK ? request_file(job, hash, em) : e;
}

static enum err write_file(struct pool_worker *w, void *arg, size_t i,
                           struct errmsg *em)
{
    struct get_job *g = arg;
    struct file_job job = {.g = g, .worker = w};

    return tree_writer_fetch(&g->writer, g->wanted[i], &job, em);
}

/* ---- free space ---- */

/* Querying a long list takes at most one part in RELIST_SHARE of the time. */
#define RELIST_SHARE 10

/* Add `hash` to `seen` and return whether it was new. The node stores identical
 * files once. If memory runs out, no hash is new, so the sum remains a lower
 * bound. */
static bool is_new_hash(json_t *seen, const char *hash)
{
    return json_object_get(seen, hash) == NULL &&
           json_object_set_new(seen, hash, json_true()) == 0;
}

static uint64_t sub_or_zero(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

/* The field `unstarted` of the result is valid only before the transfer. */
static struct space_need sum_need(const struct get_job *g)
{
    struct space_need need = {0};
    json_t *seen = json_object();
    uint64_t largest = 0;
    bool has_duplicates = false; /* identical files of unknown size */

    for (size_t i = 0; i < g->wanted_len; i++) {
        uint64_t size = g->sizes[g->wanted[i]];
        bool is_new = is_new_hash(seen, g->list.hashes[g->wanted[i]]);

        if (size == TREE_SIZE_UNKNOWN) {
            need.is_partial = true;
            has_duplicates |= !is_new;
            continue;
        }
        need.files += size;
        need.copy += is_new ? size : 0;
        largest = size > largest ? size : largest;
    }
    json_decref(seen);
    /* The ticket's total is usable only if no file is left out. */
    if (need.is_partial && g->src->bytes > 0 &&
        g->writer.count[TREE_LEFT_OUT] == 0) {
        uint64_t rest =
            sub_or_zero(sub_or_zero(g->src->bytes, g->same_bytes), need.files);

        need.files += rest;
        need.unstarted = has_duplicates ? 0 : rest;
        need.copy += need.unstarted;
        need.is_partial = has_duplicates;
    }
    /* A replaced file frees its space, but only after the new file is
     * complete. */
    need.files = sub_or_zero(need.files, g->writer.replaced);
    need.files = need.files > largest ? need.files : largest;
    need.missing = sub_or_zero(need.copy, g->held_bytes);
    /* Data copied from an older version may share its disk blocks. */
    if (g->src->base[0] != '\0')
        need.missing = need.unstarted = 0;
    return need;
}

static enum err check_space(struct get_job *g, struct errmsg *em)
{
    json_t *seen = json_object();
    struct space_need need;

    space_open(&g->space, g->c, g->writer.config.target);
    for (size_t i = 0; i < g->wanted_len; i++) {
        size_t entry = g->wanted[i];
        const char *hash = g->list.hashes[entry];

        g->sizes[entry] = g->list.entries[entry].size;
        if (g->sizes[entry] != TREE_SIZE_UNKNOWN && is_new_hash(seen, hash))
            g->held_bytes += g->list.is_held[entry]
                                 ? g->sizes[entry]
                                 : fetch_held_bytes(g->c, hash);
    }
    json_decref(seen);
    need = sum_need(g);
    g->is_sized = !need.is_partial;
    return space_check(&g->space, &need, em);
}

struct size_walk {
    struct get_job *g;
    size_t next;
};

static enum err keep_size(const json_t *item, void *arg)
{
    struct size_walk *walk = arg;

    if (walk->next < walk->g->list.len)
        walk->g->sizes[walk->next++] = api_u64(item, "size", TREE_SIZE_UNKNOWN);
    return ERR_OK;
}

/* Uses a separate connection, because the main one may be busy. After an error,
 * the sizes remain unknown. */
static void query_sizes(struct get_job *g)
{
    uint64_t began_ms = clock_mono_ms();
    struct size_walk walk = {.g = g};
    struct errmsg ignored = {0};
    struct cli own = *g->c;
    struct path p;

    if (http_new_worker(g->c->http, &own.http, &ignored) != ERR_OK)
        return;
    path_start(&p, "/api/v1/collections/");
    path_segment(&p, g->src->hash);
    (void)!pages_walk(&own, &p, keep_size, &walk, &ignored);
    path_clear(&p);
    http_free(own.http);
    g->relist_ms = began_ms + RELIST_SHARE * (clock_mono_ms() - began_ms);
}

/* A follow_check_fn. The node learns the size of a file with its first bytes. */
static enum err recheck_space(void *arg, const json_t *transfer,
                              struct errmsg *em)
{
    struct get_job *g = arg;
    struct space_need need;
    struct transfer_view t;

    if (!g->src->is_collection)
        return space_check_transfer(&g->space, transfer, em);
    transfer_read(transfer, &t);
    if (!space_stopped(transfer) &&
        (g->is_sized ||
         (!transfer_is_over(&t) && clock_mono_ms() < g->relist_ms)))
        return ERR_OK;
    query_sizes(g);
    need = sum_need(g);
    g->is_sized = !need.is_partial;
    need.unstarted =
        space_stopped(transfer) ? sub_or_zero(need.copy, t.done) : 0;
    return space_check(&g->space, &need, em);
}

/* ---- fetching ---- */

/* The node keeps the download only with --tag; otherwise it is cached. */
static const char *choose_keep(const struct get_job *g)
{
    if (!opts_has(g->o, "tag"))
        return "cache";
    return g->src->is_collection ? "collection" : NULL;
}

/* Fetch the only file of a collection, using the older version from --base. */
static enum err fetch_by_base(struct get_job *g, const char *label,
                              json_t **transfer, struct errmsg *em)
{
    struct fetch_params f = {.peers = g->src->peers,
                             .keep = "cache",
                             .label = label,
                             .base = g->src->base,
                             .has_no_tag = true};

    if (g->list.files != 1) {
        err_set(em,
                "--base works with a single file, but the source has %zu files",
                g->list.files);
        return ERR_INVALID;
    }
    for (size_t i = 0; i < g->list.len && f.hash == NULL; i++)
        if (g->list.entries[i].kind == MANIFEST_FILE)
            f.hash = g->list.hashes[i];
    return fetch_run(g->c, g->o, &f, transfer, em);
}

/* Fetch the only file of a collection to the node, using --base. The caller
 * releases *transfer, its final state. Returns ERR_INVALID if the collection
 * has several files. */
static enum err get_only_file(struct cli *c, const struct opts *o,
                              const struct get_source *src, json_t **transfer,
                              struct errmsg *em)
{
    struct get_job g = {.c = c, .o = o, .src = src};
    enum err e = load_list(&g, em);

    if (e == ERR_OK)
        e = fetch_by_base(&g, NULL, transfer, em);
    clear_list(&g.list);
    return e;
}

/* Fetch the complete source to the node if a wanted file is missing there. If
 * some local files are identical, receive_file() fetches the others one by one
 * instead. */
static enum err fetch_files(struct get_job *g, const char *label,
                            struct errmsg *em)
{
    bool has_base = g->src->base[0] != '\0';
    struct fetch_params f = {.ticket = g->src->ticket,
                             .hash = g->src->hash,
                             .is_sequence = g->src->is_collection,
                             .peers =
                                 g->src->ticket == NULL ? g->src->peers : NULL,
                             .keep = choose_keep(g),
                             .check = recheck_space,
                             .arg = g,
                             .label = label};
    size_t missing = 0;
    json_t *of_file = NULL;
    enum err e = ERR_OK;

    for (size_t i = 0; i < g->wanted_len; i++)
        missing += !g->list.is_held[g->wanted[i]];
    if (!opts_has(g->o, "tag") &&
        (missing == 0 || g->writer.count[TREE_SAME] > 0))
        return ERR_OK;
    if (has_base && !g->src->is_collection)
        f.base = g->src->base;
    else if (has_base)
        e = fetch_by_base(g, label, &of_file, em);
    if (e == ERR_OK)
        e = fetch_run(g->c, g->o, &f, &g->transfer, em);
    if (e == ERR_OK)
        e = recheck_space(g, g->transfer, em);
    if (e == ERR_OK && of_file != NULL) {
        json_decref(g->transfer);
        g->transfer = json_incref(of_file);
    }
    json_decref(of_file);
    return e;
}

static enum err find_wanted(struct get_job *g)
{
    g->wanted = calloc(g->list.len + 1, sizeof *g->wanted);
    g->sizes = calloc(g->list.len + 1, sizeof *g->sizes);
    if (g->wanted == NULL || g->sizes == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < g->list.len; i++)
        if (tree_writer_wants(&g->writer, i))
            g->wanted[g->wanted_len++] = i;
    return ERR_OK;
}

/* A progress bar shows only the part of its label after the last slash. */
static void drop_slashes(const char *what, char *out)
{
    for (; *what != '\0'; what++)
        if (*what != '/')
            *out++ = *what;
    *out = '\0';
}

static enum err write_files(struct get_job *g, const char *label,
                            struct errmsg *em)
{
    struct pool_config pool = {
        .fn = write_file, .arg = g, .label = label, .total = g->writer.wanted};
    struct transfer_view t;
    enum err e = fetch_files(g, label, em);

    if (e != ERR_OK)
        return e;
    transfer_read(g->transfer, &t);
    if (pool.total == 0)
        pool.total = t.size;
    pool.len = g->wanted_len;
    return pool_run(g->c, &pool, em);
}

/* ---- the result ---- */

static int first_part(const struct slice *path)
{
    const uint8_t *slash = memchr(path->ptr, '/', path->len);

    return (int)(slash != NULL ? (size_t)(slash - path->ptr) : path->len);
}

#define TOPS 3

/* A top-level file or folder. */
struct top_entry {
    struct slice name;
    bool is_folder;
    size_t files;
};

/* Find the first `cap` top-level entries and count the files in each. Returns
 * the number found. */
static size_t find_tops(const struct file_list *l, struct top_entry *tops,
                        size_t cap, bool *has_more)
{
    size_t len = 0, at;

    *has_more = false;
    for (size_t i = 0; i < l->len; i++) {
        const struct manifest_entry *entry = &l->entries[i];
        struct slice name = {entry->path.ptr, (size_t)first_part(&entry->path)};

        if (entry->fault != NULL)
            continue;
        for (at = 0; at < len; at++)
            if (tops[at].name.len == name.len &&
                memcmp(tops[at].name.ptr, name.ptr, name.len) == 0)
                break;
        if (at == cap) {
            *has_more = true;
            continue;
        }
        if (at == len)
            tops[len++] = (struct top_entry){.name = name};
        tops[at].is_folder |=
            entry->kind == MANIFEST_FOLDER || name.len < entry->path.len;
        tops[at].files += entry->kind == MANIFEST_FILE;
    }
    return len;
}

/* "disk.qcow2, photos/ (500 files)" */
static void describe(const struct file_list *l, char *out, size_t cap)
{
    struct top_entry tops[TOPS];
    bool has_more;
    size_t len = 0, n = find_tops(l, tops, TOPS, &has_more);

    out[0] = '\0';
    for (size_t i = 0; i < n && len < cap; i++) {
        const struct top_entry *t = &tops[i];

        len +=
            (size_t)snprintf(out + len, cap - len, "%s%.*s", i > 0 ? ", " : "",
                             (int)t->name.len, (const char *)t->name.ptr);
        if (t->is_folder && len < cap)
            len += (size_t)snprintf(out + len, cap - len, "/ (%zu file%s)",
                                    t->files, t->files == 1 ? "" : "s");
    }
    if (has_more && len < cap)
        snprintf(out + len, cap - len, " and more");
}

static enum err print_written(const struct get_job *g, const char *what)
{
    const size_t *count = g->writer.count;
    uint64_t fetched = api_u64(g->transfer, "bytes_fetched", 0);
    struct transfer_view t;
    char from[HUMAN_SIZE + 40] = "", size[HUMAN_SIZE];

    transfer_read(g->transfer, &t);
    if (g->c->json) {
        json_t *v = json_pack(
            "{s:s, s:s, s:I, s:I, s:I, s:I, s:I}", "hash", g->src->hash,
            "state", "completed", "written", (json_int_t)count[TREE_WRITTEN],
            "same", (json_int_t)count[TREE_SAME], "left_out",
            (json_int_t)count[TREE_LEFT_OUT], "bytes_fetched",
            (json_int_t)fetched, "bytes_copied", (json_int_t)t.copied);
        enum err e = v != NULL ? cli_print_json(v) : ERR_NOMEM;

        json_decref(v);
        return e;
    }
    if (t.sources > 0) {
        human_size(fetched, size);
        snprintf(from, sizeof from, ", %s from %zu peer%s", size, t.sources,
                 t.sources == 1 ? "" : "s");
    }
    if (count[TREE_WRITTEN] == 0 && count[TREE_LEFT_OUT] == 0)
        cli_note(g->c, "%s: already up to date", what);
    else if (count[TREE_SAME] > 0)
        cli_note(g->c, "%s: %zu written, %zu already up to date%s", what,
                 count[TREE_WRITTEN], count[TREE_SAME], from);
    else if (count[TREE_LEFT_OUT] > 0)
        cli_note(g->c, "%s: %zu written%s", what, count[TREE_WRITTEN], from);
    else
        cli_note(g->c, "%s written%s", what, from);
    /* Existing scripts read this line. */
    if (g->c->quiet || !term_is_tty(stdout))
        term_line(stdout, g->src->hash);
    return ERR_OK;
}

static enum err check_left_out(const struct get_job *g, struct errmsg *em)
{
    if (g->notes_len == 0)
        return ERR_OK;
    err_set(em, "%zu of %zu were not written%s", g->notes_len, g->list.len,
            g->writer.different > 0 ? "; --force replaces files that differ"
                                    : "");
    return ERR_CONFLICT;
}

/* ---- writing a collection ---- */

/* Returns whether every entry is `name` or lies inside the folder `name`. A
 * symbolic link with that name does not count, because it could point to any
 * file beside it. */
static bool is_only_top(const struct file_list *l, const char *name)
{
    size_t len = strlen(name);

    for (size_t i = 0; i < l->len; i++) {
        const struct manifest_entry *entry = &l->entries[i];

        if ((size_t)first_part(&entry->path) != len ||
            memcmp(entry->path.ptr, name, len) != 0 ||
            (entry->kind == MANIFEST_LINK && entry->path.len == len))
            return false;
    }
    return true;
}

/* A non-member must not choose names in the current directory or make files
 * writable for others. If the files need a folder of their own, its name is
 * stored in `name`. */
static void confine_foreign(const struct get_job *g, const char *to,
                            char name[static MANIFEST_PART_MAX + 1],
                            struct tree_config *config)
{
    config->mode_mask = umask(0);
    umask(config->mode_mask);
    config->keeps_times = true;
    if (to != NULL)
        return;
    choose_name(g->src, name);
    config->confines_links = is_only_top(&g->list, name);
    if (config->confines_links)
        return;
    config->target = name;
    cli_note(g->c, "%s is a folder; its files go into ./%s/.", g->src->name,
             name);
}

/* If `to` is NULL, the target is the current directory. */
static enum err write_list(struct get_job *g, const char *to, struct errmsg *em)
{
    struct tree_config config = {.target = to != NULL ? to : ".",
                                 .entries = g->list.entries,
                                 .len = g->list.len,
                                 .force = opts_has(g->o, "force"),
                                 .fetch = receive_file,
                                 .compare = compare_file,
                                 .note = note_path,
                                 .arg = g};
    char what[TOPS * (MANIFEST_PART_MAX + 40)], label[sizeof what];
    char name[MANIFEST_PART_MAX + 1];
    enum err e;

    if (g->src->is_foreign)
        confine_foreign(g, to, name, &config);
    e = tree_writer_open(&g->writer, &config, em);
    if (e != ERR_OK)
        return e;
    describe(&g->list, what, sizeof what);
    drop_slashes(what, label);
    e = find_wanted(g);
    if (e == ERR_OK)
        e = check_space(g, em);
    if (e == ERR_OK)
        e = write_files(g, label, em);
    if (e == ERR_OK)
        e = tree_writer_finish(&g->writer, em);
    tree_writer_close(&g->writer);
    print_notes(g);
    if (e == ERR_OK)
        e = print_written(g, what);
    return e == ERR_OK ? check_left_out(g, em) : e;
}

/* Returns whether `path` is a folder or a link to one. */
static bool get_is_folder(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Write the only file of a collection under the name `to`. */
static enum err write_single(struct get_job *g, const char *to,
                             struct errmsg *em)
{
    struct fetch_params f = {.hash = g->list.hashes[0],
                             .check = space_check_transfer,
                             .arg = &g->space,
                             .peers = g->src->peers,
                             .keep = "cache",
                             .base =
                                 g->src->base[0] != '\0' ? g->src->base : NULL,
                             .label = strcmp(to, "-") != 0 ? to : NULL};
    struct space_need need = space_of_blob(g->src->bytes, 0);
    json_t *transfer = NULL;
    enum err e = ERR_OK;

    space_open(&g->space, g->c, to);
    need.unstarted = need.missing;
    if (g->list.entries[0].size == TREE_SIZE_UNKNOWN && f.base == NULL)
        e = space_check(&g->space, &need, em);
    if (e == ERR_OK && !g->list.is_held[0])
        e = fetch_run(g->c, g->o, &f, &transfer, em);
    json_decref(transfer);
    if (e == ERR_OK)
        e = get_write(g->c, g->list.hashes[0], true, to, em);
    if (e != ERR_OK || strcmp(to, "-") == 0)
        return e;
    tree_set_time(to, &g->list.entries[0].mtime);
    if (g->c->json)
        return get_print_held(g->c, g->src->hash);
    term_line(stdout, g->src->hash);
    return ERR_OK;
}

/* Write files and folders into the current directory. With `to`, a single file
 * gets that name ("-" is standard output) and several files go into that
 * folder. Identical local files are neither fetched nor written, and different
 * ones are replaced only with --force. Without `to`, a foreign source writes
 * nothing but ./NAME.
 *
 * Errors are those of fetch_run(), tree_writer_fetch() and space_check(), and
 * ERR_CONFLICT if a file was left out; a note names each such file. */
static enum err get_files(struct cli *c, const struct opts *o,
                          const struct get_source *src, const char *to,
                          struct errmsg *em)
{
    struct get_job g = {
        .c = c, .o = o, .src = src, .lock = PTHREAD_MUTEX_INITIALIZER};
    enum err e;

    buf_init(&g.notes, SIZE_MAX / 2);
    e = src->is_collection ? load_list(&g, em) : make_list(&g, em);
    if (e == ERR_OK && to != NULL && g.list.len == 1 && g.list.files == 1 &&
        !get_is_folder(to)) {
        e = write_single(&g, to, em);
    } else if (e == ERR_OK && to != NULL && strcmp(to, "-") == 0) {
        err_set(em, "the source has %zu files; write them with -o FOLDER",
                g.list.files);
        e = ERR_INVALID;
    } else if (e == ERR_OK) {
        e = write_list(&g, to, em);
    }
    json_decref(g.transfer);
    clear_list(&g.list);
    buf_clear(&g.notes);
    free(g.wanted);
    free(g.sizes);
    return e;
}

/* ---- a blob without a name ---- */

static void report_fetched(const struct cli *c, const json_t *transfer,
                           uint64_t ms)
{
    char size[HUMAN_SIZE], rate[HUMAN_SIZE], copied[HUMAN_SIZE];
    struct transfer_view t;
    uint64_t fetched;

    transfer_read(transfer, &t);
    fetched = t.done > t.copied ? t.done - t.copied : 0;
    human_size(fetched, size);
    human_size(t.copied, copied);
    human_rate(fetched * 1000 / (ms > 0 ? ms : 1), rate);
    if (t.copied > 0)
        cli_note(c,
                 "%s from %zu peer%s in %.1f s, and %s copied from the older "
                 "version",
                 size, t.sources, t.sources == 1 ? "" : "s", (double)ms / 1000,
                 copied);
    else if (t.sources == 0)
        cli_note(c, "%s already on the node", size);
    else
        cli_note(c, "%s from %zu peer%s in %.1f s (%s)", size, t.sources,
                 t.sources == 1 ? "" : "s", (double)ms / 1000, rate);
}

static enum err fetch(struct cli *c, const struct opts *o,
                      const struct get_source *src, const char *to,
                      json_t **transfer, struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    bool is_folder = src->is_collection && !opts_has(o, "sequence");
    struct fetch_params f = {
        .ticket = src->ticket,
        .keep = is_folder ? "collection" : NULL,
        .hash = src->hash,
        .is_sequence = src->is_collection,
        .peers = src->ticket == NULL ? src->peers : NULL,
        .base = src->base[0] != '\0' ? src->base : NULL,
        .label = to != NULL && strcmp(to, "-") != 0 ? to : NULL};
    struct space space;
    enum err e;

    if (to != NULL && !src->is_collection) {
        space_open(&space, c, to);
        f.check = space_check_transfer;
        f.arg = &space;
    }
    e = fetch_start(c, o, &f, transfer, em);
    if (e != ERR_OK || opts_has(o, "detach"))
        return e;
    e = fetch_wait(c, o, &f, transfer, em);
    if (e == ERR_OK)
        report_fetched(c, *transfer, clock_mono_ms() - began_ms);
    return e;
}

/* Print the hash or, with --detach, the id of the transfer. */
static enum err print_result(const struct cli *c, const struct opts *o,
                             const json_t *transfer)
{
    struct transfer_view t;

    if (c->json)
        return cli_print_json(transfer);
    transfer_read(transfer, &t);
    term_line(stdout, opts_has(o, "detach") ? t.id : t.hash);
    return ERR_OK;
}

/* The output file is opened first, so that an unwritable file is reported
 * before the download. */
static enum err get_by_transfer(struct cli *c, const struct opts *o,
                                const struct get_source *src, const char *to,
                                struct errmsg *em)
{
    json_t *transfer = NULL;
    struct sink s;
    bool is_written = to != NULL && !opts_has(o, "detach");
    enum err e = is_written ? sink_open(&s, c, to, em) : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = fetch(c, o, src, to, &transfer, em);
    if (e == ERR_OK && is_written)
        e = write_into(c, api_str(transfer, "hash"), true, to, &s, em);
    else if (is_written)
        outfile_abort(&s.out);
    /* If the blob goes to standard output, nothing else may be printed
     * there. */
    if (e == ERR_OK && (to == NULL || strcmp(to, "-") != 0))
        e = print_result(c, o, transfer);
    json_decref(transfer);
    return e;
}

/* Handle a blob that is already complete on the node. */
static enum err get_held(struct cli *c, const char *hash, const char *to,
                         struct errmsg *em)
{
    enum err e = to != NULL ? get_write(c, hash, true, to, em) : ERR_OK;

    if (e == ERR_OK && c->json && (to == NULL || strcmp(to, "-") != 0))
        e = get_print_held(c, hash);
    return e;
}

/* Returns whether the blob can be streamed without an explicit transfer. */
static bool can_stream(const struct cli *c, const struct opts *o,
                       const char *to)
{
    static const char *const transfers[] = {"peer",     "tag",      "sequence",
                                            "detach",   "priority", "max-rate",
                                            "deadline", "timeout",  "base"};

    for (size_t i = 0; i < sizeof transfers / sizeof *transfers; i++)
        if (opts_has(o, transfers[i]))
            return false;
    return to != NULL && !c->json;
}

/* Get one blob into a file, to standard output, or only to the node. */
static enum err get_blob(struct cli *c, const struct opts *o,
                         const struct get_source *src, const char *to,
                         struct errmsg *em)
{
    bool held = false;
    enum err e = ERR_OK;

    if (src->ticket != NULL)
        return get_by_transfer(c, o, src, to, em);
    e = fetch_is_held(c, src->hash, &held, em);
    if (e != ERR_OK)
        return e;
    if (!held && src->peers == NULL && can_stream(c, o, to))
        return get_write(c, src->hash, false, to, em);
    /* Setting a tag and fetching the children of a sequence need a transfer,
     * even if the node has the blob. */
    if (held && !opts_has(o, "detach") && !opts_has(o, "tag") &&
        !opts_has(o, "keep") && !src->is_collection)
        return get_held(c, src->hash, to, em);
    return get_by_transfer(c, o, src, to, em);
}

/* ---- resolving the source ---- */

/* Explain why `word` is not a source, and recognise common mix-ups. */
static void explain_word(const char *word, struct errmsg *em)
{
    size_t len = strlen(word);

    if (strncasecmp(word, "doc", 3) == 0 && len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a document; use `firn docs join`");
    else if ((strncasecmp(word, "node", 4) == 0 ||
              strncasecmp(word, "endpoint", 8) == 0) &&
             len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a node; use `firn connect`");
    else if (len >= 40 && strspn(word, "0123456789abcdefABCDEF") == len)
        err_set(em, "a hash has %d digits, but this one has %zu",
                HASH_TEXT_SIZE - 1, len);
    else
        err_set(
            em,
            "neither this node nor a connected node has a file with this name\n"
            "To get it from another node, run `firn send` on that node.");
}

static json_t *ticket_peers(const struct ticket *t)
{
    char text[NODE_ADDR_TEXT_SIZE];
    json_t *list = json_array();
    size_t i = 0;

    do {
        node_addr_format(&t->node, i, text);
        json_array_append_new(list, json_string(text));
    } while (++i < t->node.len);
    return list;
}

/* A damaged ticket is passed on to the node, which explains the error. */
static void read_ticket(const char *word, struct get_source *out)
{
    struct ticket t;

    out->ticket = word;
    if (ticket_parse(word, TICKET_BLOB, &t, NULL) != ERR_OK)
        return;
    hash_format(&t.hash, out->hash);
    out->is_collection = t.is_hashseq;
    out->peers = ticket_peers(&t);
    out->has_label = t.name[0] != '\0';
    out->bytes = t.bytes;
    memcpy(out->name, t.name, sizeof out->name);
}

/* Resolve an image such as "debian:12.4". Tags and file names take
 * precedence. */
static enum err find_image(struct cli *c, const char *word,
                           struct get_source *out, struct errmsg *em)
{
    char nearest[IMAGE_REF_SIZE] = "";
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    if (e == ERR_OK)
        e = image_source(c, &ref, out, em);
    if (e == ERR_NOT_FOUND)
        image_nearest(c, ref.name, nearest);
    /* If no image has a similar name, the user probably did not mean an
     * image. */
    if ((e == ERR_NOT_FOUND && *nearest == '\0') || e == ERR_INVALID) {
        explain_word(word, em);
        e = ERR_NOT_FOUND;
    }
    return e;
}

static enum err find_named(struct cli *c, const char *word,
                           struct get_source *out, struct errmsg *em)
{
    struct resolved resolved;
    enum err e = resolve_source(c, word, true, &resolved, em);

    if (e == ERR_NOT_FOUND && strchr(word, ':') != NULL)
        return find_image(c, word, out, em);
    if (e == ERR_NOT_FOUND)
        explain_word(word, em);
    if (e != ERR_OK)
        return e;
    memcpy(out->hash, resolved.hash, sizeof out->hash);
    /* Another node must not choose the name of the local file. */
    snprintf(out->name, sizeof out->name, "%s",
             resolved.peers != NULL ? word : resolved.name);
    out->is_collection = resolved.is_collection;
    out->is_named = true;
    out->is_foreign = resolved.is_foreign;
    out->peers = resolved.peers;
    resolve_note_senders(c, word, &resolved);
    return ERR_OK;
}

enum err get_resolve(struct cli *c, const char *word,
                     char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    struct get_source src = {0};
    bool is_hash = text_is_hash(word);
    enum err e = is_hash ? ERR_OK : find_named(c, word, &src, em);

    snprintf(out, HASH_TEXT_SIZE, "%s", is_hash ? word : src.hash);
    json_decref(src.peers);
    return e;
}

/* Users may paste the entire output line of `firn send` as one argument. Its
 * spaces have already been removed. */
static const char *skip_command(const char *pasted)
{
    static const char command[] = "firnget";

    return strncmp(pasted, command, sizeof command - 1) == 0
               ? pasted + sizeof command - 1
               : pasted;
}

/* `pasted` is `word` after pasted_clean(). A name is looked up by `word`,
 * because it may contain spaces. */
static enum err find_source(struct cli *c, const struct opts *o,
                            const char *word, const char *pasted,
                            struct get_source *out, struct errmsg *em)
{
    struct hash h;

    if (strncasecmp(pasted, "blob", 4) == 0 && strlen(pasted) > HASH_TEXT_SIZE)
        read_ticket(pasted, out);
    else if (text_is_hash(pasted) && hash_parse(pasted, &h) == ERR_OK)
        hash_format(&h, out->hash);
    else
        return find_named(c, word, out, em);
    if (!opts_has(o, "sequence"))
        return ERR_OK;
    if (out->ticket != NULL) {
        err_set(em, "--sequence applies only to a hash; a ticket already "
                    "contains that information");
        return ERR_INVALID;
    }
    out->is_collection = true;
    return ERR_OK;
}

/* Look up the file name and type of a source that was given only by hash or
 * ticket. */
static enum err find_details(struct cli *c, struct get_source *src,
                             struct errmsg *em)
{
    struct resolved resolved;
    enum err e = resolve_source(c, src->hash, true, &resolved, em);

    if (e == ERR_OK) {
        json_decref(resolved.peers);
        /* The hash fixes the content, but a non-member could choose any name. */
        if (!resolved.is_foreign)
            memcpy(src->name, resolved.name, sizeof src->name);
        /* A ticket for the list alone would not fetch the files. */
        if (resolved.is_collection)
            src->ticket = NULL;
        src->is_collection |= resolved.is_collection;
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- the older version ---- */

struct only_file {
    char *hash;
    size_t files;
};

static enum err note_file(const json_t *item, void *arg)
{
    struct only_file *only = arg;
    const char *hash = api_str(item, "hash");

    if (strlen(hash) == HASH_TEXT_SIZE - 1 && only->files++ == 0)
        memcpy(only->hash, hash, HASH_TEXT_SIZE);
    return ERR_OK;
}

/* Resolve --base to a blob. A collection with one file, as `firn send` creates
 * it, stands for that file. */
static enum err find_base(struct cli *c, const char *word,
                          char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    struct only_file only = {.hash = out};
    struct resolved resolved;
    struct path p;
    struct get_source image = {0};
    enum err e = resolve_local(c, word, &resolved, em);

    if (e == ERR_NOT_FOUND && strchr(word, ':') != NULL &&
        find_image(c, word, &image, em) == ERR_OK) {
        memcpy(out, image.hash, HASH_TEXT_SIZE);
        return ERR_OK;
    }
    if (e == ERR_NOT_FOUND)
        err_set(em, "--base: nothing on the node has this name");
    if (e != ERR_OK)
        return e;
    memcpy(out, resolved.hash, HASH_TEXT_SIZE);
    if (!resolved.is_collection)
        return ERR_OK;
    path_start(&p, "/api/v1/collections/");
    path_segment(&p, resolved.hash);
    e = pages_walk(c, &p, note_file, &only, em);
    path_clear(&p);
    if (e == ERR_OK && only.files != 1) {
        err_set(em, "--base works with a single file, but %s has %zu files",
                word, only.files);
        e = ERR_INVALID;
    }
    return e;
}

/* ---- the command ---- */

/* Returns whether files are written under their own names. For compatibility, a
 * script that names one blob by hash or ticket gets its bytes or only a
 * transfer. */
static bool wants_files(const struct cli *c, const struct opts *o,
                        const struct get_source *src)
{
    if (opts_has(o, "keep") || opts_has(o, "detach"))
        return false;
    if (opts_has(o, "output"))
        return src->is_image ||
               (src->has_label && get_is_folder(opts_value(o, "output"))) ||
               (src->is_collection && !opts_has(o, "sequence"));
    if (src->is_named || src->has_label ||
        (src->is_collection && src->ticket != NULL))
        return true;
    return src->hash[0] != '\0' && term_is_tty(stdout) && !c->json;
}

/* Fetch the file with --base first, so that the transfer of the collection
 * finds it on the node. */
static enum err keep_only_file(struct cli *c, const struct opts *o,
                               struct get_source *src, struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    json_t *transfer = NULL;
    enum err e;

    if (opts_has(o, "detach")) {
        err_set(em, "--base and --detach can be combined only for a single "
                    "file, but this source is a folder");
        return ERR_INVALID;
    }
    e = get_only_file(c, o, src, &transfer, em);
    if (e == ERR_OK)
        report_fetched(c, transfer, clock_mono_ms() - began_ms);
    json_decref(transfer);
    src->base[0] = '\0';
    return e;
}

enum err get_run(struct cli *c, const struct opts *o, struct get_source *src,
                 struct errmsg *em)
{
    const char *to = opts_value(o, "output");
    unsigned timeout_s = 0;
    enum err e = opts_number(o, "timeout", &timeout_s, em);

    if (e == ERR_OK && opts_has(o, "base"))
        e = find_base(c, opts_value(o, "base"), src->base, em);
    if (e != ERR_OK)
        return e;
    if (wants_files(c, o, src)) {
        if (!src->is_named && !src->has_label && !src->is_collection)
            e = find_details(c, src, em);
        return e == ERR_OK ? get_files(c, o, src, to, em) : e;
    }
    if (src->base[0] != '\0' && src->is_collection) {
        e = keep_only_file(c, o, src, em);
        if (e != ERR_OK)
            return e;
    }
    if (to == NULL && src->ticket == NULL && !c->json &&
        !opts_has(o, "detach") && !opts_has(o, "keep"))
        to = "-";
    return get_blob(c, o, src, to, em);
}

static enum err cmd_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *word = opts_arg(o, 0);
    char *pasted = strdup(word);
    struct get_source src = {0};
    enum err e = pasted == NULL
                     ? ERR_NOMEM
                     : pasted_clean(pasted, pasted, strlen(pasted) + 1);

    if (e == ERR_OK)
        e = find_source(c, o, word, skip_command(pasted), &src, em);
    if (e == ERR_OK)
        e = get_run(c, o, &src, em);
    json_decref(src.peers);
    free(pasted);
    if (e == ERR_CANCELLED && interrupt_seen())
        err_set(em, "Stopped. Run the command again to resume.");
    /* A ticket or a hash would only push the message off the screen. */
    if (strlen(word) >= HASH_TEXT_SIZE - 1 && em->text[0] != '\0')
        return e;
    return cli_result(e, em, "get %.64s", word);
}

/* ---- options and help ---- */

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write to FILE; \"-\" is standard output"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "also try this node; can be repeated"},
    {"base", 'b', "WHAT", OPT_THINGS,
     "fetch only what differs from this older version"},
    {"tag", 't', "NAME", OPT_TAGS, "tag the download on the node"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "treat HASH as a hash list; fetch its entries too"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, such as 10MB/s or 500KiB/s"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "make the node stop the transfer after this time"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and exit"},
    {"force", 'f', NULL, OPT_NOTHING, "replace files that differ"},
    {"keep", 'k', NULL, OPT_NOTHING,
     "download to the node without writing a file"},
    {0},
};

const struct cmd get_commands[] = {
    {.name = "get",
     .synopsis = "WHAT",
     .summary = "download a file, a folder or an image",
     .help =
         "Write a file or folder into the current directory. WHAT is a ticket\n"
         "(printed by `firn send`), a tag, a file name, a hash, or an image\n"
         "such as debian:12.4.\n"
         "\n"
         "Local files that are already identical are skipped. Without\n"
         "--force, a file that differs is not replaced, and existing files\n"
         "and folders keep their permissions. A file appears under its name\n"
         "only when it is complete. Ctrl-C cancels the transfer; run the\n"
         "command again to resume it.\n"
         "\n"
         "If this node is not in a cluster, any node on the local network can\n"
         "offer a file under the requested name. The command then reports\n"
         "which node offered the file, and writes only to ./NAME.\n"
         "\n"
         "With --base, only the changed parts of a disk image are downloaded,\n"
         "provided that the image is raw and was modified in place.\n"
         "\n"
         "When standard output is not a terminal and -o is not given, the\n"
         "content of a HASH goes to standard output. In the same situation, a\n"
         "TICKET that contains no file name is only downloaded to the node,\n"
         "and the hash is printed. The node fetches missing parts of a HASH\n"
         "from the nodes given with --peer, or from connected nodes.\n"
         "\n"
         "See also docs/files.md.",
     .options = get_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_SOURCES,
     .exec = cmd_get},
    {0},
};
