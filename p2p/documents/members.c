/* The nodes of the cluster that are connected, and the documents that all of
 * them have: their keys are made from the cluster secret and the document's
 * name. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"
#include "crypto/cluster.h"
#include "documents/documents_int.h"
#include "documents/read.h"
#include "gossip/gossip.h"

/* ---- connected members -------------------------------------------------*/

bool members_is_lone(const struct docs *d, const struct node_id *doc)
{
    for (size_t i = 0; i < d->lone_len; i++)
        if (node_id_equal(&d->lone_ids[i], doc))
            return true;
    return false;
}

bool doc_is_lone(const struct doc *doc)
{
    return members_is_lone(doc->docs, &doc->row.id);
}

bool members_skips_gossip(const struct doc *doc, const struct node_id *id)
{
    return doc_is_lone(doc) ||
           (doc->shared != NULL && docs_is_consumer(doc->docs, id));
}

/* This node may have become a light consumer, or may have ceased to be one. */
static void update_topics(struct docs *d)
{
    for (size_t i = 0; i < d->len; i++) {
        if (members_skips_gossip(d->at[i], NULL))
            live_leave(d->at[i]);
        else if (d->at[i]->live.topic == NULL)
            doc_open(d->at[i]);
    }
    feeds_update(d);
}

/* The first document of the cluster chooses the gossip neighbours for all of them. */
static bool is_leader(const struct doc *doc)
{
    return doc->shared != NULL &&
           strcmp(doc->shared, doc->docs->cfg.shared[0].name) == 0;
}

void members_set_role(struct doc *doc)
{
    enum gossip_role role = GOSSIP_OPEN;

    if (is_leader(doc))
        role = GOSSIP_LEADER;
    else if (doc->shared != NULL)
        role = GOSSIP_FOLLOWER;
    if (doc->live.topic != NULL)
        gossip_set_role(doc->live.topic, role);
}

bool doc_has_neighbor(const struct doc *doc, const struct node_id *peer)
{
    const struct partner *p = map_get(&doc->partners.by_id, peer);

    return p != NULL && p->is_neighbor;
}

static bool is_leader_neighbor(const struct docs *d, const struct node_id *id)
{
    const struct doc *leader = docs_shared(d, d->cfg.shared[0].name);

    return leader != NULL && doc_has_neighbor(leader, id);
}

static void add_member(struct doc *doc, const struct node_addr *peer)
{
    /* During a change, the known members still belong to the former cluster. The new cluster's members
     * are reported afterwards, when they have proved its secret. */
    if (doc->shared != NULL && doc->docs->is_changing)
        return;
    live_add_peer(doc, peer);
    if (doc->shared != NULL && doc->live.topic != NULL &&
        is_leader_neighbor(doc->docs, &peer->id))
        gossip_prefer(doc->live.topic, &peer->id, true);
}

void members_add_to(struct doc *doc)
{
    const struct node_addr *at;
    size_t it = 0;

    while ((at = map_next(&doc->docs->members, &it, NULL)) != NULL)
        add_member(doc, at);
}

void members_neighbor(struct doc *doc, const struct node_id *id, bool is_up)
{
    struct docs *d = doc->docs;

    /* A non-member with a ticket for the leader must not learn the ids of the others. */
    if (!is_leader(doc) || (is_up && map_get(&d->members, id) == NULL))
        return;
    for (size_t i = 0; i < d->len; i++)
        if (d->at[i]->shared != NULL && d->at[i]->live.topic != NULL)
            gossip_prefer(d->at[i]->live.topic, id, is_up);
}

static void sync_with(struct docs *d, const struct node_id *id)
{
    for (size_t i = 0; i < d->len; i++)
        if (d->at[i]->shared != NULL)
            partners_sync(d->at[i], id);
}

void members_round(struct docs *d)
{
    const struct node_addr *at, *chosen = NULL;
    size_t it = 0;
    uint64_t n = 0;

    while ((at = map_next(&d->members, &it, NULL)) != NULL)
        if ((docs_is_consumer(d, NULL) || !docs_is_consumer(d, &at->id)) &&
            rng_below(++n) == 0)
            chosen = at;
    if (chosen != NULL && !d->feeds.upstream.is_subscribed)
        sync_with(d, &chosen->id);
}

