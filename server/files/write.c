/* Writing or deleting a name.
 *
 *     a folder: list the names below it -> query the path -> commit -> send the entry
 *
 * The queries store what the members know, so that the commit can date the write after it, and can find
 * a conflict with a folder. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/files/files_int.h"

struct write_request {
    struct list_query query;
    struct file_put *write;
    struct file_entry seen;
    file_list_done_fn *done;
    void *arg;
};

static void end_write(struct write_request *w, enum err e,
                      const struct errmsg *em)
{
    w->write->seen = NULL;
    w->done(e, em, w->arg);
    query_clear(&w->query);
    free(w);
}

void file_list_explain_conflict(const char *name, const char *other,
                                struct errmsg *em)
{
    const struct shown_path shown = manifest_show(slice_of_string(name));
    const struct shown_path obstacle = manifest_show(slice_of_string(other));

    if (file_name_is_below(name, other))
        err_set(em,
                "%s is inside the folder %s, which can only be replaced or "
                "deleted as a whole.",
                shown.text, obstacle.text);
    else if (file_name_is_below(other, name))
        err_set(em,
                "%s cannot be a folder, because the name %s exists. Delete "
                "the names below it first, or choose another name.",
                shown.text, obstacle.text);
}

bool file_list_is_isolated(const struct cluster_files *f)
{
    return f->is_isolated;
}

static void on_committed(enum err e, void *arg)
{
    struct write_request *w = arg;
    struct cluster_files *f = w->query.files;

    f->is_isolated = w->query.responded == 0 && f->responders.permanent > 0;
    if (e == ERR_OK) {
        spread_entry(f, &w->write->entry);
        file_list_report_change(f, &w->write->entry);
    } else if (e == ERR_CONFLICT) {
        file_list_explain_conflict(w->write->entry.name,
                                   w->write->previous.name, &w->query.em);
    }
    end_write(w, e, &w->query.em);
    f->pending--;
}

static void on_path(struct list_query *q, enum err e)
{
    struct write_request *w = LIST_ENTRY(q, struct write_request, query);
    struct cluster_files *f = q->files;
    struct cursor c;

    if (e == ERR_OK && file_list_home(f) == 0) {
        query_start(q); /* the list has moved meanwhile */
        return;
    }
    if (e != ERR_OK) {
        end_write(w, e, &q->em);
        return;
    }
    cursor_init(&c, q->merged.entries.ptr, q->merged.entries.len);
    while (file_entry_read(&c, &w->seen))
        if (strcmp(w->seen.name, q->selector.name) == 0)
            w->write->seen = &w->seen; /* the last entry */
    w->write->home = f->home;
    f->pending++;
    store_files_write(f->node->store, w->write, on_committed, w);
}

static void on_names_below(enum err e, const struct file_page *page,
                           const struct errmsg *em, void *arg)
{
    struct write_request *w = arg;

    if (e == ERR_OK)
        query_start(&w->query);
    else
        end_write(w, e, em);
}

void file_list_write(struct cluster_files *f, struct file_put *write,
                     file_list_done_fn *done, void *arg)
{
    struct write_request *w = calloc(1, sizeof *w);
    struct file_selector below = {.limit = 1};

    if (w == NULL) {
        done(ERR_NOMEM, &(struct errmsg){0}, arg);
        return;
    }
    write->seen = NULL;
    write->entry.version = 0;
    write->entry.writer = f->node->key.id;
    w->write = write;
    w->done = done;
    w->arg = arg;
    w->query.files = f;
    w->query.purpose = QUERY_WRITE;
    w->query.done = on_path;
    memcpy(w->query.selector.name, write->entry.name, FILE_NAME_SIZE);
    if (write->entry.kind == FILE_FOLDER &&
        snprintf(below.name, sizeof below.name, "%s/", write->entry.name) <
            FILE_NAME_MAX)
        file_list_page_for_write(f, &below, on_names_below, w);
    else
        query_start(&w->query);
}
