#include "server/http/call.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/fd_pass.h"
#include "base/log.h"
#include "base/minmax.h"
#include "server/http/body.h"
#include "server/http/reply.h"
#include "server/http/routes.h"
#include "server/http/server.h"
#include "server/http/uri.h"

#define FRAMING_MAX_HEADERS 100
#define FRAMING_MAX_BYTES 32768

/* A body of at most this size is read completely before a refusal is sent. */
#define LINGER_SMALL 65536
#define LINGER_NS (5 * CLOCK_NS_PER_S)
#define LINGER_BYTES (UINT64_C(256) << 20)
#define HEAD_MAX 8192
#define DRAIN_BYTES (1u << 20)

static const struct route_table *routes_of(const struct call *c)
{
    return api_context(c->api)->routes;
}

static const struct api_hooks *hooks_of(const struct call *c)
{
    return api_context(c->api)->hooks;
}

const char *call_header(const struct call *c, const char *name)
{
    if (c->is_abandoned)
        return NULL;
    return MHD_lookup_connection_value(c->conn, MHD_HEADER_KIND, name);
}

int call_socket(const struct call *c)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(c->conn, MHD_CONNECTION_INFO_CONNECTION_FD);

    return info != NULL ? info->connect_fd : -1;
}

bool call_has_login(const struct call *c)
{
    return c->caller.kind != CALLER_HERE && c->caller.kind != CALLER_ACCOUNT &&
           c->caller.kind != CALLER_NOBODY;
}

/* ---- running a job ------------------------------------------------------*/

static bool needs_fleet_view(const struct call *c)
{
    const char *view;

    if (!c->route->shows_fleet)
        return false;
    view = call_header(c, "X-Firn-Fleet-View");
    return view == NULL || strcmp(view, "skip") != 0;
}

void *call_job(struct call *c, size_t size, job_fn *run, job_fn *release)
{
    struct http_job *job = job_new(size, run, release);

    if (job == NULL ||
        (route_is_write(c->route) &&
         condition_copy(&job->condition, &c->condition) != ERR_OK)) {
        free(job);
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return NULL;
    }
    job->timeout_ms = c->config->http_request_timeout_ms;
    job->client_fd = call_socket(c);
    job->caller = c->caller;
    job->needs_fleet_view = needs_fleet_view(c);
    c->job = job;
    return job;
}

void *call_state(struct call *c, size_t size, void (*state_free)(void *state))
{
    void *state = calloc(1, size);

    if (state == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return NULL;
    }
    c->state = state;
    c->state_free = state_free;
    return state;
}

/* Suspend, and continue with `finish` when the connection is resumed. */
static bool wait_for(struct call *c, call_fn *finish)
{
    if (!api_suspend(c->api, c->conn)) {
        reply_err(c, ERR_CLOSED, SUBJECT_NODE, NULL);
        return false;
    }
    c->finish = finish;
    c->is_waiting = true;
    return true;
}

/* Runs on the loop. Once resumed, the call belongs to its HTTP thread again. */
static void on_job_done(void *arg)
{
    struct http_job *job = arg;
    struct call *c = job->owner;

    api_resume(c->api, c->conn);
}

void call_run_any(struct call *c, call_fn *finish)
{
    struct http_job *job = c->job;

    job->owner = c;
    job->done = on_job_done;
    /* Suspend before posting, because the job may complete at once. */
    if (wait_for(c, finish))
        job_post(api_context(c->api)->jobs, job);
}

static void finish_good(struct call *c)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_OK)
        c->finish_good(c);
    else
        reply_err(c, job->err, c->subject, &job->em);
}

void call_run(struct call *c, enum subject s, call_fn *finish)
{
    c->subject = s;
    c->finish_good = finish;
    call_run_any(c, finish_good);
}

static void continue_call(struct call *c)
{
}

bool call_wait(struct call *c)
{
    return wait_for(c, continue_call);
}

/* ---- framing ------------------------------------------------------------
 *
 * Every HTTP parser must agree on where a request ends. Otherwise one request could be
 * smuggled past a proxy in the body of another. */

struct headers {
    struct call *call;
    size_t len;
    size_t bytes;
    unsigned hosts, lengths, encodings;
    const char *length;
    const char *encoding;
    const char *bad_name; /* name of a malformed header */
};

