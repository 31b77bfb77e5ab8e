/* The checks of files, images, rollouts, drains, configurations, services and signatures. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "images/lifecycle/doubts.h"
#include "images/survey.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/holds/loss.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/monitor.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/http/json.h"
#include "server/services/directory.h"

#define DRAINS_MAX 8 /* each costs a query of the member */
/* A follower that runs applies a revision within seconds, unless the download or a command is slow. */
#define FOLLOWER_LATE_MS 60000
#define EXPIRY_WARNING_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* ---- images ---------------------------------------------------------------*/

static void link_image(json_t *item, const struct image *im)
{
    struct errmsg name;

    err_set(&name, "%s:%s", im->name, im->version);
    finding_set(item, "subject", "%s", name.text);
    finding_fill_remedy(item, "NAME:VERSION", name.text);
    finding_set(item, "page", "images/%s/%s", im->name, im->version);
}

/* Returns the number of nodes that refuse the replica. Call this after survey_image(). */
static size_t check_downloads(struct findings *f, const struct survey *s,
                              const struct image *im)
{
    struct name_list failed = {0}, refusing = {0};

    for (size_t i = 0; i < s->roster.len; i++) {
        const struct node_id *id = &s->roster.nodes[i].id;
        const struct progress_report *r =
            s->states[i] == COPY_WANTED && s->roster.status[i].is_online
                ? progress_find(s->catalogue, id, &im->hash)
                : NULL;

        if (r != NULL && r->state > PROGRESS_COMPLETED)
            name_list_add(r->state == PROGRESS_REFUSED ? &refusing : &failed,
                          hosts_name(f->stats.job.daemon->hosts, id));
    }
    if (failed.len > 0)
        link_image(findings_add(f, FINDING_REPLICA_FAILED, NULL,
                                "the download of %s:%s has failed on %s",
                                im->name, im->version, name_list_end(&failed)),
                   im);
    if (refusing.len > 0)
        link_image(findings_add(f, FINDING_REPLICA_REFUSED, NULL,
                                "%s:%s is refused by %s", im->name, im->version,
                                name_list_end(&refusing)),
                   im);
    return refusing.len;
}

/* Surveys the unsettled versions, which is slow in a large cluster and so is done only during a shortage.
 * Returns whether nodes are fetching all missing replicas. `summary` may be NULL. */
static bool survey_shortage(struct findings *f, json_t *summary)
{
    struct survey *s = copies_survey(f->stats.job.daemon->fleet->copies);
    json_auto_t *unreadable = json_array();
    const struct image *im;
    bool is_supplied = true;

    survey_nodes(s);
    for (size_t it = 0; (im = catalogue_next(s->catalogue, &it)) != NULL;) {
        struct assignment a;

        if (copies_is_settled(im))
            continue;
        a = survey_image(s, im);
        if (a.count.is_unreadable && json_array_size(unreadable) < 100)
            (void)json_array_append_new(
                unreadable, json_sprintf("%s:%s", im->name, im->version));
        else if (!a.count.is_unreadable && a.count.is_short)
            is_supplied &=
                a.fetching > check_downloads(f, s, im) && a.sources > 0;
    }
    if (f->stats.copies.shortage.unreadable > COPIES_NAMED_MAX)
        (void)json_object_set(summary, "versions", unreadable);
    return is_supplied;
}

/* Consumers serve their copies, which the catalogue does not list. */
static bool has_online_consumer(const struct findings *f)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(f->stats.job.node, &it)) != NULL;)
        if (m->is_consumer &&
            hosts_is_online(f->stats.job.daemon->hosts, &m->id))
            return true;
    return false;
}

/* No other node can supply a replica. */
static void set_lone_remedy(json_t *item)
{
    finding_set(item, "remedy",
                "Keep a complete cached copy as a replica. Otherwise form a "
                "cluster with a node that has the image, add the file "
                "again, or delete the version.");
    finding_set(item, "cli_remedy",
                "If `firn images ls` shows the version as complete, keep it "
                "with `firn images copies NAME:VERSION 1`. Otherwise form a "
                "cluster with a node that has it, add the file again, or run "
                "`firn images rm NAME:VERSION`.");
}

