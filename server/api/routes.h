/* The route table of the REST API and the prototypes of its handlers, both generated from
 * routes.inc.h.
 *
 * Thread: any. A handler runs on the HTTP thread of its call. */
#pragma once

#include "server/daemon.h"
#include "server/http/routes.h"

extern const struct route_table routes;

/* void handle_...(struct call *c), for each route */
#define DECLARE(method, path, id, query, body, scope, handle, ...)             \
    call_fn handle;
#define ROUTE(...) DECLARE(__VA_ARGS__, 0)
#define ROUTE_IF ROUTE
#include "server/api/routes.inc.h"
#undef DECLARE
#undef ROUTE
#undef ROUTE_IF
