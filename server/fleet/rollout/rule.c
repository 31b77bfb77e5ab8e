#include "server/fleet/rollout/rule.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "images/labels.h"

/* ---- the key --------------------------------------------------------------*/

void rollout_rule_key(const char *name, const char *channel,
                      char out[static KV_KEY_MAX + 1])
{
    snprintf(out, KV_KEY_MAX + 1, ROLLOUT_KEY_PREFIX "%s/%s", name, channel);
}

static bool copy_name(const char *text, char out[static IMAGE_NAME_SIZE])
{
    if (text == NULL || !image_name_is_valid(text))
        return false;
    memcpy(out, text, strlen(text) + 1);
    return true;
}

/* A selector that is read in part would select more nodes than the writer meant. */
bool rollout_where_is_valid(json_t *where)
{
    bool is_valid = json_is_object(where);
    const char *key;
    json_t *value;

    json_object_foreach(where, key, value)
    {
        is_valid =
            is_valid && json_is_string(value) &&
            utf8_is_text(key, strlen(key)) &&
            utf8_is_text(json_string_value(value), json_string_length(value));
    }
    return is_valid;
}

static bool parse_where(json_t *where, struct rollout_rule *out)
{
    char *labels =
        rollout_where_is_valid(where) ? labels_from_json(where) : NULL;
    bool is_valid = labels != NULL && strlen(labels) <= ROLLOUT_WHERE_MAX;

    if (is_valid)
        memcpy(out->where, labels, strlen(labels) + 1);
    free(labels);
    return is_valid;
}

static void parse_preload(const json_t *preload, struct rollout_rule *out)
{
    const char *hash = json_string_value(json_object_get(preload, "hash"));

    out->preload.after =
        (uint64_t)json_integer_value(json_object_get(preload, "after"));
    out->preload.member = (uint32_t)stored_number(preload, "member");
    out->preload.is_standalone =
        json_is_true(json_object_get(preload, "standalone"));
    if (hash == NULL || hash_parse(hash, &out->preload.hash) != ERR_OK ||
        out->preload.after > INT64_MAX ||
        !copy_name(json_string_value(json_object_get(preload, "version")),
                   out->preload.version))
        memset(&out->preload, 0, sizeof out->preload);
}

enum err rollout_rule_parse_value(struct slice value, struct rollout_rule *out)
{
    json_auto_t *root = stored_load(value);
    struct hash digest;

    if (root == NULL)
        return ERR_PARSE;
    hash_bytes(value.ptr, value.len, &digest);
    memcpy(&out->digest, digest.b, sizeof out->digest);
    (void)release_parse(json_object_get(root, "release"), false, &out->release);
    out->is_paused = json_is_true(json_object_get(root, "paused"));
    out->is_background = json_is_true(json_object_get(root, "background"));
    parse_preload(json_object_get(root, "preload"), out);
    return parse_where(json_object_get(root, "where"), out) ? ERR_OK
                                                            : ERR_PARSE;
}

enum err rollout_rule_parse(const struct kv_entry *e, struct rollout_rule *out)
{
    char key[KV_KEY_MAX + 1] = "", *rest = key + strlen(ROLLOUT_KEY_PREFIX);

    *out = (struct rollout_rule){0};
    if (e->key.len > KV_KEY_MAX ||
        !slice_has_prefix(e->key, slice_of_string(ROLLOUT_KEY_PREFIX)))
        return ERR_PARSE;
    memcpy(key, e->key.ptr, e->key.len);
    if (strlen(key) != e->key.len ||
        !copy_name(strsep(&rest, "/"), out->name) ||
        !copy_name(rest, out->channel))
        return ERR_PARSE;
    return rollout_rule_parse_value(e->value, out);
}

enum err rollout_rule_format(const struct rollout_rule *r, struct buf *out)
{
    char hash[HASH_TEXT_SIZE], *text;
    json_auto_t *root = NULL;
    enum err e;

    hash_format(&r->preload.hash, hash);
    root = json_pack(
        "{s:o, s:o, s:b, s:o*, s:o}", "where", labels_to_json(r->where),
        "release",
        r->release.id != 0 ? release_format(&r->release) : json_null(),
        "paused", (int)r->is_paused, "background",
        r->is_background ? json_true() : NULL, "preload",
        *r->preload.version == '\0'
            ? json_null()
            : json_pack("{s:s, s:s, s:I, s:I, s:o*}", "version",
                        r->preload.version, "hash", hash, "after",
                        (json_int_t)r->preload.after, "member",
                        (json_int_t)r->preload.member, "standalone",
                        r->preload.is_standalone ? json_true() : NULL));
    text = root != NULL ? json_dumps(root, JSON_COMPACT) : NULL;
    e = text != NULL ? buf_add(out, text, strlen(text)) : ERR_NOMEM;
    free(text);
    return e;
}

/* ---- goals ----------------------------------------------------------------*/

static void find_channel(const struct rollout_rule *r, struct catalogue *c,
                         struct rollout_goal *out)
{
    const struct image_channel *channel =
        catalogue_get_channel(c, r->name, r->channel);
    bool is_version = false;

    if (channel == NULL)
        return;
    memcpy(out->version, channel->target.version, sizeof out->version);
    out->image = catalogue_find(c, r->name, r->channel, &is_version);
    if (is_version)
        out->image = NULL;
    /* A recovery can restore an older move, which the catalogue ignores without a refusal. */
    if (*channel->refusal != '\0' || strcmp(channel->stored, out->version) != 0)
        memcpy(out->refused, channel->stored, sizeof out->refused);
}

struct rollout_goal rollout_rule_goal(const struct rollout_rule *r,
                                      struct catalogue *c, enum goal_kind kind)
{
    struct rollout_goal goal = {.kind = kind};

    if (kind == GOAL_CHANNEL) {
        find_channel(r, c, &goal);
    } else if (*r->preload.version != '\0' &&
               catalogue_agreed_revision(c, r->name, r->channel) <=
                   r->preload.after) {
        memcpy(goal.version, r->preload.version, sizeof goal.version);
        goal.image =
            catalogue_content(c, r->name, goal.version, &r->preload.hash);
    }
    if (goal.image == NULL && *goal.version != '\0' && *goal.refused == '\0' &&
        catalogue_find_refused(c, r->name, goal.version) != NULL)
        memcpy(goal.refused, goal.version, sizeof goal.refused);
    return goal;
}

struct rollout_goal rollout_rule_choose(const struct rollout_rule *r,
                                        struct catalogue *c,
                                        const char *version)
{
    struct rollout_goal preload = rollout_rule_goal(r, c, GOAL_PRELOAD);

    return *preload.version != '\0' &&
                   (*version == '\0' || strcmp(version, preload.version) == 0)
               ? preload
               : rollout_rule_goal(r, c, GOAL_CHANNEL);
}
