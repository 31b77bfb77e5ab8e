/* firn images rm. */
#include <stdio.h>
#include <string.h>

#include "cli/client/resolve.h"
#include "cli/cmd/images/images.h"
#include "cli/util/table.h"

/* The names of the nodes that use a version, and its overlays. */
struct version_use {
    char consumers[200]; /* that have an overlay */
    char open[200], readers[200];
    json_t *overlays; /* an array, or NULL */
};

/* `hash` is the side of a conflict, or NULL. `image` lists the open disks of its own side only. */
static void find_use(const json_t *image, const char *hash,
                     struct version_use *out)
{
    if (hash == NULL || strcmp(hash, api_str(image, "hash")) == 0)
        (void)image_users(image, IMAGE_OPEN, out->open, sizeof out->open);
    (void)image_readers(image, hash, false, out->readers, sizeof out->readers);
    (void)image_overlay_consumers(image, hash, out->consumers,
                                  sizeof out->consumers);
}

/* The list of the node also has the overlays of a removed version, and of each side of a conflict. */
static enum err find_overlays(struct cli *c, const struct image_ref *ref,
                              const char *hash, struct version_use *out,
                              struct errmsg *em)
{
    json_t *list = NULL, *overlay;
    path_auto_t p = {0};
    enum err e;
    size_t i;

    path_start(&p, "/api/v1/overlays");
    path_query(&p, "name", ref->name);
    path_query(&p, "version", ref->version);
    e = api_call(c, "GET", path_text(&p), NULL, &list, em);
    if (e != ERR_OK)
        return e;
    out->overlays = json_array();
    json_array_foreach(json_object_get(list, "items"), i, overlay)
    {
        if ((hash == NULL || strcmp(hash, api_str(overlay, "hash")) == 0) &&
            json_array_append(out->overlays, overlay) != 0)
            e = ERR_NOMEM;
    }
    json_decref(list);
    return e;
}

/* A second, forced removal ends the overlays and doubts that the first one kept. */
static enum err find_remains(struct cli *c, const struct image_ref *ref,
                             struct version_use *use, bool *exist,
                             struct errmsg *em)
{
    json_auto_t *doubts = NULL;
    path_auto_t p = {0};
    enum err e = find_overlays(c, ref, NULL, use, em);

    path_start(&p, "/api/v1/overlays");
    path_query(&p, "doubtful", "true");
    path_query(&p, "name", ref->name);
    path_query(&p, "version", ref->version);
    if (e == ERR_OK && json_array_size(use->overlays) == 0)
        e = api_call(c, "GET", path_text(&p), NULL, &doubts, em);
    *exist = json_array_size(use->overlays) > 0 ||
             json_array_size(json_object_get(doubts, "items")) > 0;
    return e;
}

static void warn_about_overlays(const struct cli *c,
                                const struct image_ref *ref,
                                const json_t *overlays, bool is_forced)
{
    const json_t *overlay;
    size_t i;

    json_array_foreach(overlays, i, overlay)
    {
        cli_note(c, "Warning: %s:%s is the base of the overlay %s on %s.",
                 ref->name, ref->version, api_str(overlay, "path"),
                 image_overlay_node(overlay));
    }
    if (is_forced)
        cli_note(c,
                 "The version is removed, and its overlays are unregistered. "
                 "They become unreadable a day after their latest use.");
    else
        cli_note(c, "The version is removed. Its disk stays readable while "
                    "these overlays exist; --force unregisters them.");
}

static void warn_about_use(const struct cli *c, const struct image_ref *ref,
                           const struct version_use *use, bool is_forced)
{
    if (*use->open != '\0')
        cli_note(c, "Warning: %s:%s is in use: VMs have it open on %s.",
                 ref->name, ref->version, use->open);
    if (*use->consumers != '\0')
        cli_note(c,
                 "Warning: %s:%s is the base of overlays on these consumers: "
                 "%s. The disk stays readable "
                 "until they run `firn images overlay --unregister`.",
                 ref->name, ref->version, use->consumers);
    if (json_array_size(use->overlays) > 0)
        warn_about_overlays(c, ref, use->overlays, is_forced);
    if (*use->consumers != '\0' || json_array_size(use->overlays) > 0)
        return;
    /* The nodes that have a disk open are among its readers, in another order. */
    if (strlen(use->readers) > strlen(use->open))
        cli_note(c,
                 "Warning: %s:%s may be in use: a VM or another program read "
                 "it in the last day on %s.",
                 ref->name, ref->version, use->readers);
    if (*use->open != '\0' || *use->readers != '\0')
        cli_note(c, "The version is removed. Its disk stays readable while it "
                    "is open, and until a day after the latest read.");
}

static enum err delete_image(struct cli *c, const struct image_ref *ref,
                             const char *hash, bool is_forced, json_t **report,
                             struct errmsg *em)
{
    path_auto_t p = {0};

    image_path(&p, ref->name, ref->version, "");
    path_query(&p, "hash", hash);
    path_query(&p, "force", is_forced ? "true" : NULL);
    path_query(&p, "report", "true");
    return api_call(c, "DELETE", path_text(&p), NULL, report, em);
}

