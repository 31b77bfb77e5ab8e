/* firn get: resolve the source, then choose how to download it.
 *
 *   collection, name, ticket with a name, or output to a terminal
 *       get_files() writes files and folders.
 *   HASH
 *       GET /blobs/{hash} streams the blob. The node fetches missing parts
 *       from its peers during the response.
 *   HASH with transfer options, or TICKET
 *       POST /transfers runs first, and the command waits for its end.
 *
 * A name of the cluster's list is resolved once, and its content is then fetched by hash. A write during the
 * download therefore cannot mix two versions.
 *
 * The node or a member says whether a HASH is that of a collection.
 * In a pipe and without -o, a HASH is written to standard output. A TICKET
 * without a name is only fetched to the node, and its hash is printed. */
#include "cli/cmd/get.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/client/device.h"
#include "cli/client/download.h"
#include "cli/client/holders.h"
#include "cli/client/outfile.h"
#include "cli/client/pool.h"
#include "cli/client/problems.h"
#include "cli/client/resolve.h"
#include "cli/client/space.h"
#include "cli/client/summary.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/get_device.h"
#include "cli/cmd/get_files.h"
#include "cli/cmd/images/images.h"
#include "cli/util/human.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"
#include "crypto/ticket.h"
#include "formats/file_tree.h"

/* ---- transfers to the node ---- */

