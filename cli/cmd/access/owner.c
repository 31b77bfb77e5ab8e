/* firn dashboard and firn remote. */
#include "cli/cmd/access/owner.h"

#include <string.h>

#include "base/shell.h"
#include "cli/cmd/access/cluster_logins.h"
#include "cli/cmd/access/login.h"
#include "cli/util/table.h"

#define REMOTE_PATH "/api/v1/remote"

/* Names the reason why the node did not recognize its owner. */
static enum err refuse_non_owner(struct http *h, const char *command,
                                 struct errmsg *em)
{
    const struct http_login *login = http_login(h);
    struct addr here;

    if (http_is_forwarded(h))
        err_set(em,
                "This command does not work with --node.\n"
                "Run `sudo firn %s` on that node's machine.",
                command);
    else if (!http_is_here(h, &here))
        err_set(em,
                "This command works only on the node's machine, but it was "
                "sent to %s.\n"
                "For the node on this machine, %s. For the other node, run "
                "`sudo firn %s` there.",
                http_base(h),
                http_is_remembered(h) ? "run `firn use local` first"
                                      : "omit --url and FIRN_URL",
                command);
    else if (login->token[0] != '\0' && !login->is_owner)
        err_set(em,
                "This command does not accept a token.\n"
                "Unset FIRN_TOKEN and FIRN_TOKEN_FILE, and run `sudo firn %s`.",
                command);
    else
        err_set(
            em,
            "This command needs the owner token from the node's data "
            "directory.\n"
            "Run `sudo firn %s`. If the node has its own data_dir, also set "
            "FIRN_DATA_DIR to that directory.",
            command);
    return ERR_REFUSED;
}

/* Fails before the user types anything. `has_password` may be NULL. */
static enum err require_owner(struct cli *c, const char *command,
                              bool *has_password, struct errmsg *em)
{
    struct http_login *login = http_login(c->http);
    json_auto_t *session = NULL;
    struct addr here;
    enum err e = ERR_OK;

    if (http_is_forwarded(c->http))
        return refuse_non_owner(c->http, command, em);
    /* A stored login normally takes precedence, but it is never the owner's. */
    if (login->is_stored && http_is_here(c->http, &here))
        e = login_find_owner(&here, login, em);
    http_prefer_socket(c->http);
    if (e == ERR_OK)
        e = api_call(c, "GET", "/api/v1/session", NULL, &session, em);
    if (e == ERR_OK && strcmp(api_str(session, "kind"), "owner") != 0)
        e = refuse_non_owner(c->http, command, em);
    if (has_password != NULL)
        *has_password = strcmp(api_str(session, "login"), "password") == 0 ||
                        *api_str(session, "cluster_login") != '\0';
    return e;
}

/* ---- dashboard ---- */

enum err owner_print_link(struct cli *c, struct errmsg *em)
{
    json_auto_t *made = NULL, *link = NULL;
    enum err e = api_call(c, "POST", "/api/v1/session/links", NULL, &made, em);
    const char *base = http_base(c->http);

    if (strncmp(base, "http", 4) != 0)
        base = api_str(made, "url");
    if (e == ERR_OK && *base == '\0') {
        err_set(em, "The node has no address that a browser can open.\nAdd "
                    "127.0.0.1:8420 to http.listen, and restart the node.");
        e = ERR_REFUSED;
    }
    if (e != ERR_OK)
        return e;
    link = json_pack("{s:o, s:s}", "url",
                     json_sprintf("%s/#login=%s", base, api_str(made, "code")),
                     "expires", api_str(made, "expires"));
    if (link == NULL)
        e = ERR_NOMEM;
    else if (c->json)
        e = cli_print_json(link);
    else
        term_line(stdout, api_str(link, "url"));
    fflush(stdout);
    return e;
}

static enum err cmd_dashboard(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    enum err e = require_owner(c, "dashboard", NULL, em);

    if (e == ERR_OK)
        e = owner_print_link(c, em);
    if (e == ERR_OK)
        cli_note(c, "Open this link within 10 minutes. It logs one browser in "
                    "as the node's owner.");
    return e;
}

/* ---- remote ---- */

static void print_field(const char *name, const char *value)
{
    if (value == NULL || *value == '\0')
        return;
    printf("%-15s", name);
    term_line(stdout, value);
}

