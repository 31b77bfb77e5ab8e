/* When all goes well: a topic holds the peer or has a message for it, the peer
 * is dialled, and the queue is sent on the newest connection. When no topic
 * needs the peer, we send FIN and wait for the FIN of the peer.
 *
 * What can go wrong: the queue is full, and announcements give way to other
 * messages. The peer cannot be dialled, or its last connection ends; then the
 * queue is dropped and its topics hear that the peer is lost.
 *
 * The dial is for `/iroh-gossip/0`, which Firn and iroh up to 0.35 speak. If
 * the peer refuses it, the next dials are for `/iroh-gossip/1`. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "gossip/gossip_conn.h"
#include "gossip/gossip_int.h"
#include "quic/conn.h"

static struct contact *find_contact(const struct gossip *g,
                                    const struct node_id *id)
{
    return map_get(&g->contacts, id);
}

void contact_update_soon(struct contact *c)
{
    loop_defer(c->g->cfg.loop, &c->update);
}

/* ---- the queue ----------------------------------------------------------*/

static void drop_message(struct contact *c, struct queued_message *m)
{
    list_remove(&m->node);
    c->queue_len--;
    free(m);
}

static void drop_queue(struct contact *c)
{
    while (!list_is_empty(&c->queue))
        drop_message(c, LIST_ENTRY(c->queue.next, struct queued_message, node));
}

/* If the queue is full, an announcement gives way to any other message. */
static bool make_queue_room(struct contact *c, const struct topic_act *act)
{
    if (c->queue_len < (act->is_near ? CONTACT_QUEUE_NEAR : CONTACT_QUEUE))
        return true;
    c->g->stats.dropped_tx++;
    if (act->msg == MSG_IHAVE)
        return false;
    LIST_FOREACH (it, tmp, &c->queue) {
        struct queued_message *m = LIST_ENTRY(it, struct queued_message, node);

        if (m->kind != MSG_IHAVE)
            continue;
        drop_message(c, m);
        return true;
    }
    return false;
}

static struct queued_message *new_message(const uint8_t *topic,
                                          const uint8_t *msg, size_t len)
{
    size_t head = FRAME_HEAD + GOSSIP_TOPIC_LEN;
    struct queued_message *m = calloc(1, sizeof *m + head + len);

    if (m == NULL)
        return NULL;
    m->len = len;
    memcpy(m->bytes + FRAME_HEAD, topic, GOSSIP_TOPIC_LEN);
    memcpy(m->bytes + head, msg, len);
    return m;
}

static void send_queue(struct contact *c)
{
    while (!list_is_empty(&c->queue) && c->out != NULL &&
           gossip_conn_has_room(c->out)) {
        struct queued_message *m =
            LIST_ENTRY(c->queue.next, struct queued_message, node);

        list_remove(&m->node);
        if (gossip_conn_send(c->out, m) != ERR_OK) {
            list_push_front(&c->queue, &m->node);
            return;
        }
        c->queue_len--;
    }
}

/* ---- connections --------------------------------------------------------*/

static void finish_out(struct contact *c)
{
    struct gossip_conn *gc = c->out;

    c->out = NULL;
    if (gc != NULL)
        gossip_conn_finish(gc);
}

static void on_lost(struct contact *c, bool is_orderly)
{
    drop_queue(c);
    finish_out(c);
    contact_update_soon(c);
    if (c->holds > 0)
        gossip_notify_topics(c->g, &c->id, TOPIC_LOST, is_orderly);
}

/* The peer may have connected to us in the meantime. */
static void on_not_reached(struct contact *c)
{
    if (c->out == NULL)
        on_lost(c, false);
}

/* Does the peer still send on a connection? */
static bool has_open_conn(const struct contact *c)
{
    LIST_FOREACH (it, tmp, &c->conns) {
        const struct gossip_conn *gc = LIST_ENTRY(it, struct gossip_conn, node);

        if (!gc->has_peer_finished && !gc->is_over)
            return true;
    }
    return false;
}

