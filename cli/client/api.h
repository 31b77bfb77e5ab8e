/* Calls of the node's REST interface. paths.c has the paths and the lists, api.c the calls.
 *
 * An error is never an answer. A request that informs a decision returns its error to the caller,
 * and api_find() separates "absent" from the errors. Only a function with "hint" in its name may
 * discard an error. Its result decorates the output or saves work, and its failure implies nothing.
 * An error is also discarded if it becomes a bool, or if a condition tests it and nothing reads its
 * message. tests/lint/lint.py enforces this.
 *
 * Thread: the one that owns `c->http`. */
#pragma once

#include "cli/client/http.h"
#include "cli/client/problems.h"
#include "cli/util/cli.h"

/* ---- request paths ---- */

/* A request path, put together from escaped parts:
 *
 *     struct path p;
 *     path_start(&p, "/api/v1/blobs/");
 *     path_segment(&p, hash);
 *     path_query(&p, "tag", name);
 *     api_call(c, "GET", path_text(&p), ...);
 *     path_clear(&p);
 *
 * After a failure path_text() is NULL, and sending NULL is ERR_NOMEM. */
struct path {
    struct buf text;
    bool has_query;
    bool failed;
};

/* Begin with `fixed`, which is escaped already. */
void path_start(struct path *p, const char *fixed);
void path_copy(struct path *to, const struct path *from);
void path_clear(struct path *p);

/* A path that is cleared at the end of its scope, like json_auto_t. Initialize it with {0}. */
#define path_auto_t __attribute__((cleanup(path_clear))) struct path

void path_fixed(struct path *p, const char *text);      /* not escaped */
void path_segment(struct path *p, const char *segment); /* escaped */
void path_bytes(struct path *p, struct slice bytes);    /* escaped */

/* "?name=value", or "&name=value" if there is a query already. A NULL value
 * adds nothing. */
void path_query(struct path *p, const char *name, const char *value);

/* Begin with "/api/v1/files/NAME". `name` may have any bytes, and its slashes stay literal. */
void path_file(struct path *p, const char *name);

/* The query `name` or `name_b64` for a file name, which may have any bytes. */
void path_file_name(struct path *p, const char *value);

/* The path, valid until the next change; NULL after a failure. */
const char *path_text(struct path *p);

/* ---- calls with JSON ---- */

#define API_STALL_S 60 /* a node that sends nothing for so long is stuck */

/* `path` begins with "/api/v1"; `body` and `out` may be NULL. A write's response without
 * a body gives *out = NULL. The caller drops *out with json_decref(). Results
 * as http_send() and api_problem(). */
ERR_RESULT enum err api_call(struct cli *c, const char *method,
                             const char *path, const json_t *body, json_t **out,
                             struct errmsg *em);

/* api_call() for POST /transfers. `is_continued` is as in struct http_request. */
ERR_RESULT enum err api_start_transfer(struct cli *c, const json_t *body,
                                       bool is_continued, json_t **out,
                                       struct errmsg *em);

/* As api_call() without API_STALL_S, for a call that may take long. */
ERR_RESULT enum err api_call_slow(struct cli *c, const char *method,
                                  const char *path, const json_t *body,
                                  json_t **out, struct errmsg *em);

/* The two steps of a change that must not overwrite another. api_read() is a GET that fills `etag`,
 * which has HTTP_ETAG_SIZE bytes; "" if the node sends none. api_replace() is a PUT that requires
 * that ETag, unless it is "". ERR_CONFLICT: the resource has changed. */
ERR_RESULT enum err api_read(struct cli *c, const char *path, char *etag,
                             json_t **out, struct errmsg *em);
ERR_RESULT enum err api_replace(struct cli *c, const char *path,
                                const char *etag, const json_t *body,
                                json_t **out, struct errmsg *em);
/* api_replace() for another method. */
ERR_RESULT enum err api_call_if(struct cli *c, const char *method,
                                const char *path, const char *etag,
                                const json_t *body, json_t **out,
                                struct errmsg *em);

