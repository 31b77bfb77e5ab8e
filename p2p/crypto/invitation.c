#include "crypto/invitation.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "base/buf.h"
#include "base/hex.h"
#include "base/rng.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "crypto/cluster.h"

static const char code_prefix[] = "join";
static const char join_command[] = "firnclusterjoin"; /* without white space */
static const char founder_prefix[] = "founder";

enum { CODE_ADDRS = 1, CODE_HOSTS, CODE_RELAY }; /* the versions of a code */
#define FOUNDER_VERSION 1

/* ---- writing ------------------------------------------------------------*/

static bool put(struct buf *b, const void *bytes, size_t len)
{
    return buf_add(b, bytes, len) == ERR_OK;
}

static bool put_number(struct buf *b, uint64_t v)
{
    return buf_add_varint(b, v) == ERR_OK;
}

static bool put_text(struct buf *b, const char *text)
{
    return put_number(b, strlen(text)) && put(b, text, strlen(text));
}

static bool put_addr(struct buf *b, const struct addr *a)
{
    return put_number(b, addr_is_v6(a)) &&
           (addr_is_v6(a) ? put(b, &a->in6.sin6_addr, 16)
                          : put(b, &a->in.sin_addr, 4)) &&
           put_number(b, addr_port(a));
}

/* The lowest version that can hold the code. */
static unsigned version_of(const struct join_code *c)
{
    if (c->relay[0] != '\0')
        return CODE_RELAY;
    return c->hosts_len > 0 ? CODE_HOSTS : CODE_ADDRS;
}

static bool put_code(struct buf *b, const struct join_code *c)
{
    unsigned version = version_of(c);
    bool ok = put_number(b, version) && put(b, c->founder.b, NODE_ID_LEN) &&
              put(b, c->seed, JOIN_SEED_LEN) && put_number(b, c->addrs_len);

    for (size_t i = 0; i < c->addrs_len; i++)
        ok = ok && put_addr(b, &c->addrs[i]);
    if (version >= CODE_HOSTS)
        ok = ok && put_number(b, c->hosts_len);
    for (size_t i = 0; i < c->hosts_len; i++)
        ok = ok && put_text(b, c->hosts[i].name) &&
             put_number(b, c->hosts[i].port);
    if (version >= CODE_RELAY)
        ok = ok && put(b, c->inviter.b, NODE_ID_LEN) && put_text(b, c->relay);
    return ok;
}

/* Limit `b` to the bytes that fit a string of `size` bytes after the prefix. */
static bool begin_text(struct buf *b, const char *prefix, size_t size)
{
    buf_init(b, BASE32_BYTES_LEN(size - 1 - strlen(prefix)));
    /* Growing later would leave unwiped copies. */
    return buf_reserve(b, b->max) == ERR_OK;
}

static bool end_text(struct buf *b, bool ok, const char *prefix, char *out)
{
    memcpy(out, prefix, strlen(prefix) + 1);
    if (ok)
        base32_encode(BASE32_RFC4648, b->ptr, b->len, out + strlen(prefix));
    if (b->ptr != NULL)
        explicit_bzero(b->ptr, b->len);
    buf_clear(b);
    return ok;
}

/* ---- reading ------------------------------------------------------------*/

bool join_host_is_valid(const char *name, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (!isalnum((unsigned char)name[i]) && name[i] != '-' &&
            name[i] != '_' && name[i] != '.')
            return false;
    return len > 0 && len < JOIN_HOST_SIZE;
}

static bool read_addr(struct cursor *c, struct addr *out)
{
    struct addr a = {0};
    uint8_t is_v6;
    uint16_t port;

    if (!cursor_u8(c, &is_v6) || is_v6 > 1 ||
        !(is_v6 ? cursor_bytes(c, &a.in6.sin6_addr, 16)
                : cursor_bytes(c, &a.in.sin_addr, 4)) ||
        !cursor_varint_u16(c, &port))
        return false;
    a.sa.sa_family = is_v6 ? AF_INET6 : AF_INET;
    addr_set_port(&a, port);
    return addr_from_sockaddr(&a.sa, out) == ERR_OK;
}

static bool read_host(struct cursor *c, struct join_host *out)
{
    uint8_t len;

    return cursor_u8(c, &len) && len < JOIN_HOST_SIZE &&
           cursor_bytes(c, out->name, len) &&
           join_host_is_valid(out->name, len) &&
           cursor_varint_u16(c, &out->port);
}

