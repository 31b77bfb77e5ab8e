#include "server/fleet/nbd/wire.h"

#include <string.h>

#include "base/byte_order.h"

#define MAGIC_SERVER UINT64_C(0x4e42444d41474943) /* "NBDMAGIC" */
#define MAGIC_OPTION UINT64_C(0x49484156454f5054) /* "IHAVEOPT" */
#define MAGIC_OPTION_REPLY UINT64_C(0x3e889045565a9)
#define MAGIC_REQUEST 0x25609513u
#define MAGIC_SIMPLE 0x67446698u
#define MAGIC_CHUNK 0x668e33efu

#define OPTION_HEADER 16

enum { FIXED_NEWSTYLE = 1, NO_ZEROES = 2 };
enum { REP_SERVER = 2, REP_INFO = 3, REP_META_CONTEXT = 4 };
enum { INFO_EXPORT = 0, INFO_BLOCK_SIZE = 3 };
enum { HAS_FLAGS = 1, READ_ONLY = 2, CAN_MULTI_CONN = 256, SEND_CACHE = 1024 };
enum {
    CHUNK_DATA = 1,
    CHUNK_HOLE = 2,
    CHUNK_BLOCK_STATUS = 5,
    CHUNK_ERROR = 0x8001
};
enum { STATE_HOLE = 1, STATE_ZERO = 2 };

#define EXPORT_FLAGS (HAS_FLAGS | READ_ONLY | CAN_MULTI_CONN | SEND_CACHE)
#define PREFERRED_BLOCK 4096
#define ALLOCATION "base:allocation"
#define ALLOCATION_ID 1

/* ---- parsing ------------------------------------------------------------*/

/* Returns 0 if the cursor fails. */
static uint64_t get_number(struct cursor *c, size_t bytes)
{
    struct slice s = {0};

    return cursor_slice(c, bytes, &s) ? get_be(s.ptr, s.len) : 0;
}

static struct slice get_string(struct cursor *c)
{
    struct slice s = {0};

    (void)cursor_slice(c, (size_t)get_number(c, 4), &s);
    return s;
}

/* Only a listing may name a whole namespace, or ask for everything with no query. */
static void parse_queries(struct cursor *c, struct nbd_option *o)
{
    bool is_list = o->type == NBD_OPT_LIST_META_CONTEXT;
    uint64_t count = get_number(c, 4);

    o->wants_allocation = is_list && count == 0;
    for (; count > 0 && !c->failed; count--) {
        struct slice query = get_string(c);

        if (slice_equal(query, slice_of_string(ALLOCATION)) ||
            (is_list && slice_equal(query, slice_of_string("base:"))))
            o->wants_allocation = true;
    }
}

static void parse_option_data(struct slice data, struct nbd_option *o)
{
    struct cursor c;

    cursor_init(&c, data.ptr, data.len);
    switch (o->type) {
    case NBD_OPT_EXPORT_NAME:
        o->name = data;
        return;
    case NBD_OPT_ABORT:
        return;
    case NBD_OPT_LIST:
    case NBD_OPT_STRUCTURED_REPLY:
        break;
    case NBD_OPT_INFO:
    case NBD_OPT_GO:
        o->name = get_string(&c);
        /* The reply is the same whichever information the client requests. */
        (void)cursor_slice(&c, 2 * (size_t)get_number(&c, 2), &data);
        break;
    case NBD_OPT_LIST_META_CONTEXT:
    case NBD_OPT_SET_META_CONTEXT:
        o->name = get_string(&c);
        parse_queries(&c, o);
        break;
    default:
        o->error = NBD_REP_ERR_UNSUP;
        return;
    }
    if (c.failed || cursor_left(&c) > 0)
        o->error = NBD_REP_ERR_INVALID;
}

static enum err parse_option(struct cursor *c, struct nbd_option *o,
                             uint32_t *discard)
{
    uint64_t magic = get_number(c, 8);
    uint32_t type = (uint32_t)get_number(c, 4);
    uint32_t len = (uint32_t)get_number(c, 4);
    struct slice data;

    if (c->failed)
        return ERR_AGAIN;
    if (magic != MAGIC_OPTION)
        return ERR_PROTO;
    *o = (struct nbd_option){.type = type};
    if (len > NBD_MESSAGE_MAX - OPTION_HEADER) {
        o->error = NBD_REP_ERR_TOO_BIG;
        *discard = len;
        return ERR_OK;
    }
    if (!cursor_slice(c, len, &data))
        return ERR_AGAIN;
    parse_option_data(data, o);
    return ERR_OK;
}

