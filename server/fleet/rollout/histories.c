#include "server/fleet/rollout/histories.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "server/fleet/kv/walk.h"

#define TIMEOUT_MS 5000

/* ---- from the catalogue ---------------------------------------------------*/

static void get_stored_target(struct catalogue *c, const char *name,
                              const char *channel, struct channel_target *out)
{
    const struct image_channel *ch = catalogue_get_channel(c, name, channel);

    *out = (struct channel_target){0};
    if (ch != NULL && catalogue_protects(c, name) &&
        strcmp(ch->stored, ch->target.version) != 0)
        memcpy(out->version, ch->stored, sizeof out->version);
    else if (ch != NULL)
        *out = ch->target;
    out->revision = catalogue_agreed_revision(c, name, channel);
}

static void get_entry_history(const struct catalogue *c, const char *name,
                              const char *channel, struct channel_history *out)
{
    channel_history_read(
        slice_of_string(catalogue_channel_history(c, name, channel)), out);
}

static struct hash find_content(struct catalogue *c, const char *name,
                                const char *version)
{
    bool is_fixed = false;
    const struct image *im =
        *version != '\0' ? catalogue_find(c, name, version, &is_fixed) : NULL;

    return im != NULL && is_fixed ? im->hash : (struct hash){0};
}

void history_prepare(struct catalogue *c, const char *name, const char *channel,
                     const char *version, const struct channel_mover *by,
                     struct history_update *out)
{
    snprintf(out->name, sizeof out->name, "%s", name);
    snprintf(out->channel, sizeof out->channel, "%s", channel);
    get_entry_history(c, name, channel, &out->of_entry);
    get_stored_target(c, name, channel, &out->left);
    if (*out->left.signature == '\0')
        out->left.hash = catalogue_promoted_hash(c, name, channel, &out->left);
    if (hash_equal(&out->left.hash, &(struct hash){0}))
        out->left.hash = find_content(c, name, out->left.version);
    out->move = (struct channel_move){.hash = find_content(c, name, version),
                                      .from_revision = out->left.revision,
                                      .time_ms = clock_wall_ms(),
                                      .by = *by};
    memcpy(out->move.from, out->left.version, sizeof out->move.from);
    snprintf(out->move.to, sizeof out->move.to, "%s", version);
}

/* ---- writing: read the key -> compare-and-set, until no other move interferes */

struct history_writer {
    struct consensus *consensus;
    struct history_update update;
    char key[sizeof HISTORIES_PREFIX + 2 * IMAGE_NAME_SIZE];
    catalogue_done_fn *done;
    void *arg;
};

static void read_history(struct history_writer *w);

static void end_write(struct history_writer *w, enum err e)
{
    if (e != ERR_OK && e != ERR_CLOSED)
        log_warn(LOG_DOCS, "the history of %s:%s may lack a move: %s",
                 w->update.name, w->update.channel, err_text(e));
    if (w->done != NULL)
        w->done(e, w->arg);
    free(w);
}

static void on_history_written(enum err e, const struct consensus_result *r,
                               struct slice entries, void *arg)
{
    if (e == ERR_CONFLICT || e == ERR_NOT_FOUND)
        read_history(arg);
    else
        end_write(arg, e);
}

/* Histories must leave space for reports, and for the channels and settings themselves. */
static bool is_short_of_space(const struct consensus *consensus)
{
    struct consensus_info info;

    consensus_get_info(consensus, &info);
    return info.has_usage && info.own.bytes >= KV_RESERVE_BYTES / 2;
}

static void on_history_read(enum err e, const struct consensus_result *r,
                            struct slice entries, void *arg)
{
    struct history_writer *w = arg;
    struct kv_command put = {
        .kind = KV_PUT, .key = slice_of_string(w->key), .condition = KV_ABSENT};
    struct channel_history h = w->update.of_entry;
    struct kv_entry entry;
    json_t *value;
    char *text;

    if (e != ERR_OK) {
        end_write(w, e);
        return;
    }
    if (consensus_next_entry(&entries, &entry)) {
        channel_history_read(entry.value, &h);
        put.condition = KV_REVISION;
        put.revision = entry.revision;
    }
    channel_history_add(&h, &w->update.move, &w->update.left);
    if (h.len > CHANNEL_HISTORY_MIN && is_short_of_space(w->consensus))
        h.len = CHANNEL_HISTORY_MIN;
    value = channel_history_format(&h);
    text = json_dumps(value, JSON_COMPACT);
    json_decref(value);
    if (text == NULL) {
        end_write(w, ERR_NOMEM);
        return;
    }
    put.value = slice_of_string(text);
    consensus_write(w->consensus, &put, TIMEOUT_MS, on_history_written, w);
    free(text);
}

