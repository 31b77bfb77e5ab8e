/* All documents and each of them, from the first start to the last call.
 *
 *     docs_new: read the store -> make the cluster's documents -> timers
 *     docs_attach: each document joins its topic and syncs with known nodes
 *     on_alarm: live, partners, contents and resync continue delayed work
 *     docs_free: close each document -> wait until nothing holds one any more
 *
 * A document whose deletion was interrupted is found when the store is read,
 * and its deletion continues. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/log.h"
#include "base/minmax.h"
#include "documents/documents_int.h"
#include "store/doc_changes.h"
#include "store/remove.h"

const char *doc_news_name(enum doc_news n)
{
    static const char *const names[] = {
#define DOC_NEWS_NAME(name, text) [DOC_##name] = text,
        DOC_NEWS(DOC_NEWS_NAME)
#undef DOC_NEWS_NAME
    };

    return names[n];
}

void docs_config_defaults(struct docs_config *cfg)
{
    *cfg = (struct docs_config){.cluster_secret = "",
                                .dial_ms = 5000,
                                .max_docs = 4096,
                                .max_syncs = 32};
}

/* ---- clock, listener, addresses ----------------------------------------*/

static uint64_t read_us(clockid_t id)
{
    struct timespec t;

    clock_gettime(id, &t);
    return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

uint64_t docs_now_us(const struct docs *d)
{
    return d->cfg.now_us != NULL ? d->cfg.now_us(d->cfg.now_arg)
                                 : read_us(CLOCK_REALTIME);
}

void docs_listen(struct docs *d, struct docs_listener *l)
{
    list_push_back(&d->listeners, &l->list);
}

void docs_unlisten(struct docs_listener *l)
{
    list_remove(&l->list);
}

void docs_notify(struct docs *d, const struct doc_event *e)
{
    struct doc *doc = e->entry != NULL ? doc_table_get(d, e->doc) : NULL;

    if (doc != NULL) {
        authors_note(doc, &e->entry->author, e->entry->key);
        scope_note_author(doc, &e->entry->author);
        drop_note_entry(doc, e->entry);
        if (e->news == DOC_INSERT_REMOTE)
            fold_note_author(doc, &e->entry->author);
        if (entry_is_reserved(e->entry))
            return;
    }
    LIST_FOREACH (it, tmp, &d->listeners) {
        struct docs_listener *l = LIST_ENTRY(it, struct docs_listener, list);

        l->fn(e, l->arg);
    }
}

void docs_get_stats(const struct docs *d, struct docs_stats *out)
{
    *out = d->stats;
    out->syncing = d->syncing;
}

bool docs_is_member(const struct docs *d, const struct node_id *id)
{
    return d->cfg.is_member != NULL ? d->cfg.is_member(id, d->cfg.access_arg)
                                    : map_get(&d->members, id) != NULL;
}

void docs_find_addrs(const struct docs *d, struct node_addr *node)
{
    if (d->cfg.find != NULL)
        d->cfg.find(node, d->cfg.find_arg);
}

void docs_own_addrs(const struct docs *d, struct node_addr *node)
{
    struct addr at[NODE_ADDR_MAX];
    size_t len =
        d->quic != NULL ? quic_addresses(d->quic, at, NODE_ADDR_MAX) : 0;

    node_addr_set_relay(node, d->cfg.relay);
    for (size_t i = 0; i < len; i++)
        if (node_addr_add(node, &at[i]) != ERR_OK)
            return;
}

/* ---- one document ------------------------------------------------------*/

struct doc *doc_new(struct docs *d, const struct doc_row *row)
{
    struct doc *doc = calloc(1, sizeof *doc);

    if (doc == NULL)
        return NULL;
    doc->docs = d;
    doc->row = *row;
    doc->key.id = row->id;
    doc->holds = 1;
    doc->lacks_links = true; /* a stored document may have none */
    /* With a policy that cannot be read everything is fetched. */
    if (policy_parse(row->policy, &doc->policy) != ERR_OK)
        doc->policy = (struct policy){0};
    live_init(&doc->live);
    writer_init(&doc->writer);
    intake_init(&doc->intake);
    partners_init(&doc->partners);
    contents_init(&doc->contents);
    receipts_init(&doc->receipts);
    drop_queue_init(&doc->drop);
    value_index_init(&doc->values);
    map_init(&doc->authors.ids, sizeof(struct node_id), SCOPE_AUTHORS_MAX);
    d->alive++;
    return doc;
}

void doc_hold(struct doc *doc)
{
    doc->holds++;
}

void doc_drop(struct doc *doc)
{
    if (--doc->holds > 0)
        return;
    doc->docs->stats.contents_missing -= doc->contents.by_hash.len;
    contents_clear(&doc->contents);
    receipts_clear(&doc->receipts);
    value_index_drop(&doc->values);
    buf_clear(&doc->drop.keys);
    map_clear(&doc->authors.ids);
    partners_clear(&doc->partners);
    writer_clear(&doc->writer);
    live_clear(&doc->live);
    key_wipe(&doc->key);
    doc->docs->alive--;
    free(doc);
}

bool doc_is_internal(const struct doc *doc)
{
    return purge_has_node_keys(doc) || doc_is_of_former_cluster(doc);
}

void doc_set_key(struct doc *doc, const struct key *key)
{
    assert(node_id_equal(&key->id, &doc->row.id));
    if (doc->may_write)
        return; /* the workers may be reading the same key */
    doc->key = *key;
    doc->may_write = true;
}

static void add_known(struct doc *doc)
{
    struct node_addr at;

    for (size_t i = 0; i < doc->known_len; i++) {
        if (members_skips_gossip(doc, &doc->known[i].id))
            continue;
        node_addr_init(&at, &doc->known[i].id);
        partner_row_read_addrs(&doc->known[i], &at);
        live_add_peer(doc, &at);
        partners_sync_at(doc, &at, partner_row_is_origin(&doc->known[i]));
    }
}

void doc_open(struct doc *doc)
{
    if (doc->docs->quic == NULL || members_skips_gossip(doc, NULL))
        return;
    live_open(doc);
    add_known(doc);
    if (doc->shared != NULL)
        members_add_to(doc);
}

void doc_close(struct doc *doc)
{
    doc->is_gone = true;
    live_close(doc);
    partners_close(doc);
    contents_close(doc, !doc->docs->is_closing);
    intake_close(doc);
    writer_close(doc);
    doc_drop(doc);
}

/* ---- the table: by id and by name --------------------------------------*/

static int compare_names(const void *a, const void *b)
{
    const struct doc_row *x = &(*(struct doc *const *)a)->row;
    const struct doc_row *y = &(*(struct doc *const *)b)->row;

    if ((*x->name == '\0') != (*y->name == '\0'))
        return *x->name == '\0' ? 1 : -1;
    if (*x->name != '\0')
        return strcmp(x->name, y->name);
    return (x->number > y->number) - (x->number < y->number);
}

void doc_table_sort(struct docs *d)
{
    if (d->len > 0)
        qsort(d->at, d->len, sizeof *d->at, compare_names);
}

void doc_table_set_shared(struct doc *doc, const char *name)
{
    doc->shared = name;
    list_remove(&doc->shared_node);
    if (name != NULL && doc_table_get(doc->docs, &doc->row.id) == doc)
        list_push_back(&doc->docs->shared_docs, &doc->shared_node);
}

enum err doc_table_add(struct docs *d, struct doc *doc)
{
    enum err e = ARRAY_GROW(d->at, d->len, d->cap);

    if (e == ERR_OK)
        e = map_set(&d->by_id, &doc->row.id, doc);
    if (e != ERR_OK)
        return e;
    d->at[d->len++] = doc;
    d->stats.docs++;
    doc_table_sort(d);
    return ERR_OK;
}

void doc_table_remove(struct docs *d, struct doc *doc)
{
    size_t i = 0;

    while (d->at[i] != doc)
        i++;
    memmove(&d->at[i], &d->at[i + 1], (d->len - i - 1) * sizeof *d->at);
    d->len--;
    d->stats.docs--;
    list_remove(&doc->shared_node);
    map_remove(&d->by_id, &doc->row.id);
}

struct doc *doc_table_get(const struct docs *d, const struct node_id *id)
{
    return map_get(&d->by_id, id);
}

struct doc *docs_find(const struct docs *d, const char *id_or_name)
{
    struct node_id id;

    if (strlen(id_or_name) == NODE_ID_HEX_SIZE - 1 &&
        node_id_parse(id_or_name, &id, NULL) == ERR_OK)
        return doc_table_get(d, &id);
    for (size_t i = 0; i < d->len && *id_or_name != '\0'; i++)
        if (strcmp(d->at[i]->row.name, id_or_name) == 0)
            return d->at[i];
    return NULL;
}

struct doc *docs_next(const struct docs *d, size_t *it)
{
    return *it < d->len ? d->at[(*it)++] : NULL;
}

/* ---- timers ------------------------------------------------------------*/

#define LOOK_MS 250              /* from one on_alarm() to the next */
#define CLOCK_MS 1000            /* from one look at the clock to the next */
#define ROUND_MS (5 * 60 * 1000) /* sync with a random neighbour */

static void on_alarm(struct timer *t, void *arg)
{
    struct docs *d = arg;
    bool is_more = false;

    /* Callbacks may delete documents. */
    for (size_t i = 0; i < d->len; i++) {
        struct doc *doc = d->at[i];

        doc_hold(doc);
        is_more |= live_look(doc);
        is_more |= partners_look(doc);
        is_more |= contents_look(doc);
        is_more |= receipts_poll(doc);
        is_more |= resync_look(doc);
        is_more |= authors_poll(doc);
        doc_drop(doc);
    }
    if (is_more)
        timer_start(t, LOOK_MS);
}

void docs_wake(struct docs *d)
{
    if (!timer_is_active(d->alarm) && !d->is_closing)
        timer_start(d->alarm, LOOK_MS);
}

static void on_round_time(struct timer *t, void *arg)
{
    struct docs *d = arg;

    (void)t;
    for (size_t i = 0; i < d->len; i++) {
        partners_round(d->at[i]);
        if (!docs_is_consumer(d, NULL))
            authors_sync(d->at[i]);
        value_index_drop(&d->at[i]->values);
        receipts_drop_requests(&d->at[i]->receipts);
        signers_write_links(d->at[i]);
        fold_poll(d->at[i]);
    }
    members_round(d);
    drops_retry(d);
    purge_soon(d);
}

static void on_sweep_time(struct timer *t, void *arg)
{
    (void)t;
    partners_sweep(arg);
}

static void on_purge_time(struct timer *t, void *arg)
{
    struct docs *d = arg;

    (void)t;
    authors_update(d);
    for (size_t i = 0; i < d->len; i++)
        purge_start(d->at[i]);
}

/* ---- the clock ---------------------------------------------------------*/

/* While nothing confirms the clock, only documents that no other node has are
 * renewed: in them no entry of another node can be newer. */
static void renew_all(struct docs *d)
{
    if (docs_now_us(d) < CLOCK_WATCH_FIRST)
        return;
    for (size_t i = 0; i < d->len; i++)
        if (d->clock.is_trusted || d->at[i]->known_len == 0)
            writer_renew(d->at[i]);
}

static int64_t abs_seconds(int64_t us)
{
    return (us < 0 ? -us : us) / 1000000;
}

static void on_clock_sign(struct docs *d, enum clock_sign sign, int64_t by_us)
{
    if (sign == CLOCK_SET)
        log_warn(LOG_DOCS, "the clock was set %s by %" PRId64 " s",
                 by_us < 0 ? "back" : "forward", abs_seconds(by_us));
    if (sign == CLOCK_SET || sign == CLOCK_TRUSTED)
        renew_all(d);
}

void docs_check_clock(struct docs *d)
{
    int64_t by = 0;
    enum clock_sign sign = clock_watch_look(&d->clock, docs_now_us(d),
                                            read_us(CLOCK_BOOTTIME), &by);

    on_clock_sign(d, sign, by);
}

uint64_t doc_intake_now_us(const struct doc *doc)
{
    uint64_t now_us = docs_now_us(doc->docs);

    return doc->trusted_boot_us != 0
               ? max_u64(now_us, doc->trusted_boot_us + read_us(CLOCK_BOOTTIME))
               : now_us;
}

void doc_trust_clock(struct doc *doc, const struct node_id *peer,
                     uint64_t wall_ms)
{
    uint64_t before_us = doc_intake_now_us(doc);
    uint64_t wall_us = min_u64(wall_ms, INT64_MAX / 2000) * 1000;

    doc->trusted_boot_us = sub_or_zero(wall_us, read_us(CLOCK_BOOTTIME));
    if (wall_us > before_us + WRITE_DRIFT_MAX_US / 2)
        partners_sync(doc, peer); /* entries may have been refused */
}

bool docs_clock_fault(const struct docs *d, char *out, size_t size)
{
    int64_t apart;

    if (!clock_watch_is_apart(&d->clock, read_us(CLOCK_BOOTTIME), &apart))
        return false;
    snprintf(out, size, "this node's clock is %" PRId64 " s %s another node's",
             abs_seconds(apart), apart < 0 ? "ahead of" : "behind");
    return true;
}

bool docs_compare_clock(struct docs *d, const struct node_id *author,
                        uint64_t date_us)
{
    enum clock_sign sign;
    char id[NODE_ID_HEX_SIZE], fault[80];

    if (docs_has_author(d, author) || docs_is_consumer(d, author))
        return false;
    sign = clock_watch_compare(&d->clock, docs_now_us(d),
                               read_us(CLOCK_BOOTTIME), date_us);
    if (sign == CLOCK_APART && docs_clock_fault(d, fault, sizeof fault)) {
        node_id_hex(author, id);
        log_warn(LOG_DOCS,
                 "%s (author %s); entries are refused until the wrong clock is "
                 "corrected",
                 fault, id);
    }
    on_clock_sign(d, sign, 0);
    return sign == CLOCK_APART;
}

static void on_clock_time(struct timer *t, void *arg)
{
    (void)t;
    docs_check_clock(arg);
}

/* ---- reading the store -------------------------------------------------*/

struct table_read {
    struct doc_row *rows;
    struct doc_peer (*peers)[DOC_PEERS];
    size_t *peers_len;
    size_t len;
    bool is_done;
    enum err e;
};

static enum err read_table(struct db *db, void *arg)
{
    struct table_read *l = arg;
    enum err e = doc_all(db, &l->rows, &l->len);

    if (e != ERR_OK)
        return e;
    l->peers = calloc(l->len + 1, sizeof *l->peers);
    l->peers_len = calloc(l->len + 1, sizeof *l->peers_len);
    if (l->peers == NULL || l->peers_len == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < l->len && e == ERR_OK; i++)
        e = doc_peer_list(db, l->rows[i].number, l->peers[i], &l->peers_len[i]);
    return e;
}

static void on_table_read(enum err e, void *arg)
{
    struct table_read *l = arg;

    l->e = e;
    l->is_done = true;
}

static enum err add_read(struct docs *d, const struct table_read *l, size_t i)
{
    const struct key *key;
    struct doc *doc;
    enum err e;

    if (deleting_is(&l->rows[i])) {
        deleting_start(d, &l->rows[i], NULL, NULL);
        return ERR_OK;
    }
    doc = doc_new(d, &l->rows[i]);
    if (doc == NULL)
        return ERR_NOMEM;
    key = keyring_get(&d->keys, KEYRING_DOC, &doc->row.id);
    if (key != NULL)
        doc_set_key(doc, key);
    memcpy(doc->known, l->peers[i], sizeof doc->known);
    doc->known_len = l->peers_len[i];
    e = doc_table_add(d, doc);
    if (e != ERR_OK)
        doc_drop(doc);
    return e;
}

static enum err read_documents(struct docs *d, struct errmsg *em)
{
    struct table_read l = {0};

    store_step(d->cfg.store, STORE_READ, read_table, on_table_read, &l);
    while (!l.is_done)
        loop_run_once(d->cfg.loop, 100);
    for (size_t i = 0; i < l.len && l.e == ERR_OK; i++)
        l.e = add_read(d, &l, i);
    free(l.rows);
    free(l.peers);
    free(l.peers_len);
    if (l.e != ERR_OK)
        err_set(em, "read the documents: %s", err_text(l.e));
    return l.e;
}

/* ---- opening, closing --------------------------------------------------*/

enum err docs_new(const struct docs_config *cfg, struct docs **out,
                  struct errmsg *em)
{
    struct docs *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL)
        return ERR_NOMEM;
    d->cfg = *cfg;
    members_find_lone(d);
    map_init(&d->by_id, sizeof(struct node_id), SIZE_MAX);
    map_init(&d->members, sizeof(struct node_id), 4096);
    map_init(&d->member_authors, sizeof(struct node_id), VALUES_MAX_AUTHORS);
    map_init(&d->bindings, sizeof(struct node_id), VALUES_MAX_AUTHORS);
    list_init(&d->shared_docs);
    list_init(&d->waiting);
    list_init(&d->listeners);
    entry_proofs_init(&d->proofs);
    e = keyring_open(&d->keys, cfg->keys_dir, em);
    if (e == ERR_OK)
        e = feeds_init(d);
    if (e == ERR_OK)
        e = drops_init(d);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_alarm, d, &d->alarm);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_round_time, d, &d->rounds);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_sweep_time, d, &d->sweep);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_purge_time, d, &d->purges);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_clock_time, d, &d->clock_looks);
    if (e == ERR_OK)
        e = read_documents(d, em);
    if (e == ERR_OK)
        e = members_make_docs(d, em);
    if (e != ERR_OK) {
        docs_free(d);
        return e;
    }
    timer_start_repeat(d->rounds, ROUND_MS);
    timer_start_repeat(d->clock_looks, CLOCK_MS);
    docs_check_clock(d);
    renew_all(d);
    for (size_t i = 0; i < d->len; i++)
        signers_write_links(d->at[i]);
    drops_retry(d);
    purge_soon(d);
    *out = d;
    return ERR_OK;
}

