#include "documents/authors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"
#include "documents/documents_int.h"
#include "documents/recon.h"

/* A hostile consumer can send unbound entries all the time, so the syncs that they cause back off.
 * The backoff restarts after CATCH_UP_IDLE_MS without such an entry. */
#define CATCH_UP_FIRST_MS 500
#define CATCH_UP_MAX_MS 30000
#define CATCH_UP_IDLE_MS 30000

#define BINDING_PATTERN "@/author/"
#define BINDING_KEY_SIZE (2 * NODE_ID_HEX_SIZE + sizeof "/auxiliary/")

/* Higher ranks remain unbound, so that one node cannot fill the tables of all members. */
#define ANNOUNCED_RANKS_MAX 16

/* ---- roles -------------------------------------------------------------*/

static enum doc_role get_role(const struct docs *d, const struct node_id *id)
{
    return d->cfg.roles != NULL ? d->cfg.roles->get(id, d->cfg.access_arg)
                                : DOC_ROLE_NONE;
}

bool authors_has_consumers(const struct docs *d)
{
    return d->cfg.roles != NULL &&
           d->cfg.roles->has_consumers(d->cfg.access_arg);
}

bool docs_is_consumer(const struct docs *d, const struct node_id *id)
{
    return get_role(d, id != NULL ? id : &d->cfg.self) == DOC_ROLE_CONSUMER;
}

bool authors_is_consumer(const struct doc *doc, const struct node_id *id)
{
    return doc->shared != NULL && docs_is_consumer(doc->docs, id);
}

bool doc_is_limited(const struct doc *doc)
{
    return authors_is_consumer(doc, &doc->docs->cfg.self);
}

/* ---- bindings ----------------------------------------------------------*/

/* Is this an entry in which the node `signer` names its author? */
static bool parse_binding(const struct doc *doc, const struct node_id *signer,
                          struct slice key, struct node_id *author)
{
    const struct docs_shared *shared = members_get_shared(doc);
    char hex[NODE_ID_HEX_SIZE] = "";
    struct node_id node;
    size_t len;

    if (shared == NULL || !shared->has_bindings)
        return false;
    len = purge_match_key(BINDING_PATTERN, key, &node);
    if (len == 0 || key.len - len != sizeof hex - 1 ||
        !node_id_equal(&node, signer))
        return false;
    memcpy(hex, key.ptr + len, sizeof hex - 1);
    return strlen(hex) == sizeof hex - 1 && node_id_reread(hex, author);
}

/* A node reads its bindings only some time after its start. If all members were restored, only the
 * consumers have the entries that it has dropped until then. */
static void request_dropped(struct docs *d)
{
    for (size_t i = 0; i < d->len; i++) {
        if (d->at[i]->catch_up.awaits_binding)
            feeds_fall_behind(d->at[i]);
        d->at[i]->catch_up.awaits_binding = false;
    }
}

/* An author that does not fit into the table stays unbound, which only delays its entries. */
void authors_note(struct doc *doc, const struct node_id *author,
                  struct slice key)
{
    struct docs *d = doc->docs;
    struct node_id bound, *node;

    if (!parse_binding(doc, author, key, &bound) ||
        get_role(d, author) != DOC_ROLE_FULL ||
        map_get(&d->bindings, &bound) != NULL)
        return;
    node = malloc(sizeof *node);
    if (node == NULL || map_set(&d->bindings, &bound, node) != ERR_OK) {
        free(node);
        return;
    }
    *node = *author;
    request_dropped(d);
}

static bool is_of_full_member(const struct docs *d,
                              const struct node_id *author)
{
    const struct node_id *node = map_get(&d->bindings, author);

    return get_role(d, node != NULL ? node : author) == DOC_ROLE_FULL;
}

enum err authors_list_aliases(const struct docs *d,
                              const struct node_id *author,
                              struct author_list *out)
{
    const struct node_id *owner = map_get(&d->bindings, author), *node;
    const void *other;
    enum err e = ERR_OK;
    size_t it = 0;

