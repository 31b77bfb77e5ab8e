/* DELETE of a version or a channel.
 *
 *     read the channels from the leader -> refuse if one names the version -> delete the version
 *         -> delete its claim
 *
 * This node's own copy of the channels may be outdated. Without a majority, the node therefore
 * records the deletion, and settles it later; see server/fleet/rollout/settlement.h. */
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/shell.h"
#include "images/copies.h"
#include "images/leases.h"
#include "images/lifecycle/removals.h"
#include "images/overlays.h"
#include "images/usage.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/fleet/import/version_claim.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define SIGN_OPTION " --sign KEYFILE"

/* In the job, the parameters are above the dashed line and the results below it. */

struct image_deletion_job {
    struct image_job image; /* `channel` is the target that is being deleted */
    bool is_forced, wants_report;
    /* ---- */
    /* If the word is a channel: its version, and the version that the undo promotes first, or "". */
    char version[IMAGE_NAME_SIZE], previous[IMAGE_NAME_SIZE];
    bool is_channel_signed, has_rollout;
    struct errmsg channels; /* the names of those that need the version */
    size_t channels_len;
    struct version_claim claim;
    bool had_doubt;
    bool is_unconfirmed; /* the current channels are unknown */
    bool has_content, is_content_signed, has_other_content;
    struct hash content;
    /* Strings: the options of `images add`, and the arguments of `images copies` or "". */
    json_t *metadata, *policy;
};

/* ---- on the loop --------------------------------------------------------*/

/* Under a protected name, the stored version counts only while this node serves no other. */
static const char *version_of(const struct image_channel *ch)
{
    return *ch->target.version != '\0' ? ch->target.version : ch->stored;
}

/* Without a member list, the history is deleted with the channel's entry. */
static void note_previous(struct image_deletion_job *del,
                          const struct channel_target *current)
{
    struct catalogue *c = del->image.job.daemon->fleet->images;
    const char *name = del->image.name;
    const struct channel_target *t;
    struct channel_history h;

    channel_history_read(
        slice_of_string(catalogue_channel_history(c, name, del->image.word)),
        &h);
    t = channel_history_previous(&h, current);
    if (t != NULL && catalogue_entry(c, name, t->version, &t->hash) != NULL)
        memcpy(del->previous, t->version, sizeof del->previous);
}

static void delete_channel(struct image_deletion_job *del)
{
    struct image_job *job = &del->image;
    const struct fleet *f = job->job.daemon->fleet;
    const struct image_channel *ch =
        catalogue_get_channel(f->images, job->name, job->word);

    memcpy(del->version, version_of(ch), sizeof del->version);
    del->is_channel_signed = *ch->target.signature != '\0';
    del->has_rollout =
        f->rollouts != NULL &&
        rollout_rules_find(f->rollouts->rules, job->name, job->word) != NULL;
    if (!node_channels_use_raft(f->channels))
        note_previous(del, &ch->target);
    image_set_channel(job);
}

/* Append an option unless its value is "". `*words` is NULL once memory has run out. */
static void add_option(json_t **words, const char *option, const char *value)
{
    json_t *old = *words;

    if (old == NULL || *value == '\0')
        return;
    *words = json_sprintf("%s --%s %s", json_string_value(old), option,
                          shell_word(value).text);
    json_decref(old);
}

static void add_labels(json_t **words, const char *option, const char *labels)
{
    char lines[IMAGE_JSON_MAX], *rest = lines;

    snprintf(lines, sizeof lines, "%s", labels);
    while (rest != NULL)
        add_option(words, option, strsep(&rest, "\n"));
}

json_t *image_metadata_options(const struct image *im)
{
    json_t *words = json_string("");

    add_option(&words, "os", im->os);
    add_option(&words, "arch", im->arch);
    add_option(&words, "description", im->description);
    add_labels(&words, "label", im->labels);
    return words;
}

