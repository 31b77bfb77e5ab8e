/* Fetches the complete base of each overlay of this node whose version was removed. Such a base has
 * no replicas, so its former holders may leave the cluster. The registrations report the progress
 * (enum base_state), and leases.h keeps the fetched blob.
 *
 * Thread: the loop. */
#pragma once

#include "transfers/hold.h"

struct removed_bases {
    /* Set by the owner. Borrowed; must outlive the module. */
    struct hold_table table; /* its loop, store and transfers */
    struct catalogue *catalogue;
    struct overlays *overlays;
    void (*changed)(void *arg); /* removed_bases_update() is due */
    void *arg;
};

/* ERR_NOMEM. The owner closes the table. */
ERR_RESULT enum err removed_bases_open(struct removed_bases *all);
/* Call this periodically and after changes, while the catalogue is current. */
void removed_bases_update(struct removed_bases *all);
