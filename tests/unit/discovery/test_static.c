#include <netdb.h>
#include <stdio.h>

#include "dns_server.h"
#include "watch.h"

static char hex[NODE_ID_HEX_SIZE];

static const char *entry(const char *rest, char out[256])
{
    snprintf(out, 256, "%s%s", hex, rest);
    return out;
}

static void make_id(void)
{
    struct key key;

    key_generate(&key);
    node_id_hex(&key.id, hex);
}

TEST(static_source, several_entries_of_one_id_are_one_sighting)
{
    static const struct dns_rule rules[] = {
        {"nas.example", DNS_A, DNS_DATA, "192.0.2.3", 60},
        {"nas.example", DNS_AAAA, DNS_DATA, "2001:db8::3", 60},
        {NULL},
    };
    char text[3][256];
    struct dns_server dns;
    struct watch w;

    make_id();
    watch_open(&w);
    dns_server_start(&dns, w.loop, rules);
    CHECK_OK(watch_start(
        &w, &static_source,
        (struct discovery_config){
            .entries = (const char *const[]){entry("@192.0.2.1:1", text[0]),
                                             entry("@nas.example:7", text[1]),
                                             entry("", text[2])},
            .entries_len = 3,
            .dns_servers = &dns.addr,
            .dns_servers_len = 1},
        NULL));
    CHECK_EQ_U64(watch_status(&w).state, DISCOVERY_RUNNING);
    CHECK_EQ_U64(watch_status(&w).sightings, 1);
    WATCH_UNTIL(&w, w.seen > 0 && w.last.node.len == 3);
    CHECK_EQ_U64(watch_status(&w).sightings, 1);
    CHECK_EQ_U64(addr_port(&w.last.node.addrs[1]), 7);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, a_name_that_is_not_known_harms_no_other)
{
    static const struct dns_rule rules[] = {{NULL}};
    char text[2][256];
    struct dns_server dns;
    struct watch w;

    watch_open(&w);
    dns_server_start(&dns, w.loop, rules);
    make_id();
    entry("@absent.example:7", text[0]);
    make_id();
    entry("@192.0.2.1:1", text[1]);
    CHECK_OK(watch_start(&w, &static_source,
                         (struct discovery_config){
                             .entries = (const char *const[]){text[0], text[1]},
                             .entries_len = 2,
                             .dns_servers = &dns.addr,
                             .dns_servers_len = 1},
                         NULL));
    WATCH_UNTIL(&w, watch_status(&w).faults[DISCOVERY_FAULT_UNRESOLVABLE] == 1);
    CHECK_EQ_U64(watch_status(&w).state, DISCOVERY_RUNNING);
    CHECK(strstr(watch_status(&w).error, "absent.example") != NULL);
    WATCH_UNTIL(&w, w.seen == 2);
    CHECK_EQ_U64(w.lost, 0);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, a_malformed_entry_is_refused_at_the_start)
{
    struct errmsg em = {0};
    struct watch w;

    watch_open(&w);
    CHECK_ERR(watch_start(&w, &static_source,
                          (struct discovery_config){
                              .entries = (const char *const[]){"nonsense"},
                              .entries_len = 1},
                          &em),
              ERR_INVALID);
    CHECK(strstr(em.text, "\"nonsense\" must be ID@IP:PORT") != NULL);
    watch_close(&w);
}

TEST(static_source, no_entries_is_running_with_nothing)
{
    struct watch w;

    watch_open(&w);
    CHECK_OK(
        watch_start(&w, &static_source, (struct discovery_config){0}, NULL));
    CHECK_EQ_U64(watch_status(&w).state, DISCOVERY_RUNNING);
    CHECK_EQ_U64(watch_status(&w).sightings, 0);
    watch_close(&w);
}

/* ---- names that only the system knows -----------------------------------*/

/* In the place of the C library's: a system where mDNS knows the printer and a
 * crowd, and the machine its container. */
#define CROWD 5000

