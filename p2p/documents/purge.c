#include "documents/purge.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/documents_int.h"

#define DELAY_MS 2000
#define STEP_ENTRIES 256 /* read in one step of the store */

/* ---- obsolete keys -----------------------------------------------------*/

bool purge_is_removed(const struct docs *d, const struct node_id *id)
{
    return d->cfg.is_removed != NULL && !node_id_equal(id, &d->cfg.self) &&
           d->cfg.is_removed(id, d->cfg.access_arg);
}

size_t purge_match_key(const char *pattern, struct slice key,
                       struct node_id *node)
{
    char hex[NODE_ID_HEX_SIZE] = "";
    size_t at = 0;

    if (key.len > NODE_KEY_MAX)
        return 0;
    for (; *pattern != '\0'; pattern++) {
        size_t begin = at;

        if (*pattern != '*' && *pattern != '@') {
            if (at == key.len || key.ptr[at++] != (uint8_t)*pattern)
                return 0;
            continue;
        }
        while (at < key.len && key.ptr[at] != '/')
            at++;
        if (*pattern == '@' && at - begin == sizeof hex - 1)
            memcpy(hex, key.ptr + begin, sizeof hex - 1);
    }
    return strlen(hex) == sizeof hex - 1 && node_id_reread(hex, node) ? at : 0;
}

/* NULL: the document has no keys that describe nodes. */
static const char *const *find_node_keys(const struct doc *doc)
{
    const struct docs_shared *shared = members_get_shared(doc);

    return shared != NULL ? shared->node_keys : NULL;
}

bool purge_has_node_keys(const struct doc *doc)
{
    return find_node_keys(doc) != NULL;
}

/* False: the key describes no node. */
static bool find_subject(const struct doc *doc, struct slice key,
                         struct node_id *out)
{
    const char *const *pattern = find_node_keys(doc);

    if (pattern == NULL)
        return false;
    for (; *pattern != NULL; pattern++)
        if (purge_match_key(*pattern, key, out) > 0)
            return true;
    return false;
}

static bool is_obsolete(const struct doc *doc, struct slice key)
{
    struct node_id id;

    return find_subject(doc, key, &id) && purge_is_removed(doc->docs, &id);
}

void purge_restore(struct doc *doc, struct slice key)
{
    const struct docs_config *cfg = &doc->docs->cfg;
    struct node_id id;

    if (cfg->has_rejoined != NULL && find_subject(doc, key, &id) &&
        cfg->has_rejoined(&id, cfg->access_arg))
        live_sync(doc);
}

bool purge_ignores(struct doc *doc, struct slice key)
{
    if (!is_obsolete(doc, key))
        return false;
    doc->purge.has_ignored = true;
    return true;
}

/* ---- removing entries --------------------------------------------------*/

struct purge_key {
    uint64_t size; /* of the value */
    uint64_t timestamp_us;
    struct node_id author;
    size_t len;
    uint8_t bytes[NODE_KEY_MAX];
};

struct purge_scan {
    struct doc *doc;
    int64_t number;
    struct buf place, next_place; /* where this step begins, and the next one */
    bool has_more;
    size_t looks;
    size_t len;
    struct purge_key keys[STEP_ENTRIES];
};

static struct slice key_of(const struct purge_key *k)
{
    return (struct slice){k->bytes, k->len};
}

/* ERR_AGAIN: this step is full. */
static enum err collect_key(const struct doc_entry *e, void *arg)
{
    struct purge_scan *s = arg;
    enum err err;

    if (s->looks++ == STEP_ENTRIES) {
        s->next_place.len = 0;
        err = buf_add(&s->next_place, e->author.b, NODE_ID_LEN);
        if (err == ERR_OK)
            err = buf_add(&s->next_place, e->key.ptr, e->key.len);
        return err == ERR_OK ? ERR_AGAIN : err;
    }
    if (e->key.len > 0 && e->key.len <= NODE_KEY_MAX) {
        struct purge_key *k = &s->keys[s->len++];

        k->author = e->author;
        k->size = e->size;
        k->timestamp_us = e->timestamp;
        k->len = e->key.len;
        memcpy(k->bytes, e->key.ptr, k->len);
    }
    return ERR_OK;
}

static enum err read_keys_step(struct db *db, void *arg)
{
    struct purge_scan *s = arg;
    struct doc_span span = {.begin = {s->place.ptr, s->place.len}};
    enum err e;

