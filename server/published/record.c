#include "server/published/record.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "base/text.h"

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

/* ---- fields ---------------------------------------------------------------*/

static json_t *load(struct slice value)
{
    return value.len > 0
               ? json_loadb((const char *)value.ptr, value.len, 0, NULL)
               : NULL;
}

static char *dump(json_t *value)
{
    char *text = value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;

    json_decref(value);
    return text;
}

/* Returns 0 for a field that is absent or invalid. */
static uint64_t get_number(const json_t *object, const char *name)
{
    uint64_t n = (uint64_t)json_integer_value(json_object_get(object, name));

    return n <= CONFIG_REVISION_MAX ? n : 0;
}

static const char *get_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

static void copy_line(const json_t *object, const char *name, char *out,
                      size_t size)
{
    const char *text = get_string(object, name);

    utf8_copy_text(out, size, text, strlen(text));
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
    const char *text = get_string(v, "signature");

    if (minisign_signature_id(text, &(uint64_t){0}) != ERR_OK)
        return;
    memcpy(out->text, text, strlen(text) + 1);
    out->counter = get_number(v, "counter");
    out->expires_s = min_u64(get_number(v, "expires"), STATEMENT_EXPIRY_MAX_S);
}

static bool parse_revision(const json_t *v, struct config_revision *out)
{
    *out = (struct config_revision){
        .number = get_number(v, "revision"),
        .is_file = json_is_true(json_object_get(v, "file")),
        .mode = (unsigned)get_number(v, "mode") & 0777,
        .files = get_number(v, "files"),
        .bytes = get_number(v, "bytes"),
        .published_ms = get_number(v, "time"),
        .rollback_of = get_number(v, "rollback_of"),
        .applied = get_number(v, "applied"),
        .failed = get_number(v, "failed"),
        .has_stages = json_is_true(json_object_get(v, "stages")),
        .is_abandoned = json_is_true(json_object_get(v, "abandoned"))};
    out->has_file_hash = out->is_file && hash_parse(get_string(v, "file_hash"),
                                                    &out->file_hash) == ERR_OK;
    copy_line(v, "by", out->by, sizeof out->by);
    copy_line(v, "message", out->message, sizeof out->message);
    parse_signature(v, &out->signature);
    return out->number > 0 &&
           hash_parse(get_string(v, "hash"), &out->hash) == ERR_OK &&
           node_id_reread(get_string(v, "node"), &out->node);
}

/* The array alternates between the id of a node and its stage. */
static bool parse_admitted(const json_t *list, struct stages *out)
{
    for (size_t i = 0; i < json_array_size(list); i += 2) {
        json_int_t id = json_integer_value(json_array_get(list, i));
        json_int_t stage = json_integer_value(json_array_get(list, i + 1));

        if (out->len == STAGES_NODES_MAX || stage < 1 || stage > UINT16_MAX)
            return false;
        out->admitted[out->len++] =
            (struct stages_node){(uint32_t)id, (unsigned)stage};
    }
    return true;
}

static bool parse_stages(const json_t *v, struct stages *out)
{
    const uint64_t max_ms = STAGES_TIME_MAX_S * UINT64_C(1000);

    out->settle_ms = min_u64(get_number(v, "settle"), max_ms);
    out->timeout_ms = min_u64(get_number(v, "timeout"), max_ms);
    out->stage = (unsigned)min_u64(get_number(v, "stage"), UINT16_MAX);
    while (out->state < STAGES_HALTED &&
           strcmp(get_string(v, "state"), stages_state_name(out->state)) != 0)
        out->state++;
    copy_line(v, "cause", out->cause, sizeof out->cause);
    return stages_set_plan(out, get_string(v, "plan"), NULL) == ERR_OK &&
           parse_admitted(json_object_get(v, "admitted"), out);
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
             r->number == first - i;
    }
    return ok;
}

/* `current` is the number of the current revision. */
static bool parse_staged(const json_t *staged, uint64_t current,
                         struct config_record *out)
{
    out->last = get_number(staged, "last");
    if (!parse_revisions(json_object_get(staged, "revisions"), out->last, out))
        return false;
    out->current = out->len;
    return out->len > 0 && out->len < CONFIG_HISTORY &&
           out->at[out->len - 1].number > current &&
           parse_stages(staged, &out->stages);
}

/* Malformed stages are ignored, as older releases ignore all stages. */
enum err config_record_parse(struct slice value, struct config_record *out)
{
    json_auto_t *root = load(value);
    const json_t *list = json_object_get(root, "revisions");
    uint64_t last = get_number(root, "last");

    memset(out, 0, sizeof *out);
    if (json_array_size(list) == 0 ||
        !parse_staged(json_object_get(root, "staged"), last, out)) {
        memset(out, 0, sizeof *out);
        out->last = last;
    }
    out->attempt = max_u64(get_number(root, "attempt"), 1);
    if (last > 0 && parse_revisions(list, last, out))
        return ERR_OK;
    memset(out, 0, sizeof *out);
    return ERR_PARSE;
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
        "s:I, s:b, s:b}",
        "revision", (json_int_t)r->number, "hash", hash, "file",
        (int)r->is_file, "mode", (int)r->mode, "files", (json_int_t)r->files,
        "bytes", (json_int_t)r->bytes, "time", (json_int_t)r->published_ms,
        "node", node, "rollback_of", (json_int_t)r->rollback_of, "by", r->by,
        "message", r->message, "file_hash", r->has_file_hash ? file_hash : NULL,
        "applied", (json_int_t)r->applied, "failed", (json_int_t)r->failed,
        "stages", (int)r->has_stages, "abandoned", (int)r->is_abandoned);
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

