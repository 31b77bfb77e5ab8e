/* The files in which `firn` stores the hashes of local files between runs, each under the stamp that
 * the file had. The caller decides when a stamp may stand for a hash.
 *
 * The files only save time, so no function fails: a missing, damaged or unwritable file has no
 * records. docs/reference/files.md describes their location.
 *
 * Thread: main; any thread may call stamp_table_find() and the functions of a stamp. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"

struct stat;

/* The metadata that changes whenever the content of a file does. Programs cannot set the ctime, so a
 * restored mtime does not hide a change. */
struct file_stamp {
    uint64_t inode, device, size, mtime_ns, ctime_ns;
};

/* The stamp of the file that `st` describes. */
struct file_stamp file_stamp_of(const struct stat *st);

/* False if the file system's times are too coarse, or may not follow the content. */
bool file_stamp_is_reliable(const struct file_stamp *s);

struct stamp_record {
    struct file_stamp stamp;
    struct hash hash;
};

/* The content of one file. A zeroed table is empty. */
struct stamp_table {
    struct stamp_record *records; /* in the order of their stamps */
    size_t len;
    struct hash sum; /* of the records */
};

/* Read the file `name` into an empty table. With `discards`, the file is deleted instead. */
void stamp_table_load(struct stamp_table *t, const struct hash *name,
                      bool discards);
bool stamp_table_find(const struct stamp_table *t, const struct file_stamp *s,
                      struct hash *out);
void stamp_table_clear(struct stamp_table *t);

/* Replace the file `name` by these records, unless `loaded` already had them. The array is sorted,
 * and must have space for one more record. */
void stamp_table_save(const struct stamp_table *loaded, const struct hash *name,
                      struct stamp_record *records, size_t len);