int getaddrinfo(const char *name, const char *service,
                const struct addrinfo *hints, struct addrinfo **res)
{
    struct known {
        struct addrinfo info;
        struct sockaddr_in at;
    } *k;
    size_t len = strcmp(name, "crowd.local") == 0 ? CROWD : 1;

    (void)service;
    (void)hints;
    if (len == 1 && strcmp(name, "printer.local") != 0 &&
        strcmp(name, "box") != 0)
        return EAI_NONAME;
    k = calloc(len, sizeof *k);
    CHECK(k != NULL);
    for (size_t i = 0; i < len; i++) {
        k[i].at.sin_family = AF_INET;
        k[i].at.sin_addr.s_addr =
            htonl(0xc0000209 + (uint32_t)i); /* 192.0.2.9 */
        k[i].info.ai_family = AF_INET;
        k[i].info.ai_addr = (struct sockaddr *)&k[i].at;
        k[i].info.ai_addrlen = sizeof k[i].at;
        k[i].info.ai_next = i + 1 < len ? &k[i + 1].info : NULL;
    }
    *res = &k[0].info;
    return 0;
}

void freeaddrinfo(struct addrinfo *res)
{
    free(res);
}

static void check_is_found(const char *rest)
{
    static const struct dns_rule rules[] = {{NULL}};
    char text[256], at[ADDR_TEXT_SIZE];
    struct dns_server dns;
    struct watch w;

    make_id();
    watch_open(&w);
    dns_server_start(&dns, w.loop, rules);
    CHECK_OK(
        watch_start(&w, &static_source,
                    (struct discovery_config){
                        .entries = (const char *const[]){entry(rest, text)},
                        .entries_len = 1,
                        .dns_servers = &dns.addr,
                        .dns_servers_len = 1},
                    NULL));
    WATCH_UNTIL(&w, w.seen > 0 && w.last.node.len == 1);
    addr_format(&w.last.node.addrs[0], at);
    CHECK_STR(at, "192.0.2.9:7");
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, names_of_mdns_and_of_containers_are_found)
{
    check_is_found("@printer.local:7");
    check_is_found("@box:7");
}

/* ---- names without an id ------------------------------------------------*/

static void start_any(struct watch *w, struct dns_server *dns,
                      const struct dns_rule *rules, const char *text)
{
    watch_open(w);
    dns_server_start(dns, w->loop, rules);
    CHECK_OK(watch_start(
        w, &static_source,
        (struct discovery_config){.entries = (const char *const[]){text},
                                  .entries_len = 1,
                                  .dns_servers = &dns->addr,
                                  .dns_servers_len = 1},
        NULL));
}

TEST(static_source, without_an_id_all_addresses_are_told_and_no_node)
{
    static const struct dns_rule rules[] = {
        {"firn.example", DNS_A, DNS_DATA, "192.0.2.3", 60},
        {"firn.example", DNS_A, DNS_DATA, "192.0.2.4", 60},
        {"firn.example", DNS_A, DNS_DATA, "0.0.0.0", 60},
        {"firn.example", DNS_AAAA, DNS_DATA, "2001:db8::3", 60},
        {NULL},
    };
    struct dns_server dns;
    struct watch w;

    start_any(&w, &dns, rules, "firn.example:7");
    WATCH_UNTIL(&w, w.at == 1);
    CHECK_EQ_U64(w.at_len, 3);
    CHECK_EQ_U64(addr_port(&w.at_first), 7);
    CHECK_EQ_U64(w.seen, 0);
    CHECK_EQ_U64(watch_status(&w).sightings, 0);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, a_name_that_appears_late_is_found_while_peers_are_missing)
{
    static const struct dns_rule rules[] = {
        {"firn.example", DNS_A, DNS_DATA, "192.0.2.3", 60}, {NULL}};
    static const struct dns_rule none[] = {{NULL}};
    struct dns_server dns;
    struct watch w;

    start_any(&w, &dns, none, "firn.example:7");
    WATCH_UNTIL(&w, watch_status(&w).faults[DISCOVERY_FAULT_UNRESOLVABLE] == 1);
    discovery_set_looking(w.d, true);
    dns.rules = rules;
    WATCH_UNTIL(&w, w.at == 1);
    /* And again, as it may change. */
    WATCH_UNTIL(&w, w.at == 2);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, an_address_without_an_id_needs_no_name)
{
    static const struct dns_rule none[] = {{NULL}};
    char at[ADDR_TEXT_SIZE];
    struct dns_server dns;
    struct watch w;

    start_any(&w, &dns, none, "[2001:db8::3]:7");
    WATCH_UNTIL(&w, w.at == 1);
    addr_format(&w.at_first, at);
    CHECK_STR(at, "[2001:db8::3]:7");
    CHECK_EQ_U64(dns.asked, 0);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, of_an_answer_with_thousands_of_addresses_a_part_is_taken)
{
    static const struct dns_rule none[] = {{NULL}};
    struct dns_server dns;
    struct watch w;

    start_any(&w, &dns, none, "crowd.local:7");
    WATCH_UNTIL(&w, w.at == 1);
    CHECK_EQ_U64(w.at_len, RESOLVER_MAX_ADDRS);
    dns_server_stop(&dns);
    watch_close(&w);
}

