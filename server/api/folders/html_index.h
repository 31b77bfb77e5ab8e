/* One level of a collection as an HTML page, for browsers, `rclone copy` and `wget -r`.
 *
 * Thread: the http thread of the call. */
#pragma once

#include "base/buf.h"
#include "server/http/call.h"

/* Reply with the index of the folder `path`, which has no slash at its end and is empty for the
 * top level. c->state must be a struct open_collection. */
void html_index_reply(struct call *c, struct slice path);
