/* A blob on its way in: hashed and written by the http thread as it comes, finished
 * by the loop.
 *
 *     handle_upload (headers) -> take ... -> end
 *
 * The body is the content itself, or its sparse encoding (formats/sparse_stream.h). A client
 * on the same file system may send an empty body, and pass the descriptor of its file
 * (server/http/descriptors.h). The HTTP thread then reads that file in steps, and serves
 * its other connections in between. It copies the ranges of a patch's base in the same way.
 *
 * After any failure, also when the client goes away, the add is aborted and leaves
 * nothing on disk. The body of a resumable upload is a part, whose add belongs to
 * server/uploads/. A part may also be a delta (p2p/delta). */
#include "server/api/blobs/blobs.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/file_change.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "crypto/tree.h"
#include "delta/decoder.h"
#include "server/api/files/file_item.h"
#include "server/api/files/tag_rules.h"
#include "server/api/routes.h"
#include "server/api/uploads/bases.h"
#include "server/http/body.h"
#include "server/http/descriptors.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"
#include "store/sparse/add_copy.h"
#include "store/store.h"

#define FILE_NAME "1 to 255 bytes without a slash"

/* The store writes this many bytes at once. */
#define ROOM_AHEAD ((size_t)256 << 10)

#define READ_STEP                                                              \
    (UINT64_C(16) << 20)        /* bytes read from a descriptor at once */
#define FIRST_BYTES (64u << 10) /* of such a file, for `begun` */

/* Waits until cached files have been evicted. */
struct upload_room_job {
    struct http_job job;
    struct http_job *upload; /* the call's job, before and after the wait */
    uint64_t bytes;          /* beyond the announced ones */
};

/* upload_fits() has checked the settings, so only the system is left as a cause. */
static void explain_failure(enum err e, struct errmsg *em)
{
    if (e == ERR_TOO_LARGE)
        err_set(em, "the operating system does not allow a file this large; "
                    "check the `ulimit -f` of firnd and the maximum file size "
                    "of the file system");
    else if (e == ERR_CANCELLED)
        err_set(em, "the client disconnected before the upload was stored");
}

void upload_reply_failed(struct call *c, enum err e)
{
    struct errmsg em = {0};

    explain_failure(e, &em);
    reply_err(c, e, SUBJECT_NODE, &em);
}

void upload_reply_mismatch(struct call *c, const struct hash *actual)
{
    char hash[HASH_TEXT_SIZE];

    hash_format(actual, hash);
    reply_problem(c, PROBLEM_HASH_MISMATCH, "the content has the hash %s",
                  hash);
}

/* ---- on the loop --------------------------------------------------------*/

void upload_finish_job(struct http_job *job, enum err e)
{
    if (job_is_open(job))
        explain_failure(e, &job->em);
    job_finish(job, e);
}

static void add_done(enum err e, const struct store_added *added, void *arg)
{
    struct upload_job *u = arg;

    if (job_is_open(&u->job) && added != NULL)
        u->added = *added;
    if (e == ERR_OK && u->then != NULL && job_is_open(&u->job))
        u->then(u);
    else if (e == ERR_OK && job_is_open(&u->job))
        tag_rules_write_upload(u->job.daemon, &u->target, &u->added,
                               tag_rules_finish_job, u);
    else
        upload_finish_job(&u->job, e);
}

static void add_run(void *arg)
{
    struct upload_job *u = arg;
    struct store_add *add = u->add;

    u->add = NULL;
    store_add_cancel_on(add, job_watch_client(&u->job));
    upload_target_finish(&u->target, add, add_done, u);
}

static void room_run(void *arg)
{
    struct upload_room_job *r = arg;

    store_make_room(r->job.node->store, r->bytes, job_done, r);
}

void upload_release(void *arg)
{
    struct upload_job *u = arg;

    store_add_abort(u->add);
    blob_unref(u->base);
    delta_decoder_free(u->delta);
    if (u->sparse.channel >= 0)
        close(u->sparse.channel);
    if (u->sparse.fd >= 0)
        close(u->sparse.fd);
}

/* ---- http: checks -------------------------------------------------------*/

