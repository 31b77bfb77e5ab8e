#include "raft/voters.h"

#include <assert.h>

#include "base/map.h"
#include "raft/raft_message.h"

#define FEW_JOINING 4

struct voters {
    const struct voters_config *cfg;
    const struct node_id *self;
    const struct voter_view *members;
    size_t members_len;
    const struct consensus_server *servers;
    size_t servers_len;
    struct map member_of, server_of; /* by node id */
};

static const struct voter_view *find_member(const struct voters *v,
                                            const struct node_id *node)
{
    return map_get(&v->member_of, node);
}

static const struct consensus_server *find_server(const struct voters *v,
                                                  const struct node_id *node)
{
    return map_get(&v->server_of, node);
}

static enum err index_nodes(struct voters *v)
{
    enum err e = ERR_OK;

    map_init(&v->member_of, NODE_ID_LEN, SIZE_MAX);
    map_init(&v->server_of, NODE_ID_LEN, SIZE_MAX);
    for (size_t i = 0; e == ERR_OK && i < v->members_len; i++)
        e = map_set(&v->member_of, &v->members[i].node,
                    (void *)(uintptr_t)&v->members[i]);
    for (size_t i = 0; e == ERR_OK && i < v->servers_len; i++)
        e = map_set(&v->server_of, &v->servers[i].node,
                    (void *)(uintptr_t)&v->servers[i]);
    return e;
}

static bool is_self(const struct voters *v, const struct consensus_server *s)
{
    return node_id_equal(&s->node, v->self);
}

static size_t count_voters(const struct voters *v)
{
    size_t len = 0;

    for (size_t i = 0; i < v->servers_len; i++)
        len += v->servers[i].role == CONSENSUS_VOTER;
    return len;
}

/* Is the server suitable as a voter in the long term? */
static bool is_fit(const struct voters *v, const struct consensus_server *s)
{
    const struct voter_view *m = find_member(v, &s->node);

    return m != NULL && !m->is_leaving && !m->is_unfit && !m->is_ephemeral &&
           !m->is_consumer && m->offline_ms < v->cfg->replace_after_ms;
}

/* The largest odd number of voters that the cluster can provide. */
static size_t wanted_voters(const struct voters *v)
{
    size_t fit = 0;

    for (size_t i = 0; i < v->servers_len && fit < v->cfg->max; i++)
        fit += is_fit(v, &v->servers[i]);
    return fit % 2 == 1 ? fit : fit > 0 ? fit - 1 : 1;
}

/* A voter that is about to be replaced does not count. */
static size_t voters_at(const struct voters *v, uint32_t site)
{
    size_t len = 0;

    for (size_t i = 0; site != 0 && i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];

        len += s->role == CONSENSUS_VOTER && is_fit(v, s) &&
               find_member(v, &s->node)->site == site;
    }
    return len;
}

/* Would the online voters still be a majority without this server? */
static bool can_spare(const struct voters *v, const struct consensus_server *s)
{
    size_t others = 0, online = 0;

    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *o = &v->servers[i];
        const struct voter_view *m = find_member(v, &o->node);

        if (o->role != CONSENSUS_VOTER || o->id == s->id)
            continue;
        others++;
        online += m != NULL && m->offline_ms == 0 && !m->is_consumer;
    }
    return s->role != CONSENSUS_VOTER || 2 * online > others;
}

static bool is_consumer(const struct voters *v, const struct node_id *node)
{
    const struct voter_view *m = find_member(v, node);

    return m != NULL && m->is_consumer;
}

static bool is_id_taken(const struct voters *v, uint64_t id)
{
    for (size_t i = 0; i < v->servers_len; i++)
        if (v->servers[i].id == id)
            return true;
    return false;
}

/* Remove a server that no longer belongs in the list, or add a missing member. */
static bool correct_list(const struct voters *v, bool with_consumers,
                         struct server_change *out)
{
    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m = find_member(v, &s->node);