    s->looks = s->len = 0;
    e = doc_walk(db, s->number, &span, collect_key, s);
    s->has_more = e == ERR_AGAIN;
    return s->has_more ? ERR_OK : e;
}

static enum err remove_keys_step(struct db *db, void *arg)
{
    const struct purge_scan *s = arg;

    for (size_t i = 0; i < s->len; i++) {
        const struct purge_key *k = &s->keys[i];
        enum err e = doc_take_back(db, s->number, &k->author, key_of(k));

        if (e != ERR_OK && e != ERR_NOT_FOUND)
            return e;
    }
    return ERR_OK;
}

static void end_purge_scan(struct purge_scan *s, enum err e)
{
    struct doc *doc = s->doc;

    if (e != ERR_OK && !doc->is_gone)
        log_warn(LOG_DOCS,
                 "cannot delete the entries of removed nodes from document "
                 "%s: %s",
                 doc->row.name, err_text(e));
    doc->purge.is_running = false;
    if (doc->purge.is_due)
        purge_soon(doc->docs);
    buf_clear(&s->place);
    buf_clear(&s->next_place);
    free(s);
    doc_drop(doc);
}

static void notify_purged(const struct purge_scan *s)
{
    LIST_FOREACH (it, tmp, &s->doc->docs->listeners) {
        struct docs_listener *l = LIST_ENTRY(it, struct docs_listener, list);

        for (size_t i = 0; i < s->len && l->purged != NULL; i++)
            l->purged(&s->doc->row.id, key_of(&s->keys[i]), l->arg);
    }
}

static void on_keys_read(enum err e, void *arg);

static void on_keys_removed(enum err e, void *arg)
{
    struct purge_scan *s = arg;
    struct docs *d = s->doc->docs;
    struct buf used = s->place;

    if (e == ERR_OK && s->len > 0 && !s->doc->is_gone) {
        /* The table of authors is limited, and is rebuilt from the newest ones. */
        value_index_forget_authors(d);
        notify_purged(s);
    }
    if (e != ERR_OK || !s->has_more || s->doc->is_gone) {
        end_purge_scan(s, e);
        return;
    }
    s->place = s->next_place;
    s->next_place = used;
    store_step(d->cfg.store, STORE_READ, read_keys_step, on_keys_read, s);
}

static void on_keys_read(enum err e, void *arg)
{
    struct purge_scan *s = arg;
    size_t len = 0;

    for (size_t i = 0; i < s->len && e == ERR_OK && !s->doc->is_gone; i++) {
        const struct purge_key *k = &s->keys[i];

        /* This scan follows the start and each change of the member list, which is also when the
         * bindings must be read. */
        authors_note(s->doc, &k->author, key_of(k));
        if (is_obsolete(s->doc, key_of(k)) ||
            authors_is_omitted(s->doc, &k->author, key_of(k)) ||
            authors_is_forbidden(s->doc, &k->author, key_of(k), k->size) ||
            authors_is_expired(s->doc, &k->author, k->size, k->timestamp_us))
            memmove(&s->keys[len++], k, sizeof *k);
    }
    s->len = len;
    if (len == 0)
        on_keys_removed(e, s);
    else
        store_step(s->doc->docs->cfg.store, STORE_WRITE, remove_keys_step,
                   on_keys_removed, s);
}

static bool needs_scan(const struct doc *doc)
{
    return purge_has_node_keys(doc) ||
           (doc->shared != NULL && authors_has_consumers(doc->docs));
}

void purge_start(struct doc *doc)
{
    struct purge_scan *s;

    partners_prune(doc);
    /* A node may have rejoined, and its entries may have arrived before its admission. */
    if (doc->purge.has_ignored)
        partners_round(doc);
    doc->purge.has_ignored = false;
    doc->purge.is_due = doc->purge.is_running;
    if (doc->purge.is_running || !needs_scan(doc))
        return;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return;
    s->doc = doc;
    s->number = doc->row.number;
    buf_init(&s->place, SIZE_MAX);
    buf_init(&s->next_place, SIZE_MAX);
    doc->purge.is_running = true;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_READ, read_keys_step, on_keys_read,
               s);
}

void purge_soon(struct docs *d)
{
    if (!d->is_closing && !timer_is_active(d->purges))
        timer_start(d->purges, DELAY_MS);
}
