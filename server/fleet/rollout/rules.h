/* This node's copy of the rules of rollouts (rule.h). It follows the local keys, so it stays
 * readable without a majority.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "server/fleet/rollout/rule.h"

/* Further keys are ignored. */
#define ROLLOUT_RULES_MAX 64

struct node_kv;
struct rollout_rules;

/* `kv` is borrowed. `changed` may run inside the call. ERR_NOMEM */
ERR_RESULT enum err rollout_rules_new(struct node_kv *kv,
                                      void (*changed)(void *arg), void *arg,
                                      struct rollout_rules **out);
/* Call this before node_kv_free(). `k` may be NULL. */
void rollout_rules_free(struct rollout_rules *k);

/* As kv_follow_is_current(). */
bool rollout_rules_are_current(const struct rollout_rules *k);
/* Does the copy have all changes up to this revision of the keys? */
bool rollout_rules_include(const struct rollout_rules *k, uint64_t revision);

/* The results are valid until the next event of the loop. The rules are in the order of their keys;
 * start with *it = 0. Both functions return NULL if there is no such rule. */
const struct rollout_rule *rollout_rules_next(const struct rollout_rules *k,
                                              size_t *it);
const struct rollout_rule *rollout_rules_find(const struct rollout_rules *k,
                                              const char *name,
                                              const char *channel);
