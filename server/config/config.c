/* Settings: one value from text and back, then all of them from the environment and
 * the command line. config_yaml.c reads the file. */
#include "server/config/config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/feature_level.h"
#include "base/text.h"
#include "base/units.h"
#include "crypto/id.h"
#include "crypto/invitation.h"
#include "trust/publishers.h"

#define ENV_PREFIX "FIRN_"

/* ---- a value from text --------------------------------------------------*/

static bool read_number(const struct setting *s, const char *text,
                        uint64_t *out)
{
    switch (s->type) {
    case SETTING_SIZE:
        return s->is_speed ? units_parse_rate(text, out)
                           : units_parse_size(text, out);
    case SETTING_DURATION:
        return units_parse_ms(text, out);
    default:
        return units_parse_count(text, out);
    }
}

static enum err parse_number(const struct setting *s, const char *text,
                             void *field)
{
    uint64_t v;

    if (!read_number(s, text, &v) || v < s->min || v > s->max)
        return ERR_INVALID;
    if (s->size == sizeof(uint32_t))
        *(uint32_t *)field = (uint32_t)v;
    else
        *(uint64_t *)field = v;
    return ERR_OK;
}

uint64_t config_number(const struct setting *s, const void *field)
{
    return s->size == sizeof(uint32_t) ? *(const uint32_t *)field
                                       : *(const uint64_t *)field;
}

static enum err parse_choice(const struct setting *s, const char *text,
                             unsigned *field)
{
    const char *p = s->choices;
    size_t len = strlen(text);

    for (unsigned i = 0; *p != '\0'; i++) {
        size_t one = strcspn(p, "|");

        if (one == len && strncasecmp(p, text, len) == 0) {
            *field = i;
            return ERR_OK;
        }
        p += one;
        p += *p == '|';
    }
    return ERR_INVALID;
}

static enum err parse_text(const struct setting *s, const char *text,
                           char **field)
{
    char *copy;

    if (strlen(text) < s->min)
        return ERR_INVALID;
    copy = strdup(text);
    if (copy == NULL)
        return ERR_NOMEM;
    free(*field);
    *field = copy;
    return ERR_OK;
}

/* The next of a comma-separated list, trimmed, in memory of its own. False
 * at the end; *item is NULL when memory ran out. */
static bool next_item(const char **rest, char **item)
{
    const char *p = *rest;
    size_t len;

    if (p == NULL)
        return false;
    len = strcspn(p, ",");
    *rest = p[len] == ',' ? p + len + 1 : NULL;
    p = text_trim(p, &len);
    *item = strndup(p, len);
    return true;
}

#define SOCKET_PREFIX "unix:"
#define LOCALHOST "localhost:"

static enum err parse_socket(const char *path, struct config_addrs *out,
                             struct errmsg *em)
{
    if (*path != '/' || strlen(path) >= sizeof out->socket)
        err_set(em, "%s needs an absolute path of at most %zu bytes",
                SOCKET_PREFIX, sizeof out->socket - 1);
    else if (out->socket[0] != '\0')
        err_set(em, "only one %s address is allowed", SOCKET_PREFIX);
    else {
        snprintf(out->socket, sizeof out->socket, "%s", path);
        return ERR_OK;
    }
    return ERR_INVALID;
}

static enum err parse_listed(const struct setting *s, const char *item,
                             struct config_addrs *out, struct errmsg *em)
{
    size_t len = strlen(SOCKET_PREFIX);
    char loopback[ADDR_TEXT_SIZE];

    /* No resolver is asked, so the name cannot expose the node. */
    if (strncasecmp(item, LOCALHOST, strlen(LOCALHOST)) == 0 &&
        snprintf(loopback, sizeof loopback, "127.0.0.1:%s",
                 item + strlen(LOCALHOST)) < (int)sizeof loopback)
        item = loopback;
    if (s->takes_socket && strncmp(item, SOCKET_PREFIX, len) == 0)
        return parse_socket(item + len, out, em);
    if (out->len == CONFIG_MAX_ADDRS ||
        addr_parse(item, &out->at[out->len], em) != ERR_OK)
        return ERR_INVALID;
    out->len++;
    return ERR_OK;
}

static enum err parse_addrs(const struct setting *s, const char *text,
                            struct config_addrs *field, struct errmsg *em)
{
    struct config_addrs out = {0};
    const char *rest = *text == '\0' ? NULL : text;
    char *item;

    while (next_item(&rest, &item)) {
        enum err e = item == NULL ? ERR_NOMEM : parse_listed(s, item, &out, em);

        free(item);
        if (e != ERR_OK)
            return e;
    }
    if (out.len < s->min && out.socket[0] == '\0')
        return ERR_INVALID;
    *field = out;
    return ERR_OK;
}

