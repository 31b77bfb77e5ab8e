#include "server/http/json.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/units.h"
#include "server/http/reply.h"
#include "server/http/response_fields.h"
#include "server/http/routes.h"
#include "store/store.h"

/* No measurement has more than nine significant digits. */
#define DUMP_FLAGS (JSON_COMPACT | JSON_REAL_PRECISION(9))

#define LIMIT_DEFAULT 100
#define LIMIT_MAX 1000
#define LINK_MAX 16384 /* bytes of a Link header */

/* ---- in -----------------------------------------------------------------*/

/* JSON has one type of number, so 1e6 and 5.0 are integers. Returns a replacement for `v`, or NULL
 * to keep it. jansson limits the depth. */
static json_t *convert_integers(json_t *v)
{
    double real = json_real_value(v);
    json_t *other;

    for (size_t i = 0; i < json_array_size(v); i++)
        if ((other = convert_integers(json_array_get(v, i))) != NULL)
            (void)json_array_set_new(v, i, other);
    for (void *it = json_object_iter(v); it != NULL;
         it = json_object_iter_next(v, it))
        if ((other = convert_integers(json_object_iter_value(it))) != NULL)
            (void)json_object_iter_set_new(v, it, other);
    if (!json_is_real(v) || real <= -0x1p63 || real >= 0x1p63 ||
        (double)(json_int_t)real != real)
        return NULL;
    return json_integer((json_int_t)real);
}

bool json_in_open(struct json_in *in, struct call *c)
{
    json_error_t error = {0};

    *in = (struct json_in){.call = c};
    /* If the body is optional, a missing body counts as an empty object. */
    in->root =
        c->route != NULL && c->route->body == BODY_JSON_OPTIONAL &&
                c->body.len == 0
            ? json_object()
            : json_loadb((const char *)c->body.ptr, c->body.len,
                         JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error);
    if (json_is_object(in->root)) {
        (void)convert_integers(in->root);
        return true;
    }
    if (in->root == NULL)
        reply_invalid(c, "", "the body is not JSON: line %d: %s", error.line,
                      error.text);
    else
        reply_invalid(c, "", "the body must be an object");
    json_decref(in->root);
    return false;
}

/* A JSON pointer escapes "~" and "/" (RFC 6901). */
static void write_pointer(const char *name, char *out, size_t size)
{
    size_t len = 0;

    /* The pointer to the root of the document is empty. */
    if (*name != '\0')
        out[len++] = '/';
    for (; *name != '\0' && len + 3 < size; name++) {
        if (*name == '~' || *name == '/') {
            out[len++] = '~';
            out[len++] = *name == '~' ? '0' : '1';
        } else {
            out[len++] = *name;
        }
    }
    out[len] = '\0';
}

void json_in_refuse(struct json_in *in, const char *name, const char *fmt, ...)
{
    char pointer[128], detail[256];
    va_list args;

    if (in->failed)
        return;
    in->failed = true;
    va_start(args, fmt);
    vsnprintf(detail, sizeof detail, fmt, args);
    va_end(args);
    write_pointer(name, pointer, sizeof pointer);
    reply_invalid(in->call, pointer, "%s", detail);
}

void json_in_refuse_at(struct json_in *in, const char *pointer,
                       const char *what)
{
    if (in->failed)
        return;
    in->failed = true;
    reply_invalid(in->call, pointer, "%s", what);
}

static bool is_known(const struct json_in *in, const char *name)
{
    for (size_t i = 0; i < in->known_len; i++)
        if (strcmp(in->known[i], name) == 0)
            return true;
    return false;
}

json_t *json_in_any(struct json_in *in, const char *name)
{
    if (!is_known(in, name)) {
        assert(in->known_len < JSON_IN_MAX_FIELDS);
        in->known[in->known_len++] = name;
    }
    return in->failed ? NULL : json_object_get(in->root, name);
}

static json_t *find_field(struct json_in *in, const char *name)
{
    json_t *v = json_in_any(in, name);

    return json_is_null(v) ? NULL : v;
}

const char *json_in_text(struct json_in *in, const char *name)
{
    json_t *v = find_field(in, name);

    if (v == NULL)
        return NULL;
    if (!json_is_string(v)) {
        json_in_refuse(in, name, "the value must be a string");
        return NULL;
    }
    if (strlen(json_string_value(v)) != json_string_length(v)) {
        json_in_refuse(in, name, "the value must not contain a zero byte");
        return NULL;
    }
    return json_string_value(v);
}

json_t *json_in_array(struct json_in *in, const char *name)
{
    json_t *v = find_field(in, name);

    if (v != NULL && !json_is_array(v)) {
        json_in_refuse(in, name, "the value must be an array");
        return NULL;
    }
    return v;
}

/* Like find_field(), but first converts a string with a unit to a number if the field is a
 * duration (NAME_s) or a speed (NAME_bps). */
