/* The state machine behind the Raft log: a sorted set of keys and values.
 *
 * Every member applies the same commands in the same order and so reaches the same state. The
 * result of a command therefore never depends on time, randomness or available memory. If a
 * command fails, the failure is an ordinary result that every member computes.
 *
 *     writer   kv_put_command() -> log -> kv_apply() on every member
 *     reader   kv_get(), kv_next()
 *
 * Each change of a key increments the revision, so the changes of a transaction have consecutive
 * revisions. A key with a time to live (ttl) is deleted by KV_EXPIRE
 * unless its owner renews it. The leader measures the time and proposes KV_EXPIRE.
 *
 * A command that is resent after a lost response must not be applied twice. Each command
 * therefore carries its node's session and a sequence number. The state includes the results of
 * the latest commands.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define KV_KEY_MAX 512           /* bytes */
#define KV_VALUE_MAX (64u << 10) /* bytes */
#define KV_TTL_MIN_MS 1000
#define KV_TTL_MAX_MS (UINT64_C(86400) * 1000)
#define KV_COMMAND_MAX (260u << 10) /* bytes; a transaction is the largest */

/* The own keys, in which the nodes keep settings, channels and imports, have this prefix. All
 * other keys are user keys. */
#define KV_OWN_PREFIX "firn/"

/* The limits of the user keys. Bytes count keys and values. The own keys may use the reserve, and
 * whatever the user keys leave unused. For a command without `has_reserve`, the first two limits
 * apply to all keys together. */
#define KV_MAX_KEYS 100000
#define KV_MAX_BYTES (64u << 20)
#define KV_RESERVE_KEYS 20000
#define KV_RESERVE_BYTES (8u << 20)

/* After a recovery, the revision jumps by this amount. The lost members may have made changes
 * that this node never saw. The revisions of those changes must not be reused. */
#define KV_REVISIONS_LOST UINT64_C(1000000000)

/* The number of results kept for each session. A node must not have more than this many commands
 * pending. */
#define KV_WINDOW 256
/* If the number of sessions exceeds this limit, the least recently used session is evicted. */
#define KV_MAX_SESSIONS 1024

struct kv;

struct kv_entry {
    struct slice key;
    struct slice value;
    uint64_t created;  /* the revision that created the key */
    uint64_t revision; /* of the latest change */
    uint64_t ttl_ms;   /* 0: the key never expires */
    uint64_t renewals; /* since `revision` */
};

/* The numeric values are stored in the log and never change. */
enum kv_kind {
    KV_PUT = 1,
    KV_DELETE = 2,
    KV_RENEW = 3,  /* extend the life of a key with a ttl */
    KV_EXPIRE = 4, /* delete the key if `renewals` still matches */
    /* KV_BEGIN and KV_LOAD copy the keys of an earlier log into a new log: */
    KV_BEGIN = 5,  /* has no key; later revisions exceed `revision` */
    KV_LOAD = 6,   /* restore an entry with its revision */
    KV_TXN = 7,    /* has no key; the value is that of kv_txn_encode() */
    KV_OWN_TXN = 8 /* the same for own keys */
};

enum kv_condition {
    KV_ALWAYS,
    KV_ABSENT,  /* there is no such key */
    KV_PRESENT, /* the key exists */
    KV_REVISION /* the key has the given revision */
};

struct kv_command {
    enum kv_kind kind;
    /* Set in every new command, and required by KV_TXN. A stored command without the flag is
     * replayed under the limits that first applied to it, so that its result does not change. */
    bool has_reserve;
    uint64_t session;  /* 0: repetitions are not detected */
    uint64_t number;   /* sequence number in the session, from 1 */
    uint64_t answered; /* all commands with a lower number have completed */
    struct slice key, value;
    enum kv_condition condition;
    uint64_t revision; /* for KV_REVISION, KV_BEGIN and KV_LOAD */
    uint64_t ttl_ms;
    uint64_t renewals; /* for KV_EXPIRE */
};

/* The outcome of a command. Every member computes the same status:
 *   ERR_OK
 *   ERR_CONFLICT   the condition is not met
 *   ERR_NOT_FOUND  the key does not exist
 *   ERR_TOO_LARGE  a limit of struct kv_quota would be exceeded
 *   ERR_PARSE      the command is malformed, or comes from a later version
 *   ERR_RANGE      the command may have been applied, but its result is no longer stored */