        if (is_self(v, s) || (m != NULL && m->is_consumer && !with_consumers))
            continue;
        if (m == NULL || (m->id != 0 && m->id != s->id) ||
            (m->is_leaving && can_spare(v, s))) {
            *out = (struct server_change){.what = SERVER_REMOVE, .server = *s};
            return true;
        }
    }
    /* The followers would reject a longer list. */
    if (v->servers_len >= RAFT_MAX_SERVERS)
        return false;
    for (size_t i = 0; i < v->members_len; i++) {
        const struct voter_view *m = &v->members[i];

        if (m->id == 0 || m->offline_ms > 0 || m->is_leaving ||
            (m->is_consumer && !with_consumers) ||
            find_server(v, &m->node) != NULL || is_id_taken(v, m->id))
            continue;
        *out = (struct server_change){
            .what = SERVER_ADD,
            .server = {.id = m->id, .node = m->node, .role = CONSENSUS_SPARE}};
        return true;
    }
    return false;
}

static bool set_role(const struct consensus_server *s, enum consensus_role role,
                     struct server_change *out)
{
    *out = (struct server_change){.what = SERVER_SET_ROLE, .server = *s};
    out->server.role = role;
    return true;
}

/* A new server must receive the log as a standby before it can vote. */
static bool start_followers(const struct voters *v, bool with_consumers,
                            struct server_change *out)
{
    for (size_t i = 0; i < v->servers_len; i++)
        if (v->servers[i].role == CONSENSUS_SPARE &&
            (with_consumers || !is_consumer(v, &v->servers[i].node)))
            return set_role(&v->servers[i], CONSENSUS_STANDBY, out);
    return false;
}

/* The vote of a consumer never arrives, so removing it cannot cost the majority. */
static bool demote_consumers(const struct voters *v, struct server_change *out)
{
    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];

        if (s->role == CONSENSUS_VOTER && !is_self(v, s) &&
            is_consumer(v, &s->node))
            return set_role(s, CONSENSUS_STANDBY, out);
    }
    return false;
}

static const struct consensus_server *best_follower(const struct voters *v)
{
    const struct consensus_server *best = NULL;
    size_t best_at = 0;

    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m = find_member(v, &s->node);
        size_t at;

        if (s->role != CONSENSUS_STANDBY || !is_fit(v, s) || m->offline_ms > 0)
            continue;
        at = voters_at(v, m->site);
        if (best == NULL || at < best_at) {
            best = s;
            best_at = at;
        }
    }
    return best;
}

/* The follower whose promotion, with the demotion that follows, spreads the voters more evenly; or
 * NULL. Each such move lowers the sum of the squared counts, so the moves end. All voters must be
 * online, because the additional voter raises the majority. */
static const struct consensus_server *follower_to_spread(const struct voters *v)
{
    const struct consensus_server *best = NULL;
    size_t most = 0, best_at = 0;

    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m;

        if (s->role != CONSENSUS_VOTER)
            continue;
        m = find_member(v, &s->node);
        if (!is_fit(v, s) || m->offline_ms > 0)
            return NULL;
        if (voters_at(v, m->site) > most)
            most = voters_at(v, m->site);
    }
    for (size_t i = 0; most >= 2 && i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m = find_member(v, &s->node);
        size_t at;

        if (s->role != CONSENSUS_STANDBY || !is_fit(v, s) || m->site == 0 ||
            m->offline_ms > 0 || m->present_ms < v->cfg->replace_after_ms)
            continue;
        at = voters_at(v, m->site);
        if (at + 2 <= most && (best == NULL || at < best_at)) {
            best = s;
            best_at = at;
        }
    }
    return best;
}

/* Choose the voter to demote: a leaving or unfit voter if there is one, otherwise the voter that
 * has been offline longest, otherwise one of the site with the most voters. The leader is never
 * chosen. */
