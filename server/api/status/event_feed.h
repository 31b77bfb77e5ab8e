/* Internals of events.h: the listeners that produce events, the JSON of an event, and
 * the events of single documents.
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
    enum watch_status status; /* as last reported */
};

/* End the sink's stream. Does nothing if the stream has already ended. */
void sinks_end(struct sinks *s, struct event_sink *sink);
/* Send an event to one sink. A sink that is too slow is ended. */
void sinks_send(struct sinks *s, struct event_sink *sink,
                const struct event_view *e);
/* Return true if the client requested the events after `since` and `history` still has
 * all of them. If some are lost, the client is sent a `reset`. */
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
    struct slice text;                /* the key, or the error */
};

struct doc_events {
    struct replay history; /* struct doc_record, each followed by its text */
    struct sinks *sinks;   /* borrowed */
    struct list listening; /* event_sink.of_doc */
};

/* Call doc_events_clear() even if this fails. ERR_NOMEM */
ERR_RESULT enum err doc_events_init(struct doc_events *de, struct sinks *sinks);
void doc_events_clear(struct doc_events *de);

/* Subscribe the sink and send it the events that it missed. */
void doc_events_join(struct doc_events *de, struct event_sink *sink,
                     const struct event_since *since);

/* ---- the listeners of the modules -----------------------------------------*/

struct event_feed {
    struct daemon *daemon;
    struct doc_events *docs;
    struct docs_listener listener;
    /* The latest reported state of each discovery source. */
    struct {
        enum discovery_state state;
        char error[256];
    } sources[DISCOVERY_KINDS];
    bool is_fresh;     /* the previous event added a complete blob */
    struct hash fresh; /* that blob */
    /* A tag that was removed, unless it is set again at once; "": none. */
    char untagged_name[STORE_TAG_MAX + 1];
    struct defer untagged;
    /* The latest error of a sync concerned a system document. */
    bool is_sync_fault_shared;
};
void event_feed_start(struct event_feed *f, struct daemon *daemon,
                      struct doc_events *docs);
void event_feed_stop(struct event_feed *f);

/* The data of an event as one line of JSON, allocated; NULL: out of memory. */
char *event_json(const struct event_facts *facts, const char *transfer_tag);
