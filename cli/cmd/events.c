/* firn events, and the lines that `firn watch` and `firn docs watch` also print. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/event_types.h"
#include "cli/client/peer.h"
#include "cli/client/resolve.h"
#include "cli/client/watch.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/events.h"
#include "cli/cmd/files/file_events.h"
#include "cli/cmd/transfers.h"
#include "cli/util/human.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

/* ---- an event as a line of text ---- */

static void put_progress(const json_t *data)
{
    char done[HUMAN_SIZE], size[HUMAN_SIZE] = "?";
    char bottleneck[TRANSFER_BOTTLENECK_SIZE], unsized[TRANSFER_UNSIZED_SIZE];
    struct transfer_view t;

    transfer_read(data, &t);
    if (term_is_tty(stdout))
        transfer_estimate_size(&t, t.expected);
    human_size(t.done, done);
    if (t.size != TRANSFER_SIZE_UNKNOWN)
        human_size(t.size, size);
    term_put(stdout, t.id);
    fputs("  ", stdout);
    term_put(stdout, t.state);
    if (t.size == TRANSFER_SIZE_UNKNOWN && term_is_tty(stdout)) {
        transfer_unsized_text(&t, unsized);
        printf("  %s  ", unsized);
    } else {
        printf("  %s of %s  ", done, size);
    }
    if (*t.error != '\0' || !term_is_tty(stdout)) {
        term_put(stdout, *t.error != '\0' ? t.error : t.hash);
        return;
    }
    transfer_bottleneck_text(&t, bottleneck);
    term_put(stdout, *t.name != '\0' ? t.name : t.hash);
    fputs(*bottleneck != '\0' ? "  " : "", stdout);
    term_put(stdout, bottleneck);
}

/* Print the hash of a blob, or the current target and the name of a tag. */
static void put_names(const json_t *data)
{
    const char *hash = api_str(data, "hash"), *name = api_str(data, "name");

    term_put(stdout, *hash != '\0' ? hash : *name != '\0' ? "removed" : "");
    fputs(*name != '\0' ? "  " : "", stdout);
    term_put(stdout, name);
}

static void put_peer(const json_t *data)
{
    const char *news = api_str(data, "news"), *reason = api_str(data, "reason");
    char label[PEER_LABEL_SIZE];
    struct peer_view p;

    peer_read(data, &p);
    peer_label(&p, label);
    term_put(stdout, label);
    fputs("  ", stdout);
    /* For a state change, print the new state; otherwise print the kind of
     * change. */
    term_put(stdout, strcmp(news, "state") == 0 ? p.state : news);
    if (*reason != '\0' && strcmp(p.state, "connected") != 0) {
        fputs("  ", stdout);
        term_put(stdout, reason);
    }
}

/* Print an entry of a document. An empty entry is a deletion. */
static void put_entry(const json_t *data)
{
    char size[HUMAN_SIZE], peer[PEER_SHORT_SIZE];
    uint64_t bytes = api_u64(data, "size", 0);

    human_size(bytes, size);
    peer_short_id(api_str(data, "peer"), peer);
    doc_key_put(stdout, data);
    printf("  %s", bytes > 0 ? size : "deleted");
    if (*peer != '\0')
        printf("  from %s", peer);
}

static void put_doc(const json_t *data)
{
    const char *name = api_str(data, "name"), *error = api_str(data, "error");

    term_put(stdout, *name != '\0' ? name : api_str(data, "id"));
    fputs("  ", stdout);
    term_put(stdout, api_str(data, "news"));
    if (*error != '\0') {
        fputs("  ", stdout);
        term_put(stdout, error);
    }
}

/* Print the event that stands for many others. Returns false for any other event. */
static bool put_many(const json_t *data)
{
    uint64_t count = api_u64(data, "count", 0);

    if (strcmp(api_str(data, "news"), "many") != 0)
        return false;
    if (count > 0)
        printf("%" PRIu64 " more", count);
    else
        fputs("the list was replaced", stdout);
    return true;
}

/* Print the field `key` after `before`, unless the field is empty. */
static void put_field(const char *before, const json_t *data, const char *key)
{
    if (*api_str(data, key) == '\0')
        return;
    fputs(before, stdout);
    term_put(stdout, api_str(data, key));
}

/* "models/llama.bin  4.00 GiB  by atlas" */
static void put_file(const json_t *data)
{
    char name[FILE_NAME_SIZE], size[HUMAN_SIZE];

    resolve_item_name(data, name);
    human_size(api_u64(data, "size", 0), size);
    term_put(stdout, name);
    printf("%s  %s", strcmp(api_str(data, "kind"), "folder") == 0 ? "/" : "",
           api_flag(data, "deleted") ? "deleted" : size);
    put_field("  by ", data,
              *api_str(data, "writer_name") != '\0' ? "writer_name" : "writer");
}

