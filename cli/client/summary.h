/* The last line of a command that waited for transfers:
 *
 *   4.00 GiB in 9 s: 21.9 MiB transferred
 *
 * A command may run several transfers, so their figures are added up for the
 * whole process. The line is written to standard error, and only where a
 * progress bar would be drawn.
 *
 * The saving of uploads has a line of its own, which also appears in the log of a job.
 *
 * Thread: any for summary_add() and summary_add_upload(), otherwise main. */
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

/* Add an upload that has sent `sent` bytes for `data` bytes that are not zeros. */
void summary_add_upload(uint64_t data, uint64_t sent);

/* Describe such an upload. Returns false if it has saved less than a tenth. */
#define SAVING_TEXT_SIZE 128
bool summary_format_saving(uint64_t data, uint64_t sent,
                           char out[static SAVING_TEXT_SIZE]);

/* Print the line, unless no transfer received anything. */
void summary_print(const struct cli *c);
