#include "documents/fold_step.h"

#include <assert.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "documents/entry.h"

#define WINDOW_ENTRIES 2048
#define WINDOW_BYTES (1u << 20) /* of keys */

struct fold_entry {
    size_t key_at, key_len;            /* in fold_window.keys */
    const struct local_signer *signer; /* NULL: another node's */
    uint64_t timestamp;
    bool is_value;
    bool is_blocker; /* no prefix of its key may be folded */
    bool hides_value;
    bool is_handled; /* by fold_signer() */
};

struct fold_window {
    struct db *db;
    const struct signers *signers;
    struct fold_pass *pass;
    struct buf keys;
    size_t len;
    struct fold_entry at[WINDOW_ENTRIES];
};

static struct slice key_of(const struct fold_window *w, size_t i)
{
    return (struct slice){w->keys.ptr + w->at[i].key_at, w->at[i].key_len};
}

static size_t count_common(struct slice a, struct slice b)
{
    size_t n = 0;

    while (n < a.len && n < b.len && a.ptr[n] == b.ptr[n])
        n++;
    return n;
}

/* ---- reading -----------------------------------------------------------*/

/* ERR_LIMIT: the window is full. */
static enum err add_to_window(const struct doc_entry *e, void *arg)
{
    struct fold_window *w = arg;
    const struct local_signer *signer = map_get(&w->signers->by_id, &e->author);
    struct fold_pass *pass = w->pass;

    if (w->len == WINDOW_ENTRIES || w->keys.len >= WINDOW_BYTES)
        return ERR_LIMIT;
    if (signer == NULL && e->size == 0 && !entry_is_reserved(e)) {
        pass->foreign_deletions++;
        pass->foreign_deletion_us =
            max_u64(pass->foreign_deletion_us, e->timestamp);
    }
    w->at[w->len++] = (struct fold_entry){.key_at = w->keys.len,
                                          .key_len = e->key.len,
                                          .signer = signer,
                                          .timestamp = e->timestamp,
                                          .is_value = e->size > 0,
                                          .is_blocker = entry_is_reserved(e)};
    return buf_add(&w->keys, e->key.ptr, e->key.len);
}

static const struct key *principal_of(const struct fold_entry *e)
{
    return e->signer != NULL ? e->signer->principal : NULL;
}

/* The entries [begin, end) are those of one key. */
static void classify_key(struct fold_window *w, size_t begin, size_t end)
{
    struct fold_entry *newest = &w->at[begin];
    /* The entries after the window are unknown. */
    bool blocks = end == w->len && !w->pass->is_done;

    for (const struct fold_entry *e = newest; e < w->at + end; e++) {
        blocks |= e->is_blocker;
        blocks |= e->signer == NULL;
        blocks |= principal_of(e) != principal_of(newest);
        blocks |= e->is_value && e->timestamp == newest->timestamp;
        newest->hides_value |= e->is_value;
    }
    for (size_t i = begin; i < end; i++)
        w->at[i].is_blocker = blocks;
}

static enum err read_window(struct fold_window *w)
{
    struct buf *after = &w->pass->last_key;
    enum err e = buf_add_u8(after, 0); /* gives the next possible key */

    if (e != ERR_OK)
        return e;
    e = doc_walk_keys(w->db, w->signers->number,
                      (struct slice){after->ptr, after->len}, add_to_window, w);
    after->len--;
    if (e != ERR_OK && e != ERR_LIMIT)
        return e;
    w->pass->is_done = e == ERR_OK;
    for (size_t begin = 0, end = 0; begin < w->len; begin = end) {
        while (end < w->len && slice_equal(key_of(w, end), key_of(w, begin)))
            end++;
        classify_key(w, begin, end);
    }
    return ERR_OK;
}

/* ---- folding -----------------------------------------------------------*/

static bool is_old(const struct fold_window *w, size_t i)
{
    return w->at[i].timestamp <= w->pass->cutoff_us;
}

