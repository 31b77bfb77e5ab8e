/* links: firn_images */
/* The backing file name of an overlay. It yields only valid names and versions. */
#include <stdlib.h>
#include <string.h>

#include "images/overlay_header.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    char *backing = len > 0 ? strndup((const char *)bytes, len) : NULL;
    struct overlay_header h = {0};

    overlay_header_parse(backing != NULL ? backing : "", &h);
    free(backing);
    if ((*h.name != '\0' && !image_name_is_valid(h.name)) ||
        (*h.version != '\0' && !image_name_is_valid(h.version)))
        abort();
    return 0;
}
