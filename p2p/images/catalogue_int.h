/* The catalogue's in-memory records. Only the files in this folder use this header.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/ranges.h"
#include "crypto/id.h"
#include "documents/documents.h"
#include "images/catalogue.h"
#include "images/disk_use.h"
#include "images/overlays.h"
#include "images/placement.h"
#include "images/progress.h"

#define CATALOGUE_KEY_MAX 400 /* bytes */
#define IMAGE_KEY "image/"
#define CHANNEL_KEY "channel/"

#define NODE_KEY "node/"
#define POLICY_KEY "replicas/"
#define COPY_KEY "copy/"
#define BOOT_KEY "boot/"
#define LEASE_KEY "lease/"
#define DRAIN_KEY "drain/"
#define AUTO_KEY "auto/"
#define LATER_KEY "later/"
#define PROGRESS_KEY "progress/"
#define OVERLAY_KEY "overlay/"
#define PIN_KEY "pin/"
#define REMOVAL_KEY "removal/"
#define DOUBT_KEY "doubt/"

/* The value of a POLICY entry that exempts its version from the LATER entry. */
#define NO_POLICY "{\"replicas\":null}"

/* The values of "use" in the entry of a lease, by enum use_kind. */
extern const char *const lease_use_names[USE_OPEN + 1];

/* The values of "base" in the entry of an overlay, by enum base_state. */
extern const char *const overlay_base_names[BASE_UNAVAILABLE + 1];

enum entry_kind {
    ENTRY_OTHER,
    ENTRY_IMAGE,
    ENTRY_CHANNEL,
    ENTRY_NODE,   /* a node that can hold replicas */
    ENTRY_POLICY, /* how many replicas a version needs, and where */
    ENTRY_COPY,   /* a node holds a replica */
    ENTRY_LEASE,  /* a node served this content to a VM; see leases.h */
    ENTRY_DRAIN,  /* a node is taken out of placement; see drain.h */
    ENTRY_AUTO,   /* all versions of a name are placed by usage; see usage.h */
    ENTRY_LATER,  /* the policy of the versions that are added to a name */
    ENTRY_PROGRESS, /* a node's downloads of replicas; see progress.h */
    ENTRY_OVERLAY,  /* an overlay is registered; see overlays.h */
    ENTRY_PIN,      /* a node has a pinned copy; see pins.h */
    ENTRY_REMOVAL,  /* an unconfirmed deletion; see lifecycle/removals.h */
    ENTRY_DOUBT,    /* the base of a deleted overlay; see lifecycle/doubts.h */
    ENTRY_BOOT      /* the boot profile of an image */
};

/* In a conflict, the higher value wins. */
enum promotion { PROMOTED_NEVER, PROMOTED_EARLIER, PROMOTED_NOW };

/* The COPY records of a version, or the LEASE records of a name. */
struct copy_list {
    struct list records;
    size_t refs; /* those records, and the version's IMAGE records */
};

/* An entry of the document. */
struct catalogue_record {
    enum entry_kind kind;
    char key[CATALOGUE_KEY_MAX + 1];
    struct hash value;
    uint64_t timestamp_us; /* of the entry */
    bool is_missing;       /* the latest value has not arrived */
    bool is_own;           /* this node wrote the entry */
    bool is_foreign;       /* see catalogue.h */
    unsigned seen;     /* number of the last full read that found the entry */
    uint64_t known_ms; /* when the key was first read, by the loop's clock */
    struct news_of_image news; /* IMAGE */
    /* IMAGE: the result of the last review (copies.c), which maintains the catalogue's lists. */
    struct copies_count count;
    struct list shortage, anticipated;
    bool is_fetched; /* IMAGE: that review found a node that must fetch it */
    /* COPY, as written up to 0.9.0: the replica is from a former cluster, and its version was foreign. */
    bool is_inherited;
    /* A survey of all versions reads the next four fields, so they share a cache line. */
    bool is_read; /* the value has arrived and is valid */
    /* For NODE, COPY, LEASE, DRAIN and PROGRESS, the node named in the key. For IMAGE and REMOVAL, the
     * node that added or deleted the image, or zero if unknown. */
    struct node_id node;
    struct copy_list *copy_list; /* IMAGE, COPY, LEASE */
    struct list copies;          /* COPY, LEASE: in that list */
    /* CHANNEL, in `verified`: `image.hash` is the latest earlier content that was served. */
    struct image image;
    char *json, *description, *refusal; /* owned; `image` points to them */
    struct image_signature *signatures; /* likewise */
    bool is_protected;                  /* IMAGE: see catalogue_protects() */
    enum promotion promotion; /* IMAGE: current only during a conflict */
    /* Labels of an image or a node, or those that a policy requires. */
    char *labels;
    uint8_t weight;  /* NODE: see placement.h */
    size_t replicas; /* POLICY, AUTO, LATER: the number of replicas */
    char spread[IMAGE_WORD_SIZE];   /* POLICY, AUTO, LATER */
    char since[CLOCK_RFC3339_SIZE]; /* LATER: compared with image.added */
    uint64_t unused_after_ms;       /* AUTO */
    bool is_full;                   /* NODE: no space for more replicas */
    uint64_t full_from; /* NODE: `is_full` applies from this size on; bytes */
    uint32_t epoch;     /* DRAIN: the membership that is drained */
    char day[11];       /* NODE: date of the entry, "2026-12-24" */
    struct ranges boot; /* BOOT */
    uint64_t read_ms;   /* LEASE: wall clock */
    struct use_report use;              /* LEASE */
    bool has_overlay;                   /* LEASE: of a consumer's overlay */
    bool has_doubt;                     /* LEASE: such an overlay was deleted */
    struct doubt *doubt;                /* DOUBT; owned */
    struct progress_list *progress;     /* PROGRESS; owned */
    struct registered_overlay *overlay; /* OVERLAY; owned */
    char channel[IMAGE_NAME_SIZE];      /* CHANNEL: points to image.version */
    struct image_channel *state;        /* CHANNEL, if is_read; owned */
};

