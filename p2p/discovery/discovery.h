#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"

/* Where hints about other nodes come from. The front door of the folder.
 *
 *     static   the list in the settings; host names are looked up
 *     mdns     Avahi: DNS-SD service _firn._udp, also our own entry
 *     lan      iroh's own multicast format, both ways
 *     dns      TXT records at _iroh.<id>.<domain>, for ids that are known
 *     dht      signed addresses in the BitTorrent DHT, both ways
 *
 * Each source is a module of its own behind `struct source_ops` (below); it
 * can be switched off, and when it fails the others and the node go on: it
 * says so in its status, tries again by itself, and counts.
 *
 *     OFF      switched off, not started, or waiting for an optional service
 *     STARTING no word from the system yet
 *     RUNNING
 *     FAILED   `error` says why and what to do; it tries again
 *
 * A sighting is a hint and nothing more: who is really there is proven by the
 * handshake. Everything that others can send is bounded in
 * discovery_int.h; each time a limit is reached counts as the fault `limit`.
 *
 * Thread: the loop, for every function and every callback. A callback never
 * runs inside a call by the user; inside one, everything but discovery_free()
 * may be called. */
struct discovery;
struct key;
struct loop;
struct txt;

enum discovery_kind {
    DISCOVERY_STATIC,
    DISCOVERY_MDNS,
    DISCOVERY_LAN,
    DISCOVERY_DNS,
    DISCOVERY_DHT,
    DISCOVERY_KINDS
};
const char *discovery_kind_name(enum discovery_kind k); /* "static", ... */

#define SIGHTING_TEXT_SIZE 64

/* What a source knows of one node now. */
struct sighting {
    struct node_addr node;
    char name[SIGHTING_TEXT_SIZE];    /* as the node calls itself; "" unknown;
                                      printable, checked UTF-8 */
    char version[SIGHTING_TEXT_SIZE]; /* "" unknown */
    uint64_t since_ms; /* loop time of the first and the last word of it */
    uint64_t last_ms;
};

struct discovery_listener {
    /* Seen for the first time, with other hints than before, or again after
     * having been lost. Never called for ourselves. */
    void (*seen)(const struct sighting *s, enum discovery_kind k, void *arg);
    /* The source has no word of it any more. */
    void (*lost)(const struct node_id *id, enum discovery_kind k, void *arg);
    /* The status of a source changed, or it counted troubles; those are told
     * at most once a second. */
    void (*changed)(enum discovery_kind k, void *arg);
    void *arg;
    /* Our own id is announced with these addresses, of which some may be ours:
     * an echo, or another node with our key. May be NULL. */
    void (*own)(const struct node_addr *node, void *arg);
    /* Nodes may be at these addresses, and nothing says which. Repeated from time
     * to time as long as that is so; ours may be among them. May be NULL. */
    void (*at)(const struct addr *addrs, size_t len, void *arg);
};

struct discovery_config {
    struct loop *loop;        /* borrowed; must outlive */
    const struct node_id *id; /* ours; copied, as all that follows */
    const char *name;         /* ours */
    const char *version;      /* ours */
    const char *relay;        /* URL of our iroh relay; NULL or "": none */
    bool is_enabled[DISCOVERY_KINDS];
    /* static: "ID@ip:port", "ID@host:port", "ID" (for dns or dht to find), a ticket of
     * any kind, "host:port" or "ip:port" */
    const char *const *entries;
    size_t entries_len;
    /* dns: search domains, "example.org"; servers "ip:port", none: those of
     * the system */
    const char *const *domains;
    size_t domains_len;
    const struct addr *dns_servers;
    size_t dns_servers_len;
    /* dht: entry points, "host:port" or "ip:port"; the key that belongs to `id`,
     * which is borrowed and must outlive */
    const char *const *bootstrap;
    size_t bootstrap_len;
    const struct key *key;
    uint16_t lan_port;                  /* 5353; tests choose another */
    struct discovery_listener listener; /* required, all three */
};

/* Start what is enabled. Sources that cannot start are FAILED, which is no
 * error of this call.
 *   ERR_INVALID  an entry of `entries`, `domains` or `bootstrap` is malformed, or
 *                there are too many; `em` says which and how
 *   ERR_NOMEM */
ERR_RESULT enum err discovery_new(const struct discovery_config *cfg,
                                  struct discovery **out, struct errmsg *em);

/* Validate `entries`, `domains` and `bootstrap` as discovery_new() does. Of the other
 * fields, only `is_enabled` is read.
 * ERR_INVALID */
ERR_RESULT enum err discovery_check(const struct discovery_config *cfg,
                                    struct errmsg *em);

/* Withdraw our entries, stop, free. No callback runs any more. libuv handles
 * close behind; loop_free() waits for them. May be NULL. */
void discovery_free(struct discovery *d);

/* What to tell others of ourselves: the addresses of our endpoint. Wildcards
 * are left out, loopback too unless there is nothing else, and what goes
 * beyond NODE_ADDR_MAX. Call it again when they may have changed; the same
 * ones again do nothing. None: withdraw. */
void discovery_announce(struct discovery *d, const struct addr *addrs,
                        size_t len);

/* Is somebody waiting for peers (few connected, or lost ones)? Sources that
 * query then do so more often. */
void discovery_set_looking(struct discovery *d, bool is_looking);

