/* Tags: names that people give to blobs. A name is stored byte by byte as it was
 * given. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "store/blob_int.h"
#include "store/doc_refs.h"
#include "store/durable.h"
#include "store/list.h"
#include "store/named/inventory.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define PAGE_MAX 1000
#define TIME_KEY_SIZE (sizeof "tagged:" + STORE_TAG_MAX)

/* ---- names ----------------------------------------------------------------*/

/* Length of the UTF-8 character at `s`; 0: it is no character, or not allowed. */
static size_t char_len(const uint8_t *s)
{
    uint32_t c;

    if (s[0] < 0x80)
        return s[0] >= 0x20 && s[0] != 0x7f ? 1 : 0;
    if (s[0] >= 0xc2 && s[0] < 0xe0 && (s[1] & 0xc0) == 0x80) {
        c = (uint32_t)(s[0] & 0x1f) << 6 | (s[1] & 0x3f);
        return c >= 0xa0 ? 2 : 0; /* below: more control characters */
    }
    if ((s[0] & 0xf0) == 0xe0 && (s[1] & 0xc0) == 0x80 &&
        (s[2] & 0xc0) == 0x80) {
        c = (uint32_t)(s[0] & 0x0f) << 12 | (uint32_t)(s[1] & 0x3f) << 6 |
            (s[2] & 0x3f);
        return c >= 0x800 && (c < 0xd800 || c > 0xdfff) ? 3 : 0;
    }
    if ((s[0] & 0xf8) == 0xf0 && (s[1] & 0xc0) == 0x80 &&
        (s[2] & 0xc0) == 0x80 && (s[3] & 0xc0) == 0x80) {
        c = (uint32_t)(s[0] & 0x07) << 18 | (uint32_t)(s[1] & 0x3f) << 12;
        return c >= 0x10000 && c <= 0x10ffff ? 4 : 0;
    }
    return 0;
}

bool tag_is_valid(const char *name)
{
    const uint8_t *s = (const uint8_t *)name;
    size_t len = strnlen(name, STORE_TAG_MAX + 1), n;

    if (len == 0 || len > STORE_TAG_MAX)
        return false;
    for (const uint8_t *end = s + len; s < end; s += n) {
        n = char_len(s);
        if (n == 0)
            return false;
    }
    return true;
}

void tag_copy_name(char to[static STORE_TAG_MAX + 1], const char *from)
{
    size_t len = strnlen(from, STORE_TAG_MAX);

    memcpy(to, from, len);
    to[len] = '\0';
}

/* ---- rows -----------------------------------------------------------------*/

/* The row of the table meta that says when the tag was set. A drain compares these times. */
static const char *make_time_key(const char *name,
                                 char out[static TIME_KEY_SIZE])
{
    snprintf(out, TIME_KEY_SIZE, "tagged:%s", name);
    return out;
}

enum err tag_row_get(struct db *db, const char *name, struct store_tag *out)
{
    sqlite3_stmt *st = db_stmt(db, DB_TAG_GET);
    struct store_tag tag = {0};
    enum err e;

    db_bind_text(st, 1, name);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    tag_copy_name(tag.name, name);
    tag.is_sequence = sqlite3_column_int(st, 1) != 0;
    e = db_column_hash(st, 0, &tag.hash);
    sqlite3_reset(st);
    if (e == ERR_OK)
        *out = tag;
    return e;
}

static enum err put_tag(struct db *db, const struct store_tag *tag)
{
    uint64_t set_ms = tag->set_ms != 0 ? tag->set_ms : clock_wall_ms();
    char key[TIME_KEY_SIZE];
    sqlite3_stmt *st;
    struct store_tag old;
    enum err found = tag_row_get(db, tag->name, &old), e;
    bool is_cached; /* callers use tag_left_cached() */

    if (found != ERR_OK && found != ERR_NOT_FOUND)
        return found;
    if (found == ERR_OK)
        changes_note_label(db, &old.hash);
    changes_note_label(db, &tag->hash);
    st = db_stmt(db, DB_TAG_SET);
    db_bind_text(st, 1, tag->name);
    db_bind_hash(st, 2, &tag->hash);
    sqlite3_bind_int(st, 3, tag->is_sequence);
    e = db_done(db, st);
    if (e == ERR_OK)
        e = db_meta_set(db, make_time_key(tag->name, key), (int64_t)set_ms);
    if (e == ERR_OK && found == ERR_NOT_FOUND)
        db->tally.tags++;
    if (e == ERR_OK && found == ERR_OK && !hash_equal(&old.hash, &tag->hash))
        e = row_release(db, &old.hash, &is_cached);
    return e;
}

