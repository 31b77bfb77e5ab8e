/* Documents and their entries for the other resources: how they are named, and how
 * they look as JSON (openapi/openapi.yaml). Entries are written as text at once,
 * because there may be thousands of them.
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

/* Which document: its id, 64 hex digits, or its name here. */
struct doc_ref {
    char text[DOC_NAME_MAX + 1];
    /* ---- */
    bool is_known; /* then ERR_NOT_FOUND is about something else */
};

/* Longer texts name no document. */
void doc_ref_init(struct doc_ref *ref, const char *text);
/* [loop] NULL: there is none, or job_may() has refused the action on its entries. ACL_CALL:
 * the job does not touch entries, so the check of its route suffices. */
struct doc *doc_ref_find(struct http_job *job, struct doc_ref *ref,
                         enum acl_action action);

/* New references, NULL when memory ran out. */

/* For the events of the node; `name` may be NULL. */
json_t *json_doc_news(const struct doc_event *e, const char *name);
/* A key alone: {"key"} or {"key_b64"}. */
json_t *json_doc_key(struct slice key);

/* Each appends. ERR_TOO_LARGE, ERR_NOMEM: a part of it may be there. */

/* `"key":"a"`, or `"key_b64":"_wA"` for a key that is no UTF-8 or has a zero
 * byte. */
ERR_RESULT enum err doc_json_key(struct buf *out, struct slice key);
/* An entry as it is listed. */
ERR_RESULT enum err doc_json_item(struct buf *out, const struct doc_item *it);
/* The data of an event of one document, allocated; NULL: out of memory. */
char *doc_json_record(const struct doc_record *r);

/* "2026-11-20T10:11:12.345678Z" */
#define DOC_TIME_SIZE 28
void doc_time_format(uint64_t us, char out[static DOC_TIME_SIZE]);
/* RFC 3339, in UTC ("Z"), with any number of digits after the second. False:
 * it is not. */
bool doc_time_parse(const char *text, uint64_t *us);

/* ---- requests about entries -------------------------------------------------*/

/* For the key in the path, the author, conditions and ETags, and the job that writes. Each
 * read_* replies and returns false when something is wrong.
 *
 * Thread: the http thread of the call. */

struct store_add;

/* The rest of the path, or `enc=base64url` of it, appended to `out`. */
bool read_doc_key(struct call *c, struct buf *out);
/* A query parameter as any bytes; unchanged when absent. */
bool read_doc_bytes(struct call *c, const char *name, bool is_base64,
                    struct buf *out);
/* Is it `enc=base64url`? */
bool read_encoding(struct call *c, bool *is_base64);
/* The `author` parameter; *has is false when absent. */
bool read_author(struct call *c, bool *has, struct node_id *out);

/* The time and the hash, in quotes. */
#define ENTRY_ETAG_SIZE 90
void entry_etag(const struct doc_etag *v, char out[static ENTRY_ETAG_SIZE]);

/* A job about entries has failed: the document is unknown, else what `s` says
 * is. */
void reply_doc_err(struct call *c, const struct doc_ref *ref, enum subject s);

/* Write entries. Errors as of doc_write(); ERR_NOT_FOUND is about the document
 * unless ref.is_known. */
struct doc_write_job {
    struct http_job job;
    struct doc_ref ref;
    bool has_author; /* else the default one, which is filled in */
    struct node_id author;
    struct store_add *add;    /* owned; the value of the only write, or NULL */
    struct doc_write *writes; /* owned; none: only see whether one may write */
    size_t len;
    uint8_t *bytes; /* owned; what the writes point into */
    /* ---- */
    bool is_settled; /* each write has its result, whatever `err` is; else they
                        must not be looked at */
};
job_fn doc_write_run, doc_write_release;
