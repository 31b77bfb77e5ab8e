/* The requests LEADER, JOIN and LEAVE, and the choice of the members that receive them.
 *
 * A node that knows no leader searches in widening steps:
 *
 *     a member has reported itself as the leader -> poll only that member
 *     otherwise                                  -> poll the voters, the member that admitted
 *                                                   this node, and any leader that they name
 *     no leader was named for SWEEP_AFTER_MS     -> also poll two other members in each round
 *
 * The last step finds the leader after all known voters were replaced, or after a recovery. Only a
 * node that may have to create the log polls all members. */
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "raft/consensus_int.h"

#define POLL_MIN_MS 400
#define POLL_MAX_MS 3000      /* below the time for which a response is valid */
#define POLL_PER_MEMBER_MS 25 /* see slow_interval_ms() */
#define POLL_TIMEOUT_MS 10000
#define SWEEP_AFTER_MS 2000
#define SWEEP_MAX_MS 15000

/* ---- one request ----------------------------------------------------------*/

/* A leader must not add the servers of another log (split.c) to its own. A member without a leader
 * sends its id with JOIN. */
static bool may_be_other_log(const struct consensus *c,
                             const struct raft_response *a)
{
    return c->state.is_leader && a->epoch == c->member.epoch &&
           !(a->has_leader && node_id_equal(&a->leader, &c->cfg.self));
}

static void on_poll_response(enum err e, const struct raft_response *a,
                             void *arg)
{
    struct member_status *s = arg;

    s->request = NULL;
    if (e == ERR_OK && s->is_surveying &&
        a->result.key_revision >= RAFT_EPOCH_LIMIT)
        e = ERR_PROTO;
    s->has_failed = e != ERR_OK;
    if (e != ERR_OK) {
        s->has_leader = false;
        return;
    }
    if (!may_be_other_log(s->c, a))
        s->id = a->id;
    s->epoch = a->epoch;
    s->responded_ms = clock_mono_ms();
    s->leader = a->leader;
    s->has_leader = a->has_leader;
    /* Only the response to LEAVE says whether the leaving member is still listed. */
    s->is_listed = s->request_kind != RAFT_REQUEST_LEAVE || a->result.has_more;
    s->revision = a->result.revision;
    s->flags = a->entries.len > 0 ? a->entries.ptr[0] : 0;
    if (s->is_surveying) {
        struct cursor in;
        uint8_t flags;

        cursor_init(&in, a->entries.ptr, a->entries.len);
        if (!cursor_u8(&in, &flags) || !cursor_u64le(&in, &s->log_term))
            s->log_term = 0;
        if (!cursor_u64le(&in, &s->recovered.epoch) ||
            !cursor_u64le(&in, &s->recovered.revision) ||
            s->recovered.epoch > a->result.key_revision ||
            s->recovered.revision > INT64_MAX)
            s->recovered = (struct recovered_log){0};
        split_note_response(s, a);
        s->known_epoch = a->result.key_revision;
        s->can_recover = (s->flags & RAFT_FLAG_CAN_RECOVER) != 0;
        s->knows_split = (s->flags & RAFT_FLAG_SPLIT) != 0;
        s->surveyed_ms = s->requested_ms;
        s->saved_revision = a->result.revision;
    }
    s->flags_ms = s->responded_ms;
    s->has_appointed = (s->flags & RAFT_FLAG_BEGIN) != 0;
}

/* Does nothing if `s` is NULL, or if the member was polled less than `interval_ms` ago. */
static void poll_member(struct consensus *c, struct member_status *s,
                        enum raft_request_kind kind, uint64_t interval_ms)
{
    uint64_t now = clock_mono_ms();
    uint8_t bytes[sizeof c->member.id + 1];
    struct slice content = {bytes, sizeof bytes};
    bool is_first_join;

    if (s == NULL || s->request != NULL || status_is_consumer(s) ||
        node_id_equal(&s->node, &c->cfg.self))
        return;
    is_first_join =
        kind == RAFT_REQUEST_JOIN && s->request_kind == RAFT_REQUEST_LEADER;
    if (now - s->requested_ms < interval_ms && !is_first_join)
        return;
    s->is_surveying = kind != RAFT_REQUEST_LEAVE && c->recovery.done != NULL;
    if (kind == RAFT_REQUEST_LEAVE) {
        content = (struct slice){c->left_id.b, NODE_ID_LEN};
    } else {
        s->sent_flags = consensus_flags(c);
        memcpy(bytes, &c->member.id, sizeof c->member.id);
        bytes[sizeof c->member.id] =
            s->sent_flags | (consensus_can_begin(c) ? RAFT_FLAG_CAN_BEGIN : 0) |
            (s->is_surveying ? RAFT_FLAG_SURVEY : 0);
    }
    s->requested_ms = now;
    s->request_kind = (uint8_t)kind;
    (void)!links_request(c, &s->node, kind, content, POLL_TIMEOUT_MS,
                         on_poll_response, s, &s->request);
}

void polls_query(struct consensus *c, struct member_status *s)
{
    poll_member(c, s, RAFT_REQUEST_LEADER, POLL_MIN_MS);
}

static void poll_node(struct consensus *c, const struct node_id *id,
                      enum raft_request_kind kind, uint64_t interval_ms)
{
    poll_member(c, map_get(&c->statuses, id), kind, interval_ms);
}