/* An automatic policy belongs to the name, so it outlasts the version. */
static json_t *json_policy_arguments(const struct daemon *d,
                                     const struct image *im)
{
    struct placement_policy p;
    char count[24] = "all";
    json_t *words;

    if (usage_sets_minimum(d->fleet->images, im) ||
        !copies_get_policy(d->fleet->copies, im, &p))
        return json_string("");
    if (p.replicas != PLACEMENT_ALL)
        snprintf(count, sizeof count, "%zu", p.replicas);
    words = json_sprintf("%s --spread %s", count, shell_quoted(p.spread).text);
    add_labels(&words, "where", p.where);
    return words;
}

/* Returns false if the version lacks the content. A conflict is reported by its winner. */
static bool select_content(struct image_deletion_job *del)
{
    const struct image_job *job = &del->image;
    const struct image *im;

    del->has_content = del->has_other_content = false;
    for (size_t it = 0;
         (im = catalogue_next_content(job->job.daemon->fleet->images, job->name,
                                      job->word, &it)) != NULL;) {
        if (job->has_hash && !hash_equal(&im->hash, &job->hash)) {
            del->has_other_content = true;
        } else if (!del->has_content) {
            del->has_content = true;
            del->content = im->hash;
            del->is_content_signed = im->signatures_len > 0;
            json_decref(del->metadata);
            json_decref(del->policy);
            del->metadata = image_metadata_options(im);
            del->policy = json_policy_arguments(job->job.daemon, im);
        }
    }
    return del->has_content;
}

/* Iterate over the channels that would be left without their content. Start with *it = 0. */
static const char *next_dependent_channel(const struct image_deletion_job *del,
                                          size_t *it)
{
    const struct image_job *job = &del->image;
    struct catalogue *c = job->job.daemon->fleet->images;
    const char *channel;

    while ((channel = catalogue_next_channel_name(c, job->name, it)) != NULL) {
        const struct image_channel *ch =
            catalogue_get_channel(c, job->name, channel);
        struct hash promoted =
            catalogue_promoted_hash(c, job->name, channel, &ch->target);

        if (strcmp(version_of(ch), job->word) == 0 &&
            catalogue_check_channel(c, job->name, channel, NULL) == ERR_OK &&
            (!del->has_other_content || hash_equal(&promoted, &job->hash)))
            return channel;
    }
    return NULL;
}

static void on_overlays_ended(enum err e, void *arg)
{
    job_done(e == ERR_NOT_FOUND ? ERR_OK : e, arg);
}

/* A forced deletion also applies to a version that only its overlays still keep. */
static void end_overlays(enum err e, void *arg)
{
    struct image_deletion_job *del = arg;
    struct image_job *job = &del->image;

    if (!job_is_open(&job->job) || (e != ERR_OK && e != ERR_NOT_FOUND)) {
        job_finish(&job->job, e);
        return;
    }
    overlays_unregister(
        job->job.daemon->fleet->overlays,
        &(struct overlay_filter){.name = job->name,
                                 .version = job->word,
                                 .hash = job->has_hash ? &job->hash : NULL},
        e == ERR_OK || del->had_doubt ? on_overlays_ended : job_done, job);
}

/* The revision of each channel whose move to the version this node refuses. */
static json_t *json_refused_moves(const struct image_job *job)
{
    struct catalogue *c = job->job.daemon->fleet->images;
    json_t *revisions = json_object();
    const char *channel;

    for (size_t it = 0;
         (channel = catalogue_next_channel_name(c, job->name, &it)) != NULL;) {
        const struct image_channel *ch =
            catalogue_get_channel(c, job->name, channel);

        if (strcmp(ch->stored, job->word) == 0 &&
            strcmp(ch->target.version, job->word) != 0)
            (void)json_object_set_new(
                revisions, channel,
                json_u64(catalogue_agreed_revision(c, job->name, channel)));
    }
    return revisions;
}

static void record_removal(struct image_job *job)
{
    const struct daemon *d = job->job.daemon;
    json_t *refused = json_refused_moves(job);
    const struct image *im;

    for (size_t it = 0;
         (im = catalogue_next_content(d->fleet->images, job->name, job->word,
                                      &it)) != NULL;)
        if (!job->has_hash || hash_equal(&im->hash, &job->hash))
            removal_record(d->fleet->images, im, refused, &d->node->key.id);
    json_decref(refused);
}

