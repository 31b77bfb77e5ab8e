/* DELETE /blobs/{hash}: the removal of a blob or of one of its names, and the reasons for a refusal.
 *
 *     check the holds -> delete the files that this node wrote with the content -> delete the blob
 *
 * A refusal must change nothing, so the checks anticipate those of the store. Only the deletion of an
 * image's replica can be refused after a query to other nodes; it therefore precedes that of the files. */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "images/copies.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/files/file_item.h"
#include "server/api/files/holds.h"
#include "server/api/files/tag_rules.h"
#include "server/api/routes.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/named/blob_files.h"
#include "store/remove.h"

/* Bytes of a hold's name in a refusal. The client truncates a long message. */
#define SHOWN_NAME_SIZE 80

/* A refusal names the hold with the highest rank. */
enum obstacle_rank {
    RANK_NONE,
    RANK_TAG,     /* a user's tag on the blob itself */
    RANK_AT_RISK, /* it would lose its content if the request were forced */
    RANK_BLOCKING
};

struct blob_delete_job {
    struct http_job job;
    struct hash hash;
    bool force;
    char only_name[STORE_NAME_MAX + 1]; /* "": the blob with all its names */
    /* ---- */
    char image[COPIES_REF_SIZE];         /* that needs it; "": none */
    char configuration[IMAGE_NAME_SIZE]; /* likewise */
    bool is_stored, has_many_names;
    bool ends_tags; /* the request is forced, and concerns the content itself */
    struct blob_files files;
    struct buf names_due; /* the entries of the files to delete */
    size_t deleting;      /* files */
    enum err files_err;
    store_done_fn *after_files;
    bool has_deleted_file;
    bool is_copy; /* the request is refused because of files.other */
    enum obstacle_rank rank;
    struct hold_item obstacle;
    struct name_deletion naming;
    char name[STORE_NAME_MAX + 1]; /* for the audit log */
};

/* ---- on the loop ----------------------------------------------------------*/

/* Content that only its files have held can be evicted as soon as they are deleted. */
static void end_deletion(struct blob_delete_job *del, enum err e)
{
    job_finish(&del->job,
               e == ERR_NOT_FOUND && del->has_deleted_file ? ERR_OK : e);
}

static void end_file_deletion(struct blob_delete_job *del)
{
    if (--del->deleting == 0)
        del->after_files(del->files_err, del);
}

static void on_file_deleted(enum err e, const struct errmsg *em, void *arg)
{
    struct blob_delete_job *del = arg;

    del->has_deleted_file |= e == ERR_OK;
    if (e != ERR_OK && e != ERR_NOT_FOUND) {
        del->files_err = e;
        if (job_is_open(&del->job))
            del->job.em = *em;
    }
    end_file_deletion(del);
}

static void delete_files(struct blob_delete_job *del, store_done_fn *then)
{
    struct file_entry file;
    struct cursor c;

    del->after_files = then;
    del->deleting = 1;
    cursor_init(&c, del->names_due.ptr, del->names_due.len);
    while (file_entry_read(&c, &file)) {
        del->deleting++;
        tag_rules_delete(del->job.daemon, file.name, &file.hash, NULL,
                         on_file_deleted, del);
    }
    del->names_due.len = 0;
    end_file_deletion(del);
}

static void on_force_deleted(enum err e, const char *last_of, void *arg)
{
    struct blob_delete_job *del = arg;

    if (job_is_open(&del->job))
        snprintf(del->image, sizeof del->image, "%s", last_of);
    if (e == ERR_OK && del->names_due.len > 0)
        delete_files(del, job_done);
    else
        end_deletion(del, e);
}

/* An error of the catalogue, as on a full disk, must not prevent a deletion. */
static void delete_unless_last(enum err e, void *arg)
{
    struct blob_delete_job *del = arg;

    if (e == ERR_CLOSED || !job_is_open(&del->job))
        job_finish(&del->job, ERR_CLOSED);
    else
        copies_delete_blob(del->job.daemon->fleet->copies, &del->hash,
                           del->only_name[0] != '\0' ? &del->naming : NULL,
                           on_force_deleted, del);
}

