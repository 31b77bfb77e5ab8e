/* Messages of `/firn/node/1`: bytes to structs and back. docs/internals/protocol.md,
 * "Nodes", is the specification.
 *
 * A frame is: length varint (of the rest, at most NODE_FRAME_MAX), type varint,
 * body. The first frame in each direction is HELLO. An unknown type is answered
 * with ERROR.
 *
 * The result of a reader borrows from the bytes read. Bytes after a known body
 * are ignored, because later versions may append fields.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/feature_level.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "peers/peers_limits.h"
#include "peers/record.h"
#include "quic/framing.h"

#define NODE_ALPN "/firn/node/1"
#define NODE_VERSION 1

/* X(NUMBER, NAME, text) */
#define NODE_MSG_TYPES(X)                                                      \
    X(1, HELLO, "hello")       /* the sender, and the receiver's address */    \
    X(2, PING, "ping")         /* answer with PONG */                          \
    X(3, PONG, "pong")         /* token and payload of the PING */             \
    X(4, OFFER, "offer")       /* records of the sender, by number */          \
    X(5, ASK, "ask")           /* requests records */                          \
    X(6, RECORD, "record")     /* one signed record */                         \
    X(7, HAVE_ASK, "have_ask") /* which of these blobs do you have? */         \
    X(8, HAVE, "have")         /* the answer, in the order asked */            \
    X(9, ANNOUNCE, "announce") /* new or deleted blobs of the sender */        \
    X(10, ERROR, "error")      /* about a frame of the receiver; no answer */  \
    X(11, MEMBER, "member")    /* proof that the sender knows the secret */    \
    X(12, FIND, "find")        /* which blob has this tag? */                  \
    X(13, FOUND, "found")      /* the answer */                                \
    X(14, MEMBERS, "members")  /* records of members.h */                      \
    X(15, QUERY, "query")      /* HAVE_ASK or FIND, forwarded along a tree */  \
    X(16, REPORT, "report")    /* the results of a branch of that tree */

enum node_msg_type {
#define NODE_MSG_ENUM(number, name, text) NODE_MSG_##name = (number),
    NODE_MSG_TYPES(NODE_MSG_ENUM)
#undef NODE_MSG_ENUM
};
#define NODE_MSG_TYPE_END 17 /* one more than the highest */

/* "hello", ...; NULL: unknown. */
const char *node_msg_type_name(uint64_t type);

/* Messages that a node accepts: bits of hello.capabilities; unknown ones are
 * ignored. Every node accepts those of NODE_CAPS, but 0.9.0 sends them only if the bits are set. */
#define NODE_CAP_RECORDS (1u << 0) /* OFFER, ASK, RECORD */
#define NODE_CAP_HAVE (1u << 1)    /* HAVE_ASK, HAVE, ANNOUNCE */
#define NODE_CAP_MEMBER (1u << 2)  /* MEMBER */
#define NODE_CAP_FIND (1u << 3)    /* FIND, FOUND */
#define NODE_CAP_MEMBERS                                                       \
    (1u << 4) /* MEMBERS: it belongs to a cluster with a list */
#define NODE_CAP_QUERY (1u << 5)   /* QUERY, REPORT */
#define NODE_CAP_SUMMARY (1u << 6) /* MEMBERS with NODE_MEMBERS_SUMMARY */
/* Not a capability: the sender has dialled this link for a single use. */
#define NODE_CAP_TEMPORARY (1u << 7)
#define NODE_CAPS                                                              \
    (NODE_CAP_RECORDS | NODE_CAP_HAVE | NODE_CAP_MEMBER | NODE_CAP_FIND |      \
     NODE_CAP_QUERY)

/* Text that a peer sent: borrowed, and checked by utf8_is_text(). */
struct node_text {
    const char *ptr;
    size_t len; /* at most NODE_NAME_MAX */
};

struct node_hello {
    uint64_t version; /* not 0 */
    uint64_t capabilities;
    uint64_t session; /* random for each start of the process */
    struct node_text name;
    struct node_text agent; /* "firn/0.1.0" */
    bool has_observed;
    struct addr observed; /* the receiver's address as the sender sees it */
};

struct node_ping { /* PING and PONG */
    uint64_t token;
    const uint8_t *payload;
    size_t len; /* at most NODE_PAYLOAD_MAX */
};

struct node_offer {
    struct record_key key;
    uint64_t seq;
};

enum node_have_state { NODE_HAVE_NOT, NODE_HAVE_PARTIAL, NODE_HAVE_WHOLE };

struct node_have {
    struct hash hash; /* ANNOUNCE only; HAVE answers in the order asked */
    enum node_have_state state;
    uint64_t size; /* 0: unknown */
    uint64_t held; /* bytes; NOT: 0, WHOLE: size */
};

/* A blob that has the hash or the reserved tag of a FIND. */
struct node_match {
    struct hash hash;
    bool is_sequence;
    uint64_t size;     /* of the blob; of a sequence: of the list of hashes */
    struct slice name; /* the newest file name; empty: it has none */
};

