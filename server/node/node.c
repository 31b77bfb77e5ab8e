/* Builds the modules of p2p/ bottom up and closes them top down; makes a new identity for
 * a node that has stopped. */
#include "server/node/node.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/resources.h"
#include "base/text.h"
#include "base/workers.h"
#include "crypto/key.h"
#include "documents/documents.h"
#include "gossip/gossip.h"
#include "server/node/acl.h"
#include "server/node/audit.h"
#include "server/node/doc_roles.h"
#include "server/node/iroh_consent.h"
#include "server/node/migrate/document_shares.h"
#include "server/node/stop_stage.h"
#include "store/eviction.h"
#include "store/lock.h"
#include "store/remove.h"
#include "store/store.h"
#include "transfers/transfers.h"

/* ---- the modules --------------------------------------------------------*/

enum err node_data_dir(const struct config *c, char out[static PATH_MAX],
                       struct errmsg *em)
{
    const char *path = c->data_dir;
    const char *home = getenv("HOME");
    int len;

    if (strncmp(path, "~/", 2) != 0) {
        len = snprintf(out, PATH_MAX, "%s", path);
    } else if (home == NULL || *home == '\0') {
        err_set(em, "data_dir is %s, but HOME is not set; set data_dir", path);
        return ERR_INVALID;
    } else {
        len = snprintf(out, PATH_MAX, "%s%s", home, path + 1);
    }
    if (len >= PATH_MAX) {
        err_set(em, "data_dir is too long");
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* Parents get the usual mode. Only the owner may read the directory itself, because
 * the key is in it. */
static enum err make_dir(char *path, struct errmsg *em)
{
    for (char *p = path + 1; *p != '\0'; p++) {
        if (*p != '/')
            continue;
        *p = '\0';
        (void)mkdir(path, 0755);
        *p = '/';
    }
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        enum err e = err_from_errno(errno);

        err_set(em, "create data_dir %s: %s", path, err_text(e));
        return e;
    }
    return ERR_OK;
}

/* The caller closes `*lock` unless it is negative. */
static enum err open_dir(struct node *n, int *lock, struct errmsg *em)
{
    enum err e = node_data_dir(n->config, n->data_dir, em);

    if (e == ERR_OK)
        e = make_dir(n->data_dir, em);
    if (e != ERR_OK)
        return e;
    e = store_lock_early(n->data_dir, lock, em);
    if (e != ERR_OK)
        err_wrap(em, "open store %s", n->data_dir);
    return e;
}

static void choose_name(struct node *n)
{
    const char *name = n->config->node_name;
    char host[sizeof n->name] = "";

    if (*name == '\0')
        name = gethostname(host, sizeof host - 1) == 0 ? host : "node";
    utf8_copy_text(n->name, sizeof n->name, name, strlen(name));
}

static enum err open_key(struct node *n, struct errmsg *em)
{
    static const char *const secrets[] = {
        "http.key", "tokens", "users",          "token-rules", "token-creators",
        "cluster",  "access", "access-lasting", "settings"};
    char path[PATH_MAX + 16];

    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++) {
        snprintf(path, sizeof path, "%s/%s", n->data_dir, secrets[i]);
        secret_file_restrict(path);
    }
    snprintf(path, sizeof path, "%s/key", n->data_dir);
    return key_load_or_create(path, &n->key, em);
}

static enum err open_loop(struct node *n, struct errmsg *em)
{
    size_t threads = n->config->workers_threads;
    enum err e = loop_new(&n->loop);

    if (threads == 0)
        threads = min_u64(cpu_limit(), 64);
    if (e == ERR_OK)
        e = workers_new(n->loop, threads, &n->workers);
    if (e != ERR_OK)
        err_set(em, "start threads: %s", err_text(e));
    return e;
}

/* A failed start must delete nothing. */
static enum store_hold report_unknown_holds(const struct hash *h, void *arg)
{
    return STORE_HOLDS_UNKNOWN;
}

static enum err open_store(struct node *n, struct errmsg *em)
{
    struct store_config cfg = n->config->store;
    enum err e;

    cfg.dir = n->data_dir;
    cfg.loop = n->loop;
    cfg.workers = n->workers;
    cfg.max_blob_bytes = n->config->blobs_max_size;
    e = store_open(&cfg, &n->store, em);
    /* node_open() runs the loop before its caller can protect any blob. */
    if (e == ERR_OK)
        store_pause_eviction(n->store, true);
    return e;
}

