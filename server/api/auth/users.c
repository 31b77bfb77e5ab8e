/* The routes for login, logout and users.
 *
 * Password hashing is deliberately slow, so it runs on a worker:
 *
 *     HTTP thread  reads the request and counts the attempt
 *     worker       checks the password and hashes a new one
 *     HTTP thread  replies with a session, or with a token for `firn login` */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/shell.h"
#include "base/workers.h"
#include "server/api/auth/cluster.h"
#include "server/api/auth/login.h"
#include "server/api/auth/name_rules.h"
#include "server/api/routes.h"
#include "server/auth/throttle.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/daemon.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/access/created.h"
#include "server/fleet/modules.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define MACHINE_NAME_MAX 30 /* maximum length in bytes */

struct password_job {
    struct http_job job;
    struct work work;
    struct users *users; /* for users_end_check() */
    char name[USER_NAME_SIZE];
    char role[12];
    struct rules rules;
    uint64_t changed_ms; /* of the user, when the login began */
    bool is_cluster;     /* the user belongs to the cluster */
    bool keeps_hash;     /* in: if it matches `new_password`; out: it does */
    bool is_checked;     /* check `password` against `hash` */
    char password[PASSWORD_MAX + 1];
    char hash[PASSWORD_HASH_SIZE];
    char new_password[PASSWORD_MAX + 1]; /* "" if none was given */
    char machine[MACHINE_NAME_MAX +
                 1]; /* for the token's name; "" for a browser */
    enum err result; /* ERR_AUTH: the password is wrong */
};

/* ---- on a worker --------------------------------------------------------*/

static void compare_password(struct work *w)
{
    struct password_job *p = LIST_ENTRY(w, struct password_job, work);

    p->result = p->is_checked ? password_check(p->password, p->hash) : ERR_OK;
    p->keeps_hash =
        p->keeps_hash && (p->new_password[0] == '\0' ||
                          password_check(p->new_password, p->hash) == ERR_OK);
    /* Overwrite p->hash with the hash of the new password, because session_new() needs the
     * user's current hash. */
    if (p->result == ERR_OK && p->new_password[0] != '\0' && !p->keeps_hash)
        p->result = password_hash(p->new_password, p->hash);
}

static void password_compared(struct work *w)
{
    struct password_job *p = LIST_ENTRY(w, struct password_job, work);

    job_finish(&p->job, ERR_OK);
}

static void password_run(void *arg)
{
    struct password_job *p = arg;

    p->work.run = compare_password;
    p->work.done = password_compared;
    workers_submit(p->job.node->workers, &p->work);
}

static void password_release(void *arg)
{
    struct password_job *p = arg;

    users_end_check(p->users);
    explicit_bzero(p->password, sizeof p->password);
    explicit_bzero(p->new_password, sizeof p->new_password);
}

/* Returns NULL after replying with an error. */
static struct password_job *new_password_job(struct call *c)
{
    struct users *users = access_users(api_access(c->api));
    struct password_job *p;

    if (!users_begin_check(users)) {
        reply_problem(c, PROBLEM_TOO_BUSY,
                      "the node is checking too many other passwords");
        return NULL;
    }
    p = call_job(c, sizeof *p, password_run, password_release);
    if (p == NULL) {
        users_end_check(users);
        return NULL;
    }
    p->users = users;
    p->result = ERR_AUTH;
    return p;
}

/* ---- throttling -----------------------------------------------------------*/

/* The number of wrong passwords that are allowed before the delay begins. */
#define FREE_PER_LOGIN 5    /* for one user from one address */
#define FREE_PER_ADDRESS 10 /* for all user names from one address */
#define DELAY_MAX_MS 900000
/* The maximum delay for loopback clients. If a proxy does not send X-Forwarded-For, all its clients
 * appear to have the loopback address. They therefore share one delay. */
#define LOOPBACK_DELAY_MAX_MS 30000

static const struct attempts_rule rule_user = {.free = 20, .max_ms = 60000};
static const struct attempts_rule rule_none = {.free = UINT32_MAX};

struct subjects {
    char login[120]; /* this user from this address */
    char address[80], user[80];
    /* present if the user has logged in from this address */
    char known_address[120];
    bool is_loopback;
};

/* IPv6 clients are counted by /64 prefix, because a client can use any address in its prefix. */
static void name_subjects(const struct call *c, const char *user,
                          struct subjects *out)
{
    char client[CALL_CLIENT_SIZE], text[ADDR_TEXT_SIZE];
    struct addr a;

