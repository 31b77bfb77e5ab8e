/* The page is written row by row while the client reads it. Its cost depends only on the number of
 * its rows, so a crawl reads each entry once.
 *
 * Crawlers follow every link, so the page links to nothing but its parent and its children. */
#include "server/api/folders/html_index.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/api/blobs/collection_open.h"
#include "server/http/reply.h"

#define BLOCK_BYTES 32768
#define SIZE_TEXT 32

/* STYLE_HASH is the SHA-256 hash of STYLE. A test compares the two. */
#define STYLE                                                                  \
    ":root{color-scheme:light dark;font:15px/1.5 system-ui,sans-serif}"        \
    "body{max-width:52rem;margin:2rem auto;padding:0 1rem}"                    \
    "h1{font-size:1.3rem}"                                                     \
    "table{width:100%;border-collapse:collapse;table-layout:fixed}"            \
    "h1,td{overflow-wrap:anywhere;white-space:pre-wrap}"                       \
    "th,td{padding:.35rem .5rem;text-align:left;"                              \
    "border-bottom:1px solid #8884}"                                           \
    "th+th,td+td{width:6rem;text-align:right;opacity:.75}"                     \
    "tr:hover td{background:#8882}"                                            \
    "a{color:#0b5cad;text-decoration:none}"                                    \
    "a:hover{text-decoration:underline}"                                       \
    "@media(prefers-color-scheme:dark){a{color:#7db8f5}}"
#define STYLE_HASH "zQ/5XJCBfr7GFy6xzhlAVrcVj350QWYR7DN3djC+F1Q="
#define INDEX_CSP                                                              \
    "default-src 'none'; style-src 'sha256-" STYLE_HASH "'; "                  \
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

struct html_index {
    struct collection_view *view; /* own reference */
    const struct collection_order *order;
    size_t begin, end;                 /* the entries below the folder */
    size_t offset;                     /* of the rows' names in their paths */
    struct collection_held_job *sizes; /* of the files; own reference */

    /* The subfolders are listed in a first pass, and the rest in a second one. */
    bool is_second_pass, has_ended;
    size_t at, file;
    struct buf text; /* not sent yet */
};

static void index_free(void *state)
{
    struct html_index *x = state;

    collection_view_unref(x->view);
    if (x->sizes != NULL)
        job_unref(&x->sizes->job);
    buf_clear(&x->text);
    free(x);
}

/* ---- HTML -------------------------------------------------------------------*/

/* U+FFFD replaces invisible characters and bytes that are not UTF-8. */
static enum err add_text(struct buf *out, struct slice text)
{
    enum err e = ERR_OK;

    for (size_t i = 0, len; i < text.len && e == ERR_OK; i += len) {
        const uint8_t *at = text.ptr + i;

        len = utf8_len(at, text.len - i);
        if (len == 0 || !utf8_is_text(at, len))
            e = buf_printf(out, "\xef\xbf\xbd");
        else if (strchr("<>&\"'", *at) != NULL)
            e = buf_printf(out, "&#%d;", *at);
        else
            e = buf_add(out, at, len);
        len += len == 0;
    }
    return e;
}

static enum err add_link(struct buf *out, struct slice name, const char *suffix)
{
    enum err e = buf_printf(out, "<a href=\"");

    for (size_t i = 0; i < name.len && e == ERR_OK; i++) {
        uint8_t ch = name.ptr[i];
        bool is_plain = (ch >= '0' && ch <= '9') || (ch >= 'a' && ch <= 'z') ||
                        (ch >= 'A' && ch <= 'Z') || ch == '-' || ch == '.' ||
                        ch == '_';

        e = is_plain ? buf_add_u8(out, ch) : buf_printf(out, "%%%02X", ch);
    }
    if (e == ERR_OK)
        e = buf_printf(out, "%s\">", suffix);
    if (e == ERR_OK)
        e = add_text(out, name);
    return e == ERR_OK ? buf_printf(out, "%s</a>", suffix) : e;
}

static enum err add_head(struct buf *out, struct slice title, bool has_parent)
{
    enum err e = buf_printf(
        out,
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
        "<meta name=\"viewport\" content=\"width=device-width\">\n"
        "<style>%s</style>\n<title>",
        STYLE);

    if (e == ERR_OK)
        e = add_text(out, title);
    if (e == ERR_OK)
        e = buf_printf(out, "</title>\n<h1>");
    if (e == ERR_OK)
        e = add_text(out, title);
    if (e != ERR_OK)
        return e;
    return buf_printf(out, "</h1>\n<table><tr><th>Name<th>Size</tr>\n%s",
                      has_parent ? "<tr><td><a href=\"../\">../</a><td></tr>\n"
                                 : "");
}

static void format_size(uint64_t bytes, char out[static SIZE_TEXT])
{
    static const char *const units[] = {"B",   "KiB", "MiB", "GiB",
                                        "TiB", "PiB", "EiB"};
    double value = (double)bytes;
    size_t i = 0;

    for (; value >= 1024; i++)
        value /= 1024;
    snprintf(out, SIZE_TEXT, "%.*f %s", i > 0, value, units[i]);
}

