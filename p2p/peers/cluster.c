/* Checks connections against the member list (members.h) and replicates the list.
 *
 * Only members may connect with NODE_ALPN. Each end of a new connection sends its list's
 * fingerprint and the records that prove its membership. If the two fingerprints differ, each node
 * sends its complete list, so that the lists converge. A node does not send the complete list again
 * until its own fingerprint changes. A node also forwards every new record that it receives.
 *
 * A node that is missing from the local list may have been admitted while this node was
 * offline. A connected node that is not on the list is called an applicant. Until its records prove
 * its membership, an applicant receives nothing and is hidden from the core (the peers state
 * machine). An applicant that was removed from the cluster is notified of its removal. */
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "crypto/cluster.h"
#include "peers/core_int.h"
#include "peers/members.h"
#include "peers/peers_int.h"
#include "quic/conn.h"

static const char not_a_member[] =
    "this node is not a member of that peer's cluster; see `firn cluster join`";

bool cluster_is_foreign(const struct peers *p, const struct node_id *id)
{
    return p->cfg.members != NULL && !members_has(p->cfg.members, id) &&
           !node_id_equal(id, &p->cfg.key->id);
}

/* ---- sending ------------------------------------------------------------*/

/* Collects the records to be sent on one link, packing as many as fit into each frame. */
struct members_parcel {
    struct link *link;
    struct buf records;
};

/* Maximum bytes of records per frame. This leaves space for the frame's other fields. */
#define PARCEL_MAX (NODE_FRAME_MAX - 100)

static void send_parcel(struct members_parcel *a, bool is_last)
{
    struct members *m = a->link->peers->cfg.members;
    struct buf frame;

    buf_init(&frame, NODE_FRAME_MAX + 10);
    if (node_write_members(&frame, members_fingerprint(m), is_last,
                           &a->records) == ERR_OK)
        link_send(a->link, frame.ptr, frame.len);
    buf_clear(&frame);
    a->records.len = 0;
}

static void add_record(struct members_parcel *a, struct slice record)
{
    if (a->records.len + record.len + 10 > PARCEL_MAX)
        send_parcel(a, false);
    if (buf_add_varint(&a->records, record.len) != ERR_OK ||
        buf_add(&a->records, record.ptr, record.len) != ERR_OK)
        log_warn(LOG_PEERS, "cannot send a member record: out of memory");
}

static struct members_parcel begin_parcel(struct link *l)
{
    struct members_parcel a = {.link = l};

    buf_init(&a.records, PARCEL_MAX);
    return a;
}

static void end_parcel(struct members_parcel *a)
{
    send_parcel(a, true);
    buf_clear(&a->records);
}

static void send_from(struct link *l, size_t first)
{
    const struct members *m = l->peers->cfg.members;
    struct members_parcel a = begin_parcel(l);

    for (size_t i = first; i < members_records(m); i++)
        if (members_is_current(m, i, clock_wall_ms()))
            add_record(&a, members_record(m, i));
    end_parcel(&a);
}

static void send_all(struct link *l)
{
    const struct hash *sum = members_fingerprint(l->peers->cfg.members);

    if (l->has_sent_all && hash_equal(&l->sent_sum, sum))
        return;
    l->has_sent_all = true;
    l->sent_sum = *sum;
    send_from(l, 0);
}

void cluster_greet(struct link *l)
{
    const struct peers *p = l->peers;
    size_t numbers[4 * MEMBERS_MAX_CHAIN], len;
    struct members_parcel a;

    if (p->cfg.members == NULL || l->is_self)
        return;
    a = begin_parcel(l);
    len = members_greeting(p->cfg.members, &p->cfg.key->id, clock_wall_ms(),
                           numbers, sizeof numbers / sizeof *numbers);
    for (size_t i = 0; i < len; i++)
        add_record(&a, members_record(p->cfg.members, numbers[i]));
    end_parcel(&a);
}

/* ---- changes ------------------------------------------------------------*/

static void notify_core(struct peers *p, const struct core_cluster *to)
{
    struct core_event e = {.kind = CORE_CLUSTER, .cluster = to};

    peers_step(p, &e);
    /* Retry the nodes that discovery found before they were admitted. */
    if (p->is_online)
        peers_see_again(p);
}

/* The connection to a removed node stays open this long, so that the node can receive the
 * record of its removal. */
#define PARTING_MS 1000

static void part(struct link *l)
{
    link_part(l);
    l->is_applicant = l->is_stranger = l->has_sent_all = true;
    l->up_ms = peers_now(l->peers) + PARTING_MS - l->peers->cfg.dial_ms;
}

static void forward_records(struct peers *p, size_t first,
                            const struct link *from)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        /* If a removed node has rejoined, close its old link: this node no longer reads from
         * that link. */
        if (l->is_applicant && l->has_sent_all && !l->is_over &&
            !cluster_is_foreign(p, &l->id))
            link_close(l, NODE_CLOSE_FOREIGN, "the member list has changed");
        if (!l->is_node || !l->is_up || l->is_self || l->is_over)
            continue;
        if (l != from)
            send_from(l, first);
        if (cluster_is_foreign(p, &l->id))
            part(l);
    }
    notify_core(p, NULL);
}

void peers_members_changed(struct peers *p, size_t first)
{
    forward_records(p, first, NULL);
}

void peers_set_cluster(struct peers *p, const char *secret,
                       struct members *members)
{
    struct core_cluster to = {.is_open = *secret == '\0', .members = members};