enum err tag_row_set(struct db *db, const struct store_tag *tag)
{
    enum err e = put_tag(db, tag);

    return e == ERR_OK ? refs_keep(db, &tag->hash) : e;
}

bool tag_left_cached(struct db *db, const struct store_tag *old)
{
    struct row row;

    return row_get(db, &old->hash, &row) == ERR_OK && row.owner == ROW_CACHED;
}

enum err tag_row_hold(struct db *db, const struct store_tag *tag)
{
    enum err e = row_hold(db, &tag->hash);

    return e == ERR_OK ? put_tag(db, tag) : e;
}

enum err tag_row_delete(struct db *db, const char *name, struct store_tag *out,
                        bool *is_cached)
{
    char key[TIME_KEY_SIZE];
    sqlite3_stmt *st;
    enum err e = tag_row_get(db, name, out);

    *is_cached = false;
    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_TAG_DELETE);
    db_bind_text(st, 1, name);
    e = db_done(db, st);
    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_META_DELETE);
    db_bind_text(st, 1, make_time_key(name, key));
    e = db_done(db, st);
    if (e != ERR_OK)
        return e;
    db->tally.tags--;
    changes_note_label(db, &out->hash);
    return row_release(db, &out->hash, is_cached);
}

/* One block of memory: the pointers, then the texts. */
static enum err pack_names(const char *texts, size_t texts_len, size_t n,
                           char ***out)
{
    char **names = malloc(n * sizeof *names + texts_len);
    char *at;

    if (names == NULL)
        return ERR_NOMEM;
    at = memcpy(names + n, texts, texts_len);
    for (size_t i = 0; i < n; i++) {
        names[i] = at;
        at += strlen(at) + 1;
    }
    *out = names;
    return ERR_OK;
}

static enum err gather_names(struct db *db, sqlite3_stmt *st, char **texts,
                             size_t *texts_len, size_t *n)
{
    enum err e;

    while (db_next(db, st, &e)) {
        const char *name = (const char *)sqlite3_column_text(st, 0);
        size_t len = (size_t)sqlite3_column_bytes(st, 0) + 1;
        char *bigger = realloc(*texts, *texts_len + len);

        if (bigger == NULL || name == NULL) {
            if (bigger != NULL)
                *texts = bigger;
            return ERR_NOMEM;
        }
        *texts = bigger;
        memcpy(*texts + *texts_len, name, len);
        *texts_len += len;
        ++*n;
    }
    return e;
}

enum err tag_rows_of(struct db *db, const struct hash *h, char ***out,
                     size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_TAG_NAMES);
    char *texts = NULL;
    size_t texts_len = 0;
    enum err e;

    *out = NULL;
    *len = 0;
    db_bind_hash(st, 1, h);
    e = gather_names(db, st, &texts, &texts_len, len);
    if (e == ERR_OK && *len > 0)
        e = pack_names(texts, texts_len, *len, out);
    if (e != ERR_OK)
        *len = 0;
    free(texts);
    sqlite3_reset(st);
    return e;
}

/* ---- requests -------------------------------------------------------------*/

struct tag_request {
    struct store *store;
    struct store_tag tag; /* given or found */
    struct store_tag old; /* what a change replaced */
    bool had_old;
    bool is_cached; /* `old` is a by-product now */
    size_t limit;
    struct store_tag *page; /* of a list; one more than `limit` */
    size_t len;
    store_done_fn *done;
    store_tag_fn *found;
    store_tag_test_fn *test;
    bool is_delete;
    bool may_move;   /* a hold may replace the content of an existing tag */
    bool is_by_blob; /* a list of the tags that need tag.hash */
    void *arg;
};

static enum err refuse_request(struct db *db, void *arg)
{
    (void)db;
    (void)arg;
    return ERR_INVALID;
}

