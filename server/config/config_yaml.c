/* The settings file, read event by event, so that every error names its line. Nested maps and dotted names mean the same; lists are joined by
 * commas, the form that flags have as well.
 *
 *     document = map of (name: value | name: map | name: list of values)
 *
 * A map of labels becomes a list of KEY=VALUE.
 */
#include "server/config/config_yaml.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/text.h"

#define FILE_MAX (1u << 20)
#define DEPTH_MAX 8
#define NAME_MAX_LEN 128
#define LIST_MAX (64u << 10)

struct yaml_reader {
    struct config *config;
    const char *file;
    const char *text; /* all of it */
    size_t len;
    config_filter_fn *wants; /* or NULL */
    yaml_parser_t parser;
    struct errmsg *em;
    bool seen[CONFIG_MAX_SETTINGS]; /* names met so far: twice is a mistake */
};

/* The first byte that is no UTF-8, with its line; false when there is none.
 * libyaml tells the line only of what it could read. */
static bool find_bad_byte(const struct yaml_reader *r, size_t *at, size_t *line)
{
    size_t len = 1;

    *line = 1;
    for (*at = 0; *at < r->len && len > 0; *at += len) {
        len = utf8_len(r->text + *at, r->len - *at);
        *line += r->text[*at] == '\n';
        if (len == 0)
            return true;
    }
    return false;
}

/* Is there a tab before the first word of this line, counted from 0? */
static bool is_tab_indented(const struct yaml_reader *r, size_t line)
{
    const char *p = r->text, *end = r->text + r->len;

    while (p != NULL && line-- > 0) {
        p = memchr(p, '\n', (size_t)(end - p));
        if (p != NULL)
            p++;
    }
    while (p != NULL && p < end && *p == ' ')
        p++;
    return p != NULL && p < end && *p == '\t';
}

static enum err next(struct yaml_reader *r, yaml_event_t *ev)
{
    const yaml_parser_t *p = &r->parser;
    size_t at, line;

    if (yaml_parser_parse(&r->parser, ev))
        return ERR_OK;
    if (p->error == YAML_READER_ERROR && find_bad_byte(r, &at, &line))
        err_set(r->em,
                "%s:%zu: the byte \\x%02X is not valid UTF-8; save the file as "
                "UTF-8",
                r->file, line, (uint8_t)r->text[at]);
    else
        err_set(r->em, "%s:%zu: not YAML: %s%s", r->file,
                p->problem_mark.line + 1,
                p->problem != NULL ? p->problem : "cannot be read",
                is_tab_indented(r, p->problem_mark.line)
                    ? "; indent with spaces, not with tabs"
                    : "");
    return ERR_PARSE;
}

static enum err refuse(struct yaml_reader *r, const yaml_event_t *ev,
                       const char *what)
{
    err_set(r->em, "%s:%zu: %s", r->file, ev->start_mark.line + 1, what);
    return ERR_PARSE;
}

static const char *text_of(const yaml_event_t *ev)
{
    return (const char *)ev->data.scalar.value;
}

/* YAML reads an unquoted !10.0.0.0/8 as the tag of an empty value, which would forbid nothing. */
static const char *value_of(const char *name, const yaml_event_t *ev)
{
    const char *tag = (const char *)ev->data.scalar.tag;
    size_t at = config_find(name);

    if (tag == NULL || *tag != '!' || at == config_settings_len ||
        config_settings[at].type != SETTING_SUBNETS)
        return text_of(ev);
    /* If more follows the tag, the list is ambiguous; the bare "!" is rejected. */
    return *text_of(ev) == '\0' ? tag : "!";
}

static bool has_nul(const yaml_event_t *ev)
{
    return strlen(text_of(ev)) != ev->data.scalar.length;
}

/* As in YAML's core schema: quotes or a tag make "null" a string. */
static bool is_null(const yaml_event_t *ev)
{
    static const char *const words[] = {"", "~", "null", "Null", "NULL"};
    const char *tag = (const char *)ev->data.scalar.tag;

    if (tag != NULL)
        return strcmp(tag, YAML_NULL_TAG) == 0;
    if (ev->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return false;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(text_of(ev), words[i]) == 0)
            return true;
    return false;
}

static enum err set(struct yaml_reader *r, const char *name, const char *text,
                    size_t line)
{
    char where[300];
    size_t at = config_find(name);
    enum err e;

    if (r->wants != NULL && !r->wants(name, text))
        return ERR_OK;
    snprintf(where, sizeof where, "%.250s:%zu", r->file, line);
    if (at < config_settings_len && r->seen[at]) {
        err_set(r->em, "%s: %s is set twice", where, name);
        return ERR_INVALID;
    }
    e = config_set(r->config, name, text, CONFIG_FILE, where, r->em);
    if (e != ERR_OK)
        err_wrap(r->em, "%s", where);
    else
        r->seen[at] = true;
    return e;
}

