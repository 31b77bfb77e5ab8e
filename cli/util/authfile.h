/* Reads a registry's credentials from the file of `docker login` or `podman login`.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "base/err.h"

/* `*out` is a JSON string with the value of an Authorization header for the OCI `reference`.
 * No credential helper is run, and no message repeats the content of the file.
 *   ERR_INVALID  the file is unreadable or invalid, or has no password for the registry
 *   ERR_NOMEM */
ERR_RESULT enum err authfile_read(const char *path, const char *reference,
                                  json_t **out, struct errmsg *em);
