/* Decides which blobs a peer may read because they are values of a document.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "server/node/acl.h"

struct hash;
struct node;
struct node_id;

/* Record in `blob` whether a document refers to the blob. Also record whether the peer has a ticket
 * for the blob through that document. Returns ERR_AGAIN while documents are still being indexed.
 * `was_value` is set if the peer is merely too late or too early for a value of such a document.
 *
 * If the access rule lets any peer sync, a peer that has named the document is treated as holding
 * the document's ticket. Otherwise a ticket grants access only to the current value of each key, and to
 * a guest's value only with a receipt (documents/receipts.h). */
ERR_RESULT enum err value_access_describe(struct node *n,
                                          const struct node_id *peer,
                                          const struct hash *h,
                                          struct acl_object *blob,
                                          bool *was_value);
