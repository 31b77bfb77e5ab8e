/* This node's flows, and the request for the flows of all nodes (flows.h).
 *
 * The request is a number of hops in HELLO. A watching node sends FLOW_HOPS_MAX, and every other node
 * but a leaf sends one less than the highest number that it has received. The request is thus a state
 * of each link, which needs no renewal: an idle node sends nothing, however long the watch lasts.
 * When the watcher stops or dies, the numbers count down to zero.
 *
 * A node that receives a request publishes a record after each period in which it had flows, and an
 * empty one after the last. core_records.c distributes these records on the links that request them. */
#include <stdlib.h>

#include "base/array.h"
#include "base/minmax.h"
#include "peers/core_int.h"

/* The period grows with the cluster, so that a node receives at most 33 records per second. */
#define PERIOD_MIN_MS 2000
#define PERIOD_MAX_MS 30000
#define PERIOD_PER_NODE_MS 30
#define EARLY_MS 100 /* the caller's timer is not exact */

/* A record outlasts a late successor, but the flows of a dead node disappear soon. */
#define TTL_PERIODS 3
_Static_assert(PERIOD_MAX_MS / 1000 * TTL_PERIODS <= FLOW_TTL_MAX_S,
               "other nodes accept the record");

/* Half a group of a blob. Fewer bytes in a period are requests, pings or values of documents. */
#define FLOW_MIN_BYTES 8192

/* For the first records. Offers are batched, and for longer in a larger cluster. */
#define WAIT_MS 400
#define WAIT_PER_NODE_MS 10
#define WAIT_MAX_MS 1500

/* ---- measuring ----------------------------------------------------------*/

void core_count_content(struct core *c, const struct node_id *peer,
                        uint64_t rx_bytes, uint64_t tx_bytes)
{
    struct core_flows *f = &c->flows;
    size_t i = 0;

    while (i < f->counts_len && !node_id_equal(&f->counts[i].peer, peer))
        i++;
    if (i == f->counts_len) {
        if (i == PEERS_MAX_KNOWN ||
            ARRAY_GROW(f->counts, f->counts_len, f->counts_cap) != ERR_OK)
            return;
        f->counts[f->counts_len++] = (struct flow_count){.peer = *peer};
    }
    f->counts[i].rx_bytes += rx_bytes;
    f->counts[i].tx_bytes += tx_bytes;
}

static uint64_t period_ms(const struct core *c)
{
    return min_u64(max_u64(c->nodes * PERIOD_PER_NODE_MS, PERIOD_MIN_MS),
                   PERIOD_MAX_MS);
}

static uint64_t flow_rate(uint64_t bytes, uint64_t ms)
{
    return bytes < FLOW_MIN_BYTES ? 0
                                  : min_u64(bytes * 1000 / ms, FLOW_BPS_MAX);
}

static int busiest_first(const void *a, const void *b)
{
    const struct flow_count *x = a, *y = b;
    uint64_t of_x = x->rx_bytes + x->tx_bytes, of_y = y->rx_bytes + y->tx_bytes;

    return (of_x < of_y) - (of_x > of_y);
}

static int by_peer(const void *a, const void *b)
{
    const struct record_flow *x = a, *y = b;

    return node_id_compare(&x->peer, &y->peer);
}

/* A receiver with a speed limit accepts its data in bursts, and none at all in some periods. The
 * reported rate is therefore the mean of two periods. */
static void compute_rates(struct core_flows *f, uint64_t ms,
                          struct record_flows *out)
{
    if (f->counts_len > RECORD_MAX_FLOWS)
        qsort(f->counts, f->counts_len, sizeof *f->counts, busiest_first);
    out->len = 0;
    for (size_t i = 0; i < f->counts_len && i < RECORD_MAX_FLOWS; i++) {
        const struct flow_count *count = &f->counts[i];
        struct record_flow flow = {
            count->peer, (count->rx_bps + flow_rate(count->rx_bytes, ms)) / 2,
            (count->tx_bps + flow_rate(count->tx_bytes, ms)) / 2};

        if (flow.rx_bps > 0 || flow.tx_bps > 0)
            out->at[out->len++] = flow;
    }
    qsort(out->at, out->len, sizeof *out->at, by_peer);
}

