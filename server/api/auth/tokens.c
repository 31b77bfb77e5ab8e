/* The routes that list, create and delete tokens. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/api/auth/cluster.h"
#include "server/api/auth/login.h"
#include "server/api/auth/name_rules.h"
#include "server/api/routes.h"
#include "server/auth/tokens.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define DAY_S UINT64_C(86400)

json_t *json_scopes(unsigned scopes)
{
    json_t *list = json_array();

    for (size_t i = 0; i < SCOPES; i++)
        if ((scopes & 1u << i) != 0)
            list = json_push(list, json_string(scope_text(1u << i)));
    return list;
}

json_t *json_token(const struct access_token *t)
{
    return json_pack(
        "{s:s, s:o, s:o, s:o, s:o, s:o, s:b, s:o}", "name", t->name, "scopes",
        json_scopes(t->scopes), "rules", json_rules(&t->rules), "created",
        json_time(t->created_ms), "expires", json_time(t->expires_ms), "used",
        json_time(t->used_ms), "cluster", t->is_cluster, "anonymous",
        t->creator == TOKEN_BY_UNKNOWN && !t->is_login
            ? json_null()
            : json_boolean(t->creator == TOKEN_BY_ANONYMOUS));
}

void handle_token_list(struct call *c)
{
    size_t len;
    struct access_token *list = access_list(api_access(c->api), &len);

    if (list == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        reply_items(c, json_list(list, len, json_token), "created name");
    free(list);
}

static void read_rights(struct json_in *in, struct access_token *t)
{
    const json_t *list = json_in_array(in, "scopes"), *word;
    size_t i;

    json_array_foreach(list, i, word)
    {
        const char *text = json_string_value(word);
        unsigned scopes = text != NULL ? scope_parse(text) : 0;

        if (scopes == 0)
            json_in_refuse(
                in, "scopes",
                "each item must be viewer, operator, admin, or a scope such as "
                "blobs:read");
        t->scopes |= scopes;
    }
    (void)json_in_rules(in, &t->rules);
    json_in_check_rules(in, &t->rules, t->scopes);
    if (t->scopes == 0 && !rules_any(&t->rules))
        json_in_refuse(in, "scopes", "at least one scope is required");
}

static void reply_failure(struct call *c, enum err e,
                          const struct access_token *t)
{
    switch (e) {
    case ERR_EXISTS:
        reply_problem(c, PROBLEM_TOKEN_NAME_TAKEN, "%s", t->name);
        break;
    case ERR_INVALID:
        reply_invalid(
            c, "/name",
            "the name must be 1 to 64 bytes without control characters");
        break;
    case ERR_NOT_FOUND:
        reply_problem(c, PROBLEM_TOKEN_NOT_FOUND, "%s", t->name);
        break;
    case ERR_LIMIT:
        reply_problem(c, PROBLEM_TOO_LARGE, "a node can have at most %d tokens",
                      ACCESS_MAX_TOKENS);
        break;
    default:
        reply_err(c, e, SUBJECT_NODE, NULL);
    }
}

/* The returned token includes the certificate pin, so that `firn` can verify the node's
 * certificate from any machine. */
static void add_token(struct call *c, const struct access_token *t)
{
    char secret[ACCESS_SECRET_SIZE], text[ACCESS_SECRET_SIZE + 48];
    struct errmsg em = {0};
    const char *pin;
    enum err e = api_tls_pin(c->api, &pin, &em);

    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, &em);
        return;
    }
    e = access_add(api_access(c->api), t, secret);
    if (e != ERR_OK) {
        reply_failure(c, e, t);
        return;
    }
    /* A revocation that has ended the caller's access during this call has missed the new token. */
    if (!caller_is_valid(c->api, c->listen, &c->caller)) {
        (void)!access_remove(api_access(c->api), t->name);
        explicit_bzero(secret, sizeof secret);
        reply_problem(c, PROBLEM_CLUSTER_ACCESS, "Your access was revoked.");
        return;
    }
    call_name_object(c, t->name);
    log_info(LOG_HTTP, "token \"%s\" was created", t->name);
    snprintf(text, sizeof text, "%s%s%s", secret, *pin != '\0' ? "." : "", pin);
    reply_json(c, 201,
               json_pack("{s:s, s:o, s:o, s:s}", "name", t->name, "scopes",
                         json_scopes(t->scopes), "rules", json_rules(&t->rules),
                         "token", text));
    explicit_bzero(secret, sizeof secret);
    explicit_bzero(text, sizeof text);
}

