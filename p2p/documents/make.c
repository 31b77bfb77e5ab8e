/* Making, joining, sharing and deleting documents.
 *
 *     docs_create: random key ─┐
 *     docs_join: ticket ───────┴> making_start -> key file, row, the ticket's
 *                                 nodes (store thread)
 *                                 -> table -> topic and first sync -> done
 *     docs_delete: out of the table -> row marked "deleted" -> entries, in
 *                                 steps -> key file -> done
 *
 * The key file is written before the row, and removed after the last entry: a
 * document without its secret could never be written again. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "documents/documents_int.h"
#include "documents/ticket.h"
#include "gossip/gossip.h"

/* ---- making ------------------------------------------------------------*/

struct making {
    struct defer defer; /* for an answer without the store */
    struct docs *docs;
    char dir[KEYRING_PATH_SIZE];
    struct doc_row row;
    struct key key;
    bool has_key, is_new;
    const char *shared;
    struct node_addr nodes[DOC_TICKET_NODES]; /* without this node */
    size_t nodes_len;
    struct errmsg em;
    enum err e;
    docs_done_fn *done;
    void *arg;
};

static void finish_making(struct making *m, enum err e, struct doc *doc)
{
    m->done(e, e == ERR_OK ? doc : NULL, e == ERR_OK && m->is_new, &m->em,
            m->arg);
    m->docs->alive--;
    key_wipe(&m->key);
    free(m);
}

static void add_nodes(const struct making *m, struct doc *doc)
{
    for (size_t i = 0; i < m->nodes_len; i++) {
        (void)partner_rows_add_origin(doc->known, &doc->known_len,
                                      &m->nodes[i]);
        live_add_peer(doc, &m->nodes[i]);
        partners_sync_at(doc, &m->nodes[i], true);
    }
}

static enum err add_document(struct making *m, struct doc **out)
{
    struct docs *d = m->docs;
    struct doc *doc = doc_new(d, &m->row);
    struct doc_event e = {.news = DOC_CREATED, .doc = &m->row.id};
    enum err err;

    if (doc == NULL)
        return ERR_NOMEM;
    err = doc_table_add(d, doc);
    if (err != ERR_OK) {
        doc_drop(doc);
        return err;
    }
    doc_table_set_shared(doc, m->shared);
    doc_open(doc);
    docs_notify(d, &e);
    *out = doc;
    return ERR_OK;
}

static enum err apply_making(struct making *m, struct doc **out)
{
    struct docs *d = m->docs;
    struct doc *doc = doc_table_get(d, &m->row.id);
    enum err e = ERR_OK;

    m->is_new = doc == NULL;
    if (m->has_key && m->shared == NULL)
        e = keyring_add(&d->keys, KEYRING_DOC, &m->key);
    if (e == ERR_OK && doc == NULL)
        e = add_document(m, &doc);
    if (e != ERR_OK)
        return e;
    if (m->has_key)
        doc_set_key(doc, &m->key);
    memcpy(doc->row.name, m->row.name, sizeof doc->row.name);
    doc_table_sort(d);
    add_nodes(m, doc);
    *out = doc;
    return ERR_OK;
}

static void on_made(enum err e, void *arg)
{
    struct making *m = arg;
    struct doc *doc = NULL;

    if (m->docs->is_closing)
        e = ERR_CLOSED;
    if (e == ERR_OK)
        e = apply_making(m, &doc);
    if (e == ERR_EXISTS && doc_table_get(m->docs, &m->row.id) == NULL &&
        docs_find(m->docs, m->row.name) == NULL) {
        err_set(&m->em, "the document is being deleted; try again in a moment");
        e = ERR_BUSY;
    }
    finish_making(m, e, doc);
}

/* The node may restart before its first sync, and then knows no other way to find the document. */
static enum err save_origins(struct db *db, const struct making *m)
{
    struct doc_peer rows[DOC_PEERS];
    size_t len = 0;
    enum err e = doc_peer_list(db, m->row.number, rows, &len);

