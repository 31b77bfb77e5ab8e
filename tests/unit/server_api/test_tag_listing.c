/* A daemon whose first listing of its replicas' tags fails. */
#include <string.h>

#include "base/clock.h"
#include "daemon_fixture.h"
#include "store/store.h"

static unsigned image_listings, config_listings;

struct failed_listing {
    struct defer defer;
    store_tag_fn *done;
    void *arg;
};

static void report_failure(struct defer *d)
{
    struct failed_listing *l = LIST_ENTRY(d, struct failed_listing, defer);

    l->done(ERR_IO, NULL, 0, false, l->arg);
}

__typeof__(store_tag_list) __real_store_tag_list, __wrap_store_tag_list;

static struct failed_listing failed[2];
static size_t failed_len;

void __wrap_store_tag_list(struct store *s, const char *after, size_t limit,
                           store_tag_fn *done, void *arg)
{
    if ((strcmp(after, "image:") == 0 && image_listings++ == 0) ||
        (strcmp(after, "config:") == 0 && config_listings++ == 0))
        failed[failed_len++] = (struct failed_listing){
            .defer = {.fn = report_failure}, .done = done, .arg = arg};
    else
        __real_store_tag_list(s, after, limit, done, arg);
}

TEST(tag_listing, a_failed_listing_is_repeated)
{
    uint64_t deadline_ms = clock_mono_ms() + 60000;
    struct daemon_fixture f;
    struct errmsg em = {0};

    fixture_open(&f, NULL);
    CHECK_OK(daemon_open_services(f.daemon, &em));
    CHECK_EQ_U64(failed_len, 2);
    for (size_t i = 0; i < failed_len; i++)
        loop_defer(f.node->loop, &failed[i].defer);
    while (image_listings < 2 || config_listings < 2) {
        CHECK(clock_mono_ms() < deadline_ms);
        loop_run_once(f.node->loop, 20);
    }
    fixture_close(&f);
}
