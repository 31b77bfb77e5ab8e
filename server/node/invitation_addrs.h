/* The addresses that this node puts into an invitation.
 *
 * Thread: the loop. The node must have a member list, and p2p must be on. */
#pragma once

#include <stdbool.h>

#include "crypto/invitation.h"

struct node;

/* Add this node's best addresses to `c`. A reusable invitation also gets the address of at least one
 * other member that can admit nodes, if any is known, so that it works while either is offline. */
void invitation_add_addrs(const struct node *n, bool is_reusable,
                          struct join_code *c);

/* Is the address of such a member known? */
bool invitation_has_other_member(const struct node *n);
