/* The comparison of this node's keys with those of the leader.
 *
 *     the position of the process -> request COMPARE -> the leader's verdict (lineage.h)
 *         same, unknown  ->  follow that leader
 *         other log      ->  rejoin
 *         different      ->  a consumer rejoins once; otherwise wait, because the leader may be wrong
 *         ahead          ->  wait
 *
 * A node that waits exchanges no Raft messages and forwards no calls, so it behaves as if the
 * majority were lost. The wait ends with a recovery, or when a leader has the same keys.
 *
 * A restore breaks the connections of a member, so each new connection needs a comparison before the
 * node relies on it. The verdict need not be stored for that reason. It affects only the node that
 * has requested it, so a false position harms no other node. */
#include <string.h>

#include "base/log.h"
#include "raft/consensus_int.h"
#include "raft/raft_message.h"

#define COMPARE_MS 30000
#define CATCH_UP_MS 5000 /* replaces COMPARE_MS after LINEAGE_UNKNOWN */
#define RETRY_MS 250
#define REQUEST_MS 5000
#define REPLACED_MS 3600000 /* for which a consumer reports KEYS_REPLACED */
#define REQUEST_FIELDS 7

bool comparison_has_diverged(const struct consensus *c)
{
    return c->comparison.result != KEYS_AGREE;
}

enum keys_agreement comparison_agreement(const struct consensus *c)
{
    const struct key_comparison *x = &c->comparison;

    return x->result == KEYS_AGREE && x->replaced_ms != 0 &&
                   clock_mono_ms() - x->replaced_ms < REPLACED_MS
               ? KEYS_REPLACED
               : x->result;
}

const char *comparison_describe(const struct consensus *c)
{
    return c->comparison.result == KEYS_AHEAD
               ? "this node has changes that the leader has lost, as after a "
                 "restore; run `firn cluster recover` on a full member"
               : "the keys of this node differ from those of the leader; run "
                 "`firn cluster recover` on a full member";
}

void comparison_forget(struct member_status *s)
{
    s->is_compared = false;
    s->compare_ms = 0;
}

void comparison_cancel(struct consensus *c)
{
    links_request_cancel(c->comparison.request);
    c->comparison.request = NULL;
}

void comparison_set_result(struct consensus *c, enum keys_agreement result)
{
    struct member_status *s;

    if (result == c->comparison.result)
        return;
    c->comparison.result = result;
    /* No digest covers such a read, so the leader must not appear to catch up with it. */
    if (result == KEYS_AHEAD && c->comparison.read_revision > c->state.revision)
        c->comparison.read_revision = UINT64_MAX;
    comparison_cancel(c);
    for (size_t it = 0; (s = map_next(&c->statuses, &it, NULL)) != NULL;)
        comparison_forget(s);
    if (result != KEYS_AGREE)
        log_error(LOG_CLUSTER, "%s", comparison_describe(c));
    claims_announce(c);
}

/* ---- the request ----------------------------------------------------------*/

static void take_verdict(struct consensus *c, struct member_status *leader,
                         enum lineage_verdict verdict)
{
    bool is_ahead = c->comparison.result == KEYS_AHEAD;

    if (verdict == LINEAGE_SAME) {
        comparison_set_result(c, KEYS_AGREE);
    } else if (verdict == LINEAGE_AHEAD || is_ahead) {
        comparison_set_result(c, KEYS_AHEAD);
    } else if (verdict == LINEAGE_OTHER_LOG) {
        consensus_retire(c, c->member.epoch, PROCESS_OTHER_LOG);
    } else if (verdict == LINEAGE_DIFFERENT &&
               status_is_consumer(statuses_self(c)) &&
               comparison_agreement(c) == KEYS_AGREE) {
        c->comparison.replaced_ms = clock_mono_ms();
        consensus_retire(c, c->member.epoch,
                         "its keys differ from those of the leader; its copy "
                         "is kept in raft/state.old");
    } else if (verdict == LINEAGE_DIFFERENT) {
        comparison_set_result(c, KEYS_DIFFER);
    }
    leader->is_compared = !comparison_has_diverged(c);
    leader->compare_ms =
        clock_mono_ms() +
        (verdict == LINEAGE_UNKNOWN ? CATCH_UP_MS : COMPARE_MS);
}

