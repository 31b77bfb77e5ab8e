/* The errors of nodes up to 0.3.0. If the node lacks the feature, legacy_explain_*() says so in `em`
 * and returns ERR_UNSUPPORTED. Otherwise it returns `e`.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* `e` is the result of an import. Version 0.3.0 takes an OCI reference for an invalid URL. */
ERR_RESULT enum err legacy_explain_import(const char *url, enum err e,
                                          struct errmsg *em);

/* `e` is the result of a request to /overlays. */
ERR_RESULT enum err legacy_explain_overlays(const struct cli *c, enum err e,
                                            struct errmsg *em);

/* Returns ERR_REFUSED if the node that sent `image` does not track the use of images. */
ERR_RESULT enum err legacy_check_usage(const json_t *image, struct errmsg *em);
