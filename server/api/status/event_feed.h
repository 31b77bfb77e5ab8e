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
/* Tell it that it missed something; it continues after `number`. */
void sinks_reset(struct sinks *s, struct event_sink *sink, uint64_t number);

/* ---- the last events of documents -----------------------------------------
 *
 * Compact records in one block of memory: there may be ten thousands of entries a
 * second, and most of the time nobody listens. A new record takes the place of the
 * oldest. */
struct doc_log;

struct doc_record {
    uint64_t number; /* rises by one; given by the log */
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

/* Takes `bytes` of memory as it fills; far more than a record with the longest
 * key. ERR_NOMEM */
ERR_RESULT enum err doc_log_new(size_t bytes, struct doc_log **out);
void doc_log_free(struct doc_log *l); /* may be NULL */

/* Copies, and fills in the number. */
void doc_log_add(struct doc_log *l, struct doc_record *r);

/* Numbers of the newest record, and of the newest that made room; 0: none. */
uint64_t doc_log_number(const struct doc_log *l);
uint64_t doc_log_lost(const struct doc_log *l);

/* From the oldest on; *it begins with 0. NULL: no more. Valid until the next is
 * added. */
const struct doc_record *doc_log_next(const struct doc_log *l, size_t *it);

/* ---- events of single documents -------------------------------------------
 *
 * They have a history and numbers of their own, because entries would push all other
 * events out of the node's history. Their sinks have `one_doc`. */
struct doc_events {
    struct doc_log *log;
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
