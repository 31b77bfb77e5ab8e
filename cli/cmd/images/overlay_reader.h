/* Reads what a VM has written to its qcow2 overlay, with the installed qemu-img.
 *
 * The overlay is untrusted. qemu-img gets it as a descriptor, with the backing file switched off,
 * and never gets an overlay that names a data file. It therefore opens no other file.
 *
 * Thread: main. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/err.h"

#define OVERLAY_BACKING_SIZE 1024

enum extent_kind { EXTENT_UNCHANGED, EXTENT_ZEROS, EXTENT_DATA };

/* A range of the disk that the guest sees. */
struct disk_extent {
    enum extent_kind kind;
    uint64_t offset, len;
    uint64_t data_at; /* of EXTENT_DATA: the offset in `data_fd` */
};

struct overlay_reader {
    int fd;
    struct stat opened;
    uint64_t disk_bytes;
    /* From the header, and untrusted; "" if absent. */
    char backing[OVERLAY_BACKING_SIZE], backing_format[16];

    /* Set by overlay_reader_map(). The extents ascend, and cover the disk. */
    struct disk_extent *extents;
    size_t extents_len, extents_cap;
    int data_fd; /* `fd`, or a temporary file if the overlay has compressed clusters */
};

/* Open an overlay, and lock it so that qemu cannot write to it. The caller closes `r`, also after
 * an error. Errors are those of open(), and:
 *   ERR_CONFLICT     a VM or another program has the overlay open for writing
 *   ERR_PARSE        the file is not qcow2, or is damaged or encrypted, or has a data file
 *   ERR_UNSUPPORTED  qemu-img is missing
 *   ERR_CANCELLED    interrupt_seen() */
ERR_RESULT enum err overlay_reader_open(struct overlay_reader *r,
                                        const char *file, struct errmsg *em);
void overlay_reader_close(struct overlay_reader *r);

/* Find the extents. Errors are those of overlay_reader_open() and infile_open_scratch(). */
ERR_RESULT enum err overlay_reader_map(struct overlay_reader *r,
                                       struct errmsg *em);

/* Returns ERR_CONFLICT if a program that ignores the lock has written to the overlay. */
ERR_RESULT enum err
overlay_reader_check_unchanged(const struct overlay_reader *r,
                               struct errmsg *em);
