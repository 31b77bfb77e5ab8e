/* Tags: names that keep blobs. Clients can read the reserved tags of hold_kinds.h, but cannot set
 * them. A user's tag also writes or deletes the file of its name (api/files/tag_rules.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/copies.h"
#include "server/api/blobs/blobs.h"
#include "server/api/files/file_item.h"
#include "server/api/files/tag_rules.h"
#include "server/api/routes.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/named/blob_files.h"
#include "store/named/hold_kinds.h"
#include "store/store.h"

/* In each job the parameters stand above the line, the results below it. */
struct tag_job {
    struct http_job job;
    struct store_tag tag;         /* get, delete: its name alone */
    enum store_tag_change change; /* put */
    struct blob_files files;      /* delete; private */
    char present[ETAG_MAX];       /* private: the ETag before a change, or "" */
};

struct tag_list_job {
    struct http_job job;
    char after[STORE_TAG_MAX + 1]; /* "": from the first */
    size_t limit;
    /* ---- */
    struct store_tag *tags;
    size_t len;
    bool more;
};

/* ---- on the loop --------------------------------------------------------*/

static void get_done(enum err e, const struct store_tag *tags, size_t len,
                     bool more, void *arg)
{
    struct tag_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->job))
        get->tag = tags[0];
    job_finish(&get->job, e);
}

static void get_run(void *arg)
{
    struct tag_job *get = arg;

    store_tag_get(get->job.node->store, get->tag.name, get_done, get);
}

/* The ETag is the hash, so that a client can state the content that it expects. */
static void tag_etag(const struct store_tag *tag, char out[static ETAG_MAX])
{
    char hash[HASH_TEXT_SIZE];

    hash_format(&tag->hash, hash);
    snprintf(out, ETAG_MAX, "\"%s%s\"", hash, tag->is_sequence ? ".seq" : "");
}

/* Runs on the thread of the database. */
static bool tag_meets(const struct store_tag *present, void *arg)
{
    struct tag_job *t = arg;

    t->present[0] = '\0';
    if (present != NULL)
        tag_etag(present, t->present);
    return condition_holds(&t->job.condition,
                           present != NULL ? t->present : NULL);
}

/* Record the outcome of tag_meets() for the reply. */
static void note_condition(struct tag_job *t, enum err e)
{
    if (e == ERR_OK)
        (void)job_take_condition(&t->job);
    else if (e == ERR_MISMATCH)
        (void)job_check(&t->job, t->present[0] != '\0' ? t->present : NULL);
}

static void on_set(enum err e, void *arg)
{
    struct tag_job *set = arg;

    note_condition(set, e);
    if (job_finish_early(&set->job, e))
        return;
    /* Describing a large folder can take long. */
    job_clear_timeout(&set->job);
    tag_rules_write(set->job.daemon, &(struct labelled_content){set->tag},
                    tag_rules_finish_job, set);
}

static void set_run(void *arg)
{
    struct tag_job *set = arg;

    store_tag_change_if(set->job.node->store, &set->tag, set->change, tag_meets,
                        on_set, set);
}

static void on_deleted(enum err e, void *arg)
{
    note_condition(arg, e);
    job_finish(arg, e);
}

static void delete_alone(struct tag_job *del)
{
    store_tag_change_if(del->job.node->store, &del->tag, STORE_TAG_DELETE,
                        tag_meets, on_deleted, del);
}

static void on_file_deleted(enum err e, const struct errmsg *em, void *arg)
{
    struct tag_job *del = arg;

    if (e == ERR_NOT_FOUND && job_is_open(&del->job)) {
        delete_alone(del);
        return;
    }
    note_condition(del, e);
    tag_rules_finish_job(e, em, del);
}

static void delete_with_file(enum err e, void *arg)
{
    struct tag_job *del = arg;

    buf_clear(&del->files.own);
    if (!job_finish_early(&del->job, e))
        tag_rules_delete(del->job.daemon, del->tag.name, &del->files.only_file,
                         &del->tag, on_file_deleted, del);
}

