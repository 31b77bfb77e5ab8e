/* firn demo: a temporary cluster on this machine. */
#include <stdlib.h>

#include "cli/cmd/access/owner.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/demo/demo.h"
#include "cli/util/table.h"

static enum err print_urls(const struct demo *d)
{
    json_t *urls = json_array(), *v;
    enum err e;

    for (int i = 0; i < DEMO_NODES; i++)
        json_array_append_new(urls, json_string(d->nodes[i].url));
    v = json_pack("{s:o}", "urls", urls);
    e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
    json_decref(v);
    return e;
}

/* The plain URL needs no login either; the owner's link also permits managing users. */
static enum err print_start(struct demo *d, const struct cli *c,
                            struct errmsg *em)
{
    const char *url = d->nodes[ATLAS].url;
    enum err e = ERR_OK;

    if (c->json)
        e = print_urls(d);
    else if (term_is_tty(stdout))
        e = owner_print_link(&d->nodes[ATLAS].cli, em);
    else
        printf("%s/\n", url);
    fflush(stdout);
    if (e == ERR_OK)
        cli_note(c,
                 "\nThis is the dashboard of atlas, one of nine nodes at two "
                 "sites.\nIt shows a release of webserver in progress. In "
                 "another shell, try:\n\n"
                 "  export FIRN_URL=%s FIRN_DATA_DIR=%s\n"
                 "  firn nodes\n"
                 "  firn topology\n"
                 "  firn images rollout webserver:stable\n"
                 "  firn publish --status nginx\n"
                 "  firn services call hello /\n"
                 "  firn --node birch ls\n\n"
                 "Ctrl-C stops the nodes and deletes their data.",
                 url, d->nodes[ATLAS].data_dir);
    return e;
}

static enum err cmd_demo(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct demo *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL)
        return ERR_NOMEM;
    cli_note(c, "Starting a temporary cluster...");
    e = demo_start(d, em);
    if (e == ERR_OK)
        e = demo_add_samples(d, em);
    if (e == ERR_OK)
        e = print_start(d, c, em);
    if (e == ERR_OK) {
        demo_roll_out(d);
    } else if (interrupt_seen()) {
        err_set(em, "The demo was interrupted.");
        e = ERR_CANCELLED;
    }
    demo_stop(d);
    free(d);
    return e;
}

/* ---- options and help ---- */

const struct cmd demo_commands[] = {
    {.name = "demo",
     .synopsis = "",
     .summary = "try Firn with a temporary cluster",
     .help =
         "Start a cluster of three full members and six consumers at two "
         "sites\n"
         "on this machine, and print the URL of its dashboard. The cluster "
         "has\n"
         "images, files, keys, a configuration with followers and a service.\n"
         "It releases one version of an image after another, slowly enough to\n"
         "watch the hosts send it to each other.\n"
         "\n"
         "Your own account needs no login. Ctrl-C stops the nodes and\n"
         "deletes their data (up to 1 GB in $TMPDIR or /tmp). A node that\n"
         "is already running on this machine is not affected.",
     .is_local = true,
     .exec = cmd_demo},
    {0},
};