bool upload_fits(struct call *c, uint64_t size)
{
    const struct config *cfg = c->config;

    if (cfg->http_max_upload_bytes != 0 && size > cfg->http_max_upload_bytes) {
        reply_problem(
            c, PROBLEM_TOO_LARGE,
            "the upload exceeds http.max_upload_bytes, which is %" PRIu64,
            cfg->http_max_upload_bytes);
        return false;
    }
    if (cfg->blobs_max_size != 0 && size > cfg->blobs_max_size) {
        reply_problem(c, PROBLEM_TOO_LARGE,
                      "the upload exceeds blobs.max_size, which is %" PRIu64,
                      cfg->blobs_max_size);
        return false;
    }
    return true;
}

bool upload_fits_sparse(struct call *c, uint64_t size)
{
    if (size <= STORE_SPARSE_MAX)
        return true;
    reply_problem(c, PROBLEM_TOO_LARGE,
                  "a sparse file may have at most %" PRIu64 " TiB",
                  STORE_SPARSE_MAX >> 40);
    return false;
}

/* Better told before gigabytes are sent than after. */
bool upload_has_space(struct call *c, uint64_t bytes)
{
    uint64_t left = store_room(c->daemon->node->store);

    if (bytes <= left)
        return true;
    reply_problem(c, PROBLEM_NO_SPACE,
                  "the upload needs %" PRIu64
                  " bytes, but the free space is only %" PRIu64 " %s",
                  bytes, left, reply_space_limit(c));
    return false;
}

/* ---- http: room -----------------------------------------------------------*/

static void room_release(void *arg)
{
    job_unref(((struct upload_room_job *)arg)->upload);
}

static void room_made(struct call *c)
{
    struct upload_room_job *r = c->job;

    c->job = r->upload;
    r->upload = NULL;
    if (r->job.err != ERR_OK)
        reply_err(c, r->job.err, SUBJECT_NODE, NULL);
}

/* Suspend the connection until `bytes` more bytes fit, or reply with an error. */
static void wait_for_room(struct call *c, uint64_t bytes)
{
    struct http_job *upload = c->job;
    struct upload_room_job *r = call_job(c, sizeof *r, room_run, room_release);

    if (r == NULL)
        return;
    r->upload = upload;
    r->job.timeout_ms = 0;
    r->bytes = bytes;
    call_run_any(c, room_made);
}

/* The space that must be free, beyond the reserved space, before `len` bytes are added. */
static uint64_t unreserved_bytes(const struct call *c, uint64_t len)
{
    const struct upload_job *u = c->job;

    return len > u->sparse.reserved ? len + ROOM_AHEAD : 0;
}

/* True: the connection waits until cached files have been evicted, or was answered. */
static bool waits_for_room(struct call *c, size_t len)
{
    uint64_t bytes = unreserved_bytes(c, len);

    if (store_has_room(c->daemon->node->store, bytes))
        return false;
    wait_for_room(c, bytes);
    return true;
}

bool upload_is_welcome(struct call *c)
{
    return upload_fits(c, c->body_len) && upload_has_space(c, c->body_len);
}

/* ---- http: the body -----------------------------------------------------*/

/* May `len` more bytes follow? False: replied. */
static bool is_within_size(struct call *c, uint64_t len)
{
    const struct upload_job *u = c->job;

    if (!u->is_part || len <= u->sparse.size - u->size)
        return true;
    reply_problem(c, PROBLEM_TOO_LARGE,
                  "the body exceeds Upload-Length, which is %" PRIu64,
                  u->sparse.size);
    return false;
}

/* Count `len` more bytes of content, of which `stored` may take space. False: replied. */
static bool count_bytes(struct call *c, uint64_t len, uint64_t stored)
{
    struct upload_job *u = c->job;
    uint64_t *reserved = &u->sparse.reserved;

    if (!is_within_size(c, len))
        return false;
    u->size += len;
    *reserved -= stored < *reserved ? stored : *reserved;
    return c->response == NULL && upload_fits(c, u->size);
}

