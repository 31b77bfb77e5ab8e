/* Adds the names of files, folders and images to a page of transfers. No collection is opened, because
 * clients poll this list while the disk is busy. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue.h"
#include "server/api/files/files.h"
#include "server/daemon.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct names_job {
    struct http_job job;
    json_t *items;
    char next[64];                       /* "": this is the last page */
    struct store_file *files;            /* for each item */
    char (*images)[2 * IMAGE_NAME_SIZE]; /* likewise: "NAME:VERSION", or "" */
    size_t len;
};

static void names_run(void *arg)
{
    struct names_job *n = arg;

    for (size_t i = 0; i < n->len; i++) {
        const struct image *im = catalogue_find_hash(n->job.daemon->images,
                                                     &n->files[i].summary.hash);

        if (im != NULL)
            snprintf(n->images[i], sizeof n->images[i], "%s:%s", im->name,
                     im->version);
    }
    store_describe_files(n->job.node->store, n->files, n->len, job_done, n);
}

static void names_release(void *arg)
{
    struct names_job *n = arg;

    files_free(n->files, n->len);
    free(n->images);
    json_decref(n->items);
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
    }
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
    if (n->files == NULL || n->images == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    for (size_t i = 0; i < n->len; i++) {
        const char *hash = json_string_value(
            json_object_get(json_array_get(items, i), "hash"));

        /* An import may not have a hash yet. */
        if (hash != NULL)
            (void)!hash_parse(hash, &n->files[i].summary.hash);
    }
    call_run_any(c, names_answered);
}
