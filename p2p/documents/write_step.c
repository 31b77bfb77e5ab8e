/* Writes on their way into the store.
 *
 *     make room for deletions -> for each write: check its condition -> find
 *     its date -> give longer keys that stay later dates -> store it
 *
 * A run ends early after CLEAR_MAX removed entries or SIGN_MAX signatures, so
 * that other users of the store get their turn. Other nodes may have written
 * before the next run, which then checks the condition again. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "documents/entry.h"
#include "documents/session_store.h"
#include "documents/write_step.h"

/* Entries that one run may sign: those whose date was too early, and longer
 * keys that stay. */
#define SIGN_MAX 128

/* ---- longer keys that stay ---------------------------------------------*/

/* A new entry removes its author's older ones whose keys begin with its own.
 * Those that are to stay are signed again before, with the same values and
 * later dates:
 *
 *     log @5, log/level @6        log is to be written @9
 *     log @5, log/level @10       redate_longer
 *     log @9, log/level @10       stored
 *
 * The longest keys come first, since shorter ones of them would remove them
 * too. So nothing is lost wherever it stops. */

static void free_kept(struct kept_entry **at, size_t *len)
{
    while (*len > 0)
        free(at[--*len]);
}

static void clear_keep(struct write_keep *k)
{
    free_kept(k->at, &k->len);
    free_kept(k->told, &k->told_len);
    free(k->at);
    *k = (struct write_keep){0};
}

struct longer_keys {
    struct write_keep *k;
    const struct doc_entry *above;
};

static enum err note_longer(const struct doc_entry *e, void *arg)
{
    const struct longer_keys *g = arg;
    struct write_keep *k = g->k;
    struct kept_entry *copy;

    if (doc_entry_compare(e, g->above) > 0)
        return ERR_OK;
    if (k->len == WRITE_KEEP_MAX)
        return ERR_LIMIT;
    copy = malloc(sizeof *copy + e->key.len);
    if (copy == NULL || ARRAY_GROW(k->at, k->len, k->cap) != ERR_OK) {
        free(copy);
        return ERR_NOMEM;
    }
    copy->entry = *e;
    memcpy(copy->key, e->key.ptr, e->key.len);
    copy->entry.key.ptr = copy->key;
    k->at[k->len++] = copy;
    return ERR_OK;
}

/* Find the entries that `e` would remove. ERR_LIMIT: too many. */
static enum err find_longer(struct write_keep *k, struct db *db, int64_t doc,
                            const struct doc_entry *e)
{
    struct longer_keys g = {k, e};
    enum err err;

    free_kept(k->at, &k->len);
    err = doc_below(db, doc, &e->author, e->key, note_longer, &g);
    if (err != ERR_OK)
        free_kept(k->at, &k->len);
    k->date = e->timestamp + k->len;
    return err;
}

/* Is this entry the present value of its key? A deletion is, if it hides
 * entries of other authors. An entry that another author has replaced must not
 * get a later date, and is removed. */
static enum err is_present_value(struct db *db, int64_t doc,
                                 const struct doc_entry *e, bool *decides)
{
    uint64_t newest;
    bool is_shared;
    enum err err = doc_key_date(db, doc, e->key, &newest, &is_shared);

    *decides = e->timestamp == newest && (e->size > 0 || is_shared);
    return err;
}

static enum err redate(struct db *db, int64_t doc, struct doc_entry *e,
                       uint64_t date, const struct key *doc_key,
                       const struct key *author)
{
    struct doc_put put;
    enum err err;

    e->timestamp = date;
    err = entry_sign(e, doc_key, author);
    if (err == ERR_OK)
        err = doc_put(db, doc, e, true, &put);
    if (err == ERR_OK && put.outcome != DOC_STORED)
        err = ERR_INTERNAL;
    return err;
}

/* Unless it was replaced since it was read. */
static enum err remove_replaced(struct db *db, int64_t doc,
                                const struct doc_entry *e)
{
    uint64_t now;
    enum err err = doc_above(db, doc, &e->author, e->key, &now);

    return err == ERR_OK && now == e->timestamp
               ? doc_take_back(db, doc, &e->author, e->key)
               : err;
}

static void note_told(struct write_keep *k, struct kept_entry *c)
{
    if (k->told_len < WRITE_KEEP_TOLD) {
        k->told[k->told_len++] = c;
        return;
    }
    k->has_more = true;
    free(c);
}

