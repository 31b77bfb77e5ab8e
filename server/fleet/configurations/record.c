#include "server/fleet/configurations/record.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/json_fields.h"
#include "base/minmax.h"

#define PATH_ID_DIGITS 16

/* ---- keys -----------------------------------------------------------------*/

static const char *skip_prefix(const char *text, const char *prefix)
{
    size_t len = strlen(prefix);

    return strncmp(text, prefix, len) == 0 ? text + len : NULL;
}

enum err config_key_parse(struct slice key, struct config_key *out)
{
    char text[CONFIG_KEY_SIZE], *rest = text;
    const char *name, *node;
    bool is_report;

    if (key.len == 0 || key.len >= sizeof text ||
        memchr(key.ptr, '\0', key.len) != NULL)
        return ERR_PARSE;
    memcpy(text, key.ptr, key.len);
    text[key.len] = '\0';
    is_report = skip_prefix(text, CONFIG_FOLLOWER_PREFIX) != NULL;
    if (!is_report && skip_prefix(text, CONFIG_KEY_PREFIX) == NULL)
        return ERR_PARSE;
    rest += strlen(is_report ? CONFIG_FOLLOWER_PREFIX : CONFIG_KEY_PREFIX);
    name = strsep(&rest, "/");
    node = strsep(&rest, "/");
    *out = (struct config_key){.kind = is_report      ? CONFIG_KEY_REPORT
                                       : node != NULL ? CONFIG_KEY_HOLDING
                                                      : CONFIG_KEY_RECORD};
    if (!image_name_is_valid(name) || is_report != (rest != NULL) ||
        (node != NULL && !node_id_reread(node, &out->node)))
        return ERR_PARSE;
    memcpy(out->name, name, strlen(name) + 1);
    return ERR_OK;
}

struct slice config_key(const char *name, const struct node_id *node,
                        char out[static CONFIG_KEY_SIZE])
{
    char id[NODE_ID_HEX_SIZE] = "";

    if (node != NULL)
        node_id_hex(node, id);
    snprintf(out, CONFIG_KEY_SIZE, CONFIG_KEY_PREFIX "%s%s%s", name,
             node != NULL ? "/" : "", id);
    return slice_of_string(out);
}

struct slice config_report_key(const char *name, const struct node_id *node,
                               const char *path,
                               char out[static CONFIG_KEY_SIZE])
{
    char id[NODE_ID_HEX_SIZE] = "", path_id[HASH_TEXT_SIZE] = "";
    struct hash h;

    if (node != NULL)
        node_id_hex(node, id);
    if (path != NULL) {
        hash_bytes(path, strlen(path), &h);
        hash_format(&h, path_id);
    }
    snprintf(out, CONFIG_KEY_SIZE, CONFIG_FOLLOWER_PREFIX "%s%s%s%s%.*s",
             name != NULL ? name : "", name != NULL ? "/" : "", id,
             node != NULL ? "/" : "", PATH_ID_DIGITS, path_id);
    return slice_of_string(out);
}

struct hash config_name_hash(const char *name)
{
    struct hash h;

    hash_bytes(name, strlen(name), &h);
    return h;
}

/* ---- records --------------------------------------------------------------*/

bool config_revision_same_content(const struct config_revision *a,
                                  const struct config_revision *b)
{
    return a->is_file == b->is_file && a->mode == b->mode &&
           (hash_equal(&a->hash, &b->hash) ||
            (a->has_file_hash && b->has_file_hash &&
             hash_equal(&a->file_hash, &b->file_hash)));
}

bool config_revision_is_rejected(const struct config_revision *r)
{
    return r->is_abandoned || (r->failed > 0 && r->applied == 0);
}

static void parse_signature(const json_t *v, struct config_signature *out)
{
    const char *text = stored_string(v, "signature");

    if (minisign_signature_id(text, &(uint64_t){0}) != ERR_OK)
        return;
    memcpy(out->text, text, strlen(text) + 1);
    out->counter = stored_number(v, "counter");
    out->expires_s =
        min_u64(stored_number(v, "expires"), STATEMENT_EXPIRY_MAX_S);
}

