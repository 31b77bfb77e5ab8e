#include "server/auth/users.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/base64.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/statefile.h"
#include "crypto/hash.h"
#include "server/auth/tokens.h"

/* The file has a version line, then one line for each user:
 *
 *     firn-users 1
 *     NAME ROLE CHANGED HASH [RULES]
 *     NAME viewer CHANGED limited HASH [RULES]
 *
 * CHANGED is a time in milliseconds. The second form is only read, and means the role "limited". */
#define FILE_MAX (128u << 10)

#define CHECKS_MAX 4
#define SESSIONS_MAX 1000
#define LINKS_MAX 8
#define SESSION_MAX_MS (UINT64_C(30) * 24 * 3600 * 1000)

/* A dummy password hash for unknown users. Checking this hash takes as long as checking a real
 * hash. */
#define DUMMY_HASH                                                             \
    "$argon2id$v=19$m=32768,t=3,p=1$AAAAAAAAAAAAAAAAAAAAAA"                    \
    "$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

struct login_session {
    struct hash id; /* hash of the cookie value */
    char user[USER_NAME_SIZE];
    uint64_t created_ms, used_ms; /* monotonic */
};

struct login_link {
    struct hash code;
    uint64_t expires_ms; /* monotonic; 0: used */
};

struct users {
    char path[PATH_MAX + 16];
    atomic_bool any, cluster_requires_login;
    atomic_int checks;    /* password checks in progress */
    pthread_mutex_t lock; /* protects the fields below */
    struct user_record at[2 * USERS_MAX];
    size_t len, cluster_len; /* `len` includes the cluster's users */
    bool is_unsaved;         /* the file still has a replaced user */
    struct login_session sessions[SESSIONS_MAX];
    size_t sessions_len;
    struct login_link links[LINKS_MAX]; /* a ring */
    size_t links_made;
    char code[USERS_CODE_SIZE]; /* the setup code; "" if there is none */
};

/* ---- the file -----------------------------------------------------------*/

static void path_of(const char *data_dir, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/users", data_dir);
}

bool users_is_name(const char *name)
{
    size_t len = strlen(name);

    return len > 0 && len < USER_NAME_SIZE &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") == len;
}

bool users_is_role(const char *role)
{
    return strcmp(role, "viewer") == 0 || strcmp(role, "operator") == 0 ||
           strcmp(role, "admin") == 0 || strcmp(role, USERS_LIMITED) == 0;
}

static enum err parse_user(char *line, void *arg)
{
    struct users *u = arg;
    struct user_record *p = &u->at[u->len];
    int at = 0;

    if (u->len == USERS_MAX ||
        sscanf(line, "%32s %11s %" SCNu64 " %127s %n", p->user.name,
               p->user.role, &p->user.changed_ms, p->hash, &at) != 4 ||
        !users_is_name(p->user.name) || !users_is_role(p->user.role))
        return ERR_CORRUPT;
    if (strcmp(p->hash, USERS_LIMITED) == 0) {
        snprintf(p->user.role, sizeof p->user.role, USERS_LIMITED);
        line += at;
        at = 0;
        /* A stored line may end here. That user has no valid hash. */
        (void)sscanf(line, "%127s %n", p->hash, &at);
    }
    if (rules_parse(line + at, &p->user.rules) != ERR_OK)
        return ERR_CORRUPT;
    u->len++;
    return ERR_OK;
}

static const struct statefile users_file = {
    .magic = "firn-users", .version = 1, .parse_line = parse_user};

/* [lock] */
static enum err save_users(struct users *u)
{
    struct buf text;
    enum err e;

    buf_init(&text, FILE_MAX);
    e = statefile_header(&users_file, &text);
    for (size_t i = 0; i < u->len && e == ERR_OK; i++) {
        const struct user_record *p = &u->at[i];

        if (p->user.is_cluster)
            continue;
        e = buf_printf(&text, "%s %s %" PRIu64 " %s%s%s\n", p->user.name,
                       p->user.role, p->user.changed_ms, p->hash,
                       rules_any(&p->user.rules) ? " " : "",
                       p->user.rules.text);
    }
    if (e == ERR_OK)
        e = buf_save(&text, u->path);
    buf_clear(&text);
    return e;
}

bool users_exist(const char *data_dir)
{
    char path[PATH_MAX + 16];
    struct stat st;

    path_of(data_dir, path);
    return stat(path, &st) == 0;
}

enum err users_open(const char *data_dir, struct users **out, struct errmsg *em)
{
    struct users *u = calloc(1, sizeof *u);
    enum err e;

