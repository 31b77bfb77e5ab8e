/* Checks of the network and of peers, by answers of the node. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/cmd/doctor.h"
#include "cli/cmd/peers.h"
#include "cli/util/cli.h"

/* The texts of a list, joined by commas. */
static void join(const json_t *list, char *out, size_t cap)
{
    const json_t *v;
    size_t i, used = 0;

    out[0] = '\0';
    json_array_foreach(list, i, v)
    {
        const char *text = json_string_value(v);

        if (text == NULL || used + strlen(text) + 3 > cap)
            continue;
        used += (size_t)snprintf(out + used, cap - used, "%s%s",
                                 used > 0 ? ", " : "", text);
    }
}

/* ---- sockets ------------------------------------------------------------*/

static void say_sockets(struct doctor *d, const json_t *p2p)
{
    const json_t *missing = json_object_get(p2p, "not_bound"), *v;
    char text[300];
    size_t i;

    join(json_object_get(p2p, "listening"), text, sizeof text);
    if (*text == '\0')
        doctor_say(d, DOCTOR_FAIL, "p2p", "Check p2p.listen.",
                   "no UDP socket is bound");
    else
        doctor_say(d, DOCTOR_OK, "p2p", NULL, "bound to UDP %s", text);
    json_array_foreach(missing, i, v)
    {
        if (json_is_string(v))
            doctor_say(
                d, DOCTOR_WARN, "p2p",
                "Another program may use that port (`ss -lnup` lists them), or "
                "this machine does not have that address: see p2p.listen.",
                "not bound: %s", json_string_value(v));
    }
}

void doctor_p2p(struct doctor *d)
{
    const json_t *p2p = json_object_get(d->node, "p2p");
    const char *state = api_str(p2p, "state");

    if (!json_is_object(p2p))
        return;
    if (strcmp(state, "running") == 0)
        say_sockets(d, p2p);
    else if (strcmp(state, "disabled") == 0)
        doctor_say(d, DOCTOR_OK, "p2p", NULL,
                   "disabled by p2p.enabled; the node only serves HTTP");
    else if (strcmp(state, "stopped") == 0)
        doctor_say(d, DOCTOR_WARN, "p2p", "POST /api/v1/p2p/start starts it.",
                   "stopped by request; other nodes cannot reach this one");
    else
        doctor_say(d, DOCTOR_FAIL, "p2p",
                   "Another program may use the port (`ss -lnup` lists them): "
                   "see p2p.listen. The node retries automatically.",
                   "not running: %s", api_str(p2p, "error"));
}

/* `firn access` overrides the setting, but only an admin may read its rule. */
static bool is_open_to_anyone(struct doctor *d)
{
    const char *rule = doctor_setting(d, "access.peers");
    json_t *access = NULL;
    bool is_open;

    if (api_call(d->c, "GET", "/api/v1/access", NULL, &access, NULL) == ERR_OK)
        is_open = strcmp(api_str(access, "peers"), "anyone") == 0;
    else
        is_open = *rule == '\0' || strcmp(rule, "anyone") == 0;
    json_decref(access);
    return is_open;
}

void doctor_cluster(struct doctor *d)
{
    const json_t *cluster = json_object_get(d->node, "cluster");
    const char *state = api_str(cluster, "state");

    if (strcmp(state, "none") == 0)
        doctor_say(
            d, DOCTOR_WARN, "cluster",
            "`firn cluster new` makes one, and prints the command for the "
            "other machines.",
            "there is none: any node on the local network may write the "
            "shared documents");
    else if (strcmp(state, "removed") == 0)
        doctor_say(d, DOCTOR_FAIL, "cluster",
                   "On a member, `firn cluster invite` prints the command that "
                   "brings this node back.",
                   "this node was removed from the cluster %s",
                   api_str(cluster, "name"));
    else if (strcmp(state, "secret") == 0 && is_open_to_anyone(d))
        doctor_say(
            d, DOCTOR_WARN, "cluster",
            strcmp(doctor_setting(d, "access.peers"), "members") == 0
                ? "Run `firn access members`: a stored rule overrides "
                  "access.peers."
                : "Set access.peers to members, or run `firn access members`.",
            "cluster.secret does not protect files: a non-member that "
            "knows a hash can download the file");
    else if (strcmp(state, "member") == 0)
        doctor_say(d, DOCTOR_OK, "cluster", NULL, "member of %s",
                   api_str(cluster, "name"));
}

static bool is_running(const struct doctor *d)
{
    return strcmp(api_str(json_object_get(d->node, "p2p"), "state"),
                  "running") == 0;
}

/* ---- addresses ----------------------------------------------------------*/

static bool is_loopback(const char *text)
{
    struct addr a;

    return text == NULL || addr_parse(text, &a, NULL) != ERR_OK ||
           addr_is_loopback(&a);
}

