/* The recovery from a lost majority or from diverged keys. It continues with the newest keys that a
 * member still has:
 *
 *     poll all members -> one has just recovered  -> share that recovery
 *                      -> one is the leader       -> refuse, unless a node is ahead or differs, or
 *                                                    there is a second log (split.c)
 *                      -> otherwise               -> the member with the newest keys creates the log
 *                                                    of the next epoch
 *                                                    -> it cannot: refuse, unless forced to use
 *                                                       the newest keys of a member that can
 *
 * Every member ranks the same responses in the same order, with the lowest id first among equals.
 * Concurrent requests therefore reach one member, which creates one log for all of them.
 *
 * A member that does not confirm the request may still have created the log. Two logs must never
 * share an epoch, so the requester saves the delegated epoch and reports it to later surveys.
 *
 * Revisions can be compared across epochs, because each recovery adds KV_REVISIONS_LOST. Consumers
 * are not polled, because their keys are not trusted. Their claims (claims.c) show what is lost. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/minmax.h"
#include "raft/consensus_int.h"

#define SURVEY_MS 4000   /* a member that has not responded by then is lost */
#define RESURVEY_MS 2000 /* more, if a response is outdated */
#define REQUEST_MS 8000
#define CALL_MS (SURVEY_MS + RESURVEY_MS + REQUEST_MS)
/* A member that could not save its keys is not chosen by others for this long. */
#define FAILED_MS 60000
#define NOT_NEEDED "the cluster has a majority, so it needs no recovery"

static bool can_run_raft(const struct consensus *c)
{
    return c->failure == PROCESS_OK || c->failure == PROCESS_FAILED;
}

static bool has_failed_recently(const struct consensus *c)
{
    return c->history.failed_ms != 0 &&
           clock_mono_ms() - c->history.failed_ms < FAILED_MS;
}

bool recovery_can_serve(const struct consensus *c)
{
    return status_is_permanent(statuses_self(c)) && can_run_raft(c) &&
           !has_failed_recently(c);
}

/* A log that has already lost its majority again needs a recovery of its own. */
struct recovered_log recovery_recent_log(const struct consensus *c)
{
    const struct recovery_history *h = &c->history;
    bool is_working = c->next_epoch == h->log.epoch ||
                      (c->member.epoch == h->log.epoch &&
                       (c->member.is_first || c->state.has_leader));

    return is_working && c->failure == PROCESS_OK &&
                   clock_mono_ms() - h->began_ms < CALL_MS
               ? h->log
               : (struct recovered_log){0};
}

/* Rival leaders keep accepting writes. Each reports one revision to all concurrent surveys, or those
 * surveys could choose different leaders. */
uint64_t recovery_offer(struct consensus *c)
{
    struct recovery_history *h = &c->history;
    uint64_t now = clock_mono_ms();

    if (!split_exists(c))
        return consensus_saved_revision(c);
    if (now >= h->offered_until_ms) {
        h->offered_revision = consensus_saved_revision(c);
        h->offered_until_ms = now + CALL_MS;
    }
    return h->offered_revision;
}

uint64_t recovery_known_epoch(const struct consensus *c)
{
    return max_u64(max_u64(c->member.epoch, c->next_epoch),
                   c->member.delegated_epoch);
}

bool recovery_is_loading(const struct consensus *c)
{
    return c->member.id != 0 && c->failure == PROCESS_OK &&
           (c->frames == NULL || !c->has_started);
}

uint64_t recovery_log_term(const struct consensus *c)
{
    const struct process_state *s = &c->state;

    return s->is_complete && max_u64(s->revision, s->tail_revision) > 0
               ? s->log_term
               : 0;
}

static bool has_diverged(const struct consensus_claim *claim)
{
    return claim->agreement == KEYS_AHEAD || claim->agreement == KEYS_DIFFER;
}

