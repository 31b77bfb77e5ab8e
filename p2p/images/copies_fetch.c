/* Admitting, fetching and tagging a replica, and reporting its progress. */
#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "images/boot_profiles.h"
#include "images/copies_int.h"

static void finish_keep(struct own_copy *o, enum err e)
{
    catalogue_done_fn *done = o->done;

    o->done = NULL;
    if (done != NULL)
        done(e, o->arg);
}

bool own_is_guest(const struct own_copy *o)
{
    const struct catalogue *c = o->copies->cfg.catalogue;
    const struct catalogue_record *policy;
    struct image im;

    if (!c->is_guarded || own_is_guarded(o) ||
        !(o->was_listed || own_is_published(o)))
        return false;
    im = own_image(o);
    policy = catalogue_policy(c, &im);
    /* Policies that older releases wrote do not name the content. */
    return policy == NULL || policy->kind != ENTRY_POLICY || !policy->is_own ||
           !(hash_equal(&policy->image.hash, &o->hash) ||
             hash_equal(&policy->image.hash, &(struct hash){0}));
}

/* Guest replicas may use at most half of the available space. The available space is the free space
 * plus the space that guest replicas already occupy. The node thus has at least as much space left
 * for its own files as the guest replicas use. */
static bool has_space_for_guest(const struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct own_copy *other;
    uint64_t kept = 0, incoming = 0, half;

    for (size_t it = 0; (other = map_next(&k->own, &it, NULL)) != NULL;) {
        if (other == o || !(other->has_tag || other->is_admitted) ||
            !own_is_guest(other))
            continue;
        if (other->has_tag && !other->is_measured)
            return false;
        *(other->has_tag ? &kept : &incoming) += other->size;
    }
    half = (store_room(k->cfg.store) + kept) / 2;
    return o->size <= half && kept + incoming <= half - o->size;
}

/* May the node accept a replica of `o->size` bytes? The repair of an existing replica
 * is always allowed. */
static bool admit_replica(struct own_copy *o)
{
    bool was_refused = o->is_refused;

    o->is_admitted = o->has_tag || o->done != NULL || !own_is_guest(o) ||
                     has_space_for_guest(o);
    o->is_refused = !o->is_admitted;
    if (o->is_refused && !was_refused)
        log_warn(LOG_BLOBS,
                 "image %s:%s: this node refuses the replica, because replicas "
                 "requested by non-members may use only half of its space",
                 o->name, o->version);
    return o->is_admitted;
}

/* The space that a replica needs, if its blob has `size` bytes and has `allocated` bytes so far.
 * The holes of an entry are believed only while the blob does not contradict the entry. */
static uint64_t estimate_space(const struct own_copy *o, uint64_t size,
                               uint64_t allocated)
{
    const struct image *im = catalogue_content(o->copies->cfg.catalogue,
                                               o->name, o->version, &o->hash);

    if (im == NULL || size > im->size)
        return size;
    return allocated > im->allocated ? allocated : im->allocated;
}

/* The writer of an entry may state any size, so use the store's size as soon as the store knows
 * it. */
static void note_size(struct own_copy *o)
{
    const struct store_presence *p = &o->presence;
    uint64_t space = p->allocated;

    o->is_measured = p->is_complete || o->has_tag;
    if (!o->is_measured)
        space = estimate_space(o, p->size, p->allocated);
    if (p->is_complete || space > o->size)
        own_set_size(o, space);
}

bool own_get_progress(const struct own_copy *o, struct progress_report *out)
{
    struct transfer_info *t = malloc(sizeof *t);
    bool is_known = t != NULL && transfer_get(o->copies->cfg.transfers,
                                              o->transfer, t) == ERR_OK;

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
        progress_find_own(&k->progress, &o->hash);
    struct transfer_restored restored;
    struct progress_report r;

    if (o->transfer != 0 ||
        (latest != NULL ? latest->state == PROGRESS_COMPLETED
                        : !k->survey.queries_progress) ||
        !transfer_find_restored(k->cfg.transfers, &o->hash, &restored))
        return;
    o->transfer = restored.id;
    o->carry = progress_carry_over(latest, &restored);
    if (!own_get_progress(o, &r))
        return;
    r.state = PROGRESS_COMPLETED;
    progress_note(&k->progress, &r, r.done, o->fetchers,
                  loop_now_ms(k->cfg.loop));
}

