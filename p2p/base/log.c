#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/escape.h"
#include "base/log.h"
#include "base/log_ring.h"
#include "base/redact.h"
#include "base/thread.h"

/* One event as one line: text for people, or a JSON object.
 *
 * Bytes of a message may come from a peer: what could forge a line or steer a
 * terminal is escaped in both forms.
 *
 * Thread: any; no state. */
/* Never longer than PIPE_BUF, because only so much goes into a pipe in one
 * piece. An overlong message is cut, and the line still ends as it should. */
struct log_text {
    char bytes[PIPE_BUF]; /* with the newline, without a NUL */
    size_t len;
};

/* Time, level and subject first, then the message, which is escaped here. */
static void log_text_make(struct log_text *line, enum log_format format,
                          enum log_level level, enum log_subject subject,
                          const char *message);

/* Lines on their way to standard error.
 *
 *     any thread: add ──> queue ──> writer thread: write(2), one line each
 *
 * Standard error may be a pipe that nobody reads, a stopped terminal or a disk
 * that hangs; then write(2) waits, and no other thread may wait with it. When
 * the queue is full, or standard error refuses a line, lines are dropped; the
 * next one that passes is preceded by their number.
 *
 * O_NONBLOCK would not do: it belongs to the open file description, which is
 * shared with the shell and with all that it has started.
 *
 * Thread: any, for log_writer_add, _drain and _dropped; main for the rest. */
/* Start the thread. Before it, and after the stop, lines are written by the
 * thread that adds them. `format` is that of the line about dropped ones.
 *   ERR_LIMIT  no thread */
static enum err log_writer_start(enum log_format format);

/* Wait at most so long for the queue, then end the thread, unless it is still
 * blocked. No other thread may log any more. */
static void log_writer_stop(unsigned max_ms);

static void log_writer_add(const struct log_text *line);
static void log_writer_drain(unsigned max_ms); /* also from a signal handler */
static unsigned long long log_writer_dropped(void);

#define STOP_MS 1000

static _Atomic(enum log_level) min_level = LOG_INFO;
static _Atomic(enum log_format) line_format = LOG_TEXT;
static atomic_ullong counts[LOG_OFF];

static const char *const subject_names[LOG_SUBJECT_COUNT] = {
#define LOG_NAME(name, text) [LOG_##name] = text,
    LOG_SUBJECTS(LOG_NAME)
#undef LOG_NAME
};

static const char *const level_names[LOG_OFF] = {"debug", "info", "warn",
                                                 "error"};

const char *log_level_name(enum log_level level)
{
    return level_names[level];
}

const char *log_subject_name(enum log_subject subject)
{
    return subject_names[subject];
}

void log_setup(enum log_level level, enum log_format format)
{
    atomic_store(&min_level, level);
    atomic_store(&line_format, format);
}

enum err log_start(void)
{
    return log_writer_start(line_format);
}

void log_stop(void)
{
    log_writer_stop(STOP_MS);
}

void log_drain(unsigned max_ms)
{
    log_writer_drain(max_ms);
}

bool log_enabled(enum log_level level)
{
    return level >= atomic_load_explicit(&min_level, memory_order_relaxed) &&
           level < LOG_OFF;
}

unsigned long long log_count(enum log_level level)
{
    return level < LOG_OFF ? atomic_load(&counts[level]) : 0;
}

unsigned long long log_dropped(void)
{
    return log_writer_dropped();
}

static pthread_mutex_t sink_lock = PTHREAD_MUTEX_INITIALIZER; /* the next two */
static log_sink_fn *sink;
static void *sink_arg;

void log_divert(log_sink_fn *fn, void *arg)
{
    pthread_mutex_lock(&sink_lock);
    sink = fn;
    sink_arg = arg;
    pthread_mutex_unlock(&sink_lock);
}

static bool is_diverted(enum log_level level, enum log_subject subject,
                        const char *message)
{
    bool is_taken;

    pthread_mutex_lock(&sink_lock);
    is_taken = sink != NULL;
    if (is_taken)
        sink(level, subject_names[subject], message, sink_arg);
    pthread_mutex_unlock(&sink_lock);
    return is_taken;
}

enum line_kind { LINE_PLAIN, LINE_LIFECYCLE, LINE_SECRET };

/* A secret is not kept in memory. Lines that are diverted belong to the program around the
 * node, which keeps what it wants. */
static void write_message(enum log_level level, enum log_subject subject,
                          const char *message, enum line_kind kind)
{
    struct log_text line;

    atomic_fetch_add(&counts[level], 1);
    if (is_diverted(level, subject, message))
        return;
    if (kind != LINE_SECRET)
        log_ring_add(level, subject, kind == LINE_LIFECYCLE, message);
    log_text_make(&line, line_format, level, subject, message);
    log_writer_add(&line);
}

