/* Resolves an argument to a file or folder. Every command accepts a hash, a
 * tag, a file name, or the first 8 or more digits of a hash.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "crypto/hash.h"

struct resolved {
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    char name[256];    /* file name, "" if none is known; not cleaned */
    json_t *peers;     /* other nodes that have it, or NULL */
    bool is_stale;     /* a newer version may exist, or may have existed */
    bool is_file_name; /* the word matched `name`, not a tag or a hash */
    bool has_many_names;
};

/* Finds the hash that `word` names. A complete hash is copied without a
 * request, and the other fields stay empty.
 *   ERR_INVALID    several match; they are listed on standard error, and only `name`
 *                  and `is_file_name` are set
 *   ERR_NOT_FOUND  nothing on this node matches */
ERR_RESULT enum err resolve_hash(struct cli *c, const char *word,
                                 struct resolved *out, struct errmsg *em);

/* As resolve_hash(), but also looks up the metadata of a complete hash. */
ERR_RESULT enum err resolve_source(struct cli *c, const char *word,
                                   struct resolved *out, struct errmsg *em);

/* The advice for a name that a node without a cluster cannot look up. */
#define RESOLVE_SHARE_OR_JOIN                                                  \
    "Share the file with `firn send` on the node that has it, and use the "    \
    "ticket.\nTo find files by name, form a cluster with `firn cluster new`."

/* The option of each command that calls resolve_newest(), whose warning names it. */
#define RESOLVE_OPT_OWNER                                                      \
    {"owner", 0, "NODE", OPT_NODES,                                            \
     "use the version of a name that this member added"}

/* As resolve_source(), but a name means its newest content in the cluster, or that of `owner`
 * unless this is NULL. A warning is printed if the content may be outdated, or replaces the node's
 * own. Only this function sets `peers`, which the caller releases. */
ERR_RESULT enum err resolve_newest(struct cli *c, const char *word,
                                   const char *owner, struct resolved *out,
                                   struct errmsg *em);

/* Does `word` name a collection on this node or on a member? *out is false after an error. */
ERR_RESULT enum err resolve_is_folder(struct cli *c, const char *word,
                                      bool *out, struct errmsg *em);

/* As resolve_hash(), but also sets `is_collection` for a complete hash. The
 * field is false if the node does not know the hash. */
ERR_RESULT enum err resolve_local(struct cli *c, const char *word,
                                  struct resolved *out, struct errmsg *em);

/* As cli_each(), with the match in place of each argument. If any argument is
 * ambiguous, `fn` is not called at all. */
typedef enum err resolve_each_fn(struct cli *c, const struct opts *o,
                                 const struct resolved *match,
                                 struct errmsg *em);
ERR_RESULT enum err resolve_each(struct cli *c, const struct opts *o,
                                 size_t from, const char *verb,
                                 resolve_each_fn *fn);

/* As resolve_each(), with `resolve` in place of resolve_hash(). */
typedef enum err resolve_fn(struct cli *c, const char *word,
                            struct resolved *out, struct errmsg *em);
ERR_RESULT enum err resolve_each_with(struct cli *c, const struct opts *o,
                                      size_t from, const char *verb,
                                      resolve_fn *resolve, resolve_each_fn *fn);

/* Name the members in the field `missing` of a response, if there are any. */
void resolve_note_missing(struct cli *c, const json_t *response);

/* The length of `word` without the slashes that a shell appends to the name of a
 * folder. The functions above accept "photos/" for "photos". */
size_t resolve_name_len(const char *word);
