/* Lets every route that takes the id of a node also take its name.
 *
 * Only the loop knows the names, whereas handlers parse their parameters on an HTTP thread. The
 * names in a request are therefore replaced by ids before its handler runs. A string that names
 * no node stays as it is, and the handler refuses it.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

struct call;

/* Run the handler of the call's route, after a job if the request may contain a name. If several
 * nodes have that name, reply with `node_ambiguous` instead. */
void node_names_handle(struct call *c);
