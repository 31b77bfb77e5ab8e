#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/node_addr.h"
#include "discovery/discovery.h"
#include "discovery/resolver.h"

/* The inside of the host: for the sources and the tests. */
/* discovery_new() with other sources than ours; at most one of a kind. The
 * array and what it points at must outlive the result. */
ERR_RESULT enum err discovery_new_with(const struct discovery_config *cfg,
                                       const struct source_ops *const *ops,
                                       size_t ops_len, struct discovery **out,
                                       struct errmsg *em);

/* Ceilings of discovery: how much anyone on the network may make grow. */
/* Nodes that one source may see at a time (1.6 KiB each); more are counted and
 * dropped. lan also remembers as many for each generation. */
#define DISCOVERY_MAX_SIGHTINGS 1024

/* Addresses without an id that wait for the listener. */
#define DISCOVERY_MAX_ADDRS 512

/* Entries and domains in the settings. */
#define DISCOVERY_MAX_ENTRIES 256
#define DISCOVERY_MAX_DOMAINS 8
#define DISCOVERY_MAX_BOOTSTRAP 16

/* dns: look-ups under way, and the shortest time between two of one id. */
#define DISCOVERY_MAX_LOOKUPS 64
#define DISCOVERY_LOOKUP_EVERY_MS 30000

/* mdns: entries of _firn._udp on the network, each once an interface and
 * protocol, and how many of them are resolved at a time (1.8 KiB each;
 * avahi-daemon has 1024 objects for one program, for all it asks). */
#define DISCOVERY_MDNS_INSTANCES 2048
#define DISCOVERY_MDNS_RESOLVERS 900

/* lan: longest datagram read, answers sent per second whatever comes in, and
 * datagrams read per second; the rest is dropped unread. */
#define DISCOVERY_LAN_DATAGRAM 1472
#define DISCOVERY_LAN_ANSWERS_PER_S 20
#define DISCOVERY_LAN_DATAGRAMS_PER_S 2000

/* The inside of the lan source, for its tests. */
/* What lan_source opens, but on the one interface `only`; NULL: on all. */
void *lan_open(struct source_host *host, const struct discovery_config *cfg,
               const char *only);

/* One entry of the list of nodes in the settings:
 *
 *     ID@192.0.2.7:8421   ID@[2001:db8::1]:8421
 *     ID@host:8421        the name is looked up
 *     ID                  for other sources to find
 *     a ticket            of any kind
 *     host:8421           any nodes that are there; also with an address
 *
 * Thread: any; no state. */
struct static_entry {
    bool is_any;                   /* there is no id: node.id is empty */
    struct node_addr node;         /* what needs no looking up */
    char host[RESOLVER_NAME_SIZE]; /* "" none */
    uint16_t port;                 /* of `host` */
};

/* ERR_INVALID: not of any of these forms; `em` says what is wrong. */
ERR_RESULT enum err static_entry_parse(const char *text,
                                       struct static_entry *out,
                                       struct errmsg *em);

/* Reading TXT records out of a DNS message (RFC 1035, section 4). Foreign
 * bytes: every step is bounded, and pointers in names are never followed, as
 * no name is needed.
 *
 * Thread: any; no state. */
/* Each character-string of each TXT record of the answer section, in order. */
typedef void dns_answer_fn(const uint8_t *text, size_t len, void *arg);

/* `*ttl_s`: the smallest time to live of these records, UINT32_MAX without
 * one. ERR_PROTO: not a whole message; `fn` has then had what stood before
 * the damage. */
ERR_RESULT enum err dns_answer_txt(const uint8_t *msg, size_t len,
                                   dns_answer_fn *fn, void *arg,
                                   uint32_t *ttl_s);
