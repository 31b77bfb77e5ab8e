/* The catalogue stays in sync with its document by reading entries after each of these events:
 *
 *     startup, or a new document  ->  all entries are read, page by page (a "full read")
 *     one entry has changed       ->  its key is queued and read again
 *     a missing value has arrived ->  the keys that wait for it are queued
 *     many entries have changed   ->  all entries are read again
 *
 * A lone catalogue (see catalogue.h) performs each read twice: first for this node's
 * entries, and then for the newest entries of all authors.
 *
 * Writes run one at a time. Each write waits until all earlier changes have been read. Two clients
 * that add the same version on this node therefore cannot create a conflict.
 *
 * Channels that are stored in Raft are records in a separate map. In catalogue_sort_channels(), those
 * records take precedence over the document's records. For the channels of protected names, see
 * catalogue_verified.c; for the content that a channel names, see lifecycle/promoted.c. */
#include "base/array.h"
#include "images/catalogue_int.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/read.h"
#include "documents/write.h"
#include "images/placement.h"
#include "store/store.h"

#define PAGE 1000
/* A full read is faster than reading each key if more than QUEUE_MIN keys have changed, and more
 * than one in QUEUE_SHARE. */
#define QUEUE_MIN 100
#define QUEUE_SHARE 20

/* The backoff between reads while the values of some entries have not arrived. */
#define PAUSE_MIN_MS 100
#define PAUSE_MAX_MS 60000

struct changed_key {
    struct list list;
    size_t len;
    uint8_t key[CATALOGUE_KEY_MAX];
};

struct catalogue_wait {
    struct list list;
    uint64_t number; /* the last change that must be read */
    catalogue_done_fn *done;
    void *arg;
};

static void read_next(struct catalogue *c);
static void run_change(struct catalogue *c);
static void queue_restoration(struct catalogue *c, const struct image *im,
                              const char *signature);

/* ---- records ----------------------------------------------------------------*/

static struct catalogue_record *get_record(const struct map *records,
                                           const char *key)
{
    struct hash id;

    hash_map_key(key, strlen(key), &id);
    return map_get(records, &id);
}

static void clear_records(struct map *records)
{
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(records, &it, NULL)) != NULL)
        entry_free(r);
    map_clear(records);
}

void catalogue_version_id(const char *name, const char *version,
                          struct hash *out)
{
    char text[2 * IMAGE_NAME_SIZE];
    int len = snprintf(text, sizeof text, "%s/%s", name, version);

    hash_bytes(text, (size_t)len, out);
}

static void make_list_id(const char *name, const char *version,
                         struct hash *out)
{
    char text[2 * IMAGE_NAME_SIZE];
    int len = snprintf(text, sizeof text, "%s/%s", name, version);

    hash_map_key(text, (size_t)len, out);
}

static const struct copy_list *
find_copies(const struct catalogue *c, const char *name, const char *version)
{
    struct hash id;

    make_list_id(name, version, &id);
    return map_get(&c->copies, &id);
}

static void list_id(const struct catalogue_record *r, struct hash *out)
{
    make_list_id(r->image.name, r->kind == ENTRY_LEASE ? "" : r->image.version,
                 out);
}

static enum err link_copy(struct catalogue *c, struct catalogue_record *r)
{
    struct copy_list *l;
    struct hash id;

    list_id(r, &id);
    l = map_get(&c->copies, &id);
    if (l == NULL) {
        l = calloc(1, sizeof *l);
        if (l == NULL || map_set(&c->copies, &id, l) != ERR_OK) {
            free(l);
            return ERR_NOMEM;
        }
        list_init(&l->records);
    }
    if (r->kind != ENTRY_IMAGE)
        list_push_back(&l->records, &r->copies);
    l->refs++;
    r->copy_list = l;
    return ERR_OK;
}

static void unlink_copy(struct catalogue *c, struct catalogue_record *r)
{
    struct copy_list *l = r->copy_list;
    struct hash id;

    list_remove(&r->copies);
    r->copy_list = NULL;
    if (--l->refs > 0)
        return;
    assert(list_is_empty(&l->records));
    list_id(r, &id);
    free(map_remove(&c->copies, &id));
}

static void mark_unsorted(struct catalogue *c, enum entry_kind kind)
{
    if (kind == ENTRY_CHANNEL)
        c->is_sorted = false;
    else if (kind == ENTRY_NODE || kind == ENTRY_DRAIN)
        c->are_nodes_sorted = false;
}

/* The node that has deleted a promoted version adds it again, but may have missed a signature. Takes
 * over `r`, and frees the records that no channel names any more. */
static void remember_signatures(struct catalogue *c, const struct hash *id,
                                struct catalogue_record *r)
{
    struct catalogue_record *old;
    const void *key;

    for (size_t it = 0; (old = map_next(&c->deleted, &it, &key)) != NULL;) {
        struct hash old_id = *(const struct hash *)key;

        if (hash_equal(&old_id, id) || !catalogue_is_promoted(c, &old->image))
            entry_free(map_remove(&c->deleted, &old_id));
    }
    list_remove(&r->shortage);
    list_remove(&r->anticipated);
    if (!catalogue_is_promoted(c, &r->image) ||
        map_set(&c->deleted, id, r) != ERR_OK)
        entry_free(r);
}

static void drop_record(struct catalogue *c, struct catalogue_record *r)
{
    struct hash id;

    index_remove(c, r);
    hash_map_key(r->key, strlen(r->key), &id);
    map_remove(&c->by_key, &id);
    verified_update(c, r);
    catalogue_touch(c, r);
    news_note_dropped(c, r);
    trust_report_version(c, r);
    if (r->copy_list != NULL)
        unlink_copy(c, r);
    mark_unsorted(c, r->kind);
    if (r->kind == ENTRY_CHANNEL)
        promoted_rank_conflicts(c, r->image.name);
    if (r->image.signatures_len > 0)
        remember_signatures(c, &id, r);
    else
        entry_free(r);
}

static enum err add_record(struct catalogue *c, const struct hash *id,
                           struct slice key, struct catalogue_record **out)
{
    struct catalogue_record *r = calloc(1, sizeof *r);
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    memcpy(r->key, key.ptr, key.len);
    entry_parse_key(r);
    r->known_ms = loop_now_ms(c->cfg.loop);
    e = map_set(&c->by_key, id, r);
    if (e == ERR_OK && (r->kind == ENTRY_IMAGE || r->kind == ENTRY_COPY ||
                        r->kind == ENTRY_LEASE))
        e = link_copy(c, r);
    if (e != ERR_OK) {
        drop_record(c, r);
        return e;
    }
    *out = r;
    return ERR_OK;
}

/* An edit replaces the complete entry, so a node that has missed a signature erases it. No request
 * removes a signature from a list that is not full, so each node that notices the loss adds the
 * signature again. Another `added` shows that the version was removed and added again, which withdraws
 * its signatures. */
static bool parse_record(struct catalogue *c, const struct hash *id,
                         struct catalogue_record *r, const struct slice *value)
{
    const struct catalogue_record *deleted = map_get(&c->deleted, id);
    const struct image *before = deleted != NULL ? &deleted->image : &r->image;
    size_t len = catalogue_is_consumer(c) ? 0 : before->signatures_len;
    char former[IMAGE_SIGNATURES_MAX][MINISIGN_SIGNATURE_SIZE];
    char added[CLOCK_RFC3339_SIZE];

    memcpy(added, before->added, sizeof added);
    for (size_t i = 0; i < len; i++)
        snprintf(former[i], sizeof former[i], "%s", before->signatures[i].text);
    if (!entry_parse_value(r, value))
        return false;
    if (deleted != NULL)
        entry_free(map_remove(&c->deleted, id));
    for (size_t i = 0; i < len && strcmp(added, r->image.added) == 0; i++)
        if (trust_lacks_signature(&r->image, former[i]))
            queue_restoration(c, &r->image, former[i]);
    return true;
}

/* Local overlays and scripts may need a foreign version or channel. All other foreign entries describe
 * or command nodes that share nothing with this one. */
