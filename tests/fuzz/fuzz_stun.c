/* links: firn_discovery */
/* Any bytes as the response to a STUN request whose id is zero. An accepted address is an IPv4
 * address that may be published, and a request with another id accepts nothing. */
#include <assert.h>

#include "discovery/stun_wire.h"
#include "discovery/txt.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct stun_header request = stun_request((uint8_t[STUN_ID_LEN]){0});
    struct slice datagram = {data, len};
    struct addr a;
    enum err e = stun_read_response(datagram, &request, &a);

    if (e != ERR_OK)
        return 0;
    assert(!addr_is_v6(&a) && txt_may_tell(&a));
    request.id[STUN_ID_LEN - 1] = 1;
    e = stun_read_response(datagram, &request, &a);
    assert(e == ERR_NOT_FOUND);
    return 0;
}