static bool read_relay(struct cursor *c, struct join_code *out)
{
    uint8_t id[NODE_ID_LEN], len;

    if (!cursor_bytes(c, id, sizeof id) ||
        node_id_from_bytes(id, &out->inviter) != ERR_OK ||
        !cursor_u8(c, &len) || len == 0 || len >= JOIN_RELAY_SIZE ||
        !cursor_bytes(c, out->relay, len))
        return false;
    for (size_t i = 0; i < len; i++)
        if (out->relay[i] <= ' ' || out->relay[i] > '~')
            return false;
    return true;
}

static bool read_code(struct cursor *c, struct join_code *out)
{
    uint8_t id[NODE_ID_LEN], version, len;

    if (!cursor_u8(c, &version) || version < CODE_ADDRS ||
        version > CODE_RELAY || !cursor_bytes(c, id, sizeof id) ||
        node_id_from_bytes(id, &out->founder) != ERR_OK ||
        !cursor_bytes(c, out->seed, JOIN_SEED_LEN) || !cursor_u8(c, &len) ||
        len > JOIN_ADDRS)
        return false;
    for (; out->addrs_len < len; out->addrs_len++)
        if (!read_addr(c, &out->addrs[out->addrs_len]))
            return false;
    if (version == CODE_ADDRS)
        return true;
    if (!cursor_u8(c, &len) || len > JOIN_ADDRS)
        return false;
    for (; out->hosts_len < len; out->hosts_len++)
        if (!read_host(c, &out->hosts[out->hosts_len]))
            return false;
    return version == CODE_HOSTS || read_relay(c, out);
}

/* A pasted string and the bytes that it encodes. */
struct decoded {
    char text[4 * FOUNDER_SECRET_SIZE]; /* with white space and quotes */
    uint8_t bytes[FOUNDER_SECRET_SIZE];
    struct cursor c;
};

/* Returns the text after `prefix`, or NULL if the prefix is missing. Comments and the command
 * before an invitation are skipped. So are quotes, which some files of environment variables pass
 * to the program. */
static const char *find_body(const char *text, const char *prefix,
                             struct decoded *d)
{
    char *at = d->text;
    size_t len;

    if (secret_drop_comments(text, at, sizeof d->text) != ERR_OK ||
        pasted_clean(at, at, sizeof d->text) != ERR_OK)
        return NULL;
    if (strncmp(at, join_command, strlen(join_command)) == 0)
        at += strlen(join_command);
    len = strlen(at);
    if (len >= 2 && (*at == '"' || *at == '\'') && at[len - 1] == *at) {
        at[len - 1] = '\0';
        at++;
    }
    return strncasecmp(at, prefix, strlen(prefix)) == 0 ? at + strlen(prefix)
                                                        : NULL;
}

static bool decode(const char *text, const char *prefix, size_t size,
                   struct decoded *d)
{
    const char *at = find_body(text, prefix, d);

    if (at == NULL || strlen(prefix) + strlen(at) >= size ||
        base32_decode(BASE32_RFC4648, at, strlen(at), d->bytes) != ERR_OK)
        return false;
    cursor_init(&d->c, d->bytes, BASE32_BYTES_LEN(strlen(at)));
    return true;
}

/* ---- codes --------------------------------------------------------------*/

void join_code_key(const struct join_code *c, struct key *out)
{
    struct hash seed;
    char hex[2 * JOIN_SEED_LEN + 1];

    hex_format(c->seed, JOIN_SEED_LEN, hex);
    cluster_key(hex, "code", "", &seed);
    key_from_seed(seed.b, out);
    explicit_bzero(hex, sizeof hex);
    explicit_bzero(&seed, sizeof seed);
}

bool join_code_format(const struct join_code *c,
                      char out[static JOIN_CODE_SIZE])
{
    struct buf b;
    bool ok = begin_text(&b, code_prefix, JOIN_CODE_SIZE) && put_code(&b, c);

    return end_text(&b, ok, code_prefix, out);
}

enum err join_code_parse(const char *text, struct join_code *out,
                         struct errmsg *em)
{
    struct decoded d;
    bool ok, is_founder;

    *out = (struct join_code){0};
    is_founder = find_body(text, founder_prefix, &d) != NULL;
    ok = decode(text, code_prefix, JOIN_CODE_SIZE, &d) &&
         read_code(&d.c, out) && cursor_left(&d.c) == 0;
    explicit_bzero(&d, sizeof d);
    if (ok)
        return ERR_OK;
    if (is_founder)
        err_set(em, "This is a founder secret, not an invitation. It belongs "
                    "in cluster.founder or cluster.founder_file of one node.");
    else
        err_set(em,
                "This is not a complete invitation. Copy the entire code that "
                "`firn cluster invite` prints.");
    return ERR_PARSE;
}

