/* firn logs and firn diag: the node's log and its diagnostic report. */
#include "cli/cmd/diag.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/client/problems.h"
#include "cli/client/watch.h"
#include "cli/cmd/cmd.h"
#include "cli/util/output.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

enum { LOGS_LINES_MAX = 1000 }; /* in one response */
enum { LINES = 100, MERGE_INTERVAL_MS = 1000, CLOCK_SKEW_MS = 5000 };
#define UNREACHABLE "the node cannot be reached; "

/* ---- firn logs ----------------------------------------------------------*/

/* Prints log lines in the node's format, escaped for a terminal. With --all,
 * each item has a field `node`. */
static enum err print_log(const struct cli *c, const json_t *items)
{
    const json_t *line;
    size_t i;

    if (c->json) {
        enum err e = cli_print_items(items);

        return e == ERR_OK ? output_flush() : e;
    }
    json_array_foreach(items, i, line)
    {
        if (json_object_get(line, "node") != NULL) {
            term_put(stdout, api_str(line, "node"));
            putchar(' ');
        }
        printf("%s %-5s %s: ", api_str(line, "time"), api_str(line, "level"),
               api_str(line, "subject"));
        term_line(stdout, api_str(line, "text"));
    }
    return output_flush();
}

static void note_shipped(const struct cli *c, const json_t *about,
                         const char *state)
{
    const char *name = api_str(about, "name");
    const json_t *holder;
    char holders[512] = "", age[HUMAN_SIZE];
    uint64_t last_ms, now_ms = clock_wall_ms();
    size_t i;

    json_array_foreach(json_object_get(about, "holders"), i, holder)
        snprintf(holders + strlen(holders), sizeof holders - strlen(holders),
                 "%s%s", i > 0 ? ", " : "", api_str(holder, "name"));
    if (!when_parse(api_str(about, "last_line"), &last_ms)) {
        cli_note(c, "%s: %s%s", name, state,
                 *holders != '\0'
                     ? "it has shipped no lines of this log (by default, a "
                       "node ships only warnings, errors and audit lines)"
                     : "no online member holds lines of this node");
        return;
    }
    if (last_ms > now_ms + CLOCK_SKEW_MS) {
        human_age((last_ms - now_ms) / 1000, age);
        cli_note(c,
                 "%s: %sits last shipped line is dated %s in the future, so a "
                 "clock is wrong (held by %s)",
                 name, state, age, holders);
        return;
    }
    human_age(now_ms > last_ms ? (now_ms - last_ms) / 1000 : 0, age);
    cli_note(c, "%s: %sits last shipped line is %s old (held by %s)", name,
             state, age, holders);
}

void logs_note_shipped(const struct cli *c, const json_t *response,
                       const char *state)
{
    note_shipped(c, json_object_get(response, "shipped"), state);
}

static void warn_of_gap(const json_t *response)
{
    if (api_flag(response, "lost"))
        cli_warn("some lines are missing, because the node logged faster "
                 "than they were read");
}

/* Reads the lines after `*since`, or the latest `lines` lines if `*since` is
 * 0, and advances `*since`. Unless `w` is NULL, the request is a long
 * poll. Unless `lost_node` is NULL, the lines are those that it has shipped; ERR_NOT_FOUND if
 * no member holds anything of that node. */
static enum err logs_request(struct cli *c, const struct opts *o,
                             unsigned lines, const char *lost_node,
                             struct watch *w, uint64_t *since, json_t **items,
                             struct errmsg *em)
{
    char limit[16], after[24];
    json_auto_t *doc = NULL;
    path_auto_t p = {0};
    enum err e;

