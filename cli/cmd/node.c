/* firn node and firn version. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

/* ---- firn node ---- */

enum { RELAYS_SHOWN = 3 };

static void print_field(const char *name, const char *value)
{
    printf("%-10s", name);
    term_line(stdout, value);
}

static void print_addresses(const char *name, const json_t *list)
{
    size_t i;
    const json_t *v;

    json_array_foreach(list, i, v)
    {
        if (json_is_string(v))
            print_field(i == 0 ? name : "", json_string_value(v));
    }
}

/* The list begins with the candidates in use, all of which are printed. */
static void print_relays(const json_t *list)
{
    char label[PEER_LABEL_SIZE], text[PEER_LABEL_SIZE + 32];
    size_t i;
    const json_t *v;

    json_array_foreach(list, i, v)
    {
        struct peer_view p = {.id = api_str(v, "id"),
                              .name = api_str(v, "name")};
        bool is_used = strcmp(api_str(v, "state"), "in_use") == 0;

        if (!is_used && i >= RELAYS_SHOWN)
            break;
        peer_label(&p, label);
        snprintf(text, sizeof text, "%s, %s", label,
                 is_used ? "in use" : "standby");
        print_field(i == 0 ? "relays" : "", text);
    }
}

/* Prints only problems. */
static void print_p2p(const json_t *p2p)
{
    const char *state = api_str(p2p, "state");

    if (strcmp(state, "running") != 0)
        print_field("p2p", state);
    if (*api_str(p2p, "error") != '\0')
        print_field("", api_str(p2p, "error"));
    print_addresses("not bound", json_object_get(p2p, "not_bound"));
}

static void print_peers(const json_t *peers)
{
    char text[64];

    snprintf(text, sizeof text, "%" PRIu64 " connected, %" PRIu64 " known",
             api_u64(peers, "connected", 0), api_u64(peers, "known", 0));
    print_field("peers", text);
}

static void print_node(const json_t *node)
{
    char up[HUMAN_SIZE];

    human_duration(api_u64(node, "uptime_s", 0), up);
    print_field("name", api_str(node, "name"));
    print_field("id", api_str(node, "id"));
    print_field("version", api_str(node, "version"));
    print_field("state", api_str(node, "state"));
    print_field("up", up);
    print_field("http", api_str(node, "http"));
    print_addresses("listens", json_object_get(node, "addresses"));
    print_addresses("seen at", json_object_get(node, "observed_addresses"));
    print_relays(json_object_get(node, "relay_candidates"));
    print_p2p(json_object_get(node, "p2p"));
    print_peers(json_object_get(node, "peers"));
    print_field("data", api_str(node, "data_dir"));
    print_field("ticket", api_str(node, "ticket"));
}

static enum err cmd_node(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *node = NULL;
    enum err e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);

    if (e != ERR_OK)
        return e;
    if (c->json)
        e = cli_print_json(node);
    else if (c->quiet)
        printf("%s\n", api_str(node, "id"));
    else
        print_node(node);
    return e;
}

/* ---- firn version ---- */

/* `*out` stays NULL if no node responds. That is not an error, because the client's version can
 * still be printed. It is an error if --node names a node that cannot be called. */
static enum err read_node_version(struct cli *c, json_t **out,
                                  struct errmsg *em)
{
    enum err e = api_call(c, "GET", "/version", NULL, out, em);

    return http_is_forwarded(c->http) && e != ERR_UNREACHABLE &&
                   e != ERR_TIMEOUT
               ? e
               : ERR_OK;
}

static enum err cmd_version(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    json_t *node = NULL, *both;
    enum err e = read_node_version(c, &node, em);
    const char *version = api_str(node, "version");

    if (e != ERR_OK)
        return e;
    if (c->json) {
        both = json_pack("{s:s, s:s?}", "firn", FIRN_VERSION, "firnd",
                         *version != '\0' ? version : NULL);
        e = both == NULL ? ERR_NOMEM : cli_print_json(both);
        json_decref(both);
    } else {
        puts("firn " FIRN_VERSION);
        if (*version != '\0' && !c->quiet) {
            fputs("firnd ", stdout);
            term_line(stdout, version);
        }
    }
    json_decref(node);
    return e;
}

/* ---- options and help ---- */

const struct cmd node_commands[] = {
    {.name = "node",
     .synopsis = "",
     .summary = "show the name, id and addresses of the node",
     .help =
         "Show the name, id, addresses and uptime of the node, and the ticket\n"
         "with which other nodes can connect to it.",
     .exec = cmd_node},
    {.name = "version",
     .synopsis = "",
     .summary = "print the versions of firn and of the node",
     .help =
         "Print the version of this program and, if the node responds, the\n"
         "version of the node.",
     .exec = cmd_version},
    {0},
};
