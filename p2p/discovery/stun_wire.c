#include "discovery/stun_wire.h"

#include <string.h>

#include "discovery/txt.h"

#define COOKIE UINT32_C(0x2112a442)
#define BINDING_REQUEST 0x0001
#define BINDING_SUCCESS 0x0101
#define BINDING_ERROR 0x0111
#define XOR_MAPPED_ADDRESS 0x0020
#define FAMILY_IPV4 1

_Static_assert(sizeof(struct stun_header) == 20, "no padding");

struct stun_header stun_request(const uint8_t id[static STUN_ID_LEN])
{
    struct stun_header h = {.type = htons(BINDING_REQUEST),
                            .cookie = htonl(COOKIE)};

    memcpy(h.id, id, sizeof h.id);
    return h;
}

static enum err read_mapped_address(struct slice value, struct addr *out)
{
    struct addr a = {.in = {.sin_family = AF_INET}};
    struct {
        uint8_t reserved, family;
        uint16_t port;
        uint32_t ip;
    } masked;

    if (value.len != sizeof masked)
        return ERR_PROTO;
    memcpy(&masked, value.ptr, sizeof masked);
    a.in.sin_port = masked.port ^ htons(COOKIE >> 16);
    a.in.sin_addr.s_addr = masked.ip ^ htonl(COOKIE);
    if (masked.family != FAMILY_IPV4 || !txt_may_tell(&a))
        return ERR_PROTO;
    *out = a;
    return ERR_OK;
}

/* Each attribute is padded to a multiple of four bytes. */
static bool take_attribute(struct cursor *c, uint16_t *type,
                           struct slice *value)
{
    struct slice padding;
    uint16_t head[2];

    if (!cursor_bytes(c, head, sizeof head))
        return false;
    *type = ntohs(head[0]);
    return cursor_slice(c, ntohs(head[1]), value) &&
           cursor_slice(c, (4 - value->len % 4) % 4, &padding);
}

enum err stun_read_response(struct slice datagram,
                            const struct stun_header *request, struct addr *out)
{
    struct stun_header h;
    struct slice value;
    struct cursor c;
    uint16_t type;

    cursor_init(&c, datagram.ptr, datagram.len);
    if (!cursor_bytes(&c, &h, sizeof h) || h.cookie != request->cookie ||
        memcmp(h.id, request->id, sizeof h.id) != 0)
        return ERR_NOT_FOUND;
    if (ntohs(h.type) == BINDING_ERROR)
        return ERR_REFUSED;
    if (ntohs(h.type) != BINDING_SUCCESS || ntohs(h.len) != cursor_left(&c))
        return ERR_PROTO;
    while (take_attribute(&c, &type, &value))
        if (type == XOR_MAPPED_ADDRESS)
            return read_mapped_address(value, out);
    return ERR_PROTO;
}
