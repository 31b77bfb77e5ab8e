/* Reconciles this node's replicas with the catalogue, in passes over the versions that need a review. */
#include "images/copies.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "images/copies_int.h"
#include "images/drain.h"
#include "images/labels.h"

/* Interval between ticks while the catalogue has no image. */
#define EMPTY_TICK_MS 60000
/* After a write to the catalogue fails, no entry is written for a while. The first pause is short,
 * because a transfer that fails for lack of space fills the store only briefly. */
#define QUIET_FIRST_MS 1000
#define QUIET_MAX_MS 30000
#define SLICE 200 /* versions reviewed per loop iteration */
#define POLL_MAX_MS 5000
/* A survey visits every node, and all of them may connect within a minute. */
#define SURVEY_PER_NODE_MS 2
/* How long an ephemeral member that has joined waits for the entries of the permanent members. */
#define NEWCOMER_MS 30000

/* ---- replicas follow the store ------------------------------------------------------*/

/* A replica that waits for its next attempt needs no fetch any more. */
static void note_completed(struct copies *k, const struct hash *h)
{
    const struct record_index *x = &k->cfg.catalogue->by_hash;

    for (size_t i = index_find_hash(k->cfg.catalogue, h);
         i < x->len && hash_equal(&x->at[i]->image.hash, h); i++) {
        const struct image *im = &x->at[i]->image;
        struct own_copy *o = own_find(k, im->name, im->version);

        if (o != NULL && hash_equal(&o->hold.hash, h))
            hold_retry(&o->hold);
    }
}

static void on_store_change(enum store_change change, const struct hash *h,
                            uint64_t size, const char *tag, void *arg)
{
    struct copies *k = arg;

    if (change == STORE_TAGGED || change == STORE_UNTAGGED
            ? tag != NULL && hold_parse_tag(tag, NULL) == HOLD_PIN
            : catalogue_find_hash(k->cfg.catalogue, h) != NULL) {
        k->pins.is_published = false;
        copies_schedule_tick(k, loop_now_ms(k->cfg.loop) + TICK_MS);
    }
    if (change == STORE_COMPLETED)
        note_completed(k, h);
}

/* ---- reconciling with the policy ------------------------------------------*/

bool copies_get_policy(const struct copies *k, const struct image *im,
                       struct placement_policy *out)
{
    return survey_policy(&k->survey, im, out);
}

static void record_survey(struct copies *k, struct catalogue_record *r,
                          const struct copies_count *count)
{
    struct catalogue *c = k->cfg.catalogue;
    const struct image *im = &r->image;
    uint64_t now = loop_now_ms(k->cfg.loop);

    copies_note_demand(k, r);
    if (k->survey.demand_left_ms != UINT64_MAX)
        copies_queue(k, im->name, im->version, now + k->survey.demand_left_ms);
    if (im != catalogue_version(c, im->name, im->version)) {
        shortage_note(c, r, NULL);
        return;
    }
    shortage_note(c, r, count);
    news_note_count(c, im, count);
    /* Without a policy, missing replicas count as a shortage once the image is no longer new. */
    if ((count->online == 0 ||
         (!count->has_policy && count->online < count->wanted)) &&
        survey_is_new(&k->survey, im))
        copies_queue(k, im->name, im->version, now + TICK_MS);
}

/* May the node switch this version to different content? If the version has conflicting
 * entries, the node keeps the content that it has. If the image was deleted, the old replica
 * must be released first. */
static bool can_change_content(const struct own_copy *o)
{
    return (o->hold.state == HOLD_MISSING || o->hold.state == HOLD_KEPT) &&
           (own_lacks_signature(o) ||
            (!own_is_listed(o) && !own_is_deleted(o)));
}

/* Must this node have a replica of the image that was surveyed last? Unless the replicas are managed,
 * a holder merely keeps what it has. */
