/* The part of a successor: saying which content it keeps, and taking over that of a draining member.
 *
 * A takeover fetches one blob, and then keeps it for the reason that the member had. The member
 * repeats its requests, so a failed takeover that nobody asks about is dropped. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "images/survey.h"
#include "server/fleet/holds/holds_int.h"
#include "server/node/node.h"

#define EXPIRY_MS 60000
/* A request may take this long, so clocks that differ by less count as equal. */
#define CLOCKS_EQUAL_MS 2000

struct takeover {
    struct hold hold; /* wanted until the content has arrived */
    struct holds *holds;
    struct node_id member;
    struct store_reason reason;
    bool is_recording; /* the store has a pointer to the takeover */
    enum drain_answer answer;
    uint64_t asked_ms;
};

/* A request that waits for the store. */
struct takeover_request {
    struct holds *holds;
    struct exchange *exchange;
    const struct node_id *member;
    enum drain_request type;
    enum drain_answer
        if_full; /* for content that finds the table of takeovers full */
    size_t len;
    struct store_reason reasons[DRAIN_REASONS_MAX];
    enum hold_kind
        kinds[DRAIN_REASONS_MAX]; /* before the store changes a reason */
    enum store_standing standings[DRAIN_REASONS_MAX];
};

static void make_id(const struct store_reason *r,
                    char out[static HASH_TEXT_SIZE])
{
    struct {
        struct hash hash, name;
        uint8_t kind;
    } key = {.hash = r->hash, .kind = (uint8_t)r->kind};
    struct hash id;

    hash_bytes(r->name, strlen(r->name), &key.name);
    hash_bytes(&key, sizeof key, &id);
    hash_format(&id, out);
}

static enum drain_answer answer_error(enum err e)
{
    return e == ERR_NO_SPACE || e == ERR_TOO_LARGE ? ANSWER_NO_SPACE
                                                   : ANSWER_FAILED;
}

/* A failure is reported until it expires. The next request then starts another takeover. */
static void on_taken(enum err e, void *arg)
{
    struct takeover *t = arg;
    char hash[HASH_SHORT_SIZE];

    if (e == ERR_OK || e == ERR_NOT_FOUND || t->holds->is_stopping) {
        hold_drop(&t->hold, false);
        return;
    }
    hash_format_short(&t->reason.hash, hash);
    log_warn(LOG_STORE, "cannot keep blob %s of a draining member: %s", hash,
             err_text(e));
    t->is_recording = false;
    t->answer = answer_error(e);
    t->asked_ms = loop_now_ms(t->holds->cfg.node->loop);
}

/* The content of a pin or a base becomes a cached file when its tag is removed. */
static void keep_content(struct takeover *t)
{
    struct store *store = t->holds->cfg.node->store;
    struct store_tag tag = {.hash = t->reason.hash};
    enum hold_kind kind = hold_kind_of(&t->reason, &(struct hold_subject){0});

    assert(t->hold.state == HOLD_KEPT);                  /* invariant 2 */
    assert(hold_kinds[kind].drain == DRAIN_BY_HANDOVER); /* invariant 4 */
    memcpy(tag.name, t->reason.name, sizeof tag.name);
    if (kind == HOLD_PIN || kind == HOLD_BASE)
        store_take_hold(store, &tag, on_taken, t);
    else
        store_take_reason(store, &t->reason, on_taken, t);
}

static void on_hold_changed(struct hold *h, enum hold_event event, enum err e)
{
    struct takeover *t = (struct takeover *)h;

    if (event != HOLD_ENDED)
        return;
    if (e != ERR_OK) {
        t->answer = answer_error(e);
        return;
    }
    t->answer = ANSWER_FETCHING;
    hold_want(h, false);
    t->is_recording = true;
    keep_content(t);
}

