#include "server/fleet/kv/shared_settings.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/statefile.h"
#include "base/text.h"

#define FILE_MAX (64u << 10)

/* ---- checking values ------------------------------------------------------*/

bool setting_is_shared(const struct setting *s)
{
    return (s->flags & SETTING_SHARED) != 0;
}

bool setting_is_live(const struct setting *s)
{
    return (s->flags & SETTING_LIVE) != 0;
}

enum err shared_check(const char *name, const char *value, struct errmsg *em)
{
    size_t at = config_find(name);
    struct config c;
    enum err e;

    if (at < config_settings_len && !setting_is_shared(&config_settings[at])) {
        err_set(em,
                "%s cannot be shared; set it in each node's configuration "
                "file, environment or flags",
                name);
        return ERR_ACCESS;
    }
    e = config_init(&c);
    if (e != ERR_OK)
        return e;
    e = config_set(&c, name, value, CONFIG_CLUSTER, NULL, em);
    config_clear(&c);
    return e == ERR_OK && strlen(value) >= SHARED_VALUE_SIZE ? ERR_INVALID : e;
}

/* The canonical form of a quantity can be hard to read: 2TB is 1953125000KiB. */
static bool keeps_spelling(const struct setting *s, const char *value)
{
    return (s->type == SETTING_SIZE || s->type == SETTING_DURATION) &&
           strpbrk(value, " \t\r\n") == NULL;
}

enum err shared_normalize(const char *name,
                          char value[static SHARED_VALUE_SIZE],
                          struct errmsg *em)
{
    size_t at = config_find(name);
    enum err e = shared_check(name, value, em);
    struct config c;
    struct buf text;

    if (e != ERR_OK || keeps_spelling(&config_settings[at], value))
        return e;
    e = config_init(&c);
    if (e != ERR_OK)
        return e;
    buf_init(&text, SHARED_VALUE_SIZE);
    e = config_set(&c, name, value, CONFIG_CLUSTER, NULL, em);
    if (e == ERR_OK)
        e = config_format(&c, at, &text);
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    if (e == ERR_OK)
        memcpy(value, text.ptr, text.len);
    buf_clear(&text);
    config_clear(&c);
    return e;
}

/* ---- keys ---------------------------------------------------------------*/

void shared_key(const char *name, const char *label,
                char out[static SHARED_KEY_SIZE])
{
    snprintf(out, SHARED_KEY_SIZE, SHARED_PREFIX "%s%s%s", name,
             label != NULL ? "/" : "", label != NULL ? label : "");
}

void shared_key_parts(struct slice key, char name[static SHARED_LABEL_SIZE],
                      char label[static SHARED_LABEL_SIZE])
{
    size_t prefix = strlen(SHARED_PREFIX);
    char text[SHARED_KEY_SIZE], *slash;

    *name = *label = '\0';
    if (key.len < prefix || key.len >= sizeof text ||
        memcmp(key.ptr, SHARED_PREFIX, prefix) != 0)
        return;
    snprintf(text, sizeof text, "%.*s", (int)(key.len - prefix),
             (const char *)key.ptr + prefix);
    slash = strchr(text, '/');
    if (slash != NULL) {
        *slash = '\0';
        if (strlen(slash + 1) >= SHARED_LABEL_SIZE)
            return;
        memcpy(label, slash + 1, strlen(slash + 1) + 1);
    }
    if (strlen(text) < SHARED_LABEL_SIZE)
        memcpy(name, text, strlen(text) + 1);
}

bool shared_is_for_one_node(const char *label)
{
    return strncmp(label, "id=", 3) == 0;
}

unsigned shared_rank(const char *label, const struct config_texts *labels,
                     const struct node_id *self)
{
    char id[NODE_ID_HEX_SIZE];

    if (*label == '\0')
        return 1;
    node_id_hex(self, id);
    if (shared_is_for_one_node(label) && strcmp(label + 3, id) == 0)
        return 2 + CONFIG_MAX_TEXTS;
    for (size_t i = 0; i < labels->len; i++)
        if (strcmp(labels->at[i], label) == 0)
            return 1 + CONFIG_MAX_TEXTS - (unsigned)i;
    return 0;
}

void shared_take(struct shared_settings *s, const struct config_texts *labels,
                 const struct node_id *self, struct slice key,
                 struct slice value)
{
    char name[SHARED_LABEL_SIZE], label[SHARED_LABEL_SIZE];
    char text[SHARED_VALUE_SIZE];
    struct shared_setting *to;
    unsigned rank;

    shared_key_parts(key, name, label);
    label_trim(label); /* a stored key may have spaces around it */
    rank = shared_rank(label, labels, self);
    if (rank == 0 || value.len >= sizeof text)
        return;
    snprintf(text, sizeof text, "%.*s", (int)value.len,
             value.len > 0 ? (const char *)value.ptr : "");
    if (shared_normalize(name, text, NULL) != ERR_OK)
        return;
    to = &s->at[config_find(name)];
    if (to->rank >= rank)
        return;
    to->rank = rank;
    memcpy(to->value, text, sizeof text);
    memcpy(to->label, label, sizeof label);
}

