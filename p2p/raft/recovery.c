/* The recovery from a lost majority or from diverged keys. It continues with the newest keys that a
 * member still has:
 *
 *     poll all members -> one is the leader       -> refuse, unless a node is ahead or differs
 *                      -> none has newer keys     -> this node creates the log of the next epoch
 *                      -> one has newer keys      -> that member creates the log
 *                                                    -> it cannot: refuse, unless forced to use
 *                                                       the newest keys of a member that can
 *
 * A member that does not confirm the request may still have created the log. Two logs must never
 * share an epoch, so the requester saves the delegated epoch and reports it to later surveys.
 *
 * Revisions can be compared across epochs, because each recovery adds KV_REVISIONS_LOST. Consumers
 * are not polled, because their keys are not trusted. Their claims (claims.c) show what is lost. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/feature_level.h"
#include "base/log.h"
#include "base/minmax.h"
#include "raft/consensus_int.h"

#define SURVEY_MS 4000 /* a member that has not responded by then is lost */
#define REQUEST_MS 8000
#define NOT_NEEDED "the cluster has a majority, so it needs no recovery"

static bool can_run_raft(const struct consensus *c)
{
    return c->failure == PROCESS_OK || c->failure == PROCESS_FAILED;
}

bool recovery_can_serve(const struct consensus *c)
{
    return status_is_permanent(statuses_self(c)) && can_run_raft(c);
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

static bool has_any_diverged(const struct consensus *c)
{
    struct consensus_claim claim;

    for (size_t it = 0; consensus_next_claim(c, &it, &claim);)
        if (has_diverged(&claim))
            return true;
    return false;
}

/* After a restore, the consumers need a moment to reconnect. */
static bool awaits_claims(const struct consensus *c)
{
    const struct member_status *s;

    if (c->level < FEATURE_LEVEL_DIGESTS ||
        clock_mono_ms() - c->recovery.began_ms > SURVEY_MS)
        return false;
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (status_is_consumer(s) &&
            !claims_get(c, s, &(struct consensus_claim){0}))
            return true;
    return false;
}

static enum err check_recovery(const struct consensus *c, bool may_have_leader,
                               struct errmsg *em)
{
    struct consensus_info info;

    consensus_get_info(c, &info);
    if (info.state == CONSENSUS_NONE) {
        err_set(em, "this node is not in a cluster with a member list");
        return ERR_UNSUPPORTED;
    }
    if (status_is_consumer(statuses_self(c))) {
        err_set(em, "this node is a consumer; run `firn cluster recover` on "
                    "another member");
        return ERR_ACCESS;
    }
    if (info.has_leader && !may_have_leader) {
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
}

/* ---- the choice of the keys -----------------------------------------------*/

static bool is_surveyed(const struct consensus *c,
                        const struct member_status *s)
{
    return s->surveyed_ms >= c->recovery.began_ms && !status_is_consumer(s);
}

static bool is_survey_complete(const struct consensus *c)
{
    const struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (!is_surveyed(c, s) && !status_is_consumer(s) &&
            !node_id_equal(&s->node, &c->cfg.self))
            return false;
    return !recovery_is_loading(c) && !awaits_claims(c);
}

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
    const struct member_status *leader; /* NULL: none */
    size_t members, ahead, differing;
    uint64_t epoch; /* the highest one that any node knows */
};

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
        if (is_self ? c->state.is_leader
                    : s->has_leader && node_id_equal(&s->leader, &s->node))
            v.leader = s;
        v.epoch = max_u64(v.epoch, max_u64(s->epoch, s->known_epoch));
        v.members++;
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
    return v->leader == NULL || v->leader == s || has_diverged(&claim);
}

