/* firn events, and the reader of server-sent events that `firn watch` and `firn
 * docs watch` also use:
 *
 *   bytes -> sse_feed() -> an event -> a line of text or JSON */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/event_types.h"
#include "cli/client/peer.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/events.h"
#include "cli/cmd/files/file_events.h"
#include "cli/cmd/transfers.h"
#include "cli/util/human.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

/* ---- the parser of server-sent events ---- */

void sse_init(struct sse_parser *s)
{
    memset(s, 0, sizeof *s);
    buf_init(&s->line, SSE_MAX_LINE);
    buf_init(&s->type, SSE_MAX_LINE);
    buf_init(&s->data, SSE_MAX_DATA);
    buf_init(&s->id, SSE_MAX_LINE);
    s->at_start = true;
}

void sse_clear(struct sse_parser *s)
{
    buf_clear(&s->line);
    buf_clear(&s->type);
    buf_clear(&s->data);
    buf_clear(&s->id);
}

void sse_restart(struct sse_parser *s)
{
    s->line.len = 0;
    s->type.len = 0;
    s->data.len = 0;
    s->has_data = false;
    s->after_cr = false;
    s->at_start = true;
}

/* The buffer as a string; "" when it was never filled. */
static const char *text_of(const struct buf *b)
{
    return b->len == 0 ? "" : (const char *)b->ptr;
}

const char *sse_last_id(const struct sse_parser *s)
{
    return text_of(&s->id);
}

/* Replace the buffer's content with a NUL-terminated copy of `text`. An empty
 * string leaves the buffer empty. */
static enum err set_text(struct buf *b, const char *text, size_t len)
{
    enum err e;

    b->len = 0;
    if (len == 0)
        return ERR_OK;
    e = buf_add(b, text, len);
    return e != ERR_OK ? e : buf_add_u8(b, '\0');
}

static void set_retry(struct sse_parser *s, const char *value, size_t len)
{
    uint32_t ms = 0;

    /* The standard allows only ASCII digits. The interval is capped at an
     * hour. */
    for (size_t i = 0; i < len; i++) {
        if (value[i] < '0' || value[i] > '9')
            return;
        ms = ms * 10 + (uint32_t)(value[i] - '0');
        if (ms > 3600 * 1000)
            ms = 3600 * 1000;
    }
    if (len > 0)
        s->retry_ms = ms;
}

static enum err add_data(struct sse_parser *s, const char *value, size_t len)
{
    enum err e = ERR_OK;

    if (s->has_data)
        e = buf_add_u8(&s->data, '\n');
    if (e == ERR_OK)
        e = buf_add(&s->data, value, len);
    s->has_data = true;
    return e;
}

static bool is_field(const char *line, size_t len, const char *name)
{
    return len == strlen(name) && memcmp(line, name, len) == 0;
}

static enum err take_field(struct sse_parser *s, const char *line, size_t len)
{
    const char *colon = memchr(line, ':', len);
    size_t name_len = colon != NULL ? (size_t)(colon - line) : len;
    const char *value = colon != NULL ? colon + 1 : line + len;
    size_t value_len = len - (size_t)(value - line);

    if (value_len > 0 && *value == ' ') {
        value++;
        value_len--;
    }
    if (is_field(line, name_len, "data"))
        return add_data(s, value, value_len);
    if (is_field(line, name_len, "event"))
        return set_text(&s->type, value, value_len);
    if (is_field(line, name_len, "id")) {
        /* A NUL would truncate the Last-Event-ID header. */
        if (memchr(value, '\0', value_len) != NULL)
            return ERR_OK;
        return set_text(&s->id, value, value_len);
    }
    if (is_field(line, name_len, "retry"))
        set_retry(s, value, value_len);
    return ERR_OK;
}

static enum err dispatch(struct sse_parser *s, sse_fn *fn, void *arg)
{
    struct sse_event ev = {.type = "message", .id = sse_last_id(s)};
    enum err e = ERR_OK;

    if (s->has_data) {
        e = buf_add_u8(&s->data, '\0');
        if (e != ERR_OK)
            return e;
        ev.data = (const char *)s->data.ptr;
        if (s->type.len > 0)
            ev.type = text_of(&s->type);
        e = fn(&ev, arg);
    }
    s->data.len = 0;
    s->type.len = 0;
    s->has_data = false;
    return e;
}

static enum err end_line(struct sse_parser *s, sse_fn *fn, void *arg)
{
    const char *line = s->line.len > 0 ? (const char *)s->line.ptr : "";
    size_t len = s->line.len;
    enum err e = ERR_OK;

    if (s->at_start && len >= 3 && memcmp(line, "\xef\xbb\xbf", 3) == 0) {
        line += 3;
        len -= 3;
    }
    s->at_start = false;
    if (len == 0)
        e = dispatch(s, fn, arg);
    else if (*line != ':')
        e = take_field(s, line, len);
    s->line.len = 0;
    return e;
}

