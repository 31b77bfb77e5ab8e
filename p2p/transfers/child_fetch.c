#include "transfers/child_fetch.h"

#include <stdlib.h>

#include "store/blob.h"
#include "transfers/base_copy.h"
#include "transfers/transfer_int.h"

struct child_fetch {
    struct blob_fetch_config cfg; /* `partial` is an own reference, or NULL */
    struct base_copy *copy;       /* NULL: there is none, or it has ended */
    struct blob_fetch *fetch;     /* NULL: the trees are being compared */
    bool has_base;
    bool is_fetched;          /* all groups that are not copied have arrived */
    uint64_t fetched, copied; /* by the copy and the fetches that have ended */
};

static void end_copy(struct child_fetch *cf)
{
    struct base_copy_progress p = {0};

    if (cf->copy != NULL)
        base_copy_get_progress(cf->copy, &p);
    cf->fetched += p.fetched;
    cf->copied += p.copied;
    base_copy_free(cf->copy);
    cf->copy = NULL;
}

static void on_fetched(enum err e, const struct errmsg *em, void *arg);

static enum err start_groups(struct child_fetch *cf,
                             const struct base_comparison *compared)
{
    struct blob_fetch_config cfg = cf->cfg;

    cfg.compared = compared;
    cfg.done = on_fetched;
    cfg.arg = cf;
    return blob_fetch_start(&cfg, &cf->fetch);
}

static void fetch_without_base(struct child_fetch *cf)
{
    enum err e;

    cf->fetched = child_fetch_fetched(cf);
    blob_fetch_free(cf->fetch);
    cf->fetch = NULL;
    cf->has_base = false;
    e = start_groups(cf, NULL);
    if (e != ERR_OK)
        cf->cfg.done(e, NULL, cf->cfg.arg);
}

/* Groups that were damaged in the base are still missing. */
static void finish_child(struct child_fetch *cf)
{
    if (cf->has_base && cf->cfg.partial != NULL &&
        !blob_is_complete(cf->cfg.partial))
        fetch_without_base(cf);
    else
        cf->cfg.done(ERR_OK, NULL, cf->cfg.arg);
}

static void on_fetched(enum err e, const struct errmsg *em, void *arg)
{
    struct child_fetch *cf = arg;

    cf->is_fetched = e == ERR_OK;
    if (e != ERR_OK)
        cf->cfg.done(e, em, cf->cfg.arg);
    else if (cf->copy == NULL)
        finish_child(cf);
}

static void on_compared(const struct base_comparison *c, void *arg)
{
    struct child_fetch *cf = arg;
    enum err e;

    if (cf->cfg.partial == NULL && c->blob != NULL)
        cf->cfg.partial = blob_ref(c->blob);
    e = start_groups(cf, c);
    if (e != ERR_OK)
        cf->cfg.done(e, NULL, cf->cfg.arg);
}

static void on_copied(uint64_t bytes, void *arg)
{
    const struct child_fetch *cf = arg;

    if (cf->fetch != NULL)
        blob_fetch_copied(cf->fetch);
}

static void on_copy_done(void *arg)
{
    struct child_fetch *cf = arg;
    const struct transfers_peers *p = &cf->cfg.transfers->peers;
    const struct blob *b = cf->cfg.partial;

    end_copy(cf);
    if (!cf->is_fetched)
        return;
    if (b != NULL && blob_is_complete(b) && p->holding != NULL)
        p->holding(&cf->cfg.hash, blob_size(b, NULL), true, p->arg);
    finish_child(cf);
}

static const struct base_copy_ops child_copy_ops = {
    .compared = on_compared,
    .copied = on_copied,
    .done = on_copy_done,
};

static enum err start_copy(struct child_fetch *cf, const struct hash *base)
{
    struct base_copy_config cfg = {
        .transfers = cf->cfg.transfers,
        .hash = cf->cfg.hash,
        .base = *base,
        .partial = cf->cfg.partial,
        .sources = cf->cfg.sources,
        .is_searching = cf->cfg.is_searching,
        .is_cached = cf->cfg.is_cached,
        .is_optional = true,
        .ops = &child_copy_ops,
        .arg = cf,
    };

    cf->has_base = true;
    return base_copy_start(&cfg, &cf->copy);
}

enum err child_fetch_start(const struct blob_fetch_config *cfg,
                           const struct hash *base, struct child_fetch **out)
{
    struct child_fetch *cf = calloc(1, sizeof *cf);
    enum err e;

    if (cf == NULL)
        return ERR_NOMEM;
    cf->cfg = *cfg;
    if (cfg->partial != NULL)
        blob_ref(cfg->partial);
    e = base != NULL ? start_copy(cf, base) : start_groups(cf, NULL);
    if (e == ERR_OK)
        *out = cf;
    else
        child_fetch_free(cf);
    return e;
}

void child_fetch_source(struct child_fetch *cf, size_t source, bool is_new)
{
    if (cf->fetch != NULL)
        blob_fetch_source(cf->fetch, source, is_new);
    else if (cf->copy != NULL)
        base_copy_source(cf->copy);
}

void child_fetch_searched(struct child_fetch *cf)
{
    cf->cfg.is_searching = false;
    if (cf->fetch != NULL)
        blob_fetch_searched(cf->fetch);
    else if (cf->copy != NULL)
        base_copy_searched(cf->copy);
}

uint64_t child_fetch_fetched(const struct child_fetch *cf)
{
    struct blob_fetch_progress p = {0};
    struct base_copy_progress of_base = {0};

    if (cf == NULL)
        return 0;
    if (cf->fetch != NULL)
        blob_fetch_get_progress(cf->fetch, &p);
    if (cf->copy != NULL)
        base_copy_get_progress(cf->copy, &of_base);
    return cf->fetched + p.fetched + of_base.fetched;
}

uint64_t child_fetch_copied(const struct child_fetch *cf)
{
    struct base_copy_progress p = {0};

    if (cf == NULL)
        return 0;
    if (cf->copy != NULL)
        base_copy_get_progress(cf->copy, &p);
    return cf->copied + p.copied;
}

void child_fetch_free(struct child_fetch *cf)
{
    if (cf == NULL)
        return;
    base_copy_free(cf->copy);
    blob_fetch_free(cf->fetch);
    blob_unref(cf->cfg.partial);
    free(cf);
}
