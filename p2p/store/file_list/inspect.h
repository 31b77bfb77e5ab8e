/* What this node has of some names: their entries, their rows, and the content of both.
 *
 * Thread: the loop, as in file_list.h. Each request is one step on the store thread. Its callback
 * therefore runs before that of any change which it has not seen. */
#pragma once

#include "store/file_list/file_list.h"

struct file_state {
    struct file_entry
        entry; /* the current one; without it, only the name is valid */
    bool has_entry, has_row;
    bool is_row_current; /* the row has the content of `entry` */
    bool
        has_content; /* that of `entry` is complete and flushed, with or without a row */
    uint64_t
        allocated; /* bytes of that content, without holes; 0 unless it is complete */
    bool has_base; /* the row is an earlier version of the same kind */
    struct hash base;
};

static inline bool file_state_is_kept(const struct file_state *s)
{
    return s->is_row_current && s->has_content;
}

struct file_inspection {
    /* NULL: the caller has set the names in `at`. Otherwise, the names are those of the rows from this
     * position on. */
    const char *from;
    struct file_state *at;
    size_t len; /* at least 1 */
    /* The results. Large folders can end a request early, but not before its first name. */
    size_t answered;
    bool is_last; /* with `from`: no row follows */
};
void store_files_inspect(struct store *s, struct file_inspection *request,
                         store_done_fn *done, void *arg);

/* Might a row need one of these blobs, as its content or as a file of its folder? */
struct file_need {
    const struct hash *hashes;
    size_t len;
    bool is_needed; /* result */
};
void store_files_need(struct store *s, struct file_need *request,
                      store_done_fn *done, void *arg);
