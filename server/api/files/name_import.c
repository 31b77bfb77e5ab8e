/* For each batch of names:
 *
 *     read -> describe the collections -> write the entries -> advance the position
 *
 * A crash or a failure repeats at most one batch, whose existing entries then stay as they are. */
#include "server/api/files/name_import.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/text.h"
#include "documents/renew.h"
#include "server/api/files/describe.h"
#include "server/files/files.h"
#include "server/node/node.h"
#include "store/file_list/old_names.h"

#define RETRY_MS 5000
#define DESCRIBERS 8 /* each can have a large collection in memory */

/* Takes one name of the batch after the other. */
struct describer {
    struct name_import *import;
    struct file_entry *entry;
};

struct name_import {
    struct node *node;
    struct cluster_files *files;
    void (*progress)(void);  /* NULL after the first attempt */
    struct old_names *batch; /* NULL: the import is not running */
    struct describer describers[DESCRIBERS];
    size_t next; /* the first name of the batch that no describer has taken */
    size_t waiting; /* describers, or writes */
    enum err err;   /* the first one of the batch */
    enum err logged;
    uint64_t names, unfit; /* of the finished batches */
    uint64_t retry_ms;     /* by the loop's clock; 0: no retry is due */
    bool has_written, is_closing;
};

static void read_batch(struct name_import *im);

static void log_result(struct name_import *im, enum err e)
{
    if (e != ERR_OK && e != im->logged)
        log_warn(LOG_NODE,
                 "cannot add the names of the earlier version to the list of "
                 "files: %s; the node keeps their content, and tries again",
                 err_text(e));
    im->logged = e;
    if (e == ERR_OK && im->names > 0)
        log_info(LOG_NODE,
                 "the names and tags of the earlier version are now in the "
                 "list of files (%" PRIu64 ")",
                 im->names);
    if (e == ERR_OK && im->unfit > 0)
        log_warn(LOG_NODE,
                 "some tags and names work only on this node (%" PRIu64
                 "), because a file cannot have such a name, or because their "
                 "content is not a complete file or folder; `firn tags` lists "
                 "all tags",
                 im->unfit);
}

static void end_run(struct name_import *im, enum err e)
{
    free(im->batch);
    im->batch = NULL;
    if (im->is_closing)
        return;
    if (im->has_written)
        file_list_report_replacement(im->files);
    im->has_written = false;
    im->retry_ms = e != ERR_OK ? loop_now_ms(im->node->loop) + RETRY_MS : 0;
    log_result(im, e);
}

static void note_error(struct name_import *im, enum err e)
{
    if (im->err == ERR_OK)
        im->err = e;
}

static void report_progress(const struct name_import *im)
{
    if (im->progress != NULL)
        im->progress();
}

static void on_stepped(enum err e, void *arg)
{
    struct name_import *im = arg;

    report_progress(im);
    if (e == ERR_OK && !im->is_closing)
        read_batch(im);
    else
        end_run(im, e);
}

/* ---- writing --------------------------------------------------------------------*/

static enum err advance_position(struct db *db, void *arg)
{
    return old_names_advance(db, ((struct name_import *)arg)->batch->last);
}

static void count_batch(struct name_import *im)
{
    const struct old_names *batch = im->batch;

    im->unfit += batch->unfit;
    for (size_t i = 0; i < batch->len; i++) {
        im->names += batch->puts[i].entry.kind != FILE_DELETED;
        im->unfit += batch->puts[i].entry.kind == FILE_DELETED;
    }
}

static void on_written(enum err e, void *arg)
{
    struct name_import *im = arg;

    im->has_written |= e == ERR_OK;
    /* No repetition helps if the name has a newer entry, or its content is gone or impossibly large. */
    if (e != ERR_EXISTS && e != ERR_NOT_FOUND && e != ERR_INVALID)
        note_error(im, e);
    if (--im->waiting > 0)
        return;
    if (im->err != ERR_OK) {
        end_run(im, im->err);
        return;
    }
    count_batch(im);
    store_step(im->node->store, STORE_WRITE, advance_position, on_stepped, im);
}

/* With any file name, `firn get` writes a folder under its stored paths, as it always did. */
static void complete_file_name(struct file_entry *entry)
{
    const char *last = path_last_part(entry->name);

    if (entry->kind == FILE_FOLDER && entry->file_name[0] == '\0')
        snprintf(entry->file_name, sizeof entry->file_name, "%s", last);
    else if (entry->kind == FILE_PLAIN && strcmp(entry->file_name, last) == 0)
        entry->file_name[0] = '\0';
}