    call_client(c, client);
    snprintf(text, sizeof text, "[%s]:0", client);
    if (strchr(client, ':') != NULL && addr_parse(text, &a, NULL) == ERR_OK) {
        memset(&a.in6.sin6_addr.s6_addr[8], 0, 8);
        addr_format(&a, text);
        snprintf(client, sizeof client, "%.45s", text);
    }
    snprintf(out->login, sizeof out->login, "login %s %s", user, client);
    snprintf(out->address, sizeof out->address, "address %s", client);
    snprintf(out->user, sizeof out->user, "user %s", user);
    snprintf(out->known_address, sizeof out->known_address, "place %s %s", user,
             client);
    out->is_loopback =
        strncmp(client, "127.", 4) == 0 || strncmp(client, "[::]", 4) == 0;
}

/* If a delay is in effect, returns the milliseconds to wait. Otherwise counts the attempt and
 * returns 0. If the user has logged in from this address before, failures from other
 * addresses cause no delay. */
static uint64_t try_password(struct call *c, const char *user)
{
    struct attempts *a = access_attempts(api_access(c->api));
    uint64_t now = clock_mono_ms(), wait = 0, max_ms;
    struct subjects s;

    name_subjects(c, user, &s);
    max_ms = s.is_loopback ? LOOPBACK_DELAY_MAX_MS : DELAY_MAX_MS;

    const struct {
        const char *subject;
        struct attempts_rule rule;
    } counts[] = {{s.address, {FREE_PER_ADDRESS, max_ms}},
                  {s.login, {FREE_PER_LOGIN, max_ms}},
                  {s.user, rule_user}};
    size_t len = attempts_has(a, s.known_address) ? 2 : 3;

    /* Check all counters before incrementing any. A delayed attempt must not be counted. */
    for (size_t i = 0; i < len; i++) {
        uint64_t one = attempts_wait_ms(a, counts[i].subject, now);

        wait = one > wait ? one : wait;
    }
    for (size_t i = 0; i < len && wait == 0; i++)
        wait = attempts_try(a, counts[i].subject, &counts[i].rule, now);
    return wait;
}

/* A successful login clears only the failures recorded for that user. Otherwise any user
 * could log in to reset the delay while guessing other users' passwords. */
static void forgive_attempts(struct call *c, const char *user)
{
    struct attempts *a = access_attempts(api_access(c->api));
    struct subjects s;

    name_subjects(c, user, &s);
    attempts_refund(a, s.address, attempts_forgive(a, s.login));
    attempts_forgive(a, s.user);
    (void)attempts_try(a, s.known_address, &rule_none, clock_mono_ms());
}

/* An attempt does not count as a failure if the node could not check the password. */
static void refund_attempt(struct call *c, const char *user)
{
    struct attempts *a = access_attempts(api_access(c->api));
    struct subjects s;

    name_subjects(c, user, &s);
    attempts_refund(a, s.address, 1);
    attempts_refund(a, s.login, 1);
    if (!attempts_has(a, s.known_address))
        attempts_refund(a, s.user, 1);
}

/* ---- the cookie ---------------------------------------------------------*/

/* Browsers share cookies among all ports of a host, so the cookie name includes the node
 * id. */
#define COOKIE_SIZE 40

static void cookie_name(const struct call *c, bool is_secure,
                        char out[static COOKIE_SIZE])
{
    char id[NODE_ID_HEX_SIZE];

    node_id_hex(&c->daemon->node->key.id, id);
    snprintf(out, COOKIE_SIZE, "%sfirn-%.12s", is_secure ? "__Host-" : "", id);
}

/* Returns the value of the first cookie with this name, which ends at a semicolon, or NULL.
 *
 * Browsers also send the cookies of other applications on the host. libmicrohttpd 1.0 stops parsing
 * at one that contains a space, a comma or JSON, and would miss a session behind it. */
static const char *find_cookie(const struct call *c, bool is_secure)
{
    char name[COOKIE_SIZE];
    size_t len;

    cookie_name(c, is_secure, name);
    len = strlen(name);
    for (const char *at = call_header(c, "Cookie"); at != NULL;
         at = strchr(at, ';')) {
        at += strspn(at, "; \t");
        if (strncmp(at, name, len) == 0 && at[len] == '=')
            return at + len + 1;
    }
    return NULL;
}

