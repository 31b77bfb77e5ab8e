#include "cli/client/upload.h"

#include <assert.h>
#include <endian.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/boot_id.h"
#include "base/fd_pass.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "cli/client/delta_body.h"
#include "cli/client/device.h"
#include "cli/client/local.h"
#include "cli/client/problems.h"
#include "cli/client/tus.h"
#include "formats/sparse_stream.h"

/* Below this size, the query for the node's methods costs more than it can save. */
#define ENCODE_MIN (UINT64_C(1) << 20)
/* Below this size, repeating an upload costs little. */
#define RESUMABLE_MIN (UINT64_C(32) << 20)
#define SAMPLED_MIN (UINT64_C(64) << 20)
#define SAMPLES 128
#define READ_MIN (8u << 10) /* bytes; a part ends if it has less space left */
#define SETTLINGS_MAX 2
#define BLOBS_PATH "/api/v1/blobs"
#define OPTIONS_PATH "/api/v1/upload-options"

struct blob_upload {
    struct infile *f;
    bool is_regular; /* seekable, of known size, and sent from its first byte */
    uint64_t allocated; /* the space that the node is to reserve */
    double
        data_share; /* of the bytes outside holes, those that are not zeros */
    uint64_t data_end; /* no hole begins before this offset */
    int channel;       /* see server/http/descriptors.h */
    char type[160];    /* Content-Type */
    uint64_t
        part_left; /* bytes that the sparse body of a part may still have */
    struct delta_body *delta; /* NULL: parts are sparse */
};

/* ---- the sparse encoding ---- */

/* Estimate the bytes that are not zeros in a regular file at position 0. A large file without
 * holes may still consist of written zeros, so some of its blocks are read. */
static uint64_t estimate_data(const struct infile *f)
{
    uint64_t bytes = holes_data_bytes(f->fd, 0, f->size);
    uint64_t stride = f->size / SAMPLES / HOLES_BLOCK * HOLES_BLOCK;
    uint8_t block[HOLES_BLOCK];

    (void)lseek(f->fd, 0, SEEK_SET);
    if (bytes < f->size || bytes < SAMPLED_MIN)
        return bytes;
    for (uint64_t i = 0; i < SAMPLES; i++)
        if (pread(f->fd, block, sizeof block, (off_t)(i * stride)) ==
                sizeof block &&
            holes_is_zero(block, sizeof block))
            bytes -= stride;
    return bytes;
}

/* Returns the length of the hole at the current position, and moves behind it. The last byte
 * is always read, so that infile_read() notices a file that has become shorter. */
static uint64_t skip_hole(void *arg)
{
    struct blob_upload *u = arg;
    struct infile *f = u->f;
    struct range data = {f->size - 1, f->size};
    uint64_t len;

    if (!u->is_regular || f->done < u->data_end || f->done == f->size)
        return 0;
    (void)holes_next_data(f->fd, f->done, f->size, &data);
    (void)lseek(f->fd, (off_t)data.begin, SEEK_SET);
    u->data_end = data.end;
    len = data.begin - f->done;
    infile_skip(f, len, true);
    return len;
}

/* Like infile_read(), but stops at the next hole. */
static enum err read_data(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct blob_upload *u = arg;

    if (u->is_regular && u->f->done < u->data_end)
        cap = (size_t)min_u64(cap, u->data_end - u->f->done);
    return infile_read(u->f, out, cap, len_out);
}

static enum err read_sparse(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct blob_upload *u = arg;
    uint64_t at = u->f->done, hole = skip_hole(u);
    size_t len = cap - SPARSE_HEADER;
    enum err e;

    if (hole > 0) {
        *len_out = sparse_put_header(out, SPARSE_ZERO, at, hole);
        return ERR_OK;
    }
    if (len >= HOLES_BLOCK)
        len -= (size_t)((at + len) % HOLES_BLOCK);
    e = read_data(u, (uint8_t *)out + SPARSE_HEADER, len, &len);
    if (e == ERR_OK)
        *len_out = sparse_encode(out, at, len);
    return e;
}

