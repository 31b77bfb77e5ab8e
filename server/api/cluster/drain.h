/* The parts of a response that a drain and a removal share.
 *
 * Thread: an HTTP thread, unless a function is marked [loop]. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

struct call;
struct loss_report;
struct node;
struct node_id;

/* The schema Drain, without the names that the caller may not read. NULL: out of memory. */
json_t *json_loss_report(const struct call *c, const struct loss_report *r);

/* Why loss_is_drained() is false, as a static clause such as "it is not draining". */
const char *explain_undrained(const struct loss_report *r);

/* [loop] Has `id` left the cluster of `n`, or been removed from it? */
bool is_former_member(const struct node *n, const struct node_id *id);
/* Reply that the node in the path is such a member, so that a client recognises a repeated removal. */
void reply_former_member(struct call *c);