    snprintf(limit, sizeof limit, "%u", lines);
    snprintf(after, sizeof after, "%" PRIu64, *since);
    path_start(&p, "/api/v1/logs");
    path_query(&p, "limit", limit);
    path_query(&p, "level", opts_value(o, "level"));
    path_query(&p, "since", after);
    path_query(&p, "node", lost_node);
    e = w != NULL ? watch_poll(w, &p, &doc, em)
                  : api_call(c, "GET", path_text(&p), NULL, &doc, em);
    if (e == ERR_OK && lost_node != NULL &&
        json_array_size(
            json_object_get(json_object_get(doc, "shipped"), "holders")) == 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK) {
        *since = api_u64(doc, "next", *since);
        warn_of_gap(doc);
        if (lost_node != NULL)
            logs_note_shipped(c, doc, UNREACHABLE);
        *items = json_incref(json_object_get(doc, "items"));
    }
    return e;
}

static enum err read_log(struct cli *c, const struct opts *o, unsigned lines,
                         struct watch *w, uint64_t *since, struct errmsg *em)
{
    json_auto_t *items = NULL;
    enum err e = logs_request(c, o, lines, NULL, w, since, &items, em);

    if (e == ERR_OK)
        e = print_log(c, items);
    return e;
}

/* For a --node that is dead or removed. On failure the caller keeps its first error. */
static bool hint_shipped_log(struct cli *c, const struct opts *o,
                             unsigned lines, uint64_t *since)
{
    struct errmsg ignored = {0};
    json_auto_t *items = NULL;
    enum err e = http_choose_node(c->http, NULL);

    if (e == ERR_OK)
        e = logs_request(c, o, lines, c->node, NULL, since, &items, &ignored);
    if (e == ERR_OK)
        e = print_log(c, items);
    return http_choose_node(c->http, c->node) == ERR_OK && e == ERR_OK;
}

/* Did the latest request fail because it could not be forwarded to its node? */
static bool logs_is_node_lost(const struct cli *c)
{
    return strcmp(c->problem, "node_unreachable") == 0 ||
           strcmp(c->problem, "node_not_found") == 0 ||
           strcmp(c->problem, "node_refused") == 0;
}

/* Runs until Ctrl-C, and retries while the node is unreachable. */
static enum err follow_log(struct cli *c, const struct opts *o, uint64_t since,
                           struct errmsg *em)
{
    struct watch w = {.c = c, .is_endless = true};
    enum err e;

    do
        e = read_log(c, o, LOGS_LINES_MAX, &w, &since, em);
    while (watch_next(&w, &e, em));
    return e;
}

/* ---- firn logs --all ------------------------------------------------------*/

/* Adds the node to `current`. Returns false if the previous response, whose nodes are in `noted`,
 * had this node too. */
static bool needs_note(const json_t *node, const json_t *noted, json_t *current)
{
    json_object_set_new(current, api_str(node, "id"), json_true());
    return json_object_get(noted, api_str(node, "id")) == NULL;
}

/* Names the nodes whose lines are missing or only shipped, once for each outage. */
static void note_nodes(const struct cli *c, const json_t *doc, json_t **noted)
{
    json_t *current = json_object();
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(doc, "shipped_nodes"), i, node)
    {
        if (needs_note(node, *noted, current))
            note_shipped(c, node, UNREACHABLE);
    }
    json_array_foreach(json_object_get(doc, "missing_nodes"), i, node)
    {
        if (needs_note(node, *noted, current))
            cli_note(c, "%s: %s", api_str(node, "name"),
                     api_str(node, "detail"));
    }
    json_decref(*noted);
    *noted = current;
}

/* Replaces `*doc` by the page that follows it. The first page starts with the latest `lines` lines
 * of each node. */
static enum err request_all(struct cli *c, const struct opts *o, unsigned lines,
                            json_t **doc, struct errmsg *em)
{
    json_t *page = NULL;
    char limit[16], tail[16];
    path_auto_t p = {0};
    enum err e;

    snprintf(limit, sizeof limit, "%d", LOGS_LINES_MAX);
    snprintf(tail, sizeof tail, "%u", lines);
    path_start(&p, "/api/v1/logs");
    path_query(&p, "all", "true");
    path_query(&p, "limit", limit);
    path_query(&p, "level", opts_value(o, "level"));
    if (*doc == NULL)
        path_query(&p, "tail", tail);
    else
        path_query(&p, "cursor", api_str(*doc, "next_cursor"));
    e = api_call(c, "GET", path_text(&p), NULL, &page, em);
    if (e == ERR_OK) {
        json_decref(*doc);
        *doc = page;
    }
    return e;
}

