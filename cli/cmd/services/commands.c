/* firn services: the list and the registrations. */
#include <stdio.h>
#include <string.h>

#include "base/units.h"
#include "cli/cmd/services/call.h"
#include "cli/util/table.h"

#define TTL_MAX_S 86400

/* ---- ls ---- */

struct offer_list {
    const struct cli *c;
    struct table table;
};

static enum err add_offer(const json_t *offer, void *arg)
{
    struct offer_list *list = arg;

    if (list->c->json)
        return cli_print_json(offer);
    table_cell(&list->table, api_str(offer, "name"));
    if (list->c->quiet)
        return ERR_OK;
    table_cell(&list->table, api_str(offer, "node_name"));
    table_cell(&list->table, api_flag(offer, "online") ? "online" : "offline");
    table_cellf(&list->table, "%.*s", list->table.is_tty ? 10 : 64,
                api_str(offer, "node"));
    return ERR_OK;
}

static enum err cmd_services_ls(struct cli *c, const struct opts *o,
                                struct errmsg *em)
{
    static const struct table_column columns[] = {
        {"SERVICE"}, {"NODE"}, {"STATE"}, {"ID"}};
    struct offer_list list = {.c = c};
    path_auto_t path = {0};
    enum err e;

    table_init(&list.table, columns, c->quiet ? 1 : 4,
               !c->quiet && term_is_tty(stdout), stdout);
    path_start(&path, SERVICES_PATH);
    path_query(&path, "name", opts_arg(o, 0));
    e = pages_walk(c, &path, add_offer, &list, em);
    if (e == ERR_OK)
        e = table_print(&list.table);
    if (e == ERR_OK && list.table.is_tty && table_rows(&list.table) == 0)
        cli_note(
            c, "No services. `firn services register` adds one.\n"
               "The services of a consumer are listed only on that consumer.");
    table_clear(&list.table);
    return e;
}

/* ---- register, show, rm ---- */

static enum err call_registration(struct cli *c, const char *method,
                                  const char *name, const char *query,
                                  const json_t *body, json_t **out,
                                  struct errmsg *em)
{
    const struct thing t = {.method = method,
                            .prefix = SERVICES_PATH "/",
                            .name = name,
                            .query = query};

    return thing_call(c, &t, body, out, em);
}

static json_t *hint_registration(const struct cli *c, const char *name,
                                 const char *query)
{
    return thing_hint(c, &(struct thing){.prefix = SERVICES_PATH "/",
                                         .name = name,
                                         .query = query});
}

static bool refuses_calls(const json_t *settings)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(settings, "items"), i, item)
    {
        if (strcmp(api_str(item, "name"), "access.calls") == 0)
            return strcmp(api_str(item, "text"), "none") == 0;
    }
    return false;
}

static const char *describe_callers(struct cli *c)
{
    json_auto_t *node = api_hint(c, "/api/v1/node");
    json_auto_t *settings = api_hint(c, "/api/v1/config");
    json_auto_t *access = api_hint(c, "/api/v1/access");
    const json_t *cluster = json_object_get(node, "cluster");
    const char *state = api_str(cluster, "state"), *text;
    bool is_consumer = api_flag(cluster, "consumer");

    if (node == NULL)
        text = "";
    else if (strcmp(state, "member") != 0 && strcmp(state, "secret") != 0)
        text = "Only this node can call it until the node is in a cluster.";
    else if (refuses_calls(settings))
        text =
            is_consumer
                ? "No node can call it, because access.calls is none."
                : "Only this node can call it, because access.calls is none.";
    else if (settings == NULL || access == NULL)
        text = "`firn access` and the setting access.calls decide who can call "
               "it.";
    else if (json_is_array(json_object_get(access, "peers")))
        text = is_consumer
                   ? "The full members that `firn access` lists can call it by "
                     "naming this consumer with --node."
                   : "The full members that `firn access` lists can call it.";
    else
        text = is_consumer ? "Every full member can call it by naming this "
                             "consumer with --node."
                           : "Every full member can call it.";
    return text;
}

/* `before` is the previous registration; it may be NULL. */
static void report_registration(struct cli *c, const json_t *before,
                                const json_t *made)
{
    const char *name = api_str(made, "name"),
               *address = api_str(made, "address");
    uint64_t ttl_s = api_u64(made, "ttl_s", 0);
    const char *callers = describe_callers(c);
    bool had_lease = api_u64(before, "ttl_s", 0) > 0;
    char ttl[UNITS_TEXT_SIZE];
    json_auto_t *probed = NULL;

    cli_note(c, "Registered %s at %s.%s%s", name, address,
             *callers != '\0' ? " " : "", callers);
    if (before != NULL && (had_lease != (ttl_s > 0) ||
                           strcmp(api_str(before, "address"), address) != 0))
        cli_note(c, "This replaces the %s registration at %s.",
                 had_lease ? "leased" : "permanent",
                 api_str(before, "address"));
    units_format_ms(ttl_s * 1000, ttl);
    if (ttl_s > 0)
        cli_note(c, "The registration ends in %s unless you repeat it.", ttl);
    probed = hint_registration(c, name, "?probe=true");
    if (*api_str(probed, "problem") != '\0')
        cli_note(c, "Warning: the node cannot connect to the service: %s.",
                 api_str(probed, "problem"));
}

