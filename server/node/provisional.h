/* Provisional changes to the access rule and the shares. access.c implements them.
 *
 * A node that waits to join cannot know whether its cluster requires a login. It applies the changes
 * of a caller without a login, and keeps the state without them in the file "access-lasting".
 *
 * Thread: loop. */
#pragma once

#include "server/node/membership.h"

/* As node_access_set() and node_access_add_ticket(). */
ERR_RESULT enum err node_access_set_provisional(struct node *n,
                                                enum access_rule rule,
                                                const struct node_id *nodes,
                                                size_t len);
ERR_RESULT enum err
node_access_add_provisional_ticket(struct node *n,
                                   const struct access_ticket *t);

/* Undo all provisional changes. They end even after an error, but the caller must then repeat the
 * call. ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err node_access_end_provisional(struct node *n);
