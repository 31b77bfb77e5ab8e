/* Who calls: the check of each call, and the routes that manage tokens. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/forward.h"
#include "server/auth/throttle.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"

#define DAY_S UINT64_C(86400)

/* ---- the client ---------------------------------------------------------*/

void call_client(const struct call *c, char out[static CALL_CLIENT_SIZE])
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(c->conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    const char *list = call_header(c, "X-Forwarded-For"), *last;
    char text[ADDR_TEXT_SIZE];
    struct in6_addr ip;
    struct addr from;

    snprintf(out, CALL_CLIENT_SIZE, "local");
    if (info == NULL || info->client_addr == NULL ||
        addr_from_sockaddr(info->client_addr, &from) != ERR_OK)
        return;
    inet_ntop(from.sa.sa_family,
              addr_is_v6(&from) ? (void *)&from.in6.sin6_addr
                                : (void *)&from.in.sin_addr,
              out, CALL_CLIENT_SIZE);
    if (!addr_is_loopback(&from) || list == NULL)
        return;
    /* What stands before the last comma the client may have sent itself. */
    last = strrchr(list, ',');
    last = last != NULL ? last + 1 : list;
    last += strspn(last, " ");
    snprintf(text, sizeof text, "%.*s", (int)strcspn(last, " "), last);
    if (inet_pton(AF_INET, text, &ip) == 1 ||
        inet_pton(AF_INET6, text, &ip) == 1)
        snprintf(out, CALL_CLIENT_SIZE, "%.45s", text);
}

/* ---- the check ----------------------------------------------------------*/

/* Wrong tokens from one address, before it is told to wait. They cannot be guessed: this
 * is for the log, and for who tries. A valid token is never refused. */
static const struct attempts_rule token_rule = {.free = 20, .max_ms = 60000};

static bool needs_no_login(struct api *api, const struct addr *listen)
{
    const struct config *config = api_config(api);

    if (addr_is_loopback(listen) && config->http_local_trust)
        return true;
    return !api_is_guarded(api, listen) &&
           !users_any(access_users(api_access(api)));
}

bool caller_is_valid(struct api *api, const struct addr *listen,
                     const struct caller *who)
{
    struct access *access = api_access(api);
    struct user user;

    switch (who->kind) {
    case CALLER_HERE:
        return needs_no_login(api, listen);
    case CALLER_TOKEN:
        return access_is_valid(access, &who->token);
    case CALLER_SESSION:
        return session_find(access_users(access), who->session,
                            api_config(api)->http_session_timeout_ms, false,
                            &user);
    default:
        return who->kind != CALLER_NOBODY;
    }
}

static bool find_session_caller(struct call *c)
{
    struct caller *who = &c->caller;
    const char *id = session_cookie(c);
    struct user user;

    if (id == NULL || strlen(id) >= sizeof who->session ||
        !session_find(access_users(api_access(c->api)), id,
                      c->config->http_session_timeout_ms, true, &user))
        return false;
    who->kind = CALLER_SESSION;
    who->scopes = scope_parse(user.role);
    snprintf(who->name, sizeof who->name, "%s", user.name);
    snprintf(who->session, sizeof who->session, "%s", id);
    return true;
}

void call_find_login(struct call *c)
{
    const char *given = call_header(c, "Authorization");
    struct caller *who = &c->caller;

    *who = (struct caller){.kind = CALLER_TOKEN};
    who->scopes = access_check(api_access(c->api), given, who->name);
    if (who->scopes != 0)
        (void)access_token_id(given, &who->token);
    else if (!find_session_caller(c))
        who->kind = CALLER_NOBODY;
}

void call_find_caller(struct call *c)
{
    struct access *access = api_access(c->api);
    const char *given = call_header(c, "Authorization");
    struct caller *who = &c->caller;

    if (c->is_forwarded)
        return; /* forward_find_caller() has done it */
    *who = (struct caller){.kind = CALLER_HERE, .scopes = SCOPE_ALL};
    /* The mode of the Unix socket says who may open it. */
    if (c->is_by_socket || (given != NULL && access_is_owner(access, given))) {
        who->kind = CALLER_OWNER;
        return;
    }
    if (!needs_no_login(c->api, c->listen))
        call_find_login(c);
}

/* A page asks for the password itself; for others the browser does. Programs learn what
 * is wanted. */
static void add_challenge(struct call *c)
{
    const char *mode = call_header(c, "Sec-Fetch-Mode");
    const char *accept = call_header(c, "Accept");
    bool is_page = call_header(c, PAGE_HEADER) != NULL ||
                   (mode != NULL && strcmp(mode, "navigate") != 0) ||
                   (accept != NULL && strcmp(accept, "text/event-stream") == 0);

    reply_header(c, "WWW-Authenticate",
                 is_page ? "Bearer realm=\"firn\""
                         : "Basic realm=\"firn\", charset=\"UTF-8\"");
}

void reply_wait(struct call *c, uint64_t wait_ms, const char *what)
{
    unsigned seconds = (unsigned)((wait_ms + 999) / 1000);
    char client[CALL_CLIENT_SIZE], text[16];

    call_client(c, client);
    reply_problem(c, PROBLEM_TOO_MANY_FAILURES,
                  "too many wrong %s from %s: wait %u s", what, client,
                  seconds);
    snprintf(text, sizeof text, "%u", seconds);
    reply_header(c, "Retry-After", text);
}