static void add_bytes(struct call *c, const void *bytes, size_t len)
{
    struct upload_job *u = c->job;
    enum err e;

    if (u->size == 0 && u->begun != NULL)
        u->begun(c, bytes, len);
    if (!count_bytes(c, len, len) || u->add == NULL)
        return;
    e = store_add_write(u->add, bytes, len);
    if (e != ERR_OK)
        upload_reply_failed(c, e);
}

static void add_zeros(struct call *c, uint64_t len)
{
    struct upload_job *u = c->job;
    enum err e;

    if (!count_bytes(c, len, 0) || !upload_fits_sparse(c, u->size) ||
        u->add == NULL)
        return;
    e = store_add_zeros(u->add, len);
    if (e != ERR_OK)
        upload_reply_failed(c, e);
}

static size_t take(struct call *c, const char *bytes, size_t len)
{
    if (waits_for_room(c, len))
        return 0;
    add_bytes(c, bytes, len);
    return len;
}

void upload_reply_added(struct call *c)
{
    const struct upload_job *u = c->job;
    char location[96], hash[HASH_TEXT_SIZE];

    hash_format(&u->added.hash, hash);
    if (u->job.err == ERR_MISMATCH) {
        upload_reply_mismatch(c, &u->added.hash);
        return;
    }
    if (u->job.err != ERR_OK) {
        reply_file_list_err(c);
        return;
    }
    snprintf(location, sizeof location, "/api/v1/blobs/%s", hash);
    reply_json(c, u->added.created ? 201 : 200,
               json_pack("{s:s, s:o, s:b}", "hash", hash, "size",
                         json_u64(u->added.size), "created",
                         (int)u->added.created));
    reply_header(c, "Location", location);
}

static void end(struct call *c)
{
    const struct upload_job *u = c->job;

    if (u->is_part)
        u->answered(c);
    else
        call_run_any(c, u->answered);
}

/* ---- http: the sparse encoding --------------------------------------------*/

static enum err on_record(const struct sparse_record *r, void *arg)
{
    struct call *c = arg;
    struct upload_job *u = c->job;

    if (r->offset != u->size || u->sparse.channel >= 0 ||
        (u->sparse.has_size && r->len > u->sparse.size - u->size))
        return ERR_PROTO;
    if (r->kind == SPARSE_DATA)
        add_bytes(c, r->bytes, (size_t)r->len);
    else if (r->kind == SPARSE_ZERO)
        add_zeros(c, r->len);
    else if (r->kind == SPARSE_COPY && u->base != NULL &&
             r->offset + r->len <= blob_size(u->base, NULL))
        u->copy_end = r->offset + r->len;
    else
        return ERR_PROTO;
    return c->response == NULL ? ERR_OK : ERR_REFUSED;
}

static void reply_malformed(struct call *c)
{
    reply_problem(
        c, PROBLEM_BAD_REQUEST,
        "the sparse encoding is malformed or incomplete after %" PRIu64
        " bytes of content",
        ((const struct upload_job *)c->job)->size);
}

static size_t take_sparse(struct call *c, const char *bytes, size_t len)
{
    struct upload_job *u = c->job;

    if (waits_for_room(c, len))
        return 0;
    if (sparse_parse(&u->sparse.parser, bytes, len, on_record, c) == ERR_PROTO)
        reply_malformed(c);
    return len;
}

static void end_sparse(struct call *c)
{
    const struct upload_job *u = c->job;

    if (!sparse_is_between_records(&u->sparse.parser) ||
        (u->sparse.has_size && !u->is_part && u->size != u->sparse.size))
        reply_malformed(c);
    else
        end(c);
}

/* ---- http: a patch ----------------------------------------------------------*/

/* Copy the next bytes of the base, and return the cost of that in bytes. Holes and short ranges
 * have a cost too, because they are verified. */