    for (size_t i = 0; i < m->nodes_len && e == ERR_OK; i++) {
        const struct doc_peer *row =
            partner_rows_add_origin(rows, &len, &m->nodes[i]);

        if (row != NULL)
            e = doc_peer_save(db, m->row.number, row);
    }
    return e;
}

static enum err make_step(struct db *db, void *arg)
{
    struct making *m = arg;
    enum err e = ERR_OK;

    if (m->has_key && m->shared == NULL)
        e = keyring_save(m->dir, KEYRING_DOC, &m->key, &m->em);
    if (e == ERR_OK)
        e = doc_save(db, &m->row);
    return e == ERR_OK ? save_origins(db, m) : e;
}

static void set_row(struct making *m, const struct making_config *cfg)
{
    const struct doc *doc = doc_table_get(m->docs, &cfg->id);

    if (doc != NULL)
        m->row = doc->row;
    else
        m->row = (struct doc_row){.id = cfg->id, .created_ms = clock_wall_ms()};
    if (cfg->name[0] != '\0')
        snprintf(m->row.name, sizeof m->row.name, "%s", cfg->name);
}

static struct making *new_making(struct docs *d, docs_done_fn *done, void *arg)
{
    struct making *m = calloc(1, sizeof *m);

    if (m == NULL) {
        done(ERR_NOMEM, NULL, false, &(struct errmsg){0}, arg);
        return NULL;
    }
    m->docs = d;
    m->done = done;
    m->arg = arg;
    d->alive++;
    return m;
}

void making_start(struct docs *d, const struct making_config *cfg,
                  docs_done_fn *done, void *arg)
{
    struct making *m = new_making(d, done, arg);

    if (m == NULL)
        return;
    memcpy(m->dir, d->keys.dir, sizeof m->dir);
    set_row(m, cfg);
    m->has_key = cfg->key != NULL;
    if (m->has_key)
        m->key = *cfg->key;
    m->shared = cfg->shared;
    for (size_t i = 0; i < cfg->nodes_len && i < DOC_TICKET_NODES; i++)
        if (!node_id_equal(&cfg->nodes[i].id, &d->cfg.self))
            m->nodes[m->nodes_len++] = cfg->nodes[i];
    store_step(d->cfg.store, STORE_WRITE, make_step, on_made, m);
}

/* ---- answers without the store -----------------------------------------*/

static void on_answer(struct defer *defer)
{
    struct making *m = LIST_ENTRY(defer, struct making, defer);

    finish_making(m, m->e, doc_table_get(m->docs, &m->row.id));
}

/* `doc` NULL: it failed. */
static void answer_later(struct docs *d, enum err e, const struct doc *doc,
                         const struct errmsg *em, docs_done_fn *done, void *arg)
{
    struct making *m = new_making(d, done, arg);

    if (m == NULL)
        return;
    if (doc != NULL)
        m->row = doc->row;
    m->e = e;
    m->em = *em;
    m->defer.fn = on_answer;
    loop_defer(d->cfg.loop, &m->defer);
}

static enum err check_name(const char *name, struct errmsg *em)
{
    size_t len = strlen(name);
    struct node_id id;

    if (len > DOC_NAME_MAX)
        err_set(em, "the name must have at most %d bytes", DOC_NAME_MAX);
    else if (!utf8_is_text(name, len) || strchr(name, '/') != NULL)
        err_set(em,
                "the name must be UTF-8 without slashes or control characters");
    else if (len == NODE_ID_HEX_SIZE - 1 &&
             node_id_parse(name, &id, NULL) != ERR_PARSE)
        err_set(em, "the name must not look like an id");
    else
        return ERR_OK;
    return ERR_INVALID;
}

static enum err check_room(const struct docs *d, struct errmsg *em)
{
    if (d->is_closing)
        return ERR_CLOSED;
    if (d->len < d->cfg.max_docs)
        return ERR_OK;
    err_set(em, "this node already has the maximum of %zu documents", d->len);
    return ERR_LIMIT;
}

/* ---- create, join, share -----------------------------------------------*/

