/* A document's topic: what its nodes tell each other by gossip, between syncs.
 *
 *     live_put: an entry that is written here goes to all nodes
 *     intake:   an entry that comes is checked on a worker, stored, announced
 *     resync:   after a deletion, syncs with neighbours that may be stock iroh
 *
 * Thread: the loop, but for live_msg_write() and live_msg_read(), which have no
 * state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "store/doc.h"

struct doc;
struct gossip_topic;

/* ---- the topic ---------------------------------------------------------- */

/* Messages at once, and per second. An entry above the limit, or too long for a
 * message, is not sent: the neighbours are told that there is news, and
 * sync. */
#define LIVE_BURST 64
#define LIVE_RATE 1000

/* Contents that came faster than LIVE_RATE and are announced later. Stock iroh
 * waits for the announcement; Firn also looks for contents by itself. */
#define LIVE_READY_MAX 65536

/* A LIVE_CONTENT_READY can carry this note about its value (receipts.h). The numbers are on the wire. */
enum live_note {
    LIVE_NO_NOTE,
    LIVE_CONFIRM_REQUEST, /* the sender has the value, but no receipt */
    LIVE_CONFIRMED,       /* the sender serves it to the document's guests */
    LIVE_NOTES
};

struct live {
    struct gossip_topic *topic; /* NULL: not joined */
    uint64_t
        tokens_ms;    /* LIVE_RATE: all of LIVE_BURST may be sent again at this
                           time of the loop; each message moves it on */
    bool is_behind;   /* the neighbours lack entries that were written here */
    bool must_sync;   /* and would not notice that by dates */
    struct buf ready; /* struct announcement, from `ready_at` on */
    size_t ready_at;
};

void live_init(struct live *l);
void live_clear(struct live *l);

/* Join and leave the gossip topic of a document. */
void live_open(struct doc *doc);
void live_close(struct doc *doc);
/* Leave the topic of a document that stays open. */
void live_leave(struct doc *doc);

/* A neighbour on the topic, or the upstream of a light consumer, has come or gone. */
void live_set_neighbor(struct doc *doc, const struct node_id *peer, bool is_up);

/* Disconnect the neighbours that may no longer read the document. */
void live_check_access(struct doc *doc);

/* One more node that has the document. */
void live_add_peer(struct doc *doc, const struct node_addr *peer);

/* Forget the peers for which partners_is_obsolete() is true. */
void live_prune(struct doc *doc);

/* Send an entry that was written here, with its content if that is short and at
 * hand (else empty). */
void live_put(struct doc *doc, const struct doc_entry *e, struct slice content);
/* Until the next live_look(), do not send entries but tell the neighbours that
 * there is news. */
void live_fall_behind(struct doc *doc);
/* Entries were written that have no new date: sync with the neighbours soon. */
void live_sync(struct doc *doc);
/* Announce a content that has come. */
void live_ready(struct doc *doc, const struct hash *h, enum live_note note);
/* Tell the neighbours what a sync has brought: the newest date of each
 * author. */
void live_report(struct doc *doc, const struct doc_head *heads, size_t len);

/* Is a neighbour no member of the cluster? It may be a stock iroh node, which
 * ignores contents that come with their entry. */
bool live_has_strangers(const struct doc *doc);

/* Continue delayed work. True: call it again soon. */
bool live_look(struct doc *doc);

/* ---- messages (docs/internals/protocol.md, "Documents") --------------------------- */

/* So many heads fit into a message of gossip. */
#define LIVE_HEADS_MAX 90

/* Longer contents are not sent with their entry. With such a content a message
 * still fits into one datagram on most networks. */
#define LIVE_CONTENT_MAX 1024

enum live_kind {
    LIVE_PUT,           /* an entry was written; to all */
    LIVE_CONTENT_READY, /* a content has come here; to neighbours */
    LIVE_SYNC_REPORT,   /* a sync brought entries; to neighbours */
    LIVE_KINDS
};

struct live_msg {
    enum live_kind kind;
    struct node_id doc;     /* PUT, SYNC_REPORT */
    struct doc_entry entry; /* PUT: not checked yet (entry.h); key borrowed */
    struct slice content;   /* PUT: of the entry, or empty; not checked yet;
                               borrowed */
    struct hash hash;       /* CONTENT_READY */
    enum live_note note;    /* CONTENT_READY */
    struct doc_head heads[LIVE_HEADS_MAX]; /* SYNC_REPORT: newest first */
    size_t heads_len;
};

/* Append a message with at most LIVE_HEADS_MAX heads.
 *   ERR_TOO_LARGE  the content is longer than LIVE_CONTENT_MAX, or `out` would
 *                  exceed out->max: a PUT with a long key
 *   ERR_NOMEM */
ERR_RESULT enum err live_msg_write(const struct live_msg *m, struct buf *out);

/* Read a message; only the first LIVE_HEADS_MAX heads, which are the newest. An
 * iroh node leaves the topic when it gets a message that it cannot read. So a
 * message with ERR_PARSE must not be passed on. */
ERR_RESULT enum err live_msg_read(const void *bytes, size_t len,
                                  struct live_msg *out);

/* ---- intake: entries that came by gossip -------------------------------- */

#define INTAKE_MAX 4096 /* entries that wait; a sync brings the rest */
#define INTAKE_BATCH 256

struct intake {
    struct list waiting;
    size_t len;
    bool is_busy;
};

void intake_init(struct intake *in);

/* Check and store the entry of a LIVE_PUT, and its content if there is one.
 * Copies. */
void intake_add(struct doc *doc, const struct live_msg *m,
                const struct node_id *from);

/* The same for an entry from a feed (feed.h), whose author is not checked yet. */
void live_receive_pushed(struct doc *doc, const struct live_msg *m,
                         const struct node_id *from);

/* Drop the entries that wait. */
void intake_close(struct doc *doc);

/* ---- resync: after a deletion ------------------------------------------- */

/* Stock iroh accepts an older entry below a newer tombstone, and below an entry
 * with an empty key. Gossip keeps messages for half a minute and may bring it
 * such an entry, and no other node notices. A sync repairs it. So for that time
 * there is a sync after 2, 4, 8, ... seconds with each neighbour that is no
 * member of the cluster. All zeros: nothing was deleted. Loop's time. */
struct resync {
    uint64_t until_ms; /* gossip keeps no older message any longer */
    uint64_t next_ms;
    struct backoff backoff;
};

/* This entry was stored, written here or received. */
void resync_entry(struct doc *doc, const struct doc_entry *e);

/* Continue delayed work. True: call it again soon. */
bool resync_look(struct doc *doc);
