/* Helpers of kv.c for the other resources that read or write cluster keys.
 *
 * Thread: http. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "raft/kv.h"
#include "server/fleet/kv/receipts.h"
#include "server/http/call.h"
#include "server/http/job.h"

#define KV_WRITE_MS 10000 /* the timeout of a read or write */
#define KV_RESERVED_MESSAGE                                                    \
    "keys that begin with " KV_OWN_PREFIX                                      \
    " are reserved for shared settings, image channels and configurations; "   \
    "see `firn config`"

/* {"value"}, or {"value": null, "value_b64"} if the bytes are not UTF-8 or contain a zero byte.
 * NULL: out of memory. */
json_t *json_key_value(struct slice value);

/* Copy a key or prefix into `out`, which has KV_KEY_MAX + 1 bytes. NULL counts as empty.
 * False: an error was replied. */
bool read_key_text(struct call *c, const char *name, const char *text,
                   char *out);

/* [loop] If the job is open, explain the result `e` of consensus.h in its `em`. `is_own` is true
 * for a write below KV_OWN_PREFIX. */
void kv_describe_err(struct http_job *job, enum err e, bool is_own);

/* Initialize the zeroed `out` if the request has an Idempotency-Key. False: an error was replied. */
bool read_receipt(struct call *c, struct kv_receipt *out);

/* [loop] receipt_find() for a job that may have been closed. `done` receives the job, and must call
 * job_waive_check() unless its error is `otherwise`. */
void kv_find_receipt(struct http_job *job, struct kv_receipt *r,
                     enum err otherwise, receipt_done_fn *done);

/* Reply with the job's error, which comes from consensus.h. */
void reply_kv_err(struct call *c, const struct http_job *job);
