/* The node's verdict, as `firn status` and `firn doctor` print it on a terminal.
 *
 * Thread: the main thread. */
#pragma once

#include "cli/cmd/cmd.h"

/* GET /findings, with the query in `path`. The caller releases `*out`. The errors are those of
 * api_call(), and ERR_PROTO if the response lacks a part that the output needs. */
ERR_RESULT enum err verdict_read_findings(struct cli *c, const char *path,
                                          json_t **out, struct errmsg *em);

/* Returns the borrowed verdict of such a response. Returns NULL if the output is for a program,
 * whose lines are fixed. */
const json_t *verdict_for_terminal(const struct cli *c, const json_t *findings);

bool verdict_is_healthy(const json_t *verdict);

/* The first text of a problem; borrowed, and "" if there is none. */
const char *verdict_problem_text(const json_t *problem);

/* Print "atlas is healthy" or "atlas needs attention: 2 problems", without a newline. */
void verdict_print_state(const json_t *verdict, const char *name);

/* Print the block "problems", which is empty for a healthy node. */
void verdict_print_problems(const json_t *verdict);
