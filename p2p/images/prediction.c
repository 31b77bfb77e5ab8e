#include "images/prediction.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"

/* Two VM starts count as a sequence only if they are at most this far apart. */
#define APART_MS (UINT64_C(3600) * 1000)
#define TIMES_MIN 3
/* Above this count, the counts of all successors are halved, so that a new order of boots can
 * overtake one that has lasted for years. */
#define TIMES_MAX 16

void prediction_clear(struct prediction *p)
{
    free(p->at);
    *p = (struct prediction){0};
}

static void remove_sequence(struct prediction *p, size_t i)
{
    p->len--;
    memmove(&p->at[i], &p->at[i + 1], (p->len - i) * sizeof *p->at);
}

/* Find or add the sequence, and make it the most recent one. Returns NULL if memory runs out. */
static struct image_sequence *
touch_sequence(struct prediction *p, const char *first, const char *next)
{
    struct image_sequence s = {.selector = IMAGE_LATEST};

    snprintf(s.first, sizeof s.first, "%s", first);
    snprintf(s.next, sizeof s.next, "%s", next);
    for (size_t i = 0; i < p->len; i++) {
        if (strcmp(p->at[i].first, first) == 0 &&
            strcmp(p->at[i].next, next) == 0) {
            s = p->at[i];
            remove_sequence(p, i);
            break;
        }
    }
    if (p->len == PREDICTION_SEQUENCES_MAX)
        remove_sequence(p, 0);
    if (ARRAY_GROW(p->at, p->len, p->cap) != ERR_OK)
        return NULL;
    assert(p->len < PREDICTION_SEQUENCES_MAX);
    p->at[p->len] = s;
    return &p->at[p->len++];
}

static void halve_counts(struct prediction *p, const char *first)
{
    for (size_t i = 0; i < p->len; i++)
        if (strcmp(p->at[i].first, first) == 0)
            p->at[i].times /= 2;
}

struct image_sequence *prediction_record(struct prediction *p, uint64_t now_ms,
                                         const char *name)
{
    struct image_sequence *s = NULL;

    if (*p->last != '\0' && now_ms - p->last_ms <= APART_MS &&
        strcmp(p->last, name) != 0)
        s = touch_sequence(p, p->last, name);
    if (s != NULL) {
        s->times++;
        if (s->times > TIMES_MAX)
            halve_counts(p, p->last);
    }
    snprintf(p->last, sizeof p->last, "%s", name);
    p->last_ms = now_ms;
    return s;
}

struct image_sequence *prediction_next(struct prediction *p)
{
    struct image_sequence *best = NULL;

    for (size_t i = 0; i < p->len; i++)
        if (strcmp(p->at[i].first, p->last) == 0 &&
            p->at[i].times >= (best != NULL ? best->times : TIMES_MIN))
            best = &p->at[i];
    return best;
}

enum err prediction_format(const struct prediction *p, struct buf *out)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < p->len && e == ERR_OK; i++)
        e = buf_printf(out, "%s %s %s %u\n", p->at[i].first, p->at[i].next,
                       p->at[i].selector, p->at[i].times);
    return e;
}

enum err prediction_parse_line(struct prediction *p, char *line)
{
    const char *first = strsep(&line, " ");
    const char *next = strsep(&line, " ");
    const char *selector = strsep(&line, " ");
    struct image_sequence *s;
    unsigned long times;
    char *end;

    if (line == NULL || !image_name_is_valid(first) ||
        !image_name_is_valid(next) || !image_name_is_valid(selector))
        return ERR_CORRUPT;
    times = strtoul(line, &end, 10);
    if (end == line || *end != '\0' || times > TIMES_MAX)
        return ERR_CORRUPT;
    s = touch_sequence(p, first, next);
    if (s == NULL)
        return ERR_NOMEM;
    s->times = (unsigned)times;
    snprintf(s->selector, sizeof s->selector, "%s", selector);
    return ERR_OK;
}
