/* A link with one queue, packet by packet in virtual time. It carries background fetches, whose requests
 * the real scheduler sizes and spaces, and the flows of users. Every sender uses CUBIC. */
#pragma once

#include <stdlib.h>

#include "base/minmax.h"
#include "test.h"
#include "transfers/scheduler.h"

#define STEP_US 250
#define UNIT_BYTES 16384
#define UNIT_PACKETS 12
#define MAX_FETCHES 4
#define MAX_USERS 8
#define PIPE_PACKETS 8192

struct link_settings {
    unsigned mbit, buffer_ms;
    double rtt_ms;
    unsigned jitter_ms; /* half of it each way; packets keep their order */
    unsigned stall_ms; /* the daemon runs only at random intervals up to this */
    unsigned fetches;  /* 0 means 1 */
    bool is_one_node;  /* the fetches share the node's rate */
    unsigned users;    /* flows */
    unsigned user_window; /* packets; 0: only losses limit a flow */
};

struct link_packet {
    uint64_t due_us;
    size_t flow;
    uint64_t asked_us; /* of a request or its acknowledgement; else 0 */
    uint64_t packets;  /* that a request asks for */
    bool is_lost;
};

struct link_pipe {
    struct link_packet at[PIPE_PACKETS];
    size_t begin, end;
};

struct link_flow {
    double window, peak, plateau_s;
    uint64_t reduced_us, in_flight, unsent, received;
};

struct link_fetch {
    struct scheduler scheduler;
    struct spare_rate node;
    uint64_t asked, ends[FETCH_MAX_REQUESTS]; /* in packets */
    size_t started, finished;                 /* requests */
};

struct shared_link {
    struct link_settings set; /* may change between runs */
    bool is_paused;           /* the fetches have not started */
    double ours, theirs;      /* shares of the link in the latest run */
    uint64_t now_us, free_us, wake_us, draws;
    struct link_pipe down, up;
    struct link_pipe socket; /* packets that wait for the daemon */
    struct link_flow flow[MAX_FETCHES + MAX_USERS];
    struct link_fetch fetch[MAX_FETCHES];
};

static struct shared_link *link_new(struct link_settings set)
{
    struct shared_link *l = calloc(1, sizeof *l);

    CHECK(l != NULL);
    l->set = set;
    l->now_us = 1000000;
    for (size_t i = 0; i < MAX_FETCHES + MAX_USERS; i++)
        l->flow[i].window = 10;
    for (size_t i = 0; i < MAX_FETCHES; i++) {
        struct scheduler *c = &l->fetch[i].scheduler;

        c->cfg.unit_bytes = UNIT_BYTES;
        scheduler_set_background(c, &l->fetch[set.is_one_node ? 0 : i].node);
        path_delay_seed(&c->source[0].background.path, l->now_us,
                        (uint64_t)(set.rtt_ms * 1000));
    }
    return l;
}

static uint64_t random_us(struct shared_link *l, uint64_t most_ms)
{
    return scheduler_random(1, l->draws++) % (most_ms * 1000 + 1);
}

static uint64_t packet_us(const struct shared_link *l)
{
    return UNIT_BYTES * 8 / UNIT_PACKETS / l->set.mbit;
}

static void pipe_put(struct shared_link *l, struct link_pipe *pipe,
                     uint64_t sent_us, struct link_packet p)
{
    CHECK(pipe->end - pipe->begin < PIPE_PACKETS);
    p.due_us = sent_us + (uint64_t)(l->set.rtt_ms * 500) +
               random_us(l, l->set.jitter_ms) / 2;
    pipe->at[pipe->end++ % PIPE_PACKETS] = p;
}

static const struct link_packet *pipe_take(struct link_pipe *pipe,
                                           uint64_t now_us)
{
    if (pipe->begin == pipe->end ||
        pipe->at[pipe->begin % PIPE_PACKETS].due_us > now_us)
        return NULL;
    return &pipe->at[pipe->begin++ % PIPE_PACKETS];
}

static uint64_t foreground_units(const struct shared_link *l)
{
    return (uint64_t)l->set.mbit * 125 * PLAN_PIECE_MS / UNIT_BYTES;
}

/* In the foreground, the next request follows when half of the previous one has arrived. */
static bool may_request(struct shared_link *l, size_t i)
{
    struct link_fetch *f = &l->fetch[i];
    struct scheduler *c = &f->scheduler;

    if (c->spare == NULL)
        return f->asked - l->flow[i].received <=
               foreground_units(l) * UNIT_PACKETS / 2;
    return f->started - f->finished < scheduler_background_depth(c, 0) &&
           scheduler_has_spare(c, l->now_us / 1000, 0);
}

