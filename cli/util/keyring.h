/* Reads a file of OpenPGP public keys for --keyring.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "base/err.h"

/* `*out` is a JSON string with the binary keys in base64. ASCII armor is removed, because gpgv does
 * not read it.
 *   ERR_INVALID  the file is unreadable or too large, or does not begin with a public key
 *   ERR_NOMEM */
ERR_RESULT enum err keyring_read(const char *path, json_t **out,
                                 struct errmsg *em);
