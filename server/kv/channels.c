#include "server/kv/channels.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "server/kv/follow.h"
#include "server/kv/histories.h"
#include "server/kv/kv.h"
#include "server/kv/walk.h"

#define PREFIX "firn/channels/"
#define SIGNATURE_MARK "+"
#define KEY_SIZE (sizeof PREFIX SIGNATURE_MARK + 3 * IMAGE_NAME_SIZE)
#define WRITE_MS 10000
#define READ_MS 5000

struct node_channels {
    struct node_kv *kv;
    struct catalogue *catalogue;
    struct kv_follow *keys;
    json_t *signatures;  /* see read_key() */
    uint64_t resets;     /* node_kv_resets() when the latest read began */
    struct list changes; /* struct channel_change, in progress */
};

/* ---- from the keys into the catalogue -------------------------------------*/

struct stored_channel {
    char key[KEY_SIZE];
    const char *name, *channel; /* in `key` */
    struct channel_target target;
};

static void signature_key(const char *name, const char *channel,
                          const char *version, char out[static KEY_SIZE])
{
    snprintf(out, KEY_SIZE, PREFIX "%s/" SIGNATURE_MARK "%s/%s", name, channel,
             version);
}

/* Store a signature under its key. The channel's oldest signature is also stored under the key without
 * the version: it is that of the last signed move, and any later one is that of a failed move. */
static void collect_signature(json_t *signatures, char *key, json_t *value)
{
    const json_t *oldest;

    if (json_object_set_new(signatures, key, value) != 0)
        return;
    strrchr(key, '/')[1] = '\0';
    oldest = json_object_get(signatures, key);
    if (oldest == NULL ||
        json_integer_value(json_object_get(value, "counter")) <
            json_integer_value(json_object_get(oldest, "counter")))
        (void)json_object_set(signatures, key, value);
}

static void read_last_signed(const json_t *signatures, struct stored_channel *s)
{
    struct channel_target last;
    char key[KEY_SIZE];

    signature_key(s->name, s->channel, "", key);
    if (channel_target_parse(json_object_get(signatures, key), &last))
        memcpy(s->target.last_signed, last.version, sizeof last.version);
}

/* Read one key of a walk. The object `signatures` collects the values of the signature keys, which
 * precede their channels. Returns true if the key is that of a channel. A version that is too long
 * becomes an invalid one. */
static bool read_key(json_t *signatures, const struct kv_entry *e,
                     struct stored_channel *out)
{
    const char *value = e->value.len > 0 ? (const char *)e->value.ptr : "";
    char version[IMAGE_NAME_SIZE] = "?", key[KEY_SIZE], *slash;

    if (e->key.len >= sizeof out->key)
        return false;
    snprintf(out->key, sizeof out->key, "%.*s", (int)e->key.len,
             (const char *)e->key.ptr);
    out->name = out->key + strlen(PREFIX);
    slash = strchr(out->key + strlen(PREFIX), '/');
    if (slash == NULL)
        return false;
    if (slash[1] == *SIGNATURE_MARK) {
        if (e->value.len <= IMAGE_JSON_MAX)
            collect_signature(
                signatures, out->key,
                json_loadb(value, e->value.len, JSON_REJECT_DUPLICATES, NULL));
        return false;
    }
    *slash = '\0';
    out->channel = slash + 1;
    if (e->value.len < sizeof version)
        snprintf(version, sizeof version, "%.*s", (int)e->value.len, value);
    signature_key(out->name, out->channel, version, key);
    if (!channel_target_parse(json_object_get(signatures, key), &out->target) ||
        strcmp(out->target.version, version) != 0)
        out->target = (struct channel_target){0};
    memcpy(out->target.version, version, sizeof version);
    out->target.revision = e->revision;
    if (*version != '\0' && *out->target.signature == '\0')
        read_last_signed(signatures, out);
    return true;
}

/* A channel that was read from the leader outlasts one read of this node's keys, which may lag. It
 * must not outlast the keys of its cluster. */
