/* Which peer has which blob.
 *
 * Our question goes to the members, and with lookup_options.asks_non_members to other peers.
 * Answers are passed on as they arrive, so a slow peer delays only the end.
 *
 * A question of a peer is answered from the store. */
#include <stdlib.h>

#include "base/array.h"
#include "peers/peers_int.h"
#include "store/store.h"

/* ---- our questions ------------------------------------------------------*/

struct holders_question {
    struct question question;
    size_t hashes;     /* how many it is about */
    struct holder *at; /* the answers */
    size_t len, cap;
    size_t told; /* of them, to `heard` */
    peers_holders_fn *heard, *done;
};

/* Each connection answers once, so there are no more answers to each question about a blob
 * than peers. */
void have_heard(struct peers *p, const struct core_action *a)
{
    struct holders_question *q =
        (void *)question_answered(p, NODE_MSG_HAVE_ASK, a);

    if (q == NULL || a->len != q->hashes)
        return;
    for (size_t i = 0; i < a->len; i++) {
        if (a->len > 1 && a->haves[i].state == NODE_HAVE_NOT)
            continue;
        if (ARRAY_GROW(q->at, q->len, q->cap) != ERR_OK)
            return;
        q->at[q->len++] = (struct holder){.peer = a->id,
                                          .state = a->haves[i].state,
                                          .size = a->haves[i].size,
                                          .held = a->haves[i].held,
                                          .heard_ms = peers_now(p),
                                          .which = i};
    }
}

static void notify_holders(struct question *question, bool is_over)
{
    struct holders_question *q = (void *)question;
    size_t begin = q->told;

    q->told = q->len;
    if (q->heard != NULL && begin < q->len)
        q->heard(q->at + begin, q->len - begin, question->arg);
    if (!is_over)
        return;
    q->done(q->at, q->len, question->arg);
    free(q->at);
}

void peers_ask_holders(struct peers *p, const struct peers_question *question)
{
    struct holders_question *q = calloc(1, sizeof *q);
    struct core_event e = {.kind = CORE_ASK_HAVE,
                           .hashes = question->hashes,
                           .len = question->len};

    if (q != NULL) {
        q->question.type = NODE_MSG_HAVE_ASK;
        q->question.notify = notify_holders;
        q->hashes = question->len;
        q->heard = question->heard;
        q->done = question->done;
        q->question.arg = question->arg;
    }
    if (q == NULL || question_ask(p, &q->question, &e, &question->search,
                                  question->timeout_ms) != ERR_OK) {
        free(q);
        question->done(NULL, 0, question->arg);
    }
}

/* ---- questions of peers -------------------------------------------------*/

struct have_answer {
    struct list node;    /* have.answers; unlinked when cancelled */
    struct peers *peers; /* NULL: cancelled */
    uint64_t conn, request;
    size_t len, left;
    struct answer_at {
        struct have_answer *answer;
        struct node_have have;
    } at[];
};

static void send_answer(struct have_answer *an)
{
    struct peers *p = an->peers;
    struct link *l = link_find(p, an->conn);
    struct node_have haves[NODE_LIST_MAX];
    struct buf frame;

    for (size_t i = 0; i < an->len; i++)
        haves[i] = an->at[i].have;
    buf_init(&frame, NODE_FRAME_MAX + 16);
    /* Without memory the peer gets no answer, and may ask again. */
    if (l != NULL &&
        node_write_have(&frame, an->request, haves, an->len) == ERR_OK)
        link_send(l, frame.ptr, frame.len);
    buf_clear(&frame);
}

/* A blob that the peer may not read is reported as absent. False: not decided yet. */
static bool hide_closed_blobs(struct have_answer *an)
{
    const struct peers_config *cfg = &an->peers->cfg;
    const struct link *l = link_find(an->peers, an->conn);

    if (l == NULL || cfg->may_see_blob == NULL)
        return true;
    for (size_t i = 0; i < an->len; i++) {
        struct node_have *have = &an->at[i].have;
        enum err e = have->state == NODE_HAVE_NOT
                         ? ERR_OK
                         : cfg->may_see_blob(&l->id, &have->hash, cfg->may_arg);

        if (e == ERR_AGAIN)
            return false;
        if (e != ERR_OK)
            *have =
                (struct node_have){.hash = have->hash, .state = NODE_HAVE_NOT};
    }
    return true;
}

