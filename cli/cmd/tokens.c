/* firn token, and the parsing of the token that this program sends. */
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/text.h"
#include "cli/cmd/access/cluster_logins.h"
#include "cli/cmd/access/credentials.h"
#include "cli/cmd/access/login.h"
#include "cli/cmd/cmd.h"
#include "cli/util/table.h"
#include "crypto/token_proof.h"

#define TOKENS_PATH "/api/v1/tokens"
#define DAY_S 86400

/* ---- a token that this program uses -------------------------------------*/

#define PIN_LEN 43 /* 32 bytes in base64 */

enum err login_pin(const char *text, char out[static 64])
{
    uint8_t id[36];
    size_t len;

    if (strlen(text) != PIN_LEN ||
        base64_parse(text, PIN_LEN, id, &len) != ERR_OK)
        return ERR_INVALID;
    snprintf(out, 64, "sha256//%s=", text);
    for (char *p = out + strlen("sha256//"); *p != '\0'; p++) {
        if (*p == '-')
            *p = '+';
        else if (*p == '_')
            *p = '/';
    }
    return ERR_OK;
}

enum err login_read(const char *text, bool is_private, struct http_login *out,
                    struct errmsg *em)
{
    size_t len = text != NULL ? strcspn(text, ".") : 0;

    *out = (struct http_login){0};
    if (len == 0)
        return ERR_OK;
    if (!is_private) {
        err_set(em, "FIRN_TOKEN would be sent unencrypted; use https:// in "
                    "the URL");
        return ERR_INVALID;
    }
    if (len >= sizeof out->token ||
        (text[len] == '.' && login_pin(text + len + 1, out->pin) != ERR_OK)) {
        err_set(em, "FIRN_TOKEN is not complete; copy the entire token");
        return ERR_INVALID;
    }
    memcpy(out->token, text, len);
    out->is_cluster =
        strncmp(text, CLUSTER_TOKEN_PREFIX, strlen(CLUSTER_TOKEN_PREFIX)) == 0;
    return ERR_OK;
}

enum err login_check_blobs(struct cli *c, bool *lacks_scope, struct errmsg *em)
{
    json_auto_t *session = NULL;
    enum err e =
        api_find(c, "/api/v1/session", API_ABSENT("node_refused", "only_here"),
                 &session, em);

    *lacks_scope =
        session != NULL && !api_contains(session, "scopes", "blobs:read");
    return e;
}

/* ---- commands -----------------------------------------------------------*/

static json_t *split_list(const char *list)
{
    json_t *items = json_array();

    while (*list != '\0') {
        size_t len = strcspn(list, ",");

        json_array_append_new(items, json_stringn(list, len));
        list += len;
        list += *list == ',';
    }
    return items;
}

static json_t *scopes_of(const struct opts *o)
{
    const char *list = opts_value(o, "scope");

    if (list == NULL)
        list = opts_has(o, "rule") ? "" : "operator";
    return split_list(list);
}

enum err login_check_rules(const struct opts *o, const char *alternative,
                           struct errmsg *em)
{
    const char *list = opts_value(o, "rule");

    if (list == NULL)
        return ERR_OK;
    /* As after `--rule "$RULES"` with an unset variable. */
    if (list[strspn(list, ", \t\r\n")] == '\0') {
        err_set(em,
                "--rule is empty. Give a rule, or use --%s alone for "
                "access to all names.",
                alternative);
        return ERR_INVALID;
    }
    if (!utf8_is_text(list, strlen(list))) {
        err_set(em, "--rule: a rule must be UTF-8 text");
        return ERR_INVALID;
    }
    return ERR_OK;
}