/* A node of the tree in a QUERY, laid out as in the frame. Its descendants follow it. */
struct node_branch {
    struct node_id id;
    uint8_t below[2]; /* read it with node_branch_len() */
};
/* The number of its descendants. */
size_t node_branch_len(const struct node_branch *b);

struct node_query {
    uint64_t request;
    struct slice name; /* empty: the query is for `hash` */
    struct hash hash;
    const struct node_id *path;     /* from the origin to the sender */
    size_t path_len;                /* 1 to NODE_PATH_MAX */
    const struct node_branch *tree; /* the descendants of the receiver */
    size_t tree_len;                /* at most NODE_TREE_MAX */
};

/* The result of a QUERY at one member. */
struct node_result {
    struct node_id id;
    bool is_withheld;      /* the origin must ask this member directly */
    struct node_have have; /* without the hash */
    struct addr addrs[NODE_RESULT_ADDRS];
    size_t addrs_len;
};

struct node_results { /* REPORT */
    uint64_t request;
    bool is_last;
    size_t len;
    struct node_result at[NODE_LIST_MAX];
};

enum node_error_code {
    NODE_ERROR_UNKNOWN_TYPE = 1,
    NODE_ERROR_MALFORMED = 2,
    NODE_ERROR_LIMIT = 3
};

struct node_error {
    uint64_t type; /* of the frame that caused it */
    uint64_t code; /* enum node_error_code, or one of a later version */
    struct node_text text;
};

/* Close codes of the connection. X(CODE, NAME, text) */
#define NODE_CLOSE_CODES(X)                                                    \
    X(0, BYE, "the node is stopping")                                          \
    X(1, DUPLICATE, "another connection to this node is kept")                 \
    X(2, BANNED, "banned")                                                     \
    X(3, UNWANTED, "enough peers are connected")                               \
    X(4, PROTO, "protocol error")                                              \
    X(5, DEAD, "nothing was received")                                         \
    X(6, REMOVED, "disconnected by its operator")                              \
    X(7, CLONE, "another node with the same key is connected")                 \
    X(8, FOREIGN, "it is no longer a member of the cluster")                   \
    X(9, OUTDATED,                                                             \
      "it refuses versions of Firn before " NODE_OLDEST_RELEASE                \
      "; upgrade this node")
enum node_close {
#define NODE_CLOSE_ENUM(code, name, text) NODE_CLOSE_##name = (code),
    NODE_CLOSE_CODES(NODE_CLOSE_ENUM)
#undef NODE_CLOSE_ENUM
};
const char *node_close_text(enum node_close c);

/* ---- frames -------------------------------------------------------------*/

struct node_frame {
    uint64_t type;
    const uint8_t *body;
    size_t len;
};

/* Read the first frame of the bytes that have arrived. *used: its length.
 *   ERR_AGAIN      more bytes are needed
 *   ERR_TOO_LARGE  longer than NODE_FRAME_MAX
 *   ERR_PROTO      length or type are malformed */
ERR_RESULT enum err node_frame_read(const uint8_t *bytes, size_t len,
                                    struct node_frame *out, size_t *used);

#define NODE_FRAMES ((struct framing){FRAMING_VARINT, NODE_FRAME_MAX})
/* Read a frame from which a framing_reader has removed the length. ERR_PROTO */
ERR_RESULT enum err node_frame_parse(struct slice content,
                                     struct node_frame *out);

/* ---- bodies: reading ----------------------------------------------------*/

/* Each ERR_PROTO: malformed. */
ERR_RESULT enum err node_read_hello(const struct node_frame *f,
                                    struct node_hello *out);
ERR_RESULT enum err node_read_ping(const struct node_frame *f,
                                   struct node_ping *out);
/* Lists: `out` must have room for NODE_LIST_MAX elements, a longer list is
 * ERR_PROTO. `out` may change on failure. Origins are not checked to be keys;
 * record_verify() does that. */
ERR_RESULT enum err node_read_offer(const struct node_frame *f,
                                    struct node_offer *out, size_t *len);
ERR_RESULT enum err node_read_ask(const struct node_frame *f,
                                  struct record_key *out, size_t *len);
/* `age_ms`: time since the origin made it, as far as the sender knows. */
ERR_RESULT enum err node_read_record(const struct node_frame *f,
                                     uint64_t *age_ms, const uint8_t **record,
                                     size_t *len);
ERR_RESULT enum err node_read_have_ask(const struct node_frame *f,
                                       uint64_t *request, struct hash *out,
                                       size_t *len);
ERR_RESULT enum err node_read_have(const struct node_frame *f,
                                   uint64_t *request, struct node_have *out,
                                   size_t *len);
ERR_RESULT enum err node_read_announce(const struct node_frame *f,
                                       struct node_have *out, size_t *len);
