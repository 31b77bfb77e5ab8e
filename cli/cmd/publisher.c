/* firn publisher: keys for signing, and what the node trusts and refuses. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/io.h"
#include "base/text.h"
#include "cli/client/signer.h"
#include "cli/cmd/cmd.h"
#include "cli/util/table.h"
#include "trust/publishers.h"

/* ---- publisher new ---- */

/* "ci" for "keys/ci.key". */
static void choose_label(const char *path,
                         char out[static PUBLISHER_LABEL_SIZE])
{
    const char *name = path_last_part(path);

    snprintf(out, PUBLISHER_LABEL_SIZE, "%.*s", (int)strcspn(name, "."), name);
    /* YAML gives a leading "-" or "@" a meaning. */
    if (!publisher_label_is_valid(out) || *out == '-' || *out == '@')
        snprintf(out, PUBLISHER_LABEL_SIZE, "publisher");
}

static enum err save_new_key(const char *path, struct minisign_public *out,
                             struct errmsg *em)
{
    char text[MINISIGN_SECRET_SIZE];
    struct minisign_secret key;
    enum err e;

    minisign_secret_generate(&key);
    minisign_secret_format(&key, text);
    e = io_save_bytes(path, IO_CREATE, text, strlen(text));
    *out = key.public;
    explicit_bzero(text, sizeof text);
    minisign_secret_wipe(&key);
    if (e == ERR_OK)
        return ERR_OK;
    if (e == ERR_EXISTS)
        err_set(em,
                "%s already exists. Choose another file name, or keep that key "
                "with --if-needed.",
                path);
    else
        err_set(em, "Cannot write %s: %s.", path, err_text(e));
    return ERR_IO;
}

static enum err cmd_publisher_new(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    char key[MINISIGN_PUBLIC_SIZE], id[MINISIGN_ID_SIZE];
    char label[PUBLISHER_LABEL_SIZE], entry[sizeof label + sizeof key + 2];
    const char *path = opts_arg(o, 0);
    struct minisign_public public;
    bool is_kept = opts_has(o, "if-needed") && access(path, F_OK) == 0;
    enum err e = is_kept ? signer_derive_public(path, &public, em)
                         : save_new_key(path, &public, em);
    json_auto_t *result = NULL;

    if (e != ERR_OK)
        return e;
    minisign_public_format(&public, key);
    minisign_id_format(public.id, id);
    choose_label(path, label);
    snprintf(entry, sizeof entry, "%s %s *", label, key);
    if (!c->json) {
        puts(key);
        fflush(stdout);
        cli_note(c,
                 "The secret key %s is in %s. Keep it away from the nodes.\n"
                 "To require its signature for all names, add this to "
                 "/etc/firn/firn.yaml\non each node, and restart firnd:\n"
                 "  trust.publishers: [\"%s\"]\n"
                 "Or give this option to the installer:\n"
                 "  --publisher '%s'",
                 id, path, entry, entry);
        return ERR_OK;
    }
    result = json_pack("{s:s, s:s, s:s, s:b}", "key", key, "key_id", id,
                       "entry", entry, "changed", (int)!is_kept);
    e = result != NULL ? cli_print_json(result) : ERR_NOMEM;
    return e;
}

/* ---- publisher ls, publisher refusals ---- */

#define LIST_COLUMNS 4

struct trust_list {
    const char *field; /* of GET /trust */
    struct table_column columns[LIST_COLUMNS];
    void (*put_row)(struct table *t, const json_t *item);
    const char *if_empty;
};

static void put_publisher(struct table *t, const json_t *item)
{
    const json_t *patterns = json_object_get(item, "patterns");
    struct errmsg text = {0};

    for (size_t i = 0; i < json_array_size(patterns); i++) {
        const char *pattern = json_string_value(json_array_get(patterns, i));

        err_append(&text, "%s%s", i > 0 ? " " : "",
                   pattern != NULL ? pattern : "");
    }
    table_cell(t, api_str(item, "label"));
    table_cell(t, api_str(item, "key_id"));
    table_cell(t, api_str(item, "key"));
    table_cell(t, text.text);
}

