/* firn images show. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/images/images.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

/* An empty value is omitted. `key` is that of a label, or "". */
static void put_field(const char *name, const char *key, const char *value)
{
    if (*value == '\0')
        return;
    printf(term_is_tty(stdout) ? "%-15s" : "%s\t", name);
    term_put(stdout, key);
    fputs(*key != '\0' ? "=" : "", stdout);
    term_line(stdout, value);
}

static void put_texts(const json_t *object, const char *const *names)
{
    for (; *names != NULL; names++)
        put_field(*names, "", api_str(object, *names));
}

static void put_sizes(const json_t *image)
{
    static const char *const names[] = {"size", "allocated_size", "virtual_size"};
    char text[HUMAN_SIZE];

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        uint64_t size = api_u64(image, names[i], api_u64(image, "size", 0));

        if (term_is_tty(stdout))
            human_size(size, text);
        else
            snprintf(text, sizeof text, "%" PRIu64, size);
        put_field(names[i], "", text);
    }
}

static void put_image(const json_t *image)
{
    static const char *const first[] = {"name", "version", "hash", "format", NULL};
    static const char *const more[] = {"state", "added", "os", "arch",
                                       "description", NULL};
    static const char *const origin[] = {"url",          "etag",    "checksum",
                                         "checksum_url", "convert", NULL};
    const char *key;
    json_t *value;
    size_t i;

    put_texts(image, first);
    put_sizes(image);
    put_texts(image, more);
    json_array_foreach(json_object_get(image, "channels"), i, value)
    {
        if (json_is_string(value))
            put_field("channel", "", json_string_value(value));
    }
    json_object_foreach(json_object_get(image, "labels"), key, value)
    {
        if (json_is_string(value))
            put_field("label", key, json_string_value(value));
    }
    put_texts(json_object_get(image, "origin"), origin);
}

enum err cmd_images_show(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct image_ref ref;
    json_t *image = NULL;
    enum err e = image_from_arg(c, o, &ref, &image, em);

    if (e == ERR_OK && c->json)
        e = cli_print_json(image);
    else if (e == ERR_OK)
        put_image(image);
    json_decref(image);
    return cli_result(e, em, "images show %s", opts_arg(o, 0));
}