static void begin_keys(void *arg)
{
    struct node_channels *ch = arg;

    (void)json_object_clear(ch->signatures);
    if (ch->resets != node_kv_resets(ch->kv))
        catalogue_restart_agreeing(ch->catalogue);
    ch->resets = node_kv_resets(ch->kv);
}

/* If memory runs out, the catalogue's own entry for the channel stays in effect. */
static void take_key(const struct kv_entry *e, void *arg)
{
    struct node_channels *ch = arg;
    struct stored_channel s;

    if (read_key(ch->signatures, e, &s))
        (void)!catalogue_agree(ch->catalogue, s.name, s.channel, &s.target);
}

static void end_keys(void *arg)
{
    struct node_channels *ch = arg;

    (void)json_object_clear(ch->signatures);
    catalogue_agreed(ch->catalogue);
}

enum err node_channels_new(struct node_kv *kv, struct catalogue *c,
                           struct node_channels **out)
{
    struct node_channels *ch = calloc(1, sizeof *ch);
    struct kv_follow_config keys = {.kv = kv,
                                    .prefix = PREFIX,
                                    .begin = begin_keys,
                                    .take = take_key,
                                    .end = end_keys,
                                    .arg = ch};
    enum err e = ERR_NOMEM;

    if (ch != NULL) {
        *ch = (struct node_channels){
            .kv = kv, .catalogue = c, .signatures = json_object()};
        list_init(&ch->changes);
        if (ch->signatures != NULL)
            e = kv_follow_new(&keys, &ch->keys);
    }
    if (e != ERR_OK) {
        node_channels_free(ch);
        return e;
    }
    *out = ch;
    return ERR_OK;
}

void node_channels_free(struct node_channels *ch)
{
    if (ch == NULL)
        return;
    /* The changes end later, with the Raft process. */
    while (list_pop_front(&ch->changes) != NULL)
        continue;
    kv_follow_free(ch->keys);
    json_decref(ch->signatures);
    free(ch);
}

/* ---- reading from the leader ----------------------------------------------*/

struct channel_read {
    struct kv_walk walk;
    struct catalogue *catalogue;
    json_t *signatures;
    enum err err;
    /* The next fields are for node_channels_get(). Otherwise `out` is NULL. */
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    bool may_be_stale;
    struct channel_target *out;
    catalogue_done_fn *done;
    void *arg;
};

static void get_local(struct catalogue *c, const char *name,
                      const char *channel, struct channel_target *out)
{
    bool is_fixed;
    const struct image *im = catalogue_find(c, name, channel, &is_fixed);

    snprintf(out->version, sizeof out->version, "%s",
             im != NULL && !is_fixed ? im->version : "");
}

static bool visit_read(struct kv_walk *w, const struct kv_entry *entry)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);
    struct stored_channel s;

    if (!read_key(x->signatures, entry, &s) ||
        (x->out != NULL && strcmp(s.channel, x->channel) != 0))
        return true;
    /* Later requests to this node must not see an older version than this one did. */
    if (entry->revision >=
            catalogue_agreed_revision(x->catalogue, s.name, s.channel) &&
        catalogue_agree(x->catalogue, s.name, s.channel, &s.target) ==
            ERR_NOMEM)
        x->err = ERR_NOMEM;
    if (x->out == NULL)
        return true;
    x->out->revision = entry->revision;
    if (image_name_is_valid(s.target.version))
        memcpy(x->out->version, s.target.version, sizeof x->out->version);
    return true;
}

static void end_read(struct kv_walk *w, enum err e)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);

    if (e == ERR_OK)
        e = x->err;
    if (e != ERR_CLOSED && x->may_be_stale)
        e = ERR_OK;
    if (e == ERR_OK && x->out != NULL &&
        (x->out->revision == 0 || catalogue_protects(x->catalogue, x->name)))
        get_local(x->catalogue, x->name, x->channel, x->out);
    x->done(e, x->arg);
    json_decref(x->signatures);
    free(x);
}

