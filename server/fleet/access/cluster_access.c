/* A *holder* is a full, permanent member. Only holders start an exchange, which carries the complete
 * set in each direction, as far as the receiver may know it.
 *
 * A change is sent to all online members at once. In addition, every node has the digest of its set in
 * a host report, and holders contact the members whose digest differs. That covers new members,
 * restarts and restored backups, and costs nothing while all agree. */
#include "server/fleet/access/cluster_access.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "server/fleet/access/created.h"
#include "server/fleet/access/inventory.h"
#include "server/fleet/release/reports.h"
#include "server/http/server.h"
#include "server/node/provisional.h"

#define REPORT_KEY "access"
#define RETRY_FIRST_MS 500u
#define RETRY_DOUBLINGS 4
#define REPAIRS_MAX 16 /* exchanges at a time, apart from those of a sync */
#define REPAIRERS 3    /* about so many holders contact a member in one tick */
#define TURN_MS UINT64_C(3000) /* see repair_delay_ms() */
#define RESPONSE_NEWER_MS 2000 /* until a host report has caught up */
/* The pause after a check has found every member current. */
#define CHECK_PER_MEMBER_MS 4
#define TICKS_PER_REFRESH 10 /* of the listener and its address */

struct access_peer {
    struct access_report report; /* from its latest response */
    uint64_t responded_ms;       /* 0: never */
    uint64_t due_ms;             /* no repair starts earlier */
    unsigned attempts;           /* since its digest was equal */
};

/* The exchanges of one call of cluster_access_sync(), or all repairs. */
struct access_round {
    struct cluster_access *owner;
    size_t running, holders; /* `holders` have responded */
    cluster_access_fn *done; /* NULL for the repairs */
    void *arg;
};

struct cluster_access {
    struct node *node;
    struct api *api;
    struct host_reports *reports;
    struct exchanges *exchanges;
    struct credentials set;
    uint64_t digests[VIEWS];  /* of `set` */
    struct access_report own; /* its digest is that of the saved set */
    enum err failure;         /* of the latest commit */
    bool is_dirty;            /* even if the digests are unchanged */
    bool must_lock;           /* see users_lock() */
    struct map peers;         /* node id -> struct access_peer */
    struct access_round repairs;
    /* While own.digest has this value, the members are next checked at this time. */
    uint64_t checked_digest, check_ms;
    unsigned ticks;
};

static uint64_t now_ms(const struct cluster_access *k)
{
    return loop_now_ms(k->node->loop);
}

static bool is_self(const struct cluster_access *k, const struct node_id *id)
{
    return node_id_equal(id, &k->node->key.id);
}

static const struct cluster_member *next_member(const struct cluster_access *k,
                                                size_t *it)
{
    const struct join_cluster *c = k->node->cluster.now;

    return c != NULL ? members_next(c->members, it) : NULL;
}

static bool is_holder(const struct cluster_access *k, const struct node_id *id)
{
    const struct cluster_member *m = node_find_member(k->node, id);

    return m != NULL && member_can_sign(m);
}

static enum credential_view view_of(const struct cluster_access *k,
                                    const struct node_id *id)
{
    return is_holder(k, id) ? VIEW_ALL : VIEW_PUBLIC;
}

bool cluster_access_has_logins(const struct cluster_access *k)
{
    return is_holder(k, &k->node->key.id) &&
           k->node->config->http_cluster_logins;
}

static size_t count_holders(const struct cluster_access *k)
{
    const struct cluster_member *m;
    size_t len = 0;

    for (size_t it = 0; (m = next_member(k, &it)) != NULL;)
        len += member_can_sign(m);
    return len;
}

/* ---- the local copy -------------------------------------------------------*/

static void publish_report(struct cluster_access *k)
{
    struct buf value;

    if (k->node->cluster.now == NULL)
        return;
    access_report_read_logins(&k->own, k->api);
    buf_init(&value, ACCESS_REPORT_MAX);
    if (access_report_write(&k->own, &value) == ERR_OK)
        host_reports_update(k->reports, REPORT_KEY,
                            (struct slice){value.ptr, value.len});
    buf_clear(&value);
}

static void apply_remote(struct cluster_access *k)
{
    const struct credential *c =
        k->node->config->http_cluster_logins
            ? credentials_find(&k->set, CREDENTIAL_REMOTE, "")
            : NULL;

    api_set_cluster_remote(k->api, c != NULL ? &c->listen : NULL);
    access_report_read_address(&k->own, k->api);
}

