/* A peer that wants to sync a document and does not mean well, for tests of real
 * daemons.
 *
 *     evil_doc_peer MODE TICKET [N]
 *
 * The ticket, for writing, says which document, with which node, and has the
 * secret to sign with. Does one bad thing, waits until the node has ended it,
 * and prints one JSON line: {"id","received","leaked"}, its own id, how many bytes
 * the node sent, and whether the word "confidential" was among them.
 *
 * evil_doc_member.h describes a second form, which acts as a member of a cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/rng.h"
#include "documents/document_wire.h"
#include "documents/entry.h"
#include "documents/ticket.h"
#include "evil_doc_member.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"

#define WAIT_MS 20000
#define SECRET "confidential"

/* X(NAME, text, what it does with its number N) */
#define MODES(X)                                                               \
    X(FORGED, "forged", "N entries with a wrong signature")                    \
    X(FOREIGN, "foreign", "N entries of another document")                     \
    X(FUTURE, "future", "N entries from the day after tomorrow")               \
    X(UNKNOWN, "unknown", "asks for a document that nobody has")               \
    X(AROUND, "around", "asks for what is outside of the document")            \
    X(OVERSIZED, "oversized", "announces a message of 4 GiB")                  \
    X(ENDLESS, "endless", "asks the same again and again")                     \
    X(CUT, "cut", "ends the stream within a message")                          \
    X(NOISE, "noise", "sends N bytes of noise")

enum mode {
#define MODE_ENUM(name, text, help) MODE_##name,
    MODES(MODE_ENUM)
#undef MODE_ENUM
        MODE_COUNT
};

static const char *const mode_names[] = {
#define MODE_NAME(name, text, help) text,
    MODES(MODE_NAME)
#undef MODE_NAME
};

struct peer {
    enum mode mode;
    unsigned n;
    struct doc_ticket ticket;
    struct key key, doc, author;
    struct loop *loop;
    struct quic *quic;
    struct conn *conn;
    struct stream *stream;
    struct buf all;  /* that came */
    uint8_t head[4]; /* length of the answer that comes */
    size_t head_len;
    uint64_t body; /* so much of it is here */
    bool is_over, has_failed, is_gone;
};

static const uint8_t zeros[ENTRY_ID_HEAD];
static const struct id_range everything = {{zeros, sizeof zeros},
                                           {zeros, sizeof zeros}};

/* ---- what is said ---------------------------------------------------------*/

/* The node may have ended it already; then there is nobody to tell. */
static void say(struct peer *p, const uint8_t *bytes, size_t len)
{
    while (len > 0 && p->stream != NULL && !p->is_over) {
        size_t now = len < STREAM_COPY_MAX ? len : STREAM_COPY_MAX;

        p->is_over = stream_send_copy(p->stream, bytes, now) != ERR_OK;
        bytes += now;
        len -= now;
    }
}

static void say_frame(struct peer *p, struct frame *f,
                      const struct node_id *doc)
{
    uint8_t head[FRAME_HEAD_MAX];

    say(p, head, frame_head(f, doc, head));
    say(p, f->body.ptr, f->body.len);
    frame_clear(f);
}

/* "What do you have?" `doc` NULL: not the first message. */
static enum err say_question(struct peer *p, const struct node_id *doc)
{
    struct hash wrong = {{1}};
    struct frame f;
    enum err e;

    frame_init(&f);
    e = frame_add_sum(&f, &everything, &wrong);
    if (e == ERR_OK)
        say_frame(p, &f, doc);
    return e;
}

/* From the end of the document over all others to its beginning, and the rest
 * with bounds that are in others. */
static enum err say_around(struct peer *p)
{
    uint8_t high[ENTRY_ID_HEAD], low[ENTRY_ID_HEAD] = {0};
    struct id_range ranges[] = {{{high, sizeof high}, {low, sizeof low}},
                                {{low, sizeof low}, {high, sizeof high}}};
    struct frame f;
    enum err e = ERR_OK;

    memset(high, 0xff, sizeof high);
    frame_init(&f);
    for (size_t i = 0; i < 2 && e == ERR_OK; i++)
        e = frame_add_sum(&f, &ranges[i], &HASH_EMPTY);
    if (e == ERR_OK)
        say_frame(p, &f, &p->doc.id);
    return e;
}

