/* Replicas as rows of the table of holds: measuring them, and reporting their progress. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "images/copies_int.h"
#include "images/holders.h"
#include "store/named/automatic.h"

/* Every replica is admitted. The store has just probed it, so this is the time to note its size. */
static bool measure_replica(struct hold_attempt *a)
{
    struct own_copy *o = (struct own_copy *)a->hold;

    o->size = a->presence.allocated;
    own_count(o);
    return true;
}

bool own_get_progress(const struct own_copy *o, struct progress_report *out)
{
    struct transfer_info *t = hold_get_transfer(&o->hold);
    bool is_known = t != NULL;

    if (is_known) {
        *out = progress_of_transfer(t);
        progress_add_carry(out, &o->carry);
    }
    free(t);
    return is_known;
}

/* A restored transfer may complete the replica before this module watches that transfer. */
static void report_restored_fetch(struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct progress_report *latest =
        progress_find_own(&k->progress, &o->hold.hash);
    struct transfer_restored restored;
    struct progress_report r;

    if (o->hold.transfer != 0 ||
        (latest != NULL ? latest->state == PROGRESS_COMPLETED
                        : !k->survey.queries_progress) ||
        !transfer_find_restored(k->cfg.transfers, &o->hold.hash, &restored))
        return;
    o->hold.transfer = restored.id;
    o->carry = progress_carry_over(latest, &restored);
    if (!own_get_progress(o, &r))
        return;
    r.state = PROGRESS_COMPLETED;
    progress_note(&k->progress, &r, r.done, o->fetchers,
                  loop_now_ms(k->cfg.loop));
}

/* The size by which other nodes judge whether the image fits here. */
static uint64_t size_of(const struct own_copy *o)
{
    const struct image *im = catalogue_content(
        o->copies->cfg.catalogue, o->name, o->version, &o->hold.hash);

    return im != NULL ? im->allocated : o->size;
}

static void note_progress(struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct image *im =
        catalogue_content(k->cfg.catalogue, o->name, o->version, &o->hold.hash);
    uint64_t now = loop_now_ms(k->cfg.loop);
    struct progress_report r;

    if (im == NULL || !own_get_progress(o, &r))
        return;
    k->progress.omits_running = k->survey.queries_progress;
    progress_note(&k->progress, &r, im->size, o->fetchers, now);
    if (r.state == PROGRESS_RUNNING)
        copies_schedule_tick(k, now + TICK_MS);
}

bool copies_get_progress(const struct copies *k, const struct hash *hash,
                         struct progress_report *out)
{
    const struct progress_report *r = progress_find_own(&k->progress, hash);

    LIST_FOREACH (it, tmp, &k->own.fetching) {
        const struct own_copy *o = LIST_ENTRY(it, struct own_copy, hold.node);

        if (hash_equal(&o->hold.hash, hash) && own_get_progress(o, out) &&
            (r == NULL || !progress_is_retry(r, out)))
            return true;
    }
    if (r != NULL)
        *out = *r;
    return r != NULL;
}

static void on_progress_published(enum err e, void *arg)
{
    struct copies *k = arg;

    k->alive--;
    k->is_reporting = false;
    progress_written(&k->progress, e == ERR_OK, loop_now_ms(k->cfg.loop));
    if (k->progress.is_changed)
        copies_schedule_tick(k, k->progress.due_ms);
}

void copies_publish_progress(struct copies *k)
{
    uint64_t now = loop_now_ms(k->cfg.loop);
    char key[CATALOGUE_NODE_KEY_SIZE];

    LIST_FOREACH (it, tmp, &k->own.fetching)
        note_progress(LIST_ENTRY(it, struct own_copy, hold.node));
    if (!k->progress.is_changed || k->is_reporting)
        return;
    if (now < k->progress.due_ms) {
        copies_schedule_tick(k, k->progress.due_ms);
        return;
    }
    catalogue_node_key(PROGRESS_KEY, &k->cfg.self, key);
    k->is_reporting = true;
    k->alive++;
    copies_write_entry(k, key, progress_take(&k->progress, now),
                       on_progress_published, k);
}

static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    struct own_copy *o = (struct own_copy *)h;
    struct copies *k = o->copies;

    own_count(o);
    if (k->is_closing || (event == HOLD_RETAGGED && !k->own.is_loaded))
        return;
    switch (event) {
    case HOLD_STARTED:
        o->carry = progress_carry_over(
            progress_find_own(&k->progress, &h->hash), &h->attempt->restored);
        break;
    case HOLD_FETCHED:
        if (e != ERR_CANCELLED || h->is_wanted)
            note_progress(o);
        if (e == ERR_NO_SPACE)
            copies_note_full(k, size_of(o));
        if (e == ERR_OK)
            own_review_now(o);
        break;
    case HOLD_ENDED:
        o->surplus_ms = 0;
        if (h->state != HOLD_KEPT)
            break;
        report_restored_fetch(o);
        if (own_is_listed(o) && !own_is_published(o))
            own_publish(o, true);
        break;
    case HOLD_RELEASED:
        if (h->state == HOLD_KEPT)
            break;
        own_publish(o, false);
        own_review_now(o);
        break;
    case HOLD_LOST:
        if (own_is_listed(o))
            log_warn(LOG_BLOBS,
                     "image %s:%s: the replica on this node is damaged or was "
                     "deleted",
                     o->name, o->version);
        own_review_now(o);
        return;
    case HOLD_RETAGGED:
        break;
    }
    own_review_soon(o);
}

static void prepare_fetch(struct hold_attempt *a)
{
    const struct own_copy *o = (struct own_copy *)a->hold;
    struct catalogue *c = o->copies->cfg.catalogue;
    const struct image *im = catalogue_version(c, o->name, o->version);

    if (im == NULL) {
        hold_start_transfer(a, ERR_NOT_FOUND);
        return;
    }
    store_mark_automatic(a->table->store, &a->tag.hash);
    holders_fetch(c, im, a);
}

static bool init_replica(struct hold *h)
{
    struct own_copy *o = (struct own_copy *)h;
    struct hold_subject s;

    if (hold_parse_tag(h->name, &s) != HOLD_IMAGE)
        return false;
    o->copies = h->table->owner;
    memcpy(o->name, s.name, sizeof o->name);
    memcpy(o->version, s.version, sizeof o->version);
    return true;
}

static void on_loaded(void *owner)
{
    copies_start_pass(owner);
}

enum err copies_open_holds(struct copies *k)
{
    k->own = (struct hold_table){.loop = k->cfg.loop,
                                 .store = k->cfg.store,
                                 .transfers = k->cfg.transfers,
                                 .prefix = hold_kinds[HOLD_IMAGE].prefix,
                                 .row_size = sizeof(struct own_copy),
                                 .fetches_max = 4,
                                 .retry_first_ms = 2000,
                                 .retry_max_ms = 600000,
                                 .probe_ms = 5000,
                                 .init = init_replica,
                                 .loaded = on_loaded,
                                 .admit = measure_replica,
                                 .prepare = prepare_fetch,
                                 .changed = on_hold_changed,
                                 .owner = k};
    return hold_table_open(&k->own);
}

void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg)
{
    struct own_copy *o = own_make(k, name, version, hash);

    if (o == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    own_change_content(o, hash);
    hold_keep(&o->hold, done, arg);
}
