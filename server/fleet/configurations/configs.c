#include "server/fleet/configurations/configs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/map.h"
#include "server/fleet/configurations/verify.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/receipts.h"
#include "server/fleet/kv/walk.h"
#include "server/node/node.h"

/* Each round has a winner, so this many publishers can compete. */
#define ATTEMPTS_MAX 200

struct configs {
    struct configs_config cfg;
    struct map by_name; /* config_name_hash() -> struct configuration */
    struct kv_follow *keys;
    uint64_t pass;   /* counts the reads of all keys */
    uint64_t resets; /* node_kv_resets() at the end of the last read */
    /* node_kv_revision() at the start of the current read, and of the last complete one. */
    uint64_t reading_revision, loaded_revision;
    uint64_t reading_epoch, loaded_epoch; /* likewise, consensus_info.epoch */
    uint64_t
        leader_revision; /* of all keys, at the latest read from the leader */
    bool is_loaded;
    struct kv_watcher watcher;
    uint64_t seen; /* the latest revision that was examined for news */
};

/* ---- the copy -------------------------------------------------------------*/

static struct configuration *find(const struct configs *k, const char *name)
{
    struct hash key = config_name_hash(name);

    return map_get(&k->by_name, &key);
}

static void free_configuration(struct configuration *c)
{
    free(c->holders);
    free(c);
}

static struct configuration *find_or_add(struct configs *k, const char *name)
{
    struct hash key = config_name_hash(name);
    struct configuration *c = map_get(&k->by_name, &key);

    if (c != NULL || (c = calloc(1, sizeof *c)) == NULL)
        return c;
    snprintf(c->name, sizeof c->name, "%s", name);
    c->epoch = k->loaded_epoch;
    if (map_set(&k->by_name, &key, c) == ERR_OK)
        return c;
    free(c);
    return NULL;
}

static struct config_holder *find_holder(const struct configuration *c,
                                         const struct node_id *node)
{
    for (size_t i = 0; i < c->holders_len; i++)
        if (node_id_equal(&c->holders[i].node, node))
            return &c->holders[i];
    return NULL;
}

/* If memory runs out, the node does not count as a holder. */
void configs_note_holding(struct configs *k, const char *name,
                          const struct node_id *node,
                          const struct config_holding *holding)
{
    struct configuration *c = find(k, name);
    struct config_holder *h = c != NULL ? find_holder(c, node) : NULL;

    if (c != NULL && h == NULL) {
        h = reallocarray(c->holders, c->holders_len + 1, sizeof *h);
        if (h == NULL)
            return;
        c->holders = h;
        h += c->holders_len++;
    }
    if (h != NULL)
        *h = (struct config_holder){*node, *holding, k->pass};
}

/* A protected name has news when the node accepts a revision, not when a member stores one. A staged
 * revision has news when it becomes the current one. */
static void update_served(struct configs *k, struct configuration *c)
{
    uint64_t number = c->record.at[c->record.current].number;
    struct hash hash = c->record.at[c->record.current].hash;
    const struct config_revision *now;

    config_verify(k->cfg.node, c);
    now = configuration_current(c);
    if (now != NULL && k->is_loaded &&
        (now->has_stages || config_is_protected(k->cfg.node, c->name)) &&
        (now->number != number || !hash_equal(&now->hash, &hash)))
        k->cfg.news(CONFIG_PUBLISHED, c->name, now->number, &now->node,
                    k->cfg.arg);
}

/* A record that cannot be parsed counts as deleted, so that a publisher can replace it. */
static enum err take_record(struct configs *k, const char *name,
                            const struct kv_entry *e, bool may_be_older)
{
    struct configuration *c = find_or_add(k, name);

    if (c == NULL)
        return ERR_NOMEM;
    c->pass = k->pass;
    if (e->revision > c->key_revision || may_be_older) {
        c->key_revision = e->revision;
        (void)!config_record_parse(e->value, &c->stored);
        update_served(k, c);
    }
    return ERR_OK;
}

static bool was_reset(const struct configs *k)
{
    return k->resets != node_kv_resets(k->cfg.kv);
}

static void begin_keys(void *arg)
{
    struct configs *k = arg;
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(k->cfg.kv), &info);
    k->pass++;
    k->reading_epoch = info.epoch;
    k->reading_revision = node_kv_revision(k->cfg.kv);
}

