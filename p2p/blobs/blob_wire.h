/* The formats of `/iroh-bytes/4`: requests, and answers to Observe.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/ranges.h"
#include "blobs/demand.h"
#include "blobs/item_wire.h"
#include "crypto/hash.h"

/* ---- RangeSpecSeq -------------------------------------------------------*/

/* RangeSpecSeq: which chunks of which blobs of a request.
 *
 *     varint count, then count pairs (varint delta, RangeSpec): after delta
 *     more positions this RangeSpec applies, until the next pair or the end.
 *
 * In memory: steps at rising positions, each with the set that applies from
 * there on. Before the first step nothing is selected. */
struct range_step {
    uint64_t position;
    struct ranges set;
};

struct range_seq {
    struct range_step *at; /* rising positions; `len` of them */
    size_t len;
    size_t cap;
};

void range_seq_init(struct range_seq *s); /* selects nothing */
void range_seq_clear(struct range_seq *s);

/* Read one into an initialised, empty sequence.
 *   ERR_PARSE      cut short, wrong, or positions pass 64 bits
 *   ERR_TOO_LARGE  more than SEQ_MAX_PAIRS
 *   ERR_NOMEM
 * On an error `s` may be half full; clear it. */
ERR_RESULT enum err range_seq_read(struct cursor *c, struct range_seq *s);

/* Append it, without steps that change nothing. */
ERR_RESULT enum err range_seq_write(struct buf *b, const struct range_seq *s);

/* From `position` on (not below the last step) `set` applies; copied.
 * ERR_NOMEM */
ERR_RESULT enum err range_seq_add(struct range_seq *s, uint64_t position,
                                  const struct ranges *set);

/* The first position >= *position that selects anything: true with *position
 * moved there and *set borrowed; false when there is none. */
bool range_seq_next(const struct range_seq *s, uint64_t *position,
                    const struct ranges **set);

/* Is only position 0 selected? Then the root need not be a hash sequence. */
bool range_seq_is_root_only(const struct range_seq *s);

/* ---- requests -----------------------------------------------------------*/

/* A request is all that its sender writes to a stream.
 *
 *     0  Get       hash, RangeSpecSeq
 *     1  Observe   hash, RangeSpec, and optionally a byte of OBSERVE_WANTS_*
 *     8  Push      varint length, (hash, RangeSpecSeq), data: refused here
 *     9  GetMany   varint count, count hashes, RangeSpecSeq
 *    16  Encoded   options (item_wire.h), then a Get or a GetMany; not in iroh
 *    18  Demand    hash, struct demand; not in iroh
 *
 * Other bytes after a request are ignored, as in iroh. Own requests are Gets of
 * whole groups, open-ended where the end is wanted. */
enum request_kind {
    REQUEST_GET = 0,
    REQUEST_OBSERVE = 1,
    REQUEST_PUSH = 8,
    REQUEST_GET_MANY = 9,
    REQUEST_ENCODED = 16, /* never the `kind` of a struct request */
    REQUEST_DEMAND = 18
};

/* Not in iroh. With the second flag, a child of the sequence takes the place of a group. */
#define OBSERVE_WANTS_PENDING 1
#define OBSERVE_WANTS_CHILDREN 2

struct request {
    enum request_kind kind;
    struct hash hash;     /* GET, OBSERVE, DEMAND */
    struct range_seq seq; /* GET: position 0 is the root, k child k - 1;
                              GET_MANY: position k is hash k */
    struct hash *hashes;  /* GET_MANY; owned */
    size_t hashes_len;
    bool wants_pending;   /* OBSERVE */
    bool wants_children;  /* OBSERVE, DEMAND */
    struct demand demand; /* DEMAND; owned */
    bool is_encoded;
    struct encoding encoding; /* if `is_encoded` */
};

/* Read a request. On ERR_OK clear it with request_clear().
 *   ERR_PARSE        damaged, or cut short
 *   ERR_TOO_LARGE    more ranges than SEQ_MAX_PAIRS, SPEC_MAX_WIDTHS
 *   ERR_UNSUPPORTED  Push, or a kind not known
 *   ERR_NOMEM */
ERR_RESULT enum err request_read(const uint8_t *bytes, size_t len,
                                 struct request *out);
void request_clear(struct request *r);

/* Append a Get. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err request_write_get(struct buf *b, const struct hash *h,
                                      const struct range_seq *seq);

/* Append a Get of these chunks of the root, without its children. Errors as
 * above. */
ERR_RESULT enum err request_write_root(struct buf *b, const struct hash *h,
                                       const struct ranges *chunks);

/* Append an Observe of everything. */
ERR_RESULT enum err request_write_observe(struct buf *b, const struct hash *h);

/* Append a GetMany; the hashes must be sorted, each once. */
ERR_RESULT enum err request_write_get_many(struct buf *b,
                                           const struct hash *hashes,
                                           size_t len,
                                           const struct range_seq *seq);

/* ---- RangeSpec ----------------------------------------------------------*/

/* Which chunks of one blob.
 *
 *     varint count, then count varints: widths. From chunk 0, "off", each
 *     width moves on and toggles; the last state applies to all later chunks.
 *
 * In memory it is a set of chunk numbers (base/ranges.h). */

/* Read one; `out` must be initialised and empty. What begins at the very last
 * number is lowered to BAO_LAST_CHUNK, which asks for the same.
 *   ERR_PARSE      cut short, not a varint, or the widths pass 64 bits
 *   ERR_TOO_LARGE  more than SPEC_MAX_WIDTHS
 *   ERR_NOMEM */
ERR_RESULT enum err range_spec_read(struct cursor *c, struct ranges *out);

/* Append one. BAO_LAST_CHUNK without end is written as iroh writes it.
 *   ERR_TOO_LARGE, ERR_NOMEM  from the buffer */
ERR_RESULT enum err range_spec_write(struct buf *b, const struct ranges *set);

/* ---- an item of the answer to Observe -----------------------------------*/

/* What the answering side holds.
 *
 *     varint length, then: varint size (0: unknown), varint count, count
 *     varints: boundaries, absolute chunk numbers, rising; and optionally two
 *     RangeSpecs of groups: struct pending_groups
 *
 * A set with the last chunk in it is without end; so the size is proven if and
 * only if the set is without end and the size is not 0 (or the blob is empty).
 */
#define OBSERVE_ITEM_MAX (1u << 20) /* bytes of one item that is read */

/* The groups that a node has requested from outside its site, and not yet received. Each item
 * replaces both sets. A zeroed struct is empty. */
struct pending_groups {
    bool
        is_active; /* the node fetches for its site; if not, the item has no sets */
    struct ranges bulk;
    struct ranges reads; /* for short reads, so they arrive soon */
};

void pending_groups_clear(struct pending_groups *p);

/* Append an item. `pending` may be NULL. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err observe_item_write(struct buf *b, uint64_t size,
                                       const struct ranges *chunks,
                                       const struct pending_groups *pending);

/* Read the next item into an initialised, empty set. `pending` is NULL or empty, and stays empty
 * if the item has no pending groups.
 *   ERR_AGAIN      not all of it is there; the cursor has not moved
 *   ERR_PARSE      damaged
 *   ERR_TOO_LARGE  above OBSERVE_ITEM_MAX or SPEC_MAX_WIDTHS
 *   ERR_NOMEM */
ERR_RESULT enum err observe_item_read(struct cursor *c, uint64_t *size,
                                      struct ranges *chunks,
                                      struct pending_groups *pending);