static bool parse_revision(const json_t *v, struct config_revision *out)
{
    *out = (struct config_revision){
        .number = stored_number(v, "revision"),
        .is_file = stored_flag(v, "file"),
        .mode = (unsigned)stored_number(v, "mode") & 0777,
        .files = stored_number(v, "files"),
        .bytes = stored_number(v, "bytes"),
        .published_ms = stored_number(v, "time"),
        .rollback_of = stored_number(v, "rollback_of"),
        .applied = stored_number(v, "applied"),
        .failed = stored_number(v, "failed"),
        .has_stages = stored_flag(v, "stages"),
        .is_abandoned = stored_flag(v, "abandoned"),
        .outcome = release_state_parse(stored_string(v, "outcome"))};
    out->has_file_hash =
        out->is_file &&
        hash_parse(stored_string(v, "file_hash"), &out->file_hash) == ERR_OK;
    stored_line(v, "by", out->by, sizeof out->by);
    stored_line(v, "message", out->message, sizeof out->message);
    parse_signature(v, &out->signature);
    return out->number > 0 &&
           hash_parse(stored_string(v, "hash"), &out->hash) == ERR_OK &&
           node_id_reread(stored_string(v, "node"), &out->node);
}

static bool is_successor(uint64_t number, uint64_t earlier)
{
    return number == earlier + 1 ||
           (number > earlier && number % CONFIG_REVISIONS_LOST == 1);
}

/* Append the revisions of `list` that fit. Their numbers must descend from `first` without gaps. */
static bool parse_revisions(const json_t *list, uint64_t first,
                            struct config_record *out)
{
    bool ok = json_is_array(list);

    for (size_t i = 0;
         ok && i < json_array_size(list) && out->len < CONFIG_HISTORY; i++) {
        struct config_revision *r = &out->at[out->len++];

        ok = parse_revision(json_array_get(list, i), r) &&
             (i == 0 ? r->number == first
                     : is_successor(r[-1].number, r->number));
    }
    return ok;
}

/* `current` is the number of the current revision. */
static bool parse_staged(const json_t *staged, uint64_t current,
                         struct config_record *out)
{
    out->last = stored_number(staged, "last");
    if (!parse_revisions(json_object_get(staged, "revisions"), out->last, out))
        return false;
    out->current = out->len;
    return out->len > 0 && out->len < CONFIG_HISTORY &&
           out->at[out->len - 1].number > current &&
           release_parse(staged, true, &out->release);
}

/* Malformed stages are ignored, so that the current revision stays readable. */
enum err config_record_parse(struct slice value, struct config_record *out)
{
    json_auto_t *root = stored_load(value);
    const json_t *list = json_object_get(root, "revisions");
    uint64_t last = stored_number(root, "last");

    memset(out, 0, sizeof *out);
    if (json_array_size(list) == 0 ||
        !parse_staged(json_object_get(root, "staged"), last, out)) {
        memset(out, 0, sizeof *out);
        out->last = last;
        (void)release_parse(json_object_get(root, "release"), false,
                            &out->release);
    }
    out->attempt = max_u64(stored_number(root, "attempt"), 1);
    out->is_amended = stored_flag(root, "amended");
    if (last == 0 || !parse_revisions(list, last, out)) {
        memset(out, 0, sizeof *out);
        return ERR_PARSE;
    }
    out->release.id = out->last;
    out->release.hash = out->at[0].hash;
    return ERR_OK;
}

static json_t *format_revision(const struct config_revision *r)
{
    char hash[HASH_TEXT_SIZE], file_hash[HASH_TEXT_SIZE],
        node[NODE_ID_HEX_SIZE];
    const struct config_signature *s = &r->signature;
    json_t *v;

    hash_format(&r->hash, hash);
    hash_format(&r->file_hash, file_hash);
    node_id_hex(&r->node, node);
    v = json_pack(
        "{s:I, s:s, s:b, s:i, s:I, s:I, s:I, s:s, s:I, s:s, s:s, s:s*, s:I, "
        "s:I, s:b, s:b, s:s}",
        "revision", (json_int_t)r->number, "hash", hash, "file",
        (int)r->is_file, "mode", (int)r->mode, "files", (json_int_t)r->files,
        "bytes", (json_int_t)r->bytes, "time", (json_int_t)r->published_ms,
        "node", node, "rollback_of", (json_int_t)r->rollback_of, "by", r->by,
        "message", r->message, "file_hash", r->has_file_hash ? file_hash : NULL,
        "applied", (json_int_t)r->applied, "failed", (json_int_t)r->failed,
        "stages", (int)r->has_stages, "abandoned", (int)r->is_abandoned,
        "outcome", release_state_name(r->outcome));
    if (*s->text == '\0' ||
        json_object_update_new(v, json_pack("{s:s, s:I, s:I}", "signature",
                                            s->text, "counter",
                                            (json_int_t)s->counter, "expires",
                                            (json_int_t)s->expires_s)) == 0)
        return v;
    json_decref(v);
    return NULL;
}

