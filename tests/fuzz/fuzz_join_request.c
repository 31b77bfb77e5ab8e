/* links: firn_peers */
/* The request with which anybody can ask to join. Only the holder of a valid invitation
 * becomes a member and receives the secret.
 *
 * Input: the size of a piece (0: all), then the request. */
#include "mock_quic.inc.h"
#include "peers/membership/join.h"

#define SECRET "the secret of the cluster"

/* The first byte of the seed of an invitation. */
enum { SINGLE_USE = 1, REUSABLE, EXPIRED, INVITATIONS_END };

static struct join_cluster cluster = {.name = "fuzz", .secret = SECRET};
static struct node_id invitations[INVITATIONS_END];
static bool was_added;

static const struct join_cluster *get_cluster(void *arg)
{
    return &cluster;
}

static bool may_join(const struct node_id *id, uint64_t made_ms, void *arg)
{
    return true;
}

static void on_added(const struct node_id *id, void *arg)
{
    REQUIRE(!was_added && node_id_equal(id, &fuzz_key(FUZZ_PEER)->id));
    was_added = true;
}

static void found_cluster(void)
{
    const struct key *self = fuzz_key(FUZZ_SELF);
    struct hash id;

    join_cluster_id(SECRET, &id);
    REQUIRE_OK(members_new(&id, &self->id, &cluster.members));
    REQUIRE_OK(members_add(cluster.members, self, &self->id, NULL, "self", 1));
    for (int i = SINGLE_USE; i < INVITATIONS_END; i++) {
        struct key key;

        join_code_key(&(struct join_code){.seed = {(uint8_t)i}}, &key);
        invitations[i] = key.id;
        REQUIRE_OK(members_invite(cluster.members, self, &key.id,
                                  i == EXPIRED ? 2 : clock_wall_ms() * 2,
                                  i == REUSABLE, 1));
    }
}

/* Does the request begin with a valid invitation and its signature of both nodes? */
static bool has_proof(struct slice request)
{
    static const char domain[] = "firn join 1";
    uint8_t text[sizeof domain + 2 * NODE_ID_LEN];

    memcpy(text, domain, sizeof domain);
    memcpy(text + sizeof domain, fuzz_key(FUZZ_PEER)->id.b, NODE_ID_LEN);
    memcpy(text + sizeof domain + NODE_ID_LEN, fuzz_key(FUZZ_SELF)->id.b,
           NODE_ID_LEN);
    for (int i = SINGLE_USE; i < EXPIRED; i++)
        if (request.len >= NODE_ID_LEN + KEY_SIG_LEN &&
            memcmp(request.ptr, invitations[i].b, NODE_ID_LEN) == 0)
            return key_verify(&invitations[i], text, sizeof text,
                              request.ptr + NODE_ID_LEN) == ERR_OK;
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct join_config cfg = {.loop = fuzz_loop(),
                                    .key = fuzz_key(FUZZ_SELF),
                                    .cluster = get_cluster,
                                    .may_join = may_join,
                                    .added = on_added};
    struct mock_stream *s;
    struct slice request;
    struct join *j;

    if (len == 0)
        return 0;
    request = (struct slice){data + 1, len - 1};
    if (cluster.members == NULL)
        found_cluster();
    was_added = false;
    REQUIRE_OK(join_new(&cfg, &j));
    s = mock_connect(join_protocol(j), false);
    REQUIRE(s != NULL);
    mock_deliver(s, request, data[0], true);

    REQUIRE(s->is_finished != s->is_reset);
    REQUIRE(!was_added || has_proof(request));
    REQUIRE(was_added == members_has(cluster.members, &s->conn->peer));
    REQUIRE(was_added == (s->sent.len > 0 && memmem(s->sent.ptr, s->sent.len,
                                                    SECRET, strlen(SECRET))));
    mock_quic_close();
    mock_quic_reset();
    join_free(j);
    loop_run_once(fuzz_loop(), 0);
    if (was_added) {
        members_free(cluster.members);
        cluster.members = NULL;
    }
    return 0;
}
