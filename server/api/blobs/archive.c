#include "server/api/blobs/archive.h"
#include "server/daemon.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "server/api/blobs/blob_reader.h"
#include "server/api/blobs/zip_writer.h"
#include "server/http/job.h"
#include "server/http/server.h"
#include "store/read/blob_read.h"
#include "store/store.h"

#define PIECE_BYTES (128u << 10) /* bytes of a file per write */
#define BLOCK_BYTES (256u << 10) /* maximum bytes per read callback */
#define OPEN_AHEAD 32            /* files opened by one job */

/* ---- on the loop: open the next files -------------------------------------*/

struct open_file {
    struct open_files_job *owner;
    struct blob *blob; /* own reference; NULL: omitted, taken or unreadable */
};

struct open_files_job {
    struct http_job job;
    struct collection_view *view; /* own reference */
    size_t begin, len;            /* entries */
    /* ---- */
    size_t waiting;
    struct open_file at[OPEN_AHEAD];
};

static void end_of_one(struct open_files_job *open)
{
    if (--open->waiting == 0)
        job_finish(&open->job, ERR_OK);
}

static void file_got(enum err e, struct blob *b, void *arg)
{
    struct open_file *file = arg;

    file->blob = b;
    end_of_one(file->owner);
}

static void open_files_run(void *arg)
{
    struct open_files_job *open = arg;

    open->waiting = 1;
    for (size_t i = 0; i < open->len; i++) {
        if (open->view->list.entries[open->begin + i].fault != NULL)
            continue;
        open->at[i].owner = open;
        open->waiting++;
        store_get(open->job.node->store, &open->view->children[open->begin + i],
                  file_got, &open->at[i]);
    }
    end_of_one(open);
}

static void open_files_release(void *arg)
{
    struct open_files_job *open = arg;

    for (size_t i = 0; i < open->len; i++)
        blob_unref(open->at[i].blob);
    collection_view_unref(open->view);
}

/* ---- http: the archive ----------------------------------------------------*/

/* Links come after the files, so that no file is written through a link. In tar,
 * folders come last, because their modes may forbid writing. In zip they come first,
 * because unzip sets the mode and time of a folder only if the folder's own entry
 * creates it. */
enum archive_part {
    PART_ZIP_FOLDERS,
    PART_FILES,
    PART_LINKS,
    PART_TAR_FOLDERS,
    PART_END,
    PART_OVER
};

struct archive_reader {
    struct api *api;
    struct MHD_Connection *conn;
    struct collection_view *view; /* own reference */
    struct archive_options options;
    time_t time;
    struct zip_writer zip;
    /* For tar, like the next two fields; libarchive needs UTF-8. */
    locale_t text;
    struct archive *archive;
    struct archive_entry *entry;

    struct buf out;  /* output of the archive writer */
    size_t out_at;   /* bytes of `out` already sent */
    bool has_failed; /* the response breaks off after `out` */
    bool is_dropped; /* the remaining output is discarded */

    enum archive_part part;
    size_t next;                 /* the next entry to check in this part */
    struct open_files_job *open; /* NULL: none */
    struct blob *blob;           /* the file being written; NULL: none */
    uint64_t at, checked_to;     /* offsets in `blob` */
    uint8_t piece[PIECE_BYTES];
};

static la_ssize_t on_written(struct archive *a, void *arg, const void *bytes,
                             size_t len)
{
    struct archive_reader *r = arg;

    if (r->is_dropped || buf_add(&r->out, bytes, len) != ERR_OK)
        return -1;
    return (la_ssize_t)len;
}

static void archive_reader_free(void *cls)
{
    struct archive_reader *r = cls;

    if (r->open != NULL)
        job_unref(&r->open->job);
    blob_unref(r->blob);
    collection_view_unref(r->view);
    archive_entry_free(r->entry);
    /* libarchive would pad an unfinished file with zeros. Refusing its first write
     * stops that, whereas archive_write_fail() would leak memory. */
    r->is_dropped = true;
    archive_write_free(r->archive);
    if (r->text != (locale_t)0)
        freelocale(r->text);
    zip_clear(&r->zip);
    buf_clear(&r->out);
    free(r);
}