static void start_request(struct tag_request *r, const char *name,
                          enum store_access access, store_step_fn *step,
                          store_done_fn *done)
{
    if (tag_is_valid(name)) {
        tag_copy_name(r->tag.name, name);
        store_step_copy(r->store, access, step, done, r, sizeof *r);
    } else {
        store_step_copy(r->store, STORE_READ, refuse_request, done, r,
                        sizeof *r);
    }
}

static enum err set_tag(struct db *db, void *arg)
{
    struct tag_request *r = arg;
    enum err e;

    r->had_old = tag_row_get(db, r->tag.name, &r->old) == ERR_OK;
    e = tag_row_set(db, &r->tag);
    r->is_cached = e == ERR_OK && r->had_old && tag_left_cached(db, &r->old);
    return e;
}

static void answer_set(enum err e, void *arg)
{
    const struct tag_request *r = arg;

    if (e == ERR_OK) {
        if (r->is_cached)
            table_release(r->store, &r->old.hash);
        if (r->had_old && !hash_equal(&r->old.hash, &r->tag.hash))
            store_tell(r->store, STORE_UNTAGGED, &r->old.hash, 0, r->old.name);
        table_keep(r->store, &r->tag.hash);
        store_tell(r->store, STORE_TAGGED, &r->tag.hash, 0, r->tag.name);
    }
    if (r->done != NULL)
        r->done(e, r->arg);
}

void store_tag_set(struct store *s, const struct store_tag *tag,
                   store_done_fn *done, void *arg)
{
    struct tag_request r = {.store = s, .done = done, .arg = arg};

    r.tag.hash = tag->hash;
    r.tag.is_sequence = tag->is_sequence;
    r.tag.set_ms = tag->set_ms;
    start_request(&r, tag->name, STORE_WRITE, set_tag, answer_set);
}

static enum err hold_tag(struct db *db, enum err content, void *arg)
{
    struct tag_request *r = arg;
    enum err e;

    r->had_old = tag_row_get(db, r->tag.name, &r->old) == ERR_OK;
    if (r->had_old && !r->may_move && !hash_equal(&r->old.hash, &r->tag.hash))
        return ERR_MISMATCH;
    if (r->test != NULL && !r->test(r->had_old ? &r->old : NULL, r->arg))
        return ERR_MISMATCH;
    e = content == ERR_OK ? tag_row_hold(db, &r->tag) : content;
    r->is_cached = e == ERR_OK && r->had_old && tag_left_cached(db, &r->old);
    return e;
}

static void start_hold(struct tag_request *r, const struct store_tag *tag)
{
    if (!tag_is_valid(tag->name)) {
        store_step_copy(r->store, STORE_READ, refuse_request, answer_set, r,
                        sizeof *r);
        return;
    }
    tag_copy_name(r->tag.name, tag->name);
    r->tag.hash = tag->hash;
    r->tag.is_sequence = tag->is_sequence;
    store_step_durable(r->store, &tag->hash, tag->is_sequence, hold_tag,
                       answer_set, r, sizeof *r);
}

void store_tag_hold(struct store *s, const struct store_tag *tag,
                    store_done_fn *done, void *arg)
{
    struct tag_request r = {
        .store = s, .may_move = true, .done = done, .arg = arg};

    start_hold(&r, tag);
}

void store_take_hold(struct store *s, const struct store_tag *tag,
                     store_done_fn *done, void *arg)
{
    struct tag_request r = {.store = s, .done = done, .arg = arg};

    start_hold(&r, tag);
}

static enum err delete_tag(struct db *db, void *arg)
{
    struct tag_request *r = arg;

    return tag_row_delete(db, r->tag.name, &r->old, &r->is_cached);
}

static void answer_delete(enum err e, void *arg)
{
    const struct tag_request *r = arg;

    if (e == ERR_OK && r->is_cached)
        table_release(r->store, &r->old.hash);
    if (e == ERR_OK)
        store_tell(r->store, STORE_UNTAGGED, &r->old.hash, 0, r->old.name);
    if (r->done != NULL)
        r->done(e, r->arg);
}

void store_tag_delete(struct store *s, const char *name, store_done_fn *done,
                      void *arg)
{
    struct tag_request r = {.store = s, .done = done, .arg = arg};

    start_request(&r, name, STORE_WRITE, delete_tag, answer_delete);
}