static bool is_token(const char *s, size_t len)
{
    static const char others[] = "!#$%&'*+-.^_`|~";

    for (size_t i = 0; i < len; i++) {
        char ch = s[i];

        if (!((ch >= '0' && ch <= '9') || (ch >= 'a' && ch <= 'z') ||
              (ch >= 'A' && ch <= 'Z') ||
              (ch != '\0' && strchr(others, ch) != NULL)))
            return false;
    }
    return len > 0;
}

static bool has_control(const char *s, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (((unsigned char)s[i] < 0x20 && s[i] != '\t') || s[i] == 0x7f)
            return true;
    }
    return false;
}

static enum MHD_Result on_header(void *cls, enum MHD_ValueKind kind,
                                 const char *name, size_t name_len,
                                 const char *value, size_t value_len)
{
    struct headers *h = cls;

    h->len++;
    h->bytes += name_len + value_len + 4;
    if (value == NULL)
        value = "";
    if (!is_token(name, name_len) || has_control(value, value_len))
        h->bad_name = name;
    if (strcasecmp(name, "Host") == 0) {
        h->hosts++;
        h->call->host = value;
    } else if (strcasecmp(name, "Content-Length") == 0) {
        h->lengths++;
        h->length = value;
    } else if (strcasecmp(name, "Transfer-Encoding") == 0) {
        h->encodings++;
        h->encoding = value;
    } else if (strcasecmp(name, "Origin") == 0) {
        h->call->origin = value;
    } else if (strcasecmp(name, "Expect") == 0) {
        h->call->expects_100 = strcasecmp(value, "100-continue") == 0;
    }
    return MHD_YES;
}

static bool read_length(const char *text, uint64_t *out)
{
    uint64_t v = 0;

    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9' ||
            __builtin_mul_overflow(v, (uint64_t)10, &v) ||
            __builtin_add_overflow(v, (uint64_t)(*text - '0'), &v))
            return false;
    }
    *out = v;
    return true;
}

/* Returns a description of the error, or NULL. */
static const char *find_body_error(const struct headers *h, bool is_http_1_0)
{
    if (h->lengths > 1)
        return "Content-Length is given more than once";
    if (h->encodings > 1)
        return "Transfer-Encoding is given more than once";
    if (h->encodings > 0 && h->lengths > 0)
        return "Content-Length and Transfer-Encoding are both given";
    if (h->encodings > 0 && is_http_1_0)
        return "HTTP/1.0 has no Transfer-Encoding";
    if (h->encodings > 0 && strcasecmp(h->encoding, "chunked") != 0)
        return "Transfer-Encoding must be chunked";
    if (h->lengths > 0 &&
        (*h->length == '\0' || !read_length(h->length, &h->call->body_len)))
        return "Content-Length is not a number";
    return NULL;
}

static const char *find_header_error(const struct headers *h,
                                     const char *version)
{
    bool is_http_1_0 = strcmp(version, "HTTP/1.0") == 0;

    if (h->bad_name != NULL)
        return "a header field is malformed";
    if (h->hosts > 1)
        return "Host is given more than once";
    if (h->hosts == 0 && !is_http_1_0)
        return "Host is missing";
    return find_body_error(h, is_http_1_0);
}

/* Sets host, origin, body_len, is_chunked and expects_100. Returns false after replying
 * with a refusal. The connection then closes, because the start of the next request is
 * uncertain. */
static bool framing_check(struct call *c, const char *version)
{
    struct headers h = {.call = c};
    const char *what;

    MHD_get_connection_values_n(c->conn, MHD_HEADER_KIND, on_header, &h);
    c->is_chunked = h.encodings > 0;
    c->closes = true;
    if (h.len > FRAMING_MAX_HEADERS || h.bytes > FRAMING_MAX_BYTES) {
        reply_problem(c, PROBLEM_HEADERS_TOO_LARGE,
                      "a request may have at most %d header fields with %d "
                      "bytes in total",
                      FRAMING_MAX_HEADERS, FRAMING_MAX_BYTES);
        return false;
    }
    what = find_header_error(&h, version);
    if (what != NULL) {
        reply_problem(c, PROBLEM_BAD_REQUEST, "%s", what);
        return false;
    }
    c->closes = false;
    return true;
}

/* ---- Host and Origin ----------------------------------------------------*/

