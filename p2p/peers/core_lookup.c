/* Lookups of this node (lookup.h). A lookup passes through these stages, and ends as soon as it
 * has found the blob:
 *
 *   LINKS    core_frames.c has sent the query to every linked member. If none has the blob, the
 *            other links get a query for a bare hash too
 *   HINTS    the members that the caller named are asked directly
 *   TREE     QUERY travels along a spanning tree, and REPORT returns a result for each member.
 *            Further rounds route around the members that failed to forward
 *   DIRECT   the members that are still without a result are asked directly
 *
 * "Directly" means HAVE_ASK or FIND over a temporary link (core_demand.c). A match in a report is
 * also confirmed directly, so the caller only acts on responses that the holder itself has sent.
 *
 * Two limits protect the cluster. Trees for the same blob start at least GAP_MS apart, and one
 * miss ends all the lookups that were waiting when the tree started. All trees of this node share
 * a token bucket. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "peers/core_int.h"
#include "peers/lookup_tree.h"

#define POLL_MS 50

/* How long a stage or a round waits for slow members. Later responses still count. */
#define STAGE_MS 300
#define ROUND_MS 500
#define TREE_MS 1000 /* no further round starts after this time */
#define MAX_ROUNDS 4

/* A lookup dials the members that the tree has not reached in time, which makes busy machines and
 * slow networks slower still. Its waits therefore follow the median response time of its links. */
#define FIRST_RESPONSE_MS 1000
#define TREE_HOPS 4 /* response times that ROUND_MS and TREE_MS grow by */

/* A busy full member is late for all its leaves at once, and their trees would add to its load. */
#define LEAF_RESPONSE_MS 1500

#define GAP_MS 500
#define CACHE_FIRST_MS 7500 /* doubles with each repetition */
#define TREE_COST_MS UINT64_C(100)
#define TREE_BURST 50

/* Concurrent dials of all lookups. A dial to a dead member lasts for seconds, so members outside
 * the graph get only a few of the slots. */
#define MAX_DIALS 16
#define MAX_DIALS_OFF_GRAPH 4

/* Matches that are confirmed at a time. A name can have a different meaning on each member. */
#define CONFIRM_HASHES 3
#define CONFIRM_NAMES 8
/* Of the members that have a part of a blob, a lookup dials this many. During a rollout, all have one. */
#define CONFIRM_PARTS 8

enum lookup_stage { STAGE_LINKS, STAGE_HINTS, STAGE_TREE, STAGE_DIRECT };

enum target_state {
    TARGET_OPEN,     /* not asked yet */
    TARGET_IN_TREE,  /* the current round should return its result */
    TARGET_DIRECT,   /* to be asked directly if no other member has the blob */
    TARGET_LIKELY,   /* to be asked directly now */
    TARGET_DIALLING, /* waits for its link */
    TARGET_ASKED,    /* over `conn` */
    TARGET_UNREACHABLE,
    TARGET_DONE
};

struct lookup_target {
    enum target_state state;
    uint64_t conn;
    uint64_t root_conn; /* its last report of this round is outstanding */
    unsigned asks;      /* direct queries so far */
    unsigned waits;     /* times that it entered TARGET_DIALLING */
    unsigned failures;  /* rounds in which its parent did not reach it */
    bool is_likely, is_in_graph, was_dialled;
};

struct core_lookup {
    struct list node; /* core.lookups */
    uint64_t request;
    struct lookup_options options;
    struct hash key; /* the hash, or the hash of the name */
    uint8_t name[NODE_FILE_NAME_MAX];
    size_t name_len; /* 0: a lookup by hash */
    enum lookup_stage stage;
    uint64_t begun_ms, stage_ms, tree_ms; /* tree_ms 0: no tree yet */
    uint64_t
        link_ms; /* that median, as far as it is known; 0: no response yet */
    size_t links_to_time;         /* responses until it is known */
    uint64_t numbers[MAX_ROUNDS]; /* request numbers of the rounds */
    unsigned rounds, parts;
    bool is_found, is_over;
    bool spares_leaves; /* the current round is for the full members only */
    struct topology *graph;
    size_t len;
    struct tree_member *members;   /* sorted by id */
    struct lookup_target *targets; /* in the same order */
};

