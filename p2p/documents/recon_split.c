/* Cutting a range at identifiers of our entries, so that all pieces have about
 * the same number of them: at the same places and in the same order as iroh.
 *
 * Entries are counted in the order of the circle, from x on. With n of them and
 * K pieces the cuts are at floor(n i / K), i = 1..K. The last is n, which is
 * entry 0 again and closes the circle if the range is everything. */
#include <stdbool.h>
#include <stdlib.h>

#include "base/array.h"
#include "documents/entry.h"
#include "documents/recon_int.h"

struct cuts {
    struct recon *r;
    const struct recon_set *set;
    const struct id_range *range;
    bool is_circle;   /* everything: the last piece meets the first */
    uint64_t entries; /* in the range */
    uint64_t at[RECON_SPLIT_MAX];     /* positions, which rise */
    struct slice id[RECON_SPLIT_MAX]; /* and the entries there */
    size_t len;
    struct buf bytes; /* of the identifiers */
};

static void add_cut(struct cuts *c, uint64_t at)
{
    if (c->len == 0 || c->at[c->len - 1] != at)
        c->at[c->len++] = at;
}

static void choose_cuts(struct cuts *c)
{
    size_t split = c->r->cfg.split;

    if (c->is_circle)
        add_cut(c, 0);
    for (size_t i = 1; i < split; i++)
        add_cut(c, (uint64_t)((unsigned __int128)c->entries * i / split));
}

/* Find the places of the cuts from `first` on that lie in this span. It has
 * `entries` and begins at position `base`. */
static enum err fetch_span(struct cuts *c, const struct doc_span *span,
                           uint64_t base, uint64_t entries, size_t *first,
                           struct buf *places, size_t lens[])
{
    uint64_t at[RECON_SPLIT_MAX];
    size_t len = 0;
    enum err e;

    while (*first + len < c->len && c->at[*first + len] - base < entries) {
        at[len] = c->at[*first + len] - base;
        len++;
    }
    if (len == 0)
        return ERR_OK;
    e = c->set->places(c->set->at, span, at, len, places, lens + *first);
    *first += len;
    return e;
}

/* An identifier is the document and the place. */
static enum err set_ids(struct cuts *c, const struct buf *places,
                        const size_t lens[])
{
    const uint8_t *from = places->ptr;
    enum err e = buf_reserve(&c->bytes, places->len + c->len * NODE_ID_LEN);

    for (size_t i = 0; i < c->len && e == ERR_OK; i++) {
        c->id[i].ptr = c->bytes.ptr + c->bytes.len;
        c->id[i].len = NODE_ID_LEN + lens[i];
        e = buf_add(&c->bytes, c->r->cfg.doc.b, NODE_ID_LEN);
        if (e == ERR_OK)
            e = buf_add(&c->bytes, from, lens[i]);
        from += lens[i];
    }
    return e;
}

static enum err fetch_places(struct cuts *c, const struct doc_span spans[2],
                             const uint64_t entries[2], size_t spans_len)
{
    size_t lens[RECON_SPLIT_MAX] = {0}, first = 0;
    struct buf places;
    uint64_t base = 0;
    enum err e = ERR_OK;

    buf_init(&places, SIZE_MAX);
    for (size_t i = 0; i < spans_len && e == ERR_OK; i++) {
        e = fetch_span(c, &spans[i], base, entries[i], &first, &places, lens);
        base += entries[i];
    }
    /* Entries were removed since they were counted. */
    if (e == ERR_OK && first < c->len)
        e = ERR_INTERNAL;
    if (e == ERR_OK)
        e = set_ids(c, &places, lens);
    buf_clear(&places);
    return e;
}

/* Are there so few entries that pieces are sent, though perhaps only one
 * differs? With iroh's settings no larger range has pieces of one entry. */
static bool is_small(const struct cuts *c)
{
    return c->entries <= c->r->cfg.split + c->r->cfg.max_items;
}

/* Add one piece, which has `entries` of ours. */
static enum err add_piece(struct cuts *c, const struct slice *x,
                          const struct slice *y, uint64_t entries)
{
    struct id_range piece = {*x, *y};
    struct recon *r = c->r;
    enum err e;

    /* With equal ends it would mean everything. */
    if (id_compare(x, y) == 0)
        return ERR_OK;
    if (recon_is_full(r))
        return later_add(&r->later, &piece);
    if (entries > r->cfg.max_items || !is_small(c))
        return recon_add_sum(r, c->set, &piece);
    e = recon_send(r, &piece, false, false);
    while (e == ERR_OK && r->sending.is_on)
        e = recon_send_step(r, c->set);
    return e;
}

/* iroh begins with the piece after entry 0 unless that is a cut of its own. */
static enum err add_circle(struct cuts *c)
{
    size_t begin = c->r->cfg.split <= c->entries ? 1 : 0;
    enum err e = ERR_OK;

