/* firn ls --why: the reasons for which the node keeps a file, and the commands that release it. */
#include <stdio.h>
#include <string.h>

#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/images/images.h"
#include "cli/util/table.h"

/* NAME:VERSION can also be an image. Its lookup must not replace the error about the file. */
static enum err find_content(struct cli *c, const char *word,
                             struct resolved *out, struct errmsg *em)
{
    json_auto_t *image = NULL;
    struct errmsg missing;
    char pin[256];
    enum err e = resolve_stored(c, word, out, em);

    /* A blob can outlast the file of the same name. */
    if (out->is_deleted && (e = resolve_on_node(c, word, out, em)) == ERR_OK)
        *em = (struct errmsg){0};
    if (e != ERR_NOT_FOUND || strchr(word, ':') == NULL)
        return e;
    missing = *em;
    e = image_find_word(c, word, &image, em);
    /* A pin outlasts its version. */
    snprintf(pin, sizeof pin, IMAGE_PIN_TAG "%s", word);
    if (image != NULL)
        snprintf(out->hash, sizeof out->hash, "%s", api_str(image, "hash"));
    else if (e == ERR_OK)
        e = resolve_on_node(c, pin, out, em);
    if (e == ERR_NOT_FOUND)
        *em = missing;
    return e;
}

static enum err print_holds(const json_t *holds, const char *title)
{
    const struct table_column columns[] = {
        {.title = title}, {.title = "NAME"}, {.title = "RELEASED BY"}};
    const json_t *hold;
    bool has_base = false;
    table_auto_t t = {0};
    size_t i;
    enum err e;

    table_init(&t, columns, sizeof columns / sizeof *columns,
               term_is_tty(stdout), stdout);
    json_array_foreach(holds, i, hold)
    {
        table_cell(&t, api_str(hold, "kind"));
        table_cell(&t, api_str(hold, "name"));
        table_cell(&t, api_str(hold, "release"));
        has_base |= strcmp(api_str(hold, "kind"), "base") == 0;
    }
    e = table_print(&t);
    if (e == ERR_OK && has_base && term_is_tty(stdout))
        puts("\nA base is a removed version. It stays while any node has an "
             "overlay of it,\n"
             "and for a day after its latest read.");
    return e;
}

void why_note_name_limit(const struct cli *c, size_t count)
{
    enum { NAMES_LISTED = 64 }; /* FileNames in openapi.yaml */

    if (count >= NAMES_LISTED)
        cli_note(c, "Only %d names of a file are listed.", NAMES_LISTED);
}

static size_t count_name_holds(const json_t *response, const char *hash)
{
    const json_t *hold;
    size_t i, count = 0;

    json_array_foreach(json_object_get(response, "holds"), i, hold)
    {
        const char *kind = api_str(hold, "kind");

        count += strcmp(api_str(hold, "hash"), hash) == 0 &&
                 (strcmp(kind, "file") == 0 || strcmp(kind, "folder") == 0);
    }
    return count;
}

enum err why_list(struct cli *c, const char *word, struct errmsg *em)
{
    struct resolved what = {0};
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = what.hash,
                      .suffix = "/holds"};
    json_auto_t *response = NULL;
    const json_t *versions;
    enum err e = find_content(c, word, &what, em);

    if (e == ERR_OK)
        e = thing_call(c, &t, NULL, &response, em);
    if (e == ERR_OK)
        e = c->json ? cli_print_json(response)
                    : print_holds(json_object_get(response, "holds"), "HOLD");
    why_note_name_limit(c, count_name_holds(response, what.hash));
    versions = json_object_get(response, "version_holds");
    if (e == ERR_OK && !c->json && term_is_tty(stdout) &&
        json_array_size(versions) > 0) {
        putchar('\n');
        e = print_holds(versions, "VERSION HOLD");
    }
    return e;
}