void check_replicas(struct findings *f)
{
    const struct copies_shortage *s = &f->stats.copies.shortage;
    bool is_one = s->unreadable == 1, is_supplied;
    struct errmsg more = {0};
    json_t *item = NULL;
    struct node *n = f->stats.job.node;
    bool is_light = node_is_light(n, &n->key.id);

    /* Only full members have replicas, so no_full_member covers every shortage. */
    if (f->reaches_no_full_member)
        return;
    if (s->unreadable > COPIES_NAMED_MAX)
        err_set(&more, " and %" PRIu64 " more",
                s->unreadable - COPIES_NAMED_MAX);
    if (s->unreadable > 0)
        item = findings_add(
            f, FINDING_IMAGES_UNREADABLE, s->unreadable_names,
            "%s%s %s no replica online, and %s %s", s->unreadable_names,
            more.text, is_one ? "has" : "have", is_one ? "is" : "are",
            is_light || has_online_consumer(f)
                ? "readable only if a node has a cached or rolled-out copy"
                : "unreadable unless a node has a cached or rolled-out copy");
    if (!node_has_cluster(n))
        set_lone_remedy(item);
    if (is_one)
        finding_fill_remedy(item, "NAME:VERSION", s->unreadable_names);
    is_supplied = f->depth != FINDINGS_READINESS &&
                  s->unreadable + s->underreplicated > 0 &&
                  survey_shortage(f, is_light ? NULL : item);
    if (s->unreadable > 0 || s->underreplicated == 0)
        return;
    if (s->underreplicated > 1)
        err_set(&more, " (%" PRIu64 " versions have too few replicas)",
                s->underreplicated);
    findings_add(f,
                 is_supplied ? FINDING_IMAGES_REPLICATING
                             : FINDING_IMAGES_UNDERREPLICATED,
                 NULL, "%s%s", s->worst, more.text);
}

static void check_conflicts(struct findings *f, struct catalogue *c)
{
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(c, &it)) != NULL;) {
        size_t first = 0;

        if (im->is_conflict &&
            im == catalogue_next_content(c, im->name, im->version, &first))
            link_image(
                findings_add(f, FINDING_IMAGE_CONFLICT, NULL,
                             "two nodes added %s:%s with different content",
                             im->name, im->version),
                im);
    }
}

static void check_doubts(struct findings *f, const struct catalogue *c)
{
    const struct doubt_filter all = {0};
    struct name_list held = {0};
    const struct doubt *d;
    char ref[2 * IMAGE_NAME_SIZE];

    for (size_t it = 0; (d = doubts_next(c, &all, &it)) != NULL;)
        if (node_id_equal(&d->holder, &f->stats.job.node->key.id)) {
            snprintf(ref, sizeof ref, "%s:%s", d->name, d->version);
            name_list_add(&held, ref);
        }
    if (held.len > 0)
        findings_add(f, FINDING_DOUBTFUL_BASES, NULL,
                     "overlays of %s were deleted or moved, or their node was "
                     "removed; this node keeps "
                     "their bases until it needs the space",
                     name_list_end(&held));
}

/* A deleted channel keeps its key, whereas one that has never existed has none. */
static bool has_lost_channel(struct catalogue *c,
                             const struct rollout_summary *s)
{
    return catalogue_agreed_revision(c, s->name, s->channel) != 0 &&
           catalogue_check_channel(c, s->name, s->channel, NULL) != ERR_OK;
}

static void report_lost_channel(struct findings *f,
                                const struct rollout_summary *s,
                                const char *name)
{
    json_t *item =
        findings_add(f, FINDING_IMAGE_ROLLOUT_STUCK, name,
                     "the channel of the rollout %s was deleted", name);

    finding_set(item, "page", "images/%s", s->name);
    finding_set(item, "remedy",
                "Promote a version to %s, or remove the rollout.", s->channel);
    finding_set(item, "cli_remedy",
                "Run `firn images promote %s:VERSION %s`, or `firn images "
                "rollout %s --remove`.",
                s->name, s->channel, name);
}

static void check_rollouts(struct findings *f, const struct rollouts *r)
{
    const struct rollout_summary *s;

    for (size_t it = 0;
         r != NULL && (s = rollout_monitor_next(r->monitor, &it)) != NULL;) {
        bool is_image = *s->channel != '\0';
        struct errmsg name;

        err_set(&name, "%s%s%s", s->name, is_image ? ":" : "", s->channel);
        if (is_image && has_lost_channel(r->cfg.catalogue, s))
            report_lost_channel(f, s, name.text);
        else if (s->is_stuck)
            finding_set(
                findings_add(f,
                             is_image ? FINDING_IMAGE_ROLLOUT_STUCK
                                      : FINDING_CONFIG_ROLLOUT_STUCK,
                             name.text, "the rollout of %s %s", name.text,
                             s->is_halted
                                 ? "has halted"
                                 : "cannot complete on an online target"),
                "page", "%s/%s", is_image ? "images" : "configurations",
                s->name);
    }
}

