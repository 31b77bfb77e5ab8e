/* Which members offer which services.
 *
 * A node announces the names of its services in its link record (peers/record.h), which it
 * signs. The directory reads those records, so it queries no member and needs no Raft majority.
 * It keeps the names of an offline member until the member is removed or this node restarts.
 * A consumer announces nothing, and other nodes ignore any names that it does announce. Only a call
 * that names the consumer reaches its services, because such a call does not use the directory.
 * A node that is not a member of a cluster announces nothing, and lists only its own services.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "crypto/id.h"
#include "server/services/service.h"

struct directory;
struct node;
struct registry;

/* One service on one member. */
struct service_offer {
    char name[SERVICE_NAME_SIZE];
    struct node_id node;
    bool is_self;
    bool is_online; /* as node_is_online(); true for this node */
};

/* A member, which may be this node, has begun or ceased to offer a service. */
typedef void directory_news_fn(const struct node_id *node, const char *name,
                               bool is_offered, void *arg);

/* The node and the registry are borrowed. ERR_NOMEM */
ERR_RESULT enum err directory_new(struct node *n, struct registry *r,
                                  directory_news_fn *news, void *arg,
                                  struct directory **out);
void directory_free(struct directory *d); /* may be NULL */

/* Announce the changes of the registry, and read those of other members. The owner calls this
 * periodically. */
void directory_update(struct directory *d);

/* List the current offers of the service `name`, or of all services if `name` is NULL. The
 * offers of this node come first. The caller frees `*out`. ERR_NOMEM */
ERR_RESULT enum err directory_list(struct directory *d, const char *name,
                                   struct service_offer **out, size_t *len);
