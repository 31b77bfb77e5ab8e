/* Functions that all commands use: results go to standard output, everything else to
 * standard error; exit codes; signals; and the fields of JSON objects.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define PROBLEM_CODE_SIZE 32

struct http;
struct opts;

struct cli {
    struct http *http; /* made by main */
    bool json;         /* --json: one JSON object a line */
    bool quiet;        /* --quiet: only names, no notes, no progress bars */
    bool verbose;      /* --verbose */
    char problem[PROBLEM_CODE_SIZE]; /* code of the latest api_call(), or "" */
    bool is_foreign_404; /* a proxy has responded to that call with 404 */
    const char *node;    /* --node, or NULL */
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

/* A note that a "ticket" or an "invitation" names a third party. `url` may be "", for none. */
void cli_note_relay(const struct cli *c, const char *what, const char *url);

/* A note on who can download with the ticket in `response`, until when, and how to revoke the
 * share of `id`. Call it before the ticket is printed: words after a pasted ticket are taken as its
 * continuation. */
void cli_note_share(const struct cli *c, const json_t *response,
                    const char *id);

/* Copy a URL without its credentials, query and fragment. It need not be valid. */
void cli_redact_url(const char *url, char *out, size_t size);

/* "firn: <message>" on standard error, cleaned and with its URLs redacted; further
 * lines are indented. An empty message is replaced by the text of `e`. */
void cli_complain(enum err e, const struct errmsg *em);

/* The same as "firn: warning: <message>". Unlike a note, a warning ignores --quiet and --json. */
__attribute__((format(printf, 1, 2))) void cli_warn(const char *fmt, ...);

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
    X(MISMATCH, 5, "the content is damaged or incomplete")                     \
    X(TIMEOUT, 6, "the operation timed out; a change may still take effect")   \
    X(CANCELLED, 7, "the operation was interrupted or cancelled")              \
    X(NOT_DELIVERED, 8, "the call of a service was not delivered")             \
    X(OUTCOME_UNKNOWN, 9,                                                      \
      "a change or the call of a service has an unknown outcome")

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

/* Returns ERR_CANCELLED if interrupt_seen(). It fits the `poll` callbacks, and ignores `arg`. */
enum err interrupt_poll(void *arg);

/* Forget the signal, so that cleaning up can send requests again. */
void interrupt_clear(void);

/* ---- JSON from the node ---- */

/* Fields of an object, borrowed; "" or `otherwise` when absent or of another
 * type. Negative numbers count as absent. */
const char *api_str(const json_t *obj, const char *key);
uint64_t api_u64(const json_t *obj, const char *key, uint64_t otherwise);
/* False unless the field is true. */
bool api_flag(const json_t *obj, const char *key);
/* True if the field is an array that contains the string `text`. */
bool api_contains(const json_t *obj, const char *key, const char *text);
