/* The routes that list and show images. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "documents/documents.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "images/leases.h"
#include "images/progress.h"
#include "images/usage.h"
#include "peers/peers.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/cluster/kv.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/api/trust.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define PAGE_BYTES (16u << 20)
#define CURSOR_SIZE (2 * IMAGE_NAME_SIZE)
/* A brief list has this many versions of each image, and this many recent additions. */
#define BRIEF_VERSIONS 8

/* In each job, the parameters are above the dashed line and the results below it. */

struct image_filter {
    /* In each of these strings, "" matches any value. */
    char name[IMAGE_NAME_SIZE];
    char os[IMAGE_WORD_SIZE], arch[IMAGE_WORD_SIZE];
    char label[256];          /* "KEY" or "KEY=VALUE" */
    char *text;               /* part of the name or the description */
    enum image_format format; /* IMAGE_FORMAT_COUNT matches any format */
};

struct image_list_job {
    struct http_job job;
    struct image_filter filter;
    char after[CURSOR_SIZE]; /* "NAME:VERSION" */
    size_t limit;
    bool lists_refused; /* instead of the accepted versions */
    bool is_brief;
    /* ---- */
    size_t total;    /* if `is_brief`: the matching versions, listed or not */
    struct buf text; /* all items, without their local state */
    size_t *ends;    /* the end of each item in `text` */
    struct hash *hashes;
    struct store_presence *presence;
    size_t len;
    char next[CURSOR_SIZE]; /* "" on the last page */
    bool is_stale;
};

/* ---- on the loop: an image as JSON ----------------------------------------*/

static json_t *json_user(struct hosts *hosts, const struct node_id *id,
                         const struct use_report *use)
{
    return json_pack("{s:o, s:o, s:b, s:o}", "node", json_node_id(id), "name",
                     json_text(hosts_name(hosts, id)), "open",
                     use->kind == USE_OPEN, "used", json_time(use->used_ms));
}

json_t *image_push_users(json_t *users, const struct http_job *job,
                         const struct image *im, bool is_cautious)
{
    struct disk_address a = {.hash = im->hash};
    struct image_user user = {.is_cautious = is_cautious};
    struct use_report own;

    memcpy(a.name, im->name, sizeof a.name);
    memcpy(a.version, im->version, sizeof a.version);
    own = leases_get_use(job->daemon->fleet->leases, &a);
    if (own.kind != USE_NONE)
        users = json_push(
            users, json_user(job->daemon->hosts, &job->node->key.id, &own));
    while (
        usage_next_user(copies_survey(job->daemon->fleet->copies), im, &user))
        users = json_push(users,
                          json_user(job->daemon->hosts, &user.node, &user.use));
    return users;
}

/* Append a member to an object. Takes over the reference to `value`, which may be NULL. */
static enum err add_member(struct buf *out, const char *name, json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    enum err e =
        text != NULL ? buf_printf(out, ",\"%s\":%s", name, text) : ERR_NOMEM;

    free(text);
    json_decref(value);
    return e;
}

/* Append the image as a JSON object without its closing brace, which add_presence() adds. The
 * caller must first call survey_nodes(). */
static enum err add_image(struct buf *out, const struct http_job *job,
                          const struct image *im)
{
    struct catalogue *c = job->daemon->fleet->images;
    const char *channel;
    size_t it = 0, n = 0;
    json_t *signed_channels;
    enum err e = buf_add(out, im->json, strlen(im->json) - 1);

    if (e == ERR_OK)
        e = add_member(out, "in_use",
                       image_push_users(json_array(), job, im, false));
    if (e == ERR_OK)
        e = add_member(
            out, "overlays",
            image_list_overlays(job, im->name, im->version, &im->hash));
    if (e == ERR_OK)
        e = buf_printf(out, ",\"conflict\":%s,\"channels\":[",
                       im->is_conflict ? "true" : "false");
    while (e == ERR_OK && im->refusal == NULL &&
           (channel = catalogue_next_channel(c, &it, im)) != NULL)
        e = buf_printf(out, "%s\"%s\"", n++ > 0 ? "," : "", channel);
    if (e == ERR_OK)
        e = buf_printf(out, "]");
    if (e == ERR_OK && n > 0 &&
        (signed_channels = image_json_signed_channels(c, im)) != NULL)
        e = add_member(out, "signed_channels", signed_channels);
    return e;
}

