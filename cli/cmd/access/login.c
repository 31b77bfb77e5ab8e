/* firn passwd, login, logout and user. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/shell.h"
#include "cli/client/doubt.h"
#include "cli/client/logins.h"
#include "cli/cmd/access/cluster_logins.h"
#include "cli/cmd/access/credentials.h"
#include "cli/cmd/access/login.h"
#include "cli/util/confirm.h"
#include "cli/util/secret.h"
#include "cli/util/table.h"

#define SESSION_PATH "/api/v1/session"
#define USERS_PATH "/api/v1/users"

/* ---- passwords ----------------------------------------------------------*/

static enum err read_new_password(const char *user,
                                  char out[static PASSWORD_SIZE],
                                  struct errmsg *em)
{
    char again[PASSWORD_SIZE], prompt[80];
    enum err e;

    snprintf(prompt, sizeof prompt, "New password for %.40s: ", user);
    e = secret_read_password(prompt, out, em);
    if (e != ERR_OK || !isatty(STDIN_FILENO))
        return e;
    e = secret_read_password("Repeat the password: ", again, em);
    if (e == ERR_OK && strcmp(out, again) != 0) {
        err_set(em, "the passwords differ; nothing was changed");
        e = ERR_INVALID;
    }
    explicit_bzero(again, sizeof again);
    return e;
}

/* Applies the node's rule before the user types a password twice. If the
 * node refuses this request, the request that sets the password reports the reason. */
static enum err check_may_set_password(struct cli *c, struct errmsg *em)
{
    json_auto_t *session = NULL;
    bool is_first, is_refused;
    const char *kind;
    enum err e = api_call(c, "GET", SESSION_PATH, NULL, &session, em);

    if (e != ERR_OK)
        return e == ERR_UNREACHABLE || e == ERR_CANCELLED ? e : ERR_OK;
    kind = api_str(session, "kind");
    is_first = strcmp(api_str(session, "login"), "password") != 0;
    is_refused = strcmp(kind, "local") == 0 || strcmp(kind, "nobody") == 0 ||
                 (is_first && strcmp(kind, "token") == 0);
    if (!is_refused)
        return ERR_OK;
    if (geteuid() == 0 && strcmp(kind, "local") == 0)
        err_set(em, "Setting a password needs the node's owner token, which "
                    "was not found.\n"
                    "Set FIRN_DATA_DIR to the node's data_dir, and run the "
                    "command again.");
    else if (is_first)
        err_set(em, "Setting the first password needs root or the account that "
                    "runs the node.\n"
                    "Run `sudo firn passwd` on the node's machine.\n"
                    "If the node has its own data_dir, set FIRN_DATA_DIR to "
                    "that directory.");
    else
        err_set(em,
                "Changing a password needs root or a login.\nRun `sudo firn "
                "passwd` on the node's machine, or `firn login` first.\n"
                "If the node has its own data_dir, set FIRN_DATA_DIR to that "
                "directory.");
    return ERR_REFUSED;
}

enum err password_set(struct cli *c, const char *user, const char *role,
                      const char *rules, json_t **cluster_reply,
                      struct errmsg *em)
{
    struct thing t = {.method = "PUT", .prefix = USERS_PATH "/", .name = user};
    char password[PASSWORD_SIZE];
    json_auto_t *body = NULL;
    enum err e = read_new_password(user, password, em);

    if (e != ERR_OK)
        return e;
    body = json_pack("{s:s}", "password", password);
    explicit_bzero(password, sizeof password);
    if (body == NULL) {
        err_set(em, "the password is not UTF-8");
        return ERR_INVALID;
    }
    if (role != NULL)
        json_object_set_new(body, "role", json_string(role));
    if (cluster_reply != NULL)
        json_object_set_new(body, "cluster", json_true());
    e = login_add_rules(body, rules == NULL && role != NULL ? "" : rules);
    if (e == ERR_OK)
        e = thing_call(c, &t, body, cluster_reply, em);
    return e;
}