bool session_cookie(const struct call *c, char id[static SESSION_ID_SIZE])
{
    const char *value = find_cookie(c, true);
    size_t len;

    if (value == NULL && !api_is_guarded(c->api, c->listen))
        value = find_cookie(c, false);
    if (value == NULL)
        return false;
    len = strcspn(value, "; \t");
    if (len >= SESSION_ID_SIZE)
        return false;
    memcpy(id, value, len);
    id[len] = '\0';
    return true;
}

/* If `id` is empty, the cookie is deleted. Behind a proxy, the Origin header shows whether
 * the page uses TLS. */
static void set_cookie(struct call *c, const char *id)
{
    bool is_secure =
        api_is_guarded(c->api, c->listen) ||
        (c->origin != NULL && strncasecmp(c->origin, "https:", 6) == 0);
    char name[COOKIE_SIZE], text[200];

    cookie_name(c, is_secure, name);
    snprintf(text, sizeof text, "%s=%s; Path=/; HttpOnly; SameSite=Strict%s%s",
             name, id, is_secure ? "; Secure" : "",
             *id == '\0' ? "; Max-Age=0" : "");
    reply_header(c, "Set-Cookie", text);
}

/* ---- login --------------------------------------------------------------*/

static const char *login_method(const struct call *c)
{
    struct users *users = access_users(api_access(c->api));

    return users_any(users) ? "password" : users_has_code(users) ? "code" : "";
}

/* A caller that needs no login may do everything except set passwords, because it may be a client of
 * a port forwarder that runs as root. Only the owner of the node may set the first password. */
static bool may_set_passwords(const struct call *c)
{
    const struct caller *who = &c->caller;

    return caller_is_owner(who) ||
           (who->kind != CALLER_HERE && (who->scopes & SCOPE_ADMIN) != 0 &&
            users_any(access_users(api_access(c->api))));
}

static bool may_forward(struct call *c)
{
    const struct caller who = c->caller;
    bool may = call_find_forwarder(c);

    c->caller = who;
    return may;
}

/* Does the cluster require a login, and can this node check the cluster's passwords? */
static const char *cluster_login(const struct call *c)
{
    struct users *users = access_users(api_access(c->api));

    return !users_cluster_requires_login(users) ? NULL
           : users_any_of_cluster(users)        ? "accepted"
                                                : "elsewhere";
}

/* NULL unless the query has the id of one of the cluster's tokens. */
static json_t *json_token_proof(struct call *c)
{
    const char *text = uri_param(&c->uri, "token_id");
    char pin[HTTP_PIN_SIZE] = "";
    struct hash id, proof;

    if (text == NULL || c->is_forwarded || hash_parse(text, &id) != ERR_OK)
        return NULL;
    if (api_is_guarded(c->api, c->listen))
        http_tls_current_pin(api_tls(c->api), pin);
    return access_prove(api_access(c->api), &id, pin, &proof)
               ? json_pack("{s:o, s:s, s:o}", "proof", json_hash(&proof),
                           "fingerprint", pin, "node",
                           json_node_id(&c->daemon->node->key.id))
               : NULL;
}

static void reply_caller(struct call *c)
{
    static const char *const kinds[] = {
        [CALLER_HERE] = "local",    [CALLER_OWNER] = "owner",
        [CALLER_TOKEN] = "token",   [CALLER_SESSION] = "session",
        [CALLER_MEMBER] = "member", [CALLER_ACCOUNT] = "nobody",
        [CALLER_NOBODY] = "nobody",
    };
    const struct caller *who = &c->caller;
    bool forwards = may_forward(c);
    const char *pin = "";

    if (api_is_guarded(c->api, c->listen) &&
        api_tls_pin(c->api, &pin, NULL) != ERR_OK)
        pin = "";
    reply_json(
        c, 200,
        json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:b, s:b, s:s*, s:o*}",
                  "kind", kinds[who->kind], "name", json_text(who->name),
                  "scopes", json_scopes(who->scopes), "rules",
                  json_rules(&who->rules), "login", json_text(login_method(c)),
                  "fingerprint", json_text(pin), "may_forward", forwards,
                  "may_set_passwords", may_set_passwords(c), "cluster_login",
                  cluster_login(c), "token_proof", json_token_proof(c)));
}

void handle_session_get(struct call *c)
{
    call_find_caller(c);
    reply_caller(c);
}