void docs_free(struct docs *d)
{
    if (d == NULL)
        return;
    d->is_closing = true;
    timer_free(d->alarm);
    timer_free(d->rounds);
    timer_free(d->purges);
    timer_free(d->sweep);
    timer_free(d->clock_looks);
    drops_close(d);
    while (d->len > 0) {
        struct doc *doc = d->at[d->len - 1];

        doc_table_remove(d, doc);
        doc_close(doc);
    }
    while (d->alive > 0)
        loop_run_once(d->cfg.loop, 100);
    assert(d->syncing == 0 && list_is_empty(&d->waiting));
    store_set_guard(d->cfg.store, NULL, NULL);
    store_on_doc_changes(d->cfg.store, NULL, NULL);
    feeds_clear(d);
    members_clear(d);
    authors_clear(d);
    map_clear(&d->member_authors);
    keyring_close(&d->keys);
    entry_proofs_clear(&d->proofs);
    map_clear(&d->by_id);
    free(d->at);
    free(d);
}

static void on_accept(struct conn *c, void *arg)
{
    partners_accept(arg, c);
}

static void on_accept_streams(struct conn *c, void *arg)
{
    partners_accept_streams(arg, c);
}

struct quic_protocol docs_protocol(struct docs *d)
{
    return (struct quic_protocol){.alpn = SYNC_ALPN,
                                  .accept = on_accept,
                                  .arg = d,
                                  .is_background = true};
}

