/* firn images rollout. */
#include <inttypes.h>
#include <string.h>

#include "cli/cmd/images/images.h"
#include "cli/cmd/labels.h"
#include "cli/cmd/rollouts.h"
#include "cli/util/table.h"

#define NAMED_MAX 5

/* ---- the list ---- */

/* Write labels such as "role=hv, site=berlin", or names. */
static void describe_targets(const json_t *rollout, struct errmsg *out)
{
    json_t *where = json_object_get(rollout, "where"), *value;
    const json_t *nodes = json_object_get(rollout, "nodes");
    size_t len = json_array_size(nodes);
    const char *key;

    err_set(out, "%s", json_object_size(where) + len == 0 ? "all nodes" : "");
    for (size_t i = 0; i < len && i < NAMED_MAX; i++) {
        key = json_string_value(json_array_get(nodes, i));
        err_append(out, "%s%s", i > 0 ? ", " : "", key != NULL ? key : "");
    }
    if (len > NAMED_MAX)
        err_append(out, " and %zu more", len - NAMED_MAX);
    json_object_foreach(where, key, value)
    {
        err_set(out, "%s%s%s=%s", out->text, *out->text != '\0' ? ", " : "",
                key, json_string_value(value));
    }
}

static void put_rollout(struct table *t, const json_t *rollout)
{
    const json_t *counts = json_object_get(rollout, "counts");
    const char *version = api_str(rollout, "version");
    bool is_paused = api_flag(rollout, "paused");
    struct errmsg where = {0};

    table_cellf(t, "%s:%s", api_str(rollout, "name"),
                api_str(rollout, "channel"));
    if (t->columns_len == 1)
        return;
    table_cellf(t, "%s%s", *version != '\0' ? version : "-",
                t->is_tty && api_flag(rollout, "preloading") ? " (preload)"
                                                             : "");
    if (api_flag(rollout, "cut_off")) {
        table_cell(t, is_paused ? "paused" : "unknown");
        table_cell(t, "-");
    } else {
        table_cell(t, is_paused
                          ? "paused"
                          : api_str(rollout, t->is_tty ? "phase" : "state"));
        table_cellf(t, "%" PRIu64 "/%" PRIu64, api_u64(counts, "done", 0),
                    api_u64(counts, "total", 0));
    }
    describe_targets(rollout, &where);
    table_cellf(t, "%s%s", where.text,
                t->is_tty && api_flag(rollout, "background") ? " (background)"
                                                             : "");
}

static enum err list_rollouts(struct cli *c, struct errmsg *em)
{
    static const struct table_column columns[] = {
        {"CHANNEL"}, {"VERSION"}, {"STATE"}, {"DONE", true}, {"TARGETS"}};
    json_auto_t *list = NULL;
    const json_t *items, *rollout;
    table_auto_t t = {0};
    path_auto_t p = {0};
    enum err e;
    size_t i;

    path_start(&p, "/api/v1/rollouts");
    e = api_call(c, "GET", path_text(&p), NULL, &list, em);
    items = json_object_get(list, "items");
    if (e != ERR_OK || c->json)
        return e != ERR_OK ? e : cli_print_items(items);
    table_init(&t, columns, c->quiet ? 1 : 5, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, rollout)
    {
        put_rollout(&t, rollout);
    }
    e = table_print(&t);
    if (api_flag(json_array_get(items, 0), "cut_off"))
        cli_note(c, "The progress is unknown, because this node reaches no "
                    "full member.");
    if (json_array_size(items) == 0)
        cli_note(c, "No rollouts. `firn images rollout NAME:CHANNEL --where "
                    "KEY=VALUE` creates one.");
    return e;
}

/* ---- one rollout ---- */

static bool sets_mode(const struct opts *o)
{
    return opts_has(o, "background") || opts_has(o, "foreground");
}

static int count_selectors(const struct opts *o)
{
    return opts_has(o, "where") + opts_has(o, "on") + opts_has(o, "all");
}

static enum err check_options(const struct opts *o, struct errmsg *em)
{
    bool changes = count_selectors(o) > 0 || opts_has(o, "pause") ||
                   opts_has(o, "resume") || sets_mode(o);
    bool shows = opts_has(o, "status") || opts_has(o, "wait");

    if (count_selectors(o) > 1)
        err_set(em, "--where, --on and --all exclude each other.");
    else if (opts_has(o, "pause") && opts_has(o, "resume"))
        err_set(em, "--pause and --resume exclude each other.");
    else if (opts_has(o, "background") && opts_has(o, "foreground"))
        err_set(em, "--background and --foreground exclude each other.");
    else if (opts_has(o, "remove") && (changes || shows))
        err_set(em, "--remove takes no other option.");
    else if (!opts_has(o, "wait") &&
             (opts_has(o, "timeout") || opts_has(o, "allow-offline")))
        err_set(em, "--timeout and --allow-offline need --wait.");
    else if (!opts_has(o, "wait") && opts_has(o, "tolerate"))
        err_set(em, "--tolerate needs --wait.");
    else if (opts_args(o) == 0 &&
             (changes || opts_has(o, "wait") || opts_has(o, "remove")))
        err_set(em, "The channel is missing: firn images rollout NAME:CHANNEL");
    else
        return ERR_OK;
    return ERR_INVALID;
}

static enum err add_selector(const struct opts *o, json_t *body,
                             struct errmsg *em)
{
    bool has_nodes = opts_has(o, "on");
    json_t *selector = has_nodes ? json_array() : json_object();
    const char *name;

