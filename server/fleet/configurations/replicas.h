/* This node's replicas of configurations.
 *
 * Each node ranks the members for the name of a configuration (images/placement.h). The first
 * CONFIG_REPLICAS members that are online keep all its revisions, each under the tag
 * "config:NAME:HASH", and report them as their holding. Any other node, such as the publisher,
 * keeps a revision until those members have reported it. The revision then becomes a cached file.
 * If those members cover fewer sites than they could, the first member of each further site keeps
 * the revisions too. A consumer is never chosen, and its holding never counts.
 *
 *     config_replicas_new -> config_replicas_close, before copies_free() and node_kv_free()
 *                         -> config_replicas_free, after node_close()
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/list.h"
#include "server/fleet/configurations/configs.h"

#define CONFIG_REPLICAS 3
/* A transfer fails after this time. The next one continues where it stopped. */
#define CONFIG_FETCH_MS 60000

struct config_replicas;
struct consensus;
struct hosts;
struct node;
struct survey;

struct config_replicas_config {
    struct node *node; /* borrowed, like every pointer here */
    struct hosts *hosts;
    struct consensus *consensus;
    struct configs *configs;
    struct survey *survey;
};

/* ERR_NOMEM */
ERR_RESULT enum err
config_replicas_new(const struct config_replicas_config *cfg,
                    struct config_replicas **out);
/* Both functions accept NULL. */
void config_replicas_close(struct config_replicas *k);
void config_replicas_free(struct config_replicas *k);

/* Schedule a pass over all configurations. Call this when one has changed. */
void config_replicas_reconcile(struct config_replicas *k);
/* Call this once a second. It notices changes of the members, and repeats what has failed. */
void config_replicas_tick(struct config_replicas *k);

/* Keep a local collection that is about to be published. If no revision names it within a minute,
 * it is released. The errors are those of store_tag_hold(). `done` may run inside the call. */
void config_replicas_keep(struct config_replicas *k, const char *name,
                          const struct hash *hash, configs_done_fn *done,
                          void *arg);

struct config_replica_count {
    size_t online;     /* members that are online and report the content */
    size_t wanted;     /* CONFIG_REPLICAS, or fewer in a small cluster */
    bool is_elsewhere; /* another permanent member is among them */
    bool
        has_candidate; /* another permanent member is online, and takes replicas */
};

/* Update the view of the members. Call this before config_replicas_count(), in the same event of
 * the loop. */
void config_replicas_survey(struct config_replicas *k);
struct config_replica_count config_replicas_count(struct config_replicas *k,
                                                  const struct configuration *c,
                                                  const struct hash *hash);

/* Does this node, or any other member, online or not, keep this content? */
bool config_replicas_exist(const struct config_replicas *k,
                           const struct configuration *c,
                           const struct hash *hash);

/* A revision that one member has, and no other permanent member that is online and not draining. */
struct config_drain_item {
    const char *name;
    bool is_current;
    uint64_t bytes;
    bool has_source;    /* the member is online */
    bool has_candidate; /* another member is chosen */
    bool has_space; /* one of the chosen members has space for the revision */
};
/* Call `fn` for each such revision, newest first. The roster must show the member as draining. */
typedef void config_drain_fn(const struct config_drain_item *item, void *arg);
void config_replicas_drain(const struct config_replicas *k,
                           const struct node_id *id, config_drain_fn *fn,
                           void *arg);

/* In the caller's memory. To stop waiting, the caller removes `node` from its list. */
struct config_fetch_waiter {
    struct list node;
    /* `why` is the error message of the transfer, or "". May run inside config_fetch(). */
    void (*done)(struct config_fetch_waiter *w, enum err e, const char *why);
};
/* Bring a revision into the cache. All callers and the node's replica share one transfer. */
void config_fetch(struct config_replicas *k, const char *name,
                  const struct hash *hash, struct config_fetch_waiter *w);
