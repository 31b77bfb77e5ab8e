/* Image channels, such as "stable". All nodes of a cluster agree on the version that a channel
 * names, so that no two nodes start different versions.
 *
 * A channel is a consistent key (raft/kv.h):
 *
 *     firn/channels/NAME/CHANNEL = VERSION        "" if the channel was deleted
 *     firn/channels/NAME/+CHANNEL/VERSION         the signed target (images/channel_target.h)
 *
 * The "+" sorts a signature before its channel. A signed move first writes the signature, and then
 * moves the channel with a compare-and-set, so no reader sees the move unsigned. After a signed
 * move or a deletion, the older signatures are deleted: each move that could still use one will fail
 * its compare-and-set. An unsigned move leaves them, so that every node knows `last_signed`.
 *
 * Each channel is also stored as an entry in the image catalogue, for members that cannot read
 * these keys. A node without a cluster has only the catalogue entries. Each move is recorded as
 * histories.h describes.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "images/catalogue.h"
#include "images/channel_history.h"

/* For this long after it has started or changed its cluster, a node delays a read until the result
 * is current. */
#define CHANNELS_START_MS 5000

struct node;
struct node_channels;
struct node_kv;
struct kv_receipt;
struct survey;

/* The arguments and the survey's catalogue are borrowed, and must outlive the result. ERR_NOMEM */
ERR_RESULT enum err node_channels_new(struct node *n, struct node_kv *kv,
                                      struct survey *survey,
                                      struct node_channels **out);
/* Pending calls complete at the latest in node_kv_free(). The argument may be NULL. */
void node_channels_free(struct node_channels *ch);

/* Call this when the catalogue has changed. */
void node_channels_reconcile(struct node_channels *ch);

/* Does the cluster have a member list, so that the channels are keys? */
bool node_channels_use_raft(const struct node_channels *ch);
/* Does the cluster lack a member list, with at most half of its nodes online? The catalogue's
 * channels may then be outdated. */
bool node_channels_lacks_majority(const struct node_channels *ch);

/* Read the version, hash and revision of one channel from the leader into `*out`. If the channel has
 * no key, the result is the catalogue's entry. Under a protected name, it is what this node serves.
 * `out` and `is_stale` are borrowed until `done`, which may run inside the call.
 *
 * If `is_stale` is NULL, the errors are those of consensus_read(), and without a member list `done`
 * always runs inside the call. Otherwise the catalogue replaces a read that fails or is slow, and
 * `*is_stale` receives whether the result may be outdated. */
void node_channels_get(struct node_channels *ch, const char *name,
                       const char *channel, bool *is_stale,
                       struct channel_target *out, catalogue_done_fn *done,
                       void *arg);

/* Like catalogue_set_channel(). `*target` is borrowed until `done`, and receives the new revision.
 * The channel's key must still have target->revision, from node_channels_get(). Additional errors:
 *   ERR_MISMATCH     the key has another revision; nothing has changed
 *   ERR_TOO_LARGE    the key store is full; nothing has changed
 *   ERR_UNREACHABLE  a majority of the voters is offline; nothing has changed
 *   ERR_TIMEOUT      the change may have been applied, or may still be applied
 * `receipt` is for receipt_write(), may be NULL, and is borrowed until `done`. */
void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const struct channel_mover *by,
                       struct channel_target *target,
                       struct kv_receipt *receipt, catalogue_done_fn *done,
                       void *arg);
/* Add the move of a receipt from receipt_find() to the history, because its member may have failed
 * before that step. The errors are those of consensus_write(). `done` may run inside the call. */
void node_channels_record(struct node_channels *ch, const char *name,
                          const char *channel, const struct kv_receipt *receipt,
                          catalogue_done_fn *done, void *arg);
/* Read the channels of one image from the leader into the catalogue. `is_stale` and the errors are
 * as for node_channels_get(). `done` may run inside the call. */
void node_channels_refresh(struct node_channels *ch, const char *name,
                           bool *is_stale, catalogue_done_fn *done, void *arg);
/* Call this before a version is deleted, and after its channels are. The last version of an image
 * takes the image's histories with it. */
void node_channels_note_deletion(struct node_channels *ch, const char *name,
                                 const char *version);
