/* Checks connections against the member list (members.h) and replicates the list.
 *
 * Only members may connect with NODE_ALPN. Each end of a new connection sends its list's
 * fingerprint and the records that prove its membership. member_sync.h decides what follows; this
 * file sets the pace.
 *
 * A node that is missing from the local list may have been admitted while this node was
 * offline. A connected node that is not on the list is called an applicant. Until its records prove
 * its membership, an applicant receives nothing and is hidden from the core (the peers state
 * machine). An applicant that was removed from the cluster is notified of its removal. */
#include "crypto/cluster.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "peers/core_int.h"
#include "peers/membership/member_checkpoint.h"
#include "peers/membership/member_traffic.h"
#include "peers/peers_int.h"
#include "quic/conn.h"
#include "quic/stream.h"

static const char not_a_member[] =
    "this node is not a member of that peer's cluster; see `firn cluster join`";

bool cluster_is_foreign(const struct peers *p, const struct node_id *id)
{
    return p->cfg.members != NULL && !members_has(p->cfg.members, id) &&
           !node_id_equal(id, &p->cfg.key->id);
}

/* ---- sending ------------------------------------------------------------*/

/* A long list is sent at one frame in this interval, which is about the rate at which the peer can
 * verify signatures. */
#define PACE_MS 50
/* A node forwards the records of other nodes at most this often. When many nodes join, each link
 * then carries a few frames instead of one for each record. */
#define FORWARD_MS 500
/* From BATCH_MEMBERS members on, light consumers receive admissions at an interval that grows with
 * the cluster, because each batch costs every consumer an evaluation and a write of its list. */
#define BATCH_MEMBERS 16
#define BATCH_PER_MEMBER_MS UINT64_C(25)
#define BATCH_MAX_MS 15000
/* No frame is added to a larger backlog, so that the other frames have space. */
#define BACKLOG_MAX (NODE_BACKLOG_MAX / 4)

static void send_soon(struct peers *p, uint64_t at_ms)
{
    struct cluster_state *c = &p->cluster;
    uint64_t now_ms = peers_now(p);

    if (timer_is_active(c->timer) && c->due_ms <= at_ms)
        return;
    c->due_ms = at_ms;
    timer_start(c->timer, at_ms > now_ms ? at_ms - now_ms : 0);
}

static void send_frames(struct link *l, enum err e, struct buf *frames)
{
    if (e != ERR_OK)
        log_warn(LOG_PEERS, "cannot send member records: %s", err_text(e));
    member_traffic_add(l->peers->cfg.members, &l->id, frames->len);
    if (frames->len > 0)
        link_send(l, frames->ptr, frames->len);
    buf_clear(frames);
}

static void set_batching(struct link *l)
{
    const struct members *m = l->peers->cfg.members;
    bool is_to_light = members_is_light(m, &l->id);

    l->sync.is_upstream =
        !is_to_light && members_is_light(m, &l->peers->cfg.key->id);
    l->sync.batch_ms =
        (is_to_light || l->sync.is_upstream) && members_len(m) >= BATCH_MEMBERS
            ? min_u64(BATCH_PER_MEMBER_MS * members_len(m), BATCH_MAX_MS)
            : 0;
}

static void send_next(struct link *l)
{
    struct peers *p = l->peers;
    const struct members *m = p->cfg.members;
    uint64_t now_ms = peers_now(p);
    struct buf frames;

    if (l->is_over || !member_sync_has_more(&l->sync, m, now_ms))
        return;
    set_batching(l);
    if (member_sync_hold(&l->sync, m, now_ms)) {
        send_soon(p, now_ms + FORWARD_MS);
        return;
    }
    buf_init(&frames, NODE_BACKLOG_MAX);
    if ((l->stream != NULL ? stream_unsent(l->stream) : l->out.len) <
        BACKLOG_MAX)
        send_frames(
            l, member_sync_next(&l->sync, m, now_ms, clock_wall_ms(), &frames),
            &frames);
    if (member_sync_has_more(&l->sync, m, now_ms))
        send_soon(p, now_ms + PACE_MS);
}

