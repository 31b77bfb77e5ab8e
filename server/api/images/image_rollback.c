/* The rollback of a channel. GET describes it, so that a client can show, preload or sign its target.
 * POST performs it.
 *
 *     read the channel -> read its history -> choose the target -> POST: move, as a PUT does
 *
 * A request names the version that the channel leaves. A repetition therefore finds that the channel
 * has left it already, and cannot return to it. */
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/daemon.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/histories.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define READS_MAX 3 /* while other moves interfere */

struct rollback_job {
    struct image_job move;
    bool is_get;
    char from[IMAGE_NAME_SIZE]; /* "": the current version; only for GET */
    char to[IMAGE_NAME_SIZE];   /* the target that the client expects, or "" */
    unsigned reads;
    json_t *histories;
    /* ---- */
    enum problem problem; /* for ERR_REFUSED, with the text in `job.em` */
    json_t *description;
};

/* ---- on the loop ----------------------------------------------------------*/

static void read_channel(struct rollback_job *j);

static enum err refuse(struct rollback_job *j, enum problem problem)
{
    j->problem = problem;
    return ERR_REFUSED;
}

/* If this node refuses the latest move, it serves another version than the stored one. */
static bool is_at_origin(const struct rollback_job *j,
                         const struct channel_target *stored)
{
    return *j->from == '\0' || strcmp(j->from, stored->version) == 0 ||
           strcmp(j->from, j->move.channel.version) == 0;
}

static enum err check_target(struct rollback_job *j,
                             const struct channel_target *previous)
{
    struct image_job *m = &j->move;
    const struct image *im;
    bool is_version = false;

    if (previous == NULL) {
        err_set(&m->job.em, "The channel %s has no recorded previous version.",
                m->word);
        return refuse(j, PROBLEM_NO_PREVIOUS_VERSION);
    }
    if (*j->to != '\0' && strcmp(j->to, previous->version) != 0) {
        err_set(&m->job.em,
                "The previous version of the channel %s is %s, not %s, so the "
                "channel was not changed.",
                m->word, previous->version, j->to);
        return refuse(j, PROBLEM_CHANNEL_MOVED);
    }
    im = catalogue_find(m->job.daemon->fleet->images, m->name,
                        previous->version, &is_version);
    if (im != NULL && is_version && hash_equal(&im->hash, &previous->hash))
        return ERR_OK;
    if (im != NULL && is_version) {
        err_set(&m->job.em,
                "The previous version %s:%s does not have the content that was "
                "recorded for the channel.",
                m->name, previous->version);
        return refuse(j, PROBLEM_NO_PREVIOUS_VERSION);
    }
    image_explain_refusal(&m->job, m->name, previous->version);
    if (*m->job.em.text != '\0')
        err_append(&m->job.em,
                   ". If its key is retired, run `firn images sign %s:%s "
                   "--hash HASH` with the hash of your own file, and repeat "
                   "the rollback.",
                   m->name, previous->version);
    else
        err_set(&m->job.em,
                "The previous version %s:%s was deleted. Promote another "
                "version.",
                m->name, previous->version);
    return ERR_NOT_FOUND;
}

static enum err describe_rollback(struct rollback_job *j,
                                  const struct channel_history *h,
                                  const struct channel_target *stored,
                                  const struct channel_target *previous)
{
    struct image_job *m = &j->move;
    json_t *warnings = json_array();

    if (channel_history_has_undone(h, stored, previous->version))
        warnings = json_push(
            warnings,
            json_pack("{s:s, s:o}", "code", "rolled_back", "text",
                      json_sprintf("%s:%s was rolled back from %s. Another "
                                   "rollback returns to that version.",
                                   m->name, m->word, previous->version)));
    image_channel_etag(&m->channel, m->etag);
    j->description =
        json_pack("{s:s, s:o, s:o}", "from", m->channel.version, "previous",
                  image_json_previous(m->job.node, m->name, m->word, previous),
                  "warnings", warnings);
    return j->description != NULL ? ERR_OK : ERR_NOMEM;
}

