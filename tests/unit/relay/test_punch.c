/* Which addresses a peer can have pinged. The endpoint is a mock, and sends nothing. */
#include <string.h>

#include "relay/relay_direct.h"
#include "relay/relay_int.h"
#include "test.h"

#define PUBLIC "198.51.100.7:8421"
#define CALL(ci, ...) call(ci, &(ci)->peer, (const char *[]){__VA_ARGS__, NULL})

static struct {
    struct loop *loop;
    struct relay *relay;
    bool is_member;
    unsigned pings, calls;
} rig;

__typeof__(quic_ping) __wrap_quic_ping;
__typeof__(quic_call_me) __wrap_quic_call_me;

void __wrap_quic_ping(struct quic *q, const struct node_id *peer,
                      const struct addr *remote)
{
    rig.pings++;
}

void __wrap_quic_call_me(struct quic *q, const struct node_id *peer,
                         const struct addr *detour, const struct addr *own,
                         size_t len)
{
    rig.calls++;
}

static size_t list_own(struct addr *out, size_t max, void *arg)
{
    return 0;
}

static bool is_member(const struct node_id *peer, void *arg)
{
    return rig.is_member;
}

static void rig_open(void)
{
    memset(&rig, 0, sizeof rig);
    CHECK_OK(loop_new(&rig.loop));
    CHECK_OK(relay_new(&(struct relay_config){.loop = rig.loop,
                                              .own = list_own,
                                              .is_member = is_member},
                       &rig.relay));
    rig.relay->q = (struct quic *)&rig;
}

static void rig_close(void)
{
    struct circuit *ci;

    for (size_t it = 0;
         (ci = map_next(&rig.relay->circuits, &it, NULL)) != NULL;)
        circuit_free(ci);
    relay_free(rig.relay);
    loop_free(rig.loop);
}

static struct circuit *add_circuit(enum quic_detour_kind kind, bool is_granted)
{
    struct node_id peer = {{(uint8_t)(rig.relay->circuits.len + 1)}};
    struct circuit *ci;

    CHECK_OK(circuit_new(rig.relay, peer.b, kind, &peer, &ci));
    ci->state = CIRCUIT_OPEN;
    if (is_granted)
        relay_allow_direct(rig.relay, &peer);
    return ci;
}

static void call(struct circuit *ci, const struct node_id *sender,
                 const char *const *texts)
{
    struct addr addrs[DISCO_MAX_ADDRS];
    size_t len = 0;

    for (; texts[len] != NULL; len++)
        CHECK_OK(addr_parse(texts[len], &addrs[len], NULL));
    relay_called(sender, &ci->addr, addrs, len, rig.relay);
}

TEST(punch, a_non_member_is_answered_only_after_a_grant)
{
    struct circuit *ci, *tunnel;

    rig_open();
    ci = add_circuit(QUIC_BY_IROH, false);
    CALL(ci, PUBLIC);
    call(add_circuit(QUIC_BY_IROH, true), &ci->peer,
         (const char *[]){PUBLIC, NULL});
    tunnel = add_circuit(QUIC_BY_HTTPS, true);
    CALL(tunnel, PUBLIC);
    CHECK(rig.pings == 0 && rig.calls == 0);
    relay_allow_direct(rig.relay, &ci->peer);
    relay_allow_direct(rig.relay, &ci->peer);
    CHECK(rig.pings == 1 && rig.calls == 1);
    rig_close();
}

TEST(punch, a_non_member_can_name_only_four_public_addresses)
{
    struct circuit *ci;

    rig_open();
    ci = add_circuit(QUIC_BY_IROH, true);
    CALL(ci, "127.0.0.1:8421", "10.0.0.1:8421", "169.254.0.1:8421",
         "100.64.0.1:8421", "0.0.0.0:8421", "239.0.0.1:8421",
         "255.255.255.255:8421", "[::1]:8421", "[64:ff9b::a00:1]:8421",
         "[fd00::1]:8421", "[ff02::1]:8421", "198.51.100.7:53",
         "[2001:db8::7]:8421");
    CHECK_EQ_U64(rig.pings, 1);
    ci = add_circuit(QUIC_BY_IROH, true);
    CALL(ci, PUBLIC, PUBLIC, PUBLIC, PUBLIC, PUBLIC);
    CHECK_EQ_U64(rig.pings, 1 + 4);
    rig_close();
}

/* The loop does not run, so its clock stands still. */
TEST(punch, non_members_share_one_budget_of_pings)
{
    struct circuit *ci;

    rig_open();
    for (int i = 0; i < 100; i++) {
        ci = add_circuit(QUIC_BY_IROH, true);
        CALL(ci, PUBLIC);
    }
    CHECK(rig.pings >= 40 && rig.pings <= 41);
    rig.pings = 0;
    rig.is_member = true;
    ci = add_circuit(QUIC_BY_IROH, false);
    CALL(ci, PUBLIC, "10.0.0.1:443");
    CHECK_EQ_U64(rig.pings, 2);
    rig_close();
}
