/* Reports travel through one collector, which is normally the leader:
 *
 *     any node --push--> collector --push, in batches--> the other full members
 *                                  <--pull, on demand--  consumers
 *
 * Each node numbers the changes of its copy, and remembers how far each peer has acknowledged them. A
 * full member pushes all sets that it has. That restores a restarted collector, and forwards the
 * reports of a host that has chosen another collector. Every message names the sender's run, and a
 * new run voids the acknowledgements. */
#include "server/fleet/release/reports.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "documents/documents.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/release/report_file.h"
#include "server/node/exchange.h"
#include "server/node/node.h"
#include "store/store.h"

#define GAP_MS 20 /* between two pushes to a peer */
#define ROUND_CONSUMERS_PER_MS 2
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS 4000
#define PUSHES_MAX 32            /* at a time */
#define BATCH_BYTES (128u << 10) /* a message takes no further set */
#define MESSAGE_MAX (BATCH_BYTES + REPORT_SET_ENCODED_MAX + 64)
#define PULL_GAP_MS 100
#define PULL_CURRENT_MS 1000
#define PULL_WAIT_MS 1500
/* A starting node sees no better collector than itself, until its peers connect. */
#define TAKEOVER_MS 2000
/* See awaits_leader(). */
#define LEADER_WAIT_PER_MEMBER_MS UINT64_C(100)
#define LEADER_WAIT_MAX_MS 30000
/* A set can arrive before the member record of its node. */
#define NON_MEMBER_MS 60000
#define RUN_MARGIN_MS 1000

#define DISK_FULL_KEY "disk-full"

enum report_request { REQUEST_PUSH = 1, REQUEST_PULL };

struct stored_set {
    struct list node;
    struct report_set set;
    uint64_t change; /* the number of its latest change; 0: none */
    uint64_t changed_ms;
    uint64_t source; /* the run of a peer that has this version */
};

struct report_peer {
    struct host_reports *owner;
    struct node_id id;
    uint64_t run;         /* 0: no message has arrived */
    uint64_t acked, sent; /* numbers of this node's changes */
    uint64_t pulled;      /* a number of the peer's changes */
    uint64_t due_ms;      /* no push starts earlier */
    unsigned failures;    /* consecutive */
    bool is_pushing;
};

struct refresh_wait {
    struct list node;
    uint64_t until_ms;
    host_reports_fn *done;
    void *arg;
};

struct host_reports {
    struct node *node;
    struct node_kv *kv; /* NULL after closing */
    struct exchanges *exchanges;
    struct report_file *file; /* NULL after closing */
    struct timer *timer;
    uint64_t timer_ms; /* when the timer fires, if it is active */
    uint64_t round_ms; /* the timer is not set to an earlier time */
    struct stored_set *own;
    struct map sets;   /* node id -> struct stored_set */
    struct list order; /* struct stored_set, by `change` */
    uint64_t changes;
    struct map peers;     /* node id -> struct report_peer */
    size_t pushes;        /* running */
    bool has_restarted;   /* members may know an earlier run */
    uint64_t takeover_ms; /* from then on, it may collect without leading */
    uint64_t opened_ms;
    bool is_pulling;
    uint64_t pulled_ms; /* when the latest pull succeeded; 0: none has */
    struct list waits, watchers;
};

static uint64_t now_ms(const struct host_reports *k)
{
    return loop_now_ms(k->node->loop);
}

static bool is_self(const struct host_reports *k, const struct node_id *id)
{
    return node_id_equal(id, &k->node->key.id);
}

static void schedule_pushes(struct host_reports *k, uint64_t at_ms)
{
    at_ms = max_u64(at_ms, k->round_ms);
    if (k->kv == NULL || (timer_is_active(k->timer) && k->timer_ms <= at_ms))
        return;
    k->timer_ms = at_ms;
    timer_start(k->timer, sub_or_zero(at_ms, now_ms(k)));
}

/* ---- the local copy -------------------------------------------------------*/

