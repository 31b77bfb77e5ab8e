/* The routes under /overlays: listing, registering and unregistering the overlays of images. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "images/copies.h"
#include "images/leases.h"
#include "images/lifecycle/doubts.h"
#include "images/overlay_file.h"
#include "images/overlays.h"
#include "server/api/auth/login.h"
#include "server/api/auth/name_rules.h"
#include "server/api/blobs/blobs.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct overlay_job {
    struct http_job job;
    /* The new registration; or a filter, in which "" matches any value. */
    struct registered_overlay r;
    char file_id[OVERLAY_FILE_ID_SIZE];
    void (*act)(struct overlay_job *j); /* runs when the catalogue is current */
    /* ---- */
    json_t *items;
    bool is_stale;
    bool needs_full_member;
};

/* ---- on the loop --------------------------------------------------------*/

static json_t *json_overlay(struct hosts *hosts,
                            const struct registered_overlay *r)
{
    const char *name = hosts_name(hosts, &r->node);

    return json_pack(
        "{s:s, s:s, s:s, s:o, s:o, s:b, s:o, s:o, s:o, s:o, s:b, s:b, s:o, "
        "s:o*}",
        "id", r->id, "name", r->name, "version", r->version, "hash",
        json_hash(&r->hash), "size", json_u64(r->size), "by_name",
        (int)r->is_by_name, "node", json_node_id(&r->node), "node_name",
        json_text(name), "host", json_text(r->host), "path", json_text(r->path),
        "visible", (int)r->is_visible, "detached", (int)r->is_detached,
        "registered", json_time(r->registered_ms), "temporary",
        r->is_temporary ? json_true() : NULL);
}

/* Without rules, the route has decided: even a caller that may only write sees its image. */
static bool may_see(const struct caller *who, const char *name)
{
    return !rules_any(&who->rules) ||
           caller_may_name(who, SCOPE_IMAGES_READ, name);
}

static json_t *list_overlays(const struct http_job *job,
                             const struct overlay_filter *f)
{
    json_t *items = json_array();
    const struct registered_overlay *r;

    for (size_t it = 0;
         (r = overlays_next(job->daemon->fleet->overlays, f, &it)) != NULL;)
        if (may_see(&job->caller, r->name))
            items = json_push(items, json_overlay(job->daemon->hosts, r));
    return items;
}

json_t *image_list_overlays(const struct http_job *job, const char *name,
                            const char *version, const struct hash *hash)
{
    return list_overlays(job, &(struct overlay_filter){.name = name,
                                                       .version = version,
                                                       .hash = hash});
}

static const char *or_any(const char *word)
{
    return *word != '\0' ? word : NULL;
}

static void finish_with_items(struct overlay_job *j)
{
    j->items = list_overlays(
        &j->job,
        &(struct overlay_filter){.id = or_any(j->r.id),
                                 .name = or_any(j->r.name),
                                 .version = or_any(j->r.version),
                                 .path = or_any(j->r.path),
                                 .includes_detached =
                                     *j->r.name == '\0' || *j->r.id != '\0'});
    job_finish(&j->job, j->items != NULL ? ERR_OK : ERR_NOMEM);
}

/* One item stands for all deleted overlays of the base. */
static json_t *json_doubt(const struct daemon *daemon, const struct doubt *d)
{
    struct registered_overlay r = {
        .node = d->node, .hash = d->hash, .size = d->size};
    json_t *item, *holder = json_null();

    memcpy(r.id, d->id, sizeof r.id);
    memcpy(r.name, d->name, sizeof r.name);
    memcpy(r.version, d->version, sizeof r.version);
    item = json_overlay(daemon->hosts, &r);
    if (doubt_has_holder(copies_survey(daemon->fleet->copies), d))
        holder = json_pack("{s:o, s:o}", "node", json_node_id(&d->holder),
                           "node_name",
                           json_text(hosts_name(daemon->hosts, &d->holder)));
    if (json_object_set_new(item, "holder", holder) == 0)
        return item;
    json_decref(item);
    return NULL;
}

static void finish_with_doubts(struct overlay_job *j)
{
    const struct doubt_filter f = {.name = or_any(j->r.name),
                                   .version = or_any(j->r.version)};
    const struct doubt *d;

    j->items = json_array();
    for (size_t it = 0;
         (d = doubts_next(j->job.daemon->fleet->images, &f, &it)) != NULL;)
        if (*j->r.path == '\0' && may_see(&j->job.caller, d->name))
            j->items = json_push(j->items, json_doubt(j->job.daemon, d));
    job_finish(&j->job, j->items != NULL ? ERR_OK : ERR_NOMEM);
}

