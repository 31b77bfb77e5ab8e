/* Writes and deletions in the cluster's list of files, for `firn add`, `send`, `tag` and `rm`.
 *
 * The node decides whether a file belongs to another member. It refuses the first request for such a
 * file, and the second one names the version that the user has confirmed.
 *
 * Thread: main, or one thread of a pool for a change with `defers_question`. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "cli/client/api.h"
#include "crypto/hash.h"
#include "formats/manifest.h"

struct opts;

/* The options that file_change_make() reads. */
/* clang-format off */
#define FILE_WRITE_OPTIONS                                                     \
    {"force", 'f', NULL, OPT_NOTHING,                                          \
     "replace another member's file without asking"},                          \
    {"wait", 0, NULL, OPT_NOTHING,                                             \
     "wait until other members have their copies"}
/* clang-format on */

enum file_consent {
    CONSENT_NONE,  /* the file of another member is an error */
    CONSENT_ASK,   /* a person is at the terminal */
    CONSENT_FORCED /* --force */
};

/* The strings are borrowed. Those that are NULL or "" are not sent. */
struct file_change {
    const char *name;
    const char *hash;
    const char *kind; /* "file" or "folder" */
    const char *file_name;
    char mode[8];
    char mtime[MANIFEST_TIME_SIZE];
    bool waits; /* for the copies */
    enum file_consent consent;
    bool defers_question; /* fail with the problem "foreign_file" instead */
    char confirmed[HASH_TEXT_SIZE]; /* the version that the user has given up */
};

/* A change of `name` with the --force and --wait of a command. */
struct file_change file_change_make(const struct opts *o, const char *name);
void file_change_set_mode(struct file_change *f, unsigned mode);
void file_change_set_mtime(struct file_change *f,
                           const struct manifest_time *t);

/* Has the latest request of `c` failed because the node is a consumer? */
bool file_is_consumer_refusal(const struct cli *c);
/* Has it failed in a way that a question on the main thread may resolve? */
bool file_needs_question(const struct cli *c, const struct file_change *f);

/* Start the path of a PUT without `hash`, whose body is the content. */
void file_change_path(const struct file_change *f, struct path *out);

/* The next functions fail as api_call() does, and with
 *   ERR_CONFLICT   another member has written the file, and the user cannot be asked
 *   ERR_CANCELLED  the user has declined */

/* Before a long upload, check that the write can succeed, and ask the user if necessary. `size` is
 * that of the new content in bytes, or UINT64_MAX. A consumer sets `*is_consumer`, and is no error. */
ERR_RESULT enum err file_check(struct cli *c, struct file_change *f,
                               uint64_t size, bool *is_consumer,
                               struct errmsg *em);

/* Give the content `hash` the name. The caller releases `*item`. */
ERR_RESULT enum err file_write(struct cli *c, struct file_change *f,
                               json_t **item, struct errmsg *em);

/* The caller releases `*item`, the deleted version. */
ERR_RESULT enum err file_delete(struct cli *c, struct file_change *f,
                                json_t **item, struct errmsg *em);

/* Write `f` under the name `tag` too, if a file can have that name. Then set the tag to `hash`, which
 * becomes cache when the tag moves. `f->name` may be NULL, or the tag. `f->file_name` is what `firn get`
 * calls the result. */
ERR_RESULT enum err file_set_tag(struct cli *c, const struct file_change *f,
                                 const char *tag, const char *hash,
                                 bool is_collection, struct errmsg *em);

/* Unless the command is quiet, print the command that restores the version `old`. [main] */
void file_note_deletion(const struct cli *c, const json_t *old);
/* The same for the `previous` version of a written item, if its content differs. [main] */
void file_note_replacement(const struct cli *c, const json_t *item);

/* Unless the command is quiet, say once that this consumer stores blobs. [main] */
void file_note_consumer(const struct cli *c);
