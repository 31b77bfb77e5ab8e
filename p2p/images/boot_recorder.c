#include "images/boot_recorder.h"

#include <assert.h>

#include "crypto/tree.h"

void boot_recorder_init(struct boot_recorder *b)
{
    *b = (struct boot_recorder){0};
    ranges_init(&b->groups);
}

void boot_recorder_clear(struct boot_recorder *b)
{
    ranges_clear(&b->groups);
}

bool boot_recorder_is_over(const struct boot_recorder *b, uint64_t now_ms)
{
    return b->has_begun && (now_ms - b->begin_ms >= BOOT_MS ||
                            b->count >= BOOT_MAX_BYTES / TREE_GROUP);
}

/* Add a read to the run that it continues, or begin a new run. Returns the length of
 * the run. Reads within a run may overlap or arrive out of order. */
static uint64_t follow_run(struct boot_recorder *b, uint64_t begin,
                           uint64_t end)
{
    struct boot_run *run = NULL, *oldest = &b->runs[0];

    for (size_t i = 0; i < BOOT_RUNS && run == NULL; i++)
        if (b->runs[i].end > b->runs[i].begin && begin >= b->runs[i].begin &&
            begin <= b->runs[i].end)
            run = &b->runs[i];
    for (size_t i = 1; i < BOOT_RUNS; i++)
        if (b->runs[i].last_read < oldest->last_read)
            oldest = &b->runs[i];
    if (run == NULL) {
        run = oldest;
        *run = (struct boot_run){.begin = begin, .end = end};
    }
    run->last_read = ++b->reads;
    if (end > run->end)
        run->end = end;
    return run->end - run->begin;
}

enum err boot_recorder_read(struct boot_recorder *b, uint64_t now_ms,
                            uint64_t offset, uint64_t len)
{
    uint64_t begin = offset / TREE_GROUP, end, most;
    enum err e;

    if (len == 0 || len > UINT64_MAX - offset ||
        boot_recorder_is_over(b, now_ms))
        return ERR_OK;
    if (!b->has_begun)
        b->begin_ms = now_ms;
    b->has_begun = true;
    if (follow_run(b, offset, offset + len) > BOOT_RUN_MAX)
        return ERR_OK;
    end = (offset + len - 1) / TREE_GROUP + 1;
    most = BOOT_MAX_BYTES / TREE_GROUP - b->count;
    if (end - begin > most)
        end = begin + most;
    e = ranges_add(&b->groups, begin, end);
    b->count = ranges_count(&b->groups);
    return e;
}

/* Ranges are merged if the gap between them is below a threshold. Find, by binary search, the
 * smallest threshold that leaves at most `max` ranges. */
static uint64_t least_gap(const struct ranges *r, size_t max)
{
    uint64_t low = 1, high = UINT64_MAX;

    while (low < high) {
        uint64_t mid = low + (high - low) / 2;
        size_t left = 1;

        for (size_t i = 1; i < r->len; i++)
            left += r->at[i].begin - r->at[i - 1].end >= mid;
        if (left <= max)
            high = mid;
        else
            low = mid + 1;
    }
    return low;
}

enum err boot_recorder_list(const struct boot_recorder *b, size_t max,
                            struct ranges *out)
{
    const struct ranges *r = &b->groups;
    uint64_t gap = least_gap(r, max);
    enum err e = ERR_OK;

    assert(max > 0);
    out->len = 0;
    for (size_t i = 0, k; e == ERR_OK && i < r->len; i = k) {
        for (k = i + 1; k < r->len; k++)
            if (r->at[k].begin - r->at[k - 1].end >= gap)
                break;
        e = ranges_add(out, r->at[i].begin * TREE_GROUP,
                       r->at[k - 1].end * TREE_GROUP);
    }
    return e;
}
