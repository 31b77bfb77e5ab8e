/* Controls peers' access to this node. This file maintains the access rule and the tickets,
 * and collects the inputs that acl_check() needs for the peer protocols.
 *
 * A request in iroh's protocols carries only a hash or a document id. An unexpired ticket
 * therefore grants access to every peer that knows the hash or id of the ticket's object. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/feature_level.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/statefile.h"
#include "base/workers.h"
#include "documents/documents.h"
#include "peers/peers.h"
#include "relay/relay.h"
#include "relay/relay_direct.h"
#include "server/node/audit.h"
#include "server/node/membership.h"
#include "server/node/node.h"
#include "server/node/provisional.h"
#include "server/node/value_access.h"
#include "store/blob.h"
#include "store/eviction.h"
#include "store/file_list/file_entry.h"
#include "store/store.h"
#include "transfers/transfers.h"

#define FILE_MAX (16u << 20)
#define CURRENT_FILE "access"
#define LASTING_FILE "access-lasting" /* see provisional.h */

/* For a ticket to a hash sequence, at most this many child hashes are kept in memory (32
 * MiB). */
#define MAX_CHILDREN (1u << 20)

/* If one peer is repeatedly refused access to one object, the refusal is reported only once per
 * interval. */
#define REFUSED_MS 60000

/* Check for expired tickets at least this often. Expiry times use the wall clock, which may
 * be changed while the timer is running. */
#define EXPIRY_POLL_MS 10000

/* A request that waits for a peer's proof of membership is checked this often. */
#define PROOF_POLL_MS 20

/* ---- the file -----------------------------------------------------------
 *
 *     firn-access 1
 *     peers anyone | members            if absent, the setting applies
 *     peers nobody                      an empty list; any other word means "members"
 *     node ID                           one line for each allowed node
 *     ticket blob|list|doc ID MADE EXPIRES [HELD]
 *     name BASE64                       one line for each name of the preceding ticket */

static enum err parse_line(char *line, void *arg);

static const struct statefile access_file = {
    .magic = "firn-access", .version = 1, .parse_line = parse_line};

static const char *const kinds[] = {"blob", "list", "doc"};

static const char *kind_of(const struct access_ticket *t)
{
    return kinds[t->is_doc ? 2 : t->is_sequence ? 1 : 0];
}

static void path_of(const struct node *n, const char *file,
                    char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/%s", n->data_dir, file);
}

static enum err put_nodes(const struct node_access *a, struct buf *out)
{
    char id[NODE_ID_HEX_SIZE];
    enum err e = ERR_OK;

    if (a->rule == ACCESS_ANYONE || a->rule == ACCESS_MEMBERS)
        return buf_printf(out, "peers %s\n",
                          a->rule == ACCESS_ANYONE ? "anyone" : "members");
    if (a->rule != ACCESS_DEFAULT && a->nodes_len == 0)
        return buf_printf(out, "peers nobody\n");
    for (size_t i = 0; i < a->nodes_len && e == ERR_OK; i++) {
        node_id_hex(&a->nodes[i], id);
        e = buf_printf(out, "node %s\n", id);
    }
    return e;
}

static enum err write_ticket(const struct access_ticket *t, struct buf *out)
{
    const char *names = (const char *)t->names.ptr;
    char id[HASH_TEXT_SIZE], name[BASE64_SIZE(FILE_NAME_MAX)];
    enum err e;

    hash_format(&t->id, id);
    e = buf_printf(out, "ticket %s %s %" PRIu64 " %" PRIu64, kind_of(t), id,
                   t->made_ms, t->expires_ms);
    if (e == ERR_OK && t->held_ms > t->expires_ms)
        e = buf_printf(out, " %" PRIu64, t->held_ms);
    for (size_t at = 0; e == ERR_OK && at < t->names.len;
         at += strlen(names + at) + 1) {
        base64_format(names + at, strlen(names + at), name);
        e = buf_printf(out, "\nname %s", name);
    }
    return e == ERR_OK ? buf_add_u8(out, '\n') : e;
}

static enum err save_as(const struct node *n, const char *file,
                        const struct node_access *a)
{
    char path[PATH_MAX + 16];
    struct buf text;
    enum err e;

    path_of(n, file, path);
    buf_init(&text, FILE_MAX);
    e = statefile_header(&access_file, &text);
    if (e == ERR_OK && !a->is_from_setting)
        e = put_nodes(a, &text);
    for (size_t i = 0; i < a->tickets_len && e == ERR_OK; i++)
        e = write_ticket(&a->tickets[i], &text);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    if (e != ERR_OK)
        log_error(LOG_NODE, "cannot save %s: %s", path, err_text(e));
    return e;
}

