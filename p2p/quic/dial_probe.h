/* Options that make a dial cheaper, for nodes that dial many peers.
 *
 * Thread: the loop. */
#pragma once

struct dial;

/* For a peer that is probably offline. A handshake without a response costs a TLS session and several
 * full datagrams, whereas a ping has about 150 bytes.
 *
 * Make the new dial `d` start no direct handshake until the peer has responded to a ping, and
 * repeat its pings slowly. Circuits are tried as usual. A dial that shares the attempt cancels the
 * effect. Some paths drop pings, so the node must still make an ordinary dial occasionally. */
void quic_dial_probe_first(struct dial *d);

/* Apply quic_protocol.is_low_volume to the connection of the new dial `d`. */
void quic_dial_low_volume(struct dial *d);