/* `c` may be NULL. */
static bool is_accepted_user(const struct cluster_access *k,
                             const struct credential *c)
{
    return c != NULL && c->kind == CREDENTIAL_USER &&
           k->node->config->http_cluster_logins &&
           c == credentials_find(&k->set, c->kind, credential_name(c));
}

static enum err apply_logins(struct cluster_access *k, bool is_saved)
{
    const struct user_record *users[USERS_MAX];
    const struct token_record *tokens[ACCESS_MAX_MERGED_TOKENS];
    struct cluster_logins logins = {.users = users,
                                    .tokens = tokens,
                                    .requires_login =
                                        k->set.requires_login || k->must_lock,
                                    .is_saved = is_saved};

    assert(k->set.valid <= ACCESS_MAX_MERGED_TOKENS);
    for (size_t i = 0; i < k->set.len; i++) {
        const struct credential *c = k->set.at[i].value;

        if (c == NULL ||
            (!k->node->config->http_cluster_logins && !k->set.at[i].is_public))
            continue;
        if (c->kind == CREDENTIAL_TOKEN)
            tokens[logins.tokens_len++] = &c->token;
        else if (logins.users_len < USERS_MAX && is_accepted_user(k, c))
            users[logins.users_len++] = &c->user;
    }
    return access_set_cluster(api_access(k->api), &logins);
}

static void update_digests(struct cluster_access *k)
{
    for (enum credential_view v = 0; v < VIEWS; v++)
        k->digests[v] = credentials_digest(&k->set, v);
}

struct credentials *cluster_access_set(struct cluster_access *k)
{
    return &k->set;
}

enum err cluster_access_commit(struct cluster_access *k)
{
    enum err e;

    update_digests(k);
    if (k->node->cluster.now != NULL)
        k->node->cluster.now->requires_login = k->set.requires_login;
    if (!k->is_dirty && k->digests[VIEW_ALL] == k->own.digest)
        return ERR_OK;
    e = apply_logins(k, false);
    if ((k->set.requires_login || k->must_lock) && !disk_is_stalled()) {
        enum err of_peers = node_access_end_provisional(k->node);

        e = e != ERR_OK ? e : of_peers;
    }
    if (e == ERR_OK && disk_is_stalled())
        e = ERR_TIMEOUT; /* the write would block the loop */
    if (e == ERR_OK && k->must_lock) {
        e = users_lock(access_users(api_access(k->api)));
        k->must_lock = e != ERR_OK;
    }
    if (e == ERR_OK)
        e = credentials_save(&k->set, k->node->data_dir);
    if (e == ERR_OK)
        e = apply_logins(k, true);
    if (e == ERR_OK)
        k->own.digest = k->digests[VIEW_ALL];
    else if (e != k->failure)
        log_error(LOG_HTTP, "cannot save the cluster's users and tokens: %s",
                  err_text(e));
    k->failure = e;
    k->is_dirty = e != ERR_OK;
    apply_remote(k);
    api_check_logins(k->api);
    publish_report(k);
    return e;
}

void cluster_access_note_members(struct cluster_access *k)
{
    const struct join_cluster *c = k->node->cluster.now;
    bool required_login = k->set.requires_login;
    struct hash id = {0};

    if (c != NULL)
        join_cluster_id(c->secret, &id);
    if (!hash_equal(&id, &k->set.cluster)) {
        k->is_dirty |= k->own.digest != 0;
        k->must_lock |= required_login && (c == NULL || !c->requires_login);
        credentials_clear(&k->set);
        k->set.cluster = id;
    } else if (c != NULL && !members_has(c->members, &k->node->key.id)) {
        /* A removed node would not receive revocations. */
        credentials_clear(&k->set);
        k->set = (struct credentials){id, .requires_login = required_login};
    } else if (!is_holder(k, &k->node->key.id)) {
        credentials_keep_public(&k->set);
    }
    k->set.requires_login |= c != NULL && c->requires_login;
    (void)!cluster_access_commit(k);
    access_set_waiting(api_access(k->api),
                       node_is_outside_its_cluster(k->node) &&
                           !k->node->config->http_local_trust);
}

/* ---- removed users --------------------------------------------------------*/

struct watched_user {
    char name[USER_NAME_SIZE];
    size_t removals; /* see credentials_count_removals() */
};

