/* The status of each member: its role, its presence and its last response.
 *
 * Raft connects only the voters to each other, and the leader to every server. For all other
 * members, the graph of links shows whether they are online. */
#include <stdlib.h>

#include "base/loop.h"
#include "raft/consensus_int.h"
#include "raft/pacing.h"

#define RESPONSE_VALID_MS 5000
#define RESPONSIVE_MS 2000
/* A server that sends no Raft message for this long counts as offline. */
#define SILENT_MS 5000
#define PROBE_TIMEOUT_MS 1000

static bool get_member(const struct consensus *c, const struct node_id *id,
                       struct consensus_member *out)
{
    return c->is_in_cluster && c->cfg.members.get(id, out, c->cfg.members.arg);
}

struct member_status *consensus_member_status(struct consensus *c,
                                              const struct node_id *id)
{
    struct member_status *s = map_get(&c->statuses, id);
    struct consensus_member member;

    if (s != NULL || !get_member(c, id, &member))
        return s;
    s = calloc(1, sizeof *s);
    if (s == NULL || map_set(&c->statuses, id, s) != ERR_OK) {
        free(s);
        return NULL;
    }
    s->c = c;
    s->node = *id;
    s->member = member;
    s->known_ms = loop_now_ms(c->cfg.loop);
    return s;
}

static void drop_status(struct consensus *c, struct member_status *s)
{
    map_remove(&c->statuses, &s->node);
    links_request_cancel(s->request);
    links_request_cancel(s->claim.request);
    links_request_cancel(s->rival.request);
    buf_clear(&s->claim.keys);
    free(s);
}

void statuses_clear(struct consensus *c)
{
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        drop_status(c, s);
}

bool status_has_responded(const struct member_status *s)
{
    return s->responded_ms != 0 &&
           clock_mono_ms() - s->responded_ms < RESPONSE_VALID_MS;
}

bool status_is_unresponsive(const struct member_status *s)
{
    return s->has_failed || (s->request != NULL &&
                             clock_mono_ms() - s->requested_ms > RESPONSIVE_MS);
}

bool status_has_flag(const struct member_status *s, enum raft_flag flag)
{
    return (s->flags & flag) != 0 &&
           clock_mono_ms() - s->flags_ms < RESPONSE_VALID_MS;
}

bool status_is_permanent(const struct member_status *s)
{
    return s != NULL && !s->member.is_ephemeral && !s->member.is_consumer;
}

bool status_is_voter(const struct member_status *s)
{
    return s != NULL && s->server_id != 0 && s->role == CONSENSUS_VOTER;
}

const struct member_status *statuses_self(const struct consensus *c)
{
    return map_get(&c->statuses, &c->cfg.self);
}

bool statuses_are_both_voters(const struct consensus *c,
                              const struct member_status *s)
{
    return status_is_voter(s) && status_is_voter(statuses_self(c));
}

/* Does this node, as the leader, send the log to the member? */
static bool is_follower(const struct consensus *c,
                        const struct member_status *s)
{
    return c->state.is_leader && s->server_id != 0 &&
           s->role != CONSENSUS_SPARE && !node_id_equal(&s->node, &c->cfg.self);
}

bool consensus_is_responsive(const struct consensus *c,
                             const struct node_id *id)
{
    const struct member_status *s = map_get(&c->statuses, id);

    if (node_id_equal(id, &c->cfg.self) ||
        links_has_received(c, id, RESPONSIVE_MS))
        return true;
    if (s == NULL || statuses_are_both_voters(c, s))
        return false;
    if (is_follower(c, s))
        return links_has_received(c, id, pacing_lost_ms(c->state.servers_len));
    /* The graph is slower than a request to show that a member has died. */
    if (!c->state.has_leader && status_is_unresponsive(s))
        return false;
    return c->cfg.members.is_online(id, c->cfg.members.arg);
}