static enum err parse_subnets(const char *text, struct subnet_rules *field)
{
    struct subnet_rules out = {0};
    const char *rest = *text == '\0' ? NULL : text;
    char *item;

    while (next_item(&rest, &item)) {
        bool is_valid;

        if (item == NULL)
            return ERR_NOMEM;
        is_valid = out.len < SUBNET_RULES_MAX &&
                   subnet_rule_parse(item, &out.at[out.len++]);
        free(item);
        if (!is_valid)
            return ERR_INVALID;
    }
    *field = out;
    return ERR_OK;
}

static void texts_clear(struct config_texts *t)
{
    for (size_t i = 0; i < t->len; i++)
        free(t->at[i]);
    t->len = 0;
}

static enum err parse_texts(const struct setting *s, const char *text,
                            struct config_texts *field)
{
    struct config_texts out = {0};
    const char *rest = *text == '\0' ? NULL : text;
    char *item;
    enum err e = ERR_OK;

    while (e == ERR_OK && next_item(&rest, &item)) {
        if (item == NULL) {
            e = ERR_NOMEM;
        } else if (*item == '\0' || out.len == CONFIG_MAX_TEXTS) {
            free(item);
            e = ERR_INVALID;
        } else {
            if (s->has_labels)
                label_trim(item);
            out.at[out.len++] = item;
        }
    }
    if (e != ERR_OK) {
        texts_clear(&out);
        return e;
    }
    texts_clear(field);
    *field = out;
    return ERR_OK;
}

/* Replace the value in `field` by the one in `text`. Lists are separated by
 * commas; an empty text is an empty list.
 *   ERR_INVALID  not such a value, or out of range; `em` says why when there
 *                is more to say than what is allowed
 *   ERR_NOMEM */
static enum err value_parse(const struct setting *s, const char *text,
                            void *field, struct errmsg *em)
{
    switch (s->type) {
    case SETTING_BOOL:
        return units_parse_bool(text, field) ? ERR_OK : ERR_INVALID;
    case SETTING_INT:
    case SETTING_SIZE:
    case SETTING_DURATION:
        return parse_number(s, text, field);
    case SETTING_CHOICE:
        return parse_choice(s, text, field);
    case SETTING_TEXT:
        return parse_text(s, text, field);
    case SETTING_ADDRS:
        return parse_addrs(s, text, field, em);
    case SETTING_TEXTS:
        return parse_texts(s, text, field);
    case SETTING_SUBNETS:
        return parse_subnets(text, field);
    }
    return ERR_INTERNAL;
}

/* Free what the field owns. */
static void value_clear(const struct setting *s, void *field)
{
    if (s->type == SETTING_TEXT) {
        free(*(char **)field);
        *(char **)field = NULL;
    } else if (s->type == SETTING_TEXTS) {
        texts_clear(field);
    }
}

/* ---- a value as text ----------------------------------------------------*/

static enum err format_choice(const struct setting *s, unsigned at,
                              struct buf *out)
{
    const char *p = s->choices;

    for (; at > 0; at--)
        p += strcspn(p, "|") + 1;
    return buf_add(out, p, strcspn(p, "|"));
}

static enum err format_addrs(const struct config_addrs *a, struct buf *out)
{
    char text[ADDR_TEXT_SIZE];
    enum err e = ERR_OK;

    for (size_t i = 0; i < a->len && e == ERR_OK; i++) {
        addr_format(&a->at[i], text);
        e = buf_printf(out, "%s%s", i > 0 ? "," : "", text);
    }
    if (a->socket[0] != '\0' && e == ERR_OK)
        e = buf_printf(out, "%s" SOCKET_PREFIX "%s", a->len > 0 ? "," : "",
                       a->socket);
    return e;
}

static enum err format_texts(const struct config_texts *t, struct buf *out)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < t->len && e == ERR_OK; i++)
        e = buf_printf(out, "%s%s", i > 0 ? "," : "", t->at[i]);
    return e;
}

static enum err format_subnets(const struct subnet_rules *r, struct buf *out)
{
    char text[ADDR_TEXT_SIZE];
    enum err e = ERR_OK;

    for (size_t i = 0; i < r->len && e == ERR_OK; i++) {
        subnet_rule_format(&r->at[i], text);
        e = buf_printf(out, "%s%s", i > 0 ? "," : "", text);
    }
    return e;
}

static enum err value_format(const struct setting *s, const void *field,
                             struct buf *out)
{
    char text[UNITS_TEXT_SIZE];