static enum err parse_request(struct cursor *c, struct nbd_request *r,
                              uint32_t *discard)
{
    uint64_t magic = get_number(c, 4);

    r->flags = (uint16_t)get_number(c, 2);
    r->type = (uint16_t)get_number(c, 2);
    r->cookie = get_number(c, 8);
    r->offset = get_number(c, 8);
    r->len = (uint32_t)get_number(c, 4);
    if (c->failed)
        return ERR_AGAIN;
    if (magic != MAGIC_REQUEST)
        return ERR_PROTO;
    if (r->type == NBD_CMD_WRITE)
        *discard = r->len;
    return ERR_OK;
}

static enum err parse_client_flags(struct nbd_parser *p, struct cursor *in)
{
    uint64_t flags;

    if (cursor_left(in) < 4)
        return ERR_AGAIN;
    flags = get_number(in, 4);
    if ((flags & ~(uint64_t)(FIXED_NEWSTYLE | NO_ZEROES)) != 0)
        return ERR_PROTO;
    p->wants_padding = (flags & NO_ZEROES) == 0;
    p->phase = NBD_PHASE_OPTIONS;
    return ERR_OK;
}

enum err nbd_parse(struct nbd_parser *p, struct cursor *in,
                   union nbd_message *out)
{
    enum err e = ERR_OK;
    size_t len;

    if (p->phase == NBD_PHASE_GREETING)
        e = parse_client_flags(p, in);
    if (e == ERR_OK && p->discard == 0) {
        struct cursor c = *in;

        e = p->phase == NBD_PHASE_OPTIONS
                ? parse_option(&c, &p->pending.option, &p->discard)
                : parse_request(&c, &p->pending.request, &p->discard);
        if (e == ERR_OK)
            *in = c;
    }
    if (e != ERR_OK)
        return e;
    len = cursor_left(in) < p->discard ? cursor_left(in) : p->discard;
    (void)cursor_slice(in, len, &(struct slice){0});
    p->discard -= (uint32_t)len;
    if (p->discard > 0)
        return ERR_AGAIN;
    *out = p->pending;
    return ERR_OK;
}

bool nbd_parse_export(struct slice name, struct disk_address *out)
{
    char text[2 * IMAGE_NAME_SIZE + HASH_TEXT_SIZE], *hash;
    struct disk_address a = {0};

    if (name.len == 0 || name.len >= sizeof text ||
        memchr(name.ptr, '\0', name.len) != NULL)
        return false;
    memcpy(text, name.ptr, name.len);
    text[name.len] = '\0';
    a.has_hash = hash_parse(text, &a.hash) == ERR_OK;
    if (!a.has_hash) {
        hash = strchr(text, '@');
        a.has_hash = hash != NULL;
        if (hash != NULL)
            *hash++ = '\0';
        if ((hash != NULL && hash_parse(hash, &a.hash) != ERR_OK) ||
            !image_name_split(text, a.name, a.version) ||
            !image_name_is_valid(a.name) || !image_name_is_valid(a.version))
            return false;
    }
    *out = a;
    return true;
}

enum nbd_error nbd_check_request(const struct nbd_request *r, uint64_t size,
                                 bool has_allocation)
{
    bool is_valid =
        r->len > 0 && r->offset <= size && r->len <= size - r->offset;

    switch (r->type) {
    case NBD_CMD_READ:
        is_valid = is_valid && r->flags == 0 && r->len <= NBD_READ_MAX;
        break;
    case NBD_CMD_CACHE:
        is_valid = is_valid && r->flags == 0;
        break;
    case NBD_CMD_BLOCK_STATUS:
        is_valid = is_valid && has_allocation &&
                   (r->flags & ~NBD_CMD_FLAG_REQ_ONE) == 0;
        break;
    case NBD_CMD_WRITE:
    case NBD_CMD_TRIM:
    case NBD_CMD_WRITE_ZEROES:
        return NBD_EPERM;
    default:
        return NBD_EINVAL;
    }
    return is_valid ? NBD_OK : NBD_EINVAL;
}

/* ---- formatting ---------------------------------------------------------*/

/* The numbers at the start of a message. */
struct nbd_fields {
    uint8_t bytes[40];
    size_t len;
};

static void add_number(struct nbd_fields *f, size_t bytes, uint64_t value)
{
    while (bytes-- > 0)
        f->bytes[f->len++] = (uint8_t)(value >> 8 * bytes);
}

static enum err put(struct buf *out, const struct nbd_fields *f,
                    const char *text)
{
    enum err e = buf_add(out, f->bytes, f->len);

    return e == ERR_OK ? buf_add(out, text, strlen(text)) : e;
}

enum err nbd_put_greeting(struct buf *out)
{
    struct nbd_fields f = {0};

    add_number(&f, 8, MAGIC_SERVER);
    add_number(&f, 8, MAGIC_OPTION);
    add_number(&f, 2, FIXED_NEWSTYLE | NO_ZEROES);
    return put(out, &f, "");
}