void handle_session_end(struct call *c)
{
    struct access *access = api_access(c->api);
    enum err e = ERR_OK;

    call_find_caller(c);
    if (c->caller.kind == CALLER_SESSION &&
        call_header(c, PAGE_HEADER) == NULL) {
        reply_problem(c, PROBLEM_PAGE_HEADER_MISSING,
                      "the request has a session cookie but no " PAGE_HEADER
                      " header");
        return;
    }
    if (c->caller.kind == CALLER_SESSION)
        session_end(access_users(access), c->caller.session);
    else if (c->caller.kind == CALLER_TOKEN)
        e = access_end_logins(access, "", c->caller.name);
    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    reply_no_content(c);
    set_cookie(c, "");
}

/* Reply to `firn login` with a token. The token is valid until it is deleted or the user's
 * password changes. */
static void reply_token(struct call *c, const char *machine,
                        const struct user_record *checked)
{
    const struct user *user = &checked->user;
    struct access *access = api_access(c->api);
    struct user_record now;
    struct access_token t = {.scopes = scope_parse(user->role),
                             .rules = user->rules,
                             .is_login = true};
    char secret[ACCESS_SECRET_SIZE];
    enum err e;

    snprintf(t.name, sizeof t.name, "%s@%s", user->name, machine);
    e = access_add(access, &t, secret);
    /* Another member can change the user at any time. */
    if (e == ERR_OK &&
        (!users_find(access_users(access), user->name, &now.user, now.hash) ||
         !user_records_match(&now, checked))) {
        (void)!access_end_logins(access, "", t.name);
        e = ERR_AUTH;
    }
    if (e == ERR_AUTH)
        reply_problem(c, PROBLEM_LOGIN_FAILED,
                      "the user was changed during the login");
    else if (e == ERR_EXISTS)
        reply_problem(c, PROBLEM_TOKEN_NAME_TAKEN, "%s", t.name);
    else if (e == ERR_INVALID)
        reply_invalid(c, "/machine",
                      "the machine name must not contain control characters");
    else if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
    else
        reply_json(c, 201,
                   json_pack("{s:s, s:o, s:o, s:s}", "name", t.name, "scopes",
                             json_scopes(t.scopes), "rules",
                             json_rules(&t.rules), "token", secret));
    explicit_bzero(secret, sizeof secret);
}

static void reply_session(struct call *c, const struct user_record *checked)
{
    const struct user *user = &checked->user;
    char id[SESSION_ID_SIZE];

    if (session_new(access_users(api_access(c->api)), user->name, checked->hash,
                    id) != ERR_OK) {
        reply_problem(c, PROBLEM_LOGIN_FAILED,
                      "the password was changed during the login");
        return;
    }
    c->caller = (struct caller){.kind = CALLER_SESSION,
                                .scopes = scope_parse(user->role),
                                .rules = user->rules};
    snprintf(c->caller.name, sizeof c->caller.name, "%s", user->name);
    reply_caller(c);
    set_cookie(c, id);
    explicit_bzero(id, sizeof id);
}

static void reply_login(struct call *c, const char *machine,
                        const struct user_record *checked)
{
    char client[CALL_CLIENT_SIZE];

    call_client(c, client);
    call_name_object(c, checked->user.name);
    log_info(LOG_HTTP, "login of \"%s\" from %s", checked->user.name, client);
    if (*machine != '\0')
        reply_token(c, machine, checked);
    else
        reply_session(c, checked);
}

static void reply_cluster_login(struct call *c,
                                const struct access_change *change,
                                json_t *result)
{
    json_decref(result);
    reply_login(c, change->text, &change->value.user);
}

static struct user_record record_of(const struct password_job *p)
{
    struct user_record r = {
        .user = {.changed_ms = clock_wall_ms(), .rules = p->rules}};

    memcpy(r.user.name, p->name, sizeof p->name);
    memcpy(r.user.role, p->role, sizeof p->role);
    memcpy(r.hash, p->hash, sizeof p->hash);
    return r;
}

/* Without a new password, a member that is cut off would copy a hash that may have been revoked. */
static void save_cluster_user(struct call *c, const struct password_job *p)
{
    struct access_change change = {
        .action = ACCESS_PUT,
        .value = {CREDENTIAL_USER, .user = record_of(p)},
        .base_ms = p->changed_ms,
        .needs_majority = p->new_password[0] == '\0',
        .is_by_password = p->is_checked,
        .finish = p->is_checked ? reply_cluster_login : reply_access_change};

    memcpy(change.text, p->machine, sizeof p->machine);
    call_change_access(c, &change);
}

