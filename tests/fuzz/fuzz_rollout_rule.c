/* links: firn_fleet_rollout */
/* The values of the keys of rollouts and labels: each parser gets the complete input. An accepted
 * value survives being written and read again. */
#include <string.h>

#include "fuzz.h"
#include "server/fleet/rollout/rule.h"
#include "server/node/labels.h"

static void try_rule(struct slice input)
{
    struct kv_entry entry = {.key = slice_of_string(ROLLOUT_KEY_PREFIX "a/b"),
                             .value = input};
    struct rollout_rule rule, again;
    struct buf text;

    (void)!rollout_rule_parse(&(struct kv_entry){.key = input}, &rule);
    if (rollout_rule_parse(&entry, &rule) != ERR_OK)
        return;
    buf_init(&text, KV_VALUE_MAX);
    REQUIRE_OK(rollout_rule_format(&rule, &text));
    entry.value = fuzz_bytes(&text);
    REQUIRE_OK(rollout_rule_parse(&entry, &again));
    REQUIRE(again.is_paused == rule.is_paused &&
            again.preload.is_standalone == rule.preload.is_standalone &&
            strcmp(again.nodes, rule.nodes) == 0 &&
            strcmp(again.preload.version, rule.preload.version) == 0);
    buf_clear(&text);
}

static void try_labels(struct slice input)
{
    char changes[LABEL_CHANGES_MAX + 1] = "";
    struct buf merged;

    if (input.len == 0 || !label_changes_are_valid(input))
        return;
    memcpy(changes, input.ptr, input.len);
    buf_init(&merged, SIZE_MAX);
    REQUIRE_OK(label_changes_apply(changes, changes, true, &merged));
    REQUIRE(strcmp((const char *)merged.ptr, changes) == 0);
    buf_clear(&merged);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    try_rule((struct slice){data, len});
    try_labels((struct slice){data, len});
    return 0;
}
