/* Decides which entries of the cluster's documents are accepted in a cluster with consumers.
 *
 * A consumer knows the cluster secret, so it has the write keys of these documents, and it can
 * create any number of authors. An author is therefore trusted only if it is bound to a node:
 *
 *     a consumer      signs with its node key, and may write only docs_shared.consumer_keys
 *     a full member   binds its default author by the entry NODE/author/AUTHOR, which it signs with
 *                     its node key
 *
 * Other authors are unbound: those of former members, those that a consumer had before its
 * demotion, and custom ones. Their entries are accepted only from a full member. That is sound
 * because every node applies these rules before it stores or forwards an entry, so a full member
 * has no entry that a consumer has forged. No permission depends on an entry's timestamp, which the
 * author chooses.
 *
 * A full member binds the auxiliaries of its default author (auxiliary.h) in the same way. Each of
 * them also signs an entry NODE/auxiliary/AUTHOR. Other nodes regard the authors in that document
 * as those of members, and clients show the node's name for them.
 *
 * An entry that a consumer may not write, signed with its node key, is refused from every sender. A
 * member that stored such an entry before it learned of a demotion removes the entry (purge.h).
 *
 * An honest consumer also relays entries of unbound authors. The receiver drops them without an
 * error, and soon syncs with a full member.
 *
 * Thread: the loop, except for authors_check_quota(). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "crypto/id.h"
#include "documents/entry.h"

struct author_list;
struct doc;
struct doc_write;
struct docs;
struct recon_set;

/* The most entries, including tombstones, that a node accepts from one consumer in one document. */
#define AUTHORS_CONSUMER_ENTRIES 8192
/* A consumer's tombstone expires after this time, and then no longer counts. If a node that was
 * offline for longer restores the deleted entry, the consumer deletes that entry again. */
#define AUTHORS_TOMBSTONE_US (UINT64_C(7) * 86400 * 1000000)

/* A pending sync of one document with a full member. Times are by the loop's clock. */
struct catch_up {
    bool awaits_binding; /* an entry was dropped since the latest new binding */
    uint64_t due_ms;     /* 0: none is pending */
    uint64_t last_ms;
    struct backoff backoff;
};

/* Check an entry that the peer `from` has sent; entry_check() verifies its signatures. Returns
 * ENTRY_GOOD, ENTRY_FORBIDDEN, ENTRY_UNBOUND or, for an expired or omitted entry, ENTRY_OBSOLETE.
 * Reports a refusal or schedules a sync. */
enum entry_fault authors_check(struct doc *doc, const struct doc_entry *e,
                               const struct node_id *from);

/* Is `author` the node key of a consumer that may not write this entry? `size` is the value's. */
bool authors_is_forbidden(const struct doc *doc, const struct node_id *author,
                          struct slice key, uint64_t size);

/* Is this a tombstone of a consumer that is older than AUTHORS_TOMBSTONE_US? */
bool authors_is_expired(const struct doc *doc, const struct node_id *author,
                        uint64_t size, uint64_t timestamp_us);

/* May consumers write in this document? */
bool authors_has_consumer_keys(const struct doc *doc);
/* Has a consumer written this entry? The consumer need not be on the member list yet. */
bool authors_is_of_consumer(const struct doc *doc, const struct node_id *author,
                            struct slice key);
/* Is this another consumer's entry, which this light consumer does not want at present? */
bool authors_is_omitted(const struct doc *doc, const struct node_id *author,
                        struct slice key);

bool authors_has_consumers(const struct docs *d);
/* Is `id` a consumer, and `doc` a document of the cluster? */
bool authors_is_consumer(const struct doc *doc, const struct node_id *id);

/* The state of authors_check_quota() during one step of the store. Zero it for each step. */
struct author_count {
    struct node_id author;
    uint64_t entries;
};

/* [store thread] Set *fault to ENTRY_EXCESS if `e` would add an entry beyond
 * AUTHORS_CONSUMER_ENTRIES. The errors are those of the set. */
ERR_RESULT enum err authors_check_quota(const struct recon_set *set,
                                        struct author_count *count,
                                        const struct doc_entry *e,
                                        enum entry_fault *fault);

/* May this node, which is a consumer, make all these writes? */
bool authors_allows_writes(const struct doc *doc,
                           const struct doc_write *writes, size_t len);

/* The store has an entry with this author and key, which may be a binding. */
void authors_note(struct doc *doc, const struct node_id *author,
                  struct slice key);
/* The member list may have changed: forget obsolete bindings, and write this node's binding. */
void authors_update(struct docs *d);
/* The local `author` has used its auxiliaries up to this rank. */
void authors_note_ranks(struct docs *d, const struct node_id *author,
                        size_t rank);
/* Append the other authors that are bound to the same member as `author`. ERR_NOMEM */
ERR_RESULT enum err authors_list_aliases(const struct docs *d,
                                         const struct node_id *author,
                                         struct author_list *out);
void authors_clear(struct docs *d);

/* Sync with a full member now, if the cluster has consumers. */
void authors_sync(struct doc *doc);
/* Start a pending sync if it is due. Returns true while one is pending. */
bool authors_poll(struct doc *doc);
