/* A new version of a blob that has a base: what both share is copied, the rest is
 * fetched, and the result is right whatever the base and the sources are. */
#include <fcntl.h>
#include <unistd.h>

#include "blobs/blobs_limits.h"
#include "blobs/tree_wire.h"
#include "crypto/tree.h"
#include "crypto/tree_diff.h"
#include "nodes.h"
#include "store/blob.h"
#include "transfers/pull.h"
#include "transfers/sources.h"
#include "transfers/tree_query.h"

#define GROUPS 400
#define SIZE (GROUPS * TREE_GROUP + 5000)

static struct world world;
static struct node server, getter;

static void open_all(void)
{
    world_open(&world);
    node_open(&server, &world, 1);
    node_open(&getter, &world, 2);
}

static void close_all(void)
{
    node_close(&server);
    node_close(&getter);
    world_close(&world);
}

/* Some groups are different in all their blocks. */
static void change(uint8_t *bytes, size_t size)
{
    for (size_t at = 0; at < size; at += 20 * TREE_GROUP)
        for (size_t i = at; i < at + TREE_GROUP && i < size; i += BLOCK_BYTES)
            bytes[i] ^= 0x55;
}

struct versions {
    uint8_t *new;
    size_t new_size;
    struct hash new_hash, old_hash;
};

/* The old version is at the getter, and the new one at the server. */
static struct versions make_versions(size_t old_size, size_t new_size)
{
    struct versions v = {.new_size = new_size};
    uint8_t *old = make_bytes(old_size, 1);

    v.new = make_bytes(new_size, 1);
    change(v.new, new_size);
    v.old_hash = node_add(&getter, old, old_size);
    v.new_hash = node_add(&server, v.new, new_size);
    free(old);
    return v;
}

static struct transfer_info *
fetch_rest(const struct versions *v, struct node *const *from, size_t from_len)
{
    struct node_addr sources[4];
    struct transfer_request rq = {.hash = v->new_hash,
                                  .base = &v->old_hash,
                                  .sources = sources,
                                  .sources_len = from_len};
    struct transfer_info *info;
    struct blob *b;
    uint64_t id = 0;

    for (size_t i = 0; i < from_len; i++)
        sources[i] = from[i]->at;
    CHECK_OK(transfer_start(getter.transfers, &rq, NULL, NULL, &id));
    info = node_wait(&getter, id);
    if (info->state != TRANSFER_COMPLETED)
        test_fail(__FILE__, __LINE__, "%s", info->error);
    CHECK_EQ_U64(info->bytes_done, v->new_size);
    b = node_get(&getter, &v->new_hash);
    CHECK(b != NULL && blob_is_complete(b));
    CHECK(memcmp(blob_data(b), v->new, v->new_size) == 0);
    blob_unref(b);
    return info;
}

static struct transfer_info *fetch(const struct versions *v,
                                   struct node *const *from, size_t from_len)
{
    struct transfer_info *info = fetch_rest(v, from, from_len);

    CHECK_EQ_U64(info->bytes_fetched + info->bytes_copied, v->new_size);
    return info;
}

static struct transfer_info *fetch_from_server(const struct versions *v)
{
    struct node *from = &server;

    return fetch(v, &from, 1);
}

TEST(base, only_what_changed_is_fetched)
{
    struct transfer_info *info;
    struct versions v;

    open_all();
    v = make_versions(SIZE, SIZE);
    info = fetch_from_server(&v);
    CHECK_EQ_U64(info->bytes_copied, 380 * TREE_GROUP);
    CHECK(info->has_base && hash_equal(&info->base, &v.old_hash));
    free(info);
    free(v.new);
    close_all();
}

TEST(base, sizes_may_differ)
{
    struct transfer_info *info;
    struct versions v;

    open_all();
    v = make_versions(SIZE, SIZE + 100 * TREE_GROUP);
    info = fetch_from_server(&v);
    CHECK(info->bytes_copied >= 370 * TREE_GROUP);
    free(info);
    free(v.new);
    v = make_versions(SIZE, SIZE / 2);
    info = fetch_from_server(&v);
    CHECK(info->bytes_copied >= 180 * TREE_GROUP);
    free(info);
    free(v.new);
    close_all();
}

