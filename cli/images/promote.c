/* firn images promote. */

#include "cli/commands.h"
#include "cli/images/images.h"
#include "cli/util/opts.h"

static enum err set_channel(struct cli *c, const struct image_ref *ref,
                            const json_t *image, const char *channel,
                            struct errmsg *em)
{
    const char *version = api_str(image, "version");
    json_t *body = json_pack("{s:s}", "version", version), *now = NULL;
    struct path p;
    enum err e;

    image_path(&p, ref->name, channel, "");
    e = api_call(c, "PUT", path_text(&p), body, &now, em);
    path_clear(&p);
    json_decref(body);
    if (e == ERR_OK && c->json)
        e = cli_print_json(now);
    else if (e == ERR_OK)
        cli_note(c, "%s:%s now points at %s:%s", ref->name, channel, ref->name,
                 version);
    json_decref(now);
    return e;
}

enum err cmd_images_promote(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    struct image_ref ref, typed = {0};
    const char *channel = typed.name;
    json_t *image = NULL;
    enum err e = image_ref_read(opts_arg(o, 0),
                                last > 1 ? opts_arg(o, 1) : NULL, &ref, em);

    if (e == ERR_OK)
        e = image_ref_read(opts_arg(o, last), NULL, &typed, em);
    if (typed.version[0] != '\0') /* "debian:stable" */
        channel = typed.version;
    if (e == ERR_OK)
        e = image_ref_check(channel, em);
    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK && *ref.version == '\0') {
        err_set(em,
                "the version is missing; the latest is %s: firn images promote "
                "%s:%s %s",
                api_str(image, "version"), ref.name, api_str(image, "version"),
                channel);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = set_channel(c, &ref, image, channel, em);
    json_decref(image);
    return cli_result(e, em, "images promote %s", opts_arg(o, 0));
}