/* Returns false after finishing the job. */
static bool check_channels(struct image_deletion_job *del)
{
    const char *channel;

    for (size_t it = 0; (channel = next_dependent_channel(del, &it)) != NULL;)
        err_append(&del->channels, "%s%s", del->channels_len++ > 0 ? ", " : "",
                   channel);
    if (del->channels_len > 0)
        job_finish(&del->image.job, ERR_CONFLICT);
    return del->channels_len == 0;
}

static void on_version_deleted(enum err e, void *arg)
{
    struct image_deletion_job *del = arg;
    struct image_job *job = &del->image;
    catalogue_done_fn *next = del->is_forced ? end_overlays : job_done;

    if (e == ERR_OK && job_is_open(&job->job) && !del->has_other_content &&
        !del->is_unconfirmed)
        version_claim_delete(&del->claim, job->job.daemon->fleet->kv, job->name,
                             job->word, next, job);
    else
        next(e, job);
}

static void delete_version(struct image_deletion_job *del)
{
    struct image_job *job = &del->image;
    const struct daemon *d = job->job.daemon;

    if (select_content(del) && !check_channels(del))
        return;
    if (del->has_content && del->is_unconfirmed)
        record_removal(job);
    else if (del->has_content && !del->has_other_content)
        node_channels_note_deletion(d->fleet->channels, job->name, job->word);
    /* After the deletion, a member would claim the base, and thereby restore the doubt. */
    del->had_doubt =
        del->is_forced &&
        leases_release_doubts(d->fleet->leases, job->name, job->word,
                              job->has_hash ? &job->hash : NULL);
    catalogue_delete(d->fleet->images, job->name, job->word,
                     job->has_hash ? &job->hash : NULL, on_version_deleted,
                     del);
}

static void on_turn(enum err e, void *arg)
{
    struct image_deletion_job *del = arg;
    struct image_job *job = &del->image;
    struct catalogue *c = job->job.daemon->fleet->images;

    if (e != ERR_OK || !job_is_open(&job->job)) {
        job_finish(&job->job, e);
        return;
    }
    /* A channel can be deleted even if it resolves to nothing. */
    job->is_channel =
        catalogue_check_channel(c, job->name, job->word, NULL) == ERR_OK &&
        (!job->has_hash ||
         catalogue_find(c, job->name, job->word, &job->is_fixed) != NULL);
    if (job->is_channel)
        delete_channel(del);
    else if (image_check_version(job))
        delete_version(del);
}

static void on_channels(enum err e, void *arg)
{
    struct image_deletion_job *del = arg;
    struct http_job *job = &del->image.job;

    if (e == ERR_CLOSED || !job_is_open(job)) {
        job_finish(job, ERR_CLOSED);
    } else {
        del->is_unconfirmed = e != ERR_OK || node_channels_lacks_majority(
                                                 job->daemon->fleet->channels);
        catalogue_take_turn(job->daemon->fleet->images, on_turn, del);
    }
}

static void on_overlays(enum err e, void *arg)
{
    struct image_job *job = arg;

    if (!job_finish_early(&job->job, e))
        node_channels_refresh(job->job.daemon->fleet->channels, job->name, NULL,
                              on_channels, job);
}

static void delete_run(void *arg)
{
    overlays_refresh(((struct http_job *)arg)->daemon->fleet->overlays,
                     on_overlays, arg);
}

static void delete_release(void *arg)
{
    struct image_deletion_job *del = arg;

    json_decref(del->metadata);
    json_decref(del->policy);
    image_job_release(arg);
}

/* ---- http ---------------------------------------------------------------*/

