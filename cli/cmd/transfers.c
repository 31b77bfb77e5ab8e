/* firn transfers, cancel, pause, resume, priority and watch. This file also
 * parses and follows transfers for `firn get`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/peer.h"
#include "cli/client/summary.h"
#include "cli/client/watch.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/events.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/transfers.h"
#include "cli/util/human.h"
#include "cli/util/output.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

/* ---- parsing a transfer ---- */

/* The API specifies a string, but a number is accepted too. */
static void read_id(const json_t *v, char *out, size_t cap)
{
    const json_t *id = json_object_get(v, "id");

    if (json_is_integer(id))
        snprintf(out, cap, "%" JSON_INTEGER_FORMAT, json_integer_value(id));
    else
        snprintf(out, cap, "%s", api_str(v, "id"));
}

static size_t count_sources(const json_t *sources)
{
    size_t n = 0, i;
    const json_t *source;

    json_array_foreach(sources, i, source) n += api_u64(source, "bytes", 0) > 0;
    return n;
}

/* The name of the image, configuration, folder or file. */
static const char *read_name(const json_t *v)
{
    const char *tag = api_str(v, "tag");
    const char *image = api_str(json_object_get(v, "import"), "image");
    const char *folder = api_str(json_object_get(v, "part_of"), "name");

    if (strncmp(tag, "image:", strlen("image:")) == 0)
        return tag + strlen("image:");
    if (*image != '\0')
        return image;
    if (*api_str(v, "configuration") != '\0' && term_is_tty(stdout))
        return api_str(v, "configuration");
    if (*folder != '\0')
        return folder;
    return term_is_tty(stdout) ? file_shown_name(v) : api_str(v, "name");
}

void transfer_read(const json_t *v, struct transfer_view *out)
{
    const json_t *error = json_object_get(v, "error");

    *out = (struct transfer_view){
        .hash = api_str(v, "hash"),
        .name = read_name(v),
        .bottleneck = json_object_get(v, "bottleneck"),
        .state = api_str(v, "state"),
        .error = api_str(v, "error"),
        .error_code = api_str(error, "code"),
        .request_id = api_str(v, "request_id"),
        .size = api_u64(v, "size", TRANSFER_SIZE_UNKNOWN),
        .expected = api_u64(v, "expected_size", 0),
        .done = api_u64(v, "bytes_done", 0),
        /* The first child of a folder is the list of its names. */
        .files = sub_or_zero(api_u64(v, "children", 0), 1),
        .files_done = sub_or_zero(api_u64(v, "children_done", 0), 1),
        .copied = api_u64(v, "bytes_copied", 0),
        .wire = api_u64(v, "bytes_wire", 0),
        .zeros = api_u64(v, "saved_zeros", 0),
        .compression = api_u64(v, "saved_compression", 0),
        .left_s = api_u64(v, "remaining_s", UINT64_MAX),
        .rate = api_u64(v, "rate_bps", 0),
        .sources = count_sources(json_object_get(v, "sources")),
        .source_list = json_object_get(v, "sources"),
        .priority = api_str(v, "priority"),
        .position = api_u64(v, "position", 0),
        .attempts = api_u64(v, "attempts", 0),
        .next_attempt = api_str(v, "next_attempt"),
    };
    if (json_is_object(json_object_get(v, "import")))
        out->import = json_object_get(v, "import");
    if (out->import != NULL && out->hash[strspn(out->hash, "0")] == '\0')
        out->hash = "";
    read_id(v, out->id, sizeof out->id);
    out->is_relay_only = api_flag(error, "relay_only");
    if (json_is_object(error))
        out->error = api_str(error, "detail");
}

void transfer_unsized_text(const struct transfer_view *t,
                           char out[static TRANSFER_UNSIZED_SIZE])
{
    char files[HUMAN_FILES_SIZE] = "", done[HUMAN_SIZE];

    if (t->files > 0)
        human_files(t->files_done, t->files, files);
    human_size(t->done, done);
    snprintf(out, TRANSFER_UNSIZED_SIZE, "%s%s%s", files,
             t->files > 0 ? "  " : "", done);
}