static void put_image(const json_t *data)
{
    put_field("", data, "name");
    put_field(":", data, "version");
    put_field("  ", data, "news");
}

static void put_channel(const json_t *data)
{
    put_field("", data, "name");
    put_field(":", data, "channel");
    put_field("  ", data, "news");
    put_field(" from ", data, "previous");
    put_field(" to ", data, "version");
}

static void put_replicas(const json_t *data)
{
    const char *news = api_str(data, "news");

    put_field("", data, "name");
    put_field(":", data, "version");
    printf("  %" PRIu64 " of %" PRIu64 " online%s", api_u64(data, "online", 0),
           api_u64(data, "wanted", 0),
           strcmp(news, "too_few") == 0   ? "  too few"
           : strcmp(news, "reached") == 0 ? "  reached"
                                          : "");
}

static void put_member(const json_t *data)
{
    put_field("", data, *api_str(data, "name") != '\0' ? "name" : "id");
    put_field("  ", data, "news");
}

static void put_labels(const json_t *data)
{
    const char *key, *before = "  ";
    const json_t *value;

    put_member(data);
    json_object_foreach(json_object_get(data, "labels"), key, value)
    {
        fputs(before, stdout);
        term_put(stdout, key);
        putchar('=');
        term_put(stdout, json_is_string(value) ? json_string_value(value) : "");
        before = ", ";
    }
}

static void put_service(const json_t *data)
{
    put_field("", data, "name");
    put_field("  ", data, "news");
    put_field(" on ", data,
              *api_str(data, "node_name") != '\0' ? "node_name" : "node");
}

static void put_failed_request(const json_t *data)
{
    put_field("", data, "request_id");
    put_field("  ", data, "method");
    put_field(" ", data, "route");
    printf("  %" PRIu64, api_u64(data, "status", 0));
    put_field(" ", data, "code");
}

static void put_value(const json_t *v)
{
    char *text;

    if (json_is_string(v)) {
        term_put(stdout, json_string_value(v));
        return;
    }
    text = json_dumps(v, JSON_COMPACT | JSON_ENCODE_ANY);
    term_put(stdout, text != NULL ? text : "");
    free(text);
}

static void put_fields(const json_t *data)
{
    const char *key, *before = "";
    const json_t *v;

    if (!json_is_object(data)) {
        put_value(data);
        return;
    }
    /* The cast is safe: the loop only reads, but jansson has no const
     * iterator. */
    json_object_foreach((json_t *)data, key, v)
    {
        if (json_is_null(v))
            continue;
        fputs(before, stdout);
        term_put(stdout, key);
        putchar('=');
        put_value(v);
        before = " ";
    }
}

/* An event of a configuration or of a rollout. A pipe gets all its fields. */
static void put_release(const json_t *data)
{
    uint64_t revision = api_u64(data, "revision", 0);

    if (!term_is_tty(stdout)) {
        put_fields(data);
        return;
    }
    put_field("", data, "name");
    put_field(":", data, "channel");
    if (revision != 0)
        printf("  revision %" PRIu64, revision);
    put_field("  ", data, "news");
    put_field(" on ", data,
              *api_str(data, "node_name") != '\0' ? "node_name" : "node");
    put_field("  ", data, "text");
}

events_formatter_fn *events_find_formatter(const char *type)
{
    static events_formatter_fn *const formatters[EVENT_TYPE_COUNT] = {
        [EVENT_BLOB_ADDED] = put_names,
        [EVENT_BLOB_STATE] = put_names,
        [EVENT_BLOB_REMOVED] = put_names,
        [EVENT_TAG] = put_names,
        [EVENT_FILE] = put_file,
        [EVENT_TRANSFER] = put_progress,
        [EVENT_PEER] = put_peer,
        [EVENT_DISCOVERY] = put_fields,
        [EVENT_P2P] = put_fields,
        [EVENT_TASK_ERROR] = put_fields,
        [EVENT_DOC] = put_doc,
        [EVENT_ACCESS] = put_fields,
        [EVENT_IMAGE] = put_image,
        [EVENT_CHANNEL] = put_channel,
        [EVENT_REPLICAS] = put_replicas,
        [EVENT_MEMBER] = put_member,
        [EVENT_LABELS] = put_labels,
        [EVENT_DRAIN] = put_member,
        [EVENT_SERVICE] = put_service,
        [EVENT_CONFIG] = put_release,
        [EVENT_ROLLOUT] = put_release,
        [EVENT_REFUSAL] = put_fields,
        [EVENT_REQUEST_FAILED] = put_failed_request,
    };

    for (enum event_type t = 0; t < EVENT_TYPE_COUNT; t++)
        if (strcmp(event_type_name(t), type) == 0)
            return formatters[t];
    /* The stream of a document has types of its own. */
    if (strcmp(type, "insert_local") == 0 || strcmp(type, "insert_remote") == 0)
        return put_entry;
    return NULL;
}