static const struct consensus_server *worst_voter(const struct voters *v)
{
    const struct consensus_server *worst = NULL;
    uint64_t worst_ms = 0;
    size_t worst_at = 0;

    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m = find_member(v, &s->node);
        uint64_t ms;
        size_t at;

        if (s->role != CONSENSUS_VOTER || is_self(v, s) || m == NULL ||
            !can_spare(v, s))
            continue;
        ms = m->is_leaving || m->is_unfit || m->is_ephemeral ? UINT64_MAX
                                                             : m->offline_ms;
        at = voters_at(v, m->site);
        if (worst == NULL || ms > worst_ms ||
            (ms == worst_ms && at > worst_at)) {
            worst_at = at;
            worst = s;
            worst_ms = ms;
        }
    }
    return worst;
}

static bool is_leaving(const struct voters *v, const struct node_id *node)
{
    const struct voter_view *m = find_member(v, node);

    return m == NULL || m->is_leaving;
}

/* Transfer leadership. The next leader will remove or demote this server. */
static bool hand_over(const struct voters *v, struct server_change *out)
{
    for (size_t i = 0; i < v->servers_len; i++) {
        const struct consensus_server *s = &v->servers[i];
        const struct voter_view *m = find_member(v, &s->node);

        if (s->role != CONSENSUS_VOTER || is_self(v, s) || !is_fit(v, s) ||
            m->offline_ms > 0)
            continue;
        *out = (struct server_change){.what = SERVER_HAND_OVER, .server = *s};
        return true;
    }
    return false;
}

/* Each new server takes two changes, which are committed one after another. A sole voter commits
 * them without a round trip, so it adds a crowd of new members before it shares the vote. */
static bool awaits_new_members(const struct voters *v)
{
    size_t joining = 0;

    if (count_voters(v) > 1 || is_leaving(v, v->self) ||
        find_member(v, v->self)->is_unfit)
        return false;
    for (size_t i = 0; i < v->members_len; i++)
        joining += v->members[i].is_new && !v->members[i].is_leaving &&
                   !v->members[i].is_consumer &&
                   find_server(v, &v->members[i].node) == NULL;
    return joining > FEW_JOINING;
}

/* Promote a new voter before demoting an old one, so that the cluster is never a vote short. */
static bool balance_voters(const struct voters *v, struct server_change *out)
{
    size_t wanted = wanted_voters(v), len = count_voters(v), fit = 0;
    const struct consensus_server *s;

    for (size_t i = 0; i < v->servers_len; i++)
        fit +=
            v->servers[i].role == CONSENSUS_VOTER && is_fit(v, &v->servers[i]);
    s = fit < wanted ? best_follower(v) : NULL;
    if (s != NULL)
        return set_role(s, CONSENSUS_VOTER, out);
    if (is_leaving(v, v->self))
        return hand_over(v, out);
    if (find_member(v, v->self)->is_unfit && hand_over(v, out))
        return true;
    s = len == wanted ? follower_to_spread(v) : NULL;
    if (s != NULL)
        return set_role(s, CONSENSUS_VOTER, out);
    s = len > wanted && fit >= wanted ? worst_voter(v) : NULL;
    assert(s == NULL || (!is_self(v, s) && can_spare(v, s)));
    return s != NULL && set_role(s, CONSENSUS_STANDBY, out);
}

bool voters_next(const struct voters_config *cfg, const struct node_id *self,
                 const struct voter_view *members, size_t members_len,
                 const struct consensus_server *servers, size_t servers_len,
                 struct server_change *out)
{
    struct voters v = {.cfg = cfg,
                       .self = self,
                       .members = members,
                       .members_len = members_len,
                       .servers = servers,
                       .servers_len = servers_len};
    bool has_change;

    /* Consumers come last, so that one which keeps changing its id cannot delay other changes. */
    has_change =
        index_nodes(&v) == ERR_OK &&
        (demote_consumers(&v, out) || correct_list(&v, false, out) ||
         start_followers(&v, false, out) ||
         (!awaits_new_members(&v) && balance_voters(&v, out)) ||
         correct_list(&v, true, out) || start_followers(&v, true, out));
    map_clear(&v.member_of);
    map_clear(&v.server_of);
    return has_change;
}