/* Records in a sorted array; see catalogue_index.c. */
struct record_index {
    struct catalogue_record **at;
    size_t len, cap;
};

struct catalogue {
    struct catalogue_config cfg;
    struct docs_listener listener;
    struct node_id doc; /* the document that the records are from */
    bool has_doc;
    uint64_t opened_ms;    /* loop time at which `doc` was set */
    struct hash cluster;   /* for which the records were verified */
    bool is_lone;          /* see catalogue.h */
    struct node_id author; /* the author of this node's entries */
    struct map by_key; /* hash_map_key() of a key -> struct catalogue_record */
    struct map agreed; /* like `by_key`, for the channels in Raft */
    struct map verified;   /* likewise; see catalogue_verified.c */
    struct map promotions; /* see lifecycle/promoted.c */
    /* Like `by_key`: signed versions that were deleted while a channel named them. */
    struct map deleted;
    struct timer *expiry_timer;
    uint64_t expiry_due_ms;       /* by the loop's clock */
    struct map copies;            /* make_list_id() -> struct copy_list */
    unsigned agreeing;            /* numbers the reads of all Raft channels */
    struct record_index images;   /* in the order of catalogue_next() */
    struct record_index by_hash;  /* the same records, by content */
    struct record_index refused;  /* ordered like `images`, but absent there */
    struct record_index leases;   /* by key */
    struct record_index overlays; /* by key, with or without a value */
    struct record_index pins;     /* by key, with or without a value */
    struct record_index doubts;   /* by key, with or without a value */
    struct record_index removals; /* by key */
    struct record_index stored_channels; /* of the document, by key */
    struct record_index missing; /* records whose value has not arrived */
    struct catalogue_record **channels;
    size_t channels_len, channels_cap;
    bool is_sorted;
    struct catalogue_record **nodes; /* NODE and DRAIN, by id, NODE first */
    size_t nodes_len, nodes_cap;
    bool are_nodes_sorted;

    struct news_of_catalogue news;
    /* Called for each record that changes or is dropped, and may be NULL. It runs in the middle of an
     * update, so it must not call the catalogue. catalogue_config.changed follows. */
    void (*touched)(const struct catalogue_record *r, void *arg);
    void *touched_arg;
    struct list shortages; /* IMAGE records that are short or unreadable */
    struct list
        anticipated; /* IMAGE records for which a node has DEMAND_NEXT */

    struct list queue; /* struct changed_key */
    size_t queue_len;
    struct changed_key *key; /* the key that is being read */
    bool is_due;             /* a full read is needed */
    bool is_reading;         /* a query for a page or a key is running */
    bool is_stale;           /* the running query is for a former document */
    bool is_full_read;       /* a full read is running, page by page */
    /* The current query reads only this node's entries. A lone catalogue reads those first. */
    bool reads_own;
    unsigned reading; /* number of full reads started */
    struct buf after;
    uint64_t changes;          /* counter of changes to the document */
    uint64_t changes_at_start; /* `changes` when the full read began */
    uint64_t known;            /* how many of `changes` are in memory */
    struct list waits;
    struct list todo; /* struct catalogue_change; only the first runs */
    bool is_changing;
    bool has_missing; /* the current read found an entry without its value */
    struct timer *timer;
    struct backoff backoff;
    bool is_closing;
    size_t alive; /* running calls to the documents module */
    struct defer defer;
};