static void on_registered(enum err e, void *arg)
{
    struct overlay_job *j = arg;

    if (job_finish_early(&j->job, e))
        return;
    j->r.path[0] = '\0'; /* the file may have been renamed already */
    finish_with_items(j);
}

/* A removed version can be the base only while another overlay or a doubt keeps it. A client
 * therefore cannot make an arbitrary blob readable as an image. */
static bool find_base(const struct daemon *d, struct registered_overlay *r)
{
    const struct image *im = r->is_by_name
                                 ? catalogue_find(d->fleet->images, r->name,
                                                  r->version, &(bool){false})
                                 : catalogue_content(d->fleet->images, r->name,
                                                     r->version, &r->hash);
    const struct registered_overlay *other = overlays_next(
        d->fleet->overlays,
        &(struct overlay_filter){.name = r->name,
                                 .version = r->version,
                                 .hash = r->is_by_name ? NULL : &r->hash},
        &(size_t){0});
    const struct doubt *doubt = doubts_find(
        d->fleet->images,
        &(struct doubt_filter){.name = r->name,
                               .version = r->version,
                               .hash = r->is_by_name ? NULL : &r->hash});

    if (other != NULL && !leases_allow_overlay(d->fleet->leases, other->name,
                                               other->version, &other->hash))
        other = NULL;
    if (im != NULL) {
        memcpy(r->version, im->version, sizeof r->version);
        r->hash = im->hash;
        r->size = im->size;
    } else if (other != NULL) {
        r->hash = other->hash;
        r->size = other->size;
    } else if (doubt != NULL &&
               leases_allow_overlay(d->fleet->leases, r->name, r->version,
                                    &doubt->hash)) {
        r->hash = doubt->hash;
        r->size = doubt->size;
    } else {
        return false;
    }
    return true;
}

/* A caller who may only read images must not end the registration of another base. */
static void register_overlay(struct overlay_job *j)
{
    bool may_write =
        caller_decide(&j->job.caller, ACL_WRITE, ACL_IMAGE).verdict ==
        ACL_ALLOWED;

    if (find_base(j->job.daemon, &j->r))
        overlays_register(j->job.daemon->fleet->overlays, &j->r, j->file_id,
                          may_write, on_registered, j);
    else
        job_finish(&j->job, ERR_NOT_FOUND);
}

static bool may_release(struct overlay_job *j, const char *name)
{
    return caller_may_name(&j->job.caller, SCOPE_IMAGES_WRITE, name) ||
           job_may(&j->job, ACL_WRITE, ACL_IMAGE);
}

static void unregister_overlay(struct overlay_job *j)
{
    const struct daemon *d = j->job.daemon;
    const struct overlay_filter f = {.id = j->r.id, .includes_detached = true};
    const struct doubt *doubt =
        doubts_find(d->fleet->images, &(struct doubt_filter){.id = j->r.id});
    bool is_allowed = doubt == NULL || may_release(j, doubt->name);
    const struct registered_overlay *r;

    for (size_t it = 0; is_allowed && (r = overlays_next(d->fleet->overlays, &f,
                                                         &it)) != NULL;)
        is_allowed = may_release(j, r->name);
    j->needs_full_member =
        doubt != NULL && node_is_consumer(d->node, &d->node->key.id);
    if (!is_allowed || j->needs_full_member)
        job_finish(&j->job, ERR_ACCESS);
    else if (doubt != NULL)
        doubt_release(d->fleet->images, doubt, job_done, j);
    else
        overlays_unregister(d->fleet->overlays, &f, job_done, j);
}

static void on_synced(enum err e, void *arg)
{
    struct overlay_job *j = arg;

    if (job_finish_early(&j->job, e))
        return;
    j->is_stale = image_catalogue_is_stale(&j->job);
    j->act(j);
}

static void overlay_run(void *arg)
{
    struct overlay_job *j = arg;

    catalogue_sync(j->job.daemon->fleet->images, on_synced, j);
}

static void overlay_release(void *arg)
{
    json_decref(((struct overlay_job *)arg)->items);
}

/* ---- http ---------------------------------------------------------------*/

