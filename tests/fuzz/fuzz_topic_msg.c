/* links: firn_gossip */
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip_conn.h"
#include "gossip/gossip_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* What was accepted is written, read, and written the same. */
static void check(const struct topic_msg *m)
{
    struct topic_msg again;
    struct buf one, two;

    buf_init(&one, SIZE_MAX);
    buf_init(&two, SIZE_MAX);
    if (topic_msg_write(&one, m) == ERR_OK) {
        if (one.len > TOPIC_MSG_MAX ||
            topic_msg_read(one.ptr, one.len, &again) != ERR_OK ||
            again.kind != m->kind || topic_msg_write(&two, &again) != ERR_OK ||
            two.len != one.len || memcmp(one.ptr, two.ptr, one.len) != 0)
            abort();
    }
    buf_clear(&one);
    buf_clear(&two);
}

/* Reads on until no more comes or something is wrong; counts the frames. */
static enum err read_frames(struct framing_reader *r, const uint8_t *bytes,
                            size_t len, size_t *count)
{
    struct slice in = {bytes, len}, frame;
    struct topic_msg m;
    enum err e;

    while ((e = framing_reader_next(r, &in, &frame)) == ERR_OK) {
        ++*count;
        if (topic_msg_read(frame.ptr, frame.len, &m) == ERR_OK)
            check(&m);
    }
    return e;
}

/* A stream of `/iroh-gossip/1`: whole, and in two pieces. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    size_t half = len / 2, whole = 0, pieces = 0;
    struct framing_reader r;

    framing_reader_init(&r, GOSSIP_FRAMES);
    (void)!read_frames(&r, bytes, len, &whole);
    framing_reader_clear(&r);
    if (read_frames(&r, bytes, half, &pieces) == ERR_AGAIN)
        (void)!read_frames(&r, bytes + half, len - half, &pieces);
    framing_reader_clear(&r);
    if (whole != pieces)
        abort();
    return 0;
}