void events_begin_line(const char *type)
{
    time_t now = time(NULL);
    char clock[16];
    struct tm tm;

    strftime(clock, sizeof clock, "%H:%M:%S", localtime_r(&now, &tm));
    printf("%s  ", clock);
    term_put(stdout, type);
    fputs("  ", stdout);
}

/* Print the time, the type and a summary of the event. For an unknown type,
 * print every field. `data` may be NULL. */
static void print_line(const char *type, const json_t *data)
{
    events_formatter_fn *put = events_find_formatter(type);

    events_begin_line(type);
    if (!put_many(data))
        (put != NULL ? put : put_fields)(data);
    putchar('\n');
}

/* ---- following the stream ---- */

struct event_stream {
    struct cli *c;
    const struct events_filter *filter;
};

static enum err print_json(const struct sse_event *ev, json_t *data)
{
    json_auto_t *v = json_pack("{s:s, s:s*, s:O?}", "event", ev->type, "id",
                               *ev->id != '\0' ? ev->id : NULL, "data", data);
    enum err e = v == NULL ? ERR_PROTO : cli_print_json(v);

    return e;
}

enum err events_print(struct cli *c, const struct sse_event *ev, json_t *data,
                      void *arg)
{
    if (c->json)
        return print_json(ev, data);
    print_line(ev->type, data);
    return ERR_OK;
}

static enum err on_event(const struct sse_event *ev, void *arg)
{
    struct event_stream *s = arg;
    json_auto_t *data = json_loads(ev->data, JSON_DECODE_ANY, NULL);
    events_fn *fn = s->filter->fn != NULL ? s->filter->fn : events_print;
    enum err e = fn(s->c, ev, data, s->filter->arg);

    /* Flush each line, because the reader of a pipe is waiting for it. */
    if (e == ERR_OK)
        e = output_flush();
    return e;
}

static void on_tick(void *arg)
{
    const struct event_stream *s = arg;

    if (s->filter->on_tick != NULL)
        s->filter->on_tick(s->filter->arg);
}

enum err events_follow(struct cli *c, const struct events_filter *f,
                       struct errmsg *em)
{
    struct event_stream s = {.c = c, .filter = f};
    struct watch w = {.c = c,
                      .limit = WATCH_REFUSAL,
                      .is_endless = true,
                      .needs_first_response = true,
                      .warns_if_stale = true};
    struct watch_stream stream = {
        .since = f->since, .on_event = on_event, .on_tick = on_tick, .arg = &s};
    path_auto_t p = {0};

    path_start(&p, f->path != NULL ? f->path : "/api/v1/events");
    path_query(&p, "types", f->types);
    stream.path = path_text(&p);
    return watch_events(&w, &stream, em);
}

/* ---- the command ---- */

static enum err cmd_events(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct events_filter f = {.types = opts_value(o, "types"),
                              .since = opts_value(o, "since")};
    enum err e = term_is_tty(stdout) && !c->json ? file_events_follow(c, &f, em)
                                                 : events_follow(c, &f, em);

    return cli_result(e, em, "events");
}

/* ---- options and help ---- */

static const struct opt events_options[] = {
    {"types", 0, "TYPES", OPT_EVENT_TYPES,
     "comma-separated types; \"reset\" is always printed", .is_list = true},
    {"since", 0, "ID", OPT_NOTHING, "start after the event with this id"},
    {0},
};

const struct cmd events_commands[] = {
    {.name = "events",
     .synopsis = "",
     .summary = "print events as they happen",
     .help =
         "Print one line for each event of the node until interrupted. After\n"
         "a lost connection, the command continues from the first event that\n"
         "it has not yet printed. The event \"reset\" means that events were\n"
         "lost. With --json, each line is "
         "{\"event\":...,\"id\":...,\"data\":...}.\n"
         "\n"
         "The command warns if the node is unreachable or cut off from its\n"
         "cluster. It fails if the node stays down for 30 seconds.",
     .options = events_options,
     .exec = cmd_events},
    {0},
};