static bool is_group(const char *name)
{
    size_t len = strlen(name);

    for (size_t i = 0; i < config_settings_len; i++) {
        const char *full = config_settings[i].name;

        if (strncmp(full, name, len) == 0 && full[len] == '.')
            return true;
    }
    return false;
}

/* Null leaves a setting or a group unset. A template writes null for a variable that
 * it lacks, so a null secret is an error: the node would run unprotected. */
static enum err read_null(struct yaml_reader *r, const char *name,
                          const yaml_event_t *ev)
{
    size_t at = config_find(name), line = ev->start_mark.line + 1;

    if (r->wants != NULL && !r->wants(name, ""))
        return ERR_OK;
    if (at == config_settings_len) /* set() reports an unknown name */
        return is_group(name) ? ERR_OK : set(r, name, "", line);
    if (!config_settings[at].is_secret) {
        r->config->origin[at].is_voided =
            (config_settings[at].flags & SETTING_PROTECTS) != 0;
        return ERR_OK;
    }
    err_set(r->em,
            "%s:%zu: %s is null; give it a value, or write \"\" to run without "
            "a secret",
            r->file, line, name);
    return ERR_INVALID;
}

static enum err read_list(struct yaml_reader *r, const char *name, size_t line)
{
    struct buf joined;
    yaml_event_t ev;
    enum err e;

    buf_init(&joined, LIST_MAX);
    for (;;) {
        e = next(r, &ev);
        if (e != ERR_OK)
            break;
        if (ev.type == YAML_SEQUENCE_END_EVENT) {
            yaml_event_delete(&ev);
            e = buf_add_u8(&joined, '\0');
            if (e == ERR_OK)
                e = set(r, name, (const char *)joined.ptr, line);
            break;
        }
        if (ev.type != YAML_SCALAR_EVENT || has_nul(&ev))
            e = refuse(r, &ev, "a list must contain only plain values");
        else if (is_null(&ev))
            e = read_null(r, name, &ev);
        else
            e = buf_printf(&joined, "%s%s", joined.len > 0 ? "," : "",
                           value_of(name, &ev));
        yaml_event_delete(&ev);
        if (e != ERR_OK)
            break;
    }
    buf_clear(&joined);
    return e;
}

static bool is_scalar_without(const yaml_event_t *ev, const char *separators)
{
    return ev->type == YAML_SCALAR_EVENT && !has_nul(ev) &&
           strpbrk(text_of(ev), separators) == NULL;
}

/* Read the value that follows `key`. A null value leaves the label unset. */
static enum err read_label(struct yaml_reader *r, const yaml_event_t *key,
                           struct buf *joined)
{
    yaml_event_t ev;
    enum err e;

    if (!is_scalar_without(key, ",="))
        return refuse(
            r, key, "the key of a label must be a string without = or a comma");
    e = next(r, &ev);
    if (e != ERR_OK)
        return e;
    if (!is_scalar_without(&ev, ","))
        e = refuse(r, &ev,
                   "the value of a label must be a string without a comma");
    else if (!is_null(&ev) &&
             buf_printf(joined, "%s%s=%s", joined->len > 0 ? "," : "",
                        text_of(key), text_of(&ev)) != ERR_OK)
        e = refuse(r, &ev, "the labels are too long");
    yaml_event_delete(&ev);
    return e;
}

static enum err read_labels(struct yaml_reader *r, const char *name,
                            size_t line)
{
    struct buf joined;
    yaml_event_t ev;
    bool is_end = false;
    enum err e = ERR_OK;

    buf_init(&joined, LIST_MAX);
    while (e == ERR_OK && !is_end) {
        e = next(r, &ev);
        if (e != ERR_OK)
            break;
        is_end = ev.type == YAML_MAPPING_END_EVENT;
        e = is_end ? buf_add_u8(&joined, '\0') : read_label(r, &ev, &joined);
        yaml_event_delete(&ev);
    }
    if (e == ERR_OK)
        e = set(r, name, (const char *)joined.ptr, line);
    buf_clear(&joined);
    return e;
}

static bool has_labels(const char *name)
{
    size_t at = config_find(name);

    return at < config_settings_len && config_settings[at].has_labels;
}

static enum err read_map(struct yaml_reader *r, const char *prefix, int depth);

/* What follows a name. */
static enum err read_value(struct yaml_reader *r, const char *name, int depth)
{
    yaml_event_t ev;
    enum err e = next(r, &ev);

