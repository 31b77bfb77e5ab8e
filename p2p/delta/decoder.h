/* Restores content from a delta, which is untrusted, in pieces of bounded cost.
 *
 * Thread: one at a time, and not the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define DELTA_PIECE_MAX ((size_t)256 << 10) /* bytes, unless they are a hole */

struct delta_base;
struct delta_decoder;

struct delta_piece {
    const uint8_t *bytes; /* NULL: a hole */
    uint64_t len;         /* may be 0 */
};

/* On success, the decoder takes over the blobs of `base`, which may be NULL. With `is_hashed`, the
 * delta must end with the hash of its content, and no piece is a hole. ERR_NOMEM */
ERR_RESULT enum err delta_decoder_new(struct delta_base *base, bool is_hashed,
                                      struct delta_decoder **out);
void delta_decoder_free(struct delta_decoder *d); /* may be NULL */

/* Produce the next piece, and advance `in`, which must not be empty. The piece is valid until the next
 * call, and may point into `in`. All content is produced before the last byte of the delta is
 * consumed. After an error, the decoder can only be freed. Errors as of blob_read(), and
 *   ERR_PROTO     the delta is malformed
 *   ERR_MISMATCH  the content does not have the hash at the end */
ERR_RESULT enum err delta_decode(struct delta_decoder *d, struct slice *in,
                                 struct delta_piece *out);

bool delta_decoder_has_ended(const struct delta_decoder *d);
