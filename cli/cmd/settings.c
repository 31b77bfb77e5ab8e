/* firn config: the settings of the node, and the settings that the cluster
 * shares. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/labels.h"
#include "cli/util/table.h"

#define SHARED_PATH "/api/v1/cluster/settings"

/* ---- firn config ls -----------------------------------------------------*/

static bool is_named(const struct opts *o, const json_t *setting)
{
    const char *name = api_str(setting, "name");

    for (size_t i = 0; i < opts_args(o); i++)
        if (strncmp(name, opts_arg(o, i), strlen(opts_arg(o, i))) == 0)
            return true;
    return opts_args(o) == 0;
}

static void drop_unnamed(const struct opts *o, json_t *items)
{
    for (size_t i = json_array_size(items); i-- > 0;)
        if (!is_named(o, json_array_get(items, i)))
            json_array_remove(items, i);
}

static bool matches_filter(const struct opts *o, const json_t *setting)
{
    return opts_args(o) > 0 || opts_has(o, "defaults") ||
           strcmp(api_str(setting, "source"), "default") != 0 ||
           json_is_string(json_object_get(setting, "next"));
}

static void put_setting(struct table *t, const json_t *setting)
{
    const char *where = api_str(setting, "where");

    table_cell(t, api_str(setting, "name"));
    table_cell(t, api_str(setting, "text"));
    table_cell(t, api_str(setting, "next"));
    table_cellf(t, "%s%s%s", api_str(setting, "source"),
                *where != '\0' ? ": " : "", where);
}

static void put_shared(struct table *t, const json_t *setting)
{
    const char *label = api_str(setting, "label");

    table_cell(t, api_str(setting, "name"));
    table_cell(t, api_str(setting, "value"));
    table_cell(t, *label != '\0' ? label : "all machines");
}

static enum err print_settings(struct cli *c, const struct opts *o,
                               const json_t *items, bool is_shared)
{
    static const struct table_column own[] = {{"SETTING", false, 0},
                                              {"VALUE", false, 0},
                                              {"NEXT START", false, 1},
                                              {"FROM", false, 0}};
    static const struct table_column shared[] = {
        {"SETTING", false, 0}, {"VALUE", false, 0}, {"FOR", false, 0}};
    const json_t *item;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, is_shared ? shared : own, is_shared ? 3 : 4,
               term_is_tty(stdout), stdout);
    json_array_foreach(items, i, item)
    {
        if (is_shared)
            put_shared(&t, item);
        else if (matches_filter(o, item))
            put_setting(&t, item);
    }
    if (table_rows(&t) == 0 && opts_args(o) > 0)
        cli_note(c, "no %ssetting has that name", is_shared ? "shared " : "");
    else if (table_rows(&t) == 0)
        cli_note(c, is_shared ? "the cluster has no shared settings"
                              : "all settings have their defaults; --defaults "
                                "lists them");
    return table_print(&t);
}

static enum err cmd_config_ls(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    bool is_shared = opts_has(o, "shared");
    json_auto_t *v = NULL;
    enum err e = api_call(c, "GET", is_shared ? SHARED_PATH : "/api/v1/config",
                          NULL, &v, em);

    if (e != ERR_OK)
        return e;
    drop_unnamed(o, json_object_get(v, "items"));
    e = c->json ? cli_print_items(json_object_get(v, "items"))
                : print_settings(c, o, json_object_get(v, "items"), is_shared);
    if (*api_str(v, "trouble") != '\0')
        cli_note(c, "%s", api_str(v, "trouble"));
    return e;
}

/* ---- firn config set, rm ------------------------------------------------*/

/* `*out` selects the nodes to change: JSON null for all nodes, and this node if no option is given. */
static enum err read_label(struct cli *c, const struct opts *o, json_t **out,
                           struct errmsg *em)
{
    const char *label = opts_value(o, "label");
    json_auto_t *node = NULL;

    if (label != NULL && opts_has(o, "all")) {
        err_set(em, "--all and --label cannot be used together");
        return ERR_INVALID;
    }
    if (label != NULL) {
        *out = json_string(label);
    } else if (opts_has(o, "all")) {
        *out = json_null();
    } else {
        enum err e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);