static uint64_t copy_from_base(struct call *c)
{
    struct upload_job *u = c->job;
    uint64_t at = u->size;
    uint64_t len = min_u64(u->copy_end - at, READ_STEP - at % READ_STEP);
    int fd = blob_fd(u->base);
    uint64_t stored = fd >= 0 ? holes_data_bytes(fd, at, at + len) : len;
    enum err e;

    if (waits_for_room(c, (size_t)stored) || !count_bytes(c, len, stored))
        return 0;
    e = store_add_copy(u->add, u->base, at, len);
    if (e == ERR_CORRUPT)
        reply_problem(c, PROBLEM_BLOB_PARTIAL,
                      "the parent is damaged on this node; read its disk to "
                      "fetch the damaged parts, and send the patch again");
    else if (e != ERR_OK)
        upload_reply_failed(c, e);
    return stored + len / 64 + 2 * TREE_GROUP;
}

/* Let the thread serve its other connections. */
static void yield_thread(struct call *c)
{
    if (client_has_left(call_socket(c)))
        upload_reply_failed(c, ERR_CANCELLED);
    else
        wait_for_room(c, 0);
}

/* Complete the latest COPY record. `*cost` is the work since the last wait. False: the
 * connection waits, or was answered. */
static bool finish_copy(struct call *c, uint64_t *cost)
{
    const struct upload_job *u = c->job;

    while (c->response == NULL && !c->is_waiting) {
        if (u->size >= u->copy_end)
            return true;
        if (*cost < READ_STEP)
            *cost += copy_from_base(c);
        else
            yield_thread(c);
    }
    return false;
}

/* The parser gets one record at a time, because a copy must end before the next record. */
static size_t take_patch(struct call *c, const char *bytes, size_t len)
{
    const struct upload_job *u = c->job;
    uint64_t cost = 0;
    size_t at = 0;

    while (at < len && finish_copy(c, &cost))
        at += take_sparse(
            c, bytes + at,
            (size_t)min_u64(len - at, sparse_wanted(&u->sparse.parser)));
    return c->is_waiting ? at : len;
}

static void end_patch(struct call *c)
{
    if (finish_copy(c, &(uint64_t){0}))
        end_sparse(c);
}

void upload_use_base(struct call *c, struct blob *base)
{
    struct upload_job *u = c->job;

    u->base = blob_ref(base);
    c->take = take_patch;
    c->end = end_patch;
    (void)upload_fits_sparse(c, u->sparse.size);
}

/* ---- http: a delta ----------------------------------------------------------*/

void upload_reply_bad_delta(struct call *c, enum err e)
{
    if (e == ERR_PROTO)
        reply_problem(c, PROBLEM_BAD_REQUEST,
                      "the delta is malformed or incomplete");
    else if (e == ERR_MISMATCH)
        reply_problem(
            c, PROBLEM_HASH_MISMATCH,
            "the content does not have the hash at the end of the delta");
    else if (e == ERR_CORRUPT || e == ERR_IO)
        reply_problem(c, PROBLEM_BLOB_PARTIAL,
                      "the base of the delta is damaged on this node; send the "
                      "content without it");
    else
        upload_reply_failed(c, e);
}

/* Add the next piece, and return the cost of that in bytes. */
static uint64_t add_piece(struct call *c, struct slice *in)
{
    const struct upload_job *u = c->job;
    struct delta_piece piece;
    enum err e = delta_decode(u->delta, in, &piece);

    if (e != ERR_OK)
        upload_reply_bad_delta(c, e);
    else if (piece.bytes == NULL)
        add_zeros(c, piece.len);
    else if (piece.len > 0)
        add_bytes(c, piece.bytes, (size_t)piece.len);
    return HOLES_BLOCK + min_u64(piece.len, DELTA_PIECE_MAX);
}

static size_t take_delta(struct call *c, const char *bytes, size_t len)
{
    const struct upload_job *u = c->job;
    struct slice in = {(const uint8_t *)bytes, len};
    uint64_t cost = 0;

    while (in.len > 0 && c->response == NULL && !c->is_waiting) {
        uint64_t left = u->sparse.size - u->size;

        if (cost >= READ_STEP)
            yield_thread(c);
        else if (!waits_for_room(c, (size_t)min_u64(left, DELTA_PIECE_MAX)))
            cost += add_piece(c, &in);
    }
    return c->is_waiting ? len - in.len : len;
}

static void end_delta(struct call *c)
{
    if (delta_decoder_has_ended(((const struct upload_job *)c->job)->delta))
        end(c);
    else
        upload_reply_bad_delta(c, ERR_PROTO);
}

