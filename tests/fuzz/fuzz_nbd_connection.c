/* links: firn_daemon */
/* An NBD connection of a real node, from the handshake to the disconnect. The output consists of
 * complete replies, each request gets exactly one, and every byte or hole that a reply reports is
 * that of the image. The connection never stalls, and leaves no pull and no use of the disk behind.
 *
 * Input: a byte of `enum nbd_condition`, the size of the pieces in which the rest arrives (0: at once),
 * and what the client sends. The node has the image a:1, with the channel a:stable. */
#include "base/minmax.h"
#include "crypto/tree.h"
#include "real_node.inc.h"
#include "server/fleet/modules.h"
#include "server/fleet/nbd/nbd_int.h"
#include "store/blob.h"
#include "transfers/pull.h"

#define INPUT_MAX 8192
/* Data of more than one piece, zeros, and data that ends inside a group. */
#define ZEROS_BEGIN (NBD_PIECE + TREE_GROUP)
#define ZEROS_END (ZEROS_BEGIN + 4 * TREE_GROUP)
#define DISK_SIZE (ZEROS_END + 1000)

#define MAGIC_OPTION_REPLY UINT64_C(0x3e889045565a9)
#define MAGIC_SIMPLE 0x67446698u
#define MAGIC_CHUNK 0x668e33efu
#define GREETING_LEN 18

const size_t fuzz_mutations = 300;

enum nbd_condition {
    READS_LATE = 1,    /* the client reads only after it has sent everything */
    HANGS_UP = 2,      /* the client does not wait for the last replies */
    IS_COLD = 4,       /* a worker must prepare each read */
    IS_REMOTE = 8,     /* the disk must be pulled */
    PULL_FAILS = 16,   /* permanently */
    PULL_RETRIES = 32, /* every other pull finds no peer */
    DISK_FAILS = 64,   /* behind the first piece */
    IS_SLOW = 128      /* pulls end only after the client has sent everything */
};

struct pull {
    struct list node; /* in `waits` */
    pull_ready_fn *ready;
    void *arg;
};

struct pending_request {
    struct nbd_request rq;
    uint64_t received; /* bytes of the disk, in chunks */
    bool is_answered;
};

static struct nbd_client {
    int fd;
    bool has_padding;
    bool is_cut_off; /* because it does not speak NBD */
    int uses;        /* of the disk */
    struct buf in;
    size_t parsed; /* bytes of `in` */
    struct pending_request requests[INPUT_MAX / 28];
    size_t requests_len, answered, pulls;
} client;

static _Atomic unsigned conditions;
static uint8_t disk[DISK_SIZE];
static struct blob *disk_blob;
static struct list waits;
static bool is_in_pull_callback;

/* ---- the layers below ---------------------------------------------------*/

static bool applies(enum nbd_condition c, const struct blob *b)
{
    return (conditions & c) != 0 && b == disk_blob;
}

MOCK(blob_is_checked);
bool __wrap_blob_is_checked(struct blob *b, uint64_t begin, uint64_t end)
{
    return !applies(IS_COLD, b) && __real_blob_is_checked(b, begin, end);
}

MOCK(blob_is_resident);
bool __wrap_blob_is_resident(const struct blob *b, uint64_t begin, uint64_t end)
{
    return !applies(IS_COLD, b) && __real_blob_is_resident(b, begin, end);
}

MOCK(blob_copy_out);
ssize_t __wrap_blob_copy_out(const struct blob *b, uint64_t at, void *out,
                             size_t max)
{
    return applies(DISK_FAILS, b) && at >= NBD_PIECE
               ? -1
               : __real_blob_copy_out(b, at, out, max);
}

MOCK(store_get);
void __wrap_store_get(struct store *s, const struct hash *h,
                      store_blob_fn *done, void *arg)
{
    bool is_hidden =
        (conditions & IS_REMOTE) != 0 && hash_equal(h, blob_hash(disk_blob));

    __real_store_get(s, is_hidden ? &(struct hash){0} : h, done, arg);
}

MOCK(pull_open);
enum err __wrap_pull_open(const struct pull_config *cfg, struct pull **out)
{
    REQUIRE(cfg->begin < cfg->end && cfg->end <= DISK_SIZE);
    *out = calloc(1, sizeof **out);
    REQUIRE(*out != NULL);
    return ERR_OK;
}

