#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/map.h"
#include "peers/flows.h"
#include "peers/leaves.h"
#include "peers/records.h"

/* Records: one map from (origin, kind) to an entry, live or dropped. Of a
 * dropped record only the number is kept. Entries are on four lists, each with
 * the oldest first: live and dropped, of proven and of other origins. Each list
 * has its own limits.
 *
 * A node that invents identities can therefore fill only the lists of unproven
 * origins. If there is no room for a proven record, it replaces the oldest
 * unproven ones. */
_Static_assert(sizeof(struct record_key) == NODE_ID_LEN + 1,
               "a record_key is a map key: it has no padding");

struct record_entry {
    struct records_entry is; /* bytes NULL: dropped */
    uint64_t until_ms;       /* live: expires; dropped: forgotten */
    struct list node;
};

struct class
{
    struct list live, dropped;
    size_t live_len, dropped_len, bytes;
};

struct records {
    struct map map;
    struct class of[2]; /* 1: of proven origins */
    uint64_t next_ms;   /* nothing ends before */
};

static struct record_entry *entry_of(struct list *node)
{
    return LIST_ENTRY(node, struct record_entry, node);
}

static bool is_live(const struct record_entry *e)
{
    return e->is.bytes != NULL;
}

static struct record_entry *find(const struct records *rs,
                                 const struct record_key *key)
{
    return map_get(&rs->map, key);
}

