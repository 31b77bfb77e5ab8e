#include "discovery/dht_job.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/loop.h"
#include "discovery/discovery_int.h"
#include "discovery/resolver.h"

/* A job stops reading after this many datagrams, so a flood costs bounded work. */
#define MAX_DATAGRAMS ((size_t)8 * TRAVERSAL_MAX_QUERIES)
#define ADDRS_PER_NAME 4

struct dht_entry_point {
    struct dht_job *job;
    uint16_t port;
};

struct dht_job {
    struct dht_client *client;
    struct traversal *traversal;
    int fd;
    struct poller *poller;
    struct timer *timer;
    struct resolver *resolver; /* NULL until a name is resolved */
    struct dht_entry_point names[DISCOVERY_MAX_BOOTSTRAP];
    size_t names_pending, datagrams;
    bool uses_entry_points, has_entry_point;
    bool is_publication, is_putting;
    struct dht_item item; /* to publish */
    dht_job_done_fn *done;
    void *arg;
};

/* ---- entry points -------------------------------------------------------*/

static void add_entry_point(struct dht_job *j, struct addr addr, uint16_t port)
{
    addr_set_port(&addr, port);
    traversal_add(j->traversal, &addr, NULL);
    j->has_entry_point = true;
}

static void on_name(enum err status, const struct addr *addrs, size_t len,
                    void *arg)
{
    struct dht_entry_point *name = arg;
    size_t added = 0;

    for (size_t i = 0; status == ERR_OK && i < len; i++)
        if (!addr_is_v6(&addrs[i]) && added++ < ADDRS_PER_NAME)
            add_entry_point(name->job, addrs[i], name->port);
    name->job->names_pending--;
    timer_start(name->job->timer, 0);
}

static void use_entry_points(struct dht_job *j)
{
    const struct discovery_config *cfg = j->client->cfg;
    struct resolver_config names = {.loop = cfg->loop,
                                    .servers = cfg->dns_servers,
                                    .servers_len = cfg->dns_servers_len};
    struct static_entry entry;

    j->uses_entry_points = true;
    for (size_t i = 0; i < cfg->bootstrap_len; i++) {
        if (static_entry_parse(cfg->bootstrap[i], &entry, NULL) != ERR_OK)
            continue;
        j->names[i] = (struct dht_entry_point){j, entry.port};
        if (entry.host[0] == '\0')
            add_entry_point(j, entry.node.addrs[0], entry.port);
        else if (j->resolver != NULL ||
                 resolver_new(&names, &j->resolver) == ERR_OK)
            j->names_pending += resolver_host(j->resolver, entry.host, on_name,
                                              &j->names[i]) == ERR_OK;
    }
    timer_start(j->timer, 0);
}

/* ---- progress -----------------------------------------------------------*/

/* As in pkarr, the sequence number is the time in microseconds. It must also exceed
 * that of the stored item, or a clock that was set back would block updates. */
static void start_put(struct dht_job *j)
{
    const struct dht_item *stored = traversal_item(j->traversal);
    int64_t latest = j->client->published_seq;

    if (stored != NULL && stored->seq > latest)
        latest = stored->seq;
    j->item.seq = (int64_t)(clock_wall_ms() * 1000);
    if (j->item.seq <= latest)
        j->item.seq = latest < INT64_MAX ? latest + 1 : latest;
    j->client->published_seq = j->item.seq;
    dht_item_sign(&j->item, j->client->cfg->key);
    traversal_put(j->traversal, &j->item);
    j->is_putting = true;
    timer_start(j->timer, 0);
}

