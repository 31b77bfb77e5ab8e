/* This node's cluster: creating, joining and leaving it, and changes of its member list.
 *
 * A change from one cluster to another proceeds in this order:
 *
 *     write the file -> switch the documents -> switch the peers
 *
 * A node that stops midway therefore restarts in the new cluster. */
#include "server/node/membership.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "base/text.h"
#include "documents/documents.h"
#include "peers/peers.h"
#include "server/node/audit.h"
#include "server/node/deferred_save.h"
#include "server/node/invitation_addrs.h"
#include "server/node/iroh_consent.h"
#include "server/node/join_targets.h"
#include "server/node/node.h"

#define SECRET_BYTES 32
#define HINT_CONSUMERS 8
#define JOIN_MS 10000
#define LEAVE_WAIT_MS 3000
#define LEAVE_POLL_MS 20
#define RECONNECT_MS 4000
#define SIZE_DEFERRED SIZE_MAX /* as cluster_file.size: the file is outdated */

/* ---- the file -----------------------------------------------------------*/

/* Save the member list, unless the node is changing clusters and the file already describes
 * the new one. Records of the former cluster may still arrive during that change. */
static enum err save_current(struct node *n)
{
    /* The write would block the loop. */
    if (disk_is_stalled()) {
        n->cluster.file.size = SIZE_DEFERRED;
        return ERR_TIMEOUT;
    }
    return n->cluster.is_superseded
               ? ERR_OK
               : cluster_file_save(&n->cluster.file, n->data_dir,
                                   n->cluster.now);
}

void cluster_save_deferred(struct node *n)
{
    if (n->cluster.now != NULL && n->cluster.file.size == SIZE_DEFERRED)
        (void)!save_current(n);
}

static void free_cluster(struct join_cluster *c)
{
    if (c == NULL)
        return;
    members_free(c->members);
    explicit_bzero(c, sizeof *c);
    free(c);
}

/* The HTTP threads cannot read the member list. */
static void update_own_standing(struct node *n)
{
    atomic_store(&n->cluster.consumers.includes_self,
                 node_is_consumer(n, &n->key.id));
}

static enum err load_cluster(struct node *n, struct errmsg *em)
{
    struct join_cluster *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    e = cluster_file_load(&n->cluster.file, n->data_dir, c, em);
    if (e == ERR_OK)
        n->cluster.now = c;
    else
        free_cluster(c);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- queries ------------------------------------------------------------*/

const char *node_cluster_secret(const struct node *n)
{
    return n->cluster.now != NULL ? n->cluster.now->secret
                                  : n->config->cluster_secret;
}

const char *node_cluster_state(const struct node *n)
{
    if (n->cluster.now == NULL)
        return *n->config->cluster_secret != '\0' ? "secret" : "none";
    return members_has(n->cluster.now->members, &n->key.id) ? "member"
                                                            : "removed";
}

bool node_has_cluster(const struct node *n)
{
    return *node_cluster_secret(n) != '\0';
}

bool node_is_listed(const struct node *n)
{
    return n->cluster.now != NULL &&
           members_has(n->cluster.now->members, &n->key.id);
}

bool node_is_online(struct node *n, const struct node_id *id)
{
    return n->peers != NULL && core_is_reachable(peers_core(n->peers), id);
}

const struct cluster_member *node_find_member(const struct node *n,
                                              const struct node_id *id)
{
    return n->cluster.now != NULL ? members_get(n->cluster.now->members, id)
                                  : NULL;
}

const struct cluster_member *node_next_member(const struct node *n, size_t *it)
{
    return n->cluster.now != NULL ? members_next(n->cluster.now->members, it)
                                  : NULL;
}

const char *node_name_of(const struct node *n, const struct node_id *id)
{
    const struct peer *peer;

    if (n->hosts.name != NULL)
        return n->hosts.name(id, n->hosts.arg);
    peer = n->peers != NULL ? peers_get(n->peers, id) : NULL;
    return peer != NULL ? peer->name : "";
}

bool node_is_member(const struct node *n, const struct node_id *id)
{
    const struct peer *peer;

    if (n->cluster.now != NULL)
        return members_has(n->cluster.now->members, id);
    if (node_id_equal(id, &n->key.id))
        return true;
    peer = n->peers != NULL ? peers_get(n->peers, id) : NULL;
    return peer != NULL && peer->is_member;
}

bool node_is_outdated(const struct node *n, const struct node_id *id)
{
    return n->peers != NULL && core_is_outdated(peers_core(n->peers), id);
}

static void notify_raft(const struct node *n, bool is_new)
{
    if (n->raft.changed != NULL)
        n->raft.changed(is_new, n->raft.arg);
    if (n->files.members_changed != NULL)
        n->files.members_changed(n->files.arg);
    if (n->images.members_changed != NULL)
        n->images.members_changed(n->images.arg);
}

static void on_members_changed(void *arg)
{
    struct node *n = arg;

    members_forget_codes(n->cluster.now->members, clock_wall_ms());
    (void)!save_current(n);
    if (members_was_expired(n->cluster.now->members, &n->key.id))
        log_warn(LOG_NODE,
                 "this ephemeral node has expired from the cluster %s, because "
                 "it was offline for longer than cluster.expire_after",
                 n->cluster.now->name);
    else if (!members_has(n->cluster.now->members, &n->key.id))
        log_warn(LOG_NODE, "this node was removed from the cluster %s",
                 n->cluster.now->name);
    update_own_standing(n);
    node_access_check(n);
    notify_raft(n, false);
}

/* Every member writes a removal to its own audit log. The log of the removing node may be
 * unavailable, for example if that node was stolen. */
static void audit_record(struct node *n, const char *action,
                         const struct node_id *id, const struct node_id *by)
{
    char name[NODE_ID_HEX_SIZE], target[NODE_ID_HEX_SIZE];

    node_id_hex(by, name);
    node_id_hex(id, target);
    audit_add(n->audit, &(struct audit_entry){.by = "peer",
                                              .name = name,
                                              .action = action,
                                              .target = target,
                                              .object = node_name_of(n, id)});
}

void cluster_audit_removal(struct node *n, const struct node_id *id,
                           const struct node_id *by, bool is_expiry)
{
    audit_record(n, is_expiry ? "expireMember" : "removeMember", id, by);
}

static void on_member_demoted(const struct node_id *id,
                              const struct node_id *by, void *arg)
{
    audit_record(arg, "demoteMember", id, by);
}

static void on_records_refused(const struct node_id *from, void *arg)
{
    node_refuse_consumer(arg, from, CONSUMER_MEMBERS, "member record");
}

static void on_member_removed(const struct node_id *id,
                              const struct node_id *by, void *arg)
{
    struct node *n = arg;

    cluster_audit_removal(n, id, by,
                          members_was_expired(n->cluster.now->members, id));
}

void node_cluster_configure(struct node *n, struct peers_config *cfg)
{
    cfg->cluster_secret = node_cluster_secret(n);
    cfg->members = n->cluster.now != NULL ? n->cluster.now->members : NULL;
    cfg->members_changed = on_members_changed;
    cfg->member_removed = on_member_removed;
    cfg->member_demoted = on_member_demoted;
    cfg->records_refused = on_records_refused;
    cfg->members_arg = n;
}

/* ---- admitting nodes ----------------------------------------------------*/

static const struct join_cluster *get_cluster(void *arg)
{
    const struct node *n = arg;

    return n->cluster.now;
}

static void on_added(const struct node_id *id, void *arg)
{
    struct node *n = arg;
    const struct cluster_member *m = members_get(n->cluster.now->members, id);
    char text[NODE_ID_SHORT_SIZE], hex[NODE_ID_HEX_SIZE];

    node_id_short(id, text);
    log_info(LOG_NODE, "node %s %s has joined the cluster", text,
             m != NULL ? m->name : "");
    node_id_hex(id, hex);
    audit_add(n->audit,
              &(struct audit_entry){.by = "peer",
                                    .name = hex,
                                    .action = "joinCluster",
                                    .target = m != NULL ? m->name : NULL});
}

static void on_batch_added(void *arg)
{
    struct node *n = arg;

    (void)!save_current(n);
    peers_members_changed(n->peers);
}

_Static_assert(NODE_VOTERS_MAX <= JOIN_HINT_VOTERS,
               "the hints hold all voters");

static void add_hint(const struct node *n, const struct node_id *id,
                     struct join_hints *out)
{
    const struct peer *peer = peers_get(n->peers, id);
    struct addr addrs[PEER_MAX_ADDRS];

