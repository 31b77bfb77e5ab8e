#include "server/files/shares.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "server/files/files_int.h"
#include "store/list.h"

/* One step on the names of a share. */
struct share_names {
    struct hash hash;
    struct buf *names;
    struct buf result;
    /* For the check at the start. */
    struct cluster_files *files;
    struct buf copy;
    uint64_t made_ms;
    bool has_ended;
    /* For a new share. */
    store_done_fn *done;
    void *arg;
};

/* A join brings the tombstones of files that the share never had. Another member's clock may be slow. */
static bool ends_share(const struct file_entry *e, uint64_t made_ms)
{
    return e->kind == FILE_DELETED &&
           e->time_ms + FILE_DRIFT_US / 1000 > made_ms;
}

/* ---- on the store thread ---------------------------------------------------*/

static enum err add_row_name(const struct file_entry *e, void *arg)
{
    struct share_names *op = arg;
    enum err added = buf_add(&op->result, e->name, strlen(e->name) + 1);

    return added == ERR_TOO_LARGE ? ERR_OK : added;
}

static enum err add_if_file(struct share_names *op, struct db *db,
                            const char *name)
{
    struct file_entry entry;
    enum err e = file_entries_get(db, name, &entry);

    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    op->has_ended |= ends_share(&entry, op->made_ms);
    return entry.kind != FILE_DELETED ? add_row_name(&entry, op) : ERR_OK;
}

/* The hash of a blob that 0.9.0 has sent is that of a collection around the file. */
static enum err add_blob_names(struct share_names *op, struct db *db)
{
    char name[STORE_NAME_MAX + 1];
    struct slice *at = NULL;
    size_t len = 0;
    enum err e = name_rows_of(db, &op->hash, &at, &len);

    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        snprintf(name, sizeof name, "%.*s", (int)at[i].len,
                 (const char *)at[i].ptr);
        e = add_if_file(op, db, name);
    }
    free(at);
    return e;
}

static enum err choose_names(struct db *db, void *arg)
{
    struct share_names *op = arg;
    const char *names = (const char *)op->names->ptr;
    enum err e = ERR_OK;

    for (size_t at = 0; e == ERR_OK && at < op->names->len;
         at += strlen(names + at) + 1)
        e = add_if_file(op, db, names + at);
    if (op->names->len > 0)
        return e;
    e = file_rows_walk_hash(db, &op->hash, add_row_name, op);
    return e == ERR_OK && op->result.len == 0 ? add_blob_names(op, db) : e;
}

/* ---- a new share -----------------------------------------------------------*/

static void on_chosen(enum err e, void *arg)
{
    struct share_names *op = arg;

    buf_clear(op->names);
    *op->names = op->result;
    op->done(e, op->arg);
    free(op);
}

void file_shares_choose_names(struct store *s, const struct hash *hash,
                              struct buf *names, store_done_fn *done, void *arg)
{
    struct share_names *op = malloc(sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *op = (struct share_names){
        .hash = *hash, .names = names, .done = done, .arg = arg};
    buf_init(&op->result, ACCESS_MAX_NAME_BYTES);
    store_step(s, STORE_READ, choose_names, on_chosen, op);
}

/* ---- deletions -------------------------------------------------------------*/

/* If the revocation cannot be saved, the next start repeats it. */
static void on_changed(const struct file_entry *entry, void *arg)
{
    struct node *n = arg;

    if (entry->kind != FILE_DELETED)
        return;
    for (size_t i = n->access.tickets_len; i-- > 0;) {
        const struct access_ticket *t = &n->access.tickets[i];

        if (ends_share(entry, t->made_ms) && ticket_has_name(t, entry->name))
            (void)!node_access_revoke(n, &t->id);
    }
}

/* A share without names, as all those of 0.9.0 are, gets its names here. */
static void on_checked(enum err e, void *arg)
{
    struct share_names *op = arg;
    struct node *n = op->files->node;

    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot check the files of a share: %s",
                 err_text(e));
    else if (op->has_ended && op->copy.len > 0)
        (void)!node_access_revoke(n, &op->hash);
    else if (op->copy.len == 0)
        node_access_add_names(n, &op->hash,
                              (struct slice){op->result.ptr, op->result.len});
    op->files->share_checks--;
    buf_clear(&op->copy);
    buf_clear(&op->result);
    free(op);
}

static void check_share(struct cluster_files *f, const struct access_ticket *t)
{
    struct share_names *op = malloc(sizeof *op);

    if (op == NULL)
        return;
    *op = (struct share_names){
        .hash = t->id, .names = &op->copy, .files = f, .made_ms = t->made_ms};
    buf_init(&op->copy, ACCESS_MAX_NAME_BYTES);
    buf_init(&op->result, ACCESS_MAX_NAME_BYTES);
    f->share_checks++;
    if (buf_add(&op->copy, t->names.ptr, t->names.len) == ERR_OK)
        store_step(f->node->store, STORE_READ, choose_names, on_checked, op);
    else
        on_checked(ERR_NOMEM, op);
}

void file_shares_start(struct cluster_files *f)
{
    struct node *n = f->node;
    size_t name_bytes = n->access.name_bytes;

    f->shares = (struct file_list_listener){.changed = on_changed, .arg = n};
    file_list_listen(f, &f->shares);
    for (size_t i = 0; i < n->access.tickets_len; i++)
        if (!n->access.tickets[i].is_doc)
            check_share(f, &n->access.tickets[i]);
    /* No request may see a share that has ended. */
    while (f->share_checks > 0)
        loop_run_once(n->loop, 100);
    if (n->access.name_bytes != name_bytes)
        node_access_save(n);
}
