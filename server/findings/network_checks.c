/* The checks of sockets, addresses, discovery, peers and members. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/feature_level.h"
#include "discovery/stun.h"
#include "quic/forbidden.h"
#include "quic/segmentation.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/node/migrate/member_list.h"

#define OBSERVED_MAX 16

static const char *join_addresses(const struct addr *at, size_t len,
                                  struct errmsg *out)
{
    char text[ADDR_TEXT_SIZE];

    *out->text = '\0';
    for (size_t i = 0; i < len; i++) {
        addr_format(&at[i], text);
        err_append(out, "%s%s", i > 0 ? ", " : "", text);
    }
    return out->text;
}

static void check_source(struct findings *f, enum discovery_kind k)
{
    static const char *const remedies[DISCOVERY_KINDS] = {
        [DISCOVERY_MDNS] =
            "Install and start avahi-daemon (`systemctl start avahi-daemon`), "
            "or set discovery.mdns.enabled=false.",
        [DISCOVERY_LAN] = "LAN discovery needs a network with multicast. To "
                          "disable it, set discovery.lan.enabled=false.",
        [DISCOVERY_DNS] =
            "Check discovery.dns.domains and discovery.dns.servers.",
        [DISCOVERY_DHT] = "The DHT needs outgoing UDP over IPv4. To disable "
                          "it, set discovery.dht.enabled=false.",
        [DISCOVERY_STATIC] = "Check discovery.static."};
    const struct discovery_status *s = &f->stats.discovery[k];
    const char *name = discovery_kind_name(k),
               *state = discovery_state_name(s->state);
    json_t *item = NULL;

    if (s->state == DISCOVERY_FAILED) {
        item = findings_add(f, FINDING_DISCOVERY_FAILED, name, "failed: %s",
                            s->error);
        finding_set(item, "component", "%s", name);
        finding_set(item, "problem", "%s", s->error);
    } else if (f->stats.p2p != P2P_RUNNING) {
        return;
    } else if (s->state == DISCOVERY_OFF) {
        findings_pass(f, name, "%s",
                      !node_discovery_is_on(f->stats.job.node, k)
                          ? "disabled by the settings"
                      : k == DISCOVERY_MDNS
                          ? "off until avahi-daemon runs; it is optional"
                          : "not started");
    } else if (*s->error != '\0') {
        item = findings_add(f, FINDING_DISCOVERY_ERROR, name,
                            "%s; last error: %s", state, s->error);
    } else {
        findings_pass(f, name, "%s, sees %" PRIu64 " node%s%s", state,
                      s->sightings, s->sightings == 1 ? "" : "s",
                      s->is_announced ? ", announces this node" : "");
    }
    finding_set(item, "check", "%s", name);
    if (remedies[k] != NULL)
        finding_set(item, "cli_remedy", "%s", remedies[k]);
}

void check_sockets(struct findings *f)
{
    const struct stats_job *s = &f->stats;
    struct addr bound[QUIC_MAX_SOCKETS];
    size_t len = node_p2p_bound(s->job.node, bound, QUIC_MAX_SOCKETS);
    struct errmsg text;

    if (s->p2p == P2P_RUNNING)
        findings_pass(f, "p2p", "bound to UDP %s",
                      join_addresses(bound, len, &text));
    if (s->p2p == P2P_DISABLED)
        findings_pass(f, "p2p",
                      "disabled by p2p.enabled; the node only serves HTTP");
    else if (s->p2p == P2P_STOPPED)
        findings_add(f, FINDING_P2P_STOPPED, NULL,
                     "stopped by request; other nodes cannot reach this one");
    else if (s->p2p == P2P_FAILED)
        finding_set(findings_add(f, FINDING_P2P_FAILED, NULL, "not running: %s",
                                 s->p2p_error),
                    "problem", "%s", s->p2p_error);
    else if (*s->not_bound != '\0')
        findings_add(f, FINDING_P2P_NOT_BOUND, NULL, "not bound: %s",
                     s->not_bound);
}

void check_discovery(struct findings *f)
{
    for (int k = 0; k < DISCOVERY_KINDS && f->stats.has_peers; k++)
        check_source(f, (enum discovery_kind)k);
}

/* Relayed peers observe no address, and the other peers may be behind the same router. The node's
 * addresses also include the result of STUN. Neither case rules out a NAT. */
