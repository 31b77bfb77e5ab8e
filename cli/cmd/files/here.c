/* firn ls --here: what this node stores. A terminal and --long show the items of GET /files?here=true.
 * Without them, scripts get the blobs of GET /blobs. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/client/resolve.h"
#include "cli/cmd/files/files.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"
#include "store/named/hold_kinds.h"

#define HOLDERS_SHOWN 3
#define HOLDERS_BATCH 100 /* hashes in one request */

/* A line for a terminal. The JSON is not kept, because it takes ten times the memory. */
struct file_row {
    char hash[HASH_TEXT_SIZE];
    char size[HUMAN_SIZE];
    char held[sizeof "100%"];
    char *name; /* allocated; "" if it has none */
    char *rest; /* allocated and cleaned: the name with its remarks */
};

struct file_listing {
    struct cli *c;
    const struct opts *o;
    bool is_table;
    json_t *partial; /* see walk_blobs(); its keys are hashes */
    struct buf rows; /* struct file_row */
    uint64_t items, folders;
    uint64_t bytes, allocated;
};

static bool is_folder(const json_t *file)
{
    return strcmp(api_str(file, "kind"), "folder") == 0;
}

bool file_describe_hold(const char *tag, char out[static FILE_HOLD_SIZE])
{
    static const char *const slots[HOLD_SLOTS] = {[SLOT_CURRENT] = "rollout",
                                                  [SLOT_PREVIOUS] =
                                                      "previous version",
                                                  [SLOT_PRELOAD] = "preload"};
    struct hold_subject s;
    const char *role;

    switch (hold_parse_tag(tag, &s)) {
    case HOLD_BASE:
        snprintf(out, FILE_HOLD_SIZE, "image in use");
        return true;
    case HOLD_CONFIGURATION:
        role = "revision";
        break;
    case HOLD_IMAGE:
        role = "replica";
        break;
    case HOLD_PIN:
        role = "pin";
        break;
    case HOLD_ROLLOUT:
        role = slots[s.slot];
        break;
    default:
        return false;
    }
    snprintf(out, FILE_HOLD_SIZE, "%s of %s%s%s", role, s.name,
             *s.version != '\0' ? ":" : "", s.version);
    return true;
}

const char *file_shown_name(const json_t *item)
{
    const char *name = api_str(item, "name");
    const char *config = hold_kinds[HOLD_CONFIGURATION].prefix;
    bool is_revision = strcmp(api_str(item, "format"), "hash_seq") == 0 &&
                       strncmp(name, config, strlen(config)) == 0;

    return is_revision || hold_parse_tag(name, NULL) == HOLD_PIN
               ? name + strcspn(name, ":") + 1
               : name;
}

void file_label(const json_t *file, char out[static FILE_LABEL_SIZE])
{
    const char *name = file_shown_name(file);
    uint64_t files = api_u64(file, "files", UINT64_MAX);

    if (is_folder(file) && files != UINT64_MAX)
        snprintf(out, FILE_LABEL_SIZE, "%.765s%s(%" PRIu64 " file%s)", name,
                 *name != '\0' ? " " : "", files, files == 1 ? "" : "s");
    else
        snprintf(out, FILE_LABEL_SIZE, "%s", name);
}

void file_format_size(const json_t *file, char out[static HUMAN_SIZE])
{
    uint64_t size = api_u64(file, "size", FILE_SIZE_UNKNOWN);

    if (size == FILE_SIZE_UNKNOWN)
        snprintf(out, HUMAN_SIZE, "?");
    else
        human_size(size, out);
}

void files_format_count(uint64_t items, uint64_t folders,
                        char out[static FILES_COUNT_SIZE])
{
    uint64_t files = items - folders;
    int len = 0;

    if (files > 0 || folders == 0)
        len = snprintf(out, FILES_COUNT_SIZE, "%" PRIu64 " file%s%s", files,
                       files == 1 ? "" : "s", folders > 0 ? " and " : "");
    if (folders > 0)
        snprintf(out + len, FILES_COUNT_SIZE - (size_t)len,
                 "%" PRIu64 " folder%s", folders, folders == 1 ? "" : "s");
}

