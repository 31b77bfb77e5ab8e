/* The detection of a second log. Members that are recovered while they cannot reach each other create
 * separate logs, whose leaders exchange no Raft messages. Each permanent member that has a leader
 * therefore polls the permanent members outside its log:
 *
 *     the member has a later epoch              -> rejoin there, as after any recovery
 *     it leads an earlier epoch                 -> announce this epoch (claims.c)
 *     it leads another log of the same epoch    -> it is a rival; report it, and permit a recovery
 *
 * Both logs of one epoch may have acknowledged writes, so neither gives way without an operator. These
 * polls are separate from those of polls.c, whose responses lead a node to its leader. */
#include <string.h>

#include "base/log.h"
#include "raft/consensus_int.h"
#include "raft/raft_message.h"

#define POLL_MS 3000
#define POLL_TIMEOUT_MS 10000
#define VALID_MS 15000
/* The process reports a new leader within this time. */
#define LEADER_MS 2000

/* ---- rivals ---------------------------------------------------------------*/

bool split_is_rival(const struct consensus *c, const struct member_status *s)
{
    return s->rival.seen_ms != 0 && s->rival.epoch == c->member.epoch &&
           clock_mono_ms() - s->rival.seen_ms < VALID_MS;
}

bool split_exists(const struct consensus *c)
{
    return consensus_next_rival(c, &(size_t){0}, &(struct consensus_keys){0});
}

bool consensus_next_rival(const struct consensus *c, size_t *it,
                          struct consensus_keys *out)
{
    const struct member_status *s;

    while ((s = map_next(&c->statuses, it, NULL)) != NULL) {
        if (!split_is_rival(c, s))
            continue;
        *out = (struct consensus_keys){.node = s->node,
                                       .revision = s->rival.revision,
                                       .epoch = s->rival.epoch};
        return true;
    }
    return false;
}

/* A server list that has this node also has all servers that joined earlier. */
static bool knows_servers(const struct consensus *c)
{
    const struct member_status *self = statuses_self(c);

    return c->state.has_leader && status_is_permanent(self) &&
           self->server_id == c->member.id;
}

static bool is_leader(const struct member_status *s,
                      const struct raft_response *a)
{
    return a->has_leader && node_id_equal(&a->leader, &s->node);
}

/* A deposed leader whose process hangs lacks the later servers, but its successor lists it. */
static bool leads_other_log(const struct consensus *c,
                            const struct member_status *s,
                            const struct raft_response *a)
{
    return a->epoch == c->member.epoch && is_leader(s, a) &&
           a->id != s->server_id &&
           !node_id_equal(&c->state.leader, &s->node) &&
           !(c->state.is_leader && a->result.has_more);
}

void split_note_response(struct member_status *s, const struct raft_response *a)
{
    struct consensus *c = s->c;
    bool is_rival = knows_servers(c) && leads_other_log(c, s, a);

    if (is_rival && !split_is_rival(c, s)) {
        char id[NODE_ID_SHORT_SIZE];

        node_id_short(&s->node, id);
        log_error(LOG_CLUSTER,
                  "node %s was recovered separately, and leads another Raft "
                  "log; run `firn cluster recover` to unite the cluster",
                  id);
    }
    s->rival.seen_ms = is_rival ? clock_mono_ms() : 0;
    s->rival.epoch = a->epoch;
    s->rival.revision = a->result.revision;
}

/* ---- polls ----------------------------------------------------------------*/

static void on_response(enum err e, const struct raft_response *a, void *arg)
{
    struct member_status *s = arg;
    struct consensus *c = s->c;

    s->rival.request = NULL;
    if (e != ERR_OK || !status_is_permanent(s))
        return;
    split_note_response(s, a);
    if (!is_leader(s, a) || c->next_epoch != 0)
        return;
    if (a->epoch > c->member.epoch)
        consensus_retire(c, a->epoch, CONSENSUS_RECOVERED);
    else if (a->epoch < c->member.epoch && c->state.is_leader)
        claims_announce(c);
}

/* A listed member may have joined another log under a new Raft id. */
static bool is_outside(const struct consensus *c, const struct member_status *s)
{
    return s->server_id == 0 ||
           (c->state.is_leader && status_absent_ms(c, s) > 0);
}

void split_poll(struct consensus *c)
{
    const struct consensus_members *m = &c->cfg.members;
    uint8_t content[sizeof c->member.id + 1];
    uint64_t now = clock_mono_ms();
    struct member_status *s;

    /* The first epoch has only one log, and every later leader polls. */
    if (c->member.epoch < 2 || now < c->split.poll_ms || !knows_servers(c))
        return;
    c->split.poll_ms = now + POLL_MS;
    memcpy(content, &c->member.id, sizeof c->member.id);
    content[sizeof c->member.id] = consensus_flags(c);
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_permanent(s) && s != statuses_self(c) &&
            s->rival.request == NULL && is_outside(c, s) &&
            m->is_online(&s->node, m->arg))
            (void)!links_request(c, &s->node, RAFT_REQUEST_LEADER,
                                 (struct slice){content, sizeof content},
                                 POLL_TIMEOUT_MS, on_response, s,
                                 &s->rival.request);
}

/* ---- Raft messages --------------------------------------------------------*/

/* A node that searches for the leader may be added to both logs. libraft would mix their entries,
 * because both logs use the same terms. */
bool split_admits(struct consensus *c, const struct member_status *from,
                  uint64_t id, struct slice message)
{
    struct log_split *x = &c->split;
    uint64_t now = clock_mono_ms();

    if (c->member.epoch < 2 || !raft_message_is_from_leader(message))
        return true;
    if (id != from->server_id &&
        (c->state.has_leader ? !node_id_equal(&from->node, &c->state.leader)
                             : !node_id_equal(&from->node, &x->leader) &&
                                   now < x->leader_until_ms))
        return false;
    x->leader = from->node;
    x->leader_until_ms = now + LEADER_MS;
    return true;
}
