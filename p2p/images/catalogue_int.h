/* The records of the catalogue, for the other files of this folder.
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/ranges.h"
#include "crypto/id.h"
#include "documents/documents.h"
#include "images/catalogue.h"

#define CATALOGUE_KEY_MAX 400 /* bytes */
#define IMAGE_KEY "image/"
#define CHANNEL_KEY "channel/"

#define NODE_KEY "node/"
#define POLICY_KEY "replicas/"
#define COPY_KEY "copy/"
#define BOOT_KEY "boot/"
#define LEASE_KEY "lease/"

enum entry_kind {
    ENTRY_OTHER,
    ENTRY_IMAGE,
    ENTRY_CHANNEL,
    ENTRY_NODE,   /* a node that can hold replicas */
    ENTRY_POLICY, /* how many replicas a version needs, and where */
    ENTRY_COPY,   /* a node holds a replica */
    ENTRY_LEASE,  /* a node has served this content to a VM: leases.h */
    ENTRY_BOOT    /* the boot profile of an image */
};

/* An entry of the document. */
struct catalogue_record {
    enum entry_kind kind;
    char key[CATALOGUE_KEY_MAX + 1];
    struct hash value;
    bool is_read;       /* the value has arrived and is valid */
    bool is_own;        /* this node has written it */
    unsigned seen;      /* the last full read that included it */
    uint64_t known_ms;  /* when its key was first read; the loop's clock */
    bool is_guarded;    /* own entry that other authors cannot override */
    bool is_inherited;  /* COPY: the replica is from a former cluster */
    struct image image; /* POLICY: `hash` is the content, or zero */
    char *json, *description; /* owned; `image` points to them */
    /* Labels of an image or a node, or those that a policy requires. */
    char *labels;
    /* NODE, COPY, LEASE: the node in the key. IMAGE: the node that added it, or zero. */
    struct node_id node;
    uint8_t weight;                /* NODE: see placement.h */
    size_t replicas;               /* POLICY: the number of replicas */
    char spread[IMAGE_WORD_SIZE];  /* POLICY */
    bool is_full;                  /* NODE: it has no space for more replicas */
    char day[11];                  /* NODE: date of the entry, "2026-12-24" */
    struct ranges boot;            /* BOOT */
    uint64_t read_ms;              /* LEASE: wall clock */
    char channel[IMAGE_NAME_SIZE]; /* CHANNEL: points to image.version */
};

struct catalogue {
    struct catalogue_config cfg;
    struct docs_listener listener;
    struct node_id doc; /* the document that the records are from */
    bool has_doc;
    bool is_guarded;       /* see catalogue.h; set by each full read */
    struct node_id author; /* of this node's entries */
    struct map by_key;     /* the hash of a key -> struct catalogue_record */
    struct map agreed;     /* likewise, for the channels in Raft */
    unsigned agreeing;     /* counts catalogue_agreed() */
    struct catalogue_record **images; /* sorted */
    size_t images_len, images_cap;
    struct catalogue_record **channels;
    size_t channels_len, channels_cap;
    struct catalogue_record **nodes; /* by id */
    size_t nodes_len, nodes_cap;
    bool is_sorted;

    struct list queue; /* struct changed_key */
    size_t queue_len;
    struct changed_key *key; /* the key that is being read */
    bool is_due;             /* a full read is needed */
    bool is_reading;         /* a query for a page or a key is running */
    bool is_stale;           /* that query is for a former document */
    bool is_full_read;       /* a full read is running, page by page */
    bool reads_own;          /* guarded: own entries are read first */
    unsigned reading;        /* counts full reads */
    struct buf after;
    uint64_t changes;          /* counter of changes to the document */
    uint64_t changes_at_start; /* `changes` when the full read began */
    uint64_t known;            /* changes that are in memory */
    struct list waits;
    struct list todo; /* struct catalogue_change; the first one runs */
    bool is_changing;
    bool has_missing; /* the current read found an entry without its value */
    struct timer *timer;
    struct backoff backoff;
    bool is_closing;
    size_t alive; /* running calls to documents */
    struct defer defer;
};

/* Set the kind and the fields that the key contains. A malformed key gets ENTRY_OTHER. */
void entry_parse_key(struct catalogue_record *r);
/* Returns false if the value is malformed or has not arrived. */
bool entry_parse_value(struct catalogue_record *r, const struct slice *value);
void entry_free(struct catalogue_record *r);

/* Rebuild and sort the lists if a record has changed. */
void catalogue_sort(struct catalogue *c);

/* Find a version; in a conflict, the winner. Returns NULL if there is none. */
const struct image *catalogue_version(struct catalogue *c, const char *name,
                                      const char *version);
const struct catalogue_record *
catalogue_channel(struct catalogue *c, const char *name, const char *channel);

/* Is there an entry with this name, version and hash? Unlike catalogue_version() this also
 * finds an entry whose value has not arrived yet, as after an edit on another node. */
bool catalogue_has_entry(const struct catalogue *c, const struct image *im);
/* Is the catalogue guarded, and was this version added or edited on this node? */
bool catalogue_guards(const struct catalogue *c, const struct image *im);

/* The placement policy of a version, or NULL if it has none. */
const struct catalogue_record *catalogue_policy(const struct catalogue *c,
                                                const struct image *im);
/* The entry in which a node reports its replica, or NULL. */
const struct catalogue_record *catalogue_copy(const struct catalogue *c,
                                              const struct image *im,
                                              const struct node_id *node);
/* Does the node report a replica of this image? */
bool catalogue_has_copy(const struct catalogue *c, const struct image *im,
                        const struct node_id *node);

/* The boot profile of this content as byte ranges, or NULL if none is recorded. */
const struct ranges *catalogue_boot(const struct catalogue *c,
                                    const struct hash *image);

/* Write an entry, or delete it if `json` is NULL. ERR_CANCELLED: the node has changed
 * its cluster since the call. Other errors are those of doc_write(). */
void catalogue_write(struct catalogue *c, const char *key, const char *json,
                     catalogue_done_fn *done, void *arg);