static enum err open_blobs(struct node *n, struct errmsg *em)
{
    struct transfers_config cfg = n->config->transfers;
    enum err e;

    cfg.loop = n->loop;
    cfg.workers = n->workers;
    cfg.store = n->store;
    cfg.max_blob_bytes = n->config->blobs_max_size;
    e = transfers_new(&cfg, &n->transfers);
    if (e != ERR_OK) {
        err_set(em, "start blobs: %s", err_text(e));
        return e;
    }
    e = transfers_restore(n->transfers);
    if (e != ERR_OK)
        err_set(em, "resume the transfers: %s", err_text(e));
    return e;
}

enum err node_open(const struct config *config, struct node **out,
                   struct errmsg *em)
{
    struct node *n = calloc(1, sizeof *n);
    int lock = -1;
    enum err e;

    if (n == NULL)
        return ERR_NOMEM;
    n->config = config;
    n->started_wall_ms = clock_wall_ms();
    n->started_mono_ms = clock_mono_ms();
    list_init(&n->view.sources);
    choose_name(n);
    node_p2p_init(n);

    e = open_dir(n, &lock, em);
    if (e == ERR_OK)
        e = node_provision_open(n, em);
    if (e == ERR_OK)
        e = open_key(n, em);
    if (e == ERR_OK)
        e = node_labels_open(n);
    if (e == ERR_OK)
        e = open_loop(n, em);
    if (e == ERR_OK)
        e = node_cluster_open(n, em);
    if (e == ERR_OK)
        e = iroh_consent_open(n);
    if (lock >= 0)
        close(lock); /* The store takes the lock itself. */
    if (e == ERR_OK)
        e = open_store(n, em);
    if (e == ERR_OK)
        e = node_trust_open(n, em);
    if (e == ERR_OK)
        e = audit_open(n->data_dir, config->audit_max_bytes, &n->audit);
    if (e == ERR_OK)
        e = node_access_open(n, em);
    if (e == ERR_OK)
        e = node_repair_open(n);
    if (e == ERR_OK)
        e = open_blobs(n, em);
    if (e == ERR_OK)
        e = node_limits_open(n, em);
    if (e == ERR_OK)
        e = node_docs_open(n, em);
    if (e == ERR_OK)
        migrate_document_shares(n);
    if (e == ERR_OK && !config->is_alone)
        e = node_report_open(n);
    if (e == ERR_OK && config->p2p_enabled)
        e = node_p2p_open(n, em);
    if (e == ERR_OK)
        e = node_compaction_open(n);
    if (e == ERR_OK)
        e = node_provision_start(n);
    if (n->store != NULL && e != ERR_OK)
        store_set_holds(n->store, report_unknown_holds, NULL);
    if (n->store != NULL)
        store_pause_eviction(n->store, false);
    if (e != ERR_OK) {
        node_close(n);
        return e;
    }
    node_access_follow_store(n, true);
    *out = n;
    return ERR_OK;
}

void node_close(struct node *n)
{
    if (n == NULL)
        return;
    if (n->access.follows_store)
        node_access_follow_store(n, false);
    if (n->transfers != NULL)
        transfers_leave(n->transfers);
    node_compaction_close(n);
    node_repair_close(n);
    node_report_close(n);
    stop_stage_set("QUIC connections");
    node_p2p_close(n);
    stop_stage_set("documents");
    node_docs_close(n);
    stop_stage_set("transfers");
    node_limits_close(n);
    transfers_free(n->transfers);
    stop_stage_set("peers");
    node_relay_close(n);
    node_peers_close(n);
    iroh_consent_close(n);
    node_provision_close(n);
    node_trust_close(n);
    node_cluster_close(n);
    stop_stage_set("the store");
    store_close(n->store);
    node_access_close(n);
    stop_stage_set("worker threads");
    workers_free(n->workers);
    loop_free(n->loop);
    audit_close(n->audit);
    node_labels_close(n);
    key_wipe(&n->key);
    free(n);
}

/* ---- documents ----------------------------------------------------------*/

_Static_assert(NODE_DOCS_PROTOCOLS == GOSSIP_PROTOCOLS + 2,
               "those of gossip, and those of syncs");

static const char *const state_node_keys[] = {"@/", NULL};
/* The entries of images stay when the node that added them is removed. */
static const char *const image_node_keys[] = {"node/@/",        "drain/@/",
                                              "progress/@/",    "copy/*/*/@/",
                                              "lease/*/*/*/@/", NULL};