static bool is_ignored(const struct catalogue *c, const struct doc_item *item)
{
    return c->is_lone && !node_id_equal(&item->author, &c->author) &&
           !slice_has_prefix(item->key, slice_of_string(IMAGE_KEY)) &&
           !slice_has_prefix(item->key, slice_of_string(CHANNEL_KEY));
}

/* Update the record of an entry that was read from the document. */
static enum err update_record(struct catalogue *c, const struct doc_item *item)
{
    bool is_own = node_id_equal(&item->author, &c->author);
    struct catalogue_record *r;
    struct hash id;
    enum err e;

    if (item->key.len > CATALOGUE_KEY_MAX ||
        memchr(item->key.ptr, '\0', item->key.len) != NULL)
        return ERR_OK; /* not a catalogue key */
    if (is_ignored(c, item))
        return ERR_OK;
    hash_map_key(item->key.ptr, item->key.len, &id);
    r = map_get(&c->by_key, &id);
    e = index_reserve(c);
    if (e == ERR_OK && r == NULL)
        e = add_record(c, &id, item->key, &r);
    if (e != ERR_OK)
        return e;
    if (c->is_lone && c->is_full_read && r->is_own && r->seen == c->reading)
        return ERR_OK;
    r->seen = c->reading;
    r->timestamp_us = item->timestamp;
    if (r->is_own != is_own)
        catalogue_touch(c, r);
    r->is_own = is_own;
    if (r->is_foreign != (c->is_lone && !is_own)) {
        index_remove(c, r);
        r->is_foreign = !r->is_foreign;
        index_add(c, r);
    }
    if (r->kind == ENTRY_OTHER ||
        (r->is_read && !r->is_missing && hash_equal(&r->value, &item->hash)))
        return ERR_OK;
    mark_unsorted(c, r->kind);
    index_remove(c, r);
    r->value = item->hash;
    r->is_missing = item->value.len == 0;
    c->has_missing |= r->is_missing;
    /* A node keeps its former value until the new one arrives. Otherwise, each refresh of a node's
     * entry would briefly move that node's replicas to other nodes. The same holds for
     * the policies for several versions and for leases, and a download must not seem to restart. */
    if (!r->is_missing || (r->kind != ENTRY_NODE && r->kind != ENTRY_LEASE &&
                           r->kind != ENTRY_AUTO && r->kind != ENTRY_LATER &&
                           r->kind != ENTRY_PROGRESS))
        r->is_read = parse_record(c, &id, r, &item->value);
    if (r->kind == ENTRY_IMAGE)
        trust_verify_record(c, r);
    index_add(c, r);
    verified_update(c, r);
    if (r->is_read && (r->kind == ENTRY_CHANNEL || r->image.is_conflict))
        promoted_rank_conflicts(c, r->image.name);
    catalogue_touch(c, r);
    news_note_value(c, r);
    trust_report_version(c, r);
    return ERR_OK;
}

/* ---- sorting --------------------------------------------------------------*/

static int compare_channels(const void *a, const void *b)
{
    const struct catalogue_record *x = *(struct catalogue_record *const *)a;
    const struct catalogue_record *y = *(struct catalogue_record *const *)b;
    int order = strcmp(x->image.name, y->image.name);

    return order != 0 ? order : strcmp(x->channel, y->channel);
}

static int compare_nodes(const void *a, const void *b)
{
    const struct catalogue_record *x = *(struct catalogue_record *const *)a;
    const struct catalogue_record *y = *(struct catalogue_record *const *)b;
    int order = memcmp(x->node.b, y->node.b, NODE_ID_LEN);

    return order != 0 ? order : (int)x->kind - (int)y->kind;
}

static enum err push_record(struct catalogue_record ***at, size_t *len,
                            size_t *cap, struct catalogue_record *r)
{
    assert(r->kind != ENTRY_OTHER && r->is_read); /* invariant 3 */
    if (ARRAY_GROW(*at, *len, *cap) != ERR_OK)
        return ERR_NOMEM;
    (*at)[(*len)++] = r;
    return ERR_OK;
}

void catalogue_sort_channels(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;
    enum err e = ERR_OK;

    if (c->is_sorted)
        return;
    c->channels_len = 0;
    while (e == ERR_OK && it < c->stored_channels.len) {
        r = c->stored_channels.at[it++];
        if (get_record(&c->agreed, r->key) == NULL &&
            !catalogue_protects(c, r->image.name))
            e = push_record(&c->channels, &c->channels_len, &c->channels_cap,
                            r);
    }
    for (it = 0; e == ERR_OK && (r = map_next(&c->agreed, &it, NULL)) != NULL;)
        if (*r->image.version != '\0' && !catalogue_protects(c, r->image.name))
            e = push_record(&c->channels, &c->channels_len, &c->channels_cap,
                            r);
    for (it = 0;
         e == ERR_OK && (r = map_next(&c->verified, &it, NULL)) != NULL;)
        e = push_record(&c->channels, &c->channels_len, &c->channels_cap, r);
    if (e != ERR_OK)
        log_warn(LOG_DOCS, "some channels are missing from the catalogue: %s",
                 err_text(e));
    if (c->channels_len > 0)
        qsort(c->channels, c->channels_len, sizeof *c->channels,
              compare_channels);
    c->is_sorted = e == ERR_OK;
}

void catalogue_sort_nodes(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;
    enum err e = ERR_OK;

    if (c->are_nodes_sorted)
        return;
    c->nodes_len = 0;
    while (e == ERR_OK && (r = map_next(&c->by_key, &it, NULL)) != NULL)
        if ((r->kind == ENTRY_NODE || r->kind == ENTRY_DRAIN) && r->is_read)
            e = push_record(&c->nodes, &c->nodes_len, &c->nodes_cap, r);
    if (c->nodes_len > 0)
        qsort(c->nodes, c->nodes_len, sizeof *c->nodes, compare_nodes);
    c->are_nodes_sorted = e == ERR_OK;
}

/* ---- reading the document -----------------------------------------------------*/

static void notify_changed(struct catalogue *c)
{
    if (c->cfg.changed != NULL)
        c->cfg.changed(c->cfg.arg);
}

/* Complete each catalogue_sync() call whose changes have been read. If `e` is an error,
 * complete every waiting call. */
static void finish_waits(struct catalogue *c, enum err e)
{
    LIST_FOREACH (it, tmp, &c->waits) {
        struct catalogue_wait *w = LIST_ENTRY(it, struct catalogue_wait, list);

        if (e == ERR_OK && w->number > c->known)
            continue;
        list_remove(&w->list);
        w->done(e, w->arg);
        free(w);
    }
}

static void drop_all(struct catalogue *c)
{
    const struct catalogue_record *r;
    struct copy_list *l;

    for (size_t it = 0; (r = map_next(&c->by_key, &it, NULL)) != NULL;)
        catalogue_touch(c, r);
    if (!c->is_closing)
        trust_withdraw_all(c);
    verified_clear(c);
    clear_records(&c->by_key);
    clear_records(&c->deleted);
    for (size_t it = 0; (l = map_next(&c->copies, &it, NULL)) != NULL;)
        free(l);
    map_clear(&c->copies);
    index_clear(c);
    c->channels_len = c->nodes_len = 0;
    news_note_reset(c);
    c->is_sorted = c->are_nodes_sorted = false;
}

static void drop_unseen(struct catalogue *c)
{
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(&c->by_key, &it, NULL)) != NULL)
        if (r->seen != c->reading)
            drop_record(c, r);
}

static void clear_queue(struct catalogue *c)
{
    struct list *node;

    while ((node = list_pop_front(&c->queue)) != NULL)
        free(LIST_ENTRY(node, struct changed_key, list));
    c->queue_len = 0;
}

/* Called when a full read has ended or the queue of changed keys is empty. After an error, the
 * next catalogue_sync() starts a full read. */
