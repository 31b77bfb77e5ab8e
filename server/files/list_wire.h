/* The request LIST of /firn/files/1, and the merging of its results. No I/O.
 *
 *     request    FILES_LIST, then up to LIST_BATCH times: a selector, and the fingerprint of the
 *                requester's own selection
 *     response   the responder's wall clock, then an answer for each of the first selectors: its
 *                selection, unless that has the same fingerprint
 *
 * Thread: any; no state. */
#pragma once

#include "store/file_list/file_list.h"

#define FILES_REQUEST_MAX (2u << 20) /* bytes */
#define FILES_RESPONSE_MAX (4u << 20)
#define LIST_BATCH 256

/* The hash of a selection, including its end. */
void list_fingerprint(const struct file_selection *s, struct hash *out);

/* The functions that write fail with ERR_NOMEM or ERR_TOO_LARGE. Those that read return false for
 * malformed input. */
ERR_RESULT enum err list_question_write(const struct file_selector *s,
                                        const struct hash *fingerprint,
                                        struct buf *out);
bool list_question_read(struct cursor *c, struct file_selector *s,
                        struct hash *fingerprint);

/* `s` is NULL if the selection has the requester's fingerprint. */
ERR_RESULT enum err list_answer_write(const struct file_selection *s,
                                      struct buf *out);

struct list_answer {
    bool is_same;
    struct slice
        entries; /* borrowed from the cursor's bytes; not yet validated */
    char end[FILE_POSITION_SIZE];
};
bool list_answer_read(struct cursor *c, struct list_answer *out);

/* Merge an answer to the selector `s` into `merged`, which then has the newest entry of each name, and
 * ends where the shorter selection ends. The answer's entries that have won are appended to `news`.
 *   ERR_PROTO  the answer is malformed, or does not fit the selector
 * After an error, both are unchanged. */
ERR_RESULT enum err list_merge(struct file_selection *merged,
                               const struct file_selector *s,
                               const struct list_answer *answer,
                               struct buf *news);
