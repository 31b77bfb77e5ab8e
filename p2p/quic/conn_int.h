/* The inside of a connection.
 *
 * A connection is touched by three things: a datagram (conn_read), its
 * deadline (conn_expire), a call of its user. Each only notes what is to be
 * written and puts the connection on the endpoint's dirty list; conn_flush()
 * writes, once per wake-up, and then runs what must not run inside a call of
 * the user. ngtcp2's read, write and close functions are called from nowhere
 * else, so they never nest. */
#pragma once

#include <gnutls/gnutls.h>
#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>

#include "base/list.h"
#include "base/recent_min.h"
#include "quic/conn.h"
#include "quic/endpoint_int.h"
#include "quic/expiry.h"
#include "quic/pacing.h"
#include "quic/segmentation.h"
#include "quic/tls.h"

enum conn_state {
    CONN_HANDSHAKE, /* not yet shown to anyone */
    CONN_OPEN,
    CONN_ENDED, /* ng is gone; perhaps lingering for its last words */
};

/* A CONNECTION_CLOSE kept to be repeated. */
struct conn_last_words {
    uint8_t *bytes; /* NULL when there are none (draining) */
    size_t len;
    struct udp *udp;
    struct addr local;
    struct addr remote;
    uint64_t asked; /* datagrams that came since */
};

/* A large packet sent to see whether it arrives: conn_io.c. */
struct conn_mtu_probe {
    int64_t stream;       /* whose data it carried; -1: none that tells */
    uint64_t end;         /* of that data */
    bool is_acked;        /* data up to there, since the last update */
    uint64_t lost_before; /* packets, when it was sent */
    uint64_t until_ns;    /* a later acknowledgement tells nothing */
};

struct conn_mtu {
    uint64_t since_ns;  /* since when a large packet with stream data, and all
                          after it, is not acknowledged; 0: none is */
    unsigned expiries;  /* deadlines that passed since then */
    bool is_restricted; /* large packets seem to get lost */
    uint64_t next_ns;   /* then: when the next probe is due */
    uint64_t pause_ns;  /* and how long the one after it waits */
    struct conn_mtu_probe probe;
};

/* lossy.c: is it the path that loses packets? */
struct loss_watch {
    bool is_on;            /* begun with CUBIC, and BBR is allowed */
    uint64_t due_ns;       /* once a round trip: */
    uint64_t lost;         /* packets so far */
    uint64_t rtt_ns;       /* the longest, smoothed, since then */
    unsigned random, full; /* round trips with losses, by their cause */
};

struct conn {
    size_t refs;
    struct quic *q; /* NULL once the endpoint has forgotten it */
    enum conn_state state;
    bool dialled;
    bool is_fresh; /* dialled for one purpose: not to be given to others */
    bool is_blind; /* dialled without an id: the peer is whoever answers */
    bool has_peer;
    struct node_id peer;
    char alpn[QUIC_ALPN_SIZE]; /* "" until agreed on */
    bool is_extended;
    uint64_t window_stalls; /* see struct conn_stats */
    struct recent_min recent_rtt_ns;
    const struct conn_ops *ops;
    void *arg;

    ngtcp2_conn *ng;
    uint64_t used_ns;  /* when a stream last began or ended */
    uint64_t heard_ns; /* when the last datagram came */
    uint64_t seen_ns;  /* latest time told to ng: it must never go back */
    struct conn_mtu mtu;
    struct segmentation_sample segmented;
    bool uses_bbr;
    struct conn_pacing pacing;
    /* Sampled by quic_move_back(): the latest RTT, and since when an acknowledgement is due. */
    uint64_t sampled_rtt_ns, unacked_since_ms;
    gnutls_session_t tls;
    struct tls_link link;
    unsigned
        gcm_generations; /* pairs of keys made by gcm.h, the next included */
    struct udp *udp;     /* dialled: the socket chosen */
    struct addr detour;  /* dialled by one: where it can go back to */
    struct list node;    /* quic.conns, then quic.lingering */
    struct list of_peer; /* quic.by_peer */
    struct list dirty;   /* quic.dirty */
    struct expiry expiry;
    ngtcp2_cid cids[QUIC_MAX_CIDS]; /* that lead here */
    size_t cids_len;
    bool has_first_id; /* the peer's id of number 0 was active */
    /* By which the peer may tell that it has forgotten the connection. */
    uint8_t tokens[QUIC_MAX_TOKENS][NGTCP2_STATELESS_RESET_TOKENLEN];
    size_t tokens_len;
    uint8_t ip_key[16]; /* accepted: entry of quic.by_ip */
    bool counted_ip;
    bool is_exempt; /* counted in quic.exempt_len */

