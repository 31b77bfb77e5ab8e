#include "server/fleet/configurations/replicas.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "images/labels.h"
#include "images/survey.h"
#include "peers/membership/members.h"
#include "raft/consensus.h"
#include "server/fleet/hosts/hosts.h"
#include "server/node/node.h"
#include "store/named/hold_kinds.h"
#include "transfers/hold.h"

#define PIN_MS 60000
#define FETCHES_MAX 4
#define SOURCES_MAX 8
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 600000
/* A drain does not change the fingerprint of the roster. */
#define PASS_EVERY_MS 10000
/* After releasing an earlier revision for space, the node fetches none for this long. */
#define TIGHT_MS 600000

/* Content that this node keeps, or tries to get. */
struct replica {
    struct hold hold;
    struct hold_subject subject;
    bool is_wanted;   /* in the current pass */
    bool lacks_space; /* the latest fetch has failed for that reason */
    /* Until then it stays although no record names it, because the record may yet arrive. */
    uint64_t pinned_until_ms;
    size_t
        sources; /* online holders, in the latest pass that lacked the content */
    struct list waiters; /* struct config_fetch_waiter */
};

struct config_replicas {
    struct config_replicas_config cfg;
    struct hold_table table; /* struct replica */
    struct defer pass;
    bool is_closed;
    uint64_t next_pass_ms, fingerprint;
    uint64_t tight_until_ms;
    uint64_t resets; /* configs_resets() at the latest pass */

    /* One holding is written at a time. */
    bool is_reporting;
    char report_name[IMAGE_NAME_SIZE];
    struct config_holding report;
};

static const struct placement_policy policy = {
    .replicas = CONFIG_REPLICAS, .where = "", .spread = ""};

static uint64_t now_ms(const struct config_replicas *k)
{
    return loop_now_ms(k->cfg.node->loop);
}

static void schedule_pass(struct config_replicas *k, uint64_t at_ms)
{
    if (at_ms < k->next_pass_ms)
        k->next_pass_ms = at_ms;
}

/* ---- rows of the table of holds -------------------------------------------*/

static struct store_tag make_tag(const char *name, const struct hash *hash)
{
    char text[HASH_TEXT_SIZE];

    hash_format(hash, text);
    return hold_make_tag(HOLD_CONFIGURATION, name, text, 0);
}

static bool has_replica(const struct config_replicas *k, const char *name,
                        const struct hash *hash)
{
    const struct hold *h = hold_find(&k->table, make_tag(name, hash).name);

    return h != NULL && hold_has_tag(h);
}

static bool init_replica(struct hold *h)
{
    struct replica *r = (struct replica *)h;

    h->is_sequence = true;
    list_init(&r->waiters);
    /* After a crash, the local keys lack the latest records for a while. */
    if (!h->table->is_loaded)
        r->pinned_until_ms = now_ms(h->table->owner) + PIN_MS;
    return hold_parse_tag(h->name, &r->subject) == HOLD_CONFIGURATION;
}

static void on_loaded(void *owner)
{
    config_replicas_reconcile(owner);
}

static bool is_source(const struct config_replicas *k, const struct node_id *id)
{
    return !node_id_equal(id, &k->cfg.node->key.id) &&
           hosts_is_online(k->cfg.hosts, id);
}

/* The transfer finds further sources by itself, such as the nodes of other followers. */
static size_t list_sources(const struct config_replicas *k,
                           const struct configuration *c,
                           const struct config_revision *r,
                           struct node_addr out[static SOURCES_MAX])
{
    size_t len = 0;
    bool has_publisher = false;

    for (size_t i = 0; i < c->holders_len && len < SOURCES_MAX - 1; i++) {
        const struct config_holder *h = &c->holders[i];

        if (config_holding_has(&h->holding, &r->hash) &&
            is_source(k, &h->node)) {
            node_addr_init(&out[len++], &h->node);
            has_publisher |= node_id_equal(&h->node, &r->node);
        }
    }
    if (!has_publisher && is_source(k, &r->node))
        node_addr_init(&out[len++], &r->node);
    return len;
}

