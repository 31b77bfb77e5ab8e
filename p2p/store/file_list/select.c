/* Selections from the entries. A selection is a function of the selector and the entries alone, so two
 * members can compare its hash instead of exchanging it. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "store/doc_int.h"
#include "store/file_list/tables.h"
#include "store/store_int.h"

/* A page ends after this many names, even if none has matched. A request ends after the selector with
 * which it has reached that number, or FILE_SELECTION_MAX bytes. */
#define LOOKS_MAX 20000
#define PAGE_BYTES (FILE_SELECTION_MAX / 2)

_Static_assert((FILE_NAME_MAX / 2) * FILE_ENTRY_MAX <= FILE_SELECTION_MAX,
               "the entries of a name and of all names above it must fit");

void file_selection_init(struct file_selection *s)
{
    buf_init(&s->entries, FILE_SELECTION_MAX);
    s->end[0] = '\0';
}

size_t file_level_len(const char *name, size_t prefix_len)
{
    const char *slash = strchr(name + prefix_len, '/');

    return slash != NULL ? (size_t)(slash - name) + 1 : 0;
}

void file_position_after(const struct file_selector *s, const char *name,
                         char out[static FILE_POSITION_SIZE])
{
    size_t len = s->is_level ? file_level_len(name, strlen(s->name)) : 0;

    /* No name contains a NUL, so no name lies between a name and that name with the byte 1 appended. */
    if (len == 0)
        snprintf(out, FILE_POSITION_SIZE, "%s\1", name);
    else
        snprintf(out, FILE_POSITION_SIZE, "%.*s%c", (int)len - 1, name,
                 '/' + 1);
}

/* ---- a path -------------------------------------------------------------------*/

static enum err select_path(struct db *db, const char *path,
                            struct file_selection *out, size_t *looks)
{
    size_t len = strlen(path);
    char name[FILE_NAME_SIZE];
    struct file_entry entry;
    enum err e = ERR_OK;

    for (size_t end = 1; end <= len && e == ERR_OK; end++) {
        if (end < len && path[end] != '/')
            continue;
        memcpy(name, path, end);
        name[end] = '\0';
        ++*looks;
        e = file_entries_get(db, name, &entry);
        if (e == ERR_OK)
            e = file_entry_write(&entry, &out->entries);
        else if (e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    return e;
}

/* ---- a page -------------------------------------------------------------------*/

struct page_walk {
    const struct file_selector *selector;
    struct file_selection *out;
    struct slice prefix, text; /* `text` is in lower case */
    size_t names, looks;
    char position[FILE_POSITION_SIZE]; /* bound to the statement */
};

static bool contains_text(const struct page_walk *w, struct slice name)
{
    uint8_t folded[NAME_FOLDED_MAX(FILE_NAME_MAX)];
    size_t len;

    if (w->text.len == 0)
        return true;
    len = name_fold(name.ptr + w->prefix.len, name.len - w->prefix.len, folded);
    return memmem(folded, len, w->text.ptr, w->text.len) != NULL;
}

static bool is_page_full(const struct page_walk *w)
{
    return w->names == w->selector->limit || w->looks == LOOKS_MAX ||
           w->out->entries.len >= PAGE_BYTES;
}

/* Add the statement's present row to the page. The statement may be restarted at a later position. */
static enum err add_to_page(struct page_walk *w, sqlite3_stmt *st)
{
    struct file_entry entry;
    enum err e = file_columns_read(st, &entry);

    if (e == ERR_OK)
        e = file_entry_write(&entry, &w->out->entries);
    if (e != ERR_OK || entry.kind == FILE_DELETED)
        return e;
    w->names++;
    if (w->selector->is_level &&
        file_level_len(entry.name, w->prefix.len) > 0) {
        sqlite3_reset(st);
        file_position_after(w->selector, entry.name, w->position);
        place_bind_bytes(st, 1, slice_of_string(w->position));
    }
    return ERR_OK;
}

static enum err select_page(struct db *db, const struct file_selector *s,
                            struct file_selection *out, size_t *looks)
{
    uint8_t text[NAME_FOLDED_MAX(FILE_TEXT_MAX)];
    struct page_walk w = {
        .selector = s,
        .out = out,
        .prefix = slice_of_string(s->name),
        .text = {text, name_fold(s->text, strlen(s->text), text)}};
    sqlite3_stmt *st =
        file_statement(db, DB_FILE_ENTRY_WALK,
                       strcmp(s->from, s->name) > 0 ? s->from : s->name);
    enum err e = ERR_OK;

    while (e == ERR_OK && db_next(db, st, &e)) {
        struct slice name = place_column(st, 0);

        if (name.len == 0 || name.len > FILE_NAME_MAX) {
            e = ERR_CORRUPT;
        } else if (!slice_has_prefix(name, w.prefix)) {
            break;
        } else if (is_page_full(&w)) {
            memcpy(out->end, name.ptr, name.len);
            out->end[name.len] = '\0';
            break;
        } else {
            w.looks++;
            e = contains_text(&w, name) ? add_to_page(&w, st) : ERR_OK;
        }
    }
    sqlite3_reset(st);
    *looks += w.looks;
    return e;
}

/* ---- requests -------------------------------------------------------------------*/

struct select_op {
    struct job job;
    struct file_select *request;
    store_done_fn *done;
    void *arg;
};

static enum err run_selectors(struct job *j, struct db *db)
{
    struct file_select *r = LIST_ENTRY(j, struct select_op, job)->request;
    size_t looks = 0, bytes = 0;
    enum err e = ERR_OK;

    for (r->answered = 0; e == ERR_OK && r->answered < r->len &&
                          looks < LOOKS_MAX && bytes < FILE_SELECTION_MAX;
         r->answered++) {
        const struct file_selector *s = &r->selectors[r->answered];
        struct file_selection *out = &r->selections[r->answered];

        assert(s->limit <= FILE_PAGE_MAX);
        out->entries.len = 0;
        out->end[0] = '\0';
        e = s->limit == 0 ? select_path(db, s->name, out, &looks)
                          : select_page(db, s, out, &looks);
        bytes += out->entries.len;
    }
    return e;
}

static void end_select(struct job *j)
{
    struct select_op *op = LIST_ENTRY(j, struct select_op, job);

    op->done(j->err, op->arg);
    op_free(op);
}

void store_files_select(struct store *s, struct file_select *request,
                        store_done_fn *done, void *arg)
{
    struct select_op *op = op_new(s, sizeof *op);

    assert(request->len > 0);
    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->request = request;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, end_select);
    else
        job_read_committed(&op->job, run_selectors, end_select);
}
