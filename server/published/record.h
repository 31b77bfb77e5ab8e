/* The keys in which a cluster stores its configurations, and their values:
 *
 *     firn/configs/NAME                  struct config_record
 *     firn/configs/NAME/NODE             struct config_holding
 *     firn/followers/NAME/NODE/PATH_ID   struct config_report
 *
 * docs/protocol.md, "Configurations", specifies the encoding. Any member can write these keys, so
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
#include "server/release/stages.h"
#include "trust/publishers.h"

#define CONFIG_KEY_PREFIX KV_OWN_PREFIX "configs/"
#define CONFIG_FOLLOWER_PREFIX KV_OWN_PREFIX "followers/"
#define CONFIG_KEY_SIZE 256

#define CONFIG_HISTORY 10 /* revisions that are kept */
#define CONFIG_REVISION_MAX (UINT64_C(1) << 53)
#define CONFIG_MESSAGE_MAX 200 /* bytes, as are the next two */
#define CONFIG_PATH_MAX 1024
#define CONFIG_ERROR_MAX 2000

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
    bool has_file_hash; /* only with `is_file`; 0.3.0 omits it */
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
};

/* Has it never become the current revision, or has it failed on every follower that reported? */
bool config_revision_is_rejected(const struct config_revision *r);

/* Would a follower write the same for both? */
bool config_revision_same_content(const struct config_revision *a,
                                  const struct config_revision *b);

/* A deleted configuration keeps `last`, so that no number is used twice. */
struct config_record {
    uint64_t last;
    /* 1 for a new revision. A publication of the same content increases it if a follower has failed,
     * which makes that follower try again. So does a new signature. */
    uint64_t attempt;
    size_t len;                                /* 0: deleted */
    struct config_revision at[CONFIG_HISTORY]; /* newest first */
    /* The index of the current revision. If it is not 0, `stages` apply to at[0], and the revisions
     * in between are abandoned. Older releases see none of those. */
    size_t current;
    struct stages stages;
};

/* After an error, `out` is zeroed. */
ERR_RESULT enum err config_record_parse(struct slice value,
                                        struct config_record *out);
/* The caller frees the result. NULL: out of memory. */
char *config_record_format(const struct config_record *r);
/* Insert the newest revision, and drop the oldest one if necessary. Only a record whose numbers
 * have no gaps can be stored. */
void config_record_push(struct config_record *r,
                        const struct config_revision *revision);
/* Add a revision under the next number, as the first attempt. It becomes the current one, unless
 * `stages` is not NULL and the record has a revision. */
void config_record_add(struct config_record *r,
                       const struct config_revision *revision,
                       const struct stages *stages);
/* Make the newest revision the current one. */
void config_record_end_stages(struct config_record *r);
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

/* The status of one follower. */
struct config_report {
    char path[CONFIG_PATH_MAX + 1];
    bool is_once; /* the follower exits after each run */
    bool knows_stages;
    uint64_t applied, failed; /* revisions; 0: none */
    uint64_t
        attempt; /* of the record that the follower has seen; 0: it does not say */
    uint64_t counter; /* of the signature that it has seen; 0: none */
    uint64_t epoch;   /* of the keys that it has seen; 0: it does not say */
    char error[CONFIG_ERROR_MAX + 1];
    uint64_t reported_ms; /* wall clock */
};

enum config_follower_state {
    CONFIG_FOLLOWER_APPLIED,
    CONFIG_FOLLOWER_FAILED,
    CONFIG_FOLLOWER_PENDING
};

/* Would the follower try again if the record's `attempt` increased? */
bool config_report_can_retry(const struct config_report *r);

/* The publication that the followers should have seen. */
struct config_goal {
    uint64_t revision, attempt;
    uint64_t counter; /* 0: unsigned */
    uint64_t epoch;   /* as in struct consensus_info */
};

/* A failure counts as pending until the follower has made the attempt that the publisher has
 * requested. So does any outcome for an earlier signature of the revision, and any outcome from
 * before a recovery, which may have discarded a later report. */
enum config_follower_state config_report_state(const struct config_report *r,
                                               struct config_goal goal);

ERR_RESULT enum err config_report_parse(struct slice value,
                                        struct config_report *out);
/* The caller frees the result. NULL: out of memory. */
char *config_report_format(const struct config_report *r);
/* Copy the output of a command so that a terminal can show it: lines remain, other control
 * characters become spaces, and a long text is truncated. */
void config_report_set_error(struct config_report *r, const char *text);
