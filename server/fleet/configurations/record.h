/* The keys in which a cluster stores its configurations, and their values:
 *
 *     firn/configs/NAME                  struct config_record
 *     firn/configs/NAME/NODE             struct config_holding
 *     firn/followers/NAME/NODE/PATH_ID   struct config_report (report.h)
 *
 * docs/internals/protocol.md, "Configurations", specifies the encoding. Any member can write these keys, so
 * the parsers trust nothing. They fail with ERR_PARSE, also if memory runs out.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/image_name.h"
#include "raft/kv.h"
#include "server/fleet/release/release.h"
#include "trust/publishers.h"

#define CONFIG_KEY_PREFIX KV_OWN_PREFIX "configs/"
#define CONFIG_FOLLOWER_PREFIX KV_OWN_PREFIX "followers/"
#define CONFIG_KEY_SIZE 256

#define CONFIG_HISTORY 10 /* revisions that are kept */
#define CONFIG_REVISION_MAX (UINT64_C(1) << 53)
/* A recovery may have lost revisions that hosts still run, so the numbers continue after the next
 * multiple of this step. */
#define CONFIG_REVISIONS_LOST 1000000
#define CONFIG_MESSAGE_MAX 200 /* bytes */

enum config_key_kind {
    CONFIG_KEY_RECORD,
    CONFIG_KEY_HOLDING,
    CONFIG_KEY_REPORT
};

struct config_key {
    enum config_key_kind kind;
    char name[IMAGE_NAME_SIZE];
    struct node_id node; /* not for CONFIG_KEY_RECORD */
};

ERR_RESULT enum err config_key_parse(struct slice key, struct config_key *out);
/* The key of a record, or that of a holding if `node` is not NULL. The result points into `out`. */
struct slice config_key(const char *name, const struct node_id *node,
                        char out[static CONFIG_KEY_SIZE]);
/* The key of a report. If `path`, `node` or `name` is NULL, the result ends before that part, and
 * is the prefix of the matching keys. */
struct slice config_report_key(const char *name, const struct node_id *node,
                               const char *path,
                               char out[static CONFIG_KEY_SIZE]);

/* A key of fixed size for maps and for placement. */
struct hash config_name_hash(const char *name);

/* Zeroed if the revision is not signed. */
struct config_signature {
    char text[MINISIGN_SIGNATURE_SIZE]; /* well-formed, but only a claim */
    uint64_t counter, expires_s;        /* as in struct statement */
    /* Not stored. NULL unless this node has verified the signature. */
    const struct publisher *signer;
};

struct config_revision {
    uint64_t number;
    struct hash hash; /* of the collection */
    bool is_file;
    bool has_file_hash; /* only with `is_file`; records of 0.3.0 lack it */
    struct hash
        file_hash; /* unlike `hash`, it is independent of the file's name */
    unsigned mode; /* of the folder, or of the single file */
    uint64_t files, bytes;
    uint64_t published_ms; /* wall clock */
    struct node_id node;   /* of the publisher */
    uint64_t rollback_of;  /* 0: not a rollback */
    char by[72]; /* the publisher's user or token; "": a local caller */
    char message[CONFIG_MESSAGE_MAX + 1];
    struct config_signature signature;
    /* The followers that had applied it or failed on it when the next revision was published. */
    uint64_t applied, failed;
    bool has_stages;   /* it was published in stages */
    bool is_abandoned; /* and was replaced before their end */
    /* The state of its release at the next publication, unless that release had lost a host. */
    enum release_state outcome;
};

/* Has it never become the current revision, or has it failed on every follower that reported? */
bool config_revision_is_rejected(const struct config_revision *r);

/* Would a follower write the same for both? */
bool config_revision_same_content(const struct config_revision *a,
                                  const struct config_revision *b);

/* A deleted configuration keeps `last`, so that no number is used twice. */
struct config_record {
    uint64_t last;
    uint64_t
        used; /* Not stored. A new revision also exceeds this multiple of CONFIG_REVISIONS_LOST. */
    /* 1 for a new revision. A publication of the same content increases it if a follower has failed,
     * which makes that follower try again. So does a new signature. */
    uint64_t attempt;
    size_t len;                                /* 0: deleted */
    struct config_revision at[CONFIG_HISTORY]; /* newest first */
    /* The index of the current revision. If it is not 0, at[0] is staged, and the revisions
     * in between are abandoned. In the record that a node serves, the index equals `len` if the
     * node refuses the current revision. */
    size_t current;
    struct release release; /* of at[0] */
    bool is_amended;        /* the latest write has added no revision */
};

/* After an error, `out` is zeroed. */
ERR_RESULT enum err config_record_parse(struct slice value,
                                        struct config_record *out);
/* The caller frees the result. NULL: out of memory. */
char *config_record_format(const struct config_record *r);
/* Insert the newest revision, and drop the oldest one if necessary. Only a record whose numbers
 * have no gaps, except those of recoveries, can be stored. */
void config_record_push(struct config_record *r,
                        const struct config_revision *revision);
/* Add a revision under the next number, as the first attempt, and begin its release. It becomes the
 * current one, unless the plan has stages and the record has a revision. */
void config_record_add(struct config_record *r,
                       const struct config_revision *revision,
                       const struct release_plan *plan);
/* Call this after each change of `release`. Once that is no longer staged, the newest revision becomes
 * the current one. */
void config_record_settle(struct config_record *r);
/* Has a rollback gone back past this revision? */
bool config_record_is_undone(const struct config_record *r, uint64_t number);
/* May a follower return to this content? Its latest revision decides. */
bool config_record_is_fallback(const struct config_record *r,
                               const struct hash *hash);
/* The default target of a rollback, or 0. During stages it is the current revision. Repeated rollbacks
 * go further back instead of alternating. */
uint64_t config_record_previous(const struct config_record *r);
/* Number 0 selects the current revision. Returns NULL if there is no such revision. */
const struct config_revision *config_record_find(const struct config_record *r,
                                                 uint64_t number);

/* The collections of one configuration that a node keeps. The value of the key is `hashes`. */
struct config_holding {
    struct hash hashes[CONFIG_HISTORY];
    size_t len;
};

/* An empty holding has no key, so an empty value is invalid. */
ERR_RESULT enum err config_holding_parse(struct slice value,
                                         struct config_holding *out);
/* Does the holding list this collection? */
bool config_holding_has(const struct config_holding *h,
                        const struct hash *hash);
