/* Which values of guests this node may serve to other non-members.
 *
 * A guest can write an entry with the hash of any blob, including a private one of this node or of
 * another member. Its value is therefore served only with a receipt (store/doc_receipts.h), which
 * records that the bytes came from outside the cluster, for this document. A receipt names the
 * author, so that a later guest cannot revive a deleted value by writing its hash.
 *
 *     the value came with its entry, or from non-members alone --> receipt
 *     it was local already, or came from a member --> request to the neighbours
 *         a member confirms that it serves the value --> receipt
 *         a non-member confirms --> it sends the value again, if that is small --> receipt
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/map.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "documents/auxiliary.h"

struct doc;

struct receipts {
    struct buf unwritten; /* struct value_receipt */
    bool is_writing;
    struct map requests; /* hash -> struct receipt_request: not confirmed yet */
    struct buf unanswered; /* hashes that neighbours have requested */
};

void receipts_init(struct receipts *r);
void receipts_clear(struct receipts *r);

/* Add the author of an entry to the `guests` of its value, unless it needs no receipt. */
void receipts_note_author(const struct doc *doc, const struct node_id *author,
                          struct author_list *guests);
bool receipts_are_needed(const struct doc *doc, const struct node_id *author);

/* Record receipts, and then announce the value. After a failure, the next scan of the value index
 * requests them. */
void receipts_add(struct doc *doc, const struct hash *h,
                  const struct author_list *guests);

/* Ask the neighbours to confirm a local value that has no receipt. */
void receipts_request(struct doc *doc, const struct hash *h, uint64_t size,
                      const struct node_id *author);
/* Call this for a new neighbour. */
void receipts_repeat_requests(struct doc *doc);
/* Call this periodically. */
void receipts_drop_requests(struct receipts *r);

/* A neighbour has sent LIVE_CONFIRM_REQUEST or LIVE_CONFIRMED. */
void receipts_answer(struct doc *doc, const struct hash *h);
void receipts_confirm(struct doc *doc, const struct hash *h,
                      const struct node_id *from);

/* Continue delayed work. True: call it again soon. */
bool receipts_poll(struct doc *doc);