/* Does `host` consist of `name`, alone or with the port? */
static bool is_name(const char *host, const char *name, uint16_t port)
{
    size_t len = strlen(name);
    char tail[8];

    if (strncasecmp(host, name, len) != 0)
        return false;
    if (host[len] == '\0')
        return true;
    snprintf(tail, sizeof tail, ":%u", (unsigned)port);
    return strcmp(host + len, tail) == 0;
}

/* A listed name without a port stands for that name with any port. */
static bool is_listed_host(const char *host, const char *listed)
{
    size_t len = strlen(listed);
    const char *end = host + len;

    if (strncasecmp(host, listed, len) != 0)
        return false;
    if (*end == '\0')
        return true;
    return *end == ':' && end[1] != '\0' &&
           strspn(end + 1, "0123456789") == strlen(end + 1);
}

static bool is_listen_address(const struct addr *listen, const char *host)
{
    char text[ADDR_TEXT_SIZE];
    char *colon;

    addr_format(listen, text);
    colon = strrchr(text, ':');
    *colon = '\0';
    return is_name(host, text, addr_port(listen));
}

bool host_is_allowed(const struct origin_rules *r, const char *host)
{
    static const char *const own[] = {"localhost", "127.0.0.1", "[::1]"};

    if (!addr_is_loopback(r->listen))
        return true;
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        if (is_name(host, own[i], addr_port(r->listen)))
            return true;
    }
    for (size_t i = 0; i < r->hosts->len; i++) {
        if (is_listed_host(host, r->hosts->at[i]))
            return true;
    }
    return is_listen_address(r->listen, host);
}

/* A page from a listed origin may also read the response (CORS). */
static bool origin_is_listed(const struct origin_rules *r, const char *origin)
{
    for (size_t i = 0; i < r->origins->len; i++) {
        if (strcasecmp(origin, r->origins->at[i]) == 0)
            return true;
    }
    return false;
}

/* A proxy may terminate TLS, so both schemes are accepted. */
static bool is_same_host(const char *origin, const char *host)
{
    if (strncasecmp(origin, "http://", 7) == 0)
        origin += 7;
    else if (strncasecmp(origin, "https://", 8) == 0)
        origin += 8;
    else
        return false;
    return strcasecmp(origin, host) == 0;
}

bool origin_is_allowed(const struct origin_rules *r, const char *origin,
                       const char *host)
{
    if (origin == NULL)
        return true;
    return is_same_host(origin, host) || origin_is_listed(r, origin);
}

bool site_is_allowed(const struct origin_rules *r, const char *site,
                     const char *origin)
{
    if (site == NULL || strcasecmp(site, "same-origin") == 0 ||
        strcasecmp(site, "none") == 0)
        return true;
    return origin != NULL && origin_is_listed(r, origin);
}

static struct origin_rules rules_of(const struct call *c)
{
    return (struct origin_rules){.listen = c->listen,
                                 .hosts = &c->config->http_allowed_hosts,
                                 .origins = &c->config->http_allowed_origins};
}

static bool check_origin(struct call *c)
{
    const struct origin_rules rules = rules_of(c);
    const char *host = c->uri.authority != NULL ? c->uri.authority : c->host;
    const char *mode = call_header(c, "Sec-Fetch-Mode");
    /* Following a link to the dashboard is harmless, because it changes nothing. */
    bool is_visit = c->uri.segments_len == 0 && mode != NULL &&
                    strcmp(mode, "navigate") == 0 && c->origin == NULL;

    /* HTTP/1.0 may omit Host. Browsers use neither HTTP/1.0 nor the Unix socket. */
    if (host != NULL && !c->is_by_socket && !host_is_allowed(&rules, host)) {
        reply_problem(c, PROBLEM_HOST_NOT_ALLOWED, "Host is %.100s", host);
    } else if (!origin_is_allowed(&rules, c->origin, host ? host : "") ||
               (!is_visit &&
                !site_is_allowed(&rules, call_header(c, "Sec-Fetch-Site"),
                                 c->origin))) {
        reply_problem(c, PROBLEM_ORIGIN_NOT_ALLOWED, "Origin is %.100s",
                      c->origin != NULL ? c->origin : "another site");
    } else {
        return true;
    }
    atomic_fetch_add(&api_stats(c->api)->refused, 1);
    return false;
}

