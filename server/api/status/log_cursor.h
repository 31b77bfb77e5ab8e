/* A position in the logs of all nodes, and a direction.
 *
 * The cursor has one line number for each node: the lines up to that number are before the
 * position. A single time is insufficient, because a node whose clock is behind, or that returns from
 * an outage, adds lines before it.
 *
 * Encoding, in base64: a byte for the direction; `base` as a varint; for each node the first bytes
 * of its id, and the difference to `base` as a zigzag varint. 300 nodes need at most 4,500
 * characters.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"

#define LOG_CURSOR_KEY_LEN 4
#define LOG_CURSOR_NODES_MAX 1024
/* The highest line number: Unix milliseconds in the year 6429. */
#define LOG_NUMBER_MAX (((uint64_t)1 << 47) - 1)

struct log_cursor {
    bool is_forward;
    uint64_t base; /* the number of every node without an entry */
    size_t len;
    struct log_cursor_entry {
        uint8_t key[LOG_CURSOR_KEY_LEN];
        uint64_t number;
    } at[LOG_CURSOR_NODES_MAX];
};

/* Returns false if the string is malformed. */
bool log_cursor_parse(const char *text, struct log_cursor *out);

/* The caller frees the string. NULL: out of memory. */
char *log_cursor_format(const struct log_cursor *c);

/* Append an entry. `key` is the start of an id. ERR_TOO_LARGE */
ERR_RESULT enum err log_cursor_add(struct log_cursor *c, const uint8_t *key,
                                   uint64_t number);

/* Remove the first entry of the node, and return its number. Nodes whose ids start alike keep
 * their own numbers if they are added and taken in the same order. */
uint64_t log_cursor_take(struct log_cursor *c, const struct node_id *id);
