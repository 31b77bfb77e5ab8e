/* PUT /collections: a folder as a tar stream.
 *
 * libarchive pulls its input, whereas libmicrohttpd pushes the body. Each upload therefore has a
 * thread, which takes turns with the HTTP thread:
 *
 *     http    take: fills `input` -> suspends the connection -> passes the turn
 *     reader  parses `input` and stores the files -> resumes the connection, and waits
 *     http    end: passes the turn for the last time -> creates the collection
 *
 * The reader works only while the connection is suspended. The two threads thus share their state
 * without a lock, and a call that ends finds its reader waiting. */
#include "server/api/folders/tar_upload.h"

#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "delta/decoder.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_add.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/folders/tar_files.h"
#include "server/api/folders/tar_reader.h"
#include "server/api/routes.h"
#include "server/api/uploads/bases.h"
#include "server/daemon.h"
#include "server/http/body.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

/* Each has a thread and a decoder. */
#define UPLOADS_MAX 16
#define INPUT_BYTES ((size_t)512 << 10)
#define CLIENT_CHECK_MS 1000

struct tar_upload {
    struct call *call;
    const struct tar_consumer *consumer; /* NULL: PUT /collections */
    const char *plain_name;              /* see tar_upload_begin() */
    struct upload_target target;
    struct tar_config config;
    struct hash *reusable; /* of `config` */
    struct tar_files *files;
    int client_fd;
    uint64_t client_check_ms; /* when the next check is due */

    pthread_t reader;
    bool has_reader;
    sem_t turn; /* of the reader */

    struct buf input;
    size_t input_at;   /* the reader has taken so many bytes */
    bool is_last;      /* no input follows */
    bool is_cancelled; /* the call has ended */

    struct delta_decoder *delta; /* of `input`, or NULL */
    struct delta_piece decoded;  /* the reader has not taken it yet */

    bool has_ended; /* the reader has left these results: */
    enum err err;
    struct errmsg em;
    bool is_store_error, is_delta_error;
    uint64_t file_size; /* of the latest file */
    struct tar_list list;
    struct collection_body body;
};

/* ---- the reader -------------------------------------------------------------*/

static void resume_call(struct tar_upload *u)
{
    api_resume(u->call->api, u->call->conn);
}

static void wait_on(sem_t *s)
{
    while (sem_wait(s) != 0)
        continue;
}

/* Returns false if the call has ended. */
static bool await_input(struct tar_upload *u)
{
    if (u->input_at == u->input.len && !u->is_last) {
        u->input_at = u->input.len = 0;
        resume_call(u);
        wait_on(&u->turn);
    }
    return !u->is_cancelled;
}

static enum err read_input(void *arg, void *out, size_t max, size_t *got)
{
    struct tar_upload *u = arg;

    if (!await_input(u))
        return ERR_CANCELLED;
    *got = u->input.len - u->input_at < max ? u->input.len - u->input_at : max;
    memcpy(out, u->input.ptr + u->input_at, *got);
    u->input_at += *got;
    return ERR_OK;
}

static bool has_lost_client(struct tar_upload *u)
{
    uint64_t now = clock_mono_ms();

    if (now < u->client_check_ms)
        return false;
    u->client_check_ms = now + CLIENT_CHECK_MS;
    return client_has_left(u->client_fd);
}

/* A little input may unpack to gigabytes, so the work ends when the node stops or the client
 * leaves. */
static enum err note_result(struct tar_upload *u, enum err e)
{
    if (e == ERR_OK && job_queue_is_closed(u->call->daemon->jobs))
        e = ERR_CLOSED;
    if (e == ERR_OK && has_lost_client(u))
        e = ERR_CANCELLED;
    u->is_store_error = e != ERR_OK;
    return e;
}

/* `decoded` stays empty at the end of the body. */
static enum err decode_input(struct tar_upload *u)
{
    enum err e = ERR_OK;

    while (e == ERR_OK && u->decoded.len == 0) {
        struct slice in;

        if (!await_input(u))
            return ERR_CANCELLED;
        in = (struct slice){u->input.ptr + u->input_at,
                            u->input.len - u->input_at};
        if (in.len == 0)
            return delta_decoder_has_ended(u->delta) ? ERR_OK : ERR_PROTO;
        e = delta_decode(u->delta, &in, &u->decoded);
        u->input_at = u->input.len - in.len;
    }
    return e;
}

/* tar_read() reads to the end of its input, so it fails unless the hash of the delta matches. */
static enum err read_delta(void *arg, void *out, size_t max, size_t *got)
{
    struct tar_upload *u = arg;
    enum err e = decode_input(u);

    u->is_delta_error = e != ERR_OK;
    if (e != ERR_OK)
        return e;
    *got = (size_t)min_u64(u->decoded.len, max);
    memcpy(out, u->decoded.bytes, *got);
    u->decoded.bytes += *got;
    u->decoded.len -= *got;
    return note_result(u, ERR_OK);
}

