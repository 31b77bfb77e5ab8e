/* firn ls: the cluster's list of files, and the choice among the other kinds of list. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

#define COLUMNS_MAX 7

struct name_listing {
    struct cli *c;
    bool is_table, is_long, is_former;
    struct table_column columns[COLUMNS_MAX];
    struct table table;
    uint64_t items, folders, bytes;
};

/* ---- output ---- */

static void put_age(struct table *t, const char *time)
{
    char age[HUMAN_SIZE] = "?";
    uint64_t ms;

    if (when_parse(time, &ms))
        human_age(sub_or_zero(clock_wall_ms(), ms) / 1000, age);
    table_cell(t, age);
}

static const char *name_writer(const json_t *item)
{
    return api_str(item, *api_str(item, "writer_name") != '\0' ? "writer_name"
                                                               : "writer");
}

static void start_table(struct name_listing *l)
{
    struct table_column *at = l->columns;

    *at++ = (struct table_column){.title = "SIZE", .is_right = true};
    if (l->is_long)
        *at++ = (struct table_column){.title = "MODE"};
    *at++ = (struct table_column){.title = "WRITER"};
    *at++ = (struct table_column){.title = "AGE", .is_right = true};
    if (l->is_former)
        *at++ = (struct table_column){.title = "ENDED", .is_right = true};
    if (l->is_long || l->is_former)
        *at++ = (struct table_column){.title = "HASH"};
    *at++ = (struct table_column){.title = "NAME"};
    table_init(&l->table, l->columns, (size_t)(at - l->columns), true, stdout);
    /* Users copy names and hashes from this table, so none is cut. */
    l->table.width = 0;
}

static void put_row(struct name_listing *l, const json_t *item,
                    const char *name, bool is_folder)
{
    struct table *t = &l->table;
    char size[HUMAN_SIZE], shown[FILE_NAME_SIZE + 1];

    file_format_size(item, size);
    table_cell(t, size);
    if (l->is_long)
        table_cell(t, *api_str(item, "mode") != '\0' ? api_str(item, "mode")
                                                     : "-");
    if (*api_str(item, "writer_name") != '\0')
        table_cell(t, api_str(item, "writer_name"));
    else
        table_cellf(t, "%.10s", api_str(item, "writer"));
    put_age(t, api_str(item, "time"));
    if (l->is_former)
        put_age(t, api_str(item, "ended"));
    /* Restoring a version on a node that lacks it needs the complete hash. */
    if (l->is_long || l->is_former)
        table_cellf(t, "%.*s", l->is_former ? HASH_TEXT_SIZE : FILE_HASH_DIGITS,
                    api_str(item, "hash"));
    snprintf(shown, sizeof shown, "%s%s", name, is_folder ? "/" : "");
    table_cell(t, shown);
}

/* The hash, the size, the kind and the name have the same columns as with --here --long. */
static void print_fields(const struct name_listing *l, const json_t *item,
                         const char *name)
{
    const char *const fields[] = {api_str(item, "time"),
                                  name_writer(item),
                                  api_str(item, "kind"),
                                  api_str(item, "mode"),
                                  name,
                                  api_str(item, "ended")};

    term_put(stdout, api_str(item, "hash"));
    printf("\t%" PRIu64, api_u64(item, "size", 0));
    for (size_t i = 0; i < sizeof fields / sizeof *fields - !l->is_former;
         i++) {
        putchar('\t');
        term_put(stdout, fields[i]);
    }
    putchar('\n');
}

static enum err print_item(const json_t *item, void *arg)
{
    struct name_listing *l = arg;
    bool is_folder = strcmp(api_str(item, "kind"), "folder") == 0;
    char name[FILE_NAME_SIZE];

    l->items++;
    l->folders += is_folder;
    l->bytes += api_u64(item, "size", 0);
    if (l->c->json)
        return cli_print_json(item);
    resolve_item_name(item, name);
    if (l->c->quiet)
        term_line(stdout, api_str(item, "hash"));
    else if (l->is_table)
        put_row(l, item, name, is_folder);
    else
        print_fields(l, item, name);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static enum err print_table(struct name_listing *l)
{
    char count[FILES_COUNT_SIZE], size[HUMAN_SIZE];
    enum err e = table_print(&l->table);

    fflush(stdout);
    files_format_count(l->items, l->folders, count);
    human_size(l->bytes, size);
    if (l->is_former)
        cli_note(l->c,
                 "To restore a version: firn add --name NAME --hash HASH");
    else
        cli_note(l->c, "%s, %s", count, size);
    return e;
}

/* A script that was written for the node's blobs gets the note too. */
static void hint_at_blobs(const struct name_listing *l)
{
    json_auto_t *blobs = api_hint(l->c, "/api/v1/files?here=true&limit=1");

    if (json_array_size(json_object_get(blobs, "items")) > 0)
        cli_note(l->c, "No file is stored by name. `firn ls --here` lists the "
                       "other content of this node.");
    else if (l->is_table)
        cli_note(l->c, "There are no files; `firn add FILE` stores one.");
}

/* ---- requests ---- */

/* `prefix` may be NULL. *has_items is set unless the result is an error. */
static enum err list_names(struct cli *c, const struct opts *o,
                           const char *prefix, bool *has_items,
                           struct errmsg *em)
{
    struct name_listing l = {.c = c,
                             .is_table =
                                 term_is_tty(stdout) && !c->json && !c->quiet,
                             .is_long = opts_has(o, "long"),
                             .is_former = opts_has(o, "former")};
    path_auto_t p = {0};
    enum err e;

