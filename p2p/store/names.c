/* File names of blobs: rows, and what is found by names.
 *
 * store_resolve() goes from what people call a blob to the blob, in one step of the store
 * thread. store_find() gives lists in any order, and by names:
 *
 *     loop: copy the question -> worker: a connection of its own, one query that gives
 *     hashes in order -> store thread: their rows -> loop: answer
 *
 * A second connection, because the query looks at every row. The store thread answers
 * short questions, and would keep them waiting meanwhile. */
#include <assert.h>
#include <locale.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wctype.h>

#include "base/clock.h"
#include "base/text.h"
#include "store/blob_int.h"
#include "store/list.h"
#include "store/named/named_sql.h"
#include "store/store_int.h"
#include "store/versions.h"

#define DIGITS_MIN 8 /* of a hash */
#define PAGE_MAX 1000
#define TEXT_MAX 1024
#define KEY_MAX NAME_FOLDED_MAX(STORE_NAME_MAX)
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

enum err name_row_add(struct db *db, const struct hash *h,
                      const struct slice *name, uint64_t now_ms)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_BACKDATE);
    enum err e;

    sqlite3_bind_blob(st, 1, name->ptr, (int)name->len, SQLITE_STATIC);
    db_bind_u64(st, 2, now_ms);
    e = db_done(db, st);
    return e == ERR_OK ? put_name(db, DB_NAME_ADD, h, name, (int64_t)now_ms)
                       : e;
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
    if (item->names_len < NAMES_PER_BLOB)
        return ERR_OK;
    for (size_t i = 0; i < item->names_len; i++)
        if (item->names[i].len == len &&
            memcmp(item->names[i].ptr, name, len) == 0)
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
    bool adds_seen;
    bool has_hash; /* the caller has already resolved the text to `hash` */
    struct hash hash;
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
    return e == ERR_OK ? version_of_tag(db, r->text, r->matches) : e;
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

static enum err apply_seen(struct resolve_request *r, struct db *db)
{
    struct store_match *m = r->matches;
    struct store_seen seen;
    struct row row;
    enum err e = version_get_seen(db, r->text, &seen);

    if (e == ERR_OK)
        e = row_get(db, &seen.hash, &row);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND ? ERR_OK : e;
    while (m < r->matches + r->len && !hash_equal(&m->item.hash, &seen.hash))
        m++;
    if (m == r->matches + r->len) {
        if (!r->adds_seen || r->len == STORE_MATCHES_MAX)
            return ERR_OK;
        e = add_match(r, db, &seen.hash, STORE_LEVEL_NAME);
        m->item.is_sequence |= seen.is_sequence;
    }
    if (m->version.origin != NAME_OWN)
        m->version = seen.version;
    return e;
}

static enum err find_name(struct resolve_request *r, struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_NAME_FIND);
    enum err e;

    sqlite3_bind_blob(st, 1, r->text, (int)strlen(r->text), SQLITE_STATIC);
    sqlite3_bind_int(st, 2, STORE_MATCHES_MAX);
    e = add_matches(r, db, st, STORE_LEVEL_NAME);
    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        e = version_of_name(db, r->text, &r->matches[i]);
    /* With a slash, the text could name a row of store_set_latest(). */
    if (e == ERR_OK && strchr(r->text, '/') == NULL)
        e = apply_seen(r, db);
    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        e = version_apply_inherited(db, r->text, &r->matches[i]);
    return e;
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
    enum err e;

    r->matches = calloc(STORE_MATCHES_MAX, sizeof *r->matches);
    if (r->matches == NULL)
        return ERR_NOMEM;
    if (r->has_hash || hash_parse(r->text, &r->hash) == ERR_OK)
        return add_match(r, db, &r->hash, STORE_LEVEL_HASH);
    e = find_tag(r, db);
    if (e == ERR_OK && r->len == 0)
        e = find_name(r, db);
    if (e == ERR_OK && r->len == 0)
        e = find_digits(r, db);
    return e;
}

static void start_resolve(struct resolve_request *r, const char *what)
{
    /* No name is longer, so nothing would fit. */
    if (strlen(what) < sizeof r->text)
        memcpy(r->text, what, strlen(what));
    store_step_copy(r->store, STORE_READ, resolve_text, answer_resolve, r,
                    sizeof *r);
}

void store_resolve(struct store *s, const char *what, store_resolved_fn *done,
                   void *arg)
{
    struct resolve_request r = {.store = s, .done = done, .arg = arg};

    start_resolve(&r, what);
}

void store_resolve_seen(struct store *s, const char *what,
                        store_resolved_fn *done, void *arg)
{
    struct resolve_request r = {
        .store = s, .adds_seen = true, .done = done, .arg = arg};

    start_resolve(&r, what);
}

