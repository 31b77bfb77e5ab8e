#include "transfers/transfer_import.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "transfers/transfer_int.h"

const char *import_phase_name(enum import_phase p)
{
    static const char *const names[] = {
        "",          "preparing",  "waiting",  "downloading",
        "unpacking", "converting", "fetching", "publishing"};

    return names[p];
}

/* ---- for the other files of this folder ---------------------------------*/

bool transfer_lacks_hash(const struct transfer *t)
{
    return t->import != NULL && t->import->phase < IMPORT_FETCHING;
}

bool transfer_is_publishing(const struct transfer *t)
{
    return t->import != NULL && t->import->phase == IMPORT_PUBLISHING;
}

void transfer_run_import(struct transfer *t)
{
    t->hash = (struct hash){0};
    t->has_base = false;
    transfer_import_set_phase(t->importer, IMPORT_PREPARING);
    t->importer->run(t->importer);
}

void transfer_poll_import(struct transfer *t)
{
    struct import_progress p = {0};

    t->import_wait = p.wait;
    if (t->importer == NULL || !t->importer->poll(t->importer, &p))
        return;
    t->import_wait = p.wait;
    t->fetched += p.received_bytes;
    t->sources.tally.wire += p.received_bytes;
    t->transfers->stats.import_bytes += p.received_bytes;
    /* Until the origin responds, the figures of an earlier attempt stay. */
    if (p.total_bytes == 0 && p.done_bytes == 0)
        return;
    t->size_known = p.total_bytes > 0;
    t->size = p.total_bytes > p.done_bytes ? p.total_bytes : p.done_bytes;
    t->shown = p.done_bytes;
}

void transfer_publish_import(struct transfer *t)
{
    if (t->importer == NULL)
        return;
    transfer_import_set_phase(t->importer, IMPORT_PUBLISHING);
    t->importer->publish(t->importer);
}

void transfer_stop_import(struct transfer *t)
{
    if (t->importer != NULL)
        t->importer->stop(t->importer);
    t->import->phase = IMPORT_IDLE;
    t->import->has_holder = false;
}

void transfer_end_import(struct transfer *t)
{
    struct blobs_stats *stats = &t->transfers->stats;
    struct transfer_importer *i = t->importer;

    stats->imports_completed += t->state == TRANSFER_COMPLETED;
    stats->imports_failed += t->state == TRANSFER_FAILED;
    stats->imports_cancelled += t->state == TRANSFER_CANCELLED;
    if (i == NULL)
        return;
    transfer_import_detach(i);
    i->ended(i);
}

/* ---- for the importer ---------------------------------------------------*/

static void set_name(struct transfer *t, const char *name)
{
    if (store_name_is_valid(name, strlen(name)))
        snprintf(t->name, sizeof t->name, "%s", name);
}

enum err transfer_import_attach(struct transfers *ts, uint64_t id,
                                struct transfer_importer *i, const char *name)
{
    struct transfer *t = map_get(&ts->by_id, &id);

    if (t == NULL || t->import == NULL || t->importer != NULL ||
        t->state >= TRANSFER_COMPLETED)
        return ERR_NOT_FOUND;
    t->importer = i;
    i->transfer = t;
    i->shown = t->import;
    i->created_ms = t->created_ms;
    set_name(t, name);
    i->limit(i, &t->own);
    loop_defer(ts->cfg.loop, &ts->tidy);
    return ERR_OK;
}

void transfer_import_detach(struct transfer_importer *i)
{
    if (i->transfer != NULL)
        i->transfer->importer = NULL;
    i->transfer = NULL;
    i->shown = NULL;
}

void transfers_fail_detached_imports(struct transfers *ts,
                                     const struct errmsg *em)
{
    LIST_FOREACH (it, tmp, &ts->imports) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, import_node);

        if (t->importer == NULL && t->state < TRANSFER_COMPLETED)
            transfer_end(t, TRANSFER_FAILED, ERR_NOT_FOUND, em);
    }
}