/* ---- founder secrets ----------------------------------------------------*/

static struct node_id founder_id(const struct founder_secret *f)
{
    struct node_id id;
    struct key key;

    key_from_seed(f->key_seed, &key);
    id = key.id;
    key_wipe(&key);
    return id;
}

enum { HAS_EPHEMERAL = 1, HAS_CONSUMER = 2, CONSUMER_REPLACES = 4 };

void founder_secret_generate(struct founder_secret *f)
{
    rng_bytes(f->key_seed, sizeof f->key_seed);
    rng_bytes(f->code.seed, sizeof f->code.seed);
    rng_bytes(f->ephemeral_seed, sizeof f->ephemeral_seed);
    rng_bytes(f->consumer_seed, sizeof f->consumer_seed);
    f->code.founder = founder_id(f);
}

void founder_secret_ephemeral_code(const struct founder_secret *f,
                                   struct join_code *out)
{
    *out = f->code;
    memcpy(out->seed, f->ephemeral_seed, JOIN_SEED_LEN);
}

void founder_secret_consumer_code(const struct founder_secret *f,
                                  struct join_code *out)
{
    *out = f->code;
    memcpy(out->seed, f->consumer_seed, JOIN_SEED_LEN);
}

bool founder_secret_format(const struct founder_secret *f,
                           char out[static FOUNDER_SECRET_SIZE])
{
    struct buf b;
    bool ok =
        begin_text(&b, founder_prefix, FOUNDER_SECRET_SIZE) &&
        put_number(&b, FOUNDER_VERSION) && put(&b, f->key_seed, KEY_SEED_LEN) &&
        put_code(&b, &f->code) &&
        put_number(&b, (f->has_ephemeral ? HAS_EPHEMERAL : 0) |
                           (f->has_consumer ? HAS_CONSUMER : 0) |
                           (f->consumer_replaces ? CONSUMER_REPLACES : 0)) &&
        put(&b, f->ephemeral_seed, JOIN_SEED_LEN) &&
        (!f->has_consumer || put(&b, f->consumer_seed, JOIN_SEED_LEN)) &&
        put_number(&b, f->expires_ms) && put_text(&b, f->name);

    return end_text(&b, ok, founder_prefix, out);
}

static bool read_founder(struct cursor *c, struct founder_secret *out)
{
    uint8_t version, flags, len;
    struct node_id id;

    if (!cursor_u8(c, &version) || version != FOUNDER_VERSION ||
        !cursor_bytes(c, out->key_seed, KEY_SEED_LEN) ||
        !read_code(c, &out->code) || !cursor_u8(c, &flags) ||
        flags > (HAS_EPHEMERAL | HAS_CONSUMER | CONSUMER_REPLACES) ||
        !cursor_bytes(c, out->ephemeral_seed, JOIN_SEED_LEN) ||
        ((flags & HAS_CONSUMER) != 0 &&
         !cursor_bytes(c, out->consumer_seed, JOIN_SEED_LEN)) ||
        !cursor_varint(c, &out->expires_ms) || !cursor_u8(c, &len) ||
        len > CLUSTER_NAME_MAX || !cursor_bytes(c, out->name, len) ||
        !utf8_is_text(out->name, len) || cursor_left(c) > 0)
        return false;
    out->has_ephemeral = (flags & HAS_EPHEMERAL) != 0;
    out->has_consumer = (flags & HAS_CONSUMER) != 0;
    out->consumer_replaces = (flags & CONSUMER_REPLACES) != 0;
    id = founder_id(out);
    return node_id_equal(&id, &out->code.founder);
}

enum err founder_secret_parse(const char *text, struct founder_secret *out,
                              struct errmsg *em)
{
    struct decoded d;
    bool ok, is_code = find_body(text, code_prefix, &d) != NULL;

    *out = (struct founder_secret){0};
    ok = decode(text, founder_prefix, FOUNDER_SECRET_SIZE, &d) &&
         read_founder(&d.c, out);
    explicit_bzero(&d, sizeof d);
    if (ok)
        return ERR_OK;
    if (is_code)
        err_set(em, "This is an invitation, not a founder secret. It belongs "
                    "in cluster.join or cluster.join_file.");
    else
        err_set(em,
                "This is not a complete founder secret. Use the file `founder` "
                "that `firn cluster prepare` writes.");
    return ERR_PARSE;
}
