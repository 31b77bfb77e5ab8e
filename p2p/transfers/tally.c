#include "transfers/tally.h"

#include <assert.h>

#include "blobs/traffic.h"
#include "transfers/transfer_int.h"

void tally_wire(struct transfers *ts, struct sources *all, uint64_t bytes)
{
    all->tally.wire += bytes;
    ts->stats.bytes_wire += bytes;
}

void tally_site(struct transfers *ts, enum peer_site from, uint64_t bytes)
{
    if (from == PEER_SITE_OTHER)
        ts->stats.bytes_cross_site += bytes;
}

static uint64_t fresh_share(const struct tally_content *c, uint64_t part)
{
    if (c->fresh == c->bytes)
        return part;
    return (uint64_t)((unsigned __int128)part * c->fresh / c->bytes);
}

void tally_content(struct transfers *ts, struct sources *all, size_t source,
                   const struct tally_content *c)
{
    struct transfer_source *info = &all->at[source]->info;
    uint64_t zeros = fresh_share(c, c->zeros);
    uint64_t supplied = fresh_share(c, c->supplied);
    uint64_t compression = fresh_share(c, c->compression);
    uint64_t fetched = c->fresh - supplied;
    uint64_t sent = fetched - zeros - compression;

    assert(c->fresh <= c->bytes);
    assert(c->zeros + c->supplied + c->compression <= c->bytes);
    all->tally.zeros += zeros;
    all->tally.to_copied += supplied;
    all->tally.compression += compression;
    info->bytes += fetched;
    ts->stats.bytes_rx += fetched;
    ts->stats.bytes_copied += supplied;
    ts->stats.bytes_zeros += zeros;
    ts->stats.bytes_compression += compression;
    /* Rates describe the network, so that they can be compared with speed limits. */
    info->sent_bytes += sent;
    traffic_add(ts->traffic, &info->peer, sent, 0);
}

void tally_copy(struct transfers *ts, struct sources *all, size_t source,
                uint64_t bytes, uint64_t zeros)
{
    struct tally_content c = {.bytes = zeros, .fresh = zeros, .zeros = zeros};

    assert(zeros <= bytes);
    if (zeros > 0 && source < all->len) {
        tally_content(ts, all, source, &c);
        all->tally.to_copied -= zeros;
        bytes -= zeros;
    }
    ts->stats.bytes_copied += bytes;
}
