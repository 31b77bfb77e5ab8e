#include "base/proxy_env.h"

#include <stdio.h>
#include <stdlib.h>

/* Checks the variables in the same order as libcurl, which ignores HTTP_PROXY. */
const char *proxy_env_variable(bool is_https)
{
    static const char *const https[] = {"https_proxy", "HTTPS_PROXY",
                                        "all_proxy", "ALL_PROXY", NULL};
    static const char *const http[] = {"http_proxy", "all_proxy", "ALL_PROXY",
                                       NULL};

    for (const char *const *name = is_https ? https : http; *name != NULL;
         name++) {
        const char *value = getenv(*name);

        if (value != NULL && *value != '\0')
            return *name;
    }
    return NULL;
}

/* libcurl reports the use of a proxy only from version 8.7 on. A connection to another
 * port than that of the URL proves it as well. */
const char *proxy_env_used(const struct proxy_evidence *e)
{
    uint16_t port = addr_port(&e->dialled);

    if (e->is_unresolved || e->status != 0 ||
        (port != 0 && port != e->url_port))
        return proxy_env_variable(e->is_https);
    return NULL;
}

bool proxy_env_explain(const struct proxy_evidence *e, char *out, size_t size)
{
    const char *variable = proxy_env_used(e);
    char at[ADDR_TEXT_SIZE];

    if (variable == NULL || e->status / 100 == 2)
        return false;
    addr_format(&e->dialled, at);
    if (e->is_unresolved)
        snprintf(out, size, "the name of the proxy in %s cannot be resolved",
                 variable);
    else if (e->status == 0)
        snprintf(out, size, "the proxy in %s (%s) failed: %s", variable, at,
                 e->error);
    else
        snprintf(out, size, "the proxy in %s (%s) %s (HTTP %ld)", variable, at,
                 e->status == 407  ? "needs a valid login"
                 : e->status < 500 ? "refuses the connection"
                                   : "cannot reach the node",
                 e->status);
    return true;
}
