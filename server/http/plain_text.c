/* GnuTLS reads a connection through one of three functions:
 *
 *     pull_first --a TLS record--> pull_tls
 *     pull_first --a capital letter: respond--> pull_rest
 *
 * Their argument is the session, whose pointer for sending still holds the descriptor. */
#include "server/http/plain_text.h"

#include <gnutls/gnutls.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define ADVICE                                                                 \
    "This port requires TLS. Replace http:// with https:// in the address."
#define PROBLEM_TYPE "application/problem+json"
#define PROBLEM                                                                \
    "{\"type\":\"urn:firn:problem:bad_request\",\"title\":\"The request is "   \
    "not encrypted\","                                                         \
    "\"status\":400,\"code\":\"bad_request\",\"detail\":\"" ADVICE "\"}"

#define PIECE_BYTES 4096
#define DISCARD_PIECES 64

static int socket_of(gnutls_session_t session)
{
    int unused, fd;

    gnutls_transport_get_int2(session, &unused, &fd);
    return fd;
}

static ssize_t pull_tls(gnutls_transport_ptr_t session, void *out, size_t cap)
{
    return recv(socket_of(session), out, cap, 0);
}

/* Closing a socket that has unread bytes resets the connection, and the client would lose the
 * response. The bytes are therefore discarded until the client closes, or clients_sweep() ends
 * the connection. */
static ssize_t pull_rest(gnutls_transport_ptr_t session, void *out, size_t cap)
{
    char piece[PIECE_BYTES];

    for (int i = 0; i < DISCARD_PIECES; i++) {
        ssize_t len = recv(socket_of(session), piece, sizeof piece, 0);

        if (len <= 0)
            return len;
    }
    return 0;
}

static void send_advice(int fd, bool as_problem)
{
    const char *body = as_problem ? PROBLEM "\n" : ADVICE "\n";
    char text[512];
    int len = snprintf(text, sizeof text,
                       "HTTP/1.1 400 Bad Request\r\nContent-Type: %s\r\n"
                       "Content-Length: %zu\r\nConnection: close\r\n\r\n%s",
                       as_problem ? PROBLEM_TYPE : "text/plain; charset=utf-8",
                       strlen(body), body);

    (void)!send(fd, text, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
    shutdown(fd, SHUT_WR);
}

static ssize_t pull_first(gnutls_transport_ptr_t session, void *out, size_t cap)
{
    char head[PIECE_BYTES];
    ssize_t len = recv(socket_of(session), head, sizeof head, MSG_PEEK);

    if (len <= 0)
        return len;
    if (head[0] < 'A' || head[0] > 'Z') {
        gnutls_transport_set_pull_function(session, pull_tls);
        return pull_tls(session, out, cap);
    }
    send_advice(socket_of(session), memmem(head, (size_t)len, PROBLEM_TYPE,
                                           strlen(PROBLEM_TYPE)) != NULL);
    gnutls_transport_set_pull_function(session, pull_rest);
    return pull_rest(session, out, cap);
}

/* GnuTLS requires this function beside a custom pull function. It must not block the thread. */
static int has_input(gnutls_transport_ptr_t session, unsigned timeout_ms)
{
    return poll(&(struct pollfd){.fd = socket_of(session), .events = POLLIN}, 1,
                0);
}

void plain_text_detect(struct MHD_Connection *conn)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    gnutls_transport_ptr_t unused, for_sending;
    gnutls_session_t session;

    if (info == NULL || info->tls_session == NULL)
        return;
    session = info->tls_session;
    gnutls_transport_get_ptr2(session, &unused, &for_sending);
    gnutls_transport_set_ptr2(session, session, for_sending);
    gnutls_transport_set_pull_function(session, pull_first);
    gnutls_transport_set_pull_timeout_function(session, has_input);
}