/* The archive is not compressed: compression is usually slower than the network, and
 * most large files are compressed already. */
static bool open_archive(struct archive_reader *r)
{
    struct archive *a;

    if (r->options.format == ARCHIVE_ZIP) {
        zip_init(&r->zip, &r->out);
        return true;
    }
    a = r->archive = archive_write_new();
    r->entry = archive_entry_new();
    r->text = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    if (a == NULL || r->entry == NULL || r->text == (locale_t)0)
        return false;
    archive_write_set_format_pax_restricted(a);
    archive_write_set_bytes_per_block(a, 0);
    return archive_write_open(a, r, NULL, on_written, NULL) == ARCHIVE_OK;
}

/* ---- http: entries --------------------------------------------------------*/

/* Some Windows programs treat "\" as a separator and "c:" as a drive, and unzip drops control
 * characters. */
static bool is_safe_in_zip(const struct slice *path)
{
    uint8_t text[MANIFEST_PATH_MAX];
    struct slice as_read = {text, 0};

    for (size_t i = 0; i < path->len; i++)
        if (!manifest_has_control(&(struct slice){path->ptr + i, 1}))
            text[as_read.len++] = path->ptr[i] == '\\' ? '/' : path->ptr[i];
    return manifest_path_fault(&as_read) == NULL &&
           (as_read.len < 2 || text[1] != ':');
}

const char *archive_entry_fault(const struct archive_options *o,
                                const struct manifest_entry *e)
{
    if (e->fault != NULL)
        return e->fault;
    if (o->format == ARCHIVE_ZIP && !is_safe_in_zip(&e->path))
        return "some zip programs would read the name as another path";
    if (e->kind != MANIFEST_LINK ||
        (o->keeps_links && manifest_is_target(&e->target)))
        return NULL;
    return manifest_link_fault(e);
}

static bool is_left_out(const struct archive_reader *r,
                        const struct manifest_entry *e)
{
    return archive_entry_fault(&r->options, e) != NULL;
}

static void copy_text(const struct slice *from,
                      char to[static MANIFEST_PATH_MAX + 1])
{
    memcpy(to, from->ptr, from->len);
    to[from->len] = '\0';
}

static bool write_header(struct archive_reader *r,
                         const struct manifest_entry *e, uint64_t size)
{
    static const unsigned types[] = {AE_IFREG, AE_IFDIR, AE_IFLNK};
    char path[MANIFEST_PATH_MAX + 1], target[MANIFEST_PATH_MAX + 1];
    locale_t before;
    int result;

    if (r->options.format == ARCHIVE_ZIP)
        return zip_begin(&r->zip, e, size,
                         e->mtime.is_known ? e->mtime.s : r->time) == ERR_OK;
    archive_entry_clear(r->entry);
    copy_text(&e->path, path);
    archive_entry_copy_pathname(r->entry, path);
    archive_entry_set_filetype(r->entry, types[e->kind]);
    archive_entry_set_perm(r->entry, e->kind == MANIFEST_LINK ? 0777 : e->mode);
    archive_entry_set_mtime(r->entry, e->mtime.is_known ? e->mtime.s : r->time,
                            e->mtime.ns);
    archive_entry_set_size(r->entry, (la_int64_t)size);
    if (e->kind == MANIFEST_LINK) {
        copy_text(&e->target, target);
        archive_entry_copy_symlink(r->entry, target);
    }
    before = uselocale(r->text);
    result = archive_write_header(r->archive, r->entry);
    uselocale(before);
    /* ARCHIVE_WARN means that the name is not valid UTF-8 and was written unchanged. */
    return result == ARCHIVE_OK || result == ARCHIVE_WARN;
}

