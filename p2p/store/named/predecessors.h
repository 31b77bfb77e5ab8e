/* Finds older versions of a blob or collection that is about to be fetched. The results are guesses
 * from names and shared files. They serve only as bases, from which a transfer copies verified data.
 *
 * Thread: the loop. Callbacks run there, once, and inside the call only if memory runs out. */
#pragma once

#include <stddef.h>

#include "crypto/hash.h"
#include "store/named/named.h"

/* A smaller blob is not worth the round trips of a comparison. */
#define PREDECESSOR_MIN_BYTES (256u << 10)
#define PREDECESSORS_MAX 4
#define SUCCESSOR_VERSIONS_MAX 10

/* The new version. Its names are `name`, its file names in the store, the names under which it was
 * requested (requests.h), and those that it has in the list of files. The older versions of these
 * names in that list count too. The struct and its content are copied. */
struct store_successor {
    struct hash hash;
    const char *name;            /* may be NULL */
    const char *tag;             /* or file that it will be; may be NULL */
    const struct hash *children; /* of a collection */
    size_t children_len;
    /* The other versions of a collection. If the store has one of them, the search considers no other
     * collection, so that its cost does not grow with the store. */
    const struct hash *versions;
    size_t versions_len; /* at most SUCCESSOR_VERSIONS_MAX */
};

/* Find the newest complete blob above PREDECESSOR_MIN_BYTES that has one of the names or the tag.
 * The only file of a collection has the names of that collection; so has the last of `children`,
 * which is then the new version. The result is empty if there is no such blob, or if the new version
 * is complete already. */
void store_find_older_blob(struct store *s, const struct store_successor *of,
                           store_hashes_fn *done, void *arg);

/* Find at most PREDECESSORS_MAX collections with a file above PREDECESSOR_MIN_BYTES. The result is
 * ordered by a matching name or tag, then by the number of shared children, then newest first. */
void store_find_older_collections(struct store *s,
                                  const struct store_successor *of,
                                  store_hashes_fn *done, void *arg);