/* `request` has the fields from `name` on. */
static void start_read(const struct node_channels *ch,
                       const struct channel_read *request)
{
    struct channel_read *x = malloc(sizeof *x);
    json_t *signatures = json_object();

    if (x == NULL || signatures == NULL) {
        free(x);
        json_decref(signatures);
        request->done(ERR_NOMEM, request->arg);
        return;
    }
    *x = *request;
    x->walk = (struct kv_walk){.source = KV_WALK_LEADER,
                               .timeout_ms = x->may_be_stale ? KV_STALE_AFTER_MS
                                                             : READ_MS,
                               .visit = visit_read,
                               .done = end_read};
    x->catalogue = ch->catalogue;
    x->signatures = signatures;
    snprintf(x->walk.prefix, sizeof x->walk.prefix, PREFIX "%s/",
             request->name);
    kv_walk_start(&x->walk, node_kv_consensus(ch->kv));
}

void node_channels_refresh(struct node_channels *ch, const char *name,
                           bool may_be_stale, catalogue_done_fn *done,
                           void *arg)
{
    struct channel_read x = {
        .may_be_stale = may_be_stale, .done = done, .arg = arg};
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(ch->kv), &info);
    snprintf(x.name, sizeof x.name, "%s", name);
    if (info.state == CONSENSUS_NONE || (may_be_stale && !info.has_leader))
        done(ERR_OK, arg);
    else
        start_read(ch, &x);
}

void node_channels_get(struct node_channels *ch, const char *name,
                       const char *channel, bool may_be_stale,
                       struct channel_target *out, catalogue_done_fn *done,
                       void *arg)
{
    struct channel_read x = {
        .may_be_stale = may_be_stale, .out = out, .done = done, .arg = arg};
    struct consensus_info info;

    *out = (struct channel_target){0};
    consensus_get_info(node_kv_consensus(ch->kv), &info);
    if (info.state == CONSENSUS_NONE || (may_be_stale && !info.has_leader)) {
        get_local(ch->catalogue, name, channel, out);
        done(ERR_OK, arg);
        return;
    }
    snprintf(x.name, sizeof x.name, "%s", name);
    snprintf(x.channel, sizeof x.channel, "%s", channel);
    start_read(ch, &x);
}

/* ---- changes --------------------------------------------------------------
 *
 *     the signature, if any -> the channel -> the catalogue entry -> the history
 *
 * After a signed move or a deletion, the older signatures are deleted in the background. */

struct channel_change {
    struct consensus *consensus;
    struct catalogue *catalogue;
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    bool is_conditional;
    struct channel_target target;
    bool is_recorded; /* is `history` written? */
    struct history_update history;
    struct list node;      /* in node_channels.changes */
    bool is_image_deleted; /* since the change began */
    /* These are NULL for node_channels_drop(), whose caller updates the catalogue. */
    uint64_t *revision;
    catalogue_done_fn *done;
    void *arg;
};

static void end_change(struct channel_change *x, enum err e)
{
    list_remove(&x->node);
    /* The deletion of the image may have missed the key that this change has written. */
    if (x->is_image_deleted && e != ERR_CLOSED)
        histories_delete(x->consensus, x->name);
    /* Translate the error, because the caller expects the catalogue's error codes. */
    if (e == ERR_RANGE || e == ERR_PARSE)
        e = ERR_TIMEOUT;
    else if (e == ERR_UNSUPPORTED)
        e = ERR_NOT_FOUND;
    else if (e == ERR_CONFLICT)
        e = ERR_MISMATCH;
    if (x->done != NULL)
        x->done(e, x->arg);
    free(x);
}

/* The key is already committed, so a failure to write the history or the catalogue entry is not an
 * error. */
static void on_recorded(enum err e, void *arg)
{
    end_change(arg, e == ERR_CLOSED ? e : ERR_OK);
}