/* The names need no quotes, because a valid name has no character that a shell interprets. */
static json_t *json_channel_undo(const struct image_deletion_job *del)
{
    const char *steps[] = {del->previous, del->version};
    json_t *commands = json_array();

    for (size_t i = 0; i < 2; i++)
        if (image_name_is_valid(steps[i]))
            commands = json_push(
                commands,
                json_sprintf("firn images promote %s:%s %s%s", del->image.name,
                             steps[i], del->image.word,
                             del->is_channel_signed ? SIGN_OPTION : ""));
    return commands;
}

static json_t *json_version_undo(const struct image_deletion_job *del)
{
    const struct image_job *job = &del->image;
    char hash[HASH_TEXT_SIZE], version[IMAGE_NAME_SIZE];
    json_t *commands = json_array();

    if (!del->has_content)
        return commands;
    hash_format(&del->content, hash);
    if (del->has_other_content) /* which now has the version's name */
        snprintf(version, sizeof version, "%.80s-%.12s", job->word, hash);
    else
        memcpy(version, job->word, sizeof version);
    commands = json_push(
        commands, json_sprintf("firn images add %s:%s %s%s%s", job->name,
                               version, hash, json_string_value(del->metadata),
                               del->is_content_signed ? SIGN_OPTION : ""));
    if (json_string_length(del->policy) > 0)
        commands = json_push(
            commands, json_sprintf("firn images copies %s:%s %s", job->name,
                                   version, json_string_value(del->policy)));
    return commands;
}

static json_t *json_deleted_channels(const struct image_deletion_job *del)
{
    if (!del->image.is_channel)
        return json_array();
    return json_pack("[{s:s, s:o, s:b, s:o*}]", "channel", del->image.word,
                     "version", json_text(del->version), "signed",
                     del->is_channel_signed, "rollout",
                     del->has_rollout ? json_true() : NULL);
}

static json_t *json_deletion(const struct image_deletion_job *del)
{
    const struct image_job *job = &del->image;

    if (del->has_content && (del->metadata == NULL || del->policy == NULL))
        return NULL;
    return json_pack("{s:s, s:s?, s:o, s:o, s:o, s:b}", "name", job->name,
                     "version", del->has_content ? job->word : NULL, "hash",
                     del->has_content ? json_hash(&del->content) : json_null(),
                     "channels", json_deleted_channels(del), "undo",
                     job->is_channel ? json_channel_undo(del)
                                     : json_version_undo(del),
                     "stale", del->is_unconfirmed);
}

static void reply_deleted(struct call *c)
{
    const struct image_deletion_job *del = c->job;
    const struct image_job *job = &del->image;
    char hash[HASH_TEXT_SIZE];

    /* An undo needs the hash, which a script may not have kept. */
    if (job->job.err == ERR_OK && del->has_content) {
        hash_format(&del->content, hash);
        log_info(LOG_IMAGES, "deleted %s:%s, whose hash is %s", job->name,
                 job->word, hash);
    }
    if (job->job.err == ERR_CONFLICT && del->channels_len > 0)
        reply_problem(
            c, PROBLEM_IMAGE_PROMOTED,
            "%s:%s was not deleted, because the channel%s %s point%s to it",
            job->name, job->word, del->channels_len > 1 ? "s" : "",
            del->channels.text, del->channels_len > 1 ? "" : "s");
    else if (job->job.err != ERR_OK)
        image_reply_err(c, &job->job);
    else if (del->wants_report)
        reply_json(c, 200, json_deletion(del));
    else
        reply_no_content(c);
    image_flag_unconfirmed(c, job->job.err == ERR_OK && del->is_unconfirmed);
}

void handle_image_delete(struct call *c)
{
    struct image_deletion_job *del =
        image_job_open(c, sizeof *del, delete_run, delete_release);
    const char *hash = uri_param(&c->uri, "hash");

    if (del == NULL || !read_flag(c, "force", &del->is_forced) ||
        !read_flag(c, "report", &del->wants_report))
        return;
    image_identify_caller(c, &del->image.mover);
    del->image.has_hash = hash != NULL;
    if (hash == NULL || read_hash(c, hash, &del->image.hash))
        call_run_any(c, reply_deleted);
}
