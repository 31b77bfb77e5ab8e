/* The bytes of a response about a blob, made of texts and pieces of the blob.
 *
 * Bytes of the blob are verified as they are copied (store/read/blob_read.h), which rules
 * out sendfile(). If they are damaged, the response breaks off, so that no
 * client takes them for good.
 *
 * A blob can be read while it is fetched: a pull (transfers/pull.h) brings the bytes
 * in the order of reading, and the connection is suspended while the next byte is
 * missing.
 *
 * Thread: the http thread of the response, unless said otherwise. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "server/http/job.h"
#include "server/http/uri.h"
#include "store/blob.h"
#include "store/store.h"

struct api;

/* A pull that an http thread reads from. */
struct reading;

/* Source of the bytes that are not held yet. If all are held, `reading` is NULL. */
struct blob_feed {
    struct api *api;
    struct reading *reading; /* taken over, whatever the result */
    /* How long to wait for a group that is found damaged; 0: the response breaks off. */
    uint64_t repair_ms;
    bool is_head; /* no bytes will be sent */
};

/* All of it, or one range. NULL: out of memory.
 * Takes its own reference of the blob. */
struct MHD_Response *blob_response(struct MHD_Connection *conn, struct blob *b,
                                   const struct blob_feed *feed,
                                   struct byte_range r);

/* Several ranges as multipart/byteranges with this boundary. */
struct MHD_Response *blob_multipart(struct MHD_Connection *conn, struct blob *b,
                                    const struct blob_feed *feed, uint64_t size,
                                    const struct byte_ranges *r,
                                    const char *boundary);

/* Close the connection, so that its client does not take what it got for the whole.
 * Returns what the reader of the response must return. */
ssize_t blob_break_off(struct MHD_Connection *conn, const struct hash *h,
                       const char *why);

/* Opens a blob for a response. If the requested bytes are missing and may be fetched, the
 * job starts a pull and waits for the size and the first byte. That wait is limited by
 * `wait_ms` instead of the job's timeout. */
struct blob_open_job {
    struct http_job job;
    struct hash hash;
    char *range, *if_range; /* copies of the headers; NULL: none */
    bool is_head;
    bool wants_name;
    bool wants_peers; /* false: only a damaged blob is fetched */
    bool has_p2p;     /* p2p.enabled */
    bool
        lacks_sources; /* a pull would fail with ERR_NOT_FOUND, so none starts */
    bool is_patient;   /* see pull.h */
    bool has_holder;   /* see pull.h */
    bool is_unordered; /* see pull.h */
    bool is_bare_hash; /* see pull.h */
    uint64_t wait_ms;  /* for each wait of the pull */
    bool has_base;
    struct hash base; /* as transfer_request.base */
    /* Runs on the loop with the result, unless the job was closed before. May be NULL. */
    void (*on_result)(struct blob_open_job *get, enum err e);
    /* ---- */
    bool is_hit;             /* the blob was complete */
    bool is_miss;            /* the blob was absent or partial */
    bool is_pulled;          /* peers were needed; an error is one of pull.h */
    bool is_off;             /* ERR_UNREACHABLE because p2p is off */
    struct blob *blob;       /* the job's reference; NULL: none */
    struct reading *reading; /* valid after ERR_OK; NULL: none, or taken */
    char name[STORE_NAME_MAX + 1]; /* the newest file name; "": none */
};
job_fn blob_open_run, blob_open_release;

/* [any] Does the store have all bytes of these ranges? */
bool blob_holds_ranges(const struct blob *b, const struct byte_ranges *r);

/* [loop] Returns the error with which the transfer has failed, or ERR_OK. */
ERR_RESULT enum err reading_error(const struct reading *r);

/* [any] End the reading; the transfer goes on. No wait may be under way. May be
 * NULL. */
void reading_close(struct reading *r);

/* Why a response ends after its wait for bytes has failed with `e`; for the log. */
const char *reading_describe(enum err e);
