/* firn passwd, login, logout and user, and the stored logins.
 *
 * A request uses the first of these logins that exists:
 *
 *     FIRN_TOKEN                 a token, for scripts
 *     FIRN_TOKEN_FILE            a file that contains a token
 *     ~/.config/firn/logins      from `firn login`; lines of "URL TOKEN"
 *     DATA_DIR/owner             for root and the user of a local node */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "base/addr.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/secret.h"
#include "cli/util/table.h"

#define SESSION_PATH "/api/v1/session"
#define USERS_PATH "/api/v1/users"
#define LOGINS_MAX (256u << 10)
#define LINE_SIZE 2048
#define TEXT_SIZE 258 /* a password of 256 bytes, its line end, the NUL */

/* ---- stored logins ------------------------------------------------------*/

static bool logins_path(char out[static PATH_MAX])
{
    const char *home = getenv("HOME");

    return home != NULL && *home != '\0' &&
           snprintf(out, PATH_MAX, "%s/.config/firn/logins", home) < PATH_MAX;
}

/* Returns the token of a line "URL TOKEN", or NULL if the URL is not `base`. */
static char *token_of_line(char *line, const char *base)
{
    size_t len = strlen(base);

    line[strcspn(line, "\n")] = '\0';
    return strncmp(line, base, len) == 0 && line[len] == ' ' ? line + len + 1
                                                             : NULL;
}

static bool find_stored(const char *base, char out[static LINE_SIZE])
{
    char path[PATH_MAX], line[LINE_SIZE];
    const char *token = NULL;
    FILE *f = logins_path(path) ? fopen(path, "re") : NULL;

    if (f == NULL)
        return false;
    while (token == NULL && fgets(line, sizeof line, f) != NULL)
        token = token_of_line(line, base);
    fclose(f);
    if (token != NULL)
        memcpy(out, token, strlen(token) + 1);
    return token != NULL;
}

static void make_folders(char *path)
{
    for (char *p = path + 1; (p = strchr(p, '/')) != NULL; p++) {
        *p = '\0';
        (void)mkdir(path, 0700); /* a failure shows when the file is written */
        *p = '/';
    }
}

/* Replaces the stored login for `base`. A NULL `token` removes the login. */
static enum err store_login(const char *base, const char *token,
                            struct errmsg *em)
{
    char path[PATH_MAX], line[LINE_SIZE], copy[LINE_SIZE];
    struct buf text;
    enum err e = ERR_OK;
    FILE *f;

    if (!logins_path(path)) {
        err_set(em, "HOME is not set, so the login cannot be stored");
        return ERR_INVALID;
    }
    make_folders(path);
    buf_init(&text, LOGINS_MAX);
    f = fopen(path, "re");
    while (f != NULL && e == ERR_OK && fgets(line, sizeof line, f) != NULL) {
        memcpy(copy, line, sizeof copy);
        if (token_of_line(copy, base) == NULL)
            e = buf_add(&text, line, strlen(line));
    }
    if (f != NULL)
        fclose(f);
    if (e == ERR_OK && token != NULL)
        e = buf_printf(&text, "%s %s\n", base, token);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e == ERR_OK ? e : cli_result(e, em, "write %s", path);
}

/* ---- the owner of a local node ------------------------------------------*/

/* Does the listen address in `line` cover `here`? A wildcard covers only its
 * own address family: the same port of the other family may belong to
 * another user. */
static bool is_address(const char *line, const struct addr *here)
{
    struct addr a;

    if (addr_parse(line, &a, NULL) != ERR_OK)
        return false;
    return addr_equal(&a, here) ||
           (addr_is_wildcard(&a) && addr_is_v6(&a) == addr_is_v6(here) &&
            addr_port(&a) == addr_port(here));
}

/* The token is sent only to addresses that the node itself wrote into the
 * file. */
static bool read_owner(const char *dir, const struct addr *here,
                       char out[static LINE_SIZE])
{
    char path[PATH_MAX], line[LINE_SIZE], token[LINE_SIZE];
    bool is_here = false;
    FILE *f;

    if (snprintf(path, sizeof path, "%s/owner", dir) >= (int)sizeof path)
        return false;
    f = fopen(path, "re");
    if (f == NULL)
        return false;
    if (fgets(line, sizeof line, f) != NULL &&
        strcmp(line, "firn-owner 1\n") == 0 &&
        fgets(token, sizeof token, f) != NULL)
        while (!is_here && fgets(line, sizeof line, f) != NULL) {
            line[strcspn(line, "\n")] = '\0';
            is_here = is_address(line, here);
        }
    fclose(f);
    if (is_here)
        snprintf(out, LINE_SIZE, "%.*s", (int)strcspn(token, "\n"), token);
    return is_here;
}