TEST(base, small_blobs_are_fetched_as_ever)
{
    static const size_t sizes[][2] = {
        {100, 100}, {SIZE, 101}, {100, SIZE}, {SIZE, TREE_GROUP}, {SIZE, 1}};

    open_all();
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct versions v = make_versions(sizes[i][0], sizes[i][1]);
        struct transfer_info *info = fetch_from_server(&v);

        CHECK_EQ_U64(info->bytes_copied, 0);
        free(info);
        free(v.new);
    }
    close_all();
}

/* ---- bases that are of little use ---------------------------------------*/

TEST(base, without_the_base_all_is_fetched)
{
    struct transfer_info *info;
    struct versions v;

    open_all();
    v = make_versions(SIZE, SIZE);
    v.old_hash.b[0] ^= 1;
    info = fetch_from_server(&v);
    CHECK_EQ_U64(info->bytes_copied, 0);
    free(info);
    free(v.new);
    close_all();
}

/* `to` gets these groups of a blob, and the last one. */
static void give_part(struct node *to, struct node *from, const struct hash *h,
                      uint64_t begin, uint64_t end)
{
    struct waiter w = {0};
    struct blob *b = node_get(from, h);
    uint64_t size = blob_size(b, NULL), last = tree_groups(size) - 1, copied;

    store_want(to->store, h, on_got, &w);
    RUN_UNTIL(world.loop, w.is_there);
    CHECK_OK(w.e);
    CHECK_OK(blob_set_size(w.blob, size));
    CHECK_OK(blob_write_parents(w.blob, 0, blob_outboard(b),
                                tree_outboard_size(size) / TREE_PARENT));
    CHECK_OK(blob_copy_groups(w.blob, b, last, last + 1, &copied));
    CHECK_OK(blob_copy_groups(w.blob, b, begin, end, &copied));
    CHECK_EQ_U64(copied, (end - begin) * TREE_GROUP);
    blob_unref(w.blob);
    blob_unref(b);
}

TEST(base, of_a_partial_base_that_part_is_used)
{
    struct node other;
    struct transfer_info *info;
    struct versions v;
    uint8_t *old;

    open_all();
    node_open(&other, &world, 3);
    v = make_versions(100, SIZE);
    old = make_bytes(SIZE, 1);
    v.old_hash = node_add(&other, old, SIZE);
    free(old);
    give_part(&getter, &other, &v.old_hash, 100, 200);
    info = fetch_from_server(&v);
    CHECK_EQ_U64(info->bytes_copied, 95 * TREE_GROUP);
    free(info);
    free(v.new);
    node_close(&other);
    close_all();
}

TEST(base, what_is_held_of_the_new_version_is_not_copied_again)
{
    struct node *from = &server;
    struct transfer_info *info;
    struct versions v;

    open_all();
    v = make_versions(SIZE, SIZE);
    give_part(&getter, &server, &v.new_hash, 100, 200);
    info = fetch_rest(&v, &from, 1);
    CHECK_EQ_U64(info->bytes_copied, 285 * TREE_GROUP);
    CHECK_EQ_U64(info->bytes_fetched, 15 * TREE_GROUP);
    free(info);
    free(v.new);
    close_all();
}

/* Bytes in the file of a blob change. */
static void damage(struct node *n, const struct hash *h, uint64_t group)
{
    char path[700], hex[HASH_TEXT_SIZE];
    int fd;

    hash_format(h, hex);
    snprintf(path, sizeof path, "%s/blobs/%.2s/%s.data", n->dir, hex, hex);
    fd = open(path, O_WRONLY);
    CHECK(fd >= 0);
    CHECK(pwrite(fd, "damage", 6, (off_t)(group * TREE_GROUP + 77)) == 6);
    close(fd);
}

TEST(base, damaged_groups_of_the_base_are_fetched)
{
    struct transfer_info *info;
    struct versions v;

    open_all();
    v = make_versions(SIZE, SIZE);
    damage(&getter, &v.old_hash, 7);
    damage(&getter, &v.old_hash, 333);
    info = fetch_from_server(&v);
    CHECK_EQ_U64(info->bytes_copied, 378 * TREE_GROUP);
    free(info);
    free(v.new);
    close_all();
}

/* ---- sources ------------------------------------------------------------*/

