/* The record of one release, of an image or of a configuration.
 *
 *     RUNNING --each counted host has the content, and is healthy--> COMPLETED
 *     RUNNING --the same, but more hosts are offline than it tolerates--> WAITING
 *     RUNNING, PAUSED --more hosts have failed than it tolerates--> HALTED
 *     any --a repeated job, or release_resume()--> RUNNING
 *     WAITING, HALTED --the hosts have recovered, and no stage remains--> RUNNING
 *
 * stages.h makes these decisions. docs/internals/protocol.md, "Releases", specifies the encoding. Any full
 * member can write a record, so the parser trusts nothing.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "server/fleet/release/plan.h"

#define RELEASE_CAUSE_MAX 399 /* bytes */
#define RELEASE_NODES_MAX                                                      \
    512 /* further nodes get the content after the stages */

enum release_state {
    RELEASE_NONE, /* no outcome is recorded, as in keys from before 0.6.0 */
    RELEASE_RUNNING,
    RELEASE_PAUSED,
    RELEASE_HALTED,
    RELEASE_WAITING,
    RELEASE_COMPLETED,
    RELEASE_STATES
};
const char *release_state_name(enum release_state s); /* "none", ... */
/* An unknown name gives RELEASE_NONE. */
enum release_state release_state_parse(const char *name);

/* Why a release does not wait for a host. */
enum release_skip {
    SKIP_NONE,
    SKIP_FORGOTTEN, /* by the operator; the id is that of one follower */
    SKIP_WITHDRAWN, /* the operator has resumed the stages while it was offline */
    SKIP_LOST /* at the leader's latest decision; it counts against the tolerance */
};

/* Maps release_host_id() to a positive number. */
struct release_hosts {
    size_t len;
    struct release_host {
        uint32_t id;
        unsigned value;
    } at[RELEASE_NODES_MAX];
};

struct release {
    uint64_t
        id; /* rises with each release of a name; together with `hash`, the identity */
    struct hash hash;
    struct release_plan plan;
    enum release_state state;
    char cause[RELEASE_CAUSE_MAX + 1]; /* HALTED: one line */
    bool is_staged;                /* only the admitted nodes get the content */
    unsigned stage;                /* the latest that has started; 0: none */
    struct release_hosts admitted; /* the value is the stage */
    struct release_hosts skipped;  /* the value is an enum release_skip */
};

/* The id of a node, or of its follower at `path` if that is not NULL. A collision only admits or skips
 * another host too. */
uint32_t release_host_id(const struct node_id *node, const char *path);
/* Returns 0 if the id is absent. */
unsigned release_hosts_get(const struct release_hosts *l, uint32_t id);
/* The value 0 removes the id, and moves the last entry into its place. A full list ignores a new id. */
void release_hosts_set(struct release_hosts *l, uint32_t id, unsigned value);

/* Start a release, which is staged if the plan has stages. */
void release_begin(struct release *r, uint64_t id, const struct hash *hash,
                   const struct release_plan *plan);
/* Continue after a pause or a halt. */
void release_resume(struct release *r);
/* Treat an admitted node like one that was offline before its stage. */
void release_withdraw(struct release *r, uint32_t id);

/* The stage that has admitted the node, or 0. */
unsigned release_stage_of(const struct release *r, const struct node_id *node);
/* Has the operator told the release to skip this follower? */
bool release_has_forgotten(const struct release *r, const struct node_id *node,
                           const char *path);
/* May the node install staged content? A halted release offers it to no further host. */
bool release_is_offered(const struct release *r, const struct node_id *node);
/* Must the hosts that have the content keep checking their health? */
bool release_is_watched(const struct release *r);
/* Has the leader given up on a host? */
bool release_has_lost_hosts(const struct release *r);

/* The owner of the record knows `is_staged`. `v` may be NULL. After false, `out` is zeroed. */
bool release_parse(const json_t *v, bool is_staged, struct release *out);
/* Returns a new reference, or NULL if memory runs out. */
json_t *release_format(const struct release *r);
