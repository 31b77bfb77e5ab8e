/* firn rm. The node decides whether the content is deleted, and this command reports what remains. */
#include <stdio.h>
#include <string.h>

#include "base/shell.h"
#include "cli/client/download.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/util/table.h"

#define NAME_SIZE 256 /* bytes of a file name */
#define ADVICE_SIZE (3 * NAME_SIZE)

/* The search for the folder that contains a file. */
struct folder_search {
    struct cli *c;
    const char *hash;
    unsigned budget; /* entries left to read, so that an error stays quick */
    char folder[256];
};

/* Returns ERR_EXISTS to end the walk at the file. */
static enum err match_entry(const json_t *entry, void *arg)
{
    struct folder_search *s = arg;

    if (strcmp(api_str(entry, "hash"), s->hash) == 0)
        return ERR_EXISTS;
    return --s->budget > 0 ? ERR_OK : ERR_LIMIT;
}

static enum err hint_search_folder(const json_t *folder, void *arg)
{
    const char *name =
        json_string_value(json_array_get(json_object_get(folder, "names"), 0));
    struct folder_search *s = arg;
    enum err e;

    term_clean(name != NULL ? name : api_str(folder, "hash"), s->folder,
               sizeof s->folder);
    e = pages_walk_collection(s->c, api_str(folder, "hash"), match_entry, s,
                              NULL);
    return e == ERR_CONFLICT ? ERR_OK : e; /* skip an incomplete folder */
}

/* The error says that a file is in use, but not which folder uses it. The node reports no folder for
 * a file that is listed by itself. The folders are then searched. */
static void hint_enclosing_folder(struct cli *c, const char *hash,
                                  struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/file"};
    struct folder_search s = {.c = c, .hash = hash, .budget = 20000};
    json_auto_t *file = thing_hint(c, &t);
    const json_t *folder = json_object_get(file, "part_of");

    if (json_is_object(folder))
        term_clean(
            api_str(folder, *api_str(folder, "name") != '\0' ? "name" : "hash"),
            s.folder, sizeof s.folder);
    if (json_is_object(folder) ||
        pages_walk_all(c, "/api/v1/collections", hint_search_folder, &s,
                       NULL) == ERR_EXISTS)
        err_set(em, "The %s is part of \"%s\". Remove that instead.",
                strcmp(api_str(file, "kind"), "folder") == 0 ? "folder"
                                                             : "file",
                s.folder);
}

/* `name` is NULL to delete the blob with all its names. */
static enum err request_removal(struct cli *c, const struct opts *o,
                                const char *hash, const char *name,
                                struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    path_query(&p, "force", opts_has(o, "force") ? "true" : NULL);
    path_query(&p, "name", name);
    return api_call(c, "DELETE", path_text(&p), NULL, NULL, em);
}

/* `*out` is NULL if the node lacks the blob. */
static enum err find_status(struct cli *c, const char *hash, json_t **out,
                            struct errmsg *em)
{
    enum err e = blob_query_status(c, hash, out, em);

    return api_is_absent(c, e, API_ABSENT("blob_not_found"), em) ? ERR_OK : e;
}

static size_t count_names(const json_t *status)
{
    return json_array_size(json_object_get(status, "names"));
}

static void note_names(const struct cli *c, const json_t *status)
{
    for (size_t i = 0; i < count_names(status); i++) {
        const char *name = json_string_value(
            json_array_get(json_object_get(status, "names"), i));
        char clean[NAME_SIZE];

        term_clean(name != NULL ? name : "", clean, sizeof clean);
        cli_note(c, "  %s", clean);
    }
    why_note_name_limit(c, count_names(status));
}

/* Returns NULL if the request fails. */
static json_t *hint_shares(struct cli *c, const char *hash)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/shares");
    path_query(&p, "content", hash);
    return api_hint(c, path_text(&p));
}

/* The name is not a comment after the command, because zsh would run what follows a "#". */
static void describe_share(const json_t *share, const char *removed,
                           char out[static ADVICE_SIZE])
{
    char name[NAME_SIZE], id[FILE_HASH_DIGITS + 1];

    term_clean(api_str(share, "name"), name, sizeof name);
    term_clean(api_str(share, "id"), id, sizeof id);
    snprintf(out, ADVICE_SIZE,
             "A ticket still delivers the content of %s, as the %s \"%s\". To "
             "end that, run:\n  firn shares --revoke %s",
             removed, api_str(share, "kind"), name, id);
}

static void note_shares(struct cli *c, const char *hash)
{
    json_auto_t *response = hint_shares(c, hash);
    const json_t *shares = json_object_get(response, "items");
    char advice[ADVICE_SIZE];

    for (size_t i = 0; i < json_array_size(shares); i++) {
        describe_share(json_array_get(shares, i), "the file", advice);
        cli_note(c, "%s", advice);
    }
}

