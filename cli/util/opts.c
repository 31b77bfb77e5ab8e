#include <assert.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "base/units.h"
#include "cli/util/opts.h"

struct given_option {
    const struct opt *opt;
    const char *value; /* NULL for a switch */
    char *joined;      /* owns `value` if the option is a repeated list */
};

struct opts {
    struct given_option *given;
    size_t given_len;
    const char **args;
    size_t args_len;
};

/* Where the parsing stands. */
struct parse {
    const struct opt *tables[2];
    int argc;
    const char *const *argv;
    int at;
    struct opts *o;
};

void opts_free(struct opts *o)
{
    if (o == NULL)
        return;
    for (size_t i = 0; i < o->given_len; i++)
        free(o->given[i].joined);
    free(o->given);
    free(o->args);
    free(o);
}

static const struct opt *find_long(const struct parse *p, const char *name,
                                   size_t len)
{
    for (int t = 0; t < 2; t++) {
        for (const struct opt *s = p->tables[t]; s && s->name; s++) {
            if (strlen(s->name) == len && memcmp(s->name, name, len) == 0)
                return s;
        }
    }
    return NULL;
}

static const struct opt *find_short(const struct parse *p, char letter)
{
    for (int t = 0; t < 2; t++) {
        for (const struct opt *s = p->tables[t]; s && s->name; s++) {
            if (s->letter == letter)
                return s;
        }
    }
    return NULL;
}

/* Entries of `given` that can be filled: a word each, and every distinct
 * switch of the clusters. */
static size_t given_max(const struct parse *p)
{
    size_t n = (size_t)p->argc;

    for (int t = 0; t < 2; t++) {
        for (const struct opt *s = p->tables[t]; s && s->name; s++)
            n++;
    }
    return n + 1;
}

static void add_given(struct parse *p, const struct opt *s, const char *value)
{
    assert(p->o->given_len < given_max(p));
    p->o->given[p->o->given_len++] = (struct given_option){s, value};
}

/* An optional value has its name in brackets, such as "[SUM]". It is absent if the next word is an
 * option or a folder. A file remains the value: `add --checksum SHA256SUMS disk.img` must fail,
 * instead of adding two unverified files. */
static bool omits_value(const struct parse *p, const struct opt *s)
{
    struct stat st;

    return *s->value == '[' &&
           (p->at == p->argc || *p->argv[p->at] == '-' ||
            (stat(p->argv[p->at], &st) == 0 && S_ISDIR(st.st_mode)));
}

/* The value that stands in the next word. */
static enum err take_value(struct parse *p, const struct opt *s,
                           struct errmsg *em)
{
    if (p->at == p->argc) {
        err_set(em, "--%s needs a value: --%s %s", s->name, s->name, s->value);
        return ERR_INVALID;
    }
    add_given(p, s, p->argv[p->at++]);
    return ERR_OK;
}

/* An option that begins so, or is a letter or two away. */
static const struct opt *find_nearest(const struct parse *p, const char *name,
                                      size_t len)
{
    const struct opt *nearest = NULL;
    char word[DISTANCE_MAX_LEN + 1];
    unsigned best = 3;

    if (len < 3 || len >= sizeof word)
        return NULL;
    memcpy(word, name, len);
    word[len] = '\0';
    for (int t = 0; t < 2; t++) {
        for (const struct opt *s = p->tables[t]; s && s->name; s++) {
            unsigned d = strncmp(s->name, word, len) == 0
                             ? 0
                             : word_distance(word, s->name);

            if (d < best && d * 2 < len) {
                best = d;
                nearest = s;
            }
        }
    }
    return nearest;
}

static void refuse_long(const struct parse *p, const char *name, size_t len,
                        struct errmsg *em)
{
    const struct opt *nearest = find_nearest(p, name, len);

    err_set(em, "unknown option --%.*s%s%s%s", (int)len, name,
            nearest != NULL ? "; did you mean --" : "",
            nearest != NULL ? nearest->name : "", nearest != NULL ? "?" : "");
}

static enum err take_long(struct parse *p, const char *word, struct errmsg *em)
{
    size_t len = strcspn(word, "=");
    const struct opt *s = find_long(p, word, len);

    if (s == NULL) {
        refuse_long(p, word, len, em);
        return ERR_INVALID;
    }
    if (word[len] == '=' && s->value == NULL) {
        err_set(em, "--%s takes no value", s->name);
        return ERR_INVALID;
    }
    if (word[len] == '=')
        add_given(p, s, word + len + 1);
    else if (s->value != NULL && !omits_value(p, s))
        return take_value(p, s, em);
    else
        add_given(p, s, NULL);
    return ERR_OK;
}

/* "-q", "-oFILE", "-o FILE", "-qo FILE". */
static enum err take_short(struct parse *p, const char *word, struct errmsg *em)
{
    for (; *word != '\0'; word++) {
        const struct opt *s = find_short(p, *word);

        if (s == NULL) {
            err_set(em, "unknown option -%c", *word);
            return ERR_INVALID;
        }
        if (s->value == NULL) {
            /* A cluster of switches may be longer than argv has words. */
            if (!opts_has(p->o, s->name))
                add_given(p, s, NULL);
            continue;
        }
        if (word[1] == '\0')
            return take_value(p, s, em);
        add_given(p, s, word + 1);
        return ERR_OK;
    }
    return ERR_OK;
}

