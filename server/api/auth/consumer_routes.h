/* The operations that a consumer refuses, because the other members would not accept their effect.
 * This check only provides a clear error: the other members enforce the limits themselves.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <stdbool.h>

struct call;

/* Returns false after replying, if this node is a consumer and cannot serve the call's route. */
bool call_check_consumer(struct call *c);

/* Reply that this node is a consumer. `action` completes "it cannot ...". A handler needs this if
 * the refusal depends on the object, or if the node learns of its demotion during the call. */
void reply_consumer(struct call *c, const char *action);