static bool may_access(const struct doc *doc, struct doc_access a)
{
    const struct docs_config *cfg = &doc->docs->cfg;

    a.doc = &doc->row.id;
    a.is_shared = doc->shared != NULL;
    return !doc_is_lone(doc) &&
           (cfg->may_access == NULL || cfg->may_access(&a, cfg->access_arg));
}

bool members_may_read(const struct doc *doc, const struct node_id *peer,
                      bool is_chosen)
{
    return may_access(
        doc, (struct doc_access){.peer = peer, .is_chosen = is_chosen});
}

bool members_may_contact(const struct doc *doc, const struct node_id *peer)
{
    return may_access(
        doc, (struct doc_access){.peer = peer,
                                 .is_chosen = partners_is_origin(doc, peer),
                                 .is_hypothetical = true});
}

/* See free_name(). */
bool doc_is_of_former_cluster(const struct doc *doc)
{
    const struct docs *d = doc->docs;
    char name[DOC_NAME_MAX + 1], id[NODE_ID_SHORT_SIZE];

    node_id_short(&doc->row.id, id);
    for (size_t i = 0; i < d->cfg.shared_len; i++) {
        int len =
            snprintf(name, sizeof name, "%s-%s", d->cfg.shared[i].name, id);

        if (strncmp(doc->row.name, name, (size_t)len) == 0)
            return doc->shared == NULL;
    }
    return false;
}

bool members_may_write(const struct doc *doc, const struct node_id *peer)
{
    struct partner *p = map_get(&doc->partners.by_id, peer);
    /* A peer that got this far may read, so only the cluster's documents need the check. A node
     * cannot tell who may write in a cluster that it has left. If it joins again, the members
     * trust all its entries (authors.h). */
    bool is_allowed =
        doc->shared != NULL
            ? may_access(doc,
                         (struct doc_access){.peer = peer, .is_write = true})
            : !doc_is_of_former_cluster(doc) || partners_is_origin(doc, peer);

    if (!is_allowed && p != NULL)
        p->was_denied = true;
    return is_allowed;
}

void docs_check_access(struct docs *d)
{
    update_topics(d);
    for (size_t i = 0; i < d->len; i++) {
        struct doc *doc = d->at[i];
        struct partner *p;
        size_t it = 0;

        live_check_access(doc);
        while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
            partner_check_access(p);
    }
    purge_soon(d);
}

void members_clear(struct docs *d)
{
    void *at;
    size_t it = 0;

    while ((at = map_next(&d->members, &it, NULL)) != NULL)
        free(at);
    map_clear(&d->members);
}

/* The member may have been away: the documents that it had add it at once, else
 * they would retry it within a minute. */
static void add_to_docs(struct docs *d, const struct node_addr *peer)
{
    for (size_t i = 0; i < d->len; i++) {
        struct doc *doc = d->at[i];
        struct partner *p = map_get(&doc->partners.by_id, &peer->id);

        if (doc->shared != NULL || p != NULL)
            add_member(doc, peer);
        /* A member refuses that protocol only temporarily. */
        if (p != NULL)
            p->lacks_streams = false;
        /* Its entries arrived before its proof of membership. */
        if (p != NULL && p->was_denied) {
            p->was_denied = false;
            partners_sync(doc, &peer->id);
        }
    }
}

void docs_member(struct docs *d, const struct node_addr *peer, bool is_there)
{
    struct node_addr *at = map_get(&d->members, &peer->id);

    feeds_note_link(d, &peer->id, is_there);
    if (!is_there) {
        for (size_t i = 0; i < d->len && at != NULL; i++)
            if (d->at[i]->shared != NULL && d->at[i]->live.topic != NULL)
                gossip_remove_peer(d->at[i]->live.topic, &peer->id);
        map_remove(&d->members, &peer->id);
        free(at);
        return;
    }
    if (at != NULL)
        return;
    at = malloc(sizeof *at);
    if (at == NULL || map_set(&d->members, &peer->id, at) != ERR_OK) {
        log_warn(LOG_DOCS,
                 "cannot add a cluster member to a document: out of memory");
        free(at);
        return;
    }
    *at = *peer;
    add_to_docs(d, at);
}

