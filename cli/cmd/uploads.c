/* firn uploads: the unfinished resumable uploads of blobs and images. */
#include <stdio.h>
#include <string.h>

#include "cli/cmd/cmd.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

#define BLOB_UPLOADS "/api/v1/uploads"
#define IMAGE_UPLOADS "/api/v1/image-uploads"

/* The two endpoints have different scopes, and a login may have only one of them. */
static bool is_forbidden(const struct cli *c)
{
    return strcmp(c->problem, "scope_missing") == 0;
}

static enum err append_uploads(struct cli *c, const char *path, json_t *items,
                               struct errmsg *em)
{
    json_auto_t *list = NULL;
    enum err e = api_call(c, "GET", path, NULL, &list, em);

    json_array_extend(items, json_object_get(list, "items"));
    return e;
}

static enum err read_uploads(struct cli *c, json_t *items, struct errmsg *em)
{
    enum err first = append_uploads(c, BLOB_UPLOADS, items, em), e;

    if (first != ERR_OK && !is_forbidden(c))
        return first;
    *em = (struct errmsg){0};
    e = append_uploads(c, IMAGE_UPLOADS, items, em);
    return first == ERR_OK && is_forbidden(c) ? ERR_OK : e;
}

/* The value of a parameter, which stays encoded as in a URL. `*len` is 0 if it is absent. */
static const char *find_parameter(const char *query, const char *prefix,
                                  int *len)
{
    while (*query != '\0' && strncmp(query, prefix, strlen(prefix)) != 0) {
        query += strcspn(query, "&");
        query += *query == '&';
    }
    if (*query != '\0')
        query += strlen(prefix);
    *len = (int)strcspn(query, "&");
    return query;
}

static void put_name(struct table *t, const char *query)
{
    int len, version_len;
    const char *name = find_parameter(query, "image=", &len);
    const char *version = find_parameter(query, "version=", &version_len);

    if (len > 0) {
        table_cellf(t, "%.*s:%.*s", len, name, version_len, version);
        return;
    }
    name = find_parameter(query, "name=", &len);
    table_cellf(t, "%.*s", len, name);
}

static void put_bytes(struct table *t, uint64_t bytes)
{
    char text[HUMAN_SIZE];

    if (term_is_tty(stdout))
        human_size(bytes, text);
    else
        snprintf(text, sizeof text, "%ju", (uintmax_t)bytes);
    table_cell(t, text);
}

static enum err print_uploads(const struct cli *c, const json_t *items)
{
    static const struct table_column columns[] = {{"ID"},
                                                  {"RECEIVED", true},
                                                  {"SIZE", true},
                                                  {"EXPIRES", .spare = 2},
                                                  {"CREATOR", .spare = 1},
                                                  {"NAME"}};
    const json_t *upload;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, columns, c->quiet ? 1 : 6, !c->quiet && term_is_tty(stdout),
               stdout);
    json_array_foreach(items, i, upload)
    {
        table_cell(&t, api_str(upload, "id"));
        if (c->quiet)
            continue;
        put_bytes(&t, api_u64(upload, "offset", 0));
        put_bytes(&t, api_u64(upload, "size", 0));
        table_cell(&t, api_str(upload, "expires"));
        table_cell(&t, api_str(upload, "creator"));
        put_name(&t, api_str(upload, "query"));
    }
    return table_print(&t);
}

static enum err cmd_uploads_ls(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    json_auto_t *items = json_array();
    enum err e = read_uploads(c, items, em);

    if (e == ERR_OK)
        e = c->json ? cli_print_items(items) : print_uploads(c, items);
    return e;
}

static enum err remove_upload(struct cli *c, const struct opts *o,
                              const char *id, struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = BLOB_UPLOADS "/", .name = id};
    enum err first = thing_call(c, &t, NULL, NULL, em), e;

    if (first != ERR_NOT_FOUND && !is_forbidden(c))
        return first;
    *em = (struct errmsg){0};
    t.prefix = IMAGE_UPLOADS "/";
    e = thing_call(c, &t, NULL, NULL, em);
    if (e != ERR_NOT_FOUND && !(first == ERR_NOT_FOUND && is_forbidden(c)))
        return e;
    err_set(em, "this login has no such upload; see `firn uploads ls`");
    return ERR_NOT_FOUND;
}

static enum err cmd_uploads_rm(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    return cli_each(c, o, 0, "uploads rm", remove_upload);
}

/* ---- options and help ---- */

static const struct cmd uploads_subcommands[] = {
    {.name = "uploads ls",
     .synopsis = "",
     .summary = "list unfinished uploads",
     .help =
         "List the unfinished uploads with their id, received bytes, size,\n"
         "expiry, creator and name. An administrator sees the uploads of all\n"
         "logins.",
     .exec = cmd_uploads_ls},
    {.name = "uploads rm",
     .synopsis = "ID...",
     .summary = "delete unfinished uploads",
     .help = "Delete unfinished uploads, and free their space.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_uploads_rm},
    {0},
};

const struct cmd uploads_commands[] = {
    {.name = "uploads",
     .synopsis = "COMMAND",
     .summary = "list and delete unfinished uploads",
     .help =
         "The node keeps the received part of an interrupted upload, so that\n"
         "the upload can be resumed. That part counts towards store.quota "
         "until\n"
         "the upload is finished, is deleted or expires.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = uploads_subcommands},
    {0},
};