void store_resolve_version(struct store *s, const char *name,
                           const struct hash *h, store_resolved_fn *done,
                           void *arg)
{
    struct resolve_request r = {
        .store = s, .has_hash = true, .hash = *h, .done = done, .arg = arg};

    start_resolve(&r, name);
}

/* ---- lists -----------------------------------------------------------------*/

struct find_op {
    struct job job;
    struct store_search q;
    uint8_t text[NAME_FOLDED_MAX(TEXT_MAX)]; /* in lower case */
    size_t text_len;
    bool has_after;
    uint8_t after_key[KEY_MAX];
    size_t after_key_len;
    struct hash after;
    store_found_fn *done;
    void *arg;
    struct store_item *items;
    size_t len;
    char cursor[STORE_CURSOR_SIZE];
    bool more;
};

static struct find_op *to_find(struct job *j)
{
    return LIST_ENTRY(j, struct find_op, job);
}

/* ---- lists: functions that the query calls ---------------------------------*/

/* fold(name): in lower case. */
static void sql_fold(sqlite3_context *c, int n, sqlite3_value **v)
{
    uint8_t out[KEY_MAX];
    size_t len = (size_t)sqlite3_value_bytes(v[0]);

    if (sqlite3_value_type(v[0]) == SQLITE_NULL || len > STORE_NAME_MAX)
        return;
    len = name_fold(sqlite3_value_blob(v[0]), len, out);
    sqlite3_result_blob(c, out, (int)len, SQLITE_TRANSIENT);
}

/* fits(name): does it hold the text that is searched for? */
static void sql_fits(sqlite3_context *c, int n, sqlite3_value **v)
{
    const struct find_op *op = sqlite3_user_data(c);
    uint8_t name[KEY_MAX];
    size_t len = (size_t)sqlite3_value_bytes(v[0]);

    if (len > STORE_NAME_MAX)
        return;
    len = name_fold(sqlite3_value_blob(v[0]), len, name);
    sqlite3_result_int(c, memmem(name, len, op->text, op->text_len) != NULL);
}

/* starts(hash): do its digits begin with the text? */
static void sql_starts(sqlite3_context *c, int n, sqlite3_value **v)
{
    const struct find_op *op = sqlite3_user_data(c);
    char hex[HASH_TEXT_SIZE];
    struct hash h;

    if ((size_t)sqlite3_value_bytes(v[0]) != sizeof h)
        return;
    memcpy(&h, sqlite3_value_blob(v[0]), sizeof h);
    hash_format(&h, hex);
    sqlite3_result_int(c, op->text_len < sizeof hex &&
                              memcmp(hex, op->text, op->text_len) == 0);
}

/* ---- lists: the query ------------------------------------------------------*/

/* Unnamed blobs sort behind all names, which are UTF-8 or at least no x'ff'. */
static const char *const sort_keys[] = {
    [STORE_BY_HASH] = "x''",
    [STORE_BY_NAME] = "coalesce((SELECT fold(name) FROM names n "
                      "WHERE n.hash = b.hash "
                      "ORDER BY n.added_ms DESC, n.name LIMIT 1), x'ffff')",
    [STORE_BY_SIZE] = "b.size",
    [STORE_BY_ADDED] = "b.added_ms",
};

static const char *const state_filters[] = {
    [STORE_ANY] = "",
    [STORE_COMPLETE] = "AND state > 0 ",
    [STORE_PARTIAL] = "AND state = 0 ",
};

/* A file without a name is known by its tag. */
static const char *const named_keys[] = {
    [STORE_BY_HASH] = "x''",
    [STORE_BY_NAME] =
        "coalesce(fold(coalesce(" NAMED_NAME ", (SELECT min(name) "
        "FROM tags WHERE hash = b.hash))), x'ffff')",
    [STORE_BY_SIZE] = "ifnull(" NAMED_SIZE ", 0)",
    [STORE_BY_ADDED] = "b.added_ms",
};

static const char *const named_filters[] = {
    [STORE_ANY] = "",
    [STORE_COMPLETE] = "AND " NAMED_IS_COMPLETE,
    [STORE_PARTIAL] = "AND NOT " NAMED_IS_COMPLETE,
};

#define FITS                                                                   \
    "starts(b.hash) OR EXISTS (SELECT 1 FROM names n "                         \
    "WHERE n.hash = b.hash AND fits(n.name)) OR EXISTS (SELECT 1 "             \
    "FROM tags t WHERE t.hash = b.hash AND fits(t.name))"

