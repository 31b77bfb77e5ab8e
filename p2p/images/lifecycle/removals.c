#include "images/lifecycle/removals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "images/catalogue_int.h"

static void format_key(const char *prefix, const struct removal_id *id,
                       char out[static CATALOGUE_KEY_MAX + 1])
{
    char hash[HASH_TEXT_SIZE];

    hash_format(&id->hash, hash);
    snprintf(out, CATALOGUE_KEY_MAX + 1, "%s%s/%s/%s/", prefix, id->name,
             id->version, hash);
}

static struct removal_id id_of(const struct image *im)
{
    struct removal_id id = {.hash = im->hash};

    memcpy(id.name, im->name, sizeof id.name);
    memcpy(id.version, im->version, sizeof id.version);
    return id;
}

static const struct catalogue_record *find_record(const struct catalogue *c,
                                                  const struct removal_id *id)
{
    char key[CATALOGUE_KEY_MAX + 1];
    struct hash key_hash;

    format_key(REMOVAL_KEY, id, key);
    hash_map_key(key, strlen(key), &key_hash);
    return map_get(&c->by_key, &key_hash);
}

/* The caller releases the result, which may be NULL. */
static json_t *load_value(const struct catalogue *c,
                          const struct removal_id *id)
{
    const struct catalogue_record *r = find_record(c, id);

    return r != NULL && r->is_read ? json_loads(r->json, 0, NULL) : NULL;
}

static void log_failure(enum err e, void *arg)
{
    if (e != ERR_OK && e != ERR_CLOSED && e != ERR_MISMATCH)
        log_warn(LOG_IMAGES,
                 "cannot write an entry for an unconfirmed deletion: %s",
                 err_text(e));
}

static void write_object(struct catalogue *c, const char *key,
                         const json_t *value, catalogue_done_fn *done,
                         void *arg)
{
    char *text = json_is_object(value) ? json_dumps(value, JSON_COMPACT) : NULL;

    if (text != NULL)
        catalogue_write(c, key, text, done, arg);
    else
        done(json_is_object(value) ? ERR_NOMEM : ERR_CORRUPT, arg);
    free(text);
}

/* The value of the version's entry, or NULL if memory runs out. */
static json_t *format_image(const struct image *im)
{
    json_t *metadata = json_loads(im->json, 0, NULL);

    (void)json_object_del(metadata, "name");
    (void)json_object_del(metadata, "version");
    (void)json_object_del(metadata, "hash");
    if (trust_write_signatures(metadata, im, NULL) &&
        entry_write_default(metadata, im))
        return metadata;
    json_decref(metadata);
    return NULL;
}

static json_t *format_policy(const struct catalogue *c, const struct image *im)
{
    const struct catalogue_record *r = catalogue_policy(c, im);
    struct placement_policy policy;

    if (r == NULL)
        return NULL;
    policy = entry_policy(r);
    return entry_format_policy(&policy);
}

void removal_record(struct catalogue *c, const struct image *im,
                    json_t *refused, const struct node_id *self)
{
    const struct removal_id id = id_of(im);
    char key[CATALOGUE_KEY_MAX + 1], node[NODE_ID_HEX_SIZE];
    json_t *value;

    node_id_hex(self, node);
    value =
        json_pack("{s:o, s:o*, s:O, s:s}", "image", format_image(im), "policy",
                  format_policy(c, im), "refused", refused, "node", node);
    format_key(REMOVAL_KEY, &id, key);
    write_object(c, key, value, log_failure, NULL);
    json_decref(value);
}

bool removal_next(const struct catalogue *c, size_t *it, struct removal_id *out)
{
    while (*it < c->removals.len) {
        const struct catalogue_record *r = c->removals.at[(*it)++];

        if (r->is_own) {
            *out = id_of(&r->image);
            return true;
        }
    }
    return false;
}

/* A move without a recorded hash names whichever content its version has. */
static bool names_content(struct catalogue *c, const struct removal_id *id,
                          const char *version, struct hash promoted)
{
    if (strcmp(version, id->version) != 0)
        return false;
    return hash_equal(&promoted, &(struct hash){0})
               ? catalogue_version(c, id->name, id->version) == NULL
               : hash_equal(&promoted, &id->hash);
}