/* NULL: out of memory, or there are too many. */
static struct stored_set *ensure_set(struct host_reports *k,
                                     const struct node_id *node)
{
    struct stored_set *s = map_get(&k->sets, node);

    if (s != NULL || (s = calloc(1, sizeof *s)) == NULL)
        return s;
    if (map_set(&k->sets, node, s) != ERR_OK) {
        free(s);
        return NULL;
    }
    s->set.node = *node;
    list_push_back(&k->order, &s->node);
    return s;
}

static void free_set(struct host_reports *k, struct stored_set *s)
{
    map_remove(&k->sets, &s->set.node);
    list_remove(&s->node);
    report_set_clear(&s->set);
    free(s);
}

static void mark_changed(struct host_reports *k, struct stored_set *s)
{
    s->change = ++k->changes;
    s->changed_ms = now_ms(k);
    list_remove(&s->node);
    list_push_back(&k->order, &s->node);
    schedule_pushes(k, now_ms(k));
}

static void notify_watchers(struct host_reports *k,
                            const struct host_report *now,
                            const struct report_entry *old)
{
    LIST_FOREACH (it, tmp, &k->watchers) {
        struct host_report_watcher *w =
            LIST_ENTRY(it, struct host_report_watcher, node);

        w->fn(w, now, old != NULL ? old->report.value : (struct slice){0});
    }
}

static void notify_deletion(struct host_reports *k,
                            const struct report_entry *old)
{
    notify_watchers(k,
                    &(struct host_report){.node = old->report.node,
                                          .key = old->report.key,
                                          .made_ms = now_ms(k)},
                    old);
}

/* Afterwards `other` has the previous reports. */
static void swap_set(struct host_reports *k, struct stored_set *s,
                     struct report_set *other)
{
    struct report_set old = s->set;

    s->set = *other;
    *other = old;
    if (k->file != NULL && old.len + s->set.len > 0)
        report_file_note_change(k->file);
    for (size_t i = 0; i < s->set.len; i++) {
        struct report_entry *r = s->set.at[i];
        const struct report_entry *was = report_set_find(&old, r->report.key);

        if (was != NULL && old.run == s->set.run &&
            was->version == r->version &&
            slice_equal(was->report.value, r->report.value))
            r->report.made_ms = min_u64(r->report.made_ms, was->report.made_ms);
        else
            notify_watchers(k, &r->report, was);
    }
    for (size_t i = 0; i < old.len; i++)
        if (report_set_find(&s->set, old.at[i]->report.key) == NULL)
            notify_deletion(k, old.at[i]);
}

/* The order of two runs is only an estimate. The collector therefore shows a node what others have
 * forwarded about it, and the node's own word prevails. */
static enum err merge_set(struct report_peer *from, struct report_set *in)
{
    struct host_reports *k = from->owner;
    struct stored_set *s = ensure_set(k, &in->node);
    bool is_same_run;

    if (s == NULL)
        return ERR_LIMIT;
    is_same_run = in->run == s->set.run;
    if (is_same_run && in->version <= s->set.version) {
        if (s != k->own && node_id_equal(&in->node, &from->id)) {
            /* A node that was restored from a snapshot must learn its latest version. */
            s->source =
                in->version == s->set.version ? from->run : k->own->source;
            if (in->version < s->set.version)
                mark_changed(k, s);
        }
        return ERR_OK;
    }
    if (s == k->own) {
        s->set.version = (is_same_run ? in->version : s->set.version) + 1;
        mark_changed(k, s);
        return ERR_OK;
    }
    if (is_same_run) {
        in->started_ms = s->set.started_ms;
    } else if (s->set.run != 0 && in->started_ms <= s->set.started_ms) {
        if (!node_id_equal(&in->node, &from->id))
            return ERR_OK;
        in->started_ms = s->set.started_ms + RUN_MARGIN_MS;
    }
    s->source = from->run;
    mark_changed(k, s);
    swap_set(k, s, in);
    return ERR_OK;
}

enum err host_reports_put(struct host_reports *k, const char *key,
                          struct slice value)
{
    struct report_set *own = &k->own->set;
    struct report_entry *old;
    enum err e;

