#include <stdlib.h>

#include "server/files/files_int.h"
#include "server/node/exchange.h"

#define WARM_UP_MS 10000
#define RECENT_MS 10000 /* a request makes its sender a target for this long */

/* Times are by the loop's clock. */
struct responder {
    struct cluster_files *files;
    struct node_id id;
    struct list queue, flight; /* struct list_question */
    struct defer send;
    bool is_in_flight;
    uint64_t sent_ms;
    uint64_t failed_ms; /* of the latest request; 0: it has succeeded */
    enum err failure;   /* of that request; ERR_OK also after a sign of life */
    uint64_t
        requested_ms; /* its latest request to this node; 0: none recently */
};

static uint64_t now_ms(const struct cluster_files *f)
{
    return loop_now_ms(f->node->loop);
}

static bool is_linked(const struct cluster_files *f, const struct node_id *id)
{
    const struct peer *p =
        f->node->peers != NULL ? peers_get(f->node->peers, id) : NULL;

    return p != NULL && p->is_member;
}

/* ---- requests -------------------------------------------------------------------*/

static struct list_question *pop_question(struct list *list)
{
    struct list *node = list_pop_front(list);

    return node != NULL ? LIST_ENTRY(node, struct list_question, node) : NULL;
}

/* Put the questions in flight back at the front of the queue. */
static void requeue_flight(struct responder *r)
{
    list_splice_back(&r->flight, &r->queue);
    list_splice_back(&r->queue, &r->flight);
}

/* The connection may have belonged to an earlier process of the member, so a linked member gets each
 * question a second time. */
static void fail_flight(struct responder *r, enum err e)
{
    const bool may_repeat = e != ERR_UNSUPPORTED && !r->files->is_closing &&
                            is_linked(r->files, &r->id);

    r->failed_ms = now_ms(r->files);
    r->failure = e;
    LIST_FOREACH (it, next, &r->flight) {
        struct list_question *q = LIST_ENTRY(it, struct list_question, node);

        if (may_repeat && !q->was_repeated) {
            q->was_repeated = true;
            continue;
        }
        list_remove(it);
        q->done(q, NULL, 0);
    }
}

/* The questions that remain in flight were not answered. */
static enum err deliver_answers(struct responder *r, struct slice response)
{
    struct list_answer answer;
    uint64_t wall_ms;
    struct cursor c;

    cursor_init(&c, response.ptr, response.len);
    if (!cursor_varint(&c, &wall_ms) || cursor_left(&c) == 0)
        return ERR_PROTO;
    for (size_t i = 0; cursor_left(&c) > 0 && !list_is_empty(&r->flight); i++) {
        struct list_question *q =
            LIST_ENTRY(r->flight.next, struct list_question, node);

        if (!list_answer_read(&c, &answer))
            return ERR_PROTO;
        if (q->index != i)
            continue; /* this answer's question was withdrawn */
        list_remove(&q->node);
        q->done(q, &answer, wall_ms);
    }
    return ERR_OK;
}

static void on_response(enum err e, const struct node_id *peer,
                        struct slice response, void *arg)
{
    struct responder *r = arg;

    r->is_in_flight = false;
    r->failed_ms = 0;
    r->failure = ERR_OK;
    if (e == ERR_OK && !file_list_is_full_member(r->files, peer))
        e = ERR_ACCESS;
    if (e == ERR_OK)
        e = deliver_answers(r, response);
    if (e != ERR_OK)
        fail_flight(r, e);
    requeue_flight(r);
    if (!list_is_empty(&r->queue))
        loop_defer(r->files->node->loop, &r->send);
}

static void send_request(struct defer *d)
{
    struct responder *r = LIST_ENTRY(d, struct responder, send);
    struct list_question *q;
    struct buf request;
    enum err e;

    if (r->is_in_flight || list_is_empty(&r->queue))
        return;
    buf_init(&request, FILES_REQUEST_MAX);
    e = buf_add_u8(&request, FILES_LIST);
    for (size_t i = 0; i < LIST_BATCH && (q = pop_question(&r->queue)) != NULL;
         i++) {
        q->index = i;
        list_push_back(&r->flight, &q->node);
        if (e == ERR_OK)
            e = list_question_write(q->selector, q->fingerprint, &request);
    }
    r->is_in_flight = true;
    r->sent_ms = now_ms(r->files);
    if (e == ERR_OK)
        e = exchange_start(r->files->exchanges, &r->id, &request, on_response,
                           r);
    buf_clear(&request);
    if (e != ERR_OK)
        on_response(e, &r->id, (struct slice){0}, r);
}

/* NULL: out of memory. */
static struct responder *get_responder(struct cluster_files *f,
                                       const struct node_id *id)
{
    struct responder *r = map_get(&f->responders.by_id, id);

    if (r != NULL)
        return r;
    r = calloc(1, sizeof *r);
    if (r == NULL || map_set(&f->responders.by_id, id, r) != ERR_OK) {
        free(r);
        return NULL;
    }
    r->files = f;
    r->id = *id;
    r->send.fn = send_request;
    list_init(&r->queue);
    list_init(&r->flight);
    return r;
}

enum err responders_ask(struct cluster_files *f, struct list_question *q)
{
    struct responder *r = get_responder(f, &q->to);