static struct overlay_job *new_job(struct call *c,
                                   void (*act)(struct overlay_job *j))
{
    struct overlay_job *j =
        call_job(c, sizeof *j, overlay_run, overlay_release);

    if (j != NULL)
        j->act = act;
    return j;
}

static void reply_list(struct call *c)
{
    const struct overlay_job *j = c->job;

    reply_items(c, json_incref(j->items), "name version node id");
    image_flag_stale(c, j->is_stale);
}

void handle_overlay_list(struct call *c)
{
    bool is_doubtful = false;
    struct overlay_job *j;

    if (!read_flag(c, "doubtful", &is_doubtful))
        return;
    j = new_job(c, is_doubtful ? finish_with_doubts : finish_with_items);
    if (j != NULL && read_text_param(c, "name", j->r.name, sizeof j->r.name) &&
        read_text_param(c, "version", j->r.version, sizeof j->r.version) &&
        read_text_param(c, "path", j->r.path, sizeof j->r.path))
        call_run(c, SUBJECT_NODE, reply_list);
}

static void reply_registered(struct call *c)
{
    const struct overlay_job *j = c->job;

    if (j->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_IMAGE_NOT_FOUND, "there is no image %s:%s%s",
                      j->r.name, j->r.version,
                      j->r.is_by_name ? "" : " with this content");
    else if (j->job.err == ERR_LIMIT)
        reply_problem(c, PROBLEM_TOO_MANY_OVERLAYS,
                      "the node has reached the limit of %d overlays",
                      OVERLAYS_MAX);
    else if (j->job.err != ERR_OK)
        reply_err(c, j->job.err, SUBJECT_NODE, &j->job.em);
    else if (json_array_size(j->items) == 0)
        reply_problem(c, PROBLEM_OVERLAY_NOT_FOUND,
                      "another request has ended the registration");
    else
        reply_json(c, 200, json_incref(json_array_get(j->items, 0)));
}

/* `out` stays empty if the field is absent. */
static void read_string(struct json_in *in, const char *name, char *out,
                        size_t size)
{
    const char *text = json_in_text(in, name);

    if (text == NULL)
        return;
    if (strlen(text) < size && utf8_is_text(text, strlen(text)))
        memcpy(out, text, strlen(text) + 1);
    else
        json_in_refuse(in, name,
                       "must have at most %zu bytes, and no control characters",
                       size - 1);
}

void handle_overlay_register(struct call *c)
{
    struct overlay_job *j = new_job(c, register_overlay);
    char hash[HASH_TEXT_SIZE] = "";
    struct json_in in;

    if (j == NULL || !json_in_open(&in, c))
        return;
    read_string(&in, "name", j->r.name, sizeof j->r.name);
    read_string(&in, "version", j->r.version, sizeof j->r.version);
    read_string(&in, "hash", hash, sizeof hash);
    read_string(&in, "host", j->r.host, sizeof j->r.host);
    read_string(&in, "path", j->r.path, sizeof j->r.path);
    read_string(&in, "file_id", j->file_id, sizeof j->file_id);
    j->r.is_temporary = json_in_is_true(&in, "temporary");
    if (!overlay_path_is_valid(j->r.path))
        json_in_refuse(&in, "path", "must be an absolute path");
    j->r.is_by_name = *hash == '\0';
    c->is_change = true;
    call_name_object(c, j->r.path);
    if (json_in_end(&in) && image_check_name(c, "/name", j->r.name) &&
        image_check_name(c, "/version", j->r.version) &&
        call_check_name(c, SCOPE_IMAGES_READ, j->r.name) &&
        (j->r.is_by_name || read_hash(c, hash, &j->r.hash)))
        call_run_any(c, reply_registered);
}

static void reply_unregistered(struct call *c)
{
    const struct overlay_job *j = c->job;

    if (j->job.err == ERR_OK)
        reply_no_content(c);
    else if (j->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_OVERLAY_NOT_FOUND, "no overlay has this id");
    else if (j->needs_full_member)
        reply_consumer(c, "release a doubtful base");
    else
        reply_err(c, j->job.err, SUBJECT_NODE, &j->job.em);
}

void handle_overlay_unregister(struct call *c)
{
    struct overlay_job *j = new_job(c, unregister_overlay);

    if (j == NULL)
        return;
    if (strlen(c->args[0]) < sizeof j->r.id)
        memcpy(j->r.id, c->args[0], strlen(c->args[0]));
    call_run_any(c, reply_unregistered);
}
