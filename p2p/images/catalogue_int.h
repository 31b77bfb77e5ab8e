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
#define WISH_KEY "replicas/"
#define COPY_KEY "copy/"
#define BOOT_KEY "boot/"
#define LEASE_KEY "lease/"

enum entry_kind {
    ENTRY_OTHER,
    ENTRY_IMAGE,
    ENTRY_CHANNEL,
    ENTRY_NODE,  /* a machine that can have copies */
    ENTRY_WISH,  /* how many copies of a version are wanted, and where */
    ENTRY_COPY,  /* a node keeps a copy */
    ENTRY_LEASE, /* a node has served this content to a VM: leases.h */
    ENTRY_BOOT   /* what a machine reads of an image while it boots */
};

/* An entry of the document. */
struct catalogue_record {
    enum entry_kind kind;
    char key[CATALOGUE_KEY_MAX + 1];
    struct hash value;
    bool is_read;       /* its value was here */
    bool is_own;        /* this node has written it */
    unsigned seen;      /* in which reading of all */
    uint64_t known_ms;  /* when its key was first read; the loop's clock */
    bool is_guarded;    /* own, and entries of other authors do not count */
    bool is_inherited;  /* COPY: the replica is from a former cluster */
    struct image image; /* WISH: `hash` is the content meant, or zero */
    char *json, *description; /* those of `image` */
    char *labels; /* of an image or a node, or those that a node must have */
    struct node_id node; /* NODE, COPY, LEASE; IMAGE: added it, or zero */
    uint8_t weight;      /* NODE: see placement.h, as the next two */
    size_t replicas;     /* WISH */
    char spread[IMAGE_WORD_SIZE];
    bool is_full;       /* NODE: it has no room for more */
    char day[11];       /* NODE: "2026-12-24", when it last said so */
    struct ranges boot; /* BOOT */
    uint64_t read_ms;   /* LEASE: wall clock */
    char channel[IMAGE_NAME_SIZE]; /* CHANNEL: image.version is what it means */
};

struct catalogue {
    struct catalogue_config cfg;
    struct docs_listener listener;
    struct node_id doc; /* that was read */
    bool has_doc;
    bool is_guarded;       /* see catalogue.h; as of the last reading of all */
    struct node_id author; /* of this node's entries */
    struct map by_key;     /* the hash of a key -> struct catalogue_record */
    struct map agreed;     /* the same, of channels: see catalogue_agree() */
    unsigned agreeing;     /* how often so far */
    struct catalogue_record **images; /* in order */
    size_t images_len, images_cap;
    struct catalogue_record **channels;
    size_t channels_len, channels_cap;
    struct catalogue_record **nodes; /* by id */
    size_t nodes_len, nodes_cap;
    bool is_sorted;

    struct list queue; /* struct changed_key */
    size_t queue_len;
    struct changed_key *key; /* that is being read */
    bool is_due;             /* all is to be read */
    bool is_reading;         /* a page or a key is on its way */
    bool is_stale;           /* it is of a former document */
    bool is_whole;           /* all is being read, page by page */
    bool reads_own;          /* guarded: own entries are read before all */
    unsigned reading;        /* how often so far */
    struct buf after;
    uint64_t changes; /* so far */
    uint64_t asked;   /* of these, the ones before all was read */
    uint64_t known;   /* of these, the ones that were read */
    struct list waits;
    struct list todo; /* struct catalogue_change; the first one runs */
    bool is_changing;
    bool has_missing; /* values, in what was read since the last end */
    struct timer *timer;
    struct backoff backoff;
    bool is_closing;
    size_t alive; /* calls to documents */
    struct defer defer;
};

/* Set the kind, and what the key says. A key that makes no sense is of kind OTHER. */
void entry_parse_key(struct catalogue_record *r);
/* False: the value makes no sense, or is not here. */
bool entry_parse_value(struct catalogue_record *r, const struct slice *value);
void entry_free(struct catalogue_record *r);

/* Put the lists in order, after something has changed. */
void catalogue_sort(struct catalogue *c);

/* Of a conflict the one that counts. NULL: there is none. */
const struct image *catalogue_version(struct catalogue *c, const char *name,
                                      const char *version);
const struct catalogue_record *
catalogue_channel(struct catalogue *c, const char *name, const char *channel);

/* Is there an entry with this name, version and hash? Unlike catalogue_version() this also
 * finds an entry whose value has not arrived yet, as after an edit on another node. */
bool catalogue_has_entry(const struct catalogue *c, const struct image *im);
/* Was this version added or edited here, in a catalogue that is guarded? */
bool catalogue_guards(const struct catalogue *c, const struct image *im);
/* Is this blob the content of any version? Linear in the number of versions. */
bool catalogue_has_hash(struct catalogue *c, const struct hash *hash);

/* How many copies of an image are wanted. NULL: nothing was said. */
const struct catalogue_record *catalogue_wish(const struct catalogue *c,
                                              const struct image *im);
/* The entry in which a node says that it keeps a copy. NULL: there is none. */
const struct catalogue_record *catalogue_copy(const struct catalogue *c,
                                              const struct image *im,
                                              const struct node_id *node);
/* Is there such an entry? */
bool catalogue_has_copy(const struct catalogue *c, const struct image *im,
                        const struct node_id *node);

/* What a machine reads of this image while it boots, in bytes. NULL: not known. */
const struct ranges *catalogue_boot(const struct catalogue *c,
                                    const struct hash *image);

/* Write an entry; NULL: delete it. ERR_CANCELLED: the node has changed its cluster since the
 * call. Otherwise errors of doc_write(). */
void catalogue_write(struct catalogue *c, const char *key, const char *json,
                     catalogue_done_fn *done, void *arg);
