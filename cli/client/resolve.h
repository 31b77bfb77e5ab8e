/* Resolves an argument to a file or folder. Every command tries these meanings in order:
 *
 *   1. a complete hash;
 *   2. the cluster's file of that name;
 *   3. only if the name has no entry at all: the node's own tags, the names of its blobs, and the first
 *      8 or more digits of a hash. A deleted name therefore delivers nothing.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "crypto/hash.h"
#include "store/file_list/file_entry.h"

/* What the cluster's list says about a file or folder. */
struct resolved_file {
    /* If the word is longer than the name, it continues with a path inside the folder. */
    size_t name_len;
    uint64_t size; /* bytes, including holes */
    bool has_mode;
    unsigned mode;
    struct manifest_time mtime;
    bool is_outdated;   /* the node has seen a newer version of this folder */
    bool has_file_name; /* the entry says what the local file is called */
    char writer[HASH_TEXT_SIZE]; /* a member's name or id; not cleaned */
};

struct resolved {
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    char name[256]; /* for a local file, "" if none is known; not cleaned */
    bool is_file;   /* the cluster's file; the node may lack its content */
    struct resolved_file file; /* zeroed unless `is_file` */
    bool is_file_name; /* the word matched a blob's name, not a tag or a hash */
    bool has_many_names;
    /* Two of the reasons for ERR_NOT_FOUND. */
    bool is_deleted;
    bool is_unknown;
};

struct resolve_how {
    const char *owner;     /* --owner, which excludes step 3; or NULL */
    bool is_local;         /* --local */
    bool accepts_own_list; /* act as with --local if no member responds */
    bool accepts_path;     /* the word may be a path inside a folder */
    bool skips_files;      /* omit step 2 */
    /* The content is about to be fetched. A warning is then printed if the node's tag differs from the
     * file, and the members are asked about a hash that the node lacks. */
    bool is_for_reading;
};

/* The option of each command that reads the content of a name. */
#define RESOLVE_OPT_OWNER                                                      \
    {"owner", 0, "NODE", OPT_NODES,                                            \
     "fail unless this member responds, and wrote the file"}

/* Finds what `word` names.
 *   ERR_INVALID    several blobs match; they are listed on standard error, and only `name`
 *                  and `is_file_name` are set
 *   ERR_NOT_FOUND  nothing matches, the name is deleted, or it is a path that `how` does not accept
 *   ERR_CONFLICT   `owner` has not written the file
 *   ERR_REFUSED    among others: no member responds, so the current version is unknown */
ERR_RESULT enum err resolve_word(struct cli *c, const char *word,
                                 const struct resolve_how *how,
                                 struct resolved *out, struct errmsg *em);

/* As resolve_word() without options, but a complete hash is copied without a request, and the other
 * fields stay empty. */
ERR_RESULT enum err resolve_hash(struct cli *c, const char *word,
                                 struct resolved *out, struct errmsg *em);

/* As resolve_hash(), but also sets `is_collection` for a complete hash. The
 * field is false if the node does not know the hash. */
ERR_RESULT enum err resolve_local(struct cli *c, const char *word,
                                  struct resolved *out, struct errmsg *em);

/* As resolve_local(), for a command that only examines this node's disk, and thus needs no member. */
ERR_RESULT enum err resolve_stored(struct cli *c, const char *word,
                                   struct resolved *out, struct errmsg *em);

/* Is the node a consumer that keeps content under this name or tag? A failed request gives false. */
bool resolve_hint_kept(struct cli *c, const char *word, struct resolved *out);

/* As resolve_word(), without the cluster's files. */
ERR_RESULT enum err resolve_on_node(struct cli *c, const char *word,
                                    struct resolved *out, struct errmsg *em);

/* Look up the file `name`, or the folder that contains this path. `*item` is NULL if there is none, or
 * if `name` is invalid; otherwise the caller releases it. `how` may be NULL. */
ERR_RESULT enum err resolve_find_file(struct cli *c, const char *name,
                                      const struct resolve_how *how,
                                      json_t **item, bool *is_deleted,
                                      struct errmsg *em);

/* Copy the bytes of the field `key`, or of `key`_b64, of an item of GET /files. */
void resolve_item_text(const json_t *item, const char *key, char *out,
                       size_t cap);
void resolve_item_name(const json_t *item, char out[static FILE_NAME_SIZE]);

/* Say in `em` that the name has been deleted, and where its former versions are. */
void resolve_explain_deleted(const char *word, struct errmsg *em);

/* If the unknown `word` is a prefix of names, or resembles one, say so in `em` and return true. */
bool resolve_hint_similar(const struct cli *c, const char *word,
                          const struct resolve_how *how, struct errmsg *em);

/* The advice for a name that a node without a cluster cannot look up. */
#define RESOLVE_SHARE_OR_JOIN                                                  \
    "Share the file with `firn send` on the node that has it, and use the "    \
    "ticket.\nTo find files by name, form a cluster with `firn cluster new`."

/* As cli_each(), with the match of `resolve` in place of each argument. If any argument is
 * ambiguous, `fn` is not called at all. */
typedef enum err resolve_each_fn(struct cli *c, const struct opts *o,
                                 const struct resolved *match,
                                 struct errmsg *em);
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
