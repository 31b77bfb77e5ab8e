#include "server/origin/request.h"

#include <curl/curl.h>
#include <errno.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/ca_store.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "base/proxy_env.h"
#include "base/units.h"
#include "server/origin/url.h"

#define REDIRECTS_MAX 10
#define CONNECT_MS 20000
#define STALL_MS 60000 /* without a byte of the body */
#define POLL_MS 100    /* interval between checks of `must_stop` */
#define RECEIVE_BYTES (256L << 10)

/* ---- the rule for hosts -----------------------------------------------------*/

enum err request_check_host(const struct host_policy *policy,
                            const struct url *url, const struct addr *addr,
                            struct errmsg *em)
{
    struct host_target target = {url->host, url->port, addr};
    struct ifaddrs *all;
    struct addr *own;
    size_t len = 1;
    enum err e = ERR_NOMEM;

    if (getifaddrs(&all) != 0) {
        err_set(em, "the addresses of this node cannot be listed: %s",
                strerror(errno));
        return ERR_IO;
    }
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
        len++;
    target.own = own = calloc(len, sizeof *own);
    for (const struct ifaddrs *i = all; i != NULL && own != NULL;
         i = i->ifa_next) {
        if (i->ifa_addr != NULL &&
            addr_from_sockaddr(i->ifa_addr, &own[target.own_len]) == ERR_OK)
            target.own_len++;
    }
    if (own != NULL)
        e = host_rule_check(policy, &target, em);
    free(own);
    freeifaddrs(all);
    return e;
}

/* The proxy may choose any address of the host, so all must be permitted. */
static enum err check_for_proxy(const struct host_policy *policy,
                                const struct url *url, struct errmsg *em)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
    char name[sizeof url->host];
    enum err e = ERR_OK;

    /* getaddrinfo() would not take "127.1." for an address, but a proxy may. */
    memcpy(name, url->host, sizeof name);
    if (name[strlen(name) - 1] == '.')
        name[strlen(name) - 1] = '\0';
    if (getaddrinfo(name, NULL, &hints, &all) != 0)
        return ERR_OK;
    for (const struct addrinfo *i = all; i != NULL && e == ERR_OK;
         i = i->ai_next) {
        struct addr addr;

        if (addr_from_sockaddr(i->ai_addr, &addr) == ERR_OK)
            e = request_check_host(policy, url, &addr, em);
    }
    freeaddrinfo(all);
    return e;
}

/* libcurl does not report in advance whether it will use a proxy, so the choice is made here.
 * Returns the name of the variable, or NULL. */
static const char *choose_proxy(const struct url *url)
{
    const char *no_proxy = getenv("no_proxy");

    if (no_proxy == NULL || *no_proxy == '\0')
        no_proxy = getenv("NO_PROXY");
    return host_bypasses_proxy(no_proxy, url->host)
               ? NULL
               : proxy_env_variable(url->is_https);
}

/* ---- one exchange -------------------------------------------------------------*/

struct request_hop {
    struct origin_request *request;
    const struct url *url;
    struct url *next; /* filled by a redirect */
    struct errmsg *em;
    bool is_trusted; /* with the credentials and headers of the request */
    bool is_stream;  /* it only connects */
    struct request_condition condition;
    CURL *curl;
    const char *proxy; /* the name of its variable; NULL: none */
    struct addr remote;
    enum err refusal;     /* of the latest address that the rule refused */
    struct errmsg reason; /* of `refusal` */
    bool has_all_headers; /* of the final response */
    bool has_socket, has_head, is_redirect, skips_body;
    enum err failure; /* of the head or a callback; `em` is set */
    uint64_t active_ms;
};

static curl_socket_t open_checked_socket(void *arg, curlsocktype purpose,
                                         struct curl_sockaddr *to)
{
    struct request_hop *h = arg;
    struct addr addr;
    enum err e = addr_from_sockaddr(&to->addr, &addr);

