#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "peers/peers.h"
#include "quic/endpoint.h"
#include "server/config/config.h"
#include "server/node/fleet_view.h"
#include "server/node/labels.h"
#include "server/node/limits.h"
#include "server/node/membership.h"
#include "server/node/p2p.h"
#include "server/node/provision.h"
#include "server/node/trust.h"

struct hash;
struct holders_inquiry;
struct node;
struct node_have;
struct peer;
struct timer;

/* ---- documents (node.c) ----------------------------------------------------*/

/* Documents of the node: gossip, the engine on top of it, and the documents
 * that every node of a cluster has.
 *
 *     node_docs_open -> node_docs_attach (the endpoint is there)
 *     -> node_docs_detach -> node_docs_close
 *
 * They are read and written with p2p off as well.
 *
 * Thread: the loop, for everything here. */

/* The cluster's documents. */
#define NODE_DOC_METADATA "metadata"
#define NODE_DOC_STATE "node-state"
#define NODE_DOC_CONFIG "cluster-config"
#define NODE_DOC_IMAGES "image-catalogue" /* p2p/images/images.h */

/* A program on the host writes the key ID/status in node-state. The node does not interpret it. */
#define NODE_STATUS_SUFFIX "/status"
#define NODE_STATUS_MAX 8192 /* bytes */

/* Turns the loop. Statuses of the store and of the files with keys. */
ERR_RESULT enum err node_docs_open(struct node *n, struct errmsg *em);
/* The endpoint must be closed. */
void node_docs_close(struct node *n);

/* What to put into quic_config.protocols. */
#define NODE_DOCS_PROTOCOLS 4
void node_docs_protocols(struct node *n,
                         struct quic_protocol out[static NODE_DOCS_PROTOCOLS]);

void node_docs_attach(struct node *n);
/* Before the endpoint is closed. */
void node_docs_detach(struct node *n);

/* For peers_config.member; `arg` is the node. */
void node_docs_member(const struct peer *peer, bool is_there, void *arg);

/* ---- blobs (providers.c) --------------------------------------------------*/

/* Who has a blob: what blobs asks is answered by what peers say, and what peers
 * say unasked is told to blobs.
 *
 * Thread: the loop. */

/* For transfers_peers.holders, .name, .label, .is_trusted and .holding, and peers_config.holds;
 * `arg` is the node. */
void node_sources_ask(const struct hash *h, uint64_t timeout_ms,
                      const struct holders_inquiry *to, void *arg);
size_t node_sources_recorded(const struct hash *h, struct node_id *out,
                             void *arg);
void node_sources_name(const struct hash *h, bool is_sequence,
                       void (*tell)(const char *name, void *to), void *to,
                       void *arg);
const char *node_sources_label(const struct node_id *peer, void *arg);
bool node_sources_is_trusted(const struct node_id *peer, void *arg);
bool node_sources_is_member(const struct node_id *peer, void *arg);
void node_sources_tell(const struct hash *h, uint64_t size, bool is_whole,
                       void *arg);
void node_sources_heard(const struct node_id *peer,
                        const struct node_have *haves, size_t len, void *arg);

/* Damaged blobs are fetched again by themselves.
 *
 * The store reports the blobs that it cannot repair itself (store_on_lost). Each
 * is fetched from any peer that has it. A failed transfer is retried with backoff
 * for as long as the damaged blob exists.
 *
 * Thread: the loop. */
struct node_repair {
    struct hold_table *blobs; /* struct damaged */
    struct timer *timer;
};

/* After the store, before the loop turns. ERR_NOMEM */
ERR_RESULT enum err node_repair_open(struct node *n);
/* Before the store closes; also when it was never opened. */
void node_repair_close(struct node *n);

/* ---- its report (report.c) --------------------------------------------*/

/* What this node says of itself in the document node-state, under the key
 * `ID/state`, for all nodes of the cluster to read: once in
 * node_report_interval_ms(), and a moment after something in it has changed.
 *
 * Thread: the loop. */

/* Part of struct node; private to report.c. */
struct node_report {
    struct timer *timer;
    uint64_t facts; /* what was last written, but for what always changes */
    size_t peers;   /* the counters that were last written */
    uint64_t disk_free;
    uint64_t written_ms; /* loop's time */
    bool is_writing;
    struct peers_task_state writes;
};

/* After the documents are open. ERR_NOMEM */
ERR_RESULT enum err node_report_open(struct node *n);
void node_report_close(struct node *n);

/* The time between the reports of an unchanged node. `setting_ms` is docs.report_interval. */
uint64_t node_report_interval_ms(uint64_t setting_ms, uint64_t members);