static void end_reading(struct catalogue *c, enum err e)
{
    if (e != ERR_OK) {
        log_warn(LOG_DOCS, "cannot read the image catalogue: %s", err_text(e));
        c->is_full_read = false;
        c->is_due = true;
        finish_waits(c, e);
        return;
    }
    if (c->is_full_read) {
        c->known = c->changes_at_start;
        verified_restore(c);
    } else if (!c->is_due) {
        c->known = c->changes;
    }
    c->is_full_read = false;
    /* Retry later: if a value arrives while its entry is being read, the event that announces
     * the value is missed. */
    if (c->has_missing && !timer_is_active(c->timer))
        timer_start(c->timer, backoff_fail(&c->backoff, 0));
    if (!c->has_missing)
        backoff_reset(&c->backoff);
    c->has_missing = false;
    news_note_read(c);
    notify_changed(c);
    finish_waits(c, ERR_OK);
    if (!c->is_closing)
        run_change(c); /* see queue_restoration() */
    read_next(c);
}

/* Account for a finished query. Returns true if its result must be discarded. */
static bool end_query(struct catalogue *c)
{
    bool is_stale = c->is_stale;

    c->alive--;
    c->is_reading = c->is_stale = false;
    if (is_stale)
        read_next(c);
    return is_stale || c->is_closing;
}

static void on_page(enum err e, const struct doc_page *page, void *arg)
{
    struct catalogue *c = arg;

    if (end_query(c))
        return;
    for (size_t i = 0; i < page->len && e == ERR_OK; i++)
        e = update_record(c, &page->items[i]);
    c->after.len = 0;
    if (e == ERR_OK && page->more)
        e = buf_add(&c->after, page->next.ptr, page->next.len);
    if (e == ERR_OK && (page->more || c->reads_own)) {
        c->reads_own = c->reads_own && page->more;
        read_next(c);
        return;
    }
    if (e == ERR_OK)
        drop_unseen(c);
    end_reading(c, e);
}

static void read_page(struct catalogue *c, struct doc *doc)
{
    struct doc_find f = {.after = {c->after.ptr, c->after.len},
                         .has_after = c->after.len > 0,
                         .limit = PAGE,
                         .has_values = true};

    if (!c->is_full_read) {
        c->is_full_read = true;
        c->is_due = false;
        c->reading++;
        c->changes_at_start = c->changes;
        clear_queue(c);
        c->reads_own = c->is_lone;
    }
    f.author = c->reads_own ? &c->author : NULL;
    c->is_reading = true;
    c->alive++;
    doc_find(doc, &f, on_page, c);
}

static void find_changed_key(struct catalogue *c, struct doc *doc,
                             struct changed_key *k);

static void on_key(enum err e, const struct doc_page *page, void *arg)
{
    struct catalogue *c = arg;
    struct changed_key *k = c->key;
    struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);
    bool is_found = e == ERR_OK && page->len > 0 &&
                    page->items[0].key.len == k->len &&
                    !is_ignored(c, &page->items[0]);
    struct catalogue_record *r;
    struct hash id;

    c->key = NULL;
    if (end_query(c)) {
        free(k);
        return;
    }
    if (is_found)
        e = update_record(c, &page->items[0]);
    hash_map_key(k->key, k->len, &id);
    r = map_get(&c->by_key, &id);
    if (e == ERR_OK && c->reads_own && doc != NULL && !is_found) {
        c->reads_own = false;
        find_changed_key(c, doc, k);
        return;
    }
    if (e == ERR_OK && !is_found && r != NULL)
        drop_record(c, r);
    free(k);
    if (list_is_empty(&c->queue) || e != ERR_OK)
        end_reading(c, e);
    else
        read_next(c);
}

/* Keys end with "/", so no key is a prefix of another. The first match of the prefix is
 * therefore the key itself. */
static void find_changed_key(struct catalogue *c, struct doc *doc,
                             struct changed_key *k)
{
    struct doc_find f = {.prefix = {k->key, k->len},
                         .author = c->reads_own ? &c->author : NULL,
                         .limit = 1,
                         .has_values = true};

    c->key = k;
    c->is_reading = true;
    c->alive++;
    doc_find(doc, &f, on_key, c);
}

static void read_key(struct catalogue *c, struct doc *doc)
{
    c->queue_len--;
    c->reads_own = c->is_lone;
    find_changed_key(
        c, doc,
        LIST_ENTRY(list_pop_front(&c->queue), struct changed_key, list));
}

/* Return the cluster's document. If the document or the cluster has a different id than at the last
 * call, drop all records and schedule a full read. */
static struct doc *find_document(struct catalogue *c)
{
    struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);
    struct hash cluster = {0};
    struct doc_info info;

    if (doc == NULL)
        return NULL;
    doc_get_info(doc, &info);
    if (c->cfg.publishers != NULL)
        c->cfg.get_cluster(&cluster, c->cfg.arg);
    if (!c->has_doc || !node_id_equal(&info.id, &c->doc) ||
        !hash_equal(&cluster, &c->cluster)) {
        c->has_doc = true;
        c->opened_ms = loop_now_ms(c->cfg.loop);
        c->cluster = cluster;
        c->doc = info.id;
        c->is_lone = doc_is_lone(doc);
        c->is_due = true;
        c->is_full_read = false;
        c->is_stale = c->is_reading;
        c->changes++;
        c->after.len = 0;
        clear_queue(c);
        drop_all(c);
    }
    return doc;
}

static void read_next(struct catalogue *c)
{
    struct doc *doc;

    if (c->is_reading || c->is_closing)
        return;
    doc = find_document(c);
    if (doc == NULL)
        finish_waits(c, ERR_NOT_FOUND);
    else if (c->is_due || c->is_full_read)
        read_page(c, doc);
    else if (!list_is_empty(&c->queue))
        read_key(c, doc);
}

static void on_defer(struct defer *d)
{
    read_next(LIST_ENTRY(d, struct catalogue, defer));
}

static void schedule_read(struct catalogue *c)
{
    c->defer.fn = on_defer;
    loop_defer(c->cfg.loop, &c->defer);
}

static void queue_changed_key(struct catalogue *c, struct slice key)
{
    struct changed_key *k = NULL;

    /* No read would follow, so catalogue_sync() would wait forever for such a change. */
    if (key.len > CATALOGUE_KEY_MAX)
        return;
    c->changes++;
    schedule_read(c);
    if (c->is_due)
        return;
    if (c->queue_len < QUEUE_MIN || c->queue_len < c->by_key.len / QUEUE_SHARE)
        k = malloc(sizeof *k);
    if (k == NULL) {
        c->is_due = true;
        return;
    }
    k->len = key.len;
    memcpy(k->key, key.ptr, key.len);
    list_push_back(&c->queue, &k->list);
    c->queue_len++;
}

/* An entry can arrive before its value. Read the entries again that wait for the value with this
 * hash, or for any value if `value` is NULL. */
static void queue_missing(struct catalogue *c, const struct hash *value)
{
    for (size_t i = value != NULL ? index_find_missing(c, value) : 0;
         i < c->missing.len; i++) {
        const struct catalogue_record *r = c->missing.at[i];

        if (value != NULL && !hash_equal(&r->value, value))
            break;
        queue_changed_key(c, slice_of_string(r->key));
    }
}

static void on_doc(const struct doc_event *e, void *arg)
{
    struct catalogue *c = arg;

    if (!c->has_doc || !node_id_equal(e->doc, &c->doc))
        return;
    if (e->news == DOC_INSERT_LOCAL || e->news == DOC_INSERT_REMOTE)
        queue_changed_key(c, e->entry->key);
    else if (e->news == DOC_CONTENT_READY && !c->is_due)
        queue_missing(c, e->hash);
}

static void on_purged(const struct node_id *doc, struct slice key, void *arg)
{
    struct catalogue *c = arg;

    if (c->has_doc && node_id_equal(doc, &c->doc))
        queue_changed_key(c, key);
}

/* Events of the new document are ignored until find_document() has seen it, so a full read
 * follows. */
static void on_cluster_changed(void *arg)
{
    struct catalogue *c = arg;

    (void)find_document(c);
    c->changes++;
    c->is_due = true;
    schedule_read(c);
    notify_changed(c);
}

static void on_retry_timer(struct timer *t, void *arg)
{
    (void)t;
    queue_missing(arg, NULL);
}

static void on_expiry_timer(struct timer *t, void *arg)
{
    verified_check_expiry(arg);
    notify_changed(arg);
}

