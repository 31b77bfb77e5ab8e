/* firn providers and prune, and the help of ls and verify. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/client/peer.h"
#include "cli/client/resolve.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/get.h"
#include "cli/cmd/verify.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

/* ---- firn providers ---- */

static const struct table_column columns[] = {
    {"NAME", false, 0}, {"SIZE", true, 0}, {"HELD", true, 0},
    {"AGE", true, 0},   {"ID", false, 0},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

static enum err query_providers(struct cli *c, const struct opts *o,
                                json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};
    char hash[HASH_TEXT_SIZE];
    char timeout[16];
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    if (e == ERR_OK)
        e = get_resolve(c, o, opts_arg(o, 0), hash, em);
    if (e != ERR_OK)
        return e;
    snprintf(timeout, sizeof timeout, "%u", timeout_s);
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    path_fixed(&p, "/providers");
    path_query(&p, "timeout", timeout_s > 0 ? timeout : NULL);
    e = api_call(c, "GET", path_text(&p), NULL, out, em);
    return e;
}

static void put_row(struct table *t, const json_t *v, const json_t *names)
{
    const char *id = api_str(v, "peer"), *name = api_str(names, id);
    uint64_t size = api_u64(v, "size", FILE_SIZE_UNKNOWN);
    bool is_complete = strcmp(api_str(v, "state"), "complete") == 0;
    char text[HUMAN_SIZE] = "?", ago[HUMAN_SIZE];
    unsigned percent = 0;

    if (size != FILE_SIZE_UNKNOWN) {
        human_size(size, text);
        percent = human_percent(api_u64(v, "held_bytes", 0), size);
    }
    /* A partial blob never shows 100 %, even after rounding. */
    percent = is_complete ? 100 : percent < 100 ? percent : 99;
    when_ago(api_str(v, "heard"), ago);
    table_cell(t, *name != '\0' ? name : "-");
    table_cell(t, text);
    if (size != FILE_SIZE_UNKNOWN || is_complete)
        table_cellf(t, "%u%%", percent);
    else
        table_cell(t, "?");
    table_cell(t, ago);
    table_cell(t, id);
}

static void put_fields(struct table *t, const json_t *v)
{
    uint64_t size = api_u64(v, "size", FILE_SIZE_UNKNOWN);

    table_cell(t, api_str(v, "peer"));
    table_cell(t, api_str(v, "state"));
    if (size == FILE_SIZE_UNKNOWN)
        table_cell(t, "");
    else
        table_cellf(t, "%" PRIu64, size);
    table_cellf(t, "%" PRIu64, api_u64(v, "held_bytes", 0));
    table_cell(t, api_str(v, "heard"));
}

static enum err print_providers(struct cli *c, const json_t *items)
{
    bool is_tty = term_is_tty(stdout);
    json_auto_t *names = is_tty ? peer_hint_names(c) : NULL;
    const json_t *v;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, columns, COLUMNS, is_tty, stdout);
    json_array_foreach(items, i, v)
    {
        if (is_tty)
            put_row(&t, v, names);
        else
            put_fields(&t, v);
    }
    return table_print(&t);
}

static void print_ids(const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++)
        puts(api_str(json_array_get(items, i), "peer"));
}

static enum err cmd_providers(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_t *v = NULL, *items;
    enum err e = query_providers(c, o, &v, em);

    items = json_object_get(v, "items");
    if (e == ERR_OK && c->json)
        e = cli_print_items(items);
    else if (e == ERR_OK && c->quiet)
        print_ids(items);
    else if (e == ERR_OK)
        e = print_providers(c, items);
    if (e == ERR_OK)
        resolve_note_missing(c, v);
    if (e == ERR_OK && json_array_size(items) == 0) {
        err_set(em,
                "no connected node has this file, or shares it with this node");
        e = ERR_NOT_FOUND;
    }
    if (e != ERR_OK)
        err_wrap(em, "providers %s", opts_arg(o, 0));
    json_decref(v);
    return e;
}

/* ---- firn prune ---- */

static enum err print_pruned(const struct cli *c, const json_t *v, bool is_dry,
                             struct errmsg *em)
{
    const json_t *items = json_object_get(v, "items"), *item;
    uint64_t blobs = api_u64(v, "blobs", 0), bytes = api_u64(v, "bytes", 0);
    char size[HUMAN_SIZE_ON_DISK];
    size_t i;

    json_array_foreach(items, i, item)
    {
        const json_t *names = json_object_get(item, "names");
        const char *name = json_string_value(json_array_get(names, 0));

        fputs(api_str(item, "hash"), stdout);
        if (!c->quiet && name != NULL) {
            fputs("  ", stdout);
            term_put(stdout, name);
        }
        putchar('\n');
    }
    human_size_on_disk(
        bytes, term_is_tty(stderr) ? api_u64(v, "allocated", bytes) : bytes,
        size);
    /* In a common pipe, the notes must not interrupt the list. */
    fflush(stdout);
    if (blobs > json_array_size(items) && c->quiet && is_dry) {
        err_set(em,
                "the list has only %zu of %" PRIu64
                " files; without -q, the command prints their total size",
                json_array_size(items), blobs);
        return ERR_LIMIT;
    }
    if (blobs > json_array_size(items))
        cli_note(c, "and %" PRIu64 " more", blobs - json_array_size(items));
    cli_note(c, "%" PRIu64 " file%s, %s %s", blobs, blobs == 1 ? "" : "s", size,
             is_dry ? "would be deleted" : "deleted");
    return ERR_OK;
}

