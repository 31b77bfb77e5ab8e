/* firn ticket and firn shares. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/get.h"
#include "cli/cmd/home_relay.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "crypto/ticket.h"

#define ID_DIGITS_MIN 8
#define NAMES_BYTES 2400 /* of one request; proxies limit the length of a URL */

/* ---- tickets ---- */

void label_ticket(json_t *response, const char *name, uint64_t bytes)
{
    char text[TICKET_TEXT_SIZE];
    struct ticket t;

    if (strlen(name) > TICKET_NAME_MAX || strchr(name, '/') != NULL ||
        ticket_parse(api_str(response, "ticket"), TICKET_BLOB, &t, NULL) !=
            ERR_OK)
        return;
    snprintf(t.name, sizeof t.name, "%s", name);
    t.bytes = bytes;
    ticket_format(&t, text);
    json_object_set_new(response, "ticket", json_string(text));
}

enum err shares_request(struct cli *c, const struct path *path,
                        struct slice names, json_t **out, struct errmsg *em)
{
    char text[BASE64_SIZE(NAMES_BYTES)];
    enum err e;

    *out = NULL;
    do {
        size_t len = names.len < NAMES_BYTES ? names.len : NAMES_BYTES;
        path_auto_t p = {0};

        while (len > 0 && names.ptr[len - 1] != '\0')
            len--;
        path_copy(&p, path);
        if (len > 0) {
            base64_format(names.ptr, len, text);
            path_query(&p, "files_b64", text);
            names = (struct slice){names.ptr + len, names.len - len};
        }
        json_decref(*out);
        *out = NULL;
        e = api_call(c, "GET", path_text(&p), NULL, out, em);
    } while (e == ERR_OK && names.len > 0);
    return e;
}

void shares_note(const struct cli *c, const json_t *response, const char *hash)
{
    cli_note_share(c, response, hash);
    if (strcmp(api_str(response, "readers"), "anyone") == 0)
        cli_note(c, "If the file is replaced, the node keeps this version "
                    "until a week from now.");
}

bool shares_hint_is_open(const struct cli *c)
{
    json_auto_t *access = api_hint(c, "/api/v1/access");

    return strcmp(api_str(access, "peers"), "anyone") == 0;
}

/* ---- firn ticket ---- */

/* The ticket names this node, which may so far know only the name of the file. */
static enum err fetch_file(struct cli *c, const struct opts *o,
                           const struct resolved *file, struct errmsg *em)
{
    const struct fetch_params f = {.hash = file->hash,
                                   .is_sequence = file->is_collection,
                                   .keep = "cache",
                                   .name = file->name,
                                   .label = file->name};
    json_auto_t *stored = NULL, *transfer = NULL;
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, file->hash);
    path_fixed(&p, "/file");
    e = api_find(c, path_text(&p), API_ABSENT("blob_not_found"), &stored, em);
    if (e != ERR_OK || strcmp(api_str(stored, "state"), "complete") == 0)
        return e;
    return fetch_run(c, o, &f, &transfer, em);
}

static enum err print_ticket(const struct cli *c, const json_t *v)
{
    if (c->json)
        return cli_print_json(v);
    term_line(stdout, api_str(v, "ticket"));
    return ERR_OK;
}

static enum err query_ticket(struct cli *c, const struct opts *o, json_t **out,
                             struct errmsg *em)
{
    path_auto_t p = {0};
    struct resolved resolved;
    bool is_sequence;
    char name[FILE_NAME_SIZE];
    enum err e = resolve_stored(c, opts_arg(o, 0), &resolved, em);

    if (e == ERR_OK && resolved.is_file)
        e = fetch_file(c, o, &resolved, em);
    if (e != ERR_OK)
        return e;
    is_sequence = opts_has(o, "sequence") || resolved.is_collection;
    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, resolved.hash);
    path_fixed(&p, "/ticket");
    path_query(&p, "format", opts_has(o, "endpoint") ? "endpoint" : NULL);
    path_query(&p, "sequence", is_sequence ? "true" : NULL);
    snprintf(name, sizeof name, "%.*s", (int)resolved.file.name_len,
             opts_arg(o, 0));
    e = shares_request(c, &p,
                       (struct slice){(const uint8_t *)name,
                                      resolved.is_file ? strlen(name) + 1 : 0},
                       out, em);
    /* In a pipe the ticket has no name by default, because scripts rely on
     * `firn get` writing no file for it. */
    if (e == ERR_OK &&
        (opts_has(o, "named") || (term_is_tty(stdout) && !c->json)))
        label_ticket(*out, resolved.name, 0);
    if (e == ERR_OK) {
        home_relay_warn(c, api_str(*out, "ticket"));
        shares_note(c, *out, resolved.hash);
    }
    return e;
}

