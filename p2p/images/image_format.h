/* The format of a disk image, read from its bytes.
 *
 * Formats that name other files are refused: whoever starts the image would read those
 * files of the machine, and they would be missing on every other one. Truncated files are
 * refused too, because qemu reads zeros where their data are missing.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* X(NAME, text, what people call it) */
#define IMAGE_FORMATS(X)                                                       \
    X(RAW, "raw", "a raw image")                                               \
    X(QCOW2, "qcow2", "qcow2")                                                 \
    X(VMDK, "vmdk", "VMDK")                                                    \
    X(VHDX, "vhdx", "VHDX")                                                    \
    X(ISO, "iso", "an ISO 9660 image")

enum image_format {
#define IMAGE_FORMAT_ENUM(name, text, title) IMAGE_##name,
    IMAGE_FORMATS(IMAGE_FORMAT_ENUM)
#undef IMAGE_FORMAT_ENUM
        IMAGE_FORMAT_COUNT
};

/* "qcow2" */
const char *image_format_text(enum image_format f);
/* IMAGE_FORMAT_COUNT: it is none. */
enum image_format image_format_parse(const char *text);

struct image_format_facts {
    enum image_format format;
    uint64_t virtual_size; /* bytes of the disk that a guest sees */
    /* A raw file that must be unpacked before a VM can start from it: "ova", "tar",
     * "zip", "7z", "gzip", "bzip2", "xz" or "zstd". NULL: it is no archive. */
    const char *archive;
};

/* These first bytes of a file identify every format but ISO 9660. */
#define IMAGE_MAGIC_BYTES 512

/* Exactly `len` bytes from `at` on, which lie within the file. Any error ends the reading
 * of the format and is its result. */
typedef enum err image_read_fn(void *arg, uint64_t at, void *out, size_t len);

/* Read the headers and allocation tables of a file of `size` bytes. Everything that is no
 * other format is raw. The work is at most proportional to `size`.
 *   ERR_INVALID  it cannot be used alone, or is damaged; `em` has the reason */
ERR_RESULT enum err image_format_read(image_read_fn *read, void *arg,
                                      uint64_t size,
                                      struct image_format_facts *out,
                                      struct errmsg *em);