static void delete_by_force(enum err e, void *arg)
{
    struct blob_delete_job *del = arg;

    if (!job_finish_early(&del->job, e))
        catalogue_sync(del->job.daemon->fleet->images, delete_unless_last, del);
}

/* Force deletes the tags of a blob, including those that belong to images and configurations. */
static void delete_if_allowed(struct blob_delete_job *del,
                              const struct store_item *item)
{
    enum err e = ERR_OK;
    bool is_replica = false;

    for (size_t i = 0; e == ERR_OK && i < item->tags_len; i++) {
        enum hold_kind kind = hold_parse_tag(item->tags[i], NULL);

        if (hold_kinds[kind].is_reserved &&
            !job_may(&del->job, ACL_WRITE,
                     kind == HOLD_CONFIGURATION ? ACL_CLUSTER : ACL_IMAGE))
            e = ERR_ACCESS;
        is_replica |= hold_kinds[kind].is_reserved;
    }
    if (e == ERR_OK && !is_replica)
        delete_files(del, delete_by_force);
    else
        delete_by_force(e, del);
}

static bool is_own_tag(const struct blob_delete_job *del,
                       const struct hold_item *item)
{
    return item->kind == HOLD_TAG && hash_equal(&item->hash, &del->hash);
}

static enum obstacle_rank rank_hold(const struct blob_delete_job *del,
                                    const struct hold_item *item)
{
    if (is_own_tag(del, item))
        return RANK_TAG;
    if (!hash_equal(&item->hash, &del->hash) ||
        hold_kinds[item->kind].blocks & BLOCKS_RM)
        return RANK_BLOCKING;
    return del->only_name[0] == '\0' && hold_is_for_vm(item->kind)
               ? RANK_AT_RISK
               : RANK_NONE;
}

/* The request is refused even if the holds cannot be listed. */
static void choose_obstacle(enum err e, const struct hold_item *at, size_t len,
                            void *arg)
{
    struct blob_delete_job *del = arg;

    for (size_t i = 0; e == ERR_OK && job_is_open(&del->job) && i < len; i++)
        if (rank_hold(del, &at[i]) > del->rank) {
            del->obstacle = at[i];
            del->rank = rank_hold(del, &at[i]);
        }
    job_finish(&del->job, ERR_CONFLICT);
}

static void on_deleted(enum err e, void *arg)
{
    struct blob_delete_job *del = arg;
    const struct daemon *d = del->job.daemon;

    if (e == ERR_CONFLICT && job_is_open(&del->job) &&
        !copies_find_replica(d->fleet->copies, &del->hash, del->image) &&
        d->fleet->holds != NULL)
        holds_list(d->fleet->holds, &del->hash, false, NULL, choose_obstacle,
                   del);
    else
        end_deletion(del, e);
}

static void delete_content(enum err e, void *arg)
{
    struct blob_delete_job *del = arg;

    if (job_finish_early(&del->job, e))
        return;
    if (del->only_name[0] != '\0')
        store_delete_name(del->job.node->store, &del->hash, &del->naming,
                          on_deleted, del);
    else
        store_delete(del->job.node->store, &del->hash, false, on_deleted, del);
}

static bool is_user_tag(const char *tag)
{
    return hold_parse_tag(tag, NULL) == HOLD_TAG;
}

/* A base has its hold before it has its tag. */
static bool has_blocking_hold(const struct blob_delete_job *del)
{
    const struct holds *h = del->job.daemon->fleet->holds;

    return h != NULL &&
           holds_query(h, &(struct hold_query){.hash = &del->hash}) & BLOCKS_RM;
}

static bool has_tag(const struct store_item *item, const char *name)
{
    for (size_t i = 0; i < item->tags_len; i++)
        if (strcmp(item->tags[i], name) == 0)
            return true;
    return false;
}

