/* Names of images, their versions, and the order of versions.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define IMAGE_NAME_MAX 100 /* bytes of a name, a version or a channel */
#define IMAGE_NAME_SIZE (IMAGE_NAME_MAX + 1)

/* The alias for the newest version. */
#define IMAGE_LATEST "latest"

/* The rule that image_name_is_valid() checks, for error messages. */
#define IMAGE_NAME_RULE                                                        \
    "a name must have 1 to 100 of the characters a-z A-Z 0-9 . _ - + ~ and "   \
    "begin with a letter or digit"
bool image_name_is_valid(const char *text);

/* Compare versions in natural order: 1.9 before 1.10, 2.0-rc1 before 2.0, 2.0 before
 * 2.0-1. The result is negative if `a` comes first, and 0 only for equal strings. */
int image_version_compare(const char *a, const char *b);
/* Is this a prerelease, such as "2.0-rc1" or "1.0~beta"? */
bool image_version_is_prerelease(const char *version);

/* Split "debian:12" into "debian" and "12", and "debian" into "debian" and "latest".
 * The parts are not validated. Returns false if a part is empty or longer than
 * IMAGE_NAME_MAX. */
bool image_name_split(const char *text, char name[static IMAGE_NAME_SIZE],
                      char version[static IMAGE_NAME_SIZE]);
