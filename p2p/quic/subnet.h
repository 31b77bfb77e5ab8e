/* IP subnets, and the list in the setting p2p.networks.
 *
 * Thread: any; no state. */
#pragma once

#include "base/addr.h"

struct subnet {
    struct addr addr; /* any address in the subnet; the port is ignored */
    unsigned bits;    /* the length of the prefix */
};

/* False for an address of the other family. */
bool subnet_contains(const struct subnet *s, const struct addr *a);

#define SUBNET_RULES_MAX 8

/* In order of preference. */
struct subnet_rules {
    struct subnet_rule {
        struct subnet subnet;
        bool is_forbidden;
    } at[SUBNET_RULES_MAX];
    size_t len;
};

/* Read "192.0.2.0/24" or "2001:db8::/32". A leading "!" forbids the subnet. */
bool subnet_rule_parse(const char *text, struct subnet_rule *out);
void subnet_rule_format(const struct subnet_rule *r,
                        char out[static ADDR_TEXT_SIZE]);

/* The rule with the longest prefix that contains `a`, or NULL. */
const struct subnet_rule *subnet_rules_match(const struct subnet_rules *rules,
                                             const struct addr *a);
