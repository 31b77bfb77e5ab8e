/* Tickets of documents: one line of text with the document, nodes that have it,
 * and maybe the right to write.
 *
 *     "doc" || base32 of a postcard record        docs/internals/protocol.md, "Documents"
 *
 * A ticket for writing holds the document's secret: show it only to its user,
 * and never log it. Tickets come from strangers, so reading one takes limited
 * time and memory.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "crypto/node_addr.h"

#define DOC_TICKET_NODES 8 /* more are dropped */

struct doc_ticket {
    struct node_id doc;
    bool can_write;
    uint8_t seed[KEY_SEED_LEN]; /* of the document's key; only with can_write */
    enum node_addr_layout layout; /* of the nodes */
    size_t len;                   /* nodes, at least one */
    struct node_addr nodes[DOC_TICKET_NODES];
};

#define DOC_TICKET_TEXT_SIZE 16384 /* longest text written, with the NUL */
#define DOC_TICKET_PARSE_MAX 65536 /* longest text read, no white space */

/* Write a ticket; the text always fits. With can_write the seed is written,
 * else `doc`. iroh reads addresses only in its own layout: NODE_ADDR_0_35 up to
 * 0.93, NODE_ADDR_1_X from 0.94 on. Firn reads both. */
void doc_ticket_format(const struct doc_ticket *t,
                       char out[static DOC_TICKET_TEXT_SIZE]);

/* Read a ticket of either layout: the right one uses all bytes. Letters may be
 * capitals, and there may be white space and line breaks anywhere.
 *   ERR_PARSE        no ticket, or a damaged one; `em` says where
 *   ERR_TOO_LARGE    longer than DOC_TICKET_PARSE_MAX
 *   ERR_INVALID      its document is not a key
 *   ERR_UNSUPPORTED  made by a newer program
 *   ERR_NOMEM */
ERR_RESULT enum err doc_ticket_parse(const char *text, struct doc_ticket *out,
                                     struct errmsg *em);

/* Overwrite the secret. */
void doc_ticket_wipe(struct doc_ticket *t);
