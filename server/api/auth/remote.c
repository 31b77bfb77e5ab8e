/* /remote: the addresses at which other machines reach the API. */
#include <pthread.h>
#include <string.h>

#include "server/api/auth/cluster.h"
#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "server/auth/remote.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

#define URLS_MAX 16

/* Makes the check of a condition and the change one step among the HTTP threads. */
static pthread_mutex_t change_lock = PTHREAD_MUTEX_INITIALIZER;

json_t *json_listener_url(const struct api *api, const struct addr *listen,
                          const struct addr *at)
{
    char text[ADDR_TEXT_SIZE];

    addr_format(at, text);
    return json_sprintf("http%s://%s", api_is_guarded(api, listen) ? "s" : "",
                        text);
}

static json_t *push_urls(const struct api *api, json_t *urls,
                         const struct addr *listen)
{
    struct addr all[REMOTE_ADDRS_MAX];
    size_t len = remote_expand(listen, all);

    for (size_t i = 0; i < len && json_array_size(urls) < URLS_MAX; i++)
        urls = json_push(urls, json_listener_url(api, listen, &all[i]));
    return urls;
}

/* The ETag covers the address that a client has set, which is NULL if remote access is off. */
static void remote_etag(const struct addr *opened, char out[static ETAG_MAX])
{
    char text[ADDR_TEXT_SIZE] = "";

    if (opened != NULL)
        addr_format(opened, text);
    etag_of_bytes(text, strlen(text), out);
}

/* Run `change` if the request's condition holds. */
static void change_if(struct call *c,
                      void (*change)(struct call *c, const struct addr *at),
                      const struct addr *at)
{
    char etag[ETAG_MAX];
    struct addr opened;

    pthread_mutex_lock(&change_lock);
    remote_etag(api_remote(c->api, &opened, NULL) ? &opened : NULL, etag);
    if (call_check(c, etag))
        change(c, at);
    pthread_mutex_unlock(&change_lock);
}

/* Takes `more`, an object with further fields. */
static void reply_remote_with(struct call *c,
                              const struct access_change *change, json_t *more)
{
    struct addr configured[CONFIG_MAX_ADDRS], opened;
    size_t len = api_external(c->api, configured);
    struct errmsg problem;
    bool is_open = api_remote(c->api, &opened, &problem);
    struct http_tls *tls = api_tls(c->api);
    json_t *urls = json_array();
    char etag[ETAG_MAX];

    if (is_open)
        urls = push_urls(c->api, urls, &opened);
    for (size_t i = 0; i < len; i++)
        urls = push_urls(c->api, urls, &configured[i]);
    reply_json(
        c, 200,
        json_merge(json_pack("{s:b, s:o, s:o, s:o, s:o, s:o, s:o}", "enabled",
                             is_open || len > 0, "listen",
                             is_open ? json_address(&opened) : json_null(),
                             "configured", json_addresses(configured, len),
                             "urls", urls, "fingerprint",
                             json_text(tls != NULL ? http_tls_pin(tls) : ""),
                             "certificate_sha256",
                             json_text(tls != NULL ? http_tls_digest(tls) : ""),
                             "problem", json_text(problem.text)),
                   more));
    remote_etag(is_open ? &opened : NULL, etag);
    reply_etag(c, etag, ETAG_PARTIAL);
}

static void reply_remote(struct call *c)
{
    reply_remote_with(c, NULL, json_object());
}

void handle_remote(struct call *c)
{
    bool is_cluster = false;

    if (!read_flag(c, "cluster", &is_cluster))
        return;
    if (is_cluster)
        call_change_access(
            c, &(struct access_change){.action = ACCESS_READ,
                                       .finish = reply_remote_with});
    else
        reply_remote(c);
}

/* `*out` is unchanged if the request names no address. */
static bool read_remote(struct call *c, bool *is_enabled, bool *is_cluster,
                        struct addr *out)
{
    struct json_in in;
    const json_t *enabled;
    const char *text;

    if (!json_in_open(&in, c))
        return false;
    enabled = json_in_any(&in, "enabled");
    *is_enabled = !json_is_false(enabled);
    if (enabled != NULL && !json_is_boolean(enabled))
        json_in_refuse(&in, "enabled", "the value must be true or false");
    text = json_in_text(&in, "listen");
    if (text != NULL &&
        (addr_parse(text, out, NULL) != ERR_OK || addr_is_loopback(out)))
        json_in_refuse(&in, "listen",
                       "the address must be IP:PORT, such as 0.0.0.0:8420, and "
                       "not a loopback address");
    json_in_flag(&in, "cluster", is_cluster);
    if (*is_cluster && text != NULL &&
        (!addr_is_wildcard(out) || addr_port(out) == 0))
        json_in_refuse(&in, "listen",
                       "the address for all members must be a wildcard with a "
                       "port, such as 0.0.0.0:8420");
    return json_in_end(&in);
}

static void change_remote(struct call *c, const struct addr *at)
{
    struct errmsg em = {0};
    enum err e = api_set_remote(c->api, at, &em);

    if (e == ERR_CONFLICT)
        reply_problem(c, PROBLEM_CLUSTER_ACCESS,
                      "Remote access is enabled for the whole cluster. To "
                      "disable it, run `sudo firn remote disable --cluster`.");
    else if (e == ERR_BUSY || e == ERR_INVALID || e == ERR_ACCESS)
        reply_problem(c, PROBLEM_CANNOT_LISTEN, "%s", em.text);
    else if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, &em);
    else
        reply_remote(c);
}

static void enable_remote(struct call *c, const struct addr *at)
{
    struct addr usual, unused[CONFIG_MAX_ADDRS];

    if (at->sa.sa_family != AF_UNSPEC) {
        change_remote(c, at);
    } else if (api_remote(c->api, unused, NULL) ||
               api_external(c->api, unused) > 0) {
        reply_remote(c);
    } else {
        usual = api_default_remote(c->api);
        change_remote(c, &usual);
    }
}

static void change_cluster_remote(struct call *c, const struct addr *at)
{
    struct access_change change = {.action =
                                       at != NULL ? ACCESS_PUT : ACCESS_REVOKE,
                                   .value.kind = CREDENTIAL_REMOTE,
                                   .finish = reply_remote_with};

    if (at != NULL)
        change.value.listen = *at;
    call_name_change(c, "cluster enabled=%s", at != NULL ? "true" : "false");
    call_change_access(c, &change);
}

void handle_remote_enable(struct call *c)
{
    struct addr at = {0};
    bool is_enabled, is_cluster = false;

    if (!call_check_owner(c, "change remote access") ||
        !read_remote(c, &is_enabled, &is_cluster, &at))
        return;
    if (is_cluster)
        change_if(c, change_cluster_remote, is_enabled ? &at : NULL);
    else if (!is_enabled)
        change_if(c, change_remote, NULL);
    else if (users_require_login(access_users(api_access(c->api))))
        change_if(c, enable_remote, &at);
    else
        reply_problem(c, PROBLEM_NO_PASSWORD,
                      "remote access requires a password");
}

void handle_remote_disable(struct call *c)
{
    if (call_check_owner(c, "change remote access"))
        change_if(c, change_remote, NULL);
}
