/* Documents as the interface has them, and keys as people write them.
 *
 * A key is any bytes. It is printed with "\\" for a backslash and \x0A or
 * \u{202E} for what a terminal must not get; read in that form (--escaped) it
 * is the same key again.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/client/http.h"
#include "cli/util/cli.h"

struct opts;

#define DOC_KEY_MAX (64 * 1024) /* longer ones the node does not take */

/* Begin with "/api/v1/docs/<doc><suffix>". */
void doc_path(struct path *p, const char *doc, const char *suffix);

/* Begin with the address of one entry. */
void doc_entry_path(struct path *p, const char *doc, struct slice key);

/* "?prefix=", of any bytes; nothing for none. */
void doc_query_prefix(struct path *p, struct slice prefix);

/* ---- keys --------------------------------------------------------------- */

/* The key that was typed; with --escaped from the printed form.
 *   ERR_INVALID    there is no such escape
 *   ERR_TOO_LARGE  it is longer than DOC_KEY_MAX */
ERR_RESULT enum err doc_key_typed(const struct opts *o, const char *text,
                                  struct buf *out, struct errmsg *em);

/* `key` or `key_b64` of an object, into `out`, which is emptied first.
 * ERR_PROTO: it has neither. */
ERR_RESULT enum err doc_key_read(const json_t *v, struct buf *out);

/* The printed form, NUL-terminated, into `out`, which is emptied first. */
ERR_RESULT enum err doc_key_text(struct slice key, struct buf *out);

/* The same of an object's key to a stream; "?" when it has none. */
void doc_key_put(FILE *f, const json_t *v);

/* ---- answers ------------------------------------------------------------ */

/* As api_problem(); a refusal because other keys would go names them. */
ERR_RESULT enum err doc_problem(const struct http_reply *r, struct errmsg *em);

/* ---- the value of a key, read in pieces -------------------------------------*/

struct doc_value {
    const char *doc;
    struct slice key;
    const char *author; /* NULL: the newest of all */
    unsigned timeout_s; /* to wait for it when it is not here yet */
    http_write_fn *write;
    http_size_fn *on_size; /* before the first `write`; may be NULL */
    void *arg;
};

/* The document, --author and --timeout of a command line.
 * ERR_INVALID: --timeout is no number. */
ERR_RESULT enum err doc_value_options(const struct opts *o,
                                      struct doc_value *out, struct errmsg *em);

/* Results as http_send() and doc_problem(). */
ERR_RESULT enum err doc_value_read(struct cli *c, const struct doc_value *v,
                                   struct errmsg *em);
