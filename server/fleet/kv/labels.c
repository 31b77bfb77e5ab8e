#include "server/fleet/kv/labels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "base/map.h"
#include "server/fleet/kv/follow.h"
#include "server/fleet/kv/kv.h"
#include "server/node/node.h"

#define PREFIX KV_OWN_PREFIX "labels/"
#define KEYS_MAX 4096
#define WRITE_MS 5000
/* The key of a new member can reach the leader before the member list does. */
#define CLEANUP_MS 60000

struct label_key {
    uint64_t revision;
    char changes[];
};

struct label_keys {
    struct label_keys_config cfg;
    struct kv_follow *keys;
    struct map current; /* node id -> struct label_key */
    struct map next;    /* replaces `current` after a complete read */
    bool is_incomplete; /* memory ran out during the latest read */
    uint64_t cleanup_ms;
};

void label_keys_format(const struct node_id *node,
                       char out[static KV_KEY_MAX + 1])
{
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(node, id);
    snprintf(out, KV_KEY_MAX + 1, PREFIX "%s", id);
}

const char *label_keys_find(const struct label_keys *k,
                            const struct node_id *node)
{
    const struct label_key *key = map_get(&k->current, node);

    return key != NULL ? key->changes : "";
}

/* After a start, the local keys pass through earlier states, which must not replace the file. */
static void apply_own_key(struct label_keys *k)
{
    struct node *n = k->cfg.node;
    const char *changes = label_keys_find(k, &n->key.id);

    if (strcmp(changes, n->labels.changes) != 0 && !k->is_incomplete &&
        kv_follow_is_current(k->keys) &&
        node_labels_change(n, changes) == ERR_OK)
        k->cfg.changed(k->cfg.arg);
}

static void reset_map(struct map *keys)
{
    void *key;

    for (size_t it = 0; (key = map_next(keys, &it, NULL)) != NULL;)
        free(key);
    map_clear(keys);
    map_init(keys, NODE_ID_LEN, KEYS_MAX);
}

static void begin_keys(void *arg)
{
    struct label_keys *k = arg;

    reset_map(&k->next);
    k->is_incomplete = false;
}

static void take_key(const struct kv_entry *e, void *arg)
{
    struct label_keys *k = arg;
    struct label_key *key;
    struct node_id id;
    enum err err;

    if (node_id_parse_n((const char *)e->key.ptr + strlen(PREFIX),
                        e->key.len - strlen(PREFIX), &id, NULL) != ERR_OK ||
        e->value.len == 0 || !label_changes_are_valid(e->value) ||
        map_get(&k->next, &id) != NULL)
        return;
    key = calloc(1, sizeof *key + e->value.len + 1);
    err = key != NULL ? map_set(&k->next, &id, key) : ERR_NOMEM;
    if (err != ERR_OK) {
        k->is_incomplete |= err == ERR_NOMEM;
        free(key);
        return;
    }
    key->revision = e->revision;
    memcpy(key->changes, e->value.ptr, e->value.len);
}

static void end_keys(void *arg)
{
    struct label_keys *k = arg;

    reset_map(&k->current);
    k->current = k->next;
    map_init(&k->next, NODE_ID_LEN, KEYS_MAX);
    k->cleanup_ms = loop_now_ms(k->cfg.node->loop) + CLEANUP_MS;
    if (k->keys != NULL)
        apply_own_key(k);
}

static void ignore_result(enum err e, const struct consensus_result *r,
                          struct slice entries, void *arg)
{
}

static void delete_former_members(struct label_keys *k)
{
    struct consensus *consensus = node_kv_consensus(k->cfg.kv);
    const struct label_key *key;
    char name[KV_KEY_MAX + 1];
    const void *node;

    for (size_t it = 0; (key = map_next(&k->current, &it, &node)) != NULL;) {
        if (node_is_member(k->cfg.node, node))
            continue;
        label_keys_format(node, name);
        consensus_write(consensus,
                        &(struct kv_command){.kind = KV_DELETE,
                                             .key = slice_of_string(name),
                                             .condition = KV_REVISION,
                                             .revision = key->revision},
                        CLEANUP_MS, ignore_result, NULL);
    }
}

/* Put `defaults` below `changes`, if the result is valid. */
static enum err add_defaults(char changes[static LABEL_CHANGES_MAX + 1],
                             const char *defaults)
{
    struct buf all;
    enum err e;

    buf_init(&all, SIZE_MAX);
    e = label_changes_apply(defaults, changes, true, &all);
    if (e == ERR_OK &&
        label_changes_are_valid((struct slice){all.ptr, all.len - 1}))
        memcpy(changes, all.ptr, all.len);
    buf_clear(&all);
    return e;
}

bool label_keys_inherit(struct label_keys *k, const struct node_id *from,
                        const struct node_id *to, const char *labels)
{
    const struct label_key *key = map_get(&k->current, to);
    char changes[LABEL_CHANGES_MAX + 1], name[KV_KEY_MAX + 1];

    snprintf(changes, sizeof changes, "%s", label_keys_find(k, to));
    if (k->is_incomplete || !kv_follow_is_current(k->keys) ||
        add_defaults(changes, label_keys_find(k, from)) != ERR_OK ||
        add_defaults(changes, labels) != ERR_OK)
        return false;
    if (strcmp(changes, label_keys_find(k, to)) == 0)
        return true;
    label_keys_format(to, name);
    consensus_write(
        node_kv_consensus(k->cfg.kv),
        &(struct kv_command){.kind = KV_PUT,
                             .key = slice_of_string(name),
                             .value = slice_of_string(changes),
                             .condition = key != NULL ? KV_REVISION : KV_ABSENT,
                             .revision = key != NULL ? key->revision : 0},
        WRITE_MS, ignore_result, NULL);
    return false;
}

void label_keys_tick(struct label_keys *k)
{
    uint64_t now = loop_now_ms(k->cfg.node->loop);

    apply_own_key(k);
    if (now < k->cleanup_ms)
        return;
    k->cleanup_ms = now + CLEANUP_MS;
    if (node_kv_is_leader(k->cfg.kv))
        delete_former_members(k);
}

enum err label_keys_new(const struct label_keys_config *cfg,
                        struct label_keys **out)
{
    struct label_keys *k = calloc(1, sizeof *k);
    enum err e;

    if (k == NULL)
        return ERR_NOMEM;
    k->cfg = *cfg;
    map_init(&k->current, NODE_ID_LEN, KEYS_MAX);
    map_init(&k->next, NODE_ID_LEN, KEYS_MAX);
    e = kv_follow_new(&(struct kv_follow_config){.kv = cfg->kv,
                                                 .prefix = PREFIX,
                                                 .begin = begin_keys,
                                                 .take = take_key,
                                                 .end = end_keys,
                                                 .arg = k},
                      &k->keys);
    if (e == ERR_OK)
        *out = k;
    else
        label_keys_free(k);
    return e;
}

void label_keys_free(struct label_keys *k)
{
    if (k == NULL)
        return;
    kv_follow_free(k->keys);
    reset_map(&k->current);
    reset_map(&k->next);
    free(k);
}
