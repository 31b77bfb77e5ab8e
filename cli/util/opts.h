/* Texts that users type and read: options, hashes, speeds, sizes, times.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* ---- options ---- */

/* The completions that the shell offers for an argument or a value. */
enum opt_complete {
    OPT_NOTHING,
    OPT_FILES,
    OPT_BLOBS,
    OPT_THINGS,  /* blobs by tag, name or hash */
    OPT_SOURCES, /* these, and images */
    OPT_TAGS,
    OPT_IMAGES,
    OPT_TRANSFERS,
    OPT_PEERS,
    OPT_NODES, /* of the cluster */
    OPT_DOCS,
    OPT_DOC_KEYS, /* a document, then its keys */
    OPT_PEER_STATES,
    OPT_PEER_ORDERS,
    OPT_EVENT_TYPES,
    OPT_SHELLS,
    OPT_COMMANDS,
};

struct opt {
    const char *name;  /* without "--"; NULL ends a table */
    char letter;       /* or 0 */
    const char *value; /* what the value is called in help; NULL: a switch */
    enum opt_complete complete;
    const char *help;
};

struct opts;

/* Parse argv[0..argc) by two tables of options; `own` may be NULL. Options and
 * arguments may come in any order; "--" ends the options; "-" is an argument.
 * With `stop_at_arg` the first argument ends the parsing: everything from it on
 * is an argument.
 *   ERR_INVALID  unknown option, missing or unwanted value; `em` says which
 *   ERR_NOMEM    out of memory */
ERR_RESULT enum err opts_parse(const struct opt *own, const struct opt *shared,
                               int argc, const char *const *argv,
                               bool stop_at_arg, struct opts **out,
                               struct errmsg *em);
void opts_free(struct opts *o); /* may be NULL */

bool opts_has(const struct opts *o, const char *name);

/* The last value given, NULL when there was none. */
const char *opts_value(const struct opts *o, const char *name);

/* The value given at position `n` from 0, or NULL. */
const char *opts_nth(const struct opts *o, const char *name, size_t n);

/* The number of arguments that are not options. */
size_t opts_args(const struct opts *o);

/* The one at position `i` from 0, or NULL. */
const char *opts_arg(const struct opts *o, size_t i);

/* A positive whole number. An absent option leaves *out as it is.
 * ERR_INVALID when the value is something else. */
ERR_RESULT enum err opts_number(const struct opts *o, const char *name,
                                unsigned *out, struct errmsg *em);

/* Is it a hash as users write it: 64 hexadecimal digits, or 52 letters of
 * base32? */
bool text_is_hash(const char *text);

/* ---- speeds ---- */

/* "10MB/s", "1.5MiB/s", "500kB", "8000000": bytes per second, the "/s" may be
 * left out; "none" and "0" are no limit.
 *   ERR_INVALID  `em` says what is allowed */
ERR_RESULT enum err rate_parse(const char *text, uint64_t *bytes_per_s,
                               struct errmsg *em);

/* ---- sizes and durations ---- */

#define HUMAN_SIZE 24 /* longest text with the NUL */

/* "0 B", "1023 B", "1.00 KiB", "976 KiB", "1.50 GiB". Rounds down, so that a
 * part is never shown as the whole. */
void human_size(uint64_t bytes, char out[static HUMAN_SIZE]);

/* The same per second: "310 MiB/s". */
void human_rate(uint64_t bytes_per_s, char out[static HUMAN_SIZE]);

/* "0:07", "12:05", "3:02:01", from a day on "2 d 3 h". */
void human_duration(uint64_t seconds, char out[static HUMAN_SIZE]);

/* Whole percent, rounded down: 100 only when `part` is all of `whole`, also
 * when both are 0. */
unsigned human_percent(uint64_t part, uint64_t whole);

/* ---- times ---- */

/* Milliseconds since 1970-01-01T00:00:00Z of "2026-11-20T10:11:12.345Z"; the
 * fraction may be absent. False when it is not such a time. */
bool when_parse(const char *text, uint64_t *out_ms);

/* The same of an HTTP date, "Fri, 20 Nov 2026 10:11:12 GMT". */
bool when_parse_http(const char *text, uint64_t *out_ms);

/* The time since `text`, as human_duration(); "-" when `text` is no time. */
void when_ago(const char *text, char out[static HUMAN_SIZE]);