/* The sum, or UINT64_MAX if it is too large. */
static uint64_t add_ms(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

/* ---- lists --------------------------------------------------------------*/

static void link_entry(struct records *rs, struct record_entry *e)
{
    struct class *of = &rs->of[e->is.is_proven];

    if (is_live(e)) {
        list_push_back(&of->live, &e->node);
        of->live_len++;
        of->bytes += e->is.len;
    } else {
        list_push_back(&of->dropped, &e->node);
        of->dropped_len++;
    }
    if (e->until_ms < rs->next_ms)
        rs->next_ms = e->until_ms;
}

static void unlink_entry(struct records *rs, struct record_entry *e)
{
    struct class *of = &rs->of[e->is.is_proven];

    list_remove(&e->node);
    if (is_live(e)) {
        of->live_len--;
        of->bytes -= e->is.len;
    } else {
        of->dropped_len--;
    }
}

static void remove_entry(struct records *rs, struct record_entry *e)
{
    unlink_entry(rs, e);
    map_remove(&rs->map, &e->is.key);
    free((void *)e->is.bytes);
    free(e);
}

/* Keep only the number, for another ttl. */
static void drop_entry(struct records *rs, struct record_entry *e)
{
    struct class *of = &rs->of[e->is.is_proven];

    unlink_entry(rs, e);
    free((void *)e->is.bytes);
    e->is.bytes = NULL;
    e->is.len = 0;
    e->until_ms = add_ms(e->until_ms, e->is.record.ttl_s * UINT64_C(1000));
    if (of->dropped_len == RECORDS_MAX_DROPPED)
        remove_entry(rs, entry_of(of->dropped.next));
    link_entry(rs, e);
}

enum err records_new(struct records **out)
{
    struct records *rs = calloc(1, sizeof *rs);

    if (rs == NULL)
        return ERR_NOMEM;
    map_init(&rs->map, sizeof(struct record_key), SIZE_MAX);
    for (size_t i = 0; i < 2; i++) {
        list_init(&rs->of[i].live);
        list_init(&rs->of[i].dropped);
    }
    rs->next_ms = UINT64_MAX;
    *out = rs;
    return ERR_OK;
}

static void remove_all(struct records *rs, struct list *l)
{
    LIST_FOREACH (node, next, l)
        remove_entry(rs, entry_of(node));
}

void records_free(struct records *rs)
{
    if (rs == NULL)
        return;
    for (size_t i = 0; i < 2; i++) {
        remove_all(rs, &rs->of[i].live);
        remove_all(rs, &rs->of[i].dropped);
        assert(rs->of[i].live_len == 0 && rs->of[i].dropped_len == 0);
        assert(rs->of[i].bytes == 0);
    }
    assert(rs->map.len == 0);
    map_clear(&rs->map);
    free(rs);
}

/* ---- adding -------------------------------------------------------------*/

static bool is_known_kind(uint8_t kind)
{
    return kind == RECORD_ADDRESSES || kind == RECORD_LINKS ||
           kind == RECORD_LEAVES || kind == RECORD_FLOWS;
}

bool records_wants(const struct records *rs, const struct record_key *key,
                   uint64_t seq)
{
    const struct record_entry *e = find(rs, key);

    return is_known_kind(key->kind) && seq <= RECORD_SEQ_MAX &&
           (e == NULL || seq > e->is.seq);
}

static int compare_prefixes(const void *a, const void *b)
{
    return memcmp(a, b, LEAF_PREFIX_LEN);
}

static bool is_leaf_list(const struct record *r)
{
    if (r->body_len % LEAF_PREFIX_LEN != 0)
        return false;
    for (size_t at = LEAF_PREFIX_LEN; at < r->body_len; at += LEAF_PREFIX_LEN)
        if (compare_prefixes(r->body + at - LEAF_PREFIX_LEN, r->body + at) > 0)
            return false;
    return true;
}

/* Only records with a valid body are passed on. */
static bool is_body_good(const struct record *r, struct slice *services)
{
    union {
        struct record_addresses addresses;
        struct record_links links;
        struct record_flows flows;
    } body;

    if (r->key.kind == RECORD_LEAVES)
        return is_leaf_list(r);
    if (r->key.kind == RECORD_FLOWS)
        return record_read_flows(r, &body.flows) == ERR_OK;
    if (r->key.kind == RECORD_ADDRESSES)
        return record_read_addresses(r, &body.addresses) == ERR_OK;
    if (record_read_links(r, &body.links) != ERR_OK)
        return false;
    *services = body.links.services;
    return true;
}

/* Is there room for `len` bytes, without those of `old` (may be NULL)? */
static bool has_room(const struct records *rs, const struct record_entry *old,
                     size_t len, bool is_proven)
{
    const struct class *other = &rs->of[0];
    bool is_counted = old != NULL && is_live(old);
    bool is_other = is_counted && !old->is.is_proven;
    size_t old_len = is_counted ? old->is.len : 0;
    size_t count = records_len(rs) + 1 - is_counted;
    size_t bytes = records_bytes(rs) + len - old_len;

    if (count > RECORDS_MAX || bytes > RECORDS_MAX_BYTES)
        return false;
    if (is_proven)
        return true;
    count = other->live_len + 1 - is_other;
    bytes = other->bytes + len - (is_other ? old_len : 0);
    return count <= RECORDS_MAX_UNPROVEN && bytes <= RECORDS_MAX_UNPROVEN_BYTES;
}

/* A proven record replaces unproven ones, except `old`. */
static bool make_room(struct records *rs, const struct record_entry *old,
                      size_t len, bool is_proven)
{
    if (!is_proven)
        return has_room(rs, old, len, false);
    LIST_FOREACH (node, next, &rs->of[0].live) {
        if (has_room(rs, old, len, true))
            break;
        if (entry_of(node) != old)
            remove_entry(rs, entry_of(node));
    }
    return has_room(rs, old, len, true);
}

/* Find or create the entry for a key, and take it off its list. */
static enum err take_entry(struct records *rs, const struct record_key *key,
                           struct record_entry **out)
{
    struct record_entry *e = find(rs, key);
    enum err r;

    if (e != NULL) {
        unlink_entry(rs, e);
        *out = e;
        return ERR_OK;
    }
    e = calloc(1, sizeof *e);
    if (e == NULL)
        return ERR_NOMEM;
    e->is.key = *key;
    r = map_set(&rs->map, key, e);
    if (r != ERR_OK) {
        free(e);
        return r;
    }
    *out = e;
    return ERR_OK;
}

struct arrival {
    const uint8_t *bytes;
    size_t len;
    struct record record;
    struct slice services;
    uint64_t made_ms, expires_ms;
    bool is_proven;
};

static void fill_entry(struct record_entry *e, const struct arrival *a,
                       uint8_t *bytes)
{
    memcpy(bytes, a->bytes, a->len);
    free((void *)e->is.bytes);
    e->is.seq = a->record.seq;
    e->is.made_ms = a->made_ms;
    e->is.expires_ms = a->expires_ms;
    e->is.is_proven = a->is_proven;
    e->is.bytes = bytes;
    e->is.len = a->len;
    e->is.record = a->record;
    e->is.record.body = bytes + (a->record.body - a->bytes);
    e->is.services = a->services;
    if (a->services.ptr != NULL)
        e->is.services.ptr = bytes + (a->services.ptr - a->bytes);
    e->until_ms = a->expires_ms;
}

static enum err keep(struct records *rs, const struct arrival *a,
                     const struct records_entry **out)
{
    uint8_t *bytes = malloc(a->len);
    struct record_entry *e;
    enum err r = ERR_NOMEM;

    if (bytes != NULL)
        r = take_entry(rs, &a->record.key, &e);
    if (r != ERR_OK) {
        free(bytes);
        return r;
    }
    fill_entry(e, a, bytes);
    link_entry(rs, e);
    if (out != NULL)
        *out = &e->is;
    return ERR_OK;
}

/* The signature takes longest to check, so it comes last. */
enum err records_put(struct records *rs, uint64_t now, const uint8_t *bytes,
                     size_t len, uint64_t age_ms, bool is_proven,
                     const struct records_entry **out)
{
    struct arrival a = {.bytes = bytes, .len = len};
    const struct record_entry *old;
    enum err e = record_read(bytes, len, &a.record);

    if (e != ERR_OK)
        return e;
    if (!is_known_kind(a.record.key.kind))
        return ERR_PROTO;
    if (!records_wants(rs, &a.record.key, a.record.seq) ||
        age_ms >= a.record.ttl_s * UINT64_C(1000))
        return ERR_EXISTS;
    if (!is_body_good(&a.record, &a.services))
        return ERR_PROTO;
    old = find(rs, &a.record.key);
    a.is_proven = is_proven || (old != NULL && old->is.is_proven);
    /* It may be older than our clock. */
    a.made_ms = now > age_ms ? now - age_ms : 0;
    a.expires_ms = add_ms(now, a.record.ttl_s * UINT64_C(1000) - age_ms);
    if (!a.is_proven && !has_room(rs, old, len, false))
        return ERR_LIMIT;
    e = record_verify(bytes, len);
    if (e != ERR_OK)
        return e;
    if (!make_room(rs, old, len, a.is_proven))
        return ERR_LIMIT;
    return keep(rs, &a, out);
}

/* ---- reading ------------------------------------------------------------*/

const struct records_entry *records_get(const struct records *rs,
                                        const struct record_key *key)
{
    const struct record_entry *e = find(rs, key);

    return e != NULL && is_live(e) ? &e->is : NULL;
}

bool records_has_leaf(const struct records *rs, const struct node_id *member,
                      const struct node_id *leaf)
{
    const struct records_entry *e =
        records_get(rs, &(struct record_key){*member, RECORD_LEAVES});

    return e != NULL && bsearch(leaf->b, e->record.body,
                                e->record.body_len / LEAF_PREFIX_LEN,
                                LEAF_PREFIX_LEN, compare_prefixes) != NULL;
}

const struct records_entry *records_next(const struct records *rs, size_t *it)
{
    const struct record_entry *e;

    do
        e = map_next(&rs->map, it, NULL);
    while (e != NULL && !is_live(e));
    return e != NULL ? &e->is : NULL;
}

size_t records_len(const struct records *rs)
{
    return rs->of[0].live_len + rs->of[1].live_len;
}

size_t records_bytes(const struct records *rs)
{
    return rs->of[0].bytes + rs->of[1].bytes;
}

/* ---- removing -----------------------------------------------------------*/

static size_t expire_live(struct records *rs, struct list *l, uint64_t now)
{
    size_t count = 0;

    LIST_FOREACH (node, next, l) {
        struct record_entry *e = entry_of(node);

        if (e->until_ms <= now) {
            drop_entry(rs, e);
            count++;
        }
    }
    return count;
}

static void expire_dropped(struct records *rs, struct list *l, uint64_t now)
{
    LIST_FOREACH (node, next, l) {
        if (entry_of(node)->until_ms <= now)
            remove_entry(rs, entry_of(node));
    }
}

static uint64_t earliest(struct list *l, uint64_t ms)
{
    LIST_FOREACH (node, next, l) {
        if (entry_of(node)->until_ms < ms)
            ms = entry_of(node)->until_ms;
    }
    return ms;
}

size_t records_expire(struct records *rs, uint64_t now)
{
    size_t count = 0;

    if (now < rs->next_ms)
        return 0;
    rs->next_ms = UINT64_MAX;
    for (size_t i = 0; i < 2; i++) {
        count += expire_live(rs, &rs->of[i].live, now);
        expire_dropped(rs, &rs->of[i].dropped, now);
        rs->next_ms = earliest(&rs->of[i].live, rs->next_ms);
        rs->next_ms = earliest(&rs->of[i].dropped, rs->next_ms);
    }
    return count;
}

/* All kinds of one origin. */
static size_t find_kinds(const struct records *rs, const struct node_id *origin,
                         struct record_entry *out[static RECORD_FLOWS])
{
    static const uint8_t kinds[] = {RECORD_ADDRESSES, RECORD_LINKS,
                                    RECORD_LEAVES, RECORD_FLOWS};
    size_t len = 0;

    for (size_t i = 0; i < sizeof kinds; i++) {
        struct record_key key = {*origin, kinds[i]};

        out[len] = find(rs, &key);
        len += out[len] != NULL;
    }
    return len;
}

void records_forget(struct records *rs, const struct node_id *origin)
{
    struct record_entry *all[RECORD_FLOWS];
    size_t len = find_kinds(rs, origin, all);

    for (size_t i = 0; i < len; i++)
        remove_entry(rs, all[i]);
}

void records_set_proven(struct records *rs, const struct node_id *origin)
{
    struct record_entry *all[RECORD_FLOWS];
    size_t len = find_kinds(rs, origin, all);

    for (size_t i = 0; i < len; i++) {
        if (all[i]->is.is_proven)
            continue;
        unlink_entry(rs, all[i]);
        all[i]->is.is_proven = true;
        link_entry(rs, all[i]);
    }
}

/* ---- holders ------------------------------------------------------------*/

/* An entry is a pair of a blob and a peer. It is on three lists, each with the
 * latest entry at the end: that of its blob, that of its peer, and that of all.
 * At a limit, the first entry of the list concerned is removed. */
struct holder_group {
    uint8_t key[HASH_SIZE]; /* hash of a blob, or id of a peer */
    struct list entries;
    size_t len;
};
_Static_assert(NODE_ID_LEN == HASH_SIZE, "one kind of group for both keys");

struct holder_entry {
    struct holder is;
    struct holder_group *blob, *peer;
    struct list in_blob, in_peer, in_all;
};

struct holders {
    struct map blobs, peers; /* struct holder_group */
    struct list all;
    size_t len; /* entries */
};

enum err holders_new(struct holders **out)
{
    struct holders *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    map_init(&h->blobs, sizeof(struct hash), HOLDERS_MAX_HASHES);
    map_init(&h->peers, sizeof(struct node_id), HOLDERS_MAX);
    list_init(&h->all);
    *out = h;
    return ERR_OK;
}

static void free_if_empty(struct map *groups, struct holder_group *g)
{
    if (g->len > 0)
        return;
    map_remove(groups, g->key);
    free(g);
}

static void drop_holder(struct holders *h, struct holder_entry *e)
{
    list_remove(&e->in_blob);
    list_remove(&e->in_peer);
    list_remove(&e->in_all);
    e->blob->len--;
    e->peer->len--;
    h->len--;
    free_if_empty(&h->blobs, e->blob);
    free_if_empty(&h->peers, e->peer);
    free(e);
}

void holders_free(struct holders *h)
{
    if (h == NULL)
        return;
    LIST_FOREACH (node, next, &h->all)
        drop_holder(h, LIST_ENTRY(node, struct holder_entry, in_all));
    assert(h->len == 0 && h->blobs.len == 0 && h->peers.len == 0);
    map_clear(&h->blobs);
    map_clear(&h->peers);
    free(h);
}

static struct holder_entry *find_holder(const struct holders *h,
                                        const struct node_id *peer,
                                        const struct hash *hash)
{
    struct holder_group *b = map_get(&h->blobs, hash);

    if (b == NULL)
        return NULL;
    LIST_FOREACH (node, next, &b->entries) {
        struct holder_entry *e = LIST_ENTRY(node, struct holder_entry, in_blob);

        if (node_id_equal(&e->is.peer, peer))
            return e;
    }
    return NULL;
}

/* Find the group, or create it. NULL: no memory. */
static struct holder_group *group_for(struct map *groups, const void *key)
{
    struct holder_group *g = map_get(groups, key);

    if (g != NULL)
        return g;
    g = calloc(1, sizeof *g);
    if (g == NULL)
        return NULL;
    memcpy(g->key, key, sizeof g->key);
    list_init(&g->entries);
    if (map_set(groups, key, g) == ERR_OK)
        return g;
    free(g);
    return NULL;
}

/* Make room for one more pair. At the limit of a peer, one of its own entries
 * is removed, not one of another peer. */
static void make_holder_room(struct holders *h, const struct node_id *peer,
                             const struct hash *hash)
{
    const struct holder_group *t = map_get(&h->peers, peer);
    const struct holder_group *b;

    if (t != NULL && t->len == HOLDERS_MAX_OF_PEER)
        drop_holder(h,
                    LIST_ENTRY(t->entries.next, struct holder_entry, in_peer));
    b = map_get(&h->blobs, hash);
    if (b != NULL && b->len == HOLDERS_MAX_PEERS)
        drop_holder(h,
                    LIST_ENTRY(b->entries.next, struct holder_entry, in_blob));
    while (h->len >= HOLDERS_MAX || (h->blobs.len >= HOLDERS_MAX_HASHES &&
                                     map_get(&h->blobs, hash) == NULL))
        drop_holder(h, LIST_ENTRY(h->all.next, struct holder_entry, in_all));
}

static struct holder_entry *add_holder(struct holders *h,
                                       const struct node_id *peer,
                                       const struct hash *hash)
{
    struct holder_entry *e = calloc(1, sizeof *e);
    struct holder_group *t = NULL;
    struct holder_group *b = NULL;

    if (e != NULL)
        b = group_for(&h->blobs, hash);
    if (b != NULL)
        t = group_for(&h->peers, peer);
    if (t == NULL) {
        if (b != NULL)
            free_if_empty(&h->blobs, b);
        free(e);
        return NULL;
    }
    e->is.peer = *peer;
    e->blob = b;
    e->peer = t;
    b->len++;
    t->len++;
    h->len++;
    return e;
}

/* The latest entry is the last one of all three lists. */
static void move_to_end(struct holders *h, struct holder_entry *e)
{
    list_remove(&e->in_blob);
    list_remove(&e->in_peer);
    list_remove(&e->in_all);
    list_push_back(&e->blob->entries, &e->in_blob);
    list_push_back(&e->peer->entries, &e->in_peer);
    list_push_back(&h->all, &e->in_all);
}

void holders_note(struct holders *h, uint64_t now, const struct node_id *peer,
                  const struct node_have *have)
{
    struct holder_entry *e = find_holder(h, peer, &have->hash);

    if (have->state == NODE_HAVE_NOT) {
        if (e != NULL)
            drop_holder(h, e);
        return;
    }
    if (e == NULL) {
        make_holder_room(h, peer, &have->hash);
        e = add_holder(h, peer, &have->hash);
        if (e == NULL)
            return;
    }
    e->is.state = have->state;
    e->is.size = have->size;
    e->is.held = have->held;
    e->is.heard_ms = now;
    move_to_end(h, e);
}

void holders_forget_peer(struct holders *h, const struct node_id *peer)
{
    struct holder_group *t = map_get(&h->peers, peer);

    /* Dropping the last entry frees the group. */
    for (size_t left = t != NULL ? t->len : 0; left > 0; left--)
        drop_holder(h,
                    LIST_ENTRY(t->entries.next, struct holder_entry, in_peer));
}

size_t holders_get(const struct holders *h, const struct hash *hash,
                   struct holder *out, size_t max)
{
    const struct holder_group *b = map_get(&h->blobs, hash);
    size_t len = 0;

    if (b == NULL)
        return 0;
    for (struct list *node = b->entries.prev; node != &b->entries && len < max;
         node = node->prev)
        out[len++] = LIST_ENTRY(node, struct holder_entry, in_blob)->is;
    return len;
}

size_t holders_len(const struct holders *h)
{
    return h->blobs.len;
}
