#include "server/node/name_search.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "peers/newest.h"
#include "server/node/membership.h"
#include "server/node/node.h"
#include "store/store.h"
#include "store/versions.h"

struct name_search {
    struct node *node;
    char name[STORE_NAME_MAX + 1];
    struct name_offer *offers;
    size_t len, cap;
    struct lookup_missing *missing;
    struct name_result result;
    enum err err;
    name_result_fn *done;
    void *arg;
    bool has_owner;
    struct node_id owner;
    /* The search only learns the version of `content`, which was found under another name. */
    bool is_follow_up;
    struct hash content;
    bool has_latest;
    struct store_seen latest; /* see store_get_latest() */
    bool has_removal;
    struct name_removal removal; /* as reported by the owner of `latest` */
};

static bool start_search(const struct name_search *config, const char *name);

const char *name_state_text(enum name_state s)
{
    static const char *const texts[] = {
#define NAME_STATE_TEXT(name, text) [NAME_STATE_##name] = (text),
        NAME_STATES(NAME_STATE_TEXT)
#undef NAME_STATE_TEXT
    };

    return texts[s];
}

/* ---- the result ---------------------------------------------------------*/

static bool is_self(const struct name_search *s, const struct node_id *id)
{
    return node_id_equal(id, &s->node->key.id);
}

static bool is_offline(const struct name_search *s, const struct node_id *id)
{
    for (size_t i = 0; i < s->result.missing_len; i++)
        if (node_id_equal(&s->missing[i].id, id))
            return true;
    return !is_self(s, id) &&
           (s->node->quic == NULL || !node_is_online(s->node, id));
}

static void add_holder(const struct name_search *s, const struct node_id *id,
                       struct peers_match *m)
{
    const struct peer *p;

    if (is_self(s, id) || s->node->quic == NULL ||
        m->peers_len == PEERS_MATCH_MAX_PEERS)
        return;
    for (size_t i = 0; i < m->peers_len; i++)
        if (node_id_equal(&m->peers[i].id, id))
            return;
    p = peers_get(s->node->peers, id);
    if (p != NULL && p->state == PEER_CONNECTED)
        m->peers[m->peers_len].at = p->remote;
    m->peers[m->peers_len++].id = *id;
}

/* Has the owner removed the latest version, or a later one, on purpose? Two conversions of the same
 * time from the owner's clock can differ by the duration of a search. */
static bool is_latest_removed(const struct name_search *s)
{
    uint64_t tolerance_ms =
        hash_equal(&s->removal.hash, &s->latest.hash) ? NAME_SEARCH_MS : 0;

    return s->has_removal && s->removal.added_ms != 0 &&
           s->removal.added_ms + tolerance_ms >= s->latest.version.added_ms;
}

/* Is `o` older than a version that has disappeared without a removal? Content that is added again
 * has a new time, so it is not. The time of a copy without an owner proves nothing. */
static bool is_reverted(const struct name_search *s, const struct name_offer *o)
{
    const struct name_version *latest = &s->latest.version;

    if (!s->has_latest || hash_equal(&o->hash, &s->latest.hash) ||
        (o->version.origin != NAME_OWN && o->version.origin != NAME_SEEN) ||
        o->version.added_ms >= latest->added_ms ||
        latest->added_ms > clock_wall_ms() || is_latest_removed(s))
        return false;
    /* If the owner still has the version, only a clock has changed. */
    for (size_t i = 0; i < s->len; i++)
        if (s->offers[i].version.origin == NAME_OWN &&
            hash_equal(&s->offers[i].hash, &s->latest.hash) &&
            node_id_equal(&s->offers[i].node, &latest->owner))
            return false;
    return true;
}

static enum name_state find_state(const struct name_search *s,
                                  const struct name_offer *o)
{
    if (o->version.origin == NAME_SEEN && o->is_owner_offline)
        return NAME_STATE_OWNER_OFFLINE;
    if (is_reverted(s, o))
        return NAME_STATE_REMOVED;
    if (!s->has_owner && s->result.missing_len > 0)
        return NAME_STATE_INCOMPLETE;
    return o->version.origin == NAME_SEEN ? NAME_STATE_REMOVED
                                          : NAME_STATE_CURRENT;
}

/* This node's offers are in the order of their places, so the first one is its latest version. */
static void compare_own(const struct name_search *s, struct newest_name *newest)
{
    for (size_t i = 0; i < s->len; i++) {
        const struct name_offer *o = &s->offers[i];

        if (is_self(s, &o->node) && o->version.origin == NAME_OWN &&
            !version_is_inherited(&o->version)) {
            newest->own_hash = o->hash;
            newest->replaces_own =
                !(newest->has_owner && is_self(s, &newest->owner)) &&
                !hash_equal(&o->hash, &newest->match.hash);
            return;
        }
    }
}