/* A folder also matches by the names of its top-level entries. */
#define NAMED_FITS                                                             \
    FITS " OR fits(ifnull(" NAMED_REQUESTED_NAME ", ''))"                      \
         " OR (f.name IS NOT NULL AND fits(f.name)) OR (NOT f.single AND "     \
         "f.hash IN (SELECT parent FROM children WHERE +child IN "             \
         "(SELECT hash FROM names WHERE fits(name))))"

#define QUERY_SIZE 4096

/* The clauses FROM and WHERE for all matches. */
static void write_matches(const struct find_op *op, char out[static QUERY_SIZE])
{
    if (op->q.is_named)
        snprintf(out, QUERY_SIZE,
                 "FROM blobs b INDEXED BY blobs_listed" NAMED_JOIN
                 "WHERE " NAMED_IS_LISTED " %s %s",
                 named_filters[op->q.state],
                 op->text_len > 0 ? "AND (" NAMED_FITS ")" : "");
    else
        snprintf(out, QUERY_SIZE, "FROM blobs b WHERE owner <> 1 %s%s",
                 state_filters[op->q.state],
                 op->text_len > 0 ? "AND (" FITS ")" : "");
}

/* In the order of hashes, a page is a range of the index. The result is NULL if memory runs out;
 * release it with sqlite3_free(). */
static char *write_query(const struct find_op *op, const char *matches)
{
    const char *order = op->q.is_descending ? "DESC" : "ASC";
    const char *after = op->q.is_descending ? "<" : ">";

    if (op->q.sort == STORE_BY_HASH)
        return sqlite3_mprintf("SELECT b.hash, x'' %s AND (?1 %s b.hash %s ?3) "
                               "ORDER BY b.hash %s LIMIT ?4",
                               matches, op->has_after ? "= 0 AND" : "OR", after,
                               order);
    return sqlite3_mprintf(
        "SELECT hash, key FROM (SELECT b.hash, %s AS key %s) "
        "WHERE ?1 OR (key, hash) %s (?2, ?3) ORDER BY key %s, hash %s LIMIT ?4",
        (op->q.is_named ? named_keys : sort_keys)[op->q.sort], matches, after,
        order, order);
}

static void bind_after(const struct find_op *op, sqlite3_stmt *st)
{
    char number[24] = "";

    sqlite3_bind_int(st, 1, !op->has_after);
    db_bind_hash(st, 3, &op->after);
    sqlite3_bind_int64(st, 4, (sqlite3_int64)op->q.limit + 1);
    if (op->q.sort == STORE_BY_HASH || op->q.sort == STORE_BY_NAME) {
        sqlite3_bind_blob(st, 2, op->after_key, (int)op->after_key_len,
                          SQLITE_STATIC);
    } else {
        memcpy(number, op->after_key,
               op->after_key_len < sizeof number ? op->after_key_len : 0);
        sqlite3_bind_int64(st, 2, strtoll(number, NULL, 10));
    }
}

/* "<key in hex>.<hash>" */
static void write_cursor(struct find_op *op, sqlite3_stmt *st)
{
    const uint8_t *key = sqlite3_column_blob(st, 1);
    size_t len = (size_t)sqlite3_column_bytes(st, 1), n = 0;

    for (size_t i = 0; i < len && i < KEY_MAX; i++)
        n += (size_t)snprintf(op->cursor + n, sizeof op->cursor - n, "%02x",
                              key[i]);
    op->cursor[n++] = '.';
    hash_format(&op->items[op->len - 1].hash, op->cursor + n);
}

static bool read_cursor(struct find_op *op, const char *text)
{
    const char *dot = strchr(text, '.');
    size_t len = dot != NULL ? (size_t)(dot - text) : 1; /* 1: no cursor */

    if (len % 2 != 0 || len / 2 > KEY_MAX ||
        hash_parse_len(dot + 1, strlen(dot + 1), &op->after) != ERR_OK)
        return false;
    for (size_t i = 0; i < len / 2; i++) {
        unsigned byte;

        if (sscanf(text + 2 * i, "%2x", &byte) != 1)
            return false;
        op->after_key[i] = (uint8_t)byte;
    }
    op->after_key_len = len / 2;
    op->has_after = true;
    return true;
}

static enum err read_hashes(struct find_op *op, sqlite3_stmt *st)
{
    int rc;

    bind_after(op, st);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        enum err e;

        op->more = op->len == op->q.limit;
        if (op->more)
            return ERR_OK;
        e = db_column_hash(st, 0, &op->items[op->len].hash);
        if (e != ERR_OK)
            return e;
        op->len++;
        if (op->len == op->q.limit)
            write_cursor(op, st);
    }
    return rc == SQLITE_DONE ? ERR_OK : ERR_IO;
}

