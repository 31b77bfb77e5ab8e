/* Clones: two running nodes with one key, for example because a machine image
 * was copied, or a backup was restored while the original still runs.
 *
 * Each process names a random session in HELLO. After a restart the new session
 * replaces the old one for good. If both processes run, the old one can still
 * connect. So when a new process has another address than the old one, the core
 * dials the old address once; an old session that returns proves the clone. The
 * clone that is connected stays, and the other one gets the reason
 * NODE_CLOSE_CLONE.
 *
 * A clone of this node is found by dialling our own id at another address, see
 * struct clones. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "peers/core_int.h"
#include "peers/peers_int.h"
#include "quic/conn.h"

#define PAUSE_MS 10000 /* between two dials of our own id */
/* Until a known clone is dialled again. Releases fail until a dial shows that it was repaired. */
#define AGAIN_MS 2000
#define RUNNING_MS 10000 /* how long a refused clone counts as running */

/* ---- clones of this node ------------------------------------------------*/

/* Records are numbered from the start time of a process, so those of a clone that started later
 * would hide ours until they expire. */
static void supersede_records(struct core *c)
{
    for (size_t i = 0; i < sizeof c->own / sizeof *c->own; i++)
        c->own[i].seq = max_u64(c->own[i].seq, c->wall);
    core_addresses_changed(c);
    core_links_changed(c);
}

/* The clone does not answer any more, or another node answers there. */
static void on_clone_gone(struct peers *p)
{
    char at[ADDR_TEXT_SIZE];

    if (p->clones.seen_ms == 0)
        return;
    addr_format(&p->clones.at, at);
    log_info(LOG_PEERS, "the node at %s no longer uses this node's key", at);
    p->clones.seen_ms = 0;
    if (!p->is_online)
        return;
    supersede_records(p->core);
    peers_step(p, &(struct core_event){.kind = CORE_TICK});
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct peers *p = arg;

    p->clones.is_dialling = false;
    if (e == ERR_OK && link_dialled(p, c)) {
        conn_unref(c);
        return;
    }
    conn_unref(c);
    if (e != ERR_CLOSED)
        on_clone_gone(p);
    adds_know_self(p);
}

bool clones_suspect(struct peers *p, const struct addr *addrs, size_t len,
                    bool is_urgent)
{
    struct clones *cl = &p->clones;
    uint64_t now_ms = peers_now(p);

    if (!p->is_online || cl->is_dialling || len == 0 ||
        (now_ms < cl->next_ms && !is_urgent))
        return false;
    cl->next_ms = now_ms + PAUSE_MS;
    cl->is_dialling =
        quic_dial_fresh(p->quic, &p->cfg.key->id, addrs, len, NODE_ALPN,
                        p->cfg.dial_ms, on_dialled, p, NULL) == ERR_OK;
    return cl->is_dialling;
}

void peers_seen_self(struct peers *p, const struct node_addr *node)
{
    (void)clones_suspect(p, node->addrs, node->len, false);
}

bool peers_clone(const struct peers *p, struct addr *out)
{
    *out = p->clones.at;
    return p->clones.seen_ms != 0;
}

void clones_greet(struct link *l)
{
    struct node_hello h = {.version = NODE_VERSION,
                           .session = l->peers->clones.session,
                           .name = {"", 0},
                           .agent = {"", 0}};
    struct buf frame;

    buf_init(&frame, NODE_FRAME_MAX);
    if (node_write_hello(&frame, &h) == ERR_OK)
        link_send(l, frame.ptr, frame.len);
    buf_clear(&frame);
}

static void on_clone_found(struct peers *p, const struct addr *at)
{
    struct clones *cl = &p->clones;
    bool is_known = cl->seen_ms != 0 && addr_equal(&cl->at, at);
    char text[ADDR_TEXT_SIZE];

    cl->at = *at;
    cl->seen_ms = clock_wall_ms();
    if (is_known)
        return;
    addr_format(at, text);
    log_warn(LOG_PEERS,
             "another node, at %s, has the same key as this one, so peers can "
             "reach only one of the two. On the copy, run `sudo firn cluster "
             "join --new-identity INVITATION`, or outside a cluster `firnd "
             "--new-identity`",
             text);
}

/* The side that dialled closes the connection, so that the other side gets
 * its HELLO. If the address is silent, a relay can lead the dial back to this process. */
void clones_hear(struct link *l, const struct node_frame *f)
{
    struct peers *p = l->peers;
    struct node_hello h;

    if (f->type != NODE_MSG_HELLO || node_read_hello(f, &h) != ERR_OK)
        return;
    if (h.session != p->clones.session)
        on_clone_found(p, &l->remote);
    else if (conn_was_dialled(l->conn) && p->clones.seen_ms != 0 &&
             (addr_equal(&p->clones.at, &l->remote) ||
              quic_detour_id(&l->remote) != NULL))
        on_clone_gone(p);
    if (!conn_was_dialled(l->conn))
        return;
    adds_know_self(p);
    link_close(l, NODE_CLOSE_BYE, "");
}

