/* The state that the files of this folder share.
 *
 * Thread: the loop. */
#pragma once

#include "peers/membership/members.h"
#include "server/fleet/hosts/hosts.h"

struct hosts {
    struct node *node;
    struct presence *presence; /* NULL after hosts_close() */

    /* All NULL unless attached. */
    const struct catalogue *catalogue;
    const struct label_keys *labels;
    struct host_reports *reports;

    /* Spares a pass over all hosts from searching the member list for each of them. */
    struct {
        uint64_t listed_ms; /* by the loop's clock */
        size_t len;
        struct node_id at[MEMBERS_MAX];
    } full_members;
};