static json_t *peers_json(const struct opts *o, const json_t *more)
{
    json_t *list = json_array();
    const char *peer;

    for (size_t i = 0; (peer = opts_nth(o, "peer", i)) != NULL; i++) {
        if (json_array_append_new(list, json_string(peer)) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    if (more != NULL)
        json_array_extend(list, (json_t *)(uintptr_t)more);
    return list;
}

/* The field `peers` cannot name a relay, so content of a sender with a relay is requested by a ticket
 * of its own. Returns NULL if no ticket is needed. */
static const char *choose_ticket(const struct fetch_params *f,
                                 char buffer[static TICKET_TEXT_SIZE])
{
    struct ticket t = {.kind = TICKET_BLOB, .is_hashseq = f->is_sequence};

    if (f->ticket != NULL || f->sender == NULL || *f->sender->relay == '\0' ||
        hash_parse(f->hash, &t.hash) != ERR_OK)
        return f->ticket;
    t.node = *f->sender;
    ticket_format(&t, buffer);
    return buffer;
}

/* The body of POST /transfers, or NULL if an argument is not UTF-8. */
static json_t *request_json(const struct opts *o, const struct fetch_params *f)
{
    char buffer[TICKET_TEXT_SIZE];
    const char *ticket = choose_ticket(f, buffer);
    const json_t *peers = ticket == NULL ? f->peers : NULL;
    const char *tag = f->is_part || f->has_no_tag ? NULL : opts_value(o, "tag");
    const char *format = f->is_sequence ? "hash_seq" : NULL;
    json_t *rq = ticket != NULL
                     ? json_pack("{s:s, s:s*, s:s*, s:s*}", "ticket", ticket,
                                 "tag", tag, "keep", f->keep, "base", f->base)
                     : json_pack("{s:s, s:s*, s:s*, s:s*, s:s*}", "hash",
                                 f->hash, "tag", tag, "format", format, "keep",
                                 f->keep, "base", f->base);

    if (rq == NULL || (!opts_has(o, "peer") && peers == NULL))
        return rq;
    if (json_object_set_new(rq, "peers", peers_json(o, peers)) == 0)
        return rq;
    json_decref(rq);
    return NULL;
}

enum err fetch_add_scheduling(const struct opts *o, json_t *rq,
                              struct errmsg *em)
{
    const char *priority = opts_value(o, "priority");
    const char *rate = opts_value(o, "max-rate");
    unsigned deadline_s = 0;
    uint64_t max_bps = 0;
    json_auto_t *more = NULL;
    enum err e = opts_seconds(o, "deadline", &deadline_s, em);

    if (e == ERR_OK && rate != NULL)
        e = rate_parse(rate, &max_bps, em);
    if (e != ERR_OK)
        return e;
    more = json_pack("{s:s*, s:I}", "priority", priority, "max_bps",
                     (json_int_t)max_bps);
    if (more == NULL || json_object_update(rq, more) != 0 ||
        (deadline_s > 0 &&
         json_object_set_new(rq, "deadline_s", json_integer(deadline_s)) != 0))
        e = ERR_NOMEM;
    return e;
}

static enum err post_transfer(struct cli *c, json_t *rq,
                              const struct fetch_params *f, json_t **out,
                              struct errmsg *em)
{
    /* A name that is not UTF-8 is omitted. */
    if (f->name != NULL)
        (void)json_object_set_new(rq, "name", json_string(f->name));
    if (f->is_base_automatic &&
        json_object_set_new(rq, "automatic_base", json_true()) != 0)
        return ERR_NOMEM;
    return api_start_transfer(c, rq, f->is_continued, out, em);
}

/* Start a transfer. The caller releases *out. */
static enum err fetch_start(struct cli *c, const struct opts *o,
                            const struct fetch_params *f, json_t **out,
                            struct errmsg *em)
{
    json_auto_t *rq = request_json(o, f);
    enum err e = ERR_OK;

    if (rq == NULL) {
        err_set(em, "an argument is not UTF-8 text");
        return ERR_INVALID;
    }
    if (opts_has(o, "priority") || opts_has(o, "max-rate") ||
        opts_has(o, "deadline"))
        e = fetch_add_scheduling(o, rq, em);
    if (e == ERR_OK)
        e = post_transfer(c, rq, f, out, em);
    if (e == ERR_OK && *out == NULL) {
        err_set(
            em,
            "the response is empty; check that the URL belongs to a Firn node");
        e = ERR_PROTO;
    }
    return e;
}

/* ---- waiting for a transfer ---- */

void fetch_cancel(const struct cli *c, const char *id)
{
    struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/transfers/", .name = id};
    struct errmsg why = {0};
    struct cli own = *c;
    enum err e;

    interrupt_clear();
    http_serve_output(c->http, false);
    e = thing_call(&own, &t, NULL, NULL, &why);
    if (e != ERR_OK &&
        !api_is_absent(
            &own, e,
            API_ABSENT("transfer_not_found", "transfer_ended", "scope_missing"),
            NULL))
        cli_warn("The transfer may continue on the node; `firn cancel %s` "
                 "stops it.\n%s",
                 id, why.text);
}

/* After this time without data, the command checks whether any holder of a cluster's file is online. */
#define HOLDERS_CHECK_MS 3000

static bool is_of_cluster(const struct fetch_params *f)
{
    return f->file != NULL && f->file->writer[0] != '\0';
}

/* As follow_transfer(), but fails with ERR_REFUSED if only offline members have the file. */
static enum err follow_file(struct cli *c, const struct follow *what,
                            const char *writer, json_t **last,
                            struct errmsg *em)
{
    const struct thing t = {.prefix = "/api/v1/transfers/", .name = what->id};
    struct follow first = *what;
    json_auto_t *transfer = NULL;
    enum err e;

    first.deadline_ms = clock_mono_ms() + HOLDERS_CHECK_MS;
    if (what->deadline_ms != 0 && what->deadline_ms <= first.deadline_ms)
        return follow_transfer(c, what, last, em);
    e = follow_transfer(c, &first, last, em);
    if (e != ERR_TIMEOUT)
        return e;
    *em = (struct errmsg){0};
    transfer = thing_hint(c, &t);
    return holders_hint_unreachable(c, transfer, writer, em)
               ? ERR_REFUSED
               : follow_transfer(c, what, last, em);
}

static enum err follow(struct cli *c, const struct opts *o,
                       const struct fetch_params *f, const json_t *transfer,
                       json_t **last, struct errmsg *em)
{
    struct cli quiet = *c;
    struct transfer_view t;
    char label[17];
    struct follow what = {.label = f->label != NULL ? f->label : label,
                          .is_resumable = !f->is_part,
                          .expected = f->expected,
                          .check = f->check,
                          .arg = f->arg};
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    if (e != ERR_OK)
        return e;
    transfer_read(transfer, &t);
    what.id = t.id;
    snprintf(label, sizeof label, "%.16s", t.hash);
    if (timeout_s > 0)
        what.deadline_ms = clock_mono_ms() + (uint64_t)timeout_s * 1000;
    quiet.quiet |= f->is_part;
    e = is_of_cluster(f) && !opts_has(o, "peer")
            ? follow_file(&quiet, &what, f->file->writer, last, em)
            : follow_transfer(&quiet, &what, last, em);
    /* The caller cancels the transfer of a part later, because cancelling clears the
     * signal that the other threads still have to see. */
    if (!f->is_part &&
        (e == ERR_TIMEOUT || e == ERR_CANCELLED || e == ERR_CLOSED ||
         e == ERR_NO_SPACE || e == ERR_REFUSED))
        fetch_cancel(c, t.id);
    return e;
}

/* Wait for the transfer to end, and cancel it on Ctrl-C or after --timeout.
 * *transfer is replaced by its final state. Errors are those of
 * follow_transfer() and transfer_result(). */
static enum err fetch_wait(struct cli *c, const struct opts *o,
                           const struct fetch_params *f, json_t **transfer,
                           struct errmsg *em)
{
    struct transfer_view t;
    json_t *last = NULL;
    enum err e;

    transfer_read(*transfer, &t);
    if (!transfer_is_over(&t)) {
        e = follow(c, o, f, *transfer, &last, em);
        if (e != ERR_OK)
            return e;
        json_decref(*transfer);
        *transfer = last;
        transfer_read(last, &t);
    }
    summary_add(*transfer, f->is_part);
    /* The check gives a better message than the node, which knows only the size
     * of its own copy. */
    if (f->check != NULL && space_stopped(*transfer) &&
        f->check(f->arg, *transfer, em) == ERR_NO_SPACE)
        return ERR_NO_SPACE;
    e = transfer_result(c, &t, em);
    /* The exit code for "not found" would imply that the file does not exist. */
    if (is_of_cluster(f) &&
        (e == ERR_NOT_FOUND ||
         strcmp(t.error_code, err_name(ERR_UNREACHABLE)) == 0 ||
         (e == ERR_TIMEOUT && !opts_has(o, "deadline"))) &&
        holders_hint_unreachable(c, *transfer, f->file->writer, em))
        return ERR_REFUSED;
    return e;
}

enum err fetch_run(struct cli *c, const struct opts *o,
                   const struct fetch_params *f, json_t **out,
                   struct errmsg *em)
{
    enum err e = fetch_start(c, o, f, out, em);

    return e == ERR_OK ? fetch_wait(c, o, f, out, em) : e;
}

/* ---- writing one blob ---- */

/* The output of one blob. The free space is checked before the first byte is written. */
struct blob_output {
    char hash[HASH_TEXT_SIZE];
    const char *to;
    struct manifest_time mtime;
    struct outfile file;
    struct download download;
    struct space space;
    uint64_t held; /* bytes that the node has; UINT64_MAX: all */
    struct progress bar;
    uint64_t size;
    atomic_uint_fast64_t done;
};

static enum err on_output_begin(void *arg, uint64_t size, uint64_t allocated,
                                struct errmsg *em)
{
    struct blob_output *out = arg;
    struct space_need need = space_of_blob(allocated, out->held);
    enum err e =
        outfile_is_stdout(&out->file)
            ? ERR_OK
            : device_check_size(out->file.fd, out->space.target, size, em);

    out->size = size;
    return e == ERR_OK ? space_check(&out->space, &need, em) : e;
}

static void on_output_progress(void *arg, uint64_t zeros)
{
    struct blob_output *out = arg;

    progress_skip(&out->bar, zeros);
    progress_update(&out->bar, atomic_load(&out->done), out->size,
                    clock_mono_ms());
}

/* `to` is a file, or "-" for standard output. After a success, the caller must call
 * output_close(). */
static enum err output_open(struct blob_output *out, struct cli *c,
                            const struct get_source *src, const char *hash,
                            const char *to, struct errmsg *em)
{
    enum err e;

    *out = (struct blob_output){.held = UINT64_MAX,
                                .size = PROGRESS_UNKNOWN,
                                .to = to,
                                .mtime = src->file.mtime};
    e = outfile_open_with_mode(
        &out->file, to, src->file.has_mode ? src->file.mode : OUTFILE_MODE, em);
    if (e != ERR_OK)
        return e;
    snprintf(out->hash, sizeof out->hash, "%s", hash);
    http_serve_output(c->http, outfile_is_stdout(&out->file));
    space_open(&out->space, c, to);
    out->download = (struct download){
        .hash = out->hash,
        .fd = out->file.fd,
        .name = out->file.name != NULL ? out->file.name : "the output",
        .is_new_file = out->file.name != NULL,
        .done = &out->done,
        .on_begin = on_output_begin,
        .arg = out};
    return ERR_OK;
}

static enum err output_fill(struct blob_output *out, struct cli *c,
                            struct errmsg *em)
{
    bool has_bar = cli_shows_progress(c) &&
                   !(outfile_is_stdout(&out->file) && term_is_tty(stdout));
    enum err e;

    out->download.on_progress = on_output_progress;
    progress_start(&out->bar, has_bar, out->space.target, 0, PROGRESS_UNKNOWN,
                   clock_mono_ms());
    e = download_blob(c, &out->download, em);
    progress_end(&out->bar);
    return e;
}

/* Commit the file if `e` is ERR_OK; otherwise discard it and return `e`. */
static enum err output_close(struct blob_output *out, enum err e,
                             struct errmsg *em)
{
    bool is_regular = out->file.name != NULL;

    if (e != ERR_OK) {
        outfile_abort(&out->file);
        return e;
    }
    e = outfile_commit(&out->file, em);
    if (e == ERR_OK && is_regular)
        tree_set_time(out->to, &out->mtime);
    return e;
}

/* The node's error does not say in a usable form which members it could not ask. */
static void note_missing(struct cli *c, const char *hash)
{
    struct thing t = {.method = "GET",
                      .prefix = "/api/v1/blobs/",
                      .name = hash,
                      .suffix = "/providers"};
    json_auto_t *v = thing_hint(c, &t);

    if (v != NULL)
        resolve_note_missing(c, v);
}

/* The advice for "blob_not_found" would tell the user to fetch the file. */
static void explain_unfetched(struct cli *c, const char *hash, enum err e,
                              struct errmsg *em)
{
    struct errmsg text;

    note_missing(c, hash);
    if (e != ERR_NOT_FOUND)
        return;
    err_set(&text,
            "No connected node has this file, or shares it with this node.\n%s",
            problem_advice("peer_denied"));
    problem_reword(em, text.text);
}

/* Append the ids of the blob's transfers in `state`. Returns false if the node does not list them. */
static bool list_transfers(struct cli *c, const char *hash, const char *state,
                           char *ids, size_t cap)
{
    json_auto_t *page = NULL;
    path_auto_t p = {0};
    const json_t *item;
    size_t i;

    path_start(&p, "/api/v1/transfers");
    path_query(&p, "state", state);
    page = api_hint(c, path_text(&p));
    json_array_foreach(json_object_get(page, "items"), i, item)
    {
        size_t len = strlen(ids);

        if (strcmp(api_str(item, "hash"), hash) == 0)
            snprintf(ids + len, cap - len, " %s", api_str(item, "id"));
    }
    return page != NULL;
}

/* The node's transfer outlives a read. The command does not cancel it, because it may also serve a VM. */
void get_report_stopped_read(struct cli *c, const char *hash, struct errmsg *em)
{
    char ids[256] = "";

    interrupt_clear();
    http_serve_output(c->http, false);
    if (!list_transfers(c, hash, "queued", ids, sizeof ids) ||
        !list_transfers(c, hash, "running", ids, sizeof ids))
        err_set(em, "Stopped writing, but the node may continue to download "
                    "the file.\nAn administrator can find the download with "
                    "`firn transfers`, and stop it with `firn cancel`.");
    else if (*ids != '\0')
        err_set(em,
                "Stopped writing, but the node continues to download the "
                "file.\nTo stop the download, run `firn%s%s cancel%s`.",
                c->node != NULL ? " --node " : "",
                c->node != NULL ? shell_word(c->node).text : "", ids);
    else
        err_set(em, GET_STOPPED);
}

/* Write a blob to a file or, for "-", to standard output. If `is_held` is
 * false, the node fetches the missing parts from connected peers. */
static enum err get_write(struct cli *c, const struct get_source *src,
                          bool is_held, const char *to, struct errmsg *em)
{
    const char *hash = src->hash;
    struct blob_output out;
    enum err e = output_open(&out, c, src, hash, to, em);

    if (e != ERR_OK)
        return e;
    out.download.fetches = !is_held;
    if (!is_held && out.space.free != UINT64_MAX)
        out.held = blob_hint_held_bytes(c, hash);
    e = output_fill(&out, c, em);
    if (!is_held && atomic_load(&out.done) == 0 &&
        (e == ERR_NOT_FOUND || e == ERR_TIMEOUT))
        explain_unfetched(c, hash, e, em);
    e = output_close(&out, e, em);
    if (!is_held && e == ERR_CANCELLED)
        get_report_stopped_read(c, hash, em);
    return e;
}

/* ---- writing a blob during its transfer ---- */

/* The main thread follows the transfer, while a thread of a pool writes the output. */
struct overlap {
    struct cli *c;
    const struct opts *o;
    const struct fetch_params *f;
    json_t **transfer;
    struct blob_output *out;
    struct pool_config pool;
    const atomic_bool *stop; /* the writer has failed */
    atomic_bool is_arriving;
};

static enum err write_arriving(struct pool_worker *w, void *arg, size_t i,
                               struct errmsg *em)
{
    struct overlap *v = arg;
    struct download d = v->out->download;

    d.is_arriving = &v->is_arriving;
    d.stop = w->stop;
    d.done = w->done;
    return download_blob(&w->cli, &d, em);
}

static enum err check_overlap(void *arg, const json_t *transfer,
                              struct errmsg *em)
{
    const struct overlap *v = arg;
    enum err e =
        v->f->check != NULL ? v->f->check(v->f->arg, transfer, em) : ERR_OK;

    return e == ERR_OK && atomic_load(v->stop) && !interrupt_seen() ? ERR_CLOSED
                                                                    : e;
}

static enum err await_transfer(void *arg, const atomic_bool *stop,
                               struct errmsg *em)
{
    struct overlap *v = arg;
    struct fetch_params f = *v->f;
    enum err e;

    v->stop = stop;
    f.check = check_overlap;
    f.arg = v;
    e = fetch_wait(v->c, v->o, &f, v->transfer, em);
    v->pool.total = api_u64(*v->transfer, "size", PROGRESS_UNKNOWN);
    if (e == ERR_OK)
        atomic_store(&v->is_arriving, false);
    return e;
}

/* Like fetch_wait(), and write the blob into `out`. A pipe or a device receives nothing
 * until the transfer has succeeded. */
static enum err fetch_into(struct cli *c, const struct opts *o,
                           const struct fetch_params *f, json_t **transfer,
                           struct blob_output *out, struct errmsg *em)
{
    struct overlap v = {.c = c,
                        .o = o,
                        .f = f,
                        .transfer = transfer,
                        .out = out,
                        .pool = {.len = 1,
                                 .fn = write_arriving,
                                 .main = await_transfer,
                                 .arg = &v,
                                 .label = out->space.target},
                        .is_arriving = true};
    struct transfer_view t;
    enum err e;

    transfer_read(*transfer, &t);
    snprintf(out->hash, sizeof out->hash, "%s", t.hash);
    out->download.is_continued = true;
    if (out->download.is_new_file && !transfer_is_over(&t))
        return pool_run(c, &v.pool, em);
    e = fetch_wait(c, o, f, transfer, em);
    return e == ERR_OK ? output_fill(out, c, em) : e;
}

/* Print the --json result for a blob that is complete on the node. */
static enum err get_print_held(const struct cli *c, const char *hash)
{
    json_auto_t *v =
        json_pack("{s:s, s:s}", "hash", hash, "state", "completed");
    enum err e = v == NULL ? ERR_NOMEM : cli_print_json(v);

    return e;
}

enum err get_print_file(const struct cli *c, const char *hash)
{
    if (c->json)
        return get_print_held(c, hash);
    term_line(stdout, hash);
    return ERR_OK;
}

const char *get_name_on_node(const struct get_source *src)
{
    return src->is_file && src->name[0] != '\0' &&
                   strchr(src->name, '/') == NULL
               ? src->name
               : NULL;
}

/* The node finds the predecessor of a file by its name, but cannot know the name of a file that is
 * fetched without its collection. Returns NULL if the file is to get no name. */
static const char *name_on_node(const struct get_source *src,
                                const struct manifest_entry *entry,
                                char out[static MANIFEST_PART_MAX + 1])
{
    if (!src->is_collection)
        return get_name_on_node(src);
    if (entry->fault != NULL ||
        manifest_top(&entry->path).len != entry->path.len)
        return NULL;
    snprintf(out, MANIFEST_PART_MAX + 1, "%.*s", (int)entry->path.len,
             (const char *)entry->path.ptr);
    return out;
}

static bool is_image_to_device(const struct get_source *src, const char *to)
{
    return src->is_image && to != NULL && device_is_block(to);
}

enum err get_single(struct cli *c, const struct opts *o,
                    const struct get_source *src, const struct get_file *file,
                    const char *to, struct errmsg *em)
{
    struct space space;
    char name[MANIFEST_PART_MAX + 1];
    struct fetch_params f = {.hash = file->hash,
                             .name = name_on_node(src, file->entry, name),
                             .check = space_check_transfer,
                             .arg = &space,
                             .peers = src->peers,
                             .sender = &src->sender,
                             .file = &src->file,
                             .keep = "cache",
                             .has_no_tag =
                                 src->is_collection && opts_has(o, "keep"),
                             .base = src->base[0] != '\0' ? src->base : NULL,
                             .label = strcmp(to, "-") != 0 ? to : NULL};
    struct space_need need = space_of_blob(src->bytes, 0);
    struct blob_output out;
    json_auto_t *transfer = NULL;
    enum err e = ERR_OK;

    if (is_image_to_device(src, to)) {
        e = get_device(c, o, src, file, to, em);
        return e == ERR_OK ? get_print_file(c, src->hash) : e;
    }
    space_open(&space, c, to);
    need.unstarted = need.missing;
    if (file->entry->size == TREE_SIZE_UNKNOWN && f.base == NULL)
        e = space_check(&space, &need, em);
    if (e == ERR_OK)
        e = output_open(&out, c, src, file->hash, to, em);
    if (e != ERR_OK)
        return e;
    out.mtime = file->entry->mtime;
    out.download.path = file->path;
    out.download.is_urgent = true;
    e = file->is_held ? output_fill(&out, c, em)
                      : fetch_start(c, o, &f, &transfer, em);
    if (e == ERR_OK && !file->is_held)
        e = fetch_into(c, o, &f, &transfer, &out, em);
    e = output_close(&out, e, em);
    if (e != ERR_OK || outfile_names_stdout(to))
        return e;
    return get_print_file(c, src->hash);
}

/* ---- a blob without a name ---- */

static void report_fetched(const struct cli *c, const json_t *transfer,
                           uint64_t ms)
{
    char size[HUMAN_SIZE], rate[HUMAN_SIZE], copied[HUMAN_SIZE];
    struct transfer_view t;
    uint64_t fetched;

    transfer_read(transfer, &t);
    /* On a terminal, the summary of the command replaces this line. */
    if (t.sources > 0 && cli_shows_progress(c))
        return;
    fetched = t.done > t.copied ? t.done - t.copied : 0;
    human_size(fetched, size);
    human_size(t.copied, copied);
    human_rate(fetched * 1000 / (ms > 0 ? ms : 1), rate);
    if (t.copied > 0)
        cli_note(c,
                 "%s from %zu peer%s in %.1f s, and %s copied from the older "
                 "version",
                 size, t.sources, t.sources == 1 ? "" : "s", (double)ms / 1000,
                 copied);
    else if (t.sources == 0)
        cli_note(c, "%s already on the node", size);
    else
        cli_note(c, "%s from %zu peer%s in %.1f s (%s)", size, t.sources,
                 t.sources == 1 ? "" : "s", (double)ms / 1000, rate);
}

/* Only --sequence asks for the hash list of a collection instead of its files. */
static bool has_files(const struct opts *o, const struct get_source *src)
{
    return src->is_collection && !opts_has(o, "sequence");
}

/* `out` is the open output for `to`, or NULL. */
static enum err fetch(struct cli *c, const struct opts *o,
                      const struct get_source *src, const char *to,
                      struct blob_output *out, json_t **transfer,
                      struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    struct fetch_params f = {
        .ticket = src->ticket,
        .keep = has_files(o, src) ? "collection" : NULL,
        .hash = src->hash,
        .name = get_name_on_node(src),
        .is_sequence = src->is_collection,
        .peers = src->peers,
        .sender = &src->sender,
        .file = &src->file,
        .base = src->base[0] != '\0' ? src->base : NULL,
        .label = to != NULL && strcmp(to, "-") != 0 ? to : NULL};
    struct space space;
    enum err e;

    /* A file that is requested by name is cached, with or without -o. */
    if (out != NULL && src->is_named && !src->is_collection &&
        !opts_has(o, "keep"))
        f.keep = "cache";
    if (to != NULL && !src->is_collection) {
        space_open(&space, c, to);
        f.check = space_check_transfer;
        f.arg = &space;
    }
    e = fetch_start(c, o, &f, transfer, em);
    if (e != ERR_OK || opts_has(o, "detach"))
        return e;
    e = out != NULL ? fetch_into(c, o, &f, transfer, out, em)
                    : fetch_wait(c, o, &f, transfer, em);
    if (e == ERR_OK)
        report_fetched(c, *transfer, clock_mono_ms() - began_ms);
    return e;
}

/* Print the hash or, with --detach, the id of the transfer. */
static enum err print_result(const struct cli *c, const struct opts *o,
                             const json_t *transfer)
{
    struct transfer_view t;

    if (c->json)
        return cli_print_json(transfer);
    transfer_read(transfer, &t);
    term_line(stdout, opts_has(o, "detach") ? t.id : t.hash);
    return ERR_OK;
}

/* The output file is opened first, so that an unwritable file is reported
 * before the download. */
static enum err get_by_transfer(struct cli *c, const struct opts *o,
                                const struct get_source *src, const char *to,
                                struct errmsg *em)
{
    json_auto_t *transfer = NULL;
    struct blob_output out;
    bool is_written = to != NULL && !opts_has(o, "detach");
    enum err e =
        is_written ? output_open(&out, c, src, src->hash, to, em) : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = fetch(c, o, src, to, is_written ? &out : NULL, &transfer, em);
    if (is_written)
        e = output_close(&out, e, em);
    /* If the blob goes to standard output, nothing else may be printed
     * there. */
    if (e == ERR_OK && (to == NULL || !outfile_names_stdout(to)))
        e = print_result(c, o, transfer);
    return e;
}

/* Handle a blob that is already complete on the node. */
static enum err get_held(struct cli *c, const struct get_source *src,
                         const char *to, struct errmsg *em)
{
    enum err e = to != NULL ? get_write(c, src, true, to, em) : ERR_OK;

    if (e == ERR_OK && c->json && (to == NULL || !outfile_names_stdout(to)))
        e = get_print_held(c, src->hash);
    return e;
}

/* Returns whether the blob can be streamed without an explicit transfer. */
static bool can_stream(const struct cli *c, const struct opts *o,
                       const char *to)
{
    static const char *const transfers[] = {"peer",     "tag",      "sequence",
                                            "detach",   "priority", "max-rate",
                                            "deadline", "timeout",  "base"};

    for (size_t i = 0; i < sizeof transfers / sizeof *transfers; i++)
        if (opts_has(o, transfers[i]))
            return false;
    return to != NULL && !c->json;
}

/* Get one blob into a file, to standard output, or only to the node. */
static enum err get_blob(struct cli *c, const struct opts *o,
                         const struct get_source *src, const char *to,
                         struct errmsg *em)
{
    bool held = false;
    enum err e = ERR_OK;

    if (src->ticket != NULL)
        return get_by_transfer(c, o, src, to, em);
    e = fetch_is_held(c, src->hash, &held, em);
    if (e != ERR_OK)
        return e;
    /* Only a transfer uses the older version of a file. */
    if (!held && !src->is_file && can_stream(c, o, to)) {
        e = get_write(c, src, false, to, em);
        if (e == ERR_OK)
            summary_add_read(c, src->hash);
        return e;
    }
    /* Setting a tag and fetching the children of a sequence need a transfer,
     * even if the node has the blob. */
    if (held && !opts_has(o, "detach") && !opts_has(o, "tag") &&
        !opts_has(o, "keep") && !src->is_collection)
        return get_held(c, src, to, em);
    return get_by_transfer(c, o, src, to, em);
}

/* ---- resolving the source ---- */

/* Explain why `word` is not a source, and recognise common mix-ups. */
static void explain_word(const struct cli *c, const struct opts *o,
                         const char *word, struct errmsg *em)
{
    const struct resolve_how how = {.is_local = opts_has(o, "local")};
    size_t len = strlen(word);
    bool is_hex = strspn(word, "0123456789abcdefABCDEF") == len;

    if (strncasecmp(word, "doc", 3) == 0 && len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a document; use `firn docs join`");
    else if ((strncasecmp(word, "node", 4) == 0 ||
              strncasecmp(word, "endpoint", 8) == 0) &&
             len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a node; use `firn connect`");
    else if (len >= 40 && is_hex)
        err_set(em, "a hash has %d digits, but this one has %zu",
                HASH_TEXT_SIZE - 1, len);
    else if (resolve_hint_similar(c, word, &how, em))
        return;
    else if (api_hint_lacks_cluster(c))
        err_set(em, "this node has no file with this name, and is not in a "
                    "cluster\n" RESOLVE_SHARE_OR_JOIN);
    else if (len >= 8 && is_hex)
        err_set(em, "the cluster has no file with this name\n"
                    "A short hash works only on a node that has the file. Use "
                    "the name, or the complete hash from `firn ls --long`.");
    else
        err_set(em, "the cluster has no file with this name\n"
                    "`firn ls` lists the files. To get one from a node outside "
                    "the cluster, run `firn send` on that node.");
}

static json_t *ticket_peers(const struct ticket *t)
{
    char text[NODE_ADDR_TEXT_SIZE];
    json_t *list = json_array();
    size_t i = 0;

    do {
        node_addr_format(&t->node, i, text);
        json_array_append_new(list, json_string(text));
    } while (++i < t->node.len);
    return list;
}

/* A damaged ticket is passed on to the node, which explains the error. */
static void read_ticket(const char *word, struct get_source *out)
{
    struct ticket t;

    out->ticket = word;
    if (ticket_parse(word, TICKET_BLOB, &t, NULL) != ERR_OK)
        return;
    hash_format(&t.hash, out->hash);
    out->is_collection = t.is_hashseq;
    out->peers = ticket_peers(&t);
    out->sender = t.node;
    out->has_label = t.name[0] != '\0';
    out->bytes = t.bytes;
    memcpy(out->name, t.name, sizeof out->name);
}

/* If no image has a similar name, the user probably did not mean an image. */
static bool hint_is_no_image(struct cli *c, const struct image_ref *ref)
{
    char nearest[IMAGE_REF_SIZE], hash[HASH_TEXT_SIZE];

    return image_nearest(c, ref->name, nearest, NULL) == ERR_OK &&
           *nearest == '\0' &&
           image_find_content(c, ref, "", hash, NULL) == ERR_NOT_FOUND;
}

/* Resolve an image such as "debian:12.4". Files and tags take
 * precedence. */
static enum err find_image(struct cli *c, const struct opts *o,
                           const char *word, struct get_source *out,
                           struct errmsg *em)
{
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    if (e == ERR_OK)
        e = image_source(c, &ref, out, em);
    if (e == ERR_INVALID || (e == ERR_NOT_FOUND && hint_is_no_image(c, &ref))) {
        explain_word(c, o, word, em);
        e = ERR_NOT_FOUND;
    }
    return e;
}

/* An image stays available while no member responds, unless the node knows a file of that name. */
static enum err find_image_offline(struct cli *c, const struct opts *o,
                                   const char *word, struct get_source *out,
                                   struct errmsg *em)
{
    const struct resolve_how how = {.is_local = true};
    struct errmsg unavailable = *em;
    struct resolved resolved;
    enum err e = resolve_word(c, word, &how, &resolved, em);

    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    *em = (struct errmsg){0};
    e = e == ERR_OK ? ERR_NOT_FOUND : find_image(c, o, word, out, em);
    if (e != ERR_NOT_FOUND)
        return e;
    *em = unavailable;
    return ERR_REFUSED;
}

/* A consumer that reaches no member delivers what it keeps under that name. The cluster may have a newer
 * version, which may already be at the target, so the command must not be able to replace anything. */
static bool find_kept_offline(struct cli *c, const struct opts *o,
                              const char *word, struct resolved *out)
{
    const char *to = opts_value(o, "output");
    struct stat st;

    if (opts_has(o, "owner") || opts_has(o, "force") || opts_has(o, "delete") ||
        (to != NULL && (strcmp(to, "-") == 0 ||
                        (stat(to, &st) == 0 && !S_ISDIR(st.st_mode)))) ||
        !resolve_hint_kept(c, word, out))
        return false;
    cli_warn("No full member responds, so this is the version that this node "
             "keeps. The cluster may have another one.");
    return true;
}

static enum err find_part(struct cli *c, const struct opts *o, const char *word,
                          struct get_source *src, struct errmsg *em)
{
    size_t skipped = src->file.name_len + 1;
    char *path = strndup(word + skipped, resolve_name_len(word) - skipped);
    enum err e =
        path != NULL ? get_select_part(c, o, src, path, em) : ERR_NOMEM;

    free(path);
    return e;
}

#define OUTDATED                                                               \
    "this node has seen a newer version of the folder than the members have"

/* An older version would make a mirror delete the newer files. */
static enum err report_outdated(const struct opts *o, struct errmsg *em)
{
    if (!opts_has(o, "delete")) {
        struct errmsg warning = {0};

        err_set(&warning, "warning: " OUTDATED);
        cli_complain(ERR_OK, &warning);
        return ERR_OK;
    }
    err_set(em, OUTDATED ", so nothing was changed\n"
                         "They may have been restored from a backup. Send the "
                         "intended version again.");
    return ERR_CONFLICT;
}

/* The caller frees `out->part`. */
static enum err find_named(struct cli *c, const struct opts *o,
                           const char *word, struct get_source *out,
                           struct errmsg *em)
{
    const struct resolve_how how = {.owner = opts_value(o, "owner"),
                                    .is_local = opts_has(o, "local"),
                                    .accepts_path = true,
                                    .is_for_reading = true};
    bool may_be_image = how.owner == NULL && strchr(word, ':') != NULL;
    struct resolved resolved;
    enum err e = resolve_word(c, word, &how, &resolved, em);

    if (e != ERR_OK && strcmp(c->problem, "list_unavailable") == 0) {
        if (may_be_image)
            return find_image_offline(c, o, word, out, em);
        if (!find_kept_offline(c, o, word, &resolved)) {
            snprintf(c->problem, sizeof c->problem, "list_unavailable");
            return e;
        }
        *em = (struct errmsg){0};
        e = ERR_OK;
    }
    if (may_be_image && e == ERR_NOT_FOUND)
        return find_image(c, o, word, out, em);
    if (resolved.is_unknown)
        explain_word(c, o, word, em);
    else if (e == ERR_NOT_FOUND && how.owner != NULL && !resolved.is_deleted &&
             api_hint_lacks_cluster(c))
        err_set(em, "--owner needs a cluster.\n" RESOLVE_SHARE_OR_JOIN);
    if (e != ERR_OK)
        return e;
    memcpy(out->hash, resolved.hash, sizeof out->hash);
    memcpy(out->name, resolved.name, sizeof out->name);
    out->is_collection = resolved.is_collection;
    out->is_named = true;
    out->is_file = resolved.is_file;
    out->file = resolved.file;
    if (out->file.is_outdated && (e = report_outdated(o, em)) != ERR_OK)
        return e;
    return out->is_file && out->file.name_len < resolve_name_len(word)
               ? find_part(c, o, word, out, em)
               : ERR_OK;
}

enum err get_resolve(struct cli *c, const struct opts *o, const char *word,
                     char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    struct get_source src = {0};
    bool is_hash = text_is_hash(word);
    enum err e = is_hash ? ERR_OK : find_named(c, o, word, &src, em);

    snprintf(out, HASH_TEXT_SIZE, "%s", is_hash ? word : src.hash);
    get_part_free(src.part);
    return e;
}

/* Users may paste the entire output line of `firn send` as one argument. Its
 * spaces have already been removed. */
static const char *skip_command(const char *pasted)
{
    static const char command[] = "firnget";

    return strncmp(pasted, command, sizeof command - 1) == 0
               ? pasted + sizeof command - 1
               : pasted;
}

/* `pasted` is `word` after pasted_clean(). A name is looked up by `word`,
 * because it may contain spaces. */
static enum err find_source(struct cli *c, const struct opts *o,
                            const char *word, const char *pasted,
                            struct get_source *out, struct errmsg *em)
{
    struct hash h;

    if (strncasecmp(pasted, "blob", 4) == 0 && strlen(pasted) > HASH_TEXT_SIZE)
        read_ticket(pasted, out);
    else if (text_is_hash(pasted) && hash_parse(pasted, &h) == ERR_OK)
        hash_format(&h, out->hash);
    else
        return find_named(c, o, word, out, em);
    if (!opts_has(o, "sequence"))
        return ERR_OK;
    if (out->ticket != NULL) {
        err_set(em, "--sequence applies only to a hash; a ticket already "
                    "contains that information");
        return ERR_INVALID;
    }
    out->is_collection = true;
    return ERR_OK;
}

/* Look up the file name and type of a source that was given only by hash or
 * ticket. */
static enum err find_details(struct cli *c, struct get_source *src,
                             struct errmsg *em)
{
    const struct resolve_how how = {.is_for_reading = true};
    struct resolved resolved;
    enum err e = resolve_word(c, src->hash, &how, &resolved, em);

    if (e == ERR_OK) {
        memcpy(src->name, resolved.name, sizeof src->name);
        /* A ticket for the list alone would not fetch the files. */
        if (resolved.is_collection)
            src->ticket = NULL;
        src->is_collection |= resolved.is_collection;
    }
    if (resolved.is_unknown)
        *em = (struct errmsg){0};
    return resolved.is_unknown ? ERR_OK : e;
}

/* ---- the older version ---- */

struct only_file {
    char *hash;
    size_t files;
};

static enum err note_file(const json_t *item, void *arg)
{
    struct only_file *only = arg;
    const char *hash = api_str(item, "hash");

    if (strlen(hash) == HASH_TEXT_SIZE - 1 && only->files++ == 0)
        memcpy(only->hash, hash, HASH_TEXT_SIZE);
    return ERR_OK;
}

/* Resolve --base to a blob. A collection with one file, as `firn send` creates
 * it, stands for that file. */
static enum err find_base(struct cli *c, const struct opts *o, const char *word,
                          char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    struct only_file only = {.hash = out};
    struct resolved resolved;
    struct get_source image = {0};
    enum err e = resolve_stored(c, word, &resolved, em);

    if (e == ERR_NOT_FOUND && strchr(word, ':') != NULL) {
        e = find_image(c, o, word, &image, em);
        if (e == ERR_OK) {
            memcpy(out, image.hash, HASH_TEXT_SIZE);
            return ERR_OK;
        }
    }
    if (e == ERR_NOT_FOUND)
        err_set(em, "--base: no file or image has this name");
    if (e != ERR_OK)
        return e;
    memcpy(out, resolved.hash, HASH_TEXT_SIZE);
    if (!resolved.is_collection)
        return ERR_OK;
    e = pages_walk_collection(c, resolved.hash, note_file, &only, em);
    if (e == ERR_OK && only.files != 1) {
        err_set(em, "--base works with a single file, but %s has %zu files",
                word, only.files);
        e = ERR_INVALID;
    }
    return e;
}

/* ---- the command ---- */

/* Returns the file or folder to write, "-" for standard output, or NULL if the command names none. */
static const char *choose_output(const struct cli *c, const struct opts *o,
                                 const struct get_source *src)
{
    if (opts_has(o, "output"))
        return opts_value(o, "output");
    return src->ticket == NULL && !c->json && !opts_has(o, "detach") &&
                   !opts_has(o, "keep")
               ? "-"
               : NULL;
}

/* Returns whether files are written under their own names. A script that names
 * one blob by hash or ticket gets its bytes or only a transfer. */
static bool wants_files(const struct cli *c, const struct opts *o,
                        const struct get_source *src)
{
    const char *to = opts_value(o, "output");

    if (opts_has(o, "detach"))
        return false;
    if (opts_has(o, "keep"))
        return is_image_to_device(src, to);
    if (to != NULL)
        return src->is_image || has_files(o, src) ||
               ((src->has_label || src->is_file) && get_is_folder(to)) ||
               (src->is_file && resolve_name_len(to) < strlen(to));
    if (src->is_named || src->has_label ||
        (src->is_collection && src->ticket != NULL))
        return true;
    return src->hash[0] != '\0' && term_is_tty(stdout) && !c->json;
}

/* Fetch the file with --base first, so that the transfer of the collection
 * finds it on the node. */
static enum err keep_only_file(struct cli *c, const struct opts *o,
                               struct get_source *src, struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    json_auto_t *transfer = NULL;
    enum err e;

    if (opts_has(o, "detach")) {
        err_set(em, "--base and --detach can be combined only for a single "
                    "file, but this source is a folder");
        return ERR_INVALID;
    }
    e = get_only_file(c, o, src, &transfer, em);
    if (e == ERR_OK)
        report_fetched(c, transfer, clock_mono_ms() - began_ms);
    src->base[0] = '\0';
    return e;
}

/* Write the files of a collection to `to`. With --keep, the node first gets all of them. */
static enum err write_collection(struct cli *c, const struct opts *o,
                                 const struct get_source *src, const char *to,
                                 struct errmsg *em)
{
    json_auto_t *transfer = NULL;
    enum err e = opts_has(o, "keep")
                     ? fetch(c, o, src, NULL, NULL, &transfer, em)
                     : ERR_OK;

    return e == ERR_OK ? get_files(c, o, src, to, em) : e;
}

static bool is_bare_hash(const struct get_source *src)
{
    return src->ticket == NULL && !src->is_named && !src->is_image &&
           !src->is_collection;
}

enum err get_run(struct cli *c, const struct opts *o, struct get_source *src,
                 struct errmsg *em)
{
    const char *to = opts_value(o, "output");
    unsigned timeout_s = 0;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    if (e == ERR_OK && to != NULL && opts_has(o, "detach")) {
        err_set(em,
                "--detach writes no file, so it cannot be combined with -o");
        e = ERR_INVALID;
    }
    if (e == ERR_OK && opts_has(o, "base"))
        e = find_base(c, o, opts_value(o, "base"), src->base, em);
    if (e == ERR_OK && is_bare_hash(src) && !wants_files(c, o, src))
        e = find_details(c, src, em);
    if (e != ERR_OK)
        return e;
    if (wants_files(c, o, src)) {
        if (!src->is_named && !src->has_label && !src->is_collection)
            e = find_details(c, src, em);
        return e == ERR_OK ? get_files(c, o, src, to, em) : e;
    }
    e = get_refuse_folder_options(o, em);
    if (e == ERR_OK && src->base[0] != '\0' && src->is_collection)
        e = keep_only_file(c, o, src, em);
    if (e != ERR_OK)
        return e;
    to = choose_output(c, o, src);
    return to != NULL && has_files(o, src) ? write_collection(c, o, src, to, em)
                                           : get_blob(c, o, src, to, em);
}

static enum err cmd_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *word = opts_arg(o, 0);
    char *pasted = strdup(word);
    struct get_source src = {0};
    enum err e = pasted == NULL
                     ? ERR_NOMEM
                     : pasted_clean(pasted, pasted, strlen(pasted) + 1);

    if (e == ERR_OK)
        e = find_source(c, o, word, skip_command(pasted), &src, em);
    if (e == ERR_OK) {
        cli_note_relay(c, "ticket", src.sender.relay);
        e = get_run(c, o, &src, em);
    }
    get_part_free(src.part);
    json_decref(src.peers);
    free(pasted);
    if (e == ERR_CANCELLED && interrupt_seen())
        err_set(em, GET_STOPPED);
    /* A ticket or a hash would only push the message off the screen. */
    if (strlen(word) >= HASH_TEXT_SIZE - 1 && em->text[0] != '\0')
        return e;
    return cli_result(e, em, "get %.64s", word);
}

/* ---- options and help ---- */

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write to FILE; \"-\" is standard output"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "also try this node; can be repeated"},
    RESOLVE_OPT_OWNER,
    {"local", 0, NULL, OPT_NOTHING,
     "use this node's own list, which may be outdated"},
    {"base", 'b', "WHAT", OPT_THINGS,
     "fetch only what differs from this older version"},
    {"tag", 't', "NAME", OPT_TAGS, "tag the download on the node"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "get HASH as a hash list, and fetch its entries"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, such as 10MB/s or 500KiB/s"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "make the node stop the transfer after this time"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and exit"},
    {"force", 'f', NULL, OPT_NOTHING, "replace files that differ"},
    {"delete", 0, NULL, OPT_NOTHING,
     "replace files, and delete what the folder lacks"},
    {"max-delete", 0, "N", OPT_NOTHING,
     "change nothing if more would be deleted"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "neither write nor delete these; can be repeated"},
    {"exclude-from", 0, "FILE", OPT_FILES,
     "read a list of rsync, or a .gitignore file"},
    {"dry-run", 'n', NULL, OPT_NOTHING,
     "list what would change, and change nothing"},
    {"checksum", 0, NULL, OPT_NOTHING,
     "read all existing files to compare them"},
    {"keep", 'k', NULL, OPT_NOTHING,
     "keep on the node; write a file only with -o"},
    {0},
};

const struct cmd get_commands[] = {
    {.name = "get",
     .synopsis = "WHAT",
     .summary = "download a file, a folder or an image",
     .help =
         "Write a file or folder into the current directory. WHAT is a name\n"
         "from `firn ls`, a ticket from `firn send`, a hash, or an image such\n"
         "as debian:12.4. The name models/llama.bin writes llama.bin. A path\n"
         "inside a folder, such as data/val, downloads only that part.\n"
         "\n"
         "A name means the cluster's current version. If that is unreachable,\n"
         "the command fails, and never writes an older one. A new file gets\n"
         "the stored mode under the umask; an existing one keeps its mode.\n"
         "\n"
         "Local files that are already identical are skipped. Without\n"
         "--force, a file that differs is not replaced, and existing files\n"
         "and folders keep their permissions. However, the file that -o names\n"
         "is always replaced. A file appears under its name only when it is\n"
         "complete. Ctrl-C cancels the transfer; run the command again to\n"
         "resume it. However, the node can continue to download a HASH that\n"
         "goes to -o or to a pipe. The command then prints the `firn cancel`\n"
         "that stops the download.\n"
         "\n"
         "With --delete, a received folder becomes equal to the sender's.\n"
         "Everything else inside it is deleted, including files that you have\n"
         "added, but not the paths of --exclude. The deletions follow the\n"
         "download, unless it fits only after them. Nothing beside that\n"
         "folder is deleted. If the sender's folder has no files, the\n"
         "deletions need --force. If the members have lost a version that\n"
         "this node has seen, as in a restore, --delete fails.\n"
         "\n"
         "If the cluster has never had the name, WHAT can also be a tag of\n"
         "this node, or the name of a download. From a node outside the\n"
         "cluster, you can download only what that node has shared.\n"
         "\n"
         "If the node has an older version of a large file, under the same\n"
         "name or at the same path of a folder, it downloads only the changed\n"
         "parts. --base names a different older version.\n"
         "\n"
         "When standard output is not a terminal and -o is not given, the\n"
         "content of a HASH goes to standard output; a folder needs -o. In\n"
         "the same situation, a TICKET that contains no file name is only\n"
         "downloaded to the node, and the hash is printed. The node fetches\n"
         "missing parts of a HASH from the nodes given with --peer, or from\n"
         "connected nodes.\n"
         "\n"
         "See also docs/files.md.",
     .options = get_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_SOURCES,
     .exec = cmd_get},
    {0},
};
