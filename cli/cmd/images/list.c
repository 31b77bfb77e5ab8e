/* firn images ls. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/labels.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

static const struct table_column columns[] = {
    {"IMAGE"},
    {"CONFLICT", false, 1},
    {"FORMAT", false, 5},
    {"SIZE", true},
    {"ALLOCATED", true, 6},
    {"DISK", true, 3},
    {"OS/ARCH", false, 4},
    {"CHANNELS", false, 2},
    {"SIGNED BY", false, 2},
    {"HERE"},
    {"IN USE", false, 1},
    {"ADDED", true},
};

enum { COLUMNS = sizeof columns / sizeof *columns, DIGITS = 12 };

/* The column IN USE is limited to this many bytes; `firn images show` lists all nodes. */
#define USERS_SHOWN 40

struct image_listing {
    struct cli *c;
    struct image_ref wanted; /* empty parts match everything */
    bool is_in_use_only;
    struct table table;
    size_t len;
    char before[2 * IMAGE_REF_SIZE]; /* NAME:VERSION of the previous row */
    char conflict[2 * IMAGE_REF_SIZE];
    char unused[DIGITS + 1]; /* hash of the losing side of `conflict` */
};

static const char *local_state_text(const json_t *image)
{
    const char *state = api_str(image, "state");

    return strcmp(state, "complete") == 0  ? "yes"
           : strcmp(state, "partial") == 0 ? "part"
                                           : "no";
}

/* In a conflict, the node lists the winning content first. */
static void put_conflict(struct image_listing *l, const json_t *image,
                         const char *name)
{
    const char *hash = api_str(image, "hash");
    bool is_used = strcmp(l->before, name) != 0;

    if (!api_flag(image, "conflict")) {
        table_cell(&l->table, "");
        return;
    }
    table_cellf(&l->table, "%.*s%s", DIGITS, hash, is_used ? " (used)" : "");
    if (is_used || l->conflict[0] != '\0')
        return;
    snprintf(l->conflict, sizeof l->conflict, "%s", name);
    snprintf(l->unused, sizeof l->unused, "%s", hash);
}

/* As in "stable by ci,testing". */
static void put_channels(struct table *t, const json_t *image)
{
    char signers[SIGNERS_TEXT_SIZE];
    struct errmsg text = {0};
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(image, "channels"), i, item)
    {
        const char *name = json_is_string(item) ? json_string_value(item) : "";

        signers_describe(image_signed_channel(image, name), signers);
        err_append(&text, "%s%s", i > 0 ? "," : "", name);
        if (*signers != '\0')
            err_append(&text, " by %s", signers);
    }
    table_cell(t, text.text);
}

static void put_row(struct image_listing *l, const json_t *image,
                    const char *name)
{
    const char *os = api_str(image, "os"), *arch = api_str(image, "arch");
    uint64_t size = api_u64(image, "size", 0);
    uint64_t disk = api_u64(image, "virtual_size", size);
    uint64_t allocated = api_u64(image, "allocated_size", size);
    char text[HUMAN_SIZE], users[USERS_SHOWN];
    char signers[SIGNERS_TEXT_SIZE];
    struct table *t = &l->table;

    table_cell(t, name);
    put_conflict(l, image, name);
    table_cell(t, image_kind(image));
    human_size(size, text);
    table_cell(t, text);
    human_size(allocated, text);
    table_cell(t, human_is_sparse(size, allocated) ? text : "");
    human_size(disk, text);
    table_cell(t, disk != size ? text : "");
    table_cellf(t, "%s%s%s", os, *os != '\0' && *arch != '\0' ? "/" : "", arch);
    put_channels(t, image);
    signers_describe(image, signers);
    table_cell(t, signers);
    table_cell(t, local_state_text(image));
    (void)image_users(image, IMAGE_IN_USE_OR_OVERLAY, users, sizeof users);
    table_cell(t, users);
    when_ago(api_str(image, "added"), text);
    table_cell(t, text);
}

static void print_fields(const json_t *image, const char *name, bool with_users)
{
    static const char *const last[] = {"state", "added", "hash"};
    uint64_t size = api_u64(image, "size", 0);
    char channels[IMAGE_REF_SIZE * 16];
    json_auto_t *users =
        with_users ? image_user_names(image, IMAGE_IN_USE_OR_OVERLAY) : NULL;
    const json_t *unused;
    const char *node;
    size_t n = 0;

    term_put(stdout, name);
    printf("\t%s\t%" PRIu64 "\t%" PRIu64 "\t", image_kind(image), size,
           api_u64(image, "virtual_size", size));
    term_put(stdout, api_str(image, "os"));
    putchar('\t');
    term_put(stdout, api_str(image, "arch"));
    putchar('\t');
    image_channels(image, channels, sizeof channels);
    term_put(stdout, channels);
    for (size_t i = 0; i < sizeof last / sizeof *last; i++) {
        putchar('\t');
        term_put(stdout, api_str(image, last[i]));
    }
    fputs(api_flag(image, "conflict") ? "\tconflict" : "\t", stdout);
    json_object_foreach(users, node, unused)
    {
        putchar(n++ == 0 ? '\t' : ',');
        term_put(stdout, node);
    }
    putchar('\n');
}

static enum err on_image(const json_t *image, void *arg)
{
    struct image_listing *l = arg;
    const char *version = api_str(image, "version");
    char name[2 * IMAGE_REF_SIZE];