const char *lookup_reason_name(enum lookup_reason r)
{
    static const char *const names[] = {
#define LOOKUP_REASON_NAME(name, text) [LOOKUP_##name] = (text),
        LOOKUP_REASONS(LOOKUP_REASON_NAME)
#undef LOOKUP_REASON_NAME
    };

    return names[r];
}

/* ---- targets ------------------------------------------------------------*/

/* The id is the first field of a tree_member. */
static int compare_ids(const void *a, const void *b)
{
    return node_id_compare(a, b);
}

static struct lookup_target *find_target(const struct core_lookup *l,
                                         const struct node_id *id)
{
    const struct tree_member *m =
        bsearch(id, l->members, l->len, sizeof *m, compare_ids);

    return m != NULL ? &l->targets[m - l->members] : NULL;
}

static size_t count_targets(const struct core_lookup *l,
                            enum target_state state)
{
    size_t n = 0;

    for (size_t i = 0; i < l->len; i++)
        n += l->targets[i].state == state;
    return n;
}

/* A consumer takes no part in a search for a name, so that it can neither define nor hide one. */
static void add_member(const struct core *c, struct core_lookup *l,
                       const struct node_id *id)
{
    if (core_may_be_member(c, id) &&
        (l->name_len == 0 || !core_is_consumer(c, id)))
        l->members[l->len++] =
            (struct tree_member){.id = *id, .bad_parent = TREE_NONE};
}

/* Without a member list, every node that publishes records may be a member. */
static bool list_members(const struct core *c, struct core_lookup *l)
{
    const struct members *list = c->cfg.members;
    size_t max = list != NULL ? members_len(list)
                              : c->table_len + records_len(c->records);
    const struct cluster_member *m;
    const struct records_entry *r;
    size_t it = 0;

    l->members = calloc(max + 1, sizeof *l->members);
    if (l->members == NULL)
        return false;
    while (list != NULL && (m = members_next(list, &it)) != NULL)
        add_member(c, l, &m->id);
    for (size_t i = 0; list == NULL && i < c->table_len; i++)
        add_member(c, l, &c->table[i]->p.id);
    while (list == NULL && (r = records_next(c->records, &it)) != NULL)
        if (r->key.kind == RECORD_LINKS && core_find(c, &r->key.origin) == NULL)
            add_member(c, l, &r->key.origin);
    qsort(l->members, l->len, sizeof *l->members, compare_ids);
    l->targets = calloc(l->len + 1, sizeof *l->targets);
    return l->targets != NULL;
}

/* ---- asking directly ----------------------------------------------------*/

static bool is_searching(const struct core_lookup *l)
{
    return !l->is_found || l->options.reach == LOOKUP_ALL;
}

static void ask_target(struct core *c, const struct core_lookup *l,
                       struct lookup_target *t, const struct core_conn *conn)
{
    struct slice name = {l->name, l->name_len};
    size_t begin = core_begin(c);

    t->state = TARGET_ASKED;
    t->conn = conn->number;
    t->asks++;
    if (l->name_len > 0 && core_takes_question(c, conn, NODE_MSG_FIND))
        core_send(c, conn, begin,
                  node_write_find(&c->out->bytes, l->request, &name));
    else if (l->name_len == 0 &&
             core_takes_question(c, conn, NODE_MSG_HAVE_ASK))
        core_send(c, conn, begin,
                  node_write_have_ask(&c->out->bytes, l->request, &l->key, 1));
    else
        t->state = TARGET_DONE;
}

