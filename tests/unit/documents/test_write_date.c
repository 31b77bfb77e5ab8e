#include "documents/write.h"

#include "test.h"

#define NOW UINT64_C(1800000000000000)
#define MS UINT64_C(1000)
#define S (1000 * MS)

static const struct {
    const char *what;
    struct write_past past;
    uint64_t date;
    enum err e;
} cases[] = {
    {"nothing is there", {0}, NOW, ERR_OK},
    {"all is older", {.key = NOW - 1, .author = NOW - 1}, NOW, ERR_OK},
    {"the author wrote in this very microsecond",
     {.author = NOW},
     NOW + 1,
     ERR_OK},
    {"the author is a little ahead",
     {.author = NOW + 500 * MS},
     NOW + 500 * MS + 1,
     ERR_OK},
    {"the author is far ahead", {.author = NOW + 500 * MS + 1}, NOW, ERR_OK},
    {"another node's clock is 2 s ahead",
     {.key = NOW + 2 * S, .author = NOW - 1},
     NOW + 2 * S + 1,
     ERR_OK},
    {"a shorter key of an author far ahead",
     {.author = NOW + 60 * S, .above = NOW + 30 * S},
     NOW + 30 * S + 1,
     ERR_OK},
    {"the last date that others take",
     {.key = NOW + 600 * S - 1},
     NOW + 600 * S,
     ERR_OK},
    {"one that they refuse",
     {.key = NOW + 600 * S},
     NOW + 600 * S + 1,
     ERR_CLOCK},
    {"an author a year ahead does not matter to other keys",
     {.key = NOW - 9 * S, .author = NOW + 31536000 * S},
     NOW,
     ERR_OK},
};

TEST(write_date, is_later_than_what_is_replaced_and_near_the_clock)
{
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        uint64_t date = 0;
        enum err e = write_date(NOW, &cases[i].past, &date);

        if (e != cases[i].e || date != cases[i].date)
            test_fail(__FILE__, __LINE__, "%s: %s, %lld us from now",
                      cases[i].what, err_name(e), (long long)(date - NOW));
    }
}
