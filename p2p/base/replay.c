#include "base/replay.h"

#include <assert.h>
#include <stdlib.h>

/* The slots form a ring, sorted by number. Index 0 is the oldest record. */
static struct replay_record **slot_at(const struct replay *r, size_t index)
{
    return &r->slots[(r->first + index) % r->max_len];
}

/* The count of records with a number up to and including `number`. */
static size_t count_up_to(const struct replay *r, uint64_t number)
{
    size_t low = 0, high = r->len;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if ((*slot_at(r, middle))->number <= number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void release_record(struct replay *r, struct replay_record *record)
{
    r->len--;
    r->bytes -= record->size;
    if (r->release != NULL)
        r->release(r, record);
    else
        free(record);
}

static void evict_oldest(struct replay *r)
{
    struct replay_record *oldest = *slot_at(r, 0);

    if (oldest->number > r->lost)
        r->lost = oldest->number;
    r->first = (r->first + 1) % r->max_len;
    release_record(r, oldest);
}

void replay_add(struct replay *r, uint64_t number, void *record, size_t size)
{
    struct replay_record *head = record;

    assert(number > r->newest && size <= r->max_bytes);
    r->newest = number;
    if (head == NULL) {
        r->lost = number;
        return;
    }
    while (r->len == r->max_len || size > r->max_bytes - r->bytes)
        evict_oldest(r);
    *head = (struct replay_record){.number = number, .size = size};
    *slot_at(r, r->len++) = head;
    r->bytes += size;
}

void replay_remove(struct replay *r, uint64_t number)
{
    size_t next = count_up_to(r, number);
    struct replay_record *record;

    assert(next > 0);
    record = *slot_at(r, next - 1);
    assert(record->number == number);
    for (; next < r->len; next++)
        *slot_at(r, next - 1) = *slot_at(r, next);
    release_record(r, record);
}

void replay_reset(struct replay *r, uint64_t number)
{
    while (r->len > 0)
        evict_oldest(r);
    r->newest = r->lost = number;
}

const void *replay_after(const struct replay *r, uint64_t number)
{
    size_t index = count_up_to(r, number);

    return index < r->len ? *slot_at(r, index) : NULL;
}

const void *replay_before(const struct replay *r, uint64_t number)
{
    size_t count = number > 0 ? count_up_to(r, number - 1) : 0;

    return count > 0 ? *slot_at(r, count - 1) : NULL;
}
