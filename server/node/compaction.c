#include "server/node/compaction.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "peers/membership/member_checkpoint.h"
#include "server/node/node.h"

#define CHECK_MS 1000
/* A new pending checkpoint is checked more often, because the voters that endorsed it may be replaced
 * soon after this node has returned. */
#define CHECK_PENDING_MS 250
#define FAST_PERIOD_MS 60000
/* The voters take turns to propose, so that they rarely propose the same entries. */
#define TURN_MS 2000
/* A node that knows no voters for this long does not run Raft. */
#define NO_VOTERS_MS 60000

static void on_removed(const struct node_id *id, const struct node_id *by,
                       bool is_expiry, void *arg)
{
    cluster_audit_removal(arg, id, by, is_expiry);
}

/* Returns SIZE_MAX if this node does not vote. */
static size_t find_own_rank(const struct node *n,
                            const struct checkpoint_voters *voters)
{
    bool is_voter = false;
    size_t rank = 0;

    for (size_t i = 0; i < voters->len; i++) {
        is_voter |= node_id_equal(&voters->ids[i], &n->key.id);
        rank += node_id_compare(&voters->ids[i], &n->key.id) < 0;
    }
    return is_voter ? rank : SIZE_MAX;
}

static enum err sign_as_voter(struct node *n,
                              const struct checkpoint_voters *voters)
{
    struct members *m = n->cluster.now->members;
    size_t rank = find_own_rank(n, voters);
    uint64_t now_ms = clock_wall_ms();
    enum err e = ERR_OK, endorsed;

    if (rank == SIZE_MAX || node_is_consumer(n, &n->key.id))
        return ERR_OK;
    /* The ADD of a single-use invitation is needed until the invitation is dropped. */
    if (checkpoint_count_pending(m) > 0)
        members_forget_codes(m, now_ms);
    if (now_ms / TURN_MS % voters->len == rank)
        e = checkpoint_propose(m, &n->key, MEMBERS_CHECKPOINT_MIN, now_ms);
    endorsed = checkpoint_endorse(m, &n->key, now_ms);
    return e != ERR_OK ? e : endorsed;
}

static enum err compact_list(struct node *n)
{
    struct node_compaction *c = &n->cluster.compaction;
    struct members *m = n->cluster.now->members;
    struct node_id ids[NODE_VOTERS_MAX];
    struct checkpoint_voters voters = {ids, 0};
    enum err e, accepted;

    if (n->raft.get_voters != NULL)
        voters.len = n->raft.get_voters(ids, n->raft.arg);
    e = sign_as_voter(n, &voters);
    if (voters.len > 0 || checkpoint_count_pending(m) == 0)
        c->voters_ms = loop_now_ms(n->loop);
    else if (loop_now_ms(n->loop) - c->voters_ms >= NO_VOTERS_MS)
        voters.len = checkpoint_endorsers(m, ids, NODE_VOTERS_MAX);
    accepted = checkpoint_accept(m, &voters, on_removed, n);
    return e != ERR_OK ? e : accepted;
}

static uint64_t choose_interval(struct node *n, const struct members *m)
{
    struct node_compaction *c = &n->cluster.compaction;
    size_t pending = m != NULL ? checkpoint_count_pending(m) : 0;

    if (pending > c->pending)
        c->fast_until_ms = loop_now_ms(n->loop) + FAST_PERIOD_MS;
    c->pending = pending;
    return pending > 0 && loop_now_ms(n->loop) < c->fast_until_ms
               ? CHECK_PENDING_MS
               : CHECK_MS;
}

static void check_list(struct timer *t, void *arg)
{
    struct node *n = arg;
    struct node_compaction *c = &n->cluster.compaction;
    struct members *m = n->cluster.now != NULL ? n->cluster.now->members : NULL;
    uint64_t serial;
    size_t accepted;
    enum err e;

    timer_start_repeat(t, choose_interval(n, m));
    if (m == NULL || n->cluster.is_changing || !members_has(m, &n->key.id)) {
        c->voters_ms = loop_now_ms(n->loop);
        return;
    }
    serial = members_serial(m);
    accepted = checkpoint_count_accepted(m);
    e = compact_list(n);
    if (e != ERR_OK && e != c->last_error)
        log_warn(LOG_NODE, "cannot compact the member list: %s", err_text(e));
    c->last_error = e;
    if (checkpoint_count_accepted(m) > accepted)
        log_info(LOG_NODE,
                 "a checkpoint has compacted the member list to %zu records",
                 members_records(m));
    if (members_serial(m) > serial || checkpoint_count_accepted(m) > accepted)
        (void)!cluster_publish(n); /* a failure to save is logged */
}

enum err node_compaction_open(struct node *n)
{
    struct node_compaction *c = &n->cluster.compaction;
    enum err e = timer_new(n->loop, check_list, n, &c->timer);

    c->voters_ms = loop_now_ms(n->loop);
    if (e == ERR_OK)
        timer_start(c->timer, CHECK_MS);
    return e;
}

void node_compaction_close(struct node *n)
{
    timer_free(n->cluster.compaction.timer);
    n->cluster.compaction.timer = NULL;
}
