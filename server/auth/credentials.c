#include "server/auth/credentials.h"

#include <assert.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/rng.h"
#include "base/statefile.h"

/* A merge has higher limits than an addition, because members add concurrently. */
#define MERGED_MAX (2 * (size_t)CREDENTIALS_MAX)
#define MERGED_VALID_MAX ((size_t)ACCESS_MAX_MERGED_TOKENS)
#define REVOKED 0        /* in place of the kind */
#define EXTENDED_TOKEN 4 /* likewise: a token with its creator and renewal */
#define MARK_LEN (CREDENTIAL_ID_LEN / 2) /* bytes that depend on the name */

/* ---- entries --------------------------------------------------------------*/

const char *credential_name(const struct credential *c)
{
    return c->kind == CREDENTIAL_USER    ? c->user.user.name
           : c->kind == CREDENTIAL_TOKEN ? c->token.token.name
                                         : "";
}

static bool is_public(const struct credential *c)
{
    return c->kind == CREDENTIAL_TOKEN &&
           c->token.token.scopes == SCOPE_METRICS_READ &&
           !rules_any(&c->token.token.rules);
}

static bool is_well_formed(const struct credential *c)
{
    if (c->kind == CREDENTIAL_USER)
        return users_is_name(c->user.user.name) &&
               users_is_role(c->user.user.role) &&
               c->user.user.changed_ms < CREDENTIAL_TIME_MAX_MS;
    if (c->kind == CREDENTIAL_TOKEN)
        return access_is_name(c->token.token.name) &&
               access_is_creator(c->token.token.created_by) &&
               c->token.token.created_ms < CREDENTIAL_TIME_MAX_MS &&
               c->token.token.expires_ms < CREDENTIAL_TIME_MAX_MS;
    return c->listen.sa.sa_family == AF_UNSPEC || addr_is_wildcard(&c->listen);
}

static bool has_name(const struct credential *c, enum credential_kind kind,
                     const char *name)
{
    return c != NULL && c->kind == kind &&
           strcmp(credential_name(c), name) == 0;
}

static void drop_value(struct credentials *s, struct credential_entry *e)
{
    if (e->value == NULL)
        return;
    explicit_bzero(e->value, sizeof *e->value);
    free(e->value);
    e->value = NULL;
    s->valid--;
}

static bool has_hash(const struct credential *c, const struct hash *hash)
{
    return c != NULL && c->kind == CREDENTIAL_TOKEN &&
           hash_equal(&c->token.hash, hash);
}

static void postpone_expiry(struct credential *c, uint64_t expires_ms)
{
    struct access_token *t = &c->token.token;

    assert(c->kind == CREDENTIAL_TOKEN && expires_ms < CREDENTIAL_TIME_MAX_MS);
    if (t->expires_ms == 0 || t->expires_ms >= expires_ms)
        return;
    t->expires_ms = expires_ms;
    c->is_renewed = true;
}

