/* Two tables about other nodes: the newest record of each origin and kind, and
 * which peer has which blob. Pure: time is a parameter.
 *
 * Every node has a copy of all records. A new record is offered to neighbours
 * by its number, and they request it if they lack it. So a record crosses each
 * link at most once.
 *
 * Thread: none of its own. */
#pragma once

#include "peers/peer_wire.h"
#include "peers/record.h"

struct records;

struct records_entry {
    struct record_key key;
    uint64_t seq;
    uint64_t made_ms; /* on our clock, as far as known */
    uint64_t expires_ms;
    bool is_proven;       /* its origin is or was connected to us */
    const uint8_t *bytes; /* the whole record */
    size_t len;
    struct record record;  /* into bytes */
    struct slice services; /* of a link record; into bytes */
};

/* ERR_NOMEM */
ERR_RESULT enum err records_new(struct records **out);
void records_free(struct records *rs); /* may be NULL */

/* Is this record newer than ours, and of a known kind? A fast check, before a
 * record is requested or verified. */
bool records_wants(const struct records *rs, const struct record_key *key,
                   uint64_t seq);

/* Add a record; the bytes are copied. `is_proven`: its origin is or was
 * connected to us, or is this node.
 *   ERR_OK      it is new; *out (may be NULL) is borrowed until the next call
 *   ERR_EXISTS  known, older than ours, or older than its ttl; the sender made no
 *               error
 *   ERR_PROTO   malformed (its body too), or of an unknown kind
 *   ERR_AUTH    not signed by its origin
 *   ERR_LIMIT   no room, by count or bytes. Unproven records have their own
 *               limits; a proven record replaces unproven ones
 *   ERR_NOMEM */
ERR_RESULT enum err records_put(struct records *rs, uint64_t now,
                                const uint8_t *bytes, size_t len,
                                uint64_t age_ms, bool is_proven,
                                const struct records_entry **out);

/* NULL: none. Borrowed until the next change. */
const struct records_entry *records_get(const struct records *rs,
                                        const struct record_key *key);

/* The next record; *it = 0 first; NULL at the end. No changes in between. */
const struct records_entry *records_next(const struct records *rs, size_t *it);

/* Drop records that are older than their ttl. Returns how many. The number of a
 * dropped record is remembered for another ttl, so that a neighbour which still
 * has the record cannot bring it back. */
size_t records_expire(struct records *rs, uint64_t now);

/* Remove the records of an origin, and their numbers. */
void records_forget(struct records *rs, const struct node_id *origin);
/* The origin has connected: its records are proven from now on. */
void records_set_proven(struct records *rs, const struct node_id *origin);
size_t records_len(const struct records *rs);
size_t records_bytes(const struct records *rs);

/* ---- holders ------------------------------------------------------------*/

/* The peers that said they have a blob, from announcements and answers. These
 * are hints: only a transfer shows whether they are true. */
struct holders;

struct holder {
    struct node_id peer;
    enum node_have_state state; /* PARTIAL or WHOLE */
    uint64_t size, held;
    uint64_t heard_ms;
    size_t which; /* of the blobs in the question: peers_ask_holders() */
};

ERR_RESULT enum err holders_new(struct holders **out); /* ERR_NOMEM */
void holders_free(struct holders *h);                  /* may be NULL */

/* Set the state of a blob at a peer; NODE_HAVE_NOT removes it. At a limit the
 * oldest entry is removed: at HOLDERS_MAX_OF_PEER one of this peer, at
 * HOLDERS_MAX_PEERS one of this blob, else any. Does nothing without memory. */
void holders_note(struct holders *h, uint64_t now, const struct node_id *peer,
                  const struct node_have *have);

/* Remove all entries of a peer. */
void holders_forget_peer(struct holders *h, const struct node_id *peer);

/* The holders of a blob, the latest first. Returns how many, at most `max`. */
size_t holders_get(const struct holders *h, const struct hash *hash,
                   struct holder *out, size_t max);
size_t holders_len(const struct holders *h); /* hashes */