/* Give some of them a new date, and lower *max by their number. */
static enum err redate_longer(struct write_keep *k, struct db *db, int64_t doc,
                              const struct key *doc_key,
                              const struct key *author, size_t *max)
{
    enum err e = ERR_OK;

    for (; k->len > 0 && *max > 0 && e == ERR_OK; --*max) {
        struct kept_entry *c = k->at[--k->len];
        bool decides;

        e = is_present_value(db, doc, &c->entry, &decides);
        if (e == ERR_OK && decides)
            e = redate(db, doc, &c->entry, k->date, doc_key, author);
        else if (e == ERR_OK)
            e = remove_replaced(db, doc, &c->entry);
        k->date--;
        if (e == ERR_OK && decides)
            note_told(k, c);
        else
            free(c);
    }
    return e;
}

/* ---- before the store --------------------------------------------------*/

static enum err check_write(const struct doc_write *w)
{
    if (w->key.len > DOC_WRITE_KEY_MAX)
        return ERR_RANGE;
    if (w->content == DOC_BYTES && w->bytes.len > STORE_INLINE_MAX)
        return ERR_TOO_LARGE;
    if ((w->content == DOC_BYTES && w->bytes.len == 0) ||
        (w->content == DOC_HELD && w->size == 0))
        return ERR_INVALID;
    return ERR_OK;
}

enum err write_step_init(struct write_step *s, int64_t doc,
                         const struct key *doc_key, const struct key *author,
                         struct doc_write *writes, size_t len)
{
    *s = (struct write_step){.doc = doc,
                             .doc_key = *doc_key,
                             .author = *author,
                             .writes = writes,
                             .len = len,
                             .room = {.few = CLEAR_MAX}};
    s->entries = calloc(len, sizeof *s->entries);
    if (s->entries == NULL) {
        write_step_clear(s);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < len; i++) {
        writes[i].err = check_write(&writes[i]);
        buf_init(&writes[i].below, SIZE_MAX);
        writes[i].below_len = 0;
        writes[i].has_removed = false;
        s->entries[i].key = writes[i].key;
    }
    return ERR_OK;
}

void write_step_clear(struct write_step *s)
{
    clear_keep(&s->keep);
    free(s->entries);
    free(s->order);
    s->entries = NULL;
    s->order = NULL;
    key_wipe(&s->doc_key);
    key_wipe(&s->author);
}

uint64_t write_step_date(struct write_step *s, uint64_t now_us, uint64_t newest)
{
    const struct write_past past = {.author = newest};
    uint64_t date = now_us;

    if (!write_date_leads(now_us, &past) && newest >= now_us)
        date = newest + 1;
    s->now_us = now_us;
    for (size_t i = 0; i < s->len; i++, date++)
        s->entries[i].timestamp = s->writes[i].is_backdated
                                      ? s->writes[i].version.timestamp + 1
                                      : date;
    return date - 1;
}

static void set_content(struct doc_entry *e, const struct doc_write *w)
{
    switch (w->content) {
    case DOC_BYTES:
        hash_bytes(w->bytes.ptr, w->bytes.len, &e->hash);
        e->size = w->bytes.len;
        break;
    case DOC_HELD:
        e->hash = w->hash;
        e->size = w->size;
        break;
    case DOC_NOTHING:
        e->hash = HASH_EMPTY;
        e->size = 0;
        break;
    }
}

void write_step_sign(struct write_step *s, size_t begin, size_t end)
{
    for (size_t i = begin; i < end; i++) {
        if (s->writes[i].err != ERR_OK)
            continue;
        set_content(&s->entries[i], &s->writes[i]);
        s->writes[i].err = entry_sign(&s->entries[i], &s->doc_key, &s->author);
    }
}

/* ---- dates -------------------------------------------------------------*/

#define LOOKS_MAX 4096

struct newest_below {
    uint64_t date;
    size_t looks;
};

static enum err note_date(const struct doc_entry *e, void *arg)
{
    struct newest_below *n = arg;

    if (e->timestamp > n->date)
        n->date = e->timestamp;
    return ++n->looks < LOOKS_MAX ? ERR_OK : ERR_LIMIT;
}