/* The base is the newest other revision that this node holds. */
static void prepare_fetch(struct hold_attempt *a)
{
    struct config_replicas *k = a->table->owner;
    const struct configuration *c =
        configs_find(k->cfg.configs, ((struct replica *)a->hold)->subject.name);
    struct transfer_request *rq = &a->request;
    struct node_addr sources[SOURCES_MAX];
    struct hash versions[CONFIG_HISTORY];

    for (size_t i = 0; c != NULL && i < c->record.len; i++) {
        const struct config_revision *r = &c->record.at[i];

        if (!hash_equal(&r->hash, &rq->hash)) {
            versions[rq->versions_len++] = r->hash;
            if (rq->base == NULL && has_replica(k, c->name, &r->hash))
                rq->base = &r->hash;
        } else if (rq->sources_len == 0) {
            rq->sources_len = list_sources(k, c, r, sources);
        }
    }
    rq->sources = sources;
    rq->versions = versions;
    rq->priority = PRIORITY_HIGH;
    rq->deadline_ms = clock_wall_ms() + CONFIG_FETCH_MS;
    hold_start_transfer(a, ERR_OK);
}

static void notify_waiters(struct replica *r, enum err e, const char *why)
{
    while (!list_is_empty(&r->waiters)) {
        struct config_fetch_waiter *w =
            LIST_ENTRY(r->waiters.next, struct config_fetch_waiter, node);

        list_remove(&w->node);
        w->done(w, e, why);
    }
}

static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    struct replica *r = (struct replica *)h;

    if (event == HOLD_FETCHED || event == HOLD_ENDED) {
        struct transfer_info *t = e != ERR_OK ? hold_get_transfer(h) : NULL;
        const char *why = t != NULL && t->err == e ? t->error : "";

        if (event == HOLD_ENDED && h->is_wanted && h->backoff.failures == 1)
            log_warn(LOG_NODE,
                     "cannot keep a replica of the configuration %s: %s",
                     r->subject.name, *why != '\0' ? why : err_text(e));
        r->lacks_space = e == ERR_NO_SPACE;
        notify_waiters(r, e, why);
        free(t);
    }
    if (h->attempt == NULL)
        config_replicas_reconcile(h->table->owner);
}

void config_replicas_keep(struct config_replicas *k, const char *name,
                          const struct hash *hash, configs_done_fn *done,
                          void *arg)
{
    struct replica *r = hold_add(&k->table, make_tag(name, hash).name, hash);

    if (r == NULL) {
        done(k->is_closed ? ERR_CLOSED : ERR_NOMEM, arg);
        return;
    }
    r->pinned_until_ms = now_ms(k) + PIN_MS;
    hold_keep(&r->hold, done, arg);
}

void config_fetch(struct config_replicas *k, const char *name,
                  const struct hash *hash, struct config_fetch_waiter *w)
{
    struct replica *r = hold_add(&k->table, make_tag(name, hash).name, hash);

    if (r == NULL) {
        w->done(w, k->is_closed ? ERR_CLOSED : ERR_NOMEM, "");
        return;
    }
    list_push_back(&r->waiters, &w->node);
    hold_fetch(&r->hold);
}

static bool has_source(struct config_replicas *k, struct replica *r,
                       const struct configuration *c,
                       const struct config_revision *revision)
{
    size_t sources = config_replicas_count(k, c, &revision->hash).online;

    /* A new holder ends the backoff, for example after lost content was published again. */
    if (sources > r->sources)
        hold_retry(&r->hold);
    r->sources = sources;
    /* The current revision is worth a search even without a holder, because followers cache it. */
    return sources > 0 || revision->number == c->record.last ||
           revision == configuration_current(c);
}

/* ---- placement ------------------------------------------------------------*/

