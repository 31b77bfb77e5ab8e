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
 * `was_value` is set if the blob was recently a value of such a document.
 *
 * If the access rule lets any peer sync, a peer that has named the document is treated as holding
 * the document's ticket. Otherwise a document's ticket grants access only to values that members
 * wrote, because a non-member could write an entry with the hash of any blob. */
ERR_RESULT enum err value_access_describe(struct node *n,
                                          const struct node_id *peer,
                                          const struct hash *h,
                                          struct acl_object *blob,
                                          bool *was_value);