static json_t *json_reader(struct hosts *hosts, const struct lease_reader *r)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o*}", "node",
                     json_node_id(&r->node), "name",
                     json_text(hosts_name(hosts, &r->node)), "hash",
                     json_hash(&r->hash), "read", json_time(r->read_ms),
                     "overlay", r->has_overlay ? json_true() : NULL);
}

static enum err add_nbd_socket(struct buf *out, const struct config *config)
{
    if (*config_nbd_socket(config) == '\0')
        return ERR_OK;
    return add_member(out, "nbd_socket", json_text(config_nbd_socket(config)));
}

static enum err add_readers(struct buf *out, const struct http_job *job,
                            const struct image *im)
{
    json_t *readers = json_array();
    struct lease_reader r;
    size_t it = 0;

    while (leases_next_reader(job->daemon->fleet->leases, im->name, im->version,
                              &it, &r))
        readers = json_push(readers, json_reader(job->daemon->hosts, &r));
    return add_member(out, "readers", readers);
}

static enum err add_boot_profile(struct buf *out, const struct catalogue *c,
                                 const struct image *im)
{
    uint64_t size = boot_profiles_size(c, im);

    return add_member(out, "boot_profile",
                      size > 0 ? json_pack("{s:o}", "size", json_u64(size))
                               : json_null());
}

static enum err add_channel_refusal(struct image_job *get)
{
    const struct image_channel *ch = catalogue_get_channel(
        get->job.daemon->fleet->images, get->name, get->word);

    if (ch == NULL || ch->refusal[0] == '\0')
        return ERR_OK;
    return add_member(&get->text, "channel_refused", json_text(ch->refusal));
}

static enum err add_presence(struct buf *out, const struct store_presence *p)
{
    return buf_printf(out, ",\"state\":\"%s\"}",
                      p->is_complete ? "complete"
                      : p->size > 0  ? "partial"
                                     : "absent");
}

/* ---- on the loop: the consequences of a channel's move ---------------------*/

/* Count the selected online nodes that report a refusal. Call this after survey_image(). */
static size_t count_refusing(const struct survey *s, const struct image *im)
{
    size_t count = 0;

    for (size_t i = 0; i < s->roster.len; i++) {
        const struct progress_report *r;

        if (s->states[i] != COPY_WANTED || !s->roster.status[i].is_online)
            continue;
        r = progress_find(s->catalogue, &s->roster.nodes[i].id, &im->hash);
        count += r != NULL && r->state == PROGRESS_REFUSED;
    }
    return count;
}

static json_t *json_warning(const char *code, const struct errmsg *text)
{
    return json_pack("{s:s, s:o}", "code", code, "text", json_text(text->text));
}

/* `current` is the version that the channel leaves, or NULL. */
static json_t *warn_about_replicas(json_t *warnings, struct survey *s,
                                   const struct image *im,
                                   const struct image *current)
{
    struct copies_count had = current != NULL ? survey_image(s, current).count
                                              : (struct copies_count){0};
    struct assignment a = survey_image(s, im);
    bool is_coming = a.sources > 0 && a.fetching > count_refusing(s, im);
    size_t goal = a.count.is_managed ? a.count.wanted : a.count.online;
    struct errmsg text = {0};

    /* Surplus replicas of the current version set no standard. */
    if (!a.count.is_short &&
        (goal >= had.online || (had.is_managed && goal >= had.wanted)))
        return warnings;
    err_set(&text, "%s:%s has only %zu replica%s", im->name, im->version,
            a.count.online, a.count.online == 1 ? "" : "s");
    if (current != NULL && had.online > a.count.online)
        err_append(&text, ", while %s:%s has %zu", im->name, current->version,
                   had.online);
    err_append(&text, ".%s",
               is_coming ? " Other nodes are still fetching it." : "");
    return json_push(
        warnings,
        json_warning(is_coming ? "replicas_pending" : "few_replicas", &text));
}