static enum err save_access(const struct node *n)
{
    return save_as(n, CURRENT_FILE, &n->access);
}

void node_access_save(const struct node *n)
{
    (void)save_access(n);
}

static void drop_ticket(struct node_access *a, struct access_ticket *t)
{
    a->name_bytes -= t->names.len;
    buf_clear(&t->names);
    free(t->children);
    *t = a->tickets[--a->tickets_len];
}

static void drop_tickets(struct node_access *a)
{
    while (a->tickets_len > 0)
        drop_ticket(a, &a->tickets[a->tickets_len - 1]);
}

/* Returns false if there are no provisional changes. Otherwise the caller calls free_lasting().
 * An unreadable file counts as empty, so that it preserves no such change. */
static bool read_lasting(const struct node *n, struct node_access *out)
{
    char path[PATH_MAX + 16];
    struct errmsg em = {0};
    enum err e;

    *out = (struct node_access){0};
    path_of(n, LASTING_FILE, path);
    if (access(path, F_OK) != 0)
        return false;
    e = statefile_read(&access_file, path, out, &em);
    if (e != ERR_OK) {
        log_error(LOG_NODE, "cannot read %s: %s", path, err_text(e));
        out->rule = ACCESS_DEFAULT;
        out->nodes_len = 0;
        drop_tickets(out);
    }
    return true;
}

static void free_lasting(struct node_access *lasting)
{
    drop_tickets(lasting);
    free(lasting->nodes);
    free(lasting->tickets);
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

static uint64_t end_of(const struct access_ticket *t)
{
    return max_u64(t->expires_ms, t->held_ms);
}

bool ticket_has_name(const struct access_ticket *t, const char *name)
{
    const char *names = (const char *)t->names.ptr;

    for (size_t at = 0; at < t->names.len; at += strlen(names + at) + 1)
        if (strcmp(names + at, name) == 0)
            return true;
    return false;
}

/* A missing name must not make a share fail. `firn rm` reports a share that outlives a file. */
static void add_names(struct node_access *a, struct access_ticket *t,
                      struct slice names)
{
    for (size_t at = 0, size; at < names.len; at += size) {
        const char *name = (const char *)names.ptr + at;

        size = strlen(name) + 1;
        assert(size <= FILE_NAME_SIZE);
        if (ticket_has_name(t, name))
            continue;
        if (a->name_bytes + size > ACCESS_MAX_NAME_BYTES ||
            buf_add(&t->names, name, size) != ERR_OK) {
            log_warn(LOG_NODE, "the shares have too many file names; deleting "
                               "a further file does not revoke its share");
            return;
        }
        a->name_bytes += size;
    }
}

void node_access_add_names(struct node *n, const struct hash *id,
                           struct slice names)
{
    struct access_ticket *t = find_ticket(&n->access, id);

    if (t != NULL)
        add_names(&n->access, t, names);
}

bool node_access_holds(const struct node *n, const struct hash *h)
{
    const struct access_ticket *t = find_ticket(&n->access, h);

    return t != NULL && !t->is_doc && end_of(t) > clock_wall_ms();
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
    buf_init(&more[a->tickets_len].names, ACCESS_MAX_NAME_BYTES);
    more[a->tickets_len++].children_len = 0;
    return ERR_OK;
}

static void drop_expired(struct node_access *a)
{
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = a->tickets_len; i-- > 0;)
        if (end_of(&a->tickets[i]) <= now_ms)
            drop_ticket(a, &a->tickets[i]);
}

static void schedule_expiry(struct node_access *a)
{
    uint64_t now_ms = clock_wall_ms(), next_ms = now_ms + EXPIRY_POLL_MS;

    for (size_t i = 0; i < a->tickets_len; i++)
        next_ms = min_u64(next_ms, end_of(&a->tickets[i]));
    if (a->tickets_len > 0)
        timer_start(a->expiry, next_ms > now_ms ? next_ms - now_ms : 0);
}

static void expire_tickets(struct node *n)
{
    size_t before = n->access.tickets_len;

    drop_expired(&n->access);
    if (n->access.tickets_len < before)
        node_access_check(n);
}

