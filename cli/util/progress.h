/* One progress bar on standard error:
 *
 *   disk.qcow2   42% [========>           ] 1.20 GiB of 2.80 GiB  310 MiB/s  0:05
 *
 * Drawn at most ten times a second, as wide as the terminal is at that moment;
 * the bar gives way first when there is little room. The line is removed at the
 * end. A note, if there is one, is a second line. Nothing is written when drawing was not allowed.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROGRESS_LABEL 64
#define PROGRESS_LINE 512
#define PROGRESS_NOTE 256
#define PROGRESS_UNKNOWN UINT64_MAX /* a total not known */

struct progress {
    bool enabled;
    bool drawn;
    bool is_note_drawn;
    char label[PROGRESS_LABEL]; /* cleaned */
    char note[PROGRESS_NOTE];   /* cleaned; "": none */
    uint64_t done;              /* bytes */
    uint64_t total;             /* bytes or PROGRESS_UNKNOWN */
    uint64_t files, files_done; /* see progress_count() */
    uint64_t drawn_ms;          /* time of the last drawing */
    uint64_t sample_ms;         /* `rate` is known up to here */
    uint64_t sample_done;
    uint64_t skipped; /* bytes, see progress_skip() */
    bool is_reported; /* see progress_report() */
    uint64_t left_s;  /* if reported; seconds or PROGRESS_UNKNOWN */
    double rate;      /* bytes a second, smoothed; below 0: not known yet */
};

/* Of a path `label` shows the last part, cleaned and cut. `done` bytes count
 * as there already. */
void progress_start(struct progress *p, bool enabled, const char *label,
                    uint64_t done, uint64_t total, uint64_t now_ms);
void progress_update(struct progress *p, uint64_t done, uint64_t total,
                     uint64_t now_ms);
/* The next update includes `bytes` that took no time, such as a hole. They
 * advance the bar, but do not count towards the rate. */
void progress_skip(struct progress *p, uint64_t bytes);
/* Show this rate, in bytes per second, and this remaining time, which may be
 * PROGRESS_UNKNOWN, instead of deriving both from the updates. */
void progress_report(struct progress *p, uint64_t rate, uint64_t left_s);
/* While the total is unknown, show these numbers of files, and draw the bar from them. */
void progress_count(struct progress *p, uint64_t done, uint64_t files);
/* Show this text below the bar from the next update on; "" removes it. */
void progress_note(struct progress *p, const char *text);
/* [any] Remove the bar from the screen, so that a line can be printed. A later update draws it
 * again. */
void progress_erase(void);
/* Remove the bar. Later updates draw nothing. */
void progress_end(struct progress *p);

/* The line for a terminal of `width` columns, at most `width` long. */
void progress_render(const struct progress *p, unsigned width,
                     char out[static PROGRESS_LINE]);