static enum err make_entry(struct peer *p, unsigned i, struct frame_values *out)
{
    struct doc_entry entry = {.size = 4, .timestamp = clock_wall_ms() * 1000};
    char key[32];
    enum err e;

    entry.key.ptr = (uint8_t *)key;
    entry.key.len = (size_t)snprintf(key, sizeof key, "evil/%u.", i);
    hash_bytes("evil", 4, &entry.hash);
    if (p->mode == MODE_FUTURE)
        entry.timestamp += UINT64_C(2) * 24 * 3600 * 1000000;
    e = entry_sign(&entry, &p->doc, &p->author);
    if (p->mode == MODE_FORGED)
        entry.author_sig[0] ^= 1;
    if (e == ERR_OK)
        e = frame_value_add(
            out, &entry, p->mode == MODE_FOREIGN ? &p->author.id : &p->doc.id,
            CONTENT_COMPLETE);
    return e;
}

static enum err say_entries(struct peer *p)
{
    struct frame_values v = {.bytes.max = SIZE_MAX};
    struct frame f;
    enum err e = ERR_OK;

    frame_init(&f);
    for (unsigned i = 0; i < p->n && e == ERR_OK; i++)
        e = make_entry(p, i, &v);
    if (e == ERR_OK)
        e = frame_add_item(&f, &everything, &v, true);
    buf_clear(&v.bytes);
    if (e == ERR_OK)
        say_frame(p, &f, &p->doc.id);
    return e;
}

static void say_noise(struct peer *p)
{
    uint8_t noise[1000];

    for (unsigned left = p->n; left > 0;) {
        size_t len = left < sizeof noise ? left : sizeof noise;

        rng_bytes(noise, len);
        say(p, noise, len);
        left -= (unsigned)len;
    }
}

static enum err misbehave(struct peer *p)
{
    enum err e = ERR_OK;

    switch (p->mode) {
    case MODE_FORGED:
    case MODE_FOREIGN:
    case MODE_FUTURE:
        e = say_entries(p);
        break;
    case MODE_UNKNOWN:
        return say_question(p, &p->author.id);
    case MODE_ENDLESS:
        return say_question(p, &p->doc.id);
    case MODE_AROUND:
        return say_around(p);
    case MODE_OVERSIZED:
        say(p, (const uint8_t *)"\xff\xff\xff\xff", 4);
        return ERR_OK;
    case MODE_CUT:
        say(p, (const uint8_t *)"\0\0\1\0\0", 5);
        break;
    case MODE_NOISE:
        say_noise(p);
        return ERR_OK;
    case MODE_COUNT:
        break;
    }
    if (e == ERR_OK && p->stream != NULL)
        stream_finish(p->stream);
    return e;
}

/* ---- the connection -------------------------------------------------------*/

/* Is an answer complete? They are taken one by one: nothing is sent before. */
static bool is_answered(struct peer *p, const uint8_t *bytes, size_t len)
{
    for (; len > 0 && p->head_len < sizeof p->head; len--)
        p->head[p->head_len++] = *bytes++;
    p->body += len;
    if (p->head_len < sizeof p->head ||
        p->body < ((uint64_t)p->head[0] << 24 | p->head[1] << 16 |
                   p->head[2] << 8 | p->head[3]))
        return false;
    p->head_len = 0;
    p->body = 0;
    return true;
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct peer *p = arg;
    bool is_whole;

    p->has_failed |= buf_add(&p->all, bytes, len) != ERR_OK;
    stream_consume(s, len);
    is_whole = is_answered(p, bytes, len);
    if (p->mode == MODE_ENDLESS && is_whole && !fin)
        p->has_failed |= say_question(p, NULL) != ERR_OK;
    if ((p->mode == MODE_AROUND && is_whole) ||
        (p->mode == MODE_UNKNOWN && fin))
        stream_finish(s);
}

static void on_stream_closed(struct stream *s, enum err e, void *arg)
{
    struct peer *p = arg;

    (void)s;
    (void)e;
    p->stream = NULL;
    p->is_over = true;
}

