/* Requests with libcurl: one easy handle, used again for each request.
 *
 *   1. set_url, set_body, set_headers, set_limits
 *   2. curl_easy_perform: on_read and on_write stream the bodies; on_tick checks
 *      the deadline, Ctrl-C and the reader of standard output every second
 *   3. translate libcurl's result into `enum err` and a message
 *
 * `cb_err` keeps the error of a callback, because libcurl only reports "aborted
 * by callback".
 *
 * A token of the cluster is valid on several members, which may share one address. bind_member()
 * obtains a proof from one of them, and pins the key of the connection that has delivered it. A
 * request that reaches another member is *misdirected*: its handshake fails before the token is
 * sent, or, behind a proxy that ends TLS, that member responds with 421. The request is then
 * repeated, because uploads, transfers and cursors exist on only one member. */
#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/ca_store.h"
#include "base/clock.h"
#include "base/proxy_env.h"
#include "base/redact.h"
#include "base/shell.h"
#include "cli/client/api.h"
#include "cli/client/doubt.h"
#include "cli/client/failover.h"
#include "cli/client/fleet_view.h"
#include "cli/client/http.h"
#include "cli/client/logins.h"
#include "cli/client/proof.h"
#include "cli/util/output.h"
#include "cli/util/table.h"
#include "formats/sparse_stream.h"

#define REPLY_MAX (64 * 1024 * 1024)
#define PIECE_SIZE (512 * 1024L)
#define CONNECT_TIMEOUT_MS 10000L
#define STALE_WARNING_MS 60000
/* A balancer that chooses among five members at random misses one so often once in a million times. */
#define MISDIRECTIONS_MAX 64
#define BAD_BACKENDS_MAX                                                       \
    3 /* failed connections that a balancer may make in a row */
#define KEEPALIVE_IDLE_S 2L
#define KEEPALIVE_INTERVAL_S 7L
#define CONSENT_TIMEOUT_MS 10000L

#define SOCKET_PREFIX "unix:"
#define DEFAULT_SOCKET "/run/firn/firn.sock"
#define FORWARD_PATH "/api/v1/nodes/"

/* Every node sends X-Request-Id, but a proxy may remove that header. */
enum request_ids { IDS_UNKNOWN, IDS_ARRIVE, IDS_REMOVED };

struct http {
    bool skips_fleet_view;
    const atomic_bool *stop;   /* see http_set_stop() */
    struct failover *failover; /* may be NULL */
    CURL *curl;
    struct ca_store authorities;
    char *base;         /* without a slash at the end */
    const char *socket; /* in `base`: path of the Unix socket; NULL: none */
    char *node;         /* path of another node behind `base`; NULL: none */
    bool is_default;    /* the user has not named the node */
    bool is_remembered; /* see http_note_remembered() */
    bool may_change;
    bool is_loopback;              /* then no proxy is asked */
    struct addr here;              /* where that is */
    struct curl_slist *connect_to; /* `here` for libcurl; NULL: not loopback */
    bool is_for_output;
    bool is_worker; /* of a thread beside main */
    struct http_login login;
    struct http_login found; /* `login` before any caller has changed it */
    bool may_have_restarted; /* the node, since the latest response */
    struct write_doubt doubt;
    enum request_ids request_ids;
    struct proxy_evidence proxy;
    bool
        has_connected; /* a request has succeeded, so a proxy is not at fault */

    /* of the request being sent */
    const struct http_request *rq;
    struct http_reply *reply;
    enum err cb_err;
    bool has_size;        /* on_size was called */
    bool has_all_headers; /* of the final response */
    struct curl_slist *headers;
    bool is_unpinned; /* see http_must_repeat() */
    unsigned misdirections, bad_backends;
    bool has_lost_member;  /* every attempt was misdirected */
    bool has_read;         /* `read` was called */
    struct slice body;     /* the argument of http_read_slice() before that */
    bool has_proxy_failed; /* in the latest request */
    bool is_outage;        /* see http_is_outage() */
};

/* ---- the URL of the node ---- */

/* Does the URL's host mean this machine? */
static bool host_is_loopback(const char *host)
{
    return strcmp(host, "localhost") == 0 || strncmp(host, "127.", 4) == 0 ||
           strcmp(host, "[::1]") == 0;
}

static uint16_t port_of_url(CURLU *u)
{
    char *text = NULL;
    uint16_t port = 0;

    if (curl_url_get(u, CURLUPART_PORT, &text, CURLU_DEFAULT_PORT) == CURLUE_OK)
        port = (uint16_t)strtoul(text, NULL, 10);
    curl_free(text);
    return port;
}