enum err login_add_rules(json_t *body, const char *list)
{
    return list == NULL ||
                   json_object_set_new(body, "rules", split_list(list)) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* If the node reports no external address, the port is the default of `firn remote enable`. */
static void note_remote_use(struct cli *c)
{
    json_auto_t *remote = api_hint(c, "/api/v1/remote");
    const char *url, *port;

    url = json_string_value(json_array_get(json_object_get(remote, "urls"), 0));
    port = url != NULL ? strrchr(url, ':') : NULL;
    cli_note(c,
             "The token is shown only once. To use it on another machine:\n"
             "  export FIRN_URL=https://THIS-MACHINE%s FIRN_TOKEN=...",
             port != NULL ? port : ":8420");
}

static enum err cmd_token_new(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    unsigned days = 0;
    json_auto_t *body = NULL, *token = NULL;
    enum err e = opts_number(o, "days", &days, em);

    if (e == ERR_OK)
        e = login_check_rules(o, "scope", em);
    if (e != ERR_OK)
        return e;
    body =
        json_pack("{s:s, s:o}", "name", opts_arg(o, 0), "scopes", scopes_of(o));
    if (days > 0)
        json_object_set_new(body, "expires_s",
                            json_integer((json_int_t)days * DAY_S));
    if (opts_has(o, "if-needed"))
        json_object_set_new(body, "if_needed", json_true());
    if (opts_has(o, "cluster")) {
        json_object_set_new(body, "cluster", json_true());
        http_prefer_socket(c->http);
    }
    e = login_add_rules(body, opts_value(o, "rule"));
    if (e == ERR_OK)
        e = api_call(c, "POST", TOKENS_PATH, body, &token, em);
    cluster_logins_warn(token);
    if (e == ERR_OK && c->json) {
        e = cli_print_json(token);
    } else if (json_is_false(json_object_get(token, "changed"))) {
        cli_note(c, "The token already exists, and cannot be shown again.");
    } else if (e == ERR_OK && opts_has(o, "cluster")) {
        term_line(stdout, api_str(token, "token"));
        fflush(stdout);
        cluster_logins_note_urls(c, token);
    } else if (e == ERR_OK) {
        term_put(stdout, api_str(token, "token"));
        putchar('\n');
        fflush(stdout);
        if (!c->quiet)
            note_remote_use(c);
    }
    return e;
}

#define RIGHTS_SIZE 1024

static void append_words(char text[static RIGHTS_SIZE], const json_t *words)
{
    const json_t *one;
    size_t i;

    json_array_foreach(words, i, one)
    {
        size_t len = strlen(text);

        if (json_is_string(one))
            snprintf(text + len, RIGHTS_SIZE - len, "%s%s", len > 0 ? "," : "",
                     json_string_value(one));
    }
}

void login_put_rights(struct table *t, const json_t *holder)
{
    char text[RIGHTS_SIZE];

    snprintf(text, sizeof text, "%s", api_str(holder, "role"));
    append_words(text, json_object_get(holder, "scopes"));
    append_words(text, json_object_get(holder, "rules"));
    if (api_flag(holder, "cluster"))
        snprintf(text + strlen(text), sizeof text - strlen(text), " (cluster)");
    table_cell(t, text);
}

static enum err print_tokens(const json_t *items)
{
    static const struct table_column columns[] = {
        {"NAME"}, {"EXPIRES"}, {"LAST USED"}, {"SCOPES", .spare = 1}};
    table_auto_t t = {0};
    const json_t *token;
    size_t i;

    table_init(&t, columns, 4, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, token)
    {
        const char *expires = api_str(token, "expires");
        const char *used = api_str(token, "used");

        table_cell(&t, api_str(token, "name"));
        table_cell(&t, *expires != '\0' ? expires : "never");
        table_cell(&t, *used != '\0' ? used : "never");
        login_put_rights(&t, token);
    }
    return table_print(&t);
}

static enum err cmd_token_ls(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    json_auto_t *list = NULL;
    enum err e;

    if (opts_has(o, "cluster"))
        return cmd_token_ls_cluster(c, o, em);
    e = api_call(c, "GET", TOKENS_PATH, NULL, &list, em);
    if (e == ERR_OK && c->json)
        e = cli_print_items(json_object_get(list, "items"));
    else if (e == ERR_OK)
        e = print_tokens(json_object_get(list, "items"));
    return e;
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *name, struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = TOKENS_PATH "/", .name = name};
    json_auto_t *reply = NULL;
    enum err e = thing_call(c, &t, NULL, &reply, em);

    cluster_logins_warn(reply);
    return e;
}

static enum err cmd_token_rm(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    if (opts_has(o, "cluster"))
        return cmd_token_rm_cluster(c, o, em);
    return cli_each(c, o, 0, "token rm", remove_one);
}

/* ---- options and help ---- */

