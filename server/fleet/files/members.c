/* The members as the checks see them, and the speed limits towards them. */
#include <stdlib.h>

#include "base/clock.h"
#include "images/survey.h"
#include "server/fleet/files/file_copies_int.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/settings.h"
#include "transfers/transfers.h"

/* A member that has just joined is not in the catalogue yet, but a write must wait for it. A program
 * with libfirn never is, and refuses the protocol. */
static enum err add_host(struct file_copies *k, const struct node_id *id)
{
    const struct survey *s = k->cfg.survey;
    const size_t at = roster_find(&s->roster, id);
    const bool is_self = node_id_equal(id, &k->cfg.node->key.id);
    const struct peer *p =
        k->cfg.node->peers != NULL ? peers_get(k->cfg.node->peers, id) : NULL;
    struct copy_host host = {
        .id = *id,
        .session = p != NULL ? p->session : 0,
        .weight = at != ROSTER_NONE ? s->roster.nodes[at].weight : 0,
        .is_online = is_self || hosts_is_online(k->cfg.hosts, id)};

    if (survey_is_draining(s, id) || (is_self && k->assumes_drain) ||
        (at == ROSTER_NONE && map_get(&k->unsupported, id) != NULL))
        return ERR_OK;
    host.seen_ms = host.is_online ? clock_wall_ms()
                                  : hosts_get(k->cfg.hosts, id).last_seen_ms;
    return buf_add(&k->hosts, &host, sizeof host);
}

static enum err add_listed_members(struct file_copies *k)
{
    const struct cluster_member *m;
    enum err e = ERR_OK;

    for (size_t it = 0;
         e == ERR_OK && (m = node_next_member(k->cfg.node, &it)) != NULL;)
        if (!m->is_consumer && !m->is_ephemeral)
            e = add_host(k, &m->id);
    return e;
}

/* With cluster.secret, the members are the nodes of the catalogue, and those that have a link. */
static enum err add_unlisted_members(struct file_copies *k)
{
    const struct roster *r = &k->cfg.survey->roster;
    const struct node *n = k->cfg.node;
    enum err e = add_host(k, &n->key.id);
    const struct peer *p;

    if (!node_has_cluster(n))
        return e;
    for (size_t i = 0; e == ERR_OK && i < r->len; i++)
        if (!node_id_equal(&r->nodes[i].id, &n->key.id))
            e = add_host(k, &r->nodes[i].id);
    for (size_t it = 0; e == ERR_OK && n->peers != NULL &&
                        (p = peers_next(n->peers, &it)) != NULL;)
        if (p->is_member && roster_find(r, &p->id) == ROSTER_NONE)
            e = add_host(k, &p->id);
    return e;
}

static int compare_hosts(const void *a, const void *b)
{
    const struct copy_host *x = a, *y = b;

    return node_id_compare(&x->id, &y->id);
}

/* If memory runs out, the previous view stays. */
void copies_update_view(struct file_copies *k, uint64_t max_age_ms)
{
    const struct config *now = node_settings_now(k->cfg.settings);
    const struct node *n = k->cfg.node;
    struct copy_view view = {.copies = now->files_copies,
                             .grace_ms = now->images_grace_ms};
    enum err e = ERR_OK;

    if (k->is_stopping || copies_now_ms(k) - k->view_ms < max_age_ms)
        return;
    k->view_ms = copies_now_ms(k);
    k->hosts.len = 0;
    if (!node_is_consumer(n, &n->key.id)) {
        survey_nodes(k->cfg.survey);
        e = n->cluster.now != NULL ? add_listed_members(k)
                                   : add_unlisted_members(k);
    }
    if (e != ERR_OK)
        return;
    view.hosts = (const void *)k->hosts.ptr;
    view.len = k->hosts.len / sizeof *view.hosts;
    if (view.len > 1)
        qsort(k->hosts.ptr, view.len, sizeof *view.hosts, compare_hosts);
    if (checks_set_view(k->checks, &view, copies_now_ms(k)))
        fetches_forget_failures(k);
    copies_run_soon(k);
}

/* The flow never waits, so nothing wakes it. */
bool copies_charge(struct file_copies *k, const struct node_id *peer,
                   enum limit_dir dir, size_t bytes, bool may_refuse)
{
    const struct node *n = k->cfg.node;
    const struct peer *p = n->peers != NULL ? peers_get(n->peers, peer) : NULL;
    struct addr remote = {0};
    struct limit_flow flow = {0};
    struct limit_own own;
    bool is_allowed;

    if (p != NULL)
        remote = p->remote;
    limit_own_init(&own, dir == LIMIT_DOWN ? PRIORITY_LOW : PRIORITY_NORMAL, 0);
    if (limit_flow_open(transfers_limits(n->transfers), &flow, dir, peer,
                        &remote, &own, NULL, NULL) != ERR_OK)
        return true;
    is_allowed =
        !may_refuse || !limit_find_binding(&flow, &(struct limit_binding){0});
    if (is_allowed)
        limit_charge(&flow, bytes);
    limit_flow_close(&flow);
    return is_allowed;
}