static bool refuses_connections(const struct addr *a)
{
    const struct timeval timeout = {.tv_sec = 1};
    int fd = socket(a->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool refuses;

    if (fd < 0)
        return true;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    refuses = connect(fd, &a->sa, addr_len(a)) != 0 && errno != EINPROGRESS;
    close(fd);
    return refuses;
}

static bool parse_here(const char *ip, uint16_t port, struct addr *out)
{
    char text[ADDR_TEXT_SIZE];

    return snprintf(text, sizeof text, "%s:%u", ip, port) < (int)sizeof text &&
           addr_parse(text, out, NULL) == ERR_OK;
}

/* The address of a loopback host; false when it is none after all. "localhost" has two
 * addresses, at which different users may listen. One is chosen here, before the token
 * is looked up for it. */
static bool find_here(struct http *h, CURLU *u, const char *host)
{
    uint16_t port = port_of_url(u);
    struct addr v6;

    if (strcmp(host, "localhost") != 0)
        return parse_here(host, port, &h->here);
    if (!parse_here("127.0.0.1", port, &h->here))
        return false;
    if (refuses_connections(&h->here) && parse_here("[::1]", port, &v6) &&
        !refuses_connections(&v6))
        h->here = v6;
    return true;
}

/* Makes libcurl connect to `here`, however it would resolve the host. */
static enum err pin_address(struct http *h)
{
    char text[ADDR_TEXT_SIZE], rule[ADDR_TEXT_SIZE + 2];

    addr_format(&h->here, text);
    snprintf(rule, sizeof rule, "::%s", text);
    h->connect_to = curl_slist_append(NULL, rule);
    return h->connect_to != NULL ? ERR_OK : ERR_NOMEM;
}

static enum err check_url(struct http *h, const char *base, struct errmsg *em)
{
    CURLU *u;
    char *scheme = NULL, *host = NULL;
    enum err e = ERR_INVALID;

    if (strncmp(base, SOCKET_PREFIX, strlen(SOCKET_PREFIX)) == 0) {
        h->socket = base + strlen(SOCKET_PREFIX);
        h->is_loopback = true;
        return ERR_OK;
    }
    u = curl_url();
    if (u == NULL)
        return ERR_NOMEM;
    if (curl_url_set(u, CURLUPART_URL, base, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
        (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0)) {
        h->is_loopback = host_is_loopback(host) && find_here(h, u, host);
        h->proxy.is_https = strcmp(scheme, "https") == 0;
        h->proxy.url_port = port_of_url(u);
        e = h->is_loopback ? pin_address(h) : ERR_OK;
    } else {
        /* In an invalid URL, anything before an '@' may be a password. */
        const char *at = strrchr(base, '@');

        err_set(em,
                "\"%s%s\" is not the URL of a node, like http://127.0.0.1:8420",
                at != NULL ? "***" : "", at != NULL ? at : base);
    }
    curl_free(scheme);
    curl_free(host);
    curl_url_cleanup(u);
    return e;
}

static void cut_slashes(char *text)
{
    size_t len = strlen(text);

    while (len > 0 && text[len - 1] == '/')
        text[--len] = '\0';
}

/* Is it "host:port", with or without a path? */
static bool lacks_scheme(const char *base)
{
    const char *colon = strrchr(base, ':');

    return strstr(base, "://") == NULL && colon != NULL && colon > base &&
           colon[1] >= '0' && colon[1] <= '9';
}

static bool has_stored_login(const char *url)
{
    char token[LOGIN_LINE_SIZE];
    bool is_found = logins_find(url, token);

    explicit_bzero(token, sizeof token);
    return is_found;
}

/* Takes the URL "http://...". Returns its form with https if only that form has a stored login. */
static char *choose_scheme(char *plain)
{
    char *secure = NULL;

    if (has_stored_login(plain) ||
        asprintf(&secure, "https%s", plain + strlen("http")) < 0)
        return plain;
    if (!has_stored_login(secure)) {
        free(secure);
        return plain;
    }
    free(plain);
    return secure;
}

/* The node's URL as people write it: "host:port" is enough, and what is copied
 * from a command of curl has the path of the interface. */
static char *copy_url(const char *base)
{
    static const char api[] = "/api/v1";
    char *url = NULL;
    size_t len;

    if (strncmp(base, SOCKET_PREFIX, strlen(SOCKET_PREFIX)) == 0)
        return strdup(base);
    if (asprintf(&url, "%s%s", lacks_scheme(base) ? "http://" : "", base) < 0)
        return NULL;
    cut_slashes(url);
    len = strlen(url);
    if (len > strlen(api) && strcmp(url + len - strlen(api), api) == 0)
        url[len - strlen(api)] = '\0';
    cut_slashes(url);
    return lacks_scheme(base) ? choose_scheme(url) : url;
}

/* NULL: unset or empty. */
static const char *get_variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && *value != '\0' ? value : NULL;
}

/* The program curl reads these variables, but libcurl does not. */
static const char *authorities_file(void)
{
    const char *file = get_variable("SSL_CERT_FILE");

    return file != NULL ? file : get_variable("CURL_CA_BUNDLE");
}

enum err http_new(const char *base, struct http **out, struct errmsg *em)
{
    struct http *h = calloc(1, sizeof *h);
    enum err e = ERR_NOMEM;

    if (h == NULL)
        return ERR_NOMEM;
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        goto fail;
    h->base = copy_url(base);
    h->curl = curl_easy_init();
    h->authorities = ca_store_find(authorities_file(), getenv("SSL_CERT_DIR"));
    if (h->base == NULL || h->curl == NULL)
        goto fail;
    e = check_url(h, h->base, em);
    if (e == ERR_OK)
        e = login_find(h->base, h->is_loopback ? &h->here : NULL, &h->login,
                       em);
    if (e != ERR_OK)
        goto fail;
    h->found = h->login;
    *out = h;
    return ERR_OK;

fail:
    http_free(h);
    return e;
}

enum err http_new_worker(const struct http *from, struct http **out,
                         struct errmsg *em)
{
    enum err e = http_new(from->base, out, em);

    if (e != ERR_OK)
        return e;
    (*out)->is_worker = true;
    (*out)->stop = from->stop;
    (*out)->request_ids = from->request_ids;
    if (from->login.is_proven)
        (*out)->login = from->login;
    if (from->node == NULL)
        return ERR_OK;
    (*out)->node = strdup(from->node);
    return (*out)->node != NULL ? ERR_OK : ERR_NOMEM;
}

void http_set_failover(struct http *h, struct failover *f)
{
    h->failover = f;
}

struct failover *http_failover(const struct http *h)
{
    return h->failover;
}

enum err http_change_node(struct http *h, const char *base, struct errmsg *em)
{
    struct http *other, old = *h;
    enum err e = http_new(base, &other, em);

    assert(h->node == NULL && !h->is_worker);
    if (e != ERR_OK)
        return e;
    *h = *other;
    h->stop = old.stop;
    h->is_for_output = old.is_for_output;
    h->failover = old.failover;
    h->doubt = old.doubt;
    *other = old;
    other->failover = NULL;
    http_free(other);
    return ERR_OK;
}

enum err http_choose_node(struct http *h, const char *name)
{
    path_auto_t p = {0};

    free(h->node);
    h->node = NULL;
    if (name == NULL)
        return ERR_OK;
    http_prefer_socket(h);
    path_start(&p, FORWARD_PATH);
    path_segment(&p, name);
    h->node = path_text(&p) != NULL ? strdup(path_text(&p)) : NULL;
    return h->node != NULL ? ERR_OK : ERR_NOMEM;
}

void http_set_stop(struct http *h, const atomic_bool *stop)
{
    h->stop = stop;
}

void http_may_change(struct http *h)
{
    h->is_default = true;
    /* The file `owner` may be left from another node that had this address. */
    h->may_change = (h->login.token[0] == '\0' || h->login.is_owner) &&
                    access(DEFAULT_SOCKET, R_OK | W_OK) == 0;
}

void http_note_remembered(struct http *h)
{
    h->is_remembered = true;
}

bool http_is_remembered(const struct http *h)
{
    return h->is_remembered;
}

bool http_has_proxy_failed(const struct http *h)
{
    return h->has_proxy_failed;
}

bool http_is_forwarded(const struct http *h)
{
    return h->node != NULL;
}

void http_free(struct http *h)
{
    if (h == NULL)
        return;
    failover_free(h->failover);
    curl_easy_cleanup(h->curl);
    curl_slist_free_all(h->connect_to);
    curl_global_cleanup();
    free(h->base);
    free(h->node);
    free(h);
}

struct http_login *http_login(struct http *h)
{
    return &h->login;
}

const char *http_base(const struct http *h)
{
    return h->base;
}

bool http_is_here(const struct http *h, struct addr *out)
{
    if (!h->is_loopback || h->node != NULL)
        return false;
    *out = h->here;
    return true;
}

static bool uses_cluster_token(const struct http *h)
{
    return h->login.is_cluster && h->login.token[0] != '\0';
}

struct write_doubt *http_doubt(struct http *h)
{
    return &h->doubt;
}

bool http_is_read(const struct http_request *rq)
{
    return strcmp(rq->method, "GET") == 0 || strcmp(rq->method, "HEAD") == 0;
}

/* ---- the sender of a response ---- */

/* The value is valid until the next call; "" if the response has no such header. */
static const char *reply_header(const struct http *h, const char *name)
{
    struct curl_header *header;

    return curl_easy_header(h->curl, name, 0, CURLH_HEADER, -1, &header) ==
                   CURLHE_OK
               ? header->value
               : "";
}

static bool has_type(const struct http *h, const char *type)
{
    return strncasecmp(reply_header(h, "Content-Type"), type, strlen(type)) ==
           0;
}

static bool is_unwanted_json(const struct http *h)
{
    return h->rq->accept != NULL && strstr(h->rq->accept, "*/*") == NULL &&
           has_type(h, "application/json");
}

/* Unless it has `always`, nginx's add_header omits errors and status 202. */
static bool has_started_transfer(const struct http *h)
{
    return h->reply->status == 202 &&
           strstr(reply_header(h, "Location"), "/api/v1/transfers/") != NULL;
}

/* Do the headers of a 2xx response show that another server has sent it? */
static bool has_foreign_headers(const struct http *h)
{
    return *reply_header(h, "X-Request-Id") == '\0' &&
           *reply_header(h, "X-Firn-Service-Node") == '\0' &&
           !has_started_transfer(h) &&
           (h->request_ids == IDS_ARRIVE || has_type(h, "text/html") ||
            is_unwanted_json(h));
}

/* Does a 2xx response to a request for JSON lack the node's object? A server that accepts every
 * request often responds with an empty object, so that cannot be the first response. */
static bool has_foreign_body(const struct http *h)
{
    const struct http_reply *r = h->reply;
    json_auto_t *v = NULL;

    if (h->rq->accept != NULL || h->rq->write != NULL ||
        (r->body.len == 0 && r->status != 200) ||
        (http_is_read(h->rq) &&
         (r->body.len == 0 || !has_type(h, "application/json"))))
        return false;
    if (r->body.len > 0)
        v = json_loadb((const char *)r->body.ptr, r->body.len, 0, NULL);
    return h->request_ids == IDS_UNKNOWN ? json_object_size(v) == 0
                                         : !json_is_object(v);
}

static bool has_node_problem(const struct http *h)
{
    static const char prefix[] = "urn:firn:problem:";
    const struct buf *body = &h->reply->body;

    return body->len > 0 &&
           memmem(body->ptr, body->len, prefix, strlen(prefix)) != NULL;
}

/* The body decides, because a proxy may add X-Request-Id to its own error pages, or remove it from
 * errors only. A response to HEAD has only the media type. */
static bool is_foreign_error(const struct http *h, bool has_id)
{
    return !has_node_problem(h) && (!has_type(h, "application/problem+json") ||
                                    (!has_id && h->request_ids == IDS_ARRIVE));
}

/* Set `is_foreign` of a response. `is_complete`: its body has arrived. */
static void identify_sender(struct http *h, bool is_complete)
{
    struct http_reply *r = h->reply;
    bool has_id = *reply_header(h, "X-Request-Id") != '\0';

    r->has_request_id = has_id;
    if (r->status < 200 || r->is_from_service)
        return;
    if (r->status >= 400)
        r->is_foreign = is_foreign_error(h, has_id);
    else if (r->status >= 300)
        r->is_foreign = !has_id && r->status != 304;
    else
        r->is_foreign = has_foreign_headers(h) ||
                        (!has_id && is_complete && has_foreign_body(h));
    if (!r->is_foreign &&
        (has_id || (is_complete && h->request_ids != IDS_ARRIVE)))
        h->request_ids = has_id ? IDS_ARRIVE : IDS_REMOVED;
}

bool http_is_proxy_failure(const struct http_reply *r)
{
    /* Traefik reports its own timeout as 499, and Cloudflare uses 520 and above. */
    return r->is_foreign &&
           (r->status == 408 || r->status == 499 || r->status == 500 ||
            (r->status >= 502 && r->status <= 504) || r->status >= 520);
}

/* ---- callbacks ---- */

void http_reply_clear(struct http_reply *r)
{
    buf_clear(&r->body);
}

static size_t on_read(char *out, size_t size, size_t n, void *arg)
{
    struct http *h = arg;
    size_t len = 0;

    h->has_read = true;
    h->cb_err = h->rq->read(h->rq->arg, out, size * n, &len);
    return h->cb_err == ERR_OK ? len : CURL_READFUNC_ABORT;
}

static bool status_is_ok(CURL *curl)
{
    long status = 0;

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    return status >= 200 && status <= 299;
}

/* A proxy may replace the media type, and the encoding must never pass for the content. */
static bool is_sparse(CURL *curl)
{
    const char *type = NULL;
    struct curl_header *etag;

    curl_easy_getinfo(curl, CURLINFO_CONTENT_TYPE, &type);
    return sparse_is_type(type) ||
           (curl_easy_header(curl, "ETag", 0, CURLH_HEADER, -1, &etag) ==
                CURLHE_OK &&
            strstr(etag->value, SPARSE_ETAG_END) != NULL);
}

static void tell_size(struct http *h)
{
    curl_off_t size = -1;

    if (h->has_size || h->rq->on_size == NULL)
        return;
    h->has_size = true;
    h->reply->is_sparse = is_sparse(h->curl);
    curl_easy_getinfo(h->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &size);
    h->rq->on_size(h->rq->arg, size < 0 ? HTTP_SIZE_UNKNOWN : (uint64_t)size);
}

static size_t on_header(char *line, size_t size, size_t n, void *arg)
{
    struct http *h = arg;
    long status = 0;

    curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 200 && n > 0 && (*line == '\r' || *line == '\n'))
        h->has_all_headers = true;
    return size * n;
}

