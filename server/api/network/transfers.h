/* Transfers for the other resources.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "server/http/call.h"
#include "transfers/transfer.h"

/* As openapi/openapi.yaml describes it; `tag` is daemon_transfer_tag(). A new
 * reference, NULL when memory ran out. */
json_t *json_transfer(const struct transfer_info *t, const char *tag);

/* What peers take from this node, newest first (peer_uploads.c). */
void handle_uploads(struct call *c);

/* The id of a transfer in the path. False: replied. */
bool read_transfer_id(struct call *c, uint64_t *out);