void catalogue_sync(struct catalogue *c, catalogue_done_fn *done, void *arg)
{
    struct catalogue_wait *w;

    if (find_document(c) == NULL) {
        done(ERR_NOT_FOUND, arg);
        return;
    }
    if (catalogue_is_read(c)) {
        done(ERR_OK, arg);
        return;
    }
    w = malloc(sizeof *w);
    if (w == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *w =
        (struct catalogue_wait){.number = c->changes, .done = done, .arg = arg};
    list_push_back(&c->waits, &w->list);
    schedule_read(c);
}

bool catalogue_is_read(const struct catalogue *c)
{
    return c->known == c->changes;
}

bool catalogue_has_synced(const struct catalogue *c)
{
    const struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);

    return doc != NULL && doc_has_synced(doc);
}

bool catalogue_has_caught_up(const struct catalogue *c)
{
    const struct doc *doc = docs_shared(c->cfg.docs, c->cfg.document);

    if (doc != NULL && doc_is_lone(doc))
        return true;
    for (size_t i = 0; i < c->missing.len; i++)
        if (c->missing.at[i]->kind == ENTRY_IMAGE ||
            c->missing.at[i]->kind == ENTRY_COPY)
            return false;
    return doc != NULL && doc_has_synced(doc) && !doc_is_stale(doc);
}

uint64_t catalogue_age_ms(const struct catalogue *c)
{
    return loop_now_ms(c->cfg.loop) - c->opened_ms;
}

/* ---- looking up ------------------------------------------------------------*/

size_t catalogue_len(struct catalogue *c)
{
    return c->images.len;
}

const struct image *catalogue_next(struct catalogue *c, size_t *it)
{
    return *it < c->images.len ? &c->images.at[(*it)++]->image : NULL;
}

size_t catalogue_after(struct catalogue *c, const char *name,
                       const char *version)
{
    return index_after(&c->images, name, version);
}

const struct image *catalogue_version(struct catalogue *c, const char *name,
                                      const char *version)
{
    size_t at = catalogue_after(c, name, version);
    const struct image *found = NULL;

    /* The first entry of a conflict is the winner. */
    while (at-- > 0 && strcmp(c->images.at[at]->image.name, name) == 0 &&
           strcmp(c->images.at[at]->image.version, version) == 0)
        found = &c->images.at[at]->image;
    return found;
}

/* Find the newest version that is not a prerelease. If there are only prereleases, return the
 * newest of them. */
static const struct image *find_latest(struct catalogue *c, const char *name)
{
    const struct image *newest = NULL;

    for (size_t i = catalogue_after(c, name, NULL); i-- > 0;) {
        const struct image *im = &c->images.at[i]->image;

        if (strcmp(im->name, name) != 0)
            break;
        if (!image_version_is_prerelease(im->version))
            return catalogue_version(c, name, im->version);
        if (newest == NULL)
            newest = im;
    }
    return newest != NULL ? catalogue_version(c, name, newest->version) : NULL;
}

/* The position of the first channel of this name, or of a later name. */
static size_t find_channels(struct catalogue *c, const char *name)
{
    size_t low = 0, high;

    catalogue_sort_channels(c);
    high = c->channels_len;
    while (low < high) {
        size_t mid = (low + high) / 2;

        if (strcmp(c->channels[mid]->image.name, name) < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

const struct catalogue_record *
catalogue_next_channel_of(struct catalogue *c, const char *name, size_t *it)
{
    if (*it == 0)
        *it = find_channels(c, name);
    return *it < c->channels_len &&
                   strcmp(c->channels[*it]->image.name, name) == 0
               ? c->channels[(*it)++]
               : NULL;
}

static const struct catalogue_record *
find_channel(struct catalogue *c, const char *name, const char *channel)
{
    const struct catalogue_record *r;

    for (size_t it = 0; (r = catalogue_next_channel_of(c, name, &it)) != NULL;)
        if (strcmp(r->channel, channel) == 0)
            break;
    return r;
}

const struct image_channel *catalogue_get_channel(struct catalogue *c,
                                                  const char *name,
                                                  const char *channel)
{
    const struct catalogue_record *r = find_channel(c, name, channel);

    return r != NULL ? r->state : NULL;
}

/* The expiry timer of a verified channel may be late. */
static const struct image *resolve_channel(struct catalogue *c,
                                           const struct catalogue_record *r)
{
    const struct channel_target *t = &r->state->target;
    struct hash promoted =
        catalogue_promoted_hash(c, r->image.name, r->channel, t);

    if (r->state->signer != NULL && t->expires_s != 0 &&
        clock_wall_ms() / 1000 >= t->expires_s)
        return NULL;
    return catalogue_resolve(c, r->image.name, r->image.version, &promoted);
}

const struct image *catalogue_find(struct catalogue *c, const char *name,
                                   const char *word, bool *is_fixed)
{
    const struct image *im = catalogue_version(c, name, word);
    const struct catalogue_record *channel;

    *is_fixed = im != NULL;
    if (im != NULL)
        return im;
    if (strcmp(word, IMAGE_LATEST) == 0)
        return find_latest(c, name);
    channel = find_channel(c, name, word);
    return channel != NULL ? resolve_channel(c, channel) : NULL;
}

#define BASE_ANCESTORS 4
#define BASE_CANDIDATES (BASE_ANCESTORS + 8)

struct base_search {
    /* The content, followed by the candidates. */
    struct hash hashes[1 + BASE_CANDIDATES];
    struct store_presence presence[1 + BASE_CANDIDATES];
    size_t len;
    catalogue_base_fn *done;
    void *arg;
};

/* Returns false if `other` is not a version of `near`, or if the list is full. */
static bool add_candidate(struct base_search *s, const struct image *near,
                          const struct image *other)
{
    if (strcmp(other->name, near->name) != 0 || s->len > BASE_CANDIDATES)
        return false;
    if (!hash_equal(&other->hash, &s->hashes[0]))
        s->hashes[s->len++] = other->hash;
    return true;
}

/* A client chooses the parent. It must be an image, or else the savings of a download would reveal
 * the blocks of any file. The limit also ends a cycle. */
static void add_ancestors(struct base_search *s, const struct catalogue *c,
                          const struct image *im)
{
    for (int i = 0; i < BASE_ANCESTORS; i++) {
        const struct image_parent *p = &im->parent;

        if (p->name[0] == '\0')
            return;
        im = catalogue_entry(c, p->name, p->version, &p->hash);
        if (im == NULL)
            return;
        if (!hash_equal(&im->hash, &s->hashes[0]))
            s->hashes[s->len++] = im->hash;
    }
}

static void choose_base(enum err e, void *arg)
{
    struct base_search *s = arg;
    const struct hash *base = NULL;

    for (size_t i = 1; e == ERR_OK && i < s->len; i++) {
        if (s->presence[i].is_complete) {
            base = &s->hashes[i];
            break;
        }
        if (s->presence[i].size > 0 && base == NULL)
            base = &s->hashes[i];
    }
    s->done(e, base, s->presence[0].size > 0, s->arg);
    free(s);
}

void catalogue_find_base(struct catalogue *c, struct store *store,
                         const struct hash *content, const struct image *near,
                         catalogue_base_fn *done, void *arg)
{
    struct base_search *s = malloc(sizeof *s);

    if (s == NULL) {
        done(ERR_NOMEM, NULL, false, arg);
        return;
    }
    *s = (struct base_search){
        .hashes = {*content}, .len = 1, .done = done, .arg = arg};
    if (near != NULL) {
        size_t after = catalogue_after(c, near->name, near->version), i = after;

        add_ancestors(s, c, near);
        while (i > 0 && add_candidate(s, near, &c->images.at[i - 1]->image))
            i--;
        i = after;
        while (i < c->images.len &&
               add_candidate(s, near, &c->images.at[i]->image))
            i++;
    }
    store_look_up(store, s->hashes, s->len, s->presence, choose_base, s);
}

const char *catalogue_next_channel(struct catalogue *c, size_t *it,
                                   const struct image *image)
{
    const struct catalogue_record *r;
    const struct image *target;

    while ((r = catalogue_next_channel_of(c, image->name, it)) != NULL)
        if (strcmp(r->image.version, image->version) == 0 &&
            (target = resolve_channel(c, r)) != NULL &&
            hash_equal(&target->hash, &image->hash))
            return r->channel;
    return NULL;
}

const char *catalogue_next_needing_channel(struct catalogue *c, size_t *it,
                                           const struct image *image)
{
    const struct catalogue_record *r;

    while ((r = catalogue_next_channel_of(c, image->name, it)) != NULL)
        if (strcmp(r->image.version, image->version) == 0 ||
            strcmp(r->state->target.last_signed, image->version) == 0 ||
            strcmp(r->state->stored, image->version) == 0 ||
            strcmp(r->state->accepted, image->version) == 0)
            return r->channel;
    return NULL;
}

bool catalogue_lacks_channel(const struct catalogue *c, const char *name)
{
    for (size_t i = 0; i < c->missing.len; i++) {
        const struct catalogue_record *r = c->missing.at[i];

        if (r->kind == ENTRY_CHANNEL && strcmp(r->image.name, name) == 0 &&
            get_record(&c->agreed, r->key) == NULL)
            return true;
    }
    return false;
}

/* ---- records by key -------------------------------------------------------*/

static const struct catalogue_record *find_key(const struct catalogue *c,
                                               const char *key)
{
    const struct catalogue_record *r = get_record(&c->by_key, key);

    return r != NULL && r->is_read ? r : NULL;
}

static const struct catalogue_record *find_image(const struct catalogue *c,
                                                 const struct image *im)
{
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];

    hash_format(&im->hash, hash);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", im->name, im->version,
             hash);
    return get_record(&c->by_key, key);
}

bool catalogue_has_entry(const struct catalogue *c, const struct image *im)
{
    return find_image(c, im) != NULL;
}

bool catalogue_is_foreign(const struct image *im)
{
    return LIST_ENTRY(im, const struct catalogue_record, image)->is_foreign;
}

const char *catalogue_node_labels(const struct catalogue *c,
                                  const struct node_id *node)
{
    const struct catalogue_record *r = catalogue_node_entry(c, NODE_KEY, node);

    return r != NULL ? r->labels : NULL;
}

const struct catalogue_record *catalogue_later_policy(const struct catalogue *c,
                                                      const char *name)
{
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, LATER_KEY "%s/", name);
    return find_key(c, key);
}