static struct consensus_keys keys_of(const struct consensus *c,
                                     const struct member_status *s)
{
    if (s == statuses_self(c))
        return (struct consensus_keys){s->node, consensus_saved_revision(c),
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

    /* Restored voters have a higher term with older keys. */
    if (v->ahead > 0)
        offered.log_term = 0;
    if (is_candidate(c, v, s) && consensus_keys_are_newer(&offered, keys))
        *keys = offered;
}

/* ERR_NOMEM */
static enum err list_losses(struct consensus *c,
                            const struct recovery_survey *v)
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
            has_diverged(&kept) ? s == v->leader : has_diverged(&claim);
        bool is_newer;

        loss->node = s->node;
        loss->revision = is_surveyed(c, s) ? s->saved_revision : claim.revision;
        /* A follower may have responded later than its leader. */
        is_newer = source != v->leader && loss->revision > out->usable.revision;
        if (s == source || !(is_other_side || is_newer))
            continue;
        out->losses_len++;
        buf_init(&loss->keys, SIZE_MAX);
        if (buf_add(&loss->keys, s->claim.keys.ptr, len) != ERR_OK)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

/* Without diverged keys, no member has a leader in the former epoch. */
static void note_new_log(struct consensus *c, uint64_t epoch)
{
    c->recovery.begun_epoch = epoch;
    if (!c->recovery.has_diverged)
        recovery_finish(c, ERR_OK);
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
        note_new_log(c, c->member.delegated_epoch);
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
    buf_init(&content, sizeof epoch + 1);
    e = buf_add_u64le(&content, epoch);
    if (e == ERR_OK)
        e = buf_add_u8(&content, r->has_diverged);
    if (e == ERR_OK)
        e = links_request(c, &keys->node, RAFT_REQUEST_RECOVER,
                          (struct slice){content.ptr, content.len}, REQUEST_MS,
                          on_delegated, c, &r->request);
    buf_clear(&content);
    return e;
}

static void choose_keys(struct consensus *c)
{
    struct consensus_recovery *out = &c->recovery.outcome;
    struct recovery_survey v = sum_up_survey(c);
    const struct member_status *s = statuses_self(c);
    uint64_t epoch = v.epoch;
    enum err e = ERR_OK;

    c->recovery.has_diverged = has_any_diverged(c);
    out->usable.node = c->cfg.self;
    if (s != NULL)
        note_keys(c, &v, s);
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        if (is_surveyed(c, s))
            note_keys(c, &v, s);
    if (v.leader != NULL && !c->recovery.has_diverged) {
        err_set(&out->em, NOT_NEEDED);
        e = ERR_EXISTS;
    } else if (list_losses(c, &v) != ERR_OK) {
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
        note_new_log(c, c->recovery.epoch);
        return;
    }
    err_set(&c->recovery.outcome.em,
            "this node cannot save its keys, so nothing was changed; its log "
            "gives the reason");
    recovery_finish(c, ERR_IO);
}

/* The former leader must accept no write after the operator has seen the recovery succeed. */
static void await_members(struct consensus *c)
{
    const struct key_recovery *r = &c->recovery;
    bool has_joined = c->member.epoch >= r->begun_epoch, is_done = has_joined;
    struct member_status *s;

    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_surveyed(c, s) || !status_is_permanent(s) ||
            s->epoch >= r->begun_epoch)
            continue;
        is_done = false;
        polls_query(c, s);
    }
    if (is_done || clock_mono_ms() - r->began_ms > SURVEY_MS + REQUEST_MS)
        recovery_finish(c, has_joined ? ERR_OK : ERR_TIMEOUT);
}

void recovery_advance(struct consensus *c)
{
    struct key_recovery *r = &c->recovery;
    struct member_status *s;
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
    e = check_recovery(c, has_any_diverged(c) || awaits_claims(c),
                       &r->outcome.em);
    if (e != ERR_OK) {
        recovery_finish(c, e);
    } else if (is_survey_complete(c) ||
               clock_mono_ms() - r->began_ms > SURVEY_MS) {
        choose_keys(c);
    } else {
        for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
            if (!is_surveyed(c, s))
                polls_query(c, s);
    }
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
                        struct slice content)
{
    struct cursor in;
    uint64_t epoch;
    bool may_have_leader =
        content.len > sizeof epoch && content.ptr[sizeof epoch] != 0;

    cursor_init(&in, content.ptr, content.len);
    /* A request below the known epoch was delayed, and another recovery has superseded it. */
    if (!cursor_u64le(&in, &epoch) || epoch >= RAFT_EPOCH_LIMIT - 1 ||
        epoch < recovery_known_epoch(c) || !status_is_permanent(from) ||
        !recovery_can_serve(c) || c->is_closing ||
        check_recovery(c, may_have_leader, &(struct errmsg){0}) != ERR_OK)
        return ERR_REFUSED;
    recover_here(c, epoch, may_have_leader);
    return ERR_OK;
}
