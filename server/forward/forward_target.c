#include "server/forward/forward_target.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "base/rng.h"
#include "peers/peers.h"

#define PREFIX_MIN 8    /* digits of an id */
#define ATTEMPT_MS 3000 /* to reach a service, if another node offers it too */
#define AVOID_FIRST_MS 60000
#define AVOID_MAX_MS 600000

/* ---- a member by name ---------------------------------------------------*/

/* Match a node by its name, its id in any format, or a prefix of its id. */
static bool matches_node(const char *text, const struct node_id *id,
                         const char *name)
{
    char hex[NODE_ID_HEX_SIZE];
    struct node_id whole;
    size_t len = strlen(text);

    if (strcmp(text, name) == 0)
        return true;
    if (node_id_parse(text, &whole, NULL) == ERR_OK)
        return node_id_equal(&whole, id);
    node_id_hex(id, hex);
    return len >= PREFIX_MIN && strncmp(hex, text, len) == 0;
}

/* The members that match a name, and any matching node that is not a member. */
struct forward_named {
    struct node_id *at; /* has FORWARD_MATCHES_MAX elements */
    size_t len;
    const struct peer *known;
};

static void add_match(struct forward_named *m, const struct node_id *id)
{
    if (m->len < FORWARD_MATCHES_MAX)
        m->at[m->len++] = *id;
}

/* A consumer chooses its name when it joins, so it must not hide another member. */
static bool has_only_consumers(const struct node *n,
                               const struct forward_named *m)
{
    for (size_t i = 0; i < m->len; i++)
        if (!node_is_consumer(n, &m->at[i]))
            return false;
    return true;
}

static void find_matches(const struct node *n, const char *to,
                         struct forward_named *m)
{
    const struct cluster_member *listed;
    const struct peer *p;
    size_t it = 0;

    if (matches_node(to, &n->key.id, n->name))
        add_match(m, &n->key.id);
    while (n->peers != NULL && (p = peers_next(n->peers, &it)) != NULL) {
        if (!matches_node(to, &p->id, node_name_of(n, &p->id)))
            continue;
        if (node_is_fellow_member(n, &p->id))
            add_match(m, &p->id);
        else
            m->known = p;
    }
    /* A member of the list may never have been seen by this node. */
    for (it = 0; has_only_consumers(n, m) && n->peers != NULL &&
                 (listed = node_next_member(n, &it)) != NULL;)
        if (peers_get(n->peers, &listed->id) == NULL &&
            matches_node(to, &listed->id, node_name_of(n, &listed->id)) &&
            node_is_fellow_member(n, &listed->id))
            add_match(m, &listed->id);
}

enum forward_end forward_find(struct node *n, const char *to,
                              struct node_id at[static FORWARD_MATCHES_MAX],
                              size_t *len, const char **why)
{
    struct forward_named m = {.at = at};
    const struct peer *member;

    find_matches(n, to, &m);
    *len = m.len;
    member = m.len > 0 && n->peers != NULL ? peers_get(n->peers, at) : NULL;
    *why = "several nodes have this name";
    if (m.len > 1)
        return FORWARD_AMBIGUOUS;
    *why = "the target is this node itself";
    if (m.len == 1 && node_id_equal(at, &n->key.id))
        return FORWARD_SELF;
    *why = "this node is not in a cluster";
    if (!node_has_cluster(n))
        return FORWARD_NO_CLUSTER;
    *why = "no member has this name or id";
    if (m.len == 0 && m.known == NULL)
        return FORWARD_NOT_FOUND;
    *why = "the node is not a member of this cluster";
    if (m.len == 0 && m.known->state == PEER_CONNECTED)
        return FORWARD_REFUSED;
    *why = "p2p is off on this node";
    if (n->quic == NULL)
        return FORWARD_UNREACHABLE;
    *why = "the node is not connected";
    if (m.len == 0)
        return FORWARD_UNREACHABLE;
    *why = "no address of the node is known, so the request was not sent";
    if (member == NULL)
        return FORWARD_UNREACHABLE;
    *why = "the node is offline, so the request was not sent";
    if (member->state != PEER_CONNECTED && member->failures > 0 &&
        !node_is_online(n, at))
        return FORWARD_UNREACHABLE;
    return FORWARD_RUNNING;
}

size_t forward_find_unproven(const struct node *n, const char *to,
                             struct node_id out[static FORWARD_MATCHES_MAX])
{
    const struct peer *p;
    size_t it = 0, len = 0;

    while (n->quic != NULL && len < FORWARD_MATCHES_MAX &&
           (p = peers_next(n->peers, &it)) != NULL)
        if (core_is_unproven(peers_core(n->peers), &p->id) &&
            matches_node(to, &p->id, node_name_of(n, &p->id)))
            out[len++] = p->id;
    return len;
}

/* ---- instances that have timed out --------------------------------------*/

/* Returns FORWARD_TIMEOUTS_MAX if the instance has no entry. */
static size_t find_timeout(const struct forward_timeouts *t,
                           const char *service, const struct node_id *node)
{
    size_t i = 0;

    while (i < FORWARD_TIMEOUTS_MAX && (!node_id_equal(&t->at[i].node, node) ||
                                        strcmp(t->at[i].service, service) != 0))
        i++;
    return i;
}

static struct forward_timeout *add_timeout(struct forward_timeouts *t,
                                           const char *service,
                                           const struct node_id *node)
{
    struct forward_timeout *oldest = t->at;

    for (size_t i = 1; i < FORWARD_TIMEOUTS_MAX; i++)
        if (t->at[i].at_ms < oldest->at_ms)
            oldest = &t->at[i];
    *oldest = (struct forward_timeout){.node = *node};
    snprintf(oldest->service, sizeof oldest->service, "%s", service);
    backoff_init(&oldest->backoff, AVOID_FIRST_MS, AVOID_MAX_MS);
    return oldest;
}

