/* The sort key of an item is a JSON array of its values for the fields of the order. A
 * cursor is the sort key of the last item of a page, in base64url. */
#include "server/http/items.h"

#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define CURSOR_BYTES_MAX 1024

struct sorted_item {
    json_t *item; /* borrowed */
    json_t *key;
};

static const char *next_field(const char *order)
{
    order += strcspn(order, " ");
    return order + (*order == ' ');
}

static json_t *sort_key(const json_t *item, size_t position, const char *order)
{
    json_t *key = json_array();

    if (*order == '\0')
        return json_push(key, json_u64(position));
    for (; *order != '\0'; order = next_field(order)) {
        const char *name = order + (*order == '-');

        key = json_push(
            key, json_incref(json_object_getn(item, name, strcspn(name, " "))));
    }
    return key;
}

/* Null and false sort first. */
static int compare_values(const json_t *a, const json_t *b)
{
    json_int_t x = json_is_true(a) + json_integer_value(a);
    json_int_t y = json_is_true(b) + json_integer_value(b);

    if (json_is_string(a) && json_is_string(b))
        return strcmp(json_string_value(a), json_string_value(b));
    if (json_is_string(a) || json_is_string(b))
        return json_is_string(a) ? 1 : -1;
    return (x > y) - (x < y);
}

static int compare_keys(const json_t *a, const json_t *b, const char *order)
{
    for (size_t i = 0; i < json_array_size(a); i++) {
        int sign = compare_values(json_array_get(a, i), json_array_get(b, i));

        if (sign != 0)
            return (sign < 0) == (*order == '-') ? 1 : -1;
        order = next_field(order);
    }
    return 0;
}

static int compare_items(const void *a, const void *b, void *order)
{
    return compare_keys(((const struct sorted_item *)a)->key,
                        ((const struct sorted_item *)b)->key,
                        *(const char **)order);
}

/* The sort key in a cursor, or NULL if the cursor is malformed. */
static json_t *parse_cursor(const char *text)
{
    uint8_t bytes[CURSOR_BYTES_MAX + 3];
    size_t len = strlen(text);
    json_t *key;

    if (len >= BASE64_SIZE(CURSOR_BYTES_MAX) ||
        base64_parse(text, len, bytes, &len) != ERR_OK)
        return NULL;
    key = json_loadb((const char *)bytes, len, 0, NULL);
    if (json_array_size(key) > 0)
        return key;
    json_decref(key);
    return NULL;
}

/* NULL: out of memory. */
static char *format_cursor(json_t *key)
{
    char *text = json_format(json_incref(key));
    char *cursor = text != NULL ? malloc(BASE64_SIZE(strlen(text))) : NULL;

    if (cursor != NULL)
        base64_format(text, strlen(text), cursor);
    free(text);
    return cursor;
}

bool items_read_cursor(struct call *c, const char *order, json_t **out)
{
    const char *text = uri_param(&c->uri, "cursor");
    size_t fields = 1;

    *out = text != NULL ? parse_cursor(text) : NULL;
    for (; *order != '\0'; order++)
        fields += *order == ' ';
    if (text == NULL || json_array_size(*out) == fields)
        return true;
    reply_bad_cursor(c);
    return false;
}

/* Returns the items after the key `after`, at most `limit`, or NULL if memory ran out. If
 * more follow, `*next` becomes their allocated cursor. */
static json_t *select_page(const json_t *items, const char *order,
                           const json_t *after, size_t limit, char **next)
{
    size_t len = json_array_size(items), at = 0;
    struct sorted_item *all = calloc(len + 1, sizeof *all);
    json_t *page = NULL;
    bool is_ok = all != NULL && items != NULL;

    for (size_t i = 0; is_ok && i < len; i++) {
        all[i].item = json_array_get(items, i);
        all[i].key = sort_key(all[i].item, i, order);
        is_ok = all[i].key != NULL;
    }
    if (is_ok) {
        qsort_r(all, len, sizeof *all, compare_items, (void *)&order);
        while (after != NULL && at < len &&
               compare_keys(all[at].key, after, order) <= 0)
            at++;
        for (page = json_array(); at < len && limit > 0; at++, limit--)
            page = json_push(page, json_incref(all[at].item));
        *next = at < len ? format_cursor(all[at - 1].key) : NULL;
        is_ok = at == len || *next != NULL;
    }
    for (size_t i = 0; all != NULL && i < len; i++)
        json_decref(all[i].key);
    free(all);
    if (is_ok)
        return page;
    json_decref(page);
    return NULL;
}

void reply_items_object(struct call *c, json_t *object, const char *order)
{
    size_t limit;
    json_t *after = NULL;
    char *next = NULL;

    if (read_optional_limit(c, &limit) && items_read_cursor(c, order, &after)) {
        json_t *page = select_page(json_object_get(object, "items"), order,
                                   after, limit, &next);

        reply_page_object(c, json_put(object, "items", page), next);
    } else {
        json_decref(object);
    }
    json_decref(after);
    free(next);
}

void reply_items(struct call *c, json_t *items, const char *order)
{
    reply_items_object(c, json_pack("{s:o}", "items", items), order);
}
