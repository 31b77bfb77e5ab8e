/* Rule 1 takes these steps:
 *
 *     describe the content -> find its file name -> write the file of the tag -> that of the name
 *
 * The labels are stored before, so a failure leaves them, and the repeated request writes the files. */
#include "server/api/files/tag_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "server/api/files/describe.h"
#include "server/daemon.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/modules.h"
#include "server/http/job.h"
#include "server/node/consumers.h"
#include "store/named/hold_kinds.h"

/* Of an ephemeral member, for each file. Both waits of a request fit the default http.request_timeout. */
#define COPIES_WAIT_MS 10000

struct rule_write {
    struct daemon *daemon;
    struct node_id self; /* for the store thread */
    struct labelled_content content;
    struct file_entry described;
    struct file_put put;
    struct copies_wait copies;
    bool is_tag_due, is_name_due;
    bool has_retried;
    file_list_done_fn *ended; /* of one write */
    file_list_done_fn *done;
    void *arg;
};

static const struct errmsg no_message;

static bool has_list(const struct daemon *d)
{
    return !node_is_consumer(d->node, &d->node->key.id);
}

static bool is_allowed(const char *name)
{
    return file_name_fault(slice_of_string(name)) == NULL &&
           hold_parse_tag(name, NULL) == HOLD_TAG;
}

/* Returns NULL after `done` has run. */
static struct rule_write *new_write(struct daemon *d, file_list_done_fn *done,
                                    void *arg)
{
    struct rule_write *w = calloc(1, sizeof *w);

    if (w == NULL) {
        done(ERR_NOMEM, &no_message, arg);
        return NULL;
    }
    w->daemon = d;
    w->self = d->node->key.id;
    w->put.test_arg = w;
    w->done = done;
    w->arg = arg;
    return w;
}

static void end_write(struct rule_write *w, enum err e, const struct errmsg *em)
{
    w->done(e, em, w->arg);
    free(w);
}

static void submit(struct rule_write *w);

/* ERR_CLOSED also means that the node has just changed its cluster. */
static void on_submitted(enum err e, const struct errmsg *em, void *arg)
{
    struct rule_write *w = arg;

    if (e == ERR_CLOSED && !w->has_retried) {
        w->has_retried = true;
        submit(w);
    } else {
        w->ended(e, em, w);
    }
}

/* The store can call back after the list has been freed. */
static void submit(struct rule_write *w)
{
    if (w->daemon->files != NULL)
        file_list_write(w->daemon->files, &w->put, on_submitted, w);
    else
        w->ended(ERR_CLOSED, &no_message, w);
}

/* ---- rule 1 ---------------------------------------------------------------------*/

/* On the store thread. */
static enum err test_is_outdated(const struct file_entry *current, void *arg)
{
    const struct rule_write *w = arg;
    uint64_t requested_ms = w->content.requested_ms;

    if (current == NULL)
        return ERR_OK;
    if (requested_ms != 0 && current->time_ms > requested_ms &&
        !node_id_equal(&current->writer, &w->self))
        return ERR_EXISTS;
    return file_entry_has_same_content(current, &w->described) ? ERR_EXISTS
                                                               : ERR_OK;
}

static bool is_skipped(enum err e)
{
    return e == ERR_EXISTS || e == ERR_MISMATCH || e == ERR_CONFLICT ||
           e == ERR_NOT_FOUND || e == ERR_PARSE || e == ERR_ACCESS;
}

static void fail_write(struct rule_write *w, enum err e, const char *name,
                       const struct errmsg *cause)
{
    struct errmsg em = {0};

    err_set(&em, "The content is stored, but the file %s was not written: %s",
            manifest_show(slice_of_string(name)).text,
            cause->text[0] != '\0' ? cause->text : err_text(e));
    end_write(w, e, &em);
}

/* A download gets the name that the content was stored with. A folder without a file name would be
 * downloaded under the name of the file instead of its own paths. */
