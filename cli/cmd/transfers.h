#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"

/* A transfer, parsed from the node's JSON.
 *
 * Thread: any. */
#define TRANSFER_SIZE_UNKNOWN UINT64_MAX

/* Strings are borrowed from the JSON and never NULL. */
struct transfer_view {
    char id[64];
    const char *hash; /* "" while an import does not know it */
    const char *name; /* of the image, folder or file; "" if unknown */
    const char *state;
    const char *error;          /* the message, or "" */
    const char *error_code;     /* "" when there is none */
    bool is_relay_only;         /* the error: a source may need an iroh relay */
    const char *request_id;     /* of the request that started it, or "" */
    uint64_t size;              /* bytes, or TRANSFER_SIZE_UNKNOWN */
    uint64_t expected;          /* estimated bytes without holes; 0: unknown */
    uint64_t done;              /* verified bytes held */
    uint64_t files, files_done; /* of a folder; 0: unknown */
    uint64_t copied; /* part of `done` copied from an older version */
    uint64_t wire;   /* bytes received from peers */
    uint64_t zeros, compression; /* bytes that each of them saved */
    uint64_t left_s;             /* the node's estimate; UINT64_MAX: none */
    uint64_t rate;               /* current bytes per second */
    size_t sources;              /* peers that delivered data */
    const json_t *source_list;   /* every peer that was tried; may be NULL */
    const char *priority;
    uint64_t position;        /* in the queue, from 1; 0: not queued */
    uint64_t attempts;        /* attempts since the latest progress */
    const json_t *import;     /* NULL unless the transfer is an import */
    const json_t *bottleneck; /* may be NULL or JSON null */
    const char *next_attempt; /* a timestamp, or "" if no retry is pending */
};

/* A field that is absent or has the wrong type is read as empty. */
void transfer_read(const json_t *v, struct transfer_view *out);

/* The node knows the size of a collection only at the end of its transfer. Until then, replace
 * `size` by `expected`, unless the transfer has exceeded it. */
void transfer_estimate_size(struct transfer_view *t, uint64_t expected);

/* The progress of a transfer whose size is unknown, for a terminal: "4/12 files  4.00 MiB", or only
 * the bytes if the files are unknown too. */
#define TRANSFER_UNSIZED_SIZE 80
void transfer_unsized_text(const struct transfer_view *t,
                           char out[static TRANSFER_UNSIZED_SIZE]);

/* Estimate the remaining time. If the node reports none, the current rate is
 * used. Returns false if no estimate is possible. */
bool transfer_left(const struct transfer_view *t, uint64_t *out_s);

/* The bottleneck in words, such as "limited by elm's upload limit (500 kB/s)", or "" if
 * the node reports none. The text is not cleaned for the terminal. */
#define TRANSFER_BOTTLENECK_SIZE 256
void transfer_bottleneck_text(const struct transfer_view *t,
                              char out[static TRANSFER_BOTTLENECK_SIZE]);

/* Returns whether the transfer is completed, failed or cancelled. */
bool transfer_is_over(const struct transfer_view *t);

/* Returns ERR_OK for a completed transfer. Otherwise returns ERR_CANCELLED,
 * ERR_NOT_FOUND, ERR_MISMATCH, ERR_TIMEOUT or, for any other cause,
 * ERR_REFUSED. `c` is used only to look up the name of a failed source. */
ERR_RESULT enum err transfer_result(struct cli *c,
                                    const struct transfer_view *t,
                                    struct errmsg *em);

/* Following a transfer to its end through its server-sent events.
 *
 * If an outage ends the watch (client/watch.h), the transfer is not cancelled.
 *
 * Thread: main. */
typedef enum err follow_check_fn(void *arg, const json_t *transfer,
                                 struct errmsg *em);

struct follow {
    const char *id;
    const char *label;    /* for the progress bar */
    bool print_json;      /* print each event's transfer as a line */
    bool is_resumable;    /* after Ctrl-C, by repeating the command */
    uint64_t deadline_ms; /* on clock_mono_ms(); 0: none */
    /* Bytes without holes, as a ticket claims them; 0: unknown. They are shown as the
     * total while the node reports no size. */
    uint64_t expected;

    /* Called for each event except the last; may be NULL. An error stops
     * following. Cannot be combined with `print_json`. */
    follow_check_fn *check;
    void *arg;
};

/* Returns ERR_OK when the transfer has ended, successfully or not. *last is
 * then its JSON, which the caller releases.
 *   ERR_NOT_FOUND    the node does not know the transfer
 *   ERR_TIMEOUT      the deadline passed
 *   ERR_CANCELLED    Ctrl-C
 *   ERR_CLOSED       see http_serve_output()
 *   ERR_UNREACHABLE  the node remained unreachable */
ERR_RESULT enum err follow_transfer(struct cli *c, const struct follow *what,
                                    json_t **last, struct errmsg *em);
