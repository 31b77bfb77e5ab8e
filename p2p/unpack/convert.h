/* Converts an untrusted disk image to raw with the installed qemu-img.
 *
 * qemu-img runs only on a file that images/image_format.h has accepted, and is told the format,
 * so it opens no other file. It has a memory limit, and dies with the calling thread.
 *
 * Thread: any that may block. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct convert_config {
    int in;             /* a regular file */
    int out;            /* an empty regular file, which becomes sparse */
    uint64_t max_bytes; /* of the raw image */
    /* Runs ten times a second. An error ends the conversion, and is returned. */
    enum err (*poll)(void *arg);
    void *arg;
};

/* ERR_UNSUPPORTED: qemu-img is not in PATH; `em` says what to install. */
ERR_RESULT enum err convert_check_installed(struct errmsg *em);

/* `*from` is the name of the input's format. It is NULL if the input is raw already; `out` is
 * then unchanged.
 *   ERR_INVALID      the image is damaged, refers to other files, or has another format
 *   ERR_TOO_LARGE    its disk exceeds `max_bytes`
 *   ERR_UNSUPPORTED  as above
 *   ERR_NO_SPACE, ERR_IO, ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err convert_to_raw(const struct convert_config *cfg,
                                   const char **from, struct errmsg *em);
