/* Finding a name, and listing names. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "server/files/files_int.h"

/* A page ends early after this many queries, each of which may have found only tombstones. */
#define ROUNDS_MAX 50

/* ---- one name -------------------------------------------------------------------*/

struct path_request {
    struct list_query query;
    file_found_fn *done;
    void *arg;
};

static enum err check_owner(struct list_query *q,
                            const struct file_entry *entry)
{
    const struct node *n = q->files->node;
    const char *writer = node_name_of(n, &entry->writer);

    if (!q->has_member || node_id_equal(&entry->writer, &q->member))
        return ERR_OK;
    err_set(&q->em, "The current version of %s was written by %s.",
            manifest_show(slice_of_string(entry->name)).text,
            *writer != '\0' ? writer : "another node");
    return ERR_MISMATCH;
}

/* The entries are in the order of their length, so the last match is the innermost. */
static void on_path(struct list_query *q, enum err e)
{
    struct path_request *f = LIST_ENTRY(q, struct path_request, query);
    struct file_found found = {.unheard = q->unheard};
    struct file_entry entry, match;
    struct cursor c;

    cursor_init(&c, q->merged.entries.ptr, q->merged.entries.len);
    while (e == ERR_OK && file_entry_read(&c, &entry)) {
        found.is_deleted |= entry.kind == FILE_DELETED;
        if (entry.kind == FILE_FOLDER ||
            (entry.kind == FILE_PLAIN &&
             strcmp(entry.name, q->selector.name) == 0)) {
            match = entry;
            found.entry = &match;
        }
    }
    if (e == ERR_OK)
        e = found.entry != NULL ? check_owner(q, found.entry) : ERR_NOT_FOUND;
    f->done(e, &found, &q->em, f->arg);
    query_clear(q);
    free(f);
}

void file_list_find(struct cluster_files *files, const char *path,
                    const struct file_lookup *how, file_found_fn *done,
                    void *arg)
{
    struct path_request *f = calloc(1, sizeof *f);

    assert(file_name_fault(slice_of_string(path)) == NULL);
    if (f == NULL) {
        done(ERR_NOMEM, &(struct file_found){0}, &(struct errmsg){0}, arg);
        return;
    }
    f->done = done;
    f->arg = arg;
    f->query.files = files;
    f->query.purpose = how->is_local ? QUERY_LOCAL : QUERY_READ;
    f->query.has_member = how->has_owner;
    f->query.member = how->owner;
    f->query.done = on_path;
    snprintf(f->query.selector.name, FILE_NAME_SIZE, "%s", path);
    query_start(&f->query);
}

/* ---- a page ---------------------------------------------------------------------*/

struct page_request {
    struct list_query query; /* its `from` is where the page continues */
    size_t missing;          /* names */
    unsigned rounds;
    bool is_last;
    struct buf entries;
    file_page_fn *done;
    void *arg;
};

/* Take the names that all responses cover, and advance `from`. */
static enum err take_names(struct page_request *l)
{
    struct file_selector *s = &l->query.selector;
    const struct file_selection *merged = &l->query.merged;
    const bool is_cut = merged->end[0] != '\0';
    struct file_entry entry;
    struct cursor c;
    enum err e = ERR_OK;

    cursor_init(&c, merged->entries.ptr, merged->entries.len);
    while (e == ERR_OK && file_entry_read(&c, &entry) &&
           (!is_cut || strcmp(entry.name, merged->end) < 0)) {
        if (entry.kind == FILE_DELETED || strcmp(entry.name, s->from) < 0)
            continue;
        if (l->missing == 0)
            return ERR_OK;
        l->missing--;
        file_position_after(s, entry.name, s->from);
        e = file_entry_write(&entry, &l->entries);
    }
    l->is_last = !is_cut;
    if (strcmp(merged->end, s->from) > 0)
        memcpy(s->from, merged->end, sizeof s->from);
    return e;
}

static void on_page(struct list_query *q, enum err e)
{
    struct page_request *l = LIST_ENTRY(q, struct page_request, query);

    if (e == ERR_OK)
        e = take_names(l);
    if (e == ERR_OK && !l->is_last && l->missing > 0 &&
        ++l->rounds < ROUNDS_MAX) {
        /* A member that lags may have many names that the others know to be deleted. */
        q->selector.limit = min_u64(q->selector.limit * 4, FILE_PAGE_MAX);
        query_start(q);
        return;
    }
    l->done(e,
            e == ERR_OK
                ? &(struct file_page){{l->entries.ptr, l->entries.len},
                                      l->is_last ? "" : q->selector.from}
                : NULL,
            &q->em, l->arg);
    query_clear(q);
    buf_clear(&l->entries);
    free(l);
}

static void start_listing(struct cluster_files *f,
                          const struct file_selector *s,
                          enum query_purpose purpose, file_page_fn *done,
                          void *arg)
{
    struct page_request *l = calloc(1, sizeof *l);

    assert(s->limit > 0 && s->limit <= FILE_PAGE_MAX);
    if (l == NULL) {
        done(ERR_NOMEM, NULL, &(struct errmsg){0}, arg);
        return;
    }
    l->done = done;
    l->arg = arg;
    l->missing = s->limit;
    buf_init(&l->entries, (size_t)FILE_PAGE_MAX * FILE_ENTRY_MAX);
    l->query.files = f;
    l->query.purpose = purpose;
    l->query.selector = *s;
    l->query.done = on_page;
    query_start(&l->query);
}

void file_list_page(struct cluster_files *f, const struct file_selector *s,
                    const struct file_lookup *how, file_page_fn *done,
                    void *arg)
{
    start_listing(f, s, how->is_local ? QUERY_LOCAL : QUERY_READ, done, arg);
}

void file_list_page_for_write(struct cluster_files *f,
                              const struct file_selector *s, file_page_fn *done,
                              void *arg)
{
    start_listing(f, s, QUERY_WRITE, done, arg);
}