/* ---- in a pipe ---- */

/* Print a tag with commas and backslashes escaped. */
static void put_tag(FILE *out, const char *tag)
{
    while (*tag != '\0') {
        size_t len = strcspn(tag, ",\\");
        char *run = strndup(tag, len);

        if (run != NULL)
            term_put(out, run);
        free(run);
        tag += len;
        if (*tag != '\0')
            fprintf(out, "\\%c", *tag++);
    }
}

static void print_tags(FILE *out, const json_t *tags, const char *before)
{
    const json_t *v;
    size_t i;

    json_array_foreach(tags, i, v)
    {
        fputs(i == 0 ? before : ",", out);
        if (json_is_string(v))
            put_tag(out, json_string_value(v));
    }
}

static void print_number(const json_t *v, const char *key)
{
    if (api_u64(v, key, UINT64_MAX) != UINT64_MAX)
        printf("%" PRIu64, api_u64(v, key, 0));
    putchar('\t');
}

static void print_blob_fields(const json_t *blob)
{
    term_put(stdout, api_str(blob, "hash"));
    putchar('\t');
    print_number(blob, "size");
    printf("%" PRIu64 "\t", api_u64(blob, "held_bytes", 0));
    term_put(stdout, api_str(blob, "state"));
    putchar('\t');
    print_tags(stdout, json_object_get(blob, "tags"), "");
    putchar('\n');
}

static void print_file_fields(const json_t *file)
{
    term_put(stdout, api_str(file, "hash"));
    putchar('\t');
    print_number(file, "size");
    print_number(file, "files");
    term_put(stdout, api_str(file, "state"));
    fputs(is_folder(file) ? "\tfolder\t" : "\tfile\t", stdout);
    print_tags(stdout, json_object_get(file, "tags"), "");
    putchar('\t');
    term_line(stdout, api_str(file, "name"));
}

static enum err print_item(const json_t *item, void *arg)
{
    const struct file_listing *l = arg;

    if (l->c->json)
        return cli_print_json(item);
    if (l->c->quiet)
        term_line(stdout, api_str(item, "hash"));
    else if (opts_has(l->o, "long"))
        print_file_fields(item);
    else
        print_blob_fields(item);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

/* ---- on a terminal ---- */

/* Print the tags of the node in words, and then those of users. */
static void print_holds_and_tags(FILE *out, const json_t *tags)
{
    json_auto_t *of_users = json_array();
    char hold[FILE_HOLD_SIZE];
    json_t *tag;
    size_t i;

    json_array_foreach(tags, i, tag)
    {
        if (json_is_string(tag) &&
            file_describe_hold(json_string_value(tag), hold))
            fprintf(out, "%s(%s)", ftell(out) > 0 ? "  " : "", hold);
        else
            json_array_append(of_users, tag);
    }
    print_tags(out, of_users, "  tagged ");
}

/* NULL: out of memory. */
static char *format_rest(const json_t *file)
{
    uint64_t held = api_u64(file, "held_bytes", 0);
    uint64_t allocated = api_u64(file, "allocated_bytes", held);
    char label[FILE_LABEL_SIZE], size[HUMAN_SIZE], *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL)
        return NULL;
    file_label(file, label);
    term_put(out, label);
    print_holds_and_tags(out, json_object_get(file, "tags"));
    human_size(allocated, size);
    if (human_is_sparse(held, allocated))
        fprintf(out, "  (%s on disk)", size);
    if (api_flag(file, "cached"))
        fputs("  (cached)", out);
    fclose(out);
    return text;
}

