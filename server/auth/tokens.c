#include "server/auth/tokens.h"

#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/addr.h"
#include "base/base64.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/statefile.h"
#include "base/text.h"
#include "crypto/hash.h"
#include "crypto/token_proof.h"
#include "server/auth/throttle.h"
#include "server/auth/users.h"

/* The file has a version line, then one line for each token, oldest first:
 *
 *     firn-tokens 1
 *     HASH SCOPES CREATED EXPIRES USED NAME
 *
 * Times are in milliseconds, and scopes are separated by commas. A login token has
 * "login" among its scopes, and other words there name the creator. A token of the cluster has the
 * scopes "none,cluster": its line only keeps the time of its last use, and the word "here" if this node
 * has created the token.
 *
 * The name rules are in the file "token-rules":
 *
 *     firn-token-rules 1
 *     HASH RULES
 *
 * The file "token-creators" likewise has lines "HASH CREATOR", for local tokens that a login has created.
 * These two side files are saved before a token that needs them. Lines without a token are ignored. */
#define FILE_MAX (1u << 20)
#define LOGIN "login"
#define CLUSTER "cluster"
#define BY_LOGIN "known"
#define BY_ANONYMOUS "anon"
#define PROVISIONAL "early"
#define FROM_HERE "here"
#define PREFIX "firn_"
#define SECRET_BYTES 32

/* A token's time of last use is saved with the next change to the file, or after this
 * interval. Its first use, and a use after a longer pause, are saved at once. */
#define SAVE_USE_MS 3600000

struct access {
    char dir[PATH_MAX];
    char path[PATH_MAX + 16], rules_path[PATH_MAX + 16];
    char creators_path[PATH_MAX + 16];
    struct users *users;
    struct attempts attempts;
    pthread_mutex_t lock; /* protects the fields below */
    struct hash owner;    /* hash of the owner token */
    struct token_record *at;
    size_t len;
    uint64_t saved_ms;
    bool is_unsaved; /* the file lacks a change that is in effect */
    bool is_waiting; /* see access_set_waiting() */
};

/* ---- scopes -------------------------------------------------------------*/

static const char *const scope_names[] = {
#define SCOPE_TEXT(name, text, help) text,
    SCOPE_LIST(SCOPE_TEXT)
#undef SCOPE_TEXT
};

const char *scope_text(enum scope one)
{
    for (size_t i = 0; i < SCOPES; i++)
        if (one == 1u << i)
            return scope_names[i];
    return "";
}

unsigned scope_parse(const char *word)
{
    const unsigned reads = SCOPE_METRICS_READ | SCOPE_NODE_READ |
                           SCOPE_BLOBS_READ | SCOPE_DOCS_READ |
                           SCOPE_IMAGES_READ;

    if (strcmp(word, USERS_LIMITED) == 0)
        return SCOPE_NODE_READ;
    if (strcmp(word, "viewer") == 0)
        return reads;
    if (strcmp(word, "operator") == 0)
        return SCOPE_OPERATOR;
    if (strcmp(word, "admin") == 0)
        return SCOPE_ALL;
    for (size_t i = 0; i < SCOPES; i++)
        if (strcmp(word, scope_names[i]) == 0)
            return 1u << i;
    return 0;
}

/* ---- the file -----------------------------------------------------------*/

static void path_of(const char *data_dir, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/tokens", data_dir);
}

static enum err put_entry(struct buf *out, const struct token_record *e)
{
    const struct access_token *t = &e->token;
    char hash[HASH_TEXT_SIZE], scopes[200] = "";
    size_t len = 0;