/* A call about one named thing: METHOD PREFIX<name>SUFFIX[?force=true]. */
struct thing {
    const char *method;
    const char *prefix; /* "/api/v1/blobs/" */
    const char *name;   /* escaped here */
    const char *suffix; /* "/verify", or NULL */
    const char *query;  /* "?force=true", or NULL */
    bool is_slow;       /* as api_call_slow() */
};

/* Results as api_call(); `out` may be NULL. */
ERR_RESULT enum err thing_call(struct cli *c, const struct thing *t,
                               const json_t *body, json_t **out,
                               struct errmsg *em);

/* The problem codes that mean "absent" for one request, as in API_ABSENT("kv_not_found"). */
#define API_ABSENT(...) ((const char *const[]){__VA_ARGS__, NULL})

/* A GET that informs a decision. `*out` is NULL if the node has responded with a problem in
 * `absent`. Any other failure is an error, as for api_call(). */
ERR_RESULT enum err api_find(struct cli *c, const char *path,
                             const char *const *absent, json_t **out,
                             struct errmsg *em);

/* Did the latest call, whose result is `e`, fail with a problem in `absent`? If so, `em` is cleared. */
bool api_is_absent(const struct cli *c, enum err e, const char *const *absent,
                   struct errmsg *em);

/* A GET that only decorates. The caller releases the result. NULL means "unknown", never "absent". */
json_t *api_hint(const struct cli *c, const char *path);
json_t *thing_hint(const struct cli *c, const struct thing *t);

/* The data directory in a response of GET /node; borrowed. The result is relative to the node's
 * working directory if the node reports no absolute path. */
const char *api_data_dir(const json_t *node);

/* An error for each status but 2xx, with a message and advice from problems.c:
 *   ERR_INVALID 400 about a hash, a ticket or the like
 *   ERR_NOT_FOUND 404, 410   ERR_MISMATCH 422 about content
 *   ERR_CONFLICT 409, 412    ERR_TIMEOUT 408, 504
 *   ERR_REFUSED  the rest, and a proxy's response other than a timeout */
ERR_RESULT enum err api_problem(const struct http_reply *r, struct errmsg *em);
/* As api_problem(), and sets `c->problem`. If the request needs a cluster that the node is waiting
 * to join, or was removed from, the message says so. */
ERR_RESULT enum err api_check_reply(struct cli *c, const struct http_reply *r,
                                    struct errmsg *em);

/* Returns why a node has not yet joined the cluster in its settings, or NULL if it is not waiting
 * to join. `cluster` is GET /cluster, or the field `cluster` of GET /node. */
const char *api_waiting_reason(const json_t *cluster);

/* Is the node in no cluster? False if it does not say. */
bool api_hint_lacks_cluster(const struct cli *c);

/* The body of an answer. ERR_PROTO when it is not a JSON object. */
ERR_RESULT enum err api_parse(const struct http_reply *r, json_t **out,
                              struct errmsg *em);

/* ---- lists ---- */

/* Anything but ERR_OK ends the walk with that result. */
typedef enum err pages_fn(const json_t *item, void *arg);

/* Call `fn` for each item of a list, page by page, so that a list of any length
 * takes the memory of one page. `path` has the filters; limit and cursor are
 * added here. ERR_OK means that `fn` has seen the complete list. */
ERR_RESULT enum err pages_walk(struct cli *c, const struct path *path,
                               pages_fn *fn, void *arg, struct errmsg *em);

/* The same for a list without filters. */
ERR_RESULT enum err pages_walk_all(struct cli *c, const char *list,
                                   pages_fn *fn, void *arg, struct errmsg *em);

/* The same for the entries of a collection. */
ERR_RESULT enum err pages_walk_collection(struct cli *c, const char *hash,
                                          pages_fn *fn, void *arg,
                                          struct errmsg *em);

/* pages_walk() and pages_walk_all() for decoration. They return whether the list was complete. */
bool pages_hint(const struct cli *c, const struct path *path, pages_fn *fn,
                void *arg);
bool pages_hint_all(const struct cli *c, const char *list, pages_fn *fn,
                    void *arg);
