/* A document in memory, for tests of what reconciles: a sorted array and the
 * rule of docs/internals/protocol.md, as plainly as they can be written. */
#pragma once

#include <stdlib.h>
#include <string.h>

#include "documents/entry.h"
#include "documents/recon.h"
#include "test.h"

#define UNUSED __attribute__((unused))

struct heap_set {
    struct doc_entry *at; /* keys are owned */
    size_t len, cap;
    bool reapplies; /* as iroh: a tombstone that it has removes again */
};

static UNUSED void heap_set_clear(struct heap_set *s)
{
    for (size_t i = 0; i < s->len; i++)
        free((void *)s->at[i].key.ptr);
    free(s->at);
    *s = (struct heap_set){0};
}

static int heap_place_compare(const struct doc_entry *e, const struct slice *at)
{
    size_t head = at->len < NODE_ID_LEN ? at->len : NODE_ID_LEN;
    int order = head > 0 ? memcmp(e->author.b, at->ptr, head) : 0;
    struct slice key;

    if (order != 0 || at->len < NODE_ID_LEN)
        return order != 0 ? order : 1;
    key = (struct slice){at->ptr + NODE_ID_LEN, at->len - NODE_ID_LEN};
    return id_compare(&e->key, &key);
}

static size_t heap_find(const struct heap_set *s, const struct slice *at)
{
    size_t lo = 0, hi = s->len;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (heap_place_compare(&s->at[mid], at) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static void heap_span(const struct heap_set *s, const struct doc_span *span,
                      size_t *begin, size_t *end)
{
    *begin = heap_find(s, &span->begin);
    *end = span->has_end ? heap_find(s, &span->end) : s->len;
    if (*end < *begin)
        *end = *begin;
}

static enum err heap_sum(void *at, const struct doc_span *span,
                         struct doc_sum *out)
{
    struct heap_set *s = at;
    size_t i, end;

    *out = (struct doc_sum){0};
    heap_span(s, span, &i, &end);
    for (; i < end; i++) {
        out->entries++;
        for (size_t k = 0; k < HASH_SIZE; k++)
            out->marks.b[k] ^= s->at[i].mark.b[k];
    }
    return ERR_OK;
}

static enum err heap_places(void *at, const struct doc_span *span,
                            const uint64_t *pos, size_t len, struct buf *out,
                            size_t *lens)
{
    struct heap_set *s = at;
    size_t begin, end;

    heap_span(s, span, &begin, &end);
    for (size_t i = 0; i < len; i++) {
        const struct doc_entry *e = &s->at[begin + pos[i]];

        CHECK(i == 0 || pos[i] > pos[i - 1]);
        if (pos[i] >= end - begin)
            return ERR_RANGE;
        CHECK_OK(buf_add(out, e->author.b, NODE_ID_LEN));
        CHECK_OK(buf_add(out, e->key.ptr, e->key.len));
        lens[i] = NODE_ID_LEN + e->key.len;
    }
    return ERR_OK;
}

static enum err heap_walk(void *at, const struct doc_span *span,
                          doc_walk_fn *fn, void *arg)
{
    struct heap_set *s = at;
    size_t i, end;
    enum err e = ERR_OK;

    heap_span(s, span, &i, &end);
    for (; i < end && e == ERR_OK; i++)
        e = fn(&s->at[i], arg);
    return e;
}

static bool heap_begins(const struct slice *key, const struct slice *with)
{
    return key->len >= with->len &&
           (with->len == 0 || memcmp(key->ptr, with->ptr, with->len) == 0);
}

static int heap_newer(const struct doc_entry *a, const struct doc_entry *b)
{
    if (a->timestamp != b->timestamp)
        return a->timestamp > b->timestamp ? 1 : -1;
    return hash_compare(&a->hash, &b->hash);
}

/* Is it governed by one that is there? */
static bool heap_is_governed(const struct heap_set *s,
                             const struct doc_entry *e, struct doc_put *out)
{
    const struct doc_entry *by = NULL;

    for (size_t i = 0; i < s->len; i++) {
        const struct doc_entry *p = &s->at[i];

        if (node_id_equal(&p->author, &e->author) &&
            heap_begins(&e->key, &p->key) && heap_newer(p, e) >= 0 &&
            (by == NULL || heap_newer(p, by) > 0))
            by = p;
    }
    if (by == NULL)
        return false;
    out->outcome = heap_newer(by, e) == 0 && by->key.len == e->key.len
                       ? DOC_KNOWN
                       : DOC_GOVERNED;
    out->by_len = by->key.len;
    out->by_tombstone = by->size == 0;
    out->by_timestamp = by->timestamp;
    return true;
}

static void heap_remove_below(struct heap_set *s, const struct doc_entry *e,
                              struct doc_put *out)
{
    size_t len = 0;

    for (size_t i = 0; i < s->len; i++) {
        if (node_id_equal(&s->at[i].author, &e->author) &&
            heap_begins(&s->at[i].key, &e->key)) {
            /* Newer ones below stay. */
            if (heap_newer(&s->at[i], e) <= 0) {
                free((void *)s->at[i].key.ptr);
                out->removed++;
                continue;
            }
        }
        s->at[len++] = s->at[i];
    }
    s->len = len;
}

static void heap_insert(struct heap_set *s, size_t i, const struct doc_entry *e)
{
    uint8_t *key = malloc(e->key.len + 1);

    if (s->len == s->cap) {
        s->cap = s->cap == 0 ? 64 : 2 * s->cap;
        s->at = realloc(s->at, s->cap * sizeof *s->at);
    }
    memmove(s->at + i + 1, s->at + i, (s->len - i) * sizeof *s->at);
    s->len++;
    if (e->key.len > 0)
        memcpy(key, e->key.ptr, e->key.len);
    s->at[i] = *e;
    s->at[i].key.ptr = key;
}

/* The last in order, whatever the rule says. */
static UNUSED void heap_append(struct heap_set *s, const struct doc_entry *e)
{
    heap_insert(s, s->len, e);
}

static enum err heap_put(void *at, const struct doc_entry *e,
                         struct doc_put *out)
{
    struct heap_set *s = at;
    struct buf place = {.max = SIZE_MAX};

    *out = (struct doc_put){0};
    if (heap_is_governed(s, e, out) && !(s->reapplies && e->size == 0))
        return ERR_OK;
    heap_remove_below(s, e, out);
    CHECK_OK(buf_add(&place, e->author.b, NODE_ID_LEN));
    CHECK_OK(buf_add(&place, e->key.ptr, e->key.len));
    heap_insert(s, heap_find(s, &(struct slice){place.ptr, place.len}), e);
    buf_clear(&place);
    return ERR_OK;
}

static enum err heap_has_content(void *at, const struct doc_entry *e, bool *out)
{
    (void)at;
    (void)e;
    *out = true;
    return ERR_OK;
}

static UNUSED struct recon_set heap_ops(struct heap_set *s)
{
    return (struct recon_set){.sum = heap_sum,
                              .places = heap_places,
                              .walk = heap_walk,
                              .put = heap_put,
                              .has_content = heap_has_content,
                              .at = s};
}
