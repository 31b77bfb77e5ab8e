/* Timestamps in responses of the node.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "cli/util/human.h"

/* Milliseconds since 1970-01-01T00:00:00Z of a time that moment_parse() accepts.
 * Returns false for any other string, and for a time before 1970. */
bool when_parse(const char *text, uint64_t *out_ms);

/* The time since `text`, as human_duration(); "-" when `text` is no time. */
void when_ago(const char *text, char out[static HUMAN_SIZE]);
