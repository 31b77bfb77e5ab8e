#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn_int.h"
#include "quic/dial_probe.h"
#include "quic/disco.h"
#include "quic/endpoint_int.h"
#include "quic/forbidden.h"
#include "quic/overload.h"
#include "quic/path_rank.h"
#include "quic/steer.h"

#define NO_CONNECTION "no connection"

/* The inside of dialling: attempts, and those who wait for their outcome. */
enum candidate_state {
    CANDIDATE_WAITING,
    CANDIDATE_TRYING,
    CANDIDATE_FAILED,
    CANDIDATE_WON
};

struct candidate {
    struct addr addr;
    struct udp *udp;
    uint8_t tx[DISCO_TX_LEN]; /* of our pings */
    enum candidate_state state;
    bool has_pong;
    bool is_secondary;  /* according to the pong */
    struct conn *c;     /* while trying */
    uint64_t tried_ms;  /* since when */
    uint64_t probed_ms; /* by probe_stalled(); 0: never */
    enum err err;       /* when failed, and why: */
    char why[160];
};

struct attempt {
    struct list node; /* quic.attempts */
    struct quic *q;
    struct node_id peer;
    char alpn[QUIC_ALPN_SIZE];
    bool is_blind; /* to whoever answers: `peer` is empty */
    bool is_fresh; /* for one dial alone, as is what comes of it */
    struct candidate candidates[QUIC_MAX_DIAL_ADDRS];
    size_t len;
    struct list dials; /* who waits for it */
    struct timer *timer;
    /* While a direct address may still respond, no circuit starts before this. */
    uint64_t detour_at_ms;
    uint64_t detour_wait_ms; /* from the beginning of the silence */
    bool has_late_detours;  /* the circuits were looked up again at that time */
    bool is_long_silent;    /* for DETOUR_BEHIND_MAX_MS, in a series of dials */
    bool has_pong;          /* a direct address has responded to a ping */
    bool needs_pong;        /* see quic_dial_probe_first() */
    bool is_low_volume;     /* see quic_dial_low_volume() */
    uint64_t https_at_ms;   /* a relayed circuit has a lead until then */
    uint64_t start_at_ms;   /* next QUIC start */
    uint64_t give_up_at_ms; /* somebody refused: the others have so long */
    uint64_t ping_at_ms;
    uint64_t ping_every_ms;
    uint64_t begun_ms;
    uint64_t pong_ms;       /* when the first pong arrived */
    uint64_t busy_until_ms; /* see note_response() */
    uint64_t admitted_ms;   /* by the dial budget; 0: not yet */
    struct backoff backoff; /* while the budget is exhausted */
};

struct dial {
    struct list node; /* attempt.dials */
    struct quic *q;
    struct attempt *a; /* NULL once the result is known */
    uint64_t deadline_ms;
    quic_dial_fn *done;
    void *arg;
    /* The result, when it has to wait for the loop. */
    struct defer defer;
    struct conn *c;
    enum err status;
    struct errmsg em;
};

/* ---- attempts ---- */

/* Begin with no address; the first step runs from the loop. `peer` NULL:
 * whoever answers. */
static enum err attempt_new(struct quic *q, const struct node_id *peer,
                            const char *alpn, struct attempt **out);
/* Nobody may wait for it any more. Its handshakes are given up. */
static void attempt_free(struct attempt *a);
/* One that may be shared, or NULL. */
static struct attempt *attempt_find(struct quic *q, const struct node_id *peer,
                                    const char *alpn);

/* More addresses, and a ping to each of all. */
static void attempt_add(struct attempt *a, const struct addr *addrs,
                        size_t len);

/* A candidate has failed: the next need not wait. May free the attempt. */
static void attempt_candidate_failed(struct attempt *a, size_t candidate,
                                     enum err e, const char *why);

/* This one has connected. True: others had been tried before, in vain. */
static bool attempt_won(struct attempt *a, size_t candidate);

/* The peer itself is not wanted here: the reason is noted, no more. */
static void attempt_forbid(struct attempt *a, size_t candidate);

/* The most telling of what the addresses said, and all of it in words. */
static enum err attempt_verdict(const struct attempt *a);
static void describe_address(const struct addr *a,
                             char out[static ADDR_TEXT_SIZE])
{
    static const char *const names[] = {[QUIC_BY_NODES] = "through other nodes",
                                        [QUIC_BY_HTTPS] = "by HTTPS",
                                        [QUIC_BY_IROH] = "by iroh relay"};
    enum quic_detour_kind kind = quic_detour_kind(a);

    if (kind == QUIC_NO_DETOUR)
        addr_format(a, out);
    else
        snprintf(out, ADDR_TEXT_SIZE, "%s", names[kind]);
}

static void attempt_describe(const struct attempt *a, struct errmsg *em);

/* ---- those who wait, from attempt_step() ---- */

/* Those who dial: each waits for an attempt, with a deadline of its own, and
 * gets the result once, from the loop. */
static void deliver(struct dial *d)
{
    struct conn *c = d->c;

    d->q->dials_len--;
    if (d->q->closing)
        quic_wake(d->q);                   /* which waits for the last dial */
    d->done(c, d->status, &d->em, d->arg); /* with our reference */
    free(d);
}

static void on_deferred(struct defer *f)
{
    deliver(LIST_ENTRY(f, struct dial, defer));
}

static void leave_attempt(struct dial *d)
{
    list_remove(&d->node);
    d->a = NULL;
}

static void deliver_later(struct dial *d, enum err status)
{
    leave_attempt(d);
    d->status = status;
    loop_defer(d->q->loop, &d->defer);
}

static void fail_dial(struct dial *d, enum err status)
{
    attempt_describe(d->a, &d->em);
    d->status = status;
    leave_attempt(d);
    deliver(d);
}