    hash_format(&e->hash, hash);
    for (size_t i = 0; i < SCOPES; i++)
        if (!t->is_cluster && (t->scopes & 1u << i) != 0)
            len += (size_t)snprintf(scopes + len, sizeof scopes - len, "%s%s",
                                    len > 0 ? "," : "", scope_names[i]);
    /* The SCOPES field must not be empty, even if this version of Firn recognizes none of the
     * token's scopes. */
    if (len == 0)
        len = (size_t)snprintf(scopes, sizeof scopes, "none");
    if (t->is_login || t->creator != TOKEN_BY_UNKNOWN)
        snprintf(scopes + len, sizeof scopes - len, ",%s%s%s",
                 t->is_login                    ? LOGIN
                 : t->is_cluster                ? CLUSTER
                 : t->creator == TOKEN_BY_LOGIN ? BY_LOGIN
                                                : BY_ANONYMOUS,
                 t->is_provisional ? "," PROVISIONAL : "",
                 t->is_from_here ? "," FROM_HERE : "");
    return buf_printf(out, "%s %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %s\n",
                      hash, scopes, t->created_ms, t->expires_ms, t->used_ms,
                      t->name);
}

static void parse_scopes(char *list, struct access_token *t)
{
    char *rest = NULL;

    t->scopes = 0;
    t->is_login = t->is_cluster = t->is_provisional = t->is_from_here = false;
    t->creator = TOKEN_BY_UNKNOWN;

    for (char *w = strtok_r(list, ",", &rest); w != NULL;
         w = strtok_r(NULL, ",", &rest)) {
        /* In the file, "admin" means the single scope, not the role. */
        for (size_t i = 0; i < SCOPES; i++)
            if (strcmp(w, scope_names[i]) == 0)
                t->scopes |= 1u << i;
        t->is_login |= strcmp(w, LOGIN) == 0;
        t->is_cluster |= strcmp(w, CLUSTER) == 0;
        t->is_provisional |= strcmp(w, PROVISIONAL) == 0;
        t->is_from_here |= strcmp(w, FROM_HERE) == 0;
        if (t->is_cluster || strcmp(w, BY_LOGIN) == 0)
            t->creator = TOKEN_BY_LOGIN;
        else if (strcmp(w, BY_ANONYMOUS) == 0)
            t->creator = TOKEN_BY_ANONYMOUS;
    }
}

/* Set `created_by` if the other fields imply it. */
static void derive_creator(struct access_token *t)
{
    if (t->is_login)
        utf8_copy_text(t->created_by, sizeof t->created_by, t->name,
                       strcspn(t->name, "@"));
    else if (t->creator == TOKEN_BY_ANONYMOUS)
        snprintf(t->created_by, sizeof t->created_by, ACCESS_ANONYMOUS);
}

static bool parse_entry(char *line, struct token_record *out)
{
    struct access_token *t = &out->token;
    char hash[HASH_TEXT_SIZE], scopes[201];
    int at = 0;

    if (sscanf(line, "%64s %200s %" SCNu64 " %" SCNu64 " %" SCNu64 " %n", hash,
               scopes, &t->created_ms, &t->expires_ms, &t->used_ms, &at) != 5 ||
        at == 0 || strlen(line + at) == 0 ||
        strlen(line + at) >= sizeof t->name)
        return false;
    snprintf(t->name, sizeof t->name, "%s", line + at);
    t->rules = (struct rules){0};
    t->created_by[0] = '\0';
    parse_scopes(scopes, t);
    derive_creator(t);
    return hash_parse(hash, &out->hash) == ERR_OK;
}

static enum err grow_entries(struct access *a)
{
    struct token_record *more = reallocarray(a->at, a->len + 1, sizeof *more);

    if (more == NULL)
        return ERR_NOMEM;
    a->at = more;
    return ERR_OK;
}

static enum err parse_token(char *line, void *arg)
{
    struct access *a = arg;
    enum err e = a->len < ACCESS_MAX_TOKENS + ACCESS_MAX_MERGED_TOKENS
                     ? grow_entries(a)
                     : ERR_CORRUPT;