/* The tag and its file are deleted in one commit, so that a failure leaves both. Without such a file,
 * delete_alone() evaluates the condition again. */
static void on_tag_to_delete(enum err e, const struct store_tag *tags,
                             size_t len, bool more, void *arg)
{
    struct tag_job *del = arg;

    if (job_finish_early(&del->job, e == ERR_NOT_FOUND ? ERR_OK : e))
        return;
    if (e != ERR_OK || !tag_meets(tags, del)) {
        delete_alone(del);
        return;
    }
    del->tag = *tags;
    del->files.hash = del->files.only_file = tags->hash;
    if (tags->is_sequence)
        store_find_blob_files(del->job.node->store, &del->files,
                              delete_with_file, del);
    else
        delete_with_file(ERR_OK, del);
}

static void delete_run(void *arg)
{
    struct tag_job *del = arg;

    if (hold_parse_tag(del->tag.name, NULL) == HOLD_TAG)
        store_tag_get(del->job.node->store, del->tag.name, on_tag_to_delete,
                      del);
    else
        delete_alone(del);
}

static void delete_if_unlisted(enum err e, void *arg)
{
    struct tag_job *del = arg;

    if (e == ERR_OK &&
        copies_needs_tag(del->job.daemon->fleet->copies, del->tag.name))
        e = ERR_CONFLICT;
    if (e == ERR_OK)
        delete_run(del);
    else
        job_finish(&del->job, e);
}

static void delete_replica_run(void *arg)
{
    struct tag_job *del = arg;

    if (job_may(&del->job, ACL_WRITE, ACL_IMAGE))
        catalogue_sync(del->job.daemon->fleet->images, delete_if_unlisted, del);
    else
        job_finish(&del->job, ERR_ACCESS);
}

static void list_done(enum err e, const struct store_tag *tags, size_t len,
                      bool more, void *arg)
{
    struct tag_list_job *list = arg;

    if (e == ERR_OK && len > 0 && job_is_open(&list->job)) {
        list->tags = calloc(len, sizeof *tags);
        if (list->tags == NULL) {
            e = ERR_NOMEM;
        } else {
            memcpy(list->tags, tags, len * sizeof *tags);
            list->len = len;
            list->more = more;
        }
    }
    job_finish(&list->job, e);
}

static void list_run(void *arg)
{
    struct tag_list_job *list = arg;

    store_tag_list(list->job.node->store,
                   list->after[0] != '\0' ? list->after : NULL, list->limit,
                   list_done, list);
}

static void list_release(void *arg)
{
    free(((struct tag_list_job *)arg)->tags);
}

/* ---- http ---------------------------------------------------------------*/

bool check_new_tag(struct call *c, const char *pointer, const char *name)
{
    struct hold_subject owner;
    enum hold_kind kind = hold_parse_tag(name, &owner);

    if (!check_tag(c, pointer, name))
        return false;
    if (hold_kinds[kind].is_reserved && kind != HOLD_CONFIGURATION)
        reply_problem(c, PROBLEM_TAG_RESERVED,
                      "The tag %s is reserved for images.", name);
    else if (kind == HOLD_CONFIGURATION)
        reply_problem(c, PROBLEM_TAG_RESERVED,
                      "The tag is reserved for the configuration %s, which "
                      "`firn publish --delete` deletes.",
                      owner.name);
    return !hold_kinds[kind].is_reserved;
}

bool read_new_tag_param(struct call *c, char *out)
{
    return read_tag_param(c, out) &&
           (*out == '\0' || check_new_tag(c, "?tag", out));
}

static json_t *json_tag(const struct store_tag *tag)
{
    return json_pack("{s:s, s:o, s:s}", "name", tag->name, "hash",
                     json_hash(&tag->hash), "format",
                     tag->is_sequence ? "hash_seq" : "raw");
}

