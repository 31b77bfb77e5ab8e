/* Bytes as hexadecimal text.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>

#include "base/err.h"

/* Write 2 * `len` lower-case digits and a NUL. Returns the number of digits. */
size_t hex_format(const void *bytes, size_t len, char *out);

/* Decode exactly `digits` digits of either case into `digits` / 2 bytes.
 *   ERR_PARSE  `digits` is odd, or a character is not a digit; `out` may have been written */
ERR_RESULT enum err hex_parse(const char *text, size_t digits, void *out);
