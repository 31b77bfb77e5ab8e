/* Gives each top-level folder of a collection with several top-level entries a collection of its
 * own. If a collection has `disk.qcow2` and `photos/`, the node can then resolve `photos` alone.
 * Such a part belongs to its parent like a file: it is not listed, and is deleted with the parent. */
#pragma once

#include <stddef.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "formats/manifest.h"
#include "store/store.h"

#define COLLECTION_PARTS_MAX 64 /* further folders get no part */

struct collection_parts;

/* [any] Begin an add with this content. The caller aborts `*out` after an error. */
ERR_RESULT enum err collection_begin_blob(struct store *s, const void *bytes,
                                          size_t len, struct store_add **out);

/* [any] The same for the metadata of these entries, which is a cached file until its collection owns
 * it. */
ERR_RESULT enum err
collection_begin_metadata(struct store *s, const struct manifest_entry *entries,
                          size_t len, struct hash *hash,
                          struct store_add **out);

/* [any but the loop] Write the blobs of the parts without finishing them. `files` has the hashes of
 * the files among `entries`. The caller frees `*out`, also after an error. */
ERR_RESULT enum err collection_parts_new(struct store *s,
                                         const struct manifest_entry *entries,
                                         size_t len, const struct hash *files,
                                         struct collection_parts **out);

/* [loop] Store the parts as children of `parent`. `done` may run inside the call. */
void collection_parts_add(struct collection_parts *parts,
                          const struct hash *parent, store_done_fn *done,
                          void *arg);

/* [any] May be NULL. */
void collection_parts_free(struct collection_parts *parts);
