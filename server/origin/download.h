/* Completes a spool from its origin, and verifies it. A dropped connection is resumed.
 *
 * Thread: any that may block. The callbacks run in the calling thread. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "server/origin/checksum.h"
#include "server/origin/host_rule.h"

struct spool;
struct url;

struct download_config {
    const struct url *url;
    const struct host_policy *policy;
    const atomic_bool *must_stop;

    /* Only for download_run(): */
    struct spool *spool;
    struct checksum expected;  /* may be none */
    const char *if_none_match; /* may be NULL */
    uint64_t max_bytes;
    /* Runs after `len` bytes have arrived and the spool has grown by those that are new. It
     * may wait, to limit the speed. An error ends the download, and is returned. */
    enum err (*on_received)(void *arg, size_t len, const struct addr *from);
    void *arg;
    atomic_bool *is_writing; /* true while received bytes go into the spool */
};

/* `*out` is the checksum of the spool. Errors are those of origin_done_fn. */
ERR_RESULT enum err download_run(const struct download_config *cfg,
                                 struct checksum *out, struct errmsg *em);

/* Read a sums file, and find the checksum of `cfg->url` in it. Errors as above. */
ERR_RESULT enum err download_checksum(const struct download_config *cfg,
                                      const struct url *sums,
                                      struct checksum *out, struct errmsg *em);
