/* Comparing: a peer's message comes in, and the answer to it goes out.
 *
 * A message is taken in part by part. Its values are stored at once, and its
 * questions are noted. When it is complete they are answered: first those of
 * items, then the sums, as iroh does it.
 *
 * Which entries does the peer lack in the range of an item? iroh looks before
 * it stores what came. Here values are stored while they arrive, and the flag
 * that asks comes after them. So we look afterwards, and leave out what came:
 *
 *   - if there was no entry before, the peer lacks nothing;
 *   - else the marks of what came tell it from ours, up to KNOWN_MAX of them;
 *   - what came beyond that is sent back, as far as the answer has room, and of
 *     the rest of the range the sum is sent. This ends in any case: the peer does
 *     not answer what we send with have_local, and the rest is smaller each time.
 *     (With a sum of the whole, a peer that sends many entries at once would send
 *     all of them again each time.) */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "documents/entry.h"
#include "documents/recon_int.h"

/* Marks of entries that came, by which they are told from ours. */
#define KNOWN_MAX 16384

/* Ranges to be answered, and the bytes of their bounds. Above that the peer
 * asks for them again. */
#define TASKS_MAX 16384
#define TASKS_BYTES (8u << 20)

/* ---- lists -------------------------------------------------------------*/

static void tasks_clear(struct tasks *t)
{
    for (size_t i = t->next; i < t->len; i++)
        id_range_clear(&t->at[i].range);
    free(t->at);
    *t = (struct tasks){0};
}

static enum err add_task(struct recon *r, struct tasks *t,
                         const struct id_range *range, const struct hash *sum)
{
    enum err e;

    if (t->len == TASKS_MAX || t->bytes > TASKS_BYTES)
        return later_add(&r->later, range);
    e = ARRAY_GROW(t->at, t->len, t->cap);
    if (e == ERR_OK)
        e = id_range_copy(range, &t->at[t->len].range);
    if (e != ERR_OK)
        return e;
    t->at[t->len++].sum = *sum;
    t->bytes += range->x.len + range->y.len;
    return ERR_OK;
}

/* ---- new and free ------------------------------------------------------*/

enum err recon_new(const struct recon_config *cfg, struct recon **out)
{
    struct recon *r;

    if (cfg->split < 2 || cfg->split > RECON_SPLIT_MAX || cfg->max_items == 0 ||
        cfg->max_answer == 0)
        return ERR_INVALID;
    r = calloc(1, sizeof *r);
    if (r == NULL)
        return ERR_NOMEM;
    r->cfg = *cfg;
    map_init(&r->known, HASH_SIZE, KNOWN_MAX);
    frame_init(&r->out);
    buf_init(&r->sending.next, SIZE_MAX);
    buf_init(&r->sending.after, SIZE_MAX);
    buf_init(&r->sending.values.bytes, SIZE_MAX);
    *out = r;
    return ERR_OK;
}

void recon_drop(struct recon *r)
{
    tasks_clear(&r->fills);
    tasks_clear(&r->compares);
    later_clear(&r->later);
    map_clear(&r->known);
}

void recon_free(struct recon *r)
{
    if (r == NULL)
        return;
    recon_drop(r);
    frame_clear(&r->out);
    id_range_clear(&r->item);
    id_range_clear(&r->sending.range);
    buf_clear(&r->sending.next);
    buf_clear(&r->sending.after);
    buf_clear(&r->sending.values.bytes);
    for (size_t i = 0; i < r->heals_len; i++)
        id_range_clear(&r->heals[i]);
    free(r);
}

bool recon_is_full(const struct recon *r)
{
    size_t waiting = r->sending.is_on ? r->sending.values.bytes.len : 0;

    return r->out.body.len + waiting >= r->limit;
}

uint64_t recon_sent(const struct recon *r)
{
    return r->sent;
}

static enum err found_one(const struct doc_entry *e, void *arg)
{
    *(bool *)arg = false;
    return ERR_LIMIT;
}

enum err recon_is_empty(const struct recon_set *set, const struct node_id *doc,
                        const struct id_range *range, bool *out)
{
    struct doc_span spans[2];
    size_t len = id_range_spans(range, doc, spans);
    enum err e = ERR_OK;

    *out = true;
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = set->walk(set->at, &spans[i], found_one, out);
    return e == ERR_LIMIT ? ERR_OK : e;
}