TEST(base, from_stock_iroh_all_is_fetched)
{
    struct node stock = {.is_stock = true}, *from = &stock;
    struct transfer_info *info;
    struct versions v;

    open_all();
    node_open_as(&stock, &world, 3, NULL);
    v = make_versions(SIZE, SIZE);
    (void)node_add(&stock, v.new, SIZE);
    info = fetch(&v, &from, 1);
    CHECK_EQ_U64(info->bytes_copied, 0);
    free(info);
    free(v.new);
    node_close(&stock);
    close_all();
}

TEST(base, a_partial_source_gives_the_part_of_the_tree_that_it_has)
{
    struct node part, *from[] = {&part, &server};
    struct transfer_info *info;
    struct versions v;

    open_all();
    node_open(&part, &world, 3);
    v = make_versions(SIZE, SIZE);
    give_part(&part, &server, &v.new_hash, 0, 50);
    info = fetch(&v, from, 2);
    CHECK_EQ_U64(info->bytes_copied, 380 * TREE_GROUP);
    free(info);
    free(v.new);
    node_close(&part);
    close_all();
}

static enum err refuse(const struct node_id *peer, const struct hash *h,
                       bool with_children, void *arg)
{
    return *(enum err *)arg;
}

/* Who may not read a blob does not get its tree either. */
TEST(base, the_tree_is_as_private_as_the_blob)
{
    enum err answers[] = {ERR_NOT_FOUND, ERR_ACCESS};
    struct node secret, *from[] = {&secret, &server};

    open_all();
    for (size_t i = 0; i < 2; i++) {
        struct transfers_peers peers = {.may_read = refuse, .arg = &answers[i]};
        struct versions v = make_versions(SIZE, SIZE + i);
        struct transfer_info *info;
        struct blobs_stats st;

        node_open(&secret, &world, (uint8_t)(3 + i));
        transfers_set_peers(secret.transfers, &peers);
        (void)node_add(&secret, v.new, v.new_size);
        info = fetch(&v, from, 2);
        CHECK_EQ_U64(info->sources[0].bytes, 0);
        CHECK(info->bytes_copied >= 379 * TREE_GROUP);
        transfers_get_stats(secret.transfers, &st);
        CHECK(st.requests_refused > 0);
        free(info);
        free(v.new);
        node_close(&secret);
    }
    close_all();
}

enum {
    CROWD = TREE_ANSWERS_MAX / TREE_ANSWERS_MAX_PER_PEER + 1,
    QUERIES = CROWD * TREE_ANSWERS_MAX_PER_PEER
};

static size_t responses;

static void on_crowd_dialled(struct tree_link *l, void *arg)
{
    CHECK(l->conn != NULL);
}

static void on_crowd_response(struct tree_query *q, enum err e)
{
    CHECK_OK(e);
    CHECK(q->response.len > 0);
    responses++;
}

static uint64_t count_requests(const struct node *n)
{
    struct blobs_stats st;

    transfers_get_stats(n->transfers, &st);
    return st.requests_rx;
}

TEST(base, tree_requests_beyond_the_limit_wait_for_a_place)
{
    static struct node crowd[CROWD];
    static struct tree_link links[CROWD];
    static struct tree_query queries[QUERIES];
    struct sources sources = {0};
    struct tree_request r = {.kind = TREE_REQUEST_END};
    enum err access = ERR_AGAIN;
    uint8_t *bytes = make_bytes(4 * TREE_GROUP, 1);

    open_all();
    r.hash = node_add(&server, bytes, 4 * TREE_GROUP);
    transfers_set_peers(
        server.transfers,
        &(struct transfers_peers){.may_read = refuse, .arg = &access});
    CHECK_OK(sources_add(&sources, &server.at));
    for (size_t i = 0; i < CROWD; i++) {
        node_open(&crowd[i], &world, (uint8_t)(3 + i));
        CHECK_OK(tree_link_open(&links[i], crowd[i].transfers, sources.at[0],
                                on_crowd_dialled, NULL));
        RUN_UNTIL(world.loop, links[i].conn != NULL);
    }
    for (size_t i = 0; i < QUERIES; i++) {
        queries[i] =
            (struct tree_query){.transfers = crowd[i % CROWD].transfers,
                                .sources = &sources,
                                .timeout_ms = 60000,
                                .done = on_crowd_response};
        CHECK_OK(tree_query_start(&queries[i], links[i % CROWD].conn, &r));
    }
    RUN_UNTIL(world.loop, count_requests(&server) == QUERIES);
    access = ERR_OK;
    transfers_check_access(server.transfers);
    RUN_UNTIL(world.loop, responses == QUERIES);
    for (size_t i = 0; i < QUERIES; i++)
        tree_query_clear(&queries[i]);
    for (size_t i = 0; i < CROWD; i++) {
        tree_link_close(&links[i]);
        node_close(&crowd[i]);
    }
    sources_clear(&sources);
    free(bytes);
    close_all();
}

