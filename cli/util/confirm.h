/* Questions that precede a loss.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

struct opts;

/* Is a person at the terminal, who has not passed --yes? */
bool confirm_is_needed(const struct opts *o);

/* Ask a question on standard error. Returns true if the answer is yes. */
bool confirm_ask(const char *question);
