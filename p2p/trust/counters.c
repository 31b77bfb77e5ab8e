/* The file has one line for each record. Its fields are separated by spaces:
 *
 *     CLUSTER KIND NAME CHANNEL VERSION HASH FILE MODE COUNTER EXPIRES KEY SIGNATURE NOTE
 *
 * Numbers are decimal, SIGNATURE and NOTE are base64, and an empty field is "-". */
#include "trust/counters.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/map.h"
#include "base/minmax.h"
#include "base/statefile.h"
#include "base/units.h"

#define EMPTY "-"
#define FILE_MAX (64 << 20) /* as much as statefile_read() accepts */

enum field {
    FIELD_CLUSTER,
    FIELD_KIND,
    FIELD_NAME,
    FIELD_CHANNEL,
    FIELD_VERSION,
    FIELD_HASH,
    FIELD_FILE,
    FIELD_MODE,
    FIELD_COUNTER,
    FIELD_EXPIRES,
    FIELD_KEY,
    FIELD_SIGNATURE,
    FIELD_NOTE,
    FIELD_COUNT
};

struct counter_record {
    struct accepted accepted;
    struct counter_record *next; /* of the same object, by another key */
};

struct counters {
    char *path;
    struct map objects; /* object_id() -> the first struct counter_record */
    size_t unverified_len;
    bool is_saved;
};

/* The key of an unverified record, which has the id that the signature claims. The file needs a
 * valid point; this one is the base point of Ed25519, which no publisher uses. */
static struct minisign_public placeholder_key(uint64_t id)
{
    struct minisign_public key = {.id = id};

    memset(key.key.b, 0x66, sizeof key.key.b);
    key.key.b[0] = 0x58;
    return key;
}

static bool is_placeholder(const struct minisign_public *key)
{
    struct minisign_public placeholder = placeholder_key(key->id);

    return node_id_equal(&key->key, &placeholder.key);
}

/* ---- records ---- */

static struct hash object_id(const struct statement *s)
{
    char cluster[HASH_TEXT_SIZE], text[STATEMENT_TEXT_SIZE];
    struct hash id;

    assert(s->kind != STATEMENT_IMAGE);
    hash_format(&s->cluster, cluster);
    snprintf(text, sizeof text, "%s\n%s\n%s\n%s", cluster,
             statement_kind_name(s->kind), s->name,
             s->kind == STATEMENT_CHANNEL ? s->channel : "");
    hash_bytes(text, strlen(text), &id);
    return id;
}

static bool is_same_statement(const struct statement *a,
                              const struct statement *b)
{
    char first[STATEMENT_TEXT_SIZE], second[STATEMENT_TEXT_SIZE];

    return statement_format(a, first) == ERR_OK &&
           statement_format(b, second) == ERR_OK && strcmp(first, second) == 0;
}

static struct counter_record *find_record(const struct counters *c,
                                          const struct hash *id,
                                          const struct minisign_public *key)
{
    struct counter_record *r = map_get(&c->objects, id);

    while (r != NULL &&
           (!node_id_equal(&r->accepted.key.key, &key->key) ||
            (is_placeholder(key) && r->accepted.key.id != key->id)))
        r = r->next;
    return r;
}

static struct counter_record *add_record(struct counters *c,
                                         const struct hash *id)
{
    struct counter_record *r = calloc(1, sizeof *r);

    if (r == NULL)
        return NULL;
    r->next = map_get(&c->objects, id);
    if (map_set(&c->objects, id, r) == ERR_OK)
        return r;
    free(r);
    return NULL;
}

static enum err set_record(struct counters *c,
                           const struct minisign_public *key,
                           const struct statement *s, const char *signature,
                           const char *note)
{
    struct hash id = object_id(s);
    struct counter_record *r = find_record(c, &id, key);
    struct accepted fresh = {.statement = *s, .key = *key};

    if (strlen(note) > COUNTERS_NOTE_MAX ||
        strlen(signature) >= MINISIGN_SIGNATURE_SIZE)
        return ERR_TOO_LARGE;
    /* The signature is not compared: anybody can change its untrusted comment. */
    if (r != NULL && is_same_statement(&r->accepted.statement, s) &&
        strcmp(r->accepted.note, note) == 0)
        return ERR_OK;
    fresh.signature = strdup(signature);
    fresh.note = strdup(note);
    if (fresh.signature == NULL || fresh.note == NULL ||
        (r == NULL && (r = add_record(c, &id)) == NULL)) {
        free(fresh.signature);
        free(fresh.note);
        return ERR_NOMEM;
    }
    c->unverified_len += r->accepted.signature == NULL && is_placeholder(key);
    free(r->accepted.signature);
    free(r->accepted.note);
    r->accepted = fresh;
    c->is_saved = false;
    return ERR_OK;
}