static enum err first_error(enum err first, enum err second)
{
    return first != ERR_OK ? first : second;
}

/* Revoke what these users have created, and commit. The set is saved last, so that a node that crashes
 * in between learns of the removal again. An error stops none of the other revocations. */
static enum err end_users(struct cluster_access *k,
                          const struct watched_user *users, size_t len,
                          enum created_reach of_invitations)
{
    enum err e = ERR_OK;

    /* Tokens that have arrived with the removal may belong to a new user of that name, so this comes
     * before the set is applied. */
    for (size_t i = 0; i < len; i++) {
        e = first_error(e, created_revoke_tokens(k->api, &k->set, users[i].name,
                                                 CREATED_ANYWHERE));
        e = first_error(e, created_revoke_invitations(k->node, users[i].name,
                                                      of_invitations));
    }
    e = first_error(e, apply_logins(k, false));
    for (size_t i = 0; i < len; i++)
        e = first_error(
            e, access_revoke_created(api_access(k->api), users[i].name));
    e = first_error(e, cluster_publish(k->node));
    return first_error(e, cluster_access_commit(k));
}

enum err cluster_access_remove_user(struct cluster_access *k, const char *name)
{
    struct watched_user user = {0};
    enum err e = credentials_remove_user(&k->set, name);

    if (e == ERR_NOT_FOUND)
        return e;
    snprintf(user.name, sizeof user.name, "%s", name);
    return first_error(e, end_users(k, &user, 1, CREATED_ANYWHERE));
}

/* List the users of the cluster that this node accepts. */
static size_t watch_users(const struct cluster_access *k,
                          struct watched_user out[static USERS_MAX])
{
    size_t len = 0;

    for (size_t i = 0; i < k->set.len && len < USERS_MAX; i++) {
        const struct credential *c = k->set.at[i].value;

        if (!is_accepted_user(k, c))
            continue;
        memcpy(out[len].name, c->user.user.name, USER_NAME_SIZE);
        out[len].removals = credentials_count_removals(&k->set, out[len].name);
        len++;
    }
    return len;
}

/* Commit a merge, before which watch_users() has listed `users`. Invitations of other members may
 * belong to a new user of the same name, so they are left to those members. */
static enum err commit_merge(struct cluster_access *k,
                             struct watched_user *users, size_t len)
{
    size_t removed = 0;

    for (size_t i = 0; i < len; i++)
        if (credentials_count_removals(&k->set, users[i].name) >
            users[i].removals)
            users[removed++] = users[i];
    return removed > 0 ? end_users(k, users, removed, CREATED_HERE)
                       : cluster_access_commit(k);
}

/* ---- the state of members -------------------------------------------------*/

/* NULL: out of memory. */
static struct access_peer *ensure_peer(struct cluster_access *k,
                                       const struct node_id *id)
{
    struct access_peer *p = map_get(&k->peers, id);

    if (p != NULL || (p = calloc(1, sizeof *p)) == NULL ||
        map_set(&k->peers, id, p) == ERR_OK)
        return p;
    free(p);
    return NULL;
}

bool cluster_access_find_report(struct cluster_access *k,
                                const struct node_id *id,
                                struct access_report *out)
{
    const struct host_report *r = host_reports_find(k->reports, id, REPORT_KEY);
    const struct access_peer *p = map_get(&k->peers, id);
    struct cursor c;

    if (is_self(k, id)) {
        access_report_read_logins(&k->own, k->api);
        *out = k->own;
        return true;
    }
    if (p != NULL && p->responded_ms != 0 &&
        (r == NULL || now_ms(k) < p->responded_ms + RESPONSE_NEWER_MS)) {
        *out = p->report;
        return true;
    }
    if (r == NULL)
        return false;
    cursor_init(&c, r->value.ptr, r->value.len);
    return access_report_parse(&c, out);
}

/* A member without a report is assumed to have the empty set. */
bool cluster_access_is_current(struct cluster_access *k,
                               const struct node_id *id)
{
    struct access_report r;

    return k->digests[view_of(k, id)] ==
           (cluster_access_find_report(k, id, &r) ? r.digest : 0);
}

/* ---- exchanges ------------------------------------------------------------*/

static enum err merge_from(struct cluster_access *k, const struct node_id *peer,
                           struct cursor *c)
{
    struct watched_user users[USERS_MAX];
    size_t len;
    enum err e;

