#include "server/fleet/rollout/channels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "images/survey.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/kv/receipts.h"
#include "server/fleet/kv/walk.h"
#include "server/fleet/rollout/histories.h"
#include "server/fleet/rollout/settlement.h"
#include "server/node/node.h"

#define PREFIX "firn/channels/"
#define SIGNATURE_MARK "+"
#define KEY_SIZE (sizeof PREFIX SIGNATURE_MARK + 3 * IMAGE_NAME_SIZE)
#define WRITE_MS 10000
#define READ_MS 5000
#define DEFERRAL_MS 500
#define RETRY_MS 100 /* between the reads of a node that has just started */

struct node_channels {
    struct node *node;
    struct node_kv *kv;
    struct survey *survey;
    struct catalogue *catalogue;
    struct kv_follow *keys, *histories;
    json_t *signatures; /* see read_key() */
    /* node_kv_resets() when the latest read of each prefix began */
    uint64_t resets, history_resets;
    uint64_t
        leader_revision;   /* of the newest channel that the leader has sent */
    bool has_deferred_key; /* see precedes_entry() */
    bool is_read_current;  /* the deferred keys are being read again */
    struct list changes;   /* struct channel_change, in progress */
    struct list reads;     /* struct channel_read, likewise */
    struct list retries;   /* struct channel_read, until `retry_timer` fires */
    struct timer *retry_timer, *deferral_timer;
    struct settlement *settlement;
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

/* The reads from the leader must not outlast the keys of their cluster. */
static void begin_keys(void *arg)
{
    struct node_channels *ch = arg;

    (void)json_object_clear(ch->signatures);
    if (ch->resets != node_kv_resets(ch->kv)) {
        catalogue_restart_agreeing(ch->catalogue);
        ch->leader_revision = 0;
    }
    ch->resets = node_kv_resets(ch->kv);
    ch->is_read_current = ch->has_deferred_key && node_kv_is_current(ch->kv);
}

/* While this node applies old changes, they must not replace what the leader has sent. The change
 * with `leader_revision` starts another read. */
static bool is_behind_leader(const struct node_channels *ch)
{
    return node_kv_revision(ch->kv) < ch->leader_revision;
}

/* A channel's catalogue entry can arrive while the local keys still pass through earlier states. Such
 * a state would be reported as a replayed signature, so it is checked once the keys are current. */
static bool precedes_entry(const struct node_channels *ch,
                           const struct stored_channel *s)
{
    const struct image_channel *now;

    if (*s->target.version == '\0' ||
        !catalogue_protects(ch->catalogue, s->name) ||
        catalogue_agreed_revision(ch->catalogue, s->name, s->channel) != 0)
        return false;
    now = catalogue_get_channel(ch->catalogue, s->name, s->channel);
    return now != NULL && s->target.counter < now->target.counter &&
           strcmp(now->stored, now->target.version) == 0 &&
           !ch->is_read_current;
}

/* If memory runs out, the catalogue's own entry for the channel stays in effect. */
static void take_key(const struct kv_entry *e, void *arg)
{
    struct node_channels *ch = arg;
    struct stored_channel s;

    if (!read_key(ch->signatures, e, &s) || is_behind_leader(ch))
        return;
    if (precedes_entry(ch, &s))
        ch->has_deferred_key = true;
    else
        (void)!catalogue_agree(ch->catalogue, s.name, s.channel, &s.target);
}

static void end_keys(void *arg)
{
    struct node_channels *ch = arg;

    (void)json_object_clear(ch->signatures);
    ch->has_deferred_key &= !ch->is_read_current;
    if (ch->has_deferred_key && !timer_is_active(ch->deferral_timer))
        timer_start(ch->deferral_timer, DEFERRAL_MS);
    if (!is_behind_leader(ch))
        catalogue_agreed(ch->catalogue);
}

static void on_deferral_timer(struct timer *t, void *arg)
{
    struct node_channels *ch = arg;

    if (node_kv_is_current(ch->kv))
        kv_follow_reread(ch->keys);
    else
        timer_start(t, DEFERRAL_MS);
}

static void begin_histories(void *arg)
{
    struct node_channels *ch = arg;

    if (ch->history_resets != node_kv_resets(ch->kv))
        catalogue_restart_histories(ch->catalogue);
    ch->history_resets = node_kv_resets(ch->kv);
}

/* If memory runs out, the channel counts as a move without a record. */
static void take_history(const struct kv_entry *e, void *arg)
{
    struct node_channels *ch = arg;
    char key[KV_KEY_MAX + 1], *channel = key + strlen(HISTORIES_PREFIX);
    const char *name;

    snprintf(key, sizeof key, "%.*s", (int)e->key.len,
             (const char *)e->key.ptr);
    name = strsep(&channel, "/");
    if (channel != NULL)
        (void)!catalogue_agree_history(ch->catalogue, name, channel,
                                       e->revision, e->value);
}

static void end_histories(void *arg)
{
    struct node_channels *ch = arg;

    if (!is_behind_leader(ch))
        catalogue_agreed_histories(ch->catalogue);
}

/* ---- reading from the leader ----------------------------------------------
 *
 *     the channels -> the history, if the content is unknown -> the result
 *
 * A node that has just started repeats these steps until the result is current. */

struct channel_read {
    struct kv_walk walk;
    struct node_channels *owner; /* NULL after node_channels_free() */
    struct list node;            /* in the owner's `reads` or `retries` */
    json_t *signatures;
    enum err err;
    bool is_stale;
    char name[IMAGE_NAME_SIZE];
    bool *is_stale_out;
    /* The next two fields are for node_channels_get(). Otherwise `out` is NULL. */
    char channel[IMAGE_NAME_SIZE];
    struct channel_target *out;
    catalogue_done_fn *done;
    void *arg;
};

bool node_channels_use_raft(const struct node_channels *ch)
{
    struct consensus_info info;

    consensus_get_info(node_kv_consensus(ch->kv), &info);
    return info.state != CONSENSUS_NONE;
}

static bool has_other_members(const struct node_channels *ch)
{
    if (!node_has_cluster(ch->node))
        return false;
    survey_nodes(ch->survey);
    return ch->survey->roster.len + ch->survey->unreported > 1;
}

bool node_channels_lacks_majority(const struct node_channels *ch)
{
    return !node_channels_use_raft(ch) && has_other_members(ch) &&
           !ch->survey->roster.has_majority;
}

/* With a member list, the leader confirms a channel, and only its version can be missing. */
static bool needs_catalogue(const struct channel_read *x)
{
    return x->out == NULL || !node_channels_use_raft(x->owner) ||
           (*x->out->version != '\0' &&
            catalogue_resolve(x->owner->catalogue, x->name, x->out->version,
                              &x->out->hash) == NULL);
}

/* The read before a move is not repeated, because it is part of a turn of the catalogue's writes. */
static bool should_retry(const struct channel_read *x)
{
    const struct catalogue *c = x->owner->catalogue;

    if (catalogue_age_ms(c) >= CHANNELS_START_MS ||
        (x->out != NULL && x->is_stale_out == NULL))
        return false;
    if (x->is_stale)
        return true;
    if (!node_has_cluster(x->owner->node) || !needs_catalogue(x))
        return false;
    /* Without a member list, the other members are known only from the catalogue. */
    return !catalogue_is_read(c) ||
           (has_other_members(x->owner) && !catalogue_has_caught_up(c));
}

/* The catalogue decides if the channel has no key, or if the name is protected. */
static void complete_target(struct catalogue *c, const char *name,
                            const char *channel, struct channel_target *out)
{
    const struct image *im;
    bool is_fixed;

    if (out->revision != 0 && !catalogue_protects(c, name)) {
        out->hash = catalogue_promoted_hash(c, name, channel, out);
        return;
    }
    im = catalogue_find(c, name, channel, &is_fixed);
    *out = (struct channel_target){.revision = out->revision};
    if (im != NULL && !is_fixed) {
        memcpy(out->version, im->version, sizeof out->version);
        out->hash = im->hash;
    }
}

static void finish_read(struct channel_read *x, enum err e)
{
    list_remove(&x->node);
    if (x->owner == NULL)
        e = ERR_CLOSED;
    if (e != ERR_OK && e != ERR_CLOSED && x->is_stale_out != NULL) {
        x->is_stale = true;
        e = ERR_OK;
    }
    if (e == ERR_OK && x->out != NULL)
        complete_target(x->owner->catalogue, x->name, x->channel, x->out);
    if (e == ERR_OK && should_retry(x)) {
        list_push_back(&x->owner->retries, &x->node);
        if (!timer_is_active(x->owner->retry_timer))
            timer_start(x->owner->retry_timer, RETRY_MS);
        return;
    }
    if (e == ERR_OK && x->is_stale_out != NULL)
        *x->is_stale_out = x->is_stale;
    x->done(e, x->arg);
    json_decref(x->signatures);
    free(x);
}

static bool visit_read(struct kv_walk *w, const struct kv_entry *entry)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);
    struct node_channels *ch = x->owner;
    struct stored_channel s;

    if (ch == NULL || !read_key(x->signatures, entry, &s) ||
        (x->out != NULL && strcmp(s.channel, x->channel) != 0))
        return true;
    /* Later requests to this node must not see an older version than this one did. */
    ch->leader_revision = max_u64(ch->leader_revision, entry->revision);
    if (entry->revision >=
            catalogue_agreed_revision(ch->catalogue, s.name, s.channel) &&
        catalogue_agree(ch->catalogue, s.name, s.channel, &s.target) ==
            ERR_NOMEM)
        x->err = ERR_NOMEM;
    if (x->out == NULL)
        return true;
    x->out->revision = entry->revision;
    x->out->hash = s.target.hash;
    if (image_name_is_valid(s.target.version))
        memcpy(x->out->version, s.target.version, sizeof x->out->version);
    return true;
}