static inline void catalogue_touch(const struct catalogue *c,
                                   const struct catalogue_record *r)
{
    if (c->touched != NULL)
        c->touched(r, c->touched_arg);
}

/* Set the record's kind and the fields that its key contains. If the key is malformed, the kind
 * is ENTRY_OTHER. */
void entry_parse_key(struct catalogue_record *r);
/* Returns false if the value is malformed or has not arrived. */
bool entry_parse_value(struct catalogue_record *r, const struct slice *value);
/* Read the value of an overlay's entry. After false, `out` is unchanged. */
bool entry_parse_overlay(const json_t *value, struct registered_overlay *out);
void entry_free(struct catalogue_record *r);
/* Find or add the record with the valid key of a channel in `agreed` or `verified`. Returns NULL if
 * memory runs out. */
struct catalogue_record *entry_ensure_channel(struct map *records,
                                              const char *key);
/* The policy in a POLICY, AUTO or LATER record, whose strings it borrows. */
struct placement_policy entry_policy(const struct catalogue_record *r);
/* The value of an entry with this policy, or NULL if memory runs out. */
json_t *entry_format_policy(const struct placement_policy *policy);
/* Add the mark `has_default` to the value of a version's entry, unless the existing version `im` lacks
 * it. `im` is NULL for a new version. Returns false if memory runs out. */
bool entry_write_default(json_t *metadata, const struct image *im);

/* Make space for one more record in each index, so that index_add() cannot fail. ERR_NOMEM */
ERR_RESULT enum err index_reserve(struct catalogue *c);
/* Call index_remove() before a record changes or is freed, and index_add() after the change. */
void index_add(struct catalogue *c, struct catalogue_record *r);
void index_remove(struct catalogue *c, struct catalogue_record *r);
void index_clear(struct catalogue *c);
/* catalogue_after() for `images` or `refused`. */
size_t index_after(const struct record_index *x, const char *name,
                   const char *version);
/* The position of the first entry of this version in such an index, or else index_after(). */
size_t index_find_version(const struct record_index *x, const char *name,
                          const char *version);
/* The position in `by_hash` of the first image with this content, or of a later one. */
size_t index_find_hash(const struct catalogue *c, const struct hash *hash);
/* The position in `missing` of the first record that waits for this value, or for a later one. */
size_t index_find_missing(const struct catalogue *c, const struct hash *value);
/* The position in `leases` of the first lease on this version, or on a later one. */
size_t index_find_leases(const struct catalogue *c, const char *name,
                         const char *version);
/* The position in `overlays` of the first key that begins with `prefix`, or of a later one. */
size_t index_find_overlays(const struct catalogue *c, const char *prefix);

/* Verify the value that was just parsed for an IMAGE record, before index_add(). */
void trust_verify_record(const struct catalogue *c, struct catalogue_record *r);
/* Report whether the version of a record is refused, after a change of the indexes. */
void trust_report_version(const struct catalogue *c,
                          const struct catalogue_record *r);
void trust_withdraw_all(const struct catalogue *c);
/* Store the signatures of `im` and `added` in the value of an entry. Both may be NULL. Returns
 * false if memory runs out. */
bool trust_write_signatures(json_t *metadata, const struct image *im,
                            const char *added);
/* Can `im` take this signature without replacing or displacing another? */
bool trust_lacks_signature(const struct image *im, const char *signature);

/* Choose the winners of the conflicts of a name again, after a change of its entries or channels. */
void promoted_rank_conflicts(struct catalogue *c, const char *name);
void promoted_clear(struct catalogue *c);
/* Does a channel name this content of this version, which need not be in the catalogue? */
bool catalogue_is_promoted(struct catalogue *c, const struct image *im);
/* Like catalogue_is_promoted(), but a move that this node refuses never counts. */
bool catalogue_is_served(struct catalogue *c, const struct image *im);
/* The REMOVAL record of this content, with or without a value, or NULL. */
const struct catalogue_record *catalogue_removal(const struct catalogue *c,
                                                 const struct image *im);

/* If `r` is a channel of a protected name, decide again what the node serves. Call this after a
 * stored record has changed or was removed from its map, and before the news. */
