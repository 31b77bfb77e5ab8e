/* All reports of one node, and their encoding (docs/internals/protocol.md, "Host reports"). Times are those of
 * the local loop clock; a message has only ages.
 *
 * Thread: none of its own. */
#pragma once

#include "server/fleet/release/reports.h"

#define REPORT_SET_LEN_MAX 2048
#define REPORT_SET_BYTES_MAX (256u << 10) /* of keys and values */
#define REPORT_SET_ENCODED_MAX (REPORT_SET_BYTES_MAX + 32 * REPORT_SET_LEN_MAX)

struct report_entry {
    struct host_report report; /* refers to `bytes` */
    uint64_t version;          /* of the set, after this entry's latest put */
    char bytes[];
};

struct report_set {
    struct node_id node;
    uint64_t run;       /* random; changes with each start of the node */
    int64_t started_ms; /* of the run, which may precede the local clock */
    uint64_t version;   /* rises with each put of the run */
    struct report_entry **at; /* owned; ordered by key */
    size_t len, cap, bytes;
};

void report_set_clear(struct report_set *s); /* frees the entries */

/* NULL: there is none. */
struct report_entry *report_set_find(const struct report_set *s,
                                     const char *key);

/* An empty value deletes the key. The caller frees `*old`, the previous entry or NULL. After an error
 * the set is unchanged. ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err report_set_put(struct report_set *s, const char *key,
                                   struct slice value, uint64_t now_ms,
                                   struct report_entry **old);

/* ERR_NOMEM, ERR_TOO_LARGE (of `out`) */
ERR_RESULT enum err report_set_write(const struct report_set *s,
                                     uint64_t now_ms, struct buf *out);
/* The caller clears `out`, also after an error. ERR_PROTO, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err report_set_read(struct cursor *c, uint64_t now_ms,
                                    struct report_set *out);