/* The channel has left the version `from`. */
static enum err judge_repetition(struct rollback_job *j,
                                 const struct channel_history *h,
                                 const struct channel_target *stored)
{
    struct image_job *m = &j->move;

    if (!j->is_get && channel_history_has_undone(h, stored, j->from) &&
        (*j->to == '\0' || strcmp(j->to, m->channel.version) == 0)) {
        m->is_channel = false;
        return ERR_OK;
    }
    err_set(&m->job.em,
            "The channel %s points at %s, not at %s, and was not changed.",
            m->word, m->channel.version, j->from);
    return refuse(j, PROBLEM_CHANNEL_MOVED);
}

static void choose_target(enum err e, void *arg)
{
    struct rollback_job *j = arg;
    struct image_job *m = &j->move;
    const struct channel_target *previous;
    struct channel_target stored;
    struct channel_history h;

    /* A read that times out has written nothing. */
    kv_describe_err(&m->job, e == ERR_TIMEOUT ? ERR_UNREACHABLE : e, true);
    if (job_finish_early(&m->job, e == ERR_TIMEOUT ? ERR_UNREACHABLE : e))
        return;
    histories_get(m->job.daemon->fleet->images, m->name, m->word, j->histories,
                  &stored, &h);
    /* Another move may have come since the channel was read. */
    if (max_u64(stored.revision, h.moves[0].revision) > m->channel.revision &&
        ++j->reads < READS_MAX) {
        read_channel(j);
        return;
    }
    if (!is_at_origin(j, &stored)) {
        job_finish(&m->job, judge_repetition(j, &h, &stored));
        return;
    }
    previous = channel_history_previous(&h, &stored);
    e = check_target(j, previous);
    if (e == ERR_OK && j->is_get)
        e = describe_rollback(j, &h, &stored, previous);
    if (e != ERR_OK || j->is_get) {
        job_finish(&m->job, e);
        return;
    }
    memcpy(m->wanted.version, previous->version, sizeof m->wanted.version);
    image_write_channel(m);
}

static void read_history(struct image_job *m)
{
    struct rollback_job *j = (struct rollback_job *)m;
    const struct fleet *f = m->job.daemon->fleet;

    (void)json_object_clear(j->histories);
    if (*m->channel.version == '\0') {
        image_explain_refusal(&m->job, m->name, m->word);
        job_finish(&m->job, ERR_NOT_FOUND);
    } else if (node_channels_use_raft(f->channels)) {
        histories_read(node_kv_consensus(f->kv), m->name, j->is_get,
                       j->histories, choose_target, j);
    } else {
        /* The move must stay in this turn of the catalogue's writes. */
        choose_target(ERR_OK, j);
    }
}

static void on_channel_read(enum err e, void *arg)
{
    if (!job_finish_early(arg, e))
        read_history(arg);
}

static void read_channel(struct rollback_job *j)
{
    struct image_job *m = &j->move;

    if (j->is_get)
        node_channels_get(m->job.daemon->fleet->channels, m->name, m->word,
                          &m->is_unconfirmed, &m->channel, on_channel_read, m);
    else
        image_set_channel(m);
}

static void on_synced(enum err e, void *arg)
{
    struct rollback_job *j = arg;
    struct image_job *m = &j->move;

    if (job_finish_early(&m->job, e))
        return;
    if (image_may_be_channel(&m->job, m->name, m->word)) {
        read_channel(j);
        return;
    }
    err_set(&m->job.em, "%s is not a channel of %s", m->word, m->name);
    job_finish(&m->job, ERR_NOT_FOUND);
}

static void rollback_run(void *arg)
{
    struct rollback_job *j = arg;
    struct catalogue *c = j->move.job.daemon->fleet->images;

    j->histories = json_object();
    if (j->is_get)
        catalogue_sync(c, on_synced, j);
    else
        catalogue_take_turn(c, on_synced, j);
}

static void rollback_release(void *arg)
{
    struct rollback_job *j = arg;

    json_decref(j->histories);
    json_decref(j->description);
    image_job_release(j);
}

/* ---- http -----------------------------------------------------------------*/

