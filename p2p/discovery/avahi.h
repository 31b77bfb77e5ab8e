/* Internals of the source mdns. One half runs on the loop, the other in a
 * thread that calls avahi-daemon, and a link connects them.
 *
 * Thread: as noted for each function. */
#pragma once

#include <avahi-client/client.h>
#include <avahi-client/lookup.h>
#include <avahi-client/publish.h>
#include <avahi-common/simple-watch.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/map.h"
#include "crypto/node_addr.h"
#include "discovery/discovery.h"
#include "discovery/txt.h"

/* ---- the link --------------------------------------------------------------*/

/* The link carries two kinds of message:
 *
 *     loop   -- avahi_order --> thread     addresses to announce; stop
 *     loop   <-- avahi_word --  thread     nodes seen and lost; status
 *
 * Each side holds a reference, and either may release it last. The loop does
 * not wait for the thread, which can hang until a D-Bus call times out. After
 * avahi_link_close(), messages to the loop are discarded.
 *
 * At most AVAHI_LINK_WORDS messages are in flight. The thread keeps unsent
 * state, replacing older with newer, and is woken when it may send again. A
 * flood of changes therefore costs the loop no memory. */

#define AVAHI_LINK_WORDS 256

struct avahi_link;
struct loop;

struct avahi_order {
    struct mail mail;
    size_t len; /* addresses to announce; none: withdraw */
    struct addr addrs[NODE_ADDR_MAX];
};

/* The changes of status since the previous report. */
struct avahi_news {
    enum discovery_state state; /* RUNNING or FAILED; OFF: unchanged */
    enum discovery_fault why;   /* FAILED */
    char text[256];             /* FAILED: why, and what to do */
    bool is_absent;             /* FAILED: there is no daemon, or no bus */
    bool has_announced;         /* the next field is valid */
    bool is_announced;
    unsigned runs;
    unsigned faults[DISCOVERY_FAULT_COUNT];
    enum discovery_fault last; /* kind of the latest fault with a message */
    char fault_text[256];      /* that message, or "" */
};

struct avahi_word {
    struct mail mail;
    enum { AVAHI_SEEN, AVAHI_LOST, AVAHI_NEWS } kind;
    union {
        struct {
            struct node_addr node;
            char name[TXT_STRING_SIZE];
            char version[TXT_STRING_SIZE];
        } seen;
        struct node_id lost;
        struct avahi_news news;
    };
};

/* Runs on the loop. The message is freed afterwards. */
typedef void avahi_word_fn(const struct avahi_word *w, void *arg);

/* Loop. The link starts with one reference for each side. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err avahi_link_new(struct loop *l, avahi_word_fn *fn, void *arg,
                                   struct avahi_link **out);

/* Loop. Takes ownership of the order, which must come from malloc(). */
void avahi_link_order(struct avahi_link *k, struct avahi_order *o);

/* Loop. Requests that the thread stop, and releases the loop's reference. */
void avahi_link_close(struct avahi_link *k);

/* Loop. The duration of the thread's current Avahi call, or 0 if none is
 * running. */
uint64_t avahi_link_busy_ms(struct avahi_link *k);

/* Thread. Takes ownership of the message, or returns false if the link is full. */
bool avahi_link_tell(struct avahi_link *k, struct avahi_word *w);

/* Thread. Readable after an order, a stop request, or when the link is no
 * longer full. */
int avahi_link_fd(const struct avahi_link *k);

/* Thread. The orders since the last call, oldest first; the caller frees.
 * Makes the descriptor unreadable. Sets `*stop` if the thread must end. */
struct mail *avahi_link_orders(struct avahi_link *k, bool *stop);

/* Thread. Marks the start or the end of calls into Avahi. */
void avahi_link_set_busy(struct avahi_link *k, bool is_busy);

/* Thread, or the loop if the thread failed to start. Releases the thread's
 * reference. */
