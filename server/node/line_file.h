/* A bounded file of numbered lines, as the audit log, the node's log and held logs use it.
 *
 * Each line is a JSON object that begins with `{"id":N`, and N increases. When the file PATH has
 * half of the allowed size, it replaces PATH.old. Readers skip lines of any other form, which a
 * power failure may leave.
 *
 * Thread: any that may block. The owner serializes the calls on one struct line_file. A walk needs
 * no lock, and may run during an append. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define LINE_FILE_LINE_MAX 12288 /* bytes of a line, with its newline */
#define LINE_FILE_OLD ".old"

/* The owner only reads these fields. */
struct line_file {
    char path[PATH_MAX];
    int fd;           /* -1: not open */
    uint64_t size;    /* of PATH, without PATH.old */
    uint64_t last_id; /* when the file was opened; 0: it had no line */
};

/* Open `dir`/`name`, and remove an incomplete last line. The first append creates a missing file.
 * After an error, `f` is still usable, and each append tries to open the file again. */
ERR_RESULT enum err line_file_open(struct line_file *f, const char *dir,
                                   const char *name);
void line_file_close(struct line_file *f);

/* Append complete lines, all or none. They have reached the kernel on return. `max_bytes` limits
 * both files together, provided that `len` is at most half of it. */
ERR_RESULT enum err line_file_append(struct line_file *f, uint64_t max_bytes,
                                     const void *lines, size_t len);

/* Delete files until the rest has at most `max_bytes`; for a limit that was lowered. */
void line_file_shrink(struct line_file *f, uint64_t max_bytes);

/* The id of a line without its newline, from 1 to INT64_MAX; 0 if the line is malformed. */
uint64_t line_id(struct slice line);

/* Take the next line from `in`, without its newline. False: `in` has no further newline. */
bool line_next(struct slice *in, struct slice *out);

/* The lines that a walk visits, and their order. */
struct line_range {
    /* True: oldest first, above `id`. False: newest first, below `id`. */
    bool is_forward;
    uint64_t id;
};
#define LINES_NEWEST_FIRST ((struct line_range){.id = UINT64_MAX})

static inline bool line_is_in(struct line_range r, uint64_t id)
{
    return id != 0 && (r.is_forward ? id > r.id : id < r.id);
}

/* Call `fn` for each line in the range until it returns false. The line has no newline and no NUL
 * terminator. A missing file counts as empty. ERR_IO, ERR_NOMEM, ERR_ACCESS */
typedef bool line_fn(uint64_t id, struct slice line, void *arg);
ERR_RESULT enum err line_file_walk(const char *path, struct line_range range,
                                   line_fn *fn, void *arg);

/* A line_fn that stores the id of the first line in the uint64_t at `arg`, and ends the walk. */
line_fn line_store_id;