    while (e == ERR_OK && owner != NULL &&
           (node = map_next(&d->bindings, &it, &other)) != NULL)
        if (node_id_equal(node, owner) && !node_id_equal(other, author))
            e = author_list_add(out, other);
    return e;
}

struct binding_write {
    struct docs *docs;
    struct doc_write write;
    char key[BINDING_KEY_SIZE];
};

static void on_binding_written(enum err e, void *arg)
{
    struct binding_write *b = arg;

    if (e != ERR_OK) {
        b->docs->ranks_announced = 0;
        log_debug(LOG_DOCS, "cannot bind the author of this node: %s",
                  err_text(e));
    }
    free(b);
}

/* The write of NODE/KIND/AUTHOR for a rank of the default author. NULL: out of memory. */
static struct binding_write *new_binding(struct docs *d, const char *kind,
                                         size_t rank)
{
    struct node_id id = auxiliary_id(keyring_default(&d->keys), rank);
    struct binding_write *b = malloc(sizeof *b);
    char node[NODE_ID_HEX_SIZE], author[NODE_ID_HEX_SIZE];

    if (b == NULL)
        return NULL;
    node_id_hex(&d->cfg.self, node);
    node_id_hex(&id, author);
    snprintf(b->key, sizeof b->key, "%s/%s/%s", node, kind, author);
    b->docs = d;
    b->write = (struct doc_write){.key = slice_of_string(b->key),
                                  .content = DOC_BYTES,
                                  .bytes = slice_of_string("{}")};
    return b;
}

static void write_bindings(struct doc *doc)
{
    for (size_t rank = 0; rank <= doc->docs->ranks_used; rank++) {
        struct binding_write *b = new_binding(doc->docs, "author", rank);

        if (b == NULL)
            return;
        b->write.only_if = DOC_IF_ABSENT;
        writer_write_as_node(doc, &b->write, on_binding_written, b);
    }
}

/* An existing entry does not suffice: a change of the cluster copies it as the default author. */
static void announce_auxiliaries(struct doc *doc)
{
    struct docs *d = doc->docs;

    for (size_t rank = d->ranks_announced + 1; rank <= d->ranks_used; rank++) {
        struct binding_write *b = new_binding(d, "auxiliary", rank);

        if (b == NULL)
            return;
        d->ranks_announced++;
        writer_write_as_auxiliary(doc, rank, &b->write, on_binding_written, b);
    }
}

/* After a failure, the next authors_update() tries again. */
static void publish_authors(struct docs *d)
{
    bool is_full = get_role(d, &d->cfg.self) == DOC_ROLE_FULL;
    bool has_consumers = authors_has_consumers(d);

    for (size_t i = 0; i < d->len; i++) {
        const struct docs_shared *shared = members_get_shared(d->at[i]);

        if (shared == NULL || !shared->has_bindings)
            continue;
        if (is_full && (has_consumers || d->ranks_used > 0))
            write_bindings(d->at[i]);
        if (is_full || !has_consumers)
            announce_auxiliaries(d->at[i]);
    }
}

void authors_note_ranks(struct docs *d, const struct node_id *author,
                        size_t rank)
{
    if (rank > ANNOUNCED_RANKS_MAX)
        rank = ANNOUNCED_RANKS_MAX;
    if (rank <= d->ranks_used ||
        !node_id_equal(author, &keyring_default(&d->keys)->id))
        return;
    d->ranks_used = rank;
    publish_authors(d);
}

/* A search for ranks that the default author has used before this process started. */
struct rank_search {
    struct docs *docs;
    struct key author;
    size_t used, len;
    int64_t numbers[]; /* of all documents */
};

static enum err search_ranks_step(struct db *db, void *arg)
{
    struct rank_search *s = arg;
    struct node_id next = auxiliary_id(&s->author, s->used + 1);