void avahi_link_unref(struct avahi_link *k);

/* ---- the thread ------------------------------------------------------------*/

/* This half runs in its own thread because nearly every call of
 * libavahi-client, even freeing a client, blocks on a response from
 * avahi-daemon. If the daemon hangs, each call waits for the D-Bus default
 * timeout of 25 s, and avahi_client_new() makes several calls. A custom poll
 * implementation would not help, because these calls do not return to it.
 *
 * Thread: the Avahi thread, except for avahi_half_start(). */

#define AVAHI_SERVICE "_firn._udp"
#define AVAHI_RETRY_MS 5000

/* Our own entry: avahi_publish.c. */
struct avahi_publish {
    AvahiEntryGroup *group; /* NULL: none yet */
    char base[64];          /* the preferred name */
    char name[64];          /* the name in use or being registered */
    unsigned renames;
    size_t addrs_len;
    struct addr addrs[NODE_ADDR_MAX]; /* as ordered */
    uint16_t port;                    /* of the published entry; 0: none */
    bool is_due;                      /* the entry needs an update */
    uint64_t retry_ms;                /* earliest next attempt */
};

/* The entries of others: avahi_browse.c. */
struct avahi_browse {
    AvahiServiceBrowser *browser;
    struct list instances;  /* struct instance */
    struct list unresolved; /* those of them without a resolver */
    size_t instances_len;
    size_t resolvers;
    struct map nodes;   /* struct seen_node by id */
    struct list untold; /* nodes not yet reported to the loop */
};

struct avahi_half {
    struct avahi_link *link;
    AvahiSimplePoll *poll;
    struct node_id id;
    char *node_name;
    char *version;

    AvahiClient *client; /* NULL: none now */
    bool is_connected;   /* the daemon is reachable */
    bool is_running;     /* the daemon has chosen a host name */
    bool is_broken;      /* the client must be replaced */
    uint64_t reopen_ms;  /* time of the next attempt; UINT64_MAX: never */
    struct backoff reopen;
    bool stop;
    uint64_t busy_since_ms; /* end of the last wait */

    struct avahi_news news; /* not yet reported */
    bool has_news;
    struct avahi_publish publish;
    struct avahi_browse browse;
};

/* Loop. Start the thread, which ends and releases its reference when the link
 * is closed. On failure the caller must release that reference. ERR_NOMEM,
 * ERR_LIMIT (no thread or descriptor is available). */
ERR_RESULT enum err avahi_half_start(struct avahi_link *link,
                                     const struct discovery_config *cfg);

/* Queue a status report for the loop; see discovery.h. `fmt` of a fault may be
 * NULL. */
void avahi_half_fault(struct avahi_half *h, enum discovery_fault f,
                      const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void avahi_half_announced(struct avahi_half *h, bool is_announced);

/* Classify a failed call. If the daemon is unavailable, reports that, marks the
 * client as broken and returns true. */
bool avahi_half_call_failed(struct avahi_half *h, int error);

void avahi_publish_init(struct avahi_publish *p, const struct avahi_half *h);
/* Update this node's entry. Returns the deadline for the next call, or
 * UINT64_MAX if only a change requires one. */
uint64_t avahi_publish_drive(struct avahi_half *h, uint64_t now_ms);
/* Withdraw the entry while the daemon changes the host name. */
void avahi_publish_suspend(struct avahi_half *h);
/* Forget the entry after the client was freed. */
void avahi_publish_reset(struct avahi_half *h);

void avahi_browse_init(struct avahi_browse *b);
/* Resolve pending entries and report the results. Returns a deadline like
 * avahi_publish_drive(). */
uint64_t avahi_browse_drive(struct avahi_half *h, uint64_t now_ms);
/* Report every node as lost after the client was freed. */
void avahi_browse_reset(struct avahi_half *h);
/* Free the remaining state. */
void avahi_browse_clear(struct avahi_browse *b);