/* ---- ways through other nodes (relay.c) --------------------------------*/

struct iroh_consent;
struct relay;
struct topology;

struct node_relays {
    struct relay *relay;
    struct iroh_consent *consent;
    struct topology *graph; /* of a moment ago */
    uint64_t graph_ms;
};

/* After the peers, before the endpoint. ERR_NOMEM */
ERR_RESULT enum err node_relay_open(struct node *n);
void node_relay_close(struct node *n); /* also when it was never opened */
/* As transfers_peers.relay; `arg` is the node. */
bool node_find_relay(const struct addr *remote, struct node_id *out, void *arg);

/* A member with a direct link, which can be the first hop of a relay circuit. Whether its
 * relay.serve permits that is known only after a request. */
struct relay_candidate {
    struct node_id id;
    char name[NODE_NAME_MAX + 1]; /* "": unknown */
    uint64_t rtt_us;              /* 0: not measured */
    size_t relayed_peers;         /* peers whose link begins with this hop */
};
#define RELAY_CANDIDATES_MAX 8
/* Get the candidates that are in use, followed by the nearest others, and return their number. */
size_t
node_relay_candidates(const struct node *n,
                      struct relay_candidate out[static RELAY_CANDIDATES_MAX]);

/* A node between this one and a peer. */
struct node_hop {
    struct node_id id;
    char name[NODE_NAME_MAX + 1]; /* "": unknown */
    uint64_t rtt_us;              /* from the one before; 0: unknown */
};
#define NODE_HOPS_MAX 4
/* The nearest first. Returns how many; 0: none is between, or they are not known. */
size_t node_hops(struct node *n, const struct peer *peer,
                 struct node_hop out[static NODE_HOPS_MAX]);

/* ---- the node (node.c) -----------------------------------------------------*/

/* The node: every module of p2p/, built bottom up from the settings and
 * closed top down.
 *
 *     node_open -> loop_run(node->loop) -> node_close
 *
 * Thread: the one that opens it becomes the loop's. */
struct audit;
struct conn;
struct transfers;
struct docs;
struct gossip;
struct loop;
struct store;
struct workers;

/* Callbacks for the layer above; each may be NULL. */
struct node_watch {
    void (*p2p)(void *arg); /* the engine has another state, or another error */
    void (*discovery)(enum discovery_kind k, void *arg); /* as its `changed` */
    /* A peer may not read a blob or a document; at most once a minute for both. */
    void (*refused)(const struct node_id *peer, const struct hash *id,
                    bool is_doc, void *arg);
    void (*untrusted)(const struct trust_refusal *r, void *arg); /* trust.h */
    void *arg;
};

/* The layer above serves calls that other nodes send to the REST interface. Without it
 * they are refused. */
#define NODE_CALLS_ALPN "/firn/http/1"
#define NODE_SERVICES_ALPN "/firn/service/1" /* calls of registered services */
#define NODE_LOGS_ALPN "/firn/logs/1" /* likewise; see server/logs/exchange.h */
#define NODE_FILES_ALPN "/firn/files/1" /* likewise; see server/files/ */
/* Likewise; their modules are below server/fleet/. */
#define NODE_DRAIN_ALPN "/firn/drain/1"       /* holds/drain_wire.h */
#define NODE_PROGRESS_ALPN "/firn/progress/1" /* rollout/ */
#define NODE_REPORTS_ALPN "/firn/reports/1"   /* release/ */
#define NODE_ACCESS_ALPN "/firn/access/1"     /* access/ */
struct node_calls {
    void (*accept)(struct conn *c, void *arg); /* as quic_protocol.accept */
    void *arg;
};

/* The keys of the cluster (server/fleet/kv/kv.h), which only the daemon has. */
struct node_raft {
    void (*accept)(struct conn *c, void *arg); /* as quic_protocol.accept */
    /* The node belongs to another cluster, or to none, or the list of members is another
     * one. `is_new`: it has made the cluster just now. */
    void (*changed)(bool is_new, void *arg);
    /* As consensus_get_voters(); `out` has space for NODE_VOTERS_MAX ids. */
    size_t (*get_voters)(struct node_id *out, void *arg);
    /* As consensus_hint_voters(). Call this after `changed`. */
    void (*hint_voters)(const struct node_id *ids, size_t len, void *arg);
    void *arg;
};
#define NODE_VOTERS_MAX 10

/* The list of files (server/files/files.h), which only the daemon has. The functions may be NULL. */
struct node_files {
    struct node_calls calls;
    /* The node has another cluster, or its member list has changed. */
    void (*members_changed)(void *arg);
    void (*link)(const struct node_id *member, bool is_up, void *arg);
    void *arg;
};

