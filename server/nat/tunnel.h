/* The thread of one HTTPS tunnel. It connects or accepts, then forwards bytes
 * between TLS and a local socket. Private to tunnels.c.
 *
 * Thread: the tunnel's own, unless noted. */
#pragma once

#include <gnutls/gnutls.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#define TUNNEL_URLS 9
#define TUNNEL_URL_SIZE 300

struct tunnel_io {
    char urls[TUNNEL_URLS][TUNNEL_URL_SIZE]; /* "https://…" */
    size_t urls_len;
    /* the first direct_len URLs are dialled in parallel, the rest one by one */
    size_t direct_len;
    int accepted; /* the accepted TCP socket, or -1 for an outgoing tunnel */
    gnutls_certificate_credentials_t
        identity; /* borrowed; used when accepting */
    int socket;   /* the local socket that bytes are forwarded to and from */
    atomic_bool must_end; /* set by the loop */
    /* set before `opened` is called; "" if no proxy failed */
    char proxy_error[160];
};

/* Calls `opened` once with the result of connecting, before any byte is
 * forwarded. Returns when either side of the tunnel closes. Does not close `socket` or
 * `accepted`. */
void tunnel_run(struct tunnel_io *t, void (*opened)(bool is_open, void *arg),
                void *arg);

/* Generate credentials with a self-signed certificate. The caller frees the credentials. Returns
 * NULL on failure. Thread: any. */
gnutls_certificate_credentials_t tunnel_identity(void);