static json_t *find_quantity(struct json_in *in, const char *name)
{
    json_t *v = find_field(in, name), *number = NULL;
    const char *text = json_string_value(v), *suffix = strrchr(name, '_');
    uint64_t n;

    if (text == NULL || suffix == NULL || units_is_bare(text))
        return v;
    if (strcmp(suffix, "_s") == 0 && units_parse_ms(text, &n))
        number =
            n % 1000 == 0 ? json_u64(n / 1000) : json_real((double)n / 1000);
    else if (strcmp(suffix, "_bps") == 0 && units_parse_rate(text, &n))
        number = json_u64(n);
    if (number != NULL)
        (void)json_object_set_new(in->root, name, number);
    return json_object_get(in->root, name);
}

void json_in_number(struct json_in *in, const char *name, double min,
                    double max, double *out)
{
    json_t *v = find_quantity(in, name);
    double number = json_number_value(v);

    if (v == NULL)
        return;
    if (!json_is_number(v) || !(number >= min && number <= max))
        json_in_refuse(in, name, "the value must be a number from %g to %g",
                       min, max);
    else
        *out = number;
}

void json_in_flag(struct json_in *in, const char *name, bool *out)
{
    const json_t *v = json_in_any(in, name);

    if (json_is_boolean(v))
        *out = json_is_true(v);
    else if (v != NULL && !json_is_null(v))
        json_in_refuse(in, name, "the value must be true or false");
}

bool json_in_is_true(struct json_in *in, const char *name)
{
    const json_t *v = json_in_any(in, name);

    if (v != NULL && !json_is_boolean(v))
        json_in_refuse(in, name, "the value must be true or false");
    return json_is_true(v);
}

void json_in_integer(struct json_in *in, const char *name, uint64_t min,
                     uint64_t max, uint64_t *out)
{
    json_t *v = find_quantity(in, name);
    json_int_t number = json_integer_value(v);

    if (v == NULL)
        return;
    if (json_is_string(v) && strstr(name, "_bps") != NULL)
        json_in_refuse(
            in, name,
            "the value must be a speed such as 10 MiB/s or 80 Mbit/s");
    else if (!json_is_integer(v) || number < (json_int_t)min ||
             number > (json_int_t)max)
        json_in_refuse(in, name,
                       "the value must be an integer from %" PRIu64
                       " to %" PRIu64,
                       min, max);
    else
        *out = (uint64_t)number;
}

static bool is_response_field(const struct route *route, const char *name)
{
    for (const struct response_field *f = response_fields;
         route != NULL && f->operation != NULL; f++)
        if (strcmp(f->name, name) == 0 && strcmp(f->operation, route->id) == 0)
            return true;
    return false;
}

static void refuse_unknown(struct json_in *in, const char *name)
{
    char list[208] = "", pointer[128];
    size_t len = 0;

    if (in->failed)
        return;
    in->failed = true;
    write_pointer(name, pointer, sizeof pointer);
    for (size_t i = 0; i < in->known_len && len < sizeof list; i++)
        len += (size_t)snprintf(list + len, sizeof list - len, "%s%s",
                                i > 0 ? ", " : "", in->known[i]);
    reply_unknown(in->call, pointer,
                  "the field is unknown; the known fields are %s", list);
}

bool json_in_end(struct json_in *in)
{
    const char *name;
    json_t *v;

    json_object_foreach(in->root, name, v)
    {
        if (!in->failed && !is_known(in, name) &&
            !is_response_field(in->call->route, name))
            refuse_unknown(in, name);
    }
    json_decref(in->root);
    return !in->failed;
}

/* ---- out ----------------------------------------------------------------*/

json_t *json_hash(const struct hash *h)
{
    char text[HASH_TEXT_SIZE];

    hash_format(h, text);
    return json_string(text);
}

json_t *json_node_id(const struct node_id *id)
{
    char hex[NODE_ID_HEX_SIZE];

    node_id_hex(id, hex);
    return json_string(hex);
}

json_t *json_time(uint64_t wall_ms)
{
    char text[CLOCK_RFC3339_SIZE];

    if (wall_ms == 0)
        return json_null();
    clock_rfc3339(wall_ms, text);
    return json_string(text);
}

json_t *json_u64(uint64_t v)
{
    return json_integer(v > INT64_MAX ? INT64_MAX : (json_int_t)v);
}

json_t *json_ms(uint64_t us)
{
    return us > 0 ? json_real((double)us / 1000) : json_null();
}

json_t *json_text(const char *text)
{
    return *text != '\0' ? json_string(text) : json_null();
}

json_t *json_address(const struct addr *a)
{
    char text[ADDR_TEXT_SIZE];

    addr_format(a, text);
    return json_string(text);
}

