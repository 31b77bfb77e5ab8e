/* firn rm. A name deletes the cluster's file, and a hash deletes this node's content. The node decides
 * what remains, and this command reports it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/download.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/change.h"
#include "cli/cmd/files/files.h"
#include "cli/util/table.h"

#define NAME_SIZE 256 /* bytes of a file name */
#define ADVICE_SIZE (3 * NAME_SIZE)

/* ---- blobs ---- */

/* The search for the folder that contains a file. */
struct folder_search {
    struct cli *c;
    const char *hash;
    unsigned budget; /* entries left to read, so that an error stays quick */
    char folder[256];
    char folder_hash[FILE_HASH_DIGITS + 1];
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
    term_clean(api_str(folder, "hash"), s->folder_hash, sizeof s->folder_hash);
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

    term_clean(api_str(folder, "hash"), s.folder_hash, sizeof s.folder_hash);
    if (json_is_object(folder))
        term_clean(
            api_str(folder, *api_str(folder, "name") != '\0' ? "name" : "hash"),
            s.folder, sizeof s.folder);
    if (json_is_object(folder) ||
        pages_walk_all(c, "/api/v1/collections", hint_search_folder, &s,
                       NULL) == ERR_EXISTS)
        err_set(em,
                "The %s is part of \"%s\". Remove that instead.\n"
                "Its name may mean another version, so use `firn rm %s`.",
                strcmp(api_str(file, "kind"), "folder") == 0 ? "folder"
                                                             : "file",
                s.folder, s.folder_hash);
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

static void warn_about_shares(struct cli *c, const char *hash, const char *name)
{
    json_auto_t *response = hint_shares(c, hash);
    const json_t *shares = json_object_get(response, "items");
    char clean[NAME_SIZE], advice[ADVICE_SIZE];

    term_clean(name, clean, sizeof clean);
    /* An open node needs no shares, so it does not know its tickets. */
    if (json_array_size(shares) == 0 && shares_hint_is_open(c))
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

static enum err remove_blob(struct cli *c, const struct opts *o,
                            const struct resolved *match, struct errmsg *em)
{
    const char *name = match->is_file_name ? match->name : NULL;
    json_auto_t *before = NULL, *after = NULL;
    struct errmsg why = {0};
    enum err e = match->has_many_names
                     ? find_status(c, match->hash, &before, em)
                     : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = request_removal(c, o, match->hash, name, em);
    if (strcmp(c->problem, "blob_tagged") == 0)
        hint_enclosing_folder(c, match->hash, em);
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

/* ---- files ---- */

/* A ticket of another name, or of a folder, may still deliver the content. */
static void report_tickets(struct cli *c, const struct opts *o,
                           const char *name, const char *hash)
{
    if (c->quiet || c->json) {
        if (opts_has(o, "force"))
            warn_about_shares(c, hash, name);
        return;
    }
    note_shares(c, hash);
    if (shares_hint_is_open(c))
        cli_note(c,
                 "This node is open to all nodes, so any ticket delivers the "
                 "content while it is cached.\n"
                 "`firn rm %.*s` deletes the content.",
                 FILE_HASH_DIGITS, hash);
}

/* An upload to /blobs, or one from before the upgrade, keeps its space after the file is deleted. */
static void note_kept_blob(const struct cli *c, const char *hash)
{
    const struct thing t = {.method = "GET",
                            .prefix = "/api/v1/blobs/",
                            .name = hash,
                            .suffix = "/holds"};
    json_auto_t *response = c->quiet || c->json ? NULL : thing_hint(c, &t);
    const json_t *hold;
    char command[32];
    size_t i;

    snprintf(command, sizeof command, "firn rm %.10s", hash);
    json_array_foreach(json_object_get(response, "holds"), i, hold)
    {
        if (strcmp(api_str(hold, "kind"), "cache") != 0 &&
            strcmp(api_str(hold, "release"), command) == 0)
            cli_note(c,
                     "This node also keeps the content as a blob. To free its "
                     "space, run `%s`.",
                     command);
    }
}

/* A consumer cannot delete the cluster's file, but it may have a blob of that name. */
static enum err remove_on_consumer(struct cli *c, const struct opts *o,
                                   const char *name, struct errmsg *em)
{
    struct errmsg why = {0};
    struct resolved blob;
    enum err e = resolve_on_node(c, name, &blob, &why);

    if (e == ERR_NOT_FOUND)
        return ERR_REFUSED;
    *em = why;
    if (e == ERR_OK)
        e = remove_blob(c, o, &blob, em);
    if (e == ERR_OK)
        cli_note(c, "This node is a consumer, so the cluster's file of that "
                    "name stays.");
    return e;
}

static enum err remove_file(struct cli *c, const struct opts *o,
                            const char *word, size_t name_len,
                            struct errmsg *em)
{
    char name[FILE_NAME_SIZE];
    struct file_change f = file_change_make(o, name);
    json_auto_t *old = NULL;
    enum err e;

    snprintf(name, sizeof name, "%.*s", (int)name_len, word);
    e = file_delete(c, &f, &old, em);
    if (file_is_consumer_refusal(c))
        return remove_on_consumer(c, o, name, em);
    if (e == ERR_OK) {
        file_note_deletion(c, old);
        note_kept_blob(c, api_str(old, "hash"));
        report_tickets(c, o, name, api_str(old, "hash"));
    }
    return e;
}

/* ---- the command ---- */

/* A consumer's blobs do not belong to the cluster's names. On a full member, repeating the command must
 * not delete the content that its undo needs. `em` has the message for the deleted name. */
static enum err resolve_deleted(struct cli *c, const char *word,
                                struct resolved *out, struct errmsg *em)
{
    struct file_change f = {.name = out->name, .consent = CONSENT_FORCED};
    struct errmsg why = {0};
    bool is_consumer = false;
    enum err e = resolve_on_node(c, word, out, &why);

    if (e == ERR_NOT_FOUND || (e == ERR_OK && !out->is_file_name))
        return ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = file_check(c, &f, 0, &is_consumer, &why);
    if (e != ERR_OK || is_consumer) {
        *em = why;
        return e;
    }
    err_append(em,
               "\nThis node still has a blob of that name, which `firn rm "
               "%.*s` deletes.",
               FILE_HASH_DIGITS, out->hash);
    return ERR_NOT_FOUND;
}

static enum err resolve_argument(struct cli *c, const char *word,
                                 struct resolved *out, struct errmsg *em)
{
    const struct resolve_how how = {.accepts_own_list = true,
                                    .accepts_path = true};
    enum err e;

    if (text_is_hash(word))
        return resolve_hash(c, word, out, em);
    e = resolve_word(c, word, &how, out, em);
    if (out->is_deleted)
        return resolve_deleted(c, word, out, em);
    if (out->is_unknown)
        (void)resolve_hint_similar(c, word, &how, em);
    if (e != ERR_OK || !out->is_file ||
        out->file.name_len >= resolve_name_len(word))
        return e;
    err_set(em,
            "This path is part of the folder \"%.*s\". Remove that folder, or "
            "add it again without the path.",
            (int)out->file.name_len, word);
    return ERR_CONFLICT;
}

struct removal_target {
    struct resolved match;
    bool is_found;
};

/* An unknown argument is reported and skipped. After any other error, nothing is removed. */
static enum err resolve_arguments(struct cli *c, const struct opts *o,
                                  struct removal_target *all)
{
    enum err result = ERR_OK;

    for (size_t i = 0; i < opts_args(o); i++) {
        struct errmsg em = {0};
        enum err e = resolve_argument(c, opts_arg(o, i), &all[i].match, &em);

        all[i].is_found = e == ERR_OK;
        if (e == ERR_OK)
            continue;
        cli_complain_about("rm", opts_arg(o, i), e, &em);
        if (result == ERR_OK || e != ERR_NOT_FOUND)
            result = e;
        if (e != ERR_NOT_FOUND && e != ERR_INVALID)
            break;
    }
    return result;
}

static enum err cmd_rm(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct removal_target *all = calloc(opts_args(o), sizeof *all);
    enum err first = all != NULL ? resolve_arguments(c, o, all) : ERR_NOMEM;
    bool continues = first == ERR_OK || first == ERR_NOT_FOUND;

    for (size_t i = 0; continues && i < opts_args(o); i++) {
        const struct resolved *match = &all[i].match;
        struct errmsg why = {0};
        enum err e;

        if (!all[i].is_found)
            continue;
        e = match->is_file
                ? remove_file(c, o, opts_arg(o, i), match->file.name_len, &why)
                : remove_blob(c, o, match, &why);
        if (e != ERR_OK)
            cli_complain_about("rm", opts_arg(o, i), e, &why);
        first = first != ERR_OK ? first : e;
        continues = e != ERR_UNREACHABLE && !interrupt_seen();
    }
    free(all);
    return first;
}

/* ---- options and help ---- */

static const struct opt rm_options[] = {
    {"force", 'f', NULL, OPT_NOTHING,
     "do not ask; with a hash, ignore what needs it"},
    {0},
};

const struct cmd remove_commands[] = {
    {.name = "rm",
     .synopsis = "WHAT...",
     .summary = "delete files and folders",
     .help =
         "A name deletes that file or folder in the whole cluster, and "
         "revokes\n"
         "its shares. If another member wrote it, the command asks first, and\n"
         "without a terminal it needs --force. The content becomes cache, and\n"
         "the command prints how to undo the deletion.\n"
         "\n"
         "A hash deletes the content itself from this node, with all its "
         "names.\n"
         "The command refuses content that a tag, a folder, a document or an\n"
         "image needs. With --force, the tags are removed, and the folders "
         "and\n"
         "documents lose the content.\n"
         "\n"
         "A name that the cluster has never had removes this node's download\n"
         "of that name, or the content of its tag.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_THINGS,
     .exec = cmd_rm},
    {0},
};