/* The placement of images (images/copies.h), which only the daemon has. */
struct node_images {
    /* The member list has changed, or a member has connected or disconnected. May be NULL. */
    void (*members_changed)(void *arg);
    void *arg;
};

/* Connections by HTTPS (server/nat/tunnels.h), as in relay_config. */
struct node_tunnels {
    bool (*has)(const struct addr *addrs, size_t len, void *arg);
    bool (*open)(const uint8_t *id, const struct addr *addrs, size_t len,
                 void *arg);
    void (*changed)(void *arg); /* p2p is on, or off */
    /* The latest failure of the proxy, without credentials. It is "" after ten minutes, and once
     * this node has opened a tunnel. */
    const char *(*proxy_error)(void *arg);
    void *arg;
};

/* The catalogue of images, which only the daemon has. */
struct node_catalogue {
    /* Set the hints of `out` to online holders of the blob, if the blob is an image. */
    void (*find_holders)(const struct hash *h, struct lookup_options *out,
                         void *arg);
    /* Write up to `max` other holders of the image, online or not. Returns their number. */
    size_t (*list_holders)(const struct hash *h, struct node_id *out,
                           size_t max, void *arg);
    /* The allocated bytes of the image with this content; 0 if there is no such image. */
    uint64_t (*space_needed)(const struct hash *h, void *arg);
    void *arg;
};

/* The view of hosts (server/fleet/hosts/hosts.h), which only the daemon has. */
struct node_hosts {
    const char *(*name)(const struct node_id *id, void *arg); /* may be NULL */
    void *arg;
};

struct node {
    const struct config *config; /* borrowed */
    char data_dir[PATH_MAX];     /* absolute where the setting was */
    char name[256];
    struct key key;
    uint64_t started_wall_ms;
    uint64_t started_mono_ms;
    struct loop *loop;
    struct workers *workers;
    struct store *store;
    struct audit *audit; /* any thread may add to it: see audit.h */
    struct transfers *transfers;
    struct gossip *gossip;
    struct docs *docs;
    struct peers *peers;         /* NULL: p2p.enabled=false */
    struct discovery *discovery; /* NULL: p2p is stopped or disabled */
    struct quic *quic;           /* NULL: p2p is off */
    struct node_p2p p2p;
    struct node_peers around;
    struct node_labels labels;
    struct node_limits limits;
    struct node_cluster cluster;
    struct fleet_view view;
    struct node_access access;
    struct node_trust trust;
    struct node_report report;
    struct node_repair repair;
    struct node_relays relays;
    struct node_watch watch;
    struct node_calls calls, logs, drains, progress, reports, logins;
    struct node_raft raft;
    struct node_files files;
    struct node_images images;
    struct node_tunnels tunnels;
    struct node_catalogue catalogue;
    struct node_hosts hosts;
};

/* The setting, with "~/" as the home of the user who runs the program.
 * ERR_INVALID */
ERR_RESULT enum err node_data_dir(const struct config *c,
                                  char out[static PATH_MAX], struct errmsg *em);

/* Open everything. `config` must outlive the node. On failure `em` says which
 * part, why, and where there is one, what to do; nothing is left open. A p2p
 * engine that cannot be started is no failure: see p2p.h. */
ERR_RESULT enum err node_open(const struct config *config, struct node **out,
                              struct errmsg *em);

/* Close the connections and tell each peer, save all state, stop the threads. No other
 * thread may use the node any more. May be NULL. */
void node_close(struct node *n);

/* ---- a new identity (node.c) -----------------------------------------------*/

/* A new identity for a node that has stopped: for the copy of a machine, which
 * came with the key of the original.
 *
 * Thread: any, before there is a node. */

/* Where the old key is kept: "key.old." and the first ten digits of its id. */
#define IDENTITY_OLD_SIZE 32

/* Keep the old key aside and make a new one; all data stays.
 *   ERR_NOT_FOUND  there is no key yet: the first start makes one
 *   ERR_BUSY       the node is running
 * or as key_load() and key_save(); the old key is in place then. */
ERR_RESULT enum err identity_renew(const struct config *c,
                                   struct node_id *old_id,
                                   struct node_id *new_id,
                                   char kept[static IDENTITY_OLD_SIZE],
                                   struct errmsg *em);

/* Make `key` the key of the node in `dir`, whose lock the caller holds. A different existing key is kept aside.
 *   ERR_EXISTS  the node has a different key and a member list; nothing is changed
 * The other errors are those of identity_renew(). */
ERR_RESULT enum err identity_adopt(const char *dir, const struct key *key,
                                   struct errmsg *em);