static void write_batch(struct name_import *im)
{
    im->waiting = 1;
    for (size_t i = 0; i < im->batch->len && im->err == ERR_OK; i++) {
        struct file_put *put = &im->batch->puts[i];
        struct file_entry *entry = &put->entry;

        if (entry->kind == FILE_DELETED)
            continue;
        complete_file_name(entry);
        im->waiting++;
        store_files_write(im->node->store, put, on_written, im);
    }
    on_written(ERR_EXISTS, im);
}

/* ---- collections ----------------------------------------------------------------*/

static void describe_next(struct describer *d);

/* A collection with damaged or missing parts remains a folder of the estimated size. */
static void on_described(enum err e, void *arg)
{
    struct describer *d = arg;

    if (e == ERR_PARSE)
        d->entry->kind = FILE_DELETED; /* a mere list of hashes: skip it */
    else if (e != ERR_NOT_FOUND && e != ERR_CORRUPT && e != ERR_IO)
        note_error(d->import, e);
    report_progress(d->import);
    describe_next(d);
}

static void describe_next(struct describer *d)
{
    struct name_import *im = d->import;

    if (im->is_closing)
        note_error(im, ERR_CLOSED);
    while (im->err == ERR_OK && im->next < im->batch->len) {
        d->entry = &im->batch->puts[im->next++].entry;
        if (d->entry->kind == FILE_FOLDER) {
            file_describe(im->node->store, d->entry, DESCRIBE_COLLECTION,
                          on_described, d);
            return;
        }
    }
    if (--im->waiting == 0)
        write_batch(im);
}

static void describe_batch(struct name_import *im)
{
    im->next = 0;
    im->err = ERR_OK;
    im->waiting = DESCRIBERS;
    for (size_t i = 0; i < DESCRIBERS; i++) {
        im->describers[i].import = im;
        describe_next(&im->describers[i]);
    }
}

/* ---- reading --------------------------------------------------------------------*/

static enum err read_names(struct db *db, void *arg)
{
    return old_names_read(db, ((struct name_import *)arg)->batch);
}

static enum err end_import(struct db *db, void *arg)
{
    return old_names_end(db);
}

static void on_read(enum err e, void *arg)
{
    struct name_import *im = arg;
    const struct node *n = im->node;

    if (e != ERR_OK || im->is_closing)
        end_run(im, e == ERR_NOT_FOUND ? ERR_OK : e);
    else if (im->batch->last[0] == '\0' || node_is_consumer(n, &n->key.id))
        store_step(n->store, STORE_WRITE, end_import, on_stepped, im);
    else if (file_list_home(im->files) == 0)
        end_run(im, ERR_BUSY); /* the list is moving to another cluster */
    else
        describe_batch(im);
}

static void read_batch(struct name_import *im)
{
    im->batch->self = im->node->key.id;
    im->batch->is_clock_set = clock_wall_ms() * 1000 >= CLOCK_WATCH_FIRST;
    store_step(im->node->store, STORE_READ, read_names, on_read, im);
}

/* ---- life -----------------------------------------------------------------------*/

static void begin_run(struct name_import *im)
{
    im->retry_ms = 0;
    im->batch = malloc(sizeof *im->batch);
    if (im->batch != NULL)
        read_batch(im);
    else
        end_run(im, ERR_NOMEM);
}

enum err name_import_new(struct node *n, struct cluster_files *files,
                         void (*progress)(void), struct name_import **out)
{
    struct name_import *im = calloc(1, sizeof *im);

    if (im == NULL)
        return ERR_NOMEM;
    im->node = n;
    im->files = files;
    im->progress = progress;
    begin_run(im);
    while (im->batch != NULL)
        loop_run_once(n->loop, 100);
    im->progress = NULL;
    *out = im;
    return ERR_OK;
}

void name_import_tick(struct name_import *im)
{
    if (im->retry_ms != 0 && loop_now_ms(im->node->loop) >= im->retry_ms)
        begin_run(im);
}

void name_import_close(struct name_import *im)
{
    if (im == NULL)
        return;
    im->is_closing = true;
    im->retry_ms = 0;
    while (im->batch != NULL)
        loop_run_once(im->node->loop, 100);
}

void name_import_free(struct name_import *im)
{
    assert(im == NULL || im->batch == NULL);
    free(im);
}