static bool write_data(struct archive_reader *r, size_t len)
{
    if (r->options.format == ARCHIVE_ZIP)
        return zip_write(&r->zip, r->piece, len) == ERR_OK;
    return archive_write_data(r->archive, r->piece, len) == (la_ssize_t)len;
}

static bool finish_entry(struct archive_reader *r)
{
    if (r->options.format == ARCHIVE_ZIP)
        return zip_end(&r->zip) == ERR_OK;
    return archive_write_finish_entry(r->archive) == ARCHIVE_OK;
}

static bool finish_archive(struct archive_reader *r)
{
    if (r->options.format == ARCHIVE_ZIP)
        return zip_finish(&r->zip) == ERR_OK;
    return archive_write_close(r->archive) == ARCHIVE_OK;
}

/* Each step writes output or skips an entry. */
enum archive_step { STEP_ON, STEP_WAIT, STEP_OVER, STEP_FAILED };

static void next_part(struct archive_reader *r)
{
    r->part++;
    if (r->part == PART_TAR_FOLDERS && r->options.format == ARCHIVE_ZIP)
        r->part++;
    r->next = r->part == PART_FILES ? 0 : r->view->list.files;
}

static enum archive_step write_other(struct archive_reader *r)
{
    const struct collection *list = &r->view->list;
    enum manifest_kind kind =
        r->part == PART_LINKS ? MANIFEST_LINK : MANIFEST_FOLDER;
    const struct manifest_entry *e;

    if (r->next == list->len) {
        next_part(r);
        return STEP_ON;
    }
    e = &list->entries[r->next++];
    if (e->kind != kind || is_left_out(r, e) ||
        (write_header(r, e, 0) && finish_entry(r)))
        return STEP_ON;
    return STEP_FAILED;
}

/* ---- http: files ----------------------------------------------------------*/

/* Runs on the loop. Once the connection is resumed, the reader belongs to its HTTP
 * thread. */
static void on_opened(void *arg)
{
    struct http_job *job = arg;
    struct archive_reader *r = job->owner;

    api_resume(r->api, r->conn);
}

static enum archive_step open_files(struct archive_reader *r)
{
    size_t left = r->view->list.files - r->next;
    struct open_files_job *open =
        job_new(sizeof *open, open_files_run, open_files_release);

    if (open == NULL)
        return STEP_FAILED;
    open->view = collection_view_ref(r->view);
    open->begin = r->next;
    open->len = left < OPEN_AHEAD ? left : OPEN_AHEAD;
    open->job.owner = r;
    open->job.done = on_opened;
    r->open = open;
    /* Suspend the connection first, because the job may finish immediately. */
    if (!api_suspend(r->api, r->conn))
        return STEP_FAILED;
    daemon_post(api_daemon(r->api), &open->job);
    return STEP_WAIT;
}

static void close_files(struct archive_reader *r)
{
    job_unref(&r->open->job);
    r->open = NULL;
}

static enum archive_step begin_file(struct archive_reader *r)
{
    const struct manifest_entry *e = &r->view->list.entries[r->next];
    struct open_file *file = &r->open->at[r->next - r->open->begin];

    if (is_left_out(r, e)) {
        r->next++;
        return STEP_ON;
    }
    if (r->open->job.err != ERR_OK || file->blob == NULL ||
        !blob_is_complete(file->blob))
        return STEP_FAILED;
    r->next++;
    r->blob = file->blob;
    file->blob = NULL;
    r->at = r->checked_to = 0;
    return write_header(r, e, blob_size(r->blob, NULL)) ? STEP_ON : STEP_FAILED;
}

static enum archive_step write_piece(struct archive_reader *r)
{
    uint64_t size = blob_size(r->blob, NULL), left = size - r->at;
    size_t len = left < PIECE_BYTES ? (size_t)left : PIECE_BYTES;

