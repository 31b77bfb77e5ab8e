/* The messages of the NBD protocol in its fixed newstyle form, as far as a read-only server needs
 * them. All numbers are big-endian. These functions do no I/O.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "images/leases.h"

enum nbd_option_type {
    NBD_OPT_EXPORT_NAME = 1,
    NBD_OPT_ABORT = 2,
    NBD_OPT_LIST = 3,
    NBD_OPT_INFO = 6,
    NBD_OPT_GO = 7,
    NBD_OPT_STRUCTURED_REPLY = 8,
    NBD_OPT_LIST_META_CONTEXT = 9,
    NBD_OPT_SET_META_CONTEXT = 10
};

/* Replies to an option. */
#define NBD_REP_ACK 1u
#define NBD_REP_ERR_UNSUP 0x80000001u
#define NBD_REP_ERR_POLICY 0x80000002u
#define NBD_REP_ERR_INVALID 0x80000003u
#define NBD_REP_ERR_UNKNOWN 0x80000006u
#define NBD_REP_ERR_TOO_BIG 0x80000009u

enum nbd_command {
    NBD_CMD_READ = 0,
    NBD_CMD_WRITE = 1,
    NBD_CMD_DISC = 2,
    NBD_CMD_TRIM = 4,
    NBD_CMD_CACHE = 5,
    NBD_CMD_WRITE_ZEROES = 6,
    NBD_CMD_BLOCK_STATUS = 7
};

#define NBD_CMD_FLAG_REQ_ONE 8u

/* Errors of a request; the values are the same on all systems. */
enum nbd_error { NBD_OK = 0, NBD_EPERM = 1, NBD_EIO = 5, NBD_EINVAL = 22 };

#define NBD_READ_MAX (32u << 20) /* bytes of one read */
/* Bytes of the longest message that the parser needs in one piece. */
#define NBD_MESSAGE_MAX 8192

/* ---- from the client ----------------------------------------------------*/

struct nbd_option {
    uint32_t type; /* enum nbd_option_type, unless `error` is set */
    /* The reply to an option that is unknown, malformed or too long; otherwise 0. */
    uint32_t error;
    struct slice name;     /* of the export; points into the input */
    bool wants_allocation; /* the queries match the context base:allocation */
};

struct nbd_request {
    uint16_t flags, type;
    uint64_t cookie, offset;
    uint32_t len;
};

/* The phase of the parser selects the member. */
union nbd_message {
    struct nbd_option option;
    struct nbd_request request;
};

enum nbd_phase { NBD_PHASE_GREETING, NBD_PHASE_OPTIONS, NBD_PHASE_REQUESTS };

/* Zero it before use. The caller sets NBD_PHASE_REQUESTS when it has opened an export. */
struct nbd_parser {
    enum nbd_phase phase;
    bool wants_padding; /* the client did not set NO_ZEROES */
    /* Private: the payload of a write or of an overlong option is discarded as it arrives. */
    uint32_t discard;
    union nbd_message pending;
};

/* Read the next message, and advance `in` past all bytes that are no longer needed.
 *   ERR_AGAIN  the message is incomplete; fewer than NBD_MESSAGE_MAX bytes remain in `in`
 *   ERR_PROTO  the client does not speak NBD, so the connection must end */
ERR_RESULT enum err nbd_parse(struct nbd_parser *p, struct cursor *in,
                              union nbd_message *out);

/* Parse NAME:VERSION, NAME:VERSION@HASH or HASH. For HASH alone, the name and the version of the
 * result are empty. NAME alone means NAME:latest. */
bool nbd_parse_export(struct slice name, struct disk_address *out);

/* Returns the error with which the request must be refused on an export of `size` bytes. If the
 * result is NBD_OK, the request is a READ, CACHE or BLOCK_STATUS of a range inside the export. */
enum nbd_error nbd_check_request(const struct nbd_request *r, uint64_t size,
                                 bool has_allocation);

/* ---- to the client: each function appends, or fails as buf_add() does ----*/

/* The first message of a connection. */
ERR_RESULT enum err nbd_put_greeting(struct buf *out);

/* NBD_REP_ACK with an empty `text`, or an error with its explanation. */
ERR_RESULT enum err nbd_put_option_reply(struct buf *out, uint32_t option,
                                         uint32_t reply, const char *text);
ERR_RESULT enum err nbd_put_list_item(struct buf *out, const char *name);
ERR_RESULT enum err nbd_put_allocation_context(struct buf *out,
                                               uint32_t option);
/* The complete positive reply to EXPORT_NAME, INFO or GO. */
ERR_RESULT enum err nbd_put_export(struct buf *out, const struct nbd_parser *p,
                                   uint32_t option, uint64_t size);

/* The header of a simple reply. The bytes of a successful read follow it. */
ERR_RESULT enum err nbd_put_simple(struct buf *out, uint64_t cookie,
                                   enum nbd_error error);

/* The chunks of a structured reply. `is_last` ends the reply, as errors and extents always do. */
#define NBD_DATA_HEADER 28 /* bytes that nbd_put_data() appends */
ERR_RESULT enum err nbd_put_data(struct buf *out, uint64_t cookie,
                                 uint64_t offset, uint32_t len, bool is_last);
ERR_RESULT enum err nbd_put_hole(struct buf *out, uint64_t cookie,
                                 uint64_t offset, uint32_t len, bool is_last);
ERR_RESULT enum err nbd_put_error(struct buf *out, uint64_t cookie,
                                  enum nbd_error error, const char *text);

struct nbd_extent {
    uint32_t len;
    bool is_zero;
};

/* The reply to BLOCK_STATUS, in the context base:allocation. */
ERR_RESULT enum err nbd_put_extents(struct buf *out, uint64_t cookie,
                                    const struct nbd_extent *at, size_t len);