struct quic_protocol docs_streams_protocol(struct docs *d)
{
    return (struct quic_protocol){.alpn = SYNC_STREAMS_ALPN,
                                  .accept = on_accept_streams,
                                  .arg = d,
                                  .is_low_volume = true,
                                  .is_background = true};
}

void docs_attach(struct docs *d, struct quic *q)
{
    d->quic = q;
    feeds_update(d);
    for (size_t i = 0; i < d->len; i++) {
        if (q != NULL)
            doc_open(d->at[i]);
        else
            partners_close(d->at[i]);
    }
}

/* ---- authors -----------------------------------------------------------*/

void docs_default_author(const struct docs *d, struct node_id *out)
{
    *out = keyring_default(&d->keys)->id;
}

bool docs_has_author(const struct docs *d, const struct node_id *id)
{
    return keyring_get(&d->keys, KEYRING_AUTHOR, id) != NULL;
}

const struct node_id *docs_next_author(const struct docs *d, size_t *it)
{
    while (*it < d->keys.len && d->keys.is_doc[*it])
        ++*it;
    return *it < d->keys.len ? &d->keys.at[(*it)++].id : NULL;
}

enum err docs_add_author(struct docs *d, const uint8_t *seed,
                         struct node_id *out, struct errmsg *em)
{
    struct key key;
    enum err e = ERR_OK;

