/* The parts of `firn get` that other commands use.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/client/resolve.h"
#include "cli/cmd/transfers.h"
#include "crypto/hash.h"
#include "crypto/node_addr.h"

struct get_part;
struct opts;

#define GET_STOPPED "Stopped. Run the command again to resume."

struct get_source {
    const char *ticket;      /* or NULL */
    struct node_addr sender; /* the node in the ticket, or zeroed */
    char hash[HASH_TEXT_SIZE];
    bool is_collection;
    bool is_image; /* a named source that is an image */
    bool is_named; /* given by tag, name or hash prefix */
    bool is_file;  /* a named source that is a file or folder of the cluster */
    struct resolved_file file; /* zeroed unless `is_file` */
    struct get_part *
        part; /* a directory inside the folder, or NULL; see get_select_part() */
    bool has_label; /* the ticket has a name, and possibly `bytes` */
    uint64_t bytes; /* total size claimed by the ticket; 0: unknown */
    char name
        [256]; /* of a single file, or of a cluster's folder; "" if none is known */
    json_t *peers;             /* the addresses in the ticket, or NULL */
    char base[HASH_TEXT_SIZE]; /* hash of --base, or "" */
    uint64_t disk_bytes;       /* of an image: the virtual size */
    bool needs_conversion;     /* of an image: the file differs from its disk */
    char archive[16]; /* of an image that is not a disk: its type, or "" */
};

/* Resolve a hash, a name or an image as `firn get` does, with the options --owner and --local. */
ERR_RESULT enum err get_resolve(struct cli *c, const struct opts *o,
                                const char *word,
                                char out[static HASH_TEXT_SIZE],
                                struct errmsg *em);

/* Run `firn get` for a source that is already resolved. */
ERR_RESULT enum err get_run(struct cli *c, const struct opts *o,
                            struct get_source *src, struct errmsg *em);

/* The name that the node stores with the download of a cluster's file, so that a consumer finds it as the
 * base of the next version. NULL for any other source. Borrowed from `src`. */
const char *get_name_on_node(const struct get_source *src);

/* The only file of a source. */
struct get_file {
    const char *hash;
    const struct manifest_entry *entry; /* its size may be TREE_SIZE_UNKNOWN */
    bool is_held;                       /* the node has the complete blob */
    const char *path; /* see struct download; requires `is_held` */
};

/* Fetch `file`, write it under the name `to`, and print the result. */
ERR_RESULT enum err get_single(struct cli *c, const struct opts *o,
                               const struct get_source *src,
                               const struct get_file *file, const char *to,
                               struct errmsg *em);

/* Print the result of get_single(). */
ERR_RESULT enum err get_print_file(const struct cli *c, const char *hash);

/* ---- transfers to the node ---- */

/* Ctrl-C has ended a read that made the node fetch `hash`. Say in `em` whether the node continues.
 * This clears the signal. */
void get_report_stopped_read(struct cli *c, const char *hash,
                             struct errmsg *em);

/* A request for a transfer. The options of `firn get` also apply to it.
 *
 * Thread: main, or a thread of a pool. */

struct fetch_params {
    const char *ticket; /* if NULL, `hash` is used */
    const char *hash;
    bool is_sequence;    /* also fetch the blobs that `hash` lists */
    const json_t *peers; /* candidates in addition to --peer, or NULL */
    const struct node_addr *sender;   /* of struct get_source, or NULL */
    const struct resolved_file *file; /* likewise */
    const char *keep;       /* field `keep` of the transfer, or NULL */
    const char *base;       /* field `base`, or NULL */
    bool is_base_automatic; /* the user has not named `base` */
    const char *name;       /* field `name`, or NULL */
    const char *label;      /* progress bar label; NULL: the hash */
    uint64_t expected;      /* see struct follow */
    bool has_no_tag;        /* ignore --tag */
    bool is_part;           /* no tag, no progress bar, no cancellation */
    bool is_continued;      /* see struct http_request */
    follow_check_fn *check; /* an error cancels the transfer; may be NULL */
    void *arg;
};

/* Start a transfer and wait for its end. The caller releases *out, its final
 * state. */
ERR_RESULT enum err fetch_run(struct cli *c, const struct opts *o,
                              const struct fetch_params *f, json_t **out,
                              struct errmsg *em);

/* Cancel a transfer, or warn that it may continue. This clears the signal of Ctrl-C, so no other
 * thread may be waiting for that signal. */
void fetch_cancel(const struct cli *c, const char *id);

/* Add --priority, --max-rate and --deadline to the request of a transfer. ERR_INVALID */
ERR_RESULT enum err fetch_add_scheduling(const struct opts *o, json_t *rq,
                                         struct errmsg *em);
