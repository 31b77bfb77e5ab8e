#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "cli/util/human.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"

enum {
    DRAW_EVERY_MS = 100,
    SAMPLE_EVERY_MS = 250,
    SMOOTH_MS = 3000, /* a change of speed shows to two thirds after this */
    BAR_MIN = 8,
    BAR_MAX = 40,
    LABEL_MIN = 8,
};

/* The lines that a bar has on the screen. */
static atomic_uint shown_lines;

void progress_start(struct progress *p, bool enabled, const char *label,
                    uint64_t done, uint64_t total, uint64_t now_ms)
{
    const char *slash = strrchr(label, '/');

    memset(p, 0, sizeof *p);
    p->enabled = enabled;
    term_clean(slash != NULL ? slash + 1 : label, p->label, sizeof p->label);
    p->done = done;
    p->total = total;
    p->sample_ms = now_ms;
    p->sample_done = done;
    p->rate = -1;
}

static void sample(struct progress *p, uint64_t now_ms)
{
    uint64_t dt = now_ms - p->sample_ms;
    uint64_t done = p->done > p->skipped ? p->done - p->skipped : 0;
    uint64_t moved = done - p->sample_done;
    double now_rate, weight;

    if (dt < SAMPLE_EVERY_MS || done < p->sample_done)
        return;
    now_rate = (double)moved * 1000 / (double)dt;
    weight = dt >= SMOOTH_MS ? 1 : (double)dt / SMOOTH_MS;
    p->rate = p->rate < 0 ? now_rate : p->rate + (now_rate - p->rate) * weight;
    p->sample_ms = now_ms;
    p->sample_done = done;
}

static uint64_t time_left(const struct progress *p)
{
    if (p->total == PROGRESS_UNKNOWN || p->rate < 1 || p->done >= p->total)
        return PROGRESS_UNKNOWN;
    return p->is_reported ? p->left_s
                          : (uint64_t)((double)(p->total - p->done) / p->rate);
}

static bool counts_files(const struct progress *p)
{
    return p->total == PROGRESS_UNKNOWN && p->files > 0;
}

/* "1.20 GiB of 2.80 GiB  310 MiB/s  0:05", parts left out while unknown. */
static void render_numbers(const struct progress *p, char *out, size_t cap)
{
    char done[HUMAN_SIZE], total[HUMAN_SIZE] = "", rate[HUMAN_SIZE] = "";
    char eta[HUMAN_SIZE] = "", files[HUMAN_FILES_SIZE] = "";
    bool sized = p->total != PROGRESS_UNKNOWN;
    uint64_t left_s = time_left(p);

    human_size(p->done, done);
    if (sized)
        human_size(p->total, total);
    if (counts_files(p))
        human_files(p->files_done, p->files, files);
    if (p->rate >= 0)
        human_rate((uint64_t)p->rate, rate);
    if (left_s != PROGRESS_UNKNOWN)
        human_duration(left_s, eta);
    snprintf(out, cap, "%s%s%s%s%s%s%s%s%s", files, *files ? "  " : "", done,
             sized ? " of " : "", total, *rate ? "  " : "", rate,
             *eta ? "  " : "", eta);
}

static void render_bar(char *out, unsigned width, unsigned percent)
{
    unsigned inner = width - 2, full = inner * percent / 100;

    *out++ = '[';
    for (unsigned i = 0; i < inner; i++)
        *out++ = (char)(i < full                     ? '='
                        : i == full && percent < 100 ? '>'
                                                     : ' ');
    *out++ = ']';
    *out = '\0';
}

/* Columns for the bar: what label and numbers leave, within bounds; 0: none */
static unsigned bar_width(unsigned width, size_t label, size_t numbers)
{
    size_t used = label + strlen("  100%   ") + numbers;

    if (used + BAR_MIN > width)
        return 0;
    return width - used > BAR_MAX ? BAR_MAX : (unsigned)(width - used);
}

void progress_render(const struct progress *p, unsigned width,
                     char out[static PROGRESS_LINE])
{
    char numbers[192], bar[BAR_MAX + 1] = "", percent[16] = "";
    size_t label = strlen(p->label), room;
    unsigned bar_len;

    if (width > PROGRESS_LINE / 4)
        width = PROGRESS_LINE / 4; /* a character may be four bytes */
    render_numbers(p, numbers, sizeof numbers);
    if (p->total != PROGRESS_UNKNOWN || counts_files(p)) {
        unsigned pc = counts_files(p) ? human_percent(p->files_done, p->files)
                                      : human_percent(p->done, p->total);

        /* Files differ in size, so their share is not shown as a percentage. */
        if (!counts_files(p))
            snprintf(percent, sizeof percent, "  %3u%%", pc);
        bar_len = bar_width(width, label < 24 ? label : 24, strlen(numbers));
        if (bar_len > 0)
            render_bar(bar, bar_len, pc);
    }
    room = strlen(percent) + strlen(bar) + strlen(numbers) + 3;
    room = width > room + LABEL_MIN ? width - room : LABEL_MIN;
    label = term_fit(p->label, room);
    snprintf(out, PROGRESS_LINE, "%.*s%s%s%s  %s", (int)label, p->label,
             percent, *bar ? " " : "", bar, numbers);
    out[term_fit(out, width)] = '\0';
}

static void draw(struct progress *p, uint64_t now_ms)
{
    char line[PROGRESS_LINE];
    unsigned width = term_width();

    /* The last column stays free: writing there wraps on some terminals. */
    progress_render(p, width > 1 ? width - 1 : 1, line);
    fprintf(stderr, "\r%s\033[K", line);
    if (p->note[0] != '\0' || p->is_note_drawn)
        fprintf(stderr, "\n\r%.*s\033[K\033[A",
                (int)term_fit(p->note, width > 1 ? width - 1 : 1), p->note);
    p->is_note_drawn = p->note[0] != '\0';
    shown_lines = p->is_note_drawn ? 2 : 1;
    fflush(stderr);
    p->drawn = true;
    p->drawn_ms = now_ms;
}

void progress_update(struct progress *p, uint64_t done, uint64_t total,
                     uint64_t now_ms)
{
    p->done = done;
    p->total = total;
    if (!p->enabled)
        return;
    if (!p->is_reported)
        sample(p, now_ms);
    if (!p->drawn || now_ms - p->drawn_ms >= DRAW_EVERY_MS)
        draw(p, now_ms);
}

void progress_skip(struct progress *p, uint64_t bytes)
{
    p->skipped += bytes;
}

void progress_report(struct progress *p, uint64_t rate, uint64_t left_s)
{
    p->is_reported = true;
    p->rate = rate > 0 ? (double)rate : -1;
    p->left_s = left_s;
}

void progress_count(struct progress *p, uint64_t done, uint64_t files)
{
    p->files_done = done;
    p->files = files;
}

void progress_note(struct progress *p, const char *text)
{
    char clean[PROGRESS_NOTE];

    term_clean(text, clean, sizeof clean);
    /* No further update may come while a transfer waits, so the next one is drawn. */
    if (strcmp(clean, p->note) != 0)
        p->drawn_ms = 0;
    memcpy(p->note, clean, sizeof clean);
}

void progress_erase(void)
{
    unsigned lines = atomic_exchange(&shown_lines, 0);

    if (lines == 0)
        return;
    fputs(lines > 1 ? "\r\033[J" : "\r\033[K", stderr);
    fflush(stderr);
}

void progress_end(struct progress *p)
{
    if (p->drawn)
        progress_erase();
    p->enabled = p->drawn = p->is_note_drawn = false;
}
