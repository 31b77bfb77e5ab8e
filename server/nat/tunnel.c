#include "server/nat/tunnel.h"

#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/x509.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/ca_store.h"
#include "base/clock.h"
#include "base/proxy_env.h"
#include "crypto/cert.h"

#define CONNECT_MS 4000
#define HEAD_TIMEOUT_MS 4000
#define POLL_MS 200 /* interval between checks of `must_end` */
#define PIECE 65536
/* chunks forwarded in one direction before the other gets a turn */
#define PIECES 16
#define HEAD_MAX 4096
#define PATH "/firn/relay"
#define PROTOCOL "firn-relay"

/* ---- TLS: libcurl connects (it supports proxies), GnuTLS accepts --------*/

struct https {
    CURL *curl;
    CURLM *multi;             /* holds the connection of `curl` */
    gnutls_session_t session; /* NULL if `curl` is used instead */
    int fd;
};

enum step { STEP_DONE, STEP_WAIT, STEP_ENDED };

static enum step read_tls(const struct https *s, void *out, size_t cap,
                          size_t *got)
{
    *got = 0;
    if (s->session != NULL) {
        ssize_t rc = gnutls_record_recv(s->session, out, cap);

        *got = rc > 0 ? (size_t)rc : 0;
        return rc > 0                                          ? STEP_DONE
               : rc < 0 && gnutls_error_is_fatal((int)rc) == 0 ? STEP_WAIT
                                                               : STEP_ENDED;
    }
    switch (curl_easy_recv(s->curl, out, cap, got)) {
    case CURLE_OK:
        return *got > 0 ? STEP_DONE : STEP_ENDED;
    case CURLE_AGAIN:
        return STEP_WAIT;
    default:
        return STEP_ENDED;
    }
}

/* After STEP_WAIT the caller must repeat the call with unchanged data. */
static enum step write_tls(const struct https *s, const void *bytes, size_t len,
                           size_t *put)
{
    *put = 0;
    if (s->session != NULL) {
        ssize_t rc = gnutls_record_send(s->session, bytes, len);

        *put = rc > 0 ? (size_t)rc : 0;
        return rc > 0                                          ? STEP_DONE
               : rc < 0 && gnutls_error_is_fatal((int)rc) == 0 ? STEP_WAIT
                                                               : STEP_ENDED;
    }
    switch (curl_easy_send(s->curl, bytes, len, put)) {
    case CURLE_OK:
        return STEP_DONE;
    case CURLE_AGAIN:
        return STEP_WAIT;
    default:
        return STEP_ENDED;
    }
}

/* ---- forwarding ---------------------------------------------------------*/

/* The buffered bytes of one direction. */
struct flow {
    uint8_t bytes[PIECE];
    size_t len, sent;
};

static bool is_empty(const struct flow *f)
{
    return f->sent == f->len;
}

static bool would_block(void)
{
    return errno == EAGAIN || errno == EINTR;
}

/* forward_inward() and the next function return false when either side of the tunnel has
 * closed. */
static bool forward_inward(const struct https *s, int out, struct flow *f,
                           bool *has_more)
{
    for (int i = 0; i < PIECES; i++) {
        ssize_t put;

        if (is_empty(f)) {
            enum step step = read_tls(s, f->bytes, sizeof f->bytes, &f->len);

            f->sent = 0;
            if (step != STEP_DONE)
                return step == STEP_WAIT;
        }
        put = send(out, f->bytes + f->sent, f->len - f->sent,
                   MSG_DONTWAIT | MSG_NOSIGNAL);
        if (put < 0)
            return would_block();
        f->sent += (size_t)put;
    }
    *has_more = true;
    return true;
}

static bool forward_outward(const struct https *s, int in, struct flow *f)
{
    for (int i = 0; i < PIECES; i++) {
        enum step step;
        size_t put;

        if (is_empty(f)) {
            ssize_t got = recv(in, f->bytes, sizeof f->bytes, MSG_DONTWAIT);

            if (got <= 0)
                return got < 0 && would_block();
            f->sent = 0;
            f->len = (size_t)got;
        }
        step = write_tls(s, f->bytes + f->sent, f->len - f->sent, &put);
        f->sent += put;
        if (step != STEP_DONE)
            return step == STEP_WAIT;
    }
    return true;
}

static short events_of(const struct flow *from, const struct flow *to)
{
    return (short)((is_empty(from) ? POLLIN : 0) |
                   (is_empty(to) ? 0 : POLLOUT));
}

static void forward_all(const struct https *s, int local)
{
    struct flow *flows = calloc(2, sizeof *flows);
    struct flow *in = flows, *out = flows + 1;
    bool has_more = true, is_open;

    while (flows != NULL) {
        struct pollfd at[2] = {{.fd = s->fd, .events = events_of(in, out)},
                               {.fd = local, .events = events_of(out, in)}};

        (void)poll(at, 2, has_more ? 0 : -1);
        has_more = false;
        is_open = forward_inward(s, local, in, &has_more);
        /* A node that has closed its end may have left its last datagrams there. */
        if (!forward_outward(s, local, out) || !is_open)
            break;
    }
    free(flows);
}

