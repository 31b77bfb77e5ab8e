/* The checks of the node's components, its HTTP interface and its machine. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/minmax.h"
#include "base/units.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/modules.h"
#include "server/http/server.h"
#include "server/logs/own_log.h"

#define MIB (UINT64_C(1) << 20)
#define HOUR_MS UINT64_C(3600000)
#define EXPIRY_MS (HOUR_MS * 24 * 14)
#define CLOCK_LIMIT_MS 5000

static void check_keys(struct findings *f)
{
    const struct consensus_info *k = &f->stats.keys;
    const char *why = f->stats.keys_missing.text;
    bool lacks_majority =
        k->write != ERR_OK && !(k->write == ERR_NO_SPACE && k->has_leader) &&
        k->state != CONSENSUS_WAITING && k->state != CONSENSUS_FAILED;
    const char *recover = finding_codes[FINDING_NO_MAJORITY].command;
    const char *remedy =
        "Start all members and hosts, and then recover on one full member.";
    json_t *item;

    if ((k->write == ERR_OK && *why == '\0') || k->state == CONSENSUS_NONE)
        return;
    item = findings_add(
        f,
        f->is_starting && k->write == ERR_UNREACHABLE ? FINDING_KEYS_STARTING
        : lacks_majority                              ? FINDING_NO_MAJORITY
                         : FINDING_KEYS_UNAVAILABLE,
        NULL, "%s",
        *why != '\0' ? why : "waiting for the other members to respond");
    /* The usual remedy would contradict a reason that asks for a recovery. */
    if (!lacks_majority && strstr(why, recover) != NULL) {
        finding_set(item, "remedy", "%s", remedy);
        finding_set(item, "cli_remedy", "%s", remedy);
        finding_set(item, "command", "%s", recover);
    }
}

static const char *name_member(const struct findings *f,
                               const struct node_id *node,
                               char id[static NODE_ID_SHORT_SIZE])
{
    const char *name = hosts_name(f->stats.job.daemon->hosts, node);

    node_id_short(node, id);
    return *name != '\0' ? name : id;
}

static void check_agreement(struct findings *f, enum keys_agreement agreement,
                            enum finding code, const char *predicate)
{
    struct daemon *d = f->stats.job.daemon;
    struct consensus_claim claim;
    struct name_list nodes = {0};

    for (size_t it = 0;
         consensus_next_claim(node_kv_consensus(d->fleet->kv), &it, &claim);) {
        char id[NODE_ID_SHORT_SIZE];

        if (claim.agreement == agreement)
            name_list_add(&nodes, name_member(f, &claim.node, id));
    }
    if (nodes.len > 0)
        findings_add(f, code, NULL, "the keys of %s %s", name_list_end(&nodes),
                     predicate);
}

static void check_split(struct findings *f)
{
    const struct consensus *c =
        node_kv_consensus(f->stats.job.daemon->fleet->kv);
    const char *remedy =
        "Each part accepts writes that the others lack. Recover once, on any "
        "full member. The members of the other parts then save the changes "
        "that they lose, and report where.";
    struct consensus_keys rival, kept = {.node = f->stats.keys.leader,
                                         .revision = f->stats.keys.revision};
    struct name_list rivals = {0};
    char id[NODE_ID_SHORT_SIZE];
    json_t *item;

    for (size_t it = 0; consensus_next_rival(c, &it, &rival);) {
        name_list_add(&rivals, name_member(f, &rival.node, id));
        if (!f->stats.keys.has_leader || rival.revision > kept.revision ||
            (rival.revision == kept.revision &&
             node_id_compare(&rival.node, &kept.node) < 0))
            kept = rival;
    }
    if (rivals.len == 0)
        return;
    item = findings_add(
        f, FINDING_KEYS_DIFFER, "split",
        "separate recoveries have split the cluster, whose other parts follow "
        "%s; a recovery keeps the keys with the highest revision, now those "
        "of %s",
        name_list_end(&rivals), name_member(f, &kept.node, id));
    finding_set(item, "remedy", "%s", remedy);
    finding_set(item, "cli_remedy", "%s The command is `%s`.", remedy,
                finding_codes[FINDING_KEYS_DIFFER].command);
}

static void check_discarded(struct findings *f)
{
    struct consensus_discarded x;

    if (!consensus_get_discarded(
            node_kv_consensus(f->stats.job.daemon->fleet->kv), &x))
        return;
    if (x.error == ERR_OK)
        findings_add(f, FINDING_KEYS_DISCARDED, NULL,
                     "a recovery has discarded changes to the keys of this "
                     "node; they are saved in %s/%s",
                     x.dir, x.name);
    else
        findings_add(f, FINDING_KEYS_DISCARDED, NULL,
                     "this node cannot write the list of its discarded changes "
                     "(%s); it keeps its former keys in %s/%s, and tries again",
                     err_text(x.error), x.dir, x.name);
}

