/* Open files: reads, the search for holes, and the mark that shows an image as in use.
 *
 * Each request names the content by its hash. The node leases that content from the moment the file
 * is opened, so the file stays readable if its version is removed or replaced. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/ranges.h"
#include "cli/cmd/mount/fs.h"

#define RENEW_MS 20000 /* the node drops a mark after 60 s */
#define UNMARK_MS 2000 /* a mark that cannot be removed expires anyway */
#define ZEROS_FRESH_MS                                                         \
    1000 /* more zeros become known while the node fetches the image */
/* How long the node waits for a peer before the request is repeated. It must be shorter than
 * API_STALL_S, and it bounds how long the node works for a read that was abandoned. */
#define NODE_WAIT_S "20"

struct fs_file {
    struct fs_request mark;
    struct list node; /* in fs.files */
    struct fs *fs;
    struct fs_inode inode; /* a copy, because the mark can outlive the inode */
    uint64_t client;       /* identifies the mark */
    unsigned running;      /* see struct fs_request */
    bool is_direct;        /* opened with O_DIRECT */

    /* The verified zeros within `window`, as the node reported them at `zeros_ms`. */
    struct ranges zeros;
    struct range window;
    uint64_t zeros_ms;
};

struct fs_seek {
    struct fs_request request;
    struct fs_file *file;
    uint64_t at; /* the result is not before this offset */
    bool wants_hole;
};

static struct fs_file *file_of(const struct fuse_file_info *fi)
{
    return (struct fs_file *)(uintptr_t)fi->fh;
}

static void address_file(struct fs_request *r, const struct fs_file *f,
                         const char *route)
{
    snprintf(r->subject, sizeof r->subject, "%s:%s", f->inode.name,
             f->inode.version);
    path_clear(&r->path);
    path_start(&r->path, "/api/v1/images/");
    path_segment(&r->path, f->inode.name);
    path_fixed(&r->path, "/");
    path_segment(&r->path, f->inode.version);
    path_fixed(&r->path, route);
    path_query(&r->path, "hash", f->inode.hash);
}

/* Programs that read a disk expect EIO. */
static void reply_read_error(fuse_req_t req, int errnum)
{
    fuse_reply_err(req, errnum == EINTR || errnum == EACCES ? errnum : EIO);
}

/* ---- opening and closing ---- */

static void prepare_mark(struct fs_file *f, const char *method, fuse_req_t req,
                         uint64_t timeout_ms, request_done_fn *done)
{
    char client[17];

    snprintf(client, sizeof client, "%016" PRIx64, f->client);
    request_clear(&f->mark);
    request_init(&f->mark, f->fs->requests, req, timeout_ms, done);
    f->mark.method = method;
    address_file(&f->mark, f, "/open");
    path_query(&f->mark.path, "client", client);
}

static void free_file(struct fs_request *mark, int errnum)
{
    struct fs_file *f = LIST_ENTRY(mark, struct fs_file, mark);

    request_clear(mark);
    ranges_clear(&f->zeros);
    free(f);
}

/* Returns another open file with the same inode, or NULL. `f` must not be in the list. */
static const struct fs_file *find_sibling(const struct fs_file *f)
{
    LIST_FOREACH (it, tmp, &f->fs->files) {
        const struct fs_file *other = LIST_ENTRY(it, struct fs_file, node);

        if (hash_equal(&other->inode.key, &f->inode.key))
            return other;
    }
    return NULL;
}

static void close_file(struct fs_file *f)
{
    list_remove(&f->node);
    if (find_sibling(f) != NULL) {
        free_file(&f->mark, 0);
        return;
    }
    prepare_mark(f, "DELETE", NULL, UNMARK_MS, free_file);
    request_send(&f->mark, 0);
}

/* The file stays open after an error, so the renewals continue. */
static void renew_mark(struct fs_request *mark, int errnum)
{
    prepare_mark(LIST_ENTRY(mark, struct fs_file, mark), "PUT", NULL,
                 REQUEST_FOREVER, renew_mark);
    request_send(mark, RENEW_MS);
}

static void on_opened(struct fs_request *mark, int errnum)
{
    struct fs_file *f = LIST_ENTRY(mark, struct fs_file, mark);
    /* Without `direct_io`, the kernel runs even a synchronous read with O_DIRECT in the
     * background, where no signal can interrupt it. */
    const struct fuse_file_info fi = {.fh = (uintptr_t)f,
                                      .direct_io = f->is_direct,
                                      .keep_cache = 1,
                                      .noflush = 1};

    if (errnum != 0) {
        fuse_reply_err(mark->req, errnum);
        close_file(f);
    } else if (fuse_reply_open(mark->req, &fi) != 0) {
        close_file(f);
    } else {
        renew_mark(mark, 0);
    }
}

/* The mount is read-only, so the kernel itself refuses to open a file for writing. */
void fs_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct fs_file *f = calloc(1, sizeof *f);
    const struct fs_file *sibling;
    uint64_t id;

    if (f == NULL || getrandom(&id, sizeof id, 0) != sizeof id) {
        fuse_reply_err(req, errno);
        free(f);
        return;
    }
    f->fs = fuse_req_userdata(req);
    f->inode = *fs_inode_get(req, ino);
    f->is_direct = (fi->flags & O_DIRECT) != 0;
    /* The files of an inode share a mark, because the node keeps only a few for each image. After
     * the last one is closed, the id changes, so that a late DELETE cannot remove a new mark. */
    sibling = find_sibling(f);
    f->client = sibling != NULL ? sibling->client : id;
    list_push_back(&f->fs->files, &f->node);
    prepare_mark(f, "PUT", req, fs_name_timeout_ms(f->fs), on_opened);
    request_send(&f->mark, 0);
}

