#include "images/progress.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "images/catalogue_int.h"
#include "transfers/transfer.h"

#define GAP_MIN_MS 900 /* slightly less than the owner's tick */
#define GAP_PER_NODE_MS 250
#define RETRY_MS 30000
/* The savings of a smaller image are not worth a write. */
#define REPORTED_MIN_BYTES (1u << 20)

static const char *const state_names[PROGRESS_STATES] = {
    [PROGRESS_QUEUED] = "queued",         [PROGRESS_RUNNING] = "running",
    [PROGRESS_PAUSED] = "paused",         [PROGRESS_COMPLETED] = "completed",
    [PROGRESS_NO_SOURCE] = "no_source",   [PROGRESS_BAD_DATA] = "bad_data",
    [PROGRESS_DISK_ERROR] = "disk_error", [PROGRESS_CANCELLED] = "cancelled",
    [PROGRESS_REFUSED] = "refused",       [PROGRESS_NO_SPACE] = "no_space"};

const char *progress_state_name(enum progress_state s)
{
    return state_names[s];
}

enum progress_state progress_state_of_failure(enum err e)
{
    if (e == ERR_MISMATCH)
        return PROGRESS_BAD_DATA;
    return e == ERR_NO_SPACE || e == ERR_IO || e == ERR_READ_ONLY ||
                   e == ERR_CORRUPT
               ? PROGRESS_DISK_ERROR
               : PROGRESS_NO_SOURCE;
}

static enum progress_state state_of_transfer(const struct transfer_info *t)
{
    switch (t->state) {
    case TRANSFER_QUEUED:
        return t->next_attempt_ms != 0 ? progress_state_of_failure(t->err)
                                       : PROGRESS_QUEUED;
    case TRANSFER_RUNNING:
        return PROGRESS_RUNNING;
    case TRANSFER_PAUSED:
        return PROGRESS_PAUSED;
    case TRANSFER_COMPLETED:
        return PROGRESS_COMPLETED;
    case TRANSFER_CANCELLED:
        return PROGRESS_CANCELLED;
    case TRANSFER_FAILED:
        break;
    }
    return progress_state_of_failure(t->err);
}

/* Under a low limit, a source may deliver nothing in the second over which its rate is measured. */
static bool is_delivering(const struct transfer_source *s)
{
    return s->rate_bps > 0 || (s->state == SOURCE_ACTIVE && s->bytes > 0);
}

static bool delivers_more(const struct transfer_source *a,
                          const struct transfer_source *b)
{
    return a->rate_bps != b->rate_bps ? a->rate_bps > b->rate_bps
                                      : a->bytes > b->bytes;
}

static void choose_sources(const struct transfer_info *t,
                           struct progress_report *r)
{
    const struct transfer_source *sorted[TRANSFER_MAX_SOURCES];
    size_t len = 0;

    for (size_t i = 0; i < t->sources_len; i++) {
        const struct transfer_source *s = &t->sources[i];
        size_t at = len;

        if (!is_delivering(s))
            continue;
        for (; at > 0 && delivers_more(s, sorted[at - 1]); at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = s;
        len++;
    }
    for (size_t i = 0; i < len && i < PROGRESS_SOURCES_MAX; i++)
        r->sources[r->sources_len++] = sorted[i]->peer;
}

struct progress_report progress_of_transfer(const struct transfer_info *t)
{
    struct progress_report r = {.hash = t->hash,
                                .state = state_of_transfer(t),
                                .done = t->bytes_done,
                                .wire = t->bytes_wire,
                                .copied = t->bytes_copied,
                                .zeros = t->saved_zeros,
                                .compression = t->saved_compression};

