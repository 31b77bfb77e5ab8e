#include "server/origin/host_rule.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/units.h"

#define SEPARATORS ", \t\n"
#define NAME_SIZE 256

/* ---- addresses ------------------------------------------------------------*/

/* An IPv6 prefix. IPv4 is stored in its mapped form, ::ffff:a.b.c.d. */
struct ip_prefix {
    uint8_t bytes[16];
    unsigned bits;
};

static struct ip_prefix map_v4(const void *four)
{
    struct ip_prefix ip = {{[10] = 0xff, [11] = 0xff}, 128};

    memcpy(ip.bytes + 12, four, 4);
    return ip;
}

static struct ip_prefix ip_of_addr(const struct addr *a)
{
    struct ip_prefix ip = {.bits = 128};

    if (!addr_is_v6(a))
        return map_v4(&a->in.sin_addr);
    memcpy(ip.bytes, &a->in6.sin6_addr, 16);
    return ip;
}

/* An address, optionally with "/BITS". */
static bool parse_prefix(const char *text, struct ip_prefix *out)
{
    size_t len = strcspn(text, "/");
    char address[INET6_ADDRSTRLEN];
    uint64_t bits, max = 128;
    uint8_t four[4];

    if (len >= sizeof address)
        return false;
    memcpy(address, text, len);
    address[len] = '\0';
    if (inet_pton(AF_INET, address, four) == 1) {
        *out = map_v4(four);
        max = 32;
    } else if (inet_pton(AF_INET6, address, out->bytes) != 1) {
        return false;
    }
    bits = max;
    if (text[len] == '/' &&
        (!units_parse_count(text + len + 1, &bits) || bits > max))
        return false;
    out->bits = (unsigned)(128 - max + bits);
    return true;
}

static bool prefix_contains(const struct ip_prefix *p,
                            const struct ip_prefix *ip)
{
    unsigned whole = p->bits / 8, rest = p->bits % 8;

    return memcmp(p->bytes, ip->bytes, whole) == 0 &&
           (rest == 0 ||
            (p->bytes[whole] ^ ip->bytes[whole]) >> (8 - rest) == 0);
}

static bool is_in(const char *prefix, const struct ip_prefix *ip)
{
    struct ip_prefix p;

    return parse_prefix(prefix, &p) && prefix_contains(&p, ip);
}

/* Returns what kind of protected address this is, or NULL. */
static const char *classify_ip(const struct ip_prefix *ip,
                               const struct host_target *t)
{
    static const char *const kinds[][2] = {
        {"127.0.0.0/8", "a loopback address"},
        {"::1", "a loopback address"},
        {"0.0.0.0/8", "an unspecified address"},
        {"::", "an unspecified address"},
        {"169.254.0.0/16", "a link-local address"},
        {"fe80::/10", "a link-local address"},
        {"224.0.0.0/4", "a multicast address"},
        {"ff00::/8", "a multicast address"},
        {"255.255.255.255", "a broadcast address"},
        /* Other clouds have this service at a link-local address. */
        {"fd00:ec2::254", "the address of a metadata service"},
        {"100.100.100.200", "the address of a metadata service"},
    };

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (is_in(kinds[i][0], ip))
            return kinds[i][1];
    }
    for (size_t i = 0; i < t->own_len; i++) {
        struct ip_prefix own = ip_of_addr(&t->own[i]);

        if (prefix_contains(&own, ip))
            return "an address of this node";
    }
    return NULL;
}

/* IPv4-compatible and NAT64 addresses lead to the IPv4 address that they contain. */
static const char *find_protection(const struct ip_prefix *ip,
                                   const struct host_target *t)
{
    const char *kind = classify_ip(ip, t);
    struct ip_prefix inner = map_v4(ip->bytes + 12);

    if (kind == NULL && (is_in("::/96", ip) || is_in("64:ff9b::/96", ip)))
        kind = classify_ip(&inner, t);
    return kind;
}

/* ---- names ----------------------------------------------------------------*/

static size_t name_len(const char *name)
{
    size_t len = strlen(name);

    return len > 0 && name[len - 1] == '.' ? len - 1 : len;
}

static bool is_same_name(const char *a, const char *b)
{
    return name_len(a) == name_len(b) && strncasecmp(a, b, name_len(a)) == 0;
}

static bool is_subdomain(const char *host, const char *domain)
{
    size_t len = name_len(host), end = name_len(domain);

    return len > end + 1 && host[len - end - 1] == '.' &&
           is_same_name(host + len - end, domain);
}

static bool is_host_name(const char *name)
{
    size_t len = 0;

    while (isalnum((unsigned char)name[len]) || name[len] == '-' ||
           name[len] == '_' || name[len] == '.')
        len++;
    return len > 0 && name[len] == '\0' && name[0] != '.';
}

/* ---- lists ----------------------------------------------------------------*/

struct host_entry {
    char text[NAME_SIZE]; /* without brackets and port; "": too long */
    uint16_t port;        /* 0: any */
    bool is_address;
    struct ip_prefix prefix;
};

