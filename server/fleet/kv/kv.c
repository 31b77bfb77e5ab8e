#include "server/fleet/kv/kv.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "peers/peers.h"
#include "server/node/node.h"

/* The changes of one command, which have consecutive revisions. */
struct kv_batch {
    struct replay_record head; /* its number is the last revision */
    size_t len, bytes;
    struct kv_change *changes[];
};

#define QUERY_MS 5000

struct node_kv {
    struct node *node;
    struct consensus *consensus;
    struct replay changes; /* struct kv_batch */
    struct replay_record *slots[NODE_KV_COMMANDS];
    struct kv_batch *arriving; /* not complete yet, or NULL */
    uint64_t resets;
    /* For node_kv_is_current(): the leader's revision at a time after the latest reset. */
    uint64_t leader_revision;
    bool has_leader_revision, is_querying;
    uint64_t queried_resets;
    /* For node_kv_is_unknown_revision(): queries of the leader, one at a time. */
    uint64_t checks_started, checks_ended;
    uint64_t checked_revision; /* UINT64_MAX: the latest query has failed */
    struct list watchers;
};

/* ---- recent changes -------------------------------------------------------*/

static void free_batch(struct kv_batch *b)
{
    for (size_t i = 0; b != NULL && i < b->len; i++)
        free(b->changes[i]);
    free(b);
}

static void release_batch(struct replay *r, struct replay_record *record)
{
    free_batch(LIST_ENTRY(record, struct kv_batch, head));
}

static void drop_arriving(struct node_kv *kv)
{
    free_batch(kv->arriving);
    kv->arriving = NULL;
}

/* Append the change to `arriving`. Returns false if memory ran out. */
static bool collect_change(struct node_kv *kv, const struct consensus_change *x,
                           struct slice key, struct slice value)
{
    size_t size = sizeof(struct kv_change) + key.len + value.len;
    struct kv_batch *b = kv->arriving;
    struct kv_change *c;

    /* The Raft process may have been restarted in the middle of a transaction. */
    if (b != NULL && b->changes[b->len - 1]->revision + 1 != x->revision)
        drop_arriving(kv);
    if (kv->arriving == NULL)
        kv->arriving = calloc(1, sizeof *b + (x->pending + 1) *
                                                 sizeof(struct kv_change *));
    b = kv->arriving;
    c = b != NULL ? malloc(size) : NULL;
    if (c == NULL)
        return false;
    *c = (struct kv_change){
        .revision = x->revision,
        .txn_revision = b->len + x->pending > 0 ? x->revision + x->pending : 0,
        .created = x->created,
        .is_deleted = x->is_deleted,
        .key_len = key.len,
        .value_len = value.len};
    memcpy(c->bytes, key.ptr, key.len);
    if (value.len > 0)
        memcpy(c->bytes + key.len, value.ptr, value.len);
    b->changes[b->len++] = c;
    b->bytes += size;
    return true;
}

/* A restarted Raft process reports some changes a second time. */
static void on_changed(const struct consensus_change *x, struct slice key,
                       struct slice value, void *arg)
{
    const size_t max_bytes = NODE_KV_CHANGES_BYTES / 2;
    struct node_kv *kv = arg;

    if (x->is_reset) {
        drop_arriving(kv);
        replay_reset(&kv->changes, x->revision);
        kv->resets++;
        kv->has_leader_revision = false;
    } else if (x->revision <= kv->changes.newest) {
        drop_arriving(kv);
        return;
    } else if (!collect_change(kv, x, key, value)) {
        drop_arriving(kv);
        replay_add(&kv->changes, x->revision + x->pending, NULL, 0);
    } else if (x->pending > 0) {
        return;
    } else {
        size_t bytes = kv->arriving->bytes;

        replay_add(&kv->changes, x->revision, kv->arriving,
                   bytes < max_bytes ? bytes : max_bytes);
        kv->arriving = NULL;
    }
    LIST_FOREACH (it, tmp, &kv->watchers) {
        struct kv_watcher *w = LIST_ENTRY(it, struct kv_watcher, node);

        w->fn(w);
    }
}

