#include "server/services/service.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/addr.h"
#include "base/text.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyz0123456789"

bool service_name_is_valid(const char *name)
{
    size_t len = strspn(name, LETTERS "._-");

    return strspn(name, LETTERS) > 0 && len < SERVICE_NAME_SIZE &&
           name[len] == '\0';
}

/* ---- targets --------------------------------------------------------------*/

static bool skip_prefix(const char **text, const char *prefix)
{
    size_t len = strlen(prefix);

    if (strncmp(*text, prefix, len) != 0)
        return false;
    *text += len;
    return true;
}

static enum err parse_socket(const char *path, struct service_target *out,
                             struct errmsg *em)
{
    size_t len = strlen(path), max = sizeof out->un.sun_path - 1;

    if (*path != '/' || len > max || !utf8_is_text(path, len)) {
        err_set(em,
                "the path of a socket must be absolute, and have at most %zu "
                "bytes and no control characters",
                max);
        return ERR_PARSE;
    }
    *out = (struct service_target){.len = sizeof out->un};
    out->un = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(out->un.sun_path, path, len);
    return ERR_OK;
}

static bool parse_loopback(const char *text, struct addr *out)
{
    const char *host = skip_prefix(&text, "localhost:") ? "127.0.0.1:" : "";
    char copy[ADDR_TEXT_SIZE];
    int len = snprintf(copy, sizeof copy, "%s%s", host, text);

    if (len <= 0 || (size_t)len >= sizeof copy)
        return false;
    if (copy[len - 1] == '/')
        copy[len - 1] = '\0';
    return strchr(copy, '%') == NULL && addr_parse(copy, out, NULL) == ERR_OK &&
           addr_is_loopback(out) && addr_port(out) != 0;
}

enum err service_target_parse(const char *text, struct service_target *out,
                              struct errmsg *em)
{
    struct addr a;

    if (skip_prefix(&text, "unix:"))
        return parse_socket(text, out, em);
    (void)skip_prefix(&text, "http://");
    if (!parse_loopback(text, &a)) {
        err_set(em, "the address must be unix:/PATH, or a loopback address "
                    "with a port, such as http://127.0.0.1:9000");
        return ERR_PARSE;
    }
    *out = (struct service_target){.len = addr_len(&a)};
    memcpy(&out->storage, &a, out->len);
    return ERR_OK;
}

void service_target_format(const struct service_target *t,
                           char out[static SERVICE_TARGET_SIZE])
{
    char text[ADDR_TEXT_SIZE];
    struct addr a;

    if (addr_from_sockaddr(&t->sa, &a) == ERR_OK) {
        addr_format(&a, text);
        snprintf(out, SERVICE_TARGET_SIZE, "http://%s", text);
    } else {
        assert(t->sa.sa_family == AF_UNIX);
        snprintf(out, SERVICE_TARGET_SIZE, "unix:%s", t->un.sun_path);
    }
}

/* ---- lists of names -------------------------------------------------------*/

bool service_list_next(struct slice *list, char out[static SERVICE_NAME_SIZE])
{
    const uint8_t *end =
        list->len > 0 ? memchr(list->ptr, ' ', list->len) : NULL;
    size_t len = end != NULL ? (size_t)(end - list->ptr) : SERVICE_NAME_SIZE;

    if (len >= SERVICE_NAME_SIZE)
        return false;
    memcpy(out, list->ptr, len);
    out[len] = '\0';
    *list = (struct slice){end + 1, list->len - len - 1};
    return true;
}

bool service_list_is_valid(struct slice list)
{
    char name[SERVICE_NAME_SIZE], previous[SERVICE_NAME_SIZE] = "";

    if (list.len > 0 && memchr(list.ptr, '\0', list.len) != NULL)
        return false;
    for (size_t i = 0; i < SERVICES_MAX && list.len > 0; i++) {
        if (!service_list_next(&list, name) || !service_name_is_valid(name) ||
            strcmp(previous, name) >= 0)
            return false;
        memcpy(previous, name, strlen(name) + 1);
    }
    return list.len == 0;
}

bool service_list_has(struct slice list, const char *name)
{
    char next[SERVICE_NAME_SIZE];

    while (service_list_next(&list, next))
        if (strcmp(next, name) == 0)
            return true;
    return false;
}
