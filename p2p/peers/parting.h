/* How the contact with a peer has ended.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#define PARTING_VANISHED_MS 600000

struct core;
struct node_id;

enum peer_parting {
    PARTING_UNKNOWN, /* there was no connection, or it was no longer needed */
    PARTING_GOODBYE, /* the peer closed its link on purpose, as it does when it stops */
    PARTING_LOST /* its connections timed out or broke */
};

/* The result is meaningful only while the peer is not connected. */
enum peer_parting core_parting(const struct core *c, const struct node_id *id);

/* Has a neighbour crashed, or lost its network, within the last PARTING_VANISHED_MS? Its link ended
 * without a goodbye, and no other node reaches it. A neighbour is a Firn node with a lasting link,
 * which knows the cluster's secret if there is one. Stock iroh and passing downloaders never count. */
bool core_has_vanished(const struct core *c, const struct node_id *id);