static const struct kv_change *find_change_after(const struct node_kv *kv,
                                                 uint64_t revision)
{
    const struct kv_batch *b = replay_after(&kv->changes, revision);
    uint64_t later = b != NULL ? b->head.number - revision : 0;

    return b != NULL ? b->changes[later < b->len ? b->len - later : 0] : NULL;
}

const struct kv_change *node_kv_next(const struct node_kv *kv,
                                     const struct kv_change *c)
{
    return find_change_after(kv, c->revision);
}

const struct kv_change *node_kv_after(const struct node_kv *kv,
                                      uint64_t revision, bool *is_lost)
{
    *is_lost = revision < kv->changes.lost;
    return *is_lost ? NULL : find_change_after(kv, revision);
}

uint64_t node_kv_revision(const struct node_kv *kv)
{
    return kv->changes.newest;
}

uint64_t node_kv_resets(const struct node_kv *kv)
{
    return kv->resets;
}

void node_kv_watch(struct node_kv *kv, struct kv_watcher *w)
{
    list_push_back(&kv->watchers, &w->node);
}

void node_kv_unwatch(struct kv_watcher *w)
{
    list_remove(&w->node);
}

/* ---- the members ----------------------------------------------------------*/

static const struct node_id *next_member(size_t *it, void *arg)
{
    const struct node *n = ((struct node_kv *)arg)->node;
    const struct cluster_member *m = node_next_member(n, it);

    return m != NULL ? &m->id : NULL;
}

static bool get_member(const struct node_id *id, struct consensus_member *out,
                       void *arg)
{
    const struct node *n = ((struct node_kv *)arg)->node;
    const struct cluster_member *m = node_find_member(n, id);

    if (m != NULL)
        *out = (struct consensus_member){.admitted_by = m->by,
                                         .is_ephemeral = m->is_ephemeral,
                                         .is_consumer = m->is_consumer};
    return m != NULL;
}

static bool is_online(const struct node_id *id, void *arg)
{
    return node_is_online(((struct node_kv *)arg)->node, id);
}

/* A hash of the site's name, which is sufficient to distinguish sites. */
static uint32_t site_of(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct node_kv *)arg)->node;
    struct record_key key = {.origin = *id, .kind = RECORD_LINKS};
    struct record_links *links = malloc(sizeof *links);
    const struct records_entry *r =
        n->peers != NULL && links != NULL
            ? records_get(core_records(peers_core(n->peers)), &key)
            : NULL;
    uint32_t sum = 0;

    if (r != NULL && record_read_links(&r->record, links) == ERR_OK)
        for (const char *s = links->site; *s != '\0'; s++)
            sum = 31 * sum + (uint8_t)*s + 1;
    free(links);
    return sum;
}

static void find_member(struct node_addr *node, void *arg)
{
    node_peers_find(node, ((struct node_kv *)arg)->node);
}

static struct quic *endpoint(void *arg)
{
    return ((struct node_kv *)arg)->node->quic;
}

static void on_refused(const struct node_id *id, const char *what, void *arg)
{
    node_refuse_consumer(((struct node_kv *)arg)->node, id, CONSUMER_RAFT,
                         what);
}

static void on_cluster(bool is_new, void *arg)
{
    struct node_kv *kv = arg;
    const struct node *n = kv->node;
    struct hash id;

    if (n->cluster.now == NULL || !node_is_member(n, &n->key.id)) {
        consensus_enter(kv->consensus, NULL, false);
        return;
    }
    join_cluster_id(n->cluster.now->secret, &id);
    consensus_enter(kv->consensus, &id, is_new);
}

static void on_accept(struct conn *c, void *arg)
{
    consensus_accept(c, ((struct node_kv *)arg)->consensus);
}

_Static_assert(NODE_VOTERS_MAX == CONSENSUS_VOTERS_MAX, "the same limit");

static size_t get_voters(struct node_id *out, void *arg)
{
    return consensus_get_voters(((struct node_kv *)arg)->consensus, out);
}

static void hint_voters(const struct node_id *ids, size_t len, void *arg)
{
    consensus_hint_voters(((struct node_kv *)arg)->consensus, ids, len);
}

/* ---- creation and shutdown ------------------------------------------------*/