static void start_fetch(struct own_copy *o);

void own_run_queued_keep(struct own_copy *o)
{
    struct copies *k = o->copies;

    if (o->queued.done == NULL || (o->state == OWN_BUSY && !k->is_closing))
        return;
    o->done = o->queued.done;
    o->arg = o->queued.arg;
    o->queued.done = NULL;
    if (k->is_closing) {
        finish_keep(o, ERR_CLOSED);
        return;
    }
    if (o->state == OWN_FETCHING)
        k->fetching--;
    transfer_unwatch(&o->watch);
    own_change_content(o, &o->queued.hash);
    own_hold(o);
}

static void on_held(enum err e, void *arg)
{
    struct own_copy *o = arg;
    struct copies *k = o->copies;

    if (!copies_end_call(k)) {
        finish_keep(o, ERR_CLOSED);
        own_run_queued_keep(o);
        return;
    }
    own_set_state(o, e == ERR_OK ? OWN_KEPT : OWN_NONE);
    o->surplus_ms = 0;
    o->is_admitted = false;
    own_review_soon(o);
    if (e == ERR_OK) {
        o->has_tag = true;
        backoff_reset(&o->backoff);
        report_restored_fetch(o);
        if (own_is_listed(o) && !own_is_published(o))
            own_publish(o, true);
    } else if (e == ERR_NOT_FOUND && o->done == NULL && o->is_wanted) {
        start_fetch(o);
    } else {
        own_retry_later(o);
    }
    finish_keep(o, e);
    own_run_queued_keep(o);
}

static void on_hold_probed(enum err e, void *arg)
{
    struct own_copy *o = arg;
    struct store_tag tag;

    own_make_tag(o, &tag);
    if (e == ERR_OK && !o->is_measured)
        on_held(ERR_BUSY, o); /* the blob was completed after the look-up */
    else if (e == ERR_OK && !o->copies->is_closing)
        store_tag_hold(o->copies->cfg.store, &tag, on_held, o);
    else
        on_held(e, o);
}

static void on_hold_measured(enum err e, void *arg)
{
    struct own_copy *o = arg;

    if (e == ERR_OK && !o->copies->is_closing) {
        note_size(o);
        e = admit_replica(o) ? ERR_OK : ERR_NO_SPACE;
    }
    if (e == ERR_OK && !o->copies->is_closing)
        store_probe(o->copies->cfg.store, &o->hash, on_hold_probed, o);
    else
        on_held(e, o);
}

void own_hold(struct own_copy *o)
{
    struct copies *k = o->copies;

    own_set_state(o, OWN_BUSY);
    k->alive++;
    store_look_up(k->cfg.store, &o->hash, 1, &o->presence, on_hold_measured, o);
}

/* A guest replica may turn out to be larger than its entry states. */
static void on_fetch_sized(struct transfer_watcher *w)
{
    struct own_copy *o = LIST_ENTRY(w, struct own_copy, watch);
    uint64_t space = estimate_space(o, w->size, w->allocated);

    if (space <= o->size)
        return;
    own_set_size(o, space);
    if (!admit_replica(o))
        (void)!transfer_cancel(o->copies->cfg.transfers, o->transfer);
}

/* The size by which other nodes judge whether the image fits here. */
static uint64_t size_of(const struct own_copy *o)
{
    const struct image *im = catalogue_content(o->copies->cfg.catalogue,
                                               o->name, o->version, &o->hash);

    return im != NULL ? im->allocated : o->size;
}

