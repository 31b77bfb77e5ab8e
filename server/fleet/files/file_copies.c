/* The module's life, and the events and store requests of the checks. */
#include "server/fleet/files/file_copies_int.h"

#include <stdlib.h>

#include "base/minmax.h"

#define REMOVED_MAX 65536 /* blobs that wait for store_files_need() */
#define UNSUPPORTED_MAX 4096

/* ---- running the checks ---------------------------------------------------------------*/

static void run_checks(struct defer *d)
{
    struct file_copies *k = LIST_ENTRY(d, struct file_copies, run);
    const uint64_t due_ms = checks_run(k->checks, copies_now_ms(k));

    /* Each tick runs the checks too. */
    if (sub_or_zero(due_ms, copies_now_ms(k)) < 1000)
        timer_start(k->timer, sub_or_zero(due_ms, copies_now_ms(k)));
    else
        timer_stop(k->timer);
}

static void on_timer(struct timer *t, void *arg)
{
    copies_run_soon(arg);
}

static void on_read(enum err e, void *arg)
{
    struct file_copies *k = arg;

    k->pending--;
    checks_end_read(k->checks, e, copies_now_ms(k));
    copies_run_soon(k);
}

static void read_states(struct file_inspection *r, void *arg)
{
    struct file_copies *k = arg;

    k->pending++;
    store_files_inspect(k->cfg.node->store, r, on_read, k);
}

struct row_release {
    struct file_copies *copies;
    struct copy_check *check;
};

static void on_released(enum err e, void *arg)
{
    struct row_release *r = arg;
    struct file_copies *k = r->copies;

    k->pending--;
    k->released += e == ERR_OK;
    checks_end_release(k->checks, r->check, e, copies_now_ms(k));
    copies_run_soon(k);
    free(r);
}

/* A move of the list restarts the checks, so the confirmations belong to the present home. */
static void release_row(struct copy_check *c, const struct file_entry *entry,
                        void *arg)
{
    struct file_copies *k = arg;
    struct row_release *r = malloc(sizeof *r);

    if (r == NULL) {
        checks_end_release(k->checks, c, ERR_NOMEM, copies_now_ms(k));
        return;
    }
    *r = (struct row_release){k, c};
    k->pending++;
    store_files_release(k->cfg.node->store, file_list_home(k->cfg.files), entry,
                        on_released, r);
}

/* ---- events -----------------------------------------------------------------------------*/

static void restart_checks(struct file_copies *k)
{
    checks_restart(k->checks, copies_now_ms(k));
    copies_run_soon(k);
}

static void on_entry(const struct file_entry *entry, void *arg)
{
    struct file_copies *k = arg;

    k->written += node_id_equal(&entry->writer, &k->cfg.node->key.id);
    fetches_cancel(k, entry->name);
    copies_update_view(k, VIEW_AGE_MS);
    checks_note_entry(k->checks, entry->name, copies_now_ms(k));
    copies_run_soon(k);
}

static void on_list_replaced(void *arg)
{
    struct file_copies *k = arg;

    map_clear(&k->unsupported);
    fetches_cancel(k, NULL);
    copies_update_view(k, 0);
    restart_checks(k);
}

static void on_need_found(enum err e, void *arg)
{
    struct file_copies *k = arg;

    k->pending--;
    buf_clear(&k->examined);
    if (e != ERR_OK || k->need.is_needed)
        restart_checks(k);
}

/* Most removed blobs were cached files. Only a forced deletion removes the content of a row. */
static void examine_removed(struct file_copies *k)
{
    if (k->examined.len > 0 || k->removed.len == 0)
        return;
    k->examined = k->removed;
    buf_init(&k->removed, k->examined.max);
    k->need = (struct file_need){.hashes = (const void *)k->examined.ptr,
                                 .len = k->examined.len / sizeof(struct hash)};
    k->pending++;
    store_files_need(k->cfg.node->store, &k->need, on_need_found, k);
}

static void on_store_change(enum store_change change, const struct hash *h,
                            uint64_t size, const char *tag, void *arg)
{
    struct file_copies *k = arg;

    if ((change == STORE_DAMAGED || change == STORE_REMOVED) &&
        store_files_totals(k->cfg.node->store).rows > 0 &&
        buf_add(&k->removed, h, sizeof *h) != ERR_OK)
        restart_checks(k);
}

void file_copies_tick(struct file_copies *k)
{
    if (k->is_stopping)
        return;
    copies_update_view(k, 0);
    fetches_tick(k);
    examine_removed(k);
    copies_run_soon(k);
}

/* ---- waiting ------------------------------------------------------------------------------*/

bool file_copies_must_wait(const struct file_copies *k)
{
    const struct node *n = k->cfg.node;
    const struct cluster_member *self = node_find_member(n, &n->key.id);

    return self != NULL && self->is_ephemeral;
}

