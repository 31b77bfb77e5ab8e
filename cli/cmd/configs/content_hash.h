/* Computes what a signature covers, so that neither a publisher nor a follower relies on its node.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "trust/statement.h"

struct file_list;

/* The hash of the collection that a node makes of these entries, which may be in any order. It
 * covers their paths, kinds, modes, times, link targets and file hashes.
 *   ERR_PARSE  the hash of a file is malformed
 *   ERR_INVALID, ERR_NOMEM  as for collection_write() */
ERR_RESULT enum err content_hash(const struct file_list *list,
                                 struct hash *out);

/* Rebuild the statement of `revision`, a response of the node. Missing fields stay zero. */
struct statement revision_statement(const char *name, const json_t *revision);
