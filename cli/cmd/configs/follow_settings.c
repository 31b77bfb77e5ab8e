#include "cli/cmd/configs/follow_settings.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "server/config/config_yaml.h"

#define FILE_MAX (1u << 20) /* as for firnd */
#define KEY_PART_LEN 28     /* half of a public key, which may be truncated */
#define VARIABLE_PREFIX "FIRN_TRUST"

/* Clears `c`. */
static enum err take_entries(json_t *entries, struct config *c, enum err e,
                             struct errmsg *em)
{
    for (size_t i = 0; e == ERR_OK && i < c->trust_publishers.len; i++) {
        if (json_array_append_new(
                entries, json_string(c->trust_publishers.at[i])) != 0) {
            err_set(em, "trust.publishers is not UTF-8");
            e = ERR_PARSE;
        }
    }
    config_clear(c);
    return e == ERR_OK || e == ERR_NOMEM ? e : ERR_PARSE;
}

/* Every public key begins with "RW". A fault in a file without keys concerns only firnd. A NUL
 * suggests UTF-16, in which the search would miss a key. */
static bool may_name_key(const char *text, size_t len)
{
    return memchr(text, '\0', len) != NULL ||
           memmem(text, len, "RW", 2) != NULL ||
           memmem(text, len, "publisher", strlen("publisher")) != NULL;
}

static bool contains_key(const char *text)
{
    for (; (text = strstr(text, "RW")) != NULL; text++)
        if (strcspn(text, " ,") >= KEY_PART_LEN)
            return true;
    return false;
}

/* Any other setting concerns only firnd, which may be of a later release than a running follower. */
static bool may_hold_key(const char *name, const char *value)
{
    return strcasestr(name, "publisher") != NULL || contains_key(name) ||
           contains_key(value);
}

/* ERR_NOT_FOUND if the file does not exist, and ERR_IO if it cannot be read. */
static enum err read_file(json_t *entries, const char *path, struct errmsg *em)
{
    FILE *f = fopen(path, "re");
    struct config c = {0};
    enum err e = ERR_OK;
    char *text;
    size_t len;

    if (f == NULL)
        return errno == ENOENT || errno == ENOTDIR ? ERR_NOT_FOUND : ERR_IO;
    text = malloc(FILE_MAX + 1);
    len = text != NULL ? fread(text, 1, FILE_MAX + 1, f) : 0;
    if (text == NULL) {
        e = ERR_NOMEM;
    } else if (ferror(f)) {
        e = ERR_IO;
    } else if (len > FILE_MAX) {
        err_set(em, "the settings file %s is too large", path);
        e = ERR_PARSE;
    } else if (may_name_key(text, len)) {
        e = take_entries(
            entries, &c,
            config_read_yaml_part(&c, path, text, len, may_hold_key, em), em);
        if (e == ERR_PARSE)
            err_wrap(em, "the settings file is malformed");
    }
    free(text);
    fclose(f);
    return e;
}

/* A misspelt variable is an error here, because firnd's warning would leave the follower open. */
static enum err read_variables(json_t *entries, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (char **var = environ; e == ERR_OK && *var != NULL; var++) {
        const char *const one[] = {*var, NULL};
        struct config_warnings w = {0};
        struct config c = {0};

        if (strncmp(*var, VARIABLE_PREFIX, strlen(VARIABLE_PREFIX)) != 0)
            continue;
        e = take_entries(entries, &c, config_read_env(&c, one, &w, em), em);
        if (e == ERR_OK && w.len > 0 && strstr(*var, " RW") != NULL) {
            err_set(em, "%.*s is not a setting; use FIRN_TRUST_PUBLISHERS",
                    (int)strcspn(*var, "="), *var);
            e = ERR_PARSE;
        }
    }
    return e;
}

static enum err read_files(json_t *entries, struct errmsg *em)
{
    const char *home = getenv("HOME");
    enum err own = ERR_NOT_FOUND, system;
    char path[PATH_MAX];

    if (home != NULL) {
        snprintf(path, sizeof path, "%s/.config/firn/firn.yaml", home);
        own = read_file(entries, path, em);
    }
    if (own == ERR_PARSE || own == ERR_NOMEM || json_array_size(entries) > 0)
        return own;
    system = read_file(entries, "/etc/firn/firn.yaml", em);
    return system == ERR_NOT_FOUND ? own : system;
}

enum err settings_read_publishers(json_t **out, struct errmsg *em)
{
    json_auto_t *entries = json_array();
    enum err e = entries != NULL ? read_variables(entries, em) : ERR_NOMEM;

    if (e == ERR_OK && json_array_size(entries) == 0)
        e = read_files(entries, em);
    *out = e == ERR_OK ? json_incref(entries) : NULL;
    return e == ERR_NOT_FOUND || e == ERR_IO ? ERR_OK : e;
}
