/* Receipts: which values of non-members this node has received for a document
 * (documents/receipts.h).
 *
 * A receipt is a row of `meta`, and is deleted with its blob.
 *
 * Thread: the store thread, within a step. All functions return errors of the database. */
#pragma once

#include "store/doc.h"

/* Does nothing if the blob has no row. A download that is complete has a partial row until its flush
 * has ended. */
ERR_RESULT enum err doc_add_receipt(struct db *db, int64_t doc,
                                    const struct node_id *author,
                                    const struct hash *h);

/* May be called from a doc_walk_fn. */
ERR_RESULT enum err doc_has_receipt(struct db *db, int64_t doc,
                                    const struct node_id *author,
                                    const struct hash *h, bool *out);

/* Delete the blob's receipts, for all documents and authors. */
ERR_RESULT enum err doc_delete_receipts(struct db *db, const struct hash *h);
