/* DELETE of the old versions of an image.
 *
 *     read the histories and the channels from the leader
 *         -> for each version, oldest first: judge it (images/lifecycle/retention.h) -> delete it
 *
 * Each version is judged directly before its deletion, so a VM that starts meanwhile keeps its
 * version. If the report of another node arrives too late, that node's lease still keeps the disk
 * readable. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "images/copies.h"
#include "images/lifecycle/retention.h"
#include "images/overlays.h"
#include "images/usage.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/kv/channels.h"
#include "server/kv/histories.h"
#include "server/kv/kv.h"
#include "server/rollout/rollouts.h"

#define KEEP_MAX 100000

/* In the job, the parameters are above the dashed line and the results below it. */

struct keep_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE];
    uint64_t last;
    bool is_dry_run, deletes_unsigned;
    /* ---- */
    struct retention_verdict verdict; /* the latest one */
    json_t *items, *unreported;
    json_t *histories;
    struct previous_target *previous;
    size_t previous_len, previous_cap;
    bool is_stale;
};

/* ---- on the loop: a verdict as JSON ---------------------------------------*/

static json_t *json_reasons(unsigned reasons)
{
    static const char *const names[RETAIN_REASON_COUNT] = {
        [RETAIN_LAST] = "last",         [RETAIN_LATEST] = "latest",
        [RETAIN_SIGNED] = "signed",     [RETAIN_CHANNEL] = "channel",
        [RETAIN_PREVIOUS] = "previous", [RETAIN_IN_USE] = "in_use",
        [RETAIN_OVERLAY] = "overlay",   [RETAIN_PRELOAD] = "preload",
        [RETAIN_UNSIGNED] = "unsigned"};
    json_t *all = json_array();

    for (unsigned i = 0; i < RETAIN_REASON_COUNT; i++)
        if (reasons & 1u << i)
            all = json_push(all, json_string(names[i]));
    return all;
}

static json_t *push_overlays(json_t *all, const struct keep_job *k,
                             const struct image *im)
{
    json_t *some =
        image_list_overlays(&k->job, im->name, im->version, &im->hash);

    if (json_array_extend(all, some) != 0) {
        json_decref(all);
        all = NULL;
    }
    json_decref(some);
    return all;
}

static json_t *push_overlay_consumers(json_t *all, const struct daemon *d,
                                      const struct image *im)
{
    const struct catalogue_record *at = NULL;
    const struct node_id *id;

    while ((id = usage_next_overlay_consumer(copies_survey(d->copies), im,
                                             &at)) != NULL)
        all = json_push(all, json_pack("{s:o, s:o}", "node", json_node_id(id),
                                       "name",
                                       json_text(node_name_of(d->node, id))));
    return all;
}

static json_t *list_needing_channels(const struct keep_job *k)
{
    struct catalogue *c = k->job.daemon->images;
    const struct image *im =
        catalogue_next_content(c, k->name, k->verdict.version, &(size_t){0});
    json_t *channels = json_array();
    const char *channel;

    for (size_t it = 0;
         (channel = catalogue_next_needing_channel(c, &it, im)) != NULL;)
        channels = json_push(channels, json_string(channel));
    return channels;
}

static json_t *list_former_channels(const struct keep_job *k)
{
    json_t *channels = json_array();

    for (size_t i = 0; i < k->previous_len; i++)
        if (strcmp(k->previous[i].version, k->verdict.version) == 0)
            channels = json_push(channels, json_string(k->previous[i].channel));
    return channels;
}

static json_t *json_verdict(const struct keep_job *k)
{
    const struct retention_verdict *v = &k->verdict;
    const struct daemon *d = k->job.daemon;
    json_t *users = json_array(), *overlays = json_array();
    json_t *consumers = json_array();
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next_content(
                             d->images, k->name, v->version, &it)) != NULL;) {
        users = image_push_users(users, &k->job, im, true);
        overlays = push_overlays(overlays, k, im);
        consumers = push_overlay_consumers(consumers, d, im);
    }
    return json_pack(
        "{s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:s*}", "name", k->name,
        "version", v->version, "deleted", v->reasons == 0, "reasons",
        json_reasons(v->reasons), "channels", list_needing_channels(k),
        "previous_of", list_former_channels(k), "in_use", users, "overlays",
        overlays, "overlay_consumers", consumers, "refused", v->refusal);
}

