/* Standard output: flushing it, and detecting that its reader has exited.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

/* Is standard output a pipe or a socket without a reader? A command ends then.
 * A write reports it by itself; a command that only waits for the node has to
 * ask. */
bool output_is_closed(void);

/* The error of a failed write to it, from errno: ERR_CLOSED when it has no
 * reader. */
enum err output_error(void);

/* Write the buffered output. ERR_CLOSED, ERR_NO_SPACE, ERR_IO, ... */
ERR_RESULT enum err output_flush(void);

/* End the program as the system ends a filter without a reader: by SIGPIPE.
 * Returns when that signal is ignored. */
void output_end(void);
