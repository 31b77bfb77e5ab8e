/* The node's events: a history of the last ones, and the clients that listen.
 *
 * Every event has a number, rising by one. Clients see it as "BOOT-NUMBER", so that
 * a client that reconnects after a restart is told that it missed something. Of
 * several events about one transfer only the last is kept, because each carries the
 * whole state of the transfer. The number of the newest event that fell out of the
 * history is remembered.
 *
 * A sink is one listening client. It gets frames ready to be sent. A sink of one
 * transfer gets the events of that transfer under the names `progress`, `completed`,
 * `failed`, `cancelled`, and ends with it. A sink of one document gets all that
 * happens to it, each entry too; these events have a history and numbers of their
 * own (event_feed.h). Others bring an event_source.
 *
 * Thread: the loop, but for events_leave(). */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/event_types.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "crypto/hash.h"
#include "peers/core.h"
#include "server/api/docs/documents.h"
#include "server/api/long_poll.h"
#include "server/api/watch_status.h"
#include "server/daemon.h"
#include "server/http/job.h"

struct events;
struct transfer_info;

/* The facts of an event; borrowed. */
struct event_facts {
    enum event_type type;
    const struct hash *hash;       /* NULL: none (a tag that was deleted) */
    const struct node_id *refused; /* ACCESS: this peer may not read `hash` */
    uint64_t size;
    bool is_complete;
    const char *tag;
    const struct transfer_info *transfer;
    const struct peer *peer;
    enum core_news news; /* PEER */
    const char *name;    /* DISCOVERY: the source; TASK_ERROR: the task; DOC:
                            its name, or NULL; ACCESS: "blob" or "document" */
    const char *state;   /* DISCOVERY, P2P */
    const char *text;    /* what went wrong; NULL: nothing */
    const struct doc_event *doc; /* DOC */
    json_t *data;                /* see events_publish_json() */
};

/* The last event that a client saw. */
struct event_since {
    bool is_given;
    bool is_foreign;             /* of another process, or in the future */
    char boot[DAEMON_BOOT_SIZE]; /* "" for an id that is a number alone */
    uint64_t number;
};

/* Read "BOOT-NUMBER". False when it is not of that form. [any thread] */
bool event_since_parse(const char *text, const char *boot,
                       struct event_since *out);

/* One event as it is kept. */
struct event_view {
    uint64_t number;
    const char *type;
    const char *json; /* its data */
    uint64_t wall_ms; /* when it occurred; 0: unknown */
};

struct call;
struct event_sink;

/* Something else to listen to than the events of the node, with numbers of its own: the id
 * of an event is its number alone. */
struct event_source {
    enum err (*check)(const struct event_sink *sink); /* may it join? */
    /* [http] For an error of `check`. */
    void (*refuse)(struct call *c, const struct http_job *job);
    /* The sink listens from now on, and gets what it missed since `since`. It may end, and
     * leave, inside of this. */
    void (*join)(struct event_sink *sink, const struct event_since *since);
    void (*leave)(struct event_sink *sink); /* once, also if it did not join */
    void (*free_arg)(void *arg);            /* [any thread] */
    uint64_t (*newest)(const struct event_sink *sink); /* the latest number */
    const char *reset_reason; /* for events_send_reset() */
};

struct event_sink {
    struct list node; /* private */
    struct mail mail; /* private */
    unsigned types;   /* bit for each event_type; 0: all */
    unsigned hidden;  /* bit for each acl_kind that the client may not read */
    bool one_transfer;
    uint64_t transfer; /* its id */
    bool one_doc;
    struct doc_ref doc;
    struct node_id doc_id; /* private, as the next */
    struct list of_doc;
    const struct event_source *source; /* NULL: the node */
    void *source_arg;                  /* for it; owned */
    bool wants_status_events;          /* instead of comments */

    /* A frame to send. False: the client is too slow; it will be ended. NULL
     * when the next two are given. */
    bool (*push)(struct event_sink *sink, const char *frame, size_t len);
    /* The event itself instead of a frame; borrowed. False: as above. */
    bool (*take)(struct event_sink *sink, const struct event_view *e);
    /* Instead of a `reset`. */
    void (*lost)(struct event_sink *sink);
    /* Has the client disconnected? events_check() calls this. May be NULL. */
    bool (*is_abandoned)(struct event_sink *sink);
    /* No more frames; called once, unless subscribing failed. */
    void (*end)(struct event_sink *sink);
    /* After events_leave(): the sink is forgotten here. */
    void (*left)(struct event_sink *sink);
};

ERR_RESULT enum err events_new(struct daemon *daemon, struct events **out);
/* End all sinks and stop listening to the modules. */
void events_close(struct events *ev);
void events_free(struct events *ev); /* may be NULL */

/* Begin: missed events are pushed before this returns.
 *   ERR_OK         subscribed; `end` will be called
 *   ERR_NOT_FOUND  no such transfer or document
 *   ERR_EXISTS     the client has seen the end of this transfer: nothing will
 *                  come
 *   ERR_LIMIT      too many clients
 *   ERR_CLOSED     the node is stopping */
ERR_RESULT enum err events_subscribe(struct events *ev, struct event_sink *sink,
                                     const struct event_since *since);

/* [any thread] The client is gone. Allocates nothing. `left` follows, after
 * `end` if that is still due. */
void events_leave(struct events *ev, struct event_sink *sink);

/* The number of the newest event, for such a sink or (NULL) in all. */
uint64_t events_number(const struct events *ev, const struct event_sink *sink);

/* For an event_source: send an event, or end the sink if `data` is NULL. The sink may end, and
 * leave, inside of this. */
void events_send(struct events *ev, struct event_sink *sink, uint64_t number,
                 const char *type, const json_t *data);

/* Like events_send(): report a gap, after which the stream continues from `number`. */
void events_send_reset(struct events *ev, struct event_sink *sink,
                       uint64_t number);

/* For an event_source: the client has to come back. */
void events_end(struct events *ev, struct event_sink *sink);

/* Record and send. */
void events_publish(struct events *ev, const struct event_facts *facts);

/* Record and send an event of the types from IMAGE on. Takes over `data`, which may be NULL. */
void events_publish_json(struct events *ev, enum event_type type, json_t *data);

/* On a consumer, request the state of other hosts from which the clients' events are derived. */
void events_request_view(struct events *ev);

/* End the abandoned streams, and report a new status to the others. The daemon calls this
 * periodically. */
void events_check(struct events *ev);

/* How many clients listen now. */
size_t events_sinks(const struct events *ev);

/* Long poll: the events after a number, or the next ones that come.
 * ERR_LIMIT: too many clients. ERR_CLOSED. */
struct event_poll_job {
    struct http_job job;
    struct event_sink sink; /* the parameters alone: which events */
    struct event_since since;
    struct long_poll poll;
    size_t max_bytes; /* of the answer */
    bool is_full;     /* private, as the next */
    uint64_t last;    /* number of the last event taken */
    /* ---- */
    struct buf events; /* JSON objects, separated by commas */
    uint64_t next;     /* the number to continue after */
    bool is_reset;
};
job_fn event_poll_run, event_poll_release;

/* ---- http ----------------------------------------------------------------*/

/* Does the client want one answer instead of a stream? */
bool call_wants_poll(const struct call *c);
/* Answer with a stream, from `Last-Event-ID` or `since` on. Takes `source_arg` over. */
void call_listen(struct call *c, const struct event_sink *what);
