/* The part of the tus protocol that is not a route.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include "server/http/call.h"

/* Add the supported version and extensions to a response to OPTIONS, if its path belongs to
 * resumable uploads. */
void tus_add_options(struct call *c);