/* False: replied. */
static bool prepare_delta(struct call *c, struct upload_job *u,
                          struct delta_base *base)
{
    c->decodes_sparse = true;
    c->take = take_delta;
    c->end = end_delta;
    (void)media_type_number(call_header(c, "Content-Type"), "allocated",
                            &u->sparse.reserved);
    if (delta_decoder_new(base, false, &u->delta) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    return u->delta != NULL;
}

/* ---- http: the client's descriptor ------------------------------------------*/

/* The client reacts by sending the content itself, and then finds any fault of its file. */
static void refuse_descriptor(struct call *c)
{
    reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                  "the node cannot read the file by its descriptor; send the "
                  "content in the body");
}

static void inspect_first_bytes(struct call *c)
{
    const struct upload_job *u = c->job;
    char bytes[FIRST_BYTES];
    ssize_t len = pread(u->sparse.fd, bytes, sizeof bytes, 0);

    if (len > 0)
        u->begun(c, bytes, (size_t)len);
}

/* Returns false if the client has closed the channel. A full channel drops the report. */
static bool report_progress(const struct upload_job *u)
{
    uint64_t done = htole64(u->size);

    return send(u->sparse.channel, &done, sizeof done,
                MSG_DONTWAIT | MSG_NOSIGNAL) >= 0 ||
           errno == EAGAIN;
}

/* Add the next hole, or the next bytes, of the client's file. The last byte is always read,
 * because a file that has become shorter also appears to end in a hole. */
static void read_step(struct call *c)
{
    struct upload_job *u = c->job;
    uint64_t at = u->size, last = u->sparse.size - 1, len = last + 1 - at;
    struct range data = {last, last};
    uint64_t stored;
    enum err e;

    if (len > READ_STEP)
        (void)holes_next_data(u->sparse.fd, at, last, &data);
    if (len > READ_STEP && data.begin - at >= READ_STEP) {
        /* The store can clone only from the start of a group. */
        add_zeros(c, (data.begin - at) / TREE_GROUP * TREE_GROUP);
        return;
    }
    len = len < READ_STEP ? len : READ_STEP;
    stored = holes_data_bytes(u->sparse.fd, at, at + len);
    if (waits_for_room(c, (size_t)stored) || !count_bytes(c, len, stored))
        return;
    e = store_add_read(u->add, u->sparse.fd, at, len);
    if (e == ERR_NO_SPACE || e == ERR_TOO_LARGE)
        upload_reply_failed(c, e);
    else if (e != ERR_OK || !report_progress(u))
        refuse_descriptor(c);
}

/* The file takes the place of the body, so the digest applies to it. The node copies the bytes
 * that it has hashed, because the file may change before a clone is made. */
static void copy_step(struct call *c)
{
    struct upload_job *u = c->job;
    char bytes[FIRST_BYTES];

    for (uint64_t sum = 0; sum < READ_STEP && u->size < u->sparse.size;) {
        uint64_t left = u->sparse.size - u->size;
        size_t len = left < sizeof bytes ? (size_t)left : sizeof bytes;

        if (waits_for_room(c, len))
            return;
        if (pread(u->sparse.fd, bytes, len, (off_t)u->size) != (ssize_t)len) {
            refuse_descriptor(c);
            return;
        }
        body_digest_add(c, bytes, len);
        add_bytes(c, bytes, len);
        if (c->response != NULL)
            return;
        sum += len;
    }
    if (!report_progress(u))
        refuse_descriptor(c);
}

/* Runs again after each wait, until the file is read. A change could tear the content, unless its hash is
 * verified. */