const struct catalogue_record *
catalogue_inherited_policy(const struct catalogue *c, const struct image *im)
{
    const struct catalogue_record *r = catalogue_later_policy(c, im->name);

    return r != NULL && strcmp(im->added, r->since) > 0 ? r : NULL;
}

/* Also finds an entry whose value is NO_POLICY or has not arrived. */
static const struct catalogue_record *
get_policy_record(const struct catalogue *c, const char *name,
                  const char *version)
{
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, POLICY_KEY "%s/%s/", name, version);
    return get_record(&c->by_key, key);
}

const struct catalogue_record *catalogue_policy(const struct catalogue *c,
                                                const struct image *im)
{
    const struct catalogue_record *r =
        get_policy_record(c, im->name, im->version);

    if (r == NULL)
        return catalogue_inherited_policy(c, im);
    return r->is_read ? r : NULL;
}

const struct catalogue_record *catalogue_auto_policy(const struct catalogue *c,
                                                     const char *name)
{
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, AUTO_KEY "%s/", name);
    return find_key(c, key);
}

void catalogue_node_key(const char *prefix, const struct node_id *node,
                        char out[static CATALOGUE_NODE_KEY_SIZE])
{
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(node, id);
    snprintf(out, CATALOGUE_NODE_KEY_SIZE, "%s%s/", prefix, id);
}

const struct catalogue_record *catalogue_node_entry(const struct catalogue *c,
                                                    const char *prefix,
                                                    const struct node_id *node)
{
    char key[CATALOGUE_NODE_KEY_SIZE];

    catalogue_node_key(prefix, node, key);
    return find_key(c, key);
}

const struct catalogue_record *catalogue_copy(const struct catalogue *c,
                                              const struct image *im,
                                              const struct node_id *node)
{
    char key[CATALOGUE_KEY_MAX + 1], id[NODE_ID_HEX_SIZE];
    const struct catalogue_record *r;

    node_id_hex(node, id);
    snprintf(key, sizeof key, COPY_KEY "%s/%s/%s/", im->name, im->version, id);
    r = find_key(c, key);
    return r != NULL && hash_equal(&r->image.hash, &im->hash) ? r : NULL;
}

/* `l` and `previous` may be NULL. */
static const struct catalogue_record *
next_in_list(const struct copy_list *l, const struct catalogue_record *previous)
{
    const struct list *next;

    if (l == NULL)
        return NULL;
    next = previous != NULL ? previous->copies.next : l->records.next;
    return next != &l->records
               ? LIST_ENTRY(next, const struct catalogue_record, copies)
               : NULL;
}

static const struct catalogue_record *
next_copy(const struct copy_list *l, const struct hash *hash,
          const struct catalogue_record *r)
{
    do
        r = next_in_list(l, r);
    while (r != NULL && !(r->is_read && hash_equal(&r->image.hash, hash)));
    return r;
}

const struct catalogue_record *
catalogue_next_copy(const struct catalogue *c, const struct image *im,
                    const struct catalogue_record *previous)
{
    return next_copy(previous != NULL ? previous->copy_list
                                      : find_copies(c, im->name, im->version),
                     &im->hash, previous);
}

const struct catalogue_record *
catalogue_next_copy_of_entry(const struct image *im,
                             const struct catalogue_record *previous)
{
    const struct catalogue_record *entry =
        LIST_ENTRY(im, const struct catalogue_record, image);

    assert(entry->kind == ENTRY_IMAGE && entry->copy_list != NULL);
    return next_copy(entry->copy_list, &im->hash, previous);
}

const struct catalogue_record *
catalogue_next_lease(const struct catalogue *c, const char *name,
                     const struct catalogue_record *previous)
{
    return next_in_list(previous != NULL ? previous->copy_list
                                         : find_copies(c, name, ""),
                        previous);
}

const struct image *catalogue_entry(const struct catalogue *c, const char *name,
                                    const char *version,
                                    const struct hash *hash)
{
    char key[CATALOGUE_KEY_MAX + 1], text[HASH_TEXT_SIZE];
    const struct catalogue_record *r;

    hash_format(hash, text);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", name, version, text);
    r = find_key(c, key);
    return r != NULL ? &r->image : NULL;
}

const struct image *catalogue_content(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *hash)
{
    const struct image *im = catalogue_entry(c, name, version, hash);

    return im != NULL && im->refusal == NULL ? im : NULL; /* invariant 8 */
}

const struct ranges *catalogue_boot(const struct catalogue *c,
                                    const struct hash *image)
{
    char key[sizeof BOOT_KEY + HASH_TEXT_SIZE], hash[HASH_TEXT_SIZE];
    const struct catalogue_record *r;

    hash_format(image, hash);
    snprintf(key, sizeof key, BOOT_KEY "%s/", hash);
    r = find_key(c, key);
    return r != NULL ? &r->boot : NULL;
}

/* ---- channels in Raft ---------------------------------------------------*/

enum err catalogue_agree(struct catalogue *c, const char *name,
                         const char *channel,
                         const struct channel_target *target)
{
    char key[CATALOGUE_KEY_MAX + 1];
    struct catalogue_record *r;

    if (!image_name_is_valid(name) || !image_name_is_valid(channel) ||
        (*target->version != '\0' && !image_name_is_valid(target->version)))
        return ERR_INVALID;
    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", name, channel);
    r = entry_ensure_channel(&c->agreed, key);
    if (r == NULL)
        return ERR_NOMEM;
    r->seen = c->agreeing;
    c->is_sorted = false;
    if (!channel_target_equal(&r->state->target, target)) {
        r->state->target = *target;
        memcpy(r->image.version, target->version, sizeof r->image.version);
        verified_update(c, r);
        promoted_rank_conflicts(c, name);
        catalogue_touch(c, r);
    }
    news_note_value(c, r);
    return ERR_OK;
}