static bool can_hold(const struct roster *r, size_t node)
{
    return !r->nodes[node].is_draining;
}

static bool has_space(const struct roster *r, size_t node, uint64_t bytes)
{
    return !r->status[node].is_full || bytes < r->status[node].full_from;
}

/* Sites add members to the first CONFIG_REPLICAS, and replace none. */
#define CHOSEN_MAX (2 * CONFIG_REPLICAS)

struct chosen {
    size_t nodes[CHOSEN_MAX]; /* in the roster, by rank */
    const struct config_holding *holdings[CHOSEN_MAX];
    size_t len, sites;
    bool has_self;
};

static bool adds_site(const struct roster *r, const struct chosen *chosen,
                      size_t node)
{
    size_t len, other_len;
    const char *site = labels_find(r->nodes[node].labels, PLACEMENT_SITE, &len);

    for (size_t i = 0; site != NULL && i < chosen->len; i++) {
        const char *other = labels_find(r->nodes[chosen->nodes[i]].labels,
                                        PLACEMENT_SITE, &other_len);

        if (other != NULL && other_len == len && memcmp(other, site, len) == 0)
            return false;
    }
    return site != NULL;
}

/* At most CONFIG_REPLICAS. Without this count, the choice would rank all nodes of a cluster that has
 * fewer sites. */
static size_t count_sites(const struct roster *r)
{
    struct chosen found = {0};

    for (size_t i = 0; i < r->len && found.len < CONFIG_REPLICAS; i++)
        if (r->status[i].is_online && can_hold(r, i) &&
            !r->nodes[i].is_ephemeral && adds_site(r, &found, i))
            found.nodes[found.len++] = i;
    return found.len;
}

static struct chosen choose(const struct config_replicas *k,
                            const struct configuration *c)
{
    struct survey *s = k->cfg.survey;
    const struct roster *r = &s->roster;
    struct placement_pool *pool = roster_pool(&s->roster, &policy);
    struct chosen out = {0};
    struct hash of_name = config_name_hash(c->name);
    size_t sites = count_sites(r);

    placement_start(pool, &of_name);
    for (size_t i = 0;
         i < pool->len && (out.len < CONFIG_REPLICAS || out.sites < sites);
         i++) {
        size_t node = placement_next(pool);
        bool is_new_site = adds_site(r, &out, node);
        const struct config_holding *holding;

        if (out.len >= CONFIG_REPLICAS &&
            (!is_new_site || r->nodes[node].is_ephemeral))
            continue;
        holding = configuration_holding(c, &r->nodes[node].id);
        if (!r->status[node].is_online || !can_hold(r, node) ||
            node_is_consumer(k->cfg.node, &r->nodes[node].id) ||
            !(has_space(r, node, c->record.at[0].bytes) ||
              config_holding_has(holding, &c->record.at[0].hash)))
            continue;
        assert(out.len < CHOSEN_MAX);
        out.has_self |= node == s->self;
        out.sites += is_new_site;
        out.nodes[out.len] = node;
        out.holdings[out.len++] = holding;
    }
    return out;
}

/* A node relies only on nodes that rank before it, so two nodes never rely on each other. */
static bool is_surplus(const struct chosen *chosen, const struct hash *hash)
{
    size_t len = 0;

    for (size_t i = 0; i < chosen->len && i < CONFIG_REPLICAS; i++)
        len += config_holding_has(chosen->holdings[i], hash);
    return !chosen->has_self && len == CONFIG_REPLICAS;
}

/* Is the current content also that of an earlier revision? */
static bool restores_earlier(const struct config_record *record)
{
    for (size_t i = 1; i < record->len; i++)
        if (hash_equal(&record->at[i].hash, &record->at[0].hash))
            return true;
    return false;
}

/* Under a tight quota, the current revision matters more than a further replica of an earlier one. A
 * node relies on a chosen member that reports both. A node that has the current revision itself also
 * requires a higher rank, so that two nodes never rely on each other. */
