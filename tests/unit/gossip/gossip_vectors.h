/* tests/vectors/gossip, and its fields as ours. */
#pragma once

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/gossip_conn.h"
#include "gossip/gossip_wire.h"
#include "test.h"

#define TOPIC_LEN 32

static inline json_t *gossip_load(const char *file)
{
    char path[512];
    json_t *v;

    snprintf(path, sizeof path, FIRN_VECTORS "/gossip/%s", file);
    v = json_load_file(path, 0, NULL);
    CHECK(v != NULL);
    return v;
}

static inline const char *gossip_text(const json_t *o, const char *name)
{
    const char *text = json_string_value(json_object_get(o, name));

    CHECK(text != NULL);
    return text;
}

static inline void gossip_bytes32(const char *hex, void *out)
{
    size_t len;
    uint8_t *bytes = test_unhex(hex, &len);

    CHECK_EQ_U64(len, 32);
    memcpy(out, bytes, 32);
    free(bytes);
}

/* The message in a whole frame of `/iroh-gossip/0`; borrows from it. */
static inline void gossip_open(const uint8_t *frame, size_t len,
                               struct topic_msg *out)
{
    struct slice in = {frame, len}, payload;
    struct framing_reader r;

    framing_reader_init(&r, GOSSIP_FRAMES);
    CHECK_OK(framing_reader_next(&r, &in, &payload));
    CHECK_EQ_U64(in.len, 0);
    CHECK(payload.len > TOPIC_LEN);
    CHECK_OK(
        topic_msg_read(payload.ptr + TOPIC_LEN, payload.len - TOPIC_LEN, out));
    framing_reader_clear(&r);
}
