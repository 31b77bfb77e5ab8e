/* Image channels, such as "stable". All nodes of a cluster agree on the version that a channel
 * names, so that no two nodes start different versions.
 *
 * A channel is a consistent key (raft/kv.h):
 *
 *     firn/channels/NAME/CHANNEL = VERSION        "" if the channel was deleted
 *     firn/channels/NAME/+CHANNEL/VERSION         the signed target (images/channel_target.h)
 *
 * Version 0.3.0 accepts only a version as the value of the first key, and ignores the second key.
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

struct node_channels;
struct node_kv;

/* `kv` and `c` are borrowed and must outlive the result. ERR_NOMEM */
ERR_RESULT enum err node_channels_new(struct node_kv *kv, struct catalogue *c,
                                      struct node_channels **out);
/* Pending changes are not cancelled; they complete at the latest in node_kv_free(). The argument
 * may be NULL. */
void node_channels_free(struct node_channels *ch);

/* Read one channel from the leader into `*out`, which is borrowed until `done`. If the channel has
 * no key, the result is the catalogue's entry. Under a protected name, the version is the one that
 * this node serves. The result has no signature. Without a member list, `done` runs inside the call.
 * If `may_be_stale`, the catalogue's entry also replaces a read that fails or is slow; otherwise
 * the errors are those of consensus_read(). */
void node_channels_get(struct node_channels *ch, const char *name,
                       const char *channel, bool may_be_stale,
                       struct channel_target *out, catalogue_done_fn *done,
                       void *arg);

/* Like catalogue_set_channel(). `*target` is borrowed until `done`, and receives the new revision.
 * The channel's key must still have target->revision, from node_channels_get(). Additional errors:
 *   ERR_MISMATCH     the key has another revision; nothing has changed
 *   ERR_TOO_LARGE    the key store is full; nothing has changed
 *   ERR_UNREACHABLE  a majority of the voters is offline; nothing has changed
 *   ERR_TIMEOUT      the change may have been applied, or may still be applied */
void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const struct channel_mover *by,
                       struct channel_target *target, catalogue_done_fn *done,
                       void *arg);
/* Read the channels of one image from the leader into the catalogue. Without a member list, `done`
 * runs at once with ERR_OK. `may_be_stale` and the errors are as for node_channels_get(). */
void node_channels_refresh(struct node_channels *ch, const char *name,
                           bool may_be_stale, catalogue_done_fn *done,
                           void *arg);
/* Clear the channels that point to a version that is about to be deleted. Otherwise those channels
 * would become valid again if the version were added again later. The last version of an image
 * takes the image's histories with it. */
void node_channels_drop(struct node_channels *ch, const char *name,
                        const char *version, const struct channel_mover *by);
