/* Members up to 0.4.0 know no stages, and hold no replica of a staged revision.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

struct daemon;

/* Does a full member run such a version? */
bool legacy_has_member_without_stages(const struct daemon *d);
