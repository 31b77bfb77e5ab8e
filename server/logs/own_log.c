#include "server/logs/own_log.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/disk_monitor.h"
#include "base/thread.h"
#include "server/logs/log_wire.h"

struct own_log {
    char folder[PATH_MAX + sizeof LOGS_FOLDER];
    atomic_ullong max_bytes;
    atomic_ullong dropped;
    atomic_ullong gap_number; /* the newest line that the file may lack */
    _Atomic(enum err) error;

    pthread_t thread;
    pthread_mutex_t lock;          /* protects the next three fields */
    uint64_t requested, completed; /* calls of write_new_lines() */
    bool is_closing;
    pthread_cond_t changed;

    /* `thread` changes the following fields. */
    struct line_file file;
    uint64_t applied_bytes; /* the limit to which the file was shrunk */
    uint64_t number;        /* of the last line that was taken from the ring */
    uint64_t next_index;
};

/* ---- writing ------------------------------------------------------------*/

static enum err append_entry(struct own_log *o, const struct log_entry *entry)
{
    char line[LINE_FILE_LINE_MAX];

    if (o->file.fd < 0)
        (void)mkdir(o->folder, 0700);
    return line_file_append(&o->file, o->applied_bytes, line,
                            log_entry_encode(entry, line));
}

static void write_entry(struct own_log *o, const struct log_entry *entry)
{
    enum err e;

    if (entry->index > o->next_index) {
        o->dropped += entry->index - o->next_index;
        o->gap_number = entry->number - 1;
    }
    e = append_entry(o, entry);
    if (e != ERR_OK) {
        o->dropped++;
        o->gap_number = entry->number;
    }
    /* The warning fails too, so only the first failure may cause one. */
    if (atomic_exchange(&o->error, e) == ERR_OK && e != ERR_OK)
        log_warn(LOG_NODE,
                 "cannot write the log file %s: %s; lines are kept only in "
                 "memory until writing succeeds",
                 o->file.path, err_text(e));
}

/* Stops at the line that was the newest at the start, so that a flood cannot hold the thread. */
static void write_new_lines(struct own_log *o)
{
    uint64_t newest = log_ring_newest(LOG_DEBUG), max_bytes = o->max_bytes;
    struct log_entry entry;

    if (max_bytes < o->applied_bytes)
        line_file_shrink(&o->file, max_bytes);
    o->applied_bytes = max_bytes;
    while (o->number < newest && log_ring_after(o->number, &entry)) {
        if (max_bytes > 0) {
            write_entry(o, &entry);
        } else {
            o->gap_number = entry.number;
            o->error = ERR_OK;
        }
        o->number = entry.number;
        o->next_index = entry.index + 1;
    }
}

static void *serve_requests(void *arg)
{
    struct own_log *o = arg;

    pthread_mutex_lock(&o->lock);
    while (!o->is_closing) {
        uint64_t request = o->requested;

        if (request == o->completed) {
            pthread_cond_wait(&o->changed, &o->lock);
            continue;
        }
        pthread_mutex_unlock(&o->lock);
        write_new_lines(o);
        pthread_mutex_lock(&o->lock);
        o->completed = request;
        pthread_cond_broadcast(&o->changed);
    }
    pthread_mutex_unlock(&o->lock);
    return NULL;
}

/* Waits for the file, so that log_drain() saves the last lines before a crash. The wait ends when
 * the disk stalls, because standard error must then receive the report. */
static void request_write(void *arg)
{
    struct own_log *o = arg;
    struct timespec end;

    pthread_mutex_lock(&o->lock);
    o->requested++;
    pthread_cond_broadcast(&o->changed);
    while (o->completed < o->requested && !disk_is_stalled()) {
        clock_gettime(CLOCK_MONOTONIC, &end);
        end.tv_sec++;
        (void)pthread_cond_timedwait(&o->changed, &o->lock, &end);
    }
    pthread_mutex_unlock(&o->lock);
}

static bool start_thread(struct own_log *o)
{
    pthread_condattr_t attr;
    int rc;

    pthread_mutex_init(&o->lock, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&o->changed, &attr);
    pthread_condattr_destroy(&attr);
    rc = thread_create_masked(&o->thread, serve_requests, o);
    if (rc == 0)
        pthread_setname_np(o->thread, "firn-log-file");
    return rc == 0;
}

