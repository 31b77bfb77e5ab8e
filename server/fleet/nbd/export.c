/* The image that a connection reads: opening it, and waiting for its missing bytes.
 *
 * Opening needs no peer if the store or the catalogue knows the size. A client can therefore
 * reconnect as soon as the node has restarted. */
#include <assert.h>

#include "base/log.h"
#include "base/rng.h"
#include "server/fleet/nbd/nbd_int.h"
#include "store/blob.h"
#include "store/cache_stats.h"
#include "transfers/pull.h"

/* A guest treats its disk as broken after the first error, so a read waits this long. */
#define WAIT_MS 600000
/* Each change of a pull costs time in proportion to all pulls. Further requests retry. */
#define PULLS_MAX 2048
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS 2000

/* ---- waiting for bytes --------------------------------------------------*/

static void forget_pull(void *arg)
{
    struct nbd_fetch *f = arg;

    f->pull = NULL;
    f->conn->server->pulls--;
}

static void close_pull(struct nbd_fetch *f)
{
    if (f->pull == NULL)
        return;
    pull_close(f->pull);
    forget_pull(f);
}

/* Other errors can pass: directly after a restart, for example, no peer is linked yet. */
static bool is_permanent(const struct node *n, enum err e)
{
    return !n->config->p2p_enabled || !node_has_cluster(n) ||
           e == ERR_NO_SPACE || e == ERR_TOO_LARGE || e == ERR_IO ||
           e == ERR_ACCESS || e == ERR_READ_ONLY;
}

static void retry_or_fail(struct nbd_fetch *f, enum err e, const char *why)
{
    struct nbd *s = f->conn->server;
    const struct disk_address *a = &f->conn->export.disk.address;

    if (!is_permanent(s->node, e) &&
        loop_now_ms(s->node->loop) < f->deadline_ms) {
        timer_start(f->retry, backoff_fail(&f->backoff, rng_below(UINT32_MAX)));
    } else {
        f->err = e;
        timer_start(f->retry, 0);
        if (nbd_may_warn(s))
            log_warn(LOG_IMAGES, "NBD: cannot fetch a part of %s:%s: %s",
                     a->name, a->version, *why != '\0' ? why : err_text(e));
    }
    close_pull(f);
}

static void on_retry(struct timer *t, void *arg)
{
    struct nbd_fetch *f = arg;

    f->done(f);
}

/* The pull may have another handle than the export, if the blob was deleted in between. */
static void on_pulled(enum err e, const struct errmsg *em, void *arg)
{
    struct nbd_fetch *f = arg;
    struct nbd_export *x = &f->conn->export;

    if (e != ERR_OK) {
        retry_or_fail(f, e, em->text);
        return;
    }
    blob_unref(x->blob);
    x->blob = blob_ref(pull_blob(f->pull));
    x->disk.is_local = true;
    if (x->state == NBD_EXPORT_IN_USE && nbd_export_blob(x) == NULL)
        retry_or_fail(f, ERR_IO, "the catalogue states a wrong size");
    else
        f->done(f);
}

static enum err open_pull(struct nbd_fetch *f, uint64_t at, uint64_t end)
{
    const struct node *n = f->conn->server->node;
    const struct disk *d = &f->conn->export.disk;
    uint64_t now = loop_now_ms(n->loop);
    enum err e;

    if (now >= f->deadline_ms)
        return ERR_TIMEOUT;
    if (n->quic == NULL)
        return ERR_UNREACHABLE;
    if (!node_has_cluster(n))
        return ERR_NOT_FOUND;
    if (f->conn->server->pulls >= PULLS_MAX)
        return ERR_LIMIT;
    e = pull_open(&(struct pull_config){.transfers = n->transfers,
                                        .hash = d->address.hash,
                                        .begin = at != PULL_SIZE ? at : 0,
                                        .end = end,
                                        .timeout_ms = f->deadline_ms - now,
                                        .base = d->has_base ? &d->base : NULL,
                                        .is_patient = true,
                                        .has_holder = true,
                                        .gone = forget_pull,
                                        .arg = f},
                  &f->pull);
    f->conn->server->pulls += e == ERR_OK;
    return e;
}

enum err nbd_fetch_wait(struct nbd_fetch *f, uint64_t at, uint64_t end)
{
    struct nbd *s = f->conn->server;
    enum err e = ERR_OK;