static bool serves_content(struct catalogue *c, const struct removal_id *id,
                           const struct catalogue_record *r)
{
    const struct channel_target *t = &r->state->target;

    return names_content(c, id, t->version,
                         catalogue_promoted_hash(c, id->name, r->channel, t));
}

/* Does `revisions`, a member of a record's value, have the current revision of the channel? */
static bool is_unmoved(const struct catalogue *c, const struct removal_id *id,
                       const json_t *revisions, const char *channel)
{
    const json_t *revision = json_object_get(revisions, channel);

    return json_is_integer(revision) &&
           (uint64_t)json_integer_value(revision) ==
               catalogue_agreed_revision(c, id->name, channel);
}

static bool was_refused(const struct catalogue *c, const struct removal_id *id,
                        const char *channel)
{
    json_t *value = load_value(c, id);
    bool is_known =
        is_unmoved(c, id, json_object_get(value, "refused"), channel);

    json_decref(value);
    return is_known;
}

/* Under a protected name, other nodes may follow a stored move that this node refuses. */
const char *removal_next_channel(struct catalogue *c,
                                 const struct removal_id *id, size_t *it)
{
    const struct catalogue_record *r;

    while ((r = catalogue_next_channel_of(c, id->name, it)) != NULL) {
        if (serves_content(c, id, r) ||
            (strcmp(r->state->stored, r->state->target.version) != 0 &&
             names_content(c, id, r->state->stored, (struct hash){0}) &&
             !was_refused(c, id, r->channel)))
            return r->channel;
    }
    return NULL;
}

bool catalogue_is_promoted(struct catalogue *c, const struct image *im)
{
    const struct removal_id id = id_of(im);

    return removal_next_channel(c, &id, &(size_t){0}) != NULL;
}

bool catalogue_is_served(struct catalogue *c, const struct image *im)
{
    const struct removal_id id = id_of(im);
    const struct catalogue_record *r;

    for (size_t it = 0;
         (r = catalogue_next_channel_of(c, id.name, &it)) != NULL;)
        if (serves_content(c, &id, r))
            return true;
    return false;
}

const struct catalogue_record *catalogue_removal(const struct catalogue *c,
                                                 const struct image *im)
{
    const struct removal_id id = id_of(im);

    return find_record(c, &id);
}

static void parse_mover(json_t *json, struct channel_mover *out)
{
    const char *kind, *name, *node, *node_name;

    *out = (struct channel_mover){0};
    if (json_unpack(json, "[s, s, s, s]", &kind, &name, &node, &node_name) !=
            0 ||
        node_id_parse(node, &out->node, NULL) != ERR_OK)
        return;
    snprintf(out->kind, sizeof out->kind, "%s", kind);
    snprintf(out->name, sizeof out->name, "%s", name);
    snprintf(out->node_name, sizeof out->node_name, "%s", node_name);
}

bool removal_includes(struct catalogue *c, const struct removal_id *id,
                      const char *channel, struct channel_mover *by)
{
    json_t *value = load_value(c, id);
    bool is_included =
        is_unmoved(c, id, json_object_get(value, "channels"), channel);

    parse_mover(json_object_get(value, "by"), by);
    json_decref(value);
    return is_included;
}

bool removal_is_undone(const struct catalogue *c, const struct removal_id *id)
{
    return catalogue_entry(c, id->name, id->version, &id->hash) != NULL;
}

void removal_undo(struct catalogue *c, const struct removal_id *id,
                  catalogue_done_fn *done, void *arg)
{
    json_t *value = load_value(c, id);
    const json_t *policy = json_object_get(value, "policy");
    char key[CATALOGUE_KEY_MAX + 1];

    snprintf(key, sizeof key, POLICY_KEY "%s/%s/", id->name, id->version);
    if (policy != NULL)
        write_object(c, key, policy, log_failure, NULL);
    format_key(IMAGE_KEY, id, key);
    write_object(c, key, json_object_get(value, "image"), done, arg);
    json_decref(value);
}

void removal_forget(struct catalogue *c, const struct removal_id *id,
                    catalogue_done_fn *done, void *arg)
{
    char key[CATALOGUE_KEY_MAX + 1];

    format_key(REMOVAL_KEY, id, key);
    catalogue_write(c, key, NULL, done, arg);
}