    if (seed != NULL)
        key_from_seed(seed, &key);
    else
        key_generate(&key);
    if (!docs_has_author(d, &key.id))
        e = keyring_save(d->keys.dir, KEYRING_AUTHOR, &key, em);
    if (e == ERR_OK)
        e = keyring_add(&d->keys, KEYRING_AUTHOR, &key);
    if (e == ERR_OK)
        *out = key.id;
    key_wipe(&key);
    return e;
}

enum err docs_author_seed(const struct docs *d, const struct node_id *id,
                          uint8_t out[static KEY_SEED_LEN])
{
    const struct key *key = keyring_get(&d->keys, KEYRING_AUTHOR, id);

    if (key == NULL)
        return ERR_NOT_FOUND;
    memcpy(out, key->secret, KEY_SEED_LEN);
    return ERR_OK;
}

/* ---- information and policy --------------------------------------------*/

const struct node_id *doc_get_id(const struct doc *doc)
{
    return &doc->row.id;
}

void doc_get_info(const struct doc *doc, struct doc_info *out)
{
    struct doc_sync_peer peers[PARTNERS_MAX];
    size_t len = doc_sync_peers(doc, peers, PARTNERS_MAX);

    *out =
        (struct doc_info){.id = doc->row.id,
                          .name = doc->row.name,
                          .may_write = doc->may_write && !doc_is_limited(doc),
                          .is_shared = doc->shared != NULL,
                          .has_saved_peers = doc->known_len > 0,
                          .created_ms = doc->row.created_ms,
                          .synced_ms = doc->row.synced_ms,
                          .contents_missing = doc->contents.by_hash.len};
    for (size_t i = 0; i < len; i++) {
        out->neighbors += peers[i].is_neighbor;
        out->syncing += peers[i].is_syncing;
    }
}

