/* Writes and reads. One goes to the process of this node if it leads, else to the leader,
 * and back:
 *
 *     consensus_write -> calls_try -> process, or another member -> finish_wait
 *                            ^                                   |
 *                            └── no leader, or it has changed ───┘
 *
 * A request without an answer is sent again, to the next leader if there is a new one. A write
 * keeps its number in the session, so the leader does not carry it out twice. */
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "raft/consensus_int.h"

#define WAITS_MAX 4096
#define TRY_AGAIN_MS 20
#define ASK_MS 2000 /* then the leader is asked again, or another one */

/* A write or a read of this node. */
struct consensus_wait {
    struct list node;
    struct consensus *c;
    struct engine_call call; /* to the process of this node */
    struct raft_ask *ask;    /* to another member */
    struct node_id asked;    /* which */
    enum raft_ask_kind kind;
    bool is_local;   /* a read of what is here */
    uint64_t number; /* of a write in the session */
    uint64_t until_ms;
    bool was_sent; /* perhaps it is carried out */
    struct buf content;
    consensus_done_fn *done;
    void *arg;
};

/* ---- requests and answers as bytes ----------------------------------------*/

enum err raft_put_answer(struct buf *out, const struct raft_answer *a)
{
    const struct engine_result *r = &a->result;
    const uint64_t v[] = {a->status,     a->epoch,        a->id,
                          a->has_leader, r->write.status, r->write.revision,
                          r->revision,   r->entries,      r->has_more};
    enum err e = buf_add_varints(out, v, sizeof v / sizeof *v);

    if (e == ERR_OK)
        e = buf_add(out, a->leader.b, NODE_ID_LEN);
    return e == ERR_OK ? buf_add(out, a->entries.ptr, a->entries.len) : e;
}

enum err raft_read_answer(struct slice bytes, struct raft_answer *out)
{
    uint8_t leader[NODE_ID_LEN];
    struct raft_answer a = {0};
    struct cursor c;
    uint64_t v[9];

    cursor_init(&c, bytes.ptr, bytes.len);
    if (!cursor_varints(&c, v, 9) || v[0] > ENGINE_REFUSED ||
        v[4] > KV_FORGOTTEN || v[7] > KV_MAX_KEYS ||
        !cursor_bytes(&c, leader, sizeof leader) ||
        (v[3] != 0 && node_id_from_bytes(leader, &a.leader) != ERR_OK))
        return ERR_PROTO;
    a.status = (enum engine_status)v[0];
    a.epoch = v[1];
    a.id = v[2];
    a.has_leader = v[3] != 0;
    a.result = (struct engine_result){
        .status = a.status,
        .write = {.status = (enum kv_status)v[4], .revision = v[5]},
        .revision = v[6],
        .entries = (size_t)v[7],
        .has_more = v[8] != 0};
    a.entries = (struct slice){c.ptr, cursor_left(&c)};
    *out = a;
    return ERR_OK;
}

bool consensus_next_entry(struct slice *entries, struct kv_entry *out)
{
    struct cursor c;
    uint64_t v[5];
    struct slice key, value;

    cursor_init(&c, entries->ptr, entries->len);
    if (!cursor_varints(&c, v, 5) || v[3] > KV_KEY_MAX || v[4] > KV_VALUE_MAX ||
        !cursor_slice(&c, (size_t)v[3], &key) ||
        !cursor_slice(&c, (size_t)v[4], &value))
        return false;
    *out = (struct kv_entry){.key = key,
                             .value = value,
                             .created = v[0],
                             .revision = v[1],
                             .ttl_ms = v[2]};
    *entries = (struct slice){c.ptr, cursor_left(&c)};
    return true;
}

static enum err put_read(struct buf *out, const struct engine_read *r,
                         struct slice key, struct slice after)
{
    enum err e = buf_add_varints(
        out, (uint64_t[]){r->is_list, r->limit, key.len, after.len}, 4);

    if (e == ERR_OK)
        e = buf_add(out, key.ptr, key.len);
    return e == ERR_OK ? buf_add(out, after.ptr, after.len) : e;
}

/* The same as a frame for the process. */
static enum err translate_read(struct slice content, bool is_strong,
                               struct buf *out)
{
    struct cursor c;
    struct slice rest;
    uint64_t v[4];
    struct engine_read r;
    enum err e;

