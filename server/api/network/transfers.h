/* Helpers of transfers.c for other resources.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "server/http/call.h"
#include "server/http/condition.h"
#include "transfers/transfer.h"

struct json_in;

/* A transfer as openapi/openapi.yaml describes it; `tag` is daemon_transfer_tag().
 * Returns a new reference, or NULL if memory ran out. */
json_t *json_transfer(const struct transfer_info *t, const char *tag);

/* [http] If the request has the parameter `wait`, reply when the transfer has ended, and return true
 * (transfer_wait.c). */
bool transfer_wait(struct call *c, uint64_t id);

/* [http] Reply to the request that has started a transfer: with 202 and `transfer`, which is taken
 * over, or as transfer_wait() does. Validate `wait` before the transfer is started. */
void reply_transfer_started(struct call *c, uint64_t id, json_t *transfer);

/* The ETag of a transfer, which ignores its progress. */
void transfer_etag(const struct transfer_info *t, char out[static ETAG_MAX]);

/* Its field `bottleneck`, which may be JSON null (transfer_bottleneck.c). */
json_t *json_bottleneck(const struct transfer_info *t);

/* List the uploads to peers, newest first (peer_uploads.c). */
void handle_uploads(struct call *c);

/* False: the text is not the id of a transfer of this node. */
bool parse_transfer_id(const struct call *c, const char *text, uint64_t *out);

/* Read the transfer id from the request path. False: an error was replied. */
bool read_transfer_id(struct call *c, uint64_t *out);

/* Read the fields `priority`, `max_bps` and `deadline_s`, validate the parameter `wait`, and record
 * the request id. `*deadline_ms` is relative to the
 * start of the transfer, or 0. */
void read_transfer_options(struct json_in *in, struct transfer_request *out,
                           uint64_t *deadline_ms);