static void end_descriptor(struct call *c)
{
    struct upload_job *u = c->job;

    if (u->sparse.fd < 0) {
        u->sparse.fd = descriptors_receive(u->sparse.channel, upload_device(c));
        if (u->sparse.fd < 0 || fstat(u->sparse.fd, &u->sparse.received) != 0)
            refuse_descriptor(c);
        else if (u->begun != NULL)
            inspect_first_bytes(c);
    } else if (!u->target.has_expected &&
               file_has_changed(u->sparse.fd, &u->sparse.received)) {
        refuse_descriptor(c);
    } else if (u->size < u->sparse.size) {
        if (body_has_digest(c))
            copy_step(c);
        else
            read_step(c);
    } else {
        if (body_digest_check(c))
            end(c);
        return;
    }
    /* The wait also lets this thread serve its other connections. */
    if (c->response == NULL && !c->is_waiting)
        wait_for_room(c, 0);
}

/* ---- http: the start of an upload -------------------------------------------*/

/* Read the parameters of the media type. False: replied. */
static bool prepare_sparse(struct call *c, struct upload_job *u)
{
    struct upload_sparse *s = &u->sparse;
    const char *type = call_header(c, "Content-Type");
    uint64_t id;

    if (!sparse_is_type(type)) {
        reply_problem(c, PROBLEM_UNSUPPORTED_MEDIA_TYPE,
                      "Content-Encoding " SPARSE_CODING
                      " requires Content-Type " SPARSE_TYPE);
        return false;
    }
    c->decodes_sparse = true;
    c->take = take_sparse;
    c->end = end_sparse;
    s->has_size = sparse_type_number(type, "size", &s->size);
    if (!sparse_type_number(type, "allocated", &s->reserved))
        s->reserved = c->body_len;
    if (sparse_type_number(type, "channel", &id)) {
        c->end = end_descriptor;
        body_digest_defer(c);
        if (s->has_size && !c->is_forwarded && !u->is_part)
            s->channel = descriptors_take(api_descriptors(c->api), id);
        if (s->channel < 0) {
            refuse_descriptor(c);
            return false;
        }
    }
    return true;
}

static bool read_name(struct call *c, struct upload_target *out)
{
    const char *name = uri_param(&c->uri, "name");
    const char *base64 = uri_param(&c->uri, "name_b64");
    uint8_t decoded[URI_MAX];
    const void *bytes = base64 != NULL ? (const void *)decoded : name;
    size_t len = name != NULL ? strlen(name) : 0;

    if (bytes == NULL)
        return true;
    if (base64 != NULL &&
        base64_parse(base64, strlen(base64), decoded, &len) != ERR_OK)
        len = 0;
    if (store_name_is_valid(bytes, len)) {
        memcpy(out->name, bytes, len);
        out->name_len = len;
    } else if (base64 != NULL) {
        reply_invalid(
            c, "?name_b64",
            "the value must be the base64 encoding of a file name: " FILE_NAME);
    } else {
        reply_invalid(c, "?name", "the value must be a file name: " FILE_NAME);
    }
    return out->name_len > 0;
}

static bool read_folder_keep(struct call *c, struct upload_target *out)
{
    const char *keep = uri_param(&c->uri, "keep");

    if (keep == NULL)
        return true;
    if (strcmp(keep, "cache") != 0)
        return refuse_param(
            c, "keep", "for a folder, the value of keep must be \"cache\"");
    out->keep = STORE_KEEP_CACHE;
    return true;
}

/* `out` already has the tag and the name. */
static bool read_keep(struct call *c, struct upload_target *out)
{
    const char *keep = uri_param(&c->uri, "keep");

    if (keep == NULL)
        return true;
    if (strcmp(keep, "cache") == 0) {
        out->keep = STORE_KEEP_CACHE;
        return true;
    }
    if (strcmp(keep, "tag") != 0)
        return refuse_param(c, "keep",
                            "the value of keep must be \"cache\" or \"tag\"");
    if (out->tag[0] == '\0')
        return refuse_param(c, "keep", "keep=tag requires a tag; add tag=NAME");
    if (out->name_len > 0)
        return refuse_param(
            c, "keep",
            "keep=tag cannot be combined with a file name, which would keep "
            "the content after the tag has moved; omit name, name_b64 and the "
            "filename in Upload-Metadata");
    out->keep = STORE_KEEP_TAG;
    return true;
}

bool upload_read_target(struct call *c, const char *hash,
                        struct upload_target *out)
{
    *out = (struct upload_target){.has_expected = hash != NULL};
    return (hash == NULL || read_hash(c, hash, &out->expected)) &&
           read_new_tag_param(c, out->tag) && read_name(c, out) &&
           read_keep(c, out);
}