static void set_names(struct file_entry *entry, const char *name)
{
    const char *last = path_last_part(name);

    snprintf(entry->name, sizeof entry->name, "%s", name);
    if (entry->kind == FILE_FOLDER && entry->file_name[0] == '\0')
        snprintf(entry->file_name, sizeof entry->file_name, "%s", last);
    else if (entry->kind == FILE_PLAIN && strcmp(entry->file_name, last) == 0)
        entry->file_name[0] = '\0';
}

static void write_next(struct rule_write *w)
{
    bool is_tag = w->is_tag_due;

    if (!is_tag && !w->is_name_due) {
        end_write(w, ERR_OK, &no_message);
        return;
    }
    w->is_tag_due = false;
    w->is_name_due &= is_tag;
    w->put.entry = w->described;
    w->put.tag = is_tag ? &w->content.tag : NULL;
    set_names(&w->put.entry, is_tag ? w->content.tag.name : w->content.name);
    submit(w);
}

/* These requests promise only a local result, so they succeed without the copies. */
static void on_copies(struct copies_wait *wait, enum err e)
{
    struct rule_write *w = LIST_ENTRY(wait, struct rule_write, copies);

    if (e != ERR_OK)
        log_warn(LOG_STORE,
                 "the file %s has only %zu of %zu copies on permanent members",
                 manifest_show(slice_of_string(w->put.entry.name)).text,
                 wait->waiter.confirmed, wait->waiter.needed);
    write_next(w);
}

static void on_written(enum err e, const struct errmsg *em, void *arg)
{
    struct rule_write *w = arg;
    struct file_copies *copies = w->daemon->fleet->file_copies;

    if (e == ERR_OK && copies != NULL && file_copies_must_wait(copies)) {
        w->copies.done = on_copies;
        file_copies_wait(copies, &w->put.entry, COPIES_WAIT_MS, &w->copies);
    } else if (e == ERR_OK || is_skipped(e)) {
        write_next(w);
    } else {
        fail_write(w, e, w->put.entry.name, em);
    }
}

static void end_before_writing(struct rule_write *w, enum err e)
{
    if (is_skipped(e))
        end_write(w, ERR_OK, &no_message);
    else
        fail_write(w, e, w->is_tag_due ? w->content.tag.name : w->content.name,
                   &no_message);
}

static void on_names(enum err e, const struct store_item *items, size_t len,
                     bool more, void *arg)
{
    struct rule_write *w = arg;

    if (e != ERR_OK) {
        end_before_writing(w, e);
        return;
    }
    if (items->names_len > 0)
        memcpy(w->described.file_name, items->names->ptr, items->names->len);
    write_next(w);
}

static void on_described(enum err e, void *arg)
{
    struct rule_write *w = arg;
    char *file_name = w->described.file_name;

    if (e != ERR_OK) {
        end_before_writing(w, e);
        return;
    }
    if (*file_name == '\0')
        memcpy(file_name, w->content.name, sizeof w->content.name);
    if (*file_name == '\0' && !w->content.is_new_blob)
        store_stat(w->daemon->node->store, &w->content.tag.hash, on_names, w);
    else
        write_next(w);
}

void tag_rules_write(struct daemon *d, const struct labelled_content *content,
                     file_list_done_fn *done, void *arg)
{
    const struct store_tag *tag = &content->tag;
    bool is_tag_due = is_allowed(tag->name);
    bool is_name_due =
        is_allowed(content->name) && strcmp(content->name, tag->name) != 0;
    struct rule_write *w;

    _Static_assert(STORE_NAME_MAX == MANIFEST_PART_MAX, "both are file names");
    if (!(is_tag_due || is_name_due) || !has_list(d)) {
        done(ERR_OK, &no_message, arg);
        return;
    }
    w = new_write(d, done, arg);
    if (w == NULL)
        return;
    w->content = *content;
    w->is_tag_due = is_tag_due;
    w->is_name_due = is_name_due;
    w->described.hash = tag->hash;
    w->put.test = test_is_outdated;
    w->put.keeps_tag = true;
    w->ended = on_written;
    if (content->is_new_blob) {
        w->described.kind = FILE_PLAIN;
        w->described.size = content->size;
        on_described(ERR_OK, w);
        return;
    }
    file_describe(d->node->store, &w->described,
                  tag->is_sequence ? DESCRIBE_COLLECTION : DESCRIBE_BLOB,
                  on_described, w);
}

