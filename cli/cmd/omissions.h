/* Printing the lists of files that `firn backup` and `firn restore` report.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "store/backup.h"

/* {"count": N, "names": [...]}, or NULL without memory. The caller releases the result. */
json_t *omissions_json(const struct backup_omissions *o);

/* "a, b and 3 more" */
struct errmsg omissions_text(const struct backup_omissions *o);
