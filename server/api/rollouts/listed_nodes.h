/* The field `nodes` of a rollout. A client gives names or ids, and the rule stores names.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/rollout/rule.h"
#include "server/http/call.h"

/* Replace `nodes`, the list of a rule, by the members in `words`, an array of lines of text. A name that
 * is in `nodes` already needs no member, so that a client can send back what it has read.
 *   ERR_REFUSED  `*problem` and job->em have the reason, and `nodes` is unchanged */
ERR_RESULT enum err rollout_name_nodes(struct http_job *job,
                                       const json_t *words,
                                       char nodes[static ROLLOUT_NODES_MAX + 1],
                                       enum problem *problem);
