/* firn images show. */
#include <stdio.h>

#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

void image_print_field(const char *title, const char *text)
{
    if (*text == '\0')
        return;
    printf(term_is_tty(stdout) ? "%-12s " : "%s\t", title);
    term_line(stdout, text);
}

/* Scripts rely on the line "in use", and must not read "no" for the base of a stopped VM. */
static void print_overlay_nodes(const json_t *overlays)
{
    json_auto_t *printed = json_object();
    const json_t *overlay;
    char text[128];
    size_t i;

    json_array_foreach(overlays, i, overlay)
    {
        if (json_object_get(printed, api_str(overlay, "node")) != NULL)
            continue;
        json_object_set_new(printed, api_str(overlay, "node"), json_true());
        snprintf(text, sizeof text, "%.64s: base of an overlay",
                 image_overlay_node(overlay));
        image_print_field("in use", text);
    }
}

static void print_users(const json_t *image)
{
    const json_t *users = json_object_get(image, "in_use"), *user;
    const json_t *overlays = json_object_get(image, "overlays");
    char text[1200], consumers[200];
    bool has_consumers = image_overlay_consumers(image, api_str(image, "hash"),
                                                 consumers, sizeof consumers);
    size_t i;

    if (users != NULL && !has_consumers &&
        json_array_size(users) + json_array_size(overlays) == 0)
        image_print_field("in use", "no");
    if (json_array_size(users) == 0)
        print_overlay_nodes(overlays);
    json_array_foreach(users, i, user)
    {
        const char *name = api_str(user, "name");

        snprintf(text, sizeof text, "%.64s: %s",
                 *name != '\0' ? name : api_str(user, "node"),
                 api_flag(user, "open") ? "open" : "used in the last day");
        image_print_field("in use", text);
    }
    json_array_foreach(overlays, i, user)
    {
        snprintf(text, sizeof text, "%.64s: %s", image_overlay_node(user),
                 api_str(user, "path"));
        image_print_field("overlay", text);
    }
    /* A consumer finds its own overlays in both lists. */
    if (has_consumers &&
        (json_array_size(users) > 0 || json_array_size(overlays) == 0 ||
         strcmp(consumers, image_overlay_node(json_array_get(overlays, 0))) !=
             0)) {
        snprintf(text, sizeof text, "%s: base of an overlay", consumers);
        image_print_field("in use", text);
    }
}

static void print_signed_channels(const json_t *image)
{
    const char *refusal = api_str(image, "channel_refused");
    char signers[SIGNERS_TEXT_SIZE], text[1024];
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(image, "signed_channels"), i, item)
    {
        const char *expires = api_str(item, "expires");

        signers_describe(item, signers);
        snprintf(text, sizeof text, "%s, signed by %s%s%s",
                 api_str(item, "channel"), signers,
                 *expires != '\0' ? ", expires " : "", expires);
        image_print_field("channel", text);
    }
    snprintf(text, sizeof text, "a later move of the channel, because %s",
             refusal);
    image_print_field("refused", *refusal != '\0' ? text : "");
}

static void print_parent(const json_t *parent)
{
    char text[2 * IMAGE_REF_SIZE];

    snprintf(text, sizeof text, "%s:%s", api_str(parent, "name"),
             api_str(parent, "version"));
    image_print_field("parent", json_is_object(parent) ? text : "");
}

/* Piped output has fixed lines, so scripts use --json. */
static void print_boot_profile(const json_t *profile)
{
    char size[HUMAN_SIZE];

    if (profile == NULL || !term_is_tty(stdout))
        return;
    human_size(api_u64(profile, "size", 0), size);
    image_print_field(
        "boot profile",
        json_is_object(profile)
            ? size
            : "none; a full member records one within two minutes of a boot");
}

static void print_image(const json_t *image, const char *ref)
{
    static const char *const fields[] = {"os", "arch", "description", "added"};
    uint64_t size = api_u64(image, "size", 0);
    const json_t *origin = json_object_get(image, "origin"), *value;
    const char *key;
    char text[1024];

    image_print_field("image", ref);
    image_print_field("hash", api_str(image, "hash"));
    image_print_field("format", image_kind(image));
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        image_print_field(fields[i], api_str(image, fields[i]));
    human_size_on_disk(size, api_u64(image, "allocated_size", size), text);
    image_print_field("size", text);
    json_object_foreach(json_object_get(image, "labels"), key, value)
    {
        snprintf(text, sizeof text, "%s=%s", key,
                 json_is_string(value) ? json_string_value(value) : "");
        image_print_field("label", text);
    }
    print_parent(json_object_get(image, "parent"));
    image_print_field("origin", api_str(origin, "url"));
    image_print_field("member", api_str(origin, "member"));
    image_print_field("note", api_str(origin, "note"));
    image_print_field("etag", api_str(origin, "etag"));
    image_print_field("checksum", api_str(origin, "checksum"));
    image_print_field("sums key", api_str(origin, "signed_by"));
    signers_describe(image, text);
    image_print_field("signed by", text);
    image_channels(image, text, sizeof text);
    image_print_field("channels", text);
    print_signed_channels(image);
    print_boot_profile(json_object_get(image, "boot_profile"));
    image_print_field("here", api_str(image, "state"));
    print_users(image);
}

static enum err show_image(struct cli *c, const json_t *image,
                           const struct image_ref *ref, const char *name,
                           struct errmsg *em)
{
    json_auto_t *placement = NULL;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, ref->name, ref->version, "/placement");
    e = api_call(c, "GET", path_text(&p), NULL, &placement, em);
    if (e == ERR_OK) {
        print_image(image, name);
        image_print_rollout(image, placement);
    }
    return e;
}

enum err cmd_images_show(struct cli *c, const struct opts *o, struct errmsg *em)
{
    char name[2 * IMAGE_REF_SIZE];
    json_auto_t *image = NULL;
    struct image_ref ref;
    enum err e = image_from_arg(c, o, &ref, &image, em);

    snprintf(name, sizeof name, "%s:%s", ref.name, ref.version);
    if (e == ERR_OK && c->json)
        e = cli_print_json(image);
    else if (e == ERR_OK && c->quiet)
        term_line(stdout, name);
    else if (e == ERR_OK)
        e = show_image(c, image, &ref, name, em);
    return cli_result(e, em, "images show %s", opts_arg(o, 0));
}
