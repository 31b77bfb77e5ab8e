#include "server/node/join_targets.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/rng.h"
#include "discovery/resolver.h"
#include "server/node/node.h"

/* A node announces the addresses of all its interfaces; a few of them are enough. */
#define ADDRS_PER_NODE 4

static void add_target(const struct addr *a, void *arg)
{
    struct join_targets *t = arg;

    for (size_t i = 0; i < t->len; i++)
        if (addr_equal(&t->at[i], a))
            return;
    if (t->len < JOIN_TARGETS_MAX && !field_addr_is_useless(a) &&
        t->node->quic != NULL && !quic_is_own_address(t->node->quic, a))
        t->at[t->len++] = *a;
}

static void add_sighting(const struct sighting *s, void *arg)
{
    const struct join_targets *t = arg;

    if (node_is_consumer(t->node, &s->node.id))
        return;
    for (size_t i = 0; i < s->node.len; i++)
        add_target(&s->node.addrs[i], arg);
}

/* Returns the part of a discovery.static entry after "ID@". */
static const char *skip_id(const char *entry)
{
    const char *at = strchr(entry, '@');

    return at != NULL ? at + 1 : entry;
}

static void add_known_nodes(struct join_targets *t)
{
    const struct node *n = t->node;
    const struct config_texts *entries = &n->config->discovery_static;
    struct addr addrs[ADDRS_PER_NODE];
    const struct peer *peer;

    for (size_t i = 0; i < entries->len; i++)
        if (addr_parse(skip_id(entries->at[i]), &addrs[0], NULL) == ERR_OK)
            add_target(&addrs[0], t);
    peers_each_seen_at(n->peers, add_target, t);
    for (unsigned k = 0; n->discovery != NULL && k < DISCOVERY_KINDS; k++)
        discovery_each(n->discovery, (enum discovery_kind)k, add_sighting, t);
    for (size_t it = 0; (peer = peers_next(n->peers, &it)) != NULL;) {
        size_t len = peer_try_addrs(peer, addrs, ADDRS_PER_NODE);

        if (peer->is_banned || node_is_consumer(n, &peer->id))
            continue;
        for (size_t i = 0; i < len; i++)
            add_target(&addrs[i], t);
    }
}

static void shuffle_targets(struct join_targets *t)
{
    for (size_t i = t->invited; i + 1 < t->len; i++) {
        size_t other = i + (size_t)(rng_u64() % (t->len - i));
        struct addr a = t->at[i];

        t->at[i] = t->at[other];
        t->at[other] = a;
    }
}

static void resolve_next(struct join_targets *t);

static void on_resolved(enum err e, const struct addr *addrs, size_t len,
                        void *arg)
{
    struct join_targets *t = arg;
    const struct join_host *host = &t->names[t->names_done++];

    if (e != ERR_OK)
        log_debug(LOG_NODE, "cannot look up \"%s\": %s", host->name,
                  resolver_text(e));
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        struct addr a = addrs[i];

        addr_set_port(&a, host->port);
        add_target(&a, t);
    }
    if (t->names_done <= t->names_invited)
        t->invited = t->len;
    resolve_next(t);
}

static void resolve_next(struct join_targets *t)
{
    for (; t->names_done < t->names_len; t->names_done++)
        if ((t->hosts != NULL ||
             system_resolver_new(t->node->loop, &t->hosts) == ERR_OK) &&
            system_resolver_look_up(t->hosts, t->names[t->names_done].name,
                                    on_resolved, t) == ERR_OK)
            return;
    add_known_nodes(t);
    shuffle_targets(t);
    t->done(t->arg);
}

/* Discovery reports these entries too, but it resolves names only once a minute, and does not say
 * when it has finished. A founder must have tried them before it creates a cluster. */
static void add_static_name(struct join_targets *t, const char *entry)
{
    const char *host = skip_id(entry), *colon = strchr(host, ':');
    struct join_host name = {0};
    struct addr a;

    if (colon == NULL || addr_parse(host, &a, NULL) == ERR_OK ||
        !join_host_is_valid(host, (size_t)(colon - host)))
        return;
    memcpy(name.name, host, (size_t)(colon - host));
    name.port = (uint16_t)strtoul(colon + 1, NULL, 10);
    t->names[t->names_len++] = name;
}

void join_targets_collect(struct join_targets *t, struct node *n,
                          const struct join_code *code, void (*done)(void *arg),
                          void *arg)
{
    const struct config_texts *entries = &n->config->discovery_static;

    t->node = n;
    t->done = done;
    t->arg = arg;
    t->len = t->names_done = 0;
    for (size_t i = 0; i < code->addrs_len; i++)
        add_target(&code->addrs[i], t);
    t->invited = t->len;
    memcpy(t->names, code->hosts, sizeof code->hosts);
    t->names_len = t->names_invited = code->hosts_len;
    for (size_t i = 0; i < entries->len; i++)
        add_static_name(t, entries->at[i]);
    resolve_next(t);
}

void join_targets_clear(struct join_targets *t)
{
    system_resolver_free(t->hosts);
    t->hosts = NULL;
}
