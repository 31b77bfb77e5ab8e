/* What cluster.c and drain.c share.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/cmd/cmd.h"

/* ---- cluster.c ---- */

/* Find the member whose name is `text`, or whose id begins with `text`. `*id` is borrowed from
 * `members`. Fails with ERR_NOT_FOUND, or with ERR_INVALID if several members match. */
ERR_RESULT enum err cluster_find_member(const json_t *members, const char *text,
                                        const char **id, struct errmsg *em);

/* ---- drain.c ---- */

cmd_fn cmd_cluster_drain;
extern const struct opt drain_options[];

/* Name, on standard error, what the cluster would lose with the member `id`, or with the node
 * itself if `id` is NULL, and set `*announced` to the number of those items. On a terminal without
 * --yes, ask for confirmation, and return ERR_CANCELLED if it is refused. If the node cannot
 * assess the loss, only a warning is printed. */
ERR_RESULT enum err drain_confirm_loss(struct cli *c, const struct opts *o,
                                       const char *id, uint64_t *announced,
                                       struct errmsg *em);

/* Print the loss report of a removal, which may be NULL, if it has more items than were announced. */
void drain_report_removal(const json_t *loss, const char *name,
                          uint64_t announced);

/* Name the overlays in a loss report, which may be NULL, as drain_confirm_loss() does. */
void drain_warn_about_overlays(const json_t *loss, const char *name);

/* Drain the member `id`, and wait until that is done. */
ERR_RESULT enum err drain_before_removal(struct cli *c, const char *name,
                                         const char *id, struct errmsg *em);

/* The same before the demotion of the member `id`, which also warns about a loss of voters.
 * `cluster` is the response of GET /cluster. */
ERR_RESULT enum err drain_confirm_demotion(struct cli *c, const struct opts *o,
                                           const json_t *cluster,
                                           const char *id, struct errmsg *em);
