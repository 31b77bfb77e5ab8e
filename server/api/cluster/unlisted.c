#include "server/api/cluster/unlisted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "images/copies.h"
#include "server/api/images/images.h"
#include "server/daemon.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "store/named/hold_kinds.h"

struct former_image {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    uint64_t size;
    json_t *options; /* see image_metadata_options() */
};

enum err unlisted_prepare(struct unlisted_images *u, const struct daemon *d)
{
    char ref[COPIES_REF_SIZE];
    const struct image *im;

    for (size_t it = 0; (im = catalogue_next(d->fleet->images, &it)) != NULL;) {
        struct store_tag tag =
            hold_make_tag(HOLD_IMAGE, im->name, im->version, 0);
        struct former_image *f;

        if (!copies_needs_tag(d->fleet->copies, tag.name) ||
            !copies_find_replica(d->fleet->copies, &im->hash, ref))
            continue;
        if (ARRAY_GROW(u->at, u->len, u->cap) != ERR_OK)
            return ERR_NOMEM;
        f = &u->at[u->len++];
        *f = (struct former_image){.hash = im->hash,
                                   .size = im->size,
                                   .options = image_metadata_options(im)};
        memcpy(f->name, im->name, sizeof f->name);
        memcpy(f->version, im->version, sizeof f->version);
        if (f->options == NULL)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

/* If the cluster has other content as this version, the image needs another version. The tag may then
 * pass to that content, in which case the node refuses to remove it. A valid name needs no quotes. */
static json_t *json_unlisted(struct catalogue *c, const struct former_image *f)
{
    bool is_taken =
        catalogue_next_content(c, f->name, f->version, &(size_t){0}) != NULL;
    struct store_tag tag = hold_make_tag(HOLD_IMAGE, f->name, f->version, 0);
    char hash[HASH_TEXT_SIZE], version[IMAGE_NAME_SIZE];

    hash_format(&f->hash, hash);
    if (is_taken)
        snprintf(version, sizeof version, "%.80s-%.12s", f->version, hash);
    else
        memcpy(version, f->version, sizeof version);
    return json_pack(
        "{s:s, s:s, s:s, s:o, s:b, s:o, s:o}", "name", f->name, "version",
        f->version, "hash", hash, "size", json_u64(f->size), "conflict",
        is_taken, "add",
        json_sprintf("firn images add %s:%s %s%s%s", f->name, version, hash,
                     json_string_value(f->options),
                     catalogue_protects(c, f->name) ? " --sign KEYFILE" : ""),
        "release", json_sprintf("firn untag %s", tag.name));
}

bool unlisted_is_ready(const struct unlisted_images *u, const struct daemon *d)
{
    struct catalogue *c = d->fleet->images;

    return u->len == 0 || (catalogue_is_read(c) && catalogue_has_caught_up(c));
}

void unlisted_list(struct unlisted_images *u, const struct daemon *d)
{
    struct catalogue *c = d->fleet->images;

    u->items = json_array();
    for (size_t i = 0; i < u->len; i++) {
        const struct former_image *f = &u->at[i];

        if (catalogue_entry(c, f->name, f->version, &f->hash) == NULL)
            u->items = json_push(u->items, json_unlisted(c, f));
    }
}

void unlisted_clear(struct unlisted_images *u)
{
    for (size_t i = 0; i < u->len; i++)
        json_decref(u->at[i].options);
    free(u->at);
    json_decref(u->items);
}
