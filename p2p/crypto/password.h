/* User passwords, stored as slow salted hashes.
 *
 * Thread: any but the loop, because each call takes about 50 ms and 32 MiB. */
#pragma once

#include "base/err.h"

#define PASSWORD_HASH_SIZE                                                     \
    128                /* Argon2id in its usual text form, with the NUL */
#define PASSWORD_MIN 8 /* bytes */
#define PASSWORD_MAX 256

/* ERR_NOMEM */
ERR_RESULT enum err password_hash(const char *password,
                                  char out[static PASSWORD_HASH_SIZE]);

/* ERR_OK: the password matches the hash.
 *   ERR_AUTH   it does not match, or the hash is malformed
 *   ERR_NOMEM, ERR_INTERNAL  it could not be checked */
ERR_RESULT enum err password_check(const char *password, const char *hash);