    if (value.len == 0 && report_set_find(own, key) == NULL)
        return ERR_OK;
    e = report_set_put(own, key, value, now_ms(k), &old);
    if (e != ERR_OK)
        return e;
    mark_changed(k, k->own);
    if (value.len > 0)
        notify_watchers(k, &report_set_find(own, key)->report, old);
    else
        notify_deletion(k, old);
    free(old);
    return ERR_OK;
}

void host_reports_update(struct host_reports *k, const char *key,
                         struct slice value)
{
    const struct report_entry *old = report_set_find(&k->own->set, key);

    if ((old == NULL || !slice_equal(old->report.value, value)) &&
        host_reports_put(k, key, value) != ERR_OK)
        (void)!host_reports_put(k, key, (struct slice){0});
}

const struct host_report *host_reports_find(const struct host_reports *k,
                                            const struct node_id *node,
                                            const char *key)
{
    const struct stored_set *s = map_get(&k->sets, node);
    const struct report_entry *r =
        s != NULL && (s == k->own || node_is_member(k->node, node))
            ? report_set_find(&s->set, key)
            : NULL;

    return r != NULL ? &r->report : NULL;
}

bool host_reports_is_disk_full(const struct host_reports *k,
                               const struct node_id *node)
{
    return host_reports_find(k, node, DISK_FULL_KEY) != NULL;
}

void host_reports_watch(struct host_reports *k, struct host_report_watcher *w)
{
    list_push_back(&k->watchers, &w->node);
}

void host_reports_unwatch(struct host_report_watcher *w)
{
    list_remove(&w->node);
}

/* ---- peers ----------------------------------------------------------------*/

/* NULL: `id` is NULL, or memory has run out. */
static struct report_peer *ensure_peer(struct host_reports *k,
                                       const struct node_id *id)
{
    struct report_peer *p = id != NULL ? map_get(&k->peers, id) : NULL;

    if (id == NULL || p != NULL || (p = malloc(sizeof *p)) == NULL)
        return p;
    *p = (struct report_peer){.owner = k, .id = *id};
    if (map_set(&k->peers, id, p) == ERR_OK)
        return p;
    free(p);
    return NULL;
}

static bool is_available(const struct host_reports *k, const struct node_id *id)
{
    return is_self(k, id) || node_is_online(k->node, id);
}

struct collector_choice {
    const struct node_id *failing; /* if set, it and this node are excluded */
    const struct node_id *best;
};

static void consider_collector(const struct host_reports *k,
                               const struct node_id *id,
                               struct collector_choice *c)
{
    const struct cluster_member *m =
        members_get(k->node->cluster.now->members, id);

    if (m != NULL && !m->is_consumer &&
        (c->failing == NULL ||
         (!node_id_equal(id, c->failing) && !is_self(k, id))) &&
        (c->best == NULL || memcmp(id, c->best, sizeof *id) < 0) &&
        is_available(k, id))
        c->best = &m->id;
}

/* The leader, or else the voter or the full member with the lowest id. NULL: none is available. */
static const struct node_id *choose_collector(const struct host_reports *k,
                                              const struct node_id *failing)
{
    struct collector_choice c = {.failing = failing};
    struct node_id voters[CONSENSUS_VOTERS_MAX];
    const struct cluster_member *m;
    struct consensus_info info;
    size_t it = 0;

    if (k->kv == NULL || k->node->cluster.now == NULL)
        return NULL;
    consensus_get_info(node_kv_consensus(k->kv), &info);
    if (info.has_leader)
        consider_collector(k, &info.leader, &c);
    if (c.best != NULL)
        return c.best;
    for (size_t i = consensus_get_voters(node_kv_consensus(k->kv), voters);
         i-- > 0;)
        consider_collector(k, &voters[i], &c);
    if (c.best != NULL)
        return c.best;
    while ((m = members_next(k->node->cluster.now->members, &it)) != NULL)
        consider_collector(k, &m->id, &c);
    return c.best;
}

/* ---- messages -------------------------------------------------------------*/

static bool read_run(struct cursor *c, struct report_peer *p)
{
    uint64_t run;

    if (!cursor_varint(c, &run) || run == 0)
        return false;
    if (p->run != 0 && p->run != run) {
        p->acked = p->sent = p->pulled = p->due_ms = 0;
        schedule_pushes(p->owner, now_ms(p->owner));
    }
    p->run = run;
    return true;
}

