/* Detects the format of a disk image from its bytes.
 *
 * An image that refers to other files is refused. A VM would read those files from its own host,
 * but other hosts would not have them. A truncated file is also refused, because qemu reads zeros
 * where data is missing.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* X(NAME, name in the API, name in messages) */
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

/* The name in the API, such as "qcow2". */
const char *image_format_text(enum image_format f);
/* Returns IMAGE_FORMAT_COUNT for an unknown name. */
enum image_format image_format_parse(const char *text);

struct image_format_info {
    enum image_format format;
    uint64_t virtual_size; /* bytes of the disk that a guest sees */
    /* Not NULL: the file is no disk, although `format` is IMAGE_RAW. The value is that of
     * image_archive_type(). */
    const char *archive;
    bool is_vhd; /* also valid after ERR_INVALID, which a VHD always causes */
};

/* This many bytes at the start of a file identify every format except ISO 9660. */
#define IMAGE_MAGIC_BYTES 512

/* The type of an archive ("ova", "tar", "zip", "7z", "cpio", "rar") or of compression ("gzip",
 * "bzip2", "xz", "zstd", "lz4", "lzip", "lzma", "lzop", "lrzip", "grzip", "compress"). NULL for
 * other files. `head` has at least IMAGE_MAGIC_BYTES bytes, or all of a shorter file. */
const char *image_archive_type(const void *head, size_t len);

/* Does a disk format other than raw begin here, whether or not it is supported? */
bool image_has_disk_magic(const void *head, size_t len);

/* Read exactly `len` bytes at offset `at`. The range is always within the file. If the callback
 * fails, image_format_read() stops and returns the callback's error. */
typedef enum err image_read_fn(void *arg, uint64_t at, void *out, size_t len);

/* Read the headers and allocation tables of a file of `size` bytes. A file that matches no
 * other format is raw. The running time is at most proportional to `size`.
 *   ERR_INVALID  the file is damaged or depends on other files; `em` has the reason */
ERR_RESULT enum err image_format_read(image_read_fn *read, void *arg,
                                      uint64_t size,
                                      struct image_format_info *out,
                                      struct errmsg *em);

/* The same without the allocation tables, for a file that was validated earlier. */
ERR_RESULT enum err image_format_read_headers(image_read_fn *read, void *arg,
                                              uint64_t size,
                                              struct image_format_info *out,
                                              struct errmsg *em);

/* Validate a VHD, which can only be converted. Errors are those of image_format_read(). */
ERR_RESULT enum err image_format_read_vhd(image_read_fn *read, void *arg,
                                          uint64_t size, uint64_t *virtual_size,
                                          struct errmsg *em);
