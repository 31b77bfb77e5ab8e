#include "server/logs/collect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "server/logs/exchange.h"
#include "server/logs/shipper.h"
#include "server/node/node.h"

#define SEARCH_MS 8000 /* no member is asked later */

struct log_search {
    struct node *node;
    struct log_exchanges *exchanges;
    struct log_message query;
    enum log_kind kind;
    bool has_id;
    struct member_rank *ranks;
    size_t ranks_len, asked, running;
    uint64_t end_ms;
    struct shipped_lines *result;
    collect_fn *done;
    void *arg;
};

static void add_response(struct log_search *s, const struct node_id *holder,
                         const struct log_message *m)
{
    struct shipped_lines *l = s->result;
    struct slice lines = m->lines[s->kind];

    if ((s->has_id || l->holders_len > 0) && !node_id_equal(&m->id, &l->id)) {
        l->is_ambiguous = !s->has_id;
        l->other = m->id;
        return;
    }
    if (l->holders_len == COLLECT_HOLDERS_MAX ||
        (lines.len > 0 && buf_add(&l->bytes, lines.ptr, lines.len) != ERR_OK))
        return;
    l->id = m->id;
    memcpy(l->name, m->text, sizeof l->name);
    l->holders[l->holders_len++] = *holder;
}

static log_exchange_fn on_response;

static void ask_members(struct log_search *s)
{
    while (s->running < COLLECT_PARALLEL && s->asked < s->ranks_len &&
           s->result->holders_len < SHIPPER_HOLDERS &&
           loop_now_ms(s->node->loop) < s->end_ms)
        s->running += log_exchange_start(s->exchanges, &s->ranks[s->asked++].id,
                                         &s->query, on_response, s) == ERR_OK;
}

static void on_response(enum err e, const struct node_id *peer,
                        const struct log_message *m, void *arg)
{
    struct log_search *s = arg;

    s->running--;
    if (e == ERR_OK && m->type == LOG_MSG_LINES)
        add_response(s, peer, m);
    ask_members(s);
    if (s->running > 0)
        return;
    s->done(s->result, s->arg);
    free(s->ranks);
    free(s);
}

enum err collect_start(struct node *n, struct log_exchanges *xs,
                       enum log_kind kind, const struct node_id *id,
                       const char *name, collect_fn *done, void *arg)
{
    struct log_search *s = malloc(sizeof *s);
    struct shipped_lines *l = calloc(1, sizeof *l);
    enum err e = ERR_NOMEM;

    if (s == NULL || l == NULL)
        goto fail;
    *s = (struct log_search){.node = n,
                             .exchanges = xs,
                             .query.type = kind == LOG_KIND_LOG
                                               ? LOG_MSG_QUERY_LOG
                                               : LOG_MSG_QUERY_AUDIT,
                             .kind = kind,
                             .has_id = id != NULL,
                             .running = 1,
                             .end_ms = loop_now_ms(n->loop) + SEARCH_MS,
                             .result = l,
                             .done = done,
                             .arg = arg};
    buf_init(&l->bytes, (size_t)COLLECT_HOLDERS_MAX * LOG_HELD_BYTES);
    if (id != NULL) {
        l->id = *id;
        node_id_hex(id, s->query.text);
    } else {
        snprintf(s->query.text, sizeof s->query.text, "%s", name);
    }
    e = exchange_rank_members(n, &l->id, &s->ranks, &s->ranks_len);
    if (e == ERR_OK)
        e = log_exchange_start(xs, &n->key.id, &s->query, on_response, s);
    if (e != ERR_OK) {
        free(s->ranks);
        goto fail;
    }
    if (id != NULL && s->ranks_len > LOG_RANKS_MAX)
        s->ranks_len = LOG_RANKS_MAX;
    if (node_is_consumer(n, &n->key.id))
        s->ranks_len = 0; /* the holders would refuse */
    ask_members(s);
    return ERR_OK;

fail:
    free(s);
    free(l);
    return e;
}

/* ---- the result ---------------------------------------------------------*/

static int compare_lines(const void *a, const void *b)
{
    const struct shipped_line *x = a, *y = b;

    return (x->id > y->id) - (x->id < y->id);
}

enum err shipped_sort(struct shipped_lines *l)
{
    struct slice rest = {l->bytes.ptr, l->bytes.len}, line;
    size_t len = 0;

    while (line_next(&rest, &line))
        len++;
    l->sorted = calloc(len + 1, sizeof *l->sorted);
    if (l->sorted == NULL)
        return ERR_NOMEM;
    rest = (struct slice){l->bytes.ptr, l->bytes.len};
    for (size_t i = 0; line_next(&rest, &line); i++)
        l->sorted[i] = (struct shipped_line){line_id(line), line};
    qsort(l->sorted, len, sizeof *l->sorted, compare_lines);
    for (size_t i = 0; i < len; i++)
        if (l->len == 0 || l->sorted[i].id != l->sorted[l->len - 1].id)
            l->sorted[l->len++] = l->sorted[i];
    return ERR_OK;
}

void shipped_walk(const struct shipped_lines *l, struct line_range range,
                  line_fn *fn, void *arg)
{
    for (size_t i = 0; i < l->len; i++) {
        const struct shipped_line *line =
            &l->sorted[range.is_forward ? i : l->len - 1 - i];

        if (line_is_in(range, line->id) && !fn(line->id, line->text, arg))
            return;
    }
}

void shipped_free(struct shipped_lines *l)
{
    if (l == NULL)
        return;
    buf_clear(&l->bytes);
    free(l->sorted);
    free(l);
}
