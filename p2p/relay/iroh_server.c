#include "relay/iroh_server.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "relay/iroh_carrier.h"
#include "relay/iroh_url.h"
#include "relay/iroh_wire.h"

#define LOGIN_MS 15000 /* includes DNS, TCP, TLS and the upgrade */
#define CHECK_MS 5000
#define PING_MS 15000
#define PONG_MS 10000
#define UNUSED_MS 60000
#define RETRY_FIRST_MS 250
#define RETRY_MAX_MS 30000
#define RETRY_URGENT_MS 2000 /* the longest backoff while datagrams wait */
#define WARNING_MS 600000    /* minimum interval between warnings */

#define WAITING_MAX (64u << 10)
/* Datagrams are dropped above this many unsent bytes, as on a congested link. */
#define UNSENT_MAX (256u << 10)
#define UNSENT_CONTROL_MAX (UNSENT_MAX + 2 * IROH_SEND_MAX)
/* The sizes of a QUIC datagram. The minimum also limits the work for one batch. */
#define DATAGRAM_MIN 21
#define DATAGRAM_MAX 65527

static void set_state(struct iroh_server *s, enum iroh_state state)
{
    s->status.state = state;
    s->state_ms = loop_now_ms(s->env->loop);
}

void iroh_server_stop(struct iroh_server *s)
{
    if (s->socket != NULL)
        s->env->carrier->close(s->socket);
    s->socket = NULL;
    s->has_signed = s->status.is_duplicate = s->status.is_throttled = false;
    s->status.rtt_us = 0;
    buf_clear(&s->waiting);
    timer_stop(s->timer);
    set_state(s, IROH_IDLE);
}

/* ---- failures -------------------------------------------------------------*/

static void schedule_retry(struct iroh_server *s, uint64_t at_ms)
{
    s->retry_ms = at_ms;
    timer_start(s->timer, sub_or_zero(at_ms, loop_now_ms(s->env->loop)));
}