static bool is_trusted(const struct publishers *list, const struct accepted *a)
{
    for (size_t i = 0; i < list->len; i++)
        if (node_id_equal(&list->at[i].key.key, &a->key.key) &&
            publisher_covers(&list->at[i], a->statement.kind,
                             a->statement.name))
            return true;
    return false;
}

const struct accepted *counters_latest(const struct counters *c,
                                       const struct publishers *list,
                                       const struct statement *object)
{
    struct hash id = object_id(object);
    const struct accepted *latest = NULL;

    for (const struct counter_record *r = map_get(&c->objects, &id); r != NULL;
         r = r->next)
        if (!is_placeholder(&r->accepted.key) &&
            is_trusted(list, &r->accepted) &&
            (latest == NULL ||
             r->accepted.statement.counter > latest->statement.counter))
            latest = &r->accepted;
    return latest;
}

/* `firn` uses its clock as the counter. After a restore of the members, it may not know a counter
 * from a clock that was ahead, and signing again at once does not help. A refusal keeps 160 bytes. */
static void explain_low_counter(uint64_t counter, uint64_t accepted,
                                uint64_t wall_ms, struct errmsg *em)
{
    char cause[128] = "which this host has already accepted";
    char until[STATEMENT_EXPIRY_SIZE];

    if (accepted > wall_ms) {
        statement_format_expiry(
            min_u64(accepted / 1000 + 1, STATEMENT_EXPIRY_MAX_S), until);
        snprintf(cause, sizeof cause,
                 "accepted from a clock that was ahead; sign again after %s, "
                 "or replace that key",
                 until);
    }
    err_set(em, "its counter %" PRIu64 " is not above %" PRIu64 ", %s", counter,
            accepted, cause);
}

enum err counters_check(const struct counters *c, const struct publishers *list,
                        const struct statement *s, const char *signature,
                        uint64_t wall_ms, const struct publisher **out,
                        struct errmsg *em)
{
    const struct accepted *latest = counters_latest(c, list, s);
    char expires[STATEMENT_EXPIRY_SIZE];
    const struct publisher *by;
    enum err e = publishers_verify(list, s, signature, &by, em);

    if (e != ERR_OK)
        return e;
    if (latest != NULL && s->counter <= latest->statement.counter &&
        !is_same_statement(s, &latest->statement)) {
        explain_low_counter(s->counter, latest->statement.counter, wall_ms, em);
        return ERR_CONFLICT;
    }
    if (statement_is_expired(s, wall_ms)) {
        statement_format_expiry(s->expires_s, expires);
        err_set(em, "its signature expired at %s", expires);
        return ERR_TIMEOUT;
    }
    if (out != NULL)
        *out = by;
    return ERR_OK;
}

enum err counters_accept(struct counters *c, const struct publisher *by,
                         const struct statement *s, const char *signature,
                         const char *note)
{
    return set_record(c, &by->key, s, signature, note != NULL ? note : "");
}

enum err counters_note_unverified(struct counters *c, const struct statement *s,
                                  const char *signature)
{
    struct minisign_public key = placeholder_key(0);
    struct hash id = object_id(s);
    const struct counter_record *r;
    char text[STATEMENT_TEXT_SIZE];

    if (minisign_signature_id(signature, &key.id) != ERR_OK)
        return ERR_PARSE;
    if (statement_format(s, text) != ERR_OK)
        return ERR_INVALID; /* the file could not be read again */
    r = find_record(c, &id, &key);
    if (r != NULL && r->accepted.statement.counter >= s->counter)
        return ERR_OK;
    if (r == NULL && c->unverified_len >= COUNTERS_UNVERIFIED_MAX)
        return ERR_LIMIT;
    return set_record(c, &key, s, signature, "");
}

void counters_visit(const struct counters *c,
                    void (*visit)(const struct accepted *a, void *arg),
                    void *arg)
{
    const struct counter_record *r;

    for (size_t it = 0; (r = map_next(&c->objects, &it, NULL)) != NULL;)
        for (; r != NULL; r = r->next)
            visit(&r->accepted, arg);
}

/* ---- the file ---- */

/* Decodes in place. */
static bool parse_string(char *field)
{
    size_t len = 0;

    if (strcmp(field, EMPTY) != 0 &&
        base64_parse(field, strlen(field), (uint8_t *)field, &len) != ERR_OK)
        return false;
    field[len] = '\0';
    return strlen(field) == len;
}