/* ---- the HTTP upgrade ---------------------------------------------------*/

static bool wait_for(int fd, short events, uint64_t until_ms)
{
    struct pollfd at = {.fd = fd, .events = events};
    uint64_t now = clock_mono_ms();

    return now < until_ms && poll(&at, 1, (int)(until_ms - now)) == 1;
}

/* Reads one byte at a time, so that nothing after the HTTP header is consumed. */
static bool read_head(const struct https *s, char out[static HEAD_MAX])
{
    uint64_t until_ms = clock_mono_ms() + HEAD_TIMEOUT_MS;
    size_t len = 0, got;

    while (len < HEAD_MAX - 1) {
        enum step step = read_tls(s, out + len, 1, &got);

        if (step == STEP_WAIT && wait_for(s->fd, POLLIN, until_ms))
            continue;
        if (step != STEP_DONE)
            return false;
        out[++len] = '\0';
        if (len >= 4 && strcmp(out + len - 4, "\r\n\r\n") == 0)
            return true;
    }
    return false;
}

static bool write_head(const struct https *s, const char *text)
{
    size_t put;

    return write_tls(s, text, strlen(text), &put) == STEP_DONE &&
           put == strlen(text);
}

static bool request_upgrade(const struct https *s, const char *url)
{
    char host[TUNNEL_URL_SIZE], text[TUNNEL_URL_SIZE + 200], head[HEAD_MAX];
    const char *at;

    snprintf(host, sizeof host, "%s", url + strlen("https://"));
    host[strcspn(host, "/?#")] = '\0';
    /* The certificate is not checked, so a password in the URL must not be sent. */
    at = strrchr(host, '@');
    snprintf(text, sizeof text,
             "GET " PATH " HTTP/1.1\r\nHost: %s\r\nConnection: Upgrade\r\n"
             "Upgrade: " PROTOCOL "\r\nUser-Agent: firn/" FIRN_VERSION
             "\r\n\r\n",
             at != NULL ? at + 1 : host);
    return write_head(s, text) && read_head(s, head) &&
           strncmp(head, "HTTP/1.1 101", 12) == 0;
}

static bool accept_upgrade(const struct https *s)
{
    char head[HEAD_MAX];

    if (!read_head(s, head))
        return false;
    if (strncmp(head, "GET " PATH " HTTP/1.1\r\n", strlen(PATH) + 15) == 0 &&
        strcasestr(head, "\nupgrade: " PROTOCOL "\r\n") != NULL)
        return write_head(s, "HTTP/1.1 101 Switching Protocols\r\n"
                             "Connection: Upgrade\r\nUpgrade: " PROTOCOL
                             "\r\n\r\n");
    (void)write_head(s, "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n"
                        "Connection: close\r\n\r\n");
    return false;
}

/* ---- connecting ---------------------------------------------------------------*/

/* A connection attempt to one URL. */
struct tunnel_dial {
    const char *url;
    CURL *curl; /* NULL if the attempt has ended or could not start */
    struct proxy_evidence proxy;
};

static curl_socket_t on_open_socket(void *arg, curlsocktype purpose,
                                    struct curl_sockaddr *to)
{
    struct proxy_evidence *proxy = arg;

    (void)!addr_from_sockaddr(&to->addr, &proxy->dialled);
    return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

static uint16_t port_of_url(const char *url)
{
    CURLU *u = curl_url();
    char *text = NULL;
    uint16_t port = 0;

    if (u != NULL && curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_PORT, &text, CURLU_DEFAULT_PORT) == CURLUE_OK)
        port = (uint16_t)strtoul(text, NULL, 10);
    curl_free(text);
    curl_url_cleanup(u);
    return port;
}

/* Only the certificate of an HTTPS proxy is verified. */
static struct ca_store find_authorities(void)
{
    return ca_store_find(getenv("SSL_CERT_FILE"), NULL);
}

/* libcurl uses the proxy in the environment variable https_proxy. */
static void start_dial(CURLM *multi, const char *url, struct tunnel_dial *d)
{
    struct ca_store authorities = find_authorities();
    CURL *curl = curl_easy_init();

    *d = (struct tunnel_dial){
        .url = url, .proxy = {.is_https = true, .url_port = port_of_url(url)}};
    if (curl == NULL)
        return;
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    /* libcurl would otherwise parse all system certificates for each tunnel. */
    curl_easy_setopt(curl, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, &d->proxy);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, authorities.file);
    curl_easy_setopt(curl, CURLOPT_PROXY_CAPATH, authorities.dir);
    if (curl_multi_add_handle(multi, curl) == CURLM_OK)
        d->curl = curl;
    else
        curl_easy_cleanup(curl);
}

static void close_curl(CURLM *multi, CURL **curl)
{
    if (*curl == NULL)
        return;
    curl_multi_remove_handle(multi, *curl);
    curl_easy_cleanup(*curl);
    *curl = NULL;
}

/* If the attempt has connected and a node accepts the HTTP upgrade, move the connection to
 * `s`. Otherwise close the connection and, if a proxy failed, record its error. */