bool transfer_left(const struct transfer_view *t, uint64_t *out_s)
{
    if (strcmp(t->state, "running") != 0 || t->rate == 0 ||
        t->size == TRANSFER_SIZE_UNKNOWN || t->done > t->size)
        return false;
    *out_s =
        t->left_s != UINT64_MAX ? t->left_s : (t->size - t->done) / t->rate;
    return true;
}

static void format_limit(uint64_t rate, char *out, size_t size)
{
    char text[HUMAN_SIZE];

    human_limit(rate, text);
    snprintf(out, size, " (%s)", text);
}

void transfer_bottleneck_text(const struct transfer_view *t,
                              char out[static TRANSFER_BOTTLENECK_SIZE])
{
    const json_t *b = t->bottleneck, *link = json_object_get(b, "link");
    uint64_t limit = api_u64(json_object_get(b, "limit"), "bytes_per_s", 0);
    uint64_t others = api_u64(b, "other_sources", 0);
    double rtt_ms = json_number_value(json_object_get(link, "rtt_ms"));
    char figures[64] = "", rest[48] = "";

    if (limit > 0)
        format_limit(limit, figures, sizeof figures);
    else if (json_is_object(link))
        snprintf(figures, sizeof figures, " (%.*f ms round trip, %.1f %% loss)",
                 rtt_ms < 10, rtt_ms,
                 100 * json_number_value(json_object_get(link, "loss")));
    else if (json_is_object(b) && t->position > 0)
        snprintf(figures, sizeof figures, " (position %" PRIu64 ")",
                 t->position);
    if (others > 0)
        snprintf(rest, sizeof rest, ", the main one of %" PRIu64 " sources",
                 others + 1);
    snprintf(out, TRANSFER_BOTTLENECK_SIZE, "%.140s%s%s", api_str(b, "summary"),
             figures, rest);
}

bool transfer_is_over(const struct transfer_view *t)
{
    return strcmp(t->state, "completed") == 0 ||
           strcmp(t->state, "failed") == 0 ||
           strcmp(t->state, "cancelled") == 0;
}

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text), end_len = strlen(end);

    return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

/* A code is the name of an `enum err` with an optional prefix, as in
 * "blob_not_found". Only errors with their own exit code are distinguished. */
static enum err err_from_code(const char *code)
{
    static const enum err kinds[] = {ERR_NOT_FOUND, ERR_MISMATCH, ERR_TIMEOUT,
                                     ERR_CANCELLED};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (ends_with(code, err_name(kinds[i])))
            return kinds[i];
    }
    return ERR_REFUSED;
}

static const char offline_text[] =
    "is offline, and no other node has this file.";

/* Each text continues a sentence that begins with the name of the source. */
static const struct source_failure {
    enum err code;
    const char *text;
} source_failures[] = {
    {ERR_UNREACHABLE, offline_text},
    {ERR_TIMEOUT, offline_text},
    {ERR_NOT_FOUND,
     "does not have this file, or does not share it with this node."},
    {ERR_MISMATCH, "sent data that does not match the hash of this file."},
    {ERR_AUTH,
     "is no longer at its address; a different node responded there."},
};

/* NULL if the table does not cover the error of `source`. */
static const char *describe_source(const json_t *source)
{
    const char *code = api_str(json_object_get(source, "error"), "code");

    for (size_t i = 0; i < sizeof source_failures / sizeof *source_failures;
         i++)
        if (strcmp(code, err_name(source_failures[i].code)) == 0)
            return source_failures[i].text;
    return NULL;
}

/* Names the first source, which is the sender of a ticket. Returns false if the
 * node's own message is more useful: the transfer failed for a local reason, or
 * another source needs an iroh relay. */
static bool explain_sources(struct cli *c, const struct transfer_view *t,
                            struct errmsg *em)
{
    const json_t *first = json_array_get(t->source_list, 0);
    const char *id = api_str(first, "peer"), *text = describe_source(first);
    const char *relay_error =
        api_str(json_object_get(first, "error"), "relay_error");
    char name[PEER_LABEL_SIZE];
    json_auto_t *names = NULL;

