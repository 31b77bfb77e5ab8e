/* Reports a failed call under its request id, in the log and as the event `request_failed`.
 *
 * Server faults and client errors have separate rate limits, so that a broken script cannot hide
 * a fault. Routine failures are not reported: a read of something that does not exist, a wait that
 * timed out, and the errors of a client without a login, whose refusals are in the audit log.
 *
 * Thread: as each function says. */
#pragma once

struct call;
struct daemon;

#define FAILED_CALLS_PERIOD_S 10
#define FAILED_CALLS_MAX 50 /* reports of each class in one period */

/* [http] Report the call if its reply, which is about to be sent, is an error. Further calls do nothing. */
void failed_calls_report(struct call *c);

/* [loop] Report how many calls exceeded the limit. Call this once in each period. */
void failed_calls_end_period(struct daemon *d);