/* Fails all dials of the attempt, and frees it. */
static void dial_give_up(struct attempt *a, enum err status)
{
    /* A callback may dial again, and must not join this attempt. */
    list_remove(&a->node);
    while (!list_is_empty(&a->dials))
        fail_dial(LIST_ENTRY(a->dials.next, struct dial, node), status);
    attempt_free(a);
}

/* If either side is merely slow, a new dial would repeat the work of this one. */
static uint64_t dial_deadline(const struct dial *d)
{
    uint64_t grace_ms = overload_grace_ms(d->q);
    uint64_t slow_ms =
        max_u64(d->a->busy_until_ms,
                grace_ms > 0 ? loop_now_ms(d->q->loop) + grace_ms : 0);

    return min_u64(max_u64(d->deadline_ms, slow_ms),
                   d->deadline_ms + OVERLOAD_GRACE_MAX_MS);
}

/* Those whose time is over get what is known. */
static void dial_expire(struct attempt *a, uint64_t now_ms)
{
    LIST_FOREACH (it, tmp, &a->dials) {
        struct dial *d = LIST_ENTRY(it, struct dial, node);

        if (dial_deadline(d) > now_ms)
            continue;
        attempt_describe(a, &d->em);
        deliver_later(d, attempt_verdict(a) == ERR_UNREACHABLE ? ERR_UNREACHABLE
                                                               : ERR_TIMEOUT);
    }
}

/* The earliest end of patience. */
static uint64_t dial_first_deadline(const struct attempt *a)
{
    uint64_t at_ms = UINT64_MAX;

    LIST_FOREACH (it, tmp, &a->dials) {
        struct dial *d = LIST_ENTRY(it, struct dial, node);

        at_ms = min_u64(at_ms, dial_deadline(d));
    }
    return at_ms;
}

void dial_established(struct conn *c)
{
    struct attempt *a = c->attempt;
    bool in_vain;

    if (a == NULL)
        return; /* another address won, or nobody waits any more */
    in_vain = attempt_won(a, c->candidate);
    c->attempt = NULL;
    c->is_fresh = a->is_fresh;
    c->wants_private_port =
        a->is_fresh && c->is_extended; /* not towards stock iroh */
    for (size_t i = 0; i < a->len && !a->is_blind; i++)
        steer_add(c, &a->candidates[i].addr, a->candidates[i].is_secondary);
    while (!list_is_empty(&a->dials)) {
        struct dial *d = LIST_ENTRY(a->dials.next, struct dial, node);

        if (in_vain)
            attempt_describe(a, &d->em);
        leave_attempt(d);
        d->c = conn_ref(c);
        d->status = ERR_OK;
        deliver(d);
    }
    attempt_free(a);
}

void dial_forbidden(struct conn *c)
{
    struct attempt *a = c->attempt;

    if (a == NULL)
        return;
    c->attempt = NULL;
    attempt_forbid(a, c->candidate);
    dial_give_up(a, ERR_ACCESS);
}

static void explain(const struct conn *c, const struct conn_end *end, char *out,
                    size_t size)
{
    char is[NODE_ID_SHORT_SIZE];
    char wanted[NODE_ID_SHORT_SIZE];

    node_id_short(&c->peer, wanted);
    node_id_short(&c->answered, is);
    if (c->wrong_peer)
        snprintf(out, size, "answered as %s, not %s", is, wanted);
    else if (end->err == ERR_TIMEOUT)
        snprintf(out, size, "no answer");
    else if (end->err == ERR_UNREACHABLE)
        snprintf(out, size, "%s",
                 end->reason[0] != '\0' ? end->reason : NO_CONNECTION);
    else if (!end->is_app && end->code == (NGTCP2_CRYPTO_ERROR | 120))
        snprintf(out, size, "does not support the protocol %s", c->alpn);
    else
        snprintf(out, size, "%s, code 0x%llx%s%s", err_text(end->err),
                 (unsigned long long)end->code,
                 end->reason[0] != '\0' ? ": " : "", end->reason);
}

void dial_failed(struct conn *c, const struct conn_end *end)
{
    struct attempt *a = c->attempt;
    enum err e = end->err == ERR_CLOSED ? ERR_REFUSED : end->err;
    char why[160];

    c->attempt = NULL;
    explain(c, end, why, sizeof(why));
    attempt_candidate_failed(a, c->candidate, e, why);
}

/* A peer that lives acknowledges each of our PINGs. One that has been silent
 * for longer may be gone, and the idle timeout is far. */
static bool is_silent(const struct conn *c)
{
    uint64_t every_ns = c->keep_alive_ms * CLOCK_NS_PER_MS;

    return every_ns != 0 && !quic_is_behind(c->q) &&
           loop_now_ns(c->q->loop) > c->heard_ns + every_ns * 3 / 2;
}

/* iroh answers requests only on connections that it accepted, so only one
 * that we dialled will do. Nor one that is restricted to small packets: a new
 * one searches for the path MTU again. */
static struct conn *find_conn(struct quic *q, const struct node_id *peer,
                              const char *alpn)
{
    struct conn *c = NULL;

    while ((c = quic_next_conn_of(q, peer, c)) != NULL) {
        if (c->dialled && !c->is_fresh && !c->mtu.is_restricted &&
            !is_silent(c) && strcmp(c->alpn, alpn) == 0 && !forbidden_bars(c))
            return c;
    }
    return NULL;
}

/* What a dial asks for. */
struct wish {
    const struct node_id *peer; /* NULL: anybody; is_fresh only */
    const struct addr *addrs;
    size_t addrs_len;
    const char *alpn;
    uint64_t timeout_ms;
    bool is_fresh;
};

static enum err join(struct dial *d, const struct wish *w)
{
    struct attempt *a = NULL;
    enum err e;