static void on_expiry(struct timer *t, void *arg)
{
    struct node *n = arg;

    expire_tickets(n);
    schedule_expiry(&n->access);
}

/* The hashes that a sequence lists. They are copied on the loop and sorted on a
 * worker, because there can be a million of them. */
struct ticket_reading {
    struct work work;
    struct node *node;
    struct hash id;
    struct hash *children;
    size_t len;
};

static void sort_children(struct work *w)
{
    struct ticket_reading *r = LIST_ENTRY(w, struct ticket_reading, work);

    qsort(r->children, r->len, sizeof *r->children, hash_order);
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

/* The sequence is not verified here. At worst, a corrupt sequence grants access to a wrong
 * hash. */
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

    if (!t->is_sequence || t->children != NULL || t->is_reading ||
        t->expires_ms == 0)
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

static enum err merge_ticket(struct node_access *a,
                             const struct access_ticket *t)
{
    struct access_ticket *old = find_ticket(a, &t->id);
    enum err e = old == NULL ? put_ticket(a, t) : ERR_OK;

    if (e != ERR_OK)
        return e;
    if (old == NULL)
        old = &a->tickets[a->tickets_len - 1];
    /* A mere hold must neither widen an existing grant nor shape a new one. */
    if (old->expires_ms == 0)
        old->is_sequence = t->is_sequence;
    else if (t->expires_ms != 0)
        old->is_sequence |= t->is_sequence;
    old->expires_ms = max_u64(old->expires_ms, t->expires_ms);
    old->held_ms = max_u64(old->held_ms, t->held_ms);
    add_names(a, old, (struct slice){t->names.ptr, t->names.len});
    return ERR_OK;
}

/* If any peer may read, the ticket needs no grant. The exception is a blob in a cluster of cluster.secret:
 * if that blob is also a document value, non-members need its ticket. */
static struct access_ticket omit_needless_grant(const struct node *n,
                                                const struct access_ticket *t)
{
    struct access_ticket out = *t;

    if (node_access_rule(n) == ACCESS_ANYONE &&
        (t->is_doc || n->cluster.now != NULL || !node_has_cluster(n)))
        out.expires_ms = 0;
    return out;
}

static enum err add_ticket(struct node *n, const struct access_ticket *wanted)
{
    const struct access_ticket needed = omit_needless_grant(n, wanted);
    const struct access_ticket *t = &needed;
    struct node_access *a = &n->access;
    bool is_open = node_access_rule(n) == ACCESS_ANYONE;
    enum err e = ERR_OK;

    if (end_of(t) == 0)
        return ERR_OK;
    expire_tickets(n);
    e = merge_ticket(a, t);
    if (e == ERR_OK) {
        read_children(n, find_ticket(a, &t->id));
        schedule_expiry(a);
        e = save_access(n);
    }
    return is_open ? ERR_OK : e;
}

enum err node_access_add_ticket(struct node *n, const struct access_ticket *t)
{
    struct node_access lasting;
    enum err e = add_ticket(n, t);

    if (e != ERR_OK || !read_lasting(n, &lasting))
        return e;
    for (size_t i = lasting.tickets_len; i-- > 0;)
        if (find_ticket(&n->access, &lasting.tickets[i].id) == NULL)
            drop_ticket(&lasting, &lasting.tickets[i]);
    e = merge_ticket(&lasting, t);
    if (e == ERR_OK)
        e = save_as(n, LASTING_FILE, &lasting);
    free_lasting(&lasting);
    return e;
}

enum err node_access_add_tickets(struct node *n, const struct access_ticket *at,
                                 size_t len)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = merge_ticket(&n->access, &at[i]);
    schedule_expiry(&n->access);
    return e == ERR_OK ? save_access(n) : e;
}

enum err node_access_revoke(struct node *n, const struct hash *id)
{
    struct access_ticket *t = find_ticket(&n->access, id);

    if (t == NULL)
        return ERR_NOT_FOUND;
    /* `firn send` stores its collection as a new cached file. */
    if (!t->is_doc)
        store_end_protection(n->store, &t->id, NULL, NULL);
    drop_ticket(&n->access, t);
    node_access_check(n);
    return save_access(n);
}