    if (t->is_relay_only && *relay_error != '\0') {
        char clean[ERRMSG_MAX];

        term_clean(relay_error, clean, sizeof clean);
        err_set(em, "%s", clean);
        problem_add_details(em, t->error);
        return true;
    }
    if (text == NULL || t->is_relay_only ||
        strcmp(api_str(json_object_get(first, "error"), "code"),
               t->error_code) != 0)
        return false;
    names = peer_hint_names(c);
    term_clean(api_str(names, id), name, sizeof name);
    if (*name == '\0')
        snprintf(name, sizeof name, "The node %.10s", id);
    err_set(em, "%s %s", name, text);
    if (strcmp(t->error_code, err_name(ERR_NOT_FOUND)) == 0)
        err_append(em, "\n%s", problem_advice("peer_denied"));
    problem_add_details(em, t->error);
    return true;
}

enum err transfer_result(struct cli *c, const struct transfer_view *t,
                         struct errmsg *em)
{
    if (strcmp(t->state, "completed") == 0)
        return ERR_OK;
    if (strcmp(t->state, "cancelled") == 0) {
        err_set(em, "the transfer was cancelled");
        return ERR_CANCELLED;
    }
    if (!explain_sources(c, t, em))
        err_set(em, "%s",
                *t->error != '\0'
                    ? t->error
                    : "the transfer failed; see `firn logs` for the reason");
    problem_add_request(em, t->request_id);
    /* The command reacts as if the node had refused the request. */
    if (strcmp(t->error_code, "no_space") == 0)
        snprintf(c->problem, sizeof c->problem, "%s", t->error_code);
    return err_from_code(t->error_code);
}

/* ---- following a transfer ---- */

struct transfer_watch {
    const struct follow *what;
    struct progress bar;
    json_t *last; /* the latest event, or NULL */
    bool is_over;
    struct errmsg why; /* of the current request */
};

/* Flush each line, because the reader of a pipe is waiting for it. */
static enum err print_now(const json_t *v)
{
    enum err e = cli_print_json(v);

    return e == ERR_OK ? output_flush() : e;
}

void transfer_estimate_size(struct transfer_view *t, uint64_t expected)
{
    uint64_t data = t->done > t->zeros ? t->done - t->zeros : 0;

    if (t->size != TRANSFER_SIZE_UNKNOWN || data >= expected)
        return;
    t->size = expected;
    t->done = data;
}

static void estimate_followed(const struct transfer_watch *w,
                              struct transfer_view *t)
{
    transfer_estimate_size(t, w->what->expected > 0 ? w->what->expected
                                                    : t->expected);
}

/* The bar of an import names the phase, and starts again for unpacking. */
static void show_phase(struct transfer_watch *w, struct transfer_view *t)
{
    const char *phase = api_str(t->import, "phase");
    const char *slash = strrchr(w->what->label, '/');
    char label[PROGRESS_LABEL];

    snprintf(label, sizeof label, "%.12s %.50s",
             *phase != '\0' ? phase : t->state,
             slash != NULL ? slash + 1 : w->what->label);
    term_clean(label, w->bar.label, sizeof w->bar.label);
    if (strcmp(phase, "unpacking") == 0)
        t->done = api_u64(t->import, "bytes_unpacked", t->done);
}

/* Store and display the new state of the transfer. Other data is skipped,
 * because a newer node may send more kinds of events. */
static enum err on_event(const struct sse_event *ev, void *arg)
{
    struct transfer_watch *w = arg;
    json_t *v = json_loads(ev->data, 0, NULL);
    struct transfer_view t;
    char note[TRANSFER_BOTTLENECK_SIZE];
    uint64_t left_s;
    enum err e;

