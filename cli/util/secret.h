/* Tokens, codes and tickets from standard input or from a file. Other users of the host
 * can read the arguments of a process.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

#define SECRET_SIZE 8192

/* Reads the file `path`, or standard input if `path` is "-". White space is
 * removed. `what` names the secret in the prompt and in messages, as "token".
 *   ERR_INVALID  the input is unreadable, empty or too long
 *   ERR_CANCELLED */
ERR_RESULT enum err secret_from_file(const char *path, const char *what,
                                     char out[static SECRET_SIZE],
                                     struct errmsg *em);

/* Copies `arg` without white space; "-" reads standard input as above. */
ERR_RESULT enum err secret_from_arg(const char *arg, const char *what,
                                    char out[static SECRET_SIZE],
                                    struct errmsg *em);

/* Reads `path` or, if that is NULL, `arg` as above, and also removes comments. */
ERR_RESULT enum err secret_read_invitation(const char *path, const char *arg,
                                           char out[static SECRET_SIZE],
                                           struct errmsg *em);

#define PASSWORD_SIZE                                                          \
    1028 /* 1023 bytes, as in minisign; a byte order mark, CR and NUL */

/* Reads a line of standard input. A terminal shows `prompt`, and does not echo. The errors are
 * those of secret_from_file(). */
ERR_RESULT enum err secret_read_password(const char *prompt,
                                         char out[static PASSWORD_SIZE],
                                         struct errmsg *em);

/* The same, but the password may be empty. `*had_mark` says whether a byte order mark was removed. */
ERR_RESULT enum err secret_read_line(const char *prompt,
                                     char out[static PASSWORD_SIZE],
                                     bool *had_mark, struct errmsg *em);

/* Put the removed mark back, for a second attempt. minisign makes it a part of the password. */
void secret_restore_mark(char password[static PASSWORD_SIZE]);

/* Explain in `em` that a password is missing. Returns ERR_INVALID. */
ERR_RESULT enum err secret_refuse_empty(struct errmsg *em);