static void end_answer(struct have_answer *an)
{
    if (an->peers != NULL) {
        if (!hide_closed_blobs(an))
            return;
        send_answer(an);
        list_remove(&an->node);
        an->peers->have.answers_len--;
    }
    free(an);
}

void peers_resume_answers(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->have.answers) {
        struct have_answer *an = LIST_ENTRY(it, struct have_answer, node);

        if (an->left == 0)
            end_answer(an);
    }
}

void have_from_item(const struct store_item *item, struct node_have *out)
{
    if (item->complete) {
        out->state = NODE_HAVE_WHOLE;
        out->size = out->held = item->size;
    } else if (item->held_bytes > 0) {
        out->state = NODE_HAVE_PARTIAL;
        out->size = item->size;
        out->held = item->held_bytes;
        if (out->size > 0 && out->held > out->size)
            out->held = out->size;
    }
}

static void on_stat(enum err e, const struct store_item *items, size_t len,
                    bool more, void *arg)
{
    struct answer_at *at = arg;
    struct have_answer *an = at->answer;

    if (e == ERR_OK && len == 1)
        have_from_item(&items[0], &at->have);
    if (--an->left == 0)
        end_answer(an);
}

void have_asked(struct peers *p, const struct core_action *a)
{
    struct have_answer *an;

    if (p->have.answers_len >= HAVE_MAX_ANSWERS || a->len == 0 ||
        a->len > NODE_LIST_MAX)
        return;
    an = calloc(1, sizeof *an + a->len * sizeof an->at[0]);
    if (an == NULL)
        return;
    an->peers = p;
    an->conn = a->conn;
    an->request = a->request;
    an->len = a->len;
    /* One more, so that an answer at once does not end it in the loop. */
    an->left = a->len + 1;
    list_push_back(&p->have.answers, &an->node);
    p->have.answers_len++;
    for (size_t i = 0; i < a->len; i++) {
        an->at[i].answer = an;
        an->at[i].have.hash = a->hashes[i];
        store_stat(p->cfg.store, &a->hashes[i], on_stat, &an->at[i]);
    }
    if (--an->left == 0)
        end_answer(an);
}

/* ---- announcements ------------------------------------------------------*/

static void on_announce(struct timer *t, void *arg)
{
    struct peers *p = arg;
    struct have *h = &p->have;
    struct core_event e = {
        .kind = CORE_ANNOUNCE, .haves = h->batch, .len = h->batch_len};

    if (p->is_online && h->batch_len > 0)
        peers_step(p, &e);
    h->batch_len = 0;
    map_clear(&h->by_hash);
    free(h->batch);
    h->batch = NULL;
}

/* The latest state of a blob replaces an older one. */
static struct node_have *place_for(struct have *h, const struct hash *hash)
{
    struct node_have *at = map_get(&h->by_hash, hash);

    if (at == NULL && h->batch_len < HAVE_BATCH &&
        map_set(&h->by_hash, hash, &h->batch[h->batch_len]) == ERR_OK)
        at = &h->batch[h->batch_len++];
    return at;
}

void peers_have(struct peers *p, const struct hash *hash, uint64_t size,
                enum node_have_state state)
{
    struct have *h = &p->have;
    struct node_have *at;

    if (!p->is_online)
        return;
    if (h->batch == NULL) {
        h->batch = calloc(HAVE_BATCH, sizeof *h->batch);
        if (h->batch == NULL)
            return;
        timer_start(h->timer, HAVE_PAUSE_MS);
    }
    at = place_for(h, hash);
    if (at == NULL)
        return;
    *at = (struct node_have){.hash = *hash, .state = state};
    if (state != NODE_HAVE_NOT)
        at->size = size;
    if (state == NODE_HAVE_WHOLE)
        at->held = size;
}

/* ---- starting and stopping ----------------------------------------------*/

enum err have_init(struct peers *p)
{
    list_init(&p->have.answers);
    map_init(&p->have.by_hash, HASH_SIZE, HAVE_BATCH);
    return timer_new(p->cfg.loop, on_announce, p, &p->have.timer);
}

void have_close(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->have.answers) {
        struct have_answer *an = LIST_ENTRY(it, struct have_answer, node);

        an->peers = NULL;
        list_remove(it);
        if (an->left == 0)
            free(an);
    }
    p->have.answers_len = 0;
}

void have_clear(struct peers *p)
{
    timer_free(p->have.timer);
    map_clear(&p->have.by_hash);
    free(p->have.batch);
}
