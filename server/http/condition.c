#include "server/http/condition.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/hex.h"
#include "crypto/hash.h"
#include "server/http/call.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

/* ---- ETags ----------------------------------------------------------------*/

void etag_of_bytes(const void *state, size_t len, char out[static ETAG_MAX])
{
    char digits[17];
    struct hash h;

    hash_bytes(state, len, &h);
    hex_format(h.b, sizeof digits / 2, digits);
    snprintf(out, ETAG_MAX, "\"%s\"", digits);
}

enum err etag_of_json(json_t *state, char out[static ETAG_MAX])
{
    char *text =
        json_dumps(state, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);

    json_decref(state);
    if (text == NULL)
        return ERR_NOMEM;
    etag_of_bytes(text, strlen(text), out);
    free(text);
    return ERR_OK;
}

struct listed_etag {
    const char *text; /* from the opening quote */
    size_t len;
    bool is_weak;
};

/* Returns false at the end of the list, and at a malformed element; *list then points to
 * that end or element. An ETag may contain commas. */
static bool next_etag(const char **list, struct listed_etag *out)
{
    const char *p = *list + strspn(*list, " \t,"), *end;

    *list = p;
    out->is_weak = strncmp(p, "W/", 2) == 0;
    p += out->is_weak ? 2 : 0;
    end = *p == '"' ? strchr(p + 1, '"') : NULL;
    if (end == NULL)
        return false;
    out->text = p;
    out->len = (size_t)(++end - p);
    end += strspn(end, " \t");
    if (*end != '\0' && *end != ',')
        return false;
    *list = end;
    return true;
}

static bool is_any(const char *list)
{
    return *list == '*' && list[1 + strspn(list + 1, " \t")] == '\0';
}

bool etag_list_is_valid(const char *list)
{
    struct listed_etag e;
    size_t len = 0;

    if (is_any(list))
        return true;
    while (next_etag(&list, &e))
        len++;
    return len > 0 && *list == '\0';
}

bool etag_list_has(const char *list, const char *etag, bool is_weak)
{
    struct listed_etag e;

    if (is_any(list))
        return true;
    while (next_etag(&list, &e))
        if ((is_weak || !e.is_weak) && e.len == strlen(etag) &&
            memcmp(e.text, etag, e.len) == 0)
            return true;
    return false;
}

void etag_list_strip_codings(char *list)
{
    static const char *const endings[] = {"-gzip\"", "-zstd\"", "-br\"",
                                          "-deflate\""};

    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        size_t len = strlen(endings[i]) - 1; /* without the quote */

        for (char *p = list; (p = strstr(p, endings[i])) != NULL;)
            memmove(p, p + len, strlen(p + len) + 1);
    }
}

/* ---- conditions -----------------------------------------------------------*/

bool condition_is_set(const struct condition *k)
{
    return k->match != NULL || k->none_match != NULL;
}

bool condition_holds(const struct condition *k, const char *etag)
{
    if (etag == NULL)
        return k->match == NULL;
    return (k->match == NULL || etag_list_has(k->match, etag, false)) &&
           (k->none_match == NULL || !etag_list_has(k->none_match, etag, true));
}

bool condition_is_only_weak(const struct condition *k, const char *etag)
{
    return etag != NULL && k->match != NULL &&
           etag_list_has(k->match, etag, true) &&
           !etag_list_has(k->match, etag, false);
}

static bool copy_list(char **to, const char *from)
{
    *to = from != NULL ? strdup(from) : NULL;
    return from == NULL || *to != NULL;
}

enum err condition_copy(struct condition *to, const struct condition *from)
{
    return copy_list(&to->match, from->match) &&
                   copy_list(&to->none_match, from->none_match)
               ? ERR_OK
               : ERR_NOMEM;
}

void condition_clear(struct condition *k)
{
    free(k->match);
    free(k->none_match);
    *k = (struct condition){0};
}

/* ---- replies --------------------------------------------------------------*/

const char *revision_etag(uint64_t revision, char out[static ETAG_MAX])
{
    snprintf(out, ETAG_MAX, "\"%" PRIu64 "\"", revision);
    return revision != 0 ? out : NULL;
}

void reply_etag(struct call *c, const char *etag, enum etag_cover cover)
{
    if (c->status >= 400)
        return;
    reply_header(c, "ETag", etag);
    c->has_complete_etag = cover == ETAG_COMPLETE;
}