    transfer_read(v, &t);
    if (*t.state == '\0') {
        json_decref(v);
        return ERR_OK;
    }
    json_decref(w->last);
    w->last = v;
    w->is_over = transfer_is_over(&t);
    estimate_followed(w, &t);
    if (t.import != NULL)
        show_phase(w, &t);
    else if (*t.name != '\0' && w->what->label == w->what->id)
        term_clean(t.name, w->bar.label, sizeof w->bar.label);
    transfer_bottleneck_text(&t, note);
    progress_note(&w->bar, note);
    /* Only the node knows which bytes were zeros or came from a base. */
    progress_report(&w->bar, t.rate,
                    transfer_left(&t, &left_s) ? left_s : PROGRESS_UNKNOWN);
    progress_count(&w->bar, t.files_done, t.files);
    progress_update(&w->bar, t.done, t.size, clock_mono_ms());
    if (w->what->check != NULL && !w->is_over)
        return w->what->check(w->what->arg, v, &w->why);
    e = w->what->print_json ? print_now(v) : ERR_OK;
    /* Stop at the final event without waiting for the node to close the stream. */
    return w->is_over ? ERR_CLOSED : e;
}

static enum err listen_to_end(struct cli *c, struct transfer_watch *w,
                              struct errmsg *em)
{
    struct watch watch = {.c = c, .deadline_ms = w->what->deadline_ms};
    struct watch_stream stream = {.on_event = on_event, .arg = w};
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/transfers/");
    path_segment(&p, w->what->id);
    path_fixed(&p, "/events");
    stream.path = path_text(&p);
    e = watch_events(&watch, &stream, &w->why);
    if (w->is_over)
        return ERR_OK;
    err_set(em, "%s", w->why.text);
    return e;
}

static void report_stop(const struct transfer_watch *w, struct errmsg *em)
{
    struct transfer_view t;
    char done[HUMAN_SIZE];

    transfer_read(w->last, &t);
    estimate_followed(w, &t);
    human_size(t.done, done);
    if (t.size == TRANSFER_SIZE_UNKNOWN && t.done > 0)
        err_set(em, "Stopped after %s. Run the command again to resume.", done);
    else
        err_set(em, "Stopped at %u %%. Run the command again to resume.",
                human_percent(t.done, t.size));
}

enum err follow_transfer(struct cli *c, const struct follow *what,
                         json_t **last, struct errmsg *em)
{
    struct transfer_watch w = {.what = what};
    enum err e;

    progress_start(&w.bar, cli_shows_progress(c), what->label, 0,
                   PROGRESS_UNKNOWN, clock_mono_ms());
    e = listen_to_end(c, &w, em);
    progress_end(&w.bar);
    if (e == ERR_CANCELLED && what->is_resumable)
        report_stop(&w, em);
    if (e != ERR_OK) {
        json_decref(w.last);
        return e;
    }
    *last = w.last;
    return ERR_OK;
}

/* ---- firn transfers ---- */

static const struct table_column columns[] = {
    {"ID", false, 0},         {"STATE", false, 0},
    {"PRIORITY", false, 5},   {"DONE", true, 0},
    {"SIZE", true, 6},        {"TRANSFERRED", true, 7, true},
    {"ZEROS", true, 8, true}, {"COMPRESSION", true, 10, true},
    {"BASE", true, 9, true},  {"RATE", true, 4},
    {"LEFT", true, 3},        {"QUEUE", true, 2},
    {"ATTEMPTS", false, 1},   {"NAME", false, 0},
};

enum {
    COLUMNS = sizeof columns / sizeof *columns,
    ERROR_WIDTH = 50, /* an error matters more than the savings */
    NAME_WIDTH = 20,
    NOTES_MAX = 1 << 20, /* bytes */
    FIELDS = 11,         /* per row in a pipe */
};

struct transfer_listing {
    struct cli *c;
    struct table table;
    struct buf notes; /* the bottlenecks, which a column would cut off */
    bool is_tty;
    uint64_t count;
};

/* The cells DONE and SIZE: "33%" and "12.0 MiB", "4/12 files" and ">4.00 MiB", or "4.00 MiB" and "?". */
static void put_size(struct table *t, const struct transfer_view *tr)
{
    char size[HUMAN_SIZE], files[HUMAN_FILES_SIZE];

    human_size(tr->size != TRANSFER_SIZE_UNKNOWN ? tr->size : tr->done, size);
    if (tr->size != TRANSFER_SIZE_UNKNOWN) {
        table_cellf(t, "%u%%", human_percent(tr->done, tr->size));
        table_cell(t, size);
    } else if (tr->files > 0) {
        human_files(tr->files_done, tr->files, files);
        table_cell(t, files);
        table_cellf(t, ">%s", size);
    } else {
        table_cell(t, size);
        table_cell(t, "?");
    }
}