static void finish_dial(struct tunnel_io *t, struct tunnel_dial *d, CURLcode rc,
                        struct https *s)
{
    curl_socket_t fd = CURL_SOCKET_BAD;

    if (rc != CURLE_OK) {
        d->proxy.is_unresolved = rc == CURLE_COULDNT_RESOLVE_PROXY;
        d->proxy.error = rc == CURLE_PEER_FAILED_VERIFICATION &&
                                 ca_store_is_empty(find_authorities())
                             ? CA_STORE_MISSING
                             : curl_easy_strerror(rc);
        curl_easy_getinfo(d->curl, CURLINFO_HTTP_CONNECTCODE, &d->proxy.status);
        (void)proxy_env_explain(&d->proxy, t->proxy_error,
                                sizeof t->proxy_error);
    } else {
        curl_easy_getinfo(d->curl, CURLINFO_ACTIVESOCKET, &fd);
    }
    s->curl = d->curl;
    s->fd = fd;
    d->curl = NULL;
    if (fd == CURL_SOCKET_BAD || !request_upgrade(s, d->url))
        close_curl(s->multi, &s->curl);
}

/* Dials the URLs [begin, end) in parallel; the first node that responds wins. */
static bool connect_to_any(struct tunnel_io *t, size_t begin, size_t end,
                           struct https *s)
{
    struct tunnel_dial dials[TUNNEL_URLS];
    int running = 1, queued;
    const CURLMsg *m;

    for (size_t i = begin; i < end; i++)
        start_dial(s->multi, t->urls[i], &dials[i]);
    while (running > 0 && s->curl == NULL && !atomic_load(&t->must_end) &&
           curl_multi_perform(s->multi, &running) == CURLM_OK) {
        while (s->curl == NULL &&
               (m = curl_multi_info_read(s->multi, &queued)) != NULL) {
            size_t i = begin;

            while (i < end && dials[i].curl != m->easy_handle)
                i++;
            if (i < end)
                finish_dial(t, &dials[i], m->data.result, s);
        }
        if (running > 0 && s->curl == NULL)
            curl_multi_poll(s->multi, NULL, 0, POLL_MS, NULL);
    }
    for (size_t i = begin; i < end; i++)
        close_curl(s->multi, &dials[i].curl);
    return s->curl != NULL;
}

static bool connect_to_node(struct tunnel_io *t, struct https *s)
{
    bool is_open;

    s->multi = curl_multi_init();
    if (s->multi == NULL)
        return false;
    is_open = connect_to_any(t, 0, t->direct_len, s);
    for (size_t i = t->direct_len; i < t->urls_len && !is_open; i++)
        is_open = connect_to_any(t, i, i + 1, s);
    return is_open;
}

static bool run_handshake(const struct https *s)
{
    uint64_t until_ms = clock_mono_ms() + CONNECT_MS;
    int rc;

    while ((rc = gnutls_handshake(s->session)) != 0) {
        short events =
            gnutls_record_get_direction(s->session) != 0 ? POLLOUT : POLLIN;

        if (gnutls_error_is_fatal(rc) != 0 ||
            !wait_for(s->fd, events, until_ms))
            return false;
    }
    return true;
}

static bool accept_tunnel(const struct tunnel_io *t, struct https *s)
{
    s->fd = t->accepted;
    if (gnutls_init(&s->session,
                    GNUTLS_SERVER | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL) != 0)
        return false;
    gnutls_set_default_priority(s->session);
    gnutls_credentials_set(s->session, GNUTLS_CRD_CERTIFICATE, t->identity);
    gnutls_transport_set_int(s->session, s->fd);
    return run_handshake(s) && accept_upgrade(s);
}

void tunnel_run(struct tunnel_io *t, void (*opened)(bool is_open, void *arg),
                void *arg)
{
    struct https s = {.fd = -1};
    bool is_open =
        t->accepted >= 0 ? accept_tunnel(t, &s) : connect_to_node(t, &s);

    opened(is_open, arg);
    if (is_open)
        forward_all(&s, t->socket);
    close_curl(s.multi, &s.curl);
    if (s.multi != NULL)
        curl_multi_cleanup(s.multi);
    if (s.session != NULL)
        gnutls_deinit(s.session);
}

/* ---- a certificate --------------------------------------------------------------*/

gnutls_certificate_credentials_t tunnel_identity(void)
{
    gnutls_certificate_credentials_t out = NULL;
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t crt = NULL;
    int rc = GNUTLS_E_INTERNAL_ERROR;

    if (cert_generate_key(&key) == ERR_OK &&
        cert_generate(NULL, key, &crt) == ERR_OK)
        rc = gnutls_certificate_allocate_credentials(&out);
    if (rc == 0)
        rc = gnutls_certificate_set_x509_key(out, &crt, 1, key);
    if (rc != 0 && out != NULL) {
        gnutls_certificate_free_credentials(out);
        out = NULL;
    }
    gnutls_x509_crt_deinit(crt);
    gnutls_x509_privkey_deinit(key);
    return out;
}
