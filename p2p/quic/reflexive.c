#include "quic/reflexive.h"

#include "quic/endpoint_int.h"

void quic_on_stun(struct quic *q, quic_stun_fn *fn, void *arg)
{
    q->on_stun = fn;
    q->stun_arg = arg;
}

enum err quic_send_stun(struct quic *q, const struct addr *to,
                        struct slice datagram)
{
    struct udp_out o = {.bytes = datagram.ptr,
                        .len = datagram.len,
                        .segment = datagram.len,
                        .remote = to};

    return quic_send(q, quic_socket_for(q, to), &o);
}

void quic_set_reflexive(struct quic *q, const struct addr *a)
{
    q->reflexive = *a;
}