    struct list streams; /* all, struct stream.node */
    struct list sending; /* those with something to send, in turn */
    struct list blocked; /* those that flow control stopped */
    struct list actions; /* those with something to tell their user */
    struct list waiting; /* struct conn_wait: for a stream */
    bool got_packets;    /* since the last flush */
    uint64_t
        response_due_ns; /* see conn_expect_response(); 0: none is expected */
    /* The peer's bidirectional streams that count against its limit, and the closed ones among them. */
    uint64_t counted_streams, closed_streams;

    bool want_close; /* by the user */
    uint64_t close_code;
    char close_reason[128];
    bool was_reset;          /* by a stateless reset */
    bool wrong_peer;         /* dialled: the key is another's */
    struct node_id answered; /* and whose */
    uint64_t fail_code;      /* transport code for a failed callback, 0: none */

    struct attempt *attempt; /* dialled, not finished: dial.c */
    size_t candidate;        /* which of its addresses */

    struct steering *steering; /* owned; NULL: no other address is known */

    struct conn_last_words last;

    uint64_t keep_alive_ms; /* 0: never */
    uint64_t probe_ms;      /* 0: nobody waits */
    bool may_have_moved;    /* to another path */
    bool is_watched;        /* `opened` of the watch ran, `closed` is owed */
    uint64_t since_ms;
    uint64_t bytes_rx, bytes_tx, packets_rx, packets_tx;
    uint64_t lost_before; /* by streams that are gone */
    struct loss_watch losses;

    /* Its protocol is bulk, and the endpoint may have threads. */
    bool may_offload;
    bool wants_private_port; /* once it is a twin */
    uint64_t measured_bytes; /* by offload_measure() */
    /* Only in a proxy (offload.h), whose `ng` and `tls` are NULL. */
    struct offload *offload;
    struct conn *twin;
};

/* The connection that a callback of ngtcp2 is for. Its user data cannot be changed after a move. */
static inline struct conn *conn_from_user(void *user)
{
    struct conn *c = user;

    return c->twin != NULL ? c->twin : c;
}

/* conn.c: beginning */

/* Dial: one handshake to one address. It reports to dial.c. `peer` NULL:
 * whoever answers. */
ERR_RESULT enum err conn_new_client(struct quic *q, const struct node_id *peer,
                                    const struct addr *remote, struct udp *udp,
                                    const char *alpn, bool is_low_volume,
                                    uint64_t timeout_ms, struct conn **out);

/* Accept: what the first datagram told. */
struct conn_hello {
    const ngtcp2_pkt_hd *hd;
    const ngtcp2_cid *odcid; /* of the first Initial, before a Retry */
    bool after_retry;
    const ngtcp2_path *path;
};
ERR_RESULT enum err conn_new_server(struct quic *q, const struct conn_hello *h,
                                    struct conn **out);

void conn_init_lists(struct conn *c);
/* Enter a twin into the tables of its endpoint. After ERR_NOMEM, the caller must drop it. */
ERR_RESULT enum err conn_join_endpoint(struct conn *c);

/* move.c: start to migrate a dialled twin to its thread's private port.
 * ERR_AGAIN: not possible yet; ERR_UNSUPPORTED. */
ERR_RESULT enum err move_to_private_port(struct conn *c);

extern const ngtcp2_callbacks conn_client_callbacks; /* conn_io.c */
extern const ngtcp2_callbacks conn_server_callbacks;

/* conn_io.c */
void conn_read(struct conn *c, const ngtcp2_path *path, uint8_t ecn,
               const uint8_t *datagram, size_t len, uint64_t now_ns);
void conn_expire(struct conn *c, uint64_t now_ns);
void conn_flush(struct conn *c);
/* Give the user a stream that the peer has opened, and refuse it unless the user takes it. */
void conn_offer_stream(struct conn *c, struct stream *s);

/* The time to tell ng: now, but not before what it was told last. */
uint64_t conn_clock(struct conn *c, uint64_t now_ns);

/* conn_io.c: the size of packets */

/* Before a turn of writing. */
void conn_mtu_update(struct conn *c, uint64_t now_ns);

/* Largest UDP payload that the next packet may have. */
size_t conn_mtu_max(const struct conn *c, uint64_t now_ns);

/* A packet was written. `s` is a stream whose new data is in it, or NULL. */
void conn_mtu_sent(struct conn *c, const struct stream *s, size_t len,
                   uint64_t now_ns);

/* All data of a stream before `end` is acknowledged. */
void conn_mtu_acked(struct conn *c, int64_t stream, uint64_t end);