static const char *describe_unobserved_nat(const struct node *n)
{
    const struct peer *p;

    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;)
        if (p->state == PEER_CONNECTED &&
            quic_detour_kind(&p->remote) != QUIC_NO_DETOUR)
            return "not determined, because relayed peers cannot see this "
                   "node's address";
    return n->p2p.stun != NULL ? "peers see this node at a local address or at "
                                 "the address from STUN"
                               : "peers see this node at its own addresses";
}

/* An observed address that the node does not have belongs to a router. If each peer sees another
 * port, a direct path to nodes behind similar routers is impossible. */
static void check_nat(struct findings *f, const struct node *n,
                      const struct node_addr *own)
{
    struct addr seen[OBSERVED_MAX], first = {0};
    size_t len = peers_observed(n->peers, seen, OBSERVED_MAX), ports = 0;
    char at[ADDR_TEXT_SIZE];

    for (size_t i = 0; i < len; i++) {
        bool is_own = addr_is_loopback(&seen[i]);

        for (size_t k = 0; k < own->len; k++)
            is_own |= addr_equal(&seen[i], &own->addrs[k]);
        if (is_own)
            continue;
        if (ports == 0)
            first = seen[i];
        addr_set_port(&seen[i], addr_port(&first));
        ports += addr_equal(&first, &seen[i]);
    }
    if (ports == 0) {
        if (len > 0)
            findings_pass(f, "nat", "%s", describe_unobserved_nat(n));
        return;
    }
    addr_format(&first, at);
    if (ports > 1)
        findings_add(f, FINDING_BEHIND_NAT, NULL,
                     "behind a router that gives each connection a different "
                     "port (symmetric NAT), at %s and %zu more; many other "
                     "nodes behind routers can be reached only through a relay",
                     at, ports - 1);
    else if (f->stats.home_relay.state == IROH_CONNECTED)
        findings_pass(f, "nat",
                      "behind a router (NAT), at %s; other nodes first connect "
                      "through the iroh relay",
                      at);
    else if (strcmp(node_cluster_state(n), "member") == 0)
        findings_pass(
            f, "nat",
            "behind a router (NAT), at %s; nodes of the cluster connect "
            "directly after a node that both can reach has introduced them",
            at);
    else
        findings_add(
            f, FINDING_BEHIND_NAT, NULL,
            "behind a router (NAT): peers see this node at %s, which is not "
            "one of its own addresses. This node can connect to nodes beyond "
            "the router, but they cannot connect to it",
            at);
}

static void check_stun(struct findings *f, const struct stun_status *s)
{
    char at[ADDR_TEXT_SIZE];

    if (*s->error.text != '\0') {
        findings_add(f, FINDING_STUN_FAILED, NULL, "%s", s->error.text);
    } else if (addr_port(&s->public) == 0) {
        findings_pass(f, "stun", "waiting for a response");
    } else {
        addr_format(&s->public, at);
        findings_pass(f, "stun", "%s sees this node at %s", s->server, at);
    }
}

static void check_pkarr(struct findings *f, const struct node *n)
{
    if (*n->p2p.pkarr_error.text != '\0')
        findings_add(f, FINDING_PKARR_FAILED, NULL, "%s",
                     n->p2p.pkarr_error.text);
    else
        findings_pass(f, "pkarr", "%s at %s",
                      n->p2p.is_pkarr_published ? "published"
                                                : "not yet published",
                      n->config->discovery_pkarr_url);
}

static bool has_known_address(const struct node *n, const struct node_addr *own,
                              const struct subnet *s)
{
    const struct peer *p;

    for (size_t i = 0; i < own->len; i++)
        if (subnet_contains(s, &own->addrs[i]))
            return true;
    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;)
        for (size_t i = 0; i < p->addrs_len; i++)
            if (subnet_contains(s, &p->addrs[i].addr))
                return true;
    return false;
}

