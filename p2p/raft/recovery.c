/* The recovery from a lost majority. It continues with the newest keys that a member still has:
 *
 *     poll all members -> one is the leader       -> refuse
 *                      -> none has newer keys     -> this node creates the log of the next epoch
 *                      -> one has newer keys      -> that member creates the log
 *                                                    -> it cannot: refuse, unless forced to use
 *                                                       the newest keys of a member that can
 *
 * A member that does not confirm the request may still have created the log. Two logs must never
 * share an epoch, so the requester saves the delegated epoch and reports it to later surveys.
 *
 * Revisions can be compared across epochs, because each recovery adds KV_REVISIONS_LOST. Consumers
 * are not polled, because their keys are not trusted. */
#include <assert.h>
#include <inttypes.h>

#include "base/log.h"
#include "base/minmax.h"
#include "raft/consensus_int.h"

#define SURVEY_MS 4000 /* a member that has not responded by then is lost */
#define REQUEST_MS 8000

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

static enum err check_recovery(const struct consensus *c, struct errmsg *em)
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
    if (info.has_leader) {
        err_set(em, "the cluster has a majority, so it needs no recovery");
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
static void recover_here(struct consensus *c, uint64_t epoch)
{
    log_warn(LOG_CLUSTER, "an operator started a recovery; the cluster "
                          "continues with this node's keys");
    consensus_begin_epoch(c, epoch + 1);
}

void recovery_finish(struct consensus *c, enum err e)
{
    struct key_recovery r = c->recovery;

    c->recovery = (struct key_recovery){0};
    links_request_cancel(r.request);
    if (r.done != NULL)
        r.done(e, &r.outcome, r.arg);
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
    return !recovery_is_loading(c);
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

static void note_keys(struct consensus_recovery *out,
                      const struct member_status *s)
{
    struct consensus_keys *keys = s->member.is_ephemeral ? &out->ephemeral
                                  : s->can_recover       ? &out->usable
                                                         : &out->permanent;
    struct consensus_keys offered = {s->node, s->saved_revision, s->epoch,
                                     s->log_term};

    if (consensus_keys_are_newer(&offered, keys))
        *keys = offered;
}

static void on_delegated(enum err e, const struct raft_response *a, void *arg)
{
    struct consensus *c = arg;

    c->recovery.request = NULL;
    if (e != ERR_OK)
        recovery_finish(c, ERR_TIMEOUT);
    else
        recovery_finish(c, a->result.status == ERR_OK ? ERR_OK : ERR_REFUSED);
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
    buf_init(&content, sizeof epoch);
    e = buf_add_u64le(&content, epoch);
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
    uint64_t epoch = recovery_known_epoch(c);
    const struct member_status *s;
    enum err e = ERR_OK;

    out->usable =
        (struct consensus_keys){c->cfg.self, consensus_saved_revision(c),
                                c->member.epoch, recovery_log_term(c)};
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;) {
        if (!is_surveyed(c, s))
            continue;
        if (s->has_leader && node_id_equal(&s->leader, &s->node)) {
            err_set(&out->em, "the cluster has a majority, so it needs "
                              "no recovery");
            recovery_finish(c, ERR_EXISTS);
            return;
        }
        epoch = max_u64(epoch, max_u64(s->epoch, s->known_epoch));
        note_keys(out, s);
    }
    if (epoch + 1 >= RAFT_EPOCH_LIMIT) {
        err_set(&out->em, "a member reports the highest possible Raft epoch");
        e = ERR_IO;
    } else if (!c->recovery.is_forced &&
               (consensus_keys_are_newer(&out->ephemeral, &out->usable) ||
                consensus_keys_are_newer(&out->permanent, &out->usable))) {
        e = ERR_CONFLICT;
    } else if (node_id_equal(&out->usable.node, &c->cfg.self)) {
        c->recovery.epoch = epoch + 1;
        recover_here(c, epoch);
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
        recovery_finish(c, ERR_OK);
        return;
    }
    err_set(&c->recovery.outcome.em,
            "this node cannot save its keys, so nothing was changed; its log "
            "gives the reason");
    recovery_finish(c, ERR_IO);
}

void recovery_advance(struct consensus *c)
{
    struct key_recovery *r = &c->recovery;
    struct member_status *s;
    enum err e;

    if (r->done == NULL || r->request != NULL)
        return;
    if (r->epoch != 0) {
        await_new_log(c);
        return;
    }
    e = check_recovery(c, &r->outcome.em);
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

    cursor_init(&in, content.ptr, content.len);
    /* A request below the known epoch was delayed, and another recovery has superseded it. */
    if (!cursor_u64le(&in, &epoch) || epoch >= RAFT_EPOCH_LIMIT - 1 ||
        epoch < recovery_known_epoch(c) || !status_is_permanent(from) ||
        !recovery_can_serve(c) || c->is_closing ||
        check_recovery(c, &(struct errmsg){0}) != ERR_OK)
        return ERR_REFUSED;
    recover_here(c, epoch);
    return ERR_OK;
}
