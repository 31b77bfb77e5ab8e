/* Standard output: flushing it, and detecting that its reader has exited.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

/* Returns whether standard output is a pipe or socket without a reader. A write
 * detects this by itself, but a command that only waits for the node must
 * poll. */
bool output_is_closed(void);

/* Translate errno after a failed write. ERR_CLOSED means that there is no
 * reader. */
enum err output_error(void);

/* Flush standard output. Errors are those of output_error(). */
ERR_RESULT enum err output_flush(void);

/* End the program with SIGPIPE, like any filter that has lost its reader.
 * Returns if that signal is ignored. */
void output_end(void);
