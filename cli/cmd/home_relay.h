/* Warns that a new ticket or invitation names an iroh relay that the node cannot use.
 *
 * Thread: main. */
#pragma once

struct cli;

/* Prints the node's finding as a note. Sends no request unless `ticket` names a relay, and ignores
 * errors. `ticket` is a ticket of a blob or a document, or an invitation. */
void home_relay_warn(struct cli *c, const char *ticket);