static bool is_surveyed(const struct consensus *c,
                        const struct member_status *s)
{
    return s->surveyed_ms >= c->recovery.began_ms && !status_is_consumer(s);
}

/* Does this epoch or a later one have a second log? A node that is still joining one of them knows
 * that only from the survey. */
static bool is_split(const struct consensus *c, uint64_t epoch)
{
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (is_surveyed(c, s) && s->knows_split &&
            s->epoch >= max_u64(epoch, c->member.epoch))
            return true;
    return c->member.epoch >= epoch && split_exists(c);
}

/* Have any keys of this epoch or a later one diverged? */
static bool has_any_diverged(const struct consensus *c, uint64_t epoch)
{
    struct consensus_claim claim;

    for (size_t it = 0; consensus_next_claim(c, &it, &claim);)
        if (has_diverged(&claim) && claim.epoch >= epoch)
            return true;
    return is_split(c, epoch);
}

/* After a restore, the consumers need a moment to reconnect. */
static bool awaits_claims(const struct consensus *c)
{
    const struct member_status *s;

    if (clock_mono_ms() - c->recovery.began_ms > SURVEY_MS)
        return false;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_consumer(s) &&
            !claims_get(c, s, &(struct consensus_claim){0}))
            return true;
    return false;
}

static bool has_leader(const struct consensus *c)
{
    struct consensus_info info;

    consensus_get_info(c, &info);
    return info.has_leader;
}

static enum err check_recovery(const struct consensus *c, struct errmsg *em)
{
    if (!c->is_in_cluster) {
        err_set(em, "this node is not in a cluster with a member list");
        return ERR_UNSUPPORTED;
    }
    if (status_is_consumer(statuses_self(c))) {
        err_set(em, "this node is a consumer; run `firn cluster recover` on "
                    "another member");
        return ERR_ACCESS;
    }
    if (!can_run_raft(c) && has_leader(c) && !has_any_diverged(c, 0)) {
        err_set(em, NOT_NEEDED);
        return ERR_EXISTS;
    }
    if (!can_run_raft(c)) {
        err_set(
            em,
            "%s; alternatively, run `firn cluster recover` on another member",
            c->failure_reason);
        return ERR_IO;
    }
    return ERR_OK;
}

/* A restored node may have missed several epochs, so `epoch` is the highest one of any member. */
static void recover_here(struct consensus *c, uint64_t epoch,
                         bool may_have_leader)
{
    log_warn(LOG_CLUSTER, "an operator started a recovery; the cluster "
                          "continues with this node's keys");
    c->history = (struct recovery_history){
        .log = {epoch + 1, consensus_saved_revision(c)},
        .began_ms = clock_mono_ms()};
    consensus_begin_epoch(c, epoch + 1);
    if (may_have_leader)
        claims_announce(c);
}

void recovery_finish(struct consensus *c, enum err e)
{
    struct key_recovery r = c->recovery;

    c->recovery = (struct key_recovery){0};
    links_request_cancel(r.request);
    if (r.done != NULL)
        r.done(e, &r.outcome, r.arg);
    for (size_t i = 0; i < r.outcome.losses_len; i++)
        buf_clear(&r.outcome.losses[i].keys);
    free(r.outcome.losses);
    free(r.outcome.unresponsive);
}

/* ---- the survey -----------------------------------------------------------*/

static void note_known_epoch(struct consensus *c)
{
    struct key_recovery *r = &c->recovery;
    uint64_t epoch = recovery_known_epoch(c);
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (is_surveyed(c, s))
            epoch = max_u64(epoch, s->known_epoch);
    if (epoch > r->known_epoch) {
        r->known_epoch = epoch;
        r->known_ms = clock_mono_ms();
    }
}

/* A concurrent request has raised the epoch since the member responded, so the member may have begun
 * a log. */
static bool is_outdated(const struct consensus *c,
                        const struct member_status *s)
{
    return is_surveyed(c, s) && s->known_epoch < c->recovery.known_epoch &&
           s->surveyed_ms < c->recovery.known_ms;
}

