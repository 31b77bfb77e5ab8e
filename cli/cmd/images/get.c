/* firn images get, and an image as a source for `firn get`. */
#include <stdio.h>
#include <string.h>

#include "cli/client/resolve.h"
#include "cli/cmd/get.h"
#include "cli/cmd/images/images.h"

/* ---- an image as a source for `firn get` ---- */

struct older_version {
    const char *hash; /* hash of the requested image */
    char *base;       /* the result; HASH_TEXT_SIZE bytes */
    bool is_passed;   /* the list is past the requested image */
    bool is_complete; /* the result is complete on the node */
};

/* Choose the closest earlier version that is complete on the node, or else the
 * closest later one. Without either, choose a partial version. */
static enum err compare_older(const json_t *image, void *arg)
{
    struct older_version *v = arg;
    const char *hash = api_str(image, "hash");
    const char *state = api_str(image, "state");
    bool is_complete = strcmp(state, "complete") == 0;
    bool is_closer = !v->is_complete && (!v->is_passed || v->base[0] == '\0');

    if (strcmp(hash, v->hash) == 0) {
        v->is_passed = true;
    } else if (is_complete || (is_closer && strcmp(state, "partial") == 0)) {
        snprintf(v->base, HASH_TEXT_SIZE, "%s", hash);
        v->is_complete = is_complete;
    }
    return v->is_passed && v->is_complete ? ERR_EXISTS : ERR_OK;
}

/* Find a local version from which the node can copy unchanged data. A poor
 * choice is harmless, because comparing unrelated versions is cheap. */
static void find_base(struct cli *c, const json_t *image,
                      char base[static HASH_TEXT_SIZE])
{
    struct older_version v = {.hash = api_str(image, "hash"), .base = base};
    struct path p;

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", api_str(image, "name"));
    path_query(&p, "format", api_str(image, "format"));
    (void)!pages_walk(c, &p, compare_older, &v, NULL);
    path_clear(&p);
}

enum err image_source(struct cli *c, struct image_ref *ref,
                      struct get_source *out, struct errmsg *em)
{
    json_t *image = NULL;
    const char *format;
    enum err e = image_find(c, ref, &image, em);

    if (e != ERR_OK)
        return e;
    format = api_str(image, "format");
    snprintf(out->hash, sizeof out->hash, "%s", api_str(image, "hash"));
    snprintf(out->name, sizeof out->name, "%.100s-%.100s.%.10s",
             api_str(image, "name"), api_str(image, "version"),
             strcmp(format, "raw") == 0 ? "img" : format);
    out->is_named = out->is_image = true;
    if (strcmp(api_str(image, "state"), "complete") != 0)
        find_base(c, image, out->base);
    json_decref(image);
    return ERR_OK;
}

/* ---- firn images get ---- */

/* If the last holder has left, the transfer's own error names an arbitrary member. */
static void explain_lost(struct cli *c, const struct image_ref *ref,
                         struct errmsg *em)
{
    json_t *placement = NULL;
    const json_t *item;
    bool has_holder = false;
    struct path p;
    size_t i;

    image_path(&p, ref->name,
               *ref->version != '\0' ? ref->version : IMAGE_LATEST,
               "/placement");
    if (api_call(c, "GET", path_text(&p), NULL, &placement, NULL) == ERR_OK) {
        json_array_foreach(json_object_get(placement, "items"), i, item)
        {
            has_holder |= strcmp(api_str(item, "state"), "kept") == 0 ||
                          strcmp(api_str(item, "state"), "surplus") == 0;
        }
        if (!has_holder)
            err_set(em, "No member has a replica of this image.\nAdd the file "
                        "again with `firn images add`, or remove the version "
                        "with `firn images rm`.");
    }
    json_decref(placement);
    path_clear(&p);
}

enum err cmd_images_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct get_source src = {0};
    struct image_ref ref;
    enum err e;

    if (opts_args(o) > 1 && strchr(opts_arg(o, 0), ':') != NULL) {
        err_set(em, "images get: unexpected \"%s\"\nTo write to a file: -o %s",
                opts_arg(o, 1), opts_arg(o, 1));
        return ERR_INVALID;
    }
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);
    if (e == ERR_OK)
        e = image_source(c, &ref, &src, em);
    if (e == ERR_OK) {
        e = get_run(c, o, &src, em);
        if (e == ERR_NOT_FOUND || e == ERR_TIMEOUT)
            explain_lost(c, &ref, em);
    }
    return cli_result(e, em, "images get %s", opts_arg(o, 0));
}
