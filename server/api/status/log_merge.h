/* Merges the logs of several nodes into one page, without I/O.
 *
 * The owner sends the query of log_merge_query() to each source, and passes the response to
 * log_merge_add(), until the source needs no further query. It may give up on a source at any time.
 *
 * The page is sorted by time, and keeps the order of each node's lines. It always has all matching
 * lines of a source with numbers in (low, high], and no others. These bounds become the cursors of
 * the adjacent pages, so paging neither skips nor repeats a line.
 *
 * Thread: any; one at a time. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "server/api/status/log_cursor.h"
#include "server/node/line_file.h"

/* The most lines in one query, and the size of a response in which every byte is escaped. */
#define LOG_MERGE_BATCH 160
#define LOG_MERGE_RESPONSE_MAX (4u << 20)

struct log_source {
    struct node_id id;
    const char *name; /* borrowed; valid UTF-8 */
    /* ---- private ---- */
    bool has_bounds, has_response, is_exhausted, is_cut;
    uint64_t low, high;
    size_t lines_read;
    uint64_t sort_ms; /* of the line that was read last */
};

/* The owner sets the fields above the line, and zeroes the others. */
struct log_merge {
    size_t limit; /* lines of the page; at least 1 */
    /* Start at the end of each log. `start` must then lead backwards, and have no entries. */
    bool is_at_end;
    /* With `is_at_end`: the page has the oldest of each node's latest `tail` lines. 0: it has the
     * latest lines of all. */
    size_t tail;
    struct log_cursor start;
    struct log_source *sources; /* borrowed; sorted by id */
    size_t sources_len;
    /* ---- */
    struct merged_line *lines;
    size_t len;
    bool is_lost; /* a source no longer has lines of the page */
};

/* ERR_NOMEM */
ERR_RESULT enum err log_merge_init(struct log_merge *m);
void log_merge_clear(struct log_merge *m);

/* A request for the first `limit` lines of a walk, as GET /logs of one node accepts it. */
struct log_query {
    struct line_range range;
    size_t limit;
};

/* Get the next query. Returns false if the page needs no further line of the source. */
bool log_merge_query(const struct log_merge *m, const struct log_source *s,
                     struct log_query *out);

/* Add the response to `q`, which is untrusted and may be NULL.
 *   ERR_PROTO  the response is malformed; nothing has changed
 *   ERR_NOMEM  the merge can only be cleared */
ERR_RESULT enum err log_merge_add(struct log_merge *m, struct log_source *s,
                                  const struct log_query *q,
                                  const json_t *response);

/* The members `items`, `lost`, `next`, `previous_cursor` and `next_cursor` of the response.
 * `*has_newer` is set if later lines were left out. NULL: out of memory. */
json_t *log_merge_finish(struct log_merge *m, uint64_t now_ms, bool *has_newer);