static void put_refusal(struct table *t, const json_t *item)
{
    const char *kind = api_str(item, "kind");
    const char *writer = api_str(item, "claimed_writer");
    const char *part =
        api_str(item, strcmp(kind, "image") == 0 ? "version" : "channel");

    table_cell(t, kind);
    table_cellf(t, "%s%s%s", api_str(item, "name"), *part != '\0' ? ":" : "",
                part);
    table_cell(t, api_str(item, "since"));
    table_cellf(t, "%s%s%s", api_str(item, "reason"),
                *writer != '\0' ? "; claimed writer: " : "", writer);
}

static enum err print_rows(const struct trust_list *list, const json_t *items)
{
    table_auto_t t = {0};

    table_init(&t, list->columns, LIST_COLUMNS, term_is_tty(stdout), stdout);
    for (size_t i = 0; i < json_array_size(items); i++)
        list->put_row(&t, json_array_get(items, i));
    return table_print(&t);
}

static enum err print_list(struct cli *c, const struct trust_list *list,
                           struct errmsg *em)
{
    json_auto_t *trust = NULL;
    enum err e = api_call(c, "GET", "/api/v1/trust", NULL, &trust, em);
    const json_t *items = json_object_get(trust, list->field);

    if (e != ERR_OK)
        return e;
    e = c->json ? cli_print_items(items) : print_rows(list, items);
    if (list->put_row == put_refusal && api_flag(trust, "truncated"))
        cli_note(c, "The list is incomplete: there are too many refusals, or "
                    "this login may not read all of them.");
    else if (json_array_size(items) == 0)
        cli_note(c, "%s", list->if_empty);
    return e;
}

static enum err cmd_publisher_ls(struct cli *c, const struct opts *o,
                                 struct errmsg *em)
{
    static const struct trust_list list = {
        "publishers",
        {{"LABEL"}, {"KEY ID"}, {"KEY", .spare = 1}, {"NAMES"}},
        put_publisher,
        "This node requires no signatures, because trust.publishers is empty."};

    return print_list(c, &list, em);
}

static enum err cmd_publisher_refusals(struct cli *c, const struct opts *o,
                                       struct errmsg *em)
{
    static const struct trust_list list = {
        "refusals",
        {{"KIND"}, {"NAME"}, {"SINCE", .spare = 1}, {"REASON"}},
        put_refusal,
        "This node refuses nothing."};

    return print_list(c, &list, em);
}

/* ---- options and help ---- */

static const struct opt new_options[] = {
    {"if-needed", 0, NULL, OPT_NOTHING, "if FILE exists, print its public key"},
    {0},
};

static const struct cmd publisher_subcommands[] = {
    {.name = "publisher new",
     .synopsis = "FILE",
     .summary = "create a key for signing",
     .help =
         "Write a new secret key to FILE, and print its public key. FILE must\n"
         "not exist, unless --if-needed is given. The key has the format of\n"
         "minisign, and no password. The command needs no node.",
     .options = new_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_FILES,
     .is_local = true,
     .exec = cmd_publisher_new},
    {.name = "publisher ls",
     .synopsis = "",
     .summary = "list the keys that the node trusts",
     .help = "List the entries of the node's setting trust.publishers.",
     .exec = cmd_publisher_ls},
    {.name = "publisher refusals",
     .synopsis = "",
     .summary = "list what the node refuses, and why",
     .help = "List the versions, channels and configurations that the node "
             "ignores\n"
             "because of their signature. The newest refusal comes first.",
     .exec = cmd_publisher_refusals},
    {0},
};

const struct cmd publisher_commands[] = {
    {.name = "publisher",
     .synopsis = "COMMAND",
     .summary = "manage keys that sign images and configurations",
     .help =
         "A publisher signs images, channels and configurations with a key\n"
         "that no node holds. A node whose setting trust.publishers lists the\n"
         "key for a name ignores whatever else is published under that name.\n"
         "\n"
         "To sign, pass --sign KEYFILE to the command that publishes, or set\n"
         "FIRN_SIGNING_KEY to the path or the text of the key.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = publisher_subcommands},
    {0},
};