static bool has_signed_version(struct catalogue *c, const char *name)
{
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(c, &it)) != NULL;)
        if (im->signatures_len > 0 && strcmp(im->name, name) == 0)
            return true;
    return false;
}

/* This node cannot know which hosts protect the name, so it infers that from earlier signatures. */
static json_t *warn_about_signature(json_t *warnings, struct catalogue *c,
                                    const char *name,
                                    const struct channel_target *before)
{
    const char *served =
        *before->signature != '\0' ? before->version : before->last_signed;
    struct errmsg text = {0};

    if (*served == '\0' && !has_signed_version(c, name))
        return warnings;
    err_set(&text,
            "%s was signed before, but this move is not. Hosts that require a "
            "signature will ignore it",
            name);
    if (*served != '\0')
        err_append(&text, ", and keep %s:%s", name, served);
    err_append(&text, ".");
    return json_push(warnings, json_warning("unsigned_move", &text));
}

static json_t *warn_about_pause(json_t *warnings, const struct image_job *get)
{
    const struct rollouts *r = get->job.daemon->fleet->rollouts;
    const struct rollout_rule *rule =
        r != NULL ? rollout_rules_find(r->rules, get->name, get->moved) : NULL;
    struct errmsg text = {0};

    if (rule == NULL || !rule->is_paused)
        return warnings;
    err_set(&text,
            "The rollout of %s:%s is paused, so it downloads nothing until it "
            "is resumed.",
            rule->name, rule->channel);
    return json_push(warnings, json_warning("rollout_paused", &text));
}

/* A PUT reports the move that it has made. A GET predicts an unsigned move from this node's copy of
 * the channel. The caller must first call survey_nodes(). */
static enum err add_warnings(struct image_job *get, const struct image *im)
{
    struct catalogue *c = get->job.daemon->fleet->images;
    const struct image_channel *local =
        catalogue_get_channel(c, get->name, get->moved);
    json_t *warnings = json_array();

    /* A read from the leader lacks `last_signed`, which the move has inherited. */
    if (get->has_moved)
        memcpy(get->before.last_signed, get->channel.last_signed,
               sizeof get->before.last_signed);
    else if (local != NULL)
        get->before = local->target;
    if (!get->has_moved || *get->channel.signature == '\0')
        warnings = warn_about_signature(warnings, c, get->name, &get->before);
    warnings = warn_about_replicas(
        warnings, copies_survey(get->job.daemon->fleet->copies), im,
        catalogue_resolve(c, get->name, get->before.version,
                          &get->before.hash));
    return add_member(&get->text, "warnings", warn_about_pause(warnings, get));
}

/* ---- on the loop: one image ------------------------------------------------------*/

bool image_catalogue_is_stale(const struct http_job *job)
{
    const struct doc *doc = docs_shared(job->node->docs, NODE_DOC_IMAGES);

    return doc != NULL && doc_is_stale(doc);
}

bool image_may_be_channel(const struct http_job *job, const char *name,
                          const char *word)
{
    return catalogue_check_channel(job->daemon->fleet->images, name, word,
                                   NULL) != ERR_CONFLICT;
}

/* The version that a channel names, even if this node lacks its entry; or "". */
static const char *version_of_channel(const struct http_job *job,
                                      const char *name, const char *word)
{
    const struct image_channel *ch =
        catalogue_get_channel(job->daemon->fleet->images, name, word);

    return ch != NULL ? ch->target.version : "";
}

/* Has a full disk kept this node from storing the entry of the channel's version? */
static bool has_missed_version(const struct http_job *job, const char *name,
                               const char *word)
{
    const char *version = version_of_channel(job, name, word);

    return *version != '\0' &&
           catalogue_next_content(job->daemon->fleet->images, name, version,
                                  &(size_t){0}) == NULL &&
           (image_catalogue_is_stale(job) ||
            store_is_disk_full(job->node->store));
}

