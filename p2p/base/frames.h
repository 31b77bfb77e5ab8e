/* Frames on a socket.
 *
 * A frame is the length of its content (4 bytes, little-endian), its type (1 byte) and its
 * content. All frames of one turn of the loop go out with one system call.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

struct frames;
struct loop;

/* Called for each received frame. The content is borrowed. The callback may
 * call frames_free(). */
typedef void frame_fn(uint8_t type, struct slice content, void *arg);
/* The other end has closed the socket or exceeded the size limit. No callback
 * follows; the owner must call frames_free(). */
typedef void frames_lost_fn(void *arg);

/* Takes ownership of `fd`, even on failure. `max` limits the content of a frame
 * in both directions, in bytes. ERR_NOMEM, ERR_INVALID */
ERR_RESULT enum err frames_new(struct loop *loop, int fd, uint32_t max,
                               frame_fn *got, frames_lost_fn *lost, void *arg,
                               struct frames **out);
void frames_free(struct frames *f); /* may be NULL */
/* Send as many of the queued bytes as the socket accepts without blocking. */
void frames_try_flush(struct frames *f);

/* Copies the content. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err frames_send(struct frames *f, uint8_t type,
                                struct slice head, struct slice content);

/* The number of bytes that are queued but not yet sent. */
size_t frames_unsent(const struct frames *f);

/* Block until everything is sent, before shutting down. Returns false if the
 * other end has closed the socket. */
bool frames_flush(struct frames *f);