/* ---- drains ---------------------------------------------------------------*/

static void on_loss_report(enum err e, struct loss_report *r, void *arg)
{
    struct findings *f = arg;

    if (e == ERR_OK && job_is_open(&f->stats.job) &&
        strcmp(loss_drain_state(r), "blocked") == 0) {
        const char *name = hosts_name(f->stats.job.daemon->hosts, &r->node);
        json_t *item = findings_add(f, FINDING_DRAIN_BLOCKED, name,
                                    "the drain of %s cannot finish", name);
        char id[NODE_ID_HEX_SIZE];

        node_id_hex(&r->node, id);
        finding_set(item, "page", "nodes/%s", id);
        finding_set(item, "cli_remedy",
                    "`firn cluster drain %.10s` lists what remains, and why.",
                    id);
    }
    loss_report_free(r);
    findings_resume(f);
}

static void check_drains(struct findings *f, struct daemon *d)
{
    struct member_report *all = NULL;
    size_t len = 0, asked = 0;

    if (f->stats.members.members[MEMBER_DRAINING] +
                f->stats.members.members[MEMBER_OFFLINE] ==
            0 ||
        member_describe_all(d, &all, &len) != ERR_OK)
        return;
    for (size_t i = 0; i < len && asked < DRAINS_MAX; i++) {
        if (!survey_is_draining(copies_survey(d->fleet->copies),
                                &all[i].host.id) ||
            ((f->depth != FINDINGS_ALL || f->reaches_no_full_member) &&
             !all[i].host.is_self))
            continue;
        asked++;
        f->pending++;
        loss_report(d->fleet->holds, &all[i].host.id, LOSS_AS_KNOWN,
                    on_loss_report, f);
    }
    free(all);
}

/* ---- configurations -------------------------------------------------------*/

static void link_config(json_t *item, const char *name)
{
    finding_set(item, "page", "configurations/%s", name);
    finding_fill_remedy(item, "NAME", name);
}

static json_int_t count_of(const json_t *tally, const char *kind)
{
    return json_integer_value(
        json_object_get(json_object_get(tally, kind), "count"));
}

static const char *example_of(const json_t *tally, const char *kind)
{
    return json_string_value(
        json_object_get(json_object_get(tally, kind), "example"));
}

/* The tally of a configuration has {"count", "example"} for each kind of problem. */
static void tally_follower(struct findings *f, const char *kind,
                           const struct config_key *key,
                           const struct config_report *r)
{
    json_t *tally = json_object_get(f->followers, key->name), *entry;

    if (json_object_get(tally, kind) == NULL)
        (void)json_object_set_new(tally, kind, json_object());
    entry = json_object_get(tally, kind);
    if (count_of(tally, kind) == 0)
        finding_set(entry, "example", "%s:%s",
                    hosts_name(f->stats.job.daemon->hosts, &key->node),
                    r->path);
    (void)json_object_set_new(entry, "count",
                              json_integer(count_of(tally, kind) + 1));
}

static void count_follower(const struct config_key *key,
                           const struct config_report *r, void *arg)
{
    struct findings *f = arg;
    enum config_follower_state state;
    const struct configuration *c;

    if (!job_is_open(&f->stats.job) ||
        (c = configs_find(f->stats.job.daemon->fleet->configs, key->name)) ==
            NULL)
        return;
    if (f->reaches_no_full_member &&
        !node_id_equal(&key->node, &f->stats.job.node->key.id))
        return;
    state = config_report_state(r, configuration_goal(c, &key->node));
    if (state == CONFIG_FOLLOWER_FAILED)
        tally_follower(f, "failed", key, r);
    /* A follower with --once is pending until its next run. */
    if (r->is_once || !hosts_is_online(f->stats.job.daemon->hosts, &key->node))
        return;
    if (state == CONFIG_FOLLOWER_PENDING)
        tally_follower(f, r->applied > c->stored.last ? "ahead" : "pending",
                       key, r);
    if (r->is_stopped || r->is_outdated)
        tally_follower(f, r->is_stopped ? "stopped" : "outdated", key, r);
}