void log_line(enum log_level level, enum log_subject subject, const char *fmt,
              ...)
{
    int saved_errno = errno;
    char message[PIPE_BUF];
    va_list ap;

    if (level >= LOG_OFF || subject >= LOG_SUBJECT_COUNT)
        return;
    if (log_enabled(level)) {
        va_start(ap, fmt);
        vsnprintf(message, sizeof message, fmt, ap);
        va_end(ap);
        redact(message, sizeof message);
        write_message(level, subject, message, LINE_PLAIN);
    }
    errno = saved_errno;
}

void log_lifecycle(enum log_subject subject, const char *fmt, ...)
{
    char message[PIPE_BUF];
    va_list ap;

    if (!log_enabled(LOG_INFO))
        return;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    redact(message, sizeof message);
    write_message(LOG_INFO, subject, message, LINE_LIFECYCLE);
}

void log_secret(enum log_subject subject, const char *fmt, ...)
{
    char message[PIPE_BUF];
    va_list ap;

    if (!log_enabled(LOG_INFO))
        return;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    write_message(LOG_INFO, subject, message, LINE_SECRET);
}

#define TAIL_MAX 3 /* what ends a JSON line: a quote, a brace, a newline */

static void add_escaped(struct log_text *line, enum log_format format,
                        const char *text)
{
    struct slice in = {(const uint8_t *)text, strlen(text)};

    line->len += escape_text(
        format == LOG_JSON ? ESCAPE_JSON_BYTES : ESCAPE_PLAIN, &in,
        line->bytes + line->len, sizeof line->bytes - TAIL_MAX - line->len);
}

static void begin(struct log_text *line, enum log_format format,
                  enum log_level level, enum log_subject subject)
{
    const char *fmt =
        format == LOG_JSON
            ? "{\"time\":\"%s\",\"level\":\"%s\",\"subject\":\"%s\",\"msg\":\""
            : "%s %-5s %s: ";
    char time[CLOCK_RFC3339_SIZE];

    clock_rfc3339(clock_wall_ms(), time);
    line->len = (size_t)snprintf(line->bytes, sizeof line->bytes, fmt, time,
                                 level_names[level], subject_names[subject]);
}

static void finish(struct log_text *line, enum log_format format)
{
    const char *tail = format == LOG_JSON ? "\"}\n" : "\n";
    size_t len = strlen(tail);

    memcpy(line->bytes + line->len, tail, len);
    line->len += len;
}

static void log_text_make(struct log_text *line, enum log_format format,
                          enum log_level level, enum log_subject subject,
                          const char *message)
{
    begin(line, format, level, subject);
    add_escaped(line, format, message);
    finish(line, format);
}

/* Callers fill one batch while the thread writes the other; then they change
 * places. Lines that found their batch full are a gap at its end, so the line
 * that tells their number stands where they are missing. */
#define BATCH_BYTES (256u << 10)
#define POLL_MS 2
#define STALL_MS                                                               \
    500 /* between calls of the hook while standard error is full */

struct log_batch {
    size_t len;
    unsigned long long gap; /* lines that did not fit any more */
    char bytes[BATCH_BYTES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* the next four */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct log_batch batches[2];
static struct log_batch *filling = &batches[0];
static bool is_running, is_ending;

static pthread_t writer;
static enum log_format notice_format;
static atomic_size_t unwritten; /* bytes of batches not finished */
static atomic_ullong dropped;

/* Of the thread that writes, or under the lock while none runs: lines dropped
 * since the last notice, and whether the last one written broke off in its
 * middle, as on a full disk. */
static unsigned long long missing;
static bool is_cut;

/* ---- the hook -----------------------------------------------------------*/

static pthread_mutex_t hook_lock = PTHREAD_MUTEX_INITIALIZER; /* the next two */
static void (*hook)(void *arg);
static void *hook_arg;

void log_after_write(void (*fn)(void *arg), void *arg)
{
    pthread_mutex_lock(&hook_lock);
    hook = fn;
    hook_arg = arg;
    pthread_mutex_unlock(&hook_lock);
}

static void call_hook(void)
{
    pthread_mutex_lock(&hook_lock);
    if (hook != NULL)
        hook(hook_arg);
    pthread_mutex_unlock(&hook_lock);
}

/* ---- standard error -----------------------------------------------------*/

static _Thread_local bool is_writer;

static bool is_stalled(void)
{
    struct pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT};

    return poll(&fd, 1, STALL_MS) == 0;
}

static ssize_t write_some(const char *bytes, size_t len)
{
    struct pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT};
    ssize_t n;

    while (is_writer && is_stalled())
        call_hook();
    n = write(STDERR_FILENO, bytes, len);
    /* Somebody who shares the file made it non-blocking. */
    if (n < 0 && errno == EAGAIN && poll(&fd, 1, -1) >= 0)
        n = 0;
    return n;
}

static bool write_stderr(const char *bytes, size_t len)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = write_some(bytes + done, len - done);

        if (n < 0 && errno != EINTR) {
            is_cut = is_cut || done > 0;
            return false;
        }
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

