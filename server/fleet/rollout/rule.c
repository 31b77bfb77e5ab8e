#include "server/fleet/rollout/rule.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "images/labels.h"

/* 0.9.0 ignores `nodes`, and would take an empty `where` for all members. */
#define WHERE_OF_NODES "rollout=has a list of nodes\n"

/* ---- a list of nodes ------------------------------------------------------*/

bool rollout_nodes_have(const char *nodes, const char *name)
{
    size_t len = strlen(name);

    for (const char *at = nodes; *at != '\0'; at = strchr(at, '\n') + 1)
        if (strncmp(at, name, len) == 0 && at[len] == '\n')
            return true;
    return false;
}

enum err rollout_nodes_add(char nodes[static ROLLOUT_NODES_MAX + 1],
                           const char *name)
{
    size_t used = strlen(nodes), len = strlen(name);

    if (len == 0 || !utf8_is_text(name, len))
        return ERR_INVALID;
    if (rollout_nodes_have(nodes, name))
        return ERR_OK;
    if (len >= ROLLOUT_NODES_MAX - used)
        return ERR_LIMIT;
    snprintf(nodes + used, len + 2, "%s\n", name);
    return ERR_OK;
}

json_t *rollout_nodes_to_json(const char *nodes)
{
    json_auto_t *names = json_array();

    for (const char *at = nodes; *at != '\0'; at = strchr(at, '\n') + 1)
        if (json_array_append_new(names, json_stringn(at, strcspn(at, "\n"))) !=
            0)
            return NULL;
    return json_incref(names);
}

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

static bool parse_nodes(const json_t *nodes, struct rollout_rule *out)
{
    const json_t *name;
    size_t i;

    json_array_foreach(nodes, i, name)
    {
        if (!json_is_string(name) ||
            rollout_nodes_add(out->nodes, json_string_value(name)) != ERR_OK)
            return false;
    }
    return *out->nodes != '\0';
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
    const json_t *nodes = json_object_get(root, "nodes");
    struct hash digest;

    if (root == NULL)
        return ERR_PARSE;
    hash_bytes(value.ptr, value.len, &digest);
    memcpy(&out->digest, digest.b, sizeof out->digest);
    (void)release_parse(json_object_get(root, "release"), false, &out->release);
    out->is_paused = json_is_true(json_object_get(root, "paused"));
    out->is_background = json_is_true(json_object_get(root, "background"));
    parse_preload(json_object_get(root, "preload"), out);
    *out->where = *out->nodes = '\0';
    if (nodes != NULL)
        return parse_nodes(nodes, out) ? ERR_OK : ERR_PARSE;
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
    bool has_nodes = *r->nodes != '\0';
    char hash[HASH_TEXT_SIZE], *text;
    json_auto_t *root = NULL;
    enum err e;

    hash_format(&r->preload.hash, hash);
    root = json_pack(
        "{s:o, s:o, s:b, s:o*, s:o}", "where",
        labels_to_json(has_nodes ? WHERE_OF_NODES : r->where), "release",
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
    if (has_nodes && json_object_set_new(root, "nodes",
                                         rollout_nodes_to_json(r->nodes)) != 0)
        return ERR_NOMEM;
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
