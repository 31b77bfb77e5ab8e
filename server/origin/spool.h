/* The bytes of a download so far, in a sparse file, and what identifies their version at the
 * origin, in the file PATH.state.
 *
 * The length of the file is the number of valid bytes, unless the machine has restarted. Then
 * only the bytes before the latest spool_save() are trusted.
 *
 * Errors are those of the file system.
 *
 * Thread: one at a time, which may block; others may read `fd`. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define SPOOL_HEADER_SIZE 256

struct spool {
    const char *path; /* borrowed */
    int fd;           /* -1: not open */
    uint64_t len;
    /* The owner sets the following fields, and calls spool_save(). */
    uint64_t total;               /* bytes at the origin; 0: not known */
    char etag[SPOOL_HEADER_SIZE]; /* printable ASCII; "": none */
    char last_modified[SPOOL_HEADER_SIZE]; /* likewise */
    /* The url_resource_id() of the final URL, to which the validators belong; 0: not known. */
    uint64_t resource;
    bool is_coded; /* the response had a content coding */
    /* Which of several files the bytes belong to, such as a layer of an image; "": the only one */
    char part[SPOOL_HEADER_SIZE];
};

/* Open or create. A spool without a valid state is emptied. Call spool_close() also after an
 * error. */
ERR_RESULT enum err spool_open(struct spool *s, const char *path);
void spool_close(struct spool *s);

/* Add bytes at the end. */
ERR_RESULT enum err spool_append(struct spool *s, const void *bytes,
                                 size_t len);

/* Read exactly `len` bytes that were appended. Any thread may call this. */
ERR_RESULT enum err spool_read(const struct spool *s, uint64_t at, void *out,
                               size_t len);

/* Flush the bytes and the state to disk. */
ERR_RESULT enum err spool_save(const struct spool *s);

/* Rename the files, if they exist. */
void spool_move(const char *from, const char *to);

/* Remove the files, if they exist. */
void spool_remove(const char *path);
