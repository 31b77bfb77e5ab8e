/* Name rules, which give a token or user a scope for certain names only.
 *
 *     images:write=ci-*,configs:follow=nginx,docs:read=ci/jobs/7
 *
 * A pattern is a name, or a prefix followed by "*". The rules of docs:read and docs:write apply to
 * consistent keys. Each rule also allows reading its names.
 *
 * Rules only add rights, and their scopes are never among the scopes of their holder. Code that
 * knows no rules therefore refuses what only a rule allows.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

#define RULES_SIZE 512

/* A zeroed struct has no rules. Only the functions below may write `text`. */
struct rules {
    char text[RULES_SIZE]; /* valid rules, separated by commas */
};

static inline bool rules_any(const struct rules *r)
{
    return r->text[0] != '\0';
}

/* Append one rule. On failure `r` is unchanged, and `em` says why.
 *   ERR_INVALID    the rule is malformed
 *   ERR_TOO_LARGE  the rules would exceed RULES_SIZE */
ERR_RESULT enum err rules_add(struct rules *r, struct slice rule,
                              struct errmsg *em);

/* Read the `text` of a struct rules. Errors as for rules_add(); `out` is then unchanged. */
ERR_RESULT enum err rules_parse(const char *text, struct rules *out);

/* Iterate over the rules. `*it` is 0 at first. Returns false after the last rule. */
bool rules_next(const struct rules *r, size_t *it, struct slice *out);

/* In the following functions, a scope is an enum scope. */

/* The scopes that the rules give for at least one name. */
unsigned rules_scopes(const struct rules *r);

/* Does a rule give `scope` for `name`? */
bool rules_allow(const struct rules *r, unsigned scope, struct slice name);

/* Does a rule give `scope` for every name that begins with `prefix`? */
bool rules_allow_prefix(const struct rules *r, unsigned scope,
                        struct slice prefix);

/* Returns ERR_CONFLICT if `scopes` already reach all names of a rule, which would then suggest a
 * limit that does not exist. `em` names the rule and the scope. */
ERR_RESULT enum err rules_check_effect(const struct rules *r, unsigned scopes,
                                       struct errmsg *em);
