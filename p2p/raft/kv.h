/* The keys that are the same on all members: the state machine behind the log of Raft.
 *
 * Each member applies the same commands in the same order and so has the same state.
 * Therefore nothing here depends on time, on memory that runs out, or on chance: a
 * command that cannot be carried out has a result like any other.
 *
 *     writer   kv_put_command() -> log -> kv_apply() on every member
 *     reader   kv_get(), kv_next()
 *
 * A revision numbers each change, and rises by one. A key with a time to live (ttl) is
 * deleted by KV_EXPIRE unless its owner renews it. The leader measures the time and
 * proposes that command.
 *
 * A command that is sent again after its answer was lost must not be carried out twice.
 * So it has the session of its node and a number, and the results of the last ones are
 * kept here.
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
#define KV_MAX_KEYS 100000
#define KV_MAX_BYTES (64u << 20) /* of all keys and values */
#define KV_TTL_MIN_MS 1000
#define KV_TTL_MAX_MS (UINT64_C(86400) * 1000)
#define KV_COMMAND_MAX (KV_KEY_MAX + KV_VALUE_MAX + 128)

/* When the majority is lost for good, the others may have made changes that nobody knows
 * here. Their revisions are not given again: this is more than they can have made. */
#define KV_REVISIONS_LOST UINT64_C(1000000000)

/* Commands of a session whose results are kept: a node must not have more of them
 * unanswered. */
#define KV_WINDOW 256
#define KV_MAX_SESSIONS 1024 /* those used last are kept */

struct kv;

struct kv_entry {
    struct slice key;
    struct slice value;
    uint64_t created;  /* the revision that made the key */
    uint64_t revision; /* the last change */
    uint64_t ttl_ms;   /* 0: it stays */
    uint64_t renewals; /* since `revision` */
};

/* Numbers are part of the log and never change. */
enum kv_kind {
    KV_PUT = 1,
    KV_DELETE = 2,
    KV_RENEW = 3,  /* a key with a ttl */
    KV_EXPIRE = 4, /* the same, if it has the same `renewals` still */
    /* For a log that begins with the keys of another one: */
    KV_BEGIN = 5, /* no key: revisions go on above `revision` */
    KV_LOAD = 6   /* an entry as it was */
};

enum kv_condition {
    KV_ALWAYS,
    KV_ABSENT,  /* there is no such key */
    KV_PRESENT, /* there is one */
    KV_REVISION /* it has this revision */
};

struct kv_command {
    enum kv_kind kind;
    uint64_t session;  /* 0: carried out each time */
    uint64_t number;   /* from 1 on, in a session */
    uint64_t answered; /* all below this number have been answered */
    struct slice key, value;
    enum kv_condition condition;
    uint64_t revision; /* of the condition; of BEGIN and LOAD see above */
    uint64_t ttl_ms;
    uint64_t renewals; /* of EXPIRE */
};

/* The outcome of a command. Every member computes the same one:
 *   ERR_OK
 *   ERR_CONFLICT   the condition is not met
 *   ERR_NOT_FOUND  the key does not exist
 *   ERR_TOO_LARGE  KV_MAX_KEYS or KV_MAX_BYTES would be exceeded
 *   ERR_PARSE      the command is malformed, or comes from a later version
 *   ERR_RANGE      the command may have been applied, but its result has left the session's window */
struct kv_result {
    enum err status;
    uint64_t revision; /* ERR_OK: of the change; otherwise of the key, or 0 */
};

/* The number of a status in snapshots and on the wire; -1 if no command has that outcome. */
int kv_encode_status(enum err status);
/* False: the number is unknown. */
bool kv_decode_status(uint64_t number, enum err *out);

/* Append a command as bytes, padded to a multiple of 8. ERR_INVALID, ERR_TOO_LARGE,
 * ERR_NOMEM */
ERR_RESULT enum err kv_put_command(struct buf *out, const struct kv_command *c);
/* Borrows from the bytes. ERR_PROTO */
ERR_RESULT enum err kv_read_command(const uint8_t *bytes, size_t len,
                                    struct kv_command *out);

/* ERR_NOMEM */
ERR_RESULT enum err kv_new(struct kv **out);
void kv_free(struct kv *kv); /* may be NULL */

/* A change that was made; the entry is borrowed for the call. */
typedef void kv_changed_fn(const struct kv_entry *e, bool is_deleted,
                           uint64_t revision, void *arg);

/* Carry out a command of the log. `changed` may be NULL.
 *   ERR_NOMEM  this process cannot go on: it would differ from the others */
ERR_RESULT enum err kv_apply(struct kv *kv, const uint8_t *bytes, size_t len,
                             kv_changed_fn *changed, void *arg,
                             struct kv_result *out);

/* ---- reading: what is returned is borrowed until the next change -----------*/

uint64_t kv_revision(const struct kv *kv); /* of the last change */
size_t kv_len(const struct kv *kv);
const struct kv_entry *kv_get(const struct kv *kv, struct slice key);
/* The first key after `key`, by bytes; an empty one: the very first. */
const struct kv_entry *kv_next(const struct kv *kv, struct slice key);
/* Of all keys in their order, the one with this number; NULL: there is none. */
const struct kv_entry *kv_at(const struct kv *kv, size_t number);

/* ---- the whole state ------------------------------------------------------*/

/* Append it. The same state gives the same bytes. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err kv_save(const struct kv *kv, struct buf *out);
/* Replace it. On an error nothing has changed. ERR_CORRUPT, ERR_NEWER, ERR_NOMEM */
ERR_RESULT enum err kv_restore(struct kv *kv, const uint8_t *bytes, size_t len);
