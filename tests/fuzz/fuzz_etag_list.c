/* links: firn_server_api */
/* The values of If-Match and If-None-Match: a strong match is also a weak match, and an
 * ETag that is appended to a valid list is found. A list stays valid without the endings
 * that proxies add. */
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/http/condition.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *list = strndup((const char *)data, len), *longer;
    bool is_valid;

    if (list == NULL)
        return 0;
    if (etag_list_has(list, "\"1\"", false) &&
        !etag_list_has(list, "\"1\"", true))
        abort();
    if (etag_list_is_valid(list) && *list != '*' &&
        asprintf(&longer, "%s, \"last\"", list) >= 0) {
        if (!etag_list_has(longer, "\"last\"", false))
            abort();
        free(longer);
    }
    is_valid = etag_list_is_valid(list);
    etag_list_strip_codings(list);
    if (is_valid && !etag_list_is_valid(list))
        abort();
    free(list);
    return 0;
}
