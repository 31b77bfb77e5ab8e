/* The modules of the fleet, for the handlers and findings that use them. To the core, struct fleet is
 * opaque.
 *
 * Thread: the loop. The pointers do not change while HTTP threads run. */
#pragma once

#include <stdint.h>

struct fleet {
    /* For the files of this folder. Handlers find the node and the hosts in struct daemon. */
    const struct fleet_listener *listener;
    void *listener_arg;
    struct node *node;
    struct hosts *hosts;

    /* Set by fleet_open(). */
    struct catalogue *images;
    struct copies *copies;
    struct boot_profiles *profiles;
    struct leases *leases;
    struct overlays *overlays;
    struct nbd *nbd; /* NULL unless nbd.listen is set */
    struct node_kv *kv;
    struct node_settings *settings;
    struct label_keys *label_keys;
    struct node_channels *channels;
    struct imports *imports;
    struct member_expiry *expiry;
    struct host_reports *reports;
    struct configs *configs;
    struct config_replicas *config_replicas;
    struct config_cleanup *config_cleanup;
    struct config_followers *config_followers;
    struct rollouts *rollouts;
    struct file_copies *file_copies;
    struct holds *holds;
    uint64_t config_failures; /* that this node's followers have reported */

    /* Set by fleet_open_logins(); NULL without fleet_open(). */
    struct cluster_access *access;
};
