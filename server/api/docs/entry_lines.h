#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "documents/write.h"
#include "server/http/problem.h"

/* One line of a batch of entries: a flat JSON object, read strictly and without
 * a tree, for they come by ten thousands.
 *
 *     {"key":"a","value":"text"}             also key_b64, value_b64
 *     {"key":"a","value":[1.50]}             stored as its JSON text
 *     {"key":"a","delete":true}
 *     ... ,"prefix":true
 *
 * Thread: any; no state. */
struct doc_line {
    struct slice key, value; /* in `output` */
    bool deletes;
    bool may_remove;
};

/* `output`, of at least `len` + 2 bytes, gets key and value. *used tells how many
 * it took. ERR_PARSE: `em` says what is wrong. */
ERR_RESULT enum err doc_line_parse(const char *text, size_t len,
                                   uint8_t *output, size_t *used,
                                   struct doc_line *out, struct errmsg *em);

/* The result of a batch of lines: counts, and the first that failed with
 * the reason.
 *
 * Thread: none of its own. */
#define LINE_ERRORS_MAX 100

struct line_error {
    uint64_t line;
    enum problem problem;
    char detail[120];
};

/* Zeroed: nothing yet. */
struct line_report {
    uint64_t written, deleted, failed;
    size_t errors_len;
    struct line_error errors[LINE_ERRORS_MAX]; /* by line */
};

/* In any order: those that cannot be read fail before those that were read
 * earlier and cannot be written. */
void line_report_fail(struct line_report *r, uint64_t line, enum problem p,
                      const char *detail);

/* The results of writes; `numbers` has the line of each. */
void line_report_add(struct line_report *r, const struct doc_write *writes,
                     const uint64_t *numbers, size_t len);

/* As openapi.yaml has it (DocWritten); NULL: out of memory. */
json_t *line_report_json(const struct line_report *r, uint64_t lines);