static enum err cmd_ticket(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = query_ticket(c, o, &v, em);

    if (e == ERR_OK)
        e = print_ticket(c, v);
    else
        err_wrap(em, "ticket %s", opts_arg(o, 0));
    return e;
}

/* ---- listing ---- */

enum err shares_load(struct cli *c, json_t **out, struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = api_call(c, "GET", "/api/v1/shares", NULL, &v, em);

    *out = json_incref(json_object_get(v, "items"));
    return e;
}

static void put_number(struct table *t, const json_t *share, const char *key,
                       const char *unknown)
{
    if (json_is_integer(json_object_get(share, key)))
        table_cellf(t, "%" PRIu64, api_u64(share, key, 0));
    else
        table_cell(t, unknown);
}

#define NEVER "9999-" /* the year of a share that lasts until it is revoked */

/* "in 6 d 23 h", "in 3 h 5 min", "in 12 min" or "never" */
static void put_expiry(struct table *t, const json_t *share)
{
    const char *expires = api_str(share, "expires");
    uint64_t at_ms = 0, now_ms = clock_wall_ms(), min;

    if (strncmp(expires, NEVER, strlen(NEVER)) == 0) {
        table_cell(t, "never");
        return;
    }
    (void)when_parse(expires, &at_ms);
    min = at_ms > now_ms ? (at_ms - now_ms + 59999) / 60000 : 0;
    if (min >= 1440)
        table_cellf(t, "in %" PRIu64 " d %" PRIu64 " h", min / 1440,
                    min % 1440 / 60);
    else if (min >= 60)
        table_cellf(t, "in %" PRIu64 " h %" PRIu64 " min", min / 60, min % 60);
    else
        table_cellf(t, "in %" PRIu64 " min", min);
}

static void put_row(struct table *t, const json_t *share)
{
    char size[HUMAN_SIZE] = "";

    if (json_is_integer(json_object_get(share, "size")))
        file_format_size(share, size);
    table_cellf(t, "%.*s", FILE_HASH_DIGITS, api_str(share, "id"));
    table_cell(t, api_str(share, "kind"));
    table_cell(t, size);
    put_expiry(t, share);
    put_number(t, share, "downloads", "");
    table_cell(t, api_str(share, "name"));
}

static void put_fields(struct table *t, const json_t *share)
{
    table_cell(t, api_str(share, "id"));
    table_cell(t, api_str(share, "kind"));
    put_number(t, share, "size", "");
    table_cell(t, api_str(share, "expires"));
    put_number(t, share, "downloads", "");
    table_cell(t, api_str(share, "name"));
}

static enum err print_shares(const json_t *shares, bool is_tty)
{
    static const struct table_column columns[] = {
        {"ID", false, 0},      {"KIND", false, 3},     {"SIZE", true, 2},
        {"EXPIRES", false, 0}, {"DOWNLOADS", true, 1}, {"NAME", false, 0}};
    table_auto_t t = {0};

    table_init(&t, columns, sizeof columns / sizeof *columns, is_tty, stdout);
    for (size_t i = 0; i < json_array_size(shares); i++)
        (is_tty ? put_row : put_fields)(&t, json_array_get(shares, i));
    return table_print(&t);
}

enum err shares_print_table(const json_t *shares)
{
    return print_shares(shares, true);
}

static enum err cmd_shares_ls(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_auto_t *shares = NULL;
    enum err e = shares_load(c, &shares, em);

    if (e == ERR_OK && c->json)
        e = cli_print_items(shares);
    else if (e == ERR_OK && !c->quiet)
        e = print_shares(shares, term_is_tty(stdout));
    for (size_t i = 0; c->quiet && !c->json && i < json_array_size(shares); i++)
        term_line(stdout, api_str(json_array_get(shares, i), "id"));
    if (e == ERR_OK && json_array_size(shares) == 0 && term_is_tty(stdout))
        cli_note(c, "This node has no shares. `firn send` and "
                    "`firn ticket` create one.");
    return e;
}

/* ---- revoking ---- */