static bool hint_is_open(struct cli *c)
{
    json_auto_t *access = api_hint(c, "/api/v1/access");

    return strcmp(api_str(access, "peers"), "anyone") == 0;
}

static void warn_about_shares(struct cli *c, const char *hash, const char *name)
{
    json_auto_t *response = hint_shares(c, hash);
    const json_t *shares = json_object_get(response, "items");
    char clean[NAME_SIZE], advice[ADVICE_SIZE];

    term_clean(name, clean, sizeof clean);
    /* An open node needs no shares, so it does not know its tickets. */
    if (json_array_size(shares) == 0 && hint_is_open(c))
        cli_warn("The content of %s stays on this open node, so any ticket "
                 "still delivers it.\n"
                 "`firn ls --why %.10s` shows what keeps it.",
                 clean, hash);
    for (size_t i = 0; i < json_array_size(shares); i++) {
        describe_share(json_array_get(shares, i), clean, advice);
        cli_warn("%s", advice);
    }
}

static void note_remainder(struct cli *c, const char *hash, const char *name,
                           const json_t *status)
{
    char clean[NAME_SIZE];

    term_clean(name, clean, sizeof clean);
    if (count_names(status) > 0)
        cli_note(c,
                 "Removed only the name %s. The content stays on the node as:",
                 clean);
    else
        cli_note(c,
                 "Removed only the name %s. The content is still needed; see "
                 "`firn ls --why %.10s`.",
                 clean, hash);
    note_names(c, status);
    note_shares(c, hash);
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const struct resolved *match, struct errmsg *em)
{
    const char *name = opts_has(o, "name")   ? opts_value(o, "name")
                       : match->is_file_name ? match->name
                                             : NULL;
    json_auto_t *before = NULL, *after = NULL;
    struct errmsg why = {0};
    enum err e = match->has_many_names
                     ? find_status(c, match->hash, &before, em)
                     : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = request_removal(c, o, match->hash, name, em);
    /* Removing the folder would not remove the requested name. */
    if (strcmp(c->problem, "blob_tagged") == 0 && !opts_has(o, "name"))
        hint_enclosing_folder(c, match->hash, em);
    else if (e == ERR_NOT_FOUND && opts_has(o, "name"))
        err_set(em,
                "The node does not have this content under the name \"%s\". "
                "`firn ls --why %.10s` lists its names.",
                name, match->hash);
    if (e != ERR_OK)
        return e;
    if (name != NULL && find_status(c, match->hash, &after, &why) != ERR_OK) {
        cli_note(c,
                 "Removed the name. It is unknown whether the content stays on "
                 "the node: %.*s",
                 (int)strcspn(why.text, "\n"), why.text);
    } else if (after != NULL && opts_has(o, "force") && (c->quiet || c->json)) {
        /* A job that uses --force may be deleting a secret. Other quiet jobs stay silent. */
        warn_about_shares(c, match->hash, name);
    } else if (after != NULL) {
        note_remainder(c, match->hash, name, after);
    } else if (count_names(before) > 1) {
        cli_note(c, "Removed the content with all its names:");
        note_names(c, before);
    }
    return ERR_OK;
}

/* The hash alone would also remove the other names of the chosen version. */
static enum err resolve_argument(struct cli *c, const char *word,
                                 struct resolved *out, struct errmsg *em)
{
    enum err e = resolve_hash(c, word, out, em);

    if (e == ERR_INVALID && out->is_file_name)
        err_append(em, ": `firn rm HASH --name%c%s`",
                   *out->name == '-' ? '=' : ' ', shell_word(out->name).text);
    return e;
}

static enum err cmd_rm(struct cli *c, const struct opts *o, struct errmsg *em)
{
    return resolve_each_with(c, o, 0, "rm", resolve_argument, remove_one);
}

/* ---- options and help ---- */

static const struct opt rm_options[] = {
    {"force", 'f', NULL, OPT_NOTHING,
     "also remove tagged files, and their tags"},
    {"name", 0, "NAME", OPT_NOTHING, "remove only this name of WHAT"},
    {0},
};

const struct cmd remove_commands[] = {
    {.name = "rm",
     .synopsis = "WHAT...",
     .summary = "remove files and folders from the node",
     .help =
         "Remove files and folders from the node. Without --force, the "
         "command\n"
         "refuses content that a tag, a folder, a document or an image needs.\n"
         "\n"
         "A file name removes only that name, and the content stays while\n"
         "anything else needs it. With --force, the last name also removes\n"
         "your tags. To choose among several versions of a name, run\n"
         "`firn rm HASH --name NAME`.\n"
         "\n"
         "A hash or a tag deletes the content itself, with all its names. "
         "With\n"
         "--force, the folders and documents that need it lose it too.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_THINGS,
     .exec = cmd_rm},
    {0},
};
