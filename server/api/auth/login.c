#include "server/api/auth/login.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "server/api/auth/name_rules.h"
#include "server/api/routes.h"
#include "server/auth/throttle.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/forward/forward.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define KEYS_PATH "/api/v1/cluster/"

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
    /* Only the last entry of X-Forwarded-For comes from the proxy; the client may have forged the
     * earlier entries. */
    last = strrchr(list, ',');
    last = last != NULL ? last + 1 : list;
    last += strspn(last, " ");
    snprintf(text, sizeof text, "%.*s", (int)strcspn(last, " "), last);
    if (inet_pton(AF_INET, text, &ip) == 1 ||
        inet_pton(AF_INET6, text, &ip) == 1)
        snprintf(out, CALL_CLIENT_SIZE, "%.45s", text);
}

/* ---- the check ----------------------------------------------------------*/

/* The backoff for invalid tokens from one address. Tokens cannot be guessed, so the backoff
 * only limits noise in the log and discourages probing. A valid token is never refused. */
static const struct attempts_rule token_rule = {.free = 20, .max_ms = 60000};

/* The clients of an address that need no login. */
enum exemption {
    EXEMPT_NOBODY,
    EXEMPT_OWN_ACCOUNTS, /* root and the node's account; see also admit_account() */
    EXEMPT_EVERYBODY
};

static enum exemption find_exemption(struct api *api, const struct addr *listen)
{
    bool is_loopback = addr_is_loopback(listen);

    if (is_loopback && api_config(api)->http_local_trust)
        return EXEMPT_EVERYBODY;
    if (api_is_guarded(api, listen) ||
        users_require_login(access_users(api_access(api))))
        return EXEMPT_NOBODY;
    return is_loopback ? EXEMPT_OWN_ACCOUNTS : EXEMPT_EVERYBODY;
}

/* The account of a proxy says nothing about its clients. */
static bool is_proxied(const struct call *c)
{
    return call_header(c, "X-Forwarded-For") != NULL ||
           call_header(c, "Forwarded") != NULL;
}

static bool needs_no_login(const struct call *c)
{
    enum exemption who = find_exemption(c->api, c->listen);

    return who == EXEMPT_EVERYBODY ||
           (who == EXEMPT_OWN_ACCOUNTS && !is_proxied(c) &&
            api_client_is_own(c->api, c->conn));
}

/* Does the request fail if its token is invalid? `firn` marks the owner token as optional, because
 * it may have found the file of a node that had this address earlier. */
static bool relies_on_token(const struct call *c)
{
    const char *given = call_header(c, "Authorization");
    const char *use = call_header(c, "X-Firn-Login");

    return given != NULL && *given != '\0' &&
           (use == NULL || strcmp(use, "optional") != 0);
}

bool caller_is_valid(struct api *api, const struct addr *listen,
                     const struct caller *who)
{
    struct access *access = api_access(api);
    struct user user;

    switch (who->kind) {
    case CALLER_HERE:
    case CALLER_ACCOUNT:
        /* The account of a connection cannot change. */
        return find_exemption(api, listen) != EXEMPT_NOBODY;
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
    char id[SESSION_ID_SIZE];
    struct user user;

    if (!session_cookie(c, id) ||
        !session_find(access_users(api_access(c->api)), id,
                      c->config->http_session_timeout_ms, true, &user))
        return false;
    who->kind = CALLER_SESSION;
    who->scopes = scope_parse(user.role);
    who->rules = user.rules;
    snprintf(who->name, sizeof who->name, "%s", user.name);
    snprintf(who->session, sizeof who->session, "%s", id);
    return true;
}

/* Ignores that the caller may need no login. */
static void call_find_login(struct call *c)
{
    const char *given = call_header(c, "Authorization");
    struct caller *who = &c->caller;

    *who = (struct caller){.kind = CALLER_TOKEN};
    who->scopes =
        access_check(api_access(c->api), given, who->name, &who->rules);
    if (caller_has_rights(who))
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
        return; /* forward_find_caller() has set c->caller */
    /* The file mode of the Unix socket controls who may open it. */
    if (c->is_by_socket || (given != NULL && access_is_owner(access, given))) {
        *who = (struct caller){.kind = CALLER_OWNER, .scopes = SCOPE_ALL};
        return;
    }
    call_find_login(c);
    /* A browser sends its cookie unasked, so only a token restricts a caller. */
    if (who->kind != CALLER_TOKEN && !caller_is_owner(who) &&
        !relies_on_token(c) && needs_no_login(c))
        *who = (struct caller){.kind = CALLER_HERE, .scopes = SCOPE_ALL};
}

/* Prometheus and qemu run under accounts of their own. Until a password is set, every local account
 * may therefore read the metrics, which then omit names, and a disk whose hash it already knows. */
static void admit_account(struct call *c)
{
    const struct route *r = c->route;
    bool is_open =
        r->handle == handle_metrics ||
        (r->handle == handle_image_disk && uri_param(&c->uri, "hash") != NULL);

    if (is_open && !relies_on_token(c) && !is_proxied(c) &&
        find_exemption(c->api, c->listen) == EXEMPT_OWN_ACCOUNTS)
        c->caller = (struct caller){.kind = CALLER_ACCOUNT, .scopes = r->scope};
}

bool call_find_forwarder(struct call *c)
{
    const struct caller local = c->caller;

    if (local.kind != CALLER_HERE && local.kind != CALLER_OWNER)
        return local.kind == CALLER_TOKEN || local.kind == CALLER_SESSION;
    /* A login restricts a forwarded call, even where it is not required. */
    call_find_login(c);
    if (c->caller.kind == CALLER_NOBODY &&
        (local.kind == CALLER_OWNER ||
         (c->config->http_local_forwarding && addr_is_loopback(c->listen))))
        c->caller = local;
    return c->caller.kind != CALLER_NOBODY;
}

void call_get_creator(const struct call *c,
                      char out[static ACCESS_CREATOR_SIZE])
{
    const struct caller *who = &c->caller;
    struct access_token token;
    const char *name = "";

    if (who->kind == CALLER_HERE)
        name = ACCESS_ANONYMOUS;
    else if (who->kind == CALLER_OWNER)
        name = USERS_OWNER;
    else if (who->kind == CALLER_SESSION)
        name = who->name;
    else if (who->kind == CALLER_TOKEN &&
             access_find(api_access(c->api), &who->token, &token))
        name = token.created_by;
    snprintf(out, ACCESS_CREATOR_SIZE, "%.*s", ACCESS_CREATOR_SIZE - 1, name);
}

bool call_check_owner(struct call *c, const char *what)
{
    if (caller_is_owner(&c->caller))
        return true;
    reply_problem(c, PROBLEM_OWNER_REQUIRED,
                  "only the owner of the node may %s", what);
    return false;
}

/* A Basic challenge makes the browser prompt for a password. The dashboard has its own
 * login form, so its requests get a Bearer challenge. */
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
                  "too many wrong %s came from %s; wait %u s", what, client,
                  seconds);
    snprintf(text, sizeof text, "%u", seconds);
    reply_header(c, "Retry-After", text);
}

