/* Who may read the blobs and documents of this node, and the tickets that open some of
 * them to everybody.
 *
 * Requests of iroh's protocols carry nothing but a hash or the id of a document, so a
 * ticket opens what it names to all who know that, until it ends. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "base/workers.h"
#include "peers/peers.h"
#include "server/audit.h"
#include "server/node.h"
#include "server/node_cluster.h"
#include "store/blob.h"
#include "store/store.h"

#define MAGIC "firn-access"
#define VERSION 1u
#define FILE_MAX (4u << 20)

/* A longer list of children is not kept in memory: 32 MiB. */
#define MAX_CHILDREN (1u << 20)

/* A peer that asks for the same again is told of once in this time. */
#define REFUSED_MS 60000

/* ---- the file -----------------------------------------------------------
 *
 *     firn-access 1
 *     peers anyone | members            none: as the setting says
 *     peers closed | nobody             ACCESS_CLOSED; an empty list
 *     node ID                           any number of them: only these
 *     ticket blob|list|doc ID MADE EXPIRES */

static const char *const kinds[] = {"blob", "list", "doc"};

static const char *kind_of(const struct access_ticket *t)
{
    return kinds[t->is_doc ? 2 : t->is_sequence ? 1 : 0];
}

static void path_of(const struct node *n, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/access", n->data_dir);
}

static enum err put_nodes(const struct node_access *a, struct buf *out)
{
    char id[NODE_ID_HEX_SIZE];
    enum err e = ERR_OK;

    if (a->rule == ACCESS_ANYONE || a->rule == ACCESS_MEMBERS)
        return buf_printf(out, "peers %s\n",
                          a->rule == ACCESS_ANYONE ? "anyone" : "members");
    if (a->rule != ACCESS_DEFAULT && a->nodes_len == 0)
        return buf_printf(out, "peers %s\n",
                          a->rule == ACCESS_CLOSED ? "closed" : "nobody");
    for (size_t i = 0; i < a->nodes_len && e == ERR_OK; i++) {
        node_id_hex(&a->nodes[i], id);
        e = buf_printf(out, "node %s\n", id);
    }
    return e;
}

static enum err save(const struct node *n)
{
    const struct node_access *a = &n->access;
    char path[PATH_MAX + 16], id[HASH_TEXT_SIZE];
    struct buf text;
    enum err e;

    path_of(n, path);
    buf_init(&text, FILE_MAX);
    e = buf_printf(&text, "%s %u\n", MAGIC, VERSION);
    if (e == ERR_OK)
        e = put_nodes(a, &text);
    for (size_t i = 0; i < a->tickets_len && e == ERR_OK; i++) {
        const struct access_ticket *t = &a->tickets[i];

        hash_format(&t->id, id);
        e = buf_printf(&text, "ticket %s %s %" PRIu64 " %" PRIu64 "\n",
                       kind_of(t), id, t->made_ms, t->expires_ms);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    if (e != ERR_OK)
        log_error(LOG_NODE, "save %s: %s", path, err_text(e));
    return e;
}

/* ---- tickets ------------------------------------------------------------*/

static struct access_ticket *find_ticket(const struct node_access *a,
                                         const struct hash *id)
{
    for (size_t i = 0; i < a->tickets_len; i++)
        if (hash_equal(&a->tickets[i].id, id))
            return &a->tickets[i];
    return NULL;
}

static void drop_ticket(struct node_access *a, struct access_ticket *t)
{
    free(t->children);
    *t = a->tickets[--a->tickets_len];
}

static enum err put_ticket(struct node_access *a, const struct access_ticket *t)
{
    struct access_ticket *more;

    if (a->tickets_len == ACCESS_MAX_TICKETS)
        return ERR_LIMIT;
    more = reallocarray(a->tickets, a->tickets_len + 1, sizeof *more);
    if (more == NULL)
        return ERR_NOMEM;
    a->tickets = more;
    more[a->tickets_len] = *t;
    more[a->tickets_len].is_reading = false;
    more[a->tickets_len].children = NULL;
    more[a->tickets_len++].children_len = 0;
    return ERR_OK;
}

static void drop_expired(struct node_access *a)
{
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = a->tickets_len; i-- > 0;)
        if (a->tickets[i].expires_ms <= now_ms)
            drop_ticket(a, &a->tickets[i]);
}

/* The blobs that a sequence lists: copied on the loop, sorted on a worker, since there can
 * be a million. */
