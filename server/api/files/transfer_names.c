/* Adds the names of files, folders, images and configurations to a page of transfers. Clients poll this list while the
 * disk is busy, so a collection is opened only if its download has completed and its size is unknown. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/disk_monitor.h"
#include "images/catalogue.h"
#include "server/api/files/files.h"
#include "server/api/files/holds.h"
#include "server/api/files/summarize.h"
#include "server/daemon.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct names_job {
    struct http_job job;
    json_t *items;
    char next[64];                       /* "": this is the last page */
    struct store_file *files;            /* for each item */
    char (*images)[2 * IMAGE_NAME_SIZE]; /* likewise: "NAME:VERSION", or "" */
    char (*configs)[IMAGE_NAME_SIZE];    /* likewise: a name, or "" */
    bool *is_finished_folder;            /* likewise */
    struct hash *unsized;                /* at most one for each item */
    size_t len;
};

static void on_summarized(void *arg)
{
    struct names_job *n = arg;

    if (job_finish_early(&n->job, ERR_OK))
        return;
    for (size_t i = 0; i < n->len; i++) {
        struct hash h = n->files[i].summary.hash;

        free(n->files[i].tags);
        n->files[i] = (struct store_file){.summary.hash = h};
    }
    store_describe_files(n->job.node->store, n->files, n->len, job_done, n);
}

static void on_described(enum err e, void *arg)
{
    struct names_job *n = arg;
    struct summarize_scope scope = {.with_incomplete = true,
                                    .hashes = n->unsized};

    for (size_t i = 0; e == ERR_OK && i < n->len; i++)
        if (n->is_finished_folder[i] && n->files[i].is_sequence &&
            !n->files[i].summary.is_sized)
            n->unsized[scope.len++] = n->files[i].summary.hash;
    if (scope.len > 0 && job_is_open(&n->job))
        summarize_collections(&n->job, &scope, on_summarized);
    else
        job_finish(&n->job, e);
}

/* The name of a configuration that has a revision with this hash, or "". */
static const char *find_configuration(const struct configs *k,
                                      const struct hash *hash)
{
    const struct configuration *c;

    for (size_t it = 0; k != NULL && (c = configs_next(k, &it)) != NULL;)
        for (size_t i = 0; i < c->record.len; i++)
            if (hash_equal(&c->record.at[i].hash, hash))
                return c->name;
    return "";
}

static void names_run(void *arg)
{
    struct names_job *n = arg;

    for (size_t i = 0; i < n->len; i++) {
        const struct image *im = catalogue_find_hash(
            n->job.daemon->fleet->images, &n->files[i].summary.hash);

        if (im != NULL)
            snprintf(n->images[i], sizeof n->images[i], "%s:%s", im->name,
                     im->version);
        snprintf(n->configs[i], sizeof n->configs[i], "%s",
                 find_configuration(n->job.daemon->fleet->configs,
                                    &n->files[i].summary.hash));
    }
    /* `firn status` needs this list, so the names must not wait for the disk. */
    if (disk_wait_s() >= DISK_SLOW_S) {
        job_finish(&n->job, ERR_BUSY);
        return;
    }
    store_describe_files(n->job.node->store, n->files, n->len, on_described, n);
}

static void names_release(void *arg)
{
    struct names_job *n = arg;

    files_free(n->files, n->len);
    free(n->images);
    free(n->configs);
    free(n->is_finished_folder);
    free(n->unsized);
    json_decref(n->items);
}

static bool has_text(const json_t *item, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(item, key));

    return value != NULL && strcmp(value, text) == 0;
}

/* The store no longer knows the parts of a deleted folder. `firn get` fetches the sequence, then the
 * names, then the folder; `items` has the newest first. */