/* ---- sums --------------------------------------------------------------*/

static void xor_hash(struct hash *to, const struct hash *h)
{
    for (size_t i = 0; i < HASH_SIZE; i++)
        to->b[i] ^= h->b[i];
}

/* What the range adds up to, as on the wire, and how many entries it has. */
static enum err recon_sum(const struct recon *r, const struct recon_set *set,
                          const struct id_range *range, struct hash *sum,
                          uint64_t *entries)
{
    struct doc_span spans[2];
    size_t len = id_range_spans(range, &r->cfg.doc, spans);
    enum err e = ERR_OK;

    *sum = HASH_EMPTY;
    *entries = 0;
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        struct doc_sum one;

        e = set->sum(set->at, &spans[i], &one);
        if (e != ERR_OK)
            break;
        xor_hash(sum, &one.marks);
        *entries += one.entries;
    }
    return e;
}

enum err recon_add_sum(struct recon *r, const struct recon_set *set,
                       const struct id_range *range)
{
    struct hash sum;
    uint64_t entries;
    enum err e = recon_sum(r, set, range, &sum, &entries);

    return e == ERR_OK ? frame_add_sum(&r->out, range, &sum) : e;
}

/* ---- the first message -------------------------------------------------*/

enum err recon_begin(struct recon *r, const struct recon_set *set)
{
    static const struct doc_span all;
    static const uint64_t first = 0;
    uint8_t zeros[ENTRY_ID_HEAD] = {0};
    struct slice x = {zeros, sizeof zeros};
    struct doc_sum sum;
    struct buf id;
    size_t len;
    enum err e = set->sum(set->at, &all, &sum);

    buf_init(&id, SIZE_MAX);
    if (e == ERR_OK && sum.entries > 0) {
        e = buf_add(&id, r->cfg.doc.b, NODE_ID_LEN);
        if (e == ERR_OK)
            e = set->places(set->at, &all, &first, 1, &id, &len);
        x = (struct slice){id.ptr, id.len};
    }
    if (e == ERR_OK)
        e = recon_add_sum(r, set, &(struct id_range){x, x});
    buf_clear(&id);
    return e;
}

/* ---- taking in ---------------------------------------------------------*/

enum err recon_item(struct recon *r, const struct recon_set *set,
                    const struct id_range *range, bool has_values)
{
    struct hash sum;
    uint64_t entries = 1;
    enum err e = ERR_OK;

    /* Without values nothing is stored before the answer, which can look
     * itself. */
    if (has_values)
        e = recon_sum(r, set, range, &sum, &entries);
    id_range_clear(&r->item);
    if (e == ERR_OK)
        e = id_range_copy(range, &r->item);
    r->item_had = e == ERR_OK && entries > 0;
    return e;
}

static void note_known(struct recon *r, const struct hash *mark)
{
    static char there;

    /* On an error, no memory too, the entry is sent back. */
    if (r->item_had && map_set(&r->known, mark->b, &there) != ERR_OK)
        return;
}

/* The identifier of the newer entry, and the next identifier after it. */
static enum err heal_range(const struct recon *r, const struct doc_entry *e,
                           size_t key_len, struct id_range *out)
{
    struct id_range both;
    struct buf id;
    enum err err;

    buf_init(&id, SIZE_MAX);
    err = buf_add(&id, r->cfg.doc.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&id, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&id, e->key.ptr, key_len);
    if (err == ERR_OK)
        err = buf_add_u8(&id, 0);
    if (err == ERR_OK) {
        both = (struct id_range){{id.ptr, id.len - 1}, {id.ptr, id.len}};
        err = id_range_copy(&both, out);
    }
    buf_clear(&id);
    return err;
}

/* iroh accepts an entry below a newer tombstone, or below a newer entry with an
 * empty key, if it comes later. When it gets the newer one again, it applies it
 * to all longer keys. So it gets that one again, once in a sync. */
