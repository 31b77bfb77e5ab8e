/* One client's view of a rollout. A single response, a wait and a stream all read it, so they agree.
 *
 * Thread: the loop, unless a function is marked [http]. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/fleet/rollout/rule.h"
#include "server/fleet/rollout/status.h"
#include "server/http/call.h"

struct rollout_view {
    /* A configuration has only the name. For an image, the rule is the one that the leader had at
     * `revision`, until the node's own keys have caught up. */
    struct rollout_rule rule;
    uint64_t revision;
    bool is_removed;
    /* What the client waits for. If it names nothing, the first read decides. */
    char version[IMAGE_NAME_SIZE];
    uint64_t number; /* of a configuration's revision */
    bool has_hash, has_tolerance;
    struct hash hash;
    struct release_terms terms;
    bool is_job; /* the client may move the channel afterwards */
    bool
        is_confirmed; /* the leader has named `revision`, and has been reachable since */

    struct daemon *daemon;             /* private, as are the following */
    struct confirmation *confirmation; /* the running request to the leader */
    struct follower_watch *watch;      /* only for a configuration */
};

struct rollout_reading {
    json_t *json; /* the schema Rollout; the caller owns it */
    enum rollout_outcome outcome;
    char etag[ETAG_MAX];
};

/* [http] Take the names in the path and the parameters. False: replied. */
bool view_read_request(struct call *c, struct rollout_view *out);

/* [http] Read the parameter `tolerate`, if the request has it. False: replied. */
bool read_tolerance(struct call *c, struct host_count *out);

/* `changed` is as for follower_watch_new(). The caller always calls view_close(). ERR_NOMEM */
ERR_RESULT enum err view_open(struct rollout_view *v, struct daemon *d,
                              void (*changed)(void *arg), void *arg);
void view_close(struct rollout_view *v);

/*   ERR_AGAIN      the reports of the followers have not been read yet
 *   ERR_NOT_FOUND  the configuration was deleted
 *   ERR_NOMEM */
ERR_RESULT enum err view_read(struct rollout_view *v,
                              struct rollout_reading *out);

/* The schema Rollout of a rule, without its targets. NULL: out of memory. */
json_t *json_rollout_rule(struct daemon *d, const struct rollout_rule *rule);

/* [any] The schema Release; the fields of a follower about its health. NULL: out of memory. */
json_t *json_release(const struct release *r);
json_t *json_follower_health(const struct config_report *r);

/* [any] The ETag covers what a client can change, and nothing about the targets. */
void rule_etag(const struct rollout_rule *rule, char out[static ETAG_MAX]);