    if (!is_holder(k, peer) || !node_is_member(k->node, &k->node->key.id))
        return ERR_ACCESS;
    len = watch_users(k, users);
    e = credentials_merge(&k->set, view_of(k, &k->node->key.id), c);
    return first_error(e, commit_merge(k, users, len));
}

/* A holder may change tokens only where it could make itself an admin anyway. It sends a renewal only
 * if it has a majority. */
static void serve_inventory(struct cluster_access *k, struct exchange *x,
                            const struct node_id *peer, struct slice request)
{
    const struct inventory_context context = {
        .api = k->api,
        .peer = peer,
        .set = cluster_access_has_logins(k) ? &k->set : NULL,
        .has_majority = true};
    struct buf response;
    enum err e = ERR_ACCESS;

    buf_init(&response, CREDENTIALS_ENCODED_MAX);
    if (is_holder(k, peer) && k->node->config->http_cluster_logins) {
        e = inventory_serve(&context, request, &response);
        (void)!cluster_access_commit(k);
    }
    exchange_reply(x, e, &response);
}

/* A node that cannot save still responds, because it may be the only one that knows of a revocation.
 * Its report then has the old digest. */
static void serve_exchange(struct exchange *x, const struct node_id *peer,
                           struct slice request, void *arg)
{
    struct cluster_access *k = arg;
    struct buf response;
    struct cursor c;
    enum err e = ERR_ACCESS;

    if (inventory_is_request(request)) {
        serve_inventory(k, x, peer, request);
        return;
    }
    cursor_init(&c, request.ptr, request.len);
    buf_init(&response, CREDENTIALS_ENCODED_MAX);
    if (is_holder(k, peer) && merge_from(k, peer, &c) != ERR_PROTO) {
        publish_report(k);
        e = access_report_write(&k->own, &response);
    }
    if (e == ERR_OK)
        e = credentials_write(&k->set, view_of(k, peer), &response);
    exchange_reply(x, e, &response);
}

static void release_round(struct access_round *r)
{
    if (--r->running > 0 || r->done == NULL)
        return;
    r->done(2 * (r->holders + 1) > count_holders(r->owner), r->arg);
    free(r);
}

static void on_response(enum err e, const struct node_id *peer,
                        struct slice response, void *arg)
{
    struct access_round *r = arg;
    struct access_peer *p = ensure_peer(r->owner, peer);
    struct access_report report;
    struct cursor c;

    cursor_init(&c, response.ptr, response.len);
    if (e == ERR_OK && p != NULL && access_report_parse(&c, &report)) {
        p->report = report;
        p->responded_ms = now_ms(r->owner);
        r->holders += merge_from(r->owner, peer, &c) == ERR_OK;
    }
    release_round(r);
}

static bool can_exchange(struct cluster_access *k, const struct node_id *id)
{
    return is_holder(k, &k->node->key.id) && !is_self(k, id) &&
           node_is_online(k->node, id);
}

static void start_exchange(struct access_round *r, const struct node_id *id)
{
    struct cluster_access *k = r->owner;
    struct buf request;

    buf_init(&request, CREDENTIALS_ENCODED_MAX);
    if (credentials_write(&k->set, view_of(k, id), &request) == ERR_OK &&
        exchange_start(k->exchanges, id, &request, on_response, r) == ERR_OK)
        r->running++;
    buf_clear(&request);
}

void cluster_access_sync(struct cluster_access *k, cluster_access_fn *done,
                         void *arg)
{
    struct access_round *r = malloc(sizeof *r);
    const struct cluster_member *m;

    if (r == NULL) {
        done(false, arg);
        return;
    }
    *r = (struct access_round){k, .running = 1, .done = done, .arg = arg};
    for (size_t it = 0; (m = next_member(k, &it)) != NULL;)
        if (can_exchange(k, &m->id) &&
            (member_can_sign(m) || !cluster_access_is_current(k, &m->id)))
            start_exchange(r, &m->id);
    release_round(r);
}

enum err cluster_access_request(struct cluster_access *k,
                                const struct node_id *id,
                                const struct inventory_request *r,
                                exchange_fn *done, void *arg)
{
    struct buf request;
    enum err e;

    if (!can_exchange(k, id))
        return ERR_UNREACHABLE;
    buf_init(&request, CREDENTIALS_ENCODED_MAX);
    e = inventory_write_request(r, &request);
    if (e == ERR_OK)
        e = exchange_start(k->exchanges, id, &request, done, arg);
    buf_clear(&request);
    return e;
}