    cursor_init(&c, content.ptr, content.len);
    if (!cursor_varints(&c, v, 4) || v[2] > KV_KEY_MAX || v[3] > KV_KEY_MAX ||
        cursor_left(&c) != v[2] + v[3])
        return ERR_PROTO;
    (void)cursor_slice(&c, (size_t)(v[2] + v[3]), &rest);
    r = (struct engine_read){.is_strong = is_strong,
                             .is_list = v[0] != 0,
                             .limit = (size_t)v[1],
                             .key_len = (size_t)v[2],
                             .after_len = (size_t)v[3]};
    e = buf_add(out, &r, sizeof r);
    return e == ERR_OK ? buf_add(out, rest.ptr, rest.len) : e;
}

/* ERR_CLOSED: there is no process. */
static enum err call_process(struct consensus *c, struct engine_call *call,
                             enum raft_ask_kind kind, struct slice content,
                             bool is_strong)
{
    struct buf frame;
    enum err e;

    if (kind == RAFT_ASK_WRITE)
        return consensus_call(c, call, FRAME_WRITE, content);
    buf_init(&frame, sizeof(struct engine_read) + 2 * KV_KEY_MAX);
    e = translate_read(content, is_strong, &frame);
    if (e == ERR_OK)
        e = consensus_call(c, call, FRAME_READ,
                           (struct slice){frame.ptr, frame.len});
    buf_clear(&frame);
    return e;
}

/* ---- this node ------------------------------------------------------------*/

static void finish_wait(struct consensus_wait *w, enum err e,
                        const struct engine_result *r, struct slice entries)
{
    consensus_forget(w->c, &w->call);
    links_ask_cancel(w->ask);
    list_remove(&w->node);
    w->c->waits_len--;
    w->done(e, r, entries, w->arg);
    buf_clear(&w->content);
    free(w);
}

/* Nobody has carried it out in time. */
static void give_up(struct consensus_wait *w)
{
    enum err e = ERR_UNREACHABLE;

    /* A request that is still unanswered may yet be carried out. */
    if (w->was_sent || (w->kind == RAFT_ASK_WRITE &&
                        (w->call.number != 0 || links_ask_was_sent(w->ask))))
        e = ERR_TIMEOUT;
    else if (w->kind == RAFT_ASK_WRITE &&
             consensus_predict_write(w->c) == ERR_NO_SPACE)
        e = ERR_NO_SPACE;
    finish_wait(w, e, &(struct engine_result){0}, (struct slice){0});
}

static void try_later(struct consensus *c)
{
    if (!timer_is_active(c->soon))
        timer_start(c->soon, TRY_AGAIN_MS);
}

static void take_result(struct consensus_wait *w, const struct engine_result *r,
                        struct slice entries)
{
    switch (r->status) {
    case ENGINE_OK:
        finish_wait(w, ERR_OK, r, entries);
        break;
    case ENGINE_NO_SPACE:
        finish_wait(w, w->was_sent ? ERR_TIMEOUT : ERR_NO_SPACE, r, entries);
        break;
    case ENGINE_LOST:
        w->was_sent = w->kind == RAFT_ASK_WRITE;
        /* fall through */
    default:
        try_later(w->c);
    }
}

static void on_result(struct engine_call *call, const struct engine_result *r,
                      struct slice entries)
{
    take_result(LIST_ENTRY(call, struct consensus_wait, call), r, entries);
}

static void on_answer(enum err e, const struct raft_answer *a, void *arg)
{
    struct consensus_wait *w = arg;
    struct consensus *c = w->c;

    w->ask = NULL;
    if (e != ERR_OK) {
        /* The request may have arrived. */
        w->was_sent |= w->kind == RAFT_ASK_WRITE && e != ERR_UNREACHABLE;
        c->has_hint = false;
        try_later(c);
        return;
    }
    if (a->status == ENGINE_NOT_LEADER) {
        c->has_hint = a->has_leader;
        c->hint = a->leader;
    }
    take_result(w, &a->result, a->entries);
}

static const struct node_id *leader_of(const struct consensus *c)
{
    if (c->frames != NULL && c->state.has_leader)
        return &c->state.leader;
    return c->has_hint ? &c->hint : NULL;
}

