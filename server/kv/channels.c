#include "server/kv/channels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/kv/follow.h"
#include "server/kv/kv.h"
#include "server/kv/walk.h"

#define PREFIX "firn/channels/"
#define KEY_SIZE (sizeof PREFIX + 2 * IMAGE_NAME_SIZE)
#define WRITE_MS 10000
#define READ_MS 5000

struct node_channels {
    struct node_kv *kv;
    struct catalogue *catalogue;
    struct kv_follow *keys;
};

/* ---- from the keys into the catalogue -------------------------------------*/

static enum err agree(struct catalogue *c, const struct kv_entry *e)
{
    char key[KEY_SIZE], version[IMAGE_NAME_SIZE], *name, *channel;

    if (e->key.len >= sizeof key || e->value.len >= sizeof version)
        return ERR_INVALID;
    snprintf(key, sizeof key, "%.*s", (int)e->key.len,
             (const char *)e->key.ptr);
    snprintf(version, sizeof version, "%.*s", (int)e->value.len,
             e->value.len > 0 ? (const char *)e->value.ptr : "");
    name = key + strlen(PREFIX);
    channel = strchr(name, '/');
    if (channel == NULL)
        return ERR_INVALID;
    *channel++ = '\0';
    return catalogue_agree(c, name, channel, version);
}

/* If memory runs out, the catalogue's own entry for the channel stays in effect. */
static void take_key(const struct kv_entry *e, void *arg)
{
    (void)!agree(((struct node_channels *)arg)->catalogue, e);
}

static void end_keys(void *arg)
{
    catalogue_agreed(((struct node_channels *)arg)->catalogue);
}

enum err node_channels_new(struct node_kv *kv, struct catalogue *c,
                           struct node_channels **out)
{
    struct node_channels *ch = calloc(1, sizeof *ch);
    struct kv_follow_config keys = {.kv = kv,
                                    .prefix = PREFIX,
                                    .take = take_key,
                                    .end = end_keys,
                                    .arg = ch};
    enum err e = ERR_NOMEM;

    if (ch != NULL) {
        *ch = (struct node_channels){.kv = kv, .catalogue = c};
        e = kv_follow_new(&keys, &ch->keys);
    }
    if (e != ERR_OK) {
        free(ch);
        return e;
    }
    *out = ch;
    return ERR_OK;
}

void node_channels_free(struct node_channels *ch)
{
    if (ch == NULL)
        return;
    kv_follow_free(ch->keys);
    free(ch);
}

/* ---- reading from the leader ----------------------------------------------*/

struct channel_read {
    struct kv_walk walk;
    struct catalogue *catalogue;
    enum err err;
    catalogue_done_fn *done;
    void *arg;
};

static bool refresh_channel(struct kv_walk *w, const struct kv_entry *entry)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);

    if (agree(x->catalogue, entry) == ERR_NOMEM)
        x->err = ERR_NOMEM;
    return true;
}

static void end_refresh(struct kv_walk *w, enum err e)
{
    struct channel_read *x = LIST_ENTRY(w, struct channel_read, walk);

    x->done(e != ERR_OK ? e : x->err, x->arg);
    free(x);
}

void node_channels_refresh(struct node_channels *ch, const char *name,
                           catalogue_done_fn *done, void *arg)
{
    struct consensus_info info;
    struct channel_read *x = NULL;

    consensus_get_info(node_kv_consensus(ch->kv), &info);
    if (info.state != CONSENSUS_NONE)
        x = malloc(sizeof *x);
    if (x == NULL) {
        done(info.state == CONSENSUS_NONE ? ERR_OK : ERR_NOMEM, arg);
        return;
    }
    *x = (struct channel_read){.walk = {.source = KV_WALK_LEADER,
                                        .timeout_ms = READ_MS,
                                        .visit = refresh_channel,
                                        .done = end_refresh},
                               .catalogue = ch->catalogue,
                               .done = done,
                               .arg = arg};
    snprintf(x->walk.prefix, sizeof x->walk.prefix, PREFIX "%s/", name);
    kv_walk_start(&x->walk, node_kv_consensus(ch->kv));
}

struct channel_get {
    struct node_kv *kv;
    struct catalogue *catalogue;
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    bool may_be_stale;
    struct channel_state *out;
    catalogue_done_fn *done;
    void *arg;
};

static void get_local(struct catalogue *c, const char *name,
                      const char *channel, struct channel_state *out)
{
    bool is_fixed;
    const struct image *im = catalogue_find(c, name, channel, &is_fixed);

    out->revision = 0;
    snprintf(out->version, sizeof out->version, "%s",
             im != NULL && !is_fixed ? im->version : "");
}

static void take_state(const struct channel_get *x, const struct kv_entry *e,
                       uint64_t read_revision)
{
    struct channel_state now = {.revision = e->revision};

    if (e->value.len > 0 && e->value.len < sizeof now.version)
        memcpy(now.version, e->value.ptr, e->value.len);
    if (!image_name_is_valid(now.version))
        now.version[0] = '\0';
    /* Later requests to this node must not see an older version than this one did. */
    if (strcmp(now.version, x->out->version) != 0 &&
        read_revision >= node_kv_revision(x->kv))
        (void)!agree(x->catalogue, e);
    *x->out = now;
}

static void on_channel(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
    struct channel_get *x = arg;
    struct kv_entry entry;

    if (e != ERR_CLOSED && (e == ERR_OK || x->may_be_stale)) {
        get_local(x->catalogue, x->name, x->channel, x->out);
        if (e == ERR_OK && consensus_next_entry(&entries, &entry))
            take_state(x, &entry, r->revision);
        e = ERR_OK;
    }
    x->done(e, x->arg);
    free(x);
}