/* Ask the sources that can find a node by its id (dns, dht, and static for an entry with a
 * host name). The results arrive through `seen`. dns and dht ignore a request that is repeated soon. */
void discovery_resolve(struct discovery *d, const struct node_id *id);

enum discovery_state {
    DISCOVERY_OFF,
    DISCOVERY_STARTING,
    DISCOVERY_RUNNING,
    DISCOVERY_FAILED
};
const char *discovery_state_name(enum discovery_state s); /* "off", ... */

/* Why a source failed, for counting. X(NAME, text) */
#define DISCOVERY_FAULTS(X)                                                    \
    X(NO_DAEMON, "no_daemon")       /* avahi-daemon or the bus is not there */ \
    X(SOCKET, "socket")             /* no socket, no group joined */           \
    X(SEND, "send")                 /* the kernel would not send */            \
    X(MALFORMED, "malformed")       /* what came in made no sense */           \
    X(UNRESOLVABLE, "unresolvable") /* no such name */                         \
    X(TIMEOUT, "timeout")           /* no answer of a server */                \
    X(LIMIT, "limit")               /* a ceiling was met */                    \
    X(COLLISION, "collision")       /* the name of our entry is taken */

enum discovery_fault {
#define DISCOVERY_FAULT_ENUM(name, text) DISCOVERY_FAULT_##name,
    DISCOVERY_FAULTS(DISCOVERY_FAULT_ENUM)
#undef DISCOVERY_FAULT_ENUM
        DISCOVERY_FAULT_COUNT
};
const char *discovery_fault_name(enum discovery_fault f); /* "socket", ... */

struct discovery_status {
    enum discovery_state state;
    uint64_t since_ms;   /* loop time at which it took this state */
    char error[256];     /* FAILED: why, and what to do; else the last trouble
                          of a single entry, or "" */
    bool is_announced;   /* our entry is out */
    uint64_t sightings;  /* now */
    uint64_t discovered; /* `seen` calls, in all */
    uint64_t runs;       /* queries sent, lists read: how often it worked */
    uint64_t faults[DISCOVERY_FAULT_COUNT];
};
void discovery_get_status(const struct discovery *d, enum discovery_kind k,
                          struct discovery_status *out);

/* Walk what a source sees now. */
void discovery_each(const struct discovery *d, enum discovery_kind k,
                    void (*fn)(const struct sighting *s, void *arg), void *arg);

/* What every source of discovery is to discovery.c. Inside the folder.
 *
 * A source keeps no list of its own: it tells its host what it sees, and the
 * host keeps the sightings, their ages and the status, and calls the listener,
 * later, from the loop: what is told to it never runs a callback at once.
 *
 * Thread: the loop. */
struct source_host;

/* How one kind of source is driven. `self` is what `open` gave. */
struct source_ops {
    enum discovery_kind kind;
    /* Never fails: what does not work now is told by source_failed() and
     * tried again by the source. NULL only when memory ran out. `cfg` is the
     * host's copy and lives until `close`. */
    void *(*open)(struct source_host *host, const struct discovery_config *cfg);
    /* From here on nothing more is told to the host. */
    void (*close)(void *self);
    /* The rest may be NULL. */
    /* Before any `open`, also of a source that is switched off: is what it
     * would read of the settings well written? ERR_INVALID: no; `em` says
     * what is wrong. */
    enum err (*check)(const struct discovery_config *cfg, struct errmsg *em);
    /* Ours, each time they have changed: no wildcard, no port 0, loopback
     * only when there is nothing else; at most NODE_ADDR_MAX; the array is
     * the host's and lives until the next call. */
    void (*announce)(void *self, const struct addr *addrs, size_t len);
    void (*set_looking)(void *self, bool is_looking);
    void (*resolve)(void *self, const struct node_id *id);
};

extern const struct source_ops static_source;
extern const struct source_ops avahi_source;
extern const struct source_ops lan_source;
extern const struct source_ops dns_source;
extern const struct source_ops dht_source;

/* The source sees a node. `ttl_ms`: forget it when nothing is heard for so
 * long; 0: until source_lost(). Copies. Our own id is dropped here. `name` and
 * `version` may be NULL and come from outside as they are: they are checked
 * here. */
void source_seen(struct source_host *h, const struct node_addr *node,
                 const char *name, const char *version, uint64_t ttl_ms);
/* The same for a node that TXT records describe. Records without an address or a
 * relay are ignored. */
void source_seen_txt(struct source_host *h, const struct node_id *id,
                     const struct txt *t, uint64_t ttl_ms);
/* The source knows addresses without an id. */
void source_at(struct source_host *h, const struct addr *addrs, size_t len);
void source_lost(struct source_host *h, const struct node_id *id);

void source_running(struct source_host *h);
/* OFF, because the optional `service` is absent. That is no fault: nothing is
 * counted, and the source calls source_running() when the service appears. */
void source_unavailable(struct source_host *h, const char *service);
/* FAILED, counted. `fmt` says why and what to do. */
void source_failed(struct source_host *h, enum discovery_fault f,
                   const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Count a trouble that leaves the source as it is. `fmt` may be NULL. */
void source_fault(struct source_host *h, enum discovery_fault f,
                  const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void source_announced(struct source_host *h, bool is_announced);
void source_ran(struct source_host *h); /* counts a run */
