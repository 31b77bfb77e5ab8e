/* Ends the shares of deleted files.
 *
 * A share has the names of the files for which it was made (server/node/membership.h). The deletion of
 * one of them, on any member, revokes the share. A replacement does not.
 *
 * Thread: the loop. */
#pragma once

#include "store/store.h"

struct cluster_files;

/* Follow the list until file_list_close(), and catch up with the deletions before the node's start.
 * Runs the loop. */
void file_shares_start(struct cluster_files *f);

/* Choose the names of a new share of `hash`. `names` has valid names, each followed by a NUL, and loses
 * those that are not files. If it is empty, it gets the files for which the node keeps that content.
 * `names` is borrowed until `done`, which runs inside the call only with ERR_NOMEM. The other errors are
 * those of store_step(). */
void file_shares_choose_names(struct store *s, const struct hash *hash,
                              struct buf *names, store_done_fn *done,
                              void *arg);
