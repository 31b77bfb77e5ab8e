/* The source `dht`: signed addresses in the BitTorrent mainline DHT.
 *
 * 1. The node publishes its addresses when they change, and every REPUBLISH_MS.
 * 2. resolve() queues a lookup of an id. The item with the highest sequence number
 *    becomes a sighting, unless a newer item of that node is already known.
 * 3. After a change of its addresses is published, the node repeats its recent
 *    lookups. If two nodes move at the same time, the one that publishes last
 *    therefore finds the other at once. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "discovery/dht_job.h"
#include "discovery/discovery_int.h"
#include "discovery/pkarr.h"

/* DHT nodes keep an item for about two hours, and many go offline sooner. */
#define ITEM_LIFETIME_MS (UINT64_C(2) * 3600 * 1000)
#define REPUBLISH_MS (UINT64_C(30) * 60 * 1000)
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 60000

#define MAX_LOOKUPS 4         /* running at a time; the others wait */
#define LOOKUP_EVERY_MS 10000 /* shortest time between requests for one id */
#define RECENT_MS 120000      /* see step 3 */

/* An id that was requested within ITEM_LIFETIME_MS. */
struct dht_target {
    struct list node;
    struct dht_source *s;
    struct node_id id;
    uint64_t requested_ms;
    bool is_queued;
    struct dht_job *job; /* NULL: no lookup is running */
    int64_t seq;         /* of its newest item, valid until seq_expires_ms */
    uint64_t seq_expires_ms;
};

struct dht_source {
    struct dht_client client;
    struct list targets; /* the least recently requested first */
    size_t targets_len, lookups;
    struct dht_item own; /* the value to publish; len 0: none */
    struct dht_job *publication;
    struct timer *timer; /* starts the next publication */
    struct backoff backoff;
    bool is_published; /* the latest publication of `own` has succeeded */
};

static enum err dht_check(const struct discovery_config *cfg, struct errmsg *em)
{
    struct static_entry entry;

