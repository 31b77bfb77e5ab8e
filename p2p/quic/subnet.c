#include "quic/subnet.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const uint8_t *ip_bytes(const struct addr *a)
{
    return addr_is_v6(a) ? a->in6.sin6_addr.s6_addr
                         : (const uint8_t *)&a->in.sin_addr;
}

bool subnet_contains(const struct subnet *s, const struct addr *a)
{
    const uint8_t *x = ip_bytes(&s->addr), *y = ip_bytes(a);
    unsigned bytes = s->bits / 8, rest = s->bits % 8;

    return s->addr.sa.sa_family == a->sa.sa_family &&
           memcmp(x, y, bytes) == 0 &&
           (rest == 0 || (x[bytes] ^ y[bytes]) >> (8 - rest) == 0);
}

bool subnet_rule_parse(const char *text, struct subnet_rule *out)
{
    struct addr *a = &out->subnet.addr;
    char ip[INET6_ADDRSTRLEN], bits[4], extra;

    memset(out, 0, sizeof *out);
    out->is_forbidden = *text == '!';
    if (sscanf(text + out->is_forbidden, "%45[^/]/%3[0-9]%c", ip, bits,
               &extra) != 2)
        return false;
    if (inet_pton(AF_INET, ip, &a->in.sin_addr) == 1)
        a->sa.sa_family = AF_INET;
    else if (inet_pton(AF_INET6, ip, &a->in6.sin6_addr) == 1)
        a->sa.sa_family = AF_INET6;
    else
        return false;
    out->subnet.bits = (unsigned)strtoul(bits, NULL, 10);
    return out->subnet.bits <= (addr_is_v6(a) ? 128u : 32u);
}

void subnet_rule_format(const struct subnet_rule *r,
                        char out[static ADDR_TEXT_SIZE])
{
    const struct addr *a = &r->subnet.addr;
    char ip[INET6_ADDRSTRLEN] = "";

    inet_ntop(a->sa.sa_family, ip_bytes(a), ip, sizeof ip);
    snprintf(out, ADDR_TEXT_SIZE, "%s%s/%u", r->is_forbidden ? "!" : "", ip,
             r->subnet.bits);
}

const struct subnet_rule *subnet_rules_match(const struct subnet_rules *rules,
                                             const struct addr *a)
{
    const struct subnet_rule *best = NULL;

    for (size_t i = 0; i < rules->len; i++) {
        const struct subnet_rule *r = &rules->at[i];

        if (subnet_contains(&r->subnet, a) &&
            (best == NULL || r->subnet.bits > best->subnet.bits))
            best = r;
    }
    return best;
}
