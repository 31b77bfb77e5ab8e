/* A full member that has the complete blob names itself in the entry, unless the entry names a holder
 * that is as fit. Of concurrent claims, the document keeps the latest, so that exactly one node
 * continues to spare its copy. A download is needed only if no fit member has a copy. */
#include "images/lifecycle/doubts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "images/catalogue_int.h"
#include "images/holders.h"
#include "store/eviction.h"

#define PASS_GAP_MS 200
#define PASS_MS 5000 /* the catalogue does not report changes of members */
/* A successor leaves this time to the members that already have a copy. */
#define CLAIM_MS 3000

/* ---- entries --------------------------------------------------------------*/

static bool matches_word(const char *wanted, const char *word)
{
    return wanted == NULL || strcmp(wanted, word) == 0;
}

static const struct catalogue_record *
next_record(const struct catalogue *c, const struct doubt_filter *f, size_t *it)
{
    while (*it < c->doubts.len) {
        const struct catalogue_record *r = c->doubts.at[(*it)++];
        const struct doubt *d = r->doubt;

        if ((f->hash == NULL || hash_equal(f->hash, &d->hash)) &&
            matches_word(f->id, d->id) && matches_word(f->name, d->name) &&
            matches_word(f->version, d->version) &&
            (f->includes_listed || !catalogue_has_entry(c, &r->image)))
            return r;
    }
    return NULL;
}

const struct doubt *doubts_next(const struct catalogue *c,
                                const struct doubt_filter *f, size_t *it)
{
    const struct catalogue_record *r = next_record(c, f, it);

    return r != NULL ? r->doubt : NULL;
}

const struct doubt *doubts_find(const struct catalogue *c,
                                const struct doubt_filter *f)
{
    size_t it = 0;
    const struct doubt *first = doubts_next(c, f, &it), *other;

    while (first != NULL && (other = doubts_next(c, f, &it)) != NULL)
        if (!hash_equal(&other->hash, &first->hash))
            return NULL;
    return first;
}

void doubt_format_key(const struct doubt *d, char *out, size_t size)
{
    char hash[HASH_TEXT_SIZE];

    hash_format(&d->hash, hash);
    snprintf(out, size, DOUBT_KEY "%s/%s/%s/", d->name, d->version, hash);
}

static bool is_claimed(const struct doubt *d)
{
    return !node_id_equal(&d->holder, &(struct node_id){0});
}

struct doubt_entry {
    char key[CATALOGUE_KEY_MAX + 1], json[256];
};

static struct doubt_entry format_entry(const struct doubt *d)
{
    char node[NODE_ID_HEX_SIZE], holder[NODE_ID_HEX_SIZE] = "";
    struct doubt_entry entry;

    doubt_format_key(d, entry.key, sizeof entry.key);
    node_id_hex(&d->node, node);
    if (is_claimed(d))
        node_id_hex(&d->holder, holder);
    snprintf(entry.json, sizeof entry.json,
             "{\"node\":\"%s\",\"holder\":\"%s\",\"size\":%" PRIu64
             ",\"allocated_size\":%" PRIu64 "}",
             node, holder, d->size, d->allocated);
    return entry;
}

void doubt_write(struct catalogue *c, const struct doubt *d,
                 catalogue_done_fn *done, void *arg)
{
    const struct doubt_entry entry = format_entry(d);

    catalogue_write(c, entry.key, entry.json, done, arg);
}

void doubt_create(struct catalogue *c, const struct doubt *d, uint64_t date_ms,
                  catalogue_done_fn *done, void *arg)
{
    const struct doubt_entry entry = format_entry(d);

    catalogue_create_dated(c, entry.key, entry.json, date_ms, done, arg);
}

void doubt_release(struct catalogue *c, const struct doubt *d,
                   catalogue_done_fn *done, void *arg)
{
    catalogue_write(c, format_entry(d).key, NULL, done, arg);
}

/* ---- choosing the holder --------------------------------------------------*/

enum fitness { UNFIT, FIT_FOR_NOW, FIT };

static enum fitness rate_node(const struct survey *s, const struct node_id *id)
{
    struct survey_member m = {0};

    if (!s->cluster.get_member(id, &m, s->cluster.arg) &&
        !node_id_equal(id, &s->self_id))
        return UNFIT;
    return m.is_consumer || m.is_ephemeral || survey_is_draining(s, id)
               ? FIT_FOR_NOW
               : FIT;
}

static enum fitness rate_holder(const struct survey *s, const struct doubt *d)
{
    return is_claimed(d) ? rate_node(s, &d->holder) : UNFIT;
}

bool doubt_has_holder(const struct survey *s, const struct doubt *d)
{
    return rate_holder(s, d) != UNFIT;
}

