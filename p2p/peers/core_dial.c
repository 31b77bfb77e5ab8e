/* Which peers to be connected to, and when to dial them.
 *
 *   choose   the mesh, from all known peers
 *   plan     a wanted peer with an address and without a link waits for a dial
 *   due      dial, PEERS_MAX_DIALS at a time, with the node protocol
 *   refused  it may be a stock iroh node: dial once more, with its protocol
 *   failed   wait, longer each time; ask discovery for other addresses
 *
 * A sighting, a new address or an operator ends the wait. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "peers/core_int.h"
#include "peers/dial_grace.h"

/* A dial without a result ends this long after its longest time. */
#define DIAL_MARGIN_MS 1000

/* An older dial retransmits too seldom to reach a peer that has just started. */
#define RECENT_DIAL_MS 1000

/* After SLOW_FAILURES failures in a row the waits are SLOW_FACTOR times as
 * long: the peer was away for minutes, and will connect when it is back. */
#define SLOW_FAILURES 60
#define SLOW_FACTOR 8

/* If more than FEW_FAILING wanted peers do not respond, the waits grow with their
 * number, so that all of them together cost no more than FAILING_SHARE peers. */
#define FEW_FAILING 4
#define FAILING_SHARE 2

/* Discovery is asked for the addresses of one peer at most every RESOLVE_MS:
 * if its connection was lost, if RESOLVE_FAILURES dials in a row have failed, or if
 * none of its addresses was confirmed for STALE_MS. */
#define RESOLVE_FAILURES 2
#define RESOLVE_MS 30000
#define STALE_MS 120000

/* Discovery searches for this time after a peer was lost. */
#define LOST_MS 300000

/* A mesh of a part of the peers is chosen at most this often. While many peers
 * become known at once, most of the first choices would not stay. */
#define MESH_MS 1000

/* With more than FEW_PEERS known, the choice waits until no further peer has been
 * discovered for a time that grows with their number, but at most for GROWING_MS.
 * Each link of an early choice would cost a handshake and two link records. */
#define FEW_PEERS 12
#define QUIET_PER_PEER_MS 50
#define QUIET_MAX_MS 1500
#define GROWING_MS 5000

/* Offline peers that are dialled because they were connected most recently. */
#define RECENT_PEERS 2

/* Successors on the ring of ids. With two of them the graph stays in one piece
 * even when any one node stops. */
#define RING_NEXT 2

/* ---- the mesh -----------------------------------------------------------*/