static void on_send_timer(struct timer *t, void *arg)
{
    struct peers *p = arg;

    p->cluster.forward_ms = peers_now(p) + FORWARD_MS;
    LIST_FOREACH (it, tmp, &p->links)
        send_next(LIST_ENTRY(it, struct link, node));
}

enum err cluster_init(struct peers *p)
{
    return timer_new(p->cfg.loop, on_send_timer, p, &p->cluster.timer);
}

void cluster_clear(struct peers *p)
{
    timer_free(p->cluster.timer);
}

void cluster_greet(struct link *l)
{
    const struct peers *p = l->peers;
    struct buf frames;

    if (p->cfg.members == NULL || l->is_self)
        return;
    buf_init(&frames, NODE_BACKLOG_MAX);
    send_frames(l,
                member_sync_greet(&l->sync, p->cfg.members, &p->cfg.key->id,
                                  l->number, clock_wall_ms(), &frames),
                &frames);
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
    send_next(l);
    l->sync = (struct member_sync){0};
    link_part(l);
    l->is_applicant = l->is_stranger = l->is_parting = true;
    l->up_ms = peers_now(l->peers) + PARTING_MS - l->peers->cfg.dial_ms;
}

/* Disconnect the nodes that are no longer members. */
static void check_links(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        /* If a removed node has rejoined, close its old link: this node no longer reads from
         * that link. */
        if (l->is_applicant && l->is_parting && !l->is_over &&
            !cluster_is_foreign(p, &l->id))
            link_close(l, NODE_CLOSE_FOREIGN, "the member list has changed");
        if (!l->is_node || !l->is_up || l->is_self || l->is_over)
            continue;
        if (cluster_is_foreign(p, &l->id))
            part(l);
    }
    notify_core(p, NULL);
}

void peers_members_changed(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links)
        send_next(LIST_ENTRY(it, struct link, node));
    check_links(p);
}

void peers_set_cluster(struct peers *p, const char *secret,
                       struct members *members)
{
    struct core_cluster to = {.is_open = *secret == '\0', .members = members};