bool doubt_needs_local_copy(const struct survey *s, const struct doubt *d)
{
    const struct catalogue *c = s->catalogue;
    /* A write that is not in memory yet may be this node's claim, which would win. */
    bool may_be_claiming =
        !list_is_empty(&c->todo) || c->is_changing || !catalogue_is_read(c);

    return node_id_equal(&d->holder, &s->self_id) ||
           (!catalogue_is_consumer(c) &&
            (rate_holder(s, d) != FIT || may_be_claiming));
}

size_t doubt_choose_successor(struct survey *s, const struct doubt *d)
{
    static const struct placement_policy anywhere = {1, "", ""};
    struct placement_pool *pool = roster_pool(&s->roster, &anywhere);
    size_t offline = ROSTER_NONE;

    placement_start(pool, &d->hash);
    for (size_t n = 0; n < pool->len; n++) {
        size_t i = placement_next(pool);
        const struct node_id *id = &s->roster.nodes[i].id;
        const struct roster_status *status = &s->roster.status[i];

        if (rate_node(s, id) != FIT ||
            (status->is_full && d->allocated >= status->full_from))
            continue;
        if (status->is_online)
            return i;
        offline = i;
    }
    return offline;
}

/* ---- this node as a holder ------------------------------------------------*/

/* A row of the table of holds, named after the doubt's id. */
struct doubtful_copy {
    struct hold hold;
    struct store_presence presence; /* at the latest probe */
    uint64_t added_ms, quiet_ms;    /* by the loop's clock */
    bool is_needed;                 /* in this pass */
    bool is_successor;
    bool is_incomplete, lacks_space;
};

static bool note_presence(struct hold_attempt *a)
{
    struct doubtful_copy *copy = (struct doubtful_copy *)a->hold;

    copy->presence = a->presence;
    copy->is_incomplete = a->probed == ERR_NOT_FOUND;
    return true;
}

/* The other members only probe their copies. A holder must not undo an eviction. */
static void prepare_fetch(struct hold_attempt *a)
{
    const struct doubtful_copy *copy = (struct doubtful_copy *)a->hold;
    const struct doubts *all = a->table->owner;
    bool has_waited = loop_now_ms(a->table->loop) >= copy->added_ms + CLAIM_MS;

    a->request.is_transient = true;
    if (copy->is_successor && has_waited)
        holders_fetch(all->survey->catalogue, NULL, a);
    else
        hold_start_transfer(a, ERR_NOT_FOUND);
}

static void note_result(struct hold *h, enum hold_event event, enum err e)
{
    ((struct doubtful_copy *)h)->lacks_space = e == ERR_NO_SPACE;
    doubts_reconcile(h->table->owner);
}

/* The next pass adds the row again, and thereby probes the blob. */
static void note_removal(enum store_change change, const struct hash *hash,
                         uint64_t size, const char *tag, void *arg)
{
    const struct doubt_filter f = {.hash = hash, .includes_listed = true};
    struct doubts *all = arg;
    struct hold *h;

    /* Without memory, the node resigns instead of ending the doubt. */
    if (change == STORE_REMOVED &&
        doubts_next(all->survey->catalogue, &f, &(size_t){0}) != NULL)
        (void)!map_set(&all->deleted, hash, all);
    for (size_t it = 0;
         change == STORE_REMOVED && (h = hold_next(&all->table, &it)) != NULL;)
        if (h->state == HOLD_KEPT && hash_equal(&h->hash, hash)) {
            hold_drop(h, false);
            doubts_reconcile(all);
        }
}

static void end_call(enum err e, void *arg)
{
    (void)e; /* a later pass tries again */
    ((struct doubts *)arg)->calls--;
}

/* Each write causes a pass, so one without effect must not be repeated at once. */
static bool begin_write(struct doubts *all, struct doubtful_copy *copy)
{
    uint64_t now = loop_now_ms(all->table.loop);

    if (now < copy->quiet_ms)
        return false;
    copy->quiet_ms = now + CLAIM_MS;
    all->calls++;
    return true;
}

static void update_entry(struct doubts *all, struct doubtful_copy *copy,
                         struct doubt d, bool is_listed)
{
    struct survey *s = all->survey;
    bool is_held = node_id_equal(&d.holder, &s->self_id);
    /* Only a deletion ends the doubt. Another member may replace a copy that is damaged, or that a
     * restored node has never had. */
    bool needs_copy =
        copy->is_incomplete &&
        (copy->presence.size > 0 || map_get(&all->deleted, &d.hash) == NULL);
    /* A version that was added again has replicas. */
    bool resigns = is_held && (is_listed || needs_copy);
    bool is_lost = is_held ? copy->is_incomplete
                           : copy->lacks_space && doubt_has_holder(s, &d);
    bool claims = copy->hold.state == HOLD_KEPT &&
                  rate_node(s, &s->self_id) > rate_holder(s, &d);

