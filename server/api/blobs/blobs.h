/* Functions for blobs that several REST resources use.
 *
 * Thread: the http thread of the call, unless it says otherwise. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/http/call.h"
#include "store/blob.h"
#include "store/store.h"

struct blob_open_job;
struct reading;

/* ---- a blob of a list (blobs.c) --------------------------------------------*/

/* Copied on the loop, written as JSON by an http thread. */

/* A copy with tags and names of its own; zeroed memory may be cleared too.
 * ERR_NOMEM: `to` is zeroed. */
ERR_RESULT enum err blob_item_copy(struct store_item *to,
                                   const struct store_item *from);
void blob_item_clear(struct store_item *item);

/* A Blob of openapi.yaml. */
json_t *json_blob(const struct store_item *item);

json_t *json_tag_name(char *const *tag);
/* A file name; U+FFFD stands for each byte that is not UTF-8. */
json_t *json_file_name(const struct slice *name);

/* ---- the bytes of a blob as an answer (blob_get.c) -------------------------*/

/* All of them, or the ranges of the Range header. */

/* Answer as GET /blobs/{hash} does, by the same query and headers. `name` is the file
 * name for "?download=", NULL: the newest that the blob has. */
void blob_get(struct call *c, const struct hash *h, const char *name);

/* The two halves of blob_get(), for a route whose job finds the hash on the loop and then
 * calls blob_open_run().
 *
 * Fill the job from the query and the headers. With `is_disk`, missing bytes are fetched
 * from peers with a long timeout. False: replied. */
bool blob_get_prepare(struct call *c, struct blob_open_job *get, bool is_disk);
/* Reply with the result in c->job. `is_fixed`: the address always means the same bytes. */
void blob_get_reply(struct call *c, bool is_fixed);

/* True: they were replied, with Content-Type and Content-Range; the other
 * headers are the caller's. False: a problem was replied, because the range does
 * not exist or is not held completely. Of a blob that is being fetched `*reading`
 * is taken over, and bytes that are not held yet follow; else `reading` is NULL. */
bool reply_bytes(struct call *c, struct blob *b, struct reading **reading,
                 const char *etag);

/* Browsers save the reply under this name. */
void reply_attachment(struct call *c, const char *name);

/* ETag and the other headers of bytes that somebody sent; also for a 304. */
void reply_byte_headers(struct call *c, const char *etag, bool is_complete);

/* ---- bytes that are sent to the node (upload.c) ----------------------------*/

/* Checks of every body that is content: a blob, or a value of a document. */

/* By the headers: is it the bytes themselves, not too many, and is there room?
 * False: replied. */
bool upload_is_welcome(struct call *c);

/* A blob on its way in; other jobs may begin with it. It never times out, because nobody
 * knows how long a disk takes to flush. ERR_MISMATCH: the content is `added.hash`. */
struct upload_job {
    struct http_job job;
    struct store_add *add;
    uint64_t size; /* so far */
    bool has_expected;
    struct hash expected;
    char tag[STORE_TAG_MAX + 1]; /* "": none */
    /* Sees the first piece of the content, and may refuse it by a reply. NULL: nothing. */
    void (*begun)(struct call *c, const char *bytes, size_t len);
    /* Loop: what to do with `added`, which finishes the job. NULL: nothing. */
    void (*then)(struct upload_job *u);
    call_fn *answered; /* makes the reply, also after an error */
    /* ---- */
    struct store_added added;
};

/* From the handler of a BODY_STREAM route: take the body as a blob, and then run `answered`.
 * `size` is that of a struct that begins with a struct upload_job. NULL: replied. */
void *upload_begin(struct call *c, size_t size, call_fn *answered);

/* Keep the file name that the query has, if any. It may reply that there can be no such
 * name. */
void upload_take_name(struct call *c, struct store_add *add);

/* A by-product, if the query says so. It may reply that it says something else. */
void upload_take_keep(struct call *c, struct store_add *add);

/* Is this size within the limits? For the bytes that have come. False: replied. */
bool upload_fits(struct call *c, uint64_t size);

/* Answer with an error of store_add_write(), and its cause. */
void upload_reply_failed(struct call *c, enum err e);

/* job_finish() with the result of store_add_finish(), and the cause of an error. Loop. */
void upload_finish_job(struct http_job *job, enum err e);

/* [any] Is this the tag of a replica or of a lease? In tags.c. */
bool is_image_tag(const char *tag);
