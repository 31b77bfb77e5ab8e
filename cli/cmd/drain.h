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

/* In these functions, `cluster` is the response of GET /cluster, and `p` is the path of the DELETE,
 * to which they add a parameter. The caller releases the response in `*out`, also after an error.
 * ERR_CONFLICT: the cluster would lose content or its majority. */

/* Remove the member `id`, or let the node leave if `id` is NULL, and print the loss report on
 * standard error. --yes accepts a loss. A terminal asks; ERR_CANCELLED if the user declines. */
ERR_RESULT enum err drain_depart(struct cli *c, const struct opts *o,
                                 const json_t *cluster, const char *id,
                                 struct path *p, json_t **out,
                                 struct errmsg *em);

/* The same for the demotion of the member `id`, which also warns about a loss of voters. */
ERR_RESULT enum err drain_demote(struct cli *c, const struct opts *o,
                                 const json_t *cluster, const char *id,
                                 json_t **out, struct errmsg *em);

/* Drain the member `id`, and remove it if the cluster confirms that nothing is lost. */
ERR_RESULT enum err drain_and_remove(struct cli *c, const struct opts *o,
                                     const char *name, const char *id,
                                     struct path *p, json_t **out,
                                     struct errmsg *em);