static void check_network_rules(struct findings *f, const struct node *n,
                                const struct node_addr *own)
{
    const struct subnet_rules *rules = &n->p2p.networks;
    bool has_allowed = false, has_forbidden = false;
    char text[ADDR_TEXT_SIZE];

    for (size_t i = 0; i < rules->len; i++) {
        subnet_rule_format(&rules->at[i], text);
        if (!has_known_address(n, own, &rules->at[i].subnet))
            findings_add(f, FINDING_NETWORKS_MISMATCH, text,
                         "%s in p2p.networks matches no address of this node "
                         "or its peers",
                         text);
    }
    for (size_t i = 0; i < own->len; i++) {
        if (forbidden_contains(n->quic, &own->addrs[i]))
            has_forbidden = true;
        else if (!addr_is_loopback(&own->addrs[i]))
            has_allowed = true;
    }
    if (has_forbidden && !has_allowed)
        findings_add(f, FINDING_NETWORKS_MISMATCH, NULL,
                     "p2p.networks forbids every address of this node");
}

static void check_network_paths(struct findings *f, const struct node *n)
{
    struct name_list cut = {0}, unshared = {0}, used = {0};
    const struct peer *p;

    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;) {
        char id[NODE_ID_SHORT_SIZE];
        const char *name = *p->name != '\0' ? p->name : id;

        node_id_short(&p->id, id);
        if (forbidden_was_used(n->quic, &p->id))
            name_list_add(&used, name);
        if (node_is_member(n, &p->id) && p->state == PEER_CONNECTED &&
            forbidden_contains(n->quic, &p->remote))
            name_list_add(forbidden_find_alternative(n->quic, &p->id) != NULL
                              ? &cut
                              : &unshared,
                          name);
    }
    if (*name_list_end(&cut) != '\0')
        findings_add(
            f, FINDING_ALLOWED_NETWORK_DOWN, cut.names.text,
            "only a forbidden subnet leads to %s, so downloads from there wait",
            cut.names.text);
    if (*name_list_end(&unshared) != '\0')
        findings_add(f, FINDING_NETWORKS_MISMATCH, unshared.names.text,
                     "this node shares no allowed subnet with %s, so file data "
                     "will use a forbidden one",
                     unshared.names.text);
    if (*name_list_end(&used) != '\0')
        findings_add(f, FINDING_FORBIDDEN_NETWORK_USED, used.names.text,
                     "file data from or to %s has used a forbidden subnet in "
                     "the last ten minutes",
                     used.names.text);
}

static void check_home_relay(struct findings *f)
{
    const struct iroh_status *s = &f->stats.home_relay;

    if (!s->is_home)
        return;
    if (s->is_duplicate)
        finding_set_clone_remedy(
            f, findings_add(f, FINDING_IROH_RELAY_FAILED, NULL,
                            "%s reports another node with this node's key",
                            s->url));
    else if (s->state != IROH_CONNECTED && *s->error != '\0')
        findings_add(f, FINDING_IROH_RELAY_FAILED, NULL,
                     "this node is not reachable through %s: %s", s->url,
                     s->error);
    else if (s->is_throttled)
        findings_add(f, FINDING_IROH_RELAY_THROTTLED, NULL,
                     "%s throttles this node", s->url);
    else if (s->state == IROH_CONNECTED)
        findings_pass(f, "relay", "reachable through the iroh relay %s",
                      s->url);
}

static void check_segmentation(struct findings *f, const struct node *n)
{
    struct name_list affected = {0};
    const struct peer *p;

    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;) {
        char id[NODE_ID_SHORT_SIZE];

        if (!segmentation_is_faulty(n->quic, &p->id))
            continue;
        node_id_short(&p->id, id);
        name_list_add(&affected, *p->name != '\0' ? p->name : id);
    }
    if (*name_list_end(&affected) != '\0')
        findings_add(f, FINDING_SEGMENTED_SENDS_LOST, affected.names.text,
                     "segmented UDP sends to %s are lost, so this node sends "
                     "single packets, which takes more CPU time",
                     affected.names.text);
}

