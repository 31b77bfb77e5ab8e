/* The images of a cluster: names and versions for files, usually disks of virtual machines.
 *
 * They are entries of a document that all nodes of the cluster have. In documents a key
 * removes the same author's longer keys that begin with it, so all keys end with "/", which
 * no name contains:
 *
 *     image/NAME/VERSION/HASH/    JSON: size, format, os ...
 *     channel/NAME/CHANNEL/       JSON: version
 *
 * The hash is a part of the key: two nodes that make the same version of different content
 * at once make two entries, which is shown as a conflict. The one added first counts.
 *
 * Without a cluster every node on the local network can write to the document. The catalogue
 * is then "guarded": an entry that this node has written counts even if another node has
 * replaced or deleted it, and it wins a conflict. The document keeps the entries of each
 * author, so this needs no state of its own. Policies and boot profiles are not guarded.
 *
 * This module keeps all of them in memory, in order. When the node founds, joins or leaves
 * a cluster, the module reads the document of the new cluster.
 *
 * Thread: the loop. Callbacks run from the loop, and inside the call only where it says so.
 * Pointers to images are valid until the loop turns. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "images/image_format.h"
#include "images/image_name.h"

struct catalogue;
struct docs;
struct loop;

#define IMAGE_JSON_MAX 8192 /* bytes of the facts about an image */
#define IMAGE_WORD_SIZE 65

struct image {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    uint64_t size;
    enum image_format format;
    char added
        [CLOCK_RFC3339_SIZE]; /* by the clock of the node that added it; "" */
    char os[IMAGE_WORD_SIZE], arch[IMAGE_WORD_SIZE]; /* "": unknown */
    const char *description;                         /* "": none */
    const char *labels; /* "KEY=VALUE\n" for each */
    bool is_conflict;   /* another entry of this version has other content */
    const char *
        json; /* an object: all of the above but is_conflict, and what people have
                         said of it */
};

struct catalogue_config {
    struct loop *loop; /* borrowed, as the next two */
    struct docs *docs;
    const char *document; /* see docs_shared() */
    /* Something has changed. Must not call functions that change images. May be NULL. */
    void (*changed)(void *arg);
    /* May the other writers of the document change this node's images? Called whenever the
     * whole document is read, as after a change of cluster. NULL: they may. */
    bool (*trusts_writers)(void *arg);
    void *arg;
};

/* Reading begins at once; see catalogue_sync(). ERR_NOMEM */
ERR_RESULT enum err catalogue_new(const struct catalogue_config *cfg,
                                  struct catalogue **out);
/* Open calls are answered with ERR_CLOSED from within. Documents must be open. May be
 * NULL. */
void catalogue_free(struct catalogue *c);

typedef void catalogue_done_fn(enum err e, void *arg);

/* Wait until all entries that this node has now are in memory. `done` may run inside the
 * call. ERR_NOT_FOUND: this node has no such document. */
void catalogue_sync(struct catalogue *c, catalogue_done_fn *done, void *arg);

/* ---- reading ------------------------------------------------------------*/

/* By name, then by version, the oldest first; of a conflict the one that counts is first.
 * *it begins with 0. NULL: the end. */
const struct image *catalogue_next(struct catalogue *c, size_t *it);
size_t catalogue_len(struct catalogue *c);
/* The position of the first image after this name and version, for catalogue_next(). */
size_t catalogue_after(struct catalogue *c, const char *name,
                       const char *version);

/* `word` is a version, a channel or "latest". *is_fixed: it is a version, which always
 * means the same content. NULL: there is none. */
const struct image *catalogue_find(struct catalogue *c, const char *name,
                                   const char *word, bool *is_fixed);

/* The version with exactly this content, on either side of a conflict. NULL: there is none. */
const struct image *catalogue_content(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *hash);

/* Other versions of this image, those before it first and the closest ones before others.
 * A new version often shares most of its bytes with them. At most `max`; returns how many. */
#define IMAGE_OTHERS 8
size_t catalogue_others(struct catalogue *c, const struct image *im,
                        struct hash *out, size_t max);

/* Channels of a name that stand for this version, in order. *it begins with 0. */
const char *catalogue_next_channel(const struct catalogue *c, size_t *it,
                                   const struct image *image);

/* ---- writing: on disk, and in memory here, when `done` runs -----------------*/

/* Add a version, or change what is said of it: `json` is an object whose members replace
 * those of before, and remove them where they are null (as RFC 7396 has it). Copied.
 * `hash` NULL: only if there is this version.
 *   ERR_NOT_FOUND  there is no such version
 *   ERR_EXISTS     the version has other content
 *   ERR_CONFLICT   a channel has this name
 *   ERR_TOO_LARGE  more than IMAGE_JSON_MAX bytes
 * or as doc_write(). */
void catalogue_put(struct catalogue *c, const char *name, const char *version,
                   const struct hash *hash, const char *json,
                   catalogue_done_fn *done, void *arg);

/* `hash` NULL: all content of this version. Channels that name it go too.
 * ERR_NOT_FOUND, or as doc_write() */
void catalogue_delete(struct catalogue *c, const char *name,
                      const char *version, const struct hash *hash,
                      catalogue_done_fn *done, void *arg);

/* What the members of the cluster have agreed on for channels: it counts instead of the
 * entries. Tell all of them, then call catalogue_agreed(): others are no longer agreed on.
 * `version` "": there is no such channel. ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err catalogue_agree(struct catalogue *c, const char *name,
                                    const char *channel, const char *version);
void catalogue_agreed(struct catalogue *c);

/* Can the channel stand for this version? Errors as below. */
ERR_RESULT enum err catalogue_check_channel(struct catalogue *c,
                                            const char *name,
                                            const char *channel,
                                            const char *version);
/* The channel stands for this version from now on; NULL: delete it.
 *   ERR_NOT_FOUND  there is no such version, or no such channel
 *   ERR_CONFLICT   there is a version of this name, or it is "latest"
 * or as doc_write(). */
void catalogue_set_channel(struct catalogue *c, const char *name,
                           const char *channel, const char *version,
                           catalogue_done_fn *done, void *arg);