static bool find_owner(const struct addr *here, char out[static LINE_SIZE])
{
    const char *home = getenv("HOME"), *dir = getenv("FIRN_DATA_DIR");
    char own[PATH_MAX] = "";

    if (home != NULL)
        snprintf(own, sizeof own, "%s/.local/share/firn", home);
    return (dir != NULL && *dir != '\0' && read_owner(dir, here, out)) ||
           (*own != '\0' && read_owner(own, here, out)) ||
           read_owner("/var/lib/firn", here, out);
}

enum err login_find(const char *base, const struct addr *here,
                    struct http_login *out, struct errmsg *em)
{
    const char *given = getenv("FIRN_TOKEN"), *file = getenv("FIRN_TOKEN_FILE");
    bool is_private = here != NULL || strncmp(base, "https:", 6) == 0;
    bool is_socket = strncmp(base, "unix:", 5) == 0;
    bool is_stored, is_owner;
    static char from_file[SECRET_SIZE]; /* a pipe can be read only once */
    char text[LINE_SIZE] = "";
    enum err e = ERR_OK;

    if (given != NULL && *given != '\0')
        return login_read(given, is_private, out, em);
    if (file != NULL && *file != '\0') {
        if (*from_file == '\0')
            e = secret_from_file(file, "token", from_file, em);
        return e == ERR_OK ? login_read(from_file, is_private, out, em) : e;
    }
    is_stored = find_stored(base, text);
    is_owner =
        !is_stored && here != NULL && !is_socket && find_owner(here, text);
    e = login_read(text, is_private, out, em);
    out->is_stored = is_stored;
    out->is_owner = is_owner;
    explicit_bzero(text, sizeof text);
    return e;
}

/* ---- passwords ----------------------------------------------------------*/

/* Reads a line of standard input, without echo on a terminal. */
static enum err read_secret(const char *prompt, char out[static TEXT_SIZE],
                            struct errmsg *em)
{
    struct termios before, silent;
    bool is_tty = tcgetattr(STDIN_FILENO, &before) == 0;
    const char *got;

    if (is_tty) {
        silent = before;
        silent.c_lflag &= ~(tcflag_t)ECHO;
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
        fputs(prompt, stderr);
        fflush(stderr);
    }
    got = fgets(out, TEXT_SIZE, stdin);
    if (is_tty) {
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
        fputc('\n', stderr);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (got == NULL || *out == '\n' || strchr(out, '\n') == NULL) {
        err_set(
            em,
            got == NULL || *out == '\n'
                ? "no password was given"
                : "the password is too long, or does not end with a newline");
        return ERR_INVALID;
    }
    out[strcspn(out, "\r\n")] = '\0';
    return ERR_OK;
}

static enum err read_new_password(const char *user, char out[static TEXT_SIZE],
                                  struct errmsg *em)
{
    char again[TEXT_SIZE], prompt[80];
    enum err e;

    snprintf(prompt, sizeof prompt, "New password for %.40s: ", user);
    e = read_secret(prompt, out, em);
    if (e != ERR_OK || !isatty(STDIN_FILENO))
        return e;
    e = read_secret("Repeat the password: ", again, em);
    if (e == ERR_OK && strcmp(out, again) != 0) {
        err_set(em, "the passwords differ; nothing was changed");
        e = ERR_INVALID;
    }
    explicit_bzero(again, sizeof again);
    return e;
}

/* Applies the node's rule before the user types a password twice. If the
 * request fails, the request that sets the password reports the reason. */
static enum err check_may_set_password(struct cli *c, struct errmsg *em)
{
    json_t *session = NULL;
    bool is_first, is_refused;
    const char *kind;

