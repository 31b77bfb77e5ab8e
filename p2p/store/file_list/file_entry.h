/* An entry of the list of files: the latest write or deletion of one name.
 *
 * Members exchange entries in the encoding of file_entry_write(), which docs/internals/protocol.md
 * specifies. A sequence of entries is the concatenation of their encodings.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "formats/manifest.h"

#define FILE_NAME_MAX 1000 /* bytes */
#define FILE_NAME_SIZE (FILE_NAME_MAX + 1)
#define FILE_ENTRY_MAX 1400 /* bytes of one encoded entry */

/* A member stores no entry whose version is further ahead of its clock, in microseconds. */
#define FILE_DRIFT_US UINT64_C(600000000)

/* A version below this one is not a time, but the rank of an import: this number minus the time of the
 * import in milliseconds. An import thus loses against every write, and against earlier imports. */
#define FILE_IMPORTS_END (UINT64_C(1) << 43)

/* The numbers are stored and sent. */
enum file_entry_kind { FILE_DELETED = 0, FILE_PLAIN = 1, FILE_FOLDER = 2 };

struct file_entry {
    /* Orders the entries of a name. It is the time of the write in microseconds since 1970, but
     * always above the version that the write has replaced. At most INT64_MAX / 2. */
    uint64_t version;
    enum file_entry_kind kind;
    struct node_id writer;
    uint64_t time_ms; /* the writer's wall clock, for display */
    /* In a tombstone, the remaining fields are zero, except for `name`. */
    struct hash hash; /* of the blob, or of the collection */
    uint64_t size;    /* bytes; of a folder, the sum of its files */
    bool has_mode;
    unsigned mode; /* permission bits, at most 0777 */
    struct manifest_time mtime;
    /* What `firn get` calls the file; "": the last segment of `name`. */
    char file_name[MANIFEST_PART_MAX + 1];
    char name[FILE_NAME_SIZE]; /* any bytes; see file_name_fault() */
};

/* Returns NULL for a valid name. Otherwise, the result completes the sentence "The name ...". */
const char *file_name_fault(struct slice name);

/* Is `path` below `folder`, as "a/b/c" is below "a" and "a/b"? */
bool file_name_is_below(const char *path, const char *folder);

/* Append an entry. ERR_NOMEM, ERR_TOO_LARGE: nothing is appended. */
ERR_RESULT enum err file_entry_write(const struct file_entry *e,
                                     struct buf *out);

/* Read and validate the next entry. Returns false at the end of the cursor, and also for a malformed
 * entry, which sets c->failed. */
bool file_entry_read(struct cursor *c, struct file_entry *out);

/* The hash of the entry's encoding. */
void file_entry_mark(const struct file_entry *e, struct hash *out);

/* Order two entries of one name. The result is negative if `a` is older, and 0 only if they are equal. */
int file_entry_compare(const struct file_entry *a, const struct file_entry *b);

/* Do both entries need the same content on a disk? False if one is a tombstone. */
bool file_entry_has_same_content(const struct file_entry *a,
                                 const struct file_entry *b);
