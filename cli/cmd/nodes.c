/* firn nodes: the members of the cluster and their state. */
#include "cli/cmd/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/labels.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

#define WIDE_COLUMNS 100
#define NAMES_MAX 4 /* in the summary */

/* ---- the state of a member ----------------------------------------------*/

bool nodes_is_offline(const json_t *member)
{
    return strcmp(api_str(member, "state"), "offline") == 0;
}

const char *nodes_role(const json_t *member)
{
    const char *role = api_str(member, "role");

    if (!api_flag(member, "consumer"))
        return role;
    return strcmp(role, "ephemeral") == 0 ? "ephemeral consumer" : "consumer";
}

bool nodes_is_stalled(const json_t *member)
{
    return strcmp(api_str(member, "storage_problem"), "stalled") == 0;
}

void nodes_format_state(const json_t *member, char out[static NODES_STATE_SIZE])
{
    const char *state = api_str(member, "state");
    uint64_t seen_ms, now_ms = clock_wall_ms();
    char age[HUMAN_SIZE];

    if (api_flag(member, "state_unknown"))
        state = "unknown";
    if (!when_parse(api_str(member, "last_seen"), &seen_ms)) {
        snprintf(out, NODES_STATE_SIZE, "%s", state);
        return;
    }
    human_age(now_ms > seen_ms ? (now_ms - seen_ms) / 1000 : 0, age);
    snprintf(out, NODES_STATE_SIZE, "%.20s, %s%s ago", state,
             term_width() >= WIDE_COLUMNS ? "last seen " : "", age);
}

size_t nodes_name_offline(const json_t *items,
                          char out[static NODES_NAMES_SIZE])
{
    size_t i, offline = 0, len = 0;
    const json_t *node;

    out[0] = '\0';
    json_array_foreach(items, i, node)
    {
        const char *name = api_str(node, "name");

        if (nodes_is_offline(node) && !api_flag(node, "state_unknown") &&
            offline++ < NAMES_MAX)
            len += (size_t)snprintf(out + len, NODES_NAMES_SIZE - len,
                                    "%s%.64s", offline > 1 ? ", " : "",
                                    *name != '\0' ? name : api_str(node, "id"));
    }
    if (offline > NAMES_MAX)
        snprintf(out + len, NODES_NAMES_SIZE - len, " and %zu more",
                 offline - NAMES_MAX);
    return offline;
}

void nodes_print_summary(const json_t *items)
{
    char names[NODES_NAMES_SIZE];
    size_t i, offline = nodes_name_offline(items, names), draining = 0,
              unknown = 0;
    const json_t *node;

    json_array_foreach(items, i, node)
    {
        draining += strcmp(api_str(node, "state"), "draining") == 0;
        unknown += api_flag(node, "state_unknown");
    }
    printf("%zu online", json_array_size(items) - offline - draining - unknown);
    if (unknown > 0)
        printf(", %zu unknown", unknown);
    if (draining > 0)
        printf(", %zu draining", draining);
    if (offline > 0)
        printf(", %zu offline: ", offline);
    term_line(stdout, names);
}

/* ---- the table ----------------------------------------------------------*/

/* Offline nodes come last, where they stay visible below a long list. */
static int compare_nodes(const void *a, const void *b)
{
    const json_t *x = *(const json_t *const *)a, *y = *(const json_t *const *)b;
    int order = (int)nodes_is_offline(x) - (int)nodes_is_offline(y);

    if (order == 0)
        order = strverscmp(api_str(x, "name"), api_str(y, "name"));
    return order != 0 ? order : strcmp(api_str(x, "id"), api_str(y, "id"));
}

/* --node needs the id of a node whose name is missing or not unique. */
static void put_name(struct table *t, const json_t *node, const json_t *items)
{
    const char *name = api_str(node, "name");
    const json_t *other;
    size_t i, uses = 0;

    json_array_foreach(items, i, other)
    {
        uses += strcmp(api_str(other, "name"), name) == 0;
    }
    if (*name == '\0')
        table_cellf(t, "%.10s", api_str(node, "id"));
    else if (uses > 1)
        table_cellf(t, "%s %.10s", name, api_str(node, "id"));
    else
        table_cell(t, name);
}

static void put_labels(struct table *t, json_t *labels)
{
    char text[512] = "";
    const char *key;
    json_t *value;

    json_object_foreach(labels, key, value)
    {
        size_t len = strlen(text);

        snprintf(text + len, sizeof text - len, "%s%s=%s", len > 0 ? "," : "",
                 key, api_str(labels, key));
    }
    table_cell(t, *text != '\0' ? text : "-");
}

