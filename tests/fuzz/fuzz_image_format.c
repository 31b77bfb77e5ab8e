/* links: firn_images */
/* A file that somebody calls a disk image. Its format is read within the file, and a reason
 * comes with every refusal. The work is bounded by the size of the file. */
#include <stdlib.h>
#include <string.h>

#include "images/image_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

struct image_input {
    const uint8_t *bytes;
    size_t len;
    size_t budget; /* bytes that may still be read */
};

static enum err read_input(void *arg, uint64_t at, void *out, size_t len)
{
    struct image_input *in = arg;

    if (at > in->len || len > in->len - at || len > in->budget)
        abort();
    in->budget -= len;
    memcpy(out, in->bytes + at, len);
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct image_input in = {bytes, len, 8 * len};
    struct image_format_info f;
    struct errmsg em = {0};
    enum err e = image_format_read(read_input, &in, len, &f, &em);

    if (e == ERR_OK
            ? f.format >= IMAGE_FORMAT_COUNT || f.virtual_size > INT64_MAX
            : e != ERR_INVALID || em.text[0] == '\0')
        abort();
    if (f.is_vhd &&
        image_format_read_vhd(read_input, &in, len, &f.virtual_size, &em) !=
            ERR_OK &&
        em.text[0] == '\0')
        abort();
    return 0;
}