/* Two calls with one name can run at once. The second one gets ERR_EXISTS from
 * the store, and the document that the first one made. */
struct creation {
    struct docs *docs;
    char name[DOC_NAME_MAX + 1];
    docs_done_fn *done;
    void *arg;
};

static void on_created(enum err e, struct doc *doc, bool is_new,
                       const struct errmsg *em, void *arg)
{
    struct creation *a = arg;

    if (e == ERR_EXISTS) {
        doc = docs_find(a->docs, a->name);
        e = doc != NULL ? ERR_OK : e;
        is_new = false;
    }
    a->done(e, doc, is_new, em, a->arg);
    free(a);
}

void docs_create(struct docs *d, const char *name, docs_done_fn *done,
                 void *arg)
{
    struct making_config cfg = {.name = name};
    struct errmsg em = {0};
    struct doc *doc = docs_find(d, name);
    enum err e = check_name(name, &em);
    struct creation *a;
    struct key key;

    if (e == ERR_OK && doc == NULL)
        e = check_room(d, &em);
    if (e != ERR_OK || doc != NULL) {
        answer_later(d, e, e == ERR_OK ? doc : NULL, &em, done, arg);
        return;
    }
    a = calloc(1, sizeof *a);
    if (a == NULL) {
        done(ERR_NOMEM, NULL, false, &em, arg);
        return;
    }
    *a = (struct creation){.docs = d, .done = done, .arg = arg};
    snprintf(a->name, sizeof a->name, "%s", name);
    key_generate(&key);
    cfg.id = key.id;
    cfg.key = &key;
    making_start(d, &cfg, on_created, a);
    key_wipe(&key);
}

void docs_join(struct docs *d, const char *ticket, const char *name,
               docs_done_fn *done, void *arg)
{
    struct doc_ticket *t = malloc(sizeof *t);
    struct errmsg em = {0};
    struct key key;
    enum err e = t == NULL ? ERR_NOMEM : check_name(name, &em);

    if (e == ERR_OK)
        e = doc_ticket_parse(ticket, t, &em);
    if (e == ERR_OK && members_is_lone(d, &t->doc)) {
        err_set(&em, "the ticket names a shared document of a node without a "
                     "cluster, which only that node can use");
        e = ERR_INVALID;
    }
    if (e == ERR_OK && doc_table_get(d, &t->doc) == NULL)
        e = check_room(d, &em);
    if (e != ERR_OK) {
        answer_later(d, e, NULL, &em, done, arg);
    } else {
        struct making_config cfg = {
            .id = t->doc, .name = name, .nodes = t->nodes, .nodes_len = t->len};

        if (t->can_write) {
            key_from_seed(t->seed, &key);
            cfg.key = &key;
        }
        making_start(d, &cfg, done, arg);
        key_wipe(&key);
        doc_ticket_wipe(t);
    }
    free(t);
}