enum err image_resolve(struct http_job *job, const char *name, const char *word,
                       const struct channel_target *channel,
                       const struct image **out)
{
    struct catalogue *c = job->daemon->fleet->images;
    const struct image_channel *local = catalogue_get_channel(c, name, word);
    const char *version = channel->version;
    bool is_fixed;

    *out = image_may_be_channel(job, name, word)
               ? catalogue_resolve(c, name, version, &channel->hash)
               : catalogue_find(c, name, word, &is_fixed);
    if (*out != NULL)
        return ERR_OK;
    if (has_missed_version(job, name, word))
        return ERR_NO_SPACE;
    if (*version == '\0' && channel->revision == 0 && local != NULL)
        version = local->target.version;
    if (catalogue_protects(c, name) ||
        catalogue_next_content(c, name, version, &(size_t){0}) == NULL) {
        image_explain_refusal(job, name, word);
        return ERR_NOT_FOUND;
    }
    err_set(&job->em,
            "%s:%s points to the version %s, which may have other content now",
            name, word, version);
    return ERR_MISMATCH;
}

/* `local` is the result of image_find_fallback(), or NULL. */
static void describe_image(struct image_job *get, const struct image *local)
{
    const struct image *im = NULL;
    enum err e =
        image_resolve(&get->job, get->name, get->word, &get->channel, &im);
    bool is_fallback =
        local != NULL &&
        (im != NULL ? !hash_equal(&im->hash, &local->hash) : e == ERR_NO_SPACE);

    if (is_fallback)
        im = local;
    get->is_stale =
        is_fallback || ((im == NULL || strcmp(im->version, get->word) != 0) &&
                        image_catalogue_is_stale(&get->job));
    if (im == NULL) {
        job_finish(&get->job, e);
        return;
    }
    /* Another node's entry can arrive after the write, and win. This node's entry stays, because a
     * promotion or a deletion can change the winner. */
    if (get->is_addition && !hash_equal(&im->hash, &get->hash)) {
        job_finish(&get->job, ERR_EXISTS);
        return;
    }
    get->image = *im;
    if (get->is_channel && !is_fallback)
        image_channel_etag(&get->channel, get->etag);
    else
        image_version_etag(im, get->etag);
    survey_nodes(copies_survey(get->job.daemon->fleet->copies));
    e = add_image(&get->text, &get->job, im);
    if (e == ERR_OK)
        e = add_readers(&get->text, &get->job, im);
    if (e == ERR_OK)
        e = add_boot_profile(&get->text, get->job.daemon->fleet->images, im);
    if (e == ERR_OK && im->signatures_len > 0)
        e = add_member(&get->text, "signatures", image_json_signatures(im));
    if (e == ERR_OK && get->is_channel)
        e = add_channel_refusal(get);
    if (e == ERR_OK && is_fallback)
        e = add_member(
            &get->text, "fallback_for",
            json_string(version_of_channel(&get->job, get->name, get->word)));
    if (e == ERR_OK && *get->moved != '\0')
        e = add_warnings(get, im);
    if (e == ERR_OK)
        store_look_up(get->job.node->store, &get->image.hash, 1, &get->presence,
                      job_done, get);
    else
        job_finish(&get->job, e);
}

static void choose_image(enum err e, void *arg)
{
    struct image_job *get = arg;
    const struct image *im = NULL;

    if (job_finish_early(&get->job, e))
        return;
    /* The version may have arrived while the channel was read. */
    get->is_channel &= image_may_be_channel(&get->job, get->name, get->word);
    if (get->allows_fallback && get->is_channel)
        e = image_resolve(&get->job, get->name, get->word, &get->channel, &im);
    if (e == ERR_NO_SPACE ||
        (im != NULL && store_is_disk_full(get->job.node->store)))
        image_find_fallback(get, im, describe_image);
    else
        describe_image(get, NULL);
}

/* A channel is read from the leader, so that its ETag is current on every member. After a
 * promotion, the job has the channel's state already. */