void node_access_end_doc_share(struct node *n, const struct hash *id)
{
    const struct access_ticket *t = find_ticket(&n->access, id);

    /* A full disk must not prevent the deletion that frees space. */
    if (t != NULL && t->is_doc)
        (void)!node_access_revoke(n, id);
}

/* A share that outlived its blob would apply again when the same content is added. */
static void end_share(const struct hash *h, void *arg)
{
    struct node *n = arg;
    const struct access_ticket *t = find_ticket(&n->access, h);

    /* If the file cannot be saved, the next start ends the share. */
    if (t != NULL && !t->is_doc)
        (void)!node_access_revoke(n, h);
}

struct share_check {
    struct node *node;
    struct hash id;
};

static void on_shared_row(enum err e, const struct store_item *items,
                          size_t len, bool more, void *arg)
{
    struct share_check *c = arg;

    if (e == ERR_NOT_FOUND && c->node->access.follows_store)
        end_share(&c->id, c->node);
    free(c);
}

void node_access_follow_store(struct node *n, bool follows)
{
    n->access.follows_store = follows;
    store_on_deleted(n->store, follows ? end_share : NULL, n);
    /* A crash may have left the shares of deleted blobs. */
    for (size_t i = 0; follows && i < n->access.tickets_len; i++) {
        const struct access_ticket *t = &n->access.tickets[i];
        struct share_check *c = t->is_doc ? NULL : malloc(sizeof *c);

        if (c == NULL)
            continue;
        *c = (struct share_check){.node = n, .id = t->id};
        store_stat(n->store, &c->id, on_shared_row, c);
    }
}

static bool is_child(const struct access_ticket *t, const struct hash *id)
{
    return t->children_len > 0 && bsearch(id, t->children, t->children_len,
                                          sizeof *id, hash_order) != NULL;
}

/* A ticket for a plain blob does not grant access to any hashes that the blob's content may
 * list. */
static bool has_blob_ticket(struct node *n, const struct hash *h,
                            bool with_children)
{
    const struct node_access *a = &n->access;
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < a->tickets_len; i++) {
        struct access_ticket *t = &a->tickets[i];

        if (t->is_doc || t->expires_ms <= now_ms)
            continue;
        if (with_children ? t->is_sequence && hash_equal(&t->id, h)
                          : hash_equal(&t->id, h) || is_child(t, h))
            return true;
        /* The sequence may have become local since the last attempt to read it. Load the sequence's
         * children for the next request. */
        read_children(n, t);
    }
    return false;
}

static struct hash hash_of_doc(const struct node_id *doc)
{
    struct hash id;

    memcpy(id.b, doc->b, sizeof id.b);
    return id;
}

bool node_shares_doc(const struct node *n, const struct node_id *doc)
{
    struct hash id = hash_of_doc(doc);
    const struct access_ticket *t = find_ticket(&n->access, &id);

    return t != NULL && t->is_doc && t->expires_ms > clock_wall_ms();
}

/* ---- the rule -----------------------------------------------------------*/

enum access_rule node_access_rule(const struct node *n)
{
    return n->access.rule != ACCESS_DEFAULT ? n->access.rule : ACCESS_MEMBERS;
}

bool node_has_lasting_shares(const struct node *n)
{
    return n->cluster.now == NULL && n->access.rule == ACCESS_DEFAULT;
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
    if (node_is_outdated(n, id))
        peer.standing = ACL_NON_MEMBER;
    else if (node_is_consumer(n, id))
        peer.standing = ACL_CONSUMER;
    else if (node_is_member(n, id))
        peer.standing = ACL_MEMBER;
    else if (n->cluster.now != NULL &&
             members_was_expelled(n->cluster.now->members, id))
        peer.standing = ACL_REMOVED;
    return peer;
}

static bool is_allowed(const struct acl_peer *peer, enum acl_action action,
                       struct acl_object object)
{
    return acl_check(&(struct acl_who){.peer = peer}, action, &object) ==
           ACL_ALLOWED;
}

/* ---- the audit ----------------------------------------------------------*/

static bool was_reported(struct node_access *a, const struct node_id *peer,
                         const struct hash *id)
{
    uint64_t now_ms = clock_mono_ms();

    for (size_t i = 0; i < ACCESS_REFUSED; i++)
        if (a->refused[i].reported_ms != 0 &&
            now_ms - a->refused[i].reported_ms < REFUSED_MS &&
            node_id_equal(&a->refused[i].peer, peer) &&
            hash_equal(&a->refused[i].id, id))
            return true;
    a->refused[a->refused_next].peer = *peer;
    a->refused[a->refused_next].id = *id;
    a->refused[a->refused_next].reported_ms = now_ms;
    a->refused_next = (a->refused_next + 1) % ACCESS_REFUSED;
    return false;
}