static bool is_chosen_here(const struct copies *k, const struct image *im,
                           const struct copies_count *count)
{
    const struct survey *s = &k->survey;
    struct placement_policy policy = {0};

    if (s->self == ROSTER_NONE || s->states[s->self] == COPY_NONE ||
        s->states[s->self] == COPY_SURPLUS)
        return false;
    if (s->states[s->self] == COPY_KEPT)
        return count->is_managed;
    return !k->is_waiting ||
           (survey_policy(s, im, &policy) && policy.replicas == PLACEMENT_ALL);
}

static void reconcile_image(struct copies *k, struct catalogue_record *r)
{
    const struct image *im = &r->image;
    struct own_copy *o = own_find(k, im->name, im->version);
    struct assignment a = survey_image(&k->survey, im);
    bool is_chosen = is_chosen_here(k, im, &a.count);
    bool is_known = o != NULL && hash_equal(&o->hold.hash, &im->hash);
    /* The entry that reports this node's replica may be stale, because the tag was lost or the
     * node has left and rejoined the cluster. */
    bool is_unconfirmed = !is_known && own_find_report(k, im) != NULL;

    r->is_fetched = a.fetching > 0;
    record_survey(k, r, &a.count);
    if (!is_known) {
        if (!is_chosen && !is_unconfirmed)
            return;
        if (o != NULL && !can_change_content(o))
            return;
        o = own_make(k, im->name, im->version, &im->hash);
        if (o == NULL)
            return;
        own_change_content(o, &im->hash);
    }
    o->was_listed = true;
    if (a.sources > o->sources)
        hold_retry(&o->hold);
    o->sources = a.sources;
    o->fetchers = a.fetching;
    /* A damaged replica is repaired even if it is surplus: it may be the last one. */
    hold_want(&o->hold, is_chosen || (hold_has_tag(&o->hold) &&
                                      o->hold.state != HOLD_KEPT));
    if (!o->hold.is_wanted && is_unconfirmed)
        hold_keep(&o->hold, NULL, NULL);
    else if (!o->hold.is_wanted && o->hold.state == HOLD_KEPT)
        copies_check_surplus(k, o, &a);
    else
        o->surplus_ms = 0;
}

/* Make the tag and the entry of a replica match its state. If the replica's state is still
 * changing, schedule another review. That review may switch the version to different content. */
static void reconcile_replica(struct copies *k, struct own_copy *o)
{
    bool is_kept = o->hold.state == HOLD_KEPT,
         is_idle = o->hold.state == HOLD_MISSING;
    bool is_needed = own_is_listed(o)
                         ? o->hold.is_wanted || hold_has_tag(&o->hold)
                         : hold_has_tag(&o->hold);
    uint64_t release_ms = o->surplus_ms + k->survey.grace_ms;

    own_note_waiting(o);
    if (!own_is_listed(o))
        hold_want(&o->hold, false);
    /* The partial blob stays in the cache, so a later download continues it. */
    if (o->hold.state == HOLD_FETCHING && !is_needed)
        (void)!transfer_cancel(k->cfg.transfers, o->hold.transfer);
    if ((is_kept || is_idle) && hold_has_tag(&o->hold) && own_is_deleted(o)) {
        own_release(o);
    } else if (is_kept ? own_is_listed(o) && !own_is_published(o)
                       : o->hold.state != HOLD_BUSY && own_is_published(o)) {
        own_publish(o, is_kept);
    } else if (is_idle && !is_needed && !o->is_publishing && !o->is_leaving) {
        /* The next review may give the version other content. */
        own_review_soon(o);
        hold_drop(&o->hold, false);
        return;
    } else if (o->surplus_ms == 0 && !o->is_publishing &&
               !own_awaits_restoration(o) &&
               (is_kept || o->hold.state == HOLD_FETCHING ||
                (is_idle && o->hold.is_wanted) ||
                (is_idle && hold_has_tag(&o->hold) &&
                 (!own_is_listed(o) || own_lacks_signature(o))))) {
        return;
    } else if (is_kept && o->surplus_ms != 0 && !o->is_publishing &&
               !o->is_leaving &&
               release_ms > loop_now_ms(k->cfg.loop) + TICK_MS) {
        copies_queue(k, o->name, o->version, release_ms);
        return;
    }
    own_review_soon(o);
}