static bool may_yield(const struct config_replicas *k,
                      const struct configuration *c,
                      const struct chosen *chosen, const struct hash *hash,
                      bool has_current)
{
    const struct replica *current =
        hold_find(&k->table, make_tag(c->name, &c->record.at[0].hash).name);

    /* The store can overestimate its free space. */
    if (store_room(k->cfg.node->store) >= c->record.at[0].bytes &&
        (current == NULL || !current->lacks_space))
        return false;
    /* The reports may then be from before the current revision. */
    if (has_current && restores_earlier(&c->record))
        return false;
    for (size_t i = 0; i < chosen->len; i++) {
        if (chosen->nodes[i] == k->cfg.survey->self && has_current)
            return false;
        if (chosen->nodes[i] != k->cfg.survey->self &&
            !k->cfg.survey->roster.nodes[chosen->nodes[i]].is_ephemeral &&
            config_holding_has(chosen->holdings[i], hash) &&
            config_holding_has(chosen->holdings[i], &c->record.at[0].hash))
            return true;
    }
    return false;
}

void config_replicas_survey(struct config_replicas *k)
{
    survey_nodes(k->cfg.survey);
}

/* The roster lacks a member that has just joined, or that runs libfirn. */
struct config_replica_count config_replicas_count(struct config_replicas *k,
                                                  const struct configuration *c,
                                                  const struct hash *hash)
{
    struct node *n = k->cfg.node;
    const struct roster *roster = &k->cfg.survey->roster;
    struct config_replica_count out = {0};
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;) {
        size_t node = roster_find(roster, &m->id);
        bool is_self = node_id_equal(&m->id, &n->key.id);
        bool is_online =
            !m->is_consumer && hosts_is_online(k->cfg.hosts, &m->id);
        bool is_able = node == ROSTER_NONE || can_hold(roster, node);
        bool holds = is_online &&
                     config_holding_has(configuration_holding(c, &m->id), hash);

        if (m->is_consumer)
            continue;
        out.online += holds;
        out.wanted += is_able && out.wanted < CONFIG_REPLICAS;
        if (!is_self && !m->is_ephemeral) {
            out.has_candidate |= is_able && is_online;
            out.is_elsewhere |= holds;
        }
    }
    return out;
}

bool config_replicas_exist(const struct config_replicas *k,
                           const struct configuration *c,
                           const struct hash *hash)
{
    for (size_t i = 0; i < c->holders_len; i++)
        if (node_is_member(k->cfg.node, &c->holders[i].node) &&
            config_holding_has(&c->holders[i].holding, hash))
            return true;
    return has_replica(k, c->name, hash);
}

static bool is_permanent(const struct config_replicas *k,
                         const struct node_id *id)
{
    const struct survey_cluster *cluster = &k->cfg.survey->cluster;
    struct survey_member m = {0};

    return cluster->get_member(id, &m, cluster->arg) && !m.is_consumer &&
           !m.is_ephemeral;
}

/* Members that are drained together must not rely on each other. */
static bool has_lasting_holder(const struct config_replicas *k,
                               const struct configuration *c,
                               const struct hash *hash,
                               const struct node_id *except)
{
    for (size_t i = 0; i < c->holders_len; i++) {
        const struct config_holder *h = &c->holders[i];

        if (config_holding_has(&h->holding, hash) &&
            !node_id_equal(&h->node, except) && is_permanent(k, &h->node) &&
            hosts_is_online(k->cfg.hosts, &h->node) &&
            !survey_is_draining(k->cfg.survey, &h->node))
            return true;
    }
    return false;
}

/* A rollback repeats the content of an earlier revision. */
static bool is_repeated(const struct config_record *record, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (hash_equal(&record->at[i].hash, &record->at[at].hash))
            return true;
    return false;
}