    if (peer != NULL && !peer->is_banned)
        join_hints_add(out, id, addrs,
                       peer_try_addrs(peer, addrs, PEER_MAX_ADDRS));
}

/* The voters come first, in case the hints cannot hold all members. Of the light consumers, the
 * hints name a random sample of about HINT_CONSUMERS. */
static void get_hints(struct join_hints *out, void *arg)
{
    const struct node *n = arg;
    const struct cluster_member *m;

    if (n->raft.get_voters != NULL)
        out->voters_len = n->raft.get_voters(out->voters, n->raft.arg);
    for (size_t i = 0; i < out->voters_len; i++)
        add_hint(n, &out->voters[i], out);
    for (size_t it = 0;
         (m = members_next(n->cluster.now->members, &it)) != NULL;)
        if (!node_is_light(n, &m->id) ||
            rng_below(members_len(n->cluster.now->members)) < HINT_CONSUMERS)
            add_hint(n, &m->id, out);
}

/* When an existing member presents a single-use invitation, no ADD record marks the invitation as
 * used. Revoke the invitation so that it cannot admit another node. */
static void on_member_presented(const struct node_id *id, void *arg)
{
    struct node *n = arg;
    struct members_code code;
    struct errmsg em = {0};

    if (members_code(n->cluster.now->members, id, &code) && !code.is_reusable &&
        !code.is_used && cluster_revoke(n, id, &em) != ERR_OK)
        log_warn(LOG_NODE,
                 "cannot revoke an invitation that a member has used");
}

/* A member list that has adopted cluster.secret prevails over the setting. Any other list is refused
 * while the setting exists. */
static bool contradicts_setting(const struct node *n,
                                const struct join_cluster *c)
{
    const char *secret = n->config->cluster_secret;

    return *secret != '\0' && strcmp(secret, c->secret) != 0;
}

enum err node_cluster_open(struct node *n, struct errmsg *em)
{
    struct join_config cfg = {.loop = n->loop,
                              .key = &n->key,
                              .cluster = get_cluster,
                              .may_join = node_may_join,
                              .added = on_added,
                              .publish = on_batch_added,
                              .hints = get_hints,
                              .reconnected = on_member_presented,
                              .arg = n};
    enum err e = join_new(&cfg, &n->cluster.join);

