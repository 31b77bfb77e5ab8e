#include "formats/forward_fields.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static const char *const names[FORWARD_FIELD_END] = {
#define FORWARD_FIELD_NAME(number, name, text) [number] = text,
    FORWARD_FIELD_LIST(FORWARD_FIELD_NAME)
#undef FORWARD_FIELD_NAME
};

const char *forward_field_name(unsigned field)
{
    return field < FORWARD_FIELD_END ? names[field] : NULL;
}

unsigned forward_field_number(const char *name, size_t len)
{
    for (unsigned i = 1; i < FORWARD_FIELD_END; i++)
        if (names[i] != NULL && strlen(names[i]) == len &&
            strncasecmp(names[i], name, len) == 0)
            return i;
    return 0;
}

bool forward_field_is_firns(unsigned field)
{
    return (field >= FORWARD_FIRN_STATE && field <= FORWARD_FIRN_AUTHOR) ||
           field == FORWARD_FIRN_STATUS;
}

/* ---- custom fields --------------------------------------------------------*/

/* A pattern that ends with "-" matches any longer name. */
static bool matches_any(struct slice name, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++) {
        size_t len = strlen(*patterns);

        if (((*patterns)[len - 1] == '-' ? name.len > len : name.len == len) &&
            strncasecmp((const char *)name.ptr, *patterns, len) == 0)
            return true;
    }
    return false;
}

static bool is_custom(struct slice name)
{
    static const char *const allowed[] = {"X-", "Idempotency-Key",
                                          "Traceparent", "Tracestate", NULL};
    static const char *const reserved[] = {
        "X-Firn-", "X-Request-Id",
        /* A proxy describes its client or the original request. */
        "X-Forwarded-", "X-Real-IP", "X-Original-", "X-Rewrite-URL",
        "X-Remote-", "X-Auth-Request-", "X-HTTP-Method-Override",
        /* A proxy in front of the API would obey the service, and send a local file. */
        "X-Accel-", "X-Sendfile", "X-Sendfile2", "X-Lighttpd-", "X-LiteSpeed-",
        "X-Reproxy-",
        /* A browser would apply them to the origin of the API. */
        "X-Content-Type-Options", "X-Frame-Options", "X-XSS-Protection", NULL};

    /* CGI and WSGI would read "X-Firn_Caller_Node" as "X-Firn-Caller-Node". */
    for (size_t i = 0; i < name.len; i++)
        if (!isalnum(name.ptr[i]) && name.ptr[i] != '-')
            return false;
    return matches_any(name, allowed) && !matches_any(name, reserved);
}

static bool is_in_list(struct slice name, const char *list)
{
    while (list != NULL && *list != '\0') {
        size_t len = strcspn(list, ", \t");

        if (len == name.len &&
            strncasecmp(list, (const char *)name.ptr, len) == 0)
            return true;
        list += len + strspn(list + len, ", \t");
    }
    return false;
}

bool forward_add_custom(struct forward_fields *f, struct forward_custom field,
                        const char *connection)
{
    size_t bytes = f->custom_bytes + field.name.len + field.value.len;

    if (!is_custom(field.name) || is_in_list(field.name, connection))
        return true;
    if (f->custom_len == FORWARD_CUSTOM_MAX || bytes > FORWARD_CUSTOM_BYTES)
        return false;
    f->custom[f->custom_len++] = field;
    f->custom_bytes = bytes;
    return true;
}