static void list_revision(const struct config_replicas *k,
                          const struct configuration *c, size_t at,
                          const struct node_id *id, config_drain_fn *fn,
                          void *arg)
{
    const struct config_revision *revision = &c->stored.at[at];
    struct chosen chosen =
        config_record_find(&c->record, revision->number) != NULL
            ? choose(k, c)
            : (struct chosen){0};
    struct config_drain_item item = {
        .name = c->name,
        .is_current = at == 0 || (configuration_current(c) != NULL &&
                                  hash_equal(&revision->hash,
                                             &configuration_current(c)->hash)),
        .bytes = revision->bytes,
        .has_source = hosts_is_online(k->cfg.hosts, id)};

    for (size_t i = 0; i < chosen.len; i++) {
        const struct roster *r = &k->cfg.survey->roster;

        if (r->nodes[chosen.nodes[i]].is_ephemeral)
            continue;
        item.has_candidate = true;
        item.has_space |= has_space(r, chosen.nodes[i], revision->bytes);
    }
    fn(&item, arg);
}

void config_replicas_drain(const struct config_replicas *k,
                           const struct node_id *id, config_drain_fn *fn,
                           void *arg)
{
    const struct configuration *c;

    for (size_t it = 0; (c = configs_next(k->cfg.configs, &it)) != NULL;) {
        const struct config_holding *holding = configuration_holding(c, id);

        for (size_t i = 0; i < c->stored.len; i++) {
            const struct hash *hash = &c->stored.at[i].hash;

            if (config_holding_has(holding, hash) &&
                !is_repeated(&c->stored, i) &&
                !has_lasting_holder(k, c, hash, id))
                list_revision(k, c, i, id, fn, arg);
        }
    }
}

/* ---- the holding ----------------------------------------------------------*/

static void on_reported(enum err e, const struct consensus_result *r,
                        struct slice entries, void *arg)
{
    struct config_replicas *k = arg;

    k->is_reporting = false;
    if (k->is_closed)
        return;
    if (e != ERR_OK && e != ERR_NOT_FOUND) {
        schedule_pass(k, now_ms(k) + RETRY_FIRST_MS);
        return;
    }
    configs_note_holding(k->cfg.configs, k->report_name, &k->cfg.node->key.id,
                         &k->report);
    config_replicas_reconcile(k);
}

static bool covers(const struct config_holding *a,
                   const struct config_holding *b)
{
    for (size_t i = 0; i < b->len; i++)
        if (!config_holding_has(a, &b->hashes[i]))
            return false;
    return true;
}

static void report(struct config_replicas *k, const struct configuration *c,
                   const struct config_holding *held)
{
    const struct node_id *self = &k->cfg.node->key.id;
    const struct config_holding *known = configuration_holding(c, self);
    struct kv_command command = {.kind = held->len > 0 ? KV_PUT : KV_DELETE};
    char key[CONFIG_KEY_SIZE];

    if (k->is_reporting || (covers(known, held) && covers(held, known)))
        return;
    k->is_reporting = true;
    k->report = *held;
    memcpy(k->report_name, c->name, sizeof c->name);
    command.key = config_key(c->name, self, key);
    command.value =
        (struct slice){(const uint8_t *)held->hashes, held->len * HASH_SIZE};
    consensus_write(k->cfg.consensus, &command, CONFIGS_KEY_MS, on_reported, k);
}

/* ---- a pass ---------------------------------------------------------------*/

/* The node fetches no revision that it refuses, but keeps one that it already has. Otherwise a
 * mistake in trust.publishers would release all replicas. */
static void keep_refused(struct config_replicas *k,
                         const struct configuration *c,
                         struct config_holding *held)
{
    for (size_t i = 0; i < c->stored.len; i++) {
        const struct config_revision *revision = &c->stored.at[i];
        struct replica *r;

        if (config_record_find(&c->record, revision->number) != NULL)
            continue;
        r = hold_find(&k->table, make_tag(c->name, &revision->hash).name);
        if (r == NULL || !hold_has_tag(&r->hold))
            continue;
        r->is_wanted = true;
        if (held->len < CONFIG_HISTORY &&
            !config_holding_has(held, &revision->hash))
            held->hashes[held->len++] = revision->hash;
    }
}

