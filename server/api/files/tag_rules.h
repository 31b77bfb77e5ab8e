/* The rules that connect a node's tags and file names with the cluster's files:
 *
 *   1. Setting a user's tag, or uploading with a name, also writes the file of that name.
 *   2. Deleting a tag or a blob also deletes the file, if this node wrote it with that content.
 *   3. Writing or deleting a file moves or removes the node's tag. The store does that (file_list.h).
 *   4. /tags/NAME/content?fetch=peers reads the file (api/blobs/tag_content.c).
 *
 * Thread: the loop. `done` runs once, possibly inside the call, and its errors
 * are those of file_list_write(). */
#pragma once

#include "server/files/files.h"
#include "server/uploads/upload_target.h"
#include "transfers/transfer.h"

struct daemon;

/* Local content, and the labels that a request has just stored with it. */
struct labelled_content {
    struct store_tag tag; /* has the hash and the format; its name may be "" */
    char name[STORE_NAME_MAX + 1]; /* "": none */
    /* What another member has written after this time stays current; wall clock; 0: no such time. */
    uint64_t requested_ms;
    /* The request has created this plain blob of `size` bytes, so the store has nothing to add. */
    bool is_new_blob;
    uint64_t size;
};

/* Rule 1, for the tag and for the name. `content` is copied. It is no error that nothing is written
 *   - on a consumer, or for a tag that is not a user's
 *   - for a name that is not allowed, or that conflicts with a folder
 *   - if the content is not complete, or is a sequence but no collection
 *   - if the file already has this content, or the tag has changed again */
void tag_rules_write(struct daemon *d, const struct labelled_content *content,
                     file_list_done_fn *done, void *arg);

/* The same for the blob of an upload. A cached upload writes no file. */
void tag_rules_write_upload(struct daemon *d,
                            const struct upload_target *target,
                            const struct store_added *added,
                            file_list_done_fn *done, void *arg);

/* For transfers_on_labelled(), whose `arg` is the daemon. */
transfers_labelled_fn tag_rules_write_transfer;

/* Rule 2: delete the file `name` if this node wrote it with the content `h`, or with that of `tag`.
 * `tag` must still be the node's tag, and is deleted in the same commit. If it is NULL, all tags stay.
 * The arguments are copied.
 *   ERR_NOT_FOUND  nothing was deleted */
void tag_rules_delete(struct daemon *d, const char *name, const struct hash *h,
                      const struct store_tag *tag, file_list_done_fn *done,
                      void *arg);

/* Finish the job `arg` with the result of one of these functions. */
file_list_done_fn tag_rules_finish_job;