/* Saving a password ends all logins of the user. */
static enum err save_password(struct call *c, const struct password_job *p)
{
    struct access *access = api_access(c->api);
    enum err e = users_set(p->users, p->name, p->role, &p->rules, p->hash);

    if (e == ERR_OK)
        e = access_end_logins(access, p->name, NULL);
    if (e == ERR_OK)
        log_info(LOG_HTTP, "user \"%s\" has a new password", p->name);
    return e;
}

/* Makes a check of a user and the change that depends on it one step among the HTTP threads and the loop. */
static pthread_mutex_t change_lock = PTHREAD_MUTEX_INITIALIZER;

/* Saving a new password also saves the role and rules from before the password check. It must not
 * undo what an administrator has changed in the meantime. */
static bool was_changed(const struct password_job *p)
{
    char hash[PASSWORD_HASH_SIZE];
    struct user now;

    return p->is_checked && (!users_find(p->users, p->name, &now, hash) ||
                             now.changed_ms != p->changed_ms);
}

static void finish_login(struct call *c)
{
    const struct password_job *p = c->job;
    const struct user_record checked = record_of(p);
    char client[CALL_CLIENT_SIZE];
    enum err e = ERR_OK;

    call_client(c, client);
    if (p->result == ERR_AUTH) {
        log_warn(LOG_HTTP, "login from %s: wrong name or password", client);
        reply_problem(c, PROBLEM_LOGIN_FAILED,
                      "the password is wrong, or the user %s does not exist",
                      p->name);
        return;
    }
    if (p->result != ERR_OK) {
        refund_attempt(c, p->name);
        reply_err(c, p->result, SUBJECT_NODE, NULL);
        return;
    }
    forgive_attempts(c, p->name);
    if (was_changed(p)) {
        reply_problem(c, PROBLEM_LOGIN_FAILED,
                      "the user was changed during the login");
        return;
    }
    if (p->new_password[0] != '\0' && p->is_cluster) {
        save_cluster_user(c, p);
        return;
    }
    if (p->new_password[0] != '\0')
        e = save_password(c, p);
    if (e == ERR_OK)
        reply_login(c, p->machine, &checked);
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
}

static void login_finished(struct call *c)
{
    pthread_mutex_lock(&change_lock);
    finish_login(c);
    pthread_mutex_unlock(&change_lock);
}

/* Copy a string field to `out`, which holds `max` + 1 bytes. */
static void read_text(struct json_in *in, const char *name, size_t min,
                      size_t max, char *out)
{
    const char *text = json_in_text(in, name);

    if (text == NULL)
        return;
    if (strlen(text) < min || strlen(text) > max)
        json_in_refuse(in, name, "the value must be %zu to %zu bytes long", min,
                       max);
    else
        memcpy(out, text, strlen(text) + 1);
}

/* If the setup code is valid, the password in the request becomes the first password of the
 * user "admin". */
static bool accept_setup_code(struct call *c, struct password_job *p,
                              const char *code)
{
    if (!users_code_matches(p->users, code)) {
        reply_problem(c, PROBLEM_LOGIN_FAILED, "the setup code is not valid");
        return false;
    }
    memcpy(p->new_password, p->password, sizeof p->new_password);
    snprintf(p->name, sizeof p->name, USERS_FIRST);
    snprintf(p->role, sizeof p->role, "admin");
    return true;
}

static bool find_user(struct call *c, struct password_job *p)
{
    struct user user = {0};

    if (!users_any(p->users)) {
        reply_problem(c, PROBLEM_NO_PASSWORD, "the node has no users yet");
        return false;
    }
    p->is_checked = true;
    (void)users_find(p->users, p->name, &user, p->hash);
    memcpy(p->role, user.role, sizeof p->role);
    p->rules = user.rules;
    p->changed_ms = user.changed_ms;
    p->is_cluster = user.is_cluster;
    return true;
}

static void start_login(struct call *c, const char *code)
{
    struct password_job *p = c->job;
    uint64_t wait = try_password(c, p->name);

    if (wait > 0)
        reply_wait(c, wait, "passwords");
    else if (*code != '\0' ? accept_setup_code(c, p, code) : find_user(c, p))
        call_run(c, SUBJECT_NODE, login_finished);
}