/* ---- the documents of the cluster --------------------------------------*/

static void make_key(const char *secret, const char *name, struct key *out)
{
    struct hash seed;

    cluster_key(secret, "document", name, &seed);
    key_from_seed(seed.b, out);
}

struct doc *docs_shared(const struct docs *d, const char *name)
{
    LIST_FOREACH (it, tmp, &d->shared_docs) {
        struct doc *doc = LIST_ENTRY(it, struct doc, shared_node);

        if (strcmp(doc->shared, name) == 0)
            return doc;
    }
    return NULL;
}

const struct docs_shared *members_get_shared(const struct doc *doc)
{
    const struct docs_config *cfg = &doc->docs->cfg;

    for (size_t i = 0; doc->shared != NULL && i < cfg->shared_len; i++)
        if (strcmp(cfg->shared[i].name, doc->shared) == 0)
            return &cfg->shared[i];
    return NULL;
}

void members_find_lone(struct docs *d)
{
    struct key key;

    for (size_t i = 0; i < d->cfg.shared_len && i < DOCS_MAX_SHARED; i++) {
        make_key("", d->cfg.shared[i].name, &key);
        d->lone_ids[d->lone_len++] = key.id;
        key_wipe(&key);
    }
}

/* The documents of another cluster, one after the other:
 *
 *     the former one           ->  it gets another name, and keeps its entries
 *     make the document of this cluster, or find it from an earlier time
 *     takes_along: write the entries of the former one, page by page, by key */
struct docs_change {
    struct docs *docs;
    const char *secret;
    bool takes_along;
    size_t next;           /* of cfg.shared */
    struct doc *from, *to; /* held; NULL: none */
    struct doc_write *writes;
    size_t writes_len;
    struct buf keys; /* of `writes`, in a row */
    struct buf after;
    bool is_last;
    uint64_t left;
    struct errmsg em;
    docs_change_fn *done;
    void *arg;
};

/* Entries written at a time. */
#define PAGE 500

static void change_next(struct docs_change *x);
static void copy_page(struct docs_change *x);

static void drop_both(struct docs_change *x)
{
    if (x->from != NULL)
        doc_drop(x->from);
    if (x->to != NULL)
        doc_drop(x->to);
    x->from = x->to = NULL;
    x->after.len = 0;
}

bool docs_is_changing(const struct docs *d)
{
    return d->is_changing;
}

static void notify_cluster_changed(struct docs *d)
{
    LIST_FOREACH (it, tmp, &d->listeners) {
        struct docs_listener *l = LIST_ENTRY(it, struct docs_listener, list);

        if (l->cluster_changed != NULL)
            l->cluster_changed(l->arg);
    }
}

static void end_change(struct docs_change *x, enum err e)
{
    drop_both(x);
    if (x->left > 0)
        log_warn(LOG_DOCS,
                 "%" PRIu64
                 " entries were not copied from the documents of the former "
                 "cluster, because their values are not on this node",
                 x->left);
    x->docs->alive--;
    x->docs->is_changing = false;
    x->docs->ranks_announced = 0;
    value_index_forget_authors(x->docs);
    for (size_t i = 0; i < x->docs->len; i++)
        scope_track_authors(x->docs->at[i]);
    update_topics(x->docs);
    notify_cluster_changed(x->docs);
    x->done(e, &x->em, x->arg);
    buf_clear(&x->keys);
    buf_clear(&x->after);
    free(x->writes);
    free(x);
}

static void go_on(struct docs_change *x, enum err e)
{
    if (e == ERR_OK && x->docs->is_closing)
        e = ERR_CLOSED;
    if (e != ERR_OK) {
        end_change(x, e);
        return;
    }
    drop_both(x);
    x->next++;
    change_next(x);
}

