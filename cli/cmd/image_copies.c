/* Where copies of an image are: how many are wanted, fetching it ahead, and keeping it on a
 * machine. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cmd/images.h"
#include "cli/commands.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

#define PIN_TAG "pinned:"
#define ID_PREFIX_MIN 8 /* hex digits that name a node */

/* The image that the first argument names, with `ref` complete. */
static enum err find_image(struct cli *c, const struct opts *o,
                           struct image_ref *ref, json_t **out,
                           struct errmsg *em)
{
    enum err e = image_ref_read(opts_arg(o, 0), NULL, ref, em);

    if (e == ERR_OK)
        e = image_find(c, ref, out, em);
    if (e == ERR_OK)
        snprintf(ref->version, sizeof ref->version, "%s",
                 api_str(*out, "version"));
    return e;
}

/* ---- firn images copies ---------------------------------------------------------*/

static bool is_online(const json_t *place)
{
    return json_is_true(json_object_get(place, "connected"));
}

/* Does a node that is online have a replica? */
static bool has_source(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *state = api_str(place, "state");

        if (is_online(place) &&
            (strcmp(state, "kept") == 0 || strcmp(state, "surplus") == 0))
            return true;
    }
    return false;
}

static const char *say_copy(const json_t *place, const json_t *placement)
{
    const char *state = api_str(place, "state");

    if (strcmp(state, "none") == 0)
        return "no";
    if (!is_online(place))
        return "offline";
    if (strcmp(state, "wanted") == 0)
        return has_source(placement) ? "coming" : "missing";
    /* No replica is one too many while the policy is not met. */
    return strcmp(state, "kept") == 0 || *api_str(placement, "warning") != '\0'
               ? "yes"
               : "too many";
}

static enum err print_places(struct cli *c, const json_t *placement)
{
    static const struct table_column columns[] = {
        {"MACHINE", false, 0}, {"COPY", false, 0}, {"WHY", false, 0}};
    const json_t *place;
    struct table t;
    enum err e;
    size_t i;

    if (c->json)
        return cli_print_json(placement);
    table_init(&t, columns, 3, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *name = api_str(place, "name");

        if (c->quiet && strcmp(api_str(place, "state"), "kept") != 0)
            continue;
        if (c->quiet) {
            term_line(stdout, *name != '\0' ? name : api_str(place, "node"));
            continue;
        }
        table_cell(&t, *name != '\0' ? name : api_str(place, "node"));
        table_cell(&t, say_copy(place, placement));
        table_cell(&t, api_str(place, "reason"));
    }
    e = table_print(&t);
    table_clear(&t);
    return e;
}

/* Will the missing replicas arrive without anybody's help? */
static bool are_replicas_coming(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if (strcmp(api_str(place, "state"), "none") != 0 && !is_online(place))
            return false;
    }
    return json_is_true(json_object_get(placement, "satisfiable"));
}

static bool has_any_label(const json_t *placement, const char *key)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if (json_object_get(json_object_get(place, "labels"), key) != NULL)
            return true;
    }
    return false;
}

/* A new policy has too few replicas at first, which is no reason for a warning. Warnings go
 * to standard error even with --quiet and --json. */
static void warn_about_policy(const json_t *placement, bool is_new)
{
    const char *warning = api_str(placement, "warning");
    const char *spread = api_str(placement, "spread");
    struct errmsg em = {0};

    fflush(stdout);
    if (*warning != '\0' && !(is_new && are_replicas_coming(placement))) {
        err_set(&em, "warning: %s.", warning);
        cli_complain(ERR_OK, &em);
    }
    if (*spread != '\0' && !has_any_label(placement, spread)) {
        err_set(&em,
                "warning: --spread has no effect, because none of these nodes "
                "has the label \"%s\". Set it in node.labels.",
                spread);
        cli_complain(ERR_OK, &em);
    }
}

/* KEY=VALUE of each --where. */
static enum err read_where(const struct opts *o, json_t *where,
                           struct errmsg *em)
{
    const char *text;

