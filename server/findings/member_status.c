/* The state of each member. */
#include "server/findings/member_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/copies.h"
#include "images/labels.h"
#include "images/survey.h"
#include "server/daemon.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"

const char *member_state_name(enum member_state s)
{
    static const char *const names[] = {[MEMBER_ONLINE] = "online",
                                        [MEMBER_DRAINING] = "draining",
                                        [MEMBER_OFFLINE] = "offline"};

    return names[s];
}

/* ---- one member ---------------------------------------------------------*/

static enum member_role find_role(struct daemon *d, const struct node_id *id)
{
    struct consensus_info raft;

    consensus_get_info(node_kv_consensus(d->fleet->kv), &raft);
    if (raft.has_leader && node_id_equal(&raft.leader, id))
        return MEMBER_ROLE_LEADER;
    for (size_t i = 0; i < raft.servers_len; i++)
        if (raft.servers[i].role == CONSENSUS_VOTER &&
            node_id_equal(&raft.servers[i].node, id))
            return MEMBER_ROLE_VOTER;
    return MEMBER_ROLE_MEMBER;
}

void member_describe(struct daemon *d, const struct node_id *id,
                     struct member_report *out)
{
    const struct node *n = d->node;
    const struct peer *p = n->peers != NULL ? peers_get(n->peers, id) : NULL;

    out->host = hosts_get(d->hosts, id);
    out->is_linked = p != NULL && p->state == PEER_CONNECTED;
    out->role =
        out->host.is_ephemeral ? MEMBER_ROLE_EPHEMERAL : find_role(d, id);
    if (out->host.presence != HOST_ONLINE)
        out->state = MEMBER_OFFLINE;
    else if (survey_is_draining(copies_survey(d->fleet->copies), id))
        out->state = MEMBER_DRAINING;
    else
        out->state = MEMBER_ONLINE;
}

/* ---- all members --------------------------------------------------------*/

/* With cluster.secret, an unlinked node proves its membership when it is called. */
static bool may_call(const struct node *n, const struct node_id *id)
{
    return node_is_fellow_member(n, id) ||
           (n->peers != NULL && core_is_unproven(peers_core(n->peers), id));
}

/* Iterate over the members other than this node. A removed node has none. */
static const struct node_id *next_other(const struct node *n, size_t *it)
{
    const struct cluster_member *m;
    const struct peer *p;

    if (n->cluster.now == NULL) {
        while (n->peers != NULL && (p = peers_next(n->peers, it)) != NULL)
            if (may_call(n, &p->id))
                return &p->id;
        return NULL;
    }
    while (node_is_member(n, &n->key.id) &&
           (m = members_next(n->cluster.now->members, it)) != NULL)
        if (!node_id_equal(&m->id, &n->key.id))
            return &m->id;
    return NULL;
}

enum err member_describe_all(struct daemon *d, struct member_report **out,
                             size_t *len)
{
    const struct node_id *id;
    struct member_report *all;
    size_t count = 1, it = 0;

    while (next_other(d->node, &it) != NULL)
        count++;
    all = calloc(count, sizeof *all);
    if (all == NULL)
        return ERR_NOMEM;
    member_describe(d, &d->node->key.id, &all[0]);
    it = 0;
    for (size_t i = 1; (id = next_other(d->node, &it)) != NULL; i++)
        member_describe(d, id, &all[i]);
    *out = all;
    *len = count;
    return ERR_OK;
}

enum err member_count(struct daemon *d, struct member_counts *out)
{
    struct member_report *all = NULL;
    size_t len = 0;
    enum err e = ERR_OK;

    *out = (struct member_counts){0};
    if (node_has_cluster(d->node) && node_is_member(d->node, &d->node->key.id))
        e = member_describe_all(d, &all, &len);
    for (size_t i = 0; i < len; i++) {
        if (all[i].host.presence == HOST_UNKNOWN) {
            out->unknown++;
            continue;
        }
        out->members[all[i].state]++;
        out->has_lost_member |=
            all[i].state == MEMBER_OFFLINE &&
            all[i].host.last_seen_ms >= d->node->started_wall_ms;
        out->voters[all[i].state] += all[i].role == MEMBER_ROLE_LEADER ||
                                     all[i].role == MEMBER_ROLE_VOTER;
    }
    free(all);
    return e;
}

