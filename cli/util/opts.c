/* Texts that users type and read: options, speeds, times, sizes. */
#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/util/opts.h"

/* ---- options ---- */

struct given_option {
    const struct opt *opt;
    const char *value; /* NULL for a switch */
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
    else if (s->value != NULL)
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

enum err opts_number(const struct opts *o, const char *name, unsigned *out,
                     struct errmsg *em)
{
    const char *text = opts_value(o, name);
    char *end;
    unsigned long v;

    if (text == NULL)
        return ERR_OK;
    v = strtoul(text, &end, 10);
    if (*text < '0' || *text > '9' || *end != '\0' || v == 0 || v > 1000000) {
        err_set(em, "--%s: \"%s\" is not a whole number from 1 to 1000000",
                name, text);
        return ERR_INVALID;
    }
    *out = (unsigned)v;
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

/* ---- speeds ---- */

#define MOST 1e18 /* more than any network carries, and a whole number */

static bool factor_of(const char *unit, size_t len, double *out)
{
    static const struct {
        const char *name;
        double factor;
    } units[] = {
        {"", 1},          {"B", 1},      {"kB", 1e3},
        {"KB", 1e3},      {"KiB", 1024}, {"MB", 1e6},
        {"MiB", 1 << 20}, {"GB", 1e9},   {"GiB", 1 << 30},
    };

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strlen(units[i].name) != len ||
            memcmp(units[i].name, unit, len) != 0)
            continue;
        *out = units[i].factor;
        return true;
    }
    return false;
}

enum err rate_parse(const char *text, uint64_t *bytes_per_s, struct errmsg *em)
{
    double number = 0, factor = 0;
    char *unit;
    size_t len;

    if (strcmp(text, "none") == 0) {
        *bytes_per_s = 0;
        return ERR_OK;
    }
    number = strtod(text, &unit);
    len = strlen(unit);
    if (len >= 2 && strcmp(unit + len - 2, "/s") == 0)
        len -= 2;
    /* strtod also takes signs, spaces, "inf" and hexadecimal numbers. */
    if (strspn(text, "0123456789.") == (size_t)(unit - text) && unit != text &&
        factor_of(unit, len, &factor) && number * factor < MOST) {
        *bytes_per_s = (uint64_t)(number * factor + 0.5);
        return ERR_OK;
    }
    err_set(em, "\"%s\" is not a speed like 10MB/s, 500KiB/s or none", text);
    return ERR_INVALID;
}

/* ---- times ---- */

/* Days from 1970-01-01 to a day of the Gregorian calendar. Years begin in
 * March here, so that the leap day is the last of its year. */
static int64_t days_of(int64_t year, unsigned month, unsigned day)
{
    int64_t y = month <= 2 ? year - 1 : year;
    int64_t era = y / 400, in_era = y % 400;
    int64_t in_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;

    return era * 146097 + in_era * 365 + in_era / 4 - in_era / 100 + in_year -
           719468;
}

struct parts {
    int year, month, day, hour, minute, second;
};

static bool to_ms(const struct parts *p, uint64_t *out)
{
    int64_t days;

    if (p->year < 1970 || p->month < 1 || p->month > 12 || p->day < 1 ||
        p->day > 31 || p->hour < 0 || p->hour > 23 || p->minute < 0 ||
        p->minute > 59 || p->second < 0 || p->second > 60)
        return false;
    days = days_of(p->year, (unsigned)p->month, (unsigned)p->day);
    *out =
        (uint64_t)(((days * 24 + p->hour) * 60 + p->minute) * 60 + p->second) *
        1000;
    return true;
}

/* ".345" as milliseconds; moves *at behind it. */
static uint64_t read_fraction(const char **at)
{
    uint64_t ms = 0, worth = 100;

    if (**at != '.')
        return 0;
    for ((*at)++; isdigit((unsigned char)**at); (*at)++) {
        ms += worth * (uint64_t)(**at - '0');
        worth /= 10;
    }
    return ms;
}

bool when_parse(const char *text, uint64_t *out_ms)
{
    struct parts p;
    const char *at;
    uint64_t ms, fraction;
    int used = 0;

    if (sscanf(text, "%4d-%2d-%2dT%2d:%2d:%2d%n", &p.year, &p.month, &p.day,
               &p.hour, &p.minute, &p.second, &used) != 6 ||
        used != 19)
        return false;
    at = text + used;
    fraction = read_fraction(&at);
    if (strcmp(at, "Z") != 0 || !to_ms(&p, &ms))
        return false;
    *out_ms = ms + fraction;
    return true;
}

bool when_parse_http(const char *text, uint64_t *out_ms)
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    struct parts p;
    char month[4];
    const char *at;

    if (sscanf(text, "%*3s, %2d %3s %4d %2d:%2d:%2d GMT", &p.day, month,
               &p.year, &p.hour, &p.minute, &p.second) != 6)
        return false;
    at = strstr(months, month);
    if (at == NULL || strlen(month) != 3 || (at - months) % 3 != 0)
        return false;
    p.month = (int)(at - months) / 3 + 1;
    return to_ms(&p, out_ms);
}

void when_ago(const char *text, char out[static HUMAN_SIZE])
{
    uint64_t then, now = clock_wall_ms();

    if (!when_parse(text, &then))
        snprintf(out, HUMAN_SIZE, "-");
    else
        human_duration(now > then ? (now - then) / 1000 : 0, out);
}

/* ---- sizes and durations ---- */

static const char *const units[] = {"B",   "KiB", "MiB", "GiB",
                                    "TiB", "PiB", "EiB"};

/* `whole` of the unit and `frac` thousandths, cut to three digits. */
static void print_three(uint64_t whole, unsigned frac, const char *unit,
                        char out[static HUMAN_SIZE])
{
    if (whole < 10)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ".%02u %s", whole, frac / 10,
                 unit);
    else if (whole < 100)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ".%u %s", whole, frac / 100, unit);
    else
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " %s", whole, unit);
}

void human_size(uint64_t bytes, char out[static HUMAN_SIZE])
{
    unsigned shift = 0;
    uint64_t rest;

    if (bytes < 1024) {
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " B", bytes);
        return;
    }
    while (bytes >> shift >= 1024)
        shift += 10;

    /* Ten bits below the unit are enough for two decimals. */
    rest = (bytes >> (shift - 10)) & 1023;
    print_three(bytes >> shift, (unsigned)(rest * 1000 / 1024),
                units[shift / 10], out);
}

void human_rate(uint64_t bytes_per_s, char out[static HUMAN_SIZE])
{
    char size[HUMAN_SIZE];

    human_size(bytes_per_s, size);
    snprintf(out, HUMAN_SIZE, "%.20s/s", size);
}

void human_duration(uint64_t seconds, char out[static HUMAN_SIZE])
{
    uint64_t s = seconds % 60, m = seconds / 60 % 60, h = seconds / 3600;

    if (h >= 24)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 " d %" PRIu64 " h", h / 24,
                 h % 24);
    else if (h > 0)
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ":%02" PRIu64 ":%02" PRIu64, h, m,
                 s);
    else
        snprintf(out, HUMAN_SIZE, "%" PRIu64 ":%02" PRIu64, m, s);
}

unsigned human_percent(uint64_t part, uint64_t whole)
{
    if (part >= whole)
        return 100;
    return (unsigned)((unsigned __int128)part * 100 / whole);
}