ERR_RESULT enum err node_read_error(const struct node_frame *f,
                                    struct node_error *out);
/* hash_equal_secret() checks the proof. */
ERR_RESULT enum err node_read_member(const struct node_frame *f,
                                     struct hash *proof);

/* A file name has at most NODE_FILE_NAME_MAX bytes, no NUL and no '/'; it is
 * neither "." nor "..". */
ERR_RESULT enum err node_read_find(const struct node_frame *f,
                                   uint64_t *request, struct slice *name);
/* `out` must have room for NODE_MATCHES_MAX elements. */
ERR_RESULT enum err node_read_found(const struct node_frame *f,
                                    uint64_t *request, struct node_match *out,
                                    size_t *len);

enum node_members_part {
    NODE_MEMBERS_MORE,   /* records; more frames follow */
    NODE_MEMBERS_LAST,   /* records */
    NODE_MEMBERS_SUMMARY /* checksums instead of records; see member_sync.h */
};

/* `sum` is members_fingerprint() of the sender. `records` are as members_read() takes them. */
ERR_RESULT enum err node_read_members(const struct node_frame *f,
                                      struct hash *sum,
                                      enum node_members_part *part,
                                      struct slice *records);

/* Each branch of the tree is checked to lie within its parent. */
ERR_RESULT enum err node_read_query(const struct node_frame *f,
                                    struct node_query *out);
ERR_RESULT enum err node_read_report(const struct node_frame *f,
                                     struct node_results *out);

/* ---- writing ------------------------------------------------------------*/

/* Each appends a whole frame, or nothing on failure. Arguments must keep to the
 * limits: asserted. ERR_NOMEM, ERR_TOO_LARGE (of `b`) */
ERR_RESULT enum err node_write_hello(struct buf *b, const struct node_hello *h);
ERR_RESULT enum err node_write_ping(struct buf *b, enum node_msg_type type,
                                    const struct node_ping *p);
ERR_RESULT enum err node_write_offer(struct buf *b, const struct node_offer *o,
                                     size_t len);
ERR_RESULT enum err node_write_ask(struct buf *b, const struct record_key *k,
                                   size_t len);
ERR_RESULT enum err node_write_record(struct buf *b, uint64_t age_ms,
                                      const uint8_t *record, size_t len);
ERR_RESULT enum err node_write_have_ask(struct buf *b, uint64_t request,
                                        const struct hash *h, size_t len);
ERR_RESULT enum err node_write_have(struct buf *b, uint64_t request,
                                    const struct node_have *h, size_t len);
ERR_RESULT enum err node_write_announce(struct buf *b,
                                        const struct node_have *h, size_t len);
ERR_RESULT enum err node_write_error(struct buf *b, const struct node_error *e);
ERR_RESULT enum err node_write_member(struct buf *b, const struct hash *proof);
ERR_RESULT enum err node_write_find(struct buf *b, uint64_t request,
                                    const struct slice *name);
ERR_RESULT enum err node_write_members(struct buf *b, const struct hash *sum,
                                       enum node_members_part part,
                                       const struct buf *records);
ERR_RESULT enum err node_write_found(struct buf *b, uint64_t request,
                                     const struct node_match *m, size_t len);
ERR_RESULT enum err node_write_query(struct buf *b, const struct node_query *q);
ERR_RESULT enum err node_write_report(struct buf *b, uint64_t request,
                                      bool is_last, const struct node_result *r,
                                      size_t len);

/* ---- fields of messages and records -------------------------------------*/

/* Only for this folder.
 *
 *     text     varint length (at most NODE_NAME_MAX), printable UTF-8
 *     address  00, 4 bytes, port varint; or 01, 16 bytes, port varint
 *
 * Readers return false for a malformed field.
 *
 * A text, copied, with a NUL. */
bool field_name(struct cursor *c, char out[static NODE_NAME_MAX + 1]);
/* An IPv4-mapped address becomes plain IPv4. */
bool field_addr(struct cursor *c, struct addr *out);
/* A varint of at most `max`. */
bool field_number(struct cursor *c, uint64_t max, uint64_t *out);

/* Appends fields until the first error, `e`: ERR_NOMEM, ERR_TOO_LARGE. At the
 * end field_end() returns it, and then removes all fields. */
struct field_writer {
    struct buf *b;
    size_t start;
    enum err e;
};
struct field_writer field_begin(struct buf *b);
void field_put_varint(struct field_writer *w, uint64_t v);
void field_put_u8(struct field_writer *w, uint8_t v);
void field_put_bytes(struct field_writer *w, const void *bytes, size_t len);
/* The text must be valid: asserted. */
void field_put_text(struct field_writer *w, const char *text, size_t len);
void field_put_addr(struct field_writer *w, const struct addr *a);
ERR_RESULT enum err field_end(struct field_writer *w);

/* Can it not be dialled? Wildcard, multicast, port 0. */
bool field_addr_is_useless(const struct addr *a);
