/* Feeds, which replace gossip between a light consumer (light.h) and its upstream. A feed is one
 * unidirectional stream in each direction, on the consumer's connection of SYNC_STREAMS_ALPN.
 *
 *     consumer subscribes -> member confirms -> consumer syncs -> both push new entries
 *
 * The sync starts after the confirmation, so every entry is either compared or pushed. Entries that
 * do not fit into the queue are left to another sync.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/map.h"
#include "crypto/id.h"
#include "documents/light.h"
#include "quic/framing.h"

struct conn;
struct doc;
struct doc_entry;
struct stream;

struct doc_feed {
    struct docs *docs;
    struct node_id peer;
    struct conn *conn; /* NULL: not connected */
    struct stream *in, *out;
    struct framing_reader reader;
    struct buf queue;    /* frames of the next batch */
    struct list pending; /* in feeds.pending */
    struct list viewer;  /* in feeds.viewers */
    bool is_subscribed;
    bool has_fleet;    /* the subscription includes other consumers */
    bool owes_confirm; /* a member has yet to confirm the subscription */
    bool is_behind;    /* an entry was not queued */
};

struct feeds {
    struct list pending; /* feeds with something to send */
    struct timer *flush;
    uint64_t next_flush_ms; /* the earliest, by the loop's clock */

    /* On a full member. */
    struct map subscribers; /* node id -> struct doc_feed */
    struct list viewers;    /* the subscribers with `has_fleet` */

    /* On a light consumer. */
    struct doc_feed upstream;
    struct dial *dial;
    struct timer *retry;
    struct backoff backoff;
    unsigned failures; /* since the last confirmation */
    bool wants_fleet, has_loaded_fleet;
};

/* feeds_clear() must follow, also after ERR_NOMEM. */
ERR_RESULT enum err feeds_init(struct docs *d);
void feeds_clear(struct docs *d);

/* The endpoint, the cluster or its member list has changed: open and close feeds accordingly. */
void feeds_update(struct docs *d);
/* The link to a member has opened or closed. */
void feeds_note_link(struct docs *d, const struct node_id *id, bool is_up);
/* Make all subscribers choose another upstream, if they have one. */
void feeds_dismiss(struct docs *d);
/* For conn_ops.uni_stream; `arg` is the struct docs. */
void feeds_accept_stream(struct conn *c, struct stream *s, void *arg);

/* Push a newly stored entry to the feeds that carry it. `content` may be empty. `from` is the
 * sender, or NULL for a local write. */
void feeds_put(struct doc *doc, const struct doc_entry *e, struct slice content,
               const struct node_id *from);
/* Entries were written without feeds_put(), so every feed needs a sync. */
void feeds_fall_behind(struct doc *doc);

/* Does the feed with this peer include the entries of all consumers? */
bool feeds_carries_fleet(const struct docs *d, const struct node_id *peer);