static void on_failed(const char *why, void *arg)
{
    struct iroh_server *s = arg;
    uint64_t now_ms = loop_now_ms(s->env->loop);
    /* Dials outlast the loss of one session, because the next attempt follows at once. */
    bool is_brief =
        s->status.state == IROH_CONNECTED && s->backoff.failures == 0;

    snprintf(s->status.error, IROH_ERROR_SIZE, "%.*s", IROH_ERROR_SIZE - 1,
             why);
    for (char *c = s->status.error; *c != '\0'; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    if (now_ms >= s->warn_ms) {
        log_warn(LOG_NODE, "iroh relay: %s", s->status.error);
        s->warn_ms = now_ms + WARNING_MS;
        s->logs_login = true;
    }
    iroh_server_stop(s);
    set_state(s, IROH_FAILED);
    schedule_retry(s, now_ms + backoff_fail(&s->backoff, rng_u64()));
    s->env->stats.failures++;
    if (!is_brief)
        s->env->failed(s, s->env->arg);
}

/* `format` is a predicate whose subject is the server. */
__attribute__((format(printf, 2, 3))) static void
fail_session(struct iroh_server *s, const char *format, ...)
{
    struct slice name = iroh_url_authority(s->status.url);
    char predicate[IROH_ERROR_SIZE];
    struct errmsg why;
    va_list args;

    va_start(args, format);
    vsnprintf(predicate, sizeof predicate, format, args);
    va_end(args);
    err_set(&why, "%.*s %s", (int)name.len, (const char *)name.ptr, predicate);
    on_failed(why.text, s);
}

/* ---- sending --------------------------------------------------------------*/

static void send_control(struct iroh_server *s, struct slice frame)
{
    (void)s->env->carrier->send(s->socket, frame, UNSENT_CONTROL_MAX);
}

static void send_echo(struct iroh_server *s, enum iroh_frame_type type,
                      const void *content)
{
    uint8_t frame[1 + IROH_PING_LEN] = {(uint8_t)type};

    memcpy(frame + 1, content, IROH_PING_LEN);
    send_control(s, (struct slice){frame, sizeof frame});
}

static void send_ping(struct iroh_server *s)
{
    s->ping_ns = loop_now_ns(s->env->loop);
    s->awaits_frame = true;
    rng_bytes(s->ping, sizeof s->ping);
    send_echo(s, IROH_FRAME_PING, s->ping);
}

static void send_datagram_frame(struct iroh_server *s, struct slice frame)
{
    if (s->env->carrier->send(s->socket, frame, UNSENT_MAX))
        s->env->stats.bytes_sent += frame.len - IROH_SEND_HEAD_LEN;
}

void iroh_server_send(struct iroh_server *s, const struct node_id *to,
                      struct slice datagram)
{
    s->frame.len = 0;
    if (iroh_put_datagram(&s->frame, to, datagram) != ERR_OK)
        return;
    if (s->status.state == IROH_CONNECTED) {
        send_datagram_frame(s, (struct slice){s->frame.ptr, s->frame.len});
        return;
    }
    /* The reservation includes the length, so that no partial entry remains. */
    if (buf_reserve(&s->waiting, s->frame.len + sizeof(uint32_t)) == ERR_OK)
        (void)!buf_add_sized(&s->waiting, s->frame.ptr, s->frame.len);
    s->needed_ms = loop_now_ms(s->env->loop);
    if (s->status.state == IROH_IDLE)
        iroh_server_connect(s);
    else if (s->status.state == IROH_FAILED)
        schedule_retry(s, min_u64(s->retry_ms, s->state_ms + RETRY_URGENT_MS));
}

/* ---- receiving ------------------------------------------------------------*/

static void finish_login(struct iroh_server *s)
{
    struct slice frame;
    struct cursor c;

    if (s->logs_login)
        log_info(LOG_NODE, "iroh relay: connected to %s", s->status.url);
    s->logs_login = false;
    s->status.error[0] = '\0';
    s->env->stats.logins++;
    set_state(s, IROH_CONNECTED);
    timer_start(s->timer, CHECK_MS);
    send_ping(s);
    cursor_init(&c, s->waiting.ptr, s->waiting.len);
    while (cursor_sized(&c, IROH_SEND_MAX, &frame))
        send_datagram_frame(s, frame);
    buf_clear(&s->waiting);
}

/* Returns false if the frame is not expected. */
static bool handle_login_frame(struct iroh_server *s,
                               const struct iroh_frame *f)
{
    uint8_t login[IROH_LOGIN_LEN];

    if (f->type == IROH_FRAME_CHALLENGE && !s->has_signed) {
        s->has_signed = true;
        iroh_put_login(s->env->key, f->body.ptr, login);
        send_control(s, (struct slice){login, sizeof login});
    } else if (f->type == IROH_FRAME_ACCEPTED && s->has_signed) {
        finish_login(s);
    } else if (f->type == IROH_FRAME_REFUSED) {
        fail_session(s, "refuses the login: \"%.*s\"", (int)f->body.len,
                     f->body.len > 0 ? (const char *)f->body.ptr : "");
    } else {
        return false;
    }
    return true;
}

/* The sender chooses the sizes, so a wrong one must not end the session. */
static void deliver_datagrams(struct iroh_server *s, struct iroh_frame *f)
{
    struct iroh_server_env *env = s->env;
    struct slice datagram;

    while (s->socket != NULL && iroh_take_datagram(f, &datagram)) {
        if (datagram.len < DATAGRAM_MIN || datagram.len > DATAGRAM_MAX ||
            !env->received(s, &f->source, datagram, env->arg)) {
            env->stats.dropped++;
            return;
        }
        env->stats.bytes_received += datagram.len;
    }
}

/* Returns false if the frame is not expected. */
static bool handle_session_frame(struct iroh_server *s, struct iroh_frame *f)
{
    switch (f->type) {
    case IROH_FRAME_DATAGRAM:
    case IROH_FRAME_BATCH:
        deliver_datagrams(s, f);
        return true;
    case IROH_FRAME_PING:
        send_echo(s, IROH_FRAME_PONG, f->body.ptr);
        return true;
    case IROH_FRAME_PONG:
        if (memcmp(f->body.ptr, s->ping, sizeof s->ping) == 0)
            s->status.rtt_us = (clock_mono_ns() - s->ping_ns) / 1000;
        return true;
    case IROH_FRAME_STATUS:
        s->status.is_duplicate = f->body.ptr[0] == IROH_STATUS_DUPLICATE;
        s->status.is_throttled = f->body.ptr[0] == IROH_STATUS_THROTTLED;
        return true;
    /* A peer or a server that leaves may return before QUIC times out. */
    case IROH_FRAME_PEER_LEFT:
    case IROH_FRAME_RESTART:
    case IROH_FRAME_HEALTH:
        return true;
    default:
        return false;
    }
}

static void on_message(struct slice message, void *arg)
{
    struct iroh_server *s = arg;
    struct iroh_frame f;

    s->awaits_frame = false;
    if (iroh_read_frame(message, &f) != ERR_OK)
        fail_session(s, "sent a malformed frame");
    else if (s->status.state == IROH_CONNECTED ? !handle_session_frame(s, &f)
                                               : !handle_login_frame(s, &f))
        fail_session(s, "sent an unexpected frame of type %d", (int)f.type);
}

/* ---- connecting, and timeouts ---------------------------------------------*/

void iroh_server_connect(struct iroh_server *s)
{
    static const struct iroh_socket_ops ops = {.message = on_message,
                                               .failed = on_failed};
    const struct iroh_carrier *carrier = s->env->carrier;
    enum err e;

    assert(s->socket == NULL);
    s->was_dialled = true;
    set_state(s, IROH_CONNECTING);
    timer_start(s->timer, LOGIN_MS);
    e = carrier->open(s->status.url, s->status.is_home, &ops, s, carrier->arg,
                      &s->socket);
    if (e != ERR_OK)
        fail_session(s, "cannot be dialled: %s", err_text(e));
}

/* Any frame counts as a response, because a pong may be queued behind datagrams. */
static void check_session(struct iroh_server *s, uint64_t now_ms)
{
    uint64_t ping_ms = s->ping_ns / CLOCK_NS_PER_MS;

    /* A login alone does not reset the backoff: the server may drop each session at once. */
    backoff_reset(&s->backoff);
    timer_start(s->timer, CHECK_MS);
    if (s->awaits_frame && now_ms >= ping_ms + PONG_MS)
        fail_session(s, "has stopped responding");
    else if (now_ms >= ping_ms + PING_MS)
        send_ping(s);
}

/* Traffic alone does not count as use, because a server can provoke responses. */
static void on_timer(struct timer *t, void *arg)
{
    struct iroh_server *s = arg;
    uint64_t now_ms = loop_now_ms(s->env->loop);

    if (s->status.is_home || s->env->has_connection(s, s->env->arg))
        s->needed_ms = now_ms;
    if (s->status.state == IROH_CONNECTING)
        fail_session(s, "did not respond within %d s", LOGIN_MS / 1000);
    else if (now_ms >= s->needed_ms + UNUSED_MS)
        iroh_server_stop(s);
    else if (s->status.state == IROH_FAILED)
        iroh_server_connect(s);
    else
        check_session(s, now_ms);
}

enum err iroh_server_new(struct iroh_server_env *env, const char *url,
                         bool is_home, struct iroh_server **out)
{
    struct iroh_server *s = calloc(1, sizeof *s);

    if (s == NULL || timer_new(env->loop, on_timer, s, &s->timer) != ERR_OK) {
        free(s);
        return ERR_NOMEM;
    }
    s->env = env;
    snprintf(s->status.url, sizeof s->status.url, "%s", url);
    s->status.is_home = is_home;
    s->logs_login = true;
    rng_bytes(s->secret, sizeof s->secret);
    backoff_init(&s->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    buf_init(&s->frame, IROH_SEND_MAX);
    buf_init(&s->waiting, WAITING_MAX);
    *out = s;
    return ERR_OK;
}

void iroh_server_free(struct iroh_server *s)
{
    if (s == NULL)
        return;
    iroh_server_stop(s);
    timer_free(s->timer);
    buf_clear(&s->frame);
    free(s);
}