static const struct stream_ops stream_ops = {.data = on_data,
                                             .closed = on_stream_closed};

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct peer *p = arg;

    if (e == ERR_OK) {
        p->conn = c;
        e = conn_open_stream(c, &stream_ops, p, &p->stream);
    } else {
        fprintf(stderr, "evil_doc_peer: %s\n", em->text);
    }
    if (e == ERR_OK)
        e = misbehave(p);
    p->has_failed = e != ERR_OK;
}

static enum err dial(struct peer *p, struct errmsg *em)
{
    const struct node_addr *to = &p->ticket.nodes[0];
    struct quic_config cfg;
    struct addr any;
    enum err e = addr_parse("127.0.0.1:0", &any, em);

    quic_config_defaults(&cfg);
    cfg.loop = p->loop;
    cfg.key = &p->key;
    cfg.listen = &any;
    cfg.listen_len = 1;
    if (e == ERR_OK)
        e = quic_open(&cfg, &p->quic, em);
    if (e == ERR_OK)
        e = quic_dial_fresh(p->quic, &to->id, to->addrs, to->len, SYNC_ALPN,
                            5000, on_dialled, p, NULL);
    return e;
}

static void on_gone(void *arg)
{
    ((struct peer *)arg)->is_gone = true;
}

static void hang_up(struct peer *p)
{
    if (p->conn != NULL) {
        conn_close(p->conn, 0, "");
        conn_unref(p->conn);
    }
    if (p->quic != NULL)
        quic_close(p->quic, on_gone, p);
    while (p->quic != NULL && !p->is_gone)
        loop_run_once(p->loop, 10);
}

/* ---- the command line -----------------------------------------------------*/

static int usage(void)
{
    fputs("usage: evil_doc_peer MODE TICKET [N]\n", stderr);
#define MODE_HELP(name, text, help) fprintf(stderr, "  %-10s %s\n", text, help);
    MODES(MODE_HELP)
#undef MODE_HELP
    return 2;
}

static bool parse(int argc, char **argv, struct peer *p, struct errmsg *em)
{
    if (argc < 3 || argc > 4)
        return false;
    while (p->mode < MODE_COUNT && strcmp(argv[1], mode_names[p->mode]) != 0)
        p->mode++;
    p->n = argc == 4 ? (unsigned)strtoul(argv[3], NULL, 10) : 20;
    return p->mode < MODE_COUNT &&
           doc_ticket_parse(argv[2], &p->ticket, em) == ERR_OK &&
           p->ticket.can_write;
}

static void make_key(struct key *out)
{
    uint8_t seed[KEY_SEED_LEN];

    rng_bytes(seed, sizeof seed);
    key_from_seed(seed, out);
}

int main(int argc, char **argv)
{
    static struct peer p;
    struct errmsg em = {0};
    char id[NODE_ID_HEX_SIZE];
    uint64_t until = clock_mono_ms() + WAIT_MS;

    if (argc > 1 && strcmp(argv[1], "member") == 0)
        return evil_member_main(argc - 2, argv + 2);
    if (!parse(argc, argv, &p, &em))
        return usage();
    log_setup(LOG_WARN, LOG_TEXT);
    buf_init(&p.all, SIZE_MAX);
    make_key(&p.key);
    make_key(&p.author);
    key_from_seed(p.ticket.seed, &p.doc);
    if (loop_new(&p.loop) != ERR_OK || dial(&p, &em) != ERR_OK) {
        fprintf(stderr, "evil_doc_peer: cannot start: %s\n", em.text);
        return 1;
    }
    while (!p.is_over && !p.has_failed && clock_mono_ms() < until)
        loop_run_once(p.loop, 100);
    hang_up(&p);
    loop_free(p.loop);
    node_id_hex(&p.key.id, id);
    printf("{\"id\":\"%s\",\"received\":%zu,\"leaked\":%s}\n", id, p.all.len,
           p.all.len > 0 &&
                   memmem(p.all.ptr, p.all.len, SECRET, strlen(SECRET)) != NULL
               ? "true"
               : "false");
    buf_clear(&p.all);
    return p.is_over ? 0 : 1;
}