/* Follow the changes of the target's link. */
static void poll_target(struct core *c, const struct core_lookup *l, size_t i)
{
    struct lookup_target *t = &l->targets[i];
    const struct core_peer *cp;

    if (t->state != TARGET_ASKED && t->state != TARGET_DIALLING)
        return;
    cp = core_find(c, &l->members[i].id);
    if (cp == NULL) {
        t->state = TARGET_UNREACHABLE;
    } else if (t->state == TARGET_ASKED) {
        if (cp->p.conn != t->conn)
            t->state = t->asks > 1    ? TARGET_UNREACHABLE
                       : t->is_likely ? TARGET_LIKELY
                                      : TARGET_OPEN;
    } else if (cp->p.conn != 0 && cp->p.is_member) {
        ask_target(c, l, t, core_conn(c, cp->p.conn));
    } else if (c->cfg.members == NULL && core_is_outsider(c, cp)) {
        t->state = TARGET_DONE;
    } else if (core_has_wrong_proof(c, cp)) {
        t->state = TARGET_UNREACHABLE;
    } else if (cp->p.conn == 0 && !core_is_reaching(c, cp)) {
        /* If no dial has failed, the link came up and another lookup has released it. */
        if (t->waits > 1 || cp->reach.failed_ms >= l->begun_ms)
            t->state = TARGET_UNREACHABLE;
        else
            t->state = t->is_likely ? TARGET_LIKELY : TARGET_DIRECT;
    }
}

static size_t count_dials(const struct core *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->table_len; i++)
        n += core_is_reaching(c, c->table[i]);
    return n;
}

/* Leaves the target unchanged if it has to wait for a free slot. */
static void reach_target(struct core *c, const struct core_lookup *l, size_t i,
                         size_t *dials)
{
    struct lookup_target *t = &l->targets[i];
    struct core_peer *cp = core_find(c, &l->members[i].id);
    bool is_promising = t->is_likely || t->is_in_graph;

    if (cp == NULL ||
        (cp->p.conn == 0 && !is_promising && core_has_failed(c, cp))) {
        t->state = TARGET_UNREACHABLE;
        return;
    }
    if (cp->p.conn == 0 && !core_is_reaching(c, cp)) {
        if (*dials >= (is_promising ? MAX_DIALS : MAX_DIALS_OFF_GRAPH))
            return;
        ++*dials;
        t->was_dialled = true;
        core_reach(c, cp);
    }
    t->state = TARGET_DIALLING;
    t->waits++;
    poll_target(c, l, i);
}

static size_t count_confirming(const struct core_lookup *l)
{
    size_t n = 0;

    for (const struct lookup_target *t = l->targets; t < l->targets + l->len;
         t++)
        n += t->is_likely &&
             (t->state == TARGET_DIALLING || t->state == TARGET_ASKED);
    return n;
}

static void ask_directly(struct core *c, const struct core_lookup *l)
{
    size_t max = l->name_len > 0 ? CONFIRM_NAMES : CONFIRM_HASHES;
    size_t dials = count_dials(c), confirming = count_confirming(l);
    bool asks_rest = l->stage == STAGE_DIRECT;

    for (size_t i = 0; i < l->len && confirming < max; i++)
        if (l->targets[i].state == TARGET_LIKELY) {
            reach_target(c, l, i, &dials);
            confirming++;
        }
    if (!is_searching(l) || (!asks_rest && l->rounds < 2))
        return;
    for (size_t i = 0; i < l->len; i++)
        if (l->targets[i].state == TARGET_DIRECT ||
            (asks_rest && l->targets[i].state == TARGET_OPEN))
            reach_target(c, l, i, &dials);
}

static void set_likely(struct lookup_target *t)
{
    t->state = TARGET_LIKELY;
    t->is_likely = true;
}

static struct core_lookup *find_lookup(const struct core *c, uint64_t request)
{
    LIST_FOREACH (it, tmp, &c->lookups) {
        struct core_lookup *l = LIST_ENTRY(it, struct core_lookup, node);

        if (l->request == request)
            return l;
    }
    return NULL;
}

