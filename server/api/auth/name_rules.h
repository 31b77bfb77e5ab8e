/* Which requests a name rule (server/auth/rules.h) can allow.
 *
 * Thread: any, unless a function says otherwise. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/http/call.h"

struct json_in;

/* Returns the scope of the call's route if the caller's rules admit the call; otherwise 0. */
unsigned call_scope_by_rule(const struct call *c);

/* caller_may_name() for a consistent key, or for all keys with a prefix. No rule applies to the
 * node's own keys, which hold channels, configurations and settings. */
bool caller_may_key(const struct caller *who, enum scope scope,
                    struct slice key, bool is_prefix);

/* [http] Reply with status 403 that the caller lacks `scope` for `name`, and name its rules. */
void reply_outside_rules(struct call *c, enum scope scope, const char *name);

/* [http] reply_outside_rules() for a name that is not in the path, and that the audit log needs. */
void call_refuse_name(struct call *c, enum scope scope, struct slice name);

/* [http] Like caller_may_name(), but replies before it returns false. */
bool call_check_name(struct call *c, enum scope scope, const char *name);

/* The rules as an array of strings. */
json_t *json_rules(const struct rules *r);

/* Replace `out` by the field "rules". Returns false if the field is absent. Refuses a rule that
 * is malformed or can allow no name. */
bool json_in_rules(struct json_in *in, struct rules *out);

/* Refuse the field "rules" unless rules_check_effect() accepts the rules beside `scopes`. */
void json_in_check_rules(struct json_in *in, const struct rules *r,
                         unsigned scopes);
