/* Pagination of a small list that a handler builds completely in memory.
 *
 * These functions read the parameters `limit` and `cursor`, and reply with one page, its
 * `next` and its Link. Without `limit`, the page has all remaining items.
 *
 * `order` names the fields by which the items are sorted, separated by spaces. A leading
 * "-" reverses a field, as in "-created id". The fields hold strings, integers, booleans or
 * null. Together they identify an item, and they never change. A cursor contains their
 * values, so it stays valid when items are added or deleted.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <jansson.h>

#include "server/http/call.h"

/* Keeps the given order, for a list that changes only by growing at its end. */
#define ITEMS_BY_POSITION ""

/* For a handler that selects its page first. `*out` becomes the array of the cursor's values, whose
 * types are unchecked, or NULL for the first page. The caller releases it, also after the result
 * false, which means that the call was refused. */
bool items_read_cursor(struct call *c, const char *order, json_t **out);

/* Takes ownership of `items`; NULL means that memory ran out. */
void reply_items(struct call *c, json_t *items, const char *order);

/* The same for an object that has `items` among other fields. */
void reply_items_object(struct call *c, json_t *object, const char *order);