/* A node whose settings name a cluster is not ready until it is a member. */
static void check_membership(struct findings *f)
{
    const struct provision_status *s = &f->stats.join;
    const struct node *n = f->stats.job.node;

    if (strcmp(node_cluster_state(n), "removed") == 0)
        finding_set(findings_add(f, FINDING_NODE_REMOVED, NULL,
                                 "this node was removed from the cluster %s",
                                 n->cluster.now->name),
                    "problem", "this node was removed");
    if (s->state == PROVISION_OFF || s->state == PROVISION_JOINED ||
        s->has_left)
        return;
    if (s->state == PROVISION_IGNORED)
        findings_add(f, FINDING_JOIN_IGNORED, NULL, "%s", s->reason.text);
    else
        finding_set(findings_add(f, FINDING_NOT_JOINED, NULL, "not joined: %s",
                                 s->reason.text),
                    "problem", "%s", s->reason.text);
}

void check_components(struct findings *f)
{
    const struct stats_job *s = &f->stats;
    char at[ADDR_TEXT_SIZE];
    unsigned wait_s = disk_wait_s();
    const char *why;

    if (wait_s >= DISK_SLOW_S)
        findings_add(f,
                     wait_s >= DISK_STALLED_S ? FINDING_DISK_STALLED
                                              : FINDING_DISK_SLOW,
                     NULL, "the disk has not responded for %u seconds", wait_s);
    if (s->store.health != ERR_OK)
        findings_add(f, FINDING_STORE_FAILED, NULL, "%s",
                     err_text(s->store.health));
    else if (s->store.is_db_damaged)
        findings_add(f, FINDING_DATABASE_DAMAGED, NULL,
                     "firn.db is damaged; see the log");
    check_membership(f);
    check_agreement(f, KEYS_AHEAD, FINDING_KEYS_AHEAD,
                    "have changes that the leader has lost");
    check_agreement(f, KEYS_DIFFER, FINDING_KEYS_DIFFER,
                    "differ from those of the leader");
    check_agreement(f, KEYS_REPLACED, FINDING_KEYS_REPLACED,
                    "differed from those of the leader, and were replaced");
    check_split(f);
    check_discarded(f);
    check_keys(f);
    for (size_t i = 0; (why = api_not_bound(s->job.daemon->api, i)) != NULL;
         i++)
        finding_set(
            findings_add(f, FINDING_HTTP_NOT_BOUND, NULL, "not bound: %s", why),
            "problem", "%s", why);
    if (!s->has_clone)
        return;
    addr_format(&s->clone, at);
    finding_set(
        finding_set_clone_remedy(
            f, findings_add(f, FINDING_IDENTITY_CLONED, at,
                            "another node, at %s, has the same key as this one",
                            at)),
        "problem",
        "another node, at %s, has the same key; give one of them a new "
        "identity with %s",
        at,
        f->stats.job.node->cluster.now != NULL
            ? "sudo firn cluster join --new-identity INVITATION"
            : "firnd --new-identity");
}

static void check_certificate(struct findings *f, struct http_tls *tls)
{
    uint64_t expires_ms, now = clock_wall_ms();
    char expires[CLOCK_RFC3339_SIZE];
    struct errmsg problem;

    if (tls == NULL)
        return;
    http_tls_state(tls, &expires_ms, &problem);
    if (*problem.text != '\0')
        findings_add(f, FINDING_CERTIFICATE_INVALID, NULL,
                     "http.tls_cert has changed and cannot be used: %s",
                     problem.text);
    if (expires_ms == 0)
        return;
    clock_rfc3339(expires_ms, expires);
    if (expires_ms <= now)
        findings_add(f, FINDING_CERTIFICATE_EXPIRED, NULL,
                     "the certificate expired at %s", expires);
    else if (expires_ms - now < EXPIRY_MS)
        findings_add(f, FINDING_CERTIFICATE_EXPIRING, NULL,
                     "the certificate expires at %s", expires);
    else if (*problem.text == '\0')
        findings_pass(f, "tls", "the certificate for TLS is valid until %s",
                      expires);
}

