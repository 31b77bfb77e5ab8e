/* Makes this node reachable from other networks by port mapping, dynamic DNS and
 * pkarr. All are off by default. When enabled, the mapping and the records are renewed
 * periodically and whenever the node's addresses change.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct node;
struct nat;

/* Sets `*out` to NULL if all three are off. If the DNS key or the pkarr URL is
 * unusable, returns ERR_INVALID with the reason in `em`. Other errors: ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err nat_new(struct node *n, struct nat **out,
                            struct errmsg *em);
/* If an update is running, waits at most a few seconds for it to finish. Accepts NULL. */
void nat_free(struct nat *nat);
