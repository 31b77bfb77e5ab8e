/* Functions for blobs that several REST resources use.
 *
 * Thread: the http thread of the call, unless it says otherwise. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/buf.h"
#include "base/err.h"
#include "formats/sparse_stream.h"
#include "images/image_name.h"
#include "server/http/call.h"
#include "server/uploads/upload_target.h"
#include "store/blob.h"
#include "store/store.h"

struct blob_open_job;
struct delta_base;
struct reading;

/* ---- list items (blobs.c) -------------------------------------------------*/

/* An item is copied on the loop and written as JSON by an HTTP thread. */

/* Make a deep copy, including tags and names. After ERR_NOMEM, `to` is zeroed.
 * blob_item_clear() also accepts a zeroed item. */
ERR_RESULT enum err blob_item_copy(struct store_item *to,
                                   const struct store_item *from);
void blob_item_clear(struct store_item *item);

/* The item as the schema Blob of openapi.yaml. */
json_t *json_blob(const struct store_item *item);

json_t *json_tag_name(char *const *tag);
/* A file name as a JSON string. U+FFFD replaces each byte that is not valid UTF-8. */
json_t *json_file_name(const struct slice *name);

/* Read the parameter `state` of a list. False: replied. */
bool read_blob_state(struct call *c, enum store_state *out);
/* Copy a parameter to `out`, or "" if it is absent. False: replied. */
bool read_text_param(struct call *c, const char *name, char *out, size_t size);

/* ---- entries of collections (collections.c) -------------------------------*/

/* Store the bytes in the member `name`. If they are not valid UTF-8 or contain a NUL,
 * store them as base64 in `name_b64`. */
json_t *json_put_bytes(json_t *object, const char *name, const char *name_b64,
                       const struct slice *bytes);

struct entry_page {
    size_t begin, end;
};

/* Read `cursor` and `limit` for a list of `len` entries. The cursor is an index, which is stable
 * because a collection never changes. False: replied. */
bool read_entry_page(struct call *c, size_t len, struct entry_page *out);

/* ---- the bytes of a blob as a response (blob_get.c) -----------------------*/

/* A response has the complete blob or the ranges of the Range header. */

/* Respond like GET /blobs/{hash}, using the same query parameters and headers. `name`
 * is the file name for "?download="; NULL selects the blob's newest name. */
void blob_get(struct call *c, const struct hash *h, const char *name);

/* The two halves of blob_get(), for a route whose job finds the hash on the loop and then
 * calls blob_open_run().
 *
 * Fill the job from the query and the headers. With `is_disk`, missing bytes are fetched
 * from peers with a long timeout. False: replied. */
bool blob_get_prepare(struct call *c, struct blob_open_job *get, bool is_disk);
/* The same for a file of the cluster. Missing bytes are fetched from members, and the caller supplies
 * the default file name. */
bool blob_get_prepare_named(struct call *c, struct blob_open_job *get);
#define PULL_WAIT_MS 30000 /* the default of `timeout` */
/* Check the parameters of a download. `timeout` replaces `*wait_ms`. False: replied. */
bool blob_get_check_query(struct call *c, uint64_t *wait_ms);
/* For an address that can move: reply with 304, or with the headers alone, without opening the blob. */
void blob_reply_unread(struct call *c, const struct hash *h, uint64_t size);
/* [any] Is this node, and not a peer, the cause of this error of a transfer? */
bool blob_fetch_failed_locally(enum err e);
/* Reply with the result in c->job. `is_fixed`: the address always means the same bytes. */
void blob_get_reply(struct call *c, bool is_fixed);

/* Reply with the bytes, Content-Type and Content-Range, and return true; the caller
 * adds the other headers. If the range does not exist or is not fully stored, reply
 * with a problem and return false. For a blob that is being fetched, the response takes
 * over `get->reading` and waits for missing bytes. `get` may be NULL. */
bool reply_bytes(struct call *c, struct blob *b, struct blob_open_job *get,
                 const char *etag);

/* Make browsers save the response under this name. */
void reply_attachment(struct call *c, const char *name);

/* Add the ETag and the other headers for user-supplied content. A 304 response needs
 * them too. */
void reply_byte_headers(struct call *c, const char *etag, bool is_complete);

/* ---- uploads (upload.c) ---------------------------------------------------*/

/* These functions apply to every body that is content: a blob, or a document's value. */

/* Check from the headers that the body is within the size limits, and fits on the disk.
 * False: replied. */
bool upload_is_welcome(struct call *c);

