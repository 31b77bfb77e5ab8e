/* Helpers of kv.c for the other resources that read or write cluster keys.
 *
 * Thread: http. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "raft/kv.h"
#include "server/http/call.h"
#include "server/http/job.h"

/* Writes that begin so are refused: the node keeps settings and channels of images
 * there. */
#define KV_OWN_PREFIX "firn/"

/* {"value"}, or for bytes that are no text {"value": null, "value_b64"}. NULL: out of
 * memory */
json_t *json_key_value(struct slice value);

/* A key, or what keys begin with; NULL is an empty one. `out` has KV_KEY_MAX + 1 bytes.
 * False: replied. */
bool read_key_text(struct call *c, const char *name, const char *text,
                   char *out);

/* [loop] Why a call has found no leader: who is missing for a majority. */
void kv_describe_missing(const struct daemon *daemon, struct errmsg *em);

/* The job has ended with an error of consensus.h. */
void reply_kv_err(struct call *c, const struct http_job *job);