static void review_version(struct copies *k, const struct version_name *v)
{
    const struct catalogue *c = k->cfg.catalogue;
    size_t end = index_after(&c->images, v->name, v->version);
    struct own_copy *o;

    k->reviews++;
    for (size_t i = index_find_version(&c->images, v->name, v->version);
         i < end && i < c->images.len; i++)
        reconcile_image(k, c->images.at[i]);
    o = own_find(k, v->name, v->version);
    if (o == NULL)
        return;
    if (own_lacks_signature(o)) {
        o->was_listed = true;
        hold_want(&o->hold, false);
        o->surplus_ms = 0;
    }
    reconcile_replica(k, o);
}

/* The other nodes would otherwise show that this node is fetching. Half of the reports remain for
 * downloads. */
static void report_refused(struct copies *k)
{
    struct catalogue *c = k->cfg.catalogue;
    struct placement_policy policy;
    const struct image *im;
    size_t it = 0, count = 0;

    while (k->survey.self != ROSTER_NONE && count < PROGRESS_MAX / 2 &&
           (im = catalogue_next_refused(c, &it)) != NULL) {
        if (!(survey_policy(&k->survey, im, &policy) || im->has_default ||
              drain_affects(&k->survey, im)) ||
            own_find_report(k, im) != NULL ||
            catalogue_find_hash(c, &im->hash) != NULL)
            continue;
        count++;
        progress_note(&k->progress,
                      &(struct progress_report){.hash = im->hash,
                                                .state = PROGRESS_REFUSED},
                      im->size, k->survey.roster.len, loop_now_ms(k->cfg.loop));
    }
}

/* ---- scheduling passes ----------------------------------------------------*/

/* A pass must not run during a change of cluster. At that time, the catalogue may have a replica's
 * entry but not the image's entry. The image would appear to have been deleted. */
static bool is_ready(const struct copies *k)
{
    const struct catalogue *c = k->cfg.catalogue;

    return k->own.is_loaded && c->has_doc && c->known == c->changes &&
           !docs_is_changing(c->cfg.docs);
}

