#include "cli/cmd/files/file_events.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "cli/cmd/files/files.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

#define DELAY_MS 400
#define BATCH 100       /* events for one request */
#define QUEUE_MAX 10000 /* more events are printed without the delay */
#define NAMES_MAX 10000

struct file_events {
    struct cli *c;
    struct cli lookups; /* a second connection */
    json_t *queue;      /* {"type", "data", "ms"} */
    json_t *names;      /* by hash, for deletions */
};

static bool is_type(const json_t *event, const char *type)
{
    return strcmp(api_str(event, "type"), type) == 0;
}

static void remember_name(struct file_events *f, const json_t *file,
                          const char *name)
{
    if (json_object_size(f->names) == NAMES_MAX)
        json_object_clear(f->names);
    if (*name != '\0')
        json_object_set_new(f->names, api_str(file, "hash"), json_string(name));
}

/* The files of GET `p` by hash, or NULL if the node does not report them. */
static json_t *query_files(struct file_events *f, struct path *p)
{
    json_t *page = api_hint(&f->lookups, path_text(p)), *file;
    json_t *files = page != NULL ? json_object() : NULL;
    size_t i;

    json_array_foreach(json_object_get(page, "items"), i, file)
    {
        json_object_set(files, api_str(file, "hash"), file);
        remember_name(f, file, file_shown_name(file));
    }
    json_decref(page);
    path_clear(p);
    return files;
}

/* Look up the hashes in the first `len` events. */
static json_t *query_batch(struct file_events *f, size_t len)
{
    const char *separator = "";
    path_auto_t p = {0};

    path_start(&p, "/api/v1/files?here=true&hashes=");
    for (size_t i = 0; i < len; i++) {
        const char *hash = api_str(
            json_object_get(json_array_get(f->queue, i), "data"), "hash");

        if (*hash == '\0')
            continue;
        path_fixed(&p, separator);
        path_segment(&p, hash);
        separator = ",";
    }
    if (*separator != '\0')
        return query_files(f, &p);
    return NULL;
}

static void print_file(const char *type, const json_t *file)
{
    char label[FILE_LABEL_SIZE], size[HUMAN_SIZE];

    file_label(file, label);
    file_format_size(file, size);
    events_begin_line(type);
    term_put(stdout, *label != '\0' ? label : api_str(file, "hash"));
    printf("  %s%s\n", size,
           strcmp(api_str(file, "state"), "complete") == 0 ? ""
                                                           : "  incomplete");
}

/* Does this transfer fetch only the list of a folder, or one of its files? */
static bool is_detail(const json_t *transfer, const json_t *file)
{
    return strcmp(api_str(transfer, "format"), "raw") == 0 &&
           !json_is_object(json_object_get(transfer, "error")) &&
           (strcmp(api_str(file, "format"), "hash_seq") == 0 ||
            json_is_object(json_object_get(file, "part_of")));
}

static void print_event(struct file_events *f, const json_t *event,
                        const json_t *files)
{
    json_t *data = json_object_get(event, "data");
    const char *type = api_str(event, "type"), *hash = api_str(data, "hash");
    const json_t *file = json_object_get(files, hash);
    const char *name = api_str(f->names, hash);
    bool is_arrival =
        is_type(event, "blob_added") || is_type(event, "blob_state");
    char hold[FILE_HOLD_SIZE];

    if (file != NULL && is_arrival) {
        /* Damage is reported for every blob. */
        if (api_flag(file, "listed") ||
            (is_type(event, "blob_state") &&
             strcmp(api_str(data, "state"), "complete") != 0))
            print_file(type, file);
    } else if ((is_arrival || is_type(event, "blob_removed")) &&
               *name != '\0') {
        events_begin_line(type);
        term_line(stdout, name);
    } else if (is_arrival && files != NULL) {
        /* An unnamed blob that is already deleted was usually a part of a folder. */
        return;
    } else if (is_type(event, "tag") &&
               file_describe_hold(api_str(data, "name"), hold)) {
        events_begin_line(type);
        printf("%s  %s\n", hold, *hash != '\0' ? "kept" : "no longer kept");
    } else if (is_type(event, "tag") && *name != '\0') {
        events_begin_line(type);
        term_put(stdout, name);
        fputs("  tagged ", stdout);
        term_line(stdout, api_str(data, "name"));
    } else if (!is_type(event, "transfer") || !is_detail(data, file)) {
        (void)!events_print(f->c, &(struct sse_event){.type = type, .id = ""},
                            data, NULL);
    }
}

/* Print the events that arrived before `until_ms`. */
static void print_queue(struct file_events *f, uint64_t until_ms)
{
    for (;;) {
        size_t len = 0;
        json_t *files;

        while (len < BATCH && api_u64(json_array_get(f->queue, len), "ms",
                                      UINT64_MAX) < until_ms)
            len++;
        if (len == 0)
            break;
        files = query_batch(f, len);
        for (; len > 0; len--) {
            print_event(f, json_array_get(f->queue, 0), files);
            json_array_remove(f->queue, 0);
        }
        json_decref(files);
        (void)!output_flush();
    }
}

static void on_tick(void *arg)
{
    print_queue(arg, clock_mono_ms() - DELAY_MS);
}

static enum err on_event(struct cli *c, const struct sse_event *ev,
                         json_t *data, void *arg)
{
    struct file_events *f = arg;
    json_t *event = json_pack("{s:s, s:O?, s:I}", "type", ev->type, "data",
                              data, "ms", (json_int_t)clock_mono_ms());

    remember_name(f, data, api_str(data, "file_name"));
    if (json_array_append_new(f->queue, event) != 0)
        return events_print(c, ev, data, NULL);
    if (json_array_size(f->queue) >= QUEUE_MAX)
        print_queue(f, UINT64_MAX);
    return ERR_OK;
}

enum err file_events_follow(struct cli *c, const struct events_filter *filter,
                            struct errmsg *em)
{
    struct file_events f = {.c = c};
    struct events_filter own = *filter;
    struct path p;
    enum err e = http_new_worker(c->http, &f.lookups.http, em);

    if (e != ERR_OK)
        return e;
    f.queue = json_array();
    f.names = json_object();
    path_start(&p, "/api/v1/files?here=true&sort=added&order=desc&limit=1000");
    json_decref(query_files(&f, &p));
    own.fn = on_event;
    own.on_tick = on_tick;
    own.arg = &f;
    e = events_follow(c, &own, em);
    print_queue(&f, UINT64_MAX);
    json_decref(f.queue);
    json_decref(f.names);
    http_free(f.lookups.http);
    return e;
}