static void rewind_sparse(void *arg)
{
    struct blob_upload *u = arg;

    u->data_end = 0;
    infile_seek(u->f, 0);
}

/* `channel` is the id of a channel, or NULL. */
static struct http_request sparse_request(struct blob_upload *u,
                                          const char *path, const char *channel)
{
    uint64_t size = u->f->size;

    if (size == HTTP_SIZE_UNKNOWN)
        snprintf(u->type, sizeof u->type, SPARSE_TYPE);
    else
        snprintf(u->type, sizeof u->type,
                 SPARSE_TYPE "; size=%" PRIu64 "; allocated=%" PRIu64 "%s%.20s",
                 size, u->allocated, channel != NULL ? "; channel=" : "",
                 channel != NULL ? channel : "");
    return (struct http_request){.path = path,
                                 .read = read_sparse,
                                 .size = HTTP_SIZE_UNKNOWN,
                                 .type = u->type,
                                 .coding = SPARSE_CODING,
                                 .arg = u,
                                 .stall_s = INFILE_STALL_S};
}

/* ---- the descriptor ---- */

/* Runs once the node has accepted the id of the channel. That proves that the socket belongs
 * to the node of the URL, so no other program receives the file. */
static enum err pass_descriptor(void *arg, void *out, size_t cap,
                                size_t *len_out)
{
    const struct blob_upload *u = arg;
    /* The node notices only the changes from now on. */
    enum err e = infile_check(u->f, u->f->em);

    /* If this fails, the node refuses the upload. */
    if (e == ERR_OK)
        (void)fd_pass_send(u->channel, "", 1, u->f->fd);
    *len_out = 0;
    return e;
}

static void read_progress(void *arg)
{
    struct blob_upload *u = arg;
    uint64_t done;

    while (recv(u->channel, &done, sizeof done, MSG_DONTWAIT) == sizeof done) {
        done = le64toh(done);
        if (done > u->f->done && done <= u->f->size)
            infile_skip(u->f, done - u->f->done, false);
    }
}

/* Returns the id of a new channel in `u->channel`, which is borrowed from *grant; NULL if the
 * node cannot read the file itself. */
static const char *open_channel(struct blob_upload *u, const json_t *options,
                                json_t **grant)
{
    const char *id;
    struct stat st;

    if (!u->is_regular || fstat(u->f->fd, &st) != 0 ||
        st.st_dev != api_u64(options, "device", 0))
        return NULL;
    u->channel = local_get_descriptor(api_str(options, "socket"),
                                      OPTIONS_PATH "?channel=true", grant);
    id = api_str(*grant, "channel");
    return *id != '\0' && id[strspn(id, "0123456789")] == '\0' ? id : NULL;
}

/* Returns ERR_AGAIN, and leaves nothing in `out`, if the content must be sent instead. */
static enum err put_descriptor(struct cli *c, struct blob_upload *u,
                               const json_t *options, const char *path,
                               struct http_reply *out, struct errmsg *em)
{
    struct infile *f = u->f;
    json_auto_t *grant = NULL;
    const char *id = open_channel(u, options, &grant);
    enum err e = ERR_AGAIN;

    if (id != NULL) {
        struct http_request rq = sparse_request(u, path, id);

        rq.read = pass_descriptor;
        rq.awaits_consent = true;
        rq.on_tick = read_progress;
        rq.stall_s = 0; /* no bytes move while the node reads */
        e = infile_send(c, f, &rq, out, em);
    }
    if (u->channel >= 0)
        close(u->channel);
    if (e == ERR_OK && out->status < 300)
        infile_skip(f, f->size - f->done, false);
    if (e != ERR_OK || out->status != 415)
        return e;
    http_reply_clear(out);
    /* The node has moved the position, which both descriptors share. */
    infile_seek(f, 0);
    *out = (struct http_reply){0};
    e = infile_check(f, em);
    return e == ERR_OK ? ERR_AGAIN : e;
}

