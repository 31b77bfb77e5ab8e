/* A call to the store cannot be cancelled, so it refers to an attempt instead of a row. A row can
 * therefore change or go away at any time: it abandons its attempt, which then frees itself. */
#include "transfers/hold.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"

#define TAG_PAGE 1000
#define RELOAD_MS 1000
#define PROBES 64 /* rows per interval */

static const struct hash no_content;

/* ---- states ---------------------------------------------------------------*/

bool hold_has_tag(const struct hold *h)
{
    return hash_equal(&h->tagged, &h->hash) &&
           !hash_equal(&h->tagged, &no_content);
}

static void set_state(struct hold *h, enum hold_state state)
{
    struct hold_table *t = h->table;

    /* Invariant 1. */
    assert(state != HOLD_KEPT || t->prefix == NULL || hold_has_tag(h));
    h->state = state;
    list_remove(&h->node);
    if (state == HOLD_FETCHING)
        list_push_back(&t->fetching, &h->node);
    if (state == HOLD_KEPT && t->probe_ms != 0 && !timer_is_active(t->timer))
        timer_start(t->timer, t->probe_ms);
}

static void free_slot(struct hold_attempt *a)
{
    if (a->has_slot && a->table->is_open)
        loop_defer(a->table->loop, &a->table->defer);
    a->table->slots -= a->has_slot;
    a->has_slot = false;
}

static void free_attempt(struct hold_attempt *a)
{
    free_slot(a);
    a->table->calls--;
    free(a);
}

static void abandon_attempt(struct hold *h, bool cancels)
{
    struct hold_attempt *a = h->attempt;

    assert(a == NULL || a->hold == h); /* invariant 2 */
    h->attempt = NULL;
    if (h->state == HOLD_FETCHING) {
        transfer_unwatch(&a->watch);
        free_attempt(a);
        if (cancels)
            (void)!transfer_cancel(h->table->transfers, h->transfer);
    } else if (a != NULL) {
        a->hold = NULL;
    }
    set_state(h, HOLD_MISSING);
}

/* A loss also waits, because the store can often repair the blob from its own disk. */
static void fail_hold(struct hold *h, enum hold_event event, enum err e)
{
    abandon_attempt(h, false);
    timer_start(h->timer, backoff_fail(&h->backoff, rng_u64()));
    h->table->changed(h, event, e);
}

/* ---- an attempt -----------------------------------------------------------*/

static void end_attempt(enum err e, void *arg)
{
    struct hold_attempt *a = arg;
    struct hold *h = a->hold;

    assert(h == NULL || h->attempt == a); /* invariant 2 */
    if (h != NULL && a->purpose == FOR_PROBE) {
        h->attempt = NULL;
        if (a->probed == ERR_NOT_FOUND)
            fail_hold(h, HOLD_LOST, a->probed);
    } else if (h != NULL && e != ERR_OK) {
        fail_hold(h, HOLD_ENDED, e);
    } else if (h != NULL) {
        abandon_attempt(h, false);
        timer_stop(h->timer);
        backoff_reset(&h->backoff);
        if (a->table->prefix == NULL || hold_has_tag(h))
            set_state(h, HOLD_KEPT);
        a->table->changed(h, HOLD_ENDED, e);
    }
    if (a->done != NULL)
        a->done(e, a->arg);
    free_attempt(a);
}

static void on_measured(enum err e, void *arg)
{
    struct hold_attempt *a = arg;
    struct hold_table *t = a->table;
    struct hold *h = a->hold;
    bool is_wanted = h != NULL && h->is_wanted;

    if (!t->is_open || (h == NULL && a->done == NULL))
        e = ERR_CLOSED;
    if (e == ERR_OK && h != NULL) {
        h->is_measured = a->presence.is_complete || hold_has_tag(h);
        e = t->admit == NULL || t->admit(a) ? ERR_OK : ERR_NO_SPACE;
    }
    if (e != ERR_OK || a->purpose == FOR_PROBE) {
        end_attempt(e, a);
    } else if (a->probed != ERR_OK && !a->has_fetched &&
               a->purpose != FOR_KEEP &&
               (is_wanted || a->purpose == FOR_READ)) {
        t->prepare(a);
    } else if (a->probed == ERR_OK && t->prefix != NULL &&
               (is_wanted || a->purpose == FOR_KEEP)) {
        free_slot(a);
        store_tag_hold(t->store, &a->tag, end_attempt, a);
    } else {
        end_attempt(a->probed, a);
    }
}