static void get_synced(enum err e, void *arg)
{
    struct image_job *get = arg;
    struct daemon *d = get->job.daemon;

    if (e == ERR_OK && !get->is_channel &&
        image_may_be_channel(&get->job, get->name, get->word)) {
        get->is_channel = true;
        node_channels_get(d->fleet->channels, get->name, get->word,
                          &get->is_unconfirmed, &get->channel, choose_image,
                          get);
    } else {
        choose_image(e, get);
    }
}

static void get_run(void *arg)
{
    struct image_job *get = arg;

    catalogue_sync(get->job.daemon->fleet->images, get_synced, get);
}

/* ---- on the loop: the list -------------------------------------------------------*/

static bool has_label(const struct image *im, const char *label)
{
    size_t len = strlen(label);
    bool has_value = strchr(label, '=') != NULL;

    for (const char *line = im->labels; *line != '\0';) {
        const char *end = strchr(line, '\n');

        if (strncmp(line, label, len) == 0 &&
            line[len] == (has_value ? '\n' : '='))
            return true;
        line = end + 1;
    }
    return false;
}

static bool matches_filter(const struct image_filter *f, const struct image *im)
{
    return (f->name[0] == '\0' || strcmp(f->name, im->name) == 0) &&
           (f->os[0] == '\0' || strcasecmp(f->os, im->os) == 0) &&
           (f->arch[0] == '\0' || strcasecmp(f->arch, im->arch) == 0) &&
           (f->format == IMAGE_FORMAT_COUNT || f->format == im->format) &&
           (f->label[0] == '\0' || has_label(im, f->label)) &&
           (f->text == NULL || strcasestr(im->name, f->text) != NULL ||
            strcasestr(im->description, f->text) != NULL);
}

static json_t *json_replicas(struct copies *k, const struct image *im)
{
    struct assignment a = survey_image(copies_survey(k), im);
    size_t refusing = count_refusing(copies_survey(k), im);

    return json_pack(
        "{s:o, s:o, s:o, s:o, s:b, s:b}", "wanted",
        a.count.is_managed ? json_u64(a.count.wanted) : json_null(), "online",
        json_u64(a.count.online), "fetching",
        json_u64(a.sources > 0 ? a.fetching - refusing : 0), "refused",
        json_u64(refusing), "short", (int)a.count.is_short, "unreadable",
        (int)a.count.is_unreadable);
}

static enum err add_item(struct image_list_job *list, const struct image *im)
{
    enum err e = add_image(&list->text, &list->job, im);

    if (e == ERR_OK)
        e = add_member(&list->text, "replicas",
                       json_replicas(list->job.daemon->fleet->copies, im));
    if (e == ERR_OK && im->signatures_len > 0)
        e = image_add_signers(&list->text, im);
    if (e == ERR_OK && im->refusal != NULL)
        e = add_member(&list->text, "refused", json_text(im->refusal));
    list->hashes[list->len] = im->hash;
    list->ends[list->len++] = list->text.len;
    return e;
}

static bool is_selected(const struct image_list_job *list,
                        const struct image *im)
{
    return matches_filter(&list->filter, im) &&
           caller_may_name(&list->job.caller, SCOPE_IMAGES_READ, im->name);
}

/* Returns the number of selected versions, and puts the latest additions into `recent`, which must
 * be zeroed. The search runs backwards, because higher versions are usually newer. */
static size_t find_recent(const struct image_list_job *list,
                          const struct image *recent[static BRIEF_VERSIONS])
{
    struct catalogue *c = list->job.daemon->fleet->images;
    size_t total = 0;

    for (size_t at = catalogue_len(c); at-- > 0;) {
        const struct image *im = catalogue_next(c, &(size_t){at});

        if (!is_selected(list, im))
            continue;
        total++;
        for (size_t i = BRIEF_VERSIONS; i-- > 0;) {
            if (recent[i] != NULL && strcmp(im->added, recent[i]->added) <= 0)
                break;
            if (i + 1 < BRIEF_VERSIONS)
                recent[i + 1] = recent[i];
            recent[i] = im;
        }
    }
    return total;
}

