/* The services that are registered on this node.
 *
 * A registration without a lease is stored in the file "services" of the data directory. One
 * with a lease exists only in memory, and ends unless it is repeated in time.
 *
 * Thread: any. registry_put() and registry_remove() block, so the loop must not call them. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/services/service.h"

struct config;
struct registry;

struct registration {
    char name[SERVICE_NAME_SIZE];
    struct service_target target;
    uint64_t ttl_ms;     /* of the lease; 0: there is none */
    uint64_t expires_ms; /* monotonic clock; set by the registry */
    /* Calls since the name was registered; a renewal or a new target keeps the counts. Set by the
     * registry. */
    struct service_calls {
        uint64_t delivered, not_delivered;
    } calls;
};

struct registry_config {
    const char *data_dir;        /* borrowed */
    const struct config *config; /* borrowed; names the node's Unix sockets */
    /* [any] Does this node listen on the TCP port, at any address? */
    bool (*is_own_port)(uint16_t port, void *arg);
    void *arg;
};

/* Read the file. Damaged lines are logged and skipped.
 *   ERR_NEWER, ERR_ACCESS, ERR_IO  the file cannot be read; `em` names it
 *   ERR_NOMEM */
ERR_RESULT enum err registry_new(const struct registry_config *cfg,
                                 struct registry **out, struct errmsg *em);
void registry_free(struct registry *r); /* may be NULL */

/* Copy the registration of `name`. Returns false if there is none, or its lease has ended. */
bool registry_find(struct registry *r, const char *name,
                   struct registration *out);

/* Copy all registrations in the order of their names, and return their number. */
size_t registry_copy(struct registry *r,
                     struct registration out[static SERVICES_MAX]);

/* Count a call of the service `name`, if it is still registered. */
void registry_count_call(struct registry *r, const char *name,
                         bool is_delivered);

/* Is the target a listener of this node? A call must not be delivered there, because the node
 * may trust local clients. Listeners and symbolic links change, so a call checks this after
 * connect() and before it sends anything. `fd` is the connected socket; the function then does
 * not block. With -1, it examines the path of a Unix socket instead. */
bool registry_is_own_listener(const struct registry *r,
                              const struct service_target *t, int fd);

/* Decides whether a change may replace `present`, which is NULL if the name is not registered.
 * No other change comes between the test and its change. */
typedef bool registry_test_fn(const struct registration *present, void *arg);

enum registry_change {
    REGISTRY_CREATED,
    REGISTRY_REPLACED,
    REGISTRY_REPEATED /* the same target and ttl; a lease begins again */
};

/* Register a service, and set `entry->expires_ms`. After an error, nothing has changed.
 *   ERR_INVALID   the target is a listener of this node
 *   ERR_MISMATCH  `test` has refused
 *   ERR_LIMIT     SERVICES_MAX other services are registered
 * Other errors are those of buf_save(). */
ERR_RESULT enum err registry_put(struct registry *r, struct registration *entry,
                                 registry_test_fn *test, void *arg,
                                 enum registry_change *out);

/* ERR_NOT_FOUND, ERR_MISMATCH, and the errors of buf_save(). */
ERR_RESULT enum err registry_remove(struct registry *r, const char *name,
                                    registry_test_fn *test, void *arg);

/* Drop the registrations whose lease has ended. Returns the number of those since the start. */
uint64_t registry_expire(struct registry *r);

/* Write the names as a list (service.h), and return its length. */
size_t registry_list(struct registry *r,
                     uint8_t out[static SERVICES_MAX * SERVICE_NAME_SIZE]);