static enum err set_cluster_password(struct cli *c, const struct opts *o,
                                     const char *user, struct errmsg *em)
{
    json_auto_t *before = NULL, *reply = NULL;
    enum err e = cluster_logins_get(c, &before, em);

    if (e != ERR_OK)
        return e;
    cluster_logins_announce(c, before);
    e = password_set(c, user, opts_value(o, "role"), opts_value(o, "rule"),
                     &reply, em);
    if (e != ERR_OK)
        return e;
    cluster_logins_warn(reply);
    if (c->json)
        return cli_print_json(reply);
    if (api_flag(reply, "changed"))
        cli_note(c,
                 "The password of %s is set for all full, permanent members. "
                 "Tokens stay valid.",
                 user);
    else
        cli_note(c, "The user %s already has this password.", user);
    return ERR_OK;
}

static enum err cmd_passwd(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *user = opts_args(o) > 0 ? opts_arg(o, 0) : "admin";
    enum err e = login_check_rules(o, "role", em);

    http_prefer_socket(c->http);
    if (e == ERR_OK)
        e = check_may_set_password(c, em);
    if (e == ERR_OK && opts_has(o, "cluster"))
        return set_cluster_password(c, o, user, em);
    if (e == ERR_OK)
        e = password_set(c, user, opts_value(o, "role"), opts_value(o, "rule"),
                         NULL, em);
    if (e == ERR_OK)
        cli_note(c, "This node now requires a login. Log in with a browser or "
                    "with\n`firn login URL`. Tokens stay valid; "
                    "`firn token ls` lists them.");
    return e;
}

/* ---- login --------------------------------------------------------------*/

/* Compares the node's fingerprint with --fingerprint, or asks the user to
 * confirm it. */
static enum err confirm_pin(struct cli *c, const struct opts *o,
                            const char *pin, struct errmsg *em)
{
    const char *expected = opts_value(o, "fingerprint");
    char answer[16] = "", url[ERRMSG_MAX];

    if (expected != NULL && strcmp(expected, pin) == 0)
        return ERR_OK;
    if (expected != NULL) {
        err_set(em, "another node is at %s; its fingerprint is %s",
                http_base(c->http), pin);
        return ERR_AUTH;
    }
    cli_redact_url(http_base(c->http), url, sizeof url);
    fprintf(
        stderr,
        "No trusted authority signed the certificate of %s. Its fingerprint is:"
        "\n\n  %s\n\n",
        url, pin);
    if (isatty(STDIN_FILENO)) {
        fputs("Does `sudo firn remote status` on the node print the same "
              "fingerprint? [y/N] ",
              stderr);
        fflush(stderr);
        if (fgets(answer, sizeof answer, stdin) != NULL &&
            (*answer == 'y' || *answer == 'Y'))
            return ERR_OK;
        err_set(em, "The login was cancelled, and no password was sent.");
        return ERR_CANCELLED;
    }
    err_set(
        em,
        "Compare the fingerprint with `sudo firn remote status` on the node, "
        "then pass it with --fingerprint.");
    return ERR_AUTH;
}

/* Only the request for the fingerprint accepts any certificate. For all
 * later requests, libcurl checks the certificate against that fingerprint. */
static enum err pin_node(struct cli *c, const struct opts *o,
                         char pin[static 64], struct errmsg *em)
{
    struct http_login *login = http_login(c->http);
    json_auto_t *session = NULL;
    enum err e;

    snprintf(login->pin, sizeof login->pin, LOGIN_ANY_PIN);
    e = api_call(c, "GET", SESSION_PATH, NULL, &session, em);
    if (e != ERR_OK)
        return e;
    snprintf(pin, 64, "%s", api_str(session, "fingerprint"));
    if (*pin == '\0' || login_pin(pin, login->pin) != ERR_OK) {
        err_set(em,
                "the certificate of %s is neither signed by a trusted "
                "authority nor the node's own; set SSL_CERT_FILE to the "
                "certificate of the authority",
                http_base(c->http));
        return ERR_AUTH;
    }
    return confirm_pin(c, o, pin, em);
}

static enum err create_session(struct cli *c, const char *user,
                               const char *password, json_t **out,
                               struct errmsg *em)
{
    char machine[LOGIN_MACHINE_SIZE];
    json_auto_t *body = NULL;

    logins_name_machine(http_base(c->http), machine);
    body = json_pack("{s:s, s:s, s:s}", "user", user, "password", password,
                     "machine", machine);
    return api_call(c, "POST", SESSION_PATH, body, out, em);
}

