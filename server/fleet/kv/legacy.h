/* A node of 0.2.0 reads fewer forms of a shared setting than later nodes do.
 *
 * Thread: any. */
#pragma once

#include "server/fleet/kv/shared_settings.h"

/* Does version 0.2.0 read `text` as this size or duration? `text` is valid. */
bool legacy_reads_value(const struct setting *s, const char *text);