/* If memory runs out, the content waits for a later request. */
static void start_takeover(const struct takeover_request *rq,
                           const struct store_reason *r, const char *id)
{
    struct holds *h = rq->holds;
    struct node *n = h->cfg.node;
    struct takeover *t = hold_add(&h->takeovers, id, &r->hash);

    if (t == NULL)
        return;
    t->holds = h;
    t->member = *rq->member;
    t->reason = *r;
    t->answer = ANSWER_FETCHING;
    t->asked_ms = loop_now_ms(n->loop);
    t->hold.is_sequence = r->is_sequence;
    hold_want(&t->hold, true);
}

static void prepare_fetch(struct hold_attempt *a)
{
    const struct takeover *t = (struct takeover *)a->hold;
    struct node_addr source;

    node_addr_init(&source, &t->member);
    a->request.sources = &source;
    a->request.sources_len = 1;
    a->request.expected_size = t->reason.is_sequence ? 0 : t->reason.bytes;
    hold_start_transfer(a, ERR_OK);
}

static enum drain_answer answer_missing(const struct takeover_request *rq,
                                        const struct store_reason *r,
                                        bool has_copy, uint64_t *copied)
{
    struct holds *h = rq->holds;
    char id[HASH_TEXT_SIZE];
    struct takeover *t;

    make_id(r, id);
    t = hold_find(&h->takeovers, id);
    /* A failed takeover expires while another member has the content. */
    if (t != NULL && t->hold.is_wanted && rq->type == DRAIN_TAKE)
        t->asked_ms = loop_now_ms(h->cfg.node->loop);
    if (t != NULL && t->hold.state == HOLD_FETCHING) {
        struct transfer_info *info = hold_get_transfer(&t->hold);

        *copied = info != NULL ? info->bytes_done : 0;
        free(info);
    }
    if (t != NULL)
        return t->answer;
    /* The member that has a copy takes over its name, so that no other one downloads it. */
    if (rq->type != DRAIN_TAKE && !has_copy)
        return ANSWER_MISSING;
    if (store_exceeds_quota(h->cfg.node->store, r->bytes) && !has_copy)
        return ANSWER_NO_SPACE;
    /* Only a drain lets a member store content here. Its entry may still be under way. */
    if (!survey_is_draining(h->cfg.survey, rq->member))
        return has_copy ? ANSWER_COPY : ANSWER_NO_DRAIN;
    if (h->takeovers.rows.len == DRAIN_REASONS_MAX)
        return rq->if_full;
    start_takeover(rq, r, id);
    return ANSWER_FETCHING;
}

/* Further content waits for the running takeovers, but not for failed ones. */
static enum drain_answer find_failure(const struct holds *h)
{
    const struct takeover *t;

    for (size_t it = 0; (t = hold_next(&h->takeovers, &it)) != NULL;)
        if (t->answer == ANSWER_FETCHING)
            return ANSWER_FETCHING;
    t = hold_next(&h->takeovers, &(size_t){0});
    return t != NULL ? t->answer : ANSWER_FETCHING;
}

static enum drain_answer answer_reason(const struct takeover_request *rq,
                                       size_t i, uint64_t *copied)
{
    static const enum drain_answer answers[] = {
        [STANDING_HELD] = ANSWER_HELD,
        [STANDING_CONFLICT] = ANSWER_CONFLICT,
        [STANDING_NO_DOCUMENT] = ANSWER_NO_DOCUMENT};
    const struct store_reason *r = &rq->reasons[i];
    enum store_standing standing = rq->standings[i];

    assert(!handover_is_draining(rq->holds)); /* invariant 2 */
    if (rq->kinds[i] == HOLD_IMAGE)
        return standing == STANDING_HELD && r->kind == REASON_TAG
                   ? ANSWER_HELD
                   : ANSWER_MISSING;
    /* Without a tag, the content would be pruned. The member offers it under another one. */
    if (rq->kinds[i] == HOLD_TAG && r->kind != REASON_TAG)
        return ANSWER_CONFLICT;
    if (standing == STANDING_COPY || standing == STANDING_MISSING)
        return answer_missing(rq, r, standing == STANDING_COPY, copied);
    return answers[standing];
}

