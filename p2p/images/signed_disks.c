#include "images/signed_disks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"
#include "images/leases.h"

struct signed_disk {
    struct disk_address address;
    struct node_id key;
};

static void make_id(const struct disk_address *a, struct hash *out)
{
    struct hash parts[2] = {a->hash};

    catalogue_version_id(a->name, a->version, &parts[1]);
    hash_bytes(parts, sizeof parts, out);
}

static struct signed_disk *find_disk(const struct signed_disks *s,
                                     const struct disk_address *a)
{
    struct hash id;

    make_id(a, &id);
    return map_get(&s->by_address, &id);
}

static enum err set_key(struct signed_disks *s, const struct disk_address *a,
                        const struct node_id *key)
{
    struct signed_disk *d = find_disk(s, a);
    struct hash id;

    if (d == NULL) {
        d = malloc(sizeof *d);
        make_id(a, &id);
        if (d == NULL || map_set(&s->by_address, &id, d) != ERR_OK) {
            free(d);
            return ERR_NOMEM;
        }
    }
    *d = (struct signed_disk){*a, *key};
    return ERR_OK;
}

void signed_disks_init(struct signed_disks *s, struct catalogue *catalogue)
{
    s->catalogue = catalogue;
    map_init(&s->by_address, HASH_SIZE, SIZE_MAX);
}

void signed_disks_clear(struct signed_disks *s)
{
    void *d;

    for (size_t it = 0; (d = map_next(&s->by_address, &it, NULL)) != NULL;)
        free(d);
    map_clear(&s->by_address);
}

bool signed_disks_trust(const struct signed_disks *s,
                        const struct disk_address *a)
{
    const struct publishers *list = s->catalogue->cfg.publishers;
    const struct signed_disk *d;

    if (!catalogue_protects(s->catalogue, a->name) ||
        catalogue_content(s->catalogue, a->name, a->version, &a->hash) != NULL)
        return true;
    d = find_disk(s, a);
    for (size_t i = 0; d != NULL && i < list->len; i++)
        if (node_id_equal(&list->at[i].key.key, &d->key) &&
            publisher_covers(&list->at[i], STATEMENT_IMAGE, a->name))
            return true;
    return false;
}

bool signed_disks_allow(const struct signed_disks *s,
                        const struct disk_address *a)
{
    const struct catalogue_config *cfg = &s->catalogue->cfg;

    return signed_disks_trust(s, a) ||
           (find_disk(s, a) != NULL && cfg->has_own_overlay != NULL &&
            cfg->has_own_overlay(a->name, a->version, &a->hash, cfg->arg));
}

bool signed_disks_note(struct signed_disks *s, const struct disk_address *a)
{
    const struct signed_disk *d;
    const struct image *im =
        catalogue_protects(s->catalogue, a->name)
            ? catalogue_content(s->catalogue, a->name, a->version, &a->hash)
            : NULL;

    if (im == NULL)
        return false;
    d = find_disk(s, a);
    return (d == NULL || !node_id_equal(&d->key, &im->signer->key.key)) &&
           set_key(s, a, &im->signer->key.key) == ERR_OK;
}

bool signed_disks_prune(struct signed_disks *s,
                        bool (*is_needed)(const struct disk_address *a,
                                          void *arg),
                        void *arg)
{
    size_t len = s->by_address.len;
    const struct signed_disk *d;
    struct hash id;

    for (size_t it = 0; (d = map_next(&s->by_address, &it, NULL)) != NULL;) {
        if (is_needed(&d->address, arg))
            continue;
        make_id(&d->address, &id);
        free(map_remove(&s->by_address, &id));
    }
    return s->by_address.len < len;
}

enum err signed_disks_format(const struct signed_disks *s, struct buf *out)
{
    char hash[HASH_TEXT_SIZE], key[NODE_ID_HEX_SIZE];
    const struct signed_disk *d;
    size_t it = 0;
    enum err e = ERR_OK;

    while (e == ERR_OK && (d = map_next(&s->by_address, &it, NULL)) != NULL) {
        hash_format(&d->address.hash, hash);
        node_id_hex(&d->key, key);
        e = buf_printf(out, SIGNED_DISK_LINE "%s %s %s %s\n", d->address.name,
                       d->address.version, hash, key);
    }
    return e;
}

enum err signed_disks_parse(struct signed_disks *s, char *line)
{
    const char *name = strsep(&line, " "), *version = strsep(&line, " ");
    const char *hash = strsep(&line, " ");
    struct disk_address a = {.has_hash = true};
    struct node_id key;

    if (line == NULL || !image_name_is_valid(name) ||
        !image_name_is_valid(version) || hash_parse(hash, &a.hash) != ERR_OK ||
        node_id_parse(line, &key, NULL) != ERR_OK)
        return ERR_CORRUPT;
    snprintf(a.name, sizeof a.name, "%s", name);
    snprintf(a.version, sizeof a.version, "%s", version);
    return set_key(s, &a, &key);
}