static json_t *format_revisions(const struct config_revision *at, size_t len)
{
    json_t *list = json_array();

    for (size_t i = 0; i < len; i++) {
        if (json_array_append_new(list, format_revision(&at[i])) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static json_t *format_staged(const struct config_record *r)
{
    json_auto_t *v = release_format(&r->release);

    return json_object_update_new(
               v,
               json_pack("{s:I, s:o}", "last", (json_int_t)r->last, "revisions",
                         format_revisions(r->at, r->current))) == 0
               ? json_incref(v)
               : NULL;
}

char *config_record_format(const struct config_record *r)
{
    bool is_staged = r->current > 0;
    uint64_t last = is_staged ? r->at[r->current].number : r->last;

    assert(is_staged == r->release.is_staged);
    return stored_dump(json_pack(
        "{s:I, s:I, s:b, s:o, s:o}", "last", (json_int_t)last, "attempt",
        (json_int_t)r->attempt, "amended", (int)r->is_amended, "revisions",
        format_revisions(r->at + r->current, r->len - r->current),
        is_staged ? "staged" : "release",
        is_staged    ? format_staged(r)
        : r->len > 0 ? release_format(&r->release)
                     : json_null()));
}

void config_record_push(struct config_record *r,
                        const struct config_revision *revision)
{
    r->len += r->len < CONFIG_HISTORY;
    memmove(r->at + 1, r->at, (r->len - 1) * sizeof *r->at);
    r->at[0] = *revision;
    r->last = revision->number;
}

void config_record_add(struct config_record *r,
                       const struct config_revision *revision,
                       const struct release_plan *plan)
{
    uint64_t number = max_u64(r->last, r->used) + 1;
    bool is_staged = *plan->stages != '\0' && r->len > 0;

    r->at[0].is_abandoned |= r->current > 0;
    if (!release_has_lost_hosts(&r->release))
        r->at[0].outcome = r->release.state;
    /* The current revision must stay, so the oldest abandoned one gives way. */
    if (is_staged && r->current == CONFIG_HISTORY - 1) {
        r->at[r->current - 1] = r->at[r->current];
        r->len = r->current--;
    }
    config_record_push(r, revision);
    r->last = r->at[0].number = number;
    r->at[0].has_stages = is_staged;
    r->attempt = 1;
    r->current++;
    release_begin(&r->release, number, &revision->hash, plan);
    r->release.is_staged = is_staged;
    config_record_settle(r);
    assert(r->current < r->len);
}

void config_record_settle(struct config_record *r)
{
    if (r->release.is_staged)
        return;
    r->current = 0;
    /* The history ends at a gap that an abandoned revision has left. */
    for (size_t i = 1; i < r->len; i++)
        if (!is_successor(r->at[i - 1].number, r->at[i].number))
            r->len = i;
}

bool config_record_is_undone(const struct config_record *r, uint64_t number)
{
    for (size_t i = 0; i < r->len && r->at[i].number > number; i++)
        if (r->at[i].rollback_of != 0 && r->at[i].rollback_of < number)
            return true;
    return false;
}

bool config_record_is_fallback(const struct config_record *r,
                               const struct hash *hash)
{
    for (size_t i = 0; i < r->len; i++)
        if (hash_equal(&r->at[i].hash, hash))
            return !config_record_is_undone(r, r->at[i].number);
    return false;
}

uint64_t config_record_previous(const struct config_record *r)
{
    for (size_t i = 1; i < r->len; i++) {
        const struct config_revision *old = &r->at[i];

        if (!config_revision_is_rejected(old) &&
            (i == r->current ||
             (!config_record_is_undone(r, old->number) &&
              !config_revision_same_content(old, &r->at[0]))))
            return old->number;
    }
    return 0;
}

const struct config_revision *config_record_find(const struct config_record *r,
                                                 uint64_t number)
{
    for (size_t i = 0; i < r->len; i++)
        if (number == 0 ? i == r->current : r->at[i].number == number)
            return &r->at[i];
    return NULL;
}

/* ---- holdings -------------------------------------------------------------*/

enum err config_holding_parse(struct slice value, struct config_holding *out)
{
    if (value.len == 0 || value.len % HASH_SIZE != 0 ||
        value.len > sizeof out->hashes)
        return ERR_PARSE;
    memcpy(out->hashes, value.ptr, value.len);
    out->len = value.len / HASH_SIZE;
    return ERR_OK;
}

bool config_holding_has(const struct config_holding *h, const struct hash *hash)
{
    for (size_t i = 0; i < h->len; i++)
        if (hash_equal(&h->hashes[i], hash))
            return true;
    return false;
}