/* A consumer whose clock is behind would otherwise refuse the entry of each new version. */
static bool read_response_head(struct cursor *c, struct report_peer *p)
{
    struct node *n = p->owner->node;
    struct doc *catalogue = docs_shared(n->docs, NODE_DOC_IMAGES);
    uint64_t wall_ms;

    if (!read_run(c, p) || !cursor_varint(c, &wall_ms))
        return false;
    if (catalogue != NULL && node_is_consumer(n, &n->key.id))
        doc_trust_clock(catalogue, &p->id, wall_ms);
    return true;
}

static enum err read_sets(struct cursor *c, struct report_peer *from)
{
    struct node *n = from->owner->node;
    bool is_consumer = node_is_consumer(n, &from->id);
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && cursor_left(c) > 0; i++) {
        struct report_set in;

        e = report_set_read(c, now_ms(from->owner), &in);
        if (e == ERR_OK && is_consumer &&
            (i > 0 || !node_id_equal(&in.node, &from->id))) {
            node_refuse_consumer(n, &from->id, CONSUMER_PEERS,
                                 "reports of another node");
            e = ERR_ACCESS;
        }
        if (e == ERR_OK)
            e = merge_set(from, &in);
        report_set_clear(&in);
    }
    return e;
}

/* Append a batch of the sets that have changed after `*position`, and advance it. `only` restricts
 * the batch to the set of one node, and may be NULL. */
static enum err write_sets(const struct report_peer *to,
                           const struct node_id *only, uint64_t *position,
                           struct buf *out)
{
    struct host_reports *k = to->owner;
    const struct stored_set *s = only != NULL ? map_get(&k->sets, only) : NULL;
    enum err e = ERR_OK;

    if (s != NULL && s->change > *position && s->source != to->run)
        e = report_set_write(&s->set, now_ms(k), out);
    for (struct list *it = k->order.next; only == NULL && it != &k->order;
         it = it->next) {
        s = LIST_ENTRY(it, struct stored_set, node);
        if (s->change <= *position || s->source == to->run)
            continue;
        if (e != ERR_OK || out->len >= BATCH_BYTES)
            return e;
        e = report_set_write(&s->set, now_ms(k), out);
        *position = s->change;
    }
    *position = k->changes;
    return e;
}

static enum err serve_pull(struct cursor *c, const struct report_peer *p,
                           struct buf *response)
{
    const struct host_reports *k = p->owner;
    uint64_t run, position;
    struct buf sets;
    enum err e;

    if (!cursor_varint(c, &run) || !cursor_varint(c, &position))
        return ERR_PROTO;
    if (run != k->own->set.run)
        position = 0;
    buf_init(&sets, MESSAGE_MAX);
    e = write_sets(p, NULL, &position, &sets);
    if (e == ERR_OK)
        e = buf_add_varints(response,
                            (uint64_t[]){position, position < k->changes}, 2);
    if (e == ERR_OK && sets.len > 0)
        e = buf_add(response, sets.ptr, sets.len);
    buf_clear(&sets);
    return e;
}

static void serve_request(struct exchange *x, const struct node_id *peer,
                          struct slice request, void *arg)
{
    struct host_reports *k = arg;
    struct report_peer *p = ensure_peer(k, peer);
    struct buf response;
    struct cursor c;
    uint8_t type = 0;
    enum err e = ERR_PROTO;

    cursor_init(&c, request.ptr, request.len);
    buf_init(&response, MESSAGE_MAX);
    /* A consumer that was removed during its request would pass for a full member. */
    if (p != NULL && node_is_member(k->node, peer) && cursor_u8(&c, &type) &&
        read_run(&c, p))
        e = buf_add_varints(&response,
                            (uint64_t[]){k->own->set.run, clock_wall_ms()}, 2);
    if (e == ERR_OK)
        e = type == REQUEST_PUSH   ? read_sets(&c, p)
            : type == REQUEST_PULL ? serve_pull(&c, p, &response)
                                   : ERR_PROTO;
    exchange_reply(x, e, &response);
}

/* ---- pushing --------------------------------------------------------------*/