/* Does a brief list have the version at this position of the catalogue? */
static bool is_notable(struct catalogue *c, size_t at,
                       const struct image *recent[static BRIEF_VERSIONS])
{
    const struct image *im = catalogue_next(c, &(size_t){at});
    const struct image *higher =
        catalogue_next(c, &(size_t){at + BRIEF_VERSIONS});

    for (size_t i = 0; i < BRIEF_VERSIONS; i++)
        if (recent[i] == im)
            return true;
    return higher == NULL || strcmp(higher->name, im->name) != 0 ||
           !copies_is_settled(im) ||
           catalogue_next_channel(c, &(size_t){0}, im) != NULL;
}

static enum err add_items(struct image_list_job *list)
{
    struct catalogue *c = list->job.daemon->fleet->images;
    const struct image *im, *last = NULL, *recent[BRIEF_VERSIONS] = {0};
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    size_t it = 0;
    enum err e = ERR_OK;

    survey_nodes(copies_survey(list->job.daemon->fleet->copies));
    if (list->is_brief)
        list->total = find_recent(list, recent);
    if (list->after[0] != '\0' && image_name_split(list->after, name, version))
        it = list->lists_refused ? catalogue_refused_after(c, name, version)
                                 : catalogue_after(c, name, version);
    while (e == ERR_OK &&
           (im = list->lists_refused ? catalogue_next_refused(c, &it)
                                     : catalogue_next(c, &it)) != NULL) {
        if (!is_selected(list, im) ||
            (list->is_brief && !is_notable(c, it - 1, recent)))
            continue;
        /* Conflicting entries of a version must be on the same page, because the cursor skips
         * the entire version. */
        if (last != NULL && list->len >= list->limit &&
            (strcmp(last->name, im->name) != 0 ||
             strcmp(last->version, im->version) != 0)) {
            snprintf(list->next, sizeof list->next, "%s:%s", last->name,
                     last->version);
            break;
        }
        if (list->len == 2 * list->limit)
            break;
        e = add_item(list, im);
        last = im;
    }
    return e;
}

static void list_synced(enum err e, void *arg)
{
    struct image_list_job *list = arg;
    size_t max = 2 * list->limit;

    if (e == ERR_OK && !job_is_open(&list->job))
        e = ERR_CLOSED;
    if (e == ERR_OK) {
        list->is_stale = image_catalogue_is_stale(&list->job);
        list->ends = calloc(max, sizeof *list->ends);
        list->hashes = calloc(max, sizeof *list->hashes);
        list->presence = calloc(max, sizeof *list->presence);
        e = list->ends != NULL && list->hashes != NULL && list->presence != NULL
                ? add_items(list)
                : ERR_NOMEM;
    }
    if (e == ERR_OK && list->len > 0)
        store_look_up(list->job.node->store, list->hashes, list->len,
                      list->presence, job_done, list);
    else
        job_finish(&list->job, e);
}

static void list_run(void *arg)
{
    struct image_list_job *list = arg;

    catalogue_sync(list->job.daemon->fleet->images, list_synced, list);
}

static void list_release(void *arg)
{
    struct image_list_job *list = arg;

    free(list->filter.text);
    free(list->ends);
    free(list->hashes);
    free(list->presence);
    buf_clear(&list->text);
}

void image_job_release(void *arg)
{
    struct image_job *job = arg;

    free(job->json);
    receipt_clear(&job->receipt);
    buf_clear(&job->text);
}

/* ---- http: reading ---------------------------------------------------------------*/

bool image_check_name(struct call *c, const char *pointer, const char *text)
{
    if (image_name_is_valid(text))
        return true;
    reply_invalid(c, pointer, IMAGE_NAME_RULE);
    return false;
}

bool image_check_path(struct call *c)
{
    return image_check_name(c, "?name", c->args[0]) &&
           image_check_name(c, "?version", c->args[1]);
}