/* With cluster.secret, a refused peer may be a member that has had no link to prove it. Returns true
 * while this node opens such a link, which takes at most the time limit of a dial. */
static bool seek_proof(struct node *n, const struct node_id *peer)
{
    if (node_access_rule(n) == ACCESS_LIST || n->peers == NULL ||
        !core_awaits_proof(peers_core(n->peers), peer))
        return false;
    peers_reach(n->peers, peer);
    return true;
}

static void on_proof_poll(struct timer *t, void *arg)
{
    node_access_resume(arg);
}

static void report_refusal(struct node *n, const struct node_id *peer,
                           const struct hash *id, bool is_doc)
{
    char who[NODE_ID_HEX_SIZE], what[HASH_TEXT_SIZE];

    if (was_reported(&n->access, peer, id))
        return;
    node_id_hex(peer, who);
    hash_format(id, what);
    audit_add(n->audit, &(struct audit_entry){.by = "peer",
                                              .name = who,
                                              .action = is_doc ? "readDocument"
                                                               : "readBlob",
                                              .target = what,
                                              .status = 403,
                                              .is_refused = true});
    if (n->watch.refused != NULL)
        n->watch.refused(peer, id, is_doc, n->watch.arg);
}

/* ---- blobs --------------------------------------------------------------*/

/* The inputs for acl_check() are collected cheapest first. Collection stops as soon as the
 * remaining inputs cannot change the verdict. Errors: ERR_ACCESS, ERR_AGAIN, ERR_CLOSED
 *
 * ERR_CLOSED denies a deleted value of a shared document. Any guest that lags behind a writer requests
 * such values, so this is not a refusal for the audit log. */
static enum err check_blob_rules(struct node *n, const struct node_id *id,
                                 const struct hash *h, bool with_children)
{
    const struct acl_peer peer = node_acl_peer(n, id);
    const struct acl_object closed = {.kind = ACL_BLOB, .is_value = true};
    const struct acl_object ticketed = {.kind = ACL_BLOB, .has_ticket = true};
    struct acl_object blob = {.kind = ACL_BLOB};
    bool was_value = false;
    enum err e;

    if (is_allowed(&peer, ACL_READ, closed))
        return ERR_OK;
    if (!is_allowed(&peer, ACL_READ, ticketed))
        return ERR_ACCESS;
    if (has_blob_ticket(n, h, with_children))
        return ERR_OK;
    e = value_access_describe(n, id, h, &blob, &was_value);
    if (e != ERR_OK)
        return e;
    /* A document value may list other blobs. The document's ticket never grants access to those
     * blobs. */
    blob.has_ticket &= !with_children;
    if (is_allowed(&peer, ACL_READ, blob))
        return ERR_OK;
    return was_value && !with_children ? ERR_CLOSED : ERR_ACCESS;
}

/* A deleted value stays in the store briefly, where it would pass for an ordinary file. A guest
 * therefore waits until the store has removed it. Errors: those of check_blob_rules() */
static enum err check_blob(struct node *n, const struct node_id *id,
                           const struct hash *h, bool with_children)
{
    enum err e = check_blob_rules(n, id, h, with_children);

    return e == ERR_OK && store_is_removal_pending(n->store, h) &&
                   !node_is_member(n, id)
               ? ERR_AGAIN
               : e;
}

static void note_grant(struct node *n, const struct node_id *peer)
{
    if (n->relays.relay != NULL && !node_is_member(n, peer))
        relay_allow_direct(n->relays.relay, peer);
}

enum err node_may_read_blob(const struct node_id *peer, const struct hash *h,
                            bool with_children, void *arg)
{
    struct node *n = arg;
    enum err e = check_blob(n, peer, h, with_children);

    if (e == ERR_OK)
        note_grant(n, peer);
    if (e != ERR_ACCESS)
        return e;
    if (seek_proof(n, peer)) {
        if (!timer_is_active(n->access.proof_poll))
            timer_start(n->access.proof_poll, PROOF_POLL_MS);
        return ERR_AGAIN;
    }
    report_refusal(n, peer, h, false);
    return node_is_member(n, peer) ? ERR_ACCESS : ERR_NOT_FOUND;
}

