/* Keys that have been replaced. A pattern of trust.publishers with the prefix "retired:" protects its
 * names, but lets the key sign nothing. The key only vouches for the history of those names, so that
 * its successor can sign a rollback.
 *
 * Thread: any; no state. */
#pragma once

#include "trust/publishers.h"

#define RETIRED_PREFIX "retired:"

/* The entry of `list` whose key is retired for the statement's name and has signed it, or NULL. The
 * result must never make a statement current. */
const struct publisher *retired_find_signer(const struct publishers *list,
                                            const struct statement *s,
                                            const char *signature);
