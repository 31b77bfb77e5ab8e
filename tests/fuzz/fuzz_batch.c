/* links: firn_formats */
/* The input is the body of a request or response of /blob-batch. A body that is
 * accepted is within the limits, and its items encode to the same bytes. */
#include <stdlib.h>
#include <string.h>

#include "formats/batch.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct batch_item items[8];
    struct buf again;
    size_t n;

    if (batch_parse(bytes, len, items, 8, &n) != ERR_OK)
        return 0;
    buf_init(&again, len);
    for (size_t i = 0; i < n; i++) {
        if (batch_add_head(&again, items[i].kind, items[i].size) != ERR_OK)
            abort();
        if (items[i].kind == BATCH_CONTENT &&
            (items[i].size > BATCH_BLOB_MAX ||
             buf_add(&again, items[i].bytes, (size_t)items[i].size) != ERR_OK))
            abort();
    }
    if (again.len != len || (len > 0 && memcmp(again.ptr, bytes, len) != 0))
        abort();
    buf_clear(&again);
    return 0;
}