    if (e == ERR_OK)
        e = load_cluster(n, em);
    if (n->cluster.now != NULL && contradicts_setting(n, n->cluster.now)) {
        log_warn(
            LOG_NODE,
            "cluster.secret differs from the secret of the cluster %s, so this "
            "node ignores that cluster's member list; to return to it, remove "
            "the setting",
            n->cluster.now->name);
        free_cluster(n->cluster.now);
        n->cluster.now = NULL;
    }
    update_own_standing(n);
    return e;
}

/* ---- from one cluster to another ----------------------------------------*/

/* An invitation whose host names are being resolved. */
struct join_lookup {
    struct join_code code;
    struct join_targets targets;
};

struct cluster_change {
    struct node *node;
    struct join_cluster *next; /* the new cluster; NULL when leaving */
    struct node_addr
        from; /* a member of `next`; without hints if there is none */
    struct join_hints *hints; /* from that member; owned; may be NULL */
    bool keeps_documents;
    struct errmsg relay_refusal; /* why the invitation's relay is not used */
    struct join_lookup *lookup;  /* owned; may be NULL */
    struct timer *timer;         /* while this is node_cluster.waiting */
    uint64_t deadline_ms;        /* of leaving */
    cluster_done_fn *done;
    void *arg;
};

static void end_change(struct cluster_change *x, enum err e,
                       const struct errmsg *em)
{
    x->node->cluster.is_changing = false;
    timer_free(x->timer);
    if (x->lookup != NULL) {
        join_targets_clear(&x->lookup->targets);
        explicit_bzero(&x->lookup->code, sizeof x->lookup->code);
        free(x->lookup);
    }
    x->done(e, em, x->arg);
    free(x->hints);
    free(x);
}

void node_cluster_close(struct node *n)
{
    if (n->cluster.waiting != NULL)
        end_change(n->cluster.waiting, ERR_CLOSED, &(struct errmsg){0});
    n->cluster.waiting = NULL;
    join_free(n->cluster.join);
    n->cluster.join = NULL;
    free_cluster(n->cluster.now);
    n->cluster.now = NULL;
}

static void report_sighting(struct node *n, const struct node_addr *at)
{
    if (node_addr_has_hints(at) && n->peers != NULL)
        peers_learn(n->peers, at, PEER_SOURCE_INVITATION);
}

/* Start at a random node, so that nodes that join together dial different members first. */
static void learn_addresses(struct node *n, const struct join_hints *h)
{
    size_t start = (size_t)(rng_u64() % JOIN_HINT_NODES);

    for (size_t i = 0; i < h->nodes_len && n->peers != NULL; i++) {
        const struct join_hint *one = &h->nodes[(start + i) % h->nodes_len];
        struct node_addr at;

        node_addr_init(&at, &one->id);
        for (size_t k = 0; k < one->len; k++)
            (void)!node_addr_add(&at, &one->addrs[k]); /* the list has space */
        peers_learn(n->peers, &at, PEER_SOURCE_EXCHANGE);
    }
}

static void on_documents(enum err e, const struct errmsg *em, void *arg)
{
    struct cluster_change *x = arg;
    struct node *n = x->node;
    struct join_cluster *old = n->cluster.now;

    /* Continue after a failure: the missing documents are created when the node next starts. */
    if (e != ERR_OK)
        log_error(LOG_NODE,
                  "cannot switch the documents to the new cluster: %s: %s",
                  err_text(e), em->text);
    n->cluster.now = x->next;
    n->cluster.is_superseded = false;
    update_own_standing(n);
    if (x->next != NULL)
        log_lifecycle(LOG_NODE, "this node is now a member of the cluster %s",
                      x->next->name);
    if (n->peers != NULL)
        peers_set_cluster(n->peers, node_cluster_secret(n),
                          x->next != NULL ? x->next->members : NULL);
    free_cluster(old);
    report_sighting(n, &x->from);
    if (x->hints != NULL)
        learn_addresses(n, x->hints);
    node_access_check(n);
    /* Only a cluster's founder keeps its documents, so `keeps_documents` also means that the
     * cluster is new. */
    notify_raft(n, x->keeps_documents);
    if (x->hints != NULL && n->raft.hint_voters != NULL)
        n->raft.hint_voters(x->hints->voters, x->hints->voters_len,
                            n->raft.arg);
    end_change(x, e, em);
}

static enum err save_change(const struct cluster_change *x)
{
    struct node *n = x->node;