    if (r.state == PROGRESS_RUNNING)
        choose_sources(t, &r);
    return r;
}

struct progress_carry
progress_carry_over(const struct progress_report *latest,
                    const struct transfer_restored *continued)
{
    static const struct transfer_restored nothing;
    const struct transfer_restored *counted =
        continued != NULL ? continued : &nothing;

    if (latest == NULL || latest->state == PROGRESS_COMPLETED)
        return (struct progress_carry){0};
    return (struct progress_carry){
        .wire = sub_or_zero(latest->wire, counted->wire),
        .copied = sub_or_zero(latest->copied, counted->copied),
        .zeros = sub_or_zero(latest->zeros, counted->zeros),
        .compression = sub_or_zero(latest->compression, counted->compression)};
}

/* Data that a crash lost is saved a second time, but the savings must not exceed the content. */
static uint64_t limit_saving(const struct progress_report *r, uint64_t saving)
{
    uint64_t most = sub_or_zero(r->done, r->copied + r->zeros + r->compression);

    return saving < most ? saving : most;
}

void progress_add_carry(struct progress_report *r,
                        const struct progress_carry *c)
{
    r->wire += c->wire;
    r->copied += limit_saving(r, c->copied);
    r->zeros += limit_saving(r, c->zeros);
    r->compression += limit_saving(r, c->compression);
}

/* ---- reading ------------------------------------------------------------*/

static bool read_figure(const json_t *item, const char *name, uint64_t *out)
{
    const json_t *figure = json_object_get(item, name);

    *out = (uint64_t)json_integer_value(figure);
    return json_is_integer(figure) && *out <= PROGRESS_FIGURE_MAX;
}

/* The sources are optional. A malformed source does not invalidate the figures. */
static void read_sources(const json_t *item, struct progress_report *out)
{
    const json_t *ids = json_object_get(item, "sources");

    out->sources_len = 0;
    for (size_t i = 0; i < json_array_size(ids) && i < PROGRESS_SOURCES_MAX;
         i++) {
        const char *hex = json_string_value(json_array_get(ids, i));

        if (hex != NULL && node_id_reread(hex, &out->sources[out->sources_len]))
            out->sources_len++;
    }
}

/* PROGRESS_STATES: the state is unknown. */
static enum progress_state parse_state(const char *name)
{
    enum progress_state state = PROGRESS_QUEUED;

