#include "base/redact.h"

#include <stdio.h>

#include "test.h"

#define KEY32 "abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnopqrst"
#define KEY64 "abcdefghijklmnopqrstuvwxyz-_0123456789ABCDE"

static void check_redacted(const char *given, const char *want)
{
    char text[256];

    snprintf(text, sizeof text, "%s", given);
    redact(text, sizeof text);
    CHECK_STR(text, want);
}

TEST(redact, credentials_are_masked)
{
    check_redacted("https://anna:p@ss@hub/a@b,http://u@[::1]:1",
                   "https://***@hub/a@b,http://***@[::1]:1");
    check_redacted("see http://anna:p/s?s#@hub/a and http://hub:80/b@c",
                   "see http://***@hub/a and http://hub:80/b@c");
    check_redacted("/x?limit=1&access_token=a&Password=b%20c done",
                   "/x?limit=1&access_token=***&Password=*** done");
    check_redacted("/api/v1/services/vm/call/firn_" KEY64 "?a=\"1\"&b done",
                   "/api/v1/services/vm/call/firn_***?*** done");
    check_redacted("/x?secret=trueblue", "/x?secret=***");
    check_redacted("/tokens/firn_" KEY64 ".pin", "/tokens/firn_***.pin");
    check_redacted("join" KEY32 " a%2Fdoc" KEY32, "join*** a%2Fdoc***");
}

TEST(redact, other_strings_are_unchanged)
{
    static const char *const same[] = {
        "",
        "https://hub.example/anna@laptop",
        "https://hub.example refuses anna@laptop",
        "/authors/1?secret=true",
        "/api/v1/services/vm?probe=true /call?a=1",
        "/x?token=&name=code",
        "firn_transfers_total joined documents",
        ("node" KEY32 "doc" KEY32),
    };

    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        check_redacted(same[i], same[i]);
}

TEST(redact, a_longer_result_is_cut_to_the_buffer)
{
    char url[] = "a://u@host", query[] = "?code=1";

    redact(url, sizeof url);
    CHECK_STR(url, "a://***@ho");
    redact(query, sizeof query);
    CHECK_STR(query, "?code=");
}
