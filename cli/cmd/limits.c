/* firn limits and firn schedule: the permanent and the scheduled speed limits
 * of the node. */
#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/units.h"
#include "base/week.h"
#include "cli/cmd/cmd.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

#define FIELD_UP "upload_bytes_per_s"
#define FIELD_DOWN "download_bytes_per_s"

#define WHEN_SIZE 96

/* ---- helpers of both commands ---- */

static void put_speed(struct table *t, const json_t *pair, const char *name)
{
    uint64_t rate = api_u64(pair, name, 0);
    char text[HUMAN_SIZE] = "none";

    if (!t->is_tty)
        table_cellf(t, "%llu", (unsigned long long)rate);
    else if (rate > 0)
        human_limit(rate, text);
    if (t->is_tty)
        table_cell(t, text);
}

static void put_speeds(struct table *t, const json_t *pair)
{
    put_speed(t, pair, FIELD_UP);
    put_speed(t, pair, FIELD_DOWN);
}

static void format_when(const json_t *entry, char out[static WHEN_SIZE])
{
    const json_t *days = json_object_get(entry, "days");
    size_t used =
        (size_t)snprintf(out, WHEN_SIZE, "%.8s-%.8s", api_str(entry, "from"),
                         api_str(entry, "to"));

    for (size_t i = 0; i < json_array_size(days) && i < 7; i++) {
        const char *day = json_string_value(json_array_get(days, i));

        used += (size_t)snprintf(out + used, WHEN_SIZE - used, "%c%.3s",
                                 i == 0 ? ' ' : ',', day != NULL ? day : "");
    }
}

/* Store the speed from `option` in `field` of `into`; "default" becomes null.
 * An absent option changes nothing.
 *   ERR_INVALID  the value is not a speed
 *   ERR_NOMEM    out of memory */