    switch (s->type) {
    case SETTING_BOOL:
        return buf_printf(out, "%s", *(const bool *)field ? "true" : "false");
    case SETTING_INT:
        return buf_printf(out, "%" PRIu64, config_number(s, field));
    case SETTING_SIZE:
        units_format_size(config_number(s, field), text);
        return buf_printf(out, "%s", text);
    case SETTING_DURATION:
        units_format_ms(config_number(s, field), text);
        return buf_printf(out, "%s", text);
    case SETTING_CHOICE:
        return format_choice(s, *(const unsigned *)field, out);
    case SETTING_TEXT:
        return buf_printf(out, "%s", *(char *const *)field);
    case SETTING_ADDRS:
        return format_addrs(field, out);
    case SETTING_TEXTS:
        return format_texts(field, out);
    case SETTING_SUBNETS:
        return format_subnets(field, out);
    }
    return ERR_INTERNAL;
}

/* ---- what is allowed ----------------------------------------------------*/

static void allowed_range(const struct setting *s, const char *what,
                          void (*format)(uint64_t, char *), char *out,
                          size_t size)
{
    char min[UNITS_TEXT_SIZE], max[UNITS_TEXT_SIZE];

    format(s->min, min);
    format(s->max, max);
    if (s->max == UINT64_MAX)
        snprintf(out, size, "%s of at least %s", what, min);
    else
        snprintf(out, size, "%s from %s to %s", what, min, max);
}

static void format_plain(uint64_t v, char *out)
{
    snprintf(out, UNITS_TEXT_SIZE, "%" PRIu64, v);
}

static void allowed_choices(const struct setting *s, char *out, size_t size)
{
    size_t len = 0;

    for (const char *p = s->choices; *p != '\0';) {
        size_t one = strcspn(p, "|");
        bool is_last = p[one] == '\0';

        len +=
            (size_t)snprintf(out + len, len < size ? size - len : 0, "%s%.*s",
                             p == s->choices ? ""
                             : is_last       ? " or "
                                             : ", ",
                             (int)one, p);
        p += one + !is_last;
    }
}

void config_allowed(const struct setting *s, char *out, size_t size)
{
    switch (s->type) {
    case SETTING_BOOL:
        snprintf(out, size, "true or false");
        break;
    case SETTING_INT:
        allowed_range(s, "a number", format_plain, out, size);
        break;
    case SETTING_SIZE:
        allowed_range(s,
                      s->is_speed
                          ? "a speed in bytes per second (such as 10MB/s)"
                          : "a size (such as 16MiB)",
                      units_format_size, out, size);
        break;
    case SETTING_DURATION:
        allowed_range(s, "a duration (such as 1500ms, 30s, 5m, 1h)",
                      units_format_ms, out, size);
        break;
    case SETTING_CHOICE:
        allowed_choices(s, out, size);
        break;
    case SETTING_TEXT:
        snprintf(out, size, s->min > 0 ? "a non-empty string" : "a string");
        break;
    case SETTING_ADDRS:
        snprintf(out, size, "%s %d of ip:port%s [ip]:port%s",
                 s->min > 0 ? "1 to" : "up to", CONFIG_MAX_ADDRS,
                 s->takes_socket ? "," : " or",
                 s->takes_socket ? " or unix:/PATH" : "");
        break;
    case SETTING_TEXTS:
        snprintf(out, size, "up to %d strings", CONFIG_MAX_TEXTS);
        break;
    case SETTING_SUBNETS:
        snprintf(out, size, "up to %d of ip/bits or !ip/bits",
                 SUBNET_RULES_MAX);
        break;
    }
}

/* ---- names --------------------------------------------------------------*/

const char *setting_type_name(enum setting_type t)
{
    static const char *const names[] = {
        [SETTING_BOOL] = "bool",       [SETTING_INT] = "int",
        [SETTING_SIZE] = "size",       [SETTING_DURATION] = "duration",
        [SETTING_CHOICE] = "choice",   [SETTING_TEXT] = "text",
        [SETTING_ADDRS] = "addresses", [SETTING_TEXTS] = "list",
        [SETTING_SUBNETS] = "list",
    };

    return names[t];
}

size_t config_find(const char *name)
{
    size_t at = 0;

    while (at < config_settings_len &&
           strcmp(config_settings[at].name, name) != 0)
        at++;
    return at;
}

/* Is `name` a setting's name without its group? People forget the group. */
static bool lacks_group(const char *full, const char *name)
{
    const char *dot = strchr(full, '.');

    return dot != NULL && strcmp(dot + 1, name) == 0;
}

/* The name most like a wrong one, NULL when none is near. */
static const char *config_nearest(const char *name)
{
    const char *nearest = NULL;
    unsigned best = 4;

    for (size_t i = 0; i < config_settings_len; i++) {
        const char *candidate = config_settings[i].name;
        unsigned d =
            lacks_group(candidate, name) ? 0 : word_distance(name, candidate);

        if (d < best) {
            best = d;
            nearest = candidate;
        }
    }
    return nearest;
}

