#include "cli/cmd/configs/follow_settings.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#define FILE_MAX (1u << 20) /* as for firnd */

/* Entries are separated by commas, also within an item of a YAML list. */
static bool add_entries(json_t *entries, const char *text)
{
    while (*text != '\0') {
        size_t len = strcspn(text, ",");

        if (json_array_append_new(entries, json_stringn(text, len)) != 0)
            return false;
        text += len + (text[len] == ',');
    }
    return true;
}

/* ---- YAML ---- */

static const char *scalar_text(const yaml_node_t *node)
{
    return node != NULL && node->type == YAML_SCALAR_NODE
               ? (const char *)node->data.scalar.value
               : NULL;
}

static bool add_scalar(json_t *entries, const yaml_node_t *node)
{
    static const char *const nulls[] = {"~", "null", "Null", "NULL"};
    const char *text = scalar_text(node);

    for (size_t i = 0; text != NULL && i < sizeof nulls / sizeof *nulls; i++)
        if (strcmp(text, nulls[i]) == 0)
            return true;
    return text != NULL && add_entries(entries, text);
}

static bool add_value(json_t *entries, yaml_document_t *doc,
                      const yaml_node_t *node)
{
    bool ok = true;

    if (node->type != YAML_SEQUENCE_NODE)
        return add_scalar(entries, node);
    for (const yaml_node_item_t *item = node->data.sequence.items.start;
         ok && item < node->data.sequence.items.top; item++)
        ok = add_scalar(entries, yaml_document_get_node(doc, *item));
    return ok;
}

/* Add the value of the dotted `name` below `map`, where it can be nested or dotted. */
static bool add_setting(json_t *entries, yaml_document_t *doc,
                        const yaml_node_t *map, const char *name)
{
    bool ok = true;

    if (map == NULL || map->type != YAML_MAPPING_NODE)
        return true;
    for (const yaml_node_pair_t *pair = map->data.mapping.pairs.start;
         ok && pair < map->data.mapping.pairs.top; pair++) {
        const char *key = scalar_text(yaml_document_get_node(doc, pair->key));
        const yaml_node_t *value = yaml_document_get_node(doc, pair->value);
        size_t len = key != NULL ? strlen(key) : 0;

        if (len == 0 || strncmp(name, key, len) != 0)
            continue;
        if (name[len] == '\0')
            ok = add_value(entries, doc, value);
        else if (name[len] == '.')
            ok = add_setting(entries, doc, value, name + len + 1);
    }
    return ok;
}

static bool parse_settings(json_t *entries, const char *text, size_t len)
{
    yaml_parser_t parser;
    yaml_document_t doc;
    bool ok;

    if (!yaml_parser_initialize(&parser))
        return false;
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
    ok = yaml_parser_load(&parser, &doc);
    if (ok) {
        ok = add_setting(entries, &doc, yaml_document_get_root_node(&doc),
                         "trust.publishers");
        yaml_document_delete(&doc);
    }
    yaml_parser_delete(&parser);
    return ok;
}

/* ---- files ---- */

/* ERR_NOT_FOUND if the file does not exist, and ERR_IO if it cannot be read. */
static enum err read_file(json_t *entries, const char *path, struct errmsg *em)
{
    FILE *f = fopen(path, "re");
    enum err e = ERR_OK;
    char *text;
    size_t len;

    if (f == NULL)
        return errno == ENOENT || errno == ENOTDIR ? ERR_NOT_FOUND : ERR_IO;
    text = malloc(FILE_MAX);
    len = text != NULL ? fread(text, 1, FILE_MAX, f) : 0;
    if (text == NULL) {
        e = ERR_NOMEM;
    } else if (ferror(f)) {
        e = ERR_IO;
    } else if (memmem(text, len, "publishers", strlen("publishers")) != NULL &&
               !parse_settings(entries, text, len)) {
        err_set(em, "%s is malformed; see `firnd --check-config`", path);
        e = ERR_PARSE;
    }
    free(text);
    fclose(f);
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
    const char *variable = getenv("FIRN_TRUST_PUBLISHERS");
    json_t *entries = json_array();
    enum err e = ERR_NOMEM;

    if (entries != NULL && (variable == NULL || *variable == '\0')) {
        e = read_files(entries, em);
    } else if (entries != NULL) {
        e = add_entries(entries, variable) ? ERR_OK : ERR_PARSE;
        if (e != ERR_OK)
            err_set(em, "FIRN_TRUST_PUBLISHERS is not UTF-8");
    }
    *out = e == ERR_OK ? json_incref(entries) : NULL;
    json_decref(entries);
    return e == ERR_NOT_FOUND || e == ERR_IO ? ERR_OK : e;
}
