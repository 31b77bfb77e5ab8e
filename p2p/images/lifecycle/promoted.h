/* The earlier contents of a channel. catalogue.h declares the look-ups of its current content.
 *
 * Thread: the loop. */
#pragma once

#include "images/channel_history.h"

#define PROMOTED_EARLIER_MAX CHANNEL_HISTORY_MAX

struct catalogue;

/* Write the contents that were promoted, the newest first, and return their number. A history is
 * unsigned, so a protected name yields only the latest earlier content that this process served. */
size_t promoted_list_earlier(const struct catalogue *c, const char *name,
                             const char *channel,
                             struct hash out[static PROMOTED_EARLIER_MAX]);
