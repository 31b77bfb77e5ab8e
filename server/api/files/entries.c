/* GET /blobs/{hash}/entries: one level of a folder, or a search below it.
 *
 * In the order of paths, everything below a folder is one range of entries. A row of the response
 * is such a range, or a single entry. Only the files in the rows of the page are looked up, and for
 * the total of a subfolder's first page, all files below it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/files/files.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct listing {
    struct collection_view *view; /* own reference */
    const struct collection_order *order;
    struct slice root, path;
    size_t begin, end; /* the entries below `path` */
    uint8_t text[NAME_FOLDED_MAX(STORE_NAME_MAX)]; /* of the search, folded */
    size_t text_len;
    struct collection_row_range *rows; /* folders first */
    size_t len;
    size_t first, last; /* the rows of the page */
    bool is_sized;      /* `bytes` is known */
    bool wants_bytes;   /* all files in [begin, end) are looked up */
    uint64_t bytes;
    uint8_t given[URI_MAX]; /* the bytes of `path` */
};

static void listing_free(void *state)
{
    struct listing *l = state;

    collection_view_unref(l->view);
    free(l->rows);
    free(l);
}

/* ---- rows ------------------------------------------------------------------*/

static const struct manifest_entry *entry_at(const struct listing *l, size_t i)
{
    return l->order->at[i];
}

static struct slice last_part(const uint8_t *path, size_t len)
{
    const uint8_t *slash = memrchr(path, '/', len);
    const uint8_t *name = slash != NULL ? slash + 1 : path;

    return (struct slice){name, (size_t)(path + len - name)};
}

static void add_level(struct listing *l, bool is_folder)
{
    size_t offset = l->path.len > 0 ? l->path.len + 1 : 0;

    for (size_t i = l->begin; i < l->end;) {
        struct collection_row_range row =
            collection_order_row(l->order, i, offset);

        if (row.is_folder == is_folder)
            l->rows[l->len++] = row;
        i = row.end;
    }
}

/* The files and links whose names contain the text. */
static void add_matches(struct listing *l)
{
    uint8_t folded[NAME_FOLDED_MAX(MANIFEST_PART_MAX)];

    for (size_t i = l->begin; i < l->end; i++) {
        const struct manifest_entry *e = entry_at(l, i);
        struct slice name = last_part(e->path.ptr, e->path.len);

        if (e->kind != MANIFEST_FOLDER && name.len <= MANIFEST_PART_MAX &&
            memmem(folded, name_fold(name.ptr, name.len, folded), l->text,
                   l->text_len) != NULL)
            l->rows[l->len++] = (struct collection_row_range){
                (uint32_t)i, (uint32_t)i + 1, (uint32_t)e->path.len, false};
    }
}

/* ---- the response ----------------------------------------------------------*/

static const struct hash *hash_at(const struct listing *l, size_t i)
{
    return &l->view->children[entry_at(l, i) - l->view->list.entries];
}

/* Append the hashes of the files in [begin, end), or only count them if `out` is NULL. */
static size_t list_files(const struct listing *l, size_t begin, size_t end,
                         struct hash *out)
{
    size_t len = 0;

    for (size_t i = begin; i < end; i++) {
        if (entry_at(l, i)->kind != MANIFEST_FILE)
            continue;
        if (out != NULL)
            out[len] = *hash_at(l, i);
        len++;
    }
    return len;
}

struct sum {
    uint64_t bytes;
    bool is_sized, is_held;
};

static struct sum add_up(const struct store_presence *at, size_t len)
{
    struct sum sum = {.is_sized = true, .is_held = true};

    for (size_t i = 0; i < len; i++) {
        sum.bytes += at[i].size;
        sum.is_sized &= at[i].is_complete || at[i].size > 0;
        sum.is_held &= at[i].is_complete;
    }
    return sum;
}

/* `held` begins with the `files` files of the row. */
static json_t *json_row(const struct listing *l,
                        const struct collection_row_range *row,
                        const struct store_presence *held, size_t files)
{
    const struct manifest_entry *e = entry_at(l, row->begin);
    struct slice path = {e->path.ptr, row->path_len};
    struct slice name = last_part(path.ptr, path.len);
    struct sum sum = add_up(held, files);
    bool is_link = !row->is_folder && e->kind == MANIFEST_LINK;
    json_t *v = json_pack(
        "{s:o, s:s, s:o, s:o, s:b}", "name", json_file_name(&name), "kind",
        row->is_folder ? "folder"
        : is_link      ? "link"
                       : "file",
        "size", sum.is_sized ? json_u64(sum.bytes) : json_null(), "files",
        json_u64(files), "held", (int)sum.is_held);

    v = json_put_bytes(v, "path", "path_b64", &path);
    if (is_link)
        return json_put_bytes(v, "target", "target_b64", &e->target);
    return row->is_folder
               ? v
               : json_put(v, "hash", json_hash(hash_at(l, row->begin)));
}

