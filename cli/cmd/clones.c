#include "cli/cmd/clones.h"

#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "crypto/invitation.h"

#define NODE_PATH "/api/v1/node"
#define POLL_MS 200
#define DETECTION_MS 5000
#define RESTART_MS 90000 /* a stop alone may take a minute */

static bool pause_before(uint64_t end_ms)
{
    if (clock_mono_ms() >= end_ms)
        return false;
    (void)poll(NULL, 0, POLL_MS);
    return !interrupt_seen();
}

enum err clones_refuse(struct cli *c, bool is_likely, struct errmsg *em)
{
    uint64_t end_ms = is_likely ? clock_mono_ms() + DETECTION_MS : 0;

    do {
        json_auto_t *node = NULL;
        enum err e = api_call(c, "GET", NODE_PATH, NULL, &node, em);
        const char *at;

        if (e != ERR_OK)
            return e;
        at = json_string_value(
            json_array_get(json_object_get(node, "clones"), 0));
        if (at == NULL)
            continue;
        err_set(em,
                "Another machine, at %s, uses the identity of this node, so "
                "only one of them would get releases.\nOn the copy, run `sudo "
                "firn cluster join --new-identity INVITATION`.",
                at);
        return ERR_CONFLICT;
    } while (pause_before(end_ms));
    return ERR_OK;
}

/* Each attempt needs a new connection, because the owner's token changes with the restart. */
static bool reconnect(struct cli *c, const char *old_id)
{
    struct cli probe = {0};
    json_auto_t *node =
        http_new(http_base(c->http), &probe.http, NULL) == ERR_OK
            ? api_hint(&probe, NODE_PATH)
            : NULL;
    bool is_new = node != NULL && strcmp(api_str(node, "id"), old_id) != 0;

    http_free(is_new ? c->http : probe.http);
    if (is_new) {
        c->http = probe.http;
        cli_note(c, "This node has the new id %.10s.", api_str(node, "id"));
    }
    return is_new;
}

enum err clones_renew_identity(struct cli *c, const char *invitation,
                               struct errmsg *em)
{
    uint64_t end_ms = clock_mono_ms() + RESTART_MS;
    json_auto_t *old = NULL;
    struct join_code code;
    enum err e =
        join_code_parse(invitation, &code, em) == ERR_OK ? ERR_OK : ERR_INVALID;

    explicit_bzero(&code, sizeof code);
    if (e == ERR_OK)
        e = api_call(c, "GET", NODE_PATH, NULL, &old, em);
    if (e == ERR_OK)
        e = api_call(c, "DELETE", "/api/v1/cluster?new_identity=true", NULL,
                     NULL, em);
    if (e != ERR_OK)
        return e;
    while (pause_before(end_ms))
        if (reconnect(c, api_str(old, "id")))
            return ERR_OK;
    err_set(em, "The node has not returned with a new identity. Check its log, "
                "and then run `firn cluster join`.");
    return interrupt_seen() ? ERR_CANCELLED : ERR_TIMEOUT;
}
