#include "images/channel_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/json_fields.h"
#include "base/minmax.h"

#define STORED_BYTES_MAX 6400

/* ---- the stored form ------------------------------------------------------*/

static uint64_t get_number(const json_t *value, const char *name)
{
    json_int_t number = json_integer_value(json_object_get(value, name));

    return number > 0 ? (uint64_t)number : 0;
}

static bool copy_version(const json_t *value, const char *name,
                         char out[static IMAGE_NAME_SIZE])
{
    const char *text = stored_string(value, name);

    stored_line(value, name, out, IMAGE_NAME_SIZE);
    return *text == '\0' || image_name_is_valid(text);
}

static void copy_hash(const json_t *value, struct hash *out)
{
    if (hash_parse(stored_string(value, "hash"), out) != ERR_OK)
        *out = (struct hash){0};
}

static bool parse_move(const json_t *value, struct channel_move *out)
{
    struct channel_mover *by = &out->by;

    out->from_revision = get_number(value, "from_revision");
    out->revision = get_number(value, "revision");
    out->time_ms = get_number(value, "time_ms");
    copy_hash(value, &out->hash);
    stored_line(value, "by", by->kind, sizeof by->kind);
    stored_line(value, "name", by->name, sizeof by->name);
    stored_line(value, "node_name", by->node_name, sizeof by->node_name);
    return copy_version(value, "from", out->from) &&
           copy_version(value, "to", out->to) &&
           node_id_parse(stored_string(value, "node"), &by->node, NULL) ==
               ERR_OK;
}

void channel_history_parse(const json_t *value, struct channel_history *out)
{
    const json_t *moves = json_object_get(value, "moves");
    const json_t *previous = json_object_get(value, "previous");

    *out = (struct channel_history){0};
    while (out->len < CHANNEL_HISTORY_MAX &&
           parse_move(json_array_get(moves, out->len), &out->moves[out->len]))
        out->len++;
    (void)channel_target_parse(previous, &out->previous);
}

void channel_history_read(struct slice text, struct channel_history *out)
{
    json_t *value = text.len > 0 ? json_loadb((const char *)text.ptr, text.len,
                                              JSON_REJECT_DUPLICATES, NULL)
                                 : NULL;

    channel_history_parse(value, out);
    json_decref(value);
}

static json_t *format_move(const struct channel_move *m)
{
    char hash[HASH_TEXT_SIZE], node[NODE_ID_HEX_SIZE];

    hash_format(&m->hash, hash);
    node_id_hex(&m->by.node, node);
    return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:s, s:s}",
                     "from", m->from, "to", m->to, "hash", hash,
                     "from_revision", (json_int_t)m->from_revision, "revision",
                     (json_int_t)m->revision, "time_ms", (json_int_t)m->time_ms,
                     "by", m->by.kind, "name", m->by.name, "node", node,
                     "node_name", m->by.node_name);
}

static json_t *format_previous(const struct channel_target *t)
{
    char hash[HASH_TEXT_SIZE], *text = channel_target_format(t);
    json_t *value = text != NULL ? json_loads(text, 0, NULL) : NULL;

    free(text);
    hash_format(&t->hash, hash);
    if (json_object_set_new(value, "hash", json_string(hash)) == 0)
        return value;
    json_decref(value);
    return NULL;
}

json_t *channel_history_format(const struct channel_history *h)
{
    json_t *value = json_pack("{s:[], s:o}", "moves", "previous",
                              format_previous(&h->previous));
    json_t *moves = json_object_get(value, "moves");

    for (size_t i = 0; i < h->len; i++)
        if (json_array_append_new(moves, format_move(&h->moves[i])) != 0) {
            json_decref(value);
            return NULL;
        }
    while (json_array_size(moves) > 1 &&
           json_dumpb(value, NULL, 0, JSON_COMPACT) > STORED_BYTES_MAX)
        (void)json_array_remove(moves, json_array_size(moves) - 1);
    return value;
}

/* ---- moves ----------------------------------------------------------------*/

static bool keeps_version(const struct channel_move *m)
{
    return strcmp(m->from, m->to) == 0;
}

/* A deletion and a creation leave the previous target, so a restored channel can be rolled back. */
static bool replaces_version(const struct channel_move *m)
{
    return *m->from != '\0' && *m->to != '\0' && !keeps_version(m);
}

static bool leads_to(const struct channel_move *m, const char *version,
                     uint64_t revision)
{
    return m->revision == revision && strcmp(m->to, version) == 0;
}

void channel_history_add(struct channel_history *h,
                         const struct channel_move *move,
                         const struct channel_target *left)
{
    struct channel_move *at = h->moves, *end = h->moves + h->len;
    bool sets_previous = replaces_version(move);
    bool is_connected;

    for (const struct channel_move *m = at; m < end; m++)
        if (m->from_revision < move->revision && move->revision <= m->revision)
            return;
    for (; at < end && at->revision > move->revision; at++)
        sets_previous &= !replaces_version(at);
    if (at == h->moves + CHANNEL_HISTORY_MAX)
        return;
    is_connected = at < end && leads_to(at, move->from, move->from_revision);
    if (is_connected && keeps_version(at) && keeps_version(move)) {
        uint64_t from_revision = at->from_revision;

        *at = *move;
        at->from_revision = from_revision;
        return;
    }
    if (sets_previous)
        h->previous = *left;
    /* The version may not have arrived on the node that moved the channel away from it. */
    if (sets_previous && is_connected &&
        hash_equal(&left->hash, &(struct hash){0}))
        h->previous.hash = at->hash;
    h->len = (size_t)min_u64(h->len + 1, CHANNEL_HISTORY_MAX);
    memmove(at + 1, at, (size_t)(h->moves + h->len - at - 1) * sizeof *at);
    *at = *move;
}

static bool is_other(const char *version, const struct channel_target *current)
{
    return *version != '\0' && strcmp(version, current->version) != 0;
}

const struct channel_target *
channel_history_previous(const struct channel_history *h,
                         const struct channel_target *current)
{
    const char *version = current->version;
    uint64_t revision = current->revision;

    for (size_t i = 0; i < h->len && *current->version != '\0'; i++) {
        const struct channel_move *m = &h->moves[i];

        if (is_other(version, current) || !leads_to(m, version, revision))
            break;
        if (replaces_version(m))
            return strcmp(m->from, h->previous.version) == 0 ? &h->previous
                                                             : NULL;
        version = m->from;
        revision = m->from_revision;
    }
    return NULL;
}

bool channel_history_has_undone(const struct channel_history *h,
                                const struct channel_target *current,
                                const char *version)
{
    for (size_t i = 0; i < h->len && is_other(version, current); i++) {
        const struct channel_move *m = &h->moves[i];
        bool is_arrival = strcmp(m->to, version) == 0;

        if (is_arrival && !keeps_version(m))
            return strcmp(m->from, current->version) == 0;
        if (!is_arrival && strcmp(m->to, current->version) != 0)
            break;
    }
    return false;
}

const char *channel_history_last_other(const struct channel_history *h,
                                       const struct channel_target *current)
{
    for (size_t i = 0; i < h->len && *current->version != '\0'; i++) {
        if (is_other(h->moves[i].to, current))
            return h->moves[i].to;
        if (is_other(h->moves[i].from, current))
            return h->moves[i].from;
    }
    return "";
}
