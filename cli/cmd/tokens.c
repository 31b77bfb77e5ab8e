/* firn token, and the parsing of the token that this program sends. */
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "cli/cmd/cmd.h"
#include "cli/util/table.h"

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
    return ERR_OK;
}

/* ---- commands -----------------------------------------------------------*/

static json_t *scopes_of(const struct opts *o)
{
    const char *list = opts_value(o, "scope");
    json_t *scopes = json_array();

    if (list == NULL)
        list = "operator";
    while (*list != '\0') {
        size_t len = strcspn(list, ",");

        json_array_append_new(scopes, json_stringn(list, len));
        list += len;
        list += *list == ',';
    }
    return scopes;
}

static enum err cmd_token_new(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    unsigned days = 0;
    json_t *body, *token = NULL;
    enum err e = opts_number(o, "days", &days, em);

    if (e != ERR_OK)
        return e;
    body =
        json_pack("{s:s, s:o}", "name", opts_arg(o, 0), "scopes", scopes_of(o));
    if (days > 0)
        json_object_set_new(body, "expires_s",
                            json_integer((json_int_t)days * DAY_S));
    e = api_call(c, "POST", TOKENS_PATH, body, &token, em);
    json_decref(body);
    if (e == ERR_OK && c->json) {
        e = cli_print_json(token);
    } else if (e == ERR_OK) {
        term_put(stdout, api_str(token, "token"));
        putchar('\n');
        cli_note(c,
                 "The token is shown only once. To use it on another machine:\n"
                 "  export FIRN_URL=https://THIS-MACHINE:8420 "
                 "FIRN_TOKEN=...");
    }
    json_decref(token);
    return e;
}

static void put_scopes(struct table *t, const json_t *token)
{
    const json_t *scopes = json_object_get(token, "scopes"), *one;
    char text[256] = "";
    size_t i, len = 0;

    json_array_foreach(scopes, i, one)
    {
        int n = snprintf(text + len, sizeof text - len, "%s%s",
                         i > 0 ? "," : "", json_string_value(one));

        len += n > 0 && (size_t)n < sizeof text - len ? (size_t)n : 0;
    }
    table_cell(t, text);
}

static enum err print_tokens(const json_t *items)
{
    static const struct table_column columns[] = {
        {"NAME"}, {"EXPIRES"}, {"LAST USED"}, {"SCOPES", .spare = 1}};
    struct table t;
    const json_t *token;
    enum err e;
    size_t i;

    table_init(&t, columns, 4, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, token)
    {
        const char *expires = api_str(token, "expires");
        const char *used = api_str(token, "used");

        table_cell(&t, api_str(token, "name"));
        table_cell(&t, *expires != '\0' ? expires : "never");
        table_cell(&t, *used != '\0' ? used : "never");
        put_scopes(&t, token);
    }
    e = table_print(&t);
    table_clear(&t);
    return e;
}

static enum err cmd_token_ls(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    json_t *list = NULL;
    enum err e = api_call(c, "GET", TOKENS_PATH, NULL, &list, em);

    if (e == ERR_OK && c->json)
        e = cli_print_items(json_object_get(list, "items"));
    else if (e == ERR_OK)
        e = print_tokens(json_object_get(list, "items"));
    json_decref(list);
    return e;
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *name, struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = TOKENS_PATH "/", .name = name};

    return thing_call(c, &t, NULL, NULL, em);
}

static enum err cmd_token_rm(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    return cli_each(c, o, 0, "token rm", remove_one);
}

/* ---- options and help ---- */

static const struct opt new_options[] = {
    {"scope", 0, "SCOPE,...", OPT_NOTHING,
     "see `firn help token` (default operator)", .is_list = true},
    {"days", 0, "N", OPT_NOTHING, "expire after N days"},
    {0},
};

static const struct cmd token_subcommands[] = {
    {.name = "token new",
     .synopsis = "NAME",
     .summary = "create a token and print it",
     .help =
         "Create a token and print it. NAME identifies its holder. The token\n"
         "is shown only once.",
     .options = new_options,
     .min_args = 1,
     .max_args = 1,
     .exec = cmd_token_new},
    {.name = "token ls",
     .synopsis = "",
     .summary = "list tokens",
     .help = "List the tokens with their name, expiry, latest use and scopes.",
     .exec = cmd_token_ls},
    {.name = "token rm",
     .synopsis = "NAME...",
     .summary = "revoke tokens",
     .help = "Revoke tokens. The node rejects them immediately.",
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
         "  services:call call the services of members",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = token_subcommands},
    {0},
};
