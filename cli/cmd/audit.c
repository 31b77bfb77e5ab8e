/* firn audit: who changed what on the node, and who was refused. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/client/watch.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/diag.h"
#include "cli/util/output.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

enum { LINES = 100, WAIT_MS = 1000 };

/* ---- a line -------------------------------------------------------------*/

/* A terminal shows local time. */
static void put_time(struct table *t, const char *text, bool is_tty)
{
    uint64_t ms = 0;
    char here[32];
    time_t s;
    struct tm tm;

    if (!is_tty || !when_parse(text, &ms)) {
        table_cell(t, text);
        return;
    }
    s = (time_t)(ms / 1000);
    strftime(here, sizeof here, "%Y-%m-%d %H:%M:%S", localtime_r(&s, &tm));
    table_cell(t, here);
}

/* The complete id of a peer would leave no room for the request on a terminal. */
static void put_who(struct table *t, const json_t *line)
{
    const char *name = api_str(line, "name");
    const char *who = *name != '\0' ? name : api_str(line, "by");

    if (t->is_tty && text_is_hash(who))
        table_cellf(t, "%.10s%s", who, t->mark);
    else
        table_cell(t, who);
}

static void put_what(struct table *t, const json_t *line)
{
    const char *verb = api_str(line, "method"), *why = api_str(line, "reason");
    const char *change = api_str(line, "change"),
               *object = api_str(line, "object");
    uint64_t count = api_u64(line, "count", 0);

    if (*verb == '\0')
        verb = api_str(line, "action");
    if (count > 0)
        table_cellf(t, "%s%s%" PRIu64 " times", verb, *verb ? " " : "", count);
    else if (t->is_tty && *change != '\0' && *why == '\0')
        table_cellf(t, "%s %s (%s%s%s)", verb, api_str(line, "target"), change,
                    *object ? " for " : "", object);
    else
        table_cellf(t, "%s %s%s%s", verb, api_str(line, "target"),
                    *why ? ": " : "", why);
}

/* Prints `list` in reverse, so that the newest line comes last. */
static enum err print_lines(const struct cli *c, const json_t *list,
                            bool is_tty)
{
    static const struct table_column columns[] = {
        {"TIME"}, {"WHO"}, {"FROM", .spare = 1}, {"STATUS"}, {"WHAT"}};
    table_auto_t t = {0};
    enum err e = ERR_OK;

    table_init(&t, columns, 5, is_tty, stdout);
    for (size_t i = json_array_size(list); i > 0 && e == ERR_OK; i--) {
        const json_t *line = json_array_get(list, i - 1);
        uint64_t status = api_u64(line, "status", 0);

        if (c->json) {
            e = cli_print_json(line);
            continue;
        }
        put_time(&t, api_str(line, "time"), term_is_tty(stdout));
        put_who(&t, line);
        table_cell(&t, api_str(line, "address"));
        if (status != 0)
            table_cellf(&t, "%" PRIu64, status);
        else
            table_cell(&t, "");
        put_what(&t, line);
    }
    if (e == ERR_OK)
        e = table_print(&t);
    return e == ERR_OK ? output_flush() : e;
}

/* ---- reading ------------------------------------------------------------*/

struct audit_lines {
    json_t *list; /* the newest first */
    size_t max;   /* 0: all */
};

static enum err take_line(const json_t *line, void *arg)
{
    struct audit_lines *l = arg;

    if (json_array_append(l->list, (json_t *)(uintptr_t)line) != 0)
        return ERR_NOMEM;
    /* ERR_EXISTS only ends the walk; it is not a failure. */
    return json_array_size(l->list) == l->max ? ERR_EXISTS : ERR_OK;
}

/* Read the lines that are newer than the one with the id `since`. */
static enum err read_lines(struct cli *c, const struct opts *o, uint64_t since,
                           struct audit_lines *l, struct errmsg *em)
{
    path_auto_t p = {0};
    char id[24];
    enum err e;

    snprintf(id, sizeof id, "%" PRIu64, since);
    path_start(&p, "/api/v1/audit");
    path_query(&p, "node", c->node);
    path_query(&p, "since", id);
    path_query(&p, "name", opts_value(o, "name"));
    path_query(&p, "address", opts_value(o, "from"));
    path_query(&p, "target", opts_value(o, "target"));
    path_query(&p, "refused", opts_has(o, "refused") ? "true" : NULL);
    e = pages_walk(c, &p, take_line, l, em);
    return e == ERR_EXISTS ? ERR_OK : e;
}

static enum err read_since(const struct opts *o, uint64_t *out,
                           struct errmsg *em)
{
    const char *text = opts_value(o, "since");
    char time[40];