static enum err cmd_prune(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    bool is_dry = opts_has(o, "dry-run");
    json_auto_t *rq = json_pack("{s:b, s:b, s:b, s:b}", "dry_run", (int)is_dry,
                                "untagged", (int)opts_has(o, "untagged"),
                                "superseded", (int)opts_has(o, "superseded"),
                                "fold", (int)opts_has(o, "fold"));
    json_auto_t *v = NULL;
    enum err e = ERR_NOMEM;

    if (rq != NULL)
        e = api_call_slow(c, "POST", "/api/v1/storage/prune", rq, &v, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(v);
    else if (e == ERR_OK)
        e = print_pruned(c, v, is_dry, em);
    return cli_result(e, em, "prune");
}

/* ---- options and help ---- */

static const struct opt ls_options[] = {
    {"long", 'l', NULL, OPT_NOTHING, "also show modes and hashes"},
    {"former", 0, NULL, OPT_NOTHING,
     "list the week's replaced and deleted versions"},
    {"local", 0, NULL, OPT_NOTHING,
     "use this node's own list, which may be outdated"},
    {"here", 0, NULL, OPT_NOTHING, "list what this node stores instead"},
    {"state", 's', "STATE", OPT_NOTHING,
     "as --here, but only complete or partial files"},
    {"tag", 't', "NAME", OPT_TAGS,
     "as --here, but only the file with this tag"},
    {"why", 0, "WHAT", OPT_THINGS, "show why the node keeps a file or image"},
    {0},
};

static const struct opt providers_options[] = {
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "time to wait for responses (default 2, at most 30)"},
    RESOLVE_OPT_OWNER,
    {0},
};

static const struct opt prune_options[] = {
    {"dry-run", 'n', NULL, OPT_NOTHING, "only print what would be deleted"},
    {"untagged", 0, NULL, OPT_NOTHING,
     "also delete added and sent files without a tag"},
    {"superseded", 0, NULL, OPT_NOTHING,
     "also free the superseded values of documents"},
    {"fold", 0, NULL, OPT_NOTHING,
     "also fold deleted keys; can change a document"},
    {0},
};

const struct cmd blobs_commands[] = {
    {.name = "ls",
     .synopsis = "[PREFIX]",
     .summary = "list the files and folders of the cluster",
     .help =
         "List the files and folders of the cluster, or those whose names\n"
         "begin with PREFIX. A terminal shows the size in binary units (1 KiB\n"
         "is 1024 bytes), the member that wrote each, its age and its name.\n"
         "In a pipe, the tab-separated fields are hash, size in bytes, time,\n"
         "writer, \"file\" or \"folder\", mode and name. --former adds the "
         "time\n"
         "at which the version ended. --quiet prints only the hashes.\n"
         "\n"
         "If PREFIX is a folder, such as photos or photos/2026, list its\n"
         "entries. In a pipe, the fields are then kind, size, number of "
         "files,\n"
         "hash and name.\n"
         "\n"
         "--here lists what this node stores, including downloads and blobs\n"
         "without a name. In a pipe, the fields are hash, size, stored bytes,\n"
         "state and tags. Tags are joined by commas; a comma or backslash\n"
         "within a tag is escaped with a backslash. The size of a folder is\n"
         "that of its list of files. With --long, the fields are hash, total\n"
         "size, number of files, state, \"file\" or \"folder\", tags and "
         "name,\n"
         "and a terminal also shows the nodes that have each item.\n"
         "\n"
         "With --why, each line is one hold: its kind, its name, and the\n"
         "command that releases it. A hold without a command ends by itself.",
     .options = ls_options,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_ls},
    {.name = "verify",
     .synopsis = "WHAT...",
     .summary = "check stored files for damage",
     .help =
         "Read each file from disk and compare it with its hash. The exit\n"
         "code is 5 if a file is damaged or incomplete. For a folder, all of\n"
         "its files are checked, and those that fail are named. WHAT may also "
         "be\n"
         "an image, as NAME:VERSION.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_THINGS,
     .exec = cmd_verify},
    {.name = "providers",
     .synopsis = "WHAT",
     .summary = "list the other nodes that have a file",
     .help =
         "List the members that have the file. If neither this node nor a\n"
         "connected member has it, also list the other connected nodes that\n"
         "share it. The exit code is 4 if the list is empty.\n"
         "\n"
         "In a pipe, the tab-separated fields are node id, \"complete\" or\n"
         "\"partial\", size (empty if unknown), stored bytes and time of the\n"
         "response.",
     .options = providers_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_providers},
    {.name = "prune",
     .synopsis = "",
     .summary = "delete cached files to free space",
     .help =
         "Delete cached files. A cached file is one that the node fetched\n"
         "only to write it to disk or to forward it. The node also evicts\n"
         "cached files automatically when it needs space. Files that were\n"
         "added or tagged, or that belong to a document or a folder, are\n"
         "kept.\n"
         "\n"
         "Each deleted key of a document leaves a small entry. --fold "
         "replaces\n"
         "many such entries by one, without waiting for other writers. If a\n"
         "writer has changes that this node has not received, a deleted key "
         "can\n"
         "then reappear, and another key can disappear. Run `firn docs sync` "
         "on\n"
         "all writers first, and do not use --fold in an unattended job.",
     .options = prune_options,
     .exec = cmd_prune},
    {0},
};
