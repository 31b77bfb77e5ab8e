#include <stdio.h>

#include "cli/client/resolve.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

static struct thing tag_thing(const char *method, const char *name)
{
    return (struct thing){
        .method = method, .prefix = "/api/v1/tags/", .name = name};
}

enum err cmd_tag(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct thing t = tag_thing("PUT", opts_arg(o, 0));
    struct what what;
    json_t *body;
    enum err e = ERR_INVALID;

    if (text_is_hash(opts_arg(o, 0)) && !text_is_hash(opts_arg(o, 1)))
        err_set(em, "the name comes first: firn tag %s HASH", opts_arg(o, 1));
    else
        e = what_look(c, opts_arg(o, 1), &what, em);
    if (e == ERR_OK) {
        body = json_pack("{s:s, s:s*}", "hash", what.hash, "format",
                         what.is_collection ? "hash_seq" : NULL);
        e = thing_call(c, &t, body, NULL, em);
        json_decref(body);
    }
    return cli_result(e, em, "tag %s", opts_arg(o, 0));
}

static enum err untag_one(struct cli *c, const struct opts *o, const char *name,
                          struct errmsg *em)
{
    struct thing t = tag_thing("DELETE", name);

    return thing_call(c, &t, NULL, NULL, em);
}

enum err cmd_untag(struct cli *c, const struct opts *o, struct errmsg *em)
{
    return cli_each(c, o, 0, "untag", untag_one);
}

static enum err on_tag(const json_t *tag, void *arg)
{
    const struct cli *c = arg;

    if (c->json)
        return cli_print_json(tag);
    /* On a terminal the hash comes first: all are of one length. */
    if (term_is_tty(stdout) && !c->quiet) {
        term_put(stdout, api_str(tag, "hash"));
        fputs("  ", stdout);
    }
    term_put(stdout, api_str(tag, "name"));
    if (!term_is_tty(stdout) && !c->quiet) {
        putchar('\t');
        term_put(stdout, api_str(tag, "hash"));
    }
    putchar('\n');
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

enum err cmd_tags(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err e;

    e = pages_walk_all(c, "/api/v1/tags", on_tag, c, em);
    return e;
}