/* The bytes on the wire, and what was saved. A column without a value is hidden. */
static void put_savings(struct table *t, const struct transfer_view *tr)
{
    const uint64_t figures[] = {tr->wire, tr->zeros, tr->compression,
                                tr->copied};
    char text[HUMAN_SIZE];

    for (size_t i = 0; i < sizeof figures / sizeof *figures; i++) {
        human_size(figures[i], text);
        table_cell(t, figures[i] > 0 ? text : "");
    }
}

/* Prints "1.20 GiB/s" and "0:05" while data flows, otherwise empty cells. */
static void put_rate(struct table *t, const struct transfer_view *tr)
{
    char rate[HUMAN_SIZE] = "", left[HUMAN_SIZE] = "";
    uint64_t seconds;

    if (!transfer_is_over(tr) && tr->rate > 0)
        human_rate(tr->rate, rate);
    if (transfer_left(tr, &seconds))
        human_duration(seconds, left);
    table_cell(t, rate);
    table_cell(t, left);
}

static void put_number(struct table *t, uint64_t n)
{
    if (n == 0)
        table_cell(t, "");
    else
        table_cellf(t, "%" PRIu64, n);
}

/* Prints "2" or "2, next in 0:05", and nothing during the first attempt. */
static void put_attempts(struct table *t, const struct transfer_view *tr)
{
    uint64_t at, now = clock_wall_ms();
    char wait[HUMAN_SIZE];

    if (when_parse(tr->next_attempt, &at)) {
        human_duration(at > now ? (at - now + 999) / 1000 : 0, wait);
        table_cellf(t, "%" PRIu64 ", next in %s", tr->attempts, wait);
    } else {
        put_number(t, tr->attempts > 1 ? tr->attempts : 0);
    }
}

static const char *title_of(const struct transfer_view *tr)
{
    if (*tr->hash == '\0')
        return api_str(tr->import, "url");
    return *tr->name != '\0' ? tr->name : tr->hash;
}

static void put_title(struct table *t, const struct transfer_view *tr)
{
    if (*tr->error != '\0' || *tr->hash == '\0')
        t->last_width = ERROR_WIDTH;
    else if (*tr->name != '\0' && t->last_width == 0)
        t->last_width = NAME_WIDTH;
    if (*tr->error == '\0')
        table_cell(t, title_of(tr));
    else
        table_cellf(t, "%s%s%s", tr->name, *tr->name != '\0' ? ": " : "",
                    tr->error);
}

/* The table has the position of a queued transfer. */
static enum err add_note(struct buf *notes, const struct transfer_view *tr)
{
    char text[TRANSFER_BOTTLENECK_SIZE], clean[TRANSFER_BOTTLENECK_SIZE];
    char name[PROGRESS_LABEL];

    transfer_bottleneck_text(tr, text);
    if (*text == '\0' || tr->position > 0 || notes->len > NOTES_MAX / 2)
        return ERR_OK;
    term_clean(text, clean, sizeof clean);
    term_clean(*tr->name != '\0' ? tr->name : tr->id, name, sizeof name);
    return buf_printf(notes, "%s%s is %s.\n", notes->len == 0 ? "\n" : "", name,
                      clean);
}

static void put_row(struct table *t, const struct transfer_view *tr)
{
    bool is_normal = strcmp(tr->priority, "normal") == 0;
    const char *phase = api_str(tr->import, "phase");

    table_cell(t, tr->id);
    table_cell(t, *phase != '\0' ? phase : tr->state);
    table_cell(t, is_normal ? "" : tr->priority);
    put_size(t, tr);
    put_savings(t, tr);
    put_rate(t, tr);
    put_number(t, tr->position);
    put_attempts(t, tr);
    put_title(t, tr);
}

