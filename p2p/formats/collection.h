/* The names of a collection: the metadata blob that is the first child of its
 * hash sequence.
 *
 *     13 bytes "CollectionV0.", varint count, count times: varint length, name
 *
 * That is all iroh writes and reads; it ignores what follows. There Firn keeps
 * what such a list cannot say about a folder:
 *
 *     10 bytes "FirnTree1.", then records until the end:
 *     varint kind, varint length of the rest, the rest:
 *       1  mode of a file:  varint index of its name, varint permission bits
 *       2  path of a file that is not UTF-8: varint index of its name, path
 *       3  folder:          varint permission bits, path
 *       4  symbolic link:   varint length of the path, path, target
 *       5  modification time: varint index of the entry, zigzag varint seconds
 *          since 1970, varint nanoseconds. Folders and links are counted after the
 *          files, and their own record comes first
 *       6  skipped by the sender: path. A mirror keeps what it has there
 *
 * Other kinds are skipped. A file without a mode has 0644; a folder is listed
 * when it is empty, has a time, or its bits are not 0755.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "formats/manifest.h"

/* All bytes lie in what was parsed; the arrays are owned. */
struct collection {
    struct slice *names; /* of the files, as iroh has them: UTF-8 */
    size_t files;        /* names; file i is child i + 1 of the sequence */

    /* The files in the order of their names, then folders and links. Their
     * faults are set: names are kept as they are, whatever they say. */
    struct manifest_entry *entries;
    size_t len;

    struct slice *skipped; /* unchecked paths */
    size_t skipped_len;
};

/* `children` is the number of hashes in the sequence, the metadata's included;
 * a collection has one name less. Allocates 96 bytes for each name, folder and
 * link, however short they are.
 *   ERR_PARSE  not the metadata of a collection with so many children, a name
 *              that is not UTF-8, or damaged records
 *   ERR_NOMEM */
ERR_RESULT enum err collection_parse(const uint8_t *bytes, size_t len,
                                     uint64_t children, struct collection *out);
void collection_clear(struct collection *c);

/* Append the metadata of these entries, which manifest_check() has seen. The
 * order of the files among them is the order of the children. A file whose path
 * is not UTF-8 gets a name with "%E9" for each byte that is none.
 *   ERR_INVALID              an entry has a fault
 *   ERR_TOO_LARGE, ERR_NOMEM
 * On failure `b` holds a part. */
ERR_RESULT enum err collection_write(struct buf *b,
                                     const struct manifest_entry *entries,
                                     size_t len);