/* ---- the resumable upload ---- */

static enum err read_sparse_part(void *arg, void *out, size_t cap,
                                 size_t *len_out)
{
    struct blob_upload *u = arg;
    enum err e = ERR_OK;

    *len_out = 0;
    if (u->part_left >= READ_MIN)
        e = read_sparse(u, out, (size_t)min_u64(cap, u->part_left), len_out);
    u->part_left -= *len_out;
    return e;
}

/* The node reserves space for the rest of the file. Written zeros are assumed to be spread
 * evenly. */
static struct http_request request_rest(void *arg, uint64_t max_bytes)
{
    struct blob_upload *u = arg;
    struct infile *f = u->f;
    uint64_t rest = holes_data_bytes(f->fd, f->done, f->size);
    struct http_request rq;

    u->allocated = (uint64_t)((double)rest * u->data_share);
    u->data_end = 0;
    infile_seek(f, f->done);
    if (u->delta != NULL)
        return delta_body_request(u->delta, u->allocated, max_bytes);
    u->part_left = max_bytes;
    rq = sparse_request(u, NULL, NULL);
    rq.read = read_sparse_part;
    return rq;
}

static enum err put_resumable(struct cli *c, struct blob_upload *u,
                              const char *path, struct http_reply *out,
                              struct errmsg *em)
{
    uint64_t written = holes_data_bytes(u->f->fd, 0, u->f->size);
    const struct tus_file file = {.f = u->f,
                                  .path = path,
                                  .allocated = u->allocated,
                                  .body = request_rest,
                                  .arg = u};
    enum err e;

    infile_seek(u->f, 0);
    u->data_share = written > 0 ? (double)u->allocated / (double)written : 0;
    e = tus_upload(c, &file, out, em);
    u->allocated = file.allocated;
    return e;
}

/* `out` is a proxy's refusal of the plain upload, and remains so if the node cannot take parts. */
static enum err put_in_parts(struct cli *c, struct blob_upload *u,
                             const char *path, struct http_reply *out,
                             struct errmsg *em)
{
    struct http_reply reply;
    enum err e;

    u->allocated = estimate_data(u->f);
    e = put_resumable(c, u, path, &reply, em);
    if (e == ERR_AGAIN)
        return ERR_OK;
    http_reply_clear(out);
    *out = reply;
    return e;
}

/* ---- the delta ---- */

void upload_base_path(struct path *out, const char *name, const char *tag)
{
    path_start(out, "/api/v1/upload-base");
    path_query(out, "path", name);
    path_query(out, "tag", tag);
}

static bool has_problem(const struct http_reply *reply, const char *code)
{
    char actual[PROBLEM_CODE_SIZE];

    problem_read_code(reply, actual);
    return strcmp(actual, code) == 0;
}

/* Discard a response that another attempt will replace. */
static void start_again(struct blob_upload *u, struct http_reply *out,
                        struct errmsg *em)
{
    http_reply_clear(out);
    *out = (struct http_reply){0};
    *em = (struct errmsg){0};
    rewind_sparse(u);
}

/* Blocks are matched by short hashes, so the node must verify the hash of the file. */
static enum err put_with_base(struct cli *c, struct blob_upload *u,
                              const char *path, const struct path *base,
                              struct http_reply *out, struct errmsg *em)
{
    enum err e = ERR_OK;

    start_again(u, out, em);
    if (!delta_body_find_base(c, u->delta, base))
        return ERR_AGAIN;
    if (u->delta->base != NULL && u->f->hash[0] == '\0')
        e = infile_hash(c, u->f, "Comparing", em);
    return e == ERR_OK ? put_resumable(c, u, path, out, em) : e;
}

/* A base never makes an upload fail. It may have been removed or damaged, or the address may lead to
 * another member by now. It may occupy the space that the upload needs. A wrong hash means that two
 * blocks have collided, or that the file has changed. */