static void on_checked(enum err e, void *arg)
{
    struct takeover_request *rq = arg;
    struct buf b;

    buf_init(&b, DRAIN_MESSAGE_MAX);
    rq->if_full = find_failure(rq->holds);
    /* A node that is leaving confirms nothing. */
    if (rq->holds->is_stopping || handover_is_draining(rq->holds))
        e = ERR_REFUSED;
    for (size_t i = 0; e == ERR_OK && i < rq->len; i++) {
        uint64_t copied = 0;
        enum drain_answer answer = answer_reason(rq, i, &copied);

        e = drain_write_answer(&b, answer, copied);
    }
    exchange_reply(rq->exchange, e, &b);
    free(rq);
}

/* Convert the times to this node's clock. `*slack_ms` is the uncertainty of the result. */
static bool read_request(struct slice bytes, struct takeover_request *rq,
                         uint64_t *slack_ms)
{
    uint64_t now = clock_wall_ms(), sent_ms;
    struct cursor c;

    cursor_init(&c, bytes.ptr, bytes.len);
    if (!drain_read_head(&c, &rq->type, &sent_ms))
        return false;
    if (max_u64(now, sent_ms) - min_u64(now, sent_ms) < CLOCKS_EQUAL_MS)
        sent_ms = now;
    *slack_ms = sent_ms == now ? 0 : DRAIN_EXCHANGE_MS;
    for (; cursor_left(&c) > 0 && rq->len < DRAIN_REASONS_MAX; rq->len++) {
        struct store_reason *r = &rq->reasons[rq->len];
        enum hold_kind kind;

        if (!drain_read_reason(&c, r))
            return false;
        kind = rq->kinds[rq->len] = hold_kind_of(r, &(struct hold_subject){0});
        if (hold_kinds[kind].drain != DRAIN_BY_HANDOVER &&
            !(kind == HOLD_IMAGE && rq->type == DRAIN_ASK_HELD))
            return false;
        r->set_ms = max_u64(sub_or_zero(r->set_ms + now, sent_ms), 1);
    }
    return cursor_left(&c) == 0;
}

void takeover_serve(struct holds *h, struct exchange *x,
                    const struct node_id *peer, struct slice request)
{
    struct takeover_request *rq = calloc(1, sizeof *rq);
    uint64_t slack_ms;

    if (rq == NULL || !read_request(request, rq, &slack_ms)) {
        exchange_reply(x, rq == NULL ? ERR_NOMEM : ERR_PROTO, NULL);
        free(rq);
        return;
    }
    rq->holds = h;
    rq->exchange = x;
    rq->member = peer;
    store_check_reasons(h->cfg.node->store, rq->reasons, rq->len, slack_ms,
                        rq->standings, on_checked, rq);
}

enum err takeover_open(struct holds *h)
{
    h->takeovers = (struct hold_table){.loop = h->cfg.node->loop,
                                       .store = h->cfg.node->store,
                                       .transfers = h->cfg.node->transfers,
                                       .row_size = sizeof(struct takeover),
                                       .retry_first_ms = 1000,
                                       .retry_max_ms = 30000,
                                       .prepare = prepare_fetch,
                                       .changed = on_hold_changed};
    return hold_table_open(&h->takeovers);
}

void takeover_tick(struct holds *h)
{
    uint64_t now = loop_now_ms(h->cfg.node->loop);
    struct takeover *t;

    for (size_t it = 0; (t = hold_next(&h->takeovers, &it)) != NULL;)
        if (!t->is_recording &&
            ((t->answer != ANSWER_FETCHING && now - t->asked_ms >= EXPIRY_MS) ||
             !survey_is_draining(h->cfg.survey, &t->member)))
            hold_drop(&t->hold, true);
}

/* The member offers the content again after a restart. */
void takeover_close(struct holds *h)
{
    struct takeover *t;

    for (size_t it = 0; (t = hold_next(&h->takeovers, &it)) != NULL;)
        if (!t->is_recording)
            hold_drop(&t->hold, true);
    while (h->takeovers.rows.len > 0)
        loop_run_once(h->cfg.node->loop, 100);
    hold_table_close(&h->takeovers, true);
}
