/* The rule is a pure function: these tests open no socket. */
#include "server/origin/host_rule.h"

#include <arpa/inet.h>
#include <string.h>

#include "test.h"

struct rule_case {
    const char *list;
    const char *host;
    const char *resolved; /* NULL: not known */
    const char *refusal;  /* a part of the message; NULL: permitted */
};

/* Unlike addr_parse(), this keeps an IPv4-mapped address in its IPv6 form. */
static struct addr make_addr(const char *text)
{
    struct addr a = {0};

    if (inet_pton(AF_INET, text, &a.in.sin_addr) == 1) {
        a.sa.sa_family = AF_INET;
    } else {
        CHECK(inet_pton(AF_INET6, text, &a.in6.sin6_addr) == 1);
        a.sa.sa_family = AF_INET6;
    }
    return a;
}

static void check_case(const struct rule_case *c, bool is_listed_only)
{
    struct addr own[] = {make_addr("192.0.2.7"), make_addr("2001:db8::7")};
    struct addr addr = make_addr(c->resolved != NULL ? c->resolved : "::");
    struct host_policy policy = {c->list, is_listed_only};
    struct host_target target = {c->host, 443,
                                 c->resolved != NULL ? &addr : NULL, own, 2};
    struct errmsg em = {0};
    enum err e = host_rule_check(&policy, &target, &em);

    if (c->refusal == NULL ? e != ERR_OK
                           : e != ERR_ACCESS || !strstr(em.text, c->refusal))
        test_fail(__FILE__, __LINE__, "%s at %s with \"%s\": \"%s\"", c->host,
                  c->resolved != NULL ? c->resolved : "no address",
                  c->list != NULL ? c->list : "", em.text);
}

TEST(host_rule, protected_addresses_are_refused)
{
    static const char *const cases[][2] = {
        {"127.0.0.1", "loopback"},
        {"127.255.255.254", "loopback"},
        {"::1", "loopback"},
        {"::ffff:127.0.0.1", "loopback"},
        {"::127.0.0.1", "loopback"},
        {"64:ff9b::127.0.0.1", "loopback"},
        {"169.254.0.1", "link-local"},
        {"169.254.255.255", "link-local"},
        {"::ffff:169.254.1.1", "link-local"},
        {"fe80::1", "link-local"},
        {"febf::1", "link-local"},
        {"0.0.0.0", "unspecified"},
        {"0.1.2.3", "unspecified"},
        {"::", "unspecified"},
        {"::ffff:0.0.0.0", "unspecified"},
        {"224.0.0.1", "multicast"},
        {"ff02::1", "multicast"},
        {"255.255.255.255", "broadcast"},
        {"fd00:ec2::254", "metadata"},
        {"100.100.100.200", "metadata"},
        {"192.0.2.7", "this node"},
        {"::ffff:192.0.2.7", "this node"},
        {"2001:db8::7", "this node"},
        {"126.255.255.255", NULL},
        {"128.0.0.0", NULL},
        {"169.253.255.255", NULL},
        {"169.255.0.0", NULL},
        {"192.0.2.8", NULL},
        {"::ffff:192.0.2.8", NULL},
        {"64:ff9b::192.0.2.8", NULL},
        {"10.0.0.1", NULL},
        {"fd00::1", NULL},
        {"fec0::1", NULL},
        {"2001:db8::8", NULL},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *ip = cases[i][0], *refusal = cases[i][1];

        check_case(&(struct rule_case){NULL, ip, NULL, refusal}, false);
        check_case(&(struct rule_case){"", "a.test", ip, refusal}, false);
        check_case(&(struct rule_case){"*", ip, ip, refusal}, true);
        check_case(&(struct rule_case){"*.test", "a.test", ip, refusal}, true);
        check_case(&(struct rule_case){ip, ip, NULL, NULL}, true);
        check_case(&(struct rule_case){ip, "a.test", ip, NULL}, false);
        check_case(&(struct rule_case){"a.test", "a.test", ip, NULL}, true);
    }
}

