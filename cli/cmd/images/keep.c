/* firn images keep. */
#include <stdio.h>
#include <string.h>

#include "base/shell.h"
#include "cli/cmd/images/images.h"
#include "cli/util/table.h"

#define WHY_SIZE 1024

/* Name the first overlay of a version, and count the others. A consumer reports no path. */
static void describe_overlays(const json_t *item, char *out, size_t size)
{
    const json_t *all = json_object_get(item, "overlays");
    const json_t *consumers = json_object_get(item, "overlay_consumers");
    const json_t *first = json_array_get(all, 0);
    const json_t *consumer = json_array_get(consumers, 0);
    size_t count = json_array_size(all) + json_array_size(consumers);
    char more[32] = "";

    if (count > 1)
        snprintf(more, sizeof more, " and %zu more", count - 1);
    if (first != NULL)
        snprintf(out, size, "the overlay %s on %s%s", api_str(first, "path"),
                 image_overlay_node(first), more);
    else
        snprintf(out, size, "an overlay on the consumer %s%s",
                 api_str(consumer,
                         *api_str(consumer, "name") != '\0' ? "name" : "node"),
                 more);
}

/* Append one reason, such as "channel", in words. */
static void add_reason(const json_t *item, const char *reason, unsigned last,
                       char out[static WHY_SIZE])
{
    size_t len = strlen(out), left = WHY_SIZE - len;
    const char *gap = len > 0 ? "; " : "";
    char names[WHY_SIZE - 32];

    if (strcmp(reason, "last") == 0 && last > 1) {
        snprintf(out + len, left, "%sone of the last %u versions", gap, last);
    } else if (strcmp(reason, "last") == 0) {
        snprintf(out + len, left, "%sthe last version", gap);
    } else if (strcmp(reason, "latest") == 0) {
        snprintf(out + len, left, "%sthe latest release", gap);
    } else if (strcmp(reason, "signed") == 0) {
        snprintf(out + len, left, "%sone of the last signed versions", gap);
    } else if (strcmp(reason, "channel") == 0) {
        image_channels(item, names, sizeof names);
        snprintf(out + len, left, "%schannel %s", gap, names);
    } else if (strcmp(reason, "previous") == 0) {
        const json_t *all = json_object_get(item, "previous_of");
        const char *first = json_string_value(json_array_get(all, 0));

        snprintf(out + len, left, "%sthe previous version of %s%s", gap,
                 first != NULL ? first : "a channel",
                 json_array_size(all) > 1 ? " and other channels" : "");
    } else if (strcmp(reason, "in_use") == 0) {
        (void)image_users(item, IMAGE_IN_USE, names, sizeof names);
        snprintf(out + len, left, "%sin use on %s", gap, names);
    } else if (strcmp(reason, "overlay") == 0) {
        describe_overlays(item, names, sizeof names);
        snprintf(out + len, left, "%sthe base of %s", gap, names);
    } else if (strcmp(reason, "unreported") == 0) {
        snprintf(out + len, left, "%sa host that has not reported may use it",
                 gap);
    } else if (strcmp(reason, "preload") == 0) {
        snprintf(out + len, left, "%spreloaded by a rollout", gap);
    } else {
        snprintf(out + len, left, "%s%s", gap, reason);
    }
}

static void put_row(struct table *t, const json_t *item, const char *ref,
                    unsigned last, bool is_dry_run)
{
    static const char *const actions[2][2] = {{"kept", "deleted"},
                                              {"keep", "delete"}};
    bool is_deleted = api_flag(item, "deleted");
    char why[WHY_SIZE] = "";
    const json_t *reason;
    size_t i;

    json_array_foreach(json_object_get(item, "reasons"), i, reason)
    {
        if (json_is_string(reason))
            add_reason(item, json_string_value(reason), last, why);
    }
    if (*api_str(item, "refused") != '\0')
        add_reason(item, "refused by this node", last, why);
    table_cell(t, ref);
    table_cell(t, actions[is_dry_run][is_deleted]);
    table_cell(t,
               is_deleted ? "older, without a channel, and not in use" : why);
}

