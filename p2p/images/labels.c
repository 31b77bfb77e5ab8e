#include "images/labels.h"

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/text.h"

#define LABELS_MAX (16u << 10) /* bytes of all labels together */
#define KEY_SIZE 65

enum err labels_add(struct buf *labels, const char *key, const char *value)
{
    size_t key_len = strlen(key), value_len = strlen(value);

    key = text_trim(key, &key_len);
    value = text_trim(value, &value_len);
    return buf_printf(labels, "%.*s=%.*s\n", (int)key_len, key, (int)value_len,
                      value);
}

char *labels_from_json(const json_t *labels)
{
    struct buf text;
    const char *key;
    json_t *value;
    enum err e = ERR_OK;

    buf_init(&text, LABELS_MAX);
    json_object_foreach((json_t *)labels, key, value)
    {
        if (e == ERR_OK && json_is_string(value))
            e = labels_add(&text, key, json_string_value(value));
    }
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    if (e != ERR_OK)
        buf_clear(&text);
    return (char *)text.ptr;
}

json_t *labels_to_json(const char *labels)
{
    json_t *out = json_object();

    for (const char *at = labels; *at != '\0';) {
        size_t len = strcspn(at, "\n"), key = strcspn(at, "=\n");
        char name[KEY_SIZE];

        snprintf(name, sizeof name, "%.*s", (int)key, at);
        if (key < len)
            (void)json_object_set_new(
                out, name, json_stringn(at + key + 1, len - key - 1));
        at += len;
        at += *at == '\n';
    }
    return out;
}

const char *labels_find(const char *labels, const char *key, size_t *len)
{
    size_t key_len = strlen(key);

    for (const char *line = labels; *line != '\0';) {
        size_t all = strcspn(line, "\n");

        if (all > key_len && line[key_len] == '=' &&
            memcmp(line, key, key_len) == 0) {
            *len = all - key_len - 1;
            return line + key_len + 1;
        }
        line += all;
        line += *line == '\n';
    }
    return NULL;
}

static bool has_line(const char *labels, const char *wanted, size_t len)
{
    for (const char *line = labels; *line != '\0';) {
        size_t all = strcspn(line, "\n");

        if (all == len && memcmp(line, wanted, len) == 0)
            return true;
        line += all;
        line += *line == '\n';
    }
    return false;
}

bool labels_have(const char *labels, const char *wanted)
{
    while (*wanted != '\0') {
        size_t len = strcspn(wanted, "\n");

        if (!has_line(labels, wanted, len))
            return false;
        wanted += len;
        wanted += *wanted == '\n';
    }
    return true;
}
