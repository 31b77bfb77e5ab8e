#include "peers/newest.h"

#include <string.h>

#include "base/minmax.h"

enum offer_class { CLASS_OWNED, CLASS_UNVERSIONED, CLASS_REMOVED, CLASS_COPY };

static enum offer_class class_of(const struct name_offer *o)
{
    switch (o->version.origin) {
    case NAME_OWN:
        return CLASS_OWNED;
    case NAME_SEEN:
        return o->is_owner_offline ? CLASS_OWNED : CLASS_REMOVED;
    case NAME_UNKNOWN:
        return CLASS_UNVERSIONED;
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

/* The order of copies is that of their downloads, and proves nothing. */
static bool is_outdated(const struct name_offer *at, size_t len,
                        const struct hash *h)
{
    for (const struct name_offer *o = at; o < at + len; o++)
        if (o->place > 0 && hash_equal(&o->hash, h) &&
            (o->version.origin == NAME_OWN ||
             o->version.origin == NAME_UNKNOWN))
            return true;
    return false;
}

static enum err choose_unversioned(const struct name_offer *at, size_t len,
                                   const struct name_offer **out)
{
    const struct name_offer *only = NULL;

    for (const struct name_offer *o = at; o < at + len; o++) {
        if (o->version.origin != NAME_UNKNOWN || o->place > 0 ||
            is_outdated(at, len, &o->hash))
            continue;
        if (only != NULL && !hash_equal(&only->hash, &o->hash))
            return ERR_CONFLICT;
        only = o;
    }
    if (only == NULL)
        return ERR_CONFLICT;
    *out = only;
    return ERR_OK;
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
    if (class_of(best) == CLASS_UNVERSIONED)
        return choose_unversioned(at, len, out);
    *out = best;
    return ERR_OK;
}

bool newest_is_rival(const struct name_offer *at, size_t len, size_t i,
                     const struct name_offer *newest)
{
    const struct name_offer *o = &at[i];

    if (o->place > 0 || hash_equal(&o->hash, &newest->hash) ||
        node_id_equal(&o->node, &newest->node))
        return false;
    return o->version.origin == NAME_OWN ||
           (o->version.origin == NAME_UNKNOWN &&
            !is_outdated(at, len, &o->hash));
}

uint64_t newest_convert_time(uint64_t ms, uint64_t peer_now_ms,
                             uint64_t asked_ms, uint64_t received_ms)
{
    if (peer_now_ms > received_ms)
        return sub_or_zero(ms, peer_now_ms - received_ms);
    return ms + sub_or_zero(asked_ms, peer_now_ms);
}
