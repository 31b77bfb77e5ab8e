/* firn topology: the graph of all nodes, as tables or in the language of
 * Graphviz. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

/* ---- tables ---- */

static const struct table_column node_columns[] = {
    {"NODE", false, 0},    {"ID", false, 0}, {"STATE", false, 0},
    {"VERSION", false, 2}, {"UP", true, 0},  {"BLOBS", true, 1},
    {"BYTES", true, 0},
};

static const struct table_column link_columns[] = {
    {"LINK", false, 0}, {"", false, 0},      {"RTT", true, 0},
    {"LOSS", true, 0},  {"IN", true, 0},     {"OUT", true, 1},
    {"PATH", false, 2}, {"SINCE", false, 0},
};

/* The rates of links are older than the flows, and would contradict them. */
static const struct table_column rateless_columns[] = {
    {"LINK", false, 0}, {"", false, 0},     {"RTT", true, 0},
    {"LOSS", true, 0},  {"PATH", false, 2}, {"SINCE", false, 0},
};

static const struct table_column flow_columns[] = {
    {"SENDER", false, 0},
    {"RECEIVER", false, 0},
    {"RATE", true, 0},
};

enum {
    NODE_COLUMNS = sizeof node_columns / sizeof *node_columns,
    LINK_COLUMNS = sizeof link_columns / sizeof *link_columns,
    RATELESS_COLUMNS = sizeof rateless_columns / sizeof *rateless_columns,
    FLOW_COLUMNS = sizeof flow_columns / sizeof *flow_columns,
};

/* A state in words. */
static const struct {
    const char *state, *words;
} states[] = {
    {"self", "this node"},
    {"connected", "connected to us"},
    {"reachable", "connected to others"},
    {"lost", "lost"},
};

static const char *state_words(const char *state)
{
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        if (strcmp(states[i].state, state) == 0)
            return states[i].words;
    }
    return state;
}

static void put_node_row(struct table *t, const json_t *v)
{
    const char *name = api_str(v, "name"), *version = api_str(v, "version");
    char id[PEER_SHORT_SIZE], up[HUMAN_SIZE] = "-", bytes[HUMAN_SIZE];

    peer_short_id(api_str(v, "id"), id);
    if (json_is_integer(json_object_get(v, "uptime_s")))
        human_duration(api_u64(v, "uptime_s", 0), up);
    human_size(api_u64(v, "bytes", 0), bytes);
    table_cell(t, *name != '\0' ? name : "-");
    table_cell(t, id);
    table_cell(t, state_words(api_str(v, "state")));
    table_cell(t, *version != '\0' ? version : "-");
    table_cell(t, up);
    if (json_is_integer(json_object_get(v, "blobs"))) {
        table_cellf(t, "%" PRIu64, api_u64(v, "blobs", 0));
        table_cell(t, bytes);
    } else {
        table_cell(t, "-");
        table_cell(t, "-");
    }
}

/* A number as the node gave it; nothing when it gave none. */
static void put_number(struct table *t, const json_t *v, const char *key)
{
    const json_t *n = json_object_get(v, key);

    if (json_is_number(n))
        table_cellf(t, "%.15g", json_number_value(n));
    else
        table_cell(t, "");
}

static void put_node_fields(struct table *t, const json_t *v)
{
    table_cell(t, "node");
    table_cell(t, api_str(v, "name"));
    table_cell(t, api_str(v, "id"));
    table_cell(t, api_str(v, "state"));
    table_cell(t, api_str(v, "version"));
    put_number(t, v, "uptime_s");
    put_number(t, v, "blobs");
    put_number(t, v, "bytes");
}

/* The name behind an id, else the short id. */
static void put_end(struct table *t, const json_t *names, const char *id)
{
    const char *name = api_str(names, id);
    char short_id[PEER_SHORT_SIZE];

    peer_short_id(id, short_id);
    table_cell(t, *name != '\0' ? name : short_id);
}

static void put_rate(struct table *t, const json_t *v, const char *key)
{
    char text[HUMAN_SIZE];

    human_rate(api_u64(v, key, 0), text);
    table_cell(t, text);
}