/* ---- on the loop: the job -------------------------------------------------*/

static bool knows_enough(struct keep_job *k)
{
    const struct daemon *d = k->job.daemon;

    if (node_channels_is_cut_off(d->channels))
        err_set(&k->job.em, "at most half of the nodes are online");
    else if (catalogue_lacks_channel(d->images, k->name))
        err_set(&k->job.em,
                "the change of a channel has not arrived completely");
    else
        return true;
    return false;
}

static json_t *push_unreported(json_t *list, const struct node *n,
                               const struct node_id *id, const char *reason)
{
    return json_push(
        list, json_pack("{s:o, s:o, s:s}", "node", json_node_id(id), "name",
                        json_text(node_name_of(n, id)), "reason", reason));
}

/* The nodes whose use of images may be unknown. A consumer reports its use, but is never in the
 * roster. */
static json_t *list_unreported(const struct daemon *d)
{
    const struct roster *r = &copies_survey(d->copies)->roster;
    struct node *n = d->node;
    const struct cluster_member *m;
    json_t *list = json_array();

    survey_nodes(copies_survey(d->copies));
    for (size_t i = 0; i < r->len; i++)
        if (!r->status[i].is_online || r->nodes[i].ignores_auto)
            list = push_unreported(list, n, &r->nodes[i].id,
                                   r->status[i].is_online ? "old_version"
                                                          : "offline");
    for (size_t it = 0;
         n->cluster.now != NULL &&
         (m = members_next(n->cluster.now->members, &it)) != NULL;)
        if (roster_find(r, &m->id) == ROSTER_NONE &&
            !node_id_equal(&m->id, &n->key.id) &&
            !(m->is_consumer && node_is_online(n, &m->id)))
            list = push_unreported(list, n, &m->id,
                                   node_is_online(n, &m->id) ? "no_report"
                                                             : "offline");
    return list;
}

static bool judge_next(struct keep_job *k)
{
    const struct daemon *d = k->job.daemon;

    return retention_next(
        &(struct retention_rule){.survey = copies_survey(d->copies),
                                 .leases = d->leases,
                                 .overlays = d->overlays,
                                 .name = k->name,
                                 .last = k->last,
                                 .previous = k->previous,
                                 .previous_len = k->previous_len,
                                 .deletes_unsigned = k->deletes_unsigned},
        &k->verdict);
}

/* ERR_NOT_FOUND means that another client has deleted the version. */
static void continue_job(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (!job_is_open(&k->job) || (e != ERR_OK && e != ERR_NOT_FOUND)) {
        job_finish(&k->job, e);
        return;
    }
    while (judge_next(k)) {
        if (rollouts_is_preloading(k->job.daemon->rollouts, k->name,
                                   k->verdict.version))
            k->verdict.reasons |= 1u << RETAIN_PRELOAD;
        k->items = json_push(k->items, json_verdict(k));
        if (k->items == NULL) {
            job_finish(&k->job, ERR_NOMEM);
            return;
        }
        if (k->verdict.reasons == 0 && !k->is_dry_run) {
            catalogue_delete(k->job.daemon->images, k->name, k->verdict.version,
                             NULL, continue_job, k);
            return;
        }
    }
    job_finish(&k->job, k->verdict.version[0] != '\0' ? ERR_OK : ERR_NOT_FOUND);
}

static bool note_previous(const char *channel,
                          const struct channel_target *current,
                          const struct channel_history *h, void *arg)
{
    struct keep_job *k = arg;
    struct previous_target *p;

    if (ARRAY_GROW(k->previous, k->previous_len, k->previous_cap) != ERR_OK)
        return false;
    p = &k->previous[k->previous_len++];
    snprintf(p->channel, sizeof p->channel, "%s", channel);
    snprintf(p->version, sizeof p->version, "%s",
             channel_history_last_other(h, current));
    return true;
}

