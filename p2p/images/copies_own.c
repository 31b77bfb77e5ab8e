/* The state of this node's replicas, and the entries that report them. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "images/copies_int.h"
#include "images/labels.h"

/* Changes start a pass at most once in this time per step of the pass, up to TICK_MS. */
#define GAP_PER_STEP_MS 1
/* The reviews that are due within this time share one pass. */
#define GRAIN_MS 100

/* ---- scheduling ------------------------------------------------------------*/

void copies_schedule_tick(struct copies *k, uint64_t at_ms)
{
    uint64_t now = loop_now_ms(k->cfg.loop);

    if (k->is_closing || (timer_is_active(k->timer) && k->tick_ms <= at_ms))
        return;
    k->tick_ms = at_ms;
    timer_start(k->timer, at_ms > now ? at_ms - now : 0);
}

void copies_schedule_pass(struct copies *k, uint64_t at_ms)
{
    if (k->next_pass_ms == 0 || at_ms < k->next_pass_ms)
        k->next_pass_ms = at_ms;
    copies_schedule_tick(k, at_ms);
}

void copies_start_pass(struct copies *k)
{
    k->is_due = true;
    loop_defer(k->cfg.loop, &k->defer);
    copies_schedule_tick(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

void copies_schedule_complete(struct copies *k, uint64_t at_ms)
{
    if (k->next_complete_ms == 0 || at_ms < k->next_complete_ms)
        k->next_complete_ms = at_ms;
    copies_schedule_pass(k, at_ms);
}

uint64_t copies_paced_ms(uint64_t previous_ms, size_t size)
{
    return previous_ms + min_u64(size * GAP_PER_STEP_MS, TICK_MS);
}

void copies_request_complete(struct copies *k)
{
    copies_schedule_complete(
        k,
        max_u64(loop_now_ms(k->cfg.loop),
                copies_paced_ms(k->complete_ms, k->cfg.catalogue->images.len)));
}

void copies_queue(struct copies *k, const char *name, const char *version,
                  uint64_t at_ms)
{
    bool is_timed = at_ms != REVIEW_NOW;

    if (is_timed)
        at_ms += GRAIN_MS - at_ms % GRAIN_MS;
    if (review_queue_add(&k->queue, name, version, at_ms) != ERR_OK)
        copies_schedule_complete(k, loop_now_ms(k->cfg.loop) + TICK_MS);
    else if (is_timed)
        copies_schedule_pass(k, at_ms);
}

void own_review_now(struct own_copy *o)
{
    copies_queue(o->copies, o->name, o->version, REVIEW_NOW);
    copies_start_pass(o->copies);
}

void own_review_soon(struct own_copy *o)
{
    copies_queue(o->copies, o->name, o->version,
                 loop_now_ms(o->copies->cfg.loop) + TICK_MS);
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
        copies_schedule_tick(k, k->quiet_ms);
    }
}

static void on_node_published(enum err e, void *arg)
{
    struct copies *k = arg;

    end_publish(k, e);
    k->is_publishing = false;
    /* The entry may have become outdated while it was being written. */
    copies_schedule_tick(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

void copies_write_entry(struct copies *k, const char *key, json_t *metadata,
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

void copies_note_full(struct copies *k, uint64_t size)
{
    if (!k->is_full || size < k->unfit)
        k->unfit = size;
    k->full_from = is_nearly_full(k) ? 0 : k->unfit;
    k->is_full = true;
}

void copies_check_full(struct copies *k)
{
    /* A full node starts no fetch whose failure would set the flag. */
    if (store_room(k->cfg.store) == 0)
        copies_note_full(k, 0);
    if (!k->is_full || is_nearly_full(k))
        return;
    k->is_full = store_room(k->cfg.store) / 21 * 20 <= k->unfit;
    k->full_from = k->is_full ? k->unfit : 0;
}

void copies_publish_node(struct copies *k)
{
    const struct catalogue_record *r =
        catalogue_node_entry(k->cfg.catalogue, NODE_KEY, &k->cfg.self);
    uint8_t weight = placement_weight(get_capacity(k));
    char key[CATALOGUE_NODE_KEY_SIZE], day[11];

    survey_format_day(day, 0);
    if (k->is_publishing || !may_publish(k) ||
        (r != NULL && r->weight == weight && r->is_full == k->is_full &&
         r->full_from == k->full_from && strcmp(r->day, day) == 0 &&
         strcmp(r->labels, k->cfg.labels) == 0))
        return;
    catalogue_node_key(NODE_KEY, &k->cfg.self, key);
    k->is_publishing = true;
    k->alive++;
    /* 0.9.0 requires the four constant flags of its peers. */
    copies_write_entry(
        k, key,
        json_pack("{s:s, s:b, s:b, s:b, s:b, s:i, s:b, s:o*, s:o}", "day", day,
                  "auto", true, "rollouts", true, "queries", true, "doubts",
                  true, "weight", weight, "full", k->is_full, "full_from",
                  k->full_from > 0 ? json_integer((json_int_t)k->full_from)
                                   : NULL,
                  "labels", labels_to_json(k->cfg.labels)),
        on_node_published, k);
}

/* ---- this node's replicas -------------------------------------------------*/

struct own_copy *own_find(const struct copies *k, const char *name,
                          const char *version)
{
    return hold_find(&k->own, hold_make_tag(HOLD_IMAGE, name, version, 0).name);
}

struct own_copy *own_make(struct copies *k, const char *name,
                          const char *version, const struct hash *hash)
{
    return hold_add(&k->own, hold_make_tag(HOLD_IMAGE, name, version, 0).name,
                    hash);
}

void own_count(struct own_copy *o)
{
    uint64_t count = o->hold.state == HOLD_KEPT;

    o->copies->kept += count - o->counted;
    o->copies->kept_bytes += count * o->size - o->counted_bytes;
    o->counted = count;
    o->counted_bytes = count * o->size;
}

struct image own_image(const struct own_copy *o)
{
    struct image im = {.hash = o->hold.hash};

    memcpy(im.name, o->name, sizeof im.name);
    memcpy(im.version, o->version, sizeof im.version);
    return im;
}

bool own_is_listed(const struct own_copy *o)
{
    struct image im = own_image(o);

    return catalogue_has_entry(o->copies->cfg.catalogue, &im);
}

bool own_lacks_signature(const struct own_copy *o)
{
    const struct catalogue *c = o->copies->cfg.catalogue;
    const struct image *im =
        c->refused.len > 0
            ? catalogue_entry(c, o->name, o->version, &o->hold.hash)
            : NULL;

    return im != NULL && im->refusal != NULL;
}

const struct catalogue_record *own_find_report(const struct copies *k,
                                               const struct image *im)
{
    return catalogue_copy(k->cfg.catalogue, im, &k->cfg.self);
}

static const struct catalogue_record *find_entry(const struct own_copy *o)
{
    struct image im = own_image(o);

    return own_find_report(o->copies, &im);
}

bool own_is_published(const struct own_copy *o)
{
    return find_entry(o) != NULL;
}

/* Without a member list, a node belongs to the cluster until the roster forgets it. */
static bool is_in_cluster(const struct survey *s, const struct node_id *node)
{
    const struct survey_cluster *cluster = &s->cluster;

    if (cluster->count_members(true, cluster->arg) > 0)
        return cluster->get_member(node, &(struct survey_member){0},
                                   cluster->arg);
    for (size_t i = 0; i < s->roster.len; i++)
        if (node_id_equal(&s->roster.nodes[i].id, node))
            return true;
    return cluster->is_online(node, cluster->arg);
}

/* Only the deleting node settles a deletion. The value that names this node
 * can arrive after the deletion itself. */
static bool is_unsettled(const struct copies *k, const struct image *im)
{
    const struct catalogue_record *r = catalogue_removal(k->cfg.catalogue, im);

    if (r == NULL)
        return false;
    return r->is_read ? is_in_cluster(&k->survey, &r->node) : r->is_missing;
}

bool own_awaits_restoration(const struct own_copy *o)
{
    struct image im = own_image(o);

    return hold_has_tag(&o->hold) && !own_is_listed(o) &&
           (is_unsettled(o->copies, &im) ||
            catalogue_is_served(o->copies->cfg.catalogue, &im));
}

static bool was_listed_before_start(const struct own_copy *o)
{
    const struct catalogue_record *r = find_entry(o);

    return r != NULL && !r->is_inherited && !o->copies->has_changed_cluster;
}

void own_note_waiting(struct own_copy *o)
{
    if (!o->was_listed && own_awaits_restoration(o))
        o->was_listed = was_listed_before_start(o);
}

bool own_is_deleted(const struct own_copy *o)
{
    if (own_is_listed(o) || own_awaits_restoration(o))
        return false;
    return o->was_listed || was_listed_before_start(o);
}

void own_change_content(struct own_copy *o, const struct hash *hash)
{
    if (hash_equal(&o->hold.hash, hash))
        return;
    if (hold_has_tag(&o->hold) &&
        (own_lacks_signature(o) || (!own_is_listed(o) && !own_is_deleted(o))))
        store_keep(o->copies->cfg.store, &o->hold.hash);
    hold_set(&o->hold, hash);
    o->was_listed = false;
    o->surplus_ms = o->size = 0;
    own_count(o);
}

bool copies_end_call(struct copies *k)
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

void own_publish(struct own_copy *o, bool is_kept)
{
    struct copies *k = o->copies;
    char key[CATALOGUE_KEY_MAX + 1], id[NODE_ID_HEX_SIZE];
    char hash[HASH_TEXT_SIZE], json[HASH_TEXT_SIZE + 40];

    assert(!is_kept || (o->hold.state == HOLD_KEPT &&
                        hold_has_tag(&o->hold))); /* invariant 5 */
    if (o->is_publishing || !may_publish(k))
        return;
    node_id_hex(&k->cfg.self, id);
    hash_format(&o->hold.hash, hash);
    snprintf(key, sizeof key, COPY_KEY "%s/%s/%s/", o->name, o->version, id);
    snprintf(json, sizeof json, "{\"hash\":\"%s\"}", hash);
    o->is_publishing = true;
    k->alive++;
    catalogue_write(k->cfg.catalogue, key, is_kept ? json : NULL,
                    on_replica_published, o);
}
