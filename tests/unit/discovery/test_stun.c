/* The STUN client, in virtual time and without a socket. */
#include <string.h>

#include "base/loop.h"
#include "discovery/stun.h"
#include "discovery/stun_wire.h"
#include "test.h"

#define FIRST "198.51.100.1:3478"
#define SECOND "198.51.100.2:99"
#define PUBLIC "192.0.2.1:32853"

static struct {
    struct loop *loop;
    struct stun *stun;
    struct timer *timer; /* the client's; NULL: it is not pending */
    uint64_t now_ms, due_ms;
    unsigned requests, changes;
    struct stun_header request;
    struct addr server, public;
} rig;

void __real_timer_start(struct timer *t, uint64_t after_ms);
void __wrap_timer_start(struct timer *t, uint64_t after_ms);
uint64_t __wrap_loop_now_ms(const struct loop *l);

void __wrap_timer_start(struct timer *t, uint64_t after_ms)
{
    rig.timer = t;
    rig.due_ms = rig.now_ms + after_ms;
}

uint64_t __wrap_loop_now_ms(const struct loop *l)
{
    return rig.now_ms;
}

static enum err on_send(const struct addr *to, struct slice datagram, void *arg)
{
    CHECK_EQ_U64(datagram.len, sizeof rig.request);
    memcpy(&rig.request, datagram.ptr, datagram.len);
    rig.server = *to;
    rig.requests++;
    return ERR_OK;
}

static void on_changed(const struct addr *public, void *arg)
{
    rig.public = *public;
    rig.changes++;
}

static void await_request(void)
{
    for (unsigned before = rig.requests; rig.requests == before;) {
        __real_timer_start(rig.timer, 0);
        rig.timer = NULL;
        rig.now_ms = rig.due_ms;
        while (rig.timer == NULL)
            loop_run_once(rig.loop, 0);
    }
}

static void rig_open(void)
{
    static char first[] = "198.51.100.1", second[] = SECOND;
    static char *const servers[] = {first, second};

    memset(&rig, 0, sizeof rig);
    CHECK_OK(loop_new(&rig.loop));
    CHECK_OK(stun_new(&(struct stun_config){.loop = rig.loop,
                                            .servers = servers,
                                            .servers_len = 2,
                                            .send = on_send,
                                            .changed = on_changed},
                      &rig.stun));
    await_request();
}

static void rig_close(void)
{
    stun_free(rig.stun);
    loop_free(rig.loop);
}

struct stun_response {
    struct stun_header header;
    uint8_t software[8], mapped[12];
};

/* Reports PUBLIC, after an attribute with padding. */
static struct stun_response make_response(void)
{
    struct stun_response r = {
        rig.request,
        {0x80, 0x22, 0, 1, 'x'},
        {0, 0x20, 0, 8, 0, 1, 0xa1, 0x47, 0xe1, 0x12, 0xa6, 0x43}};

    r.header.type = htons(0x0101);
    r.header.len = htons(sizeof r - sizeof r.header);
    return r;
}

static void respond(struct stun_response r)
{
    stun_receive(rig.stun, &rig.server,
                 (struct slice){(const uint8_t *)&r, sizeof r});
}

static const char *text_of(const struct addr *a)
{
    static char text[ADDR_TEXT_SIZE];

    addr_format(a, text);
    return text;
}

static const char *last_error(void)
{
    return stun_get_status(rig.stun)->error.text;
}

TEST(stun, a_new_mapping_is_noticed_within_30_seconds)
{
    struct stun_response r;

    rig_open();
    CHECK_STR(text_of(&rig.server), FIRST);
    respond(make_response());
    CHECK_STR(text_of(&rig.public), PUBLIC);
    await_request();
    CHECK(rig.now_ms > 20000 && rig.now_ms < 30000);
    respond(make_response());
    CHECK_EQ_U64(rig.changes, 1);
    await_request();
    r = make_response();
    r.mapped[7] ^= 1;
    respond(r);
    CHECK_STR(text_of(&rig.public), "192.0.2.1:32852");
    rig_close();
}

TEST(stun, only_the_servers_first_response_to_the_request_counts)
{
    struct stun_response r;

    rig_open();
    r = make_response();
    r.header.id[0] ^= 1;
    respond(r);
    addr_set_port(&rig.server, 1);
    respond(make_response());
    CHECK_EQ_U64(rig.changes, 0);
    r = make_response();
    await_request(); /* a retransmission keeps the id */
    respond(r);
    r.mapped[7] ^= 1;
    respond(r);
    CHECK_STR(text_of(&rig.public), PUBLIC);
    rig_close();
}

TEST(stun, the_next_server_replaces_a_silent_one)
{
    rig_open();
    while (rig.requests < 4)
        await_request();
    CHECK_STR(text_of(&rig.server), SECOND);
    CHECK_STR(last_error(), "");
    respond(make_response());
    await_request();
    CHECK_STR(text_of(&rig.server), SECOND);
    rig_close();
}

TEST(stun, the_address_expires_in_a_long_outage_and_returns_after_it)
{
    rig_open();
    respond(make_response());
    while (rig.now_ms < 32000)
        await_request();
    CHECK_STR(last_error(), "the STUN server " SECOND " does not respond");
    CHECK_STR(text_of(&rig.public), PUBLIC);
    while (rig.now_ms < 3600000)
        await_request();
    CHECK_EQ_U64(addr_port(&rig.public), 0);
    CHECK(rig.requests < 800);
    respond(make_response());
    CHECK_STR(text_of(&rig.public), PUBLIC);
    CHECK_STR(last_error(), "");
    rig_close();
}

TEST(stun, bad_responses_are_reported)
{
    struct stun_response r;

    rig_open();
    r = make_response();
    r.software[3] = 200; /* longer than the datagram */
    respond(r);
    await_request();
    r = make_response();
    r.mapped[8] = 127 ^ 0x21; /* loopback */
    respond(r);
    CHECK(strstr(last_error(), "without a usable address") != NULL);
    await_request();
    r = make_response();
    r.header.type = htons(0x0111);
    respond(r);
    CHECK(strstr(last_error(), "refuses") != NULL);
    CHECK_EQ_U64(rig.changes, 0);
    rig_close();
}
