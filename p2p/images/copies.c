#include "images/copies.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/rng.h"
#include "images/boot_profiles.h"
#include "images/catalogue_int.h"
#include "images/labels.h"
#include "images/rollout.h"
#include "store/store.h"
#include "transfers/transfer.h"

/* The delay of a pass that follows up on unfinished work. */
#define TICK_MS 1000
/* Changes of the catalogue start a pass at most once in this time per image, up to TICK_MS. */
#define GAP_PER_IMAGE_MS 1
/* Interval between ticks while the catalogue has no image. */
#define EMPTY_TICK_MS 60000
#define RETRY_FIRST_MS 2000
#define RETRY_MAX_MS 600000
/* After a write to the catalogue fails, no entry is written for a while. The first pause is short,
 * because a transfer that fails for lack of space fills the store only briefly. */
#define QUIET_FIRST_MS 1000
#define QUIET_MAX_MS 30000
#define FETCHES 4 /* concurrent transfers */
#define SLICE 200 /* images checked per loop iteration */
/* Interval between probes, which check that the files of replicas still exist. */
#define PROBE_MS 5000
#define PROBES 64 /* replicas probed per interval */
/* How long an ephemeral member that has joined waits for the entries of the permanent members. */
#define NEWCOMER_MS 30000
#define TAG "image:"

enum own_state {
    OWN_NONE,
    OWN_BUSY, /* a call to the store is running */
    OWN_FETCHING,
    OWN_KEPT
};

/* This node's state for one version. */
struct own_copy {
    struct copies *copies;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    enum own_state state;
    bool was_listed; /* the image was in the catalogue of this cluster */
    /* The tag is set. If the state is NONE, a tagged replica is damaged. */
    bool has_tag;
    bool is_wanted;  /* the node must fetch the replica if it is missing */
    bool is_probing; /* KEPT: the store is checking the blob's files */
    bool is_leaving; /* a query is checking that another node has a replica */
    /* The replica is older than its entry in a guarded catalogue; see note_listed(). */
    bool is_inherited;
    bool is_admitted; /* the replica is being fetched or tagged */
    /* There was no space for this guest replica (see copies.h). */
    bool is_refused;
    bool is_measured; /* `size` comes from the store, not the catalogue */
    uint64_t size;    /* allocated bytes of the complete replica */
    struct store_presence presence; /* result of a running look-up */
    uint64_t transfer;              /* FETCHING: the transfer's id */
    struct progress_carry carry;    /* added to that transfer's figures */
    struct transfer_watcher watch;
    struct backoff backoff;
    size_t sources;    /* online holders at the last pass */
    size_t fetchers;   /* nodes that were fetching at the last pass */
    uint64_t retry_ms; /* NONE: time of the next attempt */
    /* KEPT: when the replica became surplus; 0 if it is not surplus. */
    uint64_t surplus_ms;
    bool is_publishing;      /* its entry is being written */
    catalogue_done_fn *done; /* callback of the running copies_keep() */
    void *arg;
    struct {
        catalogue_done_fn *done; /* NULL if no call is queued */
        void *arg;
        struct hash hash;
    } queued; /* a copies_keep() call that waits until OWN_BUSY ends */
};

struct copies {
    struct copies_config cfg;
    struct survey survey;
    struct timer *timer;
    uint64_t tick_ms; /* when the timer fires */
    struct defer defer;
    struct store_watcher watcher;
    /* The catalogue's document at the last pass; zero before the first pass. */
    struct node_id doc;
    struct map own;       /* the hash of "NAME/VERSION" -> struct own_copy */
    struct list removals; /* struct removal */
    size_t position;      /* the next image of the running pass */
    bool is_due;          /* a pass is scheduled or running */
    bool has_tags;        /* the tags of earlier runs have been read */
    bool has_changed_cluster; /* since startup */
    bool is_waiting;          /* see is_newcomer() */
    uint64_t joined_ms;       /* the first pass in this cluster */
    uint64_t pass_ms;         /* the start of the last pass */
    uint64_t
        next_pass_ms; /* when another pass must start; 0 if none is needed */
    uint64_t fingerprint; /* membership_fingerprint() at the last pass */
    uint64_t quiet_ms;    /* no entry is written before this time */
    struct backoff quiet;
    uint64_t probe_ms;               /* when the next replicas are probed */
    size_t probe_it;                 /* iterator of `own` for the next probe */
    struct copies_shortage shortage; /* result of the last complete pass */
    struct copies_shortage counted;  /* accumulated by the running pass */
    struct progress_reporter progress;
    bool is_full, is_publishing, is_reporting;
    /* In allocated bytes: the smallest image that did not fit, and the smallest that the node
     * refuses. */
    uint64_t unfit, full_from;
    bool is_closing;
    size_t fetching;
    size_t alive; /* running calls to the store and catalogue */
};

/* ---- the timer ------------------------------------------------------------*/

static void start_pass(struct copies *k);

/* Make the timer fire at `at_ms` or earlier. */
static void schedule_tick(struct copies *k, uint64_t at_ms)
{
    uint64_t now = loop_now_ms(k->cfg.loop);

    if (k->is_closing || (timer_is_active(k->timer) && k->tick_ms <= at_ms))
        return;
    k->tick_ms = at_ms;
    timer_start(k->timer, at_ms > now ? at_ms - now : 0);
}

/* Start a pass at `at_ms` or earlier. */
static void schedule_pass(struct copies *k, uint64_t at_ms)
{
    if (k->next_pass_ms == 0 || at_ms < k->next_pass_ms)
        k->next_pass_ms = at_ms;
    schedule_tick(k, at_ms);
}