void *image_job_open(struct call *c, size_t size, job_fn *run, job_fn *release)
{
    struct image_job *job = call_job(c, size, run, release);

    if (job == NULL || !image_check_path(c))
        return NULL;
    buf_init(&job->text, PAGE_BYTES);
    snprintf(job->name, sizeof job->name, "%s", c->args[0]);
    snprintf(job->word, sizeof job->word, "%s", c->args[1]);
    return job;
}

struct image_job *image_job_new(struct call *c, job_fn *run)
{
    return image_job_open(c, sizeof(struct image_job), run, image_job_release);
}

void image_flag_stale(struct call *c, bool is_stale)
{
    if (is_stale)
        reply_header(c, "X-Firn-Stale", "no_space");
}

void image_flag_unconfirmed(struct call *c, bool is_unconfirmed)
{
    if (is_unconfirmed)
        reply_header(c, "X-Firn-Stale", "no_majority");
}

void image_refuse_stale(struct call *c, const char *outcome)
{
    reply_problem(c, PROBLEM_NO_SPACE,
                  "%s, because a full disk has kept this node from storing the "
                  "latest changes to images; free space in its data_dir, or "
                  "use another node",
                  outcome);
}

void image_reply_err(struct call *c, const struct http_job *job)
{
    const char *name = c->args[0], *word = c->args[1];

    switch (job->err) {
    case ERR_NOT_FOUND:
        if (job->em.text[0] != '\0')
            reply_problem(c, PROBLEM_IMAGE_NOT_FOUND, "%s", job->em.text);
        else
            reply_problem(c, PROBLEM_IMAGE_NOT_FOUND,
                          "%s has no version or channel %s", name, word);
        break;
    case ERR_EXISTS:
        reply_problem(c, PROBLEM_IMAGE_EXISTS,
                      "%s:%s already exists with different content", name,
                      word);
        break;
    case ERR_CONFLICT:
        reply_problem(c, PROBLEM_IMAGE_WORD_TAKEN, "%s:%s already exists", name,
                      word);
        break;
    case ERR_TOO_LARGE:
        /* Only the key of a channel has an explanation: see kv_describe_err(). */
        if (job->em.text[0] != '\0')
            reply_kv_err(c, job);
        else
            reply_problem(c, PROBLEM_TOO_LARGE,
                          "the labels and other metadata of an image may have "
                          "at most %d bytes",
                          (int)IMAGE_JSON_MAX);
        break;
    case ERR_UNREACHABLE:
    case ERR_TIMEOUT:
        reply_kv_err(c, job);
        break;
    default:
        /* The node may have learned of its demotion during the call. */
        if (job->err != ERR_ACCESS || call_check_consumer(c))
            reply_err(c, job->err, SUBJECT_NODE, &job->em);
        break;
    }
}

void image_reply_unresolved(struct call *c, const struct http_job *job)
{
    if (job->err == ERR_MISMATCH)
        reply_problem(c, PROBLEM_CHANNEL_UNRESOLVED, "%s", job->em.text);
    else if (job->err == ERR_NO_SPACE)
        image_refuse_stale(c, "the version of this channel is unavailable");
    else
        image_reply_err(c, job);
}

static void reply_image(struct call *c)
{
    struct image_job *get = c->job;
    enum err e;

    if (get->job.err != ERR_OK) {
        image_reply_unresolved(c, &get->job);
        image_flag_stale(c, get->is_stale);
        return;
    }
    e = add_nbd_socket(&get->text, c->config);
    if (e == ERR_OK)
        e = add_presence(&get->text, &get->presence);
    if (e == ERR_OK)
        e = buf_add_u8(&get->text, '\n');
    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    reply_text(c, get->is_new ? 201 : 200, "application/json",
               (const char *)get->text.ptr, get->text.len);
    reply_etag(c, get->etag, ETAG_PARTIAL);
    image_flag_stale(c, get->is_stale);
    image_flag_unconfirmed(c, !get->is_stale && get->is_channel &&
                                  get->is_unconfirmed);
    reply_header(c, "Cache-Control", "no-store");
}

