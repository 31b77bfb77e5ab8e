/* Pack files: writing, reading and removing them.
 *
 *     blobs/packs/<id>.pack  records (record.h); never changed once sealed
 *     blobs/packs/<id>.new   empty marker: the pack may not be committed yet
 *
 *     pack_append() ... -> pack_seal() -> the rows are committed -> pack_settle()
 *
 * The marker tells the pack of an interrupted batch, which is removed at the next start,
 * from a pack whose rows were lost with the database, which is adopted.
 *
 * A location names a record. It is stored in blobs.content, and is negative, which tells
 * it from the id of inline content.
 *
 * Thread: any but the loop; the functions on names and locations: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct store;

#define PACK_DIR "packs"                  /* in blobs/ */
#define PACK_MAX_BYTES ((size_t)16 << 20) /* of a file */
#define PACK_MAX_RECORDS 1024 /* follows from the least size of a record */

/* The location of the record at `offset`, and the two parts of a location. */
int64_t pack_location(uint64_t id, size_t offset);
uint64_t pack_id_of(int64_t location);
size_t pack_offset_of(int64_t location);

enum pack_file_kind { PACK_RECORDS, PACK_MARKER };

/* "packs/<10 hex>.pack" with the NUL; relative to blobs/. */
#define PACK_NAME_SIZE 24
void pack_name(uint64_t id, enum pack_file_kind kind,
               char out[static PACK_NAME_SIZE]);

/* Parse what pack_name() made, without the directory. */
bool pack_name_parse(const char *base, uint64_t *id, enum pack_file_kind *kind);

/* A pack that is being written. It begins zeroed. */
struct pack_writer {
    uint64_t id;  /* 0: no file was created */
    size_t bytes; /* written */
    int fd;
    bool is_open;
};

struct pack_input {
    const struct hash *hash;
    const void *bytes;
    size_t size;
    int64_t *location; /* receives that of the record */
};

#define PACK_INPUTS_MAX 128

/* Write 1 to PACK_INPUTS_MAX records with one system call. They must fit into
 * PACK_MAX_BYTES. The first call creates the files.
 * ERR_NO_SPACE, ERR_IO, ... */
ERR_RESULT enum err pack_append(struct store *s, struct pack_writer *w,
                                const struct pack_input *inputs, size_t len);

/* Flush the pack, if there is one, and its name. Errors as of store_flush(). */
ERR_RESULT enum err pack_seal(struct store *s, struct pack_writer *w);

/* End a writer in any state, and zero it. A pack that was not committed is removed. */
void pack_settle(struct store *s, struct pack_writer *w, bool is_committed);

/* Remove one file. A file that does not exist is no error. */
ERR_RESULT enum err pack_unlink(struct store *s, uint64_t id,
                                enum pack_file_kind kind);

/* Flush blobs/packs/, if it exists. Errors as of store_flush(). */
ERR_RESULT enum err pack_flush_dir(struct store *s);

/* Read the first PACK_MAX_BYTES of a pack, and flush it. Unreadable parts become zeros.
 * The caller frees `*out`. */
ERR_RESULT enum err pack_read_all(struct store *s, uint64_t id, uint8_t **out,
                                  size_t *len);

/* Read and verify a blob. `*out` has the content and then its hash tree; the caller frees
 * it.
 *   ERR_CORRUPT  the pack is missing, or the record is unreadable or wrong
 *   ERR_NOMEM, ERR_LIMIT, ERR_ACCESS */
ERR_RESULT enum err pack_load(struct store *s, int64_t location,
                              const struct hash *h, uint64_t size,
                              uint8_t **out);
/* The same, and sets `*is_unreadable` if ERR_CORRUPT is due to a read error, which may pass. */
ERR_RESULT enum err pack_load_record(struct store *s, int64_t location,
                                     const struct hash *h, uint64_t size,
                                     uint8_t **out, bool *is_unreadable);

/* The same without the bytes. */
ERR_RESULT enum err pack_check(struct store *s, int64_t location,
                               const struct hash *h, uint64_t size);

/* Hash the content of a record in the open pack `fd`, which need not belong to a store.
 *   ERR_MISMATCH  no record has this size, or the pack ends too early
 *   ERR_IO, ERR_NOMEM */
ERR_RESULT enum err pack_hash_record(int fd, int64_t location, uint64_t size,
                                     struct hash *out);

/* Keeps the latest pack open for the next read. It starts zeroed. */
struct pack_reader {
    uint64_t id; /* 0: none is open */
    int fd;
};

/* Read the content of a record, without verifying it. Returns false after any failure. */
bool pack_read(struct store *s, struct pack_reader *r, int64_t location,
               uint8_t *out, size_t size);
void pack_reader_close(struct pack_reader *r);

/* Does a backup or a snapshot share the blocks of the pack, by a hard link or a reflink?
 * Removing it then frees no space. */
bool pack_is_shared(struct store *s, uint64_t id);

/* Drop the pack from the page cache, so that the next read comes from the disk. */
void pack_evict(struct store *s, int64_t location);