void handle_login(struct call *c)
{
    struct password_job *p = new_password_job(c);
    char code[64] = "";
    struct json_in in;

    if (p == NULL || !json_in_open(&in, c))
        return;
    snprintf(p->name, sizeof p->name, USERS_FIRST);
    read_text(&in, "user", 1, sizeof p->name - 1, p->name);
    read_text(&in, "code", 1, sizeof code - 1, code);
    read_text(&in, "password", *code != '\0' ? PASSWORD_MIN : 0, PASSWORD_MAX,
              p->password);
    read_text(&in, "new_password", PASSWORD_MIN, PASSWORD_MAX, p->new_password);
    read_text(&in, "machine", 1, MACHINE_NAME_MAX, p->machine);
    if (*code != '\0' && p->password[0] == '\0')
        json_in_refuse(&in, "password", "a new password is required");
    if (*code != '\0' || p->new_password[0] != '\0')
        call_name_change(c, "password");
    if (json_in_end(&in))
        start_login(c, code);
    explicit_bzero(code, sizeof code);
}

/* ---- login links --------------------------------------------------------*/

void handle_link_add(struct call *c)
{
    struct addr bound[CONFIG_MAX_ADDRS];
    size_t len = api_bound(c->api, bound, CONFIG_MAX_ADDRS), at = 0;
    char code[LINK_CODE_SIZE];

    /* A session must not be able to prolong itself. */
    if (c->caller.kind != CALLER_OWNER) {
        reply_problem(c, PROBLEM_OWNER_REQUIRED,
                      "a login link needs the owner token or the Unix socket");
        return;
    }
    while (at < len && addr_is_wildcard(&bound[at]))
        at++;
    login_link_new(access_users(api_access(c->api)), clock_mono_ms(), code);
    reply_json(c, 201,
               json_pack("{s:s, s:o, s:o}", "code", code, "expires",
                         json_time(clock_wall_ms() + LINK_VALID_MS), "url",
                         at < len
                             ? json_listener_url(c->api, &bound[at], &bound[at])
                             : json_null()));
    explicit_bzero(code, sizeof code);
}

/* A code has 256 random bits, so attempts need no throttle. */
static void start_owner_session(struct call *c, const char *code)
{
    char id[SESSION_ID_SIZE];

    if (!login_link_redeem(access_users(api_access(c->api)), code,
                           clock_mono_ms(), id)) {
        reply_problem(c, PROBLEM_LOGIN_FAILED,
                      "the login link was already used, or has expired");
        return;
    }
    c->caller = (struct caller){
        .kind = CALLER_SESSION, .name = USERS_OWNER, .scopes = SCOPE_ALL};
    reply_caller(c);
    set_cookie(c, id);
    explicit_bzero(id, sizeof id);
}

void handle_link_redeem(struct call *c)
{
    char code[LINK_CODE_SIZE] = "";
    struct json_in in;

    if (!json_in_open(&in, c))
        return;
    read_text(&in, "code", 1, sizeof code - 1, code);
    if (*code == '\0')
        json_in_refuse(&in, "code", "the code of a login link is required");
    if (json_in_end(&in))
        start_owner_session(c, code);
    explicit_bzero(code, sizeof code);
}

/* ---- the routes of users ------------------------------------------------*/

static json_t *json_user(const struct user *u)
{
    return json_pack("{s:s, s:s, s:o, s:o, s:b}", "name", u->name, "role",
                     u->role, "rules", json_rules(&u->rules), "changed",
                     json_time(u->changed_ms), "cluster", u->is_cluster);
}

