/* Starts, ticks and stops the modules of the fleet. Only daemon.c calls these functions:
 *
 *     fleet_init -> fleet_open -> fleet_tick ... -> fleet_begin_stop -> fleet_stop_reads
 *                -> fleet_close -> (node_close) -> fleet_free
 *
 * The modules are members of struct daemon, where the handlers find them. A daemon also runs without
 * fleet_open(), and the other functions accept that. The functions that stop the fleet may follow any
 * failed step.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct config;
struct daemon;

/* Call this directly after node_open(). Until fleet_open() has returned, the store then treats the
 * holds on every blob as unknown, so that it removes nothing that the fleet needs. */
void fleet_init(struct daemon *d);

/* Returns the error of the first module that fails to open; only some of them set `em`. */
ERR_RESULT enum err fleet_open(struct daemon *d, struct errmsg *em);

/* The node's settings, with those that the cluster shares. The result is borrowed until the caller
 * returns to the loop. */
const struct config *fleet_get_settings(const struct daemon *d);

/* `period_ms` is the nominal time since the previous call, at most one second. */
void fleet_tick(struct daemon *d, uint64_t period_ms);
/* Call this once a second, after hosts_tick(). */
void fleet_tick_second(struct daemon *d);

/* The HTTP server begins to wait for its running calls. Calls that wait for other members end. */
void fleet_begin_stop(struct daemon *d);
/* Disconnect the VMs, whose disks remain in use. The call may be repeated. */
void fleet_stop_reads(struct daemon *d);
/* End all work of the modules. The HTTP server must be gone, and the node still open. */
void fleet_close(struct daemon *d);
/* Free the modules that the node's last callbacks could still reach. */
void fleet_free(struct daemon *d);
