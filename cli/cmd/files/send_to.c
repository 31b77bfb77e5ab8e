/* firn send --to: other members download what this node has just stored. The requests are forwarded
 * by the node, as with --node. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "cli/client/doubt.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/transfers.h"
#include "cli/util/opts.h"

/* A client whose requests go to `node`. The caller frees out->http, also after an error. */
static enum err connect_to(const struct cli *c, const char *node,
                           struct cli *out, struct errmsg *em)
{
    enum err e;

    *out = (struct cli){.json = c->json, .quiet = c->quiet};
    e = http_new_worker(c->http, &out->http, em);
    return e == ERR_OK ? http_choose_node(out->http, node) : e;
}

static enum err check_node(struct cli *c, const char *node, struct errmsg *em)
{
    struct cli there;
    enum err e = connect_to(c, node, &there, em);

    if (e == ERR_OK)
        e = api_call(&there, "GET", "/api/v1/transfers?limit=1", NULL, NULL,
                     em);
    if (strcmp(there.problem, "node_not_found") == 0)
        err_set(em, "No node \"%s\" in this cluster. See `firn nodes`.", node);
    if (strcmp(there.problem, "peer_is_self") == 0)
        err_set(em, "%s is this node. Omit --to, or name another member.",
                node);
    if (strcmp(there.problem, "node_unreachable") == 0)
        err_set(em,
                "%s is not responding, so nothing was sent. See `firn nodes`.",
                node);
    http_free(there.http);
    return e;
}

enum err send_to_check(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *node;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && (node = opts_nth(o, "to", i)) != NULL;
         i++)
        e = check_node(c, node, em);
    return e;
}

struct delivery {
    const char *node;
    struct cli there;
    json_t *transfer; /* the latest state */
    enum err e;
    struct errmsg em;
};

static enum err await_delivery(struct delivery *d, const json_t *sent)
{
    struct transfer_view t;
    struct follow what = {.id = t.id,
                          .label = d->node,
                          .expected = api_u64(sent, "allocated_bytes", 0)};
    json_t *last = NULL;

    transfer_read(d->transfer, &t);
    if (!transfer_is_over(&t)) {
        enum err e = follow_transfer(&d->there, &what, &last, &d->em);

        if (e == ERR_CANCELLED && interrupt_seen())
            err_set(&d->em,
                    "%s continues to download. To stop it, run `firn --node %s "
                    "cancel %s`.",
                    d->node, shell_word(d->node).text, t.id);
        if (e != ERR_OK)
            return e;
        json_decref(d->transfer);
        d->transfer = last;
        transfer_read(last, &t);
    }
    return transfer_result(&d->there, &t, &d->em);
}

static void report_delivery(const struct cli *c, struct delivery *d,
                            const json_t *sent)
{
    char size[HUMAN_SIZE];

    human_size(api_u64(sent, "bytes", 0), size);
    if (d->e != ERR_OK)
        cli_complain_about("send to", d->node, d->e, &d->em);
    else
        cli_note(c, "Sent %s (%s) to %s.", api_str(sent, "name"), size,
                 d->node);
}

enum err send_to_nodes(struct cli *c, const struct opts *o, const json_t *sent,
                       const char *ticket)
{
    json_auto_t *request =
        json_pack("{s:s, s:s, s:s*}", "ticket", ticket, "keep", "collection",
                  "tag", opts_value(o, "tag"));
    struct delivery *all;
    size_t len = 1;
    enum err first = ERR_OK;

    while (opts_nth(o, "to", len) != NULL)
        len++;
    all = request != NULL ? calloc(len, sizeof *all) : NULL;
    /* All nodes start before the first is awaited, so that they fetch from each other. */
    for (size_t i = 0; all != NULL && i < len; i++) {
        struct delivery *d = &all[i];

        d->node = opts_nth(o, "to", i);
        d->e = connect_to(c, d->node, &d->there, &d->em);
        if (d->e == ERR_OK)
            d->e = api_call(&d->there, "POST", "/api/v1/transfers", request,
                            &d->transfer, &d->em);
    }
    for (size_t i = 0; all != NULL && i < len; i++) {
        struct delivery *d = &all[i];

        if (d->e == ERR_OK)
            d->e = await_delivery(d, sent);
        report_delivery(c, d, sent);
        first = first != ERR_OK ? first : d->e;
        json_decref(d->transfer);
        if (d->there.http != NULL)
            doubt_merge(http_doubt(c->http), http_doubt(d->there.http));
        http_free(d->there.http);
    }
    if (all == NULL) {
        first = ERR_NOMEM;
        cli_complain(first, &(struct errmsg){0});
    }
    free(all);
    return first;
}