static json_t *format_admitted(const struct stages *s)
{
    json_t *list = json_array();

    for (size_t i = 0; i < s->len; i++) {
        if (json_array_append_new(list, json_integer(s->admitted[i].id)) != 0 ||
            json_array_append_new(list, json_integer(s->admitted[i].stage)) !=
                0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static json_t *format_staged(const struct config_record *r)
{
    const struct stages *s = &r->stages;

    if (r->current == 0)
        return json_null();
    return json_pack("{s:I, s:o, s:s, s:I, s:I, s:s, s:i, s:s, s:o}", "last",
                     (json_int_t)r->last, "revisions",
                     format_revisions(r->at, r->current), "plan", s->plan,
                     "settle", (json_int_t)s->settle_ms, "timeout",
                     (json_int_t)s->timeout_ms, "state",
                     stages_state_name(s->state), "stage", (int)s->stage,
                     "cause", s->cause, "admitted", format_admitted(s));
}

char *config_record_format(const struct config_record *r)
{
    uint64_t last = r->current > 0 ? r->at[r->current].number : r->last;

    return dump(
        json_pack("{s:I, s:I, s:o, s:o}", "last", (json_int_t)last, "attempt",
                  (json_int_t)r->attempt, "revisions",
                  format_revisions(r->at + r->current, r->len - r->current),
                  "staged", format_staged(r)));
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
                       const struct stages *stages)
{
    uint64_t number = r->last + 1;
    bool is_staged = stages != NULL && r->len > 0;

    r->at[0].is_abandoned |= r->current > 0;
    /* The current revision must stay, so the oldest abandoned one gives way. */
    if (is_staged && r->current == CONFIG_HISTORY - 1) {
        r->at[r->current - 1] = r->at[r->current];
        r->len = r->current--;
    }
    config_record_push(r, revision);
    r->last = r->at[0].number = number;
    r->at[0].has_stages = is_staged;
    r->attempt = 1;
    if (is_staged) {
        r->current++;
        r->stages = *stages;
    } else {
        config_record_end_stages(r);
    }
    assert(r->current < r->len);
}

void config_record_end_stages(struct config_record *r)
{
    r->current = 0;
    memset(&r->stages, 0, sizeof r->stages);
    /* The history ends at a gap that an abandoned revision has left. */
    for (size_t i = 1; i < r->len; i++)
        if (r->at[i].number != r->last - i)
            r->len = i;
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

/* ---- reports --------------------------------------------------------------*/

void config_report_set_error(struct config_report *r, const char *text)
{
    size_t len = 0;

    for (;; text++) {
        size_t line = strcspn(text, "\n");

        utf8_copy_text(r->error + len, sizeof r->error - len, text, line);
        len += strlen(r->error + len);
        text += line;
        if (*text == '\0' || len == CONFIG_ERROR_MAX)
            return;
        r->error[len++] = '\n';
    }
}

bool config_report_can_retry(const struct config_report *r)
{
    return r->attempt > 0 && !r->is_once;
}

enum config_follower_state config_report_state(const struct config_report *r,
                                               struct config_goal goal)
{
    if (r->epoch != 0 && r->epoch < goal.epoch)
        return CONFIG_FOLLOWER_PENDING;
    if (max_u64(r->applied, r->failed) == goal.revision && r->counter != 0 &&
        r->counter < goal.counter)
        return CONFIG_FOLLOWER_PENDING;
    if (r->failed >= goal.revision)
        return config_report_can_retry(r) && r->attempt < goal.attempt
                   ? CONFIG_FOLLOWER_PENDING
                   : CONFIG_FOLLOWER_FAILED;
    return r->applied >= goal.revision ? CONFIG_FOLLOWER_APPLIED
                                       : CONFIG_FOLLOWER_PENDING;
}

enum err config_report_parse(struct slice value, struct config_report *out)
{
    json_t *root = load(value);

    out->is_once = json_is_true(json_object_get(root, "once"));
    out->knows_stages = json_is_true(json_object_get(root, "stages"));
    out->applied = get_number(root, "applied");
    out->failed = get_number(root, "failed");
    out->attempt = get_number(root, "attempt");
    out->counter = get_number(root, "counter");
    out->epoch = get_number(root, "epoch");
    out->reported_ms = get_number(root, "time");
    copy_line(root, "path", out->path, sizeof out->path);
    config_report_set_error(out, get_string(root, "error"));
    json_decref(root);
    return out->path[0] != '\0' ? ERR_OK : ERR_PARSE;
}

char *config_report_format(const struct config_report *r)
{
    return dump(json_pack(
        "{s:s, s:b, s:b, s:I, s:I, s:I, s:I, s:I, s:s, s:I}", "path", r->path,
        "stages", (int)r->knows_stages, "once", (int)r->is_once, "applied",
        (json_int_t)r->applied, "failed", (json_int_t)r->failed, "attempt",
        (json_int_t)r->attempt, "counter", (json_int_t)r->counter, "epoch",
        (json_int_t)r->epoch, "error", r->error, "time",
        (json_int_t)r->reported_ms));
}
