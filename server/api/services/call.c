/* /services/{name}/call/…: a request for a service.
 *
 * The path and the query belong to the service, so the parameters of this route are header
 * fields. forward.h describes the path that the request takes. */
#include <string.h>

#include "base/units.h"
#include "server/api/cluster/nodes.h"
#include "server/api/routes.h"
#include "server/http/body.h"
#include "server/http/reply.h"
#include "server/services/service.h"

#define NODE_TEXT_MAX 255
#define TIMEOUT "X-Firn-Timeout"
#define TIMEOUT_DEFAULT_MS 60000
#define TIMEOUT_MAX_MS 600000
/* A spool evicts cached files and takes space from the store, to which the caller has no right. */
#define SPOOL_MAX_BYTES (16u << 20)

/* Returns false after replying. */
static bool read_destination(struct call *c, struct forward_to *to)
{
    const char *timeout = call_header(c, TIMEOUT);

    *to = (struct forward_to){.node = call_header(c, FORWARD_TO_NODE),
                              .service = c->args[0],
                              .timeout_ms = TIMEOUT_DEFAULT_MS};
    if (!service_name_is_valid(to->service))
        reply_problem(c, PROBLEM_SERVICE_NOT_FOUND,
                      "\"%.100s\" is not a valid name of a service",
                      to->service);
    else if (to->node != NULL &&
             (*to->node == '\0' || strlen(to->node) > NODE_TEXT_MAX ||
              !uri_is_text(to->node)))
        reply_invalid(c, "",
                      FORWARD_TO_NODE " must be the name or id of a node");
    else if (timeout != NULL &&
             (!units_parse_timeout(timeout, &to->timeout_ms) ||
              to->timeout_ms == 0 || to->timeout_ms > TIMEOUT_MAX_MS))
        reply_invalid(c, "",
                      TIMEOUT " must be a duration of at most 10 minutes, "
                              "such as 30s");
    return c->response == NULL;
}

void handle_service_call(struct call *c)
{
    struct forward_to to;

    /* A refusal promises that nothing was delivered, so it must precede the call. */
    body_accept(c);
    if (c->response != NULL || !read_destination(c, &to))
        return;
    c->spool_max = SPOOL_MAX_BYTES;
    forward_client_request(c, &to);
    /* Only the service evaluates a condition. */
    condition_clear(&c->condition);
}
