/* The graph of all nodes and their connections, made from the link records.
 * Pure.
 *
 * Ages are measured on our own clock (made_ms of an entry). A record is fresh
 * for topology_fresh_ms() after it was made. A link between A and B exists if:
 *
 *   both have a fresh record   both name the other. For TOPOLOGY_GRACE_MS after
 *                              the link began, it is enough that A names B, if
 *                              B's record is older than the link
 *   only A has one             A names B. B does not publish records (a stock
 *                              iroh node), not yet, or not any more
 *
 * So a new link appears with the first record that names it, and disappears
 * with the first later record that does not. A killed node loses each link when
 * the neighbour publishes its next record.
 *
 * Only nodes that a path of links joins to this node are shown with their
 * links. The others are LOST: they are shown without links while their record
 * is fresh, and at least for TOPOLOGY_LOST_MS after it was made, if it is kept
 * that long (its ttl).
 *
 * Thread: none of its own. */
#pragma once

#include "peers/record.h"
#include "peers/records.h"

#define TOPOLOGY_GRACE_MS 5000
#define TOPOLOGY_LOST_MS 60000

/* How long a link record is fresh: three times its interval_s, and 5 s. */
uint64_t topology_fresh_ms(uint32_t interval_s);

enum topology_node_state {
    TOPOLOGY_SELF,
    TOPOLOGY_CONNECTED, /* to us */
    TOPOLOGY_REACHABLE, /* over other nodes */
    TOPOLOGY_LOST       /* not reachable any more */
};
const char *topology_node_state_name(enum topology_node_state s);

struct topology_node {
    struct node_id id;
    enum topology_node_state state;
    bool is_firn;                    /* publishes records */
    char name[NODE_NAME_MAX + 1];    /* "" unknown */
    char version[NODE_NAME_MAX + 1]; /* agent; "" unknown */
    uint64_t uptime_s, blobs, bytes; /* from its last record, as the next */
    bool has_space_figures;          /* the next three fields are known */
    uint64_t used;                   /* bytes, as store_used() */
    uint64_t room;                   /* bytes that it can still take */
    char site[NODE_NAME_MAX + 1];    /* "" unknown */
    uint64_t heard_ms;               /* age of its record; 0: none */
};

struct topology_link {
    struct node_id from, to; /* from < to; measured by `from` if possible */
    uint64_t rtt_us;
    uint32_t loss_ppm;       /* of the worse direction */
    uint64_t rx_bps, tx_bps; /* as `from` sees it */
    uint8_t path;            /* enum record_path */
    uint64_t age_ms;         /* time since it began */
};

struct topology {
    struct topology_node *nodes; /* by id */
    size_t nodes_len;
    struct topology_link *links; /* by from, to */
    size_t links_len;
};

/* `self` is included even without any record. At TOPOLOGY_MAX_NODES and
 * TOPOLOGY_MAX_CLAIMS the rest is left out; proven origins come first.
 * ERR_NOMEM */
ERR_RESULT enum err topology_make(const struct records *rs,
                                  const struct node_id *self, uint64_t now,
                                  struct topology **out);
void topology_free(struct topology *t); /* may be NULL */