void handle_user_list(struct call *c)
{
    size_t len;
    struct user *list = users_list(access_users(api_access(c->api)), &len);

    if (list == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        reply_items(c, json_list(list, len, json_user), "name");
    free(list);
}

/* Returns `etag`, or NULL if there is no such user. */
static const char *find_user_etag(struct api *api, const char *name,
                                  struct user *u, char etag[static ETAG_MAX])
{
    char hash[PASSWORD_HASH_SIZE];

    if (!users_find(access_users(api_access(api)), name, u, hash))
        return NULL;
    snprintf(etag, ETAG_MAX, "\"%s@%" PRIu64 "\"", u->role, u->changed_ms);
    return etag;
}

void handle_user_get(struct call *c)
{
    char etag[ETAG_MAX];
    struct user u;

    if (find_user_etag(c->api, c->args[0], &u, etag) == NULL) {
        reply_problem(c, PROBLEM_USER_NOT_FOUND, "%.100s", c->args[0]);
        return;
    }
    reply_json(c, 200, json_user(&u));
    reply_etag(c, etag, ETAG_COMPLETE);
}

/* Run `change` if the request's condition holds. */
static void change_user_if(struct call *c, call_fn *change)
{
    char etag[ETAG_MAX];
    struct user u;

    pthread_mutex_lock(&change_lock);
    if (call_check(c, find_user_etag(c->api, c->args[0], &u, etag))) {
        change(c);
        if (!c->is_waiting &&
            find_user_etag(c->api, c->args[0], &u, etag) != NULL)
            reply_etag(c, etag, ETAG_COMPLETE);
    }
    pthread_mutex_unlock(&change_lock);
}

static bool check_may_set_passwords(struct call *c)
{
    bool is_first = !users_any(access_users(api_access(c->api)));

    if (may_set_passwords(c))
        return true;
    reply_problem(c, PROBLEM_OWNER_REQUIRED, "%s",
                  is_first
                      ? "only the owner of the node may set the first password"
                      : "managing users requires a login");
    return false;
}

static void save_user(struct call *c)
{
    const struct password_job *p = c->job;
    enum err e = users_is_name(p->name) ? p->result : ERR_INVALID;

    if (e == ERR_OK && p->is_cluster) {
        save_cluster_user(c, p);
        return;
    }
    if (e == ERR_OK)
        e = save_password(c, p);
    if (e == ERR_EXISTS)
        reply_problem(c, PROBLEM_CLUSTER_ACCESS,
                      "The user %s belongs to the cluster. To change it, run "
                      "`firn passwd %s --cluster`.",
                      p->name, shell_word(p->name).text);
    else if (e == ERR_INVALID)
        reply_invalid(
            c, "?name",
            "the name must be 1 to 32 characters from a-z, 0-9, \".\", \"_\" "
            "and \"-\"");
    else if (e == ERR_LIMIT)
        reply_problem(c, PROBLEM_TOO_LARGE, "a node can have at most %d users",
                      USERS_MAX);
    else if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
    else
        reply_no_content(c);
}

static void finish_user_put(struct call *c)
{
    change_user_if(c, save_user);
}

/* Returns false if the field is absent. */
static bool read_role(struct json_in *in, struct password_job *p)
{
    const char *role = json_in_text(in, "role");

    if (role == NULL)
        return false;
    if (!users_is_role(role))
        json_in_refuse(in, "role",
                       "the role must be limited, viewer, operator or admin");
    else
        snprintf(p->role, sizeof p->role, "%s", role);
    return true;
}

/* Read the role and the rules. `old` is zeroed for a new user. A new role discards the old rules. */
static void read_rights(struct json_in *in, struct password_job *p,
                        const struct user *old)
{
    bool has_rules = json_in_rules(in, &p->rules);
    const char *role = strcmp(p->name, USERS_FIRST) == 0 ? "admin"
                       : rules_any(&p->rules)            ? USERS_LIMITED
                                                         : "viewer";

    snprintf(p->role, sizeof p->role, "%s",
             old->role[0] != '\0' ? old->role : role);
    /* The default role would give more than the rules that the caller has failed to fill in. */
    if (!read_role(in, p) && has_rules && !rules_any(&p->rules) &&
        old->role[0] == '\0')
        json_in_refuse(in, "rules",
                       "a new user needs at least one rule, or a role");
    if (!has_rules && strcmp(p->role, old->role) == 0)
        p->rules = old->rules;
    json_in_check_rules(in, &p->rules, scope_parse(p->role));
}

void handle_user_put(struct call *c)
{
    struct password_job *p;
    struct user old = {0};
    struct json_in in;
    bool is_known;

    if (!check_may_set_passwords(c))
        return;
    p = new_password_job(c);
    if (p == NULL || !json_in_open(&in, c))
        return;
    snprintf(p->name, sizeof p->name, "%s", c->args[0]);
    is_known = strlen(c->args[0]) < sizeof p->name &&
               users_find(p->users, p->name, &old, p->hash);
    read_text(&in, "password", PASSWORD_MIN, PASSWORD_MAX, p->new_password);
    read_rights(&in, p, &old);
    json_in_flag(&in, "cluster", &p->is_cluster);
    p->keeps_hash = p->is_cluster && old.is_cluster;
    p->changed_ms = old.is_cluster ? old.changed_ms : 0;
    if (!is_known && p->new_password[0] == '\0')
        json_in_refuse(&in, "password", "a new user needs a password");
    if (!json_in_end(&in))
        return;
    if (is_known && strcmp(p->role, old.role) == 0 &&
        strcmp(p->rules.text, old.rules.text) == 0 &&
        p->new_password[0] != '\0')
        call_name_change(c, "%spassword", p->is_cluster ? "cluster " : "");
    else
        call_name_change(c, "%s%s%srole=%s%s%s",
                         p->is_cluster ? "cluster " : "",
                         is_known ? "" : "new ",
                         p->new_password[0] != '\0' ? "password " : "", p->role,
                         rules_any(&p->rules) ? " rules=" : "", p->rules.text);
    if (strlen(c->args[0]) >= sizeof p->name)
        reply_invalid(c, "?name", "the name is too long");
    else
        call_run(c, SUBJECT_NODE, finish_user_put);
}

/* ---- removing a user ----------------------------------------------------*/

/* A local user is removed on the loop, where no invitation or token of the cluster can be created in the
 * meantime. */
struct removal_job {
    struct http_job job;
    char name[USER_NAME_SIZE];
};

/* The user is removed last, so that the request can be repeated after an error or a crash. */
static enum err remove_local_user(struct daemon *d, const char *name)
{
    struct cluster_access *k = d->fleet->access;
    enum err e;

    if (disk_is_stalled())
        return ERR_TIMEOUT; /* the writes would block the loop */
    e = created_revoke_invitations(d->node, name, CREATED_HERE);
    if (e == ERR_OK && d->node->cluster.now != NULL)
        e = cluster_publish(d->node);
    if (e == ERR_OK && k != NULL)
        e = created_revoke_tokens(d->api, cluster_access_set(k), name,
                                  CREATED_HERE);
    if (e == ERR_OK && k != NULL)
        e = cluster_access_commit(k);
    if (e == ERR_OK)
        e = access_remove_user(api_access(d->api), name);
    if (e == ERR_OK)
        log_info(LOG_HTTP, "user \"%s\" was removed", name);
    return e;
}

static void on_removal_sent(bool has_majority, void *arg)
{
    job_finish(arg, ERR_OK);
}

static size_t count_cluster_logins(struct cluster_access *k)
{
    return k != NULL ? cluster_access_set(k)->valid : 0;
}

static void run_removal(void *arg)
{
    struct removal_job *j = arg;
    struct daemon *d = j->job.daemon;
    const size_t before = count_cluster_logins(d->fleet->access);
    enum err e = ERR_NOT_FOUND;
    const char *found;
    char etag[ETAG_MAX];
    struct user u;

    job_clear_timeout(&j->job);
    pthread_mutex_lock(&change_lock);
    found = find_user_etag(d->api, j->name, &u, etag);
    if (job_check(&j->job, found) && found != NULL && !u.is_cluster)
        e = remove_local_user(d, j->name);
    pthread_mutex_unlock(&change_lock);
    api_check_logins(d->api);
    if (e == ERR_OK && count_cluster_logins(d->fleet->access) < before)
        cluster_access_sync(d->fleet->access, on_removal_sent, j);
    else
        job_finish(&j->job, e);
}

static void finish_removal(struct call *c)
{
    const struct removal_job *j = c->job;

    if (j->job.err == ERR_NOT_FOUND)
        reply_problem(c, PROBLEM_USER_NOT_FOUND, "%s", j->name);
    else if (j->job.err != ERR_OK)
        reply_err(c, j->job.err, SUBJECT_NODE, NULL);
    else
        reply_no_content(c);
}

static void remove_user(struct call *c)
{
    struct access_change change = {.action = ACCESS_REVOKE,
                                   .value.kind = CREDENTIAL_USER,
                                   .finish = reply_access_change};
    struct user_record *old = &change.value.user;
    struct removal_job *j;

    if (!users_find(access_users(api_access(c->api)), c->args[0], &old->user,
                    old->hash)) {
        reply_problem(c, PROBLEM_USER_NOT_FOUND, "%.100s", c->args[0]);
    } else if (old->user.is_cluster) {
        call_name_change(c, "cluster");
        call_change_access(c, &change);
    } else if ((j = call_job(c, sizeof *j, run_removal, NULL)) != NULL) {
        memcpy(j->name, old->user.name, sizeof j->name);
        call_run_any(c, finish_removal);
    }
}

void handle_user_delete(struct call *c)
{
    if (!users_any(access_users(api_access(c->api))) ||
        check_may_set_passwords(c))
        change_user_if(c, remove_user);
}