static void free_log(struct own_log *o)
{
    line_file_close(&o->file);
    pthread_cond_destroy(&o->changed);
    pthread_mutex_destroy(&o->lock);
    free(o);
}

enum err own_log_open(const char *data_dir, uint64_t max_bytes,
                      struct own_log **out)
{
    struct own_log *o = calloc(1, sizeof *o);
    enum err e;

    if (o == NULL)
        return ERR_NOMEM;
    snprintf(o->folder, sizeof o->folder, "%s/" LOGS_FOLDER, data_dir);
    own_log_set_limit(o, max_bytes);
    o->applied_bytes = UINT64_MAX;
    e = line_file_open(&o->file, o->folder, "own");
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot open the log file %s: %s", o->file.path,
                 err_text(e));
    /* The clock may have been set back, and a flood makes the numbers run ahead of it. */
    log_ring_continue(o->file.last_id);
    write_new_lines(o);
    if (!start_thread(o)) {
        free_log(o);
        return ERR_NOMEM;
    }
    log_after_write(request_write, o);
    *out = o;
    return ERR_OK;
}

void own_log_close(struct own_log *o)
{
    if (o == NULL)
        return;
    log_after_write(NULL, NULL);
    pthread_mutex_lock(&o->lock);
    o->is_closing = true;
    pthread_cond_broadcast(&o->changed);
    pthread_mutex_unlock(&o->lock);
    pthread_join(o->thread, NULL);
    write_new_lines(o);
    free_log(o);
}

void own_log_set_limit(struct own_log *o, uint64_t max_bytes)
{
    /* Each of the two files must have space for the longest line. */
    const uint64_t least = 2 * (uint64_t)LINE_FILE_LINE_MAX;

    o->max_bytes = max_bytes > 0 && max_bytes < least ? least : max_bytes;
}

struct own_log_status own_log_get_status(const struct own_log *o)
{
    return (struct own_log_status){o->file.last_id, o->dropped, o->error};
}

/* ---- reading ------------------------------------------------------------*/

struct own_walk {
    struct line_range range; /* advances with the walk */
    uint64_t ring_number;    /* from this line on, the ring is the source */
    enum log_level min_level;
    log_entry_fn *fn;
    void *arg;
    bool has_ended;
    struct log_entry entry;
};

static bool report_entry(struct own_walk *w)
{
    w->range.id = w->entry.number;
    w->has_ended = !w->fn(&w->entry, w->arg);
    return !w->has_ended;
}

static bool report_file_line(uint64_t id, struct slice line, void *arg)
{
    struct own_walk *w = arg;

    if (id >= w->ring_number)
        return false;
    return !log_entry_decode(line, w->min_level, &w->entry) || report_entry(w);
}

enum err own_log_walk(const struct own_log *o, struct line_range range,
                      enum log_level min_level, log_entry_fn *fn, void *arg)
{
    struct own_walk w = {range, UINT64_MAX, min_level, fn, arg};
    enum err e = ERR_OK;

    if (!range.is_forward) {
        while (log_ring_before(w.range.id, &w.entry) && report_entry(&w))
            ;
        if (!w.has_ended && (log_ring_lost() > 0 || o->file.last_id > 0))
            e = line_file_walk(o->file.path, w.range, report_file_line, &w);
        return e;
    }
    if (range.id < log_ring_lost() || range.id < o->file.last_id) {
        if (log_ring_after(range.id, &w.entry))
            w.ring_number = w.entry.number;
        e = line_file_walk(o->file.path, range, report_file_line, &w);
    }
    while (e == ERR_OK && !w.has_ended && log_ring_after(w.range.id, &w.entry))
        report_entry(&w);
    return e;
}

bool own_log_has_gap(const struct own_log *o, uint64_t number)
{
    uint64_t oldest = UINT64_MAX;

    if (number >= log_ring_lost())
        return false;
    (void)!line_file_walk(o->file.path, (struct line_range){.is_forward = true},
                          line_store_id, &oldest);
    return number < o->gap_number || number < oldest;
}
