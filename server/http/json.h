/* JSON in and out, and the parameters that most routes have. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "server/http/call.h"

/* ---- in -------------------------------------------------------------------
 *
 * The JSON object in the body of a call, read strictly: no field twice, no unknown
 * field, each of its type.
 *
 *     struct json_in in;
 *     if (!json_in_open(&in, c))
 *         return;
 *     const char *hash = json_in_text(&in, "hash");
 *     ... copy the values
 *     if (json_in_end(&in))
 *         ... all is well
 *
 * The first fault is replied, with a pointer to it; every later call of these
 * functions then does nothing.
 *
 * Thread: the http thread of the call. */
#define JSON_IN_MAX_FIELDS 16

struct json_in {
    struct call *call;
    json_t *root;
    bool failed; /* and replied */
    const char *asked[JSON_IN_MAX_FIELDS];
    size_t asked_len;
};

/* False: replied; json_in_end() must not follow. */
bool json_in_open(struct json_in *in, struct call *c);

/* Is there neither a fault nor a field that nobody read? Frees the values. */
bool json_in_end(struct json_in *in);

/* NULL when absent or null. Valid until json_in_end(). */
const char *json_in_text(struct json_in *in, const char *name);
json_t *json_in_array(struct json_in *in, const char *name);

/* Of any type, null too; NULL when absent. */
json_t *json_in_any(struct json_in *in, const char *name);

/* Unchanged when absent or null. */
void json_in_number(struct json_in *in, const char *name, double min,
                    double max, double *out);
void json_in_integer(struct json_in *in, const char *name, uint64_t min,
                     uint64_t max, uint64_t *out);

/* Reply that a field is at fault. */
void json_in_refuse(struct json_in *in, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Reply that something inside a field is at fault: `pointer` is a JSON pointer. */
void json_in_refuse_at(struct json_in *in, const char *pointer,
                       const char *what);

/* ---- out ------------------------------------------------------------------
 *
 * Each function returns a new reference, or NULL when memory ran out, and takes
 * over the json_t it is given. NULL may be passed on: the result is NULL then, and
 * finally the reply is an error.
 *
 * Thread: any; no state. */
json_t *json_hash(const struct hash *h);
json_t *json_node_id(const struct node_id *id); /* 64 hex digits */
json_t *json_time(uint64_t wall_ms);            /* null for 0 */
json_t *json_u64(uint64_t v);                   /* at most INT64_MAX */
json_t *json_ms(uint64_t us); /* milliseconds; null for 0, not measured */
json_t *json_text(const char *text); /* null for "" */
json_t *json_address(const struct addr *a);
json_t *json_addresses(const struct addr *addrs, size_t len);

/* Append to an array; returns the array. */
json_t *json_push(json_t *array, json_t *v);

/* Set a member of an object; returns the object. */
json_t *json_put(json_t *object, const char *name, json_t *v);

/* An object with the members of both. */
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

/* The document as one line of text, allocated; json_line() with the end of the
 * line, so that the prompt of a shell appears below it. NULL: out of memory. */
char *json_format(json_t *doc);
char *json_line(json_t *doc);

/* ---- parameters -----------------------------------------------------------
 *
 * Each function replies and returns false when the parameter is wrong.
 *
 * Thread: the http thread of the call. */
bool read_hash(struct call *c, const char *text, struct hash *out);
bool read_limit(struct call *c, size_t *out); /* 1..1000, 100 */
/* The `cursor` of a list in order of hash; `*is_given` is false for the first page. */
bool read_hash_cursor(struct call *c, bool *is_given, struct hash *out);
bool read_flag(struct call *c, const char *name, bool *out); /* true, false */

/* The number of a line of a log or the audit, which is also a time in milliseconds since
 * 1970; unchanged when absent. */
bool read_line_number(struct call *c, const char *name, uint64_t *out);

/* A query parameter in seconds, as "2" or "0.5", into milliseconds; unchanged
 * when absent. */
bool read_seconds(struct call *c, const char *name, double min, double max,
                  uint64_t *out_ms);

/* Is p2p.enabled true? */
bool check_p2p(struct call *c);

/* A tag's name: 1 to 255 bytes. `pointer` says where it was. */
bool check_tag(struct call *c, const char *pointer, const char *name);

/* The same for a tag that the client wants to set: those of images are refused. In
 * tags.c. */
bool check_new_tag(struct call *c, const char *pointer, const char *name);

/* The `tag` parameter into `out`; "" when absent. */
bool read_tag_param(struct call *c, char *out);
/* The same with check_new_tag(). In tags.c. */
bool read_new_tag_param(struct call *c, char *out);
/* A parameter with one of the words; the first when it is absent. */
bool read_enum(struct call *c, const char *name, const char *const *words,
               size_t len, int *out);

/* ---- replies of lists -----------------------------------------------------*/

/* {"items"}; takes over `items`. */
void reply_items(struct call *c, json_t *items);
/* {"items", "next"}; `next` is NULL at the end. */
void reply_page(struct call *c, json_t *items, const char *next);
/* The same with further members: `next` is put into `object`, taken over. */
void reply_page_object(struct call *c, json_t *object, const char *next);
/* The same as text already, `next` in it too. */
void reply_page_text(struct call *c, const struct buf *text, const char *next);
