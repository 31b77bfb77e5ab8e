/* File names of blobs: rows, and what is found by names.
 *
 * store_resolve() goes from what people call a blob to the blob, in one step of the store
 * thread. */
#include <assert.h>
#include <locale.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

#include "base/clock.h"
#include "base/text.h"
#include "store/blob_int.h"
#include "store/list.h"
#include "store/store_int.h"
#include "store/views/changes.h"

#define DIGITS_MIN 8 /* of a hash */
#define NAME_LIST_SIZE                                                         \
    (NAMES_PER_BLOB * (sizeof(struct slice) + STORE_NAME_MAX))
#define STEP_NAMES 500 /* added in one step: some milliseconds */

bool store_name_is_valid(const void *name, size_t len)
{
    const char *s = name;

    return len >= 1 && len <= STORE_NAME_MAX && memchr(s, '\0', len) == NULL &&
           memchr(s, '/', len) == NULL && !(len == 1 && s[0] == '.') &&
           !(len == 2 && s[0] == '.' && s[1] == '.');
}

/* ---- rows ---------------------------------------------------------------*/

static enum err put_name(struct db *db, enum db_statement statement,
                         const struct hash *h, const struct slice *name,
                         int64_t added_ms)
{
    sqlite3_stmt *st = db_stmt(db, statement);

    db_bind_hash(st, 1, h);
    sqlite3_bind_blob(st, 2, name->ptr, (int)name->len, SQLITE_STATIC);
    sqlite3_bind_int64(st, 3, added_ms);
    changes_note_label(db, h);
    return db_done(db, st);
}

/* Peers choose these names, so only the newest ones stay. */
static enum err add_download_name(struct db *db, const struct store_naming *n)
{
    sqlite3_stmt *st;
    enum err e = put_name(db, DB_NAME_ADD_COPY, &n->hash, &n->name,
                          (int64_t)clock_wall_ms() - NAME_COPY_OFFSET);

    if (e != ERR_OK)
        return e;
    st = db_stmt(db, DB_NAME_TRIM);
    db_bind_hash(st, 1, &n->hash);
    sqlite3_bind_int(st, 2, NAMES_PER_BLOB);
    return db_done(db, st);
}

static sqlite3_stmt *bind_backdating(struct db *db, enum db_statement statement,
                                     const struct slice *name, uint64_t now_ms)
{
    sqlite3_stmt *st = db_stmt(db, statement);

    sqlite3_bind_blob(st, 1, name->ptr, (int)name->len, SQLITE_STATIC);
    db_bind_u64(st, 2, now_ms);
    return st;
}

enum err name_row_add(struct db *db, const struct hash *h,
                      const struct slice *name, uint64_t now_ms)
{
    enum err e =
        db_done(db, bind_backdating(db, DB_NAME_BACKDATE, name, now_ms));

    /* Another name of a backdated blob may now be its newest. */
    if (e == ERR_OK && sqlite3_changes(db->sql) > 0)
        e = changes_note_labels(
            db, bind_backdating(db, DB_NAME_BACKDATED, name, now_ms));
    return e == ERR_OK ? put_name(db, DB_NAME_ADD, h, name, (int64_t)now_ms)
                       : e;
}

enum err name_row_delete(struct db *db, const struct hash *h, const char *name)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_DELETE);

    db_bind_hash(st, 1, h);
    sqlite3_bind_blob(st, 2, name, (int)strlen(name), SQLITE_STATIC);
    changes_note_label(db, h);
    return db_done(db, st);
}

static bool is_listed(const struct slice *names, size_t len, struct slice name)
{
    for (size_t i = 0; i < len; i++)
        if (slice_equal(names[i], name))
            return true;
    return false;
}

enum err name_rows_of(struct db *db, const struct hash *h, struct slice **out,
                      size_t *len)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_LIST);
    struct slice *names = NULL;
    uint8_t *at = NULL;
    enum err e;

    *out = NULL;
    *len = 0;
    db_bind_hash(st, 1, h);
    sqlite3_bind_int(st, 2, NAMES_PER_BLOB);
    while (*len < NAMES_PER_BLOB && db_next(db, st, &e)) {
        size_t n = (size_t)sqlite3_column_bytes(st, 0);

        /* Most blobs have no name, and need no memory for them. */
        if (names == NULL) {
            names = malloc(NAME_LIST_SIZE);
            at = (uint8_t *)(names + NAMES_PER_BLOB);
        }
        if (names == NULL || n == 0 || n > STORE_NAME_MAX) {
            sqlite3_reset(st);
            free(names);
            *len = 0;
            return names == NULL ? ERR_NOMEM : ERR_CORRUPT;
        }
        memcpy(at, sqlite3_column_blob(st, 0), n);
        if (is_listed(names, *len, (struct slice){at, n}))
            continue;
        names[(*len)++] = (struct slice){at, n};
        at += n;
    }
    sqlite3_reset(st);
    if (e != ERR_OK) {
        free(names);
        *len = 0;
        return e;
    }
    *out = names;
    return ERR_OK;
}

