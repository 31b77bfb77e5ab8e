/* links: firn_fleet_nbd */
/* What an NBD client sends. The first byte of the input is the size of the pieces in which the
 * rest arrives. The messages do not depend on that size, the parser never needs more than
 * NBD_MESSAGE_MAX bytes, and an accepted request stays inside the export. */
#include "fuzz.h"
#include "server/fleet/nbd/wire.h"

#define EXPORT_SIZE (UINT64_C(1) << 32)

static void note_option(struct nbd_parser *p, const struct nbd_option *o,
                        struct buf *log)
{
    struct disk_address a;

    REQUIRE_OK(
        buf_printf(log, "%u %u %d ", o->type, o->error, o->wants_allocation));
    REQUIRE_OK(buf_add(log, o->name.ptr, o->name.len));
    if (o->error != 0 || !nbd_parse_export(o->name, &a))
        return;
    if (*a.name == '\0')
        REQUIRE(a.has_hash && *a.version == '\0');
    else
        REQUIRE(image_name_is_valid(a.name) && image_name_is_valid(a.version));
    if (o->type == NBD_OPT_GO || o->type == NBD_OPT_EXPORT_NAME)
        p->phase = NBD_PHASE_REQUESTS;
}

static void note_request(const struct nbd_request *r, struct buf *log)
{
    const uint64_t fields[] = {r->flags, r->type, r->cookie, r->offset, r->len};

    REQUIRE_OK(buf_add(log, fields, sizeof fields));
    if (nbd_check_request(r, EXPORT_SIZE, true) != NBD_OK)
        return;
    REQUIRE(r->len > 0 && r->offset < EXPORT_SIZE &&
            r->offset + r->len <= EXPORT_SIZE);
    REQUIRE((r->type == NBD_CMD_READ && r->len <= NBD_READ_MAX) ||
            r->type == NBD_CMD_CACHE || r->type == NBD_CMD_BLOCK_STATUS);
}

static enum err parse_all(struct slice in, size_t piece, struct buf *log)
{
    struct nbd_parser p = {0};
    size_t used = 0, arrived = 0;
    enum err e = ERR_AGAIN;

    while (e == ERR_AGAIN && arrived < in.len) {
        union nbd_message m;
        struct cursor c;

        arrived += piece < in.len - arrived ? piece : in.len - arrived;
        cursor_init(&c, in.ptr + used, arrived - used);
        while ((e = nbd_parse(&p, &c, &m)) == ERR_OK) {
            if (p.phase == NBD_PHASE_REQUESTS)
                note_request(&m.request, log);
            else
                note_option(&p, &m.option, log);
        }
        REQUIRE(e == ERR_PROTO ||
                (e == ERR_AGAIN && cursor_left(&c) < NBD_MESSAGE_MAX));
        used = arrived - cursor_left(&c);
    }
    return e;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf at_once, in_pieces;
    struct slice in;

    if (len == 0)
        return 0;
    in = fuzz_after((struct slice){data, len}, 1);
    buf_init(&at_once, SIZE_MAX);
    buf_init(&in_pieces, SIZE_MAX);
    REQUIRE(parse_all(in, SIZE_MAX, &at_once) ==
            parse_all(in, data[0] + 1u, &in_pieces));
    REQUIRE(fuzz_equal(fuzz_bytes(&at_once), fuzz_bytes(&in_pieces)));
    buf_clear(&at_once);
    buf_clear(&in_pieces);
    return 0;
}
