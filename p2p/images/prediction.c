#include "images/prediction.h"

#include <stdlib.h>

#define PAIRS_MAX 1024
/* Two VM starts count as a sequence only if they are at most this far apart. */
#define APART_MS (UINT64_C(3600) * 1000)
#define TIMES_MIN 3

struct image_pair {
    struct hash first, next;
};

struct image_sequence {
    struct hash next;
    uint64_t times;
    /* `next` was predicted, and no VM has started from it since. */
    bool is_predicted;
};

void prediction_init(struct prediction *h)
{
    *h = (struct prediction){0};
    map_init(&h->pairs, sizeof(struct image_pair), PAIRS_MAX);
}

void prediction_clear(struct prediction *h)
{
    void *at;
    size_t it = 0;

    while ((at = map_next(&h->pairs, &it, NULL)) != NULL)
        free(at);
    map_clear(&h->pairs);
}

static void note_pair(struct prediction *h, const struct hash *next)
{
    struct image_pair key = {h->last, *next};
    struct image_sequence *pair = map_get(&h->pairs, &key);

    if (pair == NULL) {
        pair = calloc(1, sizeof *pair);
        if (pair == NULL || map_set(&h->pairs, &key, pair) != ERR_OK) {
            free(pair);
            return;
        }
        pair->next = *next;
    }
    pair->times++;
    h->used += pair->is_predicted;
    pair->is_predicted = false;
}

void prediction_record(struct prediction *h, uint64_t now_ms,
                       const struct hash *image)
{
    if (h->has_last && now_ms - h->last_ms <= APART_MS &&
        !hash_equal(&h->last, image))
        note_pair(h, image);
    h->has_last = true;
    h->last = *image;
    h->last_ms = now_ms;
}

bool prediction_next(struct prediction *h, struct hash *out)
{
    struct image_sequence *pair, *best = NULL;
    const void *key;
    size_t it = 0;

    while ((pair = map_next(&h->pairs, &it, &key)) != NULL)
        if (hash_equal(&((const struct image_pair *)key)->first, &h->last) &&
            pair->times >= TIMES_MIN &&
            (best == NULL || pair->times > best->times))
            best = pair;
    if (best == NULL || best->is_predicted)
        return false;
    best->is_predicted = true;
    *out = best->next;
    return true;
}
