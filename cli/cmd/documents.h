/* The parts of `firn docs` that other files use: API paths, keys and values.
 *
 * A key can contain any bytes. It is printed with "\\" for a backslash and with
 * \x0A or \u{202E} for a control character. --escaped reads that form back.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/client/api.h"

struct opts;

#define DOC_KEY_MAX (64 * 1024) /* the node's limit */

/* Start the path "/api/v1/docs/<doc><suffix>". */
void doc_path(struct path *p, const char *doc, const char *suffix);

/* Start the path of one entry. */
void doc_entry_path(struct path *p, const char *doc, struct slice key);

/* Append the query "prefix", unless `prefix` is empty. */
void doc_query_prefix(struct path *p, struct slice prefix);

/* ---- keys ---- */

/* Read a key from the command line, decoding it if --escaped is given.
 *   ERR_INVALID    an escape is invalid
 *   ERR_TOO_LARGE  the key is longer than DOC_KEY_MAX */
ERR_RESULT enum err doc_key_typed(const struct opts *o, const char *text,
                                  struct buf *out, struct errmsg *em);

/* Replace the content of `out` with the field `key` or `key_b64` of `v`.
 * Returns ERR_PROTO if `v` has neither. */
ERR_RESULT enum err doc_key_read(const json_t *v, struct buf *out);

/* Replace the content of `out` with the escaped, NUL-terminated key. */
ERR_RESULT enum err doc_key_text(struct slice key, struct buf *out);

/* Print the escaped key of `v`, or "?" if it has none. */
void doc_key_put(FILE *f, const json_t *v);

/* Explain that an empty prefix needs --all. Returns ERR_INVALID. */
ERR_RESULT enum err doc_refuse_empty_prefix(struct errmsg *em);

/* ---- streaming a value ---- */

struct doc_value {
    const char *doc;
    struct slice key;
    const char *author; /* NULL: the latest value of any author */
    unsigned timeout_s; /* how long to wait for a missing value */
    http_write_fn *write;
    http_size_fn *on_size; /* before the first `write`; may be NULL */
    void *arg;
};

/* Read the document, --author and --timeout from the command line.
 * Returns ERR_INVALID if --timeout is not a number. */
ERR_RESULT enum err doc_value_options(const struct opts *o,
                                      struct doc_value *out, struct errmsg *em);

/* Errors are those of http_send() and api_problem(). */
ERR_RESULT enum err doc_value_read(struct cli *c, const struct doc_value *v,
                                   struct errmsg *em);