void core_lookup_response(struct core *c, struct core_conn *conn,
                          uint64_t request, bool is_found)
{
    struct core_lookup *l = find_lookup(c, request);
    struct core_peer *cp = conn->peer;
    struct lookup_target *t = l != NULL ? find_target(l, &cp->p.id) : NULL;

    if (t == NULL)
        return;
    if (l->links_to_time > 0 && !t->was_dialled) {
        l->links_to_time--;
        l->link_ms = max_u64(c->now - l->begun_ms, 1);
    }
    t->state = TARGET_DONE;
    l->is_found |= is_found;
    c->lookups_ms = c->now;
    /* A transfer repeats its query, and thereby keeps the link to its source. */
    if (is_found)
        core_reach(c, cp);
    else if (t->was_dialled)
        core_release_link(c, cp);
}

/* ---- the tree -----------------------------------------------------------*/

static void read_graph(struct core *c, struct core_lookup *l)
{
    if (core_topology(c, c->now, &l->graph) != ERR_OK)
        return;
    if (core_lacks_fleet(c) && l->name_len == 0)
        core_predict_links(c, l->graph);
    for (size_t i = 0; i < l->graph->nodes_len; i++) {
        const struct topology_node *n = &l->graph->nodes[i];
        struct lookup_target *t = find_target(l, &n->id);

        if (t == NULL || n->state == TOPOLOGY_LOST ||
            core_is_out_of_view(c, &n->id))
            continue;
        t->is_in_graph = true;
    }
}

static void send_queries(struct core *c, struct core_lookup *l,
                         struct node_branch *tree)
{
    struct node_query q = {.request = ++c->last_query,
                           .hash = l->key,
                           .name = {l->name, l->name_len},
                           .path = &c->self,
                           .path_len = 1,
                           .tree = tree};

    l->numbers[l->rounds - 1] = q.request;
    for (size_t i = 0; i < l->len; i++) {
        const struct core_conn *conn;
        size_t begin = core_begin(c);

        if (l->members[i].depth != 1)
            continue;
        conn = core_query_link(c, &l->members[i].id);
        q.tree_len = tree_write(l->members, l->len, i, tree);
        if (q.tree_len > NODE_TREE_MAX)
            continue;
        core_send(c, conn, begin, node_write_query(&c->out->bytes, &q));
        l->targets[i].root_conn = conn->number;
    }
}

/* Must the leaves wait, because an online full member has yet to be asked? */
static bool should_spare_leaves(const struct core *c,
                                const struct core_lookup *l)
{
    bool has_leaf = false, has_full = false;

    for (size_t i = 0; i < l->len; i++) {
        const struct node_id *id = &l->members[i].id;

        if (l->targets[i].state == TARGET_DONE ||
            l->targets[i].state == TARGET_UNREACHABLE)
            continue;
        if (core_is_leaf(c, id))
            has_leaf = true;
        else
            has_full |= (l->targets[i].state == TARGET_OPEN ||
                         l->targets[i].is_likely) &&
                        core_is_reachable(c, id);
    }
    return has_leaf && has_full && l->options.reach != LOOKUP_ALL;
}

static bool is_due(const struct core *c, const struct core_lookup *l, size_t i)
{
    return l->targets[i].state == TARGET_OPEN &&
           !(l->spares_leaves && core_is_leaf(c, &l->members[i].id));
}

static void start_round(struct core *c, struct core_lookup *l)
{
    struct node_branch *tree = calloc(l->len + 1, sizeof *tree);

    l->spares_leaves = l->rounds == 0 && should_spare_leaves(c, l);
    l->rounds++;
    l->stage_ms = c->now;
    for (size_t i = 0; i < l->len; i++) {
        const struct lookup_target *t = &l->targets[i];
        struct tree_member *m = &l->members[i];
        bool is_usable;

        m->is_linked = core_query_link(c, &m->id) != NULL;
        is_usable = m->is_linked || t->is_in_graph || core_is_leaf(c, &m->id);
        m->is_wanted = is_usable && is_due(c, l, i);
        /* A link that has not responded may be dead. */
        m->may_forward =
            is_usable && t->failures == 0 && t->state != TARGET_ASKED;
    }
    if (tree != NULL && l->graph != NULL &&
        tree_build(l->graph, l->members, l->len) == ERR_OK)
        send_queries(c, l, tree);
    free(tree);
    for (size_t i = 0; i < l->len; i++)
        if (is_due(c, l, i))
            l->targets[i].state =
                l->members[i].depth > 0 ? TARGET_IN_TREE : TARGET_DIRECT;
}