static enum err put_with_any_base(struct cli *c, struct blob_upload *u,
                                  const char *path, const struct path *base,
                                  struct http_reply *out, struct errmsg *em)
{
    bool is_hash_required = u->f->hash[0] != '\0';
    enum err e = put_with_base(c, u, path, base, out, em);
    bool is_changed;

    if (has_problem(out, "blob_partial"))
        e = put_with_base(c, u, path, base, out, em);
    is_changed = e == ERR_CONFLICT && u->f->has_changed;
    if (u->delta->base == NULL ||
        !(is_changed || has_problem(out, "blob_partial") ||
          has_problem(out, "no_space") || has_problem(out, "hash_mismatch")))
        return e;
    /* Only a change during the next attempt makes that inconsistent, unless the hash is signed. */
    if ((is_hash_required || !infile_forget_changes(u->f)) && is_changed)
        return e;
    if (!is_hash_required)
        u->f->hash[0] = '\0';
    delta_body_drop_base(u->delta);
    start_again(u, out, em);
    return put_resumable(c, u, path, out, em);
}

/* Returns ERR_AGAIN, and leaves nothing in `out`, if the node takes no delta. */
static enum err put_delta(struct cli *c, struct blob_upload *u,
                          const char *path, const struct path *base,
                          struct http_reply *out, struct errmsg *em)
{
    const struct delta_source source = {
        .read = read_data, .skip_hole = skip_hole, .arg = u};
    struct delta_body delta;
    enum err e;

    if (delta_body_open(&delta, &source, u->f, u->allocated) != ERR_OK)
        return ERR_AGAIN;
    *out = (struct http_reply){0};
    u->delta = &delta;
    e = put_with_any_base(c, u, path, base, out, em);
    u->delta = NULL;
    delta_body_close(&delta, e == ERR_OK && out->status < 300);
    if (e != ERR_AGAIN && out->status != 415)
        return e;
    start_again(u, out, em);
    return ERR_AGAIN;
}

/* ---- choosing the method ---- */

/* A loopback address alone proves nothing, because it may be a tunnel. */
static bool is_local(const struct cli *c, const json_t *options)
{
    const json_t *listener = json_object_get(options, "listener");
    uint64_t port = api_u64(listener, "port", UINT64_MAX);
    char boot[BOOT_ID_SIZE];
    struct addr here;

    boot_id_read(boot);
    return http_is_here(c->http, &here) &&
           (port == 0 || port == addr_port(&here)) &&
           strcmp(api_str(listener, "boot_id"), boot) == 0;
}

bool upload_is_local(struct cli *c)
{
    json_auto_t *options = http_is_here(c->http, &(struct addr){0})
                               ? api_hint(c, OPTIONS_PATH)
                               : NULL;

    return options != NULL && is_local(c, options);
}

static bool offers_sparse(const json_t *options)
{
    return api_contains(options, "encodings", SPARSE_CODING);
}

static bool is_at_start(const struct infile *f)
{
    return f->size != HTTP_SIZE_UNKNOWN && lseek(f->fd, 0, SEEK_CUR) == 0;
}

static enum err upload_once(struct cli *c, struct infile *f, const char *path,
                            const struct path *base, struct http_reply *out,
                            struct errmsg *em)
{
    struct blob_upload u = {
        .f = f, .is_regular = is_at_start(f), .channel = -1};
    json_auto_t *options = NULL;
    /* The timestamps of a device do not change with its content, so a resumed upload could mix
     * two contents. */
    bool can_resume =
        u.is_regular && path != NULL && device_size(f->fd) == UINT64_MAX;
    bool is_resumable = can_resume && f->size >= RESUMABLE_MIN;
    bool may_be_delta = can_resume && base != NULL && f->size >= DELTA_MIN;
    struct addr here;
    enum err e = ERR_AGAIN;