static void put_node(struct table *t, const json_t *node, const json_t *items)
{
    char state[NODES_STATE_SIZE], free_bytes[HUMAN_SIZE] = "";

    nodes_format_state(node, state);
    if (json_is_integer(json_object_get(node, "free_bytes")))
        human_size(api_u64(node, "free_bytes", 0), free_bytes);
    put_name(t, node, items);
    table_cell(t, state);
    table_cell(t, nodes_role(node));
    table_cell(t, api_str(node, "address"));
    table_cell(t, api_str(node, "version"));
    table_cell(t, t->is_tty && nodes_is_stalled(node) ? "stalled" : free_bytes);
    if (t->is_tty && api_flag(node, "labels_unknown"))
        table_cell(t, "unknown");
    else
        put_labels(t, json_object_get(node, "labels"));
}

/* `arg` is the array of members. The address of a member behind an iroh relay is unreachable. */
static enum err replace_relayed_address(const json_t *peer, void *arg)
{
    json_t *items = arg, *node;
    size_t i;

    if (strcmp(api_str(json_object_get(peer, "path"), "kind"), "iroh") != 0)
        return ERR_OK;
    json_array_foreach(items, i, node)
    {
        if (strcmp(api_str(node, "id"), api_str(peer, "id")) == 0)
            json_object_set_new(node, "address", json_string("iroh relay"));
    }
    return ERR_OK;
}

static enum err print_table(struct cli *c, json_t *items)
{
    static const struct table_column columns[] = {
        {"NAME"},
        {"STATE"},
        {"ROLE", .spare = 1},
        {"ADDRESS", .spare = 3},
        {"VERSION", .spare = 4},
        {"FREE", .is_right = true, .spare = 2},
        {"LABELS"}};
    size_t len = json_array_size(items);
    const json_t **sorted = calloc(len + 1, sizeof(json_t *));
    table_auto_t t = {0};
    enum err e;

    if (sorted == NULL)
        return ERR_NOMEM;
    (void)pages_hint_all(c, "/api/v1/peers", replace_relayed_address, items);
    for (size_t i = 0; i < len; i++)
        sorted[i] = json_array_get(items, i);
    qsort(sorted, len, sizeof(json_t *), compare_nodes);
    table_init(&t, columns, sizeof columns / sizeof *columns, true, stdout);
    for (size_t i = 0; i < len; i++)
        put_node(&t, sorted[i], items);
    e = table_print(&t);
    free(sorted);
    if (e == ERR_OK && len > 1)
        nodes_print_summary(items);
    fflush(stdout);
    labels_warn_case(items);
    return e;
}

/* ---- the command --------------------------------------------------------*/

static void print_lines(const struct cli *c, const json_t *items)
{
    const json_t *node;
    size_t i;

    json_array_foreach(items, i, node)
    {
        char name[300];

        term_clean(api_str(node, "name"), name, sizeof name);
        if (c->quiet)
            puts(name);
        else
            printf("%-20s %s%s\n", name, api_str(node, "id"),
                   json_is_false(json_object_get(node, "connected"))
                       ? "  no contact"
                       : "");
    }
}

static enum err cmd_nodes(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    json_auto_t *doc = NULL;
    enum err e = api_call(c, "GET", "/api/v1/nodes", NULL, &doc, em);
    json_t *items = json_object_get(doc, "items");

    if (e == ERR_OK && c->json)
        e = cli_print_items(items);
    else if (e == ERR_OK && !c->quiet && term_is_tty(stdout))
        e = print_table(c, items);
    else if (e == ERR_OK)
        print_lines(c, items);
    return e;
}

/* ---- options and help ---- */

const struct cmd nodes_commands[] = {
    {.name = "nodes",
     .synopsis = "",
     .summary = "list the nodes of the cluster and their state",
     .help =
         "List each node of the cluster with its state, role, address,\n"
         "version, free space and labels. A narrow terminal omits columns;\n"
         "--json has all of them. In a pipe, each line has the name and id of\n"
         "a node, this node first, and \"no contact\" if the node is offline.\n"
         "\n"
         "If you add --node NAME to a command, the local node forwards that\n"
         "command to the node NAME:\n"
         "\n"
         "  sudo firn --node atlas ls\n"
         "  sudo firn --node atlas get disk.qcow2 -o disk.qcow2\n"
         "\n"
         "Forwarding requires root, the account that runs the node, or a\n"
         "login. Tokens cannot be managed through --node.",
     .exec = cmd_nodes},
    {0},
};