void fs_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    close_file(file_of(fi));
    fuse_reply_err(req, 0);
}

void fs_close_files(struct fs *fs)
{
    LIST_FOREACH (it, tmp, &fs->files)
        close_file(LIST_ENTRY(it, struct fs_file, node));
}

/* ---- reading ---- */

/* A short reply would tell the kernel that the file ends there. */
static void on_read(struct fs_request *r, int errnum)
{
    if (errnum == 0 && (r->reply.status != 206 || r->reply.body.len != r->len))
        errnum = request_reject(r);
    if (errnum == 0)
        fuse_reply_buf(r->req, (const char *)r->reply.body.ptr, r->len);
    else
        reply_read_error(r->req, errnum);
    request_clear(r);
    free(r);
}

void fs_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
             struct fuse_file_info *fi)
{
    struct fs_file *f = file_of(fi);
    off_t left = f->inode.attr.st_size - offset;
    struct fs_request *r;

    if (left <= 0 || size == 0) {
        fuse_reply_buf(req, NULL, 0);
        return;
    }
    r = malloc(sizeof *r);
    if (r == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    request_init(r, f->fs->requests, req, f->fs->read_timeout_ms, on_read);
    r->offset = (uint64_t)offset;
    r->len = (uint64_t)left < size ? (size_t)left : size;
    r->running = &f->running;
    address_file(r, f, "/disk");
    path_query(&r->path, "timeout", NODE_WAIT_S);
    request_send(r, 0);
}

/* ---- SEEK_DATA and SEEK_HOLE ---- */

/* Move `at` through the file's window. Returns true if `at` is the result. */
static bool search_window(struct fs_seek *s)
{
    const struct fs_file *f = s->file;
    const struct range *zero = NULL;

    if (s->at < f->window.begin || s->at >= f->window.end)
        return false;
    for (size_t i = 0; i < f->zeros.len && zero == NULL; i++) {
        if (f->zeros.at[i].end > s->at)
            zero = &f->zeros.at[i];
    }
    if (s->wants_hole && zero == NULL)
        s->at = f->window.end;
    else if (s->wants_hole && zero->begin > s->at)
        s->at = zero->begin;
    else if (!s->wants_hole && zero != NULL && zero->begin <= s->at)
        s->at = zero->end;
    return s->at < f->window.end;
}

static void free_seek(struct fs_seek *s)
{
    request_clear(&s->request);
    free(s);
}

static void continue_seek(struct fs_seek *s, bool is_window_fresh)
{
    uint64_t size = (uint64_t)s->file->inode.attr.st_size;
    bool is_found = is_window_fresh && search_window(s);
    char offset[24];

    if (!is_found && s->at < size) {
        snprintf(offset, sizeof offset, "%" PRIu64, s->at);
        address_file(&s->request, s->file, "/zeros");
        path_query(&s->request.path, "offset", offset);
        request_send(&s->request, 0);
        return;
    }
    /* The end of a file counts as a hole. */
    if (s->at < size || s->wants_hole)
        fuse_reply_lseek(s->request.req, (off_t)(s->at < size ? s->at : size));
    else
        fuse_reply_err(s->request.req, ENXIO);
    free_seek(s);
}

/* Replace the file's window with the one in a response. Returns an error number. */
static int read_window(struct fs_seek *s, const json_t *response)
{
    struct fs_file *f = s->file;
    const json_t *zeros = json_object_get(response, "zeros");
    uint64_t end = api_u64(response, "end", 0), previous = s->at;

    if (end <= s->at || !json_is_array(zeros))
        return request_reject(&s->request);
    for (size_t i = 0; i < json_array_size(zeros); i++) {
        const json_t *item = json_array_get(zeros, i);
        struct range zero = {api_u64(item, "begin", 0),
                             api_u64(item, "end", 0)};

        if (zero.begin < previous || zero.end <= zero.begin || zero.end > end)
            return request_reject(&s->request);
        if (ranges_add(&f->zeros, zero.begin, zero.end) != ERR_OK)
            return ENOMEM;
        previous = zero.end;
    }
    f->window = (struct range){s->at, end};
    return 0;
}

static void on_zeros(struct fs_request *r, int errnum)
{
    struct fs_seek *s = LIST_ENTRY(r, struct fs_seek, request);
    struct fs_file *f = s->file;
    json_auto_t *response = errnum == 0 ? request_parse(r) : NULL;
    /* Reporting a hole as data is always correct. */
    bool is_unknown = errnum == EHOSTDOWN;

    ranges_clear(&f->zeros);
    f->zeros_ms = clock_mono_ms();
    f->window = (struct range){0, is_unknown ? INT64_MAX : 0};
    if (errnum == 0)
        errnum = read_window(s, response);
    if (errnum == 0 || is_unknown) {
        continue_seek(s, true);
    } else {
        reply_read_error(r->req, errnum);
        free_seek(s);
    }
}

/* The kernel handles all other values of `whence`. */
void fs_lseek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
              struct fuse_file_info *fi)
{
    struct fs_file *f = file_of(fi);
    bool is_inside = offset >= 0 && offset < f->inode.attr.st_size;
    struct fs_seek *s = is_inside ? malloc(sizeof *s) : NULL;

    if (s == NULL) {
        fuse_reply_err(req, is_inside ? ENOMEM : ENXIO);
        return;
    }
    request_init(&s->request, f->fs->requests, req, fs_name_timeout_ms(f->fs),
                 on_zeros);
    /* qemu seeks in its main loop. */
    s->request.is_optional = true;
    s->file = f;
    s->at = (uint64_t)offset;
    s->wants_hole = whence == SEEK_HOLE;
    continue_seek(s, clock_mono_ms() - f->zeros_ms < ZEROS_FRESH_MS);
}