/* If the blob has `name`, but its list of names is full of newer ones, `name` replaces the last. */
static enum err include_name(struct db *db, struct store_item *item,
                             const char *name)
{
    size_t len = strlen(name);
    struct slice *last;
    sqlite3_stmt *st;
    uint8_t *text;
    enum err e;

    assert(len <= STORE_NAME_MAX);
    if (item->names_len < NAMES_PER_BLOB ||
        is_listed(item->names, item->names_len, slice_of_string(name)))
        return ERR_OK;
    st = db_stmt(db, DB_NAME_TIME);
    db_bind_hash(st, 1, &item->hash);
    sqlite3_bind_blob(st, 2, name, (int)len, SQLITE_STATIC);
    e = db_find(db, st);
    sqlite3_reset(st);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    /* The other names never reach the last STORE_NAME_MAX bytes of the allocation. */
    text = (uint8_t *)item->names + NAME_LIST_SIZE - STORE_NAME_MAX;
    last = &item->names[NAMES_PER_BLOB - 1];
    *last = (struct slice){memcpy(text, name, len), len};
    return ERR_OK;
}

/* ---- names for blobs that are here ----------------------------------------*/

struct add_names_op {
    struct store *store;
    const struct store_naming *at;
    size_t len, next;
    store_done_fn *done;
    void *arg;
};

static enum err add_names(struct db *db, void *arg)
{
    struct add_names_op *op = arg;
    size_t end =
        op->len - op->next < STEP_NAMES ? op->len : op->next + STEP_NAMES;
    enum err e = ERR_OK;