TEST(host_rule, an_entry_unlocks_only_what_it_names)
{
    static const struct rule_case cases[] = {
        {NULL, "a.test", NULL, NULL},
        {NULL, "localhost", NULL, "loopback"},
        {NULL, "A.LocalHost.", NULL, "loopback"},
        {NULL, "notlocalhost", NULL, NULL},
        {"localhost", "localhost", "::1", NULL},
        {"127.0.0.1", "localhost", NULL, NULL},
        {"127.0.0.1", "localhost", "::1", "loopback"},
        {"localhost", "127.0.0.1", NULL, "loopback"},
        {"127.0.0.1", "127.0.0.2", NULL, "loopback"},
        {"127.0.0.1", "::ffff:127.0.0.1", NULL, NULL},
        {"127.0.0.0/31", "127.0.0.1", NULL, NULL},
        {"127.0.0.0/31", "127.0.0.2", NULL, "loopback"},
        {"127.0.0.1:443", "127.0.0.1", NULL, NULL},
        {"127.0.0.1:80", "127.0.0.1", NULL, "loopback"},
        {"[::1]:443", "::1", NULL, NULL},
        {"[::1]:80", "::1", NULL, "loopback"},
        {"[::1]", "::1", NULL, NULL},
        {"0.0.0.0/0", "::1", NULL, "loopback"},
        {"a.test:80", "a.test", "127.0.0.1", "loopback"},
        {"b.test, a.test:443", "a.test", "127.0.0.1", NULL},
        {"a.test", "b.a.test", "127.0.0.1", "loopback"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        check_case(&cases[i], false);
}

TEST(host_rule, without_the_scope_only_listed_hosts_are_permitted)
{
    static const struct rule_case cases[] = {
        {NULL, "a.test", NULL, "scope import"},
        {"a.test", "A.Test.", NULL, NULL},
        {"a.test", "aa.test", NULL, "scope import"},
        {"a.test", "a.test.example", NULL, "scope import"},
        {"a.test", "b.a.test", NULL, "scope import"},
        {"a.test:80", "a.test", NULL, "scope import"},
        {"*.a.test", "c.b.a.test", NULL, NULL},
        {"*.a.test", "a.test", NULL, "scope import"},
        {"*.a.test", "ba.test", NULL, "scope import"},
        {"*.0.0.1", "10.0.0.1", NULL, "scope import"},
        {"*:443", "a.test", NULL, NULL},
        {"*:80", "a.test", NULL, "scope import"},
        {"10.0.0.0/8", "10.1.2.3", NULL, NULL},
        {"10.0.0.0/8", "11.1.2.3", NULL, "scope import"},
        {"10.0.0.0/8", "a.test", "10.1.2.3", "scope import"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        check_case(&cases[i], true);
}

TEST(host_rule, invalid_entries_are_reported)
{
    static const char *const invalid[] = {
        "https://a.test", "a.test/path", "a.test:0",  "a.test:65536", "a.test:",
        "10.0.0.0/33",    "*a.test",     "a.*.test",  ".test",        "*.",
        "[::1",           "u@a.test",    "a.test,:80"};

    CHECK_OK(host_list_check(NULL, NULL));
    CHECK_OK(host_list_check("", NULL));
    CHECK_OK(host_list_check(
        "a.test, *.b.test:8080 *,10.0.0.0/8,::1,[::1]:80,fd00::/8", NULL));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        CHECK_ERR(host_list_check(invalid[i], NULL), ERR_PARSE);
}

TEST(host_rule, no_proxy_matches_domains_and_networks)
{
    CHECK(!host_bypasses_proxy(NULL, "a.test"));
    CHECK(host_bypasses_proxy("*", "10.0.0.1"));
    CHECK(host_bypasses_proxy("x,.a.test", "a.test"));
    CHECK(host_bypasses_proxy("x, a.test", "B.a.test"));
    CHECK(!host_bypasses_proxy("a.test", "ba.test"));
    CHECK(host_bypasses_proxy("10.0.0.0/8", "10.2.3.4"));
    CHECK(!host_bypasses_proxy("3.4", "10.2.3.4"));
}
