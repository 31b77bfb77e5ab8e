/* The requests of a follower to its node. The scope configs:follow suffices for all of them.
 *
 * Errors are those of api_call(), except that ERR_CONFLICT becomes ERR_AGAIN: for a follower,
 * ERR_CONFLICT means that another attempt would fail too.
 *
 * Thread: the one that owns `c->http`. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/client/download.h"
#include "cli/client/get_list.h"
#include "cli/cmd/configs/follow_core.h"
#include "cli/cmd/configs/follow_hook.h"
#include "trust/minisign.h"
#include "trust/statement.h"

struct tree_writer;

struct revision {
    struct blob_origin
        origin; /* the caller sets `config`, and zeroes all else unless stated */
    json_int_t number;
    char hash[HASH_TEXT_SIZE];
    bool is_rollback;
    bool is_file;  /* `list` has one entry, whose path is irrelevant */
    unsigned mode; /* of the folder; stage_revision() sets that of a file */
    unsigned local_mode; /* from stage_revision(): the path's own mode, or 0 */
    unsigned owner,
        group; /* from stage_revision(): the ids that new entries got */
    uint64_t file_count; /* as the node has announced it; 0 if unknown */
    struct file_list list;
    json_t *files;                           /* the inventory of `list` */
    struct statement statement;              /* rebuilt from the same fields */
    char signature[MINISIGN_SIGNATURE_SIZE]; /* "": none */
    bool is_signed;                          /* set by follow_trust_check() */
};

/* The newest or the current revision of the cluster, if the node does not serve it. */
struct node_refusal {
    json_int_t revision; /* 0: none */
    json_int_t attempt;  /* as in struct follow_offer */
    uint64_t counter;    /* of its signature; 0: none */
    struct errmsg reason;
};

/* Starts zeroed. */
struct node_response {
    bool is_long_poll; /* set by the caller */
    struct follow_offer offer;
    struct revision revision; /* that is offered; its list is not loaded */
    struct node_refusal refusal;
};

/* Replace `r` with the node's next response. In a long poll, the node first waits for a difference
 * from `r`, and reads only its own copy of the keys. With `takes_stages`, a staged revision may replace
 * the current one. A node that refuses the current revision may offer none, which is not an error. */
ERR_RESULT enum err revision_read(struct cli *c, const char *name,
                                  bool takes_stages, struct node_response *r,
                                  struct errmsg *em);

/* Describe the revision of a record (follow_target.h) without a request. Returns false if the record
 * is malformed. */
bool revision_of_record(const json_t *record, struct revision *r);

/* Make the node fetch the revision, and fill `list` and `files`.
 *   ERR_MISMATCH  `r->is_signed`, and the list does not have the signed hash */
ERR_RESULT enum err revision_list(struct cli *c, struct revision *r,
                                  struct errmsg *em);

/* Write the files that `writer` still wants, and count them in `*count`. */
ERR_RESULT enum err revision_download(struct cli *c, const struct revision *r,
                                      struct tree_writer *writer, size_t *count,
                                      struct errmsg *em);

void revision_clear(struct revision *r);

struct follow_message {
    enum err error;
    struct errmsg reason; /* may have any bytes */
    char output[HOOK_OUTPUT_SIZE];
};

struct follow_report {
    const char *name, *path; /* may have any bytes */
    struct follow_options options;
    struct follow_offer offer;
    struct node_refusal refusal;
    struct follow_status status;
    struct follow_message message; /* of the status's cause */
    bool is_stopped;
};

/* Send the status that `firn publish --status` shows. */
ERR_RESULT enum err follow_report_send(struct cli *c,
                                       const struct follow_report *report,
                                       struct errmsg *em);

/* Hold one long poll, which shows the node that the follower of `path` is running. */
ERR_RESULT enum err follow_presence_send(struct cli *c, const char *name,
                                         const char *path, struct errmsg *em);