static void write_notice(void)
{
    struct log_text line;
    char message[80];

    if (missing == 0 || (is_cut && !write_stderr("\n", 1)))
        return;
    is_cut = false;
    snprintf(
        message, sizeof message,
        "log: %llu lines dropped: writing to standard error blocked or failed",
        missing);
    log_text_make(&line, notice_format, LOG_WARN, LOG_BASE, message);
    if (write_stderr(line.bytes, line.len))
        missing = 0;
}

static void write_line(const char *bytes, size_t len)
{
    write_notice();
    if (missing > 0 || !write_stderr(bytes, len)) {
        missing++;
        atomic_fetch_add(&dropped, 1);
    }
}

/* ---- the thread ---------------------------------------------------------*/

static void write_batch(struct log_batch *b)
{
    for (size_t at = 0; at < b->len;) {
        const char *line = b->bytes + at;
        const char *end = memchr(line, '\n', b->len - at);
        size_t len = (size_t)(end - line) + 1;

        write_line(line, len);
        at += len;
    }
    missing += b->gap;
    write_notice();
    call_hook();
    atomic_fetch_sub(&unwritten, b->len);
    b->len = 0;
    b->gap = 0;
}

/* What was added since the last call; NULL at the end. */
static struct log_batch *take_batch(void)
{
    struct log_batch *b = NULL;

    pthread_mutex_lock(&lock);
    while (filling->len == 0 && !is_ending)
        pthread_cond_wait(&changed, &lock);
    if (filling->len > 0) {
        b = filling;
        filling = b == &batches[0] ? &batches[1] : &batches[0];
    }
    pthread_mutex_unlock(&lock);
    return b;
}

static void *write_batches(void *arg)
{
    struct log_batch *b;

    is_writer = true;
    while ((b = take_batch()) != NULL)
        write_batch(b);
    return NULL;
}

static enum err log_writer_start(enum log_format format)
{
    notice_format = format;
    /* With SIGTTOU blocked a line to the terminal does not stop a node that
     * runs in the background of a shell. */
    is_ending = false;
    is_running = thread_create_masked(&writer, write_batches, NULL) == 0;
    if (!is_running)
        return ERR_LIMIT;
    pthread_setname_np(writer, "firn-log");
    return ERR_OK;
}

static void log_writer_stop(unsigned max_ms)
{
    if (!is_running)
        return;
    log_writer_drain(max_ms);
    /* A blocked thread ends with the process, because pthread_cancel() aborts on a host
     * without libgcc_s. */
    if (atomic_load(&unwritten) > 0)
        return;
    pthread_mutex_lock(&lock);
    is_ending = true;
    pthread_cond_signal(&changed);
    pthread_mutex_unlock(&lock);
    pthread_join(writer, NULL);
    is_running = false;
}

/* ---- any thread ---------------------------------------------------------*/

static void queue_line(const struct log_text *line)
{
    /* After a gap nothing more goes into a batch, or lines would stand in front
     * of those that are missing. */
    if (filling->gap > 0 || filling->len + line->len > BATCH_BYTES) {
        filling->gap++;
        atomic_fetch_add(&dropped, 1);
        return;
    }
    memcpy(filling->bytes + filling->len, line->bytes, line->len);
    filling->len += line->len;
    atomic_fetch_add(&unwritten, line->len);
    pthread_cond_signal(&changed);
}

static void log_writer_add(const struct log_text *line)
{
    pthread_mutex_lock(&lock);
    if (is_running)
        queue_line(line);
    else
        write_line(line->bytes, line->len);
    pthread_mutex_unlock(&lock);
}

static void log_writer_drain(unsigned max_ms)
{
    uint64_t until = clock_mono_ms() + max_ms;

    while (atomic_load(&unwritten) > 0 && clock_mono_ms() < until)
        (void)poll(NULL, 0, POLL_MS);
}

static unsigned long long log_writer_dropped(void)
{
    return atomic_load(&dropped);
}

/* ---- crashes ---------------------------------------------------------------*/

/* The log has a thread of its own, which goes on meanwhile: the last lines
 * often tell why. The signal then comes again, with its default action. */
static void on_crash(int signum)
{
    log_drain(LOG_CRASH_MS);
    /* SA_RESETHAND has no effect if another handler has called this one. */
    signal(signum, SIG_DFL);
    raise(signum);
}

static bool has_default_action(int signum)
{
    struct sigaction now;

    return sigaction(signum, NULL, &now) == 0 && now.sa_handler == SIG_DFL;
}

void log_catch_crashes(void)
{
    static const int crashes[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
    struct sigaction act = {.sa_handler = on_crash, .sa_flags = SA_RESETHAND};

    /* Sanitizers have handlers of their own. */
    for (size_t i = 0; i < sizeof crashes / sizeof *crashes; i++)
        if (has_default_action(crashes[i]))
            sigaction(crashes[i], &act, NULL);
}
