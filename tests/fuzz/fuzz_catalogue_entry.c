/* links: firn_images */
/* An entry of the catalogue of images, which any member may have written: the key up to the
 * first zero byte, then the value. What is accepted has a text that is JSON. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue_int.h"
#include "images/channel_history.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* Any history accepts another move, and can be stored again. */
static void extend_history(const char *text, const struct channel_target *t)
{
    json_t *value = json_loads(text, 0, NULL);
    struct channel_history h;

    channel_history_parse(value, &h);
    json_decref(value);
    (void)channel_history_previous(&h, t);
    channel_history_add(&h, &(struct channel_move){.to = "1", .revision = 5},
                        t);
    value = channel_history_format(&h);
    if (value == NULL)
        abort();
    json_decref(value);
}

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
        if (r->kind == ENTRY_CHANNEL && r->json != NULL)
            extend_history(r->json, &r->state->target);
    }
    entry_free(r);
    return 0;
}
