/* links: firn_peers */
/* The response of whichever node answers at the address of an invitation. The join ends
 * exactly once, and succeeds only with a list in which both nodes are members.
 *
 * Input: the size of a piece (0: all), then the response. */
#include "base/text.h"
#include "mock_quic.inc.h"
#include "peers/membership/join.h"

/* A malicious member can sign any record, which a fuzzer cannot. */
MOCK(key_verify);
enum err __wrap_key_verify(const struct node_id *id, const void *bytes,
                           size_t len, const uint8_t sig[static KEY_SIG_LEN])
{
    return sig[0] == 0xff ? ERR_AUTH : ERR_OK;
}

static bool is_text(const char *s)
{
    return utf8_is_text(s, strlen(s));
}

static void on_done(const struct join_result *r, void *arg)
{
    const struct join_cluster *c = r->cluster;

    ++*(unsigned *)arg;
    REQUIRE((r->err == ERR_OK) == (c != NULL) && is_text(r->em.text));
    if (c == NULL)
        return;
    /* Both become lines of the file "cluster". */
    REQUIRE(is_text(c->name) && is_text(c->secret) && *c->secret != '\0');
    REQUIRE(members_has(c->members, &fuzz_key(FUZZ_SELF)->id));
    REQUIRE(members_has(c->members, &r->from->id));
    REQUIRE(r->hints->nodes_len <= JOIN_HINT_NODES &&
            r->hints->voters_len <= JOIN_HINT_VOTERS);
    members_free(c->members);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct join_config cfg = {.loop = fuzz_loop(),
                                    .key = fuzz_key(FUZZ_SELF)};
    const struct join_code code = {.founder = fuzz_key(FUZZ_PEER)->id};
    struct mock_stream *s;
    unsigned ends = 0;
    struct join *j;

    if (len == 0)
        return 0;
    REQUIRE_OK(join_new(&cfg, &j));
    join_start(j, NULL, &code, NULL, 0, "self", 1000, on_done, &ends);
    s = mock_answer_dials();
    REQUIRE(s != NULL && s->is_finished);
    mock_deliver(s, (struct slice){data + 1, len - 1}, data[0], true);
    REQUIRE(ends == 1);
    mock_quic_close();
    mock_quic_reset();
    REQUIRE(ends == 1);
    join_free(j);
    loop_run_once(fuzz_loop(), 0);
    return 0;
}