/* The holders contact a light consumer in turns, so that one exchange is usually enough. `place` is
 * this node's position among the `holders` that are online. */
static uint64_t repair_delay_ms(const struct cluster_access *k,
                                const struct node_id *id, size_t place,
                                size_t holders)
{
    return node_is_light(k->node, id)
               ? TURN_MS * min_u64((place + id->b[0]) % holders, REPAIRERS)
               : 0;
}

static void repair_members(struct cluster_access *k)
{
    size_t holders = 1, place = 0;
    const struct cluster_member *m;

    if (!is_holder(k, &k->node->key.id) ||
        (now_ms(k) < k->check_ms && k->checked_digest == k->own.digest))
        return;
    k->checked_digest = k->own.digest;
    k->check_ms = now_ms(k);
    for (size_t it = 0; (m = next_member(k, &it)) != NULL;)
        if (member_can_sign(m) && can_exchange(k, &m->id)) {
            holders++;
            place += node_id_compare(&m->id, &k->node->key.id) < 0;
        }
    for (size_t it = 0; (m = next_member(k, &it)) != NULL;) {
        struct access_peer *p = map_get(&k->peers, &m->id);

        if (k->check_ms != 0)
            k->check_ms += CHECK_PER_MEMBER_MS;
        if (!can_exchange(k, &m->id) || cluster_access_is_current(k, &m->id)) {
            if (p != NULL)
                p->due_ms = p->attempts = 0;
            continue;
        }
        k->check_ms = 0;
        p = ensure_peer(k, &m->id);
        if (p == NULL)
            continue;
        if (p->due_ms == 0)
            p->due_ms = now_ms(k) + repair_delay_ms(k, &m->id, place, holders);
        if (k->repairs.running < REPAIRS_MAX &&
            rng_below(holders) < REPAIRERS && now_ms(k) >= p->due_ms) {
            p->due_ms =
                now_ms(k) +
                (RETRY_FIRST_MS << min_u64(p->attempts++, RETRY_DOUBLINGS));
            start_exchange(&k->repairs, &m->id);
        }
    }
}

/* ---- the module -----------------------------------------------------------*/

void cluster_access_tick(struct cluster_access *k)
{
    const void *id;

    exchanges_tick(k->exchanges);
    cluster_access_note_members(k);
    if (k->ticks++ % TICKS_PER_REFRESH == 0)
        apply_remote(k);
    publish_report(k);
    for (size_t it = 0; map_next(&k->peers, &it, &id) != NULL;)
        if (!node_is_member(k->node, id))
            free(map_remove(&k->peers, id));
    repair_members(k);
}

enum err cluster_access_new(struct api *api, struct host_reports *reports,
                            struct cluster_access **out, struct errmsg *em)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_ACCESS_ALPN,
        .request_max = CREDENTIALS_ENCODED_MAX,
        .response_max = CREDENTIALS_ENCODED_MAX,
        .timeout_ms = 5000,
        .serve = serve_exchange};
    struct node *n = api_context(api)->node;
    struct cluster_access *k = malloc(sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct cluster_access){
        .node = n, .api = api, .reports = reports, .repairs.owner = k};
    map_init(&k->peers, NODE_ID_LEN, 2 * (size_t)MEMBERS_MAX);
    e = credentials_load(&k->set, n->data_dir, em);
    if (e == ERR_OK)
        e = exchanges_new(n, &n->logins, &protocol, k, &k->exchanges);
    if (e != ERR_OK) {
        cluster_access_free(k);
        return e;
    }
    k->own.digest = credentials_digest(&k->set, VIEW_ALL);
    k->is_dirty = k->own.digest != 0 && apply_logins(k, true) != ERR_OK;
    cluster_access_note_members(k);
    apply_remote(k);
    *out = k;
    return ERR_OK;
}

void cluster_access_free(struct cluster_access *k)
{
    void *p;

    if (k == NULL)
        return;
    exchanges_close(k->exchanges);
    exchanges_free(k->exchanges);
    for (size_t it = 0; (p = map_next(&k->peers, &it, NULL)) != NULL;)
        free(p);
    map_clear(&k->peers);
    credentials_clear(&k->set);
    free(k);
}