static void begin_period(struct core_flows *f, uint64_t now)
{
    size_t kept = 0;

    for (size_t i = 0; i < f->counts_len; i++) {
        const struct flow_count *count = &f->counts[i];
        struct flow_count next = {
            .peer = count->peer,
            .rx_bps = flow_rate(count->rx_bytes, now - f->began_ms),
            .tx_bps = flow_rate(count->tx_bytes, now - f->began_ms),
        };

        if (next.rx_bps > 0 || next.tx_bps > 0)
            f->counts[kept++] = next;
    }
    f->counts_len = kept;
    f->began_ms = now;
}

void core_measure_flows(struct core *c, uint64_t now)
{
    struct core_flows *f = &c->flows;
    struct record_flows rates;

    if (now + EARLY_MS < f->began_ms + period_ms(c))
        return;
    compute_rates(f, now - f->began_ms, &rates);
    begin_period(f, now);
    f->is_due = rates.len > 0 || f->has_flows;
    f->has_flows = rates.len > 0;
    f->body.len = 0;
    if (f->is_due && record_write_flows(&f->body, &rates) != ERR_OK)
        f->is_due = false;
}

/* ---- the request --------------------------------------------------------*/

void core_watch_flows(struct core *c, uint64_t now)
{
    struct core_flows *f = &c->flows;

    if (now >= f->watched_until_ms) {
        f->loaded_ms =
            now + min_u64(WAIT_MS + c->nodes * WAIT_PER_NODE_MS, WAIT_MAX_MS);
        f->is_stale = true;
    }
    f->watched_until_ms = now + FLOWS_WATCH_MS;
}

bool core_awaits_flows(const struct core *c, uint64_t now)
{
    return now < c->flows.loaded_ms && c->links_len > 0;
}

static bool carries_flows(const struct core *c, const struct core_conn *conn)
{
    return !conn->is_temporary && core_may(c, conn, PEER_SEES_GRAPH);
}

bool core_requests_flows(const struct core *c, const struct core_conn *conn)
{
    return conn->flow_hops_rx > 0 && carries_flows(c, conn);
}

void core_read_flow_hops(struct core *c, struct core_conn *conn,
                         uint64_t capabilities)
{
    bool had_requested = conn->flow_hops_rx > 0;
    const struct records_entry *r;

    conn->flow_hops_rx =
        (capabilities >> NODE_CAP_FLOW_HOPS_SHIFT) & FLOW_HOPS_MAX;
    if (!core_requests_flows(c, conn))
        return;
    c->flows.is_stale |= conn->flow_hops_rx > c->flows.hops;
    if (had_requested)
        return;
    for (size_t it = 0; (r = records_next(c->records, &it)) != NULL;)
        if (r->key.kind == RECORD_FLOWS)
            core_offer(c, conn, &r->key, c->now);
}

/* The number for this link. A leaf forwards no request, so it need not see the numbers change. */
static unsigned hops_for(const struct core *c, const struct core_conn *conn)
{
    unsigned hops = c->flows.hops;
    bool is_watching = hops > FLOW_HOPS_MAX;

    if (hops <= 1 || (!is_watching && core_is_leaf(c, &c->self)) ||
        !carries_flows(c, conn))
        return 0;
    return core_is_leaf(c, &conn->peer->p.id) ? 1 : hops - 1;
}

static void forward_request(struct core *c)
{
    struct core_flows *f = &c->flows;

    f->hops = c->now < f->watched_until_ms ? FLOW_HOPS_MAX + 1 : 0;
    LIST_FOREACH (it, tmp, &c->links) {
        const struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);

        if (conn->flow_hops_rx > f->hops && carries_flows(c, conn))
            f->hops = conn->flow_hops_rx;
    }
    LIST_FOREACH (it, tmp, &c->links) {
        struct core_conn *conn = LIST_ENTRY(it, struct core_conn, node);
        unsigned hops = hops_for(c, conn);

        if (hops == conn->flow_hops_tx)
            continue;
        conn->flow_hops_tx = hops;
        core_send_hello(c, conn);
    }
}

void core_update_flows(struct core *c)
{
    struct core_flows *f = &c->flows;

    if (f->is_stale)
        forward_request(c);
    f->is_stale = false;
    if (!f->is_due || f->hops == 0 || !c->is_online)
        return;
    f->is_due = false;
    core_publish(c, RECORD_FLOWS, &f->body,
                 (uint32_t)(TTL_PERIODS * period_ms(c) / 1000));
}
