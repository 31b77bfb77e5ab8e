/* The dump: a copy of the keys that can be read without libraft, such as the file "state".
 *
 *     base     a hash of the rest of the base; u64 index; the bytes of kv_save()
 *     record   u64 index; varint length; commands, each after a varint length; u64 revision;
 *              a hash; an 8-byte mark
 *
 * Any number of records follow the base. Each has the commands that were applied since its
 * predecessor, and the log index and revision that they led to. Its hash also covers the predecessor's
 * hash. Integers are little-endian. store/backup.c reads the last revision.
 *
 * A file is only extended or atomically replaced. A crash or a concurrent copy can therefore truncate
 * only the last record, which a reader ignores.
 *
 *     dump_note_command() ... -> dump_prepare() -> dump_write() -> dump_finish()
 *
 * Thread: one at a time, but dump_write() may run beside dump_note_command() and
 * dump_request_rewrite(). */
#pragma once

#include "crypto/hash.h"
#include "raft/kv.h"

/* A smaller base gets no records, because rewriting it costs little more. */
#define DUMP_BASE_BYTES_MIN (16u << 10)
/* A file is rewritten before its records outgrow the base, or exceed one of these limits. The
 * first bounds the time of loading, and the second the time for which deleted values remain. */
#define DUMP_COMMANDS_MAX 50000
#define DUMP_AGE_MAX_MS (UINT64_C(86400) * 1000)

/* The writer of one file. Its first write replaces the file. */
struct dump_writer {
    struct buf commands; /* for the next record */
    bool needs_rewrite;  /* if so, `commands` is empty */
    size_t commands_len; /* noted since the base */
    uint64_t base_ms;    /* when the base was prepared */
    /* Both include the prepared write. */
    size_t base_bytes, file_bytes;
    struct buf prepared;
    struct hash last_hash; /* in the file; belongs to dump_write() */
};

void dump_init(struct dump_writer *d);
void dump_clear(struct dump_writer *d);

/* Call this for each applied command that kv_read_command() accepts. The command is copied. */
void dump_note_command(struct dump_writer *d, struct slice command);
/* Make the next write replace the file. Required if the keys have changed without a command. */
void dump_request_rewrite(struct dump_writer *d);

/* Is a write due even without further commands? `now_ms` is monotonic. */
bool dump_is_expired(const struct dump_writer *d, uint64_t now_ms);

/* Encode the next write. `index` is that of the last log entry in `kv`. ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err dump_prepare(struct dump_writer *d, const struct kv *kv,
                                 uint64_t index, uint64_t now_ms);
/* Write and flush what was prepared. Blocks. After an error, the file still has its earlier keys.
 * Errors of base/io.h, and ERR_CONFLICT if another program has changed the file's size. */
ERR_RESULT enum err dump_write(struct dump_writer *d, const char *path);
/* `status` is the result of dump_write(). */
void dump_finish(struct dump_writer *d, enum err status);

struct dump_position {
    uint64_t index, revision;
    size_t bytes; /* of the base and the valid records */
};

/* Decode a file up to its first invalid record, and replace the keys in `kv`, which may be NULL.
 * After an error, the keys are unspecified.
 *   ERR_MISMATCH            the file is damaged
 *   ERR_NEWER, ERR_CORRUPT  the base has the right hash, but this version cannot decode it
 *   ERR_NOMEM */
ERR_RESULT enum err dump_decode(struct slice file, struct kv *kv,
                                struct dump_position *out);
/* The same for a path. Blocks, and logs damage. The caller frees `*keys`; `keys` may be NULL. A
 * missing or damaged file has no keys, and its position is zero. */
ERR_RESULT enum err dump_read(const char *path, struct kv **keys,
                              struct dump_position *out);
/* Check the hashes of a file. Blocks. A truncated last record is no damage.
 *   ERR_MISMATCH  the file is damaged
 * The other errors are those of the file system. */
ERR_RESULT enum err dump_check(const char *path);
