#include "images/image_parent.h"

#include <stdio.h>

bool image_parent_parse(json_t *json, struct image_parent *out)
{
    const char *name, *version, *hash_text;
    struct hash hash;

    *out = (struct image_parent){0};
    if (json_unpack(json, "{s:s, s:s, s:s !}", "name", &name, "version",
                    &version, "hash", &hash_text) != 0 ||
        !image_name_is_valid(name) || !image_name_is_valid(version) ||
        hash_parse(hash_text, &hash) != ERR_OK)
        return false;
    snprintf(out->name, sizeof out->name, "%s", name);
    snprintf(out->version, sizeof out->version, "%s", version);
    out->hash = hash;
    return true;
}