/* A member's depth is reset by its result, so a depth remains only where a result is missing. The
 * topmost member of such a branch, or the link to it, has failed. */
static void end_round(struct core_lookup *l)
{
    for (size_t i = 0; i < l->len; i++) {
        struct lookup_target *t = &l->targets[i];
        struct tree_member *m = &l->members[i];

        if (m->depth > 0 &&
            (m->parent == TREE_NONE || l->members[m->parent].depth == 0)) {
            t->failures++;
            m->bad_parent = m->parent;
        }
        if (t->state == TARGET_IN_TREE)
            t->state = t->failures > 1 ? TARGET_DIRECT : TARGET_OPEN;
        t->root_conn = 0;
    }
}

static bool is_round_over(const struct core *c, const struct core_lookup *l)
{
    if (c->now - l->stage_ms >= ROUND_MS + TREE_HOPS * l->link_ms)
        return true;
    for (size_t i = 0; i < l->len; i++)
        if (l->targets[i].root_conn != 0)
            return false;
    return !l->spares_leaves ||
           count_confirming(l) + count_targets(l, TARGET_LIKELY) == 0;
}

/* Addresses from a signed record take precedence over the ones in a report. */
static void take_addresses(struct core *c, const struct node_result *r)
{
    struct record_key key = {r->id, RECORD_ADDRESSES};
    struct node_addr node;
    struct core_event e = {
        .kind = CORE_SEEN, .node = &node, .source = PEER_SOURCE_EXCHANGE};

    if (core_find(c, &r->id) != NULL && records_get(c->records, &key) != NULL &&
        !core_is_out_of_view(c, &r->id))
        return;
    node_addr_init(&node, &r->id);
    for (size_t i = 0; c->cfg.is_exchange_on && i < r->addrs_len; i++)
        (void)!node_addr_add(&node, &r->addrs[i]);
    core_on_seen(c, &e);
}

/* `slot` is an index into core.haves that no other action of this step uses. */
static void report_holder(struct core *c, const struct core_lookup *l,
                          const struct node_result *r, size_t slot)
{
    struct core_action *a = core_act(c, CORE_DO_HEARD, &r->id);

    if (a == NULL)
        return;
    c->haves[slot] = r->have;
    c->haves[slot].hash = l->key;
    a->request = l->request;
    a->haves = &c->haves[slot];
    a->len = 1;
}

static void take_result(struct core *c, struct core_lookup *l,
                        const struct node_result *r, size_t slot)
{
    struct lookup_target *t = find_target(l, &r->id);

    if (t == NULL)
        return;
    l->members[t - l->targets].depth = 0;
    if (t->state != TARGET_OPEN && t->state != TARGET_IN_TREE &&
        t->state != TARGET_DIRECT)
        return;
    t->state = TARGET_DONE;
    if (!r->is_withheld && r->have.state == NODE_HAVE_NOT)
        return;
    take_addresses(c, r);
    if (!r->is_withheld && l->options.reach == LOOKUP_ALL && l->name_len == 0)
        report_holder(c, l, r, slot);
    else if (r->have.state == NODE_HAVE_WHOLE)
        set_likely(t);
    else if (r->is_withheld || l->parts++ < CONFIRM_PARTS)
        t->state = TARGET_DIRECT;
}

void core_lookup_report(struct core *c, const struct core_conn *conn,
                        const struct node_results *r)
{
    if (!core_may(c, conn, PEER_SEES_NAMES))
        return;
    LIST_FOREACH (it, tmp, &c->lookups) {
        struct core_lookup *l = LIST_ENTRY(it, struct core_lookup, node);
        struct lookup_target *from = find_target(l, &conn->peer->p.id);

        for (unsigned n = 0; from != NULL && n < l->rounds; n++) {
            if (l->numbers[n] != r->request)
                continue;
            for (size_t i = 0; i < r->len; i++)
                take_result(c, l, &r->at[i], i);
            if (r->is_last && n + 1 == l->rounds)
                from->root_conn = 0;
            c->lookups_ms = c->now;
        }
    }
}