static void put_link_row(struct table *t, const json_t *v, const json_t *names)
{
    const json_t *rtt = json_object_get(v, "rtt_ms");
    const json_t *loss = json_object_get(v, "loss");
    char text[32], since[HUMAN_SIZE];

    put_end(t, names, api_str(v, "from"));
    put_end(t, names, api_str(v, "to"));
    peer_rtt_text(json_is_number(rtt) ? json_number_value(rtt) : -1, text,
                  sizeof text);
    table_cell(t, text);
    if (json_is_number(loss))
        table_cellf(t, "%.1f%%", json_number_value(loss) * 100);
    else
        table_cell(t, "-");
    if (t->columns_len == LINK_COLUMNS) {
        put_rate(t, v, "rx_bps");
        put_rate(t, v, "tx_bps");
    }
    table_cell(t, api_str(v, "path"));
    when_ago(api_str(v, "since"), since);
    table_cell(t, since);
}

static void put_link_fields(struct table *t, const json_t *v)
{
    table_cell(t, "link");
    table_cell(t, api_str(v, "from"));
    table_cell(t, api_str(v, "to"));
    put_number(t, v, "rtt_ms");
    put_number(t, v, "loss");
    put_number(t, v, "rx_bps");
    put_number(t, v, "tx_bps");
    table_cell(t, api_str(v, "path"));
    table_cell(t, api_str(v, "since"));
}