static void on_entry(enum err e, void *arg)
{
    struct channel_change *x = arg;

    if (e == ERR_CLOSED || !x->is_recorded)
        on_recorded(e, x);
    else
        history_write(x->consensus, &x->history, on_recorded, x);
}

struct signature_cleanup {
    struct kv_walk walk;
    uint64_t revision;     /* of the move */
    char in_use[KEY_SIZE]; /* the key of its signature, or "" */
};

static bool is_signature_needed(struct kv_walk *w, const struct kv_entry *entry)
{
    const struct signature_cleanup *s =
        LIST_ENTRY(w, struct signature_cleanup, walk);

    return entry->revision > s->revision ||
           slice_equal(entry->key, slice_of_string(s->in_use));
}

static void end_cleanup(struct kv_walk *w, enum err e)
{
    free(LIST_ENTRY(w, struct signature_cleanup, walk));
}

/* After an error, the next signed move deletes the remaining signatures. */
static void delete_older_signatures(const struct channel_change *x)
{
    struct signature_cleanup *s = malloc(sizeof *s);

    if (s == NULL)
        return;
    *s = (struct signature_cleanup){.walk = {.source = KV_WALK_LEADER,
                                             .visit = is_signature_needed,
                                             .done = end_cleanup},
                                    .revision = x->target.revision};
    signature_key(x->name, x->channel, "", s->walk.prefix);
    if (*x->target.signature != '\0')
        signature_key(x->name, x->channel, x->target.version, s->in_use);
    kv_walk_start(&s->walk, x->consensus);
}

static void on_agreed(enum err e, const struct consensus_result *r,
                      struct slice entries, void *arg)
{
    struct channel_change *x = arg;

    if (e != ERR_OK) {
        end_change(x, e);
        return;
    }
    x->history.move.revision = x->target.revision = r->key_revision;
    if (*x->target.signature != '\0' || *x->target.version == '\0')
        delete_older_signatures(x);
    if (x->done == NULL) {
        on_entry(ERR_OK, x);
        return;
    }
    *x->revision = x->target.revision;
    if (*x->target.version != '\0' &&
        x->target.revision >
            catalogue_agreed_revision(x->catalogue, x->name, x->channel))
        (void)!catalogue_agree(x->catalogue, x->name, x->channel, &x->target);
    catalogue_set_channel(x->catalogue, x->name, x->channel, &x->target,
                          on_entry, x);
}

static void write_channel(struct channel_change *x)
{
    char key[KEY_SIZE];
    struct kv_command command = {.kind = KV_PUT,
                                 .value = slice_of_string(x->target.version)};

    snprintf(key, sizeof key, PREFIX "%s/%s", x->name, x->channel);
    command.key = slice_of_string(key);
    if (x->is_conditional) {
        command.condition = x->target.revision != 0 ? KV_REVISION : KV_ABSENT;
        command.revision = x->target.revision;
    }
    consensus_write(x->consensus, &command, WRITE_MS, on_agreed, x);
}

static void on_signature_written(enum err e, const struct consensus_result *r,
                                 struct slice entries, void *arg)
{
    if (e == ERR_OK)
        write_channel(arg);
    else
        end_change(arg, e);
}

static void write_signature(struct channel_change *x)
{
    char key[KEY_SIZE], *value = channel_target_format(&x->target);

    assert(x->is_conditional);
    if (value == NULL) {
        end_change(x, ERR_NOMEM);
        return;
    }
    signature_key(x->name, x->channel, x->target.version, key);
    consensus_write(x->consensus,
                    &(struct kv_command){.kind = KV_PUT,
                                         .key = slice_of_string(key),
                                         .value = slice_of_string(value)},
                    WRITE_MS, on_signature_written, x);
    free(value);
}

/* A change that deletes the channel, or NULL. */
static struct channel_change *new_change(struct node_channels *ch,
                                         const char *name, const char *channel)
{
    struct channel_change *x = calloc(1, sizeof *x);

    if (x == NULL)
        return NULL;
    x->consensus = node_kv_consensus(ch->kv);
    x->catalogue = ch->catalogue;
    snprintf(x->name, sizeof x->name, "%s", name);
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    list_push_back(&ch->changes, &x->node);
    return x;
}

