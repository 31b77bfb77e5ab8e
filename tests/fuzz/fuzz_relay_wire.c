/* links: firn_relay */
/* What a peer sends to get a way, and what it answers. What is read must be written alike. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "relay/relay_int.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct node_id hops[RELAY_MAX_HOPS];
    struct relay_request rq;
    enum relay_answer a;
    size_t used, hops_len;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    if (relay_read_request(data, len, &rq, &used) == ERR_OK && used > 0) {
        enum err e = relay_put_request(&b, &rq);

        assert(e == ERR_OK && b.len == used && memcmp(b.ptr, data, used) == 0);
    }
    b.len = 0;
    if (relay_read_response(data, len, &a, hops, &hops_len, &used) == ERR_OK &&
        used > 0) {
        enum err e = relay_put_response(&b, a, hops, hops_len);

        assert(e == ERR_OK && b.len == used && memcmp(b.ptr, data, used) == 0);
    }
    buf_clear(&b);
    return 0;
}