static bool is_too_large(const struct tar_upload *u)
{
    uint64_t max = u->call->config->blobs_max_size;

    return u->file_size > u->config.max_bytes ||
           (max != 0 && u->file_size > max);
}

static enum err begin_file(void *arg, uint64_t size)
{
    struct tar_upload *u = arg;

    u->file_size = size;
    return note_result(u, is_too_large(u) ? ERR_TOO_LARGE
                                          : tar_files_begin(u->files, size));
}

static enum err write_file(void *arg, const void *bytes, uint64_t len)
{
    struct tar_upload *u = arg;

    return note_result(u, tar_files_write(u->files, bytes, len));
}

static enum err end_file(void *arg, struct hash *out)
{
    struct tar_upload *u = arg;

    return note_result(u, tar_files_end(u->files, out));
}

/* An empty stream is more often a failed command in a pipe than an empty file. */
static bool is_plain_file(const struct tar_upload *u)
{
    return u->plain_name != NULL && u->delta == NULL &&
           (u->input.len > 0 || !u->call->is_chunked) &&
           tar_is_other_content((struct slice){u->input.ptr, u->input.len});
}

static enum err read_plain_file(struct tar_upload *u)
{
    struct tar_member m = {.entry = {.kind = MANIFEST_FILE,
                                     .path = slice_of_string(u->plain_name),
                                     .mode = MANIFEST_FILE_MODE}};
    enum err e = note_result(u, tar_files_begin(u->files, UINT64_MAX));
    uint8_t piece[16384];
    size_t len;

    while (e == ERR_OK &&
           (e = read_input(u, piece, sizeof piece, &len)) == ERR_OK &&
           len > 0) {
        u->file_size += len;
        e = is_too_large(u) ? note_result(u, ERR_TOO_LARGE)
                            : write_file(u, piece, len);
    }
    if (e == ERR_OK)
        e = end_file(u, &m.hash);
    if (e == ERR_OK)
        e = tar_list_add(&u->list, &m, &u->em);
    return e == ERR_OK ? tar_list_finish(&u->list, u->config.name, &u->em) : e;
}

static void *run_reader(void *arg)
{
    struct tar_upload *u = arg;

    wait_on(&u->turn);
    if (!u->is_cancelled)
        u->err = is_plain_file(u) ? read_plain_file(u)
                                  : tar_read(&u->config, &u->list, &u->em);
    if (u->is_cancelled)
        return NULL;
    if (u->err == ERR_OK)
        u->err = note_result(u, tar_files_flush(u->files));
    /* The space is free again when the client learns of the error. */
    if (u->err != ERR_OK)
        (void)!tar_files_discard(u->files);
    u->has_ended = true;
    resume_call(u);
    return NULL;
}

/* ---- http -------------------------------------------------------------------*/

static void pass_turn(struct call *c, struct tar_upload *u)
{
    if (call_wait(c))
        sem_post(&u->turn);
}

static void reply_failure(struct call *c, const struct tar_upload *u)
{
    if (u->is_delta_error) {
        upload_reply_bad_delta(c, u->err);
    } else if (u->is_store_error || u->err == ERR_NOMEM) {
        if (upload_fits(c, u->file_size) && upload_fits_sparse(c, u->file_size))
            upload_reply_failed(c, u->err);
    } else if (u->err == ERR_TOO_LARGE) {
        reply_problem(c, PROBLEM_TOO_LARGE, "%s", u->em.text);
    } else {
        reply_problem(c, PROBLEM_INVALID_REQUEST, "%s", u->em.text);
    }
}

static size_t take(struct call *c, const char *bytes, size_t len)
{
    struct tar_upload *u = c->state;
    size_t space = u->input.max - u->input.len;

    if (u->has_ended) {
        reply_failure(c, u);
        return len;
    }
    space = len < space ? len : space;
    memcpy(u->input.ptr + u->input.len, bytes, space);
    u->input.len += space;
    if (space < len)
        pass_turn(c, u);
    return space;
}

static json_t *json_skipped(const struct manifest_entry *e)
{
    return json_pack("{s:o, s:s}", "path", json_file_name(&e->path), "reason",
                     e->fault);
}

json_t *tar_put_skipped(json_t *object, const struct tar_list *list)
{
    object = json_put(object, "skipped_count", json_u64(list->skipped_count));
    return json_put(object, "skipped",
                    json_list(list->skipped,
                              min_u64(list->skipped_count, TAR_SKIPPED_MAX),
                              json_skipped));
}

static void collection_created(struct call *c, json_t *result)
{
    struct tar_upload *u = c->state;

    /* Otherwise the content of the skipped files is discarded. */
    if (u->list.skipped_count == 0)
        tar_files_keep(u->files);
    if (u->consumer != NULL)
        u->consumer->take(c, &u->list, result);
    else
        reply_json(c, 201, tar_put_skipped(result, &u->list));
}

