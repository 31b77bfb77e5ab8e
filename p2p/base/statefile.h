/* The small text files in which a node keeps its state:
 *
 *     MAGIC VERSION
 *     one record on each further line
 *
 * This module reads the file and checks the header. The owner of a format parses
 * and prints its records, and writes the file with buf_save().
 *
 * Thread: any that may block. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

struct statefile {
    const char *magic;
    unsigned version; /* the latest that this program can read */
    /* Parses one line, which has no newline and may be modified. Returns
     * ERR_CORRUPT if the line is malformed. */
    enum err (*parse_line)(char *line, void *arg);
    bool needs_final_newline; /* otherwise the file counts as truncated */
    /* If not 0, the owner appends to a file of at least this many bytes. An incomplete last line
     * beyond that size is left by a crash, and is ignored. */
    size_t appends_from;
    bool skips_damage; /* read past damaged lines, then return ERR_CORRUPT */
};

/* Pass each record of the file to `parse_line`, stopping at the first error. The
 * text is wiped from memory afterwards. On failure `em` names the file.
 *   ERR_NOT_FOUND  the file does not exist; `em` is unchanged
 *   ERR_NEWER      the file has a later version
 *   ERR_CORRUPT    the header or a line is malformed
 * Other errors come from the file system or from `parse_line`. */
ERR_RESULT enum err statefile_read(const struct statefile *format,
                                   const char *path, void *arg,
                                   struct errmsg *em);

/* Append the header line, with the latest version. */
ERR_RESULT enum err statefile_header(const struct statefile *format,
                                     struct buf *out);