static void put_fields(struct table *t, const struct transfer_view *tr)
{
    table_cell(t, tr->id);
    table_cell(t, tr->state);
    table_cellf(t, "%" PRIu64, tr->done);
    if (tr->size == TRANSFER_SIZE_UNKNOWN)
        table_cell(t, "");
    else
        table_cellf(t, "%" PRIu64, tr->size);
    table_cell(t, tr->hash);
    table_cell(t, tr->error);
    table_cell(t, tr->priority);
    table_cellf(t, "%" PRIu64, tr->rate);
    put_number(t, tr->position);
    table_cellf(t, "%" PRIu64, tr->attempts);
    table_cell(t, tr->next_attempt);
}

/* A folder has one row, although `firn get` fetches its list of files separately. */
static enum err show_transfer(struct transfer_listing *l, const json_t *v,
                              struct transfer_view *t)
{
    if (json_is_object(json_object_get(v, "part_of")) &&
        strcmp(t->state, "completed") == 0)
        return ERR_OK;
    transfer_estimate_size(t, t->expected);
    /* The transfer counts identical files once. */
    if (api_u64(v, "folder_size", 0) > t->done)
        t->size = t->done = api_u64(v, "folder_size", 0);
    put_row(&l->table, t);
    return add_note(&l->notes, t);
}

static enum err on_transfer(const json_t *v, void *arg)
{
    struct transfer_listing *l = arg;
    struct transfer_view t;

    transfer_read(v, &t);
    l->count++;
    if (l->c->json)
        return cli_print_json(v);
    if (l->c->quiet)
        printf("%s\n", t.id);
    else if (l->is_tty)
        return show_transfer(l, v, &t);
    else
        put_fields(&l->table, &t);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static enum err cmd_transfers(struct cli *c, const struct opts *o,
                              struct errmsg *em)
{
    struct transfer_listing l = {.c = c, .is_tty = term_is_tty(stdout)};
    enum err e;

    table_init(&l.table, columns, l.is_tty ? COLUMNS : FIELDS, l.is_tty,
               stdout);
    buf_init(&l.notes, NOTES_MAX);
    e = pages_walk_all(c, "/api/v1/transfers", on_transfer, &l, em);
    if (e == ERR_OK)
        e = table_print(&l.table);
    if (e == ERR_OK && l.notes.len > 0)
        fwrite(l.notes.ptr, 1, l.notes.len, stdout);
    buf_clear(&l.notes);
    table_clear(&l.table);
    if (e == ERR_OK && l.count == 0 && l.is_tty)
        cli_note(c, "no transfers; start one with `firn get TICKET`");
    return e;
}

/* ---- firn cancel, pause, resume, priority ---- */

static enum err cancel_one(struct cli *c, const struct opts *o, const char *id,
                           struct errmsg *em)
{
    struct thing t = {
        .method = "DELETE", .prefix = "/api/v1/transfers/", .name = id};

    return thing_call(c, &t, NULL, NULL, em);
}

static enum err cmd_cancel(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    return cli_each(c, o, 0, "cancel", cancel_one);
}

static enum err patch(struct cli *c, const char *id, const char *field,
                      const char *value, struct errmsg *em)
{
    struct thing t = {
        .method = "PATCH", .prefix = "/api/v1/transfers/", .name = id};
    json_auto_t *body = json_pack("{s:s}", field, value);
    enum err e = ERR_NOMEM;

    if (body != NULL)
        e = thing_call(c, &t, body, NULL, em);
    return e;
}

static enum err pause_one(struct cli *c, const struct opts *o, const char *id,
                          struct errmsg *em)
{
    return patch(c, id, "state", "paused", em);
}

static enum err cmd_pause(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    return cli_each(c, o, 0, "pause", pause_one);
}

static enum err resume_one(struct cli *c, const struct opts *o, const char *id,
                           struct errmsg *em)
{
    return patch(c, id, "state", "running", em);
}

static enum err cmd_resume(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    return cli_each(c, o, 0, "resume", resume_one);
}

static enum err cmd_priority(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    enum err e = patch(c, opts_arg(o, 0), "priority", opts_arg(o, 1), em);

    return cli_result(e, em, "priority %s", opts_arg(o, 0));
}

/* ---- firn watch ---- */

static enum err watch_one(struct cli *c, const char *id, struct errmsg *em)
{
    struct follow what = {.id = id, .label = id, .print_json = c->json};
    struct transfer_view t;
    json_auto_t *last = NULL;
    enum err e;