void check_addresses(struct findings *f)
{
    struct node *n = f->stats.job.node;
    bool is_reachable = f->stats.home_relay.state == IROH_CONNECTED;
    struct node_addr own;
    struct errmsg text;

    if (f->stats.p2p != P2P_RUNNING || node_p2p_own(n, &own) != ERR_OK)
        return;
    for (size_t i = 0; i < own.len; i++)
        is_reachable |= !addr_is_loopback(&own.addrs[i]);
    join_addresses(own.addrs, own.len, &text);
    if (is_reachable)
        findings_pass(f, "addresses", "%s", text.text);
    else
        findings_add(f, FINDING_NO_ADDRESS, NULL,
                     "no other machine can reach this node: %s",
                     own.len > 0 ? text.text : "it has no address");
    check_home_relay(f);
    check_nat(f, n, &own);
    check_segmentation(f, n);
    if (n->p2p.stun != NULL)
        check_stun(f, stun_get_status(n->p2p.stun));
    if (*n->config->discovery_pkarr_url != '\0')
        check_pkarr(f, n);
    if (n->p2p.networks.len == 0)
        return;
    check_network_rules(f, n, &own);
    check_network_paths(f, n);
}

/* Errors that differ only in a leading "192.0.2.7:8421: " count as one. */
static const char *skip_address(const char *text)
{
    const char *end = strstr(text, ": ");
    struct errmsg head;
    struct addr a;

    err_set(&head, "%.*s", end != NULL ? (int)(end - text) : 0, text);
    return end != NULL && addr_parse(head.text, &a, NULL) == ERR_OK ? end + 2
                                                                    : text;
}

/* Light consumers dial each other only on demand, so no retry would end a failed state. The full
 * members report whether such a peer is offline. */
static bool is_dialled_on_demand(const struct node *n, const struct peer *p)
{
    return n->cluster.now != NULL && !p->is_pinned &&
           members_is_light(n->cluster.now->members, &n->key.id) &&
           members_is_light(n->cluster.now->members, &p->id);
}

static void check_failed_peers(struct findings *f, const struct node *n)
{
    json_auto_t *counts = json_object();
    const char *commonest = "";
    const struct peer *p;
    json_int_t most = 0;
    uint64_t failed = 0;

    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;) {
        const char *why;
        json_int_t count;

        if (p->state != PEER_FAILED || is_dialled_on_demand(n, p))
            continue;
        failed++;
        why = skip_address(p->last_error);
        count = json_integer_value(json_object_get(counts, why)) + 1;
        (void)json_object_set_new_nocheck(counts, why, json_integer(count));
        commonest = count > most ? why : commonest;
        most = count > most ? count : most;
    }
    if (most > 0)
        findings_add(f, FINDING_PEERS_UNREACHABLE, NULL,
                     "%" PRIu64 " of the peers cannot be reached; the most "
                     "frequent error (count: %lld): %s",
                     failed, (long long)most, commonest);
}

static void check_exchange(struct findings *f, const struct node *n)
{
    const char *error = f->stats.peers.tasks[PEERS_TASK_RECORDS].last_error;
    const struct records *all = core_records(peers_core(n->peers));
    const struct records_entry *e;
    size_t seen[2] = {0}; /* records of other nodes, and of this one */

    for (size_t it = 0; (e = records_next(all, &it)) != NULL;)
        seen[node_id_equal(&e->key.origin, &n->key.id)] +=
            e->key.kind == RECORD_ADDRESSES;
    if (!n->config->peers.is_exchange_on)
        findings_pass(f, "exchange", "disabled by the settings");
    else if (*error != '\0')
        finding_set(findings_add(f, FINDING_DISCOVERY_ERROR, "exchange",
                                 "running; last error: %s", error),
                    "check", "exchange");
    else
        findings_pass(f, "exchange", "running, sees %zu node%s%s", seen[0],
                      seen[0] == 1 ? "" : "s",
                      seen[1] > 0 ? ", announces this node" : "");
}

