/* DELETE of the old versions of an image.
 *
 *     read the histories and the channels from the leader
 *         -> for each version, oldest first: judge it -> delete it
 *
 * Each version is judged directly before its deletion, so a VM that starts meanwhile keeps its
 * version. If the report of another node arrives too late, that node's lease still keeps the disk
 * readable. */
#include <stdio.h>
#include <string.h>

#include "images/copies.h"
#include "images/usage.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/kv/channels.h"
#include "server/kv/histories.h"
#include "server/kv/kv.h"

#define KEEP_MAX 100000

/* In the job, the parameters are above the dashed line and the results below it. */

struct keep_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE];
    uint64_t last;
    bool is_dry_run;
    /* ---- */
    char version[IMAGE_NAME_SIZE]; /* the one that was judged last, or "" */
    json_t *items, *unreported;
    json_t *histories;
    json_t *previous; /* the previous version of each channel */
    bool is_stale;
};

/* ---- on the loop --------------------------------------------------------*/

static bool is_same_version(const struct image *a, const struct image *b)
{
    return b != NULL && strcmp(a->name, b->name) == 0 &&
           strcmp(a->version, b->version) == 0;
}

/* Move `*it` to the first entry of the version that is judged next. Returns NULL at the end. */
static const struct image *find_next(const struct keep_job *k, size_t *it)
{
    struct catalogue *c = k->job.daemon->images;
    const struct image *im;

    *it = k->version[0] != '\0' ? catalogue_after(c, k->name, k->version) : 0;
    while ((im = catalogue_next(c, it)) != NULL &&
           strcmp(im->name, k->name) < 0)
        continue;
    if (im == NULL || strcmp(im->name, k->name) != 0)
        return NULL;
    --*it;
    return im;
}

static bool is_among_last(const struct keep_job *k, const struct image *im,
                          size_t it)
{
    const struct image *next;
    uint64_t later = 0;

    while (later < k->last &&
           (next = catalogue_next(k->job.daemon->images, &it)) != NULL &&
           strcmp(next->name, k->name) == 0) {
        later += !is_same_version(im, next);
        im = next;
    }
    return later < k->last;
}

/* Hosts that protect the name see only the signed versions. Would the rule keep this version among
 * those? `it` is the position of its first entry. */
static bool is_needed_as_signed(const struct keep_job *k,
                                const struct image *im, size_t it)
{
    struct catalogue *c = k->job.daemon->images;
    const struct image *next, *counted = im;
    bool is_signed = false, is_latest = true;
    uint64_t later = 0;

    while ((later < k->last || is_latest) &&
           (next = catalogue_next(c, &it)) != NULL &&
           strcmp(next->name, k->name) == 0) {
        if (is_same_version(im, next)) {
            is_signed |= next->signatures_len > 0;
        } else if (!is_signed) {
            return false;
        } else if (next->signatures_len > 0) {
            later += !is_same_version(counted, next);
            counted = next;
            is_latest &= image_version_is_prerelease(next->version) &&
                         !image_version_is_prerelease(im->version);
        }
    }
    return is_signed && (later < k->last || is_latest);
}

/* The users of all contents of a version, which has several in a conflict. */
static json_t *list_users(const struct keep_job *k, const struct image *im,
                          size_t it)
{
    struct catalogue *c = k->job.daemon->images;
    json_t *users = json_array();
    const struct image *side;

    survey_nodes(copies_survey(k->job.daemon->copies));
    while (is_same_version(im, side = catalogue_next(c, &it)))
        users = image_push_users(users, &k->job, side, true);
    return users;
}

/* An overlay of a removed content does not keep the version that now has its name. */
static json_t *list_overlays(const struct keep_job *k, const struct image *im,
                             size_t it)
{
    json_t *all = json_array();
    const struct image *side;

    while (is_same_version(im,
                           side = catalogue_next(k->job.daemon->images, &it))) {
        json_t *some = image_list_overlays(&k->job, side->name, side->version,
                                           &side->hash);

        if (json_array_extend(all, some) != 0) {
            json_decref(all);
            all = NULL;
        }
        json_decref(some);
    }
    return all;
}

/* The consumers that have an overlay of any content of a version. */
static json_t *list_overlay_consumers(const struct keep_job *k,
                                      const struct image *im, size_t it)
{
    const struct daemon *d = k->job.daemon;
    json_t *all = json_array();
    const struct image *side;

    while (is_same_version(im, side = catalogue_next(d->images, &it))) {
        const struct catalogue_record *at = NULL;
        const struct node_id *id;

        while ((id = usage_next_overlay_consumer(copies_survey(d->copies), side,
                                                 &at)) != NULL)
            all = json_push(
                all, json_pack("{s:o, s:o}", "node", json_node_id(id), "name",
                               json_text(node_name_of(d->node, id))));
    }
    return all;
}