/* A consumer may write only these reports about itself in these documents. */
#define REPORT_MAX 8192 /* bytes */
#define NOTE_MAX 256    /* bytes; a node has one such entry for each version */
static const struct docs_consumer_key state_consumer_keys[] = {
    {"@/state", REPORT_MAX}, {"@" NODE_STATUS_SUFFIX, NODE_STATUS_MAX}, {0}};
static const struct docs_consumer_key image_consumer_keys[] = {
    {"node/@/", REPORT_MAX},
    {"progress/@/", REPORT_MAX},
    {"copy/*/*/@/", NOTE_MAX},
    {"lease/*/*/*/@/", NOTE_MAX},
    {0}};

/* The entry of a replica without that of its image would read as a deletion. The node
 * reports its replicas again. */
static const struct docs_shared shared[] = {
    {.name = NODE_DOC_METADATA},
    {.name = NODE_DOC_STATE,
     .node_keys = state_node_keys,
     .consumer_keys = state_consumer_keys,
     .has_bindings = true},
    {.name = NODE_DOC_CONFIG},
    {.name = NODE_DOC_IMAGES,
     .gives_way = true,
     .takes_own_except = "copy/",
     .node_keys = image_node_keys,
     .consumer_keys = image_consumer_keys}};

static bool is_member(const struct node_id *id, void *arg)
{
    return node_is_member(arg, id);
}

static bool is_removed(const struct node_id *id, void *arg)
{
    const struct node *n = arg;

    /* While the cluster changes, the documents and the member list do not match. */
    return n->cluster.now != NULL && !n->cluster.is_changing &&
           members_was_removed(n->cluster.now->members, id);
}

static bool has_rejoined(const struct node_id *id, void *arg)
{
    const struct node *n = arg;
    const struct cluster_member *m = node_find_member(n, id);

    return m != NULL && m->epoch > 1;
}

static enum err open_gossip(struct node *n)
{
    struct gossip_config cfg;

    gossip_config_defaults(&cfg);
    cfg.loop = n->loop;
    cfg.self = n->key.id;
    cfg.find = node_peers_find;
    cfg.find_arg = n;
    return gossip_new(&cfg, &n->gossip);
}

enum err node_docs_open(struct node *n, struct errmsg *em)
{
    char keys[PATH_MAX + 8];
    struct docs_config cfg;
    enum err e = open_gossip(n);

    if (e != ERR_OK) {
        err_set(em, "start gossip: %s", err_text(e));
        return e;
    }
    snprintf(keys, sizeof keys, "%s/keys", n->data_dir);
    docs_config_defaults(&cfg);
    cfg.loop = n->loop;
    cfg.workers = n->workers;
    cfg.store = n->store;
    cfg.transfers = n->transfers;
    cfg.gossip = n->gossip;
    cfg.self = n->key.id;
    cfg.find = node_peers_find;
    cfg.find_arg = n;
    cfg.relay = iroh_consent_home(n);
    cfg.keys_dir = keys;
    cfg.cluster_secret = node_cluster_secret(n);
    cfg.may_access = node_may_access_doc;
    cfg.values_indexed = node_access_resume;
    store_on_decided(n->store, node_access_resume, n);
    cfg.is_member = is_member;
    cfg.is_removed = is_removed;
    cfg.has_rejoined = has_rejoined;
    cfg.roles = &node_doc_roles;
    cfg.node_key = &n->key;
    cfg.access_arg = n;
    cfg.shared = shared;
    cfg.shared_len = sizeof shared / sizeof *shared;
    cfg.is_alone = n->config->is_alone;
    e = docs_new(&cfg, &n->docs, em);
    if (e == ERR_OK)
        e = node_light_docs_open(n);
    if (e != ERR_OK)
        err_wrap(em, "start documents");
    return e;
}

void node_docs_close(struct node *n)
{
    node_light_docs_close(n);
    docs_free(n->docs);
    n->docs = NULL;
    gossip_free(n->gossip);
    n->gossip = NULL;
}

void node_docs_protocols(struct node *n,
                         struct quic_protocol out[static NODE_DOCS_PROTOCOLS])
{
    gossip_protocols(n->gossip, out);
    out[GOSSIP_PROTOCOLS] = docs_protocol(n->docs);
    out[GOSSIP_PROTOCOLS + 1] = docs_streams_protocol(n->docs);
}

