/* The parser of the command line.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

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
    bool is_list; /* comma-separated; a repetition extends the value */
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

/* The last value given or, for a list, all values joined by commas. NULL when there was none. */
const char *opts_value(const struct opts *o, const char *name);

/* The value given at position `n` from 0, or NULL. */
const char *opts_nth(const struct opts *o, const char *name, size_t n);

/* The number of arguments that are not options. */
size_t opts_args(const struct opts *o);

/* The one at position `i` from 0, or NULL. */
const char *opts_arg(const struct opts *o, size_t i);

/* A whole number from 1 to `max`. An absent option leaves *out as it is.
 * ERR_INVALID when the value is something else. */
ERR_RESULT enum err opts_u64(const struct opts *o, const char *name,
                             uint64_t max, uint64_t *out, struct errmsg *em);

/* The same for a count of up to a million. A number that the node issues needs opts_u64(), with the
 * maximum of the API. */
ERR_RESULT enum err opts_number(const struct opts *o, const char *name,
                                unsigned *out, struct errmsg *em);

/* The same for a duration, in seconds or with a unit: "90", "10m". */
ERR_RESULT enum err opts_seconds(const struct opts *o, const char *name,
                                 unsigned *out, struct errmsg *em);

/* Is it a hash as users write it: 64 hexadecimal digits, or 52 letters of
 * base32? */
bool text_is_hash(const char *text);