    if (!w->is_fresh)
        a = attempt_find(d->q, w->peer, w->alpn);
    if (a == NULL) {
        e = attempt_new(d->q, w->peer, w->alpn, &a);
        if (e != ERR_OK)
            return e;
        a->is_fresh = w->is_fresh;
    }
    a->needs_pong = false;
    attempt_add(a, w->addrs, w->addrs_len);
    d->a = a;
    list_push_back(&a->dials, &d->node);
    return ERR_OK;
}

static enum err check_dial(const struct quic *q, const char *alpn)
{
    if (q->closing)
        return ERR_CLOSED;
    if (strlen(alpn) == 0 || strlen(alpn) >= QUIC_ALPN_SIZE)
        return ERR_INVALID;
    return q->dials_len < QUIC_MAX_DIALS ? ERR_OK : ERR_LIMIT;
}

static enum err dial(struct quic *q, const struct wish *w, quic_dial_fn *done,
                     void *arg, struct dial **out)
{
    enum err e = check_dial(q, w->alpn);
    struct conn *c = NULL;
    struct dial *d;

    if (e != ERR_OK)
        return e;
    d = calloc(1, sizeof(*d));
    if (d == NULL)
        return ERR_NOMEM;
    d->q = q;
    d->done = done;
    d->arg = arg;
    d->defer.fn = on_deferred;
    if (!w->is_fresh)
        c = find_conn(q, w->peer, w->alpn);
    if (c != NULL) {
        d->c = conn_ref(c);
        deliver_later(d, ERR_OK);
    } else {
        d->deadline_ms =
            loop_now_ms(q->loop) + w->timeout_ms + quic_dial_slack_ms(q);
        e = join(d, w);
    }
    if (e != ERR_OK) {
        free(d);
        return e;
    }
    q->dials_len++;
    if (out != NULL)
        *out = d;
    return ERR_OK;
}

enum err quic_dial(struct quic *q, const struct node_id *peer,
                   const struct addr *addrs, size_t addrs_len, const char *alpn,
                   uint64_t timeout_ms, quic_dial_fn *done, void *arg,
                   struct dial **out)
{
    struct wish w = {peer, addrs, addrs_len, alpn, timeout_ms, false};

    return dial(q, &w, done, arg, out);
}

enum err quic_dial_fresh(struct quic *q, const struct node_id *peer,
                         const struct addr *addrs, size_t addrs_len,
                         const char *alpn, uint64_t timeout_ms,
                         quic_dial_fn *done, void *arg, struct dial **out)
{
    struct wish w = {peer, addrs, addrs_len, alpn, timeout_ms, true};

    return dial(q, &w, done, arg, out);
}

void quic_dial_probe_first(struct dial *d)
{
    struct attempt *a = d->a;

    if (a == NULL)
        return; /* the peer is connected */
    assert(!a->is_blind);
    a->needs_pong = !a->has_pong && a->dials.next == &d->node;
}

void quic_dial_low_volume(struct dial *d)
{
    if (d->a != NULL)
        d->a->is_low_volume = true;
}

void quic_dial_cancel(struct dial *d)
{
    struct attempt *a = d->a;

    if (a == NULL)
        return; /* the result is on its way */
    err_set(&d->em, "dial cancelled");
    deliver_later(d, ERR_CANCELLED);
    if (list_is_empty(&a->dials))
        attempt_free(a);
}

void dial_close_all(struct quic *q)
{
    LIST_FOREACH (it, tmp, &q->attempts) {
        struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        LIST_FOREACH (jt, tmp2, &a->dials) {
            deliver_later(LIST_ENTRY(jt, struct dial, node), ERR_CLOSED);
        }
        attempt_free(a);
    }
}

/* An attempt to reach a peer with a protocol, shared by all who ask for it.
 *
 *      0 ms  a DISCO ping to every address
 *     pong   QUIC to the first address that answers
 *    75 ms   no pong: QUIC to the first address
 *  +250 ms   and to the next one, as long as none has finished
 *   300 ms   pings again, then after twice as long each time
 *   1.5 s    no direct address has responded: QUIC through a circuit
 *  refused   QUIC to all others at once; 250 ms later it is over
 *
 * On a host with several networks, an address waits briefly for better ones: yield_until().
 *
 * Without the peer's id there are no pings, and QUIC starts to all addresses at
 * once.
 *
 * The first handshake of an attempt needs a slot of the node's dial budget: take_slot().
 *
 * The first handshake that completes wins; the others are closed. When all
 * addresses have failed, or the caller's time is over, the message says for
 * each address what happened. */
#define PONG_WAIT_MS 75
#define PONG_WAIT_ONE_MS 25 /* with one address there is nothing to choose */
#define NEXT_ADDRESS_MS 250
#define BETTER_PONG_MS 25
#define FORBIDDEN_WAIT_MS 500
#define FIRST_PING_AGAIN_MS 300
/* Each dial that joins the attempt doubles the interval too, so the interval could overflow. */
#define PING_AGAIN_MAX_MS 30000
#define PROBE_AGAIN_MS 2500 /* see quic_dial_probe_first() */
#define REFUSED_WAIT_MS 250
#define DETOUR_WAIT_MS 1500
/* Added after a pong. The peer is then probably busy, but the path may also drop
 * datagrams of the size that a handshake needs. */
#define DETOUR_PONG_MS 2000
/* On a slow or overloaded network, the wait grows by this many of the longest round trips. */
#define DETOUR_RTTS 8
#define DETOUR_SLOW_MAX_MS 2000
/* A node that stays behind (quic_is_behind()) must still reach a peer without a direct path. */
#define DETOUR_BEHIND_MAX_MS 30000
#define RELAY_LEAD_MS 1000
#define BUSY_FACTOR 4
/* An attempt occupies its slot for this long at most, so that dead peers do not block others. */
#define SLOT_MS 1000
#define SLOT_WAIT_FIRST_MS 100
#define SLOT_WAIT_MAX_MS 1000
#define STALLED_MS 2000
#define PROMPT_PONG_MS 300