    if (e == ERR_OK && !parse_entry(line, &a->at[a->len]))
        e = ERR_CORRUPT;
    a->len += e == ERR_OK;
    return e;
}

static const struct statefile tokens_file = {
    .magic = "firn-tokens",
    .version = 1,
    .parse_line = parse_token,
    .needs_final_newline = true,
};

/* [lock] */
static enum err save_tokens(struct access *a)
{
    struct buf text;
    enum err e;

    buf_init(&text, FILE_MAX);
    e = statefile_header(&tokens_file, &text);
    for (size_t i = 0; i < a->len && e == ERR_OK; i++)
        e = put_entry(&text, &a->at[i]);
    if (e == ERR_OK)
        e = buf_save(&text, a->path);
    buf_clear(&text);
    if (e == ERR_OK)
        a->saved_ms = clock_mono_ms();
    return e;
}

static enum err parse_token_rules(char *line, void *arg)
{
    struct access *a = arg;
    const char *hash_text = strsep(&line, " ");
    struct rules rules;
    struct hash hash;

    if (line == NULL || hash_parse(hash_text, &hash) != ERR_OK ||
        rules_parse(line, &rules) != ERR_OK)
        return ERR_CORRUPT;
    for (size_t i = 0; i < a->len; i++)
        if (hash_equal(&a->at[i].hash, &hash))
            a->at[i].token.rules = rules;
    return ERR_OK;
}

/* A truncated pattern would match other names. */
static const struct statefile rules_file = {
    .magic = "firn-token-rules",
    .version = 1,
    .parse_line = parse_token_rules,
    .needs_final_newline = true,
};

static enum err put_rules(struct buf *out, const struct token_record *e)
{
    char hash[HASH_TEXT_SIZE];

    if (e->token.is_cluster || !rules_any(&e->token.rules))
        return ERR_OK;
    hash_format(&e->hash, hash);
    return buf_printf(out, "%s %s\n", hash, e->token.rules.text);
}

static enum err parse_token_creator(char *line, void *arg)
{
    struct access *a = arg;
    const char *hash_text = strsep(&line, " ");
    struct hash hash;

    if (line == NULL || hash_parse(hash_text, &hash) != ERR_OK ||
        !access_is_creator(line))
        return ERR_CORRUPT;
    for (size_t i = 0; i < a->len; i++)
        if (hash_equal(&a->at[i].hash, &hash))
            snprintf(a->at[i].token.created_by, ACCESS_CREATOR_SIZE, "%s",
                     line);
    return ERR_OK;
}

static const struct statefile creators_file = {
    .magic = "firn-token-creators",
    .version = 1,
    .parse_line = parse_token_creator,
    .needs_final_newline = true,
};

static bool needs_creator_line(const struct access_token *t)
{
    return !t->is_cluster && t->creator == TOKEN_BY_LOGIN &&
           *t->created_by != '\0';
}

static enum err put_creator(struct buf *out, const struct token_record *e)
{
    char hash[HASH_TEXT_SIZE];

    if (!needs_creator_line(&e->token))
        return ERR_OK;
    hash_format(&e->hash, hash);
    return buf_printf(out, "%s %s\n", hash, e->token.created_by);
}

typedef enum err put_line_fn(struct buf *out, const struct token_record *e);

/* [lock] Save the lines of all tokens, and that of `new`, which is not yet among them. */
static enum err save_side_file(const struct access *a,
                               const struct statefile *format, const char *path,
                               put_line_fn *put, const struct token_record *new)
{
    struct buf text;
    enum err e;

    buf_init(&text, FILE_MAX);
    e = statefile_header(format, &text);
    for (size_t i = 0; i <= a->len && e == ERR_OK; i++)
        e = put(&text, i < a->len ? &a->at[i] : new);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}

bool access_has_tokens(const char *data_dir)
{
    char path[PATH_MAX + 16];
    struct stat st;

    path_of(data_dir, path);
    return stat(path, &st) == 0;
}

