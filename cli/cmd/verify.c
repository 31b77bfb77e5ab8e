/* The node verifies one blob per request. The blob of a collection is only a list of
 * hashes, so the client requests the check of each file. */
#include "cli/cmd/verify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/api.h"
#include "cli/client/get_list.h"
#include "cli/client/pool.h"
#include "cli/client/resolve.h"
#include "cli/cmd/images/images.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"

enum { CONNECTIONS = 4 }; /* few, because each request reads from the disk */

/* The result for a blob, or the sum for a collection. */
struct verdict {
    bool is_ok;
    uint64_t checked, bad, missing; /* bytes */
};

/* For a damaged or incomplete blob, the node responds with status 200 and
 * {"ok":false}, because the check itself succeeded. */
static struct verdict read_verdict(const json_t *v)
{
    return (struct verdict){.is_ok = api_flag(v, "ok"),
                            .checked = api_u64(v, "checked_bytes", 0),
                            .bad = api_u64(v, "bad_bytes", 0),
                            .missing = api_u64(v, "missing_bytes", 0)};
}

static enum err request_check(struct cli *c, const char *hash, json_t **out,
                              struct errmsg *em)
{
    struct thing t = {.method = "POST",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/verify",
                      .is_slow = true};

    return thing_call(c, &t, NULL, out, em);
}

/* ---- the files of a collection ---- */

struct file_check {
    size_t first; /* the first entry with the same hash; only it is checked */
    struct verdict verdict;
};

struct folder_check {
    struct file_list list;
    struct file_check *files; /* per entry */
};

static enum err check_file(struct pool_worker *w, void *arg, size_t i,
                           struct errmsg *em)
{
    struct folder_check *f = arg;
    json_auto_t *v = NULL;
    enum err e;

    if (f->list.entries[i].kind != MANIFEST_FILE || f->files[i].first != i)
        return ERR_OK;
    /* A node need not store the empty blob, so it may not find it. */
    f->files[i].verdict.is_ok = f->list.entries[i].size == 0;
    if (f->files[i].verdict.is_ok)
        return ERR_OK;
    e = request_check(&w->cli, f->list.blobs[i].hash, &v, em);
    if (e == ERR_OK)
        f->files[i].verdict = read_verdict(v);
    atomic_fetch_add(w->done, f->files[i].verdict.checked);
    /* A file that the node lacks keeps the initial verdict, which is not ok. */
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err find_duplicates(struct folder_check *f)
{
    json_auto_t *seen = json_object();
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < f->list.len; i++) {
        const char *hash = f->list.blobs[i].hash;

        f->files[i].first = (size_t)api_u64(seen, hash, i);
        if (f->files[i].first == i &&
            json_object_set_new(seen, hash, json_integer((json_int_t)i)) != 0)
            e = ERR_NOMEM;
    }
    return e;
}

/* Name each file that failed, and add the results to `sum`. */
static void report_files(const struct folder_check *f, struct verdict *sum,
                         struct errmsg *em)
{
    size_t damaged = 0, incomplete = 0;

    for (size_t i = 0; i < f->list.len; i++) {
        const struct verdict *own = &f->files[i].verdict;
        const struct verdict *shared = &f->files[f->files[i].first].verdict;
        const struct slice *path = &f->list.entries[i].path;
        char line[ERRMSG_MAX];

        sum->checked += own->checked;
        sum->bad += own->bad;
        sum->missing += own->missing;
        if (f->list.entries[i].kind != MANIFEST_FILE || shared->is_ok)
            continue;
        damaged += shared->bad > 0;
        incomplete += shared->bad == 0;
        snprintf(line, sizeof line, "firn: %s: %.*s",
                 shared->bad > 0 ? "damaged" : "incomplete", (int)path->len,
                 (const char *)path->ptr);
        term_line(stderr, line);
    }
    sum->is_ok = damaged + incomplete == 0;
    if (!sum->is_ok)
        err_set(em,
                "%zu damaged and %zu incomplete of %zu file%s\n"
                "Run `firn get --keep` to fetch the missing parts, or add the "
                "folder again.",
                damaged, incomplete, f->list.files,
                f->list.files == 1 ? "" : "s");
}