static void schedule_pass_soon(struct copies *k)
{
    schedule_pass(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

/* ---- the entry of this node -----------------------------------------------------*/

static bool may_publish(const struct copies *k)
{
    return loop_now_ms(k->cfg.loop) >= k->quiet_ms;
}

/* Account for a finished write. After a failure, writing pauses. */
static void end_publish(struct copies *k, enum err e)
{
    k->alive--;
    if (e == ERR_OK) {
        backoff_reset(&k->quiet);
    } else if (e != ERR_CANCELLED && may_publish(k)) {
        k->quiet_ms =
            loop_now_ms(k->cfg.loop) + backoff_fail(&k->quiet, rng_u64());
        schedule_tick(k, k->quiet_ms);
    }
}

static void on_node_published(enum err e, void *arg)
{
    struct copies *k = arg;

    end_publish(k, e);
    k->is_publishing = false;
    /* The entry may have become outdated while it was being written. */
    schedule_tick(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

/* Write an entry. Takes over the caller's reference to `metadata`. */
static void write_entry(struct copies *k, const char *key, json_t *metadata,
                        catalogue_done_fn *done, void *arg)
{
    char *json = metadata != NULL ? json_dumps(metadata, JSON_COMPACT) : NULL;

    json_decref(metadata);
    if (json != NULL)
        catalogue_write(k->cfg.catalogue, key, json, done, arg);
    else
        done(ERR_NOMEM, arg);
    free(json);
}

static uint64_t get_capacity(const struct copies *k)
{
    struct store_stats st;

    store_get_stats(k->cfg.store, &st);
    return st.quota != 0 ? st.quota : st.disk_total;
}

static bool is_nearly_full(const struct copies *k)
{
    return store_room(k->cfg.store) <= get_capacity(k) / 20;
}

/* Record that an image of `size` bytes did not fit. The node still accepts smaller images, unless
 * it is nearly full. */
static void note_full(struct copies *k, uint64_t size)
{
    if (!k->is_full || size < k->unfit)
        k->unfit = size;
    k->full_from = is_nearly_full(k) ? 0 : k->unfit;
    k->is_full = true;
}

/* Clear the full flag only when more than 5 % is free and the image would fit with its hash tree,
 * so that placement does not flap. */
static void check_full(struct copies *k)
{
    if (!k->is_full || is_nearly_full(k))
        return;
    k->is_full = store_room(k->cfg.store) / 21 * 20 <= k->unfit;
    k->full_from = k->is_full ? k->unfit : 0;
}

static void publish_node(struct copies *k)
{
    const struct catalogue_record *r =
        catalogue_node_entry(k->cfg.catalogue, NODE_KEY, &k->cfg.self);
    uint8_t weight = placement_weight(get_capacity(k));
    char key[CATALOGUE_NODE_KEY_SIZE], day[11];

    survey_format_day(day, 0);
    if (k->is_publishing || !may_publish(k) ||
        (r != NULL && r->weight == weight && r->follows_auto &&
         r->is_full == k->is_full && r->full_from == k->full_from &&
         strcmp(r->day, day) == 0 && strcmp(r->labels, k->cfg.labels) == 0))
        return;
    catalogue_node_key(NODE_KEY, &k->cfg.self, key);
    k->is_publishing = true;
    k->alive++;
    write_entry(
        k, key,
        json_pack("{s:s, s:b, s:i, s:b, s:o*, s:o}", "day", day, "auto", true,
                  "weight", weight, "full", k->is_full, "full_from",
                  k->full_from > 0 ? json_integer((json_int_t)k->full_from)
                                   : NULL,
                  "labels", labels_to_json(k->cfg.labels)),
        on_node_published, k);
}

/* ---- this node's replicas -------------------------------------------------*/

static struct own_copy *find_own(const struct copies *k, const char *name,
                                 const char *version)
{
    struct hash id;

    catalogue_version_id(name, version, &id);
    return map_get(&k->own, &id);
}

static struct own_copy *make_own(struct copies *k, const char *name,
                                 const char *version, const struct hash *hash)
{
    struct own_copy *o = find_own(k, name, version);
    struct hash id;

    if (o != NULL)
        return o;
    o = calloc(1, sizeof *o);
    catalogue_version_id(name, version, &id);
    if (o == NULL || map_set(&k->own, &id, o) != ERR_OK) {
        free(o);
        return NULL;
    }
    o->copies = k;
    backoff_init(&o->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    snprintf(o->name, sizeof o->name, "%s", name);
    snprintf(o->version, sizeof o->version, "%s", version);
    o->hash = *hash;
    return o;
}

static void drop_own(struct copies *k, struct own_copy *o)
{
    struct hash id;

    catalogue_version_id(o->name, o->version, &id);
    map_remove(&k->own, &id);
    free(o);
}

static void try_later(struct own_copy *o)
{
    o->retry_ms =
        loop_now_ms(o->copies->cfg.loop) + backoff_fail(&o->backoff, rng_u64());
}

/* Build a key for look-ups in the catalogue. */
static struct image image_of(const struct own_copy *o)
{
    struct image im = {.hash = o->hash};

    memcpy(im.name, o->name, sizeof im.name);
    memcpy(im.version, o->version, sizeof im.version);
    return im;
}

/* Is the version in the catalogue, with the content that this node has? */
static bool is_listed(const struct own_copy *o)
{
    struct image im = image_of(o);

    return catalogue_has_entry(o->copies->cfg.catalogue, &im);
}

/* The entry that reports this node's replica. Returns NULL if there is no such entry, or if a
 * non-member wrote it. */
static const struct catalogue_record *find_report(const struct copies *k,
                                                  const struct image *im)
{
    const struct catalogue *c = k->cfg.catalogue;
    const struct catalogue_record *r = catalogue_copy(c, im, &k->cfg.self);

    return r != NULL && (r->is_own || !c->is_guarded) ? r : NULL;
}

static const struct catalogue_record *find_entry(const struct own_copy *o)
{
    struct image im = image_of(o);

    return find_report(o->copies, &im);
}

static bool is_published(const struct own_copy *o)
{
    return find_entry(o) != NULL;
}

static bool is_added_here(const struct own_copy *o)
{
    struct image im = image_of(o);

    return catalogue_guards(o->copies->cfg.catalogue, &im);
}

/* Must the node keep this replica regardless of what non-members write to the catalogue? */
static bool is_guarded(const struct own_copy *o)
{
    return o->is_inherited || is_added_here(o);
}

/* Record that the image is in the catalogue. If this node has a replica from a former cluster,
 * a non-member could add and then delete an entry for that image. The deletion would make the node
 * release the replica. To prevent that, the replica is marked as inherited. The mark is stored in
 * the replica's entry, so it survives restarts. */
static void note_listed(struct own_copy *o)
{
    if (!o->was_listed && o->copies->cfg.catalogue->is_guarded) {
        const struct catalogue_record *r = find_entry(o);

        o->is_inherited = o->has_tag && (r == NULL || r->is_inherited);
    }
    o->is_inherited = o->is_inherited && !is_added_here(o);
    o->was_listed = true;
}

/* Was the image deleted? Images of a former cluster are also missing from the catalogue, but
 * their replicas must be kept. An entry for this node's replica shows that the image was in the
 * catalogue before the node started. In that case, the missing image has been deleted. That
 * inference does not hold after the node joins a cluster, because the replica's entry may arrive
 * before the image's entry. */
static bool is_deleted(const struct own_copy *o)
{
    const struct catalogue_record *r;

    if (is_listed(o))
        return false;
    if (o->was_listed)
        return !o->is_inherited;
    r = find_entry(o);
    return r != NULL && !r->is_inherited && !o->copies->has_changed_cluster;
}

/* Switch the version to different content. The version's tag will move to the new content. If
 * the old content is from a former cluster, it is kept as an ordinary file, because this node
 * may have its only copy. */
static void change_content(struct own_copy *o, const struct hash *hash)
{
    if (hash_equal(&o->hash, hash))
        return;
    if (o->has_tag && !is_listed(o) && !is_deleted(o))
        store_keep(o->copies->cfg.store, &o->hash);
    o->hash = *hash;
    o->state = OWN_NONE;
    o->has_tag = o->was_listed = o->is_inherited = false;
    o->is_admitted = o->is_refused = o->is_measured = false;
    o->retry_ms = o->surplus_ms = o->size = 0;
}

bool copies_parse_tag(const char *tag, char name[static IMAGE_NAME_SIZE],
                      char version[static IMAGE_NAME_SIZE])
{
    return strncmp(tag, TAG, strlen(TAG)) == 0 &&
           strchr(tag + strlen(TAG), ':') != NULL &&
           image_name_split(tag + strlen(TAG), name, version) &&
           image_name_is_valid(name) && image_name_is_valid(version);
}

static void make_tag(const struct own_copy *o, struct store_tag *out)
{
    *out = (struct store_tag){.hash = o->hash};
    snprintf(out->name, sizeof out->name, TAG "%s:%s", o->name, o->version);
}

/* Account for a finished call. Returns false if the module is closing. */
static bool end_call(struct copies *k)
{
    k->alive--;
    return !k->is_closing;
}

static void on_replica_published(enum err e, void *arg)
{
    struct own_copy *o = arg;

    end_publish(o->copies, e);
    o->is_publishing = false;
}

/* Publish or delete the entry that reports this node's replica. */
static void publish_replica(struct own_copy *o, bool is_kept)
{
    struct copies *k = o->copies;
    char key[CATALOGUE_KEY_MAX + 1], id[NODE_ID_HEX_SIZE];
    char hash[HASH_TEXT_SIZE], json[HASH_TEXT_SIZE + 40];

    assert(!is_kept || (o->state == OWN_KEPT && o->has_tag)); /* invariant 5 */
    if (o->is_publishing || !may_publish(k))
        return;
    node_id_hex(&k->cfg.self, id);
    hash_format(&o->hash, hash);
    snprintf(key, sizeof key, COPY_KEY "%s/%s/%s/", o->name, o->version, id);
    snprintf(json, sizeof json, "{\"hash\":\"%s\"%s}", hash,
             o->is_inherited ? ",\"inherited\":true" : "");
    o->is_publishing = true;
    k->alive++;
    catalogue_write(k->cfg.catalogue, key, is_kept ? json : NULL,
                    on_replica_published, o);
}

static void finish_keep(struct own_copy *o, enum err e)
{
    catalogue_done_fn *done = o->done;

    o->done = NULL;
    if (done != NULL)
        done(e, o->arg);
}

/* Does the node have or want this replica only at the request of a non-member? */
static bool is_guest(const struct own_copy *o)
{
    const struct catalogue *c = o->copies->cfg.catalogue;
    const struct catalogue_record *policy;
    struct image im;

    if (!c->is_guarded || is_guarded(o) || !(o->was_listed || is_published(o)))
        return false;
    im = image_of(o);
    policy = catalogue_policy(c, &im);
    /* Policies that older releases wrote do not name the content. */
    return policy == NULL || !policy->is_own ||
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
            !is_guest(other))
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

    o->is_admitted =
        o->has_tag || o->done != NULL || !is_guest(o) || has_space_for_guest(o);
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
        o->size = space;
}

/* Describe the replica's latest transfer. Returns false if the transfer is no longer known. */
static bool get_progress(const struct own_copy *o, struct progress_report *out)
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

    if (o->transfer != 0 || latest == NULL ||
        latest->state == PROGRESS_COMPLETED ||
        !transfer_find_restored(k->cfg.transfers, &o->hash, &restored))
        return;
    o->transfer = restored.id;
    o->carry = progress_carry_over(latest, &restored);
    if (!get_progress(o, &r))
        return;
    r.state = PROGRESS_COMPLETED;
    progress_note(&k->progress, &r, r.done, o->fetchers,
                  loop_now_ms(k->cfg.loop));
}

static void start_fetch(struct own_copy *o);
static void hold_replica(struct own_copy *o);

static void run_queued_keep(struct own_copy *o)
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
    change_content(o, &o->queued.hash);
    hold_replica(o);
}

static void on_held(enum err e, void *arg)
{
    struct own_copy *o = arg;
    struct copies *k = o->copies;

    if (!end_call(k)) {
        finish_keep(o, ERR_CLOSED);
        run_queued_keep(o);
        return;
    }
    o->state = e == ERR_OK ? OWN_KEPT : OWN_NONE;
    o->surplus_ms = 0;
    o->is_admitted = false;
    schedule_pass_soon(k);
    if (e == ERR_OK) {
        o->has_tag = true;
        backoff_reset(&o->backoff);
        report_restored_fetch(o);
        if (is_listed(o) && !is_published(o))
            publish_replica(o, true);
    } else if (e == ERR_NOT_FOUND && o->done == NULL && o->is_wanted) {
        start_fetch(o);
    } else {
        try_later(o);
    }
    finish_keep(o, e);
    run_queued_keep(o);
}

static void on_hold_probed(enum err e, void *arg)
{
    struct own_copy *o = arg;
    struct store_tag tag;

    make_tag(o, &tag);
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

/* If the blob is complete, tag it as the replica. Otherwise, fetch it if the node should have a
 * replica. */
static void hold_replica(struct own_copy *o)
{
    struct copies *k = o->copies;

    o->state = OWN_BUSY;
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
    o->size = space;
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

    if (im == NULL || !get_progress(o, &r))
        return;
    progress_note(&k->progress, &r, im->size, o->fetchers, now);
    if (r.state == PROGRESS_RUNNING)
        schedule_tick(k, now + TICK_MS);
}

static void on_progress_published(enum err e, void *arg)
{
    struct copies *k = arg;

    k->alive--;
    k->is_reporting = false;
    progress_written(&k->progress, e == ERR_OK, loop_now_ms(k->cfg.loop));
    if (k->progress.is_changed)
        schedule_tick(k, k->progress.due_ms);
}

static void publish_progress(struct copies *k)
{
    uint64_t now = loop_now_ms(k->cfg.loop);
    char key[CATALOGUE_NODE_KEY_SIZE];
    struct own_copy *o;

    for (size_t it = 0;
         k->fetching > 0 && (o = map_next(&k->own, &it, NULL)) != NULL;)
        if (o->state == OWN_FETCHING)
            note_progress(o);
    if (!k->progress.is_changed || k->is_reporting)
        return;
    if (now < k->progress.due_ms) {
        schedule_tick(k, k->progress.due_ms);
        return;
    }
    catalogue_node_key(PROGRESS_KEY, &k->cfg.self, key);
    k->is_reporting = true;
    k->alive++;
    write_entry(k, key, progress_take(&k->progress, now), on_progress_published,
                k);
}

static void on_fetch_done(struct transfer_watcher *w, enum err e)
{
    struct own_copy *o = LIST_ENTRY(w, struct own_copy, watch);
    struct copies *k = o->copies;

    assert(o->state == OWN_FETCHING && k->fetching > 0);
    on_fetch_sized(w);
    note_progress(o);
    k->fetching--;
    o->state = OWN_NONE;
    o->is_admitted = false;
    if (e == ERR_OK) {
        hold_replica(o);
        start_pass(k); /* the next fetch may start */
    } else {
        if (e == ERR_NO_SPACE)
            note_full(k, size_of(o));
        schedule_pass_soon(k);
        try_later(o);
    }
}

/* If many nodes fetch the image at once, name this node's parent as the source (rollout.h). A holder
 * is named too, because only a holder can send the hash tree for the comparison with a base. */
static enum err start_transfer(struct own_copy *o, struct transfer_request rq)
{
    struct copies *k = o->copies;
    struct survey *s = &k->survey;
    const struct image *im =
        catalogue_content(k->cfg.catalogue, o->name, o->version, &o->hash);
    struct node_addr sources[2];
    struct node_id *spared = NULL;
    struct rollout place;
    enum err e;

    survey_nodes(s);
    if (im != NULL && survey_image(s, im).fetching >= ROLLOUT_MIN_NODES)
        spared = calloc(s->roster.len, sizeof *spared);
    if (spared != NULL && rollout_place(&s->roster, s->states, &o->hash,
                                        s->self, &place, spared)) {
        node_addr_init(&sources[0], &place.parent);
        node_addr_init(&sources[1], &spared[0]);
        rq.sources = sources;
        rq.sources_len = place.spared_len > 0 ? 2 : 1;
        rq.spared = spared;
        rq.spared_len = place.spared_len;
        rq.spare_ms = place.spare_ms;
    }
    e = transfer_start(k->cfg.transfers, &rq, NULL, NULL, &o->transfer);
    free(spared);
    return e;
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
        return start_transfer(o, rq);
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
    if (end_call(k)) {
        k->fetching--;
        o->state = OWN_NONE;
        o->watch = (struct transfer_watcher){.done = on_fetch_done,
                                             .sized = on_fetch_sized};
        if (resume_or_start(o, rq) == ERR_OK) {
            o->state = OWN_FETCHING;
            k->fetching++;
        } else {
            o->is_admitted = false;
            try_later(o);
        }
    }
    run_queued_keep(o);
}

static void start_fetch(struct own_copy *o)
{
    struct copies *k = o->copies;
    const struct image *im =
        catalogue_version(k->cfg.catalogue, o->name, o->version);

    if (im == NULL) {
        try_later(o);
        return;
    }
    o->state = OWN_BUSY;
    o->is_admitted = true;
    k->fetching++;
    k->alive++;
    catalogue_find_base(k->cfg.catalogue, k->cfg.store, &o->hash, im, on_base,
                        o);
}

/* Retry the refused guest replicas, because more space may be available now. */
static void retry_refused(struct copies *k)
{
    struct own_copy *o;

    for (size_t it = 0; (o = map_next(&k->own, &it, NULL)) != NULL;)
        if (o->is_refused)
            o->retry_ms = 0;
}

static void on_released(enum err e, void *arg)
{
    struct own_copy *o = arg;

    if (!end_call(o->copies)) {
        run_queued_keep(o);
        return;
    }
    o->state = e == ERR_OK || e == ERR_NOT_FOUND ? OWN_NONE : OWN_KEPT;
    o->has_tag = o->state == OWN_KEPT;
    if (o->state == OWN_NONE) {
        publish_replica(o, false);
        retry_refused(o->copies);
    }
    run_queued_keep(o);
}

static void release_replica(struct own_copy *o)
{
    struct copies *k = o->copies;
    struct store_tag tag;

    /* Invariants 4, 6 and 7. */
    assert(o->has_tag && (is_deleted(o) || o->surplus_ms != 0));
    assert(o->was_listed || !k->has_changed_cluster);
    assert(!o->is_inherited);
    make_tag(o, &tag);
    o->state = OWN_BUSY;
    o->is_wanted = false;
    k->alive++;
    store_tag_delete(k->cfg.store, tag.name, on_released, o);
}

/* ---- the last replica is never released -----------------------------------*/

/* The catalogue may be out of date. A node that wants to release a replica therefore stops offering
 * it first. Next, the node asks the other members whether they have a replica under that replica's
 * tag. If all holders do this concurrently, the last holder to stop offering its replica gets no
 * confirmation and keeps its replica. */

/* A forced deletion of a blob, which may be the replica of several versions. */
struct removal {
    struct list node;
    struct copies *copies;
    struct hash hash;
    size_t pending; /* versions whose query has not finished yet */
    enum err err;
    char last_of[COPIES_REF_SIZE];
    copies_deleted_fn *done;
    void *arg;
};

typedef void confirmed_fn(bool is_confirmed, const char *ref, void *arg);

/* A query that checks whether another node has a replica of one version. */
struct copies_query {
    struct copies *copies;
    struct store_tag tag;
    confirmed_fn *done;
    void *arg;
};

bool copies_offers_tag(const struct copies *k, const char *tag)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    const struct own_copy *o;

    if (!copies_parse_tag(tag, name, version))
        return true;
    o = find_own(k, name, version);
    if (o == NULL || o->state != OWN_KEPT || o->is_leaving)
        return false;
    LIST_FOREACH (it, tmp, &k->removals) {
        if (hash_equal(&LIST_ENTRY(it, struct removal, node)->hash, &o->hash))
            return false;
    }
    return true;
}

void copies_end_query(struct copies_query *q, const struct hash *found,
                      size_t len)
{
    bool is_confirmed = false;

    for (size_t i = 0; i < len; i++)
        is_confirmed |= hash_equal(&found[i], &q->tag.hash);
    q->done(end_call(q->copies) && is_confirmed, q->tag.name + strlen(TAG),
            q->arg);
    free(q);
}

/* `done` may run inside the call. */
static void confirm_other_replica(const struct own_copy *o, confirmed_fn *done,
                                  void *arg)
{
    struct copies *k = o->copies;
    struct copies_query *q = malloc(sizeof *q);

    if (q == NULL) {
        done(false, "", arg);
        return;
    }
    *q = (struct copies_query){.copies = k, .done = done, .arg = arg};
    make_tag(o, &q->tag);
    assert(!copies_offers_tag(k, q->tag.name)); /* invariant 4 */
    k->alive++;
    k->cfg.find_tag(q->tag.name, q, k->cfg.arg);
}

/* `surplus_ms` is 0 if the replica has become wanted meanwhile. */
static void on_surplus_confirmed(bool is_confirmed, const char *ref, void *arg)
{
    struct own_copy *o = arg;

    o->is_leaving = false;
    if (is_confirmed && o->state == OWN_KEPT && o->surplus_ms != 0)
        release_replica(o);
    else
        o->surplus_ms = 0; /* retry after another grace period */
    schedule_pass_soon(o->copies);
}

static void end_removal(enum err e, void *arg)
{
    struct removal *r = arg;

    r->copies->alive--;
    list_remove(&r->node);
    r->done(e, r->last_of, r->arg);
    free(r);
}

static void on_removal_confirmed(bool is_confirmed, const char *ref, void *arg)
{
    struct removal *r = arg;

    if (!is_confirmed) {
        r->err = ERR_CONFLICT;
        snprintf(r->last_of, sizeof r->last_of, "%s", ref);
    }
    if (--r->pending > 0)
        return;
    if (r->err == ERR_OK)
        store_delete(r->copies->cfg.store, &r->hash, true, end_removal, r);
    else
        end_removal(r->err, r);
}

static const struct own_copy *next_replica(const struct copies *k,
                                           const struct hash *hash, size_t *it)
{
    const struct own_copy *o;

    while ((o = map_next(&k->own, it, NULL)) != NULL)
        if (o->has_tag && hash_equal(&o->hash, hash) && is_listed(o))
            break;
    return o;
}

bool copies_find_replica(const struct copies *k, const struct hash *hash,
                         char ref[static COPIES_REF_SIZE])
{
    const struct own_copy *o = next_replica(k, hash, &(size_t){0});

    if (o != NULL)
        snprintf(ref, COPIES_REF_SIZE, "%s:%s", o->name, o->version);
    return o != NULL;
}

void copies_delete_blob(struct copies *k, const struct hash *hash,
                        copies_deleted_fn *done, void *arg)
{
    struct removal *r = k->has_tags ? malloc(sizeof *r) : NULL;
    const struct own_copy *o;

    if (r == NULL) {
        done(k->has_tags ? ERR_NOMEM : ERR_BUSY, "", arg);
        return;
    }
    /* `pending` starts at 1 on behalf of this function, so that a callback cannot free the
     * removal during the `for` loop below. */
    *r = (struct removal){
        .copies = k, .hash = *hash, .pending = 1, .done = done, .arg = arg};
    list_push_back(&k->removals, &r->node);
    k->alive++;
    for (size_t it = 0; (o = next_replica(k, hash, &it)) != NULL;) {
        r->pending++;
        confirm_other_replica(o, on_removal_confirmed, r);
    }
    on_removal_confirmed(true, "", r);
}

/* ---- replicas follow the store ------------------------------------------------------*/

static void lose_replica(struct own_copy *o)
{
    if (o->state != OWN_KEPT)
        return;
    if (is_listed(o))
        log_warn(
            LOG_BLOBS,
            "image %s:%s: the replica on this node is damaged or was deleted",
            o->name, o->version);
    o->state = OWN_NONE;
    /* Wait before fetching, because the store can often repair the blob from its own disk in
     * the meantime. */
    try_later(o);
    start_pass(o->copies);
}

static void on_probed(enum err e, void *arg)
{
    struct own_copy *o = arg;

    o->is_probing = false;
    if (end_call(o->copies) && e == ERR_NOT_FOUND)
        lose_replica(o);
}

static void probe_replica(struct own_copy *o)
{
    if (o->state != OWN_KEPT || o->is_probing)
        return;
    o->is_probing = true;
    o->copies->alive++;
    store_probe(o->copies->cfg.store, &o->hash, on_probed, o);
}

/* Check that the files of the next few replicas still exist. On its own, the store notices a
 * removed file only when the blob is read or scrubbed. */
static void probe_next_replicas(struct copies *k)
{
    uint64_t now = loop_now_ms(k->cfg.loop);

    if (now < k->probe_ms)
        return;
    k->probe_ms =
        now + PROBE_MS - TICK_MS / 2; /* a tick may come slightly early */
    for (size_t n = 0; n < PROBES; n++) {
        struct own_copy *o = map_next(&k->own, &k->probe_it, NULL);

        if (o == NULL) {
            k->probe_it = 0;
            return;
        }
        probe_replica(o);
    }
}

static void note_untagged(struct copies *k, const struct hash *h,
                          const char *tag)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct own_copy *o = copies_parse_tag(tag, name, version)
                             ? find_own(k, name, version)
                             : NULL;

    if (o == NULL || !hash_equal(&o->hash, h))
        return;
    o->has_tag = false;
    lose_replica(o);
    start_pass(k);
}

static void note_blob_state(struct copies *k, const struct hash *h,
                            bool is_complete)
{
    struct own_copy *o;
    size_t it = 0;

    while ((o = map_next(&k->own, &it, NULL)) != NULL) {
        if (!hash_equal(&o->hash, h))
            continue;
        if (is_complete) {
            o->retry_ms = 0;
            start_pass(k);
        } else {
            lose_replica(o);
        }
    }
}

/* Deletions need no case here, because the store removes a blob's tags first. */
static void on_store_change(enum store_change change, const struct hash *h,
                            uint64_t size, const char *tag, void *arg)
{
    struct copies *k = arg;

    if (change == STORE_UNTAGGED)
        note_untagged(k, h, tag);
    else if (change == STORE_DAMAGED)
        note_blob_state(k, h, false);
    else if (change == STORE_COMPLETED && k->next_pass_ms != 0 &&
             catalogue_find_hash(k->cfg.catalogue, h) != NULL)
        note_blob_state(k, h, true);
}

/* ---- reconciling with the policy ------------------------------------------*/

bool copies_get_policy(const struct copies *k, const struct image *im,
                       struct placement_policy *out)
{
    return survey_policy(&k->survey, im, out);
}

void copies_describe(const struct image *im, const struct copies_count *count,
                     char out[static COPIES_TEXT_SIZE])
{
    char cause[80] = "", excluded[80] = "", unreported[112] = "";

    if (count->has_no_match)
        snprintf(cause, sizeof cause, ", and no node has the required labels");
    else if (count->possible == 0)
        snprintf(cause, sizeof cause, ", and no node can hold one");
    else if (count->possible < count->wanted)
        snprintf(cause, sizeof cause, ", and only %zu node%s can hold one",
                 count->possible, count->possible == 1 ? "" : "s");
    if (count->excluded > 0)
        snprintf(excluded, sizeof excluded,
                 "; %zu node%s without the labels still %s the image",
                 count->excluded, count->excluded == 1 ? "" : "s",
                 count->excluded == 1 ? "holds" : "hold");
    if (count->unreported > 0 && count->possible < count->wanted)
        snprintf(unreported, sizeof unreported,
                 "; %zu %s not reported yet (older Firn versions "
                 "report only after a restart)",
                 count->unreported,
                 count->unreported == 1 ? "node has" : "nodes have");
    if (count->has_policy)
        snprintf(out, COPIES_TEXT_SIZE, "%s:%s has %zu of %zu replica%s%s%s%s",
                 im->name, im->version, count->online, count->wanted,
                 count->wanted == 1 ? "" : "s", cause, excluded, unreported);
    else
        snprintf(out, COPIES_TEXT_SIZE, "%s:%s has no replica", im->name,
                 im->version);
}

static void count_shortage(struct copies *k, const struct image *im,
                           const struct copies_count *count)
{
    struct copies_shortage *s = &k->counted;

    news_note_count(k->cfg.catalogue, im, count);
    /* An image without a replica counts as a shortage once it is no longer new. */
    if (count->online == 0 && survey_is_new(&k->survey, im))
        schedule_pass_soon(k);
    if (!count->is_short)
        return;
    if (s->underreplicated == 0 || count->online < s->worst_online) {
        s->worst_online = count->online;
        copies_describe(im, count, s->worst);
    }
    s->missing += count->wanted - count->online;
    s->underreplicated++;
    s->unsatisfiable += count->possible < count->wanted;
}

static void fetch_or_keep(struct copies *k, struct own_copy *o)
{
    uint64_t now = loop_now_ms(k->cfg.loop);

    o->surplus_ms = 0;
    if (o->is_refused && !is_guest(o)) {
        o->is_refused = false;
        o->retry_ms = 0;
    }
    if (o->state == OWN_NONE && now >= o->retry_ms && k->fetching < FETCHES)
        hold_replica(o);
}

/* Start to release a surplus replica once the chosen nodes have held their replicas for the
 * grace period. */
static void check_surplus(struct copies *k, struct own_copy *o,
                          const struct assignment *a)
{
    const struct survey *s = &k->survey;

    if (assignment_releases(a, &s->roster, s->self, loop_now_ms(k->cfg.loop),
                            s->grace_ms, &o->surplus_ms) &&
        !o->is_leaving) {
        o->is_leaving = true;
        confirm_other_replica(o, on_surplus_confirmed, o);
    }
}

/* May the node switch this version to different content? If the version has conflicting
 * entries, the node keeps the content that it has. If the image was deleted, the old replica
 * must be released first. */
static bool can_change_content(const struct own_copy *o)
{
    return (o->state == OWN_NONE || o->state == OWN_KEPT) && !is_listed(o) &&
           !is_deleted(o);
}

/* Must this node have a replica of the image that was surveyed last? Without a policy, a holder
 * merely keeps what it has. */
static bool is_chosen_here(const struct copies *k, const struct image *im)
{
    const struct survey *s = &k->survey;
    struct placement_policy policy = {0};

    if (s->self == ROSTER_NONE || s->states[s->self] == COPY_NONE ||
        s->states[s->self] == COPY_SURPLUS)
        return false;
    if (s->states[s->self] == COPY_KEPT)
        return survey_policy(s, im, &policy);
    return !k->is_waiting ||
           (survey_policy(s, im, &policy) && policy.replicas == PLACEMENT_ALL);
}

static void reconcile_image(struct copies *k, const struct image *im)
{
    struct own_copy *o = find_own(k, im->name, im->version);
    struct assignment a = survey_image(&k->survey, im);
    bool is_chosen = is_chosen_here(k, im);
    bool is_known = o != NULL && hash_equal(&o->hash, &im->hash);
    /* The entry that reports this node's replica may be stale, because the tag was lost or the
     * node has left and rejoined the cluster. */
    bool is_unconfirmed = !is_known && find_report(k, im) != NULL;

    if (im == catalogue_version(k->cfg.catalogue, im->name, im->version))
        count_shortage(k, im, &a.count);
    if (k->survey.demand_left_ms != UINT64_MAX)
        schedule_pass(k, loop_now_ms(k->cfg.loop) + k->survey.demand_left_ms);
    if (!is_known) {
        if (!is_chosen && !is_unconfirmed)
            return;
        if (o != NULL && !can_change_content(o))
            return;
        o = make_own(k, im->name, im->version, &im->hash);
        if (o == NULL)
            return;
        change_content(o, &im->hash);
    }
    note_listed(o);
    if (a.sources > o->sources)
        o->retry_ms = 0;
    o->sources = a.sources;
    o->fetchers = a.fetching;
    /* A damaged replica is repaired even if it is surplus: it may be the last one. */
    o->is_wanted = is_chosen || (o->has_tag && o->state != OWN_KEPT);
    if (o->is_wanted)
        fetch_or_keep(k, o);
    else if (is_unconfirmed)
        hold_replica(o);
    else if (o->state == OWN_KEPT && !is_guarded(o))
        check_surplus(k, o, &a);
    else
        o->surplus_ms = 0;
}

/* The time before which a pass cannot change anything for this replica, or 0. */
static uint64_t waits_until(const struct own_copy *o)
{
    if (o->is_publishing || o->is_leaving)
        return 0;
    if (o->state == OWN_KEPT && o->surplus_ms != 0)
        return o->surplus_ms + o->copies->survey.grace_ms;
    return o->state == OWN_NONE && o->is_wanted ? o->retry_ms : 0;
}

/* Make the tag and the entry of a replica match its state. If the replica's state is still
 * changing, schedule another pass. That pass may switch the version to different content. */
static void reconcile_replica(struct copies *k, struct own_copy *o)
{
    bool is_kept = o->state == OWN_KEPT, is_idle = o->state == OWN_NONE;
    bool is_needed = is_listed(o) ? o->is_wanted || o->has_tag : o->has_tag;

    if ((is_kept || is_idle) && o->has_tag && is_deleted(o)) {
        release_replica(o);
    } else if (is_kept ? is_listed(o) && !is_published(o)
                       : o->state != OWN_BUSY && is_published(o)) {
        publish_replica(o, is_kept);
    } else if (is_idle && !is_needed && !o->is_publishing && !o->is_probing &&
               !o->is_leaving) {
        drop_own(k, o);
    } else if (o->surplus_ms == 0 && !o->is_publishing &&
               (is_kept || o->state == OWN_FETCHING ||
                (is_idle && o->has_tag && !is_listed(o)))) {
        return;
    } else if (waits_until(o) > loop_now_ms(k->cfg.loop) + TICK_MS) {
        schedule_pass(k, waits_until(o));
        return;
    }
    schedule_pass_soon(k);
}

static void reconcile_replicas(struct copies *k)
{
    struct own_copy *o;
    size_t it = 0;

    while ((o = map_next(&k->own, &it, NULL)) != NULL) {
        /* reconcile_image() does not see an image whose entry has no value yet, so record the
         * image as listed here. */
        if (k->cfg.catalogue->is_guarded && is_listed(o))
            note_listed(o);
        reconcile_replica(k, o);
    }
}

/* ---- scheduling passes ----------------------------------------------------*/

/* A pass must not run during a change of cluster. At that time, the catalogue may have a replica's
 * entry but not the image's entry. The image would appear to have been deleted. */
static bool is_ready(const struct copies *k)
{
    const struct catalogue *c = k->cfg.catalogue;

    return k->has_tags && c->has_doc && c->known == c->changes &&
           !docs_is_changing(c->cfg.docs);
}

/* A node that has returned may have the blobs that could not be fetched before. */
static void retry_fetches(struct copies *k)
{
    struct own_copy *o;
    size_t it = 0;

    while ((o = map_next(&k->own, &it, NULL)) != NULL)
        o->retry_ms = 0;
}

/* Reset the state that applied only to the former cluster. */
static void note_cluster(struct copies *k)
{
    struct own_copy *o;

    if (node_id_equal(&k->doc, &k->cfg.catalogue->doc))
        return;
    k->has_changed_cluster = !node_id_equal(&k->doc, &(struct node_id){0});
    k->doc = k->cfg.catalogue->doc;
    k->quiet_ms = 0;
    k->position = 0;
    k->joined_ms = loop_now_ms(k->cfg.loop);
    roster_clear(&k->survey.roster);
    progress_clear(&k->progress);
    for (size_t it = 0; (o = map_next(&k->own, &it, NULL)) != NULL;) {
        o->was_listed = o->is_wanted = o->is_inherited = false;
        o->surplus_ms = o->retry_ms = 0;
    }
}

/* An ephemeral member that has just joined may lack the entries of the permanent members. Without
 * those entries, it would fetch the replicas that belong on those members. */
static bool is_newcomer(const struct copies *k)
{
    const struct survey *s = &k->survey;
    size_t permanent = 0;

    if (s->self == ROSTER_NONE || !s->roster.nodes[s->self].is_ephemeral ||
        loop_now_ms(k->cfg.loop) - k->joined_ms >= NEWCOMER_MS)
        return false;
    for (size_t i = 0; i < s->roster.len; i++)
        permanent +=
            !s->roster.nodes[i].is_ephemeral && s->roster.status[i].is_online;
    return permanent < s->cluster.count_members(false, s->cluster.arg);
}

static uint64_t membership_fingerprint(const struct copies *k)
{
    return k->survey.roster.fingerprint + 2 * k->survey.unreported;
}

static void begin_pass(struct copies *k)
{
    if (k->survey.roster.has_returned)
        retry_fetches(k);
    k->survey.roster.has_returned = false;
    k->fingerprint = membership_fingerprint(k);
    k->pass_ms = loop_now_ms(k->cfg.loop);
    k->next_pass_ms = 0;
    k->counted = (struct copies_shortage){0};
    k->is_waiting = is_newcomer(k);
    if (k->is_waiting)
        schedule_pass(k, k->joined_ms + NEWCOMER_MS);
}

/* An idle node polls for changes that cause no event: missing files, and distant members that go
 * offline. */
static void schedule_poll(struct copies *k)
{
    uint64_t ms = k->survey.grace_ms / 4;

    if (catalogue_len(k->cfg.catalogue) == 0 && k->own.len == 0)
        ms = EMPTY_TICK_MS;
    else
        ms = ms < TICK_MS ? TICK_MS : ms > PROBE_MS ? PROBE_MS : ms;
    schedule_tick(k, loop_now_ms(k->cfg.loop) + ms);
    if (k->next_pass_ms != 0)
        schedule_tick(k, k->next_pass_ms);
}

/* Continue the pass with the next SLICE images. After the last image, reconcile this
 * node's replicas. */
static void continue_pass(struct copies *k)
{
    const struct image *im;

    if (k->is_closing || !is_ready(k) || !k->is_due)
        return;
    note_cluster(k);
    survey_nodes(&k->survey);
    if (k->position == 0)
        begin_pass(k);
    for (size_t n = 0; n < SLICE; n++) {
        im = catalogue_next(k->cfg.catalogue, &k->position);
        if (im == NULL) {
            k->position = 0;
            k->is_due = false;
            k->shortage = k->counted;
            reconcile_replicas(k);
            publish_node(k);
            publish_progress(k);
            schedule_poll(k);
            return;
        }
        reconcile_image(k, im);
    }
    loop_defer(k->cfg.loop, &k->defer);
}

static void on_defer(struct defer *d)
{
    continue_pass(LIST_ENTRY(d, struct copies, defer));
}

/* A running pass is not restarted, because frequent changes would then keep it from reaching the
 * last image. Another pass follows instead. */
static void start_pass(struct copies *k)
{
    if (k->position > 0)
        schedule_pass(k, loop_now_ms(k->cfg.loop));
    k->is_due = true;
    k->defer.fn = on_defer;
    loop_defer(k->cfg.loop, &k->defer);
    schedule_tick(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

/* The earliest time of a pass that another node causes. The cost of a pass grows with the number
 * of images, and a large cluster changes all the time. */
static uint64_t paced_ms(const struct copies *k)
{
    uint64_t gap = catalogue_len(k->cfg.catalogue) * GAP_PER_IMAGE_MS;

    return k->pass_ms + (gap < TICK_MS ? gap : TICK_MS);
}

void copies_reconcile(struct copies *k)
{
    if (loop_now_ms(k->cfg.loop) >= paced_ms(k)) {
        start_pass(k);
        return;
    }
    schedule_pass(k, paced_ms(k));
    if (k->is_due) /* the pass may have been waiting for the catalogue */
        loop_defer(k->cfg.loop, &k->defer);
}

void copies_note_members(struct copies *k)
{
    if (catalogue_len(k->cfg.catalogue) > 0)
        schedule_tick(k, paced_ms(k));
}

static void ignore_result(enum err e, void *arg)
{
}

/* The timer starts a pass only if something has changed, so that a node with thousands
 * of images can stay idle. */
static void on_tick(struct timer *t, void *arg)
{
    struct copies *k = arg;
    uint64_t now = loop_now_ms(k->cfg.loop);

    (void)t;
    /* After an error, only catalogue_sync() makes the catalogue read its document
     * again. */
    if (k->has_tags && !is_ready(k))
        catalogue_sync(k->cfg.catalogue, ignore_result, NULL);
    if (!is_ready(k) || k->is_due) {
        schedule_tick(k, now + TICK_MS);
        /* The pass continues as soon as the catalogue has been read. */
        if (k->is_due)
            loop_defer(k->cfg.loop, &k->defer);
        else if (k->next_pass_ms != 0 && now >= k->next_pass_ms)
            start_pass(k);
        return;
    }
    probe_next_replicas(k);
    check_full(k);
    survey_nodes(&k->survey);
    if (k->next_pass_ms != 0 && now >= k->next_pass_ms) {
        start_pass(k);
        return;
    }
    if (membership_fingerprint(k) != k->fingerprint)
        copies_reconcile(k);
    publish_node(k);
    publish_progress(k);
    schedule_poll(k);
}

/* ---- public functions -----------------------------------------------------*/

void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg)
{
    struct own_copy *o = make_own(k, name, version, hash);

    if (o == NULL || o->done != NULL || o->queued.done != NULL) {
        done(o == NULL ? ERR_NOMEM : ERR_BUSY, arg);
        return;
    }
    o->queued.done = done;
    o->queued.arg = arg;
    o->queued.hash = *hash;
    run_queued_keep(o);
}

void copies_set_policy(struct copies *k, const struct image *im,
                       const struct placement_policy *policy,
                       catalogue_done_fn *done, void *arg)
{
    char key[CATALOGUE_KEY_MAX + 1], hash[HASH_TEXT_SIZE];

    snprintf(key, sizeof key, POLICY_KEY "%s/%s/", im->name, im->version);
    hash_format(&im->hash, hash);
    if (policy == NULL)
        catalogue_write(k->cfg.catalogue, key, NULL, done, arg);
    else
        write_entry(k, key,
                    json_pack("{s:s, s:o, s:s, s:o}", "hash", hash, "replicas",
                              policy->replicas == PLACEMENT_ALL
                                  ? json_string("all")
                                  : json_integer((json_int_t)policy->replicas),
                              "spread", policy->spread, "where",
                              labels_to_json(policy->where)),
                    done, arg);
}

void copies_get_stats(const struct copies *k, struct copies_stats *out)
{
    const struct own_copy *o;
    size_t it = 0;

    *out = (struct copies_stats){.images = catalogue_len(k->cfg.catalogue),
                                 .shortage = k->shortage};
    while ((o = map_next(&k->own, &it, NULL)) != NULL) {
        out->kept += o->state == OWN_KEPT;
        out->kept_bytes += o->state == OWN_KEPT ? o->size : 0;
        out->fetching += o->state == OWN_FETCHING;
    }
}

void copies_count(struct copies *k, const struct image *im,
                  struct copies_count *out)
{
    survey_nodes(&k->survey);
    *out = survey_image(&k->survey, im).count;
}

struct survey *copies_survey(struct copies *k)
{
    return &k->survey;
}

bool copies_needs_tag(const struct copies *k, const char *tag)
{
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    const struct own_copy *o = copies_parse_tag(tag, name, version)
                                   ? find_own(k, name, version)
                                   : NULL;

    return !k->has_tags || (o != NULL && is_listed(o));
}

/* A report can be left from an earlier download, so it counts only if it agrees with the state of
 * the replica. A holder's last report may still be due, and its savings must not vanish meanwhile. */
static bool find_progress(const struct copies *k, const struct image *im,
                          const struct own_copy *o, struct copies_place *p)
{
    const struct progress_report *r =
        progress_find(k->cfg.catalogue, &p->node, &im->hash);

    if (o != NULL && o->state == OWN_FETCHING &&
        get_progress(o, &p->progress) &&
        (r == NULL || !progress_is_retry(r, &p->progress)))
        return p->state == COPY_WANTED;
    if (r == NULL || p->state == COPY_NONE)
        return false;
    p->progress = *r;
    return p->state == COPY_WANTED ? r->state != PROGRESS_COMPLETED
                                   : !progress_has_failed(r->state);
}

static struct copies_place make_place(const struct copies *k,
                                      const struct image *im, size_t node)
{
    const struct placement_node *n = &k->survey.roster.nodes[node];
    const struct roster_status *status = &k->survey.roster.status[node];
    enum copies_state state = k->survey.states[node];
    const struct own_copy *o =
        node == k->survey.self ? find_own(k, im->name, im->version) : NULL;
    bool is_known = o != NULL && hash_equal(&o->hash, &im->hash);
    bool is_damaged =
        is_known && o->has_tag && o->is_wanted && o->state != OWN_KEPT;
    bool stays = is_known && state == COPY_SURPLUS && is_guarded(o);
    bool is_refused = is_known && state == COPY_WANTED && o->is_refused;
    struct copies_place p;

    if (stays)
        state = COPY_KEPT;
    else if (is_refused)
        state = COPY_NONE;
    p = (struct copies_place){.node = n->id,
                              .labels = n->labels,
                              .state = is_damaged ? COPY_WANTED : state,
                              .is_online = status->is_online,
                              .is_full = status->is_full &&
                                         im->allocated >= status->full_from,
                              .is_origin = survey_is_origin(im, &n->id),
                              .is_ephemeral = n->is_ephemeral,
                              .is_draining = n->is_draining,
                              .ignores_auto = n->ignores_auto,
                              .demand = k->survey.demand[node],
                              .is_damaged = is_damaged,
                              .is_guarded = stays,
                              .is_refused = is_refused};
    p.has_progress = find_progress(k, im, is_known ? o : NULL, &p);
    return p;
}

size_t copies_places(struct copies *k, const struct image *im,
                     struct copies_place *out, size_t max)
{
    struct placement_policy policy = {0, "", ""};
    struct survey *s = &k->survey;
    struct placement_pool *pool;
    size_t len;

    (void)survey_policy(s, im, &policy);
    survey_nodes(s);
    (void)survey_image(s, im);
    pool = roster_pool(&s->roster, &policy);
    placement_start(pool, &im->hash);
    for (len = 0; len < pool->len; len++)
        if (len < max)
            out[len] = make_place(k, im, placement_next(pool));
    for (size_t i = 0; i < s->roster.len; i++) {
        const struct placement_node *n = &s->roster.nodes[i];
        bool is_excluded = !labels_have(n->labels, policy.where);

        if (is_excluded ? s->states[i] == COPY_NONE : !n->is_draining)
            continue;
        if (len < max) {
            out[len] = make_place(k, im, i);
            out[len].is_excluded = is_excluded;
        }
        len++;
    }
    return len;
}

/* ---- opening, closing ------------------------------------------------------------------------*/

static void read_tags(struct copies *k, const char *after);

/* A store query for the size of a replica that was kept in an earlier run. */
struct size_query {
    struct copies *copies;
    struct store_tag tag;
    struct store_presence presence;
};

static void on_size(enum err e, void *arg)
{
    struct size_query *q = arg;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct own_copy *o = NULL;

    if (end_call(q->copies) && e == ERR_OK &&
        copies_parse_tag(q->tag.name, name, version))
        o = find_own(q->copies, name, version);
    if (o != NULL && hash_equal(&o->hash, &q->tag.hash)) {
        o->size = q->presence.allocated;
        o->is_measured = true;
    }
    free(q);
}

static void measure_replica(struct copies *k, const struct store_tag *tag)
{
    struct size_query *q = malloc(sizeof *q);

    if (q == NULL)
        return;
    *q = (struct size_query){.copies = k, .tag = *tag};
    k->alive++;
    store_look_up(k->cfg.store, &q->tag.hash, 1, &q->presence, on_size, q);
}

/* Restore the replicas of earlier runs from their tags. */
static void on_tags(enum err e, const struct store_tag *tags, size_t len,
                    bool more, void *arg)
{
    struct copies *k = arg;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    bool is_over = !more;

    if (!end_call(k))
        return;
    for (size_t i = 0; i < len && !is_over; i++)
        is_over = strncmp(tags[i].name, TAG, strlen(TAG)) > 0;
    for (size_t i = 0; i < len; i++) {
        struct own_copy *o = NULL;

        if (copies_parse_tag(tags[i].name, name, version))
            o = make_own(k, name, version, &tags[i].hash);
        if (o == NULL || o->state != OWN_NONE)
            continue;
        o->state = OWN_KEPT;
        o->has_tag = true;
        measure_replica(k, &tags[i]);
        probe_replica(o);
    }
    if (e == ERR_OK && !is_over && len > 0) {
        read_tags(k, tags[len - 1].name);
        return;
    }
    if (e != ERR_OK)
        log_warn(LOG_BLOBS, "cannot read the tags of images: %s", err_text(e));
    k->has_tags = e == ERR_OK;
    start_pass(k);
}

static void read_tags(struct copies *k, const char *after)
{
    k->alive++;
    store_tag_list(k->cfg.store, after, 1000, on_tags, k);
}

enum err copies_new(const struct copies_config *cfg, struct copies **out)
{
    struct copies *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    backoff_init(&k->quiet, QUIET_FIRST_MS, QUIET_MAX_MS);
    list_init(&k->removals);
    map_init(&k->own, HASH_SIZE, SIZE_MAX);
    k->survey = (struct survey){.loop = cfg->loop,
                                .catalogue = cfg->catalogue,
                                .cluster = cfg->cluster,
                                .self_id = cfg->self,
                                .grace_ms = cfg->grace_ms};
    k->progress = (struct progress_reporter){.catalogue = cfg->catalogue,
                                             .self = cfg->self};
    e = timer_new(cfg->loop, on_tick, k, &k->timer);
    if (e != ERR_OK) {
        free(k);
        return e;
    }
    k->watcher = (struct store_watcher){.fn = on_store_change, .arg = k};
    store_watch(cfg->store, &k->watcher);
    read_tags(k, "image"); /* sorts just before "image:" */
    *out = k;
    return ERR_OK;
}

void copies_set_grace(struct copies *k, uint64_t ms)
{
    k->survey.grace_ms = ms;
    schedule_pass_soon(k);
}

void copies_free(struct copies *k)
{
    struct own_copy *o;
    void *at;

    if (k == NULL)
        return;
    k->is_closing = true;
    store_unwatch(&k->watcher);
    for (size_t it = 0; (o = map_next(&k->own, &it, NULL)) != NULL;)
        transfer_unwatch(&o->watch);
    timer_free(k->timer);
    while (k->alive > 0)
        loop_run_once(k->cfg.loop, 100);
    loop_defer_cancel(&k->defer);
    for (size_t it = 0; (at = map_next(&k->own, &it, NULL)) != NULL;)
        free(at);
    map_clear(&k->own);
    survey_clear(&k->survey);
    progress_clear(&k->progress);
    free(k);
}
