/* The local authors and auxiliaries that have written in a document, and the tombstones that the node
 * signs for them on its own initiative.
 *
 *     signers_init -> in steps of the store: signers_find, signer_put... -> signers_publish
 *
 * Thread: the store thread for functions with a `db`, else the loop. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "crypto/key.h"
#include "store/doc.h"

struct doc;

#define CHECKPOINT_KEY "~firn/checkpoint" /* see fold.h */

/* [any] A reserved entry is a link or a checkpoint, and thus not a deletion. */
bool entry_is_checkpoint(const struct doc_entry *e);
bool entry_is_reserved(const struct doc_entry *e);

struct local_signer {
    struct key key;
    const struct key *principal;         /* the author of rank 0 */
    const struct local_signer *previous; /* the next lower rank, or NULL */
    uint64_t head_us;                    /* its newest date at signers_find() */
};

struct signers {
    struct doc *doc; /* held; for the loop only */
    int64_t number;
    uint64_t now_us;
    struct key doc_key, *principals; /* private copies */
    size_t principals_len;
    struct map by_id;    /* struct local_signer */
    struct list written; /* struct write_tombstone, for signers_publish() */
};

/* Is this a user's document that the node may write? */
bool signers_may_write(const struct doc *doc);

/* ERR_NOMEM: there is nothing to clear. */
ERR_RESULT enum err signers_init(struct signers *s, struct doc *doc);
void signers_clear(struct signers *s);

/* Fill `by_id`, once. This and the next functions return ERR_NOMEM, and errors of the store. */
ERR_RESULT enum err signers_find(struct db *db, struct signers *s);

/* Store a tombstone with the current date. ERR_CLOCK: see write_date(). */
ERR_RESULT enum err signer_put(struct db *db, struct signers *s,
                               const struct local_signer *signer,
                               struct slice key);

/* After the commit: send the entries of signer_put() to the other nodes. */
void signers_publish(struct signers *s);

/* Write the missing links (link.h), if doc.lacks_links is set. A failure sets it again. */
void signers_write_links(struct doc *doc);
