/* The bottleneck of a transfer as JSON. The node supplies the words, so that all clients
 * agree and can show kinds that they do not know. Clients add the figures, in their own
 * units. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "blobs/send_status.h"
#include "quic/forbidden.h"
#include "server/api/network/transfers.h"
#include "server/http/json.h"
#include "transfers/transfer_import.h"

#define LABEL_SIZE sizeof(((struct bottleneck_node *)0)->name)

static const char *const download_limits[LIMIT_SCOPES] = {
    [LIMIT_OF_NODE] = "this node's download limit",
    [LIMIT_OF_SCHEDULE] = "this node's schedule",
    [LIMIT_OF_SLOW_MODE] = "slow mode",
    [LIMIT_OF_PEER] = "this node's download limit for each peer",
    [LIMIT_OF_PRIORITY] = "the download limit of its priority",
    [LIMIT_OF_TRANSFER] = "this transfer's speed limit",
};

static const char *const upload_limits[LIMIT_SCOPES] = {
    [LIMIT_OF_NODE] = "upload limit",
    [LIMIT_OF_SCHEDULE] = "schedule",
    [LIMIT_OF_SLOW_MODE] = "slow mode",
    [LIMIT_OF_PEER] = "upload limit for each peer",
    [LIMIT_OF_PRIORITY] = "upload limit for normal priority",
    [LIMIT_OF_TRANSFER] = "upload limit",
};

static void label_node(const struct bottleneck_node *n,
                       char out[static LABEL_SIZE])
{
    if (n->name[0] != '\0')
        memcpy(out, n->name, LABEL_SIZE);
    else if (n->is_known)
        node_id_short(&n->id, out);
    else
        snprintf(out, LABEL_SIZE, "another node");
}

static bool has_forbidden_source(const struct transfer_info *t)
{
    for (size_t i = 0; i < t->sources_len; i++)
        if (strstr(t->sources[i].error, FORBIDDEN_REASON) != NULL)
            return true;
    return false;
}

static json_t *json_summary(const struct transfer_info *t)
{
    const struct bottleneck *b = &t->bottleneck;
    char peer[LABEL_SIZE], relay[LABEL_SIZE];

    label_node(&b->peer, peer);
    label_node(&b->relay, relay);
    switch (b->kind) {
    case BOTTLENECK_DOWNLOAD_LIMIT:
        return json_sprintf("limited by %s", download_limits[b->limit.scope]);
    case BOTTLENECK_UPLOAD_LIMIT:
        return json_sprintf("limited by %s's %s", peer,
                            upload_limits[b->limit.scope]);
    case BOTTLENECK_LINK:
        return json_sprintf("limited by the link to %s", peer);
    case BOTTLENECK_RELAY:
        return json_sprintf("limited by the relay through %s to %s", relay,
                            peer);
    case BOTTLENECK_DISK:
        return json_string("limited by this node's disk");
    case BOTTLENECK_PEER_DISK:
        return json_sprintf("limited by %s's disk", peer);
    case BOTTLENECK_QUEUE:
        return json_string("waiting in the queue");
    case BOTTLENECK_PEER_QUEUE:
        return json_sprintf("waiting for %s, which is busy with other uploads",
                            peer);
    case BOTTLENECK_ORIGIN:
        return json_string("limited by the web server or the link to it");
    default:
        if (has_forbidden_source(t))
            return json_string(
                "waiting for a source on a network that p2p.networks allows");
        return json_string(t->import != NULL &&
                                   t->import->phase != IMPORT_FETCHING
                               ? "waiting for the web server to respond"
                               : "waiting for a node that has the data");
    }
}

static json_t *json_node(const struct bottleneck_node *n)
{
    if (!n->is_known)
        return json_null();
    return json_pack("{s:o, s:o}", "id", json_node_id(&n->id), "name",
                     json_text(n->name));
}

static json_t *json_limit(const struct limit_binding *l)
{
    if (l->bytes_per_s == 0)
        return json_null();
    return json_pack("{s:s, s:o}", "scope", limit_scope_name(l->scope),
                     "bytes_per_s", json_u64(l->bytes_per_s));
}

static json_t *json_link(const struct bottleneck *b)
{
    if (b->kind != BOTTLENECK_LINK && b->kind != BOTTLENECK_RELAY)
        return json_null();
    return json_pack("{s:f, s:f}", "rtt_ms",
                     (double)b->rtt_ns / CLOCK_NS_PER_MS, "loss",
                     (double)b->loss_ppm / SEND_STATUS_PPM);
}

json_t *json_bottleneck(const struct transfer_info *t)
{
    const struct bottleneck *b = &t->bottleneck;

    if (b->kind == BOTTLENECK_NONE)
        return json_null();
    return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "kind",
                     bottleneck_kind_name(b->kind), "summary", json_summary(t),
                     "peer", json_node(&b->peer), "other_sources",
                     json_u64(b->other_sources), "relay", json_node(&b->relay),
                     "limit", json_limit(&b->limit), "link", json_link(b));
}
