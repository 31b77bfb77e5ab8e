#include "server/fleet/rollout/identities.h"

#include <string.h>

#include "base/text.h"
#include "server/fleet/release/reports.h"
#include "server/node/node.h"

#define CLONE_KEY "clone"

void identities_report(struct rollouts *r)
{
    const struct peers *peers = r->cfg.node->peers;
    char text[ADDR_TEXT_SIZE] = "";
    struct addr at;

    if (peers != NULL && peers_clone(peers, &at))
        addr_format(&at, text);
    host_reports_update(r->cfg.reports, CLONE_KEY, slice_of_string(text));
}

static bool explain_clone(const struct rollouts *r,
                          const struct rollout_target *t, struct errmsg *out)
{
    const struct host_report *report =
        host_reports_find(r->cfg.reports, &t->node, CLONE_KEY);
    const struct peers *peers = r->cfg.node->peers;
    const struct peer *peer = peers != NULL ? peers_get(peers, &t->node) : NULL;
    char text[ADDR_TEXT_SIZE], linked[ADDR_TEXT_SIZE] = "";
    struct addr at;

    if (peers != NULL && peers_running_clone(peers, &t->node, &at))
        addr_format(&at, text);
    else if (report != NULL)
        utf8_copy_text(text, sizeof text, (const char *)report->value.ptr,
                       report->value.len);
    else
        return false;
    if (peer != NULL && peer->state == PEER_CONNECTED)
        addr_format(&peer->remote, linked);
    err_set(out,
            "several machines use its identity, at %s and %s; either may be "
            "the original; on each copy, run `sudo firn cluster join "
            "--new-identity INVITATION`",
            text,
            *linked != '\0' && strcmp(linked, text) != 0 ? linked
                                                         : "another address");
    return true;
}

static bool explain_namesake(const struct rollouts *r,
                             const struct rollout_target *t, struct errmsg *out)
{
    const struct members *all = r->cfg.node->cluster.now->members;
    const struct cluster_member *old = members_get(all, &t->node), *m;
    char id[NODE_ID_SHORT_SIZE];

    for (size_t it = 0; (m = members_next(all, &it)) != NULL;) {
        if (!member_is_namesake(m, old))
            continue;
        node_id_short(&t->node, id);
        err_set(out,
                "it is offline, and a newer node has its name; if the host was "
                "reinstalled, run `firn cluster remove --keep-invitations %s`",
                id);
        return true;
    }
    return false;
}

enum err identities_add_target(const struct rollouts *r,
                               struct rollout_status *s,
                               struct rollout_target *t)
{
    struct errmsg reason;

    if (t->state == TARGET_PENDING &&
        !node_id_equal(&t->node, &r->cfg.node->key.id) &&
        hosts_lacks_requested_state(r->cfg.hosts))
        t->reason =
            "its state is unknown, because this node reaches no full member";
    if (t->is_online && explain_clone(r, t, &reason)) {
        t->state = TARGET_FAILED;
        t->is_stalled = false;
    } else if (t->state != TARGET_OFFLINE || !explain_namesake(r, t, &reason)) {
        return rollout_status_add(s, t);
    }
    t->reason = t->own_reason = strdup(reason.text);
    return t->reason != NULL ? rollout_status_add(s, t) : ERR_NOMEM;
}