    if (e != ERR_OK)
        return e;
    switch (ev.type) {
    case YAML_SCALAR_EVENT:
        if (has_nul(&ev))
            e = refuse(r, &ev, "a value must not contain a NUL byte");
        else if (is_null(&ev))
            e = read_null(r, name, &ev);
        else
            e = set(r, name, value_of(name, &ev), ev.start_mark.line + 1);
        break;
    case YAML_SEQUENCE_START_EVENT:
        e = read_list(r, name, ev.start_mark.line + 1);
        break;
    case YAML_MAPPING_START_EVENT:
        e = has_labels(name) ? read_labels(r, name, ev.start_mark.line + 1)
                             : read_map(r, name, depth + 1);
        break;
    default:
        e = refuse(r, &ev,
                   "YAML aliases are not supported; write out the value");
    }
    yaml_event_delete(&ev);
    return e;
}

static enum err read_pair(struct yaml_reader *r, const char *prefix,
                          const yaml_event_t *key, int depth)
{
    char name[NAME_MAX_LEN];
    int len;

    if (key->type != YAML_SCALAR_EVENT || has_nul(key))
        return refuse(r, key, "a key must be the name of a setting");
    len = snprintf(name, sizeof name, "%s%s%s", prefix,
                   *prefix != '\0' ? "." : "", text_of(key));
    if (len < 0 || (size_t)len >= sizeof name)
        return refuse(r, key, "the setting name is too long");
    return read_value(r, name, depth);
}

static enum err read_map(struct yaml_reader *r, const char *prefix, int depth)
{
    enum err e = ERR_OK;

    while (e == ERR_OK) {
        yaml_event_t ev;
        bool is_end;

        e = next(r, &ev);
        if (e != ERR_OK)
            break;
        is_end = ev.type == YAML_MAPPING_END_EVENT;
        if (!is_end)
            e = depth > DEPTH_MAX
                    ? refuse(r, &ev, "the maps are nested too deeply")
                    : read_pair(r, prefix, &ev, depth);
        yaml_event_delete(&ev);
        if (is_end)
            break;
    }
    return e;
}

/* One document at most, and it is a map; a file of comments is fine. */
static enum err read_stream(struct yaml_reader *r)
{
    int documents = 0;
    enum err e = ERR_OK;

    while (e == ERR_OK) {
        yaml_event_t ev;
        yaml_event_type_t type;

        e = next(r, &ev);
        if (e != ERR_OK)
            break;
        type = ev.type;
        if (type == YAML_DOCUMENT_START_EVENT && ++documents > 1)
            e = refuse(r, &ev, "the file must contain only one YAML document");
        else if (type == YAML_MAPPING_START_EVENT)
            e = read_map(r, "", 0);
        else if (type == YAML_SEQUENCE_START_EVENT ||
                 type == YAML_ALIAS_EVENT ||
                 (type == YAML_SCALAR_EVENT && *text_of(&ev) != '\0' &&
                  !is_null(&ev)))
            e = refuse(r, &ev, "settings are written as 'name: value'");
        yaml_event_delete(&ev);
        if (type == YAML_STREAM_END_EVENT)
            break;
    }
    return e;
}

enum err config_read_yaml(struct config *c, const char *name, const char *text,
                          size_t len, struct errmsg *em)
{
    return config_read_yaml_part(c, name, text, len, NULL, em);
}

enum err config_read_yaml_part(struct config *c, const char *name,
                               const char *text, size_t len,
                               config_filter_fn *wants, struct errmsg *em)
{
    struct yaml_reader r = {.config = c,
                            .file = name,
                            .text = text,
                            .len = len,
                            .wants = wants,
                            .em = em};
    enum err e;

    if (!yaml_parser_initialize(&r.parser))
        return ERR_NOMEM;
    yaml_parser_set_input_string(&r.parser, (const unsigned char *)text, len);
    e = read_stream(&r);
    yaml_parser_delete(&r.parser);
    return e;
}

static enum err read_all(FILE *f, char **out, size_t *len)
{
    char *text = malloc(FILE_MAX + 1);

    if (text == NULL)
        return ERR_NOMEM;
    *len = fread(text, 1, FILE_MAX + 1, f);
    if (ferror(f) || *len > FILE_MAX) {
        free(text);
        return ferror(f) ? err_from_errno(errno) : ERR_TOO_LARGE;
    }
    *out = text;
    return ERR_OK;
}

enum err config_read_file(struct config *c, const char *path, struct errmsg *em)
{
    FILE *f = fopen(path, "re");
    char *text = NULL;
    size_t len;
    enum err e;

    if (f == NULL) {
        e = err_from_errno(errno);
        err_set(em, "settings file %s: %s", path, err_text(e));
        return e;
    }
    e = read_all(f, &text, &len);
    fclose(f);
    if (e != ERR_OK)
        err_set(em, "settings file %s: %s", path, err_text(e));
    else
        e = config_read_yaml(c, path, text, len, em);
    free(text);
    return e;
}
