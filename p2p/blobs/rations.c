#include "blobs/rations.h"

#include <stdlib.h>

#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "blobs/answer.h"
#include "blobs/blobs_limits.h"
#include "blobs/ration.h"
#include "crypto/node_addr.h"
#include "crypto/tree.h"
#include "quic/conn.h"
#include "store/store.h"

struct rationed_blob {
    struct list node;          /* in provider.rations */
    struct provider *provider; /* NULL: freed while the store is queried */
    struct hash hash;
    bool is_sequence;
    bool is_known; /* the store has responded, and `ration` is initialized */
    uint64_t added_ms; /* to the store; wall clock */
    struct ration ration;
    struct timer *timer;
};

static void free_blob(struct rationed_blob *b)
{
    list_remove(&b->node);
    b->provider->rations_len--;
    b->provider = NULL;
    timer_free(b->timer);
    if (!b->is_known)
        return;
    ration_clear(&b->ration);
    free(b);
}

/* A swarm would overload such a holder, which does not ration. Its first getters pass the data on. */
static void refer_to_holders(const struct rationed_blob *b,
                             const struct answer *a, struct grant *g)
{
    const struct provider_config *p = &b->provider->cfg;
    struct nearby_query q = {.getter = conn_peer(a->conn->conn),
                             .hash = &b->hash,
                             .added_ms = b->added_ms,
                             .max = a->wanted_holders};

    if (!g->is_rationed && q.max > 0 && p->find_nearby != NULL)
        g->peers_len = p->find_nearby(&q, g->peers, p->arg);
}

static void locate_referrals(const struct answer *a, struct grant *g)
{
    const struct provider_config *p = &a->provider->cfg;
    struct node_addr node;

    for (size_t i = 0; p->locate != NULL && i < g->peers_len; i++) {
        node_addr_init(&node, &g->peers[i]);
        p->locate(conn_peer(a->conn->conn), &node, p->arg);
        grant_set_addrs(g, i, &node);
    }
}

static void on_timer(struct timer *t, void *arg)
{
    struct rationed_blob *b = arg;
    uint64_t now_ms = loop_now_ms(b->provider->cfg.loop), due_ms;
    struct answer *a;
    struct grant g;

    while ((a = ration_next(&b->ration, now_ms, &g)) != NULL) {
        a->rationed = NULL;
        refer_to_holders(b, a, &g);
        locate_referrals(a, &g);
        answer_grant(a, &g);
        ranges_clear(&g.units);
    }
    due_ms = ration_due_ms(&b->ration, now_ms);
    if (due_ms == UINT64_MAX)
        free_blob(b);
    else
        timer_start(t, due_ms > now_ms ? due_ms - now_ms : 0);
}

static void add_demand(struct rationed_blob *b, struct answer *a)
{
    const struct provider_config *p = &b->provider->cfg;
    struct ration_caller from = {.id = *conn_peer(a->conn->conn), .request = a};
    struct conn_stats stats;
    void *replaced = NULL;

    conn_get_stats(a->conn->conn, &stats);
    from.rtt_ms = stats.rtt_min_ns / CLOCK_NS_PER_MS;
    from.circle = p->circle_of(&from.id, p->arg);
    if (a->request.demand.is_first)
        a->wanted_holders = min_u64(a->request.demand.peers, GRANT_MAX_PEERS);
    if (ration_add(&b->ration, loop_now_ms(p->loop), &from, &a->request.demand,
                   &replaced) != ERR_OK)
        answer_refuse(a, ANSWER_LIMIT);
    if (replaced != NULL)
        answer_refuse(replaced, ANSWER_LIMIT);
    timer_start(b->timer, 0);
}

static void on_stat(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    struct rationed_blob *b = arg;
    bool is_complete = e == ERR_OK && len == 1 && items->complete;
    uint64_t size = is_complete ? items->size : 0;

    if (b->provider == NULL) {
        free(b);
        return;
    }
    ration_init(&b->ration,
                b->is_sequence ? size / HASH_SIZE : tree_groups(size),
                rng_u64());
    b->is_known = true;
    b->added_ms = is_complete ? items->added_ms : 0;
    LIST_FOREACH (it, tmp, &b->provider->answers) {
        struct answer *a = LIST_ENTRY(it, struct answer, node);

        if (a->rationed == b && is_complete)
            add_demand(b, a);
        else if (a->rationed == b)
            answer_refuse(a, ANSWER_REFUSED);
    }
    if (is_complete)
        timer_start(b->timer, 0);
    else
        free_blob(b);
}

static struct rationed_blob *find_blob(const struct provider *p,
                                       const struct request *r)
{
    LIST_FOREACH (it, tmp, &p->rations) {
        struct rationed_blob *b = LIST_ENTRY(it, struct rationed_blob, node);

        if (hash_equal(&b->hash, &r->hash) &&
            b->is_sequence == r->wants_children)
            return b;
    }
    return NULL;
}

/* Blobs that nobody waits for are remembered only for referrals, so they make way. */
static bool make_space(struct provider *p)
{
    LIST_FOREACH (it, tmp, &p->rations) {
        struct rationed_blob *b = LIST_ENTRY(it, struct rationed_blob, node);
        bool is_idle = b->is_known;

        if (p->rations_len < RATIONS_MAX)
            break;
        for (size_t i = 0; i < b->ration.len; i++)
            is_idle = is_idle && b->ration.getters[i].caller.request == NULL;
        if (is_idle)
            free_blob(b);
    }
    return p->rations_len < RATIONS_MAX;
}

static void add_blob(struct provider *p, struct answer *a)
{
    struct rationed_blob *b = make_space(p) ? calloc(1, sizeof *b) : NULL;

    if (b == NULL || timer_new(p->cfg.loop, on_timer, b, &b->timer) != ERR_OK) {
        free(b);
        answer_refuse(a, ANSWER_LIMIT);
        return;
    }
    b->provider = p;
    b->hash = a->request.hash;
    b->is_sequence = a->request.wants_children;
    list_push_back(&p->rations, &b->node);
    p->rations_len++;
    a->rationed = b;
    store_stat(p->cfg.store, &b->hash, on_stat, b);
}

void rations_enter(struct provider *p, struct answer *a)
{
    if (p->cfg.circle_of == NULL ||
        p->cfg.circle_of(conn_peer(a->conn->conn), p->cfg.arg) == 0) {
        answer_refuse(a, ANSWER_REFUSED);
        return;
    }
    a->rationed = find_blob(p, &a->request);
    if (a->rationed == NULL)
        add_blob(p, a);
    else if (a->rationed->is_known)
        add_demand(a->rationed, a);
}

void rations_leave(struct answer *a)
{
    struct rationed_blob *b = a->rationed;

    a->rationed = NULL;
    if (b == NULL || !b->is_known)
        return;
    ration_cancel(&b->ration, loop_now_ms(b->provider->cfg.loop), a);
    timer_start(b->timer, 0);
}

void rations_clear(struct provider *p)
{
    LIST_FOREACH (it, tmp, &p->rations)
        free_blob(LIST_ENTRY(it, struct rationed_blob, node));
}
