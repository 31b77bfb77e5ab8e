/* Some entries that need no memory of their own, for tests in which allocations
 * fail or anything may be asked: one author, keys of one byte that are two
 * apart. Nothing can be stored; what comes is governed by a tombstone. */
#pragma once

#include <stdlib.h>

#include "documents/recon.h"

#define FIXED_ENTRIES 40
static struct doc_entry fixed_entry_at(size_t i)
{
    static uint8_t keys[FIXED_ENTRIES];
    struct doc_entry e = {.size = 1, .timestamp = 5};

    keys[i] = (uint8_t)(2 * i);
    e.key = (struct slice){&keys[i], 1};
    e.hash.b[0] = 1;
    e.mark.b[i % HASH_SIZE] = (uint8_t)(i + 1);
    return e;
}

/* How many entries lie before this place. */
static size_t fixed_find(const struct slice *place)
{
    uint8_t at[NODE_ID_LEN + 1] = {0};
    struct slice id = {at, sizeof at};
    size_t i = 0;

    while (i < FIXED_ENTRIES) {
        at[NODE_ID_LEN] = (uint8_t)(2 * i);
        if (id_compare(&id, place) >= 0)
            break;
        i++;
    }
    return i;
}

static size_t fixed_bounds(const struct doc_span *span, size_t *end)
{
    size_t begin = fixed_find(&span->begin);

    *end = span->has_end ? fixed_find(&span->end) : FIXED_ENTRIES;
    if (*end < begin)
        *end = begin;
    return begin;
}

static enum err fixed_sum(void *at, const struct doc_span *span,
                          struct doc_sum *out)
{
    size_t end, i = fixed_bounds(span, &end);

    *out = (struct doc_sum){.entries = end - i};
    for (; i < end; i++)
        out->marks.b[i % HASH_SIZE] ^= (uint8_t)(i + 1);
    return ERR_OK;
}

static enum err fixed_places(void *at, const struct doc_span *span,
                             const uint64_t *pos, size_t len, struct buf *out,
                             size_t *lens)
{
    static const uint8_t author[NODE_ID_LEN];
    size_t end, begin = fixed_bounds(span, &end);
    enum err e = ERR_OK;

    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        if (pos[i] >= end - begin)
            abort();
        lens[i] = NODE_ID_LEN + 1;
        e = buf_add(out, author, sizeof author);
        if (e == ERR_OK)
            e = buf_add_u8(out, (uint8_t)(2 * (begin + pos[i])));
    }
    return e;
}

static enum err fixed_walk(void *at, const struct doc_span *span,
                           doc_walk_fn *fn, void *arg)
{
    size_t end, i = fixed_bounds(span, &end);
    enum err e = ERR_OK;

    for (; i < end && e == ERR_OK; i++) {
        struct doc_entry entry = fixed_entry_at(i);

        e = fn(&entry, arg);
    }
    return e;
}

static enum err fixed_put(void *at, const struct doc_entry *e,
                          struct doc_put *out)
{
    *out = (struct doc_put){.outcome = DOC_GOVERNED,
                            .by_len = e->key.len / 2,
                            .by_tombstone = true};
    return ERR_OK;
}

static enum err fixed_has_content(void *at, const struct doc_entry *e,
                                  bool *out)
{
    *out = true;
    return ERR_OK;
}

static const struct recon_set fixed_set = {.sum = fixed_sum,
                                           .places = fixed_places,
                                           .walk = fixed_walk,
                                           .put = fixed_put,
                                           .has_content = fixed_has_content};
