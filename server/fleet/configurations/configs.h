/* The configurations of the cluster: this node's copy of their records and holdings (record.h),
 * and changes to the records.
 *
 *     configs_new -> configs_close, before node_kv_free() -> configs_free, after it
 *
 * The copy follows this node's own keys, so it stays readable without a majority. A read from the
 * leader or a write can move a record ahead of those keys. A record moves back only when all keys
 * are replaced, as by a recovery.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "server/fleet/configurations/report.h"
#include "server/node/trust.h"

#define CONFIGS_MAX 500      /* that are not deleted */
#define CONFIGS_KEY_MS 10000 /* the timeout of a read or write of a key */

struct configs;
struct hosts;
struct node;
struct kv_receipt;
struct node_kv;

struct config_holder {
    struct node_id node;
    struct config_holding holding;
    uint64_t pass; /* private: the latest read of all keys that found it */
};

/* The newest stored revision, or else the current one, if this node does not serve it. */
struct config_refusal {
    uint64_t revision;              /* 0: none */
    uint64_t attempt, counter;      /* as in struct config_goal */
    char reason[TRUST_REASON_SIZE]; /* a clause */
};

struct configuration {
    char name[IMAGE_NAME_SIZE];
    struct config_record stored; /* the value of the key */
    struct config_record
        record; /* the revisions that this node serves; see verify.h */
    struct config_refusal refusal;
    uint64_t verified_ms, valid_until_ms; /* private to verify.c */
    struct config_holder *holders;
    size_t holders_len;
    uint64_t key_revision; /* of the record; 0: it has no key */
    uint64_t epoch;        /* of the keys that the record was read from */
    uint64_t pass;         /* private */
};

enum config_news {
    CONFIG_PUBLISHED,
    CONFIG_DELETED,
    CONFIG_APPLIED,
    CONFIG_FAILED
};

struct configs_config {
    struct node *node; /* borrowed, as is the next */
    struct node_kv *kv;
    /* A record or a holding may have changed. */
    void (*changed)(void *arg);
    /* Called for each change of a key. `node` is NULL for CONFIG_DELETED. */
    void (*news)(enum config_news news, const char *name, uint64_t revision,
                 const struct node_id *node, void *arg);
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err configs_new(const struct configs_config *cfg,
                                struct configs **out);
/* No callback of `cfg` runs afterwards. Both functions accept NULL. */
void configs_close(struct configs *k);
void configs_free(struct configs *k);

/* Call this once a second. It notices expired signatures. */
void configs_tick(struct configs *k);

/* Has the copy been read since the start? */
bool configs_is_loaded(const struct configs *k);

/* Changes when all keys were replaced, as by a recovery. The copy can then lack records for a while. */
uint64_t configs_resets(const struct configs *k);

/* The results are valid until the next event of the loop, and include deleted configurations.
 * Start an iteration with *it = 0. */
const struct configuration *configs_find(const struct configs *k,
                                         const char *name);
const struct configuration *configs_next(const struct configs *k, size_t *it);
/* As config_record_find(), by name. */
const struct config_revision *configs_find_revision(const struct configs *k,
                                                    const char *name,
                                                    uint64_t number);
/* NULL if the configuration is deleted, or this node serves no current revision. */
const struct config_revision *
configuration_current(const struct configuration *c);
/* The revision whose stages are under way, or NULL if there is none or this node refuses it. The
 * stages are in `stored`. */
const struct config_revision *
configuration_staged(const struct configuration *c);
/* The revision that the followers on `node` should have, even if this node refuses it. If `node` is
 * NULL, the newest revision. */
struct config_goal configuration_goal(const struct configuration *c,
                                      const struct node_id *node);
/* The holding is empty if the node reports none. */
const struct config_holding *
configuration_holding(const struct configuration *c,
                      const struct node_id *node);

/* Enter a holding that this node has written, without waiting for its own keys. */
void configs_note_holding(struct configs *k, const char *name,
                          const struct node_id *node,
                          const struct config_holding *holding);

/* Enter a record or a holding that the caller has read from the leader. */
void configs_take_key(struct configs *k, const struct kv_entry *e);

typedef void configs_done_fn(enum err e, void *arg);

/* Read one record from the leader into the copy. If `may_be_stale`, the result is ERR_AGAIN if the
 * leader does not respond soon; the copy is then the best that the node has. Otherwise
 * the errors are those of consensus_read(). `done` may run inside the call. */
void configs_refresh(struct configs *k, const char *name, bool may_be_stale,
                     configs_done_fn *done, void *arg);

/* In the caller's memory, until `done` runs. */
struct config_change {
    char name[IMAGE_NAME_SIZE];
    /* Edit the stored record, which is zeroed for a new name. The function runs again if another
     * writer was faster. An error, or a record that stays as it is, ends the change. */
    enum err (*edit)(struct config_change *x, struct config_record *record);
    /* The errors are those of `edit` and consensus_write(), and
     *   ERR_BUSY     other writers were always faster
     *   ERR_REFUSED  the cluster already has CONFIGS_MAX configurations */
    void (*done)(struct config_change *x, enum err e);
    const struct kv_receipt *receipt; /* for receipt_write(); may be NULL */

    struct configs *configs; /* private, as are the next two */
    struct config_record record;
    unsigned attempts;
};

/* `done` may run inside the call. */
void configs_change(struct configs *k, struct config_change *x);

/* For config_change.edit: continue the stages. After a halt, the followers that have failed try
 * again, and the nodes that are offline are no longer waited for. */
void configs_resume_stages(const struct node *n, struct hosts *hosts,
                           struct config_record *record);
