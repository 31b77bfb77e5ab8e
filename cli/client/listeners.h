/* The URLs at which programs on a node's machine can reach its HTTP listeners.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Choose a loopback URL, without a final slash, from `node`, a response of GET /node. Returns false
 * if the node listens on neither a loopback address nor a wildcard. */
bool listeners_find_loopback(const json_t *node, char *out, size_t size);

/* The same, but otherwise choose any other address. Returns false if the node has no TCP listener. */
bool listeners_find_any(const json_t *node, char *out, size_t size);
