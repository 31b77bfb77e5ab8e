/* The loss report in responses.
 *
 * Thread: an HTTP thread. */
#pragma once

#include <jansson.h>

struct call;
struct loss_report;

/* The schema Drain, without the names that the caller may not read. NULL: out of memory. */
json_t *json_loss_report(const struct call *c, const struct loss_report *r);
