/* Turns the members of a tar archive into the list that tree_read() of the client makes of the same
 * folder, so that both lead to the same collection.
 *
 * Thread: one at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "formats/manifest.h"

struct tar_member {
    struct manifest_entry entry; /* a `fault` is the reason for skipping it */
    struct hash hash;            /* of a file */
    bool is_hard_link;           /* to the earlier member `entry.target` */
};

#define TAR_SKIPPED_MAX 100

/* A zeroed list is empty. It owns all paths. */
struct tar_list {
    struct tar_item *items; /* private, up to `bytes` */
    size_t items_len, items_cap;
    size_t bytes;

    /* The results of tar_list_finish(). */
    struct manifest_entry *entries; /* in the order of manifest_compare() */
    size_t len;
    struct hash *children; /* one unused element, then those of the files */
    size_t children_len;
    struct hash
        first_file; /* children[1], which remains if `children` is taken over */
    struct manifest_entry skipped[TAR_SKIPPED_MAX]; /* the first ones */
    size_t skipped_count;
    unsigned top_mode; /* of the folder ".", if that has no name */
};

/* Copy a member.
 *   ERR_INVALID    its path leaves the folder, or it is a link without a valid target
 *   ERR_TOO_LARGE  no collection can have so many entries
 *   ERR_NOMEM */
ERR_RESULT enum err tar_list_add(struct tar_list *l, const struct tar_member *m,
                                 struct errmsg *em);

/* Make the results. If the archive was made of one folder, the paths begin with that folder's
 * own name. The name of the folder "." is `name`; if that is empty, its content is at the top.
 *   ERR_INVALID  members conflict, a path has a fault, a hard link has no target, or nothing
 *                is left
 *   ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err tar_list_finish(struct tar_list *l, struct slice name,
                                    struct errmsg *em);

void tar_list_clear(struct tar_list *l);