/* ---- transfers ----------------------------------------------------------*/

/* Whatever it is doing: looking up, dialling, comparing, copying, fetching. */
TEST(base, a_transfer_can_be_cancelled_at_any_moment)
{
    struct node_addr from;
    unsigned steps = 0;
    bool is_over = false;

    open_all();
    from = server.at;
    for (size_t n = 0; !is_over; n++) {
        struct versions v = make_versions(SIZE, SIZE + n);
        struct transfer_request rq = {.hash = v.new_hash,
                                      .base = &v.old_hash,
                                      .sources = &from,
                                      .sources_len = 1};
        struct transfer_info *info = calloc(1, sizeof *info);
        uint64_t id;

        CHECK_OK(transfer_start(getter.transfers, &rq, NULL, NULL, &id));
        for (unsigned i = 0; i < steps; i++)
            loop_run_once(world.loop, 1);
        is_over = node_has_ended(&getter, id, info);
        if (!is_over)
            CHECK_OK(transfer_cancel(getter.transfers, id));
        steps += 1 + steps / 4;
        free(info);
        free(v.new);
    }
    close_all();
}

static struct finding {
    struct defer defer;
    struct holders_inquiry to;
} found;

static void on_find(struct defer *d)
{
    found.to.found(&server.at, PEER_HAS_ALL, found.to.to);
    found.to.done(found.to.to);
}

/* The search finds the server. */
static void find_server(const struct hash *h, uint64_t timeout_ms,
                        const struct holders_inquiry *to, void *arg)
{
    found = (struct finding){.to = *to, .defer.fn = on_find};
    loop_defer(world.loop, &found.defer);
}

static void on_pulled(enum err e, const struct errmsg *em, void *arg)
{
    CHECK_OK(e);
    *(bool *)arg = true;
}

static void check_read_is_copied_first(bool is_short)
{
    struct transfers_peers peers = {.holders = find_server};
    struct transfer_info *info = calloc(1, sizeof *info);
    struct pull_config cfg = {.timeout_ms = 10000};
    const size_t at = 377 * TREE_GROUP;
    struct versions v;
    struct pull *p;
    bool is_there = false;

    open_all();
    cfg.transfers = getter.transfers;
    transfers_set_peers(getter.transfers, &peers);
    v = make_versions(SIZE, SIZE);
    cfg.hash = v.new_hash;
    cfg.base = &v.old_hash;
    cfg.begin = is_short ? at : 0;
    cfg.end = is_short ? at + BLOCK_BYTES : 0;
    CHECK_OK(pull_open(&cfg, &p));
    pull_wait(p, at, on_pulled, &is_there);
    RUN_UNTIL(world.loop, is_there);
    CHECK(blob_data(pull_blob(p))[at] == v.new[at]);
    CHECK_OK(transfer_get(getter.transfers, 1, info));
    CHECK(info->bytes_copied < 300 * TREE_GROUP);
    pull_close(p);
    RUN_UNTIL(world.loop, node_has_ended(&getter, 1, info));
    CHECK_EQ_U64(info->bytes_copied, 380 * TREE_GROUP);
    free(info);
    free(v.new);
    close_all();
}

TEST(base, what_a_reader_waits_for_is_copied_first)
{
    check_read_is_copied_first(false);
}

TEST(base, what_a_short_read_waits_for_is_copied_first)
{
    check_read_is_copied_first(true);
}

/* ---- sources that misbehave ---------------------------------------------*/