static void on_history(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct channel_read *x = arg;
    struct kv_entry entry;

    if (e == ERR_OK && x->owner != NULL &&
        consensus_next_entry(&entries, &entry))
        e = catalogue_agree_history(x->owner->catalogue, x->name, x->channel,
                                    entry.revision, entry.value);
    finish_read(x, e);
}

static bool lacks_content(const struct channel_read *x)
{
    struct hash promoted;

    if (x->owner == NULL || x->out == NULL || *x->out->version == '\0')
        return false;
    promoted = catalogue_promoted_hash(x->owner->catalogue, x->name, x->channel,
                                       x->out);
    return hash_equal(&promoted, &(struct hash){0});
}

static void end_walk(struct kv_walk *w, enum err e)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);
    char key[sizeof HISTORIES_PREFIX + 2 * IMAGE_NAME_SIZE];

    if (e != ERR_OK || x->err != ERR_OK || !lacks_content(x)) {
        finish_read(x, e != ERR_OK ? e : x->err);
        return;
    }
    snprintf(key, sizeof key, HISTORIES_PREFIX "%s/%s", x->name, x->channel);
    consensus_read(node_kv_consensus(x->owner->kv),
                   &(struct consensus_query){.is_strong = true},
                   slice_of_string(key), (struct slice){0}, w->timeout_ms,
                   on_history, x);
}

