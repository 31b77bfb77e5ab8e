#include "transfers/matching/match_runs.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "blobs/block_list.h"
#include "blobs/omission.h"
#include "store/blob.h"
#include "transfers/matching/match_index.h"

void match_runs_clear(struct match_runs *runs)
{
    free(runs->at);
    *runs = (struct match_runs){0};
}

/* The index of the first run that ends after `block`. */
static size_t find_run(const struct match_runs *runs, uint64_t block)
{
    size_t low = 0, high = runs->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (runs->at[middle].block + runs->at[middle].len <= block)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static enum err reserve_runs(struct match_runs *runs, size_t more)
{
    size_t cap = runs->cap > 0 ? runs->cap : 16;
    struct match_run *at;

    if (runs->len + more <= runs->cap)
        return ERR_OK;
    if (runs->len + more > MATCH_RUNS_MAX)
        return ERR_LIMIT;
    while (cap < runs->len + more)
        cap *= 2;
    at = realloc(runs->at, cap * sizeof *at);
    if (at == NULL)
        return ERR_NOMEM;
    runs->at = at;
    runs->cap = cap;
    return ERR_OK;
}

/* `run` must lie after all runs. */
static enum err append_run(struct match_runs *runs, struct match_run run)
{
    struct match_run *last = runs->len > 0 ? &runs->at[runs->len - 1] : NULL;
    enum err e;

    if (last != NULL && last->block + last->len == run.block &&
        last->from + last->len * BLOCK_BYTES == run.from) {
        last->len += run.len;
        return ERR_OK;
    }
    e = reserve_runs(runs, 1);
    if (e == ERR_OK)
        runs->at[runs->len++] = run;
    return e;
}

/* Merge from the end, so that each run moves once. The space must be reserved. */
static void merge_runs(struct match_runs *runs, const struct match_runs *new)
{
    size_t old = runs->len;

    for (size_t i = new->len; i > 0;) {
        size_t to = old + i - 1;

        if (old > 0 && runs->at[old - 1].block > new->at[i - 1].block)
            runs->at[to] = runs->at[--old];
        else
            runs->at[to] = new->at[--i];
    }
    runs->len += new->len;
}

enum err match_runs_add(struct match_runs *runs, const struct block_list *list,
                        const uint64_t *from, const struct ranges *groups)
{
    struct match_runs new = {0};
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < list->len; i++) {
        const struct block_hash *h = &list->at[i];

        for (uint64_t k = 0;
             e == ERR_OK && from[i] != MATCH_NONE && k < h->blocks; k++)
            if (ranges_has(groups, (h->block + k) / GROUP_BLOCKS))
                e = append_run(
                    &new, (struct match_run){h->block + k,
                                             from[i] + k * BLOCK_BYTES, 1});
    }
    if (e == ERR_OK)
        e = reserve_runs(runs, new.len);
    if (e == ERR_OK)
        merge_runs(runs, &new);
    match_runs_clear(&new);
    return e;
}

void match_runs_keep(struct match_runs *runs, const struct ranges *groups)
{
    size_t len = 0;

    for (size_t i = 0; i < runs->len; i++) {
        const struct match_run *r = &runs->at[i];

        if (ranges_has_any(groups, r->block / GROUP_BLOCKS,
                           (r->block + r->len - 1) / GROUP_BLOCKS + 1))
            runs->at[len++] = *r;
    }
    runs->len = len;
}

/* ---- the blocks of one request ------------------------------------------*/

/* Does not change, so that a worker can use it. */
struct supply {
    struct blob *base; /* own reference */
    struct match_runs runs;
};

/* After a read error the group fails its verification and is requested in full. */
static void read_blocks(void *arg, uint64_t offset, uint8_t *out, size_t len)
{
    const struct supply *s = arg;

    while (len > 0) {
        size_t i = find_run(&s->runs, offset / BLOCK_BYTES);
        const struct match_run *r = &s->runs.at[i];
        uint64_t skip, left;
        ssize_t n = -1;

        if (i < s->runs.len && r->block <= offset / BLOCK_BYTES) {
            skip = offset - r->block * BLOCK_BYTES;
            left = r->len * BLOCK_BYTES - skip;
            n = blob_copy_out(s->base, r->from + skip, out,
                              left < len ? (size_t)left : len);
        }
        if (n < 0) {
            memset(out, 0, len);
            return;
        }
        offset += (uint64_t)n;
        out += n;
        len -= (size_t)n;
    }
}

static void free_supply(void *arg)
{
    struct supply *s = arg;

    blob_unref(s->base);
    match_runs_clear(&s->runs);
    free(s);
}

static enum err omit_range(const struct match_runs *runs,
                           const struct range *groups, struct supply *s,
                           struct ranges *blocks)
{
    uint64_t begin = groups->begin * GROUP_BLOCKS;
    uint64_t end = groups->end * GROUP_BLOCKS;
    enum err e = ERR_OK;

    for (size_t i = find_run(runs, begin);
         e == ERR_OK && i < runs->len && runs->at[i].block < end; i++) {
        struct match_run r = runs->at[i];
        uint64_t skip = sub_or_zero(begin, r.block);

        r = (struct match_run){r.block + skip, r.from + skip * BLOCK_BYTES,
                               r.len - skip};
        if (r.len > end - r.block)
            r.len = end - r.block;
        e = append_run(&s->runs, r);
        if (e == ERR_OK)
            e = ranges_add(blocks, r.block, r.block + r.len);
    }
    return e;
}

void match_runs_omit(const struct match_runs *runs, struct blob *base,
                     const struct ranges *groups, struct omission *out)
{
    struct supply *s = calloc(1, sizeof *s);
    enum err e = s != NULL ? ERR_OK : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < groups->len; i++)
        e = omit_range(runs, &groups->at[i], s, &out->blocks);
    if (s == NULL)
        return;
    s->base = blob_ref(base);
    out->read = read_blocks;
    out->release = free_supply;
    out->arg = s;
}