/* The node has no password, so the advice to log in would not help. */
static void refuse_account(struct call *c)
{
    reply_problem(c, PROBLEM_TOKEN_REQUIRED,
                  "%s. On the node's machine, use sudo: `sudo firn dashboard` "
                  "prints a login link, and `sudo firn token new NAME` "
                  "creates a token.",
                  is_proxied(c)
                      ? "The request came through a proxy"
                      : "Only root and the node's account need no login");
    add_challenge(c);
}

static void refuse_anonymous(struct call *c)
{
    const char *given = call_header(c, "Authorization");
    char client[CALL_CLIENT_SIZE], subject[CALL_CLIENT_SIZE + 8];
    uint64_t wait = 0;

    if (!relies_on_token(c) &&
        find_exemption(c->api, c->listen) == EXEMPT_OWN_ACCOUNTS) {
        refuse_account(c);
        return;
    }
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
        reply_problem(c, PROBLEM_TOKEN_REQUIRED,
                      "the request has no token or session");
    else if (strcasecmp(given, "Bearer") == 0 ||
             strcasecmp(given, "Bearer ") == 0)
        reply_problem(c, PROBLEM_TOKEN_REQUIRED, "the token is empty");
    else if (c->caller.name[0] != '\0')
        reply_problem(c, PROBLEM_TOKEN_REQUIRED, "the token \"%s\" has expired",
                      c->caller.name);
    else
        reply_problem(c, PROBLEM_TOKEN_REQUIRED,
                      "the token is invalid or was revoked");
    add_challenge(c);
}

/* Returns false if a modifying request is authenticated by a session cookie but lacks
 * PAGE_HEADER. Another site may have sent that request (CSRF). */
static bool passes_csrf_check(const struct call *c)
{
    return c->caller.kind != CALLER_SESSION ||
           strcmp(c->route->method, "GET") == 0 ||
           call_header(c, PAGE_HEADER) != NULL;
}

/* True for the routes that cannot be forwarded even though they do not require the admin
 * scope. These are logins, the dashboard, calls to a third node, and stopping p2p (the
 * forwarded call itself travels over p2p). */
static bool is_local_only(const struct route *r)
{
    return (r->scope == SCOPE_NONE && strcmp(r->method, "GET") != 0) ||
           r->handle == handle_dashboard || r->handle == handle_asset ||
           r->handle == handle_node_call ||
           r->handle == handle_prometheus_metrics ||
           r->handle == handle_prometheus_targets ||
           r->handle == handle_p2p_stop;
}