static void say_own(struct doctor *d, const json_t *own)
{
    const json_t *v;
    size_t i, outside = 0;
    char text[400];

    json_array_foreach(own, i, v)
    {
        outside += !is_loopback(json_string_value(v));
    }
    join(own, text, sizeof text);
    if (outside > 0)
        doctor_say(d, DOCTOR_OK, "addresses", NULL, "%s", text);
    else
        doctor_say(d, DOCTOR_WARN, "addresses",
                   "Check that a network is up (`ip addr`) and that p2p.listen "
                   "is not only a loopback address.",
                   "no other machine can reach this node: %s",
                   *text != '\0' ? text : "it has no address");
}

static bool is_among(const json_t *list, const char *text)
{
    const json_t *v;
    size_t i;

    json_array_foreach(list, i, v)
    {
        const char *have = json_string_value(v);

        if (have != NULL && strcmp(have, text) == 0)
            return true;
    }
    return false;
}

static const char forward_port[] =
    "If the router can forward the UDP port of p2p.listen to this machine, all "
    "nodes reach it directly.";

/* The addresses at which peers see this node, and which it does not have: they belong to a
 * router between them. Another port for each peer makes a direct way to nodes behind other
 * routers impossible, unless those are less strict. */
static void say_observed(struct doctor *d, const json_t *own,
                         const json_t *observed)
{
    const json_t *v;
    size_t i, foreign = 0, ports = 0;
    struct addr first, a;
    char text[ADDR_TEXT_SIZE];

    json_array_foreach(observed, i, v)
    {
        if (is_loopback(json_string_value(v)) ||
            is_among(own, json_string_value(v)) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        if (foreign++ == 0)
            first = a;
        addr_set_port(&a, addr_port(&first));
        ports += addr_equal(&first, &a);
    }
    if (foreign > 0)
        addr_format(&first, text);
    if (ports > 1)
        doctor_say(d, DOCTOR_WARN, "nat", forward_port,
                   "behind a router that gives each connection another port "
                   "(symmetric NAT), at %s and %zu more; many nodes behind "
                   "routers are reached only through others",
                   text, ports - 1);
    else if (foreign > 0 &&
             strcmp(api_str(json_object_get(d->node, "cluster"), "state"),
                    "member") == 0)
        doctor_say(d, DOCTOR_OK, "nat", NULL,
                   "behind a router (NAT), at %s; nodes of the cluster connect "
                   "directly once a node that both reach has introduced them",
                   text);
    else if (foreign > 0)
        doctor_say(d, DOCTOR_WARN, "nat", forward_port,
                   "behind a router (NAT): peers see this node at %s, which is "
                   "none of its own addresses. Nodes outside cannot connect to "
                   "it, but it can to them",
                   text);
    else if (json_array_size(observed) > 0)
        doctor_say(d, DOCTOR_OK, "nat", NULL,
                   "peers see this node at its own addresses");
}

void doctor_addresses(struct doctor *d)
{
    const json_t *own = json_object_get(d->node, "addresses");

    if (!is_running(d))
        return;
    say_own(d, own);
    say_observed(d, own, json_object_get(d->node, "observed_addresses"));
}

/* ---- discovery ----------------------------------------------------------*/

/* The advice for a source that fails without a hint of its own. */
static const char *source_hint(const char *name)
{
    if (strcmp(name, "mdns") == 0)
        return "Install and start avahi-daemon (`systemctl start "
               "avahi-daemon`), or set discovery.mdns.enabled=false.";
    if (strcmp(name, "lan") == 0)
        return "It needs a network with multicast; discovery.lan.enabled=false "
               "disables it.";
    if (strcmp(name, "dns") == 0)
        return "Check discovery.dns.domains and discovery.dns.servers.";
    return strcmp(name, "static") == 0 ? "Check discovery.static." : NULL;
}

static void say_source(struct doctor *d, const json_t *v)
{
    const char *name = api_str(v, "name"), *state = api_str(v, "state");
    const char *error = api_str(v, "error");
    size_t seen = json_array_size(json_object_get(v, "sightings"));
    bool is_out = json_is_true(json_object_get(v, "announced"));

    if (strcmp(state, "failed") == 0)
        doctor_say(d, DOCTOR_WARN, name, source_hint(name), "failed: %s",
                   error);
    else if (strcmp(state, "off") == 0 && strcmp(name, "mdns") == 0 &&
             json_is_true(json_object_get(v, "enabled")))
        doctor_say(d, DOCTOR_OK, name, NULL,
                   "off until avahi-daemon runs; it is optional");
    else if (strcmp(state, "off") == 0)
        doctor_say(d, DOCTOR_OK, name, NULL,
                   json_is_true(json_object_get(v, "enabled"))
                       ? "not started"
                       : "disabled by the settings");
    else if (*error != '\0')
        doctor_say(d, DOCTOR_WARN, name, source_hint(name),
                   "%s; last error: %s", state, error);
    else
        doctor_say(d, DOCTOR_OK, name, NULL, "%s, sees %zu node%s%s", state,
                   seen, seen == 1 ? "" : "s",
                   is_out ? ", announces this one" : "");
}

void doctor_discovery(struct doctor *d)
{
    const json_t *sources, *source;
    json_t *v = NULL;
    size_t i;

    if (!is_running(d) ||
        api_call(d->c, "GET", "/api/v1/discovery", NULL, &v, NULL) != ERR_OK)
        return;
    sources = json_object_get(v, "sources");
    json_array_foreach(sources, i, source)
    {
        say_source(d, source);
    }
    json_decref(v);
}

/* ---- peers --------------------------------------------------------------*/

struct census {
    struct doctor *d;
    size_t known, connected, failed, relayed;
    json_t *reasons; /* text: how often */
};

/* "192.0.2.7:8421: no answer" is no answer, wherever it was. */
static const char *without_address(const char *text)
{
    const char *end = strstr(text, ": ");
    char head[ADDR_TEXT_SIZE];
    struct addr a;

    if (end == NULL || (size_t)(end - text) >= sizeof head)
        return text;
    snprintf(head, sizeof head, "%.*s", (int)(end - text), text);
    return addr_parse(head, &a, NULL) == ERR_OK ? end + 2 : text;
}

static const char new_identity[] =
    "One is a copy of the other. Stop one, run `firnd --new-identity` with its "
    "settings, and start it again.";

static void say_clones(struct doctor *d, const struct peer_view *p,
                       const json_t *v)
{
    char label[PEER_LABEL_SIZE], clones[128];

    if (!peer_clones(v, clones, sizeof clones))
        return;
    peer_label(p, label);
    doctor_say(d, DOCTOR_WARN, "peers", new_identity,
               "two nodes have the key of %s: at %s", label, clones);
}

static enum err on_peer(const json_t *v, void *arg)
{
    struct census *n = arg;
    struct peer_view p;
    const char *why;

    peer_read(v, &p);
    say_clones(n->d, &p, v);
    n->known++;
    n->connected += strcmp(p.state, "connected") == 0;
    n->relayed +=
        strcmp(api_str(json_object_get(v, "path"), "kind"), "relay") == 0;
    if (strcmp(p.state, "failed") != 0)
        return ERR_OK;
    n->failed++;
    why = without_address(p.last_error);
    (void)json_object_set_new(
        n->reasons, why,
        json_integer((json_int_t)api_u64(n->reasons, why, 0) + 1));
    return ERR_OK;
}

static const char *most_common(json_t *reasons, json_int_t *times)
{
    const char *text, *best = "";
    const json_t *v;

    *times = 0;
    json_object_foreach(reasons, text, v)
    {
        if (json_integer_value(v) <= *times)
            continue;
        *times = json_integer_value(v);
        best = text;
    }
    return best;
}

static void say_census(struct doctor *d, const struct census *n)
{
    json_int_t times;
    const char *why = most_common(n->reasons, &times);

    if (n->known == 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "Run `firn node` on another node and connect to it with "
                   "`firn connect ID@IP:PORT`, or use discovery.static.",
                   "no other node was found");
    else if (n->connected == 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "Check that they are running, and that no firewall blocks "
                   "UDP in either direction.",
                   "none of %zu known peers is connected", n->known);
    else
        doctor_say(d, DOCTOR_OK, "peers", NULL,
                   "%zu of %zu known peers are connected", n->connected,
                   n->known);
    if (n->relayed > 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "`firn ping PEER` prints the way. It is as fast as the "
                   "slowest node on it.",
                   "%zu of them only through other nodes", n->relayed);
    if (n->failed > 0)
        doctor_say(d, DOCTOR_WARN, "peers",
                   "`firn peers --state failed` lists them, `firn disconnect "
                   "PEER` forgets one.",
                   "%zu cannot be reached; most often (%lld): %s", n->failed,
                   (long long)times, why);
}

static void say_own_clone(struct doctor *d)
{
    const json_t *at = json_object_get(d->node, "clones");

    if (json_array_size(at) > 0)
        doctor_say(d, DOCTOR_FAIL, "identity", new_identity,
                   "another node, at %s, has the same key as this one",
                   json_string_value(json_array_get(at, 0)));
}

void doctor_peers(struct doctor *d)
{
    struct census n = {.d = d, .reasons = json_object()};
    enum err e;

    if (!is_running(d) || n.reasons == NULL) {
        json_decref(n.reasons);
        return;
    }
    say_own_clone(d);
    e = pages_walk_all(d->c, "/api/v1/peers", on_peer, &n, NULL);
    if (e == ERR_OK)
        say_census(d, &n);
    json_decref(n.reasons);
}
