/* Opening the current value of a key.
 *
 * A write can replace the entry after its lookup, and every node then deletes the old value. A value
 * therefore counts as missing only if a second lookup finds the same entry.
 *
 * Thread: the loop. */
#pragma once

#include "documents/read.h"

struct blob;

/* On ERR_OK, `b` is complete and is the callee's reference; otherwise it is NULL. `item` has no key and
 * is borrowed. If it is NULL, `e` is an error of doc_get(), otherwise of doc_fetch() or store_get(). */
typedef void doc_value_fn(enum err e, const struct doc_item *item,
                          struct blob *b, void *arg);

/* `key` and `author` are as for doc_get(), and are copied. A value that is not local is fetched for up to
 * `timeout_ms`; with 0 the result is ERR_TIMEOUT. `done` runs inside the call only with ERR_NOMEM. */
void doc_open_value(struct doc *doc, struct slice key,
                    const struct node_id *author, uint64_t timeout_ms,
                    doc_value_fn *done, void *arg);
