/* An http or https URL, parsed by libcurl, so that the host that is checked is the host that
 * libcurl connects to. No message repeats the URL.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define URL_SIZE 8192 /* bytes of the longest URL, with its NUL */

struct url {
    char text[URL_SIZE];     /* without credentials and fragment */
    char redacted[URL_SIZE]; /* also without the query */
    char path[URL_SIZE];     /* decoded; begins with '/' */
    char host[256];          /* ASCII, without brackets */
    uint16_t port;
    bool is_https;
    bool has_login;
    char user[URL_SIZE], password[URL_SIZE]; /* decoded */
};

/* `base` is NULL, or the URL that `text` may be relative to; its credentials are not
 * inherited. `out` must differ from `base`.
 *   ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err url_parse(const char *text, const struct url *base,
                              struct url *out, struct errmsg *em);

/* Identifies the resource to which a validator belongs. URLs that differ only in the
 * parameters of a signature, such as X-Amz-Date or sig, have the same id. An id has 63 bits, and is never 0. */
uint64_t url_resource_id(const struct url *url);

/* May the credentials for `from` be sent to `to`? Host, port and scheme must be equal,
 * except for the step from port 80 to https on port 443. */
bool url_shares_login(const struct url *from, const struct url *to);