/* Returns whether a follower of the configuration needs a start or a restart. */
static bool check_processes(struct findings *f, const char *name)
{
    const json_t *tally = json_object_get(f->followers, name);
    long long stopped = count_of(tally, "stopped"),
              outdated = count_of(tally, "outdated");

    if (stopped > 0)
        link_config(findings_add(f, FINDING_FOLLOWER_STOPPED, name,
                                 "%s has %lld stopped follower%s %s", name,
                                 stopped, stopped == 1 ? ":" : "s, such as",
                                 example_of(tally, "stopped")),
                    name);
    if (outdated > 0)
        link_config(findings_add(f, FINDING_FOLLOWER_OUTDATED, name,
                                 "%s has %lld outdated follower%s %s", name,
                                 outdated, outdated == 1 ? ":" : "s, such as",
                                 example_of(tally, "outdated")),
                    name);
    return stopped > 0 || outdated > 0;
}

/* A host that verifies signatures keeps a revision that a restore has undone. `item` may be NULL. */
static json_t *advise_publishing(json_t *item)
{
    const char *remedy =
        "After a recovery, publish the files that the hosts run again.";

    finding_set(item, "remedy", "%s", remedy);
    finding_set(item, "cli_remedy", "%s", remedy);
    return item;
}

/* Returns whether the configuration has a problem. */
static bool check_config(struct findings *f, const struct configuration *c)
{
    const struct config_revision *r = configuration_current(c);
    struct config_replica_count count = config_replicas_count(
        f->stats.job.daemon->fleet->config_replicas, c, &r->hash);
    const json_t *tally = json_object_get(f->followers, c->name);
    long long failed = count_of(tally, "failed"),
              late = count_of(tally, "pending"),
              ahead = count_of(tally, "ahead");
    bool needs_start = check_processes(f, c->name);
    bool is_undone = r->number > c->stored.last;

    /* The followers of a staged revision wait for their stage. */
    if (clock_wall_ms() - (uint64_t)f->clock_lead_ms <
            r->published_ms + FOLLOWER_LATE_MS ||
        configuration_staged(c) != NULL)
        late = ahead = 0;
    if (failed > 0)
        link_config(findings_add(
                        f, FINDING_FOLLOWER_FAILED, c->name,
                        "the %s revision of %s failed on %lld of its followers",
                        configuration_staged(c) != NULL ? "staged" : "current",
                        c->name, failed),
                    c->name);
    if (count.online < count.wanted && !f->reaches_no_full_member) {
        json_t *item = findings_add(f, FINDING_CONFIG_UNDERREPLICATED, c->name,
                                    "%s has %zu of %zu replicas", c->name,
                                    count.online, count.wanted);

        if (is_undone)
            advise_publishing(item);
    }
    if (ahead > 0)
        link_config(advise_publishing(findings_add(
                        f, FINDING_FOLLOWER_LATE, c->name,
                        "a revision of %s that the cluster no longer has runs "
                        "on %lld of its followers, such as %s",
                        c->name, ahead, example_of(tally, "ahead"))),
                    c->name);
    if (late > 0) {
        json_t *item =
            findings_add(f, FINDING_FOLLOWER_LATE, c->name,
                         "the current revision of %s has not reached %lld of "
                         "its followers on online nodes, such as %s",
                         c->name, late, example_of(tally, "pending"));

        link_config(is_undone ? advise_publishing(item) : item, c->name);
    }
    return needs_start || failed > 0 || late + ahead > 0 ||
           count.online < count.wanted;
}

static void on_followers_counted(enum err e, void *arg)
{
    struct findings *f = arg;
    const struct daemon *d = f->stats.job.daemon;
    const struct configuration *c;
    size_t problems = 0;

    if (job_is_open(&f->stats.job)) {
        config_replicas_survey(d->fleet->config_replicas);
        for (size_t it = 0; (c = configs_next(d->fleet->configs, &it)) != NULL;)
            problems += configuration_current(c) != NULL && check_config(f, c);
        if (e == ERR_OK && problems == 0 && !f->reaches_no_full_member &&
            findings_may_show(f, SCOPE_CONFIGS_READ))
            findings_pass(f, "configs",
                          "each configuration (%zu) has its replicas, and no "
                          "follower has failed",
                          json_object_size(f->followers));
    }
    findings_resume(f);
}

