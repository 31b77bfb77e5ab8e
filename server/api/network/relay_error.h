/* The part of a dial's error that an iroh relay has caused. Transfers and peers store only the text
 * of an error, so that part is extracted from the text.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>

#include "base/err.h"

struct call;

/* The field `relay_error`, as a new reference. NULL: no relay has failed or was refused. */
json_t *json_relay_error(const char *dial_error);

/* As reply_err() for SUBJECT_PEER, with that field. */
void reply_dial_err(struct call *c, enum err e, const struct errmsg *em);
