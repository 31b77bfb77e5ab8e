/* Reads the sources into a struct host_sources. host.c decides between them. */
#include "server/fleet/hosts/hosts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/loop.h"
#include "peers/leaves.h"
#include "server/fleet/hosts/hosts_int.h"
#include "server/fleet/hosts/presence.h"
#include "server/fleet/kv/labels.h"
#include "server/fleet/release/reports.h"
#include "server/node/node.h"

#define LABELS_KEY "labels"

/* ---- the limits of the view -----------------------------------------------*/

static bool has_leaf_lists(const struct node *n)
{
    return n->peers != NULL && core_tracks_leaves(peers_core(n->peers));
}

bool hosts_knows_fleet(const struct hosts *k)
{
    return fleet_view_is_complete(k->node);
}

bool hosts_knows_presence(const struct hosts *k)
{
    return hosts_knows_fleet(k) || has_leaf_lists(k->node);
}

bool hosts_lacks_requested_state(const struct hosts *k)
{
    return k->node->view.is_open && !fleet_view_is_loading(k->node) &&
           !hosts_knows_fleet(k) &&
           (k->reports == NULL || !host_reports_are_current(k->reports));
}

bool hosts_reaches_no_full_member(const struct hosts *k)
{
    struct node *n = k->node;
    const struct cluster_member *m;

    if (!node_is_light(n, &n->key.id))
        return false;
    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;)
        if (!m->is_consumer && node_is_online(n, &m->id))
            return false;
    return true;
}

/* ---- the sources ----------------------------------------------------------*/

static struct host_sources read_membership(const struct node *n,
                                           const struct node_id *id)
{
    struct host_sources s = {.id = *id, .member = node_find_member(n, id)};

    if (node_id_equal(id, &n->key.id)) {
        s.own_name = n->name;
        s.own_labels = n->labels.text;
    }
    return s;
}

static void read_name(struct hosts *k, struct host_sources *s)
{
    if (s->own_name == NULL && k->presence != NULL)
        s->announced_name = presence_find_name(k->presence, &s->id);
}

static void list_full_members(struct hosts *k)
{
    const struct cluster_member *m;
    size_t it = 0, len = 0;

    while (len < MEMBERS_MAX && (m = node_next_member(k->node, &it)) != NULL)
        if (!m->is_consumer)
            k->full_members.at[len++] = m->id;
    k->full_members.len = len;
    k->full_members.listed_ms = loop_now_ms(k->node->loop);
}

static enum leaf_listing find_listing(struct hosts *k, const struct node_id *id)
{
    struct node *n = k->node;

    if (!has_leaf_lists(n))
        return LEAF_LISTS_ABSENT;
    if (k->full_members.listed_ms != loop_now_ms(n->loop))
        list_full_members(k);
    for (size_t i = 0; i < k->full_members.len; i++) {
        const struct node_id *member = &k->full_members.at[i];

        if (records_has_leaf(core_records(peers_core(n->peers)), member, id) &&
            node_is_online(n, member))
            return LEAF_LISTED;
    }
    return LEAF_NOT_LISTED;
}

static void read_links(struct hosts *k, struct host_sources *s)
{
    s->is_reachable = s->own_name != NULL || node_is_online(k->node, &s->id);
    s->is_out_of_view =
        s->member != NULL && s->member->is_consumer && !hosts_knows_fleet(k);
    if (!s->is_reachable && s->is_out_of_view)
        s->listing = find_listing(k, &s->id);
}

/* The values of this node's next link record. */
static struct presence_entry measure_self(const struct node *n)
{
    return (struct presence_entry){.last_seen_ms = clock_wall_ms(),
                                   .version = FIRN_VERSION,
                                   .is_stalled = disk_is_stalled(),
                                   .has_free_bytes = true,
                                   .free_bytes = store_get_free(n->store),
                                   .has_cache = true,
                                   .cache = store_get_cache_stats(n->store),
                                   .cache_ms = clock_wall_ms()};
}