void check_http(struct findings *f)
{
    struct api *api = f->stats.job.daemon->api;
    bool is_protected = !f->stats.job.node->config->http_insecure ||
                        users_require_login(access_users(api_access(api)));
    struct addr bound[CONFIG_MAX_ADDRS + 1];
    size_t len = api_bound(api, bound, CONFIG_MAX_ADDRS), open = 0;
    char at[ADDR_TEXT_SIZE];

    len += api_remote(api, &bound[len], NULL);
    for (size_t i = 0; i < len; i++) {
        if (addr_is_loopback(&bound[i]))
            continue;
        open++;
        addr_format(&bound[i], at);
        if (!is_protected)
            findings_add(f, FINDING_HTTP_OPEN, NULL,
                         "%s can be reached by others, who can read, add and "
                         "delete everything",
                         at);
    }
    if (open == 0)
        findings_pass(f, "http",
                      "only this machine can reach the HTTP interface");
    else if (is_protected)
        findings_pass(f, "http",
                      "other machines need a token for the HTTP interface");
    check_certificate(f, api_tls(api));
}

static void check_clock(struct findings *f)
{
    int64_t lead = f->clock_lead_ms;

    if (f->has_client_clock && llabs(lead) >= CLOCK_LIMIT_MS)
        findings_add(f, FINDING_CLOCK_OFFSET, NULL,
                     "the node's clock is %.1f s %s this machine's clock",
                     (double)llabs(lead) / 1000,
                     lead > 0 ? "ahead of" : "behind");
    else if (f->has_client_clock)
        findings_pass(f, "clock",
                      "the node's clock agrees with this machine's clock");
}

/* The store counts its cache as available, but other programs cannot use that space. */
static void mention_cache(json_t *item, uint64_t bytes)
{
    char size[UNITS_TEXT_SIZE];

    if (item == NULL || bytes == 0)
        return;
    units_round_size(bytes, size);
    finding_set(item, "text", "%s; cached files take %s",
                json_string_value(json_object_get(item, "text")), size);
    finding_set(item, "remedy",
                "Delete the unused cached files. If that is not enough, delete "
                "files or old images, or enlarge the disk.");
    finding_set(item, "command", "firn prune");
    finding_set(
        item, "cli_remedy",
        "`firn prune` deletes the unused cached files. If that is not enough, "
        "remove files with `firn rm`, or move data_dir to a larger disk.");
}

/* The limits must include those of the alert FirnStoreFull. */
static void check_space(struct findings *f, const struct store_stats *s)
{
    struct store_space space = store_get_space(f->stats.job.node->store);
    uint64_t capacity = s->disk_total - min_u64(s->disk_total, s->min_free);
    char left[UNITS_TEXT_SIZE], quota[UNITS_TEXT_SIZE],
        reserve[UNITS_TEXT_SIZE];
    struct errmsg text;
    json_t *item = NULL;

    units_round_size(s->disk_free, left);
    units_round_size(s->min_free, reserve);
    err_set(&text, "%s free, %.0f%% of the disk is left at %s", left,
            s->disk_total > 0
                ? (double)s->disk_free * 100 / (double)s->disk_total
                : 0,
            f->stats.job.node->data_dir);
    if (s->disk_free < 100 * MIB)
        item = findings_add(f, FINDING_DISK_FULL, NULL,
                            "%s; the threshold is 100 MiB", text.text);
    else if (s->disk_free < max_u64(1024 * MIB, s->disk_total / 20))
        item = findings_add(f, FINDING_DISK_LOW, NULL,
                            "%s; the threshold is %s", text.text,
                            s->disk_total / 20 > 1024 * MIB ? "5%" : "1 GiB");
    else if (space.disk <= min_u64(1024 * MIB, capacity / 20))
        item = findings_add(f, FINDING_DISK_LOW, NULL,
                            "%s; the store stops at store.min_free (%s)",
                            text.text, reserve);
    else
        findings_pass(f, "disk", "%s", text.text);
    mention_cache(item, s->bytes_cached_allocated);
    units_round_size(space.quota, left);
    units_round_size(s->quota, quota);
    if (s->quota != 0 && space.quota <= s->quota / 20)
        findings_add(f, FINDING_QUOTA_LOW, NULL,
                     "%s of store.quota (%s) is free", left, quota);
}

static void check_data(struct findings *f, const struct store_stats *s)
{
    bool is_current =
        s->damaged_blobs > 0 || clock_wall_ms() - s->damage_ms < HOUR_MS;

    if (s->damaged_groups > 0)
        findings_add(
            f, is_current ? FINDING_DATA_DAMAGED : FINDING_DATA_REPAIRED, NULL,
            "%" PRIu64 " %s on the disk did not match %s hash",
            s->damaged_groups,
            s->damaged_groups == 1 ? "piece of a blob" : "pieces of blobs",
            s->damaged_groups == 1 ? "its" : "their");
    else if (is_current)
        findings_add(f, FINDING_DATA_DAMAGED, NULL,
                     "damage was found before the node started; blobs not yet "
                     "repaired: %" PRIu64,
                     s->damaged_blobs);
    else
        findings_pass(f, "data",
                      "no damaged data was read since the node started");
    if (f->stats.blobs.verify_failures > 0)
        findings_add(
            f, FINDING_WRONG_DATA_RECEIVED, NULL,
            "the node has discarded wrong data from peers (count: %" PRIu64 ")",
            f->stats.blobs.verify_failures);
}

