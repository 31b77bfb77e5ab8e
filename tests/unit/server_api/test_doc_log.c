#include "server/api/status/event_feed.h"

#include <string.h>

#include "test.h"

#define BYTES (1u << 20)

static struct doc_log *log_;

static void add(const char *key, size_t len)
{
    struct doc_record r = {.news = DOC_INSERT_LOCAL,
                           .text = {(const uint8_t *)key, len}};

    doc_log_add(log_, &r);
    CHECK_EQ_U64(r.number, doc_log_number(log_));
}

/* Numbers without a gap, the newest last; returns how many. */
static size_t check_all(void)
{
    const struct doc_record *r;
    uint64_t number = doc_log_lost(log_);
    size_t it = 0, len = 0;

    for (; (r = doc_log_next(log_, &it)) != NULL; len++)
        CHECK_EQ_U64(r->number, ++number);
    CHECK_EQ_U64(number, doc_log_number(log_));
    return len;
}

TEST(doc_log, what_was_added_comes_back_in_order)
{
    const struct doc_record *r;
    size_t it = 0;

    CHECK_OK(doc_log_new(BYTES, &log_));
    CHECK(doc_log_next(log_, &it) == NULL);
    add("a", 1);
    add("", 0);
    add("b\0c", 3);
    CHECK_EQ_U64(check_all(), 3);
    r = doc_log_next(log_, &it);
    CHECK_EQ_U64(r->text.len, 1);
    CHECK_EQ_U64(doc_log_next(log_, &it)->text.len, 0);
    r = doc_log_next(log_, &it);
    CHECK(r->text.len == 3 && memcmp(r->text.ptr, "b\0c", 3) == 0);
    CHECK(doc_log_next(log_, &it) == NULL);
    doc_log_free(log_);
}

TEST(doc_log, the_oldest_make_room_whatever_the_lengths)
{
    static char key[DOC_KEY_MAX];
    uint64_t x = 7;

    CHECK_OK(doc_log_new(BYTES, &log_));
    for (int i = 0; i < 20000; i++) {
        x = x * 6364136223846793005u + 1442695040888963407u;
        add(key, (x >> 33) % 50 == 0 ? (size_t)(x >> 40) % DOC_KEY_MAX
                                     : (size_t)(x >> 40) % 100);
        if (i % 100 == 99)
            CHECK(check_all() > 4);
    }
    CHECK(doc_log_lost(log_) > 10000);
    doc_log_free(log_);
}
