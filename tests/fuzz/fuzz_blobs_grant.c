/* links: firn_blobs */
#include <stdlib.h>

#include "blobs/demand.h"
#include "quic/endpoint.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* A peer must not be able to name a relayed path of this node. */
static void check_addrs(const struct grant *g, const struct grant *again,
                        size_t i)
{
    if (g->addrs[i].len > GRANT_MAX_ADDRS ||
        again->addrs[i].len != g->addrs[i].len)
        abort();
    for (size_t k = 0; k < g->addrs[i].len; k++)
        if (quic_detour_kind(&g->addrs[i].at[k]) != QUIC_NO_DETOUR ||
            !addr_equal(&again->addrs[i].at[k], &g->addrs[i].at[k]))
            abort();
}

/* Whatever is accepted as a grant is the same when written and read again. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct grant g = {0}, again = {0};
    struct cursor c;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    cursor_init(&c, bytes, len);
    if (grant_read(&c, &g) == ERR_OK) {
        if (grant_write(&b, &g) != ERR_OK)
            abort();
        cursor_init(&c, b.ptr, b.len);
        if (grant_read(&c, &again) != ERR_OK ||
            again.peers_len != g.peers_len ||
            !ranges_equal(&again.units, &g.units))
            abort();
        for (size_t i = 0; i < g.peers_len; i++)
            check_addrs(&g, &again, i);
    }
    ranges_clear(&g.units);
    ranges_clear(&again.units);
    buf_clear(&b);
    return 0;
}