    if (u == NULL)
        return ERR_NOMEM;
    pthread_mutex_init(&u->lock, NULL);
    path_of(data_dir, u->path);
    e = statefile_read(&users_file, u->path, u, em);
    if (e != ERR_OK && e != ERR_NOT_FOUND) {
        users_free(u);
        return e;
    }
    u->any = u->len > 0;
    *out = u;
    return ERR_OK;
}

void users_free(struct users *u)
{
    if (u == NULL)
        return;
    pthread_mutex_destroy(&u->lock);
    explicit_bzero(u, sizeof *u);
    free(u);
}

bool users_any(const struct users *u)
{
    return u->any;
}

bool users_cluster_requires_login(const struct users *u)
{
    return u->cluster_requires_login;
}

bool users_require_login(const struct users *u)
{
    return u->cluster_requires_login || u->any;
}

bool users_any_of_cluster(struct users *u)
{
    bool any;

    pthread_mutex_lock(&u->lock);
    any = u->cluster_len > 0;
    pthread_mutex_unlock(&u->lock);
    return any;
}

/* ---- users --------------------------------------------------------------*/

/* [lock] Returns NULL for an unknown user. */
static struct user_record *find_record(struct users *u, const char *name)
{
    for (size_t i = 0; i < u->len; i++)
        if (strcmp(u->at[i].user.name, name) == 0)
            return &u->at[i];
    return NULL;
}

/* [lock] */
static void end_sessions_of(struct users *u, const char *name)
{
    size_t i = 0;

    while (i < u->sessions_len) {
        if (strcmp(u->sessions[i].user, name) == 0)
            u->sessions[i] = u->sessions[--u->sessions_len];
        else
            i++;
    }
}

/* [lock] */
static enum err set_record(struct users *u, const struct user_record *new)
{
    struct user_record *p = find_record(u, new->user.name);
    struct user_record before;
    bool is_new = p == NULL;
    enum err e;

    if (!is_new && p->user.is_cluster)
        return ERR_EXISTS;
    if (is_new && u->len - u->cluster_len == USERS_MAX)
        return ERR_LIMIT;
    if (is_new)
        p = &u->at[u->len++];
    before = *p;
    *p = *new;
    e = save_users(u);
    if (e != ERR_OK) {
        *p = before;
        u->len -= is_new;
        return e;
    }
    end_sessions_of(u, new->user.name);
    explicit_bzero(u->code, sizeof u->code);
    u->any = true;
    return ERR_OK;
}

enum err users_set(struct users *u, const char *name, const char *role,
                   const struct rules *rules, const char *password_hash)
{
    struct user_record new = {
        .user = {.changed_ms = clock_wall_ms(), .rules = *rules}};
    enum err e;

    if (!users_is_name(name) || !users_is_role(role))
        return ERR_INVALID;
    snprintf(new.user.name, sizeof new.user.name, "%s", name);
    snprintf(new.user.role, sizeof new.user.role, "%s", role);
    snprintf(new.hash, sizeof new.hash, "%s", password_hash);
    pthread_mutex_lock(&u->lock);
    e = set_record(u, &new);
    pthread_mutex_unlock(&u->lock);
    return e;
}

/* [lock] */
static enum err remove_record(struct users *u, struct user_record *p)
{
    struct user_record removed;
    enum err e;

    if (p == NULL || p->user.is_cluster)
        return ERR_NOT_FOUND;
    removed = *p;
    *p = u->at[--u->len];
    e = save_users(u);
    if (e != ERR_OK) {
        u->at[u->len++] = *p;
        *p = removed;
        return e;
    }
    end_sessions_of(u, removed.user.name);
    u->any = u->len > 0;
    return ERR_OK;
}

enum err users_remove(struct users *u, const char *name)
{
    enum err e;

    pthread_mutex_lock(&u->lock);
    e = remove_record(u, find_record(u, name));
    pthread_mutex_unlock(&u->lock);
    return e;
}

bool user_records_match(const struct user_record *a,
                        const struct user_record *b)
{
    return strcmp(a->hash, b->hash) == 0 &&
           strcmp(a->user.role, b->user.role) == 0 &&
           strcmp(a->user.rules.text, b->user.rules.text) == 0;
}