static size_t on_write(char *bytes, size_t size, size_t n, void *arg)
{
    struct http *h = arg;
    size_t len = size * n;

    if (h->rq->write != NULL && status_is_ok(h->curl)) {
        if (has_foreign_headers(h))
            return CURL_WRITEFUNC_ERROR;
        tell_size(h);
        h->cb_err = h->rq->write(h->rq->arg, bytes, len);
    } else {
        h->cb_err = buf_add(&h->reply->body, bytes, len);
    }
    return h->cb_err == ERR_OK ? len : CURL_WRITEFUNC_ERROR;
}

static int on_tick(void *arg, curl_off_t dl_total, curl_off_t dl_now,
                   curl_off_t ul_total, curl_off_t ul_now)
{
    struct http *h = arg;

    if (h->rq->on_tick != NULL)
        h->rq->on_tick(h->rq->arg);
    if (interrupt_seen() || (h->stop != NULL && atomic_load(h->stop)) ||
        (h->rq->stop != NULL && atomic_load(h->rq->stop)))
        h->cb_err = ERR_CANCELLED;
    else if (h->is_for_output && output_is_closed())
        h->cb_err = ERR_CLOSED;
    else if (h->rq->deadline_ms != 0 && clock_mono_ms() >= h->rq->deadline_ms)
        h->cb_err = ERR_TIMEOUT;
    else if (h->failover != NULL &&
             failover_should_abort(h->failover, (uint64_t)(dl_now + ul_now)))
        return 1;
    return h->cb_err == ERR_OK ? 0 : 1;
}

static curl_socket_t on_open_socket(void *arg, curlsocktype purpose,
                                    struct curl_sockaddr *to)
{
    struct http *h = arg;

    (void)!addr_from_sockaddr(&to->addr, &h->proxy.dialled);
    return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

/* ---- a request ---- */

static enum err set_url(struct http *h, const char *path)
{
    const char *base = h->socket != NULL ? "http://localhost" : h->base;
    char *url;
    CURLcode rc;