static void on_synced(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e == ERR_OK && !job_is_open(&k->job))
        e = ERR_CLOSED;
    if (e == ERR_OK && image_catalogue_is_stale(&k->job)) {
        k->is_stale = true;
        e = ERR_NO_SPACE;
    }
    if (e == ERR_OK && !knows_enough(k))
        e = ERR_UNREACHABLE;
    if (e == ERR_OK && (k->unreported = list_unreported(k->job.daemon)) == NULL)
        e = ERR_NOMEM;
    if (e == ERR_OK)
        e = histories_visit(k->job.daemon->images, k->name, k->histories,
                            note_previous, k);
    if (e != ERR_OK) {
        job_finish(&k->job, e);
        return;
    }
    /* The client must learn what was deleted, however long that takes. */
    job_clear_timeout(&k->job);
    k->items = json_array();
    continue_job(ERR_OK, k);
}

static void on_channels(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (!job_is_open(&k->job)) {
        job_finish(&k->job, ERR_CLOSED);
    } else if (e == ERR_OK) {
        catalogue_sync(k->job.daemon->images, on_synced, k);
    } else {
        kv_describe_missing(k->job.daemon, &k->job.em);
        job_finish(&k->job, ERR_UNREACHABLE);
    }
}

static void on_histories(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e == ERR_OK && job_is_open(&k->job))
        node_channels_refresh(k->job.daemon->channels, k->name, NULL,
                              on_channels, k);
    else
        on_channels(e, k);
}

static void on_overlays(enum err e, void *arg)
{
    struct keep_job *k = arg;

    if (e != ERR_OK || !job_is_open(&k->job)) {
        job_finish(&k->job, e);
        return;
    }
    k->histories = json_object();
    histories_read(node_kv_consensus(k->job.daemon->kv), k->name, false,
                   k->histories, on_histories, k);
}

static void keep_run(void *arg)
{
    overlays_refresh(((struct http_job *)arg)->daemon->overlays, on_overlays,
                     arg);
}

static void keep_release(void *arg)
{
    struct keep_job *k = arg;

    json_decref(k->items);
    json_decref(k->unreported);
    json_decref(k->histories);
    free(k->previous);
}

/* ---- http ---------------------------------------------------------------*/

static void reply_kept(struct call *c)
{
    const struct keep_job *k = c->job;

    if (k->job.err == ERR_OK)
        reply_json(c, 200,
                   json_pack("{s:b, s:O, s:O}", "dry_run", (int)k->is_dry_run,
                             "items", k->items, "unreported", k->unreported));
    else if (k->is_stale)
        image_refuse_stale(c, "no version was deleted");
    else if (k->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND, "there is no image %s",
                      k->name);
    else if (k->job.err == ERR_UNREACHABLE)
        reply_problem(c, PROBLEM_KV_NO_MAJORITY,
                      "no version was deleted, because the channels of %s "
                      "cannot be read: %s",
                      k->name, k->job.em.text);
    else
        reply_err(c, k->job.err, SUBJECT_NODE, &k->job.em);
}

static bool read_last(struct call *c, uint64_t *out)
{
    const char *text = uri_param(&c->uri, "keep_last");

    for (; text != NULL && *text >= '0' && *text <= '9' && *out <= KEEP_MAX;
         text++)
        *out = *out * 10 + (uint64_t)(*text - '0');
    if (text != NULL && *text == '\0' && *out >= 1 && *out <= KEEP_MAX)
        return true;
    reply_invalid(c, "?keep_last",
                  "the number of versions to keep must be 1 to %d", KEEP_MAX);
    return false;
}

void handle_image_keep(struct call *c)
{
    struct keep_job *k = call_job(c, sizeof *k, keep_run, keep_release);

    if (k == NULL || !image_check_name(c, "?name", c->args[0]) ||
        !read_last(c, &k->last) || !read_flag(c, "dry_run", &k->is_dry_run) ||
        !read_flag(c, "delete_unsigned", &k->deletes_unsigned))
        return;
    snprintf(k->name, sizeof k->name, "%s", c->args[0]);
    call_run_any(c, reply_kept);
}