bool doc_is_stale(const struct doc *doc)
{
    return doc->partners.lacks_entries || doc->contents.overdue > 0;
}

/* ---- sums --------------------------------------------------------------*/

struct summing {
    struct doc *doc;
    int64_t number;
    struct doc_totals totals; /* the previous ones, until the step has run */
    doc_sum_fn *done;
    void *arg;
};

static enum err count_key(const struct doc_entry *e, void *arg)
{
    struct doc_totals *t = arg;

    t->keys++;
    t->value_bytes += e->size;
    return ERR_OK;
}

static enum err count_keys(struct db *db, int64_t doc, struct doc_totals *t)
{
    const struct doc_query all = {.limit = SIZE_MAX, .max_looks = SIZE_MAX};
    uint64_t newest;
    struct buf next;
    bool more;
    enum err e = doc_newest_head(db, doc, 1, &newest);

    /* A sole author has one entry for each key. */
    if (e == ERR_OK) {
        t->is_counted = true;
        t->keys = t->sum.entries - t->sum.tombstones;
        t->value_bytes = t->sum.bytes;
    }
    if (e != ERR_LIMIT)
        return e;
    if (t->sum.entries > DOC_COUNTED_ENTRIES_MAX)
        return ERR_OK;
    t->is_counted = true;
    buf_init(&next, SIZE_MAX);
    e = doc_list(db, doc, &all, count_key, t, &next, &more);
    buf_clear(&next);
    return e;
}