static void read_attached(const struct hosts *k, struct host_sources *s)
{
    const struct host_report *labels =
        host_reports_find(k->reports, &s->id, LABELS_KEY);

    if (labels != NULL)
        s->reported_labels = labels->value;
    s->reports_full_disk = host_reports_is_disk_full(k->reports, &s->id);
    s->are_reports_stale = !host_reports_are_current(k->reports);
    s->label_changes = label_keys_find(k->labels, &s->id);
    /* A lookup in the catalogue costs the most, and the report would prevail. */
    if (labels != NULL && (!s->are_reports_stale || s->is_out_of_view))
        return;
    s->catalogue_labels = catalogue_node_labels(k->catalogue, &s->id);
}

/* ---- one host -------------------------------------------------------------*/

struct host hosts_get(struct hosts *k, const struct node_id *id)
{
    struct host_sources s = read_membership(k->node, id);
    struct presence_entry record = {0};

    if (s.own_name != NULL)
        record = measure_self(k->node);
    else if (k->presence != NULL)
        presence_get(k->presence, id, &record);
    s.record = &record;
    read_name(k, &s);
    read_links(k, &s);
    if (k->reports != NULL)
        read_attached(k, &s);
    return host_merge(&s);
}

const char *hosts_name(struct hosts *k, const struct node_id *id)
{
    struct host_sources s = read_membership(k->node, id);

    read_name(k, &s);
    return host_merge_name(&s);
}

enum host_presence hosts_presence(struct hosts *k, const struct node_id *id)
{
    struct host_sources s = read_membership(k->node, id);

    read_links(k, &s);
    return host_merge_presence(&s);
}

bool hosts_is_online(struct hosts *k, const struct node_id *id)
{
    return hosts_presence(k, id) == HOST_ONLINE;
}

/* The first address that p2p.networks allows, or the first of all if it allows none. */
static bool find_own_address(const struct node *n, struct addr *out)
{
    struct addr all[NODE_ADDR_MAX];
    size_t len = node_p2p_addresses(n, all, NODE_ADDR_MAX);

    for (size_t i = 0; i < len; i++) {
        const struct subnet_rule *rule =
            subnet_rules_match(&n->p2p.networks, &all[i]);

        if (rule == NULL || !rule->is_forbidden) {
            *out = all[i];
            return true;
        }
    }
    if (len > 0)
        *out = all[0];
    return len > 0;
}

bool hosts_find_address(struct hosts *k, const struct node_id *id,
                        struct addr *out)
{
    if (node_id_equal(id, &k->node->key.id))
        return find_own_address(k->node, out);
    return k->presence != NULL && presence_find_address(k->presence, id, out);
}

/* ---- the module -----------------------------------------------------------*/

void hosts_report_labels(struct hosts *k, bool is_needed)
{
    const char *text = k->node->labels.text;

    assert(k->reports != NULL);
    host_reports_update(k->reports, LABELS_KEY,
                        (struct slice){(const uint8_t *)text,
                                       is_needed ? strlen(text) + 1 : 0});
}

void hosts_tick(struct hosts *k)
{
    presence_tick(k->presence);
}

static const char *name_host(const struct node_id *id, void *arg)
{
    return hosts_name(arg, id);
}

enum err hosts_new(struct node *n, struct hosts **out)
{
    struct hosts *k = calloc(1, sizeof *k);

    if (k == NULL || presence_new(n, &k->presence) != ERR_OK) {
        free(k);
        return ERR_NOMEM;
    }
    k->node = n;
    n->hosts = (struct node_hosts){name_host, k};
    *out = k;
    return ERR_OK;
}

void hosts_attach(struct hosts *k, const struct catalogue *catalogue,
                  const struct label_keys *labels, struct host_reports *reports)
{
    k->catalogue = catalogue;
    k->labels = labels;
    k->reports = reports;
}

void hosts_detach(struct hosts *k)
{
    if (k != NULL)
        hosts_attach(k, NULL, NULL, NULL);
}

void hosts_close(struct hosts *k)
{
    if (k == NULL)
        return;
    k->node->hosts = (struct node_hosts){0};
    presence_free(k->presence);
    k->presence = NULL;
}

void hosts_free(struct hosts *k)
{
    free(k);
}