static struct nbd_fields option_header(uint32_t option, uint32_t reply,
                                       size_t len)
{
    struct nbd_fields f = {0};

    add_number(&f, 8, MAGIC_OPTION_REPLY);
    add_number(&f, 4, option);
    add_number(&f, 4, reply);
    add_number(&f, 4, len);
    return f;
}

enum err nbd_put_option_reply(struct buf *out, uint32_t option, uint32_t reply,
                              const char *text)
{
    struct nbd_fields f = option_header(option, reply, strlen(text));

    return put(out, &f, text);
}

enum err nbd_put_list_item(struct buf *out, const char *name)
{
    struct nbd_fields f =
        option_header(NBD_OPT_LIST, REP_SERVER, 4 + strlen(name));

    add_number(&f, 4, strlen(name));
    return put(out, &f, name);
}

enum err nbd_put_allocation_context(struct buf *out, uint32_t option)
{
    struct nbd_fields f =
        option_header(option, REP_META_CONTEXT, 4 + strlen(ALLOCATION));

    add_number(&f, 4, option == NBD_OPT_SET_META_CONTEXT ? ALLOCATION_ID : 0);
    return put(out, &f, ALLOCATION);
}

static enum err put_old_export(struct buf *out, bool has_padding, uint64_t size)
{
    static const uint8_t padding[124];
    struct nbd_fields f = {0};
    enum err e;

    add_number(&f, 8, size);
    add_number(&f, 2, EXPORT_FLAGS);
    e = put(out, &f, "");
    return e == ERR_OK && has_padding ? buf_add(out, padding, sizeof padding)
                                      : e;
}

enum err nbd_put_export(struct buf *out, const struct nbd_parser *p,
                        uint32_t option, uint64_t size)
{
    struct nbd_fields export = option_header(option, REP_INFO, 12);
    struct nbd_fields blocks = option_header(option, REP_INFO, 14);
    enum err e;

    if (option == NBD_OPT_EXPORT_NAME)
        return put_old_export(out, p->wants_padding, size);
    add_number(&export, 2, INFO_EXPORT);
    add_number(&export, 8, size);
    add_number(&export, 2, EXPORT_FLAGS);
    add_number(&blocks, 2, INFO_BLOCK_SIZE);
    add_number(&blocks, 4, 1);
    add_number(&blocks, 4, PREFERRED_BLOCK);
    add_number(&blocks, 4, NBD_READ_MAX);
    e = put(out, &export, "");
    if (e == ERR_OK)
        e = put(out, &blocks, "");
    return e == ERR_OK ? nbd_put_option_reply(out, option, NBD_REP_ACK, "") : e;
}

enum err nbd_put_simple(struct buf *out, uint64_t cookie, enum nbd_error error)
{
    struct nbd_fields f = {0};

    add_number(&f, 4, MAGIC_SIMPLE);
    add_number(&f, 4, error);
    add_number(&f, 8, cookie);
    return put(out, &f, "");
}

static struct nbd_fields chunk_header(uint64_t cookie, unsigned type,
                                      size_t len, bool is_last)
{
    struct nbd_fields f = {0};

    add_number(&f, 4, MAGIC_CHUNK);
    add_number(&f, 2, is_last);
    add_number(&f, 2, type);
    add_number(&f, 8, cookie);
    add_number(&f, 4, len);
    return f;
}

enum err nbd_put_data(struct buf *out, uint64_t cookie, uint64_t offset,
                      uint32_t len, bool is_last)
{
    struct nbd_fields f = chunk_header(cookie, CHUNK_DATA, 8 + len, is_last);

    add_number(&f, 8, offset);
    return put(out, &f, "");
}

enum err nbd_put_hole(struct buf *out, uint64_t cookie, uint64_t offset,
                      uint32_t len, bool is_last)
{
    struct nbd_fields f = chunk_header(cookie, CHUNK_HOLE, 12, is_last);

    add_number(&f, 8, offset);
    add_number(&f, 4, len);
    return put(out, &f, "");
}

enum err nbd_put_error(struct buf *out, uint64_t cookie, enum nbd_error error,
                       const char *text)
{
    struct nbd_fields f =
        chunk_header(cookie, CHUNK_ERROR, 6 + strlen(text), true);

    add_number(&f, 4, error);
    add_number(&f, 2, strlen(text));
    return put(out, &f, text);
}

enum err nbd_put_extents(struct buf *out, uint64_t cookie,
                         const struct nbd_extent *at, size_t len)
{
    struct nbd_fields f =
        chunk_header(cookie, CHUNK_BLOCK_STATUS, 4 + 8 * len, true);
    enum err e;

    add_number(&f, 4, ALLOCATION_ID);
    e = put(out, &f, "");
    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        f.len = 0;
        add_number(&f, 4, at[i].len);
        add_number(&f, 4, at[i].is_zero ? STATE_HOLE | STATE_ZERO : 0);
        e = put(out, &f, "");
    }
    return e;
}