/* ---- applying to a config -------------------------------------------------*/

static const char *where_of(const struct shared_setting *s)
{
    return *s->label != '\0' ? s->label : "all machines";
}

enum err shared_apply(const struct shared_settings *s, struct config *c)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < config_settings_len && e == ERR_OK; i++)
        if (s->at[i].rank > 0 && c->origin[i].source == CONFIG_DEFAULT)
            e = config_set(c, config_settings[i].name, s->at[i].value,
                           CONFIG_CLUSTER, where_of(&s->at[i]), NULL);
    return e;
}

/* Settings that can be shared own no memory, so copying the field is sufficient. */
enum err shared_update(const struct shared_settings *s,
                       const struct config *start, struct config *now,
                       struct errmsg *em)
{
    struct config values;
    enum err e = config_init(&values);

    if (e == ERR_OK)
        e = shared_apply(s, &values);
    *now = *start;
    for (size_t i = 0; i < config_settings_len && e == ERR_OK; i++) {
        const struct setting *it = &config_settings[i];

        if (!setting_is_shared(it) || !setting_is_live(it) ||
            start->origin[i].source > CONFIG_CLUSTER)
            continue;
        memcpy((char *)now + it->offset, (const char *)&values + it->offset,
               it->size);
        now->origin[i] =
            s->at[i].rank > 0
                ? (struct config_origin){CONFIG_CLUSTER,
                                         (char *)(uintptr_t)where_of(&s->at[i])}
                : (struct config_origin){0};
    }
    config_clear(&values);
    return e == ERR_OK ? config_check(now, em) : e;
}

bool shared_is_same(const struct shared_setting *a,
                    const struct shared_setting *b)
{
    return (a->rank == 0) == (b->rank == 0) &&
           strcmp(a->value, b->value) == 0 && strcmp(a->label, b->label) == 0;
}

/* A change that another change makes possible succeeds in the next round. */
enum err shared_select(const struct shared_settings *wanted,
                       const struct config *start, struct shared_settings *held,
                       struct errmsg *em)
{
    struct config now;
    enum err e = shared_update(wanted, start, &now, em);
    bool has_changed = e != ERR_OK;

    if (e == ERR_OK)
        *held = *wanted;
    while (has_changed) {
        has_changed = false;
        for (size_t i = 0; i < config_settings_len; i++) {
            struct shared_setting before = held->at[i];

            if (shared_is_same(&before, &wanted->at[i]))
                continue;
            held->at[i] = wanted->at[i];
            if (shared_update(held, start, &now, em) == ERR_OK) {
                has_changed = true;
                continue;
            }
            held->at[i] = before;
            err_wrap(em, "the change of %s causes a conflict",
                     config_settings[i].name);
        }
    }
    return e;
}

/* ---- the file -----------------------------------------------------------*/

#define PATH_SIZE (PATH_MAX + 16)

/* Skips a setting that this version does not accept. */
static enum err parse_setting(char *line, void *arg)
{
    struct shared_settings *out = arg;
    char *value = strchr(line, ' '), *label;
    struct shared_setting *to;

    if (value == NULL)
        return ERR_OK;
    *value++ = '\0';
    label = strchr(value, ' ');
    if (label != NULL)
        *label++ = '\0';
    if (shared_check(line, value, NULL) != ERR_OK)
        return ERR_OK;
    to = &out->at[config_find(line)];
    to->rank = 1;
    snprintf(to->value, sizeof to->value, "%s", value);
    snprintf(to->label, sizeof to->label, "%s", label != NULL ? label : "");
    return ERR_OK;
}

static const struct statefile settings_file = {
    .magic = "firn-settings", .version = 1, .parse_line = parse_setting};

enum err shared_read(const char *data_dir, struct shared_settings *out)
{
    char path[PATH_SIZE];
    enum err e;

    memset(out, 0, sizeof *out);
    snprintf(path, sizeof path, "%s/settings", data_dir);
    e = statefile_read(&settings_file, path, out, NULL);
    if (e == ERR_CORRUPT || e == ERR_NEWER)
        return ERR_PARSE;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

enum err shared_read_usable(const char *data_dir, const struct config *start,
                            struct shared_settings *out)
{
    struct shared_settings saved;
    enum err e = shared_read(data_dir, &saved);

    memset(out, 0, sizeof *out);
    if (e == ERR_OK && shared_select(&saved, start, out, NULL) == ERR_NOMEM)
        e = ERR_NOMEM;
    return e;
}

enum err shared_save(const struct shared_settings *s, const char *data_dir)
{
    char path[PATH_SIZE];
    struct buf text;
    enum err e;

    snprintf(path, sizeof path, "%s/settings", data_dir);
    buf_init(&text, FILE_MAX);
    e = statefile_header(&settings_file, &text);
    for (size_t i = 0; i < config_settings_len && e == ERR_OK; i++) {
        const struct shared_setting *it = &s->at[i];

        if (it->rank > 0)
            e = buf_printf(&text, "%s %s%s%s\n", config_settings[i].name,
                           it->value, *it->label != '\0' ? " " : "", it->label);
    }
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}
