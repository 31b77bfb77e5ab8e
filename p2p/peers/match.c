/* Checks the store on behalf of a forwarded query (core_forward.c). The result only says whether
 * the origin should ask this node directly; have.c and find.c respond to that second query. */
#include <stdlib.h>
#include <string.h>

#include "peers/peers_int.h"
#include "store/store.h"

struct match {
    struct list node;    /* peers.matches; unlinked when cancelled */
    struct peers *peers; /* NULL: cancelled */
    uint64_t request;
    struct node_id viewer;
    char name[NODE_FILE_NAME_MAX + 1];
    bool is_done;
    bool is_undecided; /* the access check could not decide yet */
    struct node_have have;
};

static void add_item(struct match *m, const struct store_item *item)
{
    const struct peers_config *cfg = &m->peers->cfg;
    enum err e = cfg->may_see_blob != NULL
                     ? cfg->may_see_blob(&m->viewer, &item->hash, cfg->may_arg)
                     : ERR_OK;

    m->is_undecided |= e == ERR_AGAIN;
    if (e == ERR_OK)
        have_from_item(item, &m->have);
}

/* The store may respond inside a step of the core, so the result waits for a deferral. */
static void end_match(struct match *m)
{
    m->is_done = true;
    if (m->peers != NULL)
        peers_notify_soon(m->peers);
    else
        free(m);
}

static void on_stat(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    struct match *m = arg;

    if (m->peers != NULL && e == ERR_OK && len == 1)
        add_item(m, &items[0]);
    end_match(m);
}

static void on_resolved(enum err e, enum store_level level,
                        const struct store_match *matches, size_t len,
                        void *arg)
{
    struct match *m = arg;

    if (m->peers != NULL && e == ERR_OK && len > 0 && matches->is_here &&
        matches->item.complete && find_is_offered(m->name, level))
        add_item(m, &matches->item);
    end_match(m);
}

void match_start(struct peers *p, const struct core_action *a)
{
    struct match *m = calloc(1, sizeof *m);

    /* Without memory, the origin gets no result and asks directly. */
    if (m == NULL)
        return;
    m->peers = p;
    m->request = a->request;
    m->viewer = a->id;
    list_push_back(&p->matches, &m->node);
    if (a->file_name.len == 0) {
        store_stat(p->cfg.store, a->hashes, on_stat, m);
        return;
    }
    memcpy(m->name, a->file_name.ptr, a->file_name.len);
    store_resolve(p->cfg.store, m->name, on_resolved, m);
}

void matches_notify(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->matches) {
        struct match *m = LIST_ENTRY(it, struct match, node);
        struct core_event e = {.kind = CORE_MATCHED,
                               .request = m->request,
                               .haves = m->is_undecided ? NULL : &m->have};

        if (!m->is_done)
            continue;
        list_remove(it);
        peers_step(p, &e);
        free(m);
    }
}

void matches_close(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->matches) {
        struct match *m = LIST_ENTRY(it, struct match, node);

        list_remove(it);
        m->peers = NULL;
        if (m->is_done)
            free(m);
    }
}