static void inherit_last_signed(const struct image_channel *before,
                                struct channel_target *t)
{
    if (before != NULL && *t->version != '\0' && *t->signature == '\0')
        memcpy(t->last_signed,
               *before->target.signature != '\0' ? before->target.version
                                                 : before->target.last_signed,
               sizeof t->last_signed);
}

static void set_entry(struct catalogue *c, const char *name,
                      const char *channel, const struct channel_mover *by,
                      const struct channel_target *target,
                      catalogue_done_fn *done, void *arg)
{
    struct history_update u;
    json_t *history;

    history_prepare(c, name, channel, target->version, by, &u);
    channel_history_add(&u.of_entry, &u.move, &u.left);
    history = channel_history_format(&u.of_entry);
    catalogue_move_channel(c, name, channel, target, history, done, arg);
    json_decref(history);
}

void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const struct channel_mover *by,
                       struct channel_target *target, catalogue_done_fn *done,
                       void *arg)
{
    struct consensus_info info;
    struct channel_change *x;
    enum err e;

    inherit_last_signed(catalogue_get_channel(ch->catalogue, name, channel),
                        target);
    consensus_get_info(node_kv_consensus(ch->kv), &info);
    if (info.state == CONSENSUS_NONE) {
        set_entry(ch->catalogue, name, channel, by, target, done, arg);
        return;
    }
    e = catalogue_check_channel(ch->catalogue, name, channel,
                                *target->version != '\0' ? target->version
                                                         : NULL);
    x = e == ERR_OK ? new_change(ch, name, channel) : NULL;
    if (x == NULL) {
        done(e == ERR_OK ? ERR_NOMEM : e, arg);
        return;
    }
    history_prepare(ch->catalogue, name, channel, target->version, by,
                    &x->history);
    /* A record with another `from` than the key's would lead a rollback to the wrong version. */
    x->is_recorded = x->history.move.from_revision == target->revision;
    x->is_conditional = true;
    x->target = *target;
    x->revision = &target->revision;
    x->done = done;
    x->arg = arg;
    if (*target->signature != '\0')
        write_signature(x);
    else
        write_channel(x);
}

static bool is_only_version(struct catalogue *c, const char *name,
                            const char *version)
{
    const struct image *im;
    size_t it = 0, refused_it = 0;
    bool is_found = false;

    while ((im = catalogue_next(c, &it)) != NULL ||
           (im = catalogue_next_refused(c, &refused_it)) != NULL) {
        if (strcmp(im->name, name) != 0)
            continue;
        if (strcmp(im->version, version) != 0)
            return false;
        is_found = true;
    }
    return is_found;
}

static void delete_histories(struct node_channels *ch, const char *name)
{
    LIST_FOREACH (it, tmp, &ch->changes) {
        struct channel_change *x = LIST_ENTRY(it, struct channel_change, node);

        x->is_image_deleted |= x->is_recorded && strcmp(x->name, name) == 0;
    }
    histories_delete(node_kv_consensus(ch->kv), name);
}

void node_channels_drop(struct node_channels *ch, const char *name,
                        const char *version, const struct channel_mover *by)
{
    bool is_last = is_only_version(ch->catalogue, name, version);
    struct image im = {0};
    const char *channel;
    size_t it = 0;

    snprintf(im.name, sizeof im.name, "%s", name);
    snprintf(im.version, sizeof im.version, "%s", version);
    while ((channel = catalogue_next_channel(ch->catalogue, &it, &im)) !=
           NULL) {
        struct channel_change *x = new_change(ch, name, channel);

        if (x == NULL)
            continue;
        x->is_recorded = !is_last;
        history_prepare(ch->catalogue, name, channel, "", by, &x->history);
        write_channel(x);
    }
    if (is_last)
        delete_histories(ch, name);
}