MOCK(pull_wait);
void __wrap_pull_wait(struct pull *p, uint64_t at, pull_ready_fn *ready,
                      void *arg)
{
    REQUIRE(!list_is_linked(&p->node));
    *p = (struct pull){.ready = ready, .arg = arg};
    list_push_back(&waits, &p->node);
}

MOCK(pull_blob);
struct blob *__wrap_pull_blob(const struct pull *p)
{
    return disk_blob;
}

MOCK(pull_close);
void __wrap_pull_close(struct pull *p)
{
    list_remove(&p->node);
    free(p);
}

MOCK(backoff_fail);
uint64_t __wrap_backoff_fail(struct backoff *b, uint64_t random)
{
    return is_in_pull_callback ? 0 : __real_backoff_fail(b, random);
}

MOCK(leases_open);
void __wrap_leases_open(struct leases *l, const struct disk_address *a)
{
    client.uses++;
    __real_leases_open(l, a);
}

MOCK(leases_close);
void __wrap_leases_close(struct leases *l, const struct disk_address *a)
{
    client.uses--;
    __real_leases_close(l, a);
}

MOCK(nbd_parse);
enum err __wrap_nbd_parse(struct nbd_parser *p, struct cursor *in,
                          union nbd_message *out)
{
    enum err e = __real_nbd_parse(p, in, out);

    client.is_cut_off |= e == ERR_PROTO;
    return e;
}

/* The latest wait ends first, so that replies change their order. */
static void end_pull(void)
{
    struct pull *p = LIST_ENTRY(waits.prev, struct pull, node);
    enum err e = conditions & PULL_FAILS ? ERR_NO_SPACE : ERR_OK;

    if (conditions & PULL_RETRIES && client.pulls++ % 2 == 0)
        e = ERR_UNREACHABLE;
    list_remove(&p->node);
    is_in_pull_callback = true;
    p->ready(e, &(struct errmsg){0}, p->arg);
    is_in_pull_callback = false;
}

/* Gives each request its index as the cookie, because those of the input need not be unique. */
MOCK(nbd_request_start);
enum err __wrap_nbd_request_start(struct nbd_conn *c,
                                  const struct nbd_request *rq)
{
    struct pending_request *r = &client.requests[client.requests_len];

    REQUIRE(c->requests < NBD_REQUESTS_MAX && !c->is_ending);
    r->rq = *rq;
    r->rq.cookie = client.requests_len;
    client.requests_len += rq->type != NBD_CMD_DISC;
    return __real_nbd_request_start(c, &r->rq);
}

/* ---- replies: each function returns false if its message is incomplete ---*/

static uint64_t get_number(struct cursor *c, size_t bytes)
{
    uint64_t value = 0;
    uint8_t byte;

    while (bytes-- > 0 && cursor_u8(c, &byte))
        value = value << 8 | byte;
    return value;
}

static struct pending_request *find_request(uint64_t cookie)
{
    REQUIRE(cookie < client.requests_len &&
            !client.requests[cookie].is_answered);
    return &client.requests[cookie];
}

static void end_request(struct pending_request *r, uint64_t error)
{
    REQUIRE(error != NBD_EIO || conditions & (PULL_FAILS | DISK_FAILS));
    REQUIRE(error != NBD_OK || r->rq.type == NBD_CMD_CACHE ||
            r->rq.type == NBD_CMD_BLOCK_STATUS ||
            (r->rq.type == NBD_CMD_READ && r->received == r->rq.len));
    r->is_answered = true;
    client.answered++;
}

/* `bytes` is NULL for zeros. */
static void check_range(struct pending_request *r, uint64_t offset,
                        uint64_t len, const uint8_t *bytes)
{
    REQUIRE(offset == r->rq.offset + r->received && offset <= DISK_SIZE &&
            len <= DISK_SIZE - offset);
    REQUIRE(bytes != NULL ? memcmp(bytes, disk + offset, len) == 0
                          : offset >= ZEROS_BEGIN && offset + len <= ZEROS_END);
    r->received += len;
}