static enum err send_password(struct cli *c, const struct opts *o, json_t **out,
                              struct errmsg *em)
{
    const char *user = opts_value(o, "user");
    char password[PASSWORD_SIZE], prompt[80];
    enum err e;

    if (user == NULL)
        user = "admin";
    snprintf(prompt, sizeof prompt, "Password for %.40s: ", user);
    e = secret_read_password(prompt, password, em);
    if (e != ERR_OK)
        return e;
    e = create_session(c, user, password, out, em);
    explicit_bzero(password, sizeof password);
    if (strcmp(c->problem, "login_failed") == 0)
        err_set(em, "Wrong password for %.64s.", user);
    return e;
}

/* The user should not type a password for a node that has none, and must not give the cluster's
 * password to a consumer. */
static enum err check_has_password(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    json_auto_t *session = NULL;
    enum err e = api_call(c, "GET", SESSION_PATH, NULL, &session, em);

    if (e == ERR_OK && !opts_has(o, "local-user") &&
        strcmp(api_str(session, "cluster_login"), "elsewhere") == 0) {
        err_set(em, "This node does not have the cluster's users, so no "
                    "password was sent.\n"
                    "Log in to a full, permanent member, or use sudo on this "
                    "node. For a user of this node only, add --local-user.");
        e = ERR_CONFLICT;
    } else if (e == ERR_OK &&
               strcmp(api_str(session, "login"), "password") != 0) {
        err_set(em, "No password is set on this node.\nRun `sudo firn passwd` "
                    "on the node's machine.");
        e = ERR_CONFLICT;
    }
    return e;
}

static enum err log_in(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *base = http_base(c->http);
    char pin[64] = "", token[LOGIN_LINE_SIZE];
    struct addr here;
    json_auto_t *made = NULL;
    enum err e;

    *http_login(c->http) = (struct http_login){0};
    if (strncmp(base, "https:", 6) != 0 && !http_is_here(c->http, &here)) {
        err_set(
            em,
            "the password would be sent unencrypted; use https:// in the URL");
        return ERR_INVALID;
    }
    e = api_call(c, "GET", SESSION_PATH, NULL, NULL, em);
    if (e == ERR_AUTH)
        e = pin_node(c, o, pin, em);
    if (e == ERR_OK)
        e = check_has_password(c, o, em);
    if (e == ERR_OK)
        e = send_password(c, o, &made, em);
    if (e != ERR_OK)
        return e;
    snprintf(token, sizeof token, "%s%s%s", api_str(made, "token"),
             *pin != '\0' ? "." : "", pin);
    e = logins_store(base, token, em);
    explicit_bzero(token, sizeof token);
    if (e == ERR_OK && opts_has(o, "default"))
        e = default_node_store(base, em);
    if (e == ERR_OK && opts_has(o, "default"))
        cli_note(c,
                 "Logged in as %s. Commands now go to %s; `firn use local` "
                 "undoes that.",
                 api_str(made, "name"), base);
    else if (e == ERR_OK)
        cli_note(c, "Logged in as %s. `firn --url %s` works from now on.",
                 api_str(made, "name"), shell_word(base).text);
    return e;
}

static enum err log_out(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *base = http_base(c->http);
    char token[LOGIN_LINE_SIZE], chosen[LOGIN_LINE_SIZE];
    enum err e, sent = ERR_OK;

    if (!logins_find(base, token)) {
        err_set(em, "no login is stored for %s", base);
        return ERR_NOT_FOUND;
    }
    e = login_read(token, true, http_login(c->http), em);
    explicit_bzero(token, sizeof token);
    if (e == ERR_OK)
        sent = api_call(c, "DELETE", SESSION_PATH, NULL, NULL, em);
    e = logins_store(base, NULL, em);
    if (e == ERR_OK && default_node_find(chosen) && strcmp(chosen, base) == 0) {
        e = default_node_store(NULL, em);
        if (e == ERR_OK)
            cli_note(c, "Commands now go to the node on this machine.");
    }
    if (e == ERR_OK && sent != ERR_OK)
        return cli_result(
            sent, em,
            "the stored login was removed, but it %s valid on the node",
            doubt_is_empty(http_doubt(c->http)) ? "is still" : "may still be");
    return e;
}

