/* firn images prefetch, pin and unpin. */
#include <stdio.h>
#include <string.h>

#include "cli/client/doubt.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/transfers.h"
#include "cli/util/table.h"

#define ID_PREFIX_MIN 8 /* hex digits needed to identify a node */

/* Start a transfer on the node `target`, or on this node if `target` is
 * NULL. */
static enum err start_on(struct cli *c, const char *target, const json_t *body,
                         struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/");
    if (target != NULL) {
        path_fixed(&p, "nodes/");
        path_segment(&p, target);
        path_fixed(&p, "/api/v1/");
    }
    path_fixed(&p, "transfers");
    return api_call(c, "POST", path_text(&p), body, NULL, em);
}

struct prefetch {
    struct cli *c;
    const json_t *body;
    size_t started, failed;
    enum err err; /* the first failure */
};

/* `target` is NULL for the node at the URL, which does not forward calls to
 * itself. */
static void prefetch_on(struct prefetch *f, const char *target,
                        const char *name)
{
    struct errmsg em = {0};
    enum err e = start_on(f->c, target, f->body, &em);

    if (e == ERR_OK) {
        f->started++;
        if (!f->c->json)
            term_line(stdout, name);
        return;
    }
    if (f->failed++ == 0)
        f->err = e;
    cli_complain_about("prefetch on", name, e, &em);
}

/* Returns whether `word`, a name or an id prefix, matches only the node at the
 * URL. */
static bool names_self(const json_t *nodes, const char *word)
{
    bool has_self = false, has_other = false;
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (strcmp(api_str(node, "name"), word) != 0 &&
            (strlen(word) < ID_PREFIX_MIN ||
             strncmp(api_str(node, "id"), word, strlen(word)) != 0))
            continue;
        has_self |= api_flag(node, "self");
        has_other |= !api_flag(node, "self");
    }
    return has_self && !has_other;
}

static enum err prefetch_all(struct prefetch *f, const struct opts *o,
                             struct errmsg *em)
{
    const json_t *nodes, *node;
    json_auto_t *list = NULL;
    const char *word;
    size_t i;
    enum err e;

    if (!opts_has(o, "all") && !opts_has(o, "on"))
        return start_on(f->c, NULL, f->body, em);
    /* Drop --node, or the calls to other nodes would be forwarded twice. */
    e = http_choose_node(f->c->http, NULL);
    if (e == ERR_OK)
        e = api_call(f->c, "GET", "/api/v1/nodes", NULL, &list, em);
    if (e != ERR_OK)
        return e;
    nodes = json_object_get(list, "items");
    if (opts_has(o, "all")) {
        json_array_foreach(nodes, i, node)
        {
            const char *id = api_str(node, "id"), *name = api_str(node, "name");

            prefetch_on(f, api_flag(node, "self") ? NULL : id,
                        *name != '\0' ? name : id);
        }
    } else {
        for (i = 0; (word = opts_nth(o, "on", i)) != NULL; i++)
            prefetch_on(f, names_self(nodes, word) ? NULL : word, word);
    }
    return ERR_OK;
}

enum err cmd_images_prefetch(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    unsigned deadline = 0;
    struct prefetch f = {.c = c};
    json_auto_t *image = NULL, *body = NULL;
    struct image_ref ref;
    enum err e = opts_seconds(o, "deadline", &deadline, em);

    if (e == ERR_OK)
        e = image_from_arg(c, o, &ref, &image, em);
    if (e == ERR_OK) {
        body =
            json_pack("{s:s, s:s, s:s}", "hash", api_str(image, "hash"), "keep",
                      "cache", "priority", priority != NULL ? priority : "low");
        if (deadline != 0)
            json_object_set_new(body, "deadline_s", json_integer(deadline));
        f.body = body;
        e = prefetch_all(&f, o, em);
    }
    if (e == ERR_OK && f.failed > 0) {
        err_set(em, "The transfer %s on %zu of %zu nodes.",
                doubt_is_empty(http_doubt(c->http)) ? "did not start"
                                                    : "may not have started",
                f.failed, f.failed + f.started);
        e = f.err;
    }
    return cli_result(e, em, "images prefetch %s", opts_arg(o, 0));
}

static void pin_tag(const struct image_ref *ref, char *out, size_t size)
{
    snprintf(out, size, IMAGE_PIN_TAG "%s:%s", ref->name, ref->version);
}

enum err cmd_images_pin(struct cli *c, const struct opts *o, struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_auto_t *image = NULL, *transfer = NULL, *body = NULL;
    struct transfer_view view;
    struct image_ref ref;
    enum err e = image_from_arg(c, o, &ref, &image, em);

    if (e == ERR_OK) {
        pin_tag(&ref, tag, sizeof tag);
        body = json_pack("{s:s, s:s, s:s}", "hash", api_str(image, "hash"),
                         "tag", tag, "keep", "cache");
        e = api_call(c, "POST", "/api/v1/transfers", body, &transfer, em);
    }
    if (e == ERR_OK) {
        transfer_read(transfer, &view);
        if (transfer_is_over(&view))
            e = transfer_result(c, &view, em);
    }
    if (e == ERR_OK && strcmp(api_str(image, "state"), "complete") != 0)
        cli_note(c, "The node is fetching the image; `firn transfers` shows "
                    "the progress.");
    return cli_result(e, em, "images pin %s", opts_arg(o, 0));
}

enum err cmd_images_unpin(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_auto_t *image = NULL;
    struct image_ref ref;
    enum err e = image_from_arg(c, o, &ref, &image, em);

    /* A pin outlasts its version. */
    if (e == ERR_OK || (e == ERR_NOT_FOUND && *ref.version != '\0')) {
        struct errmsg missing = *em;
        struct thing t = {
            .method = "DELETE", .prefix = "/api/v1/tags/", .name = tag};

        pin_tag(&ref, tag, sizeof tag);
        e = thing_call(c, &t, NULL, NULL, em);
        if (e == ERR_NOT_FOUND && image == NULL)
            *em = missing;
        else if (e == ERR_NOT_FOUND)
            err_set(em, "the image is not pinned on this node");
    }
    return cli_result(e, em, "images unpin %s", opts_arg(o, 0));
}
