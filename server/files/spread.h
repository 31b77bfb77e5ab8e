/* The gossip topic of the full members. It has the same neighbours as the cluster's documents, and two
 * kinds of messages:
 *
 *     NEWS    entries that the sender has just written; they reach all members
 *     DIGEST  the digest of the sender's list; only its neighbours get it, and compare (compare.h)
 *
 * NEWS is only a shortcut. A member announces its digest to a new neighbour, when its list has changed,
 * and every few minutes, so the digests alone make all lists equal.
 *
 * Thread: the loop. */
#pragma once

#include "documents/documents.h"
#include "store/file_list/file_entry.h"

/* The first byte of a message. */
enum spread_message { SPREAD_NEWS = 1, SPREAD_DIGEST = 2 };

struct cluster_files;

/* Times are by the loop's clock. */
struct list_spread {
    struct gossip_topic *topic; /* NULL: the node has no list, or no cluster */
    struct docs_listener documents;
    struct buf outbox; /* the next NEWS */
    struct timer *timer;
    uint64_t sent_ms;
    struct buf inbox; /* entries that wait for the running merge */
    bool is_merging;
    struct hash announced,
        latest; /* digests: the one sent, and that of the previous tick */
    uint64_t announced_ms;
    struct defer greeting; /* announces the digest to new neighbours */
};

/* ERR_NOMEM */
ERR_RESULT enum err spread_init(struct cluster_files *f);
void spread_clear(struct cluster_files *f);
void spread_tick(struct cluster_files *f);

/* Join the topic if the node should be in it. Both calls may be repeated. */
void spread_join(struct cluster_files *f);
void spread_leave(struct cluster_files *f);

/* The member list has changed. */
void spread_check_access(struct cluster_files *f);
void spread_note_link(struct cluster_files *f, const struct node_id *id,
                      bool is_up);

/* Send an entry that this node has committed. */
void spread_entry(struct cluster_files *f, const struct file_entry *entry);

/* [any] Is this a well-formed message? */
bool spread_is_message(struct slice message);