enum err access_open(const char *data_dir, struct access **out,
                     struct errmsg *em)
{
    struct access *a = calloc(1, sizeof *a);
    enum err e;

    if (a == NULL)
        return ERR_NOMEM;
    pthread_mutex_init(&a->lock, NULL);
    attempts_init(&a->attempts);
    rng_bytes(&a->owner, sizeof a->owner); /* matches no token */
    snprintf(a->dir, sizeof a->dir, "%s", data_dir);
    path_of(data_dir, a->path);
    snprintf(a->rules_path, sizeof a->rules_path, "%s/token-rules", data_dir);
    snprintf(a->creators_path, sizeof a->creators_path, "%s/token-creators",
             data_dir);
    e = statefile_read(&tokens_file, a->path, a, em);
    if (e == ERR_OK)
        e = statefile_read(&rules_file, a->rules_path, a, em);
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        e = statefile_read(&creators_file, a->creators_path, a, em);
    if (e == ERR_OK || e == ERR_NOT_FOUND)
        e = users_open(data_dir, &a->users, em);
    if (e != ERR_OK) {
        free(a->at);
        a->at = NULL;
        a->len = 0;
        access_free(a);
        return e;
    }
    *out = a;
    return ERR_OK;
}

void access_free(struct access *a)
{
    if (a == NULL)
        return;
    if (a->len > 0 && save_tokens(a) != ERR_OK)
        log_warn(
            LOG_HTTP,
            "cannot save %s; the times when tokens were last used are lost",
            a->path);
    users_free(a->users);
    attempts_clear(&a->attempts);
    pthread_mutex_destroy(&a->lock);
    free(a->at);
    free(a);
}

struct users *access_users(struct access *a)
{
    return a->users;
}

struct attempts *access_attempts(struct access *a)
{
    return &a->attempts;
}

/* ---- changes ------------------------------------------------------------*/

static size_t find_name(const struct access *a, const char *name,
                        bool is_cluster)
{
    size_t i = 0;

    while (i < a->len && (a->at[i].token.is_cluster != is_cluster ||
                          strcmp(a->at[i].token.name, name) != 0))
        i++;
    return i;
}

bool access_is_name(const char *name)
{
    size_t len = strlen(name);

    return len > 0 && len < sizeof((struct access_token *)0)->name &&
           name[0] != ' ' && utf8_is_text(name, len) &&
           strpbrk(name, "\r\n\t") == NULL;
}

bool access_is_creator(const char *name)
{
    return *name == '\0' || users_is_name(name) ||
           strcmp(name, USERS_OWNER) == 0 ||
           strcmp(name, ACCESS_ANONYMOUS) == 0;
}

/* A new login replaces the user's previous login from that machine. */
static enum err replace_entry(struct access *a, struct token_record *at,
                              const struct token_record *new)
{
    struct token_record old = *at;
    enum err e;

    if (!old.token.is_login || !new->token.is_login)
        return ERR_EXISTS;
    *at = *new;
    e = save_tokens(a);
    if (e != ERR_OK)
        *at = old;
    return e;
}

static enum err add_entry(struct access *a, const struct token_record *new)
{
    size_t i = find_name(a, new->token.name, false), local = 0;
    enum err e;

    if (i < a->len)
        return replace_entry(a, &a->at[i], new);
    if (find_name(a, new->token.name, true) < a->len)
        return ERR_EXISTS;
    for (i = 0; i < a->len; i++)
        local += !a->at[i].token.is_cluster;
    if (local >= ACCESS_MAX_TOKENS)
        return ERR_LIMIT;
    e = grow_entries(a);
    if (e != ERR_OK)
        return e;
    a->at[a->len++] = *new;
    e = save_tokens(a);
    a->len -= e != ERR_OK;
    return e;
}

static void make_secret(const char *prefix, char out[static ACCESS_SECRET_SIZE],
                        struct hash *hash)
{
    uint8_t bytes[SECRET_BYTES];

