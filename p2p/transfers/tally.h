/* The accounting of received bytes. Each function updates the counters of the
 * transfer, of its source and of the node together, so that they agree.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "transfers/transfers.h"

struct sources;
struct transfers;

/* The totals of one transfer, in bytes. */
struct transfer_tally {
    uint64_t wire; /* see struct transfer_info, as for the next two */
    uint64_t zeros;
    uint64_t compression;
    /* Add this to transfer_copied() and subtract it from transfer_fetched(), modulo 2^64.
     * A request counts supplied blocks as fetched, but they are shown as copied. A base
     * copy counts zeros as copied, but they are shown as fetched. */
    uint64_t to_copied;
};

/* Verified content of one response, in bytes. The three savings are disjoint
 * parts of `bytes`. */
struct tally_content {
    uint64_t bytes;
    uint64_t fresh;       /* the part of `bytes` that the store lacked */
    uint64_t zeros;       /* described as zeros instead of sent */
    uint64_t supplied;    /* omitted by the peer and taken from the base */
    uint64_t compression; /* decompressed size minus compressed size */
};

/* Count bytes of any response as they were received: content, hashes, block
 * lists, and bytes that are discarded later. */
void tally_wire(struct transfers *ts, struct sources *all, uint64_t bytes);

/* Count the same bytes by the site of their sender. */
void tally_site(struct transfers *ts, enum peer_site from, uint64_t bytes);

/* Count content from the source at index `source`. Only fresh content counts,
 * so the savings are reduced in proportion if some was a duplicate. */
void tally_content(struct transfers *ts, struct sources *all, size_t source,
                   const struct tally_content *c);

/* Count `bytes` that were taken from the base outside a request. Of these, `zeros`
 * are credited to `source`, whose hash tree described them: they would have cost
 * nothing without the base. */
void tally_copy(struct transfers *ts, struct sources *all, size_t source,
                uint64_t bytes, uint64_t zeros);
