/* Answers. Each function gives a call its one reply.
 *
 * Thread: the http thread of the call. */
#pragma once

#include <jansson.h>

#include "crypto/hash.h"
#include "server/http/call.h"

/* Without the charset, some clients decode a stream as Latin-1. */
#define EVENT_STREAM_TYPE "text/event-stream; charset=utf-8"

/* Takes over `doc`; NULL means that memory ran out. */
void reply_json(struct call *c, unsigned status, json_t *doc);
void reply_empty(struct call *c, unsigned status);
void reply_no_content(struct call *c); /* 204 */

/* Text is copied. */
void reply_text(struct call *c, unsigned status, const char *type,
                const char *text, size_t len);

/* Bytes that live as long as the program. */
void reply_static(struct call *c, const char *type, const void *bytes,
                  size_t len);

/* Any response; taken over. NULL means that memory ran out. */
void reply_response(struct call *c, unsigned status,
                    struct MHD_Response *response);

/* The same for a response of MHD_SIZE_UNKNOWN. */
void reply_unsized(struct call *c, unsigned status,
                   struct MHD_Response *response);

/* A problem, with what happened in words. */
void reply_problem(struct call *c, enum problem p, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same with further members; takes over `more`. */
void reply_problem_with(struct call *c, enum problem p, json_t *more,
                        const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* A problem with a part of the request: a JSON pointer or "?name". */
void reply_invalid(struct call *c, const char *pointer, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for a field or parameter that this version does not know. */
void reply_unknown(struct call *c, const char *pointer, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* reply_invalid() for the query parameter `name`. Returns false, as a parameter's reader then does. */
bool refuse_param(struct call *c, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The answer of a failed job; `em` may be NULL. */
void reply_err(struct call *c, enum err e, enum subject s,
               const struct errmsg *em);

/* Withdraw the reply, which has not been sent yet. */
void reply_discard(struct call *c);

/* Add a header to the reply given. */
void reply_header(struct call *c, const char *name, const char *value);

/* A strong ETag: the hash in quotes. */
#define ETAG_SIZE (HASH_TEXT_SIZE + 2)
void etag_format(const struct hash *h, char out[static ETAG_SIZE]);

/* Headers alone, of an answer that would have `size` bytes: to HEAD, or with
 * 304. */
void reply_headers(struct call *c, unsigned status, uint64_t size);

/* 304 when the client has this version (a strong ETag in quotes), whose content
 * has `size` bytes; true when it was replied. */
bool reply_not_modified(struct call *c, const char *etag, uint64_t size);

/* The end of a sentence about free space, which names the limit that leaves the least. */
const char *reply_space_limit(const struct call *c);