static enum err change_tag_if(struct db *db, void *arg)
{
    struct tag_request *r = arg;
    enum err e = tag_row_get(db, r->tag.name, &r->old);

    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    if (!r->test(e == ERR_OK ? &r->old : NULL, r->arg))
        return ERR_MISMATCH;
    return r->is_delete ? delete_tag(db, r) : set_tag(db, r);
}

void store_tag_change_if(struct store *s, const struct store_tag *tag,
                         enum store_tag_change change, store_tag_test_fn *test,
                         store_done_fn *done, void *arg)
{
    struct tag_request r = {.store = s,
                            .test = test,
                            .is_delete = change == STORE_TAG_DELETE,
                            .may_move = true,
                            .done = done,
                            .arg = arg};

    r.tag.hash = tag->hash;
    r.tag.is_sequence = tag->is_sequence;
    if (change == STORE_TAG_HOLD)
        start_hold(&r, tag);
    else
        start_request(&r, tag->name, STORE_WRITE, change_tag_if,
                      r.is_delete ? answer_delete : answer_set);
}

static enum err get_tag(struct db *db, void *arg)
{
    struct tag_request *r = arg;

    return tag_row_get(db, r->tag.name, &r->tag);
}

static void answer_get(enum err e, void *arg)
{
    const struct tag_request *r = arg;

    if (e == ERR_OK)
        r->found(e, &r->tag, 1, false, r->arg);
    else
        r->found(e, NULL, 0, false, r->arg);
}

void store_tag_get(struct store *s, const char *name, store_tag_fn *done,
                   void *arg)
{
    struct tag_request r = {.store = s, .found = done, .arg = arg};

    start_request(&r, name, STORE_READ, get_tag, answer_get);
}

static enum err read_tag(sqlite3_stmt *st, struct store_tag *out)
{
    const char *name = (const char *)sqlite3_column_text(st, 0);

    if (name == NULL || strlen(name) > STORE_TAG_MAX)
        return ERR_CORRUPT;
    memset(out, 0, sizeof *out);
    tag_copy_name(out->name, name);
    out->is_sequence = sqlite3_column_int(st, 2) != 0;
    return db_column_hash(st, 1, &out->hash);
}

static enum err list_tags(struct db *db, void *arg)
{
    struct tag_request *r = arg;
    sqlite3_stmt *st;
    enum err e = ERR_OK;

    if (r->limit < 1 || r->limit > PAGE_MAX)
        return ERR_INVALID;
    r->page = calloc(r->limit + 1, sizeof *r->page);
    if (r->page == NULL)
        return ERR_NOMEM;
    st = db_stmt(db, r->is_by_blob ? DB_TAG_LIST_NEEDING : DB_TAG_LIST);
    if (r->is_by_blob)
        db_bind_hash(st, 3, &r->tag.hash);
    db_bind_text(st, 1, r->tag.name);
    db_bind_u64(st, 2, r->limit + 1);
    while (e == ERR_OK && r->len <= r->limit && db_next(db, st, &e))
        e = read_tag(st, &r->page[r->len++]);
    sqlite3_reset(st);
    return e;
}

static void answer_list(enum err e, void *arg)
{
    const struct tag_request *r = arg;
    bool more = r->len > r->limit;

    if (e == ERR_OK)
        r->found(e, r->page, more ? r->limit : r->len, more, r->arg);
    else
        r->found(e, NULL, 0, false, r->arg);
    free(r->page);
}

void store_tag_list(struct store *s, const char *after, size_t limit,
                    store_tag_fn *done, void *arg)
{
    struct tag_request r = {.limit = limit, .found = done, .arg = arg};

    if (after != NULL)
        tag_copy_name(r.tag.name, after);
    store_step_copy(s, STORE_READ, list_tags, answer_list, &r, sizeof r);
}

void store_tag_list_needing(struct store *s, const char *prefix,
                            const struct hash *h, size_t limit,
                            store_tag_fn *done, void *arg)
{
    struct tag_request r = {.store = s,
                            .tag.hash = *h,
                            .limit = limit,
                            .is_by_blob = true,
                            .found = done,
                            .arg = arg};

    start_request(&r, prefix, STORE_READ, list_tags, answer_list);
}