    for (size_t i = 0; i < s->len && s->used < ANNOUNCED_RANKS_MAX;) {
        uint64_t newest;
        enum err e = doc_head(db, s->numbers[i], &next, &newest);

        if (e == ERR_OK)
            next = auxiliary_id(&s->author, ++s->used + 1);
        else if (e == ERR_NOT_FOUND)
            i++;
        else
            return e;
    }
    return ERR_OK;
}

static void on_ranks_found(enum err e, void *arg)
{
    struct rank_search *s = arg;

    if (e == ERR_OK && !s->docs->is_closing)
        authors_note_ranks(s->docs, &s->author.id, s->used);
    s->docs->alive--;
    key_wipe(&s->author);
    free(s);
}

static void search_ranks(struct docs *d)
{
    struct rank_search *s = malloc(sizeof *s + d->len * sizeof *s->numbers);

    if (s == NULL)
        return;
    *s = (struct rank_search){d, *keyring_default(&d->keys), d->ranks_used,
                              d->len};
    for (size_t i = 0; i < d->len; i++)
        s->numbers[i] = d->at[i]->row.number;
    d->alive++;
    store_step(d->cfg.store, STORE_READ, search_ranks_step, on_ranks_found, s);
}

void authors_update(struct docs *d)
{
    const struct node_id *node;
    const void *author;

    for (size_t it = 0; (node = map_next(&d->bindings, &it, &author)) != NULL;)
        if (get_role(d, node) != DOC_ROLE_FULL)
            free(map_remove(&d->bindings, author));
    publish_authors(d);
    search_ranks(d);
}

void authors_clear(struct docs *d)
{
    void *node;

    for (size_t it = 0; (node = map_next(&d->bindings, &it, NULL)) != NULL;)
        free(node);
    map_clear(&d->bindings);
}

/* ---- syncs with full members -------------------------------------------*/

void authors_sync(struct doc *doc)
{
    const struct docs *d = doc->docs;
    struct node_id member;

    if (doc->shared != NULL && authors_has_consumers(d) &&
        d->cfg.roles->choose_full_member(&member, d->cfg.access_arg))
        partners_sync(doc, &member);
}

static void schedule_catch_up(struct doc *doc)
{
    struct catch_up *c = &doc->catch_up;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    c->awaits_binding = true;
    if (c->due_ms != 0)
        return;
    if (c->last_ms == 0 || now - c->last_ms > CATCH_UP_IDLE_MS)
        backoff_init(&c->backoff, CATCH_UP_FIRST_MS, CATCH_UP_MAX_MS);
    c->due_ms = now + backoff_fail(&c->backoff, rng_u64());
    docs_wake(doc->docs);
}

bool authors_poll(struct doc *doc)
{
    struct catch_up *c = &doc->catch_up;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    if (c->due_ms == 0 || now < c->due_ms)
        return c->due_ms != 0;
    c->due_ms = 0;
    c->last_ms = now;
    authors_sync(doc);
    return false;
}

/* ---- the entries of consumers ------------------------------------------*/

/* The whole key must match, so a consumer cannot delete by prefix. */
static bool is_own_status(const struct doc *doc, const struct node_id *consumer,
                          struct slice key, uint64_t size)
{
    const struct docs_consumer_key *k = members_get_shared(doc)->consumer_keys;
    struct node_id node;

    for (; k != NULL && k->pattern != NULL && key.len > 0; k++)
        if (purge_match_key(k->pattern, key, &node) == key.len)
            return node_id_equal(&node, consumer) && size <= k->max_bytes;
    return false;
}

bool authors_has_consumer_keys(const struct doc *doc)
{
    const struct docs_shared *shared = members_get_shared(doc);

    return shared != NULL && shared->consumer_keys != NULL;
}

bool authors_is_of_consumer(const struct doc *doc, const struct node_id *author,
                            struct slice key)
{
    return authors_is_consumer(doc, author) ||
           (doc->shared != NULL &&
            get_role(doc->docs, author) == DOC_ROLE_NONE &&
            is_own_status(doc, author, key, 0));
}

bool authors_is_omitted(const struct doc *doc, const struct node_id *author,
                        struct slice key)
{
    const struct docs *d = doc->docs;