enum err node_kv_new(struct node *n, struct node_kv **out)
{
    struct node_kv *kv = calloc(1, sizeof *kv);
    struct consensus_config cfg = {
        .loop = n->loop,
        .self = n->key.id,
        .program = "/proc/self/exe",
        .members = {.next = next_member,
                    .get = get_member,
                    .is_online = is_online,
                    .site = site_of,
                    .find = find_member,
                    .quic = endpoint,
                    .refused = on_refused,
                    .arg = kv},
        .voters = {.max = n->config->cluster_voters,
                   .replace_after_ms = n->config->cluster_replace_after_ms},
        .changed = on_changed,
        .arg = kv};
    char dir[PATH_MAX + 8];
    enum err e = ERR_NOMEM;

    snprintf(dir, sizeof dir, "%s/raft", n->data_dir);
    cfg.dir = dir;
    if (kv != NULL) {
        kv->node = n;
        kv->changes = (struct replay){.slots = kv->slots,
                                      .max_len = NODE_KV_COMMANDS,
                                      .max_bytes = NODE_KV_CHANGES_BYTES,
                                      .release = release_batch};
        list_init(&kv->watchers);
        e = consensus_new(&cfg, &kv->consensus);
    }
    if (e != ERR_OK) {
        free(kv);
        return e;
    }
    n->raft = (struct node_raft){.accept = on_accept,
                                 .changed = on_cluster,
                                 .get_voters = get_voters,
                                 .hint_voters = hint_voters,
                                 .arg = kv};
    on_cluster(false, kv);
    *out = kv;
    return ERR_OK;
}

void node_kv_free(struct node_kv *kv)
{
    if (kv == NULL)
        return;
    consensus_close(kv->consensus);
    kv->node->raft = (struct node_raft){0};
    consensus_free(kv->consensus);
    drop_arriving(kv);
    replay_reset(&kv->changes, 0);
    free(kv);
}

struct consensus *node_kv_consensus(struct node_kv *kv)
{
    return kv->consensus;
}

bool node_kv_is_leader(const struct node_kv *kv)
{
    struct consensus_info info;

    consensus_get_info(kv->consensus, &info);
    return info.state == CONSENSUS_READY &&
           node_id_equal(&info.leader, &kv->node->key.id);
}

static void on_leader_revision(enum err e, const struct consensus_result *r,
                               struct slice entries, void *arg)
{
    struct node_kv *kv = arg;

    kv->is_querying = false;
    kv->has_leader_revision = e == ERR_OK && kv->queried_resets == kv->resets;
    if (kv->has_leader_revision)
        kv->leader_revision = r->revision;
}

static void query_leader_revision(struct node_kv *kv, consensus_done_fn *done)
{
    consensus_read(kv->consensus, &(struct consensus_query){.is_strong = true},
                   slice_of_string(KV_OWN_PREFIX), slice_of_string(""),
                   QUERY_MS, done, kv);
}

bool node_kv_is_current(struct node_kv *kv)
{
    struct consensus_info info;

    consensus_get_info(kv->consensus, &info);
    if (info.state == CONSENSUS_NONE) {
        kv->has_leader_revision = false;
        return true;
    }
    if (!kv->has_leader_revision && !kv->is_querying && info.has_leader) {
        kv->is_querying = true;
        kv->queried_resets = kv->resets;
        query_leader_revision(kv, on_leader_revision);
    }
    return kv->has_leader_revision &&
           node_kv_revision(kv) >= kv->leader_revision;
}

static void on_revision_checked(enum err e, const struct consensus_result *r,
                                struct slice entries, void *arg)
{
    struct node_kv *kv = arg;

    kv->checks_ended++;
    kv->checked_revision = e == ERR_OK ? r->revision : UINT64_MAX;
}

bool node_kv_is_unknown_revision(struct node_kv *kv, uint64_t revision,
                                 uint64_t *check)
{
    if (revision <= node_kv_revision(kv)) {
        *check = 0;
        return false;
    }
    if (*check == 0)
        *check = kv->checks_started + 1;
    if (kv->checks_ended >= *check && revision > kv->checked_revision)
        return true;
    if (kv->checks_started == kv->checks_ended) {
        kv->checks_started++;
        query_leader_revision(kv, on_revision_checked);
    }
    return false;
}

struct loop *node_kv_loop(const struct node_kv *kv)
{
    return kv->node->loop;
}