/* ---- dialling a peer at another address ---------------------------------*/

struct clone_check {
    struct peers *peers;
    struct node_id id;
    struct addr at; /* the first address */
};

static void on_checked(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct clone_check *ch = arg;
    struct addr responder = {0};
    struct core_peer *cp;

    if (e == ERR_OK) {
        conn_remote(c, &responder);
        (void)link_dialled(ch->peers, c);
    }
    cp = e != ERR_CLOSED ? core_find(ch->peers->core, &ch->id) : NULL;
    if (cp != NULL && !addr_equal(&responder, &ch->at) &&
        addr_equal(&cp->p.clones.at[1], &ch->at))
        cp->p.clones.running_until_ms = 0;
    conn_unref(c);
    adds_checked(ch->peers, &ch->id, e == ERR_OK);
    free(ch);
}

void clones_check(struct peers *p, const struct core_action *a)
{
    struct clone_check *ch;

    if (p->quic == NULL)
        return;
    ch = calloc(1, sizeof *ch);
    if (ch == NULL)
        return;
    *ch = (struct clone_check){.peers = p, .id = a->id, .at = a->addrs[0]};
    if (quic_dial_fresh(p->quic, &a->id, a->addrs, a->addrs_len, NODE_ALPN,
                        p->cfg.dial_ms, on_checked, ch, NULL) != ERR_OK)
        free(ch);
}

static bool has_running_clone(const struct peers *p, const struct peer *peer)
{
    return peer->conn != 0 && peers_now(p) < peer->clones.running_until_ms;
}

bool peers_running_clone(const struct peers *p, const struct node_id *id,
                         struct addr *out)
{
    const struct peer *peer = peers_get(p, id);

    if (peer == NULL || !has_running_clone(p, peer))
        return false;
    *out = peer->clones.at[1];
    return true;
}

void clones_check_known(struct peers *p)
{
    const struct peer *peer;

    if (peers_now(p) < p->clones.again_ms)
        return;
    p->clones.again_ms = peers_now(p) + AGAIN_MS;
    if (p->clones.seen_ms != 0)
        (void)clones_suspect(p, &p->clones.at, 1, true);
    for (size_t it = 0; (peer = peers_next(p, &it)) != NULL;)
        if (peer->is_member && has_running_clone(p, peer))
            clones_check(p, &(struct core_action){.id = peer->id,
                                                  .addrs = {peer->clones.at[1]},
                                                  .addrs_len = 1});
}

/* ---- clones of peers, in the core ---------------------------------------*/

static size_t find_process(const struct core_peer *cp, uint64_t session)
{
    size_t i = 0;

    while (i < cp->processes_len && cp->processes[i].session != session)
        i++;
    return i;
}

/* The newest process is the first. If there are too many, the oldest is
 * removed. */
static void put_process_first(struct core *c, struct core_peer *cp, size_t i,
                              const struct core_conn *conn)
{
    if (i == cp->processes_len && i < CORE_PROCESSES)
        cp->processes_len++;
    if (i == CORE_PROCESSES)
        i--;
    memmove(&cp->processes[1], &cp->processes[0], i * sizeof cp->processes[0]);
    cp->processes[0] = (struct core_process){
        .session = conn->session, .at = conn->remote, .since = c->ups};
}

static void check_old_process(struct core *c, const struct core_peer *cp)
{
    struct core_action *a = core_act(c, CORE_DO_CHECK, &cp->p.id);

    if (a == NULL)
        return;
    a->addrs[0] = cp->processes[0].at;
    a->addrs_len = 1;
}

static void note_clones(struct core *c, struct core_peer *cp,
                        const struct addr *other)
{
    struct peer_clones *cl = &cp->p.clones;
    bool is_known = peer_has_clones(&cp->p, c->wall);

    *cl = (struct peer_clones){.at = {cp->processes[0].at, *other},
                               .seen_ms = c->wall};
    if (!is_known)
        core_notify(c, cp, CORE_NEWS_CLONES);
}

bool core_meet_process(struct core *c, struct core_conn *conn)
{
    struct core_peer *cp = conn->peer;
    size_t i = find_process(cp, conn->session);
    bool is_back = i > 0 && i < cp->processes_len;

    if (i == 0 && cp->processes_len > 0) {
        cp->processes[0].at = conn->remote;
        return true;
    }
    /* The connection may be older than the HELLO of the newer process. */
    if (is_back && conn->order <= cp->processes[0].since) {
        core_close(c, conn, NODE_CLOSE_DUPLICATE);
        return false;
    }
    if (is_back) {
        note_clones(c, cp, &conn->remote);
        if (cp->p.conn != 0) {
            cp->p.clones.running_until_ms = c->now + RUNNING_MS;
            core_close(c, conn, NODE_CLOSE_CLONE);
            return false;
        }
    } else if (cp->processes_len > 0 &&
               !addr_equal(&cp->processes[0].at, &conn->remote)) {
        check_old_process(c, cp);
    }
    put_process_first(c, cp, i, conn);
    return true;
}