/* A request that will be refused does not wait for offline members. */
static bool is_awaited(const struct consensus *c, const struct member_status *s)
{
    const struct consensus_members *m = &c->cfg.members;

    if (is_surveyed(c, s) || status_is_consumer(s) || s == statuses_self(c))
        return false;
    return !c->recovery.has_seen_leader || has_any_diverged(c, 0) ||
           m->is_online(&s->node, m->arg);
}

/* Send the polls that are due. Returns true once the survey is complete, or its time is over. */
static bool advance_survey(struct consensus *c)
{
    uint64_t ms = clock_mono_ms() - c->recovery.began_ms;
    bool is_waiting =
        ms <= SURVEY_MS && (recovery_is_loading(c) || awaits_claims(c));
    struct member_status *s;

    c->recovery.has_seen_leader |= has_leader(c);
    note_known_epoch(c);
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if ((ms <= SURVEY_MS && is_awaited(c, s)) ||
            (ms <= SURVEY_MS + RESURVEY_MS && is_outdated(c, s))) {
            is_waiting = true;
            polls_query(c, s);
        }
    }
    return !is_waiting;
}

/* ERR_NOMEM */
static enum err list_unresponsive(struct consensus *c)
{
    struct consensus_recovery *out = &c->recovery.outcome;
    const struct member_status *s;

    out->unresponsive = calloc(c->statuses.len + 1, sizeof *out->unresponsive);
    if (out->unresponsive == NULL)
        return ERR_NOMEM;
    /* The server list may be outdated or lost, so any permanent member may be a voter. */
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_permanent(s) && s != statuses_self(c) &&
            !is_surveyed(c, s))
            out->unresponsive[out->unresponsive_len++] = s->node;
    return ERR_OK;
}

/* ---- the choice of the keys -----------------------------------------------*/

/* The term comes first, as in an election: a deposed leader may have many commands that were never
 * committed, and lack acknowledged ones. */
bool consensus_keys_are_newer(const struct consensus_keys *a,
                              const struct consensus_keys *b)
{
    if (a->epoch == b->epoch && a->log_term != 0 && b->log_term != 0 &&
        a->log_term != b->log_term)
        return a->log_term > b->log_term;
    return a->revision > b->revision;
}

/* The full members that take part in a recovery, including this node. */
struct recovery_survey {
    size_t members, leaders, ahead, differing;
    uint64_t epoch; /* the highest one that any node knows */
};

static bool is_leader(const struct consensus *c, const struct member_status *s)
{
    if (s == statuses_self(c))
        return c->state.is_leader;
    return is_surveyed(c, s) && s->has_leader &&
           node_id_equal(&s->leader, &s->node);
}

static struct recovery_survey sum_up_survey(const struct consensus *c)
{
    struct recovery_survey v = {.epoch = recovery_known_epoch(c)};
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        bool is_self = s == statuses_self(c);
        struct consensus_claim claim;

        if (claims_get(c, s, &claim))
            v.epoch = max_u64(v.epoch, claim.epoch);
        if (!is_self && !is_surveyed(c, s))
            continue;
        v.epoch = max_u64(v.epoch, max_u64(s->epoch, s->known_epoch));
        v.members++;
        v.leaders += is_leader(c, s);
        v.ahead += claim.agreement == KEYS_AHEAD;
        v.differing += claim.agreement == KEYS_DIFFER;
    }
    return v;
}

/* If most members differ from the leader, the damaged keys are the leader's. Otherwise a leader
 * stands for its followers, because it may still be accepting writes. */
static bool is_candidate(const struct consensus *c,
                         const struct recovery_survey *v,
                         const struct member_status *s)
{
    struct consensus_claim claim;

    (void)claims_get(c, s, &claim);
    if ((claim.agreement == KEYS_DIFFER) != (2 * v->differing > v->members))
        return false;
    return v->leaders == 0 || is_leader(c, s) || has_diverged(&claim);
}