enum err node_may_see_blob(const struct node_id *peer, const struct hash *h,
                           void *arg)
{
    return check_blob(arg, peer, h, false);
}

/* ---- documents ----------------------------------------------------------*/

/* If cluster.secret is set, a peer proves its membership when it establishes a link. If there
 * are more nodes than the maximum number of links, most members never link to this node. For those
 * members, the signatures on their entries serve as the proof, because the key of a system document
 * is derived from the secret. */
static bool has_unlinked_members(const struct node *n)
{
    size_t it = 0, count = 0;

    while (count <= n->config->peers.max_links && n->peers != NULL &&
           peers_next(n->peers, &it) != NULL)
        count++;
    return count > n->config->peers.max_links;
}

bool node_may_access_doc(const struct doc_access *a, void *arg)
{
    struct node *n = arg;
    struct acl_peer peer = node_acl_peer(n, a->peer);
    struct hash id = hash_of_doc(a->doc);
    struct acl_object doc = {
        .kind = a->is_shared ? ACL_SYSTEM_DOCUMENT : ACL_DOCUMENT,
        /* A peer that writes has already passed the read check on the same connection. */
        .has_ticket =
            a->is_write || a->is_chosen || node_shares_doc(n, a->doc)};

    if (a->is_write) {
        /* The documents of the next cluster exist before its member list applies. */
        if (a->is_shared && n->cluster.is_superseded)
            return false;
        if (peer.cluster == ACL_CLUSTER_SECRET && has_unlinked_members(n))
            peer.standing = ACL_MEMBER;
        return is_allowed(&peer, ACL_WRITE, doc);
    }
    if (a->is_hypothetical)
        return is_allowed(&peer, ACL_READ, doc);
    if (is_allowed(&peer, ACL_READ, doc)) {
        note_grant(n, a->peer);
        return true;
    }
    /* A member repeats its sync. */
    if (!seek_proof(n, a->peer))
        report_refusal(n, a->peer, &id, true);
    return false;
}

/* ---- the cluster --------------------------------------------------------*/

static bool may_in_cluster(const struct node *n, const struct node_id *id,
                           enum acl_action action)
{
    struct acl_peer peer = node_acl_peer(n, id);

    return is_allowed(&peer, action, (struct acl_object){.kind = ACL_CLUSTER});
}

bool node_may_use_cluster(const struct node *n, const struct node_id *peer)
{
    return may_in_cluster(n, peer, ACL_READ);
}

bool node_is_fellow_member(const struct node *n, const struct node_id *id)
{
    const struct peer *p = n->peers != NULL ? peers_get(n->peers, id) : NULL;

    return node_has_cluster(n) && node_may_use_cluster(n, id) &&
           node_is_member(n, &n->key.id) && (p == NULL || !p->is_banned);
}

/* Without a member list, the word of the member that forwarded a query replaces the proof. */
static bool reads_as_member(const struct node *n, const struct node_id *id)
{
    struct acl_peer peer = node_acl_peer(n, id);

    if (peer.cluster == ACL_CLUSTER_SECRET)
        peer.standing = ACL_MEMBER;
    return is_allowed(&peer, ACL_READ,
                      (struct acl_object){.kind = ACL_BLOB, .is_value = true});
}

bool node_may_see(const struct node_id *peer, enum peer_right right, void *arg)
{
    if (right == PEER_READS_AS_MEMBER)
        return reads_as_member(arg, peer);
    return may_in_cluster(arg, peer,
                          right == PEER_SEES_GRAPH ? ACL_LINK : ACL_READ);
}

bool node_may_join(const struct node_id *peer, uint64_t made_ms, void *arg)
{
    const struct node *n = arg;
    struct acl_peer joiner = node_acl_peer(n, peer);
    uint64_t removed_ms = members_removed_ms(n->cluster.now->members, peer);

    return is_allowed(
        &joiner, ACL_JOIN,
        (struct acl_object){.kind = ACL_CLUSTER,
                            .is_newer_than_removal = made_ms > removed_ms});
}

/* ---- changes ------------------------------------------------------------*/