static void list_answered(struct call *c)
{
    const struct tag_list_job *list = c->job;

    reply_page(c, json_list(list->tags, list->len, json_tag),
               list->more ? list->tags[list->len - 1].name : NULL);
}

void handle_tag_list(struct call *c)
{
    struct tag_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);
    const char *cursor = uri_param(&c->uri, "cursor");

    if (list == NULL || !read_limit(c, &list->limit) ||
        (cursor != NULL && !check_tag(c, "?cursor", cursor)))
        return;
    if (cursor != NULL)
        snprintf(list->after, sizeof list->after, "%s", cursor);
    call_run(c, SUBJECT_TAG, list_answered);
}

static void tag_answered(struct call *c)
{
    const struct tag_job *job = c->job;
    char etag[ETAG_MAX];

    tag_etag(&job->tag, etag);
    reply_json(c, 200, json_tag(&job->tag));
    reply_etag(c, etag, ETAG_COMPLETE);
}

/* A job about the tag that the path names. NULL: replied. */
static struct tag_job *make_job(struct call *c, job_fn *run)
{
    struct tag_job *job = call_job(c, sizeof *job, run, NULL);

    if (job == NULL || !check_tag(c, "?name", c->args[0]))
        return NULL;
    snprintf(job->tag.name, sizeof job->tag.name, "%s", c->args[0]);
    return job;
}

void handle_tag_get(struct call *c)
{
    if (make_job(c, get_run) != NULL)
        call_run(c, SUBJECT_TAG, tag_answered);
}

static void delete_answered(struct call *c)
{
    const struct tag_job *del = c->job;

    if (del->job.err == ERR_OK)
        reply_no_content(c);
    else if (del->job.err == ERR_CONFLICT)
        reply_problem(c, PROBLEM_TAG_RESERVED,
                      "The tag %s keeps the replica of an image.",
                      del->tag.name);
    else
        reply_file_list_err_about(c, SUBJECT_TAG);
}

void handle_tag_delete(struct call *c)
{
    /* The image of a replica may have left the catalogue, as after a change of cluster. */
    bool is_replica = hold_parse_tag(c->args[0], NULL) == HOLD_IMAGE;

    if (make_job(c, is_replica ? delete_replica_run : delete_run) != NULL &&
        (is_replica || check_new_tag(c, "?name", c->args[0])))
        call_run_any(c, delete_answered);
}

static void read_tag(struct json_in *in, struct store_tag *out)
{
    const char *hash = json_in_text(in, "hash");
    const char *format = json_in_text(in, "format");

    if (hash == NULL || hash_parse(hash, &out->hash) != ERR_OK)
        json_in_refuse(in, "hash", "the value must be a hash");
    if (format != NULL && strcmp(format, "raw") != 0 &&
        strcmp(format, "hash_seq") != 0)
        json_in_refuse(in, "format", "the format must be raw or hash_seq");
    out->is_sequence = format != NULL && strcmp(format, "hash_seq") == 0;
}

static void set_answered(struct call *c)
{
    if (((const struct http_job *)c->job)->err == ERR_OK)
        tag_answered(c);
    else
        reply_file_list_err_about(c, SUBJECT_BLOB);
}

void handle_tag_put(struct call *c)
{
    static const char *const keeps[] = {"tag"};
    struct tag_job *set = make_job(c, set_run);
    struct json_in in;

    if (set == NULL || !check_new_tag(c, "?name", set->tag.name) ||
        !read_enum(c, "keep", keeps, 1, &(int){0}) || !json_in_open(&in, c))
        return;
    set->change =
        uri_param(&c->uri, "keep") != NULL ? STORE_TAG_HOLD : STORE_TAG_SET;
    read_tag(&in, &set->tag);
    if (json_in_end(&in))
        call_run_any(c, set_answered);
}
