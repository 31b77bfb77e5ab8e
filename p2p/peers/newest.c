#include "peers/newest.h"

#include <string.h>

#include "base/minmax.h"

enum offer_class { CLASS_OWNED, CLASS_REMOVED, CLASS_COPY };

static enum offer_class class_of(const struct name_offer *o)
{
    switch (o->version.origin) {
    case NAME_OWN:
        return CLASS_OWNED;
    case NAME_SEEN:
        return o->is_owner_offline ? CLASS_OWNED : CLASS_REMOVED;
    default:
        return CLASS_COPY;
    }
}

/* Ties are broken so that all members choose the same offer. */
static bool is_better(const struct name_offer *a, const struct name_offer *b)
{
    if (class_of(a) != class_of(b))
        return class_of(a) < class_of(b);
    if (a->version.added_ms != b->version.added_ms)
        return a->version.added_ms > b->version.added_ms;
    if (a->version.origin != b->version.origin)
        return a->version.origin == NAME_OWN;
    return memcmp(&a->hash, &b->hash, sizeof a->hash) < 0;
}

enum err newest_choose(const struct name_offer *at, size_t len,
                       const struct name_offer **out)
{
    const struct name_offer *best = at;

    if (len == 0)
        return ERR_NOT_FOUND;
    for (size_t i = 1; i < len; i++)
        if (is_better(&at[i], best))
            best = &at[i];
    *out = best;
    return ERR_OK;
}

bool newest_is_rival(const struct name_offer *o,
                     const struct name_offer *newest)
{
    return o->place == 0 && o->version.origin == NAME_OWN &&
           !hash_equal(&o->hash, &newest->hash) &&
           !node_id_equal(&o->node, &newest->node);
}

uint64_t newest_convert_time(uint64_t ms, uint64_t peer_now_ms,
                             uint64_t asked_ms, uint64_t received_ms)
{
    if (peer_now_ms > received_ms)
        return sub_or_zero(ms, peer_now_ms - received_ms);
    return ms + sub_or_zero(asked_ms, peer_now_ms);
}