static void try_wait(struct consensus_wait *w)
{
    struct consensus *c = w->c;
    struct slice content = {w->content.ptr, w->content.len};
    const struct node_id *leader = leader_of(c);
    enum err e = ERR_UNREACHABLE;

    /* The one that was asked leads no more, so perhaps it never answers. */
    if (w->ask != NULL && c->frames != NULL && c->state.has_leader &&
        !node_id_equal(&w->asked, &c->state.leader)) {
        links_ask_cancel(w->ask);
        w->ask = NULL;
        w->was_sent |= w->kind == RAFT_ASK_WRITE;
    }
    if (w->call.number != 0 || w->ask != NULL)
        return;
    /* A node whose process cannot run has no keys of its own to read. */
    if ((w->is_local && c->failure == ENGINE_DONE) ||
        (c->frames != NULL && c->state.is_leader))
        e = call_process(c, &w->call, w->kind, content, !w->is_local);
    else if (leader != NULL && !node_id_equal(leader, &c->cfg.self)) {
        w->asked = *leader;
        e = links_ask(c, leader, w->kind, content, ASK_MS, on_answer, w,
                      &w->ask);
    }
    if (e != ERR_OK)
        try_later(c);
}

void calls_try(struct consensus *c)
{
    uint64_t now = loop_now_ms(c->cfg.loop);

    LIST_FOREACH (it, tmp, &c->waits) {
        struct consensus_wait *w = LIST_ENTRY(it, struct consensus_wait, node);

        if (now >= w->until_ms)
            give_up(w);
        else
            try_wait(w);
    }
    if (!list_is_empty(&c->waits))
        try_later(c);
}

void calls_end(struct consensus *c, enum err e)
{
    LIST_FOREACH (it, tmp, &c->waits)
        finish_wait(LIST_ENTRY(it, struct consensus_wait, node), e,
                    &(struct engine_result){0}, (struct slice){0});
}

/* Writes up to this number are answered. */
static uint64_t first_open(const struct consensus *c)
{
    LIST_FOREACH (it, tmp, &c->waits) {
        const struct consensus_wait *w =
            LIST_ENTRY(it, struct consensus_wait, node);

        if (w->number != 0)
            return w->number;
    }
    return c->next_write;
}

/* NULL: answered. */
static struct consensus_wait *new_wait(struct consensus *c,
                                       enum raft_ask_kind kind,
                                       uint64_t timeout_ms,
                                       consensus_done_fn *done, void *arg)
{
    enum err e = !c->is_in                   ? ERR_NOT_FOUND
                 : c->is_closing             ? ERR_CLOSED
                 : c->waits_len >= WAITS_MAX ? ERR_LIMIT
                 : kind == RAFT_ASK_WRITE &&
                         c->next_write - first_open(c) >= KV_WINDOW - 1
                     ? ERR_LIMIT
                     : ERR_OK;
    struct consensus_wait *w = e == ERR_OK ? calloc(1, sizeof *w) : NULL;

    if (w == NULL) {
        done(e == ERR_OK ? ERR_NOMEM : e, &(struct engine_result){0},
             (struct slice){0}, arg);
        return NULL;
    }
    w->c = c;
    w->kind = kind;
    w->call.done = on_result;
    w->until_ms = loop_now_ms(c->cfg.loop) + timeout_ms;
    w->done = done;
    w->arg = arg;
    buf_init(&w->content, KV_COMMAND_MAX);
    list_push_back(&c->waits, &w->node);
    c->waits_len++;
    return w;
}

static void start_wait(struct consensus_wait *w, enum err e)
{
    if (e != ERR_OK)
        finish_wait(w, e, &(struct engine_result){0}, (struct slice){0});
    else
        try_wait(w);
}

void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg)
{
    struct kv_command full = *command; /* `done` may free it */
    struct consensus_wait *w =
        new_wait(c, RAFT_ASK_WRITE, timeout_ms, done, arg);

    if (w == NULL)
        return;
    full.session = c->session;
    full.answered = first_open(c);
    full.number = w->number = c->next_write++;
    start_wait(w, kv_put_command(&w->content, &full));
}

void consensus_read(struct consensus *c, const struct engine_read *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg)
{
    struct consensus_wait *w =
        new_wait(c, RAFT_ASK_READ, timeout_ms, done, arg);

    if (w == NULL)
        return;
    w->is_local = !r->is_strong;
    start_wait(w, put_read(&w->content, r, key, after));
}

/* ---- other members --------------------------------------------------------*/

/* A write or a read of another member, while the process works on it. */
struct raft_asked {
    struct list node; /* consensus.asked */
    struct consensus *c;
    struct engine_call call;
    struct stream *stream;
};

static void send_answer(struct consensus *c, struct stream *s,
                        struct raft_answer *a)
{
    struct buf out;