/* Choose the files whose names the request ends. */
static enum err select_files(struct blob_delete_job *del,
                             const struct store_item *item)
{
    struct file_entry file;
    struct cursor c;
    enum err e = ERR_OK;

    buf_init(&del->names_due, SIZE_MAX);
    cursor_init(&c, del->files.own.ptr, del->files.own.len);
    while (e == ERR_OK && file_entry_read(&c, &file)) {
        bool is_named = strcmp(file.name, del->only_name) == 0;

        del->naming.was_file |= is_named;
        if (del->only_name[0] == '\0' || is_named ||
            (del->ends_tags && has_tag(item, file.name)))
            e = file_entry_write(&file, &del->names_due);
    }
    return e;
}

static bool is_in_use(const struct blob_delete_job *del,
                      const struct store_item *item)
{
    return has_blocking_hold(del) ||
           (del->names_due.len > 0 &&
            (item->tags_len > 0 || del->files.is_needed));
}

/* The forced removal of the only name is refused in the same cases as that of the content. */
static void delete_row(enum err e, const struct store_item *items, size_t len,
                       bool more, void *arg)
{
    struct blob_delete_job *del = arg;
    bool is_by_name = del->only_name[0] != '\0';

    if (job_finish_early(&del->job, e))
        return;
    del->is_stored = true;
    del->has_many_names = items->names_len > 1;
    del->naming = (struct name_deletion){.name = del->only_name,
                                         .force = del->force,
                                         .is_user_tag = is_user_tag};
    if (items->names_len > 0)
        snprintf(del->name, sizeof del->name, "%.*s", (int)items->names[0].len,
                 (const char *)items->names[0].ptr);
    del->ends_tags =
        del->force && (!is_by_name || (!del->has_many_names &&
                                       strcmp(del->name, del->only_name) == 0));
    del->is_copy = !del->force && !is_by_name && *del->files.other.name != '\0';
    if (job_finish_early(&del->job, select_files(del, items)))
        return;
    if (del->ends_tags)
        delete_if_allowed(del, items);
    else if (del->is_copy || (!del->force && is_in_use(del, items)))
        on_deleted(ERR_CONFLICT, del);
    else
        delete_files(del, delete_content);
}

static void on_files_found(enum err e, void *arg)
{
    struct blob_delete_job *del = arg;

    if (!job_finish_early(&del->job, e))
        store_stat(del->job.node->store, &del->hash, delete_row, del);
}

/* Not even force deletes a single file of a revision, because the node would still report its
 * replica. The deletion of the whole collection removes the tag, which the node notices. */
static void delete_unless_published(enum err e, const struct store_tag *tags,
                                    size_t len, bool more, void *arg)
{
    struct blob_delete_job *del = arg;
    struct hold_subject s;

    if (!job_is_open(&del->job))
        e = ERR_CLOSED;
    for (size_t i = 0; e == ERR_OK && i < len; i++)
        if (!(del->force && hash_equal(&tags[i].hash, &del->hash)) &&
            hold_parse_tag(tags[i].name, &s) == HOLD_CONFIGURATION) {
            memcpy(del->configuration, s.name, sizeof s.name);
            e = ERR_CONFLICT;
        }
    if (job_finish_early(&del->job, e))
        return;
    del->files.hash = del->hash;
    del->files.self = del->job.node->key.id;
    store_find_blob_files(del->job.node->store, &del->files, on_files_found,
                          del);
}

static void delete_release(void *arg)
{
    struct blob_delete_job *del = arg;

    buf_clear(&del->files.own);
    buf_clear(&del->names_due);
}

static void delete_run(void *arg)
{
    struct blob_delete_job *del = arg;

    store_tag_list_needing(del->job.node->store,
                           hold_kinds[HOLD_CONFIGURATION].prefix, &del->hash,
                           CONFIG_HISTORY, delete_unless_published, del);
}

/* ---- http -----------------------------------------------------------------*/

static const char *describe_force(const struct blob_delete_job *del)
{
    if (!del->has_many_names)
        return "the file together with its tags";
    return del->only_name[0] != '\0'
               ? "only this name, and keeps the tags"
               : "the file together with its tags and all its names";
}

