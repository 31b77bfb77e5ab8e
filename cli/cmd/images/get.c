/* firn images get, and an image as a source for `firn get`. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/client/fleet_view.h"
#include "cli/client/get_list.h"
#include "cli/client/resolve.h"
#include "cli/cmd/access/login.h"
#include "cli/cmd/get.h"
#include "cli/cmd/get_files.h"
#include "cli/cmd/images/images.h"
#include "formats/file_tree.h"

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
    path_auto_t p = {0};

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", api_str(image, "name"));
    path_query(&p, "format", api_str(image, "format"));
    (void)pages_hint(c, &p, compare_older, &v);
}

static void read_source(const json_t *image, struct get_source *out)
{
    const char *format = api_str(image, "format");

    snprintf(out->hash, sizeof out->hash, "%s", api_str(image, "hash"));
    snprintf(out->name, sizeof out->name, "%.100s-%.100s.%.10s",
             api_str(image, "name"), api_str(image, "version"),
             strcmp(format, "raw") == 0 ? "img" : format);
    out->disk_bytes = api_u64(image, "virtual_size", api_u64(image, "size", 0));
    out->needs_conversion =
        strcmp(format, "raw") != 0 && strcmp(format, "iso") != 0;
    snprintf(out->archive, sizeof out->archive, "%s",
             api_str(image, "archive"));
    out->is_named = out->is_image = true;
}

enum err image_source(struct cli *c, struct image_ref *ref,
                      struct get_source *out, struct errmsg *em)
{
    json_auto_t *image = NULL;
    enum err e;

    http_skip_fleet_view(c->http, true);
    e = image_find(c, ref, &image, em);
    if (e != ERR_OK)
        return e;
    read_source(image, out);
    if (strcmp(api_str(image, "state"), "complete") != 0)
        find_base(c, image, out->base);
    return ERR_OK;
}

/* ---- a login that cannot read blobs ---- */

/* Returns ERR_EXISTS if the file has the content `hash`, and ERR_CONFLICT if it has another. */
static enum err check_existing(const char *file, const char *hash,
                               struct errmsg *em)
{
    int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char found[HASH_TEXT_SIZE] = "";
    uint64_t size;

    if (fd < 0 && access(file, F_OK) != 0)
        return ERR_OK;
    if (fd >= 0) {
        (void)!file_hash(fd, -1, found, &size);
        close(fd);
    }
    if (strcmp(found, hash) == 0)
        return ERR_EXISTS;
    err_set(em, "%s differs; --force replaces it", file);
    return ERR_CONFLICT;
}

/* Download the disk by the image's name. The node fetches missing parts during the response. */
static enum err get_disk(struct cli *c, const struct opts *o,
                         const json_t *image, struct errmsg *em)
{
    struct manifest_entry entry = {.size = api_u64(image, "size", 0)};
    struct get_source src = {0};
    struct get_file file = {.hash = src.hash, .entry = &entry, .is_held = true};
    const char *to = opts_value(o, "output");
    char named[PATH_MAX];
    path_auto_t p = {0};
    enum err e = ERR_OK;

    read_source(image, &src);
    if (to == NULL || (strcmp(to, "-") != 0 && get_is_folder(to))) {
        snprintf(named, sizeof named, "%s/%s", to != NULL ? to : ".",
                 path_last_part(src.name));
        to = named;
        e = opts_has(o, "force") ? ERR_OK : check_existing(to, src.hash, em);
    }
    if (e == ERR_EXISTS)
        return get_print_file(c, src.hash);
    image_path(&p, api_str(image, "name"), api_str(image, "version"), "/disk");
    path_query(&p, "hash", src.hash);
    path_query(&p, "timeout", opts_value(o, "timeout"));
    file.path = path_text(&p);
    if (e == ERR_OK)
        e = file.path != NULL ? get_single(c, o, &src, &file, to, em)
                              : ERR_NOMEM;
    if (e == ERR_CANCELLED && strcmp(api_str(image, "state"), "complete") != 0)
        get_report_stopped_read(c, src.hash, em);
    return e;
}

static enum err get_by_name(struct cli *c, const struct opts *o,
                            struct image_ref *ref, struct errmsg *em)
{
    json_auto_t *image = NULL;
    enum err e;

    http_skip_fleet_view(c->http, true);
    e = image_find(c, ref, &image, em);
    return e == ERR_OK ? get_disk(c, o, image, em) : e;
}

/* These options need a transfer, and therefore the scopes of blobs. */
static bool needs_transfer(const struct opts *o)
{
    static const char *const names[] = {"keep", "detach", "peer", "priority",
                                        "max-rate"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (opts_has(o, names[i]))
            return true;
    return false;
}

/* ---- firn images get ---- */

/* If the last holder has left, the transfer's own error names an arbitrary member. */
static void explain_lost(struct cli *c, const struct image_ref *ref,
                         struct errmsg *em)
{
    json_auto_t *placement = NULL;
    const json_t *item;
    bool has_holder = false;
    path_auto_t p = {0};
    size_t i;

    http_skip_fleet_view(c->http, false);
    image_path(&p, ref->name,
               *ref->version != '\0' ? ref->version : IMAGE_LATEST,
               "/placement");
    placement = api_hint(c, path_text(&p));
    if (placement != NULL) {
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
}

enum err cmd_images_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    bool lacks_scope = false;
    struct get_source src = {0};
    struct image_ref ref;
    enum err e;

    if (opts_args(o) > 1 && strchr(opts_arg(o, 0), ':') != NULL) {
        err_set(em, "images get: unexpected \"%s\"\nTo write to a file: -o %s",
                opts_arg(o, 1), shell_word(opts_arg(o, 1)).text);
        return ERR_INVALID;
    }
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);
    if (e == ERR_OK && !needs_transfer(o))
        e = login_check_blobs(c, &lacks_scope, em);
    if (lacks_scope)
        return cli_result(get_by_name(c, o, &ref, em), em, "images get %s",
                          opts_arg(o, 0));
    if (e == ERR_OK)
        e = image_source(c, &ref, &src, em);
    if (e == ERR_OK) {
        e = get_run(c, o, &src, em);
        if (e == ERR_NOT_FOUND || e == ERR_TIMEOUT)
            explain_lost(c, &ref, em);
    }
    return cli_result(e, em, "images get %s", opts_arg(o, 0));
}
