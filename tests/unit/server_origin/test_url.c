/* Parsing only: these tests open no socket. */
#include "server/origin/url.h"

#include <string.h>

#include "test.h"

static struct url from, to;

TEST(url, credentials_and_query_are_separated)
{
    CHECK_OK(url_parse("HTTPS://me:p%40ss@a.test:8443/my disk.xz?s=a%2Fb+c#f",
                       NULL, &from, NULL));
    CHECK_STR(from.text, "https://a.test:8443/my%20disk.xz?s=a%2Fb+c");
    CHECK_STR(from.redacted, "https://a.test:8443/my%20disk.xz");
    CHECK_STR(from.path, "/my disk.xz");
    CHECK_STR(from.password, "p@ss");
    CHECK_OK(url_parse("b/../c", &from, &to, NULL));
    CHECK_STR(to.text, "https://a.test:8443/c");
    CHECK(!to.has_login);
}

TEST(url, the_host_is_the_one_that_libcurl_uses)
{
    static const char *const cases[][2] = {
        {"http://2130706433/", "127.0.0.1"},
        {"http://0x7f.1/", "127.0.0.1"},
        {"http://%31%32%37.0.0.1/", "127.0.0.1"},
        {"http://[0:0::1]:80/", "::1"},
        {"http://a.test@b.test/", "b.test"},
        {"http://a.test#@b.test/", "a.test"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        CHECK_OK(url_parse(cases[i][0], NULL, &from, NULL));
        CHECK_STR(from.host, cases[i][1]);
    }
}

TEST(url, only_http_and_https_are_accepted)
{
    static const char *const invalid[] = {
        "file:///secret",           "ftp://a.test/secret",
        "gopher://a.test/secret",   "a.test/secret",
        "http://me:secret@",        "http://a.test:secret/",
        "http://a.test/secret\r\n", "http://\xe2\x91\xa0.test/secret"};

    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        struct errmsg em = {0};

        CHECK_ERR(url_parse(invalid[i], NULL, &from, &em), ERR_INVALID);
        CHECK(strstr(em.text, "secret") == NULL);
    }
}

static bool shares_login(const char *a, const char *b)
{
    CHECK_OK(url_parse(a, NULL, &from, NULL));
    CHECK_OK(url_parse(b, &from, &to, NULL));
    return url_shares_login(&from, &to);
}

TEST(url, credentials_stay_with_their_host)
{
    CHECK(shares_login("https://a.test/x", "https://A.test:443/y"));
    CHECK(shares_login("http://a.test/x", "https://a.test/x"));
    CHECK(!shares_login("https://a.test/x", "http://a.test/x"));
    CHECK(!shares_login("https://a.test/x", "http://a.test:443/x"));
    CHECK(!shares_login("https://a.test/x", "https://a.test:8443/x"));
    CHECK(!shares_login("https://a.test/x", "//b.a.test/x"));
}