const char *catalogue_next_channel_name(struct catalogue *c, const char *name,
                                        size_t *it)
{
    const struct catalogue_record *r = catalogue_next_channel_of(c, name, it);

    return r != NULL ? r->channel : NULL;
}

const char *catalogue_channel_history(const struct catalogue *c,
                                      const char *name, const char *channel)
{
    char key[CATALOGUE_KEY_MAX + 1];
    const struct catalogue_record *r;

    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", name, channel);
    r = get_record(&c->by_key, key);
    return r != NULL && r->is_read && r->json != NULL ? r->json : "";
}

uint64_t catalogue_agreed_revision(const struct catalogue *c, const char *name,
                                   const char *channel)
{
    char key[CATALOGUE_KEY_MAX + 1];
    const struct catalogue_record *r;

    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", name, channel);
    r = get_record(&c->agreed, key);
    return r != NULL ? r->state->target.revision : 0;
}

void catalogue_agreed(struct catalogue *c)
{
    bool has_channels = c->agreed.len > 0;
    struct catalogue_record *r;
    size_t it = 0;

    while ((r = map_next(&c->agreed, &it, NULL)) != NULL) {
        struct hash id;

        if (r->seen == c->agreeing)
            continue;
        hash_map_key(r->key, strlen(r->key), &id);
        map_remove(&c->agreed, &id);
        c->is_sorted = false;
        verified_update(c, r);
        promoted_rank_conflicts(c, r->image.name);
        catalogue_touch(c, r);
        news_note_dropped(c, r);
        entry_free(r);
    }
    c->agreeing++;
    if (has_channels || !c->is_sorted)
        notify_changed(c);
}

void catalogue_restart_agreeing(struct catalogue *c)
{
    c->agreeing++;
}

/* ---- writing ------------------------------------------------------------*/

/* A queued write to the catalogue. */
struct catalogue_change {
    struct list list;
    struct catalogue *c;
    enum {
        CHANGE_PUT,
        CHANGE_RESTORE,
        CHANGE_DELETE,
        CHANGE_CHANNEL,
        CHANGE_ENTRY,
        CHANGE_TURN
    } what;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    char channel[IMAGE_NAME_SIZE];
    bool has_hash, has_version;
    struct hash hash;
    char *json;
    char *signature; /* RESTORE */
    char *policy;    /* PUT: the policy of a new version, as JSON */
    char added[CLOCK_RFC3339_SIZE];  /* RESTORE: of the version */
    bool is_backdated;               /* ENTRY */
    uint64_t date_ms;                /* ENTRY: of a creation; 0: now */
    char key[CATALOGUE_KEY_MAX + 1]; /* ENTRY */
    struct node_id doc;              /* ENTRY: the document to write to */
    struct doc_write *writes;        /* their keys are in `keys` */
    char (*keys)[CATALOGUE_KEY_MAX + 1];
    size_t len;
    enum err e;
    catalogue_done_fn *done;
    void *arg;
};

static void end_change(struct catalogue_change *x, enum err e)
{
    struct catalogue *c = x->c;

    list_remove(&x->list);
    c->is_changing = false;
    x->done(e, x->arg);
    free(x->json);
    free(x->policy);
    free(x->signature);
    free(x->writes);
    free(x->keys);
    free(x);
    if (!c->is_closing)
        run_change(c);
}

static void on_applied(enum err e, void *arg)
{
    struct catalogue_change *x = arg;
    const struct catalogue_record *r =
        x->what == CHANGE_RESTORE && x->e == ERR_MISMATCH && e == ERR_OK
            ? find_key(x->c, x->keys[0])
            : NULL;

    /* Another edit has arrived during the restoration, and may lack the signature too. */
    if (r != NULL && strcmp(r->image.added, x->added) == 0 &&
        (r->timestamp_us != x->writes[0].version.timestamp ||
         !hash_equal(&r->value, &x->writes[0].version.hash)))
        queue_restoration(x->c, &r->image, x->signature);
    end_change(x, x->e != ERR_OK ? x->e : e);
}

static void on_written(enum err e, void *arg)
{
    struct catalogue_change *x = arg;
    struct catalogue *c = x->c;

    c->alive--;
    for (size_t i = 0; i < x->len && e == ERR_OK; i++)
        if (x->writes[i].err != ERR_NOT_FOUND)
            e = x->writes[i].err;
    if (c->is_closing) {
        end_change(x, ERR_CLOSED);
        return;
    }
    x->e = e;
    for (size_t i = 0; i < x->len; i++)
        if (x->writes[i].err == ERR_OK)
            queue_changed_key(c, x->writes[i].key);
    catalogue_sync(c, on_applied, x);
}

/* Allocate space for `len` writes. May fail with ERR_NOMEM. */
static enum err make_writes(struct catalogue_change *x, size_t len)
{
    size_t cap = x->c->is_lone ? 2 * len : len; /* see add_write() */

    x->writes = calloc(cap, sizeof *x->writes);
    x->keys = calloc(cap, sizeof *x->keys);
    return x->writes != NULL && x->keys != NULL ? ERR_OK : ERR_NOMEM;
}

static void append_write(struct catalogue_change *x, const char *key,
                         const char *value)
{
    struct doc_write *w = &x->writes[x->len];

    snprintf(x->keys[x->len], sizeof x->keys[0], "%s", key);
    w->key = (struct slice){(const uint8_t *)x->keys[x->len], strlen(key)};
    w->content = value != NULL ? DOC_BYTES : DOC_NOTHING;
    if (value != NULL)
        w->bytes = slice_of_string(value);
    x->len++;
}

/* doc_write() skips the deletion of a key that another author has already deleted. In a lone
 * catalogue, this node's own entry would then stay in effect. To prevent that, write a
 * placeholder value before deleting the key. */
static void add_write(struct catalogue_change *x, const char *key,
                      const char *value)
{
    if (value == NULL && x->c->is_lone)
        append_write(x, key, "null");
    append_write(x, key, value);
}

/* Each member of `patch` replaces the member of `to` that has the same name. A null value removes
 * the member. */
static int merge_patch(json_t *to, const json_t *patch)
{
    const char *key;
    json_t *value;
    int failed = 0;

    json_object_foreach((json_t *)patch, key, value)
    {
        json_t *old = json_object_get(to, key);

        if (json_is_null(value))
            (void)json_object_del(to, key);
        else if (json_is_object(value) && json_is_object(old))
            failed |= merge_patch(old, value);
        else
            failed |= json_object_set(to, key, value);
    }
    return failed;
}

/* Merge the patch into the version's metadata. The fields "added" and "node" keep their
 * original values. */
static enum err make_metadata(struct catalogue_change *x, json_t *patch,
                              const struct image *im)
{
    static const char *const fixed[] = {"added", "node", "name", "version",
                                        "hash"};
    json_t *all = im != NULL ? json_loads(im->json, 0, NULL) : json_object();
    bool has_signatures = trust_write_signatures(
        all, im, json_string_value(json_object_get(patch, "signature")));
    char *text = NULL;

    (void)json_object_del(patch, "signature");
    /* The name, version and hash are stored in the key, not in the value. */
    for (size_t i = 0; i < 5 && im != NULL; i++)
        (void)json_object_del(i < 2 ? patch : all, fixed[i]);
    if (patch != NULL && all != NULL && has_signatures &&
        entry_write_default(all, im) && merge_patch(all, patch) == 0)
        text = json_dumps(all, JSON_COMPACT);
    json_decref(all);
    free(x->json);
    x->json = text;
    if (text == NULL)
        return ERR_NOMEM;
    return strlen(text) <= IMAGE_JSON_MAX ? ERR_OK : ERR_TOO_LARGE;
}

/* Give a new version the policy for later versions, if its name has one. */
static enum err add_later_policy(struct catalogue_change *x)
{
    const struct catalogue_record *r = catalogue_later_policy(x->c, x->name);
    char key[CATALOGUE_KEY_MAX + 1];
    struct placement_policy policy;
    json_t *value;

