/* links: firn_server_origin */
/* Sums files. An input is the path of a URL, a newline, and the file. A checksum that is
 * found occurs in the file, and survives formatting and parsing. */
#include <strings.h>

#include "fuzz.h"
#include "server/origin/checksum.h"

static bool contains(const char *text, size_t len, const char *digits)
{
    for (size_t at = 0, n = strlen(digits); at + n <= len; at++) {
        if (strncasecmp(text + at, digits, n) == 0)
            return true;
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const uint8_t *newline = len > 0 ? memchr(data, '\n', len) : NULL;
    char text[CHECKSUM_TEXT_SIZE], *path;
    struct checksum found, parsed;
    struct errmsg em = {0};
    const char *sums;

    if (newline == NULL)
        return 0;
    path = strndup((const char *)data, (size_t)(newline - data));
    REQUIRE(path != NULL);
    sums = (const char *)newline + 1;
    len -= (size_t)(newline + 1 - data);
    (void)!checksum_parse(path, &parsed, NULL);
    if (checksum_find(sums, len, path, &found, &em) == ERR_OK) {
        checksum_format(&found, text);
        REQUIRE(contains(sums, len, strchr(text, ':') + 1));
        REQUIRE_OK(checksum_parse(text, &parsed, NULL));
        REQUIRE(checksum_equal(&found, &parsed));
    } else {
        REQUIRE(*em.text != '\0');
    }
    free(path);
    return 0;
}