static void begin_read(struct channel_read *x)
{
    struct consensus *consensus = node_kv_consensus(x->owner->kv);
    bool may_be_stale = x->is_stale_out != NULL;
    struct consensus_info info;

    list_push_back(&x->owner->reads, &x->node);
    (void)json_object_clear(x->signatures);
    if (x->out != NULL)
        *x->out = (struct channel_target){0};
    x->err = ERR_OK;
    x->is_stale = node_channels_lacks_majority(x->owner);
    consensus_get_info(consensus, &info);
    if (info.state == CONSENSUS_NONE || (may_be_stale && !info.has_leader)) {
        finish_read(x, info.state == CONSENSUS_NONE ? ERR_OK : ERR_UNREACHABLE);
        return;
    }
    x->walk = (struct kv_walk){.source = KV_WALK_LEADER,
                               .timeout_ms =
                                   may_be_stale ? KV_STALE_AFTER_MS : READ_MS,
                               .visit = visit_read,
                               .done = end_walk};
    snprintf(x->walk.prefix, sizeof x->walk.prefix, PREFIX "%s/", x->name);
    kv_walk_start(&x->walk, consensus);
}

static void on_retry_timer(struct timer *t, void *arg)
{
    struct node_channels *ch = arg;
    struct list due, *node;

    list_init(&due);
    list_splice_back(&due, &ch->retries);
    while ((node = list_pop_front(&due)) != NULL)
        begin_read(LIST_ENTRY(node, struct channel_read, node));
}

void node_channels_get(struct node_channels *ch, const char *name,
                       const char *channel, bool *is_stale,
                       struct channel_target *out, catalogue_done_fn *done,
                       void *arg)
{
    struct channel_read *x = calloc(1, sizeof *x);

    if (x == NULL || (x->signatures = json_object()) == NULL) {
        free(x);
        done(ERR_NOMEM, arg);
        return;
    }
    x->owner = ch;
    snprintf(x->name, sizeof x->name, "%s", name);
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    x->is_stale_out = is_stale;
    x->out = out;
    x->done = done;
    x->arg = arg;
    begin_read(x);
}

void node_channels_refresh(struct node_channels *ch, const char *name,
                           bool *is_stale, catalogue_done_fn *done, void *arg)
{
    node_channels_get(ch, name, "", is_stale, NULL, done, arg);
}

void node_channels_reconcile(struct node_channels *ch)
{
    settlement_reconcile(ch->settlement);
}

/* ---- opening, closing -----------------------------------------------------*/

static enum err follow_keys(struct node_channels *ch)
{
    enum err e =
        kv_follow_new(&(struct kv_follow_config){.kv = ch->kv,
                                                 .prefix = HISTORIES_PREFIX,
                                                 .begin = begin_histories,
                                                 .take = take_history,
                                                 .end = end_histories,
                                                 .arg = ch},
                      &ch->histories);

    if (e == ERR_OK)
        e = kv_follow_new(&(struct kv_follow_config){.kv = ch->kv,
                                                     .prefix = PREFIX,
                                                     .begin = begin_keys,
                                                     .take = take_key,
                                                     .end = end_keys,
                                                     .arg = ch},
                          &ch->keys);
    return e;
}

