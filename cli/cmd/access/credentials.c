#include "cli/cmd/access/credentials.h"

#include <string.h>

#include "base/shell.h"
#include "cli/cmd/access/login.h"
#include "cli/util/confirm.h"
#include "cli/util/table.h"

#define CREDENTIALS_PATH "/api/v1/credentials"
#define SHORT_ID_LEN 10
#define DATE_LEN 10 /* 2027-01-31 */
#define DAY_S 86400
#define RENEWAL_MAX_DAYS 365u /* the limit of the node */

enum err credentials_get(struct cli *c, json_t **out, struct errmsg *em)
{
    return api_call(c, "GET", CREDENTIALS_PATH, NULL, out, em);
}

static bool has_value(const json_t *item, const char *field, const char *value)
{
    return strcmp(api_str(item, field), value) == 0;
}

/* "token laptop on birch (3fa81c02d7)" */
static struct errmsg describe_item(const json_t *item)
{
    struct errmsg text;

    err_set(&text, "%s%s %s%s (%.*s)",
            has_value(item, "kind", "invitation") ? "" : "token ",
            api_str(item, "name"),
            api_flag(item, "cluster") ? "of the cluster" : "on ",
            api_str(item, "node_name"), SHORT_ID_LEN, api_str(item, "id"));
    return text;
}

static void warn_missing(const json_t *list)
{
    if (!has_value(list, "warning", ""))
        cli_warn("%s", api_str(list, "warning"));
}

/* ---- firn token -----------------------------------------------------------*/

/* On a node without a password, the socket provides the login that other nodes require. */
static enum err get_with_login(struct cli *c, json_t **out, struct errmsg *em)
{
    http_prefer_socket(c->http);
    return credentials_get(c, out, em);
}

static void put_time(struct table *t, const char *time)
{
    table_cellf(t, "%.*s", t->is_tty ? DATE_LEN : -1,
                *time != '\0' ? time : "never");
}

static void put_row(struct table *t, const json_t *item)
{
    const char *creator = api_str(item, "created_by");

    table_cellf(t, "%.*s", t->is_tty ? SHORT_ID_LEN : -1, api_str(item, "id"));
    table_cell(t, api_str(item, "name"));
    table_cell(t, api_flag(item, "cluster") ? "(all)"
                                            : api_str(item, "node_name"));
    table_cell(t, *creator != '\0' ? creator : "(unknown)");
    put_time(t, api_str(item, "used"));
    put_time(t, api_str(item, "expires"));
    /* The terminal would cut off the last and most important scope. */
    if (t->is_tty && api_contains(item, "scopes", "admin"))
        table_cell(t, "admin");
    else
        login_put_rights(t, item);
}

static enum err print_list(const struct cli *c, const json_t *list)
{
    static const struct table_column columns[] = {{"ID"},
                                                  {"NAME"},
                                                  {"NODE"},
                                                  {"CREATOR"},
                                                  {"LAST USED"},
                                                  {"EXPIRES"},
                                                  {"SCOPES", .spare = 1}};
    table_auto_t t = {0};
    const json_t *item;
    size_t i;

    if (c->json)
        return cli_print_items(json_object_get(list, "items"));
    table_init(&t, columns, 7, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        put_row(&t, item);
    }
    return table_print(&t);
}

enum err cmd_token_ls_cluster(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    json_auto_t *list = NULL;
    enum err e = get_with_login(c, &list, em);

    if (e == ERR_OK)
        e = print_list(c, list);
    if (e != ERR_OK)
        return e;
    if (api_flag(list, "complete")) {
        warn_missing(list);
        return ERR_OK;
    }
    err_set(em, "%s", api_str(list, "warning"));
    return ERR_REFUSED;
}

static bool is_named(const json_t *item, const char *word)
{
    size_t len = strlen(word);

    return has_value(item, "name", word) ||
           (len >= SHORT_ID_LEN &&
            strncmp(api_str(item, "id"), word, len) == 0);
}

/* Create the body of a request for the only item with this name or id. */
static enum err select_item(struct cli *c, const char *word, json_t **out,
                            struct errmsg *em)
{
    json_auto_t *list = NULL;
    const json_t *item, *found = NULL;
    size_t i;
    enum err e = get_with_login(c, &list, em);

    if (e != ERR_OK)
        return e;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (!is_named(item, word))
            continue;
        if (found != NULL && !has_value(found, "id", api_str(item, "id"))) {
            err_set(em,
                    "The name matches both the %s and the %s. Specify an id.",
                    describe_item(found).text, describe_item(item).text);
            return ERR_CONFLICT;
        }
        found = item;
    }
    if (found == NULL) {
        warn_missing(list);
        err_set(em,
                "No token or invitation \"%s\". See `firn token ls --cluster`.",
                word);
        return ERR_NOT_FOUND;
    }
    *out = json_pack("{s:s}", "id", api_str(found, "id"));
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