/* ---- limits -------------------------------------------------------------*/

/* Returns the entry of this key, or else the oldest entry. */
static struct core_recent *find_recent(struct core *c, const struct hash *key)
{
    struct core_recent *oldest = c->recent;

    for (struct core_recent *r = c->recent; r < c->recent + CORE_RECENT; r++) {
        if (hash_equal(&r->key, key))
            return r;
        if (r->asked_ms < oldest->asked_ms)
            oldest = r;
    }
    return oldest;
}

static bool is_cached(struct core *c, const struct core_lookup *l)
{
    const struct core_recent *r = find_recent(c, &l->key);

    return l->options.reach == LOOKUP_MEMBERS_CACHED &&
           hash_equal(&r->key, &l->key) && c->now - r->asked_ms < r->cached_ms;
}

static void note_recent(struct core *c, const struct core_lookup *l)
{
    struct core_recent *r = find_recent(c, &l->key);

    if (!hash_equal(&r->key, &l->key))
        *r = (struct core_recent){.key = l->key};
    if (r->cached_ms == 0 || l->options.reach != LOOKUP_MEMBERS_CACHED)
        r->cached_ms = CACHE_FIRST_MS;
    else if (2 * r->cached_ms <= LOOKUP_CACHE_MAX_MS)
        r->cached_ms *= 2;
    r->asked_ms = c->now;
}

/* Repeated queries leave half of the bucket to the callers that are waiting for a result. */
static bool take_turn(struct core *c, const struct core_lookup *l)
{
    struct core_recent *r = find_recent(c, &l->key);
    bool is_known = hash_equal(&r->key, &l->key);
    uint64_t burst =
        l->options.reach == LOOKUP_MEMBERS_CACHED ? TREE_BURST / 2 : TREE_BURST;

    if (c->trees_ms < c->now)
        c->trees_ms = c->now;
    if ((is_known && r->tree_ms != 0 && c->now - r->tree_ms < GAP_MS) ||
        c->trees_ms - c->now >= burst * TREE_COST_MS)
        return false;
    c->trees_ms += TREE_COST_MS;
    if (is_known)
        r->tree_ms = c->now;
    return true;
}

/* The result of a tree that found nothing also holds for the lookups that began before it. */
static void share_miss(struct core *c, const struct core_lookup *miss)
{
    LIST_FOREACH (it, tmp, &c->lookups) {
        struct core_lookup *l = LIST_ENTRY(it, struct core_lookup, node);

        if (l->stage != STAGE_HINTS || l->begun_ms > miss->tree_ms ||
            l->options.reach == LOOKUP_ALL || l->name_len != miss->name_len ||
            !hash_equal(&l->key, &miss->key))
            continue;
        for (size_t i = 0; i < l->len; i++) {
            const struct lookup_target *t =
                find_target(miss, &l->members[i].id);

            if (t != NULL && l->targets[i].state == TARGET_OPEN &&
                (t->state == TARGET_DONE || t->state == TARGET_UNREACHABLE))
                l->targets[i].state = t->state;
        }
        c->lookups_ms = c->now;
    }
}

/* ---- stages -------------------------------------------------------------*/

static bool is_waiting(const struct core_lookup *l)
{
    return count_targets(l, TARGET_LIKELY) + count_targets(l, TARGET_DIALLING) +
               count_targets(l, TARGET_ASKED) >
           0;
}

static bool are_links_done(const struct core *c, const struct core_lookup *l)
{
    if (core_is_leaf(c, &c->self) && c->now - l->begun_ms < LEAF_RESPONSE_MS)
        return !is_waiting(l);
    return !is_waiting(l) ||
           c->now - l->begun_ms >=
               (l->link_ms != 0 ? l->link_ms + STAGE_MS : FIRST_RESPONSE_MS);
}