static size_t count_slots(const struct quic *q, uint64_t now_ms)
{
    uint64_t slot_ms = SLOT_MS + overload_grace_ms(q) / 2;
    size_t count = 0;

    LIST_FOREACH (it, tmp, &q->attempts) {
        const struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        count += a->admitted_ms != 0 && now_ms < a->admitted_ms + slot_ms;
    }
    return count;
}

/* Has the peer deferred this handshake with a Retry? It is then reachable, but busy. */
static bool is_deferred(const struct candidate *k)
{
    return k->c != NULL && ngtcp2_conn_after_retry(k->c->ng);
}

/* A busy peer admits few handshakes, so the protocols of one node take turns. */
static bool has_deferred_sibling(const struct attempt *a)
{
    LIST_FOREACH (it, tmp, &a->q->attempts) {
        const struct attempt *other = LIST_ENTRY(it, struct attempt, node);

        if (a->is_blind || !node_id_equal(&other->peer, &a->peer))
            continue;
        for (size_t i = 0; i < other->len; i++)
            if (is_deferred(&other->candidates[i]))
                return true;
    }
    return false;
}

/* May the attempt start handshakes? If not, it backs off. No dial starves: each proceeds once
 * half of its time has passed. */
static bool take_slot(struct attempt *a, uint64_t now_ms)
{
    uint64_t latest_ms;
    bool is_peer_busy;
    size_t limit;

    if (a->admitted_ms != 0)
        return true;
    latest_ms = a->begun_ms + (dial_first_deadline(a) - a->begun_ms) / 2;
    limit = overload_dial_limit(a->q, &a->peer, a->alpn, a->has_pong);
    is_peer_busy = limit != SIZE_MAX && has_deferred_sibling(a);
    /* The wait for its turn must not count as silence of the direct addresses. */
    if (is_peer_busy)
        a->busy_until_ms = max_u64(a->busy_until_ms,
                                   now_ms + SLOT_WAIT_MAX_MS + DETOUR_WAIT_MS);
    if (now_ms >= latest_ms ||
        (!is_peer_busy && count_slots(a->q, now_ms) < limit)) {
        a->admitted_ms = now_ms;
        return true;
    }
    a->start_at_ms =
        min_u64(now_ms + backoff_fail(&a->backoff, rng_u64()), latest_ms);
    return false;
}

/* Offer a free slot to the oldest waiting attempt whose peer has responded. */
static void offer_slot(struct quic *q)
{
    LIST_FOREACH (it, tmp, &q->attempts) {
        struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        if (a->admitted_ms == 0 && a->has_pong && a->start_at_ms != 0) {
            a->start_at_ms = 0;
            timer_start(a->timer, 0);
            return;
        }
    }
}

/* A peer that responded late is busy, and needs a multiple of that time for the handshake. Until
 * then the attempt neither times out nor tries another path. */
static void note_response(struct attempt *a, uint64_t at_ms)
{
    if (at_ms > a->begun_ms)
        a->busy_until_ms = max_u64(a->busy_until_ms,
                                   at_ms + BUSY_FACTOR * (at_ms - a->begun_ms));
}

static void note_packets_of(struct attempt *a, const struct conn *c)
{
    struct addr remote;

    conn_remote(c, &remote);
    for (size_t i = 0; i < a->len && quic_detour_id(&remote) == NULL; i++)
        if (a->candidates[i].state == CANDIDATE_TRYING &&
            addr_equal(&a->candidates[i].addr, &remote))
            note_response(a, conn_heard_ms(c));
}

/* Packets of any connection to the peer count, if they use a direct address that is being tried. */
static void note_packets(struct attempt *a)
{
    const struct conn *c = NULL;

    for (size_t i = 0; i < a->len; i++) {
        const struct candidate *k = &a->candidates[i];

        if (k->c != NULL)
            note_packets_of(a, k->c);
        if (is_deferred(k))
            a->busy_until_ms = max_u64(
                a->busy_until_ms, k->tried_ms + a->q->cfg.handshake_timeout_ms);
    }
    while ((c = quic_next_conn_of(a->q, &a->peer, c)) != NULL)
        note_packets_of(a, c);
}

static void release_candidates(struct attempt *a)
{
    for (size_t i = 0; i < a->len; i++) {
        struct conn *c = a->candidates[i].c;

        if (c == NULL)
            continue;
        c->attempt = NULL;
        conn_close(c, 0, "");
    }
}

static void attempt_free(struct attempt *a)
{
    assert(list_is_empty(&a->dials));
    release_candidates(a);
    list_remove(&a->node);
    if (a->admitted_ms != 0)
        offer_slot(a->q);
    timer_free(a->timer);
    free(a);
}

static bool awaits_pong(const struct attempt *a, const struct candidate *k)
{
    return a->needs_pong && quic_detour_id(&k->addr) == NULL;
}

static void describe_candidate(const struct attempt *a,
                               const struct candidate *k, bool is_first,
                               struct errmsg *em)
{
    bool was_tried = k->state == CANDIDATE_TRYING || awaits_pong(a, k);
    const char *why = k->state == CANDIDATE_FAILED ? k->why
                      : k->state == CANDIDATE_WON  ? "connected"
                      : was_tried                  ? "no answer"
                                                   : "not tried";
    size_t at = strlen(em->text);
    char addr[ADDR_TEXT_SIZE];

    describe_address(&k->addr, addr);
    snprintf(em->text + at, sizeof(em->text) - at, "%s %s: %s",
             is_first ? ":" : ";", addr, why);
}