static struct consensus_keys keys_of(struct consensus *c,
                                     const struct member_status *s)
{
    if (s == statuses_self(c))
        return (struct consensus_keys){s->node, recovery_offer(c),
                                       c->member.epoch, recovery_log_term(c)};
    return (struct consensus_keys){s->node, s->saved_revision, s->epoch,
                                   s->log_term};
}

static void note_keys(struct consensus *c, const struct recovery_survey *v,
                      const struct member_status *s)
{
    struct consensus_recovery *out = &c->recovery.outcome;
    struct consensus_keys *keys = s->member.is_ephemeral ? &out->ephemeral
                                  : s->can_recover || s == statuses_self(c)
                                      ? &out->usable
                                      : &out->permanent;
    struct consensus_keys offered = keys_of(c, s);

    /* Restored voters have a higher term with older keys, and separate logs have unrelated terms. */
    if (v->ahead > 0 || out->was_split)
        offered.log_term = 0;
    if (!is_candidate(c, v, s))
        return;
    if (consensus_keys_are_newer(&offered, keys) ||
        (keys == &out->usable && !c->recovery.has_source))
        *keys = offered;
    c->recovery.has_source |= keys == &out->usable;
}

/* The order of the ids decides among equals. A node that has just failed puts itself last, as the
 * others do. */
static void rank_keys(struct consensus *c, const struct recovery_survey *v)
{
    const struct consensus_members *m = &c->cfg.members;
    const struct member_status *self = statuses_self(c);
    const struct node_id *id;

    c->recovery.outcome.usable.node = c->cfg.self;
    for (size_t it = 0; (id = m->next(&it, m->arg)) != NULL;) {
        const struct member_status *s = map_get(&c->statuses, id);

        if (s != NULL &&
            (s == self ? !has_failed_recently(c) : is_surveyed(c, s)))
            note_keys(c, v, s);
    }
    if (self != NULL && has_failed_recently(c))
        note_keys(c, v, self);
}

/* ERR_NOMEM */
static enum err list_losses(struct consensus *c)
{
    struct consensus_recovery *out = &c->recovery.outcome;
    const struct member_status *s,
        *source = map_get(&c->statuses, &out->usable.node);
    struct consensus_claim kept, claim;

    out->losses = calloc(c->statuses.len, sizeof *out->losses);
    if (out->losses == NULL || source == NULL)
        return ERR_NOMEM;
    (void)claims_get(c, source, &kept);
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        struct consensus_loss *loss = &out->losses[out->losses_len];
        size_t len = claims_get(c, s, &claim) ? s->claim.keys.len : 0;
        bool is_other_side =
            (is_leader(c, s) && (has_diverged(&kept) || out->was_split)) ||
            (has_diverged(&claim) && !has_diverged(&kept));
        bool is_newer;

        loss->node = s->node;
        loss->revision = is_surveyed(c, s) ? s->saved_revision : claim.revision;
        /* A follower may have responded later than its leader. */
        is_newer =
            !is_leader(c, source) && loss->revision > out->usable.revision;
        if (s == source || !(is_other_side || is_newer))
            continue;
        out->losses_len++;
        buf_init(&loss->keys, SIZE_MAX);
        if (buf_add(&loss->keys, s->claim.keys.ptr, len) != ERR_OK)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

static void on_delegated(enum err e, const struct raft_response *a, void *arg)
{
    struct consensus *c = arg;

    c->recovery.request = NULL;
    if (e != ERR_OK)
        recovery_finish(c, ERR_TIMEOUT);
    else if (a->result.status != ERR_OK)
        recovery_finish(c, ERR_REFUSED);
    else
        c->recovery.begun_epoch = a->result.key_revision;
}

static enum err delegate_recovery(struct consensus *c, uint64_t epoch)
{
    struct key_recovery *r = &c->recovery;
    const struct consensus_keys *keys = &r->outcome.usable;
    char id[NODE_ID_SHORT_SIZE];
    struct buf content;
    enum err e;