        if (e != ERR_OK)
            return e;
        *out = json_sprintf("id=%s", api_str(node, "id"));
        /* The value is a key of the cluster, which a forwarded request may not write. */
        e = http_choose_node(c->http, NULL);
        if (e != ERR_OK)
            return e;
    }
    /* A label that is not UTF-8 has no JSON form. */
    return *out != NULL ? ERR_OK : ERR_INVALID;
}

/* "NAME=VALUE", or "NAME" to remove it. */
static bool add_change(json_t *values, const char *text, bool is_removed)
{
    size_t len = strcspn(text, "=");
    char name[64];

    if (len >= sizeof name || len == 0 || (text[len] == '=') == is_removed)
        return false;
    snprintf(name, sizeof name, "%.*s", (int)len, text);
    return json_object_set_new(values, name,
                               is_removed ? json_null()
                                          : json_string(text + len + 1)) == 0;
}

static enum err send_changes(struct cli *c, const char *label, json_t *values,
                             json_t **answer, struct errmsg *em)
{
    json_auto_t *body =
        json_pack("{s:s?, s:O}", "label", label, "values", values);

    return api_call(c, "PATCH", SHARED_PATH, body, answer, em);
}

static void warn_not_applied(const json_t *answer)
{
    const json_t *listed = json_object_get(answer, "not_applied"), *item;
    uint64_t count = api_u64(answer, "not_applied_count", 0);
    size_t i;

    json_array_foreach(listed, i, item)
        cli_warn("%s", api_str(item, "message"));
    if (count > json_array_size(listed))
        cli_warn("The change does not apply in %" PRIu64 " more cases.",
                 count - json_array_size(listed));
}

/* The values are keys of the cluster, which neither a consumer nor a forwarded request may write.
 * `label` selects the node that has refused, or is NULL if the options select the nodes. */
static void advise_after_refusal(const struct cli *c, const char *label,
                                 struct errmsg *em)
{
    if (strcmp(c->problem, "only_here") == 0 && c->node != NULL)
        err_set(em, "Settings cannot be changed through another node.\n"
                    "Run the command without --node.");
    else if (strcmp(c->problem, "cluster_consumer") == 0 && label != NULL)
        err_set(em,
                "This node is a consumer, so it cannot store settings.\n"
                "Edit its configuration file, or run the command on a member "
                "that is not a consumer, with --label=%s.",
                shell_word(label).text);
}

/* A removal succeeds even if it removes nothing. */
static void warn_of_absent(struct cli *c, const char *label, json_t *values)
{
    json_auto_t *list = api_hint(c, SHARED_PATH);
    struct errmsg em = {0};
    const json_t *item;
    char wanted[256], stored[256];
    const char *name;
    json_t *value;
    size_t i;

    if (list == NULL)
        return;
    snprintf(wanted, sizeof wanted, "%s", label);
    label_trim(wanted);
    json_object_foreach(values, name, value)
    {
        bool is_stored = false;

        json_array_foreach(json_object_get(list, "items"), i, item)
        {
            snprintf(stored, sizeof stored, "%s", api_str(item, "label"));
            label_trim(stored);
            is_stored |= strcmp(api_str(item, "name"), name) == 0 &&
                         strcmp(stored, wanted) == 0;
        }
        err_set(&em,
                "warning: %s has no value for %s. `firn config ls --shared` "
                "lists the values.",
                name, wanted);
        if (!is_stored)
            cli_complain(ERR_OK, &em);
    }
}

