/* One page of the log of one node: its filters, and its lines as JSON.
 *
 * Thread: any, unless a function is marked [http]. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/log_ring.h"
#include "server/http/caller.h"
#include "server/node/line_file.h"

struct own_log;
struct shipped_lines;

#define LOG_FILTER_TEXT_MAX 200 /* bytes of the string to search for */

struct log_filter {
    enum log_level level; /* the minimum */
    int subject;          /* enum log_subject; -1: any */
    /* A substring of the line, in any case. */
    char text[LOG_FILTER_TEXT_MAX + 1];
    struct caller reader;
};

/* [http] Read the parameters `level`, `subject` and `text`. False: an error was replied. */
bool read_log_filter(struct call *c, struct log_filter *out);

/* Does the line match, and may the reader see it? */
bool log_filter_passes(const struct log_filter *f, const struct log_entry *e);

/* The first `limit` lines of a walk. The caller sets the fields above the line, and zeroes the
 * others. */
struct log_page {
    struct log_filter filter;
    size_t limit;
    /* ---- */
    bool is_forward;
    json_t *items; /* oldest first; owned by the caller; NULL: out of memory */
    uint64_t next; /* the cursor for the next request */
    bool has_more;
    bool is_lost; /* lines of the range are no longer available */
};

/* Read the lines of `shipped`, or those of `own` if `shipped` is NULL. May block. Returns false if
 * the page would skip lines that could not be read. The newest lines are returned even then,
 * because they may explain the failure of the disk. */
bool log_page_fill(struct log_page *p, const struct own_log *own,
                   const struct shipped_lines *shipped,
                   struct line_range range);
#define LOG_PAGE_UNREADABLE                                                    \
    "the log file cannot be read; only the newest lines are available"

/* Replaces invalid UTF-8 in e->text. NULL: out of memory. */
json_t *json_log_entry(struct log_entry *e);

/* The names of all subjects. NULL: out of memory. */
json_t *json_log_subjects(void);