    start_table(&l);
    path_start(&p, "/api/v1/files");
    path_query(&p, "prefix", prefix);
    path_query(&p, "former", l.is_former ? "true" : NULL);
    /* Always sent, so that a node without the list refuses the request instead of listing its blobs. */
    path_query(&p, "local", opts_has(o, "local") ? "true" : "false");
    e = pages_walk(c, &p, print_item, &l, em);
    *has_items = l.items > 0;
    if (e == ERR_OK && *has_items && l.is_table)
        e = print_table(&l);
    else if (e == ERR_OK && !*has_items && l.is_former && l.is_table)
        cli_note(c, "No version has ended within the past week.");
    else if (e == ERR_OK && !*has_items && !l.is_former && prefix == NULL &&
             !c->json && !c->quiet)
        hint_at_blobs(&l);
    table_clear(&l.table);
    return e;
}

/* `word` is a folder of the cluster, or else a prefix, or else one of the node's own folders. `name` is
 * `word` without final slashes. */
static enum err list_word(struct cli *c, const struct opts *o, const char *word,
                          const char *name, struct errmsg *em)
{
    const struct resolve_how how = {.is_local = opts_has(o, "local")};
    json_auto_t *item = NULL;
    bool is_deleted, has_items = false;
    enum err e = resolve_find_file(c, name, &how, &item, &is_deleted, em);
    char found[FILE_NAME_SIZE];

    resolve_item_name(item, found);
    if (e == ERR_OK && strcmp(api_str(item, "kind"), "folder") == 0)
        return folder_list_in_cluster(c, found, name, how.is_local, em);
    if (e == ERR_OK && strlen(word) <= FILE_NAME_MAX)
        e = list_names(c, o, word, &has_items, em);
    if (e != ERR_OK || has_items)
        return e;
    if (item != NULL) {
        err_set(em, "\"%s\" is a file, not a folder.", name);
        return ERR_NOT_FOUND;
    }
    if (!is_deleted)
        return folder_list(c, word, em);
    resolve_explain_deleted(name, em);
    return ERR_NOT_FOUND;
}

static enum err check_options(const struct opts *o, bool is_here,
                              struct errmsg *em)
{
    bool is_of_list = opts_has(o, "former") || opts_has(o, "local");

    if (opts_has(o, "why") &&
        (opts_args(o) > 0 || is_here || is_of_list || opts_has(o, "long")))
        err_set(em, "--why takes one file, and no other option of `firn ls`.");
    else if (opts_args(o) > 0 && (opts_has(o, "state") || opts_has(o, "tag")))
        err_set(em, "--state and --tag cannot be combined with a name.");
    else if (is_here && is_of_list)
        err_set(em, "--former and --local apply to the cluster's list, but "
                    "--here, --state and --tag list what this node stores.");
    else
        return ERR_OK;
    return ERR_INVALID;
}

enum err cmd_ls(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *word = opts_args(o) > 0 ? opts_arg(o, 0) : NULL;
    bool is_here =
        opts_has(o, "here") || opts_has(o, "state") || opts_has(o, "tag");
    bool has_items;
    enum err e = check_options(o, is_here, em);
    char *name;

    if (e != ERR_OK)
        return e;
    if (opts_has(o, "why"))
        return why_list(c, opts_value(o, "why"), em);
    if (is_here)
        return word != NULL ? folder_list(c, word, em) : here_list(c, o, em);
    if (word == NULL || *word == '\0')
        return list_names(c, o, NULL, &has_items, em);
    if (opts_has(o, "former"))
        return list_names(c, o, word, &has_items, em);
    if (text_is_hash(word))
        return folder_list(c, word, em);
    name = strndup(word, resolve_name_len(word));
    e = name != NULL ? list_word(c, o, word, name, em) : ERR_NOMEM;
    free(name);
    return e;
}