/* Force is advised only where it ends nothing but the user's tags. */
static void reply_obstacle(struct call *c, const struct blob_delete_job *del)
{
    const struct hold_item *item = &del->obstacle;
    bool is_part = !hash_equal(&item->hash, &del->hash);
    char name[SHOWN_NAME_SIZE] = "", id[HASH_TEXT_SIZE];

    if (caller_may_see_item(&c->caller, item))
        utf8_copy_text(name, sizeof name, item->name, strlen(item->name));
    hash_format_short(&del->hash, id);
    if (is_own_tag(del, item))
        reply_problem_with(
            c, PROBLEM_BLOB_TAGGED,
            json_pack(
                "{s:s}", "hint",
                "Remove the tags, or repeat the request with ?force=true."),
            "The file is still in use: it has a tag%s%s. `firn rm --force` "
            "removes %s.",
            *name != '\0' ? ", " : "", name, describe_force(del));
    else
        reply_problem(c, PROBLEM_BLOB_TAGGED,
                      "The file is still in use: %s has the hold \"%s\"%s%s. "
                      "`firn ls --why %s` lists all holds.",
                      is_part ? "a folder that contains it" : "it",
                      hold_kinds[item->kind].text, *name != '\0' ? " for " : "",
                      name, id);
}

static void reply_copy(struct call *c, const struct file_entry *file)
{
    reply_problem_with(
        c, PROBLEM_BLOB_TAGGED,
        json_pack("{s:s}", "hint",
                  "DELETE /api/v1/files/NAME deletes the file in the cluster."),
        "This node keeps the content as a copy of the cluster's file %s. "
        "Deleting that file releases the copy.",
        manifest_show(slice_of_string(file->name)).text);
}

static void delete_answered(struct call *c)
{
    const struct blob_delete_job *del = c->job;

    call_name_object(c, del->only_name[0] != '\0' ? del->only_name : del->name);
    if (del->job.err == ERR_OK)
        reply_no_content(c);
    else if (del->configuration[0] != '\0')
        reply_problem(c, PROBLEM_CONFIG_IN_USE,
                      "This node keeps the file for the configuration %s.",
                      del->configuration);
    else if (del->image[0] != '\0' && del->force)
        reply_problem(c, PROBLEM_LAST_REPLICA,
                      "This file is the image %s, and no other node has "
                      "confirmed that it keeps a replica.",
                      del->image);
    else if (del->image[0] != '\0')
        reply_problem(c, PROBLEM_BLOB_TAGGED,
                      "This file is a replica of the image %s. `firn ls --why` "
                      "lists all holds.",
                      del->image);
    else if (del->job.err == ERR_CONFLICT && del->is_copy &&
             del->rank != RANK_BLOCKING)
        reply_copy(c, &del->files.other);
    else if (del->job.err == ERR_CONFLICT && del->rank != RANK_NONE)
        reply_obstacle(c, del);
    else if (del->job.err == ERR_NOT_FOUND && del->is_stored &&
             del->only_name[0] != '\0')
        reply_problem(c, PROBLEM_BLOB_NOT_FOUND,
                      "The content is on this node, but not under that name.");
    else
        reply_file_list_err_about(c, SUBJECT_BLOB);
}

void handle_blob_delete(struct call *c)
{
    struct blob_delete_job *del =
        call_job(c, sizeof *del, delete_run, delete_release);

    if (del == NULL || !read_hash(c, c->args[0], &del->hash) ||
        !read_flag(c, "force", &del->force) ||
        !read_text_param(c, "name", del->only_name, sizeof del->only_name))
        return;
    if (uri_param(&c->uri, "name") != NULL && del->only_name[0] == '\0') {
        reply_invalid(c, "?name", "the value must be a file name of the blob");
        return;
    }
    if (del->force && del->job.timeout_ms != 0)
        del->job.timeout_ms += COPIES_CONFIRM_MS;
    call_run_any(c, delete_answered);
}