/* The traversal has nothing left to do. May free the job. */
static void end_phase(struct dht_job *j)
{
    struct dht_client *c = j->client;
    enum err status = ERR_OK;

    /* Otherwise the recent nodes could exclude the entry points by responding faster than the
     * DNS. on_name() continues the job. */
    if (j->names_pending > 0 && !j->has_entry_point)
        return;
    c->recent_len = traversal_closest(j->traversal, c->recent);
    if (c->recent_len > 0) {
        if (j->is_publication && !j->is_putting) {
            start_put(j);
            return;
        }
    } else if (j->is_putting) {
        status = ERR_REFUSED;
    } else if (!j->uses_entry_points) {
        use_entry_points(j);
        return;
    } else if (j->names_pending > 0) {
        return;
    } else {
        status = j->has_entry_point ? ERR_TIMEOUT : ERR_NOT_FOUND;
    }
    j->done(status, traversal_item(j->traversal), j->arg);
}

static void on_timer(struct timer *timer, void *arg)
{
    struct dht_job *j = arg;
    uint64_t now_ms = loop_now_ms(j->client->cfg->loop), next_ms;
    struct krpc_datagram query;
    struct addr to;

    /* A query that cannot be sent times out like a lost one. */
    while (traversal_next(j->traversal, now_ms, &to, &query))
        (void)!sendto(j->fd, query.bytes, query.len, 0, &to.sa, addr_len(&to));
    next_ms = traversal_deadline(j->traversal, now_ms);
    if (next_ms == TRAVERSAL_DONE)
        end_phase(j);
    else
        timer_start(timer, next_ms - now_ms);
}

static void on_readable(struct poller *p, void *arg)
{
    struct dht_job *j = arg;
    uint8_t bytes[KRPC_MAX_DATAGRAM];
    struct addr from = {0};
    socklen_t from_len = sizeof from;
    ssize_t n = recvfrom(j->fd, bytes, sizeof bytes, 0, &from.sa, &from_len);
    enum err e;

    if (++j->datagrams == MAX_DATAGRAMS) {
        poller_want(p, false, false);
        source_fault(j->client->host, DISCOVERY_FAULT_LIMIT, NULL);
    }
    if (n < 0)
        return;
    e = traversal_receive(j->traversal, &from,
                          (struct slice){bytes, (size_t)n});
    if (e == ERR_PROTO || e == ERR_AUTH)
        source_fault(j->client->host, DISCOVERY_FAULT_MALFORMED, NULL);
    if (e == ERR_OK || e == ERR_AUTH)
        timer_start(j->timer, 0);
}

/* ---- start and end ------------------------------------------------------*/

enum err dht_job_start(struct dht_client *client, const struct node_id *owner,
                       const struct dht_item *publish, dht_job_done_fn *done,
                       void *arg, struct dht_job **out)
{
    struct loop *loop = client->cfg->loop;
    struct dht_job *j = calloc(1, sizeof *j);
    enum err e;

    if (j == NULL)
        return ERR_NOMEM;
    j->client = client;
    j->done = done;
    j->arg = arg;
    j->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    e = j->fd < 0 ? err_from_errno(errno)
                  : poller_new(loop, j->fd, on_readable, j, &j->poller);
    if (e == ERR_OK)
        e = timer_new(loop, on_timer, j, &j->timer);
    if (e == ERR_OK)
        e = traversal_new(owner, loop_now_ms(loop), &j->traversal);
    if (e != ERR_OK) {
        dht_job_free(j);
        return e;
    }
    /* A publication also uses the entry points, so that malicious nodes that refer
     * only to each other cannot keep the client among themselves. */
    if (publish != NULL) {
        j->is_publication = true;
        j->item = *publish;
        use_entry_points(j);
    }
    for (size_t i = 0; i < client->recent_len; i++)
        traversal_add(j->traversal, &client->recent[i].addr,
                      client->recent[i].id);
    poller_want(j->poller, true, false);
    timer_start(j->timer, 0);
    *out = j;
    return ERR_OK;
}

void dht_job_free(struct dht_job *j)
{
    if (j == NULL)
        return;
    resolver_free(j->resolver);
    timer_free(j->timer);
    poller_free(j->poller);
    if (j->fd >= 0)
        close(j->fd);
    traversal_free(j->traversal);
    free(j);
}
