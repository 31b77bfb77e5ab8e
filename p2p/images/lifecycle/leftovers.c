/* A pass has three steps:
 *
 *     list the automatic copies without a hold; the pass ends if all have listed versions
 *     -> read the newest entry of every version's key, including tombstones
 *     -> remove each copy whose content has only deleted versions
 *
 * No event reports the end of every hold, so passes repeat at growing intervals. */
#include "images/lifecycle/leftovers.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "images/catalogue_int.h"
#include "store/doc.h"
#include "store/named/automatic.h"

#define UNDO_MS UINT64_C(86400000)
#define PAUSE_FIRST_MS 2000
#define PAUSE_MAX_MS 600000
#define PAGE_KEYS 128 /* read in one step */

struct leftover {
    struct hash hash;
    char name[IMAGE_NAME_SIZE]; /* of a deleted version; "": none was found */
    char version[IMAGE_NAME_SIZE];
    bool stays;
};

struct version_entry {
    char key[CATALOGUE_KEY_MAX + 1];
    bool is_tombstone;
    uint64_t written_ms; /* by the wall clock of its author */
};

/* The store thread has the pass during a step. */
struct leftover_pass {
    struct leftovers *owner;
    struct node_id doc;
    int64_t doc_number;
    uint64_t max_used_ms, max_deleted_ms; /* wall clock */
    struct map copies;                    /* hash -> struct leftover */
    struct buf key;                       /* that was read last */
    struct version_entry page[PAGE_KEYS];
    size_t page_len;
    size_t position; /* in `copies` */
    const struct leftover *removing;
};

/* A tombstone in an outdated catalogue may have been undone. */
static bool is_reliable(const struct catalogue *c)
{
    return c->has_doc && !docs_is_changing(c->cfg.docs) &&
           catalogue_has_caught_up(c);
}

static bool may_continue(const struct leftover_pass *p)
{
    const struct leftovers *l = p->owner;

    return !l->is_closed && is_reliable(l->catalogue) &&
           node_id_equal(&p->doc, &l->catalogue->doc);
}

static bool is_wanted(const struct leftovers *l, const struct hash *h)
{
    return catalogue_find_hash(l->catalogue, h) != NULL ||
           l->is_needed(h, l->arg);
}

static void end_pass(struct leftover_pass *p)
{
    struct leftover *copy;

    for (size_t it = 0; (copy = map_next(&p->copies, &it, NULL)) != NULL;)
        free(copy);
    map_clear(&p->copies);
    buf_clear(&p->key);
    p->owner->pass = NULL;
    free(p);
}

/* ---- removing -------------------------------------------------------------*/

static void remove_next(struct leftover_pass *p);

static void on_removed(enum err e, void *arg)
{
    struct leftover_pass *p = arg;
    const struct leftover *copy = p->removing;

    if (e == ERR_OK)
        log_info(LOG_IMAGES,
                 "image %s:%s: removed the copy of this deleted version",
                 copy->name, copy->version);
    else if (e == ERR_NOT_FOUND)
        store_unmark_automatic(p->owner->store, &copy->hash);
    if (e != ERR_NOMEM && may_continue(p))
        remove_next(p);
    else
        end_pass(p);
}

static void remove_next(struct leftover_pass *p)
{
    const struct leftover *copy;

    while ((copy = map_next(&p->copies, &p->position, NULL)) != NULL) {
        if (copy->stays || *copy->name == '\0' ||
            is_wanted(p->owner, &copy->hash))
            continue;
        p->removing = copy;
        store_remove_automatic(p->owner->store, &copy->hash, p->max_used_ms,
                               on_removed, p);
        return;
    }
    end_pass(p);
}

/* ---- finding the tombstones -----------------------------------------------*/

static enum err add_entry(const struct doc_entry *e, void *arg)
{
    struct leftover_pass *p = arg;
    struct version_entry *v = &p->page[p->page_len++];

    *v = (struct version_entry){.is_tombstone = e->size == 0,
                                .written_ms = e->timestamp / 1000};
    if (e->key.len < sizeof v->key && memchr(e->key.ptr, 0, e->key.len) == NULL)
        memcpy(v->key, e->key.ptr, e->key.len);
    return ERR_OK;
}

/* The last page is not full. */
static enum err read_page(struct db *db, void *arg)
{
    const struct slice prefix = {(const uint8_t *)IMAGE_KEY, strlen(IMAGE_KEY)};
    struct leftover_pass *p = arg;
    enum err e = ERR_OK;

    p->page_len = 0;
    while (e == ERR_OK && p->page_len < PAGE_KEYS) {
        e = doc_previous_key(db, p->doc_number, prefix, &p->key);
        if (e == ERR_NOT_FOUND)
            return ERR_OK;
        if (e == ERR_OK)
            e = doc_newest(db, p->doc_number,
                           (struct slice){p->key.ptr, p->key.len}, NULL,
                           add_entry, p);
    }
    return e;
}

