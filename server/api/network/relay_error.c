#include "server/api/network/relay_error.h"

#include <string.h>

#include "server/http/reply.h"

static const char *find_after(const char *text, const char *phrase)
{
    const char *at = strstr(text, phrase);

    return at != NULL ? at + strlen(phrase) : NULL;
}

json_t *json_relay_error(const char *dial_error)
{
    /* node_addr_explain_relay() and quic/dial.c write these phrases. */
    const char *refused = find_after(dial_error, "needs the iroh relay ");
    const char *cause = find_after(dial_error, "by iroh relay: ");
    static const char *const harmless[] = {"no answer", "not tried"};

    if (refused != NULL)
        return json_sprintf(
            "The other node is offline or needs the iroh relay %s.", refused);
    if (cause == NULL)
        return NULL;
    for (size_t i = 0; i < sizeof harmless / sizeof *harmless; i++)
        if (strncmp(cause, harmless[i], strlen(harmless[i])) == 0)
            return NULL;
    return json_sprintf(
        "No direct address responds, and the iroh relay has failed: %.*s.",
        (int)strcspn(cause, ";"), cause);
}

void reply_dial_err(struct call *c, enum err e, const struct errmsg *em)
{
    bool is_unreached = e == ERR_TIMEOUT || e == ERR_UNREACHABLE;
    json_t *why = is_unreached ? json_relay_error(em->text) : NULL;

    if (why == NULL)
        reply_err(c, e, SUBJECT_PEER, em);
    else
        reply_problem_with(
            c,
            e == ERR_TIMEOUT ? PROBLEM_PEER_TIMEOUT : PROBLEM_PEER_UNREACHABLE,
            json_pack("{s:o}", "relay_error", why), "%s", em->text);
}