static void take_key(const struct kv_entry *e, void *arg)
{
    struct configs *k = arg;
    struct config_holding holding;
    struct config_key key;

    if (config_key_parse(e->key, &key) != ERR_OK)
        return;
    if (key.kind == CONFIG_KEY_RECORD)
        (void)!take_record(k, key.name, e, was_reset(k));
    else if (config_holding_parse(e->value, &holding) == ERR_OK)
        configs_note_holding(k, key.name, &key.node, &holding);
}

/* The response of the leader can arrive after the copy has seen a later change of the key. */
void configs_take_key(struct configs *k, const struct kv_entry *e)
{
    if (e->revision > k->loaded_revision || was_reset(k))
        take_key(e, k);
}

static void drop_stale_holders(const struct configs *k, struct configuration *c)
{
    size_t len = 0;

    for (size_t i = 0; i < c->holders_len; i++)
        if (c->holders[i].pass == k->pass)
            c->holders[len++] = c->holders[i];
    c->holders_len = len;
}

/* The key of a record is never deleted, so it disappears only when all keys are replaced. */
static void end_keys(void *arg)
{
    struct configs *k = arg;
    struct configuration *c;

    for (size_t it = 0; (c = map_next(&k->by_name, &it, NULL)) != NULL;) {
        drop_stale_holders(k, c);
        c->epoch = k->reading_epoch;
        if (c->pass != k->pass && was_reset(k)) {
            memset(&c->stored, 0, sizeof c->stored);
            c->key_revision = 0;
            update_served(k, c);
        }
    }
    k->resets = node_kv_resets(k->cfg.kv);
    k->loaded_revision = k->reading_revision;
    k->loaded_epoch = k->reading_epoch;
    k->is_loaded = true;
    k->cfg.changed(k->cfg.arg);
}

void configs_tick(struct configs *k)
{
    uint64_t wall_ms = clock_wall_ms();
    struct configuration *c;

    for (size_t it = 0; (c = map_next(&k->by_name, &it, NULL)) != NULL;) {
        if (config_needs_verify(c, wall_ms)) {
            update_served(k, c);
            k->cfg.changed(k->cfg.arg);
        }
    }
}

uint64_t configs_resets(const struct configs *k)
{
    return k->resets;
}

bool configs_is_loaded(const struct configs *k)
{
    return k->is_loaded;
}

const struct configuration *configs_find(const struct configs *k,
                                         const char *name)
{
    return find(k, name);
}

const struct configuration *configs_next(const struct configs *k, size_t *it)
{
    return map_next(&k->by_name, it, NULL);
}

const struct config_revision *configs_find_revision(const struct configs *k,
                                                    const char *name,
                                                    uint64_t number)
{
    const struct configuration *c = find(k, name);

    return c != NULL ? config_record_find(&c->record, number) : NULL;
}

const struct config_revision *
configuration_current(const struct configuration *c)
{
    return config_record_find(&c->record, 0);
}

const struct config_revision *
configuration_staged(const struct configuration *c)
{
    return c->record.current > 0 && c->record.last == c->stored.last
               ? &c->record.at[0]
               : NULL;
}

struct config_goal configuration_goal(const struct configuration *c,
                                      const struct node_id *node)
{
    bool is_staged =
        node == NULL || release_stage_of(&c->stored.release, node) > 0;
    const struct config_record *r =
        c->refusal.revision != 0 && (c->refusal.revision >= c->record.last ||
                                     configuration_current(c) == NULL)
            ? &c->stored
            : &c->record;
    const struct config_revision *revision = &r->at[is_staged ? 0 : r->current];

    return (struct config_goal){
        revision->number, c->stored.attempt, revision->signature.counter,
        c->epoch,         revision->hash,    c->stored.last};
}

const struct config_holding *
configuration_holding(const struct configuration *c, const struct node_id *node)
{
    static const struct config_holding none;
    const struct config_holder *h = find_holder(c, node);

    return h != NULL ? &h->holding : &none;
}

/* ---- news -----------------------------------------------------------------*/

