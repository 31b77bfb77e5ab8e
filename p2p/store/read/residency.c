#include "store/read/residency.h"

#include <assert.h>
#include <fcntl.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/pages.h"
#include "store/blob_int.h"
#include "store/store_int.h"

#define BULK_MIN (UINT64_C(16) << 20) /* a smaller blob stays */
/* The kernel evicts only entire folios, and the largest has this size on x86-64. */
#define WINDOW (UINT64_C(2) << 20)
#define STEP_WINDOWS 32 /* evicted at once */

void residency_schedule(struct blob *b, uint64_t quiet_ms)
{
    pthread_mutex_lock(&b->lock);
    if (b->size >= BULK_MIN) {
        uint64_t before = b->residency.due_ms;

        b->residency.due_ms = clock_mono_ms() + quiet_ms;
        if (before == 0 || b->residency.due_ms < before)
            blob_tell(b, NEWS_PAGES);
    }
    pthread_mutex_unlock(&b->lock);
}

void residency_pin(struct blob *b)
{
    pthread_mutex_lock(&b->lock);
    b->residency.pins++;
    pthread_mutex_unlock(&b->lock);
}

void residency_unpin(struct blob *b)
{
    pthread_mutex_lock(&b->lock);
    assert(b->residency.pins > 0);
    b->residency.pins--;
    pthread_mutex_unlock(&b->lock);
    residency_schedule(b, RESIDENCY_QUIET_MS);
}

/* A reader that still reaches new windows will probably need more, so it delays the eviction. */
void residency_note_read(struct blob *b, uint64_t begin, uint64_t end)
{
    struct residency *r = &b->residency;
    uint64_t from = begin / WINDOW, to = (end + WINDOW - 1) / WINDOW;

    pthread_mutex_lock(&b->lock);
    if (b->size >= BULK_MIN && !ranges_has_all(&r->read, from, to) &&
        ranges_add(&r->read, from, to) == ERR_OK && r->due_ms != 0)
        r->due_ms = max_u64(r->due_ms, clock_mono_ms() + RESIDENCY_QUIET_MS);
    pthread_mutex_unlock(&b->lock);
}

static void on_quiet(struct timer *t, void *arg)
{
    blob_keep(arg);
}

bool residency_take_due(struct blob *b)
{
    struct residency *r = &b->residency;
    uint64_t now = clock_mono_ms();

    if (r->due_ms == 0 || b->size < BULK_MIN ||
        atomic_load(&b->store->is_closing))
        return false;
    if (now >= r->due_ms) {
        r->due_ms = 0;
        return r->pins == 0;
    }
    if (r->timer != NULL ||
        timer_new(b->store->loop, on_quiet, b, &r->timer) == ERR_OK)
        timer_start(r->timer, r->due_ms - now);
    return false;
}

/* Counts the consecutive windows from `first` on that may be evicted. */
static uint64_t count_unread(struct blob *b, uint64_t first)
{
    uint64_t n = 0;

    pthread_mutex_lock(&b->lock);
    while (n < STEP_WINDOWS && b->is_flushed && b->residency.pins == 0 &&
           !ranges_has(&b->residency.read, first + n))
        n++;
    pthread_mutex_unlock(&b->lock);
    return n;
}

void residency_evict(struct blob *b)
{
    const uint8_t *data = blob_data(b);
    uint64_t size = blob_size(b, NULL);

    assert(data != NULL && blob_fd(b) >= 0);
    for (uint64_t at = 0, len; at < size; at += max_u64(len, WINDOW)) {
        len = min_u64(count_unread(b, at / WINDOW) * WINDOW, size - at);
        if (len == 0)
            continue;
        /* The kernel keeps pages that are mapped. */
        pages_release(data + at, len);
        (void)posix_fadvise(blob_fd(b), (off_t)at, (off_t)len,
                            POSIX_FADV_DONTNEED);
    }
}
