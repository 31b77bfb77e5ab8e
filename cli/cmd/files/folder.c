/* firn ls FOLDER: one level of a stored folder. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/util/table.h"
#include "formats/manifest.h"

struct level {
    struct cli *c;
    const char *hash;
    bool is_table;
    uint64_t items, files, bytes;
    bool is_sized;
};

/* ---- output ---- */

static void print_target(const json_t *link)
{
    const char *base64 = api_str(link, "target_b64");
    char bytes[BASE64_SIZE(MANIFEST_PATH_MAX)] = "";
    size_t len = strlen(base64);

    if (len > 0 && len < sizeof bytes &&
        base64_parse(base64, len, (uint8_t *)bytes, &len) == ERR_OK) {
        bytes[len] = '\0';
        term_put(stdout, bytes);
    } else {
        term_put(stdout, api_str(link, "target"));
    }
}

static void print_row(const json_t *entry)
{
    const char *kind = api_str(entry, "kind");
    uint64_t files = api_u64(entry, "files", 0);
    char size[HUMAN_SIZE] = "";

    if (strcmp(kind, "link") != 0)
        file_format_size(entry, size);
    printf("%8s  ", size);
    term_put(stdout, api_str(entry, "name"));
    if (strcmp(kind, "folder") == 0)
        printf("/ (%" PRIu64 " file%s)", files, files == 1 ? "" : "s");
    if (strcmp(kind, "link") == 0) {
        fputs(" -> ", stdout);
        print_target(entry);
    }
    puts(json_is_false(json_object_get(entry, "held")) ? "  (incomplete)" : "");
}

static void print_fields(const json_t *entry)
{
    uint64_t size = api_u64(entry, "size", FILE_SIZE_UNKNOWN);

    term_put(stdout, api_str(entry, "kind"));
    putchar('\t');
    if (size != FILE_SIZE_UNKNOWN)
        printf("%" PRIu64, size);
    printf("\t%" PRIu64 "\t", api_u64(entry, "files", 0));
    term_put(stdout, api_str(entry, "hash"));
    putchar('\t');
    term_line(stdout, api_str(entry, "name"));
}

static enum err print_entry(const json_t *entry, void *arg)
{
    struct level *l = arg;

    if (l->items++ == 0 && l->is_table)
        puts("    SIZE  NAME");
    l->files += api_u64(entry, "files", 0);
    l->bytes += api_u64(entry, "size", 0);
    l->is_sized &= json_is_integer(json_object_get(entry, "size"));
    if (l->c->json)
        return cli_print_json(entry);
    if (l->c->quiet)
        term_line(stdout, api_str(entry, "name"));
    else if (l->is_table)
        print_row(entry);
    else
        print_fields(entry);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void print_sum(const struct level *l)
{
    char size[HUMAN_SIZE];

    fflush(stdout);
    human_size(l->bytes, size);
    if (l->items == 0)
        cli_note(l->c, "The folder is empty.");
    else
        cli_note(l->c, "%" PRIu64 " file%s, %s%s", l->files,
                 l->files == 1 ? "" : "s", l->is_sized ? "" : "at least ",
                 size);
}

/* ---- requests ---- */

/* A query is text, so other bytes need base64. */
static void add_folder_param(struct path *p, const char *root,
                             const char *below)
{
    char path[MANIFEST_PATH_MAX + 2], base64[BASE64_SIZE(sizeof path)];

    snprintf(path, sizeof path, "%s%s%s", root,
             *root != '\0' && *below != '\0' ? "/" : "", below);
    if (utf8_is_text(path, strlen(path))) {
        path_query(p, "path", path);
        return;
    }
    base64_format(path, strlen(path), base64);
    path_query(p, "path_b64", base64);
}

/* `below` is relative to the top-level folder `root`. If that is NULL, it is relative to the folder
 * that contains all entries, if there is one. */
static enum err list_level(struct level *l, const char *root, const char *below,
                           struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = l->hash,
                      .suffix = "/entries?limit=1"};
    json_auto_t *top = NULL;
    path_auto_t p = {0};
    enum err e = ERR_OK;

    if (root == NULL && *below != '\0') {
        e = thing_call(l->c, &t, NULL, &top, em);
        root = api_str(top, "root");
    }
    path_start(&p, t.prefix);
    path_segment(&p, l->hash);
    path_fixed(&p, "/entries");
    if (root != NULL)
        add_folder_param(&p, root, below);
    if (e == ERR_OK)
        e = pages_walk(l->c, &p, print_entry, l, em);
    return e;
}

/* A file that was added alone is its own listing, as with ls(1). */
static enum err list_file(struct level *l, const char *name, struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = l->hash,
                      .suffix = "/status"};
    json_auto_t *blob = NULL, *entry = NULL;
    enum err e = thing_call(l->c, &t, NULL, &blob, em);

    if (e != ERR_OK)
        return e;
    entry = json_pack("{s:s, s:s, s:O?, s:i, s:b, s:s}", "name", name, "kind",
                      "file", "size", json_object_get(blob, "size"), "files", 1,
                      "held", strcmp(api_str(blob, "state"), "complete") == 0,
                      "hash", l->hash);
    e = entry != NULL ? print_entry(entry, l) : ERR_NOMEM;
    return e;
}

