/* The source mdns, inside the folder: a half on the loop, a half in a thread that speaks to
 * avahi-daemon, and the link between them.
 *
 * Thread: as each function says. */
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

/*     loop   -- avahi_order --> thread     what we announce; stop
 *     loop   <-- avahi_word --  thread     nodes seen and lost, how it fares
 *
 * Both hold the link, and either may be the last: the loop does not wait for
 * the thread, which may hang in a call for as long as D-Bus lets it. After
 * avahi_link_close() words go nowhere.
 *
 * Words under way are bounded (AVAHI_LINK_WORDS). The thread keeps what it
 * could not say, newer over older, and is woken when it may speak again; so a flood of changes
 * costs the loop no memory. */

#define AVAHI_LINK_WORDS 256

struct avahi_link;
struct loop;

struct avahi_order {
    struct mail mail;
    size_t len; /* addresses to announce; none: withdraw */
    struct addr addrs[NODE_ADDR_MAX];
};

/* How it fares, since the last such word. */
struct avahi_news {
    enum discovery_state state; /* RUNNING, FAILED; OFF: as it was */
    enum discovery_fault why;   /* FAILED */
    char text[256];             /* FAILED: why, and what to do */
    bool is_absent;             /* FAILED: there is no daemon, or no bus */
    bool has_announced;         /* the next one counts */
    bool is_announced;
    unsigned runs;
    unsigned faults[DISCOVERY_FAULT_COUNT];
    enum discovery_fault last; /* the kind of the last one with a text */
    char fault_text[256];      /* ""  none had one */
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

/* On the loop. The word is freed afterwards. */
typedef void avahi_word_fn(const struct avahi_word *w, void *arg);

/* Loop. Held twice: once by each side. ERR_NOMEM, ERR_LIMIT. */
ERR_RESULT enum err avahi_link_new(struct loop *l, avahi_word_fn *fn, void *arg,
                                   struct avahi_link **out);

/* Loop. Takes the order, which malloc() gave. */
void avahi_link_order(struct avahi_link *k, struct avahi_order *o);

/* Loop. Tells the thread to stop, and gives up the loop's hold. */
void avahi_link_close(struct avahi_link *k);

/* Loop. For how long has the thread been in one call of Avahi? 0: it is not. */
uint64_t avahi_link_busy_ms(struct avahi_link *k);

/* Thread. False: there is no room now, keep the word. True: taken. */
bool avahi_link_tell(struct avahi_link *k, struct avahi_word *w);

/* Thread. Readable when there is an order, a stop, or room again. */
int avahi_link_fd(const struct avahi_link *k);

/* Thread. The orders since the last call, oldest first; the caller frees.
 * Makes the descriptor unreadable. `*stop`: no more is wanted. */
struct mail *avahi_link_orders(struct avahi_link *k, bool *stop);

/* Thread. From now on, or no longer, in calls of Avahi. */
void avahi_link_set_busy(struct avahi_link *k, bool is_busy);

/* Thread, or the loop when no thread came to be: gives up its hold. */
void avahi_link_unref(struct avahi_link *k);

/* ---- the thread ------------------------------------------------------------*/

/* The half of the source mdns that runs in a thread of its own, because nearly
 * every call of libavahi-client is a question to avahi-daemon and waits for its
 * answer, even freeing a client. It gives D-Bus no time limit, so that of D-Bus
 * holds: 25 s when the daemon hangs, several times over in one
 * avahi_client_new(). A poll of our own under it would not help, since these
 * calls do not return to it.
 *
 * Thread: the thread's, but for avahi_half_start(). */

#define AVAHI_SERVICE "_firn._udp"
#define AVAHI_RETRY_MS 5000

/* Our own entry: avahi_publish.c. */
struct avahi_publish {
    AvahiEntryGroup *group; /* NULL: none yet */
    char base[64];          /* the name that we would like */
    char name[64];          /* the one we have, or try to get */
    unsigned renames;
    size_t addrs_len;
    struct addr addrs[NODE_ADDR_MAX]; /* as ordered */
    uint16_t port;                    /* in the entry that is out; 0: none is */
    bool is_due;                      /* the entry is not yet as it should be */
    uint64_t retry_ms;                /* not before */
};

/* The entries of others: avahi_browse.c. */
struct avahi_browse {
    AvahiServiceBrowser *browser;
    struct list instances;  /* struct instance */
    struct list unresolved; /* those of them without a resolver */
    size_t instances_len;
    size_t resolvers;
    struct map nodes;   /* struct seen_node by id */
    struct list untold; /* nodes of which the loop must hear */
};

struct avahi_half {
    struct avahi_link *link;
    AvahiSimplePoll *poll;
    struct node_id id;
    char *node_name;
    char *version;

    AvahiClient *client; /* NULL: none now */
    bool is_connected;   /* the daemon is there */
    bool is_running;     /* and has settled on a name of the machine */
    bool is_broken;      /* the client is of no more use */
    uint64_t reopen_ms;  /* when to make a new client; UINT64_MAX: not */
    struct backoff reopen;
    bool stop;
    uint64_t busy_since_ms; /* when it waited last */

    struct avahi_news news; /* not yet told */
    bool has_news;
    struct avahi_publish publish;
    struct avahi_browse browse;
};

/* Loop: start the thread, which ends by itself when the link is closed, and
 * gives up its hold of the link. On failure the hold is the caller's.
 * ERR_NOMEM, ERR_LIMIT (no thread, no descriptor). */
ERR_RESULT enum err avahi_half_start(struct avahi_link *link,
                                     const struct discovery_config *cfg);

/* What the loop is to hear, soon, see discovery.h. `fmt` of a fault may be NULL.
 */
void avahi_half_fault(struct avahi_half *h, enum discovery_fault f,
                      const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void avahi_half_announced(struct avahi_half *h, bool is_announced);

/* A call failed. True: for want of the daemon, which is told, and the client
 * is broken. False: for a reason of its own. */
bool avahi_half_call_failed(struct avahi_half *h, int error);

void avahi_publish_init(struct avahi_publish *p, const struct avahi_half *h);
/* Bring our entry to what it should be. Gives when it wants to be called
 * again at the latest, UINT64_MAX for when something has changed. */
uint64_t avahi_publish_drive(struct avahi_half *h, uint64_t now_ms);
/* The daemon is about to change the name of the machine: our entry with it. */
void avahi_publish_suspend(struct avahi_half *h);
/* The client is gone, and with it all that was the daemon's. */
void avahi_publish_reset(struct avahi_half *h);

void avahi_browse_init(struct avahi_browse *b);
/* Resolve what waits for it, tell what is known. As above. */
uint64_t avahi_browse_drive(struct avahi_half *h, uint64_t now_ms);
/* The client is gone: every node is lost. */
void avahi_browse_reset(struct avahi_half *h);
/* At the end: frees what is left. */
void avahi_browse_clear(struct avahi_browse *b);