static bool is_cluster_protocol(const char *alpn)
{
    return strcmp(alpn, RAFT_ALPN) == 0 || strcmp(alpn, RELAY_ALPN) == 0 ||
           strcmp(alpn, NODE_CALLS_ALPN) == 0 ||
           strcmp(alpn, NODE_SERVICES_ALPN) == 0 ||
           strcmp(alpn, NODE_DRAIN_ALPN) == 0 ||
           strcmp(alpn, NODE_PROGRESS_ALPN) == 0 ||
           strcmp(alpn, NODE_REPORTS_ALPN) == 0 ||
           strcmp(alpn, NODE_ACCESS_ALPN) == 0 ||
           strcmp(alpn, NODE_FILES_ALPN) == 0 ||
           strcmp(alpn, NODE_LOGS_ALPN) == 0;
}

/* The blob and document protocols check each request themselves. Their connections are
 * therefore closed here only if the peer would be refused even with a ticket. */
static bool may_stay_connected(const struct node_id *id, const char *alpn,
                               void *arg)
{
    struct acl_peer peer = node_acl_peer(arg, id);

    if (is_cluster_protocol(alpn))
        return node_may_use_cluster(arg, id);
    return is_allowed(
        &peer, ACL_READ,
        (struct acl_object){.kind = ACL_BLOB, .has_ticket = true});
}

void node_access_resume(void *arg)
{
    struct node *n = arg;

    if (n->quic == NULL)
        return;
    transfers_check_access(n->transfers);
    peers_resume_answers(n->peers);
}

void node_access_check(struct node *n)
{
    if (n->quic == NULL)
        return;
    peers_check_conns(n->peers, may_stay_connected, n);
    docs_check_access(n->docs);
    node_access_resume(n);
}

static enum err put_rule(struct node_access *a, enum access_rule rule,
                         const struct node_id *nodes, size_t len)
{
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
    a->is_from_setting = false;
    a->nodes = copy;
    a->nodes_len = len;
    return ERR_OK;
}

static enum err set_rule(struct node *n, enum access_rule rule,
                         const struct node_id *nodes, size_t len)
{
    enum err e = put_rule(&n->access, rule, nodes, len);

    if (e != ERR_OK)
        return e;
    node_access_check(n);
    return save_access(n);
}

enum err node_access_set(struct node *n, enum access_rule rule,
                         const struct node_id *nodes, size_t len)
{
    struct node_access lasting;
    enum err e = set_rule(n, rule, nodes, len);

    if (e != ERR_OK || !read_lasting(n, &lasting))
        return e;
    e = put_rule(&lasting, rule, nodes, len);
    if (e == ERR_OK)
        e = save_as(n, LASTING_FILE, &lasting);
    free_lasting(&lasting);
    return e;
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

    if (sscanf(text, "%7s %64s %" SCNu64 " %" SCNu64 " %" SCNu64, kind, id,
               &t.made_ms, &t.expires_ms, &t.held_ms) < 4 ||
        hash_parse(id, &t.id) != ERR_OK)
        return ERR_CORRUPT;
    t.is_doc = strcmp(kind, kinds[2]) == 0;
    t.is_sequence = strcmp(kind, kinds[1]) == 0;
    return put_ticket(a, &t);
}

static enum err read_name(struct node_access *a, char *text)
{
    size_t len;

    if (a->tickets_len == 0 ||
        base64_parse(text, strlen(text), (uint8_t *)text, &len) != ERR_OK ||
        file_name_fault((struct slice){(uint8_t *)text, len}) != NULL)
        return ERR_CORRUPT;
    text[len] = '\0';
    add_names(a, &a->tickets[a->tickets_len - 1],
              (struct slice){(uint8_t *)text, len + 1});
    return ERR_OK;
}

static enum err parse_line(char *line, void *arg)
{
    struct node_access *a = arg;
    char *value = line + strcspn(line, " ");

    if (*value == ' ')
        *value++ = '\0';
    if (strcmp(line, "node") == 0)
        return add_node(a, value, NULL) == ERR_OK ? ERR_OK : ERR_CORRUPT;
    if (strcmp(line, "ticket") == 0)
        return read_ticket(a, value);
    if (strcmp(line, "name") == 0)
        return read_name(a, value);
    if (strcmp(line, "peers") != 0)
        return ERR_CORRUPT;
    a->rule = strcmp(value, "anyone") == 0   ? ACCESS_ANYONE
              : strcmp(value, "nobody") == 0 ? ACCESS_LIST
                                             : ACCESS_MEMBERS;
    return ERR_OK;
}

