/* The bottleneck of a transfer, and the verdict that is drawn from samples of it.
 * bottleneck_sample.c takes the samples.
 *
 * Pure. Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "limits/limits.h"

enum bottleneck_kind {
    BOTTLENECK_NONE, /* the measurements show no single cause */
    BOTTLENECK_DOWNLOAD_LIMIT,
    BOTTLENECK_UPLOAD_LIMIT, /* of the peer */
    BOTTLENECK_LINK,
    BOTTLENECK_RELAY,
    BOTTLENECK_DISK, /* verifying and writing on this node */
    BOTTLENECK_PEER_DISK,
    BOTTLENECK_QUEUE,
    BOTTLENECK_PEER_QUEUE,
    BOTTLENECK_NO_SOURCE,
    BOTTLENECK_ORIGIN, /* the web server of an import, or the path to it */
    BOTTLENECK_KINDS
};
const char *bottleneck_kind_name(enum bottleneck_kind k); /* "link", ... */

struct bottleneck_node {
    bool is_known;
    struct node_id id;
    char name[64]; /* "": unknown */
};

struct bottleneck {
    enum bottleneck_kind kind;
    struct bottleneck_node peer;  /* the main source, if the cause is remote */
    size_t other_sources;         /* that are sending besides `peer` */
    struct bottleneck_node relay; /* RELAY: the first node of the path */
    struct limit_binding limit;   /* DOWNLOAD_LIMIT, UPLOAD_LIMIT */
    uint64_t rtt_ns;              /* LINK, RELAY: the least of the connection */
    uint32_t loss_ppm;            /* LINK, RELAY */
};

/* A kind becomes the verdict with BOTTLENECK_ENTER of the latest 16 samples, and remains
 * the verdict while it has BOTTLENECK_STAY of them. */
#define BOTTLENECK_ENTER 10
#define BOTTLENECK_STAY 4

/* A zeroed struct has no verdict. */
struct bottleneck_verdict {
    struct bottleneck current; /* the latest sample of the verdict's kind */
    uint16_t history[BOTTLENECK_KINDS]; /* private: a bit for each sample */
};

/* Begin with this verdict. Samples of other kinds remove it within a second. */
void bottleneck_presume(struct bottleneck_verdict *v, enum bottleneck_kind k);

/* Returns true if the kind, the peer or the limit of `current` has changed. */
bool bottleneck_vote(struct bottleneck_verdict *v,
                     const struct bottleneck *sample);