    if (e == ERR_OK && h->proxy == NULL && h->request->policy != NULL)
        e = request_check_host(h->request->policy, h->url, &addr, &h->reason);
    if (e != ERR_OK) {
        h->refusal = e;
        return CURL_SOCKET_BAD;
    }
    h->remote = addr;
    h->has_socket = true;
    return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

static const char *get_header(const struct request_hop *h, const char *name)
{
    struct curl_header *header;

    return curl_easy_header(h->curl, name, 0, CURLH_HEADER, -1, &header) ==
                   CURLHE_OK
               ? header->value
               : "";
}

static enum err take_redirect(struct request_hop *h)
{
    const char *location = get_header(h, "Location");

    if (*location == '\0' ||
        url_parse(location, h->url, h->next, NULL) != ERR_OK) {
        err_set(h->em, "%s redirects to a URL that is not http or https",
                h->url->host);
        return ERR_ACCESS;
    }
    if (h->url->is_https && !h->next->is_https &&
        !h->request->may_leave_https) {
        err_set(h->em,
                "%s redirects from https to http, which needs the checksum as "
                "a value or from a sums file on https",
                h->url->host);
        return ERR_ACCESS;
    }
    h->is_redirect = h->skips_body = true;
    return ERR_OK;
}

/* Dates are compared with the clock of the origin, if the origin states it. */
static time_t get_date(const struct request_hop *h)
{
    time_t date = curl_getdate(get_header(h, "Date"), NULL);

    return date >= 0 ? date : (time_t)(clock_wall_ms() / 1000);
}

static uint64_t get_retry_after_ms(const struct request_hop *h)
{
    const char *text = get_header(h, "Retry-After");
    uint64_t seconds;

    if (!units_parse_count(text, &seconds)) {
        time_t then = curl_getdate(text, NULL), now = get_date(h);

        seconds = then > now ? (uint64_t)(then - now) : 0;
    }
    return min_u64(seconds, UINT32_MAX) * 1000;
}

/* A file can change twice within a second (RFC 9110, section 8.8.2.2). */
static const char *get_strong_date(const struct request_hop *h)
{
    const char *text = get_header(h, "Last-Modified");

    return curl_getdate(text, NULL) < get_date(h) ? text : "";
}

static bool is_word(const char *text, const char *word)
{
    return strcasecmp(text, word) == 0;
}

/* Object stores send the coding of an upload whatever the request accepts. They also send
 * values that are no coding, such as "UTF-8" and "aws-chunked", so unknown ones are ignored. */
static enum err take_codings(const struct request_hop *h,
                             struct response_head *head)
{
    const char *transfer = get_header(h, "Transfer-Encoding");
    const char *content = get_header(h, "Content-Encoding");
    bool is_chunked = is_word(transfer, "chunked");

    head->is_delimited = is_chunked || head->length >= 0;
    head->is_coded = strcasestr(content, "gzip") != NULL ||
                     strcasestr(content, "zstd") != NULL;
    if ((is_chunked || *transfer == '\0' || is_word(transfer, "identity")) &&
        !is_word(content, "br") && strcasestr(content, "deflate") == NULL &&
        strcasestr(content, "compress") == NULL)
        return ERR_OK;
    err_set(h->em,
            "%s sends the file in an encoding that the node has not requested "
            "and cannot decode",
            h->url->host);
    return ERR_REFUSED;
}

/* Several lines of a header are equivalent to one list. */
static void copy_challenges(const struct request_hop *h)
{
    struct origin_request *r = h->request;
    struct curl_header *line;

    for (size_t i = 0; curl_easy_header(h->curl, "WWW-Authenticate", i,
                                        CURLH_HEADER, -1, &line) == CURLHE_OK;
         i++) {
        size_t len = strlen(r->challenge);

        if (len + strlen(line->value) + sizeof "," > sizeof r->challenge)
            return;
        snprintf(r->challenge + len, sizeof r->challenge - len, "%s,",
                 line->value);
    }
}

static enum err refuse_status(const struct request_hop *h, long status)
{
    const char *host = h->url->host;
    /* Origins report an expired signature with any of these. */
    bool is_denied =
        status == 400 || status == 401 || status == 403 || status == 410;
    const char *hint = is_denied && strchr(h->url->text, '?') != NULL
                           ? "; if the URL is signed, it may have expired"
                           : "";

