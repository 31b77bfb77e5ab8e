/* Dials to a peer that is probably offline. A handshake without a response costs a TLS session and
 * several full datagrams, whereas a ping has about 150 bytes.
 *
 * Thread: the loop. */
#pragma once

struct dial;

/* Make the new dial `d` start no direct handshake until the peer has responded to a ping, and
 * repeat its pings slowly. Circuits are tried as usual. A dial that shares the attempt cancels the
 * effect. Some paths drop pings, so the node must still make an ordinary dial occasionally. */
void quic_dial_probe_first(struct dial *d);