static json_t *list_former_channels(const struct keep_job *k,
                                    const struct image *im)
{
    json_t *channels = json_array(), *version;
    const char *channel;

    json_object_foreach(k->previous, channel, version)
    {
        if (strcmp(json_string_value(version), im->version) == 0)
            channels = json_push(channels, json_string(channel));
    }
    return channels;
}

/* Returns NULL if memory runs out. The version is to be deleted if "reasons" is empty. */
static json_t *judge(const struct keep_job *k, const struct image *im,
                     size_t it)
{
    struct catalogue *c = k->job.daemon->images;
    json_t *users = list_users(k, im, it);
    json_t *overlays = list_overlays(k, im, it);
    json_t *consumers = list_overlay_consumers(k, im, it);
    json_t *previous_of = list_former_channels(k, im);
    json_t *channels = json_array(), *reasons = json_array();
    const char *channel;

    for (size_t i = 0;
         (channel = catalogue_next_needing_channel(c, &i, im)) != NULL;)
        channels = json_push(channels, json_string(channel));
    if (is_among_last(k, im, it))
        reasons = json_push(reasons, json_string("last"));
    else if (im == catalogue_find(c, k->name, IMAGE_LATEST, &(bool){false}))
        reasons = json_push(reasons, json_string("latest"));
    else if (is_needed_as_signed(k, im, it))
        reasons = json_push(reasons, json_string("signed"));
    if (json_array_size(channels) > 0)
        reasons = json_push(reasons, json_string("channel"));
    if (json_array_size(previous_of) > 0)
        reasons = json_push(reasons, json_string("previous"));
    if (json_array_size(users) > 0)
        reasons = json_push(reasons, json_string("in_use"));
    if (json_array_size(overlays) + json_array_size(consumers) > 0)
        reasons = json_push(reasons, json_string("overlay"));
    return json_pack(
        "{s:s, s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:o}", "name", im->name,
        "version", im->version, "deleted", json_array_size(reasons) == 0,
        "reasons", reasons, "channels", channels, "previous_of", previous_of,
        "in_use", users, "overlays", overlays, "overlay_consumers", consumers);
}

/* Without a member list, the channels are entries of the catalogue, which is out of date on a node
 * that is cut off. */
static bool knows_enough(struct keep_job *k)
{
    const struct daemon *d = k->job.daemon;
    struct survey *s = copies_survey(d->copies);

    survey_nodes(s);
    if (node_has_cluster(d->node) && d->node->cluster.now == NULL &&
        s->roster.len > 1 && !s->roster.has_majority)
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
 * roster. Call survey_nodes() first. */
static json_t *list_unreported(const struct daemon *d)
{
    const struct roster *r = &copies_survey(d->copies)->roster;
    struct node *n = d->node;
    const struct cluster_member *m;
    json_t *list = json_array();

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

/* ERR_NOT_FOUND means that another client has deleted the version. */
static void continue_job(enum err e, void *arg)
{
    struct keep_job *k = arg;
    const struct image *im;
    size_t it;

    if (!job_is_open(&k->job) || (e != ERR_OK && e != ERR_NOT_FOUND)) {
        job_finish(&k->job, e);
        return;
    }
    while ((im = find_next(k, &it)) != NULL) {
        json_t *item = judge(k, im, it);

        memcpy(k->version, im->version, sizeof k->version);
        k->items = json_push(k->items, item);
        if (k->items == NULL) {
            job_finish(&k->job, ERR_NOMEM);
            return;
        }
        if (json_is_true(json_object_get(item, "deleted")) && !k->is_dry_run) {
            catalogue_delete(k->job.daemon->images, k->name, k->version, NULL,
                             continue_job, k);
            return;
        }
    }
    job_finish(&k->job, k->version[0] != '\0' ? ERR_OK : ERR_NOT_FOUND);
}

static bool note_previous(const char *channel,
                          const struct channel_target *current,
                          const struct channel_history *h, void *arg)
{
    struct keep_job *k = arg;

    return json_object_set_new(
               k->previous, channel,
               json_string(channel_history_last_other(h, current))) == 0;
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
        node_channels_refresh(k->job.daemon->channels, k->name, false,
                              on_channels, k);
    else
        on_channels(e, k);
}

static void keep_run(void *arg)
{
    struct keep_job *k = arg;

    k->histories = json_object();
    k->previous = json_object();
    histories_read(node_kv_consensus(k->job.daemon->kv), k->name, false,
                   k->histories, on_histories, k);
}

static void keep_release(void *arg)
{
    struct keep_job *k = arg;

    json_decref(k->items);
    json_decref(k->unreported);
    json_decref(k->histories);
    json_decref(k->previous);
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
        !read_last(c, &k->last) || !read_flag(c, "dry_run", &k->is_dry_run))
        return;
    snprintf(k->name, sizeof k->name, "%s", c->args[0]);
    call_run_any(c, reply_kept);
}