enum err node_channels_new(struct node *n, struct node_kv *kv,
                           struct survey *survey, struct node_channels **out)
{
    struct node_channels *ch = calloc(1, sizeof *ch);
    enum err e = ERR_NOMEM;

    if (ch == NULL)
        return ERR_NOMEM;
    *ch = (struct node_channels){.node = n,
                                 .kv = kv,
                                 .survey = survey,
                                 .catalogue = survey->catalogue,
                                 .signatures = json_object()};
    list_init(&ch->changes);
    list_init(&ch->reads);
    list_init(&ch->retries);
    if (ch->signatures != NULL)
        e = timer_new(n->loop, on_retry_timer, ch, &ch->retry_timer);
    if (e == ERR_OK)
        e = timer_new(n->loop, on_deferral_timer, ch, &ch->deferral_timer);
    if (e == ERR_OK)
        e = settlement_new(n->loop, ch->catalogue, ch, &ch->settlement);
    if (e == ERR_OK)
        e = follow_keys(ch);
    if (e != ERR_OK) {
        node_channels_free(ch);
        return e;
    }
    *out = ch;
    return ERR_OK;
}

void node_channels_free(struct node_channels *ch)
{
    struct list *node;

    if (ch == NULL)
        return;
    settlement_free(ch->settlement);
    while ((node = list_pop_front(&ch->retries)) != NULL)
        finish_read(LIST_ENTRY(node, struct channel_read, node), ERR_CLOSED);
    /* The other reads and the changes end later, with the Raft process. */
    while ((node = list_pop_front(&ch->reads)) != NULL)
        LIST_ENTRY(node, struct channel_read, node)->owner = NULL;
    while (list_pop_front(&ch->changes) != NULL)
        continue;
    timer_free(ch->retry_timer);
    timer_free(ch->deferral_timer);
    kv_follow_free(ch->keys);
    kv_follow_free(ch->histories);
    json_decref(ch->signatures);
    free(ch);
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
    struct channel_target target;
    bool is_recorded; /* is `history` written? */
    struct history_update history;
    struct list node;      /* in node_channels.changes */
    bool is_image_deleted; /* since the change began */
    uint64_t *revision;
    const struct kv_receipt *receipt; /* or NULL */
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
    else if (e == ERR_CONFLICT || e == ERR_EXISTS)
        e = ERR_MISMATCH;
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
    command.condition = x->target.revision != 0 ? KV_REVISION : KV_ABSENT;
    command.revision = x->target.revision;
    receipt_write(x->consensus, x->receipt, &command, WRITE_MS, on_agreed, x);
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

/* Returns NULL if memory runs out. */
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

/* The note of a receipt is a history with only this move. */
static json_t *format_note(const struct history_update *u)
{
    return channel_history_format(&(struct channel_history){
        .moves = {u->move}, .len = 1, .previous = u->left});
}

void node_channels_record(struct node_channels *ch, const char *name,
                          const char *channel, const struct kv_receipt *receipt,
                          catalogue_done_fn *done, void *arg)
{
    struct channel_history note;
    struct history_update u;

    channel_history_parse(receipt->note, &note);
    if (note.len == 0) {
        done(ERR_OK, arg);
        return;
    }
    history_prepare(ch->catalogue, name, channel, "", &note.moves[0].by, &u);
    u.move = note.moves[0];
    u.move.revision = receipt->revision;
    u.left = note.previous;
    history_write(node_kv_consensus(ch->kv), &u, done, arg);
}

void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const struct channel_mover *by,
                       struct channel_target *target,
                       struct kv_receipt *receipt, catalogue_done_fn *done,
                       void *arg)
{
    struct channel_change *x;
    enum err e;

    inherit_last_signed(catalogue_get_channel(ch->catalogue, name, channel),
                        target);
    if (!node_channels_use_raft(ch)) {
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
    if (receipt != NULL)
        receipt_set_note(receipt,
                         x->is_recorded ? format_note(&x->history) : NULL);
    x->receipt = receipt;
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

/* A remaining channel points to a version that has not arrived yet, and needs its history. */
void node_channels_note_deletion(struct node_channels *ch, const char *name,
                                 const char *version)
{
    if (!is_only_version(ch->catalogue, name, version) ||
        catalogue_next_channel_name(ch->catalogue, name, &(size_t){0}) != NULL)
        return;
    LIST_FOREACH (it, tmp, &ch->changes) {
        struct channel_change *x = LIST_ENTRY(it, struct channel_change, node);

        x->is_image_deleted |= x->is_recorded && strcmp(x->name, name) == 0;
    }
    histories_delete(node_kv_consensus(ch->kv), name);
}