/* The setting is "anyone", "members" or a list of node ids. */
static enum err read_setting(struct node *n, struct errmsg *em)
{
    const struct config_texts *t = &n->config->access_peers;
    enum err e = ERR_OK;

    n->access.is_from_setting = true;
    if (t->len == 1 && strcmp(t->at[0], "anyone") == 0)
        n->access.rule = ACCESS_ANYONE;
    else if (t->len == 1 && strcmp(t->at[0], "members") == 0)
        n->access.rule = ACCESS_MEMBERS;
    else
        for (size_t i = 0; i < t->len && e == ERR_OK; i++)
            e = add_node(&n->access, t->at[i], em);
    if (e != ERR_OK)
        err_wrap(em,
                 "access.peers must be anyone, members or a list of node ids");
    return e;
}

enum err node_access_open(struct node *n, struct errmsg *em)
{
    char path[PATH_MAX + 16];
    enum err e = timer_new(n->loop, on_expiry, n, &n->access.expiry);

    if (e == ERR_OK)
        e = timer_new(n->loop, on_proof_poll, n, &n->access.proof_poll);
    if (e != ERR_OK)
        return e;
    path_of(n, CURRENT_FILE, path);
    e = statefile_read(&access_file, path, &n->access, em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    drop_expired(&n->access);
    schedule_expiry(&n->access);
    for (size_t i = 0; i < n->access.tickets_len; i++)
        read_children(n, &n->access.tickets[i]);
    if (n->access.rule == ACCESS_DEFAULT)
        return read_setting(n, em);
    if (n->config->access_peers.len > 0)
        log_warn(LOG_NODE,
                 "the setting access.peers is ignored, because a rule is "
                 "stored in %s; `firn access` shows and changes that rule",
                 path);
    return ERR_OK;
}

void node_access_close(struct node *n)
{
    struct node_access *a = &n->access;

    drop_tickets(a);
    timer_free(a->expiry);
    timer_free(a->proof_poll);
    free(a->tickets);
    free(a->nodes);
    *a = (struct node_access){0};
}

/* ---- provisional changes ------------------------------------------------*/

static enum err ensure_lasting(const struct node *n)
{
    char path[PATH_MAX + 16];

    path_of(n, LASTING_FILE, path);
    return access(path, F_OK) == 0 ? ERR_OK
                                   : save_as(n, LASTING_FILE, &n->access);
}

enum err node_access_set_provisional(struct node *n, enum access_rule rule,
                                     const struct node_id *nodes, size_t len)
{
    enum err e = ensure_lasting(n);

    return e == ERR_OK ? set_rule(n, rule, nodes, len) : e;
}

enum err node_access_add_provisional_ticket(struct node *n,
                                            const struct access_ticket *t)
{
    enum err e = ensure_lasting(n);

    return e == ERR_OK ? add_ticket(n, t) : e;
}

static void limit_tickets(struct node_access *a,
                          const struct node_access *lasting)
{
    for (size_t i = a->tickets_len; i-- > 0;) {
        struct access_ticket *t = &a->tickets[i];
        const struct access_ticket *limit = find_ticket(lasting, &t->id);

        if (limit == NULL || strcmp(kind_of(limit), kind_of(t)) != 0)
            drop_ticket(a, t);
        else if (limit->expires_ms < t->expires_ms)
            t->expires_ms = limit->expires_ms;
    }
}

enum err node_access_end_provisional(struct node *n)
{
    char path[PATH_MAX + 16];
    struct node_access lasting;
    struct errmsg em = {0};
    enum err e;

    if (!read_lasting(n, &lasting))
        return ERR_OK;
    limit_tickets(&n->access, &lasting);
    e = put_rule(&n->access, lasting.rule, lasting.nodes, lasting.nodes_len);
    if (e == ERR_OK && lasting.rule == ACCESS_DEFAULT)
        e = read_setting(n, &em);
    free_lasting(&lasting);
    node_access_check(n);
    if (e == ERR_OK)
        e = save_access(n);
    if (e != ERR_OK)
        return e;
    log_warn(LOG_NODE, "changes to the access rule and the shares were undone: "
                       "they were made without a login while this node waited "
                       "to join, and the cluster requires a login");
    path_of(n, LASTING_FILE, path);
    return unlink(path) == 0 ? ERR_OK : ERR_IO;
}
