/* Draining a node: moving its replicas to other nodes before it is removed.
 *
 * A drain is an entry of the catalogue, so any member can start or end it, and it survives
 * restarts. Every node reads the entry, and assignment.h then chooses other nodes for the
 * replicas. No node coordinates the drain; its progress follows from the reported replicas.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "images/survey.h"

/* Start or end the drain of a member. The result is ERR_NOT_FOUND if `node` is not a member. Other
 * errors are those of doc_write(). `done` may run inside the call. */
void drain_set(struct survey *s, const struct node_id *node, bool is_draining,
               catalogue_done_fn *done, void *arg);

/* An image of which a node has a replica. */
struct drain_item {
    const struct image *image;
    enum drain_state state;
    /* The replicas that the remaining nodes need, and those that they have online. */
    size_t needed, safe;
    /* Replicas on any other members, and on those of them that are online. */
    size_t elsewhere, online_elsewhere;
    uint64_t copied; /* bytes that the fetching nodes report */
    bool
        is_refused; /* DRAIN_NO_NODE: the chosen nodes do not trust the version */
    /* DRAIN_NO_NODE: the chosen nodes keep another content of the version. */
    bool has_conflict;
    /* The version was removed, and the node of an overlay lacks it. The holders of such a base are
     * unknown, so it may depend on any node. */
    bool is_removed_base;
    bool is_doubtful; /* instead, the node holds it as a doubtful base */
};

/* Call `fn` for each image of which `node` has a replica, in the order of catalogue_next(), and then
 * for each removed base that another node lacks or must take over.
 * If the node is not draining, the items describe what a drain would have to do. */
typedef void drain_item_fn(const struct drain_item *item, void *arg);
void drain_list(struct survey *s, const struct node_id *node, drain_item_fn *fn,
                void *arg);

/* The replicas of some content, as seen from `node`. */
struct drain_copies {
    bool is_listed; /* a version has the content */
    bool is_here;   /* `node` reports a replica */
    bool
        is_elsewhere; /* so does a member that is online, and neither draining nor a consumer */
};
/* Unless `name` is NULL, only the replicas of that version count. */
struct drain_copies drain_find_copies(const struct survey *s,
                                      const struct hash *hash,
                                      const struct node_id *node,
                                      const char *name, const char *version);

/* Does a member have a lease or an overlay of this content? If so, the function names the version.
 * Unless `holder` is NULL, only the members that depend on other nodes count: neither `holder` itself,
 * nor a member that has published an overlay, and therefore fetches the content (removed_bases.h). */
bool drain_find_reader(const struct survey *s, const struct hash *hash,
                       const struct node_id *holder,
                       char name[static IMAGE_NAME_SIZE],
                       char version[static IMAGE_NAME_SIZE]);

/* Does a draining member report a replica of this version? */
bool drain_affects(const struct survey *s, const struct image *im);