/* ---- headers ------------------------------------------------------------*/

static bool parse_target(struct call *c)
{
    struct errmsg em = {0};
    enum err e = uri_parse(c->target, &c->uri, &em);

    if (e == ERR_OK)
        return true;
    if (e == ERR_TOO_LARGE)
        reply_problem(c, PROBLEM_URI_TOO_LONG, "%s", em.text);
    else if (e == ERR_NOMEM)
        reply_err(c, e, SUBJECT_NODE, NULL);
    else
        reply_problem(c, PROBLEM_BAD_REQUEST, "%s", em.text);
    return false;
}

/* Reply with the methods of the path. This also serves CORS preflight requests. */
static void reply_options(struct call *c)
{
    char allow[ROUTE_ALLOW_SIZE];

    route_allow(routes_of(c), &c->uri, allow);
    if (allow[0] == '\0') {
        reply_problem(c, PROBLEM_ROUTE_NOT_FOUND, "%.200s", c->target);
        return;
    }
    reply_empty(c, 204);
    reply_header(c, "Allow", allow);
    if (hooks_of(c)->add_options != NULL)
        hooks_of(c)->add_options(c);
    if (c->origin != NULL) {
        reply_header(c, "Access-Control-Allow-Methods", allow);
        reply_header(
            c, "Access-Control-Allow-Headers",
            "Content-Type, Range, Last-Event-ID, If-Match, "
            "If-None-Match, Tus-Resumable, Upload-Length, Upload-Offset, "
            "Upload-Metadata, X-HTTP-Method-Override, Content-Digest, "
            "Repr-Digest, Upload-Checksum, X-Firn-Node, X-Firn-Timeout, "
            "X-Firn-Status");
    }
}

/* A member of 0.9.0 adds this parameter to a conditional write that it forwards. */
#define CONDITION_MARK "condition_needs_newer_version"

static bool check_query(struct call *c)
{
    char pointer[80];

    for (size_t i = 0; i < c->uri.params_len; i++) {
        const char *name = c->uri.params[i].name;

        snprintf(pointer, sizeof pointer, "?%.70s", name);
        if (c->is_forwarded && strcmp(name, CONDITION_MARK) == 0)
            continue;
        if (!route_takes(c->route, name)) {
            reply_unknown(c, pointer, "the query parameter is unknown");
            return false;
        }
        for (size_t j = 0; j < i; j++) {
            if (strcmp(c->uri.params[j].name, name) == 0 &&
                strcmp(name, "exclude") != 0) {
                reply_invalid(c, pointer,
                              "the parameter is given more than once");
                return false;
            }
        }
    }
    return true;
}

static bool find_route(struct call *c, const char *method)
{
    char allow[ROUTE_ALLOW_SIZE];

    switch (route_find(routes_of(c), &c->uri, method, &c->route, c->args)) {
    case ROUTE_FOUND:
        return check_query(c);
    case ROUTE_NO_METHOD:
        route_allow(routes_of(c), &c->uri, allow);
        reply_problem(c, PROBLEM_METHOD_NOT_ALLOWED,
                      "the method is %.20s, but the path allows only %s",
                      method, allow);
        reply_header(c, "Allow", allow);
        return false;
    default:
        reply_problem(c, PROBLEM_ROUTE_NOT_FOUND, "%.200s", c->target);
        return false;
    }
}

/* Only Content-Range reveals that a client sends part of a file, as `curl -C 1000 -T
 * FILE` does. */
static bool check_content_range(struct call *c)
{
    const char *range = call_header(c, "Content-Range");

    if (range == NULL || c->route->body == BODY_NONE ||
        content_range_is_whole(range, c->is_chunked ? NULL : &c->body_len))
        return true;
    reply_problem(c, PROBLEM_PARTIAL_UPLOAD, "Content-Range is %.80s", range);
    return false;
}

static bool check_capacity(struct call *c, bool has_capacity)
{
    if (has_capacity)
        return true;
    reply_problem(c, PROBLEM_TOO_BUSY,
                  "the node has reached http.max_connections or "
                  "http.max_connections_per_ip, and no connection is idle");
    reply_header(c, "Connection", "close");
    return false;
}

