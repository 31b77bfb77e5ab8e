#include "blobs/zero_map.h"

#include <stdlib.h>

#include "base/holes.h"
#include "base/workers.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/item_wire.h"
#include "store/blob.h"

/* Runs begin and end at multiples of this, so that the data between them consists of
 * complete frames. */
#define GRAIN ((uint64_t)SUBTREE_MAX_GROUPS * TREE_GROUP)

#define MAX_SEEKS 65536 /* bounds the time that a fragmented file takes */

struct zero_map_search {
    struct work work; /* first: a work is cast back to its search */
    size_t *works;
    struct blob *blob;
    struct buf spec;
    zero_map_fn *done; /* NULL: cancelled */
    void *arg;
};

/* The last group is left out, because it is never part of a zero item. */
static enum err find_holes(const struct blob *b, struct ranges *out)
{
    uint64_t end = (blob_size(b, NULL) - 1) / GRAIN * GRAIN, at = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && at < end && i < MAX_SEEKS; i++) {
        struct range data;

        if (!holes_next_data(blob_fd(b), at, end, &data))
            data = (struct range){end, end};
        e = ranges_add(out, at / TREE_GROUP,
                       data.begin / GRAIN * SUBTREE_MAX_GROUPS);
        at = (data.end + GRAIN - 1) / GRAIN * GRAIN;
    }
    return e;
}

/* The missing groups of a partial blob are holes too. */
static enum err remove_missing(const struct blob *b, struct ranges *map)
{
    struct ranges held = {0}, missing = {0};
    enum err e = blob_held(b, &held);

    if (e == ERR_OK)
        e = ranges_copy(&missing, map);
    if (e == ERR_OK)
        e = ranges_subtract(&missing, &held);
    if (e == ERR_OK)
        e = ranges_subtract(map, &missing);
    ranges_clear(&held);
    ranges_clear(&missing);
    return e;
}

/* Remove the shortest runs until few enough are left. */
static void keep_longest(struct ranges *map)
{
    uint64_t least = SUBTREE_MAX_GROUPS;

    do {
        size_t kept = 0;

        for (size_t i = 0; i < map->len; i++)
            if (map->at[i].end - map->at[i].begin >= least)
                map->at[kept++] = map->at[i];
        map->len = kept;
        least *= 2;
    } while (map->len > ZERO_MAP_MAX_RANGES);
}

static void run_search(struct work *w)
{
    struct zero_map_search *s = (struct zero_map_search *)w;
    struct ranges map = {0};
    enum err e = find_holes(s->blob, &map);

    if (e == ERR_OK)
        e = remove_missing(s->blob, &map);
    keep_longest(&map);
    if (e != ERR_OK || range_spec_write(&s->spec, &map) != ERR_OK)
        s->spec.len = 0;
    ranges_clear(&map);
}

static void search_done(struct work *w)
{
    struct zero_map_search *s = (struct zero_map_search *)w;

    --*s->works;
    if (s->done != NULL)
        s->done(&s->spec, s->arg);
    blob_unref(s->blob);
    buf_clear(&s->spec);
    free(s);
}

enum err zero_map_start(struct workers *workers, size_t *works, struct blob *b,
                        zero_map_fn *done, void *arg,
                        struct zero_map_search **out)
{
    struct zero_map_search *s = malloc(sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    *s = (struct zero_map_search){
        .work = {.run = run_search, .done = search_done},
        .works = works,
        .blob = blob_ref(b),
        .done = done,
        .arg = arg};
    buf_init(&s->spec, ITEM_MAX);
    ++*works;
    workers_submit(workers, &s->work);
    *out = s;
    return ERR_OK;
}

void zero_map_cancel(struct zero_map_search *s)
{
    if (s != NULL)
        s->done = NULL;
}
