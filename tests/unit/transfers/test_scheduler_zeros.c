/* The requests of the scheduler for a blob whose source has reported runs of zeros. */
#include "test.h"
#include "transfers/scheduler.h"

#define GIB UINT64_C(65536) /* groups */
#define GROUPS (100 * GIB)
#define DATA 6400 /* groups at the start; the rest is reported as zeros */

static struct scheduler core;
static struct fetch_actions actions;

static void step(uint64_t now, struct fetch_event ev)
{
    scheduler_step(&core, now, &ev, &actions);
}

static void start(size_t sources)
{
    struct scheduler_config cfg = {
        .sources = sources,
        .max_requests = FETCH_MAX_REQUESTS,
        .max_ranges = 100,
        .first_byte_ms = 60000,
        .stall_ms = 60000,
        .unit_bytes = 16384,
        .want_sources = 8,
        .max_dials = 4,
    };
    struct range all = {0, GROUPS}, zeros = {DATA, GROUPS};

    CHECK_OK(scheduler_init(&core, &cfg, &(struct ranges){&all, 1, 1}));
    step(0, (struct fetch_event){.kind = FETCH_ZEROS,
                                 .units = &(struct ranges){&zeros, 1, 1}});
    step(0, (struct fetch_event){.kind = FETCH_START});
    for (size_t i = 0; i < sources; i++)
        step(0, (struct fetch_event){.kind = FETCH_CONNECTED, .source = i});
}

static void complete(uint64_t now, const struct scheduler_request *q)
{
    uint32_t id = q->id;
    size_t i;

    while ((i = scheduler_find_request(&core, id)) < core.requests_len &&
           core.requests[i].wire.len > 0)
        step(now,
             (struct fetch_event){.kind = FETCH_GOT,
                                  .id = id,
                                  .begin = core.requests[i].wire.at[0].begin,
                                  .end = core.requests[i].wire.at[0].end});
    step(now, (struct fetch_event){.kind = FETCH_ENDED, .id = id});
}

/* Complete each ordinary request, and return how many of their groups were reported as
 * zeros. */
static uint64_t complete_data(uint64_t now, size_t source)
{
    uint64_t zeros = 0;

    for (size_t i = core.requests_len; i-- > 0;) {
        if (i >= core.requests_len || core.requests[i].is_zeros ||
            core.requests[i].source != source)
            continue;
        zeros += plan_count_in(&core.requests[i].wire, DATA, GROUPS);
        complete(now, &core.requests[i]);
    }
    return zeros;
}

TEST(scheduler_zeros, zeros_take_few_requests_and_do_not_count_as_speed)
{
    start(1);
    for (uint64_t now = 100; !core.is_done; now += 100) {
        CHECK_EQ_U64(complete_data(now, 0), 0);
        if (core.requests_len > 0 && core.requests[0].is_zeros)
            complete(now, &core.requests[0]);
        CHECK(scheduler_rate(&core, 0, now) < 2000000000);
    }
    CHECK_OK(core.result);
    CHECK(core.last_id < 130);
    scheduler_clear(&core);
}

TEST(scheduler_zeros, a_short_read_does_not_wait_for_a_request_for_zeros)
{
    struct range read = {GIB / 2, GIB / 2 + 1};
    const struct fetch_action *last;

    start(1);
    CHECK(!ranges_has(&core.free, read.begin));
    step(1, (struct fetch_event){.kind = FETCH_READER,
                                 .begin = UINT64_MAX,
                                 .units = &(struct ranges){&read, 1, 1}});
    last = actions.at;
    while (last < actions.at + actions.len && !last->is_read)
        last++;
    CHECK(last < actions.at + actions.len);
    CHECK(ranges_has(last->units, read.begin));
    scheduler_clear(&core);
}

/* Source 0 never sends its zeros, although it keeps its requests alive. */
TEST(scheduler_zeros, a_false_report_does_not_keep_other_sources_idle)
{
    uint64_t now = 0, zeros = 0;

    start(2);
    while (zeros == 0 && now < 12000) {
        now += 250;
        for (size_t i = 0; i < core.requests_len; i++)
            step(now, (struct fetch_event){.kind = FETCH_BYTES,
                                           .id = core.requests[i].id});
        (void)complete_data(now, 0);
        zeros = complete_data(now, 1);
    }
    CHECK(zeros > 0);
    scheduler_clear(&core);
}
