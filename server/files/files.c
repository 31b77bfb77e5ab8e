/* The module's life, the home of its list, and the entries that arrive from other members. */
#include "server/files/files_int.h"

#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "crypto/cluster.h"
#include "server/files/list_wire.h"
#include "server/node/exchange.h"

#define EXPIRE_MS                                                              \
    UINT64_C(3600000) /* between two searches for expired former versions */
#define DISPLACED_BYTES (1u << 20)
#define DISPLACED_LOGGED 100

bool file_list_is_consumer(const struct cluster_files *f)
{
    return node_is_consumer(f->node, &f->node->key.id);
}

bool file_list_is_full_member(const struct cluster_files *f,
                              const struct node_id *id)
{
    return !node_id_equal(id, &f->node->key.id) &&
           node_is_fellow_member(f->node, id) && !node_is_consumer(f->node, id);
}

struct exchanges *file_list_exchanges(const struct cluster_files *f)
{
    return f->exchanges;
}

void file_list_serve_keep(struct cluster_files *f, file_list_keep_fn *serve,
                          void *arg)
{
    f->serve_keep = serve;
    f->serve_keep_arg = arg;
}

/* ---- listeners ----------------------------------------------------------------*/

void file_list_listen(struct cluster_files *f, struct file_list_listener *l)
{
    list_push_back(&f->listeners, &l->node);
}

void file_list_unlisten(struct file_list_listener *l)
{
    list_remove(&l->node);
}

void file_list_report_change(struct cluster_files *f,
                             const struct file_entry *entry)
{
    LIST_FOREACH (it, next, &f->listeners) {
        struct file_list_listener *l =
            LIST_ENTRY(it, struct file_list_listener, node);

        if (l->changed != NULL)
            l->changed(entry, l->arg);
    }
}

void file_list_report_replacement(struct cluster_files *f)
{
    LIST_FOREACH (it, next, &f->listeners) {
        struct file_list_listener *l =
            LIST_ENTRY(it, struct file_list_listener, node);

        if (l->replaced != NULL)
            l->replaced(l->arg);
    }
}

/* ---- entries of other members ---------------------------------------------------*/

struct merge_request {
    struct cluster_files *files;
    struct file_merge merge;
    struct buf entries;
    store_done_fn *done;
    void *arg;
};

static void note_displaced(struct cluster_files *f,
                           const struct file_entry *entry)
{
    char hash[HASH_TEXT_SIZE];

    (void)!file_entry_write(entry, &f->displaced);
    hash_format(&entry->hash, hash);
    if (f->displaced_count++ < DISPLACED_LOGGED)
        log_warn(LOG_CLUSTER,
                 "the cluster has another entry for the name %s; this node "
                 "keeps its own version as the blob %s",
                 manifest_show(slice_of_string(entry->name)).text, hash);
}

static void visit_entries(struct cluster_files *f, const struct buf *entries,
                          void (*visit)(struct cluster_files *f,
                                        const struct file_entry *entry))
{
    struct file_entry entry;
    struct cursor c;

    cursor_init(&c, entries->ptr, entries->len);
    while (file_entry_read(&c, &entry))
        visit(f, &entry);
}

static void on_merged(enum err e, void *arg)
{
    struct merge_request *m = arg;
    struct cluster_files *f = m->files;

    if (e == ERR_OK) {
        visit_entries(f, &m->merge.displaced, note_displaced);
        visit_entries(f, &m->merge.stored, file_list_report_change);
    }
    if (m->done != NULL)
        m->done(e == ERR_OK && m->merge.refused > 0 ? ERR_REFUSED : e, m->arg);
    buf_clear(&m->entries);
    buf_clear(&m->merge.stored);
    buf_clear(&m->merge.displaced);
    free(m);
    f->pending--;
}

void file_list_merge(struct cluster_files *f, struct buf *entries,
                     store_done_fn *done, void *arg)
{
    const bool is_open = file_list_home(f) != 0 && !f->is_closing;
    struct merge_request *m = is_open ? malloc(sizeof *m) : NULL;

    if (m == NULL) {
        buf_clear(entries);
        if (done != NULL)
            done(is_open ? ERR_NOMEM : ERR_CLOSED, arg);
        return;
    }
    *m = (struct merge_request){
        .files = f,
        .merge = {.home = f->home,
                  .self = f->node->key.id,
                  .entries = {entries->ptr, entries->len}},
        .entries = *entries,
        .done = done,
        .arg = arg};
    buf_init(entries, entries->max);
    f->pending++;
    store_files_merge(f->node->store, &m->merge, on_merged, m);
}

struct file_list_displaced
file_list_get_displaced(const struct cluster_files *f)
{
    return (struct file_list_displaced){{f->displaced.ptr, f->displaced.len},
                                        f->displaced_count};
}

/* ---- the home ---------------------------------------------------------------------
 *
 * The home is derived from the node's cluster and role, and the store has that of its list. A crash during
 * a change of cluster therefore needs no record: the next start finds the difference. */

static int64_t derive_home(const char *secret, bool is_consumer)
{
    struct hash key;
    uint64_t bits;

    cluster_key(secret, "files", "home", &key);
    memcpy(&bits, key.b, sizeof bits);
    return (int64_t)((le64toh(bits) >> 3 << 2) | 2 | is_consumer);
}