    /* With epoch 0 from a node that is about to begin the log, another would begin one too. */
    a->epoch = c->seat.id != 0 ? c->seat.epoch : c->begins ? 1 : 0;
    a->id = c->seat.id;
    a->has_leader = c->frames != NULL && c->state.has_leader;
    a->leader = a->has_leader ? c->state.leader : c->cfg.self;
    buf_init(&out, SIZE_MAX);
    if (raft_put_answer(&out, a) != ERR_OK ||
        stream_send(s, out.ptr, out.len, free, out.ptr) != ERR_OK) {
        buf_clear(&out);
        stream_reset(s, 0);
        return;
    }
    stream_finish(s);
}

static void drop_asked(struct raft_asked *x)
{
    consensus_forget(x->c, &x->call);
    list_remove(&x->node);
    free(x);
}

static void on_asked_result(struct engine_call *call,
                            const struct engine_result *r, struct slice entries)
{
    struct raft_asked *x = LIST_ENTRY(call, struct raft_asked, call);
    struct raft_answer a = {
        .status = r->status, .result = *r, .entries = entries};

    stream_set_ops(x->stream, NULL, NULL);
    send_answer(x->c, x->stream, &a);
    drop_asked(x);
}

static void on_asked_closed(struct stream *s, enum err e, void *arg)
{
    drop_asked(arg);
}

static const struct stream_ops asked_ops = {.closed = on_asked_closed};

static void pass_on(struct consensus *c, struct stream *s,
                    enum raft_ask_kind kind, struct slice content)
{
    struct raft_answer a = {.status = ENGINE_BUSY};
    struct raft_asked *x;
    enum err e;

    a.status = ENGINE_NOT_LEADER;
    if (c->frames == NULL || !c->state.is_leader) {
        send_answer(c, s, &a);
        return;
    }
    x = calloc(1, sizeof *x);
    if (x == NULL) {
        stream_reset(s, 0);
        return;
    }
    x->c = c;
    x->stream = s;
    x->call.done = on_asked_result;
    list_push_back(&c->asked, &x->node);
    stream_set_ops(s, &asked_ops, x);
    e = call_process(c, &x->call, kind, content, true);
    if (e == ERR_OK)
        return;
    stream_set_ops(s, NULL, NULL);
    drop_asked(x);
    if (e == ERR_PROTO)
        stream_reset(s, 0);
    else
        send_answer(c, s, &a);
}

static bool read_leaving(struct consensus *c, struct cursor *in,
                         struct node_id *out)
{
    uint8_t id[NODE_ID_LEN];
    struct member_said *m;

    if (!cursor_bytes(in, id, sizeof id) ||
        node_id_from_bytes(id, out) != ERR_OK)
        return false;
    m = consensus_said(c, out);
    if (m != NULL)
        m->is_leaving = true;
    return true;
}

static void read_flags(struct cursor *in, struct member_said *m)
{
    if (!cursor_u8(in, &m->flags))
        m->flags = 0;
    m->flags_ms = clock_mono_ms();
}

void calls_asked(struct consensus *c, struct stream *s,
                 const struct node_id *from, struct slice request)
{
    struct member_said *m = consensus_said(c, from);
    struct raft_answer a = {.status = ENGINE_OK};
    struct node_id left;
    struct cursor in;
    uint64_t id;
    uint8_t kind, flags;

    cursor_init(&in, request.ptr, request.len);
    if (m == NULL || !cursor_u8(&in, &kind)) {
        stream_reset(s, 0);
        return;
    }
    switch (kind) {
    case RAFT_ASK_WRITE:
    case RAFT_ASK_READ:
        pass_on(c, s, (enum raft_ask_kind)kind,
                (struct slice){in.ptr, cursor_left(&in)});
        return;
    case RAFT_ASK_JOIN:
        if (cursor_u64le(&in, &id))
            m->id = id;
        m->is_leaving = false;
        read_flags(&in, m);
        break;
    case RAFT_ASK_LEAVE:
        if (!read_leaving(c, &in, &left)) {
            stream_reset(s, 0);
            return;
        }
        a.result.has_more = consensus_has_server(c, &left);
        break;
    case RAFT_ASK_LEADER:
        if (cursor_u64le(&in, &id))
            read_flags(&in, m);
        break;
    default:
        stream_reset(s, 0);
        return;
    }
    if (c->frames == NULL || !c->state.is_leader)
        a.status = ENGINE_NOT_LEADER;
    flags = consensus_response_flags(c, m);
    a.entries = (struct slice){&flags, sizeof flags};
    a.result.revision = c->state.revision;
    send_answer(c, s, &a);
    consensus_look(c);
}