    rng_bytes(bytes, sizeof bytes);
    snprintf(out, ACCESS_SECRET_SIZE, "%s", prefix);
    base64_format(bytes, sizeof bytes, out + strlen(prefix));
    explicit_bzero(bytes, sizeof bytes);
    hash_bytes(out, strlen(out), hash);
}

enum err access_add(struct access *a, const struct access_token *t,
                    char secret[static ACCESS_SECRET_SIZE])
{
    struct token_record new = {.token = *t};
    enum err e;

    if (!access_is_name(t->name))
        return ERR_INVALID;
    make_secret(PREFIX, secret, &new.hash);
    new.token.created_ms = clock_wall_ms();
    new.token.used_ms = 0;
    derive_creator(&new.token);
    pthread_mutex_lock(&a->lock);
    new.token.is_provisional |=
        a->is_waiting &&strcmp(new.token.created_by, ACCESS_ANONYMOUS) == 0;
    e = rules_any(&t->rules)
            ? save_side_file(a, &rules_file, a->rules_path, put_rules, &new)
            : ERR_OK;
    if (e == ERR_OK && needs_creator_line(t))
        e = save_side_file(a, &creators_file, a->creators_path, put_creator,
                           &new);
    if (e == ERR_OK)
        e = add_entry(a, &new);
    pthread_mutex_unlock(&a->lock);
    return e;
}

static enum err remove_entry(struct access *a, size_t i)
{
    struct token_record removed;
    enum err e;

    if (i == a->len)
        return ERR_NOT_FOUND;
    removed = a->at[i];
    memmove(&a->at[i], &a->at[i + 1], (a->len - i - 1) * sizeof removed);
    a->len--;
    e = save_tokens(a);
    if (e == ERR_OK)
        return ERR_OK;
    memmove(&a->at[i + 1], &a->at[i], (a->len - i) * sizeof removed);
    a->at[i] = removed;
    a->len++;
    return e;
}

enum err access_remove(struct access *a, const char *name)
{
    enum err e;

    pthread_mutex_lock(&a->lock);
    e = remove_entry(a, find_name(a, name, false));
    pthread_mutex_unlock(&a->lock);
    return e;
}

enum err access_set_expiry(struct access *a, const char *name,
                           uint64_t expires_ms)
{
    enum err e = ERR_NOT_FOUND;
    size_t i;

    pthread_mutex_lock(&a->lock);
    i = find_name(a, name, false);
    if (i < a->len) {
        uint64_t old_ms = a->at[i].token.expires_ms;

        a->at[i].token.expires_ms = expires_ms;
        e = save_tokens(a);
        if (e != ERR_OK)
            a->at[i].token.expires_ms = old_ms;
    }
    pthread_mutex_unlock(&a->lock);
    return e;
}

/* Is `t` a login token of `user`? */
static bool is_login_of(const struct access_token *t, const char *user)
{
    size_t len = strlen(user);

    return t->is_login && strncmp(t->name, user, len) == 0 &&
           t->name[len] == '@';
}

enum err access_end_logins(struct access *a, const char *user, const char *name)
{
    enum err e = ERR_OK;
    size_t i = 0;

    pthread_mutex_lock(&a->lock);
    while (i < a->len && e == ERR_OK) {
        const struct access_token *t = &a->at[i].token;

        if (name != NULL ? t->is_login && strcmp(t->name, name) == 0
                         : is_login_of(t, user))
            e = remove_entry(a, i);
        else
            i++;
    }
    pthread_mutex_unlock(&a->lock);
    return e;
}

/* [lock] */
static void drop_entry(struct access *a, size_t i)
{
    memmove(&a->at[i], &a->at[i + 1], (--a->len - i) * sizeof *a->at);
    a->is_unsaved = true;
}