static bool check_simple(struct cursor *c)
{
    uint64_t error = get_number(c, 4), cookie = get_number(c, 8);
    struct pending_request *r;
    struct slice data;

    if (c->failed)
        return false;
    r = find_request(cookie);
    if (error == NBD_OK && r->rq.type == NBD_CMD_READ) {
        if (!cursor_slice(c, r->rq.len, &data))
            return false;
        check_range(r, r->rq.offset, data.len, data.ptr);
    }
    end_request(r, error);
    return true;
}

static void check_extents(struct pending_request *r, struct cursor *c)
{
    while (cursor_left(c) > 0) {
        uint64_t at = r->rq.offset + r->received, len = get_number(c, 4);

        check_range(r, at, len, get_number(c, 4) != 0 ? NULL : disk + at);
        REQUIRE(len > 0 && r->received <= r->rq.len);
    }
}

static bool check_chunk(struct cursor *c)
{
    uint64_t is_last = get_number(c, 2), type = get_number(c, 2);
    uint64_t cookie = get_number(c, 8), first;
    struct pending_request *r;
    struct cursor payload;
    struct slice bytes;

    if (!cursor_slice(c, get_number(c, 4), &bytes))
        return false;
    r = find_request(cookie);
    cursor_init(&payload, bytes.ptr, bytes.len);
    first = get_number(&payload, type == 1 || type == 2 ? 8 : 4);
    if (type == 1) /* data */
        check_range(r, first, cursor_left(&payload), payload.ptr);
    else if (type == 2) /* a hole */
        check_range(r, first, get_number(&payload, 4), NULL);
    else if (type == 5)
        check_extents(r, &payload);
    else
        REQUIRE(type == 0x8001 && first != NBD_OK && is_last);
    REQUIRE(!payload.failed);
    if (is_last)
        end_request(r, type == 0x8001 ? first : NBD_OK);
    return true;
}

static bool check_reply(struct cursor *c)
{
    uint64_t magic = get_number(c, 4);
    struct slice unused;

    if (magic == MAGIC_SIMPLE)
        return check_simple(c);
    if (magic == MAGIC_CHUNK)
        return check_chunk(c);
    magic = magic << 32 | get_number(c, 4);
    if (c->failed)
        return false;
    REQUIRE(client.answered == 0);
    if (magic == MAGIC_OPTION_REPLY)
        return cursor_slice(c, 8, &unused) &&
               cursor_slice(c, get_number(c, 4), &unused);
    /* The reply to EXPORT_NAME has padding unless the client has declined it. */
    REQUIRE(magic == DISK_SIZE);
    return cursor_slice(c, client.has_padding ? 126 : 2, &unused);
}

/* ---- the client ---------------------------------------------------------*/

static struct nbd_conn *find_connection(void)
{
    struct list *all = &real.daemon->fleet->nbd->connections;

    return list_is_empty(all) ? NULL
                              : LIST_ENTRY(all->next, struct nbd_conn, node);
}

/* Returns whether anything has arrived. */
static bool receive_replies(void)
{
    struct buf *in = &client.in;
    struct cursor c;
    ssize_t got;

    REQUIRE_OK(buf_reserve(in, NBD_PIECE));
    got = recv(client.fd, in->ptr + in->len, NBD_PIECE, 0);
    if (got <= 0)
        return false;
    in->len += (size_t)got;
    REQUIRE(in->len >= client.parsed);
    cursor_init(&c, in->ptr + client.parsed, in->len - client.parsed);
    while (check_reply(&c))
        client.parsed = in->len - cursor_left(&c);
    if (client.parsed == in->len)
        client.parsed = in->len = 0;
    return true;
}

/* One round of the loop. Other threads finish first, so that their timing changes nothing. */
static void run_node(bool ends_pull)
{
    if (ends_pull && !list_is_empty(&waits))
        end_pull();
    loop_run_once(real.node->loop, 0);
    while (find_connection() != NULL && find_connection()->calls > 0)
        loop_run_once(real.node->loop, 1);
}

