/* The content that was promoted to each channel, and its precedence in a conflict.
 *
 * The key of a channel in Raft has only a version. The hash comes from the move in the channel's
 * history that has the same revision. */
#include "images/lifecycle/promoted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"

/* The part of a history in Raft that names content. */
struct promotions {
    char name[IMAGE_NAME_SIZE];
    uint64_t key_revision; /* 0: the keys were replaced since */
    bool is_seen;          /* since catalogue_agreed_histories() */
    size_t len;
    struct {
        uint64_t revision;
        struct hash hash;
    } moves[CHANNEL_HISTORY_MAX];
};

static bool is_known(const struct hash *h)
{
    return !hash_equal(h, &(struct hash){0});
}

/* ---- the content of a channel ---------------------------------------------*/

struct hash catalogue_promoted_hash(const struct catalogue *c, const char *name,
                                    const char *channel,
                                    const struct channel_target *t)
{
    const struct promotions *p;
    struct hash id;

    catalogue_version_id(name, channel, &id);
    p = t->revision != 0 ? map_get(&c->promotions, &id) : NULL;
    for (size_t i = 0; p != NULL && i < p->len; i++)
        if (p->moves[i].revision == t->revision && is_known(&p->moves[i].hash))
            return p->moves[i].hash;
    return t->hash;
}

const struct image *catalogue_resolve(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *promoted)
{
    const struct image *im = catalogue_version(c, name, version);

    if (im == NULL)
        return NULL;
    if (is_known(promoted)) /* invariant 12 */
        return hash_equal(&im->hash, promoted) ? im : NULL;
    return im->is_conflict ? NULL : im;
}

static const struct catalogue_record *
find_verified(const struct catalogue *c, const char *name, const char *channel)
{
    char key[CATALOGUE_KEY_MAX + 1];
    struct hash id;

    snprintf(key, sizeof key, CHANNEL_KEY "%s/%s/", name, channel);
    hash_map_key(key, strlen(key), &id);
    return map_get(&c->verified, &id);
}

size_t promoted_list_earlier(const struct catalogue *c, const char *name,
                             const char *channel,
                             struct hash out[static PROMOTED_EARLIER_MAX])
{
    const struct promotions *p;
    struct channel_history h;
    struct hash id;
    size_t len;

    if (catalogue_protects(c, name)) {
        const struct catalogue_record *v = find_verified(c, name, channel);

        out[0] = v != NULL ? v->image.hash : (struct hash){0};
        return is_known(&out[0]);
    }
    catalogue_version_id(name, channel, &id);
    p = map_get(&c->promotions, &id);
    channel_history_read(
        slice_of_string(catalogue_channel_history(c, name, channel)), &h);
    len = p != NULL ? p->len : h.len;
    for (size_t i = 0; i < len; i++)
        out[i] = p != NULL ? p->moves[i].hash : h.moves[i].hash;
    return len;
}

/* ---- conflicts ------------------------------------------------------------*/

static bool is_in_entry_history(const struct catalogue *c, const char *channel,
                                const struct image *im)
{
    struct channel_history h;

    channel_history_read(
        slice_of_string(catalogue_channel_history(c, im->name, channel)), &h);
    for (size_t i = 0; i < h.len; i++)
        if (hash_equal(&h.moves[i].hash, &im->hash))
            return true;
    return false;
}

/* Earlier moves count, so that a version keeps its content when the channel leaves it. */
static enum promotion rank_content(struct catalogue *c, const struct image *im)
{
    enum promotion rank = PROMOTED_NEVER;
    const struct catalogue_record *r;
    const struct promotions *p;

    for (size_t it = 0;
         (r = catalogue_next_channel_of(c, im->name, &it)) != NULL;) {
        struct hash promoted =
            catalogue_promoted_hash(c, im->name, r->channel, &r->state->target);

        if (strcmp(r->image.version, im->version) == 0 &&
            hash_equal(&promoted, &im->hash))
            return PROMOTED_NOW;
        if (is_in_entry_history(c, r->channel, im))
            rank = PROMOTED_EARLIER;
    }
    for (size_t it = 0; (p = map_next(&c->promotions, &it, NULL)) != NULL;)
        for (size_t i = 0; i < p->len && strcmp(p->name, im->name) == 0; i++)
            if (hash_equal(&p->moves[i].hash, &im->hash))
                rank = PROMOTED_EARLIER;
    return rank;
}

void promoted_rank_conflicts(struct catalogue *c, const char *name)
{
    size_t i = index_after(&c->images, name, NULL);

    while (i > 0 && strcmp(c->images.at[i - 1]->image.name, name) == 0) {
        struct catalogue_record *r = c->images.at[--i];
        enum promotion rank;

        if (!r->image.is_conflict || r->is_protected)
            continue;
        rank = rank_content(c, &r->image);
        if (rank == r->promotion)
            continue;
        index_remove(c, r);
        r->promotion = rank;
        index_add(c, r);
        catalogue_touch(c, r);
        i = index_after(&c->images, name, r->image.version);
    }
}

/* ---- the histories in Raft ------------------------------------------------*/

enum err catalogue_agree_history(struct catalogue *c, const char *name,
                                 const char *channel, uint64_t key_revision,
                                 struct slice value)
{
    struct channel_history h;
    struct promotions *p;
    struct hash id;

    if (!image_name_is_valid(name) || !image_name_is_valid(channel))
        return ERR_INVALID;
    catalogue_version_id(name, channel, &id);
    p = map_get(&c->promotions, &id);
    if (p == NULL) {
        p = calloc(1, sizeof *p);
        if (p == NULL || map_set(&c->promotions, &id, p) != ERR_OK) {
            free(p);
            return ERR_NOMEM;
        }
        memcpy(p->name, name, strlen(name) + 1);
    }
    p->is_seen = true;
    if (key_revision <= p->key_revision)
        return ERR_OK;
    channel_history_read(value, &h);
    p->key_revision = key_revision;
    for (p->len = 0; p->len < h.len; p->len++) {
        p->moves[p->len].revision = h.moves[p->len].revision;
        p->moves[p->len].hash = h.moves[p->len].hash;
    }
    promoted_rank_conflicts(c, name);
    return ERR_OK;
}

void catalogue_agreed_histories(struct catalogue *c)
{
    bool has_histories = c->promotions.len > 0;
    struct promotions *p;
    const void *key;

    for (size_t it = 0; (p = map_next(&c->promotions, &it, &key)) != NULL;) {
        struct hash id = *(const struct hash *)key;

        if (p->is_seen) {
            p->is_seen = false;
            continue;
        }
        map_remove(&c->promotions, &id);
        promoted_rank_conflicts(c, p->name);
        free(p);
    }
    if (has_histories && c->cfg.changed != NULL)
        c->cfg.changed(c->cfg.arg);
}

void catalogue_restart_histories(struct catalogue *c)
{
    struct promotions *p;

    for (size_t it = 0; (p = map_next(&c->promotions, &it, NULL)) != NULL;) {
        p->key_revision = 0;
        p->is_seen = false;
    }
}

void promoted_clear(struct catalogue *c)
{
    void *p;

    for (size_t it = 0; (p = map_next(&c->promotions, &it, NULL)) != NULL;)
        free(p);
    map_clear(&c->promotions);
}
