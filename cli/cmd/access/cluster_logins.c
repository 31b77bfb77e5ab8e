#include "cli/cmd/access/cluster_logins.h"

#include <string.h>

#include "cli/util/table.h"

#define NAMES_MAX 8 /* in a warning */

static const json_t *get_field(const json_t *reply, const char *field)
{
    return json_object_get(json_object_get(reply, "cluster"), field);
}

enum err cluster_logins_get(struct cli *c, json_t **out, struct errmsg *em)
{
    return api_call(c, "GET", "/api/v1/remote?cluster=true", NULL, out, em);
}

bool cluster_logins_have(const json_t *reply, const char *field)
{
    return json_is_true(get_field(reply, field));
}

void cluster_logins_announce(const struct cli *c, const json_t *reply)
{
    const json_t *node;
    size_t i;

    if (cluster_logins_have(reply, "login_required"))
        return;
    cli_note(c, "Every node of the cluster, including later ones, will "
                "permanently require a login.\n"
                "These will stop working:\n"
                "  - curl and the dashboard without a login, also for root\n"
                "  - overlays that read their base over HTTP without a token\n"
                "  - scrapes of /metrics without a token");
    cli_note(c, "Root, the node's account, their followers and mounts, the "
                "Unix socket and NBD keep working.\n"
                "The cluster's user replaces a member's own user of the same "
                "name.");
    json_array_foreach(get_field(reply, "nodes"), i, node)
    {
        if (*api_str(node, "tokens_to_review") != '\0')
            cli_warn("Review these tokens on %s, which may have been created "
                     "without a login: %s",
                     api_str(node, "name"), api_str(node, "tokens_to_review"));
    }
}

void cluster_logins_warn(const json_t *reply)
{
    struct errmsg names = {0};
    const json_t *node;
    size_t i, len = 0;

    json_array_foreach(get_field(reply, "nodes"), i, node)
    {
        if (json_is_false(json_object_get(node, "current")) &&
            len++ < NAMES_MAX)
            err_append(&names, "%s%s", len > 1 ? ", " : "",
                       api_str(node, "name"));
    }
    if (len > NAMES_MAX)
        err_append(&names, " and %zu more", len - NAMES_MAX);
    if (len > 0)
        cli_warn("The change is not confirmed on %s. A node applies it when "
                 "it connects again.",
                 names.text);
}

void cluster_logins_note_urls(const struct cli *c, const json_t *reply)
{
    struct errmsg urls = {0};
    const json_t *url;
    size_t i;

    json_array_foreach(get_field(reply, "urls"), i, url)
    {
        if (json_is_string(url))
            err_append(&urls, "%s%s", i > 0 ? "," : "", json_string_value(url));
    }
    cli_note(c, "The token is shown only once. To use it on another machine:");
    if (*urls.text != '\0')
        cli_note(c, "  export FIRN_URL=%s FIRN_TOKEN=...", urls.text);
    else if (cluster_logins_have(reply, "remote"))
        cli_note(c, "  remote access is enabled, but no member has reported an "
                    "address for FIRN_URL; see `firn remote status --cluster`");
    else
        cli_note(c, "  run `sudo firn remote enable --cluster`, which prints "
                    "the addresses for FIRN_URL");
}

enum err cluster_logins_print(const json_t *reply)
{
    static const struct table_column columns[] = {
        {"NODE"}, {"LOGIN"}, {"UP TO DATE"}, {"ADDRESS"}, {"TOKENS TO REVIEW"}};
    const json_t *node;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, columns, 5, term_is_tty(stdout), stdout);
    json_array_foreach(get_field(reply, "nodes"), i, node)
    {
        const json_t *open = json_object_get(node, "open");
        const char *url = api_str(node, "url");
        const char *tokens = api_str(node, "tokens_to_review");

        table_cell(&t, api_str(node, "name"));
        table_cell(&t, json_is_true(open)    ? "open"
                       : json_is_false(open) ? "required"
                                             : "unknown");
        table_cell(&t, api_flag(node, "current") ? "yes" : "no");
        table_cell(&t, *url != '\0'                   ? url
                       : api_flag(node, "has_logins") ? "none"
                                                      : "-");
        table_cell(&t, *tokens != '\0' ? tokens : "-");
    }
    return table_print(&t);
}