void config_env_name(const struct setting *s, char out[static CONFIG_ENV_SIZE])
{
    size_t len =
        (size_t)snprintf(out, CONFIG_ENV_SIZE, ENV_PREFIX "%s", s->name);

    for (size_t i = 0; i < len && i < CONFIG_ENV_SIZE; i++)
        out[i] = (char)(out[i] == '.' ? '_' : toupper((unsigned char)out[i]));
}

/* ---- all values ---------------------------------------------------------*/

static void *field_of(struct config *c, size_t at)
{
    return (char *)c + config_settings[at].offset;
}

/* As root the data belongs to the system, else to the user. */
static const char *initial_of(const struct setting *s)
{
    if (strcmp(s->name, "data_dir") == 0 && geteuid() == 0)
        return "/var/lib/firn";
    return s->initial;
}

/* In the directory that systemd has made for this service. */
static void add_default_socket(struct config_addrs *listen)
{
    const char *dir = getenv("RUNTIME_DIRECTORY");
    int len;

    if (dir == NULL || *dir != '/' || strpbrk(dir, ":,") != NULL)
        return;
    len = snprintf(listen->socket, sizeof listen->socket, "%s/firn.sock", dir);
    if (len >= (int)sizeof listen->socket)
        listen->socket[0] = '\0';
}

/* Beside that directory, packaging/tmpfiles.conf creates one whose files belong to the group
 * firn-images. */
static enum err add_default_nbd(struct config *c)
{
    const char *dir = getenv("RUNTIME_DIRECTORY");
    char images[CONFIG_SOCKET_SIZE - sizeof "/nbd.sock"], *address;

    if (dir == NULL || *dir != '/' ||
        snprintf(images, sizeof images, "%s-images", dir) >=
            (int)sizeof images ||
        access(images, W_OK) != 0)
        return ERR_OK;
    if (asprintf(&address, SOCKET_PREFIX "%s/nbd.sock", images) < 0) {
        config_clear(c);
        return ERR_NOMEM;
    }
    free(c->nbd_listen);
    c->nbd_listen = address;
    return ERR_OK;
}

enum err config_set_defaults(struct config *c)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        enum err e = value_parse(s, initial_of(s), field_of(c, i), NULL);

        if (e != ERR_OK) {
            config_clear(c);
            return e;
        }
    }
    add_default_socket(&c->http_listen);
    return add_default_nbd(c);
}

void config_clear(struct config *c)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        value_clear(&config_settings[i], field_of(c, i));
        free(c->origin[i].where);
        c->origin[i].where = NULL;
    }
}

#define SHOWN_SIZE 88

/* The start of a name or a value, with what nobody would see as \xNN: a file of
 * variables with Windows line ends leaves a carriage return behind each value, a
 * web page a no-break space behind a name. */
static void show_text(const char *text, bool is_name,
                      char out[static SHOWN_SIZE])
{
    size_t len = 0;

    for (; *text != '\0' && len < SHOWN_SIZE - 8; text++) {
        unsigned char c = (unsigned char)*text;

        len += (size_t)snprintf(
            out + len, SHOWN_SIZE - len,
            iscntrl(c) || (is_name && c >= 0x80) ? "\\x%02X" : "%c", c);
    }
    out[len] = '\0';
}

static enum err refuse_name(const char *name, struct errmsg *em)
{
    const char *nearest = config_nearest(name);
    char shown[SHOWN_SIZE];

    show_text(name, true, shown);
    if (strcmp(name, "cluster.max_feature_level") == 0)
        err_set(
            em,
            "the setting %s no longer exists; remove it. Every cluster uses "
            "all features, and its members must run Firn " NODE_OLDEST_RELEASE
            " or later",
            name);
    else if (nearest != NULL)
        err_set(em, "unknown setting '%s'; did you mean '%s'?", shown, nearest);
    else
        err_set(em, "unknown setting '%s'; firnd --help-settings lists them",
                shown);
    return ERR_NOT_FOUND;
}

static void refuse_value(const struct setting *s, const char *text,
                         struct errmsg *why, struct errmsg *em)
{
    char allowed[200], shown[SHOWN_SIZE];

    config_allowed(s, allowed, sizeof allowed);
    show_text(text, false, shown);
    err_set(em, "%s: '%s' is not allowed; the value must be %s%s%s", s->name,
            shown, allowed, why->text[0] != '\0' ? ": " : "", why->text);
}

static bool has_value(const struct config *c, const struct setting *s)
{
    const void *field = (const char *)c + s->offset;
    const struct config_addrs *addrs = field;

    if (s->type == SETTING_TEXTS)
        return ((const struct config_texts *)field)->len > 0;
    if (s->type == SETTING_ADDRS)
        return addrs->len > 0;
    return s->type == SETTING_TEXT && *(char *const *)field != NULL &&
           **(char *const *)field != '\0';
}

