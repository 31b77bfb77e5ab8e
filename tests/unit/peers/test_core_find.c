/* Queries by name: the core exchanges them only with members. */
#include "core_rig.h"
#include "crypto/cluster.h"

static void greet(struct rig *r, size_t i, uint64_t conn)
{
    struct buf b = rig_buf();
    struct node_hello h = {.version = NODE_VERSION,
                           .capabilities = NODE_CAPS,
                           .session = 1000 + i,
                           .name = {"peer", 4},
                           .agent = {"firn/9", 6}};

    rig_seen(r, i);
    rig_up(r, i, conn, true, true);
    CHECK_OK(node_write_hello(&b, &h));
    rig_frame(r, conn, &b);
}

static void prove(struct rig *r, size_t i, uint64_t conn, const char *secret)
{
    struct buf b = rig_buf();
    struct hash key, proof;

    cluster_key(secret, "member", "", &key);
    cluster_proof(&key, &r->peer[i].id, &r->self.id, &proof);
    CHECK_OK(node_write_member(&b, &proof));
    rig_frame(r, conn, &b);
}

static const struct slice disk = {(const uint8_t *)"disk.img", 8};

/* Connection 1 is a member, 2 is a non-member. */
static void start(struct rig *r)
{
    rig_init(r);
    cluster_key("ours", "member", "", &r->cfg.cluster);
    rig_start(r);
    greet(r, HIGHER, 1);
    greet(r, LOWER, 2);
    prove(r, HIGHER, 1, "ours");
    prove(r, LOWER, 2, "theirs");
}

/* The caller clears `b`, from which an action borrows the name. */
static void ask(struct rig *r, uint64_t conn, struct buf *b)
{
    struct core_event e = {.kind = CORE_FRAME, .conn = conn};
    size_t used;

    *b = rig_buf();
    CHECK_OK(node_write_find(b, 31, &disk));
    CHECK_OK(node_frame_read(b->ptr, b->len, &e.frame, &used));
    rig_step(r, e);
}

TEST(core_find, only_members_receive_the_query)
{
    struct node_frame f;
    struct slice name;
    uint64_t request;
    struct rig r;

    start(&r);
    rig_step(&r, (struct core_event){
                     .kind = CORE_FIND, .request = 7, .file_name = disk});
    CHECK(rig_sends(&r, 1, NODE_MSG_FIND, &f));
    CHECK_OK(node_read_find(&f, &request, &name));
    CHECK_EQ_U64(request, 7);
    CHECK_MEM(name.ptr, name.len, "disk.img", 8);
    CHECK(!rig_sends(&r, 2, NODE_MSG_FIND, &f));
    rig_clear(&r);
}

TEST(core_find, the_query_of_a_member_is_passed_to_the_handler)
{
    const struct core_action *a;
    struct buf b;
    struct rig r;

    start(&r);
    ask(&r, 1, &b);
    a = rig_about(&r, HIGHER, CORE_DO_FIND);
    CHECK(a != NULL && a->conn == 1 && a->request == 31);
    CHECK_MEM(a->file_name.ptr, a->file_name.len, "disk.img", 8);
    buf_clear(&b);
    rig_clear(&r);
}

TEST(core_find, a_non_member_gets_an_empty_response)
{
    struct node_match matches[NODE_MATCHES_MAX];
    struct node_frame f;
    uint64_t request;
    struct buf b;
    struct rig r;
    size_t len;

    start(&r);
    ask(&r, 2, &b);
    buf_clear(&b);
    CHECK_EQ_U64(rig_count(&r, CORE_DO_FIND), 0);
    CHECK(rig_sends(&r, 2, NODE_MSG_FOUND, &f));
    CHECK_OK(node_read_found(&f, &request, matches, &len));
    CHECK(request == 31 && len == 0);
    rig_clear(&r);
}