/* Names by id, for the ends of links; NULL: out of memory. */
static json_t *names_by_id(const json_t *nodes)
{
    json_t *names = json_object();
    const json_t *v;
    size_t i;

    json_array_foreach(nodes, i, v)
    {
        if (json_object_set_new(names, api_str(v, "id"),
                                json_string(api_str(v, "name"))) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

static enum err print_nodes(const json_t *nodes, bool is_tty)
{
    const json_t *v;
    table_auto_t t = {0};
    size_t i;

    /* For scripts a line says first what it is about. */
    table_init(&t, node_columns, is_tty ? NODE_COLUMNS : NODE_COLUMNS + 1,
               is_tty, stdout);
    json_array_foreach(nodes, i, v)
    {
        if (is_tty)
            put_node_row(&t, v);
        else
            put_node_fields(&t, v);
    }
    return table_print(&t);
}

static enum err print_links(const json_t *links, const json_t *names,
                            bool is_tty, bool shows_flows)
{
    const json_t *v;
    table_auto_t t = {0};
    size_t i;

    if (shows_flows)
        table_init(&t, rateless_columns, RATELESS_COLUMNS, true, stdout);
    else
        table_init(&t, link_columns, is_tty ? LINK_COLUMNS : LINK_COLUMNS + 1,
                   is_tty, stdout);
    json_array_foreach(links, i, v)
    {
        if (is_tty)
            put_link_row(&t, v, names);
        else
            put_link_fields(&t, v);
    }
    if (is_tty && table_rows(&t) > 0)
        putchar('\n');
    return table_print(&t);
}

static enum err print_flows(const json_t *flows, const json_t *names)
{
    const json_t *v;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, flow_columns, FLOW_COLUMNS, true, stdout);
    json_array_foreach(flows, i, v)
    {
        put_end(&t, names, api_str(v, "from"));
        put_end(&t, names, api_str(v, "to"));
        put_rate(&t, v, "bps");
    }
    puts("\nContent in transit, also between nodes without a link:");
    return table_print(&t);
}

static enum err print_tables(struct cli *c, const json_t *v)
{
    const json_t *nodes = json_object_get(v, "nodes");
    const json_t *links = json_object_get(v, "links");
    const json_t *flows = json_object_get(v, "flows");
    json_auto_t *names = names_by_id(nodes);
    bool is_tty = term_is_tty(stdout);
    bool shows_flows = is_tty && json_array_size(flows) > 0;
    enum err e = ERR_NOMEM;

    if (names == NULL)
        return e;
    e = print_nodes(nodes, is_tty);
    if (e == ERR_OK)
        e = print_links(links, names, is_tty, shows_flows);
    if (e == ERR_OK && shows_flows)
        e = print_flows(flows, names);
    if (e == ERR_OK && is_tty)
        cli_note(c, "%zu node%s, %zu link%s", json_array_size(nodes),
                 json_array_size(nodes) == 1 ? "" : "s", json_array_size(links),
                 json_array_size(links) == 1 ? "" : "s");
    return e;
}

static void print_ids(const json_t *nodes)
{
    const json_t *v;
    size_t i;

    json_array_foreach(nodes, i, v)
    {
        term_line(stdout, api_str(v, "id"));
    }
}

/* ---- Graphviz ---- */

/* Every word is quoted. Inside quotes Graphviz reads \" as a quote, \ and a
 * letter in a label as a command, and &name; as a character, so a text that
 * someone else chose has all three neutralised, after control characters
 * (table.h). */
enum { WORD_MAX = 512 };

static void put_escaped(FILE *f, const char *text)
{
    char clean[WORD_MAX];

    term_clean(text, clean, sizeof clean);
    for (const char *p = clean; *p != '\0'; p++) {
        if (*p == '"')
            fputs("\\\"", f);
        else if (*p == '\\')
            fputs("\\\\", f);
        else if (*p == '&')
            fputs("&amp;", f);
        else
            fputc(*p, f);
    }
}

static void put_quoted(FILE *f, const char *text)
{
    fputc('"', f);
    put_escaped(f, text);
    fputc('"', f);
}

/* How a node's state is drawn. */
static const char *style_of(const char *state)
{
    if (strcmp(state, "self") == 0)
        return "bold";
    return strcmp(state, "lost") == 0 ? "dashed" : "solid";
}

static void put_node(FILE *f, const json_t *v)
{
    const char *name = api_str(v, "name"), *state = api_str(v, "state");
    char id[PEER_SHORT_SIZE];

    peer_short_id(api_str(v, "id"), id);
    fputs("  ", f);
    put_quoted(f, api_str(v, "id"));
    fputs(" [label=\"", f);
    if (*name != '\0') {
        put_escaped(f, name);
        fputs("\\n", f);
    }
    put_escaped(f, id);
    fputs("\\n", f);
    put_escaped(f, state);
    fprintf(f, "\" style=%s];\n", style_of(state));
}

static void put_link(FILE *f, const json_t *v)
{
    const json_t *rtt = json_object_get(v, "rtt_ms");
    char text[32];

    fputs("  ", f);
    put_quoted(f, api_str(v, "from"));
    fputs(" -- ", f);
    put_quoted(f, api_str(v, "to"));
    if (json_is_number(rtt)) {
        peer_rtt_text(json_number_value(rtt), text, sizeof text);
        fprintf(f, " [label=\"%s\"]", text);
    }
    fputs(";\n", f);
}

/* The answer of GET /topology as `graph firn {...}`: a vertex for each node,
 * labelled with its name and state, an edge for each link, labelled with its
 * round trip time. Names cannot break out of their quotes. ERR_IO */

static enum err dot_print(FILE *f, const json_t *topology)
{
    const json_t *v;
    size_t i;

    fputs("graph firn {\n  node [shape=box];\n", f);
    json_array_foreach(json_object_get(topology, "nodes"), i, v)
    {
        put_node(f, v);
    }
    json_array_foreach(json_object_get(topology, "links"), i, v)
    {
        put_link(f, v);
    }
    fputs("}\n", f);
    return ferror(f) ? ERR_IO : ERR_OK;
}

/* ---- the command ---- */

static enum err cmd_topology(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    json_auto_t *v = NULL;
    bool shows_flows =
        !opts_has(o, "dot") && (c->json || (!c->quiet && term_is_tty(stdout)));
    enum err e = shows_flows
                     ? api_call(c, "GET", "/api/v1/topology", NULL, &v, em)
                     : peer_read_graph(c, &v, em);

    if (e != ERR_OK)
        return e;
    if (opts_has(o, "dot"))
        e = dot_print(stdout, v);
    else if (c->json)
        e = cli_print_json(v);
    else if (c->quiet)
        print_ids(json_object_get(v, "nodes"));
    else
        e = print_tables(c, v);
    return e;
}

/* ---- options and help ---- */

static const struct opt topology_options[] = {
    {"dot", 0, NULL, OPT_NOTHING, "print the graph for Graphviz"},
    {0},
};

const struct cmd topology_commands[] = {
    {.name = "topology",
     .synopsis = "",
     .summary = "show all nodes and the links between them",
     .help =
         "Show the network as this node knows it: first the nodes, then the\n"
         "links. The incoming and outgoing rates of a link are measured by\n"
         "the first of the two nodes listed. A terminal and --json also show\n"
         "which nodes are sending content to each other; a terminal then "
         "omits\n"
         "the rates of the links, which are less recent.\n"
         "\n"
         "In a pipe, fields are separated by tabs. A node line has \"node\",\n"
         "name, id, state, version, uptime in seconds, blobs and bytes. A\n"
         "link line has \"link\", two ids, round-trip time in milliseconds,\n"
         "loss, incoming and outgoing bytes per second, path and start "
         "time.\n"
         "\n"
         "  firn topology --dot | dot -Tsvg > firn.svg",
     .options = topology_options,
     .exec = cmd_topology},
    {0},
};
