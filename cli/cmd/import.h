/* Imports from a URL, for `firn add` and `firn images add`.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "cli/client/api.h"

/* The rows that both commands have in their tables of options, after that of --checksum. */
/* clang-format off */
#define IMPORT_OPTIONS                                                         \
    {"keyring", 0, "FILE", OPT_FILES,                                          \
     "OpenPGP keys that must have signed the sums file"},                      \
    {"header", 0, "HEADER", OPT_NOTHING,                                       \
     "for a URL: 'NAME: VALUE' or @FILE; can be repeated"},                    \
    {"unpack", 0, NULL, OPT_NOTHING,                                           \
     "decompress; for an image, also extract the disk"},                       \
    {"member", 0, "PATH", OPT_NOTHING, "extract this file from an archive"},   \
    {"convert", 0, "FORMAT", OPT_NOTHING,                                      \
     "convert a disk to raw, using qemu-img"},                                 \
    {"detach", 'd', NULL, OPT_NOTHING,                                         \
     "start the import of a URL, print its id and exit"},                      \
    {"priority", 0, "LEVEL", OPT_NOTHING,                                      \
     "for a URL: low, normal, high or critical"},                              \
    {"max-rate", 0, "RATE", OPT_NOTHING,                                       \
     "speed limit for a URL, such as 10MB/s"}
/* clang-format on */

/* Does this argument begin with a scheme and "://", and name no local file? */
bool import_is_url(const char *arg);

#define IMPORT_URL_SIZE 1024 /* bytes for a redacted URL */

/* Returns ERR_INVALID if an option that needs a URL is given for a file. */
ERR_RESULT enum err import_refuse_options(const struct opts *o,
                                          struct errmsg *em);

/* Start an import at the route `path` and, unless --detach is given, follow it to its end.
 * `body` has the fields that IMPORT_OPTIONS do not cover; it is taken over, and NULL means
 * that an argument is not UTF-8. The caller releases `*transfer`. Errors are those of
 * api_call(), follow_transfer() and transfer_result(). */
ERR_RESULT enum err import_run(struct cli *c, const struct opts *o,
                               const char *path, const char *url, json_t *body,
                               json_t **transfer, struct errmsg *em);

/* Print the field `note` of a transfer's `import` or of an image's `origin`, which may be NULL. */
void import_print_note(const struct cli *c, const json_t *import);

/* Print the result of --detach. */
ERR_RESULT enum err import_print_started(const struct cli *c,
                                         const json_t *transfer);