static enum err change_settings(struct cli *c, const struct opts *o,
                                bool is_removed, struct errmsg *em)
{
    json_auto_t *values = json_object(), *label = NULL, *answer = NULL;
    json_t *name;
    enum err e = ERR_OK;
    size_t i;

    for (i = 0; i < opts_args(o) && e == ERR_OK; i++)
        if (!add_change(values, opts_arg(o, i), is_removed)) {
            err_set(em, "'%.80s' must be %s", opts_arg(o, i),
                    is_removed ? "the name of a setting" : "NAME=VALUE");
            e = ERR_INVALID;
        }
    if (e == ERR_OK && opts_nth(o, "label", 1) != NULL) {
        err_set(em, "A value has only one --label. Repeat the command for each "
                    "label.");
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = read_label(c, o, &label, em);
    if (e == ERR_OK && is_removed && opts_has(o, "label"))
        warn_of_absent(c, opts_value(o, "label"), values);
    if (e == ERR_OK)
        e = send_changes(c, json_string_value(label), values, &answer, em);
    if (e != ERR_OK && label != NULL)
        advise_after_refusal(
            c, opts_has(o, "label") ? NULL : json_string_value(label), em);
    json_array_foreach(json_object_get(answer, "at_start"), i, name) cli_note(
        c, "%s takes effect when firnd restarts", json_string_value(name));
    if (e == ERR_OK && !is_removed && opts_has(o, "label"))
        labels_warn_unmatched_one(c, opts_value(o, "label"));
    warn_not_applied(answer);
    return cli_result(e, em, "config %s", is_removed ? "rm" : "set");
}

static enum err cmd_config_set(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    return change_settings(c, o, false, em);
}

static enum err cmd_config_rm(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    return change_settings(c, o, true, em);
}

/* ---- options and help ---- */

static const struct opt ls_options[] = {
    {"defaults", 0, NULL, OPT_NOTHING,
     "include settings that are at their default"},
    {"shared", 0, NULL, OPT_NOTHING, "list the settings stored in the cluster"},
    {0},
};

static const struct opt change_options[] = {
    {"all", 0, NULL, OPT_NOTHING, "apply to all nodes of the cluster"},
    {"label", 0, "KEY=VALUE", OPT_NOTHING,
     "apply to nodes with this label in node.labels"},
    {0},
};

static const struct cmd config_subcommands[] = {
    {.name = "config ls",
     .synopsis = "[NAME...]",
     .summary = "list settings and their sources",
     .help =
         "List the settings of this node that are not at their default, or\n"
         "all settings whose names begin with NAME.",
     .options = ls_options,
     .max_args = CMD_MANY,
     .exec = cmd_config_ls},
    {.name = "config set",
     .synopsis = "NAME=VALUE...",
     .summary = "change settings of one or more nodes",
     .help =
         "Change settings of this node, of the member that --node names, or,\n"
         "with --all or --label, of several nodes.\n"
         "\n"
         "The values are stored in the cluster, so the command needs a\n"
         "cluster with a member list; `firn cluster new` creates one. Only\n"
         "the settings that `firnd --help-settings` marks as shared can be\n"
         "set. Most take effect immediately; the command reports those that\n"
         "require a restart of firnd.\n"
         "\n"
         "A node's own configuration file, environment variables and flags\n"
         "take precedence. For one node, the command then fails and changes\n"
         "nothing; for several nodes, it names those that keep their value.\n"
         "It also fails if a value conflicts with another setting. A limit\n"
         "for this node replaces one that `firn limits` has set.\n"
         "\n"
         "If a node loses contact with all other nodes within two minutes of\n"
         "a change to peers.* or topology.interval, it reverts that change.",
     .options = change_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_config_set},
    {.name = "config rm",
     .synopsis = "NAME...",
     .summary = "undo `firn config set`",
     .help =
         "Remove values that `firn config set` stored. Select the nodes with\n"
         "the same options as when you set them.",
     .options = change_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_config_rm},
    {0},
};

const struct cmd settings_commands[] = {
    {.name = "config",
     .synopsis = "COMMAND",
     .summary = "show or change the settings of one node or all nodes",
     .help =
         "Show or change the settings of this node, or those that the nodes\n"
         "of the cluster share:\n"
         "\n"
         "  firn config ls                               # this node\n"
         "  firn config set --all log.level=debug\n"
         "  firn config set --label=site=berlin limits.upload=10MiB",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = config_subcommands},
    {0},
};
