/* Imports: transfers that start from a URL instead of a hash.
 *
 * The transfer provides the id, the queue, pause, retries, progress and the row in the
 * store. An importer of a higher layer does the work that concerns the URL:
 *
 *     run --transfer_import_found()--> the blob is local, or is fetched from peers
 *         --> publish --transfer_import_complete()--> COMPLETED
 *
 * An import waits in the queue until it has an importer. It also runs while p2p is off.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "limits/limits.h"
#include "store/store.h"

struct transfer;
struct transfers;

enum import_phase {
    IMPORT_IDLE, /* the transfer is not running */
    IMPORT_PREPARING,
    IMPORT_WAITING, /* for another import of the same content */
    IMPORT_DOWNLOADING,
    IMPORT_UNPACKING,
    IMPORT_CONVERTING,
    IMPORT_FETCHING, /* the hash is known */
    IMPORT_PUBLISHING
};
const char *import_phase_name(enum import_phase p); /* "" for IMPORT_IDLE */

/* The public description of an import. It must not contain credentials. */
struct transfer_import {
    struct store_import saved;
    enum import_phase phase;
    bool has_holder; /* WAITING: another node is downloading */
    struct node_id holder;
    uint64_t unpacked_bytes; /* of the downloaded bytes */
    char note
        [ERRMSG_MAX]; /* what became of an archive, as valid text; not saved */
};

/* The current bottleneck of a download. */
struct import_wait {
    struct limit_binding limit; /* zeroed: no limit */
    bool is_writing, is_receiving;
};

struct import_progress {
    uint64_t total_bytes; /* at the origin; 0: unknown */
    uint64_t done_bytes;
    uint64_t received_bytes; /* from the network, since the previous poll */
    struct import_wait wait;
};

/* In the memory of the importer, until `ended` has run or the importer has detached. */
struct transfer_importer {
    /* An attempt begins. The importer continues with transfer_import_found() or
     * transfer_import_fail(). */
    void (*run)(struct transfer_importer *i);
    /* Returns false if no download is running. May update the phase. */
    bool (*poll)(struct transfer_importer *i, struct import_progress *out);
    /* The priority or the speed limit has changed. */
    void (*limit)(struct transfer_importer *i, const struct limit_own *own);
    /* The blob could not be fetched from peers. Returns whether another attempt follows. */
    bool (*unavailable)(struct transfer_importer *i, bool is_temporary);
    /* The blob is complete. From now on the transfer cannot be paused or cancelled. The
     * importer continues with transfer_import_complete() or transfer_import_fail(). */
    void (*publish)(struct transfer_importer *i);
    /* The attempt is over, or the transfer was paused or cancelled before one. */
    void (*stop)(struct transfer_importer *i);
    /* The transfer has ended, and its row is being saved. This is the last callback. */
    void (*ended)(struct transfer_importer *i);

    /* Set by transfer_import_attach(): */
    struct transfer *transfer;
    struct transfer_import *shown; /* the importer updates it */
    uint64_t created_ms;           /* wall clock */
};

/* Give an import its importer. `limit` runs inside the call. `name` is the file name of the
 * result, or "". ERR_NOT_FOUND: there is no such import, or it has ended. */
ERR_RESULT enum err transfer_import_attach(struct transfers *ts, uint64_t id,
                                           struct transfer_importer *i,
                                           const char *name);
/* For shutdown: no callback runs any more, and the transfer continues after a restart. */
void transfer_import_detach(struct transfer_importer *i);
/* Fail the unfinished imports that have no importer. */
void transfers_fail_detached_imports(struct transfers *ts,
                                     const struct errmsg *em);

/* Set the phase, and notify the listener. */
void transfer_import_set_phase(struct transfer_importer *i,
                               enum import_phase phase);

/* Begin to write `shown->saved` to disk, so that it outlives a crash. */
void transfer_import_save(struct transfer_importer *i);

/* The hash is known. `source` has the blob, and `base` is a local blob with similar content.
 * Both may be NULL. */
void transfer_import_found(struct transfer_importer *i, const struct hash *hash,
                           const struct node_id *source,
                           const struct hash *base);
void transfer_import_complete(struct transfer_importer *i);
/* ERR_UNREACHABLE is retried if the origin has sent data before, or after a restart, when the
 * network may not be ready. Otherwise the URL is probably wrong. */
void transfer_import_fail(struct transfer_importer *i, enum err e,
                          const struct errmsg *em);

/* Find the latest import that completed with this key; `*ended_ms` is wall clock.
 * Returns NULL if the history has none. The result is borrowed until control returns to
 * the loop. */
const struct transfer_import *transfers_find_import(struct transfers *ts,
                                                    const char *key,
                                                    struct hash *hash,
                                                    uint64_t *ended_ms);

/* The id of the latest import of "NAME:VERSION", or 0 if there is none. */
uint64_t transfers_find_image_import(struct transfers *ts, const char *image);

/* The wall-clock time of the latest failed import in the history, or 0 if there is none. A
 * failure does not count once the same version, or the same URL, has been imported. */
uint64_t transfers_failed_import_ms(struct transfers *ts);