static enum err take_speed(const struct opts *o, const char *option,
                           json_t *into, const char *field, struct errmsg *em)
{
    const char *text = opts_value(o, option);
    uint64_t rate = 0;
    enum err e;

    if (text == NULL)
        return ERR_OK;
    if (strcmp(text, "default") == 0)
        return json_object_set_new(into, field, json_null()) == 0 ? ERR_OK
                                                                  : ERR_NOMEM;
    e = rate_parse(text, &rate, em);
    if (e != ERR_OK) {
        err_wrap(em, "--%s", option);
        return e;
    }
    return json_object_set_new(into, field, json_integer((json_int_t)rate)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* ---- firn limits: output ---- */

static const struct table_column columns[] = {
    {"LIMIT", false, 0}, {"UPLOAD", true, 0}, {"DOWNLOAD", true, 0}};

static const char *const priorities[] = {"low", "normal", "high", "critical"};

static void put_row(struct table *t, const char *name, const json_t *pair)
{
    table_cell(t, name);
    put_speeds(t, pair);
}

static void put_entry(struct table *t, const json_t *v)
{
    char text[WHEN_SIZE];

    format_when(v, text);
    put_row(t, text, v);
}

static void put_rows(struct table *t, const json_t *v, const json_t *items)
{
    const json_t *all = json_object_get(v, "per_priority");
    const json_t *slow = json_object_get(v, "slow_mode_limits");
    const json_t *entry;
    size_t i;

    put_row(t, "node", v);
    put_row(t, "now", json_object_get(v, "now"));
    put_row(t, "each peer", json_object_get(v, "per_peer"));
    for (i = 0; i < sizeof priorities / sizeof *priorities; i++)
        put_row(t, priorities[i], json_object_get(all, priorities[i]));
    if (t->is_tty && slow != NULL)
        put_row(t,
                api_flag(v, "slow_mode") ? "slow mode: on" : "slow mode: off",
                slow);
    json_array_foreach(items, i, entry)
    {
        put_entry(t, entry);
    }
}

static enum err show_limits(struct cli *c, const json_t *v, struct errmsg *em)
{
    bool is_tty = term_is_tty(stdout);
    json_auto_t *schedule = NULL;
    table_auto_t t = {0};
    enum err e;

    if (c->json)
        return cli_print_json(v);
    e = api_call(c, "GET", "/api/v1/schedules", NULL, &schedule, em);
    if (e != ERR_OK)
        return e;
    table_init(&t, columns, sizeof columns / sizeof *columns, is_tty, stdout);
    put_rows(&t, v, json_object_get(schedule, "items"));
    e = table_print(&t);
    if (is_tty && api_flag(v, "exempt_local"))
        puts("\nPeers at local addresses have no limits.");
    return e;
}

/* ---- firn limits: changes ---- */

/* Add an empty object to `into` and return it, or NULL if out of memory. */
static json_t *add_object(json_t *into, const char *name)
{
    json_t *v = json_object();

    return json_object_set_new(into, name, v) == 0 ? v : NULL;
}

static enum err take_priority(const struct opts *o, json_t *patch,
                              json_t **class_out, struct errmsg *em)
{
    const char *name = opts_value(o, "priority");
    json_t *all;

    *class_out = patch;
    if (name == NULL)
        return ERR_OK;
    for (size_t i = 0; i < sizeof priorities / sizeof *priorities; i++) {
        if (strcmp(name, priorities[i]) != 0)
            continue;
        all = add_object(patch, "per_priority");
        *class_out = all != NULL ? add_object(all, name) : NULL;
        return *class_out != NULL ? ERR_OK : ERR_NOMEM;
    }
    err_set(em, "--priority must be low, normal, high or critical");
    return ERR_INVALID;
}

static enum err take_exempt(const struct opts *o, json_t *patch,
                            struct errmsg *em)
{
    const char *text = opts_value(o, "exempt-local");
    bool is_on;

    if (text == NULL)
        return ERR_OK;
    if (strcmp(text, "default") == 0)
        return json_object_set_new(patch, "exempt_local", json_null()) == 0
                   ? ERR_OK
                   : ERR_NOMEM;
    if (!units_parse_bool(text, &is_on)) {
        err_set(em, "--exempt-local must be yes, no or default");
        return ERR_INVALID;
    }
    return json_object_set_new(patch, "exempt_local", json_boolean(is_on)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

static enum err take_slow_mode(const struct opts *o, json_t *patch,
                               struct errmsg *em)
{
    const char *text = opts_value(o, "slow-mode");
    bool is_on = false;
    json_t *limits;
    enum err e;

    if (text != NULL && !units_parse_bool(text, &is_on)) {
        err_set(em, "--slow-mode must be on or off");
        return ERR_INVALID;
    }
    if (text != NULL &&
        json_object_set_new(patch, "slow_mode", json_boolean(is_on)) != 0)
        return ERR_NOMEM;
    if (!opts_has(o, "slow-upload") && !opts_has(o, "slow-download"))
        return ERR_OK;
    limits = add_object(patch, "slow_mode_limits");
    e = take_speed(o, "slow-upload", limits, FIELD_UP, em);
    return e == ERR_OK ? take_speed(o, "slow-download", limits, FIELD_DOWN, em)
                       : e;
}

static enum err make_patch(const struct opts *o, json_t *patch,
                           struct errmsg *em)
{
    json_t *class = patch;
    json_auto_t *peer = json_object();
    enum err e = take_priority(o, patch, &class, em);

    if (e == ERR_OK)
        e = take_speed(o, "upload", class, FIELD_UP, em);
    if (e == ERR_OK)
        e = take_speed(o, "download", class, FIELD_DOWN, em);
    if (e == ERR_OK)
        e = take_speed(o, "peer-upload", peer, FIELD_UP, em);
    if (e == ERR_OK)
        e = take_speed(o, "peer-download", peer, FIELD_DOWN, em);
    if (e == ERR_OK)
        e = take_exempt(o, patch, em);
    if (e == ERR_OK)
        e = take_slow_mode(o, patch, em);
    if (e == ERR_OK && json_object_size(peer) > 0 &&
        json_object_set(patch, "per_peer", peer) != 0)
        e = ERR_NOMEM;
    return e;
}

static enum err cmd_limits(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    json_auto_t *patch = json_object();
    json_auto_t *v = NULL;
    enum err e = make_patch(o, patch, em);

    if (e == ERR_OK && json_object_size(patch) > 0)
        e = api_call(c, "PATCH", "/api/v1/limits", patch, &v, em);
    else if (e == ERR_OK)
        e = api_call(c, "GET", "/api/v1/limits", NULL, &v, em);
    if (e == ERR_OK && (!c->quiet || json_object_size(patch) == 0))
        e = show_limits(c, v, em);
    return e;
}

/* ---- firn schedule: output ---- */

/* The node accepts only the complete schedule, so the command reads the list,
 * changes it and sends it back. */
#define PATH "/api/v1/schedules"

static const struct table_column entry_columns[] = {{"", true, 0},
                                                    {"WHEN", false, 0},
                                                    {"UPLOAD", true, 0},
                                                    {"DOWNLOAD", true, 0}};

static enum err show_schedule(const struct cli *c, const json_t *items)
{
    table_auto_t t = {0};
    const json_t *v;
    size_t i;

    table_init(&t, entry_columns, sizeof entry_columns / sizeof *entry_columns,
               term_is_tty(stdout), stdout);
    json_array_foreach(items, i, v)
    {
        char when[WHEN_SIZE];

        format_when(v, when);
        table_cellf(&t, "%zu", i + 1);
        table_cell(&t, when);
        put_speeds(&t, v);
    }
    if (table_rows(&t) == 0)
        cli_note(c, "the schedule is empty, so the limits of `firn limits` "
                    "always apply");
    return table_print(&t);
}

/* ---- firn schedule: an entry ---- */

static enum err take_days(const struct opts *o, json_t *entry,
                          struct errmsg *em)
{
    const char *text = opts_value(o, "days");
    unsigned days;
    json_t *list;

    if (text == NULL)
        return ERR_OK;
    if (!week_parse_days(text, &days)) {
        err_set(em,
                "--days must be days of the week, such as mon-fri or sat,sun");
        return ERR_INVALID;
    }
    list = json_array();
    if (json_object_set_new(entry, "days", list) != 0)
        return ERR_NOMEM;
    for (unsigned i = 0; i < WEEK_DAYS; i++)
        if ((days >> i & 1) != 0 &&
            json_array_append_new(list, json_string(week_day_name(i))) != 0)
            return ERR_NOMEM;
    return ERR_OK;
}

static json_t *json_time_of_day(unsigned minutes)
{
    return json_sprintf("%02u:%02u", minutes / 60, minutes % 60);
}

/* Read a period such as "8:00-18:00". */
static enum err take_when(const char *text, json_t *entry, struct errmsg *em)
{
    const char *dash = strchr(text, '-');
    char first[WHEN_SIZE];
    unsigned from, to;

    snprintf(first, sizeof first, "%.*s", (int)strcspn(text, "-"), text);
    if (dash == NULL || !week_parse_time(first, &from) ||
        !week_parse_time(dash + 1, &to)) {
        err_set(em, "WHEN must be a period such as 08:00-18:00");
        return ERR_INVALID;
    }
    if (json_object_set_new(entry, "from", json_time_of_day(from)) != 0 ||
        json_object_set_new(entry, "to", json_time_of_day(to)) != 0)
        return ERR_NOMEM;
    return ERR_OK;
}

static enum err add_entry(const struct opts *o, json_t *items,
                          struct errmsg *em)
{
    json_auto_t *entry = json_object();
    enum err e = take_when(opts_arg(o, 0), entry, em);

    if (e == ERR_OK)
        e = take_days(o, entry, em);
    if (e == ERR_OK)
        e = take_speed(o, "upload", entry, FIELD_UP, em);
    if (e == ERR_OK)
        e = take_speed(o, "download", entry, FIELD_DOWN, em);
    if (e == ERR_OK && json_array_append(items, entry) != 0)
        e = ERR_NOMEM;
    return e;
}

static enum err remove_entry(const struct opts *o, json_t *items,
                             struct errmsg *em)
{
    unsigned n = 0;
    enum err e = opts_number(o, "remove", &n, em);

    if (e != ERR_OK || n == 0)
        return e;
    if (json_array_remove(items, n - 1) == 0)
        return ERR_OK;
    err_set(em, "the schedule has no entry %u", n);
    return ERR_NOT_FOUND;
}

/* ---- firn schedule ---- */

static enum err change_schedule(const struct opts *o, json_t *items,
                                struct errmsg *em)
{
    enum err e = remove_entry(o, items, em);

    if (e == ERR_OK && opts_args(o) > 0)
        e = add_entry(o, items, em);
    return e;
}

static bool is_change(const struct opts *o)
{
    return opts_args(o) > 0 || opts_has(o, "remove");
}

static enum err check_options(const struct opts *o, struct errmsg *em)
{
    if (opts_args(o) > 0 || (!opts_has(o, "days") && !opts_has(o, "upload") &&
                             !opts_has(o, "download")))
        return ERR_OK;
    err_set(em, "these options need a period (WHEN), such as 08:00-18:00");
    return ERR_INVALID;
}

static enum err cmd_schedule(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    json_t *now = NULL, *then = NULL;
    char etag[HTTP_ETAG_SIZE];
    enum err e = check_options(o, em);

    if (e == ERR_OK)
        e = api_read(c, PATH, etag, &now, em);
    if (e == ERR_OK && is_change(o)) {
        e = change_schedule(o, json_object_get(now, "items"), em);
        if (e == ERR_OK)
            e = api_replace(c, PATH, etag, now, &then, em);
        json_decref(now);
        now = then;
    }
    if (e == ERR_OK && c->json)
        e = cli_print_json(now);
    else if (e == ERR_OK && (!c->quiet || !is_change(o)))
        e = show_schedule(c, json_object_get(now, "items"));
    json_decref(now);
    return e;
}

/* ---- options and help ---- */

static const struct opt limits_options[] = {
    {"upload", 0, "SPEED", OPT_NOTHING, "total upload limit"},
    {"download", 0, "SPEED", OPT_NOTHING, "total download limit"},
    {"priority", 0, "PRIORITY", OPT_NOTHING,
     "apply --upload and --download to this priority"},
    {"peer-upload", 0, "SPEED", OPT_NOTHING, "upload limit for each peer"},
    {"peer-download", 0, "SPEED", OPT_NOTHING, "download limit for each peer"},
    {"exempt-local", 0, "yes|no", OPT_NOTHING,
     "exempt private and loopback addresses"},
    {"slow-mode", 0, "on|off", OPT_NOTHING,
     "cap the total limits until it is switched off"},
    {"slow-upload", 0, "SPEED", OPT_NOTHING,
     "upload limit in slow mode (default 1MB/s)"},
    {"slow-download", 0, "SPEED", OPT_NOTHING,
     "download limit in slow mode (default 1MB/s)"},
    {0},
};

static const struct opt schedule_options[] = {
    {"days", 0, "DAYS", OPT_NOTHING,
     "days when the period starts: mon-fri, sat,sun, etc.", .is_list = true},
    {"upload", 0, "SPEED", OPT_NOTHING, "total upload limit"},
    {"download", 0, "SPEED", OPT_NOTHING, "total download limit"},
    {"remove", 0, "N", OPT_NOTHING, "remove the entry with this number"},
    {0},
};

const struct cmd limits_commands[] = {
    {.name = "limits",
     .synopsis = "",
     .summary = "show or change speed limits",
     .help =
         "Show the speed limits for the whole node, for each peer and for\n"
         "each priority, and the limits in the schedule. For the node, both\n"
         "the configured limits and those currently in effect are shown.\n"
         "\n"
         "Options change the limits immediately and permanently, and override\n"
         "the settings. SPEED is a rate such as 10MB/s or 500KiB/s, \"none\"\n"
         "for no limit, or \"default\" to use the value from the settings\n"
         "again.\n"
         "\n"
         "In a pipe, the tab-separated fields are name, upload limit and\n"
         "download limit, in bytes per second; 0 means no limit.\n"
         "\n"
         "  firn limits --upload 10MB/s --download none\n"
         "  firn limits --priority low --download 1MB/s",
     .options = limits_options,
     .exec = cmd_limits},
    {.name = "schedule",
     .synopsis = "[WHEN]",
     .summary = "show or change the weekly schedule of speed limits",
     .help =
         "Show the periods in which the node uses different speed limits, or\n"
         "add or remove a period. WHEN is a period such as 08:00-18:00 in the\n"
         "node's local time. If the end is earlier than the start, the period\n"
         "ends on the next day. If several entries match, the first applies.\n"
         "SPEED is a rate such as 10MB/s; \"none\" or an omitted option means\n"
         "no limit.\n"
         "\n"
         "In a pipe, the tab-separated fields are number, period, upload\n"
         "limit and download limit, in bytes per second; 0 means no limit.\n"
         "\n"
         "  firn schedule 08:00-18:00 --days mon-fri --upload 1MB/s\n"
         "  firn schedule --remove 1",
     .options = schedule_options,
     .max_args = 1,
     .exec = cmd_schedule},
    {0},
};
