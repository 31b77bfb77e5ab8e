/* The options --unpack, --member and --convert for a local file.
 *
 * The client does the work, so any node can take the result. The result is a sparse file
 * without a name, in $TMPDIR or /var/tmp.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/client/infile.h"

struct opts;

/* Open an empty temporary file, which the caller closes. ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err infile_open_scratch(int *fd, struct errmsg *em);

/* Is one of these options given? */
bool infile_unpack_is_wanted(const struct opts *o);

/* Unless `f` is a regular file at its first byte, copy the rest to a temporary file, which `f` then
 * reads. Errors are those of infile_read(), ERR_NO_SPACE and ERR_IO. */
ERR_RESULT enum err infile_make_regular(const struct cli *c, struct infile *f,
                                        struct errmsg *em);

/* Open an empty temporary file, which the caller fills. The caller closes `f`, also after an error.
 * ERR_NO_SPACE, ERR_IO */
ERR_RESULT enum err infile_open_temp(struct infile *f, struct errmsg *em);

/* Convert a regular file as --convert does. Errors are those of infile_unpack(). */
ERR_RESULT enum err infile_convert(struct infile *f, struct errmsg *em);

/* Apply the options to a file that was just opened. If they change its content, `f` reads the
 * result afterwards, and its name is `name`: "disk.qcow2.xz" becomes "disk.qcow2", or
 * "disk.raw" after a conversion. The disk of an archive is extracted for an image, and with
 * --member or --convert. The caller closes `f`, also after an error.
 *   ERR_INVALID  an invalid option
 *   ERR_PARSE    a damaged stream, or an image that cannot be converted
 *   other errors of unpack_run(), extract_run(), convert_to_raw() and infile_read() */
ERR_RESULT enum err infile_unpack(const struct cli *c, const struct opts *o,
                                  bool is_image, struct infile *f,
                                  char name[static PATH_MAX],
                                  struct errmsg *em);