static enum err check_files(struct cli *c, struct folder_check *f,
                            const char *label, struct errmsg *em)
{
    struct pool_config config = {.len = f->list.len,
                                 .fn = check_file,
                                 .arg = f,
                                 .connections = CONNECTIONS,
                                 .label = label,
                                 .total = PROGRESS_UNKNOWN};
    enum err e;

    f->files = calloc(f->list.len + 1, sizeof *f->files);
    e = f->files != NULL ? find_duplicates(f) : ERR_NOMEM;
    return e == ERR_OK ? pool_run(c, &config, em) : e;
}

/* If `hash` is a collection, add the results of its files to `sum`. `em` explains a
 * verdict that is not ok. */
static enum err check_folder(struct cli *c, const char *hash,
                             struct verdict *sum, struct errmsg *em)
{
    struct folder_check f = {0};
    struct resolved resolved;
    enum err e = resolve_local(c, hash, &resolved, em);

    if (e != ERR_OK || !resolved.is_collection)
        return e;
    e = pages_walk_collection(c, hash, file_list_add, &f.list, em);
    if (e == ERR_NOT_FOUND) {
        err_set(em,
                "its files cannot be checked, because the node has no list "
                "of their names; `firn get --keep` fetches a folder's list");
        e = ERR_UNSUPPORTED;
    } else if (e == ERR_CONFLICT) {
        err_set(em, "the list of the folder's files is damaged or incomplete");
        sum->is_ok = false;
        e = ERR_OK;
    } else if (e == ERR_OK) {
        e = check_files(c, &f, resolved.name, em);
        if (e == ERR_OK)
            report_files(&f, sum, em);
    }
    file_list_clear(&f.list);
    free(f.files);
    return e;
}

/* ---- the command ---- */

static enum err print_json(json_t *v, const struct verdict *sum)
{
    json_t *totals = json_pack("{s:b, s:I, s:I, s:I}", "ok", (int)sum->is_ok,
                               "checked_bytes", (json_int_t)sum->checked,
                               "bad_bytes", (json_int_t)sum->bad,
                               "missing_bytes", (json_int_t)sum->missing);

    return json_object_update_new(v, totals) == 0 ? cli_print_json(v)
                                                  : ERR_NOMEM;
}

static enum err verify_one(struct cli *c, const struct opts *o,
                           const struct resolved *match, struct errmsg *em)
{
    const char *hash = match->hash;
    json_auto_t *v = NULL;
    enum err e = request_check(c, hash, &v, em);
    struct verdict sum = read_verdict(v);

    if (e == ERR_OK && sum.is_ok)
        e = check_folder(c, hash, &sum, em);
    else if (e == ERR_OK && sum.bad > 0)
        err_set(em, "the file is damaged on disk; the node will fetch it again "
                    "from another node that has it");
    else if (e == ERR_OK)
        err_set(em, "the file is incomplete; `firn get` fetches the rest");
    if (e == ERR_OK && c->json)
        e = print_json(v, &sum);
    if (e == ERR_OK && !sum.is_ok)
        e = ERR_MISMATCH;
    if (e == ERR_OK && !c->json) {
        term_put(stdout, hash);
        puts(c->quiet ? "" : "  ok");
    }
    return e;
}

/* As in `firn get`, files and tags take precedence over an image such as "debian:12.4". */
static enum err resolve_file_or_image(struct cli *c, const char *word,
                                      struct resolved *out, struct errmsg *em)
{
    json_auto_t *image = NULL;
    struct errmsg missing;
    enum err e = text_is_hash(word) ? resolve_hash(c, word, out, em)
                                    : resolve_stored(c, word, out, em);

    if (e != ERR_NOT_FOUND || strchr(word, ':') == NULL)
        return e;
    missing = *em;
    e = image_find_word(c, word, &image, em);
    if (e != ERR_OK)
        return e;
    if (image != NULL)
        return resolve_hash(c, api_str(image, "hash"), out, em);
    *em = missing;
    return ERR_NOT_FOUND;
}

enum err cmd_verify(struct cli *c, const struct opts *o, struct errmsg *em)
{
    return resolve_each_with(c, o, 0, "verify", resolve_file_or_image,
                             verify_one);
}