/* Send the change of one item, and return that item in `*out`. */
static enum err change_item(struct cli *c, const char *path, const json_t *body,
                            json_t **out, struct errmsg *em)
{
    json_auto_t *reply = NULL;
    enum err e = api_call(c, "POST", path, body, &reply, em);

    if (e != ERR_OK)
        return e;
    *out = json_incref(json_array_get(json_object_get(reply, "items"), 0));
    if (api_flag(*out, "cluster") && !api_flag(reply, "complete"))
        cli_warn("Not every full member has confirmed the change. See `firn "
                 "remote status --cluster`.");
    return c->json ? cli_print_json(*out) : ERR_OK;
}

static enum err revoke_item(struct cli *c, const struct opts *o,
                            const char *word, struct errmsg *em)
{
    json_auto_t *body = NULL, *item = NULL;
    enum err e = select_item(c, word, &body, em);

    if (e == ERR_OK)
        e = change_item(c, CREDENTIALS_PATH "/revoke", body, &item, em);
    if (e == ERR_OK)
        cli_note(c, "Revoked the %s.", describe_item(item).text);
    return e;
}

enum err cmd_token_rm_cluster(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    return cli_each(c, o, 0, "token rm", revoke_item);
}

enum err cmd_token_renew(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *body = NULL, *item = NULL;
    unsigned days = RENEWAL_MAX_DAYS;
    enum err e = opts_number(o, "days", &days, em);

    if (e == ERR_OK && days > RENEWAL_MAX_DAYS) {
        err_set(em, "--days must be at most %u.", RENEWAL_MAX_DAYS);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = select_item(c, opts_arg(o, 0), &body, em);
    if (e == ERR_OK &&
        json_object_set_new(body, "expires_s",
                            json_integer((json_int_t)days * DAY_S)) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK)
        e = change_item(c, CREDENTIALS_PATH "/renew", body, &item, em);
    if (e == ERR_OK)
        cli_note(c, "The %s %s%.*s.", describe_item(item).text,
                 has_value(item, "expires", "") ? "never expires"
                                                : "expires on ",
                 DATE_LEN, api_str(item, "expires"));
    return e;
}

/* ---- firn user rm ---------------------------------------------------------*/

/* Logins are omitted, because nobody expects them to outlast their user. */
static bool is_created_by(const json_t *item, const char *user)
{
    return has_value(item, "created_by", user) &&
           !has_value(item, "kind", "login");
}

enum err credentials_confirm_removal(const json_t *list, const char *user,
                                     bool is_by_name, struct errmsg *em)
{
    const json_t *item;
    size_t i, len = 0;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (!is_created_by(item, user) ||
            (!is_by_name && !api_flag(item, "ends_with_creator")))
            continue;
        if (len++ == 0)
            fprintf(stderr,
                    "Removing %s revokes these tokens and invitations:\n",
                    user);
        fputs("  ", stderr);
        term_line(stderr, describe_item(item).text);
    }
    if (len > 0)
        warn_missing(list);
    if (len == 0 || confirm_ask("Continue?"))
        return ERR_OK;
    err_set(em, "%s was not removed.", user);
    return ERR_CANCELLED;
}

void credentials_note_ended(const struct cli *c, const json_t *list,
                            const char *user)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (is_created_by(item, user) && api_flag(item, "ends_with_creator"))
            cli_note(c, "Revoked the %s.", describe_item(item).text);
    }
}

void credentials_warn_remaining(const json_t *list, const char *user)
{
    const json_t *item;
    bool has_any = false;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (!is_created_by(item, user) || api_flag(item, "ends_with_creator"))
            continue;
        cli_warn("The %s stays valid, because it may belong to another "
                 "node's user %s.",
                 describe_item(item).text, user);
        has_any = true;
    }
    warn_missing(list);
    if (has_any)
        cli_warn("To revoke all that any user %s created, run `firn user rm "
                 "--revoke %s`.",
                 user, shell_word(user).text);
}

void credentials_warn_unattributed(const json_t *list)
{
    const json_t *item;
    size_t i, len = 0;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        len += has_value(item, "created_by", "");
    }
    if (len > 0)
        cli_warn("The creator of %zu %s is unknown. Review `firn token ls "
                 "--cluster`.",
                 len,
                 len == 1 ? "token or invitation" : "tokens or invitations");
}

enum err credentials_revoke_created(struct cli *c, const char *user,
                                    struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:s}", "created_by", user), *reply = NULL;
    struct errmsg why = {0};
    const json_t *item;
    size_t i;
    enum err e =
        api_call(c, "POST", CREDENTIALS_PATH "/revoke", body, &reply, &why);

    if (e != ERR_OK) {
        err_set(em, "Some tokens and invitations of %s may still be valid: %s",
                user, why.text);
        return e == ERR_NOT_FOUND ? ERR_UNSUPPORTED : e;
    }
    json_array_foreach(json_object_get(reply, "items"), i, item)
    {
        if (has_value(item, "error", ""))
            cli_note(c, "Revoked the %s.", describe_item(item).text);
        else
            cli_warn("Cannot revoke the %s. %s", describe_item(item).text,
                     api_str(item, "error"));
    }
    warn_missing(reply);
    if (api_flag(reply, "complete"))
        return i > 0 ? ERR_OK : ERR_NOT_FOUND;
    err_set(em,
            "Tokens of %s may remain valid. Correct the problems above, and "
            "repeat the command.",
            user);
    return ERR_REFUSED;
}
