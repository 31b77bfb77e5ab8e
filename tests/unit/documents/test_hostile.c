/* Peers that do not mean well, or are broken: whatever they do costs them their
 * sync, is counted, and leaves the node as it was. */
#include "doc_nodes.h"
#include "documents/document_wire.h"
#include "documents/session_int.h"

static struct world world;
static struct doc_node node, friend;

/* A peer that sends whatever a test wants. */
struct raw {
    struct conn *c;
    struct stream *s;
    bool fin, closed;
    size_t got;
    unsigned answers; /* that have arrived completely */
    unsigned
        prefix_len; /* of the next answer: the bytes of its length so far */
    uint32_t left;  /* and the bytes that it lacks */
};

static struct raw raw;

/* An answer may arrive in several pieces. */
static void count_answers(const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (raw.prefix_len < sizeof raw.left) {
            raw.left = raw.left << 8 | bytes[i];
            raw.prefix_len++;
        } else if (--raw.left == 0) {
            raw.answers++;
            raw.prefix_len = 0;
        }
    }
}

static void on_raw_data(struct stream *s, const uint8_t *bytes, size_t len,
                        bool fin, void *arg)
{
    (void)arg;
    count_answers(bytes, len);
    raw.got += len;
    raw.fin |= fin;
    stream_consume(s, len);
}

static void on_raw_closed(struct stream *s, enum err e, void *arg)
{
    (void)s;
    (void)e;
    (void)arg;
    raw.s = NULL;
    raw.closed = true;
}

static const struct stream_ops raw_ops = {.data = on_raw_data,
                                          .closed = on_raw_closed};

static void open_patient(uint64_t stall_ms)
{
    world_open(&world);
    node_open(&node, &world, 1);
    node_open(&friend, &world, 2);
    node_put(&node, (struct numbers){0, 100, 1, 1000});
    node.cfg.stall_ms = stall_ms;
    raw = (struct raw){.c = node_dial(&friend, &node)};
    CHECK_OK(conn_open_stream(raw.c, &raw_ops, NULL, &raw.s));
}

static void open_all(void)
{
    open_patient(60000);
}

/* The node still serves others, and nobody else was disturbed. */
static void close_all(void)
{
    conn_close(raw.c, 0, "");
    RUN_UNTIL(world.loop, raw.closed && node.ended == 1);
    conn_unref(raw.c);
    node_sync(&friend, &node);
    check_fine(&friend);
    check_same(&friend, &node, 100);
    node_close(&node);
    node_close(&friend);
    world_close(&world);
}

static void say(const void *bytes, size_t len)
{
    CHECK_OK(stream_send_copy(raw.s, bytes, len));
}

static void say_frame(struct frame *f, const struct node_id *init)
{
    uint8_t head[FRAME_HEAD_MAX];

    say(head, frame_head(f, init, head));
    say(f->body.ptr, f->body.len);
    frame_clear(f);
}

static const uint8_t zeros[ENTRY_ID_HEAD];
static const struct id_range everything = {{zeros, sizeof zeros},
                                           {zeros, sizeof zeros}};

/* An Init that the node answers: "what do you have?" */
static void say_init(const struct node_id *doc)
{
    struct hash wrong = {{1}};
    struct frame f;

    frame_init(&f);
    CHECK_OK(frame_add_sum(&f, &everything, &wrong));
    say_frame(&f, doc);
}

static void wait_answer(void)
{
    unsigned had = raw.answers;

    RUN_UNTIL(world.loop, raw.answers > had);
}

static void wait_end(enum err want)
{
    RUN_UNTIL(world.loop, node.ended == 1);
    if (node.result.err != want)
        test_fail(__FILE__, __LINE__, "%s, not %s: %s",
                  err_name(node.result.err), err_name(want), node.result.error);
    CHECK((node.result.error[0] == '\0') == (want == ERR_OK));
}

/* An Init with so many entries, each changed by `spoil`. */
static void say_entries(unsigned len, void (*spoil)(struct doc_entry *e),
                        const struct node_id *doc)
{
    struct frame_values v = {.bytes.max = SIZE_MAX};
    struct frame f;

    for (unsigned i = 0; i < len; i++) {
        struct doc_entry e;
        char key[32];

        make_entry(&world, 5000 + i, 2000, key, &e);
        if (spoil != NULL)
            spoil(&e);
        CHECK_OK(frame_value_add(&v, &e, doc, CONTENT_COMPLETE));
    }
    frame_init(&f);
    CHECK_OK(frame_add_item(&f, &everything, &v, true));
    buf_clear(&v.bytes);
    say_frame(&f, &world.doc.id);
}

/* ---- entries ----------------------------------------------------------------*/

static void forge(struct doc_entry *e)
{
    e->author_sig[3] ^= 1;
}

static void from_future(struct doc_entry *e)
{
    e->timestamp = (clock_wall_ms() + 700000) * 1000;
    CHECK_OK(entry_sign(e, &world.doc, &world.author));
}