/* An earlier revision leaves space for the current or the next one, unless it would otherwise be
 * lost. */
static bool has_space_for_earlier(const struct config_replicas *k,
                                  const struct configuration *c,
                                  const struct config_revision *revision,
                                  bool has_current)
{
    uint64_t room = store_room(k->cfg.node->store);

    return (now_ms(k) >= k->tight_until_ms && room >= revision->bytes &&
            room - revision->bytes >= c->record.at[0].bytes) ||
           (has_current &&
            !has_lasting_holder(k, c, &revision->hash, &k->cfg.node->key.id));
}

/* A node that reaches neither a majority of the voters nor one of the members may be cut off, and
 * would choose itself for everything. */
static void reconcile_one(struct config_replicas *k,
                          const struct configuration *c, bool can_write)
{
    struct chosen chosen =
        c->record.len > 0 ? choose(k, c) : (struct chosen){0};
    bool is_chosen =
        chosen.has_self && (can_write || k->cfg.survey->roster.has_majority);
    struct config_holding held = {0};
    bool is_fetching = false, has_current = false;

    for (size_t i = 0; i < c->record.len; i++) {
        const struct config_revision *revision = &c->record.at[i];
        struct replica *r =
            hold_find(&k->table, make_tag(c->name, &revision->hash).name);
        bool is_held = r != NULL && hold_has_tag(&r->hold);
        /* After a crash, the publisher may have the only copy in its cache. */
        bool is_publisher =
            i == 0 && revision->rollback_of == 0 &&
            node_id_equal(&revision->node, &k->cfg.node->key.id) &&
            config_replicas_count(k, c, &revision->hash).online == 0;
        bool is_current = hash_equal(&revision->hash, &c->record.at[0].hash);

        has_current |= is_current && is_held;
        if (r != NULL)
            r->pinned_until_ms = 0;
        if (!is_current && is_held &&
            may_yield(k, c, &chosen, &revision->hash, has_current)) {
            k->tight_until_ms = now_ms(k) + TIGHT_MS;
            continue;
        }
        if (!is_current && !is_held &&
            !has_space_for_earlier(k, c, revision, has_current))
            continue;
        if (!(is_chosen || is_held || is_publisher) ||
            is_surplus(&chosen, &revision->hash) ||
            (r = hold_add(&k->table, make_tag(c->name, &revision->hash).name,
                          &revision->hash)) == NULL)
            continue;
        r->is_wanted = true;
        if (is_held && !config_holding_has(&held, &revision->hash))
            held.hashes[held.len++] = revision->hash;
        /* Revisions share most files, so they are fetched one after the other. */
        hold_want(&r->hold, !is_held && (r->hold.attempt != NULL ||
                                         (!is_fetching &&
                                          has_source(k, r, c, revision))));
        is_fetching |= !is_held && (r->hold.attempt != NULL ||
                                    list_is_linked(&r->hold.node));
    }
    keep_refused(k, c, &held);
    if (can_write && !node_is_consumer(k->cfg.node, &k->cfg.node->key.id))
        report(k, c, &held);
}

/* A member without a leader may lack the latest records, so it releases nothing. */
static void release_unwanted(struct config_replicas *k, bool has_records)
{
    struct replica *r;

    for (size_t it = 0; (r = hold_next(&k->table, &it)) != NULL;) {
        if (!has_records && r->pinned_until_ms != 0)
            r->pinned_until_ms = now_ms(k) + PIN_MS;
        if (r->is_wanted) {
            r->is_wanted = false;
            continue;
        }
        hold_want(&r->hold, false);
        if (has_records && r->hold.attempt == NULL &&
            r->pinned_until_ms <= now_ms(k)) {
            assert(list_is_empty(&r->waiters));
            hold_release(&r->hold);
            hold_drop(&r->hold, false);
        }
    }
}