static enum err add_row(struct html_index *x, const struct manifest_entry *e,
                        const struct collection_row_range *row)
{
    struct slice name = {e->path.ptr + x->offset, row->path_len - x->offset};
    char size[SIZE_TEXT] = "";
    enum err err = buf_printf(&x->text, "<tr><td>");

    if (err == ERR_OK && !row->is_folder && e->kind == MANIFEST_LINK) {
        err = add_text(&x->text, name);
        if (err == ERR_OK)
            err = buf_printf(&x->text, " &rarr; ");
        if (err == ERR_OK)
            err = add_text(&x->text, e->target);
    } else if (err == ERR_OK) {
        err = add_link(&x->text, name, row->is_folder ? "/" : "");
        if (!row->is_folder)
            format_size(x->sizes->at[x->file++].size, size);
    }
    return err == ERR_OK ? buf_printf(&x->text, "<td>%s</tr>\n", size) : err;
}

static enum err add_next(struct html_index *x)
{
    struct collection_row_range row;

    if (x->at == x->end) {
        x->has_ended = x->is_second_pass;
        x->is_second_pass = true;
        x->at = x->begin;
        return x->has_ended ? buf_printf(&x->text, "</table>\n") : ERR_OK;
    }
    row = collection_order_row(x->order, x->at, x->offset);
    x->at = row.end;
    return row.is_folder != x->is_second_pass
               ? add_row(x, x->order->at[row.begin], &row)
               : ERR_OK;
}

static ssize_t read_page(void *state, uint64_t pos, char *out, size_t max)
{
    struct html_index *x = state;

    while (x->text.len < max && !x->has_ended)
        if (add_next(x) != ERR_OK)
            return MHD_CONTENT_READER_END_WITH_ERROR;
    if (x->text.len == 0)
        return MHD_CONTENT_READER_END_OF_STREAM;
    max = x->text.len < max ? x->text.len : max;
    memcpy(out, x->text.ptr, max);
    buf_drop_front(&x->text, max);
    return (ssize_t)max;
}

/* ---- the call ---------------------------------------------------------------*/

static void sizes_found(struct call *c)
{
    struct html_index *x = c->state;
    struct MHD_Response *response;

    if (!collection_held_bytes(c->job, &(uint64_t){0})) {
        collection_reply_incomplete(c);
        return;
    }
    response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_BYTES,
                                                 read_page, x, index_free);
    if (response != NULL) {
        x->sizes = c->job;
        atomic_fetch_add(&x->sizes->job.refs, 1);
        c->state_free = NULL;
    }
    reply_unsized(c, 200, response);
    if (response == NULL)
        return;
    reply_header(c, "Content-Type", "text/html; charset=utf-8");
    reply_header(c, "Content-Security-Policy", INDEX_CSP);
}

/* Append the hashes of the folder's own files. */
static enum err list_files(const struct html_index *x, struct buf *out)
{
    enum err e = ERR_OK;

    for (size_t i = x->begin; i < x->end && e == ERR_OK;) {
        struct collection_row_range row =
            collection_order_row(x->order, i, x->offset);
        const struct manifest_entry *entry = x->order->at[i];

        if (!row.is_folder && entry->kind == MANIFEST_FILE)
            e = buf_add(out, &x->view->children[entry - x->view->list.entries],
                        HASH_SIZE);
        i = row.end;
    }
    return e;
}

/* Replaces c->state. NULL: out of memory. */
static struct html_index *new_index(struct call *c, struct slice path)
{
    const struct open_collection *open = c->state;
    struct html_index *x = calloc(1, sizeof *x);
    char hash[HASH_SHORT_SIZE];
    struct slice title = path;
    enum err e;

    if (x == NULL)
        return NULL;
    hash_format_short(&open->view->hash, hash);
    if (path.len == 0)
        title = open->item.names_len > 0 ? open->item.names[0]
                                         : slice_of_string(hash);
    x->view = collection_view_ref(open->view);
    x->order = collection_view_order(x->view);
    x->offset = path.len > 0 ? path.len + 1 : 0;
    buf_init(&x->text, SIZE_MAX);
    e = add_head(&x->text, title, path.len > 0);
    collection_close(c);
    c->state = x;
    c->state_free = index_free;
    return e == ERR_OK && x->order != NULL ? x : NULL;
}

void html_index_reply(struct call *c, struct slice path)
{
    bool is_complete = ((const struct open_collection *)c->state)->is_sized;
    struct html_index *x = new_index(c, path);
    struct buf hashes;

    buf_init(&hashes, SIZE_MAX);
    if (x != NULL &&
        !collection_order_folder(x->order, &path, &x->begin, &x->end))
        reply_problem(c, PROBLEM_FILE_NOT_FOUND, "%.400s", c->args[1]);
    /* rclone would silently skip the files that are missing. */
    else if (!is_complete)
        collection_reply_incomplete(c);
    else if (x == NULL || list_files(x, &hashes) != ERR_OK)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else if (collection_held_job(c, (const void *)hashes.ptr,
                                 hashes.len / HASH_SIZE) != NULL) {
        x->at = x->begin;
        call_run(c, SUBJECT_NODE, sizes_found);
    }
    buf_clear(&hashes);
}