    n->cluster.file = (struct cluster_file){0};
    return x->next != NULL
               ? cluster_file_save(&n->cluster.file, n->data_dir, x->next)
               : cluster_file_delete(n->data_dir);
}

static void start_change(struct cluster_change *x)
{
    struct node *n = x->node;
    enum err e;

    /* A node that is killed right after its join needs the address of a member. The store commits
     * the address no later than the new documents, and therefore before the join ends. */
    if (x->from.len > 0 && n->peers != NULL)
        peers_save_addresses(n->peers, &x->from);
    e = save_change(x);
    if (e != ERR_OK) {
        free_cluster(x->next);
        end_change(x, e, &(struct errmsg){0});
        return;
    }
    n->cluster.is_superseded = true;
    docs_change_cluster(n->docs, x->next != NULL ? x->next->secret : "",
                        x->keeps_documents, on_documents, x);
}

/* On failure, calls `done` and returns NULL. */
static struct cluster_change *new_change(struct node *n, cluster_done_fn *done,
                                         void *arg)
{
    struct cluster_change *x = NULL;
    struct errmsg em = {0};
    enum err e = ERR_OK;

    if (n->cluster.is_changing) {
        err_set(&em, "This node is already creating, joining or leaving a "
                     "cluster. Try again when that has finished.");
        e = ERR_BUSY;
    } else if (n->quic == NULL) {
        err_set(&em, "Peer-to-peer networking (p2p) is off on this node.");
        e = ERR_CLOSED;
    } else {
        x = calloc(1, sizeof *x);
        e = x == NULL ? ERR_NOMEM : ERR_OK;
    }
    if (e != ERR_OK) {
        done(e, &em, arg);
        return NULL;
    }
    n->cluster.is_changing = true;
    *x = (struct cluster_change){.node = n, .done = done, .arg = arg};
    return x;
}

static void refuse_second_cluster(struct cluster_change *x)
{
    struct errmsg em = {0};

    err_set(&em,
            "This node already belongs to the cluster %s. To add a node, run "
            "`firn cluster invite`; to leave, run `firn cluster leave`.",
            x->node->cluster.now->name);
    end_change(x, ERR_EXISTS, &em);
}

/* ---- new, join, leave ---------------------------------------------------*/

/* Announce the invitations of a founder secret. */
static enum err add_prepared_codes(const struct node *n,
                                   const struct founder_secret *f,
                                   struct members *m)
{
    struct join_code code;
    struct key key;
    enum err e;

    join_code_key(&f->code, &key);
    e = members_invite(m, &n->key, &key.id, f->expires_ms, true,
                       clock_wall_ms());
    if (e == ERR_OK && f->has_ephemeral) {
        founder_secret_ephemeral_code(f, &code);
        join_code_key(&code, &key);
        e = members_invite_ephemeral(m, &n->key, &key.id, f->expires_ms, true,
                                     clock_wall_ms());
    }
    if (e == ERR_OK && f->has_consumer) {
        founder_secret_consumer_code(f, &code);
        join_code_key(&code, &key);
        e = members_invite_consumer(m, &n->key, &key.id, f->expires_ms, true,
                                    false, f->consumer_replaces,
                                    clock_wall_ms());
    }
    key_wipe(&key);
    explicit_bzero(&code, sizeof code);
    return e;
}

/* Returns ERR_CONFLICT if this node has a cluster.secret that a new member list cannot adopt. */
static enum err check_adoption(const struct node *n, struct errmsg *em)
{
    const char *secret = n->config->cluster_secret;
    size_t len = strlen(secret);

    /* A second list with the same secret could be taken for the first. */
    if (len > 0 && n->cluster.now != NULL)
        err_set(em, "This node was removed from that cluster. Join it again, "
                    "or remove the setting and "
                    "restart the node to create another cluster.");
    else if (len > CLUSTER_SECRET_MAX || !utf8_is_text(secret, len))
        err_set(em,
                "A member list cannot adopt a secret that is longer than %d "
                "bytes, or that contains a "
                "control character such as a line end. Keep the setting; a "
                "cluster with another "
                "secret would start without images.",
                CLUSTER_SECRET_MAX);
    else
        return ERR_OK;
    return ERR_CONFLICT;
}

/* The ids of the shared documents, and the publishers' signatures, derive from the secret. A list
 * that adopts cluster.secret therefore continues that cluster. */
static void choose_secret(const struct node *n,
                          char out[static CLUSTER_SECRET_MAX + 1])
{
    uint8_t bytes[SECRET_BYTES];

    if (*n->config->cluster_secret != '\0') {
        snprintf(out, CLUSTER_SECRET_MAX + 1, "%s", n->config->cluster_secret);
        return;
    }
    rng_bytes(bytes, sizeof bytes);
    base64_format(bytes, sizeof bytes, out);
    explicit_bzero(bytes, sizeof bytes);
}

static enum err create_cluster(const struct node *n, const char *name,
                               struct join_cluster *c)
{
    char short_name[NODE_NAME_MAX + 1];
    struct hash id;
    enum err e;

