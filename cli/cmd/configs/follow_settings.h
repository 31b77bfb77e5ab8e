/* Reads trust.publishers from the places where firnd on this host finds it, without asking firnd.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>

#include "base/err.h"

/* Read FIRN_TRUST_PUBLISHERS, or else the first of ~/.config/firn/firn.yaml and /etc/firn/firn.yaml
 * that has the setting. `*out` is an array of unchecked entries, which the caller releases. It is
 * empty if the files lack the setting, and NULL if there is no file or one cannot be read.
 *   ERR_PARSE  firnd would refuse a variable, a setting or the syntax of a file that may name a key
 *   ERR_NOMEM */
ERR_RESULT enum err settings_read_publishers(json_t **out, struct errmsg *em);
