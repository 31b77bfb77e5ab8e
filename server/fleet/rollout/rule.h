/* The standing rule of an image's rollout, and its key:
 *
 *     firn/rollouts/NAME/CHANNEL
 *
 * docs/internals/protocol.md, "Rollouts", specifies the value. Any full member can write it, so the parser
 * trusts nothing.
 *
 * Thread: any; no state. A catalogue belongs to the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "images/catalogue.h"
#include "raft/kv.h"
#include "server/fleet/release/release.h"

#define ROLLOUT_KEY_PREFIX KV_OWN_PREFIX "rollouts/"
#define ROLLOUT_WHERE_MAX 1000  /* bytes */
#define ROLLOUT_NODES_MAX 16000 /* bytes of all names, and one more for each */

struct rollout_rule {
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    /* The labels of the targets, as in images/labels.h; "": all members. */
    char where[ROLLOUT_WHERE_MAX + 1];
    /* The names of the targets, each followed by a newline. Unless this is "", it replaces `where`.
     * A name, unlike an id, survives the replacement of its host. */
    char nodes[ROLLOUT_NODES_MAX + 1];
    bool is_paused;
    bool is_background; /* see transfers/background.h */
    /* A version that the targets fetch before the channel moves. It lapses once the channel's key
     * has a higher revision than `after`, so a promotion needs no second write. */
    struct {
        char version[IMAGE_NAME_SIZE]; /* "": none */
        struct hash hash;
        uint64_t after;
        /* It is not part of a promotion. */
        bool is_standalone;
        uint32_t
            member; /* release_host_id() of the member that has found the version */
    } preload;
    /* The latest one that a job has waited for; zeroed if there was none. */
    struct release release;
    uint64_t digest; /* of the parsed value */
};

void rollout_rule_key(const char *name, const char *channel,
                      char out[static KV_KEY_MAX + 1]);
/* Would the parsers accept these labels, apart from their length? */
bool rollout_where_is_valid(json_t *where);
/* Add a name to `nodes`, unless it is there. ERR_INVALID: it is no line of text. ERR_LIMIT */
ERR_RESULT enum err rollout_nodes_add(char nodes[static ROLLOUT_NODES_MAX + 1],
                                      const char *name);
/* Does `nodes` have this name? */
bool rollout_nodes_have(const char *nodes, const char *name);
/* The names as an array. NULL: out of memory. */
json_t *rollout_nodes_to_json(const char *nodes);
/* These fail with ERR_PARSE, also if memory runs out. The second keeps the name and the channel. */
ERR_RESULT enum err rollout_rule_parse(const struct kv_entry *e,
                                       struct rollout_rule *out);
ERR_RESULT enum err rollout_rule_parse_value(struct slice value,
                                             struct rollout_rule *out);
/* The errors are those of buf_add(). */
ERR_RESULT enum err rollout_rule_format(const struct rollout_rule *r,
                                        struct buf *out);

/* A rule asks for up to two versions. */
enum goal_kind { GOAL_CHANNEL, GOAL_PRELOAD, GOAL_KINDS };

struct rollout_goal {
    enum goal_kind kind;
    char version[IMAGE_NAME_SIZE]; /* "": the rule asks for nothing */
    /* NULL if this node lacks or refuses the version. Valid until the next loop iteration. */
    const struct image *image;
    /* A version that the other members ask for, and that lacks a trusted signature; or "". */
    char refused[IMAGE_NAME_SIZE];
};

/* What the rule asks for, according to this node's catalogue. */
struct rollout_goal rollout_rule_goal(const struct rollout_rule *r,
                                      struct catalogue *c, enum goal_kind kind);

/* The preload if there is one and `version` is "" or names it, or else the channel. */
struct rollout_goal rollout_rule_choose(const struct rollout_rule *r,
                                        struct catalogue *c,
                                        const char *version);