struct decision caller_decide_route(const struct caller *who,
                                    const struct route *r)
{
    static const enum acl_kind stored[] = {ACL_BLOB, ACL_DOCUMENT, ACL_IMAGE};
    struct decision d = caller_decide_object(
        who, ACL_CALL,
        &(struct acl_object){.kind = ACL_ROUTE,
                             .scope = r->scope,
                             .is_local_only = is_local_only(r)});

    /* The key-value routes use the document scopes. However, access.peers does not apply to these
     * routes, because every member holds all keys. */
    if (d.verdict != ACL_ALLOWED ||
        strncmp(r->path, KEYS_PATH, strlen(KEYS_PATH)) == 0)
        return d;
    /* Use the route's scope to infer which kind of object the route serves. Check access to that
     * kind of object. */
    for (size_t i = 0; i < sizeof stored / sizeof *stored; i++) {
        struct decision read = caller_decide(who, ACL_READ, stored[i]);
        struct decision write = caller_decide(who, ACL_WRITE, stored[i]);

        if (read.scope == r->scope)
            return read;
        if (write.scope == r->scope)
            return write;
    }
    return d;
}

/* The scope that the call needs. A setting decides it for one route. */
static enum scope required_scope(const struct call *c)
{
    return c->route->handle == handle_bootstrap &&
                   !c->config->http_anonymous_bootstrap
               ? SCOPE_NODE_READ
               : c->route->scope;
}

/* A rule lends its scope only to this decision, so that the other conditions of the route still
 * apply. The handler sees the caller without that scope. */
static struct decision decide_call(const struct call *c)
{
    struct caller who = c->caller;
    struct route route = *c->route;

    who.scopes |= call_scope_by_rule(c);
    route.scope = required_scope(c);
    return caller_decide_route(&who, &route);
}

bool call_check_route(struct call *c)
{
    struct decision d = decide_call(c);

    if (d.verdict == ACL_ALLOWED && passes_csrf_check(c))
        return true;
    if (d.verdict == ACL_DENIED_SCOPE && rules_any(&c->caller.rules) &&
        c->route->rule == RULE_BY_PATH) {
        reply_outside_rules(c, d.scope, c->args[0]);
        return false;
    }
    if (d.verdict != ACL_ALLOWED && c->caller.kind != CALLER_NOBODY) {
        reply_denied(c, d);
        return false;
    }
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    if (c->caller.kind == CALLER_NOBODY)
        refuse_anonymous(c);
    else
        reply_problem(c, PROBLEM_PAGE_HEADER_MISSING,
                      "the request has a session cookie but no " PAGE_HEADER
                      " header");
    return false;
}

static bool call_check_member_write(struct call *c)
{
    const struct node *n = c->daemon->node;

    if (!c->is_forwarded || n->trust.publishers.len == 0 ||
        !route_is_write(c->route) || c->route->forwarded == WRITE_ALLOWED)
        return true;
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    reply_problem(c, PROBLEM_ONLY_HERE,
                  "%s has trust.publishers, so it does not accept this "
                  "request through another node.",
                  n->name);
    return false;
}

static bool names_node(const char *text, const struct node *n)
{
    struct node_id id;

    return node_id_parse(text, &id, NULL) == ERR_OK
               ? node_id_equal(&id, &n->key.id)
               : strcmp(text, n->name) == 0;
}

void reply_consumer(struct call *c, const char *action)
{
    reply_problem(c, PROBLEM_CLUSTER_CONSUMER,
                  "The node %s is a consumer, so it cannot %s.",
                  c->daemon->node->name, action);
}

bool call_check_consumer(struct call *c)
{
    const struct node *n = c->daemon->node;
    const struct route *r = c->route;

    if (r->consumer_cannot == NULL ||
        !atomic_load(&n->cluster.consumers.includes_self) ||
        (r->consumer_may_name_self && names_node(c->args[0], n)))
        return true;
    reply_consumer(c, r->consumer_cannot);
    return false;
}

/* A client behind a load balancer names the member that has served its earlier requests. Closing
 * the connection makes the balancer choose again. */
static bool check_addressee(struct call *c)
{
    const char *wanted = call_header(c, "X-Firn-If-Node");
    struct node_id id;

    if (wanted == NULL || (node_id_parse(wanted, &id, NULL) == ERR_OK &&
                           node_id_equal(&id, &c->daemon->node->key.id)))
        return true;
    reply_problem(c, PROBLEM_WRONG_NODE,
                  "X-Firn-If-Node is not the id of this node");
    reply_header(c, "Connection", "close");
    return false;
}

bool call_is_allowed(struct call *c)
{
    c->caller = (struct caller){.kind = CALLER_NOBODY};
    if (!check_addressee(c))
        return false;
    /* A service may be a proxy for this API, where a member must not count as a local client. */
    if (!c->is_forwarded && call_header(c, FORWARD_CALLER_NODE) != NULL) {
        reply_problem(c, PROBLEM_ONLY_HERE,
                      "The API cannot be called as a service, so a request "
                      "must not have the header " FORWARD_CALLER_NODE ".");
        return false;
    }
    if (c->is_forwarded)
        forward_find_caller(c);
    else if (required_scope(c) != SCOPE_NONE)
        call_find_caller(c);
    if (c->caller.kind == CALLER_NOBODY)
        admit_account(c);
    return call_check_route(c) && call_check_member_write(c) &&
           call_check_consumer(c);
}