/* tus lets clients that cannot send PATCH or DELETE name the method in a header. */
static const char *override_method(const struct call *c, const char *method)
{
    const char *other = call_header(c, "X-HTTP-Method-Override");

    return other != NULL && strcmp(method, "POST") == 0 &&
                   call_header(c, "Tus-Resumable") != NULL &&
                   (strcmp(other, "PATCH") == 0 || strcmp(other, "DELETE") == 0)
               ? other
               : method;
}

/* A forwarded call keeps the id that the entry node gave it, so that one id finds the call in the
 * logs of both nodes. */
static void adopt_id(struct call *c)
{
    const char *id = call_header(c, "X-Request-Id");
    size_t len = id != NULL ? strlen(id) : 0;

    if (len > 0 && len < sizeof c->id && strspn(id, "0123456789abcdef-") == len)
        memcpy(c->id, id, len + 1);
}

static void begin(struct call *c, const char *method, const char *version)
{
    bool has_capacity = api_call_has_headers(c->api, c->conn);

    c->has_begun = true;
    if (c->is_forwarded)
        adopt_id(c);
    c->is_head = strcmp(method, "HEAD") == 0;
    if (!framing_check(c, version) || !check_capacity(c, has_capacity) ||
        !parse_target(c) || !check_origin(c))
        return;
    if (strcmp(method, "OPTIONS") == 0)
        reply_options(c);
    else if (!find_route(c, override_method(c, method)) ||
             !hooks_of(c)->is_allowed(c) || !condition_read(c) ||
             !check_content_range(c) || !body_open(c))
        return;
    else if (route_streams(c->route))
        c->route->handle(c);
    if (c->response == NULL && c->route != NULL && route_streams(c->route))
        api_call_takes_body(c->api, c->conn, true);
    if (c->response == NULL && c->caller.kind != CALLER_NOBODY)
        api_watch_login(c->conn, c->listen, &c->caller);
}

/* ---- responding to a client that is still sending ------------------------
 *
 * libmicrohttpd can respond after the headers or after the body, but not in between. If
 * it closes a connection with unread bytes, the kernel's reset can overtake the
 * response. A refusal during an upload is therefore written directly to the connection.
 * The rest of the body is then discarded until the client closes or a limit is reached. */

static enum MHD_Result add_header(void *cls, enum MHD_ValueKind kind,
                                  const char *name, const char *value)
{
    return buf_printf(cls, "%s: %s\r\n", name, value) == ERR_OK ? MHD_YES
                                                                : MHD_NO;
}

/* Format the response headers as libmicrohttpd would. */
static enum err make_head(struct call *c, struct buf *head)
{
    time_t now = time(NULL);
    char date[40];
    struct tm tm;
    enum err e;

    gmtime_r(&now, &tm);
    strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", &tm);
    e = buf_printf(head, "HTTP/1.1 %u %s\r\nDate: %s\r\n", c->status,
                   MHD_get_reason_phrase_for(c->status), date);
    if (e == ERR_OK)
        MHD_get_response_headers(c->response, add_header, head);
    if (e == ERR_OK)
        e = buf_printf(head, "Content-Length: %zu\r\nConnection: close\r\n\r\n",
                       c->text_len);
    return e;
}

/* The complete response, for a connection that closes after it. */
static enum err format_response(struct call *c, struct buf *out)
{
    enum err e = make_head(c, out);

    return e == ERR_OK && !c->is_head ? buf_add(out, c->text, c->text_len) : e;
}

/* Send the reply while the client is still sending. The empty send buffer has space for it, so
 * the write fails only if the client has disconnected. */