    if (r == NULL)
        return ERR_NOMEM;
    q->was_repeated = false;
    list_push_back(&r->queue, &q->node);
    loop_defer(f->node->loop, &r->send);
    return ERR_OK;
}

void responders_withdraw(struct list_question *q)
{
    list_remove(&q->node);
}

bool responders_is_prompt(struct cluster_files *f, const struct node_id *id)
{
    const struct responder *r = map_get(&f->responders.by_id, id);

    if (r == NULL)
        return true;
    if (r->is_in_flight && now_ms(f) - r->sent_ms >= FILES_WAIT_MS &&
        r->requested_ms < r->sent_ms)
        return false;
    /* The link of a frozen member outlasts several requests. */
    return r->failure == ERR_OK ||
           (r->failure != ERR_TIMEOUT && is_linked(f, id));
}

bool responders_is_refusing(struct cluster_files *f, const struct node_id *id)
{
    const struct responder *r = map_get(&f->responders.by_id, id);

    return r != NULL && r->failure == ERR_UNSUPPORTED;
}

/* ---- targets --------------------------------------------------------------------*/

void responders_forget_targets(struct cluster_files *f)
{
    f->responders.has_targets = false;
}

void responders_begin_warm_up(struct cluster_files *f)
{
    f->responders.warm_until_ms = now_ms(f) + WARM_UP_MS;
    responders_forget_targets(f);
}

void responders_note_request(struct cluster_files *f, const struct node_id *id)
{
    struct responder *r =
        file_list_is_full_member(f, id) ? get_responder(f, id) : NULL;

    if (r == NULL)
        return;
    if (r->requested_ms == 0)
        responders_forget_targets(f);
    r->requested_ms = now_ms(f);
    r->failure = ERR_OK;
}

void responders_note_link(struct cluster_files *f, const struct node_id *id,
                          bool is_up)
{
    responders_forget_targets(f);
    if (is_up && map_get(&f->responders.by_id, id) != NULL)
        responders_note_request(f, id);
}

static enum err add_linked(struct cluster_files *f)
{
    const struct peer *p;
    enum err e = ERR_OK;

    for (size_t it = 0; e == ERR_OK && f->node->peers != NULL &&
                        (p = peers_next(f->node->peers, &it)) != NULL;)
        if (p->is_member && file_list_is_full_member(f, &p->id))
            e = buf_add(&f->responders.targets, &p->id, sizeof p->id);
    return e;
}

static enum err add_unlinked(struct cluster_files *f, bool wants_permanent)
{
    struct responders *rs = &f->responders;
    const struct cluster_member *m;
    enum err e = ERR_OK;
    size_t added = 0;

    for (size_t it = 0;
         e == ERR_OK && (m = node_next_member(f->node, &it)) != NULL;) {
        const struct responder *r = map_get(&rs->by_id, &m->id);
        const bool is_wanted = (wants_permanent && !m->is_ephemeral) ||
                               (r != NULL && r->requested_ms != 0);

        if (m->is_consumer || !file_list_is_full_member(f, &m->id))
            continue;
        rs->permanent += !m->is_ephemeral;
        if (is_linked(f, &m->id))
            continue;
        if (is_wanted && added++ < TARGETS_UNLINKED_MAX)
            e = buf_add(&rs->targets, &m->id, sizeof m->id);
        else if (!m->is_ephemeral && node_is_online(f->node, &m->id))
            rs->lacks_permanent = true;
    }
    return e;
}

enum err responders_choose_targets(struct cluster_files *f)
{
    struct responders *rs = &f->responders;
    enum err e;

    if (rs->has_targets)
        return ERR_OK;
    rs->targets.len = rs->permanent = 0;
    rs->lacks_permanent = false;
    e = add_linked(f);
    /* A consumer has no list to fall back on, so it dials if it has no link. */
    if (e == ERR_OK)
        e = add_unlinked(
            f, now_ms(f) < rs->warm_until_ms ||
                   (rs->targets.len == 0 && file_list_is_consumer(f)));
    rs->has_targets = e == ERR_OK;
    return e;
}

/* ---- life -----------------------------------------------------------------------*/

void responders_init(struct cluster_files *f)
{
    map_init(&f->responders.by_id, sizeof(struct node_id), SIZE_MAX);
    buf_init(&f->responders.targets, SIZE_MAX);
    responders_begin_warm_up(f);
}

static void free_responder(struct responder *r)
{
    loop_defer_cancel(&r->send);
    free(r);
}

void responders_tick(struct cluster_files *f)
{
    struct map *all = &f->responders.by_id;
    struct responder *r;

    responders_forget_targets(f);
    for (size_t it = 0; (r = map_next(all, &it, NULL)) != NULL;) {
        if (now_ms(f) - r->requested_ms >= RECENT_MS)
            r->requested_ms = 0;
        if (!r->is_in_flight && list_is_empty(&r->queue) &&
            r->requested_ms == 0 && now_ms(f) - r->failed_ms >= WARM_UP_MS)
            free_responder(map_remove(all, &r->id));
    }
}

void responders_clear(struct cluster_files *f)
{
    struct responder *r;

    for (size_t it = 0;
         (r = map_next(&f->responders.by_id, &it, NULL)) != NULL;)
        free_responder(r);
    map_clear(&f->responders.by_id);
    buf_clear(&f->responders.targets);
}
