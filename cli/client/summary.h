/* The last line of a command that waited for transfers:
 *
 *   4.00 GiB in 9 s: 21.9 MiB transferred
 *
 * A command may run several transfers, so their figures are added up for the
 * whole process. The line is written to standard error, and only where a
 * progress bar would be drawn.
 *
 * Thread: any for summary_add(), otherwise main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct cli;

/* Reset the figures and start the clock. */
void summary_start(void);

/* Add the final JSON of a transfer, once. The sizes of parts are added up. A
 * transfer that is not a part covers all the content of the command. */
void summary_add(const json_t *transfer, bool is_part);

/* Report the size of the content, if it is larger than the transfers show. */
void summary_add_size(uint64_t size);

/* Add the transfer that the node started by itself when the command read a blob
 * that was not local. An error is ignored. */
void summary_add_read(struct cli *c, const char *hash);

/* Print the line, unless no transfer received anything. */
void summary_print(const struct cli *c);