static void check_configs(struct findings *f, const struct daemon *d)
{
    const struct configuration *c;

    f->followers = json_object();
    for (size_t it = 0; d->fleet->config_replicas != NULL &&
                        (c = configs_next(d->fleet->configs, &it)) != NULL;)
        if (c->record.len > 0)
            f->followers = json_put(f->followers, c->name, json_object());
    if (json_object_size(f->followers) == 0)
        return;
    f->pending++;
    f->walk = (struct follower_walk){.keys.timeout_ms = KV_STALE_AFTER_MS,
                                     .visit = count_follower,
                                     .done = on_followers_counted,
                                     .arg = f};
    config_followers_walk(d->fleet->config_followers, NULL, &f->walk);
}

/* ---- services and signatures ----------------------------------------------*/

static void check_services(struct findings *f, const struct daemon *d)
{
    size_t len = 0, names = 0, offline = 0;
    struct service_offer *all = NULL;
    bool is_online = false;

    if (directory_list(d->directory, NULL, &all, &len) != ERR_OK)
        return;
    for (size_t i = 0; i < len; i++) {
        is_online |= hosts_presence(d->hosts, &all[i].node) != HOST_OFFLINE;
        /* The list is sorted by name. */
        if (i + 1 < len && strcmp(all[i].name, all[i + 1].name) == 0)
            continue;
        if (!is_online)
            findings_add(f, FINDING_SERVICE_OFFLINE, all[i].name,
                         "only offline members offer %s", all[i].name);
        offline += !is_online;
        names++;
        is_online = false;
    }
    if (names > 0 && offline == 0)
        findings_pass(f, "services",
                      "an online member offers each service (%zu)", names);
    free(all);
}

/* Correct the finding if all refused statements have a trusted signature, but a low counter. */
static void explain_counters(json_t *item, const struct list *refusals)
{
    if (refusals->next == refusals)
        return;
    for (const struct list *it = refusals->next; it != refusals; it = it->next)
        if (strstr(LIST_ENTRY(it, struct trust_refusal, link)->reason,
                   "counter") == NULL)
            return;
    finding_set(
        item, "title",
        "This node refuses a release that is older than one it has accepted");
    finding_set(item, "remedy",
                "Read the reasons. After a recovery, repeat the release that "
                "the hosts run.");
}

/* Signing is optional. The first check is not named "signing", because scripts take "ok signing" to
 * mean that the node is protected. */
static void check_trust(struct findings *f, struct node *n)
{
    size_t publishers = n->trust.publishers.len, refused;
    bool is_shown = findings_may_show(f, SCOPE_TRUST_READ);
    const struct list *refusals = node_trust_refusals(n, &refused);

    refused += n->trust.has_unlisted;
    if (is_shown)
        findings_pass(f, "signatures", "the node %s",
                      publishers > 0 ? "verifies signatures, for the names "
                                       "that `firn publisher ls` lists"
                                     : "does not verify signatures, because "
                                       "trust.publishers is not set");
    if (n->trust.save_error != ERR_OK)
        findings_add(f, FINDING_COUNTERS_NOT_SAVED, NULL,
                     "the counters of signed statements cannot be saved: %s",
                     err_text(n->trust.save_error));
    if (refused > 0)
        explain_counters(
            findings_add(
                f, FINDING_SIGNATURE_REFUSED, NULL,
                "the node refuses versions, channels or configurations (%zu)",
                refused),
            refusals);
    else if (publishers > 0 && is_shown)
        findings_pass(f, "signing",
                      "the node trusts publishers (%zu), and refuses nothing",
                      publishers);
}

/* A short-lived signature warns only in the last third of its life, so that regular renewals keep
 * it quiet. `firn` uses the time of signing as the counter. `channel` is NULL for a configuration. */
