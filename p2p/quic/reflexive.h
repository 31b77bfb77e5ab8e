/* Lets a STUN client share the endpoint's sockets. A NAT maps each socket separately, so only a
 * request from there reveals the endpoint's public ("reflexive") address.
 *
 * Thread: the loop. */
#pragma once

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"

struct quic;

/* `fn` receives each datagram that has the header of STUN. NULL: they are dropped. */
typedef void quic_stun_fn(const struct addr *from, struct slice datagram,
                          void *arg);
void quic_on_stun(struct quic *q, quic_stun_fn *fn, void *arg);

/* ERR_UNREACHABLE: no socket or route leads to `to`. Other errors as for udp_send(). */
ERR_RESULT enum err quic_send_stun(struct quic *q, const struct addr *to,
                                   struct slice datagram);

/* Include this address in quic_addresses(). Port 0: it is unknown. */
void quic_set_reflexive(struct quic *q, const struct addr *a);
