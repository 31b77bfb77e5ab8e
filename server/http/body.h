/* The rules for the body of every request.
 *
 * A form and a content coding are refused, because either would be stored instead of the content.
 * The only exception is the sparse coding, for a handler that sets c->decodes_sparse.
 *
 * If the request has a digest (digest.h), a body that does not match has no effect:
 *
 *     JSON routes   the handler runs after the check
 *     BODY_UPLOAD   c->end runs after the check, and c->take gets the last announced byte only
 *                   after it
 *     BODY_STREAM   the body waits in a spool, and c->take runs after the check
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "server/http/call.h"

/* ---- for handlers ---------------------------------------------------------*/

/* Is Content-Type the media type `type`, with or without parameters? */
bool body_has_type(const struct call *c, const char *type);

/* Is Content-Type application/json, or a type that ends in +json? */
bool body_is_json(const struct call *c);

/* From the handler of a streamed body: gather the body in c->body, as for a BODY_JSON route, and
 * then run `then`. May reply. */
void body_gather_json(struct call *c, call_fn *then);

/* Does the request have a digest that the node checks? */
bool body_has_digest(const struct call *c);

/* From the handler of a BODY_UPLOAD route whose content does not arrive in the body: the digest
 * applies to the bytes that the handler passes to body_digest_add(), and the handler must call
 * body_digest_check() before they take effect. All three do nothing without a digest. */
void body_digest_defer(struct call *c);
void body_digest_add(struct call *c, const void *bytes, size_t len);
bool body_digest_check(struct call *c); /* false: replied */

/* ---- for call.c -----------------------------------------------------------*/

/* Check the headers of a routed request, before its handler runs. False: replied. */
bool body_open(struct call *c);

/* Call this when the body may arrive, after the handler of a streamed body and its jobs. May
 * reply. */
void body_accept(struct call *c);

/* Process a piece of the body, like a call_take_fn. */
size_t body_take(struct call *c, const char *bytes, size_t len);

/* Call this after the last piece, and again whenever the connection is resumed. Returns true if
 * the handler may conclude the call. Otherwise the call has a reply, or will be resumed. */
bool body_end(struct call *c);

void body_clear(struct call *c);