/* When two nodes dial each other, both give up the dial of the higher id. */
static void stop_crossed_dial(struct contact *c)
{
    if (c->dial == NULL || node_id_compare(&c->g->cfg.self, &c->id) < 0)
        return;
    quic_dial_cancel(c->dial);
    c->dial = NULL;
}

void contact_connected(struct contact *c, struct gossip_conn *gc, bool by_peer)
{
    if (by_peer)
        stop_crossed_dial(c);
    /* If there are two connections, each side sends on the newest that it
     * knows, and reads from both. */
    finish_out(c);
    c->out = gc;
    contact_update_soon(c);
    if (c->holds > 0)
        gossip_notify_topics(c->g, &c->id, TOPIC_CONNECTED, false);
}

/* When there is no connection to send on, the topics have lost nothing:
 * either they were done with the peer, or the queue waits for the next
 * connection. */
void contact_peer_finished(struct contact *c, bool is_orderly)
{
    contact_update_soon(c);
    if (c->out != NULL && !has_open_conn(c))
        on_lost(c, is_orderly);
}

void contact_conn_gone(struct contact *c, const struct gossip_conn *gc)
{
    if (c->out != gc) {
        contact_peer_finished(c, false);
        return;
    }
    c->out = NULL;
    on_lost(c, false);
}

/* ---- dialling -----------------------------------------------------------*/

static bool is_needed(const struct contact *c)
{
    return c->holds > 0 || c->queue_len > 0;
}

/* The addresses that anybody has named. Wrong ones are harmless, because the
 * handshake proves the identity. */
static void find_addrs(const struct contact *c, struct node_addr *na)
{
    const struct gossip *g = c->g;
    struct gossip_topic *t;
    size_t it = 0;

    node_addr_init(na, &c->id);
    while ((t = map_next(&g->topics, &it, NULL)) != NULL)
        topic_hints(t, na);
    if (g->cfg.find != NULL)
        g->cfg.find(na, g->cfg.find_arg);
}

static void log_dial_failure(const struct contact *c, enum err e,
                             const char *text)
{
    char id[NODE_ID_SHORT_SIZE];

    if (!log_enabled(LOG_DEBUG))
        return;
    node_id_short(&c->id, id);
    log_debug(LOG_GOSSIP, "peer %s: cannot connect: %s: %s", id, err_text(e),
              text);
}

static void use_conn(struct contact *c, struct conn *conn)
{
    if (!is_needed(c) || c->g->quic == NULL ||
        gossip_conn_dialled(c, conn, c->is_one) != ERR_OK) {
        conn_close(conn, 0, "");
        on_not_reached(c);
    }
}

static void on_dialled(struct conn *conn, enum err status,
                       const struct errmsg *em, void *arg)
{
    struct contact *c = arg;

    c->is_dialling = false;
    c->dial = NULL;
    contact_update_soon(c);
    if (status == ERR_OK) {
        use_conn(c, conn);
    } else if (status == ERR_REFUSED && !c->is_one) {
        gossip_note_refusal(c->g, &c->id,
                            true); /* the next dial is from on_update() */
    } else if (status != ERR_CANCELLED) {
        log_dial_failure(c, status, em->text);
        if (status == ERR_REFUSED)
            gossip_note_refusal(c->g, &c->id, false);
        on_not_reached(c);
    }
    conn_unref(conn);
}

static void start_dial(struct contact *c)
{
    struct gossip *g = c->g;
    struct node_addr na;
    enum err e = ERR_CLOSED;

    find_addrs(c, &na);
    c->is_one = gossip_refuses_zero(g, &c->id);
    if (!node_addr_has_hints(&na))
        e = ERR_UNREACHABLE;
    else if (g->conns >= g->cfg.max_conns)
        e = ERR_LIMIT;
    else if (g->quic != NULL)
        e = quic_dial_fresh(g->quic, &c->id, na.addrs, na.len,
                            c->is_one ? GOSSIP_ALPN_ONE : GOSSIP_ALPN_ZERO,
                            g->cfg.dial_ms, on_dialled, c, &c->dial);
    c->is_dialling = e == ERR_OK;
    if (e == ERR_OK)
        return;
    c->dial = NULL;
    log_dial_failure(c, e, "the dial did not start");
    on_not_reached(c);
}

