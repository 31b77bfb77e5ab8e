/* Error messages from the node's problem documents. api_problem() in api.h
 * builds the message; this header has what a few commands need in addition.
 *
 * Thread: any, except where noted. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "cli/util/cli.h"

struct http_reply;

/* --verbose. Main calls this once, before it starts other threads. */
void problem_set_verbose(bool is_on);

/* The user has written the body of the request, so an unknown field does not mean that the node
 * is too old. Call this before other threads start. */
void problem_expect_user_fields(void);

/* With --verbose, appends a line with addresses, protocol names or attempts to
 * the message. `em` may be NULL. */
void problem_add_details(struct errmsg *em, const char *details);

/* Replaces the message of a problem with one that fits the command better, and
 * keeps the line of --verbose. */
void problem_reword(struct errmsg *em, const char *text);

/* The code of the problem in `r`, such as "kv_not_found"; "" if `r` has none. */
void problem_read_code(const struct http_reply *r,
                       char out[static PROBLEM_CODE_SIZE]);

/* With --verbose, append where the log has the request `id`, unless `id` is "". */
void problem_add_request(struct errmsg *em, const char *id);

/* The advice that follows the message of a problem code; NULL: the code is unknown. */
const char *problem_advice(const char *code);