static enum err note_heal(struct recon *r, const struct doc_entry *e,
                          const struct doc_put *put)
{
    struct id_range heal;
    enum err err;

    if (put->outcome != DOC_GOVERNED || r->heals_len == HEALS_MAX ||
        (!put->by_tombstone && put->by_len > 0))
        return ERR_OK;
    err = heal_range(r, e, put->by_len, &heal);
    if (err != ERR_OK)
        return err;
    for (size_t i = 0; i < r->heals_len; i++) {
        if (id_compare(&r->heals[i].x, &heal.x) == 0) {
            id_range_clear(&heal);
            return ERR_OK;
        }
    }
    r->heals[r->heals_len++] = heal;
    return ERR_OK;
}

enum err recon_value(struct recon *r, const struct recon_set *set,
                     const struct doc_entry *e, struct doc_put *out)
{
    enum err err = set->put(set->at, e, out);

    if (err != ERR_OK)
        return err;
    note_known(r, &e->mark);
    return note_heal(r, e, out);
}

enum err recon_item_end(struct recon *r, bool have_local)
{
    if (have_local || !r->item_had)
        return ERR_OK;
    return add_task(r, &r->fills, &r->item, &HASH_EMPTY);
}

enum err recon_compare(struct recon *r, const struct id_range *range,
                       const struct hash *sum)
{
    return add_task(r, &r->compares, range, sum);
}

/* ---- sending the entries of a range ------------------------------------*/

/* Entries are sent in the order of the circle, from x on, in steps. If the
 * answer is full at entry e, the item has the range [x, e), and [e, y) is left
 * for later. So the two cover the range and do not overlap. */
#define STEP_ENTRIES 128

enum err recon_send(struct recon *r, const struct id_range *range,
                    bool have_local, bool skips_known)
{
    struct sending *s = &r->sending;

    s->have_local = have_local;
    s->skips_known = skips_known;
    s->next.len = 0;
    s->values.bytes.len = 0;
    s->values.len = 0;
    s->is_on = true;
    return id_range_copy(range, &s->range);
}

static void end_sending(struct sending *s)
{
    id_range_clear(&s->range);
    s->is_on = false;
}

/* Sent: from x up to `end`. */
static enum err add_item(struct recon *r, const struct slice *end)
{
    struct sending *s = &r->sending;
    struct id_range sent = {s->range.x, *end};

    /* An empty item with have_local would tell and ask nothing. */
    if (s->values.len == 0 && s->have_local)
        return ERR_OK;
    r->sent += s->values.len;
    return frame_add_item(&r->out, &sent, &s->values, s->have_local);
}

static enum err finish_sending(struct recon *r)
{
    enum err e = add_item(r, &r->sending.range.y);

    end_sending(&r->sending);
    return e;
}

static enum err finish_early(struct recon *r)
{
    struct sending *s = &r->sending;
    struct slice next = {s->next.ptr, s->next.len};
    struct id_range rest = {next, s->range.y};
    enum err e = ERR_OK;

    if (id_compare(&next, &s->range.x) == 0)
        rest.x = s->range.x;
    else
        e = add_item(r, &next);
    if (e == ERR_OK)
        e = later_add(&r->later, &rest);
    end_sending(s);
    return e;
}

struct recon_walk {
    struct recon *r;
    const struct recon_set *set;
    size_t left; /* entries to look at in this step */
    bool is_full;
};

/* Not into `next`, from which the walk may still read. */
static enum err keep_place(struct recon *r, const struct doc_entry *e)
{
    struct buf *after = &r->sending.after;
    enum err err;