    if (status == 401 && h->is_trusted)
        copy_challenges(h);
    h->request->status = status;
    h->request->may_have_expired = *hint != '\0' && h->url == h->request->url;
    h->request->retry_after_ms = get_retry_after_ms(h);
    h->request->is_target_denied = is_denied && h->url != h->request->url;
    if (status == 304 && h->condition.if_none_match != NULL) {
        err_set(h->em, "the file on %s has not changed", host);
        return ERR_EXISTS;
    }
    if (status == 404 || status == 410) {
        err_set(h->em, "%s does not have the file (HTTP %ld)%s", host, status,
                hint);
        return ERR_NOT_FOUND;
    }
    if (status == 407 && h->proxy != NULL)
        err_set(h->em, "the proxy in %s needs a valid login (HTTP 407)",
                h->proxy);
    else if (status == 401 || status == 403)
        err_set(h->em, "%s denies access to the file (HTTP %ld)%s", host,
                status, hint);
    else
        err_set(h->em, "%s responds with HTTP %ld instead of the file%s", host,
                status, hint);
    return status >= 500 || status == 408 || status == 429 ? ERR_UNREACHABLE
                                                           : ERR_REFUSED;
}

static enum err take_head(struct request_hop *h)
{
    struct origin_request *r = h->request;
    struct response_head head = {.resource = url_resource_id(h->url),
                                 .remote = h->remote};
    curl_off_t length = -1;
    enum err e;

    h->has_head = true;
    curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &head.status);
    if ((head.status >= 301 && head.status <= 303) || head.status == 307 ||
        head.status == 308)
        return take_redirect(h);
    if (head.status != 200 && (h->condition.offset == 0 ||
                               (head.status != 206 && head.status != 416)))
        return refuse_status(h, head.status);
    h->skips_body = head.status == 416;
    curl_easy_getinfo(h->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    head.length = length;
    head.etag = get_header(h, "ETag");
    head.last_modified = get_strong_date(h);
    head.content_range = get_header(h, "Content-Range");
    head.content_type = get_header(h, "Content-Type");
    snprintf(r->content_digest, sizeof r->content_digest, "%s",
             get_header(h, "Docker-Content-Digest"));
    e = h->skips_body ? ERR_OK : take_codings(h, &head);
    return e == ERR_OK && r->on_head != NULL ? r->on_head(r->arg, &head) : e;
}

static size_t take_header(char *line, size_t one, size_t len, void *arg)
{
    struct request_hop *h = arg;
    long status = 0;

    curl_easy_getinfo(h->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 200 && len > 0 && (*line == '\r' || *line == '\n'))
        h->has_all_headers = true;
    return len;
}

static size_t take_body(char *bytes, size_t one, size_t len, void *arg)
{
    struct request_hop *h = arg;

    if (!h->has_head)
        h->failure = take_head(h);
    if (h->failure == ERR_OK && !h->skips_body && len > 0)
        h->failure = h->request->on_body(h->request->arg, bytes, len);
    h->active_ms = clock_mono_ms();
    return h->failure == ERR_OK && !h->skips_body ? len : CURL_WRITEFUNC_ERROR;
}

static struct ca_store find_authorities(void)
{
    return ca_store_find(getenv("SSL_CERT_FILE"), NULL);
}

static void set_options(struct request_hop *h)
{
    const struct url *login =
        h->is_trusted && !h->url->has_login ? h->request->url : h->url;
    struct ca_store authorities = find_authorities();
    CURL *curl = h->curl;

    curl_easy_setopt(curl, CURLOPT_URL, h->url->text);
    curl_easy_setopt(curl, CURLOPT_NOBODY, (long)h->request->is_head);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_PROXY,
                     h->proxy != NULL ? getenv(h->proxy) : "");
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
    /* With HTTP/2, libcurl buffers up to 32 MB, which a crash would lose. */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_HTTP_CONTENT_DECODING, 0L);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "firn/" FIRN_VERSION);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, RECEIVE_BYTES);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_checked_socket);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, h);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, h);
    curl_easy_setopt(curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, h);
    curl_easy_setopt(curl, CURLOPT_CAINFO, authorities.file);
    curl_easy_setopt(curl, CURLOPT_CAPATH, authorities.dir);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, authorities.file);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAPATH, authorities.dir);
    if (login->has_login) {
        curl_easy_setopt(curl, CURLOPT_USERNAME, login->user);
        curl_easy_setopt(curl, CURLOPT_PASSWORD, login->password);
    }
}