/* Is it forbidden, or a path over TCP that failed for a known reason, such as a proxy? */
static bool has_local_cause(const struct candidate *k)
{
    enum quic_detour_kind kind = quic_detour_kind(&k->addr);

    return k->state == CANDIDATE_FAILED && k->err == ERR_UNREACHABLE &&
           (strcmp(k->why, FORBIDDEN_REASON) == 0 ||
            ((kind == QUIC_BY_HTTPS || kind == QUIC_BY_IROH) &&
             strcmp(k->why, NO_CONNECTION) != 0));
}

/* Users of the message truncate it. node_addr_explain_relay() relies on finding the iroh relay. */
static bool is_described_first(const struct candidate *k)
{
    return has_local_cause(k) || quic_detour_kind(&k->addr) == QUIC_BY_IROH;
}

static void attempt_describe(const struct attempt *a, struct errmsg *em)
{
    char peer[NODE_ID_SHORT_SIZE];
    size_t described = 0;

    node_id_short(&a->peer, peer);
    if (a->is_blind)
        snprintf(peer, sizeof peer, "any");
    err_set(em, "dial %s (%s)%s", peer, a->alpn,
            a->len == 0 ? ": no address is known" : "");
    for (size_t i = 0; i < a->len; i++)
        if (is_described_first(&a->candidates[i]))
            describe_candidate(a, &a->candidates[i], described++ == 0, em);
    for (size_t i = 0; i < a->len; i++)
        if (!is_described_first(&a->candidates[i]))
            describe_candidate(a, &a->candidates[i], described++ == 0, em);
}

static enum err attempt_verdict(const struct attempt *a)
{
    /* Where another node answers, an address has passed to it; where none
     * speaks the protocol, that may be the peer. */
    static const enum err order[] = {ERR_REFUSED, ERR_AUTH,  ERR_PROTO,
                                     ERR_LIMIT,   ERR_NOMEM, ERR_TIMEOUT};
    bool all_failed = true;

    for (size_t k = 0; k < sizeof(order) / sizeof(order[0]); k++)
        for (size_t i = 0; i < a->len; i++)
            if (a->candidates[i].state == CANDIDATE_FAILED &&
                a->candidates[i].err == order[k])
                return order[k];
    for (size_t i = 0; i < a->len; i++)
        all_failed &= a->candidates[i].state == CANDIDATE_FAILED;
    return all_failed ? ERR_UNREACHABLE : ERR_TIMEOUT;
}

static void fail_candidate(struct candidate *k, enum err e, const char *why)
{
    k->state = CANDIDATE_FAILED;
    k->c = NULL;
    k->err = e;
    snprintf(k->why, sizeof(k->why), "%s", why);
}

static void ping(struct attempt *a, struct candidate *k)
{
    enum err e;

    if (k->state == CANDIDATE_FAILED || quic_detour_id(&k->addr) != NULL)
        return;
    if (k->udp == NULL) {
        fail_candidate(k, ERR_UNREACHABLE,
                       "this node has no socket for that address family");
        return;
    }
    e = ping_send(a->q, k->udp, &a->peer, &k->addr, k->tx);
    if (e == ERR_UNREACHABLE && k->state == CANDIDATE_WAITING)
        fail_candidate(k, e, err_text(e));
}

static void start(struct attempt *a, struct candidate *k)
{
    struct quic *q = a->q;
    enum err e = ERR_LIMIT;

    if (k->udp == NULL)
        e = ERR_UNREACHABLE;
    else if (quic_is_full(q))
        quic_count_limit(q);
    else
        e = conn_new_client(q, a->is_blind ? NULL : &a->peer, &k->addr, k->udp,
                            a->alpn, a->is_low_volume,
                            q->cfg.handshake_timeout_ms, &k->c);
    if (e != ERR_OK) {
        fail_candidate(k, e, err_text(e));
        return;
    }
    k->state = CANDIDATE_TRYING;
    k->tried_ms = loop_now_ms(q->loop);
    k->c->attempt = a;
    k->c->candidate = (size_t)(k - a->candidates);
    if (quic_detour_kind(&k->addr) == QUIC_BY_NODES)
        a->https_at_ms = k->tried_ms + RELAY_LEAD_MS;
}

static uint64_t rank_candidate(const struct attempt *a,
                               const struct candidate *k)
{
    return quic_detour_id(&k->addr) != NULL
               ? UINT64_MAX
               : path_rank(quic_networks(a->q), &k->addr, k->is_secondary);
}

/* Until when a direct address leaves the lead to better ones; 0: it need not. */
static uint64_t yield_until(const struct attempt *a, const struct candidate *k)
{
    const struct host_networks *h = quic_networks(a->q);
    uint64_t rank;

    if (!h->has_several || a->is_blind || quic_detour_id(&k->addr) != NULL)
        return 0;
    rank = rank_candidate(a, k);
    for (size_t i = 0; i < a->len; i++) {
        const struct candidate *other = &a->candidates[i];

        if (other->state == CANDIDATE_FAILED ||
            rank_candidate(a, other) >= rank)
            continue;
        if (path_is_forbidden(h, &k->addr))
            return a->begun_ms + FORBIDDEN_WAIT_MS;
        return a->has_pong ? a->pong_ms + BETTER_PONG_MS : 0;
    }
    return 0;
}