    if (f->retry == NULL &&
        (e = timer_new(s->node->loop, on_retry, f, &f->retry)) != ERR_OK)
        return e;
    if (f->deadline_ms == 0) {
        f->deadline_ms = loop_now_ms(s->node->loop) + WAIT_MS;
        backoff_init(&f->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
        s->stats.waits++;
    }
    if (f->pull == NULL)
        e = open_pull(f, at, end);
    if (e == ERR_OK)
        pull_wait(f->pull, at, on_pulled, f);
    else
        retry_or_fail(f, e, s->node->quic == NULL ? "p2p is off" : "");
    return ERR_OK;
}

void nbd_fetch_stop(struct nbd_fetch *f)
{
    close_pull(f);
    timer_free(f->retry);
    f->retry = NULL;
}

/* ---- opening ------------------------------------------------------------*/

/* Returns false while the size is only a peer's claim. */
static bool get_proven_size(const struct blob *b, uint64_t *out)
{
    bool is_proven = false;

    if (b != NULL)
        *out = blob_size(b, &is_proven);
    return b != NULL && (is_proven || blob_is_complete(b));
}

struct blob *nbd_export_blob(const struct nbd_export *x)
{
    uint64_t size;

    return get_proven_size(x->blob, &size) && size == x->size ? x->blob : NULL;
}

static void finish_opening(struct nbd_conn *c, enum err e)
{
    nbd_fetch_stop(&c->export.size_fetch);
    c->export.err = e;
    c->export.state = e == ERR_OK ? NBD_EXPORT_OPEN : NBD_EXPORT_FAILED;
    nbd_wake(c);
}

static void find_size(struct nbd_fetch *f)
{
    struct nbd_conn *c = f->conn;
    struct nbd_export *x = &c->export;
    enum err e = f->err;

    if (get_proven_size(x->blob, &x->size)) {
        finish_opening(c, ERR_OK);
    } else if (x->disk.is_listed) {
        x->size = x->disk.image.size;
        finish_opening(c, ERR_OK);
    } else if (e != ERR_OK || (e = nbd_fetch_wait(f, PULL_SIZE, 1)) != ERR_OK) {
        finish_opening(c, e);
    }
}

static bool is_connected(void *arg)
{
    return ((struct nbd_conn *)arg)->fd >= 0;
}

/* If the store cannot open the blob, the first read pulls it. */
static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct nbd_conn *c = arg;

    c->calls--;
    c->export.blob = b;
    if (is_connected(c))
        find_size(&c->export.size_fetch);
    else
        finish_opening(c, ERR_CLOSED);
}

static void on_resolved(enum err e, void *arg)
{
    struct nbd_conn *c = arg;

    if (e == ERR_OK) {
        store_get(c->server->node->store, &c->export.disk.address.hash, on_blob,
                  c);
        return;
    }
    c->calls--;
    finish_opening(c, e);
}

void nbd_export_open(struct nbd_conn *c, const struct disk_address *a)
{
    assert(c->export.state == NBD_EXPORT_NONE);
    c->export = (struct nbd_export){
        .state = NBD_EXPORT_OPENING,
        .disk = {.modules = c->server->modules,
                 .address = *a,
                 .is_wanted = is_connected,
                 .done = on_resolved,
                 .arg = c},
        .size_fetch = {.conn = c, .done = find_size},
    };
    c->calls++;
    disk_resolve(&c->export.disk);
}

void nbd_export_use(struct nbd_conn *c)
{
    struct disk *d = &c->export.disk;
    const struct blob *b = c->export.blob;

    c->export.state = NBD_EXPORT_IN_USE;
    leases_open(d->modules.leases, &d->address);
    store_count_request(d->modules.store, b != NULL && blob_is_complete(b));
    if (!d->is_local)
        disk_note_read(d, 0, 0, false);
}

void nbd_export_close(struct nbd_conn *c)
{
    assert(c->calls == 0);
    if (c->export.state == NBD_EXPORT_IN_USE)
        leases_close(c->server->modules.leases, &c->export.disk.address);
    nbd_fetch_stop(&c->export.size_fetch);
    blob_unref(c->export.blob);
    c->export = (struct nbd_export){0};
}
