#include "server/findings/order.h"

#include <string.h>

#include "server/findings/findings.h"
#include "server/http/json.h"

/* A fault of this node makes the others look offline, so it comes first. A lost majority precedes the
 * offline members, because its remedy names the members that matter. */
static const enum finding causes[] = {
    FINDING_P2P_STOPPED,      FINDING_NOT_JOINED,
    FINDING_CLUSTER_SPLIT,    FINDING_NO_FULL_MEMBER,
    FINDING_KEYS_AHEAD,       FINDING_KEYS_DIFFER,
    FINDING_MEMBERS_OUTDATED, FINDING_NO_MAJORITY,
    FINDING_DATA_DAMAGED,     FINDING_MEMBER_STALLED,
    FINDING_MEMBERS_OFFLINE,  FINDING_PINNED_PEERS_OFFLINE,
    FINDING_MEMBER_FULL,
};

enum {
    RANK_CRITICAL,
    RANK_FIRST_CAUSE,
    RANK_ERROR = RANK_FIRST_CAUSE + sizeof causes / sizeof *causes,
    RANK_OTHER
};

static bool has_value(const json_t *item, const char *field, const char *value)
{
    return strcmp(json_string_value(json_object_get(item, field)), value) == 0;
}

static unsigned rank_finding(const json_t *item)
{
    if (has_value(item, "severity", severity_name(SEVERITY_CRITICAL)))
        return RANK_CRITICAL;
    for (unsigned i = 0; i < sizeof causes / sizeof *causes; i++)
        if (has_value(item, "code", finding_codes[causes[i]].code))
            return RANK_FIRST_CAUSE + i;
    return has_value(item, "severity", severity_name(SEVERITY_ERROR))
               ? RANK_ERROR
               : RANK_OTHER;
}

json_t *findings_rank(const json_t *items)
{
    json_t *ranked = json_array();

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        unsigned rank = rank_finding(item);
        json_t *copy = json_deep_copy(item);

        if (rank < RANK_OTHER)
            copy = json_put(copy, "rank", json_u64(rank));
        if (rank >= RANK_FIRST_CAUSE && rank < RANK_ERROR)
            copy = json_put(copy, "cause", json_true());
        ranked = json_push(ranked, copy);
    }
    return ranked;
}
