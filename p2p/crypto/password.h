/* Passwords of people, kept as salted hashes that are slow to make.
 *
 * Thread: any. Both take some 50 ms and 32 MiB of memory: not for the loop. */
#pragma once

#include "base/err.h"

#define PASSWORD_HASH_SIZE                                                     \
    128                /* Argon2id in its usual text form, with the NUL */
#define PASSWORD_MIN 8 /* bytes */
#define PASSWORD_MAX 256

/* ERR_NOMEM */
ERR_RESULT enum err password_hash(const char *password,
                                  char out[static PASSWORD_HASH_SIZE]);

/* ERR_OK: it is the password of this hash.
 *   ERR_AUTH   it is not, or the hash is malformed
 *   ERR_NOMEM, ERR_INTERNAL  it could not be checked */
ERR_RESULT enum err password_check(const char *password, const char *hash);
