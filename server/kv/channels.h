/* Channels of images, such as "released": the machines of a cluster agree on what each
 * stands for, so that no two of them start different versions.
 *
 * They are keys of the cluster (raft/kv.h):
 *
 *     firn/channels/NAME/CHANNEL = VERSION        "": it was deleted
 *
 * and, for members that cannot have these keys, entries of the catalogue as well. Without a
 * cluster there are only the entries.
 *
 * Thread: the loop, for everything here. */
#pragma once

#include "base/err.h"
#include "images/catalogue.h"

struct node_channels;
struct node_kv;

/* Both are borrowed, and must outlive. ERR_NOMEM */
ERR_RESULT enum err node_channels_new(struct node_kv *kv, struct catalogue *c,
                                      struct node_channels **out);
/* Changes that run must have ended, or end with the keys. May be NULL. */
void node_channels_free(struct node_channels *ch);

/* As catalogue_set_channel().
 *   ERR_UNREACHABLE  most voters are missing; nothing has changed
 *   ERR_TIMEOUT      perhaps it has changed, or still will */
void node_channels_set(struct node_channels *ch, const char *name,
                       const char *channel, const char *version,
                       catalogue_done_fn *done, void *arg);
/* The version is about to be deleted: no channel may mean it when it is added again. */
void node_channels_drop(struct node_channels *ch, const char *name,
                        const char *version);
