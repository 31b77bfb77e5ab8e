/* JSON input and output, and the query parameters that most routes share. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/moment.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "server/http/call.h"

/* ---- input ----------------------------------------------------------------
 *
 * A strict reader for the JSON object in the body of a call. It refuses duplicate
 * fields, unknown fields and wrong types. A number with an integral value is an integer at any
 * depth. PUT and PATCH ignore the read-only fields of their resource (response_fields.h).
 *
 *     struct json_in in;
 *     if (!json_in_open(&in, c))
 *         return;
 *     const char *hash = json_in_text(&in, "hash");
 *     ... copy the values
 *     if (json_in_end(&in))
 *         ... use the copies
 *
 * The first error is replied with a JSON pointer to its field. After an error, the other
 * functions do nothing.
 *
 * Thread: the HTTP thread of the call. */
#define JSON_IN_MAX_FIELDS 24

struct json_in {
    struct call *call;
    json_t *root;
    bool failed; /* an error has been replied */
    const char *known[JSON_IN_MAX_FIELDS];
    size_t known_len;
};

/* On false, the error has been replied, and json_in_end() must not be called. */
bool json_in_open(struct json_in *in, struct call *c);

/* Refuse unknown fields, and free the values. Returns false after any
 * error. */
bool json_in_end(struct json_in *in);

/* These return NULL if the field is absent or null. The value is valid until
 * json_in_end(). */
const char *json_in_text(struct json_in *in, const char *name);
json_t *json_in_array(struct json_in *in, const char *name);

/* A field of any type, including null. Returns NULL if the field is absent. */
json_t *json_in_any(struct json_in *in, const char *name);

/* These leave `*out` unchanged if the field is absent or null. */
void json_in_number(struct json_in *in, const char *name, double min,
                    double max, double *out);
void json_in_flag(struct json_in *in, const char *name, bool *out);
void json_in_integer(struct json_in *in, const char *name, uint64_t min,
                     uint64_t max, uint64_t *out);

/* A flag that is false if absent. Unlike json_in_flag(), this function refuses null. */
bool json_in_is_true(struct json_in *in, const char *name);

/* Reply that a field is invalid. */
void json_in_refuse(struct json_in *in, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Reply that the nested value at the JSON pointer `pointer` is invalid. */
void json_in_refuse_at(struct json_in *in, const char *pointer,
                       const char *what);

/* ---- output ---------------------------------------------------------------
 *
 * Each function takes ownership of its json_t arguments and returns a new reference, or
 * NULL if memory ran out. A NULL argument gives a NULL result, so only the final reply
 * needs to check.
 *
 * Thread: any; no state. */
json_t *json_hash(const struct hash *h);
json_t *json_node_id(const struct node_id *id); /* 64 hex digits */
json_t *json_time(uint64_t wall_ms);            /* null for 0 */
json_t *json_u64(uint64_t v);                   /* at most INT64_MAX */
json_t *json_ms(uint64_t us); /* milliseconds; null for 0 (not measured) */
json_t *json_text(const char *text); /* null for "" */
json_t *json_address(const struct addr *a);
json_t *json_addresses(const struct addr *addrs, size_t len);

/* Append to an array; returns the array. */
json_t *json_push(json_t *array, json_t *v);

/* Set a member of an object; returns the object. */
json_t *json_put(json_t *object, const char *name, json_t *v);

/* Add the members of `more` to an object; returns the object. */
json_t *json_merge(json_t *object, json_t *more);

/* An array with json(&at[i]) for each of `len` items. */
#define json_list(at, len, json)                                               \
    ({                                                                         \
        json_t *list_ = json_array();                                          \
                                                                               \
        for (size_t i_ = 0; i_ < (len); i_++)                                  \
            list_ = json_push(list_, json(&(at)[i_]));                         \
        list_;                                                                 \
    })

/* Serialize the document as one allocated line. json_line() appends a newline, so that a
 * shell prompt appears below the output. NULL: out of memory. */
char *json_format(json_t *doc);
char *json_line(json_t *doc);

/* A job whose only data is a JSON value, which it owns. */
struct json_job {
    struct http_job job;
    json_t *json;
};
job_fn json_job_release;
/* [http] call_job() and call_run() for such a job, with SUBJECT_NODE. */
void json_job_run(struct call *c, job_fn *run, call_fn *finish);

/* ---- parameters -----------------------------------------------------------
 *
 * Each function replies and returns false if the parameter is invalid.
 *
 * Thread: the HTTP thread of the call. */
bool read_hash(struct call *c, const char *text, struct hash *out);
bool read_limit(struct call *c, size_t *out); /* 1 to 1000; default 100 */
bool read_optional_limit(struct call *c, size_t *out); /* default SIZE_MAX */
/* The `cursor` of a list that is sorted by hash. `*is_given` is false for the first
 * page. */
bool read_hash_cursor(struct call *c, bool *is_given, struct hash *out);
bool read_flag(struct call *c, const char *name, bool *out); /* true, false */

/* A line number of the audit log, or a revision. `*out` is unchanged if the parameter is
 * absent. */
bool read_line_number(struct call *c, const char *name, uint64_t *out);

/* A time as RFC 3339 or Unix milliseconds. `*out` is unchanged if the parameter is absent. */
bool read_moment(struct call *c, const char *name, struct moment *out);

/* Convert a duration, in seconds ("2", "0.5") or with units ("1h30m"), to milliseconds. `min`
 * and `max` are seconds. `*out_ms` is unchanged if the parameter is absent. */
bool read_seconds(struct call *c, const char *name, double min, double max,
                  uint64_t *out_ms);

/* Is p2p.enabled true? */
bool check_p2p(struct call *c);

/* Check a tag name of 1 to 255 bytes. `pointer` locates the name in the request. */
bool check_tag(struct call *c, const char *pointer, const char *name);

/* Copy the parameter `tag` to `out`, or "" if it is absent. */
bool read_tag_param(struct call *c, char *out);
/* The index of the parameter's value in `words`, or 0 if the parameter is absent. */
bool read_enum(struct call *c, const char *name, const char *const *words,
               size_t len, int *out);

/* [any] Append `s` with percent-encoding. Errors as for buf_add(). */
ERR_RESULT enum err buf_add_query_value(struct buf *b, const char *s);

/* ---- replies of lists -----------------------------------------------------*/

/* items.h pages a list that is complete in memory. */
void reply_bad_cursor(struct call *c);
/* Reply with {"items", "next"}. `next` is NULL on the last page. */
void reply_page(struct call *c, json_t *items, const char *next);
/* Add `next` to `object` and reply with it. Takes ownership of `object`. */
void reply_page_object(struct call *c, json_t *object, const char *next);
/* The same with a cursor that is opaque, and needs no encoding in a URL. `position` has at most
 * PAGE_POSITION_MAX bytes, and is empty on the last page. */
#define PAGE_POSITION_MAX 2048
void reply_page_at(struct call *c, json_t *object, struct slice position);
/* Read such a position of at most `max` bytes; `*len` is 0 for the first page. False: replied. */
bool read_opaque_cursor(struct call *c, void *out, size_t max, size_t *len);
/* Reply with one part of a feed, which has no last page: `next` is always a number. The Link
 * is added only if more items are ready. Takes ownership of `object`. */
void reply_feed(struct call *c, json_t *object, uint64_t next, bool has_more);
/* Add a Link to the reply, for the same request with the cursor `next`. */
void reply_next_link(struct call *c, const char *next);
/* Reply with a serialized page, which already contains `next`. */
void reply_page_text(struct call *c, const struct buf *text, const char *next);
