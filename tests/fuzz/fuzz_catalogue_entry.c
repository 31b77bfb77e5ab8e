/* links: firn_images */
/* An entry of the catalogue of images, which any member may have written: the key up to the
 * first zero byte, then the value. What is accepted has a text that is JSON. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct catalogue_record *r = calloc(1, sizeof *r);
    const uint8_t *end = len > 0 ? memchr(bytes, 0, len) : NULL;
    size_t key = end != NULL ? (size_t)(end - bytes) : len;
    struct slice value = {bytes + key + 1, end != NULL ? len - key - 1 : 0};

    if (r == NULL)
        abort();
    if (key <= CATALOGUE_KEY_MAX) {
        if (key > 0)
            memcpy(r->key, bytes, key);
        entry_parse_key(r);
        if (r->kind != ENTRY_OTHER && entry_parse_value(r, &value) &&
            r->kind == ENTRY_IMAGE) {
            json_t *all = json_loads(r->image.json, 0, NULL);

            if (!json_is_object(all) || !image_name_is_valid(r->image.name) ||
                json_object_get(all, "signatures") != NULL ||
                r->image.signatures_len > IMAGE_SIGNATURES_MAX)
                abort();
            json_decref(all);
        }
    }
    entry_free(r);
    return 0;
}