    /* After an error, the plain upload meets the same error and reports it. */
    if (f->size >= ENCODE_MIN)
        options = api_hint(c, OPTIONS_PATH);
    if (offers_sparse(options) || is_resumable || may_be_delta)
        u.allocated = u.is_regular ? estimate_data(f) : f->size;
    if (offers_sparse(options) && http_is_here(c->http, &here))
        e = put_descriptor(c, &u, options, path, out, em);
    if (e == ERR_AGAIN && may_be_delta && !is_local(c, options))
        e = put_delta(c, &u, path, base, out, em);
    if (e == ERR_AGAIN && is_resumable)
        e = put_resumable(c, &u, path, out, em);
    if (e == ERR_AGAIN && !offers_sparse(options)) {
        e = infile_put(c, f, path, out, em);
    } else if (e == ERR_AGAIN) {
        struct http_request rq = sparse_request(&u, path, NULL);

        u.data_end = 0;
        rq.rewind = u.is_regular ? rewind_sparse : NULL;
        e = infile_send(c, f, &rq, out, em);
    }
    if (e == ERR_OK && can_resume && !is_resumable && tus_needs_parts(out))
        e = put_in_parts(c, &u, path, out, em);
    return e;
}

/* ---- a file that changes ---- */

static bool has_failed_by_change(struct infile *f, enum err e,
                                 const struct http_reply *reply)
{
    return (e != ERR_OK ? f->is_unreadable
                        : has_problem(reply, "hash_mismatch")) &&
           infile_has_changed(f);
}

static enum err upload_settled(struct cli *c, struct infile *f,
                               const char *path, const struct path *base,
                               struct http_reply *out, struct errmsg *em)
{
    enum err e = infile_settle(c, f, em);
    char *verified;

    assert(strncmp(path, BLOBS_PATH, strlen(BLOBS_PATH)) == 0);
    if (e != ERR_OK)
        return e;
    if (asprintf(&verified, BLOBS_PATH "%s%s%s", *f->hash != '\0' ? "/" : "",
                 f->hash, path + strlen(BLOBS_PATH)) < 0)
        return ERR_NOMEM;
    e = upload_once(c, f, verified, base, out, em);
    free(verified);
    return e;
}

/* Most methods skip parts of the file, or leave the reading to the node, so INFILE_COMPARE cannot guard
 * them. The first attempt ends at any change instead, which costs a file at rest nothing. */
enum err upload_blob(struct cli *c, struct infile *f, const char *path,
                     const struct path *base, struct http_reply *out,
                     struct errmsg *em)
{
    bool may_settle = f->guard == INFILE_COMPARE &&
                      S_ISREG(f->opened.st_mode) && is_at_start(f);
    enum err e;

    if (may_settle)
        f->guard = INFILE_REFUSE;
    e = upload_once(c, f, path, base, out, em);
    for (unsigned i = 0; may_settle && has_failed_by_change(f, e, out); i++) {
        http_reply_clear(out);
        *out = (struct http_reply){0};
        if (i == SETTLINGS_MAX) {
            e = infile_fail_changed(f, em);
            break;
        }
        *em = (struct errmsg){0};
        e = upload_settled(c, f, path, base, out, em);
    }
    problem_read_code(out, c->problem);
    return e;
}

bool upload_may_be_needless(struct cli *c, const struct infile *f)
{
    const json_t *item;
    json_auto_t *page = NULL;
    uint64_t size = UINT64_MAX;
    bool may_exist;
    size_t i;

    if (estimate_data(f) < f->size / 2)
        return false;
    page = api_hint(c, "/api/v1/blobs?sort=size&order=desc&limit=1000");
    if (page == NULL)
        return true;
    json_array_foreach(json_object_get(page, "items"), i, item)
    {
        size = api_u64(item, "size", 0);
        if (size <= f->size)
            break;
    }
    may_exist =
        size == f->size || (size > f->size && *api_str(page, "next") != '\0');
    return may_exist;
}