static void take_rest(struct parse *p)
{
    while (p->at < p->argc)
        p->o->args[p->o->args_len++] = p->argv[p->at++];
}

static enum err parse_all(struct parse *p, bool stop_at_arg, struct errmsg *em)
{
    enum err e = ERR_OK;

    while (p->at < p->argc && e == ERR_OK) {
        const char *word = p->argv[p->at++];

        if (strcmp(word, "--") == 0) {
            take_rest(p);
        } else if (strncmp(word, "--", 2) == 0) {
            e = take_long(p, word + 2, em);
        } else if (word[0] == '-' && word[1] != '\0') {
            e = take_short(p, word + 1, em);
        } else if (stop_at_arg) {
            p->at--;
            take_rest(p);
        } else {
            p->o->args[p->o->args_len++] = word;
        }
    }
    return e;
}

/* Prefix the value of a list with the value of its previous occurrence. */
static enum err join_list(struct opts *o, size_t i)
{
    struct given_option *g = &o->given[i];
    char *joined;

    while (g->opt->is_list && i-- > 0) {
        if (o->given[i].opt != g->opt)
            continue;
        if (asprintf(&joined, "%s,%s", o->given[i].value, g->value) < 0)
            return ERR_NOMEM;
        g->value = g->joined = joined;
        break;
    }
    return ERR_OK;
}

enum err opts_parse(const struct opt *own, const struct opt *shared, int argc,
                    const char *const *argv, bool stop_at_arg,
                    struct opts **out, struct errmsg *em)
{
    struct parse p = {{own, shared}, argc, argv, 0, NULL};
    enum err e = ERR_NOMEM;

    p.o = calloc(1, sizeof *p.o);
    if (p.o == NULL)
        return ERR_NOMEM;
    p.o->given = calloc(given_max(&p), sizeof *p.o->given);
    p.o->args = calloc((size_t)argc + 1, sizeof *p.o->args);
    if (p.o->given == NULL || p.o->args == NULL)
        goto fail;
    e = parse_all(&p, stop_at_arg, em);
    for (size_t i = 0; e == ERR_OK && i < p.o->given_len; i++)
        e = join_list(p.o, i);
    if (e != ERR_OK)
        goto fail;
    *out = p.o;
    return ERR_OK;

fail:
    opts_free(p.o);
    return e;
}

/* Was this entry given by the option of that name? */
static bool is_named(const struct given_option *g, const char *name)
{
    assert(g->opt != NULL);
    return strcmp(g->opt->name, name) == 0;
}

bool opts_has(const struct opts *o, const char *name)
{
    for (size_t i = 0; i < o->given_len; i++) {
        if (is_named(&o->given[i], name))
            return true;
    }
    return false;
}

const char *opts_nth(const struct opts *o, const char *name, size_t n)
{
    for (size_t i = 0; i < o->given_len; i++) {
        if (is_named(&o->given[i], name) && n-- == 0)
            return o->given[i].value;
    }
    return NULL;
}

const char *opts_value(const struct opts *o, const char *name)
{
    const char *last = NULL;

    for (size_t i = 0; i < o->given_len; i++) {
        if (is_named(&o->given[i], name))
            last = o->given[i].value;
    }
    return last;
}

size_t opts_args(const struct opts *o)
{
    return o->args_len;
}

const char *opts_arg(const struct opts *o, size_t i)
{
    return i < o->args_len ? o->args[i] : NULL;
}

enum err opts_u64(const struct opts *o, const char *name, uint64_t max,
                  uint64_t *out, struct errmsg *em)
{
    const char *text = opts_value(o, name);
    uint64_t v;

    if (text == NULL)
        return ERR_OK;
    if (!units_parse_count(text, &v) || v == 0 || v > max) {
        err_set(em, "--%s: \"%s\" is not a whole number from 1 to %" PRIu64,
                name, text, max);
        return ERR_INVALID;
    }
    *out = v;
    return ERR_OK;
}

enum err opts_number(const struct opts *o, const char *name, unsigned *out,
                     struct errmsg *em)
{
    uint64_t v = 0;
    enum err e = opts_u64(o, name, 1000000, &v, em);

    if (v != 0)
        *out = (unsigned)v;
    return e;
}

enum err opts_seconds(const struct opts *o, const char *name, unsigned *out,
                      struct errmsg *em)
{
    const char *text = opts_value(o, name);
    uint64_t seconds;

    if (text == NULL)
        return ERR_OK;
    if (!units_parse_seconds(text, &seconds) || seconds > 1000000) {
        err_set(em,
                "--%s: \"%s\" is not a whole number from 1 to 1000000 seconds, "
                "or a duration such as 10m",
                name, text);
        return ERR_INVALID;
    }
    *out = (unsigned)seconds;
    return ERR_OK;
}

bool text_is_hash(const char *text)
{
    size_t len = strlen(text);

    return (len == 64 && strspn(text, "0123456789abcdefABCDEF") == len) ||
           (len == 52 && strspn(text, "abcdefghijklmnopqrstuvwxyz"
                                      "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                      "234567") == len);
}
