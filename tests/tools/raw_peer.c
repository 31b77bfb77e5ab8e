/* A QUIC endpoint with a node's key, which sends the bytes that a test gives it.
 *
 *     raw_peer KEY_FILE [ALPN...]
 *
 * The test numbers the connections that it dials. Commands apply to the latest stream that it has opened.
 *
 *     dial N ID@IP:PORT ALPN    event "open", or "failed" with `error`
 *     bidi N HEX, uni N HEX     open the stream and send; events "data" with `hex`, "fin", "reset"
 *     more N HEX                send more on the stream
 *     finish N                  end the stream
 *     close N CODE REASON       close the connection
 *
 * The endpoint accepts connections for the ALPNs of its command line, and reports each by the event
 * "accepted" with `alpn`. It never responds on a stream that the peer has opened, and reports the
 * bytes by the event "incoming" with `stream` and `hex`.
 *
 * A connection ends with the event "closed", which has the peer's `code` and `reason`. */
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>

#include "crypto/node_addr.h"
#include "lines.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"

#define DIALLED_MAX 1024 /* accepted connections have the higher numbers */
#define CONNS_MAX 2048
#define ALPNS_MAX 24
#define DIAL_MS 30000

struct raw_conn {
    int number;
    char alpn[32];
    struct conn *conn;
    struct stream *stream;
};

struct raw_peer {
    struct quic *quic;
    struct raw_conn conns[CONNS_MAX];
    size_t accepted;
    bool is_closed;
};

/* Takes `value`, which may be NULL. */
static void report(const struct raw_conn *c, const char *event,
                   const char *field, json_t *value)
{
    print_event(json_pack("{s:i, s:s, s:o*}", "number", c->number, "event",
                          event, field, value));
}

static json_t *hex_string(const uint8_t *bytes, size_t len)
{
    char *hex = malloc(2 * len + 1);
    json_t *string;

    if (hex == NULL)
        abort();
    string = json_string(sodium_bin2hex(hex, 2 * len + 1, bytes, len));
    free(hex);
    return string;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    report(arg, "data", "hex", hex_string(bytes, len));
    stream_consume(s, len);
    if (fin)
        report(arg, "fin", "", NULL);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    report(arg, "reset", "code", json_integer((json_int_t)code));
}

static void on_stream_closed(struct stream *s, enum err e, void *arg)
{
    struct raw_conn *c = arg;

    if (c->stream == s)
        c->stream = NULL;
}

static void on_incoming_data(struct stream *s, const uint8_t *bytes, size_t len,
                             bool fin, void *arg)
{
    const struct raw_conn *c = arg;

    print_event(json_pack("{s:i, s:s, s:o, s:o}", "number", c->number, "event",
                          "incoming", "stream", json_sprintf("%p", (void *)s),
                          "hex", hex_string(bytes, len)));
    stream_consume(s, len);
}

static void on_incoming_stream(struct conn *conn, struct stream *s, void *arg)
{
    static const struct stream_ops ops = {.data = on_incoming_data};

    stream_set_ops(s, &ops, arg);
}

static void on_conn_closed(struct conn *conn, const struct conn_end *end,
                           void *arg)
{
    struct raw_conn *c = arg;

    print_event(json_pack("{s:i, s:s, s:I, s:s}", "number", c->number, "event",
                          "closed", "code", (json_int_t)end->code, "reason",
                          end->reason));
    c->conn = NULL;
    conn_unref(conn);
}

static const struct conn_ops raw_conn_ops = {.stream = on_incoming_stream,
                                             .uni_stream = on_incoming_stream,
                                             .closed = on_conn_closed};

static void on_accepted(struct conn *conn, void *arg)
{
    struct raw_peer *p = arg;
    struct raw_conn *c;

    if (DIALLED_MAX + p->accepted == CONNS_MAX)
        abort();
    c = &p->conns[DIALLED_MAX + p->accepted++];
    c->conn = conn_ref(conn);
    conn_set_ops(conn, &raw_conn_ops, c);
    report(c, "accepted", "alpn", json_string(conn_alpn(conn)));
}

static void on_dialled(struct conn *conn, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct raw_conn *c = arg;

    if (e != ERR_OK) {
        report(c, "failed", "error", json_string(em->text));
        return;
    }
    c->conn = conn;
    conn_set_ops(conn, &raw_conn_ops, c);
    report(c, "open", "", NULL);
}