    return docs_is_consumer(d, NULL) && !d->feeds.wants_fleet &&
           !node_id_equal(author, &d->cfg.self) &&
           authors_is_of_consumer(doc, author, key);
}

bool authors_allows_writes(const struct doc *doc,
                           const struct doc_write *writes, size_t len)
{
    for (const struct doc_write *w = writes; w < writes + len; w++)
        if (!is_own_status(doc, &doc->docs->cfg.self, w->key,
                           w->content == DOC_HELD ? w->size : w->bytes.len))
            return false;
    return true;
}

/* A demoted node still has the binding that it wrote as a full member. */
bool authors_is_forbidden(const struct doc *doc, const struct node_id *author,
                          struct slice key, uint64_t size)
{
    return authors_is_consumer(doc, author) &&
           !is_own_status(doc, author, key, size) &&
           !parse_binding(doc, author, key, &(struct node_id){0});
}

bool authors_is_expired(const struct doc *doc, const struct node_id *author,
                        uint64_t size, uint64_t timestamp_us)
{
    uint64_t now_us;

    if (size > 0 || !authors_is_consumer(doc, author))
        return false;
    now_us = docs_now_us(doc->docs);
    return now_us > timestamp_us &&
           now_us - timestamp_us > AUTHORS_TOMBSTONE_US;
}

enum entry_fault authors_check(struct doc *doc, const struct doc_entry *e,
                               const struct node_id *from)
{
    const struct docs *d = doc->docs;

    if (authors_is_forbidden(doc, &e->author, e->key, e->size)) {
        /* The signatures are not checked yet, so only the sender's identity is certain. */
        if (node_id_equal(&e->author, from))
            d->cfg.roles->refused(from, ENTRY_FORBIDDEN, d->cfg.access_arg);
        return ENTRY_FORBIDDEN;
    }
    if (authors_is_expired(doc, &e->author, e->size, e->timestamp) ||
        authors_is_omitted(doc, &e->author, e->key))
        return ENTRY_OBSOLETE;
    if (!authors_is_consumer(doc, from))
        return ENTRY_GOOD;
    if (docs_is_consumer(d, &e->author)
            ? is_own_status(doc, &e->author, e->key, e->size)
            : is_of_full_member(d, &e->author))
        return ENTRY_GOOD;
    schedule_catch_up(doc);
    return ENTRY_UNBOUND;
}

/* The entries of `author` from the key `begin` up to, but not including, `begin` + `end_byte`. */
static enum err count_entries(const struct recon_set *set,
                              const struct node_id *author, struct slice begin,
                              uint8_t end_byte, uint64_t *out)
{
    uint8_t place[NODE_ID_LEN + NODE_KEY_MAX + 1];
    size_t len = NODE_ID_LEN + begin.len;
    struct doc_span span = {{place, len}, {place, len + 1}, .has_end = true};
    struct doc_sum sum = {0};
    enum err e;

    memcpy(place, author->b, NODE_ID_LEN);
    memcpy(place + NODE_ID_LEN, begin.ptr, begin.len);
    place[len] = end_byte;
    e = set->sum(set->at, &span, &sum);
    *out = sum.entries;
    return e;
}

enum err authors_check_quota(const struct recon_set *set,
                             struct author_count *count,
                             const struct doc_entry *e, enum entry_fault *fault)
{
    uint64_t same = 0;
    enum err err = ERR_OK;

    if (e->key.len <= NODE_KEY_MAX)
        err = count_entries(set, &e->author, e->key, 0, &same);
    if (err != ERR_OK || same > 0)
        return err;
    /* Counting reads several hundred rows, so it is not repeated for each entry. */
    if (!node_id_equal(&count->author, &e->author)) {
        count->author = e->author;
        err = count_entries(set, &e->author, slice_of_string(""), 0xff,
                            &count->entries);
    }
    if (count->entries++ >= AUTHORS_CONSUMER_ENTRIES)
        *fault = ENTRY_EXCESS;
    return err;
}
