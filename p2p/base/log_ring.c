#include "base/log_ring.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/replay.h"

struct log_record {
    struct replay_record head; /* its size is the length of `text` */
    uint64_t index, wall_ms;
    enum log_level level;
    enum log_subject subject;
    bool is_lifecycle;
    char text[]; /* not terminated */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* all below */
static struct replay_record *slots[LOG_RING_LINES];
static struct replay lines = {
    .slots = slots, .max_len = LOG_RING_LINES, .max_bytes = LOG_RING_BYTES};
static uint64_t added;
static uint64_t newest_from[LOG_OFF + 1]; /* see log_ring_newest() */

static void note_newest(uint64_t number, enum log_level level,
                        bool is_lifecycle)
{
    for (size_t i = 0; i <= (is_lifecycle ? LOG_ERROR : level); i++)
        newest_from[i] = number;
}

void log_ring_add(enum log_level level, enum log_subject subject,
                  bool is_lifecycle, const char *text)
{
    size_t len = strnlen(text, PIPE_BUF - 1);
    uint64_t now_ms = clock_wall_ms();
    struct log_record *r = malloc(sizeof *r + len);

    if (r != NULL) {
        *r = (struct log_record){.wall_ms = now_ms,
                                 .level = level,
                                 .subject = subject,
                                 .is_lifecycle = is_lifecycle};
        memcpy(r->text, text, len);
    }
    pthread_mutex_lock(&lock);
    if (r != NULL)
        r->index = added;
    added++;
    replay_add(&lines, now_ms > lines.newest ? now_ms : lines.newest + 1, r,
               len);
    note_newest(lines.newest, level, is_lifecycle);
    pthread_mutex_unlock(&lock);
}

static bool copy_line(const void *(*find)(const struct replay *, uint64_t),
                      uint64_t number, struct log_entry *out)
{
    const struct log_record *r;

    pthread_mutex_lock(&lock);
    r = find(&lines, number);
    if (r != NULL) {
        out->number = r->head.number;
        out->index = r->index;
        out->wall_ms = r->wall_ms;
        out->level = r->level;
        out->subject = r->subject;
        out->is_lifecycle = r->is_lifecycle;
        memcpy(out->text, r->text, r->head.size);
        out->text[r->head.size] = '\0';
    }
    pthread_mutex_unlock(&lock);
    return r != NULL;
}

bool log_ring_after(uint64_t number, struct log_entry *out)
{
    return copy_line(replay_after, number, out);
}

bool log_ring_before(uint64_t number, struct log_entry *out)
{
    return copy_line(replay_before, number, out);
}

uint64_t log_ring_lost(void)
{
    uint64_t number;

    pthread_mutex_lock(&lock);
    number = lines.lost;
    pthread_mutex_unlock(&lock);
    return number;
}

uint64_t log_ring_newest(enum log_level level)
{
    uint64_t number;

    pthread_mutex_lock(&lock);
    number = newest_from[level];
    pthread_mutex_unlock(&lock);
    return number;
}

void log_ring_continue(uint64_t number)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < lines.len; i++) {
        struct log_record *r =
            (struct log_record *)slots[(lines.first + i) % LOG_RING_LINES];

        number = r->head.number > number ? r->head.number : number + 1;
        r->head.number = number;
        note_newest(number, r->level, r->is_lifecycle);
    }
    if (number > lines.newest)
        lines.newest = number;
    pthread_mutex_unlock(&lock);
}
