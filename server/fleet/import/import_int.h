/* What imports.c and import_attempt.c share.
 *
 * Thread: the loop. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/workers.h"
#include "server/fleet/import/image_publish.h"
#include "server/fleet/import/import_request.h"
#include "server/fleet/import/imports.h"
#include "server/node/node.h"
#include "server/origin/gpgv.h"
#include "transfers/transfer_import.h"

struct imports {
    struct imports_config cfg;
    char *allowed_hosts;
    struct list imports; /* struct import */
    size_t works;        /* items that the workers have */
};

enum import_source { FROM_CATALOGUE, FROM_HISTORY, FROM_MEMBER, FROM_ORIGIN };

/* An import has at most one pending step, such as a call of the store or a download. A step
 * outlives the attempt that began it, and the next attempt waits for its end. */
struct import {
    struct list node;
    struct imports *all; /* NULL: the module was freed during a step */
    struct transfer_importer importer;
    uint64_t id;
    char *text; /* of the request */
    struct import_request request;
    char *path; /* of its files, without the extension */
    struct limit_own limit;

    bool is_busy;    /* a step is pending */
    bool is_stale;   /* the attempt of that step is over */
    bool is_running; /* the transfer has an attempt */
    bool has_ended;
    struct defer wake;

    /* Of the current attempt: */
    bool
        has_turn; /* other imports of this node with the same key wait for this one */
    bool awaits_turn;
    struct import_lock *lock;
    struct origin *origin;
    bool is_resolving;       /* `origin` reads the sums file or the manifest */
    uint64_t received_bytes; /* by `origin`, as last reported */
    struct hash hash;        /* the expected result */
    enum import_source found;
    /* `hash` is a local result, which is valid if the origin still has this ETag. */
    bool is_conditional;
    struct transfer_import earlier;
    bool has_source;
    struct node_id source;
    uint64_t revision; /* FROM_MEMBER: of the result */
    struct image_publish publish;

    /* Of all attempts: */
    bool has_waited; /* for another node */
    uint64_t
        missing_ms; /* since when peers fail to supply the result; 0: they do not */
    bool skips_catalogue; /* peers cannot supply the version */
    uint64_t rejected_revision;
    /* The key that has signed the checksum. It is not saved, so a restart verifies again. */
    char signer[GPGV_FINGERPRINT_SIZE];

    char index_note[ERRMSG_MAX]; /* from the resolution of an OCI reference */

    /* Of signed URLs: */
    bool is_renewed; /* the request has a newer URL than `origin` */
    bool
        keeps_spool; /* the URL has expired, so the spool waits for a successor */
    bool has_successor;
    uint64_t
        predecessor; /* the id of the import whose spool this one continues; 0: none */
    struct timer *expiry; /* of a kept spool; may be NULL */

    /* Of starting and ending: */
    struct work work;
    bool is_amending; /* `work` saves a changed request, beside any step */
    enum err err;
    import_started_fn *started;
    void *started_arg;
};

/* The path of the file of this import with this extension. Thread: any. */
#define IMPORT_PATH_SIZE (PATH_MAX + 64)
void import_path(const struct import *im, const char *extension,
                 char out[static IMPORT_PATH_SIZE]);

/* Call this first in the callback of a step. Returns false if the attempt is over; `im` must
 * not be used then. */
bool import_end_step(struct import *im);

/* ---- import_attempt.c -----------------------------------------------------*/

/* Begin an attempt. No step may be pending. */
void import_attempt(struct import *im);

/* The functions of struct transfer_importer with the same verb. */
bool import_poll(struct transfer_importer *i, struct import_progress *out);
bool import_unavailable(struct transfer_importer *i, bool is_temporary);
void import_publish(struct transfer_importer *i);