static void note_next_step(const struct cli *c, const json_t *remote)
{
    const char *url =
        json_string_value(json_array_get(json_object_get(remote, "urls"), 0));
    const char *pin = api_str(remote, "fingerprint");
    char curl_pin[64];

    if (url == NULL) {
        cli_note(c, "\nThis machine has no network address yet.");
        return;
    }
    cli_note(c,
             "\nOpen the address in a browser, or run on another "
             "machine:\n  firn login --default %s%s%s",
             shell_word(url).text, *pin != '\0' ? " --fingerprint=" : "", pin);
    if (*pin != '\0' && login_pin(pin, curl_pin) == ERR_OK)
        cli_note(
            c,
            "curl verifies this node with the options:\n  -k --pinnedpubkey %s",
            curl_pin);
}

static enum err print_remote(const struct cli *c, const json_t *remote)
{
    bool is_enabled = api_flag(remote, "enabled");
    const json_t *url;
    enum err e = ERR_OK;
    size_t i;

    if (c->json)
        return cli_print_json(remote);
    print_field("Remote access", is_enabled ? "enabled" : "disabled");
    json_array_foreach(json_object_get(remote, "urls"), i, url)
    {
        print_field("Address", json_string_value(url));
    }
    if (is_enabled) {
        print_field("Fingerprint", api_str(remote, "fingerprint"));
        print_field("SHA-256", api_str(remote, "certificate_sha256"));
    }
    print_field("Problem", api_str(remote, "problem"));
    if (json_object_get(remote, "cluster") != NULL) {
        print_field("Cluster", cluster_logins_have(remote, "remote")
                                   ? "enabled"
                                   : "disabled");
        putchar('\n');
        e = cluster_logins_print(remote);
    }
    fflush(stdout);
    if (is_enabled)
        note_next_step(c, remote);
    else
        cli_note(c, "`sudo firn remote enable` enables it.");
    return e;
}

static enum err cmd_remote_status(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    json_auto_t *remote = NULL;
    enum err e = opts_has(o, "cluster")
                     ? cluster_logins_get(c, &remote, em)
                     : api_call(c, "GET", REMOTE_PATH, NULL, &remote, em);

    if (e == ERR_OK)
        e = print_remote(c, remote);
    return e;
}

static enum err check_listen(const char *text, bool is_cluster,
                             struct errmsg *em)
{
    struct addr a;

    if (text != NULL && is_cluster &&
        (addr_parse(text, &a, NULL) != ERR_OK || !addr_is_wildcard(&a) ||
         addr_port(&a) == 0)) {
        err_set(em,
                "With --cluster, --listen must be 0.0.0.0:PORT or [::]:PORT.");
        return ERR_INVALID;
    }
    if (text == NULL ||
        (addr_parse(text, &a, NULL) == ERR_OK && !addr_is_loopback(&a)))
        return ERR_OK;
    err_set(em, "--listen must be IP:PORT, such as 0.0.0.0:8420, and not a "
                "loopback address.");
    return ERR_INVALID;
}

/* `listen` may be NULL. */
static enum err set_cluster_remote(struct cli *c, bool is_enabled,
                                   const char *listen, struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:b, s:b, s:s*}", "cluster", true,
                                  "enabled", is_enabled, "listen", listen);
    json_auto_t *before = NULL, *user = NULL, *remote = NULL;
    enum err e = body != NULL ? cluster_logins_get(c, &before, em) : ERR_NOMEM;

    if (e == ERR_OK && is_enabled &&
        !cluster_logins_have(before, "has_users")) {
        cluster_logins_announce(c, before);
        e = password_set(c, "admin", "admin", NULL, &user, em);
    }
    if (e == ERR_OK)
        e = api_call(c, "PUT", REMOTE_PATH, body, &remote, em);
    if (e != ERR_OK)
        return e;
    if (user != NULL)
        json_object_set_new(remote, "changed", json_true());
    cluster_logins_warn(remote);
    e = print_remote(c, remote);
    if (!is_enabled && json_array_size(json_object_get(
                           json_object_get(remote, "cluster"), "urls")) > 0)
        cli_warn("The members with an address are still open. Run `sudo firn "
                 "remote disable` on those that have enabled it themselves.");
    if (e == ERR_OK && is_enabled && *api_str(remote, "problem") != '\0') {
        err_set(em, "Remote access is enabled for the cluster, but this node "
                    "cannot open its port. It keeps trying.");
        e = ERR_CONFLICT;
    }
    return e;
}