/* ---- the life of a contact ----------------------------------------------*/

void contact_free(struct contact *c)
{
    assert(list_is_empty(&c->conns) && !c->is_dialling);
    drop_queue(c);
    loop_defer_cancel(&c->update);
    (void)map_remove(&c->g->contacts, &c->id);
    free(c);
}

static void on_update(struct defer *d)
{
    struct contact *c = LIST_ENTRY(d, struct contact, update);

    if (c->has_unsent && c->out != NULL)
        gossip_conn_check_stuck(c->out);
    send_queue(c);
    if (c->has_unsent && c->queue_len == 0 && c->out != NULL) {
        c->has_unsent = gossip_send_unsent(c->g, &c->id);
        send_queue(c);
    }
    if (c->out == NULL && !c->is_dialling && c->queue_len > 0)
        start_dial(c);
    if (c->holds == 0 && !list_is_empty(&c->conns))
        gossip_sweep_soon(c->g);
    if (is_needed(c))
        return;
    if (c->is_done)
        finish_out(c);
    if (list_is_empty(&c->conns) && !c->is_dialling)
        contact_free(c);
}

struct contact *contact_get(struct gossip *g, const struct node_id *id)
{
    struct contact *c = find_contact(g, id);

    if (c != NULL)
        return c;
    c = calloc(1, sizeof *c);
    if (c == NULL || map_set(&g->contacts, id, c) != ERR_OK) {
        free(c);
        return NULL;
    }
    c->g = g;
    c->id = *id;
    c->update.fn = on_update;
    list_init(&c->conns);
    list_init(&c->queue);
    return c;
}

enum err contact_hold(struct gossip *g, const struct node_id *id)
{
    struct contact *c = contact_get(g, id);

    if (c == NULL)
        return ERR_NOMEM;
    c->holds++;
    c->is_done = false;
    contact_update_soon(c);
    return ERR_OK;
}

void contact_let_go(struct gossip *g, const struct node_id *id)
{
    struct contact *c = find_contact(g, id);

    assert(c != NULL && c->holds > 0);
    contact_update_soon(c);
    if (--c->holds > 0)
        return;
    c->is_done = true;
    if (c->out != NULL)
        return;
    drop_queue(c);
    if (c->dial != NULL)
        quic_dial_cancel(c->dial);
    c->dial = NULL;
}

bool contact_send(struct gossip *g, const uint8_t *topic,
                  const struct topic_act *act)
{
    /* A peer is not dialled only to say goodbye. */
    struct contact *c = act->msg == MSG_DISCONNECT ? find_contact(g, &act->peer)
                                                   : contact_get(g, &act->peer);
    struct queued_message *m;

    if (c == NULL || g->quic == NULL)
        return false;
    contact_update_soon(c);
    c->is_done = c->holds == 0;
    m = make_queue_room(c, act)
            ? new_message(topic, g->acts.bytes.ptr + act->begin,
                          act->end - act->begin)
            : NULL;
    if (m == NULL) {
        c->has_unsent = true;
        return false;
    }
    m->kind = act->msg;
    list_push_back(&c->queue, &m->node);
    c->queue_len++;
    return true;
}

void contact_detach(struct contact *c)
{
    drop_queue(c);
    c->out = NULL;
    if (c->dial != NULL)
        quic_dial_cancel(c->dial);
    c->dial = NULL;
    LIST_FOREACH (it, tmp, &c->conns) {
        gossip_conn_close(LIST_ENTRY(it, struct gossip_conn, node), "");
    }
    contact_update_soon(c);
}