static void note_progress(struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct image *im =
        catalogue_content(k->cfg.catalogue, o->name, o->version, &o->hash);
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

    LIST_FOREACH (it, tmp, &k->fetches) {
        const struct own_copy *o = LIST_ENTRY(it, struct own_copy, fetch);

        if (hash_equal(&o->hash, hash) && own_get_progress(o, out) &&
            (r == NULL || !progress_is_retry(r, out)))
            return true;
    }
    if (r != NULL)
        *out = *r;
    return r != NULL;
}

void copies_report_rollouts(struct copies *k, const struct rollout_reports *l)
{
    progress_note_rollouts(&k->progress, l, loop_now_ms(k->cfg.loop));
    if (k->progress.is_changed && !k->is_reporting)
        copies_schedule_tick(k, k->progress.due_ms);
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

    LIST_FOREACH (it, tmp, &k->fetches)
        note_progress(LIST_ENTRY(it, struct own_copy, fetch));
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

static void on_fetch_done(struct transfer_watcher *w, enum err e)
{
    struct own_copy *o = LIST_ENTRY(w, struct own_copy, watch);
    struct copies *k = o->copies;

    assert(o->state == OWN_FETCHING && k->fetching > 0);
    on_fetch_sized(w);
    if (e != ERR_CANCELLED || o->is_wanted)
        note_progress(o);
    k->fetching--;
    own_set_state(o, OWN_NONE);
    o->is_admitted = false;
    if (e == ERR_OK) {
        own_hold(o);
        own_review_now(o); /* the next fetch may start */
    } else {
        if (e == ERR_NO_SPACE)
            copies_note_full(k, size_of(o));
        own_review_soon(o);
        own_retry_later(o);
    }
}

/* A transfer survives a restart, and a second one would only wait for it. */
static enum err resume_or_start(struct own_copy *o, struct transfer_request rq)
{
    struct copies *k = o->copies;
    struct transfer_restored restored;
    bool is_resumed =
        transfer_find_restored(k->cfg.transfers, &o->hash, &restored) &&
        transfer_watch(k->cfg.transfers, restored.id, rq.watch) == ERR_OK;

    o->carry = progress_carry_over(progress_find_own(&k->progress, &o->hash),
                                   is_resumed ? &restored : NULL);
    if (!is_resumed)
        return transfer_start(k->cfg.transfers, &rq, NULL, NULL, &o->transfer);
    o->transfer = restored.id;
    return ERR_OK;
}

static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct own_copy *o = arg;
    struct copies *k = o->copies;
    struct transfer_request rq = {.hash = o->hash,
                                  .base = base,
                                  .keep = TRANSFER_KEEP_CACHE,
                                  .has_priority = true,
                                  .priority = PRIORITY_LOW,
                                  .watch = &o->watch};

    boot_profiles_prioritize(k->cfg.catalogue, &o->hash, &rq);
    if (copies_end_call(k)) {
        k->fetching--;
        own_set_state(o, OWN_NONE);
        o->watch = (struct transfer_watcher){.done = on_fetch_done,
                                             .sized = on_fetch_sized};
        if (resume_or_start(o, rq) == ERR_OK) {
            own_set_state(o, OWN_FETCHING);
            k->fetching++;
        } else {
            o->is_admitted = false;
            own_retry_later(o);
        }
    }
    own_run_queued_keep(o);
}

static void start_fetch(struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct image *im =
        catalogue_version(k->cfg.catalogue, o->name, o->version);

    if (im == NULL) {
        own_retry_later(o);
        return;
    }
    own_set_state(o, OWN_BUSY);
    o->is_admitted = true;
    k->fetching++;
    k->alive++;
    catalogue_find_base(k->cfg.catalogue, k->cfg.store, &o->hash, im, on_base,
                        o);
}

void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg)
{
    struct own_copy *o = own_make(k, name, version, hash);

    if (o == NULL || o->done != NULL || o->queued.done != NULL) {
        done(o == NULL ? ERR_NOMEM : ERR_BUSY, arg);
        return;
    }
    o->queued.done = done;
    o->queued.arg = arg;
    o->queued.hash = *hash;
    own_run_queued_keep(o);
}
