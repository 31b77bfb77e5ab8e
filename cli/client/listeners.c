#include "cli/client/listeners.h"

#include <stdio.h>

#include "base/addr.h"

/* The scheme of all listeners that are not on a loopback address. */
static const char *outer_scheme(const json_t *node)
{
    return json_is_object(json_object_get(node, "http_certificate")) ? "https"
                                                                     : "http";
}

bool listeners_find_loopback(const json_t *node, char *out, size_t size)
{
    const json_t *listening = json_object_get(node, "http_listening"), *v;
    struct addr a;
    size_t i;

    *out = '\0';
    json_array_foreach(listening, i, v)
    {
        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        if (addr_is_loopback(&a)) {
            snprintf(out, size, "http://%s", json_string_value(v));
            return true;
        }
        if (addr_is_wildcard(&a))
            snprintf(out, size, "%s://%s:%u", outer_scheme(node),
                     addr_is_v6(&a) ? "[::1]" : "127.0.0.1", addr_port(&a));
    }
    return *out != '\0';
}

bool listeners_find_any(const json_t *node, char *out, size_t size)
{
    const char *first = json_string_value(
        json_array_get(json_object_get(node, "http_listening"), 0));

    if (!listeners_find_loopback(node, out, size) && first != NULL)
        snprintf(out, size, "%s://%s", outer_scheme(node), first);
    return *out != '\0';
}