/* The index of the first entry whose id is not below `id`. */
static size_t find_position(const struct credentials *s, const uint8_t *id)
{
    size_t low = 0, high = s->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (memcmp(s->at[middle].id, id, CREDENTIAL_ID_LEN) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Copies `value`, which is NULL for a revocation. */
static enum err merge_entry(struct credentials *s, struct credential_entry new,
                            const struct credential *value)
{
    size_t i = find_position(s, new.id);
    struct credential_entry *more;

    if (i < s->len && memcmp(s->at[i].id, new.id, sizeof new.id) == 0) {
        if (value == NULL)
            drop_value(s, &s->at[i]);
        else if (value->is_renewed &&
                 has_hash(s->at[i].value, &value->token.hash))
            postpone_expiry(s->at[i].value, value->token.token.expires_ms);
        return ERR_OK;
    }
    if (s->len == MERGED_MAX || (value != NULL && s->valid == MERGED_VALID_MAX))
        return ERR_LIMIT;
    more = reallocarray(s->at, s->len + 1, sizeof *more);
    if (more == NULL)
        return ERR_NOMEM;
    s->at = more;
    if (value != NULL) {
        new.value = malloc(sizeof *value);
        if (new.value == NULL)
            return ERR_NOMEM;
        *new.value = *value;
        s->valid++;
        s->requires_login |= value->kind == CREDENTIAL_USER;
    }
    memmove(&more[i + 1], &more[i], (s->len++ - i) * sizeof *more);
    more[i] = new;
    return ERR_OK;
}

/* ---- the set --------------------------------------------------------------*/

void credentials_clear(struct credentials *s)
{
    for (size_t i = 0; i < s->len; i++)
        drop_value(s, &s->at[i]);
    free(s->at);
    *s = (struct credentials){0};
}

const struct credential *credentials_find(const struct credentials *s,
                                          enum credential_kind kind,
                                          const char *name)
{
    const struct credential *best = NULL;

    for (size_t i = 0; i < s->len; i++) {
        const struct credential *c = s->at[i].value;

        if (has_name(c, kind, name) &&
            (best == NULL ||
             (kind == CREDENTIAL_USER &&
              c->user.user.changed_ms > best->user.user.changed_ms)))
            best = c;
    }
    return best;
}

enum err credentials_put(struct credentials *s, const struct credential *c)
{
    struct credential_entry new = {.is_public = is_public(c)};
    const char *name = credential_name(c);
    size_t others = 0;
    enum err e;

    if (!is_well_formed(c))
        return ERR_INVALID;
    for (size_t i = 0; i < s->len; i++)
        others += s->at[i].value != NULL && s->at[i].value->kind == c->kind &&
                  !has_name(s->at[i].value, c->kind, name);
    if (s->len >= CREDENTIALS_MAX ||
        others >= (c->kind == CREDENTIAL_USER ? USERS_MAX : ACCESS_MAX_TOKENS))
        return ERR_LIMIT;
    rng_bytes(new.id, sizeof new.id);
    e = merge_entry(s, new, c);
    for (size_t i = 0; i < s->len && e == ERR_OK; i++)
        if (has_name(s->at[i].value, c->kind, name) &&
            memcmp(s->at[i].id, new.id, sizeof new.id) != 0)
            drop_value(s, &s->at[i]);
    return e;
}

bool credentials_revoke(struct credentials *s, enum credential_kind kind,
                        const char *name)
{
    size_t before = s->valid;

    for (size_t i = 0; i < s->len; i++)
        if (has_name(s->at[i].value, kind, name))
            drop_value(s, &s->at[i]);
    return s->valid < before;
}

/* The lowest id that a mark for `user` can have. */
static void derive_mark(const char *user, uint8_t id[static CREDENTIAL_ID_LEN])
{
    char text[sizeof "firn removed user " + USER_NAME_SIZE];
    struct hash hash;

    snprintf(text, sizeof text, "firn removed user %s", user);
    hash_bytes(text, strlen(text), &hash);
    memset(id, 0, CREDENTIAL_ID_LEN);
    memcpy(id, hash.b, MARK_LEN);
}

/* The rest of the id comes from the user's entry, so that members that remove the same user
 * concurrently add the same mark. */
enum err credentials_remove_user(struct credentials *s, const char *user)
{
    const struct credential *c = credentials_find(s, CREDENTIAL_USER, user);
    struct credential_entry mark = {0};
    size_t i = 0;

    if (c == NULL)
        return ERR_NOT_FOUND;
    while (s->at[i].value != c)
        i++;
    derive_mark(user, mark.id);
    memcpy(mark.id + MARK_LEN, s->at[i].id, sizeof mark.id - MARK_LEN);
    (void)credentials_revoke(s, CREDENTIAL_USER, user);
    return merge_entry(s, mark, NULL);
}

size_t credentials_count_removals(const struct credentials *s, const char *user)
{
    uint8_t id[CREDENTIAL_ID_LEN];
    size_t first, end;

    derive_mark(user, id);
    first = end = find_position(s, id);
    while (end < s->len && memcmp(s->at[end].id, id, MARK_LEN) == 0)
        end++;
    return end - first;
}

void credentials_revoke_token(struct credentials *s, const struct hash *hash)
{
    for (size_t i = 0; i < s->len; i++)
        if (has_hash(s->at[i].value, hash))
            drop_value(s, &s->at[i]);
}

void credentials_renew_token(struct credentials *s, const struct hash *hash,
                             uint64_t expires_ms)
{
    for (size_t i = 0; i < s->len; i++)
        if (has_hash(s->at[i].value, hash))
            postpone_expiry(s->at[i].value, expires_ms);
}

void credentials_keep_public(struct credentials *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->len; i++)
        if (s->at[i].is_public)
            s->at[kept++] = s->at[i];
        else
            drop_value(s, &s->at[i]);
    s->len = kept;
}

/* The ids are random, so a sum of their halves suffices. */
uint64_t credentials_digest(const struct credentials *s,
                            enum credential_view view)
{
    uint64_t sum = s->requires_login;

    for (size_t i = 0; i < s->len; i++) {
        const struct credential_entry *e = &s->at[i];
        uint64_t half = 0;
        struct cursor c;

        cursor_init(&c, e->id + (e->value != NULL ? 0 : sizeof half),
                    sizeof half);
        if ((view != VIEW_ALL && !e->is_public) || !cursor_u64le(&c, &half))
            continue;
        sum += half;
        if (e->value != NULL && e->value->is_renewed)
            sum += (half | 1) * e->value->token.token.expires_ms;
    }
    return sum;
}

/* ---- encoding -------------------------------------------------------------*/

enum err credentials_write_strings(struct buf *out, const char *const *strings)
{
    enum err e = ERR_OK;

    for (; *strings != NULL && e == ERR_OK; strings++)
        e = buf_add_sized(out, *strings, strlen(*strings));
    return e;
}

static enum err write_value(const struct credential *c, struct buf *out)
{
    const struct access_token *t = &c->token.token;
    const struct user *u = &c->user.user;
    char text[HASH_TEXT_SIZE + ADDR_TEXT_SIZE] = "";
    enum err e;

    if (c->kind == CREDENTIAL_USER) {
        e = credentials_write_strings(
            out, (const char *[]){u->name, u->rules.text, c->user.hash, u->role,
                                  NULL});
        return e == ERR_OK ? buf_add_varint(out, u->changed_ms) : e;
    }
    if (c->kind == CREDENTIAL_TOKEN) {
        const uint64_t numbers[] = {t->scopes, t->created_ms, t->expires_ms};

        hash_format(&c->token.hash, text);
        e = credentials_write_strings(
            out, (const char *[]){t->name, t->rules.text, text, NULL});
        return e == ERR_OK ? buf_add_varints(out, numbers, 3) : e;
    }
    if (c->listen.sa.sa_family != AF_UNSPEC)
        addr_format(&c->listen, text);
    return buf_add_sized(out, text, strlen(text));
}

static enum err write_extension(const struct credential *c, struct buf *out)
{
    const char *creator = c->token.token.created_by;
    enum err e = buf_add_sized(out, creator, strlen(creator));

    return e == ERR_OK ? buf_add_u8(out, c->is_renewed) : e;
}

static unsigned encode_kind(const struct credential *c)
{
    if (c == NULL)
        return REVOKED;
    if (c->kind == CREDENTIAL_TOKEN &&
        (c->is_renewed || *c->token.token.created_by != '\0'))
        return EXTENDED_TOKEN;
    return c->kind;
}

static enum err write_entry(const struct credential_entry *one, struct buf *out)
{
    unsigned kind = encode_kind(one->value);
    const uint64_t head[] = {one->is_public, kind};
    enum err e = buf_add(out, one->id, sizeof one->id);

    if (e == ERR_OK)
        e = buf_add_varints(out, head, 2);
    if (e != ERR_OK || one->value == NULL)
        return e;
    e = write_value(one->value, out);
    return e == ERR_OK && kind == EXTENDED_TOKEN
               ? write_extension(one->value, out)
               : e;
}

static enum err write_head(const struct credentials *s, struct buf *out)
{
    enum err e = buf_add(out, &s->cluster, sizeof s->cluster);

    return e == ERR_OK ? buf_add_u8(out, s->requires_login) : e;
}

enum err credentials_write(const struct credentials *s,
                           enum credential_view view, struct buf *out)
{
    enum err e = write_head(s, out);

    for (size_t i = 0; i < s->len && e == ERR_OK; i++)
        if (view == VIEW_ALL || s->at[i].is_public)
            e = write_entry(&s->at[i], out);
    return e;
}

bool credentials_read_string(struct cursor *c, char *out, size_t size)
{
    struct slice s;

    if (!cursor_sized(c, size - 1, &s))
        return false;
    memcpy(out, s.ptr, s.len);
    out[s.len] = '\0';
    return strlen(out) == s.len;
}

bool credentials_read_rules(struct cursor *c, struct rules *out)
{
    char text[RULES_SIZE];

    return credentials_read_string(c, text, sizeof text) &&
           rules_parse(text, out) == ERR_OK;
}

static bool read_value(struct cursor *c, struct credential *out)
{
    struct access_token *t = &out->token.token;
    struct user *u = &out->user.user;
    char text[HASH_TEXT_SIZE + ADDR_TEXT_SIZE];
    uint64_t scopes;

    if (out->kind == CREDENTIAL_USER)
        return credentials_read_string(c, u->name, sizeof u->name) &&
               credentials_read_rules(c, &u->rules) &&
               credentials_read_string(c, out->user.hash,
                                       sizeof out->user.hash) &&
               credentials_read_string(c, u->role, sizeof u->role) &&
               cursor_varint(c, &u->changed_ms);
    if (out->kind == CREDENTIAL_REMOTE)
        return credentials_read_string(c, text, sizeof text) &&
               (*text == '\0' ||
                addr_parse(text, &out->listen, NULL) == ERR_OK);
    if (!credentials_read_string(c, t->name, sizeof t->name) ||
        !credentials_read_rules(c, &t->rules) ||
        !credentials_read_string(c, text, sizeof text) ||
        !cursor_varint(c, &scopes))
        return false;
    t->scopes = (unsigned)scopes;
    return scopes <= UINT_MAX && hash_parse(text, &out->token.hash) == ERR_OK &&
           cursor_varint(c, &t->created_ms) && cursor_varint(c, &t->expires_ms);
}

static bool read_extension(struct cursor *c, struct credential *out)
{
    return credentials_read_string(c, out->token.token.created_by,
                                   ACCESS_CREATOR_SIZE) &&
           cursor_bool(c, &out->is_renewed);
}

static enum err read_entry(struct credentials *s, enum credential_view view,
                           struct cursor *c)
{
    struct credential_entry new = {0};
    struct credential value;
    uint8_t kind;

    if (!cursor_bytes(c, new.id, sizeof new.id) ||
        !cursor_bool(c, &new.is_public) || !cursor_u8(c, &kind) ||
        kind > EXTENDED_TOKEN)
        return ERR_PROTO;
    memset(&value, 0, sizeof value);
    value.kind = kind == EXTENDED_TOKEN ? CREDENTIAL_TOKEN : kind;
    if (kind != REVOKED &&
        (!read_value(c, &value) ||
         (kind == EXTENDED_TOKEN && !read_extension(c, &value)) ||
         !is_well_formed(&value) || new.is_public != is_public(&value)))
        return ERR_PROTO;
    return view == VIEW_ALL || new.is_public
               ? merge_entry(s, new, kind != REVOKED ? &value : NULL)
               : ERR_OK;
}

enum err credentials_merge(struct credentials *s, enum credential_view view,
                           struct cursor *c)
{
    enum err result = ERR_OK;
    struct hash cluster;
    bool requires_login;

    if (!cursor_bytes(c, &cluster, sizeof cluster) ||
        !hash_equal(&cluster, &s->cluster) || !cursor_bool(c, &requires_login))
        return ERR_PROTO;
    s->requires_login |= requires_login;
    while (result != ERR_PROTO && cursor_left(c) > 0) {
        enum err e = read_entry(s, view, c);

        if (e != ERR_OK)
            result = e;
    }
    return result;
}

/* ---- the file, whose only line is the encoded set in base64 ------------------*/

static enum err parse_set(char *line, void *arg)
{
    struct credentials *s = arg;
    struct cursor c;
    size_t len;
    enum err e = base64_parse(line, strlen(line), (uint8_t *)line, &len);

    if (e != ERR_OK || len < sizeof s->cluster)
        return ERR_CORRUPT;
    memcpy(&s->cluster, line, sizeof s->cluster);
    cursor_init(&c, line, len);
    e = credentials_merge(s, VIEW_ALL, &c);
    return e == ERR_PROTO ? ERR_CORRUPT : e;
}

static const struct statefile set_file = {.magic = "firn-cluster-access",
                                          .version = 1,
                                          .parse_line = parse_set,
                                          .needs_final_newline = true};

static void path_of(const char *data_dir, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/cluster-access", data_dir);
}

bool credentials_exist(const char *data_dir)
{
    char path[PATH_MAX + 16];

    path_of(data_dir, path);
    return access(path, F_OK) == 0;
}

enum err credentials_load(struct credentials *s, const char *data_dir,
                          struct errmsg *em)
{
    char path[PATH_MAX + 16];
    enum err e;

    path_of(data_dir, path);
    e = statefile_read(&set_file, path, s, em);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err credentials_save(const struct credentials *s, const char *data_dir)
{
    char path[PATH_MAX + 16];
    struct buf bytes, text;
    enum err e;

    path_of(data_dir, path);
    buf_init(&bytes, CREDENTIALS_ENCODED_MAX);
    buf_init(&text, 2 * (size_t)CREDENTIALS_ENCODED_MAX);
    e = credentials_write(s, VIEW_ALL, &bytes);
    if (e == ERR_OK)
        e = statefile_header(&set_file, &text);
    if (e == ERR_OK)
        e = buf_reserve(&text, BASE64_SIZE(bytes.len));
    if (e == ERR_OK) {
        text.len +=
            base64_format(bytes.ptr, bytes.len, (char *)text.ptr + text.len);
        text.ptr[text.len++] = '\n';
        e = buf_save(&text, path);
    }
    buf_clear(&bytes);
    buf_clear(&text);
    return e;
}
