#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/util/cli.h"

/* A transfer as the node describes it, read from its JSON.
 *
 * Thread: none of its own. */
#define TRANSFER_SIZE_UNKNOWN UINT64_MAX

/* Strings are borrowed from the JSON and never NULL. */
struct transfer_view {
    char id[64];
    const char *hash;
    const char *state;
    const char *error;         /* in words; "" when there is none */
    const char *error_code;    /* "" when there is none */
    uint64_t size;             /* bytes, or TRANSFER_SIZE_UNKNOWN */
    uint64_t done;             /* verified bytes held */
    uint64_t copied;           /* of these, from an older version */
    uint64_t rate;             /* bytes a second, now */
    size_t sources;            /* peers that gave bytes */
    const json_t *source_list; /* every peer that was tried; may be NULL */
    const char *priority;
    uint64_t position;        /* in the queue, from 1; 0: not in it */
    uint64_t attempts;        /* begun since one last brought something */
    const char *next_attempt; /* when; "" when it does not wait for one */
};

/* Whatever is absent or of a wrong type is read as nothing. */
void transfer_read(const json_t *v, struct transfer_view *out);

/* How long it will go on like this; false when nobody can say. */
bool transfer_left(const struct transfer_view *t, uint64_t *out_s);

/* completed, failed or cancelled. */
bool transfer_is_over(const struct transfer_view *t);

/* ERR_OK for a completed one, else why it is not: ERR_CANCELLED,
 * ERR_NOT_FOUND, ERR_MISMATCH, ERR_TIMEOUT, or ERR_REFUSED for the rest. */
ERR_RESULT enum err transfer_result(struct cli *c,
                                    const struct transfer_view *t,
                                    struct errmsg *em);

/* Watch one transfer to its end by its server-sent events.
 *
 * A broken connection is taken up again after the last event seen; the wait
 * between attempts grows to five seconds; after thirty seconds without a
 * node the watching fails, the transfer does not.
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

    /* Runs for each event but the last; may be NULL. An error ends the watching. Not together
     * with `print_json`. */
    follow_check_fn *check;
    void *arg;
};

/* ERR_OK: the transfer is over (completed or not) and *last is its JSON, for
 * the caller to drop.
 *   ERR_NOT_FOUND    the node does not know the transfer
 *   ERR_TIMEOUT      the deadline passed
 *   ERR_CANCELLED    Ctrl-C
 *   ERR_CLOSED       see http_serve_output()
 *   ERR_UNREACHABLE  the node went away and stayed away */
ERR_RESULT enum err follow_transfer(struct cli *c, const struct follow *what,
                                    json_t **last, struct errmsg *em);