void transfer_import_set_phase(struct transfer_importer *i,
                               enum import_phase phase)
{
    assert(i->transfer->state == TRANSFER_RUNNING);
    transfer_refresh(i->transfer);
    i->shown->phase = phase;
    i->shown->has_holder &= phase == IMPORT_WAITING;
    transfers_notify(i->transfer);
}

void transfer_import_save(struct transfer_importer *i)
{
    transfer_save(i->transfer);
}

void transfer_import_found(struct transfer_importer *i, const struct hash *hash,
                           const struct node_id *source,
                           const struct hash *base)
{
    struct transfer *t = i->transfer;
    struct node_addr node;

    assert(t->state == TRANSFER_RUNNING && transfer_lacks_hash(t));
    t->import->phase = IMPORT_FETCHING;
    t->import->has_holder = false;
    t->hash = *hash;
    t->has_base = base != NULL && !hash_equal(base, hash);
    if (t->has_base)
        t->base = *base;
    /* From now on the figures describe the blob instead of the file at the origin. */
    t->size = t->shown = t->held_before = 0;
    t->size_known = false;
    t->samples_len = 0;
    t->is_name_due = t->name[0] != '\0';
    if (t->keep != TRANSFER_KEEP_CACHE)
        store_keep(t->transfers->cfg.store, hash);
    if (source != NULL && sources_find(&t->sources, source) == t->sources.len) {
        node_addr_init(&node, source);
        /* Without this source, the search may still find the node. */
        (void)!sources_add(&t->sources, &node);
    }
    transfer_look_up(t);
}

void transfer_import_complete(struct transfer_importer *i)
{
    assert(transfer_is_publishing(i->transfer));
    transfer_end(i->transfer, TRANSFER_COMPLETED, ERR_OK, NULL);
}

void transfer_import_fail(struct transfer_importer *i, enum err e,
                          const struct errmsg *em)
{
    struct transfer *t = i->transfer;

    if (e == ERR_UNREACHABLE && t->state == TRANSFER_RUNNING &&
        transfer_lacks_hash(t) && (t->fetched > 0 || t->is_restored))
        transfer_fail(t, e, em);
    else
        transfer_end(t, TRANSFER_FAILED, e, em);
}

const struct transfer_import *transfers_find_import(struct transfers *ts,
                                                    const char *key,
                                                    struct hash *hash,
                                                    uint64_t *ended_ms)
{
    for (struct list *it = ts->imports.prev; it != &ts->imports;
         it = it->prev) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, import_node);

        if (t->state == TRANSFER_COMPLETED &&
            strcmp(t->import->saved.key, key) == 0) {
            *hash = t->hash;
            *ended_ms = t->ended_ms;
            return t->import;
        }
    }
    return NULL;
}

uint64_t transfers_find_image_import(struct transfers *ts, const char *image)
{
    for (struct list *it = ts->imports.prev; it != &ts->imports;
         it = it->prev) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, import_node);

        if (strcmp(t->import->saved.image, image) == 0)
            return t->id;
    }
    return 0;
}

static bool is_same_import(const struct store_import *a,
                           const struct store_import *b)
{
    return strcmp(a->image, b->image) == 0 &&
           (a->image[0] != '\0' || strcmp(a->url, b->url) == 0);
}

static bool is_imported_later(struct transfers *ts,
                              const struct transfer *failed)
{
    for (struct list *it = failed->import_node.next; it != &ts->imports;
         it = it->next) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, import_node);

        if (t->state == TRANSFER_COMPLETED &&
            is_same_import(&t->import->saved, &failed->import->saved))
            return true;
    }
    return false;
}

uint64_t transfers_failed_import_ms(struct transfers *ts)
{
    uint64_t latest_ms = 0;

    /* The newest come first, so that most failures need no search. */
    for (struct list *it = ts->imports.prev; it != &ts->imports;
         it = it->prev) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, import_node);

        if (t->state == TRANSFER_FAILED && t->ended_ms > latest_ms &&
            !is_imported_later(ts, t))
            latest_ms = t->ended_ms;
    }
    return latest_ms;
}