json_t *json_addresses(const struct addr *addrs, size_t len)
{
    return json_list(addrs, len, json_address);
}

/* Return `v` if the jansson call that changed it succeeded; otherwise release `v`. */
static json_t *keep_if_ok(json_t *v, int result)
{
    if (result == 0)
        return v;
    json_decref(v);
    return NULL;
}

json_t *json_push(json_t *array, json_t *v)
{
    return keep_if_ok(array, json_array_append_new(array, v));
}

json_t *json_put(json_t *object, const char *name, json_t *v)
{
    return keep_if_ok(object, json_object_set_new(object, name, v));
}

json_t *json_merge(json_t *object, json_t *more)
{
    return keep_if_ok(object, json_object_update_new(object, more));
}

char *json_format(json_t *doc)
{
    char *text = doc != NULL ? json_dumps(doc, DUMP_FLAGS) : NULL;

    json_decref(doc);
    return text;
}

char *json_line(json_t *doc)
{
    char *text = json_format(doc);
    size_t len = text != NULL ? strlen(text) : 0;
    char *line = text != NULL ? realloc(text, len + 2) : NULL;

    if (line == NULL) {
        free(text);
        return NULL;
    }
    memcpy(line + len, "\n", 2);
    return line;
}

void json_job_release(void *job)
{
    json_decref(((struct json_job *)job)->json);
}

void json_job_run(struct call *c, job_fn *run, call_fn *finish)
{
    if (call_job(c, sizeof(struct json_job), run, json_job_release) != NULL)
        call_run(c, SUBJECT_NODE, finish);
}

/* ---- parameters ---------------------------------------------------------*/

bool read_hash(struct call *c, const char *text, struct hash *out)
{
    if (hash_parse(text, out) == ERR_OK)
        return true;
    reply_problem(c, PROBLEM_INVALID_HASH, "'%.80s' is not a hash", text);
    return false;
}

bool read_limit(struct call *c, size_t *out)
{
    const char *text = uri_param(&c->uri, "limit");
    size_t v = 0;

    *out = LIMIT_DEFAULT;
    if (text == NULL)
        return true;
    for (const char *p = text; *p >= '0' && *p <= '9' && v <= LIMIT_MAX; p++)
        v = v * 10 + (size_t)(*p - '0');
    if (strspn(text, "0123456789") != strlen(text) || v < 1 || v > LIMIT_MAX)
        return refuse_param(
            c, "limit", "the limit must be a number from 1 to %d", LIMIT_MAX);
    *out = v;
    return true;
}

bool read_optional_limit(struct call *c, size_t *out)
{
    *out = SIZE_MAX;
    return uri_param(&c->uri, "limit") == NULL || read_limit(c, out);
}

bool read_hash_cursor(struct call *c, bool *is_given, struct hash *out)
{
    const char *text = uri_param(&c->uri, "cursor");

    *is_given = text != NULL;
    if (text == NULL || hash_parse(text, out) == ERR_OK)
        return true;
    reply_bad_cursor(c);
    return false;
}

bool read_flag(struct call *c, const char *name, bool *out)
{
    const char *text = uri_param(&c->uri, name);

    *out = text != NULL && strcmp(text, "true") == 0;
    if (text == NULL || *out || strcmp(text, "false") == 0)
        return true;
    return refuse_param(c, name, "the value must be true or false");
}

bool read_line_number(struct call *c, const char *name, uint64_t *out)
{
    const char *text = uri_param(&c->uri, name);

    if (text == NULL)
        return true;
    if (*text != '\0' && strlen(text) < 19 &&
        strspn(text, "0123456789") == strlen(text)) {
        *out = strtoull(text, NULL, 10);
        return true;
    }
    return refuse_param(c, name,
                        "the value must be a number of at most 18 digits");
}

bool read_moment(struct call *c, const char *name, struct moment *out)
{
    const char *text = uri_param(&c->uri, name);

    if (text == NULL || moment_parse(text, out))
        return true;
    return refuse_param(c, name, "the value must be " MOMENT_FORMS);
}

bool read_seconds(struct call *c, const char *name, double min, double max,
                  uint64_t *out_ms)
{
    const char *text = uri_param(&c->uri, name);
    uint64_t ms;

    if (text == NULL)
        return true;
    if (units_parse_timeout(text, &ms) && (double)ms / 1000 >= min &&
        (double)ms / 1000 <= max) {
        *out_ms = ms;
        return true;
    }
    return refuse_param(c, name, "the value must be from %g to %g seconds", min,
                        max);
}

bool check_p2p(struct call *c)
{
    if (c->config->p2p_enabled)
        return true;
    reply_problem(c, PROBLEM_P2P_DISABLED, "p2p.enabled is false");
    return false;
}

