/* The owner of everything that runs in firnd: the node, the HTTP server, the fleet
 * (fleet/fleet.h), and the timer for their periodic work.
 *
 *     daemon_new -> daemon_open_services -> daemon_serve -> loop_run
 *                -> daemon_stop -> (loop_run returns) -> daemon_free
 *
 * Tests may omit the services, the server or both. The handlers in server/api/ read the
 * struct and use the inline functions; they call nothing in daemon.c.
 *
 * Thread: the loop, unless a function is marked [any]. The pointers in the struct do not
 * change while HTTP threads run. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "server/http/job.h"
#include "server/node/node.h"
#include "transfers/transfer.h"

#define DAEMON_BOOT_SIZE 7
#define DERIVED_MAX 64

struct daemon {
    /* Set by daemon_new(). */
    struct node *node;
    struct cluster_files *files;
    struct name_import *name_import;
    struct fleet *fleet; /* see fleet/modules.h */
    struct http_job_queue *jobs;
    struct events *events;
    struct fleet_events *fleet_events;
    /* Of clients and of the server, in this period; see api/status/failed_calls.h. */
    atomic_uint failed_calls[2];
    struct own_log *log;
    struct log_exchanges *log_exchanges;
    struct shipper *shipper;
    unsigned log_searches;  /* running; see api/status/shipping.h */
    atomic_uint log_merges; /* calls of GET /logs?all=true; any thread */
    struct diag *diag;
    struct history *history;
    struct hosts *hosts;
    struct registry *registry;
    struct directory *directory;
    struct collection_cache *collections;
    struct hits *hits;
    struct resumables *uploads;
    struct begun_downloads *downloads;
    atomic_uint tar_uploads;          /* running */
    struct list long_polls;           /* struct long_poll */
    atomic_uint watch_status;         /* see api/watch_status.h */
    unsigned stale_s;                 /* how long its cause has lasted */
    struct hash derived[DERIVED_MAX]; /* see image_was_derived() */
    size_t derived_count;
    struct timer *tick;
    uint64_t tick_period_ms; /* doubled on an idle light consumer */
    unsigned ticks;
    atomic_ullong last_tick_ms; /* monotonic clock */
    /* Six random hex digits; the prefix of ids that are valid in this process only. */
    char boot[DAEMON_BOOT_SIZE];
    /* [loop] Stop, and start again with a new node key. NULL: the program cannot. */
    void (*renew_identity)(struct daemon *d);
    bool is_stopping, is_renewing;

    /* Set by daemon_open_services(). */
    struct tunnels *tunnels;
    struct iroh_sockets *iroh_sockets;
    struct nat *nat;

    /* Set by daemon_serve(). */
    struct api *api;
    struct forwards *forwards;
    struct forward_server *forward_server;
};

/* Open the node and the modules that report on it. `config` is borrowed. Errors as for
 * node_open(). */
ERR_RESULT enum err daemon_new(const struct config *config, struct daemon **out,
                               struct errmsg *em);

/* Start NAT traversal and the fleet. */
ERR_RESULT enum err daemon_open_services(struct daemon *d, struct errmsg *em);

/* Start the HTTP server. Errors as for api_new() and api_start(). */
ERR_RESULT enum err daemon_serve(struct daemon *d, struct errmsg *em);

/* Log the addresses, write the file `owner`, and log the setup code if no user exists. */
void daemon_announce(const struct daemon *d);

/* Let the running calls finish, stop the HTTP server, then stop the loop. */
void daemon_stop(struct daemon *d);

/* Complete all open and future jobs with ERR_CLOSED, and end all event streams. Stopping
 * and daemon_free() include this step; it may be repeated. */
void daemon_close(struct daemon *d);

/* May be NULL, and may follow any failed step. */
void daemon_free(struct daemon *d);

/* [any] See job_post(). */
static inline void daemon_post(struct daemon *d, struct http_job *job)
{
    job_post(d->jobs, job);
}

/* [any] The prefix of transfer ids, which stays the same across restarts. */
static inline const char *daemon_transfer_tag(const struct daemon *d)
{
    return transfer_tag(d->node->transfers);
}

/* [any] Milliseconds since the last tick. The value grows while the loop is blocked. */
static inline uint64_t daemon_loop_age_ms(const struct daemon *d)
{
    return clock_mono_ms() - atomic_load(&d->last_tick_ms);
}

#define DAEMON_STALLED_MS 10000

/* [any] A job that is posted now would not end, not even with a timeout. */
static inline bool daemon_is_stalled(const struct daemon *d)
{
    return daemon_loop_age_ms(d) > DAEMON_STALLED_MS;
}