static void on_probed(enum err e, void *arg)
{
    struct hold_attempt *a = arg;

    a->probed = e;
    if (a->purpose == FOR_PROBE && (a->hold == NULL || a->hold->is_measured))
        end_attempt(e, a);
    else
        store_look_up(a->table->store, &a->tag.hash, 1, &a->presence,
                      on_measured, a);
}

/* Only a transfer finds out whether the files of a sequence are complete. */
static void probe_content(struct hold_attempt *a)
{
    if (!a->tag.is_sequence)
        store_probe(a->table->store, &a->tag.hash, on_probed, a);
    else if (a->has_fetched || a->purpose == FOR_KEEP)
        on_probed(ERR_OK, a);
    else
        on_probed(ERR_NOT_FOUND, a);
}

static void on_fetched(struct transfer_watcher *w, enum err e)
{
    struct hold_attempt *a = LIST_ENTRY(w, struct hold_attempt, watch);

    assert(a->hold->attempt == a); /* invariant 2 */
    a->has_fetched = true;
    set_state(a->hold, HOLD_BUSY);
    a->table->changed(a->hold, HOLD_FETCHED, e);
    if (e == ERR_OK)
        probe_content(a);
    else
        end_attempt(e, a);
}

/* A transfer survives a restart, and a second one would only wait for it. */
static enum err resume_or_start(struct hold_attempt *a)
{
    struct transfers *ts = a->table->transfers;

    if (!a->request.is_sequence && !a->request.is_transient &&
        transfer_find_restored(ts, &a->tag.hash, &a->restored) &&
        transfer_watch(ts, a->restored.id, &a->watch) == ERR_OK) {
        a->hold->transfer = a->restored.id;
        return ERR_OK;
    }
    a->restored = (struct transfer_restored){0};
    return transfer_start(ts, &a->request, NULL, NULL, &a->hold->transfer);
}

void hold_start_transfer(struct hold_attempt *a, enum err e)
{
    assert(a->hold == NULL || a->hold->attempt == a); /* invariant 2 */
    if (a->hold == NULL || e != ERR_OK || (e = resume_or_start(a)) != ERR_OK) {
        end_attempt(e, a);
        return;
    }
    set_state(a->hold, HOLD_FETCHING);
    a->table->changed(a->hold, HOLD_STARTED, ERR_OK);
}

/* Returns NULL if memory runs out. */
static struct hold_attempt *new_attempt(struct hold *h, enum hold_purpose p)
{
    struct hold_attempt *a = malloc(sizeof *a);

    if (a == NULL)
        return NULL;
    *a = (struct hold_attempt){
        .table = h->table,
        .hold = h,
        .purpose = p,
        .tag = {.hash = h->hash, .is_sequence = h->is_sequence},
        .request = {.hash = h->hash,
                    .is_sequence = h->is_sequence,
                    .keep = TRANSFER_KEEP_CACHE,
                    .has_priority = true,
                    .priority = PRIORITY_LOW,
                    .watch = &a->watch},
        .watch = {.done = on_fetched},
        .has_slot = p == FOR_WANT};
    memcpy(a->tag.name, h->name, sizeof h->name);
    abandon_attempt(h, false);
    set_state(h, p == FOR_PROBE ? HOLD_KEPT : HOLD_BUSY);
    h->table->calls++;
    h->table->slots += a->has_slot;
    return h->attempt = a;
}

static void start_attempt(struct hold *h, enum hold_purpose p)
{
    if (h->attempt != NULL)
        return;
    if (new_attempt(h, p) != NULL)
        probe_content(h->attempt);
    else if (p != FOR_PROBE)
        fail_hold(h, HOLD_ENDED, ERR_NOMEM);
}

static void start_waiting(struct defer *d)
{
    struct hold_table *t = LIST_ENTRY(d, struct hold_table, defer);

    while (!list_is_empty(&t->waiting) &&
           (t->fetches_max == 0 || t->slots < t->fetches_max)) {
        struct hold *h = LIST_ENTRY(t->waiting.next, struct hold, node);

        assert(h->is_wanted && h->attempt == NULL); /* invariant 3 */
        start_attempt(h, FOR_WANT);
    }
}

/* ---- rows -----------------------------------------------------------------*/

void hold_want(struct hold *h, bool is_wanted)
{
    h->is_wanted = is_wanted;
    if (h->state != HOLD_MISSING || timer_is_active(h->timer))
        return;
    if (!is_wanted) {
        list_remove(&h->node);
    } else if (!list_is_linked(&h->node)) {
        list_push_back(&h->table->waiting, &h->node);
        start_waiting(&h->table->defer);
    }
}

