/* The recovery of the consistent keys, and the report of what it has lost.
 *
 *     recover -> read each key that a discarded copy had changed last -> report those that are older */
#include <inttypes.h>
#include <string.h>

#include "base/feature_level.h"
#include "base/minmax.h"
#include "base/text.h"
#include "server/api/cluster/kv.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define CANDIDATES_MAX 100
#define READ_MS 5000

/* A change that some node has seen, and that the recovered keys may lack. */
struct loss_candidate {
    struct recover_job *owner;
    char key[KV_KEY_MAX + 1];
    uint64_t revision;
    bool is_lost;
};

struct recover_job {
    struct http_job job;
    bool is_forced, wants_report;
    /* ---- */
    json_t *source, *discarded, *unresponsive;
    bool was_split, is_merged;
    struct loss_candidate candidates[CANDIDATES_MAX];
    size_t candidates_len, pending;
};

static const char *name_keys(const struct http_job *job,
                             const struct consensus_keys *keys,
                             char id[static NODE_ID_SHORT_SIZE])
{
    const char *name = hosts_name(job->daemon->hosts, &keys->node);

    if (node_id_equal(&keys->node, &job->node->key.id))
        return "this node";
    node_id_short(&keys->node, id);
    return *name != '\0' ? name : id;
}

static void describe_newer_keys(struct http_job *job,
                                const struct consensus_recovery *r)
{
    char id[NODE_ID_SHORT_SIZE];

    err_set(&job->em, "%s", "");
    if (consensus_keys_are_newer(&r->ephemeral, &r->usable) &&
        consensus_keys_are_newer(&r->ephemeral, &r->permanent))
        err_append(&job->em,
                   "%s has revision %" PRIu64
                   ", but is ephemeral and cannot lead a recovery. ",
                   name_keys(job, &r->ephemeral, id), r->ephemeral.revision);
    if (consensus_keys_are_newer(&r->permanent, &r->usable))
        err_append(&job->em,
                   "%s has revision %" PRIu64
                   "; to keep it, run `firn cluster recover` there. ",
                   name_keys(job, &r->permanent, id), r->permanent.revision);
    err_append(&job->em,
               "`firn cluster recover --force` continues with revision %" PRIu64
               " of %s.",
               r->usable.revision, name_keys(job, &r->usable, id));
}

static json_t *json_copy_of_keys(const struct recover_job *j,
                                 const struct node_id *node, uint64_t revision)
{
    return json_pack("{s:o, s:s, s:o}", "id", json_node_id(node), "name",
                     hosts_name(j->job.daemon->hosts, node), "revision",
                     json_u64(revision));
}

static void add_candidate(struct recover_job *j, const struct kv_entry *e)
{
    size_t i = 0;

    while (i < j->candidates_len &&
           !slice_equal(e->key, slice_of_string(j->candidates[i].key)))
        i++;
    if (i == CANDIDATES_MAX || e->key.len == 0 || e->revision > INT64_MAX ||
        !utf8_is_text((const char *)e->key.ptr, e->key.len))
        return;
    j->candidates_len += i == j->candidates_len;
    j->candidates[i].owner = j;
    j->candidates[i].revision = max_u64(j->candidates[i].revision, e->revision);
    memcpy(j->candidates[i].key, e->key.ptr, e->key.len);
}

static void end_step(struct recover_job *j)
{
    if (--j->pending == 0)
        job_finish(&j->job, ERR_OK);
}

static void on_candidate_read(enum err e, const struct consensus_result *r,
                              struct slice entries, void *arg)
{
    struct loss_candidate *x = arg;
    struct kv_entry now;

    if (e == ERR_OK && job_is_open(&x->owner->job))
        x->is_lost =
            !consensus_next_entry(&entries, &now) || now.revision < x->revision;
    end_step(x->owner);
}

/* Restored members use the lost revisions again, so the revision of all keys decides only if the read
 * of a key fails. */
static void report_losses(struct recover_job *j,
                          const struct consensus_recovery *r)
{
    j->source = json_copy_of_keys(j, &r->usable.node, r->usable.revision);
    j->was_split = r->was_split;
    j->is_merged = r->is_merged;
    j->unresponsive = json_array();
    for (size_t i = 0; i < r->unresponsive_len; i++) {
        const struct node_id *id = &r->unresponsive[i];

        j->unresponsive =
            json_push(j->unresponsive,
                      json_pack("{s:o, s:s}", "id", json_node_id(id), "name",
                                hosts_name(j->job.daemon->hosts, id)));
    }
    j->discarded = json_array();
    for (size_t i = 0; i < r->losses_len; i++) {
        const struct consensus_loss *loss = &r->losses[i];
        struct slice keys = {loss->keys.ptr, loss->keys.len};
        struct kv_entry e;

        j->discarded = json_push(
            j->discarded, json_copy_of_keys(j, &loss->node, loss->revision));
        for (size_t n = 0;
             n < 2 * PROCESS_LATEST_KEYS && consensus_next_entry(&keys, &e);
             n++)
            add_candidate(j, &e);
    }
    j->pending = j->candidates_len + 1;
    for (size_t i = 0; i < j->candidates_len; i++) {
        struct loss_candidate *x = &j->candidates[i];

        x->is_lost = x->revision > r->usable.revision;
        consensus_read(node_kv_consensus(j->job.daemon->fleet->kv),
                       &(struct consensus_query){.is_strong = true},
                       slice_of_string(x->key), slice_of_string(""), READ_MS,
                       on_candidate_read, x);
    }
    end_step(j);
}

