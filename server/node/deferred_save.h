/* The member list on a stalled disk; defined in membership.c.
 *
 * Thread: the loop. */
#pragma once

struct node;

/* Save the member list if a stalled disk has prevented that. Call this periodically. */
void cluster_save_deferred(struct node *n);