uint64_t status_absent_ms(const struct consensus *c,
                          const struct member_status *s)
{
    uint64_t now = loop_now_ms(c->cfg.loop);
    uint64_t offline_ms =
        s->disconnected_ms > 0 ? now - s->disconnected_ms + 1 : 0;
    uint64_t silent_ms = s->message_ms > 0 ? now - s->message_ms : 0;

    if (status_has_flag(s, RAFT_FLAG_FAILED))
        return UINT64_MAX;
    if (s->probed_ms > s->message_ms && now - s->probed_ms > PROBE_TIMEOUT_MS)
        return silent_ms > offline_ms ? silent_ms : offline_ms;
    return silent_ms > SILENT_MS && silent_ms > offline_ms ? silent_ms
                                                           : offline_ms;
}

void consensus_resume(struct consensus *c, const struct member_status *s)
{
    if (s != NULL && c->frames != NULL && is_follower(c, s))
        (void)!frames_send(
            c->frames, FRAME_RESUME,
            (struct slice){(const uint8_t *)&s->server_id, sizeof s->server_id},
            (struct slice){0});
}

bool status_confirm_presence(struct consensus *c, struct member_status *s)
{
    uint64_t now = loop_now_ms(c->cfg.loop);

    if (s->probed_ms > s->message_ms)
        return false;
    if (s->probed_ms != 0 && now - s->probed_ms < SILENT_MS) {
        s->probed_ms = 0;
        return true;
    }
    s->probed_ms = now > s->message_ms ? now : 0;
    consensus_resume(c, s);
    consensus_wake(c);
    return false;
}

static void refresh_presence(struct consensus *c, struct member_status *s)
{
    bool was_online = s->is_online;

    s->is_online = c->cfg.members.is_online(&s->node, c->cfg.members.arg);
    if (s->is_online && !was_online)
        consensus_resume(c, s);
    if (consensus_is_responsive(c, &s->node))
        s->disconnected_ms = 0;
    else if (s->disconnected_ms == 0)
        s->disconnected_ms = loop_now_ms(c->cfg.loop);
}

/* A response counts only while its sender is trusted. */
static void forget_response(struct member_status *s)
{
    s->responded_ms = s->epoch = 0;
    s->has_leader = s->has_appointed = false;
}

static void refresh_roles(struct consensus *c)
{
    const struct consensus_members *m = &c->cfg.members;
    const struct node_id *id;
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        s->server_id = 0;
        if (!get_member(c, &s->node, &s->member))
            drop_status(c, s);
        else if (s->member.is_consumer)
            forget_response(s);
    }
    for (size_t it = 0;
         c->is_in_cluster && (id = m->next(&it, m->arg)) != NULL;)
        (void)consensus_member_status(c, id);
    for (size_t i = 0; i < c->state.servers_len; i++) {
        s = map_get(&c->statuses, &c->servers[i].node);
        if (s == NULL)
            continue;
        s->server_id = c->servers[i].id;
        s->role = c->servers[i].role;
    }
}

static void refresh_presences(struct consensus *c)
{
    bool is_light = status_is_consumer(statuses_self(c));
    struct member_status *s;
    bool needs_presence;

    c->light_len = 0;
    /* A non-voter with a leader decides nothing about other members, so it does not walk the
     * graph. */
    needs_presence = !c->state.has_leader || status_is_voter(statuses_self(c));
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        c->light_len += status_is_consumer(s);
        if (needs_presence && !(is_light && status_is_consumer(s)))
            refresh_presence(c, s);
        else
            s->disconnected_ms = 0;
        if (c->state.has_leader)
            s->has_failed = false;
        if (!is_follower(c, s))
            s->probed_ms = 0;
        if (s->message_ms == 0 || !is_follower(c, s))
            s->message_ms = loop_now_ms(c->cfg.loop);
        if (!is_follower(c, s) || status_absent_ms(c, s) > 0)
            s->present_since_ms = 0;
        else if (s->present_since_ms == 0)
            s->present_since_ms = loop_now_ms(c->cfg.loop);
    }
}

void statuses_refresh(struct consensus *c)
{
    size_t light_len = c->light_len;

    refresh_roles(c);
    refresh_presences(c);
    if (c->light_len > light_len)
        c->grown_ms = loop_now_ms(c->cfg.loop);
}

/* A light consumer relies on the refresh that follows each change of the members or servers. */
void statuses_tick(struct consensus *c)
{
    if (!status_is_consumer(statuses_self(c)) || c->state.is_leader)
        statuses_refresh(c);
    else if (!c->state.has_leader)
        refresh_presences(c);
}
