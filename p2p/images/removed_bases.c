#include "images/removed_bases.h"

#include <stdlib.h>

#include "images/overlays.h"
#include "transfers/holds/hold.h"

struct removed_base {
    struct list list;
    struct removed_bases *all;
    struct hash hash;
    struct hold *hold;
    enum base_state state;
    bool is_needed;
};

static void note_state(enum hold_state state, enum err e, void *arg)
{
    struct removed_base *b = arg;

    if (state != HOLD_FAILED)
        b->state = state == HOLD_COMPLETE ? BASE_COMPLETE : BASE_PENDING;
    else if (e == ERR_NO_SPACE || e == ERR_CANCELLED)
        b->state = BASE_STALLED;
    else
        b->state = BASE_UNAVAILABLE;
    b->all->changed(b->all->arg);
}

/* Returns NULL if memory runs out. */
static struct removed_base *find_or_add(struct removed_bases *all,
                                        const struct hash *hash)
{
    struct removed_base *b;

    LIST_FOREACH (it, tmp, &all->bases) {
        b = LIST_ENTRY(it, struct removed_base, list);
        if (hash_equal(&b->hash, hash))
            return b;
    }
    b = malloc(sizeof *b);
    if (b == NULL)
        return NULL;
    *b = (struct removed_base){.all = all, .hash = *hash};
    if (hold_want(&(struct hold_request){.loop = all->loop,
                                         .store = all->store,
                                         .transfers = all->transfers,
                                         .hash = *hash,
                                         .retry_first_ms = 2000,
                                         .retry_max_ms = 300000,
                                         .probe_ms = 30000,
                                         .changed = note_state,
                                         .arg = b},
                  &b->hold) != ERR_OK) {
        free(b);
        return NULL;
    }
    list_push_back(&all->bases, &b->list);
    return b;
}

static void drop_unneeded(struct removed_bases *all, bool cancels)
{
    LIST_FOREACH (it, tmp, &all->bases) {
        struct removed_base *b = LIST_ENTRY(it, struct removed_base, list);

        if (b->is_needed)
            continue;
        hold_release(b->hold, cancels);
        list_remove(&b->list);
        free(b);
    }
}

static void mark_unneeded(struct removed_bases *all)
{
    LIST_FOREACH (it, tmp, &all->bases)
        LIST_ENTRY(it, struct removed_base, list)->is_needed = false;
}

void removed_bases_update(struct removed_bases *all)
{
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;

    mark_unneeded(all);
    for (size_t it = 0;
         (r = overlays_next(all->overlays, &own, &it)) != NULL;) {
        struct removed_base *b = NULL;

        if (catalogue_entry(all->catalogue, r->name, r->version, &r->hash) ==
            NULL)
            b = find_or_add(all, &r->hash);
        if (b != NULL)
            b->is_needed = true;
        overlays_set_base(all->overlays, r,
                          b != NULL ? b->state : BASE_PENDING);
    }
    drop_unneeded(all, true);
}

void removed_bases_clear(struct removed_bases *all)
{
    mark_unneeded(all);
    drop_unneeded(all, false);
}