/* [lock] */
static enum err save_changes(struct access *a)
{
    enum err e = a->is_unsaved ? save_tokens(a) : ERR_OK;

    a->is_unsaved = e != ERR_OK;
    return e;
}

/* [lock] All tokens end in one step, so that none of them can create a successor. */
static enum err drop_created(struct access *a, const char *user)
{
    for (size_t i = a->len; i-- > 0;) {
        const struct access_token *t = &a->at[i].token;

        if (t->is_cluster || strcmp(t->created_by, user) != 0)
            continue;
        log_info(LOG_HTTP, "token \"%s\" was revoked with the user \"%s\"",
                 t->name, user);
        drop_entry(a, i);
    }
    return save_changes(a);
}

enum err access_revoke_created(struct access *a, const char *user)
{
    enum err e;

    pthread_mutex_lock(&a->lock);
    e = drop_created(a, user);
    pthread_mutex_unlock(&a->lock);
    return e;
}

/* The lock keeps the user's sessions from adding a token between the two steps. */
enum err access_remove_user(struct access *a, const char *user)
{
    enum err e;

    pthread_mutex_lock(&a->lock);
    e = drop_created(a, user);
    if (e == ERR_OK)
        e = users_remove(a->users, user);
    pthread_mutex_unlock(&a->lock);
    return e;
}

struct access_token *access_list(struct access *a, size_t *len)
{
    struct access_token *list;

    pthread_mutex_lock(&a->lock);
    list = calloc(a->len + 1, sizeof *list);
    *len = list != NULL ? a->len : 0;
    for (size_t i = 0; i < *len; i++)
        list[i] = a->at[i].token;
    pthread_mutex_unlock(&a->lock);
    return list;
}

struct token_record *access_list_records(struct access *a, size_t *len)
{
    struct token_record *list;

    pthread_mutex_lock(&a->lock);
    list = calloc(a->len + 1, sizeof *list);
    *len = list != NULL ? a->len : 0;
    for (size_t i = 0; i < *len; i++)
        list[i] = a->at[i];
    pthread_mutex_unlock(&a->lock);
    return list;
}

/* ---- checks -------------------------------------------------------------*/

/* Copy the token from a header value to `out`, which must be at least as large as the header
 * value. Returns the length of the token. */
static size_t read_token(const char *value, char *out)
{
    size_t len = strlen(value);
    const char *colon;

    if (strncasecmp(value, "Bearer ", 7) == 0) {
        memcpy(out, value + 7, len - 7);
        return len - 7;
    }
    if (strncasecmp(value, "Basic ", 6) != 0 ||
        base64_parse(value + 6, len - 6, (uint8_t *)out, &len) != ERR_OK)
        return 0;
    colon = memchr(out, ':', len);
    if (colon == NULL)
        return 0;
    len -= (size_t)(colon + 1 - out);
    memmove(out, colon + 1, len);
    return len;
}

/* Returns the token's length without the certificate pin. Clients may send the token as it
 * was displayed, that is, followed by a dot and the pin. */
static size_t without_pin(const char *text, size_t len)
{
    const char *dot = memchr(text, '.', len);

    return dot != NULL ? (size_t)(dot - text) : len;
}

/* [lock] Compares every entry, so that the timing reveals nothing. */
static struct token_record *find_hash(struct access *a, const struct hash *h)
{
    struct token_record *found = NULL;

    for (size_t i = 0; i < a->len; i++)
        if (hash_equal_secret(&a->at[i].hash, h))
            found = &a->at[i];
    return found;
}

static bool has_expired(const struct access_token *t)
{
    return t->expires_ms != 0 && clock_wall_ms() >= t->expires_ms;
}