/* A partial file never shows 100 %, even after rounding. */
static void format_held(const json_t *file, char *out, size_t cap)
{
    uint64_t size = api_u64(file, "size", FILE_SIZE_UNKNOWN);
    unsigned percent = human_percent(api_u64(file, "held_bytes", 0), size);

    if (strcmp(api_str(file, "state"), "complete") == 0)
        snprintf(out, cap, "100%%");
    else if (size == FILE_SIZE_UNKNOWN)
        snprintf(out, cap, "?");
    else
        snprintf(out, cap, "%u%%", percent < 99 ? percent : 99);
}

static enum err add_row(struct file_listing *l, const json_t *file)
{
    uint64_t held = api_u64(file, "held_bytes", 0);
    struct file_row row = {.name = strdup(file_shown_name(file)),
                           .rest = format_rest(file)};

    snprintf(row.hash, sizeof row.hash, "%s", api_str(file, "hash"));
    file_format_size(file, row.size);
    format_held(file, row.held, sizeof row.held);
    l->items++;
    l->folders += is_folder(file);
    l->bytes += held;
    l->allocated += api_u64(file, "allocated_bytes", held);
    if (row.name != NULL && row.rest != NULL &&
        buf_add(&l->rows, &row, sizeof row) == ERR_OK)
        return ERR_OK;
    free(row.name);
    free(row.rest);
    return ERR_NOMEM;
}

/* Rows without a name come last. */
static int compare_rows(const void *a, const void *b)
{
    const struct file_row *x = a, *y = b;
    int order = (*x->name == '\0') - (*y->name == '\0');

    if (order == 0)
        order = strcasecmp(x->name, y->name);
    return order != 0 ? order : strcmp(x->hash, y->hash);
}

/* The items with the holders of these rows, or NULL if the node cannot report them. */
static json_t *query_holders(struct cli *c, const struct file_row *rows,
                             size_t len)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/files?here=true&holders=true&hashes=");
    for (size_t i = 0; i < len && i < HOLDERS_BATCH; i++) {
        path_fixed(&p, i > 0 ? "," : "");
        path_segment(&p, rows[i].hash);
    }
    return api_hint(c, path_text(&p));
}

/* "  on atlas, birch, cedar and 2 more" */
static void print_holders(const json_t *page, const char *hash)
{
    const json_t *file, *holders = NULL;
    size_t i, len;

    json_array_foreach(json_object_get(page, "items"), i, file)
    {
        if (strcmp(api_str(file, "hash"), hash) == 0)
            holders = json_object_get(file, "holders");
    }
    len = json_array_size(holders);
    for (i = 0; i < len && i < HOLDERS_SHOWN; i++) {
        const json_t *node = json_array_get(holders, i);

        fputs(i == 0 ? "  on " : ", ", stdout);
        term_put(stdout,
                 api_str(node, *api_str(node, "name") != '\0' ? "name" : "id"));
    }
    if (len > HOLDERS_SHOWN)
        printf(" and %zu more", len - HOLDERS_SHOWN);
}

static void print_sum(const struct file_listing *l)
{
    char bytes[HUMAN_SIZE_ON_DISK], count[FILES_COUNT_SIZE];

    human_size_on_disk(l->bytes, l->allocated, bytes);
    files_format_count(l->items, l->folders, count);
    if (l->items > 0)
        cli_note(l->c, "%s, %s", count, bytes);
    else if (opts_has(l->o, "state") || opts_has(l->o, "tag"))
        cli_note(l->c, "No file or folder matches.");
    else
        cli_note(l->c, "the node has no files; `firn add FILE` stores one");
}

static void print_rows(struct file_listing *l)
{
    struct file_row *rows = (struct file_row *)l->rows.ptr;
    size_t len = l->rows.len / sizeof *rows;
    json_t *holders = NULL;

    if (len > 0) {
        qsort(rows, len, sizeof *rows, compare_rows);
        puts("    SIZE  HELD  HASH          NAME");
    }
    for (size_t i = 0; i < len && !interrupt_seen(); i++) {
        if (opts_has(l->o, "long") && i % HOLDERS_BATCH == 0) {
            json_decref(holders);
            holders = query_holders(l->c, rows + i, len - i);
        }
        printf("%8s  %4s  %.*s  %s", rows[i].size, rows[i].held,
               FILE_HASH_DIGITS, rows[i].hash, rows[i].rest);
        print_holders(holders, rows[i].hash);
        putchar('\n');
    }
    fflush(stdout);
    resolve_note_missing(l->c, holders);
    json_decref(holders);
    print_sum(l);
}