static const char *describe_failure(const struct condition *k, const char *etag)
{
    if (etag == NULL)
        return "it does not exist";
    if (k->match == NULL)
        return "it exists already";
    if (condition_is_only_weak(k, etag))
        return "If-Match needs the ETag without W/, which a compressing proxy "
               "may have added";
    return "it has changed since it was read";
}

void reply_condition_failed(struct call *c, const char *etag)
{
    reply_problem(c, PROBLEM_PRECONDITION_FAILED, "%s",
                  describe_failure(&c->condition, etag));
    if (etag != NULL)
        reply_header(c, "ETag", etag);
}

bool call_check(struct call *c, const char *etag)
{
    c->is_checked = true;
    if (condition_holds(&c->condition, etag))
        return true;
    reply_condition_failed(c, etag);
    return false;
}

/* ---- requests -------------------------------------------------------------*/

struct header_search {
    struct condition *out;
    bool has_failed;
};

/* Several lines of one header form one list. */
static enum MHD_Result on_header(void *cls, enum MHD_ValueKind kind,
                                 const char *name, const char *value)
{
    struct header_search *s = cls;
    char **list, *longer;

    if (strcasecmp(name, "If-Match") == 0)
        list = &s->out->match;
    else if (strcasecmp(name, "If-None-Match") == 0)
        list = &s->out->none_match;
    else
        return MHD_YES;
    if (asprintf(&longer, "%s%s%s", *list != NULL ? *list : "",
                 *list != NULL ? "," : "", value != NULL ? value : "") < 0) {
        s->has_failed = true;
        return MHD_NO;
    }
    free(*list);
    *list = longer;
    return MHD_YES;
}

static bool check_write(struct call *c)
{
    const struct condition *k = &c->condition;

    /* If-Match overrides this header (RFC 9110, 13.1.4). A date has a resolution of one
     * second, so it cannot prevent a lost update. */
    if (k->match == NULL && call_header(c, "If-Unmodified-Since") != NULL)
        reply_problem(c, PROBLEM_CONDITION_UNSUPPORTED,
                      "If-Unmodified-Since is not supported; use If-Match");
    else if (!condition_is_set(k))
        return true;
    else if (!c->route->checks_conditions)
        reply_problem(c, PROBLEM_CONDITION_UNSUPPORTED,
                      "the operation %s takes no %s", c->route->id,
                      k->match != NULL ? "If-Match" : "If-None-Match");
    else if (k->match != NULL && k->none_match != NULL)
        reply_invalid(c, "",
                      "a write must not have both If-Match and If-None-Match");
    else if (!etag_list_is_valid(k->match != NULL ? k->match : k->none_match))
        reply_invalid(c, "",
                      "If-Match and If-None-Match must be * or a list of "
                      "ETags, each with its quotes");
    return c->response == NULL;
}

bool condition_read(struct call *c)
{
    struct condition *k = &c->condition;
    struct header_search s = {.out = k};

    MHD_get_connection_values(c->conn, MHD_HEADER_KIND, on_header, &s);
    if (s.has_failed) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return false;
    }
    /* The condition of a read stays exact: it can protect a range of the compressed bytes. */
    if (!route_is_write(c->route))
        return true;
    if (!check_write(c))
        return false;
    if (condition_is_set(k))
        etag_list_strip_codings(k->match != NULL ? k->match : k->none_match);
    return true;
}

static void end_read(struct call *c)
{
    const char *header = MHD_get_response_header(c->response, "ETag");
    const char *match = c->condition.match;
    char etag[ETAG_MAX];

    if (header == NULL)
        return;
    /* A new reply frees the header. */
    snprintf(etag, sizeof etag, "%s", header);
    if (match != NULL && !etag_list_has(match, etag, false)) {
        reply_condition_failed(c, etag);
    } else if (c->has_complete_etag &&
               reply_not_modified(c, etag, c->text_len)) {
        reply_header(c, "ETag", etag);
        reply_header(c, "Cache-Control", "no-store");
    }
}

void condition_end(struct call *c)
{
    if (!condition_is_set(&c->condition) || c->response == NULL ||
        c->status >= 400)
        return;
    if (route_is_write(c->route))
        assert(c->is_checked);
    else
        end_read(c);
}
