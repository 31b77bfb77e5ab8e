/* firn images promote. */

#include <string.h>

#include "cli/cmd/images/images.h"

/* Get the ETag of the channel at `path`, provided that it points to the version `from`. */
static enum err check_channel(struct cli *c, const char *path,
                              const char *channel, const char *from, char *etag,
                              struct errmsg *em)
{
    json_t *now = NULL;
    enum err e = api_read(c, path, etag, &now, em);

    if (e == ERR_NOT_FOUND) {
        err_set(em, "The channel %s does not exist. Omit --from to create it.",
                channel);
        e = ERR_CONFLICT;
    } else if (e == ERR_OK && *etag == '\0') {
        err_set(em, "The node runs an older version of Firn, which cannot "
                    "check --from. Upgrade the node.");
        e = ERR_REFUSED;
    } else if (e == ERR_OK && strcmp(api_str(now, "version"), from) != 0) {
        err_set(em,
                "The channel %s points at %s, not at %s, and was not changed.",
                channel, api_str(now, "version"), from);
        e = ERR_CONFLICT;
    }
    json_decref(now);
    return e;
}

/* `from` is the version that the channel must point to; NULL: any. */
static enum err set_channel(struct cli *c, const struct image_ref *ref,
                            const json_t *image, const char *channel,
                            const char *from, struct errmsg *em)
{
    const char *version = api_str(image, "version");
    json_t *body = json_pack("{s:s}", "version", version), *now = NULL;
    char etag[HTTP_ETAG_SIZE] = "";
    struct path p;
    enum err e = ERR_OK;

    image_path(&p, ref->name, channel, "");
    if (from != NULL)
        e = check_channel(c, path_text(&p), channel, from, etag, em);
    if (e == ERR_OK)
        e = api_replace(c, path_text(&p), etag, body, &now, em);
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
        e = set_channel(c, &ref, image, channel, opts_value(o, "from"), em);
    json_decref(image);
    return cli_result(e, em, "images promote %s", opts_arg(o, 0));
}
