/* Translates a line of a .gitignore file into a pattern of wildcard.h. gitignore(5) describes the
 * syntax. Only exclude_parse.c uses it.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>

#include "cli/util/wildcard.h"

struct git_rule {
    /* Begins with a slash if it is anchored to the folder. Escaping at most doubles a line. */
    char pattern[2 * WILDCARD_PATTERN_MAX + 2];
    bool is_negated;
    bool needs_folder;
};

/* `line` has no line ending, and at most WILDCARD_PATTERN_MAX bytes. Returns false if it can match
 * nothing: Git ignores comments and malformed patterns alike. */
bool git_rule_parse(const char *line, struct git_rule *out);
