#include "server/api/watch_status.h"

#include <string.h>

#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/kv.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/channels.h"
#include "server/http/call.h"
#include "server/http/reply.h"
#include "server/http/routes.h"

/* An election or a reconnection takes less, and must not send clients to another node. */
#define GRACE_S 3

enum watch_status watch_status_get(const struct daemon *d)
{
    return (enum watch_status)atomic_load(&d->watch_status);
}

const char *watch_status_code(enum watch_status status)
{
    static const char *const codes[] = {
        [WATCH_CURRENT] = "current",
        [WATCH_NO_MAJORITY] = "no_majority",
        [WATCH_NO_FULL_MEMBER] = "no_full_member",
        [WATCH_KEYS_UNAVAILABLE] = "keys_unavailable",
        [WATCH_SHUTTING_DOWN] = "shutting_down"};

    return codes[status];
}

static enum watch_status observe_status(const struct daemon *d)
{
    struct consensus_info keys;

    consensus_get_info(node_kv_consensus(d->fleet->kv), &keys);
    if (hosts_reaches_no_full_member(d->hosts))
        return WATCH_NO_FULL_MEMBER;
    if (keys.state == CONSENSUS_FAILED)
        return WATCH_KEYS_UNAVAILABLE;
    if (keys.state == CONSENSUS_NONE)
        return node_channels_lacks_majority(d->fleet->channels)
                   ? WATCH_NO_MAJORITY
                   : WATCH_CURRENT;
    return keys.has_leader ? WATCH_CURRENT : WATCH_NO_MAJORITY;
}

void watch_status_tick(struct daemon *d)
{
    enum watch_status status;

    if (d->fleet->channels == NULL ||
        watch_status_get(d) == WATCH_SHUTTING_DOWN)
        return;
    status = observe_status(d);
    d->stale_s = status == WATCH_CURRENT ? 0 : d->stale_s + 1;
    if (status == WATCH_CURRENT || d->stale_s > GRACE_S)
        atomic_store(&d->watch_status, status);
}

void watch_status_stop(struct daemon *d)
{
    atomic_store(&d->watch_status, WATCH_SHUTTING_DOWN);
}

static bool is_watch(const struct call *c)
{
    const char *type = MHD_get_response_header(c->response, "Content-Type");

    /* Such a route forwards the request, and the status is that of its target. */
    if (strcmp(c->route->query, "*") == 0)
        return false;
    return uri_param(&c->uri, "wait") != NULL ||
           (type != NULL && strcmp(type, EVENT_STREAM_TYPE) == 0);
}

void watch_status_add_header(struct call *c)
{
    if (c->response != NULL && c->route != NULL &&
        caller_has_rights(&c->caller) && is_watch(c))
        reply_header(c, WATCH_STATUS_HEADER,
                     watch_status_code(watch_status_get(c->daemon)));
}