    join_short_name(n->name, short_name);
    utf8_copy_text(c->name, sizeof c->name, name, strlen(name));
    choose_secret(n, c->secret);
    join_cluster_id(c->secret, &id);
    e = members_new(&id, &n->key.id, &c->members);
    if (e == ERR_OK)
        e = members_add(c->members, &n->key, &n->key.id, NULL, short_name,
                        clock_wall_ms());
    if (e == ERR_OK)
        e = members_raise_level(c->members, &n->key, clock_wall_ms());
    return e;
}

/* `prepared` may be NULL. */
static void found_cluster(struct node *n, const char *name,
                          const struct founder_secret *prepared,
                          cluster_done_fn *done, void *arg)
{
    struct cluster_change *x = new_change(n, done, arg);
    struct errmsg em = {0};
    enum err e;

    if (x == NULL)
        return;
    if (node_is_listed(n)) {
        refuse_second_cluster(x);
        return;
    }
    x->next = calloc(1, sizeof *x->next);
    e = x->next == NULL ? ERR_NOMEM : check_adoption(n, &em);
    if (e == ERR_OK)
        e = create_cluster(n, name, x->next);
    if (e == ERR_OK && prepared != NULL)
        e = add_prepared_codes(n, prepared, x->next->members);
    if (e != ERR_OK) {
        free_cluster(x->next);
        end_change(x, e, &em);
        return;
    }
    x->keeps_documents = true;
    start_change(x);
}

void cluster_new(struct node *n, const char *name, cluster_done_fn *done,
                 void *arg)
{
    found_cluster(n, name, NULL, done, arg);
}

void cluster_new_prepared(struct node *n, const struct founder_secret *f,
                          cluster_done_fn *done, void *arg)
{
    found_cluster(n, f->name, f, done, arg);
}

static void on_joined(const struct join_result *r, void *arg)
{
    static const struct errmsg is_clone = {
        "The inviting node has the same key as this one. Run `sudo firn "
        "cluster join --new-identity INVITATION` with a new invitation."};
    static const struct errmsg has_other_secret = {
        "The cluster has admitted this node, but its secret differs from this "
        "node's "
        "cluster.secret. To join without this node's images, remove the "
        "setting, restart the "
        "node, and join again. Otherwise, run `firn cluster remove` on a "
        "member."};
    struct cluster_change *x = arg;
    const struct join_cluster *c = r->cluster;
    const struct errmsg *em = &r->em;
    struct errmsg no_response;
    enum err e = r->err;

    if (e == ERR_TIMEOUT || e == ERR_UNREACHABLE) {
        if (x->relay_refusal.text[0] != '\0')
            em = &x->relay_refusal;
        err_set(&no_response,
                "No member responds at the addresses in the invitation. If a "
                "member has another address, specify it with --address. "
                "Attempts: %.340s",
                em->text[0] != '\0' ? em->text : err_text(e));
        em = &no_response;
    }
    /* This node has no cluster, so the response is from another process. */
    if (e == ERR_OK && !node_is_listed(x->node) &&
        node_id_equal(&r->from->id, &x->node->key.id)) {
        e = ERR_ACCESS;
        em = &is_clone;
    }
    if (e == ERR_OK && contradicts_setting(x->node, c)) {
        e = ERR_CONFLICT;
        em = &has_other_secret;
    }
    if (e == ERR_OK) {
        x->next = calloc(1, sizeof *x->next);
        e = x->next == NULL ? ERR_NOMEM : ERR_OK;
    }
    if (e != ERR_OK) {
        if (c != NULL)
            members_free(c->members);
        end_change(x, e, em);
        return;
    }
    *x->next = *c;
    x->from = *r->from;
    x->hints = malloc(sizeof *x->hints);
    if (x->hints != NULL)
        *x->hints = *r->hints;
    start_change(x);
}

void cluster_enter(struct node *n, const struct join_result *r,
                   cluster_done_fn *done, void *arg)
{
    struct cluster_change *x = new_change(n, done, arg);

    if (x != NULL && !node_is_listed(n)) {
        on_joined(r, x);
        return;
    }
    members_free(r->cluster->members);
    if (x != NULL)
        refuse_second_cluster(x);
}

static void on_reconnected(enum err e, const struct errmsg *em, void *arg)
{
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot reconnect to the cluster: %s",
                 em->text[0] != '\0' ? em->text : err_text(e));
    end_change(arg, ERR_OK, &(struct errmsg){0});
}

/* Merge the responding member's records into the local list. That member may have joined
 * while this node was offline, and so be missing from the list. */
static void merge_members(struct node *n, const struct members *from)
{
    struct members *m = n->cluster.now->members;
    size_t added = 0;
    enum err e = ERR_OK;
    struct buf all;

    buf_init(&all, 2 * MEMBERS_MAX_BYTES);
    for (size_t i = 0; i < members_records(from) && e == ERR_OK; i++) {
        struct slice r = members_record(from, i);

        e = buf_add_varint(&all, r.len);
        if (e == ERR_OK)
            e = buf_add(&all, r.ptr, r.len);
    }
    if (e == ERR_OK)
        e = members_read(m, all.ptr, all.len, &added);
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot merge the member list: %s", err_text(e));
    buf_clear(&all);
    if (added > 0) {
        peers_members_changed(n->peers);
        on_members_changed(n);
    }
}

/* Handles the response when this node is already a member. A member needs no admission. It can
 * therefore reconnect through the addresses of a used or expired invitation. This node remains a
 * member even if no node responds. */
static void on_member_response(const struct join_result *r, void *arg)
{
    const struct join_cluster *c = r->cluster;
    const struct node_addr *from = r->from;
    const struct errmsg *em = &r->em;
    struct cluster_change *x = arg;
    struct node *n = x->node;
    /* The cluster's founder may have created a different cluster since this node joined. */
    bool is_other = c != NULL && strcmp(c->secret, n->cluster.now->secret) != 0;
    const struct peer *peer;

    /* A demoted member can present a list that omits its demotion. */
    if (c != NULL && !is_other &&
        !members_is_consumer(n->cluster.now->members, &from->id))
        merge_members(n, c->members);
    if (c != NULL)
        members_free(c->members);
    if (is_other) {
        refuse_second_cluster(x);
        return;
    }
    if (from == NULL || !node_is_member(n, &from->id)) {
        on_reconnected(r->err, em, x);
        return;
    }
    peer = peers_get(n->peers, &from->id);
    if (peer != NULL && peer->state == PEER_CONNECTED)
        on_reconnected(ERR_OK, em, x);
    else
        peers_add(n->peers, from, PEER_SOURCE_MANUAL, RECONNECT_MS,
                  on_reconnected, x);
}

