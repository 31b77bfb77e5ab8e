/* The rule that decides which hosts the node may request a URL from.
 *
 * The list of allowed hosts is separated by commas or spaces. Each entry may end in a port:
 *
 *     mirror.example.org   this name, at any address
 *     *.example.org, *     these names, but not at a protected address
 *     192.0.2.7, [::1]:80  this address
 *     10.0.0.0/8           these addresses
 *
 * Protected addresses lead to services that trust the node's machine: loopback,
 * link-local, unspecified, multicast, and the node's own.
 *
 * Thread: any; pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"

struct host_policy {
    const char *allowed_hosts; /* import.allowed_hosts; NULL: none */
    bool is_listed_only;       /* refuse every host that is not in the list */
    /* Ends the refusal of a protected address; NULL: refer to import.allowed_hosts. */
    const char *advice;
};

/* Validate a list. ERR_PARSE: `em` names the first invalid entry. */
ERR_RESULT enum err host_list_check(const char *list, struct errmsg *em);

struct host_target {
    const char *host; /* of the URL: a name, or an address without brackets */
    uint16_t port;
    const struct addr *addr; /* that `host` resolved to; NULL: not known yet */
    const struct addr *own;  /* the addresses of the node */
    size_t own_len;
};

/* ERR_ACCESS: the request must not be sent; `em` has the reason. */
ERR_RESULT enum err host_rule_check(const struct host_policy *policy,
                                    const struct host_target *target,
                                    struct errmsg *em);

/* Does `no_proxy`, the value of that environment variable, exempt this host? */
bool host_bypasses_proxy(const char *no_proxy, const char *host);