static enum file_move choose_move(const struct cluster_files *f, int64_t from)
{
    const struct node *n = f->node;
    const struct cluster_member *self = node_find_member(n, &n->key.id);
    const bool is_founder = self != NULL && node_id_equal(&self->by, &self->id);

    if (file_list_is_consumer(f))
        return FILE_MOVE_BLOBS;
    if (from == 0 || (is_founder && from == derive_home("", false)))
        return FILE_MOVE_ALL;
    return is_founder || !node_has_cluster(n) ? FILE_MOVE_ROWS
                                              : FILE_MOVE_IMPORTS;
}

int64_t file_list_home(const struct cluster_files *f)
{
    return f->is_moving || f->move_err != ERR_OK || file_list_is_consumer(f)
               ? 0
               : f->home;
}

static void follow_cluster(struct cluster_files *f);

static void on_moved(enum err e, void *arg)
{
    struct cluster_files *f = arg;

    if (e != ERR_OK && e != f->move_err)
        log_error(LOG_CLUSTER,
                  "cannot move the list of files to this node's cluster: %s",
                  err_text(e));
    f->pending--;
    f->is_moving = false;
    f->move_err = e;
    if (e == ERR_OK) {
        follow_cluster(f);
        file_list_report_replacement(f);
    }
    if (!f->is_moving)
        queries_resume(f);
}

static void follow_cluster(struct cluster_files *f)
{
    const struct node *n = f->node;
    int64_t from, to;

    if (f->is_moving || f->is_closing)
        return;
    from = store_files_totals(n->store).home;
    to = derive_home(node_cluster_secret(n), file_list_is_consumer(f));
    f->home = to;
    if (from == to) {
        f->move_err = ERR_OK;
        spread_join(f);
        return;
    }
    spread_leave(f);
    comparison_reset(f);
    responders_begin_warm_up(f);
    buf_clear(&f->displaced);
    f->displaced_count = 0;
    f->is_moving = true;
    f->pending++;
    store_files_move(n->store, to, choose_move(f, from), &n->key.id, on_moved,
                     f);
}

static void on_members_changed(void *arg)
{
    struct cluster_files *f = arg;

    responders_forget_targets(f);
    follow_cluster(f);
    spread_check_access(f);
}

static void on_link(const struct node_id *id, bool is_up, void *arg)
{
    responders_note_link(arg, id, is_up);
    spread_note_link(arg, id, is_up);
}

/* ---- the module -------------------------------------------------------------------*/

static void on_expired(enum err e, void *arg)
{
    struct cluster_files *f = arg;

    f->pending--;
    f->is_expiring = false;
    f->expire_ms =
        loop_now_ms(f->node->loop) + (e == ERR_AGAIN ? 0 : EXPIRE_MS);
}

void file_list_tick(struct cluster_files *f)
{
    if (f->is_closing)
        return;
    exchanges_tick(f->exchanges);
    responders_tick(f);
    if (f->move_err != ERR_OK)
        follow_cluster(f);
    spread_tick(f);
    comparison_tick(f);
    if (!f->is_expiring && loop_now_ms(f->node->loop) >= f->expire_ms) {
        f->is_expiring = true;
        f->pending++;
        store_files_expire(f->node->store, on_expired, f);
    }
}

enum err file_list_new(struct node *n, struct cluster_files **out)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_FILES_ALPN,
        .request_max = FILES_REQUEST_MAX,
        .response_max = FILES_RESPONSE_MAX,
        .timeout_ms = 10000,
        .idle_ms = 10000,
        .serve = file_list_serve};
    struct cluster_files *f = calloc(1, sizeof *f);
    enum err e;

    if (f == NULL)
        return ERR_NOMEM;
    f->node = n;
    list_init(&f->listeners);
    buf_init(&f->displaced, DISPLACED_BYTES);
    responders_init(f);
    comparison_init(f);
    e = queries_init(f);
    if (e == ERR_OK)
        e = spread_init(f);
    if (e == ERR_OK)
        e = exchanges_new(n, &n->files.calls, &protocol, f, &f->exchanges);
    if (e != ERR_OK) {
        file_list_free(f);
        return e;
    }
    n->files.members_changed = on_members_changed;
    n->files.link = on_link;
    n->files.arg = f;
    follow_cluster(f);
    while (f->is_moving)
        loop_run_once(n->loop, 100);
    *out = f;
    return ERR_OK;
}

void file_list_close(struct cluster_files *f)
{
    if (f == NULL || f->is_closing)
        return;
    f->is_closing = true;
    spread_leave(f);
    exchanges_close(f->exchanges);
    f->node->files = (struct node_files){0};
    while (f->pending > 0)
        loop_run_once(f->node->loop, 100);
}

void file_list_free(struct cluster_files *f)
{
    if (f == NULL)
        return;
    assert(f->pending == 0);
    exchanges_free(f->exchanges);
    comparison_clear(f);
    spread_clear(f);
    queries_clear(f);
    responders_clear(f);
    buf_clear(&f->displaced);
    free(f);
}
