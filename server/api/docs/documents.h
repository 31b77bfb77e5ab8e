/* Helpers that the document resources share: references to documents, and the JSON of
 * documents and entries (openapi/openapi.yaml). Entries are formatted directly as
 * text, because a response may contain thousands.
 *
 * Thread: any; no state. */
#pragma once

#include "crypto/id.h"
#include "documents/write.h"
#include "server/http/call.h"
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "documents/documents.h"
#include "documents/read.h"

struct doc_record;
struct node;

/* A reference to a document: its id (64 hex digits) or its local name. */
struct doc_ref {
    char text[DOC_NAME_MAX + 1];
    /* ---- */
    bool is_known;   /* found; ERR_NOT_FOUND has another subject */
    bool is_limited; /* see doc_is_limited() */
};

/* A string that is too long matches no document. */
void doc_ref_init(struct doc_ref *ref, const char *text);
/* [loop] Returns NULL if the document does not exist, or if job_may() refuses `action`
 * on its entries. Pass ACL_CALL if the job does not access entries; the route's check
 * then suffices. */
struct doc *doc_ref_find(struct http_job *job, struct doc_ref *ref,
                         enum acl_action action);

/* These functions return a new reference, or NULL if memory ran out. */

/* The data of a node event about a document; `name` may be NULL. */
json_t *json_doc_news(const struct doc_event *e, const char *name);
/* An object with only a key: {"key"} or {"key_b64"}. */
json_t *json_doc_key(struct slice key);

/* These functions append to `out`. After ERR_TOO_LARGE or ERR_NOMEM, `out` may contain
 * partial output. */

/* `"key":"a"`, or `"key_b64":"_wA"` for a key that is not UTF-8 or contains a zero
 * byte. */
ERR_RESULT enum err doc_json_key(struct buf *out, struct slice key);
/* The same for a field of another name. */
ERR_RESULT enum err doc_json_bytes(struct buf *out, const char *name,
                                   struct slice bytes);
/* An entry as it appears in a list. */
ERR_RESULT enum err doc_json_item(struct buf *out, const struct doc_item *it);
/* The data of a document event. The caller frees it; NULL: out of memory. */
char *doc_json_record(const struct doc_record *r);

/* "2026-11-20T10:11:12.345678Z" */
#define DOC_TIME_SIZE 28
void doc_time_format(uint64_t us, char out[static DOC_TIME_SIZE]);

/* ---- requests about entries -------------------------------------------------*/

/* Parameters (key, author, conditions), ETags, and the write job. Each read_* function
 * replies with an error and returns false if its parameter is invalid.
 *
 * Thread: the http thread of the call. */

struct store_add;

/* Append the key from the request path to `out`, decoding it if `enc=base64url`. */
bool read_doc_key(struct call *c, struct buf *out);
/* Read a query parameter as bytes; `out` is unchanged if the parameter is absent. */
bool read_doc_bytes(struct call *c, const char *name, bool is_base64,
                    struct buf *out);
/* Read the parameter `enc`. */
bool read_encoding(struct call *c, bool *is_base64);
/* The `author` parameter; *has is false when absent. */
bool read_author(struct call *c, bool *has, struct node_id *out);

/* An entry's ETag is its timestamp and hash, in quotes. */
#define ENTRY_ETAG_SIZE 90
void entry_etag(const struct doc_etag *v, char out[static ENTRY_ETAG_SIZE]);

/* The refused action, for reply_consumer(). */
#define DOC_CONSUMER_ACTION "write shared documents, apart from its own status"

/* Reply with the error of an entry job. The subject is the document if `ref` is
 * unknown, and `s` otherwise. */
void reply_doc_err(struct call *c, const struct doc_ref *ref, enum subject s);

/* Write entries. The errors are those of doc_write(); ERR_NOT_FOUND refers to the
 * document unless ref.is_known. */
struct doc_write_job {
    struct http_job job;
    struct doc_ref ref;
    bool has_author; /* false: the default author */
    struct node_id author;
    struct store_add *add;    /* owned; the value of the only write, or NULL */
    struct doc_write *writes; /* owned; with len 0, only check access */
    size_t len;
    bool
        is_large; /* with len 0: the check is for a value above STORE_INLINE_MAX */
    uint8_t *bytes; /* owned; what the writes point into */
    /* ---- */
    bool is_settled; /* each write has a result, regardless of `err` */
};
job_fn doc_write_run, doc_write_release;