    if (r == NULL)
        return ERR_OK;
    policy = entry_policy(r);
    value = entry_format_policy(&policy);
    x->policy = json_dumps(value, JSON_COMPACT);
    json_decref(value);
    if (x->policy == NULL)
        return ERR_NOMEM;
    snprintf(key, sizeof key, POLICY_KEY "%s/%s/", x->name, x->version);
    add_write(x, key, x->policy);
    return ERR_OK;
}

/* Find the entry that a write changes; `*out` is NULL for a new entry. */
static enum err find_written(struct catalogue_change *x, bool is_signed,
                             const struct image **out)
{
    const struct image *im = catalogue_version(x->c, x->name, x->version);

    if (im == NULL && !x->has_hash)
        return ERR_NOT_FOUND;
    if (!x->has_hash)
        x->hash = im->hash;
    *out = im != NULL && hash_equal(&im->hash, &x->hash)
               ? im
               : catalogue_entry(x->c, x->name, x->version, &x->hash);
    /* Invariant 1. A signature for the loser of a conflict changes no content here, unless this
     * node verifies it. */
    if (im != NULL && *out != im &&
        (*out == NULL || !is_signed || im->signer != NULL))
        return ERR_EXISTS;
    if (im == NULL && x->c->cfg.is_reserved != NULL &&
        x->c->cfg.is_reserved(x->name, x->version, &x->hash, x->c->cfg.arg))
        return ERR_EXISTS;
    return ERR_OK;
}

/* An edit must yield to a deletion that this node has missed, so it is dated just after the entry
 * that it changes. Of two concurrent edits, the later one should still win. The distance is therefore
 * the square root of the entry's age in microseconds: 1 ms after a second, 0.3 s after a day. */
static void backdate_edit(struct doc_write *w, uint64_t entry_us)
{
    uint64_t now_us = clock_wall_ms() * 1000, root = 0;

    for (uint64_t bit = 1u << 31; bit > 0 && now_us > entry_us; bit >>= 1)
        if ((root | bit) * (root | bit) <= now_us - entry_us)
            root |= bit;
    w->is_backdated = true;
    w->version.timestamp = entry_us + root;
}

static enum err prepare_put(struct catalogue_change *x)
{
    json_t *patch = json_loads(x->json != NULL ? x->json : "", 0, NULL);
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];
    const struct image_channel *channel =
        catalogue_get_channel(x->c, x->name, x->version);
    const struct image *im = NULL;
    bool is_edit = json_object_get(patch, "added") == NULL;
    enum err e =
        find_written(x, json_object_get(patch, "signature") != NULL, &im);

    if (e == ERR_OK)
        e = make_metadata(x, patch, im);
    json_decref(patch);
    if (e != ERR_OK)
        return e;
    if (strcmp(x->version, IMAGE_LATEST) == 0 ||
        (channel != NULL && *channel->target.version != '\0'))
        return ERR_CONFLICT;
    assert(im == NULL || hash_equal(&im->hash, &x->hash)); /* invariant 1 */
    e = make_writes(x, 2);
    if (e == ERR_OK && im == NULL)
        e = add_later_policy(x);
    hash_format(&x->hash, hash);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", x->name, x->version, hash);
    if (e == ERR_OK)
        add_write(x, key, x->json);
    if (e == ERR_OK && im != NULL && is_edit)
        backdate_edit(
            &x->writes[0],
            LIST_ENTRY(im, const struct catalogue_record, image)->timestamp_us);
    return e;
}

/* Date the only write of `x` directly after the entry that this node has read. */
static void backdate_write(struct catalogue_change *x)
{
    const struct catalogue_record *r = get_record(&x->c->by_key, x->keys[0]);

    assert(x->len == 1);
    x->writes[0].only_if = r != NULL ? DOC_IF_MATCH : DOC_IF_ABSENT;
    x->writes[0].is_backdated = r != NULL;
    if (r != NULL)
        x->writes[0].version = (struct doc_etag){r->value, r->timestamp_us};
}

/* Another node may have restored the signature, or deleted the version. The write is backdated,
 * because such a deletion may have yet to arrive. */
static enum err prepare_restoration(struct catalogue_change *x)
{
    const struct image *im =
        catalogue_entry(x->c, x->name, x->version, &x->hash);
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];
    json_t *patch;
    enum err e;

    if (im == NULL || x->signature == NULL ||
        strcmp(im->added, x->added) != 0 ||
        !trust_lacks_signature(im, x->signature))
        return ERR_CANCELLED;
    patch = json_pack("{s:s}", "signature", x->signature);
    e = make_metadata(x, patch, im);
    json_decref(patch);
    if (e == ERR_OK)
        e = make_writes(x, 1);
    hash_format(&x->hash, hash);
    snprintf(key, sizeof key, IMAGE_KEY "%s/%s/%s/", x->name, x->version, hash);
    if (e != ERR_OK)
        return e;
    add_write(x, key, x->json);
    backdate_write(x);
    return ERR_OK;
}

static bool matches_deletion(const struct catalogue_change *x,
                             const struct image *im)
{
    return !x->has_hash || hash_equal(&im->hash, &x->hash);
}

static enum err prepare_delete(struct catalogue_change *x)
{
    const struct catalogue_record *policy =
        x->has_hash ? NULL : get_policy_record(x->c, x->name, x->version);
    const struct image *im;
    size_t it = 0, len = 0;
    enum err e;

    while ((im = catalogue_next_content(x->c, x->name, x->version, &it)) !=
           NULL)
        len += matches_deletion(x, im);
    if (len == 0)
        return ERR_NOT_FOUND;
    e = make_writes(x, len + 1);
    if (e != ERR_OK)
        return e;
    for (it = 0;
         (im = catalogue_next_content(x->c, x->name, x->version, &it)) != NULL;)
        if (matches_deletion(x, im))
            add_write(x,
                      LIST_ENTRY(im, const struct catalogue_record, image)->key,
                      NULL);
    if (policy != NULL)
        add_write(x, policy->key, NULL);
    return ERR_OK;
}

enum err catalogue_check_channel(struct catalogue *c, const char *name,
                                 const char *channel, const char *version)
{
    if (strcmp(channel, IMAGE_LATEST) == 0 ||
        catalogue_version(c, name, channel) != NULL)
        return ERR_CONFLICT;
    if (version != NULL)
        return catalogue_version(c, name, version) != NULL ? ERR_OK
                                                           : ERR_NOT_FOUND;
    return find_channel(c, name, channel) != NULL ? ERR_OK : ERR_NOT_FOUND;
}

static enum err prepare_channel(struct catalogue_change *x)
{
    char key[CATALOGUE_KEY_MAX + 1];
    enum err e = catalogue_check_channel(x->c, x->name, x->channel,
                                         x->has_version ? x->version : NULL);

    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", x->name, x->channel);
    /* The deletion in Raft may already hide the entry. */
    if (e == ERR_NOT_FOUND && !x->has_version && find_key(x->c, key) != NULL)
        e = ERR_OK;
    if (e == ERR_OK)
        e = x->json != NULL ? make_writes(x, 1) : ERR_NOMEM;
    if (e == ERR_OK)
        add_write(x, key, x->has_version ? x->json : NULL);
    return e;
}

static enum err prepare_entry(struct catalogue_change *x)
{
    enum err e =
        node_id_equal(&x->doc, &x->c->doc) ? make_writes(x, 1) : ERR_CANCELLED;

    if (e == ERR_OK)
        add_write(x, x->key, x->json);
    if (e == ERR_OK && x->date_ms != 0) {
        x->writes[0].only_if = DOC_IF_ABSENT;
        x->writes[0].is_backdated = true;
        x->writes[0].version.timestamp = x->date_ms * 1000;
    }
    if (e == ERR_OK && x->is_backdated)
        backdate_write(x);
    return e;
}

static void give_turn(struct catalogue_change *x)
{
    struct catalogue *c = x->c;
    struct list later, *node;

    list_remove(&x->list);
    list_init(&later);
    while ((node = list_pop_front(&c->todo)) != NULL)
        list_push_back(&later, node);
    x->done(ERR_OK, x->arg);
    free(x);
    while ((node = list_pop_front(&later)) != NULL)
        list_push_back(&c->todo, node);
    c->is_changing = false;
    run_change(c);
}

