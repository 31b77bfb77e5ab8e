/* A collection is written in six steps:
 *
 *   1. load_list() reads the file names. The node first fetches the two
 *      small blobs that contain them. select_root() may rename the folder, or keep only a part.
 *   2. With --delete, prune_plan() finds what the list lacks. Then
 *      tree_writer_open() finds the local files that are identical.
 *   3. check_space() checks the known sizes. The check is repeated as more
 *      sizes become known.
 *   4. fetch_files() runs one transfer for all files. If the node lacks a file
 *      that is identical here, or only a part is wanted, each wanted file gets its own transfer instead.
 *   5. Meanwhile, copy_files() writes the files as they arrive on the node.
 *      It starts once the total size is known to fit.
 *   6. finish_deletions() deletes what step 2 has found. Only an entry that is
 *      in the way, or a lack of space, makes a deletion precede the writing.
 *
 * The node keeps the fetched blobs as cached files. */
#include "cli/cmd/get_files.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "cli/client/download.h"
#include "cli/client/get_bases.h"
#include "cli/client/get_copy.h"
#include "cli/client/get_hashes.h"
#include "cli/client/get_list.h"
#include "cli/client/get_lock.h"
#include "cli/client/get_protect.h"
#include "cli/client/get_prune.h"
#include "cli/client/get_root.h"
#include "cli/client/outfile.h"
#include "cli/client/resolve.h"
#include "cli/client/space.h"
#include "cli/client/summary.h"
#include "cli/cmd/get.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"
#include "formats/file_tree.h"
#include "store/named/predecessors.h"

/* For a smaller update, waiting for the node's copy costs less than separate flushes. */
#define FLUSH_EACH_BYTES (UINT64_C(64) << 20)

struct get_part {
    struct file_list list;
    struct get_root root;
};

/* The state of one call of get_files(). */
struct get_job {
    struct cli *c;
    const struct opts *o;
    const struct get_source *src;
    struct file_list list;
    struct get_root root;
    bool is_list_new;    /* the node has fetched the list for this command */
    bool lacks_presence; /* `list` treats all files as missing on the node */
    struct tree_writer writer;
    struct target_hashes hashes;
    struct protection protection;
    struct prune_plan prune;
    bool is_dry_run;
    bool
        awaits_room; /* delete_first() is due when the node has all wanted files */
    bool has_run_out;          /* of space, while sizes were unknown */
    bool may_use_bases;        /* see fetch_entry() */
    size_t deleted, undeleted; /* by --delete; folders count too */
    size_t *wanted;            /* indexes of the entries to write */
    size_t wanted_len;
    size_t left_out; /* entries that were left out before writing began */
    struct space space;
    uint64_t *sizes;       /* per entry, as far as the node knows them */
    uint64_t held_bytes;   /* wanted bytes that the node had at the start */
    bool is_sized;         /* the total size of the wanted files is known */
    uint64_t relist_ms;    /* when to query `sizes` again, on clock_mono_ms() */
    json_t *transfer;      /* the transfer of all files, or NULL */
    atomic_bool may_write; /* the space check has seen the total size */
    atomic_bool is_counted;  /* the transfer of a file has counted as a miss */
    const char *label;       /* of the progress bars */
    uint64_t total;          /* bytes to write, or PROGRESS_UNKNOWN */
    const atomic_bool *stop; /* during the transfer: writing has failed */
    pthread_mutex_t lock;    /* protects the fields below */
    struct buf notes;        /* printed after the progress bar ends */
    size_t notes_len;
    json_t *abandoned; /* transfers of parts that nothing awaits, or NULL */
};

/* ---- the list of files ---- */

/* An interrupted walk leaves a part of the list, and --delete would delete the rest. */
static enum err query_list(struct get_job *g, struct errmsg *em)
{
    enum err e;

    file_list_clear(&g->list);
    e = pages_walk_collection(g->c, g->src->hash, file_list_add, &g->list, em);
    return e == ERR_OK && interrupt_seen() ? ERR_CANCELLED : e;
}

/* Fetch one blob to the node as a cached file, without a progress bar. `base` may be NULL.
 * `is_continued` is as in struct http_request. */
static enum err fetch_part(struct get_job *g, struct cli *c, const char *hash,
                           const char *base, bool is_continued,
                           struct errmsg *em)
{
    struct fetch_params f = {.hash = hash,
                             .peers = g->src->peers,
                             .sender = &g->src->sender,
                             .file = &g->src->file,
                             .keep = "cache",
                             .base = base,
                             .is_base_automatic = base != NULL,
                             .is_part = true,
                             .is_continued = is_continued};
    json_auto_t *transfer = NULL;
    enum err e = fetch_run(c, g->o, &f, &transfer, em);

    if (transfer != NULL &&
        (e == ERR_CANCELLED || e == ERR_TIMEOUT || e == ERR_REFUSED)) {
        pthread_mutex_lock(&g->lock);
        if (g->abandoned == NULL)
            g->abandoned = json_array();
        json_array_append(g->abandoned, transfer);
        pthread_mutex_unlock(&g->lock);
    }
    return e;
}

/* Cancel the abandoned transfers, and free their list. All other threads must have ended. */
static void cancel_parts(struct get_job *g, enum err e, struct errmsg *em)
{
    const json_t *transfer;
    size_t i;

    json_array_foreach(g->abandoned, i, transfer)
    {
        if (e == ERR_CANCELLED && interrupt_seen())
            err_set(em, GET_STOPPED);
        fetch_cancel(g->c, api_str(transfer, "id"));
    }
    json_decref(g->abandoned);
    g->abandoned = NULL;
}