static void linger_start(struct call *c)
{
    int fd = call_socket(c);
    struct buf out;

    hooks_of(c)->audit(c);
    c->linger_until_ns = clock_mono_ns() + LINGER_NS;
    c->is_answered_raw = true;
    if (fd < 0)
        return;
    buf_init(&out, HEAD_MAX + c->text_len);
    if (format_response(c, &out) == ERR_OK) {
        if (api_is_guarded(c->api, c->listen))
            http_tls_send_last(c->conn, out.ptr, out.len);
        else
            (void)!send(fd, out.ptr, out.len, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    buf_clear(&out);
    shutdown(fd, SHUT_WR);
}

/* Unread bytes would make the kernel send a reset when the socket closes. */
static void drain(int fd)
{
    char piece[16384];
    ssize_t got;
    size_t sum = 0;

    do {
        got = recv(fd, piece, sizeof piece, MSG_DONTWAIT);
        sum += got > 0 ? (size_t)got : 0;
    } while (got > 0 && sum < DRAIN_BYTES);
}

/* Respond and close at once, because the end of the request is uncertain. */
static void linger_close(struct call *c)
{
    int fd = call_socket(c);

    linger_start(c);
    if (fd >= 0)
        drain(fd);
}

/* Count `len` discarded bytes. Returns false when the connection should close. */
static bool linger_continues(struct call *c, size_t len)
{
    c->discarded += len;
    return c->discarded <= LINGER_BYTES && clock_mono_ns() < c->linger_until_ns;
}

/* ---- responding -----------------------------------------------------------*/

/* The headers for tus and CORS, which refusals need too. */
static void add_common_headers(struct call *c)
{
    const struct origin_rules rules = rules_of(c);

    if (hooks_of(c)->add_headers != NULL)
        hooks_of(c)->add_headers(c);
    if (call_header(c, "Tus-Resumable") != NULL)
        reply_header(c, "Tus-Resumable", TUS_VERSION);
    /* Vary is needed even without Origin, because a cache may reuse the response for a
     * page. */
    if (rules.origins->len > 0)
        reply_header(c, "Vary", "Origin");
    if (c->origin == NULL || !origin_is_listed(&rules, c->origin))
        return;
    reply_header(c, "Access-Control-Allow-Origin", c->origin);
    reply_header(c, "Access-Control-Expose-Headers",
                 "Location, Link, ETag, X-Request-Id, X-Firn-State, "
                 "X-Firn-Author, Tus-Resumable, Tus-Version, Tus-Extension, "
                 "Tus-Max-Size, Upload-Length, Upload-Offset, Upload-Metadata, "
                 "Upload-Expires, X-Firn-Service-Node, "
                 "X-Firn-Stale, X-Firn-Status");
}

static enum MHD_Result queue_response(struct call *c)
{
    struct MHD_Response *r = c->response;

    enum MHD_Result ok;

    c->response = NULL;
    if (r == NULL)
        return MHD_NO;
    ok = MHD_queue_response(c->conn, c->status, r);
    MHD_destroy_response(r);
    return ok;
}

/* qemu, which sends no User-Agent, must not reuse a connection. With libcurl
 * 7.88.1-10+deb12u15 of Debian 12, it would wait forever for some responses, and its VM
 * would hang. */
static bool is_qemu(const struct call *c)
{
    return call_header(c, "User-Agent") == NULL &&
           (c->is_head || call_header(c, "Range") != NULL);
}

/* libmicrohttpd zeroes the buffer of a connection between requests, which makes the
 * buffer resident. The number of idle connections is therefore limited. A connection with a running
 * call, such as a stream or a long poll, is not idle. */
static bool may_keep_alive(const struct call *c)
{
    const struct http_stats *stats = api_stats(c->api);
    uint64_t open = atomic_load(&stats->connections);
    uint64_t busy = min_u64(atomic_load(&stats->calls), open);

    return !api_is_stopping(c->api) &&
           open - busy < c->config->http_max_idle_connections;
}

static bool is_change(const struct call *c)
{
    return c->route != NULL && route_is_write(c->route);
}

/* Only admin routes, login and logout can end a login. */
static bool may_have_ended_logins(const struct call *c)
{
    return is_change(c) && c->status < 300 &&
           (c->route->scope == SCOPE_ADMIN || c->route->scope == SCOPE_NONE);
}

void call_attach(struct call *c, int fd)
{
    assert(c->is_by_socket && c->descriptor < 0);
    c->descriptor = fd;
}

/* libmicrohttpd cannot send a descriptor, so the response bypasses it. */
static enum MHD_Result send_with_descriptor(struct call *c)
{
    struct buf out;

    buf_init(&out, HEAD_MAX);
    if (format_response(c, &out) == ERR_OK)
        (void)fd_pass_send(call_socket(c), out.ptr, out.len, c->descriptor);
    buf_clear(&out);
    shutdown(call_socket(c), SHUT_WR);
    return MHD_NO;
}

static enum MHD_Result send_reply(struct call *c)
{
    if (may_have_ended_logins(c))
        api_check_logins(c->api);
    if (c->response != NULL && call_has_login(c) &&
        MHD_get_response_header(c->response, "Cache-Control") == NULL)
        reply_header(c, "Cache-Control", "private");
    hooks_of(c)->audit(c);
    add_common_headers(c);
    if (c->descriptor >= 0 && c->response != NULL)
        return send_with_descriptor(c);
    if (!may_keep_alive(c) || is_qemu(c))
        reply_header(c, "Connection", "close");
    return queue_response(c);
}

/* Refuse a request whose body has not arrived yet. */
static enum MHD_Result send_early_reply(struct call *c)
{
    bool has_body = c->is_chunked || c->body_len > 0;

    if (c->closes) {
        add_common_headers(c);
        linger_close(c);
        return MHD_NO;
    }
    /* A client that waits for 100 Continue gets the refusal instead, which ends the
     * connection. */
    if (has_body && c->expects_100)
        return send_reply(c);
    c->discards = true;
    if (!has_body)
        return MHD_YES;
    if (c->is_chunked || c->body_len > LINGER_SMALL) {
        add_common_headers(c);
        linger_start(c);
    }
    return MHD_YES;
}

/* Continue the call after its job has completed. */
static void resume_after_job(struct call *c)
{
    struct http_job *completed = c->job;

    c->is_waiting = false;
    c->is_checked |= completed != NULL && completed->is_checked;
    if (completed != NULL && completed->has_failed_check)
        reply_condition_failed(c, *completed->etag != '\0' ? completed->etag
                                                           : NULL);
    else
        c->finish(c);
    /* `finish` may have started another job. */
    if (c->job == completed)
        c->job = NULL;
    job_unref(completed);
}

/* Sets *len to the number of unconsumed bytes, which libmicrohttpd delivers again after
 * the job. */
static enum MHD_Result take_body(struct call *c, const char *data, size_t *len)
{
    size_t left = 0;

    if (c->is_answered_raw) {
        size_t all = *len;

        *len = 0;
        return linger_continues(c, all) ? MHD_YES : MHD_NO;
    }
    if (c->is_waiting)
        resume_after_job(c);
    if (c->discards) {
        *len = 0;
        return MHD_YES;
    }
    if (c->response == NULL)
        left = *len - body_take(c, data, *len);
    if (c->response != NULL) {
        c->discards = true;
        add_common_headers(c);
        linger_start(c);
        left = 0;
    }
    *len = left;
    return MHD_YES;
}

/* Returns false if the call continues later, although it waits for no job. */
static bool handle(struct call *c)
{
    /* A change that has arrived completely takes effect, so its client gets the
     * response, even if the change ends the client's own login. */
    if (is_change(c))
        api_watch_login(c->conn, NULL, NULL);
    if (route_streams(c->route))
        api_call_takes_body(c->api, c->conn, false);
    if (!body_end(c))
        return c->response != NULL || c->is_waiting;
    if (route_streams(c->route))
        c->end(c);
    else
        hooks_of(c)->handle(c);
    return true;
}

/* Runs when the request is complete, and again after each job. */
static enum MHD_Result proceed(struct call *c)
{
    if (c->is_answered_raw)
        return MHD_NO;
    if (!caller_has_rights(&c->caller))
        api_call_owes_body(c->api, c->conn, false);
    if (c->is_waiting)
        resume_after_job(c);
    /* A job that processed a piece of the body leaves the call without a reply. */
    if (c->response == NULL && !c->is_waiting && !handle(c))
        return MHD_YES;
    if (!c->is_waiting && c->on_reply != NULL) {
        call_fn *on_reply = c->on_reply;

        c->on_reply = NULL;
        on_reply(c);
    }
    if (c->is_waiting)
        return MHD_YES;
    condition_end(c);
    return send_reply(c);
}

/* If a connection is suspended after its headers, libmicrohttpd repeats that callback when
 * the connection is resumed, and sends "100 Continue" only afterwards. */
static enum MHD_Result leave_headers(struct call *c)
{
    c->is_before_body = c->is_waiting;
    if (c->response == NULL && !c->is_waiting)
        body_accept(c);
    return c->response != NULL ? send_early_reply(c) : MHD_YES;
}

/* ---- callbacks of libmicrohttpd -------------------------------------------*/

static bool is_by_socket(struct MHD_Connection *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS);

    return info != NULL && info->client_addr->sa_family == AF_UNIX;
}

/* After call_on_target(), libmicrohttpd parses the query in place, and stores each parameter in the
 * connection's buffer. A long query would exhaust that buffer, and uri.c parses a copy anyway. */
static void hide_query(const char *target)
{
    char *mark = strchr(target, '?');

    if (mark != NULL)
        mark[1] = '\0';
}

void *call_on_target(struct api *api, const struct addr *listen,
                     const char *target, struct MHD_Connection *conn)
{
    struct call *c = calloc(1, sizeof *c);

    if (c == NULL)
        return NULL;
    c->api = api;
    c->daemon = api_daemon(api);
    c->config = api_config(api);
    c->conn = conn;
    c->descriptor = -1;
    c->listen = listen;
    c->is_by_socket = is_by_socket(conn);
    c->started_ns = clock_mono_ns();
    snprintf(c->id, sizeof c->id, "%s-%" PRIu64, api_context(api)->boot,
             api_call_begins(api, c));
    c->target = strdup(target);
    hide_query(target);
    return c;
}

/* Leaves the target encoded; uri.c decodes it strictly.
 *
 * libmicrohttpd 0.9.75 also finds a query behind a NUL byte, where hide_query() does not. If that
 * query exhausts the buffer, the library queues a refusal but never sends it, and spins until the
 * connection times out. This is its last callback before that. */
size_t call_on_unescape(void *cls, struct MHD_Connection *conn, char *text)
{
    if (MHD_get_connection_info(conn, MHD_CONNECTION_INFO_HTTP_STATUS) !=
        NULL) {
        shutdown(
            MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD)
                ->connect_fd,
            SHUT_RDWR);
        MHD_set_connection_option(conn, MHD_CONNECTION_OPTION_TIMEOUT, 1u);
    }
    return strlen(text);
}