    http_serve_output(c->http, true);
    e = follow_transfer(c, &what, &last, em);

    if (e != ERR_OK)
        return e;
    transfer_read(last, &t);
    summary_add(last, false);
    e = transfer_result(c, &t, em);
    if (e == ERR_OK && !c->json) {
        term_line(stdout, t.hash);
    }
    return e;
}

static enum err cmd_watch(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    const char *id = opts_arg(o, 0);
    const struct events_filter all = {0};
    enum err e = id != NULL ? watch_one(c, id, em) : events_follow(c, &all, em);

    return cli_result(e, em, "watch%s%s", id != NULL ? " " : "",
                      id != NULL ? id : "");
}

/* ---- options and help ---- */

const struct cmd transfers_commands[] = {
    {.name = "transfers",
     .synopsis = "",
     .summary = "list downloads from other nodes and URLs",
     .help =
         "List running, waiting and finished transfers. For an import from a\n"
         "URL, a terminal shows the phase. Below the table, it shows the\n"
         "bottleneck of each transfer, if the node has measured one.\n"
         "\n"
         "While the size is unknown, DONE shows the complete files of a\n"
         "folder, or otherwise the bytes that the node has.\n"
         "\n"
         "TRANSFERRED is the number of bytes that crossed the network. ZEROS,\n"
         "COMPRESSION and BASE show how much each of them saved. A narrow\n"
         "terminal omits some columns; --json has all figures.\n"
         "\n"
         "In a pipe, the tab-separated fields are id, state, bytes done, size\n"
         "(empty if unknown), hash, error, priority, bytes per second,\n"
         "position in the queue, attempts and time of the next attempt.",
     .exec = cmd_transfers},
    {.name = "watch",
     .synopsis = "[TRANSFER]",
     .summary = "follow a download, or print all events",
     .help =
         "With TRANSFER, show the progress of that transfer until it ends;\n"
         "the exit code reflects its result. Without TRANSFER, print each\n"
         "event of the node until interrupted.\n"
         "\n"
         "With --json, each line is the transfer object. If TRANSFER is\n"
         "omitted, each line is instead "
         "{\"event\":...,\"id\":...,\"data\":...}.",
     .max_args = 1,
     .complete = OPT_TRANSFERS,
     .exec = cmd_watch},
    {.name = "cancel",
     .synopsis = "TRANSFER...",
     .summary = "cancel downloads",
     .help =
         "Cancel each transfer. The node keeps the data that it has already\n"
         "verified.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_TRANSFERS,
     .exec = cmd_cancel},
    {.name = "pause",
     .synopsis = "TRANSFER...",
     .summary = "pause downloads",
     .help =
         "Pause each transfer, so that the next one in the queue can start.\n"
         "The node keeps the data that it has already verified. A transfer\n"
         "stays paused across a restart of the node, unless it belongs to a\n"
         "rollout. To pause a rollout, use `firn images rollout --pause`.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_TRANSFERS,
     .exec = cmd_pause},
    {.name = "resume",
     .synopsis = "TRANSFER...",
     .summary = "resume paused downloads",
     .help =
         "Return each transfer to its previous position in the queue. If a\n"
         "transfer is waiting to retry, it retries immediately.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_TRANSFERS,
     .exec = cmd_resume},
    {.name = "priority",
     .synopsis = "TRANSFER LEVEL",
     .summary = "change the priority of a download",
     .help =
         "LEVEL is low, normal, high or critical. Waiting transfers with a\n"
         "higher priority start first. While a critical transfer receives\n"
         "data, low transfers from other nodes use only spare capacity, but\n"
         "do not stop. Rollouts and replicas have the priority low.",
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_TRANSFERS,
     .exec = cmd_priority},
    {0},
};
