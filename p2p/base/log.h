/* Structured log: one line an event, to standard error, as text or as JSON
 * lines.
 *
 *     log_info(LOG_BLOBS, "fetch %s: drop peer %s: wrong group %" PRIu64, ..)
 *
 * Subject, event, reason; lower case, no full stop. Logged once, where it is
 * handled. `error` means that someone must act.
 *
 * A program that must not wait for the reader of its log calls log_start():
 * then a thread writes the lines, and what standard error does not take in time
 * is dropped, counted, and told by one line as soon as it is read again.
 *
 * The last lines stay in memory as well: log_ring.h.
 *
 * The log is process-wide; the format is written before threads start.
 *
 * Thread: any. A line is written with one write(2), so lines never mix. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR, LOG_OFF };
enum log_format { LOG_TEXT, LOG_JSON };

/* clang-format off */
#define LOG_SUBJECTS(X)                                                       \
    X(BASE, "base")                                                           \
    X(CRYPTO, "crypto")                                                       \
    X(STORE, "store")                                                         \
    X(QUIC, "quic")                                                           \
    X(DISCOVERY, "discovery")                                                 \
    X(PEERS, "peers")                                                         \
    X(BLOBS, "blobs")                                                         \
    X(GOSSIP, "gossip")                                                       \
    X(DOCS, "docs")                                                           \
    X(CLUSTER, "cluster")                                                     \
    X(IMAGES, "images")                                                       \
    X(NODE, "node")                                                           \
    X(HTTP, "http")
/* clang-format on */

enum log_subject {
#define LOG_ENUM(name, text) LOG_##name,
    LOG_SUBJECTS(LOG_ENUM)
#undef LOG_ENUM
        LOG_SUBJECT_COUNT
};

/* "warn", "store" */
const char *log_level_name(enum log_level level); /* not of LOG_OFF */
const char *log_subject_name(enum log_subject subject);

/* Until it is called: LOG_INFO and above, as text. */
void log_setup(enum log_level level, enum log_format format);
bool log_enabled(enum log_level level);

/* Give the lines to a function instead of standard error; NULL: no longer. It gets the
 * message as it was logged, so it may have control characters, and is never called by
 * two threads at once. It must not log. */
typedef void log_sink_fn(enum log_level level, const char *subject,
                         const char *message, void *arg);
void log_divert(log_sink_fn *fn, void *arg);

/* The thread of log_start() calls `fn` after it has written lines to standard error, and
 * log_drain() waits for that call. While standard error is full, the thread calls `fn` twice a
 * second. `fn` may block and may log. NULL removes the function, and waits for a running call. */
void log_after_write(void (*fn)(void *arg), void *arg);

/* [main] Let a thread write the lines. Without it, each is written by the
 * thread that logs it. log_stop() waits a second for what is left.
 *   ERR_LIMIT  no thread */
ERR_RESULT enum err log_start(void);
void log_stop(void);

/* Wait until all lines so far are written, at most so long; for what ends the
 * process at once. May be called in a signal handler. */
void log_drain(unsigned max_ms);
#define LOG_CRASH_MS 200 /* what such a process grants the reader of its log */

/* [main] SIGABRT, SIGSEGV, SIGBUS, SIGFPE and SIGILL write the log to its end first. */
void log_catch_crashes(void);

/* For the metrics: lines logged at a level, and lines that standard error did
 * not take. */
unsigned long long log_count(enum log_level level);
unsigned long long log_dropped(void);

/* At LOG_INFO a line with a secret in it. It goes to standard error and nowhere else:
 * log_ring.h does not keep it, so it is never served, stored or shipped. */
void log_secret(enum log_subject subject, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* At LOG_INFO a line that reports the start or the stop of the node, or its entry into a cluster.
 * Such lines are shipped to other members at every ship level. */
void log_lifecycle(enum log_subject subject, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Behind the macros below. Bytes that could forge a line or steer a terminal
 * are escaped; a line is cut at 4096 bytes. Leaves errno alone. */
void log_line(enum log_level level, enum log_subject subject, const char *fmt,
              ...) __attribute__((format(printf, 3, 4)));

#define log_debug(subject, ...)                                                \
    (log_enabled(LOG_DEBUG) ? log_line(LOG_DEBUG, subject, __VA_ARGS__)        \
                            : (void)0)
#define log_info(subject, ...) log_line(LOG_INFO, subject, __VA_ARGS__)
#define log_warn(subject, ...) log_line(LOG_WARN, subject, __VA_ARGS__)
#define log_error(subject, ...) log_line(LOG_ERROR, subject, __VA_ARGS__)
