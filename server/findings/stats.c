/* The snapshot of the node's counters. */
#include "server/findings/stats.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/leases.h"
#include "server/daemon.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/logs/own_log.h"

#define USES_MAX 256 /* each is a series in Prometheus */

static int by_traffic(const void *a, const void *b)
{
    const struct peer_quality *x = &((const struct peer_traffic *)a)->quality;
    const struct peer_quality *y = &((const struct peer_traffic *)b)->quality;
    uint64_t of_x = x->rx_bytes + x->tx_bytes;
    uint64_t of_y = y->rx_bytes + y->tx_bytes;

    return of_x == of_y ? 0 : of_x > of_y ? -1 : 1;
}

static enum err find_top(const struct node *n, struct stats_job *stats)
{
    size_t count = (size_t)stats->peers.core.peers[PEER_CONNECTED], it = 0;
    const struct peer *p;

    stats->top = calloc(count + 1, sizeof *stats->top);
    if (stats->top == NULL)
        return ERR_NOMEM;
    while ((p = peers_next(n->peers, &it)) != NULL && stats->top_len < count) {
        if (p->state == PEER_CONNECTED)
            stats->top[stats->top_len++] =
                (struct peer_traffic){.id = p->id, .quality = p->quality};
    }
    qsort(stats->top, stats->top_len, sizeof *stats->top, by_traffic);
    if (stats->top_len > n->config->metrics_max_peers)
        stats->top_len = n->config->metrics_max_peers;
    return ERR_OK;
}

static void add_iroh(const struct node *n, struct stats_job *stats)
{
    struct iroh_status servers[IROH_SERVERS_MAX];

    iroh_get_stats(n->relays.relay, &stats->iroh);
    if (iroh_list(n->relays.relay, servers) > 0 && servers[0].is_home)
        stats->home_relay = servers[0];
}

static enum err add_peers(const struct node *n, struct stats_job *stats)
{
    stats->has_peers = n->peers != NULL;
    if (!stats->has_peers)
        return ERR_OK;
    peers_get_stats(n->peers, &stats->peers);
    relay_get_stats(n->relays.relay, &stats->relay);
    add_iroh(n, stats);
    stats->has_clone = peers_clone(n->peers, &stats->clone);
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        node_discovery_status(n, (enum discovery_kind)k, &stats->discovery[k]);
    return find_top(n, stats);
}

/* A version appears once, even if VMs use several of its contents. */
static enum err add_uses(const struct leases *leases, bool is_open,
                         struct stats_job *stats)
{
    const struct disk_address *a;
    struct use_report use;

    for (size_t it = 0; stats->uses_len < USES_MAX &&
                        (a = leases_next_use(leases, &it, &use)) != NULL;) {
        struct image_use *u, *end;

        if ((use.kind == USE_OPEN) != is_open)
            continue;
        if (stats->uses == NULL &&
            (stats->uses = calloc(USES_MAX, sizeof *stats->uses)) == NULL)
            return ERR_NOMEM;
        u = stats->uses;
        end = u + stats->uses_len;
        while (u < end && (strcmp(u->name, a->name) != 0 ||
                           strcmp(u->version, a->version) != 0))
            u++;
        stats->uses_len += u == end;
        memcpy(u->name, a->name, sizeof u->name);
        memcpy(u->version, a->version, sizeof u->version);
        u->is_open |= is_open;
    }
    return ERR_OK;
}

enum err stats_read(struct stats_job *stats)
{
    struct daemon *daemon = stats->job.daemon;
    struct node *n = daemon->node;
    enum err e = member_count(daemon, &stats->members);

    store_get_stats(n->store, &stats->store);
    node_p2p_get_stats(n, &stats->quic);
    transfers_get_stats(n->transfers, &stats->blobs);
    limits_get_stats(transfers_limits(n->transfers), &stats->limits);
    docs_get_stats(n->docs, &stats->docs);
    copies_get_stats(daemon->fleet->copies, &stats->copies);
    if (e == ERR_OK)
        e = add_uses(daemon->fleet->leases, true, stats);
    if (e == ERR_OK)
        e = add_uses(daemon->fleet->leases, false, stats);
    boot_profiles_get_stats(daemon->fleet->profiles, &stats->profiles);
    nbd_get_stats(daemon->fleet->nbd, &stats->nbd);
    shipper_get_status(daemon->shipper, &stats->shipping);
    stats->log_unsaved = own_log_get_status(daemon->log).dropped;
    consensus_get_info(node_kv_consensus(daemon->fleet->kv), &stats->keys);
    if (stats->keys.write == ERR_OK)
        err_set(&stats->keys_missing, "%s", stats->keys.why);
    else if (stats->keys.state != CONSENSUS_NONE)
        kv_describe_missing(daemon, &stats->keys_missing);
    node_provision_status(n, &stats->join);
    stats->leads = stats->keys.has_leader &&
                   node_id_equal(&stats->keys.leader, &n->key.id);
    stats->p2p = node_p2p_state(n);
    snprintf(stats->p2p_error, sizeof stats->p2p_error, "%s",
             node_p2p_error(n));
    snprintf(stats->not_bound, sizeof stats->not_bound, "%s",
             node_p2p_not_bound(n));
    stats->errors = diag_total(daemon->diag);
    stats->tasks_len = diag_tasks(daemon->diag, stats->tasks);
    return e == ERR_OK ? add_peers(n, stats) : e;
}

void stats_run(void *arg)
{
    job_finish(arg, stats_read(arg));
}

void stats_release(void *arg)
{
    free(((struct stats_job *)arg)->top);
    free(((struct stats_job *)arg)->uses);
}

uint64_t metrics_count_fds(void)
{
    DIR *d = opendir("/proc/self/fd");
    uint64_t n = 0;

    if (d == NULL)
        return 0;
    while (readdir(d) != NULL)
        n++;
    closedir(d);
    /* Without ".", ".." and the descriptor of the directory itself. */
    return n > 3 ? n - 3 : 0;
}
