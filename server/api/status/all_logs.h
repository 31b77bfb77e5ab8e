/* GET /logs?all=true: queries every member for the lines of one merged page (log_merge.h).
 *
 * An online member receives forwarded requests with the caller's scopes. An offline member is
 * replaced by its shipped lines. A member that fails is named in the response, and keeps its
 * position in the cursor.
 *
 * Thread: the http thread of the call. */
#pragma once

#include "server/api/status/log_page.h"

/* Reply with the page in `range`, or at the parameter `cursor` or `tail`. Copies the filter and the
 * limit of `page`. */
void list_all_logs(struct call *c, const struct log_page *page,
                   struct line_range range);
