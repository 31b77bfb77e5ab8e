/* Rows of blobs, their content and their held groups, with their tags, names and
 * children; updates db->tally.
 *
 * Thread: the store thread, within a transaction where something changes. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "store/store.h"

struct cache;
struct db;
struct ranges;

/* ---- blobs (list.c) --------------------------------------------------------*/

/* As stored; the numbers are part of the file format. */
enum row_state {
    ROW_PARTIAL = 0,   /* groups missing, or not known */
    ROW_UNFLUSHED = 1, /* complete, but maybe not yet on disk */
    ROW_COMPLETE = 2   /* complete and on disk */
};

/* For whose sake a blob is here: doc_refs.h. As stored. */
enum row_owner {
    ROW_ASKED = 0,   /* somebody has added it, tagged it or asked for it */
    ROW_DOCS = 1,    /* only documents and collections that refer to it */
    ROW_FETCHED = 2, /* it came from peers for a reason that is not known */
    ROW_CACHED = 3,  /* a by-product: it may go when room is needed */
    ROW_HELD = 4     /* a tag or the row of a file needs it; see row_hold() */
};

struct row {
    uint64_t size;
    bool is_proven;
    enum row_state state;
    uint64_t held_bytes;
    uint64_t hole_bytes; /* of held_bytes, those that take no disk space */
    /* Positive: id of inline content; negative: location in a pack (pack/pack_file.h);
     * 0: in files, or nowhere. */
    int64_t content;
    uint64_t added_ms;
    enum row_owner owner;
    /* When a by-product was last used. In the future: it is safe until then. Of
     * ROW_DOCS: it was added as a by-product as well. */
    uint64_t used_ms;
};

/* ERR_NOT_FOUND; ERR_CORRUPT when the row makes no sense. */
ERR_RESULT enum err row_get(struct db *db, const struct hash *h,
                            struct row *out);

/* Insert or replace. `old` is what row_get() gave, NULL when there was
 * nothing. Content that `new` no longer refers to is released. */
ERR_RESULT enum err row_put(struct db *db, const struct hash *h,
                            const struct row *old, const struct row *new);

/* Change the owner and reset `used_ms`. This updates fewer indexes than row_put(). */
ERR_RESULT enum err row_set_owner(struct db *db, const struct hash *h,
                                  const struct row *old, enum row_owner owner);

/* A tag or the row of a file is about to need the blob. It becomes ROW_HELD, unless it is ROW_ASKED.
 * ERR_NOT_FOUND: it has no row, and is not the empty blob. */
ERR_RESULT enum err row_hold(struct db *db, const struct hash *h);
/* Does a tag or the row of a file need the blob? */
ERR_RESULT enum err row_has_holder(struct db *db, const struct hash *h,
                                   bool *out);
/* One of those has left the blob. `*is_cached` is set if the blob has become a cached file; call
 * table_release() after the commit. */
ERR_RESULT enum err row_release(struct db *db, const struct hash *h,
                                bool *is_cached);

/* Only remove.c calls this, after it has checked the references. */
ERR_RESULT enum err row_delete(struct db *db, const struct hash *h,
                               const struct row *old);

/* Blobs that were complete and are partial now; at most `max`. */
ERR_RESULT enum err rows_damaged(struct db *db, struct hash *out, size_t max,
                                 size_t *len);

/* Is the blob one of those? */
ERR_RESULT enum err row_is_damaged(struct db *db, const struct hash *h,
                                   bool *out);

/* A by-product was used so many times, or added again (0). No row, or one of ROW_ASKED: no
 * change. */
ERR_RESULT enum err row_use(struct db *db, const struct hash *h,
                            uint64_t used_ms, uint64_t times);

/* Inline content: at most STORE_INLINE_MAX bytes. */
ERR_RESULT enum err row_add_content(struct db *db, const void *bytes,
                                    size_t len, int64_t *id);
/* ERR_NOT_FOUND; ERR_CORRUPT when it is not `len` bytes long. */
ERR_RESULT enum err row_get_content(struct db *db, int64_t id, void *out,
                                    size_t len);

/* Groups held by a partial blob, as of the last time it was closed.
 * ERR_NOT_FOUND: not known. */
ERR_RESULT enum err row_get_held(struct db *db, const struct hash *h,
                                 struct ranges *out);
ERR_RESULT enum err row_set_held(struct db *db, const struct hash *h,
                                 const struct ranges *held);