    while (state < PROGRESS_STATES && strcmp(name, state_names[state]) != 0)
        state++;
    return state;
}

static bool parse_report(const json_t *item, struct progress_report *out)
{
    const char *hash = json_string_value(json_object_get(item, "hash"));
    const char *state = json_string_value(json_object_get(item, "state"));

    if (hash == NULL || state == NULL || hash_parse(hash, &out->hash) != ERR_OK)
        return false;
    out->state = parse_state(state);
    if (!read_figure(item, "remaining", &out->remaining_s))
        out->remaining_s = 0;
    out->is_yielding = json_is_true(json_object_get(item, "yielding"));
    if (!read_figure(item, "fetched", &out->fetched.total) ||
        !read_figure(item, "from_consumers", &out->fetched.from_consumers) ||
        out->fetched.from_consumers > out->fetched.total)
        out->fetched = (struct fetched_bytes){0};
    read_sources(item, out);
    return out->state < PROGRESS_NO_SPACE &&
           read_figure(item, "done", &out->done) &&
           read_figure(item, "wire", &out->wire) &&
           read_figure(item, "copied", &out->copied) &&
           read_figure(item, "zeros", &out->zeros) &&
           read_figure(item, "compression", &out->compression);
}

void progress_parse(const json_t *value, struct progress_list *out)
{
    const json_t *items = json_object_get(value, "downloads");

    out->len = 0;
    for (size_t i = 0; i < json_array_size(items) && i < PROGRESS_MAX; i++)
        out->len += parse_report(json_array_get(items, i), &out->at[out->len]);
}

static const struct progress_list *find_list(const struct catalogue *c,
                                             const struct node_id *node)
{
    const struct catalogue_record *r =
        catalogue_node_entry(c, PROGRESS_KEY, node);

    return r != NULL ? r->progress : NULL;
}

static const struct progress_report *find_report(const struct progress_list *l,
                                                 const struct hash *hash)
{
    for (size_t i = 0; l != NULL && i < l->len; i++)
        if (hash_equal(&l->at[i].hash, hash))
            return &l->at[i];
    return NULL;
}

const struct progress_report *progress_find(const struct catalogue *c,
                                            const struct node_id *node,
                                            const struct hash *hash)
{
    return find_report(find_list(c, node), hash);
}

/* ---- reporting ----------------------------------------------------------*/

static const struct progress_list *own_list(const struct progress_reporter *p)
{
    return p->pending != NULL ? p->pending : find_list(p->catalogue, &p->self);
}

const struct progress_report *
progress_find_own(const struct progress_reporter *p, const struct hash *hash)
{
    return find_report(own_list(p), hash);
}

bool progress_is_retry(const struct progress_report *old,
                       const struct progress_report *r)
{
    return progress_has_failed(old->state) && old->state != PROGRESS_REFUSED &&
           r->done <= old->done &&
           (r->state == PROGRESS_QUEUED || r->state == PROGRESS_RUNNING);
}

static bool is_under_way(const struct progress_report *r)
{
    return r->state == PROGRESS_QUEUED || r->state == PROGRESS_RUNNING;
}

/* Would the entry be wrong, and not merely outdated, while the download runs again? */
static bool reports_stop(const struct progress_report *r)
{
    return r != NULL && !is_under_way(r) && r->state != PROGRESS_COMPLETED;
}

static bool needs_write(const struct progress_report *old,
                        const struct progress_report *r, uint64_t size)
{
    if (old == NULL)
        return r->state != PROGRESS_COMPLETED || size >= REPORTED_MIN_BYTES;
    if (r->state != old->state)
        return !progress_is_retry(old, r);
    return r->done > old->done + size / 100 ||
           (r->state == PROGRESS_COMPLETED && r->wire != old->wire);
}

/* Insert the report at the front. It replaces an earlier report about the same content, or else the
 * oldest report of a full list. */
static void put_report(struct progress_list *l, const struct progress_report *r)
{
    const struct progress_report *old = find_report(l, &r->hash);

    if (old == NULL && l->len < PROGRESS_MAX)
        l->len++;
    memmove(l->at + 1, l->at,
            (old != NULL ? (size_t)(old - l->at) : l->len - 1) * sizeof *r);
    l->at[0] = *r;
}

/* Returns false if memory runs out. */
static bool begin_change(struct progress_reporter *p)
{
    const struct progress_list *list = own_list(p);

    if (p->pending != NULL)
        return true;
    p->pending = calloc(1, sizeof *p->pending);
    if (p->pending != NULL && list != NULL)
        *p->pending = *list;
    return p->pending != NULL;
}

void progress_note(struct progress_reporter *p, const struct progress_report *r,
                   uint64_t size, size_t fetching, uint64_t now_ms)
{
    const struct progress_list *list = own_list(p);
    const struct progress_report *old = find_report(list, &r->hash);
    uint64_t gap_ms = fetching * GAP_PER_NODE_MS, due_ms = now_ms;

    /* Without this rule, more failing downloads than the entry holds would displace each other
     * forever. */
    if (old == NULL && list != NULL && list->len == PROGRESS_MAX &&
        r->done == 0 && list->at[PROGRESS_MAX - 1].state != PROGRESS_COMPLETED)
        return;
    if (!needs_write(old, r, size) ||
        (p->omits_running && is_under_way(r) && !reports_stop(old)) ||
        !begin_change(p))
        return;
    put_report(p->pending, r);
    if (p->is_changed)
        return;
    /* The savings can wait until the other nodes have finished too. */
    if (p->omits_running && r->state == PROGRESS_COMPLETED)
        due_ms += gap_ms;
    /* The nodes of a rollout start together, so a random delay spreads their first writes. */
    if (gap_ms > GAP_MIN_MS)
        due_ms += rng_u64() % (gap_ms - GAP_MIN_MS);
    else
        gap_ms = GAP_MIN_MS;
    p->due_ms = due_ms > p->taken_ms + gap_ms ? due_ms : p->taken_ms + gap_ms;
    p->is_changed = true;
}

/* Returns NULL if the report has no sources, so that the entry omits the field. */
static json_t *json_sources(const struct progress_report *r)
{
    json_t *ids = r->sources_len > 0 ? json_array() : NULL;
    char hex[NODE_ID_HEX_SIZE];

    for (size_t i = 0; i < r->sources_len; i++) {
        node_id_hex(&r->sources[i], hex);
        if (json_array_append_new(ids, json_string(hex)) != 0)
            break;
    }
    return ids;
}

static json_t *json_report(const struct progress_report *r)
{
    const struct fetched_bytes *f = &r->fetched;
    char hash[HASH_TEXT_SIZE];

    hash_format(&r->hash, hash);
    return json_pack(
        "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:o*, s:o*, s:o*, s:o*, s:o*}",
        "hash", hash, "state", state_names[r->state], "done",
        (json_int_t)r->done, "wire", (json_int_t)r->wire, "copied",
        (json_int_t)r->copied, "zeros", (json_int_t)r->zeros, "compression",
        (json_int_t)r->compression, "sources", json_sources(r), "remaining",
        r->remaining_s > 0 ? json_integer((json_int_t)r->remaining_s) : NULL,
        "yielding", r->is_yielding ? json_true() : NULL, "fetched",
        f->total > 0 ? json_integer((json_int_t)f->total) : NULL,
        "from_consumers",
        f->total > 0 ? json_integer((json_int_t)f->from_consumers) : NULL);
}

json_t *progress_format(const struct progress_list *l)
{
    json_t *items = json_array();

    for (size_t i = 0; i < l->len; i++) {
        if (json_array_append_new(items, json_report(&l->at[i])) != 0) {
            json_decref(items);
            return NULL;
        }
    }
    return json_pack("{s:o}", "downloads", items);
}

json_t *progress_take(struct progress_reporter *p, uint64_t now_ms)
{
    p->is_changed = false;
    p->taken_ms = now_ms;
    return progress_format(p->pending);
}

void progress_written(struct progress_reporter *p, bool is_ok, uint64_t now_ms)
{
    if (!is_ok && p->pending != NULL) {
        p->is_changed = true;
        p->due_ms = now_ms + RETRY_MS;
    } else if (!p->is_changed) {
        progress_clear(p);
    }
}

void progress_clear(struct progress_reporter *p)
{
    free(p->pending);
    p->pending = NULL;
    p->is_changed = false;
}
