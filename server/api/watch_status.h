/* The status that every stream and long poll reports: does the node's silence mean that nothing has
 * changed? docs/reference/streams.md describes the contract.
 *
 * Threads: as each function says. */
#pragma once

#define WATCH_STATUS_HEADER "X-Firn-Status"

struct call;
struct daemon;

enum watch_status {
    WATCH_CURRENT,
    WATCH_NO_MAJORITY,
    WATCH_NO_FULL_MEMBER,
    WATCH_KEYS_UNAVAILABLE,
    WATCH_SHUTTING_DOWN /* final */
};

/* [any] */
enum watch_status watch_status_get(const struct daemon *d);
/* [any] The public code, such as "no_majority". */
const char *watch_status_code(enum watch_status status);

/* [loop] Update the status. The daemon calls this once a second. */
void watch_status_tick(struct daemon *d);
/* [loop] Set WATCH_SHUTTING_DOWN. */
void watch_status_stop(struct daemon *d);

/* [http] Add the status to the response of `c`, if the call is a stream or a long poll. */
void watch_status_add_header(struct call *c);