/* A SplitMix finaliser: each bit of the input affects all bits. */
static uint64_t mix_bits(uint64_t x)
{
    x ^= x >> 30;
    x *= UINT64_C(0xbf58476d1ce4e5b9);
    x ^= x >> 27;
    x *= UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static uint64_t hash_id(const struct node_id *id)
{
    uint64_t word[NODE_ID_LEN / sizeof(uint64_t)];
    uint64_t d = 1;

    memcpy(word, id->b, sizeof word);
    for (size_t i = 0; i < sizeof word / sizeof word[0]; i++)
        d = mix_bits(d ^ word[i]) + i;
    return d;
}

static int by_weight(const void *a, const void *b)
{
    const struct mesh_peer *x = a, *y = b;

    if (x->weight != y->weight)
        return x->weight > y->weight ? -1 : 1;
    return node_id_compare(&x->id, &y->id);
}

void mesh_sort(struct mesh_peer *peers, size_t len)
{
    qsort(peers, len, sizeof *peers, by_weight);
}

/* Does `a` come before `b` on the way up from `self` round the ring? */
static bool is_sooner(const struct node_id *self, const struct node_id *a,
                      const struct node_id *b)
{
    bool a_wraps = node_id_compare(a, self) < 0;
    bool b_wraps = node_id_compare(b, self) < 0;

    if (a_wraps != b_wraps)
        return b_wraps;
    return node_id_compare(a, b) < 0;
}

static void choose_next(const struct node_id *self, struct mesh_peer *peers,
                        size_t len)
{
    struct mesh_peer *next = NULL;

    for (size_t i = 0; i < len; i++)
        if (!peers[i].is_wanted &&
            (next == NULL || is_sooner(self, &peers[i].id, &next->id)))
            next = &peers[i];
    if (next != NULL)
        next->is_wanted = true;
}

/* A weight is the same at both ends, but whether it is among the highest is
 * not: about a fifth of the chosen links are chosen by one end only. `max`
 * leaves room for these, and for the two nodes that have us as successor. */
void mesh_choose(const struct node_id *self, struct mesh_peer *peers,
                 size_t len, size_t max)
{
    uint64_t mine = hash_id(self);
    size_t left = max * 5 / 8 - RING_NEXT;

    assert(max >= MESH_MIN);
    for (size_t i = 0; i < len; i++)
        peers[i].is_wanted = len <= max;
    if (len <= max)
        return;
    for (size_t i = 0; i < RING_NEXT; i++)
        choose_next(self, peers, len);
    for (size_t i = 0; i < len; i++)
        peers[i].weight = mix_bits(mine ^ hash_id(&peers[i].id));
    mesh_sort(peers, len);
    for (size_t i = 0; i < left; i++)
        peers[i].is_wanted = true;
}

bool core_wants(const struct core *c, const struct core_peer *cp)
{
    if (cp->p.is_banned)
        return false;
    if (cp->is_asked)
        return true;
    /* Who was removed from the cluster is refused everywhere. */
    if (core_is_foreign(c, &c->self))
        return false;
    if (!c->cfg.is_reconnect_on || !peer_is_trusted(&cp->p))
        return false;
    return cp->p.is_pinned || cp->is_wanted;
}

enum choice { ALL_FIRN, PRESENT_FIRN, REACHABLE_FIRN, ALL_IROH };

/* One failed dial is enough evidence if the graph does not lead to the peer either. */
static bool is_absent(const struct core_peer *cp)
{
    return cp->p.state != PEER_CONNECTED &&
           cp->p.failures >= (cp->is_reachable ? CORE_GONE_FAILURES : 1);
}

/* An absent peer is dialled if ALL_FIRN chooses it, but it does not take a place
 * in the other choices. */
static bool is_candidate(const struct core *c, const struct core_peer *cp,
                         enum choice what)
{
    if (core_is_leaf(c, &cp->p.id) ||
        (what != ALL_IROH && core_is_leaf(c, &c->self)))
        return false;
    if (cp->p.is_banned || !peer_is_trusted(&cp->p) ||
        (cp->p.kind == PEER_IROH) != (what == ALL_IROH))
        return false;
    if (what == ALL_FIRN || what == ALL_IROH)
        return true;
    return !is_absent(cp) && (what == PRESENT_FIRN || cp->is_reachable);
}

/* Mark the chosen peers as wanted. */
static void choose_from(struct core *c, struct mesh_peer *room,
                        enum choice what)
{
    size_t max = c->cfg.max_links, len = 0;

    for (size_t i = 0; i < c->table_len; i++)
        if (is_candidate(c, c->table[i], what))
            room[len++].id = c->table[i]->p.id;
    if (what == ALL_IROH && max / 4 >= MESH_MIN)
        max /= 4;
    if (what == REACHABLE_FIRN)
        max = MESH_MIN;
    mesh_choose(&c->self, room, len, max);
    for (size_t i = 0; i < len; i++)
        if (room[i].is_wanted)
            core_find(c, &room[i].id)->is_wanted = true;
}

/* If most known peers are dead, ALL_FIRN may choose no live peer on the other side
 * of a partition. The peers that were lost last are the most likely to be alive. */
static void choose_recent(struct core *c)
{
    for (size_t n = 0; n < RECENT_PEERS; n++) {
        struct core_peer *last = NULL;

        for (size_t i = 0; i < c->table_len; i++) {
            struct core_peer *cp = c->table[i];

            if (!cp->is_wanted && !cp->is_reachable && cp->p.is_lost &&
                is_candidate(c, cp, ALL_FIRN) &&
                (last == NULL || cp->lost_ms > last->lost_ms))
                last = cp;
        }
        if (last != NULL)
            last->is_wanted = true;
    }
}

void core_delay_mesh(struct core *c)
{
    uint64_t quiet_ms = c->table_len * QUIET_PER_PEER_MS;
    bool is_large = c->cfg.members != NULL &&
                    members_len(c->cfg.members) > c->cfg.max_links + FEW_PEERS;

    if (!c->is_online || c->table_len <= (is_large ? MESH_MIN : FEW_PEERS))
        return;
    if (c->growing_ms == 0)
        c->growing_ms = c->now;
    c->mesh_ms = c->now + (quiet_ms < QUIET_MAX_MS ? quiet_ms : QUIET_MAX_MS);
    if (c->mesh_ms > c->growing_ms + GROWING_MS)
        c->mesh_ms = c->growing_ms + GROWING_MS;
}

/* An unwanted link is closed later. Closing it at once would divide a mesh
 * that is just forming. */
static void mark_unwanted(struct core *c, struct core_peer *cp)
{
    if (core_wants(c, cp) || cp->p.state != PEER_CONNECTED) {
        cp->unwanted_ms = 0;
        return;
    }
    if (cp->unwanted_ms == 0)
        cp->unwanted_ms = c->now;
    c->has_unwanted = true;
}

/* The choice from all known peers includes those on the other side of a
 * partition, which must be tried again. The choice from the present ones
 * makes the mesh work in the meantime. A present peer of the first choice is
 * also in the second, so this does not add links. Finding the present peers among
 * many dead ones takes minutes; until then, a ring of the reachable peers keeps the
 * graph connected. */
void core_choose_mesh(struct core *c)
{
    struct mesh_peer *room;
    bool is_large = c->table_len > c->cfg.max_links;

    if (!c->is_mesh_stale || !c->is_online ||
        ((is_large || c->growing_ms != 0) && c->now < c->mesh_ms))
        return;
    room = calloc(c->table_len + 1, sizeof *room);
    if (room == NULL)
        return;
    c->is_mesh_stale = false;
    c->is_lost_stale = true;
    c->has_unwanted = false;
    c->growing_ms = 0;
    c->failing = 0;
    c->mesh_ms = c->now + MESH_MS;
    for (size_t i = 0; i < c->table_len; i++)
        c->table[i]->is_wanted = false;
    choose_from(c, room, ALL_FIRN);
    choose_from(c, room, PRESENT_FIRN);
    choose_from(c, room, REACHABLE_FIRN);
    choose_from(c, room, ALL_IROH);
    choose_recent(c);
    core_choose_leaf_links(c, room);
    free(room);
    for (size_t i = 0; i < c->table_len; i++) {
        c->failing += c->table[i]->is_wanted &&
                      c->table[i]->p.failures >= CORE_GONE_FAILURES;
        mark_unwanted(c, c->table[i]);
        core_plan_dial(c, c->table[i]);
    }
}

/* ---- planning -----------------------------------------------------------*/

static bool has_link(const struct core_peer *cp)
{
    LIST_FOREACH (it, tmp, &cp->conns) {
        const struct core_conn *conn =
            LIST_ENTRY(it, struct core_conn, of_peer);

        if (!conn->is_closing && (conn->is_node || cp->p.kind == PEER_IROH))
            return true;
    }
    return false;
}

static bool update_dialable(const struct core *c, struct core_peer *cp)
{
    struct addr first;

    cp->p.is_inbound_only =
        peer_dial_addrs(&cp->p, &first, 1) == 0 &&
        (c->cfg.has_relay == NULL || !c->cfg.has_relay(&cp->p, c->cfg.may_arg));
    return !cp->p.is_inbound_only;
}

void core_plan_dial(struct core *c, struct core_peer *cp)
{
    bool is_needed = update_dialable(c, cp) && c->is_online &&
                     core_wants(c, cp) && !has_link(cp);

    if (cp->is_dialling)
        return;
    if (!is_needed) {
        core_resolve_bare_id(c, cp);
        list_remove(&cp->dial);
        cp->p.next_dial_ms = 0;
        return;
    }
    if (list_is_linked(&cp->dial))
        return;
    list_push_back(&c->waiting, &cp->dial);
    if (cp->p.next_dial_ms < c->now)
        cp->p.next_dial_ms = c->now;
    core_dial_at(c, cp, cp->p.next_dial_ms);
}

void core_dial_at(struct core *c, struct core_peer *cp, uint64_t at_ms)
{
    if (cp->is_dialling)
        return;
    at_ms = core_leaf_turn_ms(c, cp, at_ms);
    cp->p.next_dial_ms = at_ms;
    if (list_is_linked(&cp->dial) && at_ms < c->dial_ms)
        c->dial_ms = at_ms;
}

void core_back_off(struct core *c, struct core_peer *cp)
{
    uint64_t wait = backoff_fail(&cp->p.backoff, core_random(c, 0));
    uint64_t factor = cp->p.failures >= SLOW_FAILURES ? SLOW_FACTOR : 1;

    if (cp->p.failures >= CORE_GONE_FAILURES && !cp->p.is_pinned &&
        c->failing > FEW_FAILING && c->failing / FAILING_SHARE > factor)
        factor = c->failing / FAILING_SHARE;
    core_dial_at(c, cp, c->now + wait * factor);
}

/* ---- dialling -----------------------------------------------------------*/

void core_set_dial_grace(struct core *c, uint64_t ms)
{
    c->dial_grace_ms = ms;
}

static bool act_dial(struct core *c, struct core_peer *cp)
{
    struct core_action *a = core_act(c, CORE_DO_DIAL, &cp->p.id);

    if (a == NULL)
        return false;
    a->is_node = cp->dial_is_node;
    a->addrs_len = peer_dial_addrs(&cp->p, a->addrs, PEER_MAX_ADDRS);
    assert(a->addrs_len > 0 || c->cfg.has_relay != NULL);
    cp->dial_end_ms =
        c->now + c->cfg.dial_ms + c->dial_grace_ms + DIAL_MARGIN_MS;
    c->stats.dials++;
    return true;
}

static void dial_peer(struct core *c, struct core_peer *cp)
{
    cp->dial_is_node = cp->p.kind != PEER_IROH || cp->is_try_node;
    if (!act_dial(c, cp)) {
        core_dial_at(c, cp, c->now + c->cfg.retry_first_ms);
        return;
    }
    list_remove(&cp->dial);
    list_push_back(&c->dialling, &cp->dial);
    c->dialling_len++;
    cp->is_dialling = true;
    cp->dial_began_ms = c->now;
    cp->is_redial = false;
    cp->is_refused = false;
    cp->p.next_dial_ms = 0;
    core_update_state(c, cp);
}

void core_dial_due(struct core *c)
{
    uint64_t next = UINT64_MAX;

    if (!c->is_online || c->now < c->dial_ms)
        return;
    LIST_FOREACH (it, tmp, &c->waiting) {
        struct core_peer *cp = LIST_ENTRY(it, struct core_peer, dial);

        /* The end of a dial sets `dial_ms` again. */
        if (c->dialling_len >= PEERS_MAX_DIALS)
            break;
        if (cp->p.next_dial_ms <= c->now)
            dial_peer(c, cp);
        if (list_is_linked(it) && !cp->is_dialling && cp->p.next_dial_ms < next)
            next = cp->p.next_dial_ms;
    }
    c->dial_ms = c->dialling_len >= PEERS_MAX_DIALS ? UINT64_MAX : next;
}

void core_end_dial(struct core *c, struct core_peer *cp)
{
    assert(cp->is_dialling && c->dialling_len > 0);
    cp->is_dialling = false;
    list_remove(&cp->dial);
    c->dialling_len--;
    c->dial_ms = c->now;
}

void core_cancel_dial(struct core *c, struct core_peer *cp)
{
    if (!cp->is_dialling)
        return;
    core_act(c, CORE_DO_CANCEL, &cp->p.id);
    core_end_dial(c, cp);
}

/* The displaced peer has not failed, and is dialled again in its turn. */
static bool displace_automatic_dial(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->dialling) {
        struct core_peer *cp = LIST_ENTRY(it, struct core_peer, dial);

        if (cp->is_asked)
            continue;
        core_cancel_dial(c, cp);
        core_update_state(c, cp);
        return true;
    }
    return false;
}