void node_docs_attach(struct node *n)
{
    gossip_attach(n->gossip, n->quic);
    docs_attach(n->docs, n->quic);
}

void node_docs_detach(struct node *n)
{
    docs_attach(n->docs, NULL);
    gossip_attach(n->gossip, NULL);
}

void node_docs_member(const struct peer *peer, bool is_there, void *arg)
{
    struct node *n = arg;
    struct node_addr at;

    node_addr_init(&at, &peer->id);
    node_peers_find(&at, n);
    if (n->docs != NULL)
        docs_member(n->docs, &at, is_there);
    if (n->files.link != NULL)
        n->files.link(&peer->id, is_there, n->files.arg);
    if (n->images.members_changed != NULL)
        n->images.members_changed(n->images.arg);
}

/* ---- a new identity --------------------------------------------------------*/

#define PATH_SIZE (PATH_MAX + IDENTITY_OLD_SIZE)

static enum err lock_dir(const char *dir, int *fd, struct errmsg *em)
{
    enum err e = store_lock_early(dir, fd, em);

    if (e == ERR_BUSY)
        err_set(em, "the node in %s is running; stop it first", dir);
    return e;
}

/* Run by root, the new file belongs to the one who could read the old one. */
static enum err save_key(const char *path, const struct key *k,
                         const struct stat *old, struct errmsg *em)
{
    enum err e = key_save(path, k, em);

    if (e != ERR_OK || geteuid() != 0 ||
        chown(path, old->st_uid, old->st_gid) == 0)
        return e;
    err_set(em, "set the owner of %s: %s", path, strerror(errno));
    unlink(path);
    return ERR_ACCESS;
}

static enum err replace_key(const char *path, const char *aside,
                            const struct key *fresh, struct errmsg *em)
{
    struct stat old;
    enum err e;

    if (stat(path, &old) != 0 || rename(path, aside) != 0) {
        e = err_from_errno(errno);
        err_set(em, "rename %s: %s", path, strerror(errno));
        return e;
    }
    e = save_key(path, fresh, &old, em);
    if (e != ERR_OK)
        (void)!rename(aside, path);
    return e;
}

static enum err renew_key(const char *dir, const struct key *fresh,
                          struct node_id *old_id,
                          char kept[static IDENTITY_OLD_SIZE],
                          struct errmsg *em)
{
    char path[PATH_SIZE], aside[PATH_SIZE + IDENTITY_OLD_SIZE];
    char id[NODE_ID_SHORT_SIZE];
    struct key old;
    enum err e;

    snprintf(path, sizeof path, "%s/key", dir);
    e = key_load(path, &old, em);
    if (e != ERR_OK)
        return e;
    *old_id = old.id;
    key_wipe(&old);
    node_id_short(old_id, id);
    snprintf(kept, IDENTITY_OLD_SIZE, "key.old.%s", id);
    snprintf(aside, sizeof aside, "%s/%s", dir, kept);
    return replace_key(path, aside, fresh, em);
}

enum err identity_renew(const struct config *c, struct node_id *old_id,
                        struct node_id *new_id,
                        char kept[static IDENTITY_OLD_SIZE], struct errmsg *em)
{
    char dir[PATH_MAX];
    int lock = -1;
    struct key fresh;
    enum err e = node_data_dir(c, dir, em);

    key_generate(&fresh);
    *new_id = fresh.id;
    if (e == ERR_OK)
        e = lock_dir(dir, &lock, em);
    if (e == ERR_OK)
        e = renew_key(dir, &fresh, old_id, kept, em);
    key_wipe(&fresh);
    if (lock >= 0)
        close(lock);
    return e;
}

enum err identity_adopt(const char *dir, const struct key *key,
                        struct errmsg *em)
{
    char path[PATH_SIZE], kept[IDENTITY_OLD_SIZE];
    struct node_id old_id;
    struct key old;
    enum err e;

    snprintf(path, sizeof path, "%s/key", dir);
    e = key_load(path, &old, em);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? key_save(path, key, em) : e;
    old_id = old.id;
    key_wipe(&old);
    if (node_id_equal(&old_id, &key->id))
        return ERR_OK;
    snprintf(path, sizeof path, "%s/cluster", dir);
    if (access(path, F_OK) == 0)
        return ERR_EXISTS;
    e = renew_key(dir, key, &old_id, kept, em);
    if (e == ERR_OK)
        log_warn(LOG_NODE, "this node has a new key; its old key is in %s/%s",
                 dir, kept);
    return e;
}