static void end_wait(struct copy_waiter *waiter, enum err e)
{
    struct copies_wait *w = LIST_ENTRY(waiter, struct copies_wait, waiter);

    checks_cancel_wait(waiter);
    timer_free(w->timer);
    w->done(w, e);
}

void file_copies_end_wait(struct copies_wait *w)
{
    end_wait(&w->waiter, w->waiter.is_stuck ? ERR_REFUSED : ERR_TIMEOUT);
}

static void on_wait_timeout(struct timer *t, void *arg)
{
    file_copies_end_wait(LIST_ENTRY(arg, struct copies_wait, waiter));
}

void file_copies_wait(struct file_copies *k, const struct file_entry *entry,
                      uint64_t timeout_ms, struct copies_wait *w)
{
    w->waiter =
        (struct copy_waiter){.version = entry->version, .done = end_wait};
    if (timer_new(k->cfg.node->loop, on_wait_timeout, &w->waiter, &w->timer) !=
        ERR_OK) {
        w->done(w, ERR_NOMEM);
        return;
    }
    timer_start(w->timer, timeout_ms);
    copies_update_view(k, VIEW_AGE_MS);
    checks_wait(k->checks, entry->name, &w->waiter, copies_now_ms(k));
    copies_run_soon(k);
}

/* ---- drains and state -----------------------------------------------------------------------*/

void file_copies_assume_drain(struct file_copies *k, bool is_draining)
{
    if (k->assumes_drain == is_draining)
        return;
    k->assumes_drain = is_draining;
    copies_update_view(k, 0);
}

void file_copies_audit(struct file_copies *k, struct copy_audit *a)
{
    copies_update_view(k, 0);
    checks_audit(k->checks, a);
    copies_run_soon(k);
}

uint64_t file_copies_count_gains(const struct file_copies *k)
{
    return k->written + k->taken;
}

void file_copies_get_shortage(const struct file_copies *k,
                              struct copy_shortage *out)
{
    checks_get_shortage(k->checks, copies_now_ms(k), out);
}

struct file_copies_stats file_copies_get_stats(const struct file_copies *k)
{
    struct copy_shortage shortage;

    file_copies_get_shortage(k, &shortage);
    return (struct file_copies_stats){.checking =
                                          checks_count_running(k->checks),
                                      .short_of_copies = shortage.names,
                                      .taken = k->taken,
                                      .released = k->released};
}

/* ---- life -----------------------------------------------------------------------------------*/

enum err file_copies_new(const struct file_copies_config *cfg,
                         struct file_copies **out)
{
    static const struct check_ops ops = {
        .read = read_states, .send = keep_send, .release = release_row};
    struct file_copies *k = calloc(1, sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    k->run.fn = run_checks;
    buf_init(&k->hosts, SIZE_MAX);
    buf_init(&k->removed, REMOVED_MAX * sizeof(struct hash));
    map_init(&k->unsupported, sizeof(struct node_id), UNSUPPORTED_MAX);
    if (timer_new(cfg->node->loop, on_timer, k, &k->timer) != ERR_OK ||
        checks_new(
            &(struct checks_config){cfg->node->key.id, KEEP_ITEMS_MAX, &ops, k},
            &k->checks) != ERR_OK ||
        fetches_open(k) != ERR_OK) {
        checks_free(k->checks);
        timer_free(k->timer);
        free(k);
        return ERR_NOMEM;
    }
    k->listener = (struct file_list_listener){
        .changed = on_entry, .replaced = on_list_replaced, .arg = k};
    k->watcher = (struct store_watcher){.fn = on_store_change, .arg = k};
    file_list_listen(cfg->files, &k->listener);
    file_list_serve_keep(cfg->files, keep_serve, k);
    store_watch(cfg->node->store, &k->watcher);
    copies_update_view(k, 0);
    *out = k;
    return ERR_OK;
}

void file_copies_stop(struct file_copies *k)
{
    if (k == NULL || k->is_stopping)
        return;
    k->is_stopping = true;
    file_list_unlisten(&k->listener);
    file_list_serve_keep(k->cfg.files, NULL, NULL);
    store_unwatch(&k->watcher);
    fetches_cancel(k, NULL);
    checks_stop(k->checks);
}

void file_copies_free(struct file_copies *k)
{
    if (k == NULL)
        return;
    file_copies_stop(k);
    while (k->pending > 0)
        loop_run_once(k->cfg.node->loop, 100);
    fetches_close(k);
    loop_defer_cancel(&k->run);
    timer_free(k->timer);
    checks_free(k->checks);
    map_clear(&k->unsupported);
    buf_clear(&k->hosts);
    buf_clear(&k->removed);
    free(k);
}