    if (json_object_set_new(body, has_nodes ? "nodes" : "where", selector) != 0)
        return ERR_NOMEM;
    for (size_t i = 0; (name = opts_nth(o, "on", i)) != NULL; i++) {
        if (json_array_append_new(selector, json_string(name)) != 0) {
            err_set(em, "The name of a node must be UTF-8 text.");
            return ERR_INVALID;
        }
    }
    return has_nodes ? ERR_OK : image_read_where(o, selector, em);
}

/* Change the rule as the options say, or else only read it. */
static enum err send_rule(struct cli *c, const struct opts *o, struct path *p,
                          json_t **out, struct errmsg *em)
{
    bool creates = count_selectors(o) > 0;
    bool pauses = opts_has(o, "pause") || opts_has(o, "resume");
    bool patches = pauses || sets_mode(o);
    json_auto_t *body = json_pack(
        "{s:o*, s:o*}", "paused",
        pauses ? json_boolean(opts_has(o, "pause")) : NULL, "background",
        sets_mode(o) ? json_boolean(opts_has(o, "background")) : NULL);
    enum err e = body == NULL ? ERR_NOMEM
                 : creates    ? add_selector(o, body, em)
                              : ERR_OK;

    if (e != ERR_OK)
        return e;
    return api_call(c,
                    creates   ? "PUT"
                    : patches ? "PATCH"
                              : "GET",
                    path_text(p), creates || patches ? body : NULL, out, em);
}

static void note_rule(struct cli *c, const json_t *rollout)
{
    uint64_t total = api_u64(json_object_get(rollout, "counts"), "total", 0);
    struct errmsg where = {0};

    describe_targets(rollout, &where);
    cli_note(c, "%s:%s rolls out to %s%s (%" PRIu64 " now).",
             api_str(rollout, "name"), api_str(rollout, "channel"),
             json_object_size(json_object_get(rollout, "where")) > 0
                 ? "the nodes with "
                 : "",
             where.text, total);
    if (total == 0)
        labels_warn_unmatched(c, json_object_get(rollout, "where"));
}

/* A selector that matches no node is a mistake, if the command is to wait for its targets. */
static void restore_where(const struct cli *c, struct path *p,
                          const json_t *before, struct errmsg *em)
{
    const char *field =
        json_object_get(before, "nodes") != NULL ? "nodes" : "where";
    json_auto_t *body =
        json_pack("{s:O}", field, json_object_get(before, field));
    struct errmsg why = {0};
    struct cli quiet = *c;

    if (body == NULL)
        return;
    if (api_call(&quiet, "PATCH", path_text(p), body, NULL, &why) == ERR_OK)
        err_append(em, "\nThe rollout keeps its previous targets.");
    else
        err_append(em,
                   "\nThe previous targets of the rollout may not have been "
                   "restored: %s",
                   why.text);
}

/* The node also checks --tolerate here, before anything changes. `*out` stays NULL for a new rule. */
static enum err read_rule(struct cli *c, const struct path *path,
                          const struct rollout_wait *w, json_t **out,
                          struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    path_copy(&p, path);
    path_query(&p, "tolerate", w->tolerate);
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    if (e != ERR_NOT_FOUND)
        return e;
    *em = (struct errmsg){0};
    return ERR_OK;
}

static enum err run_rollout(struct cli *c, const struct opts *o, struct path *p,
                            struct errmsg *em)
{
    json_auto_t *before = NULL, *rollout = NULL;
    struct rollout_wait wait;
    enum err e = rollout_wait_start(o, &wait, em);

    if (e == ERR_OK && opts_has(o, "wait"))
        e = read_rule(c, p, &wait, &before, em);
    if (e == ERR_OK)
        e = send_rule(c, o, p, &rollout, em);
    if (e != ERR_OK)
        return e;
    rollout_print_warnings(rollout);
    if (count_selectors(o) > 0)
        note_rule(c, rollout);
    if (api_flag(rollout, "background"))
        cli_note(c, "The downloads use only spare network capacity.");
    if (!opts_has(o, "wait"))
        return rollout_print(c, rollout);
    path_query(p, "version",
               json_string_value(json_object_get(rollout, "version")));
    path_query(p, "hash", json_string_value(json_object_get(rollout, "hash")));
    e = rollout_wait(c, p, &wait, em);
    if (e == ERR_CONFLICT && opts_has(o, "where") &&
        api_u64(json_object_get(rollout, "counts"), "total", 0) == 0)
        restore_where(c, p, before, em);
    return e;
}

enum err cmd_images_rollout(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    struct image_ref ref;
    path_auto_t p = {0};
    enum err e = check_options(o, em);

    if (e != ERR_OK || opts_args(o) == 0)
        return e != ERR_OK ? e : list_rollouts(c, em);
    e = image_ref_read(opts_arg(o, 0), NULL, &ref, em);
    if (e != ERR_OK)
        return e;
    if (*ref.version == '\0') {
        err_set(
            em,
            "The channel is missing, as in `firn images rollout %s:stable`.",
            ref.name);
        return ERR_INVALID;
    }
    image_path(&p, ref.name, ref.version, "/rollout");
    e = opts_has(o, "remove")
            ? api_call(c, "DELETE", path_text(&p), NULL, NULL, em)
            : run_rollout(c, o, &p, em);
    if (e == ERR_OK && opts_has(o, "remove"))
        cli_note(c,
                 "Removed the rollout of %s:%s. Its downloads stop, and its "
                 "copies become cached files.",
                 ref.name, ref.version);
    return e;
}