    if (text == NULL)
        return ERR_OK;
    /* A date alone means its midnight in UTC. */
    snprintf(time, sizeof time, "%.11sT00:00:00Z", text);
    if (when_parse(text, out) || when_parse(time, out))
        return ERR_OK;
    err_set(em, "--since takes a time like 2026-11-20 or 2026-11-20T10:11:12Z, "
                "or Unix milliseconds");
    return ERR_INVALID;
}

/* Reads a page with only the newest line, ignoring filters. */
static enum err request_newest(struct cli *c, json_t **page, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/audit");
    path_query(&p, "limit", "1");
    path_query(&p, "node", c->node);
    return api_call(c, "GET", path_text(&p), NULL, page, em);
}

/* Reads the id of the newest line. An empty log leaves *out unchanged. */
static enum err read_newest(struct cli *c, uint64_t *out, struct errmsg *em)
{
    json_auto_t *page = NULL;
    enum err e = request_newest(c, &page, em);

    if (e == ERR_OK)
        *out = api_u64(json_array_get(json_object_get(page, "items"), 0), "id",
                       *out);
    return e;
}

/* A forwarded request never has the scope admin, so --node reads the lines that the node has
 * shipped. */
static enum err choose_shipped(struct cli *c, struct errmsg *em)
{
    json_auto_t *page = NULL;
    enum err e = http_choose_node(c->http, NULL);

    if (e == ERR_OK)
        e = request_newest(c, &page, em);
    if (e == ERR_OK)
        logs_note_shipped(c, page, "");
    return e;
}

/* ---- the command --------------------------------------------------------*/

/* Print the lines that are newer than `*since`, and set it to the newest one. */
static enum err print_new(struct cli *c, const struct opts *o, uint64_t *since,
                          struct errmsg *em)
{
    struct audit_lines l = {.list = json_array()};
    uint64_t newest = *since;
    enum err e = read_newest(c, &newest, em);

    if (e == ERR_OK && newest > *since)
        e = read_lines(c, o, *since, &l, em);
    if (e == ERR_OK) {
        *since = api_u64(json_array_get(l.list, 0), "id", newest);
        e = print_lines(c, l.list, false);
    }
    json_decref(l.list);
    return e;
}

/* Runs until Ctrl-C, and retries while the node is unreachable. */
static enum err follow(struct cli *c, const struct opts *o, uint64_t since,
                       struct errmsg *em)
{
    struct watch w = {.c = c, .interval_ms = WAIT_MS, .is_endless = true};
    enum err e = ERR_OK;

    while (watch_next(&w, &e, em))
        e = print_new(c, o, &since, em);
    return e;
}

static enum err cmd_audit(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    bool follows = opts_has(o, "follow");
    struct audit_lines l = {.list = json_array()};
    unsigned lines = follows ? 10 : LINES;
    uint64_t since = 0;
    enum err e = opts_number(o, "lines", &lines, em);

    if (e == ERR_OK)
        e = read_since(o, &since, em);
    if (e == ERR_OK && c->node != NULL)
        e = choose_shipped(c, em);
    l.max = opts_has(o, "since") && !opts_has(o, "lines") ? 0 : lines;
    if (e == ERR_OK)
        e = read_lines(c, o, since, &l, em);
    if (e == ERR_OK) {
        since = api_u64(json_array_get(l.list, 0), "id", since);
        e = print_lines(c, l.list, term_is_tty(stdout) && !follows);
    }
    json_decref(l.list);
    if (e == ERR_OK && follows)
        e = follow(c, o, since, em);
    return e;
}

/* ---- options and help ---- */

static const struct opt audit_options[] = {
    {"follow", 'f', NULL, OPT_NOTHING, "keep printing new lines"},
    {"lines", 'n', "N", OPT_NOTHING, "number of lines (default 100)"},
    {"since", 0, "TIME", OPT_NOTHING,
     "start time: 2026-11-20 or 2026-11-20T10:11:12Z"},
    {"name", 0, "NAME", OPT_NOTHING,
     "show only requests by this token or user"},
    {"from", 0, "IP", OPT_NOTHING, "show only requests from this address"},
    {"target", 0, "TEXT", OPT_NOTHING, "show only paths that contain TEXT"},
    {"refused", 0, NULL, OPT_NOTHING, "show only refused requests"},
    {0},
};

const struct cmd audit_commands[] = {
    {.name = "audit",
     .synopsis = "",
     .summary = "show who changed what, and who was refused",
     .help =
         "Show the requests that changed something on the node or were\n"
         "refused, oldest first. Each line has the time, token or user,\n"
         "address, HTTP status and target. \"local\" is a caller on the "
         "node's\n"
         "own machine. If you run the command from another machine, you need\n"
         "the admin scope.\n"
         "\n"
         "With --node, the command shows the lines that the node shipped to\n"
         "other members, even if it is offline or was removed.\n"
         "\n"
         "In a pipe, the fields are separated by tabs and times are in UTC.",
     .options = audit_options,
     .exec = cmd_audit},
    {0},
};