static void free_rows(struct buf *b)
{
    struct file_row *rows = (struct file_row *)b->ptr;

    for (size_t i = 0; i < b->len / sizeof *rows; i++) {
        free(rows[i].name);
        free(rows[i].rest);
    }
    buf_clear(b);
}

/* ---- requests ---- */

static enum err on_file(const json_t *file, void *arg)
{
    struct file_listing *l = arg;

    return l->is_table ? add_row(l, file) : print_item(file, l);
}

static enum err note_partial(const json_t *file, void *arg)
{
    struct file_listing *l = arg;

    return strcmp(api_str(file, "format"), "hash_seq") != 0 ||
                   json_object_set_new(l->partial, api_str(file, "hash"),
                                       json_true()) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

static enum err on_blob(const json_t *blob, void *arg)
{
    const struct file_listing *l = arg;
    const char *wanted = opts_value(l->o, "state");
    json_auto_t *item = json_copy((json_t *)(uintptr_t)blob);

    if (item == NULL ||
        (json_object_get(l->partial, api_str(blob, "hash")) != NULL &&
         json_object_set_new(item, "state", json_string("partial")) != 0))
        return ERR_NOMEM;
    return wanted == NULL || strcmp(api_str(item, "state"), wanted) == 0
               ? print_item(item, arg)
               : ERR_OK;
}

/* The blob of a folder is its list of files, which is complete even if the files are not. Such a
 * folder is therefore looked up first, and shown as partial. */
static enum err walk_blobs(struct file_listing *l, struct errmsg *em)
{
    const char *state = opts_value(l->o, "state");
    json_auto_t *partial = l->partial = json_object();
    path_auto_t files = {0}, blobs = {0};
    enum err e = partial != NULL ? ERR_OK : ERR_NOMEM;

    path_start(&files, "/api/v1/files");
    path_query(&files, "here", "true");
    path_query(&files, "state", "partial");
    if (e == ERR_OK && (state != NULL || l->c->json || !l->c->quiet))
        e = pages_walk(l->c, &files, note_partial, l, em);
    if (json_object_size(partial) > 0 && state != NULL &&
        strcmp(state, "partial") == 0)
        state = NULL;
    path_start(&blobs, "/api/v1/blobs");
    path_query(&blobs, "state", state);
    path_query(&blobs, "tag", opts_value(l->o, "tag"));
    return e == ERR_OK ? pages_walk(l->c, &blobs, on_blob, l, em) : e;
}

/* The search for a tag also finds names and longer tags. */
static enum err on_candidate(const json_t *file, void *arg)
{
    const struct file_listing *l = arg;
    const char *wanted = opts_value(l->o, "tag");

    return api_contains(file, "tags", wanted) ? on_file(file, arg) : ERR_OK;
}

static enum err walk_files(struct file_listing *l, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, "/api/v1/files");
    path_query(&p, "here", "true");
    path_query(&p, "sort", "hash");
    path_query(&p, "state", opts_value(l->o, "state"));
    path_query(&p, "q", opts_value(l->o, "tag"));
    return pages_walk(l->c, &p, opts_has(l->o, "tag") ? on_candidate : on_file,
                      l, em);
}

enum err here_list(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct file_listing l = {.c = c,
                             .o = o,
                             .is_table =
                                 term_is_tty(stdout) && !c->json && !c->quiet};
    enum err e;

    if (!l.is_table && !opts_has(o, "long"))
        return walk_blobs(&l, em);
    buf_init(&l.rows, SIZE_MAX / 2);
    e = walk_files(&l, em);
    if (e == ERR_OK && l.is_table)
        print_rows(&l);
    free_rows(&l.rows);
    return e;
}