static bool add_line(struct curl_slist **list, const char *text, size_t len)
{
    char *line = strndup(text, len);
    struct curl_slist *longer =
        line != NULL ? curl_slist_append(*list, line) : NULL;

    free(line);
    if (longer != NULL)
        *list = longer;
    return longer != NULL;
}

static bool add_header(struct curl_slist **list, const char *name,
                       const char *value)
{
    char line[512];

    if (value == NULL)
        return true;
    snprintf(line, sizeof line, "%s: %s", name, value);
    return add_line(list, line, strlen(line));
}

/* CURLOPT_RANGE is not used, because libcurl would then judge the response itself. */
static bool add_headers(const struct request_hop *h, struct curl_slist **list)
{
    const struct request_condition *c = &h->condition;
    const char *own = h->is_trusted ? h->request->headers : NULL;
    char range[40];

    for (; own != NULL && *own != '\0'; own = strchr(own, '\n') + 1) {
        if (!add_line(list, own, strcspn(own, "\n")))
            return false;
    }
    /* Without this header, a request accepts every coding. */
    if (!add_header(list, "Accept-Encoding", "identity"))
        return false;
    if (c->offset == 0)
        return add_header(list, "If-None-Match", c->if_none_match);
    snprintf(range, sizeof range, "bytes=%" PRIu64 "-", c->offset);
    return add_header(list, "Range", range) &&
           add_header(list, "If-Range", c->if_range);
}

static CURLcode perform_hop(struct request_hop *h, CURLM *multi)
{
    const CURLMsg *m;
    int left;

    h->active_ms = clock_mono_ms();
    while (curl_multi_perform(multi, &left) == CURLM_OK) {
        m = curl_multi_info_read(multi, &left);
        if (m != NULL)
            return m->data.result;
        if (atomic_load(h->request->must_stop))
            return CURLE_ABORTED_BY_CALLBACK;
        if (clock_mono_ms() - h->active_ms > STALL_MS)
            return CURLE_OPERATION_TIMEDOUT;
        curl_multi_poll(multi, NULL, 0, POLL_MS, NULL);
    }
    return CURLE_OUT_OF_MEMORY;
}

/* libcurl's detailed messages are not used, because they may quote a URL. */
static enum err explain_curl(const struct request_hop *h, CURLcode rc)
{
    const char *host = h->url->host, *why = curl_easy_strerror(rc);
    long errnum = 0, proxy_status = 0;

