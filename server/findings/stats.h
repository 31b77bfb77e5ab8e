/* A snapshot of the node's counters, for /metrics, /readyz and /diag/services. */
#pragma once

#include "documents/documents.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "limits/limits.h"
#include "quic/endpoint.h"
#include "raft/consensus.h"
#include "relay/iroh.h"
#include "relay/relay.h"
#include "server/findings/member_status.h"
#include "server/findings/tasks.h"
#include "server/fleet/nbd/nbd.h"
#include "server/http/job.h"
#include "server/logs/shipper.h"
#include "store/store.h"
#include "transfers/transfers.h"

/* Measurements of one peer. */
struct peer_traffic {
    struct node_id id;
    struct peer_quality quality;
};

struct image_use {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    bool is_open;
};

struct stats_job {
    struct http_job job;
    /* ---- */
    struct store_stats store;
    struct quic_stats quic;
    struct blobs_stats blobs;
    struct limits_stats limits;
    struct relay_stats relay;
    struct iroh_stats iroh;
    struct iroh_status home_relay; /* zeroed without relay.iroh */
    struct docs_stats docs;
    struct copies_stats copies;
    struct image_use *uses; /* of images on this node */
    size_t uses_len;
    struct boot_profiles_stats profiles;
    struct nbd_stats nbd;
    struct shipper_status shipping; /* without `error` */
    uint64_t log_unsaved;           /* lines that did not reach the disk */
    struct consensus_info keys;     /* without `servers` */
    struct errmsg keys_missing;     /* why keys are unavailable, or "" */
    struct provision_status join;
    bool leads;
    struct member_counts members;
    enum p2p_state p2p;
    char p2p_error[ERRMSG_MAX];
    char not_bound[ERRMSG_MAX];
    uint64_t errors; /* of background tasks */
    struct diag_task tasks[DIAG_MAX_TASKS];
    size_t tasks_len;
    bool has_peers; /* false: p2p is disabled, and the rest is zero */
    struct peers_stats peers;
    bool has_clone; /* another node uses this node's key */
    struct addr clone;
    struct discovery_status discovery[DISCOVERY_KINDS];
    struct peer_traffic *top; /* connected peers, busiest first */
    size_t top_len;
};
job_fn stats_run, stats_release;
/* [loop] As stats_run(), but leaves the job open. ERR_NOMEM */
ERR_RESULT enum err stats_read(struct stats_job *stats);
/* [any] The open file descriptors of the process. */
uint64_t metrics_count_fds(void);