/* False: the job has another result, and nothing was replied. */
static bool reply_refusal(struct call *c)
{
    const struct rollback_job *j = c->job;

    if (j->move.job.err != ERR_REFUSED)
        return false;
    reply_problem_with(c, j->problem,
                       json_pack("{s:s}", "version", j->move.channel.version),
                       "%s", j->move.job.em.text);
    return true;
}

static void get_answered(struct call *c)
{
    const struct rollback_job *j = c->job;

    if (j->move.job.err == ERR_OK) {
        reply_json(c, 200, json_incref(j->description));
        reply_etag(c, j->move.etag, ETAG_PARTIAL);
    } else if (!reply_refusal(c)) {
        image_reply_err(c, &j->move.job);
    }
    image_flag_unconfirmed(c, j->move.is_unconfirmed);
}

/* An earlier attempt has chosen the target. Without its note, the response has the present one. */
static void restore_target(struct image_job *m)
{
    struct channel_history note;

    channel_history_parse(m->receipt.note, &note);
    m->is_channel = note.len > 0;
    memcpy(m->channel.version, note.moves[0].to, sizeof m->channel.version);
    m->channel.hash = note.moves[0].hash;
    m->before = m->channel;
}

static void post_answered(struct call *c)
{
    struct image_job *m = c->job;

    if (reply_refusal(c))
        return;
    if (m->job.err == ERR_OK && m->receipt.revision != 0)
        restore_target(m);
    if (m->job.err == ERR_OK && m->is_channel)
        call_name_change(c, "version=%s", m->channel.version);
    else if (m->job.err == ERR_OK)
        c->is_change = false;
    image_changed(c);
}

static struct rollback_job *make_job(struct call *c)
{
    return image_job_open(c, sizeof(struct rollback_job), rollback_run,
                          rollback_release);
}

void handle_image_rollback_get(struct call *c)
{
    const char *from = uri_param(&c->uri, "from");
    struct rollback_job *j = make_job(c);

    if (j == NULL || (from != NULL && !image_check_name(c, "?from", from)))
        return;
    j->is_get = true;
    snprintf(j->from, sizeof j->from, "%s", from != NULL ? from : "");
    call_run_any(c, get_answered);
}

static void read_version(struct json_in *in, const char *field,
                         char out[static IMAGE_NAME_SIZE])
{
    const char *text = json_in_text(in, field);

    if (text != NULL && !image_name_is_valid(text))
        json_in_refuse(in, field, IMAGE_NAME_RULE);
    snprintf(out, IMAGE_NAME_SIZE, "%s", text != NULL ? text : "");
}

/* A node that does not trust the key cannot notice that a signature is for another target. */
static void read_signing(struct json_in *in, struct rollback_job *j)
{
    struct channel_target *t = &j->move.wanted;
    const char *hash = json_in_text(in, "hash");

    json_in_signature(in, t->signature);
    json_in_counter(in, *t->signature != '\0', &t->counter, &t->expires_s);
    j->move.has_hash = hash != NULL;
    if (hash != NULL && hash_parse(hash, &j->move.hash) != ERR_OK)
        json_in_refuse(in, "hash", "the value must be a hash");
    if (*t->signature != '\0' && *j->to == '\0')
        json_in_refuse(in, "version",
                       "a signed rollback must name the version that it "
                       "restores");
}

void handle_image_rollback(struct call *c)
{
    struct rollback_job *j = make_job(c);
    struct json_in in;

    if (j == NULL || !read_receipt(c, &j->move.receipt) ||
        !json_in_open(&in, c))
        return;
    read_version(&in, "from", j->from);
    read_version(&in, "version", j->to);
    if (*j->from == '\0')
        json_in_refuse(&in, "from",
                       "a rollback must name the version that the channel "
                       "leaves, so that it is safe to repeat");
    read_signing(&in, j);
    if (!json_in_end(&in))
        return;
    image_identify_caller(c, &j->move.mover);
    j->move.is_channel = true;
    j->move.choose_target = read_history;
    call_run_any(c, post_answered);
}