static enum err print_versions(const struct cli *c, const json_t *response,
                               unsigned last, bool is_dry_run)
{
    static const struct table_column columns[] = {
        {"IMAGE"}, {"ACTION"}, {"WHY"}};
    const json_t *item;
    table_auto_t t = {0};
    enum err e;
    size_t i;

    table_init(&t, columns, 3, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(response, "items"), i, item)
    {
        char ref[2 * IMAGE_REF_SIZE];

        snprintf(ref, sizeof ref, "%s:%s", api_str(item, "name"),
                 api_str(item, "version"));
        if (!c->quiet)
            put_row(&t, item, ref, last, is_dry_run);
        else if (api_flag(item, "deleted"))
            term_line(stdout, ref);
    }
    e = table_print(&t);
    fflush(stdout);
    if (is_dry_run)
        cli_note(c, "This was a dry run: nothing was deleted.");
    return e;
}

/* Count the versions that stay only for this reason. `*first` receives the lowest one. */
static size_t count_spared(const json_t *response, const char *reason,
                           const json_t **first)
{
    const json_t *item;
    size_t i, count = 0;

    json_array_foreach(json_object_get(response, "items"), i, item)
    {
        const char *text = json_string_value(
            json_array_get(json_object_get(item, "reasons"), 0));

        if (text != NULL && strcmp(text, reason) == 0 && count++ == 0)
            *first = item;
    }
    return count;
}

/* Warnings go to standard error even with --quiet and --json. */
static void warn_about_unreported(const json_t *response)
{
    const json_t *node, *first;
    size_t i;

    if (count_spared(response, "unreported", &first) == 0)
        return;
    fflush(stdout);
    json_array_foreach(json_object_get(response, "unreported"), i, node)
    {
        const char *name =
            api_str(node, *api_str(node, "name") != '\0' ? "name" : "node");

        if (strcmp(api_str(node, "reason"), "offline") == 0)
            cli_warn(
                "%s is offline, so the versions that its VMs may use stay. If "
                "it will not return, run `firn cluster remove %s`.",
                name, shell_word(name).text);
        else
            cli_warn(
                "%s has not reported which versions its VMs use, so all stay. "
                "Run `firn doctor` on it.",
                name);
    }
}

static void warn_about_unsigned(const json_t *response)
{
    const json_t *first = NULL;
    size_t count = count_spared(response, "unsigned", &first);
    char more[32] = "";

    if (count > 1)
        snprintf(more, sizeof more, " and %zu more", count - 1);
    if (count > 0)
        cli_warn("Old unsigned versions stay, because other nodes may accept "
                 "them: %s:%s%s. To delete them on all nodes, add "
                 "--delete-unsigned.",
                 api_str(first, "name"), api_str(first, "version"), more);
}

static enum err read_args(const struct opts *o, struct image_ref *ref,
                          unsigned *last, struct errmsg *em)
{
    enum err e = image_ref_read(opts_arg(o, 0), NULL, ref, em);

    if (e == ERR_OK)
        e = opts_number(o, "last", last, em);
    if (e != ERR_OK || (*ref->version == '\0' && *last > 0))
        return e;
    err_set(em,
            "give the name without a version, and the number of versions to "
            "keep: firn images keep %s --last 3",
            ref->name);
    return ERR_INVALID;
}

static enum err delete_old(struct cli *c, const struct opts *o,
                           const char *name, unsigned last, struct errmsg *em)
{
    bool is_dry_run = opts_has(o, "dry-run");
    json_auto_t *response = NULL;
    char number[16];
    path_auto_t p = {0};
    enum err e;

    snprintf(number, sizeof number, "%u", last);
    path_start(&p, IMAGES_PATH);
    path_segment(&p, name);
    path_query(&p, "keep_last", number);
    path_query(&p, "dry_run", is_dry_run ? "true" : NULL);
    path_query(&p, "delete_unsigned",
               opts_has(o, "delete-unsigned") ? "true" : NULL);
    e = api_call_slow(c, "DELETE", path_text(&p), NULL, &response, em);
    if (e == ERR_OK)
        e = c->json ? cli_print_json(response)
                    : print_versions(c, response, last, is_dry_run);
    if (e == ERR_OK) {
        warn_about_unreported(response);
        warn_about_unsigned(response);
    }
    return e;
}

enum err cmd_images_keep(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *image = NULL;
    struct image_ref ref;
    unsigned last = 0;
    enum err e = read_args(o, &ref, &last, em);

    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK)
        e = delete_old(c, o, ref.name, last, em);
    return cli_result(e, em, "images keep %s", opts_arg(o, 0));
}
