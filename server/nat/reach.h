/* How others find this machine from afar: a port of the router leads to it, and the DNS has its
 * addresses. Both are off unless the settings say otherwise, and done again whenever the
 * addresses change.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct node;
struct reach;

/* ERR_INVALID: the key of the DNS; `em` says why. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err reach_new(struct node *n, struct reach **out,
                              struct errmsg *em);
/* Waits for what is under way, some seconds at most. May be NULL. */
void reach_free(struct reach *r);
