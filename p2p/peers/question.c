/* Tracks a query to many peers: which responses are outstanding, and when the
 * query ends. have.c and find.c send the queries and collect the responses. If
 * the query is a lookup, the core sends it to further members under the same number. */
#include <stdlib.h>

#include "base/array.h"
#include "base/rng.h"
#include "peers/peers_int.h"

static void end_question(struct question *q)
{
    if (q->is_over)
        return;
    q->is_over = true;
    timer_stop(q->timer);
    peers_notify_soon(q->peers);
}

static void on_timer(struct timer *t, void *arg)
{
    struct question *q = arg;

    if (q->has_lookup)
        peers_step(q->peers, &(struct core_event){.kind = CORE_END_LOOKUP,
                                                  .request = q->request});
    end_question(q);
}

/* The core may be in a step, so the timer ends the lookup. */
void question_end_soon(struct question *q)
{
    if (!q->is_over)
        timer_start(q->timer, 0);
}

static void end_if_complete(struct question *q)
{
    if (q->is_sent && q->asked_len == 0 && !q->has_lookup)
        end_question(q);
}

static struct question *find_question(const struct peers *p, uint64_t type,
                                      uint64_t request)
{
    LIST_FOREACH (it, tmp, &p->questions) {
        struct question *q = LIST_ENTRY(it, struct question, node);

        if (q->request == request && q->type == type)
            return q;
    }
    return NULL;
}

/* Returns false if no response is expected from this connection. */
static bool remove_asked(struct question *q, uint64_t conn)
{
    size_t i = 0;

    while (i < q->asked_len && q->asked[i].conn != conn)
        i++;
    if (i == q->asked_len)
        return false;
    q->asked[i] = q->asked[--q->asked_len];
    end_if_complete(q);
    return true;
}

enum err question_ask(struct peers *p, struct question *q, struct core_event *e,
                      const struct peers_search *search, uint64_t timeout_ms)
{
    enum err result = timer_new(p->cfg.loop, on_timer, q, &q->timer);

    if (result != ERR_OK)
        return result;
    q->peers = p;
    q->request = e->request = ++p->last_request;
    q->report_missing = search->missing;
    q->has_lookup = p->is_online && (search->missing != NULL ||
                                     search->options.reach != LOOKUP_LINKS);
    e->lookup = q->has_lookup ? &search->options : NULL;
    buf_init(&q->missing, SIZE_MAX);
    list_push_back(&p->questions, &q->node);
    timer_start(q->timer, timeout_ms);
    if (p->is_online)
        peers_step(p, e);
    q->is_sent = true;
    end_if_complete(q);
    return ERR_OK;
}

void questions_sent(struct peers *p, const struct link *l, const uint8_t *frame,
                    size_t len)
{
    struct node_frame f;
    struct question *q;
    struct cursor body;
    uint64_t request;
    size_t used;

    if (list_is_empty(&p->questions) ||
        node_frame_read(frame, len, &f, &used) != ERR_OK)
        return;
    /* The body of every query begins with its number. */
    cursor_init(&body, f.body, f.len);
    if (!cursor_varint(&body, &request))
        return;
    q = find_question(p, f.type, request);
    if (q == NULL)
        return;
    /* If memory runs out, the response of this peer is ignored. */
    if (ARRAY_GROW(q->asked, q->asked_len, q->asked_cap) != ERR_OK)
        return;
    q->asked[q->asked_len++] = (struct question_link){l->number, l->id};
}

void questions_looked(struct peers *p, const struct core_action *a)
{
    LIST_FOREACH (it, tmp, &p->questions) {
        struct question *q = LIST_ENTRY(it, struct question, node);

        if (q->request != a->request)
            continue;
        q->has_lookup = false;
        if (a->end > a->begin)
            (void)!buf_add(&q->missing, p->acts.bytes.ptr + a->begin,
                           a->end - a->begin);
        end_if_complete(q);
    }
}

struct question *question_answered(struct peers *p, enum node_msg_type type,
                                   const struct core_action *a)
{
    struct question *q = find_question(p, type, a->request);

    if (q == NULL || q->is_over || (a->conn != 0 && !remove_asked(q, a->conn)))
        return NULL;
    peers_notify_soon(p);
    return q;
}

void questions_link_gone(struct peers *p, uint64_t conn)
{
    LIST_FOREACH (it, tmp, &p->questions) {
        struct question *q = LIST_ENTRY(it, struct question, node);

        if (!q->is_over)
            (void)remove_asked(q, conn);
    }
}

static void report_missing(struct question *q)
{
    for (size_t i = 0; i < q->asked_len; i++) {
        struct lookup_missing m = {q->asked[i].id, LOOKUP_NO_RESPONSE};

        (void)!buf_add(&q->missing, &m, sizeof m);
    }
    q->report_missing((const struct lookup_missing *)q->missing.ptr,
                      q->missing.len / sizeof(struct lookup_missing), q->arg);
}

void questions_notify(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->questions) {
        struct question *q = LIST_ENTRY(it, struct question, node);
        bool is_over = q->is_over;

        if (is_over)
            list_remove(&q->node);
        if (is_over && q->report_missing != NULL)
            report_missing(q);
        q->notify(q, is_over);
        if (!is_over)
            continue;
        timer_free(q->timer);
        buf_clear(&q->missing);
        free(q->asked);
        free(q);
    }
}

void questions_init(struct peers *p)
{
    list_init(&p->questions);
    p->last_request = rng_u64() >> 8;
}

void questions_close(struct peers *p, bool now)
{
    LIST_FOREACH (it, tmp, &p->questions) {
        end_question(LIST_ENTRY(it, struct question, node));
    }
    if (now)
        questions_notify(p);
}