static bool is_superseded(const struct user_record *p,
                          const struct cluster_logins *logins)
{
    for (size_t i = 0; i < logins->users_len; i++) {
        const struct user_record *new = logins->users[i];

        if (strcmp(p->user.name, new->user.name) == 0)
            return !p->user.is_cluster || !user_records_match(p, new) ||
                   p->user.changed_ms != new->user.changed_ms;
    }
    return p->user.is_cluster;
}

enum err users_set_cluster(struct users *u, const struct cluster_logins *logins,
                           void (*changed)(const char *name, void *arg),
                           void *arg)
{
    size_t kept = 0;
    enum err e;

    assert(logins->users_len <= USERS_MAX);
    pthread_mutex_lock(&u->lock);
    for (size_t i = 0; i < u->len; i++) {
        const struct user *old = &u->at[i].user;

        if (is_superseded(&u->at[i], logins)) {
            u->is_unsaved |= !old->is_cluster;
            end_sessions_of(u, old->name);
            changed(old->name, arg);
        } else if (!old->is_cluster) {
            u->at[kept++] = u->at[i];
        }
    }
    explicit_bzero(&u->at[kept], (u->len - kept) * sizeof *u->at);
    for (size_t i = 0; i < logins->users_len; i++) {
        u->at[kept] = *logins->users[i];
        u->at[kept++].user.is_cluster = true;
    }
    u->len = kept;
    u->cluster_len = logins->users_len;
    u->cluster_requires_login = logins->requires_login;
    u->any = u->len > 0;
    if (logins->requires_login)
        explicit_bzero(u->code, sizeof u->code);
    /* After a crash before the cluster's users were saved, the replaced user keeps the node closed. */
    e = u->is_unsaved && logins->is_saved ? save_users(u) : ERR_OK;
    u->is_unsaved &= e != ERR_OK || !logins->is_saved;
    pthread_mutex_unlock(&u->lock);
    return e;
}

enum err users_lock(struct users *u)
{
    return u->any ? ERR_OK
                  : users_set(u, USERS_FIRST, "admin", &(struct rules){0},
                              DUMMY_HASH);
}

bool users_find(struct users *u, const char *name, struct user *out,
                char hash[static PASSWORD_HASH_SIZE])
{
    const struct user_record *p;

    pthread_mutex_lock(&u->lock);
    p = find_record(u, name);
    if (p != NULL)
        *out = p->user;
    snprintf(hash, PASSWORD_HASH_SIZE, "%s", p != NULL ? p->hash : DUMMY_HASH);
    pthread_mutex_unlock(&u->lock);
    return p != NULL;
}

bool users_begin_check(struct users *u)
{
    if (atomic_fetch_add(&u->checks, 1) < CHECKS_MAX)
        return true;
    atomic_fetch_sub(&u->checks, 1);
    return false;
}

void users_end_check(struct users *u)
{
    atomic_fetch_sub(&u->checks, 1);
}

static int by_name(const void *a, const void *b)
{
    const struct user *x = a, *y = b;

    return strcmp(x->name, y->name);
}

struct user *users_list(struct users *u, size_t *len)
{
    struct user *list;

    pthread_mutex_lock(&u->lock);
    list = calloc(u->len + 1, sizeof *list);
    *len = list != NULL ? u->len : 0;
    for (size_t i = 0; i < *len; i++)
        list[i] = u->at[i].user;
    pthread_mutex_unlock(&u->lock);
    if (list != NULL)
        qsort(list, *len, sizeof *list, by_name);
    return list;
}

/* ---- the first password -------------------------------------------------*/

void users_make_code(struct users *u, char out[static USERS_CODE_SIZE])
{
    static const char letters[] = "abcdefghijkmnpqrstuvwxyz23456789";

    pthread_mutex_lock(&u->lock);
    for (size_t i = 0; i < USERS_CODE_SIZE - 1; i++)
        if (i % 5 == 4)
            u->code[i] = '-';
        else
            u->code[i] = letters[rng_below(strlen(letters))];
    memcpy(out, u->code, USERS_CODE_SIZE);
    pthread_mutex_unlock(&u->lock);
}

bool users_has_code(struct users *u)
{
    bool has;

    pthread_mutex_lock(&u->lock);
    has = u->code[0] != '\0';
    pthread_mutex_unlock(&u->lock);
    return has;
}

bool users_code_matches(struct users *u, const char *code)
{
    struct hash given, ours;
    bool has;

    hash_bytes(code, strlen(code), &given);
    pthread_mutex_lock(&u->lock);
    has = u->code[0] != '\0';
    hash_bytes(u->code, strlen(u->code), &ours);
    pthread_mutex_unlock(&u->lock);
    return has && hash_equal_secret(&given, &ours);
}