static enum err put_fold(struct fold_window *w,
                         const struct local_signer *signer, struct slice prefix,
                         uint64_t date)
{
    struct doc_entry entry = {
        .key = prefix, .hash = HASH_EMPTY, .timestamp = date};
    enum err e = entry_sign(&entry, &w->signers->doc_key, &signer->key);
    struct doc_put put;

    assert(prefix.len > 0); /* iroh does not apply its rule to the empty key */
    if (e == ERR_OK)
        e = doc_put(w->db, w->signers->number, &entry, true, &put);
    w->pass->folds += e == ERR_OK && put.outcome == DOC_STORED;
    return e;
}

/* Fold those of the entries [begin, end) that have the signer of the first one. */
static enum err fold_signer(struct fold_window *w, size_t begin, size_t end)
{
    const struct local_signer *signer = w->at[begin].signer;
    uint64_t limit = UINT64_MAX, date = 0;
    struct slice prefix = {0};
    bool has_value = false;
    size_t count = 0;

    for (size_t i = begin; i < end; i++)
        if (w->at[i].signer == signer && w->at[i].hides_value)
            limit = min_u64(limit, w->at[i].timestamp);
    for (size_t i = begin; i < end; i++) {
        struct fold_entry *e = &w->at[i];

        assert(!e->is_blocker);
        e->is_handled |= e->signer == signer;
        if (e->signer != signer || !is_old(w, i) || e->timestamp + 1 >= limit)
            continue;
        if (count++ == 0)
            prefix = key_of(w, i);
        prefix.len = count_common(prefix, key_of(w, i));
        date = max_u64(date, e->timestamp + 1);
        has_value |= e->is_value;
    }
    /* Each fold removes a value or saves an entry, so repeated passes end. */
    return count > 1 || has_value ? put_fold(w, signer, prefix, date) : ERR_OK;
}

/* The entries [begin, end) are all that have some prefix. */
static enum err fold_group(struct fold_window *w, size_t begin, size_t end)
{
    enum err e = ERR_OK;
    size_t old = 0;

    for (size_t i = begin; i < end; i++)
        old += is_old(w, i);
    if (old < FOLD_MIN_ENTRIES)
        return ERR_OK;
    for (size_t i = begin; i < end && e == ERR_OK; i++)
        if (!w->at[i].is_handled)
            e = fold_signer(w, i, end);
    return e;
}

/* The entries [begin, end) lie between two blockers. Keys are sorted, so a prefix that neither blocker
 * has occurs only in this range. */
static enum err fold_range(struct fold_window *w, size_t begin, size_t end)
{
    const struct buf *last = &w->pass->last_key;
    const struct slice before =
        begin > 0 ? key_of(w, begin - 1) : (struct slice){last->ptr, last->len};
    const struct slice after =
        end < w->len ? key_of(w, end) : (struct slice){0};
    enum err e = ERR_OK;

    for (size_t next; begin < end && e == ERR_OK; begin = next) {
        const struct slice key = key_of(w, begin);
        size_t shared =
            max_u64(count_common(key, before), count_common(key, after));

        /* A key that is a prefix of a blocker stays alone, which is too small a group. */
        next = begin + 1;
        while (next < end && count_common(key, key_of(w, next)) > shared)
            next++;
        e = fold_group(w, begin, next);
    }
    return e;
}

enum err fold_step(struct db *db, const struct signers *s,
                   struct fold_pass *pass)
{
    struct fold_window *w = calloc(1, sizeof *w);
    enum err e;

    if (w == NULL)
        return ERR_NOMEM;
    w->db = db;
    w->signers = s;
    w->pass = pass;
    buf_init(&w->keys, SIZE_MAX);
    e = read_window(w);
    for (size_t begin = 0, end; begin < w->len && e == ERR_OK;
         begin = end + 1) {
        for (end = begin; end < w->len && !w->at[end].is_blocker;)
            end++;
        e = fold_range(w, begin, end);
    }
    pass->last_key.len = 0;
    if (e == ERR_OK && !pass->is_done) {
        const struct slice last = key_of(w, w->len - 1);

        e = buf_add(&pass->last_key, last.ptr, last.len);
    }
    buf_clear(&w->keys);
    free(w);
    return e;
}
