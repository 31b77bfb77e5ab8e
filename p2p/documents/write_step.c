/* Writes on their way into the store.
 *
 *     for each write: check its condition -> delete longer keys, if it asks for
 *     that -> find its date -> choose its signer -> store it
 *
 * A run ends when it has spent RUN_BUDGET, so that other users of the store get
 * their turn. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "documents/auxiliary.h"
#include "documents/entry.h"
#include "documents/signers.h"
#include "documents/write_step.h"

#define RUN_BUDGET 256 /* signatures, or searches of a similar cost */
#define LOOKS_MAX 4096 /* longer keys that the choice of a signer examines */

static void spend_budget(struct write_step *s)
{
    s->budget -= s->budget > 0;
}

static void free_tombstones(struct write_step *s)
{
    LIST_FOREACH (it, next, &s->tombstones)
        free(LIST_ENTRY(it, struct write_tombstone, node));
    list_init(&s->tombstones);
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
                             .len = len};
    list_init(&s->tombstones);
    buf_init(&s->longer_key, DOC_KEY_MAX + 1);
    s->entries = calloc(len, sizeof *s->entries);
    if (s->entries == NULL) {
        write_step_clear(s);
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < len; i++) {
        writes[i].err = check_write(&writes[i]);
        s->entries[i].key = writes[i].key;
    }
    return ERR_OK;
}