    for (size_t k = 0; k < c->len && e == ERR_OK; k++) {
        size_t i = (begin + k) % c->len, next = (i + 1) % c->len;
        uint64_t end = next == 0 ? c->entries : c->at[next];

        e = add_piece(c, &c->id[i], &c->id[next], end - c->at[i]);
    }
    return e;
}

static enum err add_line(struct cuts *c)
{
    const struct slice *x = &c->range->x;
    uint64_t begin = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; i < c->len && e == ERR_OK; i++) {
        e = add_piece(c, x, &c->id[i], c->at[i] - begin);
        x = &c->id[i];
        begin = c->at[i];
    }
    if (e == ERR_OK)
        e = add_piece(c, x, &c->range->y, c->entries - begin);
    return e;
}

static enum err count_entries(struct cuts *c, const struct doc_span spans[2],
                              size_t len, uint64_t entries[2])
{
    struct doc_sum sum;
    enum err e = ERR_OK;

    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        e = c->set->sum(c->set->at, &spans[i], &sum);
        if (e == ERR_OK)
            entries[i] = sum.entries;
        if (e == ERR_OK)
            c->entries += sum.entries;
    }
    return e;
}

enum err recon_split(struct recon *r, const struct recon_set *set,
                     const struct id_range *range)
{
    struct doc_span spans[2];
    size_t len = id_range_spans(range, &r->cfg.doc, spans);
    uint64_t entries[2] = {0};
    struct cuts *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    *c = (struct cuts){.r = r, .set = set, .range = range};
    c->is_circle = id_compare(&range->x, &range->y) == 0;
    buf_init(&c->bytes, SIZE_MAX);
    e = count_entries(c, spans, len, entries);
    if (e == ERR_OK) {
        choose_cuts(c);
        e = fetch_places(c, spans, entries, len);
    }
    if (e == ERR_OK)
        e = c->is_circle ? add_circle(c) : add_line(c);
    buf_clear(&c->bytes);
    free(c);
    return e;
}

/* ---- ranges for the next message ---------------------------------------*/

void later_clear(struct later *l)
{
    for (size_t i = 0; i < l->len; i++)
        id_range_clear(&l->at[i]);
    free(l->at);
    *l = (struct later){0};
}

static size_t size_of(const struct id_range *r)
{
    return r->x.len + r->y.len;
}

/* From the beginning of a to the end of b, with what lies between. */
static enum err join_ranges(struct id_range *a, struct id_range *b)
{
    struct id_range hull = {a->x, b->y}, copy;
    enum err e = id_range_copy(&hull, &copy);

    if (e != ERR_OK)
        return e;
    id_range_clear(a);
    id_range_clear(b);
    *a = copy;
    return ERR_OK;
}

static bool may_join(const struct id_range *a, const struct id_range *b)
{
    return id_range_is_plain(a) && id_range_is_plain(b) &&
           id_compare(&a->y, &b->x) <= 0;
}

/* Join each range with the next one, where possible. */
static enum err join_pairs(struct later *l)
{
    size_t len = 0, i = 0;

    l->bytes = 0;
    while (i < l->len) {
        struct id_range *a = &l->at[len];

        if (len != i) {
            *a = l->at[i];
            l->at[i] = (struct id_range){0};
        }
        len++;
        i++;
        if (i < l->len && may_join(a, &l->at[i])) {
            enum err e = join_ranges(a, &l->at[i]);

            if (e != ERR_OK)
                return e;
            i++;
        }
        l->bytes += size_of(a);
    }
    l->len = len;
    return ERR_OK;
}

static enum err become_everything(struct later *l)
{
    static const uint8_t zeros[ENTRY_ID_HEAD];
    static const struct id_range all = {{zeros, sizeof zeros},
                                        {zeros, sizeof zeros}};

    later_clear(l);
    return later_add(l, &all);
}

static bool is_everything(const struct later *l)
{
    return l->len == 1 && id_compare(&l->at[0].x, &l->at[0].y) == 0;
}

/* Room for one more. */
static enum err shrink_later(struct later *l)
{
    enum err e = join_pairs(l);

    if (e == ERR_OK &&
        (l->len > LATER_MAX / 4 * 3 || l->bytes > LATER_BYTES / 4 * 3))
        e = become_everything(l);
    return e;
}

enum err later_add(struct later *l, const struct id_range *range)
{
    enum err e = ERR_OK;

    if (l->len == LATER_MAX || l->bytes > LATER_BYTES)
        e = shrink_later(l);
    if (e != ERR_OK || is_everything(l))
        return e;
    e = ARRAY_GROW(l->at, l->len, l->cap);
    if (e == ERR_OK)
        e = id_range_copy(range, &l->at[l->len]);
    if (e != ERR_OK)
        return e;
    l->len++;
    l->bytes += size_of(range);
    return ERR_OK;
}
