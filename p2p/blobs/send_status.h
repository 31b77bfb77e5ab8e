/* Status: a requester asks a provider what limits its responses on this connection
 * (docs/internals/protocol.md, "Status"). This file has the format and the request; send_meter.h has
 * the provider's measurement.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "limits/limits.h"

struct conn;
struct stream;

#define SEND_STATUS_REQUEST 17 /* the only byte of the request */
#define SEND_STATUS_MAX 64     /* bytes of a response */
#define SEND_STATUS_PPM 1000000

/* The numeric values are part of the protocol. */
enum send_cause {
    SEND_UNKNOWN,
    SEND_LIMIT,
    SEND_LINK,
    SEND_DISK,
    SEND_QUEUE, /* the requests wait until the provider has served others */
    SEND_CAUSES
};

struct send_status {
    enum send_cause cause;
    struct limit_binding limit; /* SEND_LIMIT only */
    uint32_t loss_ppm;          /* lost packets per million */
};

/* Append a response. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err send_status_write(struct buf *b,
                                      const struct send_status *s);

/* A cause or a scope of a later version is read as SEND_UNKNOWN. ERR_PARSE */
ERR_RESULT enum err send_status_read(const uint8_t *bytes, size_t len,
                                     struct send_status *out);

/* Repeated requests to one provider. A zeroed struct is idle. */
struct status_query {
    struct send_status latest;
    uint64_t latest_ms;    /* when it arrived, on clock_mono_ms(); 0: never */
    struct stream *stream; /* private from here on; NULL: no request is open */
    uint8_t bytes[SEND_STATUS_MAX];
    size_t len;
};

/* Send a request, unless one is open or the peer has no encoded stream. A failure is not
 * reported: `latest` only becomes older. */
void status_query_send(struct status_query *q, struct conn *c);

/* End the open request, and forget `latest`. */
void status_query_clear(struct status_query *q);
