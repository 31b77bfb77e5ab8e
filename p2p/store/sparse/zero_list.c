#include "store/sparse/zero_list.h"

void zero_list_add(struct zero_list *l, uint64_t begin, uint64_t end)
{
    bool fits = l->groups.len < ZERO_LIST_MAX ||
                ranges_has_any(&l->groups, begin > 0 ? begin - 1 : 0, end + 1);

    if (begin < end && (!fits || ranges_add(&l->groups, begin, end) != ERR_OK))
        l->has_omitted = true;
}

const struct range *zero_list_find(const struct zero_list *l, uint64_t group)
{
    size_t low = 0, high = l->groups.len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (l->groups.at[middle].end <= group)
            low = middle + 1;
        else
            high = middle;
    }
    return low < l->groups.len ? &l->groups.at[low] : NULL;
}