    if (path == NULL || asprintf(&url, "%s%s%s", base,
                                 h->node != NULL ? h->node : "", path) < 0)
        return ERR_NOMEM;
    rc = curl_easy_setopt(h->curl, CURLOPT_URL, url);
    free(url);
    /* A tag may be called ".."; it must not eat the path before it. */
    curl_easy_setopt(h->curl, CURLOPT_PATH_AS_IS, 1L);
    return rc == CURLE_OK ? ERR_OK : ERR_NOMEM;
}

static void set_body(struct http *h)
{
    const struct http_request *rq = h->rq;
    curl_off_t size = -1;

    if (strcmp(rq->method, "HEAD") == 0)
        curl_easy_setopt(h->curl, CURLOPT_NOBODY, 1L);
    if (rq->json != NULL) {
        curl_easy_setopt(h->curl, CURLOPT_POSTFIELDS, rq->json);
    } else if (rq->read != NULL) {
        if (rq->size != HTTP_SIZE_UNKNOWN)
            size = (curl_off_t)rq->size;
        curl_easy_setopt(h->curl, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(h->curl, CURLOPT_INFILESIZE_LARGE, size);
        curl_easy_setopt(h->curl, CURLOPT_READFUNCTION, on_read);
        curl_easy_setopt(h->curl, CURLOPT_READDATA, h);
        curl_easy_setopt(h->curl, CURLOPT_UPLOAD_BUFFERSIZE, PIECE_SIZE);
        if (rq->awaits_consent)
            curl_easy_setopt(h->curl, CURLOPT_EXPECT_100_TIMEOUT_MS,
                             (long)INT32_MAX);
        else if (uses_cluster_token(h))
            curl_easy_setopt(h->curl, CURLOPT_EXPECT_100_TIMEOUT_MS,
                             CONSENT_TIMEOUT_MS);
    } else if (strcmp(rq->method, "POST") == 0) {
        curl_easy_setopt(h->curl, CURLOPT_POSTFIELDS, "");
    }
    curl_easy_setopt(h->curl, CURLOPT_CUSTOMREQUEST, rq->method);
    curl_easy_setopt(h->curl, CURLOPT_BUFFERSIZE, PIECE_SIZE);
    curl_easy_setopt(h->curl, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(h->curl, CURLOPT_HEADERDATA, h);
    curl_easy_setopt(h->curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    curl_easy_setopt(h->curl, CURLOPT_WRITEFUNCTION, on_write);
    curl_easy_setopt(h->curl, CURLOPT_WRITEDATA, h);
}

void http_skip_fleet_view(struct http *h, bool skips)
{
    h->skips_fleet_view = skips;
}

/* Adds one header; on failure the list is freed and NULL. */
static bool add_line(struct curl_slist **list, const char *line)
{
    struct curl_slist *longer = curl_slist_append(*list, line);

    if (longer == NULL) {
        curl_slist_free_all(*list);
        *list = NULL;
        return false;
    }
    *list = longer;
    return true;
}

static bool add_header(struct curl_slist **list, const char *name,
                       const char *value)
{
    char line[1024];

    if (snprintf(line, sizeof line, "%s: %s", name, value) >= (int)sizeof line)
        return true; /* an id that long is not worth resuming by */
    return add_line(list, line);
}

static enum err set_headers(struct http *h, struct curl_slist **list)
{
    const struct http_request *rq = h->rq;
    const char *id = rq->last_event_id;

    if (!add_header(list, "Accept",
                    rq->accept != NULL ? rq->accept
                                       : "application/json, "
                                         "application/problem+json"))
        return ERR_NOMEM;
    if (rq->json != NULL &&
        !add_header(list, "Content-Type", "application/json"))
        return ERR_NOMEM;
    if (rq->read != NULL &&
        !add_header(list, "Content-Type",
                    rq->type != NULL ? rq->type : "application/octet-stream"))
        return ERR_NOMEM;
    if (rq->coding != NULL && !add_header(list, "Content-Encoding", rq->coding))
        return ERR_NOMEM;
    if (id != NULL && *id != '\0' && !add_header(list, "Last-Event-ID", id))
        return ERR_NOMEM;
    if (rq->range != NULL && !add_header(list, "Range", rq->range))
        return ERR_NOMEM;
    if (h->skips_fleet_view && !add_header(list, "X-Firn-Fleet-View", "skip"))
        return ERR_NOMEM;
    if (rq->is_continued && !add_header(list, "X-Firn-Continued", "true"))
        return ERR_NOMEM;
    if (rq->idempotency_key != NULL &&
        !add_header(list, "Idempotency-Key", rq->idempotency_key))
        return ERR_NOMEM;
    if (rq->if_match != NULL && !add_header(list, "If-Match", rq->if_match))
        return ERR_NOMEM;
    if (rq->if_none_match != NULL &&
        !add_header(list, "If-None-Match", rq->if_none_match))
        return ERR_NOMEM;
    for (size_t i = 0; rq->headers != NULL && rq->headers[i] != NULL; i++)
        if (!add_line(list, rq->headers[i]))
            return ERR_NOMEM;
    /* With Expect, another member refuses the request before its stream is consumed. */
    if (uses_cluster_token(h) && h->login.member.id[0] != '\0' &&
        (!add_header(list, "X-Firn-If-Node", h->login.member.id) ||
         (rq->read != NULL && !add_header(list, "Expect", "100-continue"))))
        return ERR_NOMEM;
    /* The file `owner` may be left from another node that had this address. */
    if (h->found.is_owner && strcmp(h->login.token, h->found.token) == 0 &&
        !add_header(list, "X-Firn-Login", "optional"))
        return ERR_NOMEM;
    if (h->login.token[0] != '\0') {
        curl_easy_setopt(h->curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
        curl_easy_setopt(h->curl, CURLOPT_XOAUTH2_BEARER, h->login.token);
    }
    curl_easy_setopt(h->curl, CURLOPT_HTTPHEADER, *list);
    curl_easy_setopt(h->curl, CURLOPT_USERAGENT, "firn/" FIRN_VERSION);
    return ERR_OK;
}

/* `pin` is as in struct http_login. libcurl would parse the authorities for each connection, even if
 * it does not use them. */
static enum err set_trust(struct http *h, const char *pin)
{
    bool verifies = *pin == '\0';
    bool is_pinned = !verifies && strcmp(pin, LOGIN_ANY_PIN) != 0;

    curl_easy_setopt(h->curl, CURLOPT_CAINFO,
                     verifies ? h->authorities.file : NULL);
    curl_easy_setopt(h->curl, CURLOPT_CAPATH,
                     verifies ? h->authorities.dir : NULL);
    curl_easy_setopt(h->curl, CURLOPT_PROXY_CAINFO, h->authorities.file);
    curl_easy_setopt(h->curl, CURLOPT_PROXY_CAPATH, h->authorities.dir);
    curl_easy_setopt(h->curl, CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
    curl_easy_setopt(h->curl, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
    return curl_easy_setopt(h->curl, CURLOPT_PINNEDPUBLICKEY,
                            is_pinned ? pin : NULL) == CURLE_OK
               ? ERR_OK
               : ERR_NOMEM;
}

static enum err set_member(struct http *h)
{
    assert(h->login.is_proven);
    assert(h->proxy.is_https == (h->login.member.pin[0] != '\0'));
    /* Proxies forward Expect reliably only in this version. */
    curl_easy_setopt(h->curl, CURLOPT_HTTP_VERSION,
                     (long)CURL_HTTP_VERSION_1_1);
    /* The new holder of a floating address resets a connection only when it receives a packet. */
    curl_easy_setopt(h->curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(h->curl, CURLOPT_TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
    curl_easy_setopt(h->curl, CURLOPT_TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S);
    return set_trust(h, h->login.member.pin);
}

/* Also forgets the TLS sessions. */
static enum err close_connections(struct http *h)
{
    CURL *fresh = curl_easy_init();

    if (fresh == NULL)
        return ERR_NOMEM;
    curl_easy_cleanup(h->curl);
    h->curl = fresh;
    return ERR_OK;
}

static bool is_sent_once(const struct http *h, const struct http_request *rq)
{
    return rq->is_sent_once || (!http_is_read(rq) && !h->is_worker);
}

static void set_limits(struct http *h)
{
    curl_easy_setopt(h->curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(h->curl, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_TIMEOUT_MS);
    curl_easy_setopt(h->curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(h->curl, CURLOPT_FRESH_CONNECT,
                     (long)is_sent_once(h, h->rq));
    /* A new connection replaces the previous one, because the node limits their number. */
    curl_easy_setopt(h->curl, CURLOPT_MAXCONNECTS, 1L);
    curl_easy_setopt(h->curl, CURLOPT_XFERINFOFUNCTION, on_tick);
    curl_easy_setopt(h->curl, CURLOPT_XFERINFODATA, h);
    if (h->is_loopback)
        curl_easy_setopt(h->curl, CURLOPT_PROXY, "");
    if (h->socket != NULL)
        curl_easy_setopt(h->curl, CURLOPT_UNIX_SOCKET_PATH, h->socket);
    else
        curl_easy_setopt(h->curl, CURLOPT_CONNECT_TO, h->connect_to);
    curl_easy_setopt(h->curl, CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
    curl_easy_setopt(h->curl, CURLOPT_OPENSOCKETDATA, h);
    /* libcurl would change the handler of SIGPIPE for all threads. */
    if (h->is_worker || h->stop != NULL)
        curl_easy_setopt(h->curl, CURLOPT_NOSIGNAL, 1L);
    if (h->rq->stall_s > 0) {
        curl_easy_setopt(h->curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(h->curl, CURLOPT_LOW_SPEED_TIME, (long)h->rq->stall_s);
    }
}

static enum err prepare_request(struct http *h, const struct http_request *rq,
                                struct http_reply *out)
{
    enum err e;

    memset(out, 0, sizeof *out);
    buf_init(&out->body, REPLY_MAX);
    h->rq = rq;
    h->reply = out;
    h->cb_err = ERR_OK;
    h->has_size = h->has_read = h->is_unpinned = h->has_lost_member = false;
    h->has_all_headers = false;
    h->misdirections = h->bad_backends = 0;
    if (rq->read == http_read_slice)
        h->body = *(struct slice *)rq->arg;

    curl_easy_reset(h->curl);
    set_body(h);
    set_limits(h);
    e = set_url(h, rq->path);
    if (e == ERR_OK)
        e = uses_cluster_token(h) ? set_member(h) : set_trust(h, h->login.pin);
    return e == ERR_OK ? set_headers(h, &h->headers) : e;
}

static enum err say_unreachable(const struct http *h, struct errmsg *em)
{
    if (h->socket != NULL && access(h->socket, R_OK | W_OK) != 0 &&
        errno == EACCES) {
        err_set(em,
                "permission denied for the socket %s; only its owner and group "
                "may use it",
                h->socket);
        return ERR_UNREACHABLE;
    }
    if (h->is_remembered) {
        err_set(em,
                "The default node %s does not respond.\nTo use the node on "
                "this machine again, run `firn use local`.",
                h->base);
        return ERR_UNREACHABLE;
    }
    if (!h->is_loopback) {
        err_set(
            em,
            "no node answers at %s; check the URL, the network, and that "
            "the node or its load balancer is running\n"
            "A node accepts other machines only after `firn remote enable`.",
            h->base);
        return ERR_UNREACHABLE;
    }
    err_set(em,
            "no node answers at %s; is firnd running? start one with `firnd`, "
            "or start the service with `sudo systemctl start firnd`",
            h->base);
    return ERR_UNREACHABLE;
}

/* Did the time run out before there was a connection? */
static bool never_connected(CURL *curl)
{
    curl_off_t us = 0;

    curl_easy_getinfo(curl, CURLINFO_CONNECT_TIME_T, &us);
    return us == 0;
}

static enum err say_callback(const struct http *h, struct errmsg *em)
{
    if (h->cb_err == ERR_CANCELLED)
        err_set(em, "interrupted");
    else if (h->cb_err == ERR_TIMEOUT)
        err_set(em, "the time limit was reached");
    return h->cb_err;
}

/* Did the request fail at a proxy of the environment? Over plain HTTP there is no
 * CONNECT; the proxy sends a page of its own in place of the node's JSON. */
static bool explain_proxy(struct http *h, CURLcode rc, struct errmsg *em)
{
    struct proxy_evidence proxy = h->proxy;
    long status = h->reply->status;
    char text[200];

    if (h->is_loopback || h->reply->is_from_service)
        return false;
    proxy.is_unresolved = rc == CURLE_COULDNT_RESOLVE_PROXY;
    proxy.error = curl_easy_strerror(rc);
    curl_easy_getinfo(h->curl, CURLINFO_HTTP_CONNECTCODE, &proxy.status);
    if (rc == CURLE_OK) {
        bool is_from_proxy =
            !proxy.is_https && proxy_env_used(&proxy) != NULL &&
            strstr(h->reply->type, "json") == NULL &&
            (status == 403 || status == 407 || status == 502 || status == 504 ||
             (status == 503 && strcmp(h->reply->type, "text/html") == 0));

        if (!is_from_proxy)
            return false;
        proxy.status = status;
    } else if (proxy.status == 0 && !proxy.is_unresolved &&
               rc != CURLE_COULDNT_CONNECT && rc != CURLE_PROXY &&
               (!proxy.is_https || h->has_connected)) {
        return false;
    }
    if (!proxy_env_explain(&proxy, text, sizeof text))
        return false;
    err_set(em,
            "cannot connect to %s: %s; check the proxy, or list the node in "
            "no_proxy",
            h->base, text);
    return true;
}

/* The status is cleared, so that no caller takes the response for a success. */
static enum err say_foreign(struct http *h, struct errmsg *em)
{
    err_set(em,
            "The response of %s is %s; is it a firn node?\nA proxy may have "
            "responded in its place, for example with a login page.",
            h->base,
            h->rq->accept == NULL && !has_type(h, "application/json")
                ? "not JSON"
                : "unexpected");
    h->reply->status = 0;
    return ERR_PROTO;
}

static enum err translate(struct http *h, CURLcode rc, struct errmsg *em)
{
    h->has_proxy_failed = explain_proxy(h, rc, em);
    if (h->has_proxy_failed)
        return ERR_UNREACHABLE;
    h->has_connected |= rc == CURLE_OK;
    if (h->reply->is_foreign && h->reply->status < 300)
        return say_foreign(h, em);
    switch (rc) {
    case CURLE_OK:
        return ERR_OK;
    case CURLE_OUT_OF_MEMORY:
        return ERR_NOMEM;
    case CURLE_COULDNT_CONNECT:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
        return say_unreachable(h, em);
    case CURLE_ABORTED_BY_CALLBACK: /* see failover_should_abort() */
    case CURLE_OPERATION_TIMEDOUT:
        if (never_connected(h->curl))
            return say_unreachable(h, em);
        err_set(em, "the node at %s stopped responding", h->base);
        return ERR_TIMEOUT;
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        err_set(em, "the node at %s closed the connection too early", h->base);
        return ERR_RESET;
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH:
        err_set(
            em,
            "the node at %s is not the one that issued the token, or it has a "
            "new certificate that does not verify for this address; set "
            "SSL_CERT_FILE to the issuer's certificate, or run `firn login %s`",
            h->base, shell_word(h->base).text);
        return ERR_AUTH;
    case CURLE_SSL_CACERT_BADFILE:
        err_set(em,
                "cannot read the trusted certificates in %s; check "
                "SSL_CERT_FILE",
                authorities_file() != NULL ? authorities_file()
                                           : "the system's certificate store");
        return ERR_IO;
    case CURLE_PEER_FAILED_VERIFICATION:
        err_set(
            em,
            "the certificate of %s is not known; run `firn login %s`, or %s",
            h->base, shell_word(h->base).text,
            ca_store_is_empty(h->authorities)
                ? "install the package ca-certificates: this machine has no CA "
                  "certificates"
                : "set SSL_CERT_FILE to the certificate of its authority");
        login_mention_empty(em);
        return ERR_AUTH;
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_UNSUPPORTED_PROTOCOL:
        err_set(em, "the server at %s is not a node", h->base);
        return ERR_PROTO;
    default:
        err_set(em, "request to %s: %s", h->base, curl_easy_strerror(rc));
        return ERR_IO;
    }
}

const char *http_node_status(const struct http *h)
{
    return reply_header(h, "X-Firn-Status");
}

/* The warning appears even with --quiet and --json, because scripts get stale results too. A
 * command that keeps running repeats it at intervals. */
static void warn_of_stale_reply(const char *reason)
{
    static atomic_uint_least64_t next_ms;
    uint64_t now = clock_mono_ms();
    struct errmsg em = {0};

    if (strcmp(reason, "no_space") == 0)
        err_set(&em, "warning: a full disk has kept the node from storing the "
                     "latest changes to images, so this result may be out of "
                     "date.\nFree space in its data_dir, or use another node.");
    else if (strcmp(reason, "no_majority") == 0)
        err_set(&em,
                "warning: the node cannot reach a majority of the cluster, "
                "so its channels may be out of date.");
    if (*em.text == '\0' || now < atomic_load(&next_ms))
        return;
    atomic_store(&next_ms, now + STALE_WARNING_MS);
    cli_complain(ERR_OK, &em);
}

static void note_reply(struct http *h)
{
    const char *offset = reply_header(h, "Upload-Offset");
    const char *type = NULL;
    curl_off_t wait_s = 0;
    long sent = 0;
    size_t len;

    h->reply->upload_offset =
        *offset != '\0' ? strtoull(offset, NULL, 10) : HTTP_SIZE_UNKNOWN;
    curl_easy_getinfo(h->curl, CURLINFO_RETRY_AFTER, &wait_s);
    h->reply->retry_after_s = wait_s > 0 ? (unsigned)wait_s : 0;
    h->reply->is_sparse = is_sparse(h->curl);
    curl_easy_getinfo(h->curl, CURLINFO_REQUEST_SIZE, &sent);
    h->reply->was_sent = sent > 0;
    h->reply->is_from_service = *reply_header(h, "X-Firn-Service-Node") != '\0';
    if (!h->reply->is_from_service)
        snprintf(h->reply->stale, sizeof h->reply->stale, "%s",
                 reply_header(h, "X-Firn-Stale"));
    if (h->failover == NULL)
        warn_of_stale_reply(h->reply->stale);
    snprintf(h->reply->member, sizeof h->reply->member, "%s",
             reply_header(h, "X-Firn-Member"));
    snprintf(h->reply->node_status, sizeof h->reply->node_status, "%s",
             http_node_status(h));
    h->reply->is_idempotent = *reply_header(h, "X-Firn-Idempotent") != '\0';
    h->reply->used_stored_login = h->login.is_stored;
    snprintf(h->reply->etag, sizeof h->reply->etag, "%s",
             reply_header(h, "ETag"));
    snprintf(h->reply->location, sizeof h->reply->location, "%s",
             reply_header(h, "Location"));
    curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &h->reply->status);
    curl_easy_getinfo(h->curl, CURLINFO_CONTENT_TYPE, &type);
    if (type == NULL)
        return;
    len = strcspn(type, "; ");
    if (len < sizeof h->reply->type)
        memcpy(h->reply->type, type, len);
}

void http_serve_output(struct http *h, bool is_on)
{
    h->is_for_output = is_on;
}

static void use_socket(struct http *h)
{
    char *base = strdup(SOCKET_PREFIX DEFAULT_SOCKET);

    if (base == NULL)
        return;
    free(h->base);
    h->base = base;
    h->socket = base + strlen(SOCKET_PREFIX);
    h->login = (struct http_login){0};
}

/* Use the socket if the node requires a login that this user lacks. The probe has the time limits of
 * `next`. After ERR_TIMEOUT, `out` is that of a request that was not sent, and the choice stays open. */
static enum err try_socket(struct http *h, const struct http_request *next,
                           struct http_reply *out, struct errmsg *em)
{
    const struct http_request rq = {.method = "HEAD",
                                    .path = "/api/v1/node",
                                    .stall_s = next->stall_s,
                                    .deadline_ms = next->deadline_ms};
    reply_auto_t reply = {0};
    struct errmsg why = {0};
    enum err e;

    h->may_change = false;
    e = http_send(h, &rq, &reply, &why);
    if (e == ERR_OK && reply.status == 401)
        use_socket(h);
    if (e != ERR_TIMEOUT)
        return ERR_OK;
    h->may_change = true;
    *out = (struct http_reply){.is_broken = reply.is_broken};
    err_set(em, "%s", why.text);
    return e;
}

void http_prefer_socket(struct http *h)
{
    if (!h->is_default || h->socket != NULL || h->login.token[0] != '\0' ||
        access(DEFAULT_SOCKET, R_OK | W_OK) != 0)
        return;
    h->may_change = false;
    use_socket(h);
}

void http_choose_again(struct http *h)
{
    const struct http_request limits = {.stall_s = API_STALL_S};
    reply_auto_t reply = {0};

    if (!h->is_default || h->socket != NULL)
        return;
    http_may_change(h);
    if (h->may_change)
        (void)try_socket(h, &limits, &reply, NULL);
}

/* ---- the member behind the URL ---- */

/* In PEM; valid until the next request. NULL: the connection has no TLS. */
static const char *peer_certificate(const struct http *h)
{
    static const char name[] = "Cert:";
    struct curl_certinfo *chain = NULL;

    if (!h->proxy.is_https)
        return NULL;
    curl_easy_getinfo(h->curl, CURLINFO_CERTINFO, &chain);
    if (chain == NULL || chain->num_of_certs < 1)
        return "";
    for (const struct curl_slist *it = chain->certinfo[0]; it != NULL;
         it = it->next)
        if (strncmp(it->data, name, strlen(name)) == 0)
            return it->data + strlen(name);
    return "";
}

struct proof_request {
    const struct http_request *next; /* has the time limits */
    struct http_reply *reply;
    enum proof_result result;
    struct http_member member;
};

/* A proxy's response says nothing about the token. */
static enum err say_no_proof(const struct http *h, long status,
                             struct errmsg *em)
{
    if (status >= 500) {
        err_set(em,
                "no node answers at %s; a proxy responded with HTTP status %ld",
                h->base, status);
        return ERR_UNREACHABLE;
    }
    err_set(em,
            "The server at %s has not proved that it knows this token, so the "
            "token was not sent.\n"
            "A proxy or another server may have responded in place of the node "
            "(HTTP status %ld).",
            h->base, status);
    return ERR_AUTH;
}

/* Request a proof on a new connection, without the token. The certificate must verify with
 * `authorities`; NULL: any certificate will do. */
static enum err request_proof(struct http *h, struct proof_request *p,
                              const struct ca_store *authorities,
                              struct errmsg *em)
{
    char path[PROOF_PATH_SIZE];
    const struct http_request rq = {
        .method = "GET",
        .path = path,
        .stall_s = p->next->stall_s > 0 ? p->next->stall_s : API_STALL_S,
        .deadline_ms = p->next->deadline_ms,
        .stop = p->next->stop};
    enum err e = close_connections(h);
    struct http anonymous = *h;

    p->result = PROOF_NONE;
    proof_path(h->login.token, path);
    anonymous.node = NULL;
    anonymous.login = (struct http_login){.pin = LOGIN_ANY_PIN};
    if (authorities != NULL) {
        anonymous.login.pin[0] = '\0';
        anonymous.authorities = *authorities;
    }
    if (e == ERR_OK)
        e = prepare_request(&anonymous, &rq, p->reply);
    if (e != ERR_OK)
        return e;
    curl_easy_setopt(h->curl, CURLOPT_CERTINFO, 1L);
    curl_easy_setopt(h->curl, CURLOPT_FORBID_REUSE, (long)h->proxy.is_https);
    e = http_end(&anonymous, (int)curl_easy_perform(h->curl), em);
    h->cb_err = anonymous.cb_err;
    h->has_proxy_failed = anonymous.has_proxy_failed;
    h->has_connected = anonymous.has_connected;
    if (e == ERR_OK && p->reply->status < 500)
        p->result = proof_check(h->login.token, p->reply, peer_certificate(h),
                                &p->member);
    if (e == ERR_OK && p->result == PROOF_NONE &&
        (p->reply->is_foreign || !p->reply->has_request_id))
        e = say_no_proof(h, p->reply->status, em);
    else if (e == ERR_OK && p->reply->status >= 500)
        e = say_unreachable(h, em);
    http_reply_clear(p->reply);
    return e;
}

/* Anyone who can reach a member's TLS port can relay its proof, so the system's authorities do not
 * suffice for such a proxy. */
static enum err obtain_proof(struct http *h, struct proof_request *p,
                             struct errmsg *em)
{
    const struct ca_store named = {.file = authorities_file()};
    enum err e = request_proof(h, p, NULL, em);

    if (e == ERR_OK && p->result == PROOF_KEYLESS)
        e = request_proof(h, p, &h->authorities, em);
    if (e == ERR_OK && p->result == PROOF_RELAYED) {
        e = named.file != NULL ? request_proof(h, p, &named, em) : ERR_AUTH;
        if (e == ERR_AUTH)
            err_set(em,
                    "The server at %s is not the one that knows the token, so "
                    "the token was not sent.\n"
                    "If it is your load balancer, set SSL_CERT_FILE to its "
                    "certificate, which must be valid for this address.",
                    h->base);
    }
    if (e != ERR_OK || p->result != PROOF_NONE)
        return e;
    err_set(em,
            "The node at %s does not know this token, so the token was not "
            "sent.\n"
            "The token was revoked, or that node is not a full, permanent "
            "member of its cluster.",
            h->base);
    return ERR_AUTH;
}

/* After an error, `out` is that of a request that was not sent. */
static enum err bind_member(struct http *h, const struct http_request *next,
                            struct http_reply *out, struct errmsg *em)
{
    struct proof_request p = {.next = next, .reply = out};
    struct errmsg why = {0};
    unsigned failures = 0;
    enum err e;

    if (!uses_cluster_token(h) || h->login.is_proven)
        return ERR_OK;
    *out = (struct http_reply){0};
    /* A balancer may choose a member that has just failed, or has not received the token yet. */
    do
        e = obtain_proof(h, &p, &why);
    while ((e == ERR_AUTH || e == ERR_RESET || e == ERR_IO ||
            out->status >= 500) &&
           failures++ < BAD_BACKENDS_MAX);
    if (e != ERR_OK) {
        redact(why.text, sizeof why.text);
        err_set(em, "%s", why.text);
        *out = (struct http_reply){.is_broken = h->cb_err == ERR_OK};
        return e;
    }
    if (!h->is_worker && h->failover == NULL && h->login.member.id[0] != '\0' &&
        strcmp(h->login.member.id, p.member.id) != 0)
        cli_warn("%s now leads to another member.", h->base);
    h->login.member = p.member;
    h->login.is_proven = true;
    snprintf(h->login.pin, sizeof h->login.pin, "%s",
             p.result == PROOF_DIRECT ? p.member.pin : "");
    return ERR_OK;
}

enum err http_bind(struct http *h, struct errmsg *em)
{
    reply_auto_t reply = {0};

    return bind_member(h, &(struct http_request){0}, &reply, em);
}

/* Returns false if the body of the request has been consumed. */
static bool rewind_body(struct http *h)
{
    if (!h->has_read)
        return true;
    if (h->rq->read == http_read_slice)
        *(struct slice *)h->rq->arg = h->body;
    else if (h->rq->rewind != NULL)
        h->rq->rewind(h->rq->arg);
    else
        return false;
    h->has_read = false;
    return true;
}

/* Returns whether to repeat a request that has not reached the member. */
static bool prepare_redial(struct http *h, CURLcode rc)
{
    long status = 0, sent = 0;
    bool is_refused, is_unapplied;

    curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(h->curl, CURLINFO_REQUEST_SIZE, &sent);
    is_refused =
        status == 421 && *reply_header(h, "X-Firn-Service-Node") == '\0';
    /* A handshake can follow the request, because libcurl replaces a reused connection that breaks. */
    is_unapplied = sent == 0 ||
                   (!h->rq->is_sent_once && strcmp(h->rq->method, "GET") == 0);
    if (rc == CURLE_SSL_CONNECT_ERROR && sent == 0)
        return h->bad_backends++ < BAD_BACKENDS_MAX;
    if (!(is_refused ||
          (rc == CURLE_SSL_PINNEDPUBKEYNOTMATCH && is_unapplied)) ||
        h->cb_err != ERR_OK || !rewind_body(h))
        return false;
    h->reply->body.len = 0;
    h->has_all_headers = false;
    h->has_lost_member = ++h->misdirections == MISDIRECTIONS_MAX;
    return !h->has_lost_member;
}

/* The next request binds to another member. */
static enum err say_member_lost(struct http *h, struct errmsg *em)
{
    h->login.is_proven = false;
    h->reply->status = 0;
    h->reply->was_sent &= !h->has_lost_member;
    err_set(em, "%s no longer leads to the member that this command has used",
            h->base);
    return ERR_RESET;
}

/* ---- sending ---- */

/* A node replaces its owner token at each start. Returns whether the login has changed. */
static bool renew_owner_token(struct http *h)
{
    struct http_login fresh = {0};

    if (!h->is_loopback || h->socket != NULL ||
        (!h->found.is_owner && h->found.token[0] != '\0') ||
        strcmp(h->login.token, h->found.token) != 0 ||
        login_find_owner(&h->here, &fresh, NULL) != ERR_OK || !fresh.is_owner ||
        strcmp(fresh.token, h->found.token) == 0)
        return false;
    h->login = h->found = fresh;
    return true;
}

static enum err begin_request(struct http *h, const struct http_request *rq,
                              struct http_reply *out, void **curl,
                              struct errmsg *em)
{
    enum err e = bind_member(h, rq, out, NULL);

    /* A balancer that counts connections would avoid the member because of an idle one. */
    if (e == ERR_OK && is_sent_once(h, rq) && uses_cluster_token(h))
        e = close_connections(h);
    if (e != ERR_OK)
        return e;
    if (h->may_have_restarted)
        (void)renew_owner_token(h);
    if (rq->path != NULL &&
        strncmp(rq->path, FORWARD_PATH, strlen(FORWARD_PATH)) == 0)
        http_prefer_socket(h);
    if (h->may_change)
        e = try_socket(h, rq, out, em);
    *curl = h->curl;
    return e == ERR_OK ? prepare_request(h, rq, out) : e;
}

enum err http_begin(struct http *h, const struct http_request *rq,
                    struct http_reply *out, void **curl)
{
    return begin_request(h, rq, out, curl, NULL);
}

bool http_must_repeat(struct http *h, int result)
{
    if (uses_cluster_token(h))
        return prepare_redial(h, (CURLcode)result);
    if (result != CURLE_SSL_PINNEDPUBKEYNOTMATCH || h->is_unpinned)
        return false;
    /* The key of the node is not the pinned one, as after http.tls_cert was set or
     * renewed. A certificate that verifies for the host name is as good. The handshake
     * failed before the request was sent, so the body is still unread. */
    h->is_unpinned = true;
    curl_easy_setopt(h->curl, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    return set_trust(h, "") == ERR_OK;
}

enum err http_end(struct http *h, int result, struct errmsg *em)
{
    CURLcode rc = (CURLcode)result;
    enum err e;

    /* libcurl takes a connection that ends within the headers for a response without a body. */
    if (rc == CURLE_OK && !h->has_all_headers)
        rc = CURLE_PARTIAL_FILE;
    /* Without a pinned key, any program could accept the next connection. */
    h->login.is_proven &= rc == CURLE_OK || h->proxy.is_https;
    if (h->is_unpinned && rc == CURLE_PEER_FAILED_VERIFICATION)
        rc = CURLE_SSL_PINNEDPUBKEYNOTMATCH;
    if (h->is_unpinned && rc == CURLE_OK)
        h->login.pin[0] = '\0';
    note_reply(h);
    if (!h->has_all_headers)
        h->reply->status = 0;
    identify_sender(h, rc == CURLE_OK);
    h->may_have_restarted =
        rc != CURLE_OK || h->reply->status == 401 || h->reply->status == 429;
    curl_slist_free_all(h->headers);
    h->headers = NULL;
    if (h->cb_err != ERR_OK)
        e = say_callback(h, em);
    else if (h->has_lost_member ||
             (uses_cluster_token(h) && rc == CURLE_SSL_PINNEDPUBKEYNOTMATCH))
        e = say_member_lost(h, em);
    else
        e = translate(h, rc, em);
    h->reply->is_broken = e != ERR_OK && h->cb_err == ERR_OK;
    if (e != ERR_OK && em != NULL)
        redact(em->text, sizeof em->text); /* the URL may contain a password */
    return e;
}

static enum err perform(struct http *h, const struct http_request *rq,
                        struct http_reply *out, struct errmsg *em)
{
    CURL *curl;
    int result;
    enum err e = bind_member(h, rq, out, em);

    h->has_lost_member = false;
    if (e == ERR_OK)
        e = begin_request(h, rq, out, &curl, em);
    if (e != ERR_OK)
        return e;
    do
        result = (int)curl_easy_perform(curl);
    while (http_must_repeat(h, result));
    return http_end(h, result, em);
}

static enum err perform_or_repeat(struct http *h, const struct http_request *rq,
                                  struct http_reply *out, struct errmsg *em)
{
    enum err e = perform(h, rq, out, em);

    /* Where failover.c is enabled, it chooses the next member. */
    if (h->has_lost_member && !failover_is_enabled(h)) {
        err_set(em, "%s", "");
        http_reply_clear(out);
        return perform(h, rq, out, em);
    }
    /* The node may have restarted between two requests. A stream has been consumed. */
    if (e != ERR_OK || out->status != 401 || out->is_from_service ||
        rq->read != NULL || !renew_owner_token(h))
        return e;
    http_reply_clear(out);
    return perform(h, rq, out, em);
}

enum err http_attempt(struct http *h, const struct http_request *rq,
                      struct http_reply *out, struct errmsg *em)
{
    enum err e = perform_or_repeat(h, rq, out, em);

    doubt_update(&h->doubt, rq, e, out);
    return e;
}

static bool is_outage(enum err e, const struct http_reply *r)
{
    static const char *const codes[] = {"shutting_down", "too_busy",
                                        "kv_no_majority", "node_unreachable"};
    char code[PROBLEM_CODE_SIZE];

    if (e != ERR_OK)
        return (e == ERR_UNREACHABLE || e == ERR_RESET || e == ERR_TIMEOUT ||
                e == ERR_IO) &&
               r->is_broken;
    problem_read_code(r, code);
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(code, codes[i]) == 0)
            return true;
    return r->status == 408 || r->status == 504 || http_is_proxy_failure(r);
}

bool http_is_outage(const struct http *h)
{
    return h->is_outage;
}

enum err http_send(struct http *h, const struct http_request *rq,
                   struct http_reply *out, struct errmsg *em)
{
    enum err e;

    if (h->failover == NULL) {
        e = http_attempt(h, rq, out, em);
    } else {
        e = failover_send(h->failover, rq, out, em);
        warn_of_stale_reply(out->stale);
    }
    h->is_outage = is_outage(e, out);
    return e;
}

enum err http_read_slice(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct slice *rest = arg;
    size_t len = rest->len < cap ? rest->len : cap;

    if (len > 0)
        memcpy(out, rest->ptr, len);
    rest->ptr += len;
    rest->len -= len;
    *len_out = len;
    return ERR_OK;
}