    c->member.delegated_epoch = epoch + 1;
    /* A node that has never joined this cluster's log must not create a member file. */
    if (c->member.epoch != 0 && !c->has_former_data &&
        consensus_save_member(c) != ERR_OK) {
        err_set(&r->outcome.em, "this node cannot save its Raft member state; "
                                "run `firn cluster recover` on another member");
        return ERR_IO;
    }
    node_id_short(&keys->node, id);
    log_warn(LOG_CLUSTER,
             "an operator started a recovery; node %s is to create the log, "
             "because its keys have revision %" PRIu64
             " and this node's %" PRIu64,
             id, keys->revision, consensus_saved_revision(c));
    buf_init(&content, 2 * sizeof epoch + 1);
    e = buf_add_u64le(&content, epoch);
    if (e == ERR_OK)
        e = buf_add_u8(&content, r->has_diverged);
    if (e == ERR_OK)
        e = buf_add_u64le(&content, keys->epoch);
    if (e == ERR_OK)
        e = links_request(c, &keys->node, RAFT_REQUEST_RECOVER,
                          (struct slice){content.ptr, content.len}, REQUEST_MS,
                          on_delegated, c, &r->request);
    buf_clear(&content);
    return e;
}

/* Returns true if another request has just started a recovery, and nothing has diverged since. */
static bool share_recovery(struct consensus *c)
{
    struct key_recovery *r = &c->recovery;
    struct recovered_log latest = recovery_recent_log(c);
    struct node_id creator = c->cfg.self;
    uint64_t epoch = c->member.epoch;
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_surveyed(c, s) || !status_is_permanent(s))
            continue;
        epoch = max_u64(epoch, s->epoch);
        if (s->recovered.epoch > latest.epoch) {
            latest = s->recovered;
            creator = s->node;
        }
    }
    if (latest.epoch == 0 || latest.epoch < epoch ||
        has_any_diverged(c, latest.epoch))
        return false;
    r->outcome.usable =
        (struct consensus_keys){.node = creator, .revision = latest.revision};
    r->outcome.is_merged = true;
    r->begun_epoch = latest.epoch;
    return true;
}

static void choose_keys(struct consensus *c)
{
    struct consensus_recovery *out = &c->recovery.outcome;
    struct recovery_survey v = sum_up_survey(c);
    uint64_t epoch = v.epoch;
    enum err e = ERR_OK;

    c->recovery.has_diverged = has_any_diverged(c, 0);
    if (list_unresponsive(c) != ERR_OK) {
        recovery_finish(c, ERR_NOMEM);
        return;
    }
    if (share_recovery(c))
        return;
    out->was_split = is_split(c, 0);
    rank_keys(c, &v);
    if ((v.leaders > 0 || c->recovery.has_seen_leader) &&
        !c->recovery.has_diverged) {
        err_set(&out->em, NOT_NEEDED);
        e = ERR_EXISTS;
    } else if (list_losses(c) != ERR_OK) {
        e = ERR_NOMEM;
    } else if (epoch + 1 >= RAFT_EPOCH_LIMIT) {
        err_set(&out->em, "a member reports the highest possible Raft epoch");
        e = ERR_IO;
    } else if (!c->recovery.is_forced &&
               (consensus_keys_are_newer(&out->ephemeral, &out->usable) ||
                consensus_keys_are_newer(&out->permanent, &out->usable))) {
        e = ERR_CONFLICT;
    } else if (node_id_equal(&out->usable.node, &c->cfg.self)) {
        c->recovery.epoch = epoch + 1;
        recover_here(c, epoch, c->recovery.has_diverged);
        return;
    } else {
        e = delegate_recovery(c, epoch);
        if (e == ERR_OK)
            return;
    }
    recovery_finish(c, e);
}

