/* Makes this node reachable from other networks by port mapping and dynamic
 * DNS. Both are off by default. When enabled, they are renewed periodically and
 * whenever the node's addresses change.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct node;
struct nat;

/* `*out` is NULL if both are off. Returns ERR_INVALID with the reason in `em`
 * if the DNS key is unusable. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err nat_new(struct node *n, struct nat **out,
                            struct errmsg *em);
/* Waits a few seconds at most for a running update. Accepts NULL. */
void nat_free(struct nat *nat);
