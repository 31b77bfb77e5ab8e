/* Whether this machine's firewall blocks a port, judged by the rules of nftables (which
 * firewalld uses) and of ufw.
 *
 * A port counts as blocked only if no source can pass. A rule with a condition that is not
 * understood, such as a source address, may accept the packet and never blocks it.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum { FIREWALL_ADVICE_SIZE = 400 };

struct firewall {
    json_t *nft; /* the output of `nft --json list ruleset`; NULL: unknown */
    char *ufw;   /* the output of `ufw status verbose`; NULL: unknown */
};

/* The first packet of a connection from another machine. */
struct firewall_packet {
    const char *interface;
    bool is_v6, is_tcp;
    uint16_t port;
};

/* Runs both programs, if they are in PATH. They show their rules only to root. */
void firewall_read(struct firewall *f);
void firewall_clear(struct firewall *f);

/* Returns the name of the firewall that blocks the packet, and writes the command that opens
 * the port to `advice`. NULL: the packet may pass, or the rules are unknown. */
const char *firewall_find_block(const struct firewall *f,
                                const struct firewall_packet *p,
                                char advice[static FIREWALL_ADVICE_SIZE]);