void forward_note_timeout(struct forward_timeouts *t, const char *service,
                          const struct node_id *node, uint64_t now_ms)
{
    size_t i = find_timeout(t, service, node);
    struct forward_timeout *it =
        i < FORWARD_TIMEOUTS_MAX ? &t->at[i] : add_timeout(t, service, node);

    it->at_ms = now_ms;
    /* Concurrent calls time out together, and count as one failure. */
    if (now_ms >= it->until_ms)
        it->until_ms = now_ms + backoff_fail(&it->backoff, rng_u64());
}

void forward_forget_timeout(struct forward_timeouts *t, const char *service,
                            const struct node_id *node)
{
    size_t i = find_timeout(t, service, node);

    if (i < FORWARD_TIMEOUTS_MAX)
        t->at[i] = (struct forward_timeout){0};
}

/* The time of the instance's latest timeout; 0 if calls need not avoid the instance. */
static uint64_t timed_out_at(const struct forward_timeouts *t,
                             const char *service, const struct node_id *node,
                             uint64_t now_ms)
{
    size_t i = find_timeout(t, service, node);

    return i < FORWARD_TIMEOUTS_MAX && now_ms < t->at[i].until_ms
               ? t->at[i].at_ms
               : 0;
}

/* ---- the nearest instance of a service ----------------------------------*/

/* The round-trip time in microseconds. A member without a link is farther than all others. */
static uint64_t distance_to(const struct node *n, const struct service_offer *o)
{
    const struct peer *p = o->is_self ? NULL : peers_get(n->peers, &o->node);

    if (o->is_self)
        return 0;
    return p != NULL && p->state == PEER_CONNECTED && p->quality.rtt_us > 0
               ? p->quality.rtt_us
               : UINT64_MAX;
}

static bool was_tried(const struct forward_attempts *a,
                      const struct node_id *id)
{
    for (size_t i = 0; i < a->len; i++)
        if (node_id_equal(&a->tried[i], id))
            return true;
    return false;
}

/* Divide the remaining time among the `candidates`, which include the node of this attempt, so
 * that a crashed node cannot use all of it. */
static void limit_attempt(struct forward_attempts *a, size_t candidates,
                          uint64_t now, uint64_t deadline_ms)
{
    uint64_t share_ms;

    if (candidates > FORWARD_ATTEMPTS_MAX - a->len)
        candidates = FORWARD_ATTEMPTS_MAX - a->len;
    share_ms = deadline_ms > now ? (deadline_ms - now) / candidates : 0;
    a->end_ms = candidates > 1
                    ? now + (share_ms < ATTEMPT_MS ? share_ms : ATTEMPT_MS)
                    : 0;
}

enum err forward_choose_instance(const struct node *n,
                                 struct directory *directory,
                                 const struct forward_timeouts *timeouts,
                                 const char *service, uint64_t deadline_ms,
                                 struct forward_attempts *a)
{
    struct service_offer *offers, *best = NULL;
    uint64_t now = loop_now_ms(n->loop), best_timeout_ms = 0;
    size_t len, candidates = 0;
    enum err e = directory_list(directory, service, &offers, &len);

    assert(a->len < FORWARD_ATTEMPTS_MAX);
    if (e != ERR_OK)
        return e;
    for (size_t i = 0; i < len; i++) {
        uint64_t timeout_ms =
            timed_out_at(timeouts, service, &offers[i].node, now);

        if (!offers[i].is_online || was_tried(a, &offers[i].node))
            continue;
        candidates++;
        if (best == NULL || timeout_ms < best_timeout_ms ||
            (timeout_ms == best_timeout_ms &&
             distance_to(n, &offers[i]) < distance_to(n, best))) {
            best = &offers[i];
            best_timeout_ms = timeout_ms;
        }
    }
    if (best != NULL) {
        limit_attempt(a, candidates, now, deadline_ms);
        a->tried[a->len++] = best->node;
    } else {
        e = len > 0 ? ERR_UNREACHABLE : ERR_NOT_FOUND;
    }
    free(offers);
    return e;
}

static bool has_consumers(const struct node *n)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;)
        if (m->is_consumer)
            return true;
    return false;
}

/* The directory may lack the services of an offline member, for example after a restart of this
 * node. */
void forward_explain_no_offer(struct node *n, const char *service,
                              struct errmsg *why)
{
    const struct cluster_member *m;
    const char *name = "";
    bool is_member = node_has_cluster(n) && node_is_member(n, &n->key.id);
    bool may_be_on_consumer = is_member && has_consumers(n);
    size_t offline = 0;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;)
        if (!node_id_equal(&m->id, &n->key.id) &&
            node_is_fellow_member(n, &m->id) && !m->is_consumer &&
            !node_is_online(n, &m->id) && offline++ == 0)
            name = node_name_of(n, &m->id);
    if (offline == 1 && *name != '\0')
        err_set(why,
                "No online member offers the service \"%s\". The member %s is "
                "offline, and may offer it.",
                service, name);
    else if (offline > 0)
        err_set(why,
                "No online member offers the service \"%s\". An offline member "
                "may offer it (%zu offline).",
                service, offline);
    else if (may_be_on_consumer)
        err_set(why, "No full member has announced the service \"%s\".",
                service);
    else if (is_member)
        err_set(why, "no member offers this service; a new registration takes "
                     "a few seconds to reach all members");
    else
        err_set(why,
                "No service \"%s\" is registered on %s, which is not a member "
                "of a cluster.",
                service, n->name);
    if (may_be_on_consumer)
        err_append(why, " To call a service on a consumer, name that node.");
}