    p->cfg.cluster_secret = secret;
    p->cfg.members = members;
    cluster_key(secret, "member", "", &to.key);
    notify_core(p, &to);
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        /* Close the links of applicants, because they applied to the former cluster. There may no
         * longer be a member list to check the applicants against. If a link is still delivering
         * the record of a removal, let that link time out instead. */
        if (l->is_applicant) {
            if (!l->has_sent_all && !l->is_over)
                link_close(l, NODE_CLOSE_FOREIGN, "the cluster has changed");
            continue;
        }
        l->has_sent_all = false;
        if (l->is_node && l->is_up && !l->is_over)
            cluster_greet(l);
    }
}

void peers_check_conns(struct peers *p, peers_may_stay_fn *may_stay, void *arg)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (!l->is_node && !l->is_self && !l->is_over &&
            !may_stay(&l->id, conn_alpn(l->conn), arg))
            conn_close(l->conn, 0, "access has changed");
    }
}

/* ---- receiving ----------------------------------------------------------*/

static void changed(struct peers *p, size_t first, const struct link *from)
{
    const struct members *m = p->cfg.members;
    struct node_id id, by;

    forward_records(p, first, from);
    for (size_t i = first; i < members_records(m); i++)
        if (p->cfg.member_removed != NULL && members_removal(m, i, &id, &by))
            p->cfg.member_removed(&id, &by, p->cfg.members_arg);
    if (p->cfg.members_changed != NULL)
        p->cfg.members_changed(p->cfg.members_arg);
}

void cluster_hear(struct link *l, const struct node_frame *f)
{
    struct peers *p = l->peers;
    struct members *m = p->cfg.members;
    size_t first, added;
    struct slice records;
    struct hash sum;
    bool is_last;
    enum err e;

    /* Ignore the frame if this node or the peer has just changed to another cluster. */
    if (m == NULL || cluster_is_foreign(p, &l->id))
        return;
    first = members_records(m);
    e = node_read_members(f, &sum, &is_last, &records);
    if (e == ERR_OK)
        e = members_read(m, records.ptr, records.len, &added);
    if (e == ERR_PROTO) {
        log_debug(
            LOG_PEERS,
            "a peer's member list is malformed or belongs to another cluster");
        return;
    }
    if (e != ERR_OK)
        log_warn(LOG_PEERS, "cannot update the member list: %s", err_text(e));
    if (members_records(m) > first)
        changed(p, first, l);
    if (!l->is_over && is_last && !hash_equal(&sum, members_fingerprint(m)))
        send_all(l);
}

/* ---- applicants ---------------------------------------------------------*/

/* Close the link of a non-member. If the node was removed from the cluster, send it the member
 * records instead. The removed node disconnects by itself after reading them. */
static void refuse_applicant(struct link *l)
{
    const struct members *m = l->peers->cfg.members;
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&l->id, id);
    log_info(LOG_PEERS, "node %s is refused: it is not a member of the cluster",
             id);
    if (members_was_removed(m, &l->id) && !l->has_sent_all)
        send_all(l);
    else
        link_close(l, NODE_CLOSE_REMOVED, not_a_member);
}

static void check_applicant(struct link *l, const struct node_frame *f)
{
    struct peers *p = l->peers;
    struct members *m = p->cfg.members;
    size_t first = members_records(m), added;
    struct slice records;
    struct hash sum;
    bool is_last;

    if (node_read_members(f, &sum, &is_last, &records) != ERR_OK ||
        (cluster_is_foreign(p, &l->id) &&
         !members_would_have(m, &l->id, records.ptr, records.len))) {
        refuse_applicant(l);
        return;
    }
    if (members_read(m, records.ptr, records.len, &added) != ERR_OK)
        log_debug(
            LOG_PEERS,
            "some member records of a connecting node could not be added");
    if (members_records(m) > first)
        changed(p, first, l);
    if (cluster_is_foreign(p, &l->id))
        refuse_applicant(l);
    else
        link_begin(l);
}

void cluster_hear_applicant(struct link *l)
{
    struct node_frame f;
    struct node_hello h;
    size_t at = 0, used;
    enum err e;

    if (!l->peers->is_loaded || l->has_sent_all)
        return;
    /* Leave the frames in the buffer, because the core reads them later. */
    while ((e = node_frame_read(l->in.ptr + at, l->in.len - at, &f, &used)) ==
           ERR_OK) {
        if (f.type == NODE_MSG_MEMBERS) {
            check_applicant(l, &f);
            return;
        }
        if (at == 0 &&
            (f.type != NODE_MSG_HELLO || node_read_hello(&f, &h) != ERR_OK ||
             (h.capabilities & NODE_CAP_MEMBERS) == 0)) {
            refuse_applicant(l);
            return;
        }
        at += used;
    }
    if (e != ERR_AGAIN)
        refuse_applicant(l);
}

/* Close the link of each applicant whose timeout has expired. The applicant either sent nothing or
 * stayed connected after being notified of its removal. */
void cluster_check_applicants(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (!l->is_applicant || l->is_over)
            continue;
        if (p->is_loaded && !l->has_sent_all && l->in.len > 0)
            cluster_hear_applicant(l);
        if (l->is_applicant && !l->is_over &&
            peers_now(p) - l->up_ms >= p->cfg.dial_ms)
            link_close(l, NODE_CLOSE_REMOVED, not_a_member);
    }
}
