#include "evil_doc_member.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "crypto/cluster.h"
#include "documents/document_wire.h"
#include "documents/entry.h"
#include "documents/keyring.h"
#include "documents/live.h"
#include "documents/session.h"
#include "gossip/gossip.h"
#include "quic/conn.h"
#include "quic/stream.h"

#define LIFETIME_MS 120000
#define LINE_SIZE 16384

struct evil_member {
    struct key key, doc;
    struct key node_author, default_author, new_author;
    struct node_addr target;
    struct loop *loop;
    struct quic *quic;
    struct conn *conn;
    size_t received; /* bytes */
    bool is_over, is_refused;
};

static void require(bool is_ok, const char *what)
{
    if (is_ok)
        return;
    fprintf(stderr, "evil_doc_peer: cannot %s\n", what);
    exit(1);
}

/* ---- keys and entries -----------------------------------------------------*/

static void load_node_key(const char *dir, struct key *out)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/key", dir);
    require(key_load(path, out, NULL) == ERR_OK, "read the node key");
}

static void load_authors(struct evil_member *m, const char *dir)
{
    static struct keyring ring;
    char path[PATH_MAX];

    load_node_key(dir, &m->node_author);
    snprintf(path, sizeof path, "%s/keys", dir);
    require(keyring_open(&ring, path, NULL) == ERR_OK, "read the authors");
    m->default_author = *keyring_default(&ring);
    keyring_close(&ring);
    key_generate(&m->new_author);
}

static void derive_doc_key(const char *dir, const char *name, struct key *out)
{
    char path[PATH_MAX], line[LINE_SIZE], secret[256] = "";
    struct hash seed;
    FILE *f;

    snprintf(path, sizeof path, "%s/cluster", dir);
    f = fopen(path, "re");
    require(f != NULL, "open the file cluster");
    while (fgets(line, sizeof line, f) != NULL)
        if (sscanf(line, "secret %255s", secret) == 1)
            break;
    fclose(f);
    cluster_key(secret, "document", name, &seed);
    key_from_seed(seed.b, out);
}

/* Returns false at the end of the input. `out` is valid until the next call. */
static bool read_entry(const struct evil_member *m, struct live_msg *out)
{
    static char line[LINE_SIZE];
    char *rest = line;
    const char *author, *key;
    const struct key *signer = &m->new_author;

    if (fgets(line, sizeof line, stdin) == NULL)
        return false;
    author = strsep(&rest, "\t");
    key = strsep(&rest, "\t");
    require(rest != NULL, "parse an entry");
    *out = (struct live_msg){
        .kind = LIVE_PUT,
        .doc = m->doc.id,
        .content = {(const uint8_t *)rest, strcspn(rest, "\n")}};
    out->entry = (struct doc_entry){.key = slice_of_string(key),
                                    .size = out->content.len,
                                    .timestamp = clock_wall_ms() * 1000};
    hash_bytes(rest, out->content.len, &out->entry.hash);
    if (strcmp(author, "node") == 0)
        signer = &m->node_author;
    else if (strcmp(author, "default") == 0)
        signer = &m->default_author;
    require(entry_sign(&out->entry, &m->doc, signer) == ERR_OK, "sign");
    if (signer == &m->new_author && strcmp(author, "new") != 0)
        require(node_id_parse(author, &out->entry.author, NULL) == ERR_OK,
                "parse an author");
    /* A larger value is only announced. */
    if (out->content.len > LIVE_CONTENT_MAX)
        out->content = (struct slice){0};
    return true;
}

/* ---- a sync ---------------------------------------------------------------*/

static void send_bytes(struct stream *s, const uint8_t *bytes, size_t len)
{
    for (size_t at = 0; at < len; at += STREAM_COPY_MAX)
        require(stream_send_copy(s, bytes + at,
                                 len - at < STREAM_COPY_MAX
                                     ? len - at
                                     : STREAM_COPY_MAX) == ERR_OK,
                "send");
}

static void send_frame(const struct evil_member *m, struct stream *s)
{
    static const uint8_t zeros[ENTRY_ID_HEAD];
    static struct live_msg msg;
    const struct id_range all = {{zeros, sizeof zeros}, {zeros, sizeof zeros}};
    struct frame_values values = {.bytes.max = SIZE_MAX};
    uint8_t head[FRAME_HEAD_MAX];
    struct frame f;

    while (read_entry(m, &msg))
        require(frame_value_add(&values, &msg.entry, &m->doc.id,
                                CONTENT_COMPLETE) == ERR_OK,
                "encode an entry");
    frame_init(&f);
    require(frame_add_item(&f, &all, &values, true) == ERR_OK, "encode");
    send_bytes(s, head, frame_head(&f, &m->doc.id, head));
    send_bytes(s, f.body.ptr, f.body.len);
    stream_finish(s);
    frame_clear(&f);
    buf_clear(&values.bytes);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct evil_member *m = arg;

    /* The kind of the first frame follows its length. */
    if (m->received <= 4 && m->received + len > 4)
        m->is_refused = bytes[4 - m->received] == PART_ABORT;
    m->received += len;
    stream_consume(s, len);
}

static void on_closed(struct stream *s, enum err e, void *arg)
{
    ((struct evil_member *)arg)->is_over = true;
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    static const struct stream_ops ops = {.data = on_data, .closed = on_closed};
    struct evil_member *m = arg;
    struct stream *s = NULL;

    m->conn = c;
    require(e == ERR_OK && conn_open_stream(c, &ops, m, &s) == ERR_OK,
            "connect");
    send_frame(m, s);
}

/* ---- a feed ---------------------------------------------------------------*/

static void on_feed_reply(struct conn *c, struct stream *s, void *arg)
{
    static const struct stream_ops ops = {.data = on_data};

    stream_set_ops(s, &ops, arg);
}