static const struct opt new_options[] = {
    {"scope", 0, "SCOPE,...", OPT_NOTHING,
     "see `firn help token` (default operator)", .is_list = true},
    {"rule", 0, "RULE,...", OPT_NOTHING,
     "allow only these names, as in 'images:write=ci-*'", .is_list = true},
    {"days", 0, "N", OPT_NOTHING, "expire after N days"},
    {"cluster", 0, NULL, OPT_NOTHING, "for all full, permanent members"},
    {"if-needed", 0, NULL, OPT_NOTHING,
     "with --cluster, succeed if the token exists"},
    {0},
};

static const struct opt cluster_options[] = {
    {"cluster", 0, NULL, OPT_NOTHING,
     "include invitations, and the tokens of all nodes"},
    {0},
};

static const struct opt renew_options[] = {
    {"days", 0, "N", OPT_NOTHING,
     "expire N days from now (default and limit 365)"},
    {0},
};

static const struct cmd token_subcommands[] = {
    {.name = "token new",
     .synopsis = "NAME",
     .summary = "create a token and print it",
     .help =
         "Create a token and print it. NAME identifies its holder. The token\n"
         "is shown only once. With --rule, the token has no other scopes than\n"
         "those of --scope.\n"
         "\n"
         "With --cluster, every full, permanent member accepts the token. If\n"
         "its only scope is metrics:read, all nodes accept it.",
     .options = new_options,
     .min_args = 1,
     .max_args = 1,
     .exec = cmd_token_new},
    {.name = "token ls",
     .synopsis = "",
     .summary = "list tokens",
     .help =
         "List the tokens with their name, expiry, latest use and scopes.\n"
         "\n"
         "With --cluster, the list has the tokens and invitations of all\n"
         "nodes, with their ids, creators and latest use on any node. The\n"
         "command names the nodes that did not respond, and exits with 1 if\n"
         "one of them is a full, permanent member.",
     .options = cluster_options,
     .exec = cmd_token_ls},
    {.name = "token renew",
     .synopsis = "NAME|ID",
     .summary = "postpone the expiry of a token or invitation",
     .help = "Postpone the expiry of a token or invitation that is listed by\n"
             "`firn token ls --cluster`. The secret stays the same, so its "
             "holders\n"
             "need no change. The command never shortens a lifetime.",
     .options = renew_options,
     .min_args = 1,
     .max_args = 1,
     .exec = cmd_token_renew},
    {.name = "token rm",
     .synopsis = "NAME...",
     .summary = "revoke tokens",
     .help =
         "Revoke tokens. The node rejects them immediately, and so do all\n"
         "connected members for a token of the cluster.\n"
         "\n"
         "With --cluster, NAME is a name or id from `firn token ls --cluster`.",
     .options = cluster_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_token_rm},
    {0},
};

const struct cmd tokens_commands[] = {
    {.name = "token",
     .synopsis = "COMMAND",
     .summary = "manage tokens for scripts and remote access",
     .help =
         "If other machines can reach an address in http.listen, the node\n"
         "serves that address with TLS and requires a login or a token for\n"
         "each request. Create a token on the node's own machine:\n"
         "\n"
         "  firn token new laptop                # prints the token, once\n"
         "  export FIRN_URL=https://HOST:8420 FIRN_TOKEN=...    # on the "
         "laptop\n"
         "  firn status\n"
         "\n"
         "Alternatively, FIRN_TOKEN_FILE names a file that contains the\n"
         "token. In a browser, enter the token as the password, with any user\n"
         "name. The scopes are:\n"
         "\n"
         "  viewer        read everything\n"
         "  operator      read and write\n"
         "  admin         do everything, including creating tokens\n"
         "  metrics:read  node:read  node:write  blobs:read  blobs:write\n"
         "  docs:read  docs:write  images:read  images:write\n"
         "                read or write one part of the API\n"
         "  import        with a write scope, import from a URL on any host\n"
         "  configs:read  configs:follow  configs:publish\n"
         "                read, follow or publish configurations\n"
         "  trust:read    read the trusted publishers\n"
         "  services:call call the services of members\n"
         "\n"
         "A rule, SCOPE=PATTERN, gives a scope only for some images,\n"
         "configurations or keys. A pattern is a name, or a prefix and *:\n"
         "\n"
         "  firn token new builds --rule 'images:write=ci-*,docs:write=ci/*'",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = token_subcommands},
    {0},
};
