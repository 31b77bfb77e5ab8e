/* The daemon's carrier for iroh relays; see relay/iroh.h.
 *
 * A thread opens each connection, and verifies the certificate. The loop then reads and writes it
 * without blocking. A server other than relay.iroh gets no token, and must not have a protected
 * address (server/origin/host_rule.h).
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct config;
struct iroh_sockets;
struct node;

/* Validate relay.iroh and its token file. `em` names the setting. Thread: any. */
ERR_RESULT enum err iroh_sockets_check(const struct config *c,
                                       struct errmsg *em);

/* Let the node use iroh relays. An unusable token file is only an error of the home relay, because
 * each attempt reads the file again. `*out` is NULL without p2p.enabled.
 * ERR_INVALID (relay.iroh), ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err iroh_sockets_new(struct node *n, struct iroh_sockets **out,
                                     struct errmsg *em);
/* Call this before node_close(). Accepts NULL. */
void iroh_sockets_free(struct iroh_sockets *all);