static void back_off(struct report_peer *p)
{
    uint64_t ms = min_u64((uint64_t)RETRY_FIRST_MS << min_u64(p->failures++, 8),
                          RETRY_MAX_MS);

    p->due_ms = now_ms(p->owner) + ms / 2 + rng_below(ms / 2);
}

static void on_pushed(enum err e, const struct node_id *peer,
                      struct slice response, void *arg)
{
    struct report_peer *p = arg;
    struct cursor c;

    p->is_pushing = false;
    p->owner->pushes--;
    cursor_init(&c, response.ptr, response.len);
    if (e == ERR_OK && read_response_head(&c, p)) {
        p->acked = p->sent;
        p->failures = 0;
    } else {
        back_off(p);
    }
    schedule_pushes(p->owner, now_ms(p->owner));
}

/* `p` may be NULL. After a restart, even an empty push makes the peer send its reports again. */
static void push_if_due(struct host_reports *k, struct report_peer *p,
                        uint64_t gap_ms)
{
    const struct node_id *self = &k->node->key.id;
    bool is_announcing = p != NULL && k->has_restarted && p->run == 0;
    struct buf request;
    size_t head_len;
    enum err e;

    if (p == NULL || p->is_pushing || k->pushes == PUSHES_MAX ||
        (p->acked == k->changes && !is_announcing) ||
        !node_is_online(k->node, &p->id))
        return;
    if (now_ms(k) < p->due_ms) {
        schedule_pushes(k, p->due_ms);
        return;
    }
    buf_init(&request, MESSAGE_MAX);
    e = buf_add_varints(&request, (uint64_t[]){REQUEST_PUSH, k->own->set.run},
                        2);
    head_len = request.len;
    p->sent = p->acked;
    if (e == ERR_OK)
        e = write_sets(p,
                       node_is_consumer(k->node, self)     ? self
                       : node_is_consumer(k->node, &p->id) ? &p->id
                                                           : NULL,
                       &p->sent, &request);
    if (e == ERR_OK && request.len == head_len && !is_announcing) {
        p->acked = p->sent;
    } else if (e == ERR_OK && is_available(k, &p->id) &&
               exchange_start(k->exchanges, &p->id, &request, on_pushed, p) ==
                   ERR_OK) {
        p->is_pushing = true;
        p->due_ms = now_ms(k) + gap_ms;
        k->pushes++;
    } else {
        back_off(p);
    }
    buf_clear(&request);
}

/* The gap grows with the number of full members, which bounds the collector's rate of messages.
 * A round visits every member, so the pause after it grows with the number of consumers. */
static void push_to_members(struct host_reports *k)
{
    const struct members *all = k->node->cluster.now->members;
    const struct cluster_member *m;
    uint64_t gap_ms = 0, consumers = 0;

    for (size_t it = 0; (m = members_next(all, &it)) != NULL;) {
        gap_ms += m->is_consumer ? 0 : GAP_MS;
        consumers += m->is_consumer;
    }
    k->round_ms = now_ms(k) + consumers / ROUND_CONSUMERS_PER_MS;
    for (size_t it = 0; (m = members_next(all, &it)) != NULL;)
        if (!is_self(k, &m->id))
            push_if_due(k, ensure_peer(k, &m->id), gap_ms);
}

/* A new or restarted consumer reaches the voters before it knows their leader. A push to another voter
 * costs two further handshakes, because the leader then returns the set to the consumer. */
static bool awaits_leader(const struct host_reports *k)
{
    const struct node *n = k->node;
    struct consensus_info info;

    if (!node_is_consumer(n, &n->key.id))
        return false;
    consensus_get_info(node_kv_consensus(k->kv), &info);
    return !info.has_leader &&
           now_ms(k) - k->opened_ms <
               min_u64(LEADER_WAIT_PER_MEMBER_MS *
                           members_len(n->cluster.now->members),
                       LEADER_WAIT_MAX_MS);
}

