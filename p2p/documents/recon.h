/* The core of a sync: what to answer to a peer's message, so that both nodes
 * get the same entries (docs/internals/protocol.md, "Documents").
 *
 *     recon_begin                          the dialling side's first message
 *     recon_item, recon_value ..., recon_item_end, recon_compare
 *                                          take in a message, part by part
 *     recon_answer until done, recon_take  the answer; without parts: the end
 *
 * The size of an answer is limited. Of ranges that do not fit the peer gets the
 * sum, notices the difference and asks again. So a document of any size syncs
 * in many messages of about max_answer bytes, with iroh too.
 *
 * No store, clock or stream: entries are reached through struct recon_set.
 * Thread: one at a time; each call takes a few milliseconds. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "documents/document_wire.h"
#include "store/doc.h"

struct recon;

/* The entries of the document, as in store/doc.h. */
struct recon_set {
    enum err (*sum)(void *at, const struct doc_span *span, struct doc_sum *out);
    enum err (*places)(void *at, const struct doc_span *span,
                       const uint64_t *pos, size_t len, struct buf *out,
                       size_t *lens);
    enum err (*walk)(void *at, const struct doc_span *span, doc_walk_fn *fn,
                     void *arg);
    enum err (*put)(void *at, const struct doc_entry *e, struct doc_put *out);
    enum err (*has_content)(void *at, const struct doc_entry *e, bool *out);
    void *at;
};

struct recon_config {
    struct node_id doc;
    size_t split;      /* 2..RECON_SPLIT_MAX: parts that a range is cut into */
    size_t max_items;  /* 1 or more: a range with so few entries is sent */
    size_t max_answer; /* bytes, roughly */
};
#define RECON_SPLIT_MAX 256

/* ERR_NOMEM, ERR_INVALID: a value is out of its range. */
ERR_RESULT enum err recon_new(const struct recon_config *cfg,
                              struct recon **out);
void recon_free(struct recon *r); /* may be NULL */

/* Errors of the following functions are ERR_NOMEM and those of the set. They
 * end the sync. */

/* Make the first message, for recon_take(). */
ERR_RESULT enum err recon_begin(struct recon *r, const struct recon_set *set);

/* An item: values of this range follow, or none. They may lie outside the
 * range. */
ERR_RESULT enum err recon_item(struct recon *r, const struct recon_set *set,
                               const struct id_range *range, bool has_values);
/* Store an entry that has passed entry_check(). */
ERR_RESULT enum err recon_value(struct recon *r, const struct recon_set *set,
                                const struct doc_entry *e, struct doc_put *out);
ERR_RESULT enum err recon_item_end(struct recon *r, bool have_local);
/* The peer's sum of a range, to be compared when all values are stored. */
ERR_RESULT enum err recon_compare(struct recon *r, const struct id_range *range,
                                  const struct hash *sum);

/* Continue the answer; to be called until *is_done. */
ERR_RESULT enum err recon_answer(struct recon *r, const struct recon_set *set,
                                 bool *is_done);

/* The finished message, which the caller owns. */
void recon_take(struct recon *r, struct frame *out);

/* Forget the message that was taken in: it has been answered otherwise. */
void recon_drop(struct recon *r);

/* Is there no entry in the range? Needs no struct recon. */
ERR_RESULT enum err recon_is_empty(const struct recon_set *set,
                                   const struct node_id *doc,
                                   const struct id_range *range, bool *out);

/* Entries that went into messages so far. */
uint64_t recon_sent(const struct recon *r);
