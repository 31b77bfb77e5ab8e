/* Requests for the runs of zeros that a source has reported.
 *
 * Zeros cost a proof of a few hundred bytes for any length. In ordinary requests they
 * would need thousands of round trips, or inflate the measured speed until a request
 * for data takes minutes. So ordinary requests avoid them, and separate requests of up
 * to ZERO_PIECE bytes fetch them from the source that reported them. These requests do
 * not count for the speed or the load of their source.
 *
 * The report is only a claim. The scheduler disregards it when a request for zeros
 * brings data, lacks units or is too slow, so a false claim cannot hold up the
 * fetch. */
#include "transfers/scheduler.h"

#define ZERO_PIECE (UINT64_C(1) << 30)
#define ZERO_ALIGN                                                             \
    (256u << 20)        /* the largest subtree that is verified at once */
#define ZERO_REQUESTS 2 /* in flight; each keeps one worker busy with hashing */
#define ZERO_REQUEST_MS 10000       /* from this age on, a request must have */
#define ZERO_LEAST_RATE (16u << 10) /* brought so many bytes per ms */

enum err scheduler_zeros(struct scheduler *c, size_t source,
                         const struct ranges *units)
{
    if (units == NULL) {
        scheduler_forget_zeros(c, source);
        return ERR_OK;
    }
    c->is_plan_stale = true;
    return ranges_copy(&c->source[source].zeros, units);
}

void scheduler_forget_zeros(struct scheduler *c, size_t source)
{
    ranges_clear(&c->source[source].zeros);
    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].source == source)
            c->requests[i].is_zeros = false;
    c->is_plan_stale = c->is_all_stale = true;
}

/* Until the size is proven, ordinary requests must remain possible for every unit. */
static bool serves_zeros(const struct scheduler *c, size_t source)
{
    const struct scheduler_source *s = &c->source[source];

    return c->is_count_known && !s->is_liar && !ranges_is_empty(&s->zeros) &&
           (s->state == FETCH_READY || s->state == FETCH_ASKING);
}

enum err scheduler_free_data(const struct scheduler *c, struct ranges *out)
{
    enum err e = ranges_copy(out, &c->free);

    for (size_t i = 0; e == ERR_OK && i < c->sources; i++)
        if (serves_zeros(c, i))
            e = ranges_subtract(out, &c->source[i].zeros);
    return e;
}

enum err scheduler_release_reads(struct scheduler *c)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->requests_len; i++) {
        if (!c->requests[i].is_zeros)
            continue;
        e = ranges_subtract(&c->requests[i].units, &c->reads);
        c->is_free_stale = true;
    }
    return e;
}

/* Keep the first ZERO_PIECE bytes of the set, from the reader's position if possible. */
static enum err cut_piece(const struct scheduler *c, struct ranges *units)
{
    uint64_t room = ZERO_PIECE / c->cfg.unit_bytes;
    uint64_t align = ZERO_ALIGN / c->cfg.unit_bytes;
    enum err e = ERR_OK;

    if (c->reader_unit < units->at[units->len - 1].end)
        e = ranges_clip(units, c->reader_unit, UINT64_MAX);
    if (units->len > c->cfg.max_ranges)
        units->len = c->cfg.max_ranges;
    for (size_t i = 0; e == ERR_OK && i < units->len; i++) {
        const struct range *r = &units->at[i];

        if (r->end - r->begin >= room)
            return ranges_clip(units, 0,
                               (r->begin + room + align - 1) / align * align);
        room -= r->end - r->begin;
    }
    return e;
}

/* `*is_asked` becomes false if the source has no free zeros. */
static enum err ask_piece(struct scheduler *c, uint64_t now, size_t source,
                          bool *is_asked, struct fetch_actions *a)
{
    static const struct ranges none;
    struct ranges units = {0};
    enum err e = plan_held(&c->free, &c->source[source].zeros, &none, &units);

    *is_asked = e == ERR_OK && !ranges_is_empty(&units);
    if (*is_asked)
        e = cut_piece(c, &units);
    if (*is_asked && e == ERR_OK)
        e = ranges_subtract(&c->free, &units);
    if (!*is_asked || e != ERR_OK) {
        ranges_clear(&units);
        return e;
    }
    e = scheduler_request(c, now, source, &units, a);
    if (e == ERR_OK)
        c->requests[c->requests_len - 1].is_zeros = a->at[a->len - 1].is_zeros =
            true;
    return e;
}

static size_t count_requests(const struct scheduler *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->requests_len; i++)
        n += c->requests[i].is_zeros;
    return n;
}

/* A busy node hashes slowly, so a request is judged by its progress and not by its age
 * alone. */
static bool is_too_slow(const struct scheduler *c, uint64_t now,
                        const struct scheduler_request *q)
{
    uint64_t ms = now - q->asked_ms;

    return !c->is_paced && ms >= ZERO_REQUEST_MS &&
           q->got_units * c->cfg.unit_bytes < ms * ZERO_LEAST_RATE;
}

enum err scheduler_ask_zeros(struct scheduler *c, uint64_t now,
                             struct fetch_actions *a)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < c->requests_len; i++)
        if (c->requests[i].is_zeros && is_too_slow(c, now, &c->requests[i]))
            scheduler_forget_zeros(c, c->requests[i].source);
    for (size_t i = 0; i < c->sources; i++) {
        bool is_asked = serves_zeros(c, i);

        while (e == ERR_OK && is_asked && count_requests(c) < ZERO_REQUESTS &&
               c->requests_len < c->cfg.max_requests)
            e = ask_piece(c, now, i, &is_asked, a);
    }
    return e;
}