static void on_verdict(enum err e, const struct raft_response *a, void *arg)
{
    struct consensus *c = arg;
    struct key_comparison *x = &c->comparison;
    struct member_status *leader = map_get(&c->statuses, &x->leader);

    x->request = NULL;
    x->has_failed = e != ERR_OK || a->result.status != ERR_OK ||
                    a->result.key_revision > LINEAGE_OTHER_LOG;
    if (leader == NULL)
        return;
    if (x->has_failed)
        leader->compare_ms = clock_mono_ms() + RETRY_MS;
    else if (a->epoch > c->member.epoch)
        consensus_retire(c, a->epoch, CONSENSUS_RECOVERED);
    else
        take_verdict(c, leader, (enum lineage_verdict)a->result.key_revision);
}

static void on_position(struct process_call *call,
                        const struct consensus_result *r, struct slice entries)
{
    struct consensus *c = LIST_ENTRY(call, struct consensus, comparison.call);
    struct key_comparison *x = &c->comparison;
    struct lineage_position p;
    struct buf content;

    if (r->status != ERR_OK)
        return;
    memcpy(&p, entries.ptr, sizeof p);
    buf_init(&content, SIZE_MAX);
    if (buf_add_varints(&content,
                        (uint64_t[]){c->member.epoch, x->has_dropped,
                                     p.log_index, p.keys.index, p.keys.command,
                                     p.keys.digest, x->read_revision},
                        REQUEST_FIELDS) == ERR_OK)
        (void)!links_request(c, &x->leader, RAFT_REQUEST_COMPARE,
                             (struct slice){content.ptr, content.len},
                             REQUEST_MS, on_verdict, c, &x->request);
    x->has_dropped = false;
    buf_clear(&content);
}

bool comparison_read_request(struct slice content,
                             struct comparison_request *out)
{
    uint64_t v[REQUEST_FIELDS];
    struct cursor in;

    cursor_init(&in, content.ptr, content.len);
    if (!cursor_varints(&in, v, REQUEST_FIELDS))
        return false;
    *out = (struct comparison_request){.epoch = v[0],
                                       .has_dropped = v[1] != 0,
                                       .position = {.log_index = v[2],
                                                    .keys = {v[3], v[4], v[5]},
                                                    .read_revision = v[6]}};
    return true;
}

/* A request to a leader that has died must not delay the comparison with its successor. */
static void compare_if_due(struct consensus *c, struct member_status *leader)
{
    struct key_comparison *x = &c->comparison;

    if (clock_mono_ms() < leader->compare_ms || !c->has_started ||
        x->call.number != 0 ||
        (x->request != NULL && node_id_equal(&x->leader, &leader->node)))
        return;
    comparison_cancel(c);
    if (leader->compare_ms == 0)
        x->has_failed = false;
    leader->compare_ms = clock_mono_ms() + RETRY_MS;
    x->leader = leader->node;
    x->call.done = on_position;
    (void)!consensus_call(c, &x->call, FRAME_POSITION, (struct slice){0});
}

/* ---- what the node relies on ----------------------------------------------*/

static bool lacks_keys(const struct consensus *c)
{
    return c->member.id == 0 || c->failure != PROCESS_OK ||
           (c->frames != NULL && c->has_started && c->state.revision == 0);
}

bool comparison_trusts(struct consensus *c, const struct node_id *leader)
{
    struct member_status *s = map_get(&c->statuses, leader);

    if (s == NULL || s == statuses_self(c))
        return false;
    if (lacks_keys(c))
        s->is_compared = true;
    else
        compare_if_due(c, s);
    return s->is_compared && !comparison_has_diverged(c);
}

/* The leader may need a voter's acknowledgement to reach its verdict, so a voter does not wait. Neither
 * does a permanent member after a failed request, because it may have missed its promotion. */
bool comparison_admits(struct consensus *c, const struct node_id *from,
                       struct slice message)
{
    const struct member_status *self = statuses_self(c);
    bool is_from_leader = raft_message_is_from_leader(message);

    if (is_from_leader && comparison_trusts(c, from))
        return true;
    if (comparison_has_diverged(c))
        return false;
    if (!is_from_leader ||
        (status_is_permanent(self) &&
         (status_is_voter(self) || c->comparison.has_failed)))
        return true;
    c->comparison.has_dropped = true;
    return false;
}