    after->len = 0;
    err = buf_add(after, r->cfg.doc.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(after, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(after, e->key.ptr, e->key.len);
    return err;
}

static void set_next(struct sending *s)
{
    struct buf next = s->next;

    s->next = s->after;
    s->after = next;
}

static enum err status_of(const struct recon_walk *w, const struct doc_entry *e,
                          enum content_status *out)
{
    bool has = false;
    enum err err = ERR_OK;

    /* A tombstone has no content to fetch. */
    if (e->size > 0)
        err = w->set->has_content(w->set->at, e, &has);
    *out = has ? CONTENT_COMPLETE : CONTENT_MISSING;
    return err;
}

/* ERR_LIMIT: this entry is for another step or another answer. */
static enum err send_entry(const struct doc_entry *e, void *arg)
{
    struct recon_walk *w = arg;
    struct sending *s = &w->r->sending;
    enum content_status status;
    enum err err;

    w->is_full = recon_is_full(w->r);
    if (w->left == 0 || w->is_full) {
        err = keep_place(w->r, e);
        return err == ERR_OK ? ERR_LIMIT : err;
    }
    w->left--;
    if (s->skips_known && map_get(&w->r->known, e->mark.b) != NULL)
        return ERR_OK;
    err = status_of(w, e, &status);
    if (err == ERR_OK)
        err = frame_value_add(&s->values, e, &w->r->cfg.doc, status);
    return err;
}

enum err recon_send_step(struct recon *r, const struct recon_set *set)
{
    struct sending *s = &r->sending;
    struct recon_walk w = {.r = r, .set = set, .left = STEP_ENTRIES};
    struct slice next = {s->next.ptr, s->next.len};
    struct id_range rest = {s->next.len > 0 ? next : s->range.x, s->range.y};
    struct doc_span spans[2];
    size_t len = id_range_spans(&rest, &r->cfg.doc, spans);
    enum err e = ERR_OK;

    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = set->walk(set->at, &spans[i], send_entry, &w);
    if (e == ERR_OK)
        return finish_sending(r);
    if (e != ERR_LIMIT)
        return e;
    set_next(s);
    return w.is_full ? finish_early(r) : ERR_OK;
}

/* ---- answering ---------------------------------------------------------*/

static enum err answer_sum(struct recon *r, const struct recon_set *set,
                           const struct task *t)
{
    struct hash sum;
    uint64_t entries;
    enum err e = recon_sum(r, set, &t->range, &sum, &entries);

    if (e != ERR_OK || hash_equal(&sum, &t->sum))
        return e;
    /* The sum of no entries: the peer has none there. */
    if (entries <= r->cfg.max_items || hash_equal(&t->sum, &HASH_EMPTY))
        return recon_send(r, &t->range, false, false);
    return recon_split(r, set, &t->range);
}

static enum err answer_task(struct recon *r, const struct recon_set *set,
                            struct tasks *list)
{
    struct task *t = &list->at[list->next++];
    enum err e;

    /* Sums get some room of their own. Else, while a large range is sent in
     * many messages, the search for differences in other ranges would stand
     * still. */
    r->limit = r->cfg.max_answer;
    if (list == &r->compares)
        r->limit += r->cfg.max_answer / 4;
    if (recon_is_full(r))
        e = later_add(&r->later, &t->range);
    else if (list == &r->fills)
        e = recon_send(r, &t->range, true, true);
    else
        e = answer_sum(r, set, t);
    id_range_clear(&t->range);
    return e;
}

/* All of them in one step: they are few, and one entry each. */
static enum err add_heals(struct recon *r, const struct recon_set *set)
{
    enum err e = ERR_OK;

    r->limit = SIZE_MAX;
    while (e == ERR_OK && r->heals_done < r->heals_len) {
        e = recon_send(r, &r->heals[r->heals_done++], true, false);
        while (e == ERR_OK && r->sending.is_on)
            e = recon_send_step(r, set);
    }
    return e;
}

static enum err add_later(struct recon *r, const struct recon_set *set)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < r->later.len && e == ERR_OK; i++)
        e = recon_add_sum(r, set, &r->later.at[i]);
    later_clear(&r->later);
    return e;
}

enum err recon_answer(struct recon *r, const struct recon_set *set,
                      bool *is_done)
{
    *is_done = false;
    if (r->sending.is_on)
        return recon_send_step(r, set);
    if (r->fills.next < r->fills.len)
        return answer_task(r, set, &r->fills);
    if (r->compares.next < r->compares.len)
        return answer_task(r, set, &r->compares);
    if (r->heals_done < r->heals_len)
        return add_heals(r, set);
    if (r->later.len > 0)
        return add_later(r, set);
    *is_done = true;
    return ERR_OK;
}

void recon_take(struct recon *r, struct frame *out)
{
    *out = r->out;
    frame_init(&r->out);
    recon_drop(r);
}
