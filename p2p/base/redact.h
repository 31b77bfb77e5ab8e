/* Removes credentials from a string that goes into a log, a report or an error message.
 *
 * These parts are replaced by "***":
 *
 *     https://USER:PASSWORD@host    the user information of a URL
 *     ?access_token=VALUE           a query parameter that is named like a credential
 *     /api/v1/services/S/call?QUERY the whole query of a service call
 *     firn_VALUE                    a token
 *     joinVALUE, docVALUE           the code of an invitation, the ticket of a document
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>

/* Changes `text` in place. `size` is that of its buffer; a result that does not fit
 * loses its end. A result is at most twice as long as the string. */
void redact(char *text, size_t size);

/* Like redact(), but only for the user information of URLs. For output that must show a token
 * or a ticket. */
void redact_logins(char *text, size_t size);

/* The length of "USER:PASSWORD@" within the first `len` bytes of the string `start`, which
 * follows the "://" of a URL; 0 if there is none. */
size_t redact_login_len(const char *start, size_t len);
