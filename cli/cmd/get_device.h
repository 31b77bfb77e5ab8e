/* The part of `firn get` that writes the disk of an image to a block device.
 *
 * Thread: main. */
#pragma once

#include "base/err.h"

struct cli;
struct get_file;
struct get_source;
struct opts;

/* Like get_single(), for an image and the block device `to`. The caller prints the result. If the
 * command fails after it has changed the device, it prints an additional error. */
ERR_RESULT enum err get_device(struct cli *c, const struct opts *o,
                               const struct get_source *src,
                               const struct get_file *file, const char *to,
                               struct errmsg *em);