static void page_answered(struct call *c)
{
    const struct collection_held_job *job = c->job;
    const struct store_presence *held = job->at;
    struct listing *l = c->state;
    json_t *items = json_array(), *page;
    size_t files = 0;
    char next[24];

    for (size_t i = 0; i < l->len; i++) {
        size_t count = list_files(l, l->rows[i].begin, l->rows[i].end, NULL);
        bool is_shown = i >= l->first && i < l->last;

        if (is_shown)
            items = json_push(items, json_row(l, &l->rows[i], held, count));
        if (is_shown || l->wants_bytes)
            held += count;
        files += count;
    }
    if (l->wants_bytes) {
        struct sum sum = add_up(job->at, job->len);

        l->is_sized = sum.is_sized;
        l->bytes = sum.bytes;
    }
    page = json_pack("{s:o, s:{s:o, s:o, s:o}}", "items", items, "total",
                     "items", json_u64(l->len), "files", json_u64(files),
                     "bytes", l->is_sized ? json_u64(l->bytes) : json_null());
    page = json_put_bytes(page, "root", "root_b64", &l->root);
    page = json_put_bytes(page, "path", "path_b64", &l->path);
    snprintf(next, sizeof next, "%zu", l->last);
    reply_page_object(c, page, l->last < l->len ? next : NULL);
}

static void look_up_page(struct call *c, const struct listing *l)
{
    struct hash *hashes = malloc((l->end - l->begin + 1) * sizeof *hashes);
    size_t len = 0, end = l->wants_bytes ? l->len : l->last;

    if (hashes == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    for (size_t i = l->first; i < end; i++)
        len += list_files(l, l->rows[i].begin, l->rows[i].end, hashes + len);
    if (collection_held_job(c, hashes, len) != NULL)
        call_run(c, SUBJECT_NODE, page_answered);
    free(hashes);
}

/* ---- the request -----------------------------------------------------------*/

/* False: replied. */
static bool read_place(struct call *c, struct listing *l,
                       const struct slice *place)
{
    const char *path = uri_param(&c->uri, "path");
    const char *base64 = uri_param(&c->uri, "path_b64");
    char text[STORE_NAME_MAX + 1];

    if (!read_text_param(c, "q", text, sizeof text))
        return false;
    l->text_len = name_fold(text, strlen(text), l->text);
    l->path = l->root = collection_order_top(l->order);
    if (place != NULL)
        l->path = (struct slice){memcpy(l->given, place->ptr, place->len),
                                 place->len};
    if (path != NULL && *path != '\0')
        l->path = slice_of_string(path);
    if (base64 != NULL) {
        l->path.ptr = l->given;
        if (base64_parse(base64, strlen(base64), l->given, &l->path.len) !=
            ERR_OK)
            return refuse_param(c, "path_b64", "the value must be base64");
    }
    if (collection_order_folder(l->order, &l->path, &l->begin, &l->end))
        return true;
    reply_problem(c, PROBLEM_FILE_NOT_FOUND, "It has no folder \"%.400s\".",
                  base64 != NULL ? base64 : path);
    return false;
}

void reply_folder_level(struct call *c, const struct slice *path)
{
    const struct open_collection *open = c->state;
    struct listing *l = calloc(1, sizeof *l);
    struct entry_page page;

    if (l == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    l->view = collection_view_ref(open->view);
    l->is_sized = open->is_sized;
    l->bytes = open->bytes;
    collection_close(c);
    c->state = l;
    c->state_free = listing_free;
    l->order = collection_view_order(l->view);
    l->rows = malloc((l->view->list.len + 1) * sizeof *l->rows);
    if (l->order == NULL || l->rows == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    if (!read_place(c, l, path))
        return;
    if (l->text_len > 0) {
        add_matches(l);
    } else {
        add_level(l, true);
        add_level(l, false);
    }
    if (!read_entry_page(c, l->len, &page))
        return;
    l->first = page.begin;
    l->last = page.end;
    l->is_sized &= l->text_len == 0 && l->path.len == l->root.len;
    l->wants_bytes = !l->is_sized && l->first == 0;
    look_up_page(c, l);
}

static void list_level(struct call *c)
{
    reply_folder_level(c, NULL);
}

void handle_file_entries(struct call *c)
{
    collection_open(c, list_level);
}