static void send_requests(struct shared_link *l, size_t i)
{
    struct link_fetch *f = &l->fetch[i];
    struct scheduler *c = &f->scheduler;
    uint64_t now_ms = l->now_us / 1000;

    while (f->finished < f->started &&
           f->ends[f->finished % FETCH_MAX_REQUESTS] <= l->flow[i].received)
        f->finished++;
    while (may_request(l, i)) {
        struct plan_wish wish = {.piece = UINT64_MAX};
        struct link_packet request = {.flow = i, .asked_us = l->now_us};

        if (c->spare == NULL)
            wish.piece = foreground_units(l);
        scheduler_shorten_wish(c, now_ms, 0, &wish);
        scheduler_spend_spare(c, now_ms, 0, wish.piece * UNIT_BYTES);
        request.packets = wish.piece * UNIT_PACKETS;
        f->asked += request.packets;
        f->ends[f->started++ % FETCH_MAX_REQUESTS] = f->asked;
        pipe_put(l, &l->up, l->now_us, request);
    }
}

static void acknowledge(struct shared_link *l, const struct link_packet *p)
{
    l->flow[p->flow].received += !p->is_lost;
    *(p->flow < MAX_FETCHES ? &l->ours : &l->theirs) += !p->is_lost;
    pipe_put(l, &l->up, l->now_us, *p);
}

/* The kernel acknowledges TCP at once, however late the daemon is. */
static void run_kernel(struct shared_link *l)
{
    const struct link_packet *p;

    while ((p = pipe_take(&l->down, l->now_us)) != NULL) {
        if (p->flow >= MAX_FETCHES)
            acknowledge(l, p);
        else
            l->socket.at[l->socket.end++ % PIPE_PACKETS] = *p;
    }
}

static void run_daemon(struct shared_link *l)
{
    size_t fetches = max_u64(l->set.fetches, 1), first = random_us(l, 1);
    const struct link_packet *p;

    while ((p = pipe_take(&l->socket, l->now_us)) != NULL) {
        struct delay_sample d = {.id = l->socket.begin,
                                 .rtt_us = l->now_us - p->asked_us};

        if (p->asked_us == 0) {
            acknowledge(l, p);
        } else if (l->fetch[p->flow].scheduler.spare != NULL) {
            scheduler_note_delay(&l->fetch[p->flow].scheduler, l->now_us / 1000,
                                 0, &d);
        }
    }
    for (size_t i = 0; i < fetches && !l->is_paused; i++)
        send_requests(l, (first + i) % fetches);
    l->wake_us = l->now_us + random_us(l, l->set.stall_ms);
}

static double cubic(double s)
{
    return 0.4 * s * s * s;
}

static void update_window(const struct shared_link *l, struct link_flow *f,
                          bool is_lost)
{
    double s = (double)(l->now_us - f->reduced_us) / 1e6;
    double gap = f->peak + cubic(s - f->plateau_s) - f->window;

    if (is_lost &&
        s * 1000 > l->set.rtt_ms + l->set.buffer_ms + l->set.jitter_ms) {
        f->peak = f->window;
        f->window = f->window > 3 ? 0.7 * f->window : 2;
        f->reduced_us = l->now_us;
        f->plateau_s = 0;
        while (cubic(f->plateau_s) < 0.3 * f->peak)
            f->plateau_s += 0.01;
    } else if (!is_lost && ((double)f->in_flight > 0.8 * f->window ||
                            f->in_flight == (uint64_t)f->window)) {
        if (f->peak == 0 || gap > f->window)
            gap = f->window;
        f->window += (gap > 0.53 ? gap : 0.53) / f->window;
    }
}

/* A lost packet travels on without using the link, so that its sender learns of the loss. */
static void send_packets(struct shared_link *l, size_t i, uint64_t most)
{
    struct link_flow *f = &l->flow[i];

    while (f->unsent > 0 && f->in_flight < min_u64((uint64_t)f->window, most)) {
        bool is_lost = (l->free_us - l->now_us) / 1000 >= l->set.buffer_ms;

        f->unsent--;
        f->in_flight++;
        l->free_us += is_lost ? 0 : packet_us(l);
        pipe_put(l, &l->down, l->free_us,
                 (struct link_packet){.flow = i, .is_lost = is_lost});
    }
}

static void run_senders(struct shared_link *l)
{
    const struct link_packet *p;

    l->free_us = max_u64(l->free_us, l->now_us);
    while ((p = pipe_take(&l->up, l->now_us)) != NULL) {
        struct link_flow *f = &l->flow[p->flow];

        f->unsent += p->packets + p->is_lost;
        if (p->asked_us != 0) {
            pipe_put(l, &l->down, l->free_us, *p);
        } else {
            update_window(l, f, p->is_lost);
            f->in_flight--;
        }
        if (p->flow < MAX_FETCHES)
            send_packets(l, p->flow, UINT64_MAX);
    }
    for (size_t i = MAX_FETCHES; i < MAX_FETCHES + l->set.users; i++) {
        l->flow[i].unsent = PIPE_PACKETS;
        send_packets(l, i,
                     l->set.user_window > 0 ? l->set.user_window : UINT64_MAX);
    }
}

static void link_run(struct shared_link *l, double seconds)
{
    uint64_t end_us = l->now_us + (uint64_t)(seconds * 1e6);
    double capacity = seconds * 1e6 / (double)packet_us(l);

    l->ours = l->theirs = 0;
    for (; l->now_us < end_us; l->now_us += STEP_US) {
        run_kernel(l);
        if (l->now_us >= l->wake_us)
            run_daemon(l);
        run_senders(l);
    }
    l->ours /= capacity;
    l->theirs /= capacity;
}
