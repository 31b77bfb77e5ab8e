/* Receipts let a client repeat a change on any member without applying it twice:
 *
 *     firn/receipts/HASH = a note for the repetition
 *
 * One transaction writes the receipt and the changed key, on the condition that the receipt is absent.
 * Of all attempts with one receipt, at most one therefore takes effect, even if they overlap.
 *
 * An attempt can also fail because it sees the effect of an earlier one. The caller must therefore
 * call receipt_find() after it has read the state, before it reports a failure.
 *
 * Thread: the loop, except for receipt_init() and receipt_clear(). */
#pragma once

#include "crypto/hash.h"
#include "raft/consensus.h"

#define RECEIPT_PREFIX KV_OWN_PREFIX "receipts/"
#define RECEIPT_TTL_MS 3600000

struct json_t;
struct node;

typedef void receipt_done_fn(enum err e, void *arg);

/* A zeroed receipt is unused, and the change is then an ordinary write. */
struct kv_receipt {
    char key[sizeof RECEIPT_PREFIX + HASH_TEXT_SIZE];
    struct json_t
        *note; /* owned; may be NULL; untrusted after receipt_find() */
    /* Set by receipt_find(): the revision that the write gave its key. 0: there is no receipt. */
    uint64_t revision;

    receipt_done_fn *done; /* private, as are the next two */
    void *arg;
    enum err err;
};

/* `request` identifies the change. */
void receipt_init(struct kv_receipt *r, const char *request);
void receipt_clear(struct kv_receipt *r);
/* Replace the note, and take over the reference. */
void receipt_set_note(struct kv_receipt *r, struct json_t *note);

/* Receipts are consistent keys, so they need a cluster with a member list. */
bool receipts_are_supported(const struct node *n);
/* Call this before the functions below. It makes `r` unused if receipts are not supported. Returns
 * `r`, or NULL if it is unused. */
struct kv_receipt *receipt_prepare(struct kv_receipt *r, const struct node *n);

/* Like consensus_write(), for a KV_PUT or KV_DELETE of an own key with the condition KV_ABSENT or
 * KV_REVISION. If `r` is NULL, only the command is written. If `command` is NULL, only the receipt is,
 * so that a late attempt cannot apply a change that had no effect. Additional error:
 *   ERR_EXISTS  another attempt has written the receipt; nothing has changed */
void receipt_write(struct consensus *c, const struct kv_receipt *r,
                   const struct kv_command *command, uint64_t timeout_ms,
                   consensus_done_fn *done, void *arg);

/* Read the receipt from the leader. `done` may run inside the call. It receives ERR_OK if the receipt
 * exists, `otherwise` if it does not or if `r` is unused, or else an error of consensus_read(). Nothing
 * is read if `otherwise` shows that the leader is unavailable. */
void receipt_find(struct consensus *c, struct kv_receipt *r, enum err otherwise,
                  receipt_done_fn *done, void *arg);
