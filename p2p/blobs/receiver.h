/* The worker's half of a request: bytes of the answer go in, verified content
 * goes into the store, receipts come out.
 *
 * An answer is a series of parts, one per requested blob, each a size of 8
 * bytes and a verified stream. A part of at most one group is hashed as a whole
 * and returned with its receipt; a larger one is written through its blob. A medium
 * part (see `is_batched`) is decoded like a large one and returned like a small one.
 *
 * Wrong pieces are left out, and right ones after them are kept: a wrong hash
 * hides only what is below it. `lies` counts them, `fault` is the first.
 *
 * A request beyond the end of a blob is answered with the last chunk, which
 * proves the size. It is kept only when it is all of the last group.
 *
 *     HEAD --size, small--> SMALL --checked--> next part
 *     HEAD --size, large--> LARGE --stream complete--> next part
 *     HEAD --size, large, no blob yet--> NEEDS_BLOB --parts[at].blob--> LARGE
 *     HEAD --size, all that was asked lies beyond it--> LARGE, not kept
 *     any --not decodable, or the store failed--> FAULT
 *     last part --> DONE
 *
 * Thread: one at a time; the loop may read it while no worker has it. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"
#include "crypto/bao.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

struct blob;

struct blob_part {
    struct hash hash;
    const struct ranges *chunks; /* asked for: whole groups, without end when
                                    the last is among them, or at least its
                                    last chunk is wanted; borrowed */
    struct blob *blob;           /* NULL: none, or not yet */
    /* All chunks are requested, and the owner stores the part in a batch if it has no
     * blob and at most STORE_BATCH_BLOB_MAX bytes. */
    bool is_batched;
};

enum receipt_kind {
    RECEIPT_GROUPS, /* groups begin..end of the part are held now */
    RECEIPT_SMALL,  /* the part is these bytes; put them into the store */
    RECEIPT_PART    /* the part is complete: all asked for came, and right */
};

struct receipt {
    enum receipt_kind kind;
    size_t part;
    uint64_t begin, end; /* GROUPS */
    uint64_t bytes;      /* of content that this receipt is for */
    /* Disjoint parts of `bytes` that did not travel: zeros, omitted blocks, and the
     * saving of compression. */
    uint64_t zeros, supplied, compression;
    const uint8_t *data; /* SMALL: valid until the receipts are cleared */
    void *owned;         /* to be freed with the receipts; may be NULL */
    uint64_t size;       /* of the blob: PART, SMALL */
    bool size_proven;    /* PART: the last group was among what came */
};

enum receiver_state {
    RECEIVER_HEAD,
    RECEIVER_SMALL,
    RECEIVER_LARGE,
    RECEIVER_NEEDS_BLOB,
    RECEIVER_FAULT,
    RECEIVER_DONE
};

/* The first wrong piece, or a fault of this node. */
struct receiver_fault {
    enum err err;   /* MISMATCH, TOO_LARGE, CONFLICT: of the sender */
    bool is_ours;   /* the store failed, or memory */
    bool is_parent; /* MISMATCH: of a hash, not of content */
    size_t part;
    uint64_t offset; /* MISMATCH: where in the blob */
    uint64_t size;   /* the size that was claimed */
};

struct receiver {
    struct blob_part *parts; /* borrowed */
    size_t parts_len;
    size_t at; /* the part that is being received */
    uint64_t max_size;
    enum receiver_state state;
    uint64_t size;  /* claimed, of this part */
    uint64_t space; /* claimed for this part by ITEM_SPACE; UINT64_MAX: none */
    bool is_beyond; /* this part is not kept, see above */
    size_t head_len;
    uint8_t head[8];
    uint8_t *small; /* bytes of a small part in pieces; or NULL */
    size_t small_len;
    uint8_t *medium;             /* verified bytes of a medium part; or NULL */
    struct bao_decoder *decoder; /* made when first needed */
    struct gather *gather;
    size_t lies;     /* pieces that were wrong */
    uint64_t hidden; /* bytes of content that they hide */
    bool is_spoilt;  /* this part has one */
    /* Groups that failed verification with supplied blocks. They are not lies. */
    struct ranges unmatched;
    struct receipt *receipts;
    size_t receipts_len, receipts_cap;
    struct receiver_fault fault;
};

void receiver_init(struct receiver *r, struct blob_part *parts,
                   size_t parts_len, uint64_t max_size);
void receiver_clear(struct receiver *r);

/* Take bytes until they are used up, or the state is NEEDS_BLOB, FAULT or DONE.
 * Returns how many. */
size_t receiver_feed(struct receiver *r, const uint8_t *bytes, size_t len);

/* Returns false in the states NEEDS_BLOB, FAULT and DONE. */
bool receiver_wants_bytes(const struct receiver *r);

/* From NEEDS_BLOB, when parts[at].blob is set. */
void receiver_resume(struct receiver *r);

/* Free the receipts and the bytes they point to. */
void receiver_forget(struct receiver *r);

/* `least` bytes, rounded so that no group is cut. In and before small parts
 * it is `least`, since their sizes are not known yet. */
uint64_t receiver_whole(const struct receiver *r, uint64_t least);

/* True: no byte of the present part has come. */
bool receiver_is_between(const struct receiver *r);

/* ---- for the encoded stream (item_reader.h) -----------------------------*/

/* Returns true if the stream has reached an inner subtree that an item may replace. One
 * of the two functions below may then be called; a wrong subtree is a FAULT. */
bool receiver_peek(const struct receiver *r, struct bao_subtree *out);

/* The subtree is claimed to be zeros; it has at most ZEROS_MAX_GROUPS groups. */
void receiver_take_zeros(struct receiver *r);

/* The content of a subtree of at most SUBTREE_MAX_GROUPS groups. */
struct subtree_content {
    const uint8_t *data;
    uint64_t zeros, supplied; /* bytes, as in struct receipt */
};
void receiver_take_subtree(struct receiver *r, const struct subtree_content *c);

/* Enter FAULT. ERR_NOMEM counts as a fault of this node, any other as the sender's. */
void receiver_fail(struct receiver *r, enum err e);
