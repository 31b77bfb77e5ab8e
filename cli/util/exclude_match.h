/* The matcher of --exclude and of both kinds of list: how one rule relates to one path. Only
 * exclude.c uses it.
 *
 * Thread: main. */
#pragma once

#include "cli/util/exclude.h"

enum exclude_match {
    MATCH_NONE,
    /* The rule seems to mean the path, but is not applied, because it can have another meaning. */
    MATCH_MISSED_BROADLY, /* it matches only by `**` above the source, or would match any name */
    MATCH_MISSED,
    /* The rule is applied. */
    MATCH_FULL_PATH, /* it names the top folder by a wildcard or a link */
    MATCH_DIRECT
};

/* `top` caches the full paths between calls; with NULL, the result is MATCH_NONE or MATCH_DIRECT.
 * May set `needs_parents` in the rule. */
enum exclude_match exclude_match_rule(struct exclude_rule *r,
                                      const struct exclude_path *p,
                                      struct exclude_top *top);

/* The full path that a rule has just missed. The caller frees it. NULL without memory. */
char *exclude_full_path(const struct exclude_path *p, struct exclude_top *top);

/* Does the pattern begin with the name of the top folder, with or without a slash before it? */
bool exclude_begins_with_top(const char *pattern, struct slice top);
