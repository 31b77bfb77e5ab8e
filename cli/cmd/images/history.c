/* firn images history. */
#include <stdio.h>
#include <string.h>

#include "cli/cmd/images/images.h"
#include "cli/util/table.h"

enum err image_read_history(struct cli *c, const char *name, json_t **out,
                            struct errmsg *em)
{
    const struct thing t = {
        .method = "GET", .prefix = "/api/v1/image-history/", .name = name};

    return thing_call(c, &t, NULL, out, em);
}

static const char *or_dash(const json_t *move, const char *field)
{
    return *api_str(move, field) != '\0' ? api_str(move, field) : "-";
}

static void put_move(struct table *t, const char *channel, const json_t *move)
{
    const char *name = api_str(move, "name");

    table_cell(t, channel);
    table_cell(t, or_dash(move, "from"));
    table_cell(t, or_dash(move, "to"));
    table_cell(t, or_dash(move, "time"));
    if (!api_flag(move, "recorded"))
        table_cell(t, "(not recorded)");
    else if (strcmp(api_str(move, "by"), "token") == 0)
        table_cellf(t, "token %s", name);
    else
        table_cell(t, or_dash(move, *name != '\0' ? "name" : "by"));
    table_cell(t,
               or_dash(move, *api_str(move, "node_name") != '\0' ? "node_name"
                                                                 : "node"));
}

static enum err print_history(const struct cli *c, const char *name,
                              const json_t *channels)
{
    static const struct table_column columns[] = {
        {"CHANNEL"}, {"FROM"}, {"TO"}, {"TIME"}, {"BY"}, {"NODE"}};
    const json_t *channel, *move;
    table_auto_t t = {0};
    size_t i, k;
    enum err e;

    table_init(&t, columns, 6, term_is_tty(stdout), stdout);
    json_array_foreach(channels, i, channel)
    {
        json_array_foreach(json_object_get(channel, "moves"), k, move)
        {
            put_move(&t, api_str(channel, "channel"), move);
        }
    }
    e = table_print(&t);
    if (json_array_size(channels) == 0)
        cli_note(c, "%s has no channels. See `firn images promote`.", name);
    return e;
}

static enum err select_channel(json_t *channels, const struct image_ref *ref,
                               struct errmsg *em)
{
    for (size_t i = json_array_size(channels); i-- > 0;)
        if (strcmp(api_str(json_array_get(channels, i), "channel"),
                   ref->version) != 0)
            (void)json_array_remove(channels, i);
    if (json_array_size(channels) > 0)
        return ERR_OK;
    err_set(em, "%s has no channel \"%s\". See `firn images history %s`.",
            ref->name, ref->version, ref->name);
    return ERR_NOT_FOUND;
}

enum err cmd_images_history(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    json_auto_t *image = NULL, *history = NULL;
    json_t *channels;
    struct image_ref ref, latest = {0};
    enum err e = image_ref_read(opts_arg(o, 0), NULL, &ref, em);

    if (e == ERR_OK) {
        memcpy(latest.name, ref.name, sizeof latest.name);
        e = image_find(c, &latest, &image, em);
    }
    if (e == ERR_OK)
        e = image_read_history(c, latest.name, &history, em);
    channels = json_object_get(history, "channels");
    if (e == ERR_OK && *ref.version != '\0')
        e = select_channel(channels, &ref, em);
    if (e == ERR_OK)
        e = c->json ? cli_print_json(history)
                    : print_history(c, latest.name, channels);
    return cli_result(e, em, "images history %s", opts_arg(o, 0));
}
