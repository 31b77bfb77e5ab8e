/* Collects the shipped lines of a node from its log holders.
 *
 * The search asks this node and then the members in the order of log_holders_rank(), a few at a
 * time, until two of them have lines. Former holders rank high too, so their lines are included.
 *
 * Thread: the loop. Any thread may use the result. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/logs/log_wire.h"

#define COLLECT_PARALLEL 6
#define COLLECT_HOLDERS_MAX (COLLECT_PARALLEL + 1)

struct log_exchanges;
struct node;

struct shipped_line {
    uint64_t id;
    struct slice text; /* without the newline */
};

struct shipped_lines {
    struct node_id id;        /* of the sender */
    char name[LOG_TEXT_SIZE]; /* as the sender reported it */
    bool is_ambiguous;        /* `other` has the name too */
    struct node_id other;
    struct node_id holders[COLLECT_HOLDERS_MAX];
    size_t holders_len;
    struct buf bytes; /* private, as all that follow */
    struct shipped_line *sorted;
    size_t len;
};

/* Search for the node `id`. If `id` is NULL, `name` is its name or a prefix of its id, and all
 * members may be asked. `done` runs once, from the loop, and owns the result, which may have no
 * holder. ERR_NOMEM, ERR_CLOSED */
typedef void collect_fn(struct shipped_lines *result, void *arg);
ERR_RESULT enum err collect_start(struct node *n, struct log_exchanges *xs,
                                  enum log_kind kind, const struct node_id *id,
                                  const char *name, collect_fn *done,
                                  void *arg);

/* Sort the lines and remove duplicates. Call this once before a walk, and not on the loop.
 * ERR_NOMEM */
ERR_RESULT enum err shipped_sort(struct shipped_lines *l);

/* As line_file_walk(). */
void shipped_walk(const struct shipped_lines *l, struct line_range range,
                  line_fn *fn, void *arg);

void shipped_free(struct shipped_lines *l); /* may be NULL */