/* Read the target from the query. `hash` is the expected hash, or NULL. False: replied. */
bool upload_read_target(struct call *c, const char *hash,
                        struct upload_target *out);

/* The same for a folder, which has no expected hash and refuses keep=tag. */
bool upload_read_folder_target(struct call *c, struct upload_target *out);

/* An upload in progress; other jobs may embed it as their first member. It has no
 * timeout, because a flush can take arbitrarily long. After ERR_MISMATCH, `added.hash`
 * is the hash of the content that arrived. */
struct upload_job {
    struct http_job job;
    struct store_add *add;
    uint64_t size; /* so far */
    struct upload_sparse {
        struct sparse_parser parser;
        bool has_size;
        uint64_t size; /* as announced */
        uint64_t
            reserved; /* the part of the reserved space that is still unused */
        int channel, fd;      /* for the client's descriptor; -1: none */
        struct stat received; /* of `fd` */
    } sparse;
    struct blob *base;           /* see upload_use_base(); NULL: none */
    uint64_t copy_end;           /* of the latest COPY record */
    struct delta_decoder *delta; /* NULL: the body is not a delta */
    struct upload_target target;
    bool is_part; /* see upload_begin_part() */
    /* Inspects the first piece of the content, and may refuse the upload by replying.
     * May be NULL. */
    void (*begun)(struct call *c, const char *bytes, size_t len);
    /* Runs on the loop once `added` is set, and must finish the job. May be NULL. */
    void (*then)(struct upload_job *u);
    call_fn *answered; /* makes the reply, even after an error */
    /* ---- */
    struct store_added added;
};

/* Free what the upload holds. A job that replaces `job.release` must call this. */
job_fn upload_release;

/* The device of the file system from which the node accepts descriptors. Defined in
 * local_files.c. */
dev_t upload_device(const struct call *c);

/* Store the body, plain or sparse, as a blob, then run `answered`. Call it from the handler of a
 * BODY_UPLOAD route. `size` is the size of a struct that begins with a struct
 * upload_job. NULL: replied. */
void *upload_begin(struct call *c, size_t size, call_fn *answered);

/* After upload_begin() of a sparse body: the body is a patch, whose COPY records refer to `base`.
 * The job takes its own reference. May reply with an error. */
void upload_use_base(struct call *c, struct blob *base);

/* Reply with the hash and size of the blob, or with the error; for `answered`. */
call_fn upload_reply_added;

/* Accept the body, plain, sparse or a delta, as the bytes from `offset` of content of `size` bytes, and
 * reserve space in `add` for the rest of the content. The job does not keep `add`: the caller sets
 * the member `add` for the duration of each c->take. If `add` is NULL, the bytes are only counted.
 * `ended` runs after the body instead of the job. A delta takes over the blobs of `base`, which may
 * be NULL. NULL: replied. */
struct upload_job *upload_begin_part(struct call *c, struct store_add *add,
                                     uint64_t offset, uint64_t size,
                                     struct delta_base *base, call_fn *ended);

/* Reply with an error of delta_decode(). */
void upload_reply_bad_delta(struct call *c, enum err e);

/* Check the number of bytes received so far against the limits. False: replied. */
bool upload_fits(struct call *c, uint64_t size);
/* The same for the limit of a file with holes. */
bool upload_fits_sparse(struct call *c, uint64_t size);

/* Check that the store has space for `bytes` more bytes. False: replied. */
bool upload_has_space(struct call *c, uint64_t bytes);

/* Reply that the content has the hash `actual` instead of the expected one. */
void upload_reply_mismatch(struct call *c, const struct hash *actual);

/* Reply with an error of store_add_write() and its cause. */
void upload_reply_failed(struct call *c, enum err e);

/* [loop] Finish the job with the result of store_add_finish() and the cause of an
 * error. */
void upload_finish_job(struct http_job *job, enum err e);

/* Read 1 to `cap` hashes from the query parameter `hashes`. False: replied. In
 * providers.c. */
bool read_hashes_param(struct call *c, struct hash *out, size_t cap,
                       size_t *len_out);

/* [http] Read the query parameter `owner`, which node_names.c has turned into an id. False: replied.
 * In resolve.c. */
bool read_owner_param(struct call *c, bool *has_owner, struct node_id *out);

/* [http] Like check_tag() and read_tag_param(), for a tag that the client wants to set:
 * reserved tags are refused. Defined in tags.c. */
bool check_new_tag(struct call *c, const char *pointer, const char *name);
bool read_new_tag_param(struct call *c, char *out);