static void use_chosen_addrs(struct join_code *c,
                             const struct join_addrs *chosen,
                             uint16_t default_port)
{
    for (size_t i = 0; i < chosen->len; i++) {
        c->addrs[i] = chosen->at[i];
        if (addr_port(&c->addrs[i]) == 0)
            addr_set_port(&c->addrs[i], default_port);
    }
    c->addrs_len = chosen->len;
}

/* Choose the addresses to dial, omitting this node's own. Container bridges have the same
 * addresses on many machines, so an address in the invitation may lead to this node itself. */
static void choose_join_addrs(const struct node *n, struct join_code *c,
                              const struct join_addrs *chosen)
{
    size_t len = 0;

    if (chosen->len > 0)
        use_chosen_addrs(c, chosen,
                         c->addrs_len > 0 ? addr_port(&c->addrs[0])
                                          : c->hosts[0].port);
    for (size_t i = 0; i < c->addrs_len; i++)
        if (!quic_is_own_address(n->quic, &c->addrs[i]))
            c->addrs[len++] = c->addrs[i];
    c->addrs_len = len;
}

static void dial_members(struct cluster_change *x, const struct join_code *c,
                         const struct addr *addrs, size_t len)
{
    struct node *n = x->node;

    if (!node_is_listed(n))
        join_start(n->cluster.join, n->quic, c, addrs, len, n->name, JOIN_MS,
                   on_joined, x);
    else if (!node_id_equal(&c->founder,
                            members_founder(n->cluster.now->members)))
        refuse_second_cluster(x);
    else if (len == 0 && c->relay[0] == '\0')
        on_reconnected(ERR_OK, NULL, x);
    else
        join_start(n->cluster.join, n->quic, c, addrs, len, n->name,
                   RECONNECT_MS, on_member_response, x);
}

static void dial_resolved(struct timer *timer, void *arg)
{
    struct cluster_change *x = arg;
    const struct join_targets *t = &x->lookup->targets;
    struct errmsg em = {0};

    x->node->cluster.waiting = NULL;
    if (x->node->quic == NULL) {
        err_set(&em, "Peer-to-peer networking (p2p) is off on this node.");
        end_change(x, ERR_CLOSED, &em);
    } else if (t->invited == 0 && !node_is_listed(x->node)) {
        err_set(&em,
                "The host name \"%s\" in the invitation does not resolve to "
                "another node. Specify the address of a member.",
                x->lookup->code.hosts[0].name);
        end_change(x, ERR_PARSE, &em);
    } else {
        dial_members(x, &x->lookup->code, t->at,
                     t->invited < JOIN_DIAL_ADDRS ? t->invited
                                                  : JOIN_DIAL_ADDRS);
    }
}

/* The change may end at once, and the resolver must not be freed within its callback. */
static void on_resolved(void *arg)
{
    struct cluster_change *x = arg;

    timer_start(x->timer, 0);
}

static void resolve_hosts(struct cluster_change *x, const struct join_code *c)
{
    struct node *n = x->node;

    x->lookup = calloc(1, sizeof *x->lookup);
    if (x->lookup == NULL ||
        timer_new(n->loop, dial_resolved, x, &x->timer) != ERR_OK) {
        end_change(x, ERR_NOMEM, &(struct errmsg){0});
        return;
    }
    x->lookup->code = *c;
    n->cluster.waiting = x;
    join_targets_collect(&x->lookup->targets, n, c, on_resolved, x);
}

void cluster_join(struct node *n, const char *code,
                  const struct join_addrs *chosen, cluster_done_fn *done,
                  void *arg)
{
    struct cluster_change *x = new_change(n, done, arg);
    struct join_code c;
    struct errmsg em = {0};
    enum err e;

    if (x == NULL)
        return;
    e = join_code_parse(code, &c, &em);
    if (e == ERR_OK)
        iroh_consent_add_invitation(n, &c, &x->relay_refusal);
    if (e != ERR_OK) {
        end_change(x, e, &em);
    } else if (c.hosts_len > 0 && chosen->len == 0) {
        resolve_hosts(x, &c);
    } else {
        choose_join_addrs(n, &c, chosen);
        dial_members(x, &c, c.addrs, c.addrs_len);
    }
    explicit_bzero(&c, sizeof c);
}

static enum err remove_member(struct node *n, const struct node_id *id,
                              struct errmsg *em)
{
    enum err e =
        members_remove(n->cluster.now->members, &n->key, id, clock_wall_ms());

    if (e != ERR_CONFLICT)
        return e;
    err_set(em,
            "The node has admitted more than %d of the current members, which "
            "would be removed with it. Remove some of them first.",
            MEMBERS_MAX);
    return ERR_ACCESS;
}

/* True if other members exist but none of them is linked to this node. */
static bool lacks_member_link(const struct node *n)
{
    const struct cluster_member *m;

    for (size_t it = 0;
         (m = members_next(n->cluster.now->members, &it)) != NULL;) {
        const struct peer *peer = peers_get(n->peers, &m->id);

        if (peer != NULL && peer->conn != 0)
            return false;
    }
    return node_is_listed(n) && members_len(n->cluster.now->members) > 1;
}

/* Wait for a link to a member, then leave. Immediately after the node has joined or started,
 * no member is linked yet. */