void verified_update(struct catalogue *c, const struct catalogue_record *r);
void verified_clear(struct catalogue *c);
/* Update the channels in Raft, which outlast verified_clear(). */
void verified_restore(struct catalogue *c);
/* For `expiry_timer`. */
void verified_check_expiry(struct catalogue *c);

/* Rebuild and sort the list of channels if one of its records has changed. */
void catalogue_sort_channels(struct catalogue *c);
/* The same for the list of nodes. */
void catalogue_sort_nodes(struct catalogue *c);

/* Iterate over the effective channels of a name. Start with *it = 0. Returns NULL at the end. */
const struct catalogue_record *
catalogue_next_channel_of(struct catalogue *c, const char *name, size_t *it);

/* A key for maps of versions. */
void catalogue_version_id(const char *name, const char *version,
                          struct hash *out);

/* Find a version. If its entries conflict, return the winning entry. Returns NULL if the
 * version does not exist. */
const struct image *catalogue_version(struct catalogue *c, const char *name,
                                      const char *version);

/* The policy of the versions that are added to this name, or NULL. catalogue_put() copies it to
 * the entry of a new version. */
const struct catalogue_record *catalogue_later_policy(const struct catalogue *c,
                                                      const char *name);
/* That policy if the version was added after it, or else NULL. It applies while the version has
 * no entry, because the node that added the version may not have known the policy. */
const struct catalogue_record *
catalogue_inherited_policy(const struct catalogue *c, const struct image *im);
/* The own or inherited placement policy of a version, or NULL if it has none. */
const struct catalogue_record *catalogue_policy(const struct catalogue *c,
                                                const struct image *im);
/* The policy that places all versions of this name by usage, or NULL. */
const struct catalogue_record *catalogue_auto_policy(const struct catalogue *c,
                                                     const char *name);
/* Format the key of a node's entry. `prefix` is NODE_KEY, DRAIN_KEY or PROGRESS_KEY. */
#define CATALOGUE_NODE_KEY_SIZE (sizeof PROGRESS_KEY + NODE_ID_HEX_SIZE)
void catalogue_node_key(const char *prefix, const struct node_id *node,
                        char out[static CATALOGUE_NODE_KEY_SIZE]);
/* The entry with that key, or NULL. */
const struct catalogue_record *catalogue_node_entry(const struct catalogue *c,
                                                    const char *prefix,
                                                    const struct node_id *node);
/* The entry in which a node reports its replica, or NULL. */
const struct catalogue_record *catalogue_copy(const struct catalogue *c,
                                              const struct image *im,
                                              const struct node_id *node);
/* Iterate over the entries that report a replica of this image, in no particular order. Start
 * with `previous` = NULL. Returns NULL at the end. */
const struct catalogue_record *
catalogue_next_copy(const struct catalogue *c, const struct image *im,
                    const struct catalogue_record *previous);
/* The same without a lookup. `im` must be a current entry of the catalogue, not a copy of one. */
const struct catalogue_record *
catalogue_next_copy_of_entry(const struct image *im,
                             const struct catalogue_record *previous);

/* Iterate in the same way over the leases on any version of this name. An entry whose value has
 * not arrived is included. */
const struct catalogue_record *
catalogue_next_lease(const struct catalogue *c, const char *name,
                     const struct catalogue_record *previous);

/* The boot profile of this content as byte ranges, or NULL if none is recorded. */
const struct ranges *catalogue_boot(const struct catalogue *c,
                                    const struct hash *image);

/* Is this node a consumer, which may write only its NODE, COPY, LEASE and PROGRESS entries? */
static inline bool catalogue_is_consumer(const struct catalogue *c)
{
    return docs_is_consumer(c->cfg.docs, NULL);
}

/* Write an entry, or delete it if `json` is NULL. The result is ERR_CANCELLED if the node has
 * changed clusters since the call. Other errors are those of doc_write(). */
void catalogue_write(struct catalogue *c, const char *key, const char *json,
                     catalogue_done_fn *done, void *arg);
/* Write an entry as of the past wall-clock time `date_ms`, which is not 0, so that every later write takes
 * precedence. This node must not have deleted the key since then. Errors are those of catalogue_write(),
 * and ERR_MISMATCH if the key has a value. */
void catalogue_create_dated(struct catalogue *c, const char *key,
                            const char *json, uint64_t date_ms,
                            catalogue_done_fn *done, void *arg);
/* Delete the entry that this node has read. A write that it has missed takes precedence, even if it is
 * earlier. Errors are those of catalogue_write(), and ERR_MISMATCH. */
void catalogue_delete_known(struct catalogue *c, const char *key,
                            catalogue_done_fn *done, void *arg);