/* protect.c: callbacks of ngtcp2 */
int protect_encrypt(uint8_t *dest, const ngtcp2_crypto_aead *aead,
                    const ngtcp2_crypto_aead_ctx *ctx, const uint8_t *plain,
                    size_t len, const uint8_t *nonce, size_t nonce_len,
                    const uint8_t *aad, size_t aad_len);
int protect_decrypt(uint8_t *dest, const ngtcp2_crypto_aead *aead,
                    const ngtcp2_crypto_aead_ctx *ctx, const uint8_t *sealed,
                    size_t len, const uint8_t *nonce, size_t nonce_len,
                    const uint8_t *aad, size_t aad_len);
int protect_next_keys(ngtcp2_conn *ng, uint8_t *rx_secret, uint8_t *tx_secret,
                      ngtcp2_crypto_aead_ctx *rx, uint8_t *rx_iv,
                      ngtcp2_crypto_aead_ctx *tx, uint8_t *tx_iv,
                      const uint8_t *current_rx_secret,
                      const uint8_t *current_tx_secret, size_t secret_len,
                      void *user);
void protect_delete_key(ngtcp2_conn *ng, ngtcp2_crypto_aead_ctx *ctx,
                        void *user);

/* Before a turn of writing: starts a key update if that makes packets cheaper. */
void protect_update_keys(struct conn *c, uint64_t now_ns);

/* lossy.c: is called before each turn of writing. */
void lossy_look(struct conn *c, const ngtcp2_conn_info *info, uint64_t now_ns);
/* Remember the path as lossy, and notify the watch. */
void lossy_report(struct conn *c, const struct addr *remote, uint64_t now_ns);
/* At the end of a connection: remembers its path if the peer closed it with
 * QUIC_CLOSE_LOSSY. */
void lossy_closed(struct conn *c, const struct conn_end *end);

/* move.c: is the remote address that of a detour? */
bool conn_uses_detour(const struct conn *c);
/* move.c: has the connection waited `silent_ms` for a response? */
bool conn_is_cut(const struct conn *c, uint64_t silent_ms);
/* Continue a dialled connection at another address of its peer: at once, or else after the path is
 * validated. False: it cannot move now. A proxy does not learn of a failure. */
bool conn_move(struct conn *c, const struct addr *to, bool at_once);
/* The same from a given socket, and not for a proxy. */
bool conn_migrate(struct conn *c, struct udp *udp, const struct addr *to,
                  bool at_once);

/* Put on the dirty list. */
void conn_touch(struct conn *c);

/* conn.c: end */

/* ngtcp2 answered `liberr`: tell the peer if it may be told, and end. */
void conn_fail(struct conn *c, int liberr);
/* The user's close, or the endpoint's: tell the peer, and end. */
void conn_end_by_user(struct conn *c);
/* End without notifying the peer. A proxy ends later, with ERR_CLOSED. */
void conn_drop(struct conn *c, const struct conn_end *end);
/* Something came for an ended connection. */
void conn_repeat_last_words(struct conn *c);
/* The endpoint lets go: ids, deadline, list, reference. */
void conn_forget(struct conn *c);

/* conn.c: the user's side */

/* More streams may be opened, or none ever again: tell those who wait. */
void conn_wake_waiting(struct conn *c);
/* The handshake is complete and the peer proven: count it as open. */
void conn_established(struct conn *c);

/* The path of a dialled connection. ngtcp2 lets it move only where our own address is
 * another one, so a detour has one too. */
void conn_path_from(struct udp *udp, const struct addr *remote,
                    struct addr *local, ngtcp2_path *out);

/* Nobody holds it, and it has no stream. */
bool conn_is_unused(const struct conn *c);
/* ngtcp2's form of two addresses, which must outlive `out`. */
void conn_path(const struct addr *local, const struct addr *remote,
               struct udp *udp, ngtcp2_path *out);
/* Tell the endpoint's watch. False: it closed the connection. */
bool conn_watch_opened(struct conn *c);
void conn_watch_moved(struct conn *c);
/* Packets with stream data that were declared lost. Others are not counted:
 * above all no path MTU probes, of which some are meant to get lost. */
uint64_t conn_count_lost(const struct conn *c);

/* In the remaining functions, `c` must not have ended. A proxy knows only the round-trip times
 * and the bytes in flight. */
void conn_get_info(const struct conn *c, ngtcp2_conn_info *out);
/* The smoothed round-trip time. */
uint64_t conn_rtt_ms(const struct conn *c);
/* Give ngtcp2 the current interval of PINGs. */
void conn_update_keep_alive(struct conn *c);