/* See quic_set_networks(). A circuit could cross the forbidden network too. */
static void exclude_forbidden(struct attempt *a)
{
    const struct host_networks *h = quic_networks(a->q);
    bool has_allowed = forbidden_find_alternative(a->q, &a->peer) != NULL;
    bool has_forbidden = false;

    if (!quic_is_bulk_alpn(a->q, a->alpn))
        return;
    for (size_t i = 0; i < a->len; i++) {
        const struct addr *at = &a->candidates[i].addr;

        has_allowed |= path_is_allowed_neighbour(h, at);
        has_forbidden |= forbidden_contains(a->q, at);
    }
    for (size_t i = 0; i < a->len && has_allowed && has_forbidden; i++) {
        struct candidate *k = &a->candidates[i];

        if (k->state == CANDIDATE_WAITING &&
            (quic_detour_id(&k->addr) != NULL ||
             path_is_forbidden(h, &k->addr)))
            fail_candidate(k, ERR_UNREACHABLE, FORBIDDEN_REASON);
    }
}

/* The earliest start of a candidate. A circuit is for a peer that UDP does not
 * reach, not for one that responds slowly. */
static uint64_t earliest_start(const struct attempt *a,
                               const struct candidate *k)
{
    enum quic_detour_kind kind = quic_detour_kind(&k->addr);
    /* A node that is behind postpones circuits until its dial ends, so only a series of dials
     * reaches them. An iroh relay is exempt, because it is often the only path of a single dial,
     * such as a join, and it adds no load to other members. */
    uint64_t behind_ms =
        a->is_long_silent || kind == QUIC_BY_IROH ? 0 : a->q->behind_until_ms;
    uint64_t at_ms = 0;

    if (awaits_pong(a, k))
        return UINT64_MAX;
    for (size_t i = 0; i < a->len; i++) {
        const struct candidate *other = &a->candidates[i];

        if (other->state != CANDIDATE_TRYING ||
            quic_detour_id(&other->addr) != NULL)
            continue;
        if (other->has_pong || kind != QUIC_NO_DETOUR)
            at_ms = a->busy_until_ms;
    }
    for (size_t i = 0; i < a->len && kind != QUIC_NO_DETOUR; i++) {
        const struct candidate *other = &a->candidates[i];
        uint64_t until_ms = max_u64(
            a->detour_at_ms + (a->has_pong ? DETOUR_PONG_MS : 0), behind_ms);

        /* The pong shows that the refusal came from the peer itself. */
        if (other->err == ERR_REFUSED && a->has_pong)
            return UINT64_MAX;
        if (other == k || other->state == CANDIDATE_FAILED)
            continue;
        if (quic_detour_id(&other->addr) != NULL)
            until_ms = kind != QUIC_BY_NODES ? a->https_at_ms : 0;
        else if (other->c != NULL && other->c->packets_rx > 0)
            return UINT64_MAX;
        at_ms = until_ms > at_ms ? until_ms : at_ms;
    }
    return max_u64(at_ms, yield_until(a, k));
}

/* Addresses that have responded to a ping come first. */
static bool precedes(const struct attempt *a, const struct candidate *k,
                     const struct candidate *other)
{
    if (k->has_pong != other->has_pong)
        return k->has_pong;
    return quic_networks(a->q)->has_several &&
           rank_candidate(a, k) < rank_candidate(a, other);
}

static struct candidate *next_waiting(struct attempt *a)
{
    struct candidate *next = NULL;

    for (size_t i = 0; i < a->len; i++) {
        struct candidate *k = &a->candidates[i];

        if (k->state == CANDIDATE_WAITING &&
            (next == NULL || precedes(a, k, next)) &&
            earliest_start(a, k) <= loop_now_ms(a->q->loop))
            next = k;
    }
    return next;
}

/* UINT64_MAX: no candidate is waiting for a time. */
static uint64_t next_start_ms(const struct attempt *a)
{
    uint64_t first_ms = UINT64_MAX;

    for (size_t i = 0; i < a->len; i++) {
        uint64_t at_ms = a->candidates[i].state == CANDIDATE_WAITING
                             ? earliest_start(a, &a->candidates[i])
                             : UINT64_MAX;

        first_ms = at_ms < first_ms ? at_ms : first_ms;
    }
    return first_ms;
}

static bool is_hopeless(const struct attempt *a)
{
    for (size_t i = 0; i < a->len; i++)
        if (a->candidates[i].state != CANDIDATE_FAILED)
            return false;
    return true;
}

static void send_pings(struct attempt *a, uint64_t now_ms)
{
    if (now_ms < a->ping_at_ms)
        return;
    /* A ping is encrypted for one id. */
    if (a->is_blind) {
        a->ping_at_ms = UINT64_MAX;
        return;
    }
    for (size_t i = 0; i < a->len; i++)
        ping(a, &a->candidates[i]);
    a->ping_at_ms =
        now_ms + (a->needs_pong ? PROBE_AGAIN_MS : a->ping_every_ms);
    a->ping_every_ms = min_u64(2 * a->ping_every_ms, PING_AGAIN_MAX_MS);
}

/* A handshake that began during an overload has backed off, or its peer has abandoned it. Once this
 * node has recovered, a ping shows whether the peer has recovered too. */
static void probe_stalled(struct attempt *a, uint64_t now_ms)
{
    if (a->is_blind || !overload_is_recovering(a->q))
        return;
    for (size_t i = 0; i < a->len; i++) {
        struct candidate *k = &a->candidates[i];

        if (k->state != CANDIDATE_TRYING || now_ms < k->tried_ms + STALLED_MS ||
            max_u64(k->tried_ms, k->probed_ms) > a->q->late_ms)
            continue;
        k->probed_ms = now_ms;
        rng_bytes(k->tx, sizeof(k->tx));
        ping(a, k);
    }
}

static void restart_if_stalled(struct attempt *a, struct candidate *k)
{
    if (k->state != CANDIDATE_TRYING || k->probed_ms <= k->tried_ms ||
        loop_now_ms(a->q->loop) > k->probed_ms + PROMPT_PONG_MS)
        return;
    k->c->attempt = NULL;
    conn_close(k->c, 0, "");
    start(a, k);
}