static void on_written(enum err e, void *arg)
{
    struct docs_change *x = arg;

    for (size_t i = 0; i < x->writes_len; i++) {
        if (e == ERR_OK && x->writes[i].err != ERR_MISMATCH)
            e = x->writes[i].err;
    }
    if (e == ERR_OK && !x->is_last)
        copy_page(x);
    else
        go_on(x, e);
}

/* Are only this node's entries of the present document taken along? */
static bool takes_only_own(const struct docs_change *x)
{
    return doc_is_lone(x->from) &&
           x->docs->cfg.shared[x->next].takes_own_except != NULL;
}

static bool stays_behind(const struct docs_change *x, struct slice key)
{
    const char *prefix = x->docs->cfg.shared[x->next].takes_own_except;

    return takes_only_own(x) && key.len >= strlen(prefix) &&
           memcmp(key.ptr, prefix, strlen(prefix)) == 0;
}

/* The keys of a page are borrowed, so they are copied, and found again when `keys` does
 * not move any more. */
static enum err take_page(struct docs_change *x, const struct doc_page *page)
{
    size_t at = 0;
    enum err e = ERR_OK;

    x->keys.len = x->after.len = x->writes_len = 0;
    for (size_t i = 0; i < page->len && e == ERR_OK; i++) {
        const struct doc_item *item = &page->items[i];

        if (stays_behind(x, item->key))
            continue;
        if (!item->is_here) {
            x->left++;
            continue;
        }
        x->writes[x->writes_len++] =
            (struct doc_write){.key = {.len = item->key.len},
                               .content = DOC_HELD,
                               .hash = item->hash,
                               .size = item->size,
                               .only_if = DOC_IF_ABSENT};
        e = buf_add(&x->keys, item->key.ptr, item->key.len);
    }
    for (size_t i = 0; i < x->writes_len && e == ERR_OK; i++) {
        x->writes[i].key.ptr = x->keys.ptr + at;
        at += x->writes[i].key.len;
    }
    x->is_last = !page->more;
    if (e == ERR_OK && page->more)
        e = buf_add(&x->after, page->next.ptr, page->next.len);
    return e;
}

static void on_page(enum err e, const struct doc_page *page, void *arg)
{
    struct docs_change *x = arg;

    if (e == ERR_OK)
        e = take_page(x, page);
    if (e != ERR_OK || (x->writes_len == 0 && x->is_last))
        go_on(x, e);
    else if (x->writes_len == 0)
        copy_page(x);
    else
        doc_write(x->to, NULL, x->writes, x->writes_len, on_written, x);
}

static void copy_page(struct docs_change *x)
{
    struct doc_find f = {.after = {x->after.ptr, x->after.len},
                         .has_after = x->after.len > 0,
                         .limit = PAGE};
    struct node_id author;

    docs_default_author(x->docs, &author);
    f.author = takes_only_own(x) ? &author : NULL;
    doc_find(x->from, &f, on_page, x);
}

static void on_made(enum err e, struct doc *doc, bool is_new,
                    const struct errmsg *em, void *arg)
{
    struct docs_change *x = arg;

    if (e != ERR_OK) {
        x->em = *em;
        err_wrap(&x->em, "create the document %s",
                 x->docs->cfg.shared[x->next].name);
        go_on(x, e);
        return;
    }
    doc_table_set_shared(doc, x->docs->cfg.shared[x->next].name);
    if (!is_new) {
        members_set_role(doc);
        members_add_to(doc);
    }
    if (!x->takes_along || x->from == NULL) {
        go_on(x, ERR_OK);
        return;
    }
    doc_hold(doc);
    x->to = doc;
    copy_page(x);
}

static void make_new(struct docs_change *x)
{
    const char *shared = x->docs->cfg.shared[x->next].name;
    char other[DOC_NAME_MAX + 1], id[NODE_ID_SHORT_SIZE];
    struct making_config cfg = {.name = shared, .shared = shared};
    const struct doc *named = docs_find(x->docs, shared);
    struct key key;

    make_key(x->secret, shared, &key);
    cfg.id = key.id;
    cfg.key = &key;
    if (named != NULL && !node_id_equal(&named->row.id, &key.id)) {
        node_id_short(&key.id, id);
        snprintf(other, sizeof other, "%.200s-%s", shared, id);
        cfg.name = other;
    }
    making_start(x->docs, &cfg, on_made, x);
    key_wipe(&key);
}