static void await_new_log(struct consensus *c)
{
    if (c->next_epoch != 0)
        return;
    if (c->member.epoch >= c->recovery.epoch) {
        c->recovery.begun_epoch = c->recovery.epoch;
        return;
    }
    err_set(&c->recovery.outcome.em,
            "this node cannot save its keys, so nothing was changed; its log "
            "gives the reason");
    recovery_finish(c, ERR_IO);
}

/* The creator may still fail to save its keys. After a divergence, a former leader must also accept
 * no write once the operator has seen the recovery succeed. */
static void await_members(struct consensus *c)
{
    const struct key_recovery *r = &c->recovery;
    bool has_joined = c->member.epoch >= r->begun_epoch;
    bool has_begun = has_joined, have_all_joined = has_joined;
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_surveyed(c, s) || !status_is_permanent(s))
            continue;
        has_begun |= s->epoch >= r->begun_epoch;
        have_all_joined &= s->epoch >= r->begun_epoch;
        if (s->epoch < r->begun_epoch)
            polls_query(c, s);
    }
    if (r->has_diverged ? have_all_joined : has_begun)
        recovery_finish(c, ERR_OK);
    else if (clock_mono_ms() - r->began_ms > CALL_MS)
        recovery_finish(c, has_joined ? ERR_OK : ERR_TIMEOUT);
}

void recovery_advance(struct consensus *c)
{
    struct key_recovery *r = &c->recovery;
    enum err e;

    if (r->done == NULL || r->request != NULL)
        return;
    if (r->begun_epoch != 0) {
        await_members(c);
        return;
    }
    if (r->epoch != 0) {
        await_new_log(c);
        return;
    }
    e = check_recovery(c, &r->outcome.em);
    if (e != ERR_OK)
        recovery_finish(c, e);
    else if (advance_survey(c))
        choose_keys(c);
}

/* ---- requests -------------------------------------------------------------*/

void consensus_recover(struct consensus *c, bool is_forced,
                       consensus_recovered_fn *done, void *arg)
{
    struct consensus_recovery busy = {0};

    assert(done != NULL);
    if (c->recovery.done != NULL || c->is_closing) {
        err_set(&busy.em, "another recovery is in progress, or the node is "
                          "stopping");
        done(ERR_BUSY, &busy, arg);
        return;
    }
    c->recovery = (struct key_recovery){.done = done,
                                        .arg = arg,
                                        .is_forced = is_forced,
                                        .began_ms = clock_mono_ms()};
    consensus_wake(c);
    recovery_advance(c);
}

enum err recovery_serve(struct consensus *c, const struct member_status *from,
                        struct slice content, uint64_t *out)
{
    uint64_t epoch, surveyed_epoch, recent = recovery_recent_log(c).epoch;
    uint8_t may_have_leader;
    struct cursor in;

    cursor_init(&in, content.ptr, content.len);
    if (!cursor_u64le(&in, &epoch) || epoch >= RAFT_EPOCH_LIMIT - 1 ||
        !status_is_permanent(from) || !recovery_can_serve(c) || c->is_closing)
        return ERR_REFUSED;
    if (!cursor_u8(&in, &may_have_leader))
        may_have_leader = 0;
    if (!cursor_u64le(&in, &surveyed_epoch))
        surveyed_epoch = epoch;
    /* A concurrent request has arrived since this node responded to the survey. */
    if (surveyed_epoch < recent) {
        *out = recent;
        return ERR_OK;
    }
    /* A request below the known epoch was delayed, and another recovery has superseded it. */
    if (epoch < recovery_known_epoch(c) || (has_leader(c) && !may_have_leader))
        return ERR_REFUSED;
    recover_here(c, epoch, may_have_leader != 0);
    *out = epoch + 1;
    return ERR_OK;
}
