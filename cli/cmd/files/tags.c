/* firn tag, tags and untag. */
#include <stdio.h>
#include <string.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/client/resolve.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/files/change.h"
#include "cli/util/table.h"

static struct thing tag_thing(const char *method, const char *name)
{
    return (struct thing){
        .method = method, .prefix = "/api/v1/tags/", .name = name};
}

/* The file of the tag's name gets the mode and the file name of `what`. */
static enum err tag_file(struct cli *c, const char *tag,
                         const struct resolved *what, struct errmsg *em)
{
    struct file_change f = {.hash = what->hash,
                            .kind = what->is_collection ? "folder" : "file",
                            .file_name = what->name,
                            .consent = CONSENT_FORCED};

    if (what->file.has_mode)
        file_change_set_mode(&f, what->file.mode);
    file_change_set_mtime(&f, &what->file.mtime);
    return file_set_tag(c, &f, tag, what->hash, what->is_collection, em);
}

static enum err cmd_tag(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct thing t = tag_thing("PUT", opts_arg(o, 0));
    struct resolved resolved;
    json_t *body;
    enum err e = ERR_INVALID;

    if (text_is_hash(opts_arg(o, 0)) && !text_is_hash(opts_arg(o, 1)))
        err_set(em, "the name comes first: firn tag %s HASH",
                shell_word(opts_arg(o, 1)).text);
    else
        e = resolve_local(c, opts_arg(o, 1), &resolved, em);
    if (e == ERR_OK && resolved.is_file) {
        e = tag_file(c, opts_arg(o, 0), &resolved, em);
    } else if (e == ERR_OK) {
        body = json_pack("{s:s, s:s*}", "hash", resolved.hash, "format",
                         resolved.is_collection ? "hash_seq" : NULL);
        e = thing_call(c, &t, body, NULL, em);
        json_decref(body);
    }
    return cli_result(e, em, "tag %s", opts_arg(o, 0));
}

static enum err untag_one(struct cli *c, const struct opts *o, const char *name,
                          struct errmsg *em)
{
    struct thing t = tag_thing("DELETE", name);
    enum err e = thing_call(c, &t, NULL, NULL, em);
    json_auto_t *file = NULL;
    path_auto_t p = {0};

    if (strcmp(c->problem, "tag_not_found") != 0)
        return e;
    path_file(&p, name);
    path_query(&p, "format", "entry");
    file = api_hint(c, path_text(&p));
    if (strcmp(api_str(file, "name"), name) == 0)
        err_set(em,
                "This node has no such tag, but the cluster has a file of that "
                "name. To delete the file, run `firn rm %s%s`.",
                *name == '-' ? "-- " : "", shell_word(name).text);
    return e;
}

static enum err cmd_untag(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    return cli_each(c, o, 0, "untag", untag_one);
}

static enum err on_tag(const json_t *tag, void *arg)
{
    const struct cli *c = arg;

    if (c->json)
        return cli_print_json(tag);
    /* On a terminal the hash comes first, because its width is fixed. */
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

static enum err cmd_tags(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err e;

    e = pages_walk_all(c, "/api/v1/tags", on_tag, c, em);
    return e;
}

/* ---- options and help ---- */

const struct cmd tags_commands[] = {
    {.name = "tag",
     .synopsis = "NAME WHAT",
     .summary = "give a file or folder a name of your choice",
     .help =
         "Point this node's tag NAME at WHAT. If the tag exists, it is moved.\n"
         "The command also writes the cluster's file NAME, whoever wrote it\n"
         "before.",
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_THINGS,
     .exec = cmd_tag},
    {.name = "tags",
     .synopsis = "",
     .summary = "list the names set with `firn tag`",
     .help = "List all tags. In a pipe, the tab-separated fields are name and\n"
             "hash.",
     .exec = cmd_tags},
    {.name = "untag",
     .synopsis = "NAME...",
     .summary = "remove names set with `firn tag`",
     .help =
         "Remove tags, and the file of each tag's name if this node wrote it\n"
         "with the tag's content. Other files with that content stay.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_TAGS,
     .exec = cmd_untag},
    {0},
};
