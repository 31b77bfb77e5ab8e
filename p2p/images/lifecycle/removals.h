/* The records of deletions that no majority has confirmed.
 *
 * A node that is cut off deletes a version although it may have missed a promotion. It first writes
 * the entry removal/NAME/VERSION/HASH/, which has all that is needed to add the version again. Only
 * that node acts on the entry; see server/fleet/rollout/settlement.h. Meanwhile, the holders keep their replicas,
 * because they may have missed the same promotion.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "images/catalogue.h"
#include "images/channel_history.h"

struct removal_id {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
};

/* Record the deletion of `im`. Call this in a turn of the catalogue's writes, before
 * catalogue_delete(). `refused` is borrowed, and has the revision of each channel whose move to this
 * version the node refuses. `self` is this node. A failure is logged. */
void removal_record(struct catalogue *c, const struct image *im,
                    json_t *refused, const struct node_id *self);

/* Iterate over this node's records. Start with *it = 0. Returns false at the end. */
bool removal_next(const struct catalogue *c, size_t *it,
                  struct removal_id *out);
/* Iterate over the channels that name this content, which need not be in the catalogue. A refused
 * move that the record lists does not count. Start with *it = 0. Returns NULL at the end. */
const char *removal_next_channel(struct catalogue *c,
                                 const struct removal_id *id, size_t *it);
/* Up to 0.9.0, a deletion included the version's channels. Does the stored record list this channel,
 * and has it not moved since? If so, `*by` receives who deleted it. */
bool removal_includes(struct catalogue *c, const struct removal_id *id,
                      const char *channel, struct channel_mover *by);
/* Does the catalogue have the content again? */
bool removal_is_undone(const struct catalogue *c, const struct removal_id *id);

/* Add the version again, with its metadata, signatures and policy; or delete the record. Call these
 * in a turn of the catalogue's writes. Errors are those of doc_write(), and ERR_CORRUPT. */
void removal_undo(struct catalogue *c, const struct removal_id *id,
                  catalogue_done_fn *done, void *arg);
void removal_forget(struct catalogue *c, const struct removal_id *id,
                    catalogue_done_fn *done, void *arg);
