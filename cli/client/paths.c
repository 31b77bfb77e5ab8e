/* Request paths, and paged lists. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/text.h"
#include "cli/client/api.h"

/* ---- paths ---- */

#define PATH_MAX_LEN (64 * 1024)
#define FILE_NAME_MAX 255

static void add_text(struct path *p, const char *text, size_t len)
{
    if (!p->failed && buf_add(&p->text, text, len) != ERR_OK)
        p->failed = true;
}

void path_start(struct path *p, const char *fixed)
{
    memset(p, 0, sizeof *p);
    buf_init(&p->text, PATH_MAX_LEN);
    path_fixed(p, fixed);
}

void path_copy(struct path *to, const struct path *from)
{
    path_start(to, "");
    add_text(to, (const char *)from->text.ptr, from->text.len);
    to->has_query = from->has_query;
    to->failed |= from->failed;
}

void path_clear(struct path *p)
{
    buf_clear(&p->text);
}

void path_fixed(struct path *p, const char *text)
{
    add_text(p, text, strlen(text));
}

/* RFC 3986 section 2.3: these never need escaping. */
static bool is_unreserved(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' ||
           c == '~';
}

void path_bytes(struct path *p, struct slice bytes)
{
    static const char hex[] = "0123456789ABCDEF";

    for (size_t i = 0; i < bytes.len; i++) {
        char c = (char)bytes.ptr[i];
        char escaped[3] = {'%', hex[bytes.ptr[i] >> 4], hex[bytes.ptr[i] & 15]};

        if (is_unreserved(c))
            add_text(p, &c, 1);
        else
            add_text(p, escaped, sizeof escaped);
    }
}

void path_segment(struct path *p, const char *segment)
{
    path_bytes(p, (struct slice){(const uint8_t *)segment, strlen(segment)});
}

void path_query(struct path *p, const char *name, const char *value)
{
    if (value == NULL)
        return;
    path_fixed(p, p->has_query ? "&" : "?");
    p->has_query = true;
    path_segment(p, name);
    path_fixed(p, "=");
    path_segment(p, value);
}

void path_file(struct path *p, const char *name)
{
    path_start(p, "/api/v1/files");
    for (bool has_more = true; has_more;) {
        size_t len = strcspn(name, "/");

        path_fixed(p, "/");
        path_bytes(p, (struct slice){(const uint8_t *)name, len});
        has_more = name[len] == '/';
        name += len + has_more;
    }
}

void path_file_name(struct path *p, const char *value)
{
    char text[BASE64_SIZE(FILE_NAME_MAX)];
    size_t len = strlen(value);

    if (len == 0 || len > FILE_NAME_MAX)
        return;
    if (utf8_is_text(value, len)) {
        path_query(p, "name", value);
        return;
    }
    base64_format(value, len, text);
    path_query(p, "name_b64", text);
}

const char *path_text(struct path *p)
{
    add_text(p, "", 1);
    if (p->failed)
        return NULL;
    p->text.len--;
    return (const char *)p->text.ptr;
}

/* ---- lists ---- */

#define PAGE_LIMIT "1000" /* the largest page that a node returns */

/* Copies the path and adds the cursor of one page. */
static void page_path(struct path *out, const struct path *base,
                      const char *cursor)
{
    path_copy(out, base);
    path_query(out, "limit", PAGE_LIMIT);
    path_query(out, "cursor", cursor);
}

static enum err each_item(const json_t *page, pages_fn *fn, void *arg)
{
    const json_t *items = json_object_get(page, "items"), *item;
    enum err e = ERR_OK;
    size_t i;

    json_array_foreach(items, i, item)
    {
        e = fn(item, arg);
        if (e != ERR_OK)
            break;
    }
    return e;
}

/* Sets *next to the cursor of the next page, or to NULL after the last page.
 * A repeated cursor is an error, because the walk would never end. */
static enum err take_cursor(const json_t *page, char **next, struct errmsg *em)
{
    const char *after = api_str(page, "next");
    char *copy = NULL;

    if (*after != '\0' && *next != NULL && strcmp(after, *next) == 0) {
        err_set(em, "the node sent the same page of a list twice");
        return ERR_PROTO;
    }
    if (*after != '\0' && (copy = strdup(after)) == NULL)
        return ERR_NOMEM;
    free(*next);
    *next = copy;
    return ERR_OK;
}

static enum err one_page(struct cli *c, const struct path *base, char **next,
                         pages_fn *fn, void *arg, struct errmsg *em)
{
    path_auto_t p = {0};
    json_auto_t *page = NULL;
    enum err e;

    page_path(&p, base, *next);
    e = api_call(c, "GET", path_text(&p), NULL, &page, em);
    if (e != ERR_OK)
        return e;
    if (!json_is_array(json_object_get(page, "items"))) {
        err_set(em, "the response is not a list; is it a firn node?");
        return ERR_PROTO;
    }
    e = each_item(page, fn, arg);
    return e == ERR_OK ? take_cursor(page, next, em) : e;
}

enum err pages_walk(struct cli *c, const struct path *path, pages_fn *fn,
                    void *arg, struct errmsg *em)
{
    char *next = NULL;
    enum err e;

    do {
        e = one_page(c, path, &next, fn, arg, em);
    } while (e == ERR_OK && next != NULL && !interrupt_seen());
    if (e == ERR_OK && next != NULL) {
        err_set(em, "interrupted");
        e = ERR_CANCELLED;
    }
    free(next);
    return e;
}

enum err pages_walk_all(struct cli *c, const char *list, pages_fn *fn,
                        void *arg, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, list);
    return pages_walk(c, &p, fn, arg, em);
}

enum err pages_walk_collection(struct cli *c, const char *hash, pages_fn *fn,
                               void *arg, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/collections/");
    path_segment(&p, hash);
    return pages_walk(c, &p, fn, arg, em);
}

bool pages_hint(const struct cli *c, const struct path *path, pages_fn *fn,
                void *arg)
{
    struct cli own = *c;

    return pages_walk(&own, path, fn, arg, NULL) == ERR_OK;
}

bool pages_hint_all(const struct cli *c, const char *list, pages_fn *fn,
                    void *arg)
{
    struct cli own = *c;

    return pages_walk_all(&own, list, fn, arg, NULL) == ERR_OK;
}
