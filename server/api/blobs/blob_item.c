#include "server/api/blobs/blobs.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/http/json.h"

/* One allocation: the pointers, then the text of all tags. */
static char **copy_tags(char *const *tags, size_t len)
{
    size_t size = (len + 1) * sizeof *tags;
    char **copy, *text;

    for (size_t i = 0; i < len; i++)
        size += strlen(tags[i]) + 1;
    copy = malloc(size);
    if (copy == NULL)
        return NULL;
    text = (char *)(copy + len + 1);
    for (size_t i = 0; i < len; i++) {
        size_t n = strlen(tags[i]) + 1;

        memcpy(text, tags[i], n);
        copy[i] = text;
        text += n;
    }
    return copy;
}

static struct slice *copy_names(const struct slice *names, size_t len)
{
    size_t size = (len + 1) * sizeof *names;
    struct slice *copy;
    uint8_t *text;

    for (size_t i = 0; i < len; i++)
        size += names[i].len;
    copy = malloc(size);
    if (copy == NULL)
        return NULL;
    text = (uint8_t *)(copy + len + 1);
    for (size_t i = 0; i < len; i++) {
        memcpy(text, names[i].ptr, names[i].len);
        copy[i] = (struct slice){text, names[i].len};
        text += names[i].len;
    }
    return copy;
}

enum err blob_item_copy(struct store_item *to, const struct store_item *from)
{
    *to = *from;
    to->tags = copy_tags(from->tags, from->tags_len);
    to->names = copy_names(from->names, from->names_len);
    if (to->tags != NULL && to->names != NULL)
        return ERR_OK;
    blob_item_clear(to);
    return ERR_NOMEM;
}

void blob_item_clear(struct store_item *item)
{
    free(item->tags);
    free(item->names);
    *item = (struct store_item){0};
}

json_t *json_file_name(const struct slice *name)
{
    static const char unknown[] = "\xef\xbf\xbd";
    char text[3 * STORE_NAME_MAX];
    size_t n = 0;

    for (size_t i = 0; i < name->len && i < STORE_NAME_MAX;) {
        size_t len = utf8_len(name->ptr + i, name->len - i);

        if (len == 0) {
            memcpy(text + n, unknown, 3);
            n += 3;
            i++;
            continue;
        }
        memcpy(text + n, name->ptr + i, len);
        n += len;
        i += len;
    }
    return json_stringn(text, n);
}

json_t *json_tag_name(char *const *tag)
{
    return json_string(*tag);
}

json_t *json_blob(const struct store_item *item)
{
    bool is_known = item->complete || item->size > 0;

    return json_pack("{s:o, s:s, s:o, s:s, s:o, s:o, s:o, s:o}", "hash",
                     json_hash(&item->hash), "format",
                     item->is_sequence ? "hash_seq" : "raw", "size",
                     is_known ? json_u64(item->size) : json_null(), "state",
                     item->complete ? "complete" : "partial", "held_bytes",
                     json_u64(item->held_bytes), "tags",
                     json_list(item->tags, item->tags_len, json_tag_name),
                     "names",
                     json_list(item->names, item->names_len, json_file_name),
                     "added", json_time(item->added_ms));
}