    if (!(resigns || is_lost || claims) || !begin_write(all, copy))
        return;
    if (is_lost && !resigns) {
        log_warn(LOG_IMAGES,
                 "the doubtful base %s:%s was deleted or does not fit; an "
                 "unregistered overlay of it becomes unreadable",
                 d.name, d.version);
        doubt_release(s->catalogue, &d, end_call, all);
        return;
    }
    d.holder = resigns ? (struct node_id){0} : s->self_id;
    d.size = copy->presence.size;
    d.allocated = copy->presence.allocated;
    doubt_write(s->catalogue, &d, end_call, all);
}

static void review_doubt(struct doubts *all, const struct catalogue_record *r)
{
    struct survey *s = all->survey;
    const struct doubt *d = r->doubt;
    bool is_held = node_id_equal(&d->holder, &s->self_id);
    bool is_listed = catalogue_has_entry(s->catalogue, &r->image), is_successor;
    struct doubtful_copy *copy;

    if (r->is_missing || (is_listed && !is_held) ||
        !doubt_needs_local_copy(s, d) ||
        (copy = hold_add(&all->table, d->id, &d->hash)) == NULL)
        return;
    if (copy->added_ms == 0)
        copy->added_ms = loop_now_ms(s->loop);
    is_successor = !is_held && s->self != ROSTER_NONE &&
                   doubt_choose_successor(s, d) == s->self;
    if (is_successor && !copy->is_successor)
        hold_retry(&copy->hold);
    copy->is_needed = true;
    copy->is_successor = is_successor;
    hold_want(&copy->hold, true);
    update_entry(all, copy, *d, is_listed);
}

static void run_pass(enum err e, void *arg)
{
    const struct doubt_filter any = {.includes_listed = true};
    struct doubts *all = arg;
    const struct catalogue *c = all->survey->catalogue;
    const struct catalogue_record *r;
    struct doubtful_copy *copy;

    all->calls--;
    store_pause_eviction(all->table.store, false);
    if (e != ERR_OK || !all->table.is_open)
        return;
    if (c->doubts.len == 0)
        map_clear(&all->deleted);
    if (c->doubts.len > 0 && !catalogue_is_consumer(c)) {
        survey_nodes(all->survey);
        for (size_t it = 0; (r = next_record(c, &any, &it)) != NULL;)
            review_doubt(all, r);
    }
    for (size_t it = 0; (copy = hold_next(&all->table, &it)) != NULL;) {
        if (copy->is_needed)
            copy->is_needed = false;
        else
            hold_drop(&copy->hold, true);
    }
}

static void start_pass(struct timer *t, void *arg)
{
    struct doubts *all = arg;

    all->is_due = false;
    if (all->survey->catalogue->doubts.len > 0 || all->table.rows.len > 0)
        timer_start(t, PASS_MS);
    if (all->calls > 0) {
        doubts_reconcile(all);
        return;
    }
    all->calls++;
    catalogue_sync(all->survey->catalogue, run_pass, all);
}

void doubts_reconcile(struct doubts *all)
{
    if (!all->table.is_open || all->is_due ||
        all->survey->catalogue->doubts.len + all->table.rows.len == 0)
        return;
    all->is_due = true;
    timer_start(all->timer, PASS_GAP_MS);
}

enum err doubts_open(struct doubts *all)
{
    all->table.row_size = sizeof(struct doubtful_copy);
    all->table.retry_first_ms = CLAIM_MS;
    all->table.retry_max_ms = 300000;
    all->table.probe_ms = 30000;
    all->table.admit = note_presence;
    all->table.prepare = prepare_fetch;
    all->table.changed = note_result;
    all->table.owner = all;
    map_init(&all->deleted, HASH_SIZE, SIZE_MAX);
    if (timer_new(all->table.loop, start_pass, all, &all->timer) != ERR_OK ||
        hold_table_open(&all->table) != ERR_OK)
        return ERR_NOMEM;
    all->watcher = (struct store_watcher){.fn = note_removal, .arg = all};
    store_watch(all->table.store, &all->watcher);
    /* Until the catalogue is read, a doubtful base would pass for the oldest cached file. */
    store_pause_eviction(all->table.store, true);
    start_pass(all->timer, all);
    return ERR_OK;
}

void doubts_close(struct doubts *all)
{
    if (all->watcher.fn != NULL)
        store_unwatch(&all->watcher);
    timer_free(all->timer);
    hold_table_close(&all->table, false);
    while (all->calls > 0)
        loop_run_once(all->table.loop, 100);
    map_clear(&all->deleted);
}