    p->cfg.cluster_secret = secret;
    p->cfg.members = members;
    p->cluster.has_new = false;
    p->cluster.refusal = (struct cluster_refusal){0};
    cluster_key(secret, "member", "", &to.key);
    notify_core(p, &to);
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        l->sync = (struct member_sync){0};
        /* Close the links of applicants, because they applied to the former cluster. There may no
         * longer be a member list to check the applicants against. If a link is still delivering
         * the record of a removal, let that link time out instead. */
        if (l->is_applicant) {
            if (!l->is_parting && !l->is_over)
                link_close(l, NODE_CLOSE_FOREIGN, "the cluster has changed");
            continue;
        }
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

/* Remember that the records from the serial number `first` on came from a peer. */
static void note_new_records(struct peers *p, uint64_t first)
{
    if (p->cluster.has_new || members_serial(p->cfg.members) == first)
        return;
    p->cluster.has_new = true;
    p->cluster.first_new = first;
}

static void apply_new_records(struct peers *p)
{
    struct members *m = p->cfg.members;
    struct node_id id, by;

    if (!p->cluster.has_new)
        return;
    p->cluster.has_new = false;
    members_evaluate(m);
    send_soon(p, p->cluster.forward_ms);
    for (size_t i = members_find_serial(m, p->cluster.first_new);
         i < members_records(m); i++) {
        bool is_demotion = members_demotion(m, i, &id, &by);

        if (!is_demotion && !members_removal(m, i, &id, &by))
            continue;
        /* A removal or demotion does not wait for other records. */
        send_soon(p, peers_now(p));
        if (node_id_equal(&by, &p->cfg.key->id))
            continue;
        if (is_demotion && p->cfg.member_demoted != NULL)
            p->cfg.member_demoted(&id, &by, p->cfg.members_arg);
        if (!is_demotion && p->cfg.member_removed != NULL)
            p->cfg.member_removed(&id, &by, p->cfg.members_arg);
    }
    /* This forgets the removed peers, whose names `member_removed` needs. */
    check_links(p);
    if (p->cfg.members_changed != NULL)
        p->cfg.members_changed(p->cfg.members_arg);
}

void cluster_hear(struct link *l, const struct node_frame *f)
{
    struct peers *p = l->peers;
    struct members *m = p->cfg.members;
    enum node_members_part part;
    struct slice records;
    struct hash sum;
    uint64_t first;
    enum err e;

    /* Ignore the frame if this node or the peer has just changed to another cluster. */
    if (m == NULL || cluster_is_foreign(p, &l->id) ||
        node_read_members(f, &sum, &part, &records) != ERR_OK)
        return;
    first = members_serial(m);
    member_traffic_add(m, &l->id, f->len);
    l->sync.is_screened = members_is_consumer(m, &l->id);
    set_batching(l);
    e = member_sync_receive(&l->sync, m, f, peers_now(p), clock_wall_ms());
    if (l->sync.refused > 0 && p->cfg.records_refused != NULL)
        p->cfg.records_refused(&l->id, p->cfg.members_arg);
    if (e == ERR_PROTO)
        log_debug(
            LOG_PEERS,
            "a peer's member list is malformed or belongs to another cluster");
    else if (e != ERR_OK)
        log_warn(LOG_PEERS, "cannot update the member list: %s", err_text(e));
    note_new_records(p, first);
    if (part == NODE_MEMBERS_MORE)
        return;
    apply_new_records(p);
    if (member_sync_is_behind(&l->sync, m, peers_now(p)))
        send_next(l);
}

/* ---- applicants ---------------------------------------------------------*/

static void notify_removed(struct link *l)
{
    const struct peers *p = l->peers;
    const struct members *m = p->cfg.members;
    struct buf notice, frame;

    l->is_parting = true;
    buf_init(&notice, MEMBERS_RECORD_MAX);
    buf_init(&frame, NODE_FRAME_MAX);
    if (checkpoint_write_notice(m, p->cfg.key, &l->id, &notice) == ERR_OK)
        send_frames(l,
                    node_write_members(&frame, members_fingerprint(m),
                                       NODE_MEMBERS_LAST, &notice),
                    &frame);
    buf_clear(&notice);
    member_sync_send_all(&l->sync, m);
    send_next(l);
}

/* Close the link of a non-member. If the node was removed from the cluster, send it the member
 * records instead. The removed node disconnects by itself after reading them. */
static void refuse_applicant(struct link *l)
{
    const struct members *m = l->peers->cfg.members;
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&l->id, id);
    log_info(LOG_PEERS, "node %s is refused: it is not a member of the cluster",
             id);
    if (members_was_removed(m, &l->id) && !l->is_parting)
        notify_removed(l);
    else
        link_close(l, NODE_CLOSE_REMOVED, not_a_member);
}

static void check_applicant(struct link *l, const struct node_frame *f)
{
    struct peers *p = l->peers;
    struct members *m = p->cfg.members;
    uint64_t first = members_serial(m);
    struct slice records;
    struct hash sum;
    enum node_members_part part;
    size_t refused;

    if (node_read_members(f, &sum, &part, &records) != ERR_OK ||
        part == NODE_MEMBERS_SUMMARY ||
        (cluster_is_foreign(p, &l->id) &&
         !members_would_have(m, &l->id, records.ptr, records.len))) {
        refuse_applicant(l);
        return;
    }
    /* The applicant may be a consumer. cluster_hear() reads the frame again. */
    if (members_put_screened(m, records, 0, &refused) != ERR_OK)
        log_debug(
            LOG_PEERS,
            "some member records of a connecting node could not be added");
    note_new_records(p, first);
    apply_new_records(p);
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

    if (!l->peers->is_loaded || l->is_parting)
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
static void check_applicants(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (!l->is_applicant || l->is_over)
            continue;
        if (p->is_loaded && !l->is_parting && l->in.len > 0)
            cluster_hear_applicant(l);
        if (l->is_applicant && !l->is_over &&
            peers_now(p) - l->up_ms >= p->cfg.dial_ms)
            link_close(l, NODE_CLOSE_REMOVED, not_a_member);
    }
}

