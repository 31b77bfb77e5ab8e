/* What GET /logs and GET /audit need for their parameter `node`, and the state of log shipping. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/logs/collect.h"

struct call;

/* [http] Collect the lines of the node that `?node=` names, or reply with an error. On success
 * `finish` runs, and takes the lines from call_shipped(). */
void call_collect(struct call *c, enum log_kind kind,
                  void (*finish)(struct call *c));

/* [http] The sorted lines, which the call owns; NULL before call_collect() has finished. */
const struct shipped_lines *call_shipped(const struct call *c);

/* [http] Add the member `shipped` to a response, if the call has collected lines. */
json_t *json_put_shipped(json_t *response, const struct call *c);
