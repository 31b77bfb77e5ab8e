/* Dynamic DNS: publishes the TXT records at _iroh.<id>.<domain> that iroh nodes
 * look up. The update (RFC 2136) is signed with a shared key (RFC 8945).
 *
 * Thread: any. */
#pragma once

#include <stddef.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/id.h"

struct dns_key {
    char name[256];
    char algorithm[64]; /* "hmac-sha256" */
    char secret[256];   /* base64 */
};

/* Read a key file in the format of tsig-keygen. Returns ERR_INVALID or a file
 * system error. */
ERR_RESULT enum err dns_key_read(const char *path, struct dns_key *out,
                                 struct errmsg *em);

struct dns_update {
    struct addr server;
    const char *domain;
    const struct dns_key *key; /* NULL: not signed */
    struct node_id id;
    const struct addr *addrs;
    size_t len;
};

/* Blocks for at most a few seconds. ERR_TIMEOUT, ERR_REFUSED, ERR_INVALID */
ERR_RESULT enum err dns_update_send(const struct dns_update *u,
                                    struct errmsg *em);
