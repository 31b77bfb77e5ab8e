/* One GET or HEAD request with its redirects, or a bare connection, under the rule for hosts.
 *
 * The rule is applied to each URL, and to each address before a socket is opened for it. If
 * the environment names a proxy, the rule is applied to all addresses that the host has on
 * this node; a name that only the proxy can resolve is passed on.
 *
 * Thread: any that may block. The callbacks run in the calling thread. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "server/origin/checksum.h"
#include "server/origin/host_rule.h"

struct url;

/* Strings are "" if the header is absent. */
struct response_head {
    long status; /* 200; after a request for a range also 206 or 416 */
    const char *etag, *content_range, *content_type;
    const char *
        last_modified; /* "" also if it is too recent to be a strong validator */
    int64_t length;    /* of the body; -1: not stated */
    bool
        is_delimited; /* by a length or by chunks, so a truncation is detected */
    bool is_coded;    /* with a content coding that unpack_run() can remove */
    uint64_t resource;  /* the url_resource_id() of the final URL */
    struct addr remote; /* the origin, or the proxy */
};

/* The part of a request that depends on the URL, which a redirect changes. */
struct request_condition {
    uint64_t offset; /* not 0: request the range from here on */
    const char *if_range, *if_none_match; /* may be NULL */
};

struct origin_request {
    const struct url *url;
    const struct host_policy *policy;
    const atomic_bool *must_stop;
    /* Lines "NAME: VALUE\n", which go only where the credentials of `url` may go; or NULL. */
    const char *headers;
    bool is_head;
    bool may_leave_https; /* follow a redirect from https to http */
    /* Runs before each exchange, with the url_resource_id() of its URL. May be NULL. */
    struct request_condition (*get_condition)(void *arg, uint64_t resource);
    /* An error of a callback ends the request, and is returned. `on_head` may be NULL. */
    enum err (*on_head)(void *arg, const struct response_head *head);
    enum err (*on_body)(void *arg, const void *bytes, size_t len);
    void *arg;

    /* The result: Docker-Content-Digest of the response, or "". */
    char content_digest[CHECKSUM_TEXT_SIZE];

    /* Results after an error: */
    long status; /* that was refused; 0: the error has another cause */
    /* WWW-Authenticate of status 401, if it came from where `headers` may go; or "". */
    char challenge[2048];
    uint64_t retry_after_ms; /* that the origin requests; 0: none */
    /* The target of a redirect denies access, so its signature may have expired. */
    bool is_target_denied;
    bool may_have_expired; /* `url` itself has a query, and is denied */
};

/* Another attempt may succeed after the first two errors.
 *   ERR_UNREACHABLE  no response, or a status that reports a temporary failure
 *   ERR_TRUNCATED    the body ended early, or stalled
 *   ERR_EXISTS, ERR_ACCESS, ERR_NOT_FOUND, ERR_REFUSED  as in origin.h
 *   ERR_CANCELLED, ERR_NOMEM */
ERR_RESULT enum err request_run(struct origin_request *r, struct errmsg *em);

/* host_rule_check() for the host of a URL, with the node's current addresses. `addr` may be
 * NULL. ERR_ACCESS; other errors if the addresses cannot be listed. */
ERR_RESULT enum err request_check_host(const struct host_policy *policy,
                                       const struct url *url,
                                       const struct addr *addr,
                                       struct errmsg *em);

/* A connection to the host of a URL, through the same proxy and with the same verified TLS as a
 * request. Once it is open, no function blocks, and another thread may take it over. */
struct origin_stream;

/* `policy` NULL: any host is permitted. The errors are those of request_run(). */
ERR_RESULT enum err origin_stream_open(const struct url *url,
                                       const struct host_policy *policy,
                                       const atomic_bool *must_stop,
                                       struct origin_stream **out,
                                       struct errmsg *em);
void origin_stream_close(struct origin_stream *s);   /* may be NULL */
int origin_stream_fd(const struct origin_stream *s); /* only for polling */

/* Transfer at least one byte. After ERR_AGAIN, the next write must begin with the same bytes.
 * ERR_CLOSED: the connection has ended or failed. */
ERR_RESULT enum err origin_stream_read(struct origin_stream *s, void *out,
                                       size_t cap, size_t *len);
ERR_RESULT enum err origin_stream_write(struct origin_stream *s,
                                        const void *bytes, size_t len,
                                        size_t *written);