/* [lock] */
static void record_use(struct access *a, struct token_record *e)
{
    /* After a crash, a token that is in use must not look abandoned. */
    bool was_idle = clock_wall_ms() > e->token.used_ms + SAVE_USE_MS;

    e->token.used_ms = clock_wall_ms();
    if (was_idle || clock_mono_ms() - a->saved_ms > SAVE_USE_MS) {
        /* Update saved_ms even if saving fails, so that a full disk does not cause a write
         * attempt on every request. */
        a->saved_ms = clock_mono_ms();
        (void)!save_tokens(a);
    }
}

bool access_token_id(const char *authorization, struct hash *out)
{
    char text[256];
    size_t len;

    if (authorization == NULL || strlen(authorization) >= sizeof text - 3)
        return false;
    len = read_token(authorization, text);
    hash_bytes(text, without_pin(text, len), out);
    explicit_bzero(text, sizeof text);
    return true;
}

unsigned access_check(struct access *a, const char *authorization,
                      char name[static ACCESS_NAME_SIZE], struct rules *rules)
{
    struct hash h;
    struct token_record *found;
    unsigned scopes = 0;

    name[0] = '\0';
    *rules = (struct rules){0};
    if (!access_token_id(authorization, &h))
        return 0;
    pthread_mutex_lock(&a->lock);
    found = find_hash(a, &h);
    if (found != NULL && !has_expired(&found->token)) {
        record_use(a, found);
        scopes = found->token.scopes;
        *rules = found->token.rules;
    }
    if (found != NULL)
        memcpy(name, found->token.name, ACCESS_NAME_SIZE);
    pthread_mutex_unlock(&a->lock);
    return scopes;
}

bool access_find(struct access *a, const struct hash *id,
                 struct access_token *out)
{
    const struct token_record *found;

    pthread_mutex_lock(&a->lock);
    found = find_hash(a, id);
    if (found != NULL)
        *out = found->token;
    pthread_mutex_unlock(&a->lock);
    return found != NULL;
}

bool access_is_valid(struct access *a, const struct hash *id)
{
    bool is_valid = false;

    pthread_mutex_lock(&a->lock);
    for (size_t i = 0; i < a->len && !is_valid; i++)
        is_valid =
            hash_equal(&a->at[i].hash, id) && !has_expired(&a->at[i].token);
    pthread_mutex_unlock(&a->lock);
    return is_valid;
}

/* ---- the cluster --------------------------------------------------------*/

/* [lock] */
static void drop_logins(const char *user, void *arg)
{
    struct access *a = arg;

    for (size_t i = a->len; i-- > 0;)
        if (is_login_of(&a->at[i].token, user))
            drop_entry(a, i);
}

/* [lock] */
static void drop_provisional(struct access *a)
{
    for (size_t i = a->len; i-- > 0;) {
        if (!a->at[i].token.is_provisional)
            continue;
        log_warn(
            LOG_HTTP,
            "token \"%s\" was revoked: it was created without a login while "
            "this node waited to join, and the cluster requires a login",
            a->at[i].token.name);
        drop_entry(a, i);
    }
}

/* Is it the login of a user that this node no longer has, as after http.cluster_logins was turned off? */
static bool is_orphan(struct access *a, const struct access_token *t)
{
    char name[USER_NAME_SIZE];
    struct user_record found;

    snprintf(name, sizeof name, "%.*s", (int)strcspn(t->name, "@"), t->name);
    return t->is_login && !users_find(a->users, name, &found.user, found.hash);
}

static bool lists_token(const struct cluster_logins *logins,
                        const struct hash *hash)
{
    for (size_t i = 0; i < logins->tokens_len; i++)
        if (hash_equal(&logins->tokens[i]->hash, hash))
            return true;
    return false;
}

/* [lock] */
static enum err put_cluster_token(struct access *a, struct token_record new)
{
    size_t i = 0;