static void reply_cluster_token(struct call *c,
                                const struct access_change *change,
                                json_t *result)
{
    const struct access_token *t = &change->value.token.token;
    bool is_new = json_is_true(json_object_get(result, "changed"));
    json_t *urls = json_object_get(json_object_get(result, "cluster"), "urls");

    if (is_new)
        log_info(LOG_HTTP, "token \"%s\" was created for the cluster", t->name);
    reply_json(c, is_new ? 201 : 200,
               json_merge(json_pack("{s:s, s:o, s:o, s:s, s:O}", "name",
                                    t->name, "scopes", json_scopes(t->scopes),
                                    "rules", json_rules(&t->rules), "token",
                                    is_new ? change->text : "", "urls", urls),
                          result));
}

static void add_cluster_token(struct call *c, const struct access_token *t,
                              bool may_exist)
{
    struct access_change change = {
        .action = ACCESS_PUT,
        .value = {CREDENTIAL_TOKEN, .token.token = *t},
        .may_exist = may_exist,
        .finish = reply_cluster_token};

    if (!access_is_name(t->name)) {
        reply_failure(c, ERR_INVALID, t);
    } else if (access_has_name(api_access(c->api), t->name, false)) {
        reply_failure(c, ERR_EXISTS, t);
    } else if (call_check_cluster_login(c)) {
        change.value.token.token.created_ms = clock_wall_ms();
        change.value.token.token.is_from_here = true;
        access_make_cluster_secret(change.text, &change.value.token.hash);
        call_name_object(c, t->name);
        call_name_change(c, "cluster");
        call_change_access(c, &change);
        explicit_bzero(&change, sizeof change);
    }
}

static bool is_caller_provisional(const struct call *c)
{
    struct access_token own;

    return c->caller.kind == CALLER_TOKEN &&
           access_find(api_access(c->api), &c->caller.token, &own) &&
           own.is_provisional;
}

void handle_token_add(struct call *c)
{
    struct access_token t = {.creator = c->caller.kind == CALLER_HERE
                                            ? TOKEN_BY_ANONYMOUS
                                            : TOKEN_BY_LOGIN};
    bool may_exist = false;
    uint64_t seconds = 0;
    struct json_in in;
    const char *name;

    if (!json_in_open(&in, c))
        return;
    name = json_in_text(&in, "name");
    if (name == NULL || strlen(name) >= sizeof t.name)
        json_in_refuse(&in, "name", "the name must be 1 to 64 bytes long");
    else
        snprintf(t.name, sizeof t.name, "%s", name);
    json_in_integer(&in, "expires_s", 1, 36500 * DAY_S, &seconds);
    read_rights(&in, &t);
    if (seconds > 0)
        t.expires_ms = clock_wall_ms() + seconds * 1000;
    json_in_flag(&in, "cluster", &t.is_cluster);
    json_in_flag(&in, "if_needed", &may_exist);
    if (may_exist && !t.is_cluster)
        json_in_refuse(&in, "if_needed",
                       "this applies only to a token of the cluster");
    if (!json_in_end(&in))
        return;
    call_get_creator(c, t.created_by);
    t.is_provisional = !t.is_cluster && is_caller_provisional(c);
    if (t.is_cluster)
        add_cluster_token(c, &t, may_exist);
    else
        add_token(c, &t);
}

void handle_token_delete(struct call *c)
{
    struct access_token t = {0};
    enum err e = ERR_NOT_FOUND;

    if (strlen(c->args[0]) < sizeof t.name) {
        snprintf(t.name, sizeof t.name, "%s", c->args[0]);
        e = access_remove(api_access(c->api), t.name);
    }
    if ((e == ERR_OK || e == ERR_NOT_FOUND) &&
        access_has_name(api_access(c->api), t.name, true)) {
        call_name_change(c, "cluster");
        if (call_check_cluster_login(c))
            call_change_access(
                c, &(struct access_change){
                       .action = ACCESS_REVOKE,
                       .value = {CREDENTIAL_TOKEN, .token.token = t},
                       .finish = reply_access_change});
        return;
    }
    if (e != ERR_OK) {
        reply_failure(c, e, &t);
        return;
    }
    log_info(LOG_HTTP, "token \"%s\" was deleted", t.name);
    reply_no_content(c);
}