/* ---- sessions -----------------------------------------------------------*/

/* [lock] Returns a free slot, or evicts the least recently used session. */
static struct login_session *allocate_session(struct users *u)
{
    struct login_session *oldest = &u->sessions[0];

    if (u->sessions_len < SESSIONS_MAX)
        return &u->sessions[u->sessions_len++];
    for (size_t i = 1; i < u->sessions_len; i++)
        if (u->sessions[i].used_ms < oldest->used_ms)
            oldest = &u->sessions[i];
    return oldest;
}

static void make_secret(char out[static SESSION_ID_SIZE], struct hash *hash)
{
    uint8_t bytes[32];

    rng_bytes(bytes, sizeof bytes);
    base64_format(bytes, sizeof bytes, out);
    explicit_bzero(bytes, sizeof bytes);
    hash_bytes(out, strlen(out), hash);
}

/* [lock] */
static void start_session(struct users *u, const char *name,
                          char id[static SESSION_ID_SIZE])
{
    struct login_session *s = allocate_session(u);

    make_secret(id, &s->id);
    snprintf(s->user, sizeof s->user, "%s", name);
    s->created_ms = s->used_ms = clock_mono_ms();
}

enum err session_new(struct users *u, const char *name, const char *hash,
                     char id[static SESSION_ID_SIZE])
{
    struct user_record *p;
    enum err e = ERR_AUTH;

    pthread_mutex_lock(&u->lock);
    p = find_record(u, name);
    if (p != NULL && strcmp(p->hash, hash) == 0) {
        start_session(u, name, id);
        e = ERR_OK;
    }
    pthread_mutex_unlock(&u->lock);
    return e;
}

/* [lock] Compares every session, so that the timing reveals nothing. */
static struct login_session *find_session(struct users *u, const char *id)
{
    struct login_session *found = NULL;
    struct hash h;

    hash_bytes(id, strlen(id), &h);
    for (size_t i = 0; i < u->sessions_len; i++)
        if (hash_equal_secret(&u->sessions[i].id, &h))
            found = &u->sessions[i];
    return found;
}

/* [lock] */
static void drop_session(struct users *u, struct login_session *s)
{
    *s = u->sessions[--u->sessions_len];
}

bool session_find(struct users *u, const char *id, uint64_t idle_ms,
                  bool is_use, struct user *out)
{
    uint64_t now = clock_mono_ms();
    struct login_session *s;

    pthread_mutex_lock(&u->lock);
    s = find_session(u, id);
    if (s != NULL && (now - s->used_ms >= idle_ms ||
                      now - s->created_ms >= SESSION_MAX_MS)) {
        drop_session(u, s);
        s = NULL;
    }
    if (s != NULL) {
        if (is_use)
            s->used_ms = now;
        *out = strcmp(s->user, USERS_OWNER) == 0
                   ? (struct user){.name = USERS_OWNER, .role = "admin"}
                   : find_record(u, s->user)->user;
    }
    pthread_mutex_unlock(&u->lock);
    return s != NULL;
}

void session_end(struct users *u, const char *id)
{
    struct login_session *s;

    pthread_mutex_lock(&u->lock);
    s = find_session(u, id);
    if (s != NULL)
        drop_session(u, s);
    pthread_mutex_unlock(&u->lock);
}

/* ---- login links --------------------------------------------------------*/

void login_link_new(struct users *u, uint64_t now_ms,
                    char code[static LINK_CODE_SIZE])
{
    struct login_link link = {.expires_ms = now_ms + LINK_VALID_MS};

    make_secret(code, &link.code);
    pthread_mutex_lock(&u->lock);
    u->links[u->links_made++ % LINKS_MAX] = link;
    pthread_mutex_unlock(&u->lock);
}

bool login_link_redeem(struct users *u, const char *code, uint64_t now_ms,
                       char id[static SESSION_ID_SIZE])
{
    struct login_link *found = NULL;
    struct hash given;

    hash_bytes(code, strlen(code), &given);
    pthread_mutex_lock(&u->lock);
    for (size_t i = 0; i < LINKS_MAX; i++)
        if (hash_equal_secret(&u->links[i].code, &given) &&
            now_ms < u->links[i].expires_ms)
            found = &u->links[i];
    if (found != NULL) {
        found->expires_ms = 0;
        start_session(u, USERS_OWNER, id);
    }
    pthread_mutex_unlock(&u->lock);
    return found != NULL;
}