/* The cluster may still undo a deletion that is unconfirmed, or whose version a channel names. */
static void apply_entry(struct leftover_pass *p, const struct version_entry *v)
{
    struct catalogue *c = p->owner->catalogue;
    struct catalogue_record r = {0};
    struct leftover *copy;

    memcpy(r.key, v->key, sizeof r.key);
    entry_parse_key(&r);
    copy = r.kind == ENTRY_IMAGE ? map_get(&p->copies, &r.image.hash) : NULL;
    if (copy == NULL)
        return;
    memcpy(copy->name, r.image.name, sizeof copy->name);
    memcpy(copy->version, r.image.version, sizeof copy->version);
    copy->stays |= !v->is_tombstone || v->written_ms > p->max_deleted_ms ||
                   catalogue_removal(c, &r.image) != NULL ||
                   catalogue_is_promoted(c, &r.image);
}

static void on_page(enum err e, void *arg);

static void apply_page(enum err e, void *arg)
{
    struct leftover_pass *p = arg;

    if (e != ERR_OK || !may_continue(p)) {
        end_pass(p);
        return;
    }
    for (size_t i = 0; i < p->page_len; i++)
        apply_entry(p, &p->page[i]);
    if (p->page_len == PAGE_KEYS)
        store_step(p->owner->store, STORE_READ, read_page, on_page, p);
    else
        remove_next(p);
}

/* The records in memory must be at least as new as the page. */
static void on_page(enum err e, void *arg)
{
    struct leftover_pass *p = arg;

    if (e == ERR_OK)
        catalogue_sync(p->owner->catalogue, apply_page, p);
    else
        end_pass(p);
}

/* ---- listing the copies ---------------------------------------------------*/

static enum err add_copy(const struct hash *h, void *arg)
{
    struct leftover_pass *p = arg;
    struct leftover *copy = calloc(1, sizeof *copy);

    if (copy == NULL || map_set(&p->copies, h, copy) != ERR_OK) {
        free(copy);
        return ERR_NOMEM;
    }
    copy->hash = *h;
    return ERR_OK;
}

static enum err list_copies(struct db *db, void *arg)
{
    struct leftover_pass *p = arg;
    enum err e = doc_find_number(db, &p->doc, &p->doc_number);

    return e == ERR_OK ? automatic_walk(db, p->max_used_ms, add_copy, p) : e;
}

static bool has_unwanted(const struct leftover_pass *p)
{
    const struct leftover *copy;

    for (size_t it = 0; (copy = map_next(&p->copies, &it, NULL)) != NULL;)
        if (!is_wanted(p->owner, &copy->hash))
            return true;
    return false;
}

static void on_copies(enum err e, void *arg)
{
    struct leftover_pass *p = arg;

    if (e == ERR_OK && may_continue(p) && has_unwanted(p))
        store_step(p->owner->store, STORE_READ, read_page, on_page, p);
    else
        end_pass(p);
}

/* The release of a replica counts as a use. A member therefore waits for a day by its own clock too,
 * even if it was offline, or the clock of the deleting node is slow. */
static void start_pass(struct leftovers *l)
{
    const struct catalogue *c = l->catalogue;
    struct leftover_pass *p = calloc(1, sizeof *p);

    if (p == NULL)
        return;
    p->owner = l;
    p->doc = c->doc;
    p->max_used_ms = clock_wall_ms();
    p->max_deleted_ms = UINT64_MAX;
    if (!catalogue_is_consumer(c))
        p->max_used_ms = p->max_deleted_ms =
            sub_or_zero(p->max_used_ms, UNDO_MS);
    map_init(&p->copies, HASH_SIZE, SIZE_MAX);
    buf_init(&p->key, DOC_KEY_MAX + 1);
    l->pass = p;
    store_step(l->store, STORE_READ, list_copies, on_copies, p);
}

/* ---- scheduling -----------------------------------------------------------*/

void leftovers_tick(struct leftovers *l)
{
    uint64_t now = clock_mono_ms();

    if (l->is_closed || l->pass != NULL || now < l->due_ms ||
        !is_reliable(l->catalogue))
        return;
    l->pause_ms =
        min_u64(max_u64(2 * l->pause_ms, PAUSE_FIRST_MS), PAUSE_MAX_MS);
    l->due_ms = now + l->pause_ms;
    start_pass(l);
}

void leftovers_note_deletion(struct leftovers *l)
{
    l->pause_ms = 0;
    l->due_ms = min_u64(l->due_ms, clock_mono_ms() + PAUSE_FIRST_MS);
}

void leftovers_close(struct leftovers *l)
{
    l->is_closed = true;
    while (l->pass != NULL)
        loop_run_once(l->catalogue->cfg.loop, 100);
}