static struct slice channel_key(const char *name, const char *channel,
                                char key[static KEY_SIZE])
{
    int len = snprintf(key, KEY_SIZE, PREFIX "%s/%s", name, channel);

    return (struct slice){(const uint8_t *)key, (size_t)len};
}

void node_channels_get(struct node_channels *ch, const char *name,
                       const char *channel, bool may_be_stale,
                       struct channel_state *out, catalogue_done_fn *done,
                       void *arg)
{
    const struct consensus_query q = {.is_strong = true};
    struct consensus_info info;
    struct channel_get *x;
    char key[KEY_SIZE];

    consensus_get_info(node_kv_consensus(ch->kv), &info);
    if (info.state == CONSENSUS_NONE || (may_be_stale && !info.has_leader)) {
        get_local(ch->catalogue, name, channel, out);
        done(ERR_OK, arg);
        return;
    }
    x = malloc(sizeof *x);
    if (x == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    *x = (struct channel_get){.kv = ch->kv,
                              .catalogue = ch->catalogue,
                              .may_be_stale = may_be_stale,
                              .out = out,
                              .done = done,
                              .arg = arg};
    snprintf(x->name, sizeof x->name, "%s", name);
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    consensus_read(node_kv_consensus(ch->kv), &q,
                   channel_key(name, channel, key), slice_of_string(""),
                   may_be_stale ? KV_STALE_AFTER_MS : READ_MS, on_channel, x);
}

/* ---- changes --------------------------------------------------------------*/

struct channel_change {
    struct catalogue *catalogue;
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    char version[IMAGE_NAME_SIZE]; /* "": delete the channel */
    struct channel_state *state;
    catalogue_done_fn *done;
    void *arg;
};

/* The key is already committed, so a failure to write the catalogue entry is not an error. */
static void on_entry(enum err e, void *arg)
{
    struct channel_change *x = arg;

    x->done(e == ERR_CLOSED ? e : ERR_OK, x->arg);
    free(x);
}

static void on_agreed(enum err e, const struct consensus_result *r,
                      struct slice entries, void *arg)
{
    struct channel_change *x = arg;

    /* Translate the error, because the caller expects the catalogue's error codes. */
    if (e == ERR_RANGE || e == ERR_PARSE)
        e = ERR_TIMEOUT;
    else if (e == ERR_UNSUPPORTED)
        e = ERR_NOT_FOUND;
    else if (e == ERR_CONFLICT)
        e = ERR_MISMATCH;
    if (e != ERR_OK) {
        x->done(e, x->arg);
        free(x);
        return;
    }
    x->state->revision = r->key_revision;
    if (*x->version != '\0')
        (void)!catalogue_agree(x->catalogue, x->name, x->channel, x->version);
    catalogue_set_channel(x->catalogue, x->name, x->channel,
                          *x->version != '\0' ? x->version : NULL, on_entry, x);
}

/* `revision` is that which the key must have; NULL: any. */
static void write_key(const struct node_channels *ch, const char *name,
                      const char *channel, const char *version,
                      const uint64_t *revision, consensus_done_fn *done,
                      void *arg)
{
    char key[KEY_SIZE];
    struct kv_command command = {.kind = KV_PUT,
                                 .key = channel_key(name, channel, key),
                                 .value = slice_of_string(version)};

    if (revision != NULL) {
        command.condition = *revision != 0 ? KV_REVISION : KV_ABSENT;
        command.revision = *revision;
    }
    consensus_write(node_kv_consensus(ch->kv), &command, WRITE_MS, done, arg);
}

void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const char *version,
                       bool is_conditional, struct channel_state *state,
                       catalogue_done_fn *done, void *arg)
{
    struct consensus_info info;
    struct channel_change *x;
    enum err e;

    snprintf(state->version, sizeof state->version, "%s",
             version != NULL ? version : "");
    consensus_get_info(node_kv_consensus(ch->kv), &info);
    if (info.state == CONSENSUS_NONE) {
        catalogue_set_channel(ch->catalogue, name, channel, version, done, arg);
        return;
    }
    e = catalogue_check_channel(ch->catalogue, name, channel, version);
    x = e == ERR_OK ? calloc(1, sizeof *x) : NULL;
    if (x == NULL) {
        done(e == ERR_OK ? ERR_NOMEM : e, arg);
        return;
    }
    *x = (struct channel_change){
        .catalogue = ch->catalogue, .state = state, .done = done, .arg = arg};
    snprintf(x->name, sizeof x->name, "%s", name);
    snprintf(x->channel, sizeof x->channel, "%s", channel);
    snprintf(x->version, sizeof x->version, "%s",
             version != NULL ? version : "");
    write_key(ch, x->name, x->channel, x->version,
              is_conditional ? &state->revision : NULL, on_agreed, x);
}

static void on_dropped(enum err e, const struct consensus_result *r,
                       struct slice entries, void *arg)
{
}

void node_channels_drop(struct node_channels *ch, const char *name,
                        const char *version)
{
    struct image im = {0};
    const char *channel;
    size_t it = 0;

    snprintf(im.name, sizeof im.name, "%s", name);
    snprintf(im.version, sizeof im.version, "%s", version);
    while ((channel = catalogue_next_channel(ch->catalogue, &it, &im)) != NULL)
        write_key(ch, name, channel, "", NULL, on_dropped, NULL);
}
