/* Reads the nodes, policies and holders from the catalogue, and passes them to roster.h and
 * assignment.h. The results of a survey are valid until the next loop iteration; after that,
 * survey_nodes() must be called again.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/id.h"
#include "images/assignment.h"
#include "images/catalogue.h"
#include "images/roster.h"

struct survey_member {
    uint32_t epoch; /* rises when a node rejoins; 0 without a member list */
    bool is_ephemeral;
    bool is_consumer; /* such a member is never in the roster */
};

/* The cluster, as the node's other modules know it. */
struct survey_cluster {
    /* Is `node` connected to this node, directly or through other nodes? */
    bool (*is_online)(const struct node_id *node, void *arg);
    /* Does this online node, which may be the local one, have no free space at all? Such a node
     * may be unable to write its entry, so the result must not come from the catalogue. */
    bool (*is_full)(const struct node_id *node, void *arg);
    /* Returns false if `node` does not belong to the cluster. */
    bool (*get_member)(const struct node_id *node, struct survey_member *out,
                       void *arg);
    /* Returns the number of members that are not consumers, or 0 if there is no member list. */
    size_t (*count_members)(bool with_ephemeral, void *arg);
    void *arg;
};

struct survey {
    /* The owner sets these fields, and zeroes the others. */
    struct loop *loop;           /* borrowed */
    struct catalogue *catalogue; /* borrowed */
    struct survey_cluster cluster;
    struct node_id self_id;
    uint64_t grace_ms;

    /* Results of survey_nodes(). */
    struct roster roster;
    size_t self;       /* this node's index in the roster, or ROSTER_NONE */
    size_t unreported; /* members that are not in the roster */
    /* Running downloads are queried instead of written to the catalogue (progress.h). A small
     * cluster writes them, because entries survive a crash. */
    bool queries_progress;
    /* Changes with every property of the nodes that affects placement, except those that the
     * entries of nodes contain. */
    uint64_t fingerprint;
    /* Results of survey_image(), with space for each node of the roster. */
    uint8_t *states; /* enum copies_state */
    uint8_t *demand; /* enum demand */
    /* The milliseconds after which a demand lapses, or UINT64_MAX. */
    uint64_t demand_left_ms;
    size_t *holders;
    size_t holders_len;
    size_t cap;
};

void survey_clear(struct survey *s);

/* Rebuild the roster. If memory runs out, the roster is empty, and nothing is fetched or
 * released. */
void survey_nodes(struct survey *s);

/* Set only `holders`, without the cost of a placement. Returns whether a consumer has a copy. */
bool survey_holders(struct survey *s, const struct image *im);

/* Decide the placement of one image. */
struct assignment survey_image(struct survey *s, const struct image *im);

/* The version's own policy, or else the minimum of placement by usage. Returns false if there is
 * neither. */
bool survey_policy(const struct survey *s, const struct image *im,
                   struct placement_policy *out);

/* Rebuild the roster, and return placement_default_spread() for it. */
const char *survey_default_spread(struct survey *s,
                                  const struct placement_policy *policy,
                                  const struct placement_policy *old);

/* A new version appears in the catalogue shortly before its first replica is reported. Is the
 * version still that new? */
bool survey_is_new(const struct survey *s, const struct image *im);
/* Was the image added on this node? */
bool survey_is_origin(const struct image *im, const struct node_id *node);

/* Iterate over the overlays of the roster's nodes whose base is not in the catalogue. Overlays with
 * the same base are adjacent. Start with *it = 0. Returns NULL at the end. */
const struct registered_overlay *
survey_next_removed_base(const struct survey *s, size_t *it);

/* Needs no call to survey_nodes(). */
bool survey_is_consumer(const struct survey *s, const struct node_id *node);
/* Is this member taken out of placement? Needs no call to survey_nodes(). */
bool survey_is_draining(const struct survey *s, const struct node_id *node);

/* Format the date `days_ago` days ago, as in the entries of nodes. */
void survey_format_day(char out[static 11], uint64_t days_ago);