/* Names take precedence over id prefixes. */
static json_t *match_shares(const json_t *shares, const char *word)
{
    size_t len = resolve_name_len(word), i;
    json_t *by_name = json_array(), *by_id = json_array(), *share;

    json_array_foreach(shares, i, share)
    {
        const char *name = api_str(share, "name");

        if (len > 0 && strlen(name) == len && memcmp(name, word, len) == 0)
            json_array_append(by_name, share);
        if (len >= ID_DIGITS_MIN &&
            strncmp(api_str(share, "id"), word, len) == 0)
            json_array_append(by_id, share);
    }
    if (json_array_size(by_name) > 0) {
        json_decref(by_id);
        return by_name;
    }
    json_decref(by_name);
    return by_id;
}

static enum err find_share(struct cli *c, const char *word,
                           char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    json_auto_t *shares = NULL, *matches = NULL;
    enum err e = shares_load(c, &shares, em);

    matches = match_shares(shares, word);
    snprintf(out, HASH_TEXT_SIZE, "%s",
             api_str(json_array_get(matches, 0), "id"));
    if (e == ERR_OK && json_array_size(matches) == 0) {
        err_set(em, "No share \"%s\". See `firn shares`.", word);
        e = ERR_NOT_FOUND;
    } else if (e == ERR_OK && json_array_size(matches) > 1) {
        err_set(em,
                "%zu shares match \"%s\". Choose one by its id; see `firn "
                "shares`.",
                json_array_size(matches), word);
        e = ERR_INVALID;
    }
    return e;
}

enum err shares_revoke(struct cli *c, const char *word, struct errmsg *em)
{
    char id[HASH_TEXT_SIZE];
    struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/shares/", .name = word};
    enum err e = ERR_OK;

    if (!text_is_hash(word)) {
        e = find_share(c, word, id, em);
        t.name = id;
    }
    if (e != ERR_OK)
        return e;
    e = thing_call(c, &t, NULL, NULL, em);
    if (e == ERR_OK && shares_hint_is_open(c))
        cli_warn("This node is open to all nodes, so a ticket works as long as "
                 "the node has the content.");
    else if (e == ERR_OK && term_is_tty(stderr))
        cli_note(c, "The share is revoked on this node. Other nodes that "
                    "have a copy apply their own access rules.");
    return e;
}

static enum err cmd_shares(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    return opts_has(o, "revoke") ? shares_revoke(c, opts_value(o, "revoke"), em)
                                 : cmd_shares_ls(c, o, em);
}

/* ---- options and help ---- */

static const struct opt ticket_options[] = {
    {"named", 0, NULL, OPT_NOTHING,
     "include the file name (default on a terminal)"},
    {"endpoint", 'e', NULL, OPT_NOTHING,
     "print only the node's ticket, for iroh 1.x"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "treat WHAT as a hash list; include its entries"},
    {0},
};

static const struct opt shares_options[] = {
    {"revoke", 0, "SHARE", OPT_THINGS, "revoke the share with this name or id"},
    {0},
};

const struct cmd shares_commands[] = {
    {.name = "ticket",
     .synopsis = "WHAT",
     .summary = "share a stored file or folder and print its ticket",
     .help =
         "Print a ticket with which another node can download WHAT from this\n"
         "node, using `firn get` or iroh 0.35. The command also creates a\n"
         "share: anyone who has the ticket can download for a week, even if\n"
         "the file is replaced. `firn shares --revoke`, or `firn rm` of the\n"
         "file, ends that. Creating a share requires the scope blobs:write;\n"
         "without that scope, the ticket grants no access.\n"
         "\n"
         "In all commands, WHAT is a complete hash or the name of a file. A\n"
         "name that the cluster has never had can also be one of this node's\n"
         "tags or downloads, or the first 8 or more digits of a hash. If WHAT\n"
         "is ambiguous, the command lists the matches and does nothing.",
     .options = ticket_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_THINGS,
     .exec = cmd_ticket},
    {.name = "shares",
     .synopsis = "",
     .summary = "list or revoke the shares of this node",
     .help =
         "List what anyone with a ticket can download from this node. A share\n"
         "is created by `firn send`, `firn ticket` or `firn docs share`, "
         "unless\n"
         "the node is open to all nodes. DOWNLOADS counts the nodes that have\n"
         "recently begun to download the share as a whole from this node. A\n"
         "member that gets one of its files or folders by name is not "
         "counted.\n"
         "The node forgets the count at a restart.\n"
         "\n"
         "In a pipe, the tab-separated fields are id, kind, size in bytes, "
         "time\n"
         "of expiry, downloads and name. Unknown values are empty. A share\n"
         "that lasts until it is revoked expires in the year 9999.",
     .options = shares_options,
     .exec = cmd_shares},
    {0},
};
