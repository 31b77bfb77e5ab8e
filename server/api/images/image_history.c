/* GET of the history of an image's channels.
 *
 *     read the histories -> read the channels -> describe each channel */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "server/api/auth/audit.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/histories.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "trust/retired.h"

/* In the job, the parameters are above the dashed line and the results below it. */

struct image_history_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE];
    /* ---- */
    json_t *stored, *channels;
    bool is_unconfirmed;
};

/* ---- the author of a move -------------------------------------------------*/

void image_identify_caller(const struct call *c, struct channel_mover *out)
{
    char name[ACCESS_NAME_SIZE];
    const char *kind = audit_identify(c, name);

    snprintf(out->kind, sizeof out->kind, "%s", kind != NULL ? kind : "");
    utf8_copy_text(out->name, sizeof out->name, name, strlen(name));
}

const struct channel_mover *image_get_mover(struct image_job *job)
{
    const struct node *n = job->job.node;
    struct channel_mover *by = &job->mover;
    const char *name = n->name;

    if (job->job.caller.kind == CALLER_MEMBER &&
        node_id_parse(job->job.caller.node, &by->node, NULL) == ERR_OK)
        name = hosts_name(job->job.daemon->hosts, &by->node);
    else
        by->node = n->key.id;
    utf8_copy_text(by->node_name, sizeof by->node_name, name, strlen(name));
    return by;
}

/* ---- on the loop --------------------------------------------------------*/

static json_t *json_known_hash(const struct hash *h)
{
    return hash_equal(h, &(struct hash){0}) ? json_null() : json_hash(h);
}

static json_t *json_move(const struct channel_move *m)
{
    return json_pack(
        "{s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "recorded", true,
        "from", json_text(m->from), "to", json_text(m->to), "hash",
        json_known_hash(&m->hash), "time", json_time(m->time_ms), "by",
        json_text(m->by.kind), "name", json_text(m->by.name), "node",
        json_node_id(&m->by.node), "node_name", json_text(m->by.node_name));
}

static json_t *push_unrecorded(json_t *moves, const char *from, const char *to)
{
    return json_push(moves,
                     json_pack("{s:b, s:o, s:o}", "recorded", false, "from",
                               json_text(from), "to", json_text(to)));
}

static json_t *json_moves(const struct channel_target *current,
                          const struct channel_history *h)
{
    const char *version = current->version;
    uint64_t revision = current->revision;
    json_t *moves = json_array();

    if (h->len == 0)
        return push_unrecorded(moves, "", version);
    for (size_t i = 0; i < h->len; i++) {
        const struct channel_move *m = &h->moves[i];

        if (m->revision < revision)
            moves = push_unrecorded(moves, m->to, version);
        moves = json_push(moves, json_move(m));
        version = m->from;
        revision = m->from_revision;
    }
    return moves;
}

json_t *image_json_previous(const struct node *n, const char *name,
                            const char *channel, const struct channel_target *t)
{
    const struct publisher *signer = NULL;
    struct statement s;
    json_t *previous;

    if (t == NULL)
        return json_null();
    previous = json_pack("{s:s, s:o}", "version", t->version, "hash",
                         json_known_hash(&t->hash));
    if (*t->signature == '\0')
        return previous;
    s = channel_target_statement(name, channel, t);
    node_trust_cluster(n, &s.cluster);
    if (publishers_verify(&n->trust.publishers, &s, t->signature, &signer,
                          &(struct errmsg){0}) != ERR_OK)
        signer = retired_find_signer(&n->trust.publishers, &s, t->signature);
    return json_merge(previous,
                      json_pack("{s:[o], s:o, s:o}", "signatures",
                                json_signature(t->signature, signer), "counter",
                                json_u64(t->counter), "expires",
                                json_expiry(t->expires_s)));
}

static bool add_channel(const char *channel,
                        const struct channel_target *current,
                        const struct channel_history *h, void *arg)
{
    struct image_history_job *get = arg;

    get->channels = json_push(
        get->channels,
        json_pack("{s:s, s:o, s:o, s:o}", "channel", channel, "version",
                  json_text(current->version), "previous",
                  image_json_previous(get->job.node, get->name, channel,
                                      channel_history_previous(h, current)),
                  "moves", json_moves(current, h)));
    return get->channels != NULL;
}

static void on_synced(enum err e, void *arg)
{
    struct image_history_job *get = arg;
    struct catalogue *c;

    if (job_finish_early(&get->job, e))
        return;
    c = get->job.daemon->fleet->images;
    get->channels = json_array();
    if (catalogue_find(c, get->name, IMAGE_LATEST, &(bool){false}) == NULL &&
        catalogue_find_refused(c, get->name, NULL) == NULL)
        e = ERR_NOT_FOUND;
    else
        e = histories_visit(c, get->name, get->stored, add_channel, get);
    job_finish(&get->job, e);
}

static void on_channels(enum err e, void *arg)
{
    struct image_history_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->job))
        catalogue_sync(get->job.daemon->fleet->images, on_synced, get);
    else
        on_synced(e, get);
}

static void on_histories(enum err e, void *arg)
{
    struct image_history_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->job))
        node_channels_refresh(get->job.daemon->fleet->channels, get->name,
                              &get->is_unconfirmed, on_channels, get);
    else
        on_synced(e, get);
}

static void history_run(void *arg)
{
    struct image_history_job *get = arg;

    get->stored = json_object();
    histories_read(node_kv_consensus(get->job.daemon->fleet->kv), get->name,
                   true, get->stored, on_histories, get);
}

static void history_release(void *arg)
{
    struct image_history_job *get = arg;

    json_decref(get->stored);
    json_decref(get->channels);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_history(struct call *c)
{
    const struct image_history_job *get = c->job;

    if (get->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:s, s:O}", "name", get->name, "channels",
                             get->channels));
    else if (get->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND, "there is no image %s",
                      get->name);
    else
        reply_kv_err(c, &get->job);
    image_flag_unconfirmed(c, get->job.err == ERR_OK && get->is_unconfirmed);
}

void handle_image_history(struct call *c)
{
    struct image_history_job *get =
        call_job(c, sizeof *get, history_run, history_release);

    if (get == NULL || !image_check_name(c, "?name", c->args[0]))
        return;
    snprintf(get->name, sizeof get->name, "%s", c->args[0]);
    call_run_any(c, reply_history);
}
