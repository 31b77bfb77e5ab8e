/* How the contact with a peer has ended.
 *
 * Thread: the loop. */
#pragma once

struct core;
struct node_id;

enum peer_parting {
    PARTING_UNKNOWN, /* there was no connection, or it was no longer needed */
    PARTING_GOODBYE, /* the peer closed its link on purpose, as it does when it stops */
    PARTING_LOST /* its connections timed out or broke */
};

/* The result is meaningful only while the peer is not connected. */
enum peer_parting core_parting(const struct core *c, const struct node_id *id);