/* Reply with the current state of the image. `change` is the completed write, or NULL. */
static void show_image(struct call *c, const struct image_job *change)
{
    struct image_job *get = image_job_new(c, get_run);
    const char *moved = uri_param(&c->uri, "channel");

    if (get == NULL || !read_flag(c, "fallback", &get->allows_fallback) ||
        (moved != NULL && !image_check_name(c, "?channel", moved)))
        return;
    if (change != NULL) {
        get->is_new = change->is_new;
        get->is_addition = change->is_addition;
        get->hash = change->hash;
        get->is_channel = get->has_moved = change->is_channel;
        get->channel = change->channel;
        get->before = change->before;
        moved = get->has_moved ? get->word : NULL;
    }
    if (moved != NULL)
        memcpy(get->moved, moved, strlen(moved) + 1);
    call_run_any(c, reply_image);
}

void handle_image_get(struct call *c)
{
    show_image(c, NULL);
}

void image_changed(struct call *c)
{
    const struct image_job *job = c->job;

    if (job->job.err == ERR_OK)
        show_image(c, job);
    else if (job->is_signature_rejected)
        reply_signature_rejected(c, &job->expected, job->job.em.text);
    else
        image_reply_err(c, &job->job);
}

/* ---- http: the list --------------------------------------------------------------*/

static void reply_image_list(struct call *c)
{
    const struct image_list_job *list = c->job;
    struct buf out;
    size_t at = 0;
    enum err e;

    buf_init(&out, 2 * PAGE_BYTES);
    e = list->is_brief
            ? buf_printf(&out, "{\"total\":%zu,\"items\":[", list->total)
            : buf_printf(&out, "{\"items\":[");
    for (size_t i = 0; i < list->len && e == ERR_OK; i++) {
        if (i > 0)
            e = buf_add_u8(&out, ',');
        if (e == ERR_OK)
            e = buf_add(&out, list->text.ptr + at, list->ends[i] - at);
        if (e == ERR_OK)
            e = add_presence(&out, &list->presence[i]);
        at = list->ends[i];
    }
    if (e == ERR_OK)
        e = list->next[0] != '\0'
                ? buf_printf(&out, "],\"next\":\"%s\"}\n", list->next)
                : buf_printf(&out, "],\"next\":null}\n");
    if (e == ERR_OK)
        reply_page_text(c, &out, list->next[0] != '\0' ? list->next : NULL);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
    image_flag_stale(c, list->is_stale);
    buf_clear(&out);
}

bool image_read_format(struct call *c, enum image_format *out)
{
    const char *text = uri_param(&c->uri, "format");

    *out = text != NULL ? image_format_parse(text) : IMAGE_FORMAT_COUNT;
    if (text == NULL || *out != IMAGE_FORMAT_COUNT)
        return true;
    return refuse_param(c, "format",
                        "the format must be raw, qcow2, vmdk, vhdx or iso");
}

static bool read_filter(struct call *c, struct image_filter *f)
{
    const char *text = uri_param(&c->uri, "q");

    if (!read_text_param(c, "name", f->name, sizeof f->name) ||
        !read_text_param(c, "os", f->os, sizeof f->os) ||
        !read_text_param(c, "arch", f->arch, sizeof f->arch) ||
        !read_text_param(c, "label", f->label, sizeof f->label) ||
        !image_read_format(c, &f->format))
        return false;
    label_trim(f->label);
    f->text = text != NULL ? strdup(text) : NULL;
    return true;
}

void handle_image_list(struct call *c)
{
    struct image_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];

    if (list == NULL)
        return;
    buf_init(&list->text, PAGE_BYTES);
    if (!read_limit(c, &list->limit) || !read_filter(c, &list->filter) ||
        !read_flag(c, "refused", &list->lists_refused) ||
        !read_flag(c, "brief", &list->is_brief) ||
        !read_text_param(c, "cursor", list->after, sizeof list->after))
        return;
    if (list->after[0] != '\0' && !image_name_split(list->after, name, version))
        reply_bad_cursor(c);
    else if (list->is_brief && list->lists_refused)
        reply_invalid(c, "?brief",
                      "the list of refused versions has no brief form");
    else
        call_run(c, SUBJECT_NODE, reply_image_list);
}
