/* Decides through which iroh relay, if any, this node dials a peer.
 *
 * A relay learns who talks to whom, so the node contacts one only with consent:
 *
 *     relay.iroh              for members, and for peers that announce the same relay
 *     a ticket                for the ticket's node, while that node is needed
 *     an invitation           for the members of that cluster
 *     relay.iroh_others=any   for every peer that announces a relay
 *
 * An announcement (multicast, DNS, a peer record) is not consent. The file `relays` keeps the
 * relays of tickets and invitations across restarts.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "crypto/invitation.h"
#include "crypto/node_addr.h"

struct node;
struct peer;

/* Call this before documents and peers open. A damaged file is logged, and its intact lines are
 * used. ERR_NOMEM */
ERR_RESULT enum err iroh_consent_open(struct node *n);
void iroh_consent_close(struct node *n); /* also when it was never opened */

/* The canonical URL of relay.iroh, or "". Valid until the node closes. */
const char *iroh_consent_home(const struct node *n);

/* A user has passed a ticket with this node. A relay that is malformed or not allowed is ignored,
 * because the direct addresses may suffice. */
void iroh_consent_add_ticket(struct node *n, const struct node_addr *from);
/* Likewise for each node of a document ticket, which may be malformed. */
void iroh_consent_add_doc_ticket(struct node *n, const char *ticket);
/* Likewise for an invitation, directly before join_start(). A relay that is not allowed is removed
 * from `code`, and `refusal` then says why. */
void iroh_consent_add_invitation(struct node *n, struct join_code *code,
                                 struct errmsg *refusal);

/* A download or a document is about to dial `node`. Sets its relay, if one is allowed. */
void iroh_consent_prepare_dial(struct node *n, struct node_addr *node);

/* For relay_config.find_iroh_url; `arg` is the node. The URL is valid until the next call of a
 * function of this module. */
const char *iroh_consent_find_url(const struct node_id *peer, void *arg);
/* For peers_config.has_relay; `arg` is the node. */
bool iroh_consent_allows_link(const struct peer *peer, void *arg);