static void describe_newest(const struct name_search *s,
                            const struct name_offer *o, struct newest_name *out)
{
    const struct name_version *v = &o->version;

    *out = (struct newest_name){
        .match = {.hash = o->hash,
                  .is_sequence = o->is_sequence,
                  .size = o->size},
        .state = find_state(s, o),
        .has_newer = is_reverted(s, o),
        .newer_owner = s->latest.version.owner,
        .newer_hash = s->latest.hash,
        .has_owner = v->origin == NAME_OWN || v->origin == NAME_SEEN,
        .owner = v->origin == NAME_SEEN ? v->owner : o->node,
        .added_ms = min_u64(v->added_ms, clock_wall_ms())};
    snprintf(out->match.name, sizeof out->match.name, "%s", s->name);
    add_holder(s, &o->node, &out->match);
    for (size_t i = 0; i < s->len; i++) {
        const struct name_offer *other = &s->offers[i];

        if (hash_equal(&other->hash, &o->hash)) {
            add_holder(s, &other->node, &out->match);
            if (out->added_ms == 0)
                out->added_ms = other->version.added_ms;
        }
        if (out->rivals_len < NAME_RIVALS_MAX &&
            newest_is_rival(&s->offers[i], o))
            out->rivals[out->rivals_len++] = other->node;
    }
}

static void save_newest(const struct name_search *s,
                        const struct newest_name *newest, bool is_inherited)
{
    struct store_seen seen = {
        .hash = newest->match.hash,
        .is_sequence = newest->match.is_sequence,
        .version = {NAME_SEEN, newest->added_ms, newest->owner}};
    bool is_foreign = newest->has_owner && !is_self(s, &newest->owner);

    if (s->node->quic == NULL)
        return;
    /* A row that is not written for a day may be deleted, so the newer version is saved again. */
    if (!s->is_follow_up && (is_foreign || newest->has_newer))
        store_set_latest(s->node->store, s->name,
                         s->has_owner ? &s->owner : NULL,
                         newest->has_newer ? &s->latest : &seen);
    /* A copy must not attribute an inherited version to its holder. */
    if (is_foreign && !s->has_owner && !is_inherited)
        store_set_seen(s->node->store, s->name, &seen);
}

/* Content that is fetched by a tag also arrives with its file name. Without a version under that
 * name, the copy would lose against older ones as soon as its owner is offline. */
static void follow_file_name(const struct name_search *s,
                             const struct newest_name *newest)
{
    const struct name_search config = {
        .node = s->node, .is_follow_up = true, .content = newest->match.hash};

    if (s->is_follow_up || s->node->quic == NULL)
        return;
    for (size_t i = 0; i < s->result.found_len; i++) {
        const struct peers_match *m = &s->result.found[i];

        if (hash_equal(&m->hash, &config.content) && m->name[0] != '\0' &&
            strcmp(m->name, s->name) != 0)
            (void)start_search(&config, m->name);
    }
}

/* A follow-up chooses between its content and the version that this node has saved before. The
 * owner may have a newer one, but this node is not about to fetch it. */
static void drop_other_content(struct name_search *s)
{
    struct hash saved = s->content;
    size_t len = 0;

    for (size_t i = 0; i < s->len; i++)
        if (is_self(s, &s->offers[i].node) &&
            s->offers[i].version.origin == NAME_SEEN)
            saved = s->offers[i].hash;
    for (size_t i = 0; i < s->len; i++)
        if (hash_equal(&s->offers[i].hash, &s->content) ||
            hash_equal(&s->offers[i].hash, &saved))
            s->offers[len++] = s->offers[i];
    s->len = len;
}

static bool is_from_owner(const struct name_offer *o,
                          const struct node_id *owner)
{
    if (o->version.origin == NAME_SEEN)
        return node_id_equal(&o->version.owner, owner);
    return o->version.origin != NAME_COPY && node_id_equal(&o->node, owner);
}

/* Moves the offers that may be chosen to the front, and returns their number. The other offers
 * remain as sources of the same content. */
static size_t select_candidates(struct name_search *s)
{
    size_t len = 0;

    if (!s->has_owner)
        return s->len;
    for (size_t i = 0; i < s->len; i++) {
        struct name_offer offer = s->offers[i];

        if (is_from_owner(&offer, &s->owner)) {
            s->offers[i] = s->offers[len];
            s->offers[len++] = offer;
        }
    }
    return len;
}