static void leave_when_linked(struct timer *t, void *arg)
{
    struct cluster_change *x = arg;
    struct node *n = x->node;
    struct errmsg em = {0};
    enum err e;

    if (lacks_member_link(n) && loop_now_ms(n->loop) < x->deadline_ms) {
        timer_start(t, LEAVE_POLL_MS);
        return;
    }
    n->cluster.waiting = NULL;
    if (lacks_member_link(n))
        log_warn(
            LOG_NODE,
            "no member is connected, so the cluster still lists this node; "
            "run `firn cluster remove` on a member to remove this node");
    e = remove_member(n, &n->key.id, &em);
    /* The node stays in the cluster only if the error has a message. If this node was already
     * removed, or its member list is full, it leaves without a REMOVE record. */
    if (em.text[0] != '\0') {
        end_change(x, e, &em);
        return;
    }
    if (e == ERR_OK)
        peers_members_changed(n->peers);
    start_change(x);
}

enum err cluster_check_leave(const struct node *n, struct errmsg *em)
{
    if (*n->config->cluster_secret == '\0')
        return ERR_OK;
    err_set(em, "The node cannot leave while the setting exists. Remove it, "
                "and restart the node.");
    return ERR_CONFLICT;
}

void cluster_leave(struct node *n, cluster_done_fn *done, void *arg)
{
    struct cluster_change *x = new_change(n, done, arg);
    struct errmsg em = {0};
    enum err e;

    if (x == NULL)
        return;
    e = cluster_check_leave(n, &em);
    if (e == ERR_OK)
        e = n->cluster.now == NULL
                ? ERR_NOT_FOUND
                : timer_new(n->loop, leave_when_linked, x, &x->timer);
    if (e != ERR_OK) {
        end_change(x, e, &em);
        return;
    }
    x->deadline_ms = loop_now_ms(n->loop) + LEAVE_WAIT_MS;
    n->cluster.waiting = x;
    leave_when_linked(x->timer, x);
}

/* ---- invitations and removals -------------------------------------------*/

static enum err check_cluster(const struct node *n, struct errmsg *em)
{
    if (n->cluster.now == NULL && *n->config->cluster_secret != '\0') {
        err_set(
            em,
            "This cluster has no member list: every node with the same "
            "cluster.secret is a member. To use invitations, keep the setting, "
            "and run `firn cluster new` on one node; the cluster keeps its "
            "content.");
        return ERR_CONFLICT;
    }
    if (node_awaits_cluster(n)) {
        err_set(em, "This node has not joined its cluster yet. `firn status` "
                    "gives the reason.");
        return ERR_NOT_FOUND;
    }
    if (n->cluster.now == NULL) {
        err_set(em, "This node is not in a cluster. To create one, run `firn "
                    "cluster new`.");
        return ERR_NOT_FOUND;
    }
    if (node_is_listed(n))
        return ERR_OK;
    err_set(em, "This node was removed from the cluster %s.",
            n->cluster.now->name);
    return ERR_ACCESS;
}

enum err cluster_publish(struct node *n)
{
    enum err e = save_current(n);

    if (n->peers != NULL)
        peers_members_changed(n->peers);
    node_access_check(n);
    notify_raft(n, false);
    return e;
}

static void choose_invite_addrs(const struct node *n, struct join_code *c,
                                const struct join_addrs *chosen,
                                bool is_reusable)
{
    struct addr bound;

    if (chosen->len > 0 && quic_bound(n->quic, &bound, 1) == 1)
        use_chosen_addrs(c, chosen, addr_port(&bound));
    else
        invitation_add_addrs(n, is_reusable, c);
}

static enum err name_home_relay(const struct node *n, struct join_code *c,
                                struct errmsg *em)
{
    const char *url = iroh_consent_home(n);

    if (strlen(url) >= sizeof c->relay) {
        err_set(em,
                "The URL in relay.iroh is too long for an invitation; the "
                "limit is %zu characters.",
                sizeof c->relay - 1);
        return ERR_ACCESS;
    }
    memcpy(c->relay, url, strlen(url) + 1);
    c->inviter = n->key.id;
    return ERR_OK;
}

static enum err announce_code(struct node *n, const struct node_id *code,
                              const struct invitation_terms *t)
{
    struct members_code new = {.id = *code,
                               .made_ms = clock_wall_ms(),
                               .expires_ms = t->expires_ms,
                               .is_reusable = t->is_reusable,
                               .is_ephemeral = t->is_ephemeral,
                               .is_consumer = t->is_consumer,
                               .replaces = t->replaces};

    memcpy(new.created_by, t->created_by, sizeof new.created_by);
    return members_announce(n->cluster.now->members, &n->key, &new);
}

enum err cluster_invite(struct node *n, const struct invitation_terms *terms,
                        const struct join_addrs *chosen,
                        char out[static JOIN_CODE_SIZE], struct errmsg *em)
{
    struct join_code c = {0};
    struct key key;
    enum err e = check_cluster(n, em);

    if (e == ERR_OK && n->quic == NULL) {
        err_set(em, "Peer-to-peer networking (p2p) is off on this node.");
        e = ERR_CLOSED;
    }
    if (e == ERR_OK)
        e = name_home_relay(n, &c, em);
    if (e != ERR_OK)
        return e;
    c.founder = *members_founder(n->cluster.now->members);
    rng_bytes(c.seed, sizeof c.seed);
    choose_invite_addrs(n, &c, chosen, terms->is_reusable);
    join_code_key(&c, &key);
    members_forget_codes(n->cluster.now->members, clock_wall_ms());
    e = announce_code(n, &key.id, terms);
    if (e == ERR_OK)
        e = cluster_publish(n);
    if (e == ERR_OK)
        join_code_format(&c, out);
    key_wipe(&key);
    explicit_bzero(&c, sizeof c);
    return e;
}