void core_dial_requested(struct core *c, struct core_peer *cp)
{
    assert(cp->is_asked);
    if (cp->is_dialling) {
        if (!cp->is_redial && c->now - cp->dial_began_ms < RECENT_DIAL_MS)
            return;
        core_cancel_dial(c, cp);
        core_plan_dial(c, cp);
    }
    if (list_is_linked(&cp->dial) &&
        (c->dialling_len < PEERS_MAX_DIALS || displace_automatic_dial(c)))
        dial_peer(c, cp);
    core_update_state(c, cp);
}

/* ---- failures -----------------------------------------------------------*/

static bool has_old_addrs(const struct core *c, const struct core_peer *cp)
{
    for (size_t i = 0; i < cp->p.addrs_len; i++) {
        const struct peer_addr *a = &cp->p.addrs[i];

        if (a->seen_ms + STALE_MS > c->wall)
            return false;
    }
    return true;
}

static void ask_discovery(struct core *c, struct core_peer *cp)
{
    bool may_have_moved = cp->p.is_lost || cp->p.failures >= RESOLVE_FAILURES ||
                          has_old_addrs(c, cp);

    if (!may_have_moved ||
        (cp->resolve_ms != 0 && c->now - cp->resolve_ms < RESOLVE_MS))
        return;
    cp->resolve_ms = c->now;
    core_act(c, CORE_DO_RESOLVE, &cp->p.id);
}