static void check_refused(unsigned len, void (*spoil)(struct doc_entry *e),
                          const struct node_id *doc, enum entry_fault fault)
{
    open_all();
    say_entries(len, spoil, doc);
    stream_finish(raw.s);
    wait_end(ERR_OK);
    CHECK_EQ_U64(node.result.refused, len);
    CHECK_EQ_U64(node.result.refused_for[fault], len);
    CHECK_EQ_U64(node.result.stored, 0);
    CHECK_EQ_U64(node.told, 0);
    close_all();
}

TEST(hostile, forged_entries_are_counted_and_dropped)
{
    check_refused(20, forge, &world.doc.id, ENTRY_FORGED);
}

TEST(hostile, entries_of_another_document_are_counted_and_dropped)
{
    check_refused(20, NULL, &world.author.id, ENTRY_FOREIGN);
}

TEST(hostile, entries_from_the_future_are_counted_and_dropped)
{
    check_refused(200, from_future, &world.doc.id, ENTRY_FUTURE);
}

TEST(hostile, who_sends_many_forged_entries_is_cut_off)
{
    open_all();
    say_entries(FORGED_MAX + 100, forge, &world.doc.id);
    wait_end(ERR_PROTO);
    close_all();
}

/* ---- messages ----------------------------------------------------------------*/

TEST(hostile, a_document_that_was_not_given_is_not_found)
{
    open_all();
    say_init(&world.author.id);
    wait_answer();
    CHECK_EQ_U64(raw.got, FRAME_ABORT_LEN);
    stream_finish(raw.s);
    wait_end(ERR_NOT_FOUND);
    CHECK_EQ_U64(node.result.entries_tx, 0);
    close_all();
}

TEST(hostile, an_overlong_message_is_refused_by_its_length)
{
    open_all();
    say("\x40\x00\x00\x01", 4);
    wait_end(ERR_TOO_LARGE);
    CHECK_EQ_U64(node.result.bytes_rx, 4);
    close_all();
}

TEST(hostile, noise_is_no_message)
{
    open_all();
    say("GET / HTTP/1.1\r\n\r\n", 18);
    wait_end(ERR_TOO_LARGE); /* "GET " is a length, too */
    close_all();
}

TEST(hostile, a_stream_that_ends_within_a_message_is_told_from_a_good_end)
{
    open_all();
    say("\0\0\1\0\0", 5);
    stream_finish(raw.s);
    wait_end(ERR_TRUNCATED);
    close_all();
}

TEST(hostile, a_stream_that_is_reset_is_no_good_end)
{
    open_all();
    say("\0\0\1\0\0", 5);
    RUN_UNTIL(world.loop, node.session != NULL);
    stream_reset(raw.s, 7);
    wait_end(ERR_CLOSED);
    close_all();
}

TEST(hostile, a_second_beginning_is_refused)
{
    open_all();
    say_init(&world.doc.id);
    wait_answer();
    say_init(&world.doc.id);
    wait_end(ERR_PROTO);
    close_all();
}

TEST(hostile, who_does_not_wait_for_the_answer_is_refused)
{
    open_all();
    say_init(&world.doc.id);
    say_init(&world.doc.id);
    wait_end(ERR_PROTO);
    close_all();
}

TEST(hostile, a_sync_without_a_document_is_refused)
{
    struct frame f;

    open_all();
    frame_init(&f);
    CHECK_OK(frame_add_sum(&f, &everything, &HASH_EMPTY));
    say_frame(&f, NULL);
    wait_end(ERR_PROTO);
    close_all();
}

TEST(hostile, messages_without_end_come_to_one)
{
    struct hash wrong = {{1}};
    struct frame f;

    open_all();
    say_init(&world.doc.id);
    while (node.ended == 0) {
        unsigned had = raw.answers;

        RUN_UNTIL(world.loop, raw.answers > had || node.ended == 1);
        if (node.ended == 1 || raw.s == NULL)
            break;
        frame_init(&f);
        CHECK_OK(frame_add_sum(&f, &everything, &wrong));
        say_frame(&f, NULL);
    }
    wait_end(ERR_LIMIT);
    CHECK(node.result.rounds <= IDLE_ROUNDS_MAX + 2);
    close_all();
}

/* Over the end, and with bounds in other documents: only entries of this one,
 * each once. */
TEST(hostile, ranges_around_the_circle_stay_within_the_document)
{
    uint8_t high[ENTRY_ID_HEAD], low[ENTRY_ID_HEAD] = {1};
    struct id_range range = {{high, sizeof high}, {low, sizeof low}};
    struct frame f;

    open_all();
    memset(high, 0xfe, sizeof high);
    frame_init(&f);
    CHECK_OK(frame_add_sum(&f, &range, &HASH_EMPTY));
    range = (struct id_range){{low, sizeof low}, {high, sizeof high}};
    CHECK_OK(frame_add_sum(&f, &range, &HASH_EMPTY));
    say_frame(&f, &world.doc.id);
    wait_answer();
    stream_finish(raw.s);
    wait_end(ERR_OK);
    CHECK_EQ_U64(node.result.entries_tx, 100);
    close_all();
}

TEST(hostile, silence_is_not_waited_for_for_ever)
{
    open_patient(50);
    say("\0", 1);
    wait_end(ERR_TIMEOUT);
    node.cfg.stall_ms = 60000;
    close_all();
}
