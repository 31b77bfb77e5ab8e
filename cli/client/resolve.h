/* One way to name a thing in every command: by its hash, its tag, its file name or
 * the first 8 or more digits of its hash.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/util/cli.h"
#include "crypto/hash.h"

struct resolved {
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    char name[256];  /* file name, "" if none is known; not cleaned */
    json_t *peers;   /* who has it when it is not on this node, or NULL */
    bool is_foreign; /* `peers` are not members of a cluster of this node */
};

/* Find the hash that `word` names. Of a whole hash nothing else is found out.
 *   ERR_INVALID    several things; `em` lists them
 *   ERR_NOT_FOUND  nothing on this node */
ERR_RESULT enum err resolve_hash(struct cli *c, const char *word,
                                 struct resolved *out, struct errmsg *em);

/* The same for a full hash too: also what is known of it. With `ask_peers` the
 * members of the cluster are asked when nothing here fits; only then `peers` can be
 * set, for the caller to drop. */
ERR_RESULT enum err resolve_source(struct cli *c, const char *word,
                                   bool ask_peers, struct resolved *out,
                                   struct errmsg *em);

/* If `resolved` is foreign, name its senders on standard error. */
void resolve_note_senders(struct cli *c, const char *word,
                          const struct resolved *resolved);

/* As resolve_hash(), and whether it is a collection. Of a whole hash that is not here, or
 * with a node that cannot say it, it is none. */
ERR_RESULT enum err resolve_local(struct cli *c, const char *word,
                                  struct resolved *out, struct errmsg *em);

/* As cli_each(), with the hash in place of each argument. When one of the
 * arguments means several things, nothing is done. */
ERR_RESULT enum err resolve_each(struct cli *c, const struct opts *o,
                                 size_t from, const char *verb,
                                 cli_each_fn *fn);
