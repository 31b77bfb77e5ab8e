#include "formats/openpgp.h"

#include <stdbool.h>
#include <stdint.h>

enum { TAG_SIGNATURE = 2, TAG_KEY = 6, TAG_SUBKEY = 14, TAG_MAX = 21 };
enum { REVOKES_KEY = 0x20, REVOKES_SUBKEY = 0x28 };
#define VERSION_MAX 6

struct pgp_packet {
    unsigned tag;
    struct slice all, body;
};

/* Take the next packet from `rest`. A keyring has no partial or indeterminate lengths. */
static bool take_packet(struct slice *rest, struct pgp_packet *out)
{
    const uint8_t *p = rest->ptr;
    size_t at = 1, end, len = 0;
    bool is_new;

    if (rest->len < 2 || p[0] < 0x80)
        return false;
    is_new = p[0] >= 0xc0;
    out->tag = is_new ? p[0] & 0x3fu : (p[0] >> 2) & 0xfu;
    if (is_new ? p[1] >= 224 && p[1] < 255 : (p[0] & 3) == 3)
        return false;
    if (is_new && p[1] == 255)
        at = 2;
    end = !is_new      ? 1 + ((size_t)1 << (p[0] & 3))
          : p[1] < 192 ? 2
          : p[1] < 224 ? 3
                       : 6;
    for (; at < end && at < rest->len; at++)
        len = len << 8 | p[at];
    if (at < end || out->tag > TAG_MAX)
        return false;
    if (is_new && end == 3)
        len = len - (192 << 8) + 192;
    if (len > rest->len - end)
        return false;
    out->all = (struct slice){p, end + len};
    out->body = (struct slice){p + end, len};
    *rest = (struct slice){p + end + len, rest->len - end - len};
    return true;
}

size_t openpgp_keys_len(struct slice bytes)
{
    struct slice rest = bytes;
    struct pgp_packet p;

    /* The version distinguishes a packet from UTF-8 text. */
    if (!take_packet(&rest, &p) ||
        (p.tag != TAG_KEY && p.tag != TAG_SIGNATURE) || p.body.len == 0 ||
        p.body.ptr[0] > VERSION_MAX)
        return 0;
    while (take_packet(&rest, &p))
        continue;
    return bytes.len - rest.len;
}

static enum err collect_signatures(struct slice keyring, uint8_t type,
                                   struct buf *out)
{
    struct pgp_packet p;
    enum err e = ERR_OK;

    /* Before version 4, a length precedes the type. */
    while (e == ERR_OK && take_packet(&keyring, &p))
        if (p.tag == TAG_SIGNATURE && p.body.len > 2 &&
            p.body.ptr[p.body.ptr[0] < 4 ? 2 : 1] == type)
            e = buf_add(out, p.all.ptr, p.all.len);
    return e;
}

enum err openpgp_attach_revocations(struct slice keyring, struct buf *out)
{
    struct buf of_keys, of_subkeys;
    struct pgp_packet p;
    enum err e;

    buf_init(&of_keys, out->max);
    buf_init(&of_subkeys, out->max);
    e = collect_signatures(keyring, REVOKES_KEY, &of_keys);
    if (e == ERR_OK)
        e = collect_signatures(keyring, REVOKES_SUBKEY, &of_subkeys);
    while (e == ERR_OK && take_packet(&keyring, &p)) {
        const struct buf *add = p.tag == TAG_KEY ? &of_keys : &of_subkeys;

        e = buf_add(out, p.all.ptr, p.all.len);
        if (e == ERR_OK && (p.tag == TAG_KEY || p.tag == TAG_SUBKEY))
            e = buf_add(out, add->ptr, add->len);
    }
    if (e == ERR_OK)
        e = buf_add(out, keyring.ptr, keyring.len);
    buf_clear(&of_keys);
    buf_clear(&of_subkeys);
    return e;
}