/* Calls `run` for the URL in the first argument, if there is one. */
static enum err with_url(struct cli *c, const struct opts *o,
                         enum err (*run)(struct cli *c, const struct opts *o,
                                         struct errmsg *em),
                         struct errmsg *em)
{
    struct cli other = *c;
    enum err e;

    if (opts_args(o) == 0)
        return run(c, o, em);
    e = http_new(opts_arg(o, 0), &other.http, em);
    if (e != ERR_OK)
        return e;
    e = run(&other, o, em);
    doubt_merge(http_doubt(c->http), http_doubt(other.http));
    http_free(other.http);
    return e;
}

static enum err cmd_login(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    return with_url(c, o, log_in, em);
}

static enum err cmd_logout(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    return with_url(c, o, log_out, em);
}

/* ---- users --------------------------------------------------------------*/

static enum err cmd_user_ls(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    static const struct table_column columns[] = {
        {"NAME"}, {"ROLE"}, {"CHANGED", .spare = 1}};
    json_t *list = NULL, *items, *user;
    enum err e = api_call(c, "GET", USERS_PATH, NULL, &list, em);
    table_auto_t t = {0};
    size_t i;

    items = json_object_get(list, "items");
    if (e == ERR_OK && c->json) {
        e = cli_print_items(items);
    } else if (e == ERR_OK) {
        table_init(&t, columns, 3, term_is_tty(stdout), stdout);
        json_array_foreach(items, i, user)
        {
            table_cell(&t, api_str(user, "name"));
            login_put_rights(&t, user);
            table_cell(&t, api_str(user, "changed"));
        }
        e = table_print(&t);
    }
    json_decref(list);
    return e;
}

/* `list` has the tokens and invitations, or is NULL. */
static enum err remove_user(struct cli *c, const struct opts *o,
                            const char *name, const json_t *list,
                            struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = USERS_PATH "/", .name = name};
    json_auto_t *reply = NULL;
    enum err e = ERR_OK;

    if (confirm_is_needed(o))
        e = credentials_confirm_removal(list, name, opts_has(o, "revoke"), em);
    if (e == ERR_OK)
        e = thing_call(c, &t, NULL, &reply, em);
    if (e == ERR_OK)
        credentials_note_ended(c, list, name);
    cluster_logins_warn(reply);
    return e;
}

/* The list comes first, because the removal may end the caller's own login. Without the list, only a
 * command that has nobody to ask continues. */
static enum err remove_and_warn(struct cli *c, const struct opts *o,
                                const char *name, struct errmsg *em)
{
    json_auto_t *list = NULL;
    struct errmsg why = {0};
    enum err e, listed = credentials_get(c, &list, &why);

    if (listed != ERR_OK && confirm_is_needed(o)) {
        *em = why;
        return listed;
    }
    e = remove_user(c, o, name, list, em);
    if (e != ERR_OK)
        return e;
    if (listed != ERR_OK)
        cli_warn("The tokens and invitations that %s created could not be "
                 "listed.\n%s",
                 name, why.text);
    credentials_warn_remaining(list, name);
    credentials_warn_unattributed(list);
    return ERR_OK;
}

/* The revocation by name follows the removal, after which the user can create nothing. An earlier run
 * may have removed the user. */