bool upload_read_folder_target(struct call *c, struct upload_target *out)
{
    *out = (struct upload_target){0};
    return read_new_tag_param(c, out->tag) && read_name(c, out) &&
           read_folder_keep(c, out);
}

/* NULL: replied. */
static void *new_upload(struct call *c, size_t size, call_fn *answered)
{
    struct upload_job *u = call_job(c, size, add_run, upload_release);

    if (u == NULL)
        return NULL;
    u->job.timeout_ms = 0;
    u->answered = answered;
    u->sparse = (struct upload_sparse){
        .reserved = c->body_len, .channel = -1, .fd = -1};
    c->take = take;
    c->end = end;
    return u;
}

void *upload_begin(struct call *c, size_t size, call_fn *answered)
{
    struct upload_job *u;
    enum err e;

    if (!c->is_sparse && !upload_is_welcome(c))
        return NULL;
    u = new_upload(c, size, answered);
    if (u == NULL || (c->is_sparse && !prepare_sparse(c, u)) ||
        !upload_fits(c, u->sparse.size) ||
        (c->is_sparse && !upload_has_space(c, u->sparse.reserved)))
        return NULL;
    e = store_add_begin(c->daemon->node->store, &u->add);
    if (e == ERR_OK)
        e = store_add_expect(u->add, u->sparse.reserved);
    if (e == ERR_OK)
        return u;
    reply_err(c, e, SUBJECT_NODE, NULL);
    return NULL;
}

struct upload_job *upload_begin_part(struct call *c, struct store_add *add,
                                     uint64_t offset, uint64_t size,
                                     struct delta_base *base, call_fn *ended)
{
    struct upload_job *u = new_upload(c, sizeof *u, ended);
    enum err e = ERR_OK;

    if (u == NULL)
        return NULL;
    u->is_part = true;
    u->size = offset;
    u->sparse.reserved = size - offset;
    if (bases_is_delta(c) ? !prepare_delta(c, u, base)
                          : c->is_sparse && !prepare_sparse(c, u))
        return NULL;
    u->sparse.has_size = true;
    u->sparse.size = size;
    if ((!c->is_sparse && !is_within_size(c, c->body_len)) ||
        !upload_fits(c, size) ||
        (add != NULL && !upload_has_space(c, u->sparse.reserved)))
        return NULL;
    if (add != NULL)
        e = store_add_expect(add, u->sparse.reserved);
    if (e == ERR_OK)
        return u;
    reply_err(c, e, SUBJECT_NODE, NULL);
    return NULL;
}

static void begin_blob(struct call *c)
{
    struct upload_job *u = upload_begin(c, sizeof *u, upload_reply_added);

    if (u != NULL)
        (void)upload_read_target(c, c->args[0], &u->target);
}

static void claim_answered(struct call *c)
{
    if (((const struct upload_job *)c->job)->job.err == ERR_NOT_FOUND)
        begin_blob(c);
    else
        upload_reply_added(c);
}

/* Respond before the body if the node has the blob. */
static void claim_blob(struct call *c)
{
    struct upload_job *u = new_upload(c, sizeof *u, claim_answered);
    enum err e;

    if (u == NULL || !upload_fits(c, c->body_len) ||
        !upload_read_target(c, c->args[0], &u->target))
        return;
    e = store_add_begin(c->daemon->node->store, &u->add);
    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    store_add_claim(u->add, &u->target.expected,
                    c->is_chunked ? STORE_ANY_SIZE : c->body_len);
    call_run_any(c, claim_answered);
}

/* A caller that may not read blobs must prove that it has the content. Otherwise it could
 * learn of content, and name it, by its hash alone. A digest can be checked only if the body is
 * sent. */
void handle_upload(struct call *c)
{
    if (c->args[0] != NULL && c->expects_100 && !c->is_sparse &&
        !body_has_digest(c) && caller_may_read(&c->caller, ACL_BLOB))
        claim_blob(c);
    else
        begin_blob(c);
}