/* A recovery empties the keys before it loads the records again. */
static void pin_after_reset(struct config_replicas *k, bool has_cluster)
{
    struct replica *r;
    bool is_reset = k->resets != configs_resets(k->cfg.configs);

    k->resets = configs_resets(k->cfg.configs);
    if (!is_reset || !has_cluster)
        return;
    for (size_t it = 0; (r = hold_next(&k->table, &it)) != NULL;)
        r->pinned_until_ms = now_ms(k) + PIN_MS;
}

static bool has_work(const struct config_replicas *k)
{
    return k->table.is_loaded && configs_is_loaded(k->cfg.configs) &&
           (k->table.rows.len > 0 ||
            configs_next(k->cfg.configs, &(size_t){0}) != NULL);
}

static void run_pass(struct defer *d)
{
    struct config_replicas *k = LIST_ENTRY(d, struct config_replicas, pass);
    const struct configuration *c;
    struct consensus_info info;

    if (!has_work(k))
        return;
    consensus_get_info(k->cfg.consensus, &info);
    pin_after_reset(k, info.state != CONSENSUS_NONE);
    survey_nodes(k->cfg.survey);
    k->fingerprint = k->cfg.survey->roster.fingerprint;
    k->next_pass_ms =
        now_ms(k) +
        (info.write == ERR_UNREACHABLE ? RETRY_FIRST_MS : PASS_EVERY_MS);
    for (size_t it = 0; (c = configs_next(k->cfg.configs, &it)) != NULL;)
        reconcile_one(k, c, info.write == ERR_OK);
    release_unwanted(k, info.state == CONSENSUS_READY ||
                            info.state == CONSENSUS_NONE);
}

void config_replicas_reconcile(struct config_replicas *k)
{
    if (!k->is_closed)
        loop_defer(k->cfg.node->loop, &k->pass);
}

void config_replicas_tick(struct config_replicas *k)
{
    struct replica *r;

    if (!has_work(k))
        return;
    survey_nodes(k->cfg.survey);
    if (k->cfg.survey->roster.fingerprint != k->fingerprint) {
        /* A member that has returned may have what was unobtainable. */
        for (size_t it = 0; (r = hold_next(&k->table, &it)) != NULL;)
            hold_retry(&r->hold);
        k->next_pass_ms = 0;
    }
    if (now_ms(k) >= k->next_pass_ms)
        config_replicas_reconcile(k);
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err config_replicas_new(const struct config_replicas_config *cfg,
                             struct config_replicas **out)
{
    struct config_replicas *k = calloc(1, sizeof *k);

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    k->pass.fn = run_pass;
    k->table =
        (struct hold_table){.loop = cfg->node->loop,
                            .store = cfg->node->store,
                            .transfers = cfg->node->transfers,
                            .prefix = hold_kinds[HOLD_CONFIGURATION].prefix,
                            .row_size = sizeof(struct replica),
                            .fetches_max = FETCHES_MAX,
                            .retry_first_ms = RETRY_FIRST_MS,
                            .retry_max_ms = RETRY_MAX_MS,
                            .init = init_replica,
                            .loaded = on_loaded,
                            .prepare = prepare_fetch,
                            .changed = on_hold_changed,
                            .owner = k};
    if (hold_table_open(&k->table) != ERR_OK) {
        free(k);
        return ERR_NOMEM;
    }
    *out = k;
    return ERR_OK;
}

void config_replicas_close(struct config_replicas *k)
{
    struct replica *r;

    if (k == NULL)
        return;
    k->is_closed = true;
    loop_defer_cancel(&k->pass);
    for (size_t it = 0; (r = hold_next(&k->table, &it)) != NULL;)
        notify_waiters(r, ERR_CLOSED, "");
    hold_table_close(&k->table, false);
}

void config_replicas_free(struct config_replicas *k)
{
    free(k);
}
