/* The file "cluster" in the data directory:
 *
 *     firn-cluster LEVEL     the feature level of the list; a higher one than FEATURE_LEVEL is refused
 *     name NAME
 *     secret SECRET
 *     founder ID
 *     login required         optional; closes a new member until it has saved "cluster-access"
 *     record BASE64          a member record, whose signature is verified at each start; only read
 *     verified CHECK BASE64  a record with a checksum instead
 *     accepted CHECK BASE64  the same for a checkpoint that is in effect
 *
 * A small file is replaced atomically. New records are appended to a large file, and an incomplete
 * last line, which a crash may leave there, is ignored.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "peers/membership/join.h"

/* The state of the file after the latest save. All fields are private. If the struct is zeroed,
 * the next save replaces the file. */
struct cluster_file {
    size_t size, lines, accepted;
    uint32_t level;
    uint64_t serial;
};

/* Read the file into the zeroed `out`. The caller frees out->members, also after a failure.
 * ERR_NOT_FOUND, ERR_CORRUPT, ERR_NEWER, ERR_PROTO, ERR_IO, ERR_NOMEM */
ERR_RESULT enum err cluster_file_load(struct cluster_file *f,
                                      const char *data_dir,
                                      struct join_cluster *out,
                                      struct errmsg *em);
/* The records are on disk when this function returns. Zero `f` first if `c` is not the cluster of
 * the previous call. A failure is logged. ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err cluster_file_save(struct cluster_file *f,
                                      const char *data_dir,
                                      const struct join_cluster *c);
/* Succeeds if there is no file. ERR_IO */
ERR_RESULT enum err cluster_file_delete(const char *data_dir);