bool check_tag(struct call *c, const char *pointer, const char *name)
{
    if (*name != '\0' && strlen(name) <= STORE_TAG_MAX && uri_is_text(name))
        return true;
    reply_invalid(c, pointer,
                  "a tag must be 1 to %d bytes of UTF-8 without control "
                  "characters",
                  STORE_TAG_MAX);
    return false;
}

bool read_tag_param(struct call *c, char *out)
{
    const char *tag = uri_param(&c->uri, "tag");

    out[0] = '\0';
    if (tag == NULL)
        return true;
    if (!check_tag(c, "?tag", tag))
        return false;
    snprintf(out, STORE_TAG_MAX + 1, "%s", tag);
    return true;
}

/* ---- replies of lists ---------------------------------------------------*/

void reply_bad_cursor(struct call *c)
{
    reply_invalid(
        c, "?cursor",
        "the cursor must be the `next` value from a previous response");
}

enum err buf_add_query_value(struct buf *b, const char *s)
{
    enum err e = ERR_OK;

    for (; *s != '\0' && e == ERR_OK; s++) {
        unsigned char ch = (unsigned char)*s;

        if ((ch >= '0' && ch <= '9') || (ch >= 'a' && ch <= 'z') ||
            (ch >= 'A' && ch <= 'Z') || ch == '-' || ch == '_' || ch == '.')
            e = buf_add_u8(b, ch);
        else
            e = buf_printf(b, "%%%02X", ch);
    }
    return e;
}

/* The link is relative, because a proxy may have changed the path. */
void reply_next_link(struct call *c, const char *next)
{
    struct buf link;
    enum err e;

    buf_init(&link, LINK_MAX);
    e = buf_printf(&link, "<?cursor=");
    if (e == ERR_OK)
        e = buf_add_query_value(&link, next);
    for (size_t i = 0; i < c->uri.params_len && e == ERR_OK; i++) {
        if (strcmp(c->uri.params[i].name, "cursor") == 0)
            continue;
        e = buf_printf(&link, "&%s=", c->uri.params[i].name);
        if (e == ERR_OK)
            e = buf_add_query_value(&link, c->uri.params[i].value);
    }
    if (e == ERR_OK)
        e = buf_printf(&link, ">; rel=\"next\"");
    if (e == ERR_OK)
        e = buf_add_u8(&link, '\0');
    if (e == ERR_OK)
        reply_header(c, "Link", (const char *)link.ptr);
    buf_clear(&link);
}

void reply_page(struct call *c, json_t *items, const char *next)
{
    reply_page_object(c, json_pack("{s:o}", "items", items), next);
}

void reply_page_object(struct call *c, json_t *object, const char *next)
{
    reply_json(c, 200,
               json_put(object, "next",
                        next != NULL ? json_string(next) : json_null()));
    if (next != NULL && c->status == 200)
        reply_next_link(c, next);
}

void reply_page_at(struct call *c, json_t *object, struct slice position)
{
    char next[BASE64_SIZE(PAGE_POSITION_MAX)];

    assert(position.len <= PAGE_POSITION_MAX);
    base64_format(position.ptr, position.len, next);
    reply_page_object(c, object, position.len > 0 ? next : NULL);
}

bool read_opaque_cursor(struct call *c, void *out, size_t max, size_t *len)
{
    const char *text = uri_param(&c->uri, "cursor");
    uint8_t bytes[URI_MAX];

    *len = 0;
    if (text == NULL)
        return true;
    if (base64_parse(text, strlen(text), bytes, len) != ERR_OK || *len > max) {
        reply_bad_cursor(c);
        return false;
    }
    memcpy(out, bytes, *len);
    return true;
}

void reply_feed(struct call *c, json_t *object, uint64_t next, bool has_more)
{
    char cursor[24];

    snprintf(cursor, sizeof cursor, "%" PRIu64, next);
    reply_json(c, 200, json_put(object, "next", json_u64(next)));
    if (has_more && c->status == 200)
        reply_next_link(c, cursor);
}

void reply_page_text(struct call *c, const struct buf *text, const char *next)
{
    reply_text(c, 200, "application/json", (const char *)text->ptr, text->len);
    reply_header(c, "Cache-Control", "no-store");
    if (next != NULL && c->status == 200)
        reply_next_link(c, next);
}

bool read_enum(struct call *c, const char *name, const char *const *words,
               size_t len, int *out)
{
    const char *text = uri_param(&c->uri, name);
    char expected[64] = "";

    *out = 0;
    for (size_t i = 0; text != NULL && i < len; i++) {
        if (strcmp(text, words[i]) == 0) {
            *out = (int)i;
            return true;
        }
        snprintf(expected + strlen(expected),
                 sizeof expected - strlen(expected), "%s%s",
                 i == 0         ? ""
                 : i + 1 == len ? " or "
                                : ", ",
                 words[i]);
    }
    if (text == NULL)
        return true;
    return refuse_param(c, name, "the value must be %s", expected);
}