static void on_ready(enum err e, void *arg)
{
    static enum err (*const prepare[])(struct catalogue_change *x) = {
        [CHANGE_PUT] = prepare_put,
        [CHANGE_RESTORE] = prepare_restoration,
        [CHANGE_DELETE] = prepare_delete,
        [CHANGE_CHANNEL] = prepare_channel,
        [CHANGE_ENTRY] = prepare_entry};
    struct catalogue_change *x = arg;
    struct doc *doc = docs_shared(x->c->cfg.docs, x->c->cfg.document);

    if (e == ERR_OK && doc == NULL)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK && x->what == CHANGE_TURN) {
        give_turn(x);
        return;
    }
    if (e == ERR_OK)
        e = prepare[x->what](x);
    if (e != ERR_OK) {
        end_change(x, e);
        return;
    }
    x->c->alive++;
    doc_write(doc, NULL, x->writes, x->len, on_written, x);
}

static void run_change(struct catalogue *c)
{
    if (c->is_changing || list_is_empty(&c->todo))
        return;
    c->is_changing = true;
    catalogue_sync(c, on_ready,
                   LIST_ENTRY(c->todo.next, struct catalogue_change, list));
}

/* On failure, calls `done` with the error and returns NULL. */
static struct catalogue_change *new_change(struct catalogue *c,
                                           const char *name,
                                           catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = calloc(1, sizeof *x);

    if (x == NULL) {
        done(ERR_NOMEM, arg);
        return NULL;
    }
    x->c = c;
    x->done = done;
    x->arg = arg;
    snprintf(x->name, sizeof x->name, "%s", name);
    list_push_back(&c->todo, &x->list);
    return x;
}

void catalogue_take_turn(struct catalogue *c, catalogue_done_fn *done,
                         void *arg)
{
    struct catalogue_change *x = new_change(c, "", done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_TURN;
    run_change(c);
}

void catalogue_put(struct catalogue *c, const char *name, const char *version,
                   const struct hash *hash, const char *json,
                   catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_PUT;
    snprintf(x->version, sizeof x->version, "%s", version);
    x->has_hash = hash != NULL;
    if (hash != NULL)
        x->hash = *hash;
    x->json = strdup(json);
    run_change(c);
}

static void on_restored(enum err e, void *arg)
{
    if (e != ERR_OK && e != ERR_CANCELLED && e != ERR_CLOSED &&
        e != ERR_MISMATCH)
        log_warn(LOG_IMAGES,
                 "cannot restore a signature that an edit erased: %s",
                 err_text(e));
}

/* The caller is updating a record, so the write starts only when the read has ended. */
static void queue_restoration(struct catalogue *c, const struct image *im,
                              const char *signature)
{
    struct catalogue_change *x = new_change(c, im->name, on_restored, NULL);

    if (x == NULL)
        return;
    x->what = CHANGE_RESTORE;
    memcpy(x->version, im->version, sizeof x->version);
    x->hash = im->hash;
    memcpy(x->added, im->added, sizeof x->added);
    x->signature = strdup(signature);
}

void catalogue_delete(struct catalogue *c, const char *name,
                      const char *version, const struct hash *hash,
                      catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_DELETE;
    snprintf(x->version, sizeof x->version, "%s", version);
    x->has_hash = hash != NULL;
    if (hash != NULL)
        x->hash = *hash;
    run_change(c);
}

/* Readers ignore an entry that is too large, so such an entry gets no history. */
static char *format_channel(const struct channel_target *target,
                            json_t *history)
{
    char *text = channel_target_format(target);
    json_t *value =
        text != NULL && history != NULL ? json_loads(text, 0, NULL) : NULL;

    if (json_object_set(value, "history", history) == 0 &&
        json_dumpb(value, NULL, 0, JSON_COMPACT) <= IMAGE_JSON_MAX) {
        free(text);
        text = json_dumps(value, JSON_COMPACT);
    }
    json_decref(value);
    return text;
}

void catalogue_set_channel(struct catalogue *c, const char *name,
                           const char *channel,
                           const struct channel_target *target,
                           catalogue_done_fn *done, void *arg)
{
    catalogue_move_channel(c, name, channel, target, NULL, done, arg);
}

void catalogue_move_channel(struct catalogue *c, const char *name,
                            const char *channel,
                            const struct channel_target *target,
                            json_t *history, catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, name, done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_CHANNEL;
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    x->has_version = *target->version != '\0';
    memcpy(x->version, target->version, sizeof x->version);
    x->json = format_channel(target, history);
    run_change(c);
}

static void queue_entry(struct catalogue *c, const char *key, const char *json,
                        bool is_backdated, uint64_t date_ms,
                        catalogue_done_fn *done, void *arg)
{
    struct catalogue_change *x = new_change(c, "", done, arg);

    if (x == NULL)
        return;
    x->what = CHANGE_ENTRY;
    x->doc = c->doc;
    snprintf(x->key, sizeof x->key, "%s", key);
    x->json = json != NULL ? strdup(json) : NULL;
    x->is_backdated = is_backdated;
    x->date_ms = date_ms;
    run_change(c);
}

void catalogue_write(struct catalogue *c, const char *key, const char *json,
                     catalogue_done_fn *done, void *arg)
{
    queue_entry(c, key, json, false, 0, done, arg);
}

void catalogue_create_dated(struct catalogue *c, const char *key,
                            const char *json, uint64_t date_ms,
                            catalogue_done_fn *done, void *arg)
{
    assert(date_ms != 0);
    queue_entry(c, key, json, false, date_ms, done, arg);
}

void catalogue_delete_known(struct catalogue *c, const char *key,
                            catalogue_done_fn *done, void *arg)
{
    queue_entry(c, key, NULL, true, 0, done, arg);
}

/* ---- opening, closing --------------------------------------------------------*/

enum err catalogue_new(const struct catalogue_config *cfg,
                       struct catalogue **out)
{
    struct catalogue *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    e = timer_new(cfg->loop, on_retry_timer, c, &c->timer);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_expiry_timer, c, &c->expiry_timer);
    if (e != ERR_OK) {
        timer_free(c->timer);
        free(c);
        return e;
    }
    c->cfg = *cfg;
    docs_default_author(cfg->docs, &c->author);
    backoff_init(&c->backoff, PAUSE_MIN_MS, PAUSE_MAX_MS);
    map_init(&c->by_key, HASH_SIZE, SIZE_MAX);
    map_init(&c->copies, HASH_SIZE, SIZE_MAX);
    map_init(&c->deleted, HASH_SIZE, SIZE_MAX);
    map_init(&c->agreed, HASH_SIZE, SIZE_MAX);
    map_init(&c->verified, HASH_SIZE, SIZE_MAX);
    map_init(&c->promotions, HASH_SIZE, SIZE_MAX);
    news_init(c);
    list_init(&c->shortages);
    list_init(&c->anticipated);
    list_init(&c->queue);
    list_init(&c->waits);
    list_init(&c->todo);
    buf_init(&c->after, 1u << 20);
    c->listener = (struct docs_listener){.fn = on_doc,
                                         .cluster_changed = on_cluster_changed,
                                         .purged = on_purged,
                                         .arg = c};
    docs_listen(cfg->docs, &c->listener);
    schedule_read(c);
    *out = c;
    return ERR_OK;
}

void catalogue_free(struct catalogue *c)
{
    if (c == NULL)
        return;
    c->is_closing = true;
    docs_unlisten(&c->listener);
    finish_waits(c, ERR_CLOSED);
    while (c->alive > 0)
        loop_run_once(c->cfg.loop, 100);
    while (!list_is_empty(&c->todo))
        end_change(LIST_ENTRY(c->todo.next, struct catalogue_change, list),
                   ERR_CLOSED);
    loop_defer_cancel(&c->defer);
    timer_free(c->timer);
    timer_free(c->expiry_timer);
    clear_queue(c);
    drop_all(c);
    clear_records(&c->agreed);
    promoted_clear(c);
    news_clear(c);
    buf_clear(&c->after);
    free(c->channels);
    free(c->nodes);
    free(c);
}
