/* The thread of one connection by HTTPS: it connects or answers, then passes bytes between TLS
 * and a socket. Inside of tunnels.h.
 *
 * Thread: its own one, but for what is said otherwise. */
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
    size_t direct_len; /* the first ones, tried at once; the rest in turn */
    int accepted;      /* TCP; -1: this node connects */
    gnutls_certificate_credentials_t
        identity;          /* borrowed; of an accepted one */
    int socket;            /* for the bytes */
    atomic_bool must_end;  /* set by the loop */
    char proxy_error[160]; /* set before `opened`; "": no proxy has failed */
};

/* `opened` is told once whether there is a connection, before any byte passes. Returns at the
 * end of either side, and closes neither. */
void tunnel_run(struct tunnel_io *t, void (*opened)(bool is_open, void *arg),
                void *arg);

/* A certificate that lives as long as the process. NULL: it cannot be made. Any thread. */
gnutls_certificate_credentials_t tunnel_identity(void);