static enum err remove_and_revoke(struct cli *c, const struct opts *o,
                                  const char *name, struct errmsg *em)
{
    json_auto_t *list = NULL;
    enum err revoked, e = credentials_get(c, &list, em);

    if (e == ERR_OK)
        e = remove_user(c, o, name, list, em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    revoked = credentials_revoke_created(c, name, em);
    credentials_warn_unattributed(list);
    return revoked == ERR_NOT_FOUND ? e : revoked;
}

static enum err cmd_user_rm(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    return cli_each(c, o, 0, "user rm",
                    opts_has(o, "revoke") ? remove_and_revoke
                                          : remove_and_warn);
}

/* ---- options and help ---- */

static const struct opt login_options[] = {
    {"user", 'u', "NAME", OPT_NOTHING, "user name (default admin)"},
    {"fingerprint", 0, "TEXT", OPT_NOTHING,
     "accept only this certificate, without a prompt"},
    {"default", 0, NULL, OPT_NOTHING, "send later commands to this node"},
    {"local-user", 0, NULL, OPT_NOTHING,
     "on a consumer, log in as one of its own users"},
    {0},
};

static const struct opt passwd_options[] = {
    {"role", 0, "ROLE", OPT_NOTHING, "limited, viewer, operator or admin"},
    {"rule", 0, "RULE,...", OPT_NOTHING,
     "also allow these names; see `firn help token`", .is_list = true},
    {"cluster", 0, NULL, OPT_NOTHING, "for all full, permanent members"},
    {0},
};

static const struct opt user_rm_options[] = {
    {"revoke", 0, NULL, OPT_NOTHING,
     "revoke by the creator's name, on all members"},
    {"yes", 'y', NULL, OPT_NOTHING, "do not ask for confirmation"},
    {0},
};

static const struct cmd user_subcommands[] = {
    {.name = "user ls",
     .synopsis = "",
     .summary = "list users",
     .help = "List the users who have a password, with their roles and rules.",
     .exec = cmd_user_ls},
    {.name = "user rm",
     .synopsis = "NAME...",
     .summary = "remove users",
     .help =
         "Remove users, end their logins, and revoke the tokens and\n"
         "invitations that they have created. On a terminal, the command\n"
         "lists those and asks first. When no user is left, local access no\n"
         "longer requires a login, unless the cluster has had a user.\n"
         "\n"
         "For a local user, only what was created on this node is revoked.\n"
         "--revoke covers every creator of that name on all members, and also\n"
         "works after the user was removed.",
     .options = user_rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_user_rm},
    {0},
};

const struct cmd login_commands[] = {
    {.name = "login",
     .synopsis = "[URL]",
     .summary = "log in to a node with a password",
     .help =
         "Log in to the node at URL and store a token, so that later commands\n"
         "with --url URL or FIRN_URL need no password. With --default, they\n"
         "need no URL either; see `firn use`. A self-signed certificate is\n"
         "identified by its fingerprint, which `sudo firn remote status`\n"
         "prints on the node.\n"
         "\n"
         "  firn login --default https://192.0.2.7:8420\n"
         "\n"
         "The command prompts for the password or reads it from standard\n"
         "input. Tokens are stored in ~/.config/firn/logins.",
     .options = login_options,
     .max_args = 1,
     .exec = cmd_login},
    {.name = "logout",
     .synopsis = "[URL]",
     .summary = "log out of a node",
     .help =
         "Revoke the login on the node at URL and delete the stored token.\n"
         "If that node was the default, commands go to the local node again.",
     .max_args = 1,
     .exec = cmd_logout},
    {.name = "use",
     .synopsis = "[URL]",
     .summary = "show or choose the default node",
     .help =
         "Send later commands to the node at URL, to which you have logged "
         "in.\n"
         "`firn use local` returns to the node on this machine. Without an\n"
         "argument, list the nodes and mark the default. --url and FIRN_URL\n"
         "take precedence over the default.",
     .max_args = 1,
     .is_local = true,
     .exec = cmd_use},
    {.name = "passwd",
     .synopsis = "[USER]",
     .summary = "set the password of a user",
     .help =
         "Set the password of USER (default admin) for the dashboard and\n"
         "`firn login`. The command prompts for the password or reads it from\n"
         "standard input. Logins that used the old password are revoked.\n"
         "Users other than admin are viewers unless --role is given. With\n"
         "--rule, a new user has the role limited, and can use only those "
         "names.\n"
         "An existing user keeps the role and the rules, but --role without\n"
         "--rule removes the rules.\n"
         "\n"
         "Setting the first password requires root or the account that runs\n"
         "the node. Afterwards, curl and browsers need a login under these\n"
         "accounts too, and so do Prometheus and VMs that read over HTTP:\n"
         "\n"
         "  sudo firn passwd\n"
         "\n"
         "With --cluster, the user is valid on every full, permanent member,\n"
         "and all nodes require a login from then on. Setting the same\n"
         "password again changes nothing.",
     .options = passwd_options,
     .max_args = 1,
     .exec = cmd_passwd},
    {.name = "user",
     .synopsis = "COMMAND",
     .summary = "list or remove users",
     .help =
         "A user logs in to the dashboard, or with `firn login`, using the\n"
         "password that `firn passwd USER` sets.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = user_subcommands},
    {0},
};