static void report_change(const struct configs *k, const struct kv_change *x)
{
    struct slice value = {x->bytes + x->key_len, x->value_len};
    struct config_record record;
    struct config_report report;
    struct config_key key;

    if (x->is_deleted ||
        config_key_parse((struct slice){x->bytes, x->key_len}, &key) != ERR_OK)
        return;
    if (key.kind == CONFIG_KEY_RECORD &&
        config_record_parse(value, &record) == ERR_OK &&
        (record.len == 0 || (record.attempt == 1 && !record.is_amended &&
                             !record.at[0].has_stages &&
                             !config_is_protected(k->cfg.node, key.name))))
        k->cfg.news(record.len > 0 ? CONFIG_PUBLISHED : CONFIG_DELETED,
                    key.name, record.last,
                    record.len > 0 ? &record.at[0].node : NULL, k->cfg.arg);
    else if (key.kind == CONFIG_KEY_REPORT &&
             config_report_parse(value, &report) == ERR_OK &&
             report.failed + report.applied > 0 && !report.is_quiet)
        k->cfg.news(report.failed > 0 ? CONFIG_FAILED : CONFIG_APPLIED,
                    key.name,
                    report.failed > 0 ? report.failed : report.applied,
                    &key.node, k->cfg.arg);
}

static void on_change(struct kv_watcher *w)
{
    struct configs *k = LIST_ENTRY(w, struct configs, watcher);
    bool is_lost;

    for (const struct kv_change *x =
             node_kv_after(k->cfg.kv, k->seen, &is_lost);
         x != NULL; x = node_kv_next(k->cfg.kv, x))
        report_change(k, x);
    k->seen = node_kv_revision(k->cfg.kv);
}

/* ---- reading from the leader ----------------------------------------------*/

struct refresh {
    struct configs *configs;
    char name[IMAGE_NAME_SIZE];
    bool may_be_stale, is_strong;
    configs_done_fn *done;
    void *arg;
};

static void on_refreshed(enum err e, const struct consensus_result *r,
                         struct slice entries, void *arg)
{
    struct refresh *x = arg;
    struct kv_entry entry;

    if (e == ERR_OK && x->is_strong)
        x->configs->leader_revision = r->revision;
    if (e == ERR_OK && consensus_next_entry(&entries, &entry))
        e = take_record(x->configs, x->name, &entry, false);
    if (x->may_be_stale && e != ERR_CLOSED && (e != ERR_OK || !x->is_strong))
        e = ERR_AGAIN;
    x->done(e, x->arg);
    free(x);
}

/* Without a leader, the local key is read, because the copy may not be loaded yet. */
void configs_refresh(struct configs *k, const char *name, bool may_be_stale,
                     configs_done_fn *done, void *arg)
{
    struct consensus *consensus = node_kv_consensus(k->cfg.kv);
    struct consensus_info info;
    char key[CONFIG_KEY_SIZE];
    struct refresh *x = malloc(sizeof *x);

    if (x == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *x = (struct refresh){
        .configs = k, .may_be_stale = may_be_stale, .done = done, .arg = arg};
    snprintf(x->name, sizeof x->name, "%s", name);
    consensus_get_info(consensus, &info);
    x->is_strong = !may_be_stale || info.has_leader;
    consensus_read(
        consensus, &(struct consensus_query){.is_strong = x->is_strong},
        config_key(name, NULL, key), slice_of_string(""),
        may_be_stale && x->is_strong ? KV_STALE_AFTER_MS : CONFIGS_KEY_MS,
        on_refreshed, x);
}

/* ---- changes --------------------------------------------------------------*/

static void write_record(enum err e, void *arg);

static void on_written(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct config_change *x = arg;
    struct configs *k = x->configs;
    struct configuration *c = e == ERR_OK ? find_or_add(k, x->name) : NULL;

    if (e == ERR_CONFLICT && ++x->attempts < ATTEMPTS_MAX) {
        configs_refresh(k, x->name, false, write_record, x);
        return;
    }
    if (c != NULL && r->key_revision > c->key_revision) {
        c->key_revision = r->key_revision;
        c->stored = x->record;
        update_served(k, c);
        k->cfg.changed(k->cfg.arg);
    }
    x->done(x, e == ERR_CONFLICT ? ERR_BUSY : e);
}

static void on_receipt_written(enum err e, const struct consensus_result *r,
                               struct slice entries, void *arg)
{
    struct config_change *x = arg;

    x->done(x, e);
}

static size_t count_configurations(const struct configs *k)
{
    const struct configuration *c;
    size_t len = 0;

    for (size_t it = 0; (c = configs_next(k, &it)) != NULL;)
        len += c->stored.len > 0;
    return len;
}

/* `*out` stays NULL if the record is unchanged. ERR_NOMEM */
static enum err format_change(const struct config_record *old,
                              struct config_record *now, char **out)
{
    char *before = config_record_format(old),
         *after = config_record_format(now);
    enum err e = before != NULL && after != NULL ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK && strcmp(before, after) != 0) {
        now->is_amended = now->last == old->last;
        *out = config_record_format(now);
        e = *out != NULL ? ERR_OK : ERR_NOMEM;
    }
    free(after);
    free(before);
    return e;
}