/* The number of bytes before the next line ending. */
static size_t line_part(const char *p, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (p[i] == '\n' || p[i] == '\r')
            return i;
    }
    return len;
}

enum err sse_feed(struct sse_parser *s, const void *bytes, size_t len,
                  sse_fn *fn, void *arg)
{
    const char *p = bytes;

    while (len > 0) {
        size_t part;
        enum err e;

        if (s->after_cr && *p == '\n') {
            s->after_cr = false;
            p++;
            len--;
            continue;
        }
        s->after_cr = false;
        part = line_part(p, len);
        e = buf_add(&s->line, p, part);
        if (e != ERR_OK)
            return e;
        p += part;
        len -= part;
        if (len == 0)
            break;
        s->after_cr = *p == '\r';
        p++;
        len--;
        e = end_line(s, fn, arg);
        if (e != ERR_OK)
            return e;
    }
    return ERR_OK;
}

/* ---- an event as a line of text ---- */

static void put_progress(const json_t *data)
{
    char done[HUMAN_SIZE], size[HUMAN_SIZE] = "?";
    char bottleneck[TRANSFER_BOTTLENECK_SIZE];
    struct transfer_view t;

    transfer_read(data, &t);
    human_size(t.done, done);
    if (t.size != TRANSFER_SIZE_UNKNOWN)
        human_size(t.size, size);
    term_put(stdout, t.id);
    fputs("  ", stdout);
    term_put(stdout, t.state);
    printf("  %s of %s  ", done, size);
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

events_formatter_fn *events_find_formatter(const char *type)
{
    static events_formatter_fn *const formatters[EVENT_TYPE_COUNT] = {
        [EVENT_BLOB_ADDED] = put_names,
        [EVENT_BLOB_STATE] = put_names,
        [EVENT_BLOB_REMOVED] = put_names,
        [EVENT_TAG] = put_names,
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
        [EVENT_SERVICE] = put_service,
        [EVENT_CONFIG] = put_fields,
        [EVENT_ROLLOUT] = put_fields,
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

enum { STALL_S = 45, WAIT_MS = 1000, GIVE_UP_MS = 30000 };

struct event_stream {
    struct cli *c;
    const struct events_filter *filter;
    struct sse_parser sse;
    uint64_t seen_ms; /* when the node last sent data */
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

static enum err on_bytes(void *arg, const void *bytes, size_t len)
{
    struct event_stream *s = arg;

    s->seen_ms = clock_mono_ms();
    return sse_feed(&s->sse, bytes, len, on_event, s);
}

static void on_tick(void *arg)
{
    const struct event_stream *s = arg;

    if (s->filter->on_tick != NULL)
        s->filter->on_tick(s->filter->arg);
}

/* The id of the latest event received, or else the id from the filter. */
static const char *resume_after(const struct event_stream *s)
{
    const char *seen = sse_last_id(&s->sse);

    return *seen != '\0' ? seen : s->filter->since;
}

static enum err listen_once(struct event_stream *s, struct errmsg *em)
{
    path_auto_t p = {0};
    reply_auto_t reply = {0};
    struct http_request rq = {
        .method = "GET",
        .write = on_bytes,
        .on_tick = on_tick,
        .arg = s,
        .accept = "text/event-stream",
        .last_event_id = resume_after(s),
        .stall_s = STALL_S,
    };
    enum err e;

    path_start(&p,
               s->filter->path != NULL ? s->filter->path : "/api/v1/events");
    path_query(&p, "types", s->filter->types);
    rq.path = path_text(&p);
    sse_restart(&s->sse);
    e = http_send(s->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    return e;
}

/* The first attempt must reach the node. After that, short outages are
 * tolerated. */
static bool may_retry(const struct event_stream *s, enum err e)
{
    if (interrupt_seen() || s->seen_ms == 0)
        return false;
    if (e == ERR_UNREACHABLE)
        return clock_mono_ms() - s->seen_ms <= GIVE_UP_MS;
    return e == ERR_OK || e == ERR_RESET || e == ERR_TIMEOUT;
}

enum err events_follow(struct cli *c, const struct events_filter *f,
                       struct errmsg *em)
{
    struct event_stream s = {.c = c, .filter = f};
    const struct timespec wait = {WAIT_MS / 1000, WAIT_MS % 1000 * 1000000L};
    enum err e;

    http_serve_output(c->http, true);
    sse_init(&s.sse);
    for (;;) {
        struct errmsg why = {0};

        e = listen_once(&s, &why);
        if (!may_retry(&s, e)) {
            err_set(em, "%s", why.text);
            break;
        }
        if (output_is_closed()) {
            e = ERR_CLOSED;
            break;
        }
        nanosleep(&wait, NULL);
    }
    sse_clear(&s.sse);
    /* Ctrl-C is the normal way to stop. */
    return interrupt_seen() ? ERR_OK : e;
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
         "{\"event\":...,\"id\":...,\"data\":...}.",
     .options = events_options,
     .exec = cmd_events},
    {0},
};