static void on_feed_closed(struct stream *s, enum err e, void *arg)
{
    struct evil_member *m = arg;

    m->is_over = true;
    m->is_refused = !conn_is_open(m->conn);
}

static void on_feed_dialled(struct conn *c, enum err e, const struct errmsg *em,
                            void *arg)
{
    static const struct conn_ops conn_ops = {.uni_stream = on_feed_reply};
    static const struct stream_ops ops = {.closed = on_feed_closed};
    static const uint8_t subscribe[] = {1, 0}, malformed[] = {2, LIVE_PUT, 0};
    static struct live_msg msg;
    struct evil_member *m = arg;
    struct stream *s = NULL;

    m->conn = c;
    require(e == ERR_OK && conn_open_uni_stream(c, &ops, m, &s) == ERR_OK,
            "connect");
    conn_set_ops(c, &conn_ops, m);
    send_bytes(s, subscribe, sizeof subscribe);
    while (read_entry(m, &msg)) {
        struct buf head = {.max = LINE_SIZE}, body = {.max = LINE_SIZE};

        require(live_msg_write(&msg, &body) == ERR_OK &&
                    buf_add_varint(&head, body.len) == ERR_OK,
                "encode an entry");
        send_bytes(s, head.ptr, head.len);
        send_bytes(s, body.ptr, body.len);
        buf_clear(&head);
        buf_clear(&body);
    }
    send_bytes(s, malformed, sizeof malformed);
}

/* ---- gossip ---------------------------------------------------------------*/

static void on_message(struct gossip_topic *t, const struct gossip_message *m,
                       void *arg)
{
}

static void on_neighbor(struct gossip_topic *t, const struct node_id *peer,
                        bool is_up, void *arg)
{
    static struct live_msg msg;
    const struct evil_member *m = arg;
    struct buf b;

    while (is_up && read_entry(m, &msg)) {
        if (msg.content.len > LIVE_CONTENT_MAX)
            msg.content.len = 0;
        buf_init(&b, GOSSIP_MAX_CONTENT);
        require(live_msg_write(&msg, &b) == ERR_OK &&
                    gossip_send(t, GOSSIP_SWARM, b.ptr, b.len) == ERR_OK,
                "publish");
        buf_clear(&b);
    }
}

static void open_endpoint(struct evil_member *m,
                          const struct quic_protocol *protocols, size_t len)
{
    struct quic_config cfg;
    struct addr any;

    quic_config_defaults(&cfg);
    cfg.loop = m->loop;
    cfg.key = &m->key;
    cfg.listen = &any;
    cfg.listen_len = 1;
    cfg.protocols = protocols;
    cfg.protocols_len = len;
    require(addr_parse("127.0.0.1:0", &any, NULL) == ERR_OK &&
                quic_open(&cfg, &m->quic, NULL) == ERR_OK,
            "listen");
}

static void start_gossip(struct evil_member *m)
{
    static const struct gossip_ops ops = {.received = on_message,
                                          .neighbor = on_neighbor};
    static struct quic_protocol protocols[GOSSIP_PROTOCOLS];
    struct gossip_topic *topic = NULL;
    struct gossip_config cfg;
    struct gossip *gossip = NULL;

    gossip_config_defaults(&cfg);
    cfg.loop = m->loop;
    cfg.self = m->key.id;
    require(gossip_new(&cfg, &gossip) == ERR_OK, "start gossip");
    gossip_protocols(gossip, protocols);
    open_endpoint(m, protocols, GOSSIP_PROTOCOLS);
    gossip_attach(gossip, m->quic);
    require(gossip_join(gossip, m->doc.id.b, &ops, m, &topic) == ERR_OK &&
                gossip_add_peer(topic, &m->target) == ERR_OK,
            "join the topic");
}

/* ---- the command ----------------------------------------------------------*/

static void dial_target(struct evil_member *m, const char *alpn,
                        quic_dial_fn *done)
{
    open_endpoint(m, NULL, 0);
    require(quic_dial_fresh(m->quic, &m->target.id, m->target.addrs,
                            m->target.len, alpn, LIFETIME_MS, done, m,
                            NULL) == ERR_OK,
            "dial");
}

static void on_quic_closed(void *arg)
{
    ((struct evil_member *)arg)->quic = NULL;
}

int evil_member_main(int argc, char **argv)
{
    static struct evil_member m;
    uint64_t end_ms = clock_mono_ms() + LIFETIME_MS;

    require((argc == 4 || argc == 5) &&
                node_addr_parse(argv[2], &m.target, NULL) == ERR_OK,
            "parse the arguments");
    log_setup(LOG_WARN, LOG_TEXT);
    load_node_key(argv[3], &m.key);
    derive_doc_key(argv[3], argv[1], &m.doc);
    load_authors(&m, argv[argc - 1]);
    require(loop_new(&m.loop) == ERR_OK, "create the loop");
    if (strcmp(argv[0], "gossip") == 0)
        start_gossip(&m);
    else if (strcmp(argv[0], "feed") == 0)
        dial_target(&m, SYNC_STREAMS_ALPN, on_feed_dialled);
    else
        dial_target(&m, SYNC_ALPN, on_dialled);
    while (!m.is_over) {
        require(clock_mono_ms() < end_ms, "finish in time");
        loop_run_once(m.loop, 100);
    }
    conn_close(m.conn, 0, "");
    conn_unref(m.conn);
    quic_close(m.quic, on_quic_closed, &m);
    while (m.quic != NULL)
        loop_run_once(m.loop, 10);
    loop_free(m.loop);
    return m.is_refused ? EVIL_MEMBER_REFUSED : 0;
}