/* ---- names that move ----------------------------------------------------*/

/* With a TTL of 0, the resolver caches none of these. */
static const struct dns_rule hub[] = {
    {"hub.example", DNS_A, DNS_DATA, "192.0.2.3", 0},
    {"hub.example", DNS_A, DNS_DATA, "192.0.2.4", 0},
    {NULL}};
static const struct dns_rule hub_rotated[] = {
    {"hub.example", DNS_A, DNS_DATA, "192.0.2.4", 0},
    {"hub.example", DNS_A, DNS_DATA, "192.0.2.3", 0},
    {NULL}};
static const struct dns_rule hub_moved[] = {
    {"hub.example", DNS_A, DNS_DATA, "192.0.2.9", 0}, {NULL}};

static void start_hub(struct watch *w, struct dns_server *dns)
{
    char text[256];

    make_id();
    start_any(w, dns, hub, entry("@hub.example:7", text));
    WATCH_UNTIL(w, w->last.node.len == 2);
}

static void await_move(struct watch *w)
{
    char at[ADDR_TEXT_SIZE];

    WATCH_UNTIL(w, w->last.node.len == 1);
    addr_format(&w->last.node.addrs[0], at);
    CHECK_STR(at, "192.0.2.9:7");
}

TEST(static_source, a_moved_name_is_followed_while_peers_are_missing)
{
    struct dns_server dns;
    struct watch w;

    start_hub(&w, &dns);
    dns.rules = hub_moved;
    discovery_set_looking(w.d, true);
    await_move(&w);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, an_extra_lookup_reports_only_changed_addresses)
{
    struct dns_server dns;
    struct watch w;
    uint64_t runs;
    unsigned seen;

    start_hub(&w, &dns);
    seen = w.seen;
    runs = watch_status(&w).runs;
    dns.rules = hub_rotated;
    discovery_resolve(w.d, &w.last.node.id);
    WATCH_UNTIL(&w, watch_status(&w).runs > runs);
    dns.rules = hub_moved;
    discovery_resolve(w.d, &w.last.node.id);
    await_move(&w);
    CHECK_EQ_U64(w.seen, seen + 1);
    dns_server_stop(&dns);
    watch_close(&w);
}

TEST(static_source, an_extra_lookup_that_fails_is_not_a_fault)
{
    static const struct dns_rule none[] = {{NULL}};
    struct dns_server dns;
    struct watch w;
    unsigned asked;

    start_hub(&w, &dns);
    asked = dns.asked;
    dns.rules = none;
    discovery_resolve(w.d, &w.last.node.id);
    WATCH_UNTIL(&w, dns.asked >= asked + 2); /* A and AAAA */
    dns.rules = hub_moved;
    discovery_set_looking(w.d, true);
    await_move(&w);
    CHECK_EQ_U64(watch_status(&w).faults[DISCOVERY_FAULT_UNRESOLVABLE], 0);
    dns_server_stop(&dns);
    watch_close(&w);
}
