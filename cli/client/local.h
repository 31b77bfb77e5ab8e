/* A request on the Unix socket of a node, whose response carries a file descriptor. libcurl
 * cannot receive descriptors, so this file speaks HTTP itself.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

/* GET `path` from the node at `socket_path`, and return the descriptor, which the caller
 * closes. If `body` is not NULL, it receives the JSON of the response, or NULL.
 *
 * Returns -1 after any failure, because the caller can always do without the descriptor. */
int local_get_descriptor(const char *socket_path, const char *path,
                         json_t **body);
