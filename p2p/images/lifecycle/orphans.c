/* For each base of each departed member:
 *
 *     collect -> read the newest entry of the doubt's key -> write the doubt, unless it is settled
 *
 * A member may learn of a departure weeks later, and finds the registrations of a full member again
 * after each start. The doubt therefore has the date of the departure. It loses against every later
 * claim or release, including one that has yet to arrive. */
#include "images/lifecycle/orphans.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "images/catalogue_int.h"
#include "images/lifecycle/doubts.h"
#include "store/doc.h"

enum orphan_state { ORPHAN_PENDING, ORPHAN_WRITING, ORPHAN_SETTLED };

struct orphaned_base {
    struct orphans *owner;
    struct hash id; /* in `bases` */
    struct doubt doubt;
    enum orphan_state state;
    bool is_reported; /* the catalogue still has the overlay */
    /* The store thread has these fields during a step. */
    struct node_id doc;
    uint64_t departure_ms;
    bool
        is_superseded; /* the doubt exists, or was released after the departure */
};

/* `*it` is a position in the overlays, or their number plus a position in the leases. */
bool lasting_overlays_next(const struct catalogue *c, size_t *it,
                           struct lasting_overlay *out)
{
    while (*it < c->overlays.len) {
        const struct catalogue_record *r = c->overlays.at[(*it)++];
        const struct registered_overlay *v = r->overlay;

        if (!v->is_ended && !v->is_temporary) {
            *out = (struct lasting_overlay){&r->node, v->name, v->version,
                                            &v->hash, v->path};
            return true;
        }
    }
    while (*it - c->overlays.len < c->leases.len) {
        const struct catalogue_record *r =
            c->leases.at[(*it)++ - c->overlays.len];

        if (r->has_overlay) {
            *out = (struct lasting_overlay){
                &r->node, r->image.name, r->image.version, &r->image.hash, ""};
            return true;
        }
    }
    return false;
}

/* ---- collecting -----------------------------------------------------------*/

/* Returns NULL if memory runs out. */
static struct orphaned_base *get_base(struct orphans *all,
                                      const struct lasting_overlay *v)
{
    struct {
        struct hash version, content;
        struct node_id node;
    } identity = {.content = *v->hash, .node = *v->node};
    struct orphaned_base *b;
    struct hash id;

    catalogue_version_id(v->name, v->version, &identity.version);
    hash_bytes(&identity, sizeof identity, &id);
    b = map_get(&all->bases, &id);
    if (b != NULL)
        return b;
    b = malloc(sizeof *b);
    if (b == NULL || map_set(&all->bases, &id, b) != ERR_OK) {
        free(b);
        return NULL;
    }
    *b = (struct orphaned_base){
        .owner = all, .id = id, .doubt = {.hash = *v->hash, .node = *v->node}};
    snprintf(b->doubt.name, sizeof b->doubt.name, "%s", v->name);
    snprintf(b->doubt.version, sizeof b->doubt.version, "%s", v->version);
    return b;
}

bool orphans_collect(struct orphans *all)
{
    struct lasting_overlay v;
    struct orphaned_base *b;
    size_t known;

    /* The node may have rejoined, or this node may have changed clusters. */
    for (size_t it = 0; (b = map_next(&all->bases, &it, NULL)) != NULL;) {
        b->is_reported = false;
        if (b->state != ORPHAN_WRITING &&
            all->get_departure_ms(&b->doubt.node, all->arg) == 0)
            free(map_remove(&all->bases, &b->id));
    }
    if (catalogue_is_consumer(all->catalogue))
        return false;
    known = all->bases.len;
    for (size_t it = 0; lasting_overlays_next(all->catalogue, &it, &v);)
        if (all->get_departure_ms(v.node, all->arg) != 0 &&
            (b = get_base(all, &v)) != NULL)
            b->is_reported = true;
    return all->bases.len > known;
}

bool orphans_await_doubt(const struct orphans *all, const struct hash *hash)
{
    const struct orphaned_base *b;

    for (size_t it = 0; (b = map_next(&all->bases, &it, NULL)) != NULL;)
        if (b->state != ORPHAN_SETTLED && hash_equal(&b->doubt.hash, hash))
            return true;
    return false;
}

/* ---- writing the doubts ---------------------------------------------------*/

/* ERR_MISMATCH: the doubt needs no write. */
static void end_write(enum err e, void *arg)
{
    struct orphaned_base *b = arg;
    struct orphans *all = b->owner;

    all->calls--;
    b->state =
        e == ERR_OK || e == ERR_MISMATCH ? ORPHAN_SETTLED : ORPHAN_PENDING;
    if (b->state == ORPHAN_SETTLED)
        all->settled(all->arg);
    else
        log_debug(LOG_IMAGES, "cannot record the doubtful base %s:%s: %s",
                  b->doubt.name, b->doubt.version, err_text(e));
}

static enum err note_newest(const struct doc_entry *e, void *arg)
{
    struct orphaned_base *b = arg;

    b->is_superseded = e->size > 0 || e->timestamp / 1000 >= b->departure_ms;
    return ERR_OK;
}

/* The catalogue has no records of tombstones. */
static enum err read_newest(struct db *db, void *arg)
{
    struct orphaned_base *b = arg;
    char key[CATALOGUE_KEY_MAX + 1];
    int64_t number;
    enum err e = doc_find_number(db, &b->doc, &number);

    if (e != ERR_OK)
        return e;
    doubt_format_key(&b->doubt, key, sizeof key);
    e = doc_newest(db, number, slice_of_string(key), NULL, note_newest, b);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void write_doubt(enum err e, void *arg)
{
    struct orphaned_base *b = arg;
    struct catalogue *c = b->owner->catalogue;

    if (e == ERR_OK && !node_id_equal(&b->doc, &c->doc))
        e = ERR_CANCELLED;
    if (e == ERR_OK && b->is_superseded)
        e = ERR_MISMATCH;
    if (e == ERR_OK)
        doubt_create(c, &b->doubt, b->departure_ms, end_write, b);
    else
        end_write(e, b);
}

static void start_write(struct orphans *all, struct orphaned_base *b)
{
    b->departure_ms = min_u64(all->get_departure_ms(&b->doubt.node, all->arg),
                              clock_wall_ms());
    if (b->departure_ms == 0)
        return;
    b->state = ORPHAN_WRITING;
    b->doc = all->catalogue->doc;
    b->is_superseded = false;
    all->calls++;
    store_step(all->store, STORE_READ, read_newest, write_doubt, b);
}

void orphans_record(struct orphans *all, known_base_fn *is_known,
                    const void *arg)
{
    struct orphaned_base *b;

    for (size_t it = 0; (b = map_next(&all->bases, &it, NULL)) != NULL;) {
        struct image base = {.hash = b->doubt.hash};

        memcpy(base.name, b->doubt.name, sizeof base.name);
        memcpy(base.version, b->doubt.version, sizeof base.version);
        if (b->state == ORPHAN_PENDING && is_known(&base, arg))
            start_write(all, b);
        else if (b->state != ORPHAN_WRITING && !b->is_reported)
            free(map_remove(&all->bases, &b->id));
    }
}

void orphans_init(struct orphans *all)
{
    map_init(&all->bases, HASH_SIZE, SIZE_MAX);
}

void orphans_close(struct orphans *all)
{
    struct orphaned_base *b;

    while (all->calls > 0)
        loop_run_once(all->catalogue->cfg.loop, 100);
    for (size_t it = 0; (b = map_next(&all->bases, &it, NULL)) != NULL;)
        free(b);
    map_clear(&all->bases);
}
