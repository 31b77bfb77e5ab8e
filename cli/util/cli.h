/* Functions that all commands use: results go to standard output, everything else to
 * standard error; exit codes; signals; and calls of the node's REST interface.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/client/http.h"
#include "cli/client/problems.h"

struct opts;

struct cli {
    struct http *http; /* made by main */
    bool json;         /* --json: one JSON object a line */
    bool quiet;        /* --quiet: only names, no notes, no progress bars */
    char problem[PROBLEM_CODE_SIZE]; /* code of the latest api_call(), or "" */
    const char *node;                /* --node, or NULL */
    int exit_code; /* of a failed command, if exit_from_err() does not fit; else 0 */
};

/* ---- output ---- */

/* May a progress bar be drawn? */
bool cli_shows_progress(const struct cli *c);

/* One JSON object as one line of ASCII. */
ERR_RESULT enum err cli_print_json(const json_t *v);

/* The same for each item of an array. */
ERR_RESULT enum err cli_print_items(const json_t *items);

/* A remark on standard error, unless --quiet or --json. Cleaned. */
void cli_note(const struct cli *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* A note on who can download with the ticket in `response`, until when, and how to revoke the
 * share of `id`. Older nodes report none of this, and nothing is printed. Call it before the
 * ticket is printed: words after a pasted ticket are taken as its continuation. */
void cli_note_share(const struct cli *c, const json_t *response,
                    const char *id);

/* Copy a URL without its credentials, query and fragment. It need not be valid. */
void cli_redact_url(const char *url, char *out, size_t size);

/* "firn: <message>" on standard error, cleaned and with its URLs redacted; further
 * lines are indented. An empty message is replaced by the text of `e`. */
void cli_complain(enum err e, const struct errmsg *em);

/* The same as "firn: <verb> <argument>: <message>". Changes `em`. */
void cli_complain_about(const char *verb, const char *arg, enum err e,
                        struct errmsg *em);

/* The result of a command: `e`. On failure the message gets the text of `e` if
 * it is empty, and "<fmt>: " before it. */
ERR_RESULT enum err cli_result(enum err e, struct errmsg *em, const char *fmt,
                               ...) __attribute__((format(printf, 3, 4)));

/* Run `fn` for each argument after the first `from`. A failure is printed as
 * "firn: <verb> <argument>: ..." and the next argument follows, except when no
 * node answers or after Ctrl-C. Returns the first failure with `em` empty, as
 * it is printed already. */
typedef enum err cli_each_fn(struct cli *c, const struct opts *o,
                             const char *arg, struct errmsg *em);
ERR_RESULT enum err cli_each(struct cli *c, const struct opts *o, size_t from,
                             const char *verb, cli_each_fn *fn);

/* ---- exit codes ---- */

/* Scripts depend on the numbers; `firn help` prints this table.
 * X(NAME, number, meaning) */
#define EXIT_LIST(X)                                                           \
    X(OK, 0, "success")                                                        \
    X(FAILED, 1, "the operation failed on the node or on a local file")        \
    X(USAGE, 2, "the command line is invalid; nothing was done")               \
    X(NO_NODE, 3, "no node responds at the URL")                               \
    X(NOT_FOUND, 4, "the file, image, node or key was not found")              \
    X(MISMATCH, 5, "the content is damaged")                                   \
    X(TIMEOUT, 6, "the operation timed out")                                   \
    X(CANCELLED, 7, "the operation was interrupted or cancelled")              \
    X(NOT_DELIVERED, 8, "the call of a service was not delivered")             \
    X(OUTCOME_UNKNOWN, 9, "the call of a service may have been delivered")

enum exit_code {
#define EXIT_ENUM(name, number, text) EXIT_##name = number,
    EXIT_LIST(EXIT_ENUM)
#undef EXIT_ENUM
};

/* ERR_INVALID means the command line, ERR_UNREACHABLE that no node answers. */
enum exit_code exit_from_err(enum err e);

/* ---- signals ---- */

/* Handle Ctrl-C, SIGTERM and SIGHUP from now on: the first signal asks the
 * running command to stop and clean up; another one, half a second later or
 * more, ends the program at once. */
void interrupt_install(void);

/* Was there a signal? */
bool interrupt_seen(void);

/* Forget the signal, so that cleaning up can send requests again. */
void interrupt_clear(void);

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

void path_fixed(struct path *p, const char *text);      /* not escaped */
void path_segment(struct path *p, const char *segment); /* escaped */
void path_bytes(struct path *p, struct slice bytes);    /* escaped */

/* "?name=value", or "&name=value" if there is a query already. A NULL value
 * adds nothing. */
void path_query(struct path *p, const char *name, const char *value);

/* The query `name` or `name_b64` for a file name, which may have any bytes. */
void path_file_name(struct path *p, const char *value);

/* The path, valid until the next change; NULL after a failure. */
const char *path_text(struct path *p);

/* ---- calls with JSON ---- */

#define API_STALL_S 60 /* a node that sends nothing for so long is stuck */

/* `path` begins with "/api/v1"; `body` and `out` may be NULL. An answer without
 * a body gives *out = NULL. The caller drops *out with json_decref(). Results
 * as http_send() and api_problem(). */
ERR_RESULT enum err api_call(struct cli *c, const char *method,
                             const char *path, const json_t *body, json_t **out,
                             struct errmsg *em);

/* The same without API_STALL_S, for a call that may take long. */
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

/* An error for each status but 2xx, with a message and advice from problems.c:
 *   ERR_INVALID 400 about a hash, a ticket or the like
 *   ERR_NOT_FOUND 404, 410   ERR_MISMATCH 422 about content
 *   ERR_CONFLICT 409, 412    ERR_TIMEOUT 408, 504
 *   ERR_REFUSED  the rest */
ERR_RESULT enum err api_problem(const struct http_reply *r, struct errmsg *em);
/* As api_problem(), and sets `c->problem`. If the request needs a cluster that the node is waiting
 * to join, or was removed from, the message says so. */
ERR_RESULT enum err api_check_reply(struct cli *c, const struct http_reply *r,
                                    struct errmsg *em);

/* Returns why a node has not yet joined the cluster in its settings, or NULL if it is not waiting
 * to join. `cluster` is GET /cluster, or the field `cluster` of GET /node. */
const char *api_waiting_reason(const json_t *cluster);

/* The body of an answer. ERR_PROTO when it is not a JSON object. */
ERR_RESULT enum err api_parse(const struct http_reply *r, json_t **out,
                              struct errmsg *em);

/* Fields of an object, borrowed; "" or `otherwise` when absent or of another
 * type. Negative numbers count as absent. */
const char *api_str(const json_t *obj, const char *key);
uint64_t api_u64(const json_t *obj, const char *key, uint64_t otherwise);

/* ---- lists ---- */

/* Anything but ERR_OK ends the walk with that result. */
typedef enum err pages_fn(const json_t *item, void *arg);

/* Call `fn` for each item of a list, page by page, so that a list of any length
 * takes the memory of one page. `path` has the filters; limit and cursor are
 * added here. */
ERR_RESULT enum err pages_walk(struct cli *c, const struct path *path,
                               pages_fn *fn, void *arg, struct errmsg *em);

/* The same for a list without filters. */
ERR_RESULT enum err pages_walk_all(struct cli *c, const char *list,
                                   pages_fn *fn, void *arg, struct errmsg *em);