    while (i < a->len && !hash_equal(&a->at[i].hash, &new.hash))
        i++;
    if (i == a->len && grow_entries(a) != ERR_OK)
        return ERR_NOMEM;
    new.token.used_ms = i < a->len ? a->at[i].token.used_ms : 0;
    if (i < a->len)
        new.token.is_from_here = a->at[i].token.is_from_here;
    else
        a->is_unsaved |= new.token.is_from_here;
    new.token.is_cluster = true;
    new.token.creator = TOKEN_BY_LOGIN;
    a->at[i] = new;
    a->len += i == a->len;
    return ERR_OK;
}

enum err access_set_cluster(struct access *a,
                            const struct cluster_logins *logins)
{
    enum err e = ERR_OK, of_users;

    pthread_mutex_lock(&a->lock);
    of_users = users_set_cluster(a->users, logins, drop_logins, a);
    if (logins->requires_login)
        drop_provisional(a);
    for (size_t i = a->len; i-- > 0;)
        if (a->at[i].token.is_cluster ? !lists_token(logins, &a->at[i].hash)
                                      : is_orphan(a, &a->at[i].token))
            drop_entry(a, i);
    for (size_t i = 0; i < logins->tokens_len && e == ERR_OK; i++)
        e = put_cluster_token(a, *logins->tokens[i]);
    if (e == ERR_OK)
        e = save_changes(a);
    pthread_mutex_unlock(&a->lock);
    return e != ERR_OK ? e : of_users;
}

void access_set_waiting(struct access *a, bool is_waiting)
{
    pthread_mutex_lock(&a->lock);
    a->is_waiting = is_waiting;
    pthread_mutex_unlock(&a->lock);
}

bool access_has_name(struct access *a, const char *name, bool is_cluster)
{
    bool has;

    pthread_mutex_lock(&a->lock);
    has = find_name(a, name, is_cluster) < a->len;
    pthread_mutex_unlock(&a->lock);
    return has;
}

void access_make_cluster_secret(char out[static ACCESS_SECRET_SIZE],
                                struct hash *hash)
{
    make_secret(CLUSTER_TOKEN_PREFIX, out, hash);
}

bool access_prove(struct access *a, const struct hash *id,
                  const char *fingerprint, struct hash *out)
{
    bool is_found = false;
    struct hash own;

    pthread_mutex_lock(&a->lock);
    for (size_t i = 0; i < a->len && !is_found; i++) {
        if (!a->at[i].token.is_cluster)
            continue;
        token_proof_id(&a->at[i].hash, &own);
        is_found = hash_equal_secret(&own, id);
        if (is_found)
            token_proof_make(&a->at[i].hash, fingerprint, out);
    }
    pthread_mutex_unlock(&a->lock);
    return is_found;
}

/* ---- the owner of the node ----------------------------------------------*/

enum err access_open_owner(struct access *a, const struct addr *at, size_t len,
                           const char *pin)
{
    char path[PATH_MAX + 16], secret[ACCESS_SECRET_SIZE];
    struct hash owner;
    struct buf text;
    enum err e;

    snprintf(path, sizeof path, "%s/" ACCESS_OWNER_FILE, a->dir);
    make_secret(PREFIX, secret, &owner);
    pthread_mutex_lock(&a->lock);
    a->owner = owner;
    pthread_mutex_unlock(&a->lock);
    buf_init(&text, FILE_MAX);
    e = buf_printf(&text, ACCESS_OWNER_HEAD "%s%s%s\n", secret,
                   *pin != '\0' ? "." : "", pin);
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        char addr[ADDR_TEXT_SIZE];

        addr_format(&at[i], addr);
        e = buf_printf(&text, "%s\n", addr);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    explicit_bzero(secret, sizeof secret);
    buf_clear(&text);
    return e;
}

bool access_is_owner(struct access *a, const char *authorization)
{
    struct hash h;
    bool is_owner;

    if (!access_token_id(authorization, &h))
        return false;
    pthread_mutex_lock(&a->lock);
    is_owner = hash_equal_secret(&h, &a->owner);
    pthread_mutex_unlock(&a->lock);
    return is_owner;
}