    if (*l->wanted.version != '\0' && strcmp(version, l->wanted.version) != 0)
        return ERR_OK;
    if (l->is_in_use_only &&
        json_array_size(json_object_get(image, "in_use")) == 0 &&
        json_array_size(json_object_get(image, "overlays")) == 0)
        return ERR_OK;
    snprintf(name, sizeof name, "%s:%s", api_str(image, "name"), version);
    l->len++;
    if (l->c->json)
        return cli_print_json(image);
    if (l->c->quiet)
        term_line(stdout, name);
    else if (l->table.is_tty)
        put_row(l, image, name);
    else
        print_fields(image, name, l->is_in_use_only);
    memcpy(l->before, name, sizeof name);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void print_list_notes(const struct image_listing *l, bool has_filter)
{
    if (l->len == 0 && l->table.is_tty)
        cli_note(l->c,
                 has_filter
                     ? "no image matches; `firn images ls` lists all images"
                     : "there are no images; `firn images add "
                       "NAME:VERSION FILE` adds one");
    if (l->conflict[0] != '\0')
        cli_note(
            l->c,
            "Two nodes added %s at the same time, with different content.\n"
            "Delete one of them, for example: firn images rm %s --hash %s",
            l->conflict, l->conflict, l->unused);
}

/* Resolve the arguments to the exact name and version on the node. */
static enum err read_wanted(struct cli *c, const struct opts *o,
                            struct image_ref *out, struct errmsg *em)
{
    json_auto_t *image = NULL;
    enum err e;

    if (opts_arg(o, 0) == NULL)
        return ERR_OK;
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), out, em);
    if (e == ERR_OK)
        e = image_find(c, out, &image, em);
    if (e == ERR_OK && *out->version != '\0')
        snprintf(out->version, sizeof out->version, "%s",
                 api_str(image, "version"));
    return e;
}

static enum err list_images(struct image_listing *l, const struct opts *o,
                            struct errmsg *em)
{
    static const char *const filters[] = {"os", "arch", "label"};
    const char *format = opts_value(o, "format");
    bool has_filter = opts_args(o) > 0 || format != NULL || l->is_in_use_only;
    char lower[16];
    path_auto_t p = {0};
    enum err e;

    snprintf(lower, sizeof lower, "%s", format != NULL ? format : "");
    path_start(&p, "/api/v1/images");
    path_query(&p, "name", *l->wanted.name != '\0' ? l->wanted.name : NULL);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        path_query(&p, filters[i], opts_value(o, filters[i]));
        has_filter |= opts_has(o, filters[i]);
    }
    for (size_t i = 0; i < sizeof lower; i++)
        lower[i] = (char)tolower((unsigned char)lower[i]);
    path_query(&p, "format", format != NULL ? lower : NULL);
    table_init(&l->table, columns, COLUMNS, term_is_tty(stdout), stdout);
    e = pages_walk(l->c, &p, on_image, l, em);
    if (e == ERR_OK)
        e = table_print(&l->table);
    if (e == ERR_OK)
        print_list_notes(l, has_filter);
    if (e == ERR_OK && l->len == 0 && opts_has(o, "label"))
        labels_warn_joined(opts_value(o, "label"));
    table_clear(&l->table);
    return e;
}

/* The base of an overlay may have been removed, so its name is not resolved. */
static enum err list_overlays(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    struct image_ref base = {0};
    enum err e = opts_args(o) > 0
                     ? image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &base, em)
                     : ERR_OK;

    return e == ERR_OK
               ? image_print_overlays(c, &base, opts_has(o, "doubtful"), em)
               : e;
}

static enum err put_refused(const json_t *image, void *arg)
{
    struct image_listing *l = arg;
    const char *version = api_str(image, "version");
    char name[2 * IMAGE_REF_SIZE];

    if (*l->wanted.version != '\0' && strcmp(version, l->wanted.version) != 0)
        return ERR_OK;
    if (l->c->json)
        return cli_print_json(image);
    snprintf(name, sizeof name, "%s:%s", api_str(image, "name"), version);
    if (l->c->quiet) {
        term_line(stdout, name);
        return ERR_OK;
    }
    table_cell(&l->table, name);
    table_cellf(&l->table, "%.*s", l->table.is_tty ? DIGITS : HASH_TEXT_SIZE,
                api_str(image, "hash"));
    table_cell(&l->table, api_str(image, "refused"));
    return ERR_OK;
}

static enum err list_refused(struct image_listing *l, const struct opts *o,
                             struct errmsg *em)
{
    static const struct table_column head[] = {{"IMAGE"}, {"HASH"}, {"REASON"}};
    path_auto_t p = {0};
    enum err e =
        opts_args(o) > 0
            ? image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &l->wanted, em)
            : ERR_OK;

    if (e != ERR_OK)
        return e;
    path_start(&p, "/api/v1/images");
    path_query(&p, "refused", "true");
    path_query(&p, "name", *l->wanted.name != '\0' ? l->wanted.name : NULL);
    table_init(&l->table, head, sizeof head / sizeof *head, term_is_tty(stdout),
               stdout);
    e = pages_walk(l->c, &p, put_refused, l, em);
    if (e == ERR_OK)
        e = table_print(&l->table);
    table_clear(&l->table);
    return e;
}

enum err cmd_images_ls(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct image_listing l = {.c = c, .is_in_use_only = opts_has(o, "in-use")};
    enum err e = ERR_INVALID;

    if (opts_has(o, "overlays") || opts_has(o, "doubtful"))
        return cli_result(list_overlays(c, o, em), em, "images ls");
    if (opts_has(o, "refused"))
        return cli_result(list_refused(&l, o, em), em, "images ls");
    if (opts_nth(o, "label", 1) != NULL)
        err_set(em, "--label can be given only once");
    else
        e = read_wanted(c, o, &l.wanted, em);
    if (e == ERR_OK)
        e = list_images(&l, o, em);
    return cli_result(e, em, "images ls");
}
