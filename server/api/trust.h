/* Signatures in requests and responses, and GET /trust.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "server/http/json.h"
#include "server/node/trust.h"

/* An item of `signatures`. `verified_by` is the result of publishers_verify(), or NULL if this
 * node has not verified the signature. Returns NULL only if memory ran out. */
json_t *json_signature(const char *signature,
                       const struct publisher *verified_by);

/* The field `expires`: a time in whole seconds, or null for never. */
json_t *json_expiry(uint64_t expires_s);

/* An item of `refusals`, and the data of the event `refusal`. */
json_t *json_refusal(const struct trust_refusal *r);

/* Read the optional field `signature`, and check its form. `out` is "" if the field is absent. */
void json_in_signature(struct json_in *in,
                       char out[static MINISIGN_SIGNATURE_SIZE]);

/* Read `counter` and `expires`. A signature requires `counter`, and both require a signature. The
 * results are 0 for absent fields. */
void json_in_counter(struct json_in *in, bool is_signed, uint64_t *counter,
                     uint64_t *expires_s);

/* The same for a request whose body is the content: read the parameter `signature_b64`, or the
 * parameters `counter` and `expires`. Call these on the HTTP thread of the call. False: replied. */
bool read_signature_param(struct call *c,
                          char out[static MINISIGN_SIGNATURE_SIZE]);
bool read_counter_params(struct call *c, bool is_signed, uint64_t *counter,
                         uint64_t *expires_s);

/* Reply 403 `signature_rejected`. `reason` is the clause from publishers_verify() or
 * node_trust_check(). The field `statement` has the text that the node expected. Call this on the
 * HTTP thread of the call. */
void reply_signature_rejected(struct call *c, const struct statement *s,
                              const char *reason);