enum err cluster_revoke(struct node *n, const struct node_id *code,
                        struct errmsg *em)
{
    enum err e = check_cluster(n, em);

    if (e != ERR_OK)
        return e;
    e = members_revoke(n->cluster.now->members, &n->key, code, clock_wall_ms());
    return e == ERR_OK ? cluster_publish(n) : e;
}

/* Revoke all reusable invitations, because a removed node could use one to rejoin under a new
 * key. */
static size_t revoke_reusable_codes(struct node *n)
{
    struct members *m = n->cluster.now->members;
    uint64_t now_ms = clock_wall_ms();
    struct members_code code;
    size_t it = 0, count = 0;

    while (members_next_code(m, now_ms, &it, &code)) {
        if (!code.is_reusable ||
            members_revoke(m, &n->key, &code.id, now_ms) != ERR_OK)
            continue;
        count++;
    }
    return count;
}

enum err cluster_remove(struct node *n, const struct node_id *id,
                        bool keeps_invitations, size_t *revoked,
                        struct errmsg *em)
{
    enum err e = check_cluster(n, em);

    if (e != ERR_OK)
        return e;
    e = remove_member(n, id, em);
    if (e != ERR_OK)
        return e;
    *revoked =
        node_is_listed(n) && !keeps_invitations ? revoke_reusable_codes(n) : 0;
    return cluster_publish(n);
}

enum err cluster_check_demotion(const struct node *n, const struct node_id *id,
                                struct errmsg *em)
{
    enum err e = check_cluster(n, em);

    if (e != ERR_OK)
        return e;
    if (!node_is_member(n, id)) {
        err_set(em, "No member has that id.");
        return ERR_NOT_FOUND;
    }
    if (!node_id_equal(id, &n->key.id))
        return ERR_OK;
    err_set(em, "A node cannot demote itself. Run `firn cluster demote` on "
                "another permanent member.");
    return ERR_ACCESS;
}

/* With such an invitation, the consumer `id` could leave or expire, and then join with more
 * rights. */
static enum err revoke_stronger_codes(struct node *n, const struct node_id *id)
{
    struct members *m = n->cluster.now->members;
    uint64_t now_ms = clock_wall_ms();
    struct members_code code;
    enum err e = ERR_OK;
    size_t it = 0;

    while (e == ERR_OK && members_next_code(m, now_ms, &it, &code))
        if (!code.is_consumer &&
            (code.is_reusable ||
             (code.is_used && node_id_equal(&code.used_by, id))))
            e = members_revoke(m, &n->key, &code.id, now_ms);
    return e;
}

enum err cluster_demote(struct node *n, const struct node_id *id,
                        struct errmsg *em)
{
    enum err e = cluster_check_demotion(n, id, em), saved;

    if (e != ERR_OK || node_is_consumer(n, id))
        return e;
    e = members_demote(n->cluster.now->members, &n->key, id, clock_wall_ms());
    if (e == ERR_CONFLICT) {
        err_set(em,
                "The node has admitted more than %d of the current members. "
                "Remove some of them first with `firn cluster remove`.",
                MEMBERS_MAX);
        return ERR_ACCESS;
    }
    if (e != ERR_OK)
        return e;
    e = revoke_stronger_codes(n, id);
    saved = cluster_publish(n);
    return e != ERR_OK ? e : saved;
}

static enum err expire_member(struct node *n, const struct node_id *id)
{
    struct members *m = n->cluster.now->members;
    const struct cluster_member *member = members_get(m, id);
    char name[NODE_NAME_MAX + 1], text[NODE_ID_SHORT_SIZE];
    char hex[NODE_ID_HEX_SIZE];
    enum err e;

    snprintf(name, sizeof name, "%s", member != NULL ? member->name : "");
    e = members_expire(m, &n->key, id, clock_wall_ms());
    if (e != ERR_OK)
        return e;
    node_id_short(id, text);
    log_info(LOG_NODE,
             "the ephemeral member %s %s has expired: it was offline for "
             "cluster.expire_after",
             text, name);
    node_id_hex(id, hex);
    audit_add(n->audit, &(struct audit_entry){.by = "node",
                                              .action = "expireMember",
                                              .target = hex,
                                              .object = name});
    return ERR_OK;
}

enum err cluster_expire(struct node *n, const struct node_id *ids, size_t len)
{
    size_t done = 0;
    enum err e = ERR_OK, saved = ERR_OK;

    while (done < len && (e = expire_member(n, &ids[done])) == ERR_OK)
        done++;
    if (done > 0)
        saved = cluster_publish(n);
    return e != ERR_OK ? e : saved;
}

enum err cluster_check_permanent(const struct node *n, const char *action,
                                 struct errmsg *em)
{
    const struct cluster_member *self = node_find_member(n, &n->key.id);

    if (self == NULL || !self->is_ephemeral)
        return ERR_OK;
    err_set(em, "This node is an ephemeral member, so it cannot %s.", action);
    return ERR_ACCESS;
}
