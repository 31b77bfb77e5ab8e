/* Up to 0.9.0, a node without a member list or an access rule let every peer sync its documents, and
 * therefore recorded no share for a ticket. This migration creates those shares.
 *
 * Thread: the loop, but not a callback, because the function runs the loop. */
#pragma once

struct node;

/* Share each own or joined document that has saved peers, with its present values, unless the database records that this was
 * done. Call it after the documents are open, and before peers can connect. A failure is logged, and
 * the next start tries again. */
void migrate_document_shares(struct node *n);
