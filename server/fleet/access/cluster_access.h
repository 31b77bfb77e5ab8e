/* This node's copy of the cluster's users and tokens. README.md lists the invariants.
 *
 * Thread: the loop. */
#pragma once

#include "crypto/id.h"
#include "server/auth/credentials.h"
#include "server/fleet/access/access_report.h"
#include "server/fleet/access/inventory_wire.h"
#include "server/node/exchange.h"

struct cluster_access;
struct host_reports;

/* Load the copy and apply it. Call this before api_start(). The pointers are borrowed. Errors as for
 * credentials_load(). */
ERR_RESULT enum err cluster_access_new(struct api *api,
                                       struct host_reports *reports,
                                       struct cluster_access **out,
                                       struct errmsg *em);
/* Ends all syncs, and runs the loop. May be NULL. */
void cluster_access_free(struct cluster_access *k);

/* Call this on every tick. */
void cluster_access_tick(struct cluster_access *k);
/* Call this as soon as the cluster or its member list has changed. */
void cluster_access_note_members(struct cluster_access *k);

/* After changing the set, call cluster_access_commit() at once. */
struct credentials *cluster_access_set(struct cluster_access *k);

/* Apply and save the set. After an error it stays in effect, and saving is retried.
 * ERR_IO, ERR_NO_SPACE, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err cluster_access_commit(struct cluster_access *k);

/* Remove a user of the cluster, revoke what the user has created, and commit. The other members revoke
 * their local tokens when they receive the set. ERR_NOT_FOUND; other errors leave the removal in effect,
 * as for cluster_access_commit(). */
ERR_RESULT enum err cluster_access_remove_user(struct cluster_access *k,
                                               const char *name);

/* Exchange the set with the full, permanent members that are online, and send it to the other online
 * members that lack a change. `done` runs once, perhaps inside the call, and within about five
 * seconds. `has_majority`: most of the full, permanent members took part. */
typedef void cluster_access_fn(bool has_majority, void *arg);
void cluster_access_sync(struct cluster_access *k, cluster_access_fn *done,
                         void *arg);

/* Is this node a full, permanent member that accepts the logins of its cluster? */
bool cluster_access_has_logins(const struct cluster_access *k);

/* Send a request to another member, as exchange_start() does. inventory_merge() reads the response.
 *   ERR_UNREACHABLE  the member is offline */
ERR_RESULT enum err cluster_access_request(struct cluster_access *k,
                                           const struct node_id *id,
                                           const struct inventory_request *r,
                                           exchange_fn *done, void *arg);

/* Get the latest report of a member, which may be this node. Returns false if there is none. */
bool cluster_access_find_report(struct cluster_access *k,
                                const struct node_id *id,
                                struct access_report *out);

/* Has the member reported that it has saved all that it may know of this node's set? */
bool cluster_access_is_current(struct cluster_access *k,
                               const struct node_id *id);
