/* One stream that a peer opened: its request is read, waits for a place, and
 * is answered.
 *
 *     READING --FIN, parsed--> WAITING --place free--> RUNNING --> ENDING
 *     READING --access is not decided yet--> UNDECIDED --allowed--> WAITING
 *     READING --damaged, too long, too slow, Push--> ENDING
 *     any --stream closed--> gone
 *
 * ENDING: nothing more is queued; the stream has yet to deliver it.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "blobs/blob_wire.h"
#include "blobs/compression.h"
#include "blobs/compressor.h"
#include "blobs/item_writer.h"
#include "blobs/provider.h"
#include "blobs/send_meter.h"
#include "crypto/id.h"

struct get_answer;
struct observer;
struct rationed_blob;
struct stream;
struct timer;
struct upload;

/* Codes of RESET_STREAM, as in newer versions of iroh-blobs. A blob that is
 * not held ends the answer with FIN instead. */
enum {
    ANSWER_REFUSED = 1, /* Push, half a request, or the peer may not read it */
    ANSWER_LIMIT = 2,   /* a limit was exceeded */
    ANSWER_BROKEN = 3   /* the blob is damaged here */
};

enum answer_state {
    ANSWER_READING,
    ANSWER_UNDECIDED,
    ANSWER_WAITING,
    ANSWER_RUNNING,
    ANSWER_ENDING
};

struct answer {
    struct list node; /* provider: all, or those that wait */
    struct provider *provider;
    struct provider_conn *conn;
    struct stream *stream;
    enum answer_state state;
    bool has_place;   /* counted as being served */
    bool is_observer; /* counted as an observer */
    struct buf bytes; /* of the request, until it is parsed */
    size_t counted;   /* bytes of the request, until the end */
    struct request request;
    struct get_answer *get;
    struct observer *observer;
    struct rationed_blob *rationed; /* while a Demand waits: rations.c */
    size_t wanted_holders;          /* of a getter's first Demand */
    struct upload *upload;      /* from the first content byte on; or NULL */
    struct sent_bytes in_stats; /* already counted there */
    uint64_t moved_ms;          /* when something last moved */
    size_t unsent;              /* then */
};

/* A stream was opened by the peer. ERR_NOMEM: reset it. */
ERR_RESULT enum err answer_new(struct provider *p, struct provider_conn *pc,
                               struct stream *s);

/* It has a place: answer. */
void answer_run(struct answer *a);

/* See provider_check_access(). */
void answer_check_access(struct answer *a);

/* End a Demand with this response. */
void answer_grant(struct answer *a, const struct grant *g);

/* End it with a reset. */
void answer_refuse(struct answer *a, uint64_t code);

/* Called every OBSERVE_TICK_MS; for an observer, less often if the CPU is contended. */
void answer_tick(struct answer *a, uint64_t now_ms);

/* Report its state to the meter of its connection. */
void answer_note_state(const struct answer *a);

/* ---- the provider, for its answers (provider.c) ----------------------------*/

/* One per peer that is connected, whatever the number of its connections. */
struct provider_peer {
    struct node_id id;
    size_t conns;
    size_t serving;
    size_t observing;
};

struct provider_conn {
    struct provider *provider;
    struct conn *conn;
    struct provider_peer *peer;
    struct compression compression;
    struct send_meter meter;
    char name[128]; /* short id and address, for the log */
};

struct provider {
    struct provider_config cfg;
    struct timer *tick;
    struct map conns;    /* struct conn * -> struct provider_conn */
    struct map peers;    /* struct node_id -> struct provider_peer */
    struct list answers; /* all that do not wait */
    struct list waiting; /* in order of arrival */
    size_t waiting_len;
    struct list rations; /* struct rationed_blob, the oldest first */
    size_t rations_len;
    struct compressors compressors;
    struct cpu_meter cpu;
    uint64_t reported_ms; /* when the observers last had a tick */
    uint64_t trim_ms;     /* when the next trimming of `compressors` is due */
    struct defer next;    /* gives a free place to the next */
    size_t serving;
    size_t observing;
    size_t request_bytes; /* of all requests that have not ended */
};

/* A stream was opened: its time limit begins. */
void provider_watch(struct provider *p, struct answer *a);

/* The request was read: run the answer, let it wait, or refuse. */
void provider_enter(struct provider *p, struct answer *a);

/* So little is left to send that another may have the place. */
void provider_free_place(struct provider *p, struct answer *a);

/* The answer has ended. */
void provider_leave(struct provider *p, struct answer *a);