/* A node that has returned may have the blobs that could not be fetched before. */
static void retry_fetches(struct copies *k)
{
    struct own_copy *o;
    size_t it = 0;

    while ((o = hold_next(&k->own, &it)) != NULL)
        hold_retry(&o->hold);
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
    k->joined_ms = k->next_complete_ms = loop_now_ms(k->cfg.loop);
    roster_clear(&k->survey.roster);
    progress_clear(&k->progress);
    k->pins.is_published = false;
    for (size_t it = 0; (o = hold_next(&k->own, &it)) != NULL;) {
        hold_want(&o->hold, false);
        o->was_listed = false;
        o->surplus_ms = 0;
        hold_retry(&o->hold);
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

/* Such a change can affect every version. */
static bool have_nodes_changed(const struct copies *k)
{
    return k->survey.fingerprint != k->fingerprint ||
           k->survey.roster.has_returned || is_newcomer(k) != k->is_waiting;
}

static void begin_complete_pass(struct copies *k)
{
    if (k->survey.roster.has_returned)
        retry_fetches(k);
    k->survey.roster.has_returned = false;
    k->fingerprint = k->survey.fingerprint;
    k->complete_ms = loop_now_ms(k->cfg.loop);
    k->next_complete_ms = 0;
    k->is_waiting = is_newcomer(k);
    if (k->is_waiting)
        copies_schedule_complete(k, k->joined_ms + NEWCOMER_MS);
    copies_queue_all(k);
}

/* An idle node polls for changes that cause no event: missing files, and distant members that go
 * offline. */
static void schedule_poll(struct copies *k)
{
    uint64_t ms = k->survey.grace_ms / 4;

    if (catalogue_len(k->cfg.catalogue) == 0 && k->own.rows.len == 0)
        ms = EMPTY_TICK_MS;
    else
        ms = ms < TICK_MS ? TICK_MS : ms > POLL_MAX_MS ? POLL_MAX_MS : ms;
    copies_schedule_tick(k, loop_now_ms(k->cfg.loop) + ms);
    if (k->next_pass_ms != 0)
        copies_schedule_tick(k, k->next_pass_ms);
}

static void end_pass(struct copies *k)
{
    k->is_due = false;
    k->next_pass_ms = k->next_complete_ms;
    if (k->queue.next_ms != UINT64_MAX)
        copies_schedule_pass(k, k->queue.next_ms);
    report_refused(k);
    copies_publish_node(k);
    copies_publish_progress(k);
    pins_publish(&k->pins);
    schedule_poll(k);
}

/* Review the next SLICE versions. */
static void continue_pass(struct copies *k)
{
    uint64_t now = loop_now_ms(k->cfg.loop);
    struct version_name v;

    if (k->is_closing || !is_ready(k) || !k->is_due)
        return;
    k->pass_ms = now;
    note_cluster(k);
    survey_nodes(&k->survey);
    if (have_nodes_changed(k))
        copies_request_complete(k);
    if (k->next_complete_ms != 0 && now >= k->next_complete_ms)
        begin_complete_pass(k);
    for (size_t n = 0; n < SLICE && is_ready(k); n++) {
        if (!review_queue_take(&k->queue, now, &v)) {
            end_pass(k);
            return;
        }
        if (*v.version == '\0')
            copies_queue_offered(k, v.name);
        else
            review_version(k, &v);
    }
    loop_defer(k->cfg.loop, &k->defer);
}

static void on_defer(struct defer *d)
{
    continue_pass(LIST_ENTRY(d, struct copies, defer));
}

/* The earliest time of a pass that another node causes. Each pass visits the nodes and the refused
 * entries. */
static uint64_t paced_ms(const struct copies *k)
{
    const struct catalogue *c = k->cfg.catalogue;

    return copies_paced_ms(
        k->pass_ms, min_u64(c->images.len, c->nodes_len + c->refused.len));
}

void copies_reconcile(struct copies *k)
{
    if (loop_now_ms(k->cfg.loop) >= paced_ms(k)) {
        copies_start_pass(k);
        return;
    }
    copies_schedule_pass(k, paced_ms(k));
    if (k->is_due) /* the pass may have been waiting for the catalogue */
        loop_defer(k->cfg.loop, &k->defer);
}

void copies_note_members(struct copies *k)
{
    if (catalogue_len(k->cfg.catalogue) > 0)
        copies_schedule_tick(
            k, max_u64(paced_ms(k),
                       k->surveyed_ms +
                           SURVEY_PER_NODE_MS * k->cfg.catalogue->nodes_len));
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
    if (k->own.is_loaded && !is_ready(k))
        catalogue_sync(k->cfg.catalogue, ignore_result, NULL);
    if (!is_ready(k) || k->is_due) {
        copies_schedule_tick(k, now + TICK_MS);
        /* The pass continues as soon as the catalogue has been read. */
        if (k->is_due)
            loop_defer(k->cfg.loop, &k->defer);
        else if (k->next_pass_ms != 0 && now >= k->next_pass_ms)
            copies_start_pass(k);
        return;
    }
    copies_check_full(k);
    survey_nodes(&k->survey);
    k->surveyed_ms = now;
    if (k->next_pass_ms != 0 && now >= k->next_pass_ms) {
        copies_start_pass(k);
        return;
    }
    if (have_nodes_changed(k))
        copies_request_complete(k);
    copies_publish_node(k);
    copies_publish_progress(k);
    pins_publish(&k->pins);
    schedule_poll(k);
}

/* ---- public functions -----------------------------------------------------*/

void copies_set_policy(struct copies *k, const struct image *im,
                       const struct placement_policy *policy,
                       catalogue_done_fn *done, void *arg)
{
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, POLICY_KEY "%s/%s/", im->name, im->version);
    if (policy != NULL)
        copies_write_entry(k, key, entry_format_policy(policy), done, arg);
    else if (catalogue_inherited_policy(k->cfg.catalogue, im) != NULL)
        catalogue_write(k->cfg.catalogue, key, NO_POLICY, done, arg);
    else
        catalogue_write(k->cfg.catalogue, key, NULL, done, arg);
}

/* A replacement keeps `since`, so that no version loses the policy that it inherits. */
void copies_set_later_policy(struct copies *k, const char *name,
                             const struct placement_policy *policy,
                             catalogue_done_fn *done, void *arg)
{
    const struct catalogue_record *old =
        catalogue_later_policy(k->cfg.catalogue, name);
    char key[CATALOGUE_KEY_MAX + 1], now[CLOCK_RFC3339_SIZE];
    json_t *value;

    snprintf(key, sizeof key, LATER_KEY "%s/", name);
    if (policy == NULL) {
        catalogue_write(k->cfg.catalogue, key, NULL, done, arg);
        return;
    }
    clock_rfc3339(clock_wall_ms(), now);
    value = entry_format_policy(policy);
    if (json_object_set_new(value, "since",
                            json_string(old != NULL ? old->since : now)) != 0) {
        json_decref(value);
        value = NULL;
    }
    copies_write_entry(k, key, value, done, arg);
}

bool copies_get_later_policy(const struct copies *k, const char *name,
                             struct placement_policy *out)
{
    const struct catalogue_record *r =
        catalogue_later_policy(k->cfg.catalogue, name);

    if (r != NULL)
        *out = entry_policy(r);
    return r != NULL;
}

void copies_get_stats(const struct copies *k, struct copies_stats *out)
{
    *out = (struct copies_stats){.images = catalogue_len(k->cfg.catalogue),
                                 .kept = k->kept,
                                 .kept_bytes = k->kept_bytes,
                                 .reviews = k->reviews};
    LIST_FOREACH (it, tmp, &k->own.fetching)
        out->fetching++;
    shortage_sum(&k->survey, &out->shortage);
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
    const struct own_copy *o = hold_find(&k->own, tag);

    return !k->own.is_loaded || (o != NULL && own_is_listed(o));
}

/* The entry of a holder is final once it reports the end of the download. */
static const struct progress_report *find_report(const struct copies *k,
                                                 const struct node_id *node,
                                                 const struct hash *hash,
                                                 bool is_wanted)
{
    const struct progress_report *queried = NULL,
                                 *written = progress_find(k->cfg.catalogue,
                                                          node, hash);

    if (k->survey.queries_progress && k->cfg.find_progress != NULL &&
        (is_wanted || written == NULL || written->state != PROGRESS_COMPLETED))
        queried = k->cfg.find_progress(node, hash, k->cfg.arg);
    return queried != NULL ? queried : written;
}

/* A report can be left from an earlier download, so it counts only if it agrees with the state of
 * the replica. A holder's last report may still be due, and its savings must not vanish meanwhile. */
static bool find_progress(const struct copies *k, const struct image *im,
                          const struct own_copy *o, struct copies_place *p)
{
    const struct progress_report *r =
        find_report(k, &p->node, &im->hash, p->state == COPY_WANTED);

    if (o != NULL && o->hold.state == HOLD_FETCHING &&
        own_get_progress(o, &p->progress) &&
        (r == NULL || !progress_is_retry(r, &p->progress)))
        return p->state == COPY_WANTED;
    if (r == NULL || p->state == COPY_NONE)
        return false;
    p->progress = *r;
    return p->state == COPY_WANTED ? r->state != PROGRESS_COMPLETED
                                   : !progress_has_failed(r->state);
}

size_t copies_list_queried(struct copies *k, const struct image *im,
                           struct node_id *out, size_t max)
{
    struct survey *s = &k->survey;
    size_t len = 0;

    survey_nodes(s);
    if (!s->queries_progress)
        return 0;
    (void)survey_image(s, im);
    for (size_t i = 0; i < s->roster.len && len < max; i++) {
        const struct node_id *id = &s->roster.nodes[i].id;
        const struct progress_report *r = find_report(k, id, &im->hash, false);
        bool has_just_ended = s->states[i] == COPY_KEPT && r != NULL &&
                              r->state == PROGRESS_RUNNING;

        if (s->roster.status[i].is_online &&
            (s->states[i] == COPY_WANTED || has_just_ended))
            out[len++] = *id;
    }
    return len;
}

static struct copies_place make_place(const struct copies *k,
                                      const struct image *im, size_t node)
{
    const struct placement_node *n = &k->survey.roster.nodes[node];
    const struct roster_status *status = &k->survey.roster.status[node];
    enum copies_state state = k->survey.states[node];
    const struct own_copy *o =
        node == k->survey.self ? own_find(k, im->name, im->version) : NULL;
    bool is_known = o != NULL && hash_equal(&o->hold.hash, &im->hash);
    bool is_damaged = is_known && hold_has_tag(&o->hold) && o->hold.is_wanted &&
                      o->hold.state != HOLD_KEPT;
    struct copies_place p = {
        .node = n->id,
        .labels = n->labels,
        .state = is_damaged ? COPY_WANTED : state,
        .is_online = status->is_online,
        .is_full = status->is_full && im->allocated >= status->full_from,
        .is_origin = survey_is_origin(im, &n->id),
        .is_pinned = pins_has_copy(k->cfg.catalogue, im, &n->id),
        .is_ephemeral = n->is_ephemeral,
        .is_draining = n->is_draining,
        .demand = k->survey.demand[node],
        .is_damaged = is_damaged};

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

enum err copies_new(const struct copies_config *cfg, struct copies **out)
{
    struct copies *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    backoff_init(&k->quiet, QUIET_FIRST_MS, QUIET_MAX_MS);
    k->defer.fn = on_defer;
    list_init(&k->removals);
    review_queue_init(&k->queue);
    k->survey = (struct survey){.loop = cfg->loop,
                                .catalogue = cfg->catalogue,
                                .cluster = cfg->cluster,
                                .self_id = cfg->self,
                                .grace_ms = cfg->grace_ms};
    k->progress = (struct progress_reporter){.catalogue = cfg->catalogue,
                                             .self = cfg->self};
    k->pins = (struct pins){
        .catalogue = cfg->catalogue, .store = cfg->store, .self = cfg->self};
    e = timer_new(cfg->loop, on_tick, k, &k->timer);
    if (e == ERR_OK)
        e = copies_open_holds(k);
    if (e != ERR_OK) {
        timer_free(k->timer);
        free(k);
        return e;
    }
    k->watcher = (struct store_watcher){.fn = on_store_change, .arg = k};
    store_watch(cfg->store, &k->watcher);
    cfg->catalogue->touched = copies_note_record;
    cfg->catalogue->touched_arg = k;
    *out = k;
    return ERR_OK;
}

void copies_set_grace(struct copies *k, uint64_t ms)
{
    k->survey.grace_ms = ms;
    copies_schedule_complete(k, loop_now_ms(k->cfg.loop) + TICK_MS);
}

void copies_set_labels(struct copies *k, const char *labels)
{
    k->cfg.labels = labels;
    copies_schedule_tick(k, loop_now_ms(k->cfg.loop));
}

void copies_free(struct copies *k)
{
    if (k == NULL)
        return;
    k->is_closing = true;
    k->cfg.catalogue->touched = NULL;
    store_unwatch(&k->watcher);
    timer_free(k->timer);
    while (k->alive > 0 || k->pins.calls > 0)
        loop_run_once(k->cfg.loop, 100);
    hold_table_close(&k->own, false);
    loop_defer_cancel(&k->defer);
    review_queue_clear(&k->queue);
    survey_clear(&k->survey);
    progress_clear(&k->progress);
    free(k);
}