    if (api_call(c, "GET", SESSION_PATH, NULL, &session, NULL) != ERR_OK)
        return ERR_OK;
    kind = api_str(session, "kind");
    is_first = strcmp(api_str(session, "login"), "password") != 0;
    is_refused = strcmp(kind, "local") == 0 || strcmp(kind, "nobody") == 0 ||
                 (is_first && strcmp(kind, "token") == 0);
    json_decref(session);
    if (!is_refused)
        return ERR_OK;
    if (is_first)
        err_set(em, "Setting the first password needs root or the account that "
                    "runs the node.\n"
                    "Run `sudo firn passwd` on the node's machine.\n"
                    "If the node has its own data_dir, set FIRN_DATA_DIR to "
                    "that directory.");
    else
        err_set(em,
                "Changing a password needs root or a login.\nRun `sudo firn "
                "passwd` on the node's machine, or `firn login` first.");
    return ERR_REFUSED;
}

static enum err cmd_passwd(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *user = opts_arg(o, 0), *role = opts_value(o, "role");
    char password[TEXT_SIZE];
    struct thing t = {.method = "PUT", .prefix = USERS_PATH "/"};
    json_t *body;
    enum err e;

    t.name = user != NULL ? user : "admin";
    e = check_may_set_password(c, em);
    if (e == ERR_OK)
        e = read_new_password(t.name, password, em);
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
    e = thing_call(c, &t, body, NULL, em);
    json_decref(body);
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
    char answer[16] = "";

    if (expected != NULL && strcmp(expected, pin) == 0)
        return ERR_OK;
    if (expected != NULL) {
        err_set(em, "another node is at %s; its fingerprint is %s",
                http_base(c->http), pin);
        return ERR_AUTH;
    }
    fprintf(
        stderr,
        "No trusted authority signed the certificate of %s. Its fingerprint is:"
        "\n\n  %s\n\n",
        http_base(c->http), pin);
    if (isatty(STDIN_FILENO)) {
        fputs("Does it match the fingerprint in the node's log? [y/N] ",
              stderr);
        if (fgets(answer, sizeof answer, stdin) != NULL &&
            (*answer == 'y' || *answer == 'Y'))
            return ERR_OK;
        err_set(em, "The login was cancelled, and no password was sent.");
        return ERR_CANCELLED;
    }
    err_set(em, "Compare the fingerprint with the node's log, then pass it "
                "with --fingerprint.");
    return ERR_AUTH;
}

/* Only the request for the fingerprint accepts any certificate. For all
 * later requests, libcurl checks the certificate against that fingerprint. */
static enum err pin_node(struct cli *c, const struct opts *o,
                         char pin[static 64], struct errmsg *em)
{
    struct http_login *login = http_login(c->http);
    json_t *session = NULL;
    enum err e;

    snprintf(login->pin, sizeof login->pin, LOGIN_ANY_PIN);
    e = api_call(c, "GET", SESSION_PATH, NULL, &session, em);
    if (e != ERR_OK)
        return e;
    snprintf(pin, 64, "%s", api_str(session, "fingerprint"));
    json_decref(session);
    if (*pin == '\0' || login_pin(pin, login->pin) != ERR_OK) {
        err_set(em,
                "the certificate of %s is neither signed by a trusted "
                "authority nor the node's own; set SSL_CERT_FILE to the "
                "certificate of the authority",
                http_base(c->http));
        return ERR_AUTH;
    }
    e = confirm_pin(c, o, pin, em);
    return e == ERR_OK ? api_call(c, "GET", SESSION_PATH, NULL, NULL, em) : e;
}

static enum err send_password(struct cli *c, const struct opts *o, json_t **out,
                              struct errmsg *em)
{
    const char *user = opts_value(o, "user");
    char password[TEXT_SIZE], host[31] = "", prompt[80];
    json_t *body;
    enum err e;