    for (; op->next < end && e == ERR_OK; op->next++) {
        const struct store_naming *n = &op->at[op->next];
        struct row row;

        e = row_get(db, &n->hash, &row);
        if (e == ERR_OK && n->is_copy)
            e = add_download_name(db, n);
        else if (e == ERR_OK)
            e = name_row_add(db, &n->hash, &n->name, clock_wall_ms());
        if (e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    return e;
}

static void names_added(enum err e, void *arg)
{
    struct add_names_op *op = arg;

    if (e == ERR_OK && op->next < op->len) {
        store_step(op->store, STORE_WRITE, add_names, names_added, op);
        return;
    }
    op->done(e, op->arg);
    free(op);
}

void store_add_names(struct store *s, const struct store_naming *at, size_t len,
                     store_done_fn *done, void *arg)
{
    struct add_names_op *op = calloc(1, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *op = (struct add_names_op){
        .store = s, .at = at, .len = len, .done = done, .arg = arg};
    store_step(s, STORE_WRITE, add_names, names_added, op);
}

/* ---- upper and lower case ------------------------------------------------*/

static pthread_once_t locale_once = PTHREAD_ONCE_INIT;
static locale_t unicode;

static void find_locale(void)
{
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

static wint_t lower_char(wint_t c)
{
    if (unicode != (locale_t)0)
        return towlower_l(c, unicode);
    return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c;
}

static uint32_t read_char(const uint8_t *s, size_t len)
{
    uint32_t c = len == 1 ? s[0] : s[0] & (0x7fu >> len);

    for (size_t i = 1; i < len; i++)
        c = c << 6 | (s[i] & 0x3f);
    return c;
}

static size_t write_char(uint32_t c, uint8_t *out)
{
    size_t len = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;

    if (len == 1) {
        out[0] = (uint8_t)c;
        return 1;
    }
    for (size_t i = len - 1; i > 0; i--, c >>= 6)
        out[i] = (uint8_t)(0x80 | (c & 0x3f));
    out[0] = (uint8_t)(0xf00u >> len | c);
    return len;
}

size_t name_fold(const void *name, size_t len, uint8_t *out)
{
    const uint8_t *s = name, *end = s + len;
    size_t n = 0;

    pthread_once(&locale_once, find_locale);
    while (s < end) {
        size_t l = utf8_len(s, (size_t)(end - s));

        if (l == 0) {
            out[n++] = *s++;
            continue;
        }
        n += write_char(lower_char(read_char(s, l)), out + n);
        s += l;
    }
    return n;
}

/* ---- a blob by what it is called -------------------------------------------*/

struct resolve_request {
    struct store *store;
    char text[STORE_NAME_MAX + 1];
    store_resolved_fn *done;
    void *arg;
    struct store_match *matches; /* STORE_MATCHES_MAX; NULL: not begun */
    size_t len;
    enum store_level level;
};

static void answer_resolve(enum err e, void *arg)
{
    struct resolve_request *r = arg;

    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        item_refresh(r->store, &r->matches[i].item);
    r->done(e, r->level, r->matches, e == ERR_OK ? r->len : 0, r->arg);
    for (size_t i = 0; i < r->len; i++) {
        free(r->matches[i].item.tags);
        free(r->matches[i].item.names);
    }
    free(r->matches);
}

/* Add a blob. What is not here keeps its hash alone. */
static enum err add_match(struct resolve_request *r, struct db *db,
                          const struct hash *h, enum store_level level)
{
    struct store_match *m = &r->matches[r->len];
    enum err e = item_read(db, h, &m->item);

    if (e == ERR_NOT_FOUND) {
        m->item = (struct store_item){.hash = *h};
        e = ERR_OK;
    } else {
        m->is_here = e == ERR_OK;
    }
    if (e != ERR_OK)
        return e;
    r->level = level;
    r->len++;
    return include_name(db, &m->item, r->text);
}

static enum err find_tag(struct resolve_request *r, struct db *db)
{
    struct store_tag tag;
    enum err e = ERR_NOT_FOUND;

    if (tag_is_valid(r->text))
        e = tag_row_get(db, r->text, &tag);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    e = add_match(r, db, &tag.hash, STORE_LEVEL_TAG);
    r->matches[0].item.is_sequence |= tag.is_sequence;
    return e;
}

/* Add the blobs whose hashes a statement gives. */
static enum err add_matches(struct resolve_request *r, struct db *db,
                            sqlite3_stmt *st, enum store_level level)
{
    struct hash found[STORE_MATCHES_MAX];
    size_t len = 0;
    enum err e;

    while (len < STORE_MATCHES_MAX && db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &found[len]);
        if (e != ERR_OK)
            break;
        len++;
    }
    sqlite3_reset(st);
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = add_match(r, db, &found[i], level);
    return e;
}

static enum err find_name(struct resolve_request *r, struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_FIND);

    sqlite3_bind_blob(st, 1, r->text, (int)strlen(r->text), SQLITE_STATIC);
    sqlite3_bind_int(st, 2, STORE_MATCHES_MAX);
    return add_matches(r, db, st, STORE_LEVEL_NAME);
}

/* The smallest and the largest hash that begin with the digits. */
static bool read_digits(const char *text, struct hash *low, struct hash *high)
{
    char from[HASH_TEXT_SIZE], to[HASH_TEXT_SIZE];
    size_t len = strlen(text);

    if (len < DIGITS_MIN || len >= HASH_TEXT_SIZE)
        return false;
    memset(from, '0', sizeof from - 1);
    memset(to, 'f', sizeof to - 1);
    memcpy(from, text, len);
    memcpy(to, text, len);
    from[sizeof from - 1] = to[sizeof to - 1] = '\0';
    return hash_parse(from, low) == ERR_OK && hash_parse(to, high) == ERR_OK;
}

static enum err find_digits(struct resolve_request *r, struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_FIND);
    struct hash low, high;

    if (!read_digits(r->text, &low, &high))
        return ERR_OK;
    db_bind_hash(st, 1, &low);
    db_bind_hash(st, 2, &high);
    sqlite3_bind_int(st, 3, STORE_MATCHES_MAX);
    return add_matches(r, db, st, STORE_LEVEL_DIGITS);
}

static enum err resolve_text(struct db *db, void *arg)
{
    struct resolve_request *r = arg;
    struct hash hash;
    enum err e;

    r->matches = calloc(STORE_MATCHES_MAX, sizeof *r->matches);
    if (r->matches == NULL)
        return ERR_NOMEM;
    if (hash_parse(r->text, &hash) == ERR_OK)
        return add_match(r, db, &hash, STORE_LEVEL_HASH);
    e = find_tag(r, db);
    if (e == ERR_OK && r->len == 0)
        e = find_name(r, db);
    if (e == ERR_OK && r->len == 0)
        e = find_digits(r, db);
    return e;
}

void store_resolve(struct store *s, const char *what, store_resolved_fn *done,
                   void *arg)
{
    struct resolve_request r = {.store = s, .done = done, .arg = arg};

    /* No name is longer, so nothing would fit. */
    if (strlen(what) < sizeof r.text)
        memcpy(r.text, what, strlen(what));
    store_step_copy(s, STORE_READ, resolve_text, answer_resolve, &r, sizeof r);
}
