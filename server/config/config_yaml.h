/* Reads a part of a settings file, for a program that may be older than the file.
 *
 * Thread: any. */
#pragma once

#include "server/config/config.h"

/* `name` need not be a known setting. The items of a list are joined by commas. */
typedef bool config_filter_fn(const char *name, const char *value);

/* As config_read_yaml(), but the settings that `wants` rejects are neither checked nor stored.
 * NULL accepts all. */
ERR_RESULT enum err config_read_yaml_part(struct config *c, const char *name,
                                          const char *text, size_t len,
                                          config_filter_fn *wants,
                                          struct errmsg *em);