/* The timer lets the owner finish its pass, which may find the row unwanted. */
void hold_retry(struct hold *h)
{
    if (timer_is_active(h->timer))
        timer_start(h->timer, 0);
}

static void end_backoff(struct timer *timer, void *arg)
{
    struct hold *h = arg;

    hold_want(h, h->is_wanted);
}

void hold_set(struct hold *h, const struct hash *hash)
{
    if (hash_equal(&h->hash, hash))
        return;
    abandon_attempt(h, true);
    timer_stop(h->timer);
    backoff_reset(&h->backoff);
    h->hash = *hash;
    h->is_wanted = h->is_measured = false;
}

void hold_keep(struct hold *h, store_done_fn *done, void *arg)
{
    struct hold_attempt *a = new_attempt(h, FOR_KEEP);

    if (a != NULL) {
        a->done = done;
        a->arg = arg;
        probe_content(a);
    } else if (done != NULL) {
        done(ERR_NOMEM, arg);
    }
}

void hold_fetch(struct hold *h)
{
    if (h->attempt != NULL && h->attempt->purpose == FOR_WANT)
        h->attempt->purpose = FOR_READ;
    start_attempt(h, FOR_READ);
}

void hold_pass_on(const struct hold *h, struct hold *heir)
{
    struct store_tag tag = {.hash = h->tagged};

    memcpy(tag.name, heir->name, sizeof tag.name);
    store_tag_hold(h->table->store, &tag, NULL, NULL);
}

static void on_released(enum err e, void *arg)
{
    struct hold *h = ((struct hold_attempt *)arg)->hold;

    free_attempt(arg);
    if (h == NULL)
        return;
    h->attempt = NULL;
    if (e == ERR_NOT_FOUND)
        h->tagged = no_content;
    set_state(h, hold_has_tag(h) ? HOLD_KEPT : HOLD_MISSING);
    h->table->changed(h, HOLD_RELEASED, e);
}

/* The tag of earlier content goes without disturbing the work on the present content. */
bool hold_release(struct hold *h)
{
    if (hash_equal(&h->tagged, &no_content))
        return false;
    if (!hold_has_tag(h)) {
        h->tagged = no_content;
        store_tag_delete(h->table->store, h->name, NULL, NULL);
    } else if (new_attempt(h, FOR_KEEP) != NULL) {
        h->is_wanted = false;
        store_tag_delete(h->table->store, h->name, on_released, h->attempt);
    }
    return true;
}

struct transfer_info *hold_get_transfer(const struct hold *h)
{
    struct transfer_info *t = malloc(sizeof *t);

    if (t != NULL &&
        transfer_get(h->table->transfers, h->transfer, t) == ERR_OK)
        return t;
    free(t);
    return NULL;
}

static const struct hash *make_key(const char *name, struct hash *out)
{
    hash_bytes(name, strlen(name), out);
    return out;
}

void *hold_find(const struct hold_table *t, const char *name)
{
    return map_get(&t->rows, make_key(name, &(struct hash){0}));
}

void *hold_next(const struct hold_table *t, size_t *it)
{
    return map_next(&t->rows, it, NULL);
}

void *hold_add(struct hold_table *t, const char *name, const struct hash *hash)
{
    char text[HASH_TEXT_SIZE];
    struct hold *h;

    if (name == NULL) {
        hash_format(hash, text);
        name = text;
    }
    h = hold_find(t, name);
    if (h != NULL || !t->is_open || (h = calloc(1, t->row_size)) == NULL)
        return h;
    *h = (struct hold){.table = t, .hash = *hash};
    snprintf(h->name, sizeof h->name, "%s", name);
    backoff_init(&h->backoff, t->retry_first_ms, t->retry_max_ms);
    if ((t->init == NULL || t->init(h)) &&
        timer_new(t->loop, end_backoff, h, &h->timer) == ERR_OK &&
        map_set(&t->rows, make_key(name, &(struct hash){0}), h) == ERR_OK)
        return h;
    hold_drop(h, false);
    return NULL;
}

void hold_drop(struct hold *h, bool cancels)
{
    abandon_attempt(h, cancels);
    map_remove(&h->table->rows, make_key(h->name, &(struct hash){0}));
    timer_free(h->timer);
    free(h);
}

/* ---- the table follows the store ------------------------------------------*/

