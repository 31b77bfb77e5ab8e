#include "images/removed_bases.h"

#include "images/holders.h"
#include "images/overlays.h"

struct removed_base {
    struct hold hold;
    enum base_state state;
    bool is_needed;
};

static void note_state(struct hold *h, enum hold_event event, enum err e)
{
    struct removed_base *b = (struct removed_base *)h;
    struct removed_bases *all = h->table->owner;

    if (event != HOLD_ENDED && event != HOLD_LOST)
        return;
    if (e == ERR_OK || event == HOLD_LOST)
        b->state = e == ERR_OK ? BASE_COMPLETE : BASE_PENDING;
    else if (e == ERR_NO_SPACE || e == ERR_CANCELLED)
        b->state = BASE_STALLED;
    else
        b->state = BASE_UNAVAILABLE;
    all->changed(all->arg);
}

void removed_bases_update(struct removed_bases *all)
{
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;
    struct removed_base *b;

    for (size_t it = 0;
         (r = overlays_next(all->overlays, &own, &it)) != NULL;) {
        b = NULL;
        if (catalogue_entry(all->catalogue, r->name, r->version, &r->hash) ==
            NULL)
            b = hold_add(&all->table, NULL, &r->hash);
        if (b != NULL)
            b->is_needed = true;
        overlays_set_base(all->overlays, r,
                          b != NULL ? b->state : BASE_PENDING);
    }
    for (size_t it = 0; (b = hold_next(&all->table, &it)) != NULL;) {
        hold_want(&b->hold, b->is_needed);
        if (b->is_needed)
            b->is_needed = false;
        else
            hold_drop(&b->hold, true);
    }
}

static void prepare_fetch(struct hold_attempt *a)
{
    holders_fetch(((struct removed_bases *)a->table->owner)->catalogue, NULL,
                  a);
}

enum err removed_bases_open(struct removed_bases *all)
{
    all->table.row_size = sizeof(struct removed_base);
    all->table.retry_first_ms = 2000;
    all->table.retry_max_ms = 300000;
    all->table.probe_ms = 30000;
    all->table.prepare = prepare_fetch;
    all->table.changed = note_state;
    all->table.owner = all;
    return hold_table_open(&all->table);
}