static void send_input(struct slice input, size_t piece)
{
    while (input.len > 0 && find_connection() != NULL) {
        ssize_t sent =
            send(client.fd, input.ptr, min_u64(piece, input.len), MSG_NOSIGNAL);

        input = fuzz_after(input, sent > 0 ? (size_t)sent : 0);
        if (input.len == 0 && conditions & HANGS_UP)
            loop_run_once(real.node->loop, 0);
        else
            run_node(sent < 0 || !(conditions & IS_SLOW));
        if (sent < 0 || !(conditions & READS_LATE))
            (void)receive_replies();
    }
}

static bool is_busy(const struct nbd_conn *c)
{
    int unread;

    REQUIRE(ioctl(client.fd, SIOCOUTQ, &unread) == 0);
    return c != NULL && (unread > 0 || c->is_ending || c->option != 0 ||
                         c->requests > 0 || c->out.len > 0);
}

static void await_replies(void)
{
    while (receive_replies() || is_busy(find_connection()))
        run_node(true);
    /* A simple reply cannot report an error once it has begun, so the connection ends. */
    REQUIRE((client.answered == client.requests_len && client.in.len == 0) ||
            client.is_cut_off ||
            (conditions & DISK_FAILS && find_connection() == NULL));
}

static void close_node(void)
{
    blob_unref(disk_blob);
    real_close();
}

static void on_disk_blob(enum err e, struct blob *b, void *arg)
{
    REQUIRE_OK(e);
    disk_blob = b;
}

static void open_node(void)
{
    static const uint8_t channel[] = "{\"version\":\"1\"}";
    char flag[64];
    bool is_version;

    for (size_t i = 0; i < DISK_SIZE; i++)
        disk[i] = i < ZEROS_BEGIN || i >= ZEROS_END ? i % 251 + 1 : 0;
    list_init(&waits);
    snprintf(flag, sizeof flag, "--nbd.listen=unix:%s/nbd", fuzz_dir());
    /* A node without a cluster would fetch no missing data. */
    real_start((const char *const[]){flag, "--cluster.secret=fuzz", NULL},
               true);
    REQUIRE(atexit(close_node) == 0);
    REQUIRE_OK(buf_printf(&real.request,
                          "PUT /api/v1/images/a/1 HTTP/1.0\r\n"
                          "Content-Length: %zu\r\n\r\n",
                          sizeof disk));
    real_send(fuzz_bytes(&real.request));
    for (size_t at = 0; at < sizeof disk; loop_run_once(real.node->loop, 1)) {
        ssize_t sent =
            send(real.client, disk + at, sizeof disk - at, MSG_DONTWAIT);

        at += sent > 0 ? (size_t)sent : 0;
    }
    REQUIRE(real_finish() == 201);
    REQUIRE(real_call("PUT /api/v1/images/a/stable",
                      (struct slice){channel, sizeof channel - 1}) == 201);
    store_get(real.node->store,
              &catalogue_find(real.daemon->fleet->images, "a", "1", &is_version)
                   ->hash,
              on_disk_blob, NULL);
    while (disk_blob == NULL)
        loop_run_once(real.node->loop, 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct nbd *server;
    int pair[2];

    if (real.node == NULL)
        open_node();
    if (len < 2)
        return 0;
    server = real.daemon->fleet->nbd;
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
                       pair) == 0);
    /* The node must send a piece in several steps. */
    REQUIRE(setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &(int){NBD_PIECE / 4},
                       sizeof(int)) == 0);
    conditions = data[0];
    client = (struct nbd_client){.fd = pair[0],
                                 .parsed = GREETING_LEN,
                                 .has_padding = len > 5 && !(data[5] & 2)};
    buf_init(&client.in, SIZE_MAX);
    REQUIRE_OK(nbd_conn_start(server, pair[1]));
    send_input((struct slice){data + 2, min_u64(len, INPUT_MAX) - 2},
               data[1] != 0 ? data[1] : INPUT_MAX);
    if (!(conditions & HANGS_UP))
        await_replies();
    close(client.fd);
    while (find_connection() != NULL)
        run_node(false);
    REQUIRE(server->stats.connections == 0 && server->pulls == 0 &&
            list_is_empty(&waits) && client.uses == 0);
    buf_clear(&client.in);
    conditions = 0;
    return 0;
}
