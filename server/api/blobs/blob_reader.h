/* The bytes of a response about a blob, made of texts and pieces of the blob.
 *
 * Bytes of the blob that were not yet hashed in this process are hashed before
 * they are handed out. If they are damaged, the response breaks off, so that no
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

struct api;

/* A pull that an http thread reads from. */
struct reading;

/* Source of the bytes that are not held yet. If all are held, `reading` is NULL. */
struct blob_feed {
    struct api *api;
    struct reading *reading; /* taken over, whatever the result */
};

/* All of it, or one range: by sendfile() where every byte was checked. NULL:
 * out of memory. Takes its own reference of the blob. */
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

/* Begin a pull: a transfer is joined or started. Answered when the size is proven,
 * or the blob is complete. Errors as of pull.h. */
struct blob_pull_job {
    struct http_job job;
    struct hash hash;
    uint64_t begin;   /* the first byte that will be read, as far as known */
    uint64_t end;     /* of what will be read; 0: that of the blob */
    uint64_t wait_ms; /* for this, and for the bytes later */
    bool has_base;
    struct hash base; /* to copy from, as transfer_request.base */
    bool is_patient;  /* see pull.h */
    /* ---- */
    bool is_off;             /* ERR_UNREACHABLE because p2p is off */
    struct blob *blob;       /* the job's reference */
    struct reading *reading; /* the job's, until it is taken */
};
job_fn blob_pull_run, blob_pull_release;

/* Wait until the byte `at` is held. */
struct blob_wait_job {
    struct http_job job;
    struct reading *reading; /* borrowed */
    uint64_t at;
};
job_fn blob_wait_run;

/* [any] End the reading; the transfer goes on. No wait may be under way. May be
 * NULL. */
void reading_close(struct reading *r);