    if (cfg->bootstrap_len > DISCOVERY_MAX_BOOTSTRAP ||
        (cfg->bootstrap_len == 0 && cfg->is_enabled[DISCOVERY_DHT])) {
        err_set(em, "discovery.dht.bootstrap must have 1 to %d entries",
                DISCOVERY_MAX_BOOTSTRAP);
        return ERR_INVALID;
    }
    for (size_t i = 0; i < cfg->bootstrap_len; i++) {
        if (static_entry_parse(cfg->bootstrap[i], &entry, NULL) != ERR_OK ||
            !entry.is_any ||
            (entry.node.len > 0 && addr_is_v6(&entry.node.addrs[0]))) {
            err_set(em,
                    "\"%.100s\" in discovery.dht.bootstrap must be HOST:PORT, "
                    "with a host name or an IPv4 address",
                    cfg->bootstrap[i]);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

static uint64_t now_ms(const struct dht_source *s)
{
    return loop_now_ms(s->client.cfg->loop);
}

static void end_publication(struct dht_source *s, bool is_published)
{
    dht_job_free(s->publication);
    s->publication = NULL;
    s->is_published = is_published;
    source_announced(s->client.host, is_published);
}

static void retry_publication(struct dht_source *s)
{
    end_publication(s, false);
    timer_start(s->timer, backoff_fail(&s->backoff, rng_u64()));
}

/* Set the state of the source from the result of a job. */
static void report_status(struct dht_source *s, enum err status)
{
    struct source_host *host = s->client.host;

    /* Only a publication is retried by the source, so a publication must find out when
     * the DHT responds again. */
    if (status != ERR_OK && s->is_published)
        retry_publication(s);
    if (status == ERR_OK) {
        source_ran(host);
        /* A lookup must not hide that the publication fails. */
        if (s->own.len > 0 && s->backoff.failures == 0)
            source_running(host);
    } else if (status == ERR_NOT_FOUND) {
        source_failed(host, DISCOVERY_FAULT_UNRESOLVABLE,
                      "no host in discovery.dht.bootstrap resolves to an IPv4 "
                      "address; check the names and the DNS");
    } else if (status == ERR_TIMEOUT) {
        source_failed(host, DISCOVERY_FAULT_TIMEOUT,
                      "no DHT node responds; check discovery.dht.bootstrap, "
                      "and that the firewall allows outgoing UDP");
    } else {
        source_failed(host, DISCOVERY_FAULT_SEND,
                      "no DHT node has stored this node's addresses; the "
                      "nodes must support BEP 44");
    }
}

static void report_not_started(struct dht_source *s, enum err e)
{
    if (s->is_published)
        retry_publication(s);
    source_failed(s->client.host, DISCOVERY_FAULT_SOCKET,
                  "cannot query the DHT: %s", err_text(e));
}

/* ---- lookups ------------------------------------------------------------*/

static void start_lookups(struct dht_source *s);

static void accept_item(struct dht_target *t, const struct dht_item *item)
{
    struct source_host *host = t->s->client.host;
    struct txt txt;

    if (item->seq < t->seq && now_ms(t->s) < t->seq_expires_ms)
        return;
    t->seq = item->seq;
    t->seq_expires_ms = now_ms(t->s) + ITEM_LIFETIME_MS;
    if (pkarr_read(item, &txt) == ERR_OK)
        source_seen_txt(host, &t->id, &txt, ITEM_LIFETIME_MS);
    else
        source_fault(host, DISCOVERY_FAULT_MALFORMED, NULL);
}

static void on_lookup_done(enum err status, const struct dht_item *item,
                           void *arg)
{
    struct dht_target *t = arg;
    char id[NODE_ID_SHORT_SIZE];

    node_id_short(&t->id, id);
    log_debug(
        LOG_DISCOVERY, "dht: lookup of %s: %s", id,
        err_text(status == ERR_OK && item == NULL ? ERR_NOT_FOUND : status));
    report_status(t->s, status);
    if (item != NULL)
        accept_item(t, item);
    dht_job_free(t->job);
    t->job = NULL;
    t->s->lookups--;
    start_lookups(t->s);
}

static void start_lookups(struct dht_source *s)
{
    LIST_FOREACH (it, tmp, &s->targets) {
        struct dht_target *t = LIST_ENTRY(it, struct dht_target, node);
        enum err e;

        if (!t->is_queued || t->job != NULL || s->lookups == MAX_LOOKUPS)
            continue;
        t->is_queued = false;
        e = dht_job_start(&s->client, &t->id, NULL, on_lookup_done, t, &t->job);
        if (e == ERR_OK)
            s->lookups++;
        else
            report_not_started(s, e);
    }
}

static void free_target(struct dht_target *t)
{
    t->s->targets_len--;
    list_remove(&t->node);
    dht_job_free(t->job);
    free(t);
}

/* Also forgets the targets that have expired. */
static struct dht_target *find_target(struct dht_source *s,
                                      const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &s->targets) {
        struct dht_target *t = LIST_ENTRY(it, struct dht_target, node);

        if (node_id_equal(&t->id, id))
            return t;
        if (t->job == NULL && now_ms(s) - t->requested_ms > ITEM_LIFETIME_MS)
            free_target(t);
    }
    return NULL;
}

static void dht_resolve(void *self, const struct node_id *id)
{
    struct dht_source *s = self;
    struct dht_target *t = find_target(s, id);

    if (t != NULL) {
        if (t->is_queued || now_ms(s) - t->requested_ms < LOOKUP_EVERY_MS)
            return;
        list_remove(&t->node);
    } else {
        if (s->targets_len < DISCOVERY_MAX_SIGHTINGS)
            t = calloc(1, sizeof *t);
        if (t == NULL) {
            source_fault(s->client.host, DISCOVERY_FAULT_LIMIT, NULL);
            return;
        }
        t->s = s;
        t->id = *id;
        s->targets_len++;
    }
    list_push_back(&s->targets, &t->node);
    t->requested_ms = now_ms(s);
    t->is_queued = true;
    start_lookups(s);
}

static void repeat_recent_lookups(struct dht_source *s)
{
    LIST_FOREACH (it, tmp, &s->targets) {
        struct dht_target *t = LIST_ENTRY(it, struct dht_target, node);

        t->is_queued |= now_ms(s) - t->requested_ms < RECENT_MS;
    }
    start_lookups(s);
}

/* ---- publication --------------------------------------------------------*/

static void on_published(enum err status, const struct dht_item *item,
                         void *arg)
{
    struct dht_source *s = arg;

    log_debug(LOG_DISCOVERY, "dht: publication: %s", err_text(status));
    if (status == ERR_OK) {
        if (!s->is_published)
            repeat_recent_lookups(s);
        end_publication(s, true);
        backoff_reset(&s->backoff);
        timer_start(s->timer, REPUBLISH_MS);
    } else {
        retry_publication(s);
    }
    report_status(s, status);
}

static void on_publication_due(struct timer *timer, void *arg)
{
    struct dht_source *s = arg;
    enum err e = dht_job_start(&s->client, s->client.cfg->id, &s->own,
                               on_published, s, &s->publication);

    if (e != ERR_OK) {
        retry_publication(s);
        report_not_started(s, e);
    }
}

static void dht_announce(void *self, const struct addr *addrs, size_t len)
{
    struct dht_source *s = self;
    struct addr usable[PKARR_MAX_ADDRS];
    struct dht_item own = {0};
    size_t n = 0;

    for (size_t i = 0; i < len && n < PKARR_MAX_ADDRS; i++)
        if (txt_may_tell(&addrs[i]))
            usable[n++] = addrs[i];
    if (n > 0)
        pkarr_write(s->client.cfg->id, usable, n, s->client.cfg->relay, &own);
    else if (len > 0)
        source_failed(s->client.host, DISCOVERY_FAULT_SEND,
                      "this node has no address that other machines can "
                      "reach; check the network and p2p.listen");
    if (own.len == s->own.len && memcmp(own.value, s->own.value, own.len) == 0)
        return;
    s->own = own;
    end_publication(s, false);
    backoff_reset(&s->backoff);
    if (n > 0)
        timer_start(s->timer, 0);
    else
        timer_stop(s->timer);
}

/* ---- start and end ------------------------------------------------------*/

static void dht_close(void *self)
{
    struct dht_source *s = self;

    LIST_FOREACH (it, tmp, &s->targets)
        free_target(LIST_ENTRY(it, struct dht_target, node));
    dht_job_free(s->publication);
    timer_free(s->timer);
    free(s);
}

static void *dht_open(struct source_host *host,
                      const struct discovery_config *cfg)
{
    struct dht_source *s = calloc(1, sizeof *s);

    if (s == NULL)
        return NULL;
    s->client.host = host;
    s->client.cfg = cfg;
    list_init(&s->targets);
    backoff_init(&s->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    if (timer_new(cfg->loop, on_publication_due, s, &s->timer) != ERR_OK) {
        dht_close(s);
        return NULL;
    }
    return s;
}

const struct source_ops dht_source = {
    .kind = DISCOVERY_DHT,
    .check = dht_check,
    .open = dht_open,
    .close = dht_close,
    .announce = dht_announce,
    .resolve = dht_resolve,
};
