#include "cli/cmd/home_relay.h"

#include <stdlib.h>
#include <string.h>

#include "cli/client/api.h"
#include "crypto/invitation.h"
#include "crypto/ticket.h"
#include "documents/ticket.h"

static bool doc_ticket_has_relay(const char *text)
{
    struct doc_ticket *t = malloc(sizeof *t);
    bool has_relay = false;

    if (t != NULL && doc_ticket_parse(text, t, NULL) == ERR_OK) {
        has_relay = t->len > 0 && *t->nodes[0].relay != '\0';
        doc_ticket_wipe(t);
    }
    free(t);
    return has_relay;
}

static bool invitation_has_relay(const char *text)
{
    struct join_code code;
    bool has_relay =
        join_code_parse(text, &code, NULL) == ERR_OK && *code.relay != '\0';

    explicit_bzero(&code, sizeof code);
    return has_relay;
}

static bool names_relay(const char *text)
{
    struct ticket t;

    if (ticket_parse(text, TICKET_BLOB, &t, NULL) == ERR_OK)
        return *t.node.relay != '\0';
    return invitation_has_relay(text) || doc_ticket_has_relay(text);
}

void home_relay_warn(struct cli *c, const char *ticket)
{
    json_auto_t *v = NULL;
    const json_t *finding;
    size_t i;

    if (c->quiet || c->json || !names_relay(ticket))
        return;
    v = api_hint(c, "/api/v1/findings");
    json_array_foreach(json_object_get(v, "items"), i, finding)
    {
        if (strcmp(api_str(finding, "code"), "iroh_relay_failed") == 0)
            cli_note(c, "Warning: %s\n%s", api_str(finding, "text"),
                     api_str(finding, "cli_remedy"));
    }
}