static void check_descriptors(struct findings *f)
{
    uint64_t open = metrics_count_fds();
    struct rlimit limit = {0};
    struct errmsg text;

    getrlimit(RLIMIT_NOFILE, &limit);
    err_set(&text, "%" PRIu64 " of %" PRIu64 " file descriptors are in use",
            open, (uint64_t)limit.rlim_cur);
    if (open > limit.rlim_cur / 10 * 9)
        findings_add(f, FINDING_DESCRIPTORS_EXHAUSTED, NULL, "%s", text.text);
    else if (limit.rlim_cur < 4096 || open > limit.rlim_cur / 10 * 7)
        findings_add(f, FINDING_DESCRIPTORS_LOW, NULL,
                     "%s; each connection and each open blob takes one",
                     text.text);
    else
        findings_pass(f, "files", "%s", text.text);
}

/* A failed dial no longer matters once its peer has connected or was removed. */
static bool is_resolved(const struct node *n, const struct diag_task *t)
{
    const struct peer *p;

    if (n->peers == NULL || strcmp(t->name, "peers.dial") != 0)
        return false;
    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;)
        if (p->state != PEER_CONNECTED && *p->last_error != '\0' &&
            (n->cluster.now == NULL || node_is_member(n, &p->id)))
            return false;
    return true;
}

static void check_tasks(struct findings *f)
{
    bool has_failed = false;

    for (size_t i = 0; i < f->stats.tasks_len; i++) {
        const struct diag_task *t = &f->stats.tasks[i];
        json_t *item;

        if (!diag_is_recent(t->state.last_error_ms) ||
            is_resolved(f->stats.job.node, t))
            continue;
        has_failed = true;
        item = findings_add(
            f, FINDING_TASK_FAILED, t->name,
            "%s failed recently (%" PRIu64 " of %" PRIu64 " times): %s",
            t->name, t->state.errors, t->state.runs,
            caller_may_read(&f->stats.job.caller, diag_task_kind(t->name))
                ? t->state.last_error
                : DIAG_HIDDEN);
        if (strcmp(t->name, "transfers") == 0)
            finding_set(
                item, "cli_remedy",
                "The node retries only replicas; start a failed import or "
                "download again. `firn diag` lists the latest errors.");
    }
    if (!has_failed)
        findings_pass(f, "tasks",
                      "no background task failed in the last ten minutes");
}

static void check_logs(struct findings *f, const struct daemon *d)
{
    enum err e = own_log_get_status(d->log).error;
    struct shipper_status s;

    shipper_get_status(d->shipper, &s);
    if (e != ERR_OK)
        findings_add(f, FINDING_LOG_NOT_SAVED, NULL,
                     "the log cannot be written to disk: %s", err_text(e));
    if (*s.error != '\0')
        findings_add(f, FINDING_LOG_NOT_SHIPPED, NULL, "%s", s.error);
    else if (s.holders_len > 0)
        findings_pass(f, "logs", "lines are shipped to %zu %s", s.holders_len,
                      s.holders_len == 1 ? "member" : "members");
}

static void check_key_quota(struct findings *f, const struct kv_quota *q,
                            const char *owner)
{
    if (f->stats.keys.has_usage &&
        (q->keys > q->max_keys / 10 * 9 || q->bytes > q->max_bytes / 10 * 9))
        findings_add(f, FINDING_KEYS_NEAR_LIMIT, NULL,
                     "the keys of %s use more than 90%% of their limit", owner);
}

void check_node(struct findings *f)
{
    const struct daemon *d = f->stats.job.daemon;
    const char *problem = node_settings_trouble(d->fleet->settings);

    check_clock(f);
    check_space(f, &f->stats.store);
    check_data(f, &f->stats.store);
    check_descriptors(f);
    check_tasks(f);
    if (*problem != '\0')
        findings_add(f, FINDING_SETTING_NOT_APPLIED, NULL,
                     "a shared setting is not applied: %s", problem);
    check_logs(f, d);
    check_key_quota(f, &f->stats.keys.user, "users");
    check_key_quota(f, &f->stats.keys.own, "Firn");
}