/* The newest date of the entries that the write removes. */
static enum err look_at_removed(struct db *db, const struct write_step *s,
                                size_t i, struct write_past *past)
{
    struct newest_below n = {0};
    enum err e =
        doc_below(db, s->doc, &s->author.id, s->entries[i].key, note_date, &n);

    past->below = e == ERR_LIMIT ? past->author : n.date;
    return e == ERR_LIMIT ? ERR_OK : e;
}

static enum err look_at_past(struct db *db, const struct write_step *s,
                             size_t i, struct write_past *past)
{
    const struct slice key = s->entries[i].key;
    enum err e = doc_key_date(db, s->doc, key, &past->key, NULL);

    /* With kept keys `newest` is their date, which must be later than this
     * one. */
    past->author = s->has_kept ? 0 : s->newest;
    if (e != ERR_OK || !write_date_leads(s->now_us, past))
        return e;
    e = doc_above(db, s->doc, &s->author.id, key, &past->above);
    if (e == ERR_OK && s->writes[i].may_remove)
        e = look_at_removed(db, s, i, past);
    return e;
}

/* Sign again with a later date if the present one is too early. */
static enum err set_date(struct db *db, struct write_step *s, size_t i)
{
    struct doc_entry *entry = &s->entries[i];
    struct doc_write *w = &s->writes[i];
    struct write_past past = {0};
    uint64_t date;
    enum err e;

    if (w->is_backdated) {
        s->has_led |= entry->timestamp <= s->newest;
        return ERR_OK;
    }
    /* The usual case, in which nothing needs to be looked up. */
    if (s->is_latest ||
        (s->newest_of_all < entry->timestamp && s->newest < entry->timestamp))
        return ERR_OK;
    e = look_at_past(db, s, i, &past);
    if (e != ERR_OK)
        return e;
    if (write_date(s->now_us, &past, &date) != ERR_OK) {
        w->err = ERR_CLOCK;
        w->written = (struct doc_etag){.timestamp = date - 1};
        return ERR_OK;
    }
    if (date > entry->timestamp) {
        entry->timestamp = date;
        s->signs -= s->signs > 0;
        e = entry_sign(entry, &s->doc_key, &s->author);
    }
    s->has_led |= entry->timestamp <= past.author;
    return e;
}

/* ---- making room -------------------------------------------------------*/

/* Looking at all authors is worth it if there are more writes than authors. */
static enum err look_at_authors(struct db *db, struct write_step *s)
{
    enum err e = doc_newest_head(db, s->doc, s->len, &s->newest_of_all);

    if (e == ERR_LIMIT)
        s->newest_of_all = UINT64_MAX;
    else if (e != ERR_OK)
        return e;
    e = doc_head(db, s->doc, &s->author.id, &s->newest);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* A deletion without a condition, which may remove longer keys. */
static bool removes_all(const struct doc_write *w)
{
    return w->err == ERR_OK && w->content == DOC_NOTHING && w->may_remove &&
           w->only_if == DOC_IF_ANY;
}

/* Remove what such deletions displace, as far as one run may. */
static enum err clear_displaced(struct db *db, struct write_step *s)
{
    enum err e = ERR_OK;

    s->room.step = CLEAR_MAX;
    for (; s->cleared < s->len; s->cleared++) {
        struct doc_write *w = &s->writes[s->cleared];
        const size_t before = s->room.step;

        if (!removes_all(w))
            continue;
        e = set_date(db, s, s->cleared);
        if (e == ERR_OK && w->err == ERR_OK)
            e = doc_make_room(db, s->doc, &s->entries[s->cleared], &s->room);
        w->has_removed |= s->room.step < before;
        if (e != ERR_OK || s->room.step == 0)
            break;
    }
    return e;
}

/* ---- conditions --------------------------------------------------------*/

/* The newest value of a key, of all authors. */
struct present {
    bool is_there;
    struct doc_etag version;
    uint64_t size;
};

static enum err note_present(const struct doc_entry *e, void *arg)
{
    struct present *p = arg;