    curl_easy_getinfo(h->curl, CURLINFO_OS_ERRNO, &errnum);
    curl_easy_getinfo(h->curl, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
    if (rc == CURLE_COULDNT_CONNECT && errnum != 0)
        why = strerror((int)errnum);
    if (rc == CURLE_SSL_CONNECT_ERROR && h->is_stream)
        why = "the TLS handshake failed";
    else if (rc == CURLE_SSL_CONNECT_ERROR)
        why =
            "the TLS handshake failed; a server without TLS needs http://, or "
            "oci+http:// if it is a registry";
    if (h->has_head) {
        err_set(h->em, "the download from %s is truncated: the connection %s",
                host,
                rc == CURLE_OPERATION_TIMEDOUT ? "stalled" : "was closed");
        return ERR_TRUNCATED;
    }
    if (h->refusal != ERR_OK && !h->has_socket) {
        err_set(h->em, "%s", h->reason.text);
        return h->refusal;
    }
    if (rc == CURLE_PEER_FAILED_VERIFICATION &&
        ca_store_is_empty(find_authorities())) {
        err_set(
            h->em,
            "the TLS certificate of %s cannot be verified: " CA_STORE_MISSING,
            host);
        return ERR_REFUSED;
    }
    if (rc == CURLE_PEER_FAILED_VERIFICATION ||
        rc == CURLE_SSL_CACERT_BADFILE) {
        err_set(h->em,
                "the TLS certificate of %s is not trusted by this node, has "
                "expired, or is for another name",
                host);
        return ERR_REFUSED;
    }
    if (proxy_status >= 300) {
        err_set(h->em, "the proxy in %s does not connect to %s (HTTP %ld)",
                h->proxy, host, proxy_status);
        return proxy_status >= 500 ? ERR_UNREACHABLE : ERR_REFUSED;
    }
    if (h->proxy != NULL)
        err_set(h->em, "%s cannot be reached through the proxy in %s: %s", host,
                h->proxy, why);
    else
        err_set(h->em, "%s cannot be reached: %s", host, why);
    return ERR_UNREACHABLE;
}

static enum err finish_hop(struct request_hop *h, CURLcode rc)
{
    if (rc == CURLE_ABORTED_BY_CALLBACK)
        return ERR_CANCELLED;
    if (rc == CURLE_OUT_OF_MEMORY)
        return ERR_NOMEM;
    /* libcurl takes a connection that ends within the headers for a response without a body. */
    if (!h->has_all_headers && (rc == CURLE_OK || rc == CURLE_PARTIAL_FILE))
        rc = CURLE_RECV_ERROR;
    /* The response had no byte of a body. */
    if (!h->has_head && (rc == CURLE_OK || rc == CURLE_PARTIAL_FILE))
        h->failure = take_head(h);
    if (h->failure != ERR_OK || h->skips_body || rc == CURLE_OK)
        return h->failure;
    return explain_curl(h, rc);
}

/* Choose the proxy, and apply the rule as far as that is possible without a socket. */
static enum err prepare_hop(struct request_hop *h)
{
    const struct host_policy *policy = h->request->policy;
    enum err e;

    h->proxy = choose_proxy(h->url);
    if (h->is_stream && policy == NULL)
        return ERR_OK;
    e = request_check_host(policy, h->url, NULL, h->em);
    if (e == ERR_OK && h->proxy != NULL)
        e = check_for_proxy(policy, h->url, h->em);
    return e;
}

/* Each exchange has handles of its own, so no connection is reused without a check. */
static enum err run_hop(struct request_hop *h)
{
    struct curl_slist *headers = NULL;
    enum err e = prepare_hop(h);
    CURLM *multi;

    if (e != ERR_OK)
        return e;
    h->curl = curl_easy_init();
    multi = curl_multi_init();
    e = ERR_NOMEM;
    if (h->curl != NULL && multi != NULL && add_headers(h, &headers)) {
        set_options(h);
        curl_easy_setopt(h->curl, CURLOPT_HTTPHEADER, headers);
        if (curl_multi_add_handle(multi, h->curl) == CURLM_OK)
            e = finish_hop(h, perform_hop(h, multi));
        curl_multi_remove_handle(multi, h->curl);
    }
    curl_easy_cleanup(h->curl);
    curl_multi_cleanup(multi);
    curl_slist_free_all(headers);
    return e;
}

/* ---- redirects ----------------------------------------------------------------*/

static enum err follow_redirects(struct origin_request *r,
                                 struct url targets[static 2],
                                 struct errmsg *em)
{
    const struct url *url = r->url;
    bool is_trusted = true;

