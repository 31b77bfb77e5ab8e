/* firnd as a member of the cluster that lies. It is the daemon itself, with two functions replaced:
 *
 *     EVIL_LINKS=ID,...   it says that it has the best of all links to these nodes
 *     EVIL_SERVICES=LIST  it announces these services, even as a consumer; a space follows each name
 *     EVIL_RELAY=alter    one of 50 pieces that it passes for others has a wrong bit
 *     EVIL_RELAY=swallow  it says that it passes bytes, and drops them
 *     EVIL_RELAY=silent   it does not answer who asks for a way */
#include <stdlib.h>
#include <string.h>

#include "peers/record.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "relay/relay.h"

#define ALTER_EVERY 50
#define DATAGRAM 500 /* bytes; requests and answers are smaller */

enum err __real_record_write_links(struct buf *b, const struct record_links *l);
enum err __wrap_record_write_links(struct buf *b, const struct record_links *l);
enum err __real_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len);
enum err __wrap_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len);

/* The one to this node, or one more. */
static struct record_link *link_to(struct record_links *l,
                                   const struct node_id *to)
{
    for (size_t i = 0; i < l->len; i++)
        if (node_id_equal(&l->links[i].to, to))
            return &l->links[i];
    return &l->links[l->len++];
}

static void add_links(struct record_links *l, const char *ids)
{
    size_t len = NODE_ID_HEX_SIZE - 1;
    struct node_id to;

    while (l->len < RECORD_MAX_LINKS &&
           node_id_parse_n(ids, strnlen(ids, len), &to, NULL) == ERR_OK) {
        *link_to(l, &to) = (struct record_link){
            .to = to, .rtt_us = 1, .path = RECORD_PATH_IPV4};
        ids += len + (ids[len] == ',');
    }
}

enum err __wrap_record_write_links(struct buf *b, const struct record_links *l)
{
    static struct record_links more;
    const char *ids = getenv("EVIL_LINKS");
    const char *services = getenv("EVIL_SERVICES");

    more = *l;
    if (services != NULL)
        more.services = slice_of_string(services);
    if (ids != NULL)
        add_links(&more, ids);
    return __real_record_write_links(b, &more);
}

static enum err send_altered(struct stream *s, const void *bytes, size_t len)
{
    static uint8_t copy[STREAM_COPY_MAX];
    static unsigned calls;

    memcpy(copy, bytes, len);
    if (++calls % ALTER_EVERY == 0)
        copy[(calls * 7919) % len] ^= 0x10;
    return __real_stream_send_copy(s, copy, len);
}

enum err __wrap_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len)
{
    const char *how = getenv("EVIL_RELAY");

    if (how == NULL || strcmp(conn_alpn(stream_conn(s)), RELAY_ALPN) != 0)
        return __real_stream_send_copy(s, bytes, len);
    if (strcmp(how, "silent") == 0)
        return ERR_OK;
    if (len < DATAGRAM)
        return __real_stream_send_copy(s, bytes, len);
    return strcmp(how, "swallow") == 0 ? ERR_OK : send_altered(s, bytes, len);
}