static void write_record(enum err e, void *arg)
{
    static const struct configuration absent;
    struct config_change *x = arg;
    const struct configuration *c = find(x->configs, x->name);
    char key[CONFIG_KEY_SIZE], *value = NULL;

    if (c == NULL)
        c = &absent;
    x->record = c->stored;
    x->record.used =
        x->configs->leader_revision / KV_REVISIONS_LOST * CONFIG_REVISIONS_LOST;
    if (e == ERR_OK)
        e = x->edit(x, &x->record);
    config_record_settle(&x->record);
    if (e == ERR_OK && c->stored.len == 0 &&
        count_configurations(x->configs) >= CONFIGS_MAX)
        e = ERR_REFUSED;
    if (e == ERR_OK)
        e = format_change(&c->stored, &x->record, &value);
    if (value == NULL) {
        if (e == ERR_OK && x->receipt != NULL)
            receipt_write(node_kv_consensus(x->configs->cfg.kv), x->receipt,
                          NULL, CONFIGS_KEY_MS, on_receipt_written, x);
        else
            x->done(x, e);
        return;
    }
    receipt_write(node_kv_consensus(x->configs->cfg.kv), x->receipt,
                  &(struct kv_command){.kind = KV_PUT,
                                       .key = config_key(x->name, NULL, key),
                                       .value = slice_of_string(value),
                                       .condition = c->key_revision != 0
                                                        ? KV_REVISION
                                                        : KV_ABSENT,
                                       .revision = c->key_revision},
                  CONFIGS_KEY_MS, on_written, x);
    free(value);
}

/* The stage would otherwise wait again for the nodes that are offline. */
static void withdraw_offline(const struct node *n, struct hosts *hosts,
                             struct release *r)
{
    for (size_t i = r->admitted.len; i-- > 0;) {
        const struct cluster_member *m;
        size_t it = 0;

        while ((m = members_next(n->cluster.now->members, &it)) != NULL)
            if (release_host_id(&m->id, NULL) == r->admitted.at[i].id)
                break;
        if (m == NULL || hosts_presence(hosts, &m->id) == HOST_OFFLINE)
            release_withdraw(r, r->admitted.at[i].id);
    }
}

void configs_resume_stages(const struct node *n, struct hosts *hosts,
                           struct config_record *record)
{
    if (record->release.state == RELEASE_HALTED && n->cluster.now != NULL) {
        withdraw_offline(n, hosts, &record->release);
        record->attempt++;
    }
    if (record->release.state != RELEASE_RUNNING)
        release_resume(&record->release);
}

void configs_change(struct configs *k, struct config_change *x)
{
    x->configs = k;
    x->attempts = 0;
    configs_refresh(k, x->name, false, write_record, x);
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err configs_new(const struct configs_config *cfg, struct configs **out)
{
    struct configs *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    map_init(&k->by_name, HASH_SIZE, SIZE_MAX);
    e = kv_follow_new(&(struct kv_follow_config){.kv = cfg->kv,
                                                 .prefix = CONFIG_KEY_PREFIX,
                                                 .begin = begin_keys,
                                                 .take = take_key,
                                                 .end = end_keys,
                                                 .arg = k},
                      &k->keys);
    if (e != ERR_OK) {
        free(k);
        return e;
    }
    k->watcher.fn = on_change;
    node_kv_watch(cfg->kv, &k->watcher);
    *out = k;
    return ERR_OK;
}

void configs_close(struct configs *k)
{
    if (k == NULL)
        return;
    kv_follow_free(k->keys);
    node_kv_unwatch(&k->watcher);
}

void configs_free(struct configs *k)
{
    struct configuration *c;

    if (k == NULL)
        return;
    for (size_t it = 0; (c = map_next(&k->by_name, &it, NULL)) != NULL;)
        free_configuration(c);
    map_clear(&k->by_name);
    free(k);
}