/* A tag may contain slashes, so the longest beginning of `word` that names something is used.
 * `word` is cut there, and `*below` is the rest. */
static enum err find_folder(struct cli *c, char *word, struct resolved *out,
                            const char **below, struct errmsg *em)
{
    char *cut = NULL;

    for (;;) {
        enum err e = strlen(word) > MANIFEST_PART_MAX || *word == '\0' ||
                             !utf8_is_text(word, strlen(word))
                         ? ERR_NOT_FOUND
                         : resolve_on_node(c, word, out, em);
        char *slash = strrchr(word, '/');

        *below = cut != NULL ? cut + 1 : "";
        if (e != ERR_NOT_FOUND || slash == NULL)
            return e;
        if (cut != NULL)
            *cut = '/';
        cut = slash;
        *cut = '\0';
        err_set(em, "%s", "");
    }
}

/* ERR_NOT_FOUND: the folder `hash` has no top-level folder `name`, or is incomplete. */
static enum err check_inner_folder(struct cli *c, const char *hash,
                                   const char *name, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    path_fixed(&p, "/entries");
    path_query(&p, "path", name);
    e = api_call(c, "GET", path_text(&p), NULL, NULL, em);
    return api_is_absent(c, e, API_ABSENT("blob_partial", "invalid_request"),
                         em)
               ? ERR_NOT_FOUND
               : e;
}

/* `firn ls --here` also shows names that do not resolve: those that the node derives from the entries, and
 * the folders in "disk.qcow2, photos" if that was downloaded, or stored by an older version. The
 * newest match is used. `*is_inside` is set if `name` is a folder inside the match. */
static enum err search_folder(struct cli *c, const char *name,
                              struct resolved *out, bool *is_inside,
                              struct errmsg *em)
{
    const json_t *file;
    json_auto_t *page = NULL;
    path_auto_t p = {0};
    enum err e;
    size_t i;

    path_start(&p, "/api/v1/files");
    path_query(&p, "here", "true");
    path_query(&p, "q", name);
    path_fixed(&p, "&sort=added&order=desc&limit=20");
    e = api_find(c, path_text(&p), API_ABSENT("invalid_request"), &page, em);
    json_array_foreach(json_object_get(page, "items"), i, file)
    {
        if (strcmp(api_str(file, "format"), "hash_seq") != 0)
            continue;
        *out = (struct resolved){.is_collection = true};
        snprintf(out->hash, sizeof out->hash, "%s", api_str(file, "hash"));
        *is_inside = strcmp(api_str(file, "name"), name) != 0;
        e = *is_inside ? check_inner_folder(c, out->hash, name, em) : ERR_OK;
        if (e != ERR_NOT_FOUND)
            return e;
    }
    return e == ERR_OK ? ERR_NOT_FOUND : e;
}

static struct level start_level(struct cli *c, const char *hash)
{
    return (struct level){.c = c,
                          .hash = hash,
                          .is_table =
                              term_is_tty(stdout) && !c->json && !c->quiet,
                          .is_sized = true};
}

static void explain_no_folder(const char *name, const char *below,
                              struct errmsg *em)
{
    err_set(em, "No folder \"%s\" in \"%s\". See `firn ls %s`.", below, name,
            shell_word(name).text);
}

enum err folder_list_in_cluster(struct cli *c, const char *name,
                                const char *path, bool is_local,
                                struct errmsg *em)
{
    struct level l = start_level(c, NULL);
    path_auto_t p = {0};
    enum err e;

    path_file(&p, path);
    path_query(&p, "format", "json");
    path_query(&p, "local", is_local ? "true" : NULL);
    e = pages_walk(c, &p, print_entry, &l, em);
    /* The node refuses to list a file. */
    if (file_name_is_below(path, name) &&
        api_is_absent(c, e, API_ABSENT("file_not_found", "invalid_request"),
                      em)) {
        explain_no_folder(name, path + strlen(name) + 1, em);
        return ERR_NOT_FOUND;
    }
    if (e == ERR_OK && l.is_table)
        print_sum(&l);
    return e;
}

enum err folder_list(struct cli *c, const char *word, struct errmsg *em)
{
    char *name = strndup(word, resolve_name_len(word));
    struct resolved found;
    struct level l = start_level(c, found.hash);
    const char *below = "";
    bool is_inside = false;
    enum err e =
        name != NULL ? find_folder(c, name, &found, &below, em) : ERR_NOMEM;

    if (e == ERR_NOT_FOUND && *name != '\0')
        e = search_folder(c, name, &found, &is_inside, em);
    if (e == ERR_OK)
        err_set(em, "%s", "");
    if (e == ERR_NOT_FOUND) {
        err_set(em, "No file or folder \"%s\". See `firn ls`.",
                *name != '\0' ? name : word);
    } else if (e == ERR_OK && !found.is_collection && *below != '\0') {
        err_set(em, "\"%s\" is a file, not a folder.", name);
        e = ERR_NOT_FOUND;
    } else if (e == ERR_OK) {
        e = found.is_collection
                ? list_level(&l, is_inside ? name : NULL, below, em)
                : list_file(&l, found.name, em);
        if (e == ERR_NOT_FOUND && *below != '\0')
            explain_no_folder(name, below, em);
    }
    if (e == ERR_OK && l.is_table)
        print_sum(&l);
    free(name);
    return e;
}
