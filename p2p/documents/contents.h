/* Contents of a document that are wanted and not here, and the policy that says
 * which contents are wanted.
 *
 *     missing --a node has it--> asked --came--> off the list
 *                                asked --failed--> missing
 *                                asked --no answer--> another node is asked
 *
 * An entry from a sync says whether the sending node has its content; for one
 * from gossip the sender is assumed to have it. Contents that no known node has
 * are fetched when a neighbour announces them, after each sync, and from time
 * to time from a random neighbour. Small ones come by transfers/smalls.h,
 * thousands at a time; each large one is a transfer, a few at a time.
 *
 * A content may be overwritten before it comes, and then perhaps no node has it
 * any more. So missing contents that no entry names are dropped from time to
 * time.
 *
 * Thread: the loop. A policy is a plain value. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "documents/session.h"
#include "store/doc.h"

struct doc;

/* Listed at most. The entries are searched for more when there is room, after a
 * start, and after a change of the policy. */
#define CONTENTS_MAX 65536
#define CONTENTS_TRANSFERS 4 /* of a document at once */

struct contents {
    struct map by_hash;   /* struct content_want */
    struct list missing;  /* struct content_want: no node is asked */
    size_t transfers_len; /* running, for large contents */
    uint64_t next_ms;     /* loop's time: ask a random neighbour again */
    struct backoff backoff;
    bool is_unsure;    /* more may be missing than are listed */
    struct list waits; /* struct content_wait: callers, in no order */
    struct node_id
        probed; /* asked for some of the missing; if it has any, it is
                              asked for more */
    size_t probing, found;
    size_t overdue;    /* contents that are missing because the disk was full */
    bool is_scanning;  /* the entries are searched */
    bool is_reviewing; /* missing contents are compared with the entries */
    bool has_synced;   /* ask `synced` after that, instead of a random node */
    struct node_id synced;
    uint64_t recount_ms;      /* loop's time: no scan for a review before it */
    uint64_t recount_changes; /* partners.changes at the last such scan */
};

void contents_init(struct contents *c);
/* No node may be asked, and no caller wait. */
void contents_clear(struct contents *c);

/* An entry from this node was stored. `status`: does the node have its
 * content? */
void contents_entry(struct doc *doc, const struct doc_entry *e,
                    const struct doc_put *put, const struct node_id *from,
                    enum content_status status);

/* A neighbour announces a content. */
void contents_ready(struct doc *doc, const struct hash *h,
                    const struct node_id *from);

/* A content has been stored. The caller announces it. */
void contents_came(struct doc *doc, const struct hash *h);

/* After a sync with this node, which may have missing contents. */
void contents_peer(struct doc *doc, const struct node_id *id);

/* Search the entries for missing contents. */
void contents_scan(struct doc *doc);

/* Continue delayed work. True: call it again soon. */
bool contents_look(struct doc *doc);

/* Answer callers that wait with ERR_CLOSED, and cancel transfers if the
 * document was deleted. */
void contents_close(struct doc *doc, bool is_deleted);

/* ---- the policy ----------------------------------------------------------*/

/* Which contents are fetched: all but some, or none but some. Entries come in
 * any case. */
#define POLICY_MAX_RULES 32
#define POLICY_KEYS_MAX 1024 /* bytes of all rules together */
#define POLICY_TEXT_SIZE 4096

struct policy_rule {
    bool is_exact;       /* this key; else all keys that begin with it */
    uint16_t begin, len; /* in `keys` */
};

struct policy {
    bool is_nothing; /* rules say what is fetched; else what is not */
    size_t len;
    struct policy_rule rules[POLICY_MAX_RULES];
    uint8_t keys[POLICY_KEYS_MAX];
    size_t keys_len;
};

/* ERR_LIMIT: too many rules, or too long. */
ERR_RESULT enum err policy_add(struct policy *p, bool is_exact,
                               struct slice key);
struct slice policy_rule_key(const struct policy *p, size_t rule);

/* Is the content of this key wanted? */
bool policy_wants(const struct policy *p, struct slice key);

/* The text in the store, which always fits: "everything" or "nothing", then for
 * each rule "prefix" or "exact" and the key in hex. "" is the zeroed policy:
 * everything. ERR_PARSE */
void policy_format(const struct policy *p, char out[static POLICY_TEXT_SIZE]);
ERR_RESULT enum err policy_parse(const char *text, struct policy *out);
