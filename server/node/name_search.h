/* Finds the newest content of a file name or tag, on this node and on the members of its cluster.
 * peers/newest.h has the rule. The result is saved, so that the node still knows the owner of its
 * copy when that owner is offline.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "peers/peers.h"

struct node;

/* How long the members have to respond. */
#define NAME_SEARCH_MS 2000
#define NAME_RIVALS_MAX 8

/* X(NAME, text) */
#define NAME_STATES(X)                                                         \
    X(CURRENT, "current")             /* no member has a newer version */      \
    X(INCOMPLETE, "incomplete")       /* some members have not responded */    \
    X(OWNER_OFFLINE, "owner_offline") /* the owner is among them */            \
    X(REMOVED, "removed") /* only copies are left, or a newer version is lost */
enum name_state {
#define NAME_STATE_ENUM(name, text) NAME_STATE_##name,
    NAME_STATES(NAME_STATE_ENUM)
#undef NAME_STATE_ENUM
};
const char *name_state_text(enum name_state s);

struct newest_name {
    struct peers_match match; /* its peers are the other nodes that have it */
    enum name_state state;
    bool has_owner;
    struct node_id owner;
    /* This node's wall clock. Without an owner, the time of a download, or 0 if unknown. */
    uint64_t added_ms;
    struct node_id rivals[NAME_RIVALS_MAX]; /* they have added other content */
    size_t rivals_len;
    /* This node has added `own_hash` under the name, and another owner's content outdates it. */
    bool replaces_own;
    struct hash own_hash;
    /* An earlier search has found a newer version, which its owner no longer offers. The owner has not
     * reported its removal, so it may have been restored from a backup. The state is then REMOVED. */
    bool has_newer;
    struct node_id newer_owner;
    struct hash newer_hash;
};

/* Borrowed for the callback. */
struct name_result {
    bool has_asked;                   /* the members were queried */
    const struct newest_name *newest; /* NULL: no match */
    const struct peers_match *found;  /* all matches of other nodes */
    size_t found_len;
    const struct lookup_missing *missing;
    size_t missing_len;
};

/* `r` is NULL after an error, which is one of the store. */
typedef void name_result_fn(enum err e, const struct name_result *r, void *arg);

/* `name` is copied. A hash, and a prefix of a local hash, have no newest content. `done` runs once,
 * and inside the call only if memory runs out. If it is NULL, the search only saves its result.
 * Unless `owner` is NULL, only the versions of that node count, and the result does not become
 * the seen version of the name. */
void name_search_start(struct node *n, const char *name,
                       const struct node_id *owner, name_result_fn *done,
                       void *arg);
