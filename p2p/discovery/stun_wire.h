/* The binding request of STUN (RFC 8489) and its response, for IPv4 and without authentication.
 *
 * Thread: any; no state. */
#pragma once

#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"

#define STUN_ID_LEN 12

/* A request has no attributes, so this header is its whole datagram. Numbers are big-endian. */
struct stun_header {
    uint16_t type;
    uint16_t len; /* bytes of the attributes */
    uint32_t cookie;
    uint8_t id[STUN_ID_LEN];
};

/* `id` must be random, because it alone authenticates the response. */
struct stun_header stun_request(const uint8_t id[static STUN_ID_LEN]);

/* Read from untrusted bytes the address at which the server saw `request`.
 *   ERR_NOT_FOUND  the datagram is not a response to this request
 *   ERR_REFUSED    it is an error response
 *   ERR_PROTO      it is malformed, or has no IPv4 address that another host could dial */
ERR_RESULT enum err stun_read_response(struct slice datagram,
                                       const struct stun_header *request,
                                       struct addr *out);