static void refuse_nobody(struct call *c)
{
    const char *given = call_header(c, "Authorization");
    char client[CALL_CLIENT_SIZE], subject[CALL_CLIENT_SIZE + 8];
    uint64_t wait = 0;

    if (given != NULL && c->caller.name[0] == '\0') {
        call_client(c, client);
        snprintf(subject, sizeof subject, "token %s", client);
        wait = attempts_try(access_attempts(api_access(c->api)), subject,
                            &token_rule, clock_mono_ms());
    }
    if (wait > 0) {
        reply_wait(c, wait, "tokens");
        return;
    }
    if (given == NULL)
        reply_problem(c, PROBLEM_TOKEN_REQUIRED, "the request has no login");
    else if (c->caller.name[0] != '\0')
        reply_problem(c, PROBLEM_TOKEN_REQUIRED, "the token \"%s\" has expired",
                      c->caller.name);
    else
        reply_problem(c, PROBLEM_TOKEN_REQUIRED,
                      "the token is not valid, or no longer");
    add_challenge(c);
}

/* False: a page of another site may have sent it, as it has a session's cookie alone. */
static bool call_is_by_page(const struct call *c)
{
    return c->caller.kind != CALLER_SESSION ||
           strcmp(c->route->method, "GET") == 0 ||
           call_header(c, PAGE_HEADER) != NULL;
}

bool call_check_route(struct call *c)
{
    struct decision d = caller_decide_route(&c->caller, c->route);

    if (d.verdict == ACL_ALLOWED && call_is_by_page(c))
        return true;
    if (d.verdict != ACL_ALLOWED && c->caller.kind != CALLER_NOBODY) {
        reply_denied(c, d);
        return false;
    }
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (c->caller.kind == CALLER_NOBODY)
        refuse_nobody(c);
    else
        reply_problem(c, PROBLEM_PAGE_HEADER_MISSING,
                      "the request has a cookie alone");
    return false;
}

bool call_is_allowed(struct call *c)
{
    c->caller = (struct caller){.kind = CALLER_NOBODY};
    if (c->is_forwarded)
        forward_find_caller(c);
    else if (c->route->scope != SCOPE_NONE)
        call_find_caller(c);
    return call_check_route(c);
}

/* ---- routes -------------------------------------------------------------*/

json_t *json_scopes(unsigned scopes)
{
    json_t *list = json_array();

    for (size_t i = 0; i < SCOPES; i++)
        if ((scopes & 1u << i) != 0)
            list = json_push(list, json_string(scope_text(1u << i)));
    return list;
}

static json_t *json_token(const struct access_token *t)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:o}", "name", t->name, "scopes",
                     json_scopes(t->scopes), "created",
                     json_time(t->created_ms), "expires",
                     json_time(t->expires_ms), "used", json_time(t->used_ms));
}

void handle_token_list(struct call *c)
{
    size_t len;
    struct access_token *list = access_list(api_access(c->api), &len);

    if (list == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        reply_items(c, json_list(list, len, json_token));
    free(list);
}

static bool read_scopes(struct json_in *in, unsigned *out)
{
    const json_t *list = json_in_array(in, "scopes"), *word;
    size_t i;

    json_array_foreach(list, i, word)
    {
        const char *text = json_string_value(word);
        unsigned scopes = text != NULL ? scope_parse(text) : 0;

        if (scopes == 0)
            json_in_refuse(in, "scopes",
                           "each is viewer, operator, admin, or a scope like "
                           "blobs:read");
        *out |= scopes;
    }
    if (*out == 0)
        json_in_refuse(in, "scopes", "one at least is expected");
    return !in->failed;
}

static void reply_failure(struct call *c, enum err e,
                          const struct access_token *t)
{
    switch (e) {
    case ERR_EXISTS:
        reply_problem(c, PROBLEM_TOKEN_NAME_TAKEN, "%s", t->name);
        break;
    case ERR_INVALID:
        reply_invalid(c, "/name",
                      "1 to 64 bytes without control characters are expected");
        break;
    case ERR_NOT_FOUND:
        reply_problem(c, PROBLEM_TOKEN_NOT_FOUND, "%s", t->name);
        break;
    case ERR_LIMIT:
        reply_problem(c, PROBLEM_TOO_LARGE, "a node has at most %d tokens",
                      ACCESS_MAX_TOKENS);
        break;
    default:
        reply_err(c, e, SUBJECT_NODE, NULL);
    }
}

/* The pin lets the client firn recognise the node, wherever it is. */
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
    log_info(LOG_HTTP, "token \"%s\" was made", t->name);
    snprintf(text, sizeof text, "%s%s%s", secret, *pin != '\0' ? "." : "", pin);
    reply_json(c, 201,
               json_pack("{s:s, s:o, s:s}", "name", t->name, "scopes",
                         json_scopes(t->scopes), "token", text));
    explicit_bzero(secret, sizeof secret);
    explicit_bzero(text, sizeof text);
}

void handle_token_add(struct call *c)
{
    struct access_token t = {0};
    uint64_t seconds = 0;
    struct json_in in;
    const char *name;

    if (!json_in_open(&in, c))
        return;
    name = json_in_text(&in, "name");
    if (name == NULL || strlen(name) >= sizeof t.name)
        json_in_refuse(&in, "name", "1 to 64 bytes are expected");
    else
        snprintf(t.name, sizeof t.name, "%s", name);
    json_in_integer(&in, "expires_s", 1, 36500 * DAY_S, &seconds);
    if (!read_scopes(&in, &t.scopes) && !in.failed)
        return;
    if (seconds > 0)
        t.expires_ms = clock_wall_ms() + seconds * 1000;
    if (json_in_end(&in))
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
    if (e != ERR_OK) {
        reply_failure(c, e, &t);
        return;
    }
    log_info(LOG_HTTP, "token \"%s\" was deleted", t.name);
    reply_no_content(c);
}