/* The caller waits for these responses, but the lookup does not. */
static void ask_non_members(struct core *c, const struct core_lookup *l)
{
    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        size_t begin = core_begin(c);

        if (!core_takes_question(c, conn, NODE_MSG_HAVE_ASK))
            core_send(
                c, conn, begin,
                node_write_have_ask(&c->out->bytes, l->request, &l->key, 1));
    }
}

static void leave_links(struct core *c, struct core_lookup *l)
{
    if (l->options.asks_non_members && !l->is_found)
        ask_non_members(c, l);
    if (l->options.reach == LOOKUP_LINKS || is_cached(c, l) ||
        !c->cfg.is_reconnect_on) {
        l->is_over = true;
        return;
    }
    l->stage = STAGE_HINTS;
    l->stage_ms = c->now;
    if (count_targets(l, TARGET_OPEN) > 0)
        note_recent(c, l);
    for (size_t i = 0; i < l->options.hints_len; i++) {
        struct lookup_target *t = find_target(l, &l->options.hints[i]);

        /* The tree also returns the current addresses of a leaf. */
        if (t != NULL && t->state == TARGET_OPEN &&
            !core_is_out_of_view(c, &l->options.hints[i]))
            set_likely(t);
    }
}

/* Members may have linked since the query was sent, for example through another lookup. */
static void ask_new_links(struct core *c, const struct core_lookup *l)
{
    for (size_t i = 0; i < l->len; i++) {
        const struct core_peer *cp =
            is_due(c, l, i) ? core_find(c, &l->members[i].id) : NULL;

        if (cp != NULL && cp->p.conn != 0 && cp->p.is_member)
            ask_target(c, l, &l->targets[i], core_conn(c, cp->p.conn));
    }
}

static void leave_hints(struct core *c, struct core_lookup *l)
{
    if (count_targets(l, TARGET_OPEN) == 0) {
        l->stage = STAGE_DIRECT;
    } else if (take_turn(c, l)) {
        l->stage = STAGE_TREE;
        l->tree_ms = c->now;
        read_graph(c, l);
        start_round(c, l);
    }
}

static void advance_stage(struct core *c, struct core_lookup *l)
{
    if (l->stage == STAGE_LINKS && is_searching(l) && are_links_done(c, l))
        leave_links(c, l);
    if (l->stage == STAGE_HINTS && is_searching(l)) {
        l->spares_leaves = should_spare_leaves(c, l);
        ask_new_links(c, l);
        /* The links have had their time already. */
        if (count_confirming(l) + count_targets(l, TARGET_LIKELY) == 0 ||
            c->now - l->stage_ms >= STAGE_MS)
            leave_hints(c, l);
    }
    while (l->stage == STAGE_TREE && is_round_over(c, l)) {
        end_round(l);
        if (is_searching(l) && count_targets(l, TARGET_OPEN) > 0 &&
            l->rounds < MAX_ROUNDS &&
            c->now - l->tree_ms < TREE_MS + TREE_HOPS * l->link_ms)
            start_round(c, l);
        else
            l->stage = STAGE_DIRECT;
    }
}

static bool is_finished(const struct core_lookup *l)
{
    if (l->is_over)
        return true;
    /* The caller of a lookup by name must learn if the name is ambiguous. */
    if (!is_searching(l))
        return l->name_len == 0 || l->tree_ms == 0 ||
               (l->stage == STAGE_DIRECT && count_confirming(l) == 0);
    return l->stage == STAGE_DIRECT && !is_waiting(l) &&
           count_targets(l, TARGET_OPEN) + count_targets(l, TARGET_DIRECT) == 0;
}

/* ---- beginning and ending -----------------------------------------------*/

static void free_lookup(struct core_lookup *l)
{
    list_remove(&l->node);
    topology_free(l->graph);
    free(l->members);
    free(l->targets);
    free(l);
}

