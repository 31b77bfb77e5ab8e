/* The identity of a caller, as the audit log records it.
 *
 * Thread: http. */
#pragma once

#include "server/http/call.h"

/* Returns the field `by` of an audit entry, or NULL for an unauthenticated caller. `name` receives
 * the user, the token or the account behind the Unix socket, or "". */
const char *audit_identify(const struct call *c,
                           char name[static ACCESS_NAME_SIZE]);