static void push_changes(struct timer *t, void *arg)
{
    struct host_reports *k = arg;
    const struct node_id *collector = choose_collector(k, NULL);
    struct report_peer *p;

    if (collector != NULL && is_self(k, collector)) {
        if (node_kv_is_leader(k->kv) || now_ms(k) >= k->takeover_ms)
            push_to_members(k);
        return;
    }
    k->takeover_ms = now_ms(k) + TAKEOVER_MS;
    if (collector == NULL || awaits_leader(k))
        return;
    p = ensure_peer(k, collector);
    push_if_due(k, p, GAP_MS);
    if (p != NULL && p->failures > 1)
        push_if_due(k, ensure_peer(k, choose_collector(k, collector)), GAP_MS);
}

/* ---- pulling --------------------------------------------------------------*/

static void end_waits(struct host_reports *k, enum err e, uint64_t until_ms)
{
    while (!list_is_empty(&k->waits)) {
        struct refresh_wait *w =
            LIST_ENTRY(k->waits.next, struct refresh_wait, node);

        if (w->until_ms > until_ms)
            return;
        list_remove(&w->node);
        w->done(e, w->arg);
        free(w);
    }
}

static void start_pull(struct host_reports *k);

static void on_pulled(enum err e, const struct node_id *peer,
                      struct slice response, void *arg)
{
    struct host_reports *k = arg;
    struct report_peer *p = map_get(&k->peers, peer);
    bool has_more = false;
    uint64_t position = 0;
    struct cursor c;

    k->is_pulling = false;
    cursor_init(&c, response.ptr, response.len);
    if (e == ERR_OK)
        e = p != NULL && read_response_head(&c, p) &&
                    cursor_varint(&c, &position) && cursor_bool(&c, &has_more)
                ? read_sets(&c, p)
                : ERR_PROTO;
    if (e == ERR_OK)
        p->pulled = position;
    if (e == ERR_OK && has_more) {
        start_pull(k);
        return;
    }
    if (e == ERR_OK)
        k->pulled_ms = now_ms(k);
    end_waits(k, e, UINT64_MAX);
}

static void start_pull(struct host_reports *k)
{
    struct report_peer *p = ensure_peer(k, choose_collector(k, NULL));
    enum err e = ERR_UNREACHABLE;
    struct buf request;

    buf_init(&request, MESSAGE_MAX);
    if (p != NULL && !is_self(k, &p->id))
        e = buf_add_varints(
            &request,
            (uint64_t[]){REQUEST_PULL, k->own->set.run, p->run, p->pulled}, 4);
    if (e == ERR_OK)
        e = exchange_start(k->exchanges, &p->id, &request, on_pulled, k);
    buf_clear(&request);
    k->is_pulling = e == ERR_OK;
    if (e != ERR_OK)
        end_waits(k, e, UINT64_MAX);
}

static bool is_newer_than(const struct host_reports *k, uint64_t age_ms)
{
    return !node_is_consumer(k->node, &k->node->key.id) ||
           (k->pulled_ms != 0 && now_ms(k) < k->pulled_ms + age_ms);
}

bool host_reports_are_current(const struct host_reports *k)
{
    return is_newer_than(k, PULL_CURRENT_MS);
}

void host_reports_refresh(struct host_reports *k, host_reports_fn *done,
                          void *arg)
{
    bool is_current = is_newer_than(k, PULL_GAP_MS);
    struct refresh_wait *w =
        done != NULL && !is_current ? malloc(sizeof *w) : NULL;

    if (w != NULL) {
        *w = (struct refresh_wait){
            .until_ms = now_ms(k) + PULL_WAIT_MS, .done = done, .arg = arg};
        list_push_back(&k->waits, &w->node);
    } else if (done != NULL) {
        done(is_current ? ERR_OK : ERR_NOMEM, arg);
    }
    if (!is_current && !k->is_pulling)
        start_pull(k);
}

/* ---- the file -------------------------------------------------------------*/

static void restore_set(struct report_set *stored, void *arg)
{
    struct host_reports *k = arg;
    struct stored_set *s = ensure_set(k, &stored->node);

    if (s == NULL || s == k->own)
        return;
    s->source = k->own->source;
    mark_changed(k, s);
    swap_set(k, s, stored);
}

