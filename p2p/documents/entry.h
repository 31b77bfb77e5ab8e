/* The entry of a document: what is signed, by which keys, and its bytes on the
 * wire (docs/internals/protocol.md, "Documents").
 *
 *     fill key, content, time --> entry_sign() --> store, peers
 *     from a peer --> entry_read() --> entry_check() --> store
 *
 * The struct is the store's (store/doc.h); its document is a parameter of its
 * own.
 *
 * Thread: any. Signing and checking take about a hundred microseconds. */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "store/doc.h"

/* Document and author, which precede the key in an identifier. */
#define ENTRY_ID_HEAD (2 * NODE_ID_LEN)

/* The longest entry on the wire, without its key. */
#define ENTRY_WIRE_HEAD (2 * KEY_SIG_LEN + 10 + ENTRY_ID_HEAD + 10 + 32 + 10)

/* Set the author, both signatures and the mark. The caller has set the other
 * fields.
 *   ERR_INVALID  the size is zero and the hash is not that of no bytes, or the
 *                reverse
 *   ERR_RANGE    key or timestamp is too large for the store
 *   ERR_NOMEM */
ERR_RESULT enum err entry_sign(struct doc_entry *e, const struct key *doc,
                               const struct key *author);

/* Why an entry of another node is refused, in the order of the checks. */
enum entry_fault {
    ENTRY_GOOD,
    ENTRY_FOREIGN,   /* of another document */
    ENTRY_FORGED,    /* a signature is not by the document or the author */
    ENTRY_FUTURE,    /* its time is too far ahead of our clock */
    ENTRY_MALFORMED, /* size zero without the hash of no bytes, or reverse */
    ENTRY_LONG,      /* its key is longer than DOC_KEY_MAX */
    ENTRY_DENIED,    /* the peer that sent it may not write the document */
    ENTRY_OBSOLETE,  /* purge.h would remove it; not an error */
    ENTRY_UNBOUND,   /* a consumer relayed it; not an error (authors.h) */
    ENTRY_FORBIDDEN, /* its author is a consumer that may not write it */
    ENTRY_EXCESS,    /* its author is a consumer that has too many entries */
    ENTRY_FAULTS
};

/* "a signature is wrong"; "" for ENTRY_GOOD. */
const char *entry_fault_text(enum entry_fault f);

/* The last entries whose signatures were right. Several nodes may send the same
 * entries at the same time, and checking a signature takes longer than all other
 * work for an entry. A hash stands for everything that a check depends on: what
 * is signed, both keys and both signatures. */
struct entry_proofs {
    pthread_mutex_t lock;
    struct hash *at; /* by their first bytes; NULL: no memory */
};
void entry_proofs_init(struct entry_proofs *p);
void entry_proofs_clear(struct entry_proofs *p);

struct entry_rules {
    struct node_id doc;
    uint64_t now_us;             /* wall clock, since 1970 */
    uint64_t max_drift_us;       /* an entry may be so far ahead */
    struct entry_proofs *proofs; /* NULL: check all signatures */
};

/* Check an entry that names the document `doc` against the rules, and set its
 * mark if it is good. ERR_NOMEM; else the result is in `*out`. */
ERR_RESULT enum err entry_check(struct doc_entry *e, const struct node_id *doc,
                                const struct entry_rules *rules,
                                enum entry_fault *out);

/* Append the signed entry. ERR_NOMEM, ERR_TOO_LARGE: nothing is appended. */
ERR_RESULT enum err entry_write(const struct doc_entry *e,
                                const struct node_id *doc, struct buf *out);

/* Read a signed entry. Its key is borrowed from the cursor's bytes; its mark is
 * not set. After an error the position of the cursor is undefined.
 *   ERR_TRUNCATED  the bytes end within the entry
 *   ERR_TOO_LARGE  its key is longer than DOC_KEY_MAX
 *   ERR_PARSE      malformed, whatever may follow */
ERR_RESULT enum err entry_read(struct cursor *c, struct doc_entry *out,
                               struct node_id *doc);