void core_resolve_bare_id(struct core *c, struct core_peer *cp)
{
    if (cp->p.addrs_len == 0 && c->is_online && core_wants(c, cp) &&
        !has_link(cp))
        ask_discovery(c, cp);
}

/* The peer may be a stock iroh node: dial the same addresses with its
 * protocol. */
static bool try_iroh(struct core *c, struct core_peer *cp, enum err e)
{
    if (e != ERR_REFUSED || !cp->dial_is_node)
        return false;
    cp->dial_is_node = false;
    cp->is_refused = true;
    cp->is_try_node = false;
    return act_dial(c, cp);
}

static void on_dial_ended(struct core *c, struct core_peer *cp, enum err e,
                          const char *text)
{
    core_end_dial(c, cp);
    c->stats.dials_failed++;
    core_set_error(cp, e, text);
    cp->is_failed = true;
    if (cp->p.failures < UINT32_MAX)
        cp->p.failures++;
    if (cp->p.failures <= CORE_GONE_FAILURES)
        c->is_mesh_stale = true;
    if (!c->cfg.is_reconnect_on)
        cp->is_asked = false;
    core_back_off(c, cp);
    if (cp->is_redial)
        core_dial_at(c, cp, c->now);
    else
        ask_discovery(c, cp);
    core_save_later(c, cp);
    core_update_state(c, cp);
}