static void start_next(struct attempt *a, uint64_t now_ms)
{
    struct candidate *k;

    if (now_ms < a->start_at_ms)
        return;
    while ((k = next_waiting(a)) != NULL) {
        if (!take_slot(a, now_ms))
            return;
        start(a, k);
        if (k->state != CANDIDATE_TRYING || a->is_blind)
            continue;
        a->start_at_ms = now_ms + NEXT_ADDRESS_MS;
        return;
    }
    a->start_at_ms = next_start_ms(a);
}

static void add_detours(struct attempt *a, const struct addr *addrs,
                        size_t addrs_len);

/* A path to a new node may have become known since the attempt began. */
static void add_late_detours(struct attempt *a, uint64_t now_ms)
{
    struct addr addrs[QUIC_MAX_DIAL_ADDRS];
    size_t before = a->len, len = 0;

    if (a->has_late_detours || now_ms < a->detour_at_ms)
        return;
    a->has_late_detours = true;
    for (size_t i = 0; i < a->len; i++)
        if (quic_detour_id(&a->candidates[i].addr) == NULL)
            addrs[len++] = a->candidates[i].addr;
    if (len > 0)
        add_detours(a, addrs, len);
    if (a->len > before)
        a->start_at_ms = now_ms;
}

/* All that is due, then set the timer. May free the attempt. */
static void attempt_step(struct attempt *a)
{
    uint64_t now_ms = loop_now_ms(a->q->loop);
    uint64_t at_ms;

    if (a->admitted_ms != 0)
        note_packets(a);
    dial_expire(a, now_ms);
    if (list_is_empty(&a->dials)) {
        attempt_free(a);
        return;
    }
    probe_stalled(a, now_ms);
    send_pings(a, now_ms);
    add_late_detours(a, now_ms);
    start_next(a, now_ms);
    if (is_hopeless(a) || now_ms >= a->give_up_at_ms) {
        dial_give_up(a, attempt_verdict(a));
        return;
    }
    at_ms = dial_first_deadline(a);
    at_ms = a->ping_at_ms < at_ms ? a->ping_at_ms : at_ms;
    at_ms = a->start_at_ms < at_ms ? a->start_at_ms : at_ms;
    at_ms = a->give_up_at_ms < at_ms ? a->give_up_at_ms : at_ms;
    if (!a->has_late_detours && a->detour_at_ms < at_ms)
        at_ms = a->detour_at_ms;
    if (quic_is_behind(a->q))
        at_ms = min_u64(at_ms, now_ms + OVERLOAD_RECOVERY_MS);
    timer_start(a->timer, at_ms > now_ms ? at_ms - now_ms : 0);
}

static void on_timer(struct timer *t, void *arg)
{
    (void)t;
    attempt_step(arg);
}

static bool is_trying_responder(const struct attempt *a)
{
    for (size_t i = 0; i < a->len; i++)
        if (a->candidates[i].has_pong &&
            a->candidates[i].state == CANDIDATE_TRYING)
            return true;
    return false;
}

static void note_pong(struct attempt *a, struct candidate *k)
{
    uint64_t now_ms = loop_now_ms(a->q->loop), until_ms;

    k->has_pong = true;
    if (a->needs_pong) {
        a->needs_pong = false;
        timer_start(a->timer, 0); /* to schedule the other addresses */
    }
    restart_if_stalled(a, k);
    if (!a->has_pong) {
        a->has_pong = true;
        a->pong_ms = now_ms;
        note_response(a, now_ms);
    } else if (!quic_networks(a->q)->has_several) {
        return;
    }
    if (k->state != CANDIDATE_WAITING || is_trying_responder(a))
        return;
    until_ms = yield_until(a, k);
    if (until_ms > now_ms) {
        a->start_at_ms = min_u64(a->start_at_ms, until_ms);
        timer_start(a->timer, 0);
    } else if (take_slot(a, now_ms)) {
        start(a, k);
        a->start_at_ms = now_ms + NEXT_ADDRESS_MS;
    }
}

/* Behind a translator, a pong need not come from the address that was pinged. */
void dial_pong(struct quic *q, const struct disco_msg *pong)
{
    LIST_FOREACH (it, tmp, &q->attempts) {
        struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        if (a->is_blind || !node_id_equal(&a->peer, &pong->sender))
            continue;
        for (size_t i = 0; i < a->len; i++) {
            struct candidate *k = &a->candidates[i];

            if (memcmp(k->tx, pong->tx, sizeof(k->tx)) != 0)
                continue;
            k->is_secondary = pong->is_secondary;
            note_pong(a, k);
        }
    }
}

bool dial_expects(const struct quic *q, const struct node_id *from)
{
    LIST_FOREACH (it, tmp, &q->attempts) {
        const struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        if (!a->is_blind && node_id_equal(&a->peer, from))
            return true;
    }
    return false;
}

static void add_address(struct attempt *a, const struct addr *addr)
{
    struct candidate *k;

    for (size_t i = 0; i < a->len; i++)
        if (addr_equal(&a->candidates[i].addr, addr))
            return;
    if (a->len == QUIC_MAX_DIAL_ADDRS) {
        quic_count_limit(a->q);
        return;
    }
    k = &a->candidates[a->len++];
    *k = (struct candidate){.addr = *addr, .udp = quic_socket_for(a->q, addr)};
    rng_bytes(k->tx, sizeof(k->tx));
    exclude_forbidden(a);
}