static bool parse_statement(char *const *fields, struct statement *out)
{
    char text[STATEMENT_TEXT_SIZE];
    uint64_t mode;

    out->kind = strcmp(fields[FIELD_KIND], "config") == 0 ? STATEMENT_CONFIG
                                                          : STATEMENT_CHANNEL;
    STATEMENT_SET(out->name, fields[FIELD_NAME]);
    if (out->kind == STATEMENT_CHANNEL) {
        STATEMENT_SET(out->channel, fields[FIELD_CHANNEL]);
        STATEMENT_SET(out->version, fields[FIELD_VERSION]);
    }
    if (!units_parse_count(fields[FIELD_MODE], &mode) || mode > 07777)
        return false;
    out->mode = (uint32_t)mode;
    return strcmp(fields[FIELD_KIND], statement_kind_name(out->kind)) == 0 &&
           hash_parse(fields[FIELD_CLUSTER], &out->cluster) == ERR_OK &&
           hash_parse(fields[FIELD_HASH], &out->hash) == ERR_OK &&
           units_parse_bool(fields[FIELD_FILE], &out->is_file) &&
           units_parse_count(fields[FIELD_COUNTER], &out->counter) &&
           units_parse_count(fields[FIELD_EXPIRES], &out->expires_s) &&
           statement_format(out, text) == ERR_OK;
}

static enum err parse_line(char *line, void *arg)
{
    char *fields[FIELD_COUNT];
    struct minisign_public key;
    struct statement s = {0};
    enum err e;

    for (size_t i = 0; i < FIELD_COUNT; i++)
        if ((fields[i] = strsep(&line, " ")) == NULL)
            return ERR_CORRUPT;
    if (line != NULL || !parse_statement(fields, &s) ||
        minisign_public_parse(fields[FIELD_KEY], &key) != ERR_OK ||
        !parse_string(fields[FIELD_SIGNATURE]) ||
        !parse_string(fields[FIELD_NOTE]))
        return ERR_CORRUPT;
    e = set_record(arg, &key, &s, fields[FIELD_SIGNATURE], fields[FIELD_NOTE]);
    return e == ERR_TOO_LARGE ? ERR_CORRUPT : e;
}

static const struct statefile format = {.magic = "firn-counters",
                                        .version = 1,
                                        .parse_line = parse_line,
                                        .needs_final_newline = true};

static enum err print_record(const struct accepted *a, struct buf *out)
{
    const struct statement *s = &a->statement;
    bool is_channel = s->kind == STATEMENT_CHANNEL;
    char cluster[HASH_TEXT_SIZE], hash[HASH_TEXT_SIZE];
    char key[MINISIGN_PUBLIC_SIZE], note[BASE64_SIZE(COUNTERS_NOTE_MAX)];
    char signature[BASE64_SIZE(MINISIGN_SIGNATURE_SIZE)];

    hash_format(&s->cluster, cluster);
    hash_format(&s->hash, hash);
    minisign_public_format(&a->key, key);
    base64_format(a->signature, strlen(a->signature), signature);
    base64_format(a->note, strlen(a->note), note);
    return buf_printf(
        out,
        "%s %s %s %s %s %s %s %" PRIu32 " %" PRIu64 " %" PRIu64 " %s %s %s\n",
        cluster, statement_kind_name(s->kind), s->name,
        is_channel ? s->channel : EMPTY, is_channel ? s->version : EMPTY, hash,
        !is_channel && s->is_file ? "true" : "false", is_channel ? 0 : s->mode,
        s->counter, s->expires_s, key, signature, *note != '\0' ? note : EMPTY);
}

bool counters_are_saved(const struct counters *c)
{
    return c->is_saved;
}

enum err counters_save(struct counters *c)
{
    const struct counter_record *r;
    struct buf text;
    size_t it = 0;
    enum err e;

    if (c->is_saved)
        return ERR_OK;
    buf_init(&text, FILE_MAX);
    e = statefile_header(&format, &text);
    while ((r = map_next(&c->objects, &it, NULL)) != NULL)
        for (; r != NULL && e == ERR_OK; r = r->next)
            e = print_record(&r->accepted, &text);
    if (e == ERR_OK)
        e = buf_save(&text, c->path);
    buf_clear(&text);
    c->is_saved = e == ERR_OK;
    return e;
}

enum err counters_open(const char *path, struct counters **out,
                       struct errmsg *em)
{
    struct counters *c = calloc(1, sizeof *c);
    enum err e;

    if (c == NULL)
        return ERR_NOMEM;
    map_init(&c->objects, HASH_SIZE, SIZE_MAX);
    c->path = strdup(path);
    e = c->path != NULL ? statefile_read(&format, path, c, em) : ERR_NOMEM;
    if (e != ERR_OK && e != ERR_NOT_FOUND) {
        counters_close(c);
        return e;
    }
    c->is_saved = true;
    *out = c;
    return ERR_OK;
}

void counters_close(struct counters *c)
{
    struct counter_record *r;
    size_t it = 0;

    if (c == NULL)
        return;
    while ((r = map_next(&c->objects, &it, NULL)) != NULL)
        for (struct counter_record *next; r != NULL; r = next) {
            next = r->next;
            free(r->accepted.signature);
            free(r->accepted.note);
            free(r);
        }
    map_clear(&c->objects);
    free(c->path);
    free(c);
}