static void on_renamed(enum err e, struct doc *doc, bool is_new,
                       const struct errmsg *em, void *arg)
{
    struct docs_change *x = arg;

    if (e != ERR_OK) {
        x->em = *em;
        go_on(x, e);
        return;
    }
    doc_table_set_shared(doc, NULL);
    members_set_role(doc);
    make_new(x);
}

/* Rename a document that belongs to another cluster; its entries stay. */
static void free_name(struct docs_change *x, struct doc *doc)
{
    char name[DOC_NAME_MAX + 1], id[NODE_ID_SHORT_SIZE];
    struct making_config cfg = {.id = doc->row.id, .name = name};

    node_id_short(&doc->row.id, id);
    snprintf(name, sizeof name, "%.200s-%s", doc->row.name, id);
    log_info(LOG_DOCS,
             "the cluster of this node has changed: the former document %s is "
             "renamed to %s",
             doc->row.name, name);
    doc_hold(doc);
    x->from = doc;
    making_start(x->docs, &cfg, on_renamed, x);
}

/* The document that gives its place to that with the id `now`; NULL: none. */
static struct doc *find_former(const struct docs_change *x,
                               const struct node_id *now)
{
    const struct docs_shared *s = &x->docs->cfg.shared[x->next];
    struct doc *doc = docs_shared(x->docs, s->name);

    if (doc == NULL && !s->gives_way)
        doc = docs_find(x->docs, s->name);
    return doc != NULL && !node_id_equal(&doc->row.id, now) ? doc : NULL;
}

static void change_next(struct docs_change *x)
{
    struct docs *d = x->docs;
    struct doc *doc, *former;
    struct key key;

    if (d->cfg.is_alone || x->next == d->cfg.shared_len) {
        end_change(x, ERR_OK);
        return;
    }
    make_key(x->secret, d->cfg.shared[x->next].name, &key);
    doc = doc_table_get(d, &key.id);
    former = find_former(x, &key.id);
    if (former != NULL) {
        free_name(x, former);
    } else if (doc == NULL) {
        make_new(x);
    } else {
        doc_set_key(doc, &key);
        doc_table_set_shared(doc, d->cfg.shared[x->next].name);
        members_set_role(doc);
        go_on(x, ERR_OK);
    }
    key_wipe(&key);
}

void docs_change_cluster(struct docs *d, const char *secret, bool takes_along,
                         docs_change_fn *done, void *arg)
{
    struct docs_change *x = calloc(1, sizeof *x);

    if (x != NULL)
        x->writes = calloc(PAGE, sizeof *x->writes);
    if (x == NULL || x->writes == NULL) {
        free(x);
        done(ERR_NOMEM, &(struct errmsg){0}, arg);
        return;
    }
    x->docs = d;
    x->secret = secret;
    x->takes_along = takes_along;
    x->done = done;
    x->arg = arg;
    buf_init(&x->keys, PAGE * DOC_WRITE_KEY_MAX);
    buf_init(&x->after, 1u << 16);
    d->alive++;
    d->is_changing = true;
    feeds_update(d);
    d->cfg.cluster_secret = secret;
    change_next(x);
}

/* ---- at the start ---------------------------------------------------------*/

struct docs_change_result {
    bool is_done;
    enum err e;
    struct errmsg em;
};

static void on_changed(enum err e, const struct errmsg *em, void *arg)
{
    struct docs_change_result *r = arg;

    r->is_done = true;
    r->e = e;
    r->em = *em;
}

enum err members_make_docs(struct docs *d, struct errmsg *em)
{
    struct docs_change_result r = {0};

    docs_change_cluster(d, d->cfg.cluster_secret, false, on_changed, &r);
    while (!r.is_done)
        loop_run_once(d->cfg.loop, 100);
    if (r.e != ERR_OK)
        err_set(em, "%s", r.em.text);
    return r.e;
}