/* Prints the lines of all members, merged by time. With --follow, a node that
 * restarts or is busy is retried. */
static enum err read_all(struct cli *c, const struct opts *o, unsigned lines,
                         struct errmsg *em)
{
    bool follows = opts_has(o, "follow"), has_more;
    struct watch w = {
        .c = c, .is_endless = follows, .needs_first_response = true};
    json_auto_t *doc = NULL, *noted = NULL;
    enum err e = http_choose_node(c->http, NULL);

    if (e != ERR_OK)
        return e;
    do {
        has_more = false;
        e = request_all(c, o, lines, &doc, em);
        if (e == ERR_OK) {
            const json_t *items = json_object_get(doc, "items");

            has_more = json_array_size(items) == LOGS_LINES_MAX;
            warn_of_gap(doc);
            note_nodes(c, doc, &noted);
            e = print_log(c, items);
        }
        w.interval_ms = has_more ? 0 : MERGE_INTERVAL_MS;
    } while ((follows || has_more) && watch_next(&w, &e, em));
    return e;
}

static enum err cmd_logs(struct cli *c, const struct opts *o, struct errmsg *em)
{
    unsigned lines = opts_has(o, "follow") ? 10 : LINES;
    uint64_t since = 0;
    enum err e = opts_number(o, "lines", &lines, em);

    if (e == ERR_OK && opts_has(o, "all"))
        return read_all(c, o, lines, em);

    if (e == ERR_OK)
        e = read_log(c, o, lines, NULL, &since, em);
    if (e != ERR_OK && c->node != NULL && logs_is_node_lost(c) &&
        hint_shipped_log(c, o, lines, &since)) {
        *em = (struct errmsg){0};
        e = ERR_OK;
    }
    if (e == ERR_OK && opts_has(o, "follow"))
        e = follow_log(c, o, since, em);
    return e;
}

/* ---- firn diag ----------------------------------------------------------*/

static enum err cmd_diag(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *report = NULL;
    enum err e = api_call(c, "GET", "/api/v1/diag", NULL, &report, em);

    if (e == ERR_OK && c->json)
        e = cli_print_json(report);
    else if (e == ERR_OK &&
             (json_dumpf(report, stdout, JSON_INDENT(2) | JSON_ENSURE_ASCII) !=
                  0 ||
              putchar('\n') == EOF))
        e = ERR_IO;
    return e == ERR_OK ? output_flush() : e;
}

/* ---- options and help ---- */

static const struct opt logs_options[] = {
    {"all", 'a', NULL, OPT_NOTHING, "merge the logs of all nodes"},
    {"follow", 'f', NULL, OPT_NOTHING, "keep printing new lines"},
    {"level", 'l', "LEVEL", OPT_NOTHING,
     "minimum level: debug, info, warn or error"},
    {"lines", 'n', "N", OPT_NOTHING,
     "lines of each node (default 100, at most 1000)"},
    {0},
};

const struct cmd diag_commands[] = {
    {.name = "diag",
     .synopsis = "",
     .summary = "print a diagnostic report",
     .help =
         "Print the state of the node as one JSON document: versions,\n"
         "settings, health, peers, storage, metrics and recent warnings. The\n"
         "report contains no passwords, tokens or secret keys, but it does\n"
         "contain the names and addresses of nodes.\n"
         "\n"
         "  firn diag > report.json",
     .exec = cmd_diag},
    {.name = "logs",
     .synopsis = "",
     .summary = "print the latest lines of the node's log",
     .help = "Print log lines, oldest first, including those from before a\n"
             "restart. With --all, the logs of all nodes of the cluster are\n"
             "merged by time; this requires a login (`firn login`).\n"
             "\n"
             "If a node is offline, --all and --node print the lines that it\n"
             "shipped to other members: by default its warnings and errors.\n"
             "--node also accepts a node that was removed.",
     .options = logs_options,
     .exec = cmd_logs},
    {0},
};