static enum err read_totals(struct store_totals *out, sqlite3 *sql,
                            const char *matches)
{
    char *query = sqlite3_mprintf(
        "SELECT count(*), total(NOT f.single), total(ifnull(f.files, 1)), "
        "total(" NAMED_SIZE ") %s",
        matches);
    sqlite3_stmt *st = NULL;
    enum err e = ERR_IO;

    if (query != NULL &&
        sqlite3_prepare_v2(sql, query, -1, &st, NULL) == SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW) {
        *out =
            (struct store_totals){db_column_u64(st, 0), db_column_u64(st, 1),
                                  db_column_u64(st, 2), db_column_u64(st, 3)};
        e = ERR_OK;
    }
    sqlite3_finalize(st);
    sqlite3_free(query);
    return e;
}

static enum err run_query(struct find_op *op, sqlite3 *sql)
{
    const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
    sqlite3_stmt *st = NULL;
    char matches[QUERY_SIZE], *query;
    enum err e = ERR_IO;

    write_matches(op, matches);
    query = write_query(op, matches);
    if (query == NULL)
        return ERR_NOMEM;
    if (sqlite3_create_function(sql, "fold", 1, flags, op, sql_fold, NULL,
                                NULL) == SQLITE_OK &&
        sqlite3_create_function(sql, "fits", 1, flags, op, sql_fits, NULL,
                                NULL) == SQLITE_OK &&
        sqlite3_create_function(sql, "starts", 1, flags, op, sql_starts, NULL,
                                NULL) == SQLITE_OK &&
        sqlite3_prepare_v2(sql, query, -1, &st, NULL) == SQLITE_OK)
        e = read_hashes(op, st);
    sqlite3_finalize(st);
    sqlite3_free(query);
    if (e == ERR_OK && op->q.totals != NULL)
        e = read_totals(op->q.totals, sql, matches);
    return e;
}

/* On a worker. */
static enum err find_hashes(struct job *j)
{
    struct find_op *op = to_find(j);
    sqlite3 *sql = NULL;
    enum err e;

    op->items = calloc(op->q.limit, sizeof *op->items);
    if (op->items == NULL)
        return ERR_NOMEM;
    e = db_open_reader(j->store->db_file, &sql);
    if (e == ERR_OK)
        e = run_query(op, sql);
    sqlite3_close(sql);
    return e;
}

/* ---- lists: rows and the answer --------------------------------------------*/

/* What has gone meanwhile is left out. */
static enum err read_found(struct job *j, struct db *db)
{
    struct find_op *op = to_find(j);
    size_t found = op->len;

    op->len = 0;
    for (size_t i = 0; i < found; i++) {
        struct store_item item = {0};
        enum err e = item_read(db, &op->items[i].hash, &item);

        if (e == ERR_OK)
            op->items[op->len++] = item;
        else if (e != ERR_NOT_FOUND)
            return e;
    }
    return ERR_OK;
}

static void answer_search(struct job *j)
{
    struct find_op *op = to_find(j);
    enum err e = j->err;

    if (e == ERR_OK) {
        for (size_t i = 0; i < op->len; i++)
            item_refresh(j->store, &op->items[i]);
        op->done(e, op->items, op->len, op->more ? op->cursor : NULL, op->arg);
    } else {
        op->done(e, NULL, 0, NULL, op->arg);
    }
    items_free(op->items, op->len);
    job_end(j);
    free(op);
}

static void on_hashes(struct job *j)
{
    if (j->err == ERR_OK && !to_find(j)->q.is_named) {
        job_db_read(j, read_found, answer_search);
        return;
    }
    if (j->err != ERR_OK)
        to_find(j)->len = 0; /* hashes own nothing */
    answer_search(j);
}

static bool copy_question(struct find_op *op, const struct store_search *q)
{
    size_t len = q->text != NULL ? strlen(q->text) : 0;

    op->q = *q;
    if (len > TEXT_MAX || q->limit < 1 || q->limit > PAGE_MAX ||
        q->sort > STORE_BY_ADDED || q->state > STORE_PARTIAL)
        return false;
    op->text_len = name_fold(q->text, len, op->text);
    return q->cursor == NULL || read_cursor(op, q->cursor);
}

void store_find(struct store *s, const struct store_search *q,
                store_found_fn *done, void *arg)
{
    struct find_op *op = calloc(1, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, 0, NULL, arg);
        return;
    }
    job_init(&op->job, s);
    op->done = done;
    op->arg = arg;
    if (atomic_load(&s->is_closing))
        op->job.err = ERR_CLOSED;
    else if (!copy_question(op, q))
        op->job.err = ERR_INVALID;
    if (op->job.err == ERR_OK)
        job_work(&op->job, find_hashes, on_hashes);
    else
        job_later(&op->job, answer_search);
}