/* ---- a member that refuses this node ------------------------------------*/

/* A member with an outdated list may refuse this node until it has caught up. */
#define REFUSAL_GRACE_MS 5000
/* The core dials a peer five minutes after a refusal. */
#define REFUSAL_VALID_MS 660000

void cluster_note_refusal(struct peers *p, const struct node_id *id)
{
    struct cluster_refusal *r = &p->cluster.refusal;

    if (!r->is_set)
        *r = (struct cluster_refusal){.is_set = true,
                                      .by = *id,
                                      .first_ms = peers_now(p),
                                      .apart_ms = peers_now(p)};
    if (node_id_equal(&r->by, id))
        r->last_ms = peers_now(p);
}

bool cluster_is_refused_by(const struct peers *p, const struct node_id *id)
{
    const struct cluster_refusal *r = &p->cluster.refusal;
    const struct members *m = p->cfg.members;
    const struct peer *peer;

    if (!r->is_set || !node_id_equal(&r->by, id) || m == NULL ||
        !members_has(m, id) || !members_has(m, &p->cfg.key->id))
        return false;
    peer = core_peer(p->core, id);
    return peer != NULL && peer->conn == 0 &&
           peers_now(p) - r->last_ms < REFUSAL_VALID_MS;
}

bool peers_describe_split(const struct peers *p, struct errmsg *out)
{
    const struct cluster_refusal *r = &p->cluster.refusal;
    char id[NODE_ID_SHORT_SIZE];

    if (!r->is_reported || !cluster_is_refused_by(p, &r->by))
        return false;
    node_id_short(&r->by, id);
    err_set(out,
            "The member %s (%s) refuses this node as a non-member, so it "
            "probably belongs to a second cluster. On that member, %srun "
            "`firn cluster leave`, and let it join this cluster again.",
            members_get(p->cfg.members, &r->by)->name, id,
            node_id_equal(&r->by, members_founder(p->cfg.members))
                ? "turn cluster.bootstrap off, "
                : "");
    return true;
}

/* A member that stays linked to other members is in this cluster, whatever it has said. A refused
 * connection of another protocol also makes it reachable, but only briefly. */
static void check_refusal(struct peers *p)
{
    struct cluster_refusal *r = &p->cluster.refusal;
    uint64_t now_ms = peers_now(p);
    struct errmsg text;

    if (!cluster_is_refused_by(p, &r->by)) {
        *r = (struct cluster_refusal){0};
        return;
    }
    if (core_is_reachable(p->core, &r->by) &&
        core_peer(p->core, &r->by)->state != PEER_CONNECTED) {
        if (now_ms - r->apart_ms >= REFUSAL_GRACE_MS)
            *r = (struct cluster_refusal){0};
        return;
    }
    r->apart_ms = now_ms;
    if (!r->is_reported && now_ms - r->first_ms >= REFUSAL_GRACE_MS) {
        r->is_reported = true;
        if (peers_describe_split(p, &text))
            log_warn(LOG_PEERS, "%s", text.text);
    }
}

/* A long list takes effect in steps, even if its last frame never arrives. */
void cluster_tick(struct peers *p)
{
    apply_new_records(p);
    check_applicants(p);
    check_refusal(p);
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (member_sync_is_behind(&l->sync, p->cfg.members, peers_now(p)))
            send_next(l);
    }
}
