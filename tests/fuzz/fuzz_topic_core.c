/* links: firn_gossip */
#include <stdlib.h>
#include <string.h>

#include "crypto/key.h"
#include "gossip/gossip_conn.h"
#include "gossip/topic_core.h"

#define PEERS 16

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static struct node_id peers[PEERS];
static struct topic_self self;
static struct topic_acts acts;

static void begin(struct topic_core *c)
{
    struct topic_event online = {.kind = TOPIC_ONLINE};

    if (acts.bytes.cap == 0) {
        if (topic_acts_init(&acts) != ERR_OK)
            abort();
        for (uint8_t i = 0; i < PEERS; i++) {
            struct key key;

            key_from_seed((uint8_t[KEY_SEED_LEN]){i}, &key);
            peers[i] = key.id;
        }
        self.id.b[0] = 1; /* nobody's */
    }
    topic_core_init(c, &self, 1);
    topic_core_step(c, 1, &online, &acts);
}

static void take(struct topic_core *c, uint64_t now_ms, uint8_t how,
                 const struct slice *frame)
{
    struct topic_msg m;
    struct topic_event e = {
        .kind = TOPIC_MESSAGE, .peer = &peers[how % PEERS], .msg = &m};

    if (topic_msg_read(frame->ptr, frame->len, &m) != ERR_OK)
        return;
    if (m.kind == MSG_GOSSIP)
        e.worth = plumtree_weigh(&c->tree, &m);
    topic_core_step(c, now_ms, &e, &acts);
}

/* Whatever peers say, and whatever becomes of them, the invariants hold. A byte
 * says who speaks and how much later, then there is a frame, or half of one: a
 * lost connection. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct slice in = {bytes, len}, frame;
    struct topic_event tick = {.kind = TOPIC_TICK};
    struct framing_reader r;
    struct topic_core *c = malloc(sizeof *c);
    uint64_t now_ms = 1;

    if (c == NULL)
        return 0;
    begin(c);
    framing_reader_init(&r, GOSSIP_FRAMES);
    while (in.len > 0) {
        uint8_t how = *in.ptr++;
        struct topic_event lost = {.kind = TOPIC_LOST,
                                   .peer = &peers[how % PEERS],
                                   .is_orderly = how & 16};

        in.len--;
        now_ms += (uint64_t)1 << (how >> 4);
        if (framing_reader_next(&r, &in, &frame) == ERR_OK)
            take(c, now_ms, how, &frame);
        else
            topic_core_step(c, now_ms, &lost, &acts);
        topic_core_step(c, now_ms, &tick, &acts);
        topic_core_check(c);
    }
    framing_reader_clear(&r);
    topic_core_clear(c);
    free(c);
    return 0;
}