enum MHD_Result call_on_request(void *cls, struct MHD_Connection *conn,
                                const char *url, const char *method,
                                const char *version, const char *data,
                                size_t *len, void **context)
{
    struct call *c = *context;

    if (c == NULL || c->target == NULL)
        return MHD_NO;
    if (!c->has_begun) {
        begin(c, method, version);
        if (!caller_has_rights(&c->caller))
            api_call_owes_body(c->api, c->conn, true);
        return leave_headers(c);
    }
    if (c->is_before_body) {
        resume_after_job(c);
        return leave_headers(c);
    }
    return *len > 0 ? take_body(c, data, len) : proceed(c);
}

static void count_call(struct call *c)
{
    unsigned route = (unsigned)routes_of(c)->len;
    uint64_t took = clock_mono_ns() - c->started_ns;

    if (c->status == 0)
        return;
    if (c->route != NULL)
        route = (unsigned)(c->route - routes_of(c)->at);
    http_stats_count(api_stats(c->api), route, c->status, took);
    /* A client that follows the log would otherwise always receive a line about its own
     * request. */
    if (c->route == NULL || c->route->handle != hooks_of(c)->unlogged_handler)
        log_debug(LOG_HTTP, CALL_LOG "%s: %u in %.3f ms", c->id, c->target,
                  c->status, (double)took / 1e6);
}

static void end_call(struct call *c)
{
    hooks_of(c)->audit(c);
    count_call(c);
    if (c->state_free != NULL)
        c->state_free(c->state);
    job_unref(c->job);
    if (c->response != NULL)
        MHD_destroy_response(c->response);
    if (c->descriptor >= 0)
        close(c->descriptor);
    body_clear(c);
    condition_clear(&c->condition);
    uri_clear(&c->uri);
    free(c->target);
    api_call_ends(c->api, c);
    free(c);
}

void call_on_completed(void *cls, struct MHD_Connection *conn, void **context,
                       enum MHD_RequestTerminationCode why)
{
    if (*context != NULL)
        end_call(*context);
    *context = NULL;
}

/* libmicrohttpd omits call_on_completed() if it finds a second error in a request (0.9.75), if it
 * cannot allocate its own refusal, or if epoll_ctl() fails (1.0 as well). */
void call_on_closed(struct api *api, struct MHD_Connection *conn)
{
    struct call *c = api_find_call(api, conn);

    if (c == NULL)
        return;
    c->is_abandoned = true;
    end_call(c);
}