static enum err keep_bytes(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

static enum err read_part(struct get_job *g, const char *hash, struct buf *out,
                          struct errmsg *em)
{
    reply_auto_t reply = {0};
    struct http_request rq = {.method = "GET",
                              .write = keep_bytes,
                              .arg = out,
                              .accept = "*/*",
                              .stall_s = API_STALL_S,
                              .is_continued = true};
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    rq.path = path_text(&p);
    e = http_send(g->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    return e;
}

/* Make the node fetch a blob of the list, and read it unless `out` is NULL. */
static enum err load_part(struct get_job *g, const char *hash, struct buf *out,
                          struct errmsg *em)
{
    enum err e = fetch_part(g, g->c, hash, NULL, true, em);

    return e == ERR_OK && out != NULL ? read_part(g, hash, out, em) : e;
}

/* The node's JSON listing of a long list delays the transfer. A first copy does not need its sizes
 * if the ticket has the total. */
#define PARSED_FILES_MIN 500

/* The first hash in a collection identifies its list of names. */
static enum err load_names(struct get_job *g, const struct buf *sequence,
                           struct errmsg *em)
{
    bool parses =
        g->src->bytes > 0 && sequence->len / HASH_SIZE > PARSED_FILES_MIN;
    char hash[HASH_TEXT_SIZE];
    struct buf names;
    enum err e;

    if (sequence->len < HASH_SIZE) {
        err_set(em, "the content is not a folder");
        return ERR_INVALID;
    }
    hash_format((const struct hash *)sequence->ptr, hash);
    buf_init(&names, FILE_LIST_PART_MAX_BYTES);
    e = load_part(g, hash, parses ? &names : NULL, em);
    g->lacks_presence =
        e == ERR_OK && parses &&
        file_list_parse(&g->list, (struct slice){sequence->ptr, sequence->len},
                        (struct slice){names.ptr, names.len}) == ERR_OK;
    buf_clear(&names);
    return e == ERR_OK && !g->lacks_presence ? query_list(g, em) : e;
}

static enum err load_list(struct get_job *g, struct errmsg *em)
{
    struct buf sequence;
    enum err e = query_list(g, em);

    /* A proxy's 404 page may stand for the node's. At worst, the list is fetched needlessly. */
    if (e != ERR_NOT_FOUND && e != ERR_CONFLICT && !g->c->is_foreign_404)
        return e;
    err_set(em, "%s", "");
    g->is_list_new = true;
    file_list_clear(&g->list);
    buf_init(&sequence, FILE_LIST_PART_MAX_BYTES);
    e = load_part(g, g->src->hash, &sequence, em);
    if (e == ERR_OK)
        e = load_names(g, &sequence, em);
    buf_clear(&sequence);
    return e;
}

/* The node's listing omits the skipped paths, so they come from the metadata itself. */
static enum err load_skipped(struct get_job *g, struct errmsg *em)
{
    char hash[HASH_TEXT_SIZE];
    struct buf sequence;
    enum err e;

    buf_init(&sequence, FILE_LIST_PART_MAX_BYTES);
    e = read_part(g, g->src->hash, &sequence, em);
    if (e == ERR_OK && sequence.len < HASH_SIZE)
        e = ERR_PARSE;
    if (e == ERR_OK) {
        hash_format((const struct hash *)sequence.ptr, hash);
        e = read_part(g, hash, &g->protection.metadata, em);
    }
    if (e == ERR_OK)
        e = protection_read_skipped(&g->protection,
                                    sequence.len / HASH_SIZE - 1, &g->root);
    buf_clear(&sequence);
    return e;
}

/* Follows the node's complete listing through a list that may have only a part of it. */
struct list_cursor {
    size_t position; /* of the listing's next item */
    size_t next;     /* index of an entry */
};

/* Returns whether the listing's next item is an entry of `l`, and then sets `*entry`. */
static bool advance_cursor(struct list_cursor *at, const struct file_list *l,
                           size_t *entry)
{
    size_t position = at->position++;

    if (at->next == l->len || l->blobs[at->next].position != position)
        return false;
    *entry = at->next++;
    return true;
}

struct presence_walk {
    struct file_list *list;
    struct list_cursor at;
};

static enum err keep_presence(const json_t *item, void *arg)
{
    struct presence_walk *walk = arg;
    struct listed_blob *blob;
    size_t entry;

    if (!advance_cursor(&walk->at, walk->list, &entry))
        return ERR_OK;
    blob = &walk->list->blobs[entry];
    blob->space =
        api_u64(item, "space_needed", api_u64(item, "size", blob->space));
    blob->is_held = api_flag(item, "held");
    return ERR_OK;
}

/* Add to a parsed list what the node has of each file. */
static enum err query_presence(struct get_job *g, struct errmsg *em)
{
    struct presence_walk walk = {.list = &g->list};

    g->lacks_presence = false;
    err_set(em, "%s", "");
    return pages_walk_collection(g->c, g->src->hash, keep_presence, &walk, em);
}

/* ---- a single file without a list ---- */

/* The name that came with the blob is untrusted. If it is not a safe file name,
 * the start of the hash is used. */
static void choose_name(const struct get_source *src,
                        char out[static MANIFEST_PART_MAX + 1])
{
    struct slice path = {(const uint8_t *)src->name,
                         resolve_name_len(src->name)};

    if (memchr(path.ptr, '/', path.len) != NULL ||
        manifest_path_fault(&path) != NULL)
        snprintf(out, MANIFEST_PART_MAX + 1, "%.16s", src->hash);
    else
        snprintf(out, MANIFEST_PART_MAX + 1, "%.*s", (int)path.len, src->name);
}

static enum err make_list(struct get_job *g, struct errmsg *em)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = g->src->hash,
                      .suffix = "/status"};
    json_auto_t *status = NULL, *item = json_object();
    char name[MANIFEST_PART_MAX + 1];
    enum err e = thing_call(g->c, &t, NULL, &status, em);

    if (e != ERR_OK && e != ERR_NOT_FOUND && !g->c->is_foreign_404)
        return e;
    err_set(em, "%s", "");
    choose_name(g->src, name);
    /* The name need not be UTF-8, and this item is never printed. */
    json_object_set_new(item, "path", json_string_nocheck(name));
    json_object_set_new(item, "hash", json_string(g->src->hash));
    json_object_set(item, "size", json_object_get(status, "size"));
    if (json_is_integer(json_object_get(status, "size")))
        json_object_set(item, "space_needed",
                        json_object_get(status, "allocated_bytes"));
    json_object_set_new(
        item, "held",
        json_boolean(strcmp(api_str(status, "state"), "complete") == 0));
    e = json_object_get(item, "held") != NULL ? file_list_add(item, &g->list)
                                              : ERR_NOMEM;
    if (e != ERR_OK)
        return e;
    g->list.entries->mtime = g->src->file.mtime;
    if (g->src->file.has_mode)
        g->list.entries->mode = outfile_apply_umask(g->src->file.mode);
    return ERR_OK;
}

/* ---- the name of a folder, and its parts ---- */

static enum err select_root(struct get_job *g, const char *part)
{
    char name[MANIFEST_PART_MAX + 1];

    choose_name(g->src, name);
    return get_root_select(&g->root, &g->list, part, name);
}

static enum err load_source(struct get_job *g, struct errmsg *em)
{
    const struct get_source *src = g->src;
    enum err e;

    if (src->part != NULL) {
        g->list = src->part->list;
        g->root = src->part->root;
        src->part->list = (struct file_list){0};
        return ERR_OK;
    }
    if (!src->is_collection)
        return make_list(g, em);
    e = load_list(g, em);
    return e == ERR_OK && src->is_file && !src->file.has_file_name
               ? select_root(g, "")
               : e;
}

