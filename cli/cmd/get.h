/* The source that `firn get` fetches, and writing it as files and folders.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/cmd/transfers.h"
#include "cli/util/cli.h"
#include "crypto/hash.h"

struct opts;

struct get_source {
    const char *ticket; /* or NULL */
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    bool is_image;   /* is_named, and written as a file of a collection is */
    bool is_named;   /* by tag, name or first digits: it is on the node */
    bool is_foreign; /* is_named, but a non-member has chosen the content */
    bool has_label;  /* the ticket has a name, and possibly `bytes` */
    uint64_t bytes;  /* of all files, as the ticket claims; 0: unknown */
    char name[256];  /* of a single file, "" if none is known */
    json_t *peers;   /* who has it: for the hash and those in it; or NULL */
    char base[HASH_TEXT_SIZE]; /* of --base: an older version; "": none */
};

/* Write files and folders into this folder; with `to` a single file gets this
 * name ("-": standard output), and several go into this folder. What is there and
 * equal is neither fetched nor written, and what is different stays without
 * --force. Without `to`, a foreign source writes nothing but ./NAME.
 *
 * Results as fetch_run() and tree_writer_fetch(); ERR_CONFLICT when something
 * was left out: a note named it. ERR_NO_SPACE as space_check(). */
ERR_RESULT enum err get_files(struct cli *c, const struct opts *o,
                              const struct get_source *src, const char *to,
                              struct errmsg *em);

/* Does `path` lead to a folder? */
bool get_is_folder(const char *path);

/* What `firn get` does when it knows the source, with its options. */
ERR_RESULT enum err get_run(struct cli *c, const struct opts *o,
                            struct get_source *src, struct errmsg *em);

/* Fetch the only file of a collection to the node, by --base; *transfer is its
 * last state, for the caller to drop. ERR_INVALID: it has more files. */
ERR_RESULT enum err get_only_file(struct cli *c, const struct opts *o,
                                  const struct get_source *src,
                                  json_t **transfer, struct errmsg *em);

/* Write a blob to a file or, for "-", to standard output. With `is_held` false
 * the node fetches what it lacks from connected peers. */
ERR_RESULT enum err get_write(struct cli *c, const char *hash, bool is_held,
                              const char *to, struct errmsg *em);

/* With --json: the node has all of it. */
ERR_RESULT enum err get_print_held(const struct cli *c, const char *hash);

/* ---- fetching from peers to the node ----------------------------------------*/

/* A transfer that is followed to its end, with the options of `firn get`.
 *
 * Thread: main, or a pool's. */

struct fetch_wish {
    const char *ticket; /* or NULL, and then: */
    const char *hash;
    bool is_sequence;    /* of a hash: fetch the blobs that it lists, too */
    const json_t *peers; /* who may have it, beside those of --peer; or NULL */
    const char *keep;    /* field `keep` of the transfer, or NULL */
    const char *base;    /* field `base`, or NULL */
    const char *label;   /* of the progress bar; NULL: the hash */
    bool has_no_tag;     /* whatever --tag says */
    bool is_part;        /* no tag, no progress bar */
    follow_check_fn *check; /* an error cancels the transfer; may be NULL */
    void *arg;
};

/* Bytes of a blob that the node holds; 0 on any error. */
uint64_t fetch_held_bytes(struct cli *c, const char *hash);

/* Does the node hold all of a blob? A blob that it does not know is not held. */
ERR_RESULT enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                                  struct errmsg *em);

/* Start it; *out is the transfer, for the caller to drop. */
ERR_RESULT enum err fetch_start(struct cli *c, const struct opts *o,
                                const struct fetch_wish *f, json_t **out,
                                struct errmsg *em);

/* Wait for its end, cancel it when this is interrupted or takes longer than
 * --timeout. *transfer is replaced by its last state. Results as
 * follow_transfer() and transfer_result(). */
ERR_RESULT enum err fetch_wait(struct cli *c, const struct opts *o,
                               const struct fetch_wish *f, json_t **transfer,
                               struct errmsg *em);

/* fetch_start() and fetch_wait(). */
ERR_RESULT enum err fetch_run(struct cli *c, const struct opts *o,
                              const struct fetch_wish *f, json_t **out,
                              struct errmsg *em);