struct ticket_reading {
    struct work work;
    struct node *node;
    struct hash id;
    struct hash *children;
    size_t len;
};

static int by_hash(const void *a, const void *b)
{
    return hash_compare(a, b);
}

static void sort_children(struct work *w)
{
    struct ticket_reading *r = LIST_ENTRY(w, struct ticket_reading, work);

    qsort(r->children, r->len, sizeof *r->children, by_hash);
}

static void end_reading(struct ticket_reading *r)
{
    struct access_ticket *t = find_ticket(&r->node->access, &r->id);

    if (t != NULL && t->is_reading) {
        t->is_reading = false;
        t->children = r->children;
        t->children_len = r->len;
        r->children = NULL;
    }
    free(r->children);
    free(r);
}

static void on_sorted(struct work *w)
{
    end_reading(LIST_ENTRY(w, struct ticket_reading, work));
}

/* One that is damaged opens at worst a wrong hash. */
static void on_sequence(enum err e, struct blob *b, void *arg)
{
    struct ticket_reading *r = arg;
    bool is_proven;

    if (e == ERR_OK && blob_is_complete(b) && blob_data(b) != NULL) {
        r->len = blob_size(b, &is_proven) / HASH_SIZE;
        r->len = r->len < MAX_CHILDREN ? r->len : MAX_CHILDREN;
        r->children = malloc(r->len * HASH_SIZE + 1);
    }
    if (r->children != NULL) {
        memcpy(r->children, blob_data(b), r->len * HASH_SIZE);
        workers_submit(r->node->workers, &r->work);
    } else {
        end_reading(r);
    }
    blob_unref(b);
}

static void read_children(struct node *n, struct access_ticket *t)
{
    struct ticket_reading *r;

    if (!t->is_sequence || t->children != NULL || t->is_reading)
        return;
    r = calloc(1, sizeof *r);
    if (r == NULL)
        return;
    r->work = (struct work){.run = sort_children, .done = on_sorted};
    r->node = n;
    r->id = t->id;
    t->is_reading = true;
    store_get(n->store, &r->id, on_sequence, r);
}

enum err node_access_add_ticket(struct node *n, const struct access_ticket *t)
{
    struct node_access *a = &n->access;
    struct access_ticket *old;
    enum err e = ERR_OK;

    if (node_access_rule(n) == ACCESS_ANYONE)
        return ERR_OK;
    drop_expired(a);
    old = find_ticket(a, &t->id);
    if (old == NULL) {
        e = put_ticket(a, t);
    } else {
        old->is_sequence |= t->is_sequence;
        if (old->expires_ms < t->expires_ms)
            old->expires_ms = t->expires_ms;
    }
    if (e != ERR_OK)
        return e;
    read_children(n, find_ticket(a, &t->id));
    return save(n);
}

enum err node_access_withdraw(struct node *n, const struct hash *id)
{
    struct access_ticket *t = find_ticket(&n->access, id);

    if (t == NULL)
        return ERR_NOT_FOUND;
    drop_ticket(&n->access, t);
    node_access_check(n);
    return save(n);
}

static bool is_child(const struct access_ticket *t, const struct hash *id)
{
    return t->children_len > 0 && bsearch(id, t->children, t->children_len,
                                          sizeof *id, by_hash) != NULL;
}

static bool has_ticket(struct node *n, const struct hash *id, bool is_doc)
{
    const struct node_access *a = &n->access;
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < a->tickets_len; i++) {
        struct access_ticket *t = &a->tickets[i];

        if (t->is_doc != is_doc || t->expires_ms <= now_ms)
            continue;
        if (hash_equal(&t->id, id) || is_child(t, id))
            return true;
        /* For the next request: its sequence was not here before. */
        read_children(n, t);
    }
    return false;
}

/* ---- the rule -----------------------------------------------------------*/

enum access_rule node_access_rule(const struct node *n)
{
    /* Without a cluster, MEMBERS admits the local network. */
    if (n->access.rule == ACCESS_CLOSED)
        return node_has_cluster(n) ? ACCESS_MEMBERS : ACCESS_LIST;
    if (n->access.rule != ACCESS_DEFAULT)
        return n->access.rule;
    return n->cluster.now != NULL ? ACCESS_MEMBERS : ACCESS_ANYONE;
}

static bool is_listed(const struct node_access *a, const struct node_id *id)
{
    for (size_t i = 0; i < a->nodes_len; i++)
        if (node_id_equal(&a->nodes[i], id))
            return true;
    return false;
}