static enum err sum_step(struct db *db, void *arg)
{
    struct summing *s = arg;
    struct doc_span all = {0};
    struct doc_sum sum;
    enum err e = doc_sum(db, s->number, &all, &sum);

    if (e != ERR_OK ||
        (s->totals.is_counted && hash_equal(&sum.marks, &s->totals.sum.marks)))
        return e;
    s->totals = (struct doc_totals){.sum = sum};
    return count_keys(db, s->number, &s->totals);
}

static void on_sum(enum err e, void *arg)
{
    struct summing *s = arg;
    struct doc *doc = s->doc;

    if (e == ERR_OK)
        doc->totals = s->totals;
    s->done(e, &s->totals, s->arg);
    free(s);
    doc_drop(doc);
}

void doc_get_sum(struct doc *doc, doc_sum_fn *done, void *arg)
{
    struct summing *s = calloc(1, sizeof *s);

    if (s == NULL) {
        done(ERR_NOMEM, &(struct doc_totals){0}, arg);
        return;
    }
    *s = (struct summing){.doc = doc,
                          .number = doc->row.number,
                          .totals = doc->totals,
                          .done = done,
                          .arg = arg};
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_READ, sum_step, on_sum, s);
}

/* ---- the policy --------------------------------------------------------*/

struct policy_save {
    struct doc *doc;
    int64_t number;
    char policy[sizeof((struct doc_row *)0)->policy];
    store_done_fn *done;
    void *arg;
};

static enum err save_policy(struct db *db, void *arg)
{
    struct policy_save *s = arg;

    return doc_save_policy(db, s->number, s->policy);
}

static void on_policy_saved(enum err e, void *arg)
{
    struct policy_save *s = arg;
    struct doc *doc = s->doc;

    if (e == ERR_OK && !doc->is_gone)
        contents_scan(doc);
    s->done(e, s->arg);
    free(s);
    doc_drop(doc);
}

const struct policy *doc_policy(const struct doc *doc)
{
    return &doc->policy;
}

void doc_set_policy(struct doc *doc, const struct policy *p,
                    store_done_fn *done, void *arg)
{
    struct policy_save *s = calloc(1, sizeof *s);

    if (s == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    doc->policy = *p;
    policy_format(p, doc->row.policy);
    *s = (struct policy_save){
        .doc = doc, .number = doc->row.number, .done = done, .arg = arg};
    memcpy(s->policy, doc->row.policy, sizeof s->policy);
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, save_policy, on_policy_saved,
               s);
}