enum err doc_check_share(const struct doc *doc, bool may_write,
                         struct errmsg *em)
{
    if (doc_is_lone(doc)) {
        err_set(em,
                "every node without a cluster knows the keys of %s, so it "
                "stays on this node",
                doc->row.name);
        return ERR_CONFLICT;
    }
    if (may_write && (!doc->may_write || doc_is_limited(doc)))
        return ERR_ACCESS;
    if (may_write && (doc->shared != NULL || doc_is_of_former_cluster(doc))) {
        err_set(em,
                "only the members of its cluster may write %s, so it can be "
                "shared only for reading",
                doc->row.name);
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

enum err doc_share(const struct doc *doc, bool may_write,
                   enum node_addr_layout layout, char **out, struct errmsg *em)
{
    enum err e = doc_check_share(doc, may_write, em);
    struct doc_ticket *t;

    if (e != ERR_OK)
        return e;
    t = calloc(1, sizeof *t);
    *out = malloc(DOC_TICKET_TEXT_SIZE);
    if (t == NULL || *out == NULL) {
        free(t);
        free(*out);
        return ERR_NOMEM;
    }
    t->doc = doc->row.id;
    t->can_write = may_write;
    if (may_write)
        memcpy(t->seed, doc->key.secret, sizeof t->seed);
    t->layout = layout;
    t->len = 1;
    node_addr_init(&t->nodes[0], &doc->docs->cfg.self);
    docs_own_addrs(doc->docs, &t->nodes[0]);
    doc_ticket_format(t, *out);
    doc_ticket_wipe(t);
    free(t);
    /* Until now, this node may have ignored the other guests of its sharer. */
    if (doc->live.topic != NULL)
        gossip_rejoin(doc->live.topic);
    return ERR_OK;
}

/* ---- deleting ----------------------------------------------------------*/

#define DELETED_EACH 500 /* entries in a step */

/* Stands in the place of the policy; no policy has this text. */
static const char deleted_mark[] = "deleted";

struct deleting {
    struct docs *docs;
    char dir[KEYRING_PATH_SIZE];
    struct doc_row row;
    bool is_marked, is_gone;
    struct defer refusal;
    store_done_fn *done; /* may be NULL */
    void *arg;
};

bool deleting_is(const struct doc_row *row)
{
    return strcmp(row->policy, deleted_mark) == 0;
}

static struct deleting *new_deleting(struct docs *d, const struct doc_row *row,
                                     store_done_fn *done, void *arg)
{
    struct deleting *x = calloc(1, sizeof *x);

    if (x == NULL) {
        if (done != NULL)
            done(ERR_NOMEM, arg);
        return NULL;
    }
    *x = (struct deleting){.docs = d, .row = *row, .done = done, .arg = arg};
    d->alive++;
    return x;
}

static void finish_deleting(struct deleting *x, enum err e)
{
    if (x->done != NULL)
        x->done(e, x->arg);
    x->docs->alive--;
    free(x);
}

static enum err delete_step(struct db *db, void *arg)
{
    struct deleting *x = arg;

    if (!x->is_marked)
        return doc_save(db, &x->row);
    return doc_delete(db, x->row.number, DELETED_EACH, &x->is_gone);
}

static void on_deleted(enum err e, void *arg)
{
    struct deleting *x = arg;
    struct docs *d = x->docs;

    x->is_marked = true;
    if (e == ERR_OK && !x->is_gone && !d->is_closing) {
        store_step(d->cfg.store, STORE_WRITE, delete_step, on_deleted, x);
        return;
    }
    if (x->is_gone)
        keyring_drop(x->dir, KEYRING_DOC, &x->row.id);
    if (e != ERR_OK)
        log_error(LOG_DOCS,
                  "cannot delete a document: %s; the deletion resumes when the "
                  "node restarts",
                  err_text(e));
    finish_deleting(x, e);
}

void deleting_start(struct docs *d, const struct doc_row *row,
                    store_done_fn *done, void *arg)
{
    struct deleting *x = new_deleting(d, row, done, arg);

    if (x == NULL)
        return;
    memcpy(x->dir, d->keys.dir, sizeof x->dir);
    x->row.name[0] = '\0';
    snprintf(x->row.policy, sizeof x->row.policy, "%s", deleted_mark);
    store_step(d->cfg.store, STORE_WRITE, delete_step, on_deleted, x);
}

static void on_refusal(struct defer *defer)
{
    finish_deleting(LIST_ENTRY(defer, struct deleting, refusal), ERR_CONFLICT);
}

void docs_delete(struct docs *d, struct doc *doc, store_done_fn *done,
                 void *arg)
{
    struct doc_event e = {.news = DOC_DELETED, .doc = &doc->row.id};

    if (doc->shared != NULL) {
        struct deleting *x = new_deleting(d, &doc->row, done, arg);

        if (x != NULL) {
            x->refusal.fn = on_refusal;
            loop_defer(d->cfg.loop, &x->refusal);
        }
        return;
    }
    doc_table_remove(d, doc);
    keyring_remove(&d->keys, KEYRING_DOC, &doc->row.id);
    docs_notify(d, &e);
    deleting_start(d, &doc->row, done, arg);
    doc_close(doc);
}