static void become_file(struct get_source *src, const struct file_list *l)
{
    uint64_t size = l->entries->size;

    memcpy(src->hash, l->blobs->hash, sizeof src->hash);
    src->is_collection = false;
    src->file.size = size != TREE_SIZE_UNKNOWN ? size : src->file.size;
    src->file.has_mode = true;
    src->file.mode = l->entries->mode;
    src->file.mtime = l->entries->mtime;
}

/* These options act on one transfer, which a part does not have. */
static enum err refuse_transfer_options(const struct opts *o, struct errmsg *em)
{
    static const char *const names[] = {"keep", "tag", "detach", "base",
                                        "sequence"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (opts_has(o, names[i])) {
            err_set(em,
                    "--%s applies to a file or to a complete folder, not to a "
                    "directory inside a folder",
                    names[i]);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

static enum err keep_part(struct get_job *g, struct get_source *src)
{
    src->part = malloc(sizeof *src->part);
    if (src->part == NULL)
        return ERR_NOMEM;
    *src->part = (struct get_part){g->list, g->root};
    g->list = (struct file_list){0};
    return ERR_OK;
}

enum err get_select_part(struct cli *c, const struct opts *o,
                         struct get_source *src, const char *path,
                         struct errmsg *em)
{
    struct get_job g = {
        .c = c, .o = o, .src = src, .lock = PTHREAD_MUTEX_INITIALIZER};
    enum err e = load_list(&g, em);

    cancel_parts(&g, e, em);
    snprintf(src->name, sizeof src->name, "%s", path_last_part(path));
    if (e == ERR_OK && (e = select_root(&g, path)) == ERR_NOT_FOUND)
        err_set(em, "The folder has no \"%s\".",
                manifest_show(slice_of_string(path)).text);
    if (e == ERR_OK && g.list.len == 1 && g.list.files == 1 &&
        slice_equal(g.list.entries->path, slice_of_string(g.root.local)))
        become_file(src, &g.list);
    else if (e == ERR_OK && (e = refuse_transfer_options(o, em)) == ERR_OK)
        e = keep_part(&g, src);
    file_list_clear(&g.list);
    return e;
}

void get_part_free(struct get_part *part)
{
    if (part != NULL)
        file_list_clear(&part->list);
    free(part);
}

/* ---- callbacks of the tree writer ---- */

/* The note is buffered, because a progress bar may be on the screen. */
static void note_path(void *arg, const char *path, const char *why)
{
    struct get_job *g = arg;

    pthread_mutex_lock(&g->lock);
    (void)!buf_printf(&g->notes, "%s: %s%c", path, why, '\0');
    g->notes_len++;
    pthread_mutex_unlock(&g->lock);
}

static void print_notes(struct get_job *g)
{
    for (size_t at = 0; at < g->notes.len;) {
        const char *line = (const char *)g->notes.ptr + at;

        fputs("firn: not written: ", stderr);
        term_line(stderr, line);
        at += strlen(line) + 1;
    }
    buf_clear(&g->notes);
}

static enum err compare_file(void *arg, size_t i, int fd, bool *is_same_out,
                             struct errmsg *em)
{
    struct get_job *g = arg;

    return target_hashes_compare(&g->hashes, i, fd, is_same_out);
}

static bool recall_file(void *arg, size_t i, const struct stat *st)
{
    struct get_job *g = arg;

    return target_hashes_recall(&g->hashes, i, st);
}

static void note_written(void *arg, size_t i, const struct stat *st)
{
    struct get_job *g = arg;

    target_hashes_put(&g->hashes, i, st);
}

/* ---- --delete and --dry-run ---- */

static void print_action(const struct get_job *g, const char *action,
                         const char *path)
{
    if (!g->is_dry_run || g->c->json)
        return;
    printf("%s\t", action);
    term_line(stdout, path);
}

static void note_deletion(void *arg, const char *path, const char *why_not)
{
    struct get_job *g = arg;

    if (why_not == NULL) {
        g->deleted++;
        print_action(g, "delete", path);
        return;
    }
    g->undeleted++;
    fputs("firn: not deleted: ", stderr);
    term_put(stderr, path);
    fprintf(stderr, ": %s\n", why_not);
}

static bool protects_path(void *arg, const char *path, bool is_folder)
{
    struct get_job *g = arg;

    return protection_covers(&g->protection, path, is_folder);
}

static enum err read_max_delete(const struct opts *o, unsigned *out,
                                struct errmsg *em)
{
    const char *text = opts_value(o, "max-delete");

    *out = text != NULL ? 0 : UINT_MAX;
    if (text != NULL && !opts_has(o, "delete")) {
        err_set(em, "--max-delete needs --delete");
        return ERR_INVALID;
    }
    return text == NULL || strcmp(text, "0") == 0
               ? ERR_OK
               : opts_number(o, "max-delete", out, em);
}

static enum err check_deletions(const struct get_job *g, size_t planned,
                                unsigned max, struct errmsg *em)
{
    if (planned > max) {
        err_set(em,
                "the update would delete %zu entr%s, and --max-delete allows "
                "%u, so nothing was changed\n"
                "Check the sender's folder. --dry-run lists the entries.",
                planned, planned == 1 ? "y" : "ies", max);
        return ERR_CONFLICT;
    }
    /* The mount point of a missing disk has no files. */
    if (g->prune.emptied.len > 0 && !opts_has(g->o, "force")) {
        err_set(em,
                "the sender's folder %s has no files, so nothing was changed\n"
                "Check that the sender's disk is mounted. To empty this copy "
                "too, add --force.",
                manifest_show(g->prune.emptied).text);
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

/* A dry run lists the deletions that exceed the limit too. */
static enum err plan_deletions(struct get_job *g, const char *target,
                               struct errmsg *em)
{
    struct prune_config config = {.target = target,
                                  .entries = g->list.entries,
                                  .len = g->list.len,
                                  .is_dry_run = g->is_dry_run,
                                  .protects = protects_path,
                                  .report = note_deletion,
                                  .arg = g};
    unsigned max;
    enum err e = read_max_delete(g->o, &max, em);
    size_t planned;

    if (e != ERR_OK || !opts_has(g->o, "delete") || !g->src->is_collection)
        return e;
    e = load_skipped(g, em);
    if (e == ERR_OK)
        e = prune_plan(&g->prune, &config);
    if (e == ERR_OK && g->protection.kept > 0)
        cli_note(g->c,
                 "The sender has skipped %zu path%s, which --delete keeps.",
                 g->protection.kept, g->protection.kept == 1 ? "" : "s");
    planned = g->prune.pending;
    if (e == ERR_OK)
        e = exclude_check(&g->protection.excludes, em);
    if (e == ERR_OK && planned > 0)
        protection_note_unused(&g->protection, g->c);
    if (e == ERR_OK && g->is_dry_run)
        e = prune_delete(&g->prune, PRUNE_ALL);
    fflush(stdout);
    return e == ERR_OK ? check_deletions(g, planned, max, em) : e;
}

/* The new files reach the disk first, so that a power failure leaves the old ones or the new ones. */
static enum err finish_deletions(struct get_job *g, struct errmsg *em)
{
    enum err e =
        g->prune.pending > 0 ? tree_writer_settle(&g->writer, em) : ERR_OK;

    g->prune.flushes = g->writer.flushes_each;
    return e == ERR_OK ? prune_delete(&g->prune, PRUNE_ALL) : e;
}

/* Returns NULL if the entry does not change. */
static const char *name_action(const struct tree_writer *w, size_t i)
{
    if (w->changes[i] != TREE_NO_CHANGE)
        return w->changes[i] == TREE_NEW_FOLDER ? "create" : "update";
    if (w->config.entries[i].kind == MANIFEST_FOLDER ||
        w->states[i] != TREE_WANTED)
        return NULL;
    return w->replaces[i] ? "replace" : "create";
}

static void print_planned_writes(const struct get_job *g)
{
    for (size_t i = 0; i < g->list.len; i++) {
        const struct manifest_entry *entry = &g->list.entries[i];
        const char *action = name_action(&g->writer, i);
        char path[MANIFEST_PATH_MAX + 2];

        if (action == NULL)
            continue;
        snprintf(path, sizeof path, "%.*s%s", (int)entry->path.len,
                 (const char *)entry->path.ptr,
                 entry->kind == MANIFEST_FOLDER ? "/" : "");
        print_action(g, action, path);
    }
}

/* ---- free space ---- */

/* Querying a long list takes at most one part in RELIST_SHARE of the time. */
#define RELIST_SHARE 10

/* Add `hash` to `seen` and return whether it was new. The node stores identical
 * files once. If memory runs out, no hash is new, so the sum remains a lower
 * bound. */
static bool is_new_hash(json_t *seen, const char *hash)
{
    return json_object_get(seen, hash) == NULL &&
           json_object_set_new(seen, hash, json_true()) == 0;
}

/* The field `unstarted` of the result is valid only before the transfer. */
static struct space_need sum_need(const struct get_job *g)
{
    struct space_need need = {0};
    json_auto_t *seen = json_object();
    uint64_t largest = 0;
    bool has_duplicates = false; /* identical files of unknown size */

    for (size_t i = 0; i < g->wanted_len; i++) {
        uint64_t size = g->sizes[g->wanted[i]];
        bool is_new = is_new_hash(seen, g->list.blobs[g->wanted[i]].hash);

        if (size == TREE_SIZE_UNKNOWN) {
            need.is_partial = true;
            has_duplicates |= !is_new;
            continue;
        }
        need.files += size;
        need.copy += is_new ? size : 0;
        largest = size > largest ? size : largest;
    }
    /* The ticket's total is usable only if no file is left out. */
    if (need.is_partial && g->src->bytes > 0 && g->left_out == 0) {
        uint64_t rest = sub_or_zero(
            sub_or_zero(g->src->bytes, g->hashes.same_bytes), need.files);

        need.files += rest;
        need.unstarted = has_duplicates ? 0 : rest;
        need.copy += need.unstarted;
        need.is_partial = has_duplicates;
    }
    /* A replaced file frees its space, but only after the new file is
     * complete. */
    need.files = sub_or_zero(need.files, g->writer.replaced);
    need.files = need.files > largest ? need.files : largest;
    need.missing = sub_or_zero(need.copy, g->held_bytes);
    /* Data copied from an older version may share its disk blocks. */
    if (g->src->base[0] != '\0')
        need.missing = need.unstarted = 0;
    return need;
}

static enum err delete_first(struct get_job *g)
{
    char size[HUMAN_SIZE];

    human_size(g->prune.bytes, size);
    cli_note(g->c,
             "Deleting first, because the update fits only with the %s that "
             "this frees.",
             size);
    g->awaits_room = false;
    return prune_delete(&g->prune, PRUNE_ALL);
}

/* If only the pending deletions make the update fit, they precede the writing, once its size is certain.
 * They still follow the download if the node has space for that. */
static enum err make_room(struct get_job *g, const struct space_need *need,
                          struct errmsg *em)
{
    enum err e = space_check(&g->space, need, em);
    struct space emptied = g->space;

    if (e != ERR_NO_SPACE || g->prune.bytes == 0 || g->awaits_room)
        return e;
    space_add_free(&emptied, g->prune.bytes);
    if (space_check(&emptied, need, &(struct errmsg){0}) != ERR_OK)
        return e;
    *em = (struct errmsg){0};
    if (g->writer.config.is_dry_run ||
        (need->is_partial && !atomic_load(&g->may_write) && !g->has_run_out))
        return ERR_OK;
    g->space = emptied;
    if (g->space.is_shared || !space_node_has(&g->space, need->copy))
        return delete_first(g);
    g->awaits_room = true;
    atomic_store(&g->may_write, false);
    return ERR_OK;
}

static enum err check_space(struct get_job *g, struct errmsg *em)
{
    json_auto_t *seen = json_object();
    struct space_need need;

    space_open(&g->space, g->c, g->writer.config.target);
    g->held_bytes = 0;
    for (size_t i = 0; i < g->wanted_len; i++) {
        size_t entry = g->wanted[i];
        const char *hash = g->list.blobs[entry].hash;

        g->sizes[entry] = g->list.blobs[entry].space;
        if (g->sizes[entry] != TREE_SIZE_UNKNOWN && is_new_hash(seen, hash))
            g->held_bytes += g->list.blobs[entry].is_held
                                 ? g->sizes[entry]
                                 : blob_hint_held_bytes(g->c, hash);
    }
    need = sum_need(g);
    g->is_sized = !need.is_partial;
    atomic_store(&g->may_write,
                 g->is_sized || (g->src->bytes > 0 && g->left_out == 0));
    return make_room(g, &need, em);
}

struct size_walk {
    struct get_job *g;
    struct list_cursor at;
    size_t counted; /* wanted files whose size is in `total` */
    uint64_t total;
};

static enum err keep_size(const json_t *item, void *arg)
{
    struct size_walk *walk = arg;
    struct get_job *g = walk->g;
    uint64_t size = api_u64(item, "size", TREE_SIZE_UNKNOWN);
    size_t entry;

    if (!advance_cursor(&walk->at, &g->list, &entry))
        return ERR_OK;
    if (walk->counted < g->wanted_len && g->wanted[walk->counted] == entry &&
        size != TREE_SIZE_UNKNOWN) {
        walk->total += size;
        if (++walk->counted == g->wanted_len)
            g->total = walk->total;
    }
    g->sizes[entry] = api_u64(item, "space_needed", size);
    return ERR_OK;
}

/* Uses a separate connection, because the main one may be busy. After an error,
 * the sizes remain unknown. */
static void hint_sizes(struct get_job *g)
{
    uint64_t began_ms = clock_mono_ms();
    struct size_walk walk = {.g = g};
    struct errmsg ignored = {0};
    struct cli own = *g->c;

    if (http_new_worker(g->c->http, &own.http, &ignored) != ERR_OK)
        return;
    (void)!pages_walk_collection(&own, g->src->hash, keep_size, &walk,
                                 &ignored);
    http_free(own.http);
    g->relist_ms = began_ms + RELIST_SHARE * (clock_mono_ms() - began_ms);
}

/* A follow_check_fn. The node learns the size of a file with its first bytes. */
static enum err recheck_space(void *arg, const json_t *transfer,
                              struct errmsg *em)
{
    struct get_job *g = arg;
    struct space_need need;
    struct transfer_view t;

    if (!g->src->is_collection)
        return space_check_transfer(&g->space, transfer, em);
    transfer_read(transfer, &t);
    if (!space_stopped(transfer) &&
        (g->is_sized ||
         (!transfer_is_over(&t) && clock_mono_ms() < g->relist_ms)))
        return ERR_OK;
    hint_sizes(g);
    need = sum_need(g);
    g->is_sized = !need.is_partial;
    need.unstarted = space_stopped(transfer) ? need.copy : 0;
    return transfer_is_over(&t) &&
                   strcmp(api_str(transfer, "state"), "completed") != 0
               ? space_check(&g->space, &need, em)
               : make_room(g, &need, em);
}

/* ---- fetching ---- */

/* The node keeps the download only with --tag; otherwise it is cached. */
static const char *choose_keep(const struct get_job *g)
{
    if (!opts_has(g->o, "tag"))
        return "cache";
    return g->src->is_collection ? "collection" : NULL;
}

/* Fetch the only file of a collection, using the older version from --base. */
static enum err fetch_by_base(struct get_job *g, const char *label,
                              json_t **transfer, struct errmsg *em)
{
    struct fetch_params f = {.peers = g->src->peers,
                             .sender = &g->src->sender,
                             .file = &g->src->file,
                             .keep = "cache",
                             .label = label,
                             .base = g->src->base,
                             .has_no_tag = true};

    if (g->list.files != 1) {
        err_set(em,
                "--base works with a single file, but the source has %zu files",
                g->list.files);
        return ERR_INVALID;
    }
    for (size_t i = 0; i < g->list.len && f.hash == NULL; i++)
        if (g->list.entries[i].kind == MANIFEST_FILE)
            f.hash = g->list.blobs[i].hash;
    return fetch_run(g->c, g->o, &f, transfer, em);
}

enum err get_only_file(struct cli *c, const struct opts *o,
                       const struct get_source *src, json_t **transfer,
                       struct errmsg *em)
{
    struct get_job g = {
        .c = c, .o = o, .src = src, .lock = PTHREAD_MUTEX_INITIALIZER};
    enum err e = load_list(&g, em);

    if (e == ERR_OK)
        e = fetch_by_base(&g, NULL, transfer, em);
    cancel_parts(&g, e, em);
    file_list_clear(&g.list);
    return e;
}

/* Returns whether one transfer should fetch the complete source. It would also
 * fetch the identical local files that the node lacks, so in that case the wanted
 * files are fetched one by one. A new list needs the transfer even if no file is
 * missing, because only that makes it a named folder on the node. */
static bool needs_transfer(const struct get_job *g)
{
    bool is_missing = false, is_held = true;

    if (opts_has(g->o, "tag"))
        return true;
    if (g->src->part != NULL)
        return false;
    for (size_t i = 0; i < g->list.len; i++) {
        if (g->list.entries[i].kind != MANIFEST_FILE ||
            g->list.blobs[i].is_held)
            continue;
        if (g->writer.states[i] == TREE_SAME ||
            g->writer.states[i] == TREE_EXCLUDED)
            return false;
        is_missing |= g->writer.states[i] == TREE_WANTED;
        is_held = false;
    }
    return is_missing || (is_held && g->is_list_new);
}

/* A follow_check_fn. ERR_CLOSED cancels the transfer. */
static enum err check_transfer(void *arg, const json_t *transfer,
                               struct errmsg *em)
{
    struct get_job *g = arg;
    enum err e = recheck_space(g, transfer, em);
    bool is_sized = g->src->is_collection
                        ? g->is_sized
                        : json_is_integer(json_object_get(transfer, "size"));

    if (e == ERR_OK && is_sized && !g->awaits_room)
        atomic_store(&g->may_write, true);
    return e == ERR_OK && atomic_load(g->stop) && !interrupt_seen() ? ERR_CLOSED
                                                                    : e;
}

/* A pool_main_fn that fetches the complete source to the node. */
static enum err fetch_files(void *arg, const atomic_bool *stop,
                            struct errmsg *em)
{
    struct get_job *g = arg;
    bool has_base = g->src->base[0] != '\0';
    struct fetch_params f = {.ticket = g->src->ticket,
                             .hash = g->src->hash,
                             .is_sequence = g->src->is_collection,
                             .peers = g->src->peers,
                             .sender = &g->src->sender,
                             .file = &g->src->file,
                             .keep = choose_keep(g),
                             .name = get_name_on_node(g->src),
                             .check = check_transfer,
                             .arg = g,
                             .label = g->label,
                             .expected = g->src->bytes};
    json_auto_t *of_file = NULL;
    enum err e = ERR_OK;

    g->stop = stop;
    if (has_base && !g->src->is_collection)
        f.base = g->src->base;
    else if (has_base)
        e = fetch_by_base(g, g->label, &of_file, em);
    f.is_continued = of_file != NULL;
    if (e == ERR_OK)
        e = fetch_run(g->c, g->o, &f, &g->transfer, em);
    if (e == ERR_OK)
        e = recheck_space(g, g->transfer, em);
    if (e == ERR_OK && g->awaits_room)
        e = delete_first(g);
    if (e == ERR_OK && of_file != NULL) {
        json_decref(g->transfer);
        g->transfer = json_incref(of_file);
    }
    /* The transfer of a collection counts identical files only once. */
    if (!g->src->is_collection)
        g->total = api_u64(g->transfer, "size", TRANSFER_SIZE_UNKNOWN);
    return e;
}

/* A copy_fetch_fn. The node does not know the path of a file that is fetched without its collection,
 * so the base is the file that is replaced, if the node has that. */
static enum err fetch_entry(void *arg, struct cli *c, size_t entry,
                            struct errmsg *em)
{
    struct get_job *g = arg;
    char base[HASH_TEXT_SIZE];
    bool has_base = g->may_use_bases &&
                    target_hashes_replaced(&g->hashes, entry,
                                           PREDECESSOR_MIN_BYTES, base) &&
                    blob_hint_held_bytes(c, base) > 0;

    return fetch_part(g, c, g->list.blobs[entry].hash, has_base ? base : NULL,
                      atomic_exchange(&g->is_counted, true), em);
}

/* A bases_fetch_fn. */
static enum err fetch_from_base(void *arg, struct cli *c, size_t entry,
                                const char *base, struct errmsg *em)
{
    struct get_job *g = arg;

    return fetch_part(g, c, g->list.blobs[entry].hash, base,
                      atomic_exchange(&g->is_counted, true), em);
}

/* A non-member could learn from the requests which files the target has. */
static enum err use_local_files(struct get_job *g, const char *label,
                                struct errmsg *em)
{
    const struct bases_config config = {.list = &g->list,
                                        .writer = &g->writer,
                                        .hashes = &g->hashes,
                                        .protection = &g->protection,
                                        .space = &g->space,
                                        .total_bytes = g->src->bytes,
                                        .label = label,
                                        .fetch = fetch_from_base,
                                        .arg = g};

    if (g->src->base[0] != '\0')
        return ERR_OK;
    return bases_use(g->c, &config, em);
}

static enum err find_wanted(struct get_job *g)
{
    free(g->wanted);
    free(g->sizes);
    g->wanted_len = 0;
    g->wanted = calloc(g->list.len + 1, sizeof *g->wanted);
    g->sizes = calloc(g->list.len + 1, sizeof *g->sizes);
    if (g->wanted == NULL || g->sizes == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < g->list.len; i++)
        if (tree_writer_wants(&g->writer, i))
            g->wanted[g->wanted_len++] = i;
    g->left_out =
        g->writer.count[TREE_LEFT_OUT] + g->writer.count[TREE_EXCLUDED];
    return ERR_OK;
}

/* A progress bar shows only the part of its label after the last slash. */
static void drop_slashes(const char *what, char *out)
{
    for (; *what != '\0'; what++)
        if (*what != '/')
            *out++ = *what;
    *out = '\0';
}

static enum err fetch_and_delete(struct get_job *g, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < g->wanted_len; i++)
        if (!g->list.blobs[g->wanted[i]].is_held)
            e = fetch_entry(g, g->c, g->wanted[i], em);
    return e == ERR_OK ? delete_first(g) : e;
}

static enum err write_files(struct get_job *g, const char *label,
                            struct errmsg *em)
{
    enum err e = use_local_files(g, label, em);
    struct copy_config config = {.list = &g->list,
                                 .writer = &g->writer,
                                 .wanted = g->wanted,
                                 .len = g->wanted_len,
                                 .label = label,
                                 .total = &g->total,
                                 .transfer =
                                     needs_transfer(g) ? fetch_files : NULL,
                                 .fetch = fetch_entry,
                                 .may_write = &g->may_write,
                                 .arg = g};

    if (e != ERR_OK)
        return e;
    g->label = label;
    /* The node cannot evict a base while it copies from it. */
    g->may_use_bases = config.transfer == NULL &&
                       g->writer.replaced > PREDECESSOR_MIN_BYTES &&
                       space_node_has(&g->space, 2 * g->writer.replaced);
    g->total = g->writer.wanted;
    for (size_t i = 0; i < g->wanted_len; i++)
        if (g->list.entries[g->wanted[i]].size == TREE_SIZE_UNKNOWN)
            g->total = PROGRESS_UNKNOWN;
    if (g->awaits_room && config.transfer == NULL)
        e = fetch_and_delete(g, em);
    return e == ERR_OK ? copy_files(g->c, &config, em) : e;
}

/* ---- the result ---- */

#define TOPS 3
#define DESCRIPTION_SIZE (TOPS * (MANIFEST_PART_MAX + 72))

/* A top-level file or folder. */
struct top_entry {
    struct slice name;
    bool is_folder;
    size_t files, links;
};

/* Find the first `cap` top-level entries and count the files in each. Returns
 * the number found. */
static size_t find_tops(const struct file_list *l, struct top_entry *tops,
                        size_t cap, bool *has_more)
{
    size_t len = 0, at;

    *has_more = false;
    for (size_t i = 0; i < l->len; i++) {
        const struct manifest_entry *entry = &l->entries[i];
        struct slice name = manifest_top(&entry->path);

        if (entry->fault != NULL)
            continue;
        for (at = 0; at < len; at++)
            if (tops[at].name.len == name.len &&
                memcmp(tops[at].name.ptr, name.ptr, name.len) == 0)
                break;
        if (at == cap) {
            *has_more = true;
            continue;
        }
        if (at == len)
            tops[len++] = (struct top_entry){.name = name};
        tops[at].is_folder |=
            entry->kind == MANIFEST_FOLDER || name.len < entry->path.len;
        tops[at].files += entry->kind == MANIFEST_FILE;
        tops[at].links += entry->kind == MANIFEST_LINK;
    }
    return len;
}

/* "disk.qcow2, photos/ (500 files, 2 links)" */
static void describe(const struct file_list *l, bool counts_links, char *out,
                     size_t cap)
{
    struct top_entry tops[TOPS];
    bool has_more;
    size_t len = 0, n = find_tops(l, tops, TOPS, &has_more);

    out[0] = '\0';
    for (size_t i = 0; i < n && len < cap; i++) {
        const struct top_entry *t = &tops[i];
        char links[32] = "";

        if (counts_links && t->links > 0)
            snprintf(links, sizeof links, ", %zu link%s", t->links,
                     t->links == 1 ? "" : "s");
        len +=
            (size_t)snprintf(out + len, cap - len, "%s%.*s", i > 0 ? ", " : "",
                             (int)t->name.len, (const char *)t->name.ptr);
        if (t->is_folder && len < cap)
            len += (size_t)snprintf(out + len, cap - len, "/ (%zu file%s%s)",
                                    t->files, t->files == 1 ? "" : "s", links);
    }
    if (has_more && len < cap)
        snprintf(out + len, cap - len, " and more");
}

/* The transfer of a folder counts identical files once, and omits those that the node had. If its
 * figure is therefore smaller than the folder, replace `out` with a text that has both. */
static void describe_folder_size(const struct get_job *g, char *out, size_t cap)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = g->src->hash,
                      .suffix = "/file"};
    uint64_t fetched = api_u64(g->transfer, "bytes_fetched", 0), bytes;
    char size[HUMAN_SIZE], part[HUMAN_SIZE];
    struct transfer_view view;
    json_auto_t *file = NULL;

    transfer_read(g->transfer, &view);
    if (g->list.files < 2 || view.sources == 0)
        return;
    file = thing_hint(g->c, &t);
    bytes = api_u64(file, "size", 0);
    if (bytes <= fetched)
        return;
    summary_add_size(bytes);
    human_size(bytes, size);
    human_size(fetched, part);
    snprintf(out, cap,
             ", %s (%s from %zu peer%s, the rest from identical data)", size,
             part, view.sources, view.sources == 1 ? "" : "s");
}

/* After a dry run, the entries to write are still wanted. */
static size_t count_written(const struct get_job *g)
{
    return g->writer.count[g->is_dry_run ? TREE_WANTED : TREE_WRITTEN];
}

static size_t count_updated(const struct get_job *g)
{
    return g->writer.updated_files + g->writer.updated_folders;
}

static size_t count_unchanged(const struct get_job *g)
{
    return g->writer.count[TREE_SAME] - g->writer.updated_files;
}

static enum err print_counts_json(const struct get_job *g)
{
    const size_t *count = g->writer.count;
    struct transfer_view t;
    json_auto_t *v = NULL;

    transfer_read(g->transfer, &t);
    v = json_pack(
        "{s:s, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "hash",
        g->src->hash, "state", g->is_dry_run ? "dry_run" : "completed",
        "written", (json_int_t)count_written(g), "same",
        (json_int_t)count[TREE_SAME], "left_out",
        (json_int_t)count[TREE_LEFT_OUT], "deleted", (json_int_t)g->deleted,
        "bytes_fetched", (json_int_t)api_u64(g->transfer, "bytes_fetched", 0),
        "bytes_copied", (json_int_t)t.copied, "updated",
        (json_int_t)count_updated(g), "new_folders",
        (json_int_t)g->writer.new_folders);
    return v != NULL ? cli_print_json(v) : ERR_NOMEM;
}

static void print_plan(const struct get_job *g)
{
    char updated[64] = "";

    if (count_updated(g) > 0)
        snprintf(updated, sizeof updated, "%zu to get a new mode or time, ",
                 count_updated(g));
    fflush(stdout);
    cli_note(g->c,
             "Dry run: %zu to write, %zu to delete, %s%zu already up to date. "
             "Nothing was changed.",
             count_written(g) + g->writer.new_folders, g->deleted, updated,
             count_unchanged(g));
}

static void print_written(const struct get_job *g)
{
    const size_t *count = g->writer.count;
    uint64_t fetched = api_u64(g->transfer, "bytes_fetched", 0);
    struct transfer_view t;
    char from[2 * HUMAN_SIZE + 80] = "", size[HUMAN_SIZE];
    char what[DESCRIPTION_SIZE], updated[64] = "";
    bool is_unchanged = count[TREE_WRITTEN] == 0 && count[TREE_LEFT_OUT] == 0;
    bool prints_counts = count[TREE_LEFT_OUT] > 0 ||
                         (count[TREE_WRITTEN] > 0 && count[TREE_SAME] > 0);

    /* The counts include links. */
    describe(&g->list, prints_counts, what, sizeof what);
    transfer_read(g->transfer, &t);
    if (t.sources > 0) {
        human_size(fetched, size);
        snprintf(from, sizeof from, ", %s from %zu peer%s", size, t.sources,
                 t.sources == 1 ? "" : "s");
    }
    if (term_is_tty(stderr) && count[TREE_WRITTEN] > 0 && !prints_counts)
        describe_folder_size(g, from, sizeof from);
    if (count_updated(g) > 0)
        snprintf(updated, sizeof updated, "%zu with a new mode or time, ",
                 count_updated(g));
    if (g->deleted > 0)
        cli_note(g->c,
                 "%s: %zu written, %zu deleted, %s%zu already up to date%s",
                 what, count[TREE_WRITTEN], g->deleted, updated,
                 count_unchanged(g), from);
    else if (count_updated(g) > 0)
        cli_note(g->c, "%s: %zu written, %s%zu already up to date%s", what,
                 count[TREE_WRITTEN], updated, count_unchanged(g), from);
    else if (is_unchanged && g->writer.new_folders == 0)
        cli_note(g->c, "%s: already up to date", what);
    else if (is_unchanged && count[TREE_SAME] > 0)
        cli_note(g->c, "%s: folders created, files already up to date", what);
    else if (count[TREE_SAME] > 0)
        cli_note(g->c, "%s: %zu written, %zu already up to date%s", what,
                 count[TREE_WRITTEN], count[TREE_SAME], from);
    else if (count[TREE_LEFT_OUT] > 0)
        cli_note(g->c, "%s: %zu written%s", what, count[TREE_WRITTEN], from);
    else
        cli_note(g->c, "%s written%s", what, from);
    /* Existing scripts read this line. */
    if (g->c->quiet || !term_is_tty(stdout))
        term_line(stdout, g->src->hash);
}

static enum err check_left_out(const struct get_job *g, struct errmsg *em)
{
    const size_t *count = g->writer.count;

    if (g->notes_len == 0 && g->undeleted > 0) {
        err_set(em, "%zu %s not be deleted", g->undeleted,
                g->undeleted == 1 ? "entry could" : "entries could");
        return ERR_CONFLICT;
    }
    if (g->notes_len == 0)
        return ERR_OK;
    err_set(em, "%zu of %zu %s written%s", g->notes_len,
            g->notes_len + count_written(g) + count[TREE_SAME],
            g->is_dry_run ? "would not be" : "were not",
            g->writer.different > 0 ? "; --force replaces files that differ"
                                    : "");
    return ERR_CONFLICT;
}

/* ---- writing a collection ---- */

static enum err check_wanted(struct get_job *g, struct errmsg *em)
{
    enum err e = find_wanted(g);

    /* needs_transfer() depends on whether the node has the identical files. */
    if (e == ERR_OK && g->lacks_presence &&
        (g->writer.count[TREE_SAME] > 0 || g->left_out > 0 ||
         g->prune.bytes > 0 || check_space(g, em) != ERR_OK))
        e = query_presence(g, em);
    return e == ERR_OK && !g->lacks_presence ? check_space(g, em) : e;
}

/* Without a ticket, the node learns a size only by fetching the file. If the sizes that it knows by
 * now fit only after the deletions, the update continues after them. */
static enum err retry_with_room(struct get_job *g, const char *label,
                                struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e;

    g->has_run_out = true;
    e = query_presence(g, &why);
    if (e == ERR_OK)
        e = check_wanted(g, &why);
    if (e != ERR_OK && e != ERR_NO_SPACE)
        err_append(em, "\n%s", why.text);
    if (e != ERR_OK || (g->prune.bytes > 0 && !g->awaits_room))
        return ERR_NO_SPACE;
    *em = (struct errmsg){0};
    json_decref(g->transfer);
    g->transfer = NULL;
    return write_files(g, label, em);
}

static enum err write_wanted(struct get_job *g, struct errmsg *em)
{
    char what[DESCRIPTION_SIZE], label[sizeof what];
    enum err e = check_wanted(g, em);
    bool has_sizes;

    describe(&g->list, false, what, sizeof what);
    drop_slashes(what, label);
    if (e != ERR_OK)
        return e;
    has_sizes = atomic_load(&g->may_write) || g->awaits_room;
    e = write_files(g, label, em);
    if (e == ERR_NO_SPACE && !has_sizes && g->prune.bytes > 0)
        e = retry_with_room(g, label, em);
    if (e == ERR_OK)
        e = finish_deletions(g, em);
    if (e == ERR_OK)
        e = tree_writer_finish(&g->writer, em);
    if (e == ERR_OK)
        target_hashes_save(&g->hashes);
    return e;
}

static void ignore_path(void *arg, const char *path, const char *why)
{
}

/* The writer needs the blocking entries deleted, so a dry run of it finds the space beforehand. */
static enum err rehearse_update(struct get_job *g, struct tree_config config,
                                struct errmsg *em)
{
    enum err e;

    config.is_dry_run = true;
    config.note = ignore_path;
    e = tree_writer_open(&g->writer, &config, em);
    if (e != ERR_OK)
        return e;
    e = check_wanted(g, em);
    tree_writer_close(&g->writer);
    g->hashes.same_bytes = 0;
    return e;
}

static enum err update_target(struct get_job *g, struct tree_config *config,
                              struct errmsg *em)
{
    enum err e =
        protection_init(&g->protection, g->o, config->target, &g->list, em);
    int lock = -1;

    /* A usage error must not create the target. */
    if (e == ERR_OK)
        e = read_max_delete(g->o, &(unsigned){0}, em);
    if (e == ERR_OK && !g->is_dry_run)
        e = get_lock_target(g->c, g->o, config->target, g->src->hash, &lock,
                            em);
    if (e == ERR_OK)
        e = target_hashes_load(&g->hashes, &g->list, config->target,
                               opts_has(g->o, "checksum"));
    if (e == ERR_OK)
        e = plan_deletions(g, config->target, em);
    config->excluded = g->protection.excluded;
    config->absent = g->prune.absent;
    if (e == ERR_OK && g->prune.has_blocking)
        e = rehearse_update(g, *config, em);
    if (e == ERR_OK)
        e = prune_delete(&g->prune, PRUNE_BLOCKING);
    if (e == ERR_OK)
        e = tree_writer_open(&g->writer, config, em);
    if (e == ERR_OK) {
        if (g->is_dry_run)
            print_planned_writes(g);
        else
            e = write_wanted(g, em);
        tree_writer_close(&g->writer);
    }
    target_hashes_clear(&g->hashes);
    prune_clear(&g->prune);
    protection_clear(&g->protection);
    if (lock >= 0)
        close(lock);
    return e;
}

static bool is_one_large_file(const struct get_job *g)
{
    uint64_t size = g->list.len == 1 ? g->list.entries[0].size : 0;

    return (size != TREE_SIZE_UNKNOWN ? size : g->src->bytes) >=
           FLUSH_EACH_BYTES;
}

/* If `to` is NULL, the target is the current directory. */
static enum err write_list(struct get_job *g, const char *to, struct errmsg *em)
{
    struct tree_config config = {.target = to != NULL ? to : ".",
                                 .entries = g->list.entries,
                                 .len = g->list.len,
                                 .force = opts_has(g->o, "force") ||
                                          opts_has(g->o, "delete"),
                                 .keeps_modes = !g->src->is_collection,
                                 .is_dry_run = g->is_dry_run,
                                 .flush_each_bytes = FLUSH_EACH_BYTES,
                                 .is_one_large_file = is_one_large_file(g),
                                 .fetch = copy_fill,
                                 .compare = compare_file,
                                 .note = note_path,
                                 .recall = recall_file,
                                 .written = note_written,
                                 .arg = g};
    enum err e = update_target(g, &config, em);

    print_notes(g);
    if (e == ERR_OK && g->c->json)
        e = print_counts_json(g);
    else if (e == ERR_OK && g->is_dry_run)
        print_plan(g);
    else if (e == ERR_OK)
        print_written(g);
    return e == ERR_OK ? check_left_out(g, em) : e;
}

bool get_is_folder(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Is the output `to` the file of a list that has no other entry? A folder with one file stays a
 * folder, unless the output is a stream. */
static bool is_file_output(const struct file_list *l, const char *to)
{
    struct stat st;

    if (l->len != 1 || l->files != 1 || get_is_folder(to))
        return false;
    if (strcmp(to, "-") == 0 || (stat(to, &st) == 0 && !S_ISREG(st.st_mode)))
        return true;
    if (resolve_name_len(to) < strlen(to))
        return false;
    return l->entries->fault != NULL ||
           manifest_top(&l->entries->path).len == l->entries->path.len;
}

enum err get_refuse_folder_options(const struct opts *o, struct errmsg *em)
{
    bool is_mirror = opts_has(o, "delete") || opts_has(o, "dry-run");

    if (!is_mirror && !opts_has(o, "exclude") && !opts_has(o, "exclude-from") &&
        !opts_has(o, "max-delete"))
        return ERR_OK;
    err_set(em,
            "%s apply only when files are written into a folder under their "
            "own names",
            is_mirror                     ? "--delete and --dry-run"
            : opts_has(o, "exclude-from") ? "the rules of --exclude-from"
                                          : "--exclude and --max-delete");
    return ERR_INVALID;
}

enum err get_files(struct cli *c, const struct opts *o,
                   const struct get_source *src, const char *to,
                   struct errmsg *em)
{
    struct get_job g = {.c = c,
                        .o = o,
                        .src = src,
                        .is_dry_run = opts_has(o, "dry-run"),
                        .lock = PTHREAD_MUTEX_INITIALIZER};
    enum err e;

    buf_init(&g.notes, SIZE_MAX / 2);
    e = load_source(&g, em);
    if (e == ERR_OK && to != NULL && is_file_output(&g.list, to)) {
        struct get_file file = {.hash = g.list.blobs[0].hash,
                                .entry = &g.list.entries[0],
                                .is_held = g.list.blobs[0].is_held};

        e = get_refuse_folder_options(o, em);
        if (e == ERR_OK)
            e = get_single(c, o, src, &file, to, em);
    } else if (e == ERR_OK && to != NULL && strcmp(to, "-") == 0) {
        err_set(em, "the source has %zu files; write them with -o FOLDER",
                g.list.files);
        e = ERR_INVALID;
    } else if (e == ERR_OK) {
        e = write_list(&g, to, em);
    }
    cancel_parts(&g, e, em);
    json_decref(g.transfer);
    file_list_clear(&g.list);
    buf_clear(&g.notes);
    free(g.wanted);
    free(g.sizes);
    return e;
}
