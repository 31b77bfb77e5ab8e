#include "server/fleet/kv/member_expiry.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/map.h"
#include "raft/consensus.h"
#include "server/node/node.h"

/* A longer interval between two ticks means that the process was suspended. The node has
 * observed nothing during that time, so the time does not count. */
#define STEP_MAX_MS 2000
/* Limits the signatures of one tick, and the records that the members receive at once. */
#define BATCH_MAX 64
#define RETRY_MS 60000

/* An ephemeral member or a consumer that was offline at the latest tick. */
struct absent_member {
    uint32_t epoch; /* a node that has rejoined starts from zero */
    uint64_t offline_ms;
};

struct member_expiry {
    struct node *node;
    const struct consensus *consensus;
    struct map absent; /* node id -> struct absent_member */
    uint64_t tick_ms, retry_ms;
    bool is_counting; /* at the latest tick */
};

static void forget_all(struct member_expiry *x)
{
    struct absent_member *a;

    for (size_t it = 0; (a = map_next(&x->absent, &it, NULL)) != NULL;)
        free(a);
    map_clear(&x->absent);
    map_init(&x->absent, NODE_ID_LEN, SIZE_MAX);
}

/* Forget the members that have returned, have rejoined or were removed. */
static void forget_returned(struct member_expiry *x)
{
    struct absent_member *a;
    const void *key;

    for (size_t it = 0; (a = map_next(&x->absent, &it, &key)) != NULL;) {
        struct node_id id = *(const struct node_id *)key;
        const struct cluster_member *m =
            members_get(x->node->cluster.now->members, &id);

        if (m == NULL || m->epoch != a->epoch || node_is_online(x->node, &id))
            free(map_remove(&x->absent, &id));
    }
}

/* Returns the time for which the member has been offline. Without memory that time stays 0. */
static uint64_t count_absence(struct member_expiry *x,
                              const struct cluster_member *m, uint64_t step_ms)
{
    struct absent_member *a = map_get(&x->absent, &m->id);

    if (a != NULL) {
        a->offline_ms += step_ms;
        return a->offline_ms;
    }
    a = malloc(sizeof *a);
    if (a == NULL)
        return 0;
    *a = (struct absent_member){.epoch = m->epoch};
    if (map_set(&x->absent, &m->id, a) != ERR_OK)
        free(a);
    return 0;
}

static bool has_majority(const struct member_expiry *x,
                         const struct consensus_info *raft)
{
    size_t voters = 0, responsive = 0;

    for (size_t i = 0; i < raft->servers_len; i++) {
        const struct consensus_server *s = &raft->servers[i];

        if (s->role != CONSENSUS_VOTER)
            continue;
        voters++;
        responsive += node_id_equal(&s->node, &x->node->key.id) ||
                      consensus_is_responsive(x->consensus, &s->node);
    }
    return 2 * responsive > voters;
}

static void expire_overdue(struct member_expiry *x, uint64_t step_ms,
                           uint64_t after_ms)
{
    struct node *n = x->node;
    const struct cluster_member *m;
    struct node_id due[BATCH_MAX];
    size_t it = 0, len = 0;
    enum err e;

    while ((m = members_next(n->cluster.now->members, &it)) != NULL)
        if (!member_can_sign(m) && !node_is_online(n, &m->id) &&
            count_absence(x, m, step_ms) >= after_ms && m->is_ephemeral &&
            len < BATCH_MAX)
            due[len++] = m->id;
    if (len == 0 || x->tick_ms < x->retry_ms)
        return;
    e = cluster_expire(n, due, len);
    if (e == ERR_OK)
        return;
    log_warn(LOG_NODE, "cannot expire offline ephemeral members: %s",
             err_text(e));
    x->retry_ms = x->tick_ms + RETRY_MS;
}

void member_expiry_tick(struct member_expiry *x, uint64_t after_ms)
{
    struct node *n = x->node;
    uint64_t step_ms = loop_now_ms(n->loop) - x->tick_ms;
    struct consensus_info raft;

    x->tick_ms += step_ms;
    consensus_get_info(x->consensus, &raft);
    /* The counts are discarded, because the members may be online in a part of the cluster
     * that has another leader. */
    if (n->cluster.now == NULL || n->cluster.is_changing || n->quic == NULL ||
        raft.state != CONSENSUS_READY ||
        !node_id_equal(&raft.leader, &n->key.id)) {
        forget_all(x);
        return;
    }
    forget_returned(x);
    x->is_counting = step_ms <= STEP_MAX_MS && has_majority(x, &raft);
    if (x->is_counting)
        expire_overdue(x, step_ms, after_ms);
}

uint64_t member_expiry_offline_ms(const struct member_expiry *x,
                                  const struct node_id *id)
{
    const struct absent_member *a = map_get(&x->absent, id);

    return a != NULL && x->is_counting ? a->offline_ms : 0;
}

enum err member_expiry_new(struct node *n, const struct consensus *c,
                           struct member_expiry **out)
{
    struct member_expiry *x = malloc(sizeof *x);

    if (x == NULL)
        return ERR_NOMEM;
    *x = (struct member_expiry){
        .node = n, .consensus = c, .tick_ms = loop_now_ms(n->loop)};
    map_init(&x->absent, NODE_ID_LEN, SIZE_MAX);
    *out = x;
    return ERR_OK;
}

void member_expiry_free(struct member_expiry *x)
{
    if (x == NULL)
        return;
    forget_all(x);
    free(x);
}
