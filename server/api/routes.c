#include "server/api/routes.h"

#include <assert.h>
#include <stdio.h>

#include "server/http/reply.h"
#include "server/http/server.h"
#include "server/http/static_files.h"

#define V1 "/api/v1"

static const struct route table[] = {
#define ROUTE(method, path, id, query, body, scope, ...)                       \
    {method, path, id, query, body, scope, .handle = __VA_ARGS__},
#define ROUTE_IF(...) ROUTE(__VA_ARGS__, .checks_conditions = true)
#include "server/api/routes.inc.h"
#undef ROUTE
#undef ROUTE_IF
};

static_assert(sizeof table / sizeof *table < HTTP_STATS_ROUTES,
              "the metrics need a row for each route");

const struct route_table routes = {table, sizeof table / sizeof *table};

/* The routes whose responses are compiled into the program. */

void handle_dashboard(struct call *c)
{
    reply_dashboard(c);
}

void handle_asset(struct call *c)
{
    char path[256];

    snprintf(path, sizeof path, "/assets/%.200s", c->args[0]);
    reply_embedded(c, path);
}

void handle_openapi(struct call *c)
{
    reply_embedded(c, "/openapi.json");
}

void handle_api_index(struct call *c)
{
    reply_json(c, 200,
               json_pack("{s:s, s:s, s:s}", "explorer", "/#/api", "openapi",
                         "/openapi.json", "metrics", "/metrics"));
}