enum err config_set(struct config *c, const char *name, const char *text,
                    enum config_source source, const char *where,
                    struct errmsg *em)
{
    size_t at = config_find(name);
    struct errmsg why = {0};
    char *copy = NULL;
    bool is_voided;
    enum err e;

    if (at == config_settings_len)
        return refuse_name(name, em);
    is_voided = *text == '\0' &&
                (config_settings[at].flags & SETTING_PROTECTS) &&
                has_value(c, &config_settings[at]);
    if (where != NULL && (copy = strdup(where)) == NULL)
        return ERR_NOMEM;
    e = value_parse(&config_settings[at], text, field_of(c, at), &why);
    if (e != ERR_OK) {
        if (e == ERR_INVALID)
            refuse_value(&config_settings[at], text, &why, em);
        free(copy);
        return e;
    }
    free(c->origin[at].where);
    c->origin[at] = (struct config_origin){source, copy, is_voided};
    return ERR_OK;
}

enum err config_format(const struct config *c, size_t at, struct buf *out)
{
    const struct setting *s = &config_settings[at];
    const char *field = (const char *)c + s->offset;

    /* Only strings can be secret; an empty string is shown. */
    if (s->is_secret && **(const char *const *)(const void *)field != '\0')
        return buf_printf(out, "(hidden)");
    return value_format(s, field, out);
}

/* ---- environment and command line ---------------------------------------*/

/* The setting whose variable this is, or config_settings_len. */
static size_t find_env(const char *var, size_t len)
{
    size_t at;

    for (at = 0; at < config_settings_len; at++) {
        char name[CONFIG_ENV_SIZE];

        config_env_name(&config_settings[at], name);
        if (strlen(name) == len && memcmp(name, var, len) == 0)
            break;
    }
    return at;
}

/* What would be the setting's name: FIRN_HTTP_LISTN -> http.listn. */
static void name_from_env(const char *var, size_t len, char *out, size_t size)
{
    size_t n = 0;

    for (size_t i = strlen(ENV_PREFIX); i < len && n + 1 < size; i++)
        out[n++] = (char)tolower((unsigned char)var[i]);
    out[n] = '\0';
    n = strcspn(out, "_");
    if (out[n] == '_')
        out[n] = '.';
}

/* May its value be the empty text? */
static bool takes_empty(const struct setting *s)
{
    switch (s->type) {
    case SETTING_TEXT:
    case SETTING_ADDRS:
        return s->min == 0;
    case SETTING_TEXTS:
    case SETTING_SUBNETS:
        return *s->initial == '\0';
    default:
        return false;
    }
}

/* A probable typo gets its own warning. All other names share the last one:
 * Kubernetes sets eight for a service called "firn" with one port. */
static void warn_of_variable(struct config_warnings *w, const char *var,
                             struct errmsg *unknown)
{
    char name[CONFIG_ENV_SIZE];
    const char *nearest;

    name_from_env(var, strlen(var), name, sizeof name);
    nearest = config_nearest(name);
    if (nearest == NULL) {
        size_t len = strlen(unknown->text);

        snprintf(unknown->text + len, sizeof unknown->text - len, "%s%s",
                 len > 0 ? ", " : "", var);
    } else if (w->len + 1 < CONFIG_MAX_WARNINGS) {
        err_set(&w->at[w->len++],
                "environment variable %s is ignored: unknown setting '%s'; did "
                "you mean '%s'?",
                var, name, nearest);
    }
}

static enum err read_variable(struct config *c, const struct setting *s,
                              const char *var, const char *value,
                              struct config_warnings *w, struct errmsg *em)
{
    const struct config_origin *from = &c->origin[s - config_settings];
    bool protects = (s->flags & SETTING_PROTECTS) != 0;
    enum err e;

    if (*value == '\0' && takes_empty(s) && from->source == CONFIG_FILE &&
        has_value(c, s) && w->len + 1 < CONFIG_MAX_WARNINGS)
        err_set(&w->at[w->len++],
                "environment variable %s is empty, %s the value of %s in %s",
                var, protects ? "so the node keeps" : "and overrides", s->name,
                from->where);
    /* Compose files and unit files hand on variables that nobody has set. */
    if (*value == '\0' && (protects || !takes_empty(s)))
        return ERR_OK;
    e = config_set(c, s->name, value, CONFIG_ENV, var, em);
    if (e != ERR_OK)
        err_wrap(em, "environment variable %s", var);
    return e;
}

enum err config_read_env(struct config *c, const char *const *env,
                         struct config_warnings *warnings, struct errmsg *em)
{
    struct errmsg unknown = {0};
    enum err e = ERR_OK;