static bool split_port(struct host_entry *e)
{
    char *colon = strrchr(e->text, ':'), *close = strchr(e->text, ']');
    bool has_brackets = e->text[0] == '[' && close != NULL;
    uint64_t port;

    if (colon != NULL &&
        (has_brackets ? colon > close : colon == strchr(e->text, ':'))) {
        if (!units_parse_count(colon + 1, &port) || port == 0 || port > 65535)
            return false;
        e->port = (uint16_t)port;
        *colon = '\0';
    }
    if (has_brackets && close[1] == '\0') {
        *close = '\0';
        memmove(e->text, e->text + 1, strlen(e->text));
    }
    return true;
}

/* Read the next entry, and advance `*list`. Returns false at the end. */
static bool next_entry(const char **list, struct host_entry *out)
{
    size_t len;

    if (*list == NULL)
        return false;
    *list += strspn(*list, SEPARATORS);
    len = strcspn(*list, SEPARATORS);
    *out = (struct host_entry){0};
    if (len < sizeof out->text)
        memcpy(out->text, *list, len);
    *list += len;
    out->is_address = split_port(out) && parse_prefix(out->text, &out->prefix);
    return len > 0;
}

enum err host_list_check(const char *list, struct errmsg *em)
{
    struct host_entry e;

    while (next_entry(&list, &e)) {
        bool is_pattern = strncmp(e.text, "*.", 2) == 0;

        if (e.is_address || strcmp(e.text, "*") == 0 ||
            is_host_name(e.text + (is_pattern ? 2 : 0)))
            continue;
        err_set(em,
                "\"%s\" must be a host name, *.DOMAIN, an address or a "
                "network, optionally with :PORT",
                e.text);
        return ERR_PARSE;
    }
    return ERR_OK;
}

bool host_bypasses_proxy(const char *no_proxy, const char *host)
{
    struct ip_prefix ip;
    bool is_literal = parse_prefix(host, &ip);
    struct host_entry e;

    while (next_entry(&no_proxy, &e)) {
        const char *domain = e.text + strspn(e.text, "*.");

        if (strcmp(e.text, "*") == 0 ||
            (is_literal && e.is_address && prefix_contains(&e.prefix, &ip)) ||
            (!is_literal &&
             (is_same_name(host, domain) || is_subdomain(host, domain))))
            return true;
    }
    return false;
}

/* ---- the rule -------------------------------------------------------------*/

struct host_listing {
    bool has_host; /* an entry matches the host of the URL */
    bool unlocks;  /* an entry permits a protected address */
};

/* A pattern does not unlock, because other people may control the names that it matches. */
static struct host_listing find_listing(const char *list,
                                        const struct host_target *t,
                                        const struct ip_prefix *ip,
                                        bool is_literal)
{
    struct host_listing l = {0};
    struct host_entry e;

    while (next_entry(&list, &e)) {
        if (e.port != 0 && e.port != t->port)
            continue;
        if (e.is_address) {
            bool contains = ip != NULL && prefix_contains(&e.prefix, ip);

            l.unlocks |= contains;
            l.has_host |= contains && is_literal;
        } else if (e.text[0] == '*') {
            l.has_host |= e.text[1] == '\0' ||
                          (!is_literal && is_subdomain(t->host, e.text + 2));
        } else if (is_same_name(t->host, e.text)) {
            l.has_host = l.unlocks = true;
        }
    }
    return l;
}

enum err host_rule_check(const struct host_policy *policy,
                         const struct host_target *t, struct errmsg *em)
{
    struct ip_prefix ip;
    bool is_literal = parse_prefix(t->host, &ip), has_ip = is_literal;
    struct host_listing listing;
    const char *kind;
    char advice[96];

    if (t->addr != NULL) {
        ip = ip_of_addr(t->addr);
        has_ip = true;
    } else if (is_same_name(t->host, "localhost") ||
               is_subdomain(t->host, "localhost")) {
        has_ip = parse_prefix("127.0.0.1", &ip); /* RFC 6761 */
    }
    listing =
        find_listing(policy->allowed_hosts, t, has_ip ? &ip : NULL, is_literal);
    if (policy->is_listed_only && !listing.has_host) {
        err_set(em,
                "%s is not in import.allowed_hosts for port %u; other hosts "
                "and ports need the scope import",
                t->host, (unsigned)t->port);
        return ERR_ACCESS;
    }
    kind = has_ip && !listing.unlocks ? find_protection(&ip, t) : NULL;
    if (kind == NULL)
        return ERR_OK;
    snprintf(advice, sizeof advice,
             "to import from it, add it to import.allowed_hosts, alone or with "
             "port %u",
             (unsigned)t->port);
    err_set(em, "%s %s %s; %s", t->host, is_literal ? "is" : "resolves to",
            kind, policy->advice != NULL ? policy->advice : advice);
    return ERR_ACCESS;
}