static enum err attempt_new(struct quic *q, const struct node_id *peer,
                            const char *alpn, struct attempt **out)
{
    struct attempt *a = calloc(1, sizeof(*a));
    enum err e;

    if (a == NULL)
        return ERR_NOMEM;
    e = timer_new(q->loop, on_timer, a, &a->timer);
    if (e != ERR_OK) {
        free(a);
        return e;
    }
    a->q = q;
    a->is_blind = peer == NULL;
    if (peer != NULL)
        a->peer = *peer;
    a->ping_every_ms = FIRST_PING_AGAIN_MS;
    a->give_up_at_ms = UINT64_MAX;
    a->begun_ms = loop_now_ms(q->loop);
    backoff_init(&a->backoff, SLOT_WAIT_FIRST_MS, SLOT_WAIT_MAX_MS);
    snprintf(a->alpn, sizeof(a->alpn), "%s", alpn);
    list_init(&a->dials);
    list_push_back(&q->attempts, &a->node);
    *out = a;
    return ERR_OK;
}

static struct attempt *attempt_find(struct quic *q, const struct node_id *peer,
                                    const char *alpn)
{
    LIST_FOREACH (it, tmp, &q->attempts) {
        struct attempt *a = LIST_ENTRY(it, struct attempt, node);

        if (!a->is_fresh && node_id_equal(&a->peer, peer) &&
            strcmp(a->alpn, alpn) == 0)
            return a;
    }
    return NULL;
}

/* Add the circuits. One starts at once if the other addresses have not responded lately. */
static void add_detours(struct attempt *a, const struct addr *addrs,
                        size_t addrs_len)
{
    const struct quic_detour *d = &a->q->detour;
    uint64_t soon_ms =
        loop_now_ms(a->q->loop) + NEXT_ADDRESS_MS + quic_dial_slack_ms(a->q);
    struct quic_way ways[QUIC_WAYS_MAX];
    size_t len = d->find != NULL ? d->find(a->is_blind ? NULL : &a->peer, addrs,
                                           addrs_len, ways, d->arg)
                                 : 0;

    for (size_t k = 0; k < len; k++) {
        /* Dials with a short timeout must reach the circuit eventually. */
        if (!a->is_blind && ways[k].silent_ms >= a->detour_wait_ms &&
            a->detour_at_ms > soon_ms)
            a->detour_at_ms = soon_ms;
        a->is_long_silent |= ways[k].silent_ms >= DETOUR_BEHIND_MAX_MS;
        add_address(a, &ways[k].addr);
        for (size_t i = 0; i < a->len && ways[k].is_open; i++)
            if (a->candidates[i].state == CANDIDATE_WAITING &&
                addr_equal(&a->candidates[i].addr, &ways[k].addr))
                start(a, &a->candidates[i]);
    }
}

static uint64_t detour_wait_ms(const struct quic *q)
{
    struct rtt_sample rtts = quic_sample_rtts(q);

    return DETOUR_WAIT_MS + overload_slack_ms(rtts.mean_ms) +
           min_u64(DETOUR_RTTS * rtts.longest_ns / CLOCK_NS_PER_MS,
                   DETOUR_SLOW_MAX_MS);
}

/* The caller may know only a forbidden address, such as that of another connection. */
static void add_alternative(struct attempt *a)
{
    const struct addr *allowed = forbidden_find_alternative(a->q, &a->peer);

    if (allowed != NULL && quic_is_bulk_alpn(a->q, a->alpn) && is_hopeless(a))
        add_address(a, allowed);
}

static void attempt_add(struct attempt *a, const struct addr *addrs, size_t len)
{
    uint64_t now_ms = loop_now_ms(a->q->loop);

    if (a->len == 0) {
        a->detour_wait_ms = detour_wait_ms(a->q);
        a->detour_at_ms = now_ms + a->detour_wait_ms;
        a->start_at_ms = now_ms + (len == 1 ? PONG_WAIT_ONE_MS : PONG_WAIT_MS);
    }
    if (a->is_blind)
        a->start_at_ms = now_ms; /* no ping, no pong */
    for (size_t i = 0; i < len; i++)
        add_address(a, &addrs[i]);
    add_alternative(a);
    add_detours(a, addrs, len);
    if (a->start_at_ms > now_ms + NEXT_ADDRESS_MS)
        a->start_at_ms = now_ms; /* a new address need not wait for a circuit */
    a->ping_at_ms = now_ms;
    timer_start(a->timer, 0);
}

/* A refusal comes before the peer has shown who it is. So it need not be the
 * peer's, if its address has passed to another; those that have not answered
 * yet get a chance to say so, all at once and not for long. */
static void was_refused(struct attempt *a)
{
    struct candidate *k;

    if (a->give_up_at_ms != UINT64_MAX)
        return;
    a->give_up_at_ms = loop_now_ms(a->q->loop) + REFUSED_WAIT_MS;
    while ((k = next_waiting(a)) != NULL)
        start(a, k);
}

static void attempt_candidate_failed(struct attempt *a, size_t candidate,
                                     enum err e, const char *why)
{
    fail_candidate(&a->candidates[candidate], e, why);
    a->start_at_ms = 0;
    if (e == ERR_REFUSED)
        was_refused(a);
    attempt_step(a);
}

static bool attempt_won(struct attempt *a, size_t candidate)
{
    uint64_t now_ms = loop_now_ms(a->q->loop);
    bool in_vain = false;

    a->candidates[candidate].state = CANDIDATE_WON;
    a->candidates[candidate].c = NULL;
    for (size_t i = 0; i < a->len; i++) {
        const struct candidate *k = &a->candidates[i];

        in_vain |= k->state == CANDIDATE_FAILED ||
                   (k->state == CANDIDATE_TRYING &&
                    now_ms - k->tried_ms >= NEXT_ADDRESS_MS);
    }
    return in_vain;
}

static void attempt_forbid(struct attempt *a, size_t candidate)
{
    fail_candidate(&a->candidates[candidate], ERR_ACCESS, "not wanted here");
}
