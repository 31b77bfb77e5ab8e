/* Completes a spool from its origin, and verifies it. A dropped connection is resumed.
 *
 * Thread: any that may block. The callbacks run in the calling thread. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "server/origin/checksum.h"
#include "server/origin/gpgv.h"
#include "server/origin/host_rule.h"
#include "server/origin/spool.h"

struct origin_request;
struct url;

/* Runs a request, with the errors of request_run(). */
typedef enum err request_send_fn(void *arg, struct origin_request *r,
                                 struct errmsg *em);

struct download_config {
    const struct url *url;
    const struct host_policy *policy;
    const atomic_bool *must_stop;
    const char *headers;   /* as in struct origin_config; may be NULL */
    request_send_fn *send; /* replaces request_run(); may be NULL */
    void *send_arg;

    struct slice keyring; /* only for download_checksum(); may be empty */

    /* Only for download_run(): */
    struct spool *spool;
    struct checksum expected; /* may be none */
    const char
        *if_none_match; /* the `etag` of an earlier result; may be NULL */
    uint64_t max_bytes;
    /* Runs after `len` bytes have arrived and the spool has grown by those that are new. It
     * may wait, to limit the speed. An error ends the download, and is returned. */
    enum err (*on_received)(void *arg, size_t len, const struct addr *from);
    void *arg;
    atomic_bool *is_writing; /* true while received bytes go into the spool */
};

/* In a result, this and a url_resource_id() follow the ETag of a redirect's target. An ETag
 * itself contains no space. */
#define ETAG_RESOURCE_MARK " @"

struct download_result {
    struct checksum checksum; /* of the file */
    /* The spool has one layer of compression that is not part of the file. */
    bool is_coded;
    bool
        is_unconfirmed; /* neither a length nor a checksum shows that the file is complete */
    /* Also set after an error: the URL has worked, and its signature has probably expired. */
    bool has_expired;
    char etag[SPOOL_HEADER_SIZE]; /* as in struct origin_result */
};

/* Errors are those of origin_done_fn. */
ERR_RESULT enum err download_run(const struct download_config *cfg,
                                 struct download_result *out,
                                 struct errmsg *em);

/* Read a small file into `text`, whose maximum limits the download, and decompress it. Errors as
 * above; after ERR_TOO_LARGE, `em` may be empty. */
ERR_RESULT enum err download_text(const struct download_config *cfg,
                                  const struct url *url, struct buf *text,
                                  struct errmsg *em);

/* Read a sums file, and find the checksum of `cfg->url` in it. With a keyring, the file must be
 * signed, and `signer` receives the fingerprint of the key. Errors as above. */
ERR_RESULT enum err download_checksum(const struct download_config *cfg,
                                      const struct url *sums,
                                      struct checksum *out,
                                      char signer[static GPGV_FINGERPRINT_SIZE],
                                      struct errmsg *em);
