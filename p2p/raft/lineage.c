#include "raft/lineage.h"

#include <assert.h>
#include <stdbool.h>

void lineage_clear(struct lineage *l)
{
    l->added = 0;
}

struct lineage_state *lineage_latest(struct lineage *l)
{
    return l->added > 0 ? &l->states[(l->added - 1) % LINEAGE_STATES] : NULL;
}

void lineage_add(struct lineage *l, struct lineage_state state)
{
    assert(l->added == 0 || lineage_latest(l)->index < state.index);
    l->states[l->added++ % LINEAGE_STATES] = state;
}

/* The state after the entry `index`, or NULL if it is no longer retained. */
static const struct lineage_state *find_state(const struct lineage *l,
                                              uint64_t index)
{
    for (uint64_t age = 1; age <= l->added && age <= LINEAGE_STATES; age++) {
        const struct lineage_state *s =
            &l->states[(l->added - age) % LINEAGE_STATES];

        if (s->index <= index)
            return s;
    }
    return NULL;
}

static bool are_known_to_differ(uint64_t a, uint64_t b)
{
    return a != 0 && b != 0 && a != b;
}

enum lineage_verdict lineage_judge(const struct lineage *l, uint64_t log_index,
                                   const struct lineage_position *p)
{
    const struct lineage_state *own = find_state(l, p->keys.index);

    if (own == NULL)
        return LINEAGE_UNKNOWN;
    if (own->index != p->keys.index ||
        are_known_to_differ(own->command, p->keys.command))
        return LINEAGE_AHEAD;
    if (are_known_to_differ(own->digest, p->keys.digest))
        return LINEAGE_DIFFERENT;
    if (p->log_index > log_index || find_state(l, p->log_index) != own)
        return LINEAGE_OTHER_LOG;
    return own->digest != 0 ? LINEAGE_SAME : LINEAGE_UNKNOWN;
}
