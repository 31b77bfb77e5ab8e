/* The body of an upload as a delta against a base on the node (p2p/delta).
 *
 *     delta_body_open -> delta_body_find_base -> delta_body_request ... -> delta_body_close
 *
 * Thread: that of the connection. */
#pragma once

#include "cli/client/api.h"
#include "delta/encoder.h"

/* Below this size, the additional requests cost more than they can save. */
#define DELTA_MIN (UINT64_C(4) << 20)

struct infile;

struct delta_body {
    struct delta_encoder *encoder;
    struct base_index *base; /* NULL: the body is only compressed */
    struct infile *file;     /* NULL: the source is a stream */
    uint64_t allocated;      /* bytes of the content that are not zeros */
    char type[160];          /* Content-Type */
};

/* `file` is borrowed, and its progress bar shows the saving. ERR_NOMEM */
ERR_RESULT enum err delta_body_open(struct delta_body *d,
                                    const struct delta_source *source,
                                    struct infile *file, uint64_t allocated);

/* Adds the saving to the summary if `is_stored`. */
void delta_body_close(struct delta_body *d, bool is_stored);

/* Replace the base with the one that the node lists at `path`, unless the file has nothing in common
 * with it. This changes the position of the file. Returns false if the node has not responded. */
bool delta_body_find_base(struct cli *c, struct delta_body *d,
                          const struct path *path);

/* Continue without a base. */
void delta_body_drop_base(struct delta_body *d);

/* Begin a body of at most `max_bytes` at the position of the source. The node reserves `allocated`
 * bytes for the rest of the content. */
struct http_request delta_body_request(struct delta_body *d, uint64_t allocated,
                                       uint64_t max_bytes);
