/* The requests of a follower to its node. The scope configs:follow suffices for all of them.
 *
 * Errors are those of api_call(), except that ERR_CONFLICT becomes ERR_AGAIN: for a follower,
 * ERR_CONFLICT means that another attempt would fail too.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/client/download.h"
#include "cli/client/get_list.h"
#include "trust/minisign.h"
#include "trust/statement.h"

struct tree_writer;

/* The longest wait of a request, which must end before API_STALL_S. */
#define REVISION_WAIT_MAX_S 50

struct revision {
    struct blob_origin
        origin; /* the caller sets `config`, and zeroes all else unless stated */
    json_int_t number;
    json_int_t
        attempt; /* rises when the publisher asks for a retry; 0: the node predates that */
    uint64_t epoch; /* rises with each recovery of the cluster; 0: unknown */
    char hash[HASH_TEXT_SIZE];
    bool is_confirmed; /* by the leader; otherwise a later revision may exist */
    bool is_file;      /* `list` has one entry, whose path is irrelevant */
    unsigned mode;     /* of the folder; stage_revision() sets that of a file */
    unsigned local_mode; /* from stage_revision(): the path's own mode, or 0 */
    struct file_list list;
    json_t *files;                           /* the inventory of `list` */
    struct statement statement;              /* rebuilt from the same fields */
    char signature[MINISIGN_SIGNATURE_SIZE]; /* "": none */
    bool is_signed;                          /* set by follow_trust_check() */

    bool
        takes_stages; /* set by the caller: a staged revision may replace the current one */
    uint64_t
        sequence; /* of the record; the caller sets the last one; 0: the node predates stages */
    json_int_t
        staged; /* the revision whose stages are under way, which may be this one; 0: none */
    uint64_t settle_s; /* if it is this one */
};

/* The newest revision of the cluster, if the node does not serve it. */
struct node_refusal {
    bool is_supported;   /* by the node */
    json_int_t revision; /* 0: none */
    json_int_t attempt;  /* as in struct revision */
    uint64_t counter;    /* of its signature; 0: none */
    struct errmsg reason;
};

/* Read the number, hash, kind and mode of the current revision. Unless `wait_s` is 0, the node first
 * waits that long for a revision above `after` or for another `attempt` (unless that is 0), and
 * reads only its own copy of the keys. A change of `refusal` or `sequence` also ends the wait. `refusal` is updated
 * even if the node serves no revision. */
ERR_RESULT enum err revision_read(struct cli *c, struct revision *r,
                                  json_int_t after, json_int_t attempt,
                                  unsigned wait_s, struct node_refusal *refusal,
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

/* The strings may have any bytes. */
struct follow_report {
    const char *name, *path;
    bool is_once;
    bool takes_stages;           /* only for a node that knows stages */
    json_int_t applied, failed;  /* revisions; 0: none */
    json_int_t attempt;          /* as in struct revision */
    uint64_t counter;            /* of the signature; 0: none */
    uint64_t epoch;              /* as in struct revision */
    const char *reason, *output; /* of the failure, or of a delay; may be "" */
};

/* Send the status that `firn publish --status` shows. */
ERR_RESULT enum err follow_report_send(struct cli *c,
                                       const struct follow_report *report,
                                       struct errmsg *em);