static bool dial(struct raw_peer *p, struct raw_conn *c, const char *args)
{
    struct node_addr to;
    char peer[256];

    return sscanf(args, "%255s %31s", peer, c->alpn) == 2 &&
           node_addr_parse(peer, &to, NULL) == ERR_OK &&
           quic_dial_fresh(p->quic, &to.id, to.addrs, to.len, c->alpn, DIAL_MS,
                           on_dialled, c, NULL) == ERR_OK;
}

/* If the peer has closed the connection meanwhile, the event "closed" reports that. */
static void open_stream(struct raw_conn *c, bool is_uni)
{
    static const struct stream_ops ops = {
        .data = on_data, .reset = on_reset, .closed = on_stream_closed};

    if (c->conn == NULL || (is_uni ? conn_open_uni_stream : conn_open_stream)(
                               c->conn, &ops, c, &c->stream) != ERR_OK)
        c->stream = NULL;
}

static bool send_hex(struct raw_conn *c, const char *hex)
{
    uint8_t bytes[16384];
    size_t len;

    if (sodium_hex2bin(bytes, sizeof bytes, hex, strlen(hex), NULL, &len,
                       NULL) != 0)
        return false;
    if (c->stream != NULL)
        (void)!stream_send_copy(c->stream, bytes, len);
    return true;
}

static bool run_command(struct raw_peer *p, struct raw_conn *c,
                        const char *verb, const char *args)
{
    char *reason;
    uint64_t code = strtoull(args, &reason, 10);

    if (strcmp(verb, "dial") == 0)
        return dial(p, c, args);
    if (strcmp(verb, "bidi") == 0 || strcmp(verb, "uni") == 0) {
        open_stream(c, verb[0] == 'u');
        return send_hex(c, args);
    }
    if (strcmp(verb, "more") == 0)
        return send_hex(c, args);
    if (strcmp(verb, "finish") == 0 && c->stream != NULL)
        stream_finish(c->stream);
    if (strcmp(verb, "close") == 0 && c->conn != NULL)
        conn_close(c->conn, code, reason + strspn(reason, " "));
    return strcmp(verb, "finish") == 0 || strcmp(verb, "close") == 0;
}

static void on_line(const char *line, void *arg)
{
    struct raw_peer *p = arg;
    unsigned number;
    char verb[8];
    int used;

    if (sscanf(line, "%7s %u %n", verb, &number, &used) != 2 ||
        number >= DIALLED_MAX ||
        !run_command(p, &p->conns[number], verb, line + used)) {
        fprintf(stderr, "raw_peer: cannot run \"%s\"\n", line);
        exit(2);
    }
}

static void on_endpoint_closed(void *arg)
{
    ((struct raw_peer *)arg)->is_closed = true;
}

int main(int argc, char **argv)
{
    static struct raw_peer p;
    struct lines lines = {.take = on_line, .arg = &p};
    struct errmsg em = {0};
    struct quic_protocol protocols[ALPNS_MAX];
    struct quic_config cfg;
    struct key key;
    struct addr at;

    signal(SIGPIPE, SIG_IGN);
    for (int i = 0; i < CONNS_MAX; i++)
        p.conns[i].number = i;
    if (argc < 2 || argc > 2 + ALPNS_MAX || loop_new(&lines.loop) != ERR_OK) {
        fprintf(stderr, "usage: raw_peer KEY_FILE [ALPN...]\n");
        return 2;
    }
    quic_config_defaults(&cfg);
    cfg.loop = lines.loop;
    cfg.key = &key;
    cfg.listen = &at;
    cfg.listen_len = 1;
    cfg.protocols = protocols;
    for (int i = 2; i < argc; i++)
        protocols[cfg.protocols_len++] = (struct quic_protocol){
            .alpn = argv[i], .accept = on_accepted, .arg = &p};
    if (key_load(argv[1], &key, &em) != ERR_OK ||
        addr_parse("127.0.0.1:0", &at, &em) != ERR_OK ||
        quic_open(&cfg, &p.quic, &em) != ERR_OK) {
        fprintf(stderr, "raw_peer: %s\n", em.text);
        return 1;
    }
    lines_run(&lines);
    quic_close(p.quic, on_endpoint_closed, &p);
    while (!p.is_closed)
        loop_run_once(lines.loop, 100);
    loop_free(lines.loop);
    return 0;
}