static void read_history(struct history_writer *w)
{
    consensus_read(w->consensus, &(struct consensus_query){.is_strong = true},
                   slice_of_string(w->key), (struct slice){0}, TIMEOUT_MS,
                   on_history_read, w);
}

void history_write(struct consensus *consensus, const struct history_update *u,
                   catalogue_done_fn *done, void *arg)
{
    struct history_writer *w = malloc(sizeof *w);

    if (w == NULL) {
        if (done != NULL)
            done(ERR_NOMEM, arg);
        return;
    }
    *w = (struct history_writer){
        .consensus = consensus, .update = *u, .done = done, .arg = arg};
    snprintf(w->key, sizeof w->key, HISTORIES_PREFIX "%s/%s", u->name,
             u->channel);
    read_history(w);
}

/* ---- all keys of an image -------------------------------------------------*/

struct history_walk {
    struct kv_walk walk;
    json_t *stored; /* NULL: the keys are deleted */
    enum err err;
    catalogue_done_fn *done;
    void *arg;
};

static bool visit_history(struct kv_walk *w, const struct kv_entry *entry)
{
    struct history_walk *x = LIST_ENTRY(w, struct history_walk, walk);
    char channel[KV_KEY_MAX + 1];
    size_t skip = strlen(w->prefix);
    json_t *value;

    if (x->stored == NULL)
        return false;
    if (entry->key.len <= skip || entry->value.len == 0)
        return true;
    snprintf(channel, sizeof channel, "%.*s", (int)(entry->key.len - skip),
             (const char *)entry->key.ptr + skip);
    if (!image_name_is_valid(channel))
        return true;
    value = json_loadb((const char *)entry->value.ptr, entry->value.len,
                       JSON_REJECT_DUPLICATES, NULL);
    if (value != NULL && json_object_set_new(x->stored, channel, value) != 0)
        x->err = ERR_NOMEM;
    return true;
}

static void end_walk(struct kv_walk *w, enum err e)
{
    struct history_walk *x = LIST_ENTRY(w, struct history_walk, walk);

    /* A node without a member list has no keys. */
    if (x->done != NULL)
        x->done(e == ERR_OK || e == ERR_UNSUPPORTED ? x->err : e, x->arg);
    free(x);
}

static bool start_walk(struct consensus *consensus, const char *name,
                       const struct history_walk *request)
{
    struct history_walk *x = malloc(sizeof *x);

    if (x == NULL)
        return false;
    *x = *request;
    x->walk.timeout_ms = TIMEOUT_MS;
    x->walk.visit = visit_history;
    x->walk.done = end_walk;
    snprintf(x->walk.prefix, sizeof x->walk.prefix, HISTORIES_PREFIX "%s/",
             name);
    kv_walk_start(&x->walk, consensus);
    return true;
}

void histories_delete(struct consensus *consensus, const char *name)
{
    (void)start_walk(consensus, name,
                     &(struct history_walk){.walk.source = KV_WALK_LEADER});
}

void histories_read(struct consensus *consensus, const char *name,
                    bool may_be_stale, json_t *stored, catalogue_done_fn *done,
                    void *arg)
{
    struct history_walk x = {.walk.source = may_be_stale ? KV_WALK_FRESHEST
                                                         : KV_WALK_LEADER,
                             .stored = stored,
                             .done = done,
                             .arg = arg};

    if (stored == NULL || !start_walk(consensus, name, &x))
        done(ERR_NOMEM, arg);
}

void histories_get(struct catalogue *c, const char *name, const char *channel,
                   const json_t *stored, struct channel_target *current,
                   struct channel_history *h)
{
    const json_t *value = json_object_get(stored, channel);

    if (value == NULL || json_is_null(value))
        get_entry_history(c, name, channel, h);
    else
        channel_history_parse(value, h);
    get_stored_target(c, name, channel, current);
}

enum err histories_visit(struct catalogue *c, const char *name, json_t *stored,
                         history_visit_fn *visit, void *arg)
{
    struct channel_target current;
    struct channel_history h;
    const char *channel;
    json_t *value;

    for (size_t it = 0;
         (channel = catalogue_next_channel_name(c, name, &it)) != NULL;)
        if (json_object_get(stored, channel) == NULL &&
            json_object_set_new(stored, channel, json_null()) != 0)
            return ERR_NOMEM;
    json_object_foreach(stored, channel, value)
    {
        histories_get(c, name, channel, stored, &current, &h);
        if (!visit(channel, &current, &h, arg))
            return ERR_NOMEM;
    }
    return ERR_OK;
}
