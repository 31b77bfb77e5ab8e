/* Starts, ticks and stops the modules of the fleet. Only daemon.c calls these functions:
 *
 *     fleet_new -> fleet_attach -> fleet_open -> fleet_open_logins -> fleet_tick ...
 *               -> fleet_begin_stop -> fleet_stop_reads -> fleet_close_logins -> fleet_close
 *               -> (node_close) -> fleet_free
 *
 * The handlers find the modules through modules.h. A daemon also runs without fleet_open(), and the
 * other functions accept that. The functions that stop the fleet may follow any failed step.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "server/fleet/configurations/configs.h"

struct api;
struct cluster_files;
struct config;
struct fleet;
struct hosts;
struct image_news;
struct node;
struct rollout_news;

/* The fleet reports its changes through these functions, until fleet_free(). All are required. */
struct fleet_listener {
    void (*images_changed)(void *arg);
    void (*configs_changed)(void *arg);
    /* The member list has changed, or a member has connected or disconnected. */
    void (*members_changed)(void *arg);
    void (*image_news)(const struct image_news *news, void *arg);
    /* As configs_config.news. */
    void (*config_news)(enum config_news news, const char *name,
                        uint64_t revision, const struct node_id *node,
                        void *arg);
    void (*rollout_news)(const struct rollout_news *news, void *arg);
};

/* Create a fleet without modules. `listener` is borrowed. ERR_NOMEM */
ERR_RESULT enum err fleet_new(const struct fleet_listener *listener, void *arg,
                              struct fleet **out);

/* Call this directly after node_open(). Until fleet_open() has returned, the store then treats the
 * holds on every blob as unknown, so that it removes nothing that the fleet needs. */
void fleet_attach(struct fleet *f, struct node *node);

/* `hosts` and `files` are borrowed until fleet_free(). Returns the error of the first module that fails to open;
 * only some of them set `em`. */
ERR_RESULT enum err fleet_open(struct fleet *f, struct hosts *hosts,
                               struct cluster_files *files, struct errmsg *em);

/* Apply the cluster's users and tokens to `api`, which is borrowed until fleet_close_logins(). Call this
 * before api_start(). Errors as for cluster_access_new(). */
ERR_RESULT enum err fleet_open_logins(struct fleet *f, struct api *api,
                                      struct errmsg *em);

/* Log the address of the NBD server, if there is one. */
void fleet_announce(const struct fleet *f);

/* The node's settings, with those that the cluster shares. The result is borrowed until the caller
 * returns to the loop. */
const struct config *fleet_get_settings(const struct fleet *f);

/* `period_ms` is the nominal time since the previous call, at most one second. `is_watched`: a client
 * receives events. */
void fleet_tick(struct fleet *f, uint64_t period_ms, bool is_watched);
/* Call this once a second, after hosts_tick(). */
void fleet_tick_second(struct fleet *f);

/* The HTTP server begins to wait for its running calls. Calls that wait for other members end. */
void fleet_begin_stop(struct fleet *f);
/* Disconnect the VMs, whose disks remain in use. The call may be repeated. */
void fleet_stop_reads(struct fleet *f);
/* End the exchanges of users and tokens. Call this before api_free(). */
void fleet_close_logins(struct fleet *f);
/* End all work of the modules. The HTTP server must be gone, and the node still open. */
void fleet_close(struct fleet *f);
/* Free the modules that the node's last callbacks could still reach, and then `f`. */
void fleet_free(struct fleet *f);
