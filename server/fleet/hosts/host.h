/* The state of one host, and the rules that derive it from the sources.
 *
 * Thread: any; no state, no I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "peers/peers_limits.h"
#include "store/cache_stats.h"

struct cluster_member;
struct presence_entry;

enum host_role {
    HOST_UNLISTED, /* it is not on the member list, or there is no list */
    HOST_FULL_MEMBER,
    HOST_CONSUMER
};

enum host_presence {
    HOST_UNKNOWN, /* another consumer, which this light consumer does not track */
    HOST_ONLINE,
    HOST_OFFLINE
};

enum host_storage {
    HOST_STORAGE_UNKNOWN, /* also of every host that is not online */
    HOST_STORAGE_OK,
    HOST_STORAGE_LOW,    /* less than 5 % is free; only of other hosts */
    HOST_STORAGE_FULL,   /* its disk or quota has no space for content */
    HOST_STORAGE_STALLED /* its disk is not responding */
};

/* An unknown string is "". A host that is not online has its last known values. */
struct host {
    struct node_id id;
    char name[NODE_NAME_MAX + 1];
    enum host_role role;
    bool is_self, is_ephemeral;

    enum host_presence presence;
    /* It is this node, or links lead to it. Of any other online host, only the presence is current. */
    bool is_reachable;
    uint64_t last_seen_ms; /* local wall clock; 0: never */

    char version[NODE_NAME_MAX + 1]; /* "0.1.0" */

    /* Until it has, its labels are unknown, apart from an administrator's changes. */
    bool has_reported;
    struct {
        const char *published, *changes;
    } labels;                     /* private and borrowed; see host_labels() */
    char site[NODE_NAME_MAX + 1]; /* the label `site`, or else `rack` */

    enum host_storage storage;
    /* Its disk lacks space even for the values of documents, so it may not learn of a release. */
    bool cannot_write;
    bool has_free_bytes, has_cache;
    uint64_t free_bytes;
    struct cache_stats cache;
    uint64_t cache_ms; /* when it published `cache`; local wall clock */
};

/* Append the labels as a string (images/labels.h), including the changes that the host has not
 * applied yet. The errors are those of buf_add(). */
ERR_RESULT enum err host_labels(const struct host *h, struct buf *out);
/* As labels_find(). */
const char *host_find_label(const struct host *h, const char *key, size_t *len);
/* Does the host have every label of `where`? ERR_NOMEM */
ERR_RESULT enum err host_has_labels(const struct host *h, const char *where,
                                    bool *out);

/* ---- the merge, for hosts.c and its tests ---------------------------------*/

enum leaf_listing { LEAF_LISTS_ABSENT, LEAF_LISTED, LEAF_NOT_LISTED };

/* The values of each source for one host. A pointer is borrowed, and NULL if its source has none. */
struct host_sources {
    struct node_id id;
    const char *own_name, *own_labels; /* set only for this node */
    const struct cluster_member *member;
    const char *announced_name; /* in its handshake or link record */

    bool is_reachable;
    /* It is a consumer, and this node receives neither its link records nor its catalogue entries. */
    bool is_out_of_view;
    enum leaf_listing listing;
    const struct presence_entry *record; /* from its latest link record */

    struct slice reported_labels; /* untrusted; empty: there is no report */
    bool reports_full_disk;
    bool are_reports_stale; /* this consumer has not fetched them recently */

    const char *catalogue_labels;
    const char *label_changes; /* in Raft; valid, as in node/labels.h */
};

/* The result borrows the labels of `s`. */
struct host host_merge(const struct host_sources *s);

/* Single fields of host_merge(). The name is borrowed from `s`, and not shortened. */
const char *host_merge_name(const struct host_sources *s);
enum host_presence host_merge_presence(const struct host_sources *s);