    *p = (struct present){.is_there = e->size > 0,
                          .version = {e->hash, e->timestamp},
                          .size = e->size};
    return ERR_OK;
}

static enum err find_present(struct db *db, const struct write_step *s,
                             size_t i, struct present *out)
{
    enum err e =
        doc_newest(db, s->doc, s->entries[i].key, NULL, note_present, out);

    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static bool is_version(const struct present *p, const struct doc_etag *v)
{
    return p->is_there && p->version.timestamp == v->timestamp &&
           hash_equal(&p->version.hash, &v->hash);
}

static bool holds(const struct doc_write *w, const struct present *p)
{
    switch (w->only_if) {
    case DOC_IF_ANY:
        return true;
    case DOC_IF_ABSENT:
        return !p->is_there;
    case DOC_IF_MATCH:
        return is_version(p, &w->version);
    case DOC_IF_TEST:
        return w->test(p->is_there ? &p->version : NULL, w->test_arg);
    }
    return false;
}

/* The longer keys of a write. */
struct below {
    struct doc_write *w;
    bool is_any; /* also deleted keys */
};

/* Note at most DOC_BELOW_MAX keys that have a value. */
static enum err note_below(const struct doc_entry *e, void *arg)
{
    struct below *b = arg;
    struct doc_write *w = b->w;
    enum err err;

    b->is_any = true;
    if (e->size == 0)
        return ERR_OK;
    err = buf_add_varint(&w->below, e->key.len);
    if (err == ERR_OK)
        err = buf_add(&w->below, e->key.ptr, e->key.len);
    if (err == ERR_OK && ++w->below_len == DOC_BELOW_MAX)
        err = ERR_LIMIT;
    return err;
}

static void forget_below(struct doc_write *w)
{
    buf_clear(&w->below);
    w->below_len = 0;
}

static enum err look_below(struct db *db, const struct write_step *s, size_t i,
                           bool *is_any)
{
    struct below b = {.w = &s->writes[i]};
    enum err e;

    forget_below(b.w);
    e = doc_below(db, s->doc, &s->author.id, b.w->key, note_below, &b);
    *is_any = b.is_any;
    return e == ERR_LIMIT ? ERR_OK : e;
}

/* Sets the write's `err` if it must not happen. *keeps: there are longer keys,
 * and they are to stay. */
static enum err check_condition(struct db *db, const struct write_step *s,
                                size_t i, bool *keeps)
{
    struct doc_write *w = &s->writes[i];
    bool is_deletion = w->content == DOC_NOTHING;
    bool has_looked = w->only_if != DOC_IF_ANY || w->asks_new || is_deletion;
    struct present p = {0};
    bool is_any = false;
    enum err e = ERR_OK;

    if (has_looked)
        e = find_present(db, s, i, &p);
    w->is_new = !p.is_there;
    if (e == ERR_OK && !holds(w, &p)) {
        w->written = p.version;
        w->written_size = p.size;
        w->err = ERR_MISMATCH;
        return ERR_OK;
    }
    if (e == ERR_OK && (!w->may_remove || (is_deletion && !p.is_there)))
        e = look_below(db, s, i, &is_any);
    if (e == ERR_OK && w->below_len > 0 && !has_looked)
        e = find_present(db, s, i, &p);
    if (e != ERR_OK)
        return e;
    /* A key that has a value can be changed, because its longer keys stay. Its
     * deletion removes them, which needs `may_remove`. */
    if (w->below_len > 0 && !w->may_remove && (!p.is_there || is_deletion))
        w->err = ERR_CONFLICT;
    else if (is_deletion && !p.is_there && w->below_len == 0 && !w->has_removed)
        w->err = ERR_NOT_FOUND;
    if (w->err != ERR_CONFLICT)
        forget_below(w);
    *keeps = is_any && !w->may_remove;
    return ERR_OK;
}

/* ---- writing -----------------------------------------------------------*/

static enum err write_one(struct db *db, struct write_step *s, size_t i)
{
    const struct doc_entry *entry = &s->entries[i];
    struct doc_write *w = &s->writes[i];
    struct doc_put put;
    enum err e = ERR_OK;

    if (w->content == DOC_BYTES)
        e = doc_put_content(db, &entry->hash, w->bytes.ptr, w->bytes.len,
                            s->is_system);
    if (e == ERR_OK)
        e = s->is_latest ? doc_put_newest(db, s->doc, entry, &put)
                         : doc_put(db, s->doc, entry, true, &put);
    if (e != ERR_OK)
        return e;
    if (s->newest < entry->timestamp)
        s->newest = entry->timestamp;
    w->written = (struct doc_etag){entry->hash, entry->timestamp};
    w->written_size = entry->size;
    return put.outcome == DOC_STORED ? ERR_OK : ERR_INTERNAL;
}

/* Too many longer keys to keep: refused as if the write would remove them. */
static enum err refuse_write(struct db *db, struct write_step *s, size_t i)
{
    bool is_any;

    s->writes[i].err = ERR_CONFLICT;
    return look_below(db, s, i, &is_any);
}

static enum err begin_to_keep(struct db *db, struct write_step *s, size_t i)
{
    enum err e = find_longer(&s->keep, db, s->doc, &s->entries[i]);

    if (e == ERR_LIMIT)
        return refuse_write(db, s, i);
    if (s->keep.len == 0)
        return e;
    s->has_kept = true;
    s->is_latest = false;
    if (s->newest < s->keep.date)
        s->newest = s->keep.date;
    return e;
}

/* ---- the order of writing ----------------------------------------------*/

/* Writes are stored in the order of their keys if that makes no difference:
 * neighbours in the database then share look-ups, sums and pages. Dates are in
 * the order given, and the commit shows all of them at once. */

static int compare_keys(const void *a, const void *b)
{
    const struct slice *x = &(*(struct doc_write *const *)a)->key;
    const struct slice *y = &(*(struct doc_write *const *)b)->key;

    return slice_compare(*x, *y);
}

/* A write has an effect on another one only if one of the keys begins with the
 * other. In order such keys are neighbours. */
static bool are_independent(struct doc_write *const *order, size_t len)
{
    for (size_t i = 1; i < len; i++) {
        const struct slice *a = &order[i - 1]->key, *b = &order[i]->key;

        if (a->len <= b->len &&
            (a->len == 0 || memcmp(a->ptr, b->ptr, a->len) == 0))
            return false;
    }
    return true;
}

/* Without memory they stay as given. */
static void choose_order(struct write_step *s)
{
    struct doc_write **order;

    if (!s->is_latest || s->len < 2)
        return;
    for (size_t i = 0; i < s->len; i++)
        if (s->writes[i].content == DOC_NOTHING)
            return;
    order = malloc(s->len * sizeof *order);
    if (order == NULL)
        return;
    for (size_t i = 0; i < s->len; i++)
        order[i] = &s->writes[i];
    qsort(order, s->len, sizeof *order, compare_keys);
    if (are_independent(order, s->len))
        s->order = order;
    else
        free(order);
}

/* The place in `writes` of the write that comes at this turn. */
static size_t index_at(const struct write_step *s, size_t turn)
{
    return s->order != NULL ? (size_t)(s->order[turn] - s->writes) : turn;
}

/* ---- a run -------------------------------------------------------------*/

/* One write, or a part of its longer keys. */
static enum err run_one(struct db *db, struct write_step *s)
{
    size_t i = index_at(s, s->at);
    struct doc_write *w = &s->writes[i];
    bool keeps = false;
    enum err e = ERR_OK;

    if (s->keep.len > 0)
        return redate_longer(&s->keep, db, s->doc, &s->doc_key, &s->author,
                             &s->signs);
    if (w->err == ERR_OK)
        e = check_condition(db, s, i, &keeps);
    if (e == ERR_OK && w->err == ERR_OK)
        e = set_date(db, s, i);
    if (e == ERR_OK && w->err == ERR_OK && keeps)
        e = begin_to_keep(db, s, i);
    if (e != ERR_OK || s->keep.len > 0)
        return e;
    if (w->err == ERR_OK)
        e = write_one(db, s, i);
    s->has_kept = false;
    s->at++;
    return e;
}

enum err write_step_run(struct db *db, struct write_step *s)
{
    enum err e = look_at_authors(db, s);

    s->signs = SIGN_MAX;
    s->is_latest = s->newest < s->entries[0].timestamp &&
                   s->newest_of_all < s->entries[0].timestamp;
    if (e == ERR_OK && s->at == 0 && s->order == NULL)
        choose_order(s);
    if (e == ERR_OK)
        e = clear_displaced(db, s);
    while (e == ERR_OK && s->cleared == s->len && s->at < s->len &&
           s->signs > 0)
        e = run_one(db, s);
    return e;
}

bool write_step_is_done(const struct write_step *s)
{
    return s->at == s->len;
}

void write_step_commit(struct write_step *s)
{
    s->committed = s->at;
}

void write_step_fail(struct write_step *s, enum err e)
{
    for (size_t turn = s->committed; turn < s->len; turn++) {
        struct doc_write *w = &s->writes[index_at(s, turn)];

        forget_below(w);
        w->err = e;
    }
    s->at = s->committed = s->len;
}