void core_on_dial_failed(struct core *c, const struct core_event *e)
{
    struct core_peer *cp = core_find(c, &e->id);

    /* The dial was cancelled, or the peer forgotten, in the meantime. */
    if (cp == NULL || !cp->is_dialling)
        return;
    if (!try_iroh(c, cp, e->err))
        on_dial_ended(c, cp, e->err, e->text);
}

void core_expire_dials(struct core *c)
{
    LIST_FOREACH (it, tmp, &c->dialling) {
        struct core_peer *cp = LIST_ENTRY(it, struct core_peer, dial);

        if (c->now < cp->dial_end_ms)
            continue;
        core_act(c, CORE_DO_CANCEL, &cp->p.id);
        on_dial_ended(c, cp, ERR_TIMEOUT, NULL);
    }
}

/* ---- discovery ----------------------------------------------------------*/

static bool is_any_lost(const struct core *c)
{
    if (c->lost == 0)
        return false;
    for (size_t i = 0; i < c->table_len; i++) {
        const struct core_peer *cp = c->table[i];

        if (cp->p.is_lost && core_wants(c, cp) &&
            c->now - cp->lost_ms < LOST_MS)
            return true;
    }
    return false;
}

/* Discovery searches while no peer is connected, or one was lost. */
void core_update_looking(struct core *c)
{
    struct core_action *a;
    bool is_looking;

    if (c->is_lost_stale)
        c->is_any_lost = is_any_lost(c);
    c->is_lost_stale = false;
    is_looking =
        c->is_online && (c->count[PEER_CONNECTED] == 0 || c->is_any_lost);
    if (is_looking == c->is_looking)
        return;
    a = core_act(c, CORE_DO_LOOK, NULL);
    if (a == NULL)
        return;
    c->is_looking = is_looking;
    a->is_looking = is_looking;
}