static void mark_parts_of_deleted(json_t *items, size_t folder)
{
    json_t *whole = json_array_get(items, folder);
    json_t *hash = json_object_get(whole, "hash");

    if (!json_equal(hash,
                    json_object_get(json_array_get(items, folder + 2), "hash")))
        return;
    for (size_t i = folder + 1; i <= folder + 2; i++) {
        json_t *item = json_array_get(items, i);

        if (has_text(item, "format", "raw") && has_text(item, "keep", "cache"))
            json_object_set_new(item, "part_of",
                                json_pack("{s:O, s:O?}", "hash", hash, "name",
                                          json_object_get(whole, "name")));
    }
}

/* A raw download of a collection fetches only its list, which is a part of that folder. */
static json_t *json_part_of(const json_t *item, const struct store_file *file)
{
    const char *format = json_string_value(json_object_get(item, "format"));

    if (file->is_sequence && format != NULL && strcmp(format, "raw") == 0)
        return json_pack("{s:o, s:o}", "hash", json_hash(&file->summary.hash),
                         "name", json_name_of_file(file));
    return file->is_sequence ? json_null() : json_parent_of_file(file);
}

/* After an error, the page is sent without the additions. */
static void names_answered(struct call *c)
{
    struct names_job *n = c->job;
    json_t *items = n->items;

    n->items = NULL;
    for (size_t i = 0; i < n->len; i++) {
        json_t *item = json_array_get(items, i);
        bool is_known = n->job.err == ERR_OK && n->files[i].is_found;

        json_object_set_new(item, "part_of",
                            is_known ? json_part_of(item, &n->files[i])
                                     : json_null());
        if (is_known && json_is_null(json_object_get(item, "name")) &&
            n->files[i].summary.name[0] != '\0')
            json_object_set_new(item, "name", json_name_of_file(&n->files[i]));
        if (n->job.err == ERR_OK && json_is_null(json_object_get(item, "name")))
            json_object_set_new(item, "name", json_text(n->images[i]));
        if (n->job.err == ERR_OK && *n->configs[i] != '\0' &&
            caller_may_see_hold(&c->caller, HOLD_CONFIGURATION, n->configs[i]))
            json_object_set_new(item, "configuration",
                                json_text(n->configs[i]));
        if (is_known && n->is_finished_folder[i] && n->files[i].is_sequence &&
            n->files[i].summary.is_sized)
            json_object_set_new(item, "folder_size",
                                json_u64(n->files[i].summary.bytes));
    }
    for (size_t i = 0; n->job.err == ERR_OK && i < n->len; i++)
        if (!n->files[i].is_found &&
            has_text(json_array_get(items, i), "format", "hash_seq"))
            mark_parts_of_deleted(items, i);
    reply_page(c, items, n->next[0] != '\0' ? n->next : NULL);
}

void reply_transfer_page(struct call *c, json_t *items, const char *next)
{
    struct names_job *n;

    if (json_array_size(items) == 0) {
        reply_page(c, items, next);
        return;
    }
    n = call_job(c, sizeof *n, names_run, names_release);
    if (n == NULL) {
        json_decref(items);
        return;
    }
    n->items = items;
    snprintf(n->next, sizeof n->next, "%s", next != NULL ? next : "");
    n->len = json_array_size(items);
    n->files = calloc(n->len, sizeof *n->files);
    n->images = calloc(n->len, sizeof *n->images);
    n->configs = calloc(n->len, sizeof *n->configs);
    n->is_finished_folder = calloc(n->len, sizeof *n->is_finished_folder);
    n->unsized = calloc(n->len, sizeof *n->unsized);
    if (n->files == NULL || n->images == NULL || n->configs == NULL ||
        n->is_finished_folder == NULL || n->unsized == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    for (size_t i = 0; i < n->len; i++) {
        const json_t *item = json_array_get(items, i);
        const char *hash = json_string_value(json_object_get(item, "hash"));

        n->is_finished_folder[i] = has_text(item, "format", "hash_seq") &&
                                   has_text(item, "state", "completed");
        /* An import may not have a hash yet. */
        if (hash != NULL)
            (void)!hash_parse(hash, &n->files[i].summary.hash);
    }
    call_run_any(c, names_answered);
}