static void create_collection(struct call *c, struct tar_upload *u)
{
    struct tar_list *l = &u->list;
    struct slice first = manifest_top(&l->entries[0].path);
    struct slice last = manifest_top(&l->entries[l->len - 1].path);

    if (u->consumer != NULL && u->consumer->accepts != NULL &&
        !u->consumer->accepts(c, l))
        return;
    u->body = (struct collection_body){.entries = l->entries,
                                       .len = l->len,
                                       .children = l->children,
                                       .children_len = l->children_len,
                                       .is_anonymous = u->consumer != NULL,
                                       .created = collection_created};
    l->children = NULL;
    if (u->consumer == NULL && u->target.name_len == 0 &&
        manifest_compare(&first, &last) == 0)
        u->body.default_name = first;
    collection_add(c, &u->body);
}

/* Runs again after the reader's last turn. */
static void end(struct call *c)
{
    struct tar_upload *u = c->state;

    u->is_last = true;
    if (!u->has_ended)
        pass_turn(c, u);
    else if (u->err != ERR_OK)
        reply_failure(c, u);
    else
        create_collection(c, u);
}

static void tar_upload_free(void *state)
{
    struct tar_upload *u = state;

    if (u->has_reader) {
        u->is_cancelled = true;
        sem_post(&u->turn);
        pthread_join(u->reader, NULL);
    }
    atomic_fetch_sub(&u->call->daemon->tar_uploads, 1);
    tar_files_free(u->files);
    tar_list_clear(&u->list);
    free(u->body.children);
    free(u->reusable);
    delta_decoder_free(u->delta);
    buf_clear(&u->input);
    sem_destroy(&u->turn);
    free(u);
}

static void start_reader(struct call *c, struct tar_upload *u)
{
    uint64_t max = c->config->http_max_upload_bytes;

    u->config.read = u->delta != NULL ? read_delta : read_input;
    u->config.begin = begin_file;
    u->config.write = write_file;
    u->config.end = end_file;
    u->config.arg = u;
    u->config.umask = u->consumer != NULL ? u->consumer->umask : 0;
    u->config.max_bytes = max != 0 ? max : UINT64_MAX;
    u->config.name = (struct slice){u->target.name, u->target.name_len};
    u->client_fd = call_socket(c);
    u->client_check_ms = clock_mono_ms() + CLIENT_CHECK_MS;
    u->files = tar_files_new(c->daemon, u->client_fd);
    u->has_reader = u->files != NULL &&
                    buf_reserve(&u->input, INPUT_BYTES) == ERR_OK &&
                    pthread_create(&u->reader, NULL, run_reader, u) == 0;
    if (u->has_reader)
        pthread_setname_np(u->reader, "firn-tar");
    else
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
}

/* False: replied. */
static bool allow_reuse(struct call *c, struct tar_upload *u,
                        const struct collection_view *base)
{
    size_t len = base != NULL ? base->list.files : 0;

    if (len == 0)
        return true;
    u->reusable = calloc(len, HASH_SIZE);
    if (u->reusable == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return false;
    }
    memcpy(u->reusable, base->children, len * HASH_SIZE);
    qsort(u->reusable, len, HASH_SIZE, hash_order);
    u->config.reusable = u->reusable;
    u->config.reusable_len = len;
    return true;
}

/* False: replied. */
static bool allow_delta(struct call *c, struct tar_upload *u,
                        struct delta_base *blocks)
{
    c->decodes_sparse = u->consumer != NULL && bases_is_delta(c);
    if (c->decodes_sparse &&
        delta_decoder_new(blocks, true, &u->delta) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    return c->response == NULL;
}

void tar_upload_begin(struct call *c, const struct tar_consumer *consumer,
                      const char *plain_name,
                      const struct collection_view *base,
                      struct delta_base *blocks)
{
    struct tar_upload *u = call_state(c, sizeof *u, tar_upload_free);

    if (u == NULL)
        return;
    u->call = c;
    u->consumer = consumer;
    u->plain_name = body_has_type(c, "application/x-tar") ? NULL : plain_name;
    buf_init(&u->input, INPUT_BYTES);
    sem_init(&u->turn, 0, 0);
    c->take = take;
    c->end = end;
    if (atomic_fetch_add(&c->daemon->tar_uploads, 1) >= UPLOADS_MAX)
        reply_problem(c, PROBLEM_TOO_BUSY,
                      "the node is already receiving %d tar archives",
                      UPLOADS_MAX);
    else if (upload_is_welcome(c) && upload_read_folder_target(c, &u->target) &&
             read_flag(c, "times", &u->config.keeps_times) &&
             allow_reuse(c, u, base) && allow_delta(c, u, blocks))
        start_reader(c, u);
}

void tar_upload_name_top(struct call *c, struct slice name)
{
    struct tar_upload *u = c->state;

    assert(name.len <= sizeof u->target.name && u->input.len == 0);
    u->config.name =
        (struct slice){memcpy(u->target.name, name.ptr, name.len), name.len};
}

void handle_tar_upload(struct call *c)
{
    tar_upload_begin(c, NULL, NULL, NULL, NULL);
}
