/* The request KEEP of /firn/files/1, which docs/internals/protocol.md specifies. The readers trust nothing.
 *
 *     request    FILES_KEEP, then up to KEEP_ITEMS_MAX items; without any, it is a probe
 *     response   one answer for each of the first items; at least one, unless it is a probe
 *
 * Thread: any; no state. */
#pragma once

#include "store/file_list/file_list.h"

#define KEEP_ITEMS_MAX 256
#define KEEP_FILE_MAX                                                          \
    STORE_BATCH_BLOB_MAX /* bytes of the content of one item */
#define KEEP_CONTENT_MAX ((size_t)1536 << 10) /* of all items */

/* The numbers of both enums are sent. */
enum keep_mode {
    KEEP_ASK = 0,    /* change nothing but the list */
    KEEP_FETCH = 1,  /* get the content by a transfer, and keep it */
    KEEP_CONTENT = 2 /* keep the content that the item carries */
};

enum keep_answer {
    KEEP_HELD =
        0, /* a confirmation: the entry is current, and its row and content are flushed */
    KEEP_FETCHING =
        1, /* the member has taken the copy on, but does not have it yet */
    KEEP_WANTED = 2, /* it would take the copy; only after KEEP_ASK */
    KEEP_NO_SPACE = 3,
    KEEP_FAILED = 4, /* it could not get or store the content */
    KEEP_REFUSED =
        5, /* it is draining or releasing its row, or cannot store the entry */
    KEEP_OUTDATED = 6, /* it has a newer entry */
    KEEP_ANSWERS
};

struct keep_item {
    struct file_entry entry; /* not a tombstone */
    enum keep_mode mode;
    uint64_t allocated; /* bytes that the content takes on a disk */
    /* With KEEP_CONTENT: `entry.size` bytes, which are borrowed, and not yet verified. */
    const uint8_t *content;
};

/* May an item of this entry carry its content? */
bool keep_may_carry(const struct file_entry *e);

/* The errors are those of buf_add(), and leave a part of the item in `out`. */
ERR_RESULT enum err keep_item_write(const struct keep_item *item,
                                    struct buf *out);
/* Returns false for a malformed item, and at the end of the cursor. */
bool keep_item_read(struct cursor *c, struct keep_item *out);
/* Count the items after the first byte of a request. Returns false if the request is malformed. */
bool keep_count_items(struct slice request, size_t *out);

/* Read the response to a request of `asked` items. It has an answer in each byte. Returns false if it is
 * malformed. */
bool keep_answers_read(struct slice response, size_t asked,
                       enum keep_answer out[static KEEP_ITEMS_MAX]);
