/* Decides whether VMs on this node use one disk.
 *
 *     evidence                             the disk is    until
 *     a connection (NBD)                   open           USE_CLOSE_MS after the connection ends
 *     a handle (`firn mount`)              open           the same, or USE_HANDLE_MS after the
 *                                                         latest renewal of the handle
 *     a read over HTTP without a handle    recently used  a day after that read
 *     a connection that a restart cut off  recently used  a day after the restart
 *
 * The last rule exists because qemu reconnects only when its guest reads the disk again. A new
 * connection does not end that day, because it may belong to another client.
 *
 * The owner reports events, and then calls disk_use_update(). Times are those of the wall clock,
 * because they are saved. A time that lies as far in the future as it may lie in the past has
 * expired, so that a wrong clock cannot make a use permanent.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define USE_HOUR_MS (UINT64_C(3600) * 1000)
#define USE_CLOSE_MS 3000
#define USE_HANDLE_MS 60000
/* A report is valid for this long. The extra hour makes up for reads that were not recorded. */
#define USE_REPORT_MS (25 * USE_HOUR_MS)
/* The interval at which the report of an open disk is repeated. */
#define USE_REFRESH_MS (8 * USE_HOUR_MS)
/* If more clients have a disk open, a new handle replaces the one that was renewed longest ago. */
#define USE_HANDLES 8

enum use_kind { USE_NONE, USE_RECENT, USE_OPEN };

/* A node reports its use of a disk to the cluster in this form. */
struct use_report {
    enum use_kind kind;
    /* The latest use, or 0. For an open disk, this time is up to USE_REFRESH_MS old. */
    uint64_t used_ms;
};

/* The node saves these fields across a restart. */
struct use_saved {
    uint64_t
        connections; /* includes those that ended less than USE_CLOSE_MS ago */
    uint64_t has_handles;
    uint64_t lost, lost_ms; /* connections that a restart cut off, and when */
    uint64_t read_ms;       /* a read over HTTP; updated at most once an hour */
};

/* A zeroed struct is an unused disk. */
struct disk_use {
    struct use_report report; /* as of the latest disk_use_update() */
    struct use_saved saved;
    bool has_unread_handle; /* no read has followed the newest handle */
    /* The remaining fields are private. */
    uint64_t connections, closed_ms;
    struct {
        uint64_t client, renewed_ms;
    } handles[USE_HANDLES];
    bool has_changed;
};

/* Continue after a restart, from `u->saved`. */
void disk_use_resume(struct disk_use *u, uint64_t now_ms);

void disk_use_connect(struct disk_use *u);
void disk_use_disconnect(struct disk_use *u, uint64_t now_ms);
/* Create or renew the handle of a client. `client` is any number but 0. */
void disk_use_renew(struct disk_use *u, uint64_t client, uint64_t now_ms);
void disk_use_release(struct disk_use *u, uint64_t client, uint64_t now_ms);
void disk_use_read(struct disk_use *u, uint64_t now_ms);
/* End the delay of USE_CLOSE_MS at once, because the node is about to stop. */
void disk_use_settle(struct disk_use *u);

/* Is the disk unused, apart from the delay of USE_CLOSE_MS? */
bool disk_use_has_ended(const struct disk_use *u, uint64_t now_ms);

/* Apply the events and the passage of time. Returns true if `report` or `saved` has changed. */
bool disk_use_update(struct disk_use *u, uint64_t now_ms);

/* The milliseconds after which an open disk needs another update, or UINT64_MAX. The other rules
 * need an update only every few minutes. */
uint64_t disk_use_wait(const struct disk_use *u, uint64_t now_ms);

/* Does this report, which may come from a node that has died since, show a current use? */
bool use_report_is_current(const struct use_report *r, uint64_t now_ms);

/* For how many more milliseconds is the disk in demand, if its demand outlasts its use by
 * `unused_after_ms`? Returns 0 if it is not in demand. */
uint64_t use_report_demand(const struct use_report *r, uint64_t unused_after_ms,
                           uint64_t now_ms);