void tag_rules_write_upload(struct daemon *d,
                            const struct upload_target *target,
                            const struct store_added *added,
                            file_list_done_fn *done, void *arg)
{
    struct labelled_content content = {.tag.hash = added->hash,
                                       .is_new_blob = added->created,
                                       .size = added->size};

    if (target->keep != STORE_KEEP_CACHE) {
        memcpy(content.tag.name, target->tag, sizeof content.tag.name);
        memcpy(content.name, target->name, target->name_len);
    }
    tag_rules_write(d, &content, done, arg);
}

struct transfer_waiter {
    store_done_fn *done;
    void *arg;
};

static void on_transfer_written(enum err e, const struct errmsg *em, void *arg)
{
    struct transfer_waiter *waiter = arg;

    waiter->done(e, waiter->arg);
    free(waiter);
}

/* A slow download must not replace a file that another member has written meanwhile. */
void tag_rules_write_transfer(const struct transfer_labels *labels,
                              store_done_fn *done, void *done_arg, void *arg)
{
    struct transfer_waiter *waiter = malloc(sizeof *waiter);
    struct labelled_content content = {
        .tag = {.hash = labels->hash, .is_sequence = labels->is_sequence},
        .requested_ms = labels->created_ms};

    if (waiter == NULL) {
        done(ERR_NOMEM, done_arg);
        return;
    }
    *waiter = (struct transfer_waiter){done, done_arg};
    snprintf(content.tag.name, sizeof content.tag.name, "%s", labels->tag);
    snprintf(content.name, sizeof content.name, "%s", labels->name);
    tag_rules_write(arg, &content, on_transfer_written, waiter);
}

/* ---- rule 2 ---------------------------------------------------------------------*/

/* On the store thread. */
static enum err test_is_own(const struct file_entry *current, void *arg)
{
    const struct rule_write *w = arg;

    return current != NULL && node_id_equal(&current->writer, &w->self) &&
                   (hash_equal(&current->hash, &w->described.hash) ||
                    (w->put.tag != NULL &&
                     hash_equal(&current->hash, &w->put.tag->hash)))
               ? ERR_OK
               : ERR_NOT_FOUND;
}

static void on_deleted(enum err e, const struct errmsg *em, void *arg)
{
    end_write(arg, is_skipped(e) ? ERR_NOT_FOUND : e, em);
}

void tag_rules_delete(struct daemon *d, const char *name, const struct hash *h,
                      const struct store_tag *tag, file_list_done_fn *done,
                      void *arg)
{
    struct rule_write *w;

    if (file_name_fault(slice_of_string(name)) != NULL || !has_list(d)) {
        done(ERR_NOT_FOUND, &no_message, arg);
        return;
    }
    w = new_write(d, done, arg);
    if (w == NULL)
        return;
    if (tag != NULL) {
        w->content.tag = *tag;
        w->put.tag = &w->content.tag;
    }
    w->described.hash = *h;
    snprintf(w->put.entry.name, sizeof w->put.entry.name, "%s", name);
    w->put.test = test_is_own;
    w->put.keeps_tag = tag == NULL;
    w->ended = on_deleted;
    submit(w);
}

/* ---- the response -----------------------------------------------------------------*/

void tag_rules_finish_job(enum err e, const struct errmsg *em, void *arg)
{
    struct http_job *job = arg;

    if (e != ERR_OK && job_is_open(job))
        job->em = *em;
    job_finish(job, e);
}