    for (; *env != NULL && e == ERR_OK; env++) {
        char var[CONFIG_ENV_SIZE];
        size_t len = strcspn(*env, "="), at;

        if (strncmp(*env, ENV_PREFIX, strlen(ENV_PREFIX)) != 0 ||
            strncmp(*env, "FIRN_URL=", 9) == 0 ||
            strncmp(*env, "FIRN_TOKEN_FILE=", 16) == 0 ||
            strncmp(*env, "FIRN_SIGNING_KEY=", 17) == 0 ||
            strncmp(*env, "FIRN_TOKEN=", 11) == 0 || (*env)[len] == '\0')
            continue;
        snprintf(var, sizeof var, "%.*s", (int)len, *env);
        at = find_env(*env, len);
        if (at < config_settings_len)
            e = read_variable(c, &config_settings[at], var, *env + len + 1,
                              warnings, em);
        else
            warn_of_variable(warnings, var, &unknown);
    }
    if (e == ERR_OK && unknown.text[0] != '\0')
        err_set(&warnings->at[warnings->len++],
                "environment variables that are not settings are ignored: %s",
                unknown.text);
    return e;
}

enum err config_read_flag(struct config *c, const char *flag, struct errmsg *em)
{
    const char *name = flag + 2, *value = strchr(flag, '=');
    char where[80], key[80];
    size_t at;
    enum err e;

    if (strncmp(flag, "--", 2) != 0) {
        err_set(em, "'%.60s' is not a setting; write settings as --name=value",
                flag);
        return ERR_INVALID;
    }
    snprintf(key, sizeof key, "%.*s",
             (int)(value == NULL ? strlen(name) : (size_t)(value - name)),
             name);
    snprintf(where, sizeof where, "--%.70s", key);
    /* Most programs have dashes in their flags, so --data-dir is typed too. */
    for (char *dash = key; (dash = strchr(dash, '-')) != NULL;)
        *dash = '_';
    at = config_find(key);
    if (value == NULL && at < config_settings_len &&
        config_settings[at].type != SETTING_BOOL) {
        err_set(em, "%s needs a value: %s=VALUE", where, where);
        return ERR_INVALID;
    }
    e = config_set(c, key, value == NULL ? "true" : value + 1, CONFIG_FLAG,
                   where, em);
    if (e != ERR_OK)
        err_wrap(em, "%s", where);
    return e;
}

/* ---- rules between settings ---------------------------------------------*/

/* "${NAME}" of shells and Compose, "$(NAME)" of Kubernetes, or a whole value "$NAME" or
 * "{{ name }}". */