static void on_recovered(enum err e, const struct consensus_recovery *r,
                         void *arg)
{
    struct recover_job *j = arg;
    struct http_job *job = &j->job;
    char id[NODE_ID_SHORT_SIZE];

    if (job_is_open(job) && e == ERR_OK && j->wants_report) {
        report_losses(j, r);
        return;
    }
    if (job_is_open(job) && e == ERR_CONFLICT)
        describe_newer_keys(job, r);
    else if (job_is_open(job) && e == ERR_TIMEOUT)
        err_set(&job->em,
                "%s has the newest keys and may have started the recovery, but "
                "has not confirmed it.",
                name_keys(job, &r->usable, id));
    else if (job_is_open(job) && e == ERR_REFUSED)
        err_set(
            &job->em,
            "%s has the newest keys, but refused the recovery; it may still "
            "have a leader. Check `firn cluster ls` there, and try again.",
            name_keys(job, &r->usable, id));
    else if (job_is_open(job))
        job->em = r->em;
    job_finish(job, e);
}

/* Members that are refused for their version are running, and may be a majority that accepts writes. */
static enum err check_versions(struct http_job *job)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(job->node, &it)) != NULL;) {
        if (m->is_consumer || !node_is_outdated(job->node, &m->id))
            continue;
        err_set(&job->em,
                "%s may have newer keys, but is refused, because it runs a "
                "version of Firn before " NODE_OLDEST_RELEASE
                ". Upgrade that member instead. `firn cluster recover --force` "
                "discards its keys.",
                hosts_name(job->daemon->hosts, &m->id));
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

static void recover_run(void *arg)
{
    struct recover_job *r = arg;
    enum err e =
        cluster_check_permanent(r->job.node, "recover the keys", &r->job.em);

    if (e == ERR_OK && !r->is_forced)
        e = check_versions(&r->job);
    if (e == ERR_OK)
        consensus_recover(node_kv_consensus(r->job.daemon->fleet->kv),
                          r->is_forced, on_recovered, r);
    else
        job_finish(&r->job, e);
}

static void recover_release(void *arg)
{
    struct recover_job *j = arg;

    json_decref(j->source);
    json_decref(j->discarded);
    json_decref(j->unresponsive);
}

static json_t *json_recovery(const struct recover_job *j)
{
    json_t *lost = json_array();

    for (size_t i = 0; i < j->candidates_len; i++) {
        const struct loss_candidate *x = &j->candidates[i];

        if (x->is_lost)
            lost =
                json_push(lost, json_pack("{s:s, s:o}", "key", x->key,
                                          "revision", json_u64(x->revision)));
    }
    return json_pack("{s:O, s:O, s:o, s:O, s:b, s:b}", "source", j->source,
                     "discarded", j->discarded, "lost", lost, "unresponsive",
                     j->unresponsive, "split", j->was_split, "merged",
                     j->is_merged);
}

static void reply_recovery(struct call *c)
{
    const struct recover_job *j = c->job;
    const struct http_job *job = &j->job;

    if (job->err == ERR_EXISTS)
        reply_problem(c, PROBLEM_KV_HAS_MAJORITY, "%s", job->em.text);
    else if (job->err == ERR_CONFLICT || job->err == ERR_REFUSED)
        reply_problem(c, PROBLEM_KV_NEWER_KEYS, "%s", job->em.text);
    else if (job->err == ERR_TIMEOUT)
        reply_problem(c, PROBLEM_KV_RECOVERY_UNKNOWN, "%s", job->em.text);
    else if (job->err == ERR_ACCESS)
        reply_problem(c, PROBLEM_CLUSTER_EPHEMERAL, "%s", job->em.text);
    else if (job->err != ERR_OK)
        reply_kv_err(c, job);
    else if (j->wants_report)
        reply_json(c, 200, json_recovery(j));
    else
        reply_no_content(c);
}

void handle_kv_recover(struct call *c)
{
    struct recover_job *r =
        call_job(c, sizeof *r, recover_run, recover_release);

    if (r == NULL || !read_flag(c, "force", &r->is_forced) ||
        !read_flag(c, "report", &r->wants_report))
        return;
    r->job.timeout_ms = 2 * KV_WRITE_MS;
    call_run_any(c, reply_recovery);
}