void write_step_clear(struct write_step *s)
{
    free_tombstones(s);
    buf_clear(&s->longer_key);
    while (s->auxiliaries_len > 0)
        key_wipe(&s->auxiliaries[--s->auxiliaries_len]);
    free(s->auxiliaries);
    s->auxiliaries = NULL;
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

/* Postpone `entry` until it is later than the entries of its key, and than `newest`, which is the
 * newest date of its signer or 0. ERR_CLOCK: see write_date(). */
static enum err postpone_entry(struct db *db, struct write_step *s,
                               struct doc_entry *entry, uint64_t newest)
{
    struct write_past past = {.author = newest};
    enum err e = doc_key_date(db, s->doc, entry->key, &past.key, NULL);
    uint64_t date = 0;

    if (e == ERR_OK && (newest == 0 || write_date_leads(s->now_us, &past)))
        e = doc_above(db, s->doc, &entry->author, entry->key, &past.above);
    if (e == ERR_OK)
        e = write_date(s->now_us, &past, &date);
    if (date > entry->timestamp)
        entry->timestamp = date;
    return e;
}

/* ---- conditions --------------------------------------------------------*/

/* The newest value of a key, of all authors. */
struct present {
    bool is_there;
    struct node_id author;
    struct doc_etag version;
    uint64_t size;
};

static enum err note_present(const struct doc_entry *e, void *arg)
{
    struct present *p = arg;

    *p = (struct present){.is_there = e->size > 0,
                          .author = e->author,
                          .version = {e->hash, e->timestamp},
                          .size = e->size};
    return ERR_OK;
}

static enum err find_present(struct db *db, const struct write_step *s,
                             struct slice key, struct present *out)
{
    enum err e = doc_newest(db, s->doc, key, NULL, note_present, out);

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

/* Sets the write's `err` if it must not happen. */
static enum err check_condition(struct db *db, const struct write_step *s,
                                struct doc_write *w)
{
    struct present p = {0};
    enum err e = ERR_OK;

    if (w->only_if != DOC_IF_ANY || w->asks_new || w->content == DOC_NOTHING)
        e = find_present(db, s, w->key, &p);
    w->is_new = !p.is_there;
    if (e == ERR_OK && !holds(w, &p)) {
        w->written = p.version;
        w->written_size = p.size;
        w->err = ERR_MISMATCH;
    }
    return e;
}

/* ---- the signer --------------------------------------------------------*/

/* Ranks are requested in ascending order. ERR_LIMIT, ERR_NOMEM */
static enum err get_auxiliary(struct write_step *s, size_t rank,
                              const struct key **out)
{
    assert(rank > 0 && rank <= s->auxiliaries_len + 1);
    if (rank > AUXILIARY_MAX)
        return ERR_LIMIT;
    if (s->auxiliaries == NULL)
        s->auxiliaries = malloc(AUXILIARY_MAX * sizeof *s->auxiliaries);
    if (s->auxiliaries == NULL)
        return ERR_NOMEM;
    if (rank > s->auxiliaries_len)
        auxiliary_derive(&s->author, rank,
                         &s->auxiliaries[s->auxiliaries_len++]);
    *out = &s->auxiliaries[rank - 1];
    return ERR_OK;
}

struct longer_check {
    struct db *db;
    int64_t doc;
    const struct doc_entry *entry;
    size_t looks;
};

/* ERR_CONFLICT: the new entry could change this longer key on some node.
 *
 * Only a later tombstone is safe. A node that has yet to receive it loses the value early, which
 * is harmless unless that uncovers the value of another author. */
static enum err check_longer(const struct doc_entry *longer, void *arg)
{
    struct longer_check *c = arg;
    uint64_t date;
    bool is_shared;
    enum err e;

    /* Only its date matters, which the new entry exceeds if it removes the checkpoint. */
    if (entry_is_checkpoint(longer))
        return ERR_OK;
    if (longer->size > 0 || longer->timestamp <= c->entry->timestamp ||
        ++c->looks > LOOKS_MAX)
        return ERR_CONFLICT;
    e = doc_key_date(c->db, c->doc, longer->key, &date, &is_shared);
    return e == ERR_OK && is_shared ? ERR_CONFLICT : e;
}

/* ERR_CONFLICT: entry->author must not sign the entry. */
static enum err check_signer(struct db *db, const struct write_step *s,
                             const struct doc_entry *entry)
{
    struct longer_check c = {.db = db, .doc = s->doc, .entry = entry};
    struct present p = {.author = entry->author};
    enum err e =
        doc_below(db, s->doc, &entry->author, entry->key, check_longer, &c);

    /* A key does not return to a lower rank, because renew.c dates the ranks in order. */
    if (e == ERR_OK && c.looks > 0)
        e = find_present(db, s, entry->key, &p);
    return e == ERR_OK && !node_id_equal(&p.author, &entry->author)
               ? ERR_CONFLICT
               : e;
}

/* Date and sign `entry` as the lowest rank that leaves all other keys unchanged. */
static enum err sign_by_rank(struct db *db, struct write_step *s,
                             struct doc_entry *entry, bool keeps_date)
{
    const struct key *signer = &s->author;
    uint64_t date = entry->timestamp, newest = 0;
    enum err e = ERR_OK;

    for (size_t rank = 1; e == ERR_OK; rank++) {
        entry->author = signer->id;
        if (!keeps_date)
            e = postpone_entry(db, s, entry, 0);
        if (e == ERR_OK)
            e = check_signer(db, s, entry);
        if (e != ERR_CONFLICT)
            break;
        spend_budget(s);
        e = get_auxiliary(s, rank, &signer);
    }
    if (e == ERR_OK)
        e = doc_head(db, s->doc, &signer->id, &newest);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    s->is_latest &= entry->timestamp == date;
    s->has_led |= !s->is_latest && entry->timestamp <= newest;
    return entry_sign(entry, &s->doc_key, signer);
}

/* Sign the entry of a write again, unless its date and its signer are right. */
static enum err correct_entry(struct db *db, struct write_step *s, size_t i)
{
    struct doc_entry *entry = &s->entries[i];
    const bool keeps_date = s->writes[i].is_backdated;
    const uint64_t date = entry->timestamp;
    enum err e = ERR_OK;

    if (s->has_deleted)
        return sign_by_rank(db, s, entry, keeps_date);
    if (!keeps_date && !s->is_latest && date <= s->newest_of_all)
        e = postpone_entry(db, s, entry, s->newest);
    if (e == ERR_OK)
        e = check_signer(db, s, entry);
    if (e == ERR_CONFLICT)
        return sign_by_rank(db, s, entry, keeps_date);
    if (e != ERR_OK)
        return e;
    s->has_led |= !s->is_latest && entry->timestamp <= s->newest;
    if (entry->timestamp == date)
        return ERR_OK;
    spend_budget(s);
    return entry_sign(entry, &s->doc_key, &s->author);
}

/* ---- writing -----------------------------------------------------------*/

static enum err put_entry(struct db *db, struct write_step *s,
                          const struct doc_entry *entry)
{
    struct doc_put put;
    enum err e = s->is_latest ? doc_put_newest(db, s->doc, entry, &put)
                              : doc_put(db, s->doc, entry, true, &put);

    if (e != ERR_OK)
        return e;
    if (s->newest < entry->timestamp &&
        node_id_equal(&entry->author, &s->author.id))
        s->newest = entry->timestamp;
    if (s->newest_of_all < entry->timestamp)
        s->newest_of_all = entry->timestamp;
    return put.outcome == DOC_STORED ? ERR_OK : ERR_INTERNAL;
}

/* A wrong clock fails only the write that it concerns. */
static enum err fail_for_clock(struct doc_write *w,
                               const struct doc_entry *entry)
{
    w->err = ERR_CLOCK;
    w->written = (struct doc_etag){.timestamp = entry->timestamp - 1};
    return ERR_OK;
}

/* The caller links it into write_step.tombstones, or frees it. NULL: out of memory. */
static struct write_tombstone *new_tombstone(size_t write, struct slice key,
                                             uint64_t timestamp)
{
    struct write_tombstone *t = malloc(sizeof *t + key.len);

    if (t == NULL)
        return NULL;
    if (key.len > 0)
        memcpy(t->key, key.ptr, key.len);
    t->write = write;
    t->entry = (struct doc_entry){
        .key = {t->key, key.len}, .hash = HASH_EMPTY, .timestamp = timestamp};
    return t;
}

/* ---- deleting a key that another author has deleted ------------------------
 *
 * Another author's tombstone only hides this author's value, which can still be read by its author's id.
 * The deletion therefore withdraws that value. Its tombstone is dated just after the value, so that it
 * cannot hide a newer value that has yet to arrive. */

/* Find the key's newest entry by the author or its auxiliaries. */
static enum err find_own_entry(struct db *db, const struct write_step *s,
                               struct slice key, struct present *out,
                               size_t *out_rank)
{
    struct key signer = s->author;
    enum err e = ERR_OK;

    for (size_t rank = 0; e == ERR_OK && rank <= AUXILIARY_MAX; rank++) {
        struct present p = {0};
        uint64_t head;

        if (rank > 0) {
            auxiliary_derive(&s->author, rank, &signer);
            e = doc_head(db, s->doc, &signer.id, &head);
            if (e != ERR_OK)
                break;
        }
        e = doc_newest(db, s->doc, key, &signer.id, note_present, &p);
        if (e == ERR_OK && p.version.timestamp >= out->version.timestamp) {
            *out = p;
            *out_rank = rank;
        }
        if (e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    key_wipe(&signer);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* Sign `entry`, whose date is fixed, as the lowest rank from `first` on that can store it and leaves
 * all other keys unchanged. */
static enum err sign_backdated(struct db *db, struct write_step *s,
                               struct doc_entry *entry, size_t first)
{
    const struct key *signer = &s->author;
    enum err e = ERR_OK;

    for (size_t rank = 0; e == ERR_OK; rank++) {
        uint64_t above = 0;

        entry->author = signer->id;
        e = rank >= first ? check_signer(db, s, entry) : ERR_CONFLICT;
        if (e == ERR_OK)
            e = doc_above(db, s->doc, &signer->id, entry->key, &above);
        if (e == ERR_OK && above < entry->timestamp)
            return entry_sign(entry, &s->doc_key, signer);
        if (e == ERR_OK || e == ERR_CONFLICT)
            e = get_auxiliary(s, rank + 1, &signer);
    }
    return e;
}

static enum err withdraw_hidden_value(struct db *db, struct write_step *s,
                                      size_t i, struct slice key)
{
    struct write_tombstone *t;
    struct present own = {0};
    size_t rank = 0;
    uint64_t date;
    bool is_shared = false;
    enum err e = s->keeps_hidden
                     ? ERR_OK
                     : doc_key_date(db, s->doc, key, &date, &is_shared);

    if (e == ERR_OK && is_shared)
        e = find_own_entry(db, s, key, &own, &rank);
    if (e != ERR_OK || !own.is_there)
        return e;
    t = new_tombstone(i, key, own.version.timestamp + 1);
    if (t == NULL)
        return ERR_NOMEM;
    spend_budget(s);
    e = sign_backdated(db, s, &t->entry, rank);
    if (e != ERR_OK) {
        free(t);
        return e;
    }
    s->is_latest = false;
    s->has_led = true;
    s->has_deleted = true;
    list_push_back(&s->tombstones, &t->node);
    return put_entry(db, s, &t->entry);
}

/* ---- one write ---------------------------------------------------------*/

static enum err write_one(struct db *db, struct write_step *s, size_t i)
{
    const struct doc_entry *entry = &s->entries[i];
    struct doc_write *w = &s->writes[i];
    enum err e;

    if (w->content == DOC_NOTHING && w->is_new) {
        e = withdraw_hidden_value(db, s, i, w->key);
        w->err = s->has_deleted ? ERR_OK : ERR_NOT_FOUND;
        return e;
    }
    e = correct_entry(db, s, i);
    if (e == ERR_CLOCK)
        return fail_for_clock(w, entry);
    if (e == ERR_OK && w->content == DOC_BYTES)
        e = doc_put_content(db, &entry->hash, w->bytes.ptr, w->bytes.len,
                            s->is_system);
    w->written = (struct doc_etag){entry->hash, entry->timestamp};
    w->written_size = entry->size;
    w->signer = entry->author;
    return e == ERR_OK ? put_entry(db, s, entry) : e;
}

/* ---- deleting longer keys ----------------------------------------------*/

/* Each key gets a tombstone of its own. One tombstone for the prefix would remove only this
 * author's entries, and uncover the older ones of other authors, even those that arrive later.
 *
 * Longer keys come first and get later dates. The author can then usually replace its own values,
 * which frees their space. */

static enum err delete_longer_key(struct db *db, struct write_step *s, size_t i)
{
    const struct slice key = {s->longer_key.ptr, s->longer_key.len};
    struct write_tombstone *t;
    struct present p = {0};
    enum err e = find_present(db, s, key, &p);

    if (e != ERR_OK)
        return e;
    if (!p.is_there)
        return withdraw_hidden_value(db, s, i, key);
    t = new_tombstone(i, key,
                      s->entries[i].timestamp + key.len - s->writes[i].key.len);
    if (t == NULL)
        return ERR_NOMEM;
    s->is_latest = false;
    e = sign_by_rank(db, s, &t->entry, false);
    if (e == ERR_OK) {
        s->has_deleted = true;
        list_push_back(&s->tombstones, &t->node);
        return put_entry(db, s, &t->entry);
    }
    if (e == ERR_CLOCK)
        e = fail_for_clock(&s->writes[i], &t->entry);
    free(t);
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
        if (s->writes[i].content == DOC_NOTHING || s->writes[i].may_remove)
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

/* One write, or one of its longer keys. The condition must hold until the first change. */
static enum err run_one(struct db *db, struct write_step *s)
{
    size_t i = index_at(s, s->at);
    struct doc_write *w = &s->writes[i];
    enum err e = ERR_OK;

    if (w->err == ERR_OK && !s->has_deleted)
        e = check_condition(db, s, w);
    if (e == ERR_OK && w->err == ERR_OK && w->may_remove) {
        e = doc_previous_key(db, s->doc, w->key, &s->longer_key);
        if (e == ERR_OK) {
            spend_budget(s);
            return delete_longer_key(db, s, i);
        }
        if (e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    if (e == ERR_OK && w->err == ERR_OK)
        e = write_one(db, s, i);
    s->longer_key.len = 0;
    s->has_deleted = false;
    s->at++;
    return e;
}

enum err write_step_run(struct db *db, struct write_step *s)
{
    enum err e = look_at_authors(db, s);

    s->budget = RUN_BUDGET;
    s->is_latest = s->at == 0 && s->newest_of_all < s->entries[0].timestamp;
    if (e == ERR_OK && s->order == NULL)
        choose_order(s);
    while (e == ERR_OK && s->at < s->len && s->budget > 0)
        e = run_one(db, s);
    return e;
}

bool write_step_has_entry(const struct write_step *s, size_t i)
{
    const struct doc_write *w = &s->writes[i];

    return w->err == ERR_OK && !(w->content == DOC_NOTHING && w->is_new);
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
    for (size_t turn = s->committed; turn < s->len; turn++)
        s->writes[index_at(s, turn)].err = e;
    free_tombstones(s);
    s->at = s->committed = s->len;
}