    for (size_t i = 0; (text = opts_nth(o, "where", i)) != NULL; i++) {
        const char *equals = strchr(text, '=');
        char key[IMAGE_REF_SIZE];

        if (equals == NULL || equals == text ||
            (size_t)(equals - text) >= sizeof key) {
            err_set(em, "--where %s: KEY=VALUE is expected, as site=berlin",
                    text);
            return ERR_INVALID;
        }
        snprintf(key, sizeof key, "%.*s", (int)(equals - text), text);
        if (json_object_set_new(where, key, json_string(equals + 1)) != 0) {
            err_set(em, "--where %s: it is no text", text);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

static enum err read_number(const char *text, json_t **out, struct errmsg *em)
{
    char *end;
    long n = strtol(text, &end, 10);

    if (strcmp(text, "all") == 0)
        *out = json_string("all");
    else if (*text != '\0' && *end == '\0' && n >= 1 && n <= 1000)
        *out = json_integer(n);
    else
        err_set(em, "%s: a number from 1 to 1000, all or none is expected",
                text);
    return *out != NULL ? ERR_OK : ERR_INVALID;
}

static enum err set_copies(struct cli *c, const struct opts *o, struct path *p,
                           const char *number, json_t **out, struct errmsg *em)
{
    json_t *replicas = NULL, *where = json_object(), *body;
    const char *spread = opts_value(o, "spread");
    enum err e = read_number(number, &replicas, em);

    if (e == ERR_OK)
        e = read_where(o, where, em);
    body = json_pack("{s:o*, s:o, s:s*}", "replicas", replicas, "where", where,
                     "spread", spread);
    if (e == ERR_OK)
        e = api_call(c, "PUT", path_text(p), body, out, em);
    json_decref(body);
    return e;
}

enum err cmd_images_copies(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *number = opts_arg(o, 1);
    json_t *image = NULL, *placement = NULL;
    struct image_ref ref;
    struct path p;
    enum err e = find_image(c, o, &ref, &image, em);

    image_path(&p, ref.name, ref.version, "/placement");
    if (e == ERR_OK && number != NULL && strcmp(number, "none") == 0)
        e = api_call(c, "DELETE", path_text(&p), NULL, NULL, em);
    else if (e == ERR_OK && number != NULL)
        e = set_copies(c, o, &p, number, &placement, em);
    if (e == ERR_OK && placement == NULL)
        e = api_call(c, "GET", path_text(&p), NULL, &placement, em);
    if (e == ERR_OK)
        e = print_places(c, placement);
    if (e == ERR_OK)
        warn_about_policy(placement, number != NULL);
    path_clear(&p);
    json_decref(image);
    json_decref(placement);
    return cli_result(e, em, "images copies %s", opts_arg(o, 0));
}

/* ---- firn images prefetch, pin and unpin -------------------------------------------*/

/* A transfer on this node, or with `machine` on another one. */
static enum err start_on(struct cli *c, const char *machine, const json_t *body,
                         struct errmsg *em)
{
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/");
    if (machine != NULL) {
        path_fixed(&p, "nodes/");
        path_segment(&p, machine);
        path_fixed(&p, "/api/v1/");
    }
    path_fixed(&p, "transfers");
    e = api_call(c, "POST", path_text(&p), body, NULL, em);
    path_clear(&p);
    return e;
}

struct prefetch {
    struct cli *c;
    const json_t *body;
    size_t started, failed;
    enum err err; /* of the first failure */
};

/* `machine` NULL: the node of the URL, which does not forward calls to itself. */
static void prefetch_on(struct prefetch *f, const char *machine,
                        const char *name)
{
    struct errmsg em = {0};
    enum err e = start_on(f->c, machine, f->body, &em);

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

static bool is_self(const json_t *node)
{
    return json_is_true(json_object_get(node, "self"));
}

/* Does this name, or this beginning of an id, mean the node of the URL and no other? */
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
        has_self |= is_self(node);
        has_other |= !is_self(node);
    }
    return has_self && !has_other;
}

static enum err prefetch_all(struct prefetch *f, const struct opts *o,
                             struct errmsg *em)
{
    const json_t *nodes, *node;
    json_t *list = NULL;
    const char *word;
    size_t i;
    enum err e;

    if (!opts_has(o, "all") && !opts_has(o, "on"))
        return start_on(f->c, NULL, f->body, em);
    /* With --node the calls to further nodes would be forwarded twice. */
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

            prefetch_on(f, is_self(node) ? NULL : id,
                        *name != '\0' ? name : id);
        }
    } else {
        for (i = 0; (word = opts_nth(o, "on", i)) != NULL; i++)
            prefetch_on(f, names_self(nodes, word) ? NULL : word, word);
    }
    json_decref(list);
    return ERR_OK;
}

enum err cmd_images_prefetch(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    unsigned deadline = 0;
    struct prefetch f = {.c = c};
    json_t *image = NULL, *body = NULL;
    struct image_ref ref;
    enum err e = opts_number(o, "deadline", &deadline, em);

    if (e == ERR_OK)
        e = find_image(c, o, &ref, &image, em);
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
        err_set(em, "The transfer did not start on %zu of %zu nodes.", f.failed,
                f.failed + f.started);
        e = f.err;
    }
    json_decref(body);
    json_decref(image);
    return cli_result(e, em, "images prefetch %s", opts_arg(o, 0));
}

static void pin_tag(const struct image_ref *ref, char *out, size_t size)
{
    snprintf(out, size, PIN_TAG "%s:%s", ref->name, ref->version);
}

enum err cmd_images_pin(struct cli *c, const struct opts *o, struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_t *image = NULL, *body;
    struct image_ref ref;
    enum err e = find_image(c, o, &ref, &image, em);

    if (e == ERR_OK) {
        pin_tag(&ref, tag, sizeof tag);
        body = json_pack("{s:s, s:s, s:s}", "hash", api_str(image, "hash"),
                         "tag", tag, "keep", "cache");
        e = start_on(c, NULL, body, em);
        json_decref(body);
    }
    if (e == ERR_OK && strcmp(api_str(image, "state"), "complete") != 0)
        cli_note(c, "The node fetches it now; `firn transfers` shows how far.");
    json_decref(image);
    return cli_result(e, em, "images pin %s", opts_arg(o, 0));
}

enum err cmd_images_unpin(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    char tag[2 * IMAGE_REF_SIZE + 16];
    json_t *image = NULL;
    struct image_ref ref;
    enum err e = find_image(c, o, &ref, &image, em);

    if (e == ERR_OK) {
        struct thing t = {
            .method = "DELETE", .prefix = "/api/v1/tags/", .name = tag};

        pin_tag(&ref, tag, sizeof tag);
        e = thing_call(c, &t, NULL, NULL, em);
        if (e == ERR_NOT_FOUND)
            err_set(em, "it is not pinned on this machine");
    }
    json_decref(image);
    return cli_result(e, em, "images unpin %s", opts_arg(o, 0));
}