static bool has_variable(const char *text)
{
    if (text[0] == '$' && isupper((unsigned char)text[1]) &&
        text[1 + strspn(text + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")] ==
            '\0')
        return true;
    if (strncmp(text, "{{", 2) == 0 && strstr(text, "}}") != NULL)
        return true;
    for (const char *p = text; (p = strchr(p, '$')) != NULL; p++)
        if ((p[1] == '{' || p[1] == '(') &&
            (isalpha((unsigned char)p[2]) || p[2] == '_') &&
            strchr(p, p[1] == '{' ? '}' : ')') != NULL)
            return true;
    return false;
}

static bool is_unexpanded(const struct setting *s, const void *field)
{
    const struct config_texts *list = field;

    if (s->type == SETTING_TEXT)
        return has_variable(*(char *const *)field);
    for (size_t i = 0; s->type == SETTING_TEXTS && i < list->len; i++)
        if (has_variable(list->at[i]))
            return true;
    return false;
}

void config_warn_unexpanded(const struct config *c, struct config_warnings *w)
{
    for (size_t i = 0; i < config_settings_len; i++) {
        const struct setting *s = &config_settings[i];
        const char *where = c->origin[i].where;

        if (w->len < CONFIG_MAX_WARNINGS &&
            is_unexpanded(s, (const char *)c + s->offset))
            err_set(&w->at[w->len++],
                    "%s: %s looks like an unexpanded ${VARIABLE}; firnd uses "
                    "the value literally",
                    where != NULL ? where : "settings", s->name);
    }
}

static void warn_of_labels(const struct config_texts *t,
                           struct config_warnings *w)
{
    for (size_t i = 0; i < t->len; i++) {
        const char *label = t->at[i];
        size_t key = strcspn(label, "=");

        if (label_is_joined(label) && w->len < CONFIG_MAX_WARNINGS)
            err_set(&w->at[w->len++],
                    "node.labels: '%.80s' is one label with the value '%.80s'; "
                    "separate labels with commas",
                    label, label + key + 1);
        for (size_t k = 0; k < i && w->len < CONFIG_MAX_WARNINGS; k++)
            if (strncasecmp(label, t->at[k], key + 1) == 0 &&
                strncmp(label, t->at[k], key + 1) != 0)
                err_set(&w->at[w->len++],
                        "node.labels: the keys of '%.80s' and '%.80s' differ "
                        "only in case, so they are two labels",
                        t->at[k], label);
    }
}

void config_warn_slips(const struct config *c, struct config_warnings *w)
{
    const char *secret = c->cluster_secret;
    size_t len = strlen(secret);

    for (size_t i = 0; i < config_settings_len; i++)
        if (c->origin[i].is_voided && w->len < CONFIG_MAX_WARNINGS)
            err_set(&w->at[w->len++],
                    "%s is given without a value, so the node runs as if it "
                    "were not set",
                    config_settings[i].name);
    /* Removing the characters would change the secret of a running cluster. */
    if (len > 0 && w->len < CONFIG_MAX_WARNINGS &&
        (!utf8_is_text(secret, len) || *secret == ' ' ||
         secret[len - 1] == ' '))
        err_set(&w->at[w->len++],
                "cluster.secret contains an invisible character, such as a "
                "line end; that character is part of the secret");
    warn_of_labels(&c->node_labels, w);
}

static uint64_t read_bound(const struct config *c, const char *name,
                           char text[static UNITS_TEXT_SIZE])
{
    const struct setting *s = &config_settings[config_find(name)];
    uint64_t n = config_number(s, (const char *)c + s->offset);

    (s->type == SETTING_DURATION ? units_format_ms : units_format_size)(n,
                                                                        text);
    return n;
}

/* Both settings are sizes, or both are durations. */
static enum err check_order(const struct config *c, const char *low_name,
                            const char *high_name, struct errmsg *em)
{
    char low[UNITS_TEXT_SIZE], high[UNITS_TEXT_SIZE];

    if (read_bound(c, low_name, low) <= read_bound(c, high_name, high))
        return ERR_OK;
    err_set(em, "%s (%s) is larger than %s (%s)", low_name, low, high_name,
            high);
    return ERR_INVALID;
}

/* A non-loopback address requires a token, a password or http.insecure. */
static enum err check_exposure(const struct config *c, struct errmsg *em)
{
    char text[ADDR_TEXT_SIZE];

    for (size_t i = 0;
         i < c->http_listen.len && !c->http_insecure && !c->has_tokens; i++) {
        const struct addr *a = &c->http_listen.at[i];

        if (addr_is_loopback(a))
            continue;
        addr_format(a, text);
        err_set(em,
                "http.listen: %s is reachable from other machines, but no "
                "password or token exists. Start the node on 127.0.0.1 and run "
                "`firn passwd` or `firn token new NAME` first, or set "
                "http.insecure=true to give every client full access",
                text);
        return ERR_INVALID;
    }
    return ERR_OK;
}

static enum err check_labels(const struct config_texts *t, struct errmsg *em)
{
    for (size_t i = 0; i < t->len; i++) {
        size_t key = strcspn(t->at[i], "=");

        if (key > 0 && key <= 64 && t->at[i][key] == '=' &&
            strlen(t->at[i]) < 300 && utf8_is_text(t->at[i], strlen(t->at[i])))
            continue;
        err_set(
            em,
            "node.labels: '%.80s' is not a label; a label must be KEY=VALUE",
            t->at[i]);
        return ERR_INVALID;
    }
    return ERR_OK;
}

static enum err check_advertise(const struct config_texts *t, struct errmsg *em)
{
    enum err e = ERR_OK;
    struct addr a;

    if (t->len > QUIC_MAX_ADVERTISED) {
        err_set(em, "at most %d addresses are allowed", QUIC_MAX_ADVERTISED);
        e = ERR_INVALID;
    }
    for (size_t i = 0; i < t->len && e == ERR_OK; i++)
        e = addr_parse_dialable(t->at[i], &a, em);
    if (e == ERR_OK)
        return ERR_OK;
    err_wrap(em, "p2p.advertise");
    return ERR_INVALID;
}

static enum err check_node_name(const char *name, struct errmsg *em)
{
    if (utf8_is_text(name, strlen(name)))
        return ERR_OK;
    err_set(em, "node.name must be UTF-8 without tabs or other control "
                "characters");
    return ERR_INVALID;
}

static enum err check_access_peers(const struct config_texts *peers,
                                   struct errmsg *em)
{
    for (size_t i = 0; i < peers->len; i++) {
        const char *word = peers->at[i];
        bool is_rule =
            strcmp(word, "anyone") == 0 || strcmp(word, "members") == 0;
        struct node_id id;

        if (is_rule ? peers->len == 1
                    : node_id_parse(word, &id, NULL) == ERR_OK)
            continue;
        err_set(em,
                "access.peers must be anyone, members, or a list of node ids; "
                "\"%s\" is not a node id",
                word);
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* The messages never quote a value, because it may be a secret. */
static enum err check_secret_pair(const char *name, const char *value,
                                  const char *file, struct errmsg *em)
{
    struct founder_secret f;
    bool is_secret = join_code_parse(file, &f.code, NULL) == ERR_OK ||
                     founder_secret_parse(file, &f, NULL) == ERR_OK;

    explicit_bzero(&f, sizeof f);
    if (is_secret)
        err_set(em, "%s_file must name a file; put the secret itself into %s",
                name, name);
    else if (*value != '\0' && *file != '\0')
        err_set(em, "set either %s or %s_file, not both", name, name);
    else
        return ERR_OK;
    return ERR_INVALID;
}

static enum err check_secret_values(const struct config *c, struct errmsg *em)
{
    struct founder_secret f;
    enum err e = ERR_INVALID;

    if (*c->cluster_join != '\0' &&
        join_code_parse(c->cluster_join, &f.code, em) != ERR_OK)
        err_wrap(em, "cluster.join");
    else if (*c->cluster_founder != '\0' &&
             founder_secret_parse(c->cluster_founder, &f, em) != ERR_OK)
        err_wrap(em, "cluster.founder");
    else
        e = ERR_OK;
    explicit_bzero(&f, sizeof f);
    return e;
}

/* cluster.bootstrap is allowed without a founder secret, so that all nodes can share it. */
static enum err check_provisioning(const struct config *c, struct errmsg *em)
{
    enum err e = check_secret_pair("cluster.join", c->cluster_join,
                                   c->cluster_join_file, em);

    if (e == ERR_OK)
        e = check_secret_pair("cluster.founder", c->cluster_founder,
                              c->cluster_founder_file, em);
    if (e == ERR_OK)
        e = check_secret_values(c, em);
    if (e != ERR_OK || *c->cluster_secret == '\0' ||
        (*c->cluster_join == '\0' && *c->cluster_join_file == '\0' &&
         *c->cluster_founder == '\0' && *c->cluster_founder_file == '\0'))
        return e;
    err_set(em, "cluster.secret cannot be combined with an invitation or a "
                "founder secret; remove one of them");
    return ERR_INVALID;
}

const char *config_nbd_socket(const struct config *c)
{
    size_t len = strlen(SOCKET_PREFIX);

    return strncmp(c->nbd_listen, SOCKET_PREFIX, len) == 0 ? c->nbd_listen + len
                                                           : "";
}

static enum err check_nbd(const struct config *c, struct errmsg *em)
{
    const char *path = config_nbd_socket(c);

    if (*c->nbd_listen == '\0')
        return ERR_OK;
    if (*path != '/' || strlen(path) >= CONFIG_SOCKET_SIZE)
        err_set(em,
                "nbd.listen must be unix: followed by an absolute path of at "
                "most %d bytes",
                CONFIG_SOCKET_SIZE - 1);
    else if (strcmp(path, c->http_listen.socket) == 0)
        err_set(em, "nbd.listen and http.listen must use different sockets");
    else
        return ERR_OK;
    return ERR_INVALID;
}

enum err config_publishers(const struct config *c, struct publishers *out,
                           struct errmsg *em)
{
    for (size_t i = 0; i < c->trust_publishers.len; i++) {
        enum err e = publishers_add(out, c->trust_publishers.at[i], em);

        if (e != ERR_OK) {
            err_wrap(em, "trust.publishers, entry %zu", i + 1);
            publishers_clear(out);
            return e;
        }
    }
    return ERR_OK;
}

static enum err check_publishers(const struct config *c, struct errmsg *em)
{
    struct publishers list = {0};
    enum err e = config_publishers(c, &list, em);

    publishers_clear(&list);
    return e;
}

enum err config_check(const struct config *c, struct errmsg *em)
{
    enum err e = check_exposure(c, em);

    if (e == ERR_OK)
        e = check_nbd(c, em);
    if (e == ERR_OK)
        e = check_labels(&c->node_labels, em);
    if (e == ERR_OK)
        e = check_advertise(&c->p2p_advertise, em);
    if (e == ERR_OK)
        e = check_node_name(c->node_name, em);
    if (e == ERR_OK)
        e = check_access_peers(&c->access_peers, em);
    if (e == ERR_OK)
        e = check_provisioning(c, em);
    if (e == ERR_OK)
        e = check_publishers(c, em);
    if (e == ERR_OK)
        e = check_order(c, "p2p.stream_window", "p2p.max_stream_window", em);
    if (e == ERR_OK)
        e = check_order(c, "p2p.connection_window", "p2p.max_connection_window",
                        em);
    if (e == ERR_OK)
        e = check_order(c, "peers.ping_interval", "peers.dead_after", em);
    return e;
}