ERR_RESULT enum err row_forget_held(struct db *db, const struct hash *h);

/* By-products, in the order in which they go. */
struct cached_row {
    struct hash hash;
    uint64_t used_ms, uses;
    uint64_t bytes; /* allocated; of a collection without its files */
    bool has_files; /* on the disk */
    bool has_children;
    bool is_former;      /* a former version of a file; these come last */
    struct cache *owner; /* for cache.c */
};

/* Up to `max` after this one, NULL: from the first; without those that are safe. */
ERR_RESULT enum err rows_cached(struct db *db, enum store_policy policy,
                                const struct cached_row *after, uint64_t now_ms,
                                struct cached_row *out, size_t max,
                                size_t *len);

/* [loop] Delete a value that only superseded entries name. `v` is borrowed until `done`. The errors are
 * those of remove_unneeded(). */
struct superseded_value;
void remove_superseded(struct store *s, const struct superseded_value *v,
                       store_done_fn *done, void *arg);

/* Add up all rows into db->tally and db->sure. */
ERR_RESULT enum err rows_count(struct db *db);

/* ---- tags (tags.c) ---------------------------------------------------------*/

/* Does a name have 1..STORE_TAG_MAX bytes of UTF-8 without control characters? */
bool tag_is_valid(const char *name);

/* Copy a name, cut to what a tag can have. */
void tag_copy_name(char to[static STORE_TAG_MAX + 1], const char *from);

/* ERR_NOT_FOUND. */
ERR_RESULT enum err tag_row_get(struct db *db, const char *name,
                                struct store_tag *out);
/* Set the tag, and keep its blob even after the tag is removed. */
ERR_RESULT enum err tag_row_set(struct db *db, const struct store_tag *tag);
/* Set the tag, and make its blob ROW_HELD unless it is ROW_ASKED. ERR_NOT_FOUND: it has no row. */
ERR_RESULT enum err tag_row_hold(struct db *db, const struct store_tag *tag);
/* After the tag `old` was moved: is its former blob a cached file? If so, call table_release()
 * after the commit. */
bool tag_left_cached(struct db *db, const struct store_tag *old);
/* `out` is what it was. *is_cached: its blob has become a by-product. ERR_NOT_FOUND. */
ERR_RESULT enum err tag_row_delete(struct db *db, const char *name,
                                   struct store_tag *out, bool *is_cached);

/* Names of all tags of a blob, sorted, as one allocation; NULL and 0 when
 * there are none. */
ERR_RESULT enum err tag_rows_of(struct db *db, const struct hash *h,
                                char ***out, size_t *len);

/* ---- file names (names.c) --------------------------------------------------*/

/* A blob keeps every name that it was added under, because each is a reference. Names are bytes,
 * since file systems know no encoding, and need not be unique. This limit applies to a list of a
 * blob's names, and to the names that it keeps from downloads. */
#define NAMES_PER_BLOB 64

/* Subtracted from names.added_ms of a name that came with a download. The result is negative, so such
 * names sort after the node's own. */
#define NAME_COPY_OFFSET (INT64_C(1) << 62)

/* Add a name of this node's own, or renew its time. The blob becomes the newest one with that
 * name, even if the clock was set back. */
ERR_RESULT enum err name_row_add(struct db *db, const struct hash *h,
                                 const struct slice *name, uint64_t now_ms);

/* Delete one name of a blob, if the blob has it. */
ERR_RESULT enum err name_row_delete(struct db *db, const struct hash *h,
                                    const char *name);

/* Up to NAMES_PER_BLOB names of a blob, as one allocation; NULL and 0 when there are none. The node's
 * own names come first, then the last segments of the files whose rows hold the blob, then the names of
 * downloads; each group has the newest first. The list does not show that the blob lacks a name. */
ERR_RESULT enum err name_rows_of(struct db *db, const struct hash *h,
                                 struct slice **out, size_t *len);

/* ---- files of collections (children.c) -------------------------------------*/

/* A row of the table `children` counts as a reference to the child (doc_refs.h), whether
 * the store has that blob or not. So a child that nothing else needs goes after the last
 * collection that has it. store_set_children() makes the rows; they go with the row of the
 * parent. */

/* The parent is deleted: remove its references. Of a large collection that takes
 * several steps: the parent is noted by refs_doubt(), and remove_doubtful() calls this
 * again. `*had_any`: fade_start() is due. */
ERR_RESULT enum err children_drop(struct db *db, const struct hash *parent,
                                  bool *had_any);