static const struct report_set *next_other_set(size_t *it, void *arg)
{
    const struct host_reports *k = arg;
    const struct stored_set *s;

    while ((s = map_next(&k->sets, it, NULL)) != NULL)
        if (s != k->own)
            return &s->set;
    return NULL;
}

static const struct report_file_ops file_ops = {.restore = restore_set,
                                                .next = next_other_set};

/* ---- the module -----------------------------------------------------------*/

static void forget_non_members(struct host_reports *k)
{
    struct report_peer *p;

    for (size_t it = 0; (p = map_next(&k->peers, &it, NULL)) != NULL;)
        if (!p->is_pushing &&
            (k->node->cluster.now == NULL || !node_is_member(k->node, &p->id)))
            free(map_remove(&k->peers, &p->id));
    LIST_FOREACH (it, tmp, &k->order) {
        struct stored_set *s = LIST_ENTRY(it, struct stored_set, node);
        struct report_set old = {.node = s->set.node};

        if (s == k->own || now_ms(k) < s->changed_ms + NON_MEMBER_MS ||
            node_is_member(k->node, &s->set.node))
            continue;
        swap_set(k, s, &old);
        report_set_clear(&old);
        free_set(k, s);
    }
}

void host_reports_tick(struct host_reports *k)
{
    bool is_full = store_is_disk_full(k->node->store);

    exchanges_tick(k->exchanges);
    end_waits(k, ERR_TIMEOUT, now_ms(k));
    forget_non_members(k);
    if (k->file != NULL)
        report_file_tick(k->file);
    host_reports_update(k, DISK_FULL_KEY, slice_of_string(is_full ? "1" : ""));
    if (k->changes > 0)
        push_changes(k->timer, k);
}

enum err host_reports_new(struct node *n, struct node_kv *kv,
                          struct host_reports **out)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_REPORTS_ALPN,
        .request_max = MESSAGE_MAX,
        .response_max = MESSAGE_MAX,
        .timeout_ms = 10000,
        .idle_ms = 8000, /* longer than the gap of 300 full members */
        .serve = serve_request};
    struct host_reports *k = malloc(sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct host_reports){.node = n,
                               .kv = kv,
                               .opened_ms = loop_now_ms(n->loop),
                               .has_restarted = n->cluster.now != NULL,
                               .takeover_ms =
                                   loop_now_ms(n->loop) + TAKEOVER_MS};
    map_init(&k->sets, NODE_ID_LEN, 2 * (size_t)MEMBERS_MAX);
    map_init(&k->peers, NODE_ID_LEN, 2 * (size_t)MEMBERS_MAX);
    list_init(&k->order);
    list_init(&k->waits);
    list_init(&k->watchers);
    k->own = ensure_set(k, &n->key.id);
    if (k->own == NULL ||
        timer_new(n->loop, push_changes, k, &k->timer) != ERR_OK ||
        exchanges_new(n, &n->reports, &protocol, k, &k->exchanges) != ERR_OK) {
        host_reports_close(k);
        host_reports_free(k);
        return ERR_NOMEM;
    }
    k->own->source = k->own->set.run = rng_u64() | 1;
    k->own->set.started_ms = (int64_t)now_ms(k);
    /* The empty set withdraws the reports of the previous run. */
    if (k->has_restarted)
        mark_changed(k, k->own);
    if (report_file_open(n, &file_ops, k, &k->file) != ERR_OK) {
        host_reports_close(k);
        host_reports_free(k);
        return ERR_NOMEM;
    }
    *out = k;
    return ERR_OK;
}

void host_reports_close(struct host_reports *k)
{
    if (k == NULL)
        return;
    k->kv = NULL;
    timer_free(k->timer);
    k->timer = NULL;
    exchanges_close(k->exchanges);
    report_file_close(k->file);
    k->file = NULL;
}

void host_reports_free(struct host_reports *k)
{
    void *p;

    if (k == NULL)
        return;
    exchanges_free(k->exchanges);
    LIST_FOREACH (it, tmp, &k->order)
        free_set(k, LIST_ENTRY(it, struct stored_set, node));
    for (size_t it = 0; (p = map_next(&k->peers, &it, NULL)) != NULL;)
        free(p);
    map_clear(&k->sets);
    map_clear(&k->peers);
    free(k);
}