struct acl_peer node_acl_peer(const struct node *n, const struct node_id *id)
{
    struct acl_peer peer = {.cluster = ACL_CLUSTER_NONE,
                            .rule = node_access_rule(n),
                            .standing = ACL_NON_MEMBER,
                            .is_listed = is_listed(&n->access, id)};

    if (node_has_cluster(n))
        peer.cluster =
            n->cluster.now != NULL ? ACL_CLUSTER_LIST : ACL_CLUSTER_SECRET;
    if (node_is_member(n, id))
        peer.standing =
            peer.cluster == ACL_CLUSTER_NONE ? ACL_NEIGHBOUR : ACL_MEMBER;
    else if (n->cluster.now != NULL &&
             members_was_removed(n->cluster.now->members, id))
        peer.standing = ACL_REMOVED;
    return peer;
}

static bool is_trusted(const struct node_id *peer, void *arg)
{
    const struct node *n = arg;

    switch (node_access_rule(n)) {
    case ACCESS_MEMBERS:
        return node_is_member(n, peer);
    case ACCESS_LIST:
        return is_listed(&n->access, peer);
    default:
        return true;
    }
}

static bool was_told(struct node_access *a, const struct node_id *peer,
                     const struct hash *id)
{
    uint64_t now_ms = clock_mono_ms();

    for (size_t i = 0; i < ACCESS_REFUSED; i++)
        if (a->refused[i].told_ms != 0 &&
            now_ms - a->refused[i].told_ms < REFUSED_MS &&
            node_id_equal(&a->refused[i].peer, peer) &&
            hash_equal(&a->refused[i].id, id))
            return true;
    a->refused[a->refused_next].peer = *peer;
    a->refused[a->refused_next].id = *id;
    a->refused[a->refused_next].told_ms = now_ms;
    a->refused_next = (a->refused_next + 1) % ACCESS_REFUSED;
    return false;
}

static void tell_refused(struct node *n, const struct node_id *peer,
                         const struct hash *id, bool is_doc)
{
    char who[NODE_ID_HEX_SIZE], what[HASH_TEXT_SIZE];

    if (was_told(&n->access, peer, id))
        return;
    node_id_hex(peer, who);
    hash_format(id, what);
    audit_add(n->audit, &(struct audit_entry){.by = "peer",
                                              .name = who,
                                              .action = is_doc ? "readDocument"
                                                               : "readBlob",
                                              .target = what,
                                              .is_refused = true});
    if (n->watch.refused != NULL)
        n->watch.refused(peer, id, is_doc, n->watch.arg);
}

enum err node_may_read_blob(const struct node_id *peer, const struct hash *h,
                            void *arg)
{
    struct node *n = arg;

    if (is_trusted(peer, n) || has_ticket(n, h, false))
        return ERR_OK;
    tell_refused(n, peer, h, false);
    return node_is_member(n, peer) ? ERR_ACCESS : ERR_NOT_FOUND;
}

bool node_may_read_doc(const struct node_id *doc, const struct node_id *peer,
                       void *arg)
{
    struct node *n = arg;
    struct hash id;

    memcpy(id.b, doc->b, sizeof id.b);
    if (is_trusted(peer, n) || has_ticket(n, &id, true))
        return true;
    tell_refused(n, peer, &id, true);
    return false;
}

/* Who was not trusted before either has a ticket, and stays if it is still open. */
static bool may_stay(const struct node_id *id, void *arg)
{
    const struct node *n = arg;

    return is_trusted(id, arg) ||
           (n->access.tickets_len > 0 &&
            (n->cluster.now == NULL ||
             !members_was_removed(n->cluster.now->members, id)));
}

void node_access_check(struct node *n)
{
    if (n->peers != NULL)
        peers_check_conns(n->peers, may_stay, n);
}

enum err node_access_set(struct node *n, enum access_rule rule,
                         const struct node_id *nodes, size_t len)
{
    struct node_access *a = &n->access;
    struct node_id *copy;

    if (len > ACCESS_MAX_NODES)
        return ERR_LIMIT;
    copy = reallocarray(NULL, len + 1, sizeof *copy);
    if (copy == NULL)
        return ERR_NOMEM;
    if (len > 0)
        memcpy(copy, nodes, len * sizeof *copy);
    free(a->nodes);
    a->rule = rule;
    a->nodes = copy;
    a->nodes_len = len;
    if (n->peers != NULL)
        peers_check_conns(n->peers, is_trusted, n);
    return save(n);
}