/* Returns false if the tag lacks the table's prefix. */
static bool note_tag(struct hold_table *t, const char *name,
                     const struct hash *hash)
{
    struct hold *h;

    if (t->prefix == NULL || strncmp(name, t->prefix, strlen(t->prefix)) != 0)
        return false;
    if ((h = hold_add(t, name, hash)) == NULL)
        return true;
    h->tagged = *hash;
    if (h->state == HOLD_MISSING && hold_has_tag(h)) {
        set_state(h, HOLD_KEPT);
        if (t->probe_ms != 0)
            start_attempt(h, FOR_PROBE);
    }
    /* A damaged database can lose the old tag without reporting its removal. */
    if (h->state == HOLD_KEPT && !hold_has_tag(h))
        fail_hold(h, HOLD_LOST, ERR_NOT_FOUND);
    else
        t->changed(h, HOLD_RETAGGED, ERR_OK);
    return true;
}

/* Deletions need no case here, because the store removes a blob's tags first. */
static void on_store_change(enum store_change change, const struct hash *hash,
                            uint64_t size, const char *tag, void *arg)
{
    struct hold_table *t = arg;
    struct hold *h = change == STORE_UNTAGGED ? hold_find(t, tag) : NULL;

    if (change == STORE_TAGGED)
        note_tag(t, tag, hash);
    if (h != NULL && hash_equal(&h->tagged, hash)) {
        h->tagged = no_content;
        if (h->state == HOLD_KEPT)
            fail_hold(h, HOLD_LOST, ERR_NOT_FOUND);
        else
            t->changed(h, HOLD_RETAGGED, ERR_OK);
    }
    for (size_t it = 0;
         change == STORE_DAMAGED && (h = hold_next(t, &it)) != NULL;)
        if (h->state == HOLD_KEPT && hash_equal(&h->hash, hash))
            fail_hold(h, HOLD_LOST, ERR_CORRUPT);
}

static void on_tags(enum err e, const struct store_tag *tags, size_t len,
                    bool more, void *arg)
{
    struct hold_table *t = arg;

    for (size_t i = 0; i < len; i++)
        more &= note_tag(t, tags[i].name, &tags[i].hash);
    if (more) {
        store_tag_list(t->store, tags[len - 1].name, TAG_PAGE, on_tags, t);
        return;
    }
    t->calls--;
    t->is_loaded = e == ERR_OK && t->is_open;
    if (t->is_loaded) {
        t->loaded(t->owner);
    } else if (t->is_open) {
        if (!t->has_warned)
            log_warn(LOG_STORE, "cannot read the tags \"%s*\": %s", t->prefix,
                     err_text(e));
        t->has_warned = true;
        timer_start(t->timer, RELOAD_MS);
    }
}

/* On its own, the store notices a removed file only when the blob is read or scrubbed. */
static void load_or_probe(struct timer *timer, void *arg)
{
    struct hold_table *t = arg;
    struct hold *h = NULL;

    if (!t->is_loaded) {
        t->calls++;
        store_tag_list(t->store, t->prefix, TAG_PAGE, on_tags, t);
    }
    if (t->probe_ms == 0 || t->rows.len == 0)
        return;
    timer_start(timer, t->probe_ms);
    for (int n = 0; n < PROBES && (h = hold_next(t, &t->probe_it)) != NULL; n++)
        if (h->state == HOLD_KEPT)
            start_attempt(h, FOR_PROBE);
    if (h == NULL)
        t->probe_it = 0;
}

enum err hold_table_open(struct hold_table *t)
{
    if (timer_new(t->loop, load_or_probe, t, &t->timer) != ERR_OK)
        return ERR_NOMEM;
    map_init(&t->rows, HASH_SIZE, SIZE_MAX);
    list_init(&t->waiting);
    list_init(&t->fetching);
    t->defer.fn = start_waiting;
    t->watcher = (struct store_watcher){.fn = on_store_change, .arg = t};
    store_watch(t->store, &t->watcher);
    t->is_open = true;
    t->is_loaded = t->prefix == NULL;
    load_or_probe(t->timer, t);
    return ERR_OK;
}

void hold_table_close(struct hold_table *t, bool cancels)
{
    struct hold *h;

    if (!t->is_open)
        return;
    t->is_open = t->is_loaded = false;
    store_unwatch(&t->watcher);
    timer_free(t->timer);
    loop_defer_cancel(&t->defer);
    for (size_t it = 0; (h = hold_next(t, &it)) != NULL;)
        hold_drop(h, cancels);
    while (t->calls > 0)
        loop_run_once(t->loop, 100);
    map_clear(&t->rows);
}