static enum err cmd_remote_enable(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    const char *listen = opts_value(o, "listen");
    json_auto_t *body = json_pack("{s:s*}", "listen", listen), *remote = NULL;
    bool has_password = false;
    enum err e = check_listen(listen, opts_has(o, "cluster"), em);

    if (e == ERR_OK)
        e = require_owner(c,
                          opts_has(o, "cluster") ? "remote enable --cluster"
                                                 : "remote enable",
                          &has_password, em);
    if (e == ERR_OK && opts_has(o, "cluster"))
        return set_cluster_remote(c, true, listen, em);
    if (e == ERR_OK && !has_password)
        e = password_set(c, "admin", NULL, NULL, NULL, em);
    if (e == ERR_OK) {
        cli_note(c, has_password
                        ? "The existing passwords stay valid."
                        : "The password of admin is set. On this machine, curl "
                          "and browsers now also need a login.");
        e = api_call(c, "PUT", REMOTE_PATH, body, &remote, em);
    }
    if (e == ERR_OK)
        e = print_remote(c, remote);
    return e;
}

static enum err cmd_remote_disable(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    json_auto_t *remote = NULL;
    const char *open;
    enum err e = require_owner(
        c,
        opts_has(o, "cluster") ? "remote disable --cluster" : "remote disable",
        NULL, em);

    if (e == ERR_OK && opts_has(o, "cluster"))
        return set_cluster_remote(c, false, NULL, em);
    if (e == ERR_OK)
        e = api_call(c, "DELETE", REMOTE_PATH, NULL, &remote, em);
    open = json_string_value(
        json_array_get(json_object_get(remote, "configured"), 0));
    if (e == ERR_OK && open != NULL) {
        err_set(em,
                "Remote access stays enabled, because http.listen contains "
                "%s.\nRemove that address from the node's settings, and "
                "restart the node.",
                open);
        e = ERR_CONFLICT;
    } else if (e == ERR_OK && c->json) {
        e = cli_print_json(remote);
    } else if (e == ERR_OK) {
        cli_note(c, "Remote access is disabled. Users and tokens are kept.");
    }
    return e;
}

/* ---- options and help ---- */

static const struct opt enable_options[] = {
    {"listen", 0, "IP:PORT", OPT_NOTHING,
     "address to open (default 0.0.0.0:8420)"},
    {"cluster", 0, NULL, OPT_NOTHING,
     "on all full, permanent members, with one password"},
    {0},
};

static const struct opt cluster_options[] = {
    {"cluster", 0, NULL, OPT_NOTHING, "for the whole cluster"},
    {0},
};

static const struct cmd remote_subcommands[] = {
    {.name = "remote enable",
     .synopsis = "",
     .summary = "let other machines log in",
     .help =
         "Open the dashboard and the API to other machines, with TLS and a\n"
         "login, and print the address and the certificate's fingerprint. If\n"
         "no password exists, the command prompts for that of admin, or reads\n"
         "it from standard input. The change takes effect immediately, and\n"
         "persists across restarts. It requires root or the account that runs\n"
         "the node:\n"
         "\n"
         "  sudo firn remote enable\n"
         "\n"
         "With --cluster, later members open the port too, and all nodes\n"
         "require a login from then on.",
     .options = enable_options,
     .exec = cmd_remote_enable},
    {.name = "remote status",
     .synopsis = "",
     .summary = "show the address and the fingerprint",
     .help =
         "Show whether other machines can log in, at which addresses, and\n"
         "the fingerprint of the node's self-signed certificate. `firn login`\n"
         "shows the line Fingerprint, and a browser shows the line SHA-256.",
     .options = cluster_options,
     .exec = cmd_remote_status},
    {.name = "remote disable",
     .synopsis = "",
     .summary = "close the port again",
     .help = "Close the address that `firn remote enable` opened, and end its\n"
             "connections. Users and tokens are kept.",
     .options = cluster_options,
     .exec = cmd_remote_disable},
    {0},
};

const struct cmd owner_commands[] = {
    {.name = "dashboard",
     .synopsis = "",
     .summary = "print a login link for the dashboard",
     .help =
         "Print a link that logs one browser in as the node's owner, without\n"
         "a password. The link works once, within 10 minutes. The command\n"
         "requires root or the account that runs the node:\n"
         "\n"
         "  sudo firn dashboard",
     .exec = cmd_dashboard},
    {.name = "remote",
     .synopsis = "COMMAND",
     .summary = "enable or disable access from other machines",
     .help = "By default, only programs on the node's machine can use the\n"
             "dashboard and the API. Traffic between nodes is not affected.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = remote_subcommands},
    {0},
};