/* ---- opening ------------------------------------------------------------*/

static enum err add_node(struct node_access *a, const char *text,
                         struct errmsg *em)
{
    struct node_id id;
    struct node_id *more;
    enum err e = node_id_parse(text, &id, em);

    if (e != ERR_OK)
        return ERR_INVALID;
    if (a->nodes_len == ACCESS_MAX_NODES)
        return ERR_LIMIT;
    more = reallocarray(a->nodes, a->nodes_len + 1, sizeof *more);
    if (more == NULL)
        return ERR_NOMEM;
    a->nodes = more;
    more[a->nodes_len++] = id;
    a->rule = ACCESS_LIST;
    return ERR_OK;
}

static enum err read_ticket(struct node_access *a, const char *text)
{
    char kind[8], id[HASH_TEXT_SIZE];
    struct access_ticket t = {0};

    if (sscanf(text, "%7s %64s %" SCNu64 " %" SCNu64, kind, id, &t.made_ms,
               &t.expires_ms) != 4 ||
        hash_parse(id, &t.id) != ERR_OK)
        return ERR_CORRUPT;
    t.is_doc = strcmp(kind, kinds[2]) == 0;
    t.is_sequence = strcmp(kind, kinds[1]) == 0;
    return put_ticket(a, &t);
}

static enum err read_line(struct node_access *a, char *line)
{
    char *value = line + strcspn(line, " ");

    line[strcspn(line, "\n")] = '\0';
    if (*value == ' ')
        *value++ = '\0';
    if (strcmp(line, "node") == 0)
        return add_node(a, value, NULL) == ERR_OK ? ERR_OK : ERR_CORRUPT;
    if (strcmp(line, "ticket") == 0)
        return read_ticket(a, value);
    if (strcmp(line, "peers") != 0)
        return ERR_CORRUPT;
    a->rule = strcmp(value, "anyone") == 0   ? ACCESS_ANYONE
              : strcmp(value, "closed") == 0 ? ACCESS_CLOSED
              : strcmp(value, "nobody") == 0 ? ACCESS_LIST
                                             : ACCESS_MEMBERS;
    return ERR_OK;
}

static enum err read_file(struct node_access *a, FILE *f)
{
    char line[256];
    unsigned version = 0;
    enum err e = ERR_OK;

    if (fgets(line, sizeof line, f) == NULL ||
        sscanf(line, MAGIC " %u", &version) != 1)
        return ERR_CORRUPT;
    if (version > VERSION)
        return ERR_NEWER;
    while (e == ERR_OK && fgets(line, sizeof line, f) != NULL)
        e = read_line(a, line);
    return e == ERR_OK && ferror(f) ? ERR_IO : e;
}

/* "anyone", "members", or ids. */
static enum err read_setting(struct node *n, struct errmsg *em)
{
    const struct config_texts *t = &n->config->access_peers;
    enum err e = ERR_OK;

    if (t->len == 1 && strcmp(t->at[0], "anyone") == 0)
        n->access.rule = ACCESS_ANYONE;
    else if (t->len == 1 && strcmp(t->at[0], "members") == 0)
        n->access.rule = ACCESS_MEMBERS;
    else
        for (size_t i = 0; i < t->len && e == ERR_OK; i++)
            e = add_node(&n->access, t->at[i], em);
    if (e != ERR_OK)
        err_wrap(em, "access.peers takes anyone, members, or ids of nodes");
    return e;
}

enum err node_access_open(struct node *n, struct errmsg *em)
{
    char path[PATH_MAX + 16];
    enum err e = ERR_OK;
    FILE *f;

    path_of(n, path);
    f = fopen(path, "re");
    if (f != NULL) {
        e = read_file(&n->access, f);
        fclose(f);
    } else if (errno != ENOENT) {
        e = err_from_errno(errno);
    }
    if (e != ERR_OK) {
        err_set(em, "read %s: %s", path, err_text(e));
        return e;
    }
    drop_expired(&n->access);
    for (size_t i = 0; i < n->access.tickets_len; i++)
        read_children(n, &n->access.tickets[i]);
    return n->access.rule == ACCESS_DEFAULT ? read_setting(n, em) : ERR_OK;
}

void node_access_close(struct node *n)
{
    struct node_access *a = &n->access;

    while (a->tickets_len > 0)
        drop_ticket(a, &a->tickets[a->tickets_len - 1]);
    free(a->tickets);
    free(a->nodes);
    *a = (struct node_access){0};
}