static const char *find_storage_problem(const struct member_report *m)
{
    if (m->host.storage == HOST_STORAGE_STALLED)
        return "stalled";
    return m->host.storage == HOST_STORAGE_FULL ? "full" : NULL;
}

json_t *json_member_state(const struct member_report *m)
{
    static const char *const roles[] = {[MEMBER_ROLE_LEADER] = "leader",
                                        [MEMBER_ROLE_VOTER] = "voter",
                                        [MEMBER_ROLE_MEMBER] = "member",
                                        [MEMBER_ROLE_EPHEMERAL] = "ephemeral"};

    return json_pack(
        "{s:s, s:o, s:s, s:b, s:s*, s:o*}", "state",
        member_state_name(m->state), "last_seen",
        json_time(m->host.presence == HOST_ONLINE ? 0 : m->host.last_seen_ms),
        "role", roles[m->role], "consumer", m->host.role == HOST_CONSUMER,
        "storage_problem", find_storage_problem(m), "state_unknown",
        m->host.presence == HOST_UNKNOWN ? json_true() : NULL);
}

json_t *json_host_labels(const struct host *h)
{
    json_t *out = NULL;
    struct buf labels;

    buf_init(&labels, SIZE_MAX);
    if (host_labels(h, &labels) == ERR_OK)
        out = labels_to_json((const char *)labels.ptr);
    buf_clear(&labels);
    return out;
}

json_t *json_member_report(struct daemon *d, const struct member_report *m)
{
    const struct host *h = &m->host;
    bool is_connected =
        h->is_self || (h->presence == HOST_ONLINE && may_call(d->node, &h->id));
    bool lacks_labels = h->role == HOST_CONSUMER && !h->has_reported &&
                        !hosts_knows_fleet(d->hosts);
    struct addr address;
    bool has_address = hosts_find_address(d->hosts, &h->id, &address);

    return json_merge(
        json_pack("{s:o, s:s, s:b, s:b, s:b, s:o, s:o, s:o, s:o*, s:o}", "id",
                  json_node_id(&h->id), "name", hosts_name(d->hosts, &h->id),
                  "self", (int)h->is_self, "connected", (int)is_connected,
                  "linked", (int)m->is_linked, "address",
                  has_address ? json_address(&address) : json_null(), "version",
                  json_text(h->version), "labels", json_host_labels(h),
                  "labels_unknown", lacks_labels ? json_true() : NULL,
                  "free_bytes",
                  h->has_free_bytes ? json_u64(h->free_bytes) : json_null()),
        json_member_state(m));
}

void kv_describe_missing(const struct daemon *daemon, struct errmsg *em)
{
    const struct consensus *c = node_kv_consensus(daemon->fleet->kv);
    const struct node *n = daemon->node;
    struct consensus_info info;

    consensus_get_info(c, &info);
    if (info.write == ERR_NO_SPACE && info.has_leader) {
        err_set(em, CONSENSUS_NO_SPACE);
        return;
    }
    if (info.state == CONSENSUS_WAITING || info.state == CONSENSUS_FAILED) {
        err_set(em, "%s", info.why);
        return;
    }
    err_set(em, "no majority of the voters is connected");
    for (size_t i = 0; i < info.servers_len; i++) {
        const struct consensus_server *s = &info.servers[i];
        char id[NODE_ID_SHORT_SIZE];
        size_t len = strlen(em->text);

        if (s->role != CONSENSUS_VOTER || node_id_equal(&s->node, &n->key.id) ||
            consensus_is_responsive(c, &s->node))
            continue;
        node_id_short(&s->node, id);
        snprintf(
            em->text + len, sizeof em->text - len, "; missing: %s %s%s", id,
            node_is_member(n, &s->node) ? hosts_name(daemon->hosts, &s->node)
                                        : "(removed)",
            node_is_outdated(n, &s->node)
                ? ", which is refused until it is upgraded"
                : "");
    }
}
