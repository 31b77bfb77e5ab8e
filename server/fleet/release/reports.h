/* The reports of hosts on releases. A node keeps named values in memory, and sends them to the full
 * members. A report therefore needs neither the host's disk nor its wall clock.
 *
 * The leader and the other full members have the reports of all nodes. A consumer has its own, and
 * gets the others only from host_reports_refresh(). The reports of a node that is offline remain
 * until that node starts again or leaves the cluster.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"

#define HOST_REPORT_KEY_MAX 255          /* bytes */
#define HOST_REPORT_VALUE_MAX (8u << 10) /* bytes */

struct host_reports;
struct node;
struct node_kv;

/* The pointers are borrowed. ERR_NOMEM */
ERR_RESULT enum err host_reports_new(struct node *n, struct node_kv *kv,
                                     struct host_reports **out);
/* End all refreshes and stop sending; the other calls remain valid. Call this before
 * node_kv_free(). Runs the loop. May be NULL. */
void host_reports_close(struct host_reports *k);
void host_reports_free(struct host_reports *k); /* after closing; may be NULL */

/* Call this on every tick. */
void host_reports_tick(struct host_reports *k);

/* The key and the value are untrusted, but only `node` or a full member can have chosen them. */
struct host_report {
    struct node_id node;
    const char *key;
    struct slice value;
    /* When the node last put it, by this node's loop clock, plus the time in transit. */
    uint64_t made_ms;
};

/* Set a report of this node; an empty value deletes it. An unchanged value renews `made_ms`, and is
 * sent too. The call copies its arguments. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err host_reports_put(struct host_reports *k, const char *key,
                                     struct slice value);

/* As host_reports_put(), for a caller that repeats its state periodically. An unchanged value is not
 * sent, and an error deletes the outdated report. */
void host_reports_update(struct host_reports *k, const char *key,
                         struct slice value);

/* The result is valid until the next event of the loop or the next put. NULL: there is none. */
const struct host_report *host_reports_find(const struct host_reports *k,
                                            const struct node_id *node,
                                            const char *key);

/* Has the node reported that it cannot write, because its disk is full? */
bool host_reports_is_disk_full(const struct host_reports *k,
                               const struct node_id *node);

/* Bring this node's copy up to date, unless it receives the reports directly. A client that waits may
 * call this at every poll. `done` may be NULL. It runs once, perhaps inside the call, and within about
 * two seconds. After an error the copy stays as it is. */
typedef void host_reports_fn(enum err e, void *arg);
void host_reports_refresh(struct host_reports *k, host_reports_fn *done,
                          void *arg);

/* Does this node receive the reports directly, or has a refresh succeeded in the last second? */
bool host_reports_are_current(const struct host_reports *k);

/* Embedded in the caller's struct. `fn` runs for each report that is added, changed, renewed or
 * deleted, and must not put one. `old` is the previous value; an absent value is empty. */
struct host_report_watcher {
    struct list node;
    void (*fn)(struct host_report_watcher *w, const struct host_report *now,
               struct slice old);
};
void host_reports_watch(struct host_reports *k, struct host_report_watcher *w);
void host_reports_unwatch(struct host_report_watcher *w);
