/* The progress of each node's downloads of replicas, and the bytes that those downloads saved.
 *
 * A node reports its latest downloads in one entry of the catalogue. Every write costs all nodes a
 * signature check and a commit, so in a large cluster the entry only records how downloads have
 * stopped or ended. A node that shows a running download queries it; see survey.queries_progress.
 *
 * Elsewhere a node also rewrites the entry when a download has advanced by 1 %. The more nodes download
 * an image, the less often each of them writes, about four times per second in total.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct catalogue;
struct transfer_info;
struct transfer_restored;

#define PROGRESS_MAX 12        /* reports in a node's entry */
#define PROGRESS_SOURCES_MAX 3 /* sources in a report */

enum progress_state {
    PROGRESS_QUEUED,
    PROGRESS_RUNNING,
    PROGRESS_PAUSED,
    PROGRESS_COMPLETED,
    /* In the remaining states, the latest attempt has failed, and the node will try again. */
    PROGRESS_NO_SOURCE,
    PROGRESS_BAD_DATA,
    PROGRESS_DISK_ERROR,
    PROGRESS_CANCELLED,
    PROGRESS_REFUSED, /* no attempt is made until the version has a trusted signature */
    PROGRESS_NO_SPACE, /* only in the host report of a rollout */
    PROGRESS_STATES
};

/* Sums over many nodes must not overflow. */
#define PROGRESS_FIGURE_MAX (UINT64_C(1) << 50)

/* The content that the download of a rollout has received, without the savings. */
struct fetched_bytes {
    uint64_t total;
    uint64_t from_consumers; /* at most `total` */
};

/* One download. All figures are in bytes, and mean the same as in struct transfer_info. */
struct progress_report {
    struct hash hash;
    enum progress_state state;
    uint64_t done, wire, copied, zeros, compression;
    uint64_t remaining_s;         /* only of a rollout's download; 0: unknown */
    bool is_yielding;             /* likewise; see transfer_is_yielding() */
    struct fetched_bytes fetched; /* likewise */
    /* The peers that deliver most of a running download, the fastest first. A change of sources
     * causes no write. The ids are for display only: they are not checked to be public keys. */
    size_t sources_len;
    struct node_id sources[PROGRESS_SOURCES_MAX];
};

/* The reports of one node, the latest download first. */
struct progress_list {
    size_t len;
    struct progress_report at[PROGRESS_MAX];
};

const char *progress_state_name(enum progress_state s); /* "queued", ... */
static inline bool progress_has_failed(enum progress_state s)
{
    return s > PROGRESS_COMPLETED;
}

/* The state after a transfer has failed with `e`. */
enum progress_state progress_state_of_failure(enum err e);

/* Describe the transfer of a replica. */
struct progress_report progress_of_transfer(const struct transfer_info *t);

/* The bytes of a download that its current transfer does not count: those of failed transfers, and
 * those that a crash removed from the transfer's own figures. */
struct progress_carry {
    uint64_t wire, copied, zeros, compression;
};

/* Compute the carry from the node's latest report, which may be NULL. `continued` is the restored
 * transfer that continues the download, or NULL for a new transfer. */
struct progress_carry
progress_carry_over(const struct progress_report *latest,
                    const struct transfer_restored *continued);

/* Add the carry to the figures of `r`. The savings never grow beyond `done`. */
void progress_add_carry(struct progress_report *r,
                        const struct progress_carry *c);

/* Does `r` only show another attempt after the failure in `old`? A failure stays reported until an
 * attempt makes progress, so that a download that keeps failing causes no further writes. */
bool progress_is_retry(const struct progress_report *old,
                       const struct progress_report *r);

/* The latest report of a node about this content, or NULL. The result is valid until the next loop
 * iteration. */
const struct progress_report *progress_find(const struct catalogue *c,
                                            const struct node_id *node,
                                            const struct hash *hash);

/* Parse the value of an entry, which is untrusted. Malformed reports are skipped. */
void progress_parse(const json_t *value, struct progress_list *out);

/* The opposite. Returns a new reference, or NULL if memory runs out. */
json_t *progress_format(const struct progress_list *l);

/* This node's unpublished reports. The owner sets the first three fields and zeroes the others. */
struct progress_reporter {
    struct catalogue *catalogue; /* borrowed */
    struct node_id self;
    bool omits_running;            /* other nodes query such downloads */
    struct progress_list *pending; /* NULL if the entry is up to date */
    bool is_changed;               /* since progress_take() */
    uint64_t taken_ms, due_ms;     /* by the loop's clock */
};

/* As progress_find() for this node, but includes the unpublished reports. */
const struct progress_report *
progress_find_own(const struct progress_reporter *p, const struct hash *hash);

/* Record the state of a download of `size` bytes, which `fetching` nodes perform at present. The
 * report is dropped if memory runs out. */
void progress_note(struct progress_reporter *p, const struct progress_report *r,
                   uint64_t size, size_t fetching, uint64_t now_ms);

/* If `is_changed` is set, the owner calls this function at `due_ms` and writes the result to the
 * node's entry. Returns a new reference, or NULL if memory runs out. */
json_t *progress_take(struct progress_reporter *p, uint64_t now_ms);
/* Report the result of that write. */
void progress_written(struct progress_reporter *p, bool is_ok, uint64_t now_ms);

/* Drop the unpublished reports. */
void progress_clear(struct progress_reporter *p);