    if (left == 0) {
        blob_unref(r->blob);
        r->blob = NULL;
        return finish_entry(r) ? STEP_ON : STEP_FAILED;
    }
    if (blob_check_ahead(r->blob, r->at, r->at + len, size, &r->checked_to) !=
        ERR_OK)
        return STEP_FAILED;
    if (blob_read(r->blob, r->at, r->piece, len) != ERR_OK ||
        !write_data(r, len))
        return STEP_FAILED;
    r->at += len;
    return STEP_ON;
}

/* The next files are opened before the current one is written, so that a node that stops during
 * the wait leaves an incomplete entry. */
static enum archive_step write_files(struct archive_reader *r)
{
    bool has_next = r->next < r->view->list.files;

    if (r->open != NULL && r->next == r->open->begin + r->open->len)
        close_files(r);
    if (r->open == NULL && has_next)
        return open_files(r);
    if (r->blob != NULL)
        return write_piece(r);
    if (has_next)
        return begin_file(r);
    next_part(r);
    return STEP_ON;
}

/* After a failure, make the output end inside an entry: announce a byte of the next file, unless
 * bytes of the current one are outstanding. Only a lack of memory prevents that. */
static void end_inside_entry(struct archive_reader *r)
{
    const struct collection *list = &r->view->list;

    if (r->part != PART_FILES ||
        (r->blob != NULL &&
         (r->at < blob_size(r->blob, NULL) || !finish_entry(r))))
        return;
    while (r->next < list->files && is_left_out(r, &list->entries[r->next]))
        r->next++;
    if (r->next < list->files)
        (void)write_header(r, &list->entries[r->next], 1);
}

/* ---- http: the response ---------------------------------------------------*/

static enum archive_step write_more(struct archive_reader *r)
{
    switch (r->part) {
    case PART_FILES:
        return write_files(r);
    case PART_ZIP_FOLDERS:
    case PART_LINKS:
    case PART_TAR_FOLDERS:
        return write_other(r);
    case PART_END:
        r->part = PART_OVER;
        return finish_archive(r) ? STEP_ON : STEP_FAILED;
    case PART_OVER:
        break;
    }
    return STEP_OVER;
}

static ssize_t hand_out(struct archive_reader *r, char *out, size_t max)
{
    size_t left = r->out.len - r->out_at;

    if (left > max)
        left = max;
    memcpy(out, r->out.ptr + r->out_at, left);
    r->out_at += left;
    return (ssize_t)left;
}

static ssize_t on_read_archive(void *cls, uint64_t pos, char *out, size_t max)
{
    struct archive_reader *r = cls;

    while (r->out_at == r->out.len) {
        enum archive_step step;

        if (r->has_failed)
            return blob_break_off(r->conn, &r->view->hash,
                                  "a file of this collection cannot be read");
        r->out_at = r->out.len = 0;
        step = write_more(r);
        if (step == STEP_WAIT)
            return 0;
        if (step == STEP_OVER)
            return MHD_CONTENT_READER_END_OF_STREAM;
        r->has_failed = step == STEP_FAILED;
        if (r->has_failed)
            end_inside_entry(r);
    }
    return hand_out(r, out, max);
}

struct MHD_Response *archive_response(struct api *api,
                                      struct MHD_Connection *conn,
                                      struct collection_view *v,
                                      const struct archive_options *o,
                                      uint64_t wall_ms)
{
    struct archive_reader *r = calloc(1, sizeof *r);
    struct MHD_Response *response = NULL;

    if (r == NULL)
        return NULL;
    r->api = api;
    r->conn = conn;
    r->view = collection_view_ref(v);
    r->options = *o;
    r->part = o->format == ARCHIVE_ZIP ? PART_ZIP_FOLDERS : PART_FILES;
    r->next = o->format == ARCHIVE_ZIP ? v->list.files : 0;
    r->time = (time_t)(wall_ms / 1000);
    buf_init(&r->out, SIZE_MAX);
    if (open_archive(r))
        response = MHD_create_response_from_callback(
            MHD_SIZE_UNKNOWN, BLOCK_BYTES, on_read_archive, r,
            archive_reader_free);
    if (response == NULL)
        archive_reader_free(r);
    return response;
}