enum lie {
    LIE_SIZE,
    LIE_END,
    LIE_PART,
    CUT_PART,
    RESET_PART,
    TOO_MUCH,
    SILENCE,
    LIES
};

static struct liar {
    enum lie lie;
    struct blob *blob; /* whose tree it has */
    struct buf request;
} liar;

static void write_answer(const struct tree_request *r, struct buf *b)
{
    uint64_t size = blob_size(liar.blob, NULL), last = tree_groups(size) - 1;
    struct tree_view tree = {.root = *blob_hash(liar.blob),
                             .size = size,
                             .outboard = blob_outboard(liar.blob)};

    if (r->kind == TREE_REQUEST_END) {
        CHECK_OK(buf_add_u64le(b, liar.lie == LIE_SIZE ? size << 20 : size));
        CHECK_OK(
            tree_end_read(&tree, blob_data(liar.blob) + last * TREE_GROUP, b));
        b->ptr[100] ^= liar.lie == LIE_END;
        return;
    }
    for (size_t i = 0; i < r->len; i++)
        CHECK_OK(tree_part_read(&tree, &r->parts[i], b));
    b->ptr[b->len / 2] ^= liar.lie == LIE_PART;
    if (liar.lie == CUT_PART)
        b->len /= 2;
    while (liar.lie == TOO_MUCH && b->len < 3 * TREE_ANSWER_MAX)
        CHECK_OK(buf_add(b, blob_data(liar.blob), SIZE));
}

static void lie_on_data(struct stream *s, const uint8_t *bytes, size_t len,
                        bool fin, void *arg)
{
    struct tree_request r;
    struct buf b;

    stream_consume(s, len);
    if (len > 0)
        CHECK_OK(buf_add(&liar.request, bytes, len));
    if (!fin || liar.lie == SILENCE)
        return;
    CHECK_OK(tree_request_read(liar.request.ptr, liar.request.len, &r));
    buf_clear(&liar.request);
    if (r.groups_len > 0) {
        stream_reset(s, 1);
        return;
    }
    buf_init(&b, SIZE_MAX);
    write_answer(&r, &b);
    for (size_t at = 0; at < b.len; at += STREAM_COPY_MAX)
        CHECK_OK(stream_send_copy(
            s, b.ptr + at,
            b.len - at < STREAM_COPY_MAX ? b.len - at : STREAM_COPY_MAX));
    buf_clear(&b);
    if (liar.lie == RESET_PART && r.kind == TREE_REQUEST_PARTS)
        stream_reset(s, 3);
    else
        stream_finish(s);
}

static const struct stream_ops lie_ops = {.data = lie_on_data};

static void lie_on_stream(struct conn *c, struct stream *s, void *arg)
{
    stream_set_ops(s, &lie_ops, NULL);
}

static const struct conn_ops lie_conn_ops = {.stream = lie_on_stream};

static void lie_accept(struct conn *c, void *arg)
{
    conn_set_ops(c, &lie_conn_ops, NULL);
}

static void check_liar(enum lie lie)
{
    struct node evil = {.trees = {.alpn = TREES_ALPN, .accept = lie_accept}};
    struct node *from[] = {&evil, &server};
    bool is_lie = lie <= LIE_PART;
    struct transfer_info *info;
    struct versions v;

    open_all();
    node_open_as(&evil, &world, 3, NULL);
    v = make_versions(SIZE, SIZE);
    (void)node_add(&evil, v.new, SIZE);
    liar = (struct liar){.lie = lie, .blob = node_get(&evil, &v.new_hash)};
    buf_init(&liar.request, TREE_REQUEST_MAX);
    /* The honest source must respond within this time too. */
    if (lie == SILENCE)
        node_set_timeouts(&getter, 0, 3000);
    info = fetch(&v, from, 2);
    CHECK_EQ_U64(info->bytes_copied, 380 * TREE_GROUP);
    CHECK_EQ_U64(info->sources[0].err == ERR_MISMATCH, is_lie);
    free(info);
    free(v.new);
    buf_clear(&liar.request);
    blob_unref(liar.blob);
    node_close(&evil);
    close_all();
}

TEST(base, a_liar_is_named_and_another_source_goes_on)
{
    for (int lie = 0; lie < LIES; lie++)
        check_liar((enum lie)lie);
}
