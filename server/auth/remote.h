/* The address that `firn remote enable` has opened, in the file "remote" of the data directory.
 *
 * The address is not a setting, because the service may not write its configuration file.
 *
 * Thread: any that may block. */
#pragma once

#include "base/addr.h"
#include "base/err.h"

/* ERR_NOT_FOUND: remote access is disabled. Other errors as for statefile_read(). */
ERR_RESULT enum err remote_load(const char *data_dir, struct addr *out,
                                struct errmsg *em);

/* Store the address; NULL disables remote access. ERR_IO, ERR_NO_SPACE, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err remote_save(const char *data_dir, const struct addr *at);

/* List the addresses at which other machines reach `listen`: for a wildcard, those of the machine's
 * interfaces. Returns their number. */
#define REMOTE_ADDRS_MAX 16
size_t remote_expand(const struct addr *listen,
                     struct addr out[static REMOTE_ADDRS_MAX]);