/* The driver itself knows which links have not responded. */
static void write_missing(struct core *c, const struct core_lookup *l)
{
    for (size_t i = 0; i < l->len; i++) {
        enum target_state state = l->targets[i].state;
        const struct core_peer *cp = core_find(c, &l->members[i].id);
        struct lookup_missing m = {l->members[i].id, LOOKUP_NOT_ASKED};

        if (state == TARGET_DONE || state == TARGET_ASKED)
            continue;
        if (state == TARGET_UNREACHABLE || state == TARGET_DIALLING ||
            (cp != NULL && core_is_mesh_failing(c, cp)))
            m.reason = LOOKUP_UNREACHABLE;
        if (buf_add(&c->out->bytes, &m, sizeof m) != ERR_OK)
            c->out->is_short = true;
    }
}

static void end_lookup(struct core *c, struct core_lookup *l)
{
    size_t begin = core_begin(c);
    struct core_action *a;

    if (is_searching(l))
        write_missing(c, l);
    a = core_act(c, CORE_DO_LOOKED, NULL);
    if (a != NULL) {
        a->request = l->request;
        a->begin = begin;
        a->end = c->out->bytes.len;
    }
    list_remove(&l->node);
    if (l->tree_ms != 0 && !l->is_found && l->options.reach != LOOKUP_ALL)
        share_miss(c, l);
    free_lookup(l);
}

static void mark_asked(const struct core *c, struct core_lookup *l)
{
    enum node_msg_type type =
        l->name_len > 0 ? NODE_MSG_FIND : NODE_MSG_HAVE_ASK;

    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        struct lookup_target *t = find_target(l, &conn->peer->p.id);

        if (t != NULL && !conn->is_spared && core_takes_question(c, conn, type))
            *t = (struct lookup_target){
                .state = TARGET_ASKED, .conn = conn->number, .asks = 1};
    }
    l->links_to_time = (count_targets(l, TARGET_ASKED) + 1) / 2;
}

void core_begin_lookup(struct core *c, const struct core_event *e)
{
    struct core_lookup *l = calloc(1, sizeof *l);

    if (l != NULL && e->kind == CORE_FIND)
        l->name_len = e->file_name.len;
    if (l == NULL || !list_members(c, l)) {
        if (l != NULL)
            free_lookup(l);
        c->out->is_short = true;
        return;
    }
    assert(!e->lookup->asks_non_members ||
           (e->kind == CORE_ASK_HAVE && e->len == 1));
    l->request = e->request;
    l->options = *e->lookup;
    l->begun_ms = l->stage_ms = c->now;
    if (e->kind == CORE_FIND) {
        memcpy(l->name, e->file_name.ptr, l->name_len);
        hash_bytes(l->name, l->name_len, &l->key);
    } else {
        l->key = e->hashes[0];
        if (e->len > 1)
            l->options.reach = LOOKUP_LINKS;
    }
    mark_asked(c, l);
    list_push_back(&c->lookups, &l->node);
    c->lookups_ms = c->now;
}

void core_end_lookup(struct core *c, uint64_t request)
{
    struct core_lookup *l = find_lookup(c, request);

    if (l != NULL)
        end_lookup(c, l);
}

void core_poll_lookups(struct core *c)
{
    if (c->now < c->lookups_ms)
        return;
    c->lookups_ms = c->now + POLL_MS;
    core_poll_forwards(c);
    LIST_FOREACH (it, tmp, &c->lookups) {
        struct core_lookup *l = LIST_ENTRY(it, struct core_lookup, node);

        for (size_t i = 0; i < l->len; i++)
            poll_target(c, l, i);
        advance_stage(c, l);
        if (l->stage != STAGE_LINKS && !is_finished(l))
            ask_directly(c, l);
        if (is_finished(l))
            end_lookup(c, l);
    }
}

void core_drop_lookups(struct core *c)
{
    core_drop_forwards(c);
    LIST_FOREACH (it, tmp, &c->lookups) {
        free_lookup(LIST_ENTRY(it, struct core_lookup, node));
    }
}
