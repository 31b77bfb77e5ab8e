/* Converts between struct follow_content and a record of follow_target.h, which has these fields for it:
 *
 *     trial          `settle_s`, `previous`, and the `fallback` if there is one
 *     returned_from  the number of the blamed revision
 *     blame          its `hash`, `attempt` and `reason`; `proven` once that is decided
 *     returns
 *
 * Records of 0.5.0 lack `previous`, `blame` and `returns`; earlier ones have none of the fields.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "cli/cmd/configs/follow_core.h"

/* In these three, `record` may be NULL. The results are borrowed from it. */
struct follow_content record_content(const json_t *record);
json_t *record_fallback(const json_t *record); /* NULL: none */
const char *record_reason(const json_t *record);

/* Returns a new `fallback` that describes the content of `record`, or NULL if out of memory. */
json_t *record_as_fallback(const json_t *record);

/* `fallback` and `reason` are used only if `c` has a fallback or a blame. ERR_NOMEM */
ERR_RESULT enum err record_update(json_t *record,
                                  const struct follow_content *c,
                                  json_t *fallback, const char *reason);
