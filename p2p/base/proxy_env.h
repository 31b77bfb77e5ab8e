/* The proxy variables of the environment, as libcurl reads them, so that an error
 * can name a failing proxy instead of the node behind it.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"

/* The name of the variable that holds the proxy for this scheme; NULL: none is set. */
const char *proxy_env_variable(bool is_https);

/* Details of a failed request. */
struct proxy_evidence {
    bool is_https;       /* the scheme of the URL */
    uint16_t url_port;   /* the port of the URL */
    struct addr dialled; /* the last TCP destination; port 0: none */
    bool is_unresolved;  /* the name of the proxy has no address */
    long status;         /* the proxy's HTTP status; 0: it sent none */
    const char *error;   /* libcurl's error message */
};

/* The name of the variable whose proxy the request used; NULL: it used none, for
 * example because of no_proxy. */
const char *proxy_env_used(const struct proxy_evidence *e);

/* Describes the failure, without the credentials that the variable may contain.
 * False: no proxy was used, or it has connected to the URL; `out` is unchanged. */
bool proxy_env_explain(const struct proxy_evidence *e, char *out, size_t size);