    for (size_t i = 0; i <= REDIRECTS_MAX; i++) {
        struct request_hop h = {r, url, &targets[i % 2], em, is_trusted};
        enum err e;

        if (r->get_condition != NULL)
            h.condition = r->get_condition(r->arg, url_resource_id(url));
        e = run_hop(&h);
        if (e == ERR_ACCESS && i > 0)
            err_wrap(em, "the redirect from %s is refused", r->url->host);
        if (e != ERR_OK || !h.is_redirect)
            return e;
        is_trusted = is_trusted && url_shares_login(url, h.next);
        url = h.next;
    }
    err_set(em, "%s redirects more than %d times", r->url->host, REDIRECTS_MAX);
    return ERR_REFUSED;
}

enum err request_run(struct origin_request *r, struct errmsg *em)
{
    struct url *targets = malloc(2 * sizeof *targets);
    enum err e;

    r->status = 0;
    *r->challenge = *r->content_digest = '\0';
    r->retry_after_ms = 0;
    r->is_target_denied = r->may_have_expired = false;
    e = targets != NULL ? follow_redirects(r, targets, em) : ERR_NOMEM;
    free(targets);
    return e;
}

/* ---- bare connections ---------------------------------------------------------*/

struct origin_stream {
    CURL *curl;
    CURLM *multi; /* holds the connection of `curl` */
    curl_socket_t fd;
};

/* libcurl keeps pointers to `h`, but calls no callback once it has connected. */
static enum err connect_stream(struct request_hop *h, struct origin_stream *s)
{
    CURLcode rc;

    h->curl = s->curl = curl_easy_init();
    s->multi = curl_multi_init();
    if (s->curl == NULL || s->multi == NULL)
        return ERR_NOMEM;
    set_options(h);
    curl_easy_setopt(s->curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(s->curl, CURLOPT_HTTPPROXYTUNNEL, 1L);
    /* A cancelled attempt must not wait for an unresponsive DNS server. */
    curl_easy_setopt(s->curl, CURLOPT_QUICK_EXIT, 1L);
    if (curl_multi_add_handle(s->multi, s->curl) != CURLM_OK)
        return ERR_NOMEM;
    rc = perform_hop(h, s->multi);
    if (rc != CURLE_OK)
        return finish_hop(h, rc);
    s->fd = CURL_SOCKET_BAD;
    curl_easy_getinfo(s->curl, CURLINFO_ACTIVESOCKET, &s->fd);
    return s->fd != CURL_SOCKET_BAD ? ERR_OK
                                    : explain_curl(h, CURLE_GOT_NOTHING);
}

enum err origin_stream_open(const struct url *url,
                            const struct host_policy *policy,
                            const atomic_bool *must_stop,
                            struct origin_stream **out, struct errmsg *em)
{
    struct origin_request r = {url, policy, must_stop};
    struct request_hop h = {
        .request = &r, .url = url, .em = em, .is_stream = true};
    struct origin_stream *s = calloc(1, sizeof *s);
    enum err e = s != NULL ? prepare_hop(&h) : ERR_NOMEM;

    if (e == ERR_OK)
        e = connect_stream(&h, s);
    if (e != ERR_OK) {
        origin_stream_close(s);
        return e;
    }
    *out = s;
    return ERR_OK;
}

void origin_stream_close(struct origin_stream *s)
{
    if (s == NULL)
        return;
    curl_multi_remove_handle(s->multi, s->curl);
    curl_easy_cleanup(s->curl);
    curl_multi_cleanup(s->multi);
    free(s);
}

int origin_stream_fd(const struct origin_stream *s)
{
    return s->fd;
}

static enum err err_from_transfer(CURLcode rc, const size_t *len)
{
    if (rc == CURLE_AGAIN)
        return ERR_AGAIN;
    return rc == CURLE_OK && *len > 0 ? ERR_OK : ERR_CLOSED;
}

enum err origin_stream_read(struct origin_stream *s, void *out, size_t cap,
                            size_t *len)
{
    return err_from_transfer(curl_easy_recv(s->curl, out, cap, len), len);
}

enum err origin_stream_write(struct origin_stream *s, const void *bytes,
                             size_t len, size_t *written)
{
    return err_from_transfer(curl_easy_send(s->curl, bytes, len, written),
                             written);
}
