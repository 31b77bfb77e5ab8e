/* A request body that waits in a file until it is verified. The file has no name, so it never
 * survives the process. Its unread bytes count against the limits of the store.
 *
 * Thread: any but the loop; one at a time. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

struct body_spool;
struct store;

/* Create the file in the folder `dir`. ERR_NOMEM, and the errors of open() */
ERR_RESULT enum err body_spool_new(struct store *store, const char *dir,
                                   struct body_spool **out);
void body_spool_free(struct body_spool *s); /* may be NULL */

/* ERR_NO_SPACE, ERR_TOO_LARGE, ERR_IO */
ERR_RESULT enum err body_spool_write(struct body_spool *s, const void *bytes,
                                     size_t len);

/* Get the first bytes that are not consumed yet; none at the end. They are valid until the next
 * call. ERR_IO */
ERR_RESULT enum err body_spool_peek(struct body_spool *s, struct slice *out);

/* Drop the first `len` bytes of the latest body_spool_peek(), and release their space. */
void body_spool_consume(struct body_spool *s, size_t len);