static enum err cmd_services_register(struct cli *c, const struct opts *o,
                                      struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:s}", "address", opts_arg(o, 1)),
                *made = NULL;
    json_auto_t *before = NULL;
    bool reports = !c->quiet && !c->json;
    unsigned ttl_s = 0;
    enum err e = services_read_seconds(o, "ttl", TTL_MAX_S, &ttl_s, em);

    if (e == ERR_OK && body == NULL) {
        err_set(em, "the address must be valid UTF-8");
        e = ERR_INVALID;
    }
    if (e == ERR_OK && ttl_s > 0 &&
        json_object_set_new(body, "ttl_s", json_integer(ttl_s)) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK && reports)
        before = hint_registration(c, opts_arg(o, 0), NULL);
    if (e == ERR_OK)
        e = call_registration(c, "PUT", opts_arg(o, 0), NULL, body, &made, em);
    if (e == ERR_OK && reports)
        report_registration(c, before, made);
    if (e == ERR_OK && c->json)
        e = cli_print_json(made);
    return e;
}

static void print_field(const char *label, const char *text,
                        const char *otherwise)
{
    printf("%-9s", label);
    term_line(stdout, *text != '\0' ? text : otherwise);
}

static enum err cmd_services_show(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    json_auto_t *found = NULL;
    enum err e = call_registration(c, "GET", opts_arg(o, 0), "?probe=true",
                                   NULL, &found, em);

    if (e == ERR_OK && c->json) {
        e = cli_print_json(found);
    } else if (e == ERR_OK) {
        print_field("address", api_str(found, "address"), "");
        print_field("expires", api_str(found, "expires"), "never");
        print_field("state", api_str(found, "problem"), "accepts connections");
    }
    return e;
}

static enum err remove_service(struct cli *c, const struct opts *o,
                               const char *name, struct errmsg *em)
{
    return call_registration(c, "DELETE", name, NULL, NULL, NULL, em);
}

static enum err cmd_services_rm(struct cli *c, const struct opts *o,
                                struct errmsg *em)
{
    return cli_each(c, o, 0, "services rm", remove_service);
}

/* ---- options and help ---- */

static const struct opt register_options[] = {
    {"ttl", 0, "DURATION", OPT_NOTHING,
     "end the registration unless it is repeated in time"},
    {0},
};

static const struct opt call_options[] = {
    {"method", 'X', "METHOD", OPT_NOTHING,
     "HTTP method (GET, or POST with a body)"},
    {"data", 'd', "TEXT", OPT_NOTHING, "send TEXT as the body"},
    {"file", 0, "FILE", OPT_FILES,
     "send FILE as the body; - is standard input"},
    {"type", 0, "TYPE", OPT_NOTHING,
     "media type of the body (JSON with --data)"},
    {"header", 'H', "FIELD", OPT_NOTHING,
     "send 'Name: value'; may be repeated"},
    {"timeout", 0, "DURATION", OPT_NOTHING,
     "time until the response must begin (60s)"},
    {0},
};

static const struct cmd services_subcommands[] = {
    {.name = "services ls",
     .synopsis = "[NAME]",
     .summary = "list which members offer which services",
     .help =
         "List each service with the name, state and id of the member that\n"
         "offers it. With NAME, list only that service. The services of a\n"
         "consumer are listed only on that consumer.",
     .max_args = 1,
     .exec = cmd_services_ls},
    {.name = "services register",
     .synopsis = "NAME ADDRESS",
     .summary = "offer a local HTTP server to the members",
     .help =
         "Register a service on this node, or change its address. ADDRESS is\n"
         "unix:/PATH, or a loopback address such as http://127.0.0.1:9000.\n"
         "Every full member can then call the service. On a consumer, the\n"
         "service receives only the calls that name its node.\n"
         "\n"
         "Without --ttl, the registration lasts until `firn services rm`. "
         "With\n"
         "--ttl, it also ends after that time, and when the node restarts.",
     .options = register_options,
     .min_args = 2,
     .max_args = 2,
     .exec = cmd_services_register},
    {.name = "services show",
     .synopsis = "NAME",
     .summary = "show and check a service of this node",
     .help = "Show the address of a service of this node, the end of its "
             "lease, and\n"
             "whether the node can connect to it.",
     .min_args = 1,
     .max_args = 1,
     .exec = cmd_services_show},
    {.name = "services rm",
     .synopsis = "NAME...",
     .summary = "remove services from this node",
     .help = "Remove the registrations. The programs continue to run.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_services_rm},
    {.name = "services call",
     .synopsis = "NAME [PATH]",
     .summary = "send a request to a service",
     .help =
         "Send an HTTP request to a service, and print the body of the "
         "response.\n"
         "PATH may have a query; the default is /. The call goes to the node\n"
         "that --node names, or else to the nearest full member that offers "
         "the\n"
         "service. The command needs the scope services:call, and never\n"
         "repeats a call.\n"
         "\n"
         "--header accepts only the fields that a call forwards, such as\n"
         "Idempotency-Key, If-Match and most names that begin with X-.\n"
         "\n"
         "The exit code is 1 if the service responds with a status other than\n"
         "2xx. After 2, 3, 4 or 8, the call was not delivered, and is safe to\n"
         "repeat. After 7 or 9, the service may have acted.",
     .options = call_options,
     .min_args = 1,
     .max_args = 2,
     .exec = cmd_services_call},
    {0},
};

const struct cmd services_commands[] = {
    {.name = "services",
     .synopsis = "COMMAND",
     .summary = "register and call services of applications",
     .help =
         "A service is a local HTTP server that is registered under a name.\n"
         "Programs on full members call it over the connections of the "
         "cluster.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = services_subcommands},
    {0},
};
