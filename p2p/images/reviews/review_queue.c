#include "images/reviews/review_queue.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "crypto/hash.h"

struct queued_review {
    struct hash id;
    struct version_name of;
    struct list turn; /* in `ready` */
    struct list timed;
    uint64_t due_ms; /* UINT64_MAX unless in `timed` */
};

void review_queue_init(struct review_queue *q)
{
    q->next_ms = UINT64_MAX;
    map_init(&q->reviews, HASH_SIZE, SIZE_MAX);
    list_init(&q->ready);
    list_init(&q->timed);
}

void review_queue_clear(struct review_queue *q)
{
    struct queued_review *r;

    for (size_t it = 0; (r = map_next(&q->reviews, &it, NULL)) != NULL;)
        free(r);
    map_clear(&q->reviews);
    review_queue_init(q);
}

/* Returns NULL if memory runs out. */
static struct queued_review *
ensure_review(struct review_queue *q, const char *name, const char *version)
{
    struct queued_review fresh = {.due_ms = UINT64_MAX}, *r;

    snprintf(fresh.of.name, sizeof fresh.of.name, "%s", name);
    snprintf(fresh.of.version, sizeof fresh.of.version, "%s", version);
    hash_bytes(&fresh.of, sizeof fresh.of, &fresh.id);
    r = map_get(&q->reviews, &fresh.id);
    if (r != NULL)
        return r;
    r = malloc(sizeof *r);
    if (r == NULL || map_set(&q->reviews, &fresh.id, r) != ERR_OK) {
        free(r);
        return NULL;
    }
    *r = fresh;
    return r;
}

static void make_ready(struct review_queue *q, struct queued_review *r)
{
    list_remove(&r->timed);
    list_push_back(&q->ready, &r->turn);
}

enum err review_queue_add(struct review_queue *q, const char *name,
                          const char *version, uint64_t at_ms)
{
    struct queued_review *r = ensure_review(q, name, version);

    if (r == NULL)
        return ERR_NOMEM;
    if (list_is_linked(&r->turn))
        return ERR_OK;
    if (at_ms == REVIEW_NOW) {
        make_ready(q, r);
    } else {
        if (!list_is_linked(&r->timed))
            list_push_back(&q->timed, &r->timed);
        r->due_ms = min_u64(r->due_ms, at_ms);
        q->next_ms = min_u64(q->next_ms, at_ms);
    }
    return ERR_OK;
}

/* The list is unsorted, because one comparison per version costs far less than one review. */
static void wake_due(struct review_queue *q, uint64_t now_ms)
{
    q->next_ms = UINT64_MAX;
    LIST_FOREACH (it, tmp, &q->timed) {
        struct queued_review *r = LIST_ENTRY(it, struct queued_review, timed);

        if (r->due_ms <= now_ms)
            make_ready(q, r);
        else
            q->next_ms = min_u64(q->next_ms, r->due_ms);
    }
}

bool review_queue_take(struct review_queue *q, uint64_t now_ms,
                       struct version_name *out)
{
    struct queued_review *r;
    struct list *turn;

    if (now_ms >= q->next_ms)
        wake_due(q, now_ms);
    turn = list_pop_front(&q->ready);
    if (turn == NULL)
        return false;
    r = LIST_ENTRY(turn, struct queued_review, turn);
    *out = r->of;
    list_remove(&r->timed);
    if (list_is_empty(&q->timed))
        q->next_ms = UINT64_MAX;
    free(map_remove(&q->reviews, &r->id));
    return true;
}