    if (user == NULL)
        user = "admin";
    snprintf(prompt, sizeof prompt, "Password for %.40s: ", user);
    e = read_secret(prompt, password, em);
    if (e != ERR_OK)
        return e;
    (void)gethostname(host, sizeof host - 1);
    body = json_pack("{s:s, s:s, s:s}", "user", user, "password", password,
                     "machine", *host != '\0' ? host : "firn");
    explicit_bzero(password, sizeof password);
    e = api_call(c, "POST", SESSION_PATH, body, out, em);
    if (strcmp(c->problem, "login_failed") == 0)
        err_set(em, "Wrong password for %.64s.", user);
    json_decref(body);
    return e;
}

static enum err log_in(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *base = http_base(c->http);
    char pin[64] = "", token[LINE_SIZE];
    struct addr here;
    json_t *made = NULL;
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
        e = send_password(c, o, &made, em);
    if (e != ERR_OK)
        return e;
    snprintf(token, sizeof token, "%s%s%s", api_str(made, "token"),
             *pin != '\0' ? "." : "", pin);
    e = store_login(base, token, em);
    explicit_bzero(token, sizeof token);
    if (e == ERR_OK)
        cli_note(c, "Logged in as %s. `firn --url %s` works from now on.",
                 api_str(made, "name"), base);
    json_decref(made);
    return e;
}

static enum err log_out(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *base = http_base(c->http);
    char token[LINE_SIZE];
    enum err e, sent = ERR_OK;

    if (!find_stored(base, token)) {
        err_set(em, "no login is stored for %s", base);
        return ERR_NOT_FOUND;
    }
    e = login_read(token, true, http_login(c->http), em);
    explicit_bzero(token, sizeof token);
    if (e == ERR_OK)
        sent = api_call(c, "DELETE", SESSION_PATH, NULL, NULL, em);
    e = store_login(base, NULL, em);
    if (e == ERR_OK && sent != ERR_OK)
        return cli_result(
            sent, em,
            "the stored login was removed, but it is still valid on the node");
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
    struct table t;
    size_t i;

    items = json_object_get(list, "items");
    if (e == ERR_OK && c->json) {
        e = cli_print_items(items);
    } else if (e == ERR_OK) {
        table_init(&t, columns, 3, term_is_tty(stdout), stdout);
        json_array_foreach(items, i, user)
        {
            table_cell(&t, api_str(user, "name"));
            table_cell(&t, api_str(user, "role"));
            table_cell(&t, api_str(user, "changed"));
        }
        e = table_print(&t);
        table_clear(&t);
    }
    json_decref(list);
    return e;
}

static enum err remove_user(struct cli *c, const struct opts *o,
                            const char *name, struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = USERS_PATH "/", .name = name};

    return thing_call(c, &t, NULL, NULL, em);
}

static enum err cmd_user_rm(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    return cli_each(c, o, 0, "user rm", remove_user);
}

/* ---- options and help ---- */

static const struct opt login_options[] = {
    {"user", 'u', "NAME", OPT_NOTHING, "user name (default admin)"},
    {"fingerprint", 0, "TEXT", OPT_NOTHING,
     "accept only this certificate, without a prompt"},
    {0},
};

static const struct opt passwd_options[] = {
    {"role", 0, "ROLE", OPT_NOTHING, "viewer, operator or admin"},
    {0},
};

static const struct cmd user_subcommands[] = {
    {.name = "user ls",
     .synopsis = "",
     .summary = "list users",
     .help = "List the users who have a password, and their roles.",
     .exec = cmd_user_ls},
    {.name = "user rm",
     .synopsis = "NAME...",
     .summary = "remove users",
     .help = "Remove users and end their logins immediately. When no user is\n"
             "left, local access no longer requires a login.",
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
         "with --url URL or FIRN_URL need no password. A self-signed\n"
         "certificate is identified by its fingerprint, which the node writes\n"
         "to its log.\n"
         "\n"
         "  firn login https://192.0.2.7:8420\n"
         "\n"
         "The command prompts for the password or reads it from standard\n"
         "input. Tokens are stored in ~/.config/firn/logins.",
     .options = login_options,
     .max_args = 1,
     .exec = cmd_login},
    {.name = "logout",
     .synopsis = "[URL]",
     .summary = "log out of a node",
     .help = "Revoke the login on the node at URL and delete the stored token.",
     .max_args = 1,
     .exec = cmd_logout},
    {.name = "passwd",
     .synopsis = "[USER]",
     .summary = "set the password of a user",
     .help =
         "Set the password of USER (default admin) for the dashboard and\n"
         "`firn login`. The command prompts for the password or reads it from\n"
         "standard input. Logins that used the old password are revoked.\n"
         "Users other than admin are viewers unless --role is given.\n"
         "\n"
         "Until the first password is set, every user of this machine has\n"
         "full access without a login. Setting the first password requires\n"
         "root or the account that runs the node:\n"
         "\n"
         "  sudo firn passwd",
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