struct kv_result {
    enum err status;
    /* On success, the revision of the last change. Otherwise the key's revision, or 0. */
    uint64_t revision;
    /* For KV_TXN: the number of deleted keys, or the index of the condition that is not met. */
    size_t detail;
};

struct kv_amount {
    uint64_t keys, bytes;
};

struct kv_usage {
    struct kv_amount user, own;
};

/* The size of the user keys or of the own keys, and the limits that apply to them now. */
struct kv_quota {
    uint64_t keys, max_keys, bytes, max_bytes;
};
struct kv_quota kv_quota_of(const struct kv_usage *usage, bool is_own,
                            bool has_reserve);

bool kv_is_own(struct slice key);

/* Classifies a command in the log that kv_read_command() refuses. A leader validates each command, so
 * one with the flag `has_reserve` comes from a later version. One without the flag is from a log of
 * 0.2.0, which had no validation; all members have skipped it. */
bool kv_is_of_later_version(struct slice unreadable);

/* Return the code that represents `status` in snapshots and on the wire, or -1 if no command can
 * have that status. */
int kv_encode_status(enum err status);
/* Returns false if the code is unknown. */
bool kv_decode_status(uint64_t number, enum err *out);

/* Append the encoded command, padded to a multiple of 8 bytes. ERR_INVALID, ERR_TOO_LARGE,
 * ERR_NOMEM */
ERR_RESULT enum err kv_put_command(struct buf *out, const struct kv_command *c);
/* Decode a command. Its key and value point into `bytes`. ERR_PROTO */
ERR_RESULT enum err kv_read_command(const uint8_t *bytes, size_t len,
                                    struct kv_command *out);

/* ERR_NOMEM */
ERR_RESULT enum err kv_new(struct kv **out);
void kv_free(struct kv *kv); /* may be NULL */

/* Reports a change. The entry is borrowed for the call. The function must not read other keys,
 * because a transaction may be incomplete. */
typedef void kv_changed_fn(const struct kv_entry *e, bool is_deleted,
                           uint64_t revision, void *arg);

/* Apply a command from the log. `changed` may be NULL.
 *   ERR_NOMEM  the process must exit, or its state would differ from that of other members */
ERR_RESULT enum err kv_apply(struct kv *kv, const uint8_t *bytes, size_t len,
                             kv_changed_fn *changed, void *arg,
                             struct kv_result *out);

/* ---- reading; results are borrowed until the next change ------------------*/

uint64_t kv_revision(const struct kv *kv); /* of the last change */
size_t kv_len(const struct kv *kv);
struct kv_usage kv_get_usage(const struct kv *kv);
/* Within a kv_changed_fn, the number of further changes that the command will report. */
size_t kv_pending_changes(const struct kv *kv);
const struct kv_entry *kv_get(const struct kv *kv, struct slice key);
/* The first key after `key` in byte order. An empty `key` returns the very first key. */
const struct kv_entry *kv_next(const struct kv *kv, struct slice key);
/* The entry at this index in key order, or NULL. */
const struct kv_entry *kv_at(const struct kv *kv, size_t number);

/* ---- comparing ------------------------------------------------------------*/

/* The first 64 bits of a hash. They reveal accidents, but not forgeries. */
uint64_t kv_fingerprint(const void *bytes, size_t len);
/* A digest of the revision and of all entries, without their renewals. It takes constant time. */
uint64_t kv_digest(const struct kv *kv);
/* Hash the next `count` entries again, in rotation, so that the digest reveals damage in memory. */
void kv_rehash(struct kv *kv, size_t count);
/* Would `other` lower the revision of `kv`, or that of one of its keys? */
bool kv_has_newer(const struct kv *kv, const struct kv *other);

/* ---- serialization --------------------------------------------------------*/

/* Append the state. Equal states produce equal bytes. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err kv_save(const struct kv *kv, struct buf *out);
/* Replace the state. An error leaves it unchanged. ERR_CORRUPT, ERR_NEWER, ERR_NOMEM */
ERR_RESULT enum err kv_restore(struct kv *kv, const uint8_t *bytes, size_t len);
/* The revision in the output of kv_save(); 0 if the bytes are malformed. */
uint64_t kv_saved_revision(const uint8_t *bytes, size_t len);
/* The length of the output of kv_save() with which the bytes begin; `len` if they are malformed. */
size_t kv_saved_len(const uint8_t *bytes, size_t len);