/* Only a person gets the commands that undo the deletion. */
static void print_report(const struct cli *c, const json_t *report)
{
    const json_t *channels = json_object_get(report, "channels");
    const json_t *undo = json_object_get(report, "undo"), *item;
    const char *name = api_str(report, "name");
    const char *version = api_str(report, "version");
    bool is_version = *version != '\0';
    size_t i;

    json_array_foreach(channels, i, item)
    {
        if (api_flag(item, "rollout"))
            cli_warn("The rollout of %s:%s has lost its channel, and delivers "
                     "nothing until you promote a version.",
                     name, api_str(item, "channel"));
    }
    if (c->quiet || c->json || json_array_size(undo) == 0 ||
        !term_is_tty(stderr))
        return;
    if (is_version)
        cli_note(c, "Deleted %s:%s.", name, version);
    json_array_foreach(channels, i, item)
    {
        cli_note(c, "Deleted the channel %s:%s.", name,
                 api_str(item, "channel"));
    }
    cli_note(c, "To undo this%s, run:",
             is_version ? " before the nodes evict the file" : "");
    json_array_foreach(undo, i, item)
    {
        if (!json_is_string(item))
            continue;
        /* A note would truncate a long command. */
        fputs("  ", stderr);
        term_line(stderr, json_string_value(item));
    }
    if (is_version)
        cli_note(c, "Adding a hash needs an administrator, or a token that "
                    "also has the scope\nblobs:read. With another token, give "
                    "the original file instead.");
}

/* A channel exists even if it does not resolve, as after the deletion of its version. */
static enum err find_channel(struct cli *c, const struct image_ref *ref,
                             bool *exists, struct errmsg *em)
{
    json_auto_t *history = NULL;
    const json_t *item;
    enum err e = image_check_refusal(c, ref, exists, em);
    size_t i;

    if (e != ERR_OK || *exists)
        return e;
    e = image_read_history(c, ref->name, &history, em);
    json_array_foreach(json_object_get(history, "channels"), i, item)
    {
        *exists |= strcmp(api_str(item, "channel"), ref->version) == 0 &&
                   *api_str(item, "version") != '\0';
    }
    return api_is_absent(c, e, API_ABSENT("image_not_found"), em) ? ERR_OK : e;
}

/* Search for something to remove, after image_find() has failed with `missing`. Returns `missing`,
 * and leaves its message, if there is nothing. `*is_refused` is set for a version that the node refuses. */
static enum err find_unlisted(struct cli *c, const struct opts *o,
                              const struct image_ref *ref, enum err missing,
                              bool *is_refused, struct version_use *use,
                              struct errmsg *em)
{
    bool may_be_version = missing == ERR_NOT_FOUND && *ref->version != '\0',
         exists;
    char hash[HASH_TEXT_SIZE];
    struct errmsg why = {0};
    enum err e = find_channel(c, ref, &exists, &why);

    if (e == ERR_OK && !exists && may_be_version) {
        e = image_find_content(c, ref, "", hash, &why);
        exists = *is_refused = e == ERR_OK || e == ERR_CONFLICT;
        if (exists || e == ERR_NOT_FOUND)
            e = ERR_OK;
    }
    if (e == ERR_OK && !exists && may_be_version && opts_has(o, "force") &&
        !opts_has(o, "hash"))
        e = find_remains(c, ref, use, &exists, &why);
    if (e != ERR_OK)
        *em = why;
    return e != ERR_OK || exists ? e : missing;
}

static enum err remove_ref(struct cli *c, const struct opts *o,
                           struct image_ref *ref, struct errmsg *em)
{
    const char *digits = opts_value(o, "hash");
    char side[HASH_TEXT_SIZE];
    const char *hash = digits != NULL ? side : NULL;
    json_auto_t *image = NULL, *report = NULL;
    struct version_use use = {0};
    bool is_forced = opts_has(o, "force"), is_refused = false;
    enum err e = image_ref_check(ref->version, em);

    if (e == ERR_OK)
        e = image_find(c, ref, &image, em);
    if (e == ERR_NOT_FOUND || e == ERR_NO_SPACE)
        e = find_unlisted(c, o, ref, e, &is_refused, &use, em);
    if (e == ERR_OK && *ref->version == '\0') {
        err_set(
            em,
            "the version is missing; `firn images ls %s` lists the versions",
            ref->name);
        e = ERR_INVALID;
    }
    if (e == ERR_OK && digits != NULL)
        e = image_find_content(c, ref, digits, side, em);
    /* Removing only a channel does not affect a VM. */
    if (e == ERR_OK && strcmp(api_str(image, "version"), ref->version) == 0)
        find_use(image, hash, &use);
    if (e == ERR_OK && (is_refused || image != NULL))
        e = find_overlays(c, ref, hash, &use, em);
    if (e == ERR_OK)
        e = delete_image(c, ref, hash, is_forced, &report, em);
    if (e == ERR_OK) {
        print_report(c, report);
        warn_about_use(c, ref, &use, is_forced);
    }
    json_decref(use.overlays);
    return e;
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *word, struct errmsg *em)
{
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    return e == ERR_OK ? remove_ref(c, o, &ref, em) : e;
}

enum err cmd_images_rm(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *version = opts_arg(o, 1);
    struct image_ref ref;
    enum err e;

    if (opts_args(o) != 2 || strchr(name, ':') != NULL ||
        strchr(version, ':') != NULL)
        return cli_each(c, o, 0, "images rm", remove_one);
    e = image_ref_read(name, version, &ref, em);
    if (e == ERR_OK)
        e = remove_ref(c, o, &ref, em);
    return cli_result(e, em, "images rm %s %s", name, version);
}