static void end_search(struct name_search *s)
{
    const struct name_offer *chosen;
    struct newest_name newest;
    enum err e;

    if (s->is_follow_up)
        drop_other_content(s);
    for (struct name_offer *o = s->offers; o != NULL && o < s->offers + s->len;
         o++) {
        /* The holder of an inherited version stands in for its owner, unless an owner is requested. */
        if (version_is_inherited(&o->version))
            o->version.origin = s->has_owner ? NAME_COPY : NAME_OWN;
        o->is_owner_offline =
            o->version.origin == NAME_SEEN && is_offline(s, &o->version.owner);
    }
    e = s->err == ERR_OK
            ? newest_choose(s->offers, select_candidates(s), &chosen)
            : s->err;
    if (e == ERR_OK) {
        bool is_inherited = version_is_inherited(&chosen->version);

        describe_newest(s, chosen, &newest);
        s->result.newest = &newest;
        save_newest(s, &newest, is_inherited);
        newest.has_owner &= !is_inherited;
    }
    if (e == ERR_OK && !s->has_owner) {
        compare_own(s, &newest);
        follow_file_name(s, &newest);
    }
    if (s->done != NULL)
        s->done(s->err, s->err == ERR_OK ? &s->result : NULL, s->arg);
    free(s->offers);
    free(s->missing);
    free(s);
}

/* ---- the offers ---------------------------------------------------------*/

static void add_offer(const struct name_offer *offer, void *arg)
{
    struct name_search *s = arg;

    if (ARRAY_GROW(s->offers, s->len, s->cap) == ERR_OK)
        s->offers[s->len++] = *offer;
    else
        s->err = ERR_NOMEM;
}

static void on_removal(const struct name_removal *removal, void *arg)
{
    struct name_search *s = arg;

    if (s->has_latest &&
        node_id_equal(&removal->node, &s->latest.version.owner)) {
        s->has_removal = true;
        s->removal = *removal;
    }
}

static void on_missing(const struct lookup_missing *at, size_t len, void *arg)
{
    struct name_search *s = arg;

    if (len == 0)
        return;
    s->missing = calloc(len, sizeof *at);
    if (s->missing == NULL) {
        s->err = ERR_NOMEM;
        return;
    }
    s->result.missing = memcpy(s->missing, at, len * sizeof *at);
    s->result.missing_len = len;
}

static void on_found(const struct peers_match *at, size_t len, void *arg)
{
    struct name_search *s = arg;

    s->result.has_asked = true;
    s->result.found = at;
    s->result.found_len = len;
    end_search(s);
}

/* A search with other parameters may have saved only the seen version. */
static void note_seen(struct name_search *s, const struct store_match *m)
{
    if (m->version.origin != NAME_SEEN || version_is_inherited(&m->version) ||
        (s->has_owner && !node_id_equal(&m->version.owner, &s->owner)) ||
        (s->has_latest && s->latest.version.added_ms >= m->version.added_ms))
        return;
    s->has_latest = true;
    s->latest = (struct store_seen){.hash = m->item.hash,
                                    .is_sequence = m->item.is_sequence,
                                    .version = m->version};
}

static void on_resolved(enum err e, enum store_level level,
                        const struct store_match *matches, size_t len,
                        void *arg)
{
    static const struct peers_search search = {.options.reach = LOOKUP_ALL,
                                               .missing = on_missing,
                                               .offer = add_offer,
                                               .removal = on_removal};
    struct name_search *s = arg;
    struct node *n = s->node;
    bool is_name = level != STORE_LEVEL_HASH && level != STORE_LEVEL_DIGITS;

    s->err = e;
    for (size_t i = 0; is_name && i < len; i++) {
        const struct store_item *item = &matches[i].item;

        note_seen(s, &matches[i]);
        /* A tag may be set before its blob arrives. */
        if (item->complete || level == STORE_LEVEL_TAG)
            add_offer(&(struct name_offer){.node = n->key.id,
                                           .place = i,
                                           .hash = item->hash,
                                           .is_sequence = item->is_sequence,
                                           .size = item->size,
                                           .version = matches[i].version},
                      s);
    }
    if (s->err == ERR_OK && is_name && n->quic != NULL && node_has_cluster(n) &&
        store_name_is_valid(s->name, strlen(s->name)))
        peers_search_name(n->peers, s->name, &search, NAME_SEARCH_MS, on_found,
                          s);
    else
        end_search(s);
}

static void on_latest(const struct store_seen *latest, void *arg)
{
    struct name_search *s = arg;

    s->has_latest = latest != NULL;
    if (latest != NULL)
        s->latest = *latest;
    store_resolve_seen(s->node->store, s->name, on_resolved, s);
}

/* False: out of memory. */
static bool start_search(const struct name_search *config, const char *name)
{
    struct name_search *s = malloc(sizeof *s);

    if (s == NULL)
        return false;
    *s = *config;
    snprintf(s->name, sizeof s->name, "%s", name);
    store_get_latest(s->node->store, s->name, s->has_owner ? &s->owner : NULL,
                     on_latest, s);
    return true;
}

void name_search_start(struct node *n, const char *name,
                       const struct node_id *owner, name_result_fn *done,
                       void *arg)
{
    struct name_search config = {
        .node = n, .done = done, .arg = arg, .has_owner = owner != NULL};

    if (owner != NULL)
        config.owner = *owner;
    if (!start_search(&config, name) && done != NULL)
        done(ERR_NOMEM, NULL, arg);
}