static void check_expiry(struct findings *f, const char *name,
                         const char *channel, uint64_t counter,
                         uint64_t expires_s)
{
    uint64_t now_ms = clock_wall_ms(), expires_ms = expires_s * 1000,
             warning_ms = EXPIRY_WARNING_MS;
    bool is_image = channel != NULL;
    char expires[STATEMENT_EXPIRY_SIZE];
    struct errmsg subject;
    json_t *item;

    if (counter < expires_ms)
        warning_ms = min_u64(warning_ms, (expires_ms - counter) / 3);
    if (expires_s == 0 || expires_s > (now_ms + warning_ms) / 1000)
        return;
    statement_format_expiry(expires_s, expires);
    err_set(&subject, "%s%s%s", name, is_image ? ":" : "",
            is_image ? channel : "");
    item = findings_add(f, FINDING_SIGNATURE_EXPIRING, subject.text,
                        "the signature of the %s %s %s at %s",
                        is_image ? "channel" : "configuration", subject.text,
                        expires_ms > now_ms ? "expires" : "expired", expires);
    finding_set(item, "page", "%s/%s", is_image ? "images" : "configurations",
                name);
}

/* Unverified signatures count too, because other hosts and followers may depend on them. */
static void check_channel_expiry(struct findings *f, struct catalogue *c)
{
    const char *channel;
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(c, &it)) != NULL;) {
        const char *name = im->name;

        it = catalogue_after(c, name, NULL);
        for (size_t at = 0;
             (channel = catalogue_next_channel_name(c, name, &at)) != NULL;) {
            const struct image_channel *ch =
                catalogue_get_channel(c, name, channel);

            if (ch != NULL)
                check_expiry(f, name, channel, ch->target.counter,
                             ch->target.expires_s);
        }
    }
}

static void check_config_expiry(struct findings *f, const struct configs *k)
{
    const struct configuration *c;

    for (size_t it = 0; k != NULL && (c = configs_next(k, &it)) != NULL;) {
        const struct config_revision *r = configuration_current(c),
                                     *staged = configuration_staged(c);

        if (r != NULL)
            check_expiry(f, c->name, NULL, r->signature.counter,
                         r->signature.expires_s);
        if (staged != NULL && staged != r)
            check_expiry(f, c->name, NULL, staged->signature.counter,
                         staged->signature.expires_s);
    }
}

/* Each member counts only the names for which it has a row. */
static void check_file_copies(struct findings *f, const struct file_copies *k)
{
    static const struct {
        const char *cause, *remedy;
    } texts[] = {
        [RISK_NO_SOURCE] = {"no online member has its current version",
                            "Start the member that wrote the file. If that "
                            "member is lost, add the file again, or restore "
                            "its former version."},
        [RISK_DAMAGED] = {"this node's copy is damaged or deleted, and no "
                          "online member has another",
                          "Start a member that has a copy, add the file "
                          "again, or delete it."},
        [RISK_NO_SPACE] = {"the other members lack space",
                           "A member takes a copy only if a fifth of its "
                           "store stays free. Free space, raise store.quota, "
                           "add a member, or lower files.copies."},
        [RISK_FAILED] = {"the other members cannot fetch it",
                         "Read the failed transfers of the other members, and "
                         "check access.peers on this node."},
        [RISK_OFFLINE] = {"the other members are offline or do not respond",
                          "Start or upgrade those members, remove them from "
                          "the cluster, or lower files.copies."},
        [RISK_NO_NODE] = {"no other member takes it",
                          "Add a permanent member, end a drain, or check the "
                          "clocks and the disks of the members."}};
    struct errmsg more = {0};
    struct copy_shortage s;

    file_copies_get_shortage(k, &s);
    if (s.names == 0)
        return;
    assert(s.cause != RISK_COPYING);
    if (s.names > 1)
        err_set(&more, " (%" PRIu64 " files have too few copies)", s.names);
    finding_set(findings_add(f, FINDING_FILES_SHORT_OF_COPIES, NULL,
                             "%s has too few copies, because %s%s",
                             manifest_show(slice_of_string(s.example)).text,
                             texts[s.cause].cause, more.text),
                "remedy", "%s", texts[s.cause].remedy);
}

void check_content(struct findings *f)
{
    struct daemon *d = f->stats.job.daemon;

    check_file_copies(f, d->fleet->file_copies);
    check_conflicts(f, d->fleet->images);
    check_doubts(f, d->fleet->images);
    check_rollouts(f, d->fleet->rollouts);
    check_services(f, d);
    check_trust(f, d->node);
    check_channel_expiry(f, d->fleet->images);
    check_config_expiry(f, d->fleet->configs);
    check_drains(f, d);
    if (f->depth == FINDINGS_ALL || f->stats.leads) {
        if (!f->reaches_no_full_member)
            check_sites(f);
        check_configs(f, d);
    }
}
