#include "server/api/uploads/tus_metadata.h"

#include <ctype.h>
#include <string.h>

#include "base/base64.h"

static bool has_param(const struct buf *query, const char *name)
{
    size_t len = strlen(name);

    for (size_t at = 0; at + len < query->len; at++)
        if ((at == 0 || query->ptr[at - 1] == '&') &&
            memcmp(query->ptr + at, name, len) == 0 &&
            query->ptr[at + len] == '=')
            return true;
    return false;
}

static enum err add_param(struct buf *query, const char *name,
                          const uint8_t *value, size_t len)
{
    enum err e = buf_printf(query, "%s%s=", query->len > 0 ? "&" : "", name);

    for (size_t i = 0; i < len && e == ERR_OK; i++)
        e = value[i] < 0x80 && isalnum(value[i])
                ? buf_add_u8(query, value[i])
                : buf_printf(query, "%%%02X", value[i]);
    return e;
}

static enum err add_pair(char *pair, const struct route *route,
                         struct buf *query)
{
    uint8_t value[TUS_METADATA_MAX + 3];
    char *text = pair + strspn(pair, " ");
    const char *key = strsep(&text, " ");
    size_t len = 0;

    if (*key == '\0' || (text != NULL && base64_parse(text, strlen(text), value,
                                                      &len) != ERR_OK))
        return ERR_PARSE;
    if (len == 0)
        return ERR_OK;
    /* A file name need not be UTF-8, so it stays encoded. */
    if (strcmp(key, "filename") == 0 || strcmp(key, "name") == 0)
        return route_takes(route, "name_b64") && !has_param(query, "name") &&
                       !has_param(query, "name_b64")
                   ? add_param(query, "name_b64", (uint8_t *)text, strlen(text))
                   : ERR_OK;
    return route_takes(route, key) && !has_param(query, key)
               ? add_param(query, key, value, len)
               : ERR_OK;
}

enum err tus_metadata_to_query(const char *header, const struct route *route,
                               struct buf *query)
{
    char copy[TUS_METADATA_MAX + 1], *rest = copy;
    size_t len = strlen(header);
    enum err e = ERR_OK;

    if (len > TUS_METADATA_MAX)
        return ERR_PARSE;
    for (size_t i = 0; i < len; i++)
        if ((uint8_t)header[i] < ' ' || (uint8_t)header[i] > '~')
            return ERR_PARSE;
    memcpy(copy, header, len + 1);
    while (len > 0 && rest != NULL && e == ERR_OK)
        e = add_pair(strsep(&rest, ","), route, query);
    return e;
}
