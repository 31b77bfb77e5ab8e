/* Receives file descriptors from clients of the Unix socket.
 *
 * libmicrohttpd discards descriptors that arrive with a request. A client therefore gets a
 * channel, which is one end of a socket pair, and sends its descriptor through that:
 *
 *     request on the Unix socket   descriptors_open(): the client gets a channel and its id
 *     upload that names the id     descriptors_take(), descriptors_receive()
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"

struct descriptors;

ERR_RESULT enum err descriptors_new(struct descriptors **out); /* ERR_NOMEM */
void descriptors_free(struct descriptors *d);                  /* may be NULL */

/* Create a channel. The caller sends *client_end to the client and closes it. The id is
 * secret, and is between 1 and INT64_MAX.
 *   ERR_LIMIT  too many channels are unused, or no descriptor is left */
ERR_RESULT enum err descriptors_open(struct descriptors *d, uint64_t *id,
                                     int *client_end);

/* Returns the node's end of a channel, which the caller closes; -1 if the id is unknown.
 * Each channel can be taken once. */
int descriptors_take(struct descriptors *d, uint64_t id);

/* Close the channels that were not taken in time. The owner calls this every second. */
void descriptors_sweep(struct descriptors *d);

/* Returns the descriptor that the client has sent, if it is a regular file on `device`;
 * otherwise -1. The call never waits for the file system of another descriptor. */
int descriptors_receive(int channel, dev_t device);