static void check_indirect_paths(struct findings *f, const struct peers *peers)
{
    static const char *const through[RECORD_PATHS] = {
        [RECORD_PATH_RELAY] = "other nodes",
        [RECORD_PATH_HTTPS] = "an HTTPS tunnel",
        [RECORD_PATH_IROH] = "an iroh relay"};
    size_t counts[RECORD_PATHS] = {0};
    struct errmsg text = {0};
    const struct peer *p;

    for (size_t it = 0; (p = peers_next(peers, &it)) != NULL;)
        counts[record_path_of(&p->remote)] += p->state == PEER_CONNECTED;
    for (size_t i = 0; i < RECORD_PATHS; i++)
        if (through[i] != NULL && counts[i] > 0)
            err_append(&text, "%sthe path to %zu of the peers leads through %s",
                       *text.text != '\0' ? "; " : "", counts[i], through[i]);
    if (*text.text != '\0')
        findings_add(f, FINDING_PEERS_RELAYED, NULL, "%s", text.text);
}

void check_peers(struct findings *f)
{
    struct node *n = f->stats.job.node;
    size_t known = 0, connected = 0;
    char id[NODE_ID_SHORT_SIZE], at[2][ADDR_TEXT_SIZE];
    struct name_list missed = {0};
    char missed_id[NODE_ID_HEX_SIZE];
    json_t *item = NULL;
    const struct peer *p;

    if (f->stats.p2p != P2P_RUNNING)
        return;
    check_exchange(f, n);
    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL; known++) {
        const char *name = *p->name != '\0' ? p->name : id;

        node_id_short(&p->id, id);
        connected += p->state == PEER_CONNECTED;
        if (p->is_pinned && !p->is_banned && p->state != PEER_CONNECTED &&
            *p->last_error != '\0' && !node_is_member(n, &p->id)) {
            name_list_add(&missed, name);
            node_id_hex(&p->id, missed_id);
        }
        /* Only the clones of members are checked again. */
        if (p->is_member
                ? !peers_running_clone(n->peers, &p->id, &(struct addr){0})
                : !peer_has_clones(p, clock_wall_ms()))
            continue;
        addr_format(&p->clones.at[0], at[0]);
        addr_format(&p->clones.at[1], at[1]);
        finding_set_clone_remedy(
            f, findings_add(f, FINDING_PEER_CLONED, name,
                            "two nodes have the key of %s (%s): at %s and %s",
                            name, id, at[0], at[1]));
    }
    if (known == 0)
        finding_set(
            findings_add(f, FINDING_NO_PEERS, NULL, "no other node was found"),
            "cli_remedy",
            "Run `firn node` on another node to see its id and address. Then "
            "run `firn connect ID@IP:PORT` here, or add that node to "
            "discovery.static.");
    else if (connected == 0)
        findings_add(f, FINDING_NO_PEERS, NULL,
                     "none of %zu known peers is connected", known);
    else
        findings_pass(f, "peers", "%zu of %zu known peers are connected",
                      connected, known);
    check_indirect_paths(f, n->peers);
    check_failed_peers(f, n);
    if (*name_list_end(&missed) != '\0')
        item = findings_add(f, FINDING_PINNED_PEERS_OFFLINE, missed.names.text,
                            "the node cannot connect to %s", missed.names.text);
    if (missed.len == 1)
        finding_set(item, "page", "nodes/%s", missed_id);
    if (n->tunnels.proxy_error != NULL &&
        *n->tunnels.proxy_error(n->tunnels.arg) != '\0')
        findings_add(f, FINDING_PROXY_FAILED, NULL,
                     "the node cannot connect to other nodes by HTTPS: %s",
                     n->tunnels.proxy_error(n->tunnels.arg));
}

static void check_cluster(struct findings *f, const struct node *n)
{
    const struct config_texts *rule = &n->config->access_peers;
    const char *state = node_cluster_state(n);
    struct errmsg split = {0};
    json_t *item;

    if (strcmp(state, "none") == 0 && f->stats.join.state != PROVISION_JOINING)
        findings_add(f, FINDING_NO_CLUSTER, NULL,
                     "this node is not in a cluster, so other nodes get only "
                     "what it shares by ticket");
    if (strcmp(state, "secret") == 0 && node_access_rule(n) == ACCESS_ANYONE) {
        item = findings_add(f, FINDING_FILES_UNPROTECTED, NULL,
                            "the access rule is anyone, so a non-member "
                            "that knows a hash can download the file");
        if (rule->len == 1 && strcmp(rule->at[0], "members") == 0)
            finding_set(item, "cli_remedy",
                        "Run `firn access members`: a stored rule overrides "
                        "access.peers.");
    }
    if (strcmp(state, "member") != 0)
        return;
    findings_pass(f, "cluster", "member of %s", n->cluster.now->name);
    if (n->peers != NULL && peers_describe_split(n->peers, &split))
        findings_add(f, FINDING_CLUSTER_SPLIT, NULL, "%s", split.text);
    if (n->config->cluster_bootstrap)
        findings_add(
            f, FINDING_BOOTSTRAP_SET, NULL,
            "cluster.bootstrap is still set, although the cluster exists");
}