static void poll_voters(struct consensus *c, enum raft_request_kind kind,
                        uint64_t interval_ms)
{
    struct node_id voters[CONSENSUS_VOTERS_MAX];
    size_t len = consensus_get_voters(c, voters);

    for (size_t i = 0; i < len; i++)
        poll_node(c, &voters[i], kind, interval_ms);
}

/* The interval of a poll that all members may send, or receive, at the same time. */
static uint64_t slow_interval_ms(const struct consensus *c)
{
    uint64_t ms = POLL_MIN_MS + POLL_PER_MEMBER_MS * c->statuses.len;

    return ms < POLL_MAX_MS ? ms : POLL_MAX_MS;
}

/* ---- the search for the leader --------------------------------------------*/

const struct member_status *polls_find_leader(const struct consensus *c)
{
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_has_responded(s) && !status_is_unresponsive(s) &&
            s->has_leader && node_id_equal(&s->leader, &s->node))
            return s;
    return NULL;
}

/* Poll the leaders that other members have named, and keep one as the hint for calls. */
static void poll_named_leaders(struct consensus *c, enum raft_request_kind kind,
                               uint64_t interval_ms)
{
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!s->has_leader || !status_has_responded(s) ||
            s->responded_ms < c->search.began_ms)
            continue;
        c->has_hint = true;
        c->hint = s->leader;
        if (s->epoch >= c->member.epoch)
            c->search.sweep_ms = clock_mono_ms() + SWEEP_AFTER_MS;
        poll_node(c, &s->leader, kind, interval_ms);
    }
}

/* The member that was polled longest ago, or NULL. The choice among equals is random, so that
 * the members do not all poll the same one. */
static struct member_status *next_to_sweep(const struct consensus *c,
                                           bool must_be_online)
{
    struct member_status *s, *best = NULL;
    uint64_t equals = 0;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (s->request != NULL || (must_be_online && !s->is_online) ||
            node_id_equal(&s->node, &c->cfg.self) || status_is_consumer(s) ||
            (best != NULL && s->requested_ms > best->requested_ms))
            continue;
        if (best == NULL || s->requested_ms < best->requested_ms)
            equals = 0;
        if (rng_u64() % ++equals == 0)
            best = s;
    }
    return best;
}

/* At most two such polls are pending, so a slow cluster is searched slowly. */
static void sweep(struct consensus *c, enum raft_request_kind kind,
                  uint64_t interval_ms)
{
    for (size_t i = 0; i < 2; i++) {
        struct member_status *s = map_get(&c->statuses, &c->search.swept[i]);

        s = s == NULL || s->request == NULL ? next_to_sweep(c, i == 0) : NULL;
        if (s != NULL)
            c->search.swept[i] = s->node;
        poll_member(c, s, kind, interval_ms);
    }
}

void polls_search(struct consensus *c, enum raft_request_kind kind,
                  bool polls_all)
{
    const struct member_status *leader = polls_find_leader(c);
    const struct member_status *self = statuses_self(c);
    uint64_t now = clock_mono_ms(), slow_ms, interval_ms;
    struct member_status *s;

    if (c->search.began_ms == 0)
        c->search = (struct leader_search){.began_ms = now,
                                           .sweep_ms = now + SWEEP_AFTER_MS};
    /* Most searches are short. In a long one, only the voters take part in the election. */
    slow_ms = POLL_MIN_MS + (now - c->search.began_ms) / 4;
    if (slow_ms > slow_interval_ms(c))
        slow_ms = slow_interval_ms(c);
    interval_ms = status_is_voter(self) ? POLL_MIN_MS : slow_ms;

    poll_named_leaders(c, kind, interval_ms);
    if (leader != NULL && leader->epoch >= c->member.epoch &&
        leader->responded_ms >= c->search.began_ms) {
        c->hint = leader->node;
        return;
    }
    poll_voters(c, kind, interval_ms);
    if (self != NULL && c->state.servers_len == 0)
        poll_node(c, &self->member.admitted_by, kind, interval_ms);
    /* A member that cannot run Raft may have to appoint the creator of the log. */
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (polls_all || (c->state.term == 0 && (s->flags & RAFT_FLAG_FAILED)))
            poll_member(c, s, kind, slow_ms);
    if (now < c->search.sweep_ms)
        return;
    c->search.sweep_ms = now + slow_ms;
    /* Each round costs two handshakes, and many new members may be waiting for a busy leader. */
    if (c->state.servers_len == 0)
        c->search.sweep_ms +=
            rng_below(min_u64(now - c->search.began_ms, SWEEP_MAX_MS) + 1);
    sweep(c, kind, slow_ms);
}

/* ---- with a leader --------------------------------------------------------*/

static void send_flags(struct consensus *c, struct member_status *s)
{
    if (s != NULL && (consensus_flags(c) != 0 || s->sent_flags != 0))
        poll_member(c, s, RAFT_REQUEST_LEADER, slow_interval_ms(c));
}

void polls_publish_flags(struct consensus *c)
{
    struct member_status *s;

    if (!c->state.is_leader) {
        send_flags(c, map_get(&c->statuses, &c->state.leader));
        return;
    }
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (s->disconnected_ms == 0)
            send_flags(c, s);
}

void polls_announce_leaving(struct consensus *c)
{
    poll_voters(c, RAFT_REQUEST_LEAVE, POLL_MIN_MS);
    /* A leaving member stops receiving the log, so its list of voters may be out of date. */
    poll_named_leaders(c, RAFT_REQUEST_LEAVE, POLL_MIN_MS);
}
