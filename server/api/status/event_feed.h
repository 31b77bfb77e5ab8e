/* Inside of events.h: where events come from, how they look, and the events of
 * single documents. For events.c alone.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/replay.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "discovery/discovery.h"
#include "documents/documents.h"
#include "server/api/status/events.h"

struct mailbox;
struct timer;

/* ---- sinks of any kind (events.c) -----------------------------------------*/

struct sinks {
    struct daemon *daemon;
    struct list all; /* event_sink.node */
    size_t len;
    struct mailbox *leaving;
    struct timer *heartbeat;
};

/* Tell it that no more will come; nothing when it has ended. */
void sinks_end(struct sinks *s, struct event_sink *sink);
/* Send to one; it is ended when it is too slow. */
void sinks_send(struct sinks *s, struct event_sink *sink,
                const struct event_view *e);
/* Whether the client asked for the events after `since` and `history` still has them all.
 * If some are lost, the client is sent a `reset`. */
bool sinks_can_resume(struct sinks *s, struct event_sink *sink,
                      const struct replay *history,
                      const struct event_since *since);

/* ---- events of single documents -------------------------------------------
 *
 * These events have their own replay buffer and numbers, because entries would evict
 * all other events of the node. They are kept as records and rendered on demand: tens of
 * thousands may arrive in a second, and usually no client is subscribed. Their sinks
 * have `one_doc` set. */
struct doc_record {
    struct replay_record head;
    struct node_id doc;
    enum doc_news news;
    bool has_peer;
    struct node_id peer;
    struct node_id author; /* INSERT_* */
    struct hash hash;      /* INSERT_*, CONTENT_READY */
    uint64_t size;         /* INSERT_* */
    uint64_t timestamp;
    uint64_t entries_in, entries_out; /* SYNC_FINISHED */
    struct slice text;                /* the key, or what went wrong */
};

struct doc_events {
    struct replay history; /* struct doc_record, each followed by its text */
    struct sinks *sinks;   /* all; borrowed */
    struct list listening; /* event_sink.of_doc */
};

/* On any result clear it. */
ERR_RESULT enum err doc_events_init(struct doc_events *de, struct sinks *sinks);
void doc_events_clear(struct doc_events *de);

/* The sink listens from now on; the events that it missed are sent. */
void doc_events_join(struct doc_events *de, struct event_sink *sink,
                     const struct event_since *since);

/* ---- the listeners of the modules -----------------------------------------*/

struct event_feed {
    struct daemon *daemon;
    struct doc_events *docs;
    struct docs_listener listener;
    /* The last event of each source of discovery. */
    struct {
        enum discovery_state state;
        char error[256];
    } sources[DISCOVERY_KINDS];
    bool is_fresh;     /* the last event was about a blob that came complete */
    struct hash fresh; /* which */
};
void event_feed_start(struct event_feed *f, struct daemon *daemon,
                      struct doc_events *docs);
void event_feed_stop(struct event_feed *f);

/* The data of an event as one line of JSON, allocated; NULL: out of memory. */
char *event_json(const struct event_facts *facts, const char *transfer_tag);