static void report_missing_migration(struct findings *f, const struct node *n)
{
    struct name_list signers = {0};
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;)
        if (member_can_sign(m))
            name_list_add(&signers, m->name);
    findings_add(f, FINDING_MEMBERS_OUTDATED, NULL,
                 "this node cannot report the outcome of releases, because no "
                 "permanent full member has been upgraded: %s",
                 name_list_end(&signers));
}

/* With cluster.secret, a refused node has had no link on which to prove its membership. */
static void check_versions(struct findings *f, const struct node *n)
{
    struct name_list refused = {0};
    const struct peer *p;

    if (n->peers == NULL || !node_has_cluster(n))
        return;
    for (size_t it = 0; (p = peers_next(n->peers, &it)) != NULL;) {
        char id[NODE_ID_SHORT_SIZE];

        node_id_short(&p->id, id);
        if (p->is_outdated && !p->is_banned &&
            (n->cluster.now == NULL || node_is_member(n, &p->id)))
            name_list_add(&refused, *p->name != '\0' ? p->name : id);
    }
    if (*name_list_end(&refused) != '\0')
        findings_add(f, FINDING_MEMBERS_OUTDATED, refused.names.text,
                     "%s %s refused, because %s a version of Firn "
                     "before " NODE_OLDEST_RELEASE,
                     refused.names.text, refused.len == 1 ? "is" : "are",
                     refused.len == 1 ? "it runs" : "they run");
    else if (migration_is_due(n))
        report_missing_migration(f, n);
}

void check_members(struct findings *f)
{
    const struct node *n = f->stats.job.node;
    bool has_list = strcmp(node_cluster_state(n), "member") == 0,
         misses_permanent = false;
    struct name_list offline = {0};
    struct member_report *all = NULL;
    char offline_id[NODE_ID_HEX_SIZE];
    json_t *item = NULL;
    size_t len = 0;

    check_cluster(f, n);
    check_versions(f, n);
    if (member_describe_all(f->stats.job.daemon, &all, &len) != ERR_OK)
        return;
    for (const struct member_report *m = all; m < all + len; m++) {
        const struct host *h = &m->host;
        char id[NODE_ID_SHORT_SIZE];
        const char *name = *h->name != '\0' ? h->name : id;
        bool is_full = h->storage == HOST_STORAGE_FULL;

        node_id_short(&h->id, id);
        if (h->presence == HOST_OFFLINE && has_list &&
            !node_is_outdated(n, &h->id)) {
            name_list_add(&offline, name);
            node_id_hex(&h->id, offline_id);
            misses_permanent |= !h->is_ephemeral;
        }
        if (h->storage == HOST_STORAGE_STALLED && !h->is_self)
            findings_add(f, FINDING_MEMBER_STALLED, name,
                         "the disk of %s is not responding", name);
        else if (m->state == MEMBER_ONLINE &&
                 (is_full || h->storage == HOST_STORAGE_LOW))
            findings_add(f, FINDING_MEMBER_FULL, name, "%s has %s", name,
                         is_full ? "no free space, so it takes no new replicas"
                                 : "less than 5% free space");
    }
    free(all);
    if (*name_list_end(&offline) != '\0')
        item = findings_add(
            f,
            misses_permanent && !f->is_starting ? FINDING_MEMBERS_OFFLINE
                                                : FINDING_MEMBERS_ABSENT,
            offline.names.text, "%zu of %zu members %s offline: %s",
            offline.len, len, offline.len == 1 ? "is" : "are",
            offline.names.text);
    if (offline.len == 1)
        finding_set(item, "page", "nodes/%s", offline_id);
}
