/* The two files of a resumable upload: ID.json, its record, and ID.data, its content so far.
 *
 * Thread: any that may block. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

#define UPLOAD_ID_SIZE 33 /* 32 hex digits and the NUL */

/* What the client specified. It never changes. The strings are allocated. */
struct upload_spec {
    char id[UPLOAD_ID_SIZE];
    bool is_image;
    uint64_t length; /* bytes */
    char *creator;
    char *query;    /* the parameters, encoded as in a URL */
    char *metadata; /* Upload-Metadata; "": none */
};

struct upload_state {
    uint64_t offset;     /* bytes that are flushed */
    uint64_t expires_ms; /* wall clock */
    /* The machine has not restarted since the record was written, so the bytes of the file
     * after `offset` are valid too. */
    bool is_same_boot;
    bool is_stored; /* the content is the blob `hash`, and ID.data is gone */
    struct hash hash;
    char *
        result; /* JSON, allocated and set once; NULL: the upload is unfinished */
};

void upload_spec_clear(struct upload_spec *spec);

/* `suffix` is ".json" or ".data". */
void upload_file_path(const char *dir, const char *id, const char *suffix,
                      char out[static PATH_MAX]);

/* Replace the record atomically and durably. Creates `dir` if necessary.
 * ERR_NO_SPACE, ERR_IO, ERR_NOMEM */
ERR_RESULT enum err upload_record_write(const char *dir,
                                        const struct upload_spec *spec,
                                        const struct upload_state *state);

/* Parse the text of a record, except for `spec->id`. ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err upload_record_parse(const char *text, size_t len,
                                        struct upload_spec *spec,
                                        struct upload_state *state);

/* Takes over the strings of both arguments. */
typedef void upload_record_fn(struct upload_spec *spec,
                              struct upload_state *state, void *arg);

/* Pass each record in `dir` to `fn`, and delete the files that belong to no valid record. */
void upload_records_load(const char *dir, upload_record_fn *fn, void *arg);

/* The disk space of the data files in `dir`, in bytes. */
uint64_t upload_files_allocated(const char *dir);
